//! Books that are taken as they are meant, and rows that are not taken.

use super::*;

const HEADER: &str =
    "uscc,name,kind,instrument,registered_tco2e,trading_tco2e,bank_id,amount_yuan\n";
/// Codes that companies publish.
const A: &str = "91330100799655058B";
const B: &str = "9144030071526726XG";

fn read_text(file: &str) -> Result<Books, Fault> {
    let mut books = Books::default();
    read(file.as_bytes(), Options::default(), &mut books).map(|_| books)
}

fn books(rows: &str) -> Result<Books, Fault> {
    read_text(&format!("{HEADER}{rows}"))
}

fn refused(rows: &str) -> String {
    match books(rows) {
        Ok(books) => panic!("{rows} was taken as {} accounts", books.accounts.len()),
        Err(fault) => fault.in_full(),
    }
}

#[test]
fn an_instrument_is_the_same_under_its_published_code() {
    let row = |code| format!("{A},Example Power,emitter,{code},300,700,,\n");
    let read = books(&row("CEA21")).expect("good books");
    assert_eq!(read.accounts[0].books.holdings[0].instrument, "CEA-2021");
    assert!(
        refused(&(row("CEA") + &row("CEA-2020")))
            .contains("this instrument is already listed above")
    );
}

#[test]
fn a_file_needs_no_columns_for_money() {
    let header = HEADER.replace(",bank_id,amount_yuan", "");
    let read = read_text(&format!("{header}{A},Example Power,emitter,CEA-2020,300,700\n"));
    let Sums { tonnes, fen } = read.expect("good books").sums;
    assert_eq!((tonnes, fen), (1_000, 0));
}

#[test]
fn rows_of_one_code_are_one_account() {
    let Books { accounts, sums, .. } = books(&format!(
        "{A},Example Power,emitter,CEA-2020,300,700,102,21825.00\n\
         {A},Example Power,emitter,CCER,5,,,\n\
         {A},Example Power,emitter,,,,103,7\n\
         \n\
         {B},\"示例银行, 深圳\",institution,,,,,\n"
    ))
    .expect("good books");
    let lines: Vec<u64> = accounts.iter().map(|account| account.line).collect();
    assert_eq!(lines, [2, 6]);
    let holding = |instrument: &str, registered_tco2e, trading_tco2e| OpeningHolding {
        instrument: instrument.to_owned(),
        registered_tco2e,
        trading_tco2e,
    };
    let cash = |bank_id, yuan: &str| OpeningCash { bank_id, amount_yuan: yuan.to_owned() };
    let expected = [
        OpeningBooks {
            uscc: A.to_owned(),
            name: "Example Power".to_owned(),
            kind: AccountKind::Emitter.into(),
            holdings: vec![holding("CEA-2020", 300, 700), holding("CCER", 5, 0)],
            cash: vec![cash(102, "21825.00"), cash(103, "7.00")],
        },
        OpeningBooks {
            uscc: B.to_owned(),
            name: "示例银行, 深圳".to_owned(),
            kind: AccountKind::Institution.into(),
            ..Default::default()
        },
    ];
    let found: Vec<OpeningBooks> = accounts.iter().map(|account| account.books.clone()).collect();
    assert_eq!(found, expected);
    assert_eq!((sums.tonnes, sums.fen), (1_005, 2_183_200));
}

#[test]
fn a_bad_row_is_named_by_line_and_column() {
    let rows = [
        ("9133010079965505,x,emitter,,,,,", "uscc", "credit code"),
        ("91330100799655058C,x,emitter,,,,,", "uscc", "check character"),
        ("911101108000006000,x,emitter,,,,,", "uscc", "rounded"),
        ("9.11101E+17,x,emitter,,,,,", "uscc", "rounded"),
        ("{B},,emitter,,,,,", "name", "empty"),
        ("{B},x,bank,,,,,", "kind", "emitter (重点排放单位), institution"),
        ("{B},x,,,,,,", "kind", "empty"),
        ("{B},x,emitter,,5,,,", "registered_tco2e", "fill in the instrument too"),
        ("{B},x,emitter,,,0,,", "trading_tco2e", "fill in the instrument too"),
        ("{B},x,emitter,CEA-2020,,,,", "registered_tco2e", "at least 1 t"),
        ("{B},x,emitter,CEA-2020,0,0,,", "registered_tco2e", "at least 1 t"),
        ("{B},x,emitter,CEA-2020,-1,2,,", "registered_tco2e", "whole number"),
        ("{B},x,emitter,CEA-2020,1,+2,,", "trading_tco2e", "whole number"),
        ("{B},x,emitter,CEA-2020,1.5,,,", "registered_tco2e", "whole number"),
        ("{B},x,emitter,CEA-2020,9223372036854775808,,,", "registered_tco2e", "whole number"),
        ("{B},x,emitter,,,,,5.00", "amount_yuan", "fill in the bank too"),
        ("{B},x,emitter,,,,1020,5.00", "bank_id", "three-digit code"),
        ("{B},x,emitter,,,,ICBC,5.00", "bank_id", "three-digit code"),
        ("{B},x,emitter,,,,102,", "amount_yuan", "at least 0.01"),
        ("{B},x,emitter,,,,102,0.00", "amount_yuan", "at least 0.01"),
        ("{B},x,emitter,,,,102,-5", "amount_yuan", "at least 0.01"),
        ("{B},x,emitter,,,,102,5.0011", "amount_yuan", "at least 0.01"),
        ("{B},x,emitter,,,,102,1e9", "amount_yuan", "exponent"),
        // Further rows of the account in line 2.
        ("{A},y,emitter,CCER,1,,,", "name", "as in line 2"),
        ("{A},Power,province,CCER,1,,,", "kind", "as in line 2"),
        ("{A},Power,emitter,,,,,", "instrument", "already listed above"),
        ("{A},Power,emitter,CEA-2020,1,,,", "instrument", "already listed above"),
        ("{A},Power,emitter,,,,102,1", "bank_id", "already listed above"),
    ];
    for (row, column, expected) in rows {
        let row = row.replace("{A}", A).replace("{B}", B);
        let told = refused(&format!("{A},Power,emitter,CEA-2020,1,,102,1\n{row}\n"));
        assert!(told.starts_with(&format!("line 3, column {column}: ")), "{row}: {told}");
        assert!(told.contains(expected), "{row}: {told}");
    }
}

#[test]
fn an_account_that_comes_back_later_is_named_with_its_first_line() {
    let told = refused(&format!(
        "{A},Power,emitter,,,,102,1\n{B},Bank,institution,,,,,\n{A},Power,emitter,,,,103,1\n"
    ));
    assert!(told.starts_with("line 4, column uscc: "), "{told}");
    assert!(told.contains("begins in line 2"), "{told}");
}

/// A table as firms keep it, with Chinese names, saved by a spreadsheet.
#[test]
fn books_are_the_same_however_they_are_written() {
    let expected =
        books(&format!("{A},杭州示例发电有限公司,emitter,CEA-2020,1300,700,102,21825\n"));
    let expected = expected.expect("good books").accounts.remove(0).books;
    let file = format!(
        "全国碳市场 2026 年 12 月;;;;;;;\r\n\r\n金额（元）;结算银行;交易可用（吨）;登记可用（吨）;品种;\
         账户类型;单位名称;统一社会信用代码\r\n21825.0;102;700;1300;cea-2020;重点排放单位;\
         杭州示例发电有限公司 ;{}\r\n;;;;;;;\r\n",
        A.to_lowercase()
    );
    let found = read_text(&file).expect("the same books").accounts.remove(0);
    assert_eq!((found.line, found.books), (4, expected));
}

#[test]
fn lines_are_counted_as_an_editor_counts_them() {
    let rows = format!("{A},\"Power\",emitter,,,,,\n\n\n{B},x,bank,,,,,");
    for file in [rows.clone(), format!("{rows}\n"), rows.replace('\n', "\r\n")] {
        let told = refused(&file);
        assert!(told.starts_with("line 5, column kind: "), "{file:?}: {told}");
    }
}

#[test]
fn sums_out_of_range_are_told_before_anything_is_sent() {
    let most = i64::MAX;
    let told = refused(&format!("{A},x,emitter,CEA-2020,{most},,,\n{B},y,emitter,CEA-2020,1,,,\n"));
    assert!(told.starts_with("line 3, column registered_tco2e: "), "{told}");
    assert!(told.contains("the total up to this row is too large"), "{told}");
    let yuan = "92233720368547758.07";
    let told = refused(&format!("{A},x,emitter,,,,102,{yuan}\n{B},y,emitter,,,,103,0.01\n"));
    assert!(told.starts_with("line 3, column amount_yuan: "), "{told}");
}

#[test]
fn other_files_are_not_taken() {
    let told = |file: &str| match read_text(file) {
        Ok(_) => panic!("{file:?} was taken"),
        Err(fault) => fault.in_full(),
    };
    assert!(told("").contains("in the first row: uscc,name,kind"));
    assert!(told("uscc,name\n").contains("is missing columns: kind,instrument"));
    assert!(told(HEADER).contains("no row below the header"));
    let cut_off = format!("{HEADER}{A},x,emitter");
    assert!(told(&cut_off).starts_with("line 2: the file ends within"), "{}", told(&cut_off));
}

#[test]
fn incomplete_or_misplaced_earlier_steps_are_refused() {
    for (rows, remedy) in [
        (&["institution,CEA-2025,5,5,"][..], "only for an emitter and a vintage"),
        (&["emitter,CCER,5,5,"], "only for an emitter and a vintage"),
        (&["emitter,CEA-2025,5,,9"], "already given"),
        (&["emitter,CEA-2025,0,5,", "emitter,CEA-2025,0,6,"], "already listed above"),
    ] {
        let header = "uscc,name,kind,instrument,registered_tco2e,given_tco2e,final_allocation_tco2e,\
             trading_tco2e,bank_id,amount_yuan";
        let rows: Vec<_> = rows.iter().map(|row| format!("{A},x,{row},,,\n")).collect();
        let fault = read_text(&format!("{header}\n{}", rows.concat())).err().expect(remedy);
        assert!(fault.in_full().contains(remedy), "{}", fault.in_full());
    }
}
