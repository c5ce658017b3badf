//! Normalizes numbers, as people and spreadsheets write them, to digits and a decimal point.
//!
//! Text that is not a number is passed through, so that the caller can report which values it
//! accepts.

use crate::characters::typed;
use crate::fault::Problem;

/// Number of significant digits that a spreadsheet preserves.
const KEPT_DIGITS: usize = 15;

/// The meaning of a comma inside a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Commas {
    BetweenThousands,
    /// A decimal separator, as in files whose cells are separated by semicolons.
    BeforeDecimals,
}

pub(crate) fn whole(cell: &str, commas: Commas, to: &mut String) -> Result<(), Problem> {
    if cell.bytes().all(|byte| byte.is_ascii_digit()) {
        to.push_str(cell);
        return Ok(());
    }
    let (number, decimals) = parts(cell, commas)?;
    to.push_str(&number);
    if !decimals.bytes().all(|byte| byte == b'0') {
        to.push('.');
        to.push_str(&decimals);
    }
    Ok(())
}

pub(crate) fn yuan(cell: &str, commas: Commas, to: &mut String) -> Result<(), Problem> {
    let point = cell.find('.').unwrap_or(cell.len());
    let is_plain = cell.bytes().enumerate().all(|(at, byte)| byte.is_ascii_digit() || at == point);
    if is_plain && cell.len() <= point + 3 {
        to.push_str(cell);
        return Ok(());
    }
    let (number, decimals) = parts(cell, commas)?;
    to.push_str(&number);
    if !decimals.is_empty() {
        let fen = decimals.len().min(2);
        let (kept, rest) = decimals.split_at_checked(fen).unwrap_or((&decimals, ""));
        to.push('.');
        to.push_str(kept);
        to.push_str(rest.trim_end_matches('0'));
    }
    Ok(())
}

/// Appends a number with any decimals, without trailing zeros.
///
/// Figures such as 23.076 often have three decimals, so the point is ambiguous only in a file that
/// may use decimal commas, or before three zeros, as in 600.000.
pub(crate) fn figure(cell: &str, commas: Commas, to: &mut String) -> Result<(), Problem> {
    let (number, decimals) = match parts(cell, commas) {
        Err(Problem::PointOrThousands)
            if commas == Commas::BetweenThousands && !typed(cell).ends_with(".000") =>
        {
            parts(&format!("{}0", typed(cell)), commas)?
        }
        split => split?,
    };
    to.push_str(&number);
    let decimals = decimals.trim_end_matches('0');
    if !decimals.is_empty() {
        to.push('.');
        to.push_str(decimals);
    }
    Ok(())
}

/// Multiplies a normalized number by ten to the power `shift`. Returns `None` for any other text.
pub(crate) fn shifted(number: &str, shift: i32) -> Option<String> {
    let (sign, number) = number.split_at(usize::from(number.starts_with('-')));
    let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
    let zeros = "0".repeat(shift.unsigned_abs() as usize);
    let digits = format!("{zeros}{whole}{decimals}{zeros}");
    if whole.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let point = (zeros.len() + whole.len()).checked_add_signed(shift as isize)?;
    let (whole, decimals) = digits.split_at(point);
    let (whole, decimals) = (whole.trim_start_matches('0'), decimals.trim_end_matches('0'));
    let point = if decimals.is_empty() { "" } else { "." };
    Some(format!("{sign}{whole:0>1}{point}{decimals}"))
}

/// Splits a number into the parts before and after the decimal point.
fn parts(cell: &str, commas: Commas) -> Result<(String, String), Problem> {
    let text = typed(cell);
    if is_exponent(&text) {
        return Err(Problem::Exponent);
    }
    let (number, decimals) = text.split_once('.').unwrap_or((&text, ""));
    let number = match number.contains(',') {
        true => joined(number, commas)?,
        false => number.to_owned(),
    };
    let digits = number.trim_start_matches('-');
    let may_be_thousands = decimals.len() == 3
        && (1..=3).contains(&digits.len())
        && !digits.starts_with('0')
        && digits.chars().chain(decimals.chars()).all(|c| c.is_ascii_digit());
    match may_be_thousands {
        true => Err(Problem::PointOrThousands),
        false => Ok((number, decimals.to_owned())),
    }
}

/// Removes the thousands separators from a number such as `1,234,567`.
fn joined(number: &str, commas: Commas) -> Result<String, Problem> {
    let digits = number.trim_start_matches('-');
    if !digits.chars().all(|c| c.is_ascii_digit() || c == ',') {
        return Ok(number.to_owned());
    }
    let mut groups = digits.split(',');
    let first = groups.next().unwrap_or_default();
    // A leading zero, as in 0,500, rules out a thousands separator.
    let are_thousands = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && groups.all(|group| group.len() == 3);
    match are_thousands && commas == Commas::BetweenThousands {
        true => Ok(number.replace(',', "")),
        false => Err(Problem::DecimalComma),
    }
}

/// Returns whether the text is in scientific notation, such as `1.2E+6` or `1e9`.
pub(crate) fn is_exponent(text: &str) -> bool {
    let Some((number, power)) = text.split_once(['e', 'E']) else { return false };
    let power = power.strip_prefix(['+', '-']).unwrap_or(power);
    let are_digits =
        |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    are_digits(power) && are_digits(&number.trim_start_matches('-').replacen('.', "", 1))
}

/// Returns whether an identifier looks as if a spreadsheet rounded it: all digits after the 15th
/// are zeros.
#[must_use]
pub fn looks_rounded(code: &str) -> bool {
    let is_number = code.bytes().all(|byte| byte.is_ascii_digit());
    let lost = code.get(KEPT_DIGITS..).unwrap_or_default();
    is_number && !lost.is_empty() && lost.bytes().all(|byte| byte == b'0')
}

/// Formats a workbook's numeric cell. A value with floating-point noise, such as
/// 1832.6000000000001, is rounded as the spreadsheet displays it.
pub(crate) fn of_cell(value: f64) -> String {
    if value.abs() >= 1e15 {
        // Digits after the 15th may have been lost.
        return format!("{value:E}").replace('E', "E+");
    }
    let exact = value.to_string();
    let decimals = exact.split_once('.').map_or(0, |(_, decimals)| decimals.len());
    if decimals <= 2 || exact.len() <= KEPT_DIGITS {
        return exact;
    }
    let whole_digits = exact.trim_start_matches('-').find('.').unwrap_or_default();
    let shown = format!("{value:.*}", KEPT_DIGITS.saturating_sub(whole_digits));
    shown.trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    type Spell = fn(&str, Commas, &mut String) -> Result<(), Problem>;

    fn spelled(spell: Spell, cell: &str) -> Result<String, Problem> {
        let mut text = String::new();
        spell(cell, Commas::BetweenThousands, &mut text).map(|()| text)
    }

    #[test]
    fn certain_numbers_are_brought_to_one_form() {
        let cases: [(Spell, &str, &str); 16] = [
            (whole, "1200", "1200"),
            (whole, "1200.0", "1200"),
            (whole, "1200.000", "1200"),
            (whole, "1,234,567", "1234567"),
            (whole, " １２００\u{3000}", "1200"),
            (whole, "1，200", "1200"),
            (whole, "0.5", "0.5"),
            (whole, "-7", "-7"),
            (whole, "", ""),
            (whole, "about 5", "about 5"),
            (yuan, "43.65", "43.65"),
            (yuan, "54.2", "54.2"),
            (yuan, "21,825.00", "21825.00"),
            (yuan, "43.6500", "43.65"),
            (yuan, "43.6540", "43.654"),
            (yuan, "0.125", "0.125"),
        ];
        for (spell, cell, expected) in cases {
            assert_eq!(spelled(spell, cell).expect(cell), expected, "{cell:?}");
        }
    }

    #[test]
    fn a_figure_keeps_three_decimals_unless_they_may_be_thousands() {
        for (cell, expected) in [("23.076", "23.076"), ("1,200.50", "1200.5"), ("600.0", "600")] {
            assert_eq!(spelled(figure, cell).expect(cell), expected);
        }
        assert!(matches!(spelled(figure, "600.000"), Err(Problem::PointOrThousands)));
        let told = figure("23.076", Commas::BeforeDecimals, &mut String::new());
        assert!(matches!(told, Err(Problem::PointOrThousands)), "{told:?}");
    }

    #[test]
    fn numbers_that_can_mean_two_things_are_refused() {
        for cell in [
            "21825,00",
            "12,5",
            "1,23",
            "1,2345",
            "1234,567",
            ",5",
            "0,500",
            "-0,500",
            "０，５００",
            "012,500",
        ] {
            assert!(matches!(spelled(yuan, cell), Err(Problem::DecimalComma)), "{cell}");
        }
        for cell in ["1.200", "43.650", "-120.000"] {
            assert!(matches!(spelled(whole, cell), Err(Problem::PointOrThousands)), "{cell}");
            assert!(matches!(spelled(yuan, cell), Err(Problem::PointOrThousands)), "{cell}");
        }
        for cell in ["1e9", "1.2E+6", "9.13301E+17", "5E-3"] {
            assert!(matches!(spelled(whole, cell), Err(Problem::Exponent)), "{cell}");
        }
        let told = whole("1,200", Commas::BeforeDecimals, &mut String::new());
        assert!(matches!(told, Err(Problem::DecimalComma)), "{told:?}");
    }

    #[test]
    fn cells_of_workbooks_have_the_digits_that_are_shown() {
        let cases = [
            (1200.0, "1200"),
            (43.65, "43.65"),
            (0.1 + 0.2, "0.3"),
            (1_832.600_000_000_000_1, "1832.6"),
            (12_345_678_901_234.56, "12345678901234.56"),
            (-5.5, "-5.5"),
        ];
        for (value, expected) in cases {
            assert_eq!(of_cell(value), expected);
        }
        assert!(is_exponent(&of_cell(911_101_108_000_006_000.0)));
    }

    #[test]
    fn rounded_identifiers_end_in_zeros_behind_the_fifteenth_digit() {
        for code in ["911101108000006000", "1234567890123450"] {
            assert!(looks_rounded(code), "{code}");
        }
        for code in ["914403001922038216", "91330100799655058B", "123456789012000", ""] {
            assert!(!looks_rounded(code), "{code}");
        }
    }
}
