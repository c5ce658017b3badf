//! Lays out a known table as an office would, without changing its meaning.

use registry_core::random::Random;
use time::{Date, Month};

use super::known::{Field, KnownTable, YEAR};
use super::sheet::{Cell, Sheet};
use super::{chance, pick};

/// Columns that the office has declared harmless, each with the texts of its cells.
const EXTRAS: [(&str, &[&str]); 4] = [
    ("所在地市（参阅）", &["武汉市", "宜昌市", "黄石市"]),
    ("联系人（参阅）", &["张伟", "万芳", "李元"]),
    ("联系电话（参阅）", &["027-87654321", "13800000000"]),
    ("录入时间（参阅）", &["2026-01-12", "2026/2/3"]),
];
const SUBTITLES: [&str; 4] = [
    "填报单位（盖章）：湖北省生态环境厅",
    "填报日期：2026年3月5日",
    "鄂环函〔2026〕18号",
    "联系人：王敏    电话：027-87654321",
];
const FOOTERS: [&str; 7] = [
    "制表人：张伟    审核人：李娜    日期：2026年3月5日",
    "单位负责人（签字）：",
    "注：本表一式两份，加盖公章后报送。",
    "数据来源：全国碳市场管理平台",
    "（以下空白）",
    "第1页，共1页",
    "说明：1.统一社会信用代码为18位；2.请于3月31日前反馈。",
];

#[derive(Clone, Copy, PartialEq)]
enum UnitPlace {
    Nowhere,
    /// In each heading, between these texts.
    Heading(&'static str, &'static str),
    /// In a row of its own below the headings.
    Row,
    Title,
    AboveHeader,
    Footer,
}

struct Style {
    unit_place: UnitPlace,
    /// The known unit that a title or a footer replaces. Other units stay in their headings.
    main_unit: &'static str,
    is_scaled: bool,
    tonne: &'static str,
    has_separators: bool,
    has_numbers_as_text: bool,
    has_per_cent_cells: bool,
    date_form: usize,
    no_text: &'static str,
    no_number: &'static str,
}

impl Style {
    fn choose(table: &KnownTable, random: &mut Random) -> Self {
        let main = table.fields().into_iter().find(|field| field.is_additive());
        let unit_place = match random.below(if main.is_some() { 20 } else { 14 }) {
            0..=2 => UnitPlace::Nowhere,
            3..=7 => UnitPlace::Heading("（", "）"),
            8..=9 => UnitPlace::Heading("\n(", ")"),
            10 => UnitPlace::Heading("/", ""),
            11 => UnitPlace::Heading("（单位：", "）"),
            12..=13 => UnitPlace::Row,
            14 => UnitPlace::Title,
            15 => UnitPlace::Footer,
            _ => UnitPlace::AboveHeader,
        };
        // Banks state amounts to the fen.
        let may_scale = unit_place != UnitPlace::Nowhere && !table.is_statement();
        Self {
            unit_place,
            main_unit: main.map_or("none", |field| field.unit),
            is_scaled: may_scale && chance(random, 35),
            tonne: pick(random, &["吨", "吨", "吨", "tCO2", "tCO₂e", "吨CO2", "吨二氧化碳当量"]),
            has_separators: chance(random, 30),
            has_numbers_as_text: chance(random, 15),
            has_per_cent_cells: chance(random, 40),
            date_form: random.below(4),
            no_text: pick(random, &["", "", "", "无", "/", "—", "不涉及", "不适用", "N/A"]),
            no_number: pick(random, &["", "", "", "", "/", "-", "—", "无"]),
        }
    }

    /// Returns the unit as it is written, and its size in known units as a power of ten.
    fn unit(&self, known: &str) -> (String, i32) {
        let (text, power) = match (known, self.is_scaled) {
            ("" | "id" | "date" | "month" | "row", _) => ("", 0),
            ("%" | "tC/t", _) if self.has_per_cent_cells => ("", 0),
            ("吨", true) => return (format!("万{}", self.tonne), 4),
            ("吨", false) => (self.tonne, 0),
            ("元", true) => ("万元", 4),
            ("克", true) => ("千克", 3),
            ("MW", true) => ("万千瓦", 1),
            ("MWh", true) => ("万千瓦时", 1),
            ("GJ", true) => ("万GJ", 4),
            ("tC/t", true) => ("%", -2),
            _ => (known, 0),
        };
        (text.to_owned(), power)
    }

    fn heading(&self, field: Field, random: &mut Random) -> Cell {
        let name = pick(random, &field.headings.split('|').collect::<Vec<_>>());
        let (unit, _) = self.unit(field.unit);
        Cell::text(match self.unit_place {
            UnitPlace::Nowhere | UnitPlace::Row => name.to_owned(),
            _ if unit.is_empty() => name.to_owned(),
            UnitPlace::Heading(open, close) => format!("{name}{open}{unit}{close}"),
            _ if field.unit == self.main_unit => name.to_owned(),
            _ => format!("{name}（{unit}）"),
        })
    }

    fn cell(&self, field: Field, value: &str) -> Cell {
        let cell = match field.unit {
            "" if value.is_empty() => Cell::text(self.no_text),
            _ if value.is_empty() => Cell::text(self.no_number),
            "" => Cell::text(value),
            "id" => Cell::number(value),
            "date" | "month" => date(value, self.date_form),
            unit => self.amount(unit, value.parse().expect("an amount")),
        };
        if self.has_numbers_as_text { Cell::text(cell.text) } else { cell }
    }

    fn amount(&self, unit: &str, value: f64) -> Cell {
        if self.has_per_cent_cells && ["%", "tC/t"].contains(&unit) {
            let share = if unit == "%" { value / 100.0 } else { value };
            let text = format!("{:.2}%", share * 100.0);
            return Cell { number: Some(share), format: 2, ..Cell::text(text) };
        }
        // No known value has more than six decimals in any unit.
        let text = format!("{:.6}", value / 10_f64.powi(self.unit(unit).1));
        let mut cell = Cell::number(text.trim_end_matches('0').trim_end_matches('.'));
        if self.has_separators {
            cell.format = 1;
            let mut end = cell.text.find('.').unwrap_or(cell.text.len());
            while end > 3 + usize::from(value < 0.0) {
                end -= 3;
                cell.text.insert(end, ',');
            }
        }
        cell
    }
}

/// Writes a month, a date, or a date with a time in one of four forms.
fn date(value: &str, form: usize) -> Cell {
    let parts = value.split(['-', ' ', ':']).map(|part| part.parse().expect("a date"));
    let (parts, time) = (parts.collect::<Vec<i32>>(), value.get(10..).unwrap_or_default());
    match (&parts[..], form) {
        ([_, month], 1) => Cell::text(format!("{month}月")),
        ([year, month], 2) => Cell::text(format!("{year}年{month}月")),
        ([year, month, day, ..], 1) => Cell::text(format!("{year}年{month}月{day}日{time}")),
        ([year, month, day, ..], 2) => Cell::text(format!("{year}.{month}.{day}{time}")),
        ([year, month, day, clock @ ..], 3) => {
            /// The Julian day from which spreadsheets count.
            const EPOCH: i32 = 2_415_019;
            let text = format!("{year}/{month}/{day}{time}");
            let month = Month::try_from(*month as u8).expect("a month");
            let day = Date::from_calendar_date(*year, month, *day as u8).expect("a day");
            let seconds = clock.iter().fold(0, |sum, part| sum * 60 + part);
            let number = f64::from(day.to_julian_day() - EPOCH) + f64::from(seconds) / 86_400.0;
            let format = if clock.is_empty() { 3 } else { 4 };
            Cell { number: Some(number), format, ..Cell::text(text) }
        }
        _ => Cell::text(value),
    }
}

pub(super) fn lay_out(table: &KnownTable, random: &mut Random) -> Sheet {
    let style = Style::choose(table, random);
    let (fields, rows) = arrange_columns(table, random);
    let mut sheet = Sheet {
        name: pick(random, &["Sheet1", "附表1", "汇总", table.title]),
        columns: fields.iter().map(|field| (field.name, 0)).collect(),
        ..Sheet::default()
    };
    add_titles(&mut sheet, table, &style, random);
    add_header(&mut sheet, &fields, &style, random);
    add_body(&mut sheet, &fields, &rows, &style, random);
    if chance(random, 30) {
        sheet.rows.push(Vec::new());
    }
    if style.unit_place == UnitPlace::Footer {
        sheet.push_banner(format!("注：表中数据单位为{}。", style.unit(style.main_unit).0));
    }
    for footer in FOOTERS.into_iter().filter(|_| chance(random, 12)) {
        sheet.push_banner(footer);
    }
    sheet
}

/// Reorders the columns, and adds serial numbers and the office's own columns.
fn arrange_columns(
    table: &KnownTable,
    random: &mut Random,
) -> (Vec<Field>, Vec<Vec<&'static str>>) {
    let (mut fields, mut rows) = (table.fields(), table.rows());
    if !fields[1].is_amount() && chance(random, 40) {
        fields.swap(0, 1);
        rows.iter_mut().for_each(|row| row.swap(0, 1));
    }
    for (name, texts) in EXTRAS {
        // Only a layout can declare a column of a statement harmless.
        if chance(random, 25) && !table.is_statement() {
            let place = pick(random, &[2, fields.len(), fields.len()]);
            fields.insert(place, Field { name, headings: name, unit: "" });
            rows.iter_mut().for_each(|row| row.insert(place, pick(random, texts)));
        }
    }
    if chance(random, 60) {
        fields.insert(0, Field { name: "序号", headings: "序号", unit: "id" });
        rows.iter_mut().zip(["1", "2", "3", "4"]).for_each(|(row, number)| row.insert(0, number));
    }
    (fields, rows)
}

fn add_titles(sheet: &mut Sheet, table: &KnownTable, style: &Style, random: &mut Random) {
    let (unit, _) = style.unit(style.main_unit);
    if chance(random, 25) {
        sheet.rows.push(vec![Cell::text("附件2")]);
    }
    let title = format!("湖北省{YEAR}{}{}", pick(random, &["年度", "年"]), table.title);
    if style.unit_place == UnitPlace::Title {
        sheet.push_banner(format!("{title}（{}{unit}）", pick(random, &["", "单位："])));
    } else if chance(random, 70) {
        sheet.push_banner(title);
    }
    let mut line = vec![Cell::default(); sheet.columns.len()];
    if chance(random, 35) {
        line[0] = Cell::text(pick(random, &SUBTITLES));
    }
    if style.unit_place == UnitPlace::AboveHeader {
        let label = pick(random, &["单位：", "单位:", "计量单位："]);
        line[sheet.columns.len() - 1] = Cell::text(format!("{label}{unit}"));
    }
    if line.iter().any(|cell| !cell.text.is_empty()) || chance(random, 15) {
        sheet.rows.push(line);
    }
}

fn add_header(sheet: &mut Sheet, fields: &[Field], style: &Style, random: &mut Random) {
    sheet.header = sheet.rows.len();
    sheet.columns.iter_mut().for_each(|column| column.1 = sheet.header);
    let mut upper: Vec<_> = fields.iter().map(|field| style.heading(*field, random)).collect();
    let mut lower = vec![Cell::default(); fields.len()];
    if style.unit_place == UnitPlace::Row {
        lower = fields.iter().map(|field| Cell::text(style.unit(field.unit).0)).collect();
    } else if chance(random, 25) {
        let first = fields.iter().position(|field| field.is_amount()).expect("an amount");
        let (first, count, caption) =
            match fields[first..].iter().take_while(|it| it.is_amount()).count() {
                1 => (usize::from(fields[0].name == "序号"), 2, "基本信息"),
                count => (first, count, "本期数据"),
            };
        for place in first..first + count {
            lower[place] = std::mem::take(&mut upper[place]);
            sheet.columns[place].1 += 1;
        }
        upper[first] = Cell { span: (0, count - 1), ..Cell::text(caption) };
    }
    if lower.iter().all(|cell| cell.text.is_empty()) {
        sheet.rows.push(upper);
        return;
    }
    for (above, below) in upper.iter_mut().zip(&lower) {
        above.span.0 = usize::from(below.text.is_empty());
    }
    sheet.rows.extend([upper, lower]);
}

fn add_body(
    sheet: &mut Sheet,
    fields: &[Field],
    rows: &[Vec<&str>],
    style: &Style,
    random: &mut Random,
) {
    let total = |label: &str, rows: &[Vec<&str>]| {
        let mut cells = vec![Cell::default(); fields.len()];
        for (place, field) in fields.iter().enumerate().filter(|(_, field)| field.is_additive()) {
            let amounts = rows.iter().filter_map(|row| row[place].parse::<f64>().ok());
            cells[place] = style.amount(field.unit, amounts.fold(0.0, |sum, it| sum + it));
        }
        cells[0] = Cell::text(label);
        cells
    };
    let has_total = fields.iter().any(|field| field.is_additive()) && chance(random, 45);
    let (has_subtotals, is_total_first) = (has_total && chance(random, 35), chance(random, 15));
    let grand_total = total(pick(random, &["合计", "合  计", "总计", "合计：", "全省合计"]), rows);
    if has_total && is_total_first {
        sheet.rows.push(grand_total.clone());
    }
    for group in rows.chunks(2) {
        for row in group {
            sheet.data.push(sheet.rows.len());
            sheet
                .rows
                .push(fields.iter().zip(row).map(|(it, value)| style.cell(*it, value)).collect());
        }
        if has_subtotals {
            sheet.rows.push(total("小计", group));
        }
    }
    if has_total && !is_total_first {
        sheet.rows.push(grand_total);
    }
}
