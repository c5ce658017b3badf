//! Where a log is read from, and whether one of its checkpoints goes on from another.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result, bail};
use hyper::StatusCode;
use registry_client::proof::merkle::{Hash, extends};
use registry_client::proof::{Checkpoint, ProofClient, Tile, TiledTree};
use registry_client::proto::GetTileRequest;

use super::web;
use crate::exit::{Coded, LOG_BROKEN};

type Fetched = BTreeMap<Tile, Vec<Hash>>;

/// Nothing that comes from one is believed.
pub(super) enum Source<'a> {
    Nodes(&'a ProofClient),
    /// A folder, or the address of one.
    Published(&'a str),
}

/// A file of a published log, if it is there.
pub(super) async fn file(place: &str, path: &str) -> Result<Option<Vec<u8>>> {
    if web::is_address(place) {
        return match web::ask(place, path, None).await? {
            (StatusCode::OK, bytes) => Ok(Some(bytes.into())),
            (StatusCode::NOT_FOUND, _) => Ok(None),
            (status, _) => bail!("{place} answers {status} for {path}"),
        };
    }
    let path = Path::new(place).join(path);
    match std::fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        read => read.map(Some).with_context(|| format!("cannot read {}", path.display())),
    }
}

pub(super) fn broken(text: String) -> Coded {
    let hint = "keep all files as they are and tell the registry of both cities: `registryctl runbook \
                checkpoints`";
    Coded { reason: LOG_BROKEN, text, hint }
}

pub(super) fn tiles_differ() -> Coded {
    broken("the tiles are not those of the signed checkpoint".to_owned())
}

impl Source<'_> {
    /// A narrow tile goes once the full one is there.
    pub(super) async fn tile(&self, tile: Tile) -> Result<Vec<Hash>> {
        let bytes = match self {
            Self::Nodes(nodes) => {
                let (level, width) = (tile.level.into(), tile.width.into());
                Some(
                    nodes
                        .get_tile(GetTileRequest { level, index: tile.index, width })
                        .await?
                        .hashes
                        .into(),
                )
            }
            Self::Published(place) => match file(place, &tile.path()).await? {
                None => file(place, &tile.full().path()).await?,
                found => found,
            },
        };
        let missing = || broken(format!("{} is missing or damaged", tile.path()));
        Ok(bytes.and_then(|bytes| tile.hashes_in(&bytes)).ok_or_else(missing)?)
    }

    /// Fetches the few tiles that some work on a tree needs.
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

    /// Whether the tree that is here under `later` begins with that of `earlier`. Damaged tiles are
    /// an error, and never taken for another history.
    pub(super) async fn goes_on(&self, earlier: &Checkpoint, later: &Checkpoint) -> Result<bool> {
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
