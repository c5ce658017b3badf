//! Pledges, locks and repos.

use super::journal::*;
use crate::exceptions::Kind;
use crate::{
    Authority, CarryOverLimit, EventKind as E, FreePart, Instrument, LockParties, ParameterName,
    PledgeParties, PledgeTerms, RepoTerms, RestrictionScope, Sector, Shortage,
};

const PARTIES: PledgeParties = PledgeParties { pledge: 1, pledgor: 1, pledgee: 102 };

/// Offers 100 t, which are worth 800,000 fen.
fn pledged(principal_fen: i64) -> Journal {
    let terms = PledgeTerms {
        contract: String::new(),
        principal_fen,
        maturity: date(20_270_101),
        reference_price_fen: CLOSE_FEN,
        reference_date: date(WEDNESDAY),
        loan_to_value_bp: 5_000,
        warning_price_fen: 6_000,
        disposal_price_fen: 5_000,
        cure_period_ms: 1,
    };
    let (instrument, from) = (cea(), FreePart::Registered);
    let offer = E::PledgeProposed {
        pledge: 1,
        pledgor: 1,
        pledgee: 102,
        instrument,
        tonnes: 100,
        from,
        terms,
        expires_at_ms: 0,
    };
    let mut journal = Journal::new();
    journal.post("firm/1", offer, vec![goods(1, -100), goods(1, 100)]);
    journal
}

#[test]
fn a_loan_below_a_tenth_of_its_collateral_is_listed() {
    assert_eq!(pledged(79_999).listed(), ["excessive_collateral 79999 fen 100 t"]);
    assert_eq!(pledged(80_000).listed(), NOTHING);
}

#[test]
fn a_claim_is_excessive_above_one_and_a_half_times_the_principal() {
    for (claim_fen, expected) in
        [(300_000, "pledge_default 300000 fen"), (300_001, "excessive_claim 300001 fen")]
    {
        let default = E::PledgeDefaulted { parties: PARTIES, claim_fen, evidence_sha256: [0; 32] };
        assert_eq!(pledged(200_000).on(WEDNESDAY + 1).add(BANK, default).listed(), [expected]);
    }
}

#[test]
fn a_corrected_claim_is_listed_as_a_correction_with_the_previous_claim() {
    let (parties, evidence_sha256) = (PARTIES, [0; 32]);
    let mut journal = pledged(200_000);
    journal.add(BANK, E::PledgeDefaulted { parties, claim_fen: 20, evidence_sha256 });
    journal
        .on(WEDNESDAY + 1)
        .add(BANK, E::ClaimCorrected { parties, claim_fen: 200_000, evidence_sha256 });
    assert_eq!(journal.listed(), ["reversal 200000 fen"]);
    assert!(journal.only(Kind::Reversal).description.contains("from 0.20 to 2000.00 yuan"));
}

#[test]
fn a_claim_is_compared_with_the_principal_after_sales_and_their_reversals() {
    let (parties, evidence_sha256) = (PARTIES, [0; 32]);
    let mut journal = pledged(200_000);
    journal.add(BANK, E::ProceedsPaid { parties, fen: 50_000, disposed: false });
    journal.add(BANK, E::PledgeDefaulted { parties, claim_fen: 20, evidence_sha256 });
    journal.add(BANK, E::ProceedsPaid { parties, fen: 20, disposed: true });
    journal.add(BANK, E::PledgeRestored { parties, tonnes: 1, fen: 20 });
    journal
        .on(WEDNESDAY + 1)
        .add(BANK, E::ClaimCorrected { parties, claim_fen: 150_000, evidence_sha256 });
    assert!(journal.only(Kind::Reversal).description.ends_with("principal is 1500.00 yuan"));
}

#[test]
fn collateral_is_listed_when_its_owner_may_not_move_allowances() {
    use RestrictionScope::{All, Cash, Units};
    let lock = LockParties { lock: 1, holder: 1, house: 5 };
    for (scope, expected) in [(All, 2), (Units, 2), (Cash, 0)] {
        let (by, (reason, document)) = (Authority::Registry, Default::default());
        let mut journal = Journal::new();
        journal.by_two(E::AccountRestricted { account: 1, by, scope, reason, document }, vec![]);
        journal.add(BANK, E::PledgeAccepted { parties: PARTIES });
        journal.add("clearing/5", E::LockAccepted { parties: lock });
        assert_eq!(journal.listed(), vec!["restricted_outflow"; expected], "{scope}");

        let lifted = E::RestrictionLifted { account: 1, restriction: 5, document: String::new() };
        journal.by_two(lifted, vec![]).on(WEDNESDAY + 1);
        assert_eq!(journal.add(BANK, E::PledgeAccepted { parties: PARTIES }).listed(), NOTHING);
    }
}

/// Opens an ordinary repo of 10 t after a change to its terms.
fn repo(change: impl FnOnce(&mut RepoTerms)) -> Journal {
    let mut terms = RepoTerms {
        seller: 1,
        buyer: 2,
        seller_bank: 102,
        buyer_bank: 102,
        instrument: cea(),
        tonnes: 10,
        opening_price_fen: CLOSE_FEN,
        return_price_fen: 8_100,
        return_date: date(20_261_231),
        grace_ms: 86_400_000,
    };
    change(&mut terms);
    let mut journal = Journal::new();
    journal.add("firm/1", E::RepoProposed { repo: 1, terms, expires_at_ms: 0 });
    journal.add("firm/2", E::RepoOpened { repo: 1, seller: 1, buyer: 2 });
    journal
}

#[test]
fn each_unusual_term_of_a_repo_is_listed_when_it_opens() {
    assert_eq!(repo(|_| {}).listed(), NOTHING);
    let cases = [
        (repo(|terms| terms.opening_price_fen = 1), "repo_far_from_close 10 fen 10 t"),
        (repo(|terms| terms.return_price_fen = 9_601), "repo_far_from_close 80000 fen 10 t"),
        (repo(|terms| terms.seller_bank = 103), "repo_between_banks 80000 fen 10 t"),
        (repo(|terms| terms.return_date = date(20_270_101)), "repo_across_cut_off 80000 fen 10 t"),
        (
            repo(|terms| terms.return_date = date(20_261_018)),
            "repo_due_on_closed_day 80000 fen 10 t",
        ),
    ];
    for (journal, expected) in cases {
        assert_eq!(journal.listed(), [expected]);
    }
}

#[test]
fn the_end_of_a_repo_is_listed_with_the_return_price() {
    let (seller, buyer) = (1, 2);
    let mut costly = repo(|terms| terms.return_price_fen = 4_000_000);
    costly.on(WEDNESDAY + 1).add("firm/2", E::RepoReturned { repo: 1, seller, buyer });
    assert_eq!(costly.listed(), ["repo_far_from_close 40000000 fen 10 t"]);
    let failed = E::RepoFailed { repo: 1, seller, buyer, reason: Shortage::Goods };
    assert_eq!(repo(|_| {}).add("node/11", failed).listed(), ["failed_repo 81000 fen 10 t"]);
}

#[test]
fn a_cut_off_that_is_set_after_a_repo_opened_is_found_when_the_limit_is_fixed() {
    let limit = |account| CarryOverLimit {
        account,
        sector: Sector::Power,
        held_tonnes: 10,
        net_sold_tonnes: 0,
        taken_over: false,
        own_deadline: None,
        instrument: Instrument::from_text("CEA-2026").expect("an instrument"),
        sold_from: date(20_250_101),
        cut_off: date(WEDNESDAY),
        limit_tonnes: 10,
        document: String::new(),
    };
    let mut journal = repo(|_| {});
    journal.set(ParameterName::CarryOverCutOff, Some(2026), "2026-10-14").on(WEDNESDAY + 1);
    journal.add("firm/2", E::RepoReturned { repo: 1, seller: 1, buyer: 2 });
    journal.add(CHECKER, E::CarryOverLimitFixed { limit: limit(2) });
    journal.add(CHECKER, E::CarryOverLimitFixed { limit: limit(1) }).in_same_entry().approve();
    assert_eq!(journal.listed(), ["repo_across_cut_off 10 t"]);
    assert_eq!(journal.only(Kind::RepoAcrossCutOff).checker.as_deref(), Some(CHECKER));
}
