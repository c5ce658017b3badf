//! Asks for confirmation before one person performs an irreversible operation. Only users at a
//! terminal are asked, so scripts are not affected.

use std::io::{self, BufRead, IsTerminal as _, Write};

use anyhow::{Result, bail};
use registry_presentation::language::say;
use registry_presentation::output::{Format, Page};
use registry_presentation::say;

use crate::global::{Global, Origin};
use crate::preview;
use crate::proposals::display;

/// Returns whether to ask for confirmation: only at a terminal, with table output and without
/// `--yes`. A form of the console shows the effects in its preview instead.
pub fn is_asked(global: &Global) -> bool {
    if global.origin != Origin::CommandLine {
        return preview::is_wanted(global);
    }
    let is_there = io::stdin().is_terminal() && io::stderr().is_terminal();
    is_there && !global.yes && !global.dry_run && global.output == Format::Table
}

/// Prints the effects and fails unless the user types `word`. Does not ask if there are no effects,
/// because the registry will then reject the request.
pub fn ask(global: &Global, effects: &[String], word: &str) -> Result<()> {
    if preview::is_wanted(global) {
        return preview::end_with(display::listing(Page::default(), effects.to_vec()));
    }
    if effects.is_empty() {
        return Ok(());
    }
    // Do not lock standard error, so that the Ctrl-C handler can print its message during the
    // prompt.
    ask_on(&mut io::stdin().lock(), &mut io::stderr(), effects, word)
}

fn ask_on(
    answers: &mut impl BufRead,
    told: &mut impl Write,
    effects: &[String],
    word: &str,
) -> Result<()> {
    for effect in effects {
        writeln!(told, "{}", printable(&say(effect)))?;
    }
    let word = printable(word);
    let question = say!("This cannot be undone. Type {word} to continue: ");
    write!(told, "{}", say(&question))?;
    told.flush()?;
    let mut answer = String::new();
    answers.read_line(&mut answer)?;
    if answer.trim() != word {
        bail!(say!("cancelled, because you did not type {word}; this run did nothing"));
    }
    Ok(())
}

/// Replaces control characters. Names are user-supplied, and could otherwise move the cursor and
/// hide the effects.
fn printable(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { char::REPLACEMENT_CHARACTER } else { c }).collect()
}

#[cfg(test)]
mod tests {

    use super::*;

    fn answered(answer: &str) -> (bool, String) {
        let mut told = Vec::new();
        let effects = ["Firm\r\u{1b}[2K 3 gives up 5 t".to_owned()];
        let outcome = ask_on(&mut answer.as_bytes(), &mut told, &effects, "5");
        (outcome.is_ok(), String::from_utf8(told).expect("text"))
    }

    #[test]
    fn only_the_very_word_goes_on() {
        for (answer, goes_on) in [
            ("5\n", true),
            (" 5 \r\n", true),
            ("", false),
            ("\n", false),
            ("y\n", false),
            ("50\n", false),
        ] {
            assert_eq!(answered(answer).0, goes_on, "{answer:?}");
        }
    }

    #[test]
    fn a_name_cannot_hide_what_is_asked() {
        let told = answered("5\n").1;
        assert!(!told.contains('\r') && !told.contains('\u{1b}'), "{told:?}");
        assert!(told.contains("3 gives up 5 t") && told.contains("Type 5 to continue"), "{told:?}");
    }

    #[test]
    fn programs_are_not_asked() {
        for line in ["--yes", "--output json"] {
            let global = Global::from_flags(line);
            assert!(!is_asked(&global), "{line}");
        }
    }
}
