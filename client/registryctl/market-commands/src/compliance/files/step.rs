//! The steps of a compliance year, each of which has its own kind of file.

use clap::ValueEnum;
use registry_client::proto::ComplianceStep;

/// A step of the compliance year.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Step {
    /// The list of emitters, with their installations.
    Emitters,
    /// The pre-allocation.
    PreAllocation,
    /// The verified emissions.
    VerifiedEmissions,
    /// The final allocation, with true-up and recall.
    FinalAllocation,
    /// Deductions from later allocations.
    Deductions,
    /// The compliance notices.
    Notices,
    /// The decisions on surrender applications.
    SurrenderDecisions,
    /// The certificates for firms that have met their obligation.
    Certificates,
}

impl From<Step> for ComplianceStep {
    fn from(step: Step) -> Self {
        match step {
            Step::Emitters => Self::Emitters,
            Step::PreAllocation => Self::PreAllocation,
            Step::VerifiedEmissions => Self::VerifiedEmissions,
            Step::FinalAllocation => Self::FinalAllocation,
            Step::Deductions => Self::Deductions,
            Step::Notices => Self::Notices,
            Step::SurrenderDecisions => Self::SurrenderDecisions,
            Step::Certificates => Self::Certificates,
        }
    }
}
