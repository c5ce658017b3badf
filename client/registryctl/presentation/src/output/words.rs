//! Formats keys and values for display.

use registry_client::BEIJING;
use registry_support::text::{plain, visible};
use serde_json::Value;
use time::OffsetDateTime;
use time::macros::format_description;

use crate::language::{self, titled};
use crate::say;
use crate::words::with_readable_times;

/// The suffixes that mark a key as holding a count or a quantity. Only such values get thousands
/// separators. Ids get none, because users paste them into other commands.
const FIGURES: [&str; 25] = [
    "cover_percent",
    "_warning_percent",
    "_yuan",
    "_tco2e",
    "_gj",
    "output",
    "running_hours",
    "_grams",
    "tonnes",
    "bytes",
    "files",
    "lines",
    "events",
    "trades",
    "postings",
    "accounts",
    "firms",
    "_count",
    "_compared",
    "_credited",
    "_opened",
    "_accepted",
    "_applied",
    "_added",
    "delivered",
];

/// The suffixes that mark a key as holding an id. Ids start at 1, so 0 means that the id is absent
/// or hidden from the caller.
const NAMES: [&str; 7] =
    ["_id", "_account", "_bank", "_number", "sequence", "province", "activated_log_index"];

/// The keys whose values are sentences from this program or a node, and never user input.
const SENTENCE_KEYS: [&str; 9] =
    ["alarm", "alarms", "check", "cities", "effect", "found", "node_alarms", "one_city", "risk"];

/// The keys whose values name a state, such as a node's Raft state.
const STATES: [&str; 2] = ["raft_state", "standing"];

/// The reason codes that say why a trade is held (not yet delivered). Chinese tables show the code
/// beside its description, so that the user can pass it to `registryctl explain`.
pub const HELD_FOR: [&str; 4] = ["CASH_SHORT", "GOODS_SHORT", "ACCOUNT_FROZEN", "UNDISCLOSED"];

/// The codes that the `.proto` files do not define: a withdrawal's status and a dispute's reason.
const CODES: [&str; 4] =
    [titled("ASKED"), titled("PAID"), titled("REFUSED"), titled("HASH_MISMATCH")];

const HOUR_MS: i64 = 3_600_000;

fn has_end(key: &str, ends: &[&str]) -> bool {
    ends.iter().any(|end| key.ends_with(end))
}

pub(super) fn is_figure(key: &str) -> bool {
    has_end(key, &FIGURES)
}

/// Returns whether the key holds a timestamp. JSON gives it in milliseconds, and tables show it in
/// Beijing time.
pub(super) fn is_moment(key: &str) -> bool {
    has_end(key, &["_at_ms", "deadline_ms", "_time_ms", "complete_until_ms", "now_ms"])
}

fn is_code(key: &str, value: &Value) -> bool {
    matches!(key, "status" | "dispute_reason") && CODES.iter().any(|code| value == code)
}

fn is_period(key: &str) -> bool {
    key.ends_with("_period_ms")
}

/// Returns whether tables show a time or a duration where JSON has milliseconds.
pub fn is_time_or_period(key: &str) -> bool {
    is_moment(key) || is_period(key)
}

/// Returns the display title of a value or a list.
pub fn title(key: &str) -> String {
    if let Some(title) = language::chosen().field(key) {
        return title.to_owned();
    }
    let key = match is_time_or_period(key) {
        true => key.trim_end_matches("_ms"),
        false => key,
    };
    key.replace('_', " ")
}

/// Formats a key and its value for an error's metadata.
pub fn line(key: &str, value: &str) -> String {
    let title = title(key);
    let moment = value.parse().ok().filter(|_| is_moment(key)).and_then(beijing);
    match moment {
        Some(moment) => say!("{title}: {moment} Beijing time"),
        None if is_figure(key) => format!("{title}: {}", grouped(&plain(value))),
        None if is_period(key) => {
            format!("{title}: {}", value.parse().map_or_else(|_| plain(value), period))
        }
        None => format!("{title}: {}", plain(value)),
    }
}

/// Formats a value for a table. An unknown value gives an empty string.
pub(super) fn seen(key: &str, value: &Value) -> String {
    match (value.as_i64(), moment(key, value)) {
        (Some(0), _) if is_moment(key) || has_end(key, &NAMES) => String::new(),
        (_, Some(moment)) => moment,
        (Some(ms), _) if is_period(key) => period(ms),
        _ if is_figure(key) => grouped(&text(value)),
        _ if matches!(key, "reason" | "shortage") && HELD_FOR.iter().any(|code| value == code) => {
            let code = text(value);
            language::chosen().field(&code).map_or(code.clone(), |why| format!("{why} {code}"))
        }
        _ if SENTENCE_KEYS.contains(&key) => said(value),
        _ if STATES.contains(&key) || is_code(key, value) => {
            let state = text(value);
            language::chosen().field(&state).map_or(state.clone(), str::to_owned)
        }
        _ => text(value),
    }
}

/// Formats the value in Beijing time, if the key holds a timestamp.
pub fn moment(key: &str, value: &Value) -> Option<String> {
    beijing(value.as_i64().filter(|_| is_moment(key))?)
}

pub(super) fn period(ms: i64) -> String {
    let hours = ms / HOUR_MS;
    match ms % HOUR_MS {
        0 if hours == 1 => language::say("1 hour").into_owned(),
        0 => say!("{hours} hours"),
        _ if ms % 60_000 == 0 => say!("{} min", ms / 60_000),
        _ if ms == 1_000 => language::say("1 second").into_owned(),
        _ if ms % 1_000 == 0 => say!("{} seconds", ms / 1_000),
        _ => say!("{ms} ms"),
    }
}

fn said(value: &Value) -> String {
    match value {
        Value::String(text) => plain(&with_readable_times(&language::say(text))),
        Value::Array(values) => values.iter().map(said).collect::<Vec<String>>().join("; "),
        other => text(other),
    }
}

fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Bool(true) => language::say("yes").into_owned(),
        Value::Bool(false) => language::say("no").into_owned(),
        Value::String(text) => plain(text),
        Value::Array(values) => values.iter().map(text).collect::<Vec<String>>().join(" "),
        other => plain(&other.to_string()),
    }
}

fn beijing(unix_ms: i64) -> Option<String> {
    let form = format_description!("[year]-[month]-[day] [hour]:[minute]:[second]");
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(unix_ms) * 1_000_000).ok()?;
    time.checked_to_offset(BEIJING)?.format(form).ok()
}

/// Splits a number into its sign, its integer part, and its decimals with the point.
fn parts(number: &str) -> Option<(&str, &str, &str)> {
    let (sign, digits) = number.split_at(usize::from(number.starts_with('-')));
    let (whole, decimals) = digits.split_at(digits.find('.').unwrap_or(digits.len()));
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
    let is_good = is_number(whole) && (decimals.is_empty() || is_number(&decimals[1..]));
    is_good.then_some((sign, whole, decimals))
}

pub(super) fn is_number(text: &str) -> bool {
    parts(text).is_some()
}

/// Adds thousands separators to a number. Any other text is returned unchanged.
pub fn grouped(number: &str) -> String {
    let Some((sign, whole, decimals)) = parts(number) else { return number.to_owned() };
    let mut told = sign.to_owned();
    for (at, digit) in whole.chars().enumerate() {
        if at > 0 && (whole.len() - at).is_multiple_of(3) {
            told.push(',');
        }
        told.push(digit);
    }
    told + decimals
}

/// Escapes a multi-line text and adds a prefix to every line after the first, so that those lines
/// cannot be mistaken for this program's own output.
pub fn lines(text: &str) -> String {
    text.lines().map(visible).collect::<Vec<String>>().join("\n  | ")
}

/// Escapes invisible characters but keeps line breaks.
pub fn visible_lines(text: &str) -> String {
    text.split('\n').map(visible).collect::<Vec<String>>().join("\n")
}

/// Shortens a hash to its first 16 digits for a list. JSON has the full hash.
pub(super) fn short(text: String) -> String {
    if text.len() == 64 && text.bytes().all(|b| b.is_ascii_hexdigit()) {
        format!("{}…", &text[..16])
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_grouped_and_names_are_not() {
        let cases = [
            ("amount_yuan", Value::from("817218117.95"), "817,218,117.95"),
            ("net_yuan", Value::from("-1234.50"), "-1,234.50"),
            ("quantity_tco2e", Value::from("1234567"), "1,234,567"),
            ("trade_count", Value::from(5_200_000), "5,200,000"),
            ("account_id", Value::from(3_800_000), "3800000"),
            ("trade_number", Value::from(1_234_567), "1234567"),
            ("log_index", Value::from(1_234_567), "1234567"),
            ("year", Value::from(2021), "2021"),
            ("document", Value::from("1234567"), "1234567"),
            ("amount_yuan", Value::from(""), ""),
        ];
        for (key, value, expected) in cases {
            assert_eq!(seen(key, &value), expected, "{key}");
        }
        for odd in ["", "-", ".", "1.", ".5", "1.2.3", "1e9", "12a4"] {
            assert_eq!(grouped(odd), odd);
        }
    }

    #[test]
    fn what_is_none_is_empty_and_not_0() {
        for key in ["corrects_emissions_id", "seller_account", "province", "decided_at_ms"] {
            assert_eq!(seen(key, &Value::from(0)), "", "{key}");
        }
        assert_eq!(seen("held_count", &Value::from(0)), "0");
        assert_eq!(seen("claim_yuan", &Value::Null), "");
    }

    #[test]
    fn moments_are_beijing_time() {
        assert_eq!(
            seen("traded_at_ms", &Value::from(1_639_618_200_123_i64)),
            "2021-12-16 09:30:00"
        );
        assert_eq!(title("traded_at_ms"), "traded at");
        assert_eq!(seen("elapsed_ms", &Value::from(7)), "7");
        let told = line("topup_deadline_ms", "1639618200000");
        assert_eq!(told, "topup deadline: 2021-12-16 09:30:00 Beijing time");
    }

    #[test]
    fn text_of_others_stays_where_it_is_put() {
        let cases = [
            ("Firm\x1b[2J\x1b[31m", "Firm\\u{1b}[2J\\u{1b}[31m"),
            ("a\r\nerror: b", "a\\r\\nerror: b"),
            ("a\u{9b}31m", "a\\u{9b}31m"),
            ("gpj.\u{202e}exe", "gpj.\\u{202e}exe"),
            ("Firm      1,000,000", "Firm 1,000,000"),
            ("浙江\u{3000}\u{3000}电力", "浙江 电力"),
            ("浙江示例电力有限公司", "浙江示例电力有限公司"),
        ];
        for (text, expected) in cases {
            assert_eq!(plain(text), expected);
        }
        assert_eq!(lines("line 1\n  ^ here\x1b"), "line 1\n  |   ^ here\\u{1b}");
    }

    #[test]
    fn periods_have_their_unit_and_held_trades_their_reason_in_words() {
        let period = |ms: i64| seen("cure_period_ms", &Value::from(ms));
        assert_eq!([period(259_200_000), period(1_500)], ["72 hours", "1500 ms"]);
        assert_eq!([period(1_000), period(90_000)], ["1 second", "90 seconds"]);
        assert_eq!(title("cure_period_ms"), "cure period");
        assert_eq!(seen("reason", &Value::from("CASH_SHORT")), "CASH_SHORT");
        language::reading(language::Language::Zh, || {
            assert_eq!(period(259_200_000), "72 小时");
            assert_eq!(seen("reason", &Value::from("CASH_SHORT")), "资金不足 CASH_SHORT");
            assert_eq!(seen("reason", &Value::from("GOODS_SHORT")), "配额不足 GOODS_SHORT");
        });
    }
}
