//! The parts of a firm's allocation that come from the previous system or from another firm.

use std::collections::BTreeSet;

use registry_ledger::{
    AccountId, AccountKind, AllocationKind, AllowanceBooking, CarriedSteps, ComplianceYear,
    InstrumentCode, Ledger, Quantity, Reason, TransferCause,
};

use crate::model::compare::{Difference, same};
use crate::model::compliance::vintage;
use crate::model::controls::recorded;
use crate::model::{Model, Outcome, Refused, check_text, refuse};

impl Model {
    pub(in crate::model) fn carried_steps(
        &self,
        firm: AccountId,
        of: InstrumentCode,
    ) -> Option<&CarriedSteps> {
        self.files.carried.iter().rfind(|it| (it.account, it.instrument) == (firm, of))
    }

    /// Returns the given and the withheld tonnes that a firm has inherited and not passed on.
    pub(super) fn inherited(&self, firm: AccountId, of: InstrumentCode) -> [i128; 2] {
        let own = self.files.inherited.iter().filter(|it| (it.0, it.1) == (firm, of));
        own.fold([0, 0], |[given, withheld], it| [given + it.2, withheld + it.3])
    }

    pub(super) fn uncounted_recalls(&self, firm: AccountId, of: InstrumentCode) -> i128 {
        self.files.uncounted.iter().rfind(|it| (it.0, it.1) == (firm, of)).map_or(0, |it| it.2)
    }

    /// Makes sure that the firm's next allowances count in full.
    pub(in crate::model) fn forget_excess_recalls(&mut self, firm: AccountId, of: InstrumentCode) {
        let excess = self.still_to_recall(firm, of) - self.net_of_recalls(firm, of);
        if excess > self.uncounted_recalls(firm, of) {
            self.files.uncounted.push((firm, of, excess));
            self.cap_uncounted_recalls(firm, of);
        }
    }

    pub(in crate::model) fn cap_uncounted_recalls(&mut self, firm: AccountId, of: InstrumentCode) {
        let recalls = self.compliance.allocations.iter().filter(|it| {
            (it.account, it.instrument, it.kind) == (firm, of, AllocationKind::Recall)
        });
        let all = recalls.map(|it| i128::from(it.quantity.0)).sum::<i128>()
            + self.still_to_recall(firm, of);
        if all < self.uncounted_recalls(firm, of) {
            self.files.uncounted.push((firm, of, all));
        }
    }

    pub(in crate::model) fn carry_entitlements(
        &mut self,
        lines: &[CarriedSteps],
        document: &str,
    ) -> Outcome {
        let is_repeated = |line: &CarriedSteps| {
            let key = (line.account, line.instrument);
            lines.iter().filter(|it| (it.account, it.instrument) == key).count() > 1
        };
        if lines.is_empty() || lines.len() > 4_096 || lines.iter().any(is_repeated) {
            return refuse(Reason::OutOfRange, "lines");
        }
        for (index, line) in lines.iter().enumerate() {
            self.check_carried_line(line)
                .map_err(|(reason, field)| (reason, format!("lines[{index}].{field}")))?;
        }
        check_text(document, 200, "document")?;
        for &CarriedSteps { account, instrument, given, .. } in lines {
            let added =
                given.0 - self.carried_steps(account, instrument).map_or(0, |it| it.given.0);
            let rest = self.uncounted_recalls(account, instrument) - i128::from(added.max(0));
            self.files.uncounted.push((account, instrument, rest.max(0)));
        }
        self.files.carried.extend_from_slice(lines);
        recorded()
    }

    fn check_carried_line(&self, line: &CarriedSteps) -> Result<(), Refused> {
        let (firm, of) = (line.account, line.instrument);
        self.check_open(firm, "account_id")?;
        if self.kind_of(firm) != Some(AccountKind::Emitter) {
            return refuse(Reason::AccountKind, "account_id");
        }
        self.check_instrument(of, "instrument")?;
        if vintage(of).is_none() {
            return refuse(Reason::VintageNotAllowed, "instrument");
        }
        let is_wrong = |tonnes: Quantity, inherited: i128| {
            tonnes.0 > 10_i64.pow(12) || i128::from(tonnes.0) + inherited.max(0) < 0
        };
        let [given, withheld] = self.inherited(firm, of);
        let replaced = self.carried_steps(firm, of).map_or(0, |it| i128::from(it.withheld.0));
        if is_wrong(line.given, given) {
            return refuse(Reason::OutOfRange, "given_tco2e");
        }
        if is_wrong(line.withheld, withheld)
            || self.withheld(firm, of) + i128::from(line.withheld.0) < replaced
        {
            return refuse(Reason::OutOfRange, "withheld_tco2e");
        }
        if line.due.is_some_and(|due| is_wrong(due, 0)) {
            return refuse(Reason::OutOfRange, "final_allocation_tco2e");
        }
        Ok(())
    }

    pub(in crate::model) fn check_still_due(
        &self,
        firm: AccountId,
        of: InstrumentCode,
        tonnes: i128,
        is_advance: bool,
    ) -> Result<(), Refused> {
        let due = self.final_allocation(firm, of);
        if due.is_some_and(|due| is_advance || self.given(firm, of) + tonnes > due) {
            return refuse(Reason::AlreadyAllocated, "quantity_tco2e");
        }
        Ok(())
    }

    pub(in crate::model) fn check_not_passed_on(
        &self,
        booking: AllowanceBooking,
    ) -> Result<(), Refused> {
        let AllowanceBooking { account, instrument, quantity, .. } = booking;
        if self.inherited(account, instrument)[0] < 0
            && self.net_of_recalls(account, instrument) < i128::from(quantity.0)
        {
            return refuse(Reason::NotReversible, "event");
        }
        Ok(())
    }

    pub(in crate::model) fn inherit_by_transfer(
        &mut self,
        cause: TransferCause,
        [from, to]: [AccountId; 2],
        moved: &[(InstrumentCode, Quantity)],
    ) {
        let has_rest = self
            .positions
            .instruments_of(from)
            .into_iter()
            .any(|code| self.positions.holding(from, code).registered.0 > 0);
        if cause != TransferCause::Division && !has_rest {
            return self.inherit_everything([from, to]);
        }
        for &(of, quantity) in moved {
            self.inherit([from, to], of, self.received(from, of).min(quantity.0.into()), 0);
        }
    }

    pub(in crate::model) fn inherit_everything(&mut self, [from, to]: [AccountId; 2]) {
        for (_, of) in self.entitled().into_iter().filter(|it| it.0 == from) {
            self.inherit([from, to], of, self.received(from, of), self.withheld(from, of));
        }
    }

    fn inherit(
        &mut self,
        [from, to]: [AccountId; 2],
        of: InstrumentCode,
        given: i128,
        withheld: i128,
    ) {
        let Some(year) = vintage(of).and_then(ComplianceYear::from_year) else { return };
        if [from, to].map(|it| self.kind_of(it)) == [Some(AccountKind::Emitter); 2]
            && self.final_allocation(from, of).is_none()
            && self.owed(from, year).unwrap_or(0) == 0
        {
            self.files.inherited.extend([(from, of, -given, -withheld), (to, of, given, withheld)]);
        }
    }

    /// Returns every pair of account and instrument that may have an allocation.
    fn entitled(&self) -> BTreeSet<(AccountId, InstrumentCode)> {
        let allocated = self.compliance.allocations.iter().map(|it| (it.account, it.instrument));
        allocated
            .chain(self.surrenders().iter().map(|it| (it.account, it.instrument)))
            .chain(self.files.carried.iter().map(|it| (it.account, it.instrument)))
            .chain(self.files.withheld.iter().map(|it| (it.0, it.1)))
            .chain(self.files.inherited.iter().map(|it| (it.0, it.1)))
            .collect()
    }
}

pub(super) fn compare(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for (firm, of) in model.entitled() {
        let expected = (
            model.final_allocation(firm, of),
            model.net_of_recalls(firm, of),
            model.withheld(firm, of),
        );
        let (stored, wide) = (ledger.entitlement(firm, of), |it: Quantity| i128::from(it.0));
        let found = (stored.due().map(wide), wide(stored.received()), wide(stored.withheld()));
        same(|| format!("entitlement of {} to {of}", firm.0), &expected, &found)?;
    }
    Ok(())
}
