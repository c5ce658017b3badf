//! Audits restrictions on accounts. Checks that the right body imposes and lifts them, and that no
//! operation happens that they forbid.

use std::collections::BTreeSet;

use registry_wording::text;

use super::Holders;
use crate::compliance::goods::in_account;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation};
use crate::journal::code::{Authority, PositionPart, RestrictionScope as Scope, TransferCause};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::state::stored_books::kept;

/// Maximum number of active restrictions on one account.
const MAX_STANDING: usize = 16;

const SELLING: &[Scope] = &[Scope::Trading, Scope::Units];
const BUYING: &[Scope] = &[Scope::Trading, Scope::Cash];

#[derive(Clone, Debug)]
pub(super) struct Restriction {
    /// The id, which is derived from the event that imposed the restriction.
    pub(super) number: u64,
    pub(super) by: Authority,
    pub(super) scope: Scope,
    pub(super) reason: String,
    pub(super) document: String,
    pub(super) imposed_at_ms: i64,
}

kept!(Restriction: number, by, scope, reason, document, imposed_at_ms);

impl Holders {
    /// Lets every restriction begin at `now_ms` at the latest.
    pub(crate) fn begin_restrictions_by(&mut self, now_ms: i64) {
        for restriction in self.restrictions.values_mut().flatten() {
            restriction.imposed_at_ms = restriction.imposed_at_ms.min(now_ms);
        }
    }

    /// Imposes or lifts a restriction, and returns the approval that must follow. A new
    /// restriction gets the number `id`.
    pub(crate) fn restrict(&mut self, event: &Event, id: u64) -> CheckResult<Option<Awaited>> {
        let by = match &event.what {
            EventKind::AccountRestricted { account, by, scope, reason, document } => {
                let standing = self.restrictions.entry(*account).or_default();
                standing.push(Restriction {
                    number: id,
                    by: *by,
                    scope: *scope,
                    reason: reason.clone(),
                    document: document.clone(),
                    imposed_at_ms: event.ledger_time_ms,
                });
                if standing.len() > MAX_STANDING {
                    let expected = text!("at most {MAX_STANDING}");
                    return Err(Violation::new(of_account(*account), expected, standing.len()));
                }
                *by
            }
            EventKind::RestrictionLifted { account, restriction, .. } => {
                let mut standing = self.restrictions.remove(account).unwrap_or_default();
                let place = standing.iter().position(|one| one.number == *restriction);
                let none = || {
                    Violation::new(
                        of_account(*account),
                        "a restriction that is in force",
                        restriction,
                    )
                };
                let lifted = standing.remove(place.ok_or_else(none)?);
                if !standing.is_empty() {
                    self.restrictions.insert(*account, standing);
                }
                lifted.by
            }
            _ => return Ok(None),
        };
        Ok(Some(match by {
            Authority::Registry => Awaited::Approval { province: None, by_operators: false },
            Authority::Exchange => Awaited::ApprovalForExchange,
        }))
    }

    /// Checks that no restriction forbids the event. The form of its postings has already been
    /// checked.
    pub(crate) fn check_unrestricted(&self, event: &Event) -> CheckResult {
        if self.restrictions.is_empty() {
            return Ok(());
        }
        let free = |account, scopes| self.check_free(account, scopes, i64::MAX);
        let giver_free = |scopes| {
            let Some(giver) = event.postings.iter().find_map(Posting::giver) else { return Ok(()) };
            free(giver, scopes)
        };
        match &event.what {
            EventKind::HoldingMoved {} | EventKind::AuctionAnnounced { .. } => {
                let to_trading = event.postings.iter().any(|posting| {
                    matches!(
                        posting,
                        Posting::Goods { part: PositionPart::Trading, tonnes: 1.., .. }
                    )
                });
                let moved = in_account(&event.postings).filter(|_| to_trading);
                moved.map_or(Ok(()), |(account, ..)| free(account, SELLING))
            }
            EventKind::Transferred { cause: TransferCause::Court, .. } => Ok(()),
            EventKind::Transferred { .. }
            | EventKind::UnitsCancelled { .. }
            | EventKind::HelpGiven { .. }
            | EventKind::LockOffered { .. }
            | EventKind::PledgeProposed { .. }
            | EventKind::PledgeAdded { .. }
            | EventKind::SubstitutionOffered { .. } => giver_free(&[Scope::Units]),
            EventKind::WithdrawalRequested { .. } | EventKind::ClaimPaid { .. } => {
                giver_free(&[Scope::Cash])
            }
            EventKind::RepoProposed { terms, .. } => {
                if terms.return_price_fen > terms.opening_price_fen {
                    free(terms.seller, &[Scope::Cash])?;
                }
                free(terms.seller, SELLING)
            }
            EventKind::RepoOpened { seller, buyer, .. } => {
                free(*seller, SELLING)?;
                free(*buyer, BUYING)
            }
            _ => Ok(()),
        }
    }

    /// Checks that both parties of newly accepted trades were allowed to trade. In an `enforced`
    /// sale the seller's restrictions do not apply, because the sale is involuntary.
    pub(crate) fn check_trades(&self, trades: &[TradeLine], enforced: bool) -> CheckResult {
        if self.restrictions.is_empty() && self.closed.is_empty() {
            return Ok(());
        }
        for trade in trades {
            for account in [trade.buyer, trade.seller] {
                self.check_open(account)?;
                if !(enforced && account == trade.seller) {
                    self.check_free(account, &[Scope::Trading], trade.traded_at_ms)?;
                }
            }
        }
        Ok(())
    }

    /// Returns the accounts whose allowances may not be moved to `trading`.
    pub(crate) fn restricted_sellers(&self) -> BTreeSet<u64> {
        let is_restricted = |account: &u64| self.check_free(*account, SELLING, i64::MAX).is_err();
        self.restrictions.keys().copied().filter(is_restricted).collect()
    }

    /// Checks that the account has no active restriction of these scopes that was imposed at or
    /// before `at_ms`.
    pub(crate) fn check_free(&self, account: u64, scopes: &[Scope], at_ms: i64) -> CheckResult {
        let forbids = |one: &&Restriction| {
            one.imposed_at_ms <= at_ms && (one.scope == Scope::All || scopes.contains(&one.scope))
        };
        match self.restrictions.get(&account).into_iter().flatten().find(forbids) {
            None => Ok(()),
            Some(one) => {
                let found = format!("{} ({})", one.number, one.scope);
                Err(Violation::new(
                    of_account(account),
                    "no restriction that forbids this operation",
                    found,
                ))
            }
        }
    }
}

pub(super) fn of_account(account: u64) -> String {
    text!("restrictions of account {account}")
}
