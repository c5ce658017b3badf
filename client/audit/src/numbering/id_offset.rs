//! Derives the ids of restrictions, undertakings, measures and compliance files from their events.

use crate::cluster::{NO_MODES, activated_version};
use crate::journal::code::ClusterChange;
use crate::journal::event::{Event, EventKind};
use crate::state::stored_books::kept;

const BLOCK: u64 = 10_000_000_000;

/// The difference between a new id and the number of its event. It grows whenever another ledger
/// may have used the same event numbers.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct IdOffset {
    /// Whether the rules in force have such an offset.
    is_in_force: bool,
    blocks: u64,
}

kept!(IdOffset: is_in_force, blocks);

impl IdOffset {
    pub(crate) fn record(&mut self, event: &Event) {
        self.is_in_force |= activated_version(&event.what) == Some(NO_MODES);
        self.blocks += match &event.what {
            _ if !self.is_in_force => 0,
            EventKind::Restored { .. } => 10,
            EventKind::ClusterChanged { change: ClusterChange::Recovered, note, .. } => {
                let without_loss = note.strip_suffix(", with possible loss");
                match without_loss.unwrap_or(note).ends_with(", with a sealed override") {
                    true => 2,
                    false => u64::from(without_loss.is_some()),
                }
            }
            _ => 0,
        };
    }

    /// Returns the id of the thing that an event creates.
    pub(crate) fn id_of(self, event: &Event) -> u64 {
        event.number.saturating_add(self.blocks.saturating_mul(BLOCK))
    }
}
