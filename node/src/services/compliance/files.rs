//! The service for compliance files, and the check of a file before its approval.

use registry_ledger::{FileState, Ledger, Quantity, Rejection};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::compliance_file_service_server::ComplianceFileService;
use tonic::{Request, Response, Status};

use super::{Reply, report};
use crate::decode::compliance::files;
use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::page::Page;
use crate::services::rpc::reading::Basis;
use crate::services::rpc::scheduler::QueryKind;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Files(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl ComplianceFileService for Files {
    plain_writes!(compliance_file_service, writes);

    async fn get_file(
        &self,
        request: Request<proto::GetFileRequest>,
    ) -> Reply<proto::GetFileReply> {
        let asked = *request.get_ref();
        Caller::of_province(request.extensions(), asked.province)?;
        let look = |ledger: &Ledger| {
            let province = fields::province(asked.province, "province")?;
            Ok(ledger.compliance_file(province, asked.file_id)?.on_wire())
        };
        let (stamp, file) = self.0.read(asked.consistency, look).await?;
        Ok(Response::new(proto::GetFileReply { stamp: Some(stamp), file }))
    }

    async fn list_files(
        &self,
        request: Request<proto::ListFilesRequest>,
    ) -> Reply<proto::ListFilesReply> {
        let asked = *request.get_ref();
        Caller::of_province(request.extensions(), asked.province)?;
        let look = |ledger: &Ledger, limit| {
            let later = ledger
                .files_after(fields::province(asked.province, "province")?, asked.after_file_id);
            Ok(later.take(limit).map(|it| it.on_wire()).collect())
        };
        let id = |it: &proto::ComplianceFile| it.file_id;
        let page = self.0.page(asked.consistency, asked.page_size, id, look).await?;
        let Page { stamp, entries: files, next_after: next_after_file_id } = page;
        Ok(Response::new(proto::ListFilesReply { stamp, files, next_after_file_id }))
    }

    async fn get_file_part(
        &self,
        request: Request<proto::GetFilePartRequest>,
    ) -> Reply<proto::GetFilePartReply> {
        let asked = *request.get_ref();
        Caller::of_province(request.extensions(), asked.province)?;
        let look = |ledger: &Ledger| {
            let province = fields::province(asked.province, "province")?;
            let part = ledger.file_part(province, asked.file_id, asked.part)?;
            let reviews =
                ledger.review_part(ledger.compliance_file(province, asked.file_id)?, &part);
            Ok((part.is_applied, part.rows.into_iter().zip(reviews).collect::<Vec<_>>()))
        };
        let (stamp, (applied, rows)) = self.0.read(asked.consistency, look).await?;
        let rows = rows.on_wire();
        Ok(Response::new(proto::GetFilePartReply { stamp: Some(stamp), applied, rows }))
    }

    async fn get_compliance_report(
        &self,
        request: Request<proto::GetComplianceReportRequest>,
    ) -> Reply<proto::GetComplianceReportReply> {
        Caller::of_province(request.extensions(), request.get_ref().province)?;
        let asked = request.into_inner();
        let page = |basis| report::page(&self.0, basis, &asked);
        self.0.answer(asked.consistency, page).await.map(Response::new)
    }
}

/// Refuses the approval of a file while one of its rows would be refused, or while the province holds
/// too few allowances for it. The ledger is locked for one part at a time.
///
/// The caller must have just made a linearizable read.
pub(in crate::services) async fn check_before_approval(
    gateway: &Gateway,
    approval: &proto::FileApproval,
) -> Result<(), Status> {
    let (id, province) = (approval.file_id, files::province_of(approval.header.as_ref()));
    let turn = gateway.scheduler.turn(QueryKind::Scan).await;
    let mut needed = Quantity(0);
    for part in 1.. {
        let check = |ledger: &Ledger| -> Result<_, Rejection> {
            let province = fields::province(province, "province")?;
            // The ledger responds to a file in any other state. An earlier attempt of this request
            // may have approved it meanwhile.
            let file = ledger.compliance_file(province, id).ok();
            let is_due =
                file.is_some_and(|it| it.state == FileState::Uploaded && part <= it.uploaded_parts);
            is_due.then(|| ledger.check_part_for_approval(province, id, part, needed)).transpose()
        };
        let (_, Some(so_far)) = gateway.scan_step(&turn, Basis::Quorum, check).await? else {
            break;
        };
        needed = so_far;
    }
    Ok(())
}
