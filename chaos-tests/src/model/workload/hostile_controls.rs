//! The commands of the financial controls at the ends of every range. Reversals are left out,
//! because a node only admits those with the journal's figures.

use registry_ledger::{ControlsCommand, Date, Fen, LedgerTime, PledgeId, Quantity, Sector};

use super::hostile::{account, bank, extreme, hostile_command};
use crate::model::{Model, Rng};

pub(super) fn hostile(rng: &mut Rng, model: &Model, date: Date) -> ControlsCommand {
    let (account, bank, extreme) = (account(rng, model), bank(rng), extreme(rng));
    let (number, document) = (rng.below(6), if rng.chance(90) { "x" } else { "" }.to_owned());
    match rng.below(8) {
        0 => ControlsCommand::ReturnExcess {
            surrender: number,
            quantity: Quantity(extreme),
            document,
        },
        1 => ControlsCommand::TakeSecurity { account, bank, document },
        2 => ControlsCommand::ShortenTopups { date, deadline: LedgerTime(extreme), document },
        3 => ControlsCommand::SetPledgeCeiling {
            pledge: PledgeId(number),
            ceiling: Fen(extreme),
            document,
        },
        4 => {
            let sectors = (0..number).map(|_| Sector::Steel).collect();
            ControlsCommand::SetSectors { account, sectors, document }
        }
        5 => {
            let identities = (0..number * 6).map(|n| format!("firm/1-{}", n % 25)).collect();
            ControlsCommand::RegisterPerson { person: document.clone(), identities, document }
        }
        _ => ControlsCommand::Order(Box::new(hostile_command(rng, model))),
    }
}
