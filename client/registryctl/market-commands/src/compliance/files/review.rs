//! Reads a file's rows from the registry, and finds what a person must check before its approval.

use registry_client::proto::{
    ComplianceFile, ComplianceStep, Consistency, FileHeader, FileRow, FileState, FirmRow,
    GetFileRequest, GetProvinceRequest, RowFindingKind, RowResult, RowReview,
};
use registry_client::{ClientError, ReadClient};
use registry_presentation::language::messages;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::content::{Content, comparable};

/// A row with its result, or with the result that it would have now.
pub(super) struct ReviewedRow {
    pub(super) row: FirmRow,
    /// The account's name, or the name with which the account would be opened.
    pub(super) name: String,
    /// The name in the user's file, if it is not the account's name.
    pub(super) other_name: Option<String>,
    pub(super) result: RowResult,
    pub(super) review: RowReview,
}

/// A compliance file with the results of all its uploaded rows.
pub(crate) struct Review {
    pub(super) file: ComplianceFile,
    pub(super) header: FileHeader,
    /// The rows in the order of their lines.
    pub(super) rows: Vec<ReviewedRow>,
    /// How many more tonnes the province needs for a file that is not approved yet.
    pub(super) lacking_tco2e: i128,
}

/// Why a row needs attention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Refusal,
    Difference,
    Exemption,
    Notice,
    Correction,
}

pub(super) struct Finding<'a> {
    pub(super) kind: Kind,
    pub(super) row: &'a ReviewedRow,
    pub(super) sentence: String,
}

/// Returns a file with its current progress.
pub(super) async fn file(
    reads: &ReadClient,
    province: u32,
    file_id: u64,
    consistency: Consistency,
) -> Result<ComplianceFile, ClientError> {
    let request = GetFileRequest { province, file_id, consistency: consistency.into() };
    Ok(reads.get_file(request).await?.file.unwrap_or_default())
}

impl Review {
    /// Reads a file's rows. With `own` content, it fails unless the registry has exactly those rows,
    /// and uses their line numbers and names.
    pub(super) async fn read(
        reads: &ReadClient,
        file: ComplianceFile,
        own: Option<&Content>,
        consistency: Consistency,
    ) -> Result<Option<Self>, ClientError> {
        let parts = reads.all_file_parts(&file, consistency).await?;
        let stored: Vec<FileRow> = parts.into_iter().flat_map(|part| part.rows).collect();
        if own.is_some_and(|content| !content.is_stored_as(&stored)) {
            return Ok(None);
        }
        let mut rows: Vec<ReviewedRow> = stored.into_iter().map(ReviewedRow::from).collect();
        let own = own.into_iter().flat_map(|content| content.rows.iter().zip(&content.names));
        for (reviewed, (row, name)) in rows.iter_mut().zip(own) {
            reviewed.row.line = row.line;
            let is_known = !name.is_empty() && !reviewed.name.is_empty();
            if is_known && comparable(name) != comparable(&reviewed.name) {
                reviewed.other_name = Some(name.clone());
            }
        }
        rows.sort_by_key(|it| it.row.line);
        let header = file.header.clone().unwrap_or_default();
        let mut review = Self { file, header, rows, lacking_tco2e: 0 };
        let needed = review.sum(|it| it.result.allocated_tco2e);
        if needed > 0 && !review.is_approved() {
            let (province, vintage) = (review.header.province, review.vintage());
            let request = GetProvinceRequest { province, consistency: consistency.into() };
            let holdings = reads.get_province(request).await?.holdings;
            let held = holdings.iter().find(|it| it.instrument == vintage);
            let held = held.map_or(0, |it| i128::from(it.registered_tco2e));
            review.lacking_tco2e = (needed - held).max(0);
        }
        Ok(Some(review))
    }

    pub(super) fn is_approved(&self) -> bool {
        matches!(self.file.state(), FileState::Applying | FileState::Applied)
    }

    pub(super) fn vintage(&self) -> String {
        format!("CEA-{}", self.header.year)
    }

    pub(super) fn sum(&self, tonnes: impl Fn(&ReviewedRow) -> i64) -> i128 {
        self.rows.iter().map(|row| i128::from(tonnes(row))).sum()
    }

    pub(super) fn count(&self, is_meant: impl Fn(&ReviewedRow) -> bool) -> usize {
        self.rows.iter().filter(|row| is_meant(row)).count()
    }

    /// Counts the rows that have a finding of this kind.
    pub(super) fn count_of(&self, kind: Kind) -> usize {
        self.count(|row| row.findings().iter().any(|finding| finding.kind == kind))
    }

    /// Counts the rows whose quantity the registry could not check, although their step has a
    /// formula.
    pub(super) fn unchecked(&self) -> usize {
        let has_formula = matches!(
            self.header.step(),
            ComplianceStep::PreAllocation
                | ComplianceStep::VerifiedEmissions
                | ComplianceStep::FinalAllocation
        );
        self.count(|row| has_formula && !row.is_refused() && !row.result.is_recomputed)
    }

    /// Returns all findings, beginning with the refusals.
    pub(super) fn findings(&self) -> Vec<Finding<'_>> {
        let mut findings: Vec<_> = self.rows.iter().flat_map(ReviewedRow::findings).collect();
        findings.sort_by_key(|finding| finding.kind);
        findings
    }

    /// Describes the province's shortage, if it has one.
    pub(super) fn shortage(&self) -> Option<String> {
        let (province, vintage) = (self.header.province, self.vintage());
        let tonnes = grouped(self.lacking_tco2e);
        (self.lacking_tco2e > 0).then(|| {
            sentence!("province {province} needs {tonnes} t more of {vintage} for this file")
        })
    }
}

impl From<FileRow> for ReviewedRow {
    fn from(stored: FileRow) -> Self {
        let row = stored.row.unwrap_or_default();
        let name = if row.name.is_empty() { stored.firm_name } else { row.name.clone() };
        let review = stored.row_review.unwrap_or_default();
        Self { row, name, other_name: None, review, result: stored.result.unwrap_or_default() }
    }
}

impl ReviewedRow {
    /// Returns whether approving the row changes the books, or settles or supersedes another row.
    pub(super) fn has_effect(&self) -> bool {
        self.result.changes
            || self.review.findings.iter().any(|it| it.kind() == RowFindingKind::Confirmation)
    }

    pub(super) fn is_refused(&self) -> bool {
        !self.result.refusal_reason.is_empty()
    }

    /// Returns the row's quantity minus the registry's own figure, if there is such a figure.
    pub(super) fn difference_tco2e(&self) -> Option<i64> {
        let difference = self.row.quantity_tco2e.saturating_sub(self.result.recomputed_tco2e);
        self.result.is_recomputed.then_some(difference)
    }

    /// Returns why the row is refused.
    fn refusal(&self) -> String {
        messages::in_result(&self.result.refusal_parts, &self.result.refusal)
    }

    pub(super) fn findings(&self) -> Vec<Finding<'_>> {
        let finding = |kind, sentence| Finding { kind, row: self, sentence };
        if self.is_refused() {
            return vec![finding(Kind::Refusal, self.refusal())];
        }
        let mut differences = Vec::new();
        if self.difference_tco2e().is_some_and(|tonnes| tonnes != 0) {
            let stated = grouped(self.row.quantity_tco2e);
            let computed = grouped(self.result.recomputed_tco2e);
            differences.push(sentence!(
                "the file states {stated} t, but the registry computes {computed} t"
            ));
        }
        if !self.result.flags.is_empty() {
            let unusual = "the emissions per unit of output are unusual, as with a wrong unit";
            differences.push(unusual.to_owned());
        }
        differences.extend(self.other_name.as_deref().map(|name| {
            sentence!("the file calls the firm {name}, which is not the name of its account")
        }));
        let correction = "the row replaces figures that are already recorded";
        let correction = self.result.corrects.then(|| finding(Kind::Correction, correction.into()));
        let differences = differences.into_iter().map(|it| finding(Kind::Difference, it));
        let reviewed = self.review.findings.iter().map(|it| {
            let kind = match it.kind() {
                // A kind from a later release must not pass unnoticed.
                RowFindingKind::Implausible | RowFindingKind::Unspecified => Kind::Difference,
                RowFindingKind::Exemption => Kind::Exemption,
                RowFindingKind::Notice
                | RowFindingKind::Unresolved
                | RowFindingKind::Confirmation => Kind::Notice,
            };
            finding(kind, messages::in_result(&it.finding_parts, &it.finding))
        });
        differences.chain(reviewed).chain(correction).collect()
    }
}
