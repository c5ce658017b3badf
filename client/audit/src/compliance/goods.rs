//! Checks the form of the postings of compliance events.

use crate::journal::code::{AllocationKind, GoodsPot, Instrument, PositionPart};
use crate::journal::event::EventKind;
use crate::journal::posting::Posting;

/// A location of allowances: a position in an account, or a control account.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Account(PositionPart),
    Pot(GoodsPot),
}

const REGISTERED: Place = Place::Account(PositionPart::Registered);
const PENDING_OUT: Place = Place::Account(PositionPart::PendingOut);

/// One allowance posting: its location, account, instrument and quantity.
#[derive(Clone, Copy)]
struct Line {
    place: Place,
    account: Option<u64>,
    instrument: Instrument,
    tonnes: i64,
}

/// Returns whether the postings have the form that this kind of event requires.
pub(crate) fn fits(what: &EventKind, postings: &[Posting]) -> bool {
    let lines: Option<Vec<Line>> = postings.iter().map(line).collect();
    let Some(lines) = lines else { return false };
    match what {
        EventKind::Allocated { allocated: AllocationKind::Recall, .. } => {
            moves(&lines, REGISTERED, Place::Pot(GoodsPot::Recalled), true)
        }
        EventKind::Allocated { .. } => moves(&lines, REGISTERED, REGISTERED, false),
        EventKind::SurrenderApplied { .. } => {
            let bought = Place::Account(PositionPart::PendingIn);
            let sets_aside = |from, lines: &[Line]| moves(lines, from, PENDING_OUT, true);
            match lines[..] {
                [first, second, waits] => {
                    sets_aside(REGISTERED, &[first, waits]) && sets_aside(bought, &[second, waits])
                }
                _ => sets_aside(REGISTERED, &lines) || sets_aside(bought, &lines),
            }
        }
        EventKind::HelpGiven { .. } => moves(&lines, REGISTERED, PENDING_OUT, true),
        EventKind::SurrenderApproved { .. } | EventKind::HelpApproved { .. } => {
            moves(&lines, PENDING_OUT, Place::Pot(GoodsPot::Surrendered), true)
        }
        EventKind::SurrenderDeclined { .. } => moves(&lines, PENDING_OUT, REGISTERED, true),
        EventKind::HelpDeclined { .. } => {
            lines.is_empty() || moves(&lines, PENDING_OUT, REGISTERED, true)
        }
        EventKind::SurrenderEntrusted { account, instrument, tonnes, .. } => {
            lines.iter().all(|line| line.instrument == *instrument)
                && entrusts(&lines, *account, *tonnes)
        }
        EventKind::UnitsCancelled { .. } => {
            moves(&lines, REGISTERED, Place::Pot(GoodsPot::Cancelled), true)
        }
        EventKind::CarriedOver { .. } => match &lines[..] {
            [burned, out, minted, issued] => {
                let out_of = [*burned, *out];
                moves(&out_of, REGISTERED, Place::Pot(GoodsPot::CarriedOut), true)
                    && moves(&[*issued, *minted], Place::Pot(GoodsPot::Issued), REGISTERED, true)
                    && burned.account == minted.account
                    && burned.instrument != minted.instrument
                    && out.tonnes == minted.tonnes
            }
            _ => false,
        },
        EventKind::Transferred { .. } => {
            let (pairs, rest) = lines.as_chunks::<2>();
            let of = |pair: &[Line; 2]| (pair[0].account, pair[1].account);
            !pairs.is_empty()
                && rest.is_empty()
                && pairs.iter().all(|pair| moves(pair, REGISTERED, REGISTERED, false))
                && pairs.iter().all(|pair| pair[0].tonnes < 0 && of(pair) == of(&pairs[0]))
        }
        _ => lines.is_empty(),
    }
}

fn line(posting: &Posting) -> Option<Line> {
    match *posting {
        Posting::Goods { account, instrument, part, tonnes } => {
            let (place, account) = (Place::Account(part), Some(account));
            Some(Line { place, account, instrument, tonnes })
        }
        Posting::GoodsPot { instrument, pot, tonnes } => {
            Some(Line { place: Place::Pot(pot), account: None, instrument, tonnes })
        }
        Posting::Cash { .. } | Posting::CashPot { .. } => None,
    }
}

/// Returns whether `lines` move one instrument from `from` to `to`. If both are positions in
/// accounts, `within_one` says whether they must be in the same account or in different accounts.
fn moves(lines: &[Line], from: Place, to: Place, within_one: bool) -> bool {
    let [one, other] = lines else { return false };
    let (gives, takes) = if one.tonnes < 0 { (one, other) } else { (other, one) };
    let whose = match gives.account.zip(takes.account) {
        Some((giver, taker)) => (giver == taker) == within_one,
        None => true,
    };
    gives.place == from
        && takes.place == to
        && gives.tonnes < 0
        && takes.tonnes > 0
        && gives.instrument == takes.instrument
        && whose
}

/// Returns whether `lines` have the form of an entrusted surrender: they debit the `registered`
/// position of an account other than the firm's, surrender `tonnes`, and credit any remainder to
/// the firm.
fn entrusts(lines: &[Line], firm: u64, tonnes: i64) -> bool {
    let count = |is: &dyn Fn(&Line) -> bool| lines.iter().filter(|line| is(line)).count();
    let of_firm = |line: &Line| line.account == Some(firm);
    let withheld = count(&|line| line.place == REGISTERED && !of_firm(line) && line.tonnes < 0);
    let surrendered =
        count(&|line| line.place == Place::Pot(GoodsPot::Surrendered) && line.tonnes == tonnes);
    let rest = count(&|line| line.place == REGISTERED && of_firm(line) && line.tonnes > 0);
    tonnes > 0 && withheld == 1 && surrendered == 1 && rest <= 1 && lines.len() == 2 + rest
}

/// Returns the postings that move tonnes between two positions, of the same account or of different
/// accounts.
pub(crate) fn passed(
    instrument: Instrument,
    from: (u64, PositionPart),
    to: (u64, PositionPart),
    tonnes: i64,
) -> [Posting; 2] {
    let line = |(account, part), tonnes| Posting::Goods { account, instrument, part, tonnes };
    [line(from, tonnes.saturating_neg()), line(to, tonnes)]
}

/// Returns the account, instrument and tonnes of the first allowance posting to an account.
pub(crate) fn in_account(postings: &[Posting]) -> Option<(u64, Instrument, i64)> {
    postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, instrument, tonnes, .. } => Some((account, instrument, tonnes)),
        _ => None,
    })
}
