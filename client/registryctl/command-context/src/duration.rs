//! Durations on the command line. Each duration has a flag that takes a unit, such as
//! `--cure-period 3d`, and an older flag that takes milliseconds, such as `--cure-period-ms`.

use std::str::FromStr;

use registry_presentation::say;
use registry_presentation::warnings;
use registry_support::text::narrow;

const SECOND_MS: i64 = 1_000;
const MINUTE_MS: i64 = 60 * SECOND_MS;
const HOUR_MS: i64 = 60 * MINUTE_MS;
const DAY_MS: i64 = 24 * HOUR_MS;

/// The length of each unit in milliseconds, and its spellings.
const UNITS: [(i64, &[&str]); 5] = [
    (DAY_MS, &["d", "day", "days", "天"]),
    (HOUR_MS, &["h", "hour", "hours", "小时"]),
    (MINUTE_MS, &["m", "min", "minute", "minutes", "分钟"]),
    (SECOND_MS, &["s", "second", "seconds", "秒"]),
    (1, &["ms", "毫秒"]),
];

/// A duration that was given with a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    ms: i64,
    /// Whether the unit was `m`, which a user may mistake for months.
    may_mean_months: bool,
}

impl FromStr for Period {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let typed = text.chars().map(narrow).collect::<String>().to_ascii_lowercase();
        let typed = typed.trim();
        let unit = typed.trim_start_matches(|letter: char| letter.is_ascii_digit());
        let (number, unit) = (&typed[..typed.len() - unit.len()], unit.trim_start());
        let length = UNITS.iter().find(|(_, spellings)| spellings.contains(&unit));
        let ms = length.and_then(|(length, _)| number.parse::<i64>().ok()?.checked_mul(*length));
        let ms = ms.ok_or_else(|| {
            "give a whole number and a unit, such as 3d, 12h, 30min, 10s or 500ms".to_owned()
        })?;
        Ok(Self { ms, may_mean_months: unit == "m" })
    }
}

impl Period {
    pub fn ms(self) -> i64 {
        self.ms
    }
}

/// Parses a duration for a request field in which 0 selects the default. A user who types `0d` does
/// not mean that default, so zero is rejected.
pub fn positive(text: &str) -> Result<Period, String> {
    let period: Period = text.parse()?;
    match period.ms {
        0 => {
            Err("the duration must be longer than zero; omit the option to get the default"
                .to_owned())
        }
        _ => Ok(period),
    }
}

/// A pair of flags for one duration.
#[derive(Clone, Copy, Debug)]
pub struct DurationFlag {
    /// The flag that takes a unit. The flag for milliseconds has the same name, followed by `-ms`.
    name: &'static str,
    /// A shorter duration probably has the wrong unit. For example, three days in seconds are
    /// 259200, which is about four minutes when it is read as milliseconds.
    plausible_from_ms: i64,
    /// A typical value, for the warning.
    example: &'static str,
}

pub const CURE_PERIOD: DurationFlag = DurationFlag::new("--cure-period", HOUR_MS, "3d");
pub const TIME_TO_LIVE: DurationFlag = DurationFlag::new("--time-to-live", HOUR_MS, "2d");
pub const GRACE: DurationFlag = DurationFlag::new("--grace", HOUR_MS, "2d");
pub const VALID_FOR: DurationFlag = DurationFlag::new("--valid-for", DAY_MS, "90d");
pub const TOPUP_WINDOW: DurationFlag = DurationFlag::new("--topup-window", 15 * MINUTE_MS, "2h");
pub const OTHER_TIMEOUT: DurationFlag = DurationFlag::new("--other-timeout", 100, "10s");
pub const PAUSE: DurationFlag = DurationFlag::new("--pause", 100, "5s");

impl DurationFlag {
    const fn new(name: &'static str, plausible_from_ms: i64, example: &'static str) -> Self {
        Self { name, plausible_from_ms, example }
    }

    /// Returns the duration in milliseconds from the flag that the user gave. Warns if the value
    /// probably has the wrong unit.
    pub fn ms(self, with_unit: Option<Period>, plain_ms: i64) -> i64 {
        if let Some(warning) = self.warning(with_unit, plain_ms) {
            warnings::warn(warning);
        }
        with_unit.map_or(plain_ms, Period::ms)
    }

    fn warning(self, with_unit: Option<Period>, plain_ms: i64) -> Option<String> {
        let Self { name, example, .. } = self;
        let is_short = |ms| (1..self.plausible_from_ms).contains(&ms);
        match with_unit {
            Some(period) if period.may_mean_months && is_short(period.ms) => Some(say!(
                "warning: the unit m in {name} means minutes, not months; give longer periods in \
                 days, such as 30d"
            )),
            None if is_short(plain_ms) => Some(say!(
                "warning: {name}-ms counts milliseconds, so {plain_ms} is unusually short; to use \
                 another unit, write for example {name} {example}"
            )),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_needs_a_whole_number_and_a_unit() {
        let rows = [
            ("3d", 259_200_000),
            (" ３ Days ", 259_200_000),
            ("3天", 259_200_000),
            ("2h", 7_200_000),
            ("30m", 1_800_000),
            ("30min", 1_800_000),
            ("10s", 10_000),
            ("500ms", 500),
            ("0d", 0),
        ];
        for (text, ms) in rows {
            assert_eq!(text.parse().map(Period::ms), Ok(ms), "{text}");
        }
        for text in ["3", "", "d", "-3d", "1.5d", "3w", "1d2h", "3个月", "999999999999999d"] {
            assert!(text.parse::<Period>().expect_err(text).contains("such as 3d"), "{text}");
        }
        assert!(positive("0d").is_err() && positive("1s").is_ok());
    }

    #[test]
    fn a_value_that_probably_has_the_wrong_unit_gets_a_warning() {
        for ms in [3, 72, 259_200] {
            let warning = CURE_PERIOD.warning(None, ms).expect("a warning");
            assert!(warning.contains("--cure-period 3d"), "{warning}");
        }
        for ms in [-1, 0, 259_200_000] {
            assert_eq!(CURE_PERIOD.warning(None, ms), None);
        }
        let with_unit = |text: &str| CURE_PERIOD.warning(text.parse().ok(), 0);
        assert!(with_unit("1m").is_some_and(|warning| warning.contains("not months")));
        assert_eq!((with_unit("1min"), with_unit("3d")), (None, None));
        assert_eq!(CURE_PERIOD.ms("3d".parse().ok(), 0), CURE_PERIOD.ms(None, 259_200_000));
    }
}
