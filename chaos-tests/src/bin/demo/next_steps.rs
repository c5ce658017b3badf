//! Prints how to use and stop the cluster that `--keep` leaves running.

use std::path::Path;

use registry_chaos_tests::cluster::{repository_root, shell_quoted};

use crate::console::Console;
use crate::{context, first_hour, pledge, policy};

/// The results of preparing the running cluster for its user.
pub(crate) struct NextSteps {
    /// The message of `registryctl` about the context in the user's own contexts file.
    pub(crate) context: anyhow::Result<String>,
    pub(crate) first_hour: anyhow::Result<()>,
    /// Whether the ledger has both a proof policy and the pledge of act two.
    pub(crate) can_certify: bool,
}

impl NextSteps {
    /// Prints each command on a line of its own, so that the line can be copied into a shell.
    pub(crate) fn print(&self, console: &mut Console, work_dir: &Path) {
        let file = |name: &str| shell_word(&work_dir.join(name));
        let registryctl = file(context::LAUNCHER);
        console.heading("The cluster is still running");
        match &self.context {
            Ok(message) => console.say(&format!("  {message}")),
            Err(why) => console.say(&format!("  your saved contexts were not changed: {why:#}")),
        }
        console.say("\n  Open the console in a browser (Ctrl-C ends it):");
        console.say(&format!("    {registryctl} console"));
        console.say("  Show the state of the nodes:");
        console.say(&format!("    {registryctl} --as operator-1 cluster status"));
        if self.can_certify {
            let (id, bank) = (pledge::PLEDGE_ID, pledge::OTHER);
            let (proof, policy) = (file(&format!("pledge-{id}.txt")), file(policy::FILE));
            console.say("  Issue a certificate of the released pledge, and verify it offline:");
            console.say(&format!(
                "    {registryctl} --as bank-{bank} pledge certificate --pledge {id} --out {proof}"
            ));
            console.say(&format!("    {registryctl} verify {proof} --policy {policy}"));
        }
        let tutorial = "docs/getting-started/first-hour.md";
        console.say(&match &self.first_hour {
            Ok(()) => {
                format!("  Prepare this shell for {tutorial}:\n    . {}", file(first_hour::FILE))
            }
            Err(why) => format!("  The tutorial {tutorial} will not work on this cluster: {why:#}"),
        });
        console.say(&format!("  Stop the cluster:\n    {}", stop_command(work_dir)));
    }
}

fn stop_command(work_dir: &Path) -> String {
    if work_dir == repository_root().join("target/demo") {
        return "make demo-stop".to_owned();
    }
    let demo = std::env::current_exe().unwrap_or_else(|_| "demo".into());
    format!("{} stop --work-dir {}", shell_word(&demo), shell_word(work_dir))
}

/// Formats a path for a shell in the current directory, with quotes only if the path needs them.
fn shell_word(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    // A shell would search PATH for a program whose path has no slash.
    let relative = path.strip_prefix(here).ok().filter(|rest| rest.components().count() > 1);
    let path = relative.unwrap_or(path);
    let text = path.display().to_string();
    let is_plain = text.chars().all(|letter| letter.is_alphanumeric() || "/._-".contains(letter));
    if is_plain { text } else { shell_quoted(path) }
}
