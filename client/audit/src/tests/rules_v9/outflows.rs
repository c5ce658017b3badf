//! Journals that are right under version 11 of the rules, and wrong under version 12.

use super::*;
use crate::PositionPart::{Pledged, Registered};
use crate::tests::account_lifecycle::stories::{pledge_offered, repo_offered, repo_opened};
use crate::tests::pledges;
use crate::{CashPot, RestrictionScope as Scope};

#[track_caller]
fn newly_wrong(entries: &[Entry], what: &str) {
    judged(&story(11, entries)).expect("right under version 11");
    forged_under(12, entries, what);
}

#[track_caller]
fn newly_right(entries: &[Entry], what: &str) {
    forged_under(11, entries, what);
    judged(&story(12, entries)).expect("right under version 12");
}

#[test]
fn an_offer_does_not_become_binding_under_a_restriction() {
    let (units, what) = (restricted(SELLER, Scope::Units), "restrictions of account 1");
    newly_wrong(&all![pledge_offered(), units, alone(BANK, (pledges::accept(), vec![]))], what);
    newly_wrong(&all![locks::offered_to(BUYER), units, locks::accepted()], what);
    newly_wrong(&[repo_offered(BUYER), restricted(SELLER, Scope::Cash), repo_opened()], what);
}

#[test]
fn a_province_does_not_sell_in_an_ordinary_trade() {
    newly_wrong(&[streamed(traded(POOR, BUYER))], "kind of account 3");
}

#[test]
fn a_fee_leaves_the_money_that_trades_need() {
    // The buyer has 37,062 yuan, and the trade costs 4,306 yuan.
    let purchase_and_fee = |fen: i64| {
        let postings = vec![cash(BUYER, 102, -fen), pot(102, CashPot::Fees, fen)];
        let fee = alone(OFFICER, (EventKind::FeeCharged { document: document() }, postings));
        [streamed(traded(SELLER, BUYER)), fee]
    };
    judged(&story(12, &purchase_and_fee(3_275_600))).expect("enough is left");
    newly_wrong(&purchase_and_fee(3_275_601), "has left for its undelivered trades");
}

#[test]
fn a_restricted_sellers_trade_fails_although_it_has_registered_allowances() {
    let results = vec![(21, TradeStatus::FailedForGoods)];
    let failure = plain(EventKind::HeldTradesTried { date: date(OPEN_DAY), results }).later(2);
    let sale = TradeLine { tonnes: 701, ..traded(LOADED, BUYER) };
    let held = delivered(sale, Some(TradeStatus::HeldForGoods));
    newly_right(&all![held, restricted(LOADED, Scope::Units), failure], "expected covered");
}

#[test]
fn an_officer_declines_a_pledge_without_a_court_order() {
    let offer = pledge_offered();
    let EventKind::PledgeProposed { tonnes, .. } = offer.events[0].0 else { panic!("no offer") };
    let declined = EventKind::PledgeDeclined { parties: pledges::parties() };
    let decline = alone(OFFICER, (declined, moved(SELLER, Pledged, Registered, tonnes)));
    newly_right(&[offer, decline], "required follow-up event");
}
