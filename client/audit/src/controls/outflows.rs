//! Checks that allowances or money do not leave an account while a restriction or another claim
//! blocks them.
//!
//! This module covers the cases that version 12 of the rules added. `docs/market/outflows.md` lists
//! all cases.

use registry_wording::text;

use crate::auditor::Auditor;
use crate::books::Books;
use crate::cluster::{AUTHORITIES_GIVE_NO_COLLATERAL, OUTFLOWS_GATED};
use crate::finding::{CheckResult, Violation};
use crate::journal::code::{
    CashPart, Date, HolderKind, PositionPart, RestrictionScope as Scope, Shortage,
};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::LockParties;
use crate::journal::trade::TradeLine;
use crate::pledge::Waiver;
use crate::settlement::day::Day;

impl Auditor {
    /// Checks that no restriction or other claim blocks the event's outflow. Called before the
    /// event changes the books.
    pub(crate) fn check_outflow(&self, event: &Event) -> CheckResult {
        let unrestricted = |account, scope| self.holders.check_free(account, &[scope], i64::MAX);
        match &event.what {
            EventKind::PledgeAccepted { parties }
            | EventKind::PledgeActivated { parties, .. }
            | EventKind::Substituted { parties, .. } => unrestricted(parties.pledgor, Scope::Units),
            EventKind::PledgedSold { parties, .. }
                if self.pledges.get(parties.pledge)?.claim_fen == 0 =>
            {
                self.holders.check_free(parties.pledgor, &[Scope::Units, Scope::Trading], i64::MAX)
            }
            EventKind::UndertakingMade { account, .. } => unrestricted(*account, Scope::Units),
            EventKind::ClaimTakenOver { insurer, .. } => unrestricted(*insurer, Scope::Cash),
            EventKind::LockAccepted { parties } => unrestricted(parties.holder, Scope::Units),
            EventKind::PledgeProposed { pledgor: holder, .. }
            | EventKind::LockOffered { parties: LockParties { holder, .. }, .. }
                if self.cluster.rules_version() >= AUTHORITIES_GIVE_NO_COLLATERAL =>
            {
                self.check_not_provincial(*holder)
            }
            EventKind::RepoProposed { terms, .. } => self.check_not_provincial(terms.seller),
            EventKind::RepoOpened { repo, seller, .. } => {
                let terms = self.repos.terms(*repo);
                if terms.is_some_and(|terms| terms.return_price_fen > terms.opening_price_fen) {
                    unrestricted(*seller, Scope::Cash)?;
                }
                self.check_not_provincial(*seller)
            }
            _ => Ok(()),
        }
    }

    /// Checks that an insurer may give up its claim, which is worth money to it.
    pub(crate) fn check_waiver(&self, event: &Event, waiver: Waiver) -> CheckResult {
        self.books.must_not_be_frozen(waiver.insurer)?;
        self.holders.check_free(waiver.insurer, &[Scope::Cash], i64::MAX)?;
        if self.is_strict(event) { self.check_no_debt(waiver.insurer) } else { Ok(()) }
    }

    /// Checks that a provincial account sells only in its own auctions.
    pub(crate) fn check_sellers(&self, date: Date, trades: &[TradeLine]) -> CheckResult {
        if self.cluster.rules_version() < OUTFLOWS_GATED {
            return Ok(());
        }
        let mut ordinary = trades.iter().filter(|trade| !self.auctions.is_of_seller(date, trade));
        ordinary.try_for_each(|trade| self.check_not_provincial(trade.seller))
    }

    pub(crate) fn check_not_provincial(&self, seller: u64) -> CheckResult {
        // The events do not reveal the kind of an imported account until it allocates.
        let is_provincial = self.books.kind(seller) == Some(HolderKind::Province)
            || self.compliance.allocators.contains(&seller);
        match is_provincial {
            true => Err(Violation::new(text!("kind of account {seller}"), "a firm", "a province")),
            false => Ok(()),
        }
    }
}

/// Returns the shortage that prevents a repo's leg, given that the parties must keep enough for the
/// day's undelivered trades, and must keep the amount that `reserved` returns for a posting.
pub(crate) fn leg_shortage(
    books: &Books,
    day: Option<&Day>,
    reserved: &impl Fn(&Posting) -> i128,
    leg: &[Posting],
) -> Option<Shortage> {
    let Some(day) = day else { return books.short_of(leg) };
    let with_trades = |posting: &Posting| {
        let mut posting = *posting;
        let needed = needed_for_trades(day, &posting).max(reserved(&posting));
        let needed = i64::try_from(needed).unwrap_or(i64::MAX);
        if let Posting::Goods { tonnes: change, .. } | Posting::Cash { fen: change, .. } =
            &mut posting
        {
            *change = change.saturating_sub(needed);
        }
        posting
    };
    books.short_of(&leg.iter().map(with_trades).collect::<Vec<_>>())
}

/// If a posting reduces a balance, returns how much of that balance the day's undelivered trades
/// need. Returns 0 for any other posting.
pub(crate) fn needed_for_trades(day: &Day, posting: &Posting) -> i128 {
    match *posting {
        Posting::Goods { account, instrument, part: PositionPart::Trading, tonnes: ..0 } => {
            let sales =
                day.waiting().filter(|one| (one.seller, one.instrument) == (account, instrument));
            sales.map(|sale| i128::from(sale.tonnes)).sum()
        }
        Posting::Cash { account, bank, part: CashPart::Available, fen: ..0 } => {
            let purchases =
                day.waiting().filter(|one| (one.buyer, one.buyer_bank.into()) == (account, bank));
            purchases.map(|one| i128::from(one.tonnes) * i128::from(one.price_fen)).sum()
        }
        _ => 0,
    }
}
