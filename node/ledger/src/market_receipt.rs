//! What the ledger answers to the commands that came with version 9 of the rules, or later.

use crate::compliance::{CarryOverApplication, CarryOverLimit, Offset, OffsetInstruction};
use crate::lock::Lock;
use crate::publication::EarlierTotals;
use crate::receipt::{CashBalance, Receipt};
use crate::settlement::auction::AuctionNotice;
use crate::stored::stored_enum;
use crate::types::{AccountId, BankId, Date, Fen, Quantity};

stored_enum! {
    /// What was done.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum MarketReceipt ("market receipt") {
        /// An item of the other registry came, or had come before.
        Offset = 1 {
            offset: Offset,
        }
        /// The other registry is to be told something, or has answered.
        Instruction = 2 {
            instruction: OffsetInstruction,
        }
        /// Limits of carry-over were fixed.
        Limits = 3 {
            limits: Vec<CarryOverLimit>,
        }
        /// A carry-over was asked or declined.
        Application = 4 {
            application: CarryOverApplication,
        }
        /// Applications were carried out.
        Processed = 5 {
            applications: Vec<CarryOverApplication>,
        }
        /// An auction was announced.
        Auction = 6 {
            number: u32,
            notice: AuctionNotice,
        }
        /// What was traded before the registry's first day was entered.
        EarlierTotals = 7 {
            totals: EarlierTotals,
        }
        /// The lock after the change.
        Lock = 8 {
            lock: Lock,
        }
        /// A consent was given, changed or ended.
        Consent = 9 {
            account: AccountId,
            bank: BankId,
            until: Option<Date>,
        }
        /// Tonnes went back to the reserve.
        TonnesReturned = 10 {
            /// What is still owed.
            owed: Quantity,
        }
        /// Fees for trades were taken.
        FeesCharged = 11 {
            fee: Fen,
            bank: BankId,
            balance: CashBalance,
        }
        /// All that was done is this event.
        Recorded = 12 {
            event: u64,
        }
    }
}

impl From<MarketReceipt> for Receipt {
    fn from(receipt: MarketReceipt) -> Self {
        Self::Market(Box::new(receipt))
    }
}
