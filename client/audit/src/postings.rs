//! Checks that an event's postings sum to zero and have the form that its kind requires.

use std::collections::BTreeMap;

use registry_wording::text;

use super::compliance::goods;
use super::finding::{CheckResult, Violation, same};
use super::journal::code::{CashPart, CashPot, GoodsPot, PositionPart};
use super::journal::event::{Event, EventKind, Postings, Topic};
use super::journal::posting::Posting;
use crate::finding::label;

/// Checks an event's postings, without reference to the books.
pub(crate) fn check(event: &Event) -> CheckResult {
    sums_are_zero(&event.postings)?;
    let fits = fits(event);
    match fits {
        true => Ok(()),
        false => Err(Violation::new(
            "postings",
            text!("the postings that a {} event requires", event.what.name()),
            format!("{:?}", event.postings),
        )),
    }
}

/// Checks that the postings have the same net effect on every position as `expected`. Used where
/// the format does not specify their order.
pub(crate) fn check_net_postings(event: &Event, expected: &[Posting]) -> CheckResult {
    let sums = |postings: &[Posting]| {
        let mut sums = BTreeMap::new();
        for posting in postings {
            let Posting::Goods { account, instrument, part, tonnes } = *posting else {
                return None;
            };
            *sums.entry((account, instrument, part)).or_insert(0) += i128::from(tonnes);
        }
        sums.retain(|_, sum| *sum != 0);
        Some(sums)
    };
    match sums(&event.postings).is_some_and(|found| Some(found) == sums(expected)) {
        true => Ok(()),
        false => Err(Violation::new(
            "postings",
            format!("{expected:?}"),
            format!("{:?}", event.postings),
        )),
    }
}

fn sums_are_zero(postings: &[Posting]) -> CheckResult {
    let (mut goods, mut money) = (BTreeMap::new(), BTreeMap::new());
    let mut interbank = 0;
    for posting in postings {
        match *posting {
            Posting::Goods { instrument, tonnes, .. }
            | Posting::GoodsPot { instrument, tonnes, .. } => {
                *goods.entry(instrument).or_insert(0) += i128::from(tonnes);
            }
            Posting::Cash { bank, fen, .. } => {
                *money.entry(bank).or_insert(0) += i128::from(fen);
            }
            Posting::CashPot { bank, pot, fen } => {
                *money.entry(bank).or_insert(0) += i128::from(fen);
                if pot == CashPot::Interbank {
                    interbank += i128::from(fen);
                }
            }
        }
    }
    for (instrument, sum) in goods {
        same(label!("sum of the postings of {instrument}, in tonnes"), 0, sum)?;
    }
    for (bank, sum) in money {
        same(label!("sum of the postings at bank {bank}, in fen"), 0, sum)?;
    }
    same("sum of the interbank postings over all banks, in fen", 0, interbank)
}

/// Returns whether the postings have the form that this kind of event requires.
fn fits(event: &Event) -> bool {
    let postings = &event.postings[..];
    match event.what.postings() {
        Postings::None => return postings.is_empty(),
        Postings::Derived => return true,
        Postings::Fixed => {}
    }
    match &event.what {
        EventKind::HoldingMoved {} => is_move(postings),
        EventKind::Issued { .. } => postings.len() == 2 && postings.iter().all(is_issue),
        EventKind::Deposited {} => postings.len() == 2 && postings.iter().all(is_deposit),
        EventKind::AccountsLoaded { first, count, .. } => {
            let opened = *first..first.saturating_add(*count);
            postings.iter().all(|posting| match posting {
                Posting::Goods { account, part, tonnes, .. } => {
                    matches!(part, PositionPart::Registered | PositionPart::Trading)
                        && *tonnes > 0
                        && opened.contains(account)
                }
                Posting::Cash { account, .. } => is_deposit(posting) && opened.contains(account),
                Posting::GoodsPot { .. } => is_issue(posting),
                Posting::CashPot { .. } => is_deposit(posting),
            })
        }
        EventKind::ClaimTakenOver { .. } => {
            moves(postings, AVAILABLE, Place::Pot(CashPot::Proceeds))
        }
        EventKind::ProceedsForwarded { .. } => {
            moves(postings, Place::Pot(CashPot::Proceeds), AVAILABLE)
        }
        EventKind::ProceedsTaken {} => {
            moves(postings, Place::Pot(CashPot::Proceeds), Place::Pot(CashPot::Withdrawn))
        }
        // `repo.rs` compares the exact postings with the repo's terms.
        EventKind::RepoOpened { .. } | EventKind::RepoReturned { .. } => {
            matches!(postings.len(), 4 | 6)
        }
        EventKind::WithdrawalRequested { .. } => moves(postings, AVAILABLE, PENDING_OUT),
        EventKind::WithdrawalConfirmed { .. } => {
            moves(postings, PENDING_OUT, Place::Pot(CashPot::Withdrawn))
        }
        EventKind::WithdrawalRejected { .. } => moves(postings, PENDING_OUT, AVAILABLE),
        EventKind::FeeCharged { .. } => moves(postings, AVAILABLE, Place::Pot(CashPot::Fees)),
        EventKind::TradingFeesCharged { fen: 0, .. } => postings.is_empty(),
        EventKind::TradingFeesCharged { .. } => {
            moves(postings, AVAILABLE, Place::Pot(CashPot::Fees))
        }
        EventKind::ReserveToppedUp { .. } => {
            moves(postings, Place::Pot(CashPot::Fees), Place::Pot(CashPot::Reserve))
        }
        EventKind::PaidOut { .. } => [CashPot::Fees, CashPot::Reserve]
            .into_iter()
            .any(|own| moves(postings, Place::Pot(own), Place::Pot(CashPot::Withdrawn))),
        EventKind::SuspenseDeposited { .. } => {
            moves(postings, OUTSIDE, Place::Pot(CashPot::Suspense))
        }
        EventKind::SuspenseAllocated { .. } => {
            moves(postings, Place::Pot(CashPot::Suspense), AVAILABLE)
        }
        EventKind::SuspenseReturned { .. } => {
            moves(postings, Place::Pot(CashPot::Suspense), Place::Pot(CashPot::Withdrawn))
        }
        EventKind::ReserveFunded { .. } => moves(postings, OUTSIDE, Place::Pot(CashPot::Reserve)),
        EventKind::ReserveUsed { .. } => moves(postings, Place::Pot(CashPot::Reserve), AVAILABLE),
        EventKind::ReserveRepaid { .. } => moves(postings, AVAILABLE, Place::Pot(CashPot::Reserve)),
        _ if event.what.topic() == Topic::Compliance => goods::fits(&event.what, postings),
        _ => false,
    }
}

/// A location of money at a bank: a part of an account's cash, or a control account.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Account(CashPart),
    Pot(CashPot),
}

const AVAILABLE: Place = Place::Account(CashPart::Available);
const PENDING_OUT: Place = Place::Account(CashPart::PendingOut);
const OUTSIDE: Place = Place::Pot(CashPot::Deposited);

/// Returns whether the postings move one amount from `from` to `to`. If both are parts of an
/// account, it must be the same account.
fn moves(postings: &[Posting], from: Place, to: Place) -> bool {
    let line = |posting: &Posting| match *posting {
        Posting::Cash { account, part, fen, .. } => {
            Some((Place::Account(part), fen, Some(account)))
        }
        Posting::CashPot { pot, fen, .. } => Some((Place::Pot(pot), fen, None)),
        Posting::Goods { .. } | Posting::GoodsPot { .. } => None,
    };
    let [one, other] = postings else { return false };
    let (Some(one), Some(other)) = (line(one), line(other)) else { return false };
    let (gives, takes) = if one.1 < 0 { (one, other) } else { (other, one) };
    let one_account = gives.2.zip(takes.2).is_none_or(|(giver, taker)| giver == taker);
    gives.0 == from && takes.0 == to && gives.1 < 0 && takes.1 > 0 && one_account
}

/// Returns whether the postings move allowances between the registered and trading parts of one
/// account.
fn is_move(postings: &[Posting]) -> bool {
    let [
        Posting::Goods { account: giver, part: from, tonnes, .. },
        Posting::Goods { account: taker, part: to, .. },
    ] = postings
    else {
        return false;
    };
    let parts = [PositionPart::Registered, PositionPart::Trading];
    giver == taker && from != to && parts.contains(from) && parts.contains(to) && *tonnes != 0
}

fn is_issue(posting: &Posting) -> bool {
    match posting {
        Posting::Goods { part, tonnes, .. } => *part == PositionPart::Registered && *tonnes > 0,
        Posting::GoodsPot { pot, tonnes, .. } => *pot == GoodsPot::Issued && *tonnes < 0,
        Posting::Cash { .. } | Posting::CashPot { .. } => false,
    }
}

fn is_deposit(posting: &Posting) -> bool {
    match posting {
        Posting::Cash { part, fen, .. } => *part == CashPart::Available && *fen > 0,
        Posting::CashPot { pot, fen, .. } => *pot == CashPot::Deposited && *fen < 0,
        Posting::Goods { .. } | Posting::GoodsPot { .. } => false,
    }
}
