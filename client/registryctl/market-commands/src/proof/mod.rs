//! Proof certificates, the policy that lists the keys that must sign them, and the public log.

pub(crate) mod certificate;
mod claim;
pub(crate) mod encumbrances;
#[cfg(test)]
mod encumbrances_tests;
mod intensity;
mod key_files;
pub(crate) mod monitor;
mod paper;
pub(crate) mod policy;
pub(crate) mod publish;
pub(crate) mod signing;
mod source;
#[cfg(test)]
mod tests;
pub(super) mod text;
#[cfg(test)]
mod vectors_tests;
pub mod verifier_page;
pub mod verify;
mod web;
mod witness;

use anyhow::Result;
use registry_client::proof::ProofClient;
use registry_command_context::global::Global;

fn client(global: &Global) -> Result<ProofClient> {
    Ok(ProofClient::new(global.connector()?))
}
