//! Versions of the rules.
//!
//! The ledger itself records which version is in force, so the same log gives the same state on any
//! release. The leader activates a newer version by itself, as soon as every member supports it.
//! `replay` has the behaviour of the earlier versions. The reasons are in
//! `docs/internals/decisions/0010-changing-a-rule.md`.
//!
//! # Changing a rule
//!
//! 1. **Rule.** Raise `RULES_KNOWN`, and write the new rule. Name the behaviour that it replaces in
//!    `replay/old_rules.rs`, and ask `Ledger::replays` for that name where the two differ. Move any
//!    code that only the old behaviour needs to `replay`. Every operation that takes money or
//!    allowances from an account needs a row in `outflow/table.rs`.
//! 2. **Wire.** The leader keeps a new command, field or enum value out of the log until the new
//!    version is in force (`node/src/operations/schema.rs`). In a chunk of trades, older nodes
//!    silently ignore an unknown field, so the ledger must not use it under an earlier version.
//! 3. **Records.** For a new or changed kind of record, also raise `MARK_FORMAT`
//!    (`node/src/storage/ledger/records.rs`). The new release must read the old form, and write the
//!    new form only under the new version. Otherwise digests would differ between releases.
//! 4. **Model.** The naive model knows only the newest rules. Change it independently, and add an
//!    injectable bug that shows that it detects a violation. The model is in
//!    `chaos-tests/src/model`, or for cluster commands in `node/ledger/tests/ledger/cluster_model`.
//! 5. **Audit.** The auditor (`client/audit`) judges old events too, so it keeps every version. Add
//!    the rule there, and raise the auditor's own `RULES_KNOWN`.
//! 6. **Tests.** Test the new rule in the ledger's tests of its topic. `node/tests/replay.rs` guards
//!    the old behaviour, so one of its recorded logs must contain a command that the change affects.
//! 7. **Docs.** Add any new reason to `docs/reference/errors.md`, and describe the version in
//!    `docs/operation/rules-versions.md`.

use crate::command::Command;
use crate::topics::cluster::ClusterCommand;

/// The newest version of the rules that this release can apply. A node stops when it encounters a
/// later version, because its results would differ from those of the other nodes.
pub const RULES_KNOWN: u32 = 17;

/// The version of the rules at the genesis. The leader then activates the later versions.
pub const FIRST_RULES: u32 = 1;

/// The first version in which the controls always apply.
pub const SAFE_BY_DEFAULT: u32 = 17;

impl Command {
    /// Returns the version of the rules that this command, or the command that it approves, would
    /// activate.
    #[must_use]
    pub fn rules_to_activate(&self) -> Option<u32> {
        if let Self::Approve(approval) = self {
            return approval.content.as_ref()?.1.rules_to_activate();
        }
        let Self::Cluster(ClusterCommand::ActivateRules { rules_version, .. }) = self else {
            return None;
        };
        Some(*rules_version)
    }
}

pub(crate) mod messages {
    crate::messages! {
        "rules";
        later_rules_needed(version: Integer) =
            "this operation needs version {version} of the rules; two officers must activate that \
             version first";
        vintage_expired(instrument: Instrument, until: Day) =
            "{instrument} could be used until {until}, which has passed in Beijing; use a later \
             vintage";
    }
}
