//! Types for personal carbon credits (碳普惠).

use crate::base::encoding::stored::{Stored, stored_numbers};
use crate::base::types::{BankId, Fen, LedgerTime};
pub use crate::base::types::{InclusiveAccountId, PlatformId, VoucherId};

/// An individual's emission reductions, in whole grams of CO2 equivalent. They are never converted
/// to tonnes or allowances.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Grams(pub i64);

/// A platform's pseudonym for one of its users: 16 bytes that only the platform can link to the
/// person, such as the first half of a keyed hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OwnerId(pub [u8; 16]);

/// The status of a voucher. The credits that were exchanged for it are never returned, even if it
/// expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VoucherStatus {
    /// Issued, and redeemable by its bank.
    Issued,
    /// Redeemed by its bank.
    Redeemed,
    /// Expired before it was redeemed.
    Expired,
}

stored_numbers!(VoucherStatus, "voucher status": Issued = 1, Redeemed = 2, Expired = 3);

/// A voucher, which entitles its owner to a reduction of loan interest at one bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Voucher {
    pub id: VoucherId,
    /// The personal account whose credits were exchanged for the voucher.
    pub account: InclusiveAccountId,
    /// The platform to which the personal account belongs.
    pub platform: PlatformId,
    /// The bank that can redeem the voucher.
    pub bank: BankId,
    /// The quantity exchanged.
    pub grams: Grams,
    pub status: VoucherStatus,
    /// Ledger time at which the voucher was issued.
    pub issued_at: LedgerTime,
    /// Ledger time from which the voucher cannot be redeemed.
    pub expires_at: LedgerTime,
    /// Ledger time at which the voucher was redeemed or expired.
    pub closed_at: Option<LedgerTime>,
}

/// A platform with its quota and its usage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlatformView {
    pub id: PlatformId,
    /// The platform's name in its TLS certificate.
    pub name: String,
    /// The total that the platform may credit.
    pub quota: Grams,
    /// The total credited so far.
    pub credited: Grams,
    /// The total that the platform's users have exchanged for vouchers so far.
    pub burned: Grams,
    /// Number of personal accounts on the platform.
    pub accounts: u32,
    /// Number of the platform's last batch of credits.
    pub last_batch: u64,
}

/// A person's account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InclusiveAccountView {
    pub id: InclusiveAccountId,
    /// The person's platform.
    pub platform: PlatformId,
    /// The platform's name.
    pub platform_name: String,
    /// The platform's pseudonym for the person.
    pub owner: OwnerId,
    /// The current balance.
    pub balance: Grams,
}

impl Grams {
    /// The exchange rate: 5 g per fen, so 1 kg is worth 2 yuan of loan interest.
    pub const PER_FEN: i64 = 5;

    /// Returns the sum, or `None` on overflow.
    #[must_use]
    pub fn checked_add(self, other: Self) -> Option<Self> {
        self.0.checked_add(other.0).map(Self)
    }

    /// Returns the difference, or `None` on overflow.
    #[must_use]
    pub fn checked_sub(self, other: Self) -> Option<Self> {
        self.0.checked_sub(other.0).map(Self)
    }
}

impl Voucher {
    /// Returns the voucher's value. The division is exact, because only multiples of
    /// [`Grams::PER_FEN`] are exchanged.
    #[must_use]
    pub fn amount(&self) -> Fen {
        Fen(self.grams.0 / Grams::PER_FEN)
    }
}

macro_rules! newtypes {
    ($($name:ident),+) => {$(
        impl Stored for $name {
            fn write(&self, writer: &mut crate::base::encoding::codec::Writer) {
                self.0.write(writer);
            }

            fn read(
                reader: &mut crate::base::encoding::codec::Reader<'_>,
            ) -> Result<Self, crate::base::encoding::codec::Problem> {
                Stored::read(reader).map(Self)
            }
        }
    )+};
}

newtypes!(Grams, PlatformId, OwnerId, InclusiveAccountId, VoucherId);
