//! The facts about a borrower that endanger its loans, and the lenders that may see them.

use super::Pledge;
use crate::base::types::{AccountId, Date, FreezeId, Quantity};
use crate::ledger::Ledger;
use crate::topics::compliance::ComplianceYear;

/// The courts', the registry's and the provinces' claims on a borrower.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BorrowerRisks {
    pub is_frozen: bool,
    pub is_restricted: bool,
    /// The number of court freezes of the account, its allowances, its money or its pledges.
    pub freeze_count: usize,
    /// The quantity that the firm must give back under pending recalls.
    pub recalled: Quantity,
    /// The earliest year for which the firm has too few free allowances.
    pub surrender: Option<UncoveredSurrender>,
}

/// A verified obligation that a firm cannot meet from its free allowances.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UncoveredSurrender {
    pub year: ComplianceYear,
    pub deadline: Date,
    /// The verified emissions minus the approved and pending surrenders.
    pub owed: Quantity,
    /// The part of `owed` for which the firm has no free allowances.
    pub missing: Quantity,
}

impl Ledger {
    /// Returns whether a pledge's lender may see the borrower's risks. A pledge whose offer did not
    /// allow that needs the firm's search consent.
    #[must_use]
    pub fn lender_sees_risks(&self, pledge: &Pledge, today: Date) -> bool {
        pledge.state.is_open()
            && !pledge.state.is_offer()
            && (pledge.loan.is_monitored || self.may_search(pledge.pledgee, pledge.pledgor, today))
    }

    #[must_use]
    pub fn borrower_risks(&self, account: AccountId) -> BorrowerRisks {
        let years = self.obligations_of(account);
        let surrender = years.iter().filter(|it| it.shortfall().0 > 0).find_map(|it| {
            let position = self.year_position(account, it.year);
            let owed = it.verified.0.saturating_sub(position.surrendered.0);
            let missing = owed.saturating_sub(position.usable.0);
            (missing > 0).then(|| UncoveredSurrender {
                year: it.year,
                deadline: self.surrender_terms_of(it, self.today()).deadline,
                owed: Quantity(owed),
                missing: Quantity(missing),
            })
        });
        let recalls = self.pending_recalls_of(account).map(|(_, owed)| owed.0);
        BorrowerRisks {
            is_frozen: self.is_frozen(account),
            is_restricted: !self.restrictions(account).is_empty(),
            freeze_count: self.freezes_after(Some(account), FreezeId(0)).count(),
            recalled: Quantity(recalls.fold(0, i64::saturating_add)),
            surrender,
        }
    }
}
