//! The report of each firm's holdings, allocation, surrender and arrears at the end of a date.

use registry_ledger::history::{self, AccountBalances, Edge, End, Moment};
use registry_ledger::{FirmIdentity, Ledger, Reason, Rejection, YearAsOf};
use registry_proto::registry as proto;
use tonic::Status;

use crate::decode::fields;
use crate::services::emissions::{FIRMS_PER_PAGE, firms};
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
        let (firms, next) = firms(ledger, [0, asked.after_account_id], asked.province, limit)?;
        let years: Vec<_> =
            firms.iter().map(|it| ledger.year_as_of(it.account, year, date)).collect();
        // The last event is the end of every date that is not before ledger time's date.
        let last_event = ledger.journal().leaves();
        let moment =
            if date < ledger.today() { Moment::Date(date) } else { Moment::Event(last_event) };
        Ok((firms, years, next, moment, (last_event, ledger.ledger_time())))
    };
    let (stamp, (firms, years, next_after_account_id, moment, (event, now))) =
        gateway.look(basis, look).await?;
    let end = End { event, log_index: stamp.log_index, now };
    let read = move |source: &LiveHistory| {
        let event = history::through(source, end, moment, Edge::Closing, AS_OF)?;
        let row_of = |(firm, year): (&FirmIdentity, YearAsOf)| {
            Ok(row(firm, &year, &history::balances_at(source, firm.account, event)?))
        };
        firms.iter().zip(years).map(row_of).collect()
    };
    let rows = LiveHistory::of(gateway, basis).read(read).await?;
    Ok(proto::GetComplianceReportReply { stamp: Some(stamp), rows, next_after_account_id })
}

fn row(
    firm: &FirmIdentity,
    year: &YearAsOf,
    balances: &AccountBalances,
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
    }
}
