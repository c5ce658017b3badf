//! `query statement`: an account's entries over a period, on screen or in a workbook.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::Args;
use registry_client::PeriodStatement;
use registry_client::proto::{GetOverviewRequest, GetPeriodStatementRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language::{self, titled};
use registry_presentation::output::{Format, Page, Record};
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::output_file::{self, Audience};

use super::{Account, moment, statement_view, view};

/// The period of a statement. Both ends are given in the same way, and an omitted end is unbounded.
#[derive(Debug, Default, Args)]
pub struct Statement {
    #[command(flatten)]
    of: Account,
    /// Start the period at 00:00 Beijing time on this date, YYYY-MM-DD.
    #[arg(long, group = "from")]
    from_date: Option<Day>,
    /// Start the period at the opening of this settlement day, YYYY-MM-DD.
    #[arg(long, group = "from")]
    from_day: Option<Day>,
    /// Start the period after the event with this number. 0 starts before the first event.
    #[arg(long, group = "from")]
    after_event: Option<u64>,
    /// Start the period after the log entry with this index.
    #[arg(long, group = "from")]
    after_log_index: Option<u64>,
    /// End the period at the end of this date in Beijing time, YYYY-MM-DD.
    #[arg(long, group = "to")]
    to_date: Option<Day>,
    /// Last settlement day of the period, YYYY-MM-DD. The period ends when the next settlement day
    /// opens.
    #[arg(long, group = "to")]
    to_day: Option<Day>,
    /// End the period with the event that has this number.
    #[arg(long, group = "to")]
    through_event: Option<u64>,
    /// End the period with the log entry that has this index.
    #[arg(long, group = "to")]
    through_log_index: Option<u64>,
    /// Workbook to write instead of showing the entries. Its name must end in .xlsx. A workbook is
    /// always confirmed by a quorum, even with --stale-ok.
    #[arg(long, value_name = "FILE", value_parser = files::workbook_name)]
    out: Option<PathBuf>,
}

impl Statement {
    /// Selects an account's entries from the start of one date, if any, to the end of another.
    pub(super) fn between(account: u64, first: Option<&Day>, last: &Day) -> Self {
        Self {
            of: Account { account: Some(AccountArg::Number(account)), bank: 0 },
            from_date: first.cloned(),
            to_date: Some(last.clone()),
            ..Self::default()
        }
    }

    pub(crate) fn writes_a_file(&self) -> bool {
        self.out.is_some()
    }

    async fn request(&self, global: &Global) -> Result<GetPeriodStatementRequest> {
        let (from_date, from_day) = (self.from_date.as_ref(), self.from_day.as_ref());
        let (to_date, to_day) = (self.to_date.as_ref(), self.to_day.as_ref());
        Ok(GetPeriodStatementRequest {
            account_id: own::account(self.of.account.as_ref(), global).await?,
            bank_id: own::bank_filter(self.of.bank, global)?,
            from: moment(from_date, from_day, self.after_event, self.after_log_index),
            to: moment(to_date, to_day, self.through_event, self.through_log_index),
            page_size: 1_000,
            consistency: global.consistency(),
            ..Default::default()
        })
    }

    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        if let Some(path) = &self.out {
            // A file outlives any warning that its content may be out of date.
            return self.save(path, &Global { stale_ok: false, ..global.clone() }).await;
        }
        let request = self.request(global).await?;
        let found = global.reads()?.period_statement(request).await?;
        let page = view::statement(&found, self.of.sees(global)?);
        if global.output != Format::Table {
            return Ok(page);
        }
        let heading = Record::default().with("account_id", found.account_id);
        Ok(page.shown_as(statement_view::readable(&found, heading.and(self.period(&found)))?))
    }

    pub(super) async fn save(&self, path: &Path, global: &Global) -> Result<Page> {
        let (request, reads) = (self.request(global).await?, global.reads()?);
        let GetPeriodStatementRequest { account_id, bank_id, consistency, .. } = request;
        let found = reads.period_statement(request.clone()).await?;
        let overview = GetOverviewRequest { account_id, bank_id, consistency };
        let mut holder = reads.get_overview(overview).await?.account.unwrap_or_default();
        // An empty period has one page, which names the holder at the end of the statement.
        let end = || moment(None, None, Some(found.through_event), None);
        let empty = GetPeriodStatementRequest { from: end(), to: end(), ..request };
        let past = reads.get_period_statement(empty).await?;
        if !past.former_name.is_empty() {
            (holder.uscc, holder.name) = (past.former_uscc, past.former_name);
        }
        let mut heading = Record::default()
            .with("account_id", account_id)
            .with("name", holder.name)
            .with("uscc", holder.uscc);
        if bank_id != 0 {
            heading = heading.with("bank_id", bank_id);
        }
        let heading = heading.and(self.period(&found));
        let language = language::of_files(global.lang);
        let book = language::reading(language, || statement_view::workbook(&found, &heading))?;
        output_file::replace(path, &book, Audience::Owner)?;
        let written = Record::default()
            .with("entry_count", found.entries.len())
            .with("file", path.display().to_string());
        Ok(Page::default().one(heading.and(written)).stamp(stamp(Some(found.stamp))))
    }

    /// Returns the dates that the user gave for the period, and the events that bound it.
    fn period(&self, found: &PeriodStatement) -> Record {
        let dates = [
            (titled("from_date"), &self.from_date),
            (titled("first_settlement_day"), &self.from_day),
            (titled("to_date"), &self.to_date),
            (titled("last_settlement_day"), &self.to_day),
        ];
        let given = dates.into_iter().filter_map(|(key, day)| Some((key, day.as_ref()?)));
        given
            .fold(Record::default(), |record, (key, day)| record.with(key, day.to_string()))
            .with("after_event", found.after_event)
            .with("through_event", found.through_event)
    }
}
