//! Reservations for orders at the ends of every range.

use registry_ledger::{Date, PreTradeCommand, ReleaseScope};

use super::hostile::{account, bank, extreme, instrument};
use crate::model::pre_trade::Reservable;
use crate::model::{Model, Rng};

pub(super) fn hostile(rng: &mut Rng, model: &Model, date: Date) -> PreTradeCommand {
    let date = model.dates().pop().filter(|_| rng.chance(80)).unwrap_or(date);
    let what = match rng.chance(50) {
        true => Reservable::Tonnes(instrument(rng)),
        false => Reservable::Money(bank(rng)),
    };
    let (account, asset) = (account(rng, model), what.with(extreme(rng)));
    let scope = match rng.below(8) {
        0 => ReleaseScope::AllAccounts,
        1 => ReleaseScope::Account(account),
        2 | 3 => ReleaseScope::Part(account, asset),
        _ => return PreTradeCommand::Reserve { date, account, asset },
    };
    PreTradeCommand::Release { date, scope }
}
