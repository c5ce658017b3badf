//! The behaviour of earlier rules versions, which old log entries still need.

mod optional_controls;
