//! Account closure. It is permanent, and requires that the account holds and owes nothing.

use super::{Closure, HolderEvent, messages};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, DayState, TradeStatus};
use crate::base::validation::text;
use crate::claims::Claim;
use crate::invariants::BrokenInvariant;
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::compliance::ComplianceYear;
use crate::topics::settlement::day::Slot;

const ACCOUNT: &str = "account_id";

impl Ledger {
    pub(super) fn close_account(
        &mut self,
        account: AccountId,
        successor: Option<AccountId>,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const SUCCESSOR: &str = "successor_account_id";
        self.known_balances(account, ACCOUNT)?;
        if let Some(successor) = successor {
            self.known_balances(successor, SUCCESSOR)?;
            if successor == account {
                let message = messages::self_succession(account.0);
                return Err(Rejection::new(Reason::SelfTransfer, SUCCESSOR, message));
            }
        }
        text::check_line(document, "document")?;
        let in_use = self.closure_obstacle(account).or_else(|| self.waits_for(account));
        if let Some(message) = in_use.or_else(|| self.unbooked_debt(account)) {
            return Err(Rejection::new(Reason::AccountInUse, ACCOUNT, message));
        }

        self.decline_repo_offers(account, Reason::AccountClosed.code());
        self.decline_help_requests(account, Reason::AccountClosed.code());
        let document = document.to_owned();
        let closure = Closure { successor, document: document.clone(), closed_at: self.now() };
        self.change_holder(account, |holder| holder.closure = Some(closure));
        self.record(HolderEvent::AccountClosed { account, successor, document }, Vec::new());
        if let Some(successor) = successor {
            self.pass_all_entitlements([account, successor]);
        }
        Ok(Receipt::Account(account))
    }

    pub(crate) fn is_closed(&self, account: AccountId) -> bool {
        self.holder(account).is_some_and(|holder| holder.closure.is_some())
    }

    pub(crate) fn require_open(&self, account: AccountId, field: &str) -> Result<(), Rejection> {
        if !self.is_closed(account) {
            return Ok(());
        }
        let message = messages::account_closed(account.0);
        Err(Rejection::new(Reason::AccountClosed, field, message))
    }

    /// Returns a message that describes the first obstacle to closing the account, if there is one.
    pub(crate) fn closure_obstacle(&self, account: AccountId) -> Option<Message> {
        let (id, balances) = (account.0, self.balances_at(account)?);
        let mut holdings = balances.holdings();
        if let Some((code, _)) = holdings.find(|(_, held)| *held != Holding::default()) {
            return Some(messages::still_holds_allowances(id, code));
        }
        if let Some((bank, _)) = balances.all_cash().find(|(_, it)| *it != CashBalance::default()) {
            let bank = bank.0;
            return Some(messages::still_holds_money(id, bank));
        }
        Some(match self.first_claim(account, |_| true)? {
            Claim::ReserveDebt => messages::still_owes_reserve(id),
            Claim::PendingRecall => messages::recall_pending(id),
            Claim::Freeze => messages::still_frozen(id),
            Claim::Restriction => messages::still_restricted(id),
            Claim::PendingSurrender => messages::surrender_waits(id),
            Claim::UnmetObligation => {
                let year = self.first_unmet_year(account)?;
                messages::obligation_open(id, year)
            }
            Claim::Repo => messages::repo_open(id),
            Claim::Offsets => messages::offsets_left(id),
            Claim::Lock => messages::lock_open(id),
            Claim::Undertaking => messages::undertaking_open(id),
            Claim::Deduction => messages::deduction_remains(id),
            Claim::InsuredPledge => messages::holds_pledge_claim(id),
            Claim::ProvincesOwnAccount => messages::account_of_province(id),
        })
    }

    /// Returns the reason why the account cannot be closed yet, if it has an undelivered trade or
    /// is liable for another account's open obligation.
    ///
    /// These checks are separate from `closure_obstacle` because they are expensive.
    fn waits_for(&self, account: AccountId) -> Option<Message> {
        let id = account.0;
        let mut givers =
            self.reorganisations_after(0).filter(|it| it.succession.liable == Some(account));
        if let Some(owing) = givers.find(|it| self.first_unmet_year(it.from).is_some()) {
            return Some(messages::answers_for_predecessor(id, owing.from.0));
        }
        let (date, _) = self.waiting_parties().find(|(_, party)| *party == account)?;
        Some(messages::trade_undelivered(id, date))
    }

    /// Returns a message if the account may owe something that is not booked yet: trading fees, or
    /// allowances for emissions that are not yet verified.
    fn unbooked_debt(&self, account: AccountId) -> Option<Message> {
        if self.replays(OldRule::ClosureIgnoresUnbookedDebts) {
            return None;
        }
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::ClosureWaitsForDebts) {
            return None;
        }
        let id = account.0;
        if self.owes_trading_fees(account) {
            return Some(messages::fees_unpaid(id));
        }
        // An account without a province is not an emitter, so it has no emissions to verify.
        self.province_of(account)?;
        let this_year = self.today().yyyymmdd() / 10_000;
        let years = (this_year.saturating_sub(1)..=this_year).filter_map(ComplianceYear::from_year);
        let year = years.into_iter().find(|year| self.obligation(account, *year, None).is_err())?;
        Some(messages::emissions_unverified(id, year))
    }

    /// Iterates over the buyer and the seller of every trade that is not yet delivered or is held,
    /// each with the trade's day.
    pub(crate) fn waiting_parties(&self) -> impl Iterator<Item = (Date, AccountId)> {
        let unfinished = self.all_days().values().filter(|day| day.state != DayState::Final);
        unfinished.flat_map(|day| {
            let waits =
                |it: &&Slot| matches!(it.status, TradeStatus::Accepted | TradeStatus::Held(_));
            let waiting = day.trades.slots.iter().filter(waits);
            waiting.flat_map(|it| [it.trade.buyer, it.trade.seller].map(|party| (day.date, party)))
        })
    }
}

impl Ledger {
    /// Checks that no closed account has assets, debts or undelivered trades.
    pub(crate) fn check_closed(&self) -> Result<(), BrokenInvariant> {
        if let Some((date, id)) = self.waiting_parties().find(|(_, id)| self.is_closed(*id)) {
            let what =
                crate::diagnostic!("a trade of account {} on {date} is not delivered yet", id.0);
            return Err(BrokenInvariant(crate::diagnostic!("{what}, though closed")));
        }
        let closed = self.holder.holders.iter().filter(|(_, holder)| holder.closure.is_some());
        let mut kept = closed.filter_map(|(account, _)| self.closure_obstacle(account));
        kept.next().map_or(Ok(()), |what| {
            Err(BrokenInvariant(crate::diagnostic!("{what}, though closed")))
        })
    }
}
