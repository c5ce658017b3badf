//! Tracks the rows of each compliance file, and who approved it. The leader applies a file's rows,
//! but the report attributes their effects to the file's maker and checker.

use std::collections::BTreeMap;

use crate::journal::event::{Event, EventKind as E};
use crate::numbering::IdOffset;
use crate::state::stored_books::kept;

/// A row's line in the user's file, its credit code and its tonnes.
type Row = (u32, String, i64);

#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    /// The maker and the checker, by file.
    approvers: BTreeMap<u64, (String, String)>,
    /// The reference of the decision, by file.
    pub(crate) documents: BTreeMap<u64, String>,
    /// The rows that are not applied yet, by file and part.
    pub(crate) rows: BTreeMap<(u64, u32), Vec<Row>>,
    /// The file that the next `Approved` event approves.
    approving: Option<u64>,
    /// The file whose part is being applied.
    applying: Option<u64>,
}

kept!(Files: approvers, documents, rows; without approving, applying);

impl Files {
    pub(super) fn record(&mut self, event: &Event, ids: IdOffset) {
        match (&event.what, self.approving.take()) {
            (E::FileBegun { header }, _) => {
                self.documents.insert(ids.id_of(event), header.document.clone());
            }
            (E::FilePartUploaded { file, part, rows }, _) => {
                let rows = rows.iter().map(|row| (row.line, row.uscc.clone(), row.tonnes));
                self.rows.insert((*file, *part), rows.collect());
            }
            (E::FileDiscarded { file }, _) => {
                self.documents.remove(file);
                self.rows.retain(|(of, _), _| of != file);
            }
            (E::FileApproved { file }, _) => self.approving = Some(*file),
            (E::Approved { maker, .. }, Some(file)) => {
                self.approvers.insert(file, (maker.clone(), event.actor.clone()));
            }
            (E::FilePartStarted { file, .. }, _) => self.applying = Some(*file),
            (E::FilePartApplied { file, part, .. }, _) => {
                self.rows.remove(&(*file, *part));
                self.applying = None;
            }
            _ => {}
        }
    }

    /// Returns the maker and the checker of the file whose part is being applied, if any.
    pub(crate) fn current_approvers(&self) -> Option<&(String, String)> {
        self.approvers.get(&self.applying?)
    }
}
