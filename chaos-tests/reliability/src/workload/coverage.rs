//! Counts the accepted commands of rules 14 and 15. The checker accepts every rejection that the
//! naive model expects, so it would not notice a workload whose command is always rejected.

use std::collections::BTreeMap;

use crate::history::{Answered, History, Question};

/// The commands, by their names in the table of operations.
pub(crate) const REQUIRED_COMMANDS: [&str; 17] = [
    "Reserve",
    "ReleaseReservations",
    "BeginFile",
    "UploadFilePart",
    "DiscardFile",
    "FileApproval",
    "DeclareEmissions",
    "Factor",
    "SetIntensityConsent",
    "CertifyIntensity",
    "RecordMeasure",
    "CertifyMeasure",
    "MakeUndertaking",
    "EndUndertaking",
    "SetInsurer",
    "TakeOverClaim",
    "WaiveClaim",
];

pub(crate) fn accepted_commands(history: &History) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for operation in history.operations().iter().filter(|it| matches!(it.answer, Answered::At(..)))
    {
        let Question::Write { what, .. } = &operation.question else { continue };
        let name = what.trim_start_matches("approve: ");
        if REQUIRED_COMMANDS.contains(&name) {
            *counts.entry(name.to_owned()).or_default() += 1;
        }
    }
    counts
}
