//! A pending recall blocks outflows until recalls have collected it.

use super::*;
use crate::TradeStatus::{Delivered, FailedForGoods};
use crate::TransferCause::{Court, Succession};
use crate::tests::account_lifecycle::stories::{
    cancelled, pledge_offered, pledged, repo_offered, repo_opened, surrendered, transfer,
};
use crate::tests::compliance::recalled;
use crate::tests::rules_v9::defaults::{covered, late, result, undelivered};
use crate::tests::rules_v9::locks;
use crate::tests::{help, pledges};

const BLOCKED: &str = "has a pending recall";

fn to_trading(tonnes: i64) -> Entry {
    alone(A, (EventKind::HoldingMoved {}, moved(SELLER, Registered, Trading, tonnes)))
}

fn claim_on(account: u64) -> Vec<Entry> {
    all![alone(OFFICER, assigned(account, HUBEI)), pending_recall(account, 1)]
}

#[test]
fn two_officers_set_a_claim_on_a_firm_that_has_a_province() {
    sound(&[pending_recall(SELLER, 5), pending_recall(SELLER, 0), to_trading(1)]);
    forged(&[pending_recall(SELLER, 5).by(OFFICER)], "Approval");
    forged(&[pending_recall(SELLER, -1)], "still to be recalled");
    forged(&[pending_recall(LOADED, 5)], "province of account 4");
    forged_under(12, &[pending_recall(SELLER, 5)], "version 13");
}

#[test]
fn recalls_reduce_the_claim() {
    let after = |tonnes| [pending_recall(SELLER, 5), officers(recalled(1, tonnes)), to_trading(1)];
    sound(&after(5));
    sound(&after(6));
    forged(&after(4), BLOCKED);
}

#[test]
fn a_claim_blocks_the_outflows_of_its_column() {
    let claim = pending_recall(SELLER, 5);
    let (accepted, activated) = (pledged()[1].clone(), pledged()[2].clone());
    let cases = [
        (vec![], to_trading(1)),
        (vec![], repo_offered(BUYER)),
        (vec![repo_offered(BUYER)], repo_opened()),
        (vec![], pledge_offered()),
        (vec![pledge_offered()], accepted.clone()),
        (vec![pledge_offered(), accepted], activated),
        (pledged(), alone(A, (pledges::add(30), pledges::taken(30)))),
        (vec![], locks::offered()),
        (vec![locks::offered()], locks::accepted()),
        (vec![], cancelled(1, 60)),
        (vec![], officers(transfer(Succession, SELLER, BUYER))),
    ];
    for (before, outflow) in cases {
        forged(&all![before, claim, outflow], BLOCKED);
    }
    let (helper, gift, _) = help::given(1);
    forged(&all![help_asked(LOADED), claim_on(LOADED), alone(helper, gift)], BLOCKED);
    sound(&all![
        claim,
        to_trading(-1),
        surrendered(1, 5),
        officers(transfer(Court, SELLER, BUYER))
    ]);
}

#[test]
fn a_claim_keeps_registered_allowances_from_a_default_and_the_account_open() {
    let held = all![undelivered(1_000, BUYER), claim_on(LOADED)];
    sound(&all![held, late(result(FailedForGoods))]);
    forged(&all![held, covered(300, 0, 0).and(result(Delivered))], "the trade must fail");
    forged(&all![opened(crate::HolderKind::Emitter), claim_on(6), closed(6)], "a pending recall");
}
