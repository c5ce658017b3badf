//! Rows of allocations, completed carry-overs and cancellations.

use registry_proto::registry::{self as proto, Allocation, Cancellation, CarryOver};

use super::Lists;
use crate::auditor::Auditor;
use crate::compliance::Compliance;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{AllocationKind, Date, HolderKind, Instrument, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;

/// Returns the account, instrument and tonnes of the event's credit to an account, or of its debit.
fn moved(event: &Event, is_credit: bool) -> Option<(u64, Instrument, i64)> {
    event.postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, instrument, tonnes, .. } if (tonnes > 0) == is_credit => {
            Some((account, instrument, tonnes.saturating_abs()))
        }
        _ => None,
    })
}

impl Lists {
    pub(crate) fn allocation(&self, number: u64) -> Option<&Allocation> {
        self.allocations.get(number)
    }

    pub(crate) fn allocations(&self) -> impl Iterator<Item = &Allocation> {
        self.allocations.0.values()
    }

    pub(super) fn note_movement(&mut self, event: &Event, compliance: &Compliance) {
        if let EventKind::CarryOverLimitFixed { limit } = &event.what {
            let sales = (limit.sold_from, limit.cut_off, limit.net_sold_tonnes);
            self.carry_over_sales.insert((limit.account, limit.instrument), sales);
        }
        if let Some(row) = allocation(event).or_else(|| self.negative_entry(event)) {
            self.allocations.add(row);
        }
        if let Some(row) = self.carry_over(event, compliance) {
            self.carry_overs.add(row);
        }
        if let Some(row) = cancellation(event) {
            self.cancellations.add(row);
        }
    }

    fn negative_entry(&self, event: &Event) -> Option<Allocation> {
        let EventKind::AllocationReversed { allocation, reversed, .. } = event.what else {
            return None;
        };
        let original = self.allocation(reversed)?;
        Some(Allocation {
            allocation_id: allocation,
            quantity_tco2e: -original.quantity_tco2e,
            decided_at_ms: event.ledger_time_ms,
            ..original.clone()
        })
    }

    fn carry_over(&self, event: &Event, compliance: &Compliance) -> Option<CarryOver> {
        let (EventKind::CarriedOver { carry_over, document, .. }
        | EventKind::CarryOverProcessed { carry_over, document, .. }) = &event.what
        else {
            return None;
        };
        let ((account, from, tonnes), (_, to, _)) = (moved(event, false)?, moved(event, true)?);
        let (sold_from, sold_to, net_sold) = match event.what {
            EventKind::CarriedOver { sold_from, sold_to, net_sold, .. } => {
                (sold_from, sold_to, net_sold)
            }
            _ if compliance.has_carry_over_limit(account, to) => {
                *self.carry_over_sales.get(&(account, to))?
            }
            // The conversion of 2019 allowances needs no limit.
            _ => Date::from_days(beijing_days(event.ledger_time_ms)).map(|day| (day, day, 0))?,
        };
        Some(CarryOver {
            carry_over_id: *carry_over,
            account_id: account,
            from_instrument: from.to_string(),
            to_instrument: to.to_string(),
            quantity_tco2e: tonnes,
            sold_from_date: sold_from.to_string(),
            sold_to_date: sold_to.to_string(),
            net_sold_tco2e: net_sold,
            document: document.clone(),
            decided_at_ms: event.ledger_time_ms,
        })
    }
}

fn allocation(event: &Event) -> Option<Allocation> {
    let (number, province, kind, document) = match &event.what {
        EventKind::Allocated { allocation, province, allocated, document } => {
            (allocation, province, *allocated, document)
        }
        // The allowances that an entrusted surrender leaves over are the firm's true-up.
        EventKind::SurrenderEntrusted {
            allocation: allocation @ 1.., province, document, ..
        } => (allocation, province, AllocationKind::TrueUp, document),
        _ => return None,
    };
    let (account, instrument, tonnes) = moved(event, kind != AllocationKind::Recall)?;
    let kind = match kind {
        AllocationKind::PreAllocation => proto::AllocationKind::PreAllocation,
        AllocationKind::TrueUp => proto::AllocationKind::TrueUp,
        AllocationKind::Recall => proto::AllocationKind::Recall,
    };
    Some(Allocation {
        allocation_id: *number,
        province: (*province).into(),
        account_id: account,
        instrument: instrument.to_string(),
        kind: kind.into(),
        quantity_tco2e: tonnes,
        document: document.clone(),
        decided_at_ms: event.ledger_time_ms,
    })
}

/// Returns a cancellation's row without the holder's name, which can change later.
fn cancellation(event: &Event) -> Option<Cancellation> {
    let EventKind::UnitsCancelled { cancellation, beneficiary, reason } = &event.what else {
        return None;
    };
    let (account, instrument, tonnes) = moved(event, false)?;
    Some(Cancellation {
        cancellation_id: *cancellation,
        account_id: account,
        holder: String::new(),
        instrument: instrument.to_string(),
        quantity_tco2e: tonnes,
        beneficiary: beneficiary.clone(),
        reason: reason.clone(),
        cancelled_at_ms: event.ledger_time_ms,
    })
}

impl Auditor {
    /// Compares the holder's name in a listed cancellation with the books, and removes it from the
    /// row. The list has no name for a natural person, and no event names an imported holder.
    pub(super) fn take_holder_name(&self, row: &mut Cancellation) -> CheckResult {
        let listed = std::mem::take(&mut row.holder);
        let holder = self.books.account(row.account_id).ok().and_then(|it| it.holder.as_ref());
        let expected = match holder.map(|holder| (holder.kind, holder.called.1.as_str())) {
            Some((Some(HolderKind::Person), _)) => "",
            Some((Some(_), name)) => name,
            Some((None, _)) | None => return Ok(()),
        };
        same(
            label!("holder of cancellation {} on the node", row.cancellation_id),
            expected,
            &listed,
        )
    }
}
