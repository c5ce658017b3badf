//! The messages of reads of past states.

crate::messages! {
    "history";
    unknown_account(account: Integer) = "account {account} does not exist";
    event_ahead(event: Integer, last_event: Integer) =
        "event {event} was requested, but the latest event is {last_event}";
    moment_event_ahead(event: Integer, last_event: Integer) =
        "event {event} does not exist yet: the latest event is {last_event}";
    log_index_ahead(log_index: Integer, last_index: Integer) =
        "log index {log_index} is ahead of this node, whose log is at index {last_index}";
    date_ahead(date: Day) = "{date} is after the ledger's current date in Beijing";
    before_first_event(date: Day, first: Integer) =
        "{date} is before the registry's first event, at {first} ms";
    unknown_day(date: Day) = "{date} is not a settlement day of this registry";
    unknown_trade(trade: Integer, date: Day) = "trade {trade} does not exist on {date}";
}
