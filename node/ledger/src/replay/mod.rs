//! The behaviour of earlier rules versions, which old log entries still need.

mod gates;
mod optional_controls;
