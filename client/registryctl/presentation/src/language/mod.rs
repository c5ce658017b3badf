//! Selects the user's language, and translates English texts into Chinese.
//!
//! A text is translated in one of four ways:
//!
//! - A node sends a message as an id with arguments, which [`messages`] translates.
//! - The commands format their texts with `say!` and `sentence!`, which [`own`] translates.
//! - A library's text is finished English when it arrives, and [`say`](say()) looks it up. A text
//!   without arguments is a key of the catalogue, and any other text has a remembered
//!   [origin](registry_wording::Origin).
//! - A frozen sentence of the ledger that arrives without an id is matched against templates.
//!
//! The catalogues are in `zh/*.po`. A text that they lack is shown in English. JSON output is always
//! English.

pub mod catalogue;
mod index;
pub mod messages;
pub mod own;
#[cfg(test)]
mod pages_tests;
mod system;
pub mod template;

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// The language of messages and tables.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    serde::Deserialize,
    serde::Serialize,
    clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Language {
    /// English.
    #[default]
    En,
    /// Chinese: 中文.
    Zh,
}

/// Who reads the output, which decides the wording of its texts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader {
    /// A person reads tables or pages.
    Person(Language),
    /// A spreadsheet reads CSV, whose values keep their source text. A person reads the errors and
    /// notes.
    Spreadsheet(Language),
    /// A program reads JSON, in which every text keeps its source text.
    Program,
}

static CHOSEN: OnceLock<Reader> = OnceLock::new();

/// Sets the reader for the whole process. Only the first call has an effect.
pub fn choose(reader: Reader) {
    let _ = CHOSEN.set(reader);
}

thread_local! {
    static READ_HERE: Cell<Option<Reader>> = const { Cell::new(None) };
}

fn reader() -> Reader {
    READ_HERE.get().or(CHOSEN.get().copied()).unwrap_or(Reader::Program)
}

/// Returns the reader's language.
pub fn chosen() -> Language {
    match reader() {
        Reader::Person(language) | Reader::Spreadsheet(language) => language,
        Reader::Program => Language::En,
    }
}

/// Returns the language of a file that is written for people. It follows `--lang` even with
/// `--output json`, which selects English for everything else.
pub fn of_files(flag: Option<Language>) -> Language {
    flag.filter(|_| READ_HERE.get().is_none()).unwrap_or_else(chosen)
}

/// Runs `work` for a person who reads `language`, for example for a console request.
pub fn reading<T>(language: Language, work: impl FnOnce() -> T) -> T {
    read_by(Reader::Person(language), work)
}

/// Runs `work` for a different reader on this thread.
pub fn read_by<T>(reader: Reader, work: impl FnOnce() -> T) -> T {
    let before = READ_HERE.replace(Some(reader));
    let done = work();
    READ_HERE.set(before);
    done
}

/// Runs a future for a different reader, on whichever threads poll it.
pub async fn awaited_by<T>(reader: Reader, work: impl Future<Output = T>) -> T {
    let mut work = Box::pin(work);
    std::future::poll_fn(|context| read_by(reader, || work.as_mut().poll(context))).await
}

/// Returns the two Chinese catalogues for the console's web pages. The first translates sentences,
/// and the second translates the names of fields and states.
pub fn for_pages() -> [BTreeMap<String, String>; 2] {
    [catalogue::PAGES, catalogue::FIELDS].map(|file| catalogue::entries(file).into_iter().collect())
}

/// Returns the Chinese for the titles, labels and effects of the console's forms.
pub fn for_forms() -> BTreeMap<String, String> {
    catalogue::entries(catalogue::FORMS).into_iter().collect()
}

/// Returns the two Chinese catalogues for the offline verifier page: its sentences, and the names of
/// fields and states.
pub fn for_verifier() -> [BTreeMap<String, String>; 2] {
    [catalogue::VERIFIER, catalogue::FIELDS]
        .map(|file| catalogue::entries(file).into_iter().collect())
}

impl Language {
    pub fn code(self) -> &'static str {
        match self {
            Self::En => "en",
            Self::Zh => "zh",
        }
    }

    /// Returns the language of a locale such as `zh_CN.UTF-8`.
    pub fn of_locale(locale: &str) -> Self {
        let language = locale.split(['_', '-', '.', '@']).next().unwrap_or_default();
        if language.eq_ignore_ascii_case("zh") { Self::Zh } else { Self::En }
    }

    /// Returns the system's language. The first locale variable that is set decides, as in other
    /// programs. If no variable is set on Windows, the user's display language decides.
    pub fn of_system() -> Self {
        let variables = ["LC_ALL", "LC_MESSAGES", "LANG"];
        let set = variables.iter().filter_map(|name| std::env::var(name).ok());
        #[cfg(windows)]
        let set = set.chain(sys_locale::get_locale());
        set.filter(|locale| !locale.is_empty())
            .map(|locale| Self::of_locale(&locale))
            .next()
            .unwrap_or_default()
    }

    /// Returns a sentence as people read it in this language.
    pub fn say(self, text: &str) -> Cow<'_, str> {
        let shown = match self {
            Self::En => catalogue::plain_english(text),
            Self::Zh => catalogue::sentence(text),
        };
        shown.map_or(Cow::Borrowed(text), Cow::Owned)
    }

    /// Returns the translated title for a field key or for the full wire name of an enum value.
    pub fn field(self, name: &str) -> Option<&'static str> {
        match self {
            Self::En => None,
            Self::Zh => catalogue::field(name),
        }
    }
}

/// Returns a sentence as people read it in the selected language.
pub fn say(text: &str) -> Cow<'_, str> {
    chosen().say(text)
}

/// Translates a sentence into the selected language, but never rewords English. Use it for text
/// that also becomes a JSON or CSV value.
pub fn translate(text: &str) -> Cow<'_, str> {
    match chosen() {
        Language::En => Cow::Borrowed(text),
        Language::Zh => say(text),
    }
}

/// Returns the language of the sentences in a result, or `None` if they keep their source text.
pub fn of_results() -> Option<Language> {
    match reader() {
        Reader::Person(language) => Some(language),
        Reader::Spreadsheet(_) | Reader::Program => None,
    }
}

/// Returns the reader for whom an error is worded when it becomes part of a result.
pub fn reader_of_results() -> Reader {
    of_results().map_or(Reader::Program, Reader::Person)
}

/// Returns the translated name of an enum value, for use inside a `sentence!`. Returns `None` if
/// that sentence is English.
pub fn in_result(wire_name: &str) -> Option<&'static str> {
    of_results()?.field(wire_name)
}

/// Marks a single word as needing a translation. The test for missing translations finds sentences
/// automatically, but finds a single word only inside a call to this function.
pub fn worded(word: &'static str) -> String {
    word.to_owned()
}

/// Marks a field's key as needing a translated title.
///
/// The test for missing titles scans the sources for keys that are passed to a record as literals.
/// It finds a key that is passed in a variable only through this marker.
pub const fn titled(key: &'static str) -> &'static str {
    key
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_with_a_semicolon_is_translated_in_a_list_of_causes() {
        let cause = "NO_QUORUM: no quorum: this node cannot confirm reads or commit writes until a \
                     majority of the nodes in every city responds; retry, or read with STALE_OK";
        let chinese = Language::Zh.say(cause);
        assert!(chinese.contains("未达到法定多数"), "{chinese}");
        let list = |cause: &str| format!("sh-1:7101: {cause}; wh-1:7201: {cause}");
        assert_eq!(Language::Zh.say(&list(cause)), list(&chinese));
    }

    #[test]
    fn a_sentence_with_a_colon_is_translated_before_a_quoted_cell() {
        registry_wording::remember(1 << 20);
        let missing =
            registry_wording::text!("the header is missing columns: {missing}", missing = "配额量");
        let english = format!("{missing}: \"代码, 名称\"");
        assert_eq!(Language::Zh.say(&english), "表头缺少列：配额量: \"代码, 名称\"");
    }

    #[test]
    fn a_path_with_a_separator_stays_as_typed() {
        use registry_wording::text;
        registry_wording::remember(1 << 20);
        let (line, heading) = (2, "credit");
        let cell = |file: &str| text!("line {line}, column {heading} of {file}");
        let cases = [
            (text!("cannot read {}", "a: b.csv"), "无法读取 a: b.csv"),
            (text!("line {line} of {file}", file = "a: b.csv"), "a: b.csv 第 2 行"),
            (cell("a: b; c.csv"), "a: b; c.csv 第 2 行“credit”列"),
            (cell("a.csv") + ": 1.5", "a.csv 第 2 行“credit”列: 1.5"),
        ];
        for (english, chinese) in cases {
            assert_eq!(Language::Zh.say(&english), chinese);
        }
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
