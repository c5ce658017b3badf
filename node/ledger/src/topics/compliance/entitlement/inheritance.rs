//! Passes an advance to the firm that takes over the plant, whose final allocation would otherwise
//! pay the advance again.

use std::collections::BTreeMap;

use super::{EntitlementPart, difference, sum};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceEvent, TransferCause, messages};
use crate::topics::controls::AllowanceBooking;
use crate::topics::holder::Reorganisation;

impl Ledger {
    /// Passes the entitlements that follow a completed transfer of the `moved` allowances.
    pub(crate) fn pass_transferred_entitlements(
        &mut self,
        cause: TransferCause,
        [from, to]: [AccountId; 2],
        moved: &[(InstrumentCode, Quantity)],
    ) {
        let is_emptied = self
            .balances_at(from)
            .is_some_and(|it| it.holdings().all(|(_, held)| held.registered.0 == 0));
        match cause {
            TransferCause::Court => {}
            TransferCause::Merger | TransferCause::Succession if is_emptied => {
                self.pass_all_entitlements([from, to]);
            }
            TransferCause::Merger | TransferCause::Succession | TransferCause::Division => {
                for &(instrument, quantity) in moved {
                    self.pass_entitlement([from, to], instrument, Some(quantity));
                }
            }
        }
    }

    pub(crate) fn pass_all_entitlements(&mut self, parties: [AccountId; 2]) {
        let instruments: Vec<_> = self.all_instruments().keys().copied().collect();
        for instrument in instruments {
            self.pass_entitlement(parties, instrument, None);
        }
    }

    /// Passes up to `limit` given tonnes, or the whole entitlement if there is no limit.
    fn pass_entitlement(
        &mut self,
        [from, to]: [AccountId; 2],
        instrument: InstrumentCode,
        limit: Option<Quantity>,
    ) {
        if !self.is_inheritable(from, instrument) || !self.is_emitter_account(to) {
            return;
        }
        let before = self.entitlement(from, instrument);
        let limited = |quantity: Quantity| limit.map_or(quantity, |it| it.min(quantity));
        let given = limited(self.kept_allocation(from, instrument));
        let withheld = if limit.is_none() { before.withheld() } else { Quantity(0) };
        let unexplained = limited(before.unexplained);
        let has_allocation = given.0 != 0 || withheld.0 != 0;
        if !has_allocation && unexplained.0 == 0 {
            return;
        }
        for account in [from, to] {
            let apply = if account == from { difference } else { sum };
            self.change_entitlement(account, instrument, |it| {
                it.inherited = EntitlementPart {
                    given: apply(it.inherited.given, given),
                    withheld: apply(it.inherited.withheld, withheld),
                };
                if unexplained.0 > 0 {
                    it.is_estimated =
                        before.is_estimated && (it.is_estimated || it.unexplained.0 == 0);
                }
                it.unexplained = apply(it.unexplained, unexplained);
            });
        }
        if has_allocation {
            let what =
                ComplianceEvent::EntitlementInherited { from, to, instrument, given, withheld };
            self.record(what, Vec::new());
        }
    }

    /// Returns the firms that were merged into `account`, but still have an advance of a vintage
    /// for which they have no emissions. Each firm comes with that advance.
    ///
    /// This happens if a firm had emissions at its merger, and they were later corrected to 0 t.
    pub(in crate::topics::compliance) fn stranded_advances(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> BTreeMap<AccountId, Quantity> {
        self.mergers()
            .filter(|it| it.to == account && self.is_inheritable(it.from, instrument))
            .map(|it| (it.from, self.allocated_so_far(it.from, instrument)))
            .filter(|(_, advance)| advance.0 > 0)
            .collect()
    }

    /// Returns the account into which a firm was last merged.
    pub(in crate::topics::compliance) fn merged_into(
        &self,
        account: AccountId,
    ) -> Option<AccountId> {
        self.mergers().filter(|it| it.from == account).last().map(|it| it.to)
    }

    /// Iterates over the mergers and successions.
    fn mergers(&self) -> impl Iterator<Item = &Reorganisation> {
        self.reorganisations_after(0).filter(|it| it.cause != TransferCause::Division)
    }

    /// A firm that has its own emissions or final allocation for a year keeps that year's entitlement.
    fn is_inheritable(&self, account: AccountId, instrument: InstrumentCode) -> bool {
        let Some(year) = instrument.vintage_year() else { return false };
        !self.replays(OldRule::EntitlementsAreComputed)
            && self.is_emitter_account(account)
            && !self.has_final_allocation(account, instrument)
            && self.compliance.books.years.get(&(year, account)).is_none_or(|it| it.verified.0 == 0)
    }

    /// Rejects the reversal of allowances that now count as given to a successor.
    pub(crate) fn require_not_inherited(&self, booking: AllowanceBooking) -> Result<(), Rejection> {
        let entitlement = self.entitlement(booking.account, booking.instrument);
        if entitlement.inherited.given.0 < 0 && booking.quantity > entitlement.received() {
            let message = messages::allocation_inherited(booking.account.0);
            return Err(Rejection::new(Reason::NotReversible, "event", message));
        }
        Ok(())
    }
}
