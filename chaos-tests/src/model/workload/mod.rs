//! Makes commands: mostly what the market does, some of it wrong, some of it sent twice.
//!
//! A wrong command carries one fault only, so that only one answer is right.

mod allowance_reversals;
mod auctions;
mod books;
mod calls;
mod carry_over;
mod cash;
mod claim_corrections;
mod closure;
mod compliance;
mod compliance_faults;
mod control;
mod corrections;
mod court_terms;
mod day_faults;
mod day_steps;
mod deciders;
mod defaults;
mod delays;
mod emissions;
mod entitlements;
mod entrusted;
mod extra_controls;
mod faults;
mod files;
mod freezes;
mod help;
mod holders;
mod hostile;
mod hostile_controls;
mod hostile_files;
mod hostile_market;
mod hostile_orders;
mod inclusive;
mod limits;
mod locks;
mod market;
mod market_faults;
mod offsets;
mod orders;
mod parameters;
mod pledge_faults;
mod pledge_products;
mod pledges;
mod pre_trade;
mod proofs;
mod publication;
mod remedies;
mod repo;
mod restrictions;
mod reversals;
mod roster;
mod rules_v9;
mod searches;
mod staff;
mod strict;
mod time_setback;
mod trade_faults;
mod trades;

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, Command, Date, Entry, FirmRow, Genesis, LedgerTime, Member, RULES_KNOWN, Request,
};
use sha2::{Digest as _, Sha256};

use super::calendar::{DAY_MS, beijing_midnight_ms};
use super::{Model, Rng};

pub use hostile::hostile_command;

/// Who asks, and what.
type Asked = (String, Command);

/// The last version of the rules under which officers could switch the controls off.
const LAST_RULES_WITH_MODES: u32 = 16;
/// The length of a market's life with modes, which leaves days, loans and pledges open.
const REQUESTS_BEFORE_UPGRADE: u64 = 800;

/// A seeded stream of log entries.
#[derive(Clone, Debug)]
pub struct Workload {
    rng: Rng,
    term: u64,
    log_index: u64,
    proposed_at_ms: i64,
    clock_ms: i64,
    /// Set when the clock jumped: the next command starts a log entry.
    jumped: bool,
    requests: u64,
    trade_number: u64,
    /// How many chunks the open day is meant to get.
    chunks_wanted: u32,
    sent: Vec<Entry>,
    /// Until so many requests were made, expired answers may not be forgotten yet.
    forgetting_until: u64,
    /// The version of the rules by which the market begins.
    first_rules: u32,
    /// The newest version of the rules that the workload activates.
    last_rules: u32,
    reverses_allowances: bool,
    has_installations: bool,
    /// The share of banks' and provinces' commands that named staff send.
    staff_percent: u64,
    /// The percentage of commands that concern the claim of a pledge in default, if there is one.
    claim_percent: Option<u64>,
    /// The percentage of commands that record an allocation of the previous system.
    carried_percent: Option<u64>,
    /// The percentage of the commands that are about searches for encumbrances.
    search_percent: u64,
    /// The percentage of the commands that change a participant's persons.
    roster_percent: u64,
    /// What each content proposed so far stands for.
    proposed: BTreeMap<Vec<u8>, Command>,
    /// What is asked next, whatever happens.
    queued: Vec<Asked>,
    /// The account that the call being made is likely to be about.
    favourite: Option<AccountId>,
    /// Set when an account was opened in order to be closed next.
    closing: bool,
    /// The obligation to settle once the queued commands have been sent.
    delayed: Option<delays::DelayedSurrender>,
    /// The rows of each compliance file, by the hash in its header.
    planned_rows: BTreeMap<[u8; 32], Vec<FirmRow>>,
}

impl Workload {
    /// Same seed and same model answers, same commands.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let clock_ms = 1_626_397_200_000 + DAY_MS * rng.between(0, 1_000);
        let first_rules = match rng.below(12) {
            0..3 => 1,
            3 => 7,
            4 | 5 => 8,
            6 => 9,
            7 => 12,
            8 => 14,
            _ => LAST_RULES_WITH_MODES,
        };
        Self {
            rng,
            term: 1,
            log_index: 0,
            proposed_at_ms: clock_ms,
            clock_ms,
            jumped: true,
            requests: 0,
            trade_number: 0,
            chunks_wanted: 3,
            sent: Vec::new(),
            forgetting_until: 0,
            first_rules,
            last_rules: LAST_RULES_WITH_MODES,
            reverses_allowances: false,
            has_installations: false,
            staff_percent: 0,
            claim_percent: None,
            carried_percent: None,
            search_percent: 0,
            roster_percent: 0,
            proposed: BTreeMap::new(),
            queued: Vec::new(),
            favourite: None,
            closing: false,
            delayed: None,
            planned_rows: BTreeMap::new(),
        }
    }

    /// Lets the workload reach the rules without modes. An even seed activates them before the first
    /// booking, and an odd seed while the market runs.
    #[must_use]
    pub fn ending_modes(self, seed: u64) -> Self {
        let first_rules = if seed.is_multiple_of(2) { RULES_KNOWN } else { self.first_rules };
        Self { first_rules, last_rules: RULES_KNOWN, ..self }
    }

    /// Returns a workload that activates all versions with modes before its first booking.
    #[must_use]
    pub fn with_newest_rules(seed: u64) -> Self {
        Self { first_rules: LAST_RULES_WITH_MODES, ..Self::new(seed) }
    }

    /// Returns a workload under the newest rules that also reverses allocations, recalls,
    /// surrenders and taken locks. The other workloads omit these reversals, because every
    /// additional random choice moves their rare cases to other seeds.
    #[must_use]
    pub fn with_allowance_reversals(seed: u64) -> Self {
        Self { reverses_allowances: true, ..Self::with_newest_rules(seed) }
    }

    /// Returns a workload under the newest rules in which banks also search for encumbrances.
    #[must_use]
    pub fn with_searches(seed: u64) -> Self {
        Self { search_percent: 20, ..Self::with_newest_rules(seed) }
    }

    /// Lets bytes decide what comes next: [`Rng::steer`].
    pub(super) fn rng(&mut self) -> &mut Rng {
        &mut self.rng
    }

    /// Returns the command that the content of one of this workload's proposals stands for.
    #[must_use]
    pub fn proposed_command(&self, content: &[u8]) -> Option<&Command> {
        self.proposed.get(content)
    }

    /// The next command, given how the market stands.
    pub fn next_entry(&mut self, model: &Model) -> Entry {
        if !self.sent.is_empty() && self.rng.chance(7) {
            return self.sent_again(model);
        }
        let (actor, command) = self.ask(model);
        // Leaders propose delivery themselves, without a request id.
        let by_leader = match command {
            Command::DeliverTrades { .. } => self.rng.chance(70),
            Command::ExpireDue => true,
            _ => false,
        };
        let request = (!by_leader).then(|| self.new_request(&command));
        let mut entry = self.stamped(actor, request, command);
        emissions::sign(model, &mut entry);
        if entry.request.is_some() {
            self.sent.push(entry.clone());
        }
        entry
    }

    fn ask(&mut self, model: &Model) -> Asked {
        let asked = self.choose(model);
        let asked = self.under_controls(model, asked);
        let asked = self.handed_in(model, asked);
        self.hand_to_staff(model, asked)
    }

    fn choose(&mut self, model: &Model) -> Asked {
        if !model.bootstrapped {
            return if self.rng.chance(50) { self.genesis() } else { self.market_call(model) };
        }
        if model.days.is_empty()
            && let Some(asked) = self.first_rules(model)
        {
            return asked;
        }
        if model.has_no_modes() && model.days.is_empty() && self.requests < 200 {
            // Banks and instruments need a second officer, whose approval is in the queue.
            return self.queued.pop().unwrap_or_else(|| self.market_call(model));
        }
        if model.days.is_empty() && self.requests < 120 {
            return self.market_call(model);
        }
        if let Some(asked) = self.queued.pop() {
            return asked;
        }
        let is_upgrade_due = model.later_rules + 1 < self.last_rules
            && self.last_rules > LAST_RULES_WITH_MODES
            && self.requests > REQUESTS_BEFORE_UPGRADE;
        if is_upgrade_due {
            let activation = self.activation(model);
            return self.by_two(model, deciders::officers(), activation);
        }
        if let Some(asked) = self.end_delay(model) {
            return asked;
        }
        if let Some(asked) =
            self.claim_correction_call(model).or_else(|| self.carried_entitlement_call(model))
        {
            return asked;
        }
        if self.reverses_allowances
            && let Some(asked) = self.allowance_reversal_call(model)
        {
            return asked;
        }
        if let Some(asked) = self.emissions_call(model) {
            return asked;
        }
        if let Some(asked) = self.search_call(model).or_else(|| self.roster_call(model)) {
            return asked;
        }
        if let Some(asked) = self.eighth_rules_call(model) {
            return asked;
        }
        if let Some(asked) = self.rules_v9_call(model) {
            return asked;
        }
        if let Some(asked) = self.twelfth_rules_call(model) {
            return asked;
        }
        if let Some(asked) = self.thirteenth_rules_call(model) {
            return asked;
        }
        if let Some(asked) = self.pre_trade_call(model) {
            return asked;
        }
        if let Some(asked) = self.fifteenth_rules_call(model) {
            return asked;
        }
        if let Some(asked) = self.sixteenth_rules_call(model) {
            return asked;
        }
        if self.rng.below(1_000) < if model.has_eleventh_rules() { 30 } else { 1 }
            && let Some(asked) = self.proof_call(model)
        {
            return asked;
        }
        self.ordinary_call(model)
    }

    /// Chooses among the commands of the first seven versions of the rules.
    fn ordinary_call(&mut self, model: &Model) -> Asked {
        let roll = self.rng.below(114);
        let fault = match roll {
            0..4 => self.pledge_fault(model),
            4..18 => self.fault(model),
            _ => None,
        };
        match fault {
            Some(asked) => asked,
            None if (18..23).contains(&roll) => self.control_call(model),
            None if (29..34).contains(&roll) => match self.repo_call(model) {
                Some(asked) => asked,
                None => self.day_call(model),
            },
            None if (23..29).contains(&roll) => match self.inclusive_call(model) {
                Some(asked) => asked,
                None => self.day_call(model),
            },
            None if roll < 43 => self.market_call(model),
            None if roll < 55 => match self.cash_call(model) {
                Some(asked) => asked,
                None => self.day_call(model),
            },
            None if roll < 61 => match self.cover(model) {
                Some(asked) => asked,
                None => self.day_call(model),
            },
            None if roll >= 107 => match self.seventh_rules_call(model) {
                Some(asked) => asked,
                None => self.compliance_call(model).unwrap_or_else(|| self.day_call(model)),
            },
            None if roll >= 100 => match self.compliance_call(model) {
                Some(asked) => asked,
                None => self.day_call(model),
            },
            None if roll < 76 => match self.pledge_call(model) {
                Some(asked) => asked,
                None => self.day_call(model),
            },
            None => self.day_call(model),
        }
    }

    /// What came with the seventh version of the rules; seldom before, when all of it is refused.
    fn seventh_rules_call(&mut self, model: &Model) -> Option<Asked> {
        if !model.has_seventh_rules() && self.rng.chance(92) {
            return None;
        }
        match self.rng.below(14) {
            0..4 => self.parameter_call(model),
            4..7 => self.entrust_call(model),
            _ => self.help_call(model),
        }
    }

    /// These commands are rare before version 16, which rejects or ignores them.
    fn sixteenth_rules_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(if model.has_sixteenth_rules() { 600 } else { 30_000 }) {
            0..4 if model.has_sixteenth_rules() => self.time_setback(model),
            4..10 => self.reversal_of_any_kind(model, &model.controls.bookings),
            10..24 => self.order_call(model),
            24..30 => self.extra_controls_call(model),
            30..90 => self.contest_trade(model),
            90..93 => self.late_trade_reversal(model),
            93..96 => self.release_after_default(model),
            96..106 => self.reserved_chunk(model),
            106..108 => self.reversal_of_used_suspense(model),
            108 => self.withdrawal_at_short_bank(model),
            _ => None,
        }
    }

    fn genesis(&mut self) -> Asked {
        let member = |node_id| Member { node_id, storage_id: [7; 16] };
        let cities = vec![
            ("shanghai".to_owned(), [11, 12, 13].map(member).to_vec()),
            ("wuhan".to_owned(), vec![member(21)]),
        ];
        let genesis =
            Genesis { cluster_id: "model".to_owned(), layout: "dual-city".to_owned(), cities };
        ("operator/1".to_owned(), Command::Genesis(genesis))
    }

    /// An earlier request once more: the same, with other content, or under another name.
    fn sent_again(&mut self, model: &Model) -> Entry {
        let recent = self.sent.len().saturating_sub(if self.rng.chance(85) { 60 } else { 5_000 });
        let unsure = self.requests < self.forgetting_until;
        let month_ago = LedgerTime(self.clock_ms - 29 * DAY_MS);
        let sure = |entry: &&Entry| !unsure || entry.proposed_at > month_ago;
        let known: Vec<_> = self.sent[recent..].iter().filter(sure).cloned().collect();
        let Some(first) = self.rng.pick(&known).cloned() else {
            let (actor, command) = self.ask(model);
            let request = Some(self.new_request(&command));
            return self.stamped(actor, request, command);
        };
        let roll = self.rng.below(10);
        let repeatable = matches!(
            first.command,
            Command::Deposit { .. }
                | Command::Payment { .. }
                | Command::Dated { .. }
                | Command::Issue { .. }
        );
        if roll < 7 {
            let request = match first.request {
                Some(request) if self.rng.chance(30) => {
                    Some(self.written(request.id, &first.command))
                }
                as_it_was => as_it_was,
            };
            return self.stamped(first.actor, request, first.command);
        }
        if roll < 8 && repeatable {
            return self.stamped("registry/officer-9".to_owned(), first.request, first.command);
        }
        let (_, other) = self.market_call(model);
        let request = first.request.map(|request| Request::new(request.id, fingerprint(&other)));
        self.stamped(first.actor, request, other)
    }

    fn new_request(&mut self, command: &Command) -> Request {
        self.requests += 1;
        let mut id = format!("request-{}", self.requests);
        if self.rng.chance(1) {
            id = match self.rng.below(4) {
                0 => String::new(),
                1 => id.repeat(65),
                2 => format!("{id} "),
                _ => format!("{id}号"),
            };
        }
        if self.rng.chance(90) {
            return Request::new(id, fingerprint(command));
        }
        self.written(id, command)
    }

    /// A request in one of the ways to write it.
    fn written(&mut self, id: String, command: &Command) -> Request {
        let said = fingerprint(command);
        match self.rng.below(3) {
            0 => Request::new(id, said),
            way => {
                let written = Sha256::digest(format!("{way} {command:?}")).into();
                Request { canonical: Some(Box::new(said)), ..Request::new(id, written) }
            }
        }
    }

    /// Puts a command into the log: often with others in one entry, now and
    /// then by a leader whose clock runs behind.
    fn stamped(&mut self, actor: String, request: Option<Request>, command: Command) -> Entry {
        if self.jumped || self.rng.chance(80) {
            self.jumped = false;
            self.log_index += 1 + u64::from(self.rng.chance(3));
            self.term += u64::from(self.rng.chance(1));
            self.clock_ms += self.rng.between(0, 1_500);
            let behind = if self.rng.chance(5) { self.rng.between(0, 5_000) } else { 0 };
            self.proposed_at_ms = self.clock_ms - behind;
        }
        Entry {
            term: self.term,
            log_index: self.log_index,
            proposed_at: LedgerTime(self.proposed_at_ms),
            salt: [7; 32],
            actor,
            request,
            command,
        }
    }

    /// Moves the clock on to at least this moment.
    fn advance_to(&mut self, moment_ms: i64) {
        if self.clock_ms < moment_ms {
            let until = self.requests + self.sent.len() as u64 / 2;
            self.forgetting_until = self.forgetting_until.max(until);
            self.clock_ms = moment_ms;
        }
        self.jumped = true;
    }

    /// Moves the clock on to nine o'clock of a day.
    fn advance_to_morning(&mut self, date: Date) {
        self.advance_to(beijing_midnight_ms(date) + 9 * 3_600_000);
    }
}

fn fingerprint(command: &Command) -> [u8; 32] {
    Sha256::digest(format!("{command:?}")).into()
}
