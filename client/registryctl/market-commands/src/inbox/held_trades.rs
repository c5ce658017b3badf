//! Trades whose delivery is held.

use anyhow::Result;
use registry_client::amount::{format_fen, parse_fen, parse_signed_fen};
use registry_client::proto::{
    Account, AccountTrade, Day, GetOverviewReply, ListTradesRequest, Trade, TradeRecord,
    TradeStatus,
};
use registry_presentation::sentence;
use registry_presentation::words::{grouped, moment};

use super::action::Action;
use super::item::{Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader, Role};
use crate::settlement::day::short::Holders;

const KIND: &str = "held_trade";
/// The maximum number of trades that a suggested command names, and whose accounts are read.
const MAX_SUGGESTED_TRADES: u64 = 100;

/// Returns the items for all held trades of a day, for officers, the exchange and auditors.
pub(super) async fn of_day(reader: &Reader, day: &Day) -> Result<Vec<Item>> {
    let (date, due) = (&day.date, day.topup_deadline_ms);
    let action = |verb| Action::new(&["day", verb]).flag("date", date);
    let (is_officer, mut actions) = (reader.role == Role::Registry, vec![action("held")]);
    let mut is_topped_up = false;
    if is_officer {
        let mut numbers = None;
        if day.held_count <= MAX_SUGGESTED_TRADES {
            let held = read_held(reader, date).await?;
            let holders = Holders::read(&reader.reads, reader.consistency, &held).await?;
            is_topped_up = holders.have_topped_up(&held);
            let trades = held.into_iter().filter_map(|record| record.trade);
            numbers = Some(Vec::from_iter(trades.map(|it| it.trade_number.to_string())).join(","));
        }
        let on_trades = |verb| match &numbers {
            Some(numbers) => action(verb).flag("trades", numbers),
            None => action(verb),
        };
        actions.push(on_trades("retry-held"));
        actions.extend((due <= reader.now_ms && !is_topped_up).then(|| on_trades("fail-held")));
    }
    let (held, trades, time) = (grouped(day.held_count), grouped(day.trade_count), moment(due));
    let item = |what| Item::new(List::by_turn(is_officer), "held_trades", what);
    let item = match is_topped_up {
        // The subject differs, so that the officers get a second notice.
        true => item(sentence!(
            "settlement day {date} has held trades ({held} of {trades}), but no account is short \
             any more, so retry the trades now"
        ))
        .about(format!("{date}/topped-up")),
        false => item(sentence!(
            "settlement day {date} has held trades ({held} of {trades}), which the registry must \
             retry after a top-up or fail after {time}"
        )),
    };
    let deadline = sentence!("the time to top up for the held trades of {date} ends at {time}");
    Ok(vec![
        item.due(due).with_actions(actions),
        Item::new(List::Deadlines, "topup_deadline", deadline)
            .due(due)
            .with_actions([action("held")]),
    ])
}

async fn read_held(reader: &Reader, date: &str) -> Result<Vec<TradeRecord>> {
    let held = Entries::read(|after_sequence| async move {
        let request = ListTradesRequest {
            date: date.to_owned(),
            status: TradeStatus::Held.into(),
            after_sequence,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
        };
        let page = reader.reads.list_trades(request).await?;
        Ok((page.trades, page.next_after_sequence, page.stamp))
    });
    Ok(held.await?.entries)
}

/// A firm's account and its held trades.
struct HeldFirm<'a> {
    account: &'a Account,
    trades: Vec<&'a Trade>,
    deadline_ms: Option<i64>,
}

/// Returns an item for each of a firm's held trades. It is the firm's turn if the firm is short.
pub(super) fn of_firm(overview: &GetOverviewReply) -> Vec<Item> {
    let Some(account) = &overview.account else { return Vec::new() };
    let trades = overview.held_trades.iter().filter_map(|it| it.record.as_ref()?.trade.as_ref());
    let deadline_ms = Some(overview.topup_deadline_ms).filter(|ms| *ms > 0);
    let firm = HeldFirm { account, trades: trades.collect(), deadline_ms };
    overview.held_trades.iter().filter_map(|held| firm.item(held)).collect()
}

fn amount_fen(trade: &Trade) -> i64 {
    parse_fen(&trade.price_yuan).unwrap_or_default().saturating_mul(trade.quantity_tco2e)
}

impl HeldFirm<'_> {
    fn item(&self, AccountTrade { date, record }: &AccountTrade) -> Option<Item> {
        let (reason, trade) = (record.as_ref()?.reason.as_str(), record.as_ref()?.trade.as_ref()?);
        let (own, number, instrument) =
            (self.account.account_id, trade.trade_number, &trade.instrument);
        let (tonnes, yuan) =
            (grouped(trade.quantity_tco2e), grouped(format_fen(amount_fen(trade))));
        let held = |cause: &str| {
            let held = sentence!(
                "your trade {number} of {date}, {tonnes} t of {instrument} for {yuan} yuan, is held \
                 because {cause}"
            );
            let Some(time) = self.deadline_ms.map(moment) else { return held };
            sentence!("{held}; the time to top up ends at {time}")
        };
        let waiting = |cause| Item::new(List::Waiting, KIND, held(cause));
        let topped_up = || waiting("the registry has not tried it again since your top-up");
        let item = match reason {
            "CASH_SHORT" if trade.buyer_account == own => {
                let held = held("you must deposit more money at your settlement bank");
                self.deposit(trade.buyer_bank, held).unwrap_or_else(topped_up)
            }
            "GOODS_SHORT" | "PLEDGED" if trade.seller_account == own => {
                let held = held("you must move more allowances to your trading position");
                self.transfer(instrument, &held).unwrap_or_else(topped_up)
            }
            _ => waiting("the other party cannot settle it yet, or a court has frozen your assets"),
        };
        Some(item.about(format!("{date}/{number}")).due(self.deadline_ms))
    }

    /// Asks for the money that all held purchases through a bank still need, if they need any.
    fn deposit(&self, bank: u32, held: String) -> Option<Item> {
        let own = self.account.account_id;
        let bought =
            self.trades.iter().filter(|it| (it.buyer_account, it.buyer_bank) == (own, bank));
        let needed = bought.map(|trade| amount_fen(trade)).fold(0, i64::saturating_add);
        let cash = self.account.cash.iter().find(|cash| cash.bank_id == bank);
        let available = cash.and_then(|cash| parse_signed_fen(&cash.available_yuan).ok());
        let missing = Some(needed.saturating_sub(available.unwrap_or(0))).filter(|fen| *fen > 0)?;
        let yuan = grouped(format_fen(missing));
        Some(Item::of_firm_and_bank(List::ForMe, KIND, (own, bank), move |_, bank| {
            sentence!("{held}; your held trades together need at least {yuan} yuan more at {bank}")
        }))
    }

    /// Asks for the allowances that all held sales of an instrument still need, if they need any.
    fn transfer(&self, instrument: &str, held: &str) -> Option<Item> {
        let own = self.account.account_id;
        let sold =
            self.trades.iter().filter(|it| it.seller_account == own && it.instrument == instrument);
        let needed = sold.map(|trade| trade.quantity_tco2e).fold(0, i64::saturating_add);
        let holding = self.account.holdings.iter().find(|it| it.instrument == instrument);
        let missing = needed.saturating_sub(holding.map_or(0, |it| it.trading_tco2e));
        let tonnes = grouped(Some(missing).filter(|tonnes| *tonnes > 0)?);
        let what =
            sentence!("{held}; your held trades together need at least {tonnes} t more there");
        let top_up = Action::new(&["account", "move"]).flag("account", own);
        let top_up = top_up.flag("instrument", instrument).flag("from", "registered");
        Some(Item::new(List::ForMe, KIND, what).with_actions([top_up]))
    }
}
