//! The effects of proposals about a settlement day and its trades.

use registry_client::proto::event::What;
use registry_client::proto::{
    Day, DayState, GetDayRequest, GetTradeHistoryRequest, ListEventsRequest, ListTradesRequest,
    ReserveUse, Trade, TradeCorrection, TradeReversal, TradeStatus,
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
        let booked = booked_trade(&self.reads, &order.date, order.trade_number).await?;
        let trade = match booked {
            Some(trade) => trade,
            None => trade(&self.reads, &order.date, order.trade_number).await?,
        };
        let buyer = named(&self.account(trade.buyer_account).await?);
        let seller = named(&self.account(trade.seller_account).await?);
        let (quantity, instrument, price) =
            (trade.quantity_tco2e, trade.instrument, trade.price_yuan);
        let mut effects = vec![sentence!(
            "{buyer} returns {quantity} t of {instrument} to {seller}, and is refunded {price} yuan \
             a tonne; any loan for this trade is repaid first"
        )];
        if let Some(pledge) = sold_pledge(&self.reads, &order.date, order.trade_number).await? {
            effects.push(sentence!(
                "the trade sold collateral of pledge {pledge}, so the lender returns its share, the \
                 pledge and its debt are restored, and any pending change of its terms ends"
            ));
        }
        Ok(effects)
    }

    pub(super) async fn trade_correction(&self, order: &TradeCorrection) -> Effects {
        let after = order.trade.clone().unwrap_or_default();
        let before = match booked_trade(&self.reads, &order.date, after.trade_number).await? {
            Some(trade) => sentence!("until now: {}", self.purchase(trade).await?),
            None => sentence!("no trade with this number is booked, so the trade is added"),
        };
        Ok(vec![before, sentence!("after the correction: {}", self.purchase(after).await?)])
    }

    async fn purchase(&self, trade: Trade) -> Result<String, ClientError> {
        let buyer = named(&self.account(trade.buyer_account).await?);
        let seller = named(&self.account(trade.seller_account).await?);
        let (quantity, instrument, price) =
            (trade.quantity_tco2e, trade.instrument, trade.price_yuan);
        Ok(sentence!(
            "{buyer} buys {quantity} t of {instrument} from {seller} at {price} yuan a tonne"
        ))
    }
}

fn state_name(state: DayState) -> String {
    let name = state.as_str_name();
    language::in_result(name).map_or_else(|| word(name, "DAY_STATE_"), str::to_owned)
}

/// Returns the pledge whose collateral a trade sold. That sale is the event before the trade's own.
async fn sold_pledge(
    reads: &ReadClient,
    date: &str,
    trade_number: u64,
) -> Result<Option<u64>, ClientError> {
    let request =
        GetTradeHistoryRequest { date: date.to_owned(), trade_number, ..Default::default() };
    let steps = match reads.get_trade_history(request).await {
        // A trade that a correction added has no history.
        Err(error) if error.is_rejected_with("UNKNOWN_TRADE") => return Ok(None),
        history => history?.steps,
    };
    let after_event = steps.first().map_or(0, |step| step.event.saturating_sub(2));
    let request = ListEventsRequest { after_event, page_size: 1, ..Default::default() };
    Ok(match reads.list_events(request).await?.events.pop().and_then(|event| event.what) {
        Some(What::PledgedSold(sale)) => sale.pledge.map(|it| it.pledge_id),
        _ => None,
    })
}

/// Returns the trade that is settled under a number, after all corrections and reversals.
async fn booked_trade(
    reads: &ReadClient,
    date: &str,
    trade_number: u64,
) -> Result<Option<Trade>, ClientError> {
    let request = ListTradesRequest { date: date.to_owned(), page_size: 1, ..Default::default() };
    let mut corrections = reads.list_trades(request).await?.corrections.into_iter();
    let is_it = |it: &Option<Trade>| it.as_ref().is_some_and(|it| it.trade_number == trade_number);
    if let Some(corrected) = corrections.find(|it| is_it(&it.trade)) {
        return Ok(corrected.trade.filter(|_| !corrected.is_reversed));
    }
    let request =
        GetTradeHistoryRequest { date: date.to_owned(), trade_number, ..Default::default() };
    let mut history = match reads.get_trade_history(request).await {
        Err(error) if error.is_rejected_with("UNKNOWN_TRADE") => return Ok(None),
        other => other?,
    };
    let last = history.steps.pop().and_then(|step| step.record).filter(|it| it.reversal_event == 0);
    let settled = [TradeStatus::Delivered, TradeStatus::ReserveCovered];
    Ok(last.filter(|it| settled.contains(&it.status())).and_then(|it| it.trade))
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
