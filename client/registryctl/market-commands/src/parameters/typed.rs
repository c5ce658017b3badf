//! Converts a parameter value that the user entered to the format that nodes accept. Only
//! unambiguous input is rewritten. Other input is sent as it is, and the node's rejection states
//! the correct format.

use registry_support::date::Day;
use registry_support::text::narrow;

use super::view::Form;

/// The range separators that are accepted in addition to a hyphen.
const UNTIL: [char; 5] = ['~', '〜', '–', '—', '至'];

/// Returns the value in the format that nodes accept. `year` is the value of `--year`, or 0 without
/// that flag.
pub(crate) fn value(form: Form, typed: &str, year: u32) -> String {
    let text: String = typed.chars().map(narrow).collect();
    let text = text.trim().to_ascii_lowercase();
    let certain = match form {
        Form::Percent => Some(without_unit(&text, &["%"]).replace('。', ".")),
        Form::Tonnes => tonnes(without_unit(&text, &["tco2e", "t", "吨"])),
        Form::Day => text.parse::<Day>().ok().map(String::from),
        Form::Vintages => ends(&text, "-", |year| Some(without_unit(year, &["年"]).to_owned())),
        Form::Hours => list(&text, |hours| ends(hours, "-", |time| two_and_two(time, ':'))),
        Form::Days | Form::List if text == "无" => Some("none".to_owned()),
        Form::Days => list(&text, |days| ends(days, "..", |day| day_of(day, year))),
        Form::Switch => match text.as_str() {
            "开" | "开启" => Some("on".to_owned()),
            "关" | "关闭" => Some("off".to_owned()),
            _ => None,
        },
        Form::Minutes => Some(without_unit(&text, &["minutes", "min", "分钟"]).to_owned()),
        Form::List => list(&text, |item| Some(without_unit(item.trim(), &["%"]).to_owned())),
        Form::Whole | Form::Unknown => None,
    };
    certain.unwrap_or(text)
}

fn without_unit<'a>(text: &'a str, units: &[&str]) -> &'a str {
    units.iter().find_map(|unit| text.strip_suffix(unit)).unwrap_or(text).trim_end()
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Parses a quantity. A comma or space is a thousands separator only before exactly three digits,
/// so `7,5` is not read as 75.
fn tonnes(text: &str) -> Option<String> {
    if let Some(myriads) = text.strip_suffix('万') {
        return tonnes(myriads.trim_end()).filter(|_| !myriads.contains('万')).map(|n| n + "0000");
    }
    let groups: Vec<&str> = text.split([',', ' ']).collect();
    let (first, rest) = groups.split_first()?;
    let leads = rest.is_empty() || (first.len() <= 3 && !first.starts_with('0'));
    let follow = rest.iter().all(|group| group.len() == 3 && is_digits(group));
    (is_digits(first) && leads && follow).then(|| groups.concat())
}

fn list(text: &str, item: impl Fn(&str) -> Option<String>) -> Option<String> {
    let items: Option<Vec<String>> = text.split([',', '、', ';']).map(item).collect();
    Some(items?.join(","))
}

/// Normalizes a range, or a single value, by applying `end` to each bound.
fn ends(text: &str, between: &str, end: impl Fn(&str) -> Option<String>) -> Option<String> {
    let text = text.replace(UNTIL, between);
    let ends: Option<Vec<String>> = text.split(between).map(|one| end(one.trim())).collect();
    Some(ends?.join(between))
}

fn two_and_two(text: &str, between: char) -> Option<String> {
    let (first, second) = text.split_once(between)?;
    // 9:3 is ambiguous: it could be 09:03 or 09:30.
    let is_certain = between != ':' || second.len() == 2;
    (is_digits(first) && is_digits(second) && is_certain)
        .then(|| format!("{first:0>2}{between}{second:0>2}"))
}

/// Normalizes a day to `MM-DD`. Accepts a month and day, such as 1月3日, or a full date in `year`.
fn day_of(text: &str, year: u32) -> Option<String> {
    if let Ok(day) = text.parse::<Day>() {
        return day.strip_prefix(&format!("{year}-")).map(str::to_owned);
    }
    two_and_two(&without_unit(text, &["日", "号"]).replace('月', "-"), '-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_can_mean_one_thing_is_written_as_nodes_read_it() {
        let rows = [
            (Form::Percent, "7.5", "7.5"),
            (Form::Percent, " 7.5 % ", "7.5"),
            (Form::Percent, "７．５％", "7.5"),
            (Form::Percent, "7。5%", "7.5"),
            (Form::Tonnes, "100,000", "100000"),
            (Form::Tonnes, "１００，０００吨", "100000"),
            (Form::Tonnes, "1 000 000 t", "1000000"),
            (Form::Tonnes, "10万吨", "100000"),
            (Form::Tonnes, "0", "0"),
            (Form::Day, "2026年12月31日", "2026-12-31"),
            (Form::Day, "20261231", "2026-12-31"),
            (Form::Vintages, "2019 – 2026", "2019-2026"),
            (Form::Vintages, "2019年至2026年", "2019-2026"),
            (Form::Vintages, "2025", "2025"),
            (Form::Hours, "9：30～11：30、 13:00 - 15:00", "09:30-11:30,13:00-15:00"),
            (Form::Days, "01-01..01-03, 4-6", "01-01..01-03,04-06"),
            (Form::Days, "1月1日至1月3日，2026/4/6", "01-01..01-03,04-06"),
            (Form::Days, "None", "none"),
            (Form::Days, "无", "none"),
            (Form::Switch, "OFF", "off"),
            (Form::Switch, "开", "on"),
            (Form::Minutes, "120 分钟", "120"),
            (Form::List, "Reserve、 fees", "reserve,fees"),
            (Form::List, "2024=40%，2025=60%", "2024=40,2025=60"),
        ];
        for (form, typed, expected) in rows {
            assert_eq!(value(form, typed, 2026), expected, "{typed}");
        }
    }

    #[test]
    fn what_may_mean_another_thing_is_left_for_the_node_to_refuse() {
        let rows = [
            (Form::Percent, "7,5"),
            (Form::Percent, "7 5"),
            (Form::Tonnes, "100,00"),
            (Form::Tonnes, "0,500"),
            (Form::Tonnes, "100.000"),
            (Form::Tonnes, "1.5万"),
            (Form::Tonnes, "5%"),
            (Form::Day, "01/02/2026"),
            (Form::Hours, "9:3-11:30"),
            (Form::Days, "2025-01-01"),
            (Form::Days, "1/2"),
            (Form::Switch, "1"),
        ];
        for (form, typed) in rows {
            assert_eq!(value(form, typed, 2026), typed);
        }
    }
}
