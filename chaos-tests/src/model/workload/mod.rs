//! Makes commands: mostly what the market does, some of it wrong, some of it sent twice.
//!
//! A wrong command carries one fault only, so that only one answer is right.

mod allowance_reversals;
mod amendments;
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
mod faults;
mod files;
mod focus;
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
mod procedure;
mod proofs;
mod publication;
mod remedies;
mod repo;
mod restrictions;
mod reversals;
mod roster;
mod searches;
mod staff;
mod time_setback;
mod trade_faults;
mod trades;

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, Command, Date, Entry, FirmRow, Genesis, LedgerTime, Member, Request,
};
use sha2::{Digest as _, Sha256};

use super::calendar::{DAY_MS, beijing_midnight_ms};
use super::{Model, Rng};

use focus::FOCUSES;
pub use hostile::hostile_command;

/// Who asks, and what.
type Asked = (String, Command);

/// Sometimes chooses a command about one part of the registry.
type Topic = fn(&mut Workload, &Model) -> Option<Asked>;

const TOPICS: [Topic; 7] = [
    Workload::holder_call,
    Workload::side_business_call,
    Workload::controls_call,
    Workload::remedy_call,
    Workload::pre_trade_call,
    Workload::file_or_product_call,
    Workload::reversal_call,
];
/// The requests that found the registry, and open and fund its first accounts.
const SETUP_REQUESTS: u64 = 170;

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
    /// The topics that the market has beside its ordinary business.
    topics: Vec<Topic>,
    focus: Option<Topic>,
    reverses_allowances: bool,
    has_installations: bool,
    /// The share of banks' and provinces' commands that named staff send.
    staff_percent: u64,
    /// The percentage of commands that concern the claim of a pledge in default, if there is one.
    claim_percent: Option<u64>,
    /// The share of requests that amend or draft a loan, in percent.
    loan_percent: Option<u64>,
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
        // A market with fewer topics gets further with each of them, and settles more days.
        let percent = [25, 60, 100][rng.below(3) as usize];
        let topics = TOPICS.into_iter().filter(|_| rng.chance(percent)).collect();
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
            topics,
            focus: Some(FOCUSES[(seed % FOCUSES.len() as u64) as usize]),
            reverses_allowances: false,
            has_installations: false,
            staff_percent: 0,
            claim_percent: None,
            loan_percent: None,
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

    /// Returns a workload that has every topic and no focus, whatever its seed.
    #[must_use]
    pub fn with_all_topics(seed: u64) -> Self {
        Self { topics: TOPICS.to_vec(), focus: None, ..Self::new(seed) }
    }

    /// Returns a workload that also reverses allocations, recalls,
    /// surrenders and taken locks. The other workloads omit these reversals, because every
    /// additional random choice moves their rare cases to other seeds.
    #[must_use]
    pub fn with_allowance_reversals(seed: u64) -> Self {
        Self { reverses_allowances: true, ..Self::with_all_topics(seed) }
    }

    /// Returns a workload in which banks also search for encumbrances.
    #[must_use]
    pub fn with_searches(seed: u64) -> Self {
        Self { search_percent: 20, ..Self::with_all_topics(seed) }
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
        if model.is_founded() && !self.sent.is_empty() && self.rng.chance(7) {
            return self.sent_again(model);
        }
        let (actor, command) = self.ask(model);
        // Leaders propose delivery themselves, without a request id.
        let by_leader = match command {
            Command::DeliverTrades { .. } => self.rng.chance(70),
            Command::ExpireDue => true,
            _ => false,
        };
        let mut request = (!by_leader).then(|| self.new_request(&command));
        // The earliest rules recognize a retry only if it is written identically.
        if let Some(request) = request.as_mut().filter(|_| !model.is_founded()) {
            request.fingerprint = request.canonical.take().map_or(request.fingerprint, |it| *it);
        }
        let mut entry = self.stamped(actor, request, command);
        emissions::sign(model, &mut entry);
        if entry.request.is_some() {
            self.sent.push(entry.clone());
        }
        entry
    }

    fn ask(&mut self, model: &Model) -> Asked {
        if !model.bootstrapped {
            return if self.rng.chance(50) {
                self.genesis()
            } else {
                (self.officer(), self.open_account())
            };
        }
        if !model.is_founded() {
            return self.founding_step(model);
        }
        let asked = self.choose(model);
        let asked = self.under_controls(model, asked);
        let asked = self.handed_in(model, asked);
        self.hand_to_staff(model, asked)
    }

    fn choose(&mut self, model: &Model) -> Asked {
        if let Some(asked) = self.queued.pop() {
            return asked;
        }
        if model.days.is_empty() && self.requests < SETUP_REQUESTS {
            return self.market_call(model);
        }
        if let Some(asked) = self.continue_delay(model) {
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
        if let Some(asked) = self.emissions_call(model).or_else(|| self.loan_call(model)) {
            return asked;
        }
        if let Some(asked) = self.search_call(model).or_else(|| self.roster_call(model)) {
            return asked;
        }
        if let Some(asked) = self.focus_call(model) {
            return asked;
        }
        if let Some(asked) = self.topics.clone().into_iter().find_map(|topic| topic(self, model)) {
            return asked;
        }
        if self.rng.chance(3)
            && let Some(asked) = self.proof_call(model)
        {
            return asked;
        }
        self.ordinary_call(model)
    }

    /// Chooses among the commands that every market has.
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
            None if roll >= 107 => match self.parameter_or_help_call(model) {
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

    fn parameter_or_help_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(14) {
            0..4 => self.parameter_call(model),
            4..7 => self.entrust_call(model),
            _ => self.help_call(model),
        }
    }

    /// Offsets, carry-overs, locks, auctions, publication, fees and debts.
    fn side_business_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(400) {
            0..20 => self.offset_call(model),
            20..34 => self.carry_over_call(model),
            34..44 => self.lock_call(model),
            44..58 => self.auction_call(model),
            58..62 => self.previous_close(model),
            62..66 => self.publication_call(model),
            66..72 => self.own_money_call(model),
            72..78 => self.debtor_call(model),
            78..83 => self.take_what_is_owed(model),
            83..87 => self.parameter_call(model),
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
