//! Types for carry-over by application: commands, limits and applications.

use super::ProvinceCode;
use super::book::Entry;
use crate::base::correction::Correction;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};
use crate::facts::Facts;
use crate::topics::outflow::Purpose;

/// Maximum number of carry-over limits that one command sets. It is also the maximum number of
/// applications that one command processes.
pub const CARRY_OVERS_PER_ORDER: usize = 500;

/// A command for carry-over by application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CarryOverCommand {
    /// Sets several firms' carry-over limits atomically. Needs a checker.
    FixLimits { to: InstrumentCode, cut_off: Date, firms: Vec<CarryOverFigures>, document: String },
    /// Applies for a carry-over, and sets the registered allowances aside.
    Apply { account: AccountId, from: InstrumentCode, to: InstrumentCode, quantity: Quantity },
    /// Declines an application, and returns its allowances.
    Decline { account: AccountId, application: u64, reason: String },
    /// Executes several carry-over applications atomically. Needs a checker.
    Process { applications: Vec<u64>, document: String },
}

impl CarryOverCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Apply { .. } => Facts::ONE_PERSON.checked_by_rule(&[Purpose::CarryOver]),
            Self::Process { .. } => Facts::CHECKER.checked_by_rule(&[Purpose::CarryOver]),
            Self::FixLimits { .. } => Facts::CHECKER,
            Self::Decline { .. } => Facts::SECOND_OFFICER,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::FixLimits { .. } => Correction::MovesNoValue,
            Self::Apply { .. } => Correction::UndoneBy("DeclineCarryOver"),
            Self::Decline { .. } => Correction::UndoneBy("ApplyCarryOver"),
            Self::Process { .. } => Correction::RETIRES_VINTAGE,
        }
    }
}

/// An emitter's industry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sector {
    Power,
    Steel,
    Cement,
    Aluminium,
}

/// The figures from which a firm's carry-over limit is computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CarryOverFigures {
    pub account: AccountId,
    pub sector: Sector,
    /// The quantity of all earlier vintages that the firm held on the cut-off date.
    ///
    /// The ledger cannot check this figure, because it does not store past holdings. The node that
    /// appends the approval to the log checks it against [`crate::topics::history::held_for_carry_over`].
    pub held: Quantity,
    /// The firm's net sales according to the exchange's books.
    pub net_sold: Quantity,
    /// Whether `held` and `net_sold` were imported from an earlier system, because this registry
    /// started too late to compute them.
    pub is_taken_over: bool,
    /// A later application deadline for this firm alone, if a court order prevented it from
    /// applying in time.
    pub apply_until: Option<Date>,
}

/// The maximum that a firm may carry over into a vintage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CarryOverLimit {
    pub figures: CarryOverFigures,
    pub to: InstrumentCode,
    pub sold_from: Date,
    pub cut_off: Date,
    pub limit: Quantity,
    pub document: String,
}

/// The state of a carry-over application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CarryOverState {
    Pending,
    Done,
    Declined,
}

/// An application to carry over, with its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CarryOverApplication {
    /// The application's number, starting at 1.
    pub number: u64,
    pub account: AccountId,
    pub from: InstrumentCode,
    pub to: InstrumentCode,
    pub quantity: Quantity,
    pub state: CarryOverState,
    pub applied_at: LedgerTime,
    pub decided_at: Option<LedgerTime>,
    /// The reason for declining. Empty unless the application was declined.
    pub reason: String,
}

stored_numbers!(Sector, "sector": Power = 1, Steel = 2, Cement = 3, Aluminium = 4);
stored_numbers!(CarryOverState, "state of a carry-over": Pending = 1, Done = 2, Declined = 3);
stored_struct!(CarryOverFigures: account, sector, held, net_sold, is_taken_over, apply_until);
stored_struct!(CarryOverLimit: figures, to, sold_from, cut_off, limit, document);
stored_struct!(CarryOverApplication:
    number, account, from, to, quantity, state, applied_at, decided_at, reason);

impl Sector {
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Power => "power",
            Self::Steel => "steel",
            Self::Cement => "cement",
            Self::Aluminium => "aluminium",
        }
    }
}

impl Entry for CarryOverApplication {
    fn is_open(&self) -> bool {
        self.state == CarryOverState::Pending
    }

    fn account(&self) -> AccountId {
        self.account
    }

    fn province(&self) -> Option<ProvinceCode> {
        None
    }
}
