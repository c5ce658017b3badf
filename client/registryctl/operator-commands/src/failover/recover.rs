//! `failover recover`: lets the surviving nodes continue without a lost city.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use futures::future::join_all;
use registry_client::proto::{ApproveRecoveryReply, GetStatusReply, RecoveryPlan, Survivor};
use registry_client::{ClientError, OperatorClient, SealedOverride, hex};
use registry_cluster::health::{Ailment, fitness};
use registry_cluster::recovery::{NextPlan, Proof, Survey, plan_sha256, survey};
use registry_command_context::awaited::awaited;
use registry_command_context::global::Global;
use registry_command_context::{confirmation, exit};
use registry_presentation::output::{self, Page, Record};
use registry_presentation::{say, sentence};
use registry_support::errors::{Alarm, Coded, Usage};

use super::proof::{self, may_be_lost, rpo_entries};
use super::report;
use super::resumption::{RecoveryOutcome, serving};
use super::sealed::SealedFile;

/// Timeout for the second operator's approval.
const APPROVAL_TIMEOUT: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Time to wait for messages that the lost city sent before it failed.
const IN_FLIGHT_DELAY: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub struct Recover {
    /// The lost city, named as in `cluster record`, such as shanghai. It is abandoned permanently.
    #[arg(long, value_name = "CITY")]
    lost: String,
    /// Only check and print the plan, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// File of the sealed override, made by `failover override`. It is required unless the
    /// surviving city is the recovery city, which may continue alone.
    #[arg(long, value_name = "FILE")]
    r#override: Option<PathBuf>,
    /// Recover even if acknowledged writes may be lost. --dry-run shows the affected log entries.
    #[arg(long)]
    accept_loss: bool,
    /// Log archive that `backup follow` made. The command checks whether the archive has log
    /// entries that the surviving nodes are missing.
    #[arg(long, value_name = "DIR")]
    archive: Option<PathBuf>,
    /// Identity of the second operator, as DIR/USER. It is intended for drills, and lets this
    /// command give both approvals.
    ///
    /// If neither this option nor its environment variable is set, this command waits until the
    /// second operator runs `failover approve`.
    #[arg(long, env = "REGISTRY_CHECKER_IDENTITY", value_name = "DIR/USER")]
    checker_identity: Option<PathBuf>,
    /// File for the recovery report, in JSON. Verify it with `failover verify-report`.
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct Approve {
    /// The lost city, as the first operator named it.
    #[arg(long, value_name = "CITY")]
    lost: String,
    /// Hash of the plan, as the first operator's command prints it; its first 16 digits are enough.
    #[arg(long)]
    plan: String,
    /// Confirm that you accept a recovery plan that uses a sealed override.
    #[arg(long)]
    with_override: bool,
    /// Confirm that you accept a recovery plan that may lose acknowledged writes.
    #[arg(long)]
    accept_loss: bool,
}

#[derive(Debug, Args)]
pub struct Wipe {
    /// Name of the node to wipe, such as sh-1. --endpoints must contain only that node's address.
    #[arg(long)]
    node: String,
    /// Erase the node even though it has bookings of a split ledger.
    ///
    /// Save those bookings with `failover compare` first.
    #[arg(long)]
    discard_split_ledger: bool,
}

/// A recovery plan, with the facts from which it was derived.
struct PreparedRecovery {
    survey: Survey,
    plan: RecoveryPlan,
    proof: Proof,
    risks: Vec<String>,
}

impl PreparedRecovery {
    fn page(&self) -> Page {
        let risk = |risk: &String| Record::default().with("risk", risk.as_str());
        Page::default()
            .one(described(&self.plan).with("may_be_lost", may_be_lost(&self.proof)))
            .many("survivors", self.plan.survivors.iter().map(survivor).collect())
            .many("risks", self.risks.iter().map(risk).collect())
    }

    /// Returns the headline of a successful recovery. It names every node that needs attention.
    fn success(&self, after: &RecoveryOutcome) -> String {
        let Self { survey, plan, .. } = self;
        let mut parts =
            vec![sentence!("recovered: {} continues without {}", after.city, plan.lost_city)];
        let (absent, not_resumed) = (survey.absent(plan).join(", "), after.not_resumed.join(", "));
        if !absent.is_empty() {
            parts.push(sentence!(
                "{absent} did not respond or is sick: start or repair each such node, and run this command again"
            ));
        }
        if !not_resumed.is_empty() {
            parts.push(sentence!(
                "{not_resumed} did not resume service: read the node's log, then restart the \
                 node and run this command again, or replace the node"
            ));
        }
        for name in survey.left_out(plan) {
            parts.push(sentence!("{name} was left out: stop that node and replace it"));
        }
        parts.push("until `failover rebuild`, writes are stored in one city only".to_owned());
        parts.push("take a backup and start a new archive now".to_owned());
        parts.join("; ")
    }
}

impl Recover {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let began = Instant::now();
        registry_command_context::interrupt::set_resume_advice(
            "run the same command again: it continues an unfinished recovery; if the recovery is \
             already complete, `failover report` writes its report"
                .to_owned(),
        );
        let operator = global.operator()?;
        let sealed_file = self.r#override.as_deref().map(SealedFile::read).transpose()?;
        let sealed = sealed_file.as_ref().map(SealedFile::opened).transpose()?;
        let mut refused: Option<(RecoveryPlan, anyhow::Error)> = None;
        let (prepared, approved_at) = loop {
            let mut survey = survey(&operator, &self.lost).await?;
            let (plan, proof) = self.plan(&mut survey, sealed.is_some())?;
            match refused.take() {
                Some((before, error)) if before == plan => return Err(error),
                Some(_) => output::note(
                    "the surviving nodes have received more log entries, so the recovery \
                         plan has changed",
                ),
                None => {}
            }
            let risks = [risks(&plan, &survey), proof::risks(&proof)].concat();
            let mut prepared = PreparedRecovery { survey, plan, proof, risks };
            match self.attempt(global, &operator, &mut prepared, sealed.as_ref()).await {
                Ok(Some(approved_at)) => break (prepared, approved_at),
                Ok(None) => {
                    let headline = "nothing was changed: this is the recovery plan".to_owned();
                    return Ok(prepared.page().with_headline(headline));
                }
                // Entries that were in flight when the city failed may have arrived since the
                // survey.
                Err(error) if is_refused(&error) => refused = Some((prepared.plan, error)),
                Err(error) => return Err(error),
            }
            tokio::time::sleep(IN_FLIGHT_DELAY).await;
        };
        let PreparedRecovery { survey, plan, proof, .. } = &prepared;
        recover_at_others(&operator, survey, plan, sealed.as_ref()).await?;
        let after = serving(&operator, survey, plan).await?;
        let took = began.elapsed();
        let record = Record::default()
            .with("leader_node_id", after.leader_node_id)
            .with("recovery_epoch", plan.recovery_epoch)
            .with("log_index", after.log_index)
            .with("rpo_entries", rpo_entries(proof, &after))
            .with("states_agree", after.states_agree)
            .with("took_ms", ms(took))
            .with("approved_after_ms", ms(approved_at - began));
        let record = match after.not_resumed.join(", ") {
            nobody if nobody.is_empty() => record.with_detail("not_resumed", nobody),
            names => record.with("not_resumed", names),
        };
        if let Some(path) = &self.report {
            report::write(path, plan, (&after, proof), Some(ms(took)))?;
        }
        Ok(prepared.page().with_headline(prepared.success(&after)).one(record))
    }

    /// Rehearses the plan, and then begins it unless this is a dry run. Returns the time of the
    /// approval if the recovery has begun.
    async fn attempt(
        &self,
        global: &Global,
        operator: &OperatorClient,
        prepared: &mut PreparedRecovery,
        sealed: Option<&SealedOverride>,
    ) -> Result<Option<Instant>> {
        let PreparedRecovery { survey, plan, risks, .. } = prepared;
        rehearse(operator, survey, plan, sealed).await?;
        if self.dry_run {
            return Ok(None);
        }
        if confirmation::is_asked(global) {
            let warnings = [vec![abandonment_warning(plan)], risks.clone()].concat();
            confirmation::ask(global, &warnings, &self.lost)?;
        }
        self.begin(global, operator, survey, plan, sealed).await.map(Some)
    }

    /// Returns the recovery plan, and the evidence on whether it loses log entries.
    fn plan(&self, survey: &mut Survey, with_override: bool) -> Result<(RecoveryPlan, Proof)> {
        let NextPlan { mut plan, is_begun } =
            survey.next_plan(&self.lost, with_override, self.accept_loss)?;
        check_obstacles(survey, &plan)?;
        let archive = self.archive.as_deref();
        let archived =
            archive.map(|folder| proof::archived(folder, &plan, survey)).transpose()?.flatten();
        let proof = survey.proof(&plan, archived);
        // The plan already accounts for the losses that the survivors know of. Here the log archive
        // reveals a further loss, which the operator must accept too.
        if let (false, Some(last)) = (is_begun, proof.acknowledged_through) {
            if !self.accept_loss {
                bail!(say!(
                    "the archive ends at log entry {last}, but the surviving nodes' logs end at \
                     entry {}: restore from the archive (`registryctl runbook \
                     restore-from-backup`), or accept the loss with --accept-loss",
                    proof.kept_through
                ));
            }
            plan.with_possible_loss = true;
        }
        Ok((plan, proof))
    }

    /// Collects the approvals and has the chosen survivor execute the plan. Returns the time of the
    /// approval. If the survivor refuses, nothing has been changed.
    async fn begin(
        &self,
        global: &Global,
        operator: &OperatorClient,
        survey: &Survey,
        plan: &RecoveryPlan,
        sealed: Option<&SealedOverride>,
    ) -> Result<Instant> {
        self.gather_approvals(global, operator, survey, plan).await?;
        let approved_at = Instant::now();
        for chosen in survey.waiting(plan).filter(|of| of.node_id == plan.chosen_node_id) {
            recover_at(operator, survey, plan, chosen, sealed).await?;
        }
        Ok(approved_at)
    }

    async fn gather_approvals(
        &self,
        global: &Global,
        operator: &OperatorClient,
        survey: &Survey,
        plan: &RecoveryPlan,
    ) -> Result<()> {
        approve(operator, survey, plan).await?;
        if let Some(identity) = &self.checker_identity {
            let second = OperatorClient::new(global.connector_of(identity)?);
            return approve(&second, survey, plan).await.map(drop);
        }
        let (lost, sha256) = (output::word(&self.lost), hex(&plan_sha256(plan)));
        let with_override = if plan.with_override { " --with-override" } else { "" };
        let accept_loss = if plan.with_possible_loss { " --accept-loss" } else { "" };
        output::note(&say!(
            "leave this command running; for ten minutes, the plan waits for a second operator: \
             registryctl failover approve --lost {lost} --plan {sha256}{with_override}{accept_loss}"
        ));
        let deadline = Instant::now() + APPROVAL_TIMEOUT;
        while Instant::now() < deadline {
            if approve(operator, survey, plan).await?.is_none() {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        bail!(
            "no second operator approved the plan in ten minutes; this run changed nothing, so run the command again when that operator is ready"
        )
    }
}

impl Approve {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let operator = global.operator()?;
        let mut survey = survey(&operator, &self.lost).await?;
        let mut plan = survey.next_plan(&self.lost, self.with_override, self.accept_loss)?.plan;
        let seen = self.plan.to_ascii_lowercase();
        if self.accept_loss && !hex(&plan_sha256(&plan)).starts_with(&seen) {
            // The first operator's plan may be marked as possibly losing writes, because a log
            // archive showed a loss that the survivors do not know of. Try the plan with that mark.
            plan.with_possible_loss = true;
        }
        let sha256 = hex(&plan_sha256(&plan));
        if seen.len() < 16 {
            bail!(Usage("--plan needs at least the first 16 digits of the plan's hash".to_owned()));
        }
        if !sha256.starts_with(&seen) {
            bail!(Usage(say!(
                "the surviving nodes' current state results in a different plan, with the hash \
                 {sha256}: check --plan for a typing error, or compare the two plans with \
                 `failover recover --dry-run`"
            )));
        }
        if confirmation::is_asked(global) {
            confirmation::ask(
                global,
                &[vec![abandonment_warning(&plan)], risks(&plan, &survey)].concat(),
                &self.lost,
            )?;
        }
        let mut headline = "your approval is recorded on every surviving node".to_owned();
        let first = approve(&operator, &survey, &plan).await?;
        if let Some(ApproveRecoveryReply { approved_by, is_repeated, .. }) = &first {
            let alone = approved_by.join(", ");
            if *is_repeated {
                bail!(Usage(say!(
                    "{alone} has already approved this plan: a different person must give the \
                     second approval, with their own identity"
                )));
            }
            let next = sentence!(
                "so far only {alone} has approved the plan: a different person must run \
                 `failover recover`"
            );
            headline = [headline, next].join("; ");
        }
        let record = described(&plan).with("needs_second_approval", first.is_some());
        Ok(Page::default().with_headline(headline).one(record))
    }
}

impl Wipe {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let [endpoint] = &global.endpoints()?[..] else {
            bail!(Usage("--endpoints must name the one node to be wiped".to_owned()));
        };
        let operator = global.operator()?;
        let (node_name, discard_split_ledger) = (self.node.clone(), self.discard_split_ledger);
        let request = registry_client::proto::WipeNodeRequest { node_name, discard_split_ledger };
        if let Err(error) = operator.wipe_node_with(endpoint, request).await {
            let status = operator.status(endpoint, 0).await;
            if !status.is_ok_and(|status| status.node_name == self.node && is_empty(&status)) {
                return Err(error.into());
            }
            let headline =
                say!("{} is already wiped, and has none of the cluster's data", self.node);
            return Ok(Page::default().with_headline(headline));
        }
        let what = sentence!("{} to exit", self.node);
        let ended = awaited(global, &what, async || match operator.status(endpoint, 0).await {
            // A node that responds but is not bootstrapped also counts as exited, because its
            // service manager restarted it without data.
            Ok(status) if status.bootstrapped => Err(sentence!("{} still responds", self.node)),
            Ok(_) | Err(_) => Ok(()),
        });
        if let Err(missing) = ended.await {
            let text =
                sentence!("{missing}: the node was asked to erase its data, but has not exited");
            let hint = "check the node's log, and stop the node".to_owned();
            let alarm = Alarm { text: text.clone(), exit_code: exit::OTHER, hint };
            return Ok(Page::default().with_headline(text).with_alarm(alarm));
        }
        let headline = say!(
            "{} has stopped serving, and will erase its data and exit; give the node a new id \
             and new TLS certificates before it joins again with `cluster admit`",
            self.node
        );
        Ok(Page::default().with_headline(headline))
    }
}

/// Returns whether a node has no ledger, and is not fetching one for a repair either.
fn is_empty(status: &GetStatusReply) -> bool {
    !status.bootstrapped && fitness(status).sickness().is_none()
}

/// Refuses a plan that a survivor could not complete, before any survivor closes its storage.
fn check_obstacles(survey: &Survey, plan: &RecoveryPlan) -> Result<()> {
    for (_, reply) in &survey.survivors {
        let is_waiting = survey.waiting(plan).any(|survivor| survivor.node_id == reply.node_id);
        if is_waiting && !reply.obstacles.is_empty() {
            let (name, obstacles) = (&reply.node_name, reply.obstacles.join("; "));
            bail!(Coded {
                reason: "NO_PLAN",
                text: sentence!(
                    "{name} could not complete the recovery, so nothing was changed: {obstacles}"
                ),
                hint: "fix the cause on the node's machine, or stop that node and recover with \
                     the other survivors",
            });
        }
    }
    Ok(())
}

/// Has every survivor run the checks of the real operation, so that a plan which one survivor would
/// refuse is begun by none.
async fn rehearse(
    operator: &OperatorClient,
    survey: &Survey,
    plan: &RecoveryPlan,
    sealed: Option<&SealedOverride>,
) -> Result<()> {
    let rehearsals = survey.waiting(plan).map(async |survivor| {
        let (at, name) = (endpoint(survey, survivor.node_id)?, survivor.node_name.as_str());
        operator.rehearse_recovery(at, plan, sealed).await.with_context(|| say!("node {name}"))
    });
    join_all(rehearsals).await.into_iter().collect()
}

/// Has the remaining survivors follow the chosen survivor into the new epoch. A survivor's failure
/// is only noted, as long as a majority of the survivors can still resume service.
async fn recover_at_others(
    operator: &OperatorClient,
    survey: &Survey,
    plan: &RecoveryPlan,
    sealed: Option<&SealedOverride>,
) -> Result<()> {
    let others = survey.waiting(plan).filter(|of| of.node_id != plan.chosen_node_id);
    let calls = others.map(|survivor| recover_at(operator, survey, plan, survivor, sealed));
    let mut failures: Vec<_> = join_all(calls).await.into_iter().filter_map(Result::err).collect();
    // A survivor whose response was lost may have begun the epoch all the same.
    let is_certain = |error: &&anyhow::Error| {
        !matches!(error.downcast_ref::<ClientError>(), Some(ClientError::Unknown { .. }))
    };
    let missing = failures.iter().filter(is_certain).count() + survey.absent(plan).len();
    if !failures.is_empty() && missing * 2 >= plan.survivors.len() {
        return Err(failures.remove(0));
    }
    for failure in failures {
        output::note(&format!("{failure:#}"));
    }
    Ok(())
}

async fn recover_at(
    operator: &OperatorClient,
    survey: &Survey,
    plan: &RecoveryPlan,
    survivor: &Survivor,
    sealed: Option<&SealedOverride>,
) -> Result<()> {
    let endpoint = endpoint(survey, survivor.node_id)?;
    let carried_out = operator.recover(endpoint, plan, sealed).await;
    carried_out.with_context(|| say!("node {}", survivor.node_name))
}

/// Returns whether the error means that a survivor rejected the plan.
fn is_refused(error: &anyhow::Error) -> bool {
    let refusal = error.downcast_ref::<ClientError>();
    refusal.and_then(ClientError::reason) == Some("NOT_RECOVERED")
}

/// Approves the plan on every survivor that has yet to execute it. If only one person has approved
/// it on some survivor, returns that survivor's response.
async fn approve(
    operator: &OperatorClient,
    survey: &Survey,
    plan: &RecoveryPlan,
) -> Result<Option<ApproveRecoveryReply>> {
    let mut alone: Option<ApproveRecoveryReply> = None;
    for survivor in survey.waiting(plan) {
        let at = endpoint(survey, survivor.node_id)?;
        let reply = operator
            .record_recovery_approval(at, plan)
            .await
            .with_context(|| say!("node {}", survivor.node_name))?;
        if reply.approved_by.len() < 2 && alone.as_ref().is_none_or(|of| of.is_repeated) {
            alone = Some(reply);
        }
    }
    Ok(alone)
}

fn endpoint(survey: &Survey, node_id: u64) -> Result<&str> {
    survey.endpoint_of(node_id).with_context(|| say!("node {node_id} was not queried"))
}

fn described(plan: &RecoveryPlan) -> Record {
    Record::default()
        .with("plan_sha256", hex(&plan_sha256(plan)))
        .with("cluster_id", plan.cluster_id.as_str())
        .with("lost_city", plan.lost_city.as_str())
        .with("recovery_epoch", plan.recovery_epoch)
        .with("chosen_node_id", plan.chosen_node_id)
        .with("new_term", plan.new_term)
        .with("with_override", plan.with_override)
        .with("with_possible_loss", plan.with_possible_loss)
}

fn survivor(of: &Survivor) -> Record {
    Record::default()
        .with("node_id", of.node_id)
        .with("node_name", of.node_name.as_str())
        .with("city", of.city.as_str())
        .with("last_term", of.last_term)
        .with("last_leader_node_id", of.last_leader_node_id)
        .with("last_log_index", of.last_log_index)
        .with("committed_log_index", of.committed_log_index)
}

fn abandonment_warning(plan: &RecoveryPlan) -> String {
    let lost = &plan.lost_city;
    let survivors: Vec<&str> = plan.survivors.iter().map(|of| of.node_name.as_str()).collect();
    let survivors = survivors.join(", ");
    sentence!(
        "{lost} will be abandoned: {survivors} continue alone, and no node of {lost} can ever \
         rejoin them"
    )
}

/// Returns the recovery plan's risks, which an operator must know before approving it.
fn risks(plan: &RecoveryPlan, survey: &Survey) -> Vec<String> {
    let lost = &plan.lost_city;
    let mut risks = Vec::new();
    if plan.with_possible_loss {
        let left_out = survey.left_out(plan).join(", ");
        let (whose, where_) = match left_out.is_empty() {
            true => ("its nodes".to_owned(), sentence!("in {lost}")),
            false => (sentence!("its nodes and {left_out} together"), sentence!("on {left_out}")),
        };
        risks.push(sentence!(
            "if {lost} is in fact still running, {whose} can continue to acknowledge writes: \
             stop all of them permanently before executing this plan"
        ));
        risks.push(sentence!(
            "some acknowledged log entries may exist only {where_}: an unknown number of \
             entries would be lost, and their request ids would be treated as new"
        ));
    } else {
        risks.push(sentence!(
            "even if {lost} is in fact still running, its nodes can neither commit writes nor \
             elect a leader without the surviving nodes; never start that city's nodes again, \
             except to wipe them"
        ));
    }
    let records = survey.survivors.iter().filter_map(|(_, reply)| reply.topology.as_ref());
    let has_right = records.into_iter().any(|record| record.recovery_city == *lost);
    if plan.with_override && has_right {
        risks.push(sentence!(
            "{lost} is the recovery city, which may continue alone: if it has also run a \
             recovery, there would be two ledgers with conflicting holdings"
        ));
    }
    for (name, sickness) in survey.omitted_as_sick(plan) {
        let ailment = Ailment::Sick(sickness);
        risks.push(sentence!(
            "{name} is left out of this recovery, and must be replaced: {ailment}"
        ));
    }
    let absent = survey.absent(plan);
    if !absent.is_empty() {
        risks.push(sentence!(
            "{} is part of this recovery but is down or sick: do not wipe it, but start or repair \
             it and run this command again",
            absent.join(", ")
        ));
    }
    risks
}

fn ms(of: Duration) -> u64 {
    u64::try_from(of.as_millis()).unwrap_or(u64::MAX)
}
