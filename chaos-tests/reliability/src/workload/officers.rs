//! Officers who freeze and unfreeze allowances for a court, and firms that surrender.

use anyhow::Context as _;
use prost::Message as _;
use registry_chaos_tests::market::INSTRUMENT;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    AccountLimits, ApplySurrenderRequest, ApproveReply, ApproveRequest, ApproveSurrenderRequest,
    ControlledCommand, DailyLimits, FreezeLifting, FreezeOrder, FreezeTarget, FrozenTonnes,
    MoveHoldingRequest, Position, ProposeRequest, approve_reply,
};
use registry_client::{ProvinceClient, ReadClient, RegistryClient};
use sha2::{Digest as _, Sha256};
use tokio::time::sleep;

use super::{Caller, Desk, INTERVAL, PROVINCE, TRADERS};

/// Tonnes frozen or surrendered at once.
const TONNES: i64 = 5;
/// Whose emissions are on record: see [`super::director`].
pub(super) const YEAR: u32 = 2020;

pub(super) async fn run(desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    futures::try_join!(freezes(desk.clone()), surrenders(desk.clone()))?;
    desk.finished();
    Ok(())
}

/// Returns daily limits that let one representative act for a firm. No run reaches them, although
/// a pledgor offers a million tonnes many times a second.
pub(super) fn generous_limits(account_id: u64) -> Command {
    let limits = DailyLimits { daily_tco2e: i64::MAX, daily_yuan: "1000000000.00".to_owned() };
    let document = "the firm's request".to_owned();
    Command::AccountLimits(AccountLimits { account_id, limits: Some(limits), document })
}

/// Two officers, one of whom proposes.
pub(super) struct Officers {
    maker: (RegistryClient, Caller),
    checker: (RegistryClient, Caller),
}

impl Officers {
    pub(super) fn new(desk: &Desk) -> anyhow::Result<Self> {
        let officer = |number: u32| {
            let cluster = desk.cluster(&format!("registry-officer-{number}"))?;
            let client = RegistryClient::new(cluster.connector()?);
            anyhow::Ok((client, desk.caller(format!("registry/officer-{number}"))))
        };
        Ok(Self { maker: officer(1)?, checker: officer(2)? })
    }

    pub(super) fn reads(&self) -> &ReadClient {
        self.maker.0.reads()
    }

    /// Proposed by one, approved by the other; nothing if either was refused or not done.
    pub(super) async fn carry_out(
        &self,
        what: &str,
        request_id: &str,
        command: Command,
    ) -> Option<approve_reply::Result> {
        let content = ControlledCommand { command: Some(command) }.encode_to_vec();
        let content_sha256 = Sha256::digest(&content).to_vec();
        let (maker, caller) = &self.maker;
        let propose = async |request_id| {
            let content = content.clone().into();
            maker.propose(ProposeRequest { request_id, content, ..Default::default() }).await
        };
        let proposed =
            caller.write(&format!("propose: {what}"), &format!("{request_id}:p"), propose).await?;
        let (checker, caller) = &self.checker;
        let approve = async |request_id| {
            let (proposal_id, content_sha256) =
                (proposed.proposal_id, content_sha256.clone().into());
            checker.approve(ApproveRequest { request_id, proposal_id, content_sha256 }).await
        };
        let approved: ApproveReply =
            caller.write(&format!("approve: {what}"), &format!("{request_id}:a"), approve).await?;
        approved.result
    }

    /// Proposes a command until it is executed. A proposal can expire while all nodes are down.
    pub(super) async fn insist(&self, what: &str, request_id: &str, command: Command) {
        for attempt in 1_u64.. {
            let id = format!("{request_id}.{attempt}");
            if self.carry_out(what, &id, command.clone()).await.is_some() {
                break;
            }
            sleep(INTERVAL).await;
        }
    }

    /// A court keeps something by this order; the number of the freeze if it came so far.
    pub(super) async fn freeze(
        &self,
        what: &str,
        request_id: &str,
        target: Target,
        document: &str,
    ) -> Option<u64> {
        let order = FreezeOrder {
            target: Some(FreezeTarget { target: Some(target) }),
            court: "Intermediate court".to_owned(),
            document: document.to_owned(),
            ..Default::default()
        };
        match self.carry_out(what, request_id, Command::FreezeOrder(order)).await? {
            approve_reply::Result::Freeze(step) => Some(step.freeze_id),
            _ => None,
        }
    }

    /// The court's order ends; nothing if that was refused or not done.
    pub(super) async fn lift(
        &self,
        what: &str,
        request_id: &str,
        freeze_id: u64,
        document: &str,
    ) -> Option<()> {
        let document = format!("{document}, ended");
        let command = Command::FreezeLifting(FreezeLifting { freeze_id, document });
        self.carry_out(what, request_id, command).await.map(drop)
    }
}

async fn freezes(mut desk: Desk) -> anyhow::Result<()> {
    let officers = Officers::new(&desk)?;
    for number in 1.. {
        if !desk.works() {
            break;
        }
        let account_id = 1 + desk.rng.below(TRADERS);
        let tonnes =
            FrozenTonnes { account_id, instrument: INSTRUMENT.to_owned(), quantity_tco2e: TONNES };
        let (order, id) = (format!("order {number}"), format!("freeze-{number}"));
        let frozen = officers.freeze("freeze", &id, Target::Tonnes(tonnes), &order).await;
        let Some(freeze_id) = frozen else { continue };
        officers.lift("lift a freeze", &format!("lift-{number}"), freeze_id, &order).await;
    }
    Ok(())
}

async fn surrenders(mut desk: Desk) -> anyhow::Result<()> {
    let registry = RegistryClient::new(desk.cluster("registry-officer-1")?.connector()?);
    let officer = desk.caller("registry/officer-1");
    let user = format!("province-{PROVINCE}");
    let province = ProvinceClient::new(desk.cluster(&user)?.connector()?);
    let authority = desk.caller(format!("province/{PROVINCE}"));
    let mut firms = Vec::new();
    for account_id in 1..=TRADERS {
        let firm = RegistryClient::new(desk.cluster(&format!("firm-{account_id}"))?.connector()?);
        firms.push((account_id, firm, desk.caller(format!("firm/{account_id}"))));
    }
    for number in 1.. {
        if !desk.works() {
            break;
        }
        let &(account_id, ref firm, ref firm_calls) = desk.rng.pick(&firms).context("a firm")?;
        let instrument = INSTRUMENT.to_owned();
        let moving = async |request_id| {
            let (from, instrument) = (Position::Trading.into(), instrument.clone());
            let quantity_tco2e = TONNES;
            let request =
                MoveHoldingRequest { request_id, account_id, instrument, from, quantity_tco2e };
            registry.move_holding(request).await
        };
        officer.write("move", &format!("move-{number}"), moving).await;
        let applying = async |request_id| {
            let (year, instrument) = (YEAR, instrument.clone());
            let quantity_tco2e = TONNES;
            let request = ApplySurrenderRequest {
                request_id,
                account_id,
                year,
                instrument,
                quantity_tco2e,
                offset_id: 0,
            };
            firm.apply_surrender(request).await
        };
        let applied = firm_calls.write("surrender", &format!("surrender-{number}"), applying).await;
        let Some(applied) = applied else { continue };
        let surrender_id = applied.surrender.context("a surrender")?.surrender_id;
        let approving = async |request_id| {
            let request = ApproveSurrenderRequest { request_id, province: PROVINCE, surrender_id };
            province.approve_surrender(request).await
        };
        authority.write("approve a surrender", &format!("approve-{number}"), approving).await;
    }
    Ok(())
}
