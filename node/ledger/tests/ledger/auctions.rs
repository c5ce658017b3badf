//! One-way auctions: notices, the trades under them, and an authority as seller.

use registry_ledger::{
    AUCTIONS_PER_DAY_LIMIT, AccountId, AuctionNotice, AuctionSide, Command, DayState, Fen,
    FreePosition, Hours, LedgerTime, Price, Quantity, Reason, Restricted, Trade, TradeKind, Volume,
};

use crate::fixture::*;

/// Firm 1 sells up to 250 t at 60.00 to 70.00, far outside any band.
pub(crate) fn notice() -> AuctionNotice {
    AuctionNotice {
        reference: "A-1".to_owned(),
        date: today(),
        instrument: cea(),
        side: AuctionSide::Sell,
        applicant: SELLER,
        quantity: Quantity(250),
        lowest: Price(6_000),
        highest: Some(Price(7_000)),
        hours: hours("10:00-11:00"),
    }
}

fn hours(text: &str) -> Hours {
    Hours::parse(text).unwrap()
}

pub(crate) fn announce(notice: AuctionNotice) -> Command {
    Command::AnnounceAuction { notice: Box::new(notice), province: None }
}

fn changed(change: impl Fn(&mut AuctionNotice)) -> Command {
    let mut notice = notice();
    change(&mut notice);
    announce(notice)
}

fn second(side: AuctionSide, applicant: AccountId, during: &str) -> Command {
    let reference = "A-2".to_owned();
    announce(AuctionNotice { reference, side, applicant, hours: hours(during), ..notice() })
}

pub(crate) fn of_hubei(change: fn(&mut AuctionNotice)) -> Command {
    let mut notice = AuctionNotice { applicant: OWN, ..notice() };
    change(&mut notice);
    Command::AnnounceAuction { notice: Box::new(notice), province: Some(hubei()) }
}

/// 100 t at 60.00.
pub(crate) fn bid(number: u64) -> Trade {
    Trade { kind: TradeKind::Auction, price: Price(6_000), ..trade(number) }
}

fn bid_at(ms_after_ten: i64) -> Trade {
    Trade { traded_at: LedgerTime(bid(1).traded_at.0 + ms_after_ten), ..bid(1) }
}

fn announced() -> World {
    market().after([announce(notice()), open_day(today())])
}

fn auctioned(world: &World) -> i64 {
    world.ledger.auctioned(&notice()).0
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::FieldMissing, "notice.reference", || (market(), changed(|it| it.reference.clear()))),
    (Reason::NotPositive, "notice.quantity_tco2e", || (market(), changed(|it| it.quantity.0 = 0))),
    (Reason::OutOfRange, "notice.lowest_price_yuan", || (market(), changed(|it| it.lowest.0 = 0))),
    (Reason::OutOfRange, "notice.lowest_price_yuan", || {
        (market(), changed(|it| it.lowest.0 = 7_001))
    }),
    (Reason::WrongInstrument, "notice.instrument", || {
        (market(), changed(|it| it.instrument = code("CEA-2030")))
    }),
    (Reason::UnknownAccount, "notice.account_id", || {
        (market(), changed(|it| it.applicant = NOBODY))
    }),
    (Reason::NotTradingDay, "notice.date", || {
        (market(), changed(|it| it.date = date("2021-12-18")))
    }),
    (Reason::NotTradingDay, "notice.date", || {
        (announced(), changed(|it| it.date = date("2021-12-15")))
    }),
    (Reason::DayState, "notice.date", || (announced().until(DayState::Closed), announce(notice()))),
    (Reason::AuctionConflict, "notice.reference", || {
        (announced().streamed(&[bid(1)]), changed(|it| it.quantity.0 = 999))
    }),
    (Reason::AuctionConflict, "notice.hours", || {
        (announced(), second(AuctionSide::Sell, SELLER, "11:00-12:00"))
    }),
    (Reason::AuctionConflict, "notice.hours", || {
        (announced(), second(AuctionSide::Buy, BUYER, "09:00-10:00"))
    }),
    (Reason::TooLong, "notice.date", || {
        let nth = |n: u32| {
            let during = hours(&format!("{0:02}:{1}0-{0:02}:{1}5", n / 6, n % 6));
            changed(|it| (it.reference, it.hours) = (n.to_string(), during.clone()))
        };
        (market().after((0..AUCTIONS_PER_DAY_LIMIT).map(nth)), nth(AUCTIONS_PER_DAY_LIMIT))
    }),
    (Reason::UnknownAuction, "trade.kind", || {
        (market().after([open_day(today())]), settle(bid(1)))
    }),
    (Reason::UnknownAuction, "trade.kind", || (announced(), settle(bid_at(-1)))),
    (Reason::UnknownAuction, "trade.kind", || (announced(), settle(bid_at(HOUR_MS + 1_000)))),
    (Reason::UnknownAuction, "trade.kind", || {
        (announced(), settle(Trade { seller: BUYER, buyer: SELLER, ..bid(1) }))
    }),
    (Reason::UnknownAuction, "trade.kind", || {
        (announced(), settle(Trade { instrument: code("CEA-2021"), ..bid(1) }))
    }),
    (Reason::TradeTime, "trade.traded_at_ms", || (announced(), settle(bid_at(24 * HOUR_MS)))),
    (Reason::PriceLimit, "trade.price_yuan", || {
        (announced(), settle(Trade { price: Price(5_999), ..bid(1) }))
    }),
    (Reason::PriceLimit, "trade.price_yuan", || {
        (announced(), settle(Trade { price: Price(7_001), ..bid(1) }))
    }),
    (Reason::OutOfRange, "trade.quantity_tco2e", || {
        (announced(), settle(Trade { quantity: Quantity(i64::MAX), ..bid(1) }))
    }),
    (Reason::TradeSize, "chunk.trades[2].quantity_tco2e", || {
        (announced(), submit(1, &[bid(1), bid(2), bid(3)]))
    }),
    (Reason::TradeSize, "trade.quantity_tco2e", || {
        (announced().streamed(&[bid(1)]).after([settle(bid(2))]), settle(bid(3)))
    }),
    (Reason::AccountKind, "notice.account_id", || (market(), changed(|it| it.applicant = OWN))),
    (Reason::AccountKind, "notice.account_id", || {
        (market(), of_hubei(|it| it.side = AuctionSide::Buy))
    }),
    (Reason::AccountKind, "notice.account_id", || (market(), of_hubei(|it| it.applicant = SELLER))),
    (Reason::AccountKind, "notice.account_id", || {
        let notice = Box::new(AuctionNotice { applicant: OWN, ..notice() });
        (market(), Command::AnnounceAuction { notice, province: Some(shanghai()) })
    }),
    (Reason::AccountFrozen, "notice.account_id", || {
        (market().after([freeze(OWN)]), of_hubei(|_| ()))
    }),
    (Reason::AccountRestricted, "notice.account_id", || {
        (market().after([restrict(OWN, Restricted::Units)]), of_hubei(|_| ()))
    }),
    (Reason::AccountRestricted, "notice.account_id", || {
        (market().after([restrict(OWN, Restricted::Trading)]), of_hubei(|_| ()))
    }),
    (Reason::InsufficientHolding, "notice.quantity_tco2e", || {
        (market(), of_hubei(|it| it.quantity.0 = 1_000_001))
    }),
];

#[test]
fn an_auction_settles_like_any_trade_and_is_in_no_open_high_low_or_close() {
    let last = Trade { quantity: Quantity(150), price: Price(7_000), ..bid_at(HOUR_MS + 999) };
    let it = Checked::new(announced()).streamed(&[bid(2), last, trade(3)]).until(DayState::Final);
    let it = it.day("2021-12-17", &[], DayState::Open);
    let line = it.lean.daily_price(cea(), today()).unwrap();
    assert_eq!([line.open, line.high, line.low, Some(line.close)], [Some(Price(4_306)); 4]);
    assert_eq!(line.auction, Volume { quantity: Quantity(250), amount: Fen(1_650_000) });
    assert_eq!(it.lean.candles(cea(), None, None, 1)[0].volume, Quantity(350));
    assert_eq!(it.lean.statement(today(), BUYER).unwrap().bought, Fen(2_080_600));
    assert_eq!(holding(&it.world, BUYER, cea()).trading, Quantity(350));
    assert_eq!(it.lean.auctioned(&notice()), Quantity(250));
    it.check_history();
}

#[test]
fn no_threshold_binds_and_a_buyer_may_be_the_applicant() {
    let buying = changed(|it| {
        (it.side, it.applicant, it.highest) = (AuctionSide::Buy, BUYER, None);
        it.quantity.0 = 130_001;
    });
    let large = Trade { quantity: Quantity(130_000), price: Price(20_000), ..bid(1) };
    let small = Trade { quantity: Quantity(1), ..bid(2) };
    let it =
        Checked::new(market()).after([buying, open_day(today()), settle(large), settle(small)]);
    assert_eq!(holding(&it.world, BUYER, cea()).pending_in, Quantity(130_001));
    assert_eq!(it.world.ledger.last_day_traded(Some(cea())), Some(today()));
}

#[test]
fn notices_that_no_trade_can_mistake_stand_side_by_side_and_one_without_trades_is_replaced() {
    let others = [
        second(AuctionSide::Sell, SELLER, "11:01-12:00"),
        second(AuctionSide::Sell, POOR, "10:00-11:00"),
        changed(|it| (it.reference, it.instrument) = ("A-3".to_owned(), code("CEA-2021"))),
        Command::SuspendDay(today()),
        changed(|it| it.quantity.0 = 7),
    ];
    let it = Checked::new(announced()).after(others);
    let notices = it.world.ledger.auctions_of(today()).map(|(number, it)| (number, it.quantity.0));
    assert_eq!(notices.collect::<Vec<_>>(), [(1, 7), (2, 250), (3, 250), (4, 250)]);
    announced().after([second(AuctionSide::Buy, SELLER, "10:00-11:00")]);
}

#[test]
fn a_trade_that_is_replaced_or_voided_gives_its_tonnes_back_to_the_notice() {
    let mut it = Checked::new(announced()).streamed(&[bid(1), bid(2)]).until(DayState::Disputed);
    let sized = |tonnes| Some(Trade { quantity: Quantity(tonnes), ..bid(2) });
    assert_eq!(it.refused(amend(2, sized(151))).reason, Reason::TradeSize);
    let it = it.after([amend(2, sized(150)), amend(1, None), amend(2, sized(250))]);
    assert_eq!(auctioned(&it.world), 250);
    let it = it.after([amend(2, Some(trade(2))), changed(|it| it.quantity.0 = 1)]);
    assert_eq!(it.world.ledger.daily_price(cea(), today()).unwrap().auction, Volume::default());
}

#[test]
fn an_authority_proposes_its_sale_itself_and_what_it_lacks_comes_from_registered() {
    let mut world = market();
    let approve = proposed_by(&mut world, "province/31", of_hubei(|_| ()));
    assert_eq!(world.refused_as(OFFICER, approve).reason, Reason::WrongDeciders);
    let approve = proposed_by(&mut world, "province/42", of_hubei(|_| ()));
    let positions = |it: &Checked| {
        let held = holding(&it.world, OWN, cea());
        (held.registered.0, held.trading.0)
    };
    let it = Checked::new(world).after([approve]);
    assert_eq!(positions(&it), (999_750, 250));
    let it = it.after([of_hubei(|it| it.quantity.0 = 300), of_hubei(|it| it.quantity.0 = 200)]);
    assert_eq!(positions(&it), (999_700, 300));

    let it = it.day("2021-12-16", &[Trade { seller: OWN, ..bid(1) }], DayState::Final);
    let (from, quantity) = (FreePosition::Trading, Quantity(200));
    let it = it.after([Command::MoveHolding { account: OWN, instrument: cea(), from, quantity }]);
    assert_eq!(positions(&it), (999_900, 0));
    assert_eq!(it.world.ledger.statement(today(), OWN).unwrap().sold, Fen(600_000));
    it.check_history();
}

/// Hubei's second auction of 250 t, on the next day.
fn next_of_hubei() -> Command {
    of_hubei(|notice| notice.date = date("2021-12-17"))
}

fn set_aside(it: &Checked) -> i64 {
    holding(&it.world, OWN, cea()).trading.0
}

#[test]
fn each_auction_of_a_province_has_its_own_allowances() {
    let it = Checked::new(market()).after([of_hubei(|_| {}), next_of_hubei()]);
    let replacement = of_hubei(|notice| notice.quantity = Quantity(260));
    let tonnes = [set_aside(&it), set_aside(&it.after([replacement]))];
    assert_eq!(tonnes, [500, 510]);
}

#[test]
fn an_auction_keeps_its_unsettled_allowances_until_its_day_is_delivered() {
    let bid = |number| Trade { seller: OWN, ..bid(number) };
    for (state, expected) in
        [(DayState::Open, 400), (DayState::Confirmed, 400), (DayState::Delivered, 250)]
    {
        let it =
            Checked::new(market()).after([of_hubei(|_| {}), open_day(today()), settle(bid(1))]);
        let it = it.streamed(&[bid(2)]).until(state).after([next_of_hubei()]);
        assert_eq!(set_aside(&it), expected, "{state:?}");
    }
}

#[test]
fn an_auction_keeps_its_allowances_while_a_trade_is_held() {
    let unpaid = Trade { seller: OWN, buyer: POOR, ..bid(1) };
    let it = Checked::new(market()).after([of_hubei(|_| {})]).day(
        "2021-12-16",
        &[unpaid],
        DayState::Delivered,
    );
    assert_eq!(set_aside(&it.after([next_of_hubei()])), 500);
}
