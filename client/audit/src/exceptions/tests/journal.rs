//! A builder of journals for the tests.

use std::collections::BTreeMap;

use crate::exceptions::reporter::Reporter;
use crate::exceptions::setbacks::Setbacks;
use crate::exceptions::{Exception, Kind, Level, Report, ReportState};
use crate::*;

/// The day on which a new journal continues.
pub(super) const WEDNESDAY: u32 = 20_261_014;
pub(super) const OFFICER: &str = "registry/one";
pub(super) const CHECKER: &str = "registry/two";
pub(super) const EXCHANGE: &str = "exchange/sh";
pub(super) const BANK: &str = "bank/102";
/// The reference price of the only instrument.
pub(super) const CLOSE_FEN: i64 = 8_000;

pub(super) fn date(number: u32) -> Date {
    Date::from_number(number).expect("a date")
}

pub(super) fn cea() -> Instrument {
    Instrument::from_text("CEA-2025").expect("an instrument")
}

pub(super) fn goods(account: u64, tonnes: i64) -> Posting {
    Posting::Goods { account, instrument: cea(), part: PositionPart::Registered, tonnes }
}

/// Money moves from a control account of bank 102 to an account.
pub(super) fn paid(pot: CashPot, account: u64, fen: i64) -> Vec<Posting> {
    vec![
        Posting::Cash { account, bank: 102, part: CashPart::Available, fen },
        Posting::CashPot { bank: 102, pot, fen: -fen },
    ]
}

/// Account 2 at bank 102 buys from account 1 at bank 103.
pub(super) fn trade(number: u64, way: TradeWay, tonnes: i64, price_fen: i64) -> TradeLine {
    TradeLine {
        number,
        way,
        instrument: cea(),
        buyer: 2,
        seller: 1,
        buyer_bank: 102,
        seller_bank: 103,
        tonnes,
        price_fen,
        traded_at_ms: 0,
    }
}

pub(super) struct Journal {
    events: Vec<Event>,
    trades: BTreeMap<Date, Vec<TradeLine>>,
    today: u32,
    parameters: u64,
}

impl Journal {
    /// The banks 102 and 103 and the instrument are set up on Tuesday.
    pub(super) fn new() -> Self {
        let (events, trades) = Default::default();
        let mut journal = Self { events, trades, today: WEDNESDAY - 1, parameters: 0 };
        let founded = EventKind::Founded { cluster_id: "test".into(), layout: "dual-city".into() };
        journal.add("operator/1", founded);
        for bank in [102, 103] {
            journal.add(OFFICER, EventKind::BankOpened { bank, name: "bank".into() });
        }
        let (instrument, reference_price_fen) = (cea(), CLOSE_FEN);
        journal.add(OFFICER, EventKind::InstrumentRegistered { instrument, reference_price_fen });
        journal.on(WEDNESDAY);
        journal
    }

    pub(super) fn event_count(&self) -> u64 {
        self.events.len() as u64
    }

    /// Records the following events on another day.
    pub(super) fn on(&mut self, day: u32) -> &mut Self {
        self.today = day;
        self
    }

    pub(super) fn add(&mut self, actor: &str, what: EventKind) -> &mut Self {
        self.post(actor, what, Vec::new())
    }

    /// Adds an event in a new log entry, at the first millisecond of the day in Beijing.
    pub(super) fn post(
        &mut self,
        actor: &str,
        what: EventKind,
        postings: Vec<Posting>,
    ) -> &mut Self {
        let number = self.events.len() as u64 + 1;
        let (ledger_time_ms, actor) = (date(self.today).midnight_ms(), actor.to_owned());
        let (log_index, salt) = (number, None);
        self.events.push(Event { number, log_index, ledger_time_ms, actor, what, postings, salt });
        self
    }

    /// Moves the last event into the log entry of the event before it.
    pub(super) fn in_same_entry(&mut self) -> &mut Self {
        if let [.., before, last] = &mut self.events[..] {
            last.log_index = before.log_index;
        }
        self
    }

    pub(super) fn by_two(&mut self, what: EventKind, postings: Vec<Posting>) -> &mut Self {
        self.post(CHECKER, what, postings).approve()
    }

    pub(super) fn approve(&mut self) -> &mut Self {
        self.add(CHECKER, EventKind::Approved { proposal: 1, maker: OFFICER.into() })
            .in_same_entry()
    }

    /// Sets a parameter from today on.
    pub(super) fn set(&mut self, name: ParameterName, year: Option<u64>, value: &str) -> &mut Self {
        self.parameters += 1;
        let row = EventKind::ParameterSet {
            parameter: self.parameters,
            name,
            instrument: None,
            year,
            value: value.into(),
            valid_from: date(self.today),
            document: "notice".into(),
        };
        self.by_two(row, Vec::new())
    }

    pub(super) fn open_account(&mut self, account: u64, holder: HolderKind) -> &mut Self {
        let (uscc, name) = Default::default();
        self.add(OFFICER, EventKind::AccountOpened { account, uscc, name, holder })
    }

    pub(super) fn deposit(&mut self, fen: i64) -> &mut Self {
        self.post(OFFICER, EventKind::Deposited {}, paid(CashPot::Deposited, 2, fen))
    }

    pub(super) fn balance(&mut self, actor: &str, as_of: u32, balance_fen: i64) -> &mut Self {
        self.add(actor, EventKind::BalanceReported { bank: 102, as_of: date(as_of), balance_fen })
    }

    pub(super) fn open_day(&mut self) -> &mut Self {
        self.add(
            OFFICER,
            EventKind::DayOpened { date: date(self.today), topup_window_ms: 7_200_000 },
        )
    }

    /// Appends trades to today's trades, and returns the date, their first position and count.
    fn append(&mut self, trades: &[TradeLine]) -> (Date, u64, u64) {
        let all = self.trades.entry(date(self.today)).or_default();
        let first = all.len() as u64 + 1;
        all.extend(trades);
        (date(self.today), first, trades.len() as u64)
    }

    pub(super) fn accept(&mut self, trades: &[TradeLine]) -> &mut Self {
        let ((date, first, count), trades_sha256) = (self.append(trades), [0; 32]);
        self.add(
            EXCHANGE,
            EventKind::TradesAccepted { date, chunk: 1, first, count, trades_sha256 },
        )
    }

    pub(super) fn settle(&mut self, trades: &[TradeLine]) -> &mut Self {
        let ((date, first, count), trades_sha256) = (self.append(trades), [0; 32]);
        self.add(EXCHANGE, EventKind::TradesSettled { date, first, count, trades_sha256 })
    }

    /// Closes today at a price, and delivers all trades except those at the held positions.
    pub(super) fn deliver(&mut self, close_fen: i64, held: &[u64]) -> &mut Self {
        let (date, after_last, _) = self.append(&[]);
        let (closes, trades_sha256) = (vec![(cea(), close_fen)], [0; 32]);
        let closed =
            EventKind::DayClosed { date, trades: 0, tonnes: 0, fen: 0, trades_sha256, closes };
        let held = held.iter().map(|position| (*position, TradeStatus::HeldForCash)).collect();
        let delivered = EventKind::TradesDelivered { date, first: 1, count: after_last - 1, held };
        self.add(EXCHANGE, closed).add(EXCHANGE, delivered)
    }

    pub(super) fn retry(&mut self, trade: u64, status: TradeStatus) -> &mut Self {
        let results = vec![(trade, status)];
        self.add(OFFICER, EventKind::HeldTradesTried { date: date(self.today), results })
    }

    pub(super) fn finalize(&mut self) -> &mut Self {
        self.add(OFFICER, EventKind::DayFinal { date: date(self.today) })
    }

    pub(super) fn run(&self, day: u32, state: ReportState) -> (Report, ReportState) {
        let (mut reporter, mut setbacks) = (Reporter::new(date(day), state), Setbacks::default());
        self.events.iter().for_each(|event| _ = setbacks.learn(event));
        for event in &self.events[reporter.state.event_count() as usize..] {
            let (bytes, event) = (event.to_bytes(), &setbacks.correct(event.clone()));
            for range in reporter.take(&bytes, event).expect("a valid event") {
                let trades = &self.trades[&range.date][range.first as usize - 1..];
                reporter.take_trades(event, range.first, &trades[..range.count as usize]);
            }
        }
        reporter.finish()
    }

    /// Also asserts that resuming from a saved state gives the same report.
    pub(super) fn report(&self, day: u32) -> Report {
        let (report, state) = self.run(day, ReportState::default());
        let state = ReportState::read(&state.to_bytes()[..]).expect("a state");
        assert_eq!(self.run(day, state).0, report);
        report
    }

    /// Today's lines above the routine level.
    pub(super) fn listed(&self) -> Vec<String> {
        self.listed_on(self.today)
    }

    /// Each line above the routine level as its code, followed by its fen and tonnes.
    pub(super) fn listed_on(&self, day: u32) -> Vec<String> {
        let lines = self.report(day).lines.into_iter();
        let lines = lines.filter(|line| line.kind.level() != Level::Routine);
        lines
            .map(|line| {
                let fen = line.fen.map(|fen| format!(" {fen} fen")).unwrap_or_default();
                let tonnes = line.tonnes.map(|tonnes| format!(" {tonnes} t")).unwrap_or_default();
                format!("{}{fen}{tonnes}", line.kind.code())
            })
            .collect()
    }

    /// Today's only line of a kind.
    pub(super) fn only(&self, kind: Kind) -> Exception {
        let mut lines = self.report(self.today).lines;
        lines.retain(|line| line.kind == kind);
        assert_eq!(lines.len(), 1, "{lines:#?}");
        lines.remove(0)
    }
}

pub(super) const NOTHING: [&str; 0] = [];
