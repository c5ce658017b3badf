//! The numbers of earlier versions, for the code outside the ledger that names them.

use crate::parameters::ParameterName;

/// The version that introduced dated parameters.
pub const DATED_PARAMETERS: u32 = 7;
/// The version that introduced restrictions, representatives and the closure of accounts.
pub const ACCOUNT_LIFECYCLE: u32 = 8;
/// The version that introduced auctions, offsets, locks and the cover of defaults.
pub const RULES_V9: u32 = 9;
/// The version that introduced shared records of responses.
pub const COMPACT_RECORD_UPDATES: u32 = 10;
/// The version that introduced signing policies, proof certificates and signatures.
pub const PROOFS: u32 = 11;
/// The version that introduced the parameter `controls` and the reversal of bookings.
pub const FINANCIAL_CONTROLS: u32 = 12;
/// The version that introduced freezes of money, and freezes that expire or queue.
pub const FREEZES_HAVE_TERMS: u32 = 13;
/// The version that introduced reservations for orders.
pub const ORDERS_CAN_RESERVE: u32 = 14;
/// The version that introduced compliance files, declarations and undertakings.
pub const YEAR_FROM_FILES: u32 = 15;
/// The version that introduced the setback of ledger time.
pub const TIME_CAN_BE_SET_BACK: u32 = 16;
/// The version that introduced the reversal of every booking of money.
pub const REVERSALS_ARE_COMPLETE: u32 = 16;
/// The version that introduced the named staff of banks and provinces.
pub const NAMED_STAFF: u32 = 16;
/// The version that introduced the roster of persons.
pub const PERSONS_ARE_LISTED: u32 = 16;

impl ParameterName {
    /// Returns the rules version that introduced this parameter.
    #[must_use]
    pub fn since(self) -> u32 {
        match self as u8 {
            ..=14 => DATED_PARAMETERS,
            15 | 16 => ACCOUNT_LIFECYCLE,
            17..=34 => RULES_V9,
            35..=40 => FINANCIAL_CONTROLS,
            _ => 16,
        }
    }
}
