//! The messages of the cluster's members.

crate::messages! {
    "cluster";
    already_bootstrapped(cluster_id: Text) =
        "the cluster is already bootstrapped with the id {cluster_id}";
    genesis_incomplete() =
        "bootstrapping needs at least one city, and at least one node in each city";
    epoch_out_of_order(current: Integer, epoch: Integer) =
        "the current recovery epoch is {current}, and {epoch} is not the next epoch";
    no_surviving_voter(survivors: Quoted, lost: Text) =
        "none of the surviving nodes {survivors} is a voter outside {lost}, so the cluster could \
         not continue";
    restore_without_genesis() =
        "the copy comes from a registry whose cluster was never bootstrapped";
    cluster_id_used_before(cluster_id: Text) =
        "{cluster_id} is the id of an earlier cluster of this registry, whose nodes may still be \
         running; give the new cluster an id that was never used";
    restored_for_other_cluster(restored_for: Text, cluster: Text) =
        "this registry was restored for cluster {restored_for}, so it cannot bootstrap cluster \
         {cluster}";
    not_bootstrapped() = "the cluster has not been bootstrapped; bootstrap it first";
    other_city_out(city: Text) = "{city} is already out of the quorum; bring it back first";
    voters_changing(from: Quoted, to: Quoted) =
        "the voters are changing from {from} to {to}; wait until the change is confirmed";
    unknown_city(city: Quoted, cities: Text) =
        "{city} is not a city of this cluster, whose cities are {cities}";
    single_city() = "the layout single-city has one city only";
    third_place(city: Text) =
        "{city} is the witness site, which cannot lead the cluster or leave the quorum";
    node_retired(node: Integer) = "node {node} was retired; its id is never used again";
    unknown_node(node: Integer) = "the cluster has no node {node}";
    field_empty(field: Text) = "{field} is empty";
    field_too_long(field: Text, length: Integer, limit: Integer) =
        "{field} has {length} bytes, at most {limit} are allowed";
    invalid_name(field: Text, name: Quoted, limit: Integer) =
        "{field} {name} must be 1 to {limit} of A-Z a-z 0-9 - _";
    invalid_address(field: Text, address: Quoted) =
        "{field} {address} must be host:port, port 1 to 65535";
    node_id_zero() = "node_id is 0";
    city_returning(city: Text) =
        "{city} is rejoining the quorum; wait until it has rejoined, or take it out of the quorum \
         again to cancel its return";
    already_voter(node: Integer) = "node {node} is already a voter";
    seat_in_city_out(city: Text) =
        "{city} is out of the quorum; its nodes become voters when the city rejoins";
    replaced_not_voter(node: Integer, city: Text) =
        "node {node} is not a voter of {city}, and a node can only replace a voter of its own city";
    city_has_all_voters(city: Text, seats: Integer, node: Integer) =
        "{city} already has all {seats} voters; specify the voter that node {node} replaces";
    voter_cannot_retire(node: Integer) =
        "node {node} is a voter; replace it with another node of its city";
    city_not_out(city: Text) = "{city} is not out of the quorum";
    too_few_nodes(city: Text, voters: Integer, layout: Text, seats: Integer) =
        "{city} has {voters} nodes that could vote, but the layout {layout} needs {seats}; admit \
         or retire nodes first";
    voters_differ(commanded: Quoted, voters: Quoted) =
        "the target voters are {commanded}, not {voters}";
    city_out(city: Text) = "{city} is out of the quorum; bring it back first";
    rules_out_of_order(in_force: Integer, version: Integer) =
        "version {in_force} of the rules is in force; only the next one can be activated, not \
         {version}";
    used_by_node(node: Integer, field: Text) = "node {node} already uses this {field}";
    used_by_retired_node(node: Integer, field: Text) =
        "node {node}, which was retired, already uses this {field}";
    id_of_voter(node: Integer, city: Text) =
        "node id {node} belongs to a voter in {city}; a node id cannot be reused, so give the node \
         a new id";
    id_of_learner(node: Integer, city: Text) =
        "node id {node} belongs to a learner in {city}; a node id cannot be reused, so give the \
         node a new id";
    id_of_retired_node(node: Integer, city: Text) =
        "node id {node} belongs to a retired node in {city}; a node id cannot be reused, so give \
         the node a new id";

    // An event's note is a part of the journal's format, and programs parse it. Every version of the
    // rules therefore stores the frozen sentence of these messages, and `notes.rs` decodes it.
    note_addresses(peer: Text, client: Text) = "peers at {peer}, clients at {client}";
    note_epoch(epoch: Integer) = "recovery epoch {epoch}";
    note_override(note: Phrase) = "{note}, with a sealed override";
    note_possible_loss(note: Phrase) = "{note}, with possible loss";
    note_replaces(node: Integer) = "replaces node {node}";
    note_survivors(survivors: Quoted, index: Integer, approvers: Text) =
        "survivors {survivors} at log index {index}, by {approvers}";
    note_version(version: Integer, document: Text) = "version {version}: {document}";
}
