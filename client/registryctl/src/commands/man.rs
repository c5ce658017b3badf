//! `man`: generates the manual pages from the same texts as `--help`.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::Args;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;

use crate::help;

/// Print the manual page, or write one for every command.
///
/// To read it, run `registryctl man | man -l -`. After `registryctl man --out
/// ~/.local/share/man/man1`, you can run `man registryctl-day-submit`.
#[derive(Debug, Args)]
pub(crate) struct Man {
    /// Folder for the pages of all commands. It is created if necessary.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

impl Man {
    pub(crate) fn run(&self) -> Result<Page> {
        let Some(folder) = &self.out else {
            let mut page = Vec::new();
            clap_mangen::Man::new(help::command()).render(&mut page)?;
            return Ok(Page::default().verbatim("page", String::from_utf8(page)?));
        };
        let pages = write(folder).with_context(|| say!("cannot write {}", folder.display()))?;
        let record =
            Record::default().with("folder", folder.display().to_string()).with("pages", pages);
        Ok(Page::default().one(record))
    }
}

/// Writes all manual pages, and returns their number.
fn write(folder: &Path) -> std::io::Result<usize> {
    fs::create_dir_all(folder)?;
    clap_mangen::generate_to(help::command(), folder)?;
    let files = fs::read_dir(folder)?.flatten();
    let is_ours =
        |file: &fs::DirEntry| file.file_name().to_string_lossy().starts_with("registryctl");
    Ok(files.filter(is_ours).count())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn commands(command: &clap::Command) -> usize {
        let inner = command.get_subcommands().filter(|inner| inner.get_name() != "help");
        1 + inner.map(commands).sum::<usize>()
    }

    #[test]
    fn every_command_has_a_page() {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path().join("man1");
        let pages = write(&folder).expect("written");
        assert_eq!(pages, commands(&help::command()));
        let page = fs::read_to_string(folder.join("registryctl-day-submit.1")).expect("a page");
        assert!(page.contains("chunk"), "{page}");
    }
}
