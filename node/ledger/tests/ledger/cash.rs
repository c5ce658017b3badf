//! Money outside trades: withdrawals, fees, suspense, the reserve, reports and
//! payment instructions.

use registry_ledger::{
    AccountId, BankId, CashBalance, Command, ControlAccounts, DayState, Fen, Ledger,
    OPEN_WITHDRAWALS_LIMIT, OpenWithdrawal, PaymentLine, Reason, Receipt, ReportedBalance,
    StatusFilter, Trade, TradeNumber, TradeStatus, WithdrawalFilter,
};

use crate::fixture::*;

/// The amount of one test trade.
pub(crate) const PRICE: Fen = Fen(TRADE_FEN);

pub(crate) fn confirm(bank: BankId, withdrawal: u64) -> Command {
    Command::ConfirmWithdrawal { bank, withdrawal }
}

pub(crate) fn reject(bank: BankId, withdrawal: u64) -> Command {
    let reason = "账号有误".to_owned();
    Command::RejectWithdrawal { bank, withdrawal, reason }
}

pub(crate) fn fee(account: AccountId, bank: BankId, amount: Fen) -> Command {
    Command::ChargeFee { account, bank, amount, document: "tariff 3".to_owned() }
}

pub(crate) fn suspense(bank: BankId, amount: Fen) -> Command {
    Command::DepositToSuspense { bank, amount, reference: "no account named".to_owned() }
}

pub(crate) fn allocate(bank: BankId, account: AccountId, amount: Fen) -> Command {
    Command::AllocateSuspense { bank, account, amount, document: "letter 7".to_owned() }
}

pub(crate) fn give_back(bank: BankId, amount: Fen) -> Command {
    Command::ReturnSuspense { bank, amount, document: "letter 8".to_owned() }
}

pub(crate) fn fund(bank: BankId, amount: Fen) -> Command {
    Command::FundReserve { bank, amount, document: "budget".to_owned() }
}

pub(crate) fn cover(number: u64) -> Command {
    let number = TradeNumber(number);
    Command::UseReserve { date: today(), number, document: "decision 1".to_owned() }
}

pub(crate) fn repay(account: AccountId, bank: BankId, amount: Fen) -> Command {
    Command::RepayReserve { account, bank, amount }
}

pub(crate) fn report(bank: BankId, balance: Fen) -> Command {
    Command::ReportBalance { bank, as_of: today(), balance }
}

fn control_accounts(world: &World, bank: BankId) -> ControlAccounts {
    world.ledger.banks().iter().find(|view| view.id == bank).unwrap().control_accounts
}

/// Trade 1 is held for cash, trade 2 for goods, trade 3 delivered.
pub(crate) fn held() -> World {
    World::with_trades(
        &[
            Trade { buyer: POOR, ..trade(1) },
            Trade { seller: POOR, seller_bank: ABC, ..trade(2) },
            trade(3),
        ],
        DayState::Delivered,
    )
}

/// The same with so much in the reserve that trade 1 can be covered.
fn funded() -> World {
    held().after([fund(ICBC, PRICE)])
}

fn with_withdrawal() -> World {
    World::market().after([withdraw(BUYER, ICBC, Fen(500))])
}

fn with_claim() -> World {
    funded().after([cover(1), Command::Deposit { account: POOR, bank: ICBC, amount: MONEY }])
}

fn without_text(mut command: Command) -> Command {
    match &mut command {
        Command::RejectWithdrawal { reason, .. } => reason.clear(),
        Command::DepositToSuspense { reference, .. } => reference.clear(),
        Command::ChargeFee { document, .. }
        | Command::AllocateSuspense { document, .. }
        | Command::ReturnSuspense { document, .. }
        | Command::FundReserve { document, .. }
        | Command::UseReserve { document, .. } => document.clear(),
        other => panic!("{other:?} has no text"),
    }
    command
}

fn market(command: Command) -> (World, Command) {
    (World::market(), command)
}

fn with_suspense(command: Command) -> (World, Command) {
    (World::market().after([suspense(ABC, Fen(70))]), command)
}

/// Rows for [`crate::rejections`].
pub(crate) const ROWS: &[Row] = &[
    // Withdrawals.
    (Reason::UnknownAccount, "account_id", || market(withdraw(NOBODY, ICBC, Fen(1)))),
    (Reason::UnknownBank, "bank_id", || market(withdraw(BUYER, NO_BANK, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || market(withdraw(BUYER, ICBC, Fen(0)))),
    (Reason::NotPositive, "amount_yuan", || market(withdraw(BUYER, ICBC, Fen(i64::MIN)))),
    (Reason::InsufficientCash, "amount_yuan", || market(withdraw(BUYER, ICBC, Fen(MONEY.0 + 1)))),
    (Reason::InsufficientCash, "amount_yuan", || market(withdraw(BUYER, ABC, Fen(1)))),
    // What is set aside is not available twice.
    (Reason::InsufficientCash, "amount_yuan", || (with_withdrawal(), withdraw(BUYER, ICBC, MONEY))),
    (Reason::WithdrawalsOpen, "account_id", || {
        let mut world = World::market();
        for _ in 0..OPEN_WITHDRAWALS_LIMIT {
            world.ok(withdraw(BUYER, ICBC, Fen(1)));
        }
        (world, withdraw(BUYER, ICBC, Fen(1)))
    }),
    (Reason::UnknownBank, "bank_id", || (with_withdrawal(), confirm(NO_BANK, 1))),
    (Reason::UnknownWithdrawal, "withdrawal_id", || (with_withdrawal(), confirm(ICBC, 0))),
    (Reason::UnknownWithdrawal, "withdrawal_id", || (with_withdrawal(), confirm(ICBC, 2))),
    // Another bank's.
    (Reason::UnknownWithdrawal, "withdrawal_id", || (with_withdrawal(), confirm(ABC, 1))),
    (Reason::UnknownWithdrawal, "withdrawal_id", || (with_withdrawal(), reject(ABC, 1))),
    (Reason::WithdrawalClosed, "withdrawal_id", || {
        (with_withdrawal().after([confirm(ICBC, 1)]), confirm(ICBC, 1))
    }),
    (Reason::WithdrawalClosed, "withdrawal_id", || {
        (with_withdrawal().after([reject(ICBC, 1)]), confirm(ICBC, 1))
    }),
    (Reason::WithdrawalClosed, "withdrawal_id", || {
        (with_withdrawal().after([confirm(ICBC, 1)]), reject(ICBC, 1))
    }),
    (Reason::FieldMissing, "reason", || (with_withdrawal(), without_text(reject(ICBC, 1)))),
    // Fees.
    (Reason::UnknownAccount, "account_id", || market(fee(NOBODY, ICBC, Fen(1)))),
    (Reason::UnknownBank, "bank_id", || market(fee(BUYER, NO_BANK, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || market(fee(BUYER, ICBC, Fen(-1)))),
    (Reason::InsufficientCash, "amount_yuan", || market(fee(POOR, ICBC, Fen(1)))),
    (Reason::FieldMissing, "document", || market(without_text(fee(BUYER, ICBC, Fen(1))))),
    // Suspense.
    (Reason::UnknownBank, "bank_id", || market(suspense(NO_BANK, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || market(suspense(ABC, Fen(0)))),
    (Reason::OutOfRange, "amount_yuan", || market(suspense(ABC, Fen(i64::MAX)))),
    (Reason::FieldMissing, "reference", || market(without_text(suspense(ABC, Fen(1))))),
    (Reason::UnknownAccount, "account_id", || with_suspense(allocate(ABC, NOBODY, Fen(1)))),
    (Reason::UnknownBank, "bank_id", || with_suspense(allocate(NO_BANK, POOR, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || with_suspense(allocate(ABC, POOR, Fen(0)))),
    (Reason::SuspenseShort, "amount_yuan", || with_suspense(allocate(ABC, POOR, Fen(71)))),
    (Reason::SuspenseShort, "amount_yuan", || with_suspense(allocate(ICBC, POOR, Fen(1)))),
    (Reason::FieldMissing, "document", || with_suspense(without_text(allocate(ABC, POOR, Fen(1))))),
    (Reason::UnknownBank, "bank_id", || with_suspense(give_back(NO_BANK, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || with_suspense(give_back(ABC, Fen(-5)))),
    (Reason::SuspenseShort, "amount_yuan", || with_suspense(give_back(ABC, Fen(71)))),
    (Reason::FieldMissing, "document", || with_suspense(without_text(give_back(ABC, Fen(1))))),
    // The reserve.
    (Reason::UnknownBank, "bank_id", || market(fund(NO_BANK, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || market(fund(ABC, Fen(0)))),
    (Reason::OutOfRange, "amount_yuan", || market(fund(ABC, Fen(i64::MAX)))),
    (Reason::FieldMissing, "document", || market(without_text(fund(ABC, Fen(1))))),
    (Reason::UnknownDay, "date", || market(cover(1))),
    (Reason::DayState, "date", || (World::with_trades(&[trade(1)], DayState::Confirmed), cover(1))),
    (Reason::UnknownTrade, "trade_number", || (funded(), cover(9))),
    (Reason::GoodsShort, "trade_number", || (funded(), cover(2))),
    (Reason::TradeNotHeld, "trade_number", || (funded(), cover(3))),
    (Reason::TradeNotHeld, "trade_number", || (funded().after([cover(1)]), cover(1))),
    (Reason::TradeNotHeld, "trade_number", || {
        let mut world = funded();
        world.now.0 += WINDOW_MS + 1;
        world.ok(fail(&[1]));
        (world, cover(1))
    }),
    (Reason::FieldMissing, "document", || (funded(), without_text(cover(1)))),
    (Reason::ReserveNotNeeded, "trade_number", || {
        (funded().after([Command::Deposit { account: POOR, bank: ICBC, amount: PRICE }]), cover(1))
    }),
    (Reason::ReserveExhausted, "trade_number", || {
        (held().after([fund(ICBC, Fen(PRICE.0 - 1))]), cover(1))
    }),
    // Another bank's reserve does not help.
    (Reason::ReserveExhausted, "trade_number", || (held().after([fund(ABC, PRICE)]), cover(1))),
    (Reason::TradeNotHeld, "trade_numbers[0]", || (funded().after([cover(1)]), retry(&[1]))),
    (Reason::UnknownAccount, "account_id", || (with_claim(), repay(NOBODY, ICBC, Fen(1)))),
    (Reason::UnknownBank, "bank_id", || (with_claim(), repay(POOR, NO_BANK, Fen(1)))),
    (Reason::NotPositive, "amount_yuan", || (with_claim(), repay(POOR, ICBC, Fen(0)))),
    (Reason::InsufficientCash, "amount_yuan", || {
        (with_claim(), repay(POOR, ICBC, Fen(MONEY.0 + 1)))
    }),
    (Reason::UnknownClaim, "account_id", || (with_claim(), repay(BUYER, ICBC, Fen(1)))),
    (Reason::ClaimExceeded, "amount_yuan", || (with_claim(), repay(POOR, ICBC, Fen(PRICE.0 + 1)))),
    // Reports.
    (Reason::UnknownBank, "bank_id", || market(report(NO_BANK, Fen(1)))),
    (Reason::OutOfRange, "balance_yuan", || market(report(ICBC, Fen(-1)))),
    (Reason::FutureDay, "as_of_date", || {
        let (bank, as_of, balance) = (ICBC, date("2021-12-17"), Fen(1));
        market(Command::ReportBalance { bank, as_of, balance })
    }),
    (Reason::ReportOlder, "as_of_date", || {
        let mut world = World::market();
        world.ok(report(ICBC, Fen(1)));
        let (bank, as_of, balance) = (ICBC, date("2021-12-15"), Fen(1));
        (world, Command::ReportBalance { bank, as_of, balance })
    }),
];

#[test]
fn a_withdrawal_leaves_the_market_only_when_its_bank_has_paid() {
    let mut world = World::market();
    let Receipt::Withdrawal(first, after) = world.ok(withdraw(BUYER, ICBC, Fen(500))) else {
        panic!("no withdrawal")
    };
    let expected = OpenWithdrawal {
        number: 1,
        account: BUYER,
        bank: ICBC,
        amount: Fen(500),
        requested_at: world.now,
    };
    assert_eq!(first, expected);
    assert_eq!(after, CashBalance { available: Fen(MONEY.0 - 500), pending_out: Fen(500) });
    // The bank still has the money.
    assert_eq!(world.ledger.banks()[0].balance, MONEY);
    world.ok(confirm(ICBC, 1));
    let paid = CashBalance { available: Fen(MONEY.0 - 500), pending_out: Fen(0) };
    assert_eq!(cash_balance(&world, BUYER, ICBC), paid);
    let bank = &world.ledger.banks()[0];
    assert_eq!((bank.balance.0, bank.deposited), (MONEY.0 - 500, MONEY));
    assert_eq!(bank.control_accounts.withdrawn, Fen(500));

    // The numbers go on over all banks, and a refused one is available again.
    world.ok(suspense(ABC, Fen(70)));
    world.ok(allocate(ABC, POOR, Fen(70)));
    for (number, command) in [(2, withdraw(POOR, ABC, Fen(70))), (3, withdraw(BUYER, ICBC, Fen(9)))]
    {
        let Receipt::Withdrawal(next, _) = world.ok(command) else { panic!("no withdrawal") };
        assert_eq!(next.number, number);
    }
    world.ok(reject(ABC, 2));
    assert_eq!(cash_balance(&world, POOR, ABC).available, Fen(70));
    assert_eq!(control_accounts(&world, ABC).withdrawn, Fen(0));
}

#[test]
fn open_withdrawals_are_listed_by_bank_and_account_in_pages() {
    let mut world = World::market();
    world.ok(Command::Deposit { account: POOR, bank: ABC, amount: Fen(100) });
    for _ in 0..3 {
        world.ok(withdraw(BUYER, ICBC, Fen(1)));
        world.ok(withdraw(POOR, ABC, Fen(1)));
    }
    world.ok(confirm(ICBC, 3));
    let listed = |ledger: &Ledger, bank, account, after, limit| -> Vec<u64> {
        let page = ledger.withdrawals_after(WithdrawalFilter { bank, account }, after, limit);
        page.iter().map(|withdrawal| withdrawal.number).collect()
    };
    for ledger in [&world.ledger, &loaded(&world.ledger)] {
        assert_eq!(listed(ledger, None, None, 0, 9), [1, 2, 4, 5, 6]);
        assert_eq!(listed(ledger, None, None, 0, 2), [1, 2]);
        assert_eq!(listed(ledger, None, None, 2, 2), [4, 5]);
        assert_eq!(listed(ledger, Some(ICBC), None, 0, 9), [1, 5]);
        assert_eq!(listed(ledger, None, Some(POOR), 2, 9), [4, 6]);
        assert_eq!(listed(ledger, Some(ICBC), Some(POOR), 0, 9), []);
        assert_eq!(listed(ledger, None, None, u64::MAX, 9), []);
    }
}

#[test]
fn the_reserve_pays_only_what_the_buyer_lacks_and_the_buyer_owes_it() {
    let mut world = held();
    world.ok(Command::Deposit { account: POOR, bank: ICBC, amount: Fen(600) });
    world.ok(fund(ICBC, PRICE));
    let before = world.ledger.day(today()).unwrap();
    let shortfall = Fen(PRICE.0 - 600);
    let number = TradeNumber(1);
    let covered = Receipt::Covered { number, shortfall, claim: shortfall };
    assert_eq!(world.ok(cover(1)), covered);
    assert_eq!(control_accounts(&world, ICBC).reserve, Fen(600));
    assert_eq!(cash_balance(&world, POOR, ICBC).available, Fen(0));
    let poor = world.ledger.account(POOR).unwrap();
    assert_eq!(poor.holdings[0].1.pledged.0, 100, "the purchase secures the debt");
    let day = world.ledger.day(today()).unwrap();
    assert_eq!(day.delivered_count, before.delivered_count + 1);
    assert_eq!(day.held_count, before.held_count - 1);
    let status = world.ledger.trade(today(), number).unwrap().status;
    assert_eq!(status, TradeStatus::Covered);
    let listed = world.ledger.trades_after(today(), Some(StatusFilter::Covered), 0, 9).unwrap();
    assert_eq!(listed.len(), 1);
    assert_eq!(world.ledger.statement(today(), POOR).unwrap().bought, PRICE);
    // A retried delivery delivers nothing again.
    let root = world.ledger.journal().root();
    world.ok(deliver(1, 8_192));
    assert_eq!(world.ledger.journal().root(), root);

    world.ok(Command::Deposit { account: POOR, bank: ICBC, amount: PRICE });
    world.ok(repay(POOR, ICBC, Fen(1)));
    let claims: Vec<_> = world.ledger.claims().collect();
    assert_eq!(claims, [(POOR, ICBC, Fen(shortfall.0 - 1))]);
    let Receipt::Repaid { claim, .. } = world.ok(repay(POOR, ICBC, Fen(shortfall.0 - 1))) else {
        panic!("not repaid")
    };
    assert_eq!((claim, world.ledger.claims().count()), (Fen(0), 0));
    assert_eq!(control_accounts(&world, ICBC).reserve, PRICE);
}

#[test]
fn a_report_stands_next_to_what_the_bank_must_hold() {
    let mut world = World::market();
    assert_eq!(world.ledger.banks()[0].difference(), None);
    world.ok(report(ICBC, Fen(MONEY.0 - 3)));
    let bank = &world.ledger.banks()[0];
    assert_eq!(bank.difference(), Some(Fen(-3)));
    let (as_of, reported_at) = (today(), world.now);
    let reported = ReportedBalance { as_of, balance: Fen(MONEY.0 - 3), reported_at };
    assert_eq!(bank.reported, Some(reported));
    // The same day again corrects.
    world.now.0 += HOUR_MS;
    world.ok(fee(BUYER, ICBC, Fen(5)));
    world.ok(report(ICBC, MONEY));
    let bank = &world.ledger.banks()[0];
    assert_eq!((bank.difference(), bank.balance), (Some(Fen(0)), MONEY));
    assert_eq!(bank.sub_ledgers(), Fen(MONEY.0 - 5));
}

#[test]
fn payment_instructions_net_every_account_at_the_bank() {
    let mut world = World::with_trades(
        &[
            trade(1),
            Trade { buyer: POOR, ..trade(2) },
            // Within one bank: it nets to nothing between banks.
            Trade { seller_bank: ICBC, ..trade(3) },
        ],
        DayState::Delivered,
    );
    let asked = |world: &World, bank| world.ledger.payment_instructions(today(), bank);
    let lines = |lines: &[(AccountId, i64)]| -> Vec<PaymentLine> {
        lines
            .iter()
            .map(|(account, net)| PaymentLine { account: *account, net: Fen(*net) })
            .collect()
    };
    let found = asked(&world, ICBC).unwrap();
    assert_eq!(found.lines, lines(&[(SELLER, 430_600), (BUYER, -861_200)]));
    assert_eq!((found.received, found.paid), (PRICE, Fen(861_200)));
    assert_eq!(
        (found.net(), found.interbank, found.held_trades),
        (Fen(-430_600), Fen(-430_600), 1)
    );
    world.ok(fund(ICBC, PRICE));
    world.ok(cover(1 + 1));
    let found = asked(&world, ICBC).unwrap();
    // The reserve pays for the covered trade instead of its buyer.
    let after_cover = [(AccountId(0), -430_600), (SELLER, 430_600), (BUYER, -861_200), (POOR, 0)];
    assert_eq!(found.lines, lines(&after_cover));
    assert_eq!((found.interbank, found.held_trades), (found.net(), 0));
    let other = asked(&world, ABC).unwrap();
    assert_eq!(other.lines, lines(&[(SELLER, 861_200)]));
    assert_eq!(other.net().0 + found.net().0, 0, "banks pay each other");
    assert_eq!(hex(&found.sha256), GOLDEN_PAYMENTS_OF_RESERVE);

    let refused = |world: &World, bank| asked(world, bank).unwrap_err().reason;
    assert_eq!(refused(&world, NO_BANK), Reason::UnknownBank);
    assert_eq!(refused(&World::market(), ICBC), Reason::UnknownDay);
    let confirmed = World::with_trades(&[trade(1)], DayState::Confirmed);
    assert_eq!(refused(&confirmed, ICBC), Reason::DayState);
}

/// One of every event.
pub(crate) fn lived_through() -> World {
    let mut world = held();
    world.ok(withdraw(BUYER, ICBC, Fen(500)));
    world.ok(withdraw(BUYER, ICBC, Fen(300)));
    world.ok(withdraw(BUYER, ICBC, Fen(200)));
    world.ok(confirm(ICBC, 1));
    world.ok(reject(ICBC, 2));
    world.ok(fee(BUYER, ICBC, Fen(7)));
    world.ok(suspense(ICBC, Fen(70)));
    world.ok(allocate(ICBC, POOR, Fen(50)));
    world.ok(give_back(ICBC, Fen(15)));
    world.ok(fund(ICBC, MONEY));
    world.ok(cover(1));
    world.ok(Command::Deposit { account: POOR, bank: ICBC, amount: Fen(60) });
    world.ok(repay(POOR, ICBC, Fen(60)));
    world.ok(report(ICBC, MONEY));
    world
}

#[test]
fn postings_give_every_balance_and_control_account() {
    let mut replay = Replay::default();
    let mut world = lived_through();
    replay.follow(&mut world.ledger);
    reloaded(&mut world);
}

const GOLDEN_PAYMENTS_OF_RESERVE: &str =
    "d39028eb9215590000192055d9728464ce7ca0c3d7fc5bf18dad6f052934f536";
