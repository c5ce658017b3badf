//! Describes the rows of a statement in the user's language.
//!
//! A description is translated piece by piece, so that text from users, such as the name of a
//! document, is never translated.

use registry_client::proto::event::What;
use registry_client::proto::statement_entry::About;
use registry_client::proto::{AccountTrade, AllocationKind, Event, StatementEntry, TradeStatus};
use registry_presentation::language::{self, Language, say};
use registry_presentation::output::{Record, grouped, title};
use registry_presentation::say;
use registry_presentation::views::event;

use super::{Asset, Part};
use crate::settlement::day::view::STATUS;

/// The fields of an event by which a holder finds the business behind an entry.
const REFERENCES: [&str; 17] = [
    "reversed_event",
    "pledge_id",
    "repo_id",
    "lock_id",
    "freeze_id",
    "surrender_id",
    "allocation_id",
    "reversed_allocation_id",
    "order_id",
    "withdrawal_id",
    "trade_number",
    "date",
    "through_date",
    "bank_reference",
    "court",
    "contract",
    "document",
];

/// Describes the business that caused an entry.
pub(super) fn cause(entry: &StatementEntry, account_id: u64) -> String {
    match &entry.about {
        Some(About::Details(event)) => of_event(event),
        Some(About::Trade(trade)) => of_trade(trade, account_id),
        Some(About::Amended(amended)) => {
            let trade = amended.before.as_ref().or(amended.after.as_ref());
            let (number, date) = (trade.map_or(0, |trade| trade.trade_number), &amended.date);
            let what = match amended.after {
                Some(_) => say!("trade {number} of {date} was amended"),
                None => say!("trade {number} of {date} was voided"),
            };
            with_details(&say(&what), std::slice::from_ref(&amended.reason))
        }
        Some(About::OpenedDay(day)) => {
            let date = &day.date;
            say!("purchases became tradable on {date}")
        }
        // A bank does not see the details of its customer's trades and repos.
        None => say("settlement of a trade or repo").into_owned(),
    }
}

/// Returns the instrument of an entry's trade, if the entry is about a trade.
pub(super) fn instrument(entry: &StatementEntry) -> Option<String> {
    let trade = match entry.about.as_ref()? {
        About::Trade(trade) => trade.record.as_ref()?.trade.as_ref(),
        About::Amended(amended) => amended.before.as_ref().or(amended.after.as_ref()),
        About::Details(_) | About::OpenedDay(_) => None,
    };
    Some(trade?.instrument.clone())
}

/// Adds the changes to each part of a balance if the entry changes several parts. A pledge, for
/// example, moves allowances between two positions and leaves the balance unchanged.
pub(super) fn with_moves(cause: &str, asset: &Asset, changes: &[Part]) -> String {
    match changes {
        [] | [_] => cause.to_owned(),
        _ => format!("{cause}{}{}", punctuation(": ", "："), list(&parts(asset, changes, "+"))),
    }
}

/// Describes an opening or closing balance with its parts.
pub(super) fn balance(label: &str, asset: &Asset, amounts: &[Part]) -> String {
    with_details(label, &parts(asset, amounts, ""))
}

fn of_trade(of: &AccountTrade, account_id: u64) -> String {
    let record = of.record.clone().unwrap_or_default();
    let (status, trade) = (record.status(), record.trade.unwrap_or_default());
    let (tonnes, price) = (grouped(&trade.quantity_tco2e.to_string()), grouped(&trade.price_yuan));
    let (instrument, number, date) = (&trade.instrument, trade.trade_number, &of.date);
    let what = match trade.buyer_account == account_id {
        true => say!("purchase of {tonnes} t {instrument} at {price} yuan"),
        false => say!("sale of {tonnes} t {instrument} at {price} yuan"),
    };
    let mut details = vec![say!("trade no. {number} of {date}")];
    if status != TradeStatus::Delivered {
        details.push(state(status.as_str_name(), STATUS));
    }
    with_details(&say(&what), &details)
}

fn of_event(event: &Event) -> String {
    let (kind, content) = event::what(event);
    let what = match kind.as_str() {
        "accounts_loaded" => say("balance brought into the registry").into_owned(),
        "holding_moved" => say("moved between positions").into_owned(),
        _ if matches!(&event.what, Some(What::Allocated(it)) if it.kind() == AllocationKind::Recall) => {
            say("allowances recalled").into_owned()
        }
        _ => title(&kind),
    };
    let references = REFERENCES.iter().filter_map(|key| {
        let value = Record::default().with(*key, content.get(*key)?.clone()).words(key);
        (!value.is_empty()).then(|| format!("{} {value}", title(key)))
    });
    with_details(&what, &references.collect::<Vec<_>>())
}

/// Names each part that is not zero, with its amount. `plus` precedes a positive amount.
fn parts(asset: &Asset, parts: &[Part], plus: &str) -> Vec<String> {
    let prefix = if matches!(asset, Asset::MoneyAt(_)) { "CASH_PART_" } else { "POSITION_PART_" };
    let parts = parts.iter().filter(|(_, amount)| *amount != 0).map(|(name, amount)| {
        let sign = if *amount > 0 { plus } else { "" };
        format!("{} {sign}{}", state(name, prefix), grouped(&asset.digits(*amount)))
    });
    parts.collect()
}

/// Returns an enum value as ordinary words, such as `pending in` for `POSITION_PART_PENDING_IN`.
fn state(name: &str, prefix: &str) -> String {
    let english = || name.trim_start_matches(prefix).to_lowercase().replace('_', " ");
    language::chosen().field(name).map_or_else(english, str::to_owned)
}

fn with_details(text: &str, details: &[String]) -> String {
    match list(details) {
        list if list.is_empty() => text.to_owned(),
        list => format!("{text}{}{list}{}", punctuation(" (", "（"), punctuation(")", "）")),
    }
}

fn list(items: &[String]) -> String {
    items.join(punctuation(", ", "，"))
}

fn punctuation(english: &'static str, chinese: &'static str) -> &'static str {
    if language::chosen() == Language::Zh { chinese } else { english }
}
