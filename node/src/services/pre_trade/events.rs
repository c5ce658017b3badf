//! Converts the events of the topic `pre_trade` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    PreTradeEvent;

    AllowancesReserved {
        date: date, account_id: account, instrument: instrument, quantity_tco2e: quantity
    };
    MoneyReserved { date: date, account_id: account, bank_id: bank, amount_yuan: amount };
    ReservedAllowancesReleased {
        date: date, account_id: account, instrument: instrument, quantity_tco2e: quantity
    };
    ReservedMoneyReleased { date: date, account_id: account, bank_id: bank, amount_yuan: amount };
    ReservationsEnded { date: date, expired: expired, account_ids: accounts };
    OrderNamed { account_id: account, order_id: order };
    ProceedsExpected { date: date, account_id: account, bank_id: bank, amount_yuan: amount };
}

readers! {
    PreTradeEvent for reader;

    reader.holds(account) =>
        AllowancesReserved { date account instrument quantity } OrderNamed { account order }
        ReservedAllowancesReleased { date account instrument quantity }
        MoneyReserved { date account bank amount }
        ReservedMoneyReleased { date account bank amount }
        ProceedsExpected { date account bank amount };
}
