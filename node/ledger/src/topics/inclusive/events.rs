//! The events of the topic `inclusive`, and the subjects under which they are indexed.

use super::{Grams, InclusiveAccountId, PlatformId, VoucherId};
use crate::base::types::{BankId, Fen, LedgerTime};
use crate::journal::{Subject, topic_events};

topic_events! {
    InclusiveEvent;

    /// A platform's quota for crediting its users was increased.
    InclusiveQuotaGranted = 120 {
        /// The platform. If this is its first quota, the event also admits it to the registry.
        platform: PlatformId,
        /// The platform's name in TLS certificates.
        name: String,
        /// The increase of the quota.
        grams: Grams,
        /// Reference of the decision.
        document: String,
    }
    /// Accounts were opened for a platform's users.
    InclusiveAccountsOpened = 121 {
        /// The platform to which the users belong.
        platform: PlatformId,
        /// Number of the first account. The other accounts are numbered consecutively.
        first: InclusiveAccountId,
        count: u32,
        /// SHA-256 over the users' pseudonyms, 16 bytes each.
        owners_sha256: [u8; 32],
    }
    /// A batch of credits was booked to users' accounts.
    InclusiveCredited = 122 {
        /// The platform to which the users belong.
        platform: PlatformId,
        /// Number of the batch.
        batch: u64,
        /// Number of lines in the batch.
        count: u32,
        /// Total grams credited by the batch.
        grams: Grams,
        /// SHA-256 of the lines, as specified in `docs/formats.md`.
        lines_sha256: [u8; 32],
    }
    /// A user's credits were permanently converted into a voucher.
    VoucherIssued = 123 {
        voucher: VoucherId,
        /// The account from which the credits were taken.
        account: InclusiveAccountId,
        /// The platform to which the user belongs.
        platform: PlatformId,
        /// The bank at which the voucher can be redeemed.
        bank: BankId,
        /// The credits that were converted.
        grams: Grams,
        /// The value of the voucher.
        amount: Fen,
        /// The time from which the voucher cannot be redeemed.
        expires_at: LedgerTime,
    }
    /// A voucher was redeemed at its bank.
    VoucherRedeemed = 124 {
        voucher: VoucherId,
        bank: BankId,
    }
    /// Vouchers expired.
    VouchersExpired = 125 {
        /// The vouchers, in order of expiry.
        vouchers: Vec<VoucherId>,
    }
}

impl InclusiveEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::InclusiveQuotaGranted { platform, .. }
            | Self::InclusiveAccountsOpened { platform, .. }
            | Self::InclusiveCredited { platform, .. } => vec![Subject::Platform(platform)],
            Self::VoucherIssued { platform, bank, .. } => {
                vec![Subject::Bank(bank), Subject::Platform(platform)]
            }
            Self::VoucherRedeemed { bank, .. } => vec![Subject::Bank(bank)],
            Self::VouchersExpired { .. } => Vec::new(),
        }
    }
}
