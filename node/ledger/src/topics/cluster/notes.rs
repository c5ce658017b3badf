//! Decodes the notes of the cluster's events into messages, so that clients translate them by id.
//!
//! A note is stored as text under every version of the rules. Released programs read it from the
//! event's canonical bytes, so its forms are part of the journal's format (`docs/formats.md`).

use super::{ClusterChange, Topology, messages};
use crate::base::message::Message;

impl ClusterChange {
    /// Decodes the note of an event with this change. Returns `None` if the note is empty, a list of
    /// voters, or an operator's own text.
    #[must_use]
    pub fn decode_note(self, note: &str) -> Option<Message> {
        match self {
            Self::NodeSeated => {
                Some(messages::note_replaces(note.rsplit_once(' ')?.1.parse::<u64>().ok()?))
            }
            Self::NodeMoved => {
                let (peer, client) = note.strip_prefix("peers at ")?.split_once(", clients at ")?;
                Some(messages::note_addresses(peer, client))
            }
            Self::RulesActivated => {
                let (version, document) = note.strip_prefix("version ")?.split_once(": ")?;
                Some(messages::note_version(version.parse::<u32>().ok()?, document))
            }
            Self::Recovered => decode_recovery(note),
            Self::NodeAdmitted
            | Self::NodeRetired
            | Self::CityLeft
            | Self::CityReturning
            | Self::VotersConfirmed
            | Self::CityPreferred
            | Self::RecoveryRightMoved
            | Self::OverrideIssued => None,
        }
    }
}

fn decode_recovery(note: &str) -> Option<Message> {
    if let Some(rest) = note.strip_suffix(", with possible loss") {
        return decode_recovery(rest).map(messages::note_possible_loss);
    }
    if let Some(rest) = note.strip_suffix(", with a sealed override") {
        return decode_recovery(rest).map(messages::note_override);
    }
    let (survivors, rest) = note.strip_prefix("survivors [")?.split_once("] at log index ")?;
    let (index, approvers) = rest.split_once(", by ")?;
    let survivors: Vec<u64> =
        survivors.split(", ").map(|it| it.parse().ok()).collect::<Option<_>>()?;
    Some(messages::note_survivors(survivors, index.parse::<u64>().ok()?, approvers))
}

impl Topology {
    /// Returns the document of the city that is out of the quorum as a message, if a failover wrote
    /// that document.
    #[must_use]
    pub fn failover_document(&self) -> Option<Message> {
        let message = messages::note_epoch(self.recovery_epoch);
        (self.one_city.as_ref()?.document == message.to_string()).then_some(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_note_decodes_to_the_message_that_wrote_it() {
        let survivors = || messages::note_survivors(vec![21_u64, 23], 57_u64, "a/1 and b/2");
        let notes = [
            (ClusterChange::NodeSeated, messages::note_replaces(12_u64)),
            (ClusterChange::NodeMoved, messages::note_addresses("a:1", "[::1]:2")),
            (ClusterChange::RulesActivated, messages::note_version(16_u32, "决定: version 3")),
            (ClusterChange::Recovered, survivors()),
            (ClusterChange::Recovered, messages::note_override(survivors())),
            (
                ClusterChange::Recovered,
                messages::note_possible_loss(messages::note_override(survivors())),
            ),
        ];
        for (change, note) in notes {
            assert_eq!(change.decode_note(&note.to_string()), Some(note));
        }
        assert_eq!(ClusterChange::CityLeft.decode_note("version 3: an operator's text"), None);
        assert_eq!(ClusterChange::NodeSeated.decode_note(""), None);
    }
}
