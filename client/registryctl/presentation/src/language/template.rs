//! Matches a formatted text against its `format!` template, to recover the arguments.

use std::path::Path;

use registry_wording::SEPARATORS;

/// The maximum length of a text to match, in bytes. No real sentence is longer.
const LONGEST: usize = 16 << 10;

/// A template with at most this many literal bytes could match unrelated sentences, so its
/// arguments are checked more strictly.
const WEAK: usize = 12;
/// The maximum length of a word that only joins two values, such as `or`, `to` or `and`.
const JOINING: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Literal(String),
    Argument(Argument),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Argument {
    name: String,
    /// Whether the argument is itself translated, written `{cause!}`. Other arguments are copied
    /// unchanged.
    is_text: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template(Vec<Part>);

impl Template {
    /// Parses `{name}`, `{name:?}`, `{}`, `{0}` and `{{`. Returns `None` for unbalanced braces.
    pub fn parse(text: &str) -> Option<Self> {
        let (mut parts, mut literal, mut unnamed) = (Vec::new(), String::new(), 0);
        let mut rest = text;
        // A search for one character is much faster than a search for a set of characters.
        while let Some(at) = rest.find('{').into_iter().chain(rest.find('}')).min() {
            literal.push_str(&rest[..at]);
            rest = &rest[at..];
            if let Some(after) = rest.strip_prefix("{{").or_else(|| rest.strip_prefix("}}")) {
                literal.push_str(&rest[..1]);
                rest = after;
                continue;
            }
            let (inside, after) = rest.strip_prefix('{')?.split_once('}')?;
            rest = after;
            let name = inside.split(':').next().unwrap_or_default();
            let is_text = name.ends_with('!');
            let mut name = name.trim_end_matches('!').trim().to_owned();
            if name.is_empty() {
                name = unnamed.to_string();
                unnamed += 1;
            }
            if !literal.is_empty() {
                parts.push(Part::Literal(std::mem::take(&mut literal)));
            }
            parts.push(Part::Argument(Argument { name, is_text }));
        }
        literal.push_str(rest);
        if !literal.is_empty() {
            parts.push(Part::Literal(literal));
        }
        Some(Self(parts))
    }

    /// Returns the sorted names of all arguments.
    pub fn arguments(&self) -> Vec<&str> {
        let mut names: Vec<&str> = self.0.iter().filter_map(Part::name).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Returns the length in bytes of the template's literal text, excluding placeholders. The
    /// longer that text is, the more reliable a match is.
    pub(super) fn own_bytes(&self) -> usize {
        self.literals().map(str::len).sum()
    }

    /// Returns the pieces of literal text between the placeholders.
    pub(super) fn literals(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|part| match part {
            Part::Literal(literal) => Some(literal.as_str()),
            Part::Argument(_) => None,
        })
    }

    /// Returns whether the argument is itself translated.
    pub(super) fn translates(&self, name: &str) -> bool {
        self.0
            .iter()
            .any(|part| matches!(part, Part::Argument(of) if of.name == name && of.is_text))
    }

    pub(super) fn has_arguments(&self) -> bool {
        self.0.iter().any(|part| part.name().is_some())
    }

    /// Matches `text` against this template, and returns the name and value of each placeholder.
    /// Returns `None` if the text does not match.
    pub(super) fn matched<'t>(&self, text: &'t str) -> Option<Vec<(&str, &'t str)>> {
        // The end of a text often rules out a template without a search.
        if matches!(self.0.last(), Some(Part::Literal(last)) if !text.ends_with(last.as_str())) {
            return None;
        }
        let mut found = Vec::new();
        let is_short = text.len() <= LONGEST;
        (is_short && matched(&self.0, text, &mut found)).then_some(found)
    }

    /// Returns whether the arguments that were extracted from a text are plausible for this
    /// template.
    ///
    /// Without this check, a short template could match an unrelated text and mistranslate it.
    /// `is_known` returns whether a text is in the catalogue.
    pub(super) fn admits(
        &self,
        zh: &Self,
        arguments: &[(&str, &str)],
        is_known: impl Fn(&str) -> bool,
    ) -> bool {
        // The text matched to a placeholder may contain "; " or ": " only if that text is itself
        // translated, or is a path. Otherwise the template has wrongly matched across two sentences.
        let ends = |value: &str| SEPARATORS.iter().any(|end| value.contains(end));
        let last = self.0.last().and_then(Part::name);
        let is_whole = |name: &str, value: &str| {
            let is_final_file = name == "file" && last == Some(name);
            zh.translates(name) || (is_final_file && is_one_path(value) && !is_known(value))
        };
        if arguments.iter().any(|(name, value)| ends(value) && !is_whole(name, value)) {
            return false;
        }
        if self.own_bytes().max(zh.own_bytes()) > WEAK || self.has_sure_beginning(arguments) {
            return true;
        }
        let joins = self.only_joins();
        let is_value = |value: &str| match joins {
            true => !value.contains(' ') && !is_word(value),
            false => !is_prose(value),
        };
        arguments
            .iter()
            .all(|(name, value)| is_value(value) || (zh.translates(name) && is_known(value)))
    }

    /// Returns whether the start of this template is distinctive enough to make a false match
    /// unlikely. It must be a label (`next: …`), or a number between literal words (`line 6 of …`).
    fn has_sure_beginning(&self, arguments: &[(&str, &str)]) -> bool {
        let is_number = |value: &str| value.parse::<u64>().is_ok();
        match &self.0[..] {
            [Part::Literal(label), Part::Argument(_)] => label.ends_with(": "),
            [Part::Literal(_), Part::Argument(_), Part::Literal(next), ..] => {
                next != " " && arguments.first().is_some_and(|(_, value)| is_number(value))
            }
            _ => false,
        }
    }

    /// Returns whether the template consists only of two placeholders and a joining word, as in
    /// `{giver} or {receiver}`.
    fn only_joins(&self) -> bool {
        matches!(&self.0[..], [Part::Argument(_), Part::Literal(word), Part::Argument(_)]
            if word.trim().len() <= JOINING)
    }

    /// Fills in the arguments, calling `translate` for those marked with `!`.
    pub fn filled(&self, arguments: &[(&str, &str)], translate: impl Fn(&str) -> String) -> String {
        let mut text = String::new();
        for part in &self.0 {
            match part {
                // A full-width bracket includes its own spacing.
                Part::Literal(literal) if text.ends_with('）') => {
                    let chinese = literal
                        .strip_prefix(' ')
                        .filter(|rest| rest.starts_with(|first: char| !first.is_ascii()));
                    text.push_str(chinese.unwrap_or(literal));
                }
                Part::Literal(literal) => text.push_str(literal),
                Part::Argument(Argument { name, is_text }) => {
                    let value = arguments.iter().find(|(of, _)| of == name).map(|(_, value)| value);
                    let value = value.copied().unwrap_or_default();
                    if *is_text {
                        text.push_str(&translate(value));
                    } else {
                        text.push_str(value);
                    }
                }
            }
        }
        text
    }
}

impl Part {
    fn name(&self) -> Option<&str> {
        match self {
            Self::Literal(_) => None,
            Self::Argument(argument) => Some(&argument.name),
        }
    }
}

/// Returns whether the separators in a text belong to a path, as in `bank: june.csv`. In that case,
/// only the last part has an extension.
fn is_one_path(text: &str) -> bool {
    let has_extension = |part: &str| Path::new(part).extension().is_some();
    let mut parts = text.rsplit(SEPARATORS[0]).flat_map(|part| part.rsplit(SEPARATORS[1]));
    parts.next().is_some_and(has_extension) && !parts.any(has_extension)
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|letter| letter.is_ascii_lowercase())
}

/// Returns whether the text contains two consecutive English words. A number, a name or a path does
/// not.
fn is_prose(text: &str) -> bool {
    let words = text.split(' ').map(|word| is_word(word.trim_end_matches([',', ':', ';'])));
    words.clone().zip(words.skip(1)).any(|(one, next)| one && next)
}

fn matched<'p, 't>(parts: &'p [Part], text: &'t str, found: &mut Vec<(&'p str, &'t str)>) -> bool {
    let Some((first, rest)) = parts.split_first() else { return text.is_empty() };
    let argument = match first {
        Part::Literal(literal) => {
            let behind = text.strip_prefix(literal.as_str());
            return behind.is_some_and(|behind| matched(rest, behind, found));
        }
        Part::Argument(argument) => argument,
    };
    let begun = found.len();
    // In a template like `{a}{b}` the boundary between the arguments is unknown. Give the whole
    // text to the first argument, and leave the others empty.
    let beside = rest.iter().map_while(Part::name);
    let beside: Vec<(&str, &str)> = beside.map(|name| (name, "")).collect();
    let rest = &rest[beside.len()..];
    found.push((&argument.name, text));
    found.extend(beside);
    let Some(Part::Literal(next)) = rest.first() else { return true };
    let mut from = 0;
    while let Some(at) = text[from..].find(next.as_str()) {
        let end = from + at;
        found[begun].1 = &text[..end];
        let known = found.len();
        if matched(rest, &text[end..], found) {
            return true;
        }
        found.truncate(known);
        from = end + next.chars().next().map_or(1, char::len_utf8);
    }
    found.truncate(begun);
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    fn template(text: &str) -> Template {
        Template::parse(text).expect(text)
    }

    #[test]
    fn no_space_separates_a_full_width_bracket_from_chinese_text() {
        let filled = |text, firm| template(text).filled(&[("firm", firm)], str::to_owned);
        assert_eq!(filled("{firm} 的出金", "甲（账户 1）"), "甲（账户 1）的出金");
        assert_eq!(filled("{firm} 的出金", "账户 1"), "账户 1 的出金");
        assert_eq!(filled("{firm} pays", "甲（集团）"), "甲（集团） pays");
    }

    #[test]
    fn arguments_are_found_in_what_a_template_made() {
        let held = template("account {account_id} lacks {} t of {instrument:?}");
        let found = held.matched("account 17 lacks 1,200 t of \"CEA-2021\"");
        let found = found.expect("made by it");
        assert_eq!(found, [("account_id", "17"), ("0", "1,200"), ("instrument", "\"CEA-2021\"")]);
        assert_eq!(held.matched("account 17 lacks money"), None);
        assert_eq!(held.arguments(), ["0", "account_id", "instrument"]);
    }

    #[test]
    fn a_word_that_stands_in_an_argument_too_misleads_nobody() {
        let said = template("{city} of the cluster is out of the quorum");
        let found = said.matched("most of Wuhan of the cluster is out of the quorum");
        assert_eq!(found.expect("made by it"), [("city", "most of Wuhan")]);
    }

    #[test]
    fn arguments_without_a_word_between_them_are_one() {
        let said = template("approve --plan {sha256}{more}{most}; then wait");
        let found = said.matched("approve --plan 12ab --accept-loss; then wait");
        let expected = [("sha256", "12ab --accept-loss"), ("more", ""), ("most", "")];
        assert_eq!(found.expect("made by it"), expected);
    }

    #[test]
    fn the_translation_may_turn_arguments_round_and_translates_texts_only() {
        let zh = template("{name}:{cause!}({{{name}}})");
        let filled = zh.filled(&[("cause", "no"), ("name", "no")], |text| format!("<{text}>"));
        assert_eq!(filled, "no:<no>({no})");
    }

    #[test]
    fn open_braces_are_no_template() {
        assert_eq!(Template::parse("a {b"), None);
        assert_eq!(Template::parse("a } b"), None);
        assert!(!template("{{}}").has_arguments());
        assert_eq!(template("{{{a}}}").own_bytes(), 2);
    }
}
