//! `account load`: imports accounts and their opening balances from another system.

pub(crate) mod file;

use std::ops::Range;
use std::path::PathBuf;

use anyhow::{Context as _, Error, Result, bail};
use clap::Args;
use prost::Message as _;
use registry_client::amount::format_fen;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    BookLoading, CarriedEntitlements, CarriedSteps, OpeningBooks, OpeningHolding,
};
use registry_client::{ClientError, RejectedError, TwoOfficers, is_valid_request_id};
use registry_command_context::global::Global;
use registry_command_context::{files, progress};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::word;
use registry_support::errors::{Place, Usage};

pub(crate) use self::file::COLUMNS;
use self::file::{Account, Books};
use crate::controls::control::Checker;
use crate::dry_run;

/// Maximum number of accounts in one request.
const ACCOUNTS_PER_PART: usize = 4_096;
/// Maximum encoded size of the accounts in one request. Nodes accept messages of up to 1 MiB.
const BYTES_PER_PART: usize = 1_000_000;
/// Maximum size of a protobuf field's tag and length.
const FIELD_HEAD_BYTES: usize = 4;

#[derive(Debug, Args)]
pub struct Load {
    /// File of the accounts and their opening balances: CSV or xlsx.
    ///
    /// Columns: uscc, name, kind, instrument, registered_tco2e, trading_tco2e. A company's rows
    /// must be consecutive, with one row for each instrument.
    ///
    /// The columns given_tco2e, withheld_tco2e and final_allocation_tco2e state the allocation that
    /// the previous system has made of the row's vintage.
    #[arg(value_name = "CSV")]
    books: PathBuf,
    /// Reference of the decision to import these accounts, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long, required_unless_present = "dry_run")]
    document: Option<String>,
    /// Name of this import. After an interruption, repeat the command with the same name, file and
    /// --document: no account is opened twice. A different file needs a different name.
    #[arg(long, default_value = "1")]
    run: String,
    #[command(flatten)]
    checker: Checker,
}

impl Load {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let mut books = Books::default();
        let read =
            files::table(&self.books, |input, options| file::read(input, options, &mut books))?;
        if self.checker.dry_run {
            return Ok(dry_run_page(&read.file, &read.notes, &books));
        }
        let Books { accounts, sums, steps, .. } = books;
        let parts = parts(&accounts);
        if !is_valid_request_id(&self.request_id(parts.len())) {
            bail!(Usage(
                "--run must be a short name made of the characters [A-Za-z0-9._:-]".to_owned()
            ));
        }
        let officers = self.checker.officers(global)?;
        let bar = progress::bar("accounts");
        bar.set_length(accounts.len() as u64);
        let mut opened = Vec::with_capacity(parts.len());
        for (number, part) in (1..).zip(parts) {
            let loading = BookLoading {
                document: self.document.clone().unwrap_or_default(),
                accounts: to_open(&accounts[part.clone()]),
            };
            let reply = officers
                .load_books(&self.request_id(number), loading)
                .await
                .map_err(|error| explain(error.into(), &read.file, &accounts, &part))?;
            let own = steps.iter().filter(|((index, _), _)| part.contains(index));
            let lines: Vec<_> = own
                .map(|((index, _), line)| CarriedSteps {
                    account_id: reply.first_account_id + (index - part.start) as u64,
                    ..line.clone()
                })
                .collect();
            self.carry(&officers, number, &lines).await?;
            bar.set_position(part.end as u64);
            let last = reply.first_account_id + u64::from(reply.account_count).saturating_sub(1);
            let record = Record::default()
                .with("request", number)
                .with("accounts", reply.account_count)
                .with("first_account_id", reply.first_account_id)
                .with("last_account_id", last);
            opened.push(record);
        }
        bar.finish();
        let record = Record::default()
            .with("accounts", accounts.len())
            .with("issued_tco2e", sums.tonnes.to_string())
            .with("deposited_yuan", format_fen(sums.fen));
        Ok(Page::default().one(record).many("opened", opened))
    }

    /// Records the earlier allocations of the accounts that one request has opened.
    async fn carry(
        &self,
        officers: &TwoOfficers,
        part: usize,
        lines: &[CarriedSteps],
    ) -> Result<()> {
        for (index, lines) in lines.chunks(ACCOUNTS_PER_PART).enumerate() {
            let document = self.document.clone().unwrap_or_default();
            let order = CarriedEntitlements { lines: lines.to_vec(), document };
            let id = format!("load:{}:e{index}:{part}", self.run);
            officers.carry_out(&id, Command::CarriedEntitlements(order)).await.with_context(
                || {
                    Place(say!(
                        "accounts were opened, but recording their earlier allocations failed"
                    ))
                },
            )?;
        }
        Ok(())
    }

    fn request_id(&self, part: usize) -> String {
        format!("load:{}:books:{part}", self.run)
    }
}

fn to_open(accounts: &[Account]) -> Vec<OpeningBooks> {
    accounts.iter().map(|account| account.books.clone()).collect()
}

/// Builds the output of a dry run: the file's totals and its first accounts.
fn dry_run_page(file: &str, notes: &[String], books: &Books) -> Page {
    let totals = Record::default()
        .with("accounts", books.accounts.len())
        .with("issued_tco2e", books.sums.tonnes.to_string())
        .with("deposited_yuan", format_fen(books.sums.fen));
    let given: i128 = books.steps.values().map(|it| i128::from(it.given_tco2e)).sum();
    let totals = totals.with("given_tco2e", given.to_string());
    let first = books.accounts.iter().take(dry_run::FIRST_ROWS).map(|Account { line, books }| {
        let holdings = books.holdings.iter().map(|held| {
            let OpeningHolding { instrument, registered_tco2e, trading_tco2e } = held;
            format!("{instrument} {registered_tco2e}+{trading_tco2e}")
        });
        let cash =
            books.cash.iter().map(|money| format!("{} {}", money.bank_id, money.amount_yuan));
        Record::default()
            .with("line", *line)
            .with("uscc", books.uscc.as_str())
            .with("name", books.name.as_str())
            .with("kind", word(books.kind().as_str_name(), "ACCOUNT_KIND_"))
            .with("registered_and_trading_tco2e", holdings.collect::<Vec<_>>())
            .with("cash_yuan", cash.collect::<Vec<_>>())
    });
    dry_run::page(file, notes, totals, first.collect())
}

/// Splits the accounts into requests. The same file always gives the same split, so a repeated
/// import is idempotent.
fn parts(accounts: &[Account]) -> Vec<Range<usize>> {
    let mut parts: Vec<Range<usize>> = Vec::new();
    let mut bytes = 0;
    for (place, account) in accounts.iter().enumerate() {
        let more = account.books.encoded_len() + FIELD_HEAD_BYTES;
        match parts.last_mut() {
            Some(part) if part.len() < ACCOUNTS_PER_PART && bytes + more <= BYTES_PER_PART => {
                part.end = place + 1;
                bytes += more;
            }
            _ => {
                parts.push(place..place + 1);
                bytes = more;
            }
        }
    }
    parts
}

/// Adds context to a rejection: the line of the file, and how many accounts are already open.
fn explain(error: Error, file: &str, accounts: &[Account], part: &Range<usize>) -> Error {
    let line = |place: usize| accounts.get(place).map_or(0, |account| account.line);
    let refused = match error.downcast_ref::<ClientError>() {
        Some(ClientError::Rejected(rejected)) => rejected,
        _ => return error,
    };
    let place = match rejected_account_index(refused) {
        Some(place) => say!("line {} of {file}", line(part.start + place)),
        None => say!("lines {} and following of {file}", line(part.start)),
    };
    match part.start {
        0 => error.context(Place(say!("{place}; this command has opened no account"))),
        before => error.context(Place(say!(
            "{place}; the {before} accounts before line {} are open: correct the remaining \
             rows, save them as a separate file and load it with another --run",
            line(before)
        ))),
    }
}

/// Returns the account's index from a rejected field such as `accounts[17].uscc`.
fn rejected_account_index(refused: &RejectedError) -> Option<usize> {
    let (place, _) = refused.field.strip_prefix("accounts[")?.split_once(']')?;
    place.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accounts(count: usize, name_bytes: usize) -> Vec<Account> {
        let books = OpeningBooks { name: "x".repeat(name_bytes), ..Default::default() };
        (0..count).map(|place| Account { line: place as u64 + 2, books: books.clone() }).collect()
    }

    #[test]
    fn a_request_has_at_most_4096_accounts() {
        assert!(parts(&accounts(0, 9)).is_empty());
        assert_eq!(parts(&accounts(4_096, 9)), vec![0..4_096]);
        assert_eq!(parts(&accounts(9_000, 9)), [0..4_096, 4_096..8_192, 8_192..9_000]);
    }

    #[test]
    fn a_request_fits_into_a_message() {
        let accounts = accounts(5_000, 1_000);
        let parts = parts(&accounts);
        assert_eq!(parts.iter().map(ExactSizeIterator::len).sum::<usize>(), 5_000);
        for part in parts {
            let request = BookLoading {
                document: "x".repeat(200),
                accounts: to_open(&accounts[part.clone()]),
            };
            assert!(request.encoded_len() < 1 << 20, "{part:?}");
        }
    }

    fn rejected(field: &str) -> Error {
        ClientError::Rejected(Box::new(RejectedError {
            reason: "ACCOUNT_EXISTS".to_owned(),
            field: field.to_owned(),
            message: "exists".to_owned(),
            code: tonic::Code::AlreadyExists,
            metadata: Default::default(),
        }))
        .into()
    }

    #[test]
    fn a_rejection_names_the_line_and_what_is_open() {
        let (accounts, file) = (accounts(20, 1), "books.csv");
        let told = |field, part| {
            let explained = explain(rejected(field), file, &accounts, &part);
            assert_eq!(registry_command_context::exit::code(&explained), 3);
            format!("{explained:#}")
        };
        let first = told("accounts[3].uscc", 0..10);
        assert!(
            first.starts_with("line 5 of books.csv; this command has opened no account: "),
            "{first}"
        );
        assert!(first.contains("ACCOUNT_EXISTS (accounts[3].uscc)"), "{first}");
        let second = told("accounts[3].uscc", 10..20);
        assert!(
            second.starts_with("line 15 of books.csv; the 10 accounts before line 12 are open")
        );
        let whole = told("request_id", 10..20);
        assert!(whole.starts_with("lines 12 and following of books.csv; the 10"), "{whole}");
    }

    #[test]
    fn an_unknown_outcome_is_told_as_it_is() {
        let unknown = ClientError::Unknown {
            call: "approve",
            request_id: "load:1:books:1".to_owned(),
            cause: "x".to_owned(),
        };
        let explained = explain(unknown.into(), "b.csv", &accounts(2, 1), &(0..2));
        assert!(!explained.to_string().contains("line"), "{explained}");
        assert_eq!(registry_command_context::exit::code(&explained), 5);
    }
}
