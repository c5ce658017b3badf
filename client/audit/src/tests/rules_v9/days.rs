//! Around a day: objections when it is final, a previous close, fees, earlier totals.

use super::*;
use crate::ParameterName::*;
use crate::{CashPot, EarlierTotals};

/// The next settlement day, with one trade like one of the open day.
fn on_monday(trade: TradeLine) -> Vec<Entry> {
    let (date, trade) =
        (date(MONDAY), TradeLine { traded_at_ms: trade.traded_at_ms + 3 * DAY_MS, ..trade });
    let mut settled = settled(trade);
    settled.events[0].0 = EventKind::TradesSettled {
        date,
        first: 1,
        count: 1,
        trades_sha256: trades_sha256(MONDAY, &[trade]),
    };
    let trades_sha256 = trades_sha256(MONDAY, &[]);
    let closes = vec![(code("CCER"), 4_306), (cea(), trade.price_fen), (code("CEA-2025"), 4_306)];
    vec![
        day_opened(MONDAY),
        settled,
        plain(EventKind::DayClosed { date, trades: 0, tonnes: 0, fen: 0, trades_sha256, closes }),
        plain(EventKind::DayCleared { date, clearing_sha256: clearing_sha256(MONDAY, &[trade]) }),
        plain(EventKind::ClearingConfirmed { date }),
        plain(EventKind::TradesDelivered { date, first: 1, count: 1, held: vec![] }),
        plain(EventKind::StatementsIssued { date }),
        plain(EventKind::DayFinal { date }),
    ]
}

#[test]
fn a_final_day_takes_objections_until_the_next_one_opens() {
    let date = date(OPEN_DAY);
    let raised = |account| plain(EventKind::ObjectionRaised { date, account, text: document() });
    let answered =
        plain(EventKind::ObjectionResolved { date, account: BUYER, resolution: document() });
    let both = all![raised(BUYER), answered];
    sound(&all![final_day(), both, both, both, day_opened(MONDAY)]);
    forged_under(8, &all![final_day(), both], "all settlement days are finalized");
    forged(&all![final_day(), both, both, both, both], "objections of account 2: expected 1 to 3");
    forged(&all![final_day(), raised(BUYER), raised(BUYER)], "at most one unresolved objection");
    forged(
        &all![final_day(), raised(BUYER), day_opened(MONDAY)],
        "number of unresolved objections",
    );
    forged(&all![final_day(), raised(POOR)], "an account that traded on that day");
    forged(&all![final_day(), answered], "is unresolved");
    forged(
        &all![final_day(), day_opened(MONDAY), both],
        "the only settlement day that is not finalized",
    );
}

#[test]
fn a_previous_close_is_set_after_a_gap_and_moves_the_limits() {
    let set = |day, instrument| {
        let what = EventKind::PreviousCloseSet {
            date: date(day),
            instrument,
            price_fen: 9_000,
            document: document(),
        };
        officers((what, vec![]))
    };
    let new = code("CEA-2025");
    let at =
        |price_fen| streamed(TradeLine { instrument: new, price_fen, ..traded(SELLER, BUYER) });
    sound(&[set(OPEN_DAY, new).by_two(EXCHANGE, OFFICER), at(9_900)]);
    forged(&[set(OPEN_DAY, new), at(4_306)], "8100 to 9900");
    forged(&[at(4_306), set(OPEN_DAY, new)], "resumes trading after a gap");
    forged(&[set(OPEN_DAY, cea())], "resumes trading after a gap");
    forged(
        &all![final_day(), day_opened(MONDAY), set(MONDAY, cea())],
        "resumes trading after a gap",
    );
    sound(&all![final_day(), day_opened(MONDAY + 1), set(MONDAY + 1, cea())]);
    forged(&[set(OPEN_DAY, new).by(OFFICER)], "ApprovalForExchange");
    forged(&all![cleared(traded(SELLER, BUYER)), set(OPEN_DAY, new)], "expected OPEN");
}

#[test]
fn trading_fees_are_each_days_share_once_and_two_officers_pay_them_out() {
    let charged = |through, fen: i64| {
        let lines = vec![cash(BUYER, 102, -fen), pot(102, CashPot::Fees, fen)];
        let what = EventKind::TradingFeesCharged { account: BUYER, through: date(through), fen };
        alone(OFFICER, (what, if fen == 0 { vec![] } else { lines }))
    };
    // 0.25 % of 4,306 yuan are 1,076.5 fen; Friday had no fee.
    let rate = officers(set(1, TradingFee, "", "0.25", MONDAY));
    let days = all![rate, final_day(), on_monday(traded(SELLER, BUYER))];
    let paid = all![days, charged(OPEN_DAY, 0), charged(MONDAY, 1_077)];
    forged(&all![days, charged(MONDAY, 1_076)], "expected 1077");
    forged(&all![paid, charged(MONDAY, 0)], "fees for days after 2021-12-20");
    forged(&all![days, charged(MONDAY, 1_077).by("firm/2")], "expected the registry");
    forged(&[charged(OPEN_DAY, 0)], "is a finalized settlement day");
    let mut other = charged(MONDAY, 1_077);
    other.events[0].1[0] = cash(POOR, 102, -1_077);
    forged(&all![days, other], "payer of trading fees");

    let out = |from| {
        let lines = vec![pot(102, from, -1_000), pot(102, CashPot::Withdrawn, 1_000)];
        officers((EventKind::PaidOut { document: document() }, lines))
    };
    assert_eq!(sound(&all![paid, out(CashPot::Fees)]).books.banks[&102].pot(CashPot::Fees), 77);
    forged(&all![paid, out(CashPot::Fees).by(MAKER)], "Approval");
    forged(&all![paid, out(CashPot::Suspense)], "postings that a PaidOut event requires");
}

#[test]
fn earlier_totals_end_before_the_first_day() {
    let through = |day| {
        let (listed, block, auction) = ((10, 43_000), (0, 0), (0, 0));
        let totals = EarlierTotals {
            instrument: cea(),
            through: date(day),
            listed,
            block,
            auction,
            document: document(),
        };
        officers((EventKind::EarlierTotalsSet { totals }, vec![]))
    };
    sound(&[through(DAY - 1)]);
    forged(&[through(DAY)], "a day before 2021-12-16");
    forged(&[through(DAY - 1).by(OFFICER)], "Approval");
}

#[test]
fn new_parameters_have_their_values_and_days() {
    let set = |name, value| [officers(set(1, name, "", value, MONDAY))];
    for (name, good, bad) in [
        (BuyerDeadline, "10080", "10081"),
        (BuyerCover, "fees,reserve", "registered"),
        (SellerCover, "none", "reserve,reserve"),
        (TradingFee, "10", "10.01"),
        (IndexWeights, "2024=40.5,2025=59.5", "2024=40,2025=59"),
        (IndexWeights, "none", "2025=60,2024=40"),
        (MinimumGroup, "3", "2"),
    ] {
        sound(&set(name, good));
        forged(&set(name, bad), "value of");
    }
    forged(&[row(1, TradingFee, "", "1")], "effective date of trading-fee");
    forged(&set(CarryOverCutOff, "2025-12-31"), "scope of");
    forged(&set(ReserveAccount, "1"), "kind of account 1");
    forged_under(8, &set(MustCover, "on"), "whether version 9");
}
