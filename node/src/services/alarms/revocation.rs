//! Alarms about revocation lists that differ between this node and the other members.

use super::{Alarm, Code, messages};
use crate::raft::Consensus;
use crate::security::UnverifiedList;

pub(super) fn of(consensus: &Consensus) -> Vec<Alarm> {
    let name = |id: u64| consensus.directory().member(id).map_or(id.to_string(), |it| it.name);
    let mut alarms = Vec::new();
    if let Some((id, list)) = consensus.unverified_revocation_list() {
        let UnverifiedList { issuer, authority_file, list_file } = list;
        let (member, authority_file, list_file) =
            (name(id), authority_file.display(), list_file.display());
        alarms.push(Alarm::new(
            Code::RevocationListBehind,
            messages::revocation_list_behind(member, authority_file, issuer, list_file),
        ));
    }
    let unconfirmed = consensus.members_without_revocation_lists();
    if !unconfirmed.is_empty() {
        let members = unconfirmed.into_iter().map(name).collect::<Vec<_>>().join(", ");
        alarms.push(Alarm::new(
            Code::RevocationListUnconfirmed,
            messages::revocation_list_unconfirmed(members),
        ));
    }
    alarms
}
