//! Trades whose delivery is held.

use anyhow::Result;
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::{AccountTrade, Day, ListTradesRequest, TradeStatus};
use registry_presentation::sentence;
use registry_presentation::words::{grouped, moment};

use super::action::Action;
use super::item::{Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader, Role};

/// The maximum number of trades that a suggested command names.
const MAX_SUGGESTED_TRADES: u64 = 100;

/// Returns the items for all held trades of a day, for officers, the exchange and auditors.
pub(super) async fn of_day(reader: &Reader, day: &Day) -> Result<Vec<Item>> {
    let (date, due) = (&day.date, day.topup_deadline_ms);
    let action = |verb| Action::new(&["day", verb]).flag("date", date);
    let (is_officer, mut actions) = (reader.role == Role::Registry, vec![action("held")]);
    if is_officer {
        let numbers = match day.held_count <= MAX_SUGGESTED_TRADES {
            true => Some(numbers(reader, date).await?),
            false => None,
        };
        let on_trades = |verb| match &numbers {
            Some(numbers) => action(verb).flag("trades", numbers),
            None => action(verb),
        };
        actions.push(on_trades("retry-held"));
        actions.extend((due <= reader.now_ms).then(|| on_trades("fail-held")));
    }
    let (held, trades, time) = (grouped(day.held_count), grouped(day.trade_count), moment(due));
    let what = sentence!(
        "settlement day {date} has held trades ({held} of {trades}), which the registry must retry \
         after a top-up or fail after {time}"
    );
    let deadline = sentence!("the time to top up for the held trades of {date} ends at {time}");
    Ok(vec![
        Item::new(List::by_turn(is_officer), "held_trades", what).due(due).with_actions(actions),
        Item::new(List::Deadlines, "topup_deadline", deadline)
            .due(due)
            .with_actions([action("held")]),
    ])
}

/// Returns the numbers of a day's held trades, separated by commas.
async fn numbers(reader: &Reader, date: &str) -> Result<String> {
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
    let trades = held.await?.entries.into_iter().filter_map(|record| record.trade);
    Ok(trades.map(|trade| trade.trade_number.to_string()).collect::<Vec<_>>().join(","))
}

/// Returns the item for one of a firm's held trades. It is the firm's turn if the firm is short.
pub(super) fn of_firm(held: AccountTrade, own: u64) -> Item {
    let (date, record) = (held.date, held.record.unwrap_or_default());
    let trade = record.trade.unwrap_or_default();
    let (number, instrument) = (trade.trade_number, &trade.instrument);
    let price_fen = parse_fen(&trade.price_yuan).unwrap_or_default();
    let yuan = grouped(format_fen(price_fen.saturating_mul(trade.quantity_tco2e)));
    let tonnes = grouped(trade.quantity_tco2e);
    let (is_buyer, is_seller) = (trade.buyer_account == own, trade.seller_account == own);
    let mut action = None;
    let (is_my_turn, cause) = match record.reason.as_str() {
        "CASH_SHORT" if is_buyer => (true, "you must deposit more money at your settlement bank"),
        "CASH_SHORT" => (false, "the buyer is short of money"),
        "GOODS_SHORT" | "PLEDGED" if is_seller => {
            let top_up = Action::new(&["account", "move"]).flag("account", own);
            action = Some(top_up.flag("instrument", instrument).flag("from", "registered"));
            (true, "you must move more allowances to your trading position")
        }
        "GOODS_SHORT" | "PLEDGED" => (false, "the seller is short of allowances"),
        _ => (false, "a party's account is frozen or restricted"),
    };
    let what = sentence!(
        "your trade {number} of {date}, {tonnes} t of {instrument} for {yuan} yuan, is held \
         because {cause}"
    );
    Item::new(List::by_turn(is_my_turn), "held_trade", what)
        .about(format!("{date}/{number}"))
        .with_actions(action)
}
