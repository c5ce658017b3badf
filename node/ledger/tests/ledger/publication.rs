//! What everybody may read: the daily report, the index, and how firms stand with a year.

use registry_ledger::{
    AccountId, Command, DayState, EarlierTotals, Fen, ObligationStatus, ParameterName as Name,
    Price, Quantity, Reason, Trade, TradeKind, Volume, Volumes,
};

use crate::auctions::{announce, bid, notice};
use crate::compliance::{apply, approve, decline, record};
use crate::fixture::*;
use crate::prices::listed;

pub(crate) fn volume(tonnes: i64, fen: i64) -> Volume {
    Volume { quantity: Quantity(tonnes), amount: Fen(fen) }
}

pub(crate) fn earlier(instrument: &str, through: &str, block: Volume) -> Command {
    Command::SetEarlierTotals(Box::new(EarlierTotals {
        instrument: code(instrument),
        through: date(through),
        volumes: Volumes { block, ..Volumes::default() },
        document: "report".to_owned(),
    }))
}

pub(crate) fn of(instrument: &str, trade: Trade) -> Trade {
    Trade { instrument: code(instrument), ..trade }
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::WrongInstrument, "instrument", || {
        (market(), earlier("CEA-2030", "2021-12-15", volume(1, 1)))
    }),
    (Reason::OutOfRange, "through_date", || {
        let begun = market().day("2021-12-16", &[], DayState::Final).on("2022-01-04");
        (begun, earlier("CEA-2020", "2021-12-16", volume(1, 1)))
    }),
    (Reason::OutOfRange, "block", || (market(), earlier("CEA-2020", "2021-12-15", volume(1, 0)))),
    (Reason::OutOfRange, "block", || (market(), earlier("CEA-2020", "2021-12-15", volume(-1, -1)))),
];

#[test]
fn the_report_has_allowances_as_they_were_traded_by_method_of_the_day_and_so_far() {
    let block =
        Trade { kind: TradeKind::Block, quantity: Quantity(100_000), ..listed(2, 0, 4_000) };
    let trades = [sale(1), block, bid(3), of("CEA-2021", trade(4)), of("CCER", trade(5))];
    let it = Checked::new(market()).after([announce(notice())]);
    let it = it.day("2021-12-16", &trades, DayState::Delivered).later(WINDOW_MS + 1);
    let it = it.after([fail(&[1, 4, 5])]).until(DayState::Final);
    let it = it.day("2021-12-17", &[listed(1, 0, 4_300)], DayState::Closed);

    let first = it.lean.daily_report(Some(today())).unwrap();
    let of_cea = Volumes {
        listed: volume(100, 430_600),
        block: volume(100_000, 400_000_000),
        auction: volume(100, 600_000),
    };
    assert_eq!(first.lines.keys().collect::<Vec<_>>(), ["CEA", "CEA21", "CEA25"]);
    assert_eq!((first.lines["CEA"].day, first.lines["CEA"].so_far), (of_cea, of_cea));
    assert_eq!(first.total.day.all(), volume(100_300, 401_461_200));
    assert_eq!(first.average_price, Some(Price(4_003)));
    assert_eq!(it.lean.clearing(today()).unwrap().banks[0].pays, Fen(401_891_800));

    let last = it.lean.daily_report(None).unwrap();
    assert_eq!((last.date, last.counted_from), (date("2021-12-17"), Some(today())));
    assert_eq!(last.total.day.all(), volume(100, 430_000));
    assert_eq!(last.total.so_far.all(), volume(100_400, 401_891_200));
    assert_eq!(last.lines["CEA21"].so_far.listed, volume(100, 430_600));
}

#[test]
fn a_day_is_reported_only_while_its_manifest_stands() {
    let told = |world: &World| {
        let reports = [None, Some(today())].map(|day| world.ledger.daily_report(day));
        let index = world.ledger.composite_index(None, None).count();
        (reports.map(|report| report.err().map(|no| no.reason)), index)
    };
    let withheld = ([Some(Reason::UnknownDay), Some(Reason::DayState)], 0);
    let open = market().day("2021-12-16", &[], DayState::Open);
    assert_eq!(told(&open), withheld);
    assert_eq!(told(&open.clone().until(DayState::Disputed)), withheld);
    let closed = open.until(DayState::Closed).after([Command::SuspendDay(today())]);
    assert_eq!(told(&closed), ([None, None], 1));
    assert_eq!(closed.ledger.daily_report(None).unwrap().average_price, None);
}

#[test]
fn the_report_says_where_it_begins_until_every_earlier_vintage_has_totals() {
    let begun = market().on("2023-09-01").day("2023-09-01", &[], DayState::Closed);
    let it = Checked::new(begun).after([earlier("CEA-2020", "2023-08-31", volume(5, 5))]);
    assert_eq!(it.lean.daily_report(None).unwrap().counted_from, Some(date("2023-09-01")));
    // CEA-2025 is known too, and was not traded before.
    let it = it.after([earlier("CEA-2021", "2023-08-31", volume(0, 0))]);
    assert_eq!(it.lean.daily_report(None).unwrap().counted_from, None);
}

#[test]
fn the_index_is_the_closes_by_the_weights_of_their_day_rounded_half_up() {
    let mut world = market().day("2021-12-16", &[listed(1, 0, 4_307)], DayState::Final);
    let days = [
        ("2021-12-17", "2020=50,2021=50"),
        ("2021-12-20", "2020=49.99,2025=50.01"),
        ("2021-12-21", "none"),
        ("2021-12-22", "2020=50,2022=50"),
    ];
    for (day, weights) in days {
        world = world.after([set(Name::IndexWeights, weights)]).day(day, &[], DayState::Final);
    }
    let index = |from: Option<&str>, to: Option<&str>| {
        let index = world.ledger.composite_index(from.map(date), to.map(date));
        index.map(|(day, price, _)| format!("{day} {}", price.0)).collect::<Vec<_>>()
    };
    assert_eq!(index(None, None), ["2021-12-16 4307", "2021-12-17 4307", "2021-12-20 4306"]);
    assert_eq!(index(Some("2021-12-17"), Some("2021-12-17")), ["2021-12-17 4307"]);
    assert!(index(Some("2021-12-20"), Some("2021-12-16")).is_empty());
}

#[test]
fn late_is_who_applied_late_and_a_provinces_delay_is_not_the_firms() {
    use ObligationStatus::{InArrears, Met, MetLate, Open};
    let status = |world: &World| {
        let line = world.ledger.obligation(SELLER, year(2020), None).unwrap();
        ["2021-12-31", "2022-01-01"].map(|on| world.ledger.obligation_status(&line, date(on)))
    };
    let owing =
        market_before_deadline().after([issue_of(SELLER, cea(), 20), record(SELLER, 2020, 10)]);
    assert_eq!(status(&owing), [Open, InArrears]);
    let owing =
        owing.on("2021-12-31").later(8 * HOUR_MS - 1).after([apply(SELLER, 2020, cea(), 9)]);
    assert_eq!(status(&owing), [Open, InArrears]);

    let in_time = owing.clone().after([apply(SELLER, 2020, cea(), 1)]).later(1);
    assert_eq!(status(&in_time)[1], Open);
    assert_eq!(status(&in_time.clone().after([decline(hubei(), 2)]))[1], Open);
    let approvals = [1, 2].map(|surrender| approve(hubei(), surrender));
    assert_eq!(status(&in_time.after(approvals.clone()))[1], Met);
    let late = owing.later(1).after([apply(SELLER, 2020, cea(), 1)]).after(approvals);
    assert_eq!(status(&late)[1], MetLate);
}

#[test]
fn the_summary_has_no_sum_of_fewer_firms_than_the_minimum() {
    let firm = |number: u32, of, tonnes| {
        let account = AccountId(number);
        [open_account(number), assign(account, province(of)), record(account, 2020, tonnes)]
    };
    let meets = |number, surrender, tonnes| {
        let account = AccountId(number);
        [
            issue_of(account, cea(), tonnes),
            apply(account, 2020, cea(), tonnes),
            approve(hubei(), surrender),
        ]
    };
    let summary = |world: &World| {
        let summary = world.ledger.compliance_summary(year(2020), today());
        let groups = summary.groups.iter();
        let groups =
            groups.map(|it| (it.province, it.firms, it.verified.0, it.shortfall.map(|t| t.0)));
        (groups.collect::<Vec<_>>(), summary.left_out)
    };
    let firms = [firm(6, 42, 1), firm(7, 42, 2), firm(8, 42, 4), firm(9, 31, 8), firm(10, 11, 16)];
    let world = market().after(firms.into_iter().flatten());
    assert_eq!(summary(&world), (vec![], 5));
    let world = world.after([set(Name::MinimumGroup, "3")]);
    let of_hubei = |shortfall| (Some(hubei()), 3, 7, shortfall);
    assert_eq!(summary(&world), (vec![of_hubei(Some(7))], 2));

    let world = world.after(firm(11, 11, 32)).after(meets(6, 1, 1));
    let others = (None, 3, 56, Some(56));
    assert_eq!(summary(&world), (vec![of_hubei(None), others], 0));
    let world = world.after(meets(7, 2, 2)).after(meets(8, 3, 4));
    assert_eq!(summary(&world), (vec![of_hubei(Some(0)), others], 0));
}
