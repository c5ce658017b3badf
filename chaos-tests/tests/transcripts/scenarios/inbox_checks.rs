//! Reads the output of `registryctl inbox`, and checks the invariants of every inbox.

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::call::Call;
use crate::session::Session;

const LISTS: [&str; 3] = ["for_me", "waiting", "deadlines"];
/// The lower-case words in the scenarios' names and identities, which are not translated.
const NAMES: [&str; 7] = ["firm", "registry", "officer", "operator", "province", "bank", "wuhan"];

/// Returns the open items, each with the name of its list in the key `list`.
pub(super) fn items(inbox: &Value) -> anyhow::Result<Vec<Value>> {
    let mut items = Vec::new();
    for list in LISTS {
        for mut item in inbox[list].as_array().context("the output is not an inbox")?.clone() {
            item["list"] = list.into();
            items.push(item);
        }
    }
    Ok(items)
}

/// Returns the flags of the first suggestion of the command that these arguments begin with.
pub(super) fn suggested_flags(inbox: &Value, arguments: &[String]) -> anyhow::Result<Vec<String>> {
    let words = arguments.iter().take_while(|word| !word.starts_with("--"));
    let (command, items) = (words.cloned().collect::<Vec<_>>().join(" "), items(inbox)?);
    let news = inbox["for_information"].as_array().into_iter().flatten();
    let mut actions =
        items.iter().chain(news).filter_map(|item| item["actions"].as_array()).flatten();
    let action = actions.find(|action| action["command"] == command);
    let action = action.with_context(|| format!("the inbox does not suggest `{command}`"))?;
    let mut flags = Vec::new();
    for (flag, value) in action["values"].as_object().context("an action has no values")? {
        let value = value.as_str().context("a flag's value is not a string")?;
        flags.extend([format!("--{flag}"), value.to_owned()]);
    }
    Ok(flags)
}

/// Checks that an inbox has a log index, and that its Chinese form has no English left.
pub(super) async fn check(session: &Session, user: &str, inbox: &Value) -> anyhow::Result<()> {
    ensure!(inbox["stamp"]["log_index"].as_u64() > Some(0), "the inbox has no log index");
    if items(inbox)?.is_empty() && inbox.get("for_information").is_none() {
        return Ok(());
    }
    let call = Call::parse(&format!("{user} inbox --lang zh --output table"))?;
    let chinese = session.call(&call).await?;
    ensure!(chinese.outcome.exit_code == 0, "the Chinese inbox failed: {}", chinese.stderr);
    let is_english = |word: &str| {
        word.len() > 1 && word.chars().all(char::is_lowercase) && !NAMES.contains(&word)
    };
    for line in chinese.stdout.lines().filter(|it| !it.trim_start().starts_with("registryctl ")) {
        // A command stands between backticks, and a user's text between quotation marks.
        let prose: String = line.split(['`', '“', '”']).step_by(2).collect();
        // A decided proposal is described with its document, which stands last and in brackets.
        let is_outcome = prose.contains("其内容为") && prose.ends_with('）');
        let prose =
            prose.rsplit_once('（').filter(|_| is_outcome).map_or(&*prose, |(rest, _)| rest);
        let mut words = prose.split(|letter: char| !letter.is_ascii_alphabetic());
        ensure!(!words.any(is_english), "the Chinese inbox has English text: {line}");
    }
    Ok(())
}
