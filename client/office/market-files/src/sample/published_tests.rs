//! Days with auctions. Every figure of an auction here is made up: none that was published is
//! among our sources.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

use std::collections::BTreeSet;

use super::generate_tests::shipped_days;
use super::*;

const HEADER: &str = "date,previous_close_yuan,open_yuan,high_yuan,low_yuan,close_yuan,\
                      listed_tco2e,listed_yuan,block_tco2e,block_yuan,instrument";
const QUIET: &str = "2025-03-04,80.00,,,,80.00,0,0.00,0,0.00,CEA-2024";

fn made_up(quantity_tco2e: i64, amount_fen: i64) -> AuctionFigures {
    AuctionFigures { quantity_tco2e, amount_fen }
}

fn read(headings: &str, cells: &str) -> Result<Vec<PublishedDay>, String> {
    let file = format!("{HEADER}{headings}\n{QUIET}{cells}\n");
    read_published_days(file.as_bytes()).map(|table| table.rows).map_err(|fault| fault.in_full())
}

#[test]
fn auctions_are_read_where_a_file_has_them_and_written_back_the_same() {
    let cases = [
        ("", "", made_up(0, 0)),
        (",auction_tco2e,auction_yuan", ",,", made_up(0, 0)),
        (",单向竞价成交量（吨）,单向竞价成交额", ",\"1,000\",79000.5", made_up(1_000, 7_900_050)),
    ];
    for (headings, cells, expected) in cases {
        assert_eq!(read(headings, cells).unwrap()[0].auctions, expected, "{cells}");
    }
    for (headings, cells) in [("", ""), (",auction_tco2e,auction_yuan", ",1000,79000.50")] {
        let mut text = Vec::new();
        write_published_days(&mut text, &read(headings, cells).unwrap()).unwrap();
        assert_eq!(
            String::from_utf8(text).unwrap(),
            format!("{HEADER}{headings}\n{QUIET}{cells}\n")
        );
    }
}

#[test]
fn tonnes_and_yuan_of_auctions_come_together() {
    let both = ",auction_tco2e,auction_yuan";
    for (headings, cells) in [(both, ",1000,"), (both, ",0,5.00"), (",auction_tco2e", ",1000")] {
        let told = read(headings, cells).unwrap_err();
        assert!(told.starts_with("line 2") && told.contains("the auction volume"), "{told}");
    }
}

#[test]
fn a_day_without_auctions_is_the_one_it_always_was() {
    let population = Population::generate(50, 1);
    for (figures, seed) in shipped_days().into_iter().zip(0..) {
        let before = generate_day(&figures, &population, seed, &DayOptions::default());
        let day = PublishedDay::new(DEFAULT_INSTRUMENT, figures);
        assert_eq!(day.generate(&population, seed, None).unwrap(), before.unwrap());
    }
}

#[test]
fn one_applicant_sells_exactly_the_auctions_figures_and_no_other_trade_changes() {
    let cases = [(1, 1), (2, 3), (3, 23_999), (1_000, 7_900_000), (130_000, 1_027_012_345)];
    let unnumbered = |trades: &[DayTrade]| -> Vec<DayTrade> {
        let others = trades.iter().filter(|trade| trade.kind != Method::Auction);
        others.map(|trade| DayTrade { trade_number: 0, ..trade.clone() }).collect()
    };
    for (figures, seed) in shipped_days().into_iter().zip(0..) {
        let population = Population::generate(2 + seed as usize, seed);
        let plain = PublishedDay::new(DEFAULT_INSTRUMENT, figures);
        let without = unnumbered(&plain.generate(&population, seed, None).unwrap());
        for (tonnes, fen) in cases {
            let day = plain.clone().with_auctions(made_up(tonnes, fen));
            let trades = day.generate(&population, seed, None).unwrap();
            assert_eq!(AuctionFigures::of_trades(&trades), day.auctions, "seed {seed}");
            assert_eq!(unnumbered(&trades), without, "seed {seed}");
            assert!(trades.iter().zip(1..).all(|(trade, number)| trade.trade_number == number));
            assert!(trades.is_sorted_by_key(|trade| trade.traded_at_ms));
            assert!(trades.iter().all(|trade| trade.quantity_tco2e > 0 && trade.price_fen > 0));
            let auctioned = trades.iter().filter(|trade| trade.kind == Method::Auction);
            let sellers: BTreeSet<u64> = auctioned.map(|trade| trade.seller_account).collect();
            assert_eq!(sellers.len(), 1, "seed {seed}");
            fund_day(&mut population.clone(), &trades, HeldPlan::default()).unwrap();
        }
    }
}

#[test]
fn an_amount_that_is_no_price_for_its_tonnes_is_refused_by_name() {
    let quiet = read("", "").unwrap().remove(0);
    let cases = [(10, 9), (0, 5), (-1, -1), (1, 100_000_001), (1, i64::MAX), (i64::MAX, 1)];
    for (tonnes, fen) in cases {
        let day = quiet.clone().with_auctions(made_up(tonnes, fen));
        let told = day.generate(&Population::generate(5, 1), 1, None).unwrap_err().to_string();
        assert!(told.contains("auction_"), "{told}");
    }
}
