//! Checks that a command supports the requested `--output`, before anything is sent.

use super::Format;
use crate::args::Cli;
use crate::exit::Usage;
use crate::task;

pub(crate) fn check(cli: &Cli) -> Result<(), Usage> {
    match (cli.global.output, &cli.global.list) {
        (Format::Csv, _) if !task::only_looks(&cli.command) => Err(Usage(
            "--output csv is only for commands that change nothing: use --output json".to_owned(),
        )),
        (Format::Table | Format::Json, Some(_)) => {
            Err(Usage("--list needs --output csv; tables and JSON include all lists".to_owned()))
        }
        _ => Ok(()),
    }
}
