//! One account's statement for one settlement day.

use registry_ledger::amount::format_yuan;
use registry_ledger::history;
use registry_ledger::{Ledger, Statement, TradeRecord};
use registry_proto::registry::{GetStatementReply, GetStatementRequest, StatementLine};
use tonic::Status;

use super::unknown_day;
use crate::decode::fields;
use crate::security::Caller;
use crate::services::holder::account::unknown_account;
use crate::services::query::LiveHistory;
use crate::services::rpc::gateway::{Gateway, page_size_of};
use crate::services::rpc::reading::Basis;
use crate::services::view::{self, Audience};

/// The most lines in one page. They take about 1 MiB.
const LINES_LIMIT: u32 = 10_000;

/// Returns the requested page, or the whole statement if the request has no page size.
pub(super) async fn get(
    gateway: &Gateway,
    caller: &Caller,
    request: &GetStatementRequest,
) -> Result<GetStatementReply, Status> {
    let limit = match request.page_size {
        0 => usize::MAX,
        size => page_size_of(size, LINES_LIMIT, LINES_LIMIT)?,
    };
    gateway.answer(request.consistency, |basis| page(gateway, caller, basis, request, limit)).await
}

async fn page(
    gateway: &Gateway,
    caller: &Caller,
    basis: Basis,
    request: &GetStatementRequest,
    limit: usize,
) -> Result<GetStatementReply, Status> {
    let validate = |ledger: &Ledger| {
        let date = fields::date(&request.date, "date")?;
        let account = fields::account(request.account_id, "account_id")?;
        ledger.day(date).ok_or_else(|| unknown_day(date))?;
        ledger.account(account).ok_or_else(|| unknown_account(account))?;
        Ok((date, account))
    };
    let (_, (date, account)) = gateway.look(basis, validate).await?;
    let (audience, after) = (Audience::of_account(caller, account), request.after_sequence);
    let read = move |source: &LiveHistory| {
        history::index_day(source, date);
        let (stamp, (trades, reversals, mut corrections)) = source.stamped(|ledger| {
            let corrections = ledger.corrected_trades_on(date);
            (ledger.own_trades(date, account), ledger.trade_reversals_on(date), corrections)
        });
        corrections.retain(|it| [it.trade.buyer, it.trade.seller].contains(&account));
        let mut statement = Statement::of(date, account, trades.read(source)?);
        let (_, (fee, net)) =
            source.stamped(|ledger| ledger.fee_and_net(date, statement.bought, statement.sold));
        statement.lines.retain(|line| line.sequence > after);
        let has_more = statement.lines.len() > limit;
        statement.lines.truncate(limit);
        let last = statement.lines.last().filter(|_| has_more);
        let next_after_sequence = last.map_or(0, |line| line.sequence);
        let line = |record: &TradeRecord| {
            let shown = view::trade::record(audience, record)?;
            let reversal_event = reversals.get(&record.trade.number).copied().unwrap_or_default();
            let (trade, status, reason) = (shown.trade, shown.status, shown.reason);
            let amount_yuan = record.trade.amount().map(format_yuan).unwrap_or_default();
            Some(StatementLine { trade, status, reason, reversal_event, amount_yuan })
        };
        Ok(GetStatementReply {
            stamp: Some(stamp),
            date: date.to_string(),
            account_id: account.0.into(),
            lines: statement.lines.iter().filter_map(line).collect(),
            bought_yuan: format_yuan(statement.bought),
            sold_yuan: format_yuan(statement.sold),
            next_after_sequence,
            fee_yuan: format_yuan(fee),
            net_yuan: format_yuan(net),
            corrections: view::trade::corrected(audience, &corrections),
        })
    };
    LiveHistory::of(gateway, basis).read(read).await
}
