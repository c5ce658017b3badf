use super::*;
use crate::exit;
use crate::global::Global;

/// Two clusters; the second one is current.
const FILE: &str = r#"
current = "test"

[contexts.work]
endpoints = ["10.0.0.1:7111", "10.0.0.2:7111"]
identity = "/srv/pki/bank-102"

[contexts.test]
endpoints = ["127.0.0.1:7111"]
identity = "/test/pki/registry-officer-1"
cluster_id = "carbon-registry-test"
language = "zh"
"#;

/// What the program makes of a command line, of variables and of a file of contexts.
fn connection(flags: &str, environment: Settings, file: &str) -> Connection {
    let contexts = OnceLock::from(Contexts::of(file));
    Connection { environment, contexts, ..Global::from_flags(flags).connection }
}

fn officer() -> Settings {
    Settings {
        endpoints: vec!["127.0.0.1:9".to_owned()],
        identity: Some("pki/registry-officer-1".into()),
        ..Default::default()
    }
}

fn caller(connection: &Connection) -> (Source, Caller) {
    connection.caller().expect("somebody calls")
}

fn user(path: &str) -> Caller {
    Caller::User(path.into())
}

fn refused(connection: &Connection) -> String {
    let error = connection.caller().expect_err("refused");
    assert_eq!(exit::code(&error), 2, "{error:?}");
    error.to_string()
}

#[test]
fn a_typed_certificate_calls_whoever_else_the_environment_names() {
    let typed = connection("--ca ca.pem --cert bank.pem --key bank.key", officer(), FILE);
    let [ca, cert, key] = ["ca.pem", "bank.pem", "bank.key"].map(PathBuf::from);
    assert_eq!(caller(&typed), (Source::Typed, Caller::Files { ca, cert, key }));
}

#[test]
fn a_typed_context_goes_before_the_environment_and_that_before_the_current_one() {
    let named = connection("--context work", officer(), FILE);
    let work = || Source::Context("work".to_owned());
    assert_eq!(caller(&named), (work(), user("/srv/pki/bank-102")));
    let endpoints = named.endpoints().expect("a good file").expect("endpoints");
    assert_eq!((endpoints.0, endpoints.1.len()), (work(), 2));
    // The current context's id is of another cluster.
    assert_eq!(named.cluster_id().expect("a good file"), None);

    let set = connection("", officer(), FILE);
    assert_eq!(caller(&set), (Source::Environment, user("pki/registry-officer-1")));
    let current = connection("", Settings::default(), FILE);
    let test = Source::Current("test".to_owned());
    assert_eq!(caller(&current), (test, user("/test/pki/registry-officer-1")));
    assert_eq!(current.language(), Some(Language::Zh));
}

#[test]
fn whoever_types_endpoints_still_means_the_cluster_of_the_current_context() {
    let elsewhere = connection("--endpoints 127.0.0.1:9", Settings::default(), FILE);
    let (source, id) = elsewhere.cluster_id().expect("a good file").expect("an id");
    assert_eq!(source, Source::Current("test".to_owned()));
    assert_eq!(id, "carbon-registry-test");
}

#[test]
fn what_is_missing_of_a_caller_is_not_taken_from_elsewhere() {
    let whole = Settings {
        ca: Some("ca.pem".into()),
        cert: Some("officer.pem".into()),
        key: Some("officer.key".into()),
        ..Default::default()
    };
    let cases = [("--cert bank.pem", "no --key"), ("--key bank.key", "no --cert")];
    for (flags, told) in cases {
        let error = refused(&connection(flags, whole.clone(), FILE));
        assert!(error.contains(told), "{flags}: {error}");
    }
    let half = Settings { key: None, ..whole.clone() };
    let error = refused(&connection("", half, FILE));
    assert!(error.contains("REGISTRY_KEY is not set"), "{error}");
    let file = "[contexts.a]\ncert = \"a.pem\"\nca = \"ca.pem\"";
    let error = refused(&connection("--context a", whole, file));
    assert!(error.contains("context a has no `key`"), "{error}");
}

#[test]
fn the_authority_may_be_everybodys_on_a_machine() {
    let machine = Settings { ca: Some("/etc/ca.pem".into()), ..Default::default() };
    let typed = connection("--cert bank.pem --key bank.key", machine.clone(), "");
    let (_, Caller::Files { ca, .. }) = caller(&typed) else { panic!("three files") };
    assert_eq!(ca, PathBuf::from("/etc/ca.pem"));
    // It names nobody: the context does.
    let (source, _) = caller(&connection("", machine, FILE));
    assert_eq!(source, Source::Current("test".to_owned()));
}

#[test]
fn an_authority_may_be_typed_for_whoever_calls() {
    let set = Settings {
        cert: Some("bank.pem".into()),
        key: Some("bank.key".into()),
        ca: Some("old.pem".into()),
        ..Default::default()
    };
    let files = |cert: &str, key: &str| Caller::Files {
        ca: "new.pem".into(),
        cert: cert.into(),
        key: key.into(),
    };
    let typed = connection("--ca new.pem", set.clone(), FILE);
    assert_eq!(caller(&typed), (Source::Environment, files("bank.pem", "bank.key")));
    let lacking = Settings { ca: None, ..set };
    let typed = connection("--ca new.pem", lacking, FILE);
    assert_eq!(caller(&typed), (Source::Environment, files("bank.pem", "bank.key")));
    let of_officer = |dir: &str| {
        let file = |kind: &str| format!("{dir}/users/registry-officer-1.{kind}");
        files(&file("pem"), &file("key"))
    };
    let typed = connection("--ca new.pem", officer(), FILE);
    assert_eq!(caller(&typed), (Source::Environment, of_officer("pki")));
    let typed = connection("--ca new.pem", Settings::default(), FILE);
    assert_eq!(caller(&typed), (Source::Current("test".to_owned()), of_officer("/test/pki")));
    let error = refused(&connection("--ca new.pem", Settings::default(), ""));
    assert!(error.contains("no identity"), "{error}");
}

#[test]
fn a_name_alone_is_in_the_folder_of_the_context() {
    let typed = connection("--as exchange-sh", Settings::default(), FILE);
    assert_eq!(caller(&typed), (Source::Typed, user("/test/pki/exchange-sh")));
    let typed = connection("--as exchange-sh --context work", officer(), FILE);
    assert_eq!(caller(&typed), (Source::Typed, user("/srv/pki/exchange-sh")));
    let here = connection("--as ./exchange-sh", Settings::default(), FILE);
    assert_eq!(caller(&here), (Source::Typed, user("./exchange-sh")));
    let error = refused(&connection("--as exchange-sh", officer(), ""));
    assert!(error.contains("must be DIR/USER"), "{error}");
}

#[test]
fn a_broken_file_ends_only_who_needs_it() {
    for broken in ["current = ", "current = \"gone\"", "[contexts.a]\nendpoints = 5"] {
        let all = "--endpoints 127.0.0.1:9 --identity pki/bank-102";
        let typed = connection(all, Settings::default(), broken);
        assert!(typed.endpoints().is_ok() && typed.caller().is_ok(), "{broken}");
        assert_eq!(typed.cluster_id().expect("not needed"), None);
        let needs = connection("--identity pki/bank-102", Settings::default(), broken);
        let error = needs.endpoints().expect_err(broken);
        assert_eq!(exit::code(&error), exit::OTHER, "{error:?}");
        assert!(typed.language().is_none());
    }
    let unknown = connection("--context gone --identity pki/bank-102", Settings::default(), FILE);
    let error = unknown.cluster_id().expect_err("no such context");
    assert!(error.to_string().contains("the contexts are: test, work"), "{error}");
}
