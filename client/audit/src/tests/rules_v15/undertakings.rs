//! An undertaking becomes an offer only after an allocation, and only on its own terms.

use super::*;
use crate::tests::pledges::{self, parties};
use crate::{HolderKind, PledgeTerms, RestrictionScope, UndertakingTerms};

const FOLLOW_UP: &str = "required follow-up event";

fn terms() -> UndertakingTerms {
    UndertakingTerms {
        bank: 102,
        instrument: cea(),
        tonnes: 100,
        contract: "ICBC-2021-77".into(),
        principal_fen: 100_000,
        ceiling_fen: 120_000,
        maturity: date(20_220_630),
        loan_to_value_bp: 5_000,
        warning_bp: 9_001,
        disposal_bp: 8_000,
        cure_period_ms: DAY_MS,
    }
}

fn made_by(account: u64, terms: UndertakingTerms) -> Entry {
    alone(A, plain(E::UndertakingMade { account, terms }))
}

pub(in crate::tests) fn made() -> Entry {
    made_by(SELLER, terms())
}

fn allocation() -> Entry {
    officers(pre_allocated(1, 300))
}

/// The last close is 43.10 yuan, and 90.01 % of it are 38.794 yuan.
fn fulfilled(undertaking: u64, change: fn(&mut PledgeTerms), ceiling_fen: i64) -> Entry {
    let mut offer = pledges::offer(|terms| {
        (terms.warning_price_fen, terms.disposal_price_fen) = (3_879, 3_448);
        change(terms);
    });
    if let E::PledgeProposed { expires_at_ms, .. } = &mut offer {
        *expires_at_ms = last_event(&story(15, &[])).ledger_time_ms + 30 * DAY_MS;
    }
    let ceiling = E::PledgeCeilingSet { parties: parties(), ceiling_fen, document: String::new() };
    let what = E::UndertakingFulfilled { undertaking, account: SELLER, bank: 102, pledge: 1 };
    alone(LEADER, plain(what)).and((offer, pledges::taken(100))).and(plain(ceiling))
}

fn offered(undertaking: u64) -> Entry {
    fulfilled(undertaking, |_| {}, 120_000)
}

#[test]
fn the_offer_follows_an_allocation_and_has_the_undertaken_terms() {
    let (number, due) = (next_event(&[]), all![made(), allocation()]);
    sound(&all![due, offered(number)]);
    forged(&all![due, fulfilled(number, |it| it.warning_price_fen += 1, 120_000)], FOLLOW_UP);
    forged(&all![due, fulfilled(number, |it| it.principal_fen += 1, 120_000)], FOLLOW_UP);
    forged(&all![due, fulfilled(number, |_| {}, 120_001)], FOLLOW_UP);
    let mut without_offer = offered(number);
    without_offer.events.truncate(1);
    forged(&all![due, without_offer], FOLLOW_UP);
    let mut without_undertaking = offered(number);
    without_undertaking.events.remove(0);
    forged(&all![due, without_undertaking], "acting party");

    forged(&all![due, offered(number).by(BANK)], "the node");
    forged(&all![due, offered(number), offered(number)], "an open undertaking");
    forged(&all![due, frozen(SELLER), offered(number)], "account 1 is frozen");
    forged(&all![made(), offered(number)], "allocated after the undertaking");
    let too_late = all![allocation(), made(), offered(next_event(&[allocation()]))];
    forged(&too_late, "allocated after the undertaking");
}

#[test]
fn the_undertaking_and_not_its_offer_needs_the_second_person() {
    let before = all![strict(), limited(SELLER, Some((99, 0)))];
    forged(&all![before, made()], "SecondPerson");
    let number = next_event(&before) + 1;
    sound(&all![before, made().by_two(B, A), allocation(), offered(number)]);
}

#[test]
fn a_party_or_the_maturity_date_ends_an_undertaking() {
    let (undertaking, account) = (next_event(&[]), SELLER);
    let ended =
        |actor| alone(actor, plain(E::UndertakingEnded { undertaking, account, bank: 102 }));
    for end in [ended(A), ended(BANK), ended(LEADER).later(196 * DAY_MS)] {
        sound(&all![made(), end]);
    }
    forged(&all![made(), ended(LEADER).later(195 * DAY_MS)], "maturity date");
    forged(&all![made(), ended("bank/103")], "actor");
    forged(&all![made(), ended(A), allocation(), offered(undertaking)], "an open undertaking");

    let reason = "PRICE_STALE".into();
    let postponed = alone(LEADER, plain(E::UndertakingPostponed { undertaking, account, reason }));
    sound(&all![made(), allocation(), postponed, offered(undertaking)]);
    forged(&all![made(), postponed], "allocated after the undertaking");
}

#[test]
fn an_undertaking_passes_the_outflow_conditions_and_blocks_the_closure() {
    let (account, instrument, document) = (SELLER, cea(), DOCUMENT.into());
    let recall = officers(plain(E::PendingRecallSet { account, instrument, tonnes: 1, document }));
    forged(&all![recall, made()], "has a pending recall");
    forged(&all![frozen(SELLER), made()], "account 1 is frozen");
    forged(&all![restricted(SELLER, RestrictionScope::Units), made()], "restrictions of account 1");
    forged(&[made().by(OFFICER)], "expected firm/1");
    forged(&[made_by(SELLER, UndertakingTerms { disposal_bp: 9_002, ..terms() })], "their ranges");
    let ended = file(Step::FinalAllocation, row(0), vec![finalized(0)]).after(&[]);
    forged(&all![ended, made()], "its final allocation");
    forged(&vec![made(); 17], "number of open undertakings");

    let empty = all![opened(HolderKind::Emitter), alone(OFFICER, assigned(NEW, HUBEI))];
    forged(&all![empty, made_by(NEW, terms()).by("firm/6"), closed(NEW)], "an open undertaking");
}
