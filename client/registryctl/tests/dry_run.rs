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

/// Reads a step's file for 2025. Returns the result, or else the error.
fn year_file(step: &str, content: &str, flags: &[&str]) -> Result<Value, Value> {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("t.csv"), content).expect("a file");
    let mut command = isolated::command(env!("CARGO_BIN_EXE_registryctl"));
    command.current_dir(folder.path()).env("HOME", folder.path());
    let line = format!("year submit {step} t.csv --year 2025 --document d --dry-run --output json");
    let ended = command.args(line.split(' ')).args(flags).output().expect("the program");
    let parse = |bytes: &[u8]| serde_json::from_slice::<Value>(bytes).expect("JSON");
    if ended.status.success() { Ok(parse(&ended.stdout)) } else { Err(parse(&ended.stderr)) }
}

#[test]
fn a_doubt_is_confirmed_only_by_naming_its_file() {
    let file = "2019年度预分配配额表\nuscc,预分配量\n91330100799655058B,5\n";
    for flags in [&[][..], &["--yes", "--accept-differences"], &["--confirm-file", "other.csv"]] {
        let error = year_file("pre-allocation", file, flags).expect_err("another year");
        assert_eq!(error["needs_confirmation"], json!(true), "{error}");
    }
    let result = year_file("pre-allocation", file, &["--confirm-file", "t.csv"]).expect("rows");
    let note = result["notes"].to_string();
    assert!(note.contains("line 1 of t.csv: confirmed") && note.contains("2019"), "{result}");
    year_file("pre-allocation", file, &["--confirm-file", "./t.csv"]).expect("the same file");
    year_file("pre-allocation", &file.replace("2019", "2025"), &[]).expect("the right year");
}

#[test]
fn all_bad_cells_are_reported_under_the_files_own_headings() {
    let file =
        "信用代码,名称,机组,类别,产能\n91330100799655058B,甲,1号,核电,-5\n123,乙,1号,燃气,5\n";
    let error = year_file("emitters", file, &[]).expect_err("bad cells");
    let all = [&error].into_iter().chain(error["further_errors"].as_array().expect("a list"));
    let cells: Value = all.map(|it| json!([it["cell"]["line"], it["cell"]["heading"]])).collect();
    assert_eq!(cells, json!([[2, "类别"], [2, "产能"], [3, "信用代码"]]));
}
