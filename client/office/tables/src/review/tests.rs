//! Every part of a file is applied, is harmless, or stops the import.

use rust_xlsxwriter::{Format, Shape, Workbook, Worksheet};
use time::macros::date;

use crate::{Column, Concern, Fault, Holds, Note, Options, Problem, Row, Table, read_with};

const COLUMNS: &[Column] = &[
    Column::needed("code", &["代码"], Holds::Code),
    Column::needed("tonnes", &["配额量"], Holds::Tonnes),
    Column::optional("capacity", &["装机容量"], Holds::Figure(&["MW", "吨"])).or_absent(),
    Column::optional("output", &["发电量", "产量"], Holds::Figure(&["MWh", "吨"])).or_absent(),
    Column::optional("carbon", &["元素碳含量"], Holds::Figure(&["tC/t"])).or_absent(),
    Column::optional("moisture", &["水分", "水分值"], Holds::Figure(&["%"])).or_absent(),
    Column::optional("final", &["核定配额量"], Holds::Tonnes).or_absent(),
    Column::optional("cash", &["资金"], Holds::Yuan).or_absent(),
    Column::optional("price", &["单价"], Holds::Yuan).or_absent(),
    Column::optional("exemption", &["豁免原因"], Holds::Name).or_absent(),
    Column::optional("kind", &["类别"], Holds::Word(&[("a", &["甲"]), ("b", &["乙"])])).or_absent(),
];
const OPTIONS: Options = Options {
    confirmed: false,
    year: Some(2025),
    day: Some(date!(2025 - 03 - 05)),
    is_chinese: true,
    skips_unknown_columns: false,
};
const PLAIN: &str = "代码,配额量\nA1,120\n";

fn values(row: &Row<'_>) -> Result<String, Fault> {
    if !["", "a", "b"].contains(&row.text("kind")) {
        return Err(row.refuse_word("kind"));
    }
    let cells = COLUMNS[1..].iter().map(|column| row.stated(column.name));
    Ok(cells.filter(|cell| !cell.is_empty()).collect::<Vec<_>>().join(" "))
}

fn table(file: impl AsRef<[u8]>) -> Result<Table<String>, Fault> {
    read_with(file.as_ref(), COLUMNS, OPTIONS, values)
}

/// Returns the values of all rows, the first doubt, or the problem.
fn outcome(file: impl AsRef<[u8]>) -> String {
    match table(file).map_err(|fault| fault.problem) {
        Ok(table) => table.rows.join("; "),
        Err(Problem::Unconfirmed(doubts)) => format!("doubt {:?}", doubts[0].concern),
        Err(problem) => format!("{problem:?}"),
    }
}

#[track_caller]
fn check<F: AsRef<str>>(cases: impl IntoIterator<Item = (F, &'static str)>) {
    let wrong = cases.into_iter().filter_map(|(file, expected)| {
        let (file, found) = (file.as_ref(), outcome(file.as_ref()));
        (found != expected).then(|| format!("{file:?}: {found}, not {expected}"))
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[track_caller]
fn check_titles(expected: &'static str, titles: &str) {
    check(titles.split('|').map(|title| (format!("{title}\n{PLAIN}"), expected)));
}

#[test]
fn a_unit_is_converted_wherever_it_stands() {
    let units = ["万吨", "万吨CO2", "万tCO₂", "10⁴t", "×10^4 tCO2e", "万吨二氧化碳当量", "萬噸"];
    let places = [
        "单位：@\n代码,配额量\nA1,120.005\n",
        "2025年度配额分配表（@）\n代码,配额量\nA1,120.005\n",
        "代码,配额量（@）\nA1,120.005\n",
        "代码;2025年度配额量/@\nA1;120.0050\n",
        "代码,配额量\n,@\nA1,120.005\n",
        "代码,配额量,单位\nA1,120.005,@\n",
        "代码,配额量,\nA1,120.005,@\n",
        "代码,配额量\nA1,120.005 @\n",
        "代码,配额量\nA1,120.005\n注：数量按@填写\n制表人：甲\n",
        "单位：@\n代码,配额量（@）,单位\nA1,120.005,@\n单位：@\n",
    ];
    check(places.iter().flat_map(|file| units.map(|unit| (file.replace('@', unit), "1200050"))));
    check_titles(
        "1200000",
        "单位：万|单位：元、万吨|Unit: 10,000 t|以万吨计|名录（万吨）|万吨|\"甲\" 乙 (单位：万吨)",
    );
    check_titles(
        "120000",
        "单位为千吨|重点排放单位名录（千吨）|Unit: kt|(in thousands)|Amounts in thousand tonnes",
    );
    check_titles("0.12", "单位：千克|单位：公斤");
}

#[test]
fn each_unit_goes_to_the_columns_of_its_dimension() {
    check([
        ("单位：万千瓦\n代码,配额量,装机容量\nA1,5,66\n", "5 660"),
        ("单位：万吨、万kWh\n代码,配额量,发电量\nA1,5,7\n", "50000 70"),
        (
            "（单位：人民币 万元）\n代码,配额量,资金,单价（元/吨）\nA1,5,0.012345,60\n",
            "5 123.45 60",
        ),
        ("代码,配额量,水分值（单位：%）\nA1,5,8\n", "5 8"),
        ("RMB'000\n代码,配额量,资金\nA1,5,2\n", "5 2000"),
        ("Amounts in RMB million\n代码,配额量,资金\nA1,5,2\n", "5 2000000"),
        ("代码,配额量,单位\nA1,5,万吨\nA2,5,吨\nA3,5,\n", "50000; 5; 5"),
        ("代码,配额量,元素碳含量（%）,水分\nA1,5,55,8.5%\n", "5 0.55 8.5"),
    ]);
    let notes = table("代码,配额量（万吨）\nA1,1.5\nA2,2\n").expect("a table").notes;
    let expected = "column 配额量（万吨） was converted from 万吨 to 吨, and its total is 35000";
    assert_eq!(notes[0].to_string(), expected);
}

#[test]
fn a_unit_is_never_guessed() {
    check_titles(
        "doubt Unit",
        "单位：104t|单位：万吨标煤|单位：MT|产值（万吨）|已由万吨换算|请勿以万吨填写|Unit: short tons",
    );
    check([
        ("单位：万吨\n代码,配额量（吨）\nA1,5\n", "Unit"),
        ("单位：万吨\n代码,配额量\nA1,5\n单位：吨\n", "Unit"),
        ("单位：万元\n代码,配额量,单价\nA1,5,60\n", "Unit"),
        ("单位：万吨\n代码,配额量,output\nA1,5,60\n", "Unit"),
        ("代码,配额量\nA1,5\n单位：万吨\nA2,5\n", "Unit"),
        ("代码,配额量,备注\nA1,5,万吨\n", "doubt Column"),
    ]);
    assert_eq!(outcome(format!("{PLAIN}{}单位：万吨\n", "A2,5\n".repeat(50_000))), "Unit");
}

#[test]
fn ordinary_titles_signatures_and_columns_need_no_confirmation() {
    check_titles(
        "120",
        "单位：吨|单位：元/吨|填报单位：示例万元科技有限公司|百万吨级项目持仓表|Mt. Emei Power|Unit 10",
    );
    check_titles(
        "120",
        "单位：克拉玛依电厂|年排放2.6万吨以上企业|附件2 (g)|鄂环发〔2026〕3号|填报日期：2026年1月5日",
    );
    check_titles(
        "120",
        "2024、2025年度配额|2026年3月|依据《2023年度方案》|2025年3月5日成交记录|总额：5000元|单位：万华",
    );
    check([
        ("序号,代码,配额量,年度\n1,A1,5,2025\n合计,,5,\n第1页，共1页\n", "5"),
        ("代码,配额量,装机容量\nA1,5,660\n注：共5吨\n注：涂改无效\n", "5 660"),
        ("附表（十）\nUnit: 10\n代码,配额量\nA1,5\n制表人：,万\n", "5"),
        ("期初,¥1000\n代码,配额量,资金\nA1,5,7\n", "5 7"),
        ("代码,配额量,发电量\nA1,5,7\n代码,配额量,发电量\n", "5 7"),
    ]);
}

#[test]
fn an_unknown_column_with_a_value_stops_the_import_until_it_is_declared_harmless() {
    for (heading, cell) in [
        ("联系人", "张伟"),
        ("结算货币", "SGD"),
        ("系数", "0.5"),
        ("是否发放", "否"),
        ("备注", "这家先放一放"),
        ("单位", "标煤"),
        ("序号", "3a"),
        ("装机容量(旧)x", "#N/A"),
    ] {
        let file = |ending, cell| {
            format!("代码,配额量,装机容量,{heading}{ending}\nA1,5,,\nA2,6,,{cell}\n")
        };
        check([(file("", cell), "doubt Column"), (file("", "/"), "5; 6")]);
        check([" (info)", "（参阅）", "(参阅)"].map(|ending| (file(ending, cell), "5; 6")));
    }
    check([
        ("代码,配额量,\nA1,5,4\n", "doubt Column"),
        ("代码,配额量,装机容量（参阅）\nA1,5,4\n", "5"),
    ]);
    let formula = workbook(&[&["代码", "配额量", "系数"], &["A1", "5"]], |sheet| {
        sheet.write_formula(1, 2, "=1/2").expect("a cell");
    });
    assert_eq!(outcome(formula), "doubt Column");
}

#[test]
fn standard_phrases_and_descriptions_need_no_confirmation() {
    let footers = [
        "如有错误，请联系我处",
        "本表未盖章无效，不再另行通知",
        "以上数据仅供参考",
        "不足1吨的部分向下取整",
        "按2024年度排放量的70%预分配",
        "豁免原因可以留空",
        "配额量为2024年度经核查排放量的70%",
        "代码应为18位，配额量应为整数",
        "黄色单元格必填",
        "意见分为同意和不同意",
    ];
    check(footers.map(|text| (format!("{PLAIN}注：{text}\n"), "120")));
    check_titles("120", "报送日期：2025年3月6日|编号：2026-001|2000MW电厂|装机单位：万千瓦");
    check_titles("doubt Period", "省厅发布2024年度配额|按2024年度数据填报");
    check([("代码,配额量\nA1,5\n注：甲厂暂缓，不再另行通知\n", "doubt Remark")]);
}

#[test]
fn the_unit_of_an_unused_column_converts_nothing() {
    check([
        ("代码,配额量,里程（参阅）,单位（参阅）\nA1,5,3,km\n", "5"),
        ("代码,配额量,耗煤量（参阅）,单位\nA1,5,3,万吨\n", "doubt Column"),
    ]);
}

#[test]
fn a_text_that_could_change_a_row_or_the_period_is_a_doubt() {
    check_titles(
        "doubt Period",
        "2024年度配额|Allocation 2024|2024年1月排放数据|2025年3月4日成交记录",
    );
    check_titles("doubt Remark", "配额表（征求意见稿）|DRAFT");
    check([
        ("代码,配额量,年度\nA1,5,2024\n", "doubt Period"),
        ("代码,配额量\nA1,5\n注：第2行见附页\n", "doubt Remark"),
        ("代码,配额量\nA1,5\n注：第一家暂缓发放\n", "doubt Remark"),
    ]);
    let footers = ["标黄企业见附页", "甲厂另行处理"];
    check(footers.map(|text| (format!("{PLAIN}注：{text}\n"), "doubt Remark")));
}

#[test]
fn a_year_in_chinese_numerals_is_a_period() {
    check_titles("doubt Period", "二〇二四年度配额|二零二四年配额表");
    check_titles("120", "二〇二五年度第二批配额|二〇二六年三月|二〇二六年十二月二十一日");
}

#[test]
fn this_years_date_or_document_number_does_not_excuse_last_years_title() {
    check_titles(
        "doubt Period",
        "2024年度配额表（2025年4月）|环发〔2025〕12号附件 2024年度配额表|2024年度配额表,2025年4月",
    );
    check_titles("doubt Period", "24年预分配|湖北省24年度配额");
    check_titles("120", "2025年度配额表（2025年4月）|2024-2025年度配额|25年预分配|投产30年企业");
}

#[test]
fn a_measured_value_outside_its_column_is_a_doubt() {
    check_titles("doubt Remark", "收到基元素碳含量：,0.55|全水分 8%|低位发热量5500大卡");
    check([(format!("{PLAIN}注：本月燃煤收到基元素碳含量实测值为0.55 tC/t。\n"), "doubt Remark")]);
    let footers = ["含碳量每月检测1次", "未测含碳量的取缺省值0.03085", "发热量见GB/T 32151.1"];
    check(footers.map(|text| (format!("{PLAIN}注：{text}\n"), "120")));
}

/// Returns a workbook with these rows, after `edit` has changed its sheet.
fn workbook(rows: &[&[&str]], edit: impl FnOnce(&mut Worksheet)) -> Vec<u8> {
    let mut book = Workbook::new();
    let sheet = book.add_worksheet();
    for (line, row) in (0..).zip(rows) {
        sheet.write_row(line, 0, row.iter().copied()).expect("a row");
    }
    edit(sheet);
    book.save_to_buffer().expect("a workbook")
}

#[test]
fn a_ditto_is_refused_and_a_placeholder_grants_nothing() {
    let file = |reason| format!("代码,配额量,豁免原因\nA1,5,不涉及\nA2,6,{reason}\n");
    for ditto in ["同上", "（同前）", "〃", "Ditto"] {
        let message = table(file(ditto)).expect_err(ditto).in_full();
        assert!(message.contains("write the value itself"), "{message}");
    }
    check([(file("待定"), "5; 6"), (file("未填写"), "5; 6"), (file("新建"), "5; 6 新建")]);
}

#[test]
fn a_refusal_never_advises_a_change_that_imports_wrong_figures() {
    let merge = |sheet: &mut Worksheet| {
        sheet.merge_range(2, 0, 2, 1, "以下企业不纳入", &Format::new()).expect("a range");
    };
    let merged = workbook(&[&["代码", "配额量"], &["A1", "5"], &[], &["A2", "6"]], merge);
    for (file, expected) in [
        ("代码,配额量（2024年度）\nA1,5\n".into(), "a heading names another year"),
        ("代码,配额量,\n,上年,本年\nA1,5,6\n".into(), "this heading spans several columns"),
        (merged, "line 3: this row has a text instead of values: \"以下企业不纳入\""),
    ] {
        let message = table(file).expect_err(expected).in_full();
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn a_total_may_count_its_firms() {
    check([("名称（参阅）,代码,配额量\n甲,A1,5\n乙,A2,6\n合计,2家,11\n", "5; 6")]);
}

#[test]
fn column_numbers_sections_and_notices_are_not_rows() {
    check([
        ("代码,配额量\n甲,1\nA1,5\n", "5"),
        ("代码,配额量\n一、武汉市,\nA1,5\n（二）水泥行业,\nA2,6\n", "5; 6"),
        ("代码,配额量\nA1,5\n重要提示：请妥善保管\n", "5"),
    ]);
    assert!(table(format!("{PLAIN}二、收回,\nA2,6\n")).is_err());
    let notes = table("代码,\"配额量\n（万吨）\"\nA1,1\n").expect("a table").notes;
    assert!(notes[0].to_string().starts_with("column 配额量（万吨） was"));
}

#[test]
fn confirming_a_column_lists_its_different_values() {
    let file = "代码,配额量,状态\nA1,5,正常\nA3,7,正常\nA2,6,先放一放\n".as_bytes();
    let message = table(file).expect_err("a doubt").in_full();
    assert!(message.starts_with("line 2, column 状态: this column is not read"), "{message}");
    let table = read_with(file, COLUMNS, Options { confirmed: true, ..OPTIONS }, values);
    let table = table.expect("a table");
    assert_eq!(table.rows, ["5", "7", "6"]);
    let [_, Note::Confirmed(column)] = &table.notes[..] else { panic!("{:?}", table.notes) };
    assert_eq!(column.concern, Concern::Column);
    assert_eq!(column.place.found.as_deref(), Some("正常 | 先放一放"));
    let rows: String = (1..=9).map(|it| format!("A{it},5,{it}\n")).collect();
    let message = self::table(format!("代码,配额量,系数\n{rows}")).expect_err("a doubt").in_full();
    assert!(message.contains("1 | 2 | 3 | 4 | 5 | 6 | …"), "{message}");
}

#[test]
fn totals_are_checked_against_their_rows() {
    let cases = [
        ("A1,1\nA2,2\n小计,3\nA3,4\nA4,5\n武汉市小计,9\n合 计,12\n", "1; 2; 4; 5"),
        ("合计,3\nA1,1\nA2,2\n", "1; 2"),
        ("A1,7\nA2,1\nA2,2\n小计,3\n", "7; 1; 2"),
        ("A1,0.1\nA2,0.2\n合计,0.3\n单位：万吨\n", "1000; 2000"),
        ("A1,1\nA2,2\n合计,2\n", "WrongTotal { sum: \"3\" }"),
        ("A1,1\nA2,2\n合计,0\n", "WrongTotal { sum: \"3\" }"),
        ("A1,1\nA2,2\n合计（万吨）,3\n", "doubt Unit"),
    ];
    check(cases.map(|(rows, expected)| (format!("代码,配额量\n{rows}"), expected)));
    check([("代码,配额量,单价,类别\nA1,1,60,甲\nA1,1,70,乙\nA1,2,65,小计\n", "1 60 a; 1 70 b")]);
}

#[test]
fn a_header_of_two_rows_gives_its_total_column() {
    check([
        ("代码,配额量（万吨）,,\n,发电,供热,合计\nA1,1,2,3\n", "30000"),
        ("代码,配额量,,\n代码,合计,发电,供热\nA1,3,1,2\n", "3"),
        ("代码,核定结果（万吨）,\n,其他（参阅）,配额量\nA1,1,2\n", "20000"),
        ("序号,基本信息,配额量（万吨）\n,代码,\n1,A1,2\n", "20000"),
        ("代码,2024年度,\n,其他（参阅）,配额量\nA1,1,2\n", "doubt Period"),
        ("代码,配额量,生产数据,\n,,发电量（万kWh）,水分\nA1,1,2,3\n", "1 20 3"),
        ("代码,配额量,,\n,发电,供热,两项合计\nA1,1,2,3\n", "Total"),
    ]);
}

#[test]
fn a_word_for_none_grants_nothing() {
    let file = |word| format!("代码,配额量,水分,豁免原因\nA1,5,/,{word}\n");
    let words = "无|不涉及|/|——|N/A|无。|否|0|×|本机组不涉及豁免|无（正常运行）|正常核定|按基准法分配|not exempt|NaN|\\N|?";
    check(words.split('|').map(|word| (file(word), "5")));
    check([(file("无烟煤机组"), "5 无烟煤机组"), (file("#N/A"), "NotComputed")]);
}

#[test]
fn all_bad_cells_are_reported_with_the_users_words() {
    let fault = table("代码,配额量,类别\n,1e3,\nA2,5,\nA3,5,丙\n").expect_err("bad cells");
    let places: Vec<_> = fault.all().iter().map(|of| (of.place.line, &*of.place.heading)).collect();
    assert_eq!(places, [(Some(2), "代码"), (Some(2), "配额量"), (Some(4), "类别")]);
    assert_eq!(fault.all()[2].remedy(), "write one of these values: 甲, 乙");
    let many = table(format!("{PLAIN}{}", "A2,\n".repeat(99))).expect_err("empty cells");
    assert_eq!(many.all().len(), 50);
    assert!(table("代码\n").expect_err("no amounts").to_string().contains("配额量（吨）"));
}

#[test]
fn per_cent_cells_and_visible_marks_are_accounted_for() {
    let read = |change: &dyn Fn(&mut Worksheet)| {
        let (mut book, per_cent) = (Workbook::new(), Format::new().set_num_format("0.0%"));
        let sheet = book.add_worksheet();
        sheet.write_row(0, 0, ["代码", "配额量", "元素碳含量（%）", "水分"]).expect("a row");
        sheet.write_row(1, 0, ["A1", "5"]).expect("a row");
        sheet.write_row_with_format(1, 2, [0.55, 0.085], &per_cent).expect("a row");
        change(sheet);
        outcome(book.save_to_buffer().expect("a workbook"))
    };
    for (text, expected) in
        [("已核对", "5 0.55 8.5"), ("user1:\n已核对", "5 0.55 8.5"), ("6?", "doubt Remark")]
    {
        let note = rust_xlsxwriter::Note::new(text).add_author_prefix(false);
        assert_eq!(read(&|sheet| _ = sheet.insert_note(1, 1, &note).expect("a note")), expected);
    }
    let (struck, text) =
        (Format::new().set_font_strikethrough(), Shape::textbox().set_text("单位：万吨"));
    assert_eq!(
        read(&|sheet| _ = sheet.write_with_format(1, 0, "A1", &struck).expect("a cell")),
        "doubt Struck"
    );
    assert_eq!(read(&|sheet| _ = sheet.insert_shape(4, 0, &text).expect("a box")), "doubt Unit");
}

#[test]
fn a_workbooks_remarks_are_classified_only_up_to_a_limit() {
    let long = format!("注：{}", "文".repeat(32_000));
    let remarks = ["注：首"].into_iter().chain([&*long; 350]).chain(["注：末"]);
    let file = workbook(&[&["代码", "配额量"], &["A1", "5"]], |sheet| {
        sheet.write_column(2, 0, remarks).expect("a column");
    });
    let table = read_with(&*file, COLUMNS, Options { confirmed: true, ..OPTIONS }, values);
    // The 350 long remarks and the last remark are doubts, and all 352 remarks are noted. Of each
    // kind, 50 are listed.
    assert_eq!(table.expect("a table").notes.last(), Some(&Note::Omitted { count: 301 + 302 }));
}
