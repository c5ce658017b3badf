//! The operators' steps of a failover, for the simulation and for real nodes.

use anyhow::{Context as _, ensure};
use registry_client::proto::RecoveryOverride;
use registry_client::proto::controlled_command::Command;
use registry_client::recovery::SealedOverride;
use registry_client::{Connector, OperatorClient, RegistryClient, TwoOfficers};
use sha2::{Digest as _, Sha256};

/// Two operators, who can reach the same nodes.
pub(crate) struct Operators {
    pub(crate) first: OperatorClient,
    second: OperatorClient,
    deciders: TwoOfficers,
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

    /// Fails over as `registryctl failover recover` does, once all survivors respond. With an
    /// override, the operators also accept a loss. It can be repeated after a failure.
    pub(crate) async fn fail_over(
        &self,
        lost_city: &str,
        survivor_count: usize,
        sealed: Option<&SealedOverride>,
    ) -> anyhow::Result<()> {
        let survey = self.first.survey(lost_city).await?;
        ensure!(survey.survivors.len() >= survivor_count, "a survivor does not respond yet");
        let plan = match survey.unfinished()? {
            Some(unfinished) => unfinished,
            None => survey.plan(lost_city, sealed.is_some(), sealed.is_some())?,
        };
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

    /// Returns whether all of these nodes serve in the epoch that the first failover began.
    pub(crate) async fn have_failed_over(&self, endpoints: &[String]) -> bool {
        self.all_report(endpoints, |status| status.recovery_epoch == 1).await
    }

    /// Returns whether all of these nodes have stopped for another city's failover.
    pub(crate) async fn are_superseded(&self, endpoints: &[String]) -> bool {
        self.all_report(endpoints, |status| status.superseded_by_epoch == 1).await
    }

    async fn all_report(
        &self,
        endpoints: &[String],
        holds: impl Fn(&registry_client::proto::GetStatusReply) -> bool,
    ) -> bool {
        for endpoint in endpoints {
            if !self.first.status(endpoint, 0).await.is_ok_and(|status| holds(&status)) {
                return false;
            }
        }
        true
    }

    /// Returns whether a write is acknowledged. The write changes no state.
    pub(crate) async fn can_write(&self) -> bool {
        self.first.prefer_city(Default::default()).await.is_ok()
    }
}
