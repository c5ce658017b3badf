//! Normalizes names, identifiers and words from a fixed list.

use crate::characters::{half_width, is_blank, key, typed};
use crate::fault::Problem;
use crate::numbers::is_exponent;

/// The error values that a spreadsheet shows instead of a result.
const ERRORS: [&str; 10] = [
    "#DIV/0!", "#N/A", "#NAME?", "#NULL!", "#NUM!", "#REF!", "#VALUE!", "#SPILL!", "#CALC!",
    "#DATA!",
];

/// Returns whether a spreadsheet might treat the text as a formula, ignoring leading apostrophes
/// that escape it.
pub(crate) fn looks_like_formula(text: &str) -> bool {
    let text = text.trim_start_matches('\'');
    let sign = text.trim_start_matches(is_blank).chars().next().map(half_width);
    text.starts_with(['\t', '\r']) || matches!(sign, Some('=' | '+' | '-' | '@'))
}

/// Returns whether the cell contains a spreadsheet error value.
pub(crate) fn is_not_computed(cell: &str) -> bool {
    cell.starts_with('#') && ERRORS.contains(&cell.trim())
}

/// Returns a cell's letters and digits in lower case.
fn letters(cell: &str) -> String {
    key(cell).replace(|c: char| !c.is_alphanumeric(), "")
}

/// Returns whether a cell is empty, or has only a dash, a slash or a word for "none".
pub(crate) fn is_none(cell: &str) -> bool {
    const WORDS: &[&str] = &[
        "无",
        "無",
        "暂无",
        "没有",
        "无此项",
        "不涉及",
        "未涉及",
        "不适用",
        "空",
        "未测",
        "未实测",
        "na",
        "none",
        "nil",
        "null",
        "notapplicable",
    ];
    let is_stroke = |c: char| is_blank(c) || "-/\\_—–―─−".contains(half_width(c));
    !cell.bytes().any(|byte| byte.is_ascii_digit())
        && (cell.chars().all(is_stroke) || WORDS.contains(&&*letters(cell)))
}

/// Returns whether a cell says "none" or "no", also in a phrase such as 本机组不涉及豁免.
pub(crate) fn is_denial(cell: &str) -> bool {
    const WORDS: &[&str] =
        &["否", "不", "不是", "正常", "零", "no", "n", "x", "nan", "false", "nan", "doesnotapply"];
    const NEGATIONS: &[&str] = &["无", "不", "未", "非", "否", "没有", "not", "no"];
    // A phrase of only these words, such as 正常核定, says that the ordinary rule applies.
    const ORDINARY: &[&str] =
        &["正常", "常规", "按", "基准法", "核定", "分配", "运行", "生产", "在运"];
    const FILLERS: &[&str] = &[
        "本",
        "该",
        "此",
        "机组",
        "企业",
        "设施",
        "年度",
        "暂",
        "均",
        "涉及",
        "适用",
        "属于",
        "存在",
        "符合",
        "申请",
        "享受",
        "需要",
        "需",
        "予",
        "豁免",
        "相关",
        "特殊",
        "情形",
        "情况",
        "原因",
        "条件",
        "范围",
        "事项",
        "项",
        "exemption",
        "exempted",
        "exempt",
    ];
    let text = letters(cell);
    let rest =
        FILLERS.iter().chain(NEGATIONS).fold(text.clone(), |rest, word| rest.replace(word, ""));
    // An explanation may follow, as in 无（正常运行）.
    let first = cell.split(|c| "(,;。".contains(half_width(c))).find(|part| !part.is_empty());
    let first = first.unwrap_or_default();
    is_none(first)
        || WORDS.contains(&&*letters(first))
        || ORDINARY.iter().fold(text.clone(), |rest, word| rest.replace(word, "")).is_empty()
        || text.bytes().all(|byte| byte == b'0')
        || (rest.is_empty() && NEGATIONS.iter().any(|word| text.contains(word)))
}

/// Returns whether a cell says that it is not filled in yet. Unlike "no", that decides nothing.
pub(crate) fn is_placeholder(cell: &str) -> bool {
    ["待定", "空白", "未填", "未填写", "non"].contains(&&*letters(cell))
}

/// Returns whether a cell only refers to another cell, as 同上 ("as above") does.
pub(crate) fn is_ditto(cell: &str) -> bool {
    let cell = cell.trim_matches(|c| is_blank(c) || "()。".contains(half_width(c)));
    ["同上", "同前", "同左", "见上", "〃", "″"].contains(&cell)
        || cell.eq_ignore_ascii_case("ditto")
}

/// Appends a name exactly as the user entered it, except for surrounding blanks.
pub(crate) fn name(cell: &str, to: &mut String) -> Result<(), Problem> {
    let text = cell.trim_matches(is_blank);
    if text.contains(['\n', '\r']) {
        return Err(Problem::LineBreak);
    }
    if text.contains(char::is_control) {
        return Err(Problem::ControlCharacter);
    }
    // Remove the apostrophe that `write` puts before text that looks like a formula.
    let text = match text.strip_prefix('\'') {
        Some(formula) if looks_like_formula(formula) => formula,
        _ => text,
    };
    to.push_str(text);
    Ok(())
}

/// Appends a code in upper case, without blanks.
pub(crate) fn code(cell: &str, to: &mut String) -> Result<(), Problem> {
    let begin = to.len();
    // The fold has no early exit, so the compiler can vectorize it.
    let is_other = |byte: u8| !(byte.is_ascii_alphanumeric() | (byte == b'-'));
    if !cell.bytes().fold(false, |any, byte| any | is_other(byte)) {
        to.push_str(cell);
    } else {
        let text = typed(cell);
        if is_exponent(&text) && text.contains(['.', '+']) {
            return Err(Problem::Rounded);
        }
        let is_dash = |c| matches!(c, '\u{2010}'..='\u{2015}' | '\u{2212}');
        let letters = text.chars().filter(|c| !is_blank(*c));
        to.extend(letters.map(|c| if is_dash(c) { '-' } else { c }));
    }
    to[begin..].make_ascii_uppercase();
    Ok(())
}

/// Appends the listed word that the cell matches, or the cell unchanged if it matches no word.
pub(crate) fn word(cell: &str, words: &[(&str, &[&str])], to: &mut String) {
    if words.iter().any(|(word, _)| *word == cell) {
        return to.push_str(cell);
    }
    let meant = key(cell);
    let is_meant = |(word, also): &&(&str, &[&str])| {
        key(word) == meant || also.iter().any(|other| key(other) == meant)
    };
    to.push_str(words.iter().find(is_meant).map_or(cell, |(word, _)| word));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spelled(spell: fn(&str, &mut String) -> Result<(), Problem>, cell: &str) -> String {
        let mut text = "x".to_owned();
        match spell(cell, &mut text) {
            Ok(()) => text.split_off(1),
            Err(problem) => format!("{problem:?}"),
        }
    }

    #[test]
    fn names_keep_everything_that_is_seen() {
        let cases = [
            ("丁示例公司 ", "丁示例公司"),
            ("\u{3000}上海（示例）　电力\t", "上海（示例）　电力"),
            ("\u{a0}Example\u{a0}Power\u{202f}1 ", "Example\u{a0}Power\u{202f}1"),
            ("'=1+1", "=1+1"),
            ("''=1", "'=1"),
            ("'t Hooft", "'t Hooft"),
            ("戊示例\n公司", "LineBreak"),
            ("\u{1b}[31mred", "ControlCharacter"),
        ];
        for (cell, expected) in cases {
            assert_eq!(spelled(name, cell), expected, "{cell:?}");
        }
    }

    #[test]
    fn codes_are_capitals_and_digits() {
        let cases = [
            ("91330100799655058b", "91330100799655058B"),
            ("9133 0100 7996 5505 8B ", "91330100799655058B"),
            ("\t914403001922038216", "914403001922038216"),
            ("'914403001922038216", "914403001922038216"),
            ("cea\u{2013}2020", "CEA-2020"),
            ("ＣＥＡ－２０２０", "CEA-2020"),
            ("000102030405060708090a0b0c0d0e0f", "000102030405060708090A0B0C0D0E0F"),
            ("00000000000000000000000000001e05", "00000000000000000000000000001E05"),
            ("9.13301E+17", "Rounded"),
            ("1E+05", "Rounded"),
        ];
        for (cell, expected) in cases {
            assert_eq!(spelled(code, cell), expected, "{cell:?}");
        }
    }

    #[test]
    fn a_word_has_other_names() {
        let kinds: &[(&str, &[&str])] = &[("listed", &["挂牌协议"]), ("block", &[])];
        let found = |cell| {
            let mut text = String::new();
            word(cell, kinds, &mut text);
            text
        };
        assert_eq!(["listed", " Listed ", "ＬＩＳＴＥＤ", "挂牌协议"].map(found), ["listed"; 4]);
        assert_eq!(["BLOCK", "auction", ""].map(found), ["block", "auction", ""]);
    }
}
