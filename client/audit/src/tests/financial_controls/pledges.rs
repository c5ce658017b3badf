//! Ceilings of pledges, and the prices of margin calls.

use super::*;
use crate::ParameterName::MarginVolume;
use crate::TradeLine;
use crate::tests::account_lifecycle::stories::{pledge_offered, pledged};
use crate::tests::pledges::{default, offer, parties, taken};

/// The principal is 1,000 yuan.
fn ceiling(ceiling_fen: i64, document: &str) -> Change {
    let (parties, document) = (parties(), document.to_owned());
    (EventKind::PledgeCeilingSet { parties, ceiling_fen, document }, vec![])
}

fn claimed(fen: i64) -> Entry {
    alone(BANK, (default(fen), vec![])).later(200 * DAY_MS)
}

#[test]
fn an_offer_states_its_ceiling_and_a_day_to_cure() {
    let offered = pledge_offered().by_two(A, B);
    sound(&all![strict(), offered.clone().and(ceiling(100_000, ""))]);
    only_under_basic(&all![offered], "Ceiling");
    forged(&[offered.and(ceiling(99_999, ""))], "maximum secured amount of pledge 1");
    let hasty = alone(A, (offer(|terms| terms.cure_period_ms -= 1), taken(100))).by_two(A, B);
    only_under_basic(&[hasty.and(ceiling(100_000, ""))], "cure period");
}

#[test]
fn a_claim_is_bounded_by_the_ceiling_or_by_twice_the_principal() {
    let mut stated = pledged();
    stated[0] = pledge_offered().and(ceiling(120_000, ""));
    sound(&all![stated, claimed(120_000)]);
    forged(&all![stated, claimed(120_001)], "claim on pledge 1");

    sound(&all![pledged(), claimed(200_001)]);
    sound(&all![pledged(), strict(), claimed(200_000)]);
    forged(&all![pledged(), strict(), claimed(200_001)], "claim on pledge 1");

    let ruling = officers(ceiling(300_000, "ruling"));
    sound(&all![pledged(), strict(), ruling, claimed(300_000)]);
    forged(&all![stated, ruling], "expected 120000");
    forged(&all![pledged(), ruling.clone().by(OFFICER)], "Approval");
    forged(&all![pledged(), officers(ceiling(300_000, ""))], "whether the offer states");
}

#[test]
fn margin_calls_rest_on_enough_delivered_volume() {
    // The trade of 100 t is below the warning price of 40.00.
    let date = date(OPEN_DAY);
    let day = |least| {
        all![
            pledged(),
            strict(),
            row(2, MarginVolume, "", least),
            delivered(TradeLine { price_fen: 3_900, ..traded(SELLER, BUYER) }, None),
            plain(EventKind::StatementsIssued { date }),
        ]
    };
    let ended = || plain(EventKind::DayFinal { date });
    let priced = |fen| {
        ended().and((EventKind::MarginPricesSet { date, prices: vec![(cea(), fen)] }, vec![]))
    };
    let now_ms = story(12, &day("100")).last().expect("an event").event.ledger_time_ms;
    let (price_fen, cure_deadline_ms) = (3_900, now_ms + DAY_MS);
    let call = EventKind::MarginCalled { parties: parties(), price_fen, date, cure_deadline_ms };

    sound(&all![day("100"), priced(3_900).and((call, vec![]))]);
    forged(&all![day("100"), priced(3_900)], "Margin {");
    forged(&all![day("100"), priced(4_000)], "margin prices");
    forged(&all![day("100"), ended()], "MarginPrices");
    sound(&all![day("101"), ended()]);
    forged(&all![day("101"), priced(3_900)], "the finalization of a day");
}
