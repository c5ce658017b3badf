//! Recognises signatures and remarks below a table, such as 制表人：张三 (prepared by Zhang San).

use crate::cells::Record;
use crate::characters::{half_width, is_blank, key, typed};
use crate::column::Holds;
use crate::row::Head;
use crate::units;

/// The labels with which such a line begins, in normalized form.
#[rustfmt::skip]
const LABELS: &[&str] = &[
    "制表", "制表人", "制表单位", "制表日期", "制表时间", "制单", "制单人", "填表人", "填表日期",
    "填报人", "填报单位", "填报日期", "编制", "编制人", "编制单位", "经办", "经办人", "复核",
    "复核人", "审核", "审核人", "审批", "审批人", "批准", "批准人", "负责人", "单位负责人",
    "部门负责人", "财务负责人", "法定代表人", "主管", "会计", "出纳", "联系人", "联系电话", "签字",
    "签名", "签章", "盖章", "公章", "单位", "日期", "打印人", "打印日期", "打印时间", "导出时间",
    "注", "附注", "备注", "说明", "填表说明", "数据来源", "以下空白", "preparedby",
    "checkedby", "reviewedby", "approvedby", "signedby", "signature",
    "date", "note", "notes", "remarks", "source", "unit", "提示", "重要提示", "温馨提示", "声明",
    "注意", "注意事项", "填报说明",
];
/// Words with which a remark begins that has no label.
const OPENINGS: [&str; 5] = ["以上", "本表", "表中", "注1", "※"];
/// Words that may follow a label, as in 负责人（签字）.
const SIGNED: [&str; 5] = ["签字", "签名", "签章", "盖章", "公章"];

/// Returns whether a row is a signature or a remark. Such a row begins with a label, and has no
/// number or code in any of the table's columns. If the previous row was a signature or a remark
/// (`follows_footer`), a single text needs no label, because a remark may have several lines.
pub(crate) fn is_footer(head: &Head, record: &Record, follows_footer: bool) -> bool {
    if has_values(head, record) {
        return false;
    }
    let mut filled = record.cells().filter(|cell| !cell.trim_matches(is_blank).is_empty());
    filled.next().is_some_and(|first| {
        let is_page_number = first.starts_with(['第', '共']) && first.ends_with('页');
        let is_remark = follows_footer
            || is_page_number
            || is_section(first)
            || OPENINGS.iter().any(|word| first.starts_with(word));
        has_label(first) || (is_remark && filled.next().is_none() && !is_in_name(head, record))
    })
}

/// Returns whether a text heads the rows of a region or a sector, as in 一、武汉市. Any other heading
/// could change the meaning of its rows.
fn is_section(text: &str) -> bool {
    let rest = text.trim_start_matches(|c| "(（一二三四五六七八九十".contains(c));
    rest.starts_with(['、', ')', '）'])
        && ["省", "市", "州", "区", "县", "行业"].iter().any(|word| rest.ends_with(word))
}

/// Returns whether a name column, other than the sheet's first column, is filled. The row may then
/// be an incomplete row of the table.
fn is_in_name(head: &Head, record: &Record) -> bool {
    head.columns.iter().zip(&head.header.places).any(|(column, place)| {
        matches!(column.holds, Holds::Name | Holds::Text)
            && *place > 0
            && !record.cell(*place).is_empty()
    })
}

pub(crate) fn has_label(cell: &str) -> bool {
    let label = key(cell.split(|c| half_width(c) == ':').next().unwrap_or_default());
    let bare = SIGNED.iter().find_map(|word| label.strip_suffix(word)).unwrap_or(&label);
    LABELS.contains(&label.as_str()) || LABELS.contains(&bare) || units::is_declaration(cell)
}

pub(crate) fn has_values(head: &Head, record: &Record) -> bool {
    head.columns.iter().zip(&head.header.places).any(|(column, place)| {
        let is_value: fn(&str) -> bool = match column.holds {
            Holds::Code => is_code,
            Holds::Id | Holds::Tonnes | Holds::Grams | Holds::Yuan | Holds::Figure(_) => is_number,
            _ => return false,
        };
        let is_match = |text: &str| text.contains(|c: char| c.is_ascii_digit()) && is_value(text);
        let cell = record.cell(*place);
        is_match(cell) || is_match(&typed(cell)) || record.formula(*place).is_some()
    })
}

/// A hyphen counts only in a code with letters, because 2026-12-25 may be the date of a signature.
pub(crate) fn is_code(text: &str) -> bool {
    let has_letters = text.contains(|c: char| c.is_ascii_alphabetic());
    let is_part = |c: char| c.is_ascii_alphanumeric() || c == ' ' || (has_letters && c == '-');
    text.trim_start_matches(['-', '+']).chars().all(is_part)
}

/// Also accepts an amount that is written with its unit, such as ¥5 or 5万吨. Its row must be
/// refused, not skipped.
pub(crate) fn is_number(text: &str) -> bool {
    let bare = text.trim_start_matches(['-', '+', '¥', '￥']);
    let bare = bare.trim_end_matches(['千', '万', '亿', '吨', '元', '克', 't', 'g']);
    bare.chars().all(|c| c.is_ascii_digit() || ",. ".contains(c))
}
