//! Converts the events of the topic `settlement` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    SettlementEvent;

    DayOpened { date: date, topup_window_ms: topup_window_ms };
    TradesAccepted {
        date: date, chunk_number: chunk, first_sequence: first_sequence, trade_count: count,
        trades_sha256: trades_sha256
    };
    DayClosed {
        date: date, trade_count: trade_count, quantity_tco2e: quantity, amount_yuan: amount,
        trades_sha256: trades_sha256, closes: closes
    };
    DayCleared { date: date, clearing_sha256: clearing_sha256 };
    ClearingConfirmed { date: date };
    ClearingDisputed { date: date, clearing_sha256: clearing_sha256 };
    TradeAmended { date: date, before: before, after: after, reason: reason };
    TradesDelivered { date: date, first_sequence: first_sequence, trade_count: count, held: held };
    HeldTradesTried { date: date, results: results };
    TradesSettled {
        date: date, first_sequence: first_sequence, trade_count: count, trades_sha256: trades_sha256
    };
    StatementsIssued { date: date };
    ObjectionRaised { date: date, account_id: account, text: text };
    ObjectionResolved { date: date, account_id: account, resolution: resolution };
    DayFinal { date: date };
    DaySuspended { date: date };
    DayResumed { date: date };
    ReserveToppedUp { date: date, trade_number: trade };
    TonnesCovered {
        date: date, trade_number: trade, account_id: account, instrument: instrument,
        owed_tco2e: owed
    };
    TonnesReturned { account_id: account, instrument: instrument, owed_tco2e: owed };
    AuctionAnnounced { auction_number: auction, notice: notice };
    PreviousCloseSet { date: date, instrument: instrument, price_yuan: price, document: document };

    + {
        // `parties` is omitted, because a party must not learn which other accounts have trades
        // that are on hold.
        Self::TopupsShortened { date, deadline, document, parties: _ } => {
            let (date, document) = (date.on_wire(), document.clone());
            What::TopupsShortened(proto::TopupsShortened { date, deadline_ms: deadline.0, document })
        };
    }
}

readers! {
    SettlementEvent for reader;

    reader.holds(account) =>
        ObjectionRaised { date account text } ObjectionResolved { date account resolution }
        TonnesCovered { date trade account instrument owed }
        TonnesReturned { account instrument owed };
    reader.holds(&notice.applicant) => AuctionAnnounced { auction notice };
    // The proto message of this event has no field for its parties.
    reader.is_firm() => TopupsShortened { date deadline parties document };
    !reader.is_firm() => ReserveToppedUp { date trade };
}
