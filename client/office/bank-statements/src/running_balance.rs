//! Derives the opening and closing balances of a CSV or xlsx statement from its running-balance
//! column.
//!
//! Banks export either the oldest or the newest row first. The dates show which order a file uses.
//! If all rows have the same date, the order in which the balances add up is used.

use anyhow::Result;
use registry_client::amount::format_fen;
use registry_presentation::say;
use time::Date;

use crate::statement::{Balances, Position};

/// A row's effect on the balance.
pub(crate) struct Step {
    pub position: Position,
    pub date: Option<Date>,
    pub fen: i64,
    /// The balance after the row. Some banks state it only on each day's last row.
    pub(super) balance_fen: Option<i64>,
}

pub(crate) struct CheckedTable {
    pub(super) is_newest_first: bool,
    /// The opening and closing balances. `None` if no row states a balance, or if the rows add up
    /// both forwards and backwards but give different balances.
    pub balances: Option<Balances>,
}

/// Checks that each stated balance follows from the previous balance and the amounts between them.
pub(super) fn check(steps: &[Step]) -> Result<CheckedTable> {
    let dates: Vec<Date> = steps.iter().filter_map(|step| step.date).collect();
    let (forward, backward) = (follow(steps.iter()), follow(steps.iter().rev()));
    let (is_newest_first, result) = match (dates.first().cmp(&dates.last()), forward, backward) {
        (std::cmp::Ordering::Less, forward, _) => (false, forward),
        (std::cmp::Ordering::Greater, _, backward) => (true, backward),
        (_, Ok(forward), Ok(backward)) => (false, Ok(forward.filter(|_| forward == backward))),
        (_, Err(_), Ok(backward)) => (true, Ok(backward)),
        // The balances add up in neither order. Report the mismatch of the order that is correct
        // for more rows, because that is probably the file's real order.
        (_, Err(forward), Err(backward)) if backward.index > forward.index => (true, Err(backward)),
        (_, forward, _) => (false, forward),
    };
    let amounts = result.map_err(|mismatch| {
        let [expected, stated] = [mismatch.expected_fen, mismatch.stated_fen].map(format_fen);
        mismatch.step.position.refuse(
            say!(
                "the previous balance and the amounts since then add up to {expected} yuan, but \
                 the stated balance is {stated} yuan"
            ),
            "export the statement again, with all its rows and in the bank's order",
        )
    })?;
    let period = dates.iter().min().zip(dates.iter().max());
    let balances = amounts.zip(period).map(|((opening_fen, closing_fen), (&from, &to))| Balances {
        from,
        to,
        opening_fen,
        closing_fen,
        is_partial: false,
    });
    Ok(CheckedTable { is_newest_first, balances })
}

struct Mismatch<'s> {
    index: usize,
    step: &'s Step,
    expected_fen: i64,
    stated_fen: i64,
}

/// Adds up the steps in the given order and returns the opening and closing balances, or the first
/// row whose stated balance does not match.
fn follow<'s>(steps: impl Iterator<Item = &'s Step>) -> Result<Option<(i64, i64)>, Mismatch<'s>> {
    let (mut opening, mut moved) = (None, 0);
    for (index, step) in steps.enumerate() {
        moved += step.fen;
        let Some(stated_fen) = step.balance_fen else { continue };
        let expected_fen = *opening.get_or_insert(stated_fen - moved) + moved;
        if expected_fen != stated_fen {
            return Err(Mismatch { index, step, expected_fen, stated_fen });
        }
    }
    Ok(opening.map(|opening| (opening, opening + moved)))
}
