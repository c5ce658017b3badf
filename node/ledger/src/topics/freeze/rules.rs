//! Imposes and lifts court freezes. Every command about freezes needs two officers.

use super::state::{Freeze, FreezeTarget, FreezeTerms};
use super::{FreezeEvent, messages, record};
use crate::base::correction::Correction;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, Fen, FreezeId, InstrumentCode, PledgeId, Quantity};
use crate::base::validation::text;
use crate::facts::Facts;
use crate::journal::{Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::cash::{release_money, reserve_money};
use crate::topics::cluster::Series;
use crate::topics::holder::account::{insufficient_holding, positive_quantity};
use crate::topics::outflow::Purpose;
use crate::topics::pledge::{PledgeRef, PledgeState};

/// A command about freezes. Each one needs a checker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FreezeCommand {
    /// Imposes a freeze on a court's order.
    Impose {
        /// The assets to freeze.
        target: FreezeTarget,
        /// Name of the court, 1 to 200 bytes.
        court: String,
        /// Reference of the court's order, 1 to 200 bytes.
        document: String,
        terms: FreezeTerms,
    },
    /// Changes a freeze's last day on a court's order.
    Renew { freeze: FreezeId, expires_on: Date, document: String },
    /// Pays frozen money to a payee outside the market on a court's order.
    Pay {
        freeze: FreezeId,
        amount: Fen,
        payee: String,
        document: String,
        document_sha256: [u8; 32],
    },
    /// Lifts a freeze on a court's order.
    Lift {
        freeze: FreezeId,
        /// Reference of the court's order, 1 to 200 bytes.
        document: String,
    },
    /// Transfers frozen allowances on a court's order (扣划).
    Execute {
        /// The freeze that holds the allowances.
        freeze: FreezeId,
        /// The receiving account. It must differ from the account whose allowances are frozen.
        to: AccountId,
        /// The quantity, which must be positive and at most the quantity that the freeze itself
        /// holds.
        quantity: Quantity,
        /// Reference of the court's order, 1 to 200 bytes.
        document: String,
        /// SHA-256 of the document.
        document_sha256: [u8; 32],
    },
}

impl FreezeCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::Execute { .. } | Self::Pay { .. } => {
                Facts::CHECKER.checked_by_rule(&[Purpose::CourtOrder])
            }
            Self::Impose { .. } | Self::Renew { .. } | Self::Lift { .. } => Facts::CHECKER,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Impose { .. } => Correction::UndoneBy("FreezeLifting"),
            Self::Lift { .. } => Correction::UndoneBy("FreezeOrder"),
            Self::Renew { .. } => Correction::MovesNoValue,
            Self::Execute { .. } | Self::Pay { .. } => Correction::COURT_ORDER,
        }
    }
}

/// The sources from which a new freeze will take its assets.
#[derive(Clone, Debug, Default)]
struct Plan {
    /// Pledge offers to end, so that their allowances become free.
    offers: Vec<PledgeId>,
    /// Pledges whose offers of substitute collateral are ended, so that those allowances become
    /// free.
    substitutions: Vec<PledgeId>,
    /// The active pledges that the freeze will block from being released or enforced.
    stays: Vec<PledgeId>,
    /// The tonnes or fen to freeze, including the allowances that become free when the offers in
    /// `offers` and `substitutions` are ended.
    frozen: i64,
    /// The tonnes or fen for which the freeze will queue, because other freezes hold them.
    queued: i64,
}

impl Ledger {
    pub(crate) fn execute_freeze_command(
        &mut self,
        command: &FreezeCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            FreezeCommand::Impose { target, court, document, terms } => {
                self.impose_freeze(*target, *terms, court, document)
            }
            FreezeCommand::Renew { freeze, expires_on, document } => {
                self.renew_freeze(*freeze, *expires_on, document)
            }
            FreezeCommand::Pay { freeze, amount, payee, document, document_sha256 } => {
                self.pay_frozen_money(*freeze, *amount, payee, (document, *document_sha256))
            }
            FreezeCommand::Lift { freeze, document } => self.lift_freeze(*freeze, document),
            FreezeCommand::Execute { freeze, to, quantity, document, document_sha256 } => {
                self.execute_freeze(*freeze, *to, *quantity, document, document_sha256)
            }
        }
    }

    fn impose_freeze(
        &mut self,
        target: FreezeTarget,
        terms: FreezeTerms,
        court: &str,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let (account, plan) = self.plan_freeze(target, terms.queues)?;
        terms.expires_on.map_or(Ok(()), |expires_on| self.check_expiry(expires_on))?;
        text::check_line(court, "court")?;
        text::check_line(document, "document")?;
        let number = self.next_number(Series::Freeze);
        let (id, was_frozen) = (FreezeId(number), self.is_frozen(account));

        plan.offers.iter().for_each(|offer| self.end_offer(*offer, PledgeState::Declined));
        plan.substitutions.iter().for_each(|of| self.end_substitution(*of));
        self.set_last_freeze_number(number);
        for pledge in &plan.stays {
            let stays = self.pledge(*pledge).map_or(0, |pledge| pledge.stays);
            self.set_stays(*pledge, stays.saturating_add(1));
        }
        let freeze = Freeze {
            id,
            target,
            account,
            court: court.to_owned(),
            document: document.to_owned(),
            imposed_at: self.now(),
            registered: Quantity(0),
            trading: Quantity(0),
            stayed: plan.stays.clone(),
        };
        self.put(record::Freeze(id), freeze);
        let postings = self.hold(id, target, plan.frozen);
        let (court, document) = (court.to_owned(), document.to_owned());
        let stayed = self.named(&plan.stays);
        self.record(
            FreezeEvent::Frozen { freeze: id, target, account, court, document, stayed },
            postings,
        );
        self.enqueue((id, account), target, plan.queued);
        if let Some(expires_on) = terms.expires_on {
            self.set_expiry((id, account), expires_on, String::new());
        }
        self.notify_banks(account, was_frozen);
        self.freeze_receipt(id, account)
    }

    /// Works out where a new freeze will take its assets from, and returns the affected account
    /// with that plan.
    ///
    /// An account or a pledge can be under several freezes at the same time, so those freezes never
    /// queue.
    fn plan_freeze(
        &self,
        target: FreezeTarget,
        queues: bool,
    ) -> Result<(AccountId, Plan), Rejection> {
        match target {
            FreezeTarget::Account { account } => {
                self.known_balances(account, "account_id")?;
                Ok((account, Plan::default()))
            }
            FreezeTarget::Tonnes { account, instrument, quantity } => {
                Ok((account, self.plan_tonnes(account, instrument, quantity, queues)?))
            }
            FreezeTarget::Money { account, bank, amount } => {
                let Fen(frozen) = self.freezable_money((account, bank), amount, queues)?;
                let queued = amount.0.saturating_sub(frozen);
                Ok((account, Plan { frozen, queued, ..Plan::default() }))
            }
            FreezeTarget::Pledge { pledge } => {
                let pledge = self.known_pledge(pledge)?;
                if pledge.state.is_offer() || !pledge.state.is_open() {
                    let message = messages::pledge_state(pledge.id.0, pledge.state.name());
                    return Err(Rejection::new(Reason::PledgeNotActive, "pledge_id", message));
                }
                Ok((pledge.pledgor, Plan { stays: vec![pledge.id], ..Plan::default() }))
            }
        }
    }

    /// Plans a freeze of allowances. It uses these sources in order, until it has enough:
    ///
    /// 1. The `registered` and `trading` positions.
    /// 2. Collateral on offer. The freeze ends those offers.
    /// 3. Allowances under other freezes. If `queues` is set, the freeze queues for them.
    /// 4. Active pledges. The freeze blocks their release and enforcement.
    fn plan_tonnes(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        queues: bool,
    ) -> Result<Plan, Rejection> {
        let held = self.known_balances(account, "account_id")?.holding(instrument);
        self.known_instrument(instrument, "instrument")?;
        positive_quantity(quantity, "quantity_tco2e")?;
        let mut plan = Plan::default();
        let free = held.registered.checked_add(held.trading).unwrap_or_default();
        let mut within_reach = free;
        let more = |reach: Quantity, tonnes| reach.checked_add(tonnes).unwrap_or(quantity);
        let own = || self.open_pledges_of(account);
        for pledge in own() {
            if within_reach >= quantity {
                break;
            }
            if pledge.state.is_offer() && pledge.instrument == instrument {
                within_reach = more(within_reach, pledge.quantity);
                plan.offers.push(pledge.id);
            }
            if let Some(offer) = pledge.substitution.filter(|o| o.instrument == instrument) {
                within_reach = more(within_reach, offer.quantity);
                plan.substitutions.push(pledge.id);
            }
        }
        plan.frozen = within_reach.min(quantity).0;
        let queues_first = queues && !self.replays(OldRule::FreezesStayPledgesFirst);
        if queues_first {
            plan.queued = quantity.0.saturating_sub(plan.frozen).min(held.frozen.0);
            within_reach = more(within_reach, held.frozen);
        }
        for pledge in own() {
            if within_reach >= quantity {
                break;
            }
            let active = pledge.state.is_open() && !pledge.state.is_offer();
            if active && pledge.instrument == instrument {
                within_reach = more(within_reach, pledge.quantity);
                plan.stays.push(pledge.id);
            }
        }
        if queues && !queues_first {
            plan.queued = quantity.0.saturating_sub(within_reach.0).max(0);
            within_reach = more(within_reach, held.frozen);
        }
        if within_reach < quantity {
            return Err(insufficient_holding(account, instrument, within_reach, quantity));
        }
        Ok(plan)
    }

    /// Moves `count` tonnes or fen from the account's free balance into a freeze. Allowances come
    /// from `registered` first, and then from `trading`.
    pub(super) fn hold(&mut self, id: FreezeId, target: FreezeTarget, count: i64) -> Vec<Posting> {
        match target {
            FreezeTarget::Tonnes { account, instrument, .. } => {
                let held = self.holding_of(account, instrument);
                let registered = held.registered.0.min(count);
                let trading = count.saturating_sub(registered);
                self.change(record::Freeze(id), |freeze| {
                    freeze.registered.0 = freeze.registered.0.saturating_add(registered);
                    freeze.trading.0 = freeze.trading.0.saturating_add(trading);
                });
                let changes = [
                    (Position::Registered, Quantity(registered.saturating_neg())),
                    (Position::Trading, Quantity(trading.saturating_neg())),
                    (Position::Frozen, Quantity(count)),
                ];
                self.post_positions(account, instrument, held, changes)
            }
            FreezeTarget::Money { account, bank, .. } => {
                self.set_frozen_money(id, Fen(self.frozen_money(id).0.saturating_add(count)));
                let postings = reserve_money(account, bank, Fen(count));
                self.post_cash(&postings);
                postings
            }
            FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => Vec::new(),
        }
    }

    fn lift_freeze(&mut self, id: FreezeId, document: &str) -> Result<Receipt, Rejection> {
        let freeze = self.active_freeze(id)?.clone();
        text::check_line(document, "document")?;

        let (account, stayed) = (freeze.account, self.named(&freeze.stayed));
        let document = document.to_owned();
        self.end_freeze(
            &freeze,
            FreezeEvent::FreezeLifted { freeze: id, account, document, stayed },
        );
        self.freeze_receipt(id, account)
    }

    /// Ends a freeze: moves its assets back to their original positions, records the event `what`,
    /// and advances the queue.
    pub(super) fn end_freeze(&mut self, freeze: &Freeze, what: FreezeEvent) {
        let (id, account) = (freeze.id, freeze.account);
        let (money, was_frozen) = (self.frozen_money(id), self.is_frozen(account));
        self.remove(record::Freeze(id));
        self.set_frozen_money(id, Fen(0));
        if self.freeze_expiry(id).is_some() {
            self.remove(record::FreezeExpiry(id));
        }
        if self.freeze.queue.contains_key(&id) {
            self.remove(record::FreezeQueue(id));
        }
        for pledge in &freeze.stayed {
            let stays = self.pledge(*pledge).map_or(0, |pledge| pledge.stays);
            self.set_stays(*pledge, stays.saturating_sub(1));
        }
        let (released, postings) = match freeze.target {
            FreezeTarget::Tonnes { instrument, .. } => {
                let held = self.holding_of(account, instrument);
                let changes = [
                    (Position::Frozen, Quantity(freeze.frozen().0.saturating_neg())),
                    (Position::Registered, freeze.registered),
                    (Position::Trading, freeze.trading),
                ];
                (freeze.frozen().0, self.post_positions(account, instrument, held, changes))
            }
            FreezeTarget::Money { bank, .. } => {
                let postings = release_money(account, bank, money);
                self.post_cash(&postings);
                (money.0, postings)
            }
            FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => (0, Vec::new()),
        };
        self.record(what, postings);
        self.advance_queue(freeze.target, released);
        self.notify_banks(account, was_frozen);
    }

    pub(super) fn named(&self, pledges: &[PledgeId]) -> Vec<PledgeRef> {
        pledges.iter().filter_map(|id| self.pledge_parties(*id)).collect()
    }

    /// Adds the given quantities to the positions of a holding, and returns the matching postings.
    /// The caller has already validated the changes.
    pub(super) fn post_positions<const N: usize>(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        mut held: Holding,
        changes: [(Position, Quantity); N],
    ) -> Vec<Posting> {
        let mut postings = Vec::new();
        for (position, quantity) in changes.into_iter().filter(|(_, more)| more.0 != 0) {
            let part = held.position_mut(position);
            // This cannot overflow, because no position exceeds the quantity issued.
            *part = part.checked_add(quantity).unwrap_or_default();
            postings.push(Posting::Goods { account, instrument, position, quantity });
        }
        if !postings.is_empty() {
            self.set_holding(account, instrument, held);
        }
        postings
    }

    pub(super) fn freeze_receipt(
        &self,
        id: FreezeId,
        account: AccountId,
    ) -> Result<Receipt, Rejection> {
        let freeze = self.freeze(id);
        let frozen = freeze.map(Freeze::frozen).unwrap_or_default();
        let stayed = freeze.map_or_else(Vec::new, |freeze| freeze.stayed.clone());
        Ok(Receipt::Freeze { freeze: id, account, frozen, stayed })
    }
}
