use super::*;
use crate::layout::{self, Layout};

const WITHOUT_REFERENCES: &str = "交易时间,收入金额,支出金额,账户余额,对方户名,交易用途\n";

fn read_in(layout: &str, content: &str) -> Result<Vec<Statement>> {
    let (layout, notes) = (Layout::parse("l", layout)?, &mut Vec::new());
    let (path, bytes) = (Path::new("f"), content.as_bytes());
    crate::file::parse_in_layout(path, bytes, Some(&layout), notes, Reporter::SILENT)
}

#[test]
fn each_built_in_layout_is_chosen_by_its_headings() {
    let derived = "AUTO-20240305-C80.00-B1080.00";
    let cases = [
        (
            "abc",
            derived,
            "账号:31-0001 0002,户名:示例\n交易时间,收入金额,支出金额,账户余额,对方户名,交易用途\n\
          2024-03-05 09:00:00,80,,1080,甲,登记账户4\n总收入笔数,总收入金额,总支出笔数,总支出金额\n1,80.00,0,0.00",
        ),
        (
            "bocom",
            derived,
            "查询账号:,3100010002\n交易时间,借方发生额（支出）,贷方发生额（收入）,账户余额,摘要\n\
          2024-03-05 09:00:00,,80,\"1,080.00\",登记账户4\n借方交易笔数,0,贷方交易笔数,1,贷方交易金额,80\n",
        ),
        (
            "icbc",
            derived,
            "凭证号,本方账号,交易时间,借/贷,借方发生额,贷方发生额,对方行号,用途,余额\n\
          000,3100010002\t,2024-03-05 09:00:00,贷,,80,1,登记账户4,1080\n",
        ),
        (
            "boc",
            "K7",
            "查询账号[ Account ],\"3100010002\t\"\n总笔数[ Total number ],1\n\
          交易类型[ Type ],付款人名称[ Payer's Name ],收款人名称[ Payee's Name ],交易日期[ Date ],交易时间[ Time ],\
          交易金额[ Amount ],交易后余额[ After-transaction balance ],交易流水号[ Ref. ],摘要[ Reference ]\n\
          来账,甲,乙,20240305,050000,+80,1080,K7,登记账户4\n",
        ),
        (
            "ccb",
            "12-K7",
            "账号,交易时间,借方发生额/元(支取),贷方发生额/元(收入),余额,对方开户机构,备注,\
          账户明细编号-交易流水号,企业流水号\n3100010002,20240305 09:00:00,0,80,1080,某行,登记账户4,12-K7,X\n",
        ),
        (
            "cib",
            "K7",
            "银行流水号,账号,记账日期,借方金额(支出),贷方金额(收入),账户余额,用途\n\
          K7,3100010002,2024-03-05,,80,1080,登记账户4\n",
        ),
        (
            "cmb",
            "K7",
            "账号,交易日,借方金额,贷方金额,余额,摘要,流水号,收(付)方账号\n\
          3100010002,2024-03-05,,80,1080,登记账户4,K7,99999999\n合计,,0,80,,,,\n",
        ),
        (
            "pingan",
            "K7",
            "交易时间,账号,收入,支出,账户余额,核心唯一流水号,交易用途\n\
          20240305090000,3100010002,80,,1080,K7,登记账户4\n",
        ),
        (
            "general",
            "K7",
            "户名：示例 账号：3100010002（人民币）\n日期 Date,流水号(Serial),收入/Credit,余额,附言\n\
          2024-03-05,K7,80,1080,登记账户4\n",
        ),
    ];
    assert_eq!(cases.len() + 1, layout::names().count());
    for (name, reference, content) in cases {
        assert_eq!(notes(content)[0], format!("the layout {name} was chosen for f"));
        let statement = read(content);
        assert_eq!(statement.bank_account.as_deref(), Some("3100010002"), "{name}");
        assert_eq!(balances(&statement), "2024-03-05 1000.00 2024-03-05 1080.00", "{name}");
        let expected = [format!("{reference} 80.00 DEPOSIT 4")];
        assert_eq!(planned(&[statement]), expected);
        let copy = read_in(layout::text(name).expect(name), content).expect(name);
        assert_eq!(planned(&copy), expected);
    }
}

#[test]
fn a_second_reference_column_never_replaces_the_standard_column() {
    let content = "日期,流水号,核心唯一流水号,收入,账户余额\n2024-03-05,OLD,NEW,80,80\n";
    // The unknown column must not make the import switch to a layout that reads it.
    assert_refused(content, "line 1 of f", "two columns have the same meaning");
    let declared = read_in("based_on = 'general'\nignored = ['核心唯一流水号']", content);
    assert_eq!(planned(&declared.expect("a statement")), ["OLD 80.00 SUSPENSE NO_ACCOUNT"]);
}

#[test]
fn an_unknown_column_refuses_the_file_until_the_layout_declares_it() {
    let content = "日期,流水号,收入,结算货币,渠道,网点,\n2024-03-05,A,8,SGD,网银,,x\n";
    let (place, cause) = ("line 2, column 结算货币 of f", r#"layout: "结算货币", "渠道", """#);
    assert_refused(content, place, cause);
    assert_refusal(|| read_in("based_on = 'general'", content).expect_err("unknown"), place, cause);
    let mut confirming = Reporter::SILENT;
    confirming.options = |_| registry_tables::Options { confirmed: true, ..Default::default() };
    let confirmed = crate::file::parse(Path::new("f"), content.as_bytes(), &mut vec![], confirming);
    assert!(confirmed.is_err());
    let layout = "based_on = 'general'\nignored = ['渠道', '']\n[columns]\ncurrency = ['结算货币']";
    assert_eq!(
        planned(&read_in(layout, content).expect("known")),
        ["A 8.00 REVIEW OTHER_CURRENCY"]
    );
}

#[test]
fn a_clerks_layout_sets_headings_words_and_the_order_of_dates() {
    let layout = "based_on = 'general'\ndate_format = 'day-month-year'\n\
        [columns]\nbank_reference = ['No']\ndate = ['Day']\ndirection = ['Side']\n\
        [words]\ncredit = ['1', '借']\ndebit = ['2']\n";
    let content = "No,Day,Side,amount\nA,5/3/2024,借,7\nB,06.03.2024 10:00,2,3\n";
    let statements = read_in(layout, content).expect("a statement");
    assert_eq!(planned(&statements), ["A 7.00 SUSPENSE NO_ACCOUNT", "B -3.00 DEBIT"]);
    assert_eq!(statements[0].entries[0].date.to_string(), "2024-03-05");
    let american = read_in(&layout.replace("day-month", "month-day"), content).expect("dates");
    assert_eq!(american[0].entries[0].date.to_string(), "2024-05-03");
    assert_refused("date,流水号,credit\n5/3/2024,A,7\n", "line 2, column date of f", "the year");
    assert_refused(content, "line 1 of f", "missing columns: bank_reference");
}

#[test]
fn a_faulty_layout_is_refused_with_its_line_and_column() {
    let cases = [
        ("\ncolums = 1", "line 2, column 1", "unknown field `colums`"),
        ("date_format = \"dmy\"", "line 1, column 15", "day-month-year"),
        ("[columns]\ndate = [“日期”]", "line 2, column 9", "not valid"),
        ("based_on = \"x1\"", "line 1, column 12", "no built-in layout named x1"),
        ("[columns]\nsum = []", "line 2, column 1", "no column named sum"),
        ("[columns]\ndate = [\"A\"]\npurpose = [\"A\"]", "line 3, column 12", "two meanings"),
        ("[words]\ncredit = [\"1\"]\ndebit = [\"1\"]", "line 3, column 10", "two meanings"),
    ];
    for (layout, place, cause) in cases {
        let error = || Layout::parse("l", layout).expect_err(layout);
        assert_refusal(error, &format!("{place} of l"), cause);
    }
    let error = || Layout::load(Path::new("no-such-layout")).expect_err("no layout");
    assert_refusal(error, "no-such-layout", "no layout with this name");
}

#[test]
fn a_layout_file_is_read_as_notepad_saves_it() {
    let path = std::env::temp_dir().join(format!("bank-layout-{}.toml", std::process::id()));
    let text = layout::text("boc").expect("a layout").replace('\n', "\r\n");
    let marked = format!("\u{feff}{text}");
    let utf_16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let expected = Layout::load(Path::new("BOC")).expect("a layout").dialect().headings;
    for bytes in [encoding_rs::GB18030.encode(&text).0.into_owned(), utf_16, marked.into_bytes()] {
        std::fs::write(&path, bytes).expect("a file");
        assert_eq!(Layout::load(&path).expect("a layout").dialect().headings, expected);
    }
    std::fs::write(&path, vec![b' '; 65 << 10]).expect("a file");
    let error = || Layout::load(&path).expect_err("too large");
    assert_refusal(error, &path.display().to_string(), "at most 64 KiB");
    std::fs::remove_file(&path).expect("the file");
}

#[test]
fn ambiguous_headings_are_refused() {
    let two_banks = "凭证号,对方行号,交易时间,收入金额,支出金额,账户余额,对方户名,转入金额\n";
    assert_refused(two_banks, "line 1 of f", "several layouts: abc, icbc");
    for unit in ["[ Amount in thousands ]", "[ Amount USD ]", "(cents)", "(万元)[ Credit ]"] {
        assert!(try_read(format!("日期,流水号,收入{unit}\n2024-03-05,A,8\n")).is_err(), "{unit}");
    }
}

#[test]
fn overlapping_exports_derive_the_same_references() {
    let rows = ["2024-03-05,50,,150,甲,\n", "2024-03-06,50,,200,甲,\n", "2024-03-06,50,,250,甲,\n"];
    let earlier = read(format!("{WITHOUT_REFERENCES}{}{}", rows[0], rows[1]));
    let newest_first = read(format!("{WITHOUT_REFERENCES}{}{}", rows[2], rows[1]));
    let expected = [
        "AUTO-20240305-C50.00-B150.00 50.00 SUSPENSE NO_ACCOUNT",
        "AUTO-20240306-C50.00-B200.00 50.00 SUSPENSE NO_ACCOUNT",
        "AUTO-20240306-C50.00-B200.00 50.00 DUPLICATE",
        "AUTO-20240306-C50.00-B250.00 50.00 SUSPENSE NO_ACCOUNT",
    ];
    assert_eq!(planned(&[earlier, newest_first]), expected);
}

#[test]
fn a_credit_without_a_distinct_reference_needs_review() {
    let review = "- 50.00 REVIEW NO_REFERENCE";
    let rows = "2024-03-05,50,,150,甲,\n2024-03-05,,50,100,甲,\n2024-03-05,50,,150,乙,\n\
        2024-03-06,50,,,丙,\n";
    let expected = [review, "AUTO-20240305-D50.00-B100.00 -50.00 DEBIT", review, review];
    assert_eq!(planned(&[read(format!("{WITHOUT_REFERENCES}{rows}"))]), expected);
    let unknown_column = WITHOUT_REFERENCES.replace("交易用途", "柜员流水");
    let content = format!("{unknown_column}2024-03-05,50,,150,甲,K7\n");
    assert_refused(content, "line 2, column 柜员流水 of f", "not in the layout");
}

#[test]
fn only_a_whole_account_number_identifies_the_bank_account() {
    let account = |title| read(format!("{title}\n日期,流水号,收入\n2024-03-05,A,8\n")).bank_account;
    assert_eq!(account("账　号：,3100 0100 02,币种：人民币").as_deref(), Some("3100010002"));
    for title in ["账号：310001****0002", "账号,3.10001E+18", "对方账号：3100010002", "账号：0002"]
    {
        assert_eq!(account(title), None, "{title}");
    }
}

#[test]
fn entries_of_two_bank_accounts_are_refused() {
    let table = |title: &str, heading: &str, first: &str, second: &str| {
        format!(
            "{title}\n日期,流水号,收入,{heading}\n2024-03-05,A,8,{first}\n2024-03-05,B,8,{second}\n"
        )
    };
    for (heading, first, second) in [
        ("本方账号", "1111111", "2222222"),
        ("本方帐号", "111", "999"),
        ("我方账号", "3100****0002", "3100****0003"),
        ("本方账户", "基本户", "一般户"),
    ] {
        let place = format!("line 4, column {heading} of f");
        assert_refused(table("", heading, first, second), &place, "different bank accounts");
    }
    let account =
        |title, cell| try_read(table(title, "本方账号", cell, cell)).map(|mut it| it.remove(0));
    assert_eq!(account("", "999").expect("a table").bank_account.as_deref(), Some("999"));
    assert_eq!(account("", "31**02").expect("a table").shown_account(), Some("31**02"));
    for (same, other) in [("3100****0002", "3100****0003"), ("0002", "0003")] {
        let statement = account("账号：3100010002", same).expect(same);
        assert_eq!(statement.bank_account.as_deref(), Some("3100010002"));
        assert!(account("账号：3100010002", other).is_err(), "{other}");
    }
    let joined = "账号：1111111\n日期,流水号,收入\n2024-03-05,A,8\n打印人：甲\n账号：2222222\n2024-03-05,B,8\n";
    assert_refused(joined, "line 5 of f", "different bank accounts");
}

#[test]
fn an_xls_workbook_is_read_with_its_dates_numbers_and_totals() {
    let book = include_bytes!("../testdata/statement.xls");
    let statement = read(book);
    assert_eq!(statement.bank_account.as_deref(), Some("3100010002"));
    assert_eq!(statement.entries[0].position.line, Some(4));
    assert_eq!(balances(&statement), "2024-03-05 1000.00 2024-03-06 1060.10");
    assert_eq!(planned(&[statement]), ["K7 80.10 DEPOSIT 4", "900012 -20.00 DEBIT"]);
    assert_refused(&book[..600], "f", "not a readable xls workbook");
    // The empty rows between two distant cells cost nothing.
    assert_refused(include_bytes!("../testdata/far-apart.xls"), "f", "no header row");
}

#[test]
fn a_web_page_is_read_as_a_table() {
    let page = "<table><tr><td>交易日期<td>交易流水号<td>借方发生额<td>贷方发生额\
                <tr><td>2024-03-05<td>K7<td>20<td></table>";
    assert_eq!(planned(&[read(page)]), ["K7 -20.00 DEBIT"]);
}
