//! Audits court freezes: the assets that they hold, and the pledges that they block (stay). All
//! frozen assets must be returned, except those that the court awards to another party.

pub(crate) mod events;
mod expiry;
mod money;
mod queue;

use std::collections::BTreeMap;

use super::auditor::Auditor;
use super::books::Books;
use super::cluster::{FREEZES_HAVE_TERMS, ORDERED_CLAIMS};
use super::controls::awaited::{Awaited, amount_of_consequence};
use super::finding::{CheckResult, Violation, between, same};
use super::journal::code::{CashPart, Date, Instrument, PositionPart};
use super::journal::event::{Event, EventKind};
use super::journal::posting::{Posting, money_set_aside};
use super::journal::terms::{FreezeTarget, PledgeParties};
use super::pledge::{Pledges, must_post};
use super::state::stored_books::kept;
use crate::finding::label;
use crate::numbering::follows;

/// An active freeze.
#[derive(Clone, Debug)]
pub(crate) struct Freeze {
    pub(crate) account: u64,
    pub(crate) target: FreezeTarget,
    pub(crate) court: String,
    pub(crate) document: String,
    pub(crate) imposed_at_ms: i64,
    pub(crate) registered: i64,
    pub(crate) trading: i64,
    pub(crate) stayed: Vec<PledgeParties>,
    /// The money that a freeze of money holds.
    pub(crate) fen: i64,
    /// The tonnes or fen that this freeze is waiting for, because earlier freezes still hold them.
    pub(crate) queued: i64,
    pub(crate) expires_on: Option<Date>,
}

kept!(
    Freeze: account, target, court, document, imposed_at_ms, registered, trading, stayed, fen,
    queued, expires_on
);

/// All active freezes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Freezes {
    standing: BTreeMap<u64, Freeze>,
    imposed: u64,
    /// The tonnes that freezes hold, by account and instrument.
    held: BTreeMap<(u64, Instrument), i64>,
}

kept!(Freezes: standing, imposed, held);

impl Freezes {
    /// Keeps the freezes of a pledge that has passed to another bank.
    pub(crate) fn follow_assignment(&mut self, assigned: PledgeParties) {
        let stayed = self.standing.values_mut().flat_map(|freeze| &mut freeze.stayed);
        stayed.filter(|it| it.pledge == assigned.pledge).for_each(|it| *it = assigned);
    }
}

impl Auditor {
    /// Checks an event about a freeze, and returns the events that must follow it.
    pub(crate) fn take_freeze(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Vec<Awaited>> {
        match &event.what {
            EventKind::Frozen { .. } => return self.impose_freeze(event),
            EventKind::FreezeLifted { freeze, account, stayed, .. } => {
                return self.end_freeze(event, (*freeze, *account), stayed);
            }
            EventKind::FreezeExpired { freeze, account, stayed } => {
                self.freezes.check_expired(event, *freeze)?;
                return self.end_freeze(event, (*freeze, *account), stayed);
            }
            EventKind::FreezeExecuted { freeze, account, document, .. } => {
                same("whether the court's document is missing", false, document.trim().is_empty())?;
                self.freezes.execute(event, *freeze, *account, &self.books)?;
            }
            EventKind::FrozenMoneyPaid { freeze, account, document, .. } => {
                same("whether the court's document is missing", false, document.trim().is_empty())?;
                self.freezes.get_mut((*freeze, *account))?.pay_out(event)?;
            }
            EventKind::FreezeExpirySet { .. } => self.freezes.set_expiry(event, awaited)?,
            EventKind::FreezeAdvanced { freeze, account } => {
                let amount = amount_of_consequence(awaited)?;
                self.freezes.advance(event, (*freeze, *account), amount, &self.books)?;
            }
            EventKind::FreezeQueued { freeze, account, tonnes, .. }
                if matches!(awaited, Some(Awaited::MaybeQueue { .. })) =>
            {
                self.freezes.get_mut((*freeze, *account))?.queued = *tonnes;
            }
            EventKind::FreezeQueued { .. }
            | EventKind::WithdrawalHeld { .. }
            | EventKind::WithdrawalResumed { .. } => {
                amount_of_consequence(awaited)?;
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    fn impose_freeze(&mut self, event: &Event) -> CheckResult<Vec<Awaited>> {
        let EventKind::Frozen { freeze, target, account, court, document, stayed } = &event.what
        else {
            return Ok(Vec::new());
        };
        follows("number of a new freeze", self.freezes.imposed, *freeze)?;
        self.freezes.imposed = *freeze;
        let has_terms = self.cluster.rules_version() >= FREEZES_HAVE_TERMS;
        let queueable = if has_terms { self.freezes.amount_held(*target) } else { 0 };
        let mut new = imposed(event, (*account, *target), queueable, &self.books, &self.pledges)?;
        let optional_queue = match self.cluster.rules_version() >= ORDERED_CLAIMS {
            true => new.queue_before_staying(queueable, stayed.len(), &self.pledges)?,
            false => None,
        };
        (new.court, new.document) = (court.clone(), document.clone());
        let (ours, said) = (format!("{:?}", new.stayed), format!("{stayed:?}"));
        same("pledges that the freeze blocks", ours, said)?;

        let was_frozen = self.books.is_frozen(*account);
        self.freezes.apply(&new, 1, &mut self.books, &mut self.pledges)?;
        let mut follows = Vec::from_iter(new.queue_entry(*freeze));
        follows
            .extend(optional_queue.map(|tonnes| Awaited::MaybeQueue { freeze: *freeze, tonnes }));
        follows.extend(has_terms.then_some(Awaited::Expiry { freeze: *freeze }));
        follows.extend(self.notices_to_banks(*account, was_frozen));
        self.freezes.standing.insert(*freeze, new);
        Ok(follows)
    }

    fn end_freeze(
        &mut self,
        event: &Event,
        (freeze, account): (u64, u64),
        stayed: &[PledgeParties],
    ) -> CheckResult<Vec<Awaited>> {
        let none = || Violation::new("freeze", "a freeze that is in force", freeze);
        let ended = self.freezes.standing.remove(&freeze).ok_or_else(none)?;
        same("account whose freeze is lifted", ended.account, account)?;
        let (ours, said) = (format!("{:?}", ended.stayed), format!("{stayed:?}"));
        same("pledges that the freeze blocked", ours, said)?;
        must_post(event, &ended.release_postings())?;

        let was_frozen = self.books.is_frozen(account);
        self.freezes.apply(&ended, -1, &mut self.books, &mut self.pledges)?;
        let mut follows = self.freezes.advances_after(&ended);
        follows.extend(self.notices_to_banks(account, was_frozen));
        Ok(follows)
    }
}

impl Freeze {
    /// Returns the tonnes or fen that the freeze holds.
    fn amount(&self) -> i64 {
        self.registered + self.trading + self.fen
    }

    /// Freezes up to `wanted` unencumbered tonnes or fen of the target, and returns the postings.
    /// Allowances come from `registered` first, and then from `trading`.
    fn take_free(&mut self, wanted: i64, books: &Books) -> Vec<Posting> {
        match self.target {
            FreezeTarget::Tonnes { account, instrument, .. } => {
                let free = |part| books.tonnes(account, instrument, part);
                let registered = free(PositionPart::Registered).min(wanted);
                let trading = free(PositionPart::Trading).min(wanted - registered);
                self.registered += registered;
                self.trading += trading;
                let taken = [
                    (PositionPart::Registered, -registered),
                    (PositionPart::Trading, -trading),
                    (PositionPart::Frozen, registered + trading),
                ];
                lines(account, self.target, taken)
            }
            FreezeTarget::Money { account, bank, .. } => {
                let fen = books.fen(account, bank, CashPart::Available).min(wanted);
                self.fen += fen;
                money_set_aside(account, bank, fen)
            }
            FreezeTarget::Account { .. } | FreezeTarget::Pledge { .. } => Vec::new(),
        }
    }

    /// Returns the postings that move all frozen assets back to their original parts.
    fn release_postings(&self) -> Vec<Posting> {
        if let FreezeTarget::Money { account, bank, .. } = self.target {
            return money_set_aside(account, bank, -self.fen);
        }
        let back = [
            (PositionPart::Frozen, -self.amount()),
            (PositionPart::Registered, self.registered),
            (PositionPart::Trading, self.trading),
        ];
        lines(self.account, self.target, back)
    }
}

impl Freezes {
    fn get_mut(&mut self, (freeze, account): (u64, u64)) -> CheckResult<&mut Freeze> {
        let none = || Violation::new("freeze", "a freeze that is in force", freeze);
        let found = self.standing.get_mut(&freeze).ok_or_else(none)?;
        same("account of the freeze", found.account, account)?;
        Ok(found)
    }

    /// Returns the active freezes with numbers greater than `after`.
    pub(crate) fn active_after(&self, after: u64) -> impl Iterator<Item = (&u64, &Freeze)> {
        self.standing.range(after.saturating_add(1)..)
    }

    /// Audits the transfer of frozen allowances to another account. Allowances that came from
    /// `registered` are taken first.
    fn execute(&mut self, event: &Event, freeze: u64, account: u64, books: &Books) -> CheckResult {
        let none = || Violation::new("freeze", "a freeze that is in force", freeze);
        let standing = self.standing.get_mut(&freeze).ok_or_else(none)?;
        same("account whose frozen allowances the court transfers", standing.account, account)?;
        let FreezeTarget::Tonnes { instrument, .. } = standing.target else {
            return Err(Violation::new(
                "target of the freeze",
                "tonnes",
                format!("{:?}", standing.target),
            ));
        };
        let Some(Posting::Goods { account: to, tonnes, .. }) = event.postings.last().copied()
        else {
            return Err(Violation::new("postings", "a posting that credits the receiver", "none"));
        };
        books.account(to)?;
        same("whether the receiver differs from the frozen account", true, to != account)?;
        same("whether the quantity that the court transfers is positive", true, tonnes > 0)?;
        let goods = |account, part, tonnes| Posting::Goods { account, instrument, part, tonnes };
        let lines = [
            goods(account, PositionPart::Frozen, -tonnes),
            goods(to, PositionPart::Registered, tonnes),
        ];
        must_post(event, &lines)?;
        let held = standing.registered + standing.trading;
        same("whether the court transfers no more than the freeze holds", true, tonnes <= held)?;
        let from_registered = tonnes.min(standing.registered);
        standing.registered -= from_registered;
        standing.trading -= tonnes - from_registered;
        *self.held.entry((account, instrument)).or_default() -= tonnes;
        Ok(())
    }

    /// Applies a freeze's effects (`sign` 1), or undoes them (`sign` -1).
    fn apply(
        &mut self,
        freeze: &Freeze,
        sign: i64,
        books: &mut Books,
        pledges: &mut Pledges,
    ) -> CheckResult {
        for parties in &freeze.stayed {
            let pledge = pledges.get_mut(parties.pledge)?;
            pledge.stays = pledge.stays.saturating_add_signed(sign);
            pledge.version = pledge.version.saturating_add(1);
        }
        match freeze.target {
            FreezeTarget::Account { account } => books.freeze(account, sign),
            FreezeTarget::Tonnes { account, instrument, .. } => {
                let held = self.held.entry((account, instrument)).or_default();
                *held += sign * (freeze.registered + freeze.trading);
            }
            FreezeTarget::Pledge { .. } | FreezeTarget::Money { .. } => {}
        }
        Ok(())
    }

    /// Checks, after booking, that each changed frozen position equals the total held by freezes.
    pub(crate) fn check_held(&self, event: &Event, books: &Books) -> CheckResult {
        event.postings.iter().try_for_each(|posting| match *posting {
            Posting::Goods { account, instrument, part: PositionPart::Frozen, .. } => {
                let held = self.held.get(&(account, instrument)).copied().unwrap_or_default();
                let is = books.tonnes(account, instrument, PositionPart::Frozen);
                same(label!("quantity of {instrument} frozen in account {account}"), held, is)
            }
            _ => Ok(()),
        })
    }
}

/// Returns the freeze that must result from a court order.
///
/// A freeze takes unencumbered assets first, and then blocks pledges. Any remaining amount is
/// queued after other freezes, and must not exceed `queueable`.
fn imposed(
    event: &Event,
    (account, target): (u64, FreezeTarget),
    queueable: i64,
    books: &Books,
    pledges: &Pledges,
) -> CheckResult<Freeze> {
    books.account(account)?;
    let mut freeze = Freeze {
        account,
        target,
        court: String::new(),
        document: String::new(),
        imposed_at_ms: event.ledger_time_ms,
        registered: 0,
        trading: 0,
        stayed: Vec::new(),
        fen: 0,
        queued: 0,
        expires_on: None,
    };
    let mut postings = Vec::new();
    match target {
        FreezeTarget::Account { account: of } => same("account of the freeze", of, account)?,
        FreezeTarget::Pledge { pledge } => {
            let pledge = pledges.get(pledge)?;
            same("account of the freeze", pledge.parties.pledgor, account)?;
            same("whether the frozen pledge is active", true, pledge.is_active())?;
            freeze.stayed.push(pledge.parties);
        }
        FreezeTarget::Tonnes { account: of, instrument, tonnes } => {
            same("account of the freeze", of, account)?;
            same("whether the quantity to freeze is positive", true, tonnes > 0)?;
            postings = freeze.take_free(tonnes, books);
            let mut reached = freeze.amount();
            for id in pledges.by_pledgor.get(&account).into_iter().flatten() {
                let pledge = pledges.get(*id)?;
                let offered = pledge.is_offer() && pledge.instrument == instrument
                    || pledge.other.is_some_and(|other| other.instrument == instrument);
                if reached < tonnes && offered {
                    let what = label!(
                        "state of the offer of collateral for pledge {id}, which must end \
                         before the freeze"
                    );
                    return Err(Violation::new(what, "ended", "open"));
                }
            }
            for id in pledges.by_pledgor.get(&account).into_iter().flatten() {
                let pledge = pledges.get(*id)?;
                if reached < tonnes && pledge.is_active() && pledge.instrument == instrument {
                    reached = reached.saturating_add(pledge.tonnes);
                    freeze.stayed.push(pledge.parties);
                }
            }
            freeze.queued = (tonnes - reached).max(0);
            same(
                "whether the account has enough allowances for the freeze",
                true,
                freeze.queued <= queueable,
            )?;
        }
        FreezeTarget::Money { account: of, fen, .. } => {
            same("account of the freeze", of, account)?;
            between("amount to freeze, in fen", (1, i64::MAX), fen)?;
            postings = freeze.take_free(fen, books);
            freeze.queued = fen - freeze.fen;
            between(
                "amount that is queued after other freezes, in fen",
                (0, queueable),
                freeze.queued,
            )?;
        }
    }
    must_post(event, &postings)?;
    Ok(freeze)
}

fn lines(account: u64, target: FreezeTarget, parts: [(PositionPart, i64); 3]) -> Vec<Posting> {
    let FreezeTarget::Tonnes { instrument, .. } = target else { return Vec::new() };
    let some = parts.into_iter().filter(|(_, tonnes)| *tonnes != 0);
    some.map(|(part, tonnes)| Posting::Goods { account, instrument, part, tonnes }).collect()
}
