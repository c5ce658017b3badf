//! Detects scaled units, such as 单位：万元 (unit: 10,000 yuan), above a table or next to its numbers.
//!
//! If that unit were overlooked, every amount would be read as 10,000 times too small.

use crate::characters::{half_width, is_blank, key};
use crate::column::{Column, Holds};
use crate::fault::Problem;

/// Headings of a column that states each row's unit.
const HEADINGS: [&str; 7] =
    ["单位", "计量单位", "金额单位", "数量单位", "货币单位", "unit", "units"];
/// Powers of ten in Chinese.
const POWERS: [char; 10] = ['十', '百', '千', '仟', '万', '萬', '亿', '億', '兆', '拾'];
/// Unit suffixes. A longer suffix comes before any shorter one that it contains.
const UNITS: [&str; 10] =
    ["吨二氧化碳当量", "吨二氧化碳", "tco2e", "tco2", "吨", "元", "克", "yuan", "rmb", "t"];
/// Words that may directly precede a unit, without a separator.
const BEFORE: [&str; 5] = ["单位", "人民币", "为", "以", "是"];

const ENGLISH_POWERS: [&str; 12] = [
    "thousand",
    "thousands",
    "million",
    "millions",
    "billion",
    "billions",
    "000",
    "000s",
    "k",
    "m",
    "mn",
    "bn",
];
const ENGLISH_UNITS: [&str; 15] = [
    "yuan", "rmb", "cny", "renminbi", "t", "ton", "tons", "tonne", "tonnes", "tco2", "tco2e", "g",
    "gram", "grams", "of",
];
/// Units that are themselves multiples of a tonne or a gram.
const MULTIPLES: [&str; 12] = [
    "kt",
    "mt",
    "ktco2",
    "mtco2",
    "ktco2e",
    "mtco2e",
    "kg",
    "kilogram",
    "kilograms",
    "kilotonnes",
    "megatonnes",
    "公斤",
];

/// Units that are not multiples, but that no column or only some columns accept.
const OTHERS: [&str; 24] = [
    "吨", "克", "元", "t", "g", "角", "分", "fen", "%", "美元", "欧元", "港元", "港币", "usd",
    "eur", "hkd", "手", "kw", "gw", "kwh", "gwh", "mj", "tj", "度",
];

/// Returns whether the end of a heading, after the column's name, is a unit of any kind.
pub(crate) fn is_suffix(text: &str) -> bool {
    let text = text.strip_prefix("单位").unwrap_or(text);
    OTHERS.contains(&text)
        || text.starts_with(POWERS)
        || mentions_multiple(text)
        || ENGLISH_POWERS
            .iter()
            .any(|power| text.strip_prefix(power).is_some_and(|unit| ENGLISH_UNITS.contains(&unit)))
}

/// Returns whether a sentence mentions a scaled unit anywhere, as in 注：数量按万吨填写.
pub(crate) fn mentions_multiple(text: &str) -> bool {
    let mut after_powers = text.split(POWERS).skip(1);
    is_multiple(text) || after_powers.any(|rest| UNITS.iter().any(|unit| rest.starts_with(unit)))
}

/// Returns whether a sentence mentions a fraction of a yuan or a foreign currency, as in 单位：分.
fn mentions_other_money(text: &str) -> bool {
    #[rustfmt::skip]
    const PHRASES: [&str; 16] = [
        "美元", "美金", "欧元", "港元", "港币", "日元", "英镑", "澳元", "新加坡元", "€", "£", "$",
        "以分计", "按分计", "以分为单位", "单位为分",
    ];
    const WORDS: [&str; 11] =
        ["fen", "usd", "eur", "hkd", "jpy", "gbp", "sgd", "dollar", "dollars", "euro", "euros"];
    let text = text.to_lowercase();
    // Elsewhere, 分 is more likely the minute of a time.
    let may_be_fraction = !text.contains(|c: char| c.is_ascii_digit()) || is_declaration(&text);
    let is_money =
        |word| WORDS.contains(&word) || (may_be_fraction && ["角", "分"].contains(&word));
    PHRASES.iter().any(|phrase| text.contains(phrase))
        || text.split(|c: char| !c.is_alphanumeric()).any(is_money)
}

/// Returns the problem with a title or a statement of units, if it changes the meaning of the
/// amounts in these columns.
pub(crate) fn refused(text: &str, columns: &[Column]) -> Option<Problem> {
    let has_money = || columns.iter().any(|column| matches!(column.holds, Holds::Yuan));
    match is_multiple(text) {
        true => Some(Problem::Unit),
        false => (has_money() && mentions_other_money(text)).then_some(Problem::Currency),
    }
}

/// Returns the problem with a remark, which may mention a unit anywhere in a sentence.
pub(crate) fn refused_in_remark(text: &str, columns: &[Column]) -> Option<Problem> {
    mentions_multiple(text).then_some(Problem::Unit).or_else(|| refused(text, columns))
}

/// Returns whether a heading names the column that states each row's unit.
pub(crate) fn is_heading(heading: &str) -> bool {
    HEADINGS.contains(&key(heading).as_str())
}

/// Returns whether a cell contains only the unit in which a column is read, such as 吨 or (元/吨).
pub(crate) fn is_unit_of(holds: &Holds, cell: &str) -> bool {
    let names = |holds: &Holds, part: &str| {
        let part = key(part).replace('₂', "2");
        let part =
            ["单位", "unit"].iter().find_map(|label| part.strip_prefix(label)).unwrap_or(&part);
        let spelled_out: &[&str] = match holds {
            Holds::Tonnes => &[
                "吨二氧化碳当量",
                "吨二氧化碳",
                "吨co2",
                "吨co2e",
                "ton",
                "tons",
                "tonne",
                "tonnes",
            ],
            Holds::Grams => &["克二氧化碳当量", "克二氧化碳", "gram", "grams"],
            Holds::Yuan => &["人民币", "元人民币", "renminbi", "¥", "￥"],
            _ => &[],
        };
        holds.units().contains(&part) || spelled_out.contains(&part)
    };
    match cell.split_once(['/', '／']) {
        Some((money, per)) => {
            matches!(holds, Holds::Yuan) && names(holds, money) && names(&Holds::Tonnes, per)
        }
        None => names(holds, cell),
    }
}

/// Returns whether a cell contains a unit of any kind.
pub(crate) fn is_any(cell: &str) -> bool {
    [Holds::Tonnes, Holds::Grams, Holds::Yuan].iter().any(|holds| is_unit_of(holds, cell))
        || is_suffix(&key(cell))
        || is_multiple(cell)
        || mentions_other_money(cell)
}

/// Returns whether a text states the unit or currency of a whole table, such as 单位：万元.
pub(crate) fn is_declaration(text: &str) -> bool {
    let text: String = text.chars().map(half_width).collect();
    let is_label =
        |what: &str| is_heading(what) || ["币种", "币别", "currency"].contains(&&*key(what));
    text.split_once(':').is_some_and(|(what, _)| is_label(what))
}

/// Returns whether a text declares that numbers are in thousands, 万 or another multiple of a unit.
/// A name that merely contains such a word, such as 百万吨级项目, does not count.
pub(crate) fn is_multiple(text: &str) -> bool {
    let text: String = text.chars().map(half_width).flat_map(char::to_lowercase).collect();
    let is_about_units = text.contains("单位") || text.contains("unit");
    let parts = text.split(['(', ')', '[', ']', '【', '】', ':', ';', '|', '。']);
    parts.into_iter().any(|part| {
        let words = part.split(|c: char| is_blank(c) || ",/、\"'".contains(c));
        words.into_iter().any(|word| is_chinese_multiple(word, is_about_units))
            || is_english_multiple(part, is_about_units)
    })
}

fn is_chinese_multiple(word: &str, is_about_units: bool) -> bool {
    let word = word.trim_end_matches("计").trim_end_matches("人民币");
    let is_power = !word.is_empty() && word.chars().all(|c| POWERS.contains(&c));
    if word == "公斤" || (is_about_units && (is_power || word.ends_with("公斤"))) {
        return true;
    }
    let Some(number) = UNITS.iter().find_map(|unit| word.strip_suffix(unit)) else { return false };
    let before = number.trim_end_matches(POWERS);
    let is_lone = before.is_empty() || BEFORE.iter().any(|lead| before.ends_with(lead));
    match before.len() < number.len() {
        true => is_lone || is_about_units,
        // The multiple may be written in digits, as in 单位：1000元.
        false => is_about_units && is_power_of_ten(number),
    }
}

/// Returns whether the digits are a power of ten. Zeros alone count too, because `10,000` may have
/// been split at its comma.
fn is_power_of_ten(word: &str) -> bool {
    let zeros = word.strip_prefix('1').unwrap_or(word);
    !zeros.is_empty() && zeros.bytes().all(|byte| byte == b'0')
}

/// Recognises English scaled units such as `in thousand tonnes`, `RMB million`, `Unit: 10,000 yuan`
/// and `kt`.
fn is_english_multiple(part: &str, is_about_units: bool) -> bool {
    let words: Vec<&str> =
        part.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let lead = words.iter().rposition(|word| ["in", "unit", "units"].contains(word));
    let stated = &words[lead.map_or(0, |lead| lead + 1)..];
    let is_word = |word: &&str| ENGLISH_POWERS.contains(word);
    let is_power = |word: &&str| {
        is_word(word) || MULTIPLES.contains(word) || (is_about_units && is_power_of_ten(word))
    };
    let is_unit = |word: &&str| ENGLISH_UNITS.contains(word);
    let has_unit = stated.iter().any(|word| is_unit(word) || MULTIPLES.contains(word));
    stated.iter().any(is_power)
        && stated.iter().all(|word| is_power(word) || is_unit(word))
        && (has_unit || (lead.is_some() && stated.iter().any(is_word)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_that_make_numbers_greater_are_found() {
        let texts = [
            "单位：万元",
            "单位:万吨",
            "（单位：人民币 万元）",
            "单位为千吨",
            "金额单位：亿元  数量单位：吨",
            "单位：元、万吨",
            "单位：百万元/吨",
            "持仓表（万吨）",
            "万元",
            "单位：万",
            "单位：1000元",
            "单位：千克",
            "单位：公斤",
            "单位：万吨二氧化碳当量",
            "以万元计",
            "Unit: 10,000 yuan",
            "Unit: kt",
            "Holdings (thousand tonnes)",
            "Amounts in RMB million",
            "(in thousands)",
            "RMB'000",
        ];
        for text in texts {
            assert!(is_multiple(text), "{text}");
        }
    }

    #[test]
    fn plain_units_and_names_are_no_multiples() {
        let texts = [
            "单位：元",
            "单位：吨",
            "单位：元/吨",
            "（单位：人民币元）",
            "填报单位：示例万元科技有限公司",
            "百万吨级项目持仓表",
            "2021年12月16日成交记录",
            "亿元以上企业名单",
            "Mt. Emei Power",
            "Unit: yuan",
            "Unit 10",
            "填报单位：示例公司 总额：5000元",
            "Trades in 2021",
            "Positions in tonnes",
            "",
        ];
        for text in texts {
            assert!(!is_multiple(text), "{text}");
        }
    }

    #[test]
    fn another_column_may_have_a_unit_of_its_own() {
        assert!(is_declaration("单位：万元") && is_declaration("Unit: 10,000 yuan"));
        assert!(!is_declaration("市值（万元）"));
        assert!(is_heading("单位") && is_heading("Unit") && !is_heading("单位名称"));
    }
}
