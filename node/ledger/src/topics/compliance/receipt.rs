//! Receipts for the commands of yearly compliance.

use super::types::{Allocation, Cancellation, CarryOver, Emissions, Surrender};
use crate::base::encoding::stored::stored_enum;
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::receipt::{Holding, Receipt};

stored_enum! {
    /// The result of a compliance command.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum ComplianceReceipt ("compliance receipt") {
        /// Allowances were allocated or recalled.
        Allocated = 1 {
            /// The new entry.
            allocation: Allocation,
            /// The account's holding after the allocation or recall.
            holding: Holding,
        }
        /// Emissions were recorded or corrected.
        Emissions = 2 {
            /// The new entry.
            emissions: Emissions,
        }
        /// A surrender was applied for, approved or declined.
        Surrender = 3 {
            /// The surrender in its new state.
            surrender: Surrender,
            /// The firm's holding after the command. If another holder surrenders on the firm's
            /// behalf and sent the command, this is the sender's holding instead.
            holding: Holding,
        }
        /// Units were cancelled.
        Cancelled = 4 {
            /// The new entry.
            cancellation: Cancellation,
            /// The resulting holding.
            holding: Holding,
        }
        /// Allowances were carried over into a later vintage.
        CarriedOver = 5 {
            /// The new entry.
            carry_over: CarryOver,
            /// The resulting holding of the old vintage.
            from: Holding,
            /// The resulting holding of the new vintage.
            to: Holding,
        }
        /// Units were transferred without a trade.
        Transferred = 6 {
            /// The account that was debited.
            from: AccountId,
            /// The account that was credited.
            to: AccountId,
            /// The quantity transferred of each instrument.
            moved: Vec<(InstrumentCode, Quantity)>,
        }
        /// Allowances that a province had withheld from a firm's allocation were surrendered on the
        /// firm's behalf.
        Entrusted = 7 {
            /// The new entry.
            surrender: Surrender,
            /// The withheld allowances that exceeded the obligation and were credited to the firm.
            surplus: Quantity,
            /// The quantity that the firm still owes.
            shortfall: Quantity,
        }
    }
}

impl From<ComplianceReceipt> for Receipt {
    fn from(receipt: ComplianceReceipt) -> Self {
        Self::Compliance(Box::new(receipt))
    }
}
