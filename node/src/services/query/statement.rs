//! One page of an account's statement over a period.

use registry_ledger::history::{self, Edge, End, EntryPlace, Moment};
use registry_ledger::{Reason, Rejection};
use registry_proto::registry::{GetPeriodStatementReply, GetPeriodStatementRequest};

use super::cursor::{self, Cursor};
use super::feed_history;
use super::source::{HistoryError, LiveHistory};
use super::{AccountQuery, encode_history, moment};
use crate::services::messages;

/// Returns the requested page of the statement. The caller fills in `stamp`.
pub(super) fn page(
    source: &LiveHistory,
    request: &GetPeriodStatementRequest,
    asked: AccountQuery,
    end: End,
    limit: usize,
) -> Result<GetPeriodStatementReply, HistoryError> {
    let first = request.cursor.is_empty();
    let at = if first {
        begin(source, request, asked, end)?
    } else {
        resume_from_cursor(source, request, asked, end)?
    };
    let (account, through) = (asked.account, at.through_event);
    let balances = |event| -> Result<_, HistoryError> {
        let found = history::balances_at(source, account, event)?;
        Ok(Some(encode_history::balances(&found, asked.audience.bank())))
    };
    let opening = if first { balances(at.after_event)? } else { None };
    let found = history::entries_after(source, account, at.place, through, limit)?;
    let last = found.entries.last().filter(|_| found.more).map(|entry| entry.place);
    let next_cursor = last.map(|place| Cursor { place, ..at }.to_text()).unwrap_or_default();
    let next = last.map(|place| history::entries_after(source, account, place, through, 1));
    let next = next.transpose()?.and_then(|next| next.entries.into_iter().next());
    let entries = encode_history::entries(&found.entries, next.as_ref(), asked.audience);
    let former =
        last.is_none().then(|| history::former_code_and_name(source, end, account, through));
    let (former_uscc, former_name) = former.transpose()?.flatten().unwrap_or_default();
    Ok(GetPeriodStatementReply {
        stamp: None,
        account_id: account.0.into(),
        after_event: at.after_event,
        through_event: through,
        opening,
        entries,
        closing: if last.is_none() { balances(through)? } else { None },
        next_cursor,
        former_uscc,
        former_name,
    })
}

/// Converts the statement's period to a range of event numbers, which all later pages reuse.
fn begin(
    source: &LiveHistory,
    request: &GetPeriodStatementRequest,
    asked: AccountQuery,
    end: End,
) -> Result<Cursor, HistoryError> {
    let given = |field: &str, given: Option<_>| given.map(|at| moment(Some(at), field)).transpose();
    let from = given("from", request.from.as_ref())?.unwrap_or(Moment::Event(0));
    let to = given("to", request.to.as_ref())?.unwrap_or(Moment::Event(end.event));
    // Reject a period that ends before it starts, without first looking up its start and end in the
    // journal.
    let both = request.from.is_some() && request.to.is_some();
    let reversed = match (from, to) {
        (Moment::Event(from), Moment::Event(to))
        | (Moment::LogIndex(from), Moment::LogIndex(to)) => from > to,
        (Moment::SettlementDay(from), Moment::SettlementDay(to))
        | (Moment::Date(from), Moment::Date(to)) => from > to,
        _ => false,
    };
    let refuse = || {
        let text = messages::period_reversed();
        Err(Rejection::new(Reason::PeriodReversed, "to", text).into())
    };
    if both && reversed {
        return refuse();
    }
    let after_event = history::through(source, end, from, Edge::Opening, "from")?;
    let through_event = history::through(source, end, to, Edge::Closing, "to")?;
    if after_event > through_event {
        return refuse();
    }
    Ok(Cursor {
        account: asked.account,
        bank: asked.audience.bank(),
        period: cursor::period(request),
        after_event,
        through_event,
        history: feed_history::hash(source.journal(), through_event)?,
        place: EntryPlace::behind(after_event),
    })
}

fn resume_from_cursor(
    source: &LiveHistory,
    request: &GetPeriodStatementRequest,
    asked: AccountQuery,
    end: End,
) -> Result<Cursor, HistoryError> {
    let cursor = Cursor::of(request, asked.account, asked.audience.bank())?;
    if cursor.through_event > end.event {
        let text = messages::period_not_caught_up();
        return Err(Rejection::new(Reason::PositionAhead, "cursor", text).into());
    }
    if cursor.history != feed_history::hash(source.journal(), cursor.through_event)? {
        let text = messages::cursor_of_other_ledger();
        return Err(Rejection::new(Reason::CursorMismatch, "cursor", text).into());
    }
    Ok(cursor)
}
