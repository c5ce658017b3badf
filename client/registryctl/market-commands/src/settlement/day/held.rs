//! Lists, retries and fails held trades.

use anyhow::Result;
use clap::Args;
use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    Event, EventFilter, HeldTradesRequest, ListEventsRequest, TradeResult, TradeResultsReply,
    TradeStatus,
};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::short::Holders;
use super::{QueryDate, view};

/// Maximum number of trades in the suggested `day retry-held` command.
const MAX_SUGGESTED_TRADES: usize = 100;

#[derive(Debug, Args)]
pub struct Numbers {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Numbers of the trades, comma separated, at most 1000, as `day held` shows them.
    #[arg(long, value_delimiter = ',', value_parser = registry_command_context::lists::number, required = true)]
    trades: Vec<u64>,
}

pub(super) async fn list(global: &Global, asked: &QueryDate) -> Result<Page> {
    let date = asked.date.date(global).await?;
    let reads = global.reads()?;
    let trades = reads.all_trades(&date, TradeStatus::Held).await?;
    let holders = Holders::read(&reads, global.consistency(), &trades).await?;
    let lines = trades.iter().map(|trade| holders.line(trade, view::trade_record(trade)));
    let page = Page::default()
        .one(
            Record::default()
                .with("date", date.as_str())
                .with_detail("shortages_cut", holders.is_cut)
                .with_detail("topped_up", holders.have_topped_up(&trades)),
        )
        .many("held_trades", lines.collect());
    // Omit the list of shortages if the caller may not read accounts. An empty list would suggest
    // that no account is short.
    let mut page = match holders.are_seen {
        true => page.told("shortages", holders.shortages(&trades)),
        false => page,
    };
    if trades.is_empty() {
        return Ok(page);
    }
    if holders.is_cut {
        let told = "more accounts may be short of allowances or money: top up the listed accounts, \
             retry their trades and run this command again";
        page = page.note(told.to_owned());
    }
    if trades.iter().any(|trade| trade.reason == "ACCOUNT_FROZEN") {
        page = page
            .note("assets under a court freeze cannot be delivered, see `freeze list`".to_owned());
    }
    let numbers: Vec<String> = trades
        .iter()
        .filter_map(|record| Some(record.trade.as_ref()?.trade_number.to_string()))
        .collect();
    let page = page.note("after `day run`, the registry retries held trades by itself".to_owned());
    Ok(page.note(match numbers.len() {
        ..=MAX_SUGGESTED_TRADES => say!(
            "otherwise, an officer retries them after a top-up: registryctl day retry-held --date {date} --trades {}",
            numbers.join(",")
        ),
        _ => "otherwise, an officer retries up to 1000 trades at a time with `day retry-held`".to_owned(),
    }))
}

impl Numbers {
    pub(super) async fn retry(&self, global: &Global) -> Result<Page> {
        let reply = global.registry()?.retry_held(self.request(global)).await?;
        let held = reply.results.iter().filter(|result| result.status() == TradeStatus::Held);
        Ok(match held.count() {
            0 => self.page(&reply),
            held => self.page(&reply).with_headline(view::held_back(held, &self.date)),
        })
    }

    pub(super) async fn fail(&self, global: &Global) -> Result<Page> {
        let reply = global.registry()?.fail_held(self.request(global)).await?;
        let (verdict, notes) = ended(&reply.results);
        let mut page = self.page(&reply).with_headline(verdict);
        // The trades are decided, so a failed read must not look like a failed command.
        if let Ok(debts) = self.debts(global, &reply).await {
            page = debts.into_iter().fold(page, Page::note);
        }
        Ok(notes.into_iter().fold(page, Page::note))
    }

    /// Describes each debt to the reserve that the command's own events record.
    async fn debts(&self, global: &Global, reply: &TradeResultsReply) -> Result<Vec<String>> {
        let log_index = reply.stamp.map_or(0, |stamp| stamp.log_index);
        let request = ListEventsRequest {
            after_log_index: log_index.saturating_sub(1),
            filter: Some(EventFilter { about: Some(About::Date(self.date.to_string())) }),
            page_size: 1_000,
            ..Default::default()
        };
        let events = global.reads()?.list_events(request).await?.events;
        let debt = |event: Event| match event.what.filter(|_| event.log_index == log_index)? {
            What::TonnesCovered(it) if it.owed_tco2e > 0 => Some(say!(
                "after trade {}, account {} owes the reserve {} t of {}, which `cash return-tonnes` repays",
                it.trade_number,
                it.account_id,
                it.owed_tco2e,
                it.instrument
            )),
            What::ReserveUsed(it) => Some(say!(
                "after trade {}, its buyer owes the reserve {} yuan, which `cash reserve repay` repays",
                it.trade_number,
                it.claim_yuan
            )),
            _ => None,
        };
        Ok(events.into_iter().filter_map(debt).collect())
    }

    fn request(&self, global: &Global) -> HeldTradesRequest {
        HeldTradesRequest {
            request_id: global.write_id(),
            date: self.date.to_string(),
            trade_numbers: self.trades.clone(),
        }
    }

    fn page(&self, reply: &TradeResultsReply) -> Page {
        Page::default()
            .one(Record::default().with("date", self.date.as_str()))
            .many("results", reply.results.iter().map(view::result).collect())
            .stamp(stamp(reply.stamp))
    }
}

/// Returns a summary of the results of `day fail-held`, and notes on the next steps.
fn ended(results: &[TradeResult]) -> (String, Vec<String>) {
    let of = |status| results.iter().filter(move |result| result.status() == status);
    let lacks = |status, reason| of(status).any(|result| result.reason == reason);
    let [delivered, covered, held, failed] = [
        TradeStatus::Delivered,
        TradeStatus::ReserveCovered,
        TradeStatus::Held,
        TradeStatus::Failed,
    ]
    .map(|status| of(status).count());
    let notes = [
        (
            lacks(TradeStatus::Held, "CASH_SHORT"),
            "a buyer is short of money, and either still has time to top up, or the reserve at \
             its bank is too small to pay: wait for the top-up window to end, or fund the \
             reserve with `cash reserve fund`, then run this command again",
        ),
        (
            lacks(TradeStatus::Held, "GOODS_SHORT"),
            "a seller is short of allowances, and the trade stays held because a party still \
             has time to top up or the reserve cannot cover the payment yet: run this command \
             again later",
        ),
        (
            lacks(TradeStatus::Failed, "CASH_SHORT"),
            "a trade failed because the buyer was short of money: if the parameter must-cover \
             is on, such a trade stays held until the reserve is funded with `cash reserve fund`",
        ),
    ];
    let verdict = say!(
        "{delivered} delivered, {covered} paid by the reserve, {held} still held, {failed} failed"
    );
    (
        verdict,
        notes.iter().filter(|(is_so, _)| *is_so).map(|(_, note)| (*note).to_owned()).collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trade_that_still_lacks_money_is_not_called_failed_and_names_the_remedy() {
        let held = TradeResult {
            trade_number: 7,
            status: TradeStatus::Held.into(),
            reason: "CASH_SHORT".to_owned(),
        };
        let (verdict, notes) = ended(&[held]);
        assert_eq!(verdict, "0 delivered, 0 paid by the reserve, 1 still held, 0 failed");
        assert!(matches!(&notes[..], [note] if note.contains("`cash reserve fund`")), "{notes:?}");
    }
}
