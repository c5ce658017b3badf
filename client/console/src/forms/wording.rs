//! Translates the catalogue's texts, and names commands and flags by their forms and fields.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use registry_command_context::advice::AdviceContext;
use registry_command_context::exit;
use registry_command_context::task::Task;
use registry_presentation::language::{self, Language, say};
use registry_presentation::words::with_readable_times;
use serde_json::Value;

use super::catalogue::{self, Operation, Unit};
use super::filling::Entered;
use crate::advice::{self, PROGRAM, without_commands};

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

/// Rewords a sentence as `without_commands` does, unless that could change an entered value.
pub(super) fn keeping_entered(sentence: &str, operation: &Operation, entered: &Entered) -> String {
    let marks = ["`", "--", PROGRAM];
    let could_change =
        |value: &String| marks.iter().any(|mark| value.contains(mark) && sentence.contains(mark));
    if entered.values().any(could_change) {
        return sentence.to_owned();
    }
    without_commands(sentence, Some(operation))
}

/// Returns the form that runs a command line, or the page that shows its result.
pub(crate) fn name_of_command(line: &str) -> Option<String> {
    let line = line.strip_prefix(PROGRAM).unwrap_or(line);
    // The form of `verify` also checks compliance documents.
    let line = line.strip_prefix("compliance ").filter(|of| *of == "verify").unwrap_or(line);
    let is_named = |command: &str| {
        line.strip_prefix(command).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    if let Some(form) = catalogue::all().find(|form| is_named(form.command)) {
        return Some(format!("“{}”", text(form.title)));
    }
    let mut pages = catalogue::PAGES.iter();
    let (page, _) = pages.find(|(_, commands)| commands.iter().any(|command| is_named(command)))?;
    Some(text(page).to_owned())
}

/// Returns the label of the field that sets a flag.
pub(crate) fn name_of_flag(flag: &str, operation: &Operation) -> Option<String> {
    let flag = flag.strip_prefix("--")?;
    let input = operation.inputs.iter().find(|of| of.flag == flag && !of.label.is_empty())?;
    Some(format!("“{}”", text(input.label)))
}

/// Converts an error to JSON for a form's page, in the user's language.
pub(super) fn fault(error: &anyhow::Error, operation: &Operation, task: Task, role: &str) -> Value {
    let mut fault = exit::as_json(error, &AdviceContext { task, role: role.to_owned() });
    fault["message"] = exit::message(error).into();
    for key in ["message", "hint", "where"] {
        if let Some(sentence) = fault[key].as_str() {
            let reword = if key == "hint" { advice::remedy } else { without_commands };
            fault[key] = reword(&with_readable_times(&say(sentence)), Some(operation)).into();
        }
    }
    for (index, other) in exit::further(error).iter().enumerate() {
        fault["further_errors"][index] = self::fault(other, operation, task, role);
    }
    if let Some(advice) = registry_support::table_file::advice_in_a_form(error) {
        fault["hint"] = say(advice).into();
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
            without_commands("add --propose, not --amounts; see `control approve`", Some(withdraw)),
            "add “A second person must approve this”, not --amounts; see “Approve a proposal”"
        );
    }

    #[test]
    fn a_command_is_replaced_with_its_arguments() {
        let withdraw = catalogue::find("cash withdraw", "firm").expect("a form");
        let rows = [
            ("use `day clear --date 2026-01-05` now", "use “Run the clearing” now"),
            ("then: registryctl day clear --date 2026-01-05", "then: “Run the clearing”"),
            ("see `day held --account 7`", "see the Settlement page"),
            ("run `pki list --account 7` or `none`", "run “pki list --account 7” or “none”"),
            ("give `--amount`, not `", "give “Amount”, not `"),
        ];
        for (message, reworded) in rows {
            assert_eq!(without_commands(message, Some(withdraw)), reworded);
        }
    }

    #[test]
    fn an_entered_value_is_never_reworded() {
        let withdraw = catalogue::find("cash withdraw", "firm").expect("a form");
        let entered = Entered::from([("document".to_owned(), "7--amount".to_owned())]);
        assert_eq!(keeping_entered("pay (7--amount)", withdraw, &entered), "pay (7--amount)");
    }
}
