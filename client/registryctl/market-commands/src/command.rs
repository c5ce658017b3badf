//! The market's commands, and what each of them changes.

use anyhow::Result;
use clap::Subcommand;
use registry_command_context::global::Global;
use registry_command_context::operations::scope;
use registry_command_context::task::Task;
use registry_presentation::output::Page;

use crate::cash::bank::{BankCommand, CashCommand};
use crate::compliance::ComplianceCommand;
use crate::compliance::bridge::BridgeCommand;
use crate::compliance::carry_over::CarryOverCommand;
use crate::compliance::files::YearCommand;
use crate::compliance::offset::OffsetCommand;
use crate::controls::audit::Audit;
use crate::controls::control::ControlCommand;
use crate::controls::exceptions::Exceptions;
use crate::controls::unprepared::Unprepared;
use crate::emissions::EmissionsCommand;
use crate::emissions::intensity_consent::IntensityConsentCommand;
use crate::emissions::measure::MeasureCommand;
use crate::holder::account::AccountCommand;
use crate::holder::bank_consent::ConsentCommand;
use crate::inbox::Inbox;
use crate::inclusive::InclusiveCommand;
use crate::instrument::InstrumentCommand;
use crate::lock::LockCommand;
use crate::notify::Notify;
use crate::parameters::ParameterCommand;
use crate::pledge::insurer::InsurerCommand;
use crate::pledge::search_consent::SearchConsentCommand;
use crate::pledge::undertaking::UndertakingCommand;
use crate::pledge::{FreezeCommand, PledgeCommand};
use crate::pre_trade::PreTradeCommand;
use crate::proof::certificate::CertificateCommand;
use crate::proof::policy::PolicyCommand;
use crate::proof::signing::SigningCommand;
use crate::query::QueryCommand;
use crate::query::events::EventsCommand;
use crate::query::journal::JournalCommand;
use crate::query::price::PriceCommand;
use crate::query::publish::PublishCommand;
use crate::repo::RepoCommand;
use crate::roster::PersonCommand;
use crate::roster::application::ApplicationCommand;
use crate::settlement::auction::AuctionCommand;
use crate::settlement::day::DayCommand;
use crate::settlement::generate::{GenerateDay, GeneratePopulation};
use crate::settlement::load::LoadPopulation;
use crate::settlement::settle_day::SettleDay;
use crate::template::Template;

#[derive(Debug, Subcommand)]
pub enum MarketCommand {
    Inbox(Inbox),
    /// Relay messages between this registry and the CCER registry (bridge).
    #[command(subcommand)]
    Bridge(BridgeCommand),
    /// Open accounts, show holdings, move allowances (registry, auditor, firm).
    #[command(subcommand)]
    Account(AccountCommand),
    /// List settlement banks with their codes, and admit new ones.
    #[command(subcommand)]
    Bank(BankCommand),
    /// Manage cash: deposits, withdrawals and payments (registry, bank, firm).
    #[command(subcommand)]
    Cash(CashCommand),
    /// Review, approve or decline proposals (registry, operator).
    ///
    /// A command whose help says "propose", or that is run with --propose, only creates a proposal.
    /// Its --request-id covers only the creation of the proposal. A second person reviews the
    /// proposal with `control show`, which computes the hash from the content that it receives.
    /// That person then executes the proposal with `control approve`.
    ///
    /// If the rules reject a proposal when it is approved, the proposal stays open. A command that
    /// is run with --checker-identity acts as both maker and checker, and withdraws its proposal
    /// after such a rejection.
    #[command(subcommand)]
    Control(ControlCommand),
    /// Pledge allowances to a bank, verify or release them (firm, bank, registry).
    #[command(subcommand)]
    Pledge(PledgeCommand),
    /// Freeze accounts, allowances and pledges on a court's order (registry).
    #[command(subcommand)]
    Freeze(FreezeCommand),
    /// Register, issue and list instruments such as CEA-2020 (registry).
    #[command(subcommand)]
    Instrument(InstrumentCommand),
    /// Settle the trades of a day, step by step (registry, exchange).
    ///
    /// The steps are, in order: open, submit, manifest, clear, confirm, deliver, statements,
    /// finalize. Without a subcommand, it runs `day show`.
    #[command(subcommand)]
    Day(DayCommand),
    /// Manage allocations, emissions and surrenders (registry, province, firm).
    #[command(subcommand)]
    Compliance(ComplianceCommand),
    /// Run a compliance year from files, and report on it (province, registry).
    ///
    /// Each step of the year is one file with one approval. The steps are the list of emitters, the
    /// pre-allocation, the verified emissions, the final allocation, deductions, notices, surrender
    /// decisions and certificates.
    #[command(subcommand)]
    Year(YearCommand),
    /// Declare monthly emissions, and forecast shortfalls (firm, province).
    ///
    /// Declarations and forecasts are a check and an early warning. They never change an obligation.
    #[command(subcommand)]
    Emissions(EmissionsCommand),
    /// Show and set price bands, trading hours, deadlines and other parameters.
    #[command(subcommand)]
    Parameter(ParameterCommand),
    /// Show daily prices and volumes.
    ///
    /// Without a subcommand, it runs `price show`.
    #[command(subcommand)]
    Price(PriceCommand),
    /// Show public data: the daily report, composite index and surrender status.
    #[command(subcommand)]
    Publish(PublishCommand),
    /// Query account balances and history, instrument holders and trade history.
    #[command(subcommand)]
    Query(QueryCommand),
    /// Show the journal's hash, export the journal, and publish the public log.
    #[command(subcommand)]
    Journal(JournalCommand),
    /// Issue proof certificates, such as of compliance or of emission intensity.
    ///
    /// Anyone can verify a proof certificate. For a pledge, use `pledge certificate`.
    #[command(subcommand)]
    Certificate(CertificateCommand),
    /// Manage participants' signing keys, and which roles must sign their requests.
    #[command(subcommand)]
    Signing(SigningCommand),
    /// List events, or follow them live (registry, auditor, firm, bank).
    #[command(subcommand)]
    Events(EventsCommand),
    /// Replay the journal and compare it with the books (registry, auditor).
    ///
    /// Exit code 7 means that the books are inconsistent. The message says what to do.
    ///
    /// The audit reads every event in order, and recomputes all books from the events and the
    /// trades that they name. It stops at the first impossible event. It checks the following.
    ///
    /// Events: the numbers have no gaps. The log index never decreases, and ledger time decreases
    /// only when two officers set it back. Every kind is known and canonically encoded. The Merkle
    /// tree has the size and root that the node reports.
    ///
    /// Postings: they match the kind of event. They sum to zero per instrument and per bank, and
    /// interbank postings sum to zero over all banks.
    ///
    /// Books: no position, cash balance or control account has the wrong sign after any event or
    /// trade. The holdings of an instrument add up to the quantity issued. All cash at a bank
    /// equals its control accounts.
    ///
    /// Trades: they match the hashes of chunks, manifests, single trades and the clearing. Trade
    /// numbers are unique within a day. Trades are amended or voided only while the day is
    /// disputed. The close is the average of the day's listed trades, or the previous close if
    /// there are none.
    ///
    /// Delivery: each trade delivers both legs or neither, once, in the order of acceptance. A
    /// trade is held only while a leg is short. It fails only after the top-up deadline, and is
    /// then never delivered.
    ///
    /// Days: the states follow the permitted order, one day at a time. No event concerns a final
    /// day.
    ///
    /// Maker-checker: an operation that needs a checker is followed, in the same log entry, by one
    /// officer's timely approval of another officer's proposal. A province may be the maker for
    /// allowances from its own account. An approval may have no effect only when operators decide
    /// on a cluster setting that is already in force.
    ///
    /// Pledges and freezes: the right party takes each step, in the permitted order. Warning and
    /// disposal lines, cover and margin calls follow from the contract and the settled close. The
    /// pledged and frozen positions equal the quantities in the pledges and freezes.
    ///
    /// Compliance: obligations, applications, help, and entrusted and completed surrenders add up.
    /// Vintages, offsets, pre-allocation and carry-over follow the parameters.
    ///
    /// Compliance files: two persons approved the uploaded rows, and each part is applied once, with
    /// exactly the effects of its rows. Declarations are signed, and undertakings and insurers
    /// follow their terms. The reason for a refused row is not checked.
    ///
    /// Parameters: no value starts on a day that is already decided. From version 7 of the rules,
    /// every trade respects its day's price limits, size threshold and trading hours.
    ///
    /// Personal credits: batches are numbered in order and stay within the quota. No more is burned
    /// than was credited. Vouchers are in whole fen, and are redeemed once, in time, by their bank.
    /// The platform or the bank takes each step itself.
    ///
    /// Repos: only their parties offer, accept and decline them. Both legs follow the contract, and
    /// the return leg does not settle before it is due. A return is missed or fails only during a
    /// shortage. No frozen account is involved.
    ///
    /// Proofs: proof certificates agree with the events before them. Signatures match the key, the
    /// request and the operation, and no required signature is missing.
    ///
    /// The audit then compares its result with the registry's complete state. The registry can keep
    /// working meanwhile. Only the sum over a platform's persons is skipped if the platform credits
    /// or burns throughout (`persons_summed`). A finding from this comparison names the last event
    /// audited.
    ///
    /// The audit does not check trade limits under older rules, or the reasons for rejections. The
    /// journal contains a proposal's hash but not its content. It therefore shows the operation
    /// that an approval executed, but not that the officers saw that text. An unknown kind of event
    /// ends the audit: use the `registryctl` of the registry's release.
    Audit(Audit),
    Exceptions(Exceptions),
    Unprepared(Unprepared),
    /// Manage personal carbon credits and vouchers (platform, bank, registry).
    #[command(subcommand)]
    Inclusive(InclusiveCommand),
    /// Sell allowances and buy them back on an agreed day (firm, exchange, registry).
    #[command(subcommand)]
    Repo(RepoCommand),
    /// Announce and list one-way auctions (exchange, province, registry).
    #[command(subcommand)]
    Auction(AuctionCommand),
    /// Show and reserve what accounts may sell and spend (exchange, registry, firm).
    #[command(subcommand)]
    PreTrade(PreTradeCommand),
    /// Manage CCER offsets that are set aside for a surrender (firm, registry).
    #[command(subcommand)]
    Offset(OffsetCommand),
    /// Carry allowances over into a later vintage, within a limit (firm, registry).
    #[command(subcommand)]
    CarryOver(CarryOverCommand),
    /// Lock allowances as margin, and release or seize them (firm, clearing house).
    #[command(subcommand)]
    Lock(LockCommand),
    /// Apply for an account, a person or daily limits, and decide applications.
    #[command(subcommand)]
    Application(ApplicationCommand),
    /// List, suspend and reinstate the persons of a firm, a bank or a province.
    #[command(subcommand)]
    Person(PersonCommand),
    Notify(Notify),
    /// Let a bank see a firm's emissions and shortfall (firm, bank).
    #[command(subcommand)]
    Consent(ConsentCommand),
    /// Let a bank get certificates of a firm's emission intensity (firm, bank).
    ///
    /// This consent serves loans whose terms depend on emissions. It is separate from `consent`:
    /// neither consent includes the other.
    ///
    /// Declared figures are the firm's own, and are not verified. The interest on a loan is a
    /// matter between the bank and the firm.
    #[command(subcommand)]
    IntensityConsent(IntensityConsentCommand),
    /// Let a bank search a firm's pledges and other encumbrances (firm, bank).
    ///
    /// No other consent allows a search.
    #[command(subcommand)]
    SearchConsent(SearchConsentCommand),
    /// Record and list reduction measures, such as green patents (firm).
    ///
    /// A measure never creates allowances. Its certificate does not prove that the measure caused
    /// the change in intensity.
    #[command(subcommand)]
    Measure(MeasureCommand),
    /// Undertake to pledge a part of a future allocation (firm, bank).
    ///
    /// An undertaking secures nothing before its pledge is active. Until then, either party can end
    /// it.
    #[command(subcommand)]
    Undertaking(UndertakingCommand),
    /// Name a pledge's insurer, or take over a claim (firm, bank, insurer).
    ///
    /// An insurer has an account of the kind `institution`, and a firm's TLS certificate for that
    /// account.
    ///
    /// The legal nature of this insurance is unsettled. The registry does not check or enforce the
    /// insurance policy.
    #[command(subcommand)]
    Insurer(InsurerCommand),
    /// Generate a file of sample firms for trials, without contacting a node.
    ///
    /// The names are invented, and the credit codes are valid.
    ///
    /// Of every 3,768 firms, 100 belong to one corporate group. In the trades from `generate-day`,
    /// a quarter of all buyers and sellers are from that group.
    GeneratePopulation(GeneratePopulation),
    /// Generate a file of sample trades for trials, without contacting a node.
    ///
    /// The trades add up exactly to the day's published figures.
    ///
    /// They are numbered from 1 in time order, within 9:30-11:30 and 13:00-15:00 Beijing time. A
    /// listed trade is under 100,000 t and priced between the low and the high. A block trade is
    /// 100,000 t or more and priced within 30 % of the previous close. In an auction, one firm
    /// sells in up to four trades, at the two prices nearest to the auction's average.
    ///
    /// Figures that contradict each other or a rule are rejected, and the error names them. A day
    /// that has only CEA-2020 can be generated for any instrument.
    GenerateDay(GenerateDay),
    /// Load the firms in a file into an empty registry (two registry officers).
    ///
    /// The command creates banks, an instrument, accounts, allowances and cash.
    ///
    /// The registry assigns new account numbers, unless you give --keep-numbers. If the file's
    /// numbers cannot be kept, no account is opened. Loading stops at the first firm that already
    /// has an account.
    LoadPopulation(LoadPopulation),
    /// Settle a whole day from a file of its trades (registry and exchange).
    ///
    /// The command runs all steps of `day` in order. If you run it again, it continues from the
    /// day's current state.
    ///
    /// It confirms the registry's clearing only if that matches the clearing computed from the
    /// file. Without --cover-shortfall, held trades stay held and the day stays in the state
    /// DELIVERED.
    ///
    /// An auction trade needs an auction notice. If an instrument has none, the command derives a
    /// notice from the trades, with the reference `from-trades:` plus the instrument. That notice
    /// names the side with fewer accounts as the applicant, and allows exactly the traded
    /// quantities and prices for the whole day. It therefore cannot catch a wrong trade. To have
    /// the trades checked, first enter the published notice with `auction announce`.
    SettleDay(SettleDay),
    Template(Template),
}

impl MarketCommand {
    /// Runs the command. Each command's future is boxed, because a single future that contained all
    /// of them would be very large.
    pub async fn run(&self, global: &Global) -> Result<Page> {
        let command = Box::pin(self.dispatch(global));
        // An inbox is personal by definition, so it needs no note.
        match self.task().is_read() && !matches!(self, Self::Inbox(_)) {
            true => scope::with_note(global, command).await,
            false => command.await,
        }
    }

    async fn dispatch(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Inbox(command) => Box::pin(command.run(global)).await,
            Self::Bridge(command) => Box::pin(command.run(global)).await,
            Self::Account(command) => Box::pin(command.run(global)).await,
            Self::Bank(command) => Box::pin(command.run(global)).await,
            Self::Cash(command) => Box::pin(command.run(global)).await,
            Self::Control(command) => Box::pin(command.run(global)).await,
            Self::Pledge(command) => Box::pin(command.run(global)).await,
            Self::Freeze(command) => Box::pin(command.run(global)).await,
            Self::Instrument(command) => Box::pin(command.run(global)).await,
            Self::Day(command) => Box::pin(command.run(global)).await,
            Self::Compliance(command) => Box::pin(command.run(global)).await,
            Self::Year(command) => Box::pin(command.run(global)).await,
            Self::Emissions(command) => Box::pin(command.run(global)).await,
            Self::Parameter(command) => Box::pin(command.run(global)).await,
            Self::Price(command) => Box::pin(command.run(global)).await,
            Self::Publish(command) => Box::pin(command.run(global)).await,
            Self::Query(command) => Box::pin(command.run(global)).await,
            Self::Journal(command) => Box::pin(command.run(global)).await,
            Self::Certificate(command) => Box::pin(command.run(global)).await,
            Self::Signing(command) => Box::pin(command.run(global)).await,
            Self::Events(command) => Box::pin(command.run(global)).await,
            Self::Audit(command) => Box::pin(command.run(global)).await,
            Self::Exceptions(command) => Box::pin(command.run(global)).await,
            Self::Unprepared(_) => Box::pin(Unprepared::run(global)).await,
            Self::Inclusive(command) => Box::pin(command.run(global)).await,
            Self::Repo(command) => Box::pin(command.run(global)).await,
            Self::Auction(command) => Box::pin(command.run(global)).await,
            Self::PreTrade(command) => Box::pin(command.run(global)).await,
            Self::Offset(command) => Box::pin(command.run(global)).await,
            Self::CarryOver(command) => Box::pin(command.run(global)).await,
            Self::Lock(command) => Box::pin(command.run(global)).await,
            Self::Application(command) => Box::pin(command.run(global)).await,
            Self::Person(command) => Box::pin(command.run(global)).await,
            Self::Notify(command) => Box::pin(command.run(global)).await,
            Self::Consent(command) => Box::pin(command.run(global)).await,
            Self::SearchConsent(command) => Box::pin(command.run(global)).await,
            Self::IntensityConsent(command) => Box::pin(command.run(global)).await,
            Self::Measure(command) => Box::pin(command.run(global)).await,
            Self::Undertaking(command) => Box::pin(command.run(global)).await,
            Self::Insurer(command) => Box::pin(command.run(global)).await,
            Self::GeneratePopulation(command) => command.run(),
            Self::GenerateDay(command) => command.run(),
            Self::LoadPopulation(command) => Box::pin(command.run(global)).await,
            Self::SettleDay(command) => Box::pin(command.run(global)).await,
            Self::Template(command) => command.run(global.lang),
        }
    }

    pub fn task(&self) -> Task {
        match self {
            Self::Journal(JournalCommand::Policy(PolicyCommand::Set(_))) => Task::Write,
            Self::Certificate(CertificateCommand::Renew(_))
            | Self::Signing(
                SigningCommand::NewKey(_)
                | SigningCommand::LinkKey(_)
                | SigningCommand::CheckKey(_)
                | SigningCommand::List,
            )
            | Self::Inbox(_)
            | Self::Template(_)
            | Self::Bridge(_)
            | Self::GeneratePopulation(_)
            | Self::GenerateDay(_)
            | Self::Journal(_)
            | Self::Events(_)
            | Self::Audit(_)
            | Self::Exceptions(_)
            | Self::Unprepared(_)
            | Self::Query(_)
            | Self::Publish(_)
            | Self::Account(
                AccountCommand::Get(_)
                | AccountCommand::List(_)
                | AccountCommand::Find(_)
                | AccountCommand::Reorganisations(_),
            )
            | Self::Auction(AuctionCommand::List(_))
            | Self::Offset(OffsetCommand::List(_) | OffsetCommand::Instructions(_))
            | Self::CarryOver(CarryOverCommand::Limit(_) | CarryOverCommand::Applications(_))
            | Self::Lock(LockCommand::List(_))
            | Self::PreTrade(PreTradeCommand::Show(_) | PreTradeCommand::Orders(_))
            | Self::Consent(ConsentCommand::List(_) | ConsentCommand::Show(_))
            | Self::IntensityConsent(IntensityConsentCommand::List(_))
            | Self::SearchConsent(SearchConsentCommand::List(_))
            | Self::Measure(MeasureCommand::List(_))
            | Self::Undertaking(UndertakingCommand::List(_))
            | Self::Insurer(InsurerCommand::Pledges(_))
            | Self::Bank(BankCommand::List | BankCommand::Layout(_))
            | Self::Cash(
                CashCommand::Withdrawals(_)
                | CashCommand::Reconciliation(_)
                | CashCommand::Instructions(_),
            )
            | Self::Instrument(InstrumentCommand::List) => Task::Read,
            Self::Bank(BankCommand::Import(import)) if import.dry_run => Task::Read,
            Self::Bank(BankCommand::Import(_)) => Task::Import,
            Self::Pledge(pledge) if pledge.is_read() => Task::Read,
            Self::Pledge(PledgeCommand::Sell(_)) => Task::SettleTrade,
            Self::Freeze(FreezeCommand::List(_)) => Task::Read,
            Self::Account(AccountCommand::Load(_)) | Self::LoadPopulation(_) => Task::Load,
            Self::Compliance(command) if command.is_read() => Task::Read,
            Self::Compliance(_) => Task::Write,
            Self::Year(command) => command.task(),
            Self::Emissions(command) if command.is_read() => Task::Read,
            Self::Emissions(_) => Task::Write,
            Self::Parameter(ParameterCommand::List(_)) => Task::Read,
            Self::Parameter(ParameterCommand::Set(_)) => Task::Write,
            Self::Application(ApplicationCommand::Accept(_)) => Task::Write,
            Self::Control(
                ControlCommand::List(_) | ControlCommand::Show(_) | ControlCommand::Outcomes(_),
            )
            | Self::Application(_)
            | Self::Person(PersonCommand::List(_))
            | Self::Notify(_) => Task::Read,
            Self::Account(_)
            | Self::Bank(_)
            | Self::Cash(_)
            | Self::Control(_)
            | Self::Pledge(_)
            | Self::Freeze(_)
            | Self::Auction(_)
            | Self::Offset(_)
            | Self::CarryOver(_)
            | Self::Lock(_)
            | Self::Person(_)
            | Self::PreTrade(_)
            | Self::Consent(_)
            | Self::IntensityConsent(_)
            | Self::SearchConsent(_)
            | Self::Measure(_)
            | Self::Undertaking(_)
            | Self::Insurer(_)
            | Self::Certificate(_)
            | Self::Signing(_)
            | Self::Price(PriceCommand::SetPreviousClose(_))
            | Self::Instrument(_) => Task::Write,
            Self::Inclusive(command) => match command {
                InclusiveCommand::Load(_) | InclusiveCommand::Credit(_) => Task::Load,
                InclusiveCommand::Get(_)
                | InclusiveCommand::Credits(_)
                | InclusiveCommand::Accounts(_)
                | InclusiveCommand::Platforms(_)
                | InclusiveCommand::Vouchers(_) => Task::Read,
                InclusiveCommand::Quota(_)
                | InclusiveCommand::Burn(_)
                | InclusiveCommand::Redeem(_) => Task::Write,
            },
            Self::Repo(RepoCommand::List(_)) => Task::Read,
            Self::Repo(_) => Task::Write,
            Self::Price(_) => Task::Prices,
            Self::SettleDay(_) => Task::SettleDay,
            Self::Day(day) => match day {
                DayCommand::Clearing(_)
                | DayCommand::Compare(_)
                | DayCommand::Held(_)
                | DayCommand::Trades(_)
                | DayCommand::Statement(_)
                | DayCommand::List(_)
                | DayCommand::Show(_) => Task::Read,
                DayCommand::Submit(_) => Task::Submit,
                DayCommand::Deliver(_) => Task::Deliver,
                DayCommand::Settle(_) => Task::SettleTrade,
                _ => Task::Write,
            },
        }
    }

    /// Returns whether the command changes neither the registry nor a file.
    pub fn only_looks(&self) -> bool {
        let writes_files = match self {
            Self::Bridge(_)
            | Self::Application(_)
            | Self::Notify(_)
            | Self::Compliance(ComplianceCommand::Notice(_) | ComplianceCommand::Certificate(_))
            | Self::Journal(
                JournalCommand::Export(_)
                | JournalCommand::Proof(_)
                | JournalCommand::Publish(_)
                | JournalCommand::Monitor(_)
                | JournalCommand::Policy(PolicyCommand::Draft(_) | PolicyCommand::Page(_)),
            )
            | Self::Certificate(_)
            | Self::Signing(SigningCommand::NewKey(_) | SigningCommand::LinkKey(_))
            | Self::GeneratePopulation(_)
            | Self::GenerateDay(_)
            | Self::Bank(BankCommand::Layout(_))
            | Self::Query(QueryCommand::Statements(_))
            | Self::Template(_) => true,
            Self::Cash(CashCommand::Instructions(of)) => of.writes_a_file(),
            Self::Query(QueryCommand::Statement(of)) => of.writes_a_file(),
            Self::Pledge(PledgeCommand::Portfolio(of)) => of.writes_a_file(),
            Self::Year(of) => of.writes_a_file(),
            Self::Emissions(of) => of.writes_a_file(),
            Self::Exceptions(of) => of.writes_a_file(),
            _ => false,
        };
        self.task().is_read() && !writes_files
    }
}
