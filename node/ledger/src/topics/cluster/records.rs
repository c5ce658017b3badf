//! The stored record of the cluster topology. No record is stored as long as the topology is still
//! the one that the genesis defined.

use std::sync::Arc;

use super::record;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::ledger::Ledger;
use crate::store::{FORMAT, Marked, Record};
use crate::topics::cluster::topology::{ClusterMember, Topology};
use crate::topics::cluster::voters::VoterSets;

fn write_voters(voters: &VoterSets, writer: &mut Writer) {
    let sets: Vec<Vec<u64>> = voters.iter().map(|set| set.iter().copied().collect()).collect();
    sets.write(writer);
}

fn read_voters(reader: &mut Reader<'_>) -> Result<VoterSets, Problem> {
    let sets: Vec<Vec<u64>> = Stored::read(reader)?;
    sets.iter().try_for_each(|set| in_order(set, |id| *id))?;
    Ok(sets.into_iter().map(|set| set.into_iter().collect()).collect())
}

/// Checks that a stored set or map is sorted and has no duplicates.
fn in_order<T, K: Ord>(items: &[T], key: impl Fn(&T) -> K) -> Result<(), Problem> {
    let is_so = items.is_sorted_by(|one, next| key(one) < key(next));
    if is_so { Ok(()) } else { Err("names a node twice or out of order".into()) }
}

impl Record for record::Topology {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let topology = ledger.cluster.topology.as_ref()?;
        if **topology == Topology::founded(ledger.cluster.genesis.as_ref()?) {
            return None;
        }
        writer.u8(FORMAT);
        topology.members.values().cloned().collect::<Vec<_>>().write(writer);
        write_voters(&topology.in_force, writer);
        topology.one_city.write(writer);
        topology.recovery_epoch.write(writer);
        topology.recovery_city.write(writer);
        topology.overrides.write(writer);
        topology.preferred_city.write(writer);
        topology.rules_version.write(writer);
        Some(())
    }

    /// Loads the stored topology. The genesis record is loaded first and sets the initial topology,
    /// which this one replaces.
    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let founded = ledger.cluster.topology.as_ref().ok_or("comes without a genesis")?;
        let (layout, seats) = (founded.layout, founded.seats.clone());
        let mut reader = Reader::record(value, FORMAT)?;
        let members: Vec<ClusterMember> = Stored::read(&mut reader)?;
        in_order(&members, |member| member.node_id)?;
        let topology = Topology {
            layout,
            seats,
            members: members.into_iter().map(|member| (member.node_id, member)).collect(),
            in_force: read_voters(&mut reader)?,
            one_city: Stored::read(&mut reader)?,
            recovery_epoch: Stored::read(&mut reader)?,
            recovery_city: Stored::read(&mut reader)?,
            overrides: Stored::read(&mut reader)?,
            preferred_city: Stored::read(&mut reader)?,
            rules_version: Stored::read(&mut reader)?,
        };
        reader.finish()?;
        *ledger.cluster.topology.open(&Marked::NOTHING) = Some(Arc::new(topology));
        Ok(())
    }

    fn keys(_: &Ledger) -> impl Iterator<Item = Self> {
        [Self()].into_iter()
    }
}
