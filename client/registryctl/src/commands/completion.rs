//! `completion`: a script for the caller's shell.

use anyhow::Result;
use clap::Args;
use clap_complete::Shell;
use registry_presentation::output::{Page, Record};

use crate::help;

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
    // The generated bash script splits file names at spaces. If the script offers nothing, bash
    // completes the file name itself, and quotes it correctly.
    Ok(String::from_utf8(script)?.replace(r#"=($(compgen -f "${cur}"))"#, "=()"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bash_completes_file_names_itself_so_that_spaces_do_not_split_them() {
        let script = script(Shell::Bash).expect("a text");
        assert!(!script.contains("compgen -f"));
        assert!(script.contains("-o default registryctl"));
    }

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
