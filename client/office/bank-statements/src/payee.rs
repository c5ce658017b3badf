//! Recognises the registry account that a payment is for.
//!
//! Money that is credited to the wrong account can be spent immediately, while money in suspense is
//! safe. A payment whose text can be read in two ways therefore goes to suspense. The payer's name
//! is never used.

use std::collections::BTreeSet;

use registry_market_files::sample::uscc;
use registry_support::text::narrow;

use crate::statement::{Entry, normalise};

/// Labels that precede an account number, in capitals. If one label starts with another, the longer
/// label is listed first so that it matches first.
const LABELS: [&str; 5] = ["登记账户号", "登记账户", "登记账号", r"REGISTRY ACCOUNT", "REGACCT"];
/// Units such as year, yuan and tonne. A number followed by such a unit is a date or a quantity,
/// not an account number.
const UNITS: [char; 12] = ['年', '月', '日', '元', '百', '千', '万', '亿', '吨', '笔', '个', '%'];
/// Words that can join two account numbers.
const CONJUNCTIONS: [&str; 9] = ["和", "及", "与", "或", "至", "到", "AND", "OR", "TO"];
const CREDIT_CODE_LENGTH: usize = 18;

/// The account that a payment names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Payee {
    pub numbers: BTreeSet<u64>,
    /// Unified social credit codes with a correct check character.
    pub credit_codes: BTreeSet<String>,
    /// Whether the account column, or the text after a label such as 登记账户, has a value that is not
    /// clearly one account number.
    has_unclear_value: bool,
}

impl Payee {
    /// Adds the accounts that an entry names. This is called again if a second file lists the same
    /// payment, because its text may differ.
    pub fn add(&mut self, entry: &Entry) {
        // A spreadsheet keeps a cell as text by writing it as '17 or ="17".
        let cell = entry.account.trim_matches(['\'', '=', '"']);
        match normalise(cell.strip_suffix(".0").unwrap_or(cell)) {
            value if value.is_empty() => {}
            value if is_credit_code(&value) => drop(self.credit_codes.insert(value)),
            _ if cell.contains(char::is_whitespace) => self.has_unclear_value = true,
            value => self.add_number(&value),
        }
        entry.texts.iter().for_each(|text| self.add_text(text));
    }

    pub fn is_ambiguous(&self) -> bool {
        self.has_unclear_value || self.numbers.len() > 1 || self.credit_codes.len() > 1
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    fn add_text(&mut self, text: &str) {
        let text: String = text.chars().map(|letter| narrow(letter).to_ascii_uppercase()).collect();
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ").replace('帐', "账");
        let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
        self.credit_codes.extend(words.filter(|word| is_credit_code(word)).map(str::to_owned));
        for (start, _) in text.char_indices() {
            if let Some(rest) = LABELS.iter().find_map(|label| text[start..].strip_prefix(label)) {
                self.add_labelled(rest);
            }
        }
    }

    /// Reads the account number that follows a label such as 登记账户 (registry account).
    fn add_labelled(&mut self, text: &str) {
        let text = text.trim_start();
        let text = text.strip_prefix("NO.").unwrap_or(text);
        let (value, rest) = split_word(text.trim_start_matches([' ', ':', '#', '=']));
        // A label without a value, as in 登记账户入金, names no account.
        if is_credit_code(value) || !value.contains(|letter: char| letter.is_ascii_digit()) {
            return;
        }
        let is_separator = |letter: char| !letter.is_alphanumeric();
        let next = rest.trim_start_matches(is_separator);
        let next = CONJUNCTIONS.iter().find_map(|word| next.strip_prefix(word)).unwrap_or(next);
        let (next, _) = split_word(next.trim_start_matches(is_separator));
        let is_continued = next.starts_with(|c: char| c.is_ascii_digit()) && !is_credit_code(next);
        match is_continued || rest.trim_start().starts_with(UNITS) {
            true => self.has_unclear_value = true,
            false => self.add_number(value),
        }
    }

    fn add_number(&mut self, text: &str) {
        let is_digits = text.bytes().all(|byte| byte.is_ascii_digit());
        match text.parse::<u32>().ok().filter(|number| is_digits && *number > 0) {
            Some(number) => drop(self.numbers.insert(number.into())),
            None => self.has_unclear_value = true,
        }
    }
}

/// Splits off the leading ASCII letters and digits.
fn split_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(|letter: char| !letter.is_ascii_alphanumeric()).unwrap_or(text.len()))
}

fn is_credit_code(word: &str) -> bool {
    word.len() == CREDIT_CODE_LENGTH && uscc::validate(word).is_ok()
}
