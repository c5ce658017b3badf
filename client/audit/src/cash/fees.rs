//! Audits trading fees. An account's fee is a share of the value of its delivered trades, and each
//! day's fee may be charged only once.

use std::collections::BTreeMap;

use registry_wording::text;

use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{CashPot, Date, TradeStatus};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::parameters::WHOLE_BP;
use crate::settlement::day::Day;
use crate::state::daily_sums::DailySums;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(crate) struct Fees {
    /// Fees not yet charged, by account and finalized day, unless they are in `fixed_fen`.
    due_fen: BTreeMap<(u64, Date), i128>,
    /// For each account, the latest settlement day for which it has paid trading fees.
    charged: BTreeMap<u64, Date>,
    /// The turnover from which each fee in `due_fen` is computed, excluding reversed trades.
    ///
    /// A day's trades are added when the day is finalized. Before that, the day's entry is negative
    /// or zero, because it only subtracts the reversed trades.
    turnover_fen: BTreeMap<(u64, Date), i128>,
    /// The turnover of charged days, for as long as a trade of the day can be reversed.
    charged_turnover_fen: BTreeMap<(u64, Date), i128>,
    /// The amount that reversals have added to each account's next charge.
    adjustments_fen: BTreeMap<u64, i128>,
    /// Each account's uncharged fees of the days whose trades can no longer be reversed.
    fixed_fen: BTreeMap<u64, DailySums>,
}

kept!(Fees: due_fen, charged, turnover_fen, charged_turnover_fen, adjustments_fen, fixed_fen);

pub(crate) fn fee_rounded_half_up(turnover_fen: i128, fee_bp: i64) -> i128 {
    let whole = i128::from(WHOLE_BP);
    (turnover_fen * i128::from(fee_bp) + whole / 2) / whole
}

impl Fees {
    /// Computes each account's fee for a day that has been finalized. The rate is fixed by then,
    /// because a parameter change cannot apply to a day that was already opened.
    pub(crate) fn finish(&mut self, day: &Day, fee_bp: i64) {
        if fee_bp == 0 {
            return;
        }
        let mut turnover_fen = BTreeMap::new();
        for trade in
            day.trades(|mark| matches!(mark, TradeStatus::Delivered | TradeStatus::Covered))
        {
            for account in [trade.buyer, trade.seller] {
                *turnover_fen.entry(account).or_insert(0) +=
                    i128::from(trade.price_fen) * i128::from(trade.tonnes);
            }
        }
        for (account, fen) in turnover_fen {
            let net_fen = self.turnover_fen.entry((account, day.date)).or_default();
            *net_fen += fen;
            self.due_fen.insert((account, day.date), fee_rounded_half_up(*net_fen, fee_bp));
        }
    }

    /// Removes a reversed trade from an account's fee for a day, unless that fee was charged.
    pub(crate) fn reverse(&mut self, key: (u64, Date), fen: i128, fee_bp: i64, is_final: bool) {
        if fee_bp == 0 || self.charged.get(&key.0).is_some_and(|through| key.1 <= *through) {
            return;
        }
        let turnover_fen = self.turnover_fen.entry(key).or_default();
        *turnover_fen -= fen;
        if is_final {
            self.due_fen.insert(key, fee_rounded_half_up(*turnover_fen, fee_bp));
        }
    }

    /// Removes a reversed trade from a day that is already charged, and returns the event that
    /// credits the difference.
    pub(crate) fn credit(
        &mut self,
        key @ (account, date): (u64, Date),
        fen: i128,
        fee_bp: i64,
    ) -> Option<Awaited> {
        self.charged.get(&account).filter(|through| date <= **through && fee_bp > 0)?;
        let fee = |fen| fee_rounded_half_up(fen, fee_bp);
        let turnover_fen = self.charged_turnover_fen.entry(key).or_default();
        let change = fee(*turnover_fen - fen) - fee(*turnover_fen);
        *turnover_fen -= fen;
        Some(Awaited::FeeCredit { account, fen: change })
    }

    pub(crate) fn adjust(&mut self, account: u64, fen: i64) {
        *self.adjustments_fen.entry(account).or_default() += i128::from(fen);
    }

    /// Forgets the turnover of the charged days whose trades can no longer be reversed.
    pub(crate) fn retain_charged_days(&mut self, is_reversible: impl Fn(Date) -> bool) {
        self.charged_turnover_fen.retain(|(_, date), _| is_reversible(*date));
    }

    /// Keeps only the fees of the days whose trades can no longer be reversed, without their turnover.
    pub(crate) fn fix_days(&mut self, is_fixed: impl Fn(Date) -> bool) {
        self.due_fen.retain(|key @ &(account, date), fen| {
            let Some(fen) = i64::try_from(*fen).ok().filter(|_| is_fixed(date)) else {
                return true;
            };
            self.fixed_fen.entry(account).or_default().add(date, fen);
            self.turnover_fen.remove(key);
            false
        });
    }

    /// Returns an account's unpaid fees, including its fee for the day that is not yet finalized.
    pub(crate) fn unpaid_fen(&self, account: u64, open: Option<&Day>, fee_bp: i64) -> i128 {
        let mut of_open_day = Self { turnover_fen: self.turnover_fen.clone(), ..Self::default() };
        open.into_iter().for_each(|day| of_open_day.finish(day, fee_bp));
        let all = self.due_fen.iter().chain(&of_open_day.due_fen);
        let own = all.filter(|((of, _), _)| *of == account);
        let days = own.map(|(_, fen)| (*fen).max(0));
        let fixed = self.fixed_fen.get(&account).map_or(0, DailySums::total);
        (fixed + days.sum::<i128>() + self.adjustments_fen.get(&account).unwrap_or(&0)).max(0)
    }

    /// Audits a charge of trading fees. The caller has checked that the day is finalized, and the
    /// form of the postings.
    pub(crate) fn charge(&mut self, event: &Event) -> CheckResult {
        let EventKind::TradingFeesCharged { account, through, fen } = event.what else {
            return Ok(());
        };
        let what = label!("trading fees of account {account}");
        let adjustment = self.adjustments_fen.remove(&account).unwrap_or_default();
        let is_repeated = |paid: &Date| *paid > through || (*paid == through && adjustment <= 0);
        if let Some(paid) = self.charged.insert(account, through).filter(is_repeated) {
            return Err(Violation::new(what, text!("fees for days after {paid}"), through));
        }
        let days = self.due_fen.range(..=(account, through)).rev();
        let days: Vec<_> = days.map(|(key, _)| *key).take_while(|(of, _)| *of == account).collect();
        let fixed = self.fixed_fen.get_mut(&account).map_or(0, |days| days.take_through(through));
        let due = fixed + days.iter().filter_map(|key| self.due_fen.remove(key)).sum::<i128>();
        for key in &days {
            self.charged_turnover_fen.extend(self.turnover_fen.remove_entry(key));
        }
        if due + adjustment < 0 {
            self.adjustments_fen.insert(account, due + adjustment);
        }
        let due = (due + adjustment).max(0);
        if due != i128::from(fen) {
            return Err(Violation::new(text!("{what}, in fen"), due, fen));
        }
        event.postings.iter().try_for_each(|posting| match *posting {
            Posting::Cash { account: payer, .. } => same("payer of trading fees", account, payer),
            Posting::CashPot { pot: CashPot::Fees, fen: posted, .. } => {
                same("amount posted to the fees account, in fen", fen, posted)
            }
            _ => Ok(()),
        })
    }
}

#[test]
fn only_reversible_days_keep_their_turnover() {
    let [first, second] = [20_261_012, 20_261_013].map(|it| Date::from_number(it).expect("a date"));
    let days = |fen| BTreeMap::from([((1, first), fen), ((1, second), fen)]);
    let mut fees = Fees { due_fen: days(5), turnover_fen: days(10_000), ..Fees::default() };
    fees.fix_days(|date| date == first);
    assert_eq!((fees.due_fen.len(), fees.turnover_fen.len()), (1, 1));
    fees.reverse((1, second), 4_000, 5, true);
    assert_eq!(fees.unpaid_fen(1, None, 5), 3 + 5);
}
