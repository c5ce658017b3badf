//! The messages of courts' freezes.

crate::messages! {
    "freeze";
    self_transfer(account: Integer) =
        "account {account} holds the frozen allowances, so it cannot receive them";
    an_account() = "an account";
    a_pledge() = "a pledge";
    holds_no_allowances(freeze: Integer, target: Phrase) =
        "freeze {freeze} applies to {target}, so it has no allowances to transfer";
    quantity_exceeded(freeze: Integer, held: Integer, quantity: Integer) =
        "freeze {freeze} holds {held} t, but {quantity} t were requested";
    term_out_of_range(first: Day, last: Day) =
        "the last day of a freeze must be from {first} to {last}";
    cash_short(account: Integer, available: Yuan, bank: Integer, frozen: Yuan, amount: Yuan) =
        "account {account} has {available} yuan available at bank {bank} and {frozen} yuan under \
         other freezes, and the order names {amount} yuan; freeze less, queue behind the other \
         freezes, or freeze the account";
    amount_exceeded(freeze: Integer, frozen: Yuan, amount: Yuan) =
        "freeze {freeze} holds {frozen} yuan, and the order names {amount} yuan";
    pledge_state(pledge: Integer, state: Text) = "pledge {pledge} is {state}";
    unknown_freeze(freeze: Integer) =
        "freeze {freeze} is not in force; the journal's events show whether it has ended";
    claim(freeze: Integer) = "freeze {freeze}";
    money_not_reserved(freeze: Integer, account: Integer) =
        "the money of freeze {freeze} is not reserved in account {account}";
    money() = "money";
}
