//! The effects of proposals about a settlement day and its trades.

use registry_client::proto::{
    Day, DayState, GetDayRequest, GetTradeHistoryRequest, ReserveUse, Trade, TradeReversal,
};
use registry_client::{ClientError, ReadClient};
use registry_command_context::global::Global;
use registry_command_context::proposals::display::Effects;
use registry_presentation::language;
use registry_presentation::sentence;
use registry_presentation::views::word;

use super::{EffectLookup, named};

impl EffectLookup<'_> {
    async fn day(&self, date: &str) -> Result<Day, ClientError> {
        let consistency = self.global.consistency();
        let request = GetDayRequest { date: date.to_owned(), consistency };
        Ok(self.reads.get_day(request).await?.day.unwrap_or_default())
    }

    pub(super) async fn suspension(&self, date: &str) -> Effects {
        let day = self.day(date).await?;
        let state = state_name(day.state());
        let settled = day.delivered_count.saturating_add(day.failed_count);
        let open = day.trade_count.saturating_sub(settled);
        Ok(vec![sentence!(
            "day {date} is suspended in the state {state}, and no later day can be opened until \
             two registry officers resume it; trades waiting for delivery: {open}"
        )])
    }

    pub(super) async fn resumption(&self, date: &str) -> Effects {
        let state = state_name(self.day(date).await?.suspended_from());
        Ok(vec![sentence!("day {date} resumes in its previous state: {state}")])
    }

    pub(super) async fn reserve_use(&self, order: &ReserveUse) -> Effects {
        let trade = trade(&self.reads, &order.date, order.trade_number).await?;
        let buyer = named(&self.account(trade.buyer_account).await?);
        let (bank, quantity, price) = (trade.buyer_bank, trade.quantity_tco2e, trade.price_yuan);
        let instrument = trade.instrument;
        Ok(vec![sentence!(
            "the reserve at bank {bank} pays the money that {buyer} is short of to buy \
             {quantity} t of {instrument} at {price} yuan; the account then owes the reserve \
             that sum"
        )])
    }

    pub(super) async fn trade_reversal(&self, order: &TradeReversal) -> Effects {
        let trade = trade(&self.reads, &order.date, order.trade_number).await?;
        let buyer = named(&self.account(trade.buyer_account).await?);
        let seller = named(&self.account(trade.seller_account).await?);
        let (quantity, instrument, price) =
            (trade.quantity_tco2e, trade.instrument, trade.price_yuan);
        Ok(vec![sentence!(
            "{buyer} returns {quantity} t of {instrument} to {seller}, and is refunded {price} yuan \
             a tonne; any loan for this trade is repaid first"
        )])
    }
}

fn state_name(state: DayState) -> String {
    let name = state.as_str_name();
    language::in_result(name).map_or_else(|| word(name, "DAY_STATE_"), str::to_owned)
}

/// Returns the current version of a trade.
async fn trade(reads: &ReadClient, date: &str, trade_number: u64) -> Result<Trade, ClientError> {
    let request =
        GetTradeHistoryRequest { date: date.to_owned(), trade_number, ..Default::default() };
    let last = reads.get_trade_history(request).await?.steps.pop();
    Ok(last.and_then(|step| step.record?.trade).unwrap_or_default())
}

/// Describes the effect of voiding a trade.
pub(crate) async fn voided(
    global: &Global,
    date: &str,
    number: u64,
) -> anyhow::Result<Vec<String>> {
    let trade = trade(&global.reads()?, date, number).await?;
    let (buyer, seller, instrument) = (trade.buyer_account, trade.seller_account, trade.instrument);
    let (quantity, price) = (trade.quantity_tco2e, trade.price_yuan);
    Ok(vec![sentence!(
        "trade {number} of day {date} is voided: account {buyer} does not get {quantity} t of \
         {instrument} at {price} yuan from account {seller}"
    )])
}
