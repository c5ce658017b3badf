//! Property: until its claim is paid, a bank loses security only through its own explicit release,
//! a sale for its benefit or a court's order.

use registry_ledger::{Command, Pledge, PledgeCommand, PledgeProductCommand, PledgeState};

use super::step::{Step, accounts};

pub(super) fn check(step: &Step) -> Result<(), String> {
    for account in accounts() {
        let position = step.after.of(account);
        if position.holding.pledged.0 < position.collateral {
            return Err(format!("account {} no longer holds its collateral", account.0));
        }
    }
    let mut pledges = step.before.pledges.iter().zip(&step.after.pledges);
    pledges.try_for_each(|(before, after)| check_pledge(step.actor, step.command, before, after))
}

/// Returns the tonnes that secure the loan. An offer secures nothing yet.
fn secured(pledge: &Pledge) -> i64 {
    use PledgeState::{Active, Defaulted, Enforcing, MarginCall};
    match pledge.state {
        Active | MarginCall | Defaulted | Enforcing => pledge.quantity.0,
        _ => 0,
    }
}

fn check_pledge(
    actor: &str,
    command: &Command,
    before: &Pledge,
    after: &Pledge,
) -> Result<(), String> {
    let is_bank = format!("{actor}/").starts_with(&format!("bank/{}/", before.pledgee.0));
    let (id, held) = (before.id, secured(before));
    if held > 0 && after.claim < before.claim && !is_bank {
        return Err(format!("another party lowered the claim of pledge {}", id.0));
    }
    let received = after.proceeds.0 - before.proceeds.0;
    let permitted = match command {
        _ if received > 0 && after.proceeds >= after.claim => held,
        Command::Pledge(PledgeCommand::Release { pledge, quantity, .. })
            if *pledge == id && is_bank =>
        {
            quantity.map_or(held, |part| part.0)
        }
        Command::Pledge(PledgeCommand::AcceptSubstitution { pledge, .. })
            if *pledge == id && is_bank =>
        {
            held
        }
        Command::Pledge(PledgeCommand::Sell { trade, .. })
            if trade.amount().unwrap().0 == received =>
        {
            trade.quantity.0
        }
        // The property `products` checks that an insurer has paid the bank before it waives.
        Command::Pledge(PledgeCommand::ReleaseByCourt { pledge, .. })
        | Command::PledgeProduct(PledgeProductCommand::WaiveClaim { pledge, .. })
            if *pledge == id =>
        {
            held
        }
        _ => 0,
    };
    let lost = held - secured(after);
    if lost > permitted {
        return Err(format!("the unpaid bank lost {lost} t of pledge {}", id.0));
    }
    Ok(())
}

#[cfg(feature = "planted")]
mod disabled_fixes {
    use registry_ledger::planted::{self, Fix};

    use crate::fixture::EXCHANGE;
    use crate::pledge::{enforcing, pledge, sale, sell};

    #[test]
    fn a_small_sale_that_frees_all_collateral_violates_the_property() {
        for fix in [None, Some(Fix::ReleaseNeedsFullPayment)] {
            let (mut world, command) = (enforcing(), sell(sale(1, 300)));
            let before = pledge(&world);
            planted::disable(fix);
            world.ok(command.clone());
            planted::disable(None);
            let verdict = super::check_pledge(EXCHANGE, &command, &before, &pledge(&world));
            assert_eq!(
                verdict.err().as_deref(),
                fix.and(Some("the unpaid bank lost 1000 t of pledge 1"))
            );
        }
    }
}
