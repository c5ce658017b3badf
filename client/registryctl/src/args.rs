//! Flags that every command shares, and the command groups.

use clap::{Args, Parser, Subcommand};
use registry_client::Connector;

use crate::commands::account::AccountCommand;
use crate::commands::auction::AuctionCommand;
use crate::commands::audit::Audit;
use crate::commands::backup::BackupCommand;
use crate::commands::bank::{BankCommand, CashCommand};
use crate::commands::bank_consent::ConsentCommand;
use crate::commands::bridge::BridgeCommand;
use crate::commands::carry_over::CarryOverCommand;
use crate::commands::cluster::ClusterCommand;
use crate::commands::completion::Completion;
use crate::commands::compliance::ComplianceCommand;
use crate::commands::context::ContextCommand;
use crate::commands::control::ControlCommand;
use crate::commands::day::DayCommand;
use crate::commands::drill::DrillCommand;
use crate::commands::events::EventsCommand;
use crate::commands::exceptions::Exceptions;
use crate::commands::explain::Explain;
use crate::commands::failover::FailoverCommand;
use crate::commands::generate::{GenerateDay, GeneratePopulation};
use crate::commands::inclusive::InclusiveCommand;
use crate::commands::instrument::InstrumentCommand;
use crate::commands::journal::JournalCommand;
use crate::commands::load::LoadPopulation;
use crate::commands::lock::LockCommand;
use crate::commands::man::Man;
use crate::commands::offset::OffsetCommand;
use crate::commands::parameter::ParameterCommand;
use crate::commands::pki::PkiCommand;
use crate::commands::pledge::{FreezeCommand, PledgeCommand};
use crate::commands::price::PriceCommand;
use crate::commands::proof::certificate::CertificateCommand;
use crate::commands::proof::signing::SigningCommand;
use crate::commands::proof::verify::Verify;
use crate::commands::publish::PublishCommand;
use crate::commands::query::QueryCommand;
use crate::commands::repo::RepoCommand;
use crate::commands::runbook::Runbook;
use crate::commands::settle_day::SettleDay;
use crate::console::Console;
use crate::context::Connection;
use crate::language::Language;
use crate::output::{Colour, Format};

/// Command line of the two-city carbon registry.
#[derive(Debug, Parser)]
#[command(name = "registryctl", version, propagate_version = true)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Where the cluster is, who calls, and how to answer.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Connection")]
pub(crate) struct Global {
    #[command(flatten)]
    pub(crate) connection: Connection,
    /// Seconds for one call with all its retries, 1 to 3600.
    #[arg(
        long,
        global = true,
        value_name = "SECONDS",
        default_value_t = 30,
        value_parser = clap::value_parser!(u64).range(1..=3600)
    )]
    pub(crate) timeout: u64,
    /// Id of a write, 1 to 64 letters, digits and . _ : - characters: under one id nothing is done
    /// twice.
    ///
    /// After an unknown outcome give the id that the error named. You may also choose it
    /// beforehand, such as the number of the paper that the command is about.
    #[arg(long, global = true, value_parser = request_id)]
    pub(crate) request_id: Option<String>,
    /// Let a node answer from what it knows itself, even if it is cut off from the others.
    ///
    /// The answer says how old it may be.
    #[arg(long, global = true)]
    pub(crate) stale_ok: bool,
    /// All columns of lists, and every text in one line, however wide the terminal is.
    #[arg(long, global = true)]
    pub(crate) wide: bool,
    /// Do what cannot be taken back without asking. Only people at a terminal are asked.
    #[arg(long, global = true)]
    pub(crate) yes: bool,
    /// How to print the answer.
    #[arg(long, global = true, value_enum, default_value_t = Format::Table)]
    pub(crate) output: Format,
    /// With --output csv: which list of the answer, where it has several.
    #[arg(long, global = true, value_name = "NAME")]
    pub(crate) list: Option<String>,
    /// When to colour.
    #[arg(long, global = true, value_enum, value_name = "WHEN", default_value_t = Colour::Auto)]
    pub(crate) color: Colour,
    /// Language of what people read; otherwise the system's. Programs always get English.
    #[arg(long, global = true, value_enum, value_name = "LANGUAGE")]
    pub(crate) lang: Option<Language>,
    /// The caller's connections, where several commands share them.
    #[arg(skip)]
    pub(crate) held: Option<Connector>,
}

fn request_id(text: &str) -> Result<String, String> {
    if registry_client::is_valid_request_id(text) {
        Ok(text.to_owned())
    } else {
        Err("must be 1 to 64 characters of [A-Za-z0-9._:-]".to_owned())
    }
}

/// What to do.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Make and renew certificates for trials; asks no node.
    ///
    /// Never use them in production.
    #[command(subcommand)]
    Pki(PkiCommand),
    /// Keep clusters and identities under names of your own, for --context.
    ///
    /// They are kept in the file `$REGISTRYCTL_CONFIG`, else
    /// `$XDG_CONFIG_HOME/registryctl/contexts.toml`, else `~/.config/registryctl/contexts.toml`.
    /// You may edit it; what this program does not know in it stays. For scripts, `/dev/null` is a
    /// file without contexts.
    #[command(subcommand)]
    Context(ContextCommand),
    /// Show who you are for the registry, and until when your certificate is good.
    ///
    /// It also says where each setting of the connection comes from. No node is asked.
    Whoami,
    /// See the registry in a browser, or on the screens of a hall.
    ///
    /// Pages are served to this machine alone, and read with your own certificate. They change
    /// nothing: where something can be done, they show the command for it.
    Console(Console),
    /// See whether the registry serves and who leads; manage its nodes (operator).
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Move the leader, take a city out, go on after the loss of one (operator).
    #[command(subcommand)]
    Failover(FailoverCommand),
    /// Copy the whole registry, archive its log, check and restore both (operator).
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Carry messages between this registry and that of CCER (bridge).
    #[command(subcommand)]
    Bridge(BridgeCommand),
    /// Rehearse the loss of nodes and cities, and keep signed reports (operator).
    ///
    /// Without --target a cluster is started on this machine for it, and ended afterwards.
    Drill(DrillCommand),
    /// Open accounts, see what they hold, move tonnes (registry, auditor, firm).
    #[command(subcommand)]
    Account(AccountCommand),
    /// Settlement banks: list them with their codes, admit new ones.
    #[command(subcommand)]
    Bank(BankCommand),
    /// Money of accounts: deposits, withdrawals, payments (registry, bank, firm).
    #[command(subcommand)]
    Cash(CashCommand),
    /// See what waits for a second person; approve it or not (registry, operator).
    ///
    /// Commands that say "propose", and those given --propose, only make a proposal; --request-id
    /// is then the proposal's. Another person reads it with `control show`, which computes the hash
    /// from the content that arrived, and has it carried out with `control approve`.
    ///
    /// A proposal that the rules refuse stays open. Commands with --checker-identity act for both
    /// officers, and withdraw what the rules refuse.
    #[command(subcommand)]
    Control(ControlCommand),
    /// Pledge tonnes to a bank, check a pledge, release it (firm, bank, registry).
    #[command(subcommand)]
    Pledge(PledgeCommand),
    /// Freeze accounts, tonnes and pledges as courts order (registry).
    #[command(subcommand)]
    Freeze(FreezeCommand),
    /// Instruments such as CEA-2020: register, issue, last close (registry).
    #[command(subcommand)]
    Instrument(InstrumentCommand),
    /// Settle the trades of a day, step by step (registry, exchange).
    ///
    /// The steps in their order: open, submit, manifest, clear, confirm, deliver, statements,
    /// finalize. Without a command it is `day show`.
    #[command(subcommand)]
    Day(DayCommand),
    /// A year's allocations, emissions and surrenders (registry, province, firm).
    #[command(subcommand)]
    Compliance(ComplianceCommand),
    /// Price bands, trading hours, deadlines and shares: see them, set them.
    #[command(subcommand)]
    Parameter(ParameterCommand),
    /// Prices and volumes, day by day.
    ///
    /// Without a command it is `price show`.
    #[command(subcommand)]
    Price(PriceCommand),
    /// What is public: the daily report, the composite index, who has surrendered.
    #[command(subcommand)]
    Publish(PublishCommand),
    /// Answers: what an account has and had, who holds what, what became of a trade.
    #[command(subcommand)]
    Query(QueryCommand),
    /// The record of every change: its hash, a file with it, and the public log.
    #[command(subcommand)]
    Journal(JournalCommand),
    /// Certificates that anybody can verify: compliance, tonnes given up, a period.
    ///
    /// That of a pledge is `pledge certificate`.
    #[command(subcommand)]
    Certificate(CertificateCommand),
    Verify(Verify),
    /// Keys with which participants sign what binds them, and who must.
    #[command(subcommand)]
    Signing(SigningCommand),
    /// Read every change, as a list or as it happens (registry, auditor, firm, bank).
    #[command(subcommand)]
    Events(EventsCommand),
    /// Add up all changes and compare them with the books (registry, auditor).
    ///
    /// Exit code 7 means that the books are broken; the message says what to do.
    ///
    /// It takes every event in order, computes all books from the events and the trades that they
    /// name, and stops at the first that cannot be. It checks:
    ///
    /// Events: numbered without gaps; log index and ledger time never go back; known kinds, in
    /// their only encoding. Their tree has the size and root that the node answers.
    ///
    /// Postings: of the kind that the event makes; zero in sum per instrument and per bank,
    /// interbank over all banks.
    ///
    /// Books: no position, money or control account on the wrong side of zero after any event or
    /// trade; what is held of an instrument is what was issued; all money at a bank equals its
    /// control accounts.
    ///
    /// Trades: as the hashes of chunks, manifests, single trades and the clearing say; numbers
    /// unique in their day; amended and voided only while disputed. The close is the average of the
    /// day's listed trades, or without one the close before.
    ///
    /// Delivery: both legs or none, each trade once, in the order of acceptance; held only while a
    /// leg falls short; failed only after the top-up deadline, and then not delivered.
    ///
    /// Days: states in their legal order, one day at a time; nothing about a final day.
    ///
    /// Maker-checker: what needs a checker is followed, in its log entry, by one officer's approval
    /// of what another proposed in time. A province may have proposed what its own account gives.
    /// An approval changes nothing only where operators decide of the cluster what stands already.
    ///
    /// Pledges and freezes: steps in their legal order by the right party; lines, cover and margin
    /// calls as the contract and the settled close say; what is pledged and frozen is what they
    /// hold.
    ///
    /// Compliance: what is owed, asked, helped, entrusted and surrendered; vintages, reductions,
    /// pre-allocation and carry-over as the parameters say.
    ///
    /// Parameters: none begins on a day that is decided; since version 7 of the rules every trade
    /// keeps to its day's limits, threshold and hours.
    ///
    /// Persons' grams: batches numbered and within the quota; burned at most what was credited;
    /// vouchers of whole fen, taken once, by their bank and in time; each step by the platform or
    /// the bank itself.
    ///
    /// Repos: offered, accepted and declined by their parties; both legs as the contract says, the
    /// return not before it is due; missed or failed only while short; nothing of a frozen account.
    ///
    /// Proofs: certificates say what the events before them add up to; signatures fit the key, the
    /// request and what was done, and none that is demanded is missing.
    ///
    /// Then it compares the result with all that the registry holds, which may be at work
    /// meanwhile. Only the sum of a platform's persons is left out if the platform credits or burns
    /// all the while (`persons_summed`). A finding of this comparison names the last event audited.
    ///
    /// Not checked are the limits of trades under earlier rules, and the reasons of rejections. The
    /// journal has the hash of what was proposed, not the content: it shows what was carried out
    /// with an approval, not that the officers saw these words. A kind of event that this program
    /// does not know ends the audit: use the `registryctl` of the registry's version.
    Audit(Audit),
    Exceptions(Exceptions),
    /// Persons' savings in grams and their vouchers (platform, bank, registry).
    #[command(subcommand)]
    Inclusive(InclusiveCommand),
    /// Sell tonnes and buy them back on an agreed day (firm, exchange, registry).
    #[command(subcommand)]
    Repo(RepoCommand),
    /// Notices of one-way auctions (exchange, province, registry).
    #[command(subcommand)]
    Auction(AuctionCommand),
    /// CCER that their own registry has frozen for a surrender (firm, registry).
    #[command(subcommand)]
    Offset(OffsetCommand),
    /// Turn old vintages into a later one, within a limit (firm, registry).
    #[command(subcommand)]
    CarryOver(CarryOverCommand),
    /// Lock tonnes for a clearing house, release or take them (firm, clearing house).
    #[command(subcommand)]
    Lock(LockCommand),
    /// Let a bank see a firm's emissions and shortfall (firm, bank).
    #[command(subcommand)]
    Consent(ConsentCommand),
    /// Make a file of sample firms for trials; asks no node.
    ///
    /// Their names are invented, and their credit codes are valid.
    ///
    /// One group has 100 of 3,768 firms; `generate-day` makes it a quarter of all buyers and
    /// sellers.
    GeneratePopulation(GeneratePopulation),
    /// Make a file of sample trades for trials; asks no node.
    ///
    /// They add up to the published figures of the day exactly.
    ///
    /// Trades are numbered from 1 in the order of time, within 9:30-11:30 and 13:00-15:00 in
    /// Beijing. A listed trade is under 100,000 t and priced within low and high; a block trade has
    /// 100,000 t or more, within 30 % of the previous close. In an auction one firm sells, in up to
    /// four trades at the two prices next to its average.
    ///
    /// Figures that contradict each other or a rule are refused by name. A day with CEA-2020 alone
    /// can be made into any instrument.
    GenerateDay(GenerateDay),
    /// Fill an empty registry with the firms of a file (two registry officers).
    ///
    /// It makes banks, an instrument, accounts, tonnes and money.
    ///
    /// The registry numbers the accounts anew, unless --keep-numbers keeps the file's numbers or
    /// else opens no account. A firm that has an account stops the load.
    LoadPopulation(LoadPopulation),
    /// Settle a whole day from a file of its trades (registry and exchange).
    ///
    /// It does all steps of `day` in their order. Run again, it goes on where the day stands.
    ///
    /// It never confirms a clearing that differs from the file's. Without --cover-shortfall held
    /// trades stay held, and the day stays DELIVERED.
    ///
    /// For trades of auctions it enters notices under the reference `from-trades:` and the
    /// instrument: the side with fewer accounts has applied, for the whole day and just these
    /// tonnes and prices. Such a notice checks nothing. Enter the published one first with
    /// `auction announce`, and none is made for its instrument.
    SettleDay(SettleDay),
    Explain(Explain),
    Runbook(Runbook),
    Completion(Completion),
    Man(Man),
}

#[cfg(test)]
#[path = "args_tests.rs"]
mod tests;
