//! Writes a firm's row in the columns of its step, so that `year submit` can read it back.

use registry_client::hex;
use registry_client::proto::FirmRow;
use registry_tables::{Cell, Column, Holds};

use super::classes;
use super::columns::{INSTALLATION, NAME, REASON, REPORT, SURRENDER, USCC};
use super::workbook::{number, text};

/// Returns the number of a firm's lines: one for each installation, and at least one.
pub(super) fn count(row: &FirmRow) -> usize {
    (row.installations.len() + row.verified.len()).max(1)
}

/// Returns a cell of one of the firm's lines. The firm's tonnes are only in its first line, so that
/// the column can be added up.
pub(super) fn cell(
    column: &Column,
    row: &FirmRow,
    index: usize,
    is_chinese: bool,
) -> Cell<'static> {
    value(column, row, index, is_chinese).unwrap_or_else(|| text(""))
}

fn value(column: &Column, row: &FirmRow, index: usize, is_chinese: bool) -> Option<Cell<'static>> {
    let word = |english: &str| {
        let Holds::Word(words) = column.holds else { return None };
        let (word, also) = words.iter().find(|(word, _)| *word == english)?;
        Some(text(*also.iter().find(|it| is_chinese && !it.is_ascii()).unwrap_or(word)))
    };
    let figure =
        |it: &str| if it.is_empty() { number(0) } else { Cell::Number(it.to_owned().into()) };
    let (installation, verified) = (row.installations.get(index), row.verified.get(index));
    let activity = verified.and_then(|it| it.activity.as_ref());
    Some(match column.name {
        USCC => text(row.uscc.clone()),
        NAME => text(row.name.clone()),
        INSTALLATION if installation.is_some() => text(installation?.name.clone()),
        INSTALLATION => text(verified?.installation.clone()),
        "class" => word(&classes::name(installation?.class()))?,
        "capacity" => figure(&installation?.capacity),
        "retired" => word(if installation?.retired { "yes" } else { "no" })?,
        "signing_key" => text(row.signing_key.clone()),
        "representative" => text(row.representative.clone()),
        REPORT => text(hex(&row.report_sha256)),
        "emissions" => figure(&activity?.emissions),
        "output" => figure(&activity?.output),
        "heat" => figure(&activity?.heat),
        "hours" => figure(&activity?.running_hours),
        "exemption" => text(activity?.exemption.clone()),
        SURRENDER => number(row.surrender_id),
        "decision" => word(if row.reason.is_empty() { "approve" } else { "decline" })?,
        REASON => text(row.reason.clone()),
        _ if index == 0 && matches!(column.holds, Holds::Tonnes) => number(row.quantity_tco2e),
        _ => return None,
    })
}
