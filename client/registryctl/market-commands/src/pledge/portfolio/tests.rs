//! The totals, warnings and cells of a portfolio.

use registry_client::proto::{
    MarginBasis, Pledge, PledgeExposure, PledgeTerms, PledgeValue, PledgeWithValue,
};
use registry_tables::Cell;

use super::*;

const TODAY: &str = "2026-10-14";
/// 00:00 on `TODAY` in Beijing.
const NOW_MS: i64 = 1_791_907_200_000;

/// A page with one loan of 45,000 yuan, of which 5,000 yuan are uncovered after the fall.
fn reply(status: PledgeStatus, price_date: &str) -> ListPledgesReply {
    let terms = PledgeTerms {
        contract: "007".into(),
        principal_yuan: "45000.00".into(),
        ..Default::default()
    };
    let pledge = Pledge { status: status.into(), terms: Some(terms), ..Default::default() };
    let exposure =
        PledgeExposure { uncovered_after_fall_yuan: "5000.00".into(), ..Default::default() };
    let value = PledgeValue {
        debt_yuan: "45000.00".into(),
        price_date: price_date.into(),
        exposure: Some(exposure),
        ..Default::default()
    };
    ListPledgesReply {
        stamp: Some(Stamp { ledger_time_ms: NOW_MS, ..Default::default() }),
        pledges: vec![PledgeWithValue { pledge: Some(pledge), value: Some(value) }],
        ..Default::default()
    }
}

fn active() -> ListPledgesReply {
    reply(PledgeStatus::Active, TODAY)
}

fn report(pages: impl IntoIterator<Item = ListPledgesReply>) -> Report {
    let mut report = Report::default();
    for page in pages {
        report.add_page(page).expect("a valid page");
    }
    report
}

#[test]
fn totals_span_pages_and_omit_offers() {
    let pages = [active(), reply(PledgeStatus::Accepted, TODAY), active()];
    let totals = view::totals(&report(pages)).expect("totals").into_json();
    assert_eq!(totals["debt_yuan"], "90000.00");
    assert_eq!(totals["uncovered_after_fall_yuan"], "10000.00");
    assert_eq!(totals["excluded_offer_count"], 1);
}

#[test]
fn old_and_missing_prices_cause_warnings() {
    let dated = |date| reply(PledgeStatus::Active, date);
    let basis = Some(MarginBasis { uses_margin_prices: true, prices: Vec::new() });
    for (page, expected) in [
        (dated("2026-10-04"), None),
        (dated("2026-10-03"), Some(OLD_PRICE)),
        (dated(""), Some(NO_CLOSE)),
        (ListPledgesReply { margin_basis: basis, ..active() }, Some(NO_MARGIN_PRICE)),
    ] {
        assert_eq!(report([page]).warnings, expected.into_iter().collect::<BTreeSet<_>>());
    }
}

#[test]
fn a_fall_is_a_percentage_with_two_decimals() {
    assert_eq!(percentage("12.5%"), Ok(Percentage(1_250)));
    for fall in ["", "-1", "100.01", "1.234", "ten"] {
        assert!(percentage(fall).is_err(), "{fall}");
    }
}

#[test]
fn a_workbook_has_numbers_and_dates_and_keeps_a_contract_as_text() {
    let row = view::row(&report([active()]).loans[0]);
    assert!(matches!(workbook::cell(&row, "contract"), Cell::Text(text) if text == "007"));
    assert!(matches!(workbook::cell(&row, "debt_yuan"), Cell::Number(yuan) if yuan == "45000.00"));
    assert!(matches!(workbook::cell(&row, "price_date"), Cell::Date(_)));
}

#[test]
fn a_low_claim_and_a_court_stay_cause_warnings() {
    for (claim, stays, shown, expected) in [
        ("45000.00", 0, "", None),
        ("44999.99", 0, "", Some(LOW_CLAIM)),
        ("45000.00", 1, "1", Some(COURT_STAY)),
    ] {
        let mut page = reply(PledgeStatus::Defaulted, TODAY);
        let pledge = page.pledges[0].pledge.as_mut().expect("a pledge");
        (pledge.claim_yuan, pledge.court_stays) = (claim.into(), stays);
        let report = report([page]);
        assert_eq!(report.warnings, expected.into_iter().collect::<BTreeSet<_>>());
        assert_eq!(view::row(&report.loans[0]).words("court_stays"), shown);
    }
}
