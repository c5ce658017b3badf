//! The programs compile the gRPC stack once for all unary methods. A copy for each method would add
//! minutes to every build.

use std::process::Command;

use crate::cluster::find_binary;

/// Streams, the peer protocol and a few calls to a specific node have their own copies. A copy for
/// each method would give more than 160.
const COPIES_LIMIT: usize = 60;

#[test]
fn the_message_encoder_is_not_compiled_for_each_method() {
    for (name, variable) in
        [("registry-node", "REGISTRY_NODE_BIN"), ("registryctl", "REGISTRYCTL_BIN")]
    {
        let program = find_binary(name, variable).expect("a program");
        let listed = Command::new("nm")
            .args(["--no-sort", "--demangle"])
            .arg(program)
            .output()
            .expect("nm runs");
        let symbols = String::from_utf8_lossy(&listed.stdout);
        let is_encoder = |line: &&str| {
            line.contains(" <tonic::codec::encode::EncodeBody<") && line.ends_with("::poll_frame")
        };
        let copies = symbols.lines().filter(is_encoder).count();
        assert!((1..=COPIES_LIMIT).contains(&copies), "{name} has {copies} copies");
    }
}
