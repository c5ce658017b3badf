//! The events of the topic `settlement`, and the subjects under which they are indexed.

use super::auction::AuctionNotice;
use crate::base::types::{
    AccountId, Date, Fen, InstrumentCode, LedgerTime, Price, Quantity, Trade, TradeNumber,
    TradeStatus,
};
use crate::journal::{Subject, topic_events};

topic_events! {
    SettlementEvent;

    /// A settlement day opened. All pending purchases became tradable.
    DayOpened = 9 {
        date: Date,
        /// The time allowed for top-ups, in milliseconds.
        topup_window_ms: i64,
    }
    /// A chunk of the day's trades was accepted.
    TradesAccepted = 10 {
        date: Date,
        /// The chunk's number.
        chunk: u32,
        /// Sequence number of the chunk's first trade within the day, counted from 1.
        first_sequence: u64,
        /// Number of trades in the chunk.
        count: u32,
        /// The hash of all trades accepted on this day so far. If no more trades follow, the
        /// manifest must state this hash.
        trades_sha256: [u8; 32],
    }
    /// The exchange's manifest matched the day's trades, and the day accepts no more trades.
    DayClosed = 11 {
        date: Date,
        /// Number of trades that the exchange sent in chunks.
        trade_count: u64,
        /// Total quantity of the trades.
        quantity: Quantity,
        /// Total amount of the trades.
        amount: Fen,
        /// The manifest's hash.
        trades_sha256: [u8; 32],
        /// The day's closing price of each instrument, as fixed by this event.
        closes: Vec<(InstrumentCode, Price)>,
    }
    /// The day's net obligations were computed.
    DayCleared = 12 {
        date: Date,
        /// Hash of the clearing.
        clearing_sha256: [u8; 32],
    }
    /// The exchange confirmed the clearing.
    ClearingConfirmed = 13 {
        date: Date,
    }
    /// The exchange disputed the clearing.
    ClearingDisputed = 14 {
        date: Date,
        /// The hash of the clearing as the exchange computed it.
        clearing_sha256: [u8; 32],
    }
    /// A trade was replaced or voided before the delivery. A day with a manifest is now disputed.
    TradeAmended = 15 {
        date: Date,
        /// The trade before the amendment.
        before: Trade,
        /// The trade after the amendment, or `None` if it was voided.
        after: Option<Trade>,
        reason: String,
    }
    /// Delivery was attempted for a consecutive range of the day's trades. All were delivered,
    /// except those listed in `held`.
    TradesDelivered = 16 {
        date: Date,
        /// Sequence number of the first trade, counted from 1.
        first_sequence: u64,
        /// Number of trades in the range, including voided trades, which were skipped.
        count: u32,
        /// The sequence numbers and statuses of the trades that could not be delivered.
        held: Vec<(u64, TradeStatus)>,
    }
    /// Held trades were retried or marked as failed.
    HeldTradesTried = 17 {
        date: Date,
        /// The new status of each trade.
        results: Vec<(TradeNumber, TradeStatus)>,
    }
    /// Single trades were settled immediately at the exchange's request.
    TradesSettled = 18 {
        date: Date,
        /// Sequence number of the first trade within the day, counted from 1.
        first_sequence: u64,
        count: u32,
        /// SHA-256 of the trades, computed as for a manifest.
        trades_sha256: [u8; 32],
    }
    /// The day's statements were sent to its participants.
    StatementsIssued = 19 {
        date: Date,
    }
    /// An account holder objected to its statement.
    ObjectionRaised = 20 {
        date: Date,
        account: AccountId,
        /// The text of the objection.
        text: String,
    }
    /// The registry resolved an objection.
    ObjectionResolved = 21 {
        date: Date,
        account: AccountId,
        /// The text of the resolution.
        resolution: String,
    }
    /// The settlement day was finalized. Its trades and their statuses cannot change again.
    DayFinal = 22 {
        date: Date,
    }
    /// A day was suspended.
    DaySuspended = 23 {
        date: Date,
    }
    /// A suspended day was resumed.
    DayResumed = 24 {
        date: Date,
    }
    /// The registry moved its own money into the reserve, so that the reserve can pay for the
    /// trade in the following events.
    ReserveToppedUp = 73 {
        date: Date,
        trade: TradeNumber,
    }
    /// The reserve lent a seller the allowances that it needed to deliver a trade. They were
    /// added to the seller's trading position.
    TonnesCovered = 74 {
        date: Date,
        trade: TradeNumber,
        account: AccountId,
        instrument: InstrumentCode,
        owed: Quantity,
    }
    /// A seller returned allowances to the reserve.
    TonnesReturned = 75 {
        account: AccountId,
        instrument: InstrumentCode,
        owed: Quantity,
    }
    /// An auction notice was recorded, or replaced the notice with the same number.
    AuctionAnnounced = 78 {
        auction: u32,
        notice: Box<AuctionNotice>,
    }
    /// The previous close, from which an instrument's price limits are computed, was set by
    /// officers after a break in trading.
    PreviousCloseSet = 79 {
        date: Date,
        instrument: InstrumentCode,
        price: Price,
        document: String,
    }
    /// A day's top-up window was shortened.
    TopupsShortened = 175 {
        date: Date,
        deadline: LedgerTime,
        /// The buyers and sellers of the day's held trades, in order of account.
        parties: Vec<AccountId>,
        document: String,
    }
}

impl SettlementEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::DayOpened { date, .. }
            | Self::TradesAccepted { date, .. }
            | Self::DayClosed { date, .. }
            | Self::DayCleared { date, .. }
            | Self::ClearingConfirmed { date }
            | Self::ClearingDisputed { date, .. }
            | Self::TradeAmended { date, .. }
            | Self::TradesDelivered { date, .. }
            | Self::HeldTradesTried { date, .. }
            | Self::TradesSettled { date, .. }
            | Self::StatementsIssued { date }
            | Self::DayFinal { date }
            | Self::DaySuspended { date }
            | Self::DayResumed { date }
            | Self::ReserveToppedUp { date, .. }
            | Self::TonnesCovered { date, .. } => vec![Subject::Day(date)],
            Self::ObjectionRaised { date, account, .. }
            | Self::ObjectionResolved { date, account, .. } => {
                vec![Subject::Day(date), Subject::Account(account)]
            }
            Self::TonnesReturned { account, .. } => vec![Subject::Account(account)],
            // An auction notice is not indexed under its day. It can precede the day's opening, and
            // queries rely on the opening being the first event indexed under a day.
            Self::AuctionAnnounced { ref notice, .. } => {
                vec![Subject::Account(notice.applicant), Subject::Instrument(notice.instrument)]
            }
            Self::PreviousCloseSet { date, instrument, .. } => {
                vec![Subject::Day(date), Subject::Instrument(instrument)]
            }
            Self::TopupsShortened { date, ref parties, .. } => {
                parties.iter().copied().map(Subject::Account).chain([Subject::Day(date)]).collect()
            }
        }
    }
}
