//! The events of the topic `freeze`, and the subjects under which they are indexed.

use super::FreezeTarget;
use crate::base::types::{AccountId, BankId, Date, Fen, FreezeId, Quantity};
use crate::journal::{Subject, topic_events};
use crate::topics::pledge::PledgeRef;

topic_events! {
    FreezeEvent;

    /// A court freeze took effect.
    Frozen = 57 {
        freeze: FreezeId,
        /// The target of the freeze.
        target: FreezeTarget,
        account: AccountId,
        /// The court that ordered the freeze.
        court: String,
        /// Reference of the court's order.
        document: String,
        /// The pledges that the freeze blocks from being released or enforced.
        stayed: Vec<PledgeRef>,
    }
    /// A freeze was lifted.
    FreezeLifted = 58 {
        freeze: FreezeId,
        /// The account to which the freeze applied.
        account: AccountId,
        /// Reference of the order.
        document: String,
        /// The pledges that the freeze had blocked from being released or enforced.
        stayed: Vec<PledgeRef>,
    }
    /// Frozen allowances were transferred by order of a court.
    FreezeExecuted = 100 {
        /// The freeze that held the allowances.
        freeze: FreezeId,
        /// The account that owned the allowances.
        account: AccountId,
        /// Reference of the order.
        document: String,
        /// SHA-256 of the document.
        document_sha256: [u8; 32],
    }
    /// A freeze's expiry was set. The freeze ends at the end of that day in Beijing.
    FreezeExpirySet = 180 {
        freeze: FreezeId,
        account: AccountId,
        expires_on: Date,
        /// Reference of the court's order to renew the freeze. It is empty if the original
        /// order stated the expiry date.
        document: String,
    }
    /// A freeze was queued after other freezes on the same allowances or money.
    FreezeQueued = 181 {
        freeze: FreezeId,
        account: AccountId,
        quantity: Quantity,
        amount: Fen,
    }
    /// Allowances or money that one freeze had just released passed to the next freeze in the
    /// queue.
    FreezeAdvanced = 182 {
        freeze: FreezeId,
        account: AccountId,
    }
    /// A freeze ended because its last day is over.
    FreezeExpired = 183 {
        freeze: FreezeId,
        account: AccountId,
        /// The pledges that the freeze had blocked from being released or enforced.
        stayed: Vec<PledgeRef>,
    }
    /// Frozen money left the market, as a court ordered.
    FrozenMoneyPaid = 184 {
        freeze: FreezeId,
        account: AccountId,
        payee: String,
        document: String,
        document_sha256: [u8; 32],
    }
    /// The bank must not pay an open withdrawal, because a court has frozen the account.
    WithdrawalHeld = 185 {
        withdrawal: u64,
        account: AccountId,
        bank: BankId,
    }
    /// The bank may now pay out a withdrawal that a freeze of the account had blocked.
    WithdrawalResumed = 186 {
        withdrawal: u64,
        account: AccountId,
        bank: BankId,
    }
}

impl FreezeEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::Frozen { account, ref stayed, .. }
            | Self::FreezeLifted { account, ref stayed, .. }
            | Self::FreezeExpired { account, ref stayed, .. } => {
                let mut subjects = vec![Subject::Account(account)];
                subjects.extend(stayed.iter().flat_map(PledgeRef::subjects));
                subjects
            }
            Self::FreezeExecuted { account, .. }
            | Self::FreezeExpirySet { account, .. }
            | Self::FreezeQueued { account, .. }
            | Self::FreezeAdvanced { account, .. }
            | Self::FrozenMoneyPaid { account, .. } => vec![Subject::Account(account)],
            Self::WithdrawalHeld { account, bank, .. }
            | Self::WithdrawalResumed { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
        }
    }
}
