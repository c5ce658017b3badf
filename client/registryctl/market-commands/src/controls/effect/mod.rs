//! Describes the effects that a command would have, based on the registry's current state.
//!
//! Commands identify accounts and pledges by number, so one wrong digit can take another firm's
//! allowances. The maker and the checker therefore see each holder's name, the assets that it would
//! lose, and any reason why the command would be rejected.

mod amendment;
mod application;
mod bank_order;
mod day;
pub(crate) mod entitlement;
mod factor;
mod freeze;
mod goods;
mod holder;
mod insurance;
mod late_firms;
mod market;
mod order;
mod parameter;
mod pledge;
mod reversal;
mod surrender;

use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    Account, AccountSectors, GetAccountRequest, OfficerOrder, PendingRecall, Reversal,
    SecurityTaking,
};
use registry_client::{ClientError, ReadClient};
use registry_command_context::global::Global;
use registry_command_context::proposals::cluster;
use registry_command_context::proposals::display::{Effects, with_looked_up};
use registry_presentation::output::Page;
use registry_presentation::sentence;

use crate::compliance::files::checker;
use crate::settlement::calendar::skipped_days;
pub(crate) use day::voided;
pub(crate) use goods::cancelled;
pub(crate) use insurance::{claim_taken_over, claim_waived};
pub(crate) use pledge::{ClaimStep, is_low_claim, review_claim};
pub(crate) use surrender::{helped, surrendered};

/// Looks up the effects of a command, with the caller's own permissions.
struct EffectLookup<'a> {
    global: &'a Global,
    reads: ReadClient,
}

/// Adds the effects of a proposed command to the page. Adds nothing if the command's content is
/// self-explanatory, or if the caller may not read the affected records.
pub(crate) async fn with_effects(page: Page, global: &Global, command: &Command) -> Page {
    let Ok(reads) = global.reads() else { return page };
    with_looked_up(page, Box::pin(EffectLookup { global, reads }.effects(command)).await)
}

/// Returns the holder's current name if `command` changes an account's name or credit code, and the
/// caller may read that account.
pub(crate) async fn present_name(global: &Global, command: &Command) -> Option<String> {
    let Command::AccountChange(change) = command else { return None };
    let request =
        GetAccountRequest { account_id: change.account_id, consistency: global.consistency() };
    Some(global.reads().ok()?.get_account(request).await.ok()?.account?.name)
}

impl EffectLookup<'_> {
    async fn effects(&self, command: &Command) -> Effects {
        match command {
            Command::Issuance(order) => self.issuance(order).await,
            Command::AccountChange(order) => self.account_change(order).await,
            Command::AccountRestriction(order) => self.restriction(order).await,
            Command::RestrictionLifting(order) => self.restriction_lifting(order).await,
            Command::AccountLimits(order) => self.limits(order).await,
            Command::AccountClosure(order) => self.closure(order).await,
            Command::BankOrder(order) => self.bank_order(order).await,
            Command::BankSecondPerson(_) => Ok(Vec::new()),
            Command::FirmOrder(order) => self.order(order).await,
            Command::Allocation(order) => self.allocation(order).await,
            Command::CarriedEntitlements(order) => self.carried_entitlements(order).await,
            Command::EmissionsCorrection(order) => self.emissions_correction(order).await,
            Command::Recall(order) => self.recall(order).await,
            Command::NonTradeTransfer(order) => self.transfer(order).await,
            Command::EntrustedSurrender(order) => self.entrusted(order).await,
            Command::ParameterChange(change) => self.parameter_change(change).await,
            Command::Factor(factor) => self.factor(factor).await,
            Command::FreezeOrder(order) => self.freeze(order).await,
            Command::FreezeLifting(order) => self.lifting(order.freeze_id).await,
            Command::FreezeExecution(order) => self.execution(order).await,
            Command::FreezeRenewal(order) => self.renewal(order).await,
            Command::FrozenMoneyPayment(order) => self.frozen_money_payment(order).await,
            Command::TradeCorrection(order) => self.trade_correction(order).await,
            Command::TradeReversal(order) => self.trade_reversal(order).await,
            Command::PledgeActivation(order) => self.activation(order.pledge_id).await,
            Command::PledgeEnforcement(order) => self.enforcement(order.pledge_id).await,
            Command::AmendmentConfirmation(order) => self.pending_amendment(order.pledge_id).await,
            Command::CourtRelease(order) => self.court_release(order.pledge_id).await,
            Command::Suspension(order) => self.suspension(&order.date).await,
            Command::Resumption(order) => self.resumption(&order.date).await,
            Command::ReserveUse(order) => self.reserve_use(order).await,
            Command::CarryOverLimits(order) => Ok(market::limits(order)),
            Command::CarryOverProcessing(order) => self.processing(order).await,
            Command::AuthorityAuction(order) => self.authority_auction(order).await,
            Command::FileApproval(of) => checker::effects(&self.reads, of, self.global).await,
            Command::CityLeave(_)
            | Command::CityReturn(_)
            | Command::RecoveryRight(_)
            | Command::RecoveryOverride(_)
            | Command::RulesActivation(_)
            | Command::TimeSetback(_) => cluster::effects(self.global, command).await,
            Command::OfficerOrder(order) => self.officer_order(order).await,
            Command::Reversal(Reversal { account_id: 0, .. }) => Ok(Vec::new()),
            Command::ApplicationApproval(order) => self.application(order).await,
            Command::Reversal(order) => self.reversal(order).await,
            Command::SecurityTaking(SecurityTaking { account_id, .. })
            | Command::PendingRecall(PendingRecall { account_id, .. })
            | Command::AccountSectors(AccountSectors { account_id, .. }) => {
                self.concerns(*account_id).await
            }
            // The content of these commands is self-explanatory.
            Command::BookLoading(_)
            | Command::CarryOver(_)
            | Command::PreviousClose(_)
            | Command::EarlierTotals(_)
            | Command::Payout(_)
            | Command::ExcessReturn(_)
            | Command::TopupShortening(_)
            | Command::MaxSecuredAmount(_)
            | Command::PersonRegistration(_)
            | Command::PersonReinstatement(_)
            | Command::InclusiveQuota(_)
            | Command::PolicyChange(_)
            | Command::SigningKeyRegistration(_)
            | Command::SigningKeyRevocation(_)
            | Command::SignatureDemand(_) => Ok(Vec::new()),
        }
    }

    async fn officer_order(&self, order: &OfficerOrder) -> Effects {
        let account_id = match &order.order {
            Some(Order::DayOpening(of)) => {
                return Ok(Vec::from_iter(skipped_days(&self.reads, &of.date).await));
            }
            Some(Order::Fee(of)) => of.account_id,
            Some(Order::SuspenseAllocation(of)) => of.account_id,
            Some(Order::ProvinceAssignment(of)) => of.account_id,
            Some(Order::Emissions(of)) => of.account_id,
            Some(Order::CarryOverRefusal(of)) => of.account_id,
            _ => return Ok(Vec::new()),
        };
        self.concerns(account_id).await
    }

    async fn concerns(&self, account_id: u64) -> Effects {
        let who = named(&self.account(account_id).await?);
        Ok(vec![sentence!("this concerns {who}")])
    }

    /// Names an account for use in a sentence. A province may not read its firms' accounts, so it
    /// sees only the number.
    async fn holder_label(&self, account_id: u64) -> Result<String, ClientError> {
        Ok(match self.account(account_id).await {
            Err(ClientError::Denied { .. }) => sentence!("account {account_id}"),
            account => named(&account?),
        })
    }

    async fn account(&self, account_id: u64) -> Result<Account, ClientError> {
        let request = GetAccountRequest { account_id, consistency: self.global.consistency() };
        Ok(self.reads.get_account(request).await?.account.unwrap_or_default())
    }
}

/// Formats an account's number and name for use in a sentence.
fn named(account: &Account) -> String {
    let Account { account_id, name, .. } = account;
    sentence!("account {account_id} ({name})")
}
