//! The rows and totals of a portfolio, which all output formats share.

use anyhow::{Context as _, Result};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::PledgeStatus;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;

use super::Report;
use super::loan::Loan;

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
    let sum = |yuan: fn(&Loan) -> &str| {
        let given = report.loans.iter().map(yuan).filter(|it| !it.is_empty());
        let total = given.map(parse_fen).try_fold(0, |sum: i64, fen| sum.checked_add(fen.ok()?));
        total.map(format_fen).context("an amount in this portfolio is too large to compute")
    };
    let calls =
        report.loans.iter().filter(|loan| loan.status_after_fall() == PledgeStatus::MarginCall);
    Ok(Record::default()
        .with("bank_id", report.bank)
        .with("loan_count", report.loans.len())
        .with("excluded_offer_count", report.offer_count)
        .with("debt_yuan", sum(|loan| &loan.value.debt_yuan)?)
        .with("value_yuan", sum(|loan| &loan.value.value_yuan)?)
        .with("uncovered_yuan", sum(|loan| &loan.exposure.uncovered_yuan)?)
        .with("fall_percent", report.fall_percent.as_str())
        .with("margin_calls_after_fall", calls.count())
        .with("value_after_fall_yuan", sum(|loan| &loan.exposure.value_after_fall_yuan)?)
        .with("top_up_yuan", sum(|loan| &loan.exposure.top_up_yuan)?)
        .with("uncovered_after_fall_yuan", sum(|loan| &loan.exposure.uncovered_after_fall_yuan)?))
}

pub(super) fn row(loan: &Loan) -> Record {
    let Loan { pledge, value, exposure, margin_price, .. } = loan;
    let terms = pledge.terms.clone().unwrap_or_default();
    // Tables omit a column that is blank in every row.
    let stays =
        if pledge.court_stays == 0 { String::new() } else { pledge.court_stays.to_string() };
    let status_after_fall = Record::default().with_state(
        "status_after_fall",
        loan.status_after_fall().as_str_name(),
        STATUS_PREFIX,
    );
    let given = |text: &String| (!text.is_empty()).then(|| text.clone());
    Record::default()
        .with("pledge_id", pledge.pledge_id)
        .with_state("status", pledge.status().as_str_name(), STATUS_PREFIX)
        .with("pledgor_name", loan.pledgor_name.as_str())
        .with_words("court_stays", pledge.court_stays, stays)
        .with_wide("debt_yuan", value.debt_yuan.as_str())
        .with_wide("pledgor_account", pledge.pledgor_account)
        .with_wide("contract", terms.contract)
        .with_wide("maturity_date", terms.maturity_date)
        .with_wide("instrument", pledge.instrument.as_str())
        .with_wide("quantity_tco2e", pledge.quantity_tco2e)
        .with_wide("price_yuan", given(&value.price_date).and(given(&value.price_yuan)))
        .with_wide("price_date", value.price_date.as_str())
        .with_wide("value_yuan", value.value_yuan.as_str())
        .with("cover_percent", given(&exposure.cover_percent))
        .with_wide("uncovered_yuan", exposure.uncovered_yuan.as_str())
        .with_wide("contract_quantity_tco2e", pledge.contract_quantity_tco2e)
        .with_wide("warning_price_yuan", terms.warning_price_yuan)
        .with_wide(
            "margin_price_yuan",
            given(&margin_price.date).and(given(&margin_price.price_yuan)),
        )
        .with_wide("margin_price_date", margin_price.date.as_str())
        .with("fall_to_warning_percent", given(&exposure.fall_to_warning_percent))
        .and(status_after_fall.narrowed_to(&[]))
        .with_wide("value_after_fall_yuan", exposure.value_after_fall_yuan.as_str())
        .with("top_up_tco2e", loan.top_up_tonnes())
        .with_wide("top_up_yuan", given(&exposure.top_up_yuan))
        .with("uncovered_after_fall_yuan", exposure.uncovered_after_fall_yuan.as_str())
}
