//! An instrument as people name it: as nodes do, or by its published code.

use std::convert::Infallible;

use crate::date::narrow;

/// What nodes call it. Whatever is no published code goes as it is, for the node to judge.
pub(crate) fn on_wire(typed: &str) -> String {
    let code: String = typed.trim().chars().map(narrow).collect();
    match code.to_ascii_uppercase().strip_prefix("CEA") {
        // The vintages 2019 and 2020 are published as one instrument.
        Some("") => "CEA-2020".to_owned(),
        Some(year) if year.len() == 2 && year.bytes().all(|byte| byte.is_ascii_digit()) => {
            format!("CEA-20{year}")
        }
        _ => typed.to_owned(),
    }
}

/// The parser of every option that takes an instrument.
#[expect(clippy::unnecessary_wraps, reason = "clap takes a parser that may fail")]
pub(crate) fn instrument(typed: &str) -> Result<String, Infallible> {
    Ok(on_wire(typed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_published_code_is_the_instrument_and_anything_else_stays() {
        for (typed, meant) in
            [("CEA", "CEA-2020"), ("cea21", "CEA-2021"), ("ＣＥＡ２５", "CEA-2025")]
        {
            assert_eq!(on_wire(typed), meant);
        }
        for other in ["", "CEA-2019", "CCER", "COMCEA", "CEA2", "CEA-1", "CEA2021"] {
            assert_eq!(on_wire(other), other);
        }
    }

    #[test]
    fn every_option_called_instrument_takes_a_published_code() {
        fn tried(command: &clap::Command) -> usize {
            let is_one = |option: &&clap::Arg| option.get_long() == Some("instrument");
            let own = command.get_arguments().filter(is_one).inspect(|option| {
                let alone = clap::Arg::new("it").value_parser(option.get_value_parser().clone());
                let read = clap::Command::new("c").arg(alone).get_matches_from(["c", "CEA24"]);
                let read = read.get_one::<String>("it").map(String::as_str);
                assert_eq!(read, Some("CEA-2024"), "{}", command.get_name());
            });
            own.count() + command.get_subcommands().map(tried).sum::<usize>()
        }
        assert!(tried(&crate::help::command()) > 20);
    }
}
