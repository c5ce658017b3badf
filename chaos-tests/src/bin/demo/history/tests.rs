//! The days that are planned, and the files that are refused.

use std::collections::BTreeMap;

use registry_market_files::sample::{AuctionFigures, DayFigures, PublishedDay};
use time::macros::date;

use super::*;

const SHIPPED: &str = include_str!("../../../../../deploy/sample-days/figures.csv");
const TODAY: Date = date!(2026 - 12 - 25);

fn days(file: &str, recent_days: usize, seed: u64) -> anyhow::Result<Days> {
    let published = Published::read("days.csv", file.as_bytes())?;
    let mut recent: Vec<Date> = calendar::trading_days_before(TODAY).take(recent_days).collect();
    recent.reverse();
    let plan = Plan {
        published: &published,
        shown: published.busiest(None)?,
        recent: &recent,
        acts_from: None,
        today: TODAY,
        traders: &Population::generate(TRADERS, seed),
        seed,
    };
    plan.days()
}

/// Days on which 10 t trade at the previous close: date, price, instrument.
fn file(rows: &[(&str, u32, &str)]) -> String {
    let rows = rows.iter().map(|(date, yuan, instrument)| {
        format!("{date},{}10,{},0,0,{instrument}\n", format!("{yuan},").repeat(5), yuan * 10)
    });
    format!("{}\n{}", SHIPPED.lines().next().expect("a header"), rows.collect::<String>())
}

/// Every day begins where the one before it ended, and its trades add up to its figures.
fn assert_chained(days: &Days, seed: u64) {
    let mut closes = BTreeMap::new();
    for Line { day, trades, .. } in days.values().flatten() {
        let PublishedDay { instrument, figures, auctions, .. } = day;
        let DayFigures { date, previous_close_fen, close_fen, .. } = *figures;
        let before = closes.insert(instrument, close_fen).unwrap_or(previous_close_fen);
        assert_eq!(before, previous_close_fen, "{instrument} on {date}, seed {seed}");
        if !trades.is_empty() {
            let traded = DayFigures::of_trades(date, previous_close_fen, trades);
            assert_eq!(traded, *figures, "{instrument}, seed {seed}");
            assert_eq!(AuctionFigures::of_trades(trades), *auctions, "{instrument}, seed {seed}");
        }
    }
}

#[test]
fn a_year_leads_through_every_published_day() -> anyhow::Result<()> {
    for seed in 0..8 {
        let days = days(SHIPPED, YEAR_DAYS.into(), seed)?;
        assert_chained(&days, seed);
        assert_eq!(days.values().flatten().filter(|line| line.is_published).count(), 12);
        assert!(days.len() < 290, "{} days, seed {seed}", days.len());
        for date in calendar::trading_days_before(TODAY).take(YEAR_DAYS.into()) {
            let published: Vec<bool> = days[&date].iter().map(|line| line.is_published).collect();
            assert!(published == [true] || published == [false; 3], "{date}, seed {seed}");
        }
        assert!(!days.contains_key(&date!(2026 - 02 - 17)), "the Spring Festival");
    }
    Ok(())
}

#[test]
fn generated_days_are_small_varied_and_the_seeds_own() -> anyhow::Result<()> {
    let year = days(SHIPPED, YEAR_DAYS.into(), 1)?;
    assert!(year == days(SHIPPED, YEAR_DAYS.into(), 1)?);
    assert!(year != days(SHIPPED, YEAR_DAYS.into(), 2)?);
    let lines: Vec<&Line> = year.values().flatten().filter(|line| !line.is_published).collect();
    let percent = |is: fn(&DayFigures) -> bool| {
        100 * lines.iter().filter(|line| is(&line.day.figures)).count() / lines.len()
    };
    assert!(lines.iter().all(|line| line.trades.len() < 25));
    let rising = percent(|day| day.session.is_some_and(|of| of.open_fen < day.close_fen));
    let with_wicks = percent(|day| {
        let session = day.session.expect("listed trades");
        let body = [session.open_fen, day.close_fen];
        body.iter().all(|fen| session.low_fen < *fen && *fen < session.high_fen)
    });
    let with_blocks = percent(|day| day.block_quantity_tco2e > 0);
    assert!((35..65).contains(&rising) && with_wicks > 95 && (10..40).contains(&with_blocks));
    Ok(())
}

#[test]
fn days_are_generated_only_where_closes_do_not_meet() -> anyhow::Result<()> {
    // Rows, in any order, and the days that are generated for them.
    let cases: [(&[_], usize); 4] = [
        (&[("2024-03-04", 100, "CEA"), ("2024-09-02", 100, "CEA")], 0),
        (&[("2024-03-05", 100, "CEA"), ("2024-03-04", 50, "CCER"), ("2024-03-04", 100, "CEA")], 0),
        (&[("2024-03-04", 100, "CEA"), ("2024-03-07", 121, "CEA")], 2),
        (&[("2024-03-07", 81, "CEA"), ("2024-03-04", 100, "CEA")], 2),
    ];
    for (rows, generated) in cases {
        let days = days(&file(rows), 0, 1)?;
        assert_chained(&days, 1);
        assert_eq!(days.values().flatten().count(), rows.len() + generated, "{rows:?}");
    }
    Ok(())
}

#[test]
fn a_previous_close_that_no_days_lead_to_is_set_after_a_gap() -> anyhow::Result<()> {
    for (yuan, expected) in [(121, &[false; 4][..]), (122, &[false, true][..])] {
        let days = days(&file(&[("2024-03-04", 100, "CEA"), ("2024-03-07", yuan, "CEA")]), 0, 1)?;
        let set: Vec<bool> = days.values().flatten().map(|line| line.follows_gap).collect();
        assert_eq!(set, expected);
    }
    Ok(())
}

#[test]
fn what_cannot_be_settled_is_refused_with_its_place() {
    let after_monday = |date, yuan| file(&[("2024-03-04", 100, "CEA"), (date, yuan, "CEA")]);
    let cases = [
        (file(&[]), "there is no row below the header"),
        (after_monday("2024-03-04", 100), "line 3, column date: this value is not valid here"),
        (after_monday("2024-03-09", 100), "line 3, column date: date 2024-03-09 is a Saturday"),
        (after_monday("2026-12-28", 100), "line 3, column date: 2026-12-28 is not between"),
        (after_monday("1989-12-29", 100), "line 3, column date: 1989-12-29 is not between"),
        (
            after_monday("2024-03-05", 101),
            "line 3, column previous_close_yuan: 101.00 cannot follow 100.00, the close of \
             CEA-2020 on 2024-03-04 in line 2: no trading day",
        ),
        (after_monday("2024-03-05", 90).replace("05,90", "05,101"), "line 3, column low_yuan: "),
    ];
    for (file, expected) in cases {
        let told = days(&file, 0, 1).expect_err(&file).to_string();
        assert!(told.starts_with(&format!("days.csv: {expected}")), "{told}");
    }
}
