//! Finds the accounts whose pre-trade figures an event may have changed.
//!
//! The opening of a day and a change of the fee rate affect every account. They are not handled
//! here, because the feed then starts a new snapshot.

use super::PreTradeEvent;
use crate::base::types::{AccountId, Date, TradeNumber, TradeStatus};
use crate::journal::{CashPosition, Event, EventKind, Position, Posting};
use crate::ledger::Ledger;
use crate::topics::cash::CashEvent;
use crate::topics::freeze::{FreezeEvent, FreezeTarget};
use crate::topics::holder::{HolderEvent, Restricted};
use crate::topics::settlement::SettlementEvent;

/// The trades that an event settled. Events do not name the parties of trades.
pub(super) enum SettledTrades<'a> {
    /// The `count` trades from the sequence number `first`, except for the trades in `held`.
    Range {
        date: Date,
        first: u64,
        count: u32,
        held: &'a [(u64, TradeStatus)],
    },
    Numbers(Date, Vec<TradeNumber>),
}

impl<'a> SettledTrades<'a> {
    #[expect(clippy::wildcard_enum_match_arm, reason = "only these events settle trades")]
    pub(super) fn of(event: &'a Event) -> Option<Self> {
        Some(match event.what {
            EventKind::Settlement(SettlementEvent::TradesSettled {
                date,
                first_sequence: first,
                count,
                ..
            }) => Self::Range { date, first, count, held: &[] },
            EventKind::Settlement(SettlementEvent::TradesDelivered {
                date,
                first_sequence: first,
                count,
                ref held,
            }) => Self::Range { date, first, count, held },
            EventKind::Settlement(SettlementEvent::HeldTradesTried { date, ref results }) => {
                let settled = results.iter().filter(|(_, status)| status.is_settled());
                Self::Numbers(date, settled.map(|(number, _)| *number).collect())
            }
            EventKind::Cash(CashEvent::ReserveUsed { date, trade, .. }) => {
                Self::Numbers(date, vec![trade])
            }
            _ => return None,
        })
    }

    /// Returns the buyers and the sellers. The result is empty if a later day has opened, because
    /// the trades may then be on disk, and the feed starts a new snapshot anyway.
    pub(super) fn parties(&self, ledger: &Ledger) -> Vec<AccountId> {
        let (Self::Range { date, .. } | Self::Numbers(date, _)) = self;
        let latest = ledger.all_days().values().next_back().filter(|day| day.date == *date);
        let Some(day) = latest.map(|day| day.whole()) else { return Vec::new() };
        let places: Vec<u32> = match self {
            Self::Range { first, count, held, .. } => (*first
                ..first.saturating_add((*count).into()))
                .filter(|sequence| held.binary_search_by_key(sequence, |(of, _)| *of).is_err())
                .filter_map(|sequence| u32::try_from(sequence.checked_sub(1)?).ok())
                .collect(),
            Self::Numbers(_, numbers) => {
                numbers.iter().filter_map(|it| day.place_of(*it)).collect()
            }
        };
        let slots = places.into_iter().filter_map(|place| day.slot(place));
        let settled = slots.filter(|slot| slot.status.is_settled());
        settled.flat_map(|slot| [slot.trade.buyer, slot.trade.seller]).collect()
    }
}

/// Returns the affected accounts that the event itself names. An account can appear several times.
#[expect(clippy::wildcard_enum_match_arm, reason = "other events act only through postings")]
pub(super) fn named_accounts(event: &Event) -> Vec<AccountId> {
    let mut accounts = match event.what {
        EventKind::Holder(HolderEvent::AccountOpened { account, .. })
        | EventKind::Holder(HolderEvent::AccountClosed { account, .. })
        | EventKind::Holder(HolderEvent::AccountRestricted {
            account,
            scope: Restricted::Trading | Restricted::All,
            ..
        })
        | EventKind::Holder(HolderEvent::RestrictionLifted { account, .. })
        | EventKind::Freeze(FreezeEvent::Frozen {
            account,
            target: FreezeTarget::Account { .. },
            ..
        })
        | EventKind::Freeze(FreezeEvent::FreezeLifted { account, .. })
        | EventKind::Freeze(FreezeEvent::FreezeExpired { account, .. })
        | EventKind::PreTrade(PreTradeEvent::AllowancesReserved { account, .. })
        | EventKind::PreTrade(PreTradeEvent::ProceedsExpected { account, .. })
        | EventKind::PreTrade(PreTradeEvent::MoneyReserved { account, .. })
        | EventKind::PreTrade(PreTradeEvent::ReservedAllowancesReleased { account, .. })
        | EventKind::PreTrade(PreTradeEvent::ReservedMoneyReleased { account, .. }) => {
            vec![account]
        }
        EventKind::PreTrade(PreTradeEvent::ReservationsEnded { ref accounts, .. }) => {
            accounts.clone()
        }
        EventKind::Holder(HolderEvent::AccountsLoaded { first, count, .. }) => {
            (first.0..first.0.saturating_add(count)).map(AccountId).collect()
        }
        _ => Vec::new(),
    };
    accounts.extend(event.postings.iter().filter_map(|posting| match *posting {
        Posting::Goods { account, position: Position::Trading, .. }
        | Posting::Cash { account, position: CashPosition::Available, .. } => Some(account),
        _ => None,
    }));
    accounts
}
