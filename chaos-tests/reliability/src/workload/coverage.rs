//! Counts the accepted commands. The checker accepts every rejection that the naive model expects,
//! so it would not notice a workload whose command is always rejected.

use std::collections::BTreeMap;

use crate::history::{Answered, History, Question};

/// Every command of the workload, by the name that it has in the history.
pub(crate) const REQUIRED_COMMANDS: &[&str] = &[
    // Settlement.
    "open",
    "Reserve",
    "settle",
    "ReleaseReservations",
    "manifest",
    "clear",
    "confirm",
    "cover",
    "statements",
    "final",
    // Money, freezes and surrenders.
    "credit",
    "freeze",
    "lift a freeze",
    "move",
    "surrender",
    "approve a surrender",
    // Pledges.
    "pledge",
    "accept",
    "decline",
    "recognise",
    "amend",
    "assign",
    "keep a pledge",
    "let a pledge go",
    "release",
    "consent",
    "search",
    "SetInsurer",
    "default",
    "TakeOverClaim",
    "WaiveClaim",
    // Offsets, locks and proofs.
    "item",
    "offset",
    "approve an offset",
    "answer",
    "offer a lock",
    "withdraw a lock",
    "accept a lock",
    "take a lock",
    "a policy",
    // The power plant.
    "BeginFile",
    "UploadFilePart",
    "DiscardFile",
    "FileApproval",
    "AccountLimits",
    "DeclareEmissions",
    "Factor",
    "SetIntensityConsent",
    "CertifyIntensity",
    "RecordMeasure",
    "CertifyMeasure",
    "MakeUndertaking",
    "EndUndertaking",
];

pub(crate) fn accepted_commands(history: &History) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for operation in history.operations().iter().filter(|it| matches!(it.answer, Answered::At(..)))
    {
        let Question::Write { what, .. } = &operation.question else { continue };
        let name = what.trim_start_matches("approve: ").trim_end_matches(char::is_numeric).trim();
        if REQUIRED_COMMANDS.contains(&name) {
            *counts.entry(name.to_owned()).or_default() += 1;
        }
    }
    counts
}
