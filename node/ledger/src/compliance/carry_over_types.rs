//! A firm's limit of carry-over, and its applications.

use super::ProvinceCode;
use super::book::Entry;
use crate::stored::{stored_numbers, stored_struct};
use crate::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};

/// Limits that one order fixes, and applications that one processes.
pub const CARRY_OVERS_PER_ORDER: usize = 500;

/// What is asked around a carry-over by application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CarryOverCommand {
    /// Fixes limits, all or none; needs a checker.
    FixLimits { to: InstrumentCode, cut_off: Date, firms: Vec<CarryOverFigures>, document: String },
    /// Sets registered tonnes aside.
    Apply { account: AccountId, from: InstrumentCode, to: InstrumentCode, quantity: Quantity },
    /// Gives them back.
    Decline { account: AccountId, application: u64, reason: String },
    /// Carries applications out, all or none; needs a checker.
    Process { applications: Vec<u64>, document: String },
}

/// An emitter's industry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sector {
    Power,
    Steel,
    Cement,
    Aluminium,
}

/// What a firm's limit follows from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CarryOverFigures {
    pub account: AccountId,
    pub sector: Sector,
    /// Of all earlier vintages at the cut-off. The state has no past, so whoever puts the
    /// approval into the log holds this against [`crate::history::held_for_carry_over`].
    pub held: Quantity,
    /// By the exchange's books.
    pub net_sold: Quantity,
    /// The registry began too late to know either.
    pub is_taken_over: bool,
    /// The firm's own deadline, if a court kept it from applying.
    pub apply_until: Option<Date>,
}

/// Most that a firm carries over into a vintage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CarryOverLimit {
    pub figures: CarryOverFigures,
    pub to: InstrumentCode,
    pub sold_from: Date,
    pub cut_off: Date,
    pub limit: Quantity,
    pub document: String,
}

/// Where an application stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CarryOverState {
    Pending,
    Done,
    Declined,
}

/// An application to carry over, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CarryOverApplication {
    /// From 1.
    pub number: u64,
    pub account: AccountId,
    pub from: InstrumentCode,
    pub to: InstrumentCode,
    pub quantity: Quantity,
    pub state: CarryOverState,
    pub applied_at: LedgerTime,
    pub decided_at: Option<LedgerTime>,
    /// Why it was declined; empty otherwise.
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

impl CarryOverCommand {
    pub(crate) fn needs_checker(&self) -> bool {
        matches!(self, Self::FixLimits { .. } | Self::Process { .. })
    }
}

impl Entry for CarryOverApplication {
    fn account(&self) -> AccountId {
        self.account
    }

    fn province(&self) -> Option<ProvinceCode> {
        None
    }
}
