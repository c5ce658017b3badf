//! Reduction measures, undertakings to pledge and insured pledges, with their legal notices.

use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    InsuredPledge, PledgeStatus, PledgeWithValue, RecordedMeasure, Undertaking,
};
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;

use super::view;

pub(crate) const INTENSITY_NOTICE: &str = "Declared figures are the firm's own, and are not \
    verified. The interest on a loan is a matter between the bank and the firm.";
pub(crate) const MEASURE_NOTICE: &str = "A measure never creates allowances. Its certificate does \
    not prove that the measure caused the change in intensity.";
pub(crate) const UNDERTAKING_NOTICE: &str = "An undertaking secures nothing before its pledge is \
    active. Until then, either party can end it.";
pub(crate) const INSURANCE_NOTICE: &str = "The legal nature of this insurance is unsettled. The \
    registry does not check or enforce the insurance policy.";

pub(crate) const UNDERTAKEN: &str = "the undertaking is recorded, and nothing is locked yet: it \
    becomes an offer of a pledge after the vintage is allocated";

/// Returns the legal notice for a proposed command, if it is about an undertaking or an insurer.
pub(crate) fn notice_of(command: &Command) -> Option<&'static str> {
    let Command::FirmOrder(of) = command else { return None };
    match of.order.as_ref()? {
        Order::Undertaking(_) => Some(UNDERTAKING_NOTICE),
        Order::ClaimTakeover(_) | Order::ClaimWaiver(_) => Some(INSURANCE_NOTICE),
        _ => None,
    }
}

pub(crate) fn measure(recorded: &RecordedMeasure) -> Record {
    let measure = recorded.measure.clone().unwrap_or_default();
    let fields = ["installation", "description", "patent", "start_date", "base_year"];
    Record::default().with("measure_id", recorded.measure_id).and(columns(&measure, &fields))
}

pub(crate) fn undertaking(open: &Undertaking) -> Record {
    const TERMS: [&str; 11] = [
        "bank_id",
        "instrument",
        "quantity_tco2e",
        "principal_yuan",
        "maturity_date",
        "contract",
        "max_secured_yuan",
        "loan_to_value_bp",
        "warning_bp",
        "disposal_bp",
        "cure_period_ms",
    ];
    let parties = ["undertaking_id", "account_id"];
    columns(open, &parties)
        .and(columns(&open.terms.clone().unwrap_or_default(), &TERMS))
        .narrowed_to(&[&parties[..], &TERMS[..5]].concat())
}

/// Returns the unpaid part of the claim in yuan, if the pledge is in default.
pub(crate) fn outstanding_yuan(found: &PledgeWithValue) -> Option<String> {
    let status = found.pledge.as_ref()?.status();
    let is_in_default = matches!(status, PledgeStatus::Defaulted | PledgeStatus::Enforcing);
    Some(found.value.as_ref().filter(|_| is_in_default)?.debt_yuan.clone())
}

pub(crate) fn insured_pledge(insured: &InsuredPledge) -> Record {
    const NARROW: [&str; 6] = [
        "pledge_id",
        "status",
        "pledgor_account",
        "quantity_tco2e",
        "outstanding_yuan",
        "paid_yuan",
    ];
    let found = insured.pledge.clone().unwrap_or_default();
    let outstanding = outstanding_yuan(&found).unwrap_or_default();
    let of = found.pledge.unwrap_or_default();
    view::pledge(&of, found.value.as_ref())
        .with("outstanding_yuan", outstanding)
        .with("paid_yuan", insured.paid_yuan.as_str())
        .with("insurance_policy", insured.insurance_policy.as_str())
        .and(view::terms(&of.terms.unwrap_or_default()))
        .narrowed_to(&NARROW)
}
