//! Replays events in order, keeps independent books, and stops at the first invalid event.

use std::collections::{BTreeMap, BTreeSet};

use super::books::{Books, Holder};
use super::cash::dues::Dues;
use super::cash::fees::Fees;
use super::cash::payments::Payments;
use super::cluster::{
    ACCOUNT_LIFECYCLE, COMPLIANCE_FILES, Cluster, DATED_PARAMETERS, FINANCIAL_CONTROLS,
    FREEZES_HAVE_TERMS, FURTHER_CONTROLS, FURTHER_CORRECTIONS, OUTFLOWS_GATED, PROOFS,
    RESERVATIONS, RULES_V9,
};
use super::compliance::cut_offs::CutOffs;
use super::compliance::{self, Compliance, in_force};
use super::controls::Controls;
use super::controls::actors::{by_role, principal};
use super::controls::awaited::{Awaited, RequiredEvents, approval_of};
use super::controls::outflows::leg_shortage;
use super::controls::proposals::Proposals;
use super::finding::{CheckResult, Finding, Violation, same};
use super::freeze::Freezes;
use super::holder::{Holders, check_consent};
use super::inclusive::Persons;
use super::journal::bytes::{DecodeError, Reader, Wire};
use super::journal::checkpoint::Checkpoint;
use super::journal::code::{Date, HolderKind, ParameterName, beijing_days};
use super::journal::event::{Event, EventKind};
use super::journal::terms::{FreezeTarget, PledgeParties};
use super::journal::trade::{TradeLine, TradeRange};
use super::journal::tree::{Tree, leaf_hash};
use super::lists::Lists;
use super::lock::Locks;
use super::parameters::Parameters;
use super::pledge::{Pledges, is_undertaken_offer};
use super::postings;
use super::proof::{Cancellations, Policies, Signatures};
use super::repo::Repos;
use super::settlement::auctions::Auctions;
use super::settlement::day::{Day, State};
use super::settlement::day_trades::hashed;
use super::settlement::defaults::JustHeld;
use super::settlement::past_days::PastDays;
use super::settlement::trade_limits;
use super::state::stored_books::kept;
use registry_core::formats::TradeTotals;
use registry_core::ids::hex;

/// Upper bound on the accounts or trades in one event. It exceeds the limit of every request.
pub(super) const IMPOSSIBLE_COUNT: u64 = 1 << 20;

/// First rules version in which a province cannot allocate from an account under a court freeze.
const FREEZE_BINDS_PROVINCES: u32 = 4;
/// First rules version in which the top-up window restarts when a suspended day is resumed.
const TOPUP_WINDOW_RESTARTS_ON_RESUME: u32 = 4;
/// First rules version in which a repo offer cannot be accepted if its return date arrived while
/// the offer was open.
const REPO_OPENS_BEFORE_ITS_RETURN: u32 = 4;
/// First rules version in which a pledge cannot be accepted or activated after its loan's maturity.
const MATURITY_ENDS_OFFERS: u32 = 4;
/// First rules version in which a payment is booked only once per bank reference.
const PAYMENTS_HAVE_REFERENCES: u32 = 5;
/// First rules version in which an account's name and credit code can be changed.
const ACCOUNT_IDENTITY_CAN_CHANGE: u32 = 6;
/// First rules version in which a carry-over must wait until no settlement day in its sales period
/// can still be opened.
const CARRY_OVER_EXCLUDES_OPENABLE_DAYS: u32 = 4;

/// Counts of the items that the audit has checked and found correct.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditCounts {
    /// Number of events.
    pub events: u64,
    /// Number of events of each kind, keyed by the kind's name.
    pub kinds: BTreeMap<&'static str, u64>,
    /// Number of postings in the events.
    pub postings: u64,
    /// Number of trades whose content was verified against a hash.
    pub trades: u64,
    /// Number of trades whose two legs were each delivered exactly once.
    pub delivered: u64,
    /// Number of settlement days opened.
    pub days: u64,
    /// Number of settlement days finalized.
    pub final_days: u64,
}

impl Wire for AuditCounts {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let [events, postings, trades, delivered, days, final_days] = from.read()?;
        let mut kinds = BTreeMap::new();
        for (name, events) in from.read::<Vec<(String, u64)>>()? {
            match EventKind::NAMES.iter().find(|known| **known == name) {
                Some(known) => kinds.insert(*known, events),
                None => return from.bad(format!("unknown event kind {name}")),
            };
        }
        Ok(Self { events, kinds, postings, trades, delivered, days, final_days })
    }
    fn put(&self, to: &mut Vec<u8>) {
        let Self { events, kinds, postings, trades, delivered, days, final_days } = self;
        [*events, *postings, *trades, *delivered, *days, *final_days].put(to);
        let kinds = kinds.iter().map(|(name, events)| ((*name).to_owned(), *events));
        kinds.collect::<Vec<_>>().put(to);
    }
}

/// The books and the Merkle tree derived from the events processed so far.
#[derive(Clone, Debug, Default)]
pub struct Auditor {
    pub(crate) books: Books,
    tree: Tree,
    pub(crate) checkpoint: Option<Checkpoint>,
    /// The Merkle root of the first `checkpoint.event_count` events. `None` until the audit has
    /// processed those events.
    pub(crate) root_then: Option<[u8; 32]>,
    log_index: u64,
    pub(crate) ledger_time_ms: i64,
    pub(crate) holidays: BTreeSet<Date>,
    /// The settlement day that is not yet finalized, if any. Only the latest day can be in that
    /// state.
    pub(crate) day: Option<Day>,
    pub(crate) last_date: Option<Date>,
    /// The batches of imported accounts with their hashes, in order of account number.
    pub(crate) loaded: Vec<Loaded>,
    counts: AuditCounts,
    pub(crate) proposals: Proposals,
    pub(crate) dues: Dues,
    pub(crate) payments: Payments,
    pub(crate) compliance: Compliance,
    pub(crate) pledges: Pledges,
    pub(crate) freezes: Freezes,
    /// The parties and the quantity of an enforcement sale. Set by the event that announces the
    /// sale, and used by the next event, which settles its trade.
    selling: Option<(PledgeParties, i64)>,
    following: RequiredEvents,
    pub(crate) persons: Persons,
    pub(crate) repos: Repos,
    pub(crate) cluster: Cluster,
    pub(crate) parameters: Parameters,
    pub(crate) holders: Holders,
    pub(crate) past_days: PastDays,
    pub(crate) auctions: Auctions,
    pub(crate) just_held: Option<JustHeld>,
    pub(crate) fees: Fees,
    pub(crate) locks: Locks,
    pub(crate) cut_offs: CutOffs,
    pub(crate) lists: Lists,
    policies: Policies,
    pub(crate) signatures: Signatures,
    pub(crate) cancellations: Cancellations,
    pub(crate) controls: Controls,
}

kept!(
    Auditor: books, tree, log_index, ledger_time_ms, holidays, day, last_date, loaded, counts,
    proposals, dues, payments, compliance, pledges, freezes, persons, repos, cluster,
    parameters, holders;
    added past_days, auctions, fees, locks, cut_offs;
    then lists;
    lastly policies, signatures, cancellations;
    newest controls;
    without checkpoint, root_then, selling, following, just_held
);

/// The range and hash of the accounts imported by one [`EventKind::AccountsLoaded`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct Loaded {
    pub(crate) first: u64,
    pub(crate) count: u64,
    pub(crate) sha256: [u8; 32],
}

kept!(Loaded: first, count, sha256);

impl Event {
    /// Returns the range of trades that must be fetched to audit this event, if any.
    #[must_use]
    pub fn trades_named(&self) -> Option<TradeRange> {
        match &self.what {
            EventKind::TradesAccepted { date, first, count, .. }
            | EventKind::TradesSettled { date, first, count, .. } => {
                Some(TradeRange { date: *date, first: *first, count: *count })
            }
            _ => None,
        }
    }
}

impl Auditor {
    /// Creates an auditor for a journal that must be consistent with a previously recorded
    /// checkpoint.
    pub(crate) fn expecting(checkpoint: Option<Checkpoint>) -> Self {
        Self { checkpoint, ..Self::default() }
    }

    /// Returns the number of events processed, which is also the number of the last event.
    #[must_use]
    pub fn event_count(&self) -> u64 {
        self.tree.leaves()
    }

    /// Returns the root of the Merkle tree over the events processed.
    #[must_use]
    pub fn root(&self) -> [u8; 32] {
        self.tree.root()
    }

    pub(crate) fn tree(&self) -> &Tree {
        &self.tree
    }

    /// Returns the counts of the items checked so far.
    #[must_use]
    pub fn counts(&self) -> &AuditCounts {
        &self.counts
    }

    /// Decodes the next event, and checks that its encoding is canonical and that it is next in
    /// sequence.
    ///
    /// # Errors
    /// Returns a finding if the bytes are not a valid next event.
    pub fn read(&self, bytes: &[u8]) -> Result<Event, Finding> {
        self.read_as(bytes, Event::from_bytes(bytes))
    }

    /// Performs the checks of [`Auditor::read`] on bytes that have already been decoded.
    pub(super) fn read_as(
        &self,
        bytes: &[u8],
        event: Result<Event, DecodeError>,
    ) -> Result<Event, Finding> {
        let next = self.event_count() + 1;
        let event = event.map_err(|error| {
            Violation::new("encoding of the event", "a valid event", error).at(next, "")
        })?;
        let kind = event.what.name();
        self.check_place(&event, bytes).map_err(|wrong| wrong.at(next, kind))?;
        Ok(event)
    }

    fn check_place(&self, event: &Event, bytes: &[u8]) -> CheckResult {
        same("number of the event", self.event_count() + 1, event.number)?;
        if event.to_bytes() != bytes {
            return Err(Violation::new(
                "encoding of the event",
                "the canonical encoding",
                "a different encoding",
            ));
        }
        if event.log_index < self.log_index {
            let expected = format!("{} or later", self.log_index);
            return Err(Violation::new("log index", expected, event.log_index));
        }
        let is_setback = matches!(event.what, EventKind::TimeSetBack { .. });
        if event.ledger_time_ms < self.ledger_time_ms && !is_setback {
            let expected = format!("{} or later", self.ledger_time_ms);
            return Err(Violation::new(
                "ledger time of the event, in ms",
                expected,
                event.ledger_time_ms,
            ));
        }
        self.cluster.check_founding(event)?;
        self.cluster.check_salt(event)?;
        match event.what {
            EventKind::AccountsLoaded { count, .. }
            | EventKind::InclusiveAccountsOpened { count, .. }
            | EventKind::InclusiveCredited { count, .. }
            | EventKind::TradesAccepted { count, .. }
            | EventKind::TradesSettled { count, .. }
                if !(1..=IMPOSSIBLE_COUNT).contains(&count) =>
            {
                Err(Violation::new(
                    "number of items in the event",
                    format!("1 to {IMPOSSIBLE_COUNT}"),
                    count,
                ))
            }
            _ => Ok(()),
        }
    }

    /// Returns whether `trades` match the hash of the chunk as it was accepted. A mismatch can mean
    /// that trades were amended later.
    #[must_use]
    pub fn trades_match(&self, event: &Event, trades: &[TradeLine]) -> bool {
        match (&event.what, &self.day) {
            (EventKind::TradesAccepted { trades_sha256, .. }, Some(day)) => {
                hashed(day.stream.clone(), trades.iter())
                    .is_ok_and(|hasher| hasher.finish() == *trades_sha256)
            }
            _ => true,
        }
    }

    /// Audits the next event, which [`Auditor::read`] decoded from `bytes`, together with the
    /// trades that it refers to. The auditor must not be used again after a finding.
    ///
    /// # Errors
    /// Fails with the first violation that the event or its trades contain.
    pub fn take(
        &mut self,
        bytes: &[u8],
        event: &Event,
        trades: &[TradeLine],
    ) -> Result<(), Finding> {
        self.check(event, trades).map_err(|wrong| wrong.at(event.number, event.what.name()))?;
        self.lists.note(event, &self.compliance);
        self.cancellations.note(event);
        self.pledges.note_allocation(event);
        self.note_for_controls(event);
        self.note_delivery(event);
        self.cut_offs.note_deliveries(&mut self.books);
        self.tree.push(leaf_hash(bytes));
        if self.checkpoint.is_some_and(|noted| noted.event_count == self.tree.leaves()) {
            self.root_then = Some(self.tree.root());
        }
        (self.log_index, self.ledger_time_ms) = (event.log_index, event.ledger_time_ms);
        self.counts.events += 1;
        self.counts.postings += event.postings.len() as u64;
        self.counts.trades += trades.len() as u64;
        *self.counts.kinds.entry(event.what.name()).or_default() += 1;
        Ok(())
    }

    fn check(&mut self, event: &Event, trades: &[TradeLine]) -> CheckResult {
        let named = event.trades_named().map_or(0, |range| range.count);
        same("number of trades that the event refers to", named, trades.len() as u64)?;
        self.check_in_force(&event.what)?;
        postings::check(event)?;
        self.holders.check_none_closed(event)?;
        let rules_version = self.cluster.rules_version();
        let awaited = self.following.take(event, trades)?;
        let just_held = self.just_held.take();
        self.pass_days(event.ledger_time_ms);
        self.note_effect(event)?;
        let waiver = self.pledges.waiver(event, awaited.as_ref());
        waiver.map_or(Ok(()), |waiver| self.check_waiver(event, waiver))?;
        if rules_version >= RULES_V9 {
            self.check_not_refused(event)?;
        }
        if rules_version >= OUTFLOWS_GATED {
            self.check_outflow(event)?;
        }
        self.signatures.take(event, self.cluster.id(), (&self.pledges, &self.proposals))?;
        let mut follows = match rules_version >= FINANCIAL_CONTROLS {
            true => self.check_procedure(event)?,
            false => Vec::new(),
        };
        if rules_version >= FURTHER_CONTROLS {
            follows.extend(self.check_offer_refusal(event, awaited.as_ref())?);
        }
        self.compliance.check_no_pending_recall(event)?;
        match &event.what {
            EventKind::Founded { cluster_id, .. } => self.cluster.found(cluster_id)?,
            EventKind::Restored {
                source_cluster_id,
                source_recovery_epoch,
                root_sha256,
                cluster_id,
                ..
            } => {
                same("Merkle root of the restored events", hex(&self.root()), hex(root_sha256))?;
                self.cluster.restore((source_cluster_id, *source_recovery_epoch), cluster_id)?;
            }
            EventKind::Deposited {} | EventKind::Issued { .. } => {}
            EventKind::HoldingMoved {} => self.books.must_be_free(&event.postings)?,
            EventKind::AccountOpened { account, uscc, name, holder } => {
                if *holder == HolderKind::Person {
                    let admitted =
                        self.parameters.admits_persons(beijing_days(event.ledger_time_ms));
                    same("whether natural persons may open accounts", true, admitted)?;
                }
                let called = (uscc.clone(), name.clone());
                let holder = Holder { called, kind: Some(*holder) };
                self.books.open_account(*account, Some(holder))?;
            }
            EventKind::AccountChanged { account, uscc, name, former_uscc, former_name, .. } => {
                let former = (former_uscc.clone(), former_name.clone());
                self.compliance.files.rename(*account, former_uscc)?;
                self.books.rename(*account, former, (uscc.clone(), name.clone()))?;
            }
            EventKind::AccountRestricted { account, .. }
            | EventKind::RestrictionLifted { account, .. } => {
                self.books.account(*account)?;
                follows.extend(self.holders.restrict(event)?);
            }
            EventKind::LimitsSet { account, limits, .. } => {
                self.books.account(*account)?;
                self.holders.set_limits(*account, *limits)?;
            }
            EventKind::AccountClosed { .. } => self.close_account(event)?,
            EventKind::Reorganised { .. } => {
                self.compliance.publish(event, awaited.as_ref(), &self.books)?
            }
            EventKind::ParameterSet { .. } => self.parameters.take(event, self.last_date)?,
            EventKind::AccountsLoaded { first, count, accounts_sha256: sha256, .. } => {
                for account in *first..first.saturating_add(*count) {
                    self.books.open_account(account, None)?;
                }
                self.loaded.push(Loaded { first: *first, count: *count, sha256: *sha256 });
            }
            EventKind::BankOpened { bank, name } => self.books.open_bank(*bank, name)?,
            EventKind::InstrumentRegistered { instrument, reference_price_fen } => {
                self.books.register(*instrument, *reference_price_fen)?;
                // A day that is already open also accepts trades in the new instrument.
                if let Some(day) = self.day.as_mut().filter(|day| day.state == State::Open) {
                    day.last_closes_fen.insert(*instrument, *reference_price_fen);
                }
            }
            EventKind::HolidaysSet { dates } => self.holidays = dates.iter().copied().collect(),
            EventKind::DayOpened { date, topup_window_ms } => {
                self.open_day(*date, *topup_window_ms)?
            }
            EventKind::TradesAccepted { date, chunk, first, trades_sha256, .. } => {
                self.day(*date)?.accept(*chunk, *first, trades_sha256, trades)?;
                self.holders.check_trades(trades, false)?;
                self.check_sellers(*date, trades)?;
                self.check_limits(trades)?;
            }
            EventKind::TradesSettled { date, first, trades_sha256, .. } => {
                self.holders.check_trades(trades, self.selling.is_some())?;
                if self.selling.is_none() {
                    self.check_sellers(*date, trades)?;
                }
                let is_enforced = self.selling.is_some();
                if let Some((parties, tonnes)) = self.selling.take()
                    && let [trade] = trades
                {
                    follows.push(self.pledges.sold((&parties, tonnes), trade)?);
                }
                let (day, books) = self.day_and_books(*date)?;
                day.settle(*first, trades_sha256, trades, books)?;
                self.check_immediate_trades(event, trades, is_enforced)?;
                self.controls.reservations.settle(trades, is_enforced);
                self.check_limits(trades)?;
                self.counts.delivered += trades.len() as u64;
            }
            EventKind::DayClosed { date, trades, tonnes, fen, trades_sha256, closes } => {
                let totals =
                    TradeTotals { trade_count: *trades, quantity_tco2e: *tonnes, amount_fen: *fen };
                let day = self.day(*date)?;
                day.close(totals, trades_sha256)?;
                day.check_closes(closes)?;
                for (instrument, close_fen) in closes {
                    self.books.close(*date, *instrument, *close_fen)?;
                }
                if !self.is_strict(event) {
                    follows.extend(self.pledges.watched(closes));
                }
            }
            EventKind::DayCleared { date, clearing_sha256 } => {
                self.day(*date)?.clear(clearing_sha256)?
            }
            EventKind::ClearingConfirmed { date } => self.day(*date)?.confirmed()?,
            EventKind::ClearingDisputed { date, clearing_sha256 } => {
                self.day(*date)?.disputed(clearing_sha256)?;
            }
            EventKind::TradeAmended { date, before, after, .. } => {
                self.day(*date)?.amend(before, after.as_ref())?;
                self.auctions.take_out(*date, before)?;
                self.holders.check_trades(after.as_slice(), false)?;
                self.check_sellers(*date, after.as_slice())?;
                self.check_limits(after.as_slice())?;
            }
            EventKind::TradesDelivered { date, first, count, held } => {
                let (day, books) = self.day_and_books(*date)?;
                self.counts.delivered +=
                    day.deliver(*first, *count, held, event.ledger_time_ms, books)?;
            }
            EventKind::HeldTradesTried { .. } => {
                let (delivered, lending) = self.try_held(event, awaited.as_ref())?;
                self.counts.delivered += delivered;
                follows.extend(lending);
            }
            EventKind::StatementsIssued { date } => self.day(*date)?.issue_statements()?,
            EventKind::ObjectionRaised { date, account, .. } => {
                self.objection(*date, *account, true)?
            }
            EventKind::ObjectionResolved { date, account, .. } => {
                self.objection(*date, *account, false)?
            }
            EventKind::DayFinal { date } => {
                self.day(*date)?.finish()?;
                if let Some(day) = self.day.take() {
                    follows.extend(self.margin_prices_of(event, &day));
                    self.past_days.finish(&day);
                    self.controls.trade_reversals.finish(&day);
                    self.fees.finish(&day, self.parameters.trading_fee_bp(*date));
                }
                self.counts.final_days += 1;
            }
            EventKind::DaySuspended { date } => {
                let topups_wait = rules_version >= TOPUP_WINDOW_RESTARTS_ON_RESUME;
                self.day(*date)?.suspend(event.ledger_time_ms, topups_wait)?;
            }
            EventKind::DayResumed { date } => self.day(*date)?.resume(event.ledger_time_ms)?,
            EventKind::Approved { proposal, maker } => {
                self.check_approved_rows(*proposal, awaited.as_ref())?;
                self.controls.identities.check_approval(maker, &event.actor)?;
                self.proposals.approve(event, awaited.as_ref())?;
                if let Some(Awaited::MaybeOrder(deed)) = &awaited {
                    self.holders.uncount(deed);
                }
            }
            EventKind::Declined { proposal, .. } => {
                if rules_version >= ACCOUNT_LIFECYCLE {
                    self.proposals.check_decliner(*proposal, &event.actor)?;
                }
                self.proposals.take(event)?;
            }
            EventKind::Proposed { .. }
            | EventKind::ProposalWithdrawn { .. }
            | EventKind::ProposalExpired { .. } => self.proposals.take(event)?,
            EventKind::WithdrawalRequested { .. } | EventKind::ReserveRepaid { .. } => {
                self.books.must_be_free(&event.postings)?;
                self.dues.take(event)?;
            }
            EventKind::WithdrawalConfirmed { .. } | EventKind::WithdrawalRejected { .. } => {
                self.dues.take(event)?;
            }
            EventKind::ReserveUsed { .. } => {
                let follows = self.use_reserve(event, awaited.as_ref(), just_held.as_ref())?;
                self.counts.delivered += 1;
                // `use_reserve` has already booked this event's postings.
                self.following.add(event, follows);
                return Ok(());
            }
            EventKind::FeeCharged { .. } => self.books.must_be_free(&event.postings)?,
            EventKind::SuspenseDeposited { .. }
            | EventKind::SuspenseAllocated { .. }
            | EventKind::SuspenseReturned { .. }
            | EventKind::ReserveFunded { .. }
            | EventKind::PaidOut { .. }
            | EventKind::ProceedsTaken {} => {}
            EventKind::BalanceReported { bank, as_of, balance_fen } => {
                self.books.bank_mut(*bank)?.reported =
                    Some((*as_of, *balance_fen, event.ledger_time_ms));
            }
            EventKind::PaymentReferenced { bank, reference } => {
                let known = rules_version >= PAYMENTS_HAVE_REFERENCES;
                same("whether the rules in force support payment references", true, known)?;
                self.payments.refer(event, *bank, reference)?;
            }
            EventKind::ProvinceAssigned { .. }
            | EventKind::Allocated { .. }
            | EventKind::EmissionsRecorded { .. }
            | EventKind::EmissionsCorrected { .. }
            | EventKind::SurrenderApplied { .. }
            | EventKind::SurrenderApproved { .. }
            | EventKind::SurrenderDeclined { .. }
            | EventKind::HelpAsked { .. }
            | EventKind::HelpGiven { .. }
            | EventKind::HelpApproved { .. }
            | EventKind::HelpDeclined { .. }
            | EventKind::SurrenderEntrusted { .. }
            | EventKind::CarriedOver { .. }
            | EventKind::UnitsCancelled { .. }
            | EventKind::Transferred { .. } => {
                if rules_version >= FREEZE_BINDS_PROVINCES {
                    compliance::check_allocation_not_frozen(event, &self.books)?;
                }
                if rules_version >= CARRY_OVER_EXCLUDES_OPENABLE_DAYS
                    && let EventKind::CarriedOver { sold_from, sold_to, .. } = event.what
                {
                    self.check_sold_days(sold_from, sold_to)?;
                }
                self.check_surrendered_purchase(event)?;
                let open_day = self.day.as_ref().map(|day| day.date);
                let in_force = in_force!(self, event);
                self.compliance.take(event, &self.books, open_day, in_force)?;
                follows.extend(compliance::publication_of(event, rules_version));
            }
            EventKind::Frozen { .. }
            | EventKind::FreezeLifted { .. }
            | EventKind::FreezeExecuted { .. }
            | EventKind::FreezeExpirySet { .. }
            | EventKind::FreezeQueued { .. }
            | EventKind::FreezeAdvanced { .. }
            | EventKind::FreezeExpired { .. }
            | EventKind::FrozenMoneyPaid { .. }
            | EventKind::WithdrawalHeld { .. }
            | EventKind::WithdrawalResumed { .. } => {
                follows.extend(self.take_freeze(event, awaited.as_ref())?);
            }
            EventKind::PendingRecallSet { account, instrument, tonnes, .. } => {
                self.compliance.set_pending_recall(
                    (*account, *instrument),
                    *tonnes,
                    &self.books,
                )?;
            }
            EventKind::AllowancesReserved { .. }
            | EventKind::MoneyReserved { .. }
            | EventKind::ReservedAllowancesReleased { .. }
            | EventKind::ReservedMoneyReleased { .. }
            | EventKind::ReservationsEnded { .. } => self.take_reservation(event)?,
            EventKind::PledgeProposed { .. }
            | EventKind::PledgeAccepted { .. }
            | EventKind::PledgeDeclined { .. }
            | EventKind::PledgeExpired { .. }
            | EventKind::PledgeActivated { .. }
            | EventKind::PledgeAdded { .. }
            | EventKind::PledgeReleased { .. }
            | EventKind::MarginCalled { .. }
            | EventKind::MarginCured { .. }
            | EventKind::PledgeDefaulted { .. }
            | EventKind::PledgeEnforcing { .. }
            | EventKind::PledgedSold { .. }
            | EventKind::ProceedsPaid { .. }
            | EventKind::ClaimPaid { .. }
            | EventKind::SubstitutionOffered { .. }
            | EventKind::Substituted { .. }
            | EventKind::SubstitutionEnded { .. }
            | EventKind::UsableUntilSet { .. } => {
                self.announced(event, awaited.as_ref())?;
                if rules_version >= MATURITY_ENDS_OFFERS {
                    self.pledges.check_maturity(event)?;
                }
                follows.extend(self.pledges.take(
                    event,
                    awaited.as_ref(),
                    &self.books,
                    rules_version,
                )?);
            }
            EventKind::InclusiveQuotaGranted { .. }
            | EventKind::InclusiveAccountsOpened { .. }
            | EventKind::InclusiveCredited { .. }
            | EventKind::VoucherIssued { .. }
            | EventKind::VoucherRedeemed { .. }
            | EventKind::VouchersExpired { .. } => {
                let banks = &self.books.banks;
                self.persons.take(event, |bank| banks.contains_key(&bank))?;
            }
            EventKind::ReserveToppedUp { .. } => {
                follows.extend(self.top_up_reserve(event, just_held.as_ref())?)
            }
            EventKind::TonnesCovered { .. } => follows.extend(self.cover_tonnes(event)?),
            EventKind::TonnesReturned { .. } => follows.extend(self.return_tonnes(event)?),
            EventKind::TradingFeesCharged { account, through, .. } => {
                by_role(event, "registry")?;
                self.books.account(*account)?;
                self.books.must_be_free(&event.postings)?;
                self.must_be_final(*through)?;
                self.fees.charge(event)?;
            }
            EventKind::AuctionAnnounced { .. } => follows.extend(self.announce_auction(event)?),
            EventKind::PreviousCloseSet { .. } => self.set_previous_close(event)?,
            EventKind::EarlierTotalsSet { totals } => self.past_days.check_totals(totals)?,
            EventKind::LockOffered { .. }
            | EventKind::LockAccepted { .. }
            | EventKind::LockReleased { .. }
            | EventKind::LockTaken { .. } => self.locks.take(event, &self.books)?,
            EventKind::ConsentSet { .. } => check_consent(event, &self.books)?,
            EventKind::OffsetReceived { .. }
            | EventKind::OffsetApplied { .. }
            | EventKind::OffsetInstructed { .. }
            | EventKind::OffsetAnswered { .. } => {
                let in_force = in_force!(self, event);
                let accounts = (&self.books, &self.holders);
                follows.extend(self.compliance.take_offset(
                    event,
                    awaited.as_ref(),
                    accounts,
                    in_force,
                )?);
            }
            EventKind::CarryOverLimitFixed { limit } => {
                self.fix_limit(event, limit)?;
                follows.push(Awaited::RestOfOrder { kind: event.what.name() });
            }
            EventKind::CarryOverApplied { .. }
            | EventKind::CarryOverProcessed { .. }
            | EventKind::CarryOverDeclined { .. } => {
                let in_force = in_force!(self, event);
                follows.extend(self.compliance.take_application(
                    event,
                    awaited.as_ref(),
                    &self.books,
                    in_force,
                )?);
            }
            EventKind::PledgeCertified { .. }
            | EventKind::ComplianceCertified { .. }
            | EventKind::CancellationCertified { .. }
            | EventKind::SurrenderCertified { .. }
            | EventKind::StatementCertified { .. } => self.check_certificate(event)?,
            EventKind::PolicySet { .. } | EventKind::PolicyHandedOver { .. } => {
                self.policies.take(event)?
            }
            // `signatures.take` has already processed these events, above.
            EventKind::SigningKeyRegistered { .. }
            | EventKind::SigningKeyRevoked { .. }
            | EventKind::SignaturesDemanded { .. }
            | EventKind::RequestSigned { .. } => {}
            EventKind::Reversed { .. }
            | EventKind::ExcessReturned { .. }
            | EventKind::CoverSecured { .. }
            | EventKind::SecurityReleased { .. }
            | EventKind::SecurityTaken { .. }
            | EventKind::TopupsShortened { .. }
            | EventKind::PledgeCeilingSet { .. }
            | EventKind::MarginPricesSet { .. }
            | EventKind::SectorsSet { .. }
            | EventKind::PersonRegistered { .. }
            | EventKind::TradeReversed { .. }
            | EventKind::ProceedsLocked { .. }
            | EventKind::ProceedsUnlocked { .. }
            | EventKind::LockedProceedsTaken { .. } => {
                follows.extend(self.take_control(event, awaited.as_ref())?)
            }
            EventKind::InstallationsSet { .. }
            | EventKind::InstallationsVerified { .. }
            | EventKind::EmissionsDeclared { .. }
            | EventKind::FactorSet { .. }
            | EventKind::IntensityConsentSet { .. }
            | EventKind::IntensityCertified { .. }
            | EventKind::MeasureRecorded { .. }
            | EventKind::MeasureCertified { .. } => self.take_emissions(event)?,
            EventKind::FileBegun { .. }
            | EventKind::FilePartUploaded { .. }
            | EventKind::FileDiscarded { .. }
            | EventKind::FileApproved { .. }
            | EventKind::FilePartStarted { .. }
            | EventKind::FilePartApplied { .. } => follows.extend(self.take_file(event)?),
            // `take_entitlement` processes these events, below.
            EventKind::DeductionOrdered { .. }
            | EventKind::DeductionWithheld { .. }
            | EventKind::AllocationFinalized { .. } => {}
            EventKind::ComplianceNoticeIssued { .. }
            | EventKind::ComplianceCertificateIssued { .. } => self.take_notice(event)?,
            EventKind::UndertakingMade { .. }
            | EventKind::UndertakingEnded { .. }
            | EventKind::UndertakingFulfilled { .. }
            | EventKind::UndertakingPostponed { .. } => {
                follows.extend(self.take_undertaking(event)?)
            }
            EventKind::InsurerNamed { .. }
            | EventKind::InsurerRemoved { .. }
            | EventKind::ClaimTakenOver { .. }
            | EventKind::ProceedsForwarded { .. } => {
                self.pledges.take_insurance(event, awaited.as_ref(), &self.books)?
            }
            EventKind::ClusterChanged { .. } => self.cluster.take(event)?,
            EventKind::TimeSetBack { from_ms, .. } => self.set_time_back(event, *from_ms)?,
            EventKind::RepoProposed { .. }
            | EventKind::RepoOpened { .. }
            | EventKind::RepoDeclined { .. }
            | EventKind::RepoReturned { .. }
            | EventKind::RepoReturnMissed { .. }
            | EventKind::RepoFailed { .. }
            | EventKind::RepoExpired { .. } => {
                self.parameters.check_repo(event)?;
                let books = &self.books;
                let return_ahead = rules_version >= REPO_OPENS_BEFORE_ITS_RETURN;
                let principal = principal(event, rules_version);
                let day = self.day.as_ref().filter(|_| rules_version >= OUTFLOWS_GATED);
                let reserved = self.controls.reservations.needs(self.open_day_fee_bp());
                let short_of = |leg: &[_]| leg_shortage(books, day, &reserved, leg);
                self.repos.take(event, principal, return_ahead, short_of)?;
            }
        }
        self.take_entitlement(event)?;
        if rules_version >= ACCOUNT_LIFECYCLE {
            self.holders.check_unrestricted(event)?;
        }
        // An approved file or an undertaking determines everything that follows its effects, and
        // those effects need no approval of their own.
        let is_determined = self.compliance.files.applying_for().is_some()
            || is_undertaken_offer(event, awaited.as_ref());
        if !is_determined {
            if rules_version >= ACCOUNT_LIFECYCLE {
                follows.extend(self.holders.commit(event, waiver, &self.parameters));
            }
            follows.extend(approval_of(&event.what, rules_version));
            if !follows.is_empty() {
                self.following.add(event, follows);
            }
        }
        self.payments.note(event);
        self.books.post_all(&event.postings)?;
        self.pledges.check_held(event, &self.books)?;
        if rules_version >= RULES_V9 {
            self.check_deliverable(event)?;
        }
        self.check_reservations_kept(event)?;
        self.freezes.check_held(event, &self.books)
    }

    /// Advances the ledger time to that of the next event, before the event is booked.
    fn pass_days(&mut self, ledger_time_ms: i64) {
        let ended = beijing_days(self.ledger_time_ms)..beijing_days(ledger_time_ms);
        self.books.strict_day = Some(ended.end).filter(|today| self.parameters.is_strict(*today));
        if self.cluster.rules_version() >= FINANCIAL_CONTROLS {
            self.controls.balances.advance(ended.start, ended.end, &self.books);
        }
        if !ended.is_empty() && self.parameters.has_cut_off_in(&ended) {
            self.cut_offs.pass(ended, &self.books, &self.locks);
        }
    }

    /// Checks that the rules version that introduced this kind of event is in force.
    fn check_in_force(&self, what: &EventKind) -> CheckResult {
        let since = match what {
            EventKind::AccountChanged { .. } => ACCOUNT_IDENTITY_CAN_CHANGE,
            EventKind::TimeSetBack { .. } => crate::cluster::TIME_SETBACKS,
            EventKind::Frozen { target: FreezeTarget::Money { .. }, .. }
            | EventKind::FreezeExpirySet { .. }
            | EventKind::FreezeQueued { .. }
            | EventKind::FreezeAdvanced { .. }
            | EventKind::FreezeExpired { .. }
            | EventKind::FrozenMoneyPaid { .. }
            | EventKind::WithdrawalHeld { .. }
            | EventKind::WithdrawalResumed { .. } => FREEZES_HAVE_TERMS,
            EventKind::TradeReversed { .. } | EventKind::PendingRecallSet { .. } => {
                FURTHER_CORRECTIONS
            }
            EventKind::AllowancesReserved { .. }
            | EventKind::MoneyReserved { .. }
            | EventKind::ReservedAllowancesReleased { .. }
            | EventKind::ReservedMoneyReleased { .. }
            | EventKind::ReservationsEnded { .. } => RESERVATIONS,
            EventKind::InstallationsSet { .. }
            | EventKind::InstallationsVerified { .. }
            | EventKind::EmissionsDeclared { .. }
            | EventKind::FactorSet { .. }
            | EventKind::FileBegun { .. }
            | EventKind::FilePartUploaded { .. }
            | EventKind::FileDiscarded { .. }
            | EventKind::FileApproved { .. }
            | EventKind::FilePartStarted { .. }
            | EventKind::FilePartApplied { .. }
            | EventKind::DeductionOrdered { .. }
            | EventKind::DeductionWithheld { .. }
            | EventKind::AllocationFinalized { .. }
            | EventKind::ComplianceNoticeIssued { .. }
            | EventKind::ComplianceCertificateIssued { .. }
            | EventKind::IntensityConsentSet { .. }
            | EventKind::IntensityCertified { .. }
            | EventKind::MeasureRecorded { .. }
            | EventKind::MeasureCertified { .. }
            | EventKind::UndertakingMade { .. }
            | EventKind::UndertakingEnded { .. }
            | EventKind::UndertakingFulfilled { .. }
            | EventKind::UndertakingPostponed { .. }
            | EventKind::InsurerNamed { .. }
            | EventKind::InsurerRemoved { .. }
            | EventKind::ClaimTakenOver { .. }
            | EventKind::ProceedsForwarded { .. } => COMPLIANCE_FILES,
            EventKind::ProceedsLocked { .. }
            | EventKind::ProceedsUnlocked { .. }
            | EventKind::LockedProceedsTaken { .. } => FURTHER_CONTROLS,
            EventKind::ParameterSet { name, .. } if *name >= ParameterName::Controls => {
                FINANCIAL_CONTROLS
            }
            EventKind::Reversed { .. }
            | EventKind::ExcessReturned { .. }
            | EventKind::CoverSecured { .. }
            | EventKind::SecurityReleased { .. }
            | EventKind::SecurityTaken { .. }
            | EventKind::TopupsShortened { .. }
            | EventKind::PledgeCeilingSet { .. }
            | EventKind::MarginPricesSet { .. }
            | EventKind::SectorsSet { .. }
            | EventKind::PersonRegistered { .. } => FINANCIAL_CONTROLS,
            EventKind::ParameterSet { name, .. } if *name >= ParameterName::CcerBridge => RULES_V9,
            EventKind::ReserveToppedUp { .. }
            | EventKind::TonnesCovered { .. }
            | EventKind::TonnesReturned { .. }
            | EventKind::PaidOut { .. }
            | EventKind::TradingFeesCharged { .. }
            | EventKind::AuctionAnnounced { .. }
            | EventKind::PreviousCloseSet { .. }
            | EventKind::EarlierTotalsSet { .. }
            | EventKind::LockOffered { .. }
            | EventKind::LockAccepted { .. }
            | EventKind::LockReleased { .. }
            | EventKind::LockTaken { .. }
            | EventKind::ConsentSet { .. }
            | EventKind::OffsetReceived { .. }
            | EventKind::OffsetApplied { .. }
            | EventKind::OffsetInstructed { .. }
            | EventKind::OffsetAnswered { .. }
            | EventKind::CarryOverLimitFixed { .. }
            | EventKind::CarryOverApplied { .. }
            | EventKind::CarryOverProcessed { .. }
            | EventKind::CarryOverDeclined { .. } => RULES_V9,
            EventKind::PledgeCertified { .. }
            | EventKind::ComplianceCertified { .. }
            | EventKind::CancellationCertified { .. }
            | EventKind::SurrenderCertified { .. }
            | EventKind::StatementCertified { .. }
            | EventKind::PolicySet { .. }
            | EventKind::SigningKeyRegistered { .. }
            | EventKind::SigningKeyRevoked { .. }
            | EventKind::SignaturesDemanded { .. }
            | EventKind::PolicyHandedOver { .. }
            | EventKind::RequestSigned { .. } => PROOFS,
            EventKind::AccountOpened { holder: HolderKind::Person, .. }
            | EventKind::ParameterSet {
                name: ParameterName::SecondPerson | ParameterName::Persons,
                ..
            }
            | EventKind::AccountRestricted { .. }
            | EventKind::RestrictionLifted { .. }
            | EventKind::LimitsSet { .. }
            | EventKind::AccountClosed { .. }
            | EventKind::Reorganised { .. }
            | EventKind::ClaimPaid { .. } => ACCOUNT_LIFECYCLE,
            EventKind::ParameterSet { .. }
            | EventKind::HelpAsked { .. }
            | EventKind::HelpGiven { .. }
            | EventKind::HelpApproved { .. }
            | EventKind::HelpDeclined { .. }
            | EventKind::SurrenderEntrusted { .. } => DATED_PARAMETERS,
            _ => return Ok(()),
        };
        let is_in_force = self.cluster.rules_version() >= since;
        same(format!("whether version {since} of the rules is in force"), true, is_in_force)
    }

    /// Checks newly accepted trades against the day's price, size and trading-hour limits, or
    /// against their auction notices.
    fn check_limits(&mut self, trades: &[TradeLine]) -> CheckResult {
        if let Some(day) = &self.day {
            self.auctions.add(day.date, trades)?;
        }
        match &self.day {
            Some(day) if self.cluster.rules_version() >= DATED_PARAMETERS => {
                trade_limits::check(day, &self.parameters, trades)
            }
            _ => Ok(()),
        }
    }

    /// Checks an event that is valid only as the result of an earlier event: a payment of proceeds,
    /// a margin call or its cure.
    ///
    /// The proceeds must match their enforcement sale, so this function also records each such
    /// sale.
    fn announced(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        match (&event.what, awaited) {
            (EventKind::PledgedSold { parties, tonnes, .. }, _) => {
                self.selling = Some((*parties, *tonnes));
            }
            (EventKind::ProceedsPaid { fen, disposed, .. }, awaited) => {
                let Some(Awaited::Proceeds { fen: due, disposed: done, .. }) = awaited else {
                    return Err(Violation::new(
                        "payment of enforcement proceeds",
                        "an enforcement sale directly before this event",
                        "no such event",
                    ));
                };
                same("proceeds due to the pledgee, in fen", *due, *fen)?;
                same("whether the enforcement of the pledge is complete", *done, *disposed)?;
            }
            (EventKind::MarginCalled { .. } | EventKind::MarginCured { .. }, None) => {
                let found = event.what.name();
                return Err(Violation::new(
                    "required follow-up event",
                    "no margin call or cure",
                    found,
                ));
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks that the events so far end at a log entry boundary, with no required event missing.
    pub(crate) fn check_complete(&self) -> CheckResult {
        self.compliance.files.check_no_open_part()?;
        self.following.nothing()
    }

    fn open_day(&mut self, date: Date, topup_window_ms: i64) -> CheckResult {
        if let Some(day) = &self.day {
            return Err(Violation::new(
                format!("state of settlement day {} when {date} is opened", day.date),
                "FINAL",
                day.state,
            ));
        }
        if let Some(last) = self.last_date.filter(|last| *last >= date) {
            return Err(Violation::new("settlement day", format!("a day after {last}"), date));
        }
        same(format!("whether {date} is a holiday"), false, self.holidays.contains(&date))?;
        same(
            format!("whether the market is closed on {date}"),
            false,
            self.parameters.is_closed(date),
        )?;
        let mut day = Day::new(date, topup_window_ms)?;
        day.last_closes_fen = self.books.last_closes_fen();
        self.past_days.open(date, self.last_date.is_none())?;
        self.auctions.forget_before(date);
        self.day = Some(day);
        self.last_date = Some(date);
        self.counts.days += 1;
        self.books.trading_day = Some(date);
        self.books.release_pending_in()
    }

    pub(crate) fn day(&mut self, date: Date) -> CheckResult<&mut Day> {
        Ok(self.day_and_books(date)?.0)
    }

    /// Returns the settlement day in progress and the books. Fails if `date` is not that day's
    /// date.
    pub(crate) fn day_and_books(&mut self, date: Date) -> CheckResult<(&mut Day, &mut Books)> {
        let what = format!("settlement day {date}");
        let expected = self.day.as_ref().map(|day| day.date.to_string());
        let expected = expected.map_or(
            "no such event, because all settlement days are finalized".to_owned(),
            |date| format!("{date}, the only settlement day that is not finalized"),
        );
        match self.day.as_mut().filter(|day| day.date == date) {
            Some(day) => Ok((day, &mut self.books)),
            None => Err(Violation::new(what, expected, date)),
        }
    }
}
