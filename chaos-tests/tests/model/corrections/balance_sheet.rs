//! Every party's assets, debts and security, as the ledger's queries show them.

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, AllocationKind, BankId, ComplianceYear, EntryFilter, InstrumentCode, Ledger,
    PlatformId, PledgeFilter, PledgeId, PledgeState,
};

/// One figure. A text names the position, the control account or the kind of units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Item {
    Allowances(AccountId, InstrumentCode, &'static str),
    Money(AccountId, BankId, &'static str),
    Bank(BankId, &'static str),
    Grams(PlatformId),
    OwedMoney(AccountId, BankId),
    OwedAllowances(AccountId, InstrumentCode),
    PendingRecall(AccountId, InstrumentCode),
    Security(AccountId, BankId, InstrumentCode),
    LockedProceeds(AccountId, BankId, InstrumentCode),
    Collateral(PledgeId, InstrumentCode),
    /// The unpaid claim of a pledge in default.
    Claim(PledgeId),
    Lock(u64),
    TakenFromLock(u64),
    Withdrawal(u64),
    Surrendered(AccountId, ComplianceYear, &'static str),
    PendingSurrender(AccountId, ComplianceYear, &'static str),
    /// A firm's allocations minus its recalls.
    NetAllocation(AccountId, InstrumentCode),
    Instrument(InstrumentCode, &'static str),
}

/// Maps a figure to the sum in which it is compared, or to `None` if it may change.
pub(super) type Grouping = fn(Item) -> Option<Item>;

/// Compares every figure separately.
pub(super) const EXACT: Grouping = Some;

/// A default can move the seller's own allowances to `trading`, and the registry's fees to its
/// reserve. A reversal leaves them there, because they still have the same owner.
pub(super) const FREE_ASSETS_TOGETHER: Grouping = |item| {
    Some(match item {
        Item::Allowances(account, of, "registered" | "trading") => {
            Item::Allowances(account, of, "free")
        }
        Item::Bank(bank, "fees" | "reserve") => Item::Bank(bank, "own money"),
        other => other,
    })
};

/// Compares each party's debts and total assets, adding up its free and locked balances.
/// Also compares the totals of completed bookings, such as the surrendered tonnes.
pub(super) const TOTAL_ASSETS: Grouping = |item| match item {
    Item::Allowances(account, of, _) => Some(Item::Allowances(account, of, "total")),
    Item::Money(account, bank, _) => Some(Item::Money(account, bank, "total")),
    Item::Bank(..)
    | Item::Grams(_)
    | Item::OwedMoney(..)
    | Item::OwedAllowances(..)
    | Item::TakenFromLock(_)
    | Item::Surrendered(..)
    | Item::NetAllocation(..)
    | Item::Instrument(..) => Some(item),
    _ => None,
};

#[derive(Default)]
pub(super) struct BalanceSheet(Vec<(Item, i64)>);

impl BalanceSheet {
    pub(super) fn of(ledger: &Ledger) -> Self {
        let mut sheet = Self::default();
        sheet.add_accounts(ledger);
        sheet.add_encumbrances(ledger);
        sheet.add_allocations(ledger);
        sheet.add_instruments(ledger);
        for bank in ledger.banks() {
            let own = bank.control_accounts;
            for (name, amount) in [
                ("balance", bank.balance),
                ("deposited", bank.deposited),
                ("interbank", bank.interbank),
                ("proceeds", bank.proceeds),
                ("fees", own.fees),
                ("reserve", own.reserve),
                ("suspense", own.suspense),
                ("withdrawn", own.withdrawn),
            ] {
                sheet.add(Item::Bank(bank.id, name), amount.0);
            }
        }
        for platform in ledger.platforms() {
            sheet.add(Item::Grams(platform.id), platform.credited.0 - platform.burned.0);
        }
        sheet
    }

    fn add(&mut self, item: Item, figure: i64) {
        if figure != 0 {
            self.0.push((item, figure));
        }
    }

    fn add_accounts(&mut self, ledger: &Ledger) {
        for account in ledger.accounts_after(0, usize::MAX) {
            let id = account.id;
            for (of, held) in account.holdings {
                self.add(Item::Allowances(id, of, "registered"), held.registered.0);
                self.add(Item::Allowances(id, of, "trading"), held.trading.0);
                self.add(Item::Allowances(id, of, "pending_in"), held.pending_in.0);
                self.add(Item::Allowances(id, of, "pending_out"), held.pending_out.0);
                self.add(Item::Allowances(id, of, "pledged"), held.pledged.0);
                self.add(Item::Allowances(id, of, "frozen"), held.frozen.0);
                for (bank, locked) in ledger.locked_proceeds_of(id, of) {
                    self.add(Item::LockedProceeds(id, bank, of), locked.amount.0);
                }
            }
            for (bank, money) in account.cash {
                self.add(Item::Money(id, bank, "available"), money.available.0);
                self.add(Item::Money(id, bank, "pending_out"), money.pending_out.0);
                let Some(security) = ledger.security(id, bank) else { continue };
                for (of, locked) in &security.allowances {
                    self.add(Item::Security(id, bank, *of), locked.0);
                }
            }
            for (of, owed) in ledger.tonnes_owed_by(id) {
                self.add(Item::OwedAllowances(id, of), owed.0);
            }
            for (of, owed) in ledger.pending_recalls_of(id) {
                self.add(Item::PendingRecall(id, of), owed.0);
            }
            self.add_surrenders(ledger, id);
        }
    }

    fn add_surrenders(&mut self, ledger: &Ledger, firm: AccountId) {
        for line in ledger.obligations_of(firm) {
            for (units, surrendered, pending) in [
                ("allowances", line.surrendered.allowances, line.pending.allowances),
                ("reductions", line.surrendered.reductions, line.pending.reductions),
            ] {
                self.add(Item::Surrendered(firm, line.year, units), surrendered.0);
                self.add(Item::PendingSurrender(firm, line.year, units), pending.0);
            }
        }
    }

    /// Adds one figure for each entry. A comparison sums the figures of the same item.
    fn add_allocations(&mut self, ledger: &Ledger) {
        for entry in ledger.allocations_after(EntryFilter::default(), 0, usize::MAX) {
            let sign = if entry.kind == AllocationKind::Recall { -1 } else { 1 };
            self.add(Item::NetAllocation(entry.account, entry.instrument), sign * entry.quantity.0);
        }
    }

    fn add_instruments(&mut self, ledger: &Ledger) {
        for instrument in ledger.instruments() {
            for (name, total) in [
                ("issued", instrument.issued),
                ("held", instrument.held),
                ("surrendered", instrument.retired.surrendered),
                ("cancelled", instrument.retired.cancelled),
                ("carried out", instrument.retired.carried_out),
                ("recalled", instrument.retired.recalled),
            ] {
                self.add(Item::Instrument(instrument.code, name), total.0);
            }
        }
    }

    fn add_encumbrances(&mut self, ledger: &Ledger) {
        for (account, bank, owed) in ledger.claims() {
            self.add(Item::OwedMoney(account, bank), owed.0);
        }
        let open = PledgeFilter { open_only: true, ..PledgeFilter::default() };
        for pledge in ledger.pledges_after(open, PledgeId(0), usize::MAX) {
            self.add(Item::Collateral(pledge.id, pledge.instrument), pledge.quantity.0);
            if matches!(pledge.state, PledgeState::Defaulted | PledgeState::Enforcing) {
                self.add(Item::Claim(pledge.id), pledge.claim.0 - pledge.proceeds.0);
            }
        }
        for lock in ledger.locks_after(None, 0, usize::MAX) {
            self.add(Item::Lock(lock.number), lock.quantity.0);
            self.add(Item::TakenFromLock(lock.number), lock.taken.0);
        }
        for withdrawal in ledger.withdrawals_after(Default::default(), 0, usize::MAX) {
            self.add(Item::Withdrawal(withdrawal.number), withdrawal.amount.0);
        }
    }

    /// Returns how much each sum has grown since an earlier sheet, without the unchanged sums.
    pub(super) fn changes_since(&self, before: &Self, grouping: Grouping) -> BTreeMap<Item, i128> {
        // Skipping the common start and end keeps the map small.
        let (mut old, mut new) = (&before.0[..], &self.0[..]);
        while !old.is_empty() && old.first() == new.first() {
            (old, new) = (&old[1..], &new[1..]);
        }
        while !old.is_empty() && old.last() == new.last() {
            (old, new) = (&old[..old.len() - 1], &new[..new.len() - 1]);
        }
        let mut changes = BTreeMap::new();
        for (figures, sign) in [(old, -1), (new, 1)] {
            for (item, figure) in figures {
                if let Some(sum) = grouping(*item) {
                    *changes.entry(sum).or_default() += sign * i128::from(*figure);
                }
            }
        }
        changes.retain(|_, change| *change != 0);
        changes
    }
}
