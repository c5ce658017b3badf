//! Replays events in order, keeps independent books, and stops at the first invalid event.

mod cash;
mod cluster;
mod compliance;
mod controls;
mod holder;
mod instrument;
mod parameters;
mod pledge;
mod repo;
mod settlement;

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use super::books::Books;
use super::cash::dues::Dues;
use super::cash::fees::Fees;
use super::cash::payments::Payments;
use super::cluster::{
    ACCOUNT_LIFECYCLE, Cluster, FINANCIAL_CONTROLS, FREEZES_HAVE_TERMS, FURTHER_CONTROLS,
    OUTFLOWS_GATED, RULES_V9, SHORT_BANK_HOLD,
};
use super::compliance::Compliance;
use super::compliance::cut_offs::CutOffs;
use super::controls::Controls;
use super::controls::awaited::{Awaited, RequiredEvents, approval_of};
use super::controls::proposals::Proposals;
use super::finding::{CheckResult, Finding, Violation, same};
use super::freeze::Freezes;
use super::holder::Holders;
use super::inclusive::Persons;
use super::journal::bytes::{DecodeError, Reader, Wire};
use super::journal::checkpoint::Checkpoint;
use super::journal::code::{Date, HolderKind, ParameterName, beijing_days};
use super::journal::event::{Event, EventKind, Topic};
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
use super::roster::Part;
use super::settlement::auctions::Auctions;
use super::settlement::day::Day;
use super::settlement::day_trades::hashed;
use super::settlement::defaults::JustHeld;
use super::settlement::past_days::PastDays;
use super::state::stored_books::kept;
use crate::cluster::{EXTRA_CONTROLS, NAMED_ORDERS, PRIVATE_PLEDGES};
use crate::finding::label;

/// Upper bound on the accounts or trades in one event. It exceeds the limit of every request.
pub(super) const IMPOSSIBLE_COUNT: u64 = 1 << 20;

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
                None => return from.bad(text!("unknown event kind {name}")),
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
    pub(crate) policies: Policies,
    pub(crate) signatures: Signatures,
    pub(crate) cancellations: Cancellations,
    pub(crate) controls: Controls,
}

kept!(
    Auditor: books, tree, log_index, ledger_time_ms, holidays, day, last_date, loaded, counts,
    proposals, dues, payments, compliance, pledges, freezes, persons, repos, cluster, parameters,
    holders, past_days, auctions, fees, locks, cut_offs, lists, policies, signatures, cancellations,
    controls;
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

/// What a topic needs to know about the event's surroundings, and what it expects next.
struct Step<'a> {
    /// The trades that the event names.
    trades: &'a [TradeLine],
    /// The expectation of an earlier event that this event fulfils.
    awaited: Option<&'a Awaited>,
    /// The trade that the previous event put on hold.
    just_held: Option<&'a JustHeld>,
    /// The events that must or may follow this event.
    follows: Vec<Awaited>,
}

/// Returns the violation for an event whose topic has no check for it.
fn without_check(event: &Event) -> Violation {
    Violation::new("kind of event", "a kind that this program can check", event.what.name())
}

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
            let expected = text!("{} or later", self.log_index);
            return Err(Violation::new("log index", expected, event.log_index));
        }
        let is_setback = matches!(event.what, EventKind::TimeSetBack { .. });
        if event.ledger_time_ms < self.ledger_time_ms && !is_setback {
            let expected = text!("{} or later", self.ledger_time_ms);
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
                    text!("1 to {IMPOSSIBLE_COUNT}"),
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
        self.lists.note(event, &self.compliance, self.cluster.rules_version());
        self.compliance.entitlements.record(event);
        self.note_carried_steps(event);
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
        let part_of_application = self.controls.roster.admit(event)?;
        let awaited = self.following.take(event, trades)?;
        let just_held = self.just_held.take();
        self.pass_days(event.ledger_time_ms);
        self.note_effect(event)?;
        self.note_allowance_booking(event);
        let waiver = self.pledges.waiver(event, awaited.as_ref());
        waiver.map_or(Ok(()), |waiver| self.check_waiver(event, waiver))?;
        if rules_version >= RULES_V9 {
            self.check_not_refused(event)?;
        }
        if rules_version >= OUTFLOWS_GATED {
            self.check_outflow(event)?;
        }
        self.signatures.take(event, &self.cluster, (&self.pledges, &self.proposals))?;
        let mut follows = match rules_version >= FINANCIAL_CONTROLS {
            true => self.check_procedure(event)?,
            false => Vec::new(),
        };
        if rules_version >= FURTHER_CONTROLS {
            follows.extend(self.check_offer_refusal(event, awaited.as_ref())?);
        }
        self.check_no_pending_recall(event)?;
        if event.what.topic() == Topic::ReserveUse {
            let follows = self.use_reserve(event, awaited.as_ref(), just_held.as_ref())?;
            self.counts.delivered += 1;
            // `use_reserve` has already booked this event's postings.
            self.following.add(event, follows);
            return Ok(());
        }
        let (awaited, just_held) = (awaited.as_ref(), just_held.as_ref());
        let mut step = Step { trades, awaited, just_held, follows };
        self.check_in_topic(event, &mut step)?;
        let mut follows = step.follows;
        follows.extend(self.check_entitlement(event, awaited)?);
        if rules_version >= ACCOUNT_LIFECYCLE {
            self.holders.check_unrestricted(event)?;
        }
        // An approved file or an undertaking determines everything that follows its effects, and
        // those effects need no approval of their own.
        let is_determined =
            self.compliance.files.applying_for().is_some() || is_undertaken_offer(event, awaited);
        if part_of_application == Some(Part::Last) {
            self.following
                .add(event, vec![Awaited::Approval { province: None, by_operators: false }]);
        } else if !is_determined && part_of_application.is_none() {
            if rules_version >= ACCOUNT_LIFECYCLE {
                follows.extend(self.holders.commit(event, waiver, &self.parameters));
            }
            follows.extend(self.bank_approval(event, awaited));
            follows.extend(approval_of(&event.what, rules_version));
            if !follows.is_empty() {
                self.following.add(event, follows);
            }
        }
        self.post(event, awaited)
    }

    /// Runs the checks of the event's own topic, and updates that topic's books.
    fn check_in_topic(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        match event.what.topic() {
            Topic::Cluster => self.check_cluster_event(event)?,
            Topic::Instrument => self.check_instrument_event(event)?,
            Topic::Parameters => self.check_parameters_event(event)?,
            Topic::Holder => self.check_holder_event(event, step)?,
            Topic::Cash => self.check_cash_event(event)?,
            Topic::Trades => self.check_trades_event(event, step)?,
            Topic::Day => self.check_day_event(event, step)?,
            Topic::Proposals => self.check_proposals_event(event, step)?,
            Topic::Corrections => self.check_corrections_event(event, step)?,
            Topic::Compliance => self.check_compliance_event(event, step)?,
            Topic::Recall => self.check_recall_event(event, step)?,
            Topic::Offset => self.check_offset_event(event, step)?,
            Topic::CarryOver => self.check_carry_over_event(event, step)?,
            Topic::Pledge => self.check_pledge_event(event, step)?,
            Topic::Repo => self.check_repo_event(event, step)?,
            Topic::Freeze => {
                step.follows.extend(self.take_freeze(event, step.awaited)?);
            }
            Topic::PreTrade => step.follows.extend(self.take_reservation(event, step.awaited)?),
            Topic::Inclusive => {
                let banks = &self.books.banks;
                self.persons.take(event, |bank| banks.contains_key(&bank))?;
            }
            Topic::Roster => self.controls.roster.take(event)?,
            Topic::Lock => self.locks.take(event, &self.books)?,
            Topic::Disclosure => self.take_disclosure(event)?,
            Topic::Certificate => self.check_certificate(event)?,
            Topic::Policy => self.policies.take(event)?,
            Topic::Emissions => self.take_emissions(event)?,
            Topic::File => step.follows.extend(self.take_file(event)?),
            Topic::Notice => self.take_notice(event)?,
            Topic::Undertaking => step.follows.extend(self.take_undertaking(event)?),
            Topic::Insurance => self.pledges.take_insurance(event, step.awaited, &self.books)?,
            Topic::General => {}
            // `check` handles this event itself.
            Topic::ReserveUse => {}
        }
        Ok(())
    }

    /// Books the event's postings, and checks the balances afterwards.
    fn post(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        self.payments.note(event);
        self.books.post_all(&event.postings)?;
        self.pledges.check_held(event, &self.books)?;
        // A repayment after a trade reversal only passes on a part of the refund.
        if !matches!(awaited, Some(Awaited::Repayment { .. })) {
            if self.cluster.rules_version() >= RULES_V9 {
                self.check_deliverable(event)?;
            }
            self.check_reservations_kept(event)?;
        }
        self.freezes.check_held(event, &self.books)
    }

    /// Advances the ledger time to that of the next event, before the event is booked.
    fn pass_days(&mut self, ledger_time_ms: i64) {
        let ended = beijing_days(self.ledger_time_ms)..beijing_days(ledger_time_ms);
        self.books.strict_day = Some(ended.end).filter(|today| self.parameters.is_strict(*today));
        self.books.rules_version = self.cluster.rules_version();
        if self.cluster.rules_version() >= FINANCIAL_CONTROLS {
            self.controls.balances.advance(ended.start, ended.end, &self.books);
        }
        if !ended.is_empty() && self.parameters.has_cut_off_in(&ended) {
            self.cut_offs.pass(ended, &self.books, &self.locks);
        }
    }

    /// Checks that the rules version that introduced this kind of event is in force.
    fn check_in_force(&self, what: &EventKind) -> CheckResult {
        // Some values of older events were introduced later.
        let since = match what {
            EventKind::Frozen { target: FreezeTarget::Money { .. }, .. } => FREEZES_HAVE_TERMS,
            EventKind::ParameterSet { name: ParameterName::ShortBankHold, .. } => SHORT_BANK_HOLD,
            EventKind::ParameterSet { name: ParameterName::SaleProceeds, .. } => NAMED_ORDERS,
            EventKind::ParameterSet { name: ParameterName::ExtraControls, .. } => EXTRA_CONTROLS,
            EventKind::ParameterSet { name: ParameterName::PrivatePledges, .. } => PRIVATE_PLEDGES,
            EventKind::ParameterSet { name, .. } if *name >= ParameterName::Controls => {
                FINANCIAL_CONTROLS
            }
            EventKind::ParameterSet { name, .. } if *name >= ParameterName::CcerBridge => RULES_V9,
            EventKind::AccountOpened { holder: HolderKind::Person, .. }
            | EventKind::ParameterSet {
                name: ParameterName::SecondPerson | ParameterName::Persons,
                ..
            } => ACCOUNT_LIFECYCLE,
            _ if what.since() == 1 => return Ok(()),
            _ => what.since(),
        };
        let is_in_force = self.cluster.rules_version() >= since;
        same(label!("whether version {since} of the rules is in force"), true, is_in_force)
    }

    /// Checks that the events so far end at a log entry boundary, with no required event missing.
    pub(crate) fn check_complete(&self) -> CheckResult {
        self.compliance.files.check_no_open_part()?;
        self.following.nothing()
    }

    pub(crate) fn day(&mut self, date: Date) -> CheckResult<&mut Day> {
        Ok(self.day_and_books(date)?.0)
    }

    /// Returns the settlement day in progress and the books. Fails if `date` is not that day's
    /// date.
    pub(crate) fn day_and_books(&mut self, date: Date) -> CheckResult<(&mut Day, &mut Books)> {
        let what = label!("settlement day {date}");
        let expected = self.day.as_ref().map(|day| day.date.to_string());
        let expected = expected.map_or(
            "no such event, because all settlement days are finalized".to_owned(),
            |date| text!("{date}, the only settlement day that is not finalized"),
        );
        match self.day.as_mut().filter(|day| day.date == date) {
            Some(day) => Ok((day, &mut self.books)),
            None => Err(Violation::new(what, expected, date)),
        }
    }
}
