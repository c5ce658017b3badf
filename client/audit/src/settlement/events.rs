//! The events of settlement days, trades and auctions.

use crate::journal::event::topic_events;

topic_events! {
    /// A settlement day opened, and pending-in allowances became tradable.
    9 DayOpened (Day, since 1, None, Alone) { date: Date, topup_window_ms: i64, }
    /// A chunk of the trade stream was accepted.
    10 TradesAccepted (Trades, since 1, None, Alone) {
        date: Date, chunk: u64, first: u64, count: u64, trades_sha256: [u8; 32],
    }
    /// The exchange submitted the day's manifest (its totals and hash), so the day accepts no more
    /// trades.
    11 DayClosed (Day, since 1, None, Alone) {
        date: Date, trades: u64, tonnes: i64, fen: i64, trades_sha256: [u8; 32],
        closes: Vec<(Instrument, i64)>,
    }
    /// The day was cleared: its settlement obligations were computed.
    12 DayCleared (Day, since 1, None, Alone) { date: Date, clearing_sha256: [u8; 32], }
    /// The exchange confirmed the clearing.
    13 ClearingConfirmed (Day, since 1, None, Alone) { date: Date, }
    /// The exchange disputed the clearing.
    14 ClearingDisputed (Day, since 1, None, Alone) { date: Date, clearing_sha256: [u8; 32], }
    /// A trade was replaced or voided.
    15 TradeAmended (Trades, since 1, None, Alone) {
        date: Date, before: TradeLine, after: Option<TradeLine>, reason: String,
    }
    /// The ledger made its first attempt to deliver a range of trades. It delivered all except
    /// those in `held`.
    16 TradesDelivered (Trades, since 1, None, Alone) {
        date: Date, first: u64, count: u64, held: Vec<(u64, TradeStatus)>,
    }
    /// Trades whose delivery was on hold were retried, or were marked as failed.
    17 HeldTradesTried (Trades, since 1, None, Alone) {
        date: Date, results: Vec<(u64, TradeStatus)>,
    }
    /// Trades that were submitted individually, rather than in the day's chunks, were delivered
    /// immediately.
    18 TradesSettled (Trades, since 1, None, Alone) {
        date: Date, first: u64, count: u64, trades_sha256: [u8; 32],
    }
    /// The day's statements were issued.
    19 StatementsIssued (Day, since 1, None, Alone) { date: Date, }
    /// An account holder objected to its statement.
    20 ObjectionRaised (Day, since 1, None, Alone) { date: Date, account: u64, text: String, }
    /// The registry resolved an objection.
    21 ObjectionResolved (Day, since 1, None, Alone) {
        date: Date, account: u64, resolution: String,
    }
    /// The day was finalized.
    22 DayFinal (Day, since 1, None, Alone) { date: Date, }
    /// The day was suspended.
    23 DaySuspended (Day, since 1, None, Checker) { date: Date, }
    /// The suspended day was resumed.
    24 DayResumed (Day, since 1, None, Checker) { date: Date, }
    /// The reserve paid a buyer's shortfall, and the trade was delivered.
    68 ReserveUsed (ReserveUse, since 1, Fixed, Checker) {
        date: Date, trade: u64, claim_fen: i64, document: String,
    }
    /// Fee income was moved into the reserve, so that the reserve can pay for a trade in the next
    /// event.
    73 ReserveToppedUp (Trades, since 9, Fixed, Alone) { date: Date, trade: u64, }
    /// The allowances that a seller was short of were moved into its trading position. The next
    /// event retries the trade.
    74 TonnesCovered (Trades, since 9, Derived, Alone) {
        date: Date, trade: u64, seller: u64, instrument: Instrument, owed: i64,
    }
    /// A seller returned allowances that the reserve had delivered for it.
    75 TonnesReturned (Trades, since 9, Derived, Alone) {
        account: u64, instrument: Instrument, owed: i64,
    }
    /// The notice of an auction was entered or replaced.
    78 AuctionAnnounced (Trades, since 9, Derived, ByTopic) { auction: u64, notice: AuctionNotice, }
    /// The previous close was set for an instrument that resumes trading after a gap, as the base
    /// of its price limits.
    79 PreviousCloseSet (Day, since 9, None, Checker) {
        date: Date, instrument: Instrument, price_fen: i64, document: String,
    }
    /// The trading totals from before the registry's first day were recorded.
    80 EarlierTotalsSet (Day, since 9, None, Checker) { totals: EarlierTotals, }
}
