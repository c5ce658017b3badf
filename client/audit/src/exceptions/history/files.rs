//! Tracks who approved each compliance file. The leader applies a file's rows, but the report
//! attributes their effects to the file's maker and checker.

use std::collections::BTreeMap;

use crate::journal::event::{Event, EventKind as E};
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    /// The maker and the checker, by file.
    approvers: BTreeMap<u64, (String, String)>,
    /// The file that the next `Approved` event approves.
    approving: Option<u64>,
    /// The file whose part is being applied.
    applying: Option<u64>,
}

kept!(Files: approvers; without approving, applying);

impl Files {
    pub(super) fn record(&mut self, event: &Event) {
        match (&event.what, self.approving.take()) {
            (E::FileApproved { file }, _) => self.approving = Some(*file),
            (E::Approved { maker, .. }, Some(file)) => {
                self.approvers.insert(file, (maker.clone(), event.actor.clone()));
            }
            (E::FilePartStarted { file, .. }, _) => self.applying = Some(*file),
            (E::FilePartApplied { .. }, _) => self.applying = None,
            _ => {}
        }
    }

    /// Returns the maker and the checker of the file whose part is being applied, if any.
    pub(crate) fn current_approvers(&self) -> Option<&(String, String)> {
        self.approvers.get(&self.applying?)
    }
}
