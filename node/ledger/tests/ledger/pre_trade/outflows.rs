//! Every outflow leaves the reserved assets in the account, except a trade and a court order.

use registry_ledger::{
    AccountId, Asset, Command, DayState, Fen, FreePosition, FreezeTarget, HeldReason, PledgeOffer,
    PreTradeCommand, Quantity, Reason, ReleaseScope, Reversible, SubstitutionOffer, TradeStatus,
};

use super::{fen, open, reserve, tonnes};
use crate::cash::{fee, fund, repay};
use crate::controls::{reverse, reverse_trade};
use crate::default::overdue;
use crate::fixture::*;
use crate::holder::{firms, pay, repo_offer};
use crate::pledge::{self, offer, offered};
use crate::{fees, repo};

/// Asserts that a command which takes `taken` from an account succeeds exactly if the account's
/// reservation leaves that much free. The command succeeds again after an officer's release.
#[track_caller]
fn assert_respects(world: &World, actor: &str, command: &Command, of: (AccountId, Asset)) {
    let ((account, taken), date) = (of, world.ledger.last_day().unwrap().date);
    let view = world.ledger.pre_trade_account(account).unwrap();
    let reservation = |more: i64| {
        let asset = match taken {
            Asset::TradingAllowances(_, taken) => {
                tonnes(view.allowances[0].sellable.0 - taken.0 + more)
            }
            Asset::Money(bank, taken) => {
                let line = view.money.iter().find(|line| line.bank == bank).unwrap();
                Asset::Money(bank, Fen(line.spendable.0 - taken.0 + more))
            }
        };
        Command::PreTrade(PreTradeCommand::Reserve { date, account, asset })
    };
    ok_as(&mut world.clone().after([reservation(0)]), actor, command.clone());

    let mut blocked = world.clone().after([reservation(1)]);
    assert_eq!(blocked.refused_as(actor, command.clone()).reason, Reason::ReservedForOrders);
    let scope = ReleaseScope::Account(account);
    blocked.ok(Command::PreTrade(PreTradeCommand::Release { date, scope }));
    ok_as(&mut blocked, actor, command.clone());
}

#[test]
fn a_firms_own_outflows_respect_reservations() {
    let (world, from) = (firms(), FreePosition::Trading);
    let (account, instrument, quantity) = (SELLER, cea(), Quantity(30));
    let (pledge, version) = (registry_ledger::PledgeId(1), 3);
    let addition = registry_ledger::PledgeCommand::Add { pledge, version, from, quantity };
    let substitute = SubstitutionOffer { from, ..pledge::other_tonnes(990) };
    for (command, taken) in [
        (withdraw(SELLER, ICBC, Fen(5_000)), fen(5_000)),
        (Command::MoveHolding { account, instrument, from, quantity }, tonnes(30)),
        (offered(PledgeOffer { from, ..offer() }), tonnes(1_000)),
        (Command::Pledge(addition), tonnes(30)),
        (pledge::substitute(3, substitute), tonnes(990)),
        (pay(2, 4, 7_000), fen(7_000)),
    ] {
        assert_respects(&world, PLEDGOR, &command, (SELLER, taken));
    }
}

#[test]
fn both_legs_of_a_repo_respect_the_reservations_of_both_parties() {
    let world = open().after([deposit(SELLER, 1), repo_offer(SELLER, BUYER)]);
    let opening = repo::accept(1, BUYER);
    assert_respects(&world, "firm/2", &opening, (SELLER, tonnes(100)));
    assert_respects(&world, "firm/2", &opening, (BUYER, fen(400_000)));
    let refused = world.after([reserve(SELLER, tonnes(GOODS.0))]).refused(opening);
    assert!(!refused.to_string().contains(&GOODS.0.to_string()), "{refused}");

    let terms = registry_ledger::RepoTerms { seller_bank: ICBC, ..repo::terms() };
    let (spare, offer) = (issue(BUYER, Quantity(9)), repo::propose_for(terms, 1_000));
    let world = open().after([spare, to_trading(BUYER, Quantity(9))]);
    let world = world.after([deposit(SELLER, 90_000), offer, repo::accept(1, BUYER)]);
    let (world, return_leg) = (world.later(33 * HOUR_MS), repo::give_back(1, None));
    assert_respects(&world, OFFICER, &return_leg, (BUYER, tonnes(100)));
    assert_respects(&world, OFFICER, &return_leg, (SELLER, fen(410_000)));
}

#[test]
fn fees_repayments_and_reversals_respect_reservations() {
    let wrong_deposit = Reversible::Deposit { account: BUYER, bank: ICBC, amount: Fen(70) };
    assert_respects(
        &open(),
        OFFICER,
        &order_of_officers(fee(BUYER, ICBC, Fen(70))),
        (BUYER, fen(70)),
    );
    assert_respects(&open(), OFFICER, &reverse(1, wrong_deposit), (BUYER, fen(70)));

    let debtor = overdue([fund(ICBC, Fen(430_600))], &[purchase(1)]).after([fail(&[1])]);
    let next_day = |world: World| world.day("2021-12-17", &[], DayState::Open);
    let debtor = next_day(debtor.until(DayState::Final)).after([deposit(POOR, 100)]);
    assert_respects(&debtor, OFFICER, &repay(POOR, ICBC, Fen(70)), (POOR, fen(70)));

    let traded = market().day("2021-12-16", &[trade(1)], DayState::Final);
    let objected = next_day(traded.after([object(BUYER), resolve(BUYER)]));
    let mut objected = objected.after([reserve_on_friday(BUYER, tonnes(1))]);
    let reversal = reverse_trade("2021-12-16", 1);
    assert_eq!(objected.refused(reversal).reason, Reason::ReservedForOrders);

    let owing = next_day(fees::traded(DayState::Final));
    let spendable = owing.ledger.pre_trade_account(BUYER).unwrap().money[0].spendable;
    let mut owing = owing.after([reserve_on_friday(BUYER, fen(spendable.0))]);
    let refused = owing.refused(fees::charge(BUYER, ICBC, "2021-12-16"));
    assert_eq!(refused.reason, Reason::ReservedForOrders);
}

fn reserve_on_friday(account: AccountId, asset: Asset) -> Command {
    let date = date("2021-12-17");
    Command::PreTrade(PreTradeCommand::Reserve { date, account, asset })
}

#[test]
fn a_court_takes_reserved_assets_and_the_trade_is_held() {
    let allowances = FreezeTarget::Tonnes { account: SELLER, instrument: cea(), quantity: GOODS };
    let money = FreezeTarget::Money { account: BUYER, bank: ICBC, amount: MONEY };
    for (target, reason) in
        [(allowances, HeldReason::AccountFrozen), (money, HeldReason::CashShort)]
    {
        let orders = [reserve(SELLER, tonnes(100)), reserve(BUYER, fen(430_600))];
        let it = Checked::new(open()).after(orders).after([impose(target)]);
        // The exchange sees that the balance no longer covers the reservation.
        let view = |account| it.world.ledger.pre_trade_account(account).unwrap();
        let (sale, purchase) = (view(SELLER).allowances[0], view(BUYER).money[0]);
        assert_ne!(sale.tradable < sale.reserved, purchase.available < purchase.reserved);

        let it = it.streamed(&[trade(1)]).until(DayState::Delivered);
        let status = it.world.ledger.trade(today(), trade(1).number).unwrap().status;
        assert_eq!(status, TradeStatus::Held(reason));
    }
}
