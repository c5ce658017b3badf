//! Formats the texts of the macros `say!` and `sentence!`.
//!
//! The template is translated before the arguments are filled in, so nothing is parsed, and a
//! user's text cannot prevent the translation.

use std::fmt;

use super::template::Template;
use super::{Language, Reader, catalogue, of_results, reader};

/// The name and the value of each argument of a template.
type Arguments<'a> = [(&'a str, fmt::Arguments<'a>)];

/// Formats a text that only people read.
pub fn for_person(template: &str, arguments: &Arguments<'_>) -> String {
    match reader() {
        Reader::Person(language) | Reader::Spreadsheet(language) => {
            fill(Some(language), template, arguments)
        }
        Reader::Program => fill(None, template, arguments),
    }
}

/// Formats a sentence that is also a value in JSON or CSV.
pub fn for_result(template: &str, arguments: &Arguments<'_>) -> String {
    fill(of_results(), template, arguments)
}

/// Fills in the template as people read it in `language`, or else the source text.
fn fill(language: Option<Language>, source: &str, arguments: &Arguments<'_>) -> String {
    let values: Vec<_> = arguments.iter().map(|(name, value)| (*name, value.to_string())).collect();
    let values: Vec<_> = values.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let language = language.unwrap_or_default();
    let translated = match language {
        Language::En => None,
        Language::Zh => catalogue::chinese_template(source),
    };
    // The macros accept only valid templates, and a test checks the catalogues.
    let Some(template) = Template::parse(translated.unwrap_or(source)) else {
        return source.to_owned();
    };
    template.filled(&values, |phrase| language.say(phrase).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::read_by;
    use crate::{say, sentence};

    /// A document's name that contains separators, braces and another sentence of the catalogue.
    const DOCUMENT: &str = "order 7: no pledge 3; {durable_city}";

    fn one_city() -> String {
        let (durable_city, city_out, document) = ("wuhan", "shanghai", DOCUMENT);
        sentence!(
            "commits are durable in {durable_city} only: {city_out} is out of the quorum \
             ({document})"
        )
    }

    #[test]
    fn a_users_text_is_copied_into_a_translated_sentence() {
        let chinese = read_by(Reader::Person(Language::Zh), one_city);
        assert!(chinese.contains(DOCUMENT), "{chinese}");
        assert!(!chinese.contains("commits"), "{chinese}");
    }

    #[test]
    fn a_value_stays_english_for_programs_and_spreadsheets() {
        let start = "commits are durable in wuhan only: shanghai is out of the quorum";
        for reader in [Reader::Program, Reader::Spreadsheet(Language::Zh)] {
            assert_eq!(read_by(reader, one_city), format!("{start} ({DOCUMENT})"));
        }
    }

    #[test]
    fn a_note_beside_a_spreadsheet_is_translated() {
        let note = || say!("{} min", 5);
        assert_eq!(read_by(Reader::Spreadsheet(Language::Zh), note), "5 分钟");
        assert_eq!(read_by(Reader::Program, note), "5 min");
    }

    #[test]
    fn the_macros_format_as_format_does() {
        let (name, share) = ("a\"b", 0.125);
        let said = say!("{{{name:?}}} {share:.1} {:>3} {} {1} {name:?}", 7, "x");
        assert_eq!(said, format!("{{{name:?}}} {share:.1} {:>3} {} {1} {name:?}", 7, "x"));
    }
}
