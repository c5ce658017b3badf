//! Invalid declarations and compliance files, and the numbers of their enums on the wire.

use prost::Message as _;
use registry_ledger::{
    ComplianceStep, EmissionsFlag, FileState, ForecastBasis, InstallationClass, Reason,
    ShortfallRisk,
};
use registry_proto::registry as proto;
use registry_proto::storage::log_command::Command as Wire;

use super::CODE;
use super::rejected::expect;
use crate::decode::canonical;

fn declaration(output: &str) -> proto::DeclareEmissionsRequest {
    let activity =
        proto::Activity { emissions: "800".into(), output: output.into(), ..Default::default() };
    let month = proto::MonthFigures {
        installation: "kiln".into(),
        month: 1,
        activity: Some(activity),
        corrects_number: 0,
    };
    proto::DeclareEmissionsRequest {
        request_id: "r".into(),
        account_id: 1,
        year: 2026,
        file_sha256: vec![7; 32].into(),
        months: vec![month],
    }
}

#[test]
fn a_rejected_declaration_names_the_month_and_the_field() {
    expect(
        &declaration("1000"),
        Wire::DeclareEmissions,
        &[
            (&|m| m.file_sha256.clear(), Reason::FieldMissing, "file_sha256"),
            (&|m| m.months.clear(), Reason::FieldMissing, "months"),
            (&|m| m.months = vec![m.months[0].clone(); 1_201], Reason::TooLong, "months"),
            (&|m| m.months[0].activity = None, Reason::FieldMissing, "months[0].activity"),
            (&|m| *m = declaration("1,000"), Reason::NotADecimal, "months[0].output"),
            (&|m| *m = declaration("0.1234567"), Reason::TooManyDecimals, "months[0].output"),
        ],
    );
}

#[test]
fn a_retried_declaration_may_write_zero_or_leave_it_out() {
    let canonical = |output| canonical::command(160, &declaration(output).encode_to_vec());
    assert_eq!((canonical(""), canonical("0.00")), (None, Some(declaration("").encode_to_vec())));
}

#[test]
fn a_rejected_part_names_the_row_and_the_field() {
    let installation =
        proto::Installation { name: "kiln".into(), class: 5, capacity: "1".into(), retired: false };
    let row = proto::FirmRow {
        uscc: CODE.into(),
        installations: vec![installation],
        ..Default::default()
    };
    let good = proto::UploadFilePartRequest {
        request_id: "r".into(),
        province: 42,
        file_id: 9,
        part: 1,
        rows: vec![row],
    };
    expect(
        &good,
        Wire::UploadFilePart,
        &[
            (&|m| m.province = 99, Reason::UnknownProvince, "province"),
            (&|m| m.rows = vec![m.rows[0].clone(); 201], Reason::TooLong, "rows"),
            (
                &|m| m.rows[0].report_sha256 = vec![7; 5].into(),
                Reason::Malformed,
                "rows[0].report_sha256",
            ),
            (&|m| m.rows[0].signing_key = "key".into(), Reason::Malformed, "rows[0].signing_key"),
            (
                &|m| m.rows[0].installations[0].class = 0,
                Reason::FieldMissing,
                "rows[0].installations[0].class",
            ),
            (
                &|m| m.rows[0].installations[0].class = 10,
                Reason::Malformed,
                "rows[0].installations[0].class",
            ),
        ],
    );
}

#[test]
fn the_ledgers_enums_have_the_same_numbers_as_the_protos() {
    macro_rules! same {
        ($name:ident: $values:expr) => {
            for value in $values {
                assert_eq!(
                    format!("{:?}", proto::$name::try_from(value as i32).unwrap()),
                    format!("{value:?}")
                );
            }
        };
    }
    same!(InstallationClass: InstallationClass::ALL);
    same!(ComplianceStep: ComplianceStep::ALL);
    same!(EmissionsFlag: [EmissionsFlag::Late, EmissionsFlag::AboveCapacity, EmissionsFlag::Intensity, EmissionsFlag::Jump]);
    same!(FileState: [FileState::Uploading, FileState::Uploaded, FileState::Applying, FileState::Applied]);
    same!(ForecastBasis: [ForecastBasis::None, ForecastBasis::Estimated, ForecastBasis::Declared, ForecastBasis::Verified]);
    same!(ShortfallRisk: [ShortfallRisk::Covered, ShortfallRisk::Possible, ShortfallRisk::Expected, ShortfallRisk::Unknown]);
}
