//! Lists the commands that one person may not submit alone under `strict` controls.
//!
//! The `match` in this file has no wildcard arm, so a new command does not compile until it has
//! been classified. `docs/market/one-person.md` lists the worst possible loss from each command.

use crate::command::Command;
use crate::compliance::{CarryOverCommand, ComplianceCommand};
use crate::entry::Entry;
use crate::holder::is_officer;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::pledge::{PledgeCommand, PledgeState};
use crate::receipt::Receipt;
use crate::rejection::{Reason, Rejection};
use crate::rules::TWO_OFFICERS_DECLINE_ACCEPTED_PLEDGES;
use crate::types::BankId;

/// The longest top-up window with which one officer may open a day under `strict`: 24 hours.
pub const SOLO_TOPUP_WINDOW_LIMIT_MS: i64 = 24 * 3_600 * 1_000;

/// The additional requirement that `strict` controls place on a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Procedure {
    Unchanged,
    /// If a registry officer submits the command, a second officer must approve it.
    SecondOfficer,
    /// The command books incoming money. Only the receiving bank may submit it, and must give its
    /// payment reference.
    Receipt(BankId),
    /// The command reports a bank's balance. Only that bank may submit it.
    Report(BankId),
}

impl Ledger {
    /// Rejects a directly submitted command if `strict` controls require a second officer's
    /// approval, or require that the bank itself submit it.
    pub(crate) fn check_procedure(&self, actor: &str, command: &Command) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::disables_procedure(command) {
            return Ok(());
        }
        let procedure = self.procedure(command);
        if procedure == Procedure::Unchanged || !self.is_strict() {
            return Ok(());
        }
        match procedure {
            Procedure::SecondOfficer if is_officer(actor) => {
                let message = "under strict controls one officer cannot do this alone; propose it \
                               as an order, for a second officer to approve";
                Err(Rejection::new(Reason::SecondOfficerNeeded, "", message))
            }
            Procedure::Receipt(BankId(bank)) | Procedure::Report(BankId(bank))
                if actor != format!("bank/{bank}") =>
            {
                let message = format!(
                    "under strict controls only bank {bank} books the money that it receives and \
                     reports its balance; ask the bank to do it"
                );
                Err(Rejection::new(Reason::BankMustConfirm, "bank_id", message))
            }
            Procedure::Receipt(_) if !matches!(command, Command::Payment { .. }) => {
                let message = "under strict controls every payment needs the bank's reference";
                Err(Rejection::new(Reason::FieldMissing, "bank_reference", message))
            }
            Procedure::Unchanged
            | Procedure::SecondOfficer
            | Procedure::Receipt(_)
            | Procedure::Report(_) => Ok(()),
        }
    }

    /// Executes a command that one officer proposed as an order and a second officer approved. The
    /// receipt has the number of the command's first event.
    pub(super) fn execute_officers_order(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        // Opening a day and declining a pledge need a second officer only in some states of the
        // ledger. Accept these two commands regardless of the current state, because it may have
        // changed since the first officer proposed them.
        let depends_on_state = matches!(command, Command::OpenDay { .. })
            || (matches!(command, Command::Pledge(PledgeCommand::Decline { .. }))
                && self.rules_version() >= TWO_OFFICERS_DECLINE_ACCEPTED_PLEDGES);
        if !depends_on_state && self.procedure(command) != Procedure::SecondOfficer {
            let message = "two officers cannot order this command; send it directly";
            return Err(Rejection::new(Reason::Malformed, "order", message));
        }
        let event = self.next_event();
        self.execute_command(entry, command)?;
        Ok(MarketReceipt::Recorded { event }.into())
    }

    fn procedure(&self, command: &Command) -> Procedure {
        match command {
            Command::Payment { booking, .. } => self.procedure(booking),
            Command::Deposit { bank, .. }
            | Command::DepositToSuspense { bank, .. }
            | Command::FundReserve { bank, .. } => Procedure::Receipt(*bank),
            Command::ReportBalance { bank, .. } => Procedure::Report(*bank),
            Command::OpenDay { date, topup_window_ms }
                if *topup_window_ms > SOLO_TOPUP_WINDOW_LIMIT_MS || self.skips_a_day(*date) =>
            {
                Procedure::SecondOfficer
            }
            Command::Pledge(PledgeCommand::Decline { pledge, .. })
                if self.rules_version() >= TWO_OFFICERS_DECLINE_ACCEPTED_PLEDGES
                    && self.pledge(*pledge).is_some_and(|it| it.state == PledgeState::Accepted) =>
            {
                Procedure::SecondOfficer
            }
            Command::OpenBank { .. }
            | Command::RegisterInstrument { .. }
            | Command::SetUsableUntil { .. }
            | Command::SetHolidays(_)
            | Command::ChargeFee { .. }
            | Command::AllocateSuspense { .. }
            | Command::ReturnSuspense { .. }
            | Command::CarryOver(CarryOverCommand::Decline { .. })
            | Command::Compliance(
                ComplianceCommand::AssignProvince { .. } | ComplianceCommand::RecordEmissions { .. },
            ) => Procedure::SecondOfficer,

            // These commands always need a checker, or they belong to maker-checker itself.
            Command::ChangeAccount { .. }
            | Command::LoadAccounts { .. }
            | Command::Issue { .. }
            | Command::SuspendDay(_)
            | Command::ResumeDay(_)
            | Command::UseReserve { .. }
            | Command::Freeze(_)
            | Command::SetParameter { .. }
            | Command::Holder(_)
            | Command::SetPreviousClose { .. }
            | Command::SetEarlierTotals(_)
            | Command::PayOut { .. }
            | Command::Controls(_)
            | Command::CarryOver(
                CarryOverCommand::FixLimits { .. } | CarryOverCommand::Process { .. },
            )
            | Command::Compliance(
                ComplianceCommand::Allocate { .. }
                | ComplianceCommand::Recall { .. }
                | ComplianceCommand::CorrectEmissions { .. }
                | ComplianceCommand::EntrustSurrender { .. }
                | ComplianceCommand::CarryOver { .. }
                | ComplianceCommand::Transfer { .. },
            )
            | Command::Propose { .. }
            | Command::Approve(_)
            | Command::Decline { .. }
            | Command::WithdrawProposal(_)
            // `holder/representatives.rs` decides when these commands need a second person.
            | Command::RequestWithdrawal { .. }
            | Command::Pledge(_)
            | Command::PledgeProduct(_)
            | Command::Repo(_)
            | Command::Lock(_)
            | Command::Offset(_)
            | Command::Compliance(
                ComplianceCommand::ApplySurrender { .. }
                | ComplianceCommand::Cancel { .. }
                | ComplianceCommand::GiveHelp { .. },
            )
            // One person may submit these commands. Each either confirms a counterparty's request,
            // or moves only amounts that the rules compute.
            | Command::Genesis(_)
            | Command::OpenAccount { .. }
            | Command::MoveHolding { .. }
            | Command::OpenDay { .. }
            | Command::SubmitTrades(_)
            | Command::SubmitManifest { .. }
            | Command::ClearDay(_)
            | Command::ConfirmClearing { .. }
            | Command::AmendTrade { .. }
            | Command::DeliverTrades { .. }
            | Command::RetryHeld { .. }
            | Command::FailHeld { .. }
            | Command::IssueStatements(_)
            | Command::RaiseObjection { .. }
            | Command::ResolveObjection { .. }
            | Command::FinalizeDay(_)
            | Command::SettleTrade { .. }
            | Command::PreTrade(_)
            | Command::File(_)
            | Command::Emissions(_)
            | Command::ExpireDue
            | Command::ConfirmWithdrawal { .. }
            | Command::RejectWithdrawal { .. }
            | Command::RepayReserve { .. }
            | Command::ReturnTonnes { .. }
            | Command::ChargeTradingFees { .. }
            | Command::AnnounceAuction { .. }
            | Command::SetConsent { .. }
            | Command::Cluster(_)
            | Command::Inclusive(_)
            | Command::Proof(_)
            | Command::CarryOver(CarryOverCommand::Apply { .. })
            | Command::Compliance(
                ComplianceCommand::ApproveSurrender { .. }
                | ComplianceCommand::DeclineSurrender { .. }
                | ComplianceCommand::AskHelp { .. }
                | ComplianceCommand::DeclineHelp { .. },
            ) => Procedure::Unchanged,
        }
    }
}
