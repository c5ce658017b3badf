//! Judges a cluster from its nodes' responses: its health, the safety of a planned step, and the
//! plan of a failover.

mod compared;
pub mod health;
pub mod preflight;
pub mod probe;
pub mod recovery;

pub use compared::{common_log_index, comparable, is_fenced, is_superseded};
