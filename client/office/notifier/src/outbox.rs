//! The queue on disk. Each person has one file, which is replaced atomically.
//!
//! A notice is stored before it is sent, and is marked as sent afterwards. A crash in between repeats
//! the notice with the same id.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, ensure};
use registry_client::backup::create_private_folder;
use registry_client::hex;
use registry_support::output_file::{self, Audience};
use registry_wording::text;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

const FORMAT: u32 = 1;
const DAY_MS: i64 = 86_400_000;
/// The id of a notice is forgotten when its matter has not been seen for this long. It exceeds the 30
/// days for which the registry keeps an outcome.
const RETENTION_MS: i64 = 35 * DAY_MS;
const POSITION_FILE: &str = "position.json";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    Mail,
    Webhook,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notice {
    pub id: String,
    pub kind: String,
    pub subject: String,
    pub text: String,
    pub created_at_ms: i64,
}

impl Notice {
    /// Returns the id of a person's notice about a matter. Every notifier computes the same id.
    pub fn id_of(identity: &str, kind: &str, key: &str) -> String {
        hex(&Sha256::digest([identity, kind, key].join("\n"))[..16])
    }
}

/// How far the notifier has read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    pub event: u64,
    /// The start of the last complete reading of all inboxes.
    pub swept_at_ms: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Queue {
    format: u32,
    identity: String,
    /// The day on which the matter of each known notice was last seen.
    known: BTreeMap<String, i64>,
    /// The notices that still wait, oldest first, each with its remaining channels.
    waiting: Vec<(Notice, BTreeSet<Channel>)>,
}

pub struct Outbox {
    folder: PathBuf,
    queues: BTreeMap<String, Queue>,
    pub position: Position,
    _lock: File,
}

fn read<T: DeserializeOwned>(path: &Path) -> Result<T> {
    let bytes = std::fs::read(path).with_context(|| text!("cannot read {}", path.display()))?;
    serde_json::from_slice(&bytes).map_err(|_| {
        anyhow!(text!("{} is damaged: delete it, which may repeat some notices", path.display()))
    })
}

impl Outbox {
    /// Opens the queue in a folder, which is created if necessary.
    pub fn open(folder: &Path) -> Result<Self> {
        let cannot_write = || text!("cannot write {}", folder.display());
        create_private_folder(&folder.join("persons")).with_context(cannot_write)?;
        let lock = File::create(folder.join("lock")).with_context(cannot_write)?;
        let is_locked = lock.try_lock().is_ok();
        ensure!(is_locked, text!("another notifier is using {}", folder.display()));
        let mut queues = BTreeMap::new();
        for entry in std::fs::read_dir(folder.join("persons"))? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "json") {
                let queue: Queue = read(&path)?;
                ensure!(
                    queue.format == FORMAT,
                    "the queue was written by a newer release: upgrade registryctl"
                );
                queues.insert(queue.identity.clone(), queue);
            }
        }
        let position = Some(folder.join(POSITION_FILE)).filter(|path| path.exists());
        let position = position.map(|path| read(&path)).transpose()?.unwrap_or_default();
        Ok(Self { folder: folder.to_owned(), queues, position, _lock: lock })
    }

    /// Records that every notice up to `position` is queued.
    pub fn advance(&mut self, position: Position) -> Result<()> {
        if position != self.position {
            let path = self.folder.join(POSITION_FILE);
            output_file::replace(&path, &serde_json::to_vec(&position)?, Audience::Owner)?;
            self.position = position;
        }
        Ok(())
    }

    /// Queues those of a person's current notices that are not known yet.
    pub fn offer(
        &mut self,
        identity: &str,
        notices: Vec<Notice>,
        channels: &BTreeSet<Channel>,
        now_ms: i64,
    ) -> Result<()> {
        let today = now_ms - now_ms % DAY_MS;
        self.change(identity, |queue| {
            for notice in notices {
                if queue.known.insert(notice.id.clone(), today).is_none() {
                    queue.waiting.push((notice, channels.clone()));
                }
            }
            queue.known.retain(|_, seen_ms| today - *seen_ms <= RETENTION_MS);
        })
    }

    /// Records that a notice no longer waits for a channel.
    pub fn sent(&mut self, identity: &str, id: &str, channel: Channel) -> Result<()> {
        self.change(identity, |queue| {
            for (_, channels) in queue.waiting.iter_mut().filter(|(notice, _)| notice.id == id) {
                channels.remove(&channel);
            }
        })
    }

    /// Iterates over each waiting notice with its person and its remaining channels.
    pub fn waiting(&self) -> impl Iterator<Item = (&str, &Notice, &BTreeSet<Channel>)> {
        self.queues.iter().flat_map(|(identity, queue)| {
            queue
                .waiting
                .iter()
                .map(move |(notice, channels)| (identity.as_str(), notice, channels))
        })
    }

    /// Changes a person's queue. Memory follows only after the change is on disk.
    fn change(&mut self, identity: &str, change: impl FnOnce(&mut Queue)) -> Result<()> {
        let new = || Queue { format: FORMAT, identity: identity.to_owned(), ..Queue::default() };
        let before = self.queues.get(identity).cloned().unwrap_or_else(new);
        let mut queue = before.clone();
        change(&mut queue);
        queue.waiting.retain(|(_, channels)| !channels.is_empty());
        if queue != before {
            let name = format!("{}.json", hex(&Sha256::digest(identity)[..16]));
            let path = self.folder.join("persons").join(name);
            output_file::replace(&path, &serde_json::to_vec(&queue)?, Audience::Owner)?;
            self.queues.insert(identity.to_owned(), queue);
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use super::*;

    const LI: &str = "firm/17-li";

    fn offer(outbox: &mut Outbox, keys: &[&str], day: i64) {
        let notice = |key: &&str| Notice {
            id: (*key).into(),
            kind: "margin_call".into(),
            subject: String::new(),
            text: String::new(),
            created_at_ms: 0,
        };
        let channels = BTreeSet::from([Channel::Mail, Channel::Webhook]);
        outbox.offer(LI, keys.iter().map(notice).collect(), &channels, day * DAY_MS).unwrap();
    }

    fn waiting(outbox: &Outbox) -> Vec<(&str, usize)> {
        outbox.waiting().map(|(_, notice, channels)| (&*notice.id, channels.len())).collect()
    }

    #[test]
    fn a_notice_waits_across_a_restart_until_each_channel_has_sent_it() {
        let folder = tempfile::tempdir().unwrap();
        let mut outbox = Outbox::open(folder.path()).unwrap();
        offer(&mut outbox, &["a", "b", "a"], 1);
        outbox.sent(LI, "a", Channel::Mail).unwrap();
        assert!(
            Outbox::open(folder.path()).err().unwrap().to_string().contains("another notifier")
        );
        drop(outbox);

        let mut outbox = Outbox::open(folder.path()).unwrap();
        assert_eq!(waiting(&outbox), [("a", 1), ("b", 2)]);
        outbox.sent(LI, "a", Channel::Webhook).unwrap();
        offer(&mut outbox, &["a", "b"], 2);
        assert_eq!(waiting(&outbox), [("b", 2)]);
    }

    #[test]
    fn an_id_is_kept_while_its_matter_lasts_and_is_forgotten_later() {
        let folder = tempfile::tempdir().unwrap();
        let mut outbox = Outbox::open(folder.path()).unwrap();
        offer(&mut outbox, &["lasting", "ended"], 1);
        for day in [30, 60, 90] {
            offer(&mut outbox, &["lasting"], day);
        }
        assert_eq!(Vec::from_iter(outbox.queues[LI].known.keys()), ["lasting"]);
        assert_eq!(waiting(&outbox).len(), 2);
    }
}
