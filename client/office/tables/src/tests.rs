//! Whole files: the same table in every form, and what is refused with its place.

use std::io::{Cursor, Write as _};

use rust_xlsxwriter::{ExcelDateTime, Format, Workbook};

use crate::{Cell, Column, Fault, Holds, Note, Sheet, Table, read, write_workbook};

const COLUMNS: &[Column] = &[
    Column::needed("code", &["信用代码"], Holds::Code),
    Column::needed("name", &["名称"], Holds::Name),
    Column::optional("tonnes", &["数量"], Holds::Tonnes),
    Column::optional("price_yuan", &["价格"], Holds::Yuan),
    Column::optional("date", &["日期"], Holds::Date),
];
const PLAIN: &str = "code,name,tonnes,price_yuan,date\n\
    A1,\"示例银行, 深圳\",1200,43.65,2021-07-21\n\
    A2,杭州示例,,,\n";

fn table(file: &[u8]) -> Result<Table<Vec<String>>, Fault> {
    read(file, COLUMNS, |row| {
        Ok(COLUMNS.iter().map(|column| row.text(column.name).to_owned()).collect())
    })
}

fn rows(file: &[u8]) -> Vec<Vec<String>> {
    table(file).map_err(|fault| fault.in_full()).expect("a table").rows
}

fn refused(file: &str) -> String {
    table(file.as_bytes()).expect_err(file).in_full()
}

#[test]
fn a_table_is_the_same_in_every_form() {
    let expected = rows(PLAIN.as_bytes());
    assert_eq!(expected[0], ["A1", "示例银行, 深圳", "1200", "43.65", "2021-07-21"]);
    let (gb18030, _, _) = encoding_rs::GB18030.encode(PLAIN);
    let semicolons = "日期;价格（元/吨）;数量（吨）;名称;信用代码\n\
        2021/7/21;43.65;1200.0;示例银行, 深圳;a1\n;;;杭州示例;A2\n";
    let files = [
        format!("\u{feff}{PLAIN}").into_bytes(),
        gb18030.into_owned(),
        PLAIN.replace('\n', "\r\n").into_bytes(),
        PLAIN.replace('\n', "\r").into_bytes(),
        PLAIN.replace('\n', "\n\n").into_bytes(),
        PLAIN.trim_end().as_bytes().to_vec(),
        format!("持仓表,,,,\n制表: \"甲\" 乙,,,,\n\n{PLAIN},,,,\n,,,,\n").into_bytes(),
        semicolons.as_bytes().to_vec(),
        semicolons.replace(';', "\t").into_bytes(),
        format!("sep=;\n{semicolons}").into_bytes(),
    ];
    for file in files {
        assert_eq!(rows(&file), expected, "{}", String::from_utf8_lossy(&file));
    }
}

#[test]
fn a_column_that_may_be_absent_is_needed_where_it_stands() {
    const COLUMNS: &[Column] = &[
        Column::needed("code", &[], Holds::Code).or_absent(),
        Column::needed("name", &[], Holds::Name),
    ];
    let read = |file: &str| {
        let cells = |row: &crate::Row<'_>| Ok(format!("{}/{}", row.text("code"), row.text("name")));
        let table = read(file.as_bytes(), COLUMNS, cells);
        table.map_or_else(|fault| fault.in_full(), |table| table.rows.join(" "))
    };
    let cases = [
        ("name,code\nx,a1\n", "A1/x"),
        ("name\nx\n", "/x"),
        ("name,code\nx,\n", "line 2, column code: the cell is empty"),
        ("code\na1\n", "line 1: the header is missing columns: name:"),
    ];
    for (file, expected) in cases {
        assert!(read(file).starts_with(expected), "{}", read(file));
    }
}

#[test]
fn lines_are_those_of_an_editor() {
    let file =
        "持仓表\n\ncode,name,tonnes,price_yuan,date,remark\nA1,x,1,,,\"two\nlines\"\n\nA2,y,1,,,\n";
    for file in [file.to_owned(), file.replace('\n', "\r\n"), file.replace('\n', "\r")] {
        let table = table(file.as_bytes()).expect("a table");
        assert_eq!([0, 1].map(|row| table.lines.of(row)), [Some(4), Some(7)]);
        assert_eq!(table.notes[0], Note::LeftOut("remark".to_owned()));
    }
}

#[test]
fn what_is_not_certain_is_refused_with_its_place() {
    let cases = [
        ("A1,x,\"1,5\",,", "line 2, column tonnes: the comma may be a decimal separator: \"1,5\""),
        ("A1,x,1.200,,", "line 2, column tonnes: the point may be a decimal point"),
        ("A1,x,1E+3,,", "line 2, column tonnes: the number is written with an exponent"),
        ("9.1E+17,x,1,,", "line 2, column code: a spreadsheet treated this identifier as a number"),
        ("A1,x,1,,01/02/2024", "line 2, column date: the year does not come first"),
        ("A1,x,1,,44398", "line 2, column date: this is a spreadsheet's serial day number"),
        ("A1,x,#N/A,,", "line 2, column tonnes: the spreadsheet could not compute"),
        ("A1,\"x\ny\",1,,", "line 2, column name: there is a line break"),
        ("A1,\"绿能\"示例,1,,", "line 2, column name: text follows a closing quotation mark"),
        ("A1,\"绿能,1,,", "line 2, column name: a quotation mark opens here"),
        ("A1,x,1,200,,", "line 2: the row has more cells than the header: 6, not 5"),
        (
            "A1,x,1,200",
            "line 2: the row has fewer cells than the header, and a comma may have split",
        ),
        ("A1,,1,,", "line 2, column name: the cell is empty"),
        ("合计,,1200,,", "line 2, column tonnes: the rows add up to 0,"),
        ("Total:,x,about 1200,,", "line 2: this row is a total of other rows: \"Total:\""),
    ];
    for (row, expected) in cases {
        let told = refused(&format!("code,name,tonnes,price_yuan,date\n{row}\n"));
        assert!(told.starts_with(expected), "{row}: {told}");
    }
    assert!(refused(PLAIN.trim_end_matches(",,,\n")).starts_with("line 3: the file ends within"));
    assert!(
        refused("name,tonnes\nx,1\n").starts_with("line 1: the header is missing columns: code,")
    );
    assert!(refused("").starts_with("no header row with this table's column names"));
}

#[test]
fn a_firm_may_be_called_total() {
    let file = "name,code,tonnes,price_yuan,date\nTotal,A1,5,,\n";
    assert_eq!(rows(file.as_bytes())[0][..2], ["A1", "Total"]);
}

#[test]
fn an_open_quotation_mark_is_found_before_the_file_ends() {
    let file =
        format!("code,name,tonnes,price_yuan,date\nA1,\"x,,,\n{}", "A2,y,,,\n".repeat(500_000));
    assert!(refused(&file).starts_with("line 2: the row exceeds the limit of 1 MB"));
}

#[test]
fn long_numbers_that_all_end_in_zeros_are_noted() {
    const IDS: &[Column] =
        &[Column::needed("id", &[], Holds::Id), Column::needed("x", &[], Holds::Name)];
    let notes = |ids: &str| {
        let file = format!("id,x\n{ids}");
        read(file.as_bytes(), IDS, |_| Ok(())).expect("a table").notes
    };
    assert_eq!(notes("2021121600000010,a\n2021121600000011,b\n17,c\n"), []);
    let found = "2021121600000010".to_owned();
    let expected = Note::MayBeRounded { heading: "id".to_owned(), found, line: 2 };
    assert_eq!(notes("2021121600000010,a\n17,b\n"), [expected]);
}

/// A workbook as people keep it: a cover sheet, a title, real dates and numbers.
fn workbook() -> Vec<u8> {
    let mut book = Workbook::new();
    let day = Format::new().set_num_format("yyyy/m/d");
    let money = Format::new().set_num_format("#,##0.00");
    book.add_worksheet().set_name("说明").expect("a name").write(0, 0, "name").expect("a cell");
    let sheet = book.add_worksheet().set_name("持仓").expect("a name");
    sheet.write(0, 1, "持仓表").expect("a cell");
    for (column, name) in (1..).zip(["信用代码", "名称", "数量（吨）", "价格", "日期"])
    {
        sheet.write(2, column, name).expect("a cell");
    }
    sheet.write(3, 1, "A1").expect("a cell");
    sheet.write(3, 2, "示例银行, 深圳").expect("a cell");
    sheet.write(3, 3, 1200).expect("a cell");
    sheet.write_with_format(3, 4, 43.65, &money).expect("a cell");
    let date = ExcelDateTime::from_ymd(2021, 7, 21).expect("a day");
    sheet.write_with_format(3, 5, &date, &day).expect("a cell");
    sheet.write(5, 1, "A2").expect("a cell");
    sheet.write(5, 2, "杭州示例").expect("a cell");
    book.save_to_buffer().expect("a workbook")
}

#[test]
fn the_sheet_with_the_header_is_read() {
    let table = table(&workbook()).expect("a table");
    assert_eq!(table.rows, rows(PLAIN.as_bytes()));
    assert_eq!((table.lines.of(0), table.lines.of(1)), (Some(4), Some(6)));
    assert_eq!(table.notes, [Note::OneSheet("持仓".to_owned())]);
}

#[test]
fn faults_of_a_workbook_name_sheet_and_row() {
    let sheet = |code| Sheet {
        name: "持仓",
        header: COLUMNS.iter().map(|column| column.name).collect(),
        rows: vec![vec![code, Cell::Text("x".into())]],
    };
    let bytes =
        write_workbook(&[sheet(Cell::Number("911101108000006".into()))]).expect("a workbook");
    assert_eq!(rows(&bytes)[0][0], "911101108000006");
    let mut book = Workbook::new();
    let page = book.add_worksheet();
    for (column, heading) in (0..).zip(COLUMNS) {
        page.write(0, column, heading.name).expect("a cell");
    }
    page.write(1, 0, 911_101_108_000_006_051.0).expect("a cell");
    let fault = table(&book.save_to_buffer().expect("a workbook")).expect_err("a rounded code");
    assert_eq!((fault.place.sheet.as_deref(), fault.place.line), (Some("Sheet1"), Some(2)));
    assert!(fault.in_full().contains("rounded it"), "{}", fault.in_full());
}

/// Programs that do not compute write formulas without values.
#[test]
fn a_formula_without_a_result_is_not_empty() {
    let sheet = |cells: &str| {
        let headings = COLUMNS
            .iter()
            .map(|column| format!("<c t=\"inlineStr\"><is><t>{}</t></is></c>", column.name));
        let header = headings.collect::<String>();
        format!(
            "<worksheet xmlns=\"http://schemas.openxmlformats.org/spreadsheetml/2006/main\">\
             <sheetData><row>{header}</row><row>{cells}</row></sheetData></worksheet>"
        )
    };
    let text = |text| format!("<c t=\"inlineStr\"><is><t>{text}</t></is></c>");
    let row = |tonnes| sheet(&format!("{}{}{tonnes}", text("A1"), text("x")));
    for formula in ["<f>6*2</f>", "<f>6*2</f><v/>", "<f>6*2</f><v></v>"] {
        let book = with_sheet(&row(format!("<c>{formula}</c>")));
        let told = table(&book).expect_err(formula).in_full();
        let expected =
            "line 2, column tonnes: the file contains this formula but not its result: \"=6*2\"";
        assert!(told.starts_with(expected), "{told}");
    }
    assert_eq!(rows(&with_sheet(&row("<c><f>6*2</f><v>12</v></c>".to_owned())))[0][2], "12");
    // A row of nothing else is no blank one, and other columns may have what they like.
    let only = sheet("<c><f>A9</f></c>");
    assert!(table(&with_sheet(&only)).expect_err("a row").in_full().contains("column code"));
    let beside = row("<c/><c/><c/><c><f>6*2</f></c>".to_owned());
    assert_eq!(rows(&with_sheet(&beside)).len(), 1);
}

/// A workbook with this sheet in place of its own.
fn with_sheet(sheet: &str) -> Vec<u8> {
    let mut book = Workbook::new();
    book.add_worksheet();
    let book = book.save_to_buffer().expect("a workbook");
    let mut parts = zip::ZipArchive::new(Cursor::new(book)).expect("a zip");
    let mut file = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for place in 0..parts.len() {
        let part = parts.by_index(place).expect("a part");
        if part.name().expect("a name") != "xl/worksheets/sheet1.xml" {
            file.raw_copy_file(part).expect("memory");
        }
    }
    let options = zip::write::SimpleFileOptions::default();
    file.start_file("xl/worksheets/sheet1.xml", options).expect("memory");
    file.write_all(sheet.as_bytes()).expect("memory");
    file.finish().expect("a zip").into_inner()
}

/// Otherwise numbers would be taken for ten thousand times less.
#[test]
fn a_scaled_unit_that_contradicts_a_heading_is_refused_wherever_it_stands() {
    let header = "code,name,tonnes (t),price_yuan,date";
    let files = [
        (format!("持仓表,,,单位：万元,\n{header}\nA1,x,1,,\n"), "line 1: "),
        (format!("\"甲\" 乙 (单位：万吨)\n\n{header}\nA1,x,1,,\n"), "line 1: "),
        (format!("Unit: 10,000 yuan\n{header}\nA1,x,1,,\n"), "line 1: "),
        (format!("{header},单位：万吨\nA1,x,1,,,\n"), "line 1: "),
        (format!("{header},单位\nA1,x,1,,,吨\nA2,x,1,,,万吨\n"), "line 3: "),
    ];
    for (file, line) in files {
        let told = refused(&file);
        assert!(told.starts_with(&format!("{line}the file declares a unit that")), "{told}");
        assert!(told.contains("in the units of the template"), "{told}");
    }
    let others = format!("单位：元、吨\n{header},市值（万元）\nA1,x,1,,,5\n");
    assert_eq!(rows(others.as_bytes()).len(), 1);
    assert_eq!(rows(others.replace(',', ";").as_bytes()).len(), 1);
}

#[test]
fn a_remark_about_another_currency_below_the_table_is_not_skipped() {
    let file = |remark: &str| format!("code,name,tonnes,price_yuan,date\nA1,x,1,,\n{remark},,,,\n");
    assert_eq!(rows(file("备注：部分数据").as_bytes()).len(), 1);
    for remark in ["单位：分", "注：金额以美元计", "Unit: USD", "以上金额均为港币", "注：以分计"]
    {
        let told = refused(&file(remark));
        assert!(told.starts_with("line 3: the file mentions a unit of money"), "{remark}: {told}");
    }
    assert_eq!(rows(file("打印时间：10 时 30 分").as_bytes()).len(), 1);
}

#[test]
fn another_currency_is_refused_above_and_beside_the_table() {
    let header = "code,name,tonnes,price_yuan,date";
    let files = [
        (format!("币种：美元\n{header}\nA1,x,1,2,\n"), 1),
        (format!("{header},单位：欧元\nA1,x,1,2,,\n"), 1),
        (format!("{header},单位\nA1,x,1,2,,USD\n"), 2),
        (format!("{header},\nA1,x,1,2,,美元\n"), 2),
    ];
    for (file, line) in files {
        let told = refused(&file);
        assert!(told.starts_with(&format!("line {line}: the file mentions a unit of")), "{told}");
    }
}

#[test]
fn a_row_of_the_columns_own_units_is_skipped_with_a_note() {
    let (header, below) = PLAIN.split_once('\n').expect("a header");
    for units in [",,吨,元/吨,", "-,-,(tCO₂e),yuan,-", "18位,全称,单位：吨,人民币,年-月-日"]
    {
        let table = table(format!("{header}\n{units}\n{below}").as_bytes()).expect(units);
        assert_eq!(table.rows, rows(PLAIN.as_bytes()));
        assert!(matches!(table.notes[..], [Note::RowOfUnits { line: 2, .. }]), "{units}");
    }
}

#[test]
fn a_row_above_the_header_is_refused_if_it_looks_like_data() {
    const COLUMNS: &[Column] =
        &[Column::needed("code", &[], Holds::Code), Column::needed("grams", &[], Holds::Grams)];
    let read = |above| read(format!("{above}\ncode,grams\nA2,7\n").as_bytes(), COLUMNS, |_| Ok(()));
    let told = read("A1,5").expect_err("a row").in_full();
    assert!(told.starts_with("line 1: this row is above the header"), "{told}");
    for title in ["日期：,2021-07-21", "Date,2021-07-21", "Credits of 2021,"] {
        assert_eq!(read(title).expect(title).rows.len(), 1);
    }
}

#[test]
fn what_is_written_is_read_back_the_same() {
    let values = ["=1+1", "@home", "'=x", "-5", "0012", "914403001922038216", "1E5", "a\"b\", c"];
    let header: Vec<&str> = COLUMNS.iter().map(|column| column.name).collect();
    let cells = |name: &'static str| {
        let [amount, day] = ["7.50", "2021-07-21"];
        [Cell::Text("A1".into()), Cell::Text(name.into()), Cell::Number("5".into())]
            .into_iter()
            .chain([Cell::Number(amount.into()), Cell::Text(day.into())])
            .collect::<Vec<_>>()
    };
    let rows_of = values.map(cells).into_iter().collect();
    let book = write_workbook(&[Sheet { name: "x", header, rows: rows_of }]).expect("a workbook");
    let names: Vec<String> = rows(&book).into_iter().map(|mut row| row.remove(1)).collect();
    assert_eq!(names, values);
}

#[test]
fn other_files_are_no_workbooks() {
    let told = |file: &[u8]| table(file).expect_err("no workbook").in_full();
    assert!(told(b"PK\x03\x04").starts_with("the file is not a readable xlsx workbook"));
    assert!(
        told(b"\xd0\xcf\x11\xe0\xa1\xb1").starts_with("the file is not a readable xls workbook")
    );
}

#[test]
fn a_row_of_units_and_a_fence_are_called_what_they_are() {
    let (header, rows) = PLAIN.split_once('\n').expect("a header");
    let cases = [
        (format!("{header}\n,,MWh,元/吨,\n{rows}"), "line 2, column tonnes: this row of units"),
        (
            format!("{header}\n单位,-,t,USD,-\n{rows}"),
            "line 2, column price_yuan: this row of units",
        ),
        (format!("{PLAIN},,万吨,元,\n{rows}"), "line 4: the file declares a unit that"),
        (format!("```csv\n{PLAIN}```\n"), "line 5: this line is a Markdown code fence"),
        (format!("```\n{PLAIN}```"), "line 5: this line is a Markdown code fence"),
    ];
    for (file, expected) in cases {
        let told = refused(&file);
        assert!(told.starts_with(expected), "{told}");
    }
    // Whoever is called like a unit is no row of them.
    assert_eq!(self::rows(format!("{header}\nT,元,,,\n").as_bytes()).len(), 1);
}
