//! The assets that undelivered trades and reservations need must stay in the account.

use registry_ledger::{
    AccountId, BankId, Command, FreePosition, InstrumentCode, PledgeCommand, PledgeProductCommand,
    Quantity, Reason, Repo, RepoCommand, RepoState, Trade,
};

use super::day::amount;
use super::positions::Position;
use super::pre_trade::Reservable;
use super::{Model, Planted, Refused, refuse};

impl Model {
    /// Accepted or held.
    pub(super) fn waiting_trades(&self) -> impl Iterator<Item = &Trade> {
        let deals = self.days.values().flat_map(|day| &day.deals);
        deals.filter(|deal| deal.waits()).map(|deal| &deal.trade)
    }

    /// Tonnes in `trading` that no sale needs; less than nothing where they need more.
    pub(super) fn spare_tonnes(&self, seller: AccountId, of: InstrumentCode) -> i128 {
        let sales = self.waiting_trades().filter(|it| (it.seller, it.instrument) == (seller, of));
        let needed: i128 = sales.map(|trade| i128::from(trade.quantity.0)).sum();
        self.positions.goods(seller, of, Position::Trading) - needed
    }

    /// The same of money at a bank.
    pub(super) fn spare_money(&self, buyer: AccountId, bank: BankId) -> i128 {
        let purchases =
            self.waiting_trades().filter(|it| (it.buyer, it.buyer_bank) == (buyer, bank));
        self.positions.cash(buyer, bank) - purchases.map(amount).sum::<i128>()
    }

    /// What a command would take out of `trading` or from a bank, before its own rule is asked.
    pub(super) fn check_commitments(&self, command: &Command) -> Result<(), Refused> {
        match command {
            Command::MoveHolding { account, instrument, from, quantity } => {
                self.check_tonnes_stay(*account, *instrument, *from, *quantity)
            }
            Command::Pledge(PledgeCommand::Propose(offer)) => {
                self.check_tonnes_stay(offer.pledgor, offer.instrument, offer.from, offer.quantity)
            }
            Command::Pledge(step @ PledgeCommand::AcceptDraft { .. }) => {
                self.drafted_offer(step).map_or(Ok(()), |offer| self.check_commitments(&offer))
            }
            Command::Pledge(PledgeCommand::Add { pledge, from, quantity, .. }) => {
                let Ok(contract) = self.contract(*pledge) else { return Ok(()) };
                self.check_tonnes_stay(contract.pledgor, contract.instrument, *from, *quantity)
            }
            Command::Pledge(PledgeCommand::Substitute { pledge, offer, .. }) => {
                let Ok(contract) = self.contract(*pledge) else { return Ok(()) };
                self.check_tonnes_stay(
                    contract.pledgor,
                    offer.instrument,
                    offer.from,
                    offer.quantity,
                )
            }
            Command::Pledge(PledgeCommand::PayClaim { pledge, amount, .. }) => {
                let Ok(contract) = self.contract(*pledge) else { return Ok(()) };
                self.check_money_stays(contract.pledgor, contract.pledgee, amount.0.into())
            }
            Command::PledgeProduct(PledgeProductCommand::TakeOverClaim {
                insurer,
                pledge,
                amount,
            }) => {
                let Some(contract) = self.insured_by(*insurer, *pledge) else { return Ok(()) };
                self.check_money_stays(*insurer, contract.pledgee, amount.0.into())
            }
            Command::RequestWithdrawal { account, bank, amount } => {
                if self.owes_reserve(*account) && !self.plants(Planted::DebtorWithdraws) {
                    return refuse(Reason::ReserveOwed, "account_id");
                }
                self.check_money_stays(*account, *bank, amount.0.into())
            }
            Command::Repo(RepoCommand::Propose { terms, .. }) => {
                self.check_not_provincial(terms.seller, "account_id")
            }
            Command::Repo(RepoCommand::Accept { repo, account }) => {
                let Ok(Repo { terms, state: RepoState::Proposed, .. }) = self.known_repo(*repo)
                else {
                    return Ok(());
                };
                if terms.buyer != *account {
                    return Ok(());
                }
                self.check_may_open_as_seller(terms.seller)?;
                self.check_tonnes_stay(
                    terms.seller,
                    terms.instrument,
                    FreePosition::Trading,
                    terms.quantity,
                )?;
                self.check_not_provincial(terms.seller, "repo_id")?;
                self.check_may_pay_interest(&terms)?;
                self.check_no_debt(terms.seller, "repo_id")?;
                let sold = (FreePosition::Trading, terms.instrument, terms.quantity);
                self.check_recall_stays(terms.seller, Some(sold), "repo_id")?;
                let fen = i128::from(terms.opening_price.0) * i128::from(terms.quantity.0);
                self.check_money_stays(terms.buyer, terms.buyer_bank, fen)
            }
            _ => Ok(()),
        }
    }

    /// Checks an outflow of allowances against the undelivered trades and the reservation.
    pub(super) fn check_tonnes_stay(
        &self,
        seller: AccountId,
        of: InstrumentCode,
        from: FreePosition,
        leaving: Quantity,
    ) -> Result<(), Refused> {
        self.check_owed_tonnes_stay(seller, of, from, leaving)?;
        if from == FreePosition::Trading {
            self.check_reservation_stays(seller, Reservable::Tonnes(of), leaving.0.into())?;
        }
        Ok(())
    }

    /// Checks an outflow of money against the undelivered trades and the reservation.
    pub(super) fn check_money_stays(
        &self,
        buyer: AccountId,
        bank: BankId,
        leaving: i128,
    ) -> Result<(), Refused> {
        self.check_owed_money_stays(buyer, bank, leaving)?;
        self.check_reservation_stays(buyer, Reservable::Money(bank), leaving)
    }

    /// Who takes more than there is, or nothing, is told that by the command's own rule.
    pub(super) fn check_owed_tonnes_stay(
        &self,
        seller: AccountId,
        of: InstrumentCode,
        from: FreePosition,
        leaving: Quantity,
    ) -> Result<(), Refused> {
        let leaving = i128::from(leaving.0);
        let could_leave = from == FreePosition::Trading
            && (1..=self.positions.goods(seller, of, Position::Trading)).contains(&leaving);
        if could_leave
            && leaving > self.spare_tonnes(seller, of)
            && !self.plants(Planted::OwedTonnesLeave)
        {
            return refuse(Reason::OwedForTrades, "quantity_tco2e");
        }
        Ok(())
    }

    pub(super) fn check_owed_money_stays(
        &self,
        buyer: AccountId,
        bank: BankId,
        leaving: i128,
    ) -> Result<(), Refused> {
        let could_leave = (1..=self.positions.cash(buyer, bank)).contains(&leaving);
        if could_leave
            && leaving > self.spare_money(buyer, bank)
            && !self.plants(Planted::OwedMoneyLeaves)
        {
            return refuse(Reason::OwedForTrades, "amount_yuan");
        }
        Ok(())
    }
}
