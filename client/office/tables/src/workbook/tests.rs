//! Workbooks as offices make them are read as they are shown, or refused for the true reason.

use std::io::{Cursor, Write as _, read_to_string};

use rust_xlsxwriter::{Format, Formula, Workbook, Worksheet};

use crate::{Column, Holds, Note, Table, read};

const COLUMNS: &[Column] = &[
    Column::needed("code", &[], Holds::Code),
    Column::needed("name", &[], Holds::Name),
    Column::optional("tonnes", &[], Holds::Tonnes).or_absent(),
    Column::optional("time", &[], Holds::Moment).or_absent(),
];
const TWO_ROWS: &str = "code,name,tonnes\nA1,x,13\nA2,y,27";

/// Fills a sheet from lines of comma-separated cells.
fn fill(sheet: &mut Worksheet, lines: &str) {
    for (row, line) in (0..).zip(lines.lines()) {
        for (column, cell) in (0..).zip(line.split(',')) {
            match cell.parse::<f64>() {
                Ok(number) => sheet.write(row, column, number).expect("a cell"),
                Err(_) => sheet.write(row, column, cell).expect("a cell"),
            };
        }
    }
}

fn book(lines: &str, change: impl FnOnce(&mut Worksheet)) -> Vec<u8> {
    let mut book = Workbook::new();
    let sheet = book.add_worksheet();
    fill(sheet, lines);
    change(sheet);
    book.save_to_buffer().expect("a workbook")
}

fn merge(sheet: &mut Worksheet, (top, left): (u32, u16), (bottom, right): (u32, u16), text: &str) {
    sheet.merge_range(top, left, bottom, right, text, &Format::new()).expect("a range");
}

fn write_formatted(sheet: &mut Worksheet, (row, column): (u32, u16), number: f64, code: &str) {
    let format = Format::new().set_num_format(code);
    sheet.write_with_format(row, column, number, &format).expect("a cell");
}

/// Replaces a text in a workbook's XML, to make files that the writer does not offer.
fn edited(file: &[u8], from: &str, to: &str) -> Vec<u8> {
    let mut parts = zip::ZipArchive::new(Cursor::new(file)).expect("a zip");
    let (mut copy, mut is_found) = (zip::ZipWriter::new(Cursor::new(Vec::new())), false);
    for index in 0..parts.len() {
        let part = parts.by_index(index).expect("a part");
        let name = part.name().expect("a name").to_string();
        let xml = read_to_string(part).expect("text");
        is_found |= xml.contains(from);
        copy.start_file(name, zip::write::SimpleFileOptions::default()).expect("a part");
        copy.write_all(xml.replace(from, to).as_bytes()).expect("written");
    }
    assert!(is_found, "{from}");
    copy.finish().expect("a zip").into_inner()
}

fn table(file: &[u8]) -> Result<Table<String>, String> {
    let table = read(file, COLUMNS, |row| {
        let cells: Vec<&str> = COLUMNS.iter().map(|column| row.text(column.name)).collect();
        Ok(cells.join(" ").trim_end().to_owned())
    });
    table.map_err(|fault| fault.in_full())
}

#[track_caller]
fn assert_read(file: &[u8], rows: &[&str], notes: &[Note]) {
    let table = table(file).expect("a table");
    assert_eq!(table.rows, rows);
    assert_eq!(table.notes, notes);
}

#[track_caller]
fn assert_refused(file: &[u8], start: &str) {
    let message = table(file).expect_err(start);
    assert!(message.starts_with(start), "{message}");
}

#[test]
fn an_amount_is_refused_if_its_format_shows_another_amount() {
    let file = |code| book(TWO_ROWS, |sheet| write_formatted(sheet, (2, 2), 27.0, code));
    for code in ["0\"万吨\"", "#,##0,", "0.0%", "0%"] {
        assert_refused(&file(code), &format!("line 3, column tonnes: the number format {code} "));
    }
    for code in ["0\"吨\"", "0\\.0,\"万吨\"", "#,##0"] {
        assert_read(&file(code), &["A1 x 13", "A2 y 27"], &[]);
    }
    let unused = book(TWO_ROWS, |sheet| write_formatted(sheet, (1, 5), 1.0, "0\"万吨\""));
    assert_read(&unused, &["A1 x 13", "A2 y 27"], &[]);
}

#[test]
fn a_unit_in_the_sheets_name_or_beside_the_table_is_converted() {
    let named = book(TWO_ROWS, |sheet| _ = sheet.set_name("持仓表（万吨）").expect("a name"));
    let beside = book("code,name,tonnes\nA1,x,13,万吨\nA2,y,27,万吨", |_| ());
    for file in [named, beside, book(&format!("{TWO_ROWS}\n单位：,万吨"), |_| ())] {
        assert_eq!(table(&file).expect("a table").rows, ["A1 x 130000", "A2 y 270000"]);
    }
}

#[test]
fn a_format_that_already_scales_is_not_converted_again() {
    let lines = "code,name,tonnes（万吨）\nA1,x";
    let file = |number, code| book(lines, |sheet| write_formatted(sheet, (1, 2), number, code));
    assert_refused(
        &file(130_000.0, "0\\.0,\"万吨\""),
        "line 2, column tonnes（万吨）: the number format",
    );
    assert_eq!(table(&file(13.0, "0\"万吨\"")).expect("a table").rows, ["A1 x 130000"]);
}

/// Builds a workbook with two sheets, and optionally hides the second sheet.
fn two_sheets(first: &str, second: &str, is_hidden: bool) -> Vec<u8> {
    let mut book = Workbook::new();
    fill(book.add_worksheet(), first);
    fill(book.add_worksheet().set_hidden(is_hidden), second);
    book.save_to_buffer().expect("a workbook")
}

#[test]
fn rows_on_several_sheets_are_refused() {
    let file = two_sheets;
    let repeated_heading = "code,name,tonnes,tonnes\nA3,z,1,2";
    for second in [TWO_ROWS, "name,code,tonnes(万吨)\nz,A3,1", repeated_heading] {
        let expected = "several sheets contain rows of this table: Sheet1, Sheet2";
        assert_refused(&file(TWO_ROWS, second, false), expected);
    }
    let (rows, only) = (["A1 x 13", "A2 y 27"], |name: &str| [Note::OneSheet(name.to_owned())]);
    assert_read(&file("code,name\n制表人：", TWO_ROWS, false), &rows, &only("Sheet2"));
    assert_read(&file(TWO_ROWS, "code,name\n注：一\n二", false), &rows, &only("Sheet1"));
}

#[test]
fn a_hidden_sheet_with_the_table_is_refused() {
    for first in [TWO_ROWS, "code,name", "持仓表"] {
        assert_refused(&two_sheets(first, TWO_ROWS, true), "this sheet is hidden, but has data");
    }
}

#[test]
fn a_sheet_without_a_complete_header_is_refused_if_it_has_data() {
    let sheets = [
        ("A3,z,5", 1),
        ("续表\n,,5,z,A3", 2),
        ("name,tonnes\nz,5", 2),
        ("代码,企业,数量\nA3,z,5", 2),
    ];
    for (second, line) in sheets {
        for (is_hidden, cause) in [(false, "has no complete header"), (true, "is hidden")] {
            let file = two_sheets(TWO_ROWS, second, is_hidden);
            assert_refused(&file, &format!("line {line}: this sheet {cause}"));
            let fault = read(&*file, COLUMNS, |_| Ok(())).expect_err(second);
            assert_eq!(fault.place.sheet.as_deref(), Some("Sheet2"));
        }
    }
    // A template whose own sheet was left empty.
    assert_refused(&two_sheets("code,name,tonnes", "A3,z,5", false), "line 1: this sheet has no");
}

#[test]
fn covers_instructions_and_lists_of_choices_are_left_out_with_a_note() {
    let sheets = [
        "",
        "2026年持仓表\n填报日期：,2026-12-25,联系电话：,13800000000",
        "1,Enter 1 firm in each row\n2,数量不要以万吨填写",
        "序号,列,示例\n1,code,A1\n2,tonnes,500",
        "甲,CEA-2020\n乙,CEA-2021",
        "code,name,tonnes\n,,吨",
    ];
    for (second, is_hidden) in sheets.into_iter().flat_map(|sheet| [(sheet, false), (sheet, true)])
    {
        let notes = [Note::OneSheet("Sheet1".to_owned())];
        assert_read(&two_sheets(TWO_ROWS, second, is_hidden), &["A1 x 13", "A2 y 27"], &notes);
    }
    for cover in ["持仓表\n单位：万吨", "持仓表\n单位：,万吨"] {
        assert_refused(&two_sheets(cover, TWO_ROWS, false), "line 2: the file declares a unit");
    }
}

#[test]
fn a_placeholder_result_is_refused_and_a_doubtful_result_is_noted() {
    let file = |formula| book(TWO_ROWS, |sheet| _ = sheet.write(2, 2, formula).expect("a cell"));
    let expected = "line 3, column tonnes: the file contains this formula but not its result";
    assert_refused(&file(Formula::new("=C2*2")), expected);
    let computed = file(Formula::new("=C2*2").set_result("26"));
    assert_read(&computed, &["A1 x 13", "A2 y 26"], &[Note::StoredResults { line: 3 }]);
}

#[test]
fn a_merged_name_applies_to_each_row_but_a_merged_amount_is_refused() {
    let file = |first, last, text| book(TWO_ROWS, |sheet| merge(sheet, first, last, text));
    assert_read(&file((1, 1), (2, 1), "z"), &["A1 z 13", "A2 z 27"], &[]);
    assert_refused(&file((1, 2), (2, 2), "40"), "line 3, column tonnes: this cell is merged");
    assert_refused(&file((1, 1), (1, 2), "z"), "line 2, column tonnes: this cell is merged");
    // The range also covers a row that has no content of its own.
    assert_read(&file((2, 2), (3, 2), "27"), &["A1 x 13", "A2 y 27"], &[]);
    let covered = book(TWO_ROWS, |sheet| {
        merge(sheet, (1, 1), (2, 1), "z");
        sheet.write(2, 1, "old").expect("a cell");
    });
    assert_read(&covered, &["A1 z 13", "A2 z 27"], &[]);
}

#[test]
fn a_header_may_span_two_rows() {
    let file = book(",firm\n,name,tonnes\nA1,x,13", |sheet| merge(sheet, (0, 0), (1, 0), "code"));
    assert_read(&file, &["A1 x 13"], &[]);
}

#[test]
fn signatures_and_remarks_are_noted_and_totals_are_checked() {
    let note = |line, text: &str| Note::Footer { line, text: text.to_owned() };
    let lines = format!("{TWO_ROWS}\n制表人：,甲,负责人（签字）：\n注：一\n二");
    let notes = [note(4, "制表人： 甲 负责人（签字）："), note(5, "注：一"), note(6, "二")];
    assert_read(&book(&lines, |_| ()), &["A1 x 13", "A2 y 27"], &notes);
    let text = format!("{TWO_ROWS}\nPrepared by: Li");
    assert_read(text.as_bytes(), &["A1 x 13", "A2 y 27"], &[note(4, "Prepared by: Li")]);
    for total in [",湖北省合计,40", "合计（2家）,,40"] {
        let file = book(&format!("{TWO_ROWS}\n{total}"), |_| ());
        assert_read(&file, &["A1 x 13", "A2 y 27"], &[Note::Total { line: 4 }]);
    }
    let subtotal = book("code,name,tonnes\n,x,1\n,小计,1", |s| merge(s, (1, 0), (2, 0), "A1"));
    assert_read(&subtotal, &["A1 x 1"], &[Note::Total { line: 3 }]);
}

#[test]
fn a_row_with_a_value_is_never_taken_for_a_remark() {
    assert_read("name,code\n备注,A1\n".as_bytes(), &["A1 备注"], &[]);
    assert_refused(&book("name,code,tonnes\n注：,,5", |_| ()), "line 2, column code: the cell is");
    assert_read("name,code\n备注,A-1\n".as_bytes(), &["A-1 备注"], &[]);
    for amount in ["5吨", "¥5"] {
        let file = book(&format!("name,code,tonnes\n注：,,{amount}"), |_| ());
        assert_refused(&file, "line 2, column ");
    }
    assert_refused(&book("code,name\n注：一\n,x", |_| ()), "line 3, column code: the cell is");
}

#[test]
fn separate_dates_and_times_are_joined() {
    let expected = ["A1 x  2026-12-25T10:00:00.000+08:00"];
    let file = |header: &str, time_format| {
        book(&format!("{header}\nA1,x"), |sheet| {
            write_formatted(sheet, (1, 2), 10.0 / 24.0, time_format);
            write_formatted(sheet, (1, 3), 46_381.0, "yyyy-mm-dd");
        })
    };
    for format in ["h:mm:ss", "[h]:mm"] {
        assert_read(&file("code,name,time,成交日期", format), &expected, &[]);
    }
    assert_read(b"code,name,date,time\nA1,x,2026/12/25,10:00\n", &expected, &[]);
    assert_refused(b"code,name,date,time\nA1,x,,10:00\n", "line 2, column date: ");
    // Without a date, the caller gets the bare time, and not a day of 1899.
    assert_read(&file("code,name,time", "h:mm"), &["A1 x  10:00:00.000"], &[]);
}

#[test]
fn hidden_rows_and_columns_are_read_and_noted() {
    let file = book(TWO_ROWS, |sheet| {
        sheet.set_row_hidden(2).expect("a row").set_row_hidden(7).expect("a row");
        sheet.set_column_hidden(2).expect("a column").set_column_hidden(5).expect("a column");
    });
    let notes = [Note::HiddenRows { count: 1, line: 3 }, Note::HiddenColumns("tonnes".to_owned())];
    let sized = book(TWO_ROWS, |sheet| {
        sheet
            .set_row_height(2, 30)
            .expect("a row")
            .set_column_width_pixels(2, 1)
            .expect("a column");
    });
    for file in [file, edited(&sized, r#"ht="30""#, r#"ht="0""#)] {
        assert_read(&file, &["A1 x 13", "A2 y 27"], &notes);
    }
}

#[test]
fn zero_is_a_true_result_if_the_workbook_was_computed_on_saving() {
    let file = book(TWO_ROWS, |sheet| _ = sheet.write(2, 2, Formula::new("=C2-13")).expect("0"));
    let with = |settings| edited(&file, r#"fullCalcOnLoad="1""#, settings);
    assert_read(&with(r#"calcMode="manual""#), &["A1 x 13", "A2 y 0"], &[]);
}

#[test]
fn a_placeholder_is_refused_however_the_workbook_asks_for_recalculation() {
    let computed = |change: &dyn Fn(&mut Worksheet)| {
        edited(&book(TWO_ROWS, change), r#" fullCalcOnLoad="1""#, "")
    };
    let file = computed(&|sheet| _ = sheet.write(2, 2, Formula::new("=C2-13")).expect("0"));
    let array = computed(&|sheet| {
        let formula = Formula::new("=D2:D3").set_result("13");
        sheet.write_array_formula(1, 2, 2, 2, formula).expect("a range");
    });
    let empty =
        edited(&edited(&file, "</f><v>0</v>", "</f><v></v>"), r#"r="C3""#, r#"r="C3" t="str""#);
    assert_read(&empty, &["A1 x 13", "A2 y"], &[]);
    for file in [&file, &array, &edited(&file, "</f><v>0<", "</f><v>0.0<"), &empty] {
        table(file).expect("a computed workbook");
        for (from, to) in [
            ("</sheetData>", r#"</sheetData><sheetCalcPr fullCalcOnLoad="true"/>"#),
            ("<calcPr", r#"<calcPr calcMode="manual" calcOnSave="0""#),
            ("<calcPr", r#"<calcPr calcCompleted="0""#),
            ("<calcPr", r#"<calcPr forceFullCalc="1""#),
            (r#"calcId="124519""#, r#"calcId="0""#),
            ("<calcPr", "<other"),
        ] {
            assert_refused(&edited(file, from, to), "line 3, column tonnes: the file contains");
        }
    }
    assert_refused(&edited(&file, "<f>", r#"<f ca="1">"#), "line 3, column tonnes: the file");
}

#[test]
fn a_row_that_is_wider_than_a_sheet_is_refused() {
    let file = book(TWO_ROWS, |sheet| merge(sheet, (1, 3), (2, 16_383), "z"));
    assert_read(&file, &["A1 x 13", "A2 y 27"], &[]);
    let range = r#"<mergeCell ref="D2:XFD3"/>"#;
    let far_cell = edited(&book(TWO_ROWS, |_| ()), r#"r="C2""#, r#"r="ZZZZ2""#);
    for file in [edited(&file, range, &range.repeat(2)), far_cell] {
        let message = table(&file).expect_err("too wide");
        assert!(message.contains("not a readable xlsx workbook"), "{message}");
    }
}
