//! The messages of reservations for orders.

crate::messages! {
    "pre_trade";
    event_ahead(event: Integer, last_event: Integer) =
        "event {event} is beyond the end of the journal, whose last event is {last_event}";
    allowances_short(account: Integer, free: Integer, instrument: Instrument, quantity: Integer) =
        "account {account} can sell {free} t more of {instrument}, but the reservation needs \
         {quantity} t";
    money_short(account: Integer, free: Yuan, bank: Integer, amount: Yuan) =
        "account {account} can spend {free} yuan more at bank {bank} after trading fees, but the \
         reservation needs {amount} yuan";
    instrument_not_reserved(date: Day) = "nothing is reserved for {date}";
    nothing_reserved(account: Integer) = "nothing is reserved on account {account}";
    release_exceeds_allowances(
        reserved: Integer, instrument: Instrument, account: Integer, quantity: Integer
    ) =
        "only {reserved} t of {instrument} are reserved on account {account}, so {quantity} t \
         cannot be released";
    release_exceeds_money(reserved: Yuan, bank: Integer, account: Integer, amount: Yuan) =
        "only {reserved} yuan at bank {bank} are reserved on account {account}, so {amount} yuan \
         cannot be released";
    invalid_order_id() =
        "an order id must have 1 to 64 letters, digits, points, colons, hyphens or underscores";
    order_exists(account: Integer, order: Text) =
        "account {account} already has a reservation for order {order}; nothing more was reserved";
    too_many_orders(account: Integer, limit: Integer) =
        "account {account} has reached the limit of {limit} reserved orders; release an order, or \
         reserve without an order id";
    unknown_order(account: Integer, order: Text) =
        "account {account} has no reservation for order {order}";
    order_has_allowances(order: Text, quantity: Integer, instrument: Instrument) =
        "order {order} has only {quantity} t of {instrument} reserved";
    order_has_money(order: Text, amount: Yuan, bank: Integer) =
        "order {order} has only {amount} yuan at bank {bank} reserved";
    order_at_other_bank(order: Text, bank: Integer, given: Integer) =
        "the money for order {order} is reserved at bank {bank}, not at bank {given}";
    reserved_for_named_orders(account: Integer) =
        "this would release assets that account {account} has reserved under an order id; give \
         that order id";
}
