//! The rows and totals of a portfolio, which all output formats share.

use anyhow::{Context as _, Result};
use registry_client::amount::format_fen;
use registry_client::proto::PledgeStatus;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

use super::Report;
use super::loan::{DatedPrice, Loan, TOO_LARGE, ratio_bp_rounded_down};

const STATUS_PREFIX: &str = "PLEDGE_STATUS_";

pub(super) fn page(report: &Report) -> Result<Page> {
    let page = summary(report, totals(report)?);
    Ok(page.list("loans", &report.loans, row).stamp(stamp(report.stamp)))
}

/// Returns a page with the totals and the warnings.
pub(super) fn summary(report: &Report, totals: Record) -> Page {
    let warnings: Vec<String> = report.warnings.iter().copied().map(str::to_owned).collect();
    let page = Page::default().one(totals.with_detail("price_warnings", warnings.clone()));
    warnings.into_iter().fold(page, Page::note)
}

/// Sums the loans. One loan's surplus does not reduce another loan's uncovered amount.
pub(super) fn totals(report: &Report) -> Result<Record> {
    let sum = |amount: fn(&Loan) -> i64| {
        let total = report.loans.iter().map(amount).try_fold(0, i64::checked_add);
        total.map(format_fen).context(TOO_LARGE)
    };
    let calls =
        report.loans.iter().filter(|loan| loan.status_after_fall() == PledgeStatus::MarginCall);
    Ok(Record::default()
        .with("bank_id", report.bank)
        .with("loan_count", report.loans.len())
        .with("excluded_offer_count", report.offer_count)
        .with("debt_yuan", sum(|loan| loan.debt_fen)?)
        .with("value_yuan", sum(|loan| loan.value_fen)?)
        .with("uncovered_yuan", sum(Loan::uncovered_fen)?)
        .with("fall_percent", format_fen(report.fall.bp))
        .with("margin_calls_after_fall", calls.count())
        .with("value_after_fall_yuan", sum(|loan| loan.fallen_value_fen)?)
        .with("top_up_yuan", sum(|loan| loan.margin.map_or(0, |margin| margin.top_up_fen))?)
        .with("uncovered_after_fall_yuan", sum(Loan::uncovered_after_fall_fen)?))
}

pub(super) fn row(loan: &Loan) -> Record {
    let (pledge, margin) = (&loan.pledge, loan.margin);
    let terms = pledge.terms.clone().unwrap_or_default();
    // Tables omit a column that is blank in every row.
    let stays =
        if pledge.court_stays == 0 { String::new() } else { pledge.court_stays.to_string() };
    let status_after_fall = Record::default().with_state(
        "status_after_fall",
        loan.status_after_fall().as_str_name(),
        STATUS_PREFIX,
    );
    let yuan = |price: &DatedPrice| (price.fen > 0).then(|| format_fen(price.fen));
    Record::default()
        .with("pledge_id", pledge.pledge_id)
        .with_state("status", pledge.status().as_str_name(), STATUS_PREFIX)
        .with("pledgor_name", loan.pledgor_name.as_str())
        .with_words("court_stays", pledge.court_stays, stays)
        .with_wide("debt_yuan", format_fen(loan.debt_fen))
        .with_wide("pledgor_account", pledge.pledgor_account)
        .with_wide("contract", terms.contract)
        .with_wide("maturity_date", terms.maturity_date)
        .with_wide("instrument", pledge.instrument.as_str())
        .with_wide("quantity_tco2e", pledge.quantity_tco2e)
        .with_wide("price_yuan", yuan(&loan.close))
        .with_wide("price_date", loan.close.date.as_str())
        .with_wide("value_yuan", format_fen(loan.value_fen))
        .with("cover_percent", ratio_bp_rounded_down(loan.value_fen, loan.debt_fen).map(format_fen))
        .with_wide("uncovered_yuan", format_fen(loan.uncovered_fen()))
        .with_wide("contract_quantity_tco2e", pledge.contract_quantity_tco2e)
        .with_wide("warning_price_yuan", terms.warning_price_yuan)
        .with_wide("margin_price_yuan", yuan(&loan.margin_price))
        .with_wide("margin_price_date", loan.margin_price.date.as_str())
        .with("fall_to_warning_percent", margin.and_then(|of| of.distance_bp).map(format_fen))
        .and(status_after_fall.narrowed_to(&[]))
        .with_wide("value_after_fall_yuan", format_fen(loan.fallen_value_fen))
        .with("top_up_tco2e", margin.and_then(|of| of.top_up_tonnes))
        .with_wide("top_up_yuan", margin.map(|of| format_fen(of.top_up_fen)))
        .with("uncovered_after_fall_yuan", format_fen(loan.uncovered_after_fall_fen()))
}
