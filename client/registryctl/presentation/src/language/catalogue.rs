//! The catalogues, in gettext's format: Chinese translations, and today's English for the
//! ledger's frozen sentences.

use std::collections::HashMap;
use std::sync::LazyLock;

use polib::catalog::Catalog;
use polib::po_file::{self, POParseError, POParseOptions};
use registry_wording::SEPARATORS;

use super::index::Index;
use super::template::Template;
use super::{messages, system};

/// The Chinese catalogues of sentences. There is one each for help, the commands, the libraries,
/// the nodes, the ledger and the exceptions report.
pub const SENTENCES: [(&str, &str); 6] = [
    ("help.po", include_str!("../../zh/help.po")),
    (COMMANDS, include_str!("../../zh/registryctl.po")),
    ("client.po", include_str!("../../zh/client.po")),
    ("node.po", include_str!("../../zh/node.po")),
    ("ledger.po", include_str!("../../zh/ledger.po")),
    ("exceptions.po", include_str!("../../zh/exceptions.po")),
];
/// The catalogue of the templates of `say!` and `sentence!`.
pub const COMMANDS: &str = "registryctl.po";
/// Codes, and the single words that are translated only as an argument of a template.
const WORDS: &str = include_str!("../../zh/words.po");
/// The titles of fields by key, and the names of enum values by wire name.
pub const FIELDS: &str = include_str!("../../zh/fields.po");
/// The catalogue for the console's pages. The pages substitute the arguments themselves, in the
/// browser.
pub const PAGES: &str = include_str!("../../zh/console.po");

/// The catalogue for the texts that describe the console's forms.
pub const FORMS: &str = include_str!("../../zh/forms.po");
/// The catalogue for the offline verifier page, which also substitutes the arguments itself.
pub const VERIFIER: &str = include_str!("../../zh/verifier.po");

/// The maximum nesting depth of translated arguments.
const DEPTH: usize = 6;

static CHINESE: LazyLock<Catalogue> = LazyLock::new(|| {
    let sentences = SENTENCES.into_iter().flat_map(|(_, file)| entries(file));
    let (codes, words): (Vec<_>, Vec<_>) =
        entries(WORDS).into_iter().partition(|(word, _)| *word == word.to_uppercase());
    Catalogue {
        fields: entries(FIELDS).into_iter().collect(),
        translates_system_errors: true,
        words: words.into_iter().chain(messages::chinese_words()).collect(),
        ..Catalogue::load(sentences.chain(codes), messages::chinese_by_sentence())
    }
});
static PLAIN_ENGLISH: LazyLock<Catalogue> =
    LazyLock::new(|| Catalogue::load([], messages::english_by_sentence()));

#[derive(Default)]
struct Catalogue {
    /// The texts without arguments.
    whole: HashMap<String, String>,
    /// The templates of the current sources, by their English text.
    own: HashMap<String, String>,
    /// The templates against which finished texts are matched.
    templates: Index,
    /// Single words, which are translated only where a template expects a phrase. Elsewhere they
    /// could be values that a user typed.
    words: HashMap<String, String>,
    fields: HashMap<String, String>,
    translates_system_errors: bool,
}

/// Parses a catalogue. It skips the source comments, which only translators need.
pub fn read(text: &str) -> Result<Catalog, POParseError> {
    let options = POParseOptions { message_body_only: true, ..POParseOptions::new() };
    po_file::parse_from_reader_with_option(text.as_bytes(), &options)
}

/// Returns the source text and the display text of each translated entry.
pub fn entries(text: &str) -> Vec<(String, String)> {
    // The catalogues are embedded, and a test fails if one cannot be parsed.
    let Ok(catalog) = read(text) else { return Vec::new() };
    let translated = catalog.messages().filter(|message| message.is_translated());
    let texts = translated.filter_map(|message| {
        Some((message.msgid().to_owned(), message.msgstr().ok()?.to_owned()))
    });
    texts.collect()
}

impl Catalogue {
    fn load(
        own: impl IntoIterator<Item = (String, String)>,
        matched: impl IntoIterator<Item = (String, String)>,
    ) -> Self {
        let (mut loaded, mut templates) = (Self::default(), Vec::new());
        let own = own.into_iter().map(|entry| (entry, true));
        for ((en, zh), is_own) in own.chain(matched.into_iter().map(|entry| (entry, false))) {
            if !en.contains(['{', '}']) && !zh.contains(['{', '}']) {
                loaded.whole.insert(en, zh);
                continue;
            }
            match Template::parse(&en).filter(Template::has_arguments) {
                Some(_) if is_own => drop(loaded.own.insert(en, zh)),
                Some(source) => templates.extend(Template::parse(&zh).map(|zh| (source, zh))),
                None => drop(loaded.whole.insert(unescaped(&en), unescaped(&zh))),
            }
        }
        Self { templates: Index::new(templates), ..loaded }
    }

    /// Splits a composed text at a separator and translates each part.
    fn parts(&self, text: &str, depth: usize) -> Option<String> {
        let depth = depth.checked_sub(1)?;
        let end = SEPARATORS.into_iter().find(|end| text.contains(end))?;
        let (mut parts, mut is_known, mut rest) = (Vec::new(), false, Some(text));
        while let Some(text) = rest {
            // Try to translate the remaining text as a whole first, because one sentence can itself
            // contain the separator.
            let whole = (!parts.is_empty()).then(|| self.one(text, depth)).flatten();
            let split = text.split_once(end).filter(|_| whole.is_none());
            let part = split.map_or(text, |(part, _)| part);
            let zh = whole.or_else(|| self.sentence(part, depth));
            is_known |= zh.is_some();
            parts.push(zh.unwrap_or_else(|| part.to_owned()));
            rest = split.map(|(_, rest)| rest);
        }
        is_known.then(|| parts.join(end))
    }

    fn sentence(&self, text: &str, depth: usize) -> Option<String> {
        self.one(text, depth)
            .or_else(|| self.joined(text, depth))
            .or_else(|| self.parts(text, depth))
    }

    /// Translates a text that joins other texts with sentences that must not be split: remembered
    /// sentences, and entries that contain a separator.
    fn joined(&self, text: &str, depth: usize) -> Option<String> {
        let depth = depth.checked_sub(1)?;
        let pieces = registry_wording::pieces(text, |piece| {
            let has_separator = SEPARATORS.iter().any(|separator| piece.contains(separator));
            let entry = self.whole.get(piece).filter(|_| has_separator).cloned();
            entry.or_else(|| self.by_origin(piece, depth))
        });
        pieces.iter().find(|piece| piece.found.is_some())?;
        let translated = pieces.into_iter().map(|piece| {
            let zh = piece.found.or_else(|| self.sentence(piece.text, depth));
            format!("{}{}", zh.as_deref().unwrap_or(piece.text), piece.separator)
        });
        Some(translated.collect())
    }

    /// Fills a remembered sentence's arguments into the translation of its template.
    fn by_origin(&self, text: &str, depth: usize) -> Option<String> {
        let origin = registry_wording::origin(text)?;
        let template = Template::parse(self.own.get(&origin.template)?)?;
        let arguments = origin.arguments.iter().map(|(name, value)| (&**name, &**value));
        Some(template.filled(&Vec::from_iter(arguments), |text| self.argument(text, depth)))
    }

    /// Translates an argument that its template marks as a phrase.
    fn argument(&self, text: &str, depth: usize) -> String {
        let sentence = depth.checked_sub(1).and_then(|depth| self.sentence(text, depth));
        sentence.or_else(|| self.words.get(text).cloned()).unwrap_or_else(|| text.to_owned())
    }

    /// Translates a text that matches a single catalogue entry.
    fn one(&self, text: &str, depth: usize) -> Option<String> {
        if let Some(zh) = self.whole.get(text) {
            return Some(zh.clone());
        }
        if let Some(zh) = self.by_origin(text, depth) {
            return Some(zh);
        }
        if let Some((reason, said)) = after_reason(text) {
            // This prefix is not a reason code, and can be part of a catalogue entry.
            if reason == "WARNING: "
                && let Some(zh) = self.by_template(text, depth)
            {
                return Some(zh);
            }
            return self.sentence(said, depth).map(|said| format!("{reason}{said}"));
        }
        if self.translates_system_errors
            && let Some(zh) = system::error(text)
        {
            return Some(zh);
        }
        self.by_template(text, depth)
    }

    fn by_template(&self, text: &str, depth: usize) -> Option<String> {
        let inner = |text: &str| self.sentence(text, depth.checked_sub(1)?);
        self.templates.candidates(text).find_map(|(en, zh)| {
            let arguments = en.matched(text)?;
            let is_meant = en.admits(zh, &arguments, |text| inner(text).is_some());
            is_meant.then(|| zh.filled(&arguments, |text| self.argument(text, depth)))
        })
    }
}

/// Splits a message into its prefix, `REASON: ` or `REASON (field): `, and its sentence.
fn after_reason(text: &str) -> Option<(&str, &str)> {
    let (reason, _) = text.split_once(": ")?;
    let code = reason.split_once(" (").map_or(reason, |(code, _)| code);
    let is_code = code.len() > 2 && code.bytes().all(|b| b.is_ascii_uppercase() || b == b'_');
    is_code.then(|| text.split_at(reason.len() + 2))
}

/// Turns `{{` and `}}` into single braces. The catalogue doubles braces as `format!` does, even in
/// texts without arguments.
fn unescaped(text: &str) -> String {
    text.replace("{{", "{").replace("}}", "}")
}

pub fn sentence(text: &str) -> Option<String> {
    CHINESE.sentence(text, DEPTH)
}

pub(super) fn plain_english(text: &str) -> Option<String> {
    PLAIN_ENGLISH.sentence(text, DEPTH)
}

/// Returns the Chinese template for a command's source text.
pub(super) fn chinese_template(source: &str) -> Option<&'static str> {
    CHINESE.own.get(source).map(String::as_str)
}

pub(super) fn field(name: &str) -> Option<&'static str> {
    CHINESE.fields.get(name).map(String::as_str)
}
