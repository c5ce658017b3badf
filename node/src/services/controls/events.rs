//! Converts the events of the topic `controls` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    ControlsEvent;

    Reversed { reversed_event: event, document: document };
    PersonRegistered { person: person, identities: identities, document: document };
    BankSecondPersonSet { bank_id: bank, is_required: required, document: document };
    TimeSetBack { from_time_ms: from, document: document };
    TradeReversed { date: date, trade_number: trade, document: document };
    TradeCorrected {
        date: date, trade_number: trade, before: before, after: after, document: document
    };
    Proposed { proposal_id: proposal, content_sha256: content_sha256, expires_at_ms: expires_at };
    Approved { proposal_id: proposal, maker: maker };
    Declined { proposal_id: proposal, reason: reason };
    ProposalWithdrawn { proposal_id: proposal };
    ProposalExpired { proposal_id: proposal };
}

readers! {
    ControlsEvent for reader;

    true => Reversed { event document } TradeReversed { date trade document };
    reader.is_bank(bank) => BankSecondPersonSet { bank required document };
}
