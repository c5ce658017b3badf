//! Decimal numbers for emissions, output and factors.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, Mul, Sub};

use rust_decimal::prelude::ToPrimitive as _;
use rust_decimal::{Decimal, RoundingStrategy};

use super::messages;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Quantity;

/// The decimals of a figure that is parsed or stored.
const DECIMALS: u32 = 6;
/// The digits before the decimal point of a figure that is parsed.
const WHOLE_DIGITS: usize = 10;

/// A decimal number with 28 significant digits. It uses no floating point, so every node computes
/// the same result.
///
/// Its operators saturate. Inputs are limited to ten whole digits, so that real plants never come
/// near that bound.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Figure(Decimal);

impl Figure {
    pub const ZERO: Self = Self(Decimal::ZERO);
    pub const ONE: Self = Self(Decimal::ONE);

    /// Returns `digits` divided by ten to the power of `decimals`, such as 0.7902 for `(7_902, 4)`.
    #[must_use]
    pub const fn new(digits: u32, decimals: u32) -> Self {
        Self(Decimal::from_parts(digits, 0, 0, false, decimals))
    }

    pub(crate) fn count(items: usize) -> Self {
        Self(items.into())
    }

    /// Parses digits with an optional decimal point. An empty text is 0.
    ///
    /// # Errors
    /// Rejects a sign, an exponent, more than ten whole digits and more than six decimals.
    pub fn parse(text: &str, field: &str) -> Result<Self, Rejection> {
        if text.is_empty() {
            return Ok(Self::ZERO);
        }
        let refuse = |reason, message| Err(Rejection::new(reason, field, message));
        let (whole, part) = text.split_once('.').unwrap_or((text, "0"));
        let is_digits = |it: &str| !it.is_empty() && it.bytes().all(|byte| byte.is_ascii_digit());
        if !is_digits(whole) || !is_digits(part) {
            return refuse(Reason::NotADecimal, messages::not_a_figure(field));
        }
        let (whole, part) = (whole.trim_start_matches('0'), part.trim_end_matches('0'));
        if whole.len() > WHOLE_DIGITS {
            return refuse(Reason::OutOfRange, messages::figure_too_large(field));
        }
        if part.len() > DECIMALS as usize {
            return refuse(Reason::TooManyDecimals, messages::too_many_decimals(field));
        }
        let millionths = format!("{whole}{part:0<6}").parse().unwrap_or_default();
        Ok(Self(Decimal::new(millionths, DECIMALS)))
    }

    /// Returns the quotient, or `None` if `divisor` is 0.
    #[must_use]
    pub fn divided_by(self, divisor: Self) -> Option<Self> {
        self.0.checked_div(divisor.0).map(Self)
    }

    /// Rounds half up to at most six `decimals`. The result can be stored without loss.
    #[must_use]
    pub fn rounded(self, decimals: u32) -> Self {
        let rounded =
            self.0.round_dp_with_strategy(decimals, RoundingStrategy::MidpointAwayFromZero);
        Self(Decimal::new(Self(rounded).millionths(), DECIMALS))
    }

    /// Rounds half up to whole tonnes.
    #[must_use]
    pub fn tonnes(self) -> Quantity {
        self.rounded(0).tonnes_rounded_down()
    }

    #[must_use]
    pub fn tonnes_rounded_down(self) -> Quantity {
        Quantity(saturated(self.0.floor()))
    }

    /// Returns the square root of a figure that is not negative, with three decimals.
    pub(super) fn square_root(self) -> Self {
        let millionths = (self * Self::new(1_000_000, 0)).0.trunc().to_u128().unwrap_or_default();
        Self(Decimal::new(i64::try_from(millionths.isqrt()).unwrap_or(i64::MAX), 3))
    }

    fn millionths(self) -> i64 {
        saturated((self * Self::new(1_000_000, 0)).0.trunc())
    }
}

fn saturated(whole: Decimal) -> i64 {
    whole.to_i64().unwrap_or(if whole.is_sign_negative() { i64::MIN } else { i64::MAX })
}

impl From<Quantity> for Figure {
    fn from(tonnes: Quantity) -> Self {
        Self(tonnes.0.into())
    }
}

impl Add for Figure {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

impl Sub for Figure {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }
}

impl Mul for Figure {
    type Output = Self;

    fn mul(self, other: Self) -> Self {
        Self(self.0.saturating_mul(other.0))
    }
}

impl Sum for Figure {
    fn sum<I: Iterator<Item = Self>>(figures: I) -> Self {
        figures.fold(Self::ZERO, Add::add)
    }
}

/// Writes the figure without trailing zeros.
impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.normalize().fmt(f)
    }
}

/// A figure is stored as a whole number of millionths. Only parsed and rounded figures are stored.
impl Stored for Figure {
    fn write(&self, writer: &mut Writer) {
        self.millionths().write(writer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self(Decimal::new(i64::read(reader)?, DECIMALS)))
    }
}
