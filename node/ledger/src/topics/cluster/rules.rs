//! Executes cluster commands. Each command is fully validated before the topology record changes.

use std::sync::Arc;

use super::numbering::GapCause;
use super::{ClusterEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::{self, OldRule};
use crate::topics::cluster::command::{ClusterCommand, NodeDescription};
use crate::topics::cluster::topology::{
    ClusterChange, ClusterMember, Layout, OneCity, SealedOverride, Standing, Topology,
};
use crate::topics::cluster::voters::{VoterSets, sorted};

/// Maximum length of a node's name, in bytes.
const NAME_LIMIT: usize = 64;
/// Maximum length of a `host:port` address, in bytes.
const ADDRESS_LIMIT: usize = 200;

/// The content of the event that reports a topology change.
pub(super) struct ChangeDescription {
    pub(super) change: ClusterChange,
    pub(super) node_id: u64,
    pub(super) city: String,
    pub(super) note: String,
}

impl ChangeDescription {
    fn of_node(change: ClusterChange, member: &ClusterMember) -> Self {
        let (node_id, city) = (member.node_id, member.city.clone());
        Self { change, node_id, city, note: String::new() }
    }

    fn of_city(change: ClusterChange, city: &str, note: impl Into<String>) -> Self {
        Self { change, node_id: 0, city: city.to_owned(), note: note.into() }
    }
}

/// The topology after a command, and the content of the event that reports the change.
pub(super) type TopologyUpdate = Result<(Topology, ChangeDescription), Rejection>;

impl Ledger {
    /// Returns the cluster topology, or `None` before the genesis.
    #[must_use]
    pub fn topology(&self) -> Option<&Arc<Topology>> {
        self.cluster.topology.as_ref()
    }

    /// Returns the member whose addresses a `MoveNode` command with these values would change, or
    /// `None` if the command would be rejected or change nothing.
    #[must_use]
    pub fn member_to_move(
        &self,
        node_id: u64,
        peer_address: &str,
        client_address: &str,
    ) -> Option<&ClusterMember> {
        let now = self.cluster.topology.as_ref()?;
        let (after, _) = relocate(now, node_id, peer_address, client_address).ok()?;
        now.members.get(&node_id).filter(|_| after != **now)
    }

    pub(crate) fn execute_cluster_command(
        &mut self,
        command: &ClusterCommand,
    ) -> Result<Receipt, Rejection> {
        let Some(now) = &*self.cluster.topology else {
            let message = messages::not_bootstrapped();
            return Err(Rejection::new(Reason::NotBootstrapped, "", message));
        };
        let (after, told) = match command {
            ClusterCommand::AddLearner(node) => add_learner(now, node)?,
            ClusterCommand::PromoteToVoter { node_id, replaces } => {
                promote(now, *node_id, *replaces)?
            }
            ClusterCommand::RetireNode { node_id } => retire(now, *node_id)?,
            ClusterCommand::MoveNode { node_id, peer_address, client_address } => {
                relocate(now, *node_id, peer_address, client_address)?
            }
            ClusterCommand::LeaveCity { city, document } => self.leave(now, city, document)?,
            ClusterCommand::ReturnCity { city, document } => return_city(now, city, document)?,
            ClusterCommand::ConfirmVoters { voters } => confirm(now, voters)?,
            ClusterCommand::PreferCity { city } => prefer(now, city.as_deref())?,
            ClusterCommand::MoveRecoveryRight { city, document } => {
                move_right(now, city, document)?
            }
            ClusterCommand::IssueOverride { city, secret_sha256, document } => {
                self.issue_override(now, city, *secret_sha256, document)?
            }
            ClusterCommand::RecordRecovery(recovery) => self.recovered(now, recovery)?,
            ClusterCommand::ActivateRules { rules_version, document } => {
                activate(now, *rules_version, document)?
            }
        };
        if after == **now {
            return Ok(Receipt::Done);
        }
        if matches!(command, ClusterCommand::RecordRecovery(of) if of.with_possible_loss) {
            self.void_policies();
        }
        if let ClusterCommand::RecordRecovery(of) = command
            && (of.with_override || of.with_possible_loss)
        {
            let cause = if of.with_override { GapCause::Override } else { GapCause::PossibleLoss };
            self.skip_numbers(&after, cause);
        }
        if after.rules_version != self.rules_version() {
            self.keep_delays_under(after.rules_version);
        }
        let recovery_epoch = after.recovery_epoch;
        let marked = self.mark(record::Topology());
        *self.cluster.topology.open(&marked) = Some(Arc::new(after));
        if let ClusterCommand::ActivateRules { rules_version, .. } = command {
            self.migrate_to(*rules_version);
        }
        self.fix_controls_from_today();
        let ChangeDescription { change, node_id, city, note } = told;
        let what = ClusterEvent::ClusterChanged { change, node_id, city, recovery_epoch, note };
        self.record(what, Vec::new());
        Ok(Receipt::Done)
    }

    fn leave(&self, now: &Topology, city: &str, document: &str) -> TopologyUpdate {
        require_main_city(now, city)?;
        text::check_line(document, "document")?;
        let takes_back = now.is_returning(city) && !self.replays(OldRule::ReturningCityCannotLeave);
        if !takes_back {
            settled(now)?;
            if let Some(one) = &now.one_city {
                let message = messages::other_city_out(&one.city_out);
                return Err(Rejection::new(Reason::CityOut, "city", message));
            }
        }
        let mut after = now.clone();
        if takes_back {
            // The leader may already have made the returning city's nodes Raft voters, without yet
            // confirming it in the ledger. Assume that it did. The city then counts as out of the
            // quorum only after the leader confirms that those voters were removed.
            after.in_force = now.voters();
        }
        after.one_city = Some(OneCity {
            city_out: city.to_owned(),
            since: self.now(),
            document: document.to_owned(),
            returning: false,
        });
        if after.preferred_city.as_deref() == Some(city) {
            after.preferred_city = None;
        }
        Ok((after, ChangeDescription::of_city(ClusterChange::CityLeft, city, document)))
    }

    fn issue_override(
        &self,
        now: &Topology,
        city: &str,
        secret_sha256: [u8; 32],
        document: &str,
    ) -> TopologyUpdate {
        require_main_city(now, city)?;
        text::check_line(document, "document")?;
        let mut after = now.clone();
        after.overrides.retain(|earlier| earlier.city != city);
        after.overrides.push(SealedOverride {
            city: city.to_owned(),
            secret_sha256,
            issued_at: self.now(),
        });
        Ok((after, ChangeDescription::of_city(ClusterChange::OverrideIssued, city, document)))
    }
}

/// Rejects the command while a membership change is still unconfirmed.
fn settled(now: &Topology) -> Result<(), Rejection> {
    if !now.is_changing() {
        return Ok(());
    }
    let message = messages::voters_changing(&now.in_force, now.voters());
    Err(Rejection::new(Reason::VotersChanging, "", message))
}

fn known_city<'a>(now: &'a Topology, city: &str) -> Result<&'a usize, Rejection> {
    now.seats.get(city).ok_or_else(|| {
        let cities: Vec<&str> = now.seats.keys().map(String::as_str).collect();
        let message = messages::unknown_city(city, cities.join(", "));
        Rejection::new(Reason::UnknownCity, "city", message)
    })
}

/// Checks that `city` is one of the two main cities, and not a witness site. Only a main city can
/// leave the quorum, fail over or host the leader.
pub(super) fn require_main_city(now: &Topology, city: &str) -> Result<(), Rejection> {
    known_city(now, city)?;
    let refuse = |message| Err(Rejection::new(Reason::LayoutForbids, "city", message));
    match now.layout {
        Layout::SingleCity => refuse(messages::single_city()),
        Layout::Witnessed if now.is_witness(city) => refuse(messages::third_place(city)),
        Layout::DualCity | Layout::Witnessed => Ok(()),
    }
}

fn present<'a>(
    now: &'a Topology,
    node_id: u64,
    field: &str,
) -> Result<&'a ClusterMember, Rejection> {
    let unknown = |message| Err(Rejection::new(Reason::UnknownNode, field, message));
    match now.members.get(&node_id) {
        Some(member) if member.standing == Standing::Retired => {
            unknown(messages::node_retired(node_id))
        }
        Some(member) => Ok(member),
        None => unknown(messages::unknown_node(node_id)),
    }
}

fn check_length(text: &str, field: &str, limit: usize) -> Result<(), Rejection> {
    let refuse = |reason, message| Err(Rejection::new(reason, field, message));
    match text.len() {
        0 => refuse(Reason::FieldMissing, messages::field_empty(field)),
        bytes if bytes > limit => {
            let message = messages::field_too_long(field, bytes, limit);
            refuse(Reason::TooLong, message)
        }
        _ => Ok(()),
    }
}

fn check_name(name: &str, field: &str) -> Result<(), Rejection> {
    check_length(name, field, NAME_LIMIT)?;
    let plain = |b: u8| b.is_ascii_alphanumeric() || b == b'-' || b == b'_';
    if name.bytes().all(plain) {
        return Ok(());
    }
    let message = messages::invalid_name(field, name, NAME_LIMIT);
    Err(Rejection::new(Reason::BadCharacter, field, message))
}

fn check_address(address: &str, field: &str) -> Result<(), Rejection> {
    check_length(address, field, ADDRESS_LIMIT)?;
    let host_characters = |b: u8| b.is_ascii_alphanumeric() || b"-._:[]".contains(&b);
    let whole = address.rsplit_once(':').is_some_and(|(host, port)| {
        let port = port.parse::<u16>().is_ok_and(|port| port > 0);
        port && !host.is_empty() && host.bytes().all(host_characters)
    });
    if whole {
        return Ok(());
    }
    let message = messages::invalid_address(field, address);
    Err(Rejection::new(Reason::BadCharacter, field, message))
}

fn used(other: &ClusterMember, field: &str) -> Rejection {
    let message = match other.standing == Standing::Retired {
        true => messages::used_by_retired_node(other.node_id, field),
        false => messages::used_by_node(other.node_id, field),
    };
    Rejection::new(Reason::NodeIdUsed, field, message)
}

/// Checks that no other active node uses these addresses. A retired node's addresses are free,
/// because another node may run on its machine.
fn check_free(now: &Topology, node_id: u64, peer: &str, client: &str) -> Result<(), Rejection> {
    for other in now.present().filter(|other| other.node_id != node_id) {
        if other.peer_address == peer {
            return Err(used(other, "peer_address"));
        }
        if other.client_address == client {
            return Err(used(other, "client_address"));
        }
    }
    Ok(())
}

fn add_learner(now: &Topology, node: &NodeDescription) -> TopologyUpdate {
    if node.node_id == 0 {
        return Err(Rejection::new(Reason::FieldMissing, "node_id", messages::node_id_zero()));
    }
    check_name(&node.name, "node_name")?;
    known_city(now, &node.city)?;
    check_address(&node.peer_address, "peer_address")?;
    check_address(&node.client_address, "client_address")?;
    let member = ClusterMember {
        node_id: node.node_id,
        name: node.name.clone(),
        city: node.city.clone(),
        peer_address: node.peer_address.clone(),
        client_address: node.client_address.clone(),
        storage_id: node.storage_id,
        standing: Standing::Learner,
    };
    match now.members.get(&node.node_id) {
        // The same node is already recorded, so this is a retry after a lost response.
        Some(earlier) if *earlier == member => {}
        Some(earlier) => {
            let message = match earlier.standing {
                Standing::Voter => messages::id_of_voter(node.node_id, &earlier.city),
                Standing::Learner => messages::id_of_learner(node.node_id, &earlier.city),
                Standing::Retired => messages::id_of_retired_node(node.node_id, &earlier.city),
            };
            return Err(Rejection::new(Reason::NodeIdUsed, "node_id", message));
        }
        None => {
            for other in now.members.values() {
                if other.name == node.name {
                    return Err(used(other, "node_name"));
                }
                if other.storage_id == node.storage_id {
                    return Err(used(other, "storage_id"));
                }
            }
            check_free(now, node.node_id, &node.peer_address, &node.client_address)?;
        }
    }
    let told = ChangeDescription::of_node(ClusterChange::NodeAdmitted, &member);
    let mut after = now.clone();
    after.members.insert(node.node_id, member);
    Ok((after, told))
}

fn promote(now: &Topology, node_id: u64, replaces: Option<u64>) -> TopologyUpdate {
    const FIELD: &str = "replaces_node_id";
    let node = present(now, node_id, "node_id")?;
    let needs_city_in = OldRule::NoPromotionWhileCityIsOut.is_part_of(now.rules_version);
    if !needs_city_in && now.is_returning(&node.city) {
        let message = messages::city_returning(&node.city);
        return Err(Rejection::new(Reason::CityOut, "node_id", message));
    }
    settled(now)?;
    if node.standing == Standing::Voter {
        let message = messages::already_voter(node_id);
        return Err(Rejection::new(Reason::NodeIdUsed, "node_id", message));
    }
    if needs_city_in {
        replay::require_city_in_quorum(now, &node.city)?;
    }
    let mut after = now.clone();
    match replaces {
        Some(other) => {
            let leaves = present(now, other, FIELD)?;
            if leaves.standing != Standing::Voter || leaves.city != node.city {
                let message = messages::replaced_not_voter(other, &node.city);
                return Err(Rejection::new(Reason::UnknownNode, FIELD, message));
            }
            if let Some(leaves) = after.members.get_mut(&other) {
                leaves.standing = Standing::Retired;
            }
        }
        None => {
            let seats = *known_city(now, &node.city)?;
            if now.voters_of(&node.city).count() >= seats {
                let message = messages::city_has_all_voters(&node.city, seats, node_id);
                return Err(Rejection::new(Reason::LayoutForbids, FIELD, message));
            }
        }
    }
    if let Some(node) = after.members.get_mut(&node_id) {
        node.standing = Standing::Voter;
    }
    let mut told = ChangeDescription::of_node(ClusterChange::NodeSeated, node);
    told.note =
        replaces.map_or_else(String::new, |other| messages::note_replaces(other).to_string());
    Ok((after, told))
}

fn retire(now: &Topology, node_id: u64) -> TopologyUpdate {
    let node = match now.members.get(&node_id) {
        // The node is already retired, so this is a retry after a lost response.
        Some(node) if node.standing == Standing::Retired => node,
        _ => present(now, node_id, "node_id")?,
    };
    if node.standing == Standing::Voter {
        let message = messages::voter_cannot_retire(node_id);
        return Err(Rejection::new(Reason::LayoutForbids, "node_id", message));
    }
    let told = ChangeDescription::of_node(ClusterChange::NodeRetired, node);
    let mut after = now.clone();
    if let Some(node) = after.members.get_mut(&node_id) {
        node.standing = Standing::Retired;
    }
    Ok((after, told))
}

fn relocate(now: &Topology, node_id: u64, peer: &str, client: &str) -> TopologyUpdate {
    let node = present(now, node_id, "node_id")?;
    check_address(peer, "peer_address")?;
    check_address(client, "client_address")?;
    check_free(now, node_id, peer, client)?;
    let mut told = ChangeDescription::of_node(ClusterChange::NodeMoved, node);
    told.note = messages::note_addresses(peer, client).to_string();
    let mut after = now.clone();
    if let Some(node) = after.members.get_mut(&node_id) {
        peer.clone_into(&mut node.peer_address);
        client.clone_into(&mut node.client_address);
    }
    Ok((after, told))
}

fn return_city(now: &Topology, city: &str, document: &str) -> TopologyUpdate {
    let seats = *known_city(now, city)?;
    text::check_line(document, "document")?;
    let out = now.one_city.as_ref().filter(|one| one.city_out == city && !one.returning);
    if out.is_none() {
        let message = messages::city_not_out(city);
        return Err(Rejection::new(Reason::CityNotOut, "city", message));
    }
    settled(now)?;
    let mut after = now.clone();
    for member in after.members.values_mut() {
        if member.city == city && member.standing == Standing::Learner {
            member.standing = Standing::Voter;
        }
    }
    let voters = after.voters_of(city).count();
    if voters != seats {
        let message = messages::too_few_nodes(city, voters, now.layout.name(), seats);
        return Err(Rejection::new(Reason::LayoutForbids, "city", message));
    }
    if let Some(one) = &mut after.one_city {
        one.returning = true;
    }
    Ok((after, ChangeDescription::of_city(ClusterChange::CityReturning, city, document)))
}

fn confirm(now: &Topology, voters: &VoterSets) -> TopologyUpdate {
    let voters = sorted(voters);
    if voters != now.voters() {
        let message = messages::voters_differ(now.voters(), voters);
        return Err(Rejection::new(Reason::VotersChanging, "voters", message));
    }
    let mut after = now.clone();
    after.in_force.clone_from(&voters);
    let returned = after.one_city.take_if(|one| one.returning);
    let city = returned.map_or_else(String::new, |one| one.city_out);
    let note = format!("{:?}", voters.iter().map(Vec::from_iter).collect::<Vec<_>>());
    Ok((after, ChangeDescription::of_city(ClusterChange::VotersConfirmed, &city, note)))
}

fn prefer(now: &Topology, city: Option<&str>) -> TopologyUpdate {
    if let Some(city) = city {
        require_main_city(now, city)?;
        if now.one_city.as_ref().is_some_and(|one| one.city_out == city) {
            let message = messages::city_out(city);
            return Err(Rejection::new(Reason::CityOut, "city", message));
        }
    }
    let mut after = now.clone();
    after.preferred_city = city.map(str::to_owned);
    Ok((
        after,
        ChangeDescription::of_city(ClusterChange::CityPreferred, city.unwrap_or_default(), ""),
    ))
}

fn move_right(now: &Topology, city: &str, document: &str) -> TopologyUpdate {
    require_main_city(now, city)?;
    text::check_line(document, "document")?;
    if now.one_city.as_ref().is_some_and(|one| one.city_out == city) {
        let message = messages::city_out(city);
        return Err(Rejection::new(Reason::CityOut, "city", message));
    }
    let mut after = now.clone();
    city.clone_into(&mut after.recovery_city);
    Ok((after, ChangeDescription::of_city(ClusterChange::RecoveryRightMoved, city, document)))
}

fn activate(now: &Topology, rules_version: u32, document: &str) -> TopologyUpdate {
    check_activation(now, rules_version, document)?;
    let mut after = now.clone();
    after.rules_version = rules_version;
    let note = messages::note_version(rules_version, document).to_string();
    Ok((after, ChangeDescription::of_city(ClusterChange::RulesActivated, "", note)))
}

/// Checks that `rules_version` is the next version. Versions cannot be skipped.
fn check_activation(now: &Topology, rules_version: u32, document: &str) -> Result<(), Rejection> {
    text::check_line(document, "document")?;
    if now.rules_version.checked_add(1) == Some(rules_version) {
        return Ok(());
    }
    let message = messages::rules_out_of_order(now.rules_version, rules_version);
    Err(Rejection::new(Reason::RulesVersion, "rules_version", message))
}
