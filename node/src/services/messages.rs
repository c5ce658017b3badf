//! The messages of the services.

registry_ledger::messages! {
    "services";
    no_ledger() = "this node has no ledger yet; use another node, or bootstrap the cluster";
    invalid_backup_id(backup_id: Quoted, digits: Integer) =
        "backup_id = {backup_id}: must be {digits} characters from 0-9 and a-f";
    offset_beyond_file(offset: Integer, file: Text, length: Integer) =
        "offset = {offset} is beyond the end of {file}, which has {length} bytes";
    unknown_backup_file(file: Quoted) = "file = {file}: the backup's manifest lists no such file";
    cut_off_not_ended(cut_off: Day) =
        "the cut-off date {cut_off} had not ended when this was proposed; submit a new proposal \
         after that date";
    holding_differs(account: Integer, held: Integer, cut_off: Day, stated: Integer) =
        "account {account} held {held} t at the end of {cut_off} according to the registry's \
         journal, not {stated} t";
    instruction_lost(instruction: Integer) =
        "this response is for an earlier instruction that also had the number {instruction} and \
         was lost in a recovery; this registry and the CCER registry must reconcile their books";
    day_not_begun(date: Day) = "{date} has not begun in Beijing; give today or an earlier date";
    unknown_proposal(proposal: Integer) = "proposal {proposal} does not exist";
    reversal_differs(event: Integer) =
        "event {event} is not a deposit, fee or issuance that matches the figures in this reversal";
    unknown_account(account: Integer) = "account {account} does not exist";
    unknown_pledge(pledge: Integer) = "pledge {pledge} does not exist";
    invalid_cursor() =
        "the cursor is not valid; pass the last cursor that you received, or no cursor to start \
         with a snapshot";
    period_reversed() = "the period's end is before its start; swap the two";
    period_too_long(limit: Integer) =
        "the period has more than {limit} entries; split it into shorter periods";
    unknown_event(event: Integer, last_event: Integer) =
        "event {event} does not exist: the last event is {last_event}";
    invalid_tile() = "a tile's width must be 1 to 256 hashes, and its level 0 to 255";
    tile_beyond_tree(size: Integer, tile: Text) =
        "the Merkle tree of {size} events does not contain {tile}";
    invalid_page_cursor() = "the cursor is not valid; pass next_cursor from the previous page";
    cursor_of_other_ledger() =
        "the cursor belongs to a ledger with other events; start again without a cursor";
    cursor_of_other_query() =
        "the cursor belongs to another account, bank or period; start again without a cursor";
    pledge_not_visible(pledge: Integer) =
        "pledge {pledge} does not exist, or you are not a party to it";
    two_start_positions() = "give after_event or after_log_index, not both";
    event_ahead(event: Integer, last_event: Integer) =
        "event {event} is beyond the end of the journal, whose last event is {last_event}";
    invalid_history() = "the history is not valid; pass the history of an earlier response unchanged";
    other_history(event: Integer) =
        "this ledger does not have the event {event} that you received: the ledger had split, or \
         it has lost events in a failover or a restore";
    unknown_bank(bank: Integer) = "filter.bank_id = {bank}: no such bank";
    unknown_platform(platform: Integer) = "filter.platform_id = {platform}: no such platform";
    dates_reversed(from_date: Text, to_date: Text) = "{from_date} is later than {to_date}";
    unknown_trade(account: Integer, trade: Integer) = "account {account} has no trade {trade}";
    not_a_customer(account: Integer, bank: Integer) =
        "account {account} has no money at bank {bank} and nothing pledged to it";
    moment_missing(field: Text) = "{field} is missing; give an event, a log index or a day";
    no_price(instrument: Instrument, date: Day) = "{instrument} has no price on {date}";
    no_trades() = "there have been no trades on any day yet";
    unknown_day(date: Day) = "{date} is not a settlement day of this registry";
    instrument_not_registered(instrument: Instrument) = "{instrument} is not registered";
    period_not_caught_up() = "this node has not caught up with the end of the period yet; retry";
    invalid_page_size(page_size: Integer, limit: Integer, usual: Integer) =
        "page_size = {page_size}: must be at most {limit}, or 0 for the default of {usual}";
    day_not_cleared(date: Day, state: Quoted) =
        "{date} is {state}; its clearing result is available only after the day is cleared";
    pledge_step_of_other_party() = "this step of the pledge must be taken by another party";
    pledge_not_for_sale() = "this pledge is not under enforcement, so its collateral cannot be sold";
    proposal_of_other_user() =
        "another user submitted this proposal; only that user may withdraw it";
    repo_allowances_short() =
        "the delivering party has fewer tradable allowances than the repo requires";
    repo_money_short() = "the paying party has less money at its bank than the repo requires";
    trade_allowances_short() = "the seller has fewer tradable allowances than the trade requires";
    trade_money_short() = "the buyer has less money at its bank than the trade requires";
    limit_of_caller(caller: Text, resource: Text, limit: Integer) =
        "{caller} has reached its limit of {limit} {resource} on this node: close unused \
         connections and streams, and read every response";
    responses_at_limit(kib: Integer) =
        "the responses to this caller's writes of the last 30 days have reached the limit of {kib} \
         KiB, so no new write is accepted: stop any program that repeats requests under new ids, \
         and ask the registry's operators to raise the limit";
    limit_of_node(caller: Text, resource: Text, limit: Integer) =
        "{caller} was refused because all callers together have reached the limit of {limit} \
         {resource} on this node: retry later or use another node";
    no_record_so_far(log_index: Integer) =
        "has no record of the requested item up to log index {log_index}";
    not_known_to_copy(so_far: Phrase) =
        "this copy of a node's data folder {so_far} and receives no updates; query a live \
         node";
    not_known_at_unknown_age(so_far: Phrase) =
        "this node {so_far}, does not know how stale its state is, and cannot reach a quorum; \
         try another node, or retry without STALE_OK";
    not_known_here(so_far: Phrase, stale_ms: Integer) =
        "this node {so_far}, may be missing the last {stale_ms} ms of changes, and cannot \
         reach a quorum; try another node, or retry without STALE_OK";
    not_leader(id: Integer, address: Text) =
        "this node is a follower; send the request to the leader, node {id} at {address}";
    no_leader() =
        "this node does not know the current leader; this attempt was not applied, but an \
         earlier attempt with the same request id may still be applied; retry with the same \
         request id";
    no_quorum() =
        "no quorum: this node cannot confirm reads or commit writes until a majority of the \
         nodes in every city responds; retry, or read with STALE_OK";
    lagging() = "this node lags behind the leader, so its state is out of date; try another node";
    superseded(by_epoch: Integer) =
        "the other nodes continued in recovery epoch {by_epoch} without this node: this node \
         was excluded or has not finished its part of the recovery, so its state is out of \
         date; try another node";
    repairing() =
        "this node serves no requests while its damaged data is being replaced; try another \
         node";
    fenced() =
        "this node is fenced and serves no requests, because it restarted without log entries \
         that it had acknowledged; try another node";
    outcome_unknown() = "the command may still commit; retry with the same request id";
    overloaded() =
        "too many requests are waiting; this attempt was not applied, but an earlier attempt \
         with the same request id may still be applied; retry later with the same request id";
    stopping() = "this node is stopping; try another node";
    read_only_copy() =
        "this is a read-only copy of a node's data folder: it accepts no writes and has no \
         later changes; read with STALE_OK";
    other_cluster(own: Text, named: Text) =
        "this node belongs to cluster {own}, but the caller expects cluster {named}";
    earlier_epoch(own: Integer) =
        "the cluster has failed over and is now in recovery epoch {own}; connect again";
    later_epoch(own: Integer) =
        "this node is in recovery epoch {own}, but the caller has seen a later epoch; try \
         another node";
    backup_in_progress(seconds: Integer) =
        "another backup is in progress on this node; if it stays idle, its checkpoint will be \
         released in {seconds} s";
    unknown_backup() =
        "this node has no checkpoint with this backup id; the backup was ended, or was idle \
         for ten minutes";
    log_purged(from_index: Integer, begins_at: Integer) =
        "log entry {from_index} has been purged on this node: the log begins at {begins_at}";
    archive_of_other_cluster(cluster: Text, epoch: Integer, requested_cluster: Text, requested_epoch: Integer) =
        "this node belongs to cluster {cluster}, recovery epoch {epoch}; the request is for \
         cluster {requested_cluster}, epoch {requested_epoch}";
    archive_of_rival_ledger() =
        "the archive is from the other side of a split ledger; take a new backup, and start a new \
         archive";
    fault() = "internal fault; the node's log has the details";
    wipe_of_other_node(name: Text, typed: Quoted) =
        "this is node {name}, not {typed}: nothing was removed";
    wipe_during_recovery(name: Text) =
        "node {name} is part of a recovery that has not finished here: run the same \
         `registryctl failover recover` again";
    wipe_of_member(name: Text) =
        "node {name} is a member of the cluster: a node can be wiped only after it was \
         retired or the cluster was recovered without it";
    wipe_of_split_ledger(name: Text) =
        "node {name} has bookings of a split ledger: save them with `registryctl failover \
         compare`, and then repeat this command with --discard-split-ledger";
    not_previewable(method: Quoted) =
        "method = {method}: must be a unary write that does not change the cluster's nodes";
    maker_revoked(proposal: Integer, maker: Text) =
        "proposal {proposal} was made with a TLS certificate of {maker} that has been revoked: \
         decline it, and propose it again if it is still wanted";
    not_authorised(role: Text, what: Text) = "{role} may not {what}";
    no_identity(cause: Text) = "{cause}";
}
