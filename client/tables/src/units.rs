//! Detects scaled units, such as 单位：万元 (unit: 10,000 yuan), above a table or next to its numbers.
//!
//! If that unit were overlooked, every amount would be read as 10,000 times too small.

use crate::characters::{half_width, is_blank, key};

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
const OTHERS: [&str; 17] = [
    "吨", "克", "元", "t", "g", "角", "分", "fen", "%", "美元", "欧元", "港元", "港币", "usd",
    "eur", "hkd", "手",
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
pub(crate) fn mentions_other_money(text: &str) -> bool {
    const CURRENCIES: [&str; 4] = ["美元", "欧元", "港元", "港币"];
    const WORDS: [&str; 6] = ["角", "分", "fen", "usd", "eur", "hkd"];
    let text = text.to_lowercase();
    CURRENCIES.iter().any(|currency| text.contains(currency))
        || text.split(|c: char| !c.is_alphanumeric()).any(|word| WORDS.contains(&word))
}

/// Returns whether a heading names the column that states each row's unit.
pub(crate) fn is_heading(heading: &str) -> bool {
    HEADINGS.contains(&key(heading).as_str())
}

/// Returns whether a cell contains only an unscaled unit, such as 吨, (yuan) or 元/吨.
pub(crate) fn is_plain(cell: &str) -> bool {
    let is_unit = |part: &str| {
        let part = key(part);
        UNITS.contains(&&*part) || ENGLISH_UNITS.contains(&&*part)
    };
    cell.split(['/', '／']).all(is_unit)
}

/// Returns whether a heading is not a column name but declares a scaled unit, such as 单位：万元.
pub(crate) fn is_statement(heading: &str) -> bool {
    let text: String = heading.chars().map(half_width).collect();
    let what = text.split_once(':').map(|(what, _)| what);
    what.is_some_and(is_heading) && is_multiple(heading)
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
        assert!(is_statement("单位：万元") && is_statement("Unit: 10,000 yuan"));
        assert!(!is_statement("市值（万元）") && !is_statement("单位：元"));
        assert!(is_heading("单位") && is_heading("Unit") && !is_heading("单位名称"));
    }
}
