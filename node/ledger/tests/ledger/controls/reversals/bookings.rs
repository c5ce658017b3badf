//! Every booking of money at a bank can be reversed.

use registry_ledger::journal::{CashEvent, EventKind, FreezeEvent};
use registry_ledger::{BankEntry, Command, Fen, OPEN_WITHDRAWALS_LIMIT, Reason, WithdrawalFilter};

use super::{after_mistake, book};
use crate::cash::{allocate, confirm, fee, fund, give_back, reject, suspense};
use crate::controls::banks::difference;
use crate::controls::{assert_rejected, cash_at};
use crate::fees::pay_out;
use crate::fixture::*;

const AMOUNT: Fen = Fen(700);

/// The reserve, the fees and the payment S1 in suspense have 9 yuan each. Withdrawal 1 is open.
pub(crate) fn funded() -> World {
    market().after([
        fund(ICBC, Fen(900)),
        fee(BUYER, ICBC, Fen(900)),
        payment("S1", suspense(ICBC, Fen(900))),
        withdraw(BUYER, ICBC, AMOUNT),
    ])
}

/// Each booking, with the postings and the events of its reversal on the next day.
pub(crate) fn payments() -> [(Command, &'static str, &'static [u8]); 9] {
    let (new, known) = (|it| payment("P1", it), |it| payment("S1", it));
    [
        (new(deposit(POOR, AMOUNT.0)), "3@102 Available -700, 102 Deposited 700", &[170, 228]),
        (new(suspense(ICBC, AMOUNT)), "102 Suspense -700, 102 Deposited 700", &[170, 228]),
        (new(fund(ICBC, AMOUNT)), "102 Reserve -700, 102 Deposited 700", &[170, 228]),
        (known(allocate(ICBC, POOR, AMOUNT)), "3@102 Available -700, 102 Suspense 700", &[170]),
        (known(give_back(ICBC, AMOUNT)), "102 Suspense 700, 102 Withdrawn -700", &[170, 228]),
        (confirm(ICBC, 1), "2@102 PendingOut 700, 102 Withdrawn -700", &[170, 229, 228]),
        (fee(BUYER, ICBC, AMOUNT), "2@102 Available 700, 102 Fees -700", &[170]),
        (pay_out(ICBC, true, AMOUNT.0), "102 Reserve 700, 102 Withdrawn -700", &[170, 228]),
        (pay_out(ICBC, false, AMOUNT.0), "102 Fees 700, 102 Withdrawn -700", &[170, 228]),
    ]
}

#[test]
fn a_reversal_restores_the_books_the_references_and_the_balance_of_the_bookings_date() {
    let books = |it: &Checked| {
        let payments = ["P1", "S1"].map(|of| it.world.ledger.payment(ICBC, &bank_reference(of)));
        (it.world.ledger.banks(), payments, [BUYER, POOR].map(|of| cash_at(it, of, ICBC)))
    };
    for (booking, postings, expected) in payments() {
        let mut it = Checked::new(funded());
        let (before, reversal) = (books(&it), book(&mut it, booking.clone()));
        let mut it = it.on("2021-12-17");
        let events = it.recorded(reversal.clone());
        assert_eq!((&*postings_text(&events[0]), &*kinds(&events)), (postings, expected));
        assert_eq!(books(&it), before, "{booking:?}");
        assert_eq!(difference(&mut it, ICBC, "2021-12-16", MONEY.0 + 1_800), 0, "{booking:?}");

        it.play(booking);
        assert_rejected(&mut it, OFFICER, reversal, (Reason::AlreadyReversed, "event"));
        it.check_history();
    }
}

#[test]
fn a_reversal_needs_the_whole_amount_and_an_open_account() {
    use Reason::{AccountClosed, AccountFrozen, InsufficientCash, SuspenseShort};
    let cases = [
        // The suspense account still has enough, but that money belongs to S1.
        (
            payment("P1", suspense(ICBC, AMOUNT)),
            payment("P1", give_back(ICBC, Fen(1))),
            SuspenseShort,
        ),
        (suspense(ICBC, AMOUNT), give_back(ICBC, Fen(901)), InsufficientCash),
        (fund(ICBC, AMOUNT), pay_out(ICBC, true, 901), InsufficientCash),
        (allocate(ICBC, POOR, AMOUNT), withdraw(POOR, ICBC, Fen(1)), InsufficientCash),
        (allocate(ICBC, POOR, AMOUNT), freeze(POOR), AccountFrozen),
        (confirm(ICBC, 2), close(FUND, None), AccountClosed),
    ];
    for (booking, obstacle, reason) in cases {
        let mut it = Checked::new(funded().after([deposit(FUND, 5), withdraw(FUND, ICBC, Fen(5))]));
        let reversal = book(&mut it, booking.clone());
        assert_eq!(it.after([obstacle]).refused(reversal).reason, reason, "{booking:?}");
    }
}

#[test]
fn a_withdrawal_reopens_beyond_the_limit_and_is_held_for_a_frozen_account() {
    let mut it = Checked::new(funded());
    let reversal = book(&mut it, confirm(ICBC, 1));
    let others = vec![withdraw(BUYER, ICBC, Fen(1)); OPEN_WITHDRAWALS_LIMIT];
    let mut it = it.after(others).after([freeze(BUYER)]).later(HOUR_MS);
    let events = it.events_of(reversal);
    let (withdrawal, account, bank) = (1, BUYER, ICBC);
    assert_eq!(
        events[1..],
        [
            EventKind::Cash(CashEvent::WithdrawalReopened { withdrawal, account, bank }),
            EventKind::Freeze(FreezeEvent::WithdrawalHeld { withdrawal, account, bank }),
        ]
    );
    let of_bank = WithdrawalFilter { bank: Some(ICBC), account: None };
    let open = it.world.ledger.withdrawals_after(of_bank, 0, usize::MAX);
    assert_eq!((open.len(), open[0].number, open[0].requested_at), (21, 1, it.world.now));
    assert_eq!(cash_at(&it.after([reject(ICBC, 1)]), BUYER, ICBC), [MONEY.0 - 920, 20]);
}

#[test]
fn a_payment_on_another_account_than_the_registered_one_is_rejected() {
    let mut it = Checked::new(market()).on("2021-12-20");
    let paid = |reference, account: &str| Command::Dated {
        at_bank: BankEntry { bank: ICBC, date: date("2021-12-20"), account: account.to_owned() },
        booking: Box::new(payment(reference, deposit(POOR, 700))),
    };
    book(&mut it, paid("P1", "6222-01"));
    book(&mut it, paid("P2", "6222 01"));
    assert_eq!(
        it.outcome("bank/102", paid("P3", "622202")).expect_err("another account").field,
        "bank_entry.account"
    );
    it.outcome(
        "bank/102",
        Command::SetSettlementAccount { bank: ICBC, account: "６２２２ 02".to_owned() },
    )
    .expect("a number");
    book(&mut it, paid("P3", "622202"));
    assert_eq!(
        it.outcome("bank/102", paid("P4", "622201")).expect_err("another account").field,
        "bank_entry.account"
    );
}

#[test]
fn a_reversal_counts_from_the_banks_own_date() {
    let mut it = Checked::new(market()).on("2021-12-20");
    let (bank, date) = (ICBC, date("2021-12-17"));
    let at_bank = BankEntry { bank, date, account: "6222".to_owned() };
    let booking = Box::new(payment("P1", deposit(POOR, 700)));
    let reversal = book(&mut it, Command::Dated { at_bank, booking });
    assert_eq!(difference(&mut it, ICBC, "2021-12-17", MONEY.0), -700);
    let dated = CashEvent::PaymentDated { bank, date, account: String::new(), amount: Fen(-700) };
    assert_eq!(it.events_of(reversal)[1..], [EventKind::Cash(dated)]);
    assert_eq!(difference(&mut it, ICBC, "2021-12-17", MONEY.0), 0);
}

#[test]
fn only_a_booking_of_1_to_366_days_ago_with_details_is_backdated() {
    for (days, expected) in [(0, &[170][..]), (366, &[170, 228]), (367, &[170])] {
        let mut it = Checked::new(market());
        let reversal = book(&mut it, deposit(POOR, 700));
        assert_eq!(kinds(&it.later(days * DAY_MS).recorded(reversal)), expected, "{days} days");
    }
    let (it, without_details) = after_mistake(market(), deposit(POOR, 700));
    assert_eq!(kinds(&it.later(DAY_MS).recorded(without_details)), [170]);
}
