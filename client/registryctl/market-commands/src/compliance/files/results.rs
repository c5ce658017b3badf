//! Shows the results of a file's rows, as a page and as a workbook.

use std::path::Path;

use anyhow::Result;
use registry_client::proto::{ComplianceFile, ComplianceStep};
use registry_command_context::global::{Global, Origin};
use registry_presentation::language::{say, titled, worded};
use registry_presentation::output::{Format, Page, Record};
use registry_presentation::say;
use registry_presentation::views::message::columns;
use registry_tables::Cell;

use super::changes::{self, Change};
use super::review::{Finding, Kind, Review, ReviewedRow};
use super::workbook::{self, Tab, number, text};

/// The number of findings that people see on the screen. JSON and the workbook have all findings.
const FINDINGS_SHOWN: usize = 50;

/// A column of tonnes: its key, and how to read it from a row.
type Tonnes = (&'static str, fn(&ReviewedRow) -> i64);

const QUANTITY: Tonnes = (titled("quantity_tco2e"), |it| it.row.quantity_tco2e);
const REMAINING: Tonnes =
    (titled("deduction_remaining_tco2e"), |it| it.result.deduction_remaining_tco2e);
const ALLOCATION: &[Tonnes] = &[
    QUANTITY,
    (titled("allocated_tco2e"), |it| it.result.allocated_tco2e),
    (titled("withheld_tco2e"), |it| it.result.withheld_tco2e),
    (titled("recalled_tco2e"), |it| it.result.recalled_tco2e),
    (titled("recall_pending_tco2e"), |it| it.result.recall_pending_tco2e),
    REMAINING,
];

fn tonnes_of(step: ComplianceStep) -> &'static [Tonnes] {
    match step {
        ComplianceStep::Emitters => &[],
        ComplianceStep::PreAllocation | ComplianceStep::FinalAllocation => ALLOCATION,
        ComplianceStep::Deductions => &[QUANTITY, REMAINING],
        _ => &[QUANTITY],
    }
}

/// Describes a file and its progress.
pub(super) fn file(file: &ComplianceFile) -> Record {
    let header = file.header.clone().unwrap_or_default();
    columns(file, &["file_id", "state"])
        .and(columns(&header, &["province", "step", "year", "document", "row_count"]))
        .and(columns(file, &["uploaded_rows", "uploader", "begun_at_ms"]))
}

fn summary(review: &Review) -> Record {
    let counts = file(&review.file)
        .with("changed_count", review.count(|it| it.result.changes))
        .with("refused_count", review.count_of(Kind::Refusal))
        .with("differing_count", review.count_of(Kind::Difference))
        .with("correcting_count", review.count_of(Kind::Correction))
        .with("unchecked_count", review.unchecked());
    let tonnes = tonnes_of(review.header.step()).iter();
    tonnes.fold(counts, |record, (key, of)| record.with(*key, review.sum(of).to_string()))
}

fn finding(finding: &Finding<'_>, source: &str) -> Record {
    let (kind, words) = match finding.kind {
        Kind::Refusal => ("REFUSAL", worded("refusal")),
        Kind::Difference => ("DIFFERENCE", worded("difference")),
        Kind::Correction => ("CORRECTION", worded("correction")),
        Kind::Exemption => ("EXEMPTION", worded("exemption")),
        Kind::Notice => ("NOTICE", worded("hint")),
    };
    let ReviewedRow { row, name, result, .. } = finding.row;
    Record::default()
        .with("line", row.line)
        .with("uscc", row.uscc.as_str())
        .with("name", name.as_str())
        .with_words("kind", kind, words)
        .with_words("finding", finding.sentence.as_str(), finding.sentence.clone())
        .with_detail("reason", Some(result.refusal_reason.as_str()).filter(|it| !it.is_empty()))
        .with_detail("file", source)
}

/// Builds the page with a file's totals and findings. `source` names the file that the line numbers
/// refer to. If `out` is given, the results of all rows are written to that workbook.
pub(super) fn page(
    review: &Review,
    source: &str,
    out: Option<&Path>,
    global: &Global,
) -> Result<Page> {
    let mut page = Page::default().one(summary(review));
    if let Some(out) = out {
        workbook::write(out, global, || {
            tabs(review).into_iter().chain(changes::tab(review)).collect()
        })?;
        page = page.one(Record::default().with("workbook", out.display().to_string()));
    }
    let findings = review.findings();
    let is_for_people = global.output == Format::Table || global.origin != Origin::CommandLine;
    let shown = if is_for_people { FINDINGS_SHOWN } else { usize::MAX };
    let changed = changes::of(review);
    // CSV holds one list, and that list is the findings.
    if !changed.is_empty() && global.output != Format::Csv {
        page = page.many("value_changes", changed.iter().take(shown).map(Change::record).collect());
        if let more @ 1.. = changed.len().saturating_sub(shown) {
            page = page.note(say!("the results workbook lists all changes, including {more} more"));
        }
    }
    if is_for_people && findings.is_empty() {
        return Ok(page);
    }
    page = page.note(say!("these lines of {source} need attention:"));
    let listed = findings.iter().take(shown).map(|it| finding(it, source));
    page = page.many("findings", listed.collect());
    Ok(match findings.len().saturating_sub(shown) {
        0 => page,
        more => page.note(say!("the results workbook lists all findings, including {more} more")),
    })
}

fn tabs(review: &Review) -> Vec<Tab> {
    let (step, tonnes) = (review.header.step(), tonnes_of(review.header.step()));
    let is_decision = step == ComplianceStep::SurrenderDecisions;
    let has_reason = is_decision || step == ComplianceStep::Deductions;
    let is_recomputed = review.rows.iter().any(|it| it.result.is_recomputed);
    let mut keys = vec!["line", "uscc", "name", "account_id", titled("row_outcome")];
    keys.extend(is_decision.then_some("surrender_id"));
    keys.extend(tonnes.iter().map(|(key, _)| *key));
    if is_recomputed {
        keys.extend([titled("recomputed_tco2e"), titled("difference_tco2e")]);
    }
    keys.extend(has_reason.then_some("reason"));
    keys.push("findings");

    // Translating is slow, so the few outcomes are translated only once.
    let (refused, unchanged) = (say("refused"), say("no change"));
    let (applied, to_apply) = (say("applied"), say("not applied yet"));
    let is_applied = review.file.state() == registry_client::proto::FileState::Applied;
    let cells = |it: &ReviewedRow| {
        let outcome = match (it.is_refused(), it.result.changes, is_applied) {
            (true, ..) => &refused,
            (_, false, _) => &unchanged,
            (_, _, true) => &applied,
            _ => &to_apply,
        };
        let account = Some(it.result.account_id).filter(|id| *id != 0);
        let mut cells = vec![number(it.row.line), text(it.row.uscc.clone()), text(it.name.clone())];
        cells.extend([number_or_blank(account), text(outcome.clone())]);
        cells.extend(is_decision.then(|| number(it.row.surrender_id)));
        cells.extend(tonnes.iter().map(|(_, of)| number(of(it))));
        if is_recomputed {
            let recomputed = it.result.is_recomputed.then_some(it.result.recomputed_tco2e);
            cells.extend([recomputed, it.difference_tco2e()].map(number_or_blank));
        }
        cells.extend(has_reason.then(|| text(it.row.reason.clone())));
        cells.push(text(remarks(it)));
        cells
    };
    let rows = review.rows.iter().map(cells).collect();
    let firms = review.rows.iter().map(|it| &it.row);
    let results = Tab::new(say("results"), &keys, rows).with_submitted(step, &keys, firms);
    vec![results, Tab::cover(say("summary"), &summary(review))]
}

fn number_or_blank(value: Option<impl Into<i128>>) -> Cell<'static> {
    value.map_or_else(|| text(""), number)
}

/// Returns a row's findings, and the factors without which it cannot be recomputed.
fn remarks(row: &ReviewedRow) -> String {
    let mut sentences: Vec<String> = row.findings().into_iter().map(|it| it.sentence).collect();
    if !row.result.missing_factors.is_empty() {
        let factors = row.result.missing_factors.join(", ");
        sentences.push(say!("the row cannot be recomputed without the factors {factors}"));
    }
    sentences.iter().map(|sentence| say(sentence)).collect::<Vec<_>>().join("; ")
}
