//! Extracts the user-facing texts from the sources.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};

/// The macros whose string arguments are meant for developers or logs, or are translated by
/// their id.
const UNTRANSLATED_MACROS: [&str; 23] = [
    "messages",
    "diagnostic",
    "assert",
    "assert_eq",
    "assert_ne",
    "debug_assert",
    "debug_assert_eq",
    "panic",
    "unreachable",
    "todo",
    "trace",
    "debug",
    "info",
    "warn",
    "error",
    "include_str",
    "include_bytes",
    "env",
    "option_env",
    "format_description",
    "concat",
    "span",
    "event",
];

/// The names of the functions and methods that take a field's key as their first argument.
const GIVEN_KEYS: [&str; 11] = [
    ".with_field_name(",
    ".with(",
    ".with_wide(",
    ".with_words(",
    ".with_detail(",
    ".with_state(",
    ".with_nothing(",
    ".many(",
    ".list(",
    ".told(",
    "titled(",
];

/// Maps each English text to the first source file in which it was found.
pub(super) type Found = BTreeMap<String, String>;

/// Collects the sentences in a folder's Rust sources, excluding tests and the files whose path
/// contains one of `skipped`.
pub(super) fn in_folder(root: &Path, folder: &str, skipped: &[&str], found: &mut Found) {
    outside_macros(root, folder, skipped, &[], found);
}

/// Collects the sentences as [`in_folder`] does, except the templates of `macros`. If that list is
/// not empty, the messages of a type with `#[error_texts]` are skipped too.
pub(super) fn outside_macros(
    root: &Path,
    folder: &str,
    skipped: &[&str],
    macros: &[&str],
    found: &mut Found,
) {
    each_source(root, folder, ".rs", &mut |path, source| {
        if skipped.iter().any(|part| path.contains(part)) {
            return;
        }
        // The arguments of a logging macro are skipped.
        let silence = |source: String, name: &&str| source.replace(&format!("{name}!("), "trace!(");
        let mut source = macros.iter().fold(source.to_owned(), silence);
        if !macros.is_empty() {
            source = without_remembered_errors(&source);
        }
        for text in in_source(&source) {
            found.entry(text).or_insert_with(|| path.to_owned());
        }
    });
}

/// Renames the `#[error]` attributes of each type that has the attribute `#[error_texts]`.
fn without_remembered_errors(source: &str) -> String {
    let mut is_remembered = false;
    let types = source.split_inclusive("#[derive(").map(|part| {
        let is_renamed = std::mem::replace(&mut is_remembered, part.contains("#[error_texts]"));
        if is_renamed { part.replace("#[error(", "#[remembered(") } else { part.to_owned() }
    });
    types.collect()
}

/// Collects the field keys that a folder's sources add to records.
pub(super) fn keys_in_folder(root: &Path, folder: &str, found: &mut Found) {
    each_source(root, folder, ".rs", &mut |path, source| {
        for call in GIVEN_KEYS {
            for after in source.split(call).skip(1) {
                let key = after.trim_start().strip_prefix('"').and_then(|key| key.split_once('"'));
                if let Some((key, _)) = key.filter(|(key, _)| key.is_ascii() && !key.contains(' '))
                {
                    found.entry(key.to_owned()).or_insert_with(|| path.to_owned());
                }
            }
        }
    });
}

/// Collects the texts that the console's pages pass to the translation function `t`. Each text is a
/// literal in single quotes.
pub(super) fn in_pages(root: &Path, folder: &str, found: &mut Found) {
    const APOSTROPHE: &str = "\0";
    each_source(root, folder, ".js", &mut |path, source| {
        let source = source.replace("\\'", APOSTROPHE);
        for (at, call) in source.match_indices("t('") {
            let is_of_a_word = source[..at].ends_with(char::is_alphanumeric);
            let text = source[at + call.len()..].split_once('\'').filter(|_| !is_of_a_word);
            if let Some((text, _)) = text {
                found.entry(text.replace(APOSTROPHE, "'")).or_insert_with(|| path.to_owned());
            }
        }
    });
}

pub(super) fn each_source(
    root: &Path,
    folder: &str,
    ending: &str,
    work: &mut impl FnMut(&str, &str),
) {
    let mut names: Vec<_> = fs::read_dir(root.join(folder))
        .expect("a folder of the sources")
        .map(|entry| entry.expect("readable").file_name().into_string().expect("UTF-8"))
        .collect();
    names.sort_unstable();
    for name in names {
        let path = format!("{folder}/{name}");
        if root.join(&path).is_dir() {
            if !name.ends_with("tests") && name != "vendor" {
                each_source(root, &path, ending, work);
            }
        } else if name.ends_with(ending)
            && !name.ends_with("tests.rs")
            && !name.starts_with("test_")
        {
            let source = fs::read_to_string(root.join(&path)).expect("UTF-8");
            // Remove comments, because the tokenizer turns doc comments into attributes.
            let source: String = source
                .lines()
                .filter(|line| !line.trim_start().starts_with("//"))
                .flat_map(|line| [line, "\n"])
                .collect();
            work(&path, &source);
        }
    }
}

fn in_source(source: &str) -> Vec<String> {
    let mut texts = Vec::new();
    let tokens: TokenStream = source.parse().expect("Rust");
    collect(tokens, false, &mut texts);
    texts
}

/// Collects the texts in `tokens`. `is_said` is set inside a call to `say` or `worded`, where even
/// a single word must be translated.
fn collect(tokens: TokenStream, is_said: bool, texts: &mut Vec<String>) {
    let mut name = String::new();
    let (mut is_macro, mut is_attribute) = (false, false);
    // True from a `#[cfg(test)]` attribute until the end of the item that it marks.
    let mut is_test = false;
    // Whether the tokens belong to a constant named `WHAT`. Such a constant names one of the
    // auditor's checks, so its text needs a translation even if it is a single word.
    let mut is_what = false;
    for token in tokens {
        match token {
            TokenTree::Ident(ident) => {
                is_what |= name == "const" && ident == "WHAT";
                (name, is_macro) = (ident.to_string(), false);
            }
            TokenTree::Punct(sign) => {
                is_macro = sign.as_char() == '!' && !name.is_empty();
                is_attribute = sign.as_char() == '#' || (is_attribute && sign.as_char() == '!');
                is_test &= sign.as_char() != ';';
                if !['!', ':'].contains(&sign.as_char()) {
                    name.clear();
                }
            }
            TokenTree::Group(group) if is_attribute => {
                is_attribute = false;
                is_test |= group.stream().to_string().replace(' ', "") == "cfg(test)";
                collect_attribute(&group, texts);
            }
            TokenTree::Group(group) => {
                let is_silent = is_macro && UNTRANSLATED_MACROS.contains(&name.as_str());
                let is_told = !is_silent && name != "expect" && !is_test;
                if is_told {
                    // The first argument of a call to `check` names an audit check. It needs a
                    // translation even if it is a single word.
                    let first = group.stream().into_iter().next().filter(|_| name == "check");
                    let what = first.and_then(|first| text_of(&first.to_string()));
                    texts.extend(what.filter(|what| !is_sentence(what)));
                    let is_said = !is_macro && (name == "say" || name == "worded");
                    collect(group.stream(), is_said, texts);
                }
                is_test &= group.delimiter() != Delimiter::Brace;
                name.clear();
            }
            TokenTree::Literal(literal) => {
                let text = text_of(&literal.to_string());
                let is_said = std::mem::take(&mut is_what) || is_said;
                let text = text.filter(|text| is_said || is_sentence(text));
                texts.extend(text.filter(|_| !is_test));
            }
        }
    }
}

/// Collects the message of an `#[error("…")]` attribute.
fn collect_attribute(group: &Group, texts: &mut Vec<String>) {
    let mut tokens = group.stream().into_iter();
    let is_error = matches!(tokens.next(), Some(TokenTree::Ident(name)) if name == "error");
    if let (true, Some(TokenTree::Group(said))) = (is_error, tokens.next()) {
        collect(said.stream(), false, texts);
    }
}

/// Returns the value of a string literal. Returns `None` for other literals, including raw strings,
/// which are not meant for users.
fn text_of(literal: &str) -> Option<String> {
    let inside = literal.strip_prefix('"')?.strip_suffix('"')?;
    let (mut text, mut rest) = (String::new(), inside.chars().peekable());
    while let Some(letter) = rest.next() {
        if letter != '\\' {
            text.push(letter);
            continue;
        }
        match rest.next()? {
            'n' => text.push('\n'),
            't' => text.push('\t'),
            'r' => text.push('\r'),
            '0' => text.push('\0'),
            '\n' => while rest.next_if(|next| next.is_whitespace()).is_some() {},
            'x' => text.extend(
                u8::from_str_radix(&rest.by_ref().take(2).collect::<String>(), 16)
                    .ok()
                    .map(char::from),
            ),
            'u' => {
                let code: String = rest.by_ref().skip(1).take_while(|next| *next != '}').collect();
                text.extend(u32::from_str_radix(&code, 16).ok().and_then(char::from_u32));
            }
            other => text.push(other),
        }
    }
    Some(text)
}

/// Returns whether a text looks like a sentence: it has two words, or one word and an argument.
/// Paths and keys do not count as words.
pub(super) fn is_sentence(text: &str) -> bool {
    let mut without = String::new();
    let mut depth = 0_i32;
    for letter in text.chars() {
        match letter {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ if depth == 0 => without.push(letter),
            _ => {}
        }
    }
    let is_word = |word: &str| {
        let word = word.trim_matches(|letter: char| !letter.is_alphanumeric());
        word.len() > 1 && word.chars().all(|l| l.is_alphabetic() || l == '\'' || l == '-')
    };
    let words = without.split_whitespace().filter(|word| is_word(word)).count();
    words > 1 || (words == 1 && text.contains('{') && text.contains(' '))
}

#[test]
fn sentences_are_found_and_logs_are_not() {
    let source = r#"
        #[error("no price of {0} on {date}")]
        struct A;
        #[doc = "not told"]
        fn a() {
            tracing::warn!("only in the log");
            bail!(Usage(format!("give {name}, \
                or nothing")));
            b.expect("it is there");
            match error { _ => "this is told" }
            let (key, path) = ("account_id", "src/errors.rs");
            const WHAT: &str = "membership";
            check("recovery", true, worded("none"));
        }
        #[cfg(test)]
        mod tests { fn c() { d("a test says so"); } }
        const E: &str = "said \"again\" {{}}";
    "#;
    let expected = [
        "no price of {0} on {date}",
        "give {name}, or nothing",
        "this is told",
        "membership",
        "recovery",
        "none",
        "said \"again\" {{}}",
    ];
    assert_eq!(in_source(source), expected);
}
