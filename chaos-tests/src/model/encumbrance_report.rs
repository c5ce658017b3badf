//! The report of a search, added up from all contracts and court orders.

use std::collections::BTreeSet;

use registry_ledger::{
    AccountId, AccountKind, ComingSurrender, EncumbranceReport, FreezeTarget, InstrumentCode,
    InstrumentEncumbrances, PledgeState, Quantity, RepoState, Restricted,
};

use super::calendar::{beijing_day, day_number};
use super::positions::fits;
use super::pre_trade::Reservable;
use super::{Model, Planted};

fn total<T: Into<i128>>(tonnes: impl IntoIterator<Item = T>) -> Quantity {
    let sum: i128 = tonnes.into_iter().map(Into::<i128>::into).sum();
    Quantity(i64::try_from(sum).unwrap_or(i64::MAX))
}

impl Model {
    /// Returns the report that a search must give now, or `None` for an unknown account.
    #[must_use]
    pub fn encumbrance_report(&self, account: AccountId) -> Option<EncumbranceReport> {
        let holder = self.accounts.get(account.0.checked_sub(1)? as usize)?;
        let is_restricted = self
            .restrictions_of(account)
            .any(|it| matches!(it.scope, Restricted::Units | Restricted::All));
        let is_blocked = is_restricted
            || self.is_frozen(account)
            || holder.kind == AccountKind::Province
            || self.check_no_debt(account, "").is_err();
        // An undertaking may name a vintage that the registry has not defined yet.
        let undertaken = self.undertakings.iter().map(|it| it.terms.instrument);
        let codes: BTreeSet<_> = self.instruments.keys().copied().chain(undertaken).collect();
        let lines = codes.into_iter().map(|of| {
            let mut line = self.report_line(account, of);
            let last_day = self.pledges.usable_until.get(&of);
            if is_blocked || last_day.is_some_and(|it| day_number(*it) <= beijing_day(self.now)) {
                line.free = Quantity(0);
            }
            (of, line)
        });
        Some(EncumbranceReport {
            account,
            uscc: holder.uscc.clone(),
            name: holder.name.clone(),
            issuer: self.issuer_name(),
            is_frozen: self.is_frozen(account),
            is_restricted,
            owes_reserve: self.owes_reserve(account),
            instruments: lines.filter(|(_, it)| *it != InstrumentEncumbrances::default()).collect(),
            surrenders: self.coming_surrenders(account),
        })
    }

    fn report_line(&self, account: AccountId, of: InstrumentCode) -> InstrumentEncumbrances {
        let held = self.positions.holding(account, of);
        let own = self.pledges.contracts.iter().filter(|it| it.pledgor == account);
        let substitutes = own.clone().filter_map(|it| it.other).filter(|it| it.instrument == of);
        // A contract that has ended holds nothing.
        let (offers, mut pledges): (Vec<_>, Vec<_>) = own
            .filter(|it| it.instrument == of)
            .partition(|it| matches!(it.state, PledgeState::Proposed | PledgeState::Accepted));
        if self.plants(Planted::ReportOmitsPledges) {
            pledges.clear();
        }
        let offered =
            offers.iter().map(|it| fits(it.tonnes)).chain(substitutes.map(|it| it.quantity.0));
        let securities = self.banks.keys().filter_map(|bank| self.security(account, *bank));
        let secured = securities.flat_map(|it| it.allowances).filter(|(code, _)| *code == of);
        let mut orders = self.standing();
        orders.retain(|it| {
            it.account == account
                && matches!(it.target, FreezeTarget::Tonnes { instrument, .. } if instrument == of)
        });
        let locks = self.locks.iter().filter(|it| (it.account, it.instrument) == (account, of));
        let locked = total(locks.map(|it| it.quantity.0));
        let repos = self.repos.iter().filter(|it| it.state == RepoState::Open);
        let repos = repos.map(|it| it.terms).filter(|it| it.instrument == of);
        let undertakings = self
            .undertakings
            .iter()
            .filter(|it| (it.account, it.terms.instrument) == (account, of));
        let recalls = self.pending_recalls(account).into_iter().filter(|(code, _)| *code == of);
        let recalled = total(recalls.map(|(_, owed)| owed.0));
        let unreserved = self.unreserved(account, Reservable::Tonnes(of));
        let spare = fits(self.spare_tonnes(account, of).min(unreserved).max(0));
        let positions = [
            held.registered,
            held.trading,
            held.pending_in,
            held.pending_out,
            held.pledged,
            held.frozen,
        ];
        InstrumentEncumbrances {
            held: total(positions.map(|it| it.0)),
            free: Quantity((held.registered.0 + spare - recalled.0).max(0)),
            pledged: total(pledges.iter().map(|it| it.tonnes)),
            offered: total(offered),
            reserve_security: total(secured.map(|(_, tonnes)| tonnes.0)),
            frozen: total(orders.iter().map(|it| it.held())),
            stayed: total(pledges.iter().filter(|it| self.stays(it.id) > 0).map(|it| it.tonnes)),
            queued: total(orders.iter().map(|it| it.missing)),
            locked,
            set_aside: Quantity(held.pending_out.0 - locked.0),
            committed: Quantity(held.trading.0 - spare),
            bought_today: held.pending_in,
            repo_bought: total(
                repos.clone().filter(|it| it.buyer == account).map(|it| it.quantity.0),
            ),
            repo_sold: total(repos.filter(|it| it.seller == account).map(|it| it.quantity.0)),
            undertaken: total(undertakings.map(|it| it.terms.quantity.0)),
            recalled,
        }
    }

    fn coming_surrenders(&self, account: AccountId) -> Vec<ComingSurrender> {
        let mut lines: Vec<ComingSurrender> = Vec::new();
        for owed in self.obligations().iter().filter(|it| it.account == account) {
            lines.retain(|earlier| earlier.shortfall.0 > 0);
            let missing = i128::from(owed.verified.0) - owed.surrendered.total();
            lines.push(ComingSurrender {
                year: owed.year,
                verified: owed.verified,
                shortfall: Quantity(fits(missing.max(0))),
                deadline: match missing > 0 {
                    true => self.own_deadline(account, owed.year),
                    false => self.surrender_deadline(owed.year),
                },
            });
        }
        lines
    }
}
