//! Dated parameters: their values as text, which row counts, and that each binds what it names.

use registry_ledger::{
    Command, DayState, LedgerTime, PARAMETER_ROWS_LIMIT, ParameterName as Name, Price, Quantity,
    Reason, Receipt, Scope, Scoped, Setting, Trade, TradeKind, calendar,
};

use crate::fixture::*;
use crate::repo;

pub(crate) fn market() -> World {
    at_least(7, World::market())
}

/// With one row from today on, and the day open.
fn open_with(name: Name, value: &str) -> World {
    market().after([set_for(name, Scope::All, value, None), open_day(today())])
}

fn band(from: &str) -> Command {
    set_for(Name::ListedBand, Scope::All, "5", Some(from))
}

fn at(hour: i64, ms: i64) -> Trade {
    let traded_at = LedgerTime(calendar::beijing_midnight(today()).0 + hour * HOUR_MS + ms);
    Trade { traded_at, ..trade(1) }
}

fn repos_off(mut world: World) -> World {
    world.ok(set_for(Name::Repos, Scope::All, "off", None));
    world
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::WrongInstrument, "instrument", || {
        (market(), set_for(Name::BlockBand, Scope::Instrument(code("CEA-2030")), "5", None))
    }),
    (Reason::ParameterInUse, "valid_from_date", || (World::open(), band("2021-12-16"))),
    (Reason::ParameterInUse, "valid_from_date", || {
        (market(), set_for(Name::CcerShare, Scope::All, "3", Some("2021-12-15")))
    }),
    (Reason::TooLong, "name", || {
        let mut world = World::plain_market();
        for _ in 0..PARAMETER_ROWS_LIMIT {
            world.ok(band("2022-01-04"));
        }
        (world, band("2022-01-04"))
    }),
    (Reason::NotTradingDay, "date", || {
        (
            market().after([set_for(
                Name::ClosedDays,
                Scope::Year(year(2021)),
                "10-01,12-15..12-17",
                None,
            )]),
            open_day(today()),
        )
    }),
    (Reason::SwitchedOff, "", || (repos_off(market()), repo::propose_for(repo::terms(), HOUR_MS))),
    (Reason::SwitchedOff, "", || {
        let mut world = market();
        world.ok(repo::propose_for(repo::terms(), HOUR_MS));
        (repos_off(world), repo::accept(1, BUYER))
    }),
];

#[test]
fn a_value_is_kept_in_one_form_and_what_is_none_is_refused() {
    /// Texts with what is kept of them, and texts that are refused.
    type Texts<'a> = (Name, &'a [(&'a str, &'a str)], &'a [&'a str]);
    let rows: &[Texts<'_>] = &[
        (
            Name::ListedBand,
            &[("7.50", "7.5"), ("010", "10"), ("0.01", "0.01"), ("99.99", "99.99")],
            &["0", "100", "7.", ".5", "7.125", "+7", "-7", "7 ", "7%", "1e1", "７", "99999999999"],
        ),
        (Name::CcerShare, &[("0", "0"), ("100.00", "100")], &["100.01", ""]),
        (Name::BlockThreshold, &[("1", "1")], &["0", "100,000", "1.0", "9223372036854775808"]),
        (Name::SurrenderDeadline, &[("2026-12-31", "2026-12-31")], &["2026-02-30", "20261231"]),
        (
            Name::Vintages,
            &[("2025", "2025-2025"), ("2019-2099", "2019-2099")],
            &["2026-2025", "2018-2020", "2025-", "2019-2020-2021"],
        ),
        (
            Name::ListedHours,
            &[("09:30-11:30,13:00-24:00", "09:30-11:30,13:00-24:00")],
            &["9:30-11:30", "13:00-15:00,09:30-11:30", "09:00-09:00", "09:60-11:00", "23:00-24:01"],
        ),
        (
            Name::ClosedDays,
            &[("none", "none"), ("02-29..02-29,10-01..10-07", "02-29,10-01..10-07")],
            &["02-30", "10-07..10-01", "01-01..01-03,01-03", "01-01,"],
        ),
        (Name::Repos, &[("on", "on"), ("off", "off")], &["ON", "yes"]),
        (Name::BuyerDeadline, &[("0", "0"), ("010080", "10080")], &["10081", "-1", "1.5", ""]),
        (Name::SellerDeadline, &[("10080", "10080")], &["10081", "+1"]),
        (
            Name::BuyerCover,
            &[("none", "none"), ("fees", "fees"), ("fees,reserve", "fees,reserve")],
            &["", "registered", "fees,fees", "fees,reserve,fees", "fees,", "none,fees"],
        ),
        (
            Name::SellerCover,
            &[("reserve,registered", "reserve,registered")],
            &["fees", "reserve, registered"],
        ),
        (Name::ReserveAccount, &[("0", "0"), ("4294967295", "4294967295")], &["4294967296"]),
        (Name::TradingFee, &[("0", "0"), ("0.60", "0.6"), ("10", "10")], &["10.01", "0.006"]),
        (
            Name::IndexWeights,
            &[("none", "none"), ("2024=40.50,2025=59.5", "2024=40.5,2025=59.5")],
            &["2025=99", "2025=60,2024=40", "2025=50,2025=50", "2024=0,2025=100", "2018=100", ""],
        ),
        (Name::MinimumGroup, &[("3", "3"), ("10000", "10000")], &["2", "10001"]),
    ];
    for (name, read, refused) in rows {
        let by_year = name.scoped() == Scoped::AlwaysByYear;
        let scope = if by_year { Scope::Year(year(2026)) } else { Scope::All };
        for (text, kept) in *read {
            assert_eq!(Setting::parse(*name, scope, text).unwrap().value().to_string(), *kept);
        }
        for text in *refused {
            let refusal = Setting::parse(*name, scope, text).expect_err(text);
            assert_eq!(why(&refusal), (Reason::Malformed, "value"));
        }
    }
}

#[test]
fn a_parameter_has_its_own_scopes_only() {
    let rows = [
        (Name::ListedBand, Scope::Year(year(2026)), "year"),
        (Name::Vintages, Scope::All, "year"),
        (Name::CcerShare, Scope::Instrument(cea()), "instrument"),
        (Name::Repos, Scope::Year(year(2026)), "year"),
    ];
    for (name, scope, field) in rows {
        assert_eq!(Setting::parse(name, scope, "5").unwrap_err().field, field, "{name}");
    }
}

/// Old entries were decided by these: none may ever change.
#[test]
fn the_defaults_are_those_published_and_values_of_their_parameter() {
    let rows = [
        (2019, "2021-12-31 2019-2020 2019-2026 70"),
        (2020, "2021-12-31 2019-2020 2019-2026 70"),
        (2021, "2023-12-31 2019-2022 2019-2026 70"),
        (2023, "2024-12-31 2019-2023 2019-2026 70"),
        (2024, "2025-12-31 2019-2024 2019-2026 70"),
        (2025, "2026-12-31 2025-2026 2025-2099 50"),
        (2026, "2027-12-31 2025-2026 2025-2099 50"),
        (2099, "2100-12-31 2025-2099 2025-2099 50"),
    ];
    for (of, by_year) in rows {
        let defaults = Name::ALL[..16].iter().map(|name| {
            let by_year = matches!(name.scoped(), Scoped::ByYear | Scoped::AlwaysByYear);
            let scope = if by_year { Scope::Year(year(of)) } else { Scope::All };
            let value = World::founded().ledger.parameter(*name, scope, today());
            assert_eq!(Setting::parse(*name, scope, &value.to_string()).unwrap().value(), &value);
            value.to_string()
        });
        assert_eq!(
            defaults.collect::<Vec<_>>().join(" "),
            format!("10 30 100000 00:00-24:00 00:00-24:00 none 5 {by_year} 10000 150 off on off")
        );
    }
}

#[test]
fn the_defaults_for_offsets_loans_and_carry_overs_are_those_published() {
    let rows = [
        (2020, "1990-01-01", "2019-01-01 2020-12-31 2021-06-10 2019-2019"),
        (2024, "1990-01-01", "2023-01-01 2024-12-31 2025-06-10 2022-2023"),
        (2025, "2024-01-22", "2024-01-01 2025-12-31 2026-06-10 2023-2024"),
        (2026, "2024-01-22", "2025-01-01 2026-12-31 2027-06-10 2024-2025"),
    ];
    for (of, registered_from, carry_over) in rows {
        let defaults = Name::ALL[16..34].iter().map(|name| {
            let by_year = matches!(name.scoped(), Scoped::ByYear | Scoped::AlwaysByYear);
            let scope = if by_year { Scope::Year(year(of)) } else { Scope::All };
            let value = World::founded().ledger.parameter(*name, scope, today());
            assert_eq!(Setting::parse(*name, scope, &value.to_string()).unwrap().value(), &value);
            value.to_string()
        });
        assert_eq!(
            defaults.collect::<Vec<_>>().join(" "),
            format!(
                "off {registered_from} 2017-03-14 2024-12-31 0 0 reserve,fees registered,reserve \
                 0 off 0 100000 {carry_over} 2020=100 10"
            )
        );
    }
    let weights = ["2023-08-27", "2023-08-28", "2026-01-04", "2026-01-05"].map(|on| {
        World::founded().ledger.parameter(Name::IndexWeights, Scope::All, date(on)).to_string()
    });
    assert_eq!(weights, ["2020=100", "none", "none", "2025=100"]);
}

#[test]
fn the_row_of_the_scope_that_began_last_counts_then_that_for_all_then_the_default() {
    let mut world = World::plain_market();
    let own = Scope::Instrument(cea());
    for (scope, value, from) in [
        (own, "4", "2022-03-01"),
        (Scope::All, "9", "2022-01-04"),
        (Scope::All, "2", "2022-06-01"),
        (Scope::All, "8", "2022-01-04"),
    ] {
        world.ok(set_for(Name::ListedBand, scope, value, Some(from)));
    }
    let loaded = loaded(&world.ledger);
    for ledger in [&world.ledger, &loaded] {
        let of = |name, scope, on| ledger.parameter(name, scope, date(on)).to_string();
        let days = ["2022-01-03", "2022-01-04", "2022-03-01", "2022-06-01"];
        assert_eq!(days.map(|on| of(Name::ListedBand, own, on)), ["10", "8", "4", "4"]);
        assert_eq!(days.map(|on| of(Name::ListedBand, Scope::All, on)), ["10", "8", "8", "2"]);
        assert_eq!(days.map(|on| of(Name::BlockBand, own, on)), ["30"; 4]);
        assert_eq!(ledger.parameter_rows().count(), 4, "none is replaced");
    }
}

#[test]
fn a_new_band_leaves_the_day_that_is_open_as_it_was() {
    let mut world = World::open();
    let Receipt::Parameter(row) = world.ok(set_for(Name::ListedBand, Scope::All, "1", None)) else {
        panic!("no row");
    };
    assert_eq!(row.valid_from, date("2021-12-17"));
    world.stream(&[Trade { price: Price(4_737), ..trade(1) }]);
    world.advance(DayState::Final);

    world.now.0 += 24 * HOUR_MS;
    world.ok(open_day(row.valid_from));
    let next = |price| {
        let traded_at = LedgerTime(trade(1).traded_at.0 + 24 * HOUR_MS);
        let trade = Trade { price: Price(price), traded_at, ..trade(1) };
        Command::SettleTrade { date: row.valid_from, trade }
    };
    let refused = world.refused(next(4_785));
    assert!(refused.to_string().contains("outside 46.90 to 47.84"), "{refused}");
    world.ok(next(4_784));
}

#[test]
fn every_parameter_of_trading_binds_single_trades_and_chunks_at_its_edge() {
    let priced = |price| Trade { price: Price(price), ..trade(1) };
    let sized = |tonnes| Trade { quantity: Quantity(tonnes), ..trade(1) };
    let block = |trade| Trade { kind: TradeKind::Block, quantity: Quantity(100_000), ..trade };
    let rows = [
        (Name::ListedBand, "20", priced(5_167), priced(5_168), Reason::PriceLimit),
        (Name::BlockBand, "2.5", block(priced(4_198)), block(priced(4_197)), Reason::PriceLimit),
        (Name::BlockThreshold, "500", sized(499), sized(500), Reason::TradeSize),
        (
            Name::ListedHours,
            "09:30-11:30,13:00-15:00",
            at(15, 999),
            at(15, 1_000),
            Reason::TradeTime,
        ),
        (Name::ListedHours, "09:30-11:30,13:00-15:00", at(10, 0), at(12, 0), Reason::TradeTime),
        (Name::BlockHours, "13:00-15:00", block(at(13, 0)), block(at(13, -1)), Reason::TradeTime),
    ];
    for (name, value, within, beyond, reason) in rows {
        for send in [settle, |trade| submit(1, &[trade])] {
            let mut world = open_with(name, value);
            assert_eq!(world.refused(send(beyond)).reason, reason, "{name}");
            world.ok(send(within));
        }
    }
}
