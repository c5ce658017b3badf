//! The grammar of units: any scales, a base and a substance, as in 万 + 吨 + CO2.
//!
//! Units of one dimension differ by a power of ten, so every conversion is exact.

use std::sync::LazyLock;

use crate::characters::{half_width, is_blank, key};
use crate::column::Holds;

/// The kind of quantity that a unit measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dimension {
    /// A scale without a base, such as 万.
    Bare,
    Mass,
    Carbon,
    Money,
    Power,
    Electricity,
    Heat,
    Volume,
    Time,
    PerCent,
    /// A unit without one exact conversion. For example, MT is a metric tonne or a megatonne.
    Inexact,
}

#[derive(Clone, Copy)]
enum Token {
    Scale(i32),
    Base(Dimension, i32),
    /// A substance after a unit of mass.
    Substance(Dimension),
}

const TOKENS: &[(Token, &[&str])] = &[
    (Token::Scale(1), &["十", "拾", "ten"]),
    (Token::Scale(2), &["百", "佰", "hundred"]),
    (Token::Scale(3), &["千", "仟", "k", "kilo", "thousand", "thousands", "'000", "000s"]),
    (Token::Scale(3), &["thousands of"]),
    (Token::Scale(4), &["万", "萬"]),
    (Token::Scale(6), &["兆", "m", "mn", "mega", "million", "millions", "millions of"]),
    (Token::Scale(8), &["亿", "億"]),
    (Token::Scale(9), &["吉", "bn", "billion", "billions"]),
    (Token::Base(Dimension::Mass, 0), &["吨", "噸", "公吨", "t", "ton", "tons", "tonne", "tonnes"]),
    (Token::Base(Dimension::Mass, -3), &["公斤"]),
    (Token::Base(Dimension::Mass, -6), &["克", "g", "gram", "grams"]),
    (
        Token::Base(Dimension::Money, 0),
        &["元", "人民币", "yuan", "rmb", "cny", "renminbi", "¥", "￥"],
    ),
    (Token::Base(Dimension::Power, -6), &["瓦", "w"]),
    (Token::Base(Dimension::Power, 3), &["gw"]),
    (Token::Base(Dimension::Electricity, -6), &["瓦时", "瓦小时", "wh", "w·h", "w.h"]),
    (Token::Base(Dimension::Electricity, -3), &["度"]),
    (Token::Base(Dimension::Electricity, 3), &["gwh"]),
    (Token::Base(Dimension::Heat, -9), &["焦", "焦耳", "j"]),
    (Token::Base(Dimension::Heat, 0), &["gj"]),
    (Token::Base(Dimension::Heat, 3), &["tj", "太焦"]),
    (Token::Base(Dimension::Volume, 0), &["nm3", "标准立方米", "标立方米", "标方"]),
    (Token::Base(Dimension::Time, 0), &["小时", "h", "hours"]),
    (Token::Base(Dimension::PerCent, 0), &["%"]),
    (Token::Base(Dimension::PerCent, -1), &["‰"]),
    (Token::Base(Dimension::Inexact, 0), &["mt", "mg", "斤", "磅", "lb", "手", "cal", "大卡"]),
    (Token::Substance(Dimension::Mass), &["co2", "co2e", "co2eq", "co2-eq", "-co2", "of co2"]),
    (Token::Substance(Dimension::Mass), &["二氧化碳", "当量", "配额", "/年", "/a"]),
    (Token::Substance(Dimension::Carbon), &["c", "碳"]),
    (Token::Substance(Dimension::Inexact), &["ce", "标煤", "标准煤"]),
];
/// The sorted first characters of all tokens. They rule out most positions in a text quickly.
static INITIALS: LazyLock<Vec<char>> = LazyLock::new(|| {
    let words = TOKENS.iter().flat_map(|(_, words)| *words);
    let mut initials: Vec<char> = words.filter_map(|word| word.chars().next()).collect();
    initials.sort_unstable();
    initials
});
/// Maximum number of tokens on one side of a unit's slash.
const TOKEN_LIMIT: usize = 6;
/// Headings of a column that states each row's unit.
const HEADINGS: [&str; 10] = [
    "单位",
    "计量单位",
    "金额单位",
    "数量单位",
    "货币单位",
    "unit",
    "units",
    "币种",
    "币别",
    "currency",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unit {
    pub(crate) dimension: Dimension,
    pub(crate) per: Option<Dimension>,
    /// The power of ten relative to t, yuan, MW, MWh, GJ, Nm³, hours or per cent.
    pub(crate) exponent: i32,
}

impl Unit {
    /// Parses a text that is only a unit, such as `（单位：万吨）`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let text = folded(text).replace(['(', ')'], " ");
        let text = text.trim_matches([' ', '/', '_', ':', '*', ',']);
        let bare = ["单位", "unit"].iter().find_map(|label| text.strip_prefix(label));
        let (unit, rest) = Self::parse_start(bare.unwrap_or(text).trim_start_matches([':', ' ']))?;
        // A lone 100 or K is a value.
        let is_value = unit.dimension == Dimension::Bare
            && (text.len() == 1 || text.bytes().all(|byte| byte.is_ascii_digit()));
        (rest.is_empty() && !is_value).then_some(unit)
    }

    /// Parses the unit at the start of a [`folded`] text, and returns it with the remaining text.
    pub(crate) fn parse_start(text: &str) -> Option<(Self, &str)> {
        let (unit, rest) = term(text)?;
        let divisor = rest.trim_start().strip_prefix(['/', '每']).and_then(term);
        Some(divisor.map_or((unit, rest), |(per, rest)| {
            let exponent = unit.exponent - per.exponent;
            (Self { per: Some(per.dimension), exponent, ..unit }, rest)
        }))
    }

    /// Returns how numbers in this unit are converted for a column, if the column accepts it.
    pub(crate) fn conversion(self, holds: &Holds) -> Option<(i32, &'static str)> {
        holds.units().iter().find_map(|name| {
            let own = Self::parse(name)?;
            let shift = match (self.dimension, own.dimension, own.per) {
                // For a figure, 万 alone may stand for 万kW as well as for 万MW.
                (Dimension::Bare, Dimension::Mass | Dimension::Money, None)
                    if !matches!(holds, Holds::Figure(_)) =>
                {
                    self.exponent
                }
                (Dimension::PerCent, Dimension::Carbon, Some(Dimension::Mass)) => self.exponent - 2,
                _ if (self.dimension, self.per) == (own.dimension, own.per) => {
                    self.exponent - own.exponent
                }
                _ => return None,
            };
            Some((shift, *name))
        })
    }
}

/// Parses one side of a unit's slash.
fn term(text: &str) -> Option<(Unit, &str)> {
    use Dimension::{Bare, Inexact, Mass, Money};
    let (mut dimension, mut exponent, mut rest, mut found) = (Bare, 0, text, None);
    for _ in 0..TOKEN_LIMIT {
        let Some((token, after)) = token(rest.trim_start()) else { break };
        match (token, dimension) {
            // ¥1000 is an amount, unlike RMB million.
            (Token::Scale(_), Money) if rest.trim_start().starts_with('1') => break,
            // km is not a thousand millions.
            (Token::Scale(_), _)
                if exponent != 0 && rest.starts_with('m') && text.starts_with(['k', 'm']) =>
            {
                break;
            }
            (Token::Scale(power), Bare | Money) => exponent += power,
            (Token::Base(base, power), Bare) => (dimension, exponent) = (base, exponent + power),
            (Token::Base(Money, _), Money) | (Token::Substance(_), Inexact) => {}
            (Token::Substance(substance), Mass) => dimension = substance,
            _ => break,
        }
        let is_letter = |c: char| c.is_ascii_alphabetic();
        if !(after.starts_with(is_letter) && text[..text.len() - after.len()].ends_with(is_letter))
        {
            found = Some((Unit { dimension, per: None, exponent }, after));
        }
        rest = after;
    }
    found
}

/// Parses the longest token at the start of a text.
fn token(text: &str) -> Option<(Token, &str)> {
    let number = text.strip_prefix(['×', 'x']).unwrap_or(text);
    if let Some(power) = number.strip_prefix("10") {
        let (power, rest) = match power.strip_prefix('^') {
            Some(power) => (power.get(..1)?.parse().ok()?, &power[1..]),
            None => {
                let zeros = power.bytes().take(8).take_while(|byte| *byte == b'0').count();
                (zeros as i32 + 1, &power[zeros..])
            }
        };
        let is_longer = rest.starts_with(|c: char| c.is_ascii_digit());
        return (!is_longer).then_some((Token::Scale(power), rest));
    }
    INITIALS.binary_search(&text.chars().next()?).ok()?;
    let matches = TOKENS.iter().flat_map(|(token, words)| {
        words.iter().filter_map(move |word| Some((*token, text.strip_prefix(word)?)))
    });
    matches.min_by_key(|(_, rest)| rest.len())
}

/// Returns a text in lower case and half width, with one kind of bracket and with `10^4` for 10⁴.
pub(crate) fn folded(text: &str) -> String {
    let mut plain = String::new();
    for c in text.chars().map(half_width) {
        let raised = "⁰¹²³⁴⁵⁶⁷⁸⁹".chars().zip('0'..='9').find(|(raised, _)| *raised == c);
        match (c, raised) {
            (_, Some((_, digit))) if plain.ends_with("10") => plain.extend(['^', digit]),
            (_, Some((_, digit))) => plain.push(digit),
            ('₂', _) => plain.push('2'),
            ('[' | '【' | '〔', _) => plain.push('('),
            (']' | '】' | '〕', _) => plain.push(')'),
            ('"' | '\t' | ';' | '|' | '。', _) => plain.push(','),
            _ if is_blank(c) => plain.push(' '),
            _ => plain.push(c.to_ascii_lowercase()),
        }
    }
    plain.replace(",000", "000")
}

/// Returns whether a sentence mentions a fraction of a yuan or a foreign currency, as in 单位：分.
pub(crate) fn mentions_other_money(text: &str) -> bool {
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

/// Returns whether a heading names the column that states each row's unit.
pub(crate) fn is_heading(heading: &str) -> bool {
    HEADINGS.contains(&key(heading).as_str())
}

/// Returns whether a cell contains a unit of any kind.
pub(crate) fn is_any(cell: &str) -> bool {
    Unit::parse(cell).is_some() || mentions_other_money(cell)
}

/// Returns whether a text states the unit or currency of a whole table, such as 单位：万元.
pub(crate) fn is_declaration(text: &str) -> bool {
    text.split_once([':', '：']).is_some_and(|(label, _)| is_heading(label))
}
