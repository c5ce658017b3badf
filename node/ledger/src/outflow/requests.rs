//! Lists the money and allowances that each command would take from an account or tie up.
//!
//! No `match` in this file has a wildcard arm. A new command therefore does not compile until it is
//! listed with the purpose of its outflow, or as a command that takes nothing.

use super::table::Stage;
use super::{Outflow, Purpose};
use crate::command::Command;
use crate::compliance::{CarryOverCommand, ComplianceCommand, OffsetCommand, TransferCause};
use crate::controls::ControlsCommand;
use crate::freeze::FreezeCommand;
use crate::holder::{HolderCommand, is_of_firm};
use crate::ledger::Ledger;
use crate::lock::LockCommand;
use crate::pledge::{PledgeCommand, PledgeProductCommand};
use crate::pre_trade::PreTradeCommand;
use crate::rejection::Rejection;
use crate::repo::{RepoCommand, RepoState};
use crate::types::{AccountId, FreePosition, InstrumentCode, PledgeId, Quantity};

const ACCOUNT: &str = "account_id";

/// Marks a command whose outflows, with these purposes, are checked later by its own handler when
/// the asset moves. This function is only documentation, and always succeeds.
fn checked_by_rule(purposes: &[Purpose]) -> Result<(), Rejection> {
    let mut cells = purposes.iter().flat_map(|purpose| purpose.row());
    debug_assert!(cells.all(|cell| cell.stage == Stage::Execution), "{purposes:?}");
    Ok(())
}

impl Ledger {
    /// Rejects a command if a freeze, restriction or other condition of the account blocks the
    /// outflow that it requests. This runs before the command's own handler.
    pub(crate) fn check_requested_outflows(
        &self,
        actor: &str,
        command: &Command,
    ) -> Result<(), Rejection> {
        match command {
            Command::RequestWithdrawal { account, bank, amount } => {
                self.request(Outflow::new(*account, Purpose::Withdrawal).of_money(*bank, *amount))
            }
            Command::MoveHolding { account, instrument, from, quantity } => {
                self.request(Outflow::of_move(*account, *instrument, *from, *quantity))
            }
            Command::Pledge(command) => self.check_pledge_request(actor, command),
            Command::PledgeProduct(command) => self.check_pledge_product_request(actor, command),
            Command::Repo(command) => self.check_repo_request(command),
            Command::Compliance(command) => self.check_compliance_request(command),
            Command::Lock(LockCommand::Offer { account, .. }) => {
                self.request(Outflow::new(*account, Purpose::LockOffer))
            }
            Command::Lock(LockCommand::Accept { .. }) => {
                checked_by_rule(&[Purpose::LockAcceptance])
            }
            Command::Lock(LockCommand::Take { .. }) => checked_by_rule(&[Purpose::LockTaking]),
            Command::ConfirmWithdrawal { .. } => {
                checked_by_rule(&[Purpose::WithdrawalConfirmation])
            }
            Command::ChargeFee { .. } | Command::ChargeTradingFees { .. } => {
                checked_by_rule(&[Purpose::Fee])
            }
            Command::RepayReserve { .. } | Command::ReturnTonnes { .. } => {
                checked_by_rule(&[Purpose::ReserveRepayment])
            }
            Command::SubmitTrades(_) | Command::AmendTrade { .. } => {
                checked_by_rule(&[Purpose::TradeAcceptance, Purpose::OrdinarySale])
            }
            Command::PreTrade(PreTradeCommand::Reserve { .. }) => {
                checked_by_rule(&[Purpose::Reservation])
            }
            Command::SettleTrade { .. } => checked_by_rule(&[
                Purpose::TradeAcceptance,
                Purpose::OrdinarySale,
                Purpose::ImmediateTrade,
                Purpose::Delivery,
            ]),
            Command::DeliverTrades { .. }
            | Command::RetryHeld { .. }
            | Command::UseReserve { .. } => checked_by_rule(&[Purpose::Delivery]),
            Command::FailHeld { .. } => checked_by_rule(&[
                Purpose::CoverFromRegistered,
                Purpose::CoverFromReserve,
                Purpose::Delivery,
            ]),
            Command::AnnounceAuction { .. } => checked_by_rule(&[Purpose::AuthorityAuction]),
            // This command also applies compliance files. It checks the offer of a due undertaking
            // with this function.
            Command::ExpireDue => checked_by_rule(&[
                Purpose::RepoReturn,
                Purpose::Allocation,
                Purpose::Recall,
                Purpose::SurrenderApproval,
            ]),
            Command::CarryOver(
                CarryOverCommand::Apply { .. } | CarryOverCommand::Process { .. },
            ) => checked_by_rule(&[Purpose::CarryOver]),
            Command::Freeze(FreezeCommand::Execute { .. } | FreezeCommand::Pay { .. }) => {
                checked_by_rule(&[Purpose::CourtOrder])
            }
            Command::Controls(ControlsCommand::Reverse { .. }) => {
                checked_by_rule(&[Purpose::Reversal])
            }
            Command::Controls(ControlsCommand::ReverseTrade { .. }) => {
                checked_by_rule(&[Purpose::TradeReversal])
            }
            Command::Controls(
                ControlsCommand::TakeSecurity { .. } | ControlsCommand::TakeLockedProceeds { .. },
            ) => checked_by_rule(&[Purpose::SecurityTaking]),

            // These wrap another command, which is checked when it is executed.
            Command::Approve(_)
            | Command::Holder(HolderCommand::Order { .. })
            | Command::Controls(ControlsCommand::Order(_)) => Ok(()),

            // Offsets and personal carbon credits are not part of any account's holdings, so
            // nothing can block them.
            Command::Offset(
                OffsetCommand::Receive(_)
                | OffsetCommand::Surrender { .. }
                | OffsetCommand::Release { .. }
                | OffsetCommand::Answer { .. },
            )
            | Command::Inclusive(_) => Ok(()),

            // These commands take nothing from an account.
            Command::Genesis(_)
            | Command::File(_)
            | Command::Emissions(_)
            | Command::OpenAccount { .. }
            | Command::ChangeAccount { .. }
            | Command::LoadAccounts { .. }
            | Command::OpenBank { .. }
            | Command::Deposit { .. }
            | Command::Payment { .. }
            | Command::RegisterInstrument { .. }
            | Command::Issue { .. }
            | Command::SetHolidays(_)
            | Command::OpenDay { .. }
            | Command::SubmitManifest { .. }
            | Command::ClearDay(_)
            | Command::ConfirmClearing { .. }
            | Command::IssueStatements(_)
            | Command::RaiseObjection { .. }
            | Command::ResolveObjection { .. }
            | Command::FinalizeDay(_)
            | Command::SuspendDay(_)
            | Command::ResumeDay(_)
            | Command::Propose { .. }
            | Command::Decline { .. }
            | Command::WithdrawProposal(_)
            | Command::RejectWithdrawal { .. }
            | Command::DepositToSuspense { .. }
            | Command::AllocateSuspense { .. }
            | Command::ReturnSuspense { .. }
            | Command::FundReserve { .. }
            | Command::Cluster(_)
            | Command::Freeze(
                FreezeCommand::Impose { .. }
                | FreezeCommand::Renew { .. }
                | FreezeCommand::Lift { .. },
            )
            | Command::SetUsableUntil { .. }
            | Command::ReportBalance { .. }
            | Command::SetParameter { .. }
            | Command::Holder(
                HolderCommand::Restrict { .. }
                | HolderCommand::Lift { .. }
                | HolderCommand::SetLimits { .. }
                | HolderCommand::Close { .. },
            )
            | Command::CarryOver(
                CarryOverCommand::FixLimits { .. } | CarryOverCommand::Decline { .. },
            )
            | Command::Lock(LockCommand::Withdraw { .. } | LockCommand::Release { .. })
            | Command::SetPreviousClose { .. }
            | Command::SetEarlierTotals(_)
            | Command::SetConsent { .. }
            | Command::PayOut { .. }
            | Command::PreTrade(PreTradeCommand::Release { .. })
            | Command::Controls(
                ControlsCommand::ReturnExcess { .. }
                | ControlsCommand::ShortenTopups { .. }
                | ControlsCommand::SetPledgeCeiling { .. }
                | ControlsCommand::SetSectors { .. }
                | ControlsCommand::SetPendingRecall { .. }
                | ControlsCommand::RegisterPerson { .. }
                | ControlsCommand::SetTimeBack { .. },
            )
            | Command::Proof(_) => Ok(()),
        }
    }

    fn request(&self, outflow: Outflow) -> Result<(), Rejection> {
        self.check_at(Stage::Request, outflow, ACCOUNT)
    }

    /// Checks the outflow of a pledge command.
    ///
    /// The check is skipped if the caller is not the pledgor. The command's own handler then
    /// rejects the caller without revealing the pledgor's restrictions or debts.
    fn check_pledge_request(&self, actor: &str, command: &PledgeCommand) -> Result<(), Rejection> {
        let own = |id: &PledgeId| self.pledge(*id).filter(|it| is_of_firm(actor, it.pledgor));
        let outflow = match command {
            PledgeCommand::Propose(offer) => is_of_firm(actor, offer.pledgor).then(|| {
                Outflow::of_collateral(offer.pledgor, offer.instrument, offer.from, offer.quantity)
            }),
            PledgeCommand::Add { pledge, from, quantity, .. } => own(pledge)
                .map(|it| Outflow::of_collateral(it.pledgor, it.instrument, *from, *quantity)),
            PledgeCommand::Substitute { pledge, offer, .. } => own(pledge).map(|it| {
                Outflow::of_collateral(it.pledgor, offer.instrument, offer.from, offer.quantity)
            }),
            PledgeCommand::PayClaim { pledge, amount, .. } => own(pledge).map(|it| {
                Outflow::new(it.pledgor, Purpose::PledgeClaimPayment).of_money(it.pledgee, *amount)
            }),
            PledgeCommand::Accept { .. }
            | PledgeCommand::Activate { .. }
            | PledgeCommand::AcceptSubstitution { .. } => {
                return checked_by_rule(&[Purpose::PledgeAcceptance]);
            }
            PledgeCommand::Sell { .. } => {
                return checked_by_rule(&[
                    Purpose::TradeAcceptance,
                    Purpose::ImmediateTrade,
                    Purpose::Delivery,
                ]);
            }
            PledgeCommand::Decline { .. }
            | PledgeCommand::Release { .. }
            | PledgeCommand::ReleaseByCourt { .. }
            | PledgeCommand::DeclineSubstitution { .. }
            | PledgeCommand::Default { .. }
            | PledgeCommand::Enforce { .. }
            | PledgeCommand::TakeProceeds { .. } => None,
        };
        outflow.map_or(Ok(()), |outflow| self.request(outflow))
    }

    /// As for a pledge, the check is skipped if the caller is not the account's own firm.
    fn check_pledge_product_request(
        &self,
        actor: &str,
        command: &PledgeProductCommand,
    ) -> Result<(), Rejection> {
        let outflow = match command {
            PledgeProductCommand::MakeUndertaking { account, .. } => {
                Some(Outflow::new(*account, Purpose::Undertaking))
            }
            PledgeProductCommand::TakeOverClaim { insurer, pledge, amount } => {
                let pledge = self.insured_pledge(*insurer, *pledge).ok();
                pledge.map(|it| {
                    Outflow::new(*insurer, Purpose::PledgeClaimPayment)
                        .of_money(it.pledgee, *amount)
                })
            }
            PledgeProductCommand::WaiveClaim { insurer, .. } => {
                Some(Outflow::new(*insurer, Purpose::ClaimWaiver))
            }
            PledgeProductCommand::EndUndertaking { .. }
            | PledgeProductCommand::NameInsurer { .. }
            | PledgeProductCommand::RemoveInsurer { .. } => None,
        };
        outflow.filter(|it| is_of_firm(actor, it.account)).map_or(Ok(()), |it| self.request(it))
    }

    fn check_repo_request(&self, command: &RepoCommand) -> Result<(), Rejection> {
        match command {
            RepoCommand::Propose { terms, .. } => {
                let purpose = match terms.has_interest() {
                    true => Purpose::RepoOfferWithInterest,
                    false => Purpose::RepoOffer,
                };
                self.request(Outflow::new(terms.seller, purpose))
            }
            RepoCommand::Accept { repo, account } => {
                match self.repos.get(*repo).filter(|repo| repo.terms.buyer == *account) {
                    Some(repo) if repo.state == RepoState::Proposed => {
                        let [sale, purchase] = repo.terms.opening_outflows();
                        self.check_at(Stage::Request, sale, "repo_id")?;
                        self.request(purchase)
                    }
                    // The repo is no longer on offer. Check only the buyer, so that the rejection
                    // reveals nothing about the seller.
                    Some(_) => self.request(Outflow::new(*account, Purpose::RepoPurchase)),
                    None => Ok(()),
                }
            }
            RepoCommand::Return { .. } => checked_by_rule(&[Purpose::RepoReturn]),
            RepoCommand::Decline { .. } => Ok(()),
        }
    }

    fn check_compliance_request(&self, command: &ComplianceCommand) -> Result<(), Rejection> {
        match command {
            ComplianceCommand::Cancel { account, .. } => {
                self.request(Outflow::new(*account, Purpose::Cancellation))
            }
            ComplianceCommand::GiveHelp { helper, surrender } => {
                let surrender = self.compliance.surrenders.get(*surrender);
                match surrender.is_some_and(|it| it.helper() == Some(*helper)) {
                    true => self.request(Outflow::new(*helper, Purpose::Help)),
                    false => Ok(()),
                }
            }
            ComplianceCommand::Transfer { cause, from, .. } => {
                let outflow = Outflow::of_transfer(*from, *cause);
                self.check_at(Stage::Request, outflow, "from_account_id")
            }
            ComplianceCommand::Allocate { .. } | ComplianceCommand::EntrustSurrender { .. } => {
                checked_by_rule(&[Purpose::Allocation])
            }
            ComplianceCommand::Recall { .. } => checked_by_rule(&[Purpose::Recall]),
            ComplianceCommand::ApplySurrender { .. } => checked_by_rule(&[Purpose::Surrender]),
            ComplianceCommand::ApproveSurrender { .. } => {
                checked_by_rule(&[Purpose::SurrenderApproval])
            }
            ComplianceCommand::CarryOver { .. } => checked_by_rule(&[Purpose::CarryOver]),
            ComplianceCommand::AssignProvince { .. }
            | ComplianceCommand::RecordEmissions { .. }
            | ComplianceCommand::CorrectEmissions { .. }
            | ComplianceCommand::DeclineSurrender { .. }
            | ComplianceCommand::AskHelp { .. }
            | ComplianceCommand::DeclineHelp { .. } => Ok(()),
        }
    }
}

impl Outflow {
    /// Creates the outflow of a move between an account's registered position and its trading
    /// position.
    pub(crate) fn of_move(
        account: AccountId,
        instrument: InstrumentCode,
        from: FreePosition,
        quantity: Quantity,
    ) -> Self {
        match from {
            FreePosition::Registered => Self::new(account, Purpose::MoveToTrading),
            FreePosition::Trading => {
                Self::new(account, Purpose::MoveFromTrading).of_trading(instrument, quantity)
            }
        }
    }

    /// Creates the outflow of allowances that are offered or added as collateral for a pledge.
    pub(crate) fn of_collateral(
        account: AccountId,
        instrument: InstrumentCode,
        from: FreePosition,
        quantity: Quantity,
    ) -> Self {
        let outflow = Self::new(account, Purpose::PledgeOffer);
        match from {
            FreePosition::Registered => outflow,
            FreePosition::Trading => outflow.of_trading(instrument, quantity),
        }
    }

    /// Creates the outflow of a transfer without a trade.
    pub(crate) fn of_transfer(account: AccountId, cause: TransferCause) -> Self {
        let is_court = cause == TransferCause::Court;
        Self::new(account, if is_court { Purpose::CourtOrder } else { Purpose::Reorganisation })
    }
}
