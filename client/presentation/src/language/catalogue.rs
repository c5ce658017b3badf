//! The catalogues, in gettext's format: Chinese translations, and plain English for sentences that
//! cannot be reworded in the source.

use std::collections::HashMap;
use std::sync::LazyLock;

use polib::catalog::Catalog;
use polib::po_file::{self, POParseError, POParseOptions};

use super::index::Index;
use super::template::{ENDS, Template};
use super::{Language, messages, system};

/// The Chinese catalogues of sentences. There is one each for help, the commands, the libraries,
/// the nodes and the exceptions report.
///
/// The last two catalogues are edited by hand. One has the sentences that only nodes of older
/// releases send, and the other has the sentences that are composed from single words.
pub const SENTENCES: [(&str, &str); 7] = [
    ("help.po", include_str!("../../zh/help.po")),
    (COMMANDS, include_str!("../../zh/registryctl.po")),
    ("client.po", include_str!("../../zh/client.po")),
    ("node.po", include_str!("../../zh/node.po")),
    ("exceptions.po", include_str!("../../zh/exceptions.po")),
    (OLDER_NODES, include_str!("../../zh/older-nodes.po")),
    ("composed.po", include_str!("../../zh/composed.po")),
];
/// The catalogue whose templates are looked up by `say!` and `sentence!`, and are never matched.
pub const COMMANDS: &str = "registryctl.po";
pub const OLDER_NODES: &str = "older-nodes.po";
/// The titles of fields by key, and the names of enum values by wire name.
pub const FIELDS: &str = include_str!("../../zh/fields.po");
/// The catalogue for the console's pages. The pages substitute the arguments themselves, in the
/// browser.
pub const PAGES: &str = include_str!("../../zh/console.po");
/// Plain English for the commands' sentences that are also JSON or CSV values.
pub const RELEASED: &str = include_str!("../../en/released.po");

/// The catalogue for the texts that describe the console's forms.
pub const FORMS: &str = include_str!("../../zh/forms.po");
/// The catalogue for the offline verifier page, which also substitutes the arguments itself.
pub const VERIFIER: &str = include_str!("../../zh/verifier.po");

/// The maximum nesting depth of translated arguments.
const DEPTH: usize = 6;

static CHINESE: LazyLock<Catalogue> = LazyLock::new(|| {
    let (commands, others): (Vec<_>, _) =
        SENTENCES.into_iter().partition(|(name, _)| *name == COMMANDS);
    let all = |files: Vec<(&'static str, &'static str)>| {
        files.into_iter().flat_map(|(_, file)| entries(file))
    };
    Catalogue {
        fields: entries(FIELDS).into_iter().collect(),
        translates_system_errors: true,
        words: messages::chinese_words(),
        ..Catalogue::load(all(commands), all(others).chain(messages::chinese_by_sentence()))
    }
});
static PLAIN_ENGLISH: LazyLock<Catalogue> =
    LazyLock::new(|| Catalogue::load(entries(RELEASED), messages::english_by_sentence()));

#[derive(Default)]
struct Catalogue {
    /// The texts without arguments.
    whole: HashMap<String, String>,
    /// The commands' templates, by their source text.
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
        let end = ENDS.into_iter().find(|end| text.contains(end))?;
        let (mut parts, mut is_known, mut rest) = (Vec::new(), false, Some(text));
        while let Some(text) = rest {
            // Try to translate the remaining text as a whole first, because one sentence can itself
            // contain the separator.
            let whole = (!parts.is_empty()).then(|| self.one(text, depth)).flatten();
            if whole.is_none()
                && let Some((zh, after)) = self.across_separator(text, end, depth)
            {
                parts.push(zh);
                (is_known, rest) = (true, after);
                continue;
            }
            let split = text.split_once(end).filter(|_| whole.is_none());
            let part = split.map_or(text, |(part, _)| part);
            let zh = whole.or_else(|| self.sentence(part, depth));
            is_known |= zh.is_some();
            parts.push(zh.unwrap_or_else(|| part.to_owned()));
            rest = split.map(|(_, rest)| rest);
        }
        is_known.then(|| parts.join(end))
    }

    /// Translates the first two parts of a text together, if they end with a catalogue entry that
    /// contains the separator between them. Also returns the remaining parts.
    fn across_separator<'t>(
        &self,
        text: &'t str,
        end: &str,
        depth: usize,
    ) -> Option<(String, Option<&'t str>)> {
        let mut separators = text.match_indices(end).map(|(at, _)| at);
        let (first, second) = (separators.next()?, separators.next());
        let pair = &text[..second.unwrap_or(text.len())];
        let labelled = |(at, colon): (usize, &str)| {
            let (label, zh) = (&pair[..at], self.whole.get(&pair[at + colon.len()..])?);
            Some(format!("{}: {zh}", self.sentence(label, depth).as_deref().unwrap_or(label)))
        };
        // A file's fault is followed by the quoted content of its cell.
        let is_quoting = text[pair.len()..].starts_with(": \"");
        let filled = || if is_quoting { self.by_template(pair, depth) } else { None };
        let alone = self.whole.get(pair).cloned().or_else(filled);
        let zh = alone.or_else(|| pair[..first].match_indices(": ").find_map(labelled))?;
        Some((zh, second.map(|at| &text[at + end.len()..])))
    }

    fn sentence(&self, text: &str, depth: usize) -> Option<String> {
        self.one(text, depth).or_else(|| self.parts(text, depth))
    }

    /// Translates a text that matches a single catalogue entry.
    fn one(&self, text: &str, depth: usize) -> Option<String> {
        if let Some(zh) = self.whole.get(text) {
            return Some(zh.clone());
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
            is_meant.then(|| {
                zh.filled(&arguments, |text| {
                    let word = || self.words.get(text).cloned();
                    inner(text).or_else(word).unwrap_or_else(|| text.to_owned())
                })
            })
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

/// Returns the template that people read instead of a command's source text, if the two differ.
pub(super) fn own_template(language: Language, source: &str) -> Option<&'static str> {
    let catalogue = match language {
        Language::En => &PLAIN_ENGLISH,
        Language::Zh => &CHINESE,
    };
    catalogue.own.get(source).map(String::as_str)
}

pub(super) fn field(name: &str) -> Option<&'static str> {
    CHINESE.fields.get(name).map(String::as_str)
}
