//! What was asked, answered and done to the cluster, in order.

mod export;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::time::Duration;

use registry_client::ClientError;
use registry_client::proof::Checkpoint;
use registry_client::proto::Stamp;

use crate::told::Reply;

/// What was asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Question {
    /// To do something, once.
    Write {
        /// What, for people.
        what: String,
        /// Under which id: the same question has the same answer for ever.
        request_id: String,
    },
    /// What an account has.
    Account {
        id: u64,
        /// An older state will do.
        stale_ok: bool,
    },
    /// How a pledge stands.
    Pledge {
        id: u64,
        /// An older state will do.
        stale_ok: bool,
    },
    /// What a page of a list has.
    List {
        /// Which list.
        of: Listed,
        /// Behind which number it begins.
        after: u64,
        /// An older state will do.
        stale_ok: bool,
    },
    /// To take a chunk of a day's trades, or that one and those behind it.
    Chunk {
        /// Under which name the stream was sent.
        run: String,
        date: String,
        /// The chunk's number.
        number: u32,
    },
    /// To deliver a day's trades, up to a place in the order of acceptance.
    Delivery {
        date: String,
        /// The place.
        through_sequence: u64,
    },
}

/// What can be listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listed {
    /// Everything that happened, in pages of so many.
    Events(u32),
    /// All pledges.
    Pledges,
    /// What all accounts have of each instrument.
    Totals,
}

impl Question {
    /// Of what it is asked, for people.
    #[must_use]
    pub fn subject(&self) -> String {
        match self {
            Self::Write { what, .. } => what.clone(),
            Self::Account { id, .. } => format!("account {id}"),
            Self::Pledge { id, .. } => format!("pledge {id}"),
            Self::List { of, after, .. } => format!("{of:?} after {after}"),
            Self::Chunk { run, date, number } => format!("chunk {number} of {date} ({run})"),
            Self::Delivery { date, through_sequence } => {
                format!("delivery of {date} through {through_sequence}")
            }
        }
    }

    /// Under which id it is asked, if it has one.
    #[must_use]
    pub fn request_id(&self) -> Option<&str> {
        match self {
            Self::Write { request_id, .. } => Some(request_id),
            _ => None,
        }
    }

    /// Whether it only looks.
    #[must_use]
    pub fn is_read(&self) -> bool {
        matches!(self, Self::Account { .. } | Self::Pledge { .. } | Self::List { .. })
    }
}

/// A question and what came of it.
#[derive(Clone, Debug)]
pub struct Operation {
    /// Who asked; each asks one thing at a time.
    pub process: u32,
    /// As the log names the caller.
    pub actor: String,
    pub question: Question,
    /// Since the beginning.
    pub asked_at: Duration,
    /// Since the beginning.
    pub answered_at: Duration,
    /// What came of it.
    pub answer: Answered,
}

impl Operation {
    /// Whether somebody said yes or no.
    #[must_use]
    pub fn is_answered(&self) -> bool {
        matches!(self.answer, Answered::At(..) | Answered::Refused(_))
    }
}

/// What a client was told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answered {
    /// Done, or read, at this place of the log.
    At(Box<Stamp>, String),
    /// The rules said no.
    Refused(String),
    /// Nothing was done.
    Not,
    /// It may be done.
    Unknown,
    /// Nothing that this client should ever be told.
    Wrong(String),
}

impl Answered {
    /// What a call's outcome means.
    pub(crate) fn of<T: Reply>(outcome: &Result<T, ClientError>) -> Self {
        match outcome {
            Ok(reply) => Self::At(Box::new(reply.stamp().unwrap_or_default()), reply.told()),
            Err(ClientError::Rejected(rejected)) => Self::Refused(rejected.reason.clone()),
            Err(ClientError::Unknown { .. }) => Self::Unknown,
            Err(ClientError::Unavailable { .. }) => Self::Not,
            Err(error) => Self::Wrong(error.to_string()),
        }
    }

    /// In one word.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Self::At(..) => "done",
            Self::Refused(_) => "refused",
            Self::Not => "unavailable",
            Self::Unknown => "unknown",
            Self::Wrong(_) => "wrong",
        }
    }
}

/// Somebody waits for something to be done, for as long as this is kept.
pub(crate) struct Waiting<'a>(&'a Cell<usize>);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.set(self.0.get() - 1);
    }
}

/// Time since the beginning.
pub type Clock = Box<dyn Fn() -> Duration>;

/// Everything that happened.
pub struct History {
    clock: Clock,
    /// When it began by a clock that is right, ms since 1970-01-01 UTC.
    began_ms: i64,
    /// When everybody's clock went on at once, and how far, ms.
    passed: Cell<(Duration, i64)>,
    operations: RefCell<Vec<Operation>>,
    trace: RefCell<Vec<String>>,
    ended: RefCell<BTreeMap<String, String>>,
    ends: RefCell<Vec<(String, String)>>,
    fenced: RefCell<BTreeSet<String>>,
    agreed: RefCell<(u64, String)>,
    checkpoints: RefCell<Vec<Checkpoint>>,
    processes: Cell<u32>,
    waiting: Cell<usize>,
    last_done_at: Cell<Duration>,
    clocks_right_since: Cell<Duration>,
    were_clocks_slewed: Cell<bool>,
    tells: bool,
}

impl History {
    /// Nothing yet; what happens goes to standard output as well if `tells`.
    #[must_use]
    pub fn new(clock: Clock, began_ms: i64, tells: bool) -> Self {
        Self {
            clock,
            began_ms,
            passed: Cell::new((Duration::MAX, 0)),
            operations: RefCell::default(),
            trace: RefCell::default(),
            ended: RefCell::default(),
            ends: RefCell::default(),
            fenced: RefCell::default(),
            agreed: RefCell::default(),
            checkpoints: RefCell::default(),
            processes: Cell::default(),
            waiting: Cell::default(),
            last_done_at: Cell::default(),
            clocks_right_since: Cell::new(Duration::MAX),
            were_clocks_slewed: Cell::default(),
            tells,
        }
    }

    /// Time since the beginning.
    #[must_use]
    pub fn now(&self) -> Duration {
        (self.clock)()
    }

    /// The right time at a moment since the beginning, ms since 1970-01-01 UTC.
    #[must_use]
    pub fn wall_ms(&self, at: Duration) -> i64 {
        let (passed_at, passed_ms) = self.passed.get();
        let began_ms = self.began_ms + if at >= passed_at { passed_ms } else { 0 };
        began_ms.saturating_add(i64::try_from(at.as_millis()).unwrap_or(i64::MAX))
    }

    /// Time goes on at once, while nobody looks at a clock. Once at most: nothing if it has.
    pub(crate) fn pass(&self, ms: i64) -> Option<()> {
        let (passed_at, _) = self.passed.get();
        (passed_at == Duration::MAX).then(|| self.passed.set((self.now(), ms)))
    }

    /// From now on no node's clock is wrong.
    pub(crate) fn clocks_are_right(&self) {
        self.clocks_right_since.set(self.now());
    }

    /// Records that clocks are being slewed, which nodes follow up to their step limit.
    pub(crate) fn clocks_are_slewed(&self) {
        self.were_clocks_slewed.set(true);
    }

    pub(crate) fn were_clocks_slewed(&self) -> bool {
        self.were_clocks_slewed.get()
    }

    /// Since when no node's clock is wrong; never, unless somebody knows.
    #[must_use]
    pub fn clocks_right_since(&self) -> Duration {
        self.clocks_right_since.get()
    }

    /// A number for one more that asks.
    pub(crate) fn another_process(&self) -> u32 {
        self.processes.replace(self.processes.get() + 1)
    }

    /// Somebody wants something done.
    pub(crate) fn wait(&self) -> Waiting<'_> {
        self.waiting.set(self.waiting.get() + 1);
        Waiting(&self.waiting)
    }

    /// Whether somebody waits for something to be done.
    pub(crate) fn is_awaited(&self) -> bool {
        self.waiting.get() > 0
    }

    /// Puts a line into the trace.
    pub fn note(&self, what: &str) {
        let line = format!("{} {what}", self.now().as_micros());
        if self.tells {
            // A reader that has gone away ends nothing.
            let _ = writeln!(std::io::stdout(), "{line}");
        }
        self.trace.borrow_mut().push(line);
    }

    /// A node's process begins.
    pub fn started(&self, node: &str) {
        self.ended.borrow_mut().remove(node);
    }

    /// A node's process came to an end by itself.
    pub fn ended(&self, node: &str, ended: anyhow::Result<()>) {
        let why = ended.err().map_or_else(String::new, |error| format!("{error:#}"));
        self.note(&format!("{node} ended: {why}"));
        self.ends.borrow_mut().push((node.to_owned(), why.clone()));
        self.ended.borrow_mut().insert(node.to_owned(), why);
    }

    /// Why nodes that do not run any more ended by themselves.
    #[must_use]
    pub fn why_ended(&self) -> BTreeMap<String, String> {
        self.ended.borrow().clone()
    }

    /// Every end of a node by itself, and why, also of nodes that were started again.
    #[must_use]
    pub fn all_ends(&self) -> Vec<(String, String)> {
        self.ends.borrow().clone()
    }

    /// A node says that it lacks what it had acknowledged: it takes no part any more.
    pub(crate) fn is_fenced(&self, node: &str) {
        if self.fenced.borrow_mut().insert(node.to_owned()) {
            self.note(&format!("{node} is fenced"));
        }
    }

    /// Nodes that said so.
    #[must_use]
    pub fn fenced(&self) -> BTreeSet<String> {
        self.fenced.borrow().clone()
    }

    /// All nodes that run hold the same there.
    pub(crate) fn agreed(&self, log_index: u64, digest: String) {
        self.note(&format!("all agree: {log_index} {digest}"));
        *self.agreed.borrow_mut() = (log_index, digest);
    }

    /// A node handed this checkpoint out.
    pub(crate) fn signed(&self, checkpoint: Checkpoint) {
        self.note(&format!("a checkpoint of {} events", checkpoint.size));
        self.checkpoints.borrow_mut().push(checkpoint);
    }

    pub(crate) fn checkpoints(&self) -> Vec<Checkpoint> {
        self.checkpoints.borrow().clone()
    }

    /// Where all nodes agreed at the end, and the digest that they hold there.
    #[must_use]
    pub fn agreed_state(&self) -> (u64, String) {
        self.agreed.borrow().clone()
    }

    /// A question was answered, or given up.
    pub(crate) fn answered(&self, operation: Operation) {
        let Operation { actor, question, asked_at, answer, .. } = &operation;
        let told = match answer {
            Answered::At(stamp, found) => format!("{}.{} {found}", stamp.term, stamp.log_index),
            Answered::Refused(reason) | Answered::Wrong(reason) => reason.clone(),
            Answered::Not | Answered::Unknown => answer.kind().to_owned(),
        };
        let subject = question.subject();
        let asked = match question {
            Question::Write { request_id, .. } => format!("{subject} ({request_id})"),
            _ if question.is_read() => format!("read {subject}"),
            _ => subject,
        };
        self.note(&format!("since {} {actor} {asked}: {told}", asked_at.as_micros()));
        if !question.is_read() && matches!(answer, Answered::At(..)) {
            self.last_done_at.set(operation.answered_at);
        }
        self.operations.borrow_mut().push(operation);
    }

    /// When somebody was last told that something is done.
    #[must_use]
    pub fn last_done_at(&self) -> Duration {
        self.last_done_at.get()
    }

    /// Who answered the last write, which is who leads as far as clients know.
    #[must_use]
    pub fn last_leader(&self) -> Option<u64> {
        self.operations.borrow().iter().rev().take(50).find_map(|it| {
            match (&it.question, &it.answer) {
                (question, Answered::At(stamp, _)) if !question.is_read() => {
                    Some(stamp.served_by_node)
                }
                _ => None,
            }
        })
    }

    /// How many questions were answered or given up so far.
    pub(crate) fn count(&self) -> usize {
        self.operations.borrow().len()
    }

    /// How many questions were answered so far, with yes or no.
    pub(crate) fn count_answered(&self) -> usize {
        self.operations.borrow().iter().filter(|it| it.is_answered()).count()
    }

    /// Looks at those that were answered since there were so many.
    pub(crate) fn since(
        &self,
        count: usize,
        look: impl FnMut(&Operation) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        self.operations.borrow()[count..].iter().try_for_each(look)
    }

    /// All questions that were answered or given up, in that order.
    #[must_use]
    pub fn operations(&self) -> Vec<Operation> {
        self.operations.borrow().clone()
    }

    /// A line for everything that happened.
    #[must_use]
    pub fn trace(&self) -> Vec<String> {
        self.trace.borrow().clone()
    }

    /// How many answers of each kind.
    #[must_use]
    pub fn answers(&self) -> BTreeMap<&'static str, u64> {
        let mut answers = BTreeMap::new();
        for operation in self.operations.borrow().iter() {
            *answers.entry(operation.answer.kind()).or_default() += 1;
        }
        answers
    }

    /// How many leaders' entries the answers reflect.
    #[must_use]
    pub fn leaders(&self) -> u64 {
        let operations = self.operations.borrow();
        let terms = operations.iter().filter_map(|it| match &it.answer {
            Answered::At(stamp, _) => Some(stamp.term),
            _ => None,
        });
        terms.collect::<BTreeSet<_>>().len() as u64
    }
}
