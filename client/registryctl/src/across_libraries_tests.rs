//! Tests that need the whole command tree, or commands from several libraries.

use registry_command_context::account_arg::AccountArg;
use registry_command_context::context::whoami::whose;
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_command_context::own::{
    account, account_filter, bank, bank_filter, platform_filter, province, province_filter,
};
use registry_pki as pki;
use registry_pki::Layout;
use registry_presentation::language;
use registry_presentation::output::{self, Page};

use crate::args::Cli;
use crate::help;

fn parse(line: &str) -> Cli {
    help::parse(["registryctl"].into_iter().chain(line.split(' '))).expect(line)
}

/// Runs a command that needs no node.
fn run(line: &str) -> Page {
    let cli = parse(line);
    futures::executor::block_on(cli.command.run(&cli.global)).expect(line)
}

#[test]
fn every_flag_for_milliseconds_has_a_flag_with_a_unit_that_excludes_it() {
    let (mut commands, mut pairs) = (vec![help::command()], 0);
    while let Some(command) = commands.pop() {
        commands.extend(command.get_subcommands().cloned());
        for plain in command.get_arguments() {
            let Some(name) = plain.get_long().and_then(|long| long.strip_suffix("-ms")) else {
                continue;
            };
            let with_unit = command.get_arguments().find(|flag| flag.get_long() == Some(name));
            assert!(command.get_arg_conflicts_with(with_unit.expect(name)).contains(&plain));
            pairs += 1;
        }
    }
    assert!(pairs >= 10, "{pairs}");
}

#[test]
fn every_option_called_instrument_takes_a_published_code() {
    fn tried(command: &clap::Command) -> usize {
        let is_one = |option: &&clap::Arg| option.get_long() == Some("instrument");
        let own = command.get_arguments().filter(is_one).inspect(|option| {
            let alone = clap::Arg::new("it").value_parser(option.get_value_parser().clone());
            let read = clap::Command::new("c").arg(alone).get_matches_from(["c", "CEA24"]);
            let read = read.get_one::<String>("it").map(String::as_str);
            assert_eq!(read, Some("CEA-2024"), "{}", command.get_name());
        });
        own.count() + command.get_subcommands().map(tried).sum::<usize>()
    }
    assert!(tried(&help::command()) > 20);
}

#[test]
fn no_file_gets_the_name_of_a_kind_that_it_is_not() {
    let cases = [
        ("journal export --out j", "xlsx", "bin"),
        ("failover report --out r", "XLSX", "json"),
        ("generate-population --out p", "xls", "xlsx"),
        ("cash instructions --out p", "pdf", "xlsx"),
        ("query statement --out s", "csv", "xlsx"),
    ];
    for (line, refused, taken) in cases {
        let is_taken = |kind| help::parse(format!("r {line}.{kind}").split(' ')).is_ok();
        assert_eq!((is_taken(refused), is_taken(taken)), (false, true), "{line}");
    }
}

#[tokio::test]
async fn an_omitted_party_is_the_caller() {
    let dir = tempfile::tempdir().expect("a folder");
    pki::init(dir.path(), &Layout { nodes: Vec::new(), users: Vec::new() }).expect("authorities");
    let folder = dir.path().display();
    let callers = [("firm", "17-a"), ("bank", "102"), ("province", "42"), ("platform", "metro")];
    let [firm, of_bank, of_province, platform] = callers.map(|(role, name)| {
        run(&format!("pki issue --dir {folder} --role {role} --name {name}"));
        parse(&format!("whoami --identity {folder}/{role}-{name}")).global
    });
    assert_eq!(account(None, &firm).await.expect("its own"), 17);
    assert_eq!(account(Some(&AccountArg::Number(4)), &firm).await.expect("named"), 4);
    assert_eq!(bank(None, &of_bank).expect("itself"), 102);
    assert_eq!(bank(Some(105), &of_bank).expect("named"), 105);
    assert_eq!(exit::code(&account(None, &of_bank).await.expect_err("no firm")), 2);
    assert_eq!(exit::code(&bank(None, &firm).expect_err("no bank")), 2);
    assert_eq!(province(None, &of_province).expect("itself"), 42);
    assert_eq!(exit::code(&province(None, &of_bank).expect_err("no province")), 2);

    let filters = async |global: &Global| {
        (
            account_filter(&AccountArg::default(), global).await.expect("an account"),
            bank_filter(0, global).expect("a bank"),
            province_filter(0, global).expect("a province"),
            platform_filter("", global).expect("a platform"),
        )
    };
    assert_eq!(filters(&firm).await, (17, 0, 0, String::new()));
    assert_eq!(filters(&of_bank).await, (0, 102, 0, String::new()));
    assert_eq!(filters(&of_province).await, (0, 0, 42, String::new()));
    assert_eq!(filters(&platform).await, (0, 0, 0, "metro".to_owned()));
    assert_eq!(account_filter(&AccountArg::Number(4), &firm).await.expect("named"), 4);
    assert_eq!(bank_filter(105, &of_bank).expect("named"), 105);
}

#[test]
fn a_representative_is_issued_a_certificate_and_finds_its_account() {
    let dir = tempfile::tempdir().expect("a folder");
    pki::init(dir.path(), &Layout { nodes: Vec::new(), users: Vec::new() }).expect("authorities");
    let folder = dir.path().display();
    for verb in ["issue", "renew"] {
        run(&format!("pki {verb} --dir {folder} --role firm --name 17-a"));
    }
    let line = format!("whoami --identity {folder}/firm-17-a");
    let (told, global) = (run(&line).json(), parse(&line).global);
    assert_eq!((&told["name"], &told["account_id"]), (&"17-a".into(), &17.into()));

    let identity = global.connection.caller().expect("a caller").1.identity().expect("files");
    let shown = language::reading(language::Language::Zh, || whose(&identity)).expect("read");
    assert_eq!(shown.words("role"), "企业（firm）");
    assert_eq!(shown.into_json()["role"], "firm");
}

#[test]
fn a_command_that_does_something_refuses_csv_before_it_does_it() {
    let cases = [
        ("account list --output csv", true),
        ("events watch --output csv", true),
        ("query overview --account 1 --output csv --list holdings", true),
        ("query statement --account 1 --output csv --out s.xlsx", false),
        ("cash instructions --bank 102 --output csv", true),
        ("cash instructions --bank 102 --out p.csv --output csv", false),
        ("account open --uscc U --name N --output csv", false),
        ("backup create --out b --output csv", false),
        ("pki init --out pki --output csv", false),
        ("cluster bootstrap --output csv", false),
        ("failover recover --lost wuhan --output csv", false),
        ("account list --output json --list accounts", false),
    ];
    for (line, expected) in cases {
        let cli = parse(line);
        assert_eq!(
            output::check(cli.global.output_options(), cli.command.only_looks()).is_ok(),
            expected,
            "{line}"
        );
    }
}

#[test]
fn verify_recognizes_each_signed_document_and_refuses_it_without_a_valid_signature() {
    let dir = tempfile::tempdir().expect("a folder");
    pki::init(dir.path(), &Layout { nodes: Vec::new(), users: Vec::new() }).expect("CAs");
    let (file, peer_ca) = (dir.path().join("document"), dir.path().join("peer-ca.pem"));
    let refusal = |path: &std::path::Path, flag: &str| {
        let cli = parse(&format!("verify {} {flag} {}", path.display(), peer_ca.display()));
        futures::executor::block_on(cli.command.run(&cli.global)).expect_err(flag)
    };
    let rows = [
        ("-----BEGIN COMPLIANCE DOCUMENT-----", "`compliance verify`"),
        (r#"{"lost_city":"wuhan","signed":[]}"#, "`failover verify-report`"),
        (r#"{"secret":"00","signed":[]}"#, "`failover verify-override`"),
        (r#"{"target":"production","signature":{}}"#, "`drill verify`"),
        (r#"{"target":"local","signature":{}}"#, "`drill verify`"),
    ];
    for (content, command) in rows {
        std::fs::write(&file, content).expect("a file");
        let refused = refusal(&file, "--policy");
        assert!(refused.to_string().contains(command), "{refused}");
        assert_eq!(exit::code(&refused), exit::BROKEN);
        assert!(!refusal(&file, "--peer-ca").to_string().contains(command), "{content}");
    }
    assert!(refusal(&file, "--peer-ca").to_string().contains("local cluster"));
    assert!(refusal(dir.path(), "--policy").to_string().contains("`backup verify`"));
    assert!(refusal(&peer_ca, "--peer-ca").to_string().contains("not a document that --peer-ca"));
}
