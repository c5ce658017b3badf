//! The genesis, with which a cluster is bootstrapped.

use std::sync::Arc;

use super::{ClusterEvent, Topology, messages, record};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::entry::{Genesis, Member};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rules::FIRST_RULES;
use crate::store::{FORMAT, Marked, Record};

impl Ledger {
    /// Returns the cluster's genesis, or `None` before the cluster is bootstrapped.
    #[must_use]
    pub fn genesis(&self) -> Option<&Genesis> {
        self.cluster.genesis.as_ref()
    }

    pub(crate) fn found(&mut self, genesis: &Genesis) -> Result<Receipt, Rejection> {
        if let Some(existing) = &*self.cluster.genesis {
            return Err(Rejection::new(
                Reason::AlreadyBootstrapped,
                "",
                messages::already_bootstrapped(&existing.cluster_id),
            ));
        }
        text::check_line(&genesis.cluster_id, "cluster_id")?;
        text::check_line(&genesis.layout, "layout")?;
        if genesis.cities.is_empty() || genesis.cities.iter().any(|(_, nodes)| nodes.is_empty()) {
            return Err(Rejection::new(
                Reason::FieldMissing,
                "cities",
                messages::genesis_incomplete(),
            ));
        }
        for (city, _) in &genesis.cities {
            text::check_line(city, "cities")?;
        }
        let topology = self.initial_topology(genesis)?;
        let marked = self.mark(record::Genesis());
        *self.cluster.genesis.open(&marked) = Some(genesis.clone());
        let marked = self.mark(record::Topology());
        *self.cluster.topology.open(&marked) = Some(Arc::new(topology));
        let (cluster_id, layout) = (genesis.cluster_id.clone(), genesis.layout.clone());
        self.record(ClusterEvent::Founded { cluster_id, layout }, Vec::new());
        Ok(Receipt::Done)
    }

    /// Returns the version of the rules in force. A restored registry keeps the version that was in
    /// force in its backup.
    #[must_use]
    pub fn rules_version(&self) -> u32 {
        match (&*self.cluster.topology, &*self.cluster.restoration) {
            (Some(topology), _) => topology.rules_version,
            (None, Some(restoration)) => restoration.rules_version,
            (None, None) => FIRST_RULES,
        }
    }
}

impl Record for record::Genesis {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        let genesis = ledger.cluster.genesis.as_ref()?;
        writer.u8(FORMAT);
        writer.text(&genesis.cluster_id);
        writer.text(&genesis.layout);
        writer.count(genesis.cities.len());
        for (city, members) in &genesis.cities {
            writer.text(city);
            writer.count(members.len());
            for member in members {
                writer.u64(member.node_id);
                writer.raw(&member.storage_id);
            }
        }
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let genesis = Reader::whole_record(value, FORMAT, |reader| {
            Ok(Genesis {
                cluster_id: reader.text()?,
                layout: reader.text()?,
                cities: reader.list(|reader| Ok((reader.text()?, reader.list(member)?)))?,
            })
        })?;
        *ledger.cluster.topology.open(&Marked::NOTHING) =
            Some(Arc::new(Topology::founded(&genesis)));
        *ledger.cluster.genesis.open(&Marked::NOTHING) = Some(genesis);
        Ok(())
    }

    fn keys(_: &Ledger) -> impl Iterator<Item = Self> {
        [Self()].into_iter()
    }
}

fn member(reader: &mut Reader<'_>) -> Result<Member, Problem> {
    Ok(Member { node_id: reader.u64()?, storage_id: reader.array()? })
}
