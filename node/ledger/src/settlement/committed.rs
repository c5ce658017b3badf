//! What an account must deliver or pay stays where it is: from the acceptance of a trade until
//! it is settled or has failed, and for as long as the account owes the reserve.

use crate::amount::format_yuan;
use crate::command::Command;
use crate::holder::is_of_firm;
use crate::ledger::Ledger;
use crate::pledge::PledgeCommand;
use crate::rejection::{Reason, Rejection};
use crate::repo::{RepoCommand, RepoState};
use crate::rules::REAL_MARKET;
use crate::types::{
    AccountId, BankId, Fen, FreePosition, InstrumentCode, PledgeId, Quantity, Trade, TradeStatus,
};

const ACCOUNT: &str = "account_id";

impl Ledger {
    /// Refuses a command that would leave too little. What asks for more than is there its own
    /// rule refuses.
    #[expect(clippy::wildcard_enum_match_arm, reason = "what is not named here takes neither")]
    pub(crate) fn check_committed(&self, actor: &str, command: &Command) -> Result<(), Rejection> {
        const TRADING: FreePosition = FreePosition::Trading;
        if self.rules_version() < REAL_MARKET {
            return Ok(());
        }
        let own = |id: &PledgeId| self.pledge(*id).filter(|it| is_of_firm(actor, it.pledgor));
        match command {
            Command::RequestWithdrawal { account, bank, amount } => {
                self.require_no_debt(*account)?;
                self.check_money_stays(*account, *bank, *amount)
            }
            Command::MoveHolding { account, instrument, from: TRADING, quantity } => {
                self.check_tonnes_stay(*account, *instrument, *quantity)
            }
            Command::Pledge(PledgeCommand::Propose(offer))
                if offer.from == TRADING && is_of_firm(actor, offer.pledgor) =>
            {
                self.check_tonnes_stay(offer.pledgor, offer.instrument, offer.quantity)
            }
            Command::Pledge(PledgeCommand::Add { pledge, from: TRADING, quantity, .. }) => {
                own(pledge).map_or(Ok(()), |it| {
                    self.check_tonnes_stay(it.pledgor, it.instrument, *quantity)
                })
            }
            Command::Pledge(PledgeCommand::Substitute { pledge, offer, .. })
                if offer.from == TRADING =>
            {
                own(pledge).map_or(Ok(()), |it| {
                    self.check_tonnes_stay(it.pledgor, offer.instrument, offer.quantity)
                })
            }
            Command::Pledge(PledgeCommand::PayClaim { pledge, amount, .. }) => own(pledge)
                .map_or(Ok(()), |it| self.check_money_stays(it.pledgor, it.pledgee, *amount)),
            Command::Repo(RepoCommand::Accept { repo, account }) => {
                let offered = self.repos.get(*repo).filter(|it| it.state == RepoState::Proposed);
                let Some(terms) = offered.map(|it| it.terms).filter(|it| it.buyer == *account)
                else {
                    return Ok(());
                };
                // The buyer asks, and is not told what the seller has sold to others.
                self.check_tonnes_stay(terms.seller, terms.instrument, terms.quantity).map_err(
                    |refused| {
                        let message = format!(
                            "account {} needs these tonnes for trades that wait; accept when \
                             these are settled",
                            terms.seller.0
                        );
                        Rejection { message, ..refused }
                    },
                )?;
                let amount = terms.opening_amount().unwrap_or_default();
                self.check_money_stays(terms.buyer, terms.buyer_bank, amount)
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn owes_reserve(&self, account: AccountId) -> bool {
        self.claims_after(account, BankId(0)).next().is_some_and(|(of, ..)| of == account)
            || self.tonnes_owed_by(account).next().is_some()
    }

    fn require_no_debt(&self, account: AccountId) -> Result<(), Rejection> {
        if !self.owes_reserve(account) {
            return Ok(());
        }
        let message =
            format!("account {} owes the reserve, and withdraws when that is repaid", account.0);
        Err(Rejection::new(Reason::ReserveOwed, ACCOUNT, message))
    }

    fn check_tonnes_stay(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        taken: Quantity,
    ) -> Result<(), Rejection> {
        let has = self.balances_at(account).map_or(0, |it| it.holding(instrument).trading.0);
        let sold = |trade: &Trade| {
            let is_sold = (trade.seller, trade.instrument) == (account, instrument);
            if is_sold { trade.quantity.0 } else { 0 }
        };
        let Some(owed) = self.short_after(account, has, taken.0, sold) else { return Ok(()) };
        let message = format!(
            "account {} must deliver {owed} t of {instrument} for trades that wait; leave them \
             in trading until these are settled",
            account.0
        );
        Err(Rejection::new(Reason::OwedForTrades, "quantity_tco2e", message))
    }

    fn check_money_stays(
        &self,
        account: AccountId,
        bank: BankId,
        taken: Fen,
    ) -> Result<(), Rejection> {
        let has = self.balances_at(account).map_or(0, |it| it.cash(bank).available.0);
        let bought = |trade: &Trade| {
            let is_bought = (trade.buyer, trade.buyer_bank) == (account, bank);
            trade.amount().filter(|_| is_bought).unwrap_or_default().0
        };
        let Some(owed) = self.short_after(account, has, taken.0, bought) else { return Ok(()) };
        let message = format!(
            "account {} must pay {} yuan at bank {} for trades that wait; leave them there until \
             these are settled",
            account.0,
            format_yuan(Fen(owed)),
            bank.0
        );
        Err(Rejection::new(Reason::OwedForTrades, "amount_yuan", message))
    }

    /// What the account's trades that wait come to, if less than that would be left. What its
    /// sales will bring does not count: they may fail.
    fn short_after(
        &self,
        account: AccountId,
        has: i64,
        taken: i64,
        part: impl Fn(&Trade) -> i64,
    ) -> Option<i64> {
        let left = has.checked_sub(taken).filter(|left| taken > 0 && *left >= 0)?;
        let trades = self.days.last_key_value()?.1.whole().trades_of(account).into_iter();
        let waiting =
            trades.filter(|it| matches!(it.status, TradeStatus::Accepted | TradeStatus::Held(_)));
        let owed = waiting.fold(0_i64, |sum, it| sum.saturating_add(part(&it.trade)));
        (left < owed).then_some(owed)
    }
}
