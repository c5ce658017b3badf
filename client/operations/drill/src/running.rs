//! Publishes the progress of a drill as `running.json` in the reports directory, in the format of a
//! report's session. The file is not evidence, and is deleted when the session ends.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use registry_support::clock::now_ms;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::drills::Drill;
use crate::rehearsal::Rehearsal;
use crate::session::{BUCKET_MS, NodeLine, StateChange, Step, since};
use crate::watch::{Statuses, state};

pub const FILE: &str = "running.json";
/// The number of polls between two writes of the file.
const POLLS_PER_WRITE: u64 = 4;
/// The number of time buckets retained per probe, which covers the last ten minutes.
const BUCKETS: usize = 6_000;

/// Keeps the progress file up to date until it is dropped.
pub struct Running {
    path: SharedPath,
    task: JoinHandle<()>,
}

/// The file's path, until the file is deleted. An aborted task can still finish its current write.
type SharedPath = Arc<Mutex<Option<PathBuf>>>;

struct ProgressWriter {
    name: &'static str,
    began: Instant,
    steps: watch::Receiver<Vec<Step>>,
    statuses: watch::Receiver<Statuses>,
    nodes: Vec<NodeLine>,
    probes: Vec<ProbeCounter>,
}

/// A probe's acknowledged writes.
struct ProbeCounter {
    city: String,
    now: watch::Receiver<usize>,
    before: usize,
    /// One pair for each poll: the time of the poll, and the number of writes acknowledged since
    /// the previous poll.
    answered: Vec<(u64, usize)>,
}

impl Running {
    pub fn start(drill: Drill, rehearsal: &Rehearsal, reports: &Path) -> Self {
        let nodes = rehearsal.target.nodes.iter().map(NodeLine::of);
        let probes = rehearsal.probes.iter().zip(rehearsal.target.cities()).map(|(probe, city)| {
            ProbeCounter { city, now: probe.acknowledged(), before: 0, answered: Vec::new() }
        });
        let onlooker = ProgressWriter {
            name: drill.name(),
            began: rehearsal.began,
            steps: rehearsal.steps.subscribe(),
            statuses: rehearsal.watch.latest(),
            nodes: nodes.collect(),
            probes: probes.collect(),
        };
        let path = Arc::new(Mutex::new(Some(reports.join(FILE))));
        Self { task: tokio::spawn(onlooker.write(path.clone())), path }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.task.abort();
        if let Some(path) = self.path.lock().ok().and_then(|mut path| path.take()) {
            let _ = std::fs::remove_file(path);
        }
    }
}

impl ProgressWriter {
    async fn write(mut self, path: SharedPath) {
        let mut every = tokio::time::interval(Duration::from_millis(BUCKET_MS));
        for looks in (0..POLLS_PER_WRITE).cycle() {
            every.tick().await;
            let at_ms = since(self.began, Instant::now());
            self.look(at_ms);
            if looks != 0 {
                continue;
            }
            // Ignore write errors, because a drill must not fail for lack of its progress file.
            let (text, path) = (self.json(at_ms).to_string(), path.clone());
            let _ = tokio::task::spawn_blocking(move || {
                if let Ok(Some(path)) = path.lock().as_deref() {
                    let new = path.with_extension("new");
                    let _ = std::fs::write(&new, text).and_then(|()| std::fs::rename(&new, path));
                }
            })
            .await;
        }
    }

    fn look(&mut self, at_ms: u64) {
        for (line, node) in self.nodes.iter_mut().zip(self.statuses.borrow().iter()) {
            let (state, more) = state(node.status.as_ref().ok());
            if line.changes.last().is_none_or(|last| last.state != state) {
                line.changes.push(StateChange { at_ms, state, more });
            }
        }
        for probe in &mut self.probes {
            let now = *probe.now.borrow();
            if now > probe.before {
                probe.answered.push((at_ms.saturating_sub(BUCKET_MS), now - probe.before));
                probe.answered.drain(..probe.answered.len().saturating_sub(BUCKETS));
            }
            probe.before = now;
        }
    }

    fn json(&self, at_ms: u64) -> Value {
        let probe = |of: &ProbeCounter| json!({ "city": of.city, "answered": of.answered });
        json!({
            "name": self.name,
            "written_at_ms": now_ms(),
            "lasted_ms": at_ms,
            "steps": *self.steps.borrow(),
            "nodes": self.nodes,
            "probes": self.probes.iter().map(probe).collect::<Value>(),
        })
    }
}
