//! Prints a command's result. The exit code reflects the command's effect, even if the result
//! cannot be printed.

use anyhow::Result;
use registry_support::errors::Coded;

use super::look::Look;
use super::page::Page;
use super::record::Record;
use super::{Format, Options, json, notes, stdout, tables, words};
use crate::language::say;
use crate::say;

/// Prints the result of a completed command. Fails if the result has an alarm, or if the result of
/// a read-only command (`only_looks`) cannot be written.
pub fn answer(page: Page, options: Options<'_>, only_looks: bool) -> Result<()> {
    let (alarm, beside) = (page.alarm(), beside(&page, options.format));
    let text = text(page, options)?;
    let written = stdout::write(&text);
    beside.iter().for_each(|remark| notes::tell(remark));
    match (written, alarm) {
        (Ok(_), None) => Ok(()),
        (Ok(_), Some(alarm)) => Err(alarm.into()),
        (Err(lost), None) if only_looks => Err(lost.into()),
        (Err(lost), alarm) => {
            print_to_stderr_instead(&lost, &text);
            alarm.map_or(Ok(()), |alarm| Err(alarm.into()))
        }
    }
}

/// Prints the result to standard error when standard output cannot be written. The command must
/// still succeed, because a failure would make the user repeat a write that was applied.
fn print_to_stderr_instead(lost: &Coded, text: &str) {
    notes::note(&say!("the command was executed; {lost}. The result is:"));
    notes::tell(text.trim_end());
}

fn text(page: Page, options: Options<'_>) -> Result<String> {
    if page.is_empty() {
        return Ok(String::new());
    }
    match options.format {
        Format::Table => Ok(tables::text(&page, Look::of(options))),
        Format::Json => Ok(json::text(page)),
        Format::Csv => page.into_sheet(options.list),
    }
}

/// Returns the lines that go to standard error because CSV has no place for them.
///
/// They are the headline, the legal notice, the command for the next page, and any warning that the
/// data may be stale or is durable in only one city.
fn beside(page: &Page, format: Format) -> Vec<String> {
    if format != Format::Csv {
        return Vec::new();
    }
    let headline = page.headline.as_deref().map(|headline| words::lines(&say(headline)));
    let is_stale = page.is_stale();
    let is_warning = |stamp: &&Record| is_stale || stamp.get("one_city").is_some();
    let stamp = page.stamped().filter(is_warning);
    let stamp = stamp.map(|stamp| tables::stamped(stamp, is_stale, notes::look()));
    let stamp = stamp.map(|lines| lines.trim_end().to_owned());
    let next = page.next().flatten().map(|next| next.told());
    let notice = page.notice.map(|notice| say(notice).into_owned());
    [headline, notice, stamp, next].into_iter().flatten().collect()
}
