//! The messages of the checks that precede a proposal.

registry_ledger::messages! {
    "operations";
    content_invalid(cause: Text) =
        "the proposal's content is not a valid ControlledCommand message: {cause}";
    content_not_canonical() =
        "the proposal's content has fields that this release does not know, or is not encoded \
         canonically: write the fields in the order of their numbers, and omit default values";
    content_unknown() = "the proposal's content has no command that this release knows";
    release_without_quantity() =
        "nothing was released, because the quantity is missing or 0; to release all the \
         collateral, call ReleaseWholePledge";
    reservations_not_named() =
        "nothing was released, because the request names no order, quantity or amount; to release \
         all of the account's reservations, set `all`";
    transfer_without_instrument() =
        "nothing was proposed, because the transfer names no instrument; to transfer all \
         registered allowances, set `all`";
    command_empty() = "the command is empty";
    signature_not_accepted() = "this call does not accept a signature; send the request unsigned";
    invalid_signature() = "the public key and the signature must have 96 bytes together";
    rules_not_supported(known: Integer, version: Integer) =
        "the leader's release supports the rules up to version {known}, not {version}; upgrade \
         every node first (`registryctl runbook rolling-upgrade`)";
    upgrade_unfinished(name: Text) =
        "{name} cannot be used until every node runs the new release, so this attempt was not \
         applied (`registryctl runbook rolling-upgrade`)";
}
