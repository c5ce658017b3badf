//! A province's refused rows, and the final allocations whose emissions have since been corrected.

use anyhow::Result;
use registry_client::proto::{
    ComplianceFile, Consistency, Emitter, FileRow, FileState, ListFilesRequest, ListFirmsRequest,
    RowFindingKind,
};
use registry_presentation::language::messages;
use registry_presentation::sentence;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::obligations::FIRST_YEAR;
use super::reader::{Entries, PAGE_SIZE, Reader, least_fresh};

/// No further file is read after this many parts.
const PARTS_LIMIT: u32 = 500;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let (province, consistency) = (reader.role.province(), reader.consistency);
    let files = Entries::read(|after_file_id| async move {
        let request =
            ListFilesRequest { province, after_file_id, page_size: PAGE_SIZE, consistency };
        let page = reader.reads.list_files(request).await?;
        Ok((page.files, page.next_after_file_id, page.stamp))
    });
    let Entries { mut entries, stamp, is_cut } = files.await?;
    entries.retain(may_be_unresolved);
    let (mut findings, mut parts) = (read_outdated(reader).await?, 0);
    findings.stamp = least_fresh(findings.stamp, stamp);
    findings.is_cut |= is_cut;
    let freshness = Consistency::try_from(consistency).unwrap_or_default();
    while let Some(file) = entries.pop() {
        if parts >= PARTS_LIMIT {
            findings.is_cut = true;
            break;
        }
        parts += file.uploaded_parts;
        for part in reader.reads.all_file_parts(&file, freshness).await? {
            findings.stamp = least_fresh(findings.stamp, part.stamp);
            findings
                .items
                .extend(part.rows.iter().filter_map(|row| item(province, file.file_id, row)));
        }
    }
    Ok(findings)
}

async fn read_outdated(reader: &Reader) -> Result<Findings> {
    let (province, consistency) = (reader.role.province(), reader.consistency);
    let firms = Entries::read(|after_account_id| async move {
        // Every valid year gives the same outdated allocations.
        let request = ListFirmsRequest {
            province,
            year: FIRST_YEAR,
            after_account_id,
            consistency,
            ..Default::default()
        };
        let page = reader.reads.list_emitters(request).await?;
        Ok((page.emitters, page.next_after_account_id, page.stamp))
    });
    Ok(firms.await?.findings(|emitter| outdated_items(province, emitter)))
}

fn outdated_items(province: u32, emitter: Emitter) -> Vec<Item> {
    let firm = emitter.firm.unwrap_or_default();
    let (name, uscc) = (&firm.name, &firm.uscc);
    let of_year = |year: u32| {
        let what = sentence!(
            "the final allocation of {name} ({uscc}) for {year} rests on emissions that have since \
             been corrected, so correct or confirm it with a new file"
        );

        Item::new(List::ForMe, "outdated_allocation", what)
            .with_actions([preparation(province, year)])
    };
    emitter.outdated_allocation_years.into_iter().map(of_year).collect()
}

fn preparation(province: u32, year: u32) -> Action {
    Action::new(&["year", "prepare"])
        .flag("step", "final-allocation")
        .flag("year", year)
        .flag("province", province)
}

fn may_be_unresolved(file: &ComplianceFile) -> bool {
    file.state() == FileState::Applied && file.refused_rows > 0
}

fn item(province: u32, file: u64, stored: &FileRow) -> Option<Item> {
    let (row, result, review) =
        (stored.row.as_ref()?, stored.result.as_ref()?, stored.row_review.as_ref()?);
    if result.refusal_reason.is_empty() {
        return None;
    }
    let found = review.findings.iter().find(|it| it.kind() == RowFindingKind::Unresolved)?;
    let task = messages::in_result(&found.finding_parts, &found.finding);
    let (line, uscc) = (row.line, &row.uscc);
    let name = if row.name.is_empty() { &stored.firm_name } else { &row.name };
    let what = sentence!("in line {line} of file {file}, for {name} ({uscc}), {task}");
    let show = Action::new(&["year", "show"]).flag("province", province).flag("file", file);
    Some(Item::new(List::ForMe, "refused_row", what).with_actions([show]))
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{FirmRow, RowFinding, RowResult, RowReview};

    use super::*;

    #[test]
    fn the_step_of_a_preparation_is_a_positional_argument() {
        let line = preparation(42, 2025).line();
        assert!(
            line.starts_with("registryctl year prepare final-allocation --year 2025"),
            "{line}"
        );
    }

    #[test]
    fn a_refused_row_is_listed_only_while_it_is_unresolved() {
        let file = ComplianceFile { state: FileState::Applied.into(), ..Default::default() };
        assert!(!may_be_unresolved(&file));
        assert!(may_be_unresolved(&ComplianceFile { refused_rows: 1, ..file }));

        let kind_with = |findings| {
            let stored = FileRow {
                row: Some(FirmRow::default()),
                result: Some(RowResult {
                    refusal_reason: "FROZEN".to_owned(),
                    ..Default::default()
                }),
                row_review: Some(RowReview { findings, ..Default::default() }),
                ..Default::default()
            };
            item(42, 7, &stored).map(|it| it.kind)
        };
        let unresolved =
            RowFinding { kind: RowFindingKind::Unresolved.into(), ..Default::default() };
        assert_eq!(kind_with(vec![unresolved]), Some("refused_row"));
        assert_eq!(kind_with(Vec::new()), None);
    }
}
