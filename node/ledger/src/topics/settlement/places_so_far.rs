//! The index of a day's trades by account, before the day is cleared.
//!
//! Each query first adds the trades that have arrived since the previous query. Accepting a trade
//! therefore costs nothing here, and repeated queries are cheap.

use std::sync::{Mutex, PoisonError};

use crate::base::collections::segmented::Segmented;
use crate::base::types::AccountId;
use crate::topics::settlement::day::Slot;

/// The indexes of a day's trades by account. It must be rebuilt when an amendment changes a trade's
/// buyer or seller.
#[derive(Debug, Default)]
pub(crate) struct LazyTradesByAccount(Mutex<Chains>);

/// One linked list per account, which leads from each of its trades to its previous trade. A link
/// is a trade's index plus one, and 0 ends a list.
#[derive(Debug, Default)]
struct Chains {
    /// Each account's last trade, by account number.
    last: Vec<u32>,
    /// For each trade, the links to its buyer's previous trade and to its seller's previous trade.
    before: Vec<[u32; 2]>,
}

impl Clone for LazyTradesByAccount {
    /// Returns an empty index, which the next query rebuilds.
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl LazyTradesByAccount {
    /// Adds up to `limit` new trades to the index, and returns whether it is now complete.
    pub(crate) fn extend(&self, slots: &Segmented<Slot>, limit: usize) -> bool {
        let mut chains = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        chains.extend(slots, limit);
        chains.before.len() >= slots.len()
    }

    /// Returns the indexes of the trades in which an account is buyer or seller, in order of
    /// acceptance and including voided trades.
    pub(crate) fn of(&self, account: AccountId, slots: &Segmented<Slot>) -> Vec<u32> {
        let mut chains = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        chains.extend(slots, usize::MAX);
        let mut places = Vec::new();
        let mut next = chains.last_of(account);
        while let Some(place) = next.checked_sub(1) {
            places.push(place);
            let at = usize::try_from(place).unwrap_or(usize::MAX);
            let buys = slots.get(at).is_some_and(|slot| slot.trade.buyer == account);
            let [of_buyer, of_seller] = chains.before.get(at).copied().unwrap_or_default();
            next = if buys { of_buyer } else { of_seller };
        }
        places.reverse();
        places
    }
}

impl Chains {
    fn extend(&mut self, slots: &Segmented<Slot>, limit: usize) {
        let first = self.before.len();
        for slot in slots.range(first..first.saturating_add(limit)) {
            self.add(slot.trade.buyer, slot.trade.seller);
        }
    }

    fn last_of(&self, account: AccountId) -> u32 {
        let account = usize::try_from(account.0).unwrap_or(usize::MAX);
        self.last.get(account).copied().unwrap_or_default()
    }

    fn add(&mut self, buyer: AccountId, seller: AccountId) {
        self.before.push([self.last_of(buyer), self.last_of(seller)]);
        let trade = u32::try_from(self.before.len()).unwrap_or(u32::MAX);
        for account in [buyer, seller] {
            let account = usize::try_from(account.0).unwrap_or(usize::MAX);
            if self.last.len() <= account {
                self.last.resize(account.saturating_add(1), 0);
            }
            if let Some(last) = self.last.get_mut(account) {
                *last = trade;
            }
        }
    }
}
