//! Commands that take a file show how they understand it, without a node or a certificate.

mod isolated;

use serde_json::{Value, json};

const TRADES: &str = "成交编号;交易方式;交易品种;买方账户;卖方账户;买方结算银行;卖方结算银行;\
    成交量（吨）;成交价（元/吨）;成交时间\n\
    1;挂牌协议;cea-2020;17;4;102;308;500.0;43.65;2021/12/16 9:30\n";

#[test]
fn every_command_with_a_file_of_trades_shows_it_unsent() {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("day.csv"), TRADES).expect("a file");
    let identities = "--registry-identity pki/registry-1 --exchange-identity pki/exchange-sh";
    let lines = [
        "day submit --trades day.csv".to_owned(),
        "day settle --trade day.csv".to_owned(),
        format!("settle-day --trades day.csv {identities}"),
    ];
    for line in lines {
        let mut command = isolated::command(env!("CARGO_BIN_EXE_registryctl"));
        command.current_dir(folder.path()).env("HOME", folder.path());
        command.args(line.split(' ')).args(["--date", "2021-12-16", "--dry-run"]);
        let ended = command.args(["--output", "json"]).output().expect("the program");
        let told = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.success(), "{line}: {told}");
        let shown: Value = serde_json::from_slice(&ended.stdout).expect("JSON");
        assert_eq!((&shown["trades"], &shown["amount_yuan"]), (&json!(1), &json!("21825.00")));
        assert_eq!(shown["first_rows"][0]["line"], 2, "{line}");
    }
}

#[test]
fn a_skipped_line_is_reported_with_json_output() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = format!("{TRADES}制表人：某某\n");
    std::fs::write(folder.path().join("day.csv"), file).expect("a file");
    let mut command = isolated::command(env!("CARGO_BIN_EXE_registryctl"));
    command.current_dir(folder.path()).env("HOME", folder.path());
    let line = "day submit --trades day.csv --date 2021-12-16 --dry-run --output json";
    let ended = command.args(line.split(' ')).output().expect("the program");
    let [result, warning] = [ended.stdout, ended.stderr]
        .map(|output| serde_json::from_slice::<Value>(&output).expect("JSON"));
    assert_eq!(result["notes"], json!([warning["note"]]));
    let note = warning["note"].as_str().expect("a note");
    assert!(note.starts_with("day.csv: line 3 was not read"), "{note}");
}
