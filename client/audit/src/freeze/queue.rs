//! Audits queued freezes. A freeze can wait for assets that other freezes hold, and takes those
//! assets when they are released.

use super::{Freeze, Freezes};
use crate::books::Books;
use crate::controls::awaited::Awaited;
use crate::finding::CheckResult;
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::FreezeTarget::{self, Money, Tonnes};
use crate::pledge::{Pledges, must_post};

impl Freeze {
    /// Makes a new freeze queue for up to `queueable` tonnes before it stays pledges.
    ///
    /// The event does not say whether the court asked to queue. If it names as many pledges as a
    /// freeze without a queue would stay, this returns the tonnes for which the freeze may queue.
    pub(super) fn queue_before_staying(
        &mut self,
        queueable: i64,
        named_pledges: usize,
        pledges: &Pledges,
    ) -> CheckResult<Option<i64>> {
        let Tonnes { tonnes, .. } = self.target else { return Ok(None) };
        let queued = queueable.min(tonnes - self.amount());
        let (mut rest, mut needed) = (tonnes - self.amount() - queued, 0);
        for parties in &self.stayed {
            if rest > 0 {
                rest -= pledges.get(parties.pledge)?.tonnes;
                needed += 1;
            }
        }
        if self.queued == 0 && named_pledges == self.stayed.len() {
            return Ok((queued > 0 && needed == named_pledges).then_some(queued));
        }
        self.stayed.truncate(needed);
        self.queued = queued;
        Ok(None)
    }

    /// Returns the event that must announce the queued part of a new freeze.
    pub(super) fn queue_entry(&self, freeze: u64) -> Option<Awaited> {
        let (tonnes, fen) = match self.target {
            Money { .. } => (0, self.queued),
            _ => (self.queued, 0),
        };
        let what = EventKind::FreezeQueued { freeze, account: self.account, tonnes, fen };
        (self.queued > 0).then(|| Awaited::consequence(what, 0))
    }
}

impl Freezes {
    /// Returns, in order, the freezes on the same asset as `target`: one account's instrument, or
    /// its money at one bank.
    fn of_same_asset(&self, target: FreezeTarget) -> impl Iterator<Item = (&u64, &Freeze)> {
        self.standing.iter().filter(move |(_, other)| match (target, other.target) {
            (Tonnes { account, instrument, .. }, Tonnes { account: of, instrument: code, .. }) => {
                (account, instrument) == (of, code)
            }
            (Money { account, bank, .. }, Money { account: of, bank: at, .. }) => {
                (account, bank) == (of, at)
            }
            _ => false,
        })
    }

    /// Returns the tonnes or fen of the target's asset that freezes hold.
    pub(super) fn amount_held(&self, target: FreezeTarget) -> i64 {
        self.of_same_asset(target).map(|(_, freeze)| freeze.amount()).sum()
    }

    /// Returns the events that must follow the end of a freeze. They pass its released assets to
    /// the queued freezes, in order.
    pub(super) fn advances_after(&self, ended: &Freeze) -> Vec<Awaited> {
        let (mut released, mut advances) = (ended.amount(), Vec::new());
        for (&freeze, &Freeze { account, queued, .. }) in self.of_same_asset(ended.target) {
            let amount = queued.min(released);
            if amount > 0 {
                released -= amount;
                let what = EventKind::FreezeAdvanced { freeze, account };
                advances.push(Awaited::consequence(what, amount));
            }
        }
        advances
    }

    /// Freezes `amount` tonnes or fen for a queued freeze. These assets are available, because
    /// another freeze has just released them in the same log entry.
    pub(super) fn advance(
        &mut self,
        event: &Event,
        freeze_and_account: (u64, u64),
        amount: i64,
        books: &Books,
    ) -> CheckResult {
        let freeze = self.get_mut(freeze_and_account)?;
        must_post(event, &freeze.take_free(amount, books))?;
        freeze.queued -= amount;
        if let Tonnes { account, instrument, .. } = freeze.target {
            *self.held.entry((account, instrument)).or_default() += amount;
        }
        Ok(())
    }
}
