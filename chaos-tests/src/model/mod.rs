//! A second, deliberately naive ledger, written from the market's rules alone.
//!
//! It shares only the command and answer types with `registry-ledger`. Nothing
//! is kept that can be added up again: balances are the sum of their postings,
//! a day's figures the sum of its trades, each time they are asked for. What
//! the fast ledger keeps incrementally is so compared with what it must be.
//! It stays so: no rule is to be taken from the ledger or the auditor (`client/audit`),
//! however alike they look, or one mistake would be in all of them.
//!
//! It knows only the newest rules, so a registry must activate them before its first booking.
//!
//! [`Model::apply`] foretells the whole [`Answer`] but for the sentence of a
//! rejection; [`Workload`] makes commands; [`Run`] plays them to both.

mod actors;
mod amendments;
mod auctions;
mod automatic_day;
mod calendar;
mod carry_over;
mod cases;
mod cash;
mod claims;
mod closure;
mod commitments;
mod compare;
mod compliance;
mod consents;
mod control;
mod controls;
mod day;
mod deeds;
mod defaults;
mod delivery;
mod disposal;
mod emissions;
mod encumbered;
mod encumbrance_report;
mod entrusted;
mod fees;
mod files;
mod freeze_terms;
mod freezes;
mod gaps;
mod help;
mod history;
mod holders;
mod inclusive;
mod instructions;
mod insurers;
mod interbank;
mod locks;
mod officers;
mod offsets;
mod orders;
mod outflows;
mod parameters;
mod payments;
mod planted;
mod pledge_steps;
mod pledges;
mod positions;
mod pre_trade;
mod proofs;
mod publication;
mod registration;
mod repo;
mod restrictions;
mod rng;
mod roster;
mod run;
mod sale_proceeds;
mod searches;
mod stream;
mod surrender;
mod transfers;
mod undertakings;
mod views;
mod workload;
mod written;

use std::collections::{BTreeMap, BTreeSet};

use registry_ledger::{
    AccountId, AccountKind, Answer, AuctionNotice, BankId, Closure, ClusterCommand, Command, Date,
    DayState, EarlierTotals, Entry, Fen, InstrumentCode, Insurance, LedgerTime, Lock, ParameterRow,
    PledgeId, Price, RULES_KNOWN, Reason, Receipt, Rejection, Reorganisation, Repo, Restriction,
    SearchConsent, Trade,
};

use carry_over::CarryOverBook;
use cash::CashBook;
use compliance::ComplianceBook;
use control::Waiting;
use controls::ControlsBook;
use day::Day;
use deeds::LimitBook;
use emissions::FigureBook;
use files::FileBook;
use freezes::Order;
use inclusive::PersonsBook;
use offsets::OffsetBook;
use payments::Paid;
use pledges::PledgeBook;
use positions::Positions;
use pre_trade::Reservable;
use proofs::ProofBook;
use restrictions::Sale;
use undertakings::Undertaking;

pub use compare::{Difference, compare_state, without_sentence};
pub use history::Played;
pub use planted::Planted;
pub use rng::Rng;
pub use run::{Failure, Run, Seen};
pub use workload::{Workload, hostile_command};

/// Thirty days: how long an answer is remembered. The ledger forgets a few of
/// them with every entry, so that older ones live on for a while.
const RETENTION_MS: i64 = 30 * calendar::DAY_MS;

/// A refusal: the reason and the field at fault.
type Refused = (Reason, String);
/// What a rule says of a command.
type Outcome = Result<Receipt, Refused>;

fn refuse<T>(reason: Reason, field: impl Into<String>) -> Result<T, Refused> {
    Err((reason, field.into()))
}

/// The expected ledger.
#[derive(Clone, Debug, Default)]
pub struct Model {
    /// A rule broken on purpose, to show that a difference is noticed.
    planted: Option<Planted>,
    now: LedgerTime,
    /// The leader's time in the entry that is being applied.
    leaders_time: LedgerTime,
    /// The times before and after the latest step of more than 14 days.
    last_jump: Option<(LedgerTime, LedgerTime)>,
    bootstrapped: bool,
    /// The number of versions of the rules that were activated. No rule reads it.
    activations: u32,
    /// The number of the day of the last activation.
    founded_on: i64,
    answers: BTreeMap<(String, String), ([u8; 32], Answer)>,
    accounts: Vec<Account>,
    banks: BTreeMap<BankId, Bank>,
    /// Reference price of each instrument.
    instruments: BTreeMap<InstrumentCode, Price>,
    holidays: Vec<Date>,
    parameters: Vec<ParameterRow>,
    /// Every issuance: instrument and tonnes.
    issues: Vec<(InstrumentCode, i128)>,
    positions: Positions,
    days: BTreeMap<Date, Day>,
    proposals_made: u64,
    waiting: Vec<Waiting>,
    cash: CashBook,
    payments: Vec<Paid>,
    compliance: ComplianceBook,
    pledges: PledgeBook,
    /// Every order of a court, lifted or not.
    orders: Vec<Order>,
    /// Of the entry being applied.
    log_index: u64,
    persons: PersonsBook,
    /// A repo's number is its place, from 1.
    repos: Vec<Repo>,
    limits: LimitBook,
    /// Those that stand, the oldest first.
    restrictions: Vec<(AccountId, Restriction)>,
    closures: BTreeMap<AccountId, Closure>,
    reorganisations: Vec<Reorganisation>,
    offsets: OffsetBook,
    carrying: CarryOverBook,
    /// A lock's number is its place, from 1.
    locks: Vec<Lock>,
    /// A notice's number is its place among those of its day, from 1.
    notices: Vec<AuctionNotice>,
    /// What the reserve delivered for a seller, and with a minus what came back.
    lent_tonnes: Vec<(AccountId, InstrumentCode, i128)>,
    fees_paid_through: BTreeMap<AccountId, Date>,
    /// The last day that the exchange left to the ledger, and when it did so.
    automatic_day: Option<(Date, LedgerTime)>,
    interbank_payments: Vec<interbank::InterbankPayment>,
    /// The amount that reversals add to each account's next charge of trading fees.
    fee_adjustments: BTreeMap<AccountId, i128>,
    earlier_totals: BTreeMap<InstrumentCode, EarlierTotals>,
    /// The last day of each that was not ended.
    consents: BTreeMap<(AccountId, BankId), Date>,
    search_consents: BTreeMap<(AccountId, BankId), SearchConsent>,
    proofs: ProofBook,
    controls: ControlsBook,
    roster: roster::RosterBook,
    /// Every reservation of the last day, and with a minus every part that was released or used.
    reservations: Vec<(AccountId, Reservable, i128)>,
    /// The part of each reservation that belongs to an order, by account and order id.
    reserved_orders: BTreeMap<(AccountId, String), (Reservable, i128)>,
    /// The trades that the last day accepted while `sale-proceeds` was on.
    summed_trades: Vec<Trade>,
    expected_proceeds: Vec<(AccountId, BankId, i128)>,
    /// The payments outside trades that no delivered day has instructed yet.
    other_sides: Vec<instructions::Side>,
    /// Each bank's net receipts from other banks that are in its instructions.
    instructed_interbank: BTreeMap<BankId, i128>,
    files: FileBook,
    plant_figures: FigureBook,
    /// The open undertakings, the oldest first.
    undertakings: Vec<Undertaking>,
    insurers: BTreeMap<PledgeId, (AccountId, Insurance)>,
    /// The situations that have occurred and that no response shows. No rule reads them.
    situations: BTreeSet<&'static str>,
}

/// An account without its positions; its number is its place, from 1.
#[derive(Clone, Debug)]
struct Account {
    uscc: String,
    name: String,
    kind: AccountKind,
}

/// A settlement bank: what flowed into it.
#[derive(Clone, Debug)]
struct Bank {
    name: String,
    deposits: Vec<Fen>,
    /// Net received from other banks, one number for each cross-bank leg.
    interbank: Vec<i128>,
}

impl Model {
    /// Before genesis.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// A model that breaks one rule.
    #[must_use]
    pub fn with_planted(planted: Planted) -> Self {
        Self { planted: Some(planted), ..Self::default() }
    }

    /// What the ledger has to answer. The message of a rejection stays empty.
    pub fn apply(&mut self, entry: &Entry) -> Answer {
        if calendar::beijing_day(entry.proposed_at) > calendar::beijing_day(self.now) {
            self.note_holdings_of_today();
            self.note_balances(calendar::beijing_day(self.now));
        }
        let step_ms = entry.proposed_at.0.saturating_sub(self.now.0);
        if step_ms > 14 * calendar::DAY_MS {
            self.last_jump = Some((self.now, entry.proposed_at));
        }
        self.now = self.now.max(entry.proposed_at);
        self.leaders_time = entry.proposed_at;
        self.log_index = entry.log_index;
        let Some(request) = &entry.request else {
            let outcome = self.decide_entry(entry);
            return self.answer(entry, outcome);
        };
        if let Err(no_id) = check_request_id(&request.id) {
            return self.answer(entry, Err(no_id));
        }
        let key = (entry.actor.clone(), request.id.clone());
        // A retry is recognized by its values, however they are written.
        let by_value = !self.plants(Planted::RepeatsKnownByBytes);
        let known_by = match &request.canonical {
            Some(said) if by_value => **said,
            _ => request.fingerprint,
        };
        if let Some((fingerprint, first)) = self.answers.get(&key)
            && self.age_of(first) <= RETENTION_MS
        {
            if [request.fingerprint, known_by].contains(fingerprint) {
                return first.clone();
            }
            return self.answer(entry, refuse(Reason::RequestIdReused, "request_id"));
        }
        // This rejection is not stored, so that the signed request can use the same id.
        if request.signed.is_none() && self.must_sign(entry) {
            return self.answer(entry, refuse(Reason::SignatureNeeded, "signature"));
        }
        let outcome = self.decide_entry(entry);
        let answer = self.answer(entry, outcome);
        if self.bootstrapped
            && (answer.outcome.is_ok() || !self.plants(Planted::RejectionsForgotten))
        {
            self.answers.insert(key, (known_by, answer.clone()));
        }
        answer
    }

    /// Returns the age of a stored response. For a week after a jump, the jump does not count.
    fn age_of(&self, answer: &Answer) -> i64 {
        let is_recent = |to: LedgerTime| self.now.0 - to.0 < 7 * calendar::DAY_MS;
        let jump = self.last_jump.filter(|(_, to)| is_recent(*to));
        jump.map_or(self.now, |(from, _)| from).0 - answer.ledger_time.0
    }

    fn answer(&self, entry: &Entry, outcome: Outcome) -> Answer {
        Answer {
            term: entry.term,
            log_index: entry.log_index,
            ledger_time: self.now,
            outcome: outcome
                .map_err(|(reason, field)| Rejection::new(reason, field, messages::text(""))),
        }
    }

    fn decide_entry(&mut self, entry: &Entry) -> Outcome {
        self.check_not_suspended(&entry.actor, "")?;
        self.check_sender(&entry.actor, &entry.command)?;
        let outcome = self.decide(&entry.actor, &entry.command);
        self.forget_repaid_loans();
        outcome
    }

    fn decide(&mut self, actor: &str, command: &Command) -> Outcome {
        if let Command::Genesis(_) = command {
            if self.bootstrapped {
                return refuse(Reason::AlreadyBootstrapped, "");
            }
            self.bootstrapped = true;
            return Ok(Receipt::Done);
        }
        if !self.bootstrapped {
            return refuse(Reason::NotBootstrapped, "");
        }
        // A stranger to a pledge is told that, and nothing of the pledgor's trades.
        if !matches!(command, Command::Pledge(_) | Command::PledgeProduct(_))
            || self.deed_by(actor, command).is_some()
        {
            self.check_commitments(command)?;
        }
        let counts = |deed: &deeds::Deed| self.check_open(deed.account, "").is_ok();
        match self.deed_by(actor, command).filter(counts) {
            Some(deed) => self.do_alone(actor, deed, command),
            None => self.carry_out(actor, command),
        }
    }

    /// The rule of each command, whatever the limits.
    #[allow(clippy::too_many_lines, reason = "an arm for each command")]
    fn carry_out(&mut self, actor: &str, command: &Command) -> Outcome {
        self.check_move_allowed(command)?;
        match command {
            // The cluster is no part of the market: the ledger's own tests have its rules.
            Command::Cluster(ClusterCommand::ActivateRules { rules_version, document }) => {
                self.activate_rules(*rules_version, document)
            }
            Command::Genesis(_) | Command::Cluster(_) => Ok(Receipt::Done),
            Command::OpenAccount { uscc, name, kind } => self.open_account(uscc, name, *kind),
            Command::ChangeAccount { account, name, uscc, document } => {
                self.change_account(*account, name.as_deref(), uscc.as_deref(), document)
            }
            Command::LoadAccounts { books, document } => self.load_accounts(books, document),
            Command::MoveHolding { account, instrument, from, quantity } => {
                self.move_holding(*account, *instrument, *from, *quantity)
            }
            Command::OpenBank { bank, name } => self.open_bank(*bank, name),
            Command::Deposit { account, bank, amount } => self.deposit(*account, *bank, *amount),
            Command::Payment { reference, booking } => self.pay(actor, reference, booking),
            Command::Dated { at_bank, booking } => self.pay_on_bank_date(actor, at_bank, booking),
            Command::RegisterInstrument { instrument, reference_price } => {
                self.register_instrument(*instrument, *reference_price)
            }
            Command::Issue { account, instrument, quantity, document } => {
                self.issue(*account, *instrument, *quantity, document)
            }
            Command::SetParameter { setting, valid_from, document } => {
                self.set_parameter(setting, *valid_from, document)
            }
            Command::SetHolidays(dates) => self.set_holidays(dates),
            Command::OpenDay { date, topup_window_ms } => self.open_day(*date, *topup_window_ms),
            Command::SubmitTrades(chunk) => self.submit_trades(chunk),
            Command::SubmitManifest { date, manifest } => self.submit_manifest(*date, manifest),
            Command::ClearDay(date) => self.clear_day(*date),
            Command::OpenNextDay(date) => self.open_next_day(*date),
            Command::SettleDay { date, clearing_sha256 } => {
                self.settle_day(*date, *clearing_sha256)
            }
            Command::ConfirmInstruction(confirmation) => self.confirm_instruction(confirmation),
            Command::MatchPayment(of) => self.match_payment(of),
            Command::SetSettlementAccount { bank, account } => {
                self.set_settlement_account(*bank, account)
            }
            Command::ConfirmClearing { date, clearing_sha256 } => {
                self.confirm_clearing(*date, *clearing_sha256)
            }
            Command::AmendTrade { date, number, replacement, reason } => {
                self.amend_trade(*date, *number, replacement.as_ref(), reason)
            }
            Command::DeliverTrades { date, from_sequence, max_trades } => {
                self.deliver_trades(*date, *from_sequence, *max_trades)
            }
            Command::RetryHeld { date, numbers } => self.retry_held(*date, numbers),
            Command::FailHeld { date, numbers } => self.fail_held(*date, numbers),
            Command::IssueStatements(date) => self.issue_statements(*date),
            Command::RaiseObjection { date, account, text } => {
                self.raise_objection(*date, *account, text)
            }
            Command::ResolveObjection { date, account, resolution } => {
                self.resolve_objection(*date, *account, resolution)
            }
            Command::FinalizeDay(date) => self.finalize_day(*date),
            Command::SuspendDay(date) => self.suspend_day(*date),
            Command::ResumeDay(date) => self.resume_day(*date),
            Command::SettleTrade { date, trade } => {
                self.settle_trade(*date, trade, Sale::Voluntary)
            }
            Command::Propose { content, time_to_live_ms } => {
                self.propose(actor, content, *time_to_live_ms)
            }
            Command::Approve(approval) => self.approve(actor, approval),
            Command::Decline { proposal, reason } => self.decline(actor, *proposal, reason),
            Command::WithdrawProposal(proposal) => self.withdraw(actor, *proposal),
            Command::ExpireDue => self.expire_due(),
            Command::RequestWithdrawal { account, bank, amount } => {
                self.request_withdrawal(*account, *bank, *amount)
            }
            Command::ConfirmWithdrawal { bank, withdrawal } => {
                self.confirm_withdrawal(*bank, *withdrawal)
            }
            Command::RejectWithdrawal { bank, withdrawal, reason } => {
                self.reject_withdrawal(*bank, *withdrawal, reason)
            }
            Command::ChargeFee { account, bank, amount, document } => {
                self.charge_fee(*account, *bank, *amount, document)
            }
            Command::DepositToSuspense { bank, amount, reference } => {
                self.deposit_to_suspense(*bank, *amount, reference)
            }
            Command::AllocateSuspense { bank, account, amount, document } => {
                self.allocate_suspense(*bank, *account, *amount, document)
            }
            Command::ReturnSuspense { bank, amount, document } => {
                self.return_suspense(*bank, *amount, document)
            }
            Command::FundReserve { bank, amount, document } => {
                self.fund_reserve(*bank, *amount, document)
            }
            Command::UseReserve { date, number, document } => {
                self.use_reserve(*date, *number, document)
            }
            Command::RepayReserve { account, bank, amount } => {
                self.repay_reserve(*account, *bank, *amount)
            }
            Command::ReportBalance { bank, as_of, balance } => {
                self.report_balance(actor, *bank, *as_of, *balance)
            }
            Command::Compliance(command) => self.comply(command),
            Command::Pledge(command) => self.decide_pledge(actor, command),
            Command::Freeze(command) => self.decide_freeze(command),
            Command::SetUsableUntil { instrument, usable_until } => {
                self.set_usable_until(*instrument, *usable_until)
            }
            Command::Inclusive(command) => self.inclusive(command),
            Command::Repo(command) => self.repo(command),
            Command::Holder(command) => self.decide_holder(actor, command),
            Command::Offset(command) => self.decide_offset(command),
            Command::CarryOver(command) => self.decide_carry_over(command),
            Command::Lock(command) => self.decide_lock(command),
            Command::Roster(command) => self.decide_roster(actor, command),
            Command::Proof(command) => self.decide_proof(actor, command),
            Command::Controls(command) => self.decide_controls(actor, command),
            Command::PreTrade(command) => self.decide_pre_trade(command),
            Command::File(command) => self.decide_file(command),
            Command::PledgeProduct(command) => self.decide_pledge_product(actor, command),
            Command::Disclosure(command) => self.decide_disclosure(actor, command),
            Command::Emissions(command) => self.decide_emissions(command),
            Command::AnnounceAuction { notice, province } => self.announce(notice, *province),
            Command::SetPreviousClose { date, instrument, price, document } => {
                self.set_previous_close(*date, *instrument, *price, document)
            }
            Command::SetEarlierTotals(totals) => self.set_earlier_totals(totals),
            Command::SetConsent { account, bank, until } => self.consent(*account, *bank, *until),
            Command::ReturnTonnes { account, instrument, quantity } => {
                self.return_tonnes(*account, *instrument, *quantity)
            }
            Command::ChargeTradingFees { account, bank, through } => {
                self.charge_trading_fees(*account, *bank, *through)
            }
            Command::PayOut { bank, from_reserve, amount, document } => {
                self.pay_own_money_out(*bank, *from_reserve, *amount, document)
            }
        }
    }

    /// A registry is founded by activating every version of the rules in turn. The model only counts
    /// the versions, and always applies the newest rules.
    fn activate_rules(&mut self, version: u32, document: &str) -> Outcome {
        check_text(document, 200, "document")?;
        if version != self.activations + 2 {
            return refuse(Reason::RulesVersion, "rules_version");
        }
        self.activations += 1;
        self.founded_on = calendar::beijing_day(self.now);
        // No bank held money on an earlier date.
        self.note_balances(i64::MIN);
        Ok(Receipt::Done)
    }

    /// Whether the ledger has reached the only rules that the model knows.
    fn is_founded(&self) -> bool {
        self.activations + 1 == RULES_KNOWN
    }

    fn plants(&self, planted: Planted) -> bool {
        self.planted == Some(planted)
    }

    /// The day a command names, unless it is unknown or suspended.
    fn live_day(&self, date: Date, field: &str) -> Result<&Day, Refused> {
        match self.days.get(&date) {
            None => refuse(Reason::UnknownDay, field),
            Some(day) if day.state == DayState::Suspended => refuse(Reason::DayState, field),
            Some(day) => Ok(day),
        }
    }

    /// The same, in one of the states the command is for.
    fn day_in(&self, date: Date, states: &[DayState]) -> Result<&Day, Refused> {
        let day = self.live_day(date, "date")?;
        if states.contains(&day.state) { Ok(day) } else { refuse(Reason::DayState, "date") }
    }

    /// To change a day that was just looked up.
    fn day_mut(&mut self, date: Date) -> &mut Day {
        self.days.get_mut(&date).expect("the day was checked to exist")
    }

    fn day_receipt(&self, date: Date) -> Outcome {
        Ok(Receipt::Day(self.days[&date].summary()))
    }
}

fn check_request_id(id: &str) -> Result<(), Refused> {
    let allowed = |c: char| c.is_ascii_alphanumeric() || "._:-".contains(c);
    if id.is_empty() {
        refuse(Reason::FieldMissing, "request_id")
    } else if id.len() > 64 {
        refuse(Reason::TooLong, "request_id")
    } else if !id.chars().all(allowed) {
        refuse(Reason::BadCharacter, "request_id")
    } else {
        Ok(())
    }
}

/// The rule of every text a person writes.
const UNSEEN: [std::ops::RangeInclusive<char>; 9] = [
    '\u{ad}'..='\u{ad}',
    '\u{61c}'..='\u{61c}',
    '\u{180e}'..='\u{180e}',
    '\u{200b}'..='\u{200f}',
    '\u{2028}'..='\u{202e}',
    '\u{2060}'..='\u{206f}',
    '\u{feff}'..='\u{feff}',
    '\u{fff9}'..='\u{fffb}',
    '\u{e0000}'..='\u{e0fff}',
];

fn check_text(text: &str, max_bytes: usize, field: &str) -> Result<(), Refused> {
    if text.trim().is_empty() {
        refuse(Reason::FieldMissing, field)
    } else if text.len() > max_bytes {
        refuse(Reason::TooLong, field)
    } else if text.chars().any(|c| c.is_control() || UNSEEN.iter().any(|r| r.contains(&c))) {
        refuse(Reason::BadCharacter, field)
    } else {
        Ok(())
    }
}

/// A letter may have lines and tabs.
fn check_letter(text: &str, field: &str) -> Result<(), Refused> {
    check_text(&text.replace(['\n', '\t'], " "), 1_000, field)
}

/// The model predicts a rejection's reason and field, but not its message.
mod messages {
    registry_ledger::messages! {
        "model";
        text(text: Text) = "{text}";
    }
}
