//! The exchange: a settlement day after the other, a stream of chunks in each and single
//! trades beside it.

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, REFERENCE_PRICE_YUAN, open_day};
use registry_chaos_tests::pledging::{Close, settle_close};
use registry_client::amount::parse_fen;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    ConfirmClearingRequest, DayRequest, HeldTradesRequest, OfficerOrder, OpenDayRequest,
    SettleTradeRequest, SubmitManifestRequest, Trade, TradeResult, TradeStatus,
};
use registry_client::{ClientError, ExchangeClient, RegistryClient, SubmitOptions};
use tokio::time::sleep;

use super::officers::Officers;
use super::{Caller, Desk, HOLDER, INTERVAL, Load, TRADERS};
use crate::history::{Answered, Question};
use crate::message::message;
use crate::told;

/// Numbers of single trades begin behind those of the stream.
const FIRST_SINGLE: u64 = 1_000_000_000;
/// The exchange reserves allowances for one of this many single trades.
const TRADES_PER_RESERVATION: u64 = 25;
/// The part of a reserved order that its trade does not fill.
const UNFILLED_TONNES: i64 = 20;

/// Settles the first day, so that loans have a close as soon as the faults begin.
pub(super) async fn set_up(
    registry: &RegistryClient,
    exchange: &ExchangeClient,
    load: &Load,
) -> anyhow::Result<()> {
    let date = load.dates.first().context("a trading day")?.clone();
    let trade = Market::of_firms(TRADERS).trades(&date, 1, 1)?.remove(0);
    let close = Close { date, price_fen: parse_fen(REFERENCE_PRICE_YUAN)? };
    settle_close(registry, exchange, trade, &close).await.context("settling the first day")
}

pub(super) async fn run(desk: Desk, load: Load) -> anyhow::Result<()> {
    desk.begun().await;
    // Connections of its own for each.
    let exchange = || anyhow::Ok(ExchangeClient::new(desk.cluster("exchange-sh")?.connector()?));
    let days = Days {
        exchange: exchange()?,
        rival: exchange()?,
        registry: RegistryClient::new(desk.cluster("registry-officer-2")?.connector()?),
        officers: Officers::new(&desk)?,
        exchange_calls: desk.caller("exchange/sh"),
        registry_calls: desk.caller("registry/officer-2"),
        singles: (0..load.singles).map(|_| desk.caller("exchange/sh")).collect(),
        desk,
        load,
    };
    let last = days.load.dates.len().saturating_sub(1);
    for (number, date) in days.load.dates.iter().enumerate().skip(1) {
        days.settle(date, number == last).await?;
        if !days.desk.works() {
            break;
        }
    }
    days.desk.stage.are_days_over.set(true);
    days.desk.finished();
    Ok(())
}

fn chunk(run: &str, date: &str, number: u32) -> Question {
    Question::Chunk { run: run.to_owned(), date: date.to_owned(), number }
}

struct Days {
    desk: Desk,
    load: Load,
    exchange: ExchangeClient,
    /// The exchange once more, which does not know of the other.
    rival: ExchangeClient,
    registry: RegistryClient,
    officers: Officers,
    exchange_calls: Caller,
    registry_calls: Caller,
    singles: Vec<Caller>,
}

impl Days {
    /// One day from its opening until it is final. The last one trades until all stop.
    async fn settle(&self, date: &str, is_last: bool) -> anyhow::Result<()> {
        let (exchange, registry) = (&self.exchange, &self.registry);
        let day = |request_id| DayRequest { request_id, date: date.to_owned() };
        // Nobody tops up, so a default is covered at once. Such a short window needs two officers.
        let opening = Order::DayOpening(OpenDayRequest { topup_window_ms: 1, ..open_day(date) });
        let order = Command::OfficerOrder(OfficerOrder { order: Some(opening) });
        Box::pin(self.officers.insist("open", &format!("open:{date}"), order)).await;

        let now = self.desk.history.now();
        let until = if is_last { Duration::MAX } else { now + self.load.day_lasts };
        let rivals = self.rivals(date)?;
        let singles = self
            .singles
            .iter()
            .zip(0..)
            .map(|(caller, first)| self.single(caller, date, first, until));
        self.leave_out_the_first(date, &rivals[0]).await?;
        let (streamed, singles) =
            futures::join!(self.race(date, rivals), futures::future::try_join_all(singles));

        let streamed = streamed?;
        let short =
            streamed.iter().find(|it| it.seller_account == HOLDER).map(|it| it.trade_number);
        let sums = ExchangeDay::with_immediate(date, streamed, singles?.concat())?;
        let closing = async |request_id| {
            let manifest = SubmitManifestRequest { request_id, ..sums.manifest().clone() };
            exchange.submit_manifest(manifest).await
        };
        self.exchange_calls.insist("manifest", &format!("manifest:{date}"), closing).await?;
        let clearing = async |id| registry.clear_day(day(id)).await;
        self.registry_calls.insist("clear", &format!("clear:{date}"), clearing).await?;
        let confirming = async |request_id| {
            let clearing_sha256 = sums.sums().clearing_sha256().to_vec().into();
            let date = date.to_owned();
            exchange
                .confirm_clearing(ConfirmClearingRequest { request_id, date, clearing_sha256 })
                .await
        };
        self.exchange_calls.insist("confirm", &format!("confirm:{date}"), confirming).await?;
        self.deliver(date, short).await?;
        if let Some(number) = short {
            self.cover(date, number).await?;
        }
        let issuing = async |id| registry.issue_statements(day(id)).await;
        self.registry_calls.insist("statements", &format!("statements:{date}"), issuing).await?;
        let ending = async |id| registry.finalize_day(day(id)).await;
        self.registry_calls.insist("final", &format!("final:{date}"), ending).await?;
        Ok(())
    }

    /// Two contents of a day's stream. The second chunk is the same, for it may be on its
    /// way already.
    fn rivals(&self, date: &str) -> anyhow::Result<[Vec<Trade>; 2]> {
        let market = Market::of_firms(TRADERS);
        let size = self.load.chunk_trades;
        let count = self.load.chunks * size;
        let mut one = market.trades(date, 1, count)?;
        let mut other = market.trades(date, 1 + count, count)?;
        let second = usize::try_from(size)?..usize::try_from(2 * size)?;
        if let (Some(same), Some(place)) = (one.get(second.clone()), other.get_mut(second)) {
            place.clone_from_slice(same);
        }
        (one[0].seller_account, other[0].seller_account) = (HOLDER, HOLDER);
        Ok([one, other])
    }

    /// Sends both at once: the one that was taken, which is never a bit of each.
    async fn race(&self, date: &str, rivals: [Vec<Trade>; 2]) -> anyhow::Result<Vec<Trade>> {
        let [one, other] = rivals;
        let options =
            |run: &str, in_flight| SubmitOptions { run: run.to_owned(), in_flight, first_chunk: 1 };
        // Who sends more at once may be ahead after the first chunk, though that was refused.
        let sent = futures::try_join!(
            self.stream(&self.exchange, options("stream", 2), date, &one),
            self.stream(&self.rival, options("rival", 4), date, &other)
        );
        match sent? {
            (true, false) => Ok(one),
            (false, true) => Ok(other),
            taken => bail!("two streams of {date} with different trades: taken were {taken:?}"),
        }
    }

    /// Sends the second chunk before the first one: whatever is answered, the log says what
    /// became of it.
    async fn leave_out_the_first(&self, date: &str, trades: &[Trade]) -> anyhow::Result<()> {
        let size = usize::try_from(self.load.chunk_trades)?;
        let options = SubmitOptions { run: "gap".to_owned(), in_flight: 1, first_chunk: 2 };
        let second = trades.chunks(size).skip(1).take(1).map(<[Trade]>::to_vec);
        let sent = self.exchange.submit_trades(date, second, &options, |_| {}).await;
        self.desk.history.note(&format!("a gap in {date}: {}", sent.is_err()));
        Ok(())
    }

    /// Sends the day's chunks, from the first one again after each failure: whether they
    /// were taken, and not other ones.
    async fn stream(
        &self,
        exchange: &ExchangeClient,
        options: SubmitOptions,
        date: &str,
        trades: &[Trade],
    ) -> anyhow::Result<bool> {
        let size = usize::try_from(self.load.chunk_trades)?;
        let name = options.run.clone();
        // Under one name until it is known what became of all that was sent under it.
        let (mut options, mut names, mut is_first) = (options, 1, true);
        loop {
            let began_at = self.desk.history.now();
            let chunks = trades.chunks(size).map(<[Trade]>::to_vec);
            let (mut accepted, mut next) = (Ok(()), 1);
            let run = &options.run;
            let sent = exchange.submit_trades(date, chunks, &options, |reply| {
                next = reply.chunk_number + 1;
                let expected = u64::from(reply.chunk_number) * self.load.chunk_trades;
                if reply.trades_accepted != expected {
                    accepted = Err(anyhow::anyhow!("{reply:?}, {expected} trades were sent"));
                }
                let question = chunk(run, date, reply.chunk_number);
                let taken = told::of_chunk(reply.trades_accepted);
                self.exchange_calls.told(question, began_at, reply.stamp, taken);
            });
            let sent = sent.await;
            accepted?;
            match sent {
                Ok(report) => {
                    ensure!(report.trades_accepted == trades.len() as u64, "{report:?}");
                    self.desk.history.note(&format!("{name} of {date}: {} trades", trades.len()));
                    return Ok(true);
                }
                Err(error) if error.is_rejected_with("CHUNK_CONFLICT") => return Ok(false),
                Err(error) => {
                    let is_none_taken = matches!(error, ClientError::Unavailable { .. });
                    self.again(&name, date, error).await?;
                    if is_none_taken && is_first {
                        let question = chunk(&options.run, date, next);
                        self.exchange_calls.part(question, began_at, Answered::Not);
                        names += 1;
                        options.run = format!("{name}-{names}");
                    } else {
                        is_first = false;
                    }
                }
            }
        }
    }

    /// Settles single trades until the day ends; answers those that are in its books.
    async fn single(
        &self,
        caller: &Caller,
        date: &str,
        first: u64,
        until: Duration,
    ) -> anyhow::Result<Vec<Trade>> {
        let market = Market::of_firms(TRADERS);
        let mut settled = Vec::new();
        let mut number = FIRST_SINGLE + first;
        while self.desk.works() && self.desk.history.now() < until {
            let trade = market.trades(date, number, 1)?.remove(0);
            let ask = async |request_id| {
                let (date, trade) = (date.to_owned(), Some(trade.clone()));
                self.exchange.settle_trade(SettleTradeRequest { request_id, date, trade }).await
            };
            let request_id = format!("{date}:{number}");
            let reserves = number.is_multiple_of(TRADES_PER_RESERVATION);
            if reserves {
                Box::pin(self.reserve(caller, date, &request_id, &trade)).await;
            }
            if caller.write(&format!("settle {number}"), &request_id, ask).await.is_some() {
                settled.push(trade.clone());
            }
            // The day's delivery ends the reservations that are not released.
            if reserves && number.is_multiple_of(2) {
                Box::pin(self.release(caller, date, &request_id, &trade)).await;
            }
            number += self.load.singles;
        }
        Ok(settled)
    }

    /// Reserves allowances for a larger order, of which this trade fills a part.
    async fn reserve(&self, caller: &Caller, date: &str, id: &str, trade: &Trade) {
        let reserve = async |id: String| {
            let request = message!(ReserveRequest {
                request_id: id,
                date: date,
                account_id: trade.seller_account,
                instrument: trade.instrument.as_str(),
                quantity_tco2e: trade.quantity_tco2e + UNFILLED_TONNES
            });
            self.exchange.reserve(request).await
        };
        caller.write("Reserve", &format!("reserve:{id}"), reserve).await;
    }

    async fn release(&self, caller: &Caller, date: &str, id: &str, trade: &Trade) {
        let release = async |id: String| {
            let mut request = message!(ReleaseReservationsRequest {
                request_id: id,
                date: date,
                account_id: trade.seller_account
            });
            if self.desk.is_upgrade {
                // Version 1.0.0 does not know `all`.
                request.instrument.clone_from(&trade.instrument);
                request.quantity_tco2e = UNFILLED_TONNES;
            } else {
                request.all = true;
            }
            self.exchange.release_reservations(request).await
        };
        caller.write("ReleaseReservations", &format!("release:{id}"), release).await;
    }

    /// The seller's registered tonnes deliver the trade that it held up, once.
    async fn cover(&self, date: &str, number: u64) -> anyhow::Result<()> {
        let ending = async |request_id| {
            let (date, trade_numbers) = (date.to_owned(), vec![number]);
            self.registry.fail_held(HeldTradesRequest { request_id, date, trade_numbers }).await
        };
        for attempt in 1.. {
            match self
                .registry_calls
                .insist("cover", &format!("cover:{date}:{attempt}"), ending)
                .await
            {
                Ok(reply) => {
                    let statuses: Vec<_> = reply.results.iter().map(TradeResult::status).collect();
                    ensure!(statuses == [TradeStatus::Delivered], "{date}: {reply:?}");
                    break;
                }
                // Ledger time stands still under a leader whose clock is behind.
                Err(error) if error.to_string().ends_with("TOPUP_OPEN") => {
                    sleep(10 * INTERVAL).await
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Only the trade whose seller is short may be held.
    async fn deliver(&self, date: &str, short: Option<u64>) -> anyhow::Result<()> {
        let mut after = 0;
        loop {
            let began_at = self.desk.history.now();
            let delivered = self.exchange.deliver_day(date, after, |reply| {
                after = reply.through_sequence;
                let question =
                    Question::Delivery { date: date.to_owned(), through_sequence: after };
                self.exchange_calls.told(question, began_at, reply.stamp, String::new());
            });
            let delivered = delivered.await;
            match delivered {
                Ok(report) => {
                    let may_be_held = usize::from(short.is_some());
                    ensure!(
                        report.held.len() <= may_be_held && report.failed == 0,
                        "{date}: {report:?}"
                    );
                    return Ok(());
                }
                Err(error) => self.again("delivery", date, error).await?,
            }
        }
    }

    /// Whatever was not answered is retried; whatever was refused is a fault.
    async fn again(&self, what: &str, date: &str, error: ClientError) -> anyhow::Result<()> {
        match error {
            ClientError::Unavailable { .. } | ClientError::Unknown { .. } => {
                self.desk.history.note(&format!("{what} of {date} goes on later"));
                sleep(INTERVAL).await;
                Ok(())
            }
            error => Err(anyhow::Error::new(error).context(format!("{what} of {date}"))),
        }
    }
}
