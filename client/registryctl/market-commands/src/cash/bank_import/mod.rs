//! `bank import`: books the incoming payments of bank statements.
//!
//! The command works in four steps, and only the last step books money:
//!
//! 1. `file` reads each file into the types of `statement`, through `table` or `camt`.
//! 2. `continuity` checks the balances, and `plan` decides what to do with each entry.
//! 3. `history` compares the plan with the bank's events, which `journal` reads. `settlement`
//!    compares it with the bank's payment instructions, `manual` with the bookings by hand, and
//!    `excess` with the closing balance.
//! 4. `booking` sends the deposits and the closing balance.
//!
//! The ledger books a bank reference only once. That makes every write idempotent, so the command
//! stores no progress and needs no stable request ids. See `docs/market/bank-statements.md`.

mod booking;
mod excess;
mod history;
mod journal;
mod manual;
#[cfg(test)]
mod output_tests;
mod report;
mod settlement;

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_bank_statements::outcome::{Outcome, ReviewReason};
use registry_bank_statements::statement::{Statement, accounts_agree};
use registry_client::proto::SetSettlementAccountRequest;
use registry_client::{ReadClient, new_request_id};
use registry_command_context::global::Global;
use registry_command_context::notes::REPORTER;
use registry_command_context::own;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;

use self::booking::Booker;
use self::history::History;
use self::journal::Booking;
use self::manual::{Match, Unmatched};
use self::settlement::{Instructions, is_new};

/// The bank account of a payment whose statement does not show it. A booking by hand has no account
/// at all, so the ledger can tell the two apart.
const UNSHOWN_ACCOUNT: &str = "*";

#[derive(Clone, Debug, Args)]
pub struct Import {
    /// Statements of one bank, in any order: CSV, xlsx, xls, camt XML or zip.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Three-digit code of the bank that issued the statements. Default for a bank: its own code.
    #[arg(long)]
    bank: Option<u32>,
    /// Layout of the tables: a built-in name, or a file from `bank layout`. Default: chosen by the
    /// headings.
    #[arg(long, value_name = "NAME_OR_FILE")]
    layout: Option<PathBuf>,
    /// Leave out the entry with this bank reference. Repeatable.
    #[arg(long, value_name = "BANK_REFERENCE")]
    skip: Vec<String>,
    /// Record that the credit with this bank reference is the payment that this event booked by hand.
    /// Repeatable.
    #[arg(long = "match", value_name = "BANK_REFERENCE=EVENT")]
    matches: Vec<Match>,
    /// Import a statement even if its opening balance does not match the previous statement or the
    /// bank's last reported balance.
    #[arg(long)]
    accept_gap: bool,
    /// Import statements of another account than the earlier imports, because the bank has moved the
    /// settlement money to that account.
    #[arg(long)]
    new_account: bool,
    /// Only show how the file is parsed; nothing is sent.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

impl Import {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let (mut statements, mut notes) = registry_bank_statements::file::read_all(
            &self.files,
            self.layout.as_deref(),
            REPORTER,
        )?;
        registry_bank_statements::continuity::sort(&mut statements);
        self.tolerate(registry_bank_statements::continuity::gaps(&statements), &mut notes)?;
        let mut items = registry_bank_statements::plan::decide(&statements, &self.skip, REPORTER)?;
        if self.dry_run {
            return Ok(report::dry_run(&statements, &items, &notes));
        }

        let bank = own::bank(self.bank, global)?;
        statements.iter().try_for_each(|statement| statement.check_issuer(bank))?;
        let mut history = History::read(global.reads()?, bank, &items, &statements).await?;
        let bank_account = self.bank_account(&statements, history.settlement_account.as_deref())?;
        let gap =
            registry_bank_statements::continuity::gap_after_report(&statements, history.reported);
        self.tolerate(gap, &mut notes)?;
        let is_continuous = |of: &Statement| of.balances.is_some() && !self.accept_gap;
        let is_continuous: Vec<bool> = statements.iter().map(is_continuous).collect();
        if let Some(known) = &history.settlement_account {
            // Balances that continue from the bank's last report identify the account too.
            let is_unidentified = |(of, is_continuous): &(&Statement, &bool)| {
                of.shown_account().is_none() && !(**is_continuous && history.reported.is_some())
            };
            if let Some((of, _)) = statements.iter().zip(&is_continuous).find(is_unidentified) {
                return Err(of.position.refuse(
                    say!("nothing in the statement shows that it is for the settlement account {known}"),
                    "export it with its account number, or with balances that continue from the last report",
                ));
            }
        }
        if history.settlement_account.is_none() && bank_account != UNSHOWN_ACCOUNT {
            check_first_account(&global.reads()?, bank, &statements).await?;
            let note = say!(
                "no settlement account is registered, so the first payment registers {bank_account}"
            );
            registry_command_context::notes::tell(&note);
            notes.push(note);
        }
        let mut instructions = Instructions::read(&global.reads()?, bank, &items, &history).await?;
        // A payout of the same amount must not take a debit that names its instruction.
        instructions.identify(&mut items, &history, |outcome| *outcome == Outcome::Debit);
        history.apply(&mut items, &is_continuous);
        instructions.identify(&mut items, &history, |outcome| {
            is_new(outcome)
                || matches!(
                    outcome,
                    Outcome::Review(
                        ReviewReason::PeriodReconciled { .. }
                            | ReviewReason::BookedAndReversed { .. }
                    )
                )
        });
        instructions.hold_similar(&mut items, history.agreed(), &is_continuous);
        let (reads, client) = (global.reads()?, global.bank()?);
        let is_the_bank = global.holder()?.is_some_and(|holder| holder.role == "bank");
        let own_client = is_the_bank.then_some(&client);
        instructions.hold_booked(&mut items, |item| {
            let own =
                history.booking_of(item.entry).filter(|_| item.outcome == Outcome::AlreadyBooked);
            own.filter(|it| history.journal.unmatched.contains(&it.event)).map(Booking::summary)
        });
        let unmatched = Unmatched::read(&reads, own_client, bank, &items, &history).await?;
        instructions.hold_booked(&mut items, |item| {
            let is_doubtful = manual::can_be_matched(item);
            unmatched.twin(item, history.agreed()).filter(|_| is_doubtful).map(Booking::summary)
        });
        if !self.matches.is_empty() {
            let request = |of| unmatched.request(bank, &items, &history, of);
            for request in
                self.matches.iter().map(request).collect::<Result<Vec<_>>>()?.into_iter().flatten()
            {
                client.match_payment(request).await?;
            }
            // A match can change the outcome of other entries too.
            return Box::pin(Self { matches: Vec::new(), ..self.clone() }.run(global)).await;
        }
        unmatched.hold(&mut items, history.agreed());
        settlement::hold_confirmed(&mut items, &history, &unmatched);
        if let Some(closing) =
            registry_bank_statements::continuity::closing_to_report(&statements, None)
        {
            excess::hold(&reads, bank, &mut items, closing, &mut history).await?;
        } else {
            excess::hold_without_balance(&reads, bank, &mut items).await?;
        }

        let replaced = history.settlement_account.as_ref().filter(|it| **it != bank_account);
        if let Some(replaced) = replaced.filter(|_| is_the_bank) {
            let request = SetSettlementAccountRequest {
                request_id: new_request_id()?,
                bank_id: bank,
                bank_account: bank_account.clone(),
            };
            client.set_settlement_account(request).await?;
            let note = say!("the settlement account is now {bank_account} instead of {replaced}");
            registry_command_context::notes::tell(&note);
            notes.push(note);
        }
        let mut booker = Booker::new(global, bank, bank_account)?;
        for (index, number) in instructions.paid {
            let item = &mut items[index];
            match unmatched.twin(item, history.agreed()) {
                Some(twin) => {
                    let booked = twin.summary();
                    item.outcome =
                        Outcome::Review(ReviewReason::InstructionBooked { number, booked });
                }
                None => booker.confirm(item, number).await?,
            }
        }
        booker.book(&mut items, &mut history, &is_continuous).await?;
        let balance = match registry_bank_statements::continuity::closing_to_report(
            &statements,
            history.reported,
        ) {
            Some(closing) if is_the_bank => Some(booker.report(closing).await?),
            _ => None,
        };
        let page = report::imported(bank, &statements, &items, balance.as_ref(), &notes);
        let page =
            page.one(Record::default().with_detail("events_read", history.journal.events_read));
        Ok(page.stamp(registry_presentation::views::stamp(booker.stamp.or(history.stamp))))
    }

    /// Returns the account that the statements are for, or `UNSHOWN_ACCOUNT` if that is unknown.
    /// Fails if the bank's earlier payments were for another account.
    fn bank_account(&self, statements: &[Statement], known: Option<&str>) -> Result<String> {
        let stated = statements.iter().find_map(|of| Some((of.shown_account()?, &of.position)));
        let Some((account, position)) = stated else {
            return Ok(known.unwrap_or(UNSHOWN_ACCOUNT).to_owned());
        };
        // Banks group the digits of an account number in different ways.
        let account = account
            .replace(|letter: char| !letter.is_alphanumeric() && letter != '*', "")
            .to_uppercase();
        let Some(known) = known else { return Ok(account) };
        match accounts_agree(known, &account) {
            // A number with hidden digits must not replace the whole number.
            true if account.contains('*') => Ok(known.to_owned()),
            true => Ok(account),
            false if self.new_account => Ok(account),
            false => Err(position.refuse(
                say!(
                    "the statement is for account {account}, but the settlement account is {known}"
                ),
                "import the statement of the settlement account. Correct a mistyped registration \
                 with `bank set-account`. If the bank has moved the settlement money to this \
                 account, add --new-account",
            )),
        }
    }

    /// Returns an error for the first gap between statements. With `--accept-gap`, prints each gap
    /// as a note instead.
    fn tolerate(
        &self,
        gaps: impl IntoIterator<Item = registry_bank_statements::continuity::Gap>,
        notes: &mut Vec<String>,
    ) -> Result<()> {
        for gap in gaps {
            if !self.accept_gap {
                return Err(gap.into_error());
            }
            registry_command_context::notes::tell(&gap.cause);
            notes.push(gap.cause);
        }
        Ok(())
    }
}

/// Refuses to take an account for the settlement account if its balances are far from the books.
async fn check_first_account(
    reads: &ReadClient,
    bank: u32,
    statements: &[Statement],
) -> Result<()> {
    let balances = || statements.iter().filter_map(|it| Some((it.balances?, &it.position)));
    let Some(((first, position), (last, _))) = balances().next().zip(balances().next_back()) else {
        return Ok(());
    };
    let books_fen = history::books_on(reads, bank, last.to).await?.unwrap_or(0);
    let is_near = |fen: i64| (fen - books_fen).abs() <= books_fen / 2;
    let is_between = (first.opening_fen..=last.closing_fen).contains(&books_fen);
    if books_fen == 0 || is_between || is_near(first.opening_fen) || is_near(last.closing_fen) {
        return Ok(());
    }
    Err(position.refuse(
        "the statement's balances are far from the registry's books, so its account may not be the settlement account",
        "import the statement of the settlement account. If this is that account, register it with `bank set-account`",
    ))
}
