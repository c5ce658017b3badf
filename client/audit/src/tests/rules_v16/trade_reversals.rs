//! A trade reversal also restores loans, securities, pledges and fees.

use super::*;
use crate::PositionPart::{self, PendingIn, Pledged, Registered, Trading};
use crate::pledge::Stage;
use crate::tests::account_lifecycle::stories::{defaulted, pledged};
use crate::tests::pledges::{self, parties};
use crate::tests::rules_v9::defaults::{covered, funded, lent, undelivered};

/// Finalizes the delivered day, to which an account then objects.
fn objected(account: u64) -> Vec<Entry> {
    all![
        finished(),
        plain(EventKind::ObjectionRaised { date: date(OPEN_DAY), account, text: document() })
    ]
}

fn reversal(postings: Vec<Posting>) -> Entry {
    officers((
        EventKind::TradeReversed { date: date(OPEN_DAY), trade: 21, document: document() },
        postings,
    ))
}

fn refund(buyer: u64, fen: i64) -> Vec<Posting> {
    vec![
        cash(buyer, 102, fen),
        pot(103, CashPot::Interbank, fen),
        pot(102, CashPot::Interbank, -fen),
    ]
}

fn purchase_reversal(buyer: u64, from: PositionPart) -> Entry {
    let given =
        vec![goods(buyer, from, -100), goods(SELLER, Trading, 100), cash(SELLER, 103, -430_600)];
    reversal([given, refund(buyer, 430_600)].concat())
}

fn repaid(fen: i64, claim_fen: i64) -> Change {
    (
        EventKind::ReserveRepaid { claim_fen },
        vec![cash(POOR, 102, -fen), pot(102, CashPot::Reserve, fen)],
    )
}

#[test]
fn the_refund_repays_what_is_left_of_the_buyers_loan() {
    let owing = all![funded(1_000_000, 1), unpaid(), officers(lent(LACKS_FEN)), objected(POOR)];
    let back = || purchase_reversal(POOR, PendingIn);
    assert!(!sound(&all![owing, back().and(repaid(LACKS_FEN, 0))]).dues.owes_reserve(POOR));
    forged(&all![owing, back()], "Repayment");
    forged(&all![owing, back().and(repaid(LACKS_FEN - 1, 1))], "Repayment");
    sound_under(15, &all![owing, back()]);
    let after = |fen| {
        all![
            owing,
            alone(OFFICER, deposit(POOR, fen)),
            alone(OFFICER, repaid(fen, LACKS_FEN - fen))
        ]
    };
    sound(&all![after(200), back().and(repaid(LACKS_FEN - 200, 0))]);
    sound(&all![after(LACKS_FEN), back()]);
}

#[test]
fn a_secured_purchase_returns_from_the_security() {
    let (date, repay_by) = (date(OPEN_DAY), date(REPAY_BY));
    let secured = EventKind::CoverSecured { date, trade: 21, account: POOR, bank: 102, repay_by };
    let loan = officers(lent(LACKS_FEN)).and((secured, moved(POOR, PendingIn, Pledged, 100)));
    let owing = all![funded(1_000_000, 1), strict(), unpaid(), loan, objected(POOR)];
    let from = |part| all![owing, purchase_reversal(POOR, part).and(repaid(LACKS_FEN, 0))];
    assert!(sound(&from(Pledged)).controls.securities.is_empty());
    forged(&from(Trading), "postings");
}

#[test]
fn lent_allowances_return_to_the_reserve_and_locked_proceeds_to_the_buyer() {
    let (date, repay_by, account, instrument) = (date(OPEN_DAY), date(REPAY_BY), LOADED, cea());
    let locked =
        EventKind::ProceedsLocked { date, trade: 21, account, bank: 103, instrument, repay_by };
    let loan = covered(300, 20, 20)
        .and(result(TradeStatus::Delivered))
        .and((locked, set_aside(account, 103, 86_120)));
    let owing = all![
        undelivered(1_020, BUYER),
        row(2, ParameterName::Controls, "", "strict"),
        row(3, ParameterName::MarginVolume, "", "2000"),
        loan,
        objected(BUYER)
    ];
    let back = |locked_fen: i64| {
        let given = vec![
            goods(BUYER, PendingIn, -1_020),
            goods(account, Trading, 1_000),
            goods(account, Registered, 20),
            cash(account, 103, locked_fen - 4_392_120),
            pending_out(account, 103, -locked_fen),
        ];
        reversal([given, refund(BUYER, 4_392_120)].concat())
    };
    let returned = |owed| {
        (
            EventKind::TonnesReturned { account, instrument, owed },
            handed_over(account, BUYER, 20 - owed),
        )
    };
    assert!(!sound(&all![owing, back(86_120).and(returned(0))]).dues.owes_reserve(account));
    forged(&all![owing, back(86_120)], "TonnesReturned");
    forged(&all![owing, back(86_120).and(returned(1))], "TonnesReturned");
    forged(&all![owing, back(86_119).and(returned(0))], "postings");
}

/// Sells collateral at 43.10 yuan as the day's only trade. 21 t pay the whole claim of 900 yuan.
fn sale(tonnes: i64, forwarded: Option<Change>) -> Vec<Entry> {
    let trade =
        TradeLine { traded_at_ms: traded(SELLER, BUYER).traded_at_ms, ..pledges::sold(tonnes) };
    let (parties, left, fen, disposed) =
        (parties(), 100 - tonnes, 90_000.min(tonnes * 4_310), tonnes == 21);
    let sold = EventKind::PledgedSold { parties, date: date(OPEN_DAY), trade: 21, tonnes, left };
    let mut paid = vec![cash(SELLER, 102, -fen), pot(102, CashPot::Proceeds, fen)];
    if disposed {
        paid.extend(moved(SELLER, Pledged, Registered, left));
    }
    let mut day = delivered(trade, None);
    day[0] = settled(trade).and((EventKind::ProceedsPaid { parties, fen, disposed }, paid));
    day[0].events.insert(0, (sold, moved(SELLER, Pledged, Trading, tonnes)));
    day[0].events.extend(forwarded);
    if let EventKind::DayClosed { trades, tonnes, fen, trades_sha256: hash, .. } =
        &mut day[1].events[0].0
    {
        (*trades, *tonnes, *fen, *hash) = (0, 0, 0, trades_sha256(OPEN_DAY, &[]));
    }
    all![officers((pledges::enforce(), vec![])), day, objected(SELLER)]
}

fn sale_reversal(tonnes: i64, payers: &[Posting]) -> Entry {
    let given = [goods(BUYER, PendingIn, -tonnes), goods(SELLER, Registered, tonnes)];
    reversal([&given, payers, &[cash(BUYER, 102, tonnes * 4_310)]].concat())
}

fn restored(tonnes: i64, fen: i64) -> Change {
    (
        EventKind::PledgeRestored { parties: parties(), tonnes, fen },
        moved(SELLER, Registered, Pledged, tonnes),
    )
}

#[test]
fn a_reversed_sale_pledges_the_sold_and_the_released_collateral_again() {
    let sold = all![defaulted(), sale(21, None)];
    let back =
        || sale_reversal(21, &[cash(SELLER, 102, -510), pot(102, CashPot::Proceeds, -90_000)]);
    let pledge = &sound(&all![sold, back().and(restored(100, 90_000))]).pledges.all[0];
    assert_eq!((pledge.stage, pledge.tonnes, pledge.proceeds_fen), (Stage::Enforcing, 100, 0));
    assert_eq!(pledge.version, sound(&sold).pledges.all[0].version + 1);
    forged(&all![sold, back()], "PledgeRestored");
    forged(&all![sold, back().and(restored(21, 90_000))], "PledgeRestored");
    forged(&all![sold, back().and((restored(100, 90_000).0, vec![]))], "postings");
    forged(&all![sold, sale_reversal(21, &[cash(SELLER, 102, -90_510)])], "postings");
    forged(&all![sold, alone(OFFICER, restored(100, 90_000))], NO_CAUSE);
}

#[test]
fn a_released_pledge_secures_only_the_reversed_share() {
    let released = alone(BANK, (pledges::release(99, 0, ""), pledges::back(99)));
    let back = sale_reversal(1, &[pot(102, CashPot::Proceeds, -4_310)]).and(restored(1, 4_310));
    let pledge = &sound(&all![defaulted(), sale(1, None), released, back]).pledges.all[0];
    assert_eq!((pledge.tonnes, pledge.claim_fen, pledge.proceeds_fen), (1, 4_310, 0));
}

#[test]
fn an_insurer_refunds_its_share_and_a_later_takeover_prevents_the_reversal() {
    let (parties, insurer) = (parties(), NEW);
    let named =
        alone(A, (EventKind::InsurerNamed { parties, insurer, policy: document() }, vec![]));
    let insured = all![
        opened(crate::HolderKind::Institution),
        alone(OFFICER, deposit(NEW, 90_000)),
        pledged(),
        named,
        defaulted().split_off(pledged().len())
    ];
    let takeover = |fen: i64| {
        alone(
            "firm/6",
            (
                EventKind::ClaimTakenOver { parties, insurer, fen },
                vec![cash(NEW, 102, -fen), pot(102, CashPot::Proceeds, fen)],
            ),
        )
    };
    let from_bank = pot(102, CashPot::Proceeds, -4_310);
    let forwarded = (
        EventKind::ProceedsForwarded { parties, insurer, fen: 4_310 },
        vec![from_bank, cash(NEW, 102, 4_310)],
    );
    let back = |payer| sale_reversal(1, &[payer]).and(restored(1, 4_310));
    let sold = all![insured, takeover(90_000), sale(1, Some(forwarded))];
    sound(&all![sold, back(cash(NEW, 102, -4_310))]);
    forged(&all![sold, back(from_bank)], "postings");
    forged(&all![insured, sale(1, None), takeover(85_690), back(from_bank)], "was taken over");
}

#[test]
fn only_a_party_whose_fee_was_charged_gets_a_credit() {
    let before = all![delivered(traded(SELLER, BUYER), None), objected(BUYER), charged(2_584)];
    let back = || purchase_reversal(BUYER, PendingIn);
    let credited = || back().and(adjusted(BUYER, -2_584));
    let mut fees = sound_with_fee(&all![before, credited()]).fees;
    fees.adjust(BUYER, 3_000);
    assert_eq!([BUYER, SELLER].map(|account| fees.unpaid_fen(account, None, 0)), [416, 0]);
    forged_with_fee(&all![before, back()], "FeeCredit");
    forged_with_fee(&all![before, back().and(adjusted(BUYER, -2_585))], "FeeCredit");
    forged_with_fee(&all![before, credited().and(adjusted(SELLER, -2_584))], "Approval");
}
