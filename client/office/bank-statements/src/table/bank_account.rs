//! Finds the number of the bank account that a table belongs to.

use anyhow::Result;
use registry_presentation::say;
use registry_tables::looks_rounded;

use super::labels::LabelledValue;
use super::line::Line;
use crate::layout::Label;
use crate::statement::{Position, accounts_agree, excerpt, normalise};

/// Minimum number of digits of an account number. A shorter number is usually only its end.
const MIN_DIGITS: usize = 6;

/// Returns the account that the labels and the rows state, and otherwise its masked number. Two
/// different accounts are an error.
pub(super) fn find(
    labelled: &[LabelledValue<'_>],
    lines: &[Line<'_>],
    file: &Position,
) -> Result<(Option<String>, Option<String>)> {
    let refuse = |position: Position, first: &str, other: &str| {
        let (first, other) = (excerpt(first), excerpt(other));
        Err(position.refuse(
            say!("the table has entries of different bank accounts, {first} and {other}"),
            "import only statements of the registry's settlement account at one bank",
        ))
    };
    // An export writes one account in one way, so even masked numbers and names must be equal.
    let text = |line: &Line<'_>| normalise(line.cell("bank_account")).replace('-', "");
    let mut rows = lines.iter().map(|line| (line, text(line))).filter(|(_, it)| !it.is_empty());
    let row = rows.next();
    if let Some((_, first)) = &row
        && let Some((line, other)) = rows.find(|(_, other)| other != first)
    {
        return refuse(line.at("bank_account"), first, &other);
    }
    let of_rows = row
        .and_then(|(line, _)| Some((line.at("bank_account"), number(line.cell("bank_account"))?)));
    let labels = labelled.iter().filter(|it| it.label == Label::BankAccount).filter_map(|it| {
        Some((Position { line: Some(it.line), ..file.clone() }, number(it.value)?))
    });
    let mut best: Option<String> = None;
    for (position, number) in labels.chain(of_rows.clone()) {
        let is_short = number.bytes().filter(u8::is_ascii_digit).count() < MIN_DIGITS;
        let number = if is_short && !number.contains('*') { format!("*{number}") } else { number };
        match &best {
            Some(first) if !accounts_agree(first, &number) => {
                return refuse(position, first, &number);
            }
            Some(_) if number.contains('*') => {}
            _ => best = Some(number),
        }
    }
    let is_whole = |number: &String| !number.contains('*');
    let whole = best.take_if(|it| is_whole(it)).or(of_rows.map(|(_, it)| it).filter(is_whole));
    Ok((whole, best))
}

/// Returns the account number with which a text begins, with `*` for masked digits. A rounded
/// number identifies no account.
fn number(text: &str) -> Option<String> {
    let is_part = |word: &String| word.contains(|c: char| c.is_ascii_digit() || c == '*');
    let words: String = text.split_whitespace().map(normalise).take_while(is_part).collect();
    let words = words.trim_start_matches(['\'', '=', '"', '[']);
    let is_of_number = |c: &char| c.is_ascii_alphanumeric() || "-*.+".contains(*c);
    let number: String = words.chars().take_while(is_of_number).filter(|c| *c != '-').collect();
    let number = if number.contains("XX") { number.replace('X', "*") } else { number };
    let is_rounded =
        number.contains(['.', '+']) || (looks_rounded(&number) && number.ends_with("000"));
    (number.contains(|c: char| c.is_ascii_digit()) && !is_rounded).then_some(number)
}
