//! Rebuilds a node's lists from the events: emissions, surrenders, allocations, cancellations,
//! offsets, carry-overs and their applications, locks, consents and parameters.
//!
//! The rebuilt rows are compared with the node's rows, field by field. The checks of proof
//! certificates and of surrender deadlines also use them.

mod compliance;
mod movements;
mod offsets;

use std::collections::BTreeMap;
use std::fmt::Debug;

use prost::Message;
use registry_proto::registry::{
    Allocation, Cancellation, CarryOver, CarryOverApplication, Consent, Emissions, Lock, Offset,
    OffsetInstruction, Parameter, Surrender,
};

use crate::auditor::Auditor;
use crate::compliance::Compliance;
use crate::finding::{CheckResult, Violation, same, same_page};
use crate::journal::bytes::{DecodeError, Reader, Wire};
use crate::journal::code::{Date, Instrument, ParameterName};
use crate::journal::event::{Event, EventKind};
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Lists {
    emissions: Rows<Emissions>,
    surrenders: Rows<Surrender>,
    applications: Rows<CarryOverApplication>,
    offsets: Rows<Offset>,
    instructions: Rows<OffsetInstruction>,
    locks: Rows<Lock>,
    parameters: Rows<Parameter>,
    /// The last day on which a bank may see a firm's emissions, by account and bank. Withdrawn
    /// consents are omitted.
    consents: BTreeMap<(u64, u64), Date>,
    allocations: Rows<Allocation>,
    carry_overs: Rows<CarryOver>,
    cancellations: Rows<Cancellation>,
    /// The first and the last day of sales and the net tonnes sold on which a carry-over limit is
    /// based, by account and target vintage.
    carry_over_sales: BTreeMap<(u64, Instrument), (Date, Date, i64)>,
}

kept!(
    Lists: emissions, surrenders, applications, offsets, instructions, locks, parameters, consents,
    allocations, carry_overs, cancellations, carry_over_sales
);

/// A row of a list that is numbered from 1 and from which no row is ever removed.
pub(crate) trait Row: Message + Clone + Default + PartialEq + Debug {
    /// The list's name in findings.
    const LIST: &'static str;

    fn number(&self) -> u64;
    fn rows(lists: &Lists) -> &Rows<Self>;
    /// Returns the number of rows that the events have added.
    fn count(auditor: &Auditor) -> u64;
    /// Checks the fields that are not stored in the rebuilt row, and clears them.
    fn take_derived_fields(&mut self, _auditor: &Auditor) -> CheckResult {
        Ok(())
    }
}

macro_rules! rows {
    ($($row:ident.$number:ident in $rows:ident: $list:literal, $($kind:ident)|+;)+) => {$(
        impl Row for $row {
            const LIST: &'static str = $list;

            fn number(&self) -> u64 {
                self.$number
            }
            fn rows(lists: &Lists) -> &Rows<Self> {
                &lists.$rows
            }
            fn count(auditor: &Auditor) -> u64 {
                auditor.events_of(&[$(stringify!($kind)),+])
            }
        }
    )+};
}

rows! {
    Emissions.emissions_id in emissions:
        "verified emissions on the node", EmissionsRecorded | EmissionsCorrected;
    Surrender.surrender_id in surrenders:
        "surrenders on the node", SurrenderApplied | HelpAsked | SurrenderEntrusted | OffsetApplied;
    CarryOverApplication.application_id in applications:
        "carry-over applications on the node", CarryOverApplied;
    Offset.offset_id in offsets: "offsets on the node", OffsetReceived;
    OffsetInstruction.instruction_id in instructions:
        "instructions to the CCER registry on the node", OffsetInstructed;
    Lock.lock_id in locks: "locks on the node", LockOffered;
    Parameter.parameter_id in parameters: "parameter changes on the node", ParameterSet;
    CarryOver.carry_over_id in carry_overs:
        "completed carry-overs on the node", CarriedOver | CarryOverProcessed;
}

impl Row for Allocation {
    const LIST: &'static str = "allocations on the node";

    fn number(&self) -> u64 {
        self.allocation_id
    }
    fn rows(lists: &Lists) -> &Rows<Self> {
        &lists.allocations
    }
    /// Only some entrusted surrenders add an allocation, so the events cannot be counted by kind.
    fn count(auditor: &Auditor) -> u64 {
        auditor.lists.allocations.0.len() as u64
    }
}

impl Row for Cancellation {
    const LIST: &'static str = "cancellations on the node";

    fn number(&self) -> u64 {
        self.cancellation_id
    }
    fn rows(lists: &Lists) -> &Rows<Self> {
        &lists.cancellations
    }
    fn count(auditor: &Auditor) -> u64 {
        auditor.events_of(&["UnitsCancelled"])
    }
    fn take_derived_fields(&mut self, auditor: &Auditor) -> CheckResult {
        auditor.take_holder_name(self)
    }
}

/// The rows of a list, by number.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rows<T>(BTreeMap<u64, T>);

impl<T: Row> Rows<T> {
    pub(crate) fn add(&mut self, row: T) {
        self.0.insert(row.number(), row);
    }

    fn get(&self, number: u64) -> Option<&T> {
        self.0.get(&number)
    }

    pub(crate) fn change(&mut self, number: u64, change: impl FnOnce(&mut T)) {
        if let Some(row) = self.0.get_mut(&number) {
            change(row);
        }
    }
}

/// The number of rows, followed by the protobuf encoding of each row.
impl<T: Row> Wire for Rows<T> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut rows = Self::default();
        for _ in 0..from.read::<u64>()? {
            match T::decode(&from.read::<Vec<u8>>()?[..]) {
                Ok(row) => rows.add(row),
                Err(error) => return from.bad(error.to_string()),
            }
        }
        Ok(rows)
    }
    fn put(&self, to: &mut Vec<u8>) {
        (self.0.len() as u64).put(to);
        self.0.values().for_each(|row| row.encode_to_vec().put(to));
    }
}

impl Lists {
    /// Updates the rows for an event that has passed the audit and is already in the compliance
    /// books.
    pub(crate) fn note(&mut self, event: &Event, compliance: &Compliance, rules_version: u32) {
        self.note_emissions(event, compliance, rules_version);
        self.note_surrender(event);
        self.note_application(event);
        self.note_movement(event, compliance);
        self.note_offset(event);
        self.locks.note(event);
        self.note_consent(event);
        self.note_parameter(event);
    }

    pub(crate) fn lock(&self, number: u64) -> Option<&Lock> {
        self.locks.get(number)
    }

    fn note_consent(&mut self, event: &Event) {
        let EventKind::ConsentSet { account, bank, until } = event.what else { return };
        match until {
            Some(until) => self.consents.insert((account, bank), until),
            None => self.consents.remove(&(account, bank)),
        };
    }

    fn note_parameter(&mut self, event: &Event) {
        let EventKind::ParameterSet {
            parameter,
            name,
            instrument,
            year,
            value,
            valid_from,
            document,
        } = &event.what
        else {
            return;
        };
        self.parameters.add(Parameter {
            parameter_id: *parameter,
            name: listed_name(*name),
            instrument: instrument.map(|of| of.to_string()).unwrap_or_default(),
            year: year.map_or(0, narrow),
            value: value.clone(),
            valid_from_date: valid_from.to_string(),
            document: document.clone(),
            decided_at_ms: event.ledger_time_ms,
        });
    }
}

impl Auditor {
    /// Compares the next page of a node's list with the rebuilt rows, and returns the number of
    /// its last row.
    ///
    /// `compared` is the number of the last earlier row. If `is_last` is set, the page must end
    /// with the last rebuilt row.
    pub(crate) fn compare_rows<T: Row>(
        &self,
        mut compared: u64,
        found: &[T],
        is_last: bool,
    ) -> CheckResult<u64> {
        let (made, rows) = (T::count(self), T::rows(&self.lists));
        for mut found in found.iter().cloned() {
            compared = rows.0.range(compared + 1..).next().map_or(compared + 1, |(next, _)| *next);
            found.take_derived_fields(self)?;
            match rows.get(compared) {
                Some(row) if *row == found => {}
                Some(row) => {
                    return Err(Violation::new(T::LIST, format!("{row:?}"), format!("{found:?}")));
                }
                None => {
                    return Err(Violation::new(T::LIST, "no more entries", format!("{found:?}")));
                }
            }
        }
        if is_last {
            same(T::LIST, made, rows.0.range(..=compared).count() as u64)?;
        }
        Ok(compared)
    }

    /// Compares a node's consents with the books, for the account numbers in `after + 1..=through`.
    pub(crate) fn compare_consents(
        &self,
        after: u64,
        through: u64,
        found: &[Consent],
    ) -> CheckResult {
        let standing = self.lists.consents.range((after.saturating_add(1), 0)..);
        let standing = standing.take_while(|((account, _), _)| *account <= through);
        let expected = standing.map(|((account, bank), until)| Consent {
            account_id: *account,
            bank_id: narrow(*bank),
            until_date: until.to_string(),
        });
        same_page("consents on the node", expected, found, true)
    }

    pub(crate) fn events_of(&self, kinds: &[&str]) -> u64 {
        kinds.iter().filter_map(|kind| self.counts().kinds.get(*kind)).sum()
    }
}

/// Converts a parameter name to its proto value, which equals its code in events.
fn listed_name(name: ParameterName) -> i32 {
    let mut bytes = Vec::new();
    name.put(&mut bytes);
    bytes.first().map_or(0, |number| (*number).into())
}

fn narrow(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
