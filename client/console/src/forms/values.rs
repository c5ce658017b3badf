//! Converts what a person typed to a command's argument, and formats an argument for the review.

use registry_client::amount::{format_fen, parse_fen};
use registry_command_context::duration::Period;
use registry_presentation::language::{self, say};
use registry_presentation::output::{grouped, period};
use registry_support::date::Day;
use registry_support::text::narrow;

use super::catalogue::Unit;
use super::fields::Kind;

/// The value of a switch that is on.
pub(super) const ON: &str = "on";

/// Returns the arguments for a typed text, or why the text is invalid. An empty text gives none.
pub(super) fn arguments(kind: Kind, unit: Unit, typed: &str) -> Result<Vec<String>, String> {
    let typed = typed.trim();
    let narrowed: String = typed.chars().map(narrow).collect();
    let value = match kind {
        _ if typed.is_empty() => return Ok(Vec::new()),
        Kind::Switch if typed != ON => return Ok(Vec::new()),
        Kind::List => {
            let items = typed.split([',', '，', '、']).map(str::trim);
            return Ok(items.filter(|item| !item.is_empty()).map(str::to_owned).collect());
        }
        Kind::Whole => {
            let digits = without_separators(&narrowed).filter(|text| !text.contains('.'));
            let number = digits.and_then(|digits| digits.parse::<u64>().ok());
            let number = number.ok_or("enter a whole number, such as 1500")?;
            number.to_string()
        }
        Kind::Decimal => {
            let number = narrowed.replace('。', ".");
            let number =
                number.strip_suffix('%').filter(|_| unit == Unit::PerCent).unwrap_or(&number);
            let hundredths =
                without_separators(number.trim()).and_then(|text| parse_fen(&text).ok());
            let hundredths =
                hundredths.ok_or("enter a number with at most two decimals, such as 41.62")?;
            if unit == Unit::PerCent { hundredths.to_string() } else { format_fen(hundredths) }
        }
        Kind::Date => typed.parse::<Day>().map_err(|error| error.to_string())?.into(),
        Kind::Duration => typed.parse::<Period>().map(|_| narrowed)?,
        Kind::Text | Kind::Account | Kind::Switch | Kind::File | Kind::Files => typed.to_owned(),
    };
    Ok(vec![value])
}

/// Removes thousands separators. A comma counts as one only before exactly three digits, so `7,5`
/// is refused instead of being read as 75.
fn without_separators(number: &str) -> Option<String> {
    let (whole, fraction) = number.split_at(number.find('.').unwrap_or(number.len()));
    let groups: Vec<&str> = whole.split(',').collect();
    let (first, rest) = groups.split_first()?;
    let is_digits =
        |group: &str| !group.is_empty() && group.bytes().all(|byte| byte.is_ascii_digit());
    let leads = rest.is_empty() || (first.len() <= 3 && !first.starts_with('0'));
    let follow = rest.iter().all(|group| group.len() == 3 && is_digits(group));
    (is_digits(first) && leads && follow).then(|| groups.concat() + fraction)
}

/// Formats an argument with its unit, in the user's language.
pub(super) fn shown(kind: Kind, unit: Unit, value: &str) -> String {
    let figure = grouped(value);
    match (kind, unit) {
        (Kind::Switch, _) => say("yes").into_owned(),
        (Kind::Duration, _) => value.parse().map_or(figure, |of: Period| period(of.ms())),
        (_, Unit::None) => value.to_owned(),
        (_, Unit::PerCent) => value.parse().map_or(figure, |points| format_fen(points) + "%"),
        (_, unit) => format!("{figure} {}", super::wording::unit(unit)),
    }
}

/// Repeats an amount of money in Chinese capitals, in brackets, for a user who reads Chinese.
pub(super) fn in_capitals(unit: Unit, arguments: &[String]) -> Option<String> {
    let is_wanted = unit == Unit::Yuan && language::chosen() == language::Language::Zh;
    let fen = parse_fen(arguments.first().filter(|_| is_wanted)?).ok()?;
    Some(format!("（{}）", super::capitals::of_fen(fen.try_into().ok()?)))
}

/// Names a sector in the user's language.
pub(super) fn sector(value: &str) -> String {
    let name = format!("SECTOR_{}", value.to_uppercase());
    language::chosen().field(&name).unwrap_or(value).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_as_people_type_them() {
        let rows = [
            (Kind::Whole, Unit::Tonnes, "1,500", "1500"),
            (Kind::Whole, Unit::Tonnes, " １５００ ", "1500"),
            (Kind::Decimal, Unit::Yuan, "1，200.5", "1200.50"),
            (Kind::Decimal, Unit::YuanPerTonne, "41。62", "41.62"),
            (Kind::Decimal, Unit::PerCent, "50", "5000"),
            (Kind::Decimal, Unit::PerCent, "62.5 %", "6250"),
            (Kind::Duration, Unit::None, "３d", "3d"),
        ];
        for (kind, unit, typed, argument) in rows {
            assert_eq!(arguments(kind, unit, typed), Ok(vec![argument.to_owned()]), "{typed}");
        }
    }

    #[test]
    fn an_ambiguous_number_is_refused() {
        for typed in ["7,5", "1.500", "0,500", "1,5000", "-3", "+3", "1e3", "85万", "1 500", "5%"]
        {
            assert!(arguments(Kind::Whole, Unit::Tonnes, typed).is_err(), "{typed}");
            assert!(arguments(Kind::Decimal, Unit::Yuan, typed).is_err(), "{typed}");
        }
        assert!(arguments(Kind::Whole, Unit::Tonnes, "1.5").is_err());
    }

    #[test]
    fn a_review_shows_days_and_per_cent() {
        assert_eq!(shown(Kind::Decimal, Unit::PerCent, "6250"), "62.50%");
        assert_eq!(shown(Kind::Duration, Unit::None, "3d"), "3 days");
        assert_eq!(shown(Kind::Whole, Unit::Tonnes, "1500"), "1,500 t");
    }
}
