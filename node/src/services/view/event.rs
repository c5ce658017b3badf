//! A firm's or a bank's view of an event.
//!
//! The journal's index decides which events concern a reader. This file decides which of their
//! content and postings the reader sees. A new kind of event has no content for firms and banks
//! until it has a row in its topic's `readers!`. A new field of an event does not compile until its
//! row names it.

use registry_ledger::journal::{
    CashEvent, ControlsEvent, Event, EventKind, FreezeEvent, Posting, RepoEvent, SettlementEvent,
};
use registry_ledger::{AccountId, BankId, PledgeRef};
use registry_proto::registry as proto;
use registry_proto::registry::event::What;

use super::Audience;
use crate::services::encode::events;
use crate::services::encode::wire_field::OnWire as _;

/// Returns an event without its canonical bytes, which would reveal the other parties' postings.
pub(in crate::services) fn event(audience: Audience, event: &Event) -> proto::Event {
    let header = without_postings(audience, event);
    let what = header.what.or_else(|| repo_leg(audience.bank()?, event));
    proto::Event { what, postings: postings(audience, &event.postings), ..header }
}

/// Returns an event about a pledge to this bank. A bank reads its postings with its money's events.
pub(in crate::services) fn for_lender(bank: BankId, event: &Event) -> proto::Event {
    without_postings(Audience::Bank(bank), event)
}

/// Returns an event in the history of a pledge to this bank. An assignee reads the pledge's own
/// earlier events as the firm does.
pub(in crate::services) fn in_history(bank: BankId, event: &Event) -> proto::Event {
    match event.what {
        EventKind::Pledge(_) => header(event, Some(events::what(&event.what))),
        _ => for_lender(bank, event),
    }
}

/// Returns an event that the exchange may read, because it is about the outcome of its trades.
pub(in crate::services) fn for_exchange(event: &Event) -> Option<proto::Event> {
    use SettlementEvent as Day;
    let what = match event.what {
        EventKind::Settlement(
            Day::DayOpened { .. }
            | Day::TradeAmended { .. }
            | Day::TradesSettled { .. }
            | Day::TradesDelivered { .. }
            | Day::HeldTradesTried { .. }
            | Day::DaySuspended { .. }
            | Day::DayResumed { .. }
            | Day::DayFinal { .. },
        )
        | EventKind::Controls(
            ControlsEvent::TradeReversed { .. } | ControlsEvent::TradeCorrected { .. },
        ) => events::what(&event.what),
        // The buyer's whole debt is private.
        EventKind::Cash(CashEvent::ReserveUsed { date, trade, .. }) => {
            let (date, trade_number) = (date.to_string(), trade.0);
            What::ReserveUsed(proto::ReserveUsed { date, trade_number, ..Default::default() })
        }
        _ => return None,
    };
    Some(header(event, Some(what)))
}

fn without_postings(audience: Audience, event: &Event) -> proto::Event {
    header(event, content(audience, &event.what))
}

fn header(event: &Event, what: Option<What>) -> proto::Event {
    proto::Event {
        event: event.ordinal,
        log_index: event.log_index,
        ledger_time_ms: event.ledger_time.0,
        // The actor of an event whose content is private could be the other party.
        actor: if what.is_some() { event.actor.clone() } else { String::new() },
        what,
        ..Default::default()
    }
}

/// Returns the postings of a firm's own account, or the cash postings at a bank.
pub(in crate::services) fn postings(audience: Audience, all: &[Posting]) -> Vec<proto::Posting> {
    let is_shown = |posting: &&Posting| match (audience, **posting) {
        (Audience::Registry, _) => true,
        (Audience::Firm(own), Posting::Goods { account, .. } | Posting::Cash { account, .. }) => {
            account == own
        }
        (Audience::Bank(own), Posting::Cash { bank, .. } | Posting::CashControl { bank, .. }) => {
            bank == own
        }
        _ => false,
    };
    all.iter().filter(is_shown).map(events::posting).collect()
}

/// Returns the content of an event, or `None` if the audience may not read it.
pub(in crate::services) fn content(audience: Audience, what: &EventKind) -> Option<What> {
    match (audience, what) {
        _ if audience == Audience::Registry || may_read(audience, what) => Some(events::what(what)),
        (Audience::Bank(bank), EventKind::Freeze(freeze)) => freeze_for_bank(bank, freeze),
        // The trades name the other party.
        (_, EventKind::Controls(ControlsEvent::TradeCorrected { date, trade, document, .. })) => {
            let (date, trade, document) = (*date, *trade, document.clone());
            let shown =
                ControlsEvent::TradeCorrected { date, trade, before: None, after: None, document };
            Some(events::what(&shown.into()))
        }
        _ => None,
    }
}

/// Shows a freeze to a bank that holds the money or the collateral, with only the pledges to that
/// bank.
fn freeze_for_bank(bank: BankId, event: &FreezeEvent) -> Option<What> {
    let own = |stayed: &[PledgeRef]| -> Vec<PledgeRef> {
        stayed.iter().filter(|pledge| pledge.pledgee == bank).copied().collect()
    };
    let shown = match event.clone() {
        FreezeEvent::Frozen { freeze, target, account, court, document, stayed } => {
            FreezeEvent::Frozen { freeze, target, account, court, document, stayed: own(&stayed) }
        }
        FreezeEvent::FreezeLifted { freeze, account, document, stayed } => {
            FreezeEvent::FreezeLifted { freeze, account, document, stayed: own(&stayed) }
        }
        FreezeEvent::FreezeExpired { freeze, account, stayed } => {
            FreezeEvent::FreezeExpired { freeze, account, stayed: own(&stayed) }
        }
        _ => return None,
    };
    Some(shown.on_wire())
}

/// Shows a leg of a repo to a bank, with only the parties that paid or were paid at that bank.
fn repo_leg(bank: BankId, event: &Event) -> Option<What> {
    let customer = |party: AccountId| {
        let is_own = |posting: &Posting| match *posting {
            Posting::Cash { account, bank: at, .. } => (account, at) == (party, bank),
            _ => false,
        };
        if event.postings.iter().any(is_own) { party } else { AccountId(0) }
    };
    let shown = match event.what {
        EventKind::Repo(RepoEvent::RepoOpened { repo, seller, buyer }) => {
            RepoEvent::RepoOpened { repo, seller: customer(seller), buyer: customer(buyer) }
        }
        EventKind::Repo(RepoEvent::RepoReturned { repo, seller, buyer }) => {
            RepoEvent::RepoReturned { repo, seller: customer(seller), buyer: customer(buyer) }
        }
        _ => return None,
    };
    Some(shown.on_wire())
}

/// The events of a topic that firms and banks may read in full.
pub(in crate::services) trait Readable {
    fn may_read(&self, reader: Audience) -> bool;
}

/// Implements [`Readable`] from rows of the form `condition => Event { every field }…;`. An event
/// without a row is private.
macro_rules! readers {
    ($events:ident for $reader:ident; $($condition:expr => $($name:ident {$($field:ident)*})+;)+) => {
        impl $crate::services::view::event::Readable for registry_ledger::journal::$events {
            #[allow(unused_variables, reason = "a row names every field that it discloses")]
            #[allow(unreachable_patterns, reason = "a topic need not have a private event")]
            fn may_read(&self, $reader: $crate::services::view::Audience) -> bool {
                match self {
                    $($(Self::$name { $($field),* } => $condition,)+)+
                    _ => false,
                }
            }
        }
    };
}

pub(in crate::services) use readers;

impl Audience {
    pub(in crate::services) fn is_firm(self) -> bool {
        matches!(self, Self::Firm(_))
    }

    pub(in crate::services) fn holds(self, account: &AccountId) -> bool {
        self == Self::Firm(*account)
    }

    pub(in crate::services) fn is_bank(self, bank: &BankId) -> bool {
        self == Self::Bank(*bank)
    }

    pub(in crate::services) fn is_party(self, pledge: &PledgeRef) -> bool {
        self.holds(&pledge.pledgor) || self.is_bank(&pledge.pledgee)
    }
}

/// Returns whether a firm or a bank may read all fields of an event that concerns it.
fn may_read(reader: Audience, what: &EventKind) -> bool {
    match what {
        EventKind::Cash(event) => event.may_read(reader),
        EventKind::Compliance(event) => event.may_read(reader),
        EventKind::Controls(event) => event.may_read(reader),
        EventKind::Emissions(event) => event.may_read(reader),
        EventKind::Freeze(event) => event.may_read(reader),
        EventKind::Holder(event) => event.may_read(reader),
        EventKind::Inclusive(event) => event.may_read(reader),
        EventKind::Instrument(event) => event.may_read(reader),
        EventKind::Lock(event) => event.may_read(reader),
        EventKind::Pledge(event) => event.may_read(reader),
        EventKind::PreTrade(event) => event.may_read(reader),
        EventKind::Proof(event) => event.may_read(reader),
        EventKind::Repo(event) => event.may_read(reader),
        EventKind::Roster(event) => event.may_read(reader),
        EventKind::Settlement(event) => event.may_read(reader),
        EventKind::Cluster(_) | EventKind::Parameters(_) | EventKind::Query(_) => false,
    }
}
