//! The messages of the outflow gate.

crate::messages! {
    "outflow";
    account_frozen(account: Integer) = "account {account} is frozen by a court";
    account_restricted(restriction: Integer, account: Integer) =
        "restriction {restriction} on account {account} forbids this operation; the authority that \
         imposed the restriction must lift it first";
    repo_takes_owed_allowances(account: Integer) =
        "account {account} needs these allowances for pending trades; accept after those trades \
         are settled";
    allowances_owed(account: Integer, owed: Integer, instrument: Instrument) =
        "account {account} must deliver {owed} t of {instrument} for pending trades; leave the \
         allowances in the trading position until those trades are settled";
    money_owed(account: Integer, owed: Yuan, bank: Integer) =
        "account {account} must pay {owed} yuan at bank {bank} for pending trades; leave the money \
         there until those trades are settled";
    repo_takes_reserved_allowances(account: Integer) =
        "the exchange has reserved these allowances for orders of account {account}; accept the \
         repo after the reservation has ended";
    allowances_reserved(reserved: Integer, instrument: Instrument, account: Integer) =
        "the exchange has reserved {reserved} t of {instrument} for orders of account {account}; \
         cancel the orders, or wait until the day's trades are delivered";
    money_reserved(reserved: Yuan, bank: Integer, account: Integer) =
        "the exchange has reserved {reserved} yuan at bank {bank}, including trading fees, for \
         orders of account {account}; cancel the orders, or wait until the day's trades are \
         delivered";
    reserve_owed(account: Integer) = "account {account} must repay the reserve first";
    withdrawal_while_reserve_owed(account: Integer) =
        "account {account} owes the reserve, and cannot withdraw money until the debt is repaid";
    recall_pending(account: Integer) =
        "allowances are still to be recalled from account {account}; the registry must complete \
         the recall first";
    province_sells_at_auction(account: Integer) =
        "account {account} belongs to a provincial authority, which sells only in an auction that \
         it proposed; check the seller's account number";
}
