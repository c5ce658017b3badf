//! The language that people read: English as the code has it, or Chinese by the catalogue.
//!
//! Whatever is told to a person is English until it is printed. There the catalogue in
//! `zh/*.po` is asked: it has the English text as it stands in the code, with its
//! arguments in braces, and the Chinese one. So the node's sentences and those of the
//! client library are read in Chinese too, whichever release said them, and a text that
//! the catalogue does not have is shown in English. Programs get English always.

mod catalogue;
#[cfg(test)]
mod found_texts;
#[cfg(test)]
mod pages_tests;
mod system;
mod template;
#[cfg(test)]
mod texts_tests;

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::OnceLock;

use crate::context;

/// What a person reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Language {
    /// English.
    #[default]
    En,
    /// Chinese: 中文.
    Zh,
}

static CHOSEN: OnceLock<Language> = OnceLock::new();

/// Chooses for the whole process; the first choice holds.
pub(crate) fn choose(language: Language) {
    let _ = CHOSEN.set(language);
}

thread_local! {
    static READ_HERE: Cell<Option<Language>> = const { Cell::new(None) };
}

pub(crate) fn chosen() -> Language {
    READ_HERE.get().or(CHOSEN.get().copied()).unwrap_or_default()
}

/// Does something on this thread for a reader with a language of their own: a page of the console.
pub(crate) fn reading<T>(language: Language, work: impl FnOnce() -> T) -> T {
    let before = READ_HERE.replace(Some(language));
    let done = work();
    READ_HERE.set(before);
    done
}

/// What the console's pages look up themselves: their sentences; titles of fields and states.
pub(crate) fn for_pages() -> [BTreeMap<String, String>; 2] {
    [catalogue::PAGES, catalogue::FIELDS].map(|file| catalogue::entries(file).into_iter().collect())
}

impl Language {
    pub(crate) fn code(self) -> &'static str {
        match self {
            Self::En => "en",
            Self::Zh => "zh",
        }
    }

    /// Of a locale as `LANG` has it: `zh_CN.UTF-8`.
    pub(crate) fn of_locale(locale: &str) -> Self {
        let language = locale.split(['_', '-', '.', '@']).next().unwrap_or_default();
        if language.eq_ignore_ascii_case("zh") { Self::Zh } else { Self::En }
    }

    /// Of a command line as it was typed. Programs read English, whoever runs them.
    pub(crate) fn of_arguments(typed: impl Iterator<Item = OsString>) -> Self {
        let typed: Vec<String> = typed.filter_map(|word| word.into_string().ok()).collect();
        let given = |flag: &str| {
            let is_value =
                |word: &String| word.strip_prefix(flag)?.strip_prefix('=').map(str::to_owned);
            let at = typed.iter().position(|word| word == flag);
            typed.iter().find_map(is_value).or_else(|| typed.get(at? + 1).cloned())
        };
        match (given("--output").as_deref(), given("--lang").as_deref()) {
            (Some("json"), _) | (_, Some("en")) => Self::En,
            (_, Some("zh")) => Self::Zh,
            _ => context::language(given("--context").as_deref()).unwrap_or_else(Self::of_system),
        }
    }

    /// As the system says: the first of these that is set decides, as for other programs.
    pub(crate) fn of_system() -> Self {
        let variables = ["LC_ALL", "LC_MESSAGES", "LANG"];
        let set = variables.iter().filter_map(|name| std::env::var(name).ok());
        set.filter(|locale| !locale.is_empty())
            .map(|locale| Self::of_locale(&locale))
            .next()
            .unwrap_or_default()
    }

    /// A sentence as it is told to a person.
    pub(crate) fn say(self, text: &str) -> Cow<'_, str> {
        match self {
            Self::En => Cow::Borrowed(text),
            Self::Zh => catalogue::sentence(text).map_or(Cow::Borrowed(text), Cow::Owned),
        }
    }

    /// A field's title by its key, or an enumerated value by its whole name on the wire.
    pub(crate) fn field(self, name: &str) -> Option<&'static str> {
        match self {
            Self::En => None,
            Self::Zh => catalogue::field(name),
        }
    }
}

/// A sentence in the chosen language.
pub(crate) fn say(text: &str) -> Cow<'_, str> {
    chosen().say(text)
}

/// A single word that is translated when it is printed. The test for missing texts knows
/// sentences by themselves, and a word by this.
pub(crate) fn worded(word: &'static str) -> String {
    word.to_owned()
}

/// A key that reaches its record by way of a variable: the test for missing titles knows it by
/// this.
pub(crate) const fn titled(key: &'static str) -> &'static str {
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_typed_goes_before_what_the_system_says() {
        let typed = |line: &str| Language::of_arguments(line.split(' ').map(OsString::from));
        assert_eq!(typed("r --lang zh bank list"), Language::Zh);
        assert_eq!(typed("r bank list --lang=zh --output table"), Language::Zh);
        assert_eq!(typed("r bank list --lang=zh --output json"), Language::En);
        assert_eq!(typed("r bank list --lang en"), Language::En);
    }

    #[test]
    fn a_locale_says_its_language_first() {
        for zh in ["zh_CN.UTF-8", "zh", "zh-Hans-CN", "ZH_tw"] {
            assert_eq!(Language::of_locale(zh), Language::Zh, "{zh}");
        }
        for en in ["en_GB.UTF-8", "C", "C.UTF-8", "", "zhx_CN"] {
            assert_eq!(Language::of_locale(en), Language::En, "{en}");
        }
    }
}
