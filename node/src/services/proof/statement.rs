//! Totals an account's movements over a period, for a statement certificate.

use std::collections::BTreeMap;

use registry_ledger::amount::format_yuan;
use registry_ledger::history::{self, AccountBalances, Edge, End, EntryPlace, Moment};
use registry_ledger::journal::Posting;
use registry_ledger::{
    AccountId, BankId, Date, Fen, Holding, InstrumentCode, Ledger, Movement, Quantity, Reason,
    Rejection, StatementFigures,
};
use registry_proto::registry as proto;
use tonic::Status;

use crate::decode::fields;
use crate::services::holder::account::unknown_account;
use crate::services::messages;
use crate::services::query::{HistoryError, LiveHistory};
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;

/// Maximum entries in one certified statement, so that the node can total them before the client's
/// attempt times out.
const ENTRIES_LIMIT: u64 = 100_000;
const ENTRIES_PER_PAGE: usize = 10_000;

/// The asset for which a statement computes a total: allowances of one instrument, or money at one
/// bank.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Of {
    Goods(InstrumentCode),
    Cash(BankId),
}

pub(super) async fn sum_up(
    gateway: &Gateway,
    asked: &proto::CertifyStatementRequest,
) -> Result<StatementFigures, Status> {
    let look = |ledger: &Ledger| {
        ledger.signing_policy()?;
        let account = fields::account(asked.account_id, "account_id")?;
        ledger.account(account).ok_or_else(|| unknown_account(account))?;
        let from = fields::date(&asked.from_date, "from_date")?;
        let to = fields::date(&asked.to_date, "to_date")?;
        if from > to {
            let text = messages::period_reversed();
            return Err(Rejection::new(Reason::PeriodReversed, "to_date", text));
        }
        Ok((account, (from, to), ledger.journal().leaves(), ledger.ledger_time()))
    };
    let confirmed = proto::Consistency::Linearizable.into();
    let (stamp, (account, days, event, now)) = gateway.read(confirmed, look).await?;
    let end = End { event, log_index: stamp.log_index, now };
    LiveHistory::of(gateway, Basis::Quorum).read(move |it| summed(it, end, account, days)).await
}

fn summed(
    source: &LiveHistory,
    end: End,
    account: AccountId,
    (from, to): (Date, Date),
) -> Result<StatementFigures, HistoryError> {
    let through_event = history::through(source, end, Moment::Date(to), Edge::Closing, "to_date")?;
    let after_event =
        match history::through(source, end, Moment::Date(from), Edge::Opening, "from_date") {
            Err(HistoryError::Refused(no)) if no.reason == Reason::PositionBeforeRecords => 0,
            found => found?,
        };
    let mut sums: BTreeMap<Of, Movement<i64>> = BTreeMap::new();
    for (of, opening) in totals(&history::balances_at(source, account, after_event)?) {
        sums.insert(of, Movement { opening, closing: opening, ..Movement::default() });
    }
    let (mut place, mut entries) = (Some(EntryPlace::behind(after_event)), 0);
    while let Some(after) = place {
        let page = history::entries_after(source, account, after, through_event, ENTRIES_PER_PAGE)?;
        entries += page.entries.len() as u64;
        if entries > ENTRIES_LIMIT {
            let text = messages::period_too_long(ENTRIES_LIMIT);
            return Err(Rejection::new(Reason::OutOfRange, "to_date", text).into());
        }
        for (of, net) in page.entries.iter().flat_map(|entry| netted(&entry.postings)) {
            let sum = sums.entry(of).or_default();
            let side = if net > 0 { &mut sum.added } else { &mut sum.taken };
            *side = side.saturating_add(net.saturating_abs());
            sum.closing = sum.closing.saturating_add(net);
        }
        place = page.entries.last().filter(|_| page.more).map(|last| last.place);
    }
    let (mut goods, mut cash) = (Vec::new(), Vec::new());
    for (of, sum) in sums {
        match of {
            Of::Goods(instrument) => goods.push((instrument, in_units(sum, Quantity))),
            Of::Cash(bank) => cash.push((bank, in_units(sum, Fen))),
        }
    }
    Ok(StatementFigures { from, to, after_event, through_event, entries, goods, cash })
}

fn in_units<T>(sum: Movement<i64>, unit: fn(i64) -> T) -> Movement<T> {
    let [opening, added, taken, closing] =
        [sum.opening, sum.added, sum.taken, sum.closing].map(unit);
    Movement { opening, added, taken, closing }
}

fn totals(balances: &AccountBalances) -> impl Iterator<Item = (Of, i64)> {
    // A holding cannot overflow, because it never exceeds the issued quantity.
    let tonnes = |holding: &Holding| holding.total().map_or(i64::MAX, |total| total.0);
    let goods = balances.holdings.iter().map(move |(of, it)| (Of::Goods(*of), tonnes(it)));
    let cash = balances.cash.iter();
    goods.chain(cash.map(|(bank, it)| (Of::Cash(*bank), it.available.0 + it.pending_out.0)))
}

/// Nets the postings by asset, so that a move between the account's own positions counts as zero.
fn netted(postings: &[Posting]) -> BTreeMap<Of, i64> {
    let mut nets = BTreeMap::new();
    for posting in postings {
        let (of, change) = match *posting {
            Posting::Goods { instrument, quantity, .. } => (Of::Goods(instrument), quantity.0),
            Posting::Cash { bank, amount, .. } => (Of::Cash(bank), amount.0),
            Posting::GoodsControl { .. } | Posting::CashControl { .. } => continue,
        };
        *nets.entry(of).or_default() += change;
    }
    nets
}

pub(in crate::services) fn figures(figures: &StatementFigures) -> proto::StatementFigures {
    let goods = figures.goods.iter().map(|(instrument, sum)| proto::GoodsMovement {
        instrument: instrument.to_string(),
        opening_tco2e: sum.opening.0,
        added_tco2e: sum.added.0,
        removed_tco2e: sum.taken.0,
        closing_tco2e: sum.closing.0,
    });
    let cash = figures.cash.iter().map(|(bank, sum)| proto::CashMovement {
        bank_id: bank.0.into(),
        opening_yuan: format_yuan(sum.opening),
        added_yuan: format_yuan(sum.added),
        removed_yuan: format_yuan(sum.taken),
        closing_yuan: format_yuan(sum.closing),
    });
    proto::StatementFigures {
        from_date: figures.from.to_string(),
        to_date: figures.to.to_string(),
        after_event: figures.after_event,
        through_event: figures.through_event,
        entry_count: figures.entries,
        goods: goods.collect(),
        cash: cash.collect(),
    }
}
