//! Bad input by table: parameters, and help with a surrender.

use registry_ledger::Reason;
use registry_proto::registry as proto;
use registry_proto::storage::log_command::Command as Wire;

use super::rejected::expect;
use crate::decode::parameters;

#[test]
fn a_parameters_change() {
    type Change = fn(&mut proto::ParameterChange);
    let good = proto::ParameterChange {
        name: proto::ParameterName::ListedBand.into(),
        value: "7.5".into(),
        document: "notice".into(),
        ..Default::default()
    };
    parameters::parameter_change(&good).unwrap();
    let rows: [(Change, Reason, &str); 9] = [
        (|m| m.name = 0, Reason::FieldMissing, "name"),
        (|m| m.name = 99, Reason::Malformed, "name"),
        (|m| m.instrument = "CEA".into(), Reason::WrongInstrument, "instrument"),
        (|m| m.year = 2025, Reason::Malformed, "year"),
        (|m| (m.year, m.instrument) = (2025, "CCER".into()), Reason::Malformed, "year"),
        (|m| m.value = "ten".into(), Reason::Malformed, "value"),
        (|m| m.value = "1".repeat(1_001), Reason::TooLong, "value"),
        (|m| m.valid_from_date = "4.1.2027".into(), Reason::BadDate, "valid_from_date"),
        (|m| m.document.clear(), Reason::FieldMissing, "document"),
    ];
    for (change, reason, field) in rows {
        let mut message = good.clone();
        change(&mut message);
        let refused = parameters::parameter_change(&message).unwrap_err();
        assert_eq!((refused.reason, refused.field.as_str()), (reason, field), "{message:?}");
    }
}

#[test]
fn a_request_for_help() {
    let good = proto::AskHelpRequest {
        request_id: "r".into(),
        account_id: 1,
        helper_account_id: 2,
        year: 2025,
        instrument: "CEA-2025".into(),
        quantity_tco2e: 5,
    };
    expect(
        &good,
        Wire::AskHelp,
        &[
            (&|m| m.helper_account_id = 0, Reason::FieldMissing, "helper_account_id"),
            (&|m| m.year = 25, Reason::OutOfRange, "year"),
            (&|m| m.quantity_tco2e = -5, Reason::NotPositive, "quantity_tco2e"),
        ],
    );
}

#[test]
fn a_reservation_names_either_allowances_or_money() {
    let sale = proto::ReserveRequest {
        request_id: "r".into(),
        date: "2026-01-05".into(),
        account_id: 1,
        instrument: "CEA-2025".into(),
        quantity_tco2e: 5,
        ..Default::default()
    };
    expect(
        &sale,
        Wire::Reserve,
        &[
            (&|m| m.date = "5.1.2026".into(), Reason::BadDate, "date"),
            (&|m| m.account_id = 0, Reason::FieldMissing, "account_id"),
            (&|m| m.quantity_tco2e = -5, Reason::NotPositive, "quantity_tco2e"),
            (&|m| m.bank_id = 102, Reason::Malformed, "bank_id"),
            (
                &|m| (m.instrument, m.quantity_tco2e) = (String::new(), 0),
                Reason::FieldMissing,
                "instrument",
            ),
        ],
    );
    let (instrument, amount_yuan) = (String::new(), "1.50".into());
    let purchase =
        proto::ReserveRequest { instrument, quantity_tco2e: 0, bank_id: 102, amount_yuan, ..sale };
    expect(
        &purchase,
        Wire::Reserve,
        &[
            (&|m| m.bank_id = 0, Reason::FieldMissing, "bank_id"),
            (&|m| m.amount_yuan = "0".into(), Reason::NotPositive, "amount_yuan"),
            (&|m| m.amount_yuan = "1.505".into(), Reason::TooManyDecimals, "amount_yuan"),
        ],
    );
}

#[test]
fn a_release_never_covers_more_than_it_names() {
    let good = proto::ReleaseReservationsRequest {
        request_id: "r".into(),
        date: "2026-01-05".into(),
        account_id: 1,
        ..Default::default()
    };
    expect(
        &good,
        Wire::ReleaseReservations,
        &[
            (&|m| m.account_id = 0, Reason::FieldMissing, "account_id"),
            (&|m| m.all_accounts = true, Reason::Malformed, "all_accounts"),
            (&|m| m.instrument = "CEA-2025".into(), Reason::NotPositive, "quantity_tco2e"),
            (&|m| m.bank_id = 102, Reason::FieldMissing, "amount_yuan"),
        ],
    );
}
