//! Issues a firm's compliance notice (履约通知书) and certificate (履约证书) for a year, signed by the
//! responding node.

use prost::Message as _;
use registry_core::compliance::{COMPLIANCE_FORMAT, COMPLIANCE_PURPOSE};
use registry_ledger::{Ledger, Rejection};
use registry_proto::registry::{
    ComplianceDocumentKind as Kind, ComplianceStatement, Consistency, GetComplianceDocumentReply,
    GetComplianceDocumentRequest,
};
use tonic::Status;

use crate::decode::fields;
use crate::security::signed::sign;
use crate::services::encode::obligations;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::status;

/// Issues the document from a linearizable read. A stale read could miss a correction and make the
/// document false.
pub(in crate::services) async fn issue(
    gateway: &Gateway,
    asked: &GetComplianceDocumentRequest,
) -> Result<GetComplianceDocumentReply, Status> {
    let confirmed = Consistency::Linearizable.into();
    let (stamp, said) = gateway.read(confirmed, |ledger| statement(ledger, asked)).await?;
    let statement = ComplianceStatement {
        format: COMPLIANCE_FORMAT,
        cluster_id: gateway.config.cluster_id.clone(),
        node_id: gateway.config.node.id,
        log_index: stamp.log_index,
        ..said
    };
    let document = sign(&gateway.config.tls, COMPLIANCE_PURPOSE, statement.encode_to_vec())
        .map_err(|error| status::fault(&error.to_string()))?;
    Ok(GetComplianceDocumentReply {
        stamp: Some(stamp),
        statement: Some(statement),
        document: Some(document),
    })
}

fn statement(
    ledger: &Ledger,
    asked: &GetComplianceDocumentRequest,
) -> Result<ComplianceStatement, Rejection> {
    let account = fields::account(asked.account_id, "account_id")?;
    let year = fields::year(asked.year, "year")?;
    let province = (asked.province != 0).then(|| fields::province(asked.province, "province"));
    let standing = ledger.year_standing(account, year, province.transpose()?)?;
    match Kind::try_from(asked.kind) {
        Ok(Kind::Notice) => {}
        Ok(Kind::Certificate) => standing.require_met()?,
        Ok(Kind::Unspecified) => return fields::missing("kind"),
        Err(_) => return fields::unknown_value("kind", asked.kind),
    }
    let holder = ledger.account(account).map(|holder| (holder.name, holder.uscc));
    let (holder, uscc) = holder.unwrap_or_default();
    Ok(ComplianceStatement {
        kind: asked.kind,
        holder,
        uscc,
        obligation: Some(obligations::obligation(ledger, &standing.obligation)),
        surrendered: obligations::tonnes(&standing.surrendered),
        in_time_tco2e: standing.in_time.0,
        last_approved_at_ms: standing.last_approved_at.map_or(0, |time| time.0),
        ..ComplianceStatement::default()
    })
}
