//! The messages about faults in a node's TLS certificates and revocation lists.

registry_ledger::messages! {
    "security";
    certificates_not_loaded(port: Text, cause: Text) =
        "the changed certificate files of the {port} port were not loaded, and the previous \
         certificates stay in use: {cause} (`registryctl runbook certificates`)";
    certificate_expired(port: Text) =
        "the certificate in use on the {port} port has expired, so new connections fail: renew \
         its files, no restart is needed (`registryctl runbook certificates`)";
    certificate_expires(port: Text, days: Integer) =
        "the certificate in use on the {port} port expires in {days} days: renew its files, no \
         restart is needed (`registryctl runbook certificates`)";
    authority_expires(port: Text, days: Integer) =
        "the CA of the {port} port expires in {days} days: begin to replace it (`registryctl \
         runbook certificates`)";
    revocation_list_ignored(port: Text, cause: Text) =
        "the revocation list file of the {port} port is ignored, and only the lists accepted \
         earlier or fetched from peers are in force: {cause}";
    revocation_list_regressed(file: Text) =
        "the revocation list {file} is missing or has lost entries; this node still enforces the \
         lost revocations: copy the CA's current list to that path";
    revocation_list_not_stored(port: Text, cause: Text) =
        "the revocation lists of the {port} port are in force but could not be stored, so a \
         restart may lose them: {cause}";
    certificate_name_missing(file: Text, name: Text) = "{file} does not have the DNS name {name}";
    certificate_not_valid_now(file: Text, error: Text) =
        "{file} is not valid at this time: {error}";
    certificate_not_verified(file: Text, authority: Text, error: Text) =
        "{file} cannot be verified with {authority}: {error}";
    certificate_revoked(file: Text) = "{file} is on a revocation list";
    same_authority(client_ca: Text, peer_ca: Text) =
        "{client_ca} and {peer_ca} trust the same CA, so the issuer of client certificates can \
         also certify a node";
}
