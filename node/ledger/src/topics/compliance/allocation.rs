//! Allocation from a province's account to its firms, and recall of excess allocations.

use super::{
    Allocation, AllocationKind, ComplianceEvent, ComplianceReceipt, ProvinceCode, QUANTITY,
    into_control_account, less_of, messages, minus, more_of, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{GoodsControl, Position};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::outflow::{Outflow, Purpose};

impl Ledger {
    pub(super) fn allocate(
        &mut self,
        province: ProvinceCode,
        account: AccountId,
        instrument: InstrumentCode,
        kind: AllocationKind,
        quantity: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        if kind == AllocationKind::Recall {
            let message = messages::recall_is_no_allocation();
            return Err(Rejection::new(Reason::Malformed, "kind", message));
        }
        self.check_own_firm(province, account)?;
        let own = self.own_account(province)?;
        self.check_outflow(Outflow::new(own, Purpose::Allocation), "province")?;
        let gives = self.registered(own, instrument, quantity)?;
        let takes = self.known_balances(account, "account_id")?.holding(instrument);
        text::check_line(document, "document")?;
        self.check_new_allocation(account, instrument, kind, document)?;
        self.check_entitled(account, instrument, kind, quantity)?;
        if kind == AllocationKind::PreAllocation && !self.replays(OldRule::UnlimitedPreAllocations)
        {
            self.check_pre_allocation(account, instrument, quantity)?;
        }
        let less = Holding { registered: minus(gives.registered, quantity)?, ..gives };
        let more = Holding { registered: plus(takes.registered, quantity)?, ..takes };

        self.exclude_excess_recalls(account, instrument);
        self.set_holding(own, instrument, less);
        self.set_holding(account, instrument, more);
        let postings = vec![
            less_of(own, instrument, Position::Registered, quantity),
            more_of(account, instrument, Position::Registered, quantity),
        ];
        let allocation = self.note_allocation(Allocation {
            number: self.next_number(Series::Allocation),
            province,
            account,
            instrument,
            kind,
            quantity,
            document: document.to_owned(),
            decided_at: self.now(),
        });
        let (number, document) = (allocation.number, document.to_owned());
        let what = ComplianceEvent::Allocated { allocation: number, province, kind, document };
        self.record(what, postings);
        Ok(ComplianceReceipt::Allocated { allocation, holding: more }.into())
    }

    /// Returns the most that a recall can take now.
    ///
    /// Nobody can move a frozen account's allowances to `registered`, so the recall itself takes the
    /// tradable allowances that no trade and no order needs.
    pub(super) fn recallable(&self, account: AccountId, instrument: InstrumentCode) -> Quantity {
        let registered = self.holding_of(account, instrument).registered;
        if self.replays(OldRule::RecallsTakeOnlyRegistered) || !self.is_frozen(account) {
            return registered;
        }
        Quantity(registered.0.saturating_add(self.uncommitted_allowances(account, instrument).0))
    }

    pub(super) fn recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let province = self.known_province_of(account, "account_id")?;
        self.check_outflow(Outflow::new(account, Purpose::Recall), "account_id")?;
        let holding = if (1..=self.recallable(account, instrument).0).contains(&quantity.0) {
            self.holding_of(account, instrument)
        } else {
            self.registered(account, instrument, quantity)?
        };
        text::check_line(document, "document")?;
        self.check_new_allocation(account, instrument, AllocationKind::Recall, document)?;
        let from_registered = quantity.min(holding.registered);
        let from_trading = minus(quantity, from_registered)?;
        let after = Holding {
            registered: minus(holding.registered, from_registered)?,
            trading: minus(holding.trading, from_trading)?,
            ..holding
        };

        if from_trading.0 > 0 {
            let postings = vec![
                less_of(account, instrument, Position::Trading, from_trading),
                more_of(account, instrument, Position::Registered, from_trading),
            ];
            self.post_and_record(ComplianceEvent::RecallSecured { account }, postings);
        }
        self.set_holding(account, instrument, after);
        self.retire(instrument, quantity);
        self.collect_pending_recall(account, instrument, quantity);
        let postings = vec![
            less_of(account, instrument, Position::Registered, quantity),
            into_control_account(instrument, GoodsControl::Recalled, quantity),
        ];
        let allocation = self.note_allocation(Allocation {
            number: self.next_number(Series::Allocation),
            province,
            account,
            instrument,
            kind: AllocationKind::Recall,
            quantity,
            document: document.to_owned(),
            decided_at: self.now(),
        });
        let (number, document) = (allocation.number, document.to_owned());
        let kind = AllocationKind::Recall;
        self.record(
            ComplianceEvent::Allocated { allocation: number, province, kind, document },
            postings,
        );
        Ok(ComplianceReceipt::Allocated { allocation, holding: after }.into())
    }

    /// Checks that a firm's pre-allocation stays within the allowed share of its latest verified
    /// emissions. A firm that has no verified emissions for an earlier year is not limited.
    pub(super) fn check_pre_allocation(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<(), Rejection> {
        let Some(vintage) = instrument.vintage_year() else { return Ok(()) };
        let mut earlier = self.obligations_of(account).into_iter().rev();
        let Some(last) = earlier.find(|line| line.year < vintage) else { return Ok(()) };
        let carried = i128::from(self.entitlement(account, instrument).carried.given.0.max(0));
        let before =
            self.allocations_in_force(account, instrument).fold(carried, |sum, entry| match entry
                .kind
            {
                AllocationKind::PreAllocation => sum.saturating_add(entry.quantity.0.into()),
                AllocationKind::Recall => sum.saturating_sub(entry.quantity.0.into()).max(0),
                AllocationKind::TrueUp => sum,
            });
        let share = self.pre_allocation_share(vintage, self.sectors_of(account));
        let (all, limit) =
            (before.saturating_add(quantity.0.into()), share.of(last.verified.0.into()));
        if all <= limit {
            return Ok(());
        }
        let message =
            messages::pre_allocation_limit(account.0, all, instrument, share, last.year, limit);
        Err(Rejection::new(Reason::PreAllocationLimit, QUANTITY, message))
    }

    pub(super) fn note_allocation(&mut self, allocation: Allocation) -> Allocation {
        self.put(record::Allocation(allocation.number), allocation.clone());
        self.change_entitlement(allocation.account, allocation.instrument, |it| {
            it.count_entry(&allocation);
        });
        if allocation.kind != AllocationKind::Recall {
            self.wake_undertakings(allocation.account, allocation.instrument);
        }
        allocation
    }
}
