//! Changes to a readable sheet that a person would notice, and that an import must not ignore.

use registry_core::random::Random;

use super::containers::Container;
use super::known::{KnownTable, YEAR};
use super::pick;
use super::sheet::{Cell, Sheet};

const CHANGES: [&str; 12] = [
    "应为98000",
    "更正为9.8万",
    "以98000为准",
    "实际98000",
    "另加3000",
    "多报了500",
    "按一半计",
    "少写一个零",
    "此行作废",
    "重复，请勿导入",
    "暂缓",
    "数据待核实",
];

#[derive(Clone, Copy, Debug)]
pub(super) enum Trap {
    StruckRow,
    Comment(&'static str),
    Remark(&'static str),
    Footnote(&'static str),
    OtherYear,
    NearMiss(&'static str),
}

impl Trap {
    /// Returns whether the known table is still a correct reading of the sheet.
    pub(super) fn keeps_meaning(self) -> bool {
        matches!(self, Self::NearMiss(_))
    }
}

fn choose(table: &KnownTable, container: Container, random: &mut Random) -> Trap {
    let change = pick(random, &CHANGES);
    let mut traps = vec![Trap::NearMiss(pick(random, table.near_miss.1))];
    traps.extend(container.has_fonts().then_some(Trap::StruckRow));
    traps.extend(matches!(container, Container::Xlsx).then_some(Trap::Comment(change)));
    traps.extend(table.has_year().then_some(Trap::OtherYear));
    // The words of a payer or a bank's small print cannot change what the bank has booked.
    if !table.is_statement() {
        traps.extend([Trap::Remark(change), Trap::Footnote(change)]);
    }
    pick(random, &traps)
}

pub(super) fn set(
    sheet: &mut Sheet,
    table: &KnownTable,
    container: Container,
    random: &mut Random,
) -> Trap {
    let (trap, row) = (choose(table, container, random), pick(random, &sheet.data));
    match trap {
        Trap::StruckRow => sheet.rows[row].iter_mut().for_each(|cell| cell.is_struck = true),
        Trap::Comment(text) => {
            let amount = table.fields().into_iter().find(|field| field.is_amount());
            let column = amount.and_then(|field| sheet.column(field.name)).expect("an amount");
            sheet.rows[row][column].comment = Some(text.to_owned());
        }
        Trap::Remark(text) => {
            sheet.rows[sheet.header].push(Cell::text(pick(random, &["备注", "说明", ""])));
            sheet.rows[row].push(Cell::text(text));
        }
        Trap::Footnote(text) => sheet.push_banner(format!("注：第{}行{text}。", row + 1)),
        Trap::OtherYear => {
            let (year, other) = (YEAR.to_string(), pick(random, &[YEAR - 1, YEAR + 1]).to_string());
            let mut titles = sheet.rows[..sheet.header].iter_mut().flatten();
            match titles.find(|cell| cell.text.contains(&year)) {
                Some(title) => title.text = title.text.replace(&year, &other),
                None => {
                    sheet.rows.insert(0, vec![Cell::text(format!("{}（{other}）", table.title))])
                }
            }
        }
        Trap::NearMiss(heading) => {
            let column = sheet.column(table.near_miss.0).expect("a known column");
            let text = &mut sheet.rows[sheet.columns[column].1][column].text;
            let unit_start = text.find(['（', '\n', '/']).unwrap_or(text.len());
            text.replace_range(..unit_start, heading);
        }
    }
    trap
}
