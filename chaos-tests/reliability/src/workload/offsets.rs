//! A bridge that says everything twice, in both cities at once and under two request ids: each
//! item must be one offset, and each cancellation count once.

use anyhow::Context as _;
use futures::future::join_all;
use registry_chaos_tests::market::credit_code;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    AnswerInstructionRequest, ApplySurrenderRequest, ApproveSurrenderRequest,
    AssignProvinceRequest, ListOffsetInstructionsRequest, OffsetItem, ParameterChange,
    ParameterName, ReceiveOffsetRequest, RecordEmissionsRequest,
};
use registry_client::{BridgeClient, ProvinceClient, RegistryClient, TwoOfficers};
use tokio::time::sleep;

use super::officers::YEAR;
use super::{Caller, Desk, INTERVAL, PROVINCE, TRADERS};
use crate::check::Broken;

/// A pledgor: offsets are in no holding.
const FIRM: u64 = TRADERS + 1;
/// Of an item.
const TONNES: i64 = 3;

/// The bridge is on, and the firm owes more than all items can meet.
pub(super) async fn set_up(officers: &TwoOfficers) -> anyhow::Result<()> {
    let on = ParameterChange {
        name: ParameterName::CcerBridge.into(),
        value: "on".to_owned(),
        document: "notice 1".to_owned(),
        ..Default::default()
    };
    officers
        .carry_out("", Command::ParameterChange(on))
        .await
        .context("switching the bridge on")?;
    let assigning = AssignProvinceRequest {
        account_id: FIRM,
        province: PROVINCE,
        document: "letter 2".to_owned(),
        ..Default::default()
    };
    officers.order(Order::ProvinceAssignment(assigning)).await.context("assigning a province")?;
    let verified = RecordEmissionsRequest {
        account_id: FIRM,
        year: YEAR,
        verified_tco2e: 1_000_000_000,
        report_sha256: vec![7; 32].into(),
        ..Default::default()
    };
    officers.order(Order::Emissions(verified)).await.context("recording emissions")?;
    Ok(())
}

pub(super) async fn run(desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let bridge = |city| {
        let client = BridgeClient::new(desk.cluster_from("bridge-ccer", city)?.connector()?);
        anyhow::Ok((city, client, desk.caller("bridge/ccer")))
    };
    let province = desk.cluster(&format!("province-{PROVINCE}"))?;
    let offsets = Offsets {
        bridges: [bridge("shanghai")?, bridge("wuhan")?],
        firm: RegistryClient::new(desk.cluster(&format!("firm-{FIRM}"))?.connector()?),
        firm_calls: desk.caller(format!("firm/{FIRM}")),
        province: ProvinceClient::new(province.connector()?),
        authority: desk.caller(format!("province/{PROVINCE}")),
    };
    for number in 1.. {
        if !desk.works() {
            break;
        }
        if let Some(offset_id) = offsets.receive(number).await? {
            offsets.surrender(number, offset_id).await;
        }
        offsets.answer(number).await?;
        sleep(INTERVAL).await;
    }
    desk.finished();
    Ok(())
}

struct Offsets {
    bridges: [(&'static str, BridgeClient, Caller); 2],
    firm: RegistryClient,
    firm_calls: Caller,
    province: ProvinceClient,
    authority: Caller,
}

impl Offsets {
    /// The item's offset, if either message arrived.
    async fn receive(&self, number: u64) -> anyhow::Result<Option<u64>> {
        let item = OffsetItem {
            reference: format!("item {number}"),
            account_id: FIRM,
            uscc: credit_code(FIRM),
            project: "P-1".to_owned(),
            project_name: "A forest".to_owned(),
            project_type: "forestry".to_owned(),
            owner_uscc: credit_code(1_000),
            registered_date: "2024-03-01".to_owned(),
            quantity_tco2e: TONNES,
        };
        let sent = self.bridges.iter().map(async |(city, bridge, caller)| {
            let ask = async |request_id| {
                bridge
                    .receive_offset(ReceiveOffsetRequest { request_id, item: Some(item.clone()) })
                    .await
            };
            let reply = caller.write("item", &format!("item-{number}-{city}"), ask).await?;
            Some(reply.offset?.offset_id)
        });
        let ids: Vec<u64> = join_all(sent).await.into_iter().flatten().collect();
        Broken::Duplicated.unless(ids.first() == ids.last(), || {
            format!("item {number} is the offsets {ids:?}")
        })?;
        Ok(ids.first().copied())
    }

    /// Applied for and approved; nothing if either was not done.
    async fn surrender(&self, number: u64, offset_id: u64) -> Option<()> {
        let applying = async |request_id| {
            let request = ApplySurrenderRequest {
                request_id,
                account_id: FIRM,
                year: YEAR,
                instrument: "CCER".to_owned(),
                quantity_tco2e: TONNES,
                offset_id,
            };
            self.firm.apply_surrender(request).await
        };
        let applied =
            self.firm_calls.write("offset", &format!("offset-{number}"), applying).await?;
        let surrender_id = applied.surrender?.surrender_id;
        let approving = async |request_id| {
            let request = ApproveSurrenderRequest { request_id, province: PROVINCE, surrender_id };
            self.province.approve_surrender(request).await
        };
        let request_id = format!("approve-offset-{number}");
        self.authority.write("approve an offset", &request_id, approving).await.map(drop)
    }

    /// The oldest open instruction, if it can be read: both are told of the answer that came first.
    async fn answer(&self, number: u64) -> anyhow::Result<()> {
        let oldest =
            ListOffsetInstructionsRequest { only_open: true, page_size: 1, ..Default::default() };
        let open = self.bridges[0].1.reads().list_offset_instructions(oldest).await;
        let Some(open) = open.ok().and_then(|mut it| it.instructions.pop()) else { return Ok(()) };
        let (instruction_id, issued_at_ms) = (open.instruction_id, open.issued_at_ms);
        let sent = self.bridges.iter().map(async |(city, bridge, caller)| {
            let ask = async |request_id| {
                let answer = format!("cancelled, told in {city}");
                let request = AnswerInstructionRequest {
                    request_id,
                    instruction_id,
                    refused: false,
                    answer,
                    issued_at_ms,
                };
                bridge.answer_instruction(request).await
            };
            caller.write("answer", &format!("answer-{number}-{city}"), ask).await?.instruction
        });
        let told: Vec<_> = join_all(sent).await.into_iter().flatten().collect();
        Broken::Duplicated
            .unless(told.first() == told.last(), || format!("answered twice: {told:?}"))
    }
}
