//! The words with which a text withdraws a row, corrects a value or names a period.
//!
//! All functions take folded text.

use crate::moments;
use crate::table::Options;

/// Words that say that a row or a file does not count.
#[rustfmt::skip]
pub(super) const WITHDRAWALS: &[&str] = &[
    "作废", "无效", "撤销", "撤回", "撤单", "已撤", "取消", "删除", "剔除", "暂缓", "缓发", "停发",
    "不予", "暂不", "不发放", "不分配", "不纳入", "不再", "不计入", "勿导入", "草稿", "征求意见",
    "旧版", "void", "voided", "cancelled", "canceled", "deleted", "withdrawn", "draft",
    "ignore", "exclude", "excluded", "superseded", "on hold", "do not import",
];
/// Words that say that a value or a firm is not as the row states it.
#[rustfmt::skip]
pub(super) const CORRECTIONS: &[&str] = &[
    "有误", "错误", "应为", "实为", "实际为", "改为", "更正为", "修正为", "调整为", "待定", "待核",
    "待确认", "暂定", "暂估", "重复", "减半", "另加", "应扣", "需扣", "乘以", "关停", "停用", "已注销",
    "已销户", "破产", "并入", "迁出", "已发放", "豁免", "should be", "wrong", "duplicate", "provisional",
    "一半", "折半", "加倍", "翻倍", "多报", "少报", "多写", "少写", "多算", "少算", "小数点错",
    "另行处理", "单独处理", "下一批", "本次不发",
];
/// Words with which a reviewer rejects a row. Below a table, they may only list the allowed values.
pub(super) const REFUSALS: &[&str] = &["不同意", "未同意", "不通过", "未通过", "未批准"];
/// Standard phrases of forms. They contain such words, but say nothing about this file's rows.
#[rustfmt::skip]
const STANDARD_PHRASES: &[&str] = &[
    "如有错误", "若有错误", "如有误", "若有误", "如数据有误", "如信息有误", "如发现错误", "不再另行通知",
    "涂改无效", "复印无效", "复印件无效", "盖章无效", "公章无效", "避免重复", "不能重复", "豁免原因",
    "应为18位", "应为整数", "应为正", "应为非负", "应为数", "应为文本", "应为全称",
];
/// Words before a year that is only the basis of the rows, as in 按2024年度排放量预分配.
const REFERENCES: &[&str] = &["按", "按照", "依据", "根据", "基于", "参照", "较", "自"];
/// Groups of words that name the same measured property of a fuel.
const MEASUREMENTS: &[&[&str]] =
    &[&["碳含量", "含碳", "碳元素", "car"], &["发热量", "热值", "qnet"], &["水分", "含水"]];
/// Maximum number of characters between the name of a measurement and its value.
const VALUE_DISTANCE: usize = 12;
/// Words that mark a date as that of the document, and so not as the period of its rows.
#[rustfmt::skip]
const DOCUMENT_DATES: &[&str] = &[
    "制表", "填报", "填表", "打印", "导出", "生成", "编制", "报送", "印发", "发布", "下载", "查询时间",
    "交收日", "编号", "printed", "exported", "prepared", "generated",
];

pub(super) fn without_standard_phrases(text: String) -> String {
    STANDARD_PHRASES.iter().fold(text, |text, phrase| match text.contains(phrase) {
        true => text.replace(phrase, " "),
        false => text,
    })
}

/// Returns whether a text has one of the words, and does not negate it as in 未撤销.
pub(super) fn has_any(text: &str, words: &[&str]) -> bool {
    let present = words.iter().filter(|word| text.contains(**word));
    present.flat_map(|word| text.match_indices(word)).any(|(start, word)| {
        let (before, after) = (&text[..start], &text[start + word.len()..]);
        let is_letter = |c: char| c.is_ascii_alphabetic();
        let is_part =
            word.is_ascii() && (before.ends_with(is_letter) || after.starts_with(is_letter));
        let negations = ["未", "无", "不", "非", "勿", "不得", "不可", "not "];
        !is_part && !negations.iter().any(|negation| before.ends_with(negation))
    })
}

/// Returns whether a sentence has a number that could be an amount, as in 以98000为准. A date, an
/// identifier and a count such as 18位 are not amounts.
pub(super) fn states_amount(text: &str) -> bool {
    const IDENTIFIERS: &[&str] =
        &["批次", "合同", "订单", "传真", "号", "码", "电话", "机", "账户", "邮编", "附件", "日期"];
    text.match_indices(|c: char| c.is_ascii_digit()).any(|(start, _)| {
        let (before, rest) = text.split_at(start);
        let before = before.trim_end();
        if !before.ends_with(|c: char| c.is_alphabetic() && !c.is_ascii()) {
            return false;
        }
        let after = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        let number = rest[..rest.len() - after.len()].parse::<f64>();
        // A mobile phone number has 11 digits. A small number can be an amount in 万吨.
        let least = if after.starts_with("为准") || before.ends_with('按') { 0.0 } else { 10.0 };
        number.is_ok_and(|it| (least..1e10).contains(&it) && !(2010.0..2060.0).contains(&it))
            && (after.is_empty() || after.trim_start().starts_with([',', ')', '为', '计']))
            && !IDENTIFIERS.iter().any(|word| before.ends_with(word))
    })
}

/// Returns whether a text gives a measured value, as in 实测碳含量0.55. A default value, the number
/// of a standard and a count such as 1次 are not measured values.
pub(super) fn states_measurement(text: &str) -> bool {
    let words = MEASUREMENTS.iter().copied().flatten().filter(|word| has_any(text, &[word]));
    let mut rests = words.filter_map(|word| Some(text.split_once(word)?.1));
    rests.any(|rest| {
        let Some(start) = rest.find(|c: char| c.is_ascii_digit()) else { return false };
        let (gap, rest) = rest.split_at(start);
        let after = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
        let number = rest[..rest.len() - after.len()].trim_end_matches('.');
        let is_value = number.contains('.')
            || after.starts_with('%')
            || number.parse::<u32>().is_ok_and(|it| it >= 3000);
        is_value
            && gap.chars().count() <= VALUE_DISTANCE
            && !["gb", "缺省", "默认"].iter().any(|word| gap.contains(word))
    })
}

/// Returns whether a text has a large number in Chinese numerals, other than a capacity.
pub(super) fn spells_amount(text: &str) -> bool {
    text.match_indices(['千', '万', '亿']).any(|(start, _)| {
        let before = text[..start].trim_end_matches('百');
        before.ends_with(|c| "一二两三四五六七八九十".contains(c)) && !text.contains("千瓦")
    })
}

/// Returns whether a text refers to particular rows, by number (第3行) or by colour (标黄).
pub(super) fn names_row(text: &str) -> bool {
    const COLOURS: &[&str] = &["标黄", "标红", "标灰", "黄色", "红色", "灰色", "highlighted"];
    // A form also uses colours for the cells that must be filled in, or that are computed.
    if has_any(text, COLOURS) && !["填", "公式", "自动"].iter().any(|word| text.contains(word))
    {
        return true;
    }
    text.split('第').skip(1).any(|rest| {
        let after = rest.trim_start_matches(|c| "0123456789一二三四五六七八九十、-至 ".contains(c));
        after.starts_with(['行', '家', '笔'])
    })
}

/// Rewrites each year in Chinese numerals, such as 二〇二四, in digits.
fn with_years_in_digits(text: String) -> String {
    if !text.contains('二') {
        return text;
    }
    let digit = |c: char| {
        let mut numerals = "零○〇一二三四五六七八九".chars().zip("000123456789".chars());
        numerals.find(|(numeral, _)| *numeral == c).map(|(_, digit)| digit)
    };
    let characters: Vec<char> = text.chars().collect();
    let runs = characters.chunk_by(|a, b| digit(*a).is_some() == digit(*b).is_some());
    runs.flat_map(|run| run.iter().map(move |c| digit(*c).filter(|_| run.len() == 4).unwrap_or(*c)))
        .collect()
}

/// Rewrites a short year, as in 24年预分配 or in 湖北省24年度配额, with four digits.
fn with_century(text: &str) -> String {
    let mut whole = text.to_owned();
    for (end, _) in text.rmatch_indices('年') {
        let start = text[..end].trim_end_matches(|c: char| c.is_ascii_digit()).len();
        let is_year = end - start == 2 && text[start..].starts_with(['2', '3']);
        if is_year && (start == 0 || text[end..].starts_with("年度")) {
            whole.insert_str(start, "20");
        }
    }
    whole
}

/// Returns whether a text names periods, but not the expected period. A remark may mention any
/// year, as in 2019年投产, so only a title's years count without a word such as 年度.
pub(super) fn names_other_period(text: &str, options: Options, is_title: bool) -> bool {
    // The title of a cited document may have any year.
    let text = with_years_in_digits(text.split(['《', '》']).step_by(2).collect());
    let text = if is_title { with_century(&text) } else { text };
    let is_digit = |c: char| c.is_ascii_digit();
    let (mut years, mut days) = (Vec::new(), Vec::new());
    for (start, _) in text.match_indices("20") {
        let (before, rest) = text.split_at(start);
        let Some(year) = rest.get(..4).and_then(|year| year.parse::<i32>().ok()) else { continue };
        let label = before.trim_end_matches([',', ' ']).rsplit(',').next().unwrap_or_default();
        let is_dated = has_any(label, DOCUMENT_DATES) && !label.contains("年度");
        // The label of a date does not cover a title that follows it.
        if before.ends_with(is_digit) || (is_dated && !rest[4..].starts_with("年度")) {
            continue;
        }
        if let Ok(Some((day, after))) = moments::day(rest) {
            days.extend((is_title && !after.starts_with(is_digit)).then_some(day));
            continue;
        }
        let after = rest[4..].split(',').next().unwrap_or_default().trim_end();
        let is_named = ["年度", "年配额", "年数据"].iter().any(|word| after.starts_with(word));
        let is_basis =
            REFERENCES.iter().any(|word| before.ends_with(word)) && !after.contains('填');
        let is_history = !is_title && ["纳入", "投产"].iter().any(|word| after.ends_with(word));
        // An example is 配额为2024年度排放量的70%.
        let is_formula = after.contains("为基") || (after.contains('的') && after.contains('%'));
        if (is_basis || is_history || is_formula) && Some(year) != options.year {
            continue;
        }
        let is_other = after.starts_with(is_digit)
            || after.starts_with("mw")
            || after.starts_with(['吨', '元', '家', '号', '版', '.'])
            || ["年版", "年修订"].iter().any(|word| after.starts_with(word))
            || (after.starts_with(')') && after.contains('号'))
            || (after.ends_with('月') && after.len() <= "年十二月".len())
            || (after.ends_with('日') && after.len() <= "年十二月二十一日".len());
        // Last year's table is issued this year, so its title may have this year in a date or in
        // the document's number.
        let is_month = after.split_once("月)").is_some_and(|(it, _)| it.len() <= "年十二".len());
        let is_expected = Some(year) == options.year;
        let is_incidental = is_title && (is_other || (is_expected && is_month));
        if is_named || ((is_title || is_expected) && !is_incidental) {
            years.push(year);
        }
    }
    is_outside(options.year, &years) || is_outside(options.day, &days)
}

fn is_outside<T: Ord>(expected: Option<T>, named: &[T]) -> bool {
    let range = named.iter().min().zip(named.iter().max());
    expected
        .zip(range)
        .is_some_and(|(expected, (first, last))| expected < *first || expected > *last)
}
