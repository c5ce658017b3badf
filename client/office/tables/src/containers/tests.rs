//! Every container gives the same sheet, and no container can exceed the budget.

use std::io::{Cursor, Write as _};

use calamine::Reader as _;
use encoding_rs::{BIG5, GBK};
use proptest::prelude::*;
use rust_xlsxwriter::{Format, Shape, Workbook};

use super::budget::{CELL_COST, MAX_UNPACKED_BYTES};
use super::grid::{Cell, Kind};
use super::*;
use crate::{Column, Holds, Note, read};

const MARKED_XLS: &[u8] = include_bytes!("testdata/marked.xls");
const MARKED_HTML: &str = r#"<html><head><title>x</title><style><!--
    @page {mso-header-data:"&C单位：万吨"} td {color:black; mso-number-format:General}
    .a {mso-number-format:"0\0022万吨\0022"} td.b {text-decoration:line-through} --></style>
    <script>write("<td>1")</script></head><TABLE><col span=2><col style="display:none">
    <tr><td colspan=2 rowspan=2>&#30002;&amp;乙&nbsp;<td x:num=.125 style=mso-number-format:Percent>13%
    <tr><td class=a>13</td></tr>
    <tr><td class=b>void<td>1<s>2</s><td x:num=46381 style='mso-number-format:"Short Date"'>12/25
    <tr style='display:none'><td bgcolor=yellow>-7<td x:num=1.23><font color=red>1.2<td>5</table>"#;
const MARKED_XML: &str = r##"<Styles>
    <Style ss:ID="a"><NumberFormat ss:Format="Percent"/></Style>
    <Style ss:ID="b"><NumberFormat ss:Format="0&quot;万吨&quot;"/></Style>
    <Style ss:ID="c"><Font ss:StrikeThrough="1"/></Style><Style ss:ID="d" ss:Parent="c"/>
    <Style ss:ID="e"><Interior ss:Color="#FFFF00"/></Style>
    <Style ss:ID="g"><NumberFormat ss:Format="Short Date"/></Style>
    <Style ss:ID="f"><Font ss:Color="#FF0000"/></Style></Styles>
    <Worksheet ss:Name="Sheet1"><Table><Column ss:Index="3" ss:Hidden="1" ss:StyleID="a"/>
    <Row><Cell ss:MergeAcross="1" ss:MergeDown="1"><Data ss:Type="String">甲&amp;乙</Data></Cell>
    <Cell><Data ss:Type="Number">0.125</Data></Cell></Row>
    <Row ss:StyleID="b"><Cell ss:Index="3"><Data ss:Type="Number">13</Data></Cell></Row>
    <Row><Cell ss:StyleID="d"><Data>void</Data><Comment><Data>作废</Data></Comment></Cell>
    <Cell><ss:Data ss:Type="String">1<S>2</S></ss:Data></Cell>
    <Cell ss:StyleID="g"><Data ss:Type="DateTime">2026-12-25T00:00:00.000</Data></Cell></Row>
    <Row ss:Hidden="1"><Cell ss:StyleID="e"><Data ss:Type="Number">-7</Data></Cell>
    <Cell ss:StyleID="f"><Data ss:Type="Number">1.23</Data></Cell>
    <Cell><Data ss:Type="String">5</Data></Cell></Row></Table>
    <Header x:Data="&amp;C单位：万吨"/></Worksheet>"##;

fn marked_xlsx() -> Result<Vec<u8>, rust_xlsxwriter::XlsxError> {
    let mut book = Workbook::new();
    let (plain, struck) = (Format::new(), Format::new().set_font_strikethrough());
    let format = |code| Format::new().set_num_format(code);
    book.add_worksheet()
        .set_header("&C&\"宋体,常规\"&12单位：万吨")
        .set_footer("Page &P of &N")
        .merge_range(0, 0, 1, 1, "甲&乙", &plain)?
        .write_with_format(0, 2, 0.125, &Format::new().set_num_format_index(10))?
        .write_with_format(1, 2, 13, &format("0\"万吨\""))?
        .write_with_format(2, 0, "void", &struck)?
        .insert_note(2, 0, &rust_xlsxwriter::Note::new("作废").add_author_prefix(false))?
        .write_rich_string(2, 1, &[(&plain, "1"), (&struck, "2")])?
        .write_with_format(2, 2, 46_381, &format("yyyy-mm-dd"))?
        .write_with_format(3, 0, -7, &Format::new().set_background_color("FFFF00"))?
        .write_with_format(3, 1, 1.23, &Format::new().set_font_color("FF0000"))?
        .write_with_format(3, 2, "5", &format("0%"))?
        .set_row_hidden(3)?
        .set_column_hidden(2)?;
    book.add_worksheet()
        .write_row(0, 0, ["a\r_x000D_ <b>", " _x "])?
        .write(0, 2, true)?
        .write_row(0, 3, [123_456_789.123, 1e12])?
        .insert_shape(2, 2, &Shape::textbox().set_text("草稿"))?;
    book.save_to_buffer()
}

fn xml_2003(content: &str) -> Vec<u8> {
    format!("<Workbook xmlns='urn:schemas-microsoft-com:office:spreadsheet'>{content}</Workbook>")
        .into()
}

/// Builds an xlsx workbook whose `count` sheets all have the same part.
fn xlsx(count: usize, sheet: &str, texts: &str, styles: &str) -> Vec<u8> {
    let mut file = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let stored = zip::CompressionMethod::Stored;
    let options = zip::write::SimpleFileOptions::default().compression_method(stored);
    for (path, content) in [
        ("workbook.xml", &*"<sheet name='s' id='1'/>".repeat(count)),
        ("_rels/workbook.xml.rels", "<Relationship Id='1' Type='worksheet' Target='/XL\\s.xml'/>"),
        ("s.xml", sheet),
        ("sharedStrings.xml", texts),
        ("styles.xml", styles),
    ] {
        file.start_file(format!("xl/{path}"), options).expect("a part");
        write!(file, "<root>{content}</root>").expect("memory");
    }
    file.finish().expect("a zip").into_inner()
}

fn record(kind: u16, words: &[u16], bytes: &[u8]) -> Vec<u8> {
    let head = [kind, u16::try_from(2 * words.len() + bytes.len()).expect("a short record")];
    head.iter().chain(words).flat_map(|word| word.to_le_bytes()).chain(bytes.to_vec()).collect()
}

/// Builds an xls workbook from its shared records and the records of its sheet.
fn xls(version: u16, shared: &[u8], sheet: &[u8]) -> Vec<u8> {
    let (begin, end) = (record(0x809, &[version], &[]), record(0xA, &[], &[]));
    let offset = u16::try_from(shared.len() + 23).expect("few records");
    let name = record(0x85, &[offset, 0, 0], b"\x01\0S");
    let stream = [&begin, shared, &name, &end, &begin, sheet, &end].concat();
    let mut file = cfb::CompoundFile::create(Cursor::new(Vec::new())).expect("a file");
    file.create_stream("Workbook").expect("a stream").write_all(&stream).expect("memory");
    file.into_inner().into_inner()
}

fn sheet(file: &[u8], index: usize) -> Grid {
    load(file, &Budget::default()).expect("a workbook").remove(index)
}

/// Describes each cell by its row, column, text and marks.
fn cells(grid: &Grid) -> Vec<String> {
    let describe = |cell @ Cell { at: (row, column), style, .. }: &Cell| {
        let format = style.format.as_ref().and_then(|format| format.misleading.as_ref());
        let marks = [(style.is_struck, "struck"), (style.ink > 0, "ink"), (style.fill > 0, "fill")];
        let mut words = vec![grid.text(cell)];
        words.extend(format.map(|format| &*format.code));
        words.extend(marks.iter().filter(|mark| mark.0).map(|mark| mark.1));
        format!("{row}.{column} {}", words.join(" "))
    };
    grid.cells.iter().map(describe).collect()
}

#[test]
fn every_container_gives_the_same_values_and_marks() {
    let xlsx = marked_xlsx().expect("a workbook");
    for file in [&xlsx, MARKED_XLS, MARKED_HTML.as_bytes(), &xml_2003(MARKED_XML)] {
        let grid = sheet(file, 0);
        let expected = "0.0 甲&乙|0.2 0.125 0.00%|1.2 13 0\"万吨\"|2.0 void struck|2.1 12 struck|\
                        2.2 2026-12-25 00:00:00.000|3.0 -7 fill|3.1 1.23 ink|3.2 5";
        assert_eq!(cells(&grid).join("|"), expected);
        let merges: Vec<_> = grid.merges.iter().map(|merge| (merge.first, merge.last)).collect();
        assert_eq!(merges, [((0, 0), (1, 1))]);
        assert_eq!(grid.hidden_rows, [3]);
        assert_eq!(grid.hidden_columns, std::slice::from_ref(&(2..=2)));
        assert_eq!(grid.margins, ["单位：万吨"]);
    }
}

#[test]
fn values_agree_with_calamine() {
    for file in [&marked_xlsx().expect("a workbook"), MARKED_XLS] {
        let mut book = calamine::open_workbook_auto_from_rs(Cursor::new(file)).expect("a workbook");
        let (_, theirs) = book.worksheets().into_iter().find(|it| it.0 != "Sheet1").expect("two");
        let theirs = theirs.cells().map(|cell| cell.2.to_string().replace("true", "TRUE"));
        let grid = sheet(file, 1);
        let ours: Vec<&str> = grid.cells.iter().map(|cell| grid.text(cell)).collect();
        assert_eq!(ours[..5], theirs.take(5).collect::<Vec<_>>());
    }
}

#[test]
fn an_xls_workbook_reveals_hidden_sheets_missing_results_and_passwords() {
    let grid = sheet(MARKED_XLS, 1);
    assert_eq!((grid.is_hidden, grid.cells[5].kind), (true, Kind::NoResult));
    let locked = load(&xls(0x600, &record(0x2F, &[0], &[]), &[]), &Budget::default());
    assert!(locked.expect_err("a password").to_string().contains("password-protected"));
}

#[test]
fn xls_results_and_code_pages_are_decoded() {
    let formula = |column, high| record(6, &[0, column, 0, 0, 0, 0, high, 0, 0, 0, 0], &[]);
    let text = record(0x207, &[2], &BIG5.encode("甲").0);
    let records = [formula(0, 0x4000), formula(1, 0xffff), text].concat();
    let file = xls(0x500, &record(0x42, &[950], &[]), &records);
    assert_eq!(cells(&sheet(&file, 0)), ["0.0 2", "0.1 甲"]);
}

#[test]
fn comments_and_text_boxes_are_found() {
    let object = |kind, text: &str| {
        let text = [1].into_iter().chain(text.encode_utf16().flat_map(u16::to_le_bytes));
        let text = record(0x3C, &[], &text.collect::<Vec<u8>>());
        let length = record(0x1B6, &[0, 0, 0, 0, 0, 2, 16, 0, 0], &[]);
        [record(0x5D, &[0x15, 18, kind, 7], &[]), length, text].concat()
    };
    let objects = [object(0x19, "作废"), object(6, "草稿"), record(0x1C, &[2, 0, 0, 7], &[])];
    let (xls, xlsx) = (xls(0x600, &[], &objects.concat()), marked_xlsx().expect("a workbook"));
    let html =
        "<table><tr><tr><tr><td><comment>作废</comment>1</table><div class=msocomtxt>草稿</div>";
    for file in [&xls, &xlsx, html.as_bytes(), &xml_2003(MARKED_XML)] {
        assert_eq!(sheet(file, 0).comments, [((2, 0), "作废".to_owned())].into());
    }
    for grid in [sheet(&xls, 0), sheet(&xlsx, 1), sheet(html.as_bytes(), 0)] {
        assert_eq!(grid.margins, ["草稿"]);
    }
}

#[test]
fn a_page_is_read_in_any_encoding() {
    let page = |label| format!("<meta charset={label}><table><td>湖北</table>");
    for file in [
        GBK.encode(&page("gb2312")).0.to_vec(),
        GBK.encode(&page("utf-8")).0.to_vec(),
        BIG5.encode(&page("'big5'")).0.to_vec(),
        page("gb2312").into_bytes(),
        page("").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        format!("\u{feff}{}", page("")).encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ] {
        assert_eq!(cells(&sheet(&file, 0)), ["0.0 湖北"]);
    }
}

#[test]
fn paragraphs_and_nested_tables_keep_their_places() {
    let page = "<h1>10<sup>4</sup>t</h1><table><tr><td rowspan=9>a<br>b<td><table><td>c</table>\
                <td>007</table><table><td><table><td>d<td>e</table></table>end";
    let expected = ["0.0 10^4t", "1.0 a b", "1.1 c", "1.2 007", "3.0 d", "3.1 e", "4.0 end"];
    let grid = sheet(page.as_bytes(), 0);
    assert_eq!(cells(&grid), expected);
    assert_eq!(grid.merges[0].last, (1, 0));
}

#[test]
fn a_zero_or_empty_result_in_markup_counts_only_if_a_spreadsheet_computed_it() {
    let sheet_xml = "<Worksheet><Row><Cell ss:Formula='=1'/>\
        <Cell ss:Formula='=2'><Data ss:Type='String'/></Cell>\
        <Cell ss:Formula='=3'><Data ss:Type='Number'>0</Data></Cell></Row></Worksheet>";
    let table = "<table><td x:fmla='=1'><td x:fmla='=2' x:str><td x:fmla='=3'>0</table>";
    let stale = ["0.0 =1", "0.1 =2", "0.2 =3"];
    for (settings, expected) in [
        ("<ExcelWorkbook></ExcelWorkbook>", &["0.0 =1", "0.2 0"][..]),
        ("<ExcelWorkbook><Uncalced/></ExcelWorkbook>", &stale),
        ("", &stale),
    ] {
        let page = format!("<!--{settings}-->{table}");
        for file in [xml_2003(&format!("{settings}{sheet_xml}")), page.into()] {
            let grid = sheet(&file, 0);
            assert_eq!(cells(&grid), expected);
            assert_eq!(grid.cells[0].kind, Kind::NoResult);
        }
    }
}

#[test]
fn a_zero_in_an_xls_workbook_is_no_result_if_it_awaits_computing() {
    let kind = |shared: &[u8], settings: &[u8], flags| {
        let zero = record(6, &[0, 0, 0, 0, 0, 0, 0, flags, 0, 0, 0], &[]);
        sheet(&xls(0x600, shared, &[settings, &zero].concat()), 0).cells[0].kind
    };
    let manual = |on_saving| [record(0x0D, &[0], &[]), record(0x5F, &[on_saving], &[])].concat();
    assert_eq!(kind(&[], &manual(1), 0), Kind::Value);
    let no_engine = record(0x1C1, &[0x1C1, 0, 0, 0], &[]);
    let stale = [kind(&[], &manual(0), 0), kind(&no_engine, &[], 0), kind(&[], &[], 2)];
    assert_eq!(stale, [Kind::NoResult; 3]);
}

#[test]
fn markup_that_was_cut_off_is_refused() {
    let xml = xml_2003(MARKED_XML);
    for file in [b"<table></table><table><td>12", &b"<html><frameset>"[..], &xml[..xml.len() - 11]]
    {
        let fault = load(file, &Budget::default()).expect_err("incomplete");
        assert!(fault.to_string().contains("no complete table"), "{fault}");
    }
}

#[test]
fn a_row_in_another_colour_is_noted_but_stripes_are_not() {
    const COLUMNS: &[Column] = &[Column::needed("code", &[], Holds::Code)];
    let notes = |colours: [&str; 4]| {
        let rows = colours.map(|colour| format!("<tr bgcolor={colour}><td>A1")).concat();
        let page = format!("<table><tr bgcolor=blue><th>code{rows}</table>");
        read(page.as_bytes(), COLUMNS, |_| Ok(())).expect("a table").notes
    };
    assert_eq!(
        notes(["white", "red", "#FFF", "white"]),
        [Note::ColouredRows { count: 1, line: 3 }]
    );
    assert_eq!(notes(["white", "grey", "white", "grey"]), []);
    assert_eq!(notes(["red"; 4]), []);
}

#[test]
fn a_unit_in_the_print_header_of_a_cover_sheet_is_not_overlooked() {
    const COLUMNS: &[Column] = &[Column::needed("tonnes", &[], Holds::Tonnes)];
    let file = xml_2003(
        "<Worksheet Name='a'><Header Data='单位：万吨'/></Worksheet><Worksheet Name='b'>\
         <Row><Cell><Data>tonnes</Data></Cell></Row><Row><Cell><Data>5</Data></Cell></Row></Worksheet>",
    );
    let fault = read(&*file, COLUMNS, |_| Ok(())).expect_err("a doubt");
    assert!(fault.in_full().contains("单位：万吨"), "{fault}");
}

/// Loads a file with only 1 MiB of each limit left.
fn load_within_one_mib(file: &[u8]) -> Result<(), String> {
    let budget = Budget::default();
    budget.content.set(399 << 20);
    budget.unpacked.set(MAX_UNPACKED_BYTES - (1 << 20));
    load(file, &budget).map(drop).map_err(|fault| fault.to_string())
}

#[test]
fn everything_that_a_file_can_multiply_is_charged() {
    let long = "a".repeat(8_000);
    let (text, row) = (format!("<si><t>{long}</t></si>"), "<row><c/><c><v>1</v></c></row>");
    let shared = record(0xFC, &[1, 0, 1, 0, 8_000], format!("\0{long}").as_bytes());
    let far = "<Row><Cell ss:Index='200'><Data>1</Data></Cell></Row>";
    let format = |code| format!("<numFmts><numFmt numFmtId='170' formatCode='{code}'/></numFmts>");
    let files = |n: usize| {
        [
            ("cells", xlsx(1, &row.repeat(60 * n), "", "")),
            ("sheets", xlsx(n, "", "", "")),
            ("unpacking", xlsx(2, &" ".repeat(3_000 * n), "", "")),
            ("shared texts", xlsx(1, "", &"<si/>".repeat(100 * n), "")),
            ("repetition", xlsx(1, &"<c t='s'><v>0</v></c>".repeat(n), &text, "")),
            ("styles", xlsx(1, "", "", &format!("<cellXfs>{}</cellXfs>", "<xf/>".repeat(100 * n)))),
            ("formats", xlsx(1, "", "", &format("0;0;0;".repeat(n)))),
            ("ranges", xlsx(1, &(row.repeat(n) + "<mergeCell ref='C1:GZ999'/>"), "", "")),
            ("xls repetition", xls(0x600, &shared, &record(0xFD, &[0; 5], &[]).repeat(n))),
            ("gaps", xml_2003(&format!("<Worksheet>{}</Worksheet>", far.repeat(n)))),
            ("spans", format!("<table>{}</table>", "<tr><td colspan=9999>".repeat(n)).into()),
            (
                "spanned text",
                format!("<table><td rowspan=999>{long}{}</table>", "<tr><td>1".repeat(n)).into(),
            ),
        ]
    };
    for ((name, small), (_, large)) in files(1).into_iter().zip(files(200)) {
        assert_eq!(load_within_one_mib(&small), Ok(()), "{name}");
        assert!(load_within_one_mib(&large).expect_err(name).contains("the limit of"), "{name}");
    }
}

#[test]
fn an_empty_cell_costs_nothing_but_a_distant_value_pays_for_its_row() {
    let cost = |sheet| {
        let budget = Budget::default();
        load(&xlsx(1, sheet, "", ""), &budget).expect("a workbook");
        budget.content.get()
    };
    assert_eq!(cost("<c r='XFD3' s='0'/>"), cost(""));
    assert_eq!(cost("<c r='XFD3'><v>1</v></c>"), cost("") + 16_384 * CELL_COST + 1);
    assert!(size_of::<Cell>() <= CELL_COST);
}

#[test]
fn reading_stops_within_a_text_that_is_too_long() {
    let text = "a".repeat(6 << 20);
    for file in [xlsx(1, &text, "", ""), format!("<table><td>{text}</table>").into()] {
        let budget = Budget::default();
        let fault = load(&file, &budget).expect_err("too long");
        assert!(fault.to_string().contains("limit of 4 MiB"), "{fault}");
        assert!(budget.unpacked.get() < 5 << 20);
    }
}

proptest! {
    #[test]
    fn damaged_files_never_cause_a_panic(changes in any::<[(usize, u8); 4]>()) {
        for mut file in [MARKED_XLS.to_vec(), MARKED_HTML.into(), xml_2003(MARKED_XML)] {
            for (place, byte) in changes {
                let place = place % file.len();
                file[place] = byte;
            }
            _ = crate::first_rows(&file);
        }
    }
}
