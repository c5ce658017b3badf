//! Command lines that are taken, and those that are not.

use std::collections::BTreeSet;

use std::cell::RefCell;

use clap::FromArgMatches as _;

use super::*;
use crate::help;

fn parse(line: &str) -> Result<Cli, clap::Error> {
    let line = std::iter::once("registryctl").chain(line.split_whitespace());
    thread_local!(static TREE: RefCell<clap::Command> = RefCell::new(help::command()));
    Cli::from_arg_matches(&TREE.with_borrow_mut(|tree| tree.try_get_matches_from_mut(line))?)
}

#[test]
fn the_definition_is_sound() {
    help::command().debug_assert();
}

const LINES: &[&str] = &[
    "pki request --role node --name sh-1 --id 11 --dir tls --out requests --new-key",
    "pki sign requests --dir pki --holders holders.txt --create-ca",
    "pki sign firm-17.request --dir pki --role firm --name 17 --openssl-client ca.cnf",
    "pki accept firm-17.reply --client-ca client-ca.pem --save-context work",
    "pki inventory pki ca --expiring-within 30",
    "pki init --out pki",
    "pki init --out pki --node 11:sh-1 --node 21:wh-1",
    "pki issue --dir pki --role bank --name 102",
    "pki issue --dir pki --role node --name sh-4 --id 14",
    "pki renew --dir pki --role node --name sh-4 --days 90 --new-key",
    "whoami",
    "inbox --days 90 --limit 100",
    "console --port 7181 --no-browser --reports drills --published-days days.csv",
    "drill readiness --peer-ca ca.pem --from 2026-01-01 --to 2026-12-31 --out readiness.html",
    "console --wall settlement --listen 0.0.0.0:7443 --tls-cert w.pem --tls-key w.key --wall-key k",
    "explain",
    "explain CASH_SHORT",
    "runbook",
    "template trades --out trades.xlsx",
    "deploy render topology.toml --out rendered --dry-run",
    "deploy renumber topology.toml --city shanghai",
    "failover rebuild --city shanghai --document D --nodes 127.0.0.1:1 --out sealed.json",
    "failover approve-rebuild --city shanghai --document D",
    "runbook node-replaced",
    "completion bash",
    "man",
    "man --out man1",
    "context add work --endpoints 127.0.0.1:7111 --identity pki/bank-102 --language zh",
    "context add 上海 --replace",
    "context use work",
    "context list",
    "context show",
    "context show work",
    "context remove work",
    "context passphrase --remove",
    "--context work bank list",
    "--as exchange-sh day show --date 2021-12-16",
    "pledge list --wide",
    "cluster status",
    "cluster status --at-index 7 --output json",
    "cluster can-stop sh-2 21",
    "cluster accept-time --now 2026-12-16T15:00:00+08:00",
    "cluster set-time-back --now 2026-12-16T15:00:00+08:00 --document D",
    "doctor --override shanghai.json --reports reports --max-fsync 5ms --strict",
    "doctor --store s.toml",
    "support-bundle --out bundle.zip",
    "cluster bootstrap --endpoints 127.0.0.1:7111,127.0.0.1:7112",
    "backup create --out b --node sh-2 --limit-mb-per-s 50 --peer-ca peer-ca.pem",
    "backup verify b --peer-ca peer-ca.pem --archive a",
    "backup verify --archive a",
    "backup create --store s.toml",
    "backup follow --store s.toml --once",
    "backup verify --store s.toml --backup b --decrypt-with k",
    "backup restore --store s.toml --decrypt-with k --node-config n --to-position 7",
    "backup restore --store s --decrypt-with k --node-config n --expect-until 2021-12-16T15:00:00Z",
    "backup restore --from b --peer-ca p --node-config n --to-position 7",
    "backup restore --from b --peer-ca p --node-config n --expect-until 2021-12-16T15:00:00Z",
    "backup list --store s.toml",
    "backup prune --store s.toml --keep-days 3 --keep-last 2 --dry-run",
    "backup test-restore --store s.toml --decrypt-with k --max-age 26h",
    "backup test-restore --from b --peer-ca peer-ca.pem --archive a",
    "bridge run --other 127.0.0.1:7300 --once --pause-ms 100 --other-timeout-ms 500",
    "bridge run --other h:1 --other-ca a --other-name n --other-cert c --other-key k",
    "backup follow --out a --from-backup b --once",
    "account open --uscc 91330100799655058B --name Firm --kind institution",
    "account load books.csv --document D --run a --checker-identity a/b",
    "account get --account 1 --stale-ok",
    "account get --account 91330100799655058b",
    "account find 浙江 --after 7 --page-size 5",
    "account find 91330100799655058B",
    "account list --after 100 --page-size 1000",
    "account move --account 1 --instrument CEA-2020 --from registered --quantity 5",
    "account move --account 1 --instrument CEA-2020 --from trading --quantity -5",
    "bank open --bank 102 --name ICBC",
    "bank set-account --bank 102 --bank-account 3100010002",
    "bank second-person --set on --document policy",
    "bank list",
    "bank import a.csv b.xml --bank 102 --skip R1 --accept-gap --dry-run",
    "bank import a.xls --layout our-bank.toml",
    "bank layout general --out our-bank.toml",
    "cash deposit --account 1 --bank 102 --amount 12.50",
    "cash deposit --account 1 --bank 102 --amount -1 --request-id a.b_c:d-e",
    "cash withdraw --account 1 --bank 102 --amount 12.50",
    "cash confirm-withdrawal --bank 102 --withdrawal 7",
    "cash reject-withdrawal --bank 102 --withdrawal 7 --reason closed",
    "cash withdrawals",
    "cash withdrawals --bank 102 --account 1 --after 7 --page-size 1000",
    "cash fee --account 1 --bank 102 --amount 1 --document D",
    "cash suspense deposit --bank 102 --amount 1 --reference R",
    "cash suspense allocate --bank 102 --account 1 --amount 1 --document D",
    "cash suspense return --bank 102 --amount 1 --document D",
    "cash reserve fund --bank 102 --amount 1 --document D",
    "cash reserve repay --account 1 --bank 102 --amount 1",
    "cash report --bank 102 --date 2021-12-16 --balance 0",
    "cash reconciliation --bank 102",
    "cash instructions --date 2021-12-16 --bank 102 --format json --out i.json",
    "instrument register --instrument CEA-2020 --reference-price 43.06",
    "account change --account 1 --name N --document D",
    "account open --uscc 91330100799655058B --name N --kind person",
    "account restrict --account 1 --scope units --reason R --document D --by-exchange",
    "account lift --account 1 --restriction 7 --document D",
    "account limits --account 1 --tonnes 0 --yuan 50000 --document D",
    "account limits --account 1 --none --document D",
    "account close --account 1 --successor 2 --document D",
    "account reorganisations --after 7 --page-size 5",
    "parameter set second-person on --document D",
    "parameter set persons on --document D",
    "compliance transfer --cause merger --from 1 --to 2 --document D --file f --province 42 --liable 2",
    "compliance apply --account 1 --year 2025 --instrument CCER --quantity 5 --propose",
    "compliance cancel --account 1 --instrument CCER --quantity 5 --beneficiary B --reason R --propose",
    "compliance give-help --account 1 --surrender 7 --propose",
    "cash withdraw --account 1 --bank 102 --amount 12.50 --propose",
    "repo accept --repo 1 --account 2 --propose",
    "pledge add --pledge 1 --version 3 --from trading --quantity 5 --propose",
    "pledge pay --pledge 1 --version 5 --amount 12.50 --propose",
    "pledge find ZD-7 --after 1",
    "pledge verify --pledge 1 --filing-reference ZD-7",
    "instrument issue --account 1 --instrument CEA-2020 --quantity 5 --document D",
    "instrument list",
    "instrument usable-until --instrument CEA-2020 --date 2025-12-31",
    "pledge propose --account 1 --bank 102 --instrument CEA-2020 --quantity 1000 --from trading \
     --contract C --principal 20000 --maturity 2022-06-30 --reference-price 43.06 \
     --reference-date 2021-12-16 --loan-to-value-bp 5000 --warning-price 40 --disposal-price 35 \
     --cure-period-ms 86400000",
    "pledge accept --pledge 1 --version 1",
    "pledge decline --pledge 1 --version 1",
    "pledge take-back --pledge 1 --version 1",
    "pledge activate --pledge 1 --version 2 --filing-reference F",
    "pledge add --pledge 1 --version 3 --from registered --quantity 5",
    "pledge release --pledge 1 --version 3 --quantity 5",
    "pledge release --pledge 1 --version 3 --all",
    "pledge correct-claim --pledge 1 --version 5 --claim 20000 --evidence loan.pdf",
    "pledge substitute --pledge 1 --version 3 --instrument CEA-2021 --quantity 9 --from trading \
     --reference-price 43.06 --reference-date 2021-12-16 --warning-price 40 --disposal-price 35",
    "pledge draft --account 1 --instrument CEA-2021 --quantity 9 --contract C --principal 1 --maturity 2022-12-15 \
     --loan-to-value-bp 5000 --warning-price 40 --cure-period 3d",
    "pledge accept-draft --bank 102 --draft 8",
    "pledge repay --pledge 1 --version 3 --amount 5 --document D",
    "pledge amend --pledge 1 --version 3 --assign-to 105 --document D",
    "pledge propose-sale --pledge 1 --version 3 --quantity 5 --lowest-price 40 --document D",
    "pledge accept-amendment --pledge 1 --version 4",
    "pledge decline-amendment --pledge 1 --version 4",
    "pledge confirm-amendment --pledge 1 --version 4 --document D",
    "pledge early-default --pledge 1 --version 3 --claim 100 --cause C --evidence e.pdf",
    "pledge accept-substitution --pledge 1 --version 4",
    "pledge decline-substitution --pledge 1 --version 4",
    "pledge take-back-substitution --pledge 1 --version 4",
    "pledge default --pledge 1 --version 4 --claim 100 --evidence e.pdf",
    "pledge enforce --pledge 1 --version 5 --document D",
    "pledge sell --pledge 1 --date 2021-12-16 --trade t.csv",
    "pledge take-proceeds --bank 102 --amount 5",
    "pledge court-release --pledge 1 --version 5 --document D",
    "pledge verify --pledge 1 --stale-ok",
    "pledge verify --pledge 1 --every-node",
    "pledge show 1",
    "pledge show --pledge 1",
    "pledge portfolio --bank 102 --fall 12.5 --out portfolio.xlsx",
    "pledge list --account 1 --bank 102 --open --after 3 --page-size 5",
    "pledge watch --bank 102 --after 9",
    "freeze impose --account 1 --court C --document D",
    "freeze impose --account 1 --instrument CEA-2020 --quantity 5 --court C --document D",
    "freeze impose --pledge 1 --court C --document D",
    "freeze execute --freeze 1 --to 2 --quantity 5 --document D --file d.pdf",
    "freeze lift --freeze 1 --document D",
    "freeze list --account 1 --after 2 --page-size 5",
    "events list --pledge 1",
    "query overview --account 1",
    "events list --trade 2021-12-16:7",
    "query overview --account 1 --bank 102 --stale-ok",
    "query statement --account 1",
    "query statement --account 1 --out statement.xlsx",
    "query statement --account 1 --from-date 2021-12-16 --to-date 2021-12-17",
    "query statement --account 1 --from-day 2021-12-16 --to-day 2021-12-17",
    "query statement --account 1 --after-event 3 --through-log-index 9 --output json",
    "query balances --account 1 --event 0",
    "query balances --account 1 --bank 102 --log-index 7",
    "query balances --account 1 --day 2021-12-16",
    "query balances --account 1 --date 2021-12-16",
    "query trade --date 2021-12-16 --trade 7 --account 1",
    "query trade --trade 7",
    "query request order-4711",
    "query holders --instrument CEA-2020 --after 3 --page-size 5",
    "query instruments",
    "query candles --instrument CEA-2020 --from 2021-07-16 --to 2021-12-31",
    "control list --after 3 --page-size 5",
    "control show --proposal 7",
    "control approve --proposal 7 --sha256 0123456789abcdef",
    "control decline --proposal 7 --reason no",
    "control withdraw --proposal 7",
    "cash reserve use --date 2021-12-16 --trade 7 --document D",
    "day holidays --dates 2022-01-03,2022-01-31",
    "day open --date 2021-12-16 --topup-window-ms 1000",
    "day submit --date 2021-12-16 --trades t.csv --chunk-trades 8192 --run a",
    "day manifest --date 2021-12-16 --trades t.csv",
    "day clear --date 2021-12-16",
    "day clearing --date 2021-12-16",
    "day confirm --date 2021-12-16 --trades t.csv",
    "day confirm --date 2021-12-16 --sha256 00",
    "day compare --date 2021-12-16 --trades t.csv",
    "day amend --date 2021-12-16 --trade 7 --void --reason twice",
    "day amend --date 2021-12-16 --trade 7 --replacement t.csv --reason wrong",
    "day deliver --date 2021-12-16 --after 5",
    "day held --date 2021-12-16",
    "day held",
    "day clearing --date yesterday",
    "day trades",
    "day statement --account 1",
    "day list --before 2021-12-16 --page-size 5",
    "day retry-held --date 2021-12-16 --trades 1,2",
    "day fail-held --date 2021-12-16 --trades 1",
    "day trades --date 2021-12-16 --status held",
    "day settle --date 2021-12-16 --trade t.csv",
    "day statements --date 2021-12-16",
    "day statement --date 2021-12-16 --account 1",
    "day objection raise --date 2021-12-16 --account 1 --text no",
    "day objection resolve --date 2021-12-16 --account 1 --text yes",
    "day finalize --date 2021-12-16",
    "day suspend --date 2021-12-16",
    "day resume --date 2021-12-16",
    "day show --date 2021-12-16",
    "day show",
    "pki issue --dir pki --role province --name 42",
    "compliance assign-province --account 1 --province 42 --document D",
    "compliance allocate --province 42 --account 1 --kind pre-allocation --instrument CEA-2025 \
     --quantity 5 --document D",
    "compliance recall --account 1 --instrument CEA-2025 --quantity 5 --document D",
    "compliance record-emissions --account 1 --year 2025 --tonnes 9 --file r.pdf",
    "compliance record-emissions --province 42 --account 1 --year 2025 --tonnes 0 --sha256 \
     309c14dbc5b2d8d2a97d56bf7331d425de70633051bb7ed3c244770940a9999c",
    "compliance correct-emissions --corrects 1 --tonnes 8 --document D --file r.pdf",
    "compliance apply --account 1 --year 2025 --instrument CEA-2025 --quantity 5",
    "compliance approve --province 42 --surrender 7",
    "compliance decline --province 42 --surrender 7 --reason no",
    "compliance carry-over --account 1 --from CEA-2024 --to CEA-2025 --quantity 5 \
     --sold-from 2024-01-01 --sold-to 2025-12-31 --document D",
    "compliance cancel --account 1 --instrument CCER --quantity 5 --beneficiary B --reason R",
    "compliance transfer --cause merger --from 1 --to 2 --document D --file d.pdf",
    "compliance transfer --cause merger --from 1 --to 2 --all --document D --file d.pdf",
    "compliance transfer --cause court --from 1 --to 2 --instrument CCER --quantity 5 \
     --document D --file d.pdf",
    "compliance entrust --province 42 --account 1 --year 2025 --instrument CEA-2025 --quantity 5 \
     --document D",
    "compliance ask-help --account 1 --helper 2 --year 2025 --instrument CEA-2025 --quantity 5",
    "compliance give-help --account 2 --surrender 7",
    "compliance decline-help --account 1 --surrender 7 --reason no",
    "compliance notice --account 1 --year 2025 --province 42 --out n.txt",
    "compliance certificate --account 1 --year 2025 --out c.txt",
    "compliance verify c.txt --peer-ca peer-ca.pem",
    "parameter set listed-band 7.5% --instrument CEA-2025 --from 2027-01-04 --document D",
    "parameter set vintages 2025-2026 --year 2025 --document D",
    "parameter set REPOS off --document D",
    "parameter list",
    "parameter list --date 2027-01-04 --instrument CEA-2025 --year 2025 --all",
    "compliance province --province 42",
    "compliance obligation --account 1 --year 2025 --province 42",
    "compliance entitlement --account 1 --year 2025 --province 42",
    "compliance carry-entitlement --account 1 --instrument CEA-2025 --given 5 --document d",
    "compliance shortfall --year 2025 --province 42 --all --after 3 --page-size 10",
    "compliance emissions --account 1",
    "compliance surrenders --province 42 --after 7",
    "compliance allocations --page-size 10",
    "compliance carry-overs --account 1",
    "year submit pre-allocation p.xlsx --year 2025 --document D --accept-differences",
    "year submit notices --from-registry --year 2025 --document D --check",
    "year report --year 2025 --as-of 2026-12-31 --out r.xlsx",
    "compliance cancellations",
    "price show --instrument CEA-2020 --date 2021-12-16",
    "price show",
    "price show --date today",
    "price list --instrument CEA-2020 --from 2021-07-16",
    "publish report --date 2026-10-14",
    "publish index --from 2026-01-05 --to 2026-10-14 --page-size 10",
    "publish status --year 2024 --province 42 --after 7",
    "publish summary --year 2024",
    "journal show",
    "journal export --out j.journal",
    "journal policy draft --origin ets.example/a --out p.txt",
    "journal policy hash p.txt",
    "journal policy page --out verifier.html --policy p.txt",
    "journal publish --out www --witnesses w.txt",
    "journal monitor --from a --from https://b.example/log --policy p.txt --state s --max-age 30m",
    "certificate statement --account 1 --from-date 2021-12-01 --to-date 2021-12-31 --out s.txt",
    "signing demand --role bank --from-date 2027-01-04 --document D",
    "signing new-key --out new.key --pkcs11 pkcs11:token=t",
    "signing link-key --out new.key --pkcs11 pkcs11:token=t",
    "signing check-key new.key",
    "pki signing-keys --dir pki --renew sh-1,log",
    "verify c.txt --policy p.txt --max-age 7d",
    "events list --after 7 --limit 5 --account 3",
    "events list --date 2021-12-16 --output json",
    "events watch --instrument CEA-2020",
    "events watch --bank 102 --after 9",
    "exceptions",
    "unprepared",
    "exceptions --date 2026-10-14 --out exceptions.csv --state exceptions.state",
    "audit",
    "audit --file j.journal",
    "audit --state books.state --stale-ok",
    "audit --file j.journal --checkpoint \
     45:309c14dbc5b2d8d2a97d56bf7331d425de70633051bb7ed3c244770940a9999c",
    "pki issue --dir pki --role platform --name sh-carbon",
    "inclusive quota --platform sh-carbon --grams 1000 --document D",
    "inclusive load persons.csv --platform sh-carbon --run a --first-batch 3",
    "inclusive credit day.csv --platform sh-carbon",
    "inclusive get --platform sh-carbon --owner 000102030405060708090a0b0c0d0e0f",
    "inclusive credits --platform sh-carbon --owner 000102030405060708090a0b0c0d0e0f --after 7",
    "inclusive accounts --after 7 --page-size 5",
    "inclusive platforms --platform sh-carbon",
    "inclusive burn --platform sh-carbon --owner 000102030405060708090a0b0c0d0e0f --bank 102 \
     --grams 1000 --valid-for-ms 1000",
    "inclusive redeem --bank 102 --voucher 7",
    "inclusive vouchers --bank 102 --status issued --after 7",
    "events list --repo 7",
    "events list --platform 1",
    "repo propose --seller 1 --buyer 2 --seller-bank 102 --buyer-bank 103 \
     --instrument CEA-2020 --quantity 100 --opening-price 40 --return-price 41.00 \
     --return-date 2021-12-18 --grace-ms 1000 --time-to-live-ms 1000",
    "repo accept --repo 7 --account 2",
    "repo decline --repo 7 --account 1 --reason no",
    "repo return --repo 7",
    "repo return --repo 7 --account 1",
    "repo list --account 1 --state open --after 3",
    "auction list --date 2025-10-17",
    "emissions declare fuels.xlsx --year 2026 --correct --accept-implausible",
    "emissions declarations --account 1 --year 2026 --all",
    "emissions installations --province 42 --year 2025",
    "emissions forecast --account 1",
    "emissions at-risk --year 2026 --all --out firms.xlsx",
    "emissions factors --name benchmark",
    "emissions set-factor oxidation/power/coal 0.99 --year 2026 --last-year 2027 --source n",
    "consent give --account 1 --bank 102 --until 2027-06-30",
    "search-consent give --bank 102 --until 2027-06-30",
    "intensity-consent give --bank 102 --until 2027-06-30",
    "measure record --installation U --description D --start-date 2026-03-01 --base-year 2025",
    "undertaking end --account 1 --undertaking 7",
    "insurer take-over --pledge 1 --amount 9000.00 --propose",
    "certificate intensity --account 1 --year 2026 --first-month 4 --base-year 2025 --out i.txt",
    "carry-over process --applied-until 2026-03-20 --document D",
    "cash charge-trading-fees --traded-since 2026-01-05 --through 2026-01-30",
    "compliance apply --account 1 --year 2025 --offset 3 --quantity 5",
    "lock take --lock 3 --quantity 5 --to 21 --document D",
    "pre-trade show --account 17",
    "pre-trade orders --account 17",
    "pre-trade reserve --account 17 --bank 102 --amount 5000",
    "pre-trade release --all-accounts --date 2026-10-12",
    "offset list --account 1 --province 42",
    "sandbox --dir trial --port 0 --reset --play-officers --node-program bin/registry-node",
    "generate-population --firms 10 --out p.csv",
    "generate-day --figures f.csv --date 2021-12-16 --population p.csv --out t.csv",
    "load-population --population p.csv --reference-price 43.06 --trades t.csv --trades-out u.csv \
     --checker-identity a/b",
    "settle-day --date 2021-12-16 --trades t.csv --registry-identity pki/registry-officer-1 \
     --exchange-identity pki/exchange-sh --cover-shortfall",
];

#[test]
fn every_command_is_taken() {
    for line in LINES {
        if let Err(error) = parse(line) {
            panic!("{line}: {error}");
        }
    }
}

/// The line with every day in another form.
fn with_days(line: &str, form: fn(&str, &str, &str) -> String) -> String {
    let is_day = |text: &str| {
        let fits = |(at, byte): (usize, u8)| match at {
            4 | 7 => byte == b'-',
            _ => byte.is_ascii_digit(),
        };
        text.len() == 10 && text.bytes().enumerate().all(fits)
    };
    let rewritten = line.split_inclusive([' ', ',', ':']).map(|part| {
        let word = part.trim_end_matches([' ', ',', ':']);
        match is_day(word) {
            true => form(&word[..4], &word[5..7], &word[8..]) + &part[word.len()..],
            false => part.to_owned(),
        }
    });
    rewritten.collect()
}

#[test]
fn every_date_flag_takes_what_people_write_and_means_the_same_by_it() {
    let forms: [fn(&str, &str, &str) -> String; 3] = [
        |year, month, day| format!("{year}/{}/{day}", month.trim_start_matches('0')),
        |year, month, day| format!("{year}{month}{day}"),
        |year, month, day| format!("{year}年{month}月{day}日"),
    ];
    let mut dated = 0;
    for line in LINES {
        let rewritten = forms.into_iter().map(|form| with_days(line, form));
        for other in rewritten.filter(|other| other != line) {
            dated += 1;
            let [one, other] =
                [line, &*other].map(|line| format!("{:?}", parse(line).expect(line)));
            assert_eq!(other, one, "{line}");
        }
    }
    assert!(dated > 100, "{dated} lines had a day");
}

#[test]
fn lines_that_cannot_be_meant_are_usage_errors() {
    let lines = [
        "account change --account 1 --document D",
        "account limits --account 1 --document D",
        "account limits --account 1 --tonnes 5 --document D",
        "account limits --account 1 --none --yuan 5 --document D",
        "pledge verify --pledge 1 --filing-reference=",
        "pledge release --pledge 1 --version 3 --propose",
        "account change --account 1 --name= --uscc U --document D",
        "",
        "context add",
        "context add a/b",
        "context add --",
        "context use",
        "day",
        "day open",
        "day open --date latest",
        "day finalize",
        "day deliver --date 16/12/2021",
        "cluster can-stop",
        "pledge show",
        "pledge show 1 --pledge 1",
        "pki init",
        "pki init --out pki --node sh-1",
        "pki issue --dir pki --role node --name sh-4",
        "account move --account 1 --instrument CEA-2020 --from pledged --quantity 5",
        "account get --account one",
        "account get --account 91330100799655058C",
        "account load books.csv",
        "account load books.csv --document D",
        "control approve --proposal 7",
        "account load --document D",
        "day confirm --date 2021-12-16",
        "day confirm --date 2021-12-16 --trades t.csv --sha256 00",
        "day submit --date 2021-12-16 --trades t.csv --only-missing --first-chunk 2",
        "day amend --date 2021-12-16 --trade 7 --reason none",
        "day amend --date 2021-12-16 --trade 7 --void --replacement t.csv --reason both",
        "day submit --date 2021-12-16 --trades t.csv --chunk-trades 8193",
        "load-population --population p.csv --reference-price 1 --trades-out u.csv",
        "journal export",
        "backup create",
        "backup create --out b --limit-mb-per-s 0",
        "backup verify",
        "backup verify b",
        "backup create --store s.toml --out b",
        "backup verify b --peer-ca peer-ca.pem --decrypt-with k",
        "backup restore --store s.toml --decrypt-with k --node-config n",
        "backup restore --store s.toml --to-position 7 --node-config n",
        "backup restore --from b --peer-ca p --node-config n",
        "backup restore --from b --peer-ca p --archive a --node-config n",
        "backup restore --store s --decrypt-with k --node-config n --expect-until 2021-12-16T15:00",
        "backup prune --store s.toml --keep-last 0",
        "backup test-restore --store s.toml",
        "backup verify --peer-ca peer-ca.pem --archive a",
        "events list --account 3 --bank 102",
        "audit --checkpoint 45:00",
        "audit --file j.journal --state books.state",
        "audit --checkpoint 0:309c14dbc5b2d8d2a97d56bf7331d425de70633051bb7ed3c244770940a9999c",
        "audit --checkpoint 309c14dbc5b2d8d2a97d56bf7331d425de70633051bb7ed3c244770940a9999c",
        "compliance record-emissions --account 1 --year 2025 --tonnes 9",
        "compliance record-emissions --account 1 --year 2025 --tonnes 9 --file r --sha256 00",
        "freeze execute --freeze 1 --to 2 --quantity 5 --document D",
        "compliance transfer --cause theft --from 1 --to 2 --document D --file d.pdf",
        "compliance transfer --cause court --from 1 --to 2 --all --instrument CCER --quantity 5 \
         --document D --file d.pdf",
        "compliance transfer --cause court --from 1 --to 2 --quantity 5 --document D --file d.pdf",
        "compliance notice --account 1 --year 2025",
        "compliance verify c.txt",
        "parameter set listed-band 7.5",
        "parameter set band 7.5 --document D",
        "parameter set listed-band 7.5 --instrument= --document D",
        "parameter set ccer-share 5 --year 0 --document D",
        "parameter set ccer-share 5 --year 2025 --instrument CCER --document D",
        "carry-over process --document D",
        "cash charge-trading-fees --through 2026-01-30",
        "cash charge-trading-fees --through 2026-01-30 --account 1",
        "compliance apply --account 1 --year 2025 --quantity 5",
        "instrument earlier-totals --instrument CEA --through 2025-12-31 --block-tonnes 5 --document D",
        "bank list --output yaml",
        "bank list --timeout 0",
        "bank list --request-id a/b",
    ];
    for line in lines {
        let error = parse(line).expect_err(line);
        assert_eq!(error.exit_code(), 2, "{line}");
    }
}

/// Each list with two values, and how the program must hold them.
const LISTS: [(&str, &str, &str); 9] = [
    ("nodes", "failover rebuild --city C --document D --out o.json --nodes", "a:1,b:2"),
    ("renew", "pki signing-keys --dir pki --renew", "sh-1,log"),
    ("endpoints", "bank list --endpoints", "127.0.0.1:1,127.0.0.1:2"),
    ("dates", "day holidays --dates", "2022-01-03,2022-01-31"),
    ("trades", "day retry-held --date 2021-12-16 --trades", "1,2"),
    ("trades", "day fail-held --date 2021-12-16 --trades", "1,2"),
    ("applications", "carry-over process --document D --applications", "1,2"),
    ("sectors", "account sectors --account 1 --document D --sectors", "steel,power"),
    ("identities", "control person --person P --document D --identities", "registry/a,registry/b"),
];

#[test]
fn a_comma_list_may_have_blanks() {
    for (flag, line, list) in LISTS {
        let parsed = |list: &str| {
            let words = std::iter::once("registryctl").chain(line.split_whitespace()).chain([list]);
            help::parse(words)
        };
        let plain = format!("{:?}", parsed(list).expect(line));
        let spaced = list.replace(',', " , ");
        assert_eq!(format!("{:?}", parsed(&spaced).expect(&spaced)), plain, "--{flag}");
        let error = parsed(&list.replace(',', "，")).expect_err("a comma of another keyboard");
        let told = format!("{error:?}");
        assert!(told.contains("separate the values"), "{told}");
    }
}

/// The names of all flags that take a list.
fn list_flags(command: &clap::Command, found: &mut BTreeSet<String>) {
    let lists = command.get_arguments().filter(|argument| argument.get_value_delimiter().is_some());
    found.extend(lists.filter_map(|argument| argument.get_long().map(str::to_owned)));
    for inner in command.get_subcommands() {
        list_flags(inner, found);
    }
}

#[test]
fn every_comma_list_is_tried_with_blanks() {
    let mut found = BTreeSet::new();
    list_flags(&help::command(), &mut found);
    assert_eq!(found, LISTS.map(|(flag, ..)| flag.to_owned()).into());
}

#[test]
fn a_request_id_is_taken_only_where_it_is_sent() {
    let taken = [
        "registryctl account move --account 1 --instrument CCER --from trading --quantity 5",
        "registryctl day confirm --date 2021-12-16 --sha256 00",
        "registryctl day settle --date 2021-12-16 --trade t.csv",
    ];
    let refused = [
        "registryctl day submit --date 2021-12-16 --trades t.csv",
        "registryctl day deliver --date 2021-12-16",
        "registryctl load-population --population p.csv --reference-price 1 --checker-identity a/b",
        "registryctl account load b.csv --document D --checker-identity a/b",
        "registryctl settle-day --date 2021-12-16 --trades t.csv --registry-identity a/b \
             --exchange-identity c/d",
        "registryctl bank list",
        "registryctl cash withdrawals --bank 102",
        "registryctl cluster bootstrap",
    ];
    for (lines, expected) in [(&taken[..], true), (&refused[..], false)] {
        for line in lines {
            let cli = Cli::parse_from(format!("{line} --request-id a1").split_whitespace());
            let checked = cli.command.task().check(&cli.global);
            assert_eq!(checked.is_ok(), expected, "{line}");
            let cli = Cli::parse_from(line.split_whitespace());
            assert!(cli.command.task().check(&cli.global).is_ok(), "{line}");
        }
    }
}
