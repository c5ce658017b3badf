//! Decodes the commands about compliance files.

use registry_ledger::{
    Command, ComplianceStep, FileCommand, FileHeader, FirmRow, INSTALLATIONS_LIMIT,
    PART_ROWS_LIMIT, Quantity, Rejection,
};
use registry_proto::registry as proto;

use crate::decode::{emissions, fields, proof};

type Decoded = Result<Command, Rejection>;

pub(crate) fn begin_file(message: &proto::BeginFileRequest) -> Decoded {
    let header = fields::nested(message.header.as_ref(), "header", header)?;
    Ok(Command::File(FileCommand::Begin(header)))
}

pub(crate) fn upload_file_part(message: &proto::UploadFilePartRequest) -> Decoded {
    Ok(Command::File(FileCommand::Upload {
        province: fields::province(message.province, "province")?,
        file: fields::number(message.file_id, "file_id")?,
        part: message.part,
        rows: fields::list(&message.rows, "rows", 1..=PART_ROWS_LIMIT, row)?,
    }))
}

pub(crate) fn discard_file(message: &proto::DiscardFileRequest) -> Decoded {
    Ok(Command::File(FileCommand::Discard {
        province: fields::province(message.province, "province")?,
        file: fields::number(message.file_id, "file_id")?,
    }))
}

pub(crate) fn file_approval(message: &proto::FileApproval) -> Decoded {
    Ok(Command::File(FileCommand::Approve {
        file: fields::number(message.file_id, "file_id")?,
        header: fields::nested(message.header.as_ref(), "header", header)?,
        rows_sha256: fields::sha256(&message.rows_sha256, "rows_sha256")?,
    }))
}

/// Returns the code of the province that a header names, or 0 if there is no header.
pub(crate) fn province_of(header: Option<&proto::FileHeader>) -> u32 {
    header.map_or(0, |header| header.province)
}

fn header(message: &proto::FileHeader) -> Result<FileHeader, Rejection> {
    Ok(FileHeader {
        province: fields::province(message.province, "province")?,
        step: fields::variant(message.step, "step", ComplianceStep::ALL, |it| it as i32)?,
        year: fields::year(message.year, "year")?,
        document: fields::line(&message.document, "document")?,
        file_sha256: fields::sha256(&message.file_sha256, "file_sha256")?,
        row_count: message.row_count,
    })
}

fn row(message: &proto::FirmRow) -> Result<FirmRow, Rejection> {
    let (key, report) = (&message.signing_key, &message.report_sha256);
    let verified = |it: &proto::VerifiedFigures| {
        Ok((
            fields::line(&it.installation, "installation")?,
            emissions::activity(it.activity.as_ref())?,
        ))
    };
    Ok(FirmRow {
        line: message.line,
        uscc: fields::line(&message.uscc, "uscc")?,
        name: fields::any_line(&message.name, "name")?,
        installations: fields::list(
            &message.installations,
            "installations",
            0..=INSTALLATIONS_LIMIT,
            emissions::installation,
        )?,
        signing_key: (!key.is_empty())
            .then(|| proof::public_key(key, "signing_key"))
            .transpose()?,
        representative: fields::any_line(&message.representative, "representative")?,
        quantity: Quantity(message.quantity_tco2e),
        report_sha256: (!report.is_empty())
            .then(|| fields::sha256(report, "report_sha256"))
            .transpose()?,
        verified: fields::list(&message.verified, "verified", 0..=INSTALLATIONS_LIMIT, verified)?,
        surrender: message.surrender_id,
        reason: fields::any_line(&message.reason, "reason")?,
    })
}
