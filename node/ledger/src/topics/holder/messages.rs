//! The messages of accounts and their holders.

crate::messages! {
    "holder";
    rename_needs_later_rules() = "names change under version 6 of the rules";
    account_exists(uscc: Text, account: Integer) = "{uscc} already has account {account}";
    account_numbers_used() = "all account numbers are used";
    position_short(
        account: Integer, available: Integer, instrument: Instrument, quantity: Integer
    ) =
        "account {account} has {available} t of {instrument} in that position, but {quantity} t \
         were requested";
    unknown_account(account: Integer) = "no account {account}";
    quantity_not_positive(field: Text, quantity: Integer) =
        "{field} is {quantity} t, it must be at least 1 t";
    overflow(field: Text) =
        "{field} is too large: a product or a sum would exceed the registry's range";
    self_succession(account: Integer) = "account {account} cannot be its own successor";
    account_closed(account: Integer) = "account {account} is closed and cannot be reopened";
    still_holds_allowances(account: Integer, instrument: Instrument) =
        "account {account} still holds {instrument}; transfer it first";
    still_holds_money(account: Integer, bank: Integer) =
        "account {account} still has money at bank {bank}; pay it out first";
    still_owes_reserve(account: Integer) = "account {account} still owes the reserve";
    recall_pending(account: Integer) = "allowances are still to be recalled from account {account}";
    still_frozen(account: Integer) = "account {account} is still under a court freeze";
    still_restricted(account: Integer) = "account {account} is still under a restriction";
    surrender_waits(account: Integer) =
        "a surrender by account {account}, or a surrender that it helps with, is still pending";
    obligation_open(account: Integer, year: Integer) =
        "account {account} still owes allowances for {year}";
    repo_open(account: Integer) = "a repo of account {account} is still offered or open";
    offsets_left(account: Integer) = "account {account} still has offsets; return them first";
    lock_open(account: Integer) = "account {account} still has locked allowances";
    undertaking_open(account: Integer) =
        "account {account} has an open undertaking to pledge; end it first";
    deduction_remains(account: Integer) =
        "account {account} has a deduction on record; its province must cancel it first";
    holds_pledge_claim(account: Integer) = "account {account} holds the claim of an open pledge";
    account_of_province(account: Integer) = "account {account} belongs to a provincial authority";
    answers_for_predecessor(account: Integer, predecessor: Integer) =
        "account {account} is liable for the open obligations of account {predecessor}";
    trade_undelivered(account: Integer, date: Day) =
        "a trade of account {account} on {date} is not delivered yet";
    fees_unpaid(account: Integer) = "account {account} has trading fees to pay; charge them first";
    emissions_unverified(account: Integer, year: Integer) =
        "the emissions of account {account} in {year} are not verified; record them first";
    consent_out_of_range(limit: Integer) =
        "a consent must end between today and {limit} days from today";
    no_consent(account: Integer, bank: Integer) =
        "account {account} has no current consent for bank {bank} to see its emissions; ask the \
         firm for its consent";
    import_without_money() =
        "an imported account cannot have a cash balance; import it without \
         money, and ask its bank to book the balance";
    no_accounts() = "no accounts were given";
    too_many_accounts(count: Integer, limit: Integer) =
        "{count} accounts, at most {limit} are allowed";
    credit_code_repeated(uscc: Text) = "{uscc} appears twice in this request";
    instrument_repeated(instrument: Instrument) = "{instrument} appears twice in this account";
    bank_repeated(bank: Integer) = "bank {bank} appears twice in this account";
    amount_not_positive(amount: Yuan) = "amount_yuan is {amount}, it must be at least 0.01";
    quantity_negative(field: Text, quantity: Integer) =
        "{field} is {quantity} t, it must be at least 0 t";
    holding_empty() =
        "an opening holding must be at least 1 t; omit the instruments that the account does not \
         hold";
    province_decides(province: Text, account: Integer) =
        "province {province} decides on a merger or division of account {account}; it must propose \
         this itself";
    province_not_needed() = "this transfer does not need a province's decision; omit the province";
    court_transfer_keeps_obligations() =
        "the liable account must be the sender or the receiver, and a transfer by court order \
         cannot change the liability";
    successor_missing(account: Integer, year: Integer) =
        "account {account} still owes allowances for {year}; specify the account that is liable \
         for them";
    other_province_decides(province: Text, maker: Text) =
        "province {province} must propose this itself, not {maker}";
    second_officer_needed() =
        "one officer alone cannot cancel a firm's holdings; propose it as an order, for a second \
         officer to approve";
    second_person_needed(account: Integer) =
        "one person cannot commit account {account} to this; propose it as \
         an order, for a second person to approve";
    order_of_other_account(account: Integer) = "the order does not concern account {account}";
    wrong_deciders(maker: Text, checker: Text, account: Integer) =
        "{maker} and {checker} are not two representatives of account {account}; two officers may \
         only surrender, cancel and withdraw for it";
    limit_negative() = "a limit must not be less than 0";
    daily_limit(
        quantity_limit: Integer, amount_limit: Yuan, account: Integer, quantity: Integer,
        amount: Yuan
    ) =
        "one person may commit {quantity_limit} t and {amount_limit} yuan of account {account} per \
         day, and this request would bring the totals to {quantity} t and {amount} yuan; propose \
         it as an order, for a second person to approve";
    too_many_restrictions(account: Integer, limit: Integer) =
        "account {account} has {limit} restrictions, no more are allowed; lift one first";
    unknown_restriction(account: Integer, restriction: Integer) =
        "account {account} has no restriction {restriction} from this authority; the account's \
         details list the restrictions in force";
    text_blank() = "text is blank";
}
