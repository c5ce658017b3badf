//! Worked examples of a portfolio's valuation.

use registry_client::proto::{
    LatestMarginPrice, MarginBasis, Pledge, PledgeTerms, PledgeValue, PledgeWithValue,
};
use registry_tables::Cell;
use serde_json::{Value, json};

use super::*;

const TODAY: &str = "2026-10-14";
/// 00:00 on `TODAY` in Beijing.
const NOW_MS: i64 = 1_791_907_200_000;

/// A loan of 45,000 yuan on a contract for 1,000 t. The warning price is 60 yuan, and the close is
/// 80 yuan.
fn reply(status: PledgeStatus, tonnes: i64, price_date: &str) -> ListPledgesReply {
    let terms = PledgeTerms {
        contract: "007".into(),
        principal_yuan: "45000.00".into(),
        warning_price_yuan: "60.00".into(),
        ..Default::default()
    };
    let pledge = Pledge {
        status: status.into(),
        instrument: "CEA".into(),
        quantity_tco2e: tonnes,
        contract_quantity_tco2e: 1_000,
        terms: Some(terms),
        claim_yuan: "50000.00".into(),
        proceeds_yuan: "30000.00".into(),
        ..Default::default()
    };
    let is_in_default = matches!(status, PledgeStatus::Defaulted | PledgeStatus::Enforcing);
    let value = PledgeValue {
        debt_yuan: if is_in_default { "20000.00" } else { "45000.00" }.into(),
        price_yuan: "80.00".into(),
        price_date: price_date.into(),
        cover: Some(registry_client::proto::PledgeCover {
            required_yuan: "60000.00".into(),
            ..Default::default()
        }),
        ..Default::default()
    };
    ListPledgesReply {
        stamp: Some(Stamp { ledger_time_ms: NOW_MS, ..Default::default() }),
        pledges: vec![PledgeWithValue { pledge: Some(pledge), value: Some(value) }],
        margin_basis: Some(MarginBasis::default()),
        ..Default::default()
    }
}

fn active(tonnes: i64) -> ListPledgesReply {
    reply(PledgeStatus::Active, tonnes, TODAY)
}

fn report(fall: &str, pages: impl IntoIterator<Item = ListPledgesReply>) -> Report {
    let mut report = Report { fall: Fall::parse(fall).expect(fall), ..Report::default() };
    for page in pages {
        report.add_page(page).expect("a valid page");
    }
    report
}

fn figures(fall: &str, page: ListPledgesReply) -> Value {
    let row = view::row(&report(fall, [page]).loans[0]).into_json();
    let keys = [
        "cover_percent",
        "fall_to_warning_percent",
        "status_after_fall",
        "top_up_tco2e",
        "uncovered_after_fall_yuan",
    ];
    keys.into_iter().map(|key| row[key].clone()).collect()
}

#[test]
fn a_margin_call_begins_one_fen_below_the_line_and_counts_added_collateral() {
    for (tonnes, fall, expected) in [
        (1_000, "25", json!(["177.77", "25.00", "ACTIVE", 0, "0.00"])),
        (1_000, "25.01", json!(["177.77", "25.00", "MARGIN_CALL", 1, "0.00"])),
        (1_000, "50%", json!(["177.77", "25.00", "MARGIN_CALL", 500, "5000.00"])),
        (1_000, "100", json!(["177.77", "25.00", "MARGIN_CALL", null, "45000.00"])),
        (1_500, "50", json!(["266.66", "50.00", "ACTIVE", 0, "0.00"])),
        (700, "0", json!(["124.44", "-7.15", "MARGIN_CALL", 50, "0.00"])),
    ] {
        assert_eq!(figures(fall, active(tonnes)), expected, "{tonnes} t, {fall}");
    }
}

#[test]
fn the_margin_price_decides_the_call_if_the_registry_uses_it() {
    let page = |uses_margin_prices| {
        let price = LatestMarginPrice {
            instrument: "CEA".into(),
            date: TODAY.into(),
            price_yuan: "64.00".into(),
        };
        let margin_basis = Some(MarginBasis { uses_margin_prices, prices: vec![price] });
        ListPledgesReply { margin_basis, ..active(1_000) }
    };
    assert_eq!(figures("10", page(true)), json!(["177.77", "6.25", "MARGIN_CALL", 42, "0.00"]));
    assert_eq!(figures("10", page(false)), json!(["177.77", "25.00", "ACTIVE", 0, "0.00"]));
}

#[test]
fn a_loan_in_default_is_compared_with_its_unpaid_claim() {
    let page = reply(PledgeStatus::Enforcing, 300, TODAY);
    assert_eq!(figures("50", page), json!(["120.00", null, "ENFORCING", null, "8000.00"]));
}

#[test]
fn totals_span_pages_and_omit_offers_and_do_not_net_loans() {
    let pages = [active(1_000), reply(PledgeStatus::Accepted, 1_000, TODAY), active(9_000)];
    let totals = view::totals(&report("50", pages)).expect("totals").into_json();
    assert_eq!(totals["debt_yuan"], "90000.00");
    assert_eq!(totals["uncovered_after_fall_yuan"], "5000.00");
    assert_eq!(totals["excluded_offer_count"], 1);
}

#[test]
fn old_and_missing_prices_cause_warnings() {
    let dated = |date| reply(PledgeStatus::Active, 1_000, date);
    let basis = Some(MarginBasis { uses_margin_prices: true, prices: Vec::new() });
    for (page, expected) in [
        (dated("2026-10-04"), None),
        (dated("2026-10-03"), Some(OLD_PRICE)),
        (dated(""), Some(NO_CLOSE)),
        (ListPledgesReply { margin_basis: basis, ..active(1) }, Some(NO_MARGIN_PRICE)),
    ] {
        assert_eq!(report("0", [page]).warnings, expected.into_iter().collect::<BTreeSet<_>>());
    }
    assert_eq!(figures("0", dated("")), json!(["0.00", null, "ACTIVE", null, "45000.00"]));
}

#[test]
fn an_impossible_fall_and_an_overflow_are_errors() {
    for fall in ["", "-1", "100.01", "1.234", "ten"] {
        assert!(Fall::parse(fall).is_err(), "{fall}");
    }
    assert!(Report::default().add_page(active(i64::MAX)).is_err());
}

#[test]
fn a_workbook_has_numbers_and_dates_and_keeps_a_contract_as_text() {
    let row = view::row(&report("0", [active(1_000)]).loans[0]);
    assert!(matches!(workbook::cell(&row, "contract"), Cell::Text(text) if text == "007"));
    assert!(matches!(workbook::cell(&row, "debt_yuan"), Cell::Number(yuan) if yuan == "45000.00"));
    assert!(matches!(workbook::cell(&row, "price_date"), Cell::Date(_)));
}

#[test]
fn a_low_claim_and_a_court_stay_cause_warnings() {
    for (claim, stays, shown, expected) in [
        ("4500.00", 0, "", None),
        ("4499.99", 0, "", Some(LOW_CLAIM)),
        ("22500.00", 1, "1", Some(COURT_STAY)),
    ] {
        let mut page = reply(PledgeStatus::Defaulted, 1_000, TODAY);
        let pledge = page.pledges[0].pledge.as_mut().expect("a pledge");
        (pledge.claim_yuan, pledge.court_stays) = (claim.into(), stays);
        let report = report("0", [page]);
        assert_eq!(report.warnings, expected.into_iter().collect::<BTreeSet<_>>());
        assert_eq!(view::row(&report.loans[0]).words("court_stays"), shown);
    }
}
