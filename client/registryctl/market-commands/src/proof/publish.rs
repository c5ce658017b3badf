//! `journal publish`: writes the log as static files (c2sp.org/tlog-tiles). They contain hashes,
//! checkpoints and policies, but no events.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use futures::future::join_all;
use registry_client::proof::merkle::root_of;
use registry_client::proof::{
    Checkpoint, Policy, ProofClient, SignedCheckpoint, TILE_WIDTH, Tile, Witness,
};
use registry_client::proto::{GetCheckpointRequest, GetProofRequest, ListPoliciesRequest};
use registry_command_context::exit::UNAVAILABLE;
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::{Alarm, Usage};
use registry_support::output_file::{self, Audience};
use registry_support::text::decode_text;

use super::source::{self, Source, broken, tiles_differ};
use super::witness::{self, Overtaken};
use super::{client, text};

pub(super) const CHECKPOINT: &str = "checkpoint";
const WIDTH: u64 = TILE_WIDTH as u64;
/// The maximum number of tile levels in a Merkle tree. A tile is a file of up to 256 tree hashes.
const LEVELS: u8 = 8;
/// Maximum number of checkpoints that one run tries to publish. A run fetches a new checkpoint
/// whenever a witness has already signed a newer one.
const CHECKPOINTS_TRIED: usize = 3;

#[derive(Debug, Args)]
pub struct Publish {
    /// Folder that a web server serves. New files are added to those already published.
    #[arg(long, value_name = "FOLDER")]
    out: String,
    /// Policy file, which lists the keys that must sign log checkpoints. The command requests a
    /// cosignature from each external witness that has a URL in this file.
    #[arg(long, value_name = "FILE")]
    witnesses: Option<PathBuf>,
}

/// Replaces a public file atomically, and creates its folder if necessary.
pub(super) fn replace(path: &Path, bytes: &[u8]) -> Result<()> {
    let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
    folder.with_context(|| say!("cannot write {}", path.display()))?;
    output_file::replace(path, bytes, Audience::Public)
}

fn not_yet(text: String) -> Alarm {
    let hint = "nothing was published; `cluster status` shows the cause".to_owned();
    Alarm { text, exit_code: UNAVAILABLE, hint }
}

/// Returns the newest log checkpoint, and the index of the first Merkle tree leaf whose hash may be
/// published.
async fn newest(nodes: &ProofClient) -> Result<(SignedCheckpoint, u64)> {
    let reply = nodes.get_checkpoint(GetCheckpointRequest {}).await?;
    if !reply.lacking.is_empty() {
        bail!(not_yet(say!("the newest log checkpoint cannot be verified yet: {}", reply.lacking)));
    }
    let signed: SignedCheckpoint = reply.checkpoint.parse()?;
    let (size, first) = (signed.checkpoint.size, reply.first_public_leaf);
    if size < first {
        let text = say!(
            "the log has only {size} events, and cannot be published before it reaches event \
             {first}"
        );
        let hint =
            "publish later: the earlier events have no random salt, so their content could be \
             guessed from their hashes"
                .to_owned();
        bail!(Alarm { text, exit_code: UNAVAILABLE, hint });
    }
    Ok((signed, first))
}

/// Requests cosignatures from all witnesses that have an address, concurrently, and adds them to
/// the checkpoint. Returns the witnesses that did not sign, each with the reason.
async fn witnessed<'a>(
    witnesses: &'a [Witness],
    signed: &mut SignedCheckpoint,
    source: &Source<'_>,
    before: u64,
) -> Vec<(&'a Witness, anyhow::Error)> {
    let external = witnesses.iter().filter_map(|it| Some((it, it.url.as_deref()?)));
    let checkpoint = &*signed;
    let responses = join_all(external.map(|(it, url)| async move {
        (it, witness::cosignature((url, &it.key), checkpoint, source, before).await)
    }))
    .await;
    let mut lacking = Vec::new();
    for (it, response) in responses {
        match response {
            Ok(line) => signed.signatures.push(line),
            Err(why) => lacking.push((it, why)),
        }
    }
    lacking
}

/// Copies a witness's cosignature from the published checkpoint, if the tree has not grown since.
/// Returns whether a valid cosignature was found.
fn reuse_cosignature(
    witness: &Witness,
    published: Option<&SignedCheckpoint>,
    signed: &mut SignedCheckpoint,
) -> bool {
    let text = signed.checkpoint.to_string();
    let mut lines = published.into_iter().flat_map(|published| &published.signatures);
    let valid = lines.find(|line| witness.key.signed_at_s(&text, line).is_some());
    signed.signatures.extend(valid.cloned());
    valid.is_some()
}

impl Publish {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let outside = self.witnesses.as_deref().map(text::policy).transpose()?;
        let outside = outside.as_ref().map_or(&[][..], |(policy, _)| policy.witnesses());
        let _alone = self.lock()?;
        let nodes = client(global)?;
        let (source, mut asked) = (Source::Nodes(&nodes), 0);
        // Ask the witnesses before writing the tiles. Writing is slow, and meanwhile the other
        // city's publisher could send the witnesses a newer checkpoint.
        let (mut signed, first, published, lacking) = loop {
            let (mut signed, first) = newest(&nodes).await?;
            let published = self.published_before(&source, &signed.checkpoint).await?;
            let before = published.as_ref().map_or(0, |it| it.checkpoint.size);
            let lacking = witnessed(outside, &mut signed, &source, before).await;
            asked += 1;
            if asked == CHECKPOINTS_TRIED || !lacking.iter().any(|(_, why)| why.is::<Overtaken>()) {
                break (signed, first, published, lacking);
            }
        };
        let now = signed.checkpoint.clone();
        let before = published.as_ref().map_or(0, |it| it.checkpoint.size);
        let tiles = match self.write_tiles(&source, &now, (before, first)).await {
            // A tile file from an earlier run is missing from the folder. More may be missing, so
            // write all tiles again.
            Err(why) if why.is::<Alarm>() => self.write_tiles(&source, &now, (0, first)).await?,
            written => written?,
        };
        self.write_policies(&nodes, &signed).await?;
        let page = lacking.into_iter().fold(Page::default(), |page, (witness, why)| {
            let name = &witness.name;
            let text = match reuse_cosignature(witness, published.as_ref(), &mut signed) {
                true => {
                    say!(
                        "the checkpoint is published with the earlier cosignature of the \
                         witness {name}, because requesting a new one failed: {why:#}"
                    )
                }
                false => say!(
                    "the checkpoint is published without the cosignature of the witness {name}: \
                     {why:#}"
                ),
            };
            let hint = "contact the witness's operator; the next run tries again".to_owned();
            page.with_alarm(Alarm { text, exit_code: UNAVAILABLE, hint })
        });
        // Write the checkpoint last, so that a reader always finds the tile files that are needed
        // to verify it.
        replace(&self.path(CHECKPOINT), signed.to_string().as_bytes())?;
        self.remove_partial_tiles(before, now.size);
        let record = Record::default()
            .with("origin", now.origin)
            .with("event_count", now.size)
            .with("root_sha256", registry_client::hex(&now.root))
            .with("new_tiles", tiles)
            .with("signatures", signed.signatures.len());
        Ok(page.one(record))
    }

    fn path(&self, below: &str) -> PathBuf {
        Path::new(&self.out).join(below)
    }

    /// Locks the folder, because two concurrent runs could leave the older checkpoint in place.
    fn lock(&self) -> Result<File> {
        let folder = fs::create_dir_all(&self.out)
            .and_then(|()| registry_client::folder::open_lock(Path::new(&self.out)));
        let folder = folder.with_context(|| say!("cannot write {}", self.out))?;
        folder
            .try_lock()
            .ok()
            .with_context(|| say!("another command is publishing to {}", self.out))?;
        Ok(folder)
    }

    /// Returns the folder's checkpoint, after checking that the new checkpoint extends it.
    async fn published_before(
        &self,
        source: &Source<'_>,
        now: &Checkpoint,
    ) -> Result<Option<SignedCheckpoint>> {
        let Some(bytes) = source::file(&self.out, CHECKPOINT).await? else { return Ok(None) };
        let before = decode_text(&bytes).parse::<SignedCheckpoint>();
        let published =
            before.with_context(|| say!("cannot read {}", self.path(CHECKPOINT).display()))?;
        let before = &published.checkpoint;
        if before.origin != now.origin {
            let (folder, other) = (&self.out, &before.origin);
            bail!(Usage(say!(
                "{folder} contains the log {other}: keep it, and choose another --out"
            )));
        }
        match source.is_consistent(before, now).await? {
            true => Ok(Some(published)),
            false => bail!(broken(say!(
                "the registry's log of {} events is not a continuation of the {} events that \
                 are already published",
                now.size,
                before.size
            ))),
        }
    }

    /// Writes the new tiles from the top level down, so that each full tile can be verified against
    /// its hash in the level above. Returns the number of tiles written.
    async fn write_tiles(
        &self,
        source: &Source<'_>,
        now: &Checkpoint,
        (before, first_leaf): (u64, u64),
    ) -> Result<u64> {
        if source.with_tree(now.size, |tree| tree.root_at(now.size)).await? != now.root {
            bail!(tiles_differ());
        }
        let (folder, mut written) = (Source::Published(&self.out), 0);
        for level in (0..LEVELS).rev() {
            let from = Tile::hashes_at(level, before).max(if level == 0 { first_leaf } else { 0 });
            let indexes = (from / WIDTH..).take_while(|_| from < Tile::hashes_at(level, now.size));
            for tile in indexes.map_while(|index| Tile::of_tree(now.size, level, index)) {
                let hashes = source.tile(tile).await?;
                let above = Tile::of_tree(now.size, level + 1, tile.index / WIDTH);
                if let Some(above) = above.filter(|_| tile.is_full())
                    && folder.tile(above).await?[(tile.index % WIDTH) as usize] != root_of(&hashes)
                {
                    bail!(tiles_differ());
                }
                replace(&self.path(&tile.path()), &hashes.concat())?;
                written += 1;
            }
        }
        match folder.with_tree(now.size, |tree| tree.root_at(now.size)).await? == now.root {
            true => Ok(written),
            false => bail!(tiles_differ()),
        }
    }

    /// Writes the policy (file of verification keys) that is in force. For each policy that
    /// replaced an earlier one, also writes a proof that is signed with the earlier policy's keys.
    async fn write_policies(&self, nodes: &ProofClient, signed: &SignedCheckpoint) -> Result<()> {
        let mut policies = nodes.list_policies(ListPoliciesRequest::default()).await?.policies;
        policies.retain(|it| it.event <= signed.checkpoint.size);
        let text = policies.last().map_or("", |last| &last.policy);
        let met = text.parse::<Policy>()?.check(signed);
        met.map_err(|why| {
            not_yet(say!("the newest log checkpoint cannot be verified yet: {why}"))
        })?;
        for it in policies.iter().filter(|it| it.handed_over) {
            let path = self.path(&format!("policies/{}.tlog-proof", it.event));
            if !path.exists() {
                let asked = GetProofRequest { event: it.event, ..Default::default() };
                replace(&path, nodes.get_proof(asked).await?.certificate.as_bytes())?;
            }
        }
        replace(&self.path("policy.txt"), text.as_bytes())
    }

    /// Removes the files of partial tiles that a full tile (256 hashes) has replaced.
    fn remove_partial_tiles(&self, before: u64, size: u64) {
        for level in 0..LEVELS {
            let tile =
                Tile { level, index: Tile::hashes_at(level, before) / WIDTH, width: TILE_WIDTH };
            if Tile::of_tree(size, level, tile.index) == Some(tile) {
                // Errors are ignored, because leftover partial tiles are harmless.
                let _ = fs::remove_dir_all(self.path(&(tile.path() + ".p")));
            }
        }
    }
}
