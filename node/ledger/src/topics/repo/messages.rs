//! The messages of repos.

crate::messages! {
    "repo";
    too_many_offers(account: Integer, open: Integer, limit: Integer) =
        "account {account} has {open} repo offers that await their buyers, and the limit is \
         {limit}; withdraw some offers first";
    self_trade(account: Integer) = "account {account} cannot be both the buyer and the seller";
    not_positive(field: Text) = "{field} is not positive, it must be at least 0.01";
    tenor_too_long(days: Integer, limit: Integer) =
        "the return is in {days} days, at most {limit} are allowed";
    price_outside_band(lowest: Yuan, highest: Yuan) =
        "the prices of a repo must be from {lowest} to {highest} yuan";
    vintage_expiring(instrument: Instrument, until: Day) =
        "{instrument} cannot be used after {until}; propose an earlier return";
    return_date_passed(return_date: Day) =
        "the return date {return_date} and its grace period have passed; propose a later return \
         date";
    return_due_before_acceptance(repo: Integer, return_date: Day) =
        "the return of repo {repo} fell due on {return_date}, before it was accepted; propose a \
         later return";
    seller_cannot_accept(account: Integer) =
        "account {account} is the seller, and only the buyer can accept";
    not_a_party(account: Integer, repo: Integer) =
        "account {account} is not a party to repo {repo}";
    offer_expired(repo: Integer, expires_at: Integer) = "repo {repo} expired at {expires_at} ms";
    account_frozen(giver: Integer, taker: Integer) = "a court froze account {giver} or {taker}";
    allowances_insufficient(account: Integer, repo: Integer) =
        "account {account} has too few allowances available for trading for repo {repo}";
    allowances_short(
        account: Integer, trading: Integer, instrument: Instrument, repo: Integer, quantity: Integer
    ) =
        "account {account} has {trading} t of {instrument} available for trading, but repo {repo} \
         needs {quantity} t";
    money_insufficient(account: Integer, bank: Integer, repo: Integer) =
        "account {account} has too little money at bank {bank} for repo {repo}";
    money_short(account: Integer, available: Yuan, bank: Integer, repo: Integer, amount: Yuan) =
        "account {account} has {available} yuan at bank {bank}, repo {repo} needs {amount}";
    unknown_repo(repo: Integer) = "no repo {repo}";
    return_takes_reserved(repo: Integer, account: Integer) =
        "the return of repo {repo} would take assets that the exchange has reserved for orders of \
         account {account}; top the account up, or cancel the orders";
    return_takes_owed(repo: Integer, account: Integer) =
        "the return leg of repo {repo} would use allowances or money that account {account} needs \
         for undelivered trades; top up the account, or try again after those trades are settled";
    wrong_state(repo: Integer, state: Text, wanted: Text) =
        "repo {repo} is {state}, it must be {wanted}";
    return_not_due(repo: Integer, return_date: Day) =
        "the return of repo {repo} is due on {return_date}";
}
