//! `registryctl inbox` on six nodes. Every kind of item appears for both sides, is translated, and
//! disappears when the command that it suggests has been run.

mod compliance;
mod day;
mod offers;
mod pledges;

use anyhow::{Context as _, Result};
use serde_json::Value;

use super::rules_v9::{CHECKER, OFFICER, Scene, column};
use super::words;

const EXCHANGE: &str = "exchange-sh";
const AUDITOR: &str = "auditor-1";
/// The inbox of a user who has nothing to do.
const EMPTY: [&str; 3] = ["", "", ""];
const LISTS: [&str; 3] = ["for_me", "waiting", "deadlines"];
/// The lower-case words in the tests' names and identities, which are not translated.
const NAMES: [&str; 7] = ["firm", "registry", "officer", "operator", "province", "bank", "wuhan"];

/// Starts six nodes, and issues TLS certificates to the firms 1 to 4.
async fn start(name: &str) -> Result<Scene> {
    let scene = Scene::start(name).await?;
    for firm in ["1", "2", "3", "4"] {
        scene.certify("firm", firm).await?;
    }
    Ok(scene)
}

/// One user's inbox at one moment.
struct Inbox<'a> {
    scene: &'a Scene,
    user: &'a str,
    json: Value,
}

/// Reads a user's inbox, and checks the kinds of item in `for_me`, `waiting` and `deadlines`. Also
/// checks that the Chinese output has no English left.
async fn inbox<'a>(scene: &'a Scene, user: &'a str, kinds: [&str; 3]) -> Result<Inbox<'a>> {
    let json = scene.run(user, "inbox").await?;
    assert_eq!(LISTS.map(|list| column(&json[list], "kind")), kinds, "{user}: {json:#}");
    assert!(json["stamp"]["log_index"].as_u64() > Some(0), "{user}: {json:#}");
    if kinds != EMPTY {
        assert_chinese(&scene.cluster.registryctl(user, words("inbox --lang zh")).await?);
    }
    Ok(Inbox { scene, user, json })
}

fn assert_chinese(table: &str) {
    let sentences = table.lines().filter(|line| !line.trim_start().starts_with("registryctl "));
    for sentence in sentences {
        let mut words = sentence.split(|letter: char| !letter.is_ascii_alphabetic());
        let english = words.find(|word| {
            word.len() > 1 && word.chars().all(char::is_lowercase) && !NAMES.contains(word)
        });
        assert_eq!(english, None, "{sentence}");
    }
}

impl Inbox<'_> {
    fn items(&self) -> impl Iterator<Item = &Value> {
        LISTS.iter().flat_map(|list| self.json[list].as_array().into_iter().flatten())
    }

    /// Checks that one item's sentence contains `text`.
    fn says(&self, text: &str) -> &Self {
        let has_text = |item: &Value| item["what"].as_str().is_some_and(|it| it.contains(text));
        assert!(self.items().any(has_text), "{text} is not in {:#}", self.json);
        self
    }

    /// Returns the command line of the first action with this command.
    fn action(&self, command: &str) -> Result<String> {
        let mut actions =
            self.items().flat_map(|it| it["actions"].as_array().into_iter().flatten());
        let action = actions.find(|action| action["command"] == command);
        let action = action.with_context(|| format!("no `{command}` in {:#}", self.json))?;
        let mut line = command.to_owned();
        for (flag, value) in action["values"].as_object().context("an object of values")? {
            line += &format!(" --{flag} {}", value.as_str().context("a string")?);
        }
        Ok(line)
    }

    /// Runs a suggested command, with `more` flags for the values that only the user knows.
    async fn act(&self, command: &str, more: &str) -> Result<()> {
        let line = format!("{} {more}", self.action(command)?);
        self.scene.cluster.registryctl(self.user, words(line.trim_end())).await?;
        Ok(())
    }
}

/// Approves the only open proposal from the checker's inbox, which has no other items.
async fn approve(scene: &Scene, text: &str) -> Result<()> {
    let checker = inbox(scene, CHECKER, ["proposal", "", "proposal_expiry"]).await?;
    checker.says(text).act("control approve", "").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proposal_waits_for_those_who_may_decide_it_and_never_for_its_maker() -> Result<()> {
    const MAKER: [&str; 3] = ["", "proposal", "proposal_expiry"];
    const DECIDER: [&str; 3] = ["proposal", "", "proposal_expiry"];
    let scene = start("inbox-proposals").await?;
    scene.run(OFFICER, "account limits --account 1 --tonnes 10 --yuan 10 --document d").await?;
    assert!(inbox(&scene, OFFICER, MAKER).await?.action("control approve").is_err());
    assert!(inbox(&scene, AUDITOR, MAKER).await?.action("control approve").is_err());
    for user in ["operator-1", EXCHANGE, "province-42", "firm-2", "bank-103"] {
        inbox(&scene, user, EMPTY).await?;
    }
    approve(&scene, "concerns Firm 1 (account 1)").await?;
    inbox(&scene, OFFICER, EMPTY).await?;

    for representative in ["1-a", "1-b"] {
        scene.certify("firm", representative).await?;
    }
    let withdraw = "cash withdraw --account 1 --bank 103 --amount 2500 --propose";
    scene.run("firm-1-a", withdraw).await?;
    inbox(&scene, "firm-1-a", MAKER).await?.act("control withdraw", "").await?;
    scene.run("firm-1-a", withdraw).await?;
    inbox(&scene, OFFICER, EMPTY).await?;
    let colleague = inbox(&scene, "firm-1-b", DECIDER).await?;
    colleague.says("ask bank 103 to pay 2,500").act("control approve", "").await?;
    inbox(&scene, "firm-1-a", ["", "withdrawal", ""]).await?;

    scene.run("operator-1", "failover right --city wuhan --document d").await?;
    inbox(&scene, "operator-1", MAKER).await?;
    inbox(&scene, OFFICER, EMPTY).await?;
    inbox(&scene, "operator-2", DECIDER).await?.act("control decline", "--reason no").await?;
    inbox(&scene, "operator-1", EMPTY).await?;

    let far_ahead = scene.run("operator-1", "inbox --days 3660").await?;
    assert_eq!(column(&far_ahead["deadlines"], "kind"), "certificate_expiry");
    let expiry = &scene.run("operator-1", "whoami").await?["expires_at_ms"];
    assert_eq!(&far_ahead["deadlines"][0]["due_at_ms"], expiry);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_inbox_that_cannot_be_read_is_not_shown_as_empty() -> Result<()> {
    let mut scene = start("inbox-unavailable").await?;
    scene.cluster.stop_all().await?;
    scene.assert_refused("firm-1", "inbox --timeout 1", "UNAVAILABLE").await;
    Ok(())
}
