//! Translates the messages that a node sends as an id with arguments.
//!
//! The template is translated before the arguments are filled in, so nothing is parsed, and a
//! user's text cannot prevent the translation.

use std::collections::{BTreeMap, HashMap};
use std::sync::LazyLock;

use registry_proto::registry::MessagePart;

use super::template::Template;
use super::{Language, catalogue, of_results};

/// The Chinese templates. An entry's context is the message's id.
pub const CHINESE: &str = include_str!("../../zh/messages.po");
/// The ledger's frozen sentences. Versions 1 to 15 of the rules stored them without an id.
const FROZEN: &str = include_str!("../../../../../node/ledger/src/base/message/frozen.txt");

/// A message's current templates.
struct Wording {
    english: String,
    chinese: String,
}

static BY_ID: LazyLock<BTreeMap<String, Wording>> = LazyLock::new(|| {
    // The catalogue is embedded, and a test fails if it cannot be parsed.
    let Ok(catalog) = catalogue::read(CHINESE) else { return BTreeMap::new() };
    let entries = catalog.messages().filter(|entry| entry.is_translated()).filter_map(|entry| {
        let (english, chinese) = (entry.msgid().to_owned(), entry.msgstr().ok()?.to_owned());
        Some((entry.msgctxt()?.to_owned(), Wording { english, chinese }))
    });
    entries.collect()
});

/// Returns whether a key of an error's metadata holds the message's id or one of its arguments.
pub fn is_message_key(key: &str) -> bool {
    key == "message_id" || key.starts_with("arg_")
}

/// Returns the message that an error's metadata describes, as people read it.
///
/// Returns `None` if the metadata has no id, or an id from a later release.
pub fn say(language: Language, metadata: &BTreeMap<String, String>) -> Option<String> {
    say_phrase(language, metadata, "")
}

/// Returns a message of a response as the reader of the result gets it. Programs get the node's own
/// `sentence`, and so does everybody if the node sent no known id.
pub fn in_result(parts: &[MessagePart], sentence: &str) -> String {
    let parts = parts.iter().map(|part| (part.key.clone(), part.value.clone()));
    let translated = of_results().and_then(|language| say(language, &parts.collect()));
    translated.unwrap_or_else(|| sentence.to_owned())
}

fn say_phrase(
    language: Language,
    metadata: &BTreeMap<String, String>,
    prefix: &str,
) -> Option<String> {
    let id = metadata.get(&format!("{prefix}message_id"))?;
    let wording = BY_ID.get(id)?;
    let template = Template::parse(match language {
        Language::En => &wording.english,
        Language::Zh => &wording.chinese,
    })?;
    let value = |name| {
        let key = format!("{prefix}arg_{name}");
        let value = metadata.get(&key)?;
        let origins = metadata.get(&format!("{key}-origins"));
        registry_wording::import(origins.map_or("", String::as_str));
        let translated = say_phrase(language, metadata, &format!("{key}-"))
            .or_else(|| pledge_state(language, id, name, value))
            // A quoted cause has no id, and is translated by its origin.
            .or_else(|| template.translates(name).then(|| catalogue::sentence(value))?);
        Some((name, translated.unwrap_or_else(|| value.clone())))
    };
    let values: Vec<_> = template.arguments().into_iter().map(value).collect::<Option<_>>()?;
    let arguments: Vec<_> = values.iter().map(|(name, value)| (*name, value.as_str())).collect();
    Some(template.filled(&arguments, str::to_owned))
}

/// Translates the argument `name` of the message `id`, if the argument is a pledge's state.
fn pledge_state(language: Language, id: &str, name: &str, value: &str) -> Option<String> {
    let is_state = id.starts_with("pledge.") && name == "state";
    language.field(&format!("PLEDGE_STATUS_{value}")).filter(|_| is_state).map(str::to_owned)
}

/// Iterates over the id and the frozen template of each message that has such a template.
fn frozen_templates() -> impl Iterator<Item = (&'static str, &'static str)> {
    FROZEN.lines().filter_map(|line| line.split_once(' '))
}

/// Returns whether a template has enough text of its own to be recognized in a sentence.
fn is_recognizable(template: &str) -> bool {
    let has_letters = |literal: &str| literal.contains(char::is_alphabetic);
    template.contains(' ')
        && Template::parse(template).is_some_and(|parsed| parsed.literals().any(has_letters))
}

/// Returns the Chinese for each template that a node sends, for sentences that arrive without an
/// id. A node sends a message's frozen template if the message has one.
pub fn chinese_by_sentence() -> Vec<(String, String)> {
    let frozen: HashMap<&str, &str> = frozen_templates().collect();
    let sent = BY_ID.iter().map(|(id, wording)| {
        (frozen.get(id.as_str()).copied().unwrap_or(&wording.english), wording)
    });
    let all: BTreeMap<&str, &Wording> = sent.collect();
    let recognizable = all.into_iter().filter(|(english, _)| is_recognizable(english));
    recognizable.map(|(english, wording)| (english.to_owned(), wording.chinese.clone())).collect()
}

/// Returns the Chinese of the messages that are a single word.
pub(super) fn chinese_words() -> HashMap<String, String> {
    let words = BY_ID.values().filter(|wording| !wording.english.contains([' ', '{']));
    words.map(|wording| (wording.english.clone(), wording.chinese.clone())).collect()
}

/// Returns each frozen template with its current English, if the two differ or contain a phrase.
pub fn english_by_sentence() -> Vec<(String, String)> {
    let reworded = frozen_templates().filter(|(_, frozen)| is_recognizable(frozen));
    let reworded = reworded.filter_map(|(id, frozen)| {
        let wording = BY_ID.get(id)?;
        let chinese = Template::parse(&wording.chinese)?;
        let phrases = chinese.arguments().into_iter().filter(|name| chinese.translates(name));
        let english = phrases.fold(wording.english.clone(), |english, name| {
            english.replace(&format!("{{{name}}}"), &format!("{{{name}!}}"))
        });
        (english != frozen).then(|| (frozen.to_owned(), english))
    });
    reworded.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translate(metadata: &[(&str, &str)]) -> Option<String> {
        say(
            Language::Zh,
            &metadata.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect(),
        )
    }

    #[test]
    fn the_states_of_a_pledge_are_translated() {
        let text = translate(&[
            ("message_id", "pledge.wrong_state"),
            ("arg_pledge", "1"),
            ("arg_state", "MARGIN_CALL"),
            ("arg_needed", "DEFAULTED"),
            ("arg_needed-message_id", "pledge.state"),
            ("arg_needed-arg_state", "DEFAULTED"),
        ]);
        assert_eq!(text.as_deref(), Some("质押 1 的状态为“待追加担保”，此操作需要“已违约”"));
    }

    #[test]
    fn separators_and_braces_in_a_users_text_do_not_prevent_the_translation() {
        let name = "unit 1: boiler; no pledge 3 {installation}";
        let id = ("message_id", "compliance.installation_repeated");
        let chinese = translate(&[id, ("arg_installation", name)]).expect("a known id");
        assert!(chinese.contains(name), "{chinese}");
        assert!(!chinese.replace(name, "").contains(char::is_lowercase), "{chinese}");
    }

    #[test]
    fn a_phrase_is_translated_by_its_own_id() {
        let metadata = [
            ("message_id", "rejection.in_trade"),
            ("arg_trade", "7"),
            ("arg_cause", "any later wording"),
            ("arg_cause-message_id", "settlement.unknown_bank"),
            ("arg_cause-arg_bank", "102"),
        ];
        assert_eq!(translate(&metadata).as_deref(), Some("成交 7：结算银行 102 不存在"));
    }

    #[test]
    fn a_quoted_cause_is_translated_by_the_origin_that_the_node_sends() {
        registry_wording::remember(1 << 20);
        let template = "the node is configured for the city {}, not for {city}";
        let chinese = translate(&[
            ("message_id", "raft.admission_foreign"),
            ("arg_node_id", "7"),
            ("arg_why", "the node is configured for the city 甲; 乙, not for 丙: 丁"),
            ("arg_why-origins", &format!("{template}\t0=甲; 乙\tcity=丙: 丁")),
        ]);
        let chinese = chinese.expect("a known id");
        assert!(chinese.contains("甲; 乙") && chinese.contains("丙: 丁"), "{chinese}");
        assert!(!chinese.contains(char::is_lowercase), "{chinese}");
    }

    #[test]
    fn an_unknown_id_or_a_missing_argument_gives_no_translation() {
        assert_eq!(translate(&[("message_id", "lock.of_a_later_release")]), None);
        assert_eq!(translate(&[("message_id", "settlement.unknown_bank")]), None);
    }
}
