//! The facts of the commands that have no enum of their own.

use super::Command;
use crate::base::correction::Correction;
use crate::facts::{Commitment, Facts, Procedure};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::controls::SOLO_TOPUP_WINDOW_LIMIT_MS;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::settlement::shorten::TOPUP_NOTICE_MS;

/// The outflows of a held trade that is covered.
const COVER: &[Purpose] =
    &[Purpose::CoverFromRegistered, Purpose::CoverFromReserve, Purpose::Delivery];

impl Command {
    /// Returns whether the command can take effect only through an approved proposal.
    ///
    /// Clients can send such a command only inside [`Command::Propose`], and an approval executes
    /// only such commands. A test in the node checks that its table of operations agrees.
    #[must_use]
    pub fn needs_checker(&self) -> bool {
        // This fact depends neither on the state nor on the actor.
        self.facts(&Ledger::new(), "").procedure == Procedure::Checker
    }

    /// Returns the command's facts, if `actor` submits it in the ledger's current state.
    pub(crate) fn facts(&self, ledger: &Ledger, actor: &str) -> Facts {
        let alone = |purposes| Facts::ONE_PERSON.checked_by_rule(purposes);
        match self {
            Self::Lock(command) => command.facts(),
            Self::Pledge(command) => command.facts(ledger, actor),
            Self::PledgeProduct(command) => command.facts(ledger, actor),
            Self::Disclosure(command) => command.facts(),
            Self::Roster(command) => command.facts(),
            Self::Repo(command) => command.facts(ledger),
            Self::Compliance(command) => command.facts(ledger),
            Self::Offset(command) => command.facts(),
            Self::CarryOver(command) => command.facts(),
            Self::Freeze(command) => command.facts(),
            Self::Holder(command) => command.facts(),
            Self::Controls(command) => command.facts(),
            Self::PreTrade(command) => command.facts(),
            Self::File(command) => command.facts(),
            Self::Emissions(command) => command.facts(),
            Self::Inclusive(command) => command.facts(),
            Self::Proof(command) => command.facts(),
            Self::Cluster(command) => command.facts(),
            Self::RequestWithdrawal { account, bank, amount } => {
                Facts::limited(Commitment::money(*account, *amount))
                    .requests(Outflow::new(*account, Purpose::Withdrawal).of_money(*bank, *amount))
            }
            Self::MoveHolding { account, instrument, from, quantity } => Facts::ONE_PERSON
                .requests(Outflow::of_move(*account, *instrument, *from, *quantity)),
            Self::Dated { booking, .. } => booking.facts(ledger, actor),
            Self::Payment { booking, .. } => match booking.facts(ledger, actor).procedure {
                Procedure::Limited(_) | Procedure::Checker | Procedure::OnePerson => {
                    Facts::ONE_PERSON
                }
                controlled @ (Procedure::SecondOfficer
                | Procedure::Receipt(_)
                | Procedure::Report(_)) => Facts::of(controlled),
            },
            Self::Deposit { bank, .. }
            | Self::DepositToSuspense { bank, .. }
            | Self::FundReserve { bank, .. } => Facts::of(Procedure::Receipt(*bank)),
            Self::ReportBalance { bank, .. } => Facts::of(Procedure::Report(*bank)),
            Self::OpenDay { date, topup_window_ms }
                if *topup_window_ms > SOLO_TOPUP_WINDOW_LIMIT_MS
                    || ledger.first_skipped_day(*date).is_some()
                    || (*topup_window_ms < TOPUP_NOTICE_MS
                        && !ledger.replays(OldRule::ShortWindowsNeedOneOfficer)) =>
            {
                Facts::SECOND_OFFICER.checked_by_rule(COVER)
            }
            Self::OpenBank { .. }
            | Self::RegisterInstrument { .. }
            | Self::SetUsableUntil { .. }
            | Self::SetHolidays(_)
            | Self::AllocateSuspense { .. }
            | Self::ReturnSuspense { .. } => Facts::SECOND_OFFICER,
            Self::ChargeFee { .. } => Facts::SECOND_OFFICER.checked_by_rule(&[Purpose::Fee]),
            Self::ChangeAccount { .. }
            | Self::LoadAccounts { .. }
            | Self::Issue { .. }
            | Self::SetParameter { .. }
            | Self::SuspendDay(_)
            | Self::ResumeDay(_)
            | Self::SetPreviousClose { .. }
            | Self::SetEarlierTotals(_)
            | Self::PayOut { .. } => Facts::CHECKER,
            Self::UseReserve { .. } => Facts::CHECKER.checked_by_rule(&[Purpose::Delivery]),
            Self::AnnounceAuction { province: Some(_), .. } => {
                Facts::CHECKER.checked_by_rule(&[Purpose::AuthorityAuction])
            }
            Self::ConfirmWithdrawal { .. } => alone(&[Purpose::WithdrawalConfirmation]),
            Self::ChargeTradingFees { .. } => alone(&[Purpose::Fee]),
            Self::RepayReserve { .. } | Self::ReturnTonnes { .. } => {
                alone(&[Purpose::ReserveRepayment])
            }
            Self::SubmitTrades(_) | Self::AmendTrade { .. } => {
                alone(&[Purpose::TradeAcceptance, Purpose::OrdinarySale])
            }
            Self::SettleTrade { .. } => alone(&[
                Purpose::TradeAcceptance,
                Purpose::OrdinarySale,
                Purpose::ImmediateTrade,
                Purpose::Delivery,
            ]),
            Self::DeliverTrades { .. } | Self::RetryHeld { .. } => alone(&[Purpose::Delivery]),
            // An opening ends the held trades of the previous day.
            Self::FailHeld { .. } | Self::OpenDay { .. } | Self::OpenNextDay(_) => alone(COVER),
            Self::SettleDay { .. } => alone(&[
                Purpose::CoverFromRegistered,
                Purpose::CoverFromReserve,
                Purpose::Delivery,
                Purpose::Fee,
            ]),
            // This command also applies compliance files, makes the offer of a due undertaking, and
            // continues after `SettleDay`.
            Self::ExpireDue => alone(&[
                Purpose::RepoReturn,
                Purpose::Allocation,
                Purpose::Recall,
                Purpose::SurrenderApproval,
                Purpose::CoverFromRegistered,
                Purpose::CoverFromReserve,
                Purpose::Delivery,
                Purpose::Fee,
            ]),
            // An approved command is checked when it is executed.
            Self::Approve(_) | Self::AnnounceAuction { province: None, .. } => Facts::ONE_PERSON,
            Self::Genesis(_)
            | Self::OpenAccount { .. }
            | Self::ConfirmInstruction(_)
            | Self::MatchPayment(_)
            | Self::SetSettlementAccount { .. }
            | Self::SubmitManifest { .. }
            | Self::ClearDay(_)
            | Self::ConfirmClearing { .. }
            | Self::IssueStatements(_)
            | Self::RaiseObjection { .. }
            | Self::ResolveObjection { .. }
            | Self::FinalizeDay(_)
            | Self::Propose { .. }
            | Self::Decline { .. }
            | Self::WithdrawProposal(_)
            | Self::RejectWithdrawal { .. }
            | Self::SetConsent { .. } => Facts::ONE_PERSON,
        }
    }

    /// Returns how the command is undone if it was a mistake.
    #[must_use]
    pub fn correction(&self) -> Correction {
        match self {
            Self::Lock(command) => command.correction(),
            Self::Pledge(command) => command.correction(),
            Self::PledgeProduct(command) => command.correction(),
            Self::Disclosure(command) => command.correction(),
            Self::Roster(command) => command.correction(),
            Self::Repo(command) => command.correction(),
            Self::Compliance(command) => command.correction(),
            Self::Offset(command) => command.correction(),
            Self::CarryOver(command) => command.correction(),
            Self::Freeze(command) => command.correction(),
            Self::Holder(command) => command.correction(),
            Self::Controls(command) => command.correction(),
            Self::PreTrade(command) => command.correction(),
            Self::File(command) => command.correction(),
            Self::Emissions(command) => command.correction(),
            Self::Inclusive(command) => command.correction(),
            Self::Proof(command) => command.correction(),
            Self::Cluster(command) => command.correction(),
            Self::Dated { booking, .. } | Self::Payment { booking, .. } => booking.correction(),
            Self::Approve(approval) => approval
                .content
                .as_ref()
                .map_or(Correction::MovesNoValue, |(_, it)| it.correction()),
            Self::Deposit { .. }
            | Self::DepositToSuspense { .. }
            | Self::AllocateSuspense { .. }
            | Self::ReturnSuspense { .. }
            | Self::FundReserve { .. }
            | Self::ConfirmWithdrawal { .. }
            | Self::ChargeFee { .. }
            | Self::ChargeTradingFees { .. }
            | Self::PayOut { .. }
            | Self::Issue { .. } => Correction::Reversal,
            Self::SettleTrade { .. }
            | Self::DeliverTrades { .. }
            | Self::RetryHeld { .. }
            | Self::FailHeld { .. }
            | Self::SettleDay { .. }
            | Self::UseReserve { .. } => Correction::TradeReversal,
            Self::MoveHolding { .. } | Self::AnnounceAuction { .. } => {
                Correction::UndoneBy("MoveHolding")
            }
            Self::OpenDay { .. } | Self::OpenNextDay(_) => {
                Correction::Final("It only makes earlier purchases tradable.")
            }
            Self::RequestWithdrawal { .. } => Correction::UndoneBy("RejectWithdrawal"),
            Self::RejectWithdrawal { .. } => Correction::UndoneBy("RequestWithdrawal"),
            Self::RepayReserve { .. } | Self::ReturnTonnes { .. } => Correction::PAYS_DEBT,
            Self::LoadAccounts { .. } => Correction::Final(
                "Opening balances are the former register's record, which two officers check.",
            ),
            Self::ExpireDue => Correction::Final(
                "No person sends it. It executes deadlines and files that were agreed before.",
            ),
            Self::Genesis(_)
            | Self::OpenAccount { .. }
            | Self::ChangeAccount { .. }
            | Self::OpenBank { .. }
            | Self::RegisterInstrument { .. }
            | Self::SetHolidays(_)
            | Self::SubmitTrades(_)
            | Self::SubmitManifest { .. }
            | Self::ClearDay(_)
            | Self::ConfirmClearing { .. }
            | Self::AmendTrade { .. }
            | Self::IssueStatements(_)
            | Self::RaiseObjection { .. }
            | Self::ResolveObjection { .. }
            | Self::FinalizeDay(_)
            | Self::SuspendDay(_)
            | Self::ResumeDay(_)
            | Self::Propose { .. }
            | Self::Decline { .. }
            | Self::WithdrawProposal(_)
            | Self::SetUsableUntil { .. }
            | Self::ReportBalance { .. }
            | Self::ConfirmInstruction(_)
            | Self::MatchPayment(_)
            | Self::SetSettlementAccount { .. }
            | Self::SetParameter { .. }
            | Self::SetPreviousClose { .. }
            | Self::SetEarlierTotals(_)
            | Self::SetConsent { .. } => Correction::MovesNoValue,
        }
    }
}
