//! Inclusive credits (碳普惠): the emission reductions of individuals, in grams.
//!
//! A platform credits them to its users, up to a quota that the registry grants. Users can exchange
//! them for bank vouchers. These credits are entirely separate from allowances and from the
//! market's money.

mod accounts;
mod credit;
mod credit_lines;
mod events;
pub(crate) mod messages;
mod queries;
mod quota;
mod records;
mod state;
mod tables;
mod types;
mod voucher;

pub use self::events::InclusiveEvent;
pub(crate) use self::tables::{InclusiveTables, record};
use crate::base::calendar::DAY_MS;
use crate::base::correction::Correction;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::BankId;
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
pub use credit::{CreditBatch, CreditLine, credit_sha256};
pub use credit_lines::PersonCredit;
pub use queries::VoucherFilter;
pub(crate) use state::Inclusive;
pub use types::{
    Grams, InclusiveAccountId, InclusiveAccountView, OwnerId, PlatformId, PlatformView, Voucher,
    VoucherId, VoucherStatus,
};

/// Maximum number of accounts or lines in one request.
pub const INCLUSIVE_LINES_LIMIT: usize = 8_192;
/// Maximum validity of a voucher: 366 days.
pub const VOUCHER_LIFE_LIMIT_MS: i64 = 366 * DAY_MS;
/// Maximum length of a platform's name, in bytes.
pub const PLATFORM_NAME_LIMIT: usize = 64;

/// A command about personal carbon credits (碳普惠), from a platform, a bank or the registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InclusiveCommand {
    /// Increases the total that a platform may credit to its users. The first grant also admits the
    /// platform. Needs a checker.
    GrantQuota {
        /// The platform's name in its TLS certificate: 1 to 64 characters of `A-Z a-z 0-9 -`.
        platform: String,
        /// The additional quota, which must be positive.
        grams: Grams,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Atomically opens personal accounts for a platform's users.
    OpenAccounts {
        /// The name of the users' platform.
        platform: String,
        /// The pseudonyms of 1 to 8,192 users. Their accounts are numbered in this order.
        owners: Vec<OwnerId>,
    },
    /// Atomically credits emission reductions to a platform's users.
    Credit(CreditBatch),
    /// Exchanges some of a user's credits for a bank voucher.
    IssueVoucher {
        /// The name of the user's platform.
        platform: String,
        owner: OwnerId,
        /// The bank that can redeem the voucher.
        bank: BankId,
        /// The grams of credits to exchange. They must be a positive multiple of 5, because 5 g are
        /// worth one fen.
        grams: Grams,
        /// The voucher's validity in milliseconds, from 1 ms to 366 days.
        valid_for_ms: i64,
    },
    /// Redeems a voucher at its bank.
    RedeemVoucher {
        bank: BankId,
        /// The voucher to redeem.
        voucher: VoucherId,
    },
}

impl InclusiveCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::GrantQuota { .. } => Facts::CHECKER,
            Self::OpenAccounts { .. }
            | Self::Credit(_)
            | Self::IssueVoucher { .. }
            | Self::RedeemVoucher { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::GrantQuota { .. } | Self::OpenAccounts { .. } => Correction::MovesNoValue,
            Self::Credit(_) | Self::IssueVoucher { .. } | Self::RedeemVoucher { .. } => {
                Correction::Final(
                    "Only the platform knows the person, and it answers for credits within its quota.",
                )
            }
        }
    }
}

/// The result of a command about personal carbon credits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InclusiveReceipt {
    /// Accounts were opened with consecutive numbers.
    Opened {
        /// The number of the first new account.
        first: InclusiveAccountId,
        count: u32,
    },
    /// The platform after the change.
    Platform(PlatformView),
    /// The voucher after the change.
    Voucher(Voucher),
}

impl Ledger {
    pub(crate) fn execute_inclusive_command(
        &mut self,
        command: &InclusiveCommand,
    ) -> Result<Receipt, Rejection> {
        let receipt = match command {
            InclusiveCommand::GrantQuota { platform, grams, document } => {
                self.grant_quota(platform, *grams, document)
            }
            InclusiveCommand::OpenAccounts { platform, owners } => {
                self.open_inclusive_accounts(platform, owners)
            }
            InclusiveCommand::Credit(batch) => self.credit_inclusive(batch),
            InclusiveCommand::IssueVoucher { platform, owner, bank, grams, valid_for_ms } => {
                self.issue_voucher(platform, *owner, *bank, *grams, *valid_for_ms)
            }
            InclusiveCommand::RedeemVoucher { bank, voucher } => {
                self.redeem_voucher(*bank, *voucher)
            }
        };
        receipt.map(Receipt::Inclusive)
    }
}

fn positive_grams(grams: Grams, field: &str) -> Result<(), Rejection> {
    if grams.0 > 0 {
        return Ok(());
    }
    let message = messages::grams_not_positive(field, grams.0);
    Err(Rejection::new(Reason::NotPositive, field, message))
}

/// Rejects a list that is empty or too long, and returns its length.
fn check_count(count: usize, field: &str) -> Result<u32, Rejection> {
    if count == 0 {
        return Err(Rejection::new(Reason::FieldMissing, field, messages::field_empty(field)));
    }
    match u32::try_from(count) {
        Ok(fits) if count <= INCLUSIVE_LINES_LIMIT => Ok(fits),
        _ => {
            let message = messages::too_many_items(count, field, INCLUSIVE_LINES_LIMIT);
            Err(Rejection::new(Reason::TooLong, field, message))
        }
    }
}
