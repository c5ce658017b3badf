//! Checks that a command supports the requested `--output`, before anything is sent.

use registry_support::errors::Usage;

use super::{Format, Options};

pub fn check(options: Options<'_>, only_looks: bool) -> Result<(), Usage> {
    match (options.format, options.list) {
        (Format::Csv, _) if !only_looks => Err(Usage(
            "--output csv is only for commands that change nothing: use --output json".to_owned(),
        )),
        (Format::Table | Format::Json, Some(_)) => {
            Err(Usage("--list needs --output csv; tables and JSON include all lists".to_owned()))
        }
        _ => Ok(()),
    }
}
