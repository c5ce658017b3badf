//! Classifies commands. The advice for errors and the permitted flags depend on the class.

use crate::args::{Command, Global};
use crate::commands::cash::bank::{BankCommand, CashCommand};
use crate::commands::cash::bank_import;
use crate::commands::cluster::ClusterCommand;
use crate::commands::cluster::backup::BackupCommand;
use crate::commands::cluster::failover::FailoverCommand;
use crate::commands::cluster::pki::PkiCommand;
use crate::commands::compliance::ComplianceCommand;
use crate::commands::compliance::carry_over::CarryOverCommand;
use crate::commands::compliance::offset::OffsetCommand;
use crate::commands::controls::control::ControlCommand;
use crate::commands::controls::parameter::ParameterCommand;
use crate::commands::green_finance::insurer::InsurerCommand;
use crate::commands::green_finance::intensity_consent::IntensityConsentCommand;
use crate::commands::green_finance::measure::MeasureCommand;
use crate::commands::green_finance::undertaking::UndertakingCommand;
use crate::commands::holder::account::AccountCommand;
use crate::commands::holder::bank_consent::ConsentCommand;
use crate::commands::inclusive::InclusiveCommand;
use crate::commands::instrument::InstrumentCommand;
use crate::commands::lock::LockCommand;
use crate::commands::pledge::FreezeCommand;
use crate::commands::pre_trade::PreTradeCommand;
use crate::commands::proof::certificate::CertificateCommand;
use crate::commands::proof::policy::PolicyCommand;
use crate::commands::proof::signing::SigningCommand;
use crate::commands::query::QueryCommand;
use crate::commands::query::journal::JournalCommand;
use crate::commands::query::price::PriceCommand;
use crate::commands::repo::RepoCommand;
use crate::commands::settlement::auction::AuctionCommand;
use crate::commands::settlement::day::DayCommand;
use crate::commands::year::submit;
use crate::context::Caller;
use crate::exit::Usage;

/// The class of a command, for error handling.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Task {
    /// A command that changes nothing in the registry, or a command that sends no request id (such
    /// as `failover`).
    Read,
    /// A command that reads daily prices.
    Prices,
    /// A command that sends a single write with a single request id.
    Write,
    /// A command that settles a single trade immediately.
    SettleTrade,
    /// `day submit`, which sends trades in chunks. The chunks' request ids are derived from
    /// `--run`.
    Submit,
    /// `day deliver`, a streaming call that has no request id.
    Deliver,
    /// `load-population`, `account load`: many writes, with request ids derived from `--run`.
    Load,
    /// `settle-day`: many writes, with request ids derived from `--run`.
    SettleDay,
    /// `bank import`, which sends many writes. The bank's reference for each payment prevents it
    /// from being booked twice.
    Import,
    /// `year submit`, which sends many writes. The registry recognises a file by its rows, and
    /// applies it only once.
    File,
}

impl Task {
    /// Returns whether the command sends one write, under one request id.
    pub(crate) fn is_single_write(self) -> bool {
        matches!(self, Self::Write | Self::SettleTrade)
    }

    pub(crate) fn of(command: &Command) -> Self {
        match command {
            Command::Journal(JournalCommand::Policy(PolicyCommand::Set(_))) => Self::Write,
            Command::Pki(_)
            | Command::Verify(_)
            | Command::Certificate(CertificateCommand::Renew(_))
            | Command::Signing(
                SigningCommand::NewKey(_)
                | SigningCommand::LinkKey(_)
                | SigningCommand::CheckKey(_)
                | SigningCommand::List,
            )
            | Command::Context(_)
            | Command::Deploy(_)
            | Command::Whoami
            | Command::Inbox(_)
            | Command::Console(_)
            | Command::Template(_)
            | Command::Explain(_)
            | Command::Runbook(_)
            | Command::Completion(_)
            | Command::Man(_)
            | Command::Cluster(
                ClusterCommand::Status(_)
                | ClusterCommand::Bootstrap(_)
                | ClusterCommand::Record
                | ClusterCommand::CanStop(_),
            )
            | Command::Failover(
                FailoverCommand::Switchover(_)
                | FailoverCommand::Recover(_)
                | FailoverCommand::Approve(_)
                | FailoverCommand::Rebuild(_)
                | FailoverCommand::ApproveRebuild(_)
                | FailoverCommand::VerifyReport(_)
                | FailoverCommand::Compare(_)
                | FailoverCommand::Wipe(_),
            )
            | Command::Backup(_)
            | Command::Bridge(_)
            | Command::Drill(_)
            | Command::Sandbox(_)
            | Command::GeneratePopulation(_)
            | Command::GenerateDay(_)
            | Command::Journal(_)
            | Command::Events(_)
            | Command::Audit(_)
            | Command::Exceptions(_)
            | Command::Doctor(_)
            | Command::SupportBundle(_)
            | Command::Query(_)
            | Command::Publish(_)
            | Command::Account(
                AccountCommand::Get(_)
                | AccountCommand::List(_)
                | AccountCommand::Find(_)
                | AccountCommand::Reorganisations(_),
            )
            | Command::Auction(AuctionCommand::List(_))
            | Command::Offset(OffsetCommand::List(_) | OffsetCommand::Instructions(_))
            | Command::CarryOver(CarryOverCommand::Limit(_) | CarryOverCommand::Applications(_))
            | Command::Lock(LockCommand::List(_))
            | Command::PreTrade(PreTradeCommand::Show(_))
            | Command::Consent(ConsentCommand::List(_) | ConsentCommand::Show(_))
            | Command::IntensityConsent(IntensityConsentCommand::List(_))
            | Command::Measure(MeasureCommand::List(_))
            | Command::Undertaking(UndertakingCommand::List(_))
            | Command::Insurer(InsurerCommand::Pledges(_))
            | Command::Bank(BankCommand::List)
            | Command::Cash(
                CashCommand::Withdrawals(_)
                | CashCommand::Reconciliation(_)
                | CashCommand::Instructions(_),
            )
            | Command::Instrument(InstrumentCommand::List) => Self::Read,
            Command::Bank(BankCommand::Import(import)) if import.dry_run => Self::Read,
            Command::Bank(BankCommand::Import(_)) => Self::Import,
            Command::Pledge(pledge) if pledge.is_read() => Self::Read,
            Command::Freeze(FreezeCommand::List(_)) => Self::Read,
            Command::Account(AccountCommand::Load(_)) | Command::LoadPopulation(_) => Self::Load,
            Command::Compliance(command) if command.is_read() => Self::Read,
            Command::Compliance(_) => Self::Write,
            Command::Year(command) => command.task(),
            Command::Emissions(command) if command.is_read() => Self::Read,
            Command::Emissions(_) => Self::Write,
            Command::Parameter(ParameterCommand::List(_)) => Self::Read,
            Command::Parameter(ParameterCommand::Set(_)) => Self::Write,
            Command::Control(ControlCommand::List(_) | ControlCommand::Show(_)) => Self::Read,
            Command::Account(_)
            | Command::Cluster(_)
            | Command::Failover(_)
            | Command::Bank(_)
            | Command::Cash(_)
            | Command::Control(_)
            | Command::Pledge(_)
            | Command::Freeze(_)
            | Command::Auction(_)
            | Command::Offset(_)
            | Command::CarryOver(_)
            | Command::Lock(_)
            | Command::PreTrade(_)
            | Command::Consent(_)
            | Command::IntensityConsent(_)
            | Command::Measure(_)
            | Command::Undertaking(_)
            | Command::Insurer(_)
            | Command::Certificate(_)
            | Command::Signing(_)
            | Command::Price(PriceCommand::SetPreviousClose(_))
            | Command::Instrument(_) => Self::Write,
            Command::Inclusive(command) => match command {
                InclusiveCommand::Load(_) | InclusiveCommand::Credit(_) => Self::Load,
                InclusiveCommand::Get(_)
                | InclusiveCommand::Accounts(_)
                | InclusiveCommand::Platforms(_)
                | InclusiveCommand::Vouchers(_) => Self::Read,
                InclusiveCommand::Quota(_)
                | InclusiveCommand::Burn(_)
                | InclusiveCommand::Redeem(_) => Self::Write,
            },
            Command::Repo(RepoCommand::List(_)) => Self::Read,
            Command::Repo(_) => Self::Write,
            Command::Price(_) => Self::Prices,
            Command::SettleDay(_) => Self::SettleDay,
            Command::Day(day) => match day {
                DayCommand::Clearing(_)
                | DayCommand::Held(_)
                | DayCommand::Trades(_)
                | DayCommand::Statement(_)
                | DayCommand::List(_)
                | DayCommand::Show(_) => Self::Read,
                DayCommand::Submit(_) => Self::Submit,
                DayCommand::Deliver(_) => Self::Deliver,
                DayCommand::Settle(_) => Self::SettleTrade,
                _ => Self::Write,
            },
        }
    }

    pub(crate) fn is_read(self) -> bool {
        matches!(self, Self::Read | Self::Prices)
    }

    /// Returns whether the command makes several writes, so that a failure can leave it half done.
    pub(crate) fn has_several_steps(self) -> bool {
        matches!(
            self,
            Self::Submit | Self::Deliver | Self::Load | Self::SettleDay | Self::Import | Self::File
        )
    }

    /// Rejects `--request-id` for commands that would ignore it.
    pub(crate) fn check(self, global: &Global) -> Result<(), Usage> {
        if global.request_id.is_none() {
            return Ok(());
        }
        let why = match self {
            Self::Write | Self::SettleTrade => return Ok(()),
            Self::Submit | Self::Load | Self::SettleDay => {
                "this command sends many requests and derives their ids from --run; give the \
                 same --run again"
            }
            Self::Deliver => "delivery needs no request id; nothing is delivered twice",
            Self::File => submit::NEEDS_NO_REQUEST_ID,
            Self::Import => bank_import::NEEDS_NO_REQUEST_ID,
            Self::Read | Self::Prices => "this command sends no write that takes a request id",
        };
        Err(Usage(format!("--request-id cannot be used here: {why}")))
    }
}

/// Returns whether the command changes the ledger or a node, so that its outcome must be reported
/// if it is interrupted. Long-running services and drills are excluded, because they handle signals
/// themselves.
pub(crate) fn changes_cluster(command: &Command) -> bool {
    let has_effect_without_request_id = matches!(
        command,
        Command::Cluster(ClusterCommand::Bootstrap(_))
            | Command::Failover(
                FailoverCommand::Switchover(_)
                    | FailoverCommand::Recover(_)
                    | FailoverCommand::Approve(_)
                    | FailoverCommand::Rebuild(_)
                    | FailoverCommand::ApproveRebuild(_)
                    | FailoverCommand::Wipe(_)
            )
    );
    has_effect_without_request_id || !Task::of(command).is_read()
}

/// Returns whether a command is read-only: it changes neither the registry nor a file.
pub(crate) fn only_looks(command: &Command) -> bool {
    let does_something = matches!(
        command,
        Command::Pki(
            PkiCommand::Init(_)
                | PkiCommand::Request(_)
                | PkiCommand::Sign(_)
                | PkiCommand::Accept(_)
                | PkiCommand::Issue(_)
                | PkiCommand::Renew(_)
                | PkiCommand::ReplaceAuthority(_)
                | PkiCommand::ForgetAuthority(_)
                | PkiCommand::Revoke(_)
                | PkiCommand::SigningKeys(_)
        ) | Command::Cluster(ClusterCommand::Bootstrap(_))
            | Command::Failover(
                FailoverCommand::Switchover(_)
                    | FailoverCommand::Recover(_)
                    | FailoverCommand::Approve(_)
                    | FailoverCommand::Rebuild(_)
                    | FailoverCommand::ApproveRebuild(_)
                    | FailoverCommand::Wipe(_)
            )
            | Command::Backup(
                BackupCommand::Create(_)
                    | BackupCommand::Follow(_)
                    | BackupCommand::Restore(_)
                    | BackupCommand::Prune(_)
                    | BackupCommand::TestRestore(_)
            )
            | Command::Bridge(_)
            | Command::Drill(_)
            | Command::Sandbox(_)
            | Command::Console(_)
            | Command::SupportBundle(_)
            | Command::Compliance(ComplianceCommand::Notice(_) | ComplianceCommand::Certificate(_))
            | Command::Journal(
                JournalCommand::Export(_)
                    | JournalCommand::Proof(_)
                    | JournalCommand::Publish(_)
                    | JournalCommand::Monitor(_)
                    | JournalCommand::Policy(PolicyCommand::Draft(_) | PolicyCommand::Page(_))
            )
            | Command::Certificate(_)
            | Command::Signing(SigningCommand::NewKey(_) | SigningCommand::LinkKey(_))
            | Command::GeneratePopulation(_)
            | Command::GenerateDay(_)
            | Command::Deploy(_)
            | Command::Template(_)
    );
    let writes_a_file = matches!(command, Command::Cash(CashCommand::Instructions(of)) if of.writes_a_file())
        || matches!(command, Command::Query(QueryCommand::Statement(of)) if of.writes_a_file())
        || matches!(command, Command::Year(of) if of.writes_a_file())
        || matches!(command, Command::Emissions(of) if of.writes_a_file())
        || matches!(command, Command::Exceptions(of) if of.writes_a_file());
    Task::of(command).is_read() && !does_something && !writes_a_file
}

/// Returns the role in the caller's TLS certificate. If the certificate cannot be read, the role is
/// taken from the identity's name, which has the form `ROLE-NAME`.
pub(crate) fn role(global: &Global) -> Option<String> {
    let (_, caller) = global.connection.caller().ok()?;
    let holder = caller.identity().ok().and_then(|identity| identity.holder().ok());
    if let Some(holder) = holder {
        return Some(holder.role);
    }
    let Caller::User(identity) = caller else { return None };
    let (role, _) = identity.file_name()?.to_str()?.split_once('-')?;
    Some(role.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::Cli;
    use clap::Parser as _;

    fn parse(line: &str) -> Cli {
        Cli::try_parse_from(line.split_whitespace()).expect(line)
    }

    #[test]
    fn a_request_id_is_taken_only_where_it_is_sent() {
        let taken = [
            "registryctl account move --account 1 --instrument CCER --from trading --quantity 5",
            "registryctl day confirm --date 2021-12-16 --sha256 00",
            "registryctl day settle --date 2021-12-16 --trade t.csv",
        ];
        let refused = [
            "registryctl day submit --date 2021-12-16 --trades t.csv",
            "registryctl day deliver --date 2021-12-16",
            "registryctl load-population --population p.csv --reference-price 1 --checker-identity a/b",
            "registryctl account load b.csv --document D --checker-identity a/b",
            "registryctl settle-day --date 2021-12-16 --trades t.csv --registry-identity a/b \
             --exchange-identity c/d",
            "registryctl bank list",
            "registryctl cash withdrawals --bank 102",
            "registryctl cluster bootstrap",
        ];
        for (lines, expected) in [(&taken[..], true), (&refused[..], false)] {
            for line in lines {
                let cli = parse(&format!("{line} --request-id a1"));
                let checked = Task::of(&cli.command).check(&cli.global);
                assert_eq!(checked.is_ok(), expected, "{line}");
                let cli = parse(line);
                assert!(Task::of(&cli.command).check(&cli.global).is_ok(), "{line}");
            }
        }
    }

    #[test]
    fn roles_are_read_from_the_identity() {
        let cli = parse("registryctl bank list --identity pki/registry-officer-1");
        assert_eq!(role(&cli.global).as_deref(), Some("registry"));
    }
}
