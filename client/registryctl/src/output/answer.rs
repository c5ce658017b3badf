//! The end of a command: its answer is printed, and what the command did decides how it ends,
//! whoever can read the answer.

use anyhow::Result;

use super::look::Look;
use super::page::Page;
use super::record::Record;
use super::{Format, json, notes, stdout, tables, words};
use crate::args::Cli;
use crate::exit::Coded;
use crate::language::say;
use crate::task;

/// Prints the answer of a command that came to its end. An error is an alarm, or an answer that
/// was asked for and is lost.
pub(crate) fn answer(page: Page, cli: &Cli) -> Result<()> {
    let (alarm, beside) = (page.alarm(), beside(&page, cli.global.output));
    let text = text(page, cli)?;
    let written = stdout::write(&text);
    beside.iter().for_each(|remark| notes::tell(remark));
    match (written, alarm) {
        (Ok(_), None) => Ok(()),
        (Ok(_), Some(alarm)) => Err(alarm.into()),
        (Err(lost), None) if task::only_looks(&cli.command) => Err(lost.into()),
        (Err(lost), alarm) => {
            hand_over(&lost, &text);
            alarm.map_or(Ok(()), |alarm| Err(alarm.into()))
        }
    }
}

/// What was done is done: a command that fails now would be repeated.
fn hand_over(lost: &Coded, text: &str) {
    notes::note(&format!("the command was carried out; {lost}. It is:"));
    notes::tell(text.trim_end());
}

fn text(page: Page, cli: &Cli) -> Result<String> {
    if page.is_empty() {
        return Ok(String::new());
    }
    let global = &cli.global;
    match global.output {
        Format::Table => Ok(tables::text(&page, Look::of(global))),
        Format::Json => Ok(json::text(page)),
        Format::Csv => page.into_sheet(global.list.as_deref()),
    }
}

/// What a list alone does not say.
fn beside(page: &Page, format: Format) -> Vec<String> {
    if format != Format::Csv {
        return Vec::new();
    }
    let headline = page.headline.as_deref().map(words::lines);
    let is_stale = page.is_stale();
    let is_warning = |stamp: &&Record| is_stale || stamp.get("one_city").is_some();
    let stamp = page.stamped().filter(is_warning);
    let stamp = stamp.map(|stamp| tables::stamped(stamp, is_stale, notes::look()));
    let stamp = stamp.map(|lines| lines.trim_end().to_owned());
    let next = page.next().flatten().map(|next| next.told());
    let notice = page.notice.map(|notice| say(notice).into_owned());
    [headline, notice, stamp, next].into_iter().flatten().collect()
}
