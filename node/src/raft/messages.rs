//! The messages with which a node refuses a bootstrap, a membership change or a recovery.

registry_ledger::messages! {
    "raft";
    bootstrap_already_bootstrapped(cluster_id: Text) =
        "cluster {cluster_id} is already bootstrapped; a cluster is bootstrapped only once";
    bootstrap_unreachable(members: Text) =
        "some members do not respond: {members}; no cluster was formed: start every member, \
         then repeat the request on the same node";
    bootstrap_promised(node: Text, holder: Integer, wait_s: Integer) =
        "node {node} has promised to join a bootstrap that node {holder} started, so this \
         request formed no cluster: repeat the request on node {holder} to resume that \
         bootstrap, or wait {wait_s} s if it was a mistake";
    bootstrap_foreign(node: Text, why: Text) = "node {node} cannot join the bootstrap: {why}";
    bootstrap_other_rules(known: Integer) =
        "no cluster was formed, because a registry always starts with the newest rules, which are \
         version {known}: omit the version";
    bootstrap_failed(cause: Text) =
        "the bootstrap stopped: {cause}; repeat the request on the same node to resume it";
    admission_unreachable(node_id: Integer, address: Text, why: Text) =
        "node {node_id} at {address} does not respond ({why}): start it with its own \
         configuration, check the address, then retry";
    admission_behind(node_id: Integer, why: Text) =
        "node {node_id} {why}: it was not promoted, and the voters are unchanged. Wait until \
         `registryctl cluster status` shows that it has caught up and is healthy, then retry";
    admission_fragile(node_id: Integer, failed: Integer) =
        "node {node_id} was not promoted, because node {failed} does not respond or lags, or \
         is sick, and the change would be stuck if the new node failed too. Start or replace \
         node {failed} first, then retry";
    admission_foreign(node_id: Integer, why: Text) = "node {node_id} cannot join: {why}";
    transfer_not_leader() = "this node is not the leader; send the request to the leader";
    transfer_nobody_ready() =
        "no voter that could become the leader has caught up with the log; wait until \
         `registryctl cluster status` shows that such a voter has caught up, then retry";
    transfer_busy() =
        "in-flight entries did not commit in time, so there may be no quorum; the leader is \
         unchanged, retry later";
    transfer_not_elected() =
        "none of the chosen nodes was elected; check which node is the leader, then retry";
    recovery_malformed() =
        "the recovery plan is not valid; create a new plan with `registryctl failover \
         recover`";
    recovery_not_bootstrapped() =
        "this node does not belong to a cluster yet, so it is not a survivor: remove it from \
         --endpoints";
    recovery_other_cluster(plan: Text, own: Text) =
        "the plan is for cluster {plan}, but this node belongs to {own}: list only the nodes \
         of one cluster in --endpoints";
    recovery_epoch(plan: Integer, own: Integer) =
        "the plan begins recovery epoch {plan}, but this node is in epoch {own}: the plan was \
         already executed, or was made for a different epoch; check `registryctl cluster \
         status`";
    recovery_city(city: Quoted) =
        "cannot fail over from {city}: the lost city must be one of the two main cities, not \
         a witness site. Run `registryctl cluster record` to list them";
    recovery_city_out(city: Text) =
        "{city} is out of the quorum already: the other nodes continue without it, so no \
         recovery is needed";
    recovery_own_city(city: Text) =
        "this node is in {city}, the city that the plan declares lost: stop it permanently \
         instead of recovering it";
    recovery_answering(lost: Text, answering: Text) =
        "{lost} is not lost, because these nodes still respond: {answering}. Stop every node \
         in {lost} permanently first; if both cities continued, their ledgers would diverge";
    recovery_left_out(nodes: Text) =
        "the recovery plan omits {nodes}, which still responds and may hold log entries that \
         the other survivors do not have: make a new plan that includes it, or stop it first";
    recovery_no_right(own: Text, holder: Text) =
        "{own} does not have the right to recover, because {holder} holds that right: use a \
         sealed override that was issued to {own} in this recovery epoch (`--override FILE`)";
    recovery_override(city: Text) =
        "the override was not issued to {city} in this recovery epoch, or is incomplete: use \
         the override that was issued most recently. An override can be used only once, and a \
         newer override for the same city replaces it";
    recovery_not_sealed(cause: Text) =
        "the override is not sealed: {cause}; run `registryctl failover seal FILE` while both \
         cities are up, so that nodes in both cities sign it";
    recovery_outdated(last_term: Integer, last_index: Integer) =
        "this node's log ends at term {last_term}, index {last_index}, which does not match \
         the plan: the state has changed since the plan was made; make a new plan";
    recovery_uncertain(cause: Text) =
        "{cause}: the other city may be running on its own, or may have the right to recover. \
         If that city is still running, restore contact with it. If it is definitely lost, \
         the recovery needs a sealed override and --accept-loss";
    recovery_contradiction(cause: Text) =
        "the recovery plan contradicts itself: {cause}; make a new plan with `registryctl \
         failover recover`";
    recovery_too_few(survivors: Integer, voters: Integer, needed: Integer) =
        "{survivors} of {voters} voters survived, but {needed} are needed to be sure that no \
         acknowledged write is lost: bring back another voter, or accept the possible loss \
         with `--accept-loss`";
    recovery_lacking(names: Text, whole: Integer, needed: Integer) =
        "{names} lost acknowledged log entries, so only {whole} of the survivors have a \
         complete log, but {needed} are needed: bring back another voter, or accept the loss \
         with `--accept-loss`";
    recovery_not_signed(cause: Text) =
        "this node cannot sign the statement that begins the new recovery epoch: {cause}; \
         correct the node's peer key";
    recovery_obstacles(cause: Text) =
        "this node could not complete the recovery, so nothing was changed: {cause}. Correct \
         that, or stop this node and recover with the other survivors";
    recovery_approvals(approvers: Text) =
        "two different people must approve the recovery plan, but so far {approvers} approved \
         it on this node: have another operator run `registryctl failover approve`";
    recovery_no_choice() =
        "this node's ledger cannot be chosen: that needs a stopped ledger with bookings of its \
         own";
    recovery_not_chosen(cause: Text) = "this node did not accept the choice of a ledger: {cause}";
}
