//! Finds the units in a sentence, and the role of each unit.

use crate::units::{Dimension, Unit};

/// Words before a unit that leave no doubt that it is declared.
const LABELS: &[&str] = &["单位:", "单位为", "单位均为", "单位是", "单位", "unit:", "units:"];
/// Other words that may introduce the unit of a table.
const LEADS: &[&str] = &["(", "按", "以", "均为", " in", "(in"];
/// Words that may follow a declared unit.
const ENDINGS: &[&str] = &[" ", ",", ")", "、", ".", "计", "填", "为单位", "列示", "统计"];
/// Words with which a sentence may name a unit that the numbers do not have.
const NEGATIONS: &[&str] =
    &["不", "勿", "非", "原", "换算", "折", "除", "not ", "except", "convert"];
/// Words that make a text the name of an organisation. 单位 also means "organisation".
const ORGANISATIONS: &[&str] = &["公司", "厂", "厅", "局", "集团", "中心", "银行", "交易所"];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Role<'t> {
    /// The numbers of this subject have the unit, as in 配额单位：万吨. The subject may be empty.
    Declared(&'t str),
    /// The unit follows a number, as in 5000吨.
    Quantity,
    Unclear,
}

#[derive(Debug)]
pub(super) struct Mention<'t> {
    pub(super) unit: Unit,
    pub(super) text: &'t str,
    pub(super) role: Role<'t>,
}

/// Finds the units in a folded text.
pub(super) fn find(text: &str) -> Vec<Mention<'_>> {
    let (mut found, mut end) = (Vec::<Mention<'_>>::new(), 0);
    let is_negated = NEGATIONS.iter().any(|word| text.contains(word));
    // The end and the subject of the last declared unit, after which a list may go on.
    let mut list = None;
    for (start, first) in text.char_indices() {
        let before = &text[..start];
        let continues = |is: fn(&char) -> bool| is(&first) && before.ends_with(|c| is(&c));
        let is_inside = continues(char::is_ascii_alphabetic) || continues(char::is_ascii_digit);
        if start < end || first == ' ' || is_inside {
            continue;
        }
        let Some((unit, after)) = Unit::parse_start(&text[start..]) else { continue };
        end = text.len() - after.len();
        let listed =
            list.filter(|(end, _)| text[*end..start].chars().all(|c| "、, 和".contains(c)));
        let (name, listed) = (&text[start..end], listed.map(|(_, subject)| subject));
        let Some(mut role) = role(unit, [before, name, after], listed) else { continue };
        if let Role::Declared(subject) = role {
            list = Some((end, subject));
            if is_negated && unit.exponent != 0 {
                role = Role::Unclear;
            }
        }
        found.push(Mention { unit, text: name, role });
    }
    found
}

/// Returns `None` if the unit is only a part of a word or a name, like 克 in 克拉玛依.
fn role<'t>(unit: Unit, parts: [&'t str; 3], listed: Option<&'t str>) -> Option<Role<'t>> {
    let [before, name, after] = parts;
    let subject = |leads: &[&str]| {
        let before = before.trim_end_matches([' ', ',']);
        let rest = leads.iter().find_map(|lead| before.strip_suffix(lead))?;
        rest.trim_end_matches(['(', ' ']).rsplit([',', ':', ' ', '、', '.']).next()
    };
    let is_ended = after.is_empty() || ENDINGS.iter().any(|word| after.starts_with(word));
    let is_digit = |c: char| c.is_ascii_digit();
    let is_number = name.starts_with(is_digit) && !name.contains('^');
    let is_bare = unit.dimension == Dimension::Bare;
    // 附表（十） and "Unit: 10" number an annex and a generating unit.
    if is_bare && unit.exponent < 2 {
        return None;
    }
    if let Some(subject) = subject(LABELS).or(listed.filter(|_| !is_number)).filter(|_| is_ended) {
        return Some(Role::Declared(subject));
    }
    if is_number && !is_bare && is_ended && subject(LEADS).is_some() {
        return Some(Role::Unclear);
    }
    if is_number || before.trim_end().ends_with(is_digit) {
        return (!is_bare || !name.is_ascii()).then_some(Role::Quantity);
    }
    // A lone 万 may be a surname.
    let is_alone = !is_bare
        && (before.is_empty() || before.ends_with(','))
        && (after.is_empty() || after.starts_with(','));
    let subject = subject(LEADS).filter(|_| is_ended).or(is_alone.then_some(""));
    if let Some(subject) = subject.filter(|_| name.len() > 1 || name == "t") {
        return Some(Role::Declared(subject));
    }
    let is_name = ["级", "以上", "以下"].iter().any(|word| after.starts_with(word))
        || is_organisation(after.split([',', ' ']).next().unwrap_or_default());
    (!is_name && !is_bare && name.chars().count() > 1).then_some(Role::Unclear)
}

fn is_organisation(text: &str) -> bool {
    ORGANISATIONS.iter().any(|word| text.ends_with(word))
}

/// Returns whether a folded text declares a unit that the grammar lacks, as in 单位：104t.
pub(super) fn has_unknown_unit(text: &str) -> bool {
    let labels = ["单位:", "unit:", "units:"];
    labels.iter().flat_map(|label| text.split(label).skip(1)).any(|rest| {
        let rest = rest.trim_start_matches([' ', ',']);
        let is_ended = |after: &str| !after.starts_with(|c: char| c.is_alphanumeric() || c == '/');
        let first = rest.split(' ').next().unwrap_or_default();
        !is_organisation(first)
            && !Unit::parse_start(rest).is_some_and(|(_, after)| is_ended(after))
            && looks_like_unit(rest.split([',', ':', '(', ')']).next().unwrap_or_default())
    })
}

/// Returns whether a folded word after the label 单位 is more like a unit than an organisation.
fn looks_like_unit(word: &str) -> bool {
    let has_sign = ["吨", "^", "co2", "万方", "千瓦"].iter().any(|sign| word.contains(sign));
    let has_base = super::wording::has_any(word, &["t", "ton", "tons", "tonnes", "yuan"]);
    (has_sign || has_base) && !is_organisation(word)
}
