//! The messages of the alarms.

registry_ledger::messages! {
    "alarm";
    node(name: Text, id: Integer) = "{name} (node {id})";
    nodes(first: Phrase, last: Phrase) = "{first}, {last}";
    no_node() = "nobody";
    bank_short(bank: Integer, amount: Yuan, date: Day) =
        "bank {bank} reported {amount} yuan less than the registry's books for {date}: \
         withdrawals at that bank may not be covered";
    calendar_missing(year: Integer) =
        "the trading calendar for {year} has not been entered, so that year's holidays count as \
         trading days";
    clock_stepped(seconds: Integer) =
        "the clock of this node has stepped by {seconds} s: the node counts on from its last \
         trusted time; correct the clock, or have two operators run `registryctl cluster \
         accept-time` if the new time is correct";
    clock_unconfirmed(minutes: Integer) =
        "by its clock, this node was down for {minutes} min, which exceeds \
         raft.clock_downtime_limit_ms: the node accepts no writes; correct the clock, or have two \
         operators run `registryctl cluster accept-time` if the clock is correct";
    ledger_time_ahead(seconds: Integer) =
        "ledger time is {seconds} s ahead of the clocks of a majority of the voters: it stands \
         still until the clocks reach it, so deadlines are wrong";
    city_clocks_differ(by_ms: Integer, city: Text) =
        "the clock of this node is {by_ms} ms behind the clocks in {city}: check the time sources \
         of both cities";
    repair_begun(cause: Text) = "this node's data is damaged, and its repair has begun: {cause}";
    repair_waiting(cause: Text, obstacle: Text) =
        "this node's data is damaged: {cause}; the repair is waiting, because {obstacle} \
         (`registryctl runbook data-damaged`)";
    day_disputed(date: Day) =
        "the clearing of settlement day {date} is disputed: no trades are delivered until the \
         exchange confirms a new clearing result";
    day_late(date: Day) =
        "settlement day {date} is not final although its date has passed: the next day cannot be \
         opened until it is finalized";
    rival_ledger(nodes: Phrase) =
        "the ledger has split: this node continues, but {nodes} may have other bookings; list \
         them with `registryctl failover compare`";
    superseded(epoch: Integer) =
        "the cluster was recovered without this node in recovery epoch {epoch}: wipe this node";
    recovery_unfinished(epoch: Integer, lost_city: Text) =
        "the recovery of epoch {epoch} includes this node but has not finished here: run the same \
         `registryctl failover recover --lost {lost_city}` again; if the lost city already has \
         new nodes, replace this node instead (`registryctl runbook node-replaced`)";
    recovery_unrecorded(epoch: Integer, lost_city: Text) =
        "the recovery of epoch {epoch} was started on this node and is not finished: run the same \
         `registryctl failover recover --lost {lost_city}` again; if the other nodes have already \
         continued on their own, replace this node instead (`registryctl runbook node-replaced`)";
    city_without_quorum(city: Text, nodes: Phrase) =
        "{city} has no quorum as seen from this node: no response from {nodes}";
    membership_wrong(voters: Quoted, required: Quoted) =
        "the voters are {voters}, but the ledger requires {required}: a city may have dropped out \
         of the quorum";
    voters_missing(city: Text, missing: Integer) = "{city} is missing {missing} of its voters";
    own_log_lost(acknowledged: Integer, last_index: Integer) =
        "this node acknowledged log entry {acknowledged}, but its log ends at entry {last_index}: \
         its disk was restored from an older copy. The node is fenced and no longer votes: \
         replace it under a new node id (`registryctl runbook node-replaced`)";
    member_log_lost(node: Phrase) =
        "{node} restarted without log entries that it had acknowledged: its disk was restored \
         from an older copy. The node is fenced and counts as lost: replace it under a new node \
         id (`registryctl runbook node-replaced`)";
    city_fenced(voters: Quoted) =
        "writes have stopped: too many of the voters {voters} are fenced. Stop all of these \
         voters permanently and fail over to the other city (`registryctl runbook city-lost`)";
    member_folder_changed(node: Phrase) =
        "{node} restarted with another data folder, so the cluster refuses it and it counts as \
         lost: replace it under a new node id (`registryctl runbook node-replaced`)";
    heartbeat_too_short(node: Phrase, response_ms: Integer, heartbeat_ms: Integer) =
        "{node} takes {response_ms} ms to respond, but heartbeats time out after {heartbeat_ms} \
         ms: raise raft.heartbeat_interval_ms and the election timeouts on every node \
         (`registryctl runbook heartbeat-too-short`)";
    city_rejoining(city_out: Text, durable_city: Text) =
        "{city_out} is rejoining the quorum; until it has rejoined, writes are durable in \
         {durable_city} only";
    city_leaving(city_out: Text) =
        "{city_out} is leaving the quorum: keep its nodes running until the change is complete";
    one_city(durable_city: Text, city_out: Text) =
        "writes are durable in {durable_city} only: {city_out} is out of the quorum";
    return_waits(city_out: Text, nodes: Phrase) =
        "{city_out} can rejoin the quorum when a majority of its nodes has caught up with the \
         log; these nodes do not respond: {nodes}";
    voters_change_waits(voters: Quoted, nodes: Phrase) =
        "the change of voters to {voters} is not complete, and these nodes do not respond: \
         {nodes}; start them (`registryctl runbook node-replaced`)";
    member_too_slow(node: Phrase) =
        "{node} cannot keep up with new log entries, and fell behind again after a snapshot: \
         check its disk and network link, or replace it (`registryctl runbook member-lags`)";
    member_lags(node: Phrase, seconds: Integer, entries: Integer) =
        "{node} has lagged behind the log for {seconds} s and is missing {entries} entries: it \
         may be catching up, or its disk may be too slow";
    rules_await_members(in_force: Integer, known: Integer) =
        "version {in_force} of the rules stays in force until every member responds and supports \
         version {known}: upgrade or retire the remaining nodes (`registryctl runbook \
         rolling-upgrade`)";
    ledger_inconsistent(cause: Phrase) = "the ledger's records contradict each other: {cause}";
    writes_interrupted(seconds: Integer, count: Integer) =
        "writes were impossible for {seconds} s of the last five minutes, in {count} outages, as \
         seen from this node: check the link between the cities (`registryctl runbook \
         link-unstable`)";
    link_degraded(city: Text, late_percent: Integer) =
        "the link to {city} loses packets or is slow: {late_percent}% of the probes in the last \
         minute were late or lost (`registryctl runbook link-unstable`)";
    disk_low(gib: Integer) =
        "the disk of the data folder has {gib} GiB free, less than 5% of its size";
    memory_high(mib: Integer, budget: Integer) =
        "this node uses {mib} MiB of memory, more than its budget of {budget} MiB";
    responses_pile_up(caller: Text, kib: Integer, limit: Integer) =
        "the stored responses of {caller} take {kib} KiB, and its new writes are refused from \
         {limit} KiB on";
    data_folder_not_copyable(error: Text) =
        "a recovery would fail to copy the data directory: {error}; make that file or folder \
         readable for the node, or move it elsewhere";
    clock_ahead(by_ms: Integer) =
        "the clock of this node is {by_ms} ms ahead of a majority of the other nodes: it will not \
         act as leader until the clock is corrected";
    clock_behind(by_ms: Integer) =
        "the clock of this node is {by_ms} ms behind a majority of the other nodes: deadlines \
         would expire late, so the node hands over leadership; correct the clock";
    disk_stalls(seconds: Integer) =
        "a log write has been waiting for the disk for {seconds} s: this node cannot acknowledge \
         entries until the write completes";
    archive_behind(minutes: Integer) =
        "no log archive has been up to date for {minutes} min: restart `registryctl backup \
         follow`, or check why it lags";
    restore_test_overdue(days: Integer) =
        "no restore test has passed for {days} days: run `registryctl backup test-restore`";
    bridge_waits(number: Integer, minutes: Integer) =
        "the CCER registry has not responded to instruction {number} for {minutes} minutes: \
         offsets that provinces approved do not count towards obligations yet";
    no_override_while_out(city: Text) =
        "{city} has no sealed override: issue one as soon as the city is back in the quorum \
         (`registryctl runbook sealed-override`)";
    no_override(city: Text, recovery_city: Text) =
        "{city} has no sealed override, so it could not continue if {recovery_city} were lost: \
         issue one now (`registryctl runbook sealed-override`)";
    checkpoints_stall(cause: Text) = "new proof certificates cannot be verified: {cause}";
    cannot_cosign(cause: Text) = "this node cannot sign log checkpoints: {cause}";
    histories_differ(cause: Text) =
        "this node refused a log checkpoint because {cause}: preserve all disks and run an audit";
    revocation_list_behind(member: Text, authority_file: Text, issuer: Text, list_file: Text) =
        "this node accepts certificates that {member} has revoked, because no CA in \
         {authority_file} signed the revocation list of \"{issuer}\": check that list, then \
         update the CA file or copy the list to {list_file}";
    revocation_list_unconfirmed(members: Text) =
        "this node's revocation lists are not confirmed by {members}, which may still accept \
         revoked certificates: restore the connection, or copy the list files to those nodes";
    node_repairing() =
        "this node is being refilled from its peers, and neither votes nor serves until then: do \
         not stop another node";
    ledger_split() =
        "the ledger has split: this node has stopped serving, and may have bookings that the \
         continuing ledger does not have; list them with `registryctl failover compare` before \
         you wipe this node";
    retired() = "this node was retired and is no longer a member of the cluster: wipe it";
    commits_stall() =
        "nothing has been committed in the last few seconds: the cluster is not accepting writes \
         and is not serving";
    restore_test_failed() =
        "the latest restore test failed, so the backups may be unusable: read the output of \
         `registryctl backup test-restore`";
    no_archive() =
        "the log has never been archived, so the loss of all nodes would lose every write since \
         the last backup: run `registryctl backup follow` as a service";
    member_unreachable(nodes: Phrase) =
        "voters are unreachable: {nodes}; start or replace them (`registryctl runbook \
         node-replaced`): writes stop if a city loses a majority of its voters";
    member_stopped(nodes: Phrase) =
        "voters are unreachable: {nodes}; they were shut down deliberately: start or replace them \
         (`registryctl runbook node-replaced`): writes stop if a city loses a majority of its \
         voters";
    key_module_fails(cause: Text) = "{cause}";
    offset_refused(instruction: Integer, surrender: Integer) =
        "the CCER registry refused instruction {instruction} to cancel an offset, so surrender \
         {surrender} is declined: tell the firm and its province, and reconcile both registries";
}
