//! `emissions declare`: computes the months of a detailed file, and declares those that are new.

use std::path::PathBuf;

use anyhow::{Context as _, Error, Result};
use clap::Args;
use registry_client::proto::{
    Declaration, DeclareEmissionsRequest, ListDeclarationsRequest, ListFactorsRequest,
    ListFirmsRequest, MonthFigures, PreviewDeclarationsRequest, Stamp,
};
use registry_client::{ClientError, ReadClient, hex};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::{Global, Origin};
use registry_command_context::notes::{REPORTER, options, tell};
use registry_command_context::{confirmation, exit, own, preview};
use registry_market_files::emissions::{
    ComputedMonth, Factors, in_force, is_same_activity, read_months_with, replaced_declaration,
};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::words::grouped;
use registry_presentation::{say, sentence};
use registry_support::errors::{Advice, Alarm};
use registry_support::table_file::{self, Rows};
use sha2::{Digest as _, Sha256};

use super::view;

#[derive(Debug, Args)]
pub struct Declare {
    /// The detailed file: a workbook or a text file, with Chinese or English headings.
    file: PathBuf,
    /// Year of the emissions. Every month in the file must belong to it, and must be over.
    #[arg(long)]
    year: u32,
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Replace declared months whose figures differ from the file. The earlier declarations stay on
    /// record.
    #[arg(long)]
    correct: bool,
    /// Declare figures that are flagged as implausible. Without this flag, you are asked at a
    /// terminal, and a script sends nothing.
    #[arg(long)]
    accept_implausible: bool,
    /// Show the computed months and their flags, and declare nothing.
    #[arg(long)]
    pub(super) dry_run: bool,
}

/// A detailed file, compared with the firm's declarations in force.
struct Plan {
    account_id: u64,
    year: u32,
    file: Rows<ComputedMonth>,
    file_sha256: [u8; 32],
    /// The declarations that already have the file's figures.
    unchanged: Vec<Declaration>,
    /// The months to declare, and the first line of each in the file.
    months: Vec<MonthFigures>,
    lines: Vec<u64>,
    /// One sentence for each declared month that the file would change.
    corrections: Vec<String>,
    stamp: Option<Stamp>,
}

impl Declare {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let reads = global.reads()?;
        let plan = self.plan(global, &reads).await?;
        if plan.months.is_empty() {
            let headline = "every month in the file is already declared with these figures, so this run sent nothing";
            return Ok(plan
                .page(&[], false)
                .with_headline(headline.to_owned())
                .stamp(stamp(plan.stamp)));
        }
        let (account_id, year, months) = (plan.account_id, plan.year, plan.months.clone());
        let request = PreviewDeclarationsRequest {
            account_id,
            year,
            months,
            consistency: global.consistency(),
        };
        let previewed =
            reads.preview_declarations(request).await.map_err(|error| plan.located(error))?;
        let doubts: Vec<String> = previewed.declarations.iter().flat_map(view::doubts).collect();
        let notes = plan.corrections.iter().chain(&doubts).cloned();
        let page = notes.fold(plan.page(&previewed.declarations, false), Page::note);
        let page = page.stamp(stamp(previewed.stamp));
        if self.dry_run {
            return Ok(page.with_headline(
                "nothing was declared; the file was computed as follows".to_owned(),
            ));
        }
        if !plan.corrections.is_empty() && !self.correct {
            return Ok(page.with_alarm(not_sent(
                "this run declared nothing, because the file changes months that are already declared",
                "check that this is the right file. To replace those months, repeat with --correct",
            )));
        }
        if !doubts.is_empty() && !self.accept_implausible {
            if global.origin != Origin::CommandLine || !confirmation::is_asked(global) {
                return Ok(page.with_alarm(not_sent(
                    "this run declared nothing, because some figures are implausible",
                    "check the amounts and units. If they are right, repeat with --accept-implausible",
                )));
            }
            confirmation::ask(global, &doubts, &year.to_string())?;
        }
        if preview::is_wanted(global) {
            return preview::end_with(page);
        }
        for MonthFigures { installation: name, month, activity, .. } in &plan.months {
            let tonnes = activity.as_ref().map(|it| grouped(&it.emissions)).unwrap_or_default();
            tell(&say!("declaring {tonnes} t for month {month} of {name}"));
        }
        plan.send(global).await
    }

    async fn plan(&self, global: &Global, reads: &ReadClient) -> Result<Plan> {
        // The figures and the hash must come from the same bytes, so the file is read only once.
        let bytes = std::fs::read(&self.file)
            .with_context(|| say!("cannot read {}", self.file.display()))?;
        let account_id = own::account(self.account.as_ref(), global).await?;
        let (year, consistency) = (self.year, global.consistency());
        let found = tokio::try_join!(
            reads.list_emitters(ListFirmsRequest {
                account_id,
                year,
                consistency,
                ..Default::default()
            }),
            reads.list_factors(ListFactorsRequest { year, consistency }),
            reads.all_declarations(ListDeclarationsRequest {
                account_id,
                year,
                page_size: 1_000,
                consistency,
                ..Default::default()
            }),
        );
        let (firms, factors, (declarations, stamp)) = found?;
        let installations: Vec<_> =
            firms.emitters.into_iter().flat_map(|firm| firm.installations).collect();
        let factors = Factors::new(year, &factors.factors)?;
        let table = read_months_with(&*bytes, &installations, &factors, options(&self.file));
        let file = table_file::rows(&self.file, table, REPORTER)?;

        let in_force = in_force(&declarations);
        let (mut unchanged, mut months, mut lines, mut corrections) =
            (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for month in &file.rows {
            let earlier = replaced_declaration(month, &in_force);
            if let Some(earlier) = earlier {
                if is_same_activity(&view::activity_of(earlier), &month.activity) {
                    unchanged.push(earlier.clone());
                    continue;
                }
                corrections.push(correction(earlier, month));
            }
            months.push(month.figures(earlier.map_or(0, |it| it.number)));
            lines.push(month.line);
        }
        let file_sha256 = Sha256::digest(&bytes).into();
        Ok(Plan {
            account_id,
            year,
            file,
            file_sha256,
            unchanged,
            months,
            lines,
            corrections,
            stamp,
        })
    }
}

impl Plan {
    async fn send(&self, global: &Global) -> Result<Page> {
        let request = DeclareEmissionsRequest {
            request_id: global.write_id(),
            account_id: self.account_id,
            year: self.year,
            file_sha256: self.file_sha256.to_vec().into(),
            months: self.months.clone(),
        };
        let reply =
            global.firm()?.declare_emissions(request).await.map_err(|error| self.located(error))?;
        let headline = "the months are declared; keep the file unchanged, because the registry has only its hash";
        Ok(self
            .page(&reply.declarations, true)
            .with_headline(headline.to_owned())
            .stamp(stamp(reply.stamp)))
    }

    /// Lists the new declarations, and then the months that were skipped.
    fn page(&self, new: &[Declaration], is_recorded: bool) -> Page {
        let summary = Record::default()
            .with("file", self.file.file.as_str())
            .with("file_sha256", hex(&self.file_sha256))
            .with("account_id", self.account_id)
            .with("year", self.year)
            .with_detail("declared_count", if is_recorded { new.len() } else { 0 });
        let line = |declaration: &Declaration, result: &str, words: &str| {
            Record::default()
                .with_words("result", result, words.to_owned())
                .and(view::declaration(declaration))
        };
        let new = new.iter().map(|declaration| {
            let record = match declaration.corrects_number {
                0 => line(declaration, "NEW", "new month"),
                _ => line(declaration, "CORRECTION", "corrected month"),
            };
            // Another request could still take the numbers of a preview.
            if is_recorded { record } else { record.hiding(&["number"]) }
        });
        let unchanged = self.unchanged.iter().map(|it| line(it, "UNCHANGED", "already declared"));
        Page::default().one(summary).many("months", new.chain(unchanged).collect())
    }

    /// Adds the file's line and advice to a rejection.
    fn located(&self, error: ClientError) -> Error {
        let ClientError::Rejected(refused) = &error else { return error.into() };
        let index = refused.field.strip_prefix("months[").and_then(|rest| rest.split_once(']'));
        let line = index.and_then(|(index, _)| self.lines.get(index.parse::<usize>().ok()?));
        let advice = match &*refused.reason {
            "FUTURE_DAY" => Some("remove the months that are not over yet from the file"),
            "MONTH_DECLARED" => Some(
                "the month was declared in the meantime; compare the file with `emissions declarations`",
            ),
            "SIGNATURE_NEEDED" => {
                Some("create a key with `signing new-key`, and ask your province to register it")
            }
            _ => None,
        };
        let mut error = Error::from(error);
        if let Some(advice) = advice {
            error = error.context(Advice(advice.to_owned()));
        }
        match line {
            Some(line) => error.context(table_file::place(&self.file.file, Some(*line), "")),
            None => error,
        }
    }
}

fn correction(earlier: &Declaration, month: &ComputedMonth) -> String {
    let (name, month, before) = (&month.installation.name, month.month, view::activity_of(earlier));
    let (tonnes, output) = (grouped(&before.emissions), grouped(&before.output));
    sentence!("month {month} of {name} was declared with {tonnes} t and an output of {output}")
}

fn not_sent(text: &str, hint: &str) -> Alarm {
    Alarm { text: text.to_owned(), exit_code: exit::REJECTED, hint: hint.to_owned() }
}
