//! The wide-area network between the nodes, emulated in user space: one route
//! per pair of nodes, each with its own delay, bandwidth and faults.
//! `docs/internals/links.md` says what is not emulated, and how to send commands.
//!
//! - Distance and jitter are exact to fractions of a millisecond, jitter from a seed; bytes of a
//!   connection keep their order.
//! - Bandwidth is per route and direction, shared by its connections, with 10 ms of burst; a
//!   limited route buffers 256 KiB.
//! - A cut resets every connection, new ones too, until healed. A reset does so once or for a
//!   time; flapping is cut and whole with a period.
//! - A blocked direction passes nothing and no connection notices; what was held arrives when
//!   healed.
//! - Where large packets are lost, what is larger than a limit is held, and what follows it on the
//!   same connection; heartbeats pass.
//! - Of a half-open connection one end is reset; the other is not told and its bytes are
//!   swallowed, until healed. New connections pass.
//! - A tunnel accepts every connection, even if the far node is down. When one node closes a
//!   connection, the other node is not notified, and its bytes are discarded.
//!
//! In reading order: a [`Route`] is who dials whom, [`LinkState`] how it fares;
//! a [`Command`] changes that, at a [`LinkEmulator`] in this process or, by
//! [`Links`], at one in another; a [`RouteReport`] counts how often it bit.

mod clock;
mod command;
mod connection;
mod control;
mod counts;
mod emulator;
mod lane;
mod route;
mod state;

pub use command::{Command, Isolation, Nodes, Shape};
pub use control::{LinkControl, Links, Reply, Request, listen, serve};
pub use counts::{LaneCounts, RouteCounts, RouteReport};
pub use emulator::LinkEmulator;
pub use route::{Route, routes_between};
pub use state::{Flap, LaneState, LinkQuality, LinkState};
