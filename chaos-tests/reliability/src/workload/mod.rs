//! The exchange, officers, banks, firms and readers of one cluster, all over the real
//! client library.
//!
//! What got no answer is retried under the same request id until it has one: an outcome
//! that is unknown stays unknown until the registry tells.

mod coverage;
mod credits;
mod days;
mod director;
mod emissions;
pub(crate) mod failover;
mod files;
mod finale;
mod insurers;
mod learner;
mod locks;
mod lost_city;
mod officers;
mod offsets;
mod open_work;
mod pledges;
mod proofs;
mod reads;
mod searches;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, bail};
use registry_chaos_tests::model::Rng;
use registry_chaos_tests::pledging::DAY_MS;
use registry_client::proto::{PledgeStep, Stamp};
use registry_client::{BankClient, ClientError, Cluster, Dialler, Identity};
use registry_ledger::{LedgerTime, calendar};
use registry_pki as pki;
use registry_pki::Role;
use tokio::time::sleep;

use crate::history::{Answered, History, Operation, Question};
use crate::told::Reply;

/// Firms that trade with each other.
const TRADERS: u64 = 8;
/// Firms that only pledge: all they have is raced for.
const PLEDGORS: u64 = 2;
/// An institution whose tonnes are all registered: it locks some, and defaults on a sale a day.
const HOLDER: u64 = TRADERS + PLEDGORS + 1;
/// The clearing house.
const HOUSE: u64 = HOLDER + 1;
/// A power plant, whose account is opened by its province's list of emitters.
const PLANT: u64 = HOUSE + 1;
/// The trader whose loans are insured.
const INSURED: u64 = 1;
/// What a page of a list has, unless it is the last one.
pub(crate) const PAGE_SIZE: u32 = 500;
/// The same where there are not many.
pub(crate) const FEW: u32 = 2;
/// Between two looks at something awaited.
const INTERVAL: Duration = Duration::from_millis(10);
/// Authority over all firms.
const PROVINCE: u32 = 42;

pub(crate) use coverage::{REQUIRED_COMMANDS, accepted_commands};
pub(crate) use credits::{credit_of, credited};
pub(crate) use director::CASH_FEN as FIRST_CASH_FEN;
pub use finale::Finale;
pub(crate) use finale::{FIRST_CREDIT as FIRST_LATE_CREDIT, Procedure, Step};
pub use learner::Learner;

/// Accounts whose money only deposits change.
pub(crate) fn accounts_without_trades() -> impl Iterator<Item = u64> {
    TRADERS + 1..=TRADERS + PLEDGORS
}

/// Who needs a certificate beside those of [`registry_pki::Layout::dual_city`].
#[must_use]
pub fn users() -> Vec<(Role, String)> {
    let firms = (1..=HOLDER).chain([PLANT]).map(|firm| (Role::Firm, firm.to_string()));
    firms.chain([(Role::Province, PROVINCE.to_string())]).collect()
}

/// Gives the bridge and the clearing house their certificates, and who signs its keys.
pub(crate) fn certify_later_roles(folder: &Path) -> anyhow::Result<()> {
    pki::issue_user(folder, Role::Bridge, "ccer")?;
    pki::issue_user(folder, Role::Clearing, &HOUSE.to_string())?;
    proofs::fix_keys(folder)
}

/// Where the nodes are, and how they are reached.
#[derive(Clone, Debug)]
pub struct Site {
    /// Certificates: see [`registry_pki`].
    pub pki: PathBuf,
    /// Every node.
    pub nodes: Vec<Seat>,
    /// Other than over TCP.
    pub dialler: Option<Dialler>,
}

/// One node as clients know it.
#[derive(Clone, Debug)]
pub struct Seat {
    pub name: String,
    pub city: String,
    /// Where it answers.
    pub endpoint: String,
}

/// How much is asked.
#[derive(Clone, Debug)]
pub struct Load {
    /// Trading days in order, up to today in Beijing. The first day is settled before the faults.
    pub dates: Vec<String>,
    /// How long a day trades.
    pub day_lasts: Duration,
    /// Chunks of a day's stream.
    pub chunks: u64,
    /// Trades of a chunk.
    pub chunk_trades: u64,
    /// Single trades that are under way together.
    pub singles: u64,
    /// How long everybody works.
    pub lasts: Duration,
    /// The procedure with which the run ends, once the other faults are healed.
    pub finale: Option<Finale>,
    /// A node that joins the cluster while the faults happen.
    pub learner: Option<Learner>,
    /// Whether the bridge and the clearing house work.
    pub has_offsets_and_locks: bool,
    /// Whether a power plant, its province and an insurer work.
    pub has_emissions_and_insurers: bool,
    /// Whether the registry begins under `basic` controls, and is upgraded while the clients work.
    pub is_upgrade: bool,
}

/// How far the work is.
#[derive(Debug, Default)]
pub struct Stage {
    working_until: Cell<Option<Duration>>,
    finished: Cell<usize>,
    /// Whether the exchange has settled its last day.
    are_days_over: Cell<bool>,
    /// The insured loan that was made before the faults began.
    first_loan: Cell<Option<PledgeStep>>,
    runs_twice: Cell<bool>,
    /// The step that the clients wait for. The nemesis clears it once it has carried it out.
    pub(crate) step: Cell<Option<Step>>,
    /// The procedure that is under way.
    pub(crate) procedure: Cell<Option<Procedure>>,
    /// Whether the procedure has reached the moment at which it changes the cluster.
    pub(crate) is_at_climax: Cell<bool>,
    /// The number of credits that the finale has booked.
    late_credits: Cell<u64>,
    /// Whether the director has finished, so that no further step will come.
    pub(crate) is_over: Cell<bool>,
    /// The nodes that a failover's plan has left out.
    pub(crate) given_up: RefCell<BTreeSet<String>>,
    /// The keys of those who sign are registered.
    signs: Cell<bool>,
    /// Whether an operator has asked to make the learner a voter.
    is_seating: Cell<bool>,
    /// Whether the nemesis may still replace a node. The final checks need a fixed set of nodes.
    pub(crate) is_nemesis_active: Cell<bool>,
    /// The number of pledges that wait for the upgrade.
    waiting_pledges: Cell<usize>,
    /// Whether an upgraded registry has raised its rules.
    pub(crate) is_upgraded: Cell<bool>,
}

impl Stage {
    /// Until when clients ask new questions and faults come; none before the market stands.
    #[must_use]
    pub fn working_until(&self) -> Option<Duration> {
        self.working_until.get()
    }

    /// Returns whether the learner may already count towards a quorum.
    pub(crate) fn is_seating(&self) -> bool {
        self.is_seating.get()
    }

    /// Whether two processes go by the identity of one node.
    pub(crate) fn runs_twice(&self) -> bool {
        self.runs_twice.get()
    }

    /// A machine was copied while it runs, or its copy is gone.
    pub(crate) fn copy_runs(&self, runs: bool) {
        self.runs_twice.set(runs);
    }

    /// Lets everybody who works go on until then.
    pub fn work_until(&self, until: Duration) {
        self.working_until.set(Some(until));
    }
}

/// Somebody who works, and where.
pub struct Worker {
    /// For people.
    pub name: String,
    pub city: &'static str,
    /// Ends when everything asked is answered.
    pub work: Pin<Box<dyn Future<Output = anyhow::Result<()>>>>,
}

/// Everybody who asks, and a director who forms the cluster before and looks at the end
/// whether all agree. `patience` is how long the forming may take.
///
/// # Errors
/// When a certificate is missing.
pub fn workers(
    site: &Site,
    load: &Load,
    seed: u64,
    history: &Rc<History>,
    stage: &Rc<Stage>,
    patience: Duration,
) -> anyhow::Result<Vec<Worker>> {
    let mut seeds = Rng::new(seed);
    let mut desk = |city| Desk {
        site: site.clone(),
        city,
        history: history.clone(),
        stage: stage.clone(),
        rng: Rng::new(seeds.bits()),
        is_upgrade: load.is_upgrade,
    };
    let mut workers = Vec::new();
    let mut add = |name: &str, city, work| {
        workers.push(Worker { name: name.to_owned(), city, work });
    };
    add("exchange", "shanghai", Box::pin(days::run(desk("shanghai"), load.clone())));
    add("registry", "wuhan", Box::pin(officers::run(desk("wuhan"))));
    add("cashiers", "wuhan", Box::pin(credits::run(desk("wuhan"))));
    add("banks", "wuhan", Box::pin(pledges::run(desk("wuhan"))));
    for city in ["shanghai", "wuhan"] {
        add(&format!("reader-{city}"), city, Box::pin(reads::run(desk(city))));
    }
    if load.has_offsets_and_locks {
        add("bridge", "wuhan", Box::pin(offsets::run(desk("wuhan"))));
        add("house", "shanghai", Box::pin(locks::run(desk("shanghai"))));
    }
    if load.has_emissions_and_insurers {
        add("plant", "wuhan", Box::pin(emissions::run(desk("wuhan"))));
        add("insurer", "shanghai", Box::pin(insurers::run(desk("shanghai"))));
    }
    if load.is_upgrade && load.finale.is_none() {
        add("open work", "wuhan", Box::pin(open_work::run(desk("wuhan"))));
    }
    add("prover", "wuhan", Box::pin(proofs::run(desk("wuhan"))));
    for (city, account) in ["shanghai", "wuhan"].into_iter().zip(accounts_without_trades()) {
        add(&format!("searcher-{city}"), city, Box::pin(searches::run(desk(city), account)));
    }
    let director = director::run(desk("shanghai"), load.clone(), workers.len(), patience);
    workers.push(Worker {
        name: "director".to_owned(),
        city: "shanghai",
        work: Box::pin(director),
    });
    Ok(workers)
}

/// Where somebody works.
#[derive(Clone)]
struct Desk {
    site: Site,
    city: &'static str,
    history: Rc<History>,
    stage: Rc<Stage>,
    rng: Rng,
    /// See [`Load::is_upgrade`].
    is_upgrade: bool,
}

impl Desk {
    /// Returns the endpoints of the nodes in the wanted cities that still take part. Such a node has
    /// not ended by itself, is not fenced, and was not left out of a failover.
    fn running(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
        let (ended, fenced) = (self.history.why_ended(), self.history.fenced());
        let given_up = self.stage.given_up.borrow();
        let is_gone =
            |it: &str| ended.contains_key(it) || fenced.contains(it) || given_up.contains(it);
        let nodes = self.site.nodes.iter().filter(|it| is_wanted(&it.city) && !is_gone(&it.name));
        nodes.map(|node| node.endpoint.clone()).collect()
    }

    fn works(&self) -> bool {
        self.stage.working_until().is_some_and(|until| self.history.now() < until)
    }

    async fn begun(&self) {
        while self.stage.working_until().is_none() {
            sleep(INTERVAL).await;
        }
    }

    fn finished(&self) {
        self.stage.finished.set(self.stage.finished.get() + 1);
    }

    /// Returns the date in Beijing that is `days` from now.
    fn date_after(&self, days: i64) -> anyhow::Result<String> {
        let time = LedgerTime(self.history.wall_ms(self.history.now()) + days * DAY_MS);
        Ok(calendar::beijing_date(time).context("a date within the calendar")?.to_string())
    }

    /// All nodes, those of this city first.
    fn cluster(&self, user: &str) -> anyhow::Result<Cluster> {
        self.cluster_from(user, self.city)
    }

    fn bank(&self, bank_id: u32) -> anyhow::Result<BankClient> {
        Ok(BankClient::new(self.cluster(&format!("bank-{bank_id}"))?.connector()?))
    }

    fn cluster_from(&self, user: &str, city: &str) -> anyhow::Result<Cluster> {
        let (near, far): (Vec<&Seat>, Vec<&Seat>) =
            self.site.nodes.iter().partition(|node| node.city == city);
        self.cluster_of(user, near.into_iter().chain(far).map(|node| node.endpoint.clone()))
    }

    fn cluster_of(
        &self,
        user: &str,
        endpoints: impl IntoIterator<Item = String>,
    ) -> anyhow::Result<Cluster> {
        let mut identity = Identity::from_pki(&self.site.pki, user)?;
        let key = proofs::key_file(&self.site.pki, user);
        if self.stage.signs.get() && key.exists() {
            identity = identity.signing_with(&key)?;
        }
        let mut cluster = Cluster::new(endpoints, identity);
        cluster.dialler = self.site.dialler.clone();
        cluster.attempt_timeout = Duration::from_secs(1);
        // Short, so that some outcomes stay unknown.
        cluster.call_timeout = Duration::from_secs(2);
        cluster.connect_timeout = Duration::from_millis(500);
        cluster.stream_stall_timeout = Duration::from_secs(1);
        Ok(cluster.with_request_ids(|_| registry_client::new_request_id()))
    }

    /// One who asks one thing at a time, as the log names him.
    fn caller(&self, actor: impl Into<String>) -> Caller {
        let process = self.history.another_process();
        Caller { process, actor: actor.into(), history: self.history.clone() }
    }
}

/// Somebody who asks one thing at a time.
struct Caller {
    process: u32,
    actor: String,
    history: Rc<History>,
}

impl Caller {
    /// Has something done, once: retries under the same request id for as long as it is
    /// not known whether it was. Nothing if it was not.
    async fn write<T: Reply>(
        &self,
        what: &str,
        request_id: &str,
        ask: impl AsyncFn(String) -> Result<T, ClientError>,
    ) -> Option<T> {
        let _waiting = self.history.wait();
        let asked_at = self.history.now();
        let mut outcome = ask(request_id.to_owned()).await;
        let mut answer = Answered::of(&outcome);
        while answer == Answered::Unknown {
            self.history.note(&format!("{} {what} ({request_id}): unknown", self.actor));
            outcome = ask(request_id.to_owned()).await;
            answer = match Answered::of(&outcome) {
                // Of the first time it is as unknown as before.
                Answered::Not => Answered::Unknown,
                answer => answer,
            };
        }
        let question = Question::Write { what: what.to_owned(), request_id: request_id.to_owned() };
        self.answered(question, asked_at, answer);
        outcome.ok()
    }

    /// Has something done that must be done: whatever was not, is asked for anew.
    async fn insist<T: Reply>(
        &self,
        what: &str,
        request_id: &str,
        ask: impl AsyncFn(String) -> Result<T, ClientError>,
    ) -> anyhow::Result<T> {
        for attempt in 1.. {
            let id = format!("{request_id}.{attempt}");
            let refused = Cell::new(None);
            let ask = async |id| {
                let outcome = ask(id).await;
                refused
                    .set(outcome.as_ref().err().and_then(ClientError::reason).map(str::to_owned));
                outcome
            };
            if let Some(reply) = self.write(what, &id, ask).await {
                return Ok(reply);
            }
            if let Some(reason) = refused.take() {
                bail!("{what} ({id}) was refused: {reason}");
            }
        }
        bail!("{what} was asked for too often")
    }

    /// Was told that a part of a longer call, which began at that time, is done.
    fn told(&self, question: Question, asked_at: Duration, stamp: Option<Stamp>, what: String) {
        let answer = Answered::At(Box::new(stamp.unwrap_or_default()), what);
        self.part(question, asked_at, answer);
    }

    /// What came of a part of a longer call. Parts are under way together: each counts as one
    /// who asks.
    fn part(&self, question: Question, asked_at: Duration, answer: Answered) {
        let process = self.history.another_process();
        self.history.answered(Operation {
            process,
            actor: self.actor.clone(),
            question,
            asked_at,
            answered_at: self.history.now(),
            answer,
        });
    }

    /// Wants to know something.
    async fn read<T: Reply>(
        &self,
        question: Question,
        ask: impl Future<Output = Result<T, ClientError>>,
    ) -> Option<T> {
        let asked_at = self.history.now();
        let outcome = ask.await;
        self.answered(question, asked_at, Answered::of(&outcome));
        outcome.ok()
    }

    fn answered(&self, question: Question, asked_at: Duration, answer: Answered) {
        self.history.answered(Operation {
            process: self.process,
            actor: self.actor.clone(),
            question,
            asked_at,
            answered_at: self.history.now(),
            answer,
        });
    }
}
