//! Offsets, carry-overs, locks, auctions and fees at the ends of every range.

use registry_ledger::{
    AuctionNotice, AuctionSide, CarryOverCommand, CarryOverFigures, Command, Date, EarlierTotals,
    Fen, Hours, LockCommand, OffsetCommand, OffsetItem, ParameterName, Price, Quantity, Sector,
    Volume, Volumes,
};

use super::hostile::{account, bank, extreme, instrument};
use crate::model::carry_over::into;
use crate::model::{Model, Rng};

pub(super) fn hostile(rng: &mut Rng, model: &Model, date: Date) -> Command {
    let (other, to) = (account(rng, model), instrument(rng));
    let (account, bank, instrument) = (account(rng, model), bank(rng), instrument(rng));
    let (quantity, amount, price) =
        (Quantity(extreme(rng)), Fen(extreme(rng)), Price(extreme(rng)));
    let (number, document) = (rng.below(4), if rng.chance(90) { "x" } else { "" }.to_owned());
    match rng.below(14) {
        0 => Command::Offset(OffsetCommand::Receive(Box::new(OffsetItem {
            reference: rng.below(20).to_string(),
            account,
            uscc: model
                .accounts
                .get((account.0 as usize).wrapping_sub(1))
                .map(|it| it.uscc.clone())
                .unwrap_or_default(),
            project: document.clone(),
            project_name: document.clone(),
            project_type: document.clone(),
            owner_uscc: document,
            registered_on: date,
            quantity,
        }))),
        1 => Command::Offset(OffsetCommand::Release { account, offset: number, quantity }),
        2 => Command::Offset(OffsetCommand::Answer {
            instruction: number,
            is_refused: rng.chance(50),
            answer: document,
        }),
        3 => {
            let figures = CarryOverFigures {
                account,
                sector: Sector::Steel,
                held: quantity,
                net_sold: Quantity(extreme(rng)),
                is_taken_over: true,
                apply_until: Some(date),
            };
            let cut_off = match to.vintage() {
                Some(_) => model.date_today(ParameterName::CarryOverCutOff, into(to)),
                None => date,
            };
            let firms = vec![figures; rng.below(3) as usize];
            Command::CarryOver(CarryOverCommand::FixLimits { to, cut_off, firms, document })
        }
        4 => {
            Command::CarryOver(CarryOverCommand::Apply { account, from: instrument, to, quantity })
        }
        // Twice the same number in one list must not carry over twice.
        5 => Command::CarryOver(CarryOverCommand::Process {
            applications: vec![number; 2],
            document,
        }),
        6 => Command::Lock(LockCommand::Offer {
            account,
            house: other,
            instrument,
            quantity,
            reference: document,
        }),
        7 => Command::Lock(LockCommand::Take {
            house: account,
            lock: number,
            quantity,
            to: other,
            document,
        }),
        8 => {
            let notice = AuctionNotice {
                reference: document,
                date,
                instrument,
                side: AuctionSide::Sell,
                applicant: account,
                quantity,
                lowest: price,
                highest: None,
                hours: Hours::all_day(),
            };
            Command::AnnounceAuction {
                notice: Box::new(notice),
                province: model.province_of(account),
            }
        }
        9 => Command::SetPreviousClose { date, instrument, price, document },
        10 => {
            let volume = Volume { quantity, amount };
            let volumes = Volumes { listed: volume, block: volume, auction: volume };
            let through = Date::from_yyyymmdd(20_200_101).expect("a real date");
            Command::SetEarlierTotals(Box::new(EarlierTotals {
                instrument,
                through,
                volumes,
                document,
            }))
        }
        11 => Command::ReturnTonnes { account, instrument, quantity },
        12 => Command::ChargeTradingFees { account, bank, through: date },
        _ => Command::PayOut { bank, from_reserve: rng.chance(50), amount, document },
    }
}
