//! Checks the invariants of yearly compliance, by recomputing every sum and index from the stored
//! entries.

use std::collections::BTreeMap;

use super::{
    AllocationKind, CarryOverState, Compliance, Retired, SurrenderQuantities, SurrenderState,
    YearLine,
};
use crate::base::types::{AccountKind, Quantity};
use crate::invariants::{BrokenInvariant, ensure};
use crate::ledger::Ledger;

impl Ledger {
    /// Checks the invariants of yearly compliance:
    ///
    /// - The cached sums agree with the entries.
    /// - Each `pending_out` position equals the account's pending surrenders, carry-over
    ///   applications and locks together.
    /// - Each province's own account is of the kind "province", and each of its firms is an
    ///   emitter.
    pub(crate) fn check_compliance(&self) -> Result<(), BrokenInvariant> {
        let compliance = &self.compliance.books;
        compliance.check_sums()?;
        compliance.check_years()?;
        compliance.check_offsets()?;
        let mut pending: BTreeMap<_, i128> = BTreeMap::new();
        for entry in compliance.surrenders.iter() {
            let listed = compliance.waiting.contains(&(entry.account, entry.number));
            let of_holder = compliance.waiting.contains(&(entry.holder(), entry.number));
            ensure(listed == entry.decided_at.is_none() && of_holder == listed, || {
                format!("surrender {} is {:?}, waiting: {listed}", entry.number, entry.state)
            })?;
            if entry.state == SurrenderState::Pending && entry.offset().is_none() {
                let sum = pending.entry((entry.holder().0, entry.instrument)).or_default();
                *sum = sum.saturating_add(entry.quantity.0.into());
            }
        }
        let applied =
            compliance.applications.iter().filter(|it| it.state == CarryOverState::Pending);
        let applied = applied.map(|it| (it.account, it.from, it.quantity));
        let locked = self
            .locks_after(None, 0, usize::MAX)
            .into_iter()
            .map(|it| (it.account, it.instrument, it.quantity));
        for (account, instrument, quantity) in applied.chain(locked).filter(|it| it.2.0 != 0) {
            let sum = pending.entry((account.0, instrument)).or_default();
            *sum = sum.saturating_add(quantity.0.into());
        }
        for (number, balances) in self.all_balances() {
            for (instrument, holding) in balances.holdings() {
                let asked = pending.remove(&(number, instrument)).unwrap_or_default();
                ensure(i128::from(holding.pending_out.0) == asked, || {
                    format!("account {number} holds {holding:?}, its surrenders ask {asked} t")
                })?;
            }
        }
        ensure(pending.is_empty(), || format!("surrenders without tonnes: {pending:?}"))?;
        for (account, province) in &compliance.provinces {
            let own = compliance.own_accounts.get(province) == Some(account);
            let firm = compliance.firms.get(province).is_some_and(|all| all.contains(account));
            let kind = self.account_at(*account).map(|account| account.kind);
            let fits = match kind {
                Some(AccountKind::Province) => own && !firm,
                Some(AccountKind::Emitter) => firm && !own,
                Some(AccountKind::Institution | AccountKind::Person) | None => false,
            };
            ensure(fits, || format!("account {} is {kind:?} of province {province}", account.0))?;
        }
        let indexed = compliance
            .firms
            .values()
            .fold(compliance.own_accounts.len(), |sum, firms| sum.saturating_add(firms.len()));
        ensure(indexed == compliance.provinces.len(), || {
            format!("{indexed} accounts of provinces, {} have one", compliance.provinces.len())
        })
    }
}

impl Compliance {
    fn check_sums(&self) -> Result<(), BrokenInvariant> {
        let mut retired: BTreeMap<_, Retired> = BTreeMap::new();
        let recalls = self.allocations.iter().filter(|entry| entry.kind == AllocationKind::Recall);
        for entry in recalls {
            add(&mut retired.entry(entry.instrument).or_default().recalled, entry.quantity);
        }
        let approved =
            self.surrenders.iter().filter(|entry| entry.state == SurrenderState::Approved);
        for entry in approved.filter(|entry| entry.offset().is_none()) {
            add(&mut retired.entry(entry.instrument).or_default().surrendered, entry.quantity);
        }
        for entry in self.cancellations.iter() {
            add(&mut retired.entry(entry.instrument).or_default().cancelled, entry.quantity);
        }
        let mut carried_into = BTreeMap::new();
        for entry in self.carry_overs.iter() {
            add(&mut retired.entry(entry.from).or_default().carried_out, entry.quantity);
            add(carried_into.entry((entry.account, entry.to)).or_default(), entry.quantity);
        }
        retired.retain(|_, sums| *sums != Retired::default());
        ensure(retired == self.retired, || {
            format!("retired {:?}, the entries give {retired:?}", self.retired)
        })?;
        ensure(carried_into == self.carried_into, || {
            format!("carried into {:?}, the entries give {carried_into:?}", self.carried_into)
        })
    }

    /// Checks that each offset's quantity is fully accounted for. Every tonne must be unused, part
    /// of a pending surrender, or part of exactly one instruction to the CCER registry.
    ///
    /// Also checks that an offset's `used` quantity equals its approved surrenders.
    fn check_offsets(&self) -> Result<(), BrokenInvariant> {
        let mut parts: BTreeMap<u64, [Quantity; 2]> = BTreeMap::new();
        for instruction in self.instructions.iter() {
            add(&mut parts.entry(instruction.offset).or_default()[0], instruction.quantity);
        }
        for entry in self.surrenders.iter() {
            let Some(offset) = entry.offset() else { continue };
            let [gone, used] = parts.entry(offset).or_default();
            if entry.state == SurrenderState::Pending {
                add(gone, entry.quantity);
            } else if entry.state == SurrenderState::Approved {
                add(used, entry.quantity);
            }
        }
        self.offsets.iter().try_for_each(|offset| {
            let [gone, used] = parts.get(&offset.number).copied().unwrap_or_default();
            let is_whole = offset.left.checked_add(gone) == Some(offset.item.quantity);
            ensure(is_whole && offset.left.0 >= 0 && used == offset.used, || {
                format!("{gone:?} are gone and {used:?} used of {offset:?}")
            })
        })
    }

    fn check_years(&self) -> Result<(), BrokenInvariant> {
        let mut years: BTreeMap<_, YearLine> = BTreeMap::new();
        for entry in self.emissions.iter() {
            let line = years.entry((entry.year, entry.account)).or_default();
            let replaced = (line.emissions != 0).then_some(line.emissions);
            ensure(replaced == entry.corrects && entry.verified.0 >= 0, || {
                format!("emissions {} follow {replaced:?}: {entry:?}", entry.number)
            })?;
            (line.emissions, line.verified) = (entry.number, entry.verified);
        }
        for entry in self.surrenders.iter() {
            let line = years.entry((entry.year, entry.account)).or_default();
            // An approved surrender can have a quantity of zero, if all of it was later returned as
            // excess.
            let least = i64::from(entry.state != SurrenderState::Approved);
            ensure(line.emissions != 0 && entry.quantity.0 >= least, || {
                format!("surrender {} has no obligation: {entry:?}", entry.number)
            })?;
            let means: Option<&mut SurrenderQuantities> = match entry.state {
                SurrenderState::Pending | SurrenderState::Confirming => Some(&mut line.pending),
                SurrenderState::Approved => Some(&mut line.surrendered),
                SurrenderState::Declined | SurrenderState::Asked => None,
            };
            if let Some(means) = means {
                add(means.part_mut(entry.instrument), entry.quantity);
            }
            let decided =
                matches!(entry.state, SurrenderState::Approved | SurrenderState::Declined);
            ensure(decided == entry.decided_at.is_some(), || {
                format!("surrender {} is {:?}", entry.number, entry.state)
            })?;
        }
        ensure(years == self.years, || "obligations differ from their entries".to_owned())
    }
}

fn add(sum: &mut Quantity, more: Quantity) {
    *sum = Quantity(sum.0.saturating_add(more.0));
}
