//! Contexts, as a person makes and uses them: the real program, a file of its own, no node.

mod isolated;

use std::path::Path;
use std::process::Output;

use serde_json::Value;
use tempfile::TempDir;

/// A home folder with certificates and without contexts.
struct Home(TempDir);

impl Home {
    fn new() -> Self {
        let home = Self(tempfile::tempdir().expect("a folder"));
        home.done("pki init --out pki");
        home
    }

    fn run(&self, line: &str, variables: &[(&str, &str)]) -> Output {
        let mut command = isolated::command(env!("CARGO_BIN_EXE_registryctl"));
        command.current_dir(self.0.path()).env("HOME", self.0.path());
        command.envs(variables.iter().copied()).args(["--output", "json"]);
        command.args(line.split_whitespace()).output().expect("the program")
    }

    fn done_with(&self, line: &str, variables: &[(&str, &str)]) -> Value {
        let ended = self.run(line, variables);
        let told = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.success(), "{line}: {told}");
        serde_json::from_slice(&ended.stdout).expect("JSON")
    }

    fn done(&self, line: &str) -> Value {
        self.done_with(line, &[])
    }

    fn refused(&self, line: &str) -> (Option<i32>, Value) {
        let ended = self.run(line, &[]);
        (ended.status.code(), serde_json::from_slice(&ended.stderr).expect("JSON"))
    }

    fn path(&self, path: &str) -> String {
        self.0.path().join(path).display().to_string()
    }
}

const WORK: &str = "context add work --endpoints 127.0.0.1:1 --identity pki/bank-102";

#[test]
fn the_first_context_is_current_and_no_other_takes_its_place_by_itself() {
    let home = Home::new();
    let added = home.done(WORK);
    assert_eq!((&added["current"], &added["role"]), (&true.into(), &"bank".into()));
    assert_eq!(added["identity"], home.path("pki/bank-102"));
    assert_eq!(added["file"], home.path(".config/registryctl/contexts.toml"));

    let other = "--cluster-id t --as pki/auditor-1 --endpoints 127.0.0.1:2 context add test";
    let added = home.done(&format!("{other} --language zh"));
    assert_eq!(added["current"], false);
    let told = added["verdict"].as_str().unwrap_or_default();
    assert!(told.contains("still work") && told.contains("context use test"), "{told}");
    assert_eq!(home.done("whoami")["name"], "102");
    assert_eq!(home.done("whoami --context test")["role"], "auditor");

    home.done("context use test");
    let who = home.done("whoami");
    assert_eq!((&who["context"], &who["language"]), (&"test".into(), &"zh".into()));
    assert_eq!(
        (&who["cluster_id"], &who["cluster_id_source"]),
        (&"t".into(), &"CURRENT_CONTEXT".into())
    );
    assert_eq!(home.done("context list")["contexts"].as_array().map(Vec::len), Some(2));

    let removed = home.done("context remove test");
    let told = removed["verdict"].as_str().unwrap_or_default();
    assert!(told.contains("there is no current context"), "{told}");
    assert_eq!(home.refused("whoami").0, Some(2));
}

#[test]
fn who_is_asked_says_where_each_setting_comes_from() {
    let home = Home::new();
    home.done(WORK);
    let officer = [("REGISTRY_IDENTITY", "pki/registry-officer-1")];
    let who = home.done_with("whoami", &officer);
    assert_eq!(
        (&who["role"], &who["identity_source"]),
        (&"registry".into(), &"ENVIRONMENT".into())
    );
    assert_eq!(who["endpoints_source"], "CURRENT_CONTEXT");
    let who = home.done_with("whoami --context work", &officer);
    assert_eq!((&who["role"], &who["identity_source"]), (&"bank".into(), &"CONTEXT".into()));
    // The files of a bank are a bank's, whatever the environment says.
    let files = "--ca pki/client-ca.pem --cert pki/users/bank-103.pem --key pki/users/bank-103.key";
    let who = home.done_with(&format!("whoami {files}"), &officer);
    assert_eq!((&who["name"], &who["identity_source"]), (&"103".into(), &"TYPED".into()));
    let told = home.done_with("context use work", &officer);
    assert!(told["verdict"].to_string().contains("REGISTRY_IDENTITY"), "{told}");
}

#[test]
fn a_context_is_kept_only_if_it_can_be_used() {
    let home = Home::new();
    let cases = [
        ("context add a --endpoints 127.0.0.1:1", Some(2)),
        ("context add a --identity pki/bank-102", Some(2)),
        ("context add a --endpoints 127.0.0.1:1 --identity pki/nobody", Some(1)),
        ("context add a --endpoints 127.0.0.1 --identity pki/bank-102", Some(1)),
        ("context use a", Some(2)),
        ("context remove a", Some(2)),
        ("context show", Some(2)),
    ];
    for (line, code) in cases {
        assert_eq!(home.refused(line).0, code, "{line}");
    }
    assert!(!Path::new(&home.path(".config/registryctl/contexts.toml")).exists());

    home.done(WORK);
    assert_eq!(home.refused(WORK).0, Some(2));
    home.done(&format!("{WORK} --replace --cluster-id t"));
    assert_eq!(home.done("context show")["cluster_id"], "t");
}

#[test]
fn a_broken_file_is_told_with_its_line_to_who_needs_it() {
    let home = Home::new();
    home.done(WORK);
    let file = home.path(".config/registryctl/contexts.toml");
    std::fs::write(&file, "current = \"work\"\n[contexts.work\n").expect("written");
    let (code, told) = home.refused("whoami");
    assert_eq!((code, &told["reason"]), (Some(1), &"FILE".into()));
    assert_eq!(told["where"], format!("line 2 of {file}"));
    assert_eq!(home.done("whoami --identity pki/bank-102")["name"], "102");
}

#[test]
fn a_context_is_not_saved_over_a_special_file() {
    let home = Home::new();
    let special = home.path("special");
    let _socket = std::os::unix::net::UnixListener::bind(&special).expect("a socket");
    let ended = home.run("context use work", &[("REGISTRYCTL_CONFIG", &special)]);
    let report = String::from_utf8_lossy(&ended.stderr);
    assert!(report.contains("which is not a regular file"), "{report}");
}

#[test]
fn a_passphrase_protects_both_keys_until_it_is_removed() {
    let home = Home::new();
    home.done(WORK);
    let [key, signing_key] = ["key", "signing.key"].map(|end| format!("pki/users/bank-102.{end}"));
    let _ = std::fs::remove_file(home.path(&signing_key));
    home.done(&format!("signing new-key --out {signing_key}"));
    let read = || {
        let words = |file: &String| std::fs::read_to_string(home.path(file)).expect("a key");
        [&key, &signing_key].map(|file| String::from_iter(words(file).split_whitespace()))
    };
    let plain = read();
    // Notepad saves a byte order mark and a line end, which are not part of the passphrase.
    for (file, text) in [
        ("short", "1234567"),
        ("new", "长江 黄鹤楼 2027"),
        ("saved", "\u{feff}长江 黄鹤楼 2027\r\n"),
    ] {
        std::fs::write(home.path(file), text).expect("written");
    }

    assert_eq!(home.refused("context passphrase").0, Some(2));
    assert_eq!(home.refused("context passphrase --new-passphrase-file short").0, Some(2));
    assert_eq!(read(), plain);
    home.done("context passphrase --new-passphrase-file new");
    assert!(read().iter().all(|key| key.contains("ENCRYPTED")));
    assert!(home.refused("whoami").1.to_string().contains("REGISTRY_PASSPHRASE_FILE"));
    let wrong = home.run("whoami", &[("REGISTRY_PASSPHRASE_FILE", "short")]).stderr;
    let wrong = String::from_utf8_lossy(&wrong);
    assert!(wrong.contains("the passphrase is wrong") && !wrong.contains("endpoint"), "{wrong}");

    let mut openssl = std::process::Command::new("openssl");
    openssl.args(["pkey", "-noout", "-passin", "file:new", "-in", &key]).current_dir(home.0.path());
    assert!(openssl.status().expect("OpenSSL").success());

    let saved = [("REGISTRY_PASSPHRASE_FILE", "saved")];
    assert_eq!(home.done_with("whoami", &saved)["name"], "102");
    home.done_with("context passphrase --remove", &saved);
    assert_eq!(read(), plain);
}

#[test]
fn a_first_reply_becomes_a_context_and_no_older_reply_replaces_a_certificate() {
    let home = Home::new();
    std::fs::write(home.path("letter.txt"), "sealed").expect("written");
    home.done(
        "application create --participant firm/17 --short-name li --full-name 申请人 \
         --email li@example.cn --attach letter.txt --out li.apply",
    );
    let sign = "pki sign li.apply --dir pki --role firm --name 17-li --endpoints 127.0.0.1:1";
    let signed = home.done(&format!("{sign} --days 30 --out old"));
    home.done(&format!("{sign} --renew --out new"));
    let fingerprint = signed["client_ca_fingerprint"].as_str().expect("a fingerprint");

    let [old, new] = ["old", "new"].map(|it| format!("application install {it}/firm-17-li.reply"));
    assert_eq!(home.refused(&old).0, Some(2));
    assert_eq!(home.refused(&format!("{old} --ca-fingerprint 00")).0, Some(1));
    home.done(&format!("{old} --ca-fingerprint {fingerprint}"));
    let who = home.done("whoami");
    assert_eq!((&who["context"], &who["name"]), (&"firm-17-li".into(), &"17-li".into()));

    home.done(&new);
    for again in [old.clone(), format!("{old} --ca-fingerprint {fingerprint}")] {
        assert!(home.refused(&again).1.to_string().contains("choose the latest reply"));
    }
}
