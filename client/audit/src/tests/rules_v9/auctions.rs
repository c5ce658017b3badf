//! Auctions against their notices.

use super::*;
use crate::PositionPart::{Registered, Trading};
use crate::tests::account_lifecycle::stories::frozen;
use crate::{AuctionNotice, AuctionSide, RestrictionScope};

fn notice() -> AuctionNotice {
    AuctionNotice {
        reference: "N-1".to_owned(),
        date: date(OPEN_DAY),
        instrument: cea(),
        side: AuctionSide::Sells,
        applicant: SELLER,
        tonnes: 150,
        lowest_price_fen: 8_000,
        highest_price_fen: Some(9_000),
        hours: "10:00-11:00".to_owned(),
    }
}

fn announced(auction: u64, notice: AuctionNotice) -> Entry {
    alone(EXCHANGE, (EventKind::AuctionAnnounced { auction, notice }, vec![]))
}

fn first() -> Entry {
    announced(1, notice())
}

/// Far beyond the day's bands.
fn bid() -> TradeLine {
    TradeLine { way: TradeWay::Auction, price_fen: 8_000, ..traded(SELLER, BUYER) }
}

#[test]
fn a_trade_keeps_to_its_notice_and_is_in_no_close() {
    let books = sound(&all![first(), delivered(bid(), None), finished()]).books;
    assert_eq!(books.instruments[&cea()].last_close_fen, 4_310);
    assert_eq!(books.tonnes(SELLER, cea(), Trading), 500);
    let buys = AuctionNotice {
        side: AuctionSide::Buys,
        applicant: BUYER,
        hours: String::new(),
        ..notice()
    };
    sound(&[announced(1, buys), settled(bid())]);
    let late = bid().traded_at_ms + HOUR_MS + 1_000;
    for (trade, what) in [
        (TradeLine { price_fen: 7_999, ..bid() }, "price of auction trade"),
        (TradeLine { price_fen: 9_001, ..bid() }, "price of auction trade"),
        (TradeLine { tonnes: 151, ..bid() }, "quantity of auction trade"),
        (TradeLine { traded_at_ms: late, ..bid() }, "notice that covers trade"),
        (TradeLine { seller: BUYER, buyer: SELLER, ..bid() }, "notice that covers trade"),
        (TradeLine { instrument: code("CCER"), ..bid() }, "notice that covers trade"),
    ] {
        forged(&[first(), streamed(trade)], what);
    }
    forged(&[settled(bid())], "notice that covers trade");
}

#[test]
fn all_trades_that_stand_share_the_tonnes_of_a_notice() {
    let second = |tonnes| {
        let mut entry = settled(TradeLine { number: 22, tonnes, ..bid() });
        let EventKind::TradesSettled { first, .. } = &mut entry.events[0].0 else { unreachable!() };
        *first = 2;
        entry
    };
    sound(&[first(), streamed(bid()), second(50)]);
    forged(&[first(), streamed(bid()), second(51)], "quantity of auction trade 22");
    let amended = |tonnes: Option<i64>| {
        let after = tonnes.map(|tonnes| TradeLine { tonnes, ..bid() });
        let what = EventKind::TradeAmended {
            date: date(OPEN_DAY),
            before: bid(),
            after,
            reason: String::new(),
        };
        all![first(), cleared(bid()), disputed(), plain(what)]
    };
    sound(&amended(Some(150)));
    forged(&amended(Some(151)), "quantity of auction trade");
    sound(&all![amended(None), first()]);
    forged(&all![amended(Some(1)), first()], "auction notice that is replaced");
}

#[test]
fn no_trade_can_be_of_two_notices() {
    let other = |side, applicant, hours: &str| {
        let (reference, hours) = ("N-2".to_owned(), hours.to_owned());
        [first(), announced(2, AuctionNotice { reference, side, applicant, hours, ..notice() })]
    };
    sound(&other(AuctionSide::Sells, SELLER, "11:01-12:00"));
    sound(&other(AuctionSide::Sells, BUYER, ""));
    sound(&other(AuctionSide::Buys, SELLER, ""));
    forged(&other(AuctionSide::Sells, SELLER, "11:00-12:00"), "notices that overlap");
    forged(&other(AuctionSide::Buys, BUYER, ""), "notices that overlap");
    forged(&[first(), announced(2, notice())], "number assigned to the auction");
}

#[test]
fn a_notice_is_the_exchanges_for_a_day_that_takes_trades() {
    let on = |day| announced(1, AuctionNotice { date: date(day), ..notice() });
    sound(&[
        on(20_211_220),
        officers((EventKind::DaySuspended { date: date(OPEN_DAY) }, vec![])),
        first(),
    ]);
    forged(&[on(DAY)], "still accepts trades");
    forged(&[on(20_211_218)], "still accepts trades");
    forged(&all![cleared(traded(SELLER, BUYER)), first()], "still accepts trades");
    forged(&[first().by("firm/1")], "expected the exchange");
    forged(&[first().by_two(MAKER, OFFICER)], "kind of account 1");
    forged(&[announced(1, AuctionNotice { lowest_price_fen: 9_001, ..notice() })], "lowest price");
}

#[test]
fn an_authority_sells_by_a_proposal_of_its_province_or_an_officer() {
    let of_hubei = |side, tonnes: i64| {
        let what = EventKind::AuctionAnnounced {
            auction: 1,
            notice: AuctionNotice { applicant: POOR, side, ..notice() },
        };
        let lines = moved(POOR, Registered, Trading, tonnes);
        alone(OFFICER, (what, lines)).by_two("province/42", OFFICER)
    };
    let sells = || of_hubei(AuctionSide::Sells, 50);
    assert_eq!(sound(&[sells()]).books.tonnes(POOR, cea(), Trading), 150);
    forged(&[of_hubei(AuctionSide::Sells, 150)], "postings");
    forged(&[of_hubei(AuctionSide::Buys, 50)], "side of a provincial authority");
    forged(&[sells().by(EXCHANGE)], "Approval");
    sound(&[sells().by_two(MAKER, OFFICER)]);
    forged(&[sells().by_two("province/31", OFFICER)], "maker of the operation");
    forged(&[frozen(POOR), sells()], "account 3 is frozen");
    forged(&[restricted(POOR, RestrictionScope::Units), sells()], "restrictions of account 3");
}

#[test]
fn each_auction_of_an_authority_gets_its_own_allowances_since_version_16() {
    let on = |day, tonnes| {
        let notice = AuctionNotice { applicant: POOR, date: date(day), ..notice() };
        officers((
            EventKind::AuctionAnnounced { auction: 1, notice },
            moved(POOR, Registered, Trading, tonnes),
        ))
    };
    let (first, sale) = (on(OPEN_DAY, 50), TradeLine { seller: POOR, ..bid() });
    sound_under(15, &all![first, on(MONDAY, 0)]);
    forged_under(16, &all![first, on(MONDAY, 0)], "postings");
    sound_under(16, &all![first, on(OPEN_DAY, 0), on(MONDAY, 150)]);
    sound_under(16, &all![first, settled(sale), on(MONDAY, 150)]);
    sound_under(16, &all![first, delivered(sale, None), on(MONDAY, 100)]);
    let held =
        delivered(TradeLine { buyer: LOADED, ..sale }, Some(crate::TradeStatus::HeldForCash));
    sound_under(16, &all![first, held, on(MONDAY, 150)]);
}
