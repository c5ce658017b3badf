//! Describes a proposed file for its checker, from the rows that the registry has stored.

use registry_client::proto::{ComplianceStep, Consistency, FileApproval, FileState};
use registry_client::{ClientError, ReadClient};
use registry_command_context::global::{Global, Origin};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::changes;
use super::review::{self, Kind, Review, ReviewedRow};

/// The number of findings, and of changes, that are described one by one.
const FINDINGS_SHOWN: usize = 20;

/// Describes the approval, as a phrase that completes the sentence "it would …".
pub(crate) fn does(approval: &FileApproval) -> String {
    let header = approval.header.clone().unwrap_or_default();
    let step = match header.step() {
        ComplianceStep::Emitters => "the list of emitters",
        ComplianceStep::PreAllocation => "the pre-allocation",
        ComplianceStep::VerifiedEmissions => "the verified emissions",
        ComplianceStep::FinalAllocation => "the final allocation",
        ComplianceStep::Deductions => "the deductions",
        ComplianceStep::Notices => "the compliance notices",
        ComplianceStep::SurrenderDecisions => "the surrender decisions",
        ComplianceStep::Certificates => "the compliance certificates",
        ComplianceStep::Unspecified => "a step that this release does not know",
    };
    let (file, province, year) = (approval.file_id, header.province, header.year);
    let (rows, document) = (grouped(header.row_count), &header.document);
    sentence!(
        "apply {step} of province {province} for {year} from file {file}, with a row count of \
         {rows} ({document})"
    )
}

/// Returns sentences about the file: its totals, followed by its findings and changes.
pub(crate) async fn effects(
    reads: &ReadClient,
    approval: &FileApproval,
    global: &Global,
) -> Result<Vec<String>, ClientError> {
    let review = match reviewed(reads, approval, global.freshness()).await? {
        Ok(review) => review,
        Err(why) => return Ok(vec![why]),
    };
    let mut sentences = totals(&review);
    sentences.extend(details(&review));
    let (province, file) = (review.header.province, approval.file_id);
    sentences.push(match global.origin {
        Origin::CommandLine => sentence!("to see every row, run `year show --province {province} --file {file} --out review.xlsx`"),
        _ => "the form for showing a compliance file saves the results of all rows".to_owned(),
    });
    Ok(sentences)
}

/// Describes every exemption, the first other findings, and the largest changes.
fn details(review: &Review) -> Vec<String> {
    let located = |row: &ReviewedRow, sentence: &str| {
        let (line, uscc, name) = (row.row.line, &row.row.uscc, &row.name);
        sentence!("in line {line}, for {name} ({uscc}), {sentence}")
    };
    let (findings, changed) = (review.findings(), changes::of(review));
    let (exemptions, others): (Vec<_>, Vec<_>) =
        findings.iter().partition(|it| it.kind == Kind::Exemption);
    let listed = others.iter().take(FINDINGS_SHOWN).chain(&exemptions);
    let mut sentences: Vec<_> = listed.map(|it| located(it.row, &it.sentence)).collect();
    sentences.extend(changed.iter().take(FINDINGS_SHOWN).map(|it| located(it.row, &it.sentence())));
    if let more @ 1.. = findings.len() + changed.len() - sentences.len() {
        sentences.push(sentence!("{more} more findings and changes are not shown here"));
    }
    sentences
}

/// Returns the file's totals as one text.
pub(crate) async fn summary(
    reads: &ReadClient,
    approval: &FileApproval,
    consistency: Consistency,
) -> Result<String, ClientError> {
    let review = reviewed(reads, approval, consistency).await?;
    Ok(review.map_or_else(|why| why, |review| totals(&review).join("; ")))
}

/// Reads the proposed file, or returns why its approval would be refused.
async fn reviewed(
    reads: &ReadClient,
    approval: &FileApproval,
    consistency: Consistency,
) -> Result<Result<Review, String>, ClientError> {
    let (province, id) = (approval.header.as_ref().map_or(0, |it| it.province), approval.file_id);
    let file = review::file(reads, province, id, consistency).await?;
    if matches!(file.state(), FileState::Applying | FileState::Applied) {
        return Ok(Err(sentence!("file {id} is already approved, so decline this proposal")));
    }
    let is_described = (&file.header, &file.rows_sha256, file.state())
        == (&approval.header, &approval.rows_sha256, FileState::Uploaded);
    let review = match is_described {
        true => Review::read(reads, file, None, consistency).await?,
        false => None,
    };
    Ok(review.ok_or_else(|| sentence!("this proposal does not match file {id}, so decline it")))
}

fn totals(review: &Review) -> Vec<String> {
    let (changed, rows) = (grouped(review.count(|it| it.result.changes)), review.rows.len());
    let rows = grouped(rows);
    let mut sentences =
        vec![sentence!("{changed} of {rows} rows change the books"), booked(review)];
    let [refused, differing, correcting] =
        [Kind::Refusal, Kind::Difference, Kind::Correction].map(|it| grouped(review.count_of(it)));
    sentences.push(sentence!(
        "the review finds {refused} refused, {differing} differing and {correcting} correcting rows"
    ));
    if let exempt @ 1.. = review.count_of(Kind::Exemption) {
        sentences.push(sentence!("there are exemptions in {exempt} of the rows"));
    }
    if let unchecked @ 1.. = review.unchecked() {
        let unchecked = grouped(unchecked);
        sentences.push(sentence!("the registry cannot recompute {unchecked} of the rows"));
    }
    sentences.extend(review.shortage());
    sentences
}

/// Describes what the rows book together.
fn booked(review: &Review) -> String {
    let changed = || review.rows.iter().filter(|it| it.result.changes);
    let stated = grouped(changed().map(|it| i128::from(it.row.quantity_tco2e)).sum::<i128>());
    match review.header.step() {
        ComplianceStep::Emitters => {
            let opened = grouped(changed().filter(|it| it.result.account_id == 0).count());
            let keys = grouped(changed().filter(|it| !it.row.signing_key.is_empty()).count());
            sentence!("of these rows, {opened} open an account and {keys} have a signing key")
        }
        ComplianceStep::PreAllocation | ComplianceStep::FinalAllocation => {
            let allocated = grouped(review.sum(|it| it.result.allocated_tco2e));
            let withheld = grouped(review.sum(|it| it.result.withheld_tco2e));
            let recalled = grouped(review.sum(|it| it.result.recalled_tco2e));
            let pending = grouped(review.sum(|it| it.result.recall_pending_tco2e));
            sentence!(
                "firms receive {allocated} t, {withheld} t are withheld for deductions, \
                 {recalled} t are recalled, and {pending} t remain to be recalled"
            )
        }
        ComplianceStep::SurrenderDecisions => {
            let approved = changed().filter(|it| it.row.reason.is_empty());
            let tonnes =
                grouped(approved.map(|it| i128::from(it.row.quantity_tco2e)).sum::<i128>());
            let declined = grouped(changed().filter(|it| !it.row.reason.is_empty()).count());
            sentence!("these rows approve surrenders of {tonnes} t, and {declined} of them decline")
        }
        _ => sentence!("these rows state {stated} t in total"),
    }
}
