//! The console's forms, with which a person changes the registry from a browser.
//!
//! A form runs a `registryctl` command in four steps:
//!
//! 1. `fields` derives the form from the command's definition and from `catalogue`, and `filling`
//!    adds what the registry already knows.
//! 2. `review` validates the entered values, previews the command without sending a write, and
//!    stores the result as a draft with a new request id.
//! 3. The person confirms the draft by its hash, which covers everything that was shown.
//! 4. `sending` runs the command under the stored request id until its outcome is known. `store`
//!    keeps each step on disk, so a restarted console continues with the same id.

mod capitals;
mod catalogue;
mod fields;
mod filling;
mod lookups;
mod outcome;
mod rejection;
mod request;
mod review;
mod routes;
mod sending;
mod store;
mod values;
mod wording;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use registry_command_context::global::Global;

pub(crate) use self::catalogue::Operation;
pub use self::catalogue::texts;
pub(super) use self::routes::routes;
use self::store::Store;
pub(crate) use self::wording::{name_of_command, name_of_flag};
use crate::Site;

/// The state of a console that has forms.
pub(crate) struct Forms {
    store: Store,
    /// The ids of the requests that this process is sending.
    sending: Mutex<BTreeSet<String>>,
}

impl Forms {
    /// Selects the caller's request store. Nothing is written until a form is used.
    pub(crate) fn new(folder: Option<PathBuf>, global: &Global) -> Result<Self> {
        let store = Store::of(folder, &global.own_identity()?)?;
        Ok(Self { store, sending: Mutex::default() })
    }

    /// Returns the number of requests whose outcome has been unknown for some seconds.
    pub(super) fn overdue_count(&self) -> usize {
        self.store.overdue_count()
    }

    /// Continues to send the requests that were confirmed shortly before the console last stopped.
    pub(super) fn resume(self: &Arc<Self>, site: &Arc<Site>) {
        for id in self.store.unresolved() {
            sending::resume(self, site, &id);
        }
    }
}

/// Returns whether the role has at least one form.
pub(super) fn exist_for(role: &str) -> bool {
    catalogue::all().any(|operation| operation.is_for(role))
}
