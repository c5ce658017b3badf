//! Real processes under faults: clusters of `registry-node` processes, the
//! emulated links between them, and the work that is sent to them.
//!
//! In reading order: [`cluster`] starts, stops and measures node processes,
//! [`link`] is the wide-area network between the cities, [`wait`] the one way
//! to wait; [`market`] makes loads of any size, [`day`] takes them through a
//! settlement day step by step, [`books`] works out what a day must leave
//! behind, [`sample_day`] does so for a published day; [`latency`] makes figures of
//! waiting times, [`scratch`] says where a test's files go; [`persons`] makes those of an
//! inclusive platform, [`probe`] is a client that notes how long the service was gone,
//! [`machine`] how long the machine stood still meanwhile, [`year`] ends a compliance year,
//! [`file_year`] runs such a year from files,
//! [`ccer`] is the other registry, [`beijing`] says what day it is; [`model`] is the naive
//! ledger that the real one is compared with. Tests of business rules begin with the
//! [`opening_market`].

pub mod beijing;
pub mod books;
pub mod ccer;
#[cfg(test)]
mod ci_steps_tests;
pub mod cluster;
pub mod day;
pub mod file_year;
pub mod latency;
pub mod link;
pub mod machine;
#[cfg(test)]
mod make_test_tests;
pub mod market;
pub mod model;
#[cfg(test)]
mod nightly_tests;
pub mod opening_market;
pub mod persons;
pub mod pledging;
#[cfg(all(test, target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod prebuilt_libraries_tests;
pub mod probe;
pub mod proving;
#[cfg(test)]
mod rpc_stack_tests;
pub mod sample_day;
pub mod scratch;
#[cfg(test)]
mod shared_build_tests;
pub mod wait;
pub mod year;

/// False in the quick build, whose timings are not the product's speed.
pub const IS_RELEASE_BUILD: bool = matches!(env!("BUILD_PROFILE").as_bytes(), b"release");

// The manifest names this crate only to select its features.
use regex as _;
