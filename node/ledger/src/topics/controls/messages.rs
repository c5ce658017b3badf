//! The messages of proposals and financial controls.

crate::messages! {
    "controls";
    day_too_old(date: Day, limit: Integer) =
        "{date} is more than {limit} days before the latest settlement day, so its trades cannot \
         be corrected any more";
    trade_unchanged(trade: Integer, date: Day) = "trade {trade} of {date} is already booked like this";
    trade_has_credit(trade: Integer, date: Day) =
        "trade {trade} of {date} sold collateral or has an open loan from the reserve; reverse it \
         first, and then rebook it";
    content_empty() = "the content is empty";
    content_too_long(length: Integer, limit: Integer) =
        "the content has {length} bytes, {limit} are allowed";
    proposals_too_large(length: Integer, limit: Integer) =
        "open proposals would hold {length} bytes, {limit} are allowed; approve or decline some \
         first";
    makers_proposals_too_large(
        maker: Text, count: Integer, length: Integer, count_limit: Integer, length_limit: Integer
    ) =
        "{maker} has {count} open proposals, which would total {length} bytes with this proposal; \
         the limits are {count_limit} proposals and {length_limit} bytes; have some proposals \
         approved, or withdraw them first";
    self_approval(actor: Text) = "{actor} proposed this; another officer must approve it";
    content_differs(proposal: Integer, proposed: Text, approved: Text) =
        "proposal {proposal} has the content hash {proposed}, but the approval is for {approved}; \
         review the proposal again";
    content_missing() =
        "the approval did not include the proposed content; send the approval again";
    no_approval_needed() =
        "this command does not need a second person's approval; send it directly";
    maker_cannot_decline(actor: Text) =
        "{actor} proposed this; withdraw it instead of declining it";
    not_maker(actor: Text) =
        "{actor} did not make this proposal, and only its maker can withdraw it";
    only_maker_withdraws(maker: Text) =
        "{maker} proposed this; decline it instead of withdrawing it";
    proposal_expired(proposal: Integer, expires_at: Integer) =
        "proposal {proposal} expired at {expires_at} ms";
    unknown_proposal(proposal: Integer) =
        "proposal {proposal} is not open; the journal's events show its outcome";
    too_many_identities(limit: Integer) = "a person has at most {limit} identities";
    invalid_identity(identity: Text) =
        "{identity} is not an identity; write the role and the name, such as registry/officer-1";
    identity_taken(identity: Text, person: Text) =
        "{identity} is registered for {person}; remove it from that person first";
    same_person(maker: Text, checker: Text) =
        "{maker} and {checker} belong to one person; another person must approve this";
    second_officer_needed() =
        "one officer cannot do this alone; propose it as an order, for a \
         second officer to approve";
    only_bank_books(bank: Integer) =
        "only bank {bank} books the money that it receives and reports its \
         balance; ask the bank to do it";
    reference_required() = "every payment needs the bank's reference";
    not_an_order() =
        "this command cannot be proposed as an order of two officers; send it directly";
    issuance_document_used(event: Integer, instrument: Instrument, account: Integer) =
        "event {event} already issued {instrument} to account {account} under this document; a \
         further issuance needs its own document";
    allocation_document_used(allocation: Integer, instrument: Instrument, account: Integer) =
        "allocation {allocation} already booked {instrument} for account {account} under this \
         document; a further entry needs its own document";
    unknown_event(event: Integer) = "the journal has no event {event}";
    event_already_reversed(reversal: Integer, event: Integer) =
        "event {reversal} has already reversed event {event}";
    amount_never_received(bank: Integer) = "bank {bank} never received this amount";
    fees_short(bank: Integer, fees: Yuan, amount: Yuan) =
        "the fees at bank {bank} are {fees} yuan, and the refund needs {amount} yuan";
    clock_differs() =
        "the leader's clock does not show the stated time, or the proposal is more than an hour \
         old; check the clocks, and propose again";
    time_not_ahead() =
        "ledger time is not more than a minute ahead of the leader's clock, so it need not be set \
         back";
    day_already_opened(date: Day) =
        "the settlement day {date} has been opened, so ledger time cannot go back before that day; \
         propose again on that day";
    unknown_trade(trade: Integer, date: Day) = "trade {trade} does not exist on {date}";
    trade_not_delivered(trade: Integer, date: Day) = "trade {trade} of {date} was not delivered";
    trade_already_reversed(event: Integer, trade: Integer, date: Day) =
        "event {event} has already reversed trade {trade} of {date}";
    no_objection(trade: Integer, date: Day) =
        "neither party of trade {trade} has objected to its statement of {date}";
    no_closed_withdrawal(event: Integer) =
        "event {event} did not confirm a withdrawal that is closed now";
    booking_partly_used(balance: Yuan, amount: Yuan, bank: Integer) =
        "only {balance} of the {amount} yuan are left at bank {bank}; first reverse the bookings \
         that used the rest";
    booking_changed() =
        "the booking cannot be reversed, because its record has changed since, for example \
         through the return of an excess";
    two_staff_members_needed(bank: Integer) =
        "one staff member of bank {bank} must propose this and another must approve it, each with \
         a personal TLS certificate";
}
