//! The further rules of `strict`.

use super::*;
use crate::PositionPart::Pledged;
use crate::tests::account_lifecycle::stories::pledged;
use crate::tests::financial_controls::issuance;
use crate::tests::pledges;
use crate::{FreezeTarget, TradeWay};

/// Asserts that `last` is a finding only under `strict` in version 13.
#[track_caller]
fn refused_under_strict(before: &[Entry], last: &Entry, what: &str) {
    sound(&all![before.to_vec(), last.clone()]);
    let entries = all![before.to_vec(), strict(), last.clone()];
    judged(&story(12, &entries)).expect("version 12 allows it");
    forged(&entries, what);
}

#[test]
fn an_immediate_trade_spares_accepted_trades() {
    let trade = |number, tonnes, buyer| TradeLine { number, tonnes, ..traded(SELLER, buyer) };
    let second = |trade| {
        let mut entry = settled(trade);
        if let EventKind::TradesSettled { first, .. } = &mut entry.events[0].0 {
            *first = 2;
        }
        entry
    };
    // The seller has 600 t for trading, and `POOR` can pay for 16 t.
    for (buyer, accepted, free) in [(BUYER, 500, 100), (POOR, 10, 6)] {
        let before = [streamed(trade(21, accepted, buyer))];
        sound(&all![before.to_vec(), strict(), second(trade(22, free, buyer))]);
        refused_under_strict(
            &before,
            &second(trade(22, free + 1, buyer)),
            "its undelivered trades",
        );
    }
}

#[test]
fn an_enforced_sale_is_not_below_the_block_band() {
    let entries = all![strict()];
    let (auditor, steps) = (sound(&entries), story(13, &entries));
    let event = &steps.last().expect("an event").event;
    let check = |price_fen, is_enforced| {
        let traded_at_ms = date(OPEN_DAY).midnight_ms() + HOUR_MS;
        let way = TradeWay::Auction;
        let trade = TradeLine { way, price_fen, traded_at_ms, ..pledges::sold(1) };
        auditor.check_immediate_trades(event, &[trade], is_enforced).is_ok()
    };
    // The previous close is 43.10.
    assert_eq!([check(3_017, true), check(3_016, true), check(3_016, false)], [true, false, true]);
}

#[test]
fn an_officer_needs_an_order_or_a_freeze_to_decline_an_accepted_pledge() {
    let (offered, accepted) = (pledged()[..1].to_vec(), pledged()[..2].to_vec());
    let what = EventKind::PledgeDeclined { parties: pledges::parties() };
    let refusal = officers((what, moved(SELLER, Pledged, Registered, 100)));
    refused_under_strict(&accepted, &refusal.clone().by(OFFICER), "ApprovalOrFreeze");
    sound(&all![offered, strict(), refusal.clone().by(OFFICER)]);
    sound(&all![accepted, strict(), refusal.clone().by(BANK)]);
    sound(&all![accepted, strict(), refusal]);
    sound(&all![accepted, refusal]);

    let (account, court) = (SELLER, "court".to_owned());
    let target = FreezeTarget::Tonnes { account, instrument: cea(), tonnes: 1 };
    let what = EventKind::Frozen {
        freeze: 1,
        target,
        account,
        court,
        document: document(),
        stayed: vec![],
    };
    let freeze = (what, moved(SELLER, Registered, crate::PositionPart::Frozen, 1));
    sound(&all![accepted, strict(), refusal.and(freeze)]);
}

#[test]
fn an_import_brings_no_money() {
    let import = |postings| {
        let (accounts_sha256, document) = ([1; 32], document());
        officers((
            EventKind::AccountsLoaded { first: 6, count: 1, accounts_sha256, document },
            postings,
        ))
    };
    sound(&[strict(), import(vec![goods(6, Registered, 5), issued(-5)])]);
    let with_money = import(vec![cash(6, 102, 5), pot(102, CashPot::Deposited, -5)]);
    refused_under_strict(&[], &with_money, "include cash balances");
}

#[test]
fn a_document_stays_in_use_until_all_its_issuances_are_reversed() {
    let twice = all![issuance(10, "no 7"), issuance(10, "no 7")];
    let reversal = |version, nth| {
        let steps = story(version, &twice);
        let mut issuances = steps.iter().rev().filter(|step| step.event.what.name() == "Issued");
        let reversed = issuances.nth(nth).expect("an issuance").event.number;
        let postings = vec![goods(SELLER, Registered, -10), issued(10)];
        officers((EventKind::Reversed { reversed, document: document() }, postings))
    };
    let again = all![strict(), issuance(20, "no 7")];
    forged(&all![twice, reversal(13, 0), again], "earlier event with this document");
    sound(&all![twice, reversal(13, 1), reversal(13, 0), again]);
    judged(&story(12, &all![twice, reversal(12, 0), again])).expect("version 12 frees it");
}
