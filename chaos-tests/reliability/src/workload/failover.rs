//! The operators' steps of a failover, for the simulation and for real nodes.

use anyhow::{Context as _, ensure};
use registry_client::proto::RecoveryOverride;
use registry_client::proto::controlled_command::Command;
use registry_client::{Connector, OperatorClient, RegistryClient, SealedOverride, TwoOfficers};
use registry_cluster::recovery::survey;
use sha2::{Digest as _, Sha256};

/// Two operators, who can reach the same nodes.
pub(crate) struct Operators {
    pub(crate) first: OperatorClient,
    second: OperatorClient,
    pub(crate) deciders: TwoOfficers,
}

impl Operators {
    pub(crate) fn new(first: Connector, second: Connector) -> Self {
        let [maker, checker] = [first.clone(), second.clone()].map(RegistryClient::new);
        let deciders = TwoOfficers::new(maker, checker);
        Self { first: OperatorClient::new(first), second: OperatorClient::new(second), deciders }
    }

    /// Issues an override for a city, and has every node in `endpoints` sign it. It can be repeated
    /// after a failure.
    pub(crate) async fn seal_override(
        &self,
        city: &str,
        endpoints: &[String],
    ) -> anyhow::Result<SealedOverride> {
        let secret = vec![7; 32];
        let sha256: [u8; 32] = Sha256::digest(&secret).into();
        let (city, document) = (city.to_owned(), "vault".to_owned());
        let order = RecoveryOverride { city, secret_sha256: sha256.to_vec().into(), document };
        self.deciders.carry_out("override", Command::RecoveryOverride(order)).await?;
        let mut statements = Vec::new();
        for endpoint in endpoints {
            let statement = self.first.override_statement(endpoint, sha256).await?;
            statements.push(statement.context("a node does not have the override yet")?);
        }
        Ok(SealedOverride { secret, statements })
    }

    /// Fails over as `registryctl failover recover` does. A new recovery begins only once `awaited`
    /// survivors respond. It can be repeated after a failure.
    pub(crate) async fn fail_over(
        &self,
        lost_city: &str,
        awaited: usize,
        sealed: Option<&SealedOverride>,
    ) -> anyhow::Result<()> {
        let mut survey = survey(&self.first, lost_city).await?;
        let is_begun = survey.survivors.iter().any(|(_, reply)| reply.recovery_epoch > 0);
        ensure!(is_begun || survey.survivors.len() >= awaited, "a survivor does not respond yet");
        let plan = survey.next_plan(lost_city, sealed.is_some(), false)?.plan;
        let endpoints = survey.waiting(&plan).filter_map(|of| survey.endpoint_of(of.node_id));
        let waiting: Vec<&str> = endpoints.collect();
        for operator in [&self.first, &self.second] {
            for endpoint in &waiting {
                operator.approve_recovery(endpoint, &plan).await?;
            }
        }
        for endpoint in waiting {
            self.first.recover(endpoint, &plan, sealed).await?;
        }
        Ok(())
    }

    /// Returns the endpoints of the nodes that have recorded the failover, once no other survivor
    /// can follow them. A survivor that began a second plan is superseded if the first plan wins.
    pub(crate) async fn voters_after_failover(&self, endpoints: &[String]) -> Option<Vec<String>> {
        let (mut recorded, mut settled, mut voters) = (Vec::new(), Vec::new(), None);
        for endpoint in endpoints {
            let Ok(status) = self.first.status(endpoint, 0).await else { continue };
            if let Some(topology) = status.topology.filter(|it| it.recovery_epoch == 1) {
                voters = topology.in_force.into_iter().next();
                recorded.push(endpoint.clone());
            } else if status.superseded_by_epoch == 0 {
                continue;
            }
            settled.push(status.node_id);
        }
        voters?.node_ids.iter().all(|id| settled.contains(id)).then_some(recorded)
    }

    /// Returns whether a write is acknowledged. The write counts as a booking, but moves no asset.
    pub(crate) async fn can_write(&self) -> bool {
        self.first.prefer_city(Default::default()).await.is_ok()
    }
}
