//! `day`: the settlement day, step by step.

mod compare;
mod confirm;
pub(crate) mod dates;
mod deliver;
mod differences;
mod held;
mod list;
mod look;
mod manifest;
mod objection;
mod run;
pub(crate) mod short;
mod steps;
mod submit;
mod sums;
mod trade;
pub(crate) mod view;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_command_context::day_arg::DaySelector;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_support::date::Day;

use crate::controls::correction;

/// The settlement day, step by step.
#[derive(Debug, Subcommand)]
pub enum DayCommand {
    /// Settle a whole day from a file of its trades (exchange).
    ///
    /// The command opens the day, sends the trades, and confirms the clearing against the file. The
    /// registry then delivers the trades, issues the statements, finalizes the day and collects the
    /// fees. After an interruption, repeat the command. No trade is settled twice.
    Run(run::Run),
    /// Open a settlement day, so that the exchange can send its trades (registry).
    ///
    /// Next: the exchange sends them with `day submit`.
    Open(steps::Open),
    /// Send a day's trades from a file (exchange).
    ///
    /// Next: `day manifest` with the same file. After an interruption, repeat the command with the
    /// same file, flags and --run. No trade is accepted twice.
    ///
    /// If the whole file is sent again with the same --chunk-trades, the trades that the registry
    /// already has are only compared. The first row that differs is reported.
    Submit(submit::Submit),
    /// Declare that all trades are sent, with their count, totals and hash (exchange).
    ///
    /// If these match the trades that the registry has accepted, the day becomes CLOSED. Next: the
    /// registry computes the clearing with `day clear`.
    ///
    /// Nothing is sent unless the file's date, count and totals match the day. The first row that
    /// differs is reported.
    Manifest(manifest::Manifest),
    /// Compute each account's and bank's receipts and payments for a day (registry).
    ///
    /// Next: the exchange compares the clearing with its own books using `day confirm`.
    Clear(Date),
    /// Show each bank's receipts and payments for a day (registry, exchange, auditor).
    ///
    /// For a disputed day, the amounts are computed from the trades as they are now.
    Clearing(QueryDate),
    /// Compare a file with the trades of a day (registry, exchange, auditor).
    ///
    /// Nothing is sent. The exit code is 1 if any trade differs.
    Compare(differences::Compare),
    /// Confirm a day's clearing, or dispute it (exchange).
    ///
    /// If the file's trades differ from the registry's, nothing is sent, and the first row that
    /// differs is reported. If the file is right, add --dispute. The day then becomes DISPUTED
    /// (exit code 3) and stops for all participants, until the trades are corrected with `day
    /// amend` or `day submit --only-missing`, and `day manifest` is sent again. After a confirmation, the next step is `day
    /// deliver`.
    Confirm(confirm::Confirm),
    /// Replace or void one trade before the delivery (exchange).
    ///
    /// If the manifest was already sent, the day becomes DISPUTED and needs a new manifest.
    Amend(trade::Amend),
    /// Deliver allowances against payment for all of a day's trades (registry, exchange).
    ///
    /// A trade that is short of allowances or money is held, and the other trades are still
    /// delivered. `day held` lists the shortages. Next: `day statements`.
    Deliver(deliver::Deliver),
    /// List held trades and their shortages (registry, exchange, auditor).
    Held(QueryDate),
    /// Retry held trades after a top-up (registry).
    RetryHeld(held::Numbers),
    /// Deliver, cover or fail held trades after the top-up window has ended (registry).
    ///
    /// A trade whose shortage the reserve can cover is delivered instead. A trade stays held if one
    /// of its parties still has time to top up. Only the remaining trades fail.
    FailHeld(held::Numbers),
    /// Propose to end a day's top-up window earlier (registry).
    ///
    /// The parties to held trades are notified by an event, and still have at least 30 minutes to
    /// top up after the approval.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    ShortenTopups(correction::ShortenTopups),
    /// Propose to reverse a delivered trade (registry).
    ///
    /// The buyer returns the allowances, and the seller returns the money.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    ReverseTrade(correction::ReverseTrade),
    /// Propose to rebook or add a trade of a finalized day (registry).
    ///
    /// The trade replaces the settled trade with its number, if there is one. Only the difference
    /// between the two trades moves.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    CorrectTrade(correction::CorrectTrade),
    /// List the trades of a day in the order of acceptance (registry, exchange, auditor).
    Trades(trade::List),
    /// Settle one trade immediately, separately from the day's file (exchange).
    ///
    /// If allowances or money are short, nothing moves and the trade is not held. Top up, then send
    /// the trade again under a new request id.
    Settle(trade::Settle),
    /// Issue a day's statements to all accounts that traded (registry).
    ///
    /// Next: `day finalize`, once all objections are resolved.
    Statements(Date),
    /// Show an account's purchases and sales on a day (registry, auditor, firm).
    Statement(steps::Statement),
    /// Object to a day's statement, or answer an objection (registry, firm).
    #[command(subcommand)]
    Objection(objection::ObjectionCommand),
    /// Finalize a day, after which it cannot be changed (registry).
    ///
    /// The day must have no held trades, its statements must be issued, and every objection must be
    /// resolved.
    Finalize(Date),
    /// Propose to suspend a day, which stops its settlement (registry).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Suspend(Date),
    /// Propose to resume a suspended day where it stopped (registry).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Resume(Date),
    /// Show the state of a day, its trades and its deadline (registry, exchange, auditor).
    Show(QueryDate),
    /// List the settlement days with their states and trades, newest first.
    ///
    /// The registry, the exchange and auditors see all details. Banks and firms see only dates and
    /// states.
    List(list::List),
    /// Replace the list of days without trading (registry).
    Holidays(steps::Holidays),
}

/// The settlement day to which a write applies. It has no default, so that the user must name the
/// day.
#[derive(Debug, Args)]
pub struct Date {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
}

/// The settlement day that a query is about. It defaults to the latest day.
#[derive(Debug, Args)]
pub struct QueryDate {
    /// Settlement day: YYYY-MM-DD, `today`, `yesterday` or `latest`.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
}

impl DayCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Run(run) => run.run(global).await,
            Self::Open(open) => open.run(global).await,
            Self::Submit(submit) => submit.run(global).await,
            Self::Manifest(manifest) => manifest.run(global).await,
            Self::Clear(date) => steps::clear(global, date).await,
            Self::Clearing(date) => steps::clearing(global, date).await,
            Self::Compare(compare) => compare.run(global).await,
            Self::Confirm(confirm) => confirm.run(global).await,
            Self::Amend(amend) => amend.run(global).await,
            Self::Deliver(deliver) => deliver.run(global).await,
            Self::Held(date) => held::list(global, date).await,
            Self::RetryHeld(numbers) => numbers.retry(global).await,
            Self::FailHeld(numbers) => numbers.fail(global).await,
            Self::ShortenTopups(shorten) => shorten.propose(global).await,
            Self::ReverseTrade(reverse) => reverse.propose(global).await,
            Self::CorrectTrade(correct) => correct.propose(global).await,
            Self::Trades(list) => list.run(global).await,
            Self::Settle(settle) => settle.run(global).await,
            Self::Statements(date) => steps::statements(global, date).await,
            Self::Statement(statement) => statement.run(global).await,
            Self::Objection(objection) => objection.run(global).await,
            Self::Finalize(date) => steps::finalize(global, date).await,
            Self::Suspend(date) => steps::suspend(global, date).await,
            Self::Resume(date) => steps::resume(global, date).await,
            Self::Show(date) => steps::show(global, date).await,
            Self::List(list) => list.run(global).await,
            Self::Holidays(holidays) => holidays.run(global).await,
        }
    }
}
