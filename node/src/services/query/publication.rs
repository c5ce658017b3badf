//! The publication service: the public daily report, the composite index and firms' annual
//! compliance status.

use registry_ledger::amount::format_price;
use registry_ledger::{
    AccountId, ComplianceGroup, ComplianceSummary, Date, EarlierTotals, Ledger, Obligation,
    ObligationStatus, PublicFigures, ReportLine, Volume, Volumes,
};
use registry_proto::registry as proto;
use registry_proto::registry::publication_service_server::PublicationService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::holder::public_name;
use crate::services::parameters::today;
use crate::services::rpc::gateway::{Gateway, page_size};

pub(in crate::services) struct Publications(pub(in crate::services) Gateway);

type Reply<T> = Result<Response<T>, Status>;

/// A year's compliance totals, or the figures from which the published totals are computed.
enum Summary {
    Live(ComplianceSummary),
    Published(PublicFigures),
}

#[tonic::async_trait]
impl PublicationService for Publications {
    async fn get_daily_report(
        &self,
        request: Request<proto::GetDailyReportRequest>,
    ) -> Reply<proto::GetDailyReportReply> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let look = |ledger: &Ledger| ledger.daily_report(fields::any_date(&asked.date, "date")?);
        let (stamp, report) = self.0.read(asked.consistency, look).await?;
        Ok(Response::new(proto::GetDailyReportReply {
            stamp: Some(stamp),
            date: report.date.on_wire(),
            lines: report.lines.iter().map(|(code, figures)| line(code, figures)).collect(),
            total: Some(line("", &report.total)),
            average_price_yuan: report.average_price.map(format_price).unwrap_or_default(),
            counted_from_date: report.counted_from.on_wire(),
        }))
    }

    async fn list_composite_index(
        &self,
        request: Request<proto::ListCompositeIndexRequest>,
    ) -> Reply<proto::ListCompositeIndexReply> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let limit = page_size(asked.page_size)?;
        let read = self.0.read(asked.consistency, |ledger| {
            let from = fields::any_date(&asked.from_date, "from_date")?;
            let to = fields::any_date(&asked.to_date, "to_date")?;
            let days = ledger.composite_index(from, to).take(limit + 1);
            let shown = days.map(|(date, index, weights)| proto::CompositeIndex {
                date: date.on_wire(),
                index_yuan: index.on_wire(),
                weights: weights.to_string(),
            });
            Ok(shown.collect::<Vec<_>>())
        });
        let (stamp, mut days) = read.await?;
        let next_from_date = days.get(limit).map(|next| next.date.clone()).unwrap_or_default();
        days.truncate(limit);
        Ok(Response::new(proto::ListCompositeIndexReply {
            stamp: Some(stamp),
            days,
            next_from_date,
        }))
    }

    async fn list_surrender_status(
        &self,
        request: Request<proto::ListSurrenderStatusRequest>,
    ) -> Reply<proto::ListSurrenderStatusReply> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let limit = page_size(asked.page_size)?;
        // A cursor above the largest possible account number gives an empty page.
        let after = AccountId(u32::try_from(asked.after_account_id).unwrap_or(u32::MAX));
        self.0.load_late_days_of_page(asked.year, asked.province, false, after, limit).await?;
        let read = self.0.read(asked.consistency, |ledger| {
            let year = fields::year(asked.year, "year")?;
            let named = (asked.province != 0).then(|| fields::province(asked.province, "province"));
            let found = ledger.obligations_after(year, named.transpose()?, false, after, limit + 1);
            let last = found.get(limit).and(found.get(limit - 1));
            Ok(proto::ListSurrenderStatusReply {
                stamp: None,
                deadline_date: ledger.surrender_terms_on(year, today(ledger)).deadline.on_wire(),
                firms: found.iter().take(limit).map(|line| status(ledger, line)).collect(),
                next_after_account_id: last.map(|line| line.account).on_wire(),
            })
        });
        let (stamp, reply) = read.await?;
        Ok(Response::new(proto::ListSurrenderStatusReply { stamp: Some(stamp), ..reply }))
    }

    async fn get_compliance_summary(
        &self,
        request: Request<proto::GetComplianceSummaryRequest>,
    ) -> Reply<proto::GetComplianceSummaryReply> {
        let caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let read = self.0.read(asked.consistency, |ledger| {
            let year = fields::year(asked.year, "year")?;
            Ok(match cut_off_day(ledger, &caller) {
                Some(today) => Summary::Published(ledger.public_figures(year, today)),
                None => Summary::Live(ledger.compliance_summary(year, today(ledger))),
            })
        });
        let (stamp, summary) = read.await?;
        let summary = match summary {
            Summary::Published(figures) => self.0.unlocked(true, move || figures.summary()).await?,
            Summary::Live(summary) => summary,
        };
        Ok(Response::new(proto::GetComplianceSummaryReply {
            stamp: Some(stamp),
            minimum_group: u32::try_from(summary.minimum_group).unwrap_or(u32::MAX),
            groups: summary.groups.iter().map(group).collect(),
            left_out_firm_count: summary.left_out,
        }))
    }
}

/// Returns today's date if the caller may see only the market totals as of the last publication
/// cut-off. Returns `None` if the caller may see current totals.
pub(in crate::services) fn cut_off_day(ledger: &Ledger, caller: &Caller) -> Option<Date> {
    Some(today(ledger)).filter(|today| !caller.sees_live_totals() && ledger.is_strict_on(*today))
}

fn line(code: &str, line: &ReportLine) -> proto::ReportLine {
    let volumes = |of: &Volumes| proto::Volumes {
        listed: Some(volume(of.listed)),
        block: Some(volume(of.block)),
        auction: Some(volume(of.auction)),
        all: Some(volume(of.all())),
    };
    let (day, since_2021) = (Some(volumes(&line.day)), Some(volumes(&line.so_far)));
    proto::ReportLine { code: code.to_owned(), day, since_2021 }
}

fn volume(volume: Volume) -> proto::Volume {
    proto::Volume { quantity_tco2e: volume.quantity.0, amount_yuan: volume.amount.on_wire() }
}

pub(in crate::services) fn earlier_totals(totals: &EarlierTotals) -> proto::EarlierTotals {
    proto::EarlierTotals {
        instrument: totals.instrument.on_wire(),
        through_date: totals.through.on_wire(),
        listed: Some(volume(totals.volumes.listed)),
        block: Some(volume(totals.volumes.block)),
        auction: Some(volume(totals.volumes.auction)),
        document: totals.document.clone(),
    }
}

fn status(ledger: &Ledger, line: &Obligation) -> proto::SurrenderStatus {
    let status = match ledger.obligation_status(line, today(ledger)) {
        ObligationStatus::Open => proto::ObligationStatus::Open,
        ObligationStatus::Met => proto::ObligationStatus::Met,
        ObligationStatus::MetLate => proto::ObligationStatus::MetLate,
        ObligationStatus::InArrears => proto::ObligationStatus::InArrears,
    };
    proto::SurrenderStatus {
        account_id: line.account.on_wire(),
        holder: public_name(ledger, line.account),
        province: line.province.on_wire(),
        status: status.into(),
    }
}

fn group(group: &ComplianceGroup) -> proto::ComplianceGroup {
    proto::ComplianceGroup {
        province: group.province.on_wire(),
        firm_count: group.firms,
        verified_tco2e: group.verified.0,
        shortfall_tco2e: group.shortfall.unwrap_or_default().0,
        shortfall_withheld: group.shortfall.is_none(),
    }
}
