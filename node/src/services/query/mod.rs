//! The query service: overviews, statements, historical balances and lists of holders.

mod concerns;
mod cursor;
mod encode_history;
mod encumbered;
pub(super) mod event;
mod events;
mod feed_history;
pub(super) mod indexer;
pub(super) mod price;
pub(super) mod publication;
mod request_outcome;
pub(super) mod source;
mod statement;
mod unlocked;
mod waiting;

use registry_ledger::history::{self, Edge, End};
use registry_ledger::{AccountId, Date, Ledger, Reason, Rejection, TradeNumber};
use registry_proto::registry as proto;
use registry_proto::registry::moment::At;
use registry_proto::registry::query_service_server::QueryService;
use registry_proto::registry::{
    GetBalancesAtReply, GetBalancesAtRequest, GetOverviewReply, GetOverviewRequest,
    GetPeriodStatementReply, GetPeriodStatementRequest, GetTradeHistoryReply,
    GetTradeHistoryRequest, ListCandlesReply, ListCandlesRequest, ListHoldersReply,
    ListHoldersRequest, ListInstrumentTotalsReply, ListInstrumentTotalsRequest, Stamp,
};
use tonic::{Request, Response, Status};

use self::concerns::Candidates;
use crate::decode::fields;
use crate::security::{Caller, Scope};
use crate::services::holder::account::unknown_account;
use crate::services::holder::find_accounts::is_customer;
use crate::services::query::price::known_instrument;
use crate::services::query::publication::cut_off_day;
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;
use crate::services::view::Audience;
use crate::services::{encode, messages};
pub(super) use source::{HistoryError, LiveHistory};

/// Maximum accounts scanned for one page of holders.
const ACCOUNTS_PER_PAGE: u32 = 1 << 16;

pub(super) struct Queries(pub(super) Gateway);

/// The account that a query is about.
#[derive(Clone, Copy)]
struct AccountQuery {
    account: AccountId,
    /// Any caller that names a bank gets the view of that bank.
    audience: Audience,
}

/// The trade that a query is about.
#[derive(Clone, Copy)]
struct TradeQuery {
    date: Date,
    number: TradeNumber,
    /// A firm may see only its own trades.
    audience: Audience,
}

#[tonic::async_trait]
impl QueryService for Queries {
    async fn get_overview(
        &self,
        request: Request<GetOverviewRequest>,
    ) -> Result<Response<GetOverviewReply>, Status> {
        let message = *request.get_ref();
        let (account, bank) = (message.account_id, message.bank_id);
        let caller = Caller::of_account_at_bank(request.extensions(), account, bank)?;
        let answer = |basis| self.overview(basis, &caller, account, bank);
        self.0.answer(message.consistency, answer).await.map(Response::new)
    }

    async fn get_balances_at(
        &self,
        request: Request<GetBalancesAtRequest>,
    ) -> Result<Response<GetBalancesAtReply>, Status> {
        let (account, bank) = (request.get_ref().account_id, request.get_ref().bank_id);
        let caller = Caller::of_account_at_bank(request.extensions(), account, bank)?;
        let message = request.into_inner();
        let moment = moment(message.at.as_ref(), "at").map_err(|no| status::rejected(&no))?;
        let answer = |basis| self.balances_at(basis, &caller, account, bank, moment);
        self.0.answer(message.consistency, answer).await.map(Response::new)
    }

    async fn get_period_statement(
        &self,
        request: Request<GetPeriodStatementRequest>,
    ) -> Result<Response<GetPeriodStatementReply>, Status> {
        let (account, bank) = (request.get_ref().account_id, request.get_ref().bank_id);
        let caller = Caller::of_account_at_bank(request.extensions(), account, bank)?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let answer = |basis| self.period_statement(basis, &caller, &message, limit);
        self.0.answer(message.consistency, answer).await.map(Response::new)
    }

    async fn get_trade_history(
        &self,
        request: Request<GetTradeHistoryRequest>,
    ) -> Result<Response<GetTradeHistoryReply>, Status> {
        let caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let message = request.into_inner();
        let date = fields::date(&message.date, "date").map_err(|no| status::rejected(&no))?;
        // A firm has been authorised for this account number, and other callers pass 0.
        let account = AccountId(u32::try_from(message.account_id).unwrap_or_default());
        let audience = Audience::of_account(&caller, account);
        let asked = TradeQuery { date, number: TradeNumber(message.trade_number), audience };
        let answer = |basis| self.trade_history(basis, asked);
        self.0.answer(message.consistency, answer).await.map(Response::new)
    }

    async fn list_holders(
        &self,
        request: Request<ListHoldersRequest>,
    ) -> Result<Response<ListHoldersReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        // A cursor above the largest possible account number gives an empty page.
        let after = u32::try_from(message.after_account_id).unwrap_or(u32::MAX);
        let (stamp, (instrument, page)) = self
            .0
            .read(message.consistency, |ledger| {
                let instrument = known_instrument(ledger, &message.instrument)?;
                let page = ledger.holders_after(instrument, after, limit, ACCOUNTS_PER_PAGE);
                Ok((instrument, page.ok_or_else(|| unknown_account(AccountId(after)))?))
            })
            .await?;
        let holders = page.holders.iter().map(|(account, holding)| proto::Holder {
            account_id: account.0.into(),
            holding: Some(encode::holding(instrument, holding)),
        });
        Ok(Response::new(ListHoldersReply {
            stamp: Some(stamp),
            holders: holders.collect(),
            held_tco2e: page.held.0,
            next_after_account_id: page.next_after.map_or(0, u64::from),
        }))
    }

    async fn list_instrument_totals(
        &self,
        request: Request<ListInstrumentTotalsRequest>,
    ) -> Result<Response<ListInstrumentTotalsReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let read = self.0.read(request.get_ref().consistency, |ledger| {
            let cut_off = cut_off_day(ledger, &caller);
            let shown = |live| match cut_off {
                Some(today) => {
                    encode_history::published_totals(&ledger.published_totals(live, today))
                }
                None => encode_history::totals(&live),
            };
            Ok(ledger.instrument_totals().into_iter().map(shown).collect())
        });
        let (stamp, totals) = read.await?;
        Ok(Response::new(ListInstrumentTotalsReply { stamp: Some(stamp), totals }))
    }

    async fn list_candles(
        &self,
        request: Request<ListCandlesRequest>,
    ) -> Result<Response<ListCandlesReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let (stamp, (candles, next)) = self
            .0
            .read(message.consistency, |ledger| {
                let instrument = known_instrument(ledger, &message.instrument)?;
                let from = fields::any_date(&message.from_date, "from_date")?;
                let to = fields::any_date(&message.to_date, "to_date")?;
                if from.zip(to).is_some_and(|(from, to)| from > to) {
                    let text = messages::dates_reversed(&message.from_date, &message.to_date);
                    return Err(Rejection::new(Reason::PeriodReversed, "to_date", text));
                }
                let mut candles = ledger.candles(instrument, from, to, limit + 1);
                let next = candles.get(limit).map(|candle| candle.price.date.to_string());
                candles.truncate(limit);
                Ok((candles, next))
            })
            .await?;
        Ok(Response::new(ListCandlesReply {
            stamp: Some(stamp),
            candles: candles.iter().map(encode_history::candle).collect(),
            next_from_date: next.unwrap_or_default(),
        }))
    }

    async fn get_request_outcome(
        &self,
        request: Request<proto::GetRequestOutcomeRequest>,
    ) -> Result<Response<proto::GetRequestOutcomeReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        request_outcome::get(&self.0, &caller, &request.get_ref().write_request_id)
            .await
            .map(Response::new)
    }
}

impl Queries {
    async fn overview(
        &self,
        basis: Basis,
        caller: &Caller,
        account_id: u64,
        bank: u32,
    ) -> Result<GetOverviewReply, Status> {
        // A firm must not learn of a proposed freeze from its own overview.
        let sees_proposals = caller.scope == Scope::All;
        let look = |ledger: &Ledger| {
            // Released programs read the overview of every line in a bank's payment instructions,
            // so the line for account 0 has an empty one.
            if account_id == 0 && bank != 0 {
                let account = Some(proto::Account::default());
                return Ok((GetOverviewReply { account, ..Default::default() }, None));
            }
            let asked = asked(ledger, caller, account_id, bank)?;
            let found = ledger.overview(asked.account);
            let found = found.ok_or_else(|| unknown_account(asked.account))?;
            let mut reply = encode_history::overview(ledger, &found, asked.audience);
            encumbered::add(ledger, asked.account, asked.audience.bank(), &mut reply);
            if asked.audience.bank().is_none() {
                waiting::add(ledger, asked.account, &mut reply);
            }
            Ok((reply, sees_proposals.then(|| Candidates::scan(ledger, asked.account))))
        };
        if bank == 0 {
            self.0.load_late_days_of(account_id).await?;
        }
        let (stamp, (mut reply, candidates)) = self.0.look(basis, look).await?;
        if let Some(candidates) = candidates {
            reply.proposals_cut = candidates.is_cut;
            reply.proposals = candidates.confirm(LiveHistory::of(&self.0, basis)).await?;
        }
        Ok(GetOverviewReply { stamp: Some(stamp), ..reply })
    }

    async fn balances_at(
        &self,
        basis: Basis,
        caller: &Caller,
        account_id: u64,
        bank: u32,
        moment: history::Moment,
    ) -> Result<GetBalancesAtReply, Status> {
        let (stamp, end, asked) = self.present(basis, caller, account_id, bank).await?;
        let read = move |source: &LiveHistory| {
            let event = history::through(source, end, moment, Edge::Closing, "at")?;
            let found = history::balances_at(source, asked.account, event)?;
            let last = match event {
                0 => None,
                event => Some(history::Source::event(source, event)?),
            };
            Ok(GetBalancesAtReply {
                stamp: Some(stamp),
                account_id,
                event,
                log_index: last.as_ref().map_or(0, |event| event.log_index),
                ledger_time_ms: last.as_ref().map_or(0, |event| event.ledger_time.0),
                balances: Some(encode_history::balances(&found, asked.audience.bank())),
            })
        };
        LiveHistory::of(&self.0, basis).read(read).await
    }

    async fn period_statement(
        &self,
        basis: Basis,
        caller: &Caller,
        request: &GetPeriodStatementRequest,
        limit: usize,
    ) -> Result<GetPeriodStatementReply, Status> {
        let (stamp, end, asked) =
            self.present(basis, caller, request.account_id, request.bank_id).await?;
        let request = request.clone();
        let page = LiveHistory::of(&self.0, basis)
            .read(move |source| statement::page(source, &request, asked, end, limit))
            .await?;
        Ok(GetPeriodStatementReply { stamp: Some(stamp), ..page })
    }

    async fn trade_history(
        &self,
        basis: Basis,
        asked: TradeQuery,
    ) -> Result<GetTradeHistoryReply, Status> {
        let TradeQuery { date, number, audience } = asked;
        let last =
            |ledger: &Ledger| Ok((ledger.journal().leaves(), ledger.trade_reversal(date, number)));
        let (stamp, (last, reversed_by)) = self.0.look(basis, last).await?;
        let look = move |source: &LiveHistory| {
            let Audience::Firm(own) = audience else {
                return history::trade_steps(source, date, number);
            };
            match history::own_trade_steps(source, own, date, number) {
                Err(HistoryError::Refused(no)) if no.reason == Reason::UnknownTrade => {
                    Ok(Vec::new())
                }
                steps => steps,
            }
        };
        let steps = LiveHistory::of(&self.0, basis).read(look).await?;
        let steps: Vec<_> = steps.iter().filter(|step| step.event <= last).collect();
        // A firm gets the same rejection for another firm's trade as for a trade that does not
        // exist.
        if let Audience::Firm(account) = audience {
            let own = |step: &&history::TradeStep| {
                let trade = &step.trade.trade;
                [trade.buyer, trade.seller].contains(&account)
            };
            if steps.is_empty() || !steps.iter().all(own) {
                let text = messages::unknown_trade(account.0, number.0);
                let foreign = Rejection::new(Reason::UnknownTrade, "trade_number", text);
                return Err(self.0.refused(basis, &foreign).await);
            }
        }
        let mut reversal = None;
        if let Some((event, settled)) = reversed_by.zip(steps.last()) {
            let read = move |source: &LiveHistory| history::Source::event(source, event);
            let event = LiveHistory::of(&self.0, basis).look_up(read).await?;
            reversal = Some(encode_history::reversal(event, &settled.trade, audience));
        }
        Ok(GetTradeHistoryReply {
            reversal,
            stamp: Some(stamp),
            date: date.to_string(),
            steps: encode_history::steps(&steps, audience),
        })
    }

    /// Validates the requested account and bank, and returns them together with the position of the
    /// journal's last event.
    async fn present(
        &self,
        basis: Basis,
        caller: &Caller,
        account: u64,
        bank: u32,
    ) -> Result<(Stamp, End, AccountQuery), Status> {
        let (stamp, (event, now, asked)) = self
            .0
            .look(basis, |ledger| {
                let asked = asked(ledger, caller, account, bank)?;
                Ok((ledger.journal().leaves(), ledger.ledger_time(), asked))
            })
            .await?;
        Ok((stamp, End { event, log_index: stamp.log_index, now }, asked))
    }
}

/// Validates the account. If a bank is given, the account must have money at that bank or a pledge
/// to it.
fn asked(
    ledger: &Ledger,
    caller: &Caller,
    account: u64,
    bank: u32,
) -> Result<AccountQuery, Rejection> {
    let account = fields::account(account, "account_id")?;
    ledger.account(account).ok_or_else(|| unknown_account(account))?;
    if bank == 0 {
        return Ok(AccountQuery { account, audience: Audience::of_account(caller, account) });
    }
    let bank = ledger.known_bank_id(fields::bank(bank, "bank_id")?)?;
    if is_customer(ledger, account, bank) {
        return Ok(AccountQuery { account, audience: Audience::Bank(bank) });
    }
    let text = messages::not_a_customer(account.0, bank.0);
    Err(Rejection::new(Reason::UnknownAccount, "account_id", text))
}

/// Decodes the point in history that a query is about: an event, a log index or a day.
fn moment(given: Option<&proto::Moment>, field: &str) -> Result<history::Moment, Rejection> {
    let inside = |name: &str| format!("{field}.{name}");
    match given.and_then(|given| given.at.as_ref()) {
        Some(At::Event(event)) => Ok(history::Moment::Event(*event)),
        Some(At::LogIndex(index)) => Ok(history::Moment::LogIndex(*index)),
        Some(At::SettlementDay(day)) => {
            Ok(history::Moment::SettlementDay(fields::date(day, &inside("settlement_day"))?))
        }
        Some(At::Date(date)) => Ok(history::Moment::Date(fields::date(date, &inside("date"))?)),
        None => {
            let text = messages::moment_missing(field);
            Err(Rejection::new(Reason::FieldMissing, field, text))
        }
    }
}
