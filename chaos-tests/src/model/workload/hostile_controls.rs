//! The commands of the financial controls at the ends of every range. Reversals of events are
//! left out, because a node only admits those with the journal's figures.

use registry_ledger::{
    ControlsCommand, Date, Fen, FreezeCommand, FreezeId, FreezeTarget, FreezeTerms, InstrumentCode,
    LedgerTime, PledgeId, Quantity, Sector, TradeNumber,
};

use super::hostile::{account, bank, extreme, hostile_command};
use crate::model::calendar::{beijing_day, date_of};
use crate::model::{Model, Rng};

pub(super) fn hostile(rng: &mut Rng, model: &Model, date: Date) -> ControlsCommand {
    let (account, bank, extreme) = (account(rng, model), bank(rng), extreme(rng));
    let (number, document) = (rng.below(6), if rng.chance(90) { "x" } else { "" }.to_owned());
    let known: Vec<_> = model.instruments.keys().copied().collect();
    let unknown = InstrumentCode::parse("CEA-2098").expect("an instrument's code");
    let instrument = rng.pick(&known).copied().filter(|_| rng.chance(90)).unwrap_or(unknown);
    match rng.below(11) {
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
        6 => {
            let date = rng.pick(&model.dates()).copied().unwrap_or(date);
            let deals = model.days.get(&date).map_or(&[][..], |day| &day.deals);
            let known = rng.pick(deals).map(|deal| deal.trade.number).filter(|_| rng.chance(80));
            let number = known.unwrap_or(TradeNumber(extreme.unsigned_abs()));
            ControlsCommand::ReverseTrade { date, number, document }
        }
        7 => ControlsCommand::SetPendingRecall {
            account,
            instrument,
            quantity: Quantity(extreme),
            document,
        },
        8 => ControlsCommand::TakeLockedProceeds { account, bank, instrument, document },
        _ => ControlsCommand::Order(Box::new(hostile_command(rng, model))),
    }
}

/// A freeze of money, a payment or a renewal.
pub(super) fn court_order(rng: &mut Rng, model: &Model) -> FreezeCommand {
    let (account, bank, amount) = (account(rng, model), bank(rng), Fen(extreme(rng)));
    let (freeze, terms) = (FreezeId(rng.below(12)), freeze_terms(rng, model));
    let (name, document) = ("x".to_owned(), if rng.chance(90) { "x" } else { "" }.to_owned());
    match (rng.below(4), terms.expires_on) {
        (0, Some(expires_on)) => FreezeCommand::Renew { freeze, expires_on, document },
        (1, _) => {
            FreezeCommand::Pay { freeze, amount, payee: name, document, document_sha256: [0; 32] }
        }
        _ => {
            let target = FreezeTarget::Money { account, bank, amount };
            FreezeCommand::Impose { target, court: name, document, terms }
        }
    }
}

pub(super) fn freeze_terms(rng: &mut Rng, model: &Model) -> FreezeTerms {
    let expires_on = match rng.below(8) {
        0 => Date::parse("1990-01-01"),
        1 => Date::parse("2199-12-31"),
        2 => date_of(beijing_day(model.now)),
        3 => date_of(beijing_day(model.now) + 1_096),
        _ => None,
    };
    FreezeTerms { expires_on, queues: rng.chance(40) }
}
