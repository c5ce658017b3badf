//! The events of the topic `emissions`, and the subjects under which they are indexed.

use super::{Declaration, Factor, Installation, InstallationActivity, Measure};
use crate::base::types::{AccountId, BankId, Date};
use crate::journal::{Subject, topic_events};
use crate::topics::compliance::ComplianceYear;

topic_events! {
    EmissionsEvent;

    /// A firm's installations changed. The list is complete.
    InstallationsSet = 200 {
        account: AccountId,
        installations: Vec<Installation>,
    }
    /// The verified figures of a firm's installations were recorded for a year.
    InstallationsVerified = 201 {
        account: AccountId,
        year: ComplianceYear,
        verified: Vec<InstallationActivity>,
    }
    /// A firm declared months of its installations.
    EmissionsDeclared = 202 {
        account: AccountId,
        year: ComplianceYear,
        declarations: Vec<Declaration>,
    }
    /// Two officers set a factor.
    FactorSet = 203 {
        factor: Factor,
    }
    /// A firm gave a bank its intensity consent, or withdrew that consent.
    IntensityConsentSet = 215 {
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    }
    /// A firm recorded a reduction measure. Its id is derived from this event's number.
    MeasureRecorded = 217 {
        account: AccountId,
        measure: Box<Measure>,
    }
}

impl EmissionsEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::InstallationsSet { account, .. }
            | Self::InstallationsVerified { account, .. }
            | Self::EmissionsDeclared { account, .. }
            | Self::MeasureRecorded { account, .. } => vec![Subject::Account(account)],
            Self::IntensityConsentSet { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
            // A file's rows name many firms, so no firm may see these events.
            Self::FactorSet { .. } => Vec::new(),
        }
    }
}
