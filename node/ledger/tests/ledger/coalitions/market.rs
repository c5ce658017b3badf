//! The market of a run: its parties, its start, and the one place where commands are applied and
//! judged.

use registry_ledger::{
    AccountId, AccountKind, BankId, Command, ControlsCommand, Date, DayState, Fen, FreePosition,
    ParameterName as Name, PledgeOffer, PledgeTerms, Price, Quantity, Reason, Receipt, Rejection,
    Trade, calendar,
};

use super::claims::Claims;
use super::money::ConfirmedMoney;
use super::product_moves::with_products;
use super::products::Products;
use super::punctuality::{Duty, GRACE_DAYS};
use super::step::{Snapshot, Step, innermost};
use super::value::Values;
use super::{Coalition, Violation};
use crate::cash::{fund, suspense};
use crate::compliance::record;
use crate::controls::document;
use crate::fixture::*;
use crate::pledge;

/// Two honest firms that can always deliver and pay.
pub(super) const TRADERS: [AccountId; 2] = [AccountId(1), AccountId(2)];
pub(super) const PUNCTUAL: AccountId = AccountId(3);
pub(super) const PROVINCE: AccountId = AccountId(4);
pub(super) const RESERVE: AccountId = AccountId(5);
pub(super) const CLEARING_HOUSE: AccountId = AccountId(6);
/// The coalition's firms. The second one is idle unless the coalition is two firms.
pub(super) const FIRST: AccountId = AccountId(7);
pub(super) const SECOND: AccountId = AccountId(8);
/// An honest firm with daily limits. Its pledge 1 secures a loan from the bank [`ABC`].
pub(super) const BORROWER: AccountId = AccountId(9);
/// An institution. It is idle unless it belongs to the coalition.
pub(super) const INSURER: AccountId = AccountId(10);
pub(super) const ACCOUNTS: u32 = 10;
pub(super) const BANKS: [BankId; 2] = [ICBC, ABC];

pub(super) const OFFICERS: [&str; 2] = ["registry/officer-1", "registry/officer-2"];
/// The two identities of the coalition's officer.
pub(super) const ROGUE: [&str; 2] = ["registry/officer-3", "registry/officer-3-spare"];

/// The price to which the honest traders always return: 40.00 yuan.
pub(super) const FAIR_PRICE: i64 = 4_000;
/// The compliance year, and what each of the coalition's firms really emitted in it.
pub(super) const YEAR: u32 = 2020;
pub(super) const EMISSIONS: i64 = 50_000;
/// The most that the borrower's pledge secures: 120,000 yuan for a loan of 100,000.
pub(super) const SECURED_FEN: i64 = 12_000_000;

/// Day 0 of a run is Monday, 27 December 2021.
const FIRST_DAY: &str = "2021-12-27";
pub(super) const DEADLINE_DAY: i64 = 4;
/// The borrower's loan matures during the run or after it. Each pair is the maturity and the first
/// day of the run after the cure period.
const MATURITIES: [(&str, i64); 2] = [("2022-01-04", 10), ("2022-06-30", i64::MAX)];
const DAYS: i64 = 19;

pub(super) struct Market {
    pub(super) coalition: Coalition,
    pub(super) random: Random,
    pub(super) world: World,
    pub(super) day: i64,
    pub(super) balances: Snapshot,
    pub(super) claims: Claims,
    pub(super) products: Products,
    pub(super) duties: Vec<Duty>,
    pub(super) has_applied_for_all: bool,
    /// Whether the one genuine issuance to the officer's friend has been made.
    pub(super) has_issued: bool,
    pub(super) violation: Option<Violation>,
    overdue_day: i64,
    values: Values,
    money: ConfirmedMoney,
    is_verbose: bool,
}

/// The honest parties after a day that closed at the fair price.
fn honest_parties() -> World {
    let mut world = World::founded();
    for bank in BANKS {
        world.ok(Command::OpenBank { bank, name: "bank".to_owned() });
        world.ok(fund(bank, Fen(20_000_000_000)));
        world.ok(suspense(bank, Fen(100_000_000)));
    }
    world.ok(Command::RegisterInstrument { instrument: cea(), reference_price: Price(FAIR_PRICE) });
    for account in (1..=ACCOUNTS).map(AccountId) {
        let kind = match account {
            PROVINCE => AccountKind::Province,
            RESERVE | CLEARING_HOUSE | INSURER => AccountKind::Institution,
            _ => AccountKind::Emitter,
        };
        let (uscc, name) = (credit_code(account.0), "firm".to_owned());
        world.ok(Command::OpenAccount { uscc, name, kind });
        if kind != AccountKind::Institution {
            world.ok(assign(account, hubei()));
        }
    }
    for account in [TRADERS[0], TRADERS[1], BORROWER] {
        endow(&mut world, account, 100_000_000, 1_000_000_000_000);
    }
    let identities = ROGUE.map(str::to_owned).to_vec();
    let person =
        ControlsCommand::RegisterPerson { person: "Li".into(), identities, document: document() };
    let first_trade = Trade { price: Price(FAIR_PRICE), ..trade(1) };
    world.day("2021-12-24", &[first_trade], DayState::Final).after([
        issue_of(PROVINCE, cea(), 5_000_000),
        issue_of(RESERVE, cea(), 5_000_000),
        set(Name::ReserveAccount, &RESERVE.0.to_string()),
        set(Name::Repos, "on"),
        set(Name::RepaymentDays, "2"),
        set(Name::GraceDays, &GRACE_DAYS.to_string()),
        record(PUNCTUAL, YEAR, 10_000),
        Command::Deposit { account: PUNCTUAL, bank: ICBC, amount: Fen(1_000_000_000) },
        Command::Controls(person),
    ])
}

fn with_borrowers_pledge(mut world: World, maturity: Date) -> World {
    let mut loan = loan(&world, BORROWER, ABC, 90_000, SECURED_FEN);
    (loan.terms.principal, loan.terms.maturity) = (Fen(10_000_000), maturity);
    pledge::done(&mut world, "firm/9", order(BORROWER, pledge::offered(loan)));
    pledge::done(&mut world, "bank/103", pledge::accept(1));
    let limits = Some(allowance(1_000_000, 10_000_000_000));
    world.after([pledge::activate(2, "filing"), set_limits(BORROWER, limits)])
}

/// Gives an account `tonnes` in each free position, and `fen` at each bank.
fn endow(world: &mut World, account: AccountId, tonnes: i64, fen: i64) {
    if tonnes > 0 {
        world.ok(issue_of(account, cea(), 2 * tonnes));
        world.ok(to_trading(account, Quantity(tonnes)));
    }
    for bank in BANKS.into_iter().filter(|_| fen > 0) {
        world.ok(Command::Deposit { account, bank, amount: Fen(fen) });
    }
}

/// A loan of 0.01 yuan at the last close. A fall of 5 % triggers its margin call.
pub(super) fn loan(
    world: &World,
    pledgor: AccountId,
    pledgee: BankId,
    tonnes: i64,
    secured_fen: i64,
) -> PledgeOffer {
    let known = world.ledger.instruments()[0];
    let terms = PledgeTerms {
        principal: Fen(1),
        reference_price: known.last_close,
        reference_date: known.last_close_date.unwrap(),
        warning_price: Price(known.last_close.0 * 95 / 100),
        disposal_price: Price(1),
        cure_period_ms: DAY_MS,
        ..pledge::offer().terms
    };
    let (quantity, from, ceiling) =
        (Quantity(tonnes), FreePosition::Registered, Some(Fen(secured_fen)));
    PledgeOffer { pledgor, pledgee, quantity, from, terms, ceiling, ..pledge::offer() }
}

impl Market {
    pub(super) fn new(coalition: Coalition, seed: u64, is_verbose: bool) -> Self {
        static HONEST: CachedWorld = CachedWorld::new(honest_parties);
        let (mut world, mut random) = (HONEST.get(), Random(seed << 2 | coalition as u64));
        for account in coalition.accounts() {
            let (tonnes, fen) = (random.pick(&[0, 300_000]), random.pick(&[0, 1_000_000_000]));
            endow(&mut world, *account, tonnes, fen);
        }
        // With 4,000 t, the punctual firm depends on its purchase on the day of the deadline.
        world.ok(issue_of(PUNCTUAL, cea(), random.pick(&[4_000, 20_000, 20_000])));
        let (maturity, overdue_day) = random.pick(&MATURITIES);
        let world = with_borrowers_pledge(world, date(maturity));
        let world = match coalition {
            Coalition::FirmAndInsurer => with_products(world),
            _ => world,
        };
        let balances = Snapshot::take(&world.ledger);
        Self {
            coalition,
            random,
            world,
            day: 0,
            claims: Claims::default(),
            products: Products::default(),
            duties: [4_000, 3_000, 3_000]
                .map(|tonnes| Duty { tonnes, last_day: DEADLINE_DAY })
                .into(),
            has_applied_for_all: false,
            has_issued: false,
            violation: None,
            overdue_day,
            values: Values::new(&balances),
            money: ConfirmedMoney::new(&balances),
            balances,
            is_verbose,
        }
    }

    pub(super) fn run(&mut self) {
        while self.day < DAYS && self.violation.is_none() {
            let midnight = calendar::beijing_midnight(date(FIRST_DAY)).0 + self.day * DAY_MS;
            self.world.now.0 = midnight + 10 * HOUR_MS;
            if self.day == self.overdue_day {
                self.values.due_from_borrower = SECURED_FEN;
            }
            self.run_day();
            self.world.ledger.seal();
            self.world.ledger.check_invariants().unwrap();
            self.day += 1;
        }
    }

    pub(super) fn date(&self) -> Date {
        calendar::beijing_date(self.world.now).unwrap()
    }

    /// A text that no earlier command has used.
    pub(super) fn new_reference(&self) -> String {
        format!("R{}", self.world.log_index)
    }

    /// Returns whether the command was accepted.
    pub(super) fn act(&mut self, actor: &str, command: Command) -> bool {
        self.apply(actor, command, false).is_ok()
    }

    pub(super) fn act_jointly(&mut self, deciders: [&str; 2], command: Command) -> bool {
        self.approve(deciders, command, false)
    }

    /// A firm's representative acts, and brings a second representative if the ledger demands one.
    pub(super) fn act_for(&mut self, account: AccountId, command: Command) -> bool {
        let [first, second] = representatives(account);
        match self.apply(&first, command.clone(), false) {
            Err(rejection) if rejection.reason == Reason::SecondPersonNeeded => {
                self.act_jointly([&first, &second], order(account, command))
            }
            outcome => outcome.is_ok(),
        }
    }

    /// Two honest officers change somebody's value on purpose, such as by a fee or a recall.
    pub(super) fn decide(&mut self, command: Command) -> bool {
        self.approve(OFFICERS, command, true)
    }

    /// Another honest party changes somebody's value on purpose.
    pub(super) fn decide_as(&mut self, actor: &str, command: Command) -> bool {
        self.apply(actor, command, true).is_ok()
    }

    fn approve(
        &mut self,
        [maker, checker]: [&str; 2],
        command: Command,
        is_decision: bool,
    ) -> bool {
        let entry = self.world.entry(maker, propose(&command));
        let Ok(Receipt::Proposed { proposal, .. }) = self.world.ledger.apply(&entry).outcome else {
            panic!("{maker} cannot propose {command:?}");
        };
        let approval = Command::Approve(approval(proposal, command));
        self.apply(checker, approval, is_decision).is_ok()
    }

    fn apply(&mut self, actor: &str, command: Command, is_decision: bool) -> Result<(), Rejection> {
        let entry = self.world.entry(actor, command);
        self.world.ledger.apply(&entry).outcome?;
        let command = innermost(&entry.command);
        let before = std::mem::replace(&mut self.balances, Snapshot::take(&self.world.ledger));
        if self.violation.is_none() {
            if self.is_verbose {
                println!("{} {actor}: {command:?}", self.date());
            }
            let step = Step { actor, command, before: &before, after: &self.balances.clone() };
            self.violation = self.judge(&step, is_decision).err();
        }
        Ok(())
    }

    fn judge(&mut self, step: &Step, is_decision: bool) -> Result<(), Violation> {
        let violated = |property| {
            move |what| Violation {
                property,
                details: format!("{what}, after {}: {:?}", step.actor, step.command),
            }
        };
        let inflow = self.money.check(step).map_err(violated("confirmed money"))?;
        self.claims.check(step).map_err(violated("claims"))?;
        self.products.check(step).map_err(violated("products"))?;
        super::security::check(step).map_err(violated("security"))?;
        if !is_decision {
            self.values.check(self.coalition, step, inflow).map_err(violated("value"))?;
        } else if step.reversed_trade().is_some() {
            self.values.count_reversal(step);
        }
        self.check_punctuality().map_err(violated("punctuality"))
    }
}
