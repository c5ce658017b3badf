//! Converts journal events to proto messages.

use bytes::Bytes;
use registry_ledger::Message;
use registry_ledger::amount::format_yuan;
use registry_ledger::journal::{
    CashControl, CashPosition, ClusterEvent, Event, EventKind, GoodsControl, Position, Posting,
};
use registry_proto::registry as proto;
use registry_proto::registry::event::What;
use registry_proto::registry::posting::Line;

use crate::services::encode::wire_field::OnWire as _;
use crate::services::rpc::status::message_parts;

/// Encodes a complete event, for callers that may see all of it.
pub(in crate::services) fn event(event: &Event, canonical: Vec<u8>) -> proto::Event {
    proto::Event {
        event: event.ordinal,
        log_index: event.log_index,
        ledger_time_ms: event.ledger_time.0,
        actor: event.actor.clone(),
        postings: event.postings.iter().map(posting).collect(),
        canonical: Bytes::from(canonical),
        note_parts: note(&event.what).as_ref().map(message_parts).unwrap_or_default(),
        what: Some(what(&event.what)),
    }
}

fn note(what: &EventKind) -> Option<Message> {
    let EventKind::Cluster(ClusterEvent::ClusterChanged { change, note, .. }) = what else {
        return None;
    };
    change.decode_note(note)
}

/// Maps a topic's events to their proto messages, in rows of the form
/// `Event { proto_field: ledger_field }`. The block `+ { … }` has the events that are converted by
/// hand.
///
/// A new event needs no display code, because clients take the field names from the protos.
macro_rules! events {
    (
        $events:ident;
        $($name:ident {$($wire:ident: $own:ident),*};)+
        $(+ {$($by_hand:pat => $shown:expr;)+})?
    ) => {
        const _: () = {
            use registry_ledger::journal::$events;
            use registry_proto::registry::{self as proto, event::What};
            use $crate::services::encode::wire_field::OnWire;

            impl OnWire<What> for $events {
                fn on_wire(&self) -> What {
                    match self {
                        $(Self::$name { $($own,)* } => {
                            What::$name(proto::$name { $($wire: $own.on_wire(),)* })
                        })+
                        $($($by_hand => $shown,)+)?
                    }
                }
            }
        };
    };
}

pub(in crate::services) use events;

pub(in crate::services) fn what(what: &EventKind) -> What {
    match what {
        EventKind::Holder(event) => event.on_wire(),
        EventKind::Cash(event) => event.on_wire(),
        EventKind::Instrument(event) => event.on_wire(),
        EventKind::Parameters(event) => event.on_wire(),
        EventKind::Settlement(event) => event.on_wire(),
        EventKind::Query(event) => event.on_wire(),
        EventKind::Cluster(event) => event.on_wire(),
        EventKind::Controls(event) => event.on_wire(),
        EventKind::Pledge(event) => event.on_wire(),
        EventKind::Freeze(event) => event.on_wire(),
        EventKind::Compliance(event) => event.on_wire(),
        EventKind::Inclusive(event) => event.on_wire(),
        EventKind::Repo(event) => event.on_wire(),
        EventKind::Lock(event) => event.on_wire(),
        EventKind::Roster(event) => event.on_wire(),
        EventKind::Proof(event) => event.on_wire(),
        EventKind::PreTrade(event) => event.on_wire(),
        EventKind::Emissions(event) => event.on_wire(),
    }
}

pub(in crate::services) fn posting(posting: &Posting) -> proto::Posting {
    let line = match *posting {
        Posting::Goods { account, instrument, position, quantity } => {
            Line::Goods(proto::GoodsPosting {
                account_id: account.0.into(),
                instrument: instrument.to_string(),
                position: position_part(position).into(),
                quantity_tco2e: quantity.0,
            })
        }
        Posting::GoodsControl { instrument, control, quantity } => {
            Line::GoodsPot(proto::GoodsPotPosting {
                instrument: instrument.to_string(),
                pot: match control {
                    GoodsControl::Issued => proto::GoodsPot::Issued,
                    GoodsControl::Surrendered => proto::GoodsPot::Surrendered,
                    GoodsControl::Cancelled => proto::GoodsPot::Cancelled,
                    GoodsControl::CarriedOut => proto::GoodsPot::CarriedOut,
                    GoodsControl::Recalled => proto::GoodsPot::Recalled,
                }
                .into(),
                quantity_tco2e: quantity.0,
            })
        }
        Posting::Cash { account, bank, position, amount } => Line::Cash(proto::CashPosting {
            account_id: account.0.into(),
            bank_id: bank.0.into(),
            part: match position {
                CashPosition::Available => proto::CashPart::Available,
                CashPosition::PendingOut => proto::CashPart::PendingOut,
            }
            .into(),
            amount_yuan: format_yuan(amount),
        }),
        Posting::CashControl { bank, control, amount } => Line::CashPot(proto::CashPotPosting {
            bank_id: bank.0.into(),
            pot: match control {
                CashControl::Deposited => proto::CashPot::Deposited,
                CashControl::Interbank => proto::CashPot::Interbank,
                CashControl::Fees => proto::CashPot::Fees,
                CashControl::Reserve => proto::CashPot::Reserve,
                CashControl::Suspense => proto::CashPot::Suspense,
                CashControl::Withdrawn => proto::CashPot::Withdrawn,
                CashControl::Proceeds => proto::CashPot::Proceeds,
            }
            .into(),
            amount_yuan: format_yuan(amount),
        }),
    };
    proto::Posting { line: Some(line) }
}

fn position_part(position: Position) -> proto::PositionPart {
    match position {
        Position::Registered => proto::PositionPart::Registered,
        Position::Trading => proto::PositionPart::Trading,
        Position::PendingIn => proto::PositionPart::PendingIn,
        Position::Pledged => proto::PositionPart::Pledged,
        Position::Frozen => proto::PositionPart::Frozen,
        Position::PendingOut => proto::PositionPart::PendingOut,
    }
}
