//! `completion`: a script for the caller's shell.

use anyhow::Result;
use clap::Args;
use clap_complete::Shell;

use crate::help;
use crate::output::{Page, Record};

/// Print a shell completion script for registryctl.
///
/// For bash: `registryctl completion bash >
/// ~/.local/share/bash-completion/completions/registryctl`, then open a new shell. The Debian and
/// Red Hat packages already include the scripts.
#[derive(Debug, Args)]
pub(crate) struct Completion {
    /// The shell that the script is for.
    shell: Shell,
}

impl Completion {
    pub(crate) fn run(&self) -> Result<Page> {
        let record = Record::default().with("shell", self.shell.to_string());
        Ok(Page::default().one(record).verbatim("script", script(self.shell)?))
    }
}

fn script(shell: Shell) -> Result<String> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut help::command(), "registryctl", &mut script);
    Ok(String::from_utf8(script)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shell_is_told_of_commands_and_flags() {
        for shell in [Shell::Bash, Shell::Zsh, Shell::Fish, Shell::PowerShell] {
            let script = script(shell).expect("a text");
            for word in ["retry-held", "bank-reference", "endpoints"] {
                assert!(script.contains(word), "{shell}: no {word}");
            }
        }
    }
}
