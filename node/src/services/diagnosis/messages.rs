//! The messages of the findings about a host.

registry_ledger::messages! {
    "diagnosis";
    signing_key_unusable(path: Text) = "the node cannot load a signing key from {path}";
    key_exposed(path: Text, mode: Text) =
        "the key {path} has the mode {mode}, so other users can read or change it";
    data_repaired(path: Text) =
        "the node has repaired itself, and its damaged files are in {path}/damaged";
    failover_copy_kept(path: Text) =
        "the copy {path} from before a failover takes more space over time";
    data_folder_in_memory(path: Text) =
        "{path} is in memory, so a reboot loses acknowledged writes";
    data_folder_on_network(path: Text) =
        "{path} is on a network file system, which can stall every write";
    folder_not_writable(path: Text, error: Text) =
        "the node cannot create files in {path}: {error}";
    file_not_accessible(path: Text, error: Text) = "the node cannot read and write {path}: {error}";
    fsync_slow(path: Text, median_ms: Text, limit_ms: Integer) =
        "an fsync in {path} takes {median_ms} ms, more than {limit_ms} ms";
    fsync_not_checked(path: Text, error: Text) =
        "cannot write an unnamed temporary file in {path}: {error}";
    open_files_low(limit: Integer, minimum: Integer) =
        "the limit of open files is {limit}, less than {minimum}";
    port_unavailable(address: Text, key: Text, error: Text) =
        "the node cannot listen on {address} ({key}): {error}";
    listens_on_loopback(key: Text, listen: Text, advertised: Text) =
        "{key} is the loopback address {listen}, but members lists this node at {advertised}";
    run_as_root() =
        "root can access every file, so the permissions of the node's user were not checked";
    files_not_checked() =
        "the stored files are still being checked, and no recent check is complete";
    check_failed(error: Text) = "{error}";
}
