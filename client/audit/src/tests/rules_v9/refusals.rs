//! What was right under version 8 of the rules, and is refused since.

use super::*;
use crate::PositionPart::{Registered, Trading};
use crate::tests::account_lifecycle::stories::{
    defaulted, paid, pledge_offered, pledged, repo_offered, repo_opened,
};
use crate::tests::pledges;

#[track_caller]
fn refused(entries: &[Entry], what: &str) {
    judged(&story(8, entries)).expect("right before");
    forged(entries, what);
}

#[test]
fn what_must_be_delivered_stays() {
    let moved =
        |tonnes| alone(A, (EventKind::HoldingMoved {}, moved(SELLER, Trading, Registered, tonnes)));
    let sale = |tonnes| streamed(TradeLine { tonnes, ..traded(SELLER, BUYER) });
    sound(&[sale(100), moved(500)]);
    refused(&[sale(100), moved(501)], "has left for its undelivered trades");
    refused(
        &[sale(591), repo_offered(BUYER), repo_opened()],
        "account 1 has left for its undelivered trades",
    );
    let owed = streamed(TradeLine { tonnes: 23, ..traded(BUYER, SELLER) });
    sound(&all![defaulted(), owed, paid(962, 89_038)]);
    refused(&all![defaulted(), owed, paid(963, 89_037)], "has left for its undelivered trades");
    // It has 17,244 yuan at this bank.
    let purchase = || streamed(TradeLine { buyer_bank: 103, ..traded(BUYER, SELLER) });
    sound(&[purchase(), withdrawn(1, 1_293_800)]);
    refused(&[purchase(), withdrawn(1, 1_293_801)], "has left for its undelivered trades");
}

#[test]
fn no_pledge_or_repo_outlasts_its_vintage() {
    let accepted = || alone(BANK, (pledges::accept(), vec![]));
    sound(&[pledge_offered(), plain(usable_until(20_220_630)), accepted()]);
    refused(&[pledge_offered(), plain(usable_until(20_220_629)), accepted()], "last usable day");
    sound(&[plain(usable_until(OPEN_DAY)), repo_offered(BUYER), repo_opened()]);
    refused(&[plain(usable_until(DAY)), repo_offered(BUYER)], "last usable day");
    refused(&[repo_offered(BUYER), plain(usable_until(DAY)), repo_opened()], "last usable day");
}

#[test]
fn a_close_that_may_not_stand_neither_begins_nor_ends_a_pledge() {
    let accepted = alone(BANK, (pledges::accept(), vec![]));
    let day = cleared(traded(SELLER, BUYER));
    sound(&all![pledge_offered(), day, accepted]);
    refused(&all![pledge_offered(), day, disputed(), accepted], "last close is disputed");

    let mut fall = cleared(TradeLine { price_fen: 3_900, ..traded(SELLER, BUYER) });
    let now_ms = story(9, &[]).last().expect("a life").event.ledger_time_ms;
    let (parties, date, cure_deadline_ms) =
        (pledges::parties(), date(OPEN_DAY), now_ms + 24 * HOUR_MS);
    fall[1].events.push((
        EventKind::MarginCalled { parties, price_fen: 3_900, date, cure_deadline_ms },
        vec![],
    ));
    let default = |days| alone(BANK, (pledges::default(90_000), vec![])).later(days * DAY_MS);
    refused(&all![pledged(), fall, default(1)], "close that a default is based on");
    sound(&all![pledged(), fall, plain(EventKind::ClearingConfirmed { date }), default(1)]);
    sound(&all![pledged(), fall, default(200)]);
}

#[test]
fn neither_2019_nor_reductions_beside_the_bridge_are_made_here() {
    refused(&[alone(OFFICER, registered("CEA-2019"))], "includes the 2019 vintage");
    let lines = vec![
        part(SELLER, code("CCER"), Registered, 1),
        goods_pot(code("CCER"), crate::GoodsPot::Issued, -1),
    ];
    let issued = officers((EventKind::Issued { document: document() }, lines));
    sound(&all![issued]);
    forged(
        &[row(1, ParameterName::CcerBridge, "", "on"), issued],
        "while the CCER bridge is switched on",
    );
}
