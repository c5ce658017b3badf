//! Settles a day, from submitting the exchange's trades to finalizing the day.
//!
//! The day's state drives the job: each iteration reads the state and performs the next step. A job
//! that was interrupted at any point can therefore be run again.

use std::time::{Duration, Instant};

use registry_proto::registry::{
    ConfirmClearingRequest, Consistency, Day, DayReply, DayRequest, DayState, GetDayRequest,
    OpenDayRequest, SubmitManifestRequest, Trade,
};
use registry_wording::text;

use super::auctions::announce_auctions;
use super::compare::{PlanBooks, state_name};
use super::held::{self, HeldTrade, TopUp, TopUps};
use super::plan::{DayPlan, SettleProgress, SettleReport, Stage};
use super::{During as _, WorkflowError};
use crate::amount::format_fen;
use crate::{ExchangeClient, RegistryClient, SubmitOptions, TwoOfficers};

/// Reason codes with which the registry rejects a step because the day has already moved past that
/// step.
const STEP_PASSED: [&str; 3] = ["DAY_STATE", "DAY_CLOSED", "DAY_ORDER"];

/// Settles one day, from opening it to making it final.
///
/// The steps are: open, submit chunks, submit the manifest, clear, compare, confirm, deliver, top
/// up and retry held trades, issue statements, and finalize. Auction trades get their notices from
/// [`announce_auctions`].
///
/// The day is compared with the plan before every step. The job therefore never changes a day that
/// has different trades, and never reports such a day as this plan's result.
///
/// # Errors
/// - Fails before the first call if a trade has another date.
/// - `OtherTrades` or `ClearingDiffers` if the day does not match the plan.
/// - Otherwise the error of the first failed step. Running the job again with the same plan resumes
///   from the day's current state.
pub async fn settle_day(
    registry: &RegistryClient,
    exchange: &ExchangeClient,
    plan: &DayPlan,
    progress: impl FnMut(SettleProgress),
) -> Result<SettleReport, WorkflowError> {
    let mut job = Job::new(registry, exchange, plan, progress)?;
    // Boxed, because the job's future contains the futures of all its steps.
    Box::pin(job.run()).await
}

/// Runs [`settle_day`] for a rehearsal, in which the bank clients of `officers` book the top-ups.
///
/// # Errors
/// Same as [`settle_day`].
pub async fn settle_day_with_banks(
    officers: &TwoOfficers,
    exchange: &ExchangeClient,
    plan: &DayPlan,
    progress: impl FnMut(SettleProgress),
) -> Result<SettleReport, WorkflowError> {
    let mut job =
        Job { officers: Some(officers), ..Job::new(officers.maker(), exchange, plan, progress)? };
    Box::pin(job.run()).await
}

struct Job<'a, P> {
    officers: Option<&'a TwoOfficers>,
    registry: &'a RegistryClient,
    exchange: &'a ExchangeClient,
    plan: &'a DayPlan,
    progress: P,
    books: PlanBooks<'a>,
    first_held: Option<Vec<HeldTrade>>,
    topups: Vec<TopUp>,
    still_held: Vec<HeldTrade>,
    stages: Vec<(Stage, Duration)>,
    resumptions: u32,
    /// The day's state, and whether its statements were issued, when the job chose its current
    /// step.
    position: Option<(DayState, bool)>,
}

/// Returns a day's progress: its state, and whether its statements are issued.
fn position(day: Option<&Day>) -> Option<(DayState, bool)> {
    day.map(|day| (day.state(), day.statements_issued))
}

impl<'a, P: FnMut(SettleProgress)> Job<'a, P> {
    fn new(
        registry: &'a RegistryClient,
        exchange: &'a ExchangeClient,
        plan: &'a DayPlan,
        progress: P,
    ) -> Result<Self, WorkflowError> {
        if plan.run.is_empty() {
            return Err(WorkflowError::Plan(
                "the run name, which is the prefix of the request ids, must not be empty"
                    .to_owned(),
            ));
        }
        Ok(Self {
            officers: None,
            registry,
            exchange,
            plan,
            progress,
            books: PlanBooks::of(plan)?,
            first_held: None,
            topups: Vec::new(),
            still_held: Vec::new(),
            stages: Vec::new(),
            resumptions: 0,
            position: None,
        })
    }

    async fn run(&mut self) -> Result<SettleReport, WorkflowError> {
        let mut day = self.find_day().await?;
        loop {
            let outcome = self.run_from(day).await;
            let Err(WorkflowError::Call { cause, .. }) = &outcome else { return outcome };
            if !STEP_PASSED.iter().any(|reason| cause.is_rejected_with(reason)) {
                return outcome;
            }
            // Read the day again: the last write of an interrupted earlier run may have committed
            // after this run first read the day.
            day = self.find_day().await?;
            if position(day.as_ref()) == self.position {
                return outcome;
            }
        }
    }

    async fn run_from(&mut self, mut day: Option<Day>) -> Result<SettleReport, WorkflowError> {
        loop {
            self.position = position(day.as_ref());
            if let Some(day) = &day {
                self.books.must_match(day)?;
            }
            day = match day {
                None => Some(self.open().await?),
                Some(day) => match day.state() {
                    DayState::Open => Some(self.submit().await?),
                    DayState::Closed => Some(self.clear().await?),
                    DayState::Cleared => Some(self.confirm().await?),
                    DayState::Confirmed => Some(self.deliver().await?),
                    DayState::Delivered => match self.finish(&day).await? {
                        Some(moved_on) => Some(moved_on),
                        None => return self.report(day).await,
                    },
                    DayState::Final => return self.report(day).await,
                    DayState::Disputed => {
                        return Err(self.stuck(&day, "amend the trades and send a new manifest"));
                    }
                    DayState::Suspended => {
                        return Err(self.stuck(&day, "two registry officers must resume the day"));
                    }
                    DayState::Unspecified => {
                        return Err(self.stuck(
                            &day,
                            "this version of the client does not recognise that state",
                        ));
                    }
                },
            };
        }
    }

    async fn find_day(&self) -> Result<Option<Day>, WorkflowError> {
        match self.read_day().await {
            Ok(reply) => Ok(reply.day),
            Err(error) if error.is_rejected_with("UNKNOWN_DAY") => Ok(None),
            Err(error) => Err(error).during(|| text!("read day {}", self.plan.date)),
        }
    }

    async fn read_day(&self) -> Result<DayReply, crate::ClientError> {
        let consistency = Consistency::Linearizable.into();
        let request = GetDayRequest { date: self.plan.date.clone(), consistency };
        self.registry.reads().get_day(request).await
    }

    async fn open(&mut self) -> Result<Day, WorkflowError> {
        let started = self.start(Stage::Open, 0, 0);
        let request = OpenDayRequest {
            request_id: String::new(),
            date: self.plan.date.clone(),
            topup_window_ms: self.plan.topup_window_ms,
        };
        let reply = self.registry.open_day(request).await.during(|| self.step(Stage::Open))?;
        self.done(Stage::Open, started);
        self.day_of(reply)
    }

    /// Submits all chunks, including those of an earlier run, which the registry compares with the
    /// chunks that it accepted.
    async fn submit(&mut self) -> Result<Day, WorkflowError> {
        let total = self.books.totals.trade_count;
        let chunk_trades = self.plan.chunk_trades.max(1);
        let started = self.start(Stage::Submit, 0, total);
        announce_auctions(self.exchange, &self.plan.date, &self.plan.trades).await?;
        let options = SubmitOptions {
            run: self.plan.run.clone(),
            in_flight: self.plan.in_flight,
            first_chunk: 1,
        };
        let chunks = self.plan.trades.chunks(chunk_trades).map(<[Trade]>::to_vec);
        let progress = &mut self.progress;
        let sent = self
            .exchange
            .submit_trades(&self.plan.date, chunks, &options, |reply| {
                let done = reply.trades_accepted;
                progress(SettleProgress { stage: Stage::Submit, done, total });
            })
            .await
            .during(|| text!("submit trades of {}", self.plan.date))?;
        self.resumptions += sent.resumptions;
        self.done(Stage::Submit, started);
        self.manifest().await
    }

    async fn manifest(&mut self) -> Result<Day, WorkflowError> {
        let started = self.start(Stage::Manifest, 0, 0);
        let request = SubmitManifestRequest {
            request_id: String::new(),
            date: self.plan.date.clone(),
            trade_count: self.books.totals.trade_count,
            quantity_tco2e: self.books.totals.quantity_tco2e,
            amount_yuan: format_fen(self.books.totals.amount_fen),
            trades_sha256: self.books.trades_sha256.to_vec().into(),
        };
        let reply =
            self.exchange.submit_manifest(request).await.during(|| self.step(Stage::Manifest))?;
        self.done(Stage::Manifest, started);
        self.day_of(reply)
    }

    async fn clear(&mut self) -> Result<Day, WorkflowError> {
        let started = self.start(Stage::Clear, 0, 0);
        let request = self.day_request();
        self.registry.clear_day(request).await.during(|| self.step(Stage::Clear))?;
        self.done(Stage::Clear, started);
        self.reread().await
    }

    async fn confirm(&mut self) -> Result<Day, WorkflowError> {
        let started = self.start(Stage::Confirm, 0, 0);
        let request = ConfirmClearingRequest {
            request_id: String::new(),
            date: self.plan.date.clone(),
            clearing_sha256: self.books.clearing_sha256.to_vec().into(),
        };
        let reply =
            self.exchange.confirm_clearing(request).await.during(|| self.step(Stage::Confirm))?;
        self.done(Stage::Confirm, started);
        self.day_of(reply)
    }

    async fn deliver(&mut self) -> Result<Day, WorkflowError> {
        let total = self.books.totals.trade_count;
        let started = self.start(Stage::Deliver, 0, total);
        let progress = &mut self.progress;
        let delivered = self
            .exchange
            .deliver_day(&self.plan.date, 0, |reply| {
                progress(SettleProgress {
                    stage: Stage::Deliver,
                    done: reply.through_sequence,
                    total: reply.trade_count,
                });
            })
            .await
            .during(|| text!("deliver the trades of day {}", self.plan.date))?;
        self.resumptions += delivered.resumptions;
        self.done(Stage::Deliver, started);
        self.reread().await
    }

    /// Resolves held trades, issues statements and finalizes the day. Returns `None` if trades stay
    /// held.
    async fn finish(&mut self, day: &Day) -> Result<Option<Day>, WorkflowError> {
        if day.held_count > 0 && !self.resolve_held().await? {
            return Ok(None);
        }
        if !day.statements_issued {
            let started = self.start(Stage::Statements, 0, 0);
            let request = self.day_request();
            self.registry
                .issue_statements(request)
                .await
                .during(|| self.step(Stage::Statements))?;
            self.done(Stage::Statements, started);
        }
        // Compare again, because the previous steps took time and finalizing is irreversible.
        let day = self.reread().await?;
        self.books.must_match(&day)?;
        let started = self.start(Stage::Finalize, 0, 0);
        let request = self.day_request();
        let reply =
            self.registry.finalize_day(request).await.during(|| self.step(Stage::Finalize))?;
        self.done(Stage::Finalize, started);
        self.day_of(reply).map(Some)
    }

    /// Tops up and retries held trades as the plan specifies. Returns `true` if no trade is still
    /// held.
    async fn resolve_held(&mut self) -> Result<bool, WorkflowError> {
        let date = self.plan.date.as_str();
        let held = held::list_held(self.registry, date).await?;
        let total = held.len() as u64;
        let started = self.start(Stage::Held, 0, total);
        self.topups = match &self.plan.topups {
            TopUps::Leave => {
                self.still_held.clone_from(&held);
                self.first_held = Some(held);
                return Ok(false);
            }
            TopUps::Given(topups) => topups.clone(),
            TopUps::CoverShortfall => held::shortfalls(self.registry, &held).await?,
        };
        // Send computed top-ups in lists of one. A top-up's request id depends on its index in the
        // list. A repeated run computes only the remaining shortfalls, so in a longer list the
        // indexes would shift.
        let list_length = match self.plan.topups {
            TopUps::CoverShortfall => 1,
            TopUps::Leave | TopUps::Given(_) => usize::MAX,
        };
        for topups in self.topups.chunks(list_length) {
            held::top_up((self.registry, self.officers), &self.plan.run, date, &held, topups)
                .await?;
        }
        held::retry(self.registry, date, &held).await?;
        self.still_held = held::list_held(self.registry, date).await?;
        let done = total.saturating_sub(self.still_held.len() as u64);
        (self.progress)(SettleProgress { stage: Stage::Held, done, total });
        self.first_held = Some(held);
        self.done(Stage::Held, started);
        Ok(self.still_held.is_empty())
    }

    async fn report(&mut self, day: Day) -> Result<SettleReport, WorkflowError> {
        let consistency = Consistency::Linearizable.into();
        let request = GetDayRequest { date: self.plan.date.clone(), consistency };
        let clearing = self
            .registry
            .reads()
            .get_clearing(request)
            .await
            .during(|| text!("read the clearing of {}", self.plan.date))?;
        // Read the day again if held trades were retried, because that changed its counts of held
        // and delivered trades.
        let day = if self.topups.is_empty() { day } else { self.reread().await? };
        Ok(SettleReport {
            date: self.plan.date.clone(),
            totals: self.books.totals,
            day,
            clearing,
            first_held: self.first_held.take().unwrap_or_default(),
            topups: std::mem::take(&mut self.topups),
            still_held: std::mem::take(&mut self.still_held),
            stages: std::mem::take(&mut self.stages),
            resumptions: self.resumptions,
        })
    }

    async fn reread(&self) -> Result<Day, WorkflowError> {
        let reply = self.read_day().await.during(|| text!("read day {}", self.plan.date))?;
        self.day_of(reply)
    }

    fn day_of(&self, reply: DayReply) -> Result<Day, WorkflowError> {
        reply.day.ok_or_else(|| {
            WorkflowError::Plan(text!(
                "the response to the query for day {} is empty",
                self.plan.date
            ))
        })
    }

    fn day_request(&self) -> DayRequest {
        // An empty request id gets a new random id, so that the stored rejection of an earlier run
        // is not returned.
        DayRequest { request_id: String::new(), date: self.plan.date.clone() }
    }

    fn stuck(&self, day: &Day, advice: &str) -> WorkflowError {
        WorkflowError::DayState {
            date: self.plan.date.clone(),
            state: state_name(day),
            advice: advice.to_owned(),
        }
    }

    fn step(&self, stage: Stage) -> String {
        let date = &self.plan.date;
        match stage {
            Stage::Open => text!("open day {date}"),
            Stage::Submit => text!("submit day {date}"),
            Stage::Manifest => text!("manifest day {date}"),
            Stage::Clear => text!("clear day {date}"),
            Stage::Confirm => text!("confirm day {date}"),
            Stage::Deliver => text!("deliver day {date}"),
            Stage::Held => text!("held day {date}"),
            Stage::Statements => text!("statements day {date}"),
            Stage::Finalize => text!("finalize day {date}"),
        }
    }

    fn start(&mut self, stage: Stage, done: u64, total: u64) -> Instant {
        (self.progress)(SettleProgress { stage, done, total });
        Instant::now()
    }

    fn done(&mut self, stage: Stage, started: Instant) {
        self.stages.push((stage, started.elapsed()));
    }
}
