//! Reads a log from the nodes or from a published copy, and checks that one checkpoint extends
//! another.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result, bail};
use hyper::StatusCode;
use registry_client::proof::merkle::{Hash, extends};
use registry_client::proof::{Checkpoint, ProofClient, Tile, TiledTree};
use registry_client::proto::GetTileRequest;
use registry_command_context::exit::{LOG_BROKEN, UNAVAILABLE};
use registry_presentation::say;
use registry_support::errors::{Alarm, Coded};

use super::web;

type Fetched = BTreeMap<Tile, Vec<Hash>>;

/// A source of tiles, which are files of Merkle tree hashes. The source is untrusted, so its data
/// is verified against signed checkpoints.
pub(super) enum Source<'a> {
    Nodes(&'a ProofClient),
    /// A published log, given as a directory or a URL.
    Published(&'a str),
}

/// Reads a file of a published log. Returns `None` if the file does not exist.
pub(super) async fn file(place: &str, path: &str) -> Result<Option<Vec<u8>>> {
    if web::is_address(place) {
        return match web::ask(place, path, None).await? {
            (StatusCode::OK, bytes) => Ok(Some(bytes.into())),
            (StatusCode::NOT_FOUND, _) => Ok(None),
            (status, _) => bail!(say!("{place} returned the HTTP status {status} for {path}")),
        };
    }
    let path = Path::new(place).join(path);
    match std::fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        read => read.map(Some).with_context(|| say!("cannot read {}", path.display())),
    }
}

pub(super) fn broken(text: String) -> Coded {
    let hint = "leave all files unchanged and notify the registry in both cities: `registryctl runbook \
         checkpoints`";
    Coded { reason: LOG_BROKEN, text, hint }
}

/// Reports that a published log cannot be read or is late, which is no evidence of a forgery.
pub(super) fn outage(text: String) -> Alarm {
    let hint = "check that `journal publish` is running at that site; the next run checks again"
        .to_owned();
    Alarm { text, exit_code: UNAVAILABLE, hint }
}

/// Returns whether the bytes are a web page, such as an error page, rather than a tile of hashes.
/// The length alone could match, but hashes are practically never valid UTF-8.
fn is_web_page(bytes: &[u8]) -> bool {
    str::from_utf8(bytes)
        .is_ok_and(|text| text.trim_start_matches('\u{feff}').trim_start().starts_with('<'))
}

/// Reads a tile (a file of tree hashes) of a published log.
///
/// If a partial tile cannot be read for any reason, the full tile is tried. The publisher removes a
/// partial tile once the full tile exists, and web servers report a missing file in many ways.
async fn published_tile(place: &str, tile: Tile) -> Result<Vec<Hash>, Alarm> {
    let mut failure = None;
    for stored in std::iter::once(tile).chain((!tile.is_full()).then(|| tile.full())) {
        match file(place, &stored.path()).await {
            Ok(bytes) => {
                let bytes = bytes.filter(|bytes| !is_web_page(bytes));
                if let Some(hashes) = bytes.and_then(|bytes| tile.hashes_in(&bytes)) {
                    return Ok(hashes);
                }
            }
            Err(why) => failure = Some(format!("{why:#}")),
        }
    }
    let missing =
        || say!("the log's hash file {} is missing or incomplete at {place}", tile.path());
    Err(outage(failure.unwrap_or_else(missing)))
}

pub(super) fn tiles_differ() -> Coded {
    broken("the log's hash files (tiles) do not match the signed checkpoint".to_owned())
}

impl Source<'_> {
    /// Reads a tile. The error is an [`outage`] if a published log does not have it.
    pub(super) async fn tile(&self, tile: Tile) -> Result<Vec<Hash>> {
        match self {
            Self::Nodes(nodes) => {
                let (level, width) = (tile.level.into(), tile.width.into());
                let reply =
                    nodes.get_tile(GetTileRequest { level, index: tile.index, width }).await?;
                let damaged =
                    || broken(say!("the log's hash file {} is missing or damaged", tile.path()));
                Ok(tile.hashes_in(&reply.hashes).ok_or_else(damaged)?)
            }
            Self::Published(place) => Ok(published_tile(place, tile).await?),
        }
    }

    /// Runs `work` on a tree of the given size, fetching only the tiles that it needs.
    pub(super) async fn with_tree<T>(
        &self,
        size: u64,
        work: impl Fn(&TiledTree<'_, Fetched>) -> Result<T, Tile>,
    ) -> Result<T> {
        let mut tiles = Fetched::new();
        loop {
            match work(&TiledTree { tiles: &tiles, size }) {
                Ok(done) => return Ok(done),
                Err(wanted) => drop(tiles.insert(wanted, self.tile(wanted).await?)),
            }
        }
    }

    /// Returns whether the tree of `later` extends the tree of `earlier`. Damaged tiles cause an
    /// error, and are never mistaken for a different history.
    pub(super) async fn is_consistent(
        &self,
        earlier: &Checkpoint,
        later: &Checkpoint,
    ) -> Result<bool> {
        if earlier.size >= later.size || earlier.origin != later.origin {
            return Ok(earlier == later);
        }
        let both = |tree: &TiledTree<'_, _>| {
            Ok((tree.root_at(earlier.size)?, tree.proof_from(earlier.size)?))
        };
        let (root, proof) = self.with_tree(later.size, both).await?;
        match extends((earlier.size, root), (later.size, later.root), &proof) {
            true => Ok(root == earlier.root),
            false => Err(tiles_differ().into()),
        }
    }
}
