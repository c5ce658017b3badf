//! Requests, replies and the inventory, with the built-in CAs and with `openssl ca`.

use std::fs;

use serde_json::Value;

use super::reply::Reply;
use super::*;

const HOLDERS: &str = "node sh-1 11\nnode sh-2 12 # spare\n\nfirm 17\noperator 1\n";
const SIGN: &str = "sign @requests --dir @pki --holders @holders.txt --out @replies";
const OPENSSL: &str = "--client-ca @org/client/ca.pem --peer-ca @org/peer/ca.pem \
                       --openssl-client @org/client/ca.cnf --openssl-peer @org/peer/ca.cnf";
const EXPECTED: &str = "--client-ca @pki/client-ca.pem --peer-ca @pki/peer-ca.pem";
const ACCEPT_NODE: &str = "accept @replies/node-sh-1.reply --dir @sh-1";
const ACCEPT_FIRM: &str = "accept @replies/firm-17.reply --dir @firm";
const REQUEST_NODE: &str = "request --role node --name sh-1 --id 11 --dir @sh-1 --out @requests";
const REQUEST_FIRM: &str = "request --role firm --name 17 --dir @firm --out @requests";

/// A folder in which two nodes and a firm have made their requests.
struct Scene(tempfile::TempDir);

impl Scene {
    fn new() -> Self {
        let scene = Self(tempfile::tempdir().expect("a folder"));
        scene.write("holders.txt", HOLDERS);
        scene.ok(REQUEST_NODE);
        scene.ok("request --role node --name sh-2 --id 12 --dir @sh-2 --out @requests");
        scene.ok(REQUEST_FIRM);
        scene
    }

    /// Returns a scene in which the built-in CAs have signed the requests.
    fn signed() -> Self {
        let scene = Self::new();
        scene.ok(&format!("{SIGN} --create-ca"));
        scene
    }

    /// Returns a scene with an organisation's root and two issuing CAs.
    fn with_organisation() -> Self {
        let scene = Self::new();
        let script = registry_docs::repository().join("deploy/openssl/create-ca");
        scene.tool(&script.to_string_lossy(), ".", "org client peer client-2");
        scene
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).expect(name);
    }

    /// Splits a command line. A word that begins with `@` is a path in the scene.
    fn words(&self, line: &str) -> Vec<PathBuf> {
        let word = |word: &str| word.strip_prefix('@').map_or(word.into(), |name| self.path(name));
        line.split_whitespace().map(word).collect()
    }

    fn tool(&self, program: &str, folder: &str, line: &str) -> String {
        let mut command = std::process::Command::new(program);
        let done = command.current_dir(self.path(folder)).args(self.words(line)).output();
        let done = done.expect("the tests need openssl");
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8_lossy(&done.stdout).into_owned()
    }

    fn run(&self, line: &str) -> Result<Value> {
        #[derive(clap::Args)]
        struct Line {
            #[command(subcommand)]
            command: PkiCommand,
        }
        let (Line { command }, global) =
            registry_command_context::global::parse_with(self.words(line))?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        Ok(runtime.block_on(command.run(&global))?.json())
    }

    #[track_caller]
    fn ok(&self, line: &str) -> Value {
        self.run(line).expect(line)
    }

    #[track_caller]
    fn refuses(&self, line: &str, cause: &str) {
        let error = format!("{:#}", self.run(line).expect_err(line));
        assert!(error.contains(cause), "{error}");
    }

    /// Replaces the firm's request with one that OpenSSL makes with further options.
    fn openssl_request(&self, options: &str) {
        let line = "req -new -nodes -keyout own.key -subj /CN=admin -out requests/firm-17.request";
        self.tool("openssl", ".", &format!("{line} -config org/root/ca.cnf {options}"));
    }
}

#[test]
fn repeating_request_sign_and_accept_changes_nothing() {
    let scene = Scene::signed();
    let accept = format!("{ACCEPT_NODE} {EXPECTED}");
    assert_eq!(scene.ok(&accept)["changed"], true);
    let files = ["requests/node-sh-1.request", "replies/node-sh-1.reply", "sh-1/peer.key"];
    let before = files.map(|name| scene.read(name));
    assert_eq!(scene.ok(REQUEST_NODE)["changed"], false);
    let signed = scene.ok(&format!("{SIGN} --create-ca"));
    assert_eq!(signed["replies"][1]["certificate"], "unchanged");
    assert_eq!(signed["without_request"][0], "operator-1");
    assert_eq!(scene.ok(ACCEPT_NODE)["changed"], false);
    assert_eq!(files.map(|name| scene.read(name)), before);
    for key in ["pki/nodes/sh-1/peer.key", "pki/users/firm-17.key"] {
        assert!(!scene.path(key).exists(), "{key}");
    }
    scene.refuses("renew --dir @pki --role firm --name 17", "pki sign --renew");
}

#[test]
fn the_log_key_reaches_only_the_node_that_signed_the_request() {
    let scene = Scene::signed();
    let secret = scene.read("pki/log.key");
    let reply = scene.read("replies/node-sh-1.reply");
    assert!(!reply.contains(secret.lines().nth(1).expect("a key")));
    assert!(!scene.read("replies/firm-17.reply").contains("log_key"));
    let own = scene.read("sh-1/delivery.key");
    scene.write("sh-1/delivery.key", scene.read("sh-2/delivery.key"));
    scene.refuses(&format!("{ACCEPT_NODE} {EXPECTED}"), "not encrypted for this node");
    assert!(!scene.path("sh-1/client.pem").exists());
    scene.write("sh-1/delivery.key", own);
    scene.refuses(&format!("{ACCEPT_NODE} {EXPECTED} --log-key {:064}", 1), "differs from --log");
    scene.ok(&format!("{ACCEPT_NODE} {EXPECTED}"));
    assert_eq!(scene.read("sh-1/log.key"), secret);
}

#[test]
fn a_new_log_key_must_be_expected_and_keeps_the_old_key() {
    let scene = Scene::signed();
    scene.ok(&format!("{ACCEPT_NODE} {EXPECTED}"));
    let old = scene.read("sh-1/log.key");
    fs::remove_file(scene.path("pki/log.key")).expect("removed");
    let signed = scene.ok(SIGN);
    scene.refuses(ACCEPT_NODE, "has a new log key");
    let public = signed["log_public_key"].as_str().expect("a key");
    scene.ok(&format!("{ACCEPT_NODE} --log-key {public}"));
    let installed = scene.read("sh-1/log.key");
    assert!(installed.starts_with(&scene.read("pki/log.key")) && installed.ends_with(&old));
}

#[test]
fn nothing_is_signed_unless_every_request_is_approved() {
    let scene = Scene::new();
    let sign = format!("{SIGN} --create-ca");
    scene.write("holders.txt", "node sh-1 11\nnode sh-2 12\n");
    scene.refuses(&sign, "firm-17.request is not the request of an approved holder");
    scene.write("holders.txt", "node sh-1 11\nnode sh-2 13\nfirm 17\n");
    scene.refuses(&sign, "but you approved [URI:spiffe://carbon-registry/node/13,");
    scene.write("holders.txt", format!("node sh-1 11\nnode sh-2 12\nfirm 17 {:064}\n", 1));
    scene.refuses(&sign, "which you did not approve");
    scene.write("holders.txt", HOLDERS);
    scene.ok("request --role registry --name officer-1 --dir @firm --out @other");
    scene.write("requests/firm-17.request", scene.read("other/registry-officer-1.request"));
    scene.refuses(&sign, "is for [URI:spiffe://carbon-registry/registry/officer-1]");
    assert!(!scene.path("replies").exists() && !scene.path("pki/users").exists());

    let fingerprint = scene.ok(REQUEST_FIRM)["fingerprint"].as_str().expect("text").to_owned();
    scene.write("holders.txt", format!("node sh-1 11\nnode sh-2 12\nfirm 17 {fingerprint}\n"));
    scene.ok(&sign);
}

#[test]
fn a_faulty_line_of_the_holders_file_is_named() {
    let scene = Scene::new();
    for (line, cause) in [
        ("king 1", "is not a role"),
        ("node sh-3", "a node needs an id"),
        ("firm 18 19", "no other role has an id"),
        ("firm 018", "without leading zeros"),
        ("firm,18", "separated by spaces"),
        ("node sh-3 11", "same holder or node id"),
    ] {
        scene.write("holders.txt", format!("node sh-1 11\r\n{line}\r\n"));
        scene.refuses(SIGN, cause);
        scene.refuses(SIGN, "line 2 of");
    }
}

#[test]
fn a_request_cannot_choose_its_subject_or_extensions() {
    let scene = Scene::with_organisation();
    let sign = format!("{SIGN} {OPENSSL}");
    scene.openssl_request("-newkey rsa:2048 -addext basicConstraints=CA:TRUE");
    scene.refuses(&sign, "asks for a CA certificate");
    scene.openssl_request("-newkey rsa:2048 -addext subjectAltName=DNS:carbon-registry");
    scene.refuses(&sign, "is for [DNS:carbon-registry]");
    scene.openssl_request("-newkey rsa:1024");
    scene.refuses(&sign, "too weak");
    scene.openssl_request("-newkey rsa:2048 -addext extendedKeyUsage=codeSigning");
    let built_in = SIGN.replace("@pki", "@built-in") + " --create-ca";
    for (sign, dir) in [(sign, "pki"), (built_in, "built-in")] {
        scene.ok(&sign);
        let text = scene.tool("openssl", dir, "x509 -noout -text -in users/firm-17.pem");
        assert!(text.contains("URI:spiffe://carbon-registry/firm/17"), "{text}");
        assert!(!text.contains("admin") && !text.contains("Code Signing"), "{text}");
    }
}

#[test]
fn a_reply_needs_the_local_key_and_the_expected_ca() {
    let scene = Scene::signed();
    scene.refuses(ACCEPT_FIRM, "does not trust yet");
    scene.refuses(&format!("{ACCEPT_FIRM} --client-ca @pki/peer-ca.pem"), "differs from");
    scene.refuses(&format!("accept @replies/node-sh-1.reply --dir @sh-2 {EXPECTED}"), "no private");
    scene.refuses("accept @requests/firm-17.request --dir @firm", "not a complete reply");
    assert!(!scene.path("firm/client-ca.pem").exists());

    let printed =
        scene.tool("openssl", "pki", "x509 -noout -fingerprint -sha256 -in client-ca.pem");
    let fingerprint = printed.split_once('=').expect("a fingerprint").1;
    scene.ok(&format!("{ACCEPT_FIRM} --client-ca {fingerprint}"));
    assert!(!scene.path("firm/peer-ca.pem").exists(), "the peer CA was not checked");

    let genuine = Reply::read(&scene.path("replies/firm-17.reply")).expect("a reply");
    scene.ok(&(SIGN.replace("@pki", "@other") + " --create-ca"));
    scene.refuses(ACCEPT_FIRM, "does not trust yet");
    let foreign = Reply { client_certificate: scene.read("other/users/firm-17.pem"), ..genuine };
    foreign.write(&scene.path("replies/firm-17.reply")).expect("written");
    scene.refuses(ACCEPT_FIRM, "the expected CA did not issue");
}

#[test]
fn a_new_key_needs_approval_and_replaces_the_old_key_only_with_its_certificate() {
    let scene = Scene::signed();
    scene.ok(&format!("{ACCEPT_FIRM} {EXPECTED}"));
    let old = scene.read("firm/users/firm-17.key");
    scene.ok("revoke --dir @pki --role firm --name 17");
    scene.refuses(&format!("{SIGN} --renew"), "a certificate for this key was revoked");
    scene.ok(&format!("{REQUEST_FIRM} --new-key"));
    let new = scene.read("firm/users/firm-17.next.key");
    assert_eq!(scene.read("firm/users/firm-17.key"), old);
    scene.refuses(SIGN, "add --new-key");
    scene.ok(&format!("{SIGN} --new-key"));
    scene.ok(ACCEPT_FIRM);
    assert_eq!(scene.read("firm/users/firm-17.key"), new);
    assert!(!scene.path("firm/users/firm-17.next.key").exists());
}

#[test]
fn a_node_id_and_a_nodes_keys_are_never_used_for_another_node() {
    let scene = Scene::signed();
    scene.ok(&format!("{ACCEPT_NODE} {EXPECTED}"));
    scene.refuses("request --role node --name sh-4 --id 14 --dir @sh-1", "has the keys of node 11");
    scene.ok("request --role node --name sh-4 --id 11 --dir @sh-4 --out @more");
    let sign = "sign @more --dir @pki --role node --name sh-4 --id 11 --out @replies";
    scene.refuses(sign, "belongs to another node");
}

#[test]
fn the_two_ports_must_not_share_a_ca() {
    let scene = Scene::with_organisation();
    for shared in [
        "--client-ca @org/root/ca.pem --peer-ca @org/root/ca.pem",
        "--client-ca @org/client/ca.pem --peer-ca @org/peer/ca.pem --peer-ca @org/root/ca.pem",
        "--client-ca @org/client/ca.pem --peer-ca @org/client/ca.pem",
    ] {
        scene.refuses(&format!("{SIGN} {shared} --external @exchange"), "both ports");
    }
    let mixed_up = OPENSSL.replace("@org/peer/ca.cnf", "@org/client/ca.cnf");
    scene.refuses(&format!("{SIGN} {mixed_up}"), "the expected CA did not issue");
}

#[test]
fn a_ca_is_dropped_only_after_its_certificates_are_renewed() {
    let scene = Scene::with_organisation();
    scene.ok(&format!("{SIGN} {OPENSSL}"));
    scene.refuses("revoke --dir @pki --role firm --name 17", "has no CA keys");
    let only_new = format!("{SIGN} {}", OPENSSL.replace("/client/", "/client-2/"));
    scene.refuses(&only_new, "would no longer be trusted");
    let both = format!("{only_new} --client-ca @org/client/ca.pem");
    assert_eq!(scene.ok(&both)["replies"][0]["certificate"], "unchanged");
    let by_former = || scene.ok("list --dir @pki").to_string().matches("authority\":true").count();
    assert_eq!(by_former(), 3);
    scene.ok(&format!("{both} --renew"));
    assert_eq!(by_former(), 0);
    scene.ok(&only_new);
    assert_eq!(scene.read("pki/client-ca.pem"), scene.read("org/client-2/ca.pem"));
    assert!(scene.read("pki/issued/client-ca.pem").contains(&scene.read("org/client/ca.pem")));
}

#[test]
fn an_organisations_expired_ca_signs_nothing() {
    let scene = Scene::with_organisation();
    let expire = "x509 -in ca.pem -signkey ca.key -days -1 -out expired.pem";
    scene.tool("openssl", "org/client", expire);
    scene.write("org/client/ca.pem", scene.read("org/client/expired.pem"));
    scene.refuses(&format!("{SIGN} {OPENSSL}"), "the CA has expired");
    assert!(scene.read("org/client/index.txt").is_empty(), "OpenSSL has issued a certificate");
}

#[test]
fn any_other_ca_signs_through_a_folder() {
    let scene = Scene::with_organisation();
    let sign = "sign @requests/firm-17.request --dir @pki --role firm --name 17 --out @replies \
                --client-ca @org/client/ca.pem --peer-ca @org/peer/ca.pem --external @exchange";
    assert_eq!(scene.ok(sign)["waiting"][0]["name"], "17");
    let ca = "ca -batch -config ca.cnf -in @exchange/firm-17.client.csr \
              -out @exchange/firm-17.client.pem";
    scene.tool("openssl", "org/client", ca);
    scene.refuses(sign, "with exactly these names");
    scene.tool("openssl", "org/client", &format!("{ca} -extfile @exchange/firm-17.client.ext"));
    scene.ok(sign);
    scene.ok(&format!("{ACCEPT_FIRM} {EXPECTED}"));
    let renewal = scene.ok(&format!("{sign} --renew"));
    assert_eq!(renewal["waiting"][0]["name"], "17", "the old certificate is not a renewal");
}

#[test]
fn the_inventory_shows_what_an_organisations_ca_has_issued_and_revoked() {
    let scene = Scene::with_organisation();
    scene.ok(&format!("{SIGN} {OPENSSL} --days 20"));
    scene.tool("openssl", "org/client", "ca -config ca.cnf -revoke @pki/users/firm-17.pem");
    scene.tool("openssl", "org/client", "ca -config ca.cnf -gencrl -out @pki/client-ca.crl");
    let node = "@requests/node-sh-1.request --role node --name sh-1 --id 11";
    scene.ok(&format!("sign {node} --dir @pki --out @replies --renew {OPENSSL}"));
    let rows = |line: &str| {
        let page = scene.ok(line);
        let rows = page["certificates"].as_array().expect("a list").iter();
        let text = |row: &Value| ["role", "name", "status"].map(|key| row[key].to_string());
        let rows = rows.filter(|row| row["port"] == "client");
        let mut rows: Vec<_> = rows.map(|row| text(row).join(" ").replace('"', "")).collect();
        rows.sort();
        rows
    };
    let all = ["firm 17 revoked", "node 11 renewed", "node 11 valid", "node 12 valid"];
    assert_eq!(rows("inventory @pki"), all);
    assert_eq!(rows("inventory @org @pki/client-ca.crl"), all);
    assert_eq!(rows("inventory @pki --expiring-within 30"), ["node 12 valid"]);
    let firm = &scene.ok("inventory @pki/users")["certificates"][0];
    assert!(scene.read("org/client/index.txt").contains(firm["serial"].as_str().expect("text")));
    assert!(scene.ok("inventory @org").to_string().contains("CN=Registry root CA"));
    scene.refuses("inventory @missing", "missing");
}

#[test]
fn files_that_windows_has_saved_are_read() {
    let scene = Scene::new();
    let save = |name: &str| {
        let text = format!("\u{feff}{}", scene.read(name).replace('\n', "\r\n"));
        scene.write(name, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
    };
    save("holders.txt");
    save("requests/node-sh-1.request");
    scene.ok(&format!("{SIGN} --create-ca"));
    save("replies/node-sh-1.reply");
    save("pki/client-ca.pem");
    scene.ok(&format!("{ACCEPT_NODE} {EXPECTED}"));
    assert!(scene.read("sh-1/client-ca.pem").starts_with("-----BEGIN"));
}

#[cfg(unix)]
#[test]
fn only_a_folder_of_mode_0750_shares_a_nodes_keys_with_its_group() {
    use std::os::unix::fs::PermissionsExt as _;

    let scene = Scene::signed();
    fs::set_permissions(scene.path("sh-1"), fs::Permissions::from_mode(0o750)).expect("set");
    scene.ok(&format!("{REQUEST_NODE} --new-key"));
    scene.ok(&format!("{SIGN} --new-key"));
    scene.ok(&format!("{ACCEPT_NODE} {EXPECTED}"));
    let mode = |name| fs::metadata(scene.path(name)).expect(name).permissions().mode() & 0o777;
    assert_eq!(["sh-1/peer.key", "sh-1/log.key"].map(mode), [0o640; 2]);
    assert_eq!(["sh-2/peer.key", "sh-1/delivery.key", "pki/log.key"].map(mode), [0o600; 3]);
}
