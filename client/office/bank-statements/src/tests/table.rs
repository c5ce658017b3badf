use registry_tables::{Cell, Sheet, write_workbook};

use super::*;
use crate::statement::ENTRY_LIMIT;

const CHINESE: &str = include_str!("../testdata/statement-zh.csv");
const ENGLISH: &str = include_str!("../testdata/statement-en.csv");

#[track_caller]
fn assert_is_the_sample(content: impl AsRef<[u8]>) {
    let statement = read(content);
    assert_eq!(balances(&statement), "2021-12-15 10000.00 2021-12-16 1208346.17");
    let expected = [
        "B20211215001 1200000.50 DEPOSIT 1",
        "B20211215002 300.00 DEPOSIT 914201000000000022",
        "B20211216001 45.67 SUSPENSE NO_ACCOUNT",
        "B20211216002 -2000.00 DEBIT",
    ];
    assert_eq!(planned(&[statement]), expected);
}

#[test]
fn a_table_is_read_as_banks_and_spreadsheets_save_it() {
    assert_is_the_sample(CHINESE);
    assert_is_the_sample(ENGLISH);
    let titled = format!("账户明细\n账号：3202000000009999,单位：元\n\n{CHINESE}");
    assert_is_the_sample(encoding_rs::GB18030.encode(&titled.replace('\n', "\r\n")).0);
    assert_is_the_sample(format!("\u{feff}{}", ENGLISH.replace(',', "\t")));
    assert_is_the_sample(CHINESE.replace(",,", ",-,").replace("2021-12-15,", "2021/12/15 9:30,"));
    assert_is_the_sample(CHINESE.replace(",,", ",0.00,").replace("\"2,000", "\"-2,000"));
    assert_is_the_sample(ENGLISH.replace("credit", "贷").replace("debit", "借"));
    let signed = ENGLISH.replace("direction,", "").replace("credit,", "").replace("debit,", "-");
    assert_is_the_sample(signed);
    let timed = ENGLISH.replace("date,", "交易时间,").replace("-15,", "-15 23:59:59,");
    assert_is_the_sample(timed);
}

#[test]
fn a_workbook_is_read_like_its_text() {
    let mut rows = ENGLISH.lines().map(|line| line.split(',').collect::<Vec<_>>());
    let header = rows.next().expect("a header");
    let cell = |text: &'static str| match text.contains('.') || text == "1" {
        true => Cell::Number(text.into()),
        false => Cell::Text(text.into()),
    };
    let rows = rows.map(|row| row.into_iter().map(cell).collect()).collect();
    assert_is_the_sample(write_workbook(&[Sheet { name: "明细", header, rows }]).expect("xlsx"));
}

#[test]
fn the_newest_row_may_come_first() {
    let mut lines: Vec<&str> = CHINESE.lines().collect();
    lines[1..].reverse();
    assert_is_the_sample(lines.join("\n"));
    let one_day = read("日期,流水号,收入,余额\n2021-12-16,B,5,115\n2021-12-16,A,10,110\n");
    assert_eq!(balances(&one_day), "2021-12-16 100.00 2021-12-16 115.00");
}

#[test]
fn balances_are_not_guessed_when_both_orders_add_up() {
    let header = "日期,流水号,金额,余额,摘要\n";
    let rows = "2021-12-16,A,100,100,\n2021-12-16,B,-100,0,\n";
    let mut notes = Vec::new();
    let content = format!("{header}{rows}");
    let read_back =
        super::super::file::parse(Path::new("f"), content.as_bytes(), &mut notes, Reporter::SILENT);
    assert_eq!(read_back.expect("entries")[0].balances, None);
    assert!(notes.iter().any(|note| note.contains("cannot be determined")), "{notes:?}");
    let with_opening = read(format!("{header},,,0,期初余额\n{rows}"));
    assert_eq!(balances(&with_opening), "2021-12-16 0.00 2021-12-16 0.00");
}

#[test]
fn statuses_and_red_ink_decide_what_is_booked() {
    let content = "日期,流水号,收入,支出,状态,币种,冲正标志,登记账户\n\
        2021-12-16,A,1,,交易成功,RMB,否,7\n\
        2021-12-16,B,2,,处理中,RMB,,7\n\
                2021-12-16,D,-4,,成功,,,7\n\
        2021-12-16,E,5,,成功,,是,7\n\
        2021-12-16,--,6,,成功,,,7\n\
        2021-12-16,G,,7,成功,,,7\n\
        2021-12-16,H,,-8,成功,,,7\n\
        2021-12-16,I,0,0,成功,,,7\n";
    let expected = [
        "A 1.00 DEPOSIT 7",
        "B 2.00 NOT_FINAL",
        "D -4.00 REVIEW REVERSAL",
        "E 5.00 REVIEW REVERSAL",
        "- 6.00 REVIEW NO_REFERENCE",
        "G -7.00 DEBIT",
        "H 8.00 REVIEW REVERSAL",
        "I 0.00 REVIEW ZERO_AMOUNT",
    ];
    assert_eq!(planned(&[read(content)]), expected);
}

#[test]
fn ambiguous_cells_are_refused_with_line_and_column() {
    let long = "9".repeat(65);
    let cases = [
        (CHINESE, ",45.67", ",45.68", "line 4, column 余额", "add up to 1210346.18 yuan"),
        (CHINESE, ",,45.67", ",1,45.67", "line 4, column 借方发生额", "contradict"),
        (CHINESE, ",45.67", ",\"45,67\"", "line 4, column 贷方发生额", "comma"),
        (CHINESE, ",45.67", ",四十五", "line 4, column 贷方发生额", "not a valid amount"),
        (CHINESE, ",45.67", ",1000000000000", "line 4, column 贷方发生额", "not a valid amount"),
        (CHINESE, "贷方发生额", "贷方发生额（万元）", "line 1", "states a unit"),
        (CHINESE, "2021-12-16", "12/11/2021", "line 4, column 交易日期", "year"),
        (CHINESE, "2021-12-16", "2021-02-30", "line 4, column 交易日期", "not a valid date"),
        (CHINESE, "2021-12-16", "", "line 4, column 交易日期", "no date"),
        (CHINESE, "B20211216001", "2.02112E+17", "line 4, column 交易流水号", "rounded"),
        (CHINESE, "B20211216001", "202112160012345000", "line 4, column 交易流水号", "rounded"),
        (CHINESE, "B20211216001", &long, "line 4, column 交易流水号", "not a valid bank reference"),
        (CHINESE, "摘要", "状态", "line 2, column 状态", "is not recognised"),
        (ENGLISH, "debit", "2", "line 5, column direction", "is not recognised"),
        (ENGLISH, "debit", "", "line 5, column amount_yuan", "credit or a debit"),
        (ENGLISH, "direction", "side", "line 2, column side", "not in the layout"),
    ];
    for (sample, from, to, place, cause) in cases {
        let refuse = || try_read(edited(sample, from, to)).expect_err(to);
        let error = refuse();
        assert_eq!(error.downcast_ref::<Place>().expect(to).0, format!("{place} of f"), "{to}");
        assert!(format!("{error:#}").contains(cause), "{error:#}");
        if !error.is::<registry_tables::Fault>() {
            assert_refusal(refuse, &format!("{place} of f"), cause);
        }
    }
}

#[test]
fn the_number_of_rows_is_bounded() {
    let table = |rows| format!("date,bank_reference,credit\n{}", "2021-12-16,A,1\n".repeat(rows));
    assert_eq!(read(table(ENTRY_LIMIT)).entries.len(), ENTRY_LIMIT);
    assert_refused(table(ENTRY_LIMIT + 1), "line 20002 of f", "at most 20000 entries");
}

#[test]
fn a_web_page_is_read_as_a_table() {
    let page = "<html><table><tr><td>date</td><td>bank_reference</td><td>credit</td></tr>\
        <tr><td>2021-12-16</td><td>A</td><td>1.50</td></tr></table></html>";
    assert_eq!(read(page).entries[0].fen, 150);
}

#[test]
fn every_bad_line_is_reported() {
    let table = "date,bank_reference,credit\n2021-12-16,A1,x\n2021-12-16,A2,1\n2021-02-30,A3,1\n";
    let error = try_read(table).expect_err("two bad lines");
    let further = error.downcast_ref::<registry_support::errors::FurtherErrors>().expect("errors");
    let places: Vec<_> = further.errors.iter().map(ToString::to_string).collect();
    assert_eq!(places, ["line 4, column date of f"]);
}

#[test]
fn only_a_credit_in_yuan_is_booked() {
    for heading in ["币种", "交易货币", "货币代码", "Currency Code"] {
        let rows = "2021-12-16,A,1,人民币\n2021-12-16,B,2,USD\n2021-12-16,C,3,\n";
        let expected = [
            "A 1.00 SUSPENSE NO_ACCOUNT",
            "B 2.00 REVIEW OTHER_CURRENCY",
            "C 3.00 REVIEW OTHER_CURRENCY",
        ];
        assert_eq!(planned(&[read(format!("日期,流水号,收入,{heading}\n{rows}"))]), expected);
    }
    let titled = |title| format!("{title}\n日期,流水号,收入\n2021-12-16,A,1\n");
    for title in ["币种：泰铢", "币别,840"] {
        assert_refused(titled(title), "line 1 of f", "not in CNY");
    }
    for title in ["币种：CNY-人民币 单位：元", "币种：,单位：元", "币种："] {
        assert_eq!(read(titled(title)).entries.len(), 1, "{title}");
    }
}

#[test]
fn a_payers_text_is_never_an_error() {
    let table = |text: &str| {
        format!("对方户名,日期,流水号,收入,附言,摘要\n\"{text}\",2021-12-16,A,1,\"{text}\",3家\n")
    };
    for text in
        ["货款\r\n十二月", "a\tb", "#N/A", "\u{1b}[0m\0", "合计", "同上", "单位：万元", "作废"]
    {
        assert_eq!(planned(&[read(table(text))]), ["A 1.00 SUSPENSE NO_ACCOUNT"], "{text}");
    }
    assert_eq!(planned(&[read(table("货款\n登记账户17"))]), ["A 1.00 DEPOSIT 17"]);
    assert_eq!(planned(&[read(table("登记账户1\n7"))]), ["A 1.00 SUSPENSE AMBIGUOUS_ACCOUNT"]);
    let page = "<table><tr><td>日期<td>流水号<td>收入<td>对方户名<td>附言<td>用途\
        <tr><td>2021-12-16<td>A<td>1<td colspan=2>甲<td x:fmla='=货款'></table>";
    assert_eq!(planned(&[read(page)]), ["A 1.00 SUSPENSE NO_ACCOUNT"]);
}
