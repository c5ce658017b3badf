//! Receipts of the commands that were introduced in version 9 of the rules or later.

use crate::base::encoding::stored::stored_enum;
use crate::base::types::{AccountId, BankId, Date, Fen, Quantity};
use crate::receipt::{CashBalance, Receipt};
use crate::topics::compliance::{CarryOverApplication, CarryOverLimit, Offset, OffsetInstruction};
use crate::topics::lock::Lock;
use crate::topics::query::publication::EarlierTotals;
use crate::topics::settlement::auction::AuctionNotice;

stored_enum! {
    /// The result of a successful command that was introduced in version 9 of the rules or later.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum MarketReceipt ("market receipt") {
        /// The CCER registry's report of frozen CCER was recorded as an offset, either by this
        /// command or by an earlier one.
        Offset = 1 {
            offset: Offset,
        }
        /// An instruction for the CCER registry was created, or its response was recorded.
        Instruction = 2 {
            instruction: OffsetInstruction,
        }
        /// Firms' carry-over limits were set.
        Limits = 3 {
            limits: Vec<CarryOverLimit>,
        }
        /// A carry-over application was submitted or declined.
        Application = 4 {
            application: CarryOverApplication,
        }
        /// Carry-over applications were processed.
        Processed = 5 {
            applications: Vec<CarryOverApplication>,
        }
        /// An auction was announced.
        Auction = 6 {
            number: u32,
            notice: AuctionNotice,
        }
        /// The trading totals from before the registry's first settlement day were recorded.
        EarlierTotals = 7 {
            totals: EarlierTotals,
        }
        /// The lock after the change.
        Lock = 8 {
            lock: Lock,
        }
        /// A firm gave, changed or withdrew its consent for a bank to see its emissions.
        Consent = 9 {
            account: AccountId,
            bank: BankId,
            until: Option<Date>,
        }
        /// Allowances were returned to the reserve.
        TonnesReturned = 10 {
            /// The quantity that is still owed.
            owed: Quantity,
        }
        /// Trading fees were charged.
        FeesCharged = 11 {
            fee: Fen,
            bank: BankId,
            balance: CashBalance,
        }
        /// The command's result is the event with this number.
        Recorded = 12 {
            event: u64,
        }
        /// A firm's months were declared. Their declarations have consecutive numbers.
        Declared = 13 {
            first: u32,
        }
    }
}

impl From<MarketReceipt> for Receipt {
    fn from(receipt: MarketReceipt) -> Self {
        Self::Market(Box::new(receipt))
    }
}
