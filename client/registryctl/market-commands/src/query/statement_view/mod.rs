//! Presents an account's statement as a bank would: for each instrument and each bank, an opening
//! balance, the entries with a running balance, and a closing balance.

mod description;
#[cfg(test)]
mod tests;
mod workbook;

use std::collections::BTreeMap;

use anyhow::Result;
use registry_client::PeriodStatement;
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::proto::posting::Line;
use registry_client::proto::{Balances, CashPart, PositionPart, Posting};
use registry_presentation::language::say;
use registry_presentation::output::{Page, Record, grouped, moment};
use registry_presentation::say;
use registry_presentation::views::stamp;

pub(crate) use self::workbook::workbook;

/// The thing that a balance counts. Allowances are counted in tonnes, and money in fen.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Asset {
    Instrument(String),
    MoneyAt(u32),
    /// Stands in for the asset of an entry that concerns no particular balance.
    Other,
}

/// An amount in one part of a balance, such as the position `trading`, with the part's wire name.
type Part = (&'static str, i64);

/// The section of a statement that covers one asset.
#[derive(Debug, Default)]
struct Section {
    opening: Vec<Part>,
    /// Each entry's time in milliseconds, its description, and its change to the balance.
    entries: Vec<(i64, String, i64)>,
    closing: Vec<Part>,
}

/// A row of a section, with its description in the user's language.
struct Row {
    /// Absent in the rows of the opening and closing balances.
    booked_at_ms: Option<i64>,
    description: String,
    change: i64,
    balance: i64,
}

impl Asset {
    fn heading(&self) -> String {
        match self {
            Self::Instrument(code) => say!("allowances {code}, in tonnes"),
            Self::MoneyAt(bank) => say!("money at bank {bank}, in yuan"),
            Self::Other => say("entries that change no balance").into_owned(),
        }
    }

    /// Formats an amount in tonnes or yuan, without thousands separators.
    fn digits(&self, amount: i64) -> String {
        match self {
            Self::Instrument(_) => amount.to_string(),
            Self::MoneyAt(_) => format_fen(amount),
            Self::Other => String::new(),
        }
    }
}

impl Section {
    /// Returns the entries between the rows of the opening and closing balances.
    fn rows(&self, asset: &Asset) -> Vec<Row> {
        let edge = |label: &str, parts: &[Part]| {
            let description = description::balance(label, asset, parts);
            let row = Row { booked_at_ms: None, description, change: 0, balance: total(parts) };
            (*asset != Asset::Other).then_some(row)
        };
        let mut balance = total(&self.opening);
        let entries = self.entries.iter().map(|(booked_at_ms, description, change)| {
            balance = balance.saturating_add(*change);
            let (booked_at_ms, description) = (Some(*booked_at_ms), description.clone());
            Row { booked_at_ms, description, change: *change, balance }
        });
        let opening = edge(&say("opening balance"), &self.opening);
        let closing = edge(&say("closing balance"), &self.closing);
        opening.into_iter().chain(entries).chain(closing).collect()
    }
}

impl Row {
    /// Returns the amounts that came in and went out. At most one of them is present.
    fn in_and_out(&self) -> [Option<i64>; 2] {
        [self.change, self.change.saturating_neg()].map(|amount| (amount > 0).then_some(amount))
    }

    fn record(&self, asset: &Asset) -> Record {
        let words = |amount: Option<i64>| amount.map(|of| grouped(&asset.digits(of)));
        let [received, given] = self.in_and_out();
        // The date alone leaves room for the description on a narrow terminal.
        let time = moment("booked_at_ms", &self.booked_at_ms.into()).unwrap_or_default();
        let date = time.split(' ').next().unwrap_or_default().to_owned();
        Record::default()
            .with_words("booked_at_ms", self.booked_at_ms, date)
            .with("description", self.description.as_str())
            .with_words("in", received, words(received).unwrap_or_default())
            .with_words("out", given, words(given).unwrap_or_default())
            .with_words("balance", self.balance, grouped(&asset.digits(self.balance)))
    }
}

/// Returns the statement for table output. `heading` names the account and the period.
pub(crate) fn readable(found: &PeriodStatement, heading: Record) -> Result<Page> {
    let (mut page, sections) = (Page::default().one(heading), sections(found)?);
    if sections.is_empty() {
        page = page.note("the account has no balances and no entries in this period".to_owned());
    }
    for (asset, section) in &sections {
        let records = section.rows(asset).into_iter().map(|row| row.record(asset));
        page = page.headed(asset.heading(), records.collect());
    }
    Ok(page.stamp(stamp(Some(found.stamp))))
}

/// Sorts a statement's balances and entries by asset. A trade appears under its instrument, and
/// again under the bank through which it was paid.
fn sections(found: &PeriodStatement) -> Result<BTreeMap<Asset, Section>> {
    let mut sections: BTreeMap<Asset, Section> = BTreeMap::new();
    for (asset, parts) in balances(&found.opening)? {
        sections.entry(asset).or_default().opening = parts;
    }
    for entry in &found.entries {
        let mut changes: BTreeMap<Asset, Vec<Part>> = BTreeMap::new();
        for posting in &entry.postings {
            if let Some((asset, part)) = change(posting)? {
                changes.entry(asset).or_default().push(part);
            }
        }
        if changes.is_empty() {
            let asset = description::instrument(entry).map_or(Asset::Other, Asset::Instrument);
            changes.insert(asset, Vec::new());
        }
        let cause = description::cause(entry, found.account_id);
        for (asset, parts) in changes {
            let description = description::with_moves(&cause, &asset, &parts);
            let entry = (entry.ledger_time_ms, description, total(&parts));
            sections.entry(asset).or_default().entries.push(entry);
        }
    }
    for (asset, parts) in balances(&found.closing)? {
        sections.entry(asset).or_default().closing = parts;
    }
    Ok(sections)
}

fn balances(found: &Balances) -> Result<Vec<(Asset, Vec<Part>)>> {
    let mut balances = Vec::new();
    for held in &found.holdings {
        let parts = [
            (PositionPart::Registered, held.registered_tco2e),
            (PositionPart::Trading, held.trading_tco2e),
            (PositionPart::PendingIn, held.pending_in_tco2e),
            (PositionPart::Pledged, held.pledged_tco2e),
            (PositionPart::Frozen, held.frozen_tco2e),
            (PositionPart::PendingOut, held.pending_out_tco2e),
        ];
        let parts = parts.map(|(part, tonnes)| (part.as_str_name(), tonnes));
        balances.push((Asset::Instrument(held.instrument.clone()), parts.to_vec()));
    }
    for cash in &found.cash {
        let parts = vec![
            (CashPart::Available.as_str_name(), parse_signed_fen(&cash.available_yuan)?),
            (CashPart::PendingOut.as_str_name(), parse_signed_fen(&cash.pending_out_yuan)?),
        ];
        balances.push((Asset::MoneyAt(cash.bank_id), parts));
    }
    Ok(balances)
}

/// Returns the change that a posting makes to the account. A control account's posting makes none.
fn change(posting: &Posting) -> Result<Option<(Asset, Part)>> {
    Ok(match &posting.line {
        Some(Line::Goods(line)) => {
            let part = (line.position().as_str_name(), line.quantity_tco2e);
            Some((Asset::Instrument(line.instrument.clone()), part))
        }
        Some(Line::Cash(line)) => {
            let part = (line.part().as_str_name(), parse_signed_fen(&line.amount_yuan)?);
            Some((Asset::MoneyAt(line.bank_id), part))
        }
        Some(Line::GoodsPot(_) | Line::CashPot(_)) | None => None,
    })
}

fn total(parts: &[Part]) -> i64 {
    parts.iter().fold(0, |sum, (_, amount)| sum.saturating_add(*amount))
}
