//! The messages about money and banks.

crate::messages! {
    "cash";
    fees_owed(account: Integer, owed: Yuan) =
        "account {account} owes {owed} yuan of trading fees, which must stay in the account";
    unknown_instruction(bank: Integer, number: Text) =
        "bank {bank} has no payment instruction {number}";
    instruction_differs(number: Text, instructed: Yuan, amount: Yuan) =
        "payment instruction {number} is for {instructed} yuan, not for {amount} yuan; an amount \
         that the bank pays is negative";
    paid_before_day(bank_date: Day, date: Day) =
        "a payment of {bank_date} cannot be for the settlement day {date}";
    booked_as_settlement() = "as a payment between banks";
    booked_under_other_reference() = "by hand under another reference";
    no_unmatched_payment(bank: Integer, reference: Text) =
        "bank {bank} has no unmatched payment that was booked by hand as {reference}";
    matched_amount_differs(event: Integer, booked: Yuan, amount: Yuan) =
        "event {event} booked {booked} yuan, not {amount} yuan";
    too_many_amounts(count: Integer, limit: Integer) =
        "the request has {count} amounts, but at most {limit} are allowed";
    account_number_invalid(account: Text) = "{account} is not the number of a bank account";
    other_bank_account(account: Text, bank: Integer, registered: Text) =
        "the payment is on account {account}, but the settlement account of bank {bank} is \
         {registered}";
    unknown_bank(bank: Integer) = "no settlement bank {bank}";
    bank_id_out_of_range(bank: Integer) =
        "bank_id is {bank}, but an interbank code must be from 100 to 999";
    bank_exists(bank: Integer, name: Text) =
        "bank {bank} has already been admitted under the name {name}";
    trades_paid_through(account: Integer, date: Day) =
        "account {account} has paid for its trades through {date}";
    control_account_short(bank: Integer, available: Yuan, amount: Yuan) =
        "the control account at bank {bank} has {available} yuan, but {amount} yuan were requested";
    no_locked_proceeds(account: Integer, instrument: Instrument, bank: Integer) =
        "account {account} has no locked proceeds of {instrument} at bank {bank}";
    available_short(account: Integer, available: Yuan, bank: Integer, amount: Yuan) =
        "account {account} has {available} yuan available at bank {bank}, but {amount} yuan were \
         requested";
    amount_not_positive(field: Text, amount: Yuan) =
        "{field} is {amount}, it must be at least 0.01";
    reference_too_long(field: Text, length: Integer, limit: Integer) =
        "{field} has {length} bytes without spaces, at most {limit} are allowed";
    too_many_references(count: Integer, limit: Integer) =
        "the request has {count} references, but at most {limit} are allowed";
    reference_not_used(field: Text) =
        "{field} must be omitted, because this command does not book a payment";
    booked_for_account(account: Integer) = "for account {account}";
    booked_in_suspense() = "as money in suspense";
    booked_into_reserve() = "into the reserve";
    payment_already_booked(
        payment: Text, bank: Integer, date: Text, purpose: Phrase, event: Integer
    ) =
        "payment {payment} of bank {bank} was already booked on {date} {purpose}: see event \
         {event}";
    payment_not_in_suspense(bank: Integer, payment: Text) =
        "bank {bank} has no payment {payment} in suspense; check whether the payment arrived under \
         another reference";
    payment_short(payment: Text, bank: Integer, left: Yuan, amount: Yuan) =
        "payment {payment} of bank {bank} has {left} yuan left in suspense, but {amount} yuan were \
         requested";
    balance_negative(balance: Yuan) = "balance_yuan is {balance}, it must not be less than 0";
    report_in_future(date: Day) =
        "{date} is in the future in Beijing; report the balance for today or an earlier day";
    report_older(bank: Integer, reported: Day, date: Day) =
        "bank {bank} has already reported its balance for {reported}, which is later than {date}";
    no_reserve_debt(account: Integer, bank: Integer) =
        "account {account} owes the reserve nothing at bank {bank}";
    repayment_exceeds_debt(account: Integer, claim: Yuan, bank: Integer, amount: Yuan) =
        "account {account} owes the reserve {claim} yuan at bank {bank}, but the repayment is \
         {amount} yuan";
    reserve_not_needed(account: Integer, available: Yuan, bank: Integer, trade: Integer) =
        "account {account} has {available} yuan at bank {bank}, which is enough for trade {trade}; \
         retry the trade instead";
    reserve_exhausted(
        account: Integer, shortfall: Yuan, trade: Integer, bank: Integer, reserve: Yuan
    ) =
        "account {account} is short of {shortfall} yuan for trade {trade}, but the reserve at bank \
         {bank} has only {reserve} yuan; fund the reserve first";
    cover_frozen(trade: Integer, seller: Integer, buyer: Integer) =
        "trade {trade}: a court has frozen account {seller}, account {buyer} or the allowances";
    cover_lacks_allowances(
        trade: Integer, account: Integer, quantity: Integer, instrument: Instrument
    ) =
        "trade {trade}: account {account} has less than {quantity} t of {instrument} available for \
         trading";
    cover_price_outside_band(lowest: Yuan, highest: Yuan, trade: Integer, price: Yuan) =
        "the reserve covers only prices from {lowest} to {highest} yuan, and trade {trade} is at \
         {price} yuan";
    cover_exceeds_limit(account: Integer, limit: Yuan) =
        "account {account} would owe the reserve more than the limit of {limit} yuan";
    repayment_period_open(account: Integer, repay_by: Day) =
        "account {account} can repay the reserve until {repay_by}";
    no_secured_debt(account: Integer, bank: Integer) =
        "account {account} has no secured debt at bank {bank}";
    suspense_short(bank: Integer, suspense: Yuan, amount: Yuan) =
        "bank {bank} has {suspense} yuan in suspense, but {amount} yuan were requested";
    too_many_withdrawals(account: Integer, open: Integer, limit: Integer) =
        "account {account} has {open} open withdrawals, and the limit is {limit}; wait until its \
         banks have processed them";
    withdrawal_not_reserved(withdrawal: Integer, account: Integer) =
        "the amount of withdrawal {withdrawal} is not reserved in account {account}";
    withdrawal_closed(withdrawal: Integer) =
        "withdrawal {withdrawal} has already been paid out or refused";
    unknown_withdrawal(bank: Integer, withdrawal: Integer) =
        "bank {bank} has no withdrawal request {withdrawal}";
    unknown_trade(trade: Integer, date: Day) = "trade {trade} does not exist on {date}";
    held_for_allowances(trade: Integer, date: Day) =
        "trade {trade} of {date} is held for missing allowances, which money cannot replace";
    held_for_pledge(trade: Integer, date: Day) =
        "trade {trade} of {date} is held because its allowances are pledged";
    held_for_freeze(trade: Integer, date: Day) =
        "trade {trade} of {date} is held because of a court freeze";
    trade_not_held(trade: Integer, date: Day) = "trade {trade} is not held on {date}";
    bank_date_ahead(date: Day) =
        "the bank's date {date} has not begun in Beijing; book the payment on that day or later";
    bank_date_too_old(date: Day, limit: Integer) =
        "the bank's date {date} is more than {limit} days ago; check the date, or book the payment \
         without it";
    bank_short(bank: Integer, date: Day) =
        "withdrawals at bank {bank} are held, because its balance for {date} is not reconciled \
         with the registry's books";
}
