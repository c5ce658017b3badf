//! Values one loan in whole fen. Every rounding is towards less security for the bank.

use crate::controls::effect::is_low_claim;

use anyhow::{Context as _, Result};
use registry_client::amount::parse_fen;
use registry_client::proto::{LatestMarginPrice, Pledge, PledgeStatus, PledgeValue};

/// 100 per cent, in basis points.
const WHOLE_BP: i64 = 10_000;
pub(super) const TOO_LARGE: &str = "an amount in this portfolio is too large to compute";

/// An assumed price fall, of at most 100 per cent.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Fall {
    pub(super) bp: i64,
}

impl Fall {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        match parse_fen(text.strip_suffix('%').unwrap_or(text)) {
            Ok(bp @ 0..=WHOLE_BP) => Ok(Self { bp }),
            _ => Err("the price fall must be a percentage from 0 to 100, such as 12.5".to_owned()),
        }
    }

    /// Returns the fallen price, rounded down to a fen: 43.06 yuan less 10% are 38.75 yuan.
    fn apply(self, price_fen: i64) -> Result<i64> {
        Ok(multiply(price_fen, WHOLE_BP - self.bp)?.div_euclid(WHOLE_BP))
    }
}

/// A price and its day. A missing price is zero, and has an empty date.
#[derive(Clone, Debug, Default)]
pub(super) struct DatedPrice {
    pub(super) fen: i64,
    pub(super) date: String,
}

/// A pledge in force, with its valuation.
#[derive(Debug, Default)]
pub(super) struct Loan {
    pub(super) pledge: Pledge,
    pub(super) pledgor_name: String,
    pub(super) close: DatedPrice,
    /// The price that is compared with the warning line.
    pub(super) margin_price: DatedPrice,
    /// The principal or, after a default, the unpaid claim.
    pub(super) debt_fen: i64,
    /// Whether the declared claim is far below the principal, which suggests a typing error.
    pub(super) has_low_claim: bool,
    pub(super) value_fen: i64,
    pub(super) fallen_value_fen: i64,
    /// `None` after a default, when there are no more margin calls, and without a price.
    pub(super) margin: Option<Margin>,
}

/// A loan's position relative to its warning line.
#[derive(Clone, Copy, Debug)]
pub(super) struct Margin {
    /// The price fall that reaches the warning line. It is negative below the line.
    pub(super) distance_bp: Option<i64>,
    /// The value that the collateral lacks after the fall.
    pub(super) top_up_fen: i64,
    /// The quantity that ends the margin call, rounded up. `None` if the price falls to zero.
    pub(super) top_up_tonnes: Option<u64>,
}

impl Loan {
    pub(super) fn new(
        pledge: Pledge,
        value: PledgeValue,
        margin_price: Option<&LatestMarginPrice>,
        fall: Fall,
    ) -> Result<Self> {
        let terms = pledge.terms.clone().unwrap_or_default();
        let close = match value.price_date.is_empty() {
            true => DatedPrice::default(),
            false => DatedPrice { fen: parse_fen(&value.price_yuan)?, date: value.price_date },
        };
        let margin_price = match margin_price {
            Some(of) => DatedPrice { fen: parse_fen(&of.price_yuan)?, date: of.date.clone() },
            None => close.clone(),
        };
        let is_in_default =
            matches!(pledge.status(), PledgeStatus::Defaulted | PledgeStatus::Enforcing);
        let debt_fen = parse_fen(&value.debt_yuan)?;
        let has_low_claim =
            is_in_default && is_low_claim(&pledge.claim_yuan, &terms.principal_yuan);
        // The line is a value, not a price, so added collateral moves a loan away from the line.
        let line_fen = value.cover.map(|cover| parse_fen(&cover.required_yuan)).transpose()?;
        let tonnes = pledge.quantity_tco2e;
        let margin = line_fen
            .filter(|_| !is_in_default && margin_price.fen > 0)
            .map(|line_fen| Margin::new(tonnes, line_fen, margin_price.fen, fall))
            .transpose()?;
        let value_fen = multiply(tonnes, close.fen)?;
        let fallen_value_fen = multiply(tonnes, fall.apply(close.fen)?)?;
        Ok(Self {
            pledge,
            pledgor_name: String::new(),
            has_low_claim,
            close,
            margin_price,
            debt_fen,
            value_fen,
            fallen_value_fen,
            margin,
        })
    }

    pub(super) fn uncovered_fen(&self) -> i64 {
        shortfall(self.debt_fen, self.value_fen)
    }

    pub(super) fn uncovered_after_fall_fen(&self) -> i64 {
        shortfall(self.debt_fen, self.fallen_value_fen)
    }

    pub(super) fn status_after_fall(&self) -> PledgeStatus {
        match self.margin {
            Some(Margin { top_up_fen: 0, .. }) => PledgeStatus::Active,
            Some(_) => PledgeStatus::MarginCall,
            None => self.pledge.status(),
        }
    }
}

impl Margin {
    fn new(tonnes: i64, line_fen: i64, price_fen: i64, fall: Fall) -> Result<Self> {
        let (value_fen, fallen_fen) = (multiply(tonnes, price_fen)?, fall.apply(price_fen)?);
        let top_up_fen = shortfall(line_fen, multiply(tonnes, fallen_fen)?);
        Ok(Self {
            distance_bp: ratio_bp_rounded_down(value_fen.saturating_sub(line_fen), value_fen),
            top_up_fen,
            top_up_tonnes: (fallen_fen > 0)
                .then(|| top_up_fen.unsigned_abs().div_ceil(fallen_fen.unsigned_abs())),
        })
    }
}

/// Returns `None` if `whole` is zero or the ratio does not fit.
pub(super) fn ratio_bp_rounded_down(part: i64, whole: i64) -> Option<i64> {
    let scaled = i128::from(part) * i128::from(WHOLE_BP);
    i64::try_from(scaled.checked_div_euclid(i128::from(whole))?).ok()
}

fn shortfall(needed_fen: i64, available_fen: i64) -> i64 {
    needed_fen.saturating_sub(available_fen).max(0)
}

fn multiply(left: i64, right: i64) -> Result<i64> {
    left.checked_mul(right).context(TOO_LARGE)
}
