//! Event subjects: the keys under which the store indexes an event.

use crate::base::types::{AccountId, BankId, Date, InstrumentCode, PledgeId, TradeNumber};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::topics::holder::HolderEvent;
use crate::topics::inclusive::PlatformId;
use crate::topics::repo::RepoId;
use crate::topics::settlement::SettlementEvent;

/// An account, instrument, day or other object whose history includes an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// One account.
    Account(AccountId),
    /// Accounts that were imported together: the first account's number, and how many there are.
    Accounts(AccountId, u32),
    /// One instrument.
    Instrument(InstrumentCode),
    /// One settlement bank.
    Bank(BankId),
    /// One settlement day.
    Day(Date),
    /// One pledge.
    Pledge(PledgeId),
    /// All pledges to one bank.
    Pledgee(BankId),
    /// A day's trades that were accepted together, starting at this sequence number.
    PlacesTaken(Date, u64),
    /// A day's trades whose delivery was attempted together, starting at this sequence number.
    PlacesTried(Date, u64),
    /// The events that concern single trades of one account, such as amendments and retries.
    TradesOf(AccountId),
    /// One trade.
    Trade(Date, TradeNumber),
    /// One carbon inclusion platform.
    Platform(PlatformId),
    /// One repo.
    Repo(RepoId),
}

impl Event {
    /// Returns the keys (subjects) under which the event is indexed, without duplicates. Trades are
    /// indexed under their day, not under their parties.
    #[must_use]
    pub fn subjects(&self) -> Vec<Subject> {
        let mut subjects = self.what.subjects();
        if !matches!(self.what, EventKind::Holder(HolderEvent::AccountsLoaded { .. })) {
            for posting in &self.postings {
                match *posting {
                    Posting::Goods { account, instrument, .. } => {
                        subjects.push(Subject::Account(account));
                        subjects.push(Subject::Instrument(instrument));
                    }
                    Posting::GoodsControl { instrument, .. } => {
                        subjects.push(Subject::Instrument(instrument));
                    }
                    Posting::Cash { account, bank, .. } => {
                        subjects.push(Subject::Account(account));
                        subjects.push(Subject::Bank(bank));
                    }
                    Posting::CashControl { bank, .. } => subjects.push(Subject::Bank(bank)),
                }
            }
        }
        if let EventKind::Settlement(SettlementEvent::DayClosed { closes, .. }) = &self.what {
            subjects.extend(closes.iter().map(|(instrument, _)| Subject::Instrument(*instrument)));
        }
        subjects.sort_unstable();
        subjects.dedup();
        subjects
    }
}
