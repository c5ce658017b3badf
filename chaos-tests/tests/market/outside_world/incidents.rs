//! Decides when a clerk makes a mistake or an unusual transaction occurs.

use std::collections::BTreeMap;

use registry_chaos_tests::model::Rng;

/// An incident skips fewer than this many opportunities, so that a short run has every kind.
const SKIP_LIMIT: u64 = 6;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Incident {
    AllocationMistyped,
    ConfirmationOmitted,
    CoveredDefault,
    CoveredTradeReversed,
    DepositAccountMistyped,
    DepositAmountMistyped,
    DepositRepeated,
    FinalizationOmitted,
    ForcedSale,
    ForcedSaleReversed,
    ImportDelayed,
    ImportRepeated,
    OrdinaryDay,
    PayerNamesNoAccount,
    PriceFoundWrongLater,
    ReferenceInvented,
    RepoAfterDelivery,
    ReportMistyped,
    SellerCoversDefault,
    SellerDefaults,
    SettlementPaidInParts,
    SettlementPaidLate,
    StatementOmitted,
    StepsReordered,
    StepsRepeated,
    SuspenseAmountMistyped,
    SuspenseReturned,
    TopUp,
    TradeAccountMistyped,
    TradeOmitted,
    TradeReversed,
    WithdrawalWronglyConfirmed,
}

pub(super) struct Incidents {
    pub(super) rng: Rng,
    skips_left: BTreeMap<Incident, u64>,
    /// The number of occurrences of each incident that has had an opportunity.
    pub(super) counts: BTreeMap<Incident, u64>,
}

impl Incidents {
    pub(super) fn seeded(seed: u64) -> Self {
        Self { rng: Rng::new(seed), skips_left: BTreeMap::new(), counts: BTreeMap::new() }
    }

    /// Returns whether the incident occurs at this opportunity.
    pub(super) fn occurs(&mut self, incident: Incident) -> bool {
        let skips = self.skips_left.entry(incident).or_insert_with(|| self.rng.below(2));
        let occurs = *skips == 0;
        *skips = skips.checked_sub(1).unwrap_or_else(|| self.rng.below(SKIP_LIMIT));
        *self.counts.entry(incident).or_default() += u64::from(occurs);
        occurs
    }
}
