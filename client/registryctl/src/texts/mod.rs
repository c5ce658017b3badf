//! Checks that every text of the command line, the libraries and the nodes has a translation.

mod found_texts;
mod frozen_tests;
mod texts_tests;
