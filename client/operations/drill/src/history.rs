//! Lists the drills that ran on one cluster, for `registryctl doctor`.

use std::path::Path;

use anyhow::Result;
use registry_client::signed::PeerAuthority;

use crate::{chain, signature};

/// A drill whose report a node of the cluster has signed.
#[derive(Clone, Debug)]
pub struct PastDrill {
    pub name: String,
    pub began_at_ms: i64,
    pub passed: bool,
}

/// Returns the cluster's drills, oldest first. Unsigned reports and reports of other clusters, such
/// as local ones, are skipped.
pub fn of_cluster(
    folder: &Path,
    cluster_id: &str,
    authority: &PeerAuthority,
) -> Result<Vec<PastDrill>> {
    let mut drills = Vec::new();
    chain::follow(folder, None, |_, report, _| {
        let is_own = report["signature"]["cluster_id"] == cluster_id
            && signature::check(&report, Some(authority)).is_ok();
        if is_own {
            drills.push(PastDrill {
                name: report["name"].as_str().unwrap_or_default().to_owned(),
                began_at_ms: report["began_at_ms"].as_i64().unwrap_or_default(),
                passed: report["passed"] == true,
            });
        }
    })?;
    Ok(drills)
}
