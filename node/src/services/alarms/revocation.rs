//! Alarms about revocation lists that differ between this node and the other members.

use super::{Alarm, Code};
use crate::raft::Consensus;
use crate::security::UnverifiedList;

pub(super) fn of(consensus: &Consensus) -> Vec<Alarm> {
    let name = |id: u64| consensus.directory().member(id).map_or(id.to_string(), |it| it.name);
    let mut alarms = Vec::new();
    if let Some((id, list)) = consensus.unverified_revocation_list() {
        let UnverifiedList { issuer, authority_file, list_file } = list;
        let (member, authority_file, list_file) =
            (name(id), authority_file.display(), list_file.display());
        let text = format!(
            "this node accepts certificates that {member} has revoked, because no CA in {authority_file} signed the revocation list of \"{issuer}\": check that list, then update the CA file or copy the list to {list_file}"
        );
        alarms.push(Alarm::new(Code::RevocationListBehind, text));
    }
    let unconfirmed = consensus.members_without_revocation_lists();
    if !unconfirmed.is_empty() {
        let members = unconfirmed.into_iter().map(name).collect::<Vec<_>>().join(", ");
        let text = format!(
            "this node's revocation lists are not confirmed by {members}, which may still \
             accept revoked certificates: restore the connection, or copy the list files to \
             those nodes"
        );
        alarms.push(Alarm::new(Code::RevocationListUnconfirmed, text));
    }
    alarms
}
