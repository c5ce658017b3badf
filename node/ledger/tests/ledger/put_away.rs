//! Finished days that the ledger lets go of: whoever asks, whatever comes late and whatever
//! is decided by them is as if it had kept them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use proptest::prelude::*;
use registry_ledger::{
    AccountId, Answer, Chunk, Command, CorruptRecord, Date, DayState, Ledger, LedgerTime, Loader,
    Price, Quantity, Receipt, RecordStore, StatusFilter, StoredRecords, Trade, TradeNumber,
    Visitor, calendar,
};

use crate::compliance::{carry, sold};
use crate::fixture::*;

/// Behind the day that is final already.
const DATES: [&str; 3] = ["2021-12-17", "2021-12-20", "2021-12-21"];

type Records = BTreeMap<Vec<u8>, Vec<u8>>;

/// A ledger that keeps all days beside one that puts the finished ones away.
struct Twins {
    whole: World,
    lean: Ledger,
    /// What the lean one gave away.
    records: Records,
}

impl Twins {
    fn new() -> Self {
        let whole = sold();
        let mut lean = whole.ledger.clone();
        lean.take_changes();
        let records = lean.records().into_iter().collect();
        Self { whole, lean, records }
    }

    /// Gives both the same entry; they answer alike and come to the same digests.
    fn play(&mut self, command: Command) -> Answer {
        let entry = self.whole.entry(OFFICER, command);
        let answer = self.whole.ledger.apply(&entry);
        assert_eq!(self.lean.apply(&entry), answer, "{entry:?}");
        assert_eq!(self.lean.seal(), self.whole.ledger.seal(), "{entry:?}");
        assert_eq!(self.lean.take_events(), self.whole.ledger.take_events(), "{entry:?}");
        persist_and_evict(&mut self.lean, &mut self.records);
        answer
    }

    fn ok(&mut self, command: Command) -> Receipt {
        self.play(command).outcome.unwrap()
    }

    /// A day from its opening to its end; what is held then fails.
    fn settle(&mut self, date: Date, trades: &[Trade]) {
        let afternoon = LedgerTime(calendar::beijing_midnight(date).0 + 16 * HOUR_MS);
        self.whole.now = self.whole.now.max(afternoon);
        self.ok(open_day(date));
        let (single, stream) = trades.split_at(trades.len() / 4);
        for trade in single {
            self.play(Command::SettleTrade { date, trade: *trade });
        }
        for (number, trades) in (1..).zip(stream.chunks(7)) {
            self.ok(Command::SubmitTrades(Chunk { date, number, trades: trades.to_vec() }));
        }
        self.ok(self.whole.manifest_of(date));
        self.ok(Command::ClearDay(date));
        let clearing_sha256 = self.whole.ledger.clearing(date).unwrap().sha256;
        self.ok(Command::ConfirmClearing { date, clearing_sha256 });
        self.ok(Command::DeliverTrades { date, from_sequence: 1, max_trades: 8_192 });
        let held = Some(StatusFilter::Held);
        let held = self.whole.ledger.trades_after(date, held, 0, usize::MAX).unwrap();
        if !held.is_empty() {
            self.whole.now.0 += WINDOW_MS + 1;
            let numbers = held.iter().map(|record| record.trade.number).collect();
            self.ok(Command::FailHeld { date, numbers });
        }
        self.ok(Command::IssueStatements(date));
        self.ok(Command::FinalizeDay(date));
    }

    /// Everything that can still be sent about a day that is over.
    fn come_late(&mut self, date: Date) {
        let first = self.whole.ledger.trades_after(date, None, 0, 9).unwrap();
        let trades: Vec<_> = first.iter().map(|record| record.trade).collect();
        let numbers = vec![TradeNumber(1)];
        let text = "late".to_owned();
        for (from_sequence, max_trades) in [(1, 8_192), (2, 3), (1, 0), (900, 1)] {
            self.play(Command::DeliverTrades { date, from_sequence, max_trades });
        }
        let (number, account) = (TradeNumber(1), SELLER);
        let clearing_sha256 = self.whole.ledger.clearing(date).unwrap().sha256;
        for command in [
            Command::SubmitTrades(Chunk { date, number: 1, trades: trades.clone() }),
            Command::SettleTrade { date, trade: trades[0] },
            self.whole.manifest_of(date),
            Command::ClearDay(date),
            Command::ConfirmClearing { date, clearing_sha256 },
            Command::AmendTrade { date, number, replacement: None, reason: text.clone() },
            Command::RetryHeld { date, numbers: numbers.clone() },
            Command::FailHeld { date, numbers },
            Command::IssueStatements(date),
            Command::RaiseObjection { date, account, text: text.clone() },
            Command::ResolveObjection { date, account, resolution: text },
            Command::FinalizeDay(date),
            Command::SuspendDay(date),
            Command::ResumeDay(date),
            open_day(date),
        ] {
            // An objection is late only after the next day has opened.
            let is_in_time = matches!(command, Command::RaiseObjection { .. })
                && self.whole.ledger.last_day().unwrap().date == date;
            if !is_in_time {
                assert!(self.play(command).outcome.is_err());
            }
        }
    }

    fn compare(&self) {
        let (whole, lean) = (&self.whole.ledger, &self.lean);
        assert_eq!(lean.records(), whole.records());
        assert_eq!(lean.recompute_digests(), whole.recompute_digests());
        assert_eq!(lean.check_invariants(), whole.check_invariants());
        for date in [today()].into_iter().chain(DATES.map(date)) {
            assert_eq!(lean.day(date), whole.day(date));
            assert_eq!(lean.clearing(date), whole.clearing(date));
            for filter in [None, Some(StatusFilter::Failed), Some(StatusFilter::Delivered)] {
                for (after, limit) in [(0, usize::MAX), (3, 5), (1_000, 1)] {
                    let asked = |of: &Ledger| of.trades_after(date, filter, after, limit);
                    assert_eq!(asked(lean), asked(whole));
                }
            }
            for number in (0..80).map(TradeNumber) {
                assert_eq!(lean.trade(date, number), whole.trade(date, number));
            }
            for account in (0..7).map(AccountId) {
                assert_eq!(lean.statement(date, account), whole.statement(date, account));
            }
            for bank in [ICBC, ABC] {
                let asked = |of: &Ledger| of.payment_instructions(date, bank);
                assert_eq!(asked(lean), asked(whole));
            }
        }
    }

    /// Trades that the lean ledger has to read back.
    fn evict_trades(&self) -> Vec<Date> {
        let dates = [today()].into_iter().chain(DATES.map(date));
        dates.filter(|date| self.lean.evicted_day(*date).is_some()).collect()
    }
}

/// Some trades between the first three accounts; the third can hardly pay, nor deliver.
fn any_trades() -> impl Strategy<Value = Vec<(u32, u32, i64, i64)>> {
    prop::collection::vec((1_u32..=3, 1_u32..=2, 1_i64..40, 4_280_i64..4_330), 4..60)
}

fn trades_on(date: Date, sides: &[(u32, u32, i64, i64)]) -> Vec<Trade> {
    let traded_at = LedgerTime(calendar::beijing_midnight(date).0 + 10 * HOUR_MS);
    let numbered = (1_u64..).zip(sides);
    numbered
        .map(|(number, (buyer, shift, tonnes, price))| Trade {
            buyer: AccountId(*buyer),
            seller: AccountId((buyer + shift - 1) % 3 + 1),
            quantity: Quantity(*tonnes),
            price: Price(*price),
            traded_at,
            ..trade(number)
        })
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn nobody_can_tell_that_days_were_put_away(
        days in [any_trades(), any_trades(), any_trades()],
    ) {
        let mut twins = Twins::new();
        for (text, sides) in DATES.iter().zip(&days) {
            let date = date(text);
            twins.settle(date, &trades_on(date, sides));
            twins.compare();
            twins.come_late(date);
        }
        let [first, second, _] = DATES.map(date);
        prop_assert_eq!(twins.evict_trades(), [today(), first, second]);
        [today(), first, second].into_iter().for_each(|date| twins.come_late(date));
        // What may be carried over depends on what was sold on all of them.
        twins.whole.now.0 += 24 * HOUR_MS;
        for account in (1..=3).map(AccountId) {
            for tonnes in [1, 10_150, 10_151, 12_000] {
                let mut order = carry(account, "CEA-2020", "CEA-2025", tonnes);
                if let Command::Compliance(
                    registry_ledger::ComplianceCommand::CarryOver { sold_to, .. },
                ) = &mut order
                {
                    *sold_to = date(DATES[2]);
                }
                twins.play(order);
            }
        }
        twins.compare();
        // A start reads no trades of finished days, and goes on the same way.
        let mut loader = Loader::with_eviction(RecordStore::new(twins.records.clone()));
        for (key, value) in &twins.records {
            loader.add(key, value).unwrap();
        }
        twins.lean = loader.finish().unwrap();
        prop_assert_eq!(twins.evict_trades(), [today(), first, second]);
        twins.compare();
        twins.come_late(first);
        twins.settle(date("2021-12-22"), &trades_on(date("2021-12-22"), &days[0]));
        twins.compare();
    }
}

/// What a day sold is added up once for all accounts when it is put away.
#[test]
fn carry_over_counts_what_was_sold_on_days_that_are_put_away() {
    let mut twins = Twins::new();
    let next = date(DATES[0]);
    twins.settle(next, &trades_on(next, &[(2, 2, 100, 4_306)]));
    assert_eq!(twins.evict_trades(), [today()]);
    twins.ok(with_document("notice 8", issue(SELLER, Quantity(20_000))));
    // 100 t were sold: 10,000 and one and a half times as much.
    let refused = twins.play(carry(SELLER, "CEA-2020", "CEA-2025", 10_151)).outcome.unwrap_err();
    assert_eq!(refused.reason, registry_ledger::Reason::CarryOverLimit);
    twins.ok(carry(SELLER, "CEA-2020", "CEA-2025", 10_150));
}

/// Records that were lost or changed since, and whether the ledger has reported that.
#[derive(Debug)]
struct Broken(Records, Arc<AtomicBool>);

impl StoredRecords for Broken {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, String> {
        StoredRecords::get(&self.0, key)
    }

    fn scan(&self, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), String> {
        if self.0.is_empty() {
            return Err("no such disk".to_owned());
        }
        self.0.scan(prefix, visit)
    }

    fn report(&self, _: &CorruptRecord) {
        self.1.store(true, Ordering::Relaxed);
    }
}

#[test]
fn a_day_that_is_not_what_was_put_away_is_told() {
    let mut twins = Twins::new();
    let next = date(DATES[0]);
    twins.settle(next, &trades_on(next, &[(2, 2, 100, 4_306)]));
    let told = |records: Records| {
        let mut lean = twins.whole.ledger.clone();
        let (was_read, is_reported) = (!records.is_empty(), Arc::new(AtomicBool::new(false)));
        lean.evict_trades(today(), &RecordStore::new(Broken(records, is_reported.clone())));
        let error = lean.evicted_day(today()).unwrap().fetch().unwrap_err().to_string();
        assert_eq!(is_reported.load(Ordering::Relaxed), was_read, "{error}");
        error
    };
    let prefix = |kind: u8| [&[kind][..], &today().yyyymmdd().to_be_bytes()].concat();
    let changed = |kind: u8, change: fn(&mut Vec<u8>)| {
        let mut records = twins.records.clone();
        let mut of_day = records.iter_mut().filter(|(key, _)| key.starts_with(&prefix(kind)));
        change(of_day.next().unwrap().1);
        told(records)
    };
    let without = |kind: u8| {
        let mut records = twins.records.clone();
        records.retain(|key, _| !key.starts_with(&prefix(kind)));
        told(records)
    };
    let other = "not those that were put away";
    // A price, and what became of a trade.
    assert!(changed(9, |batch| *batch.iter_mut().rev().nth(9).unwrap() ^= 1).contains(other));
    assert!(changed(10, |statuses| statuses[1] = 5).contains(other));
    assert!(without(10).contains(other));
    assert!(without(9).contains("statuses for 0 trades"));
    assert!(told(Records::new()).contains("no such disk"));
}

#[test]
fn only_finished_days_are_put_away() {
    let mut world = World::with_trades(&[trade(1)], DayState::Delivered);
    let store = RecordStore::new(Records::new());
    assert_eq!(world.ledger.finished_days(), []);
    world.advance(DayState::Final);
    // People look at it until the next one opens.
    assert_eq!(world.ledger.finished_days(), []);
    world.ledger.evict_trades(today(), &store);
    assert!(world.ledger.evicted_day(today()).is_none());
    world.now.0 += 24 * HOUR_MS;
    world.ok(open_day(date(DATES[0])));
    assert_eq!(world.ledger.finished_days(), [today()]);
    world.ledger.evict_trades(today(), &store);
    assert!(world.ledger.evicted_day(today()).is_some());
    assert_eq!(world.ledger.finished_days(), []);
}
