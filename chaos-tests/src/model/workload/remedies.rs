//! Reversed trades, pending recalls and locked proceeds, with the situations that they need.

use registry_ledger::{
    AccountId, CarryOverCommand, Command, ComplianceCommand, ControlsCommand, DayState, Fen,
    FreePosition, FreezeId, HeldReason, InstrumentCode, ParameterName as Name, PledgeCommand,
    PledgeState, Price, Quantity, Reversible, TradeKind, TradeNumber, TradeStatus,
};

use super::calls::{by_firm, last_day_in};

use super::parameters::switch;
use super::pledges::trade_of;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{DAY_MS, beijing_midnight_ms};
use crate::model::day::amount;
use crate::model::pledges::{Contract, pledgee_of};
use crate::model::positions::fits;

impl Workload {
    pub(super) fn remedy_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(500) {
            0..14 => self.court_terms_call(model),
            14..19 => self.trade_reversal(model),
            19..21 => self.new_pending_recall(model),
            21..29 => self.during_pending_recall(model),
            29..39 => self.lend_to_seller(model),
            39..45 => self.during_locked_proceeds(model),
            45..52 => self.decline_accepted_pledge(model),
            52..55 => self.recall_during_offer(model),
            55..57 => self.repeated_issuance(model),
            57..59 => self.begin_delay(model),
            59 | 60 => self.recall_of_tradable_allowances(model),
            61 | 62 => self.small_platform(model),
            63 => Some((self.officer(), self.load_accounts(model))),
            64..94 => self.cheap_enforcement(model),
            _ => None,
        }
    }

    pub(super) fn issuance(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Asked {
        let document = self.document();
        (self.officer(), Command::Issue { account, instrument, quantity, document })
    }

    /// Mostly a trade of a party that has objected, and sometimes the same trade twice.
    fn trade_reversal(&mut self, model: &Model) -> Option<Asked> {
        let day = match self.rng.chance(75) {
            true => model.days.values().rfind(|day| !day.objected.is_empty())?,
            false => &model.days[&self.some_date(model)?],
        };
        let mut trades: Vec<_> = day.deals.iter().map(|deal| deal.trade).collect();
        if self.rng.chance(90) {
            trades.retain(|it| day.objected.iter().any(|by| [it.buyer, it.seller].contains(by)));
        }
        let trade = *self.rng.pick(&trades)?;
        let (date, number) = (day.date, TradeNumber(self.or_unknown(trade.number.0)));
        let reversal = ControlsCommand::ReverseTrade { date, number, document: self.document() };
        let mut calls = vec![self.decided(reversal.clone())];
        match self.rng.below(10) {
            0 => calls.push(self.decided(reversal)),
            1..4 => {
                let (account, bank) = (trade.buyer, trade.buyer_bank);
                let fees = Command::ChargeTradingFees { account, bank, through: date };
                calls.push((self.officer(), fees));
            }
            4 => {
                let account = *self.rng.pick(&[trade.buyer, trade.seller])?;
                calls.insert(0, self.freeze(account));
                calls.push(self.lifting(FreezeId(model.orders.len() as u64 + 1)));
            }
            _ => {}
        }
        self.in_a_row(calls)
    }

    pub(super) fn pending_recall(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let (instrument, quantity) = (self.some_instrument(model)?, self.up_to(1_000));
        let document = self.document();
        let claim = ControlsCommand::SetPendingRecall { account, instrument, quantity, document };
        Some(self.decided(claim))
    }

    fn new_pending_recall(&mut self, model: &Model) -> Option<Asked> {
        let firm = self.some_emitter(model)?;
        let account = self.or_stranger(model, firm);
        self.pending_recall(model, account)
    }

    /// Claims more than a firm has in `registered`. The firm then applies for a carry-over.
    fn recall_of_tradable_allowances(&mut self, model: &Model) -> Option<Asked> {
        let (account, instrument) = (self.some_emitter(model)?, self.some_instrument(model)?);
        let held = model.positions.holding(account, instrument);
        let more = self.up_to(held.trading.0 + held.pending_in.0);
        let (quantity, document) =
            (Quantity(held.registered.0.checked_add(more.0)?), self.document());
        let claim = ControlsCommand::SetPendingRecall { account, instrument, quantity, document };
        let (from, to) = (instrument, self.some_instrument(model)?);
        let application = CarryOverCommand::Apply { account, from, to, quantity: Quantity(1) };
        let calls = vec![self.decided(claim), by_firm(account, Command::CarryOver(application))];
        self.in_a_row(calls)
    }

    /// A claim arises between the offer of a pledge and its next step.
    pub(super) fn recall_during_offer(&mut self, model: &Model) -> Option<Asked> {
        let mut offers = self.open_contracts(model);
        offers.retain(|it| it.offered() && model.province_of(it.pledgor).is_some());
        let offer = self.rng.pick(&offers)?;
        let (actor, step) = self.next_step(model, offer)?;
        let claim = self.pending_recall(model, offer.pledgor)?;
        self.in_a_row(vec![claim, (actor, Command::Pledge(step))])
    }

    /// The firm tries to give allowances away, or the claim is collected or ended.
    fn during_pending_recall(&mut self, model: &Model) -> Option<Asked> {
        let claims: Vec<_> = model.controls.recalls.iter().filter(|(_, it)| it.0 > 0).collect();
        let (&(account, instrument), claim) = *self.rng.pick(&claims)?;
        let document = self.document();
        match self.rng.below(10) {
            0..4 => self.about(account, |this| this.some_deed(model)),
            4 => {
                let (from, quantity) = (FreePosition::Registered, Quantity(1));
                Some(by_firm(account, Command::MoveHolding { account, instrument, from, quantity }))
            }
            5 | 6 => Some(self.decided(ControlsCommand::SetPendingRecall {
                account,
                instrument,
                quantity: Quantity(0),
                document,
            })),
            _ => {
                let quantity = self.up_to(claim.0);
                let recall = ComplianceCommand::Recall { account, instrument, quantity, document };
                let issuance = self.issuance(account, instrument, quantity);
                let calls = vec![issuance, (self.officer(), Command::Compliance(recall))];
                self.in_a_row(calls)
            }
        }
    }

    /// Ends the default of a seller with allowances from the reserve.
    fn lend_to_seller(&mut self, model: &Model) -> Option<Asked> {
        let Some(reserve) = model.reserve_account() else {
            return self.name_reserve_account(model);
        };
        let day = last_day_in(model, &[DayState::Delivered])?;
        let trade = self.some_trade(&day, |it| it == TradeStatus::Held(HeldReason::GoodsShort))?;
        let deadline = day.topup_deadline?.0;
        if amount(&trade) > 1_000_000_000 {
            return None;
        }
        let (account, bank, date) = (trade.buyer, trade.buyer_bank, day.date);
        self.advance_to(deadline.max(model.time_ends_ms(Name::SellerDeadline, date)) + 6_000);
        let sources = self.rng.pick(&["reserve", "registered,reserve"])?;
        let calls = vec![
            (self.officer(), switch(Name::SellerCover, sources)),
            self.issuance(reserve, trade.instrument, trade.quantity),
            (self.officer(), Command::Deposit { account, bank, amount: Fen(fits(amount(&trade))) }),
            (self.officer(), Command::FailHeld { date, numbers: vec![trade.number] }),
        ];
        self.in_a_row(calls)
    }

    /// The seller returns the allowances, or officers take the money.
    fn during_locked_proceeds(&mut self, model: &Model) -> Option<Asked> {
        let lock = *self.rng.pick(&model.controls.proceeds)?;
        let (account, instrument, bank) = (lock.account, lock.instrument, lock.bank);
        let roll = self.rng.below(10);
        if roll < 3 {
            let quantity = Quantity(model.debt_in_tonnes(account, instrument));
            let issuance = self.issuance(account, instrument, quantity);
            let repayment = Command::ReturnTonnes { account, instrument, quantity };
            return self.in_a_row(vec![issuance, by_firm(account, repayment)]);
        }
        if roll < 7 {
            let repay_by = model.locked_proceeds(account, instrument, bank)?.repay_by;
            self.advance_to(beijing_midnight_ms(repay_by) + DAY_MS);
        }
        let (account, document) = (self.or_stranger(model, account), self.document());
        let taking = ControlsCommand::TakeLockedProceeds { account, bank, instrument, document };
        Some(self.decided(taking))
    }

    /// Sells collateral at the lowest price of the block band, or one fen below it. A listed trade
    /// can have such a price only if the listed band is wider, so that band is widened first.
    pub(super) fn cheap_enforcement(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day_in(model, &[DayState::Open])?;
        let is_in_default =
            |it: &Contract| [PledgeState::Defaulted, PledgeState::Enforcing].contains(&it.state);
        let defaulted = self.some_of_kind(model, is_in_default);
        let contract = defaulted.or_else(|| self.some_of_kind(model, Contract::recognised))?;
        let lowest = |kind| model.band(kind, contract.instrument, day.date).0;
        if lowest(TradeKind::Listed) >= lowest(TradeKind::Block) {
            return self.rng.chance(50).then(|| (self.officer(), switch(Name::ListedBand, "35")));
        }
        let (actor, mut step) = self.next_step(model, &contract)?;
        if let Some(trade) = trade_of(&mut step) {
            trade.price = Price(lowest(TradeKind::Block) - i64::from(self.rng.chance(70)));
        }
        Some((actor, Command::Pledge(step)))
    }

    /// Officers decline an offer that the bank has accepted, or accepts just before.
    fn decline_accepted_pledge(&mut self, model: &Model) -> Option<Asked> {
        let contract = self.some_of_kind(model, Contract::offered)?;
        let (pledge, mut version, mut calls) = (contract.id, contract.version, Vec::new());
        if contract.state == PledgeState::Proposed {
            let acceptance = PledgeCommand::Accept { pledge, version };
            calls.push((pledgee_of(&contract), Command::Pledge(acceptance)));
            version += 1;
        }
        let decline = Command::Pledge(PledgeCommand::Decline { pledge, version });
        calls.push(match self.rng.chance(75) {
            true => (self.officer(), decline),
            false => self.decided(ControlsCommand::Order(Box::new(decline))),
        });
        self.in_a_row(calls)
    }

    /// Reverses an issuance, and issues under its document again.
    fn repeated_issuance(&mut self, model: &Model) -> Option<Asked> {
        let mut all = model.controls.bookings.iter();
        let booking = all.rfind(|it| it.document.is_some() && !it.is_reversed)?;
        let Reversible::Issuance { account, instrument, quantity } = booking.figures else {
            return None;
        };
        let reversal = self.reversal_command(booking.event?, booking);
        let document = booking.document.clone()?;
        let again = (self.officer(), Command::Issue { account, instrument, quantity, document });
        let calls = vec![self.decided(reversal), again];
        self.in_a_row(calls)
    }
}
