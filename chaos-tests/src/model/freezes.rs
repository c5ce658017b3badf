//! Courts' orders as a list; what is frozen and stayed is looked up in it.

use registry_ledger::{
    AccountId, Date, Freeze, FreezeCommand, FreezeId, FreezeTarget, FreezeTerms, InstrumentCode,
    LedgerTime, PledgeId, PledgeState, Quantity, Reason, Receipt,
};

use super::positions::{Position, fits};
use super::registration::check_positive;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

/// One order of a court.
#[derive(Clone, Debug)]
pub(super) struct Order {
    pub(super) id: FreezeId,
    pub(super) target: FreezeTarget,
    pub(super) account: AccountId,
    court: String,
    document: String,
    imposed_at: LedgerTime,
    pub(super) registered: i128,
    pub(super) trading: i128,
    pub(super) money: i128,
    /// The tonnes or fen for which the order still queues.
    pub(super) missing: i128,
    pub(super) last_day: Option<Date>,
    stayed: Vec<PledgeId>,
    lifted: bool,
}

impl Model {
    pub(super) fn decide_freeze(&mut self, command: &FreezeCommand) -> Outcome {
        match command {
            FreezeCommand::Impose { target, court, document, terms } => {
                self.impose(*target, *terms, court, document)
            }
            FreezeCommand::Renew { freeze, expires_on, document } => {
                self.renew(*freeze, *expires_on, document)
            }
            FreezeCommand::Pay { freeze, amount, payee, document, .. } => {
                self.pay_frozen_money(*freeze, *amount, payee, document)
            }
            FreezeCommand::Lift { freeze, document } => self.lift(*freeze, document),
            FreezeCommand::Execute { freeze, to, quantity, document, .. } => {
                self.execute(*freeze, *to, *quantity, document)
            }
        }
    }

    /// Orders that stand.
    pub(super) fn standing(&self) -> Vec<&Order> {
        self.orders.iter().filter(|order| !order.lifted).collect()
    }

    pub(super) fn order_in_force(&self, id: FreezeId) -> Result<Order, Refused> {
        match self.standing().into_iter().find(|order| order.id == id) {
            Some(order) => Ok(order.clone()),
            None => refuse(Reason::UnknownFreeze, "freeze_id"),
        }
    }

    pub(super) fn is_frozen(&self, account: AccountId) -> bool {
        let whole = FreezeTarget::Account { account };
        self.orders.iter().any(|order| !order.lifted && order.target == whole)
    }

    pub(super) fn refuse_frozen(&self, account: AccountId, field: &str) -> Result<(), Refused> {
        if self.is_frozen(account) { refuse(Reason::AccountFrozen, field) } else { Ok(()) }
    }

    /// Orders that keep a pledge where it is.
    pub(super) fn stays(&self, pledge: PledgeId) -> u32 {
        let stay = |order: &&Order| !order.lifted && order.stayed.contains(&pledge);
        self.orders.iter().filter(stay).count() as u32
    }

    fn impose(
        &mut self,
        target: FreezeTarget,
        terms: FreezeTerms,
        court: &str,
        document: &str,
    ) -> Outcome {
        let account = match target {
            FreezeTarget::Account { account }
            | FreezeTarget::Tonnes { account, .. }
            | FreezeTarget::Money { account, .. } => account,
            FreezeTarget::Pledge { pledge } => {
                let contract = self.contract(pledge)?;
                if !contract.recognised() {
                    return refuse(Reason::PledgeNotActive, "pledge_id");
                }
                contract.pledgor
            }
        };
        self.check_open(account, "account_id")?;
        let missing = self.check_target(target, terms.queues)?;
        if let Some(last_day) = terms.expires_on {
            self.check_last_day(last_day)?;
        }
        check_text(court, 200, "court")?;
        check_text(document, 200, "document")?;
        let id = FreezeId(self.orders.len() as u64 + 1);
        let mut order = Order {
            id,
            target,
            account,
            court: court.to_owned(),
            document: document.to_owned(),
            imposed_at: self.now,
            registered: 0,
            trading: 0,
            money: 0,
            missing,
            last_day: terms.expires_on,
            stayed: Vec::new(),
            lifted: false,
        };
        match target {
            FreezeTarget::Account { .. } => self.note_withdrawals(account, "open withdrawal: held"),
            FreezeTarget::Money { amount, .. } => {
                self.take_free(&mut order, i128::from(amount.0) - missing);
            }
            FreezeTarget::Tonnes { instrument, quantity, .. } => {
                self.seize(&mut order, instrument, quantity.0.into(), terms.queues);
            }
            FreezeTarget::Pledge { pledge } => order.stayed.push(pledge),
        }
        for pledge in &order.stayed {
            self.change(*pledge);
        }
        let receipt = order.receipt();
        self.orders.push(order);
        Ok(receipt)
    }

    /// Returns the tonnes or fen of a target for which the freeze has to queue.
    fn check_target(&self, target: FreezeTarget, queues: bool) -> Result<i128, Refused> {
        let (wanted, shortage, field) = match target {
            FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => return Ok(0),
            FreezeTarget::Tonnes { instrument, quantity, .. } => {
                self.check_instrument(instrument, "instrument")?;
                (quantity.0, Reason::InsufficientHolding, "quantity_tco2e")
            }
            FreezeTarget::Money { bank, amount, .. } => {
                self.check_bank(bank)?;
                (amount.0, Reason::InsufficientCash, "amount_yuan")
            }
        };
        check_positive(wanted, field)?;
        let missing = (i128::from(wanted) - self.within_reach(target)).max(0);
        if missing > 0 && (!queues || missing > self.held_by_freezes(target)) {
            return refuse(shortage, field);
        }
        Ok(missing)
    }

    /// The tonnes or fen of a target's asset that a freeze gets without queuing.
    pub(super) fn within_reach(&self, target: FreezeTarget) -> i128 {
        match target {
            FreezeTarget::Tonnes { account, instrument, .. } => self.reach(account, instrument),
            FreezeTarget::Money { account, bank, .. } => self.positions.cash(account, bank),
            FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => 0,
        }
    }

    /// Notes that banks get events about an account's open withdrawals. The auditor checks the
    /// events themselves.
    fn note_withdrawals(&mut self, account: AccountId, situation: &'static str) {
        let has_open = self.open_withdrawals().iter().any(|it| it.account == account);
        if has_open && !self.is_frozen(account) {
            self.note(situation);
        }
    }

    fn free_tonnes(&self, account: AccountId, instrument: InstrumentCode) -> [i128; 2] {
        [Position::Registered, Position::Trading]
            .map(|position| self.positions.goods(account, instrument, position))
    }

    /// All that a court gets hold of: what is free, offered or pledged.
    fn reach(&self, account: AccountId, instrument: InstrumentCode) -> i128 {
        let secured = self.controls.collateral.iter().map(|it| it.trade);
        let secured = secured.filter(|it| (it.buyer, it.instrument) == (account, instrument));
        // The reserve's security is no pledge that a court could stay.
        let pledged = self.positions.goods(account, instrument, Position::Pledged)
            - secured.map(|it| i128::from(it.quantity.0)).sum::<i128>();
        self.free_tonnes(account, instrument).iter().sum::<i128>() + pledged
    }

    /// Ends offers one by one until there is enough, then stays pledges one by one.
    fn seize(&mut self, order: &mut Order, instrument: InstrumentCode, wanted: i128, queues: bool) {
        let account = order.account;
        let own = self.pledges.contracts.iter().filter(|contract| contract.pledgor == account);
        let own: Vec<_> = own.cloned().collect();
        let free = |model: &Self| model.free_tonnes(account, instrument).iter().sum::<i128>();
        for contract in &own {
            if free(self) >= wanted {
                break;
            }
            if contract.offered() && contract.instrument == instrument {
                self.give_up(contract.id, PledgeState::Declined);
            }
            if contract.other.is_some_and(|other| other.instrument == instrument) {
                self.give_up_other(contract.id);
            }
        }
        let frozen = wanted.min(free(self));
        self.take_free(order, frozen);
        let mut reached = frozen;
        if queues {
            order.missing = (wanted - frozen).min(self.held_by_freezes(order.target));
            reached += order.missing;
        }
        for contract in own.iter().filter(|contract| contract.recognised()) {
            if reached < wanted && contract.instrument == instrument {
                reached += contract.tonnes;
                order.stayed.push(contract.id);
            }
        }
    }

    fn execute(
        &mut self,
        id: FreezeId,
        to: AccountId,
        quantity: Quantity,
        document: &str,
    ) -> Outcome {
        let order = self.order_in_force(id)?;
        self.check_open(to, "to_account_id")?;
        if order.account == to {
            return refuse(Reason::SelfTransfer, "to_account_id");
        }
        check_positive(quantity.0, "quantity_tco2e")?;
        let FreezeTarget::Tonnes { account, instrument, .. } = order.target else {
            return refuse(Reason::InsufficientHolding, "freeze_id");
        };
        let wanted = i128::from(quantity.0);
        let held = order.registered + order.trading;
        if held < wanted {
            return refuse(Reason::InsufficientHolding, "quantity_tco2e");
        }
        check_text(document, 200, "document")?;
        let registered = match self.plants(Planted::TradingExecutedFirst) {
            true => wanted - wanted.min(order.trading),
            false => wanted.min(order.registered),
        };
        for order in self.orders.iter_mut().filter(|order| order.id == id) {
            order.registered -= registered;
            order.trading -= wanted - registered;
        }
        self.positions.post_goods(account, instrument, Position::Frozen, -wanted);
        self.positions.post_goods(to, instrument, Position::Registered, wanted);
        let (frozen, stayed) = (Quantity(fits(held - wanted)), order.stayed);
        Ok(Receipt::Freeze { freeze: id, account, frozen, stayed })
    }

    fn lift(&mut self, id: FreezeId, document: &str) -> Outcome {
        let account = self.order_in_force(id)?.account;
        check_text(document, 200, "document")?;
        self.end_order(id);
        Ok(Receipt::Freeze { freeze: id, account, frozen: Quantity(0), stayed: Vec::new() })
    }

    /// Releases everything that a lifted or expired order holds.
    pub(super) fn end_order(&mut self, id: FreezeId) {
        let order = self.orders[id.0 as usize - 1].clone();
        if let FreezeTarget::Money { bank, .. } = order.target {
            self.positions.post_cash(order.account, bank, order.money);
        }
        if let FreezeTarget::Tonnes { instrument, .. } = order.target {
            for (to, tonnes) in
                [(Position::Registered, order.registered), (Position::Trading, order.trading)]
            {
                self.shift(order.account, instrument, tonnes, (Position::Frozen, to));
            }
        }
        for pledge in &order.stayed {
            self.change(*pledge);
        }
        self.orders.iter_mut().filter(|order| order.id == id).for_each(|order| order.lifted = true);
        self.pass_to_queue(order.target, order.held());
        if let FreezeTarget::Account { account } = order.target {
            self.note_withdrawals(account, "open withdrawal: resumed");
        }
    }
}

impl Order {
    /// The tonnes or fen that the order holds.
    pub(super) fn held(&self) -> i128 {
        self.registered + self.trading + self.money
    }

    pub(super) fn receipt(&self) -> Receipt {
        let (frozen, stayed) =
            (Quantity(fits(self.registered + self.trading)), self.stayed.clone());
        Receipt::Freeze { freeze: self.id, account: self.account, frozen, stayed }
    }

    /// As the queries show it.
    pub(super) fn shown(&self) -> Freeze {
        Freeze {
            id: self.id,
            target: self.target,
            account: self.account,
            court: self.court.clone(),
            document: self.document.clone(),
            imposed_at: self.imposed_at,
            registered: Quantity(fits(self.registered)),
            trading: Quantity(fits(self.trading)),
            stayed: self.stayed.clone(),
        }
    }
}
