//! Receipts for the commands of yearly compliance.

use super::types::{Allocation, Cancellation, CarryOver, Emissions, Surrender};
use crate::encoding::stored::stored_enum;
use crate::receipt::{Holding, Receipt};
use crate::types::{AccountId, InstrumentCode, Quantity};

stored_enum! {
    /// The result of a compliance command.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum ComplianceReceipt ("compliance receipt") {
        /// Allowances were allocated or recalled.
        Allocated = 1 {
            /// The new entry.
            allocation: Allocation,
            /// The resulting holding of the receiver, or of the debited account for a recall.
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
            /// The firm's resulting holding, or the helper's in a response to the helper.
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
        /// A withheld allocation was surrendered.
        Entrusted = 7 {
            /// The new entry.
            surrender: Surrender,
            /// The quantity credited to the firm, because it exceeded the obligation.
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
