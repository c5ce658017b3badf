//! `day`: the settlement day, step by step.

mod compare;
mod confirm;
mod dates;
mod deliver;
mod held;
mod list;
mod look;
mod manifest;
mod objection;
mod short;
mod steps;
mod submit;
mod sums;
mod trade;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::args::Global;
use crate::commands::correction;
use crate::date::{AskedDay, Day};
use crate::output::Page;

/// The settlement day, step by step.
#[derive(Debug, Subcommand)]
pub(crate) enum DayCommand {
    /// Open a settlement day, so that the exchange can send its trades (registry).
    ///
    /// Next: the exchange sends them with `day submit`.
    Open(steps::Open),
    /// Send the trades of a day from a file (exchange).
    ///
    /// Next: `day manifest` with the same file. After an interruption repeat the command with the
    /// same file, flags and --run: nothing is taken twice.
    ///
    /// When the whole file comes again, with the same --chunk-trades, what the day has of it is
    /// compared and not taken twice. The first row that differs is named.
    Submit(submit::Submit),
    /// Say that all trades are sent, with their count, sums and hash (exchange).
    ///
    /// If they agree with what the registry has taken, the day is CLOSED. Next: the registry
    /// computes the clearing with `day clear`.
    ///
    /// Nothing is sent unless date, count and totals are the day's. The first row at which file and
    /// day differ is named.
    Manifest(manifest::Manifest),
    /// Compute what every account and bank receives and pays for a day (registry).
    ///
    /// Next: the exchange compares it with its own books with `day confirm`.
    Clear(Date),
    /// Show what each bank receives and pays for a day (registry, exchange, auditor).
    Clearing(AskedDate),
    /// Confirm a day's clearing, or dispute it (exchange).
    ///
    /// A file with other trades than the day is refused and nothing is sent: the answer names the
    /// first row that differs. If the file is right, --dispute says so: the day is DISPUTED (exit
    /// code 3) and stops for everybody, until trades are corrected with `day amend` and `day
    /// manifest` is sent again. Next after a confirmation: `day deliver`.
    Confirm(confirm::Confirm),
    /// Replace one trade of a disputed day, or take it out (exchange).
    Amend(trade::Amend),
    /// Exchange tonnes and money of all trades of a day (registry, exchange).
    ///
    /// A trade that lacks tonnes or money is held, and the others go on: `day held` lists what
    /// lacks. Next: `day statements`.
    Deliver(deliver::Deliver),
    /// List trades that lack tonnes or money (registry, exchange, auditor).
    Held(AskedDate),
    /// Try held trades again after a top-up (registry).
    RetryHeld(held::Numbers),
    /// End held trades for good, once the time for top-ups is over (registry).
    ///
    /// Since version 9 of the rules a trade that can be covered is delivered, and one whose party
    /// still has time stays held. Only the others fail.
    FailHeld(held::Numbers),
    /// Propose to end a day's top-up window earlier (registry).
    ///
    /// The parties of held trades get an event, and keep at least 30 minutes after the approval.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    ShortenTopups(correction::ShortenTopups),
    /// Propose to reverse a delivered trade after a party's objection (registry).
    ///
    /// The buyer returns the allowances, and the seller returns the money.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    ReverseTrade(correction::ReverseTrade),
    /// List the trades of a day in the order of acceptance (registry, exchange, auditor).
    Trades(trade::List),
    /// Settle one trade at once, apart from the day's file (exchange).
    ///
    /// One that falls short moves nothing and is not held: top up, then send it again under a new
    /// request id.
    Settle(trade::Settle),
    /// Issue the statements of a day to all accounts that traded (registry).
    ///
    /// Next: `day finalize`, once objections are answered.
    Statements(Date),
    /// Show what one account bought and sold on a day (registry, auditor, firm).
    Statement(steps::Statement),
    /// Object to a day's statement, or answer an objection (registry, firm).
    #[command(subcommand)]
    Objection(objection::ObjectionCommand),
    /// Make a day final: nothing of it can change any more (registry).
    ///
    /// It needs a day without held trades, issued statements, and an answer to every objection.
    Finalize(Date),
    /// Propose to suspend a day: nothing of it is settled meanwhile (registry).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Suspend(Date),
    /// Propose to let a suspended day go on where it was (registry).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Resume(Date),
    /// Show the state of a day, its trades and its deadline (registry, exchange, auditor).
    Show(AskedDate),
    /// List the settlement days with their states and trades, the latest first.
    ///
    /// Registry, exchange and auditors may ask; banks and firms see dates and states only.
    List(list::List),
    /// Replace the list of days without trading (registry).
    Holidays(steps::Holidays),
}

/// A settlement day; a step with consequences names it.
#[derive(Debug, Args)]
pub(crate) struct Date {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
}

/// The settlement day that is looked at.
#[derive(Debug, Args)]
pub(crate) struct AskedDate {
    /// YYYY-MM-DD, `today`, `yesterday`, or `latest`.
    #[arg(long, default_value = "latest")]
    date: AskedDay,
}

impl DayCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Open(open) => open.run(global).await,
            Self::Submit(submit) => submit.run(global).await,
            Self::Manifest(manifest) => manifest.run(global).await,
            Self::Clear(date) => steps::clear(global, date).await,
            Self::Clearing(date) => steps::clearing(global, date).await,
            Self::Confirm(confirm) => confirm.run(global).await,
            Self::Amend(amend) => amend.run(global).await,
            Self::Deliver(deliver) => deliver.run(global).await,
            Self::Held(date) => held::list(global, date).await,
            Self::RetryHeld(numbers) => numbers.retry(global).await,
            Self::FailHeld(numbers) => numbers.fail(global).await,
            Self::ShortenTopups(shorten) => shorten.propose(global).await,
            Self::ReverseTrade(reverse) => reverse.propose(global).await,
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
