//! The messages of settlement.

crate::messages! {
    "settlement";
    replacement_number_differs(trade: Integer, number: Integer) =
        "the replacement of trade {trade} has number {number}";
    replacement_unchanged(trade: Integer) = "the replacement of trade {trade} has the same content";
    invalid_auction_prices(lowest: Yuan) =
        "the lowest price {lowest} must be at least 0.01, and not above the highest";
    auction_has_trades(auction: Integer, date: Day) =
        "auction {auction} of {date} already has trades, so it cannot be changed";
    auction_hours_overlap(auction: Integer, date: Day) =
        "the hours overlap with auction {auction} of {date}, so a trade could belong to either \
         auction; choose other hours";
    too_many_auctions(date: Day, count: Integer) =
        "{date} has {count} auctions, no more are allowed";
    open_or_disputed() = "OPEN or DISPUTED";
    auction_day_unavailable(date: Day) = "{date} is not a trading day that can still be opened";
    auction_of_authority() =
        "an authority can only sell, must sell from its own account, and must propose the auction \
         itself";
    chunk_empty() = "the chunk has no trades";
    chunk_too_large(count: Integer, limit: Integer) =
        "the chunk has {count} trades, at most {limit} are allowed";
    chunk_number_zero() = "chunk_number is 0, chunks begin at 1";
    chunk_conflict(chunk: Integer, date: Day) =
        "chunk {chunk} of {date} was already accepted with different content";
    chunk_gap(chunk: Integer, date: Day, next: Integer) =
        "chunk {chunk} of {date} was received, but the next chunk must be {next}";
    clearing_imbalance(receives: Phrase, pays: Phrase) = "banks receive {receives} and pay {pays}";
    wrong_state(date: Day, state: Text, needed: Phrase) =
        "{date} is {state}, but this operation requires {needed}";
    proceeds_back_orders(account: Integer) =
        "account {account} can reserve the proceeds of its sales for new orders; amend its sale after \
         the manifest, or release the reservations of all accounts first";
    resumed_day() = "the day resumed by two registry officers";
    unknown_day(date: Day) = "no settlement day {date}; open it first";
    return_exceeds_debt(
        account: Integer, owed: Integer, instrument: Instrument, quantity: Integer
    ) =
        "account {account} owes the reserve {owed} t of {instrument}, but the repayment is \
         {quantity} t";
    invalid_step(max_trades: Integer, limit: Integer) =
        "max_trades is {max_trades}, it must be 1 to {limit}";
    sequence_zero() = "from_sequence is 0, sequences begin at 1";
    delivery_gap(from_sequence: Integer, next: Integer, date: Day) =
        "delivery was requested from sequence {from_sequence}, but the next sequence on {date} is \
         {next}";
    topups_ended(date: Day, deadline: Integer) = "top-ups for {date} ended at {deadline} ms";
    topups_open(date: Day, deadline: Integer) =
        "top-ups for {date} are possible until {deadline} ms";
    no_trade_numbers() = "no trade numbers were given";
    too_many_trade_numbers(count: Integer, limit: Integer) =
        "{count} trade numbers, at most {limit} are allowed";
    trade_frozen(seller: Integer, buyer: Integer) =
        "a court has frozen account {seller}, account {buyer} or the allowances to be sold";
    allowances_short(
        account: Integer, trading: Integer, instrument: Instrument, quantity: Integer
    ) =
        "account {account} has {trading} t of {instrument} available for trading, but {quantity} t \
         are needed";
    money_short(account: Integer, available: Yuan, bank: Integer, amount: Yuan) =
        "account {account} has {available} yuan at bank {bank}, {amount} are needed";
    manifest_differs(date: Day, field: Text, sent: Text, received: Text) =
        "the manifest of {date} states {field} {sent}, but the registry received {received}";
    weekend(date: Day) = "{date} is a Saturday or a Sunday";
    holiday(date: Day) = "{date} is a holiday";
    future_day(date: Day) = "{date} is after the ledger's current date in Beijing";
    day_out_of_order(date: Day, last: Day) =
        "{date} is not later than the last settlement day {last}";
    previous_day_not_final(last: Day, state: Text, date: Day) =
        "{last} is {state}; it must be FINAL before {date} opens";
    previous_day_has_objections(last: Day, open: Integer) =
        "{last} has {open} unanswered objections";
    earlier_day_unopened(date: Day, first: Day) =
        "the next trading day is {first}, not {date}; settle that day first, even if it has no \
         trades, or ask two registry officers to skip it";
    clearing_differs(date: Day) =
        "the exchange's clearing of {date} differs from the registry's, so this request changed nothing; \
         compare the trades, including those that were settled immediately";
    before_delivery() = "a day whose delivery has not begun";
    price_not_positive(price: Yuan) = "price is {price}, it must be at least 0.01";
    instrument_already_traded(instrument: Instrument, date: Day) =
        "{instrument} has already been traded on {date} under its current price limits";
    close_stands(instrument: Instrument, last: Day) =
        "{instrument} had listed trades on the previous trading day, {last}, so that day's closing \
         price applies";
    window_already_short(date: Day) =
        "the top-up window of {date} already ends by that time, or within the notice period of 30 \
         minutes";
    objection_late(date: Day) = "the time to object to {date} ended when the next day opened";
    day_not_final() = "a day that is not FINAL yet";
    no_trade_of_account(account: Integer, date: Day) = "account {account} has no trade on {date}";
    objection_open(account: Integer, date: Day) =
        "account {account} already has an unanswered objection for {date}";
    too_many_objections(account: Integer, date: Day, limit: Integer) =
        "account {account} has objected to {date} {limit} times, no more are allowed";
    unknown_objection(account: Integer, date: Day) =
        "account {account} has no open objection on {date}";
    objections_unanswered(date: Day, open: Integer) = "{date} has {open} unanswered objections";
    trades_held(held: Integer, date: Day) =
        "{held} trades of {date} are held; deliver them or end them as failed first";
    statements_missing(date: Day) = "statements of {date} have not been issued";
    running_day() = "a running day that is not FINAL";
    state_before_suspension_missing(date: Day) =
        "the state of {date} before its suspension is missing";
    trade_number_zero() = "trade_number is 0, numbers begin at 1";
    trade_duplicate(trade: Integer) = "trade {trade} was already received with the same content";
    trade_conflict(trade: Integer) = "trade {trade} was already received with different content";
    instrument_not_traded(instrument: Instrument, date: Day) =
        "{instrument} is not traded on {date}";
    unknown_account(account: Integer) = "no account {account}";
    unknown_bank(bank: Integer) = "no settlement bank {bank}";
    self_trade(account: Integer) = "account {account} cannot be both the buyer and the seller";
    quantity_not_positive(quantity: Integer) = "quantity is {quantity} t, it must be at least 1 t";
    wrong_trade_size(quantity: Integer, kind: Phrase, block_from: Integer) =
        "a {kind} trade cannot be for {quantity} t: a listed trade must be below {block_from} t, \
         and a block trade must be at least that quantity";
    price_outside_limits(
        price: Yuan, low: Yuan, high: Yuan, kind: Phrase, instrument: Instrument, date: Day,
        previous_close: Yuan
    ) =
        "price {price} is outside {low} to {high}, the {kind} limits of {instrument} on {date} \
         (previous close {previous_close})";
    outside_trading_hours(traded_at: Integer, hours: Text, kind: Phrase, date: Day) =
        "traded_at_ms {traded_at} is outside {hours} in Beijing, the {kind} hours on {date}";
    unknown_auction(instrument: Instrument, date: Day) =
        "no auction of {instrument} on {date} at this time has this buyer or seller as its \
         applicant; announce the auction first";
    price_outside_auction(price: Text, auction: Integer, date: Day) =
        "price {price} is outside the limits of auction {auction} of {date}";
    auction_quantity_exceeded(auction: Integer, date: Day, quantity: Integer, traded: Integer) =
        "auction {auction} of {date} is for {quantity} t, of which {traded} t are traded";
    traded_on_other_day(traded_at: Integer, date: Day) =
        "traded_at_ms {traded_at} is not on {date} in Beijing";
    unknown_trade(trade: Integer, date: Day) = "trade {trade} does not exist on {date}";
    trade_final(trade: Integer, date: Day) =
        "trade {trade} of {date} was settled immediately and cannot be changed";
    trade_voided(trade: Integer, date: Day) = "trade {trade} of {date} has already been voided";
    trade_named_twice(trade: Integer, date: Day) =
        "trade {trade} of {date} appears twice in this request";
    trade_not_held(trade: Integer, date: Day) = "trade {trade} is not held on {date}";
    sum(amount: Yuan) = "{amount}";
    sum_too_large() = "more than fits";
    state(state: Text) = "{state}";
    listed() = "listed";
    block() = "block";
}
