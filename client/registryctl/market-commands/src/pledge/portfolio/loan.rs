//! One loan of a portfolio, with the figures that the ledger has computed.

use anyhow::{Context as _, Result};
use registry_client::amount::parse_fen;
use registry_client::proto::{
    LatestMarginPrice, Pledge, PledgeExposure, PledgeStatus, PledgeValue,
};

use crate::controls::effect::is_low_claim;

/// A pledge in force, with its valuation.
#[derive(Debug, Default)]
pub(super) struct Loan {
    pub(super) pledge: Pledge,
    pub(super) pledgor_name: String,
    pub(super) value: PledgeValue,
    pub(super) exposure: PledgeExposure,
    /// The price that is compared with the warning line. Its date is empty if there is no price.
    pub(super) margin_price: LatestMarginPrice,
}

impl Loan {
    pub(super) fn new(
        pledge: Pledge,
        mut value: PledgeValue,
        margin_price: Option<&LatestMarginPrice>,
    ) -> Result<Self> {
        let exposure = value.exposure.take().context("the response contains no exposure")?;
        let margin_price = margin_price.cloned().unwrap_or_else(|| LatestMarginPrice {
            price_yuan: value.price_yuan.clone(),
            date: value.price_date.clone(),
            ..Default::default()
        });
        Ok(Self { pledge, pledgor_name: String::new(), value, exposure, margin_price })
    }

    /// Returns whether the declared claim is below the outstanding debt, which suggests a typing error.
    pub(super) fn has_low_claim(&self) -> bool {
        let principal = self.pledge.terms.as_ref().map_or("", |it| &it.principal_yuan);
        self.pledge.status() == PledgeStatus::Defaulted
            && is_low_claim(&self.pledge.claim_yuan, principal)
    }

    pub(super) fn status_after_fall(&self) -> PledgeStatus {
        match parse_fen(&self.exposure.top_up_yuan) {
            Ok(0) => PledgeStatus::Active,
            Ok(_) => PledgeStatus::MarginCall,
            Err(_) => self.pledge.status(),
        }
    }

    /// Returns the quantity that ends a margin call after the fall. There is no such quantity after
    /// a default, or if the price falls to zero.
    pub(super) fn top_up_tonnes(&self) -> Option<i64> {
        let tonnes = self.exposure.top_up_tco2e;
        (tonnes > 0 || self.status_after_fall() == PledgeStatus::Active).then_some(tonnes)
    }
}
