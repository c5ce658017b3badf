//! The settlement day: trades, disputes, defaults and objections.

use anyhow::{Context as _, Result, ensure};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, open_day};
use registry_client::amount::format_fen;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AmendTradeRequest, ConfirmClearingRequest, DayRequest, DayState, HeldTradesRequest,
    RaiseObjectionRequest, ResolveObjectionRequest, Trade, TradeCorrection, TradeReversal,
    TradeStatus,
};
use registry_client::{ClientError, SubmitOptions};
use time::Date;

use super::bank::{Owner, bank_of};
use super::exchange::Deal;
use super::incidents::Incident;
use super::registry::{DEFAULTER, DOCUMENT, FIRMS, TRADERS, ensure_refused};
use super::world::World;

const CHUNK_TRADES: usize = 100;

fn day_request(date: Date) -> DayRequest {
    DayRequest { date: date.to_string(), ..Default::default() }
}

pub(super) fn between(buyer_account: u64, seller_account: u64, trade: Trade) -> Trade {
    let [buyer_bank, seller_bank] = [buyer_account, seller_account].map(bank_of);
    Trade { buyer_account, seller_account, buyer_bank, seller_bank, ..trade }
}

impl World {
    pub(super) async fn open_day(&self) -> Result<(), ClientError> {
        self.registry.officer().open_day(open_day(&self.today.to_string())).await.map(drop)
    }

    pub(super) async fn finalize(&self, date: Date) -> Result<()> {
        self.registry
            .officer()
            .finalize_day(day_request(date))
            .await
            .map(drop)
            .context("finalizing")
    }

    /// Returns a trade between two traders. All prices are within each other's daily limits.
    pub(super) fn any_trade(&mut self) -> Result<Trade> {
        let rng = &mut self.incidents.rng;
        let number = 1 + rng.below(1 << 40);
        let mut trade =
            Market::of_firms(TRADERS).trades(&self.today.to_string(), number, 1)?.remove(0);
        trade.quantity_tco2e = rng.between(50, 900);
        trade.price_yuan = format_fen(rng.between(4_200, 4_400));
        Ok(between(trade.buyer_account, trade.seller_account, trade))
    }

    /// Makes today's trades, and takes them through to delivery.
    pub(super) async fn trade(&mut self) -> Result<Vec<Deal>> {
        self.registry.set_clock(self.today, 15)?;
        let sale = self.sell_collateral().await.context("selling collateral")?;
        let count = self.incidents.rng.between(4, 12);
        let trades = (0..count).map(|_| self.any_trade()).collect::<Result<Vec<_>>>()?;
        self.is_automatic = self.incidents.occurs(Incident::OrdinaryDay);
        let deals = match self.is_automatic {
            true => Box::pin(self.settle_in_one_step(trades, sale)).await?,
            false => Box::pin(self.settle_in_steps(trades, sale)).await?,
        };
        for deal in &deals {
            self.exchange.book(deal)?;
            self.fees.count(self.today, deal, 1)?;
        }
        if self.is_automatic {
            self.book_fees();
        }
        Ok(deals)
    }

    async fn settle_in_one_step(
        &self,
        trades: Vec<Trade>,
        sale: Option<Deal>,
    ) -> Result<Vec<Deal>> {
        let deals: Vec<Deal> = trades.into_iter().map(Deal::plain).chain(sale).collect();
        let trades: Vec<Trade> = deals.iter().map(|deal| deal.trade.clone()).collect();
        let reply = self.registry.exchange.settle_day(&self.today.to_string(), &trades).await?;
        ensure!(reply.day.as_ref().is_some_and(|day| day.state() == DayState::Final), "{reply:?}");
        Ok(deals)
    }

    async fn settle_in_steps(
        &mut self,
        mut trades: Vec<Trade>,
        sale: Option<Deal>,
    ) -> Result<Vec<Deal>> {
        let is_covered = self.incidents.occurs(Incident::CoveredDefault);
        let is_short = is_covered || self.incidents.occurs(Incident::TopUp);
        if is_short {
            let buyer = FIRMS - self.incidents.rng.below(FIRMS - TRADERS);
            trades[0] = between(buyer, trades[0].seller_account, trades[0].clone());
        }
        let defaults = self.incidents.occurs(Incident::SellerDefaults);
        if defaults {
            trades[3] = between(trades[3].buyer_account, DEFAULTER, trades[3].clone());
        }
        let (date, immediate) = (self.today.to_string(), sale.iter().map(|of| of.trade.clone()));
        let day = ExchangeDay::with_immediate(&date, trades.clone(), immediate.collect())?;
        self.submit(&day).await?;
        let (officer, exchange) = (self.registry.officer(), &self.registry.exchange);
        if self.incidents.occurs(Incident::StepsReordered) {
            ensure_refused(officer.clear_day(day_request(self.today)).await, "DAY_STATE")?;
            ensure_refused(exchange.deliver_day(&date, 0, |_| {}).await, "DAY_STATE")?;
        }
        day.confirm(officer, exchange).await?;
        for _ in 0..=u8::from(self.incidents.occurs(Incident::StepsRepeated)) {
            let held = exchange.deliver_day(&date, 0, |_| {}).await?.held;
            ensure!(
                held.len() == usize::from(is_short) + usize::from(defaults),
                "the held trades are {held:?}"
            );
        }
        let mut deals: Vec<Deal> = trades.into_iter().map(Deal::plain).chain(sale).collect();
        if is_short {
            self.settle_held(&mut deals[0], is_covered).await?;
        }
        if defaults && !self.end_sellers_default(&deals[3].trade).await? {
            deals.remove(3);
        }
        Ok(deals)
    }

    /// Decides a trade whose seller has no allowances for sale. Returns whether it was delivered.
    async fn end_sellers_default(&mut self, trade: &Trade) -> Result<bool> {
        let is_covered = self.incidents.occurs(Incident::SellerCoversDefault);
        if is_covered {
            self.registry.issue(DEFAULTER, trade.quantity_tco2e, self.today).await?;
            *self.exchange.tonnes.entry(DEFAULTER).or_default() += trade.quantity_tco2e;
        }
        self.registry.set_clock(self.today, 18)?;
        let (date, trade_numbers) = (self.today.to_string(), vec![trade.trade_number]);
        let request = HeldTradesRequest { date, trade_numbers, ..Default::default() };
        let reply = self.registry.officer().fail_held(request).await?;
        let status = if is_covered { TradeStatus::Delivered } else { TradeStatus::Failed };
        ensure!(reply.results[0].status() == status, "{reply:?}");
        Ok(is_covered)
    }

    /// Sends the clerk's file. If it differs from the exchange's books, disputes and repairs the day.
    async fn submit(&mut self, books: &ExchangeDay) -> Result<()> {
        let (date, exchange) = (books.date(), &self.registry.exchange);
        let mut typed = books.trades().to_vec();
        let omitted = typed.pop_if(|_| self.incidents.occurs(Incident::TradeOmitted));
        let mistyped =
            self.incidents.occurs(Incident::TradeAccountMistyped).then(|| typed[1].clone());
        if let Some(right) = &mistyped {
            typed[1] = between(FIRMS, right.seller_account, right.clone());
        }
        let file = ExchangeDay::new(date, typed)?;
        for _ in 0..=u8::from(self.incidents.occurs(Incident::StepsRepeated)) {
            file.submit(exchange, CHUNK_TRADES, |_| {}).await?;
        }
        if file.trades() == books.trades() {
            return Ok(());
        }
        exchange.submit_manifest(file.manifest().clone()).await?;
        self.registry.officer().clear_day(day_request(self.today)).await?;
        let clearing_sha256 = books.sums().clearing_sha256().to_vec().into();
        let request =
            ConfirmClearingRequest { date: date.into(), clearing_sha256, ..Default::default() };
        let state = exchange.confirm_clearing(request).await?.day.unwrap_or_default().state();
        ensure!(state == DayState::Disputed, "a day with wrong trades is {state:?}");
        if let Some(right) = mistyped {
            let request = AmendTradeRequest {
                date: date.into(),
                trade_number: right.trade_number,
                replacement: Some(right),
                reason: "wrong buyer".into(),
                ..Default::default()
            };
            exchange.amend_trade(request).await?;
        }
        if let Some(trade) = omitted {
            let options = SubmitOptions { first_chunk: 2, ..Default::default() };
            let added = exchange.submit_trades(date, [vec![trade]], &options, |_| {}).await;
            added.context("adding the omitted trade")?;
        }
        Ok(())
    }

    /// Settles a trade whose buyer is short, with the reserve's money or after a top-up.
    async fn settle_held(&mut self, deal: &mut Deal, is_covered: bool) -> Result<()> {
        let buyer = deal.trade.buyer_account;
        let missing_fen = deal.amount_fen()? - self.money_of(Owner::Firm(buyer));
        let (date, trade_numbers) = (self.today.to_string(), vec![deal.trade.trade_number]);
        let request = HeldTradesRequest { date, trade_numbers, ..Default::default() };
        let (reply, status) = if is_covered {
            self.registry.set_clock(self.today, 18)?;
            (deal.lent_fen, self.loans.reserve_debt) = (missing_fen, Some((buyer, missing_fen)));
            (self.registry.officer().fail_held(request).await?, TradeStatus::ReserveCovered)
        } else {
            // The spare money pays for a part of this buyer's next purchase.
            let spare_fen = self.incidents.rng.between(0, 100_000);
            self.top_up(buyer, missing_fen + spare_fen).await?;
            (self.registry.officer().retry_held(request).await?, TradeStatus::Delivered)
        };
        ensure!(reply.results[0].status() == status, "{reply:?}");
        Ok(())
    }

    /// Issues the statements, and reverses the trades to which a buyer objects.
    pub(super) async fn answer_objections(&mut self, deals: Vec<Deal>) -> Result<()> {
        if !self.is_automatic {
            self.registry.officer().issue_statements(day_request(self.today)).await?;
        }
        for (index, deal) in deals.iter().enumerate() {
            if deal.lent_fen > 0 && self.incidents.occurs(Incident::CoveredTradeReversed) {
                self.reverse_trade(deal).await?;
                self.loans.reserve_debt = None;
            } else if deal.claimed_fen > 0 {
                match self.incidents.occurs(Incident::ForcedSaleReversed) {
                    true => self.reverse_trade(deal).await?,
                    false => self.loans.pledge = None,
                }
            } else if index == 1 && self.incidents.occurs(Incident::TradeReversed) {
                self.reverse_trade(deal).await?;
            } else if index == 2 {
                self.unchecked.get_or_insert((self.today, deal.clone()));
            }
        }
        Ok(())
    }

    /// Rebooks a trade of an earlier day, whose price was 50 fen too high.
    pub(super) async fn correct_earlier_price(&mut self) -> Result<()> {
        let found =
            self.unchecked.take_if(|_| self.incidents.occurs(Incident::PriceFoundWrongLater));
        let Some((date, wrong)) = found else { return Ok(()) };
        let price_yuan =
            format_fen(registry_client::amount::parse_fen(&wrong.trade.price_yuan)? - 50);
        let right = Deal::plain(Trade { price_yuan, ..wrong.trade.clone() });
        self.fees.count(date, &wrong, -1)?;
        self.fees.count(date, &right, 1)?;
        let (date, trade) = (date.to_string(), Some(right.trade.clone()));
        let order = TradeCorrection { date, trade, document: DOCUMENT.into() };
        self.registry.decide(Command::TradeCorrection(order)).await?;
        self.exchange.reverse(&wrong)?;
        self.exchange.book(&right)
    }

    async fn reverse_trade(&mut self, deal: &Deal) -> Result<()> {
        let (officer, date) = (self.registry.officer(), || self.today.to_string());
        let Trade { buyer_account: account_id, trade_number, .. } = deal.trade;
        let (text, resolution) = ("never ordered".into(), "upheld".into());
        let objection =
            RaiseObjectionRequest { date: date(), account_id, text, ..Default::default() };
        officer.raise_objection(objection).await?;
        let reversal = TradeReversal { date: date(), trade_number, document: DOCUMENT.into() };
        self.registry.decide(Command::TradeReversal(reversal)).await?;
        let answer =
            ResolveObjectionRequest { date: date(), account_id, resolution, ..Default::default() };
        officer.resolve_objection(answer).await?;
        self.fees.count(self.today, deal, -1)?;
        self.exchange.reverse(deal)
    }
}
