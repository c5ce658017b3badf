//! Instruments as they are published, the opening price, and the previous close after a gap.

use registry_ledger::{Command, DayState, LedgerTime, Price, Reason, Trade};

use crate::auctions::{announce, bid, notice};
use crate::fixture::*;

pub(crate) fn previous_close(day: &str, price: i64) -> Command {
    let (date, price, document) = (date(day), Price(price), "notice 9".to_owned());
    Command::SetPreviousClose { date, instrument: cea(), price, document }
}

/// Made so long after ten.
pub(crate) fn listed(number: u64, ms: i64, price: i64) -> Trade {
    let traded_at = LedgerTime(trade(1).traded_at.0 + ms);
    Trade { traded_at, price: Price(price), ..trade(number) }
}

fn open() -> World {
    market().after([open_day(today())])
}

/// With a listed trade on a day, and a later one open.
fn traded_then_open(first: &str, second: &str) -> World {
    market().day(first, &[trade(1)], DayState::Final).day(second, &[], DayState::Open)
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::NotIssuedHere, "instrument", || {
        let (instrument, reference_price) = (code("CEA-2019"), Price(1));
        (market(), Command::RegisterInstrument { instrument, reference_price })
    }),
    (Reason::UnknownDay, "date", || (market(), previous_close("2021-12-16", 1))),
    (Reason::NotPositive, "price_yuan", || (open(), previous_close("2021-12-16", 0))),
    (Reason::NoGap, "instrument", || {
        (open().streamed(&[trade(1)]), previous_close("2021-12-16", 1))
    }),
    (Reason::NoGap, "instrument", || {
        (open().after([announce(notice()), settle(bid(1))]), previous_close("2021-12-16", 1))
    }),
    (Reason::NoGap, "instrument", || {
        (traded_then_open("2021-12-17", "2021-12-20"), previous_close("2021-12-20", 1))
    }),
    (Reason::NoGap, "instrument", || {
        let holiday = Command::SetHolidays(vec![date("2021-12-17")]);
        let world = traded_then_open("2021-12-16", "2021-12-20").after([holiday]);
        (world, previous_close("2021-12-20", 1))
    }),
];

#[test]
fn codes_are_published_with_2019_and_2020_as_one() {
    let codes = ["CEA-2019", "CEA-2020", "CEA-2021", "CEA-2025", "CCER"];
    assert_eq!(codes.map(|it| code(it).published()), ["CEA", "CEA", "CEA21", "CEA25", "CCER"]);
}

#[test]
fn the_earliest_listed_trade_opens_and_of_two_at_one_time_the_first_to_arrive() {
    let opening = |it: &Checked| it.world.ledger.daily_price(cea(), today()).unwrap().open;
    let it = Checked::new(open()).streamed(&[listed(1, 5, 4_301)]);
    let it = it.streamed(&[listed(2, 3, 4_302), listed(3, 3, 4_303), listed(4, 4, 4_304)]);
    assert_eq!(opening(&it), Some(Price(4_302)));
    let it = it.until(DayState::Disputed).after([amend(2, None)]);
    assert_eq!(opening(&it), Some(Price(4_303)));
    let it = it.after([amend(1, Some(listed(1, 0, 4_301)))]);
    assert_eq!(opening(&it), Some(Price(4_301)));
}

#[test]
fn a_day_without_a_listed_trade_repeats_the_close_under_its_date() {
    let it = Checked::new(market()).day("2021-12-16", &[listed(1, 0, 4_400)], DayState::Final);
    let it = it.day("2021-12-17", &[], DayState::Final);
    let line = it.lean.daily_price(cea(), date("2021-12-17")).unwrap();
    assert_eq!((line.open, line.high, line.low, line.close), (None, None, None, Price(4_400)));
    assert_eq!(it.lean.instruments()[1].code, cea());
    assert_eq!(it.lean.instruments()[1].last_close_date, Some(line.date));
}

#[test]
fn after_a_gap_limits_and_close_follow_from_the_previous_close_that_was_set() {
    let skipped = traded_then_open("2021-12-16", "2021-12-20");
    let quiet = traded_then_open("2021-12-16", "2021-12-17").until(DayState::Final);
    for world in [skipped, quiet.day("2021-12-20", &[], DayState::Open)] {
        let date = date("2021-12-20");
        let world = world.after([previous_close("2021-12-20", 7_000)]);
        let mut it = Checked::new(world).after([previous_close("2021-12-20", 8_000)]);
        let closed = it.world.clone().until(DayState::Closed);
        assert_eq!(closed.ledger.daily_price(cea(), date).unwrap().close, Price(8_000));

        let at = |price| Command::SettleTrade { date, trade: traded_on(date, listed(1, 0, price)) };
        assert_eq!(it.refused(at(7_199)).reason, Reason::PriceLimit);
        it.play(at(7_200));
    }
}

#[test]
fn a_trading_day_that_was_skipped_is_never_opened() {
    let mut world = traded_then_open("2021-12-16", "2021-12-20").until(DayState::Final);
    assert_eq!(world.refused(open_day(date("2021-12-17"))).reason, Reason::DayOrder);
}

#[test]
fn a_day_opens_with_its_earliest_trade() {
    let it = Checked::new(World::open()).streamed(&[listed(1, 5, 4_301), listed(2, 3, 4_302)]);
    assert_eq!(it.world.ledger.daily_price(cea(), today()).unwrap().open, Some(Price(4_302)));
}
