//! The parts of a pledge that amendments add, and the debt that a pledge secures.

use super::state::{Pledge, PledgeState};
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::types::{BankId, Date, Fen, InstrumentCode, LedgerTime, Price, Quantity};

/// A change of a loan's terms. A term that is `None` stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Amendment {
    /// The outstanding debt.
    pub principal: Option<Fen>,
    /// The maximum secured amount.
    pub ceiling: Option<Fen>,
    pub maturity: Option<Date>,
    pub warning_price: Option<Price>,
    /// 0 removes the disposal line.
    pub disposal_price: Option<Price>,
    /// The bank that becomes the pledgee.
    pub assignee: Option<BankId>,
    /// A sale of collateral that repays the loan without a default.
    pub sale: Option<AgreedSale>,
    /// The claim and the hash of the evidence, for a default before a cure period has run out.
    pub early_default: Option<(Fen, [u8; 32])>,
    /// Reference of the agreement, or the contract's cause of an early default.
    pub document: String,
}

/// The most collateral that the exchange may sell, and its lowest price.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AgreedSale {
    pub quantity: Quantity,
    pub lowest_price: Price,
}

/// A party that must agree to an amendment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoanParty {
    Firm,
    Lender,
    Assignee,
    Officers,
}

impl LoanParty {
    /// Returns whether this party is asked only after the firm and its lender have agreed.
    #[must_use]
    pub fn follows_both_parties(self) -> bool {
        matches!(self, Self::Assignee | Self::Officers)
    }
}

/// An amendment that is proposed, but not in effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingAmendment {
    pub amendment: Amendment,
    pub awaits: LoanParty,
    /// The first version of the pledge that had this amendment.
    pub version: u32,
    pub expires_at: LedgerTime,
}

/// The state of a pledge besides its contract and its collateral.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Loan {
    /// Whether the firm's offer lets the lender see the borrower's risks.
    pub is_monitored: bool,
    pub pending: Option<Box<PendingAmendment>>,
    /// The unused part of an agreed sale, and its end.
    pub sale: Option<(AgreedSale, LedgerTime)>,
    pub amendment_count: u32,
    /// The time of the latest amendment, or 0.
    pub amended_at: LedgerTime,
    /// Each earlier pledgee with the time at which it assigned the pledge, oldest first.
    pub former_pledgees: Vec<(BankId, LedgerTime)>,
    /// The documents of the latest amendments of the debt, oldest first.
    pub debt_documents: Vec<String>,
    /// The lender's shares of the latest agreed sales, oldest first.
    pub sale_proceeds: Vec<Fen>,
    /// Set if a repayment was the latest change of the debt.
    pub before_repayment: Option<EarlierLoan>,
    /// The first version of the pledge that had the corrected claim, or 0.
    pub claim_version: u32,
}

/// The figures of a loan before a repayment, from which a correction of that repayment starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EarlierLoan {
    pub principal: Fen,
    pub contract_quantity: Quantity,
    pub instrument: InstrumentCode,
    pub quantity: Quantity,
}

stored_struct!(Amendment: principal, ceiling, maturity, warning_price, disposal_price, assignee, sale,
    early_default, document);
stored_struct!(AgreedSale: quantity, lowest_price);
stored_numbers!(LoanParty, "party of a loan": Firm = 1, Lender = 2, Assignee = 3, Officers = 4);
stored_struct!(PendingAmendment: amendment, awaits, version, expires_at);
stored_struct!(Loan: is_monitored, pending, sale, amendment_count, amended_at, former_pledgees,
    debt_documents, sale_proceeds, before_repayment, claim_version);
stored_struct!(EarlierLoan: principal, contract_quantity, instrument, quantity);

impl Loan {
    /// Returns the time at which the pending amendment or the agreed sale expires next.
    pub(super) fn next_expiry(&self) -> Option<LedgerTime> {
        let pending = self.pending.as_ref().map(|it| it.expires_at);
        pending.into_iter().chain(self.sale.map(|(_, ends)| ends)).min()
    }
}

impl Pledge {
    /// Returns the amount that the firm still owes. After a sale of all the collateral, that is the
    /// unpaid remainder.
    #[must_use]
    pub fn debt(&self) -> Fen {
        match self.state {
            PledgeState::Released | PledgeState::Declined | PledgeState::Expired => Fen(0),
            _ if self.claim.0 > 0 => Fen(self.claim.0.saturating_sub(self.proceeds.0)),
            PledgeState::Proposed
            | PledgeState::Accepted
            | PledgeState::Active
            | PledgeState::MarginCall
            | PledgeState::Defaulted
            | PledgeState::Enforcing
            | PledgeState::Disposed => self.terms.principal,
        }
    }

    /// Returns the bank that is asked to take the pledge over. It learns of an assignment only when
    /// the firm and the lender have agreed.
    #[must_use]
    pub fn invited_assignee(&self) -> Option<BankId> {
        let pending = self.loan.pending.as_ref()?;
        pending.amendment.assignee.filter(|_| pending.awaits.follows_both_parties())
    }

    /// Returns whether the lender has asked for an early default, which officers have yet to decide.
    #[must_use]
    pub fn awaits_early_default(&self) -> bool {
        self.loan.pending.as_ref().is_some_and(|it| it.amendment.early_default.is_some())
    }

    /// Changes the outstanding debt. The contract quantity changes in proportion, rounded up, so that
    /// the required value follows the debt. It does not rise above the collateral.
    pub(super) fn set_principal(&mut self, principal: Fen) {
        let [agreed, new, old] = [self.contract_quantity.0, principal.0, self.terms.principal.0]
            .map(|it| u128::from(it.unsigned_abs()));
        let scaled = agreed.saturating_mul(new).div_ceil(old.max(1));
        let scaled = Quantity(i64::try_from(scaled).unwrap_or(i64::MAX));
        self.contract_quantity = scaled.min(self.quantity);
        self.terms.principal = principal;
    }
}
