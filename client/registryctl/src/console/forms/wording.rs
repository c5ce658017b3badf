//! Translates the catalogue's texts, and adapts the command line's advice to the forms.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::Value;

use super::catalogue::{self, Operation, Unit};
use crate::advice::AdviceContext;
use crate::exit;
use crate::language::{self, Language, say};
use crate::task::Task;
use crate::words::with_readable_times;

static CHINESE: LazyLock<BTreeMap<String, String>> = LazyLock::new(language::for_forms);

/// Returns a text of the catalogue in the user's language.
pub(super) fn text(english: &'static str) -> &'static str {
    let chinese = (language::chosen() == Language::Zh).then(|| CHINESE.get(english)).flatten();
    chinese.map_or(english, String::as_str)
}

pub(super) fn unit(unit: Unit) -> &'static str {
    match (unit, language::chosen()) {
        (Unit::None, _) => "",
        (Unit::PerCent, _) => "%",
        (Unit::Tonnes, Language::En) => "t",
        (Unit::Tonnes, Language::Zh) => "吨",
        (Unit::Yuan, Language::En) => "CNY",
        (Unit::Yuan, Language::Zh) => "元",
        (Unit::YuanPerTonne, Language::En) => "CNY/t",
        (Unit::YuanPerTonne, Language::Zh) => "元/吨",
    }
}

/// Names an account by its number, and by its holder if the caller may read the name.
pub(super) fn account(number: &str, holder: Option<String>) -> String {
    match (holder, language::chosen()) {
        (Some(name), Language::En) => format!("account {number} ({name})"),
        (None, Language::En) => format!("account {number}"),
        (Some(name), Language::Zh) => format!("{name}（账户 {number}）"),
        (None, Language::Zh) => format!("{number} 号账户"),
    }
}

/// Replaces each name in braces with its value. Returns `None` if a value is missing. Braces within
/// a value stay text.
pub(super) fn filled(template: &str, value: impl Fn(&str) -> Option<String>) -> Option<String> {
    let mut parts = template.split('{');
    let start = parts.next()?.to_owned();
    parts.try_fold(start, |text, part| {
        let (name, rest) = part.split_once('}')?;
        Some(text + &value(name)? + rest)
    })
}

/// Replaces the commands and flags that a message names with the titles of their forms and fields.
pub(super) fn without_commands(message: &str, operation: &Operation) -> String {
    let titled = catalogue::all().fold(message.to_owned(), |message, named| {
        message.replace(&format!("`{}`", named.command), &format!("“{}”", text(named.title)))
    });
    let mut parts = titled.split("--");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |message, part| {
        let rest =
            part.trim_start_matches(|letter: char| letter.is_ascii_alphanumeric() || letter == '-');
        let flag = &part[..part.len() - rest.len()];
        match operation.inputs.iter().find(|input| input.flag == flag && !input.label.is_empty()) {
            Some(input) => format!("{message}“{}”{rest}", text(input.label)),
            None => format!("{message}--{part}"),
        }
    })
}

/// Converts an error to JSON for a form's page, in the user's language.
pub(super) fn fault(error: &anyhow::Error, operation: &Operation, task: Task, role: &str) -> Value {
    let mut fault = exit::as_json(error, &AdviceContext { task, role: role.to_owned() });
    fault["message"] = exit::message(error).into();
    for key in ["message", "hint", "where"] {
        if let Some(sentence) = fault[key].as_str() {
            fault[key] = without_commands(&with_readable_times(&say(sentence)), operation).into();
        }
    }
    fault
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_never_read_as_a_placeholder() {
        let value = |name: &str| (name == "name").then(|| "{amount}".to_owned());
        assert_eq!(filled("for {name}.", value).as_deref(), Some("for {amount}."));
        assert_eq!(filled("for {other}.", value), None);
    }

    #[test]
    fn advice_names_forms_and_fields() {
        let withdraw = catalogue::find("cash withdraw", "firm").expect("a form");
        assert_eq!(
            without_commands("add --propose, not --amounts; see `control approve`", withdraw),
            "add “A second person must approve this”, not --amounts; see “Approve a proposal”"
        );
    }
}
