//! The formats against their definitions, and against a worked example of another program.

mod example;
mod policies;
mod trees;
