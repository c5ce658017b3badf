//! An insurer pays the whole claim, and then takes the pledgee's place.

use super::*;
use crate::tests::account_lifecycle::stories::{defaulted, paid, pledged};
use crate::tests::pledges::{self, back, parties, release};
use crate::{CashPot, HolderKind, PositionPart, RestrictionScope};

const INSURER: &str = "firm/6-a";

fn named(insurer: u64) -> Entry {
    alone(A, plain(E::InsurerNamed { parties: parties(), insurer, policy: "P-1".into() }))
}

fn removed() -> Entry {
    alone(BANK, plain(E::InsurerRemoved { parties: parties(), insurer: NEW }))
}

/// The bank claims 900 yuan, which is all that the insurer has.
fn insured_default() -> Vec<Entry> {
    let default = defaulted().split_off(pledged().len());
    let funded = alone(OFFICER, deposit(NEW, 90_000));
    all![opened(HolderKind::Institution), funded, pledged(), named(NEW), default]
}

fn takeover(insurer: u64, payer: u64, fen: i64) -> Entry {
    let postings = vec![cash(payer, 102, -fen), pot(102, CashPot::Proceeds, fen)];
    alone(INSURER, (E::ClaimTakenOver { parties: parties(), insurer, fen }, postings))
}

fn taken_over() -> Entry {
    takeover(NEW, NEW, 90_000)
}

fn forwarded(receiver: u64, fen: i64) -> Change {
    let postings = vec![pot(102, CashPot::Proceeds, -fen), cash(receiver, 102, fen)];
    (E::ProceedsForwarded { parties: parties(), insurer: NEW, fen }, postings)
}

fn waived() -> Entry {
    alone(INSURER, (release(100, 0, ""), back(100)))
}

#[test]
fn the_pledgor_names_an_institution_and_the_bank_removes_it() {
    let before = all![opened(HolderKind::Institution), pledged()];
    sound(&all![before, named(NEW), removed(), named(2)]);
    forged(&all![before, named(NEW).by(BANK)], "expected firm/1");
    forged(&all![before, named(POOR)], "kind of account 3");
    forged(&all![before, named(NEW), named(2)], "insurer of pledge 1");
    forged(&all![before, named(NEW), removed().by(A)], "acting party");
    forged(&all![before, removed()], "insurer of pledge 1");
    forged(&all![defaulted(), named(2)], "state of pledge 1");
    forged(&all![before, named(NEW), taken_over()], "state of pledge 1");
}

#[test]
fn the_insurer_pays_exactly_the_claim_from_its_own_money() {
    let before = insured_default();
    sound(&all![before, paid(1, 89_999), takeover(NEW, NEW, 89_999)]);
    sound(&all![before, limited(NEW, Some((0, 89_999))), taken_over().by_two("firm/6-b", INSURER)]);
    let cases = [
        (all![takeover(NEW, NEW, 89_999)], "claim that the insurer pays"),
        (all![takeover(NEW, SELLER, 90_000)], "postings"),
        (all![takeover(2, 2, 90_000).by("firm/2")], "insurer of pledge 1"),
        (all![taken_over().by(BANK)], "expected firm/6"),
        (all![removed(), taken_over()], "insurer of pledge 1"),
        (all![taken_over(), taken_over()], "was taken over"),
        (all![taken_over(), removed()], "was taken over"),
        (all![frozen(NEW), taken_over()], "account 6 is frozen"),
        (all![restricted(NEW, RestrictionScope::Cash), taken_over()], "restrictions of account 6"),
        (all![limited(NEW, Some((0, 89_999))), taken_over()], "SecondPerson"),
        (all![taken_over(), closed(NEW)], "the claim of an open pledge"),
    ];
    for (entries, what) in cases {
        forged(&all![before, entries], what);
    }
}

#[test]
fn later_payments_go_to_the_insurer() {
    let before = all![insured_default(), taken_over()];
    let last = paid(89_500, 0).and(forwarded(NEW, 89_500)).and((release(100, 0, ""), back(100)));
    sound(&all![before, paid(500, 89_500).and(forwarded(NEW, 500)), last]);
    forged(&all![before, paid(500, 89_500)], "ProceedsForwarded");
    forged(&all![before, paid(500, 89_500).and(forwarded(NEW, 499))], "ProceedsForwarded");
    forged(&all![before, paid(500, 89_500).and(forwarded(SELLER, 500))], "postings");
    forged(&all![before, alone(INSURER, forwarded(NEW, 500))], "cause of the event");
    forged(
        &all![insured_default(), paid(500, 89_500).and(forwarded(NEW, 500))],
        "cause of the event",
    );
}

#[test]
fn the_proceeds_of_a_sale_go_to_the_insurer() {
    let trade = crate::TradeLine {
        traded_at_ms: date(OPEN_DAY).midnight_ms() + 36_000_000,
        ..pledges::sold(1)
    };
    let (parties, date) = (parties(), date(OPEN_DAY));
    let sold = E::PledgedSold { parties, date, trade: trade.number, tonnes: 1, left: 99 };
    let mut sale = settled(trade);
    sale.events.insert(0, (sold, moved(SELLER, PositionPart::Pledged, PositionPart::Trading, 1)));
    let postings = vec![cash(SELLER, 102, -4_310), pot(102, CashPot::Proceeds, 4_310)];
    let sale = sale.and((E::ProceedsPaid { parties, fen: 4_310, disposed: false }, postings));
    let before = all![insured_default(), taken_over(), officers(plain(pledges::enforce()))];
    forged(&all![before, sale], "ProceedsForwarded");
    sound(&all![before, sale.and(forwarded(NEW, 4_310))]);
}

#[test]
fn after_a_takeover_only_the_insurer_releases_the_collateral() {
    let before = all![insured_default(), taken_over()];
    sound(&all![before, waived(), closed(NEW)]);
    sound(&all![before, officers((release(100, 0, "order"), back(100)))]);
    sound(&all![before, limited(NEW, Some((0, 89_999))), waived().by_two("firm/6-b", INSURER)]);
    forged(&all![insured_default(), waived()], "acting party");
    let cases = [
        (all![waived().by(BANK)], "acting party"),
        (all![alone(INSURER, (release(1, 99, ""), back(1)))], "remains pledged"),
        (all![frozen(NEW), waived()], "account 6 is frozen"),
        (all![restricted(NEW, RestrictionScope::Cash), waived()], "restrictions of account 6"),
        (all![limited(NEW, Some((0, 89_999))), waived()], "SecondPerson"),
    ];
    for (entries, what) in cases {
        forged(&all![before, entries], what);
    }
}
