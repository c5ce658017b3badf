//! The report of each firm's holdings, allocation, surrender and arrears at the end of a date.

use registry_ledger::history::{self, YearReportQuery, YearReportRow};
use registry_ledger::{AccountId, Ledger, Reason, Rejection};
use registry_proto::registry as proto;
use tonic::Status;

use crate::decode::fields;
use crate::services::emissions::FIRMS_PER_PAGE;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::messages;
use crate::services::parameters::today;
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::{Gateway, page_size_of};
use crate::services::rpc::reading::Basis;

const AS_OF: &str = "as_of_date";

pub(super) async fn page(
    gateway: &Gateway,
    basis: Basis,
    asked: &proto::GetComplianceReportRequest,
) -> Result<proto::GetComplianceReportReply, Status> {
    let limit = page_size_of(asked.page_size, FIRMS_PER_PAGE, FIRMS_PER_PAGE)?;
    let look = |ledger: &Ledger| {
        let (year, today) = (fields::year(asked.year, "year")?, today(ledger));
        let date = fields::any_date(&asked.as_of_date, AS_OF)?.unwrap_or(today);
        if date > today {
            let message = messages::day_not_begun(date);
            return Err(Rejection::new(Reason::PositionAhead, AS_OF, message));
        }
        let named = (asked.province != 0).then(|| fields::province(asked.province, "province"));
        let after = AccountId(u32::try_from(asked.after_account_id).unwrap_or(u32::MAX));
        Ok(YearReportQuery { year, date, province: named.transpose()?, after, limit })
    };
    let (stamp, query) = gateway.look(basis, look).await?;
    let read = move |source: &LiveHistory| history::year_report(source, query);
    let page = LiveHistory::of(gateway, basis).read(read).await?;
    Ok(proto::GetComplianceReportReply {
        stamp: Some(stamp),
        rows: page.rows.iter().map(row).collect(),
        next_after_account_id: page.next_after.on_wire(),
    })
}

fn row(
    YearReportRow { firm, year, carried, inherited, balances }: &YearReportRow,
) -> proto::ComplianceReportRow {
    let (mut held_tco2e, mut encumbered_tco2e) = (0_i64, 0_i64);
    for (_, it) in balances.holdings.iter().filter(|(code, _)| code.vintage().is_some()) {
        let encumbered = it.pledged.0 + it.frozen.0;
        let others = it.registered.0 + it.trading.0 + it.pending_in.0 + it.pending_out.0;
        held_tco2e = held_tco2e.saturating_add(encumbered + others);
        encumbered_tco2e = encumbered_tco2e.saturating_add(encumbered);
    }
    proto::ComplianceReportRow {
        firm: firm.on_wire(),
        held_tco2e,
        encumbered_tco2e,
        pre_allocated_tco2e: year.pre_allocated.0,
        true_up_tco2e: year.true_up.0,
        recalled_tco2e: year.recalled.0,
        is_verified: year.obligation.is_some(),
        obligation_tco2e: year.obligation.unwrap_or_default().0,
        surrendered_allowances_tco2e: year.surrendered.allowances.0,
        surrendered_reductions_tco2e: year.surrendered.reductions.0,
        shortfall_tco2e: year.shortfall.0,
        arrears_tco2e: year.arrears.0,
        given_earlier_tco2e: carried.0,
        inherited_tco2e: inherited.0,
    }
}
