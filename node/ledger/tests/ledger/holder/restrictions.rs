//! What each scope of a restriction forbids, and that everything else goes on.

use registry_ledger::Restricted::{self, All, Cash, Trading, Units};
use registry_ledger::{
    AccountId, Authority, Command, Fen, FreePosition, FreezeTarget, LedgerTime, PledgeCommand,
    PledgeId, Quantity, RESTRICTIONS_LIMIT, Reason, RepoCommand, RepoId, RepoState, Restriction,
    Trade, TransferCause,
};

use super::{Deed, after, at_once, deeds, firms, first_chunk, lift, repo_terms, transfer};
use crate::cash::fee;
use crate::compliance::{allocate, carry, recall};
use crate::fixture::*;
use crate::freeze::execute;
use crate::repo;

const SCOPES: [Restricted; 4] = [Trading, Units, Cash, All];

fn forbids(scope: Restricted, forbidden_by: &[Restricted]) -> bool {
    forbidden_by.contains(&scope) || (scope == All && !forbidden_by.is_empty())
}

fn standing(world: &World, account: AccountId) -> Vec<Restriction> {
    world.ledger.holder(account).map(|holder| holder.restrictions.clone()).unwrap_or_default()
}

#[test]
fn a_scope_forbids_its_deeds_also_as_orders_and_no_others() {
    for scope in SCOPES {
        let restricted = after([restrict(SELLER, scope)]);
        for Deed { command, forbidden_by, .. } in deeds() {
            let mut ordered = restricted.clone();
            let approval = proposed_by(&mut ordered, BO, order(SELLER, command.clone()));
            for (mut world, asked) in [(restricted.clone(), command), (ordered, approval)] {
                if forbids(scope, forbidden_by) {
                    let refused = world.refused_as(ANNA, asked);
                    assert_eq!(why(&refused), (Reason::AccountRestricted, "account_id"));
                } else {
                    ok_as(&mut world, ANNA, asked);
                }
            }
        }
    }
}

#[test]
fn a_scope_forbids_what_the_table_says_beside_deeds() {
    let given = |cause, province| transfer(cause, [SELLER, BUYER], province, Some(SELLER));

    let from = "from_account_id";
    let rows: [(AccountId, Command, &[Restricted], &str); 8] = [
        (SELLER, to_trading(SELLER, Quantity(1)), &[Trading, Units], "account_id"),
        (SELLER, given(TransferCause::Merger, Some(hubei())), &[Units], from),
        (SELLER, given(TransferCause::Division, Some(hubei())), &[Units], from),
        (SELLER, given(TransferCause::Succession, None), &[Units], from),
        (SELLER, at_once(trade_at_noon(1)), &[Trading], "trade.seller_account"),
        (BUYER, at_once(trade_at_noon(1)), &[Trading], "trade.buyer_account"),
        (BUYER, first_chunk(&[trade_at_noon(1)]), &[Trading], "chunk.trades[0].buyer_account"),
        // Firm 2 offered it before it was restricted.
        (BUYER, repo::accept(1, SELLER), &[Trading, Units, Cash], "repo_id"),
    ];
    for (account, command, forbidden_by, field) in rows {
        for scope in SCOPES {
            let mut world = after([restrict(account, scope)]);
            if forbids(scope, forbidden_by) {
                let refused = world.refused(command.clone());
                assert_eq!(why(&refused), (Reason::AccountRestricted, field));
                assert!(!refused.to_string().contains("fraud"), "another firm may read {refused}");
            } else {
                world.ok(command.clone());
                world.ledger.check_invariants().unwrap();
            }
        }
    }
}

#[test]
fn an_order_opens_no_repo_of_a_restricted_seller() {
    let mut world = after([restrict(BUYER, Units)]);
    let approval = proposed_by(&mut world, ANNA, order(SELLER, repo::accept(1, SELLER)));
    assert_eq!(why(&world.refused_as(BO, approval)), (Reason::AccountRestricted, "repo_id"));
}

#[test]
fn a_repo_that_is_not_on_offer_tells_nothing_of_its_sellers_restrictions() {
    let reason = "no".to_owned();
    let decline = RepoCommand::Decline { repo: RepoId(1), account: SELLER, reason };
    let mut world = after([Command::Repo(decline), restrict(BUYER, All)]);
    assert_eq!(world.refused_as(ANNA, repo::accept(1, SELLER)).reason, Reason::RepoState);
    assert_eq!(world.refused_as("firm/3", repo::accept(1, POOR)).reason, Reason::NotRepoParty);
}

#[test]
fn everything_else_goes_on() {
    let (account, instrument, quantity) = (SELLER, cea(), Quantity(10));
    let mut world = after([restrict(SELLER, All)]);
    let mut carried = carry(SELLER, "CEA-2020", "CEA-2025", 10);
    if let Command::Compliance(registry_ledger::ComplianceCommand::CarryOver {
        sold_from, ..
    }) = &mut carried
    {
        *sold_from = today();
    }
    for command in [
        deposit(SELLER, 1),
        issue(SELLER, quantity),
        allocate(SELLER, 10),
        transfer(TransferCause::Succession, [OWN, SELLER], None, None),
        Command::MoveHolding { account, instrument, from: FreePosition::Trading, quantity },
        carried,
        fee(SELLER, ICBC, Fen(1)),
        recall(SELLER, cea(), 1),
        transfer(TransferCause::Court, [SELLER, BUYER], None, None),
        impose(FreezeTarget::Tonnes { account, instrument, quantity }),
        execute(1, BUYER, 10),
    ] {
        world.ok(command);
        world.ledger.check_invariants().unwrap();
    }
}

#[test]
fn a_repo_is_returned_between_restricted_accounts() {
    let mut world = after([repo::accept(1, SELLER), restrict(SELLER, All), restrict(BUYER, All)]);
    world.now = repo_terms(BUYER, SELLER).due_at();
    ok_as(&mut world, OFFICER, Command::ExpireDue);
    assert_eq!(world.ledger.known_repo(RepoId(1)).unwrap().state, RepoState::Returned);
}

#[test]
fn an_enforced_pledge_is_sold_for_a_restricted_pledgor_but_not_to_a_restricted_buyer() {
    let (pledge, document) = (PledgeId(2), "judgment 12".to_owned());
    let enforce = Command::Pledge(PledgeCommand::Enforce { pledge, version: 4, document });
    let trade = Trade { seller_bank: ICBC, ..trade_at_noon(1) };
    let sell = Command::Pledge(PledgeCommand::Sell { pledge, date: monday(), trade });
    let mut world = after([restrict(SELLER, All), enforce]);
    ok_as(&mut world.clone(), "exchange/sh", sell.clone());
    world.ok(restrict(BUYER, Trading));
    assert_eq!(why(&world.refused(sell)), (Reason::AccountRestricted, "trade.buyer_account"));
}

#[test]
fn trades_made_before_are_delivered_and_a_later_one_is_refused_with_its_chunk() {
    let mut world = after([restrict(SELLER, Trading)]);
    // A later restriction does not move the line.
    let before = Trade { traded_at: LedgerTime(world.now.0 - 1), ..trade_at_noon(1) };
    world.now.0 += 5;
    world.ok(restrict(SELLER, All));
    let mut world = restarted(&mut world);
    let refused = world.refused(first_chunk(&[before, trade_at_noon(2)]));
    assert_eq!(why(&refused), (Reason::AccountRestricted, "chunk.trades[1].seller_account"));

    let date = monday();
    world.ok(first_chunk(&[before]));
    world.ok(world.manifest_of(date));
    world.ok(Command::ClearDay(date));
    let mut disputed = world.clone();
    let clearing_sha256 = world.ledger.clearing(date).unwrap().sha256;
    world.ok(Command::ConfirmClearing { date, clearing_sha256 });
    world.ok(Command::DeliverTrades { date, from_sequence: 1, max_trades: 1 });
    let status = world.ledger.trade(date, before.number).unwrap().status;
    assert_eq!(status, registry_ledger::TradeStatus::Delivered);

    disputed.ok(Command::ConfirmClearing { date, clearing_sha256: [0; 32] });
    let (number, replacement, reason) = (before.number, Some(trade_at_noon(1)), "time".to_owned());
    let refused = disputed.refused(Command::AmendTrade { date, number, replacement, reason });
    assert_eq!(why(&refused), (Reason::AccountRestricted, "replacement.seller_account"));
}

#[test]
fn a_restriction_has_its_events_number_and_ends_by_its_own_authority() {
    let mut world = firms();
    world.ledger.seal();
    let number = world.ledger.journal().leaves() + 1;
    world.ok(restriction(SELLER, Authority::Exchange, All, ["spoofing", "notice 9"]));
    world.ok(restrict(SELLER, Cash));
    let (by, reason, document) = (Authority::Exchange, "spoofing".into(), "notice 9".into());
    let first = Restriction { number, by, scope: All, reason, document, imposed_at: world.now };
    assert_eq!(standing(&world, SELLER)[0], first);

    for wrong in [lift(SELLER, number, Authority::Registry), lift(BUYER, number, by)] {
        assert_eq!(why(&world.refused(wrong)), (Reason::UnknownRestriction, "restriction_id"));
    }
    world.ok(lift(SELLER, number, by));
    assert_eq!(world.refused(lift(SELLER, number, by)).reason, Reason::UnknownRestriction);
    world.ok(at_once(trade_at_noon(1)));
    assert_eq!(world.refused(withdraw(SELLER, ICBC, Fen(1))).reason, Reason::AccountRestricted);

    world.ok(lift(SELLER, number + 1, Authority::Registry));
    assert!(standing(&world, SELLER).is_empty());
    restarted(&mut world).ok(withdraw(SELLER, ICBC, Fen(1)));
}

#[test]
fn sixteen_stand_on_an_account_and_no_more() {
    let mut world = after(vec![restrict(SELLER, Cash); 16]);
    assert_eq!(standing(&world, SELLER).len(), RESTRICTIONS_LIMIT);
    assert_eq!(why(&world.refused(restrict(SELLER, All))), (Reason::TooLong, "account_id"));
    world.ok(restrict(BUYER, All));
    world.ok(lift(SELLER, standing(&world, SELLER)[7].number, Authority::Registry));
    world.ok(restrict(SELLER, All));
}
