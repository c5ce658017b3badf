//! Executes the steps of one scenario, and reports or rewrites the results that differ.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use registry_audit::audit_node;
use registry_chaos_tests::market::Market;
use registry_client::amount::parse_fen;
use registry_client::proto::Consistency;
use serde_json::Value;

use super::expectation::{Comparison, Observation};
use super::setup::Setup;
use super::users::Actors;
use super::{inbox_checks, script_path, trade_file};
use crate::call::Call;
use crate::pattern::Detail;
use crate::session::{Response, Session, TIMEOUT};
use crate::transcript::{Action, Chapter, ResultFormat, Step};
use crate::variables::{Variables, plain};

/// The pause before `[wait]` starts `registryctl` again.
const RETRY_DELAY: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Check,
    Rewrite,
}

impl Mode {
    pub(super) fn from_environment() -> Self {
        match std::env::var("REWRITE").as_deref() {
            Ok("1") => Self::Rewrite,
            _ => Self::Check,
        }
    }
}

/// Runs a script on a new cluster with this name. A script that fails is not rewritten.
///
/// A rewrite that turns a success into a failure, or the reverse, may invert the script's claim. It
/// is written, but reported as an error, so that its author has to look at it.
#[tokio::main(worker_threads = 1)]
pub(super) async fn run(name: &str, path: &Path, mode: Mode) -> anyhow::Result<()> {
    let mut script = Chapter::read(path.to_owned(), ResultFormat::Selected)?;
    let first = script.steps.first().with_context(|| format!("{} is empty", path.display()))?;
    let options = match &first.action {
        Action::Directive { directive, .. } => directive.strip_prefix("cluster "),
        Action::Command { .. } => None,
    };
    let setup = Setup::parse(options.unwrap_or_default()).context(script.place(first.line))?;
    let skipped = usize::from(options.is_some());
    let session = Box::pin(setup.start(name)).await?;
    let mut runner = Runner::new(session);
    let ending = match Box::pin(runner.run_steps(path, &mut script.steps[skipped..], mode)).await {
        Ok(()) => runner.audit().await.context(format!("{}: the final audit", path.display())),
        Err(error) => Err(error),
    };
    runner.failures.extend(ending.err().map(|error| format!("{error:#}")));
    if !runner.failures.is_empty() {
        let places = runner.open_proposals.into_values();
        let notes = places.map(|place| format!("{place}: note: nobody approved this proposal"));
        runner.failures.extend(notes);
        bail!("{}", runner.failures.join("\n"));
    }
    if mode == Mode::Rewrite {
        script.write()?;
    }
    ensure!(
        runner.inverted_steps.is_empty(),
        "the script was rewritten, but these steps changed between success and failure. Check that \
         the script still shows its claim, and run it again.\n{}",
        runner.inverted_steps.join("\n")
    );
    Ok(())
}

/// Runs directives on a new cluster, for a test that continues in Rust.
pub(super) async fn prepare(name: &str, directives: &[String]) -> anyhow::Result<Session> {
    let mut runner = Runner::new(Box::pin(Setup::parse("")?.start(name)).await?);
    for directive in directives {
        let done = Box::pin(runner.direct(directive, "")).await;
        ensure!(runner.failures.is_empty(), "{}", runner.failures.join("\n"));
        done?;
    }
    Ok(runner.session)
}

struct Runner {
    session: Session,
    /// The latest inbox of each user.
    inboxes: BTreeMap<String, Value>,
    /// The wrong results so far. The script continues after a wrong value.
    failures: Vec<String>,
    /// The rewritten steps that changed between success and failure.
    inverted_steps: Vec<String>,
    /// The file and line of each undecided proposal, by its number.
    open_proposals: BTreeMap<String, String>,
}

impl Runner {
    fn new(session: Session) -> Self {
        Self {
            session,
            inboxes: BTreeMap::new(),
            failures: Vec::new(),
            inverted_steps: Vec::new(),
            open_proposals: BTreeMap::new(),
        }
    }

    async fn run_steps(
        &mut self,
        file: &Path,
        steps: &mut [Step],
        mode: Mode,
    ) -> anyhow::Result<()> {
        for step in steps {
            let done = match &step.action {
                Action::Directive { directive, content } => self.direct(directive, content).await,
                Action::Command { command, .. } => {
                    let command = command.clone();
                    self.run_command(file, step, &command, mode).await
                }
            };
            done.with_context(|| location(file, step.line))?;
        }
        Ok(())
    }

    async fn run_command(
        &mut self,
        file: &Path,
        step: &mut Step,
        command: &str,
        mode: Mode,
    ) -> anyhow::Result<()> {
        let command = self.session.variables.expand(command)?;
        let (waits, rest) = strip_option(&command, "[wait] ");
        let (is_suggested, rest) = strip_option(rest, "[suggested] ");
        let call = Call::parse(rest)?;
        let is_plain = call.until.is_none() && matches!(call.detail, Detail::Values);
        ensure!(is_plain, "this option is only for the transcripts of releases");
        for (position, users) in call.user.split(',').enumerate() {
            let Actors { user, checker } = Actors::resolve(&self.session.cluster, users)?;
            let mut call = Call { user, ..call.clone() };
            if is_suggested {
                let inbox = self.inboxes.get(&call.user).context("the user has read no inbox")?;
                let flags = inbox_checks::suggested_flags(inbox, &call.arguments)?;
                call.arguments.extend(flags);
            }
            if let Some(checker) = checker {
                call = self.propose(&call, &checker).await?;
            }
            let (response, mut comparison) = self.observe(&call, step, waits).await?;
            // The other users are compared with the results of the first user.
            let rewrites = mode == Mode::Rewrite && position == 0 && !waits;
            if rewrites {
                self.rewrite(file, step, &mut comparison);
            }
            self.track_proposals(location(file, step.line), &call, &response);
            if comparison.success_differs && !rewrites {
                // The other results describe an output that the command did not print.
                comparison.mismatches.truncate(1);
            }
            let differs = !comparison.mismatches.is_empty();
            if differs {
                eprintln!("> {command}\n{}{}", response.stdout, response.stderr);
            }
            for mismatch in comparison.mismatches {
                let place = location(file, mismatch.line);
                self.failures.push(format!("{place}: {users}: {}", mismatch.description));
            }
            ensure!(!(waits && differs), "the results did not appear within {TIMEOUT:?}");
            ensure!(rewrites || !comparison.success_differs, "the later steps were not run");
            self.remember(&call, &response).await?;
            for (name, value) in comparison.stored {
                self.session.variables.set(&name, &value);
            }
        }
        Ok(())
    }

    /// Gives a step its actual results, and prints each change. The other mismatches remain.
    fn rewrite(&mut self, file: &Path, step: &mut Step, comparison: &mut Comparison) {
        step.results = std::mem::take(&mut comparison.actual);
        let changes = comparison.mismatches.extract_if(.., |mismatch| mismatch.is_rewritable);
        let changes: Vec<String> = changes
            .map(|change| format!("{}: {}", location(file, change.line), change.description))
            .collect();
        changes.iter().for_each(|change| eprintln!("rewriting {change}"));
        if comparison.success_differs {
            self.inverted_steps.extend(changes.into_iter().take(1));
        }
    }

    /// Notes a new proposal or its decision. A forgotten checker makes only a later step fail.
    fn track_proposals(&mut self, place: String, call: &Call, response: &Response) {
        let Some(output) = response.outcome.output.first() else { return };
        if call.arguments.first().is_some_and(|group| group == "control") {
            let mut words = call.arguments.iter().skip_while(|word| *word != "--proposal");
            if let Some(number) = words.nth(1).filter(|_| call.arguments[1] != "show") {
                self.open_proposals.remove(number);
            }
        } else if output.get("content_sha256").is_some()
            && let Some(number) = output.get("proposal_id")
        {
            self.open_proposals.insert(plain(number), place);
        }
    }

    /// Runs the maker's command, and returns the checker's approval.
    async fn propose(&mut self, call: &Call, checker: &str) -> anyhow::Result<Call> {
        let response = self.session.call(call).await?;
        ensure!(response.outcome.exit_code == 0, "the proposal failed: {}", response.stderr);
        self.remember(call, &response).await?;
        // The session's variables could still name an earlier proposal.
        let mut variables = Variables::default();
        response.outcome.output.iter().for_each(|value| variables.remember(value));
        let flags = variables.expand("{proposal}").context("the command proposed nothing")?;
        Call::parse(&format!("{checker} control approve {flags}"))
    }

    async fn observe(
        &self,
        call: &Call,
        step: &Step,
        waits: bool,
    ) -> anyhow::Result<(Response, Comparison)> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let response = self.session.call(call).await?;
            let observation = Observation { session: &self.session, response: &response };
            let comparison = observation.compare(step.line, &step.results);
            if !waits || comparison.mismatches.is_empty() || Instant::now() >= deadline {
                return Ok((response, comparison));
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    async fn remember(&mut self, call: &Call, response: &Response) -> anyhow::Result<()> {
        for value in &response.outcome.output {
            self.session.variables.remember(value);
            if call.arguments == ["inbox"] && response.outcome.exit_code == 0 {
                inbox_checks::check(&self.session, &call.user, value).await?;
                self.inboxes.insert(call.user.clone(), value.clone());
            }
        }
        Ok(())
    }

    async fn direct(&mut self, directive: &str, content: &str) -> anyhow::Result<()> {
        let folder = self.session.cluster.plan().work_dir().to_owned();
        let words = shlex::split(directive).context("unbalanced quotes")?;
        let words = words.iter().map(|word| self.session.variables.expand(word));
        let words = words.collect::<anyhow::Result<Vec<String>>>()?;
        match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["trades", date, ref name @ ..] if name.len() <= 1 => {
                let csv = trade_file::to_csv(date, &self.session.variables.expand(content)?)?;
                fs::write(folder.join(name.first().unwrap_or(&"trades.csv")), csv)?;
                self.session.variables.set("trade-date", &date);
            }
            [name, ..] if name != "file" && !content.is_empty() => bail!("`{name}` takes no rows"),
            ["include", name] => {
                let path = script_path(&format!("shared/{name}.txt"));
                let mut shared = Chapter::read(path, ResultFormat::Selected)?;
                Box::pin(self.run_steps(&shared.path, &mut shared.steps, Mode::Check)).await?;
            }
            ["copy", from, to] => fs::write(folder.join(to), fs::read(folder.join(from))?)?,
            ["copy", from, to, old, new] => {
                let text = fs::read_to_string(folder.join(from))?;
                ensure!(text.contains(old), "{from} does not contain {old}");
                fs::write(folder.join(to), text.replace(old, new))?;
            }
            ["firms", count, tonnes, yuan] => {
                let (officers, fen) = (self.session.cluster.officers()?, parse_fen(yuan)?);
                Market::take_over(&officers, count.parse()?, tonnes.parse()?, fen).await?;
            }
            ["audit"] => self.audit().await?,
            ["cluster", ..] => bail!("`! cluster OPTION...` must be the first step"),
            _ => self.session.direct(directive, content).await?,
        }
        Ok(())
    }

    /// Recomputes the books from the journal, and checks that all nodes have the same state.
    async fn audit(&self) -> anyhow::Result<()> {
        ensure!(self.session.cluster.running().next().is_some(), "no node is running");
        let registry = self.session.cluster.registry()?;
        audit_node(registry.reads(), Consistency::Linearizable, None, |_, _| {}).await?;
        self.session.cluster.agreed_state(TIMEOUT).await.map(drop)
    }
}

/// Returns whether a command begins with the option, and the command without the option.
fn strip_option<'a>(command: &'a str, option: &str) -> (bool, &'a str) {
    command.strip_prefix(option).map_or((false, command), |rest| (true, rest))
}

/// Formats a line of a script as `FILE:LINE`, which editors can open.
fn location(file: &Path, line: usize) -> String {
    format!("{}:{line}", file.display())
}
