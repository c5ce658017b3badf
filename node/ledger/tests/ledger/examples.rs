//! The worked examples of the market's published rules and data, by the numbers of their rules.

use registry_ledger::{
    AuctionNotice, Command, ComplianceCommand, ComplianceReceipt, DayState, EntryFilter,
    FreePosition, FreezeTarget, InstrumentCode, Ledger, ObligationStatus, OffsetItem,
    ParameterName as Name, Price, Quantity, Reason, Scope, SurrenderState, Trade, TradeKind,
    history,
};

use crate::auctions::{announce, bid, notice};
use crate::carry_over::{self, figures, later_vintage, limit};
use crate::compliance::{apply, approve, correct, recall, record};
use crate::fixture::*;
use crate::offsets::{bridged, item, offset_for, receive};
use crate::prices::listed;
use crate::publication::volume;
use crate::served::{FIRM, VINTAGE, entrust, frozen, owing, pre_allocate, shortfall, tonnes};

/// An open day on which an instrument has this previous close, and firm 1 much of it to sell.
fn open_at(world: World, day: &str, instrument: InstrumentCode, close: i64) -> World {
    let (from, quantity) = (FreePosition::Registered, Quantity(3_000_000));
    let (date, price, document) = (date(day), Price(close), "published".to_owned());
    world.day(day, &[], DayState::Open).after([
        issue_of(SELLER, instrument, quantity.0),
        Command::MoveHolding { account: SELLER, instrument, from, quantity },
        Command::SetPreviousClose { date, instrument, price, document },
    ])
}

fn at_once(day: &str, instrument: InstrumentCode, price: i64) -> Command {
    let trade = traded_on(date(day), Trade { instrument, ..listed(1, 0, price) });
    Command::SettleTrade { date: date(day), trade }
}

fn block(tonnes: i64, trade: Trade) -> Trade {
    Trade { kind: TradeKind::Block, quantity: Quantity(tonnes), ..trade }
}

/// The day's own prices are not at hand, so the close is that of example 3.6.
#[test]
fn example_1_a_trade_may_stand_exactly_on_the_band() {
    let (day, instrument) = ("2026-05-13", later_vintage());
    for (on, beyond) in [(9_031, 9_032), (7_389, 7_388)] {
        let mut world = open_at(market(), day, instrument, 8_210);
        assert_eq!(world.refused(at_once(day, instrument, beyond)).reason, Reason::PriceLimit);
        world.ok(at_once(day, instrument, on));
    }
}

#[test]
fn example_3_6_limits_are_rounded_to_the_fen() {
    let limits = Ledger::new().price_limits(cea(), today(), Price(8_210));
    assert_eq!(limits.listed, Some((Price(7_389), Price(9_031))));
    assert_eq!(limits.block, Some((Price(5_747), Price(10_673))));
}

#[test]
fn example_3_6_limits_are_of_the_instruments_own_close_and_not_of_the_index() {
    // 90 per cent of an index of 53.99 are 48.59.
    let (day, instrument) = ("2025-10-17", code("CEA-2024"));
    let world = market().after([
        Command::RegisterInstrument { instrument, reference_price: Price(4_346) },
        set_for(Name::IndexWeights, Scope::All, "2020=100", None),
    ]);
    let world = open_at(world, "2025-10-16", cea(), 5_399).until(DayState::Final);
    assert_eq!(world.ledger.composite_index(None, None).last().unwrap().1, Price(5_399));
    let mut world = open_at(world, day, instrument, 4_346);
    assert_eq!(world.refused(at_once(day, instrument, 3_910)).reason, Reason::PriceLimit);
    world.ok(at_once(day, instrument, 3_911));
}

#[test]
fn example_3_7_auctions_of_any_size_are_outside_open_high_low_and_close() {
    for quantity in [1_000, 130_000].map(Quantity) {
        let day = date("2025-12-16");
        let world = market().after([announce(AuctionNotice { date: day, quantity, ..notice() })]);
        let world = world.day("2025-12-16", &[Trade { quantity, ..bid(1) }], DayState::Final);
        let line = world.ledger.daily_price(cea(), day).unwrap();
        assert_eq!((line.open, line.high, line.low, line.close), (None, None, None, Price(4_306)));
        assert_eq!(line.auction, volume(quantity.0, quantity.0 * 6_000));
        assert_eq!(holding(&world, BUYER, cea()).pending_in, quantity);
    }
}

#[test]
fn example_5_2_a_pre_allocation_is_a_share_of_the_last_emissions_rounded_down() {
    // 70 % of 2,557 t are 1,789.9 t. Emissions of the vintage's own year do not count.
    let mut world = owing().after([record(BUYER, 2019, 2_557), record(BUYER, 2020, 9_000)]);
    world.ok(pre_allocate("CEA-2020", 1_000));
    assert_eq!(world.refused(pre_allocate("CEA-2020", 790)).reason, Reason::PreAllocationLimit);
    world.ok(pre_allocate("CEA-2020", 789));
    world.ok(recall(BUYER, cea(), 10));
    world.ok(pre_allocate("CEA-2020", 10));

    assert_eq!(world.refused(pre_allocate(VINTAGE, 4_501)).reason, Reason::PreAllocationLimit);
    world.ok(set_for(Name::PreAllocationShare, Scope::Year(year(2025)), "60", None));
    world.ok(pre_allocate(VINTAGE, 5_400));
}

/// No rule keeps a deduction. Officers leave the tonnes in the province's account and recall
/// them there under the decision's reference, by which they find what was withheld so far.
#[test]
fn example_5_4_a_deduction_is_withheld_by_recalls_and_its_rest_follows_from_them() {
    const DECISION: &str = "deduct 70,000 t of account 2";
    let instrument = later_vintage();
    let (quantity, document) = (Quantity(30_000), DECISION.to_owned());
    let withhold = ComplianceCommand::Recall { account: OWN, instrument, quantity, document };
    let true_up = recall(OWN, instrument, 50_000 - 30_000);
    let world =
        market().after([issue_of(OWN, instrument, 50_000), true_up, Command::Compliance(withhold)]);
    let left = [BUYER, OWN].map(|account| holding(&world, account, instrument).registered.0);
    assert_eq!(left, [0, 0]);
    let entries = world.ledger.allocations_after(EntryFilter::default(), 0, 9).into_iter();
    let withheld: i64 = entries.filter(|it| it.document == DECISION).map(|it| it.quantity.0).sum();
    assert_eq!(70_000 - withheld, 40_000);
}

#[test]
fn example_6_3_a_frozen_firm_gets_the_surplus_and_owes_the_gap() {
    for (withheld, surplus, gap) in [(1_200_000, 200_000, 0), (800_000, 0, 200_000)] {
        let mut world = frozen(owing(), FIRM);
        let done = of_compliance(world.ok(entrust(withheld)));
        let ComplianceReceipt::Entrusted { surrender, surplus: got, shortfall: owes } = done else {
            panic!("{done:?}");
        };
        assert_eq!((surrender.quantity.0, got.0, owes.0), (withheld - surplus, surplus, gap));
        assert_eq!((surrender.state, surrender.holder()), (SurrenderState::Approved, OWN));
        assert_eq!(shortfall(&world), gap);
        assert_eq!(
            (tonnes(&world, FIRM).0, tonnes(&world, OWN).0),
            (surplus, 2_000_000 - withheld)
        );
        let allocations = world.ledger.allocations_after(EntryFilter::default(), 0, 9);
        assert_eq!(allocations.iter().map(|entry| entry.quantity.0).sum::<i64>(), surplus);
        world.ledger.check_invariants().unwrap();
    }
}

/// No query has a month's average. It follows from the totals of two daily reports: the last
/// of the month, and the last before it.
#[test]
fn example_6_5_shortfall_and_the_average_of_the_month_before_give_the_fine() {
    let world = market()
        .on("2026-06-01")
        .after([record(POOR, 2025, 1_000), issue_of(POOR, later_vintage(), 1_000)]);
    let world = open_at(world, "2026-10-30", cea(), 6_000).streamed(&[listed(1, 0, 6_000)]);
    let world = world
        .until(DayState::Final)
        .day("2026-11-02", &[block(300_000, listed(1, 0, 6_200))], DayState::Final)
        .day("2026-11-30", &[block(100_000, listed(1, 0, 6_344))], DayState::Final)
        .day("2026-12-01", &[listed(1, 0, 6_500)], DayState::Final);
    let [before, through] = ["2026-10-30", "2026-11-30"]
        .map(|day| world.ledger.daily_report(Some(date(day))).unwrap().total.so_far.all());
    let average = (through.amount.0 - before.amount.0) / (through.quantity.0 - before.quantity.0);
    let line = world.ledger.obligation(POOR, year(2025), None).unwrap();
    assert_eq!((line.shortfall().0, average), (1_000, 6_236));
    let fines_yuan = [5, 10].map(|times| times * line.shortfall().0 * average / 100);
    assert_eq!(fines_yuan, [311_800, 623_600]);

    let world = world.day("2026-12-31", &[], DayState::Final);
    let status = world.ledger.obligation_status(&line, date("2027-01-01"));
    assert_eq!(status, ObligationStatus::InArrears);
    world.on("2027-01-01").after([apply(POOR, 2025, later_vintage(), 1_000)]);
}

#[test]
fn example_7_4_what_a_firm_held_bounds_what_its_net_sales_allow() {
    let bought = block(100_000, Trade { buyer: POOR, ..trade(1) });
    let sold = block(120_001, Trade { seller: POOR, ..trade(1) });
    let frozen =
        FreezeTarget::Tonnes { account: POOR, instrument: cea(), quantity: Quantity(3_000) };
    let world = market()
        .after([issue_of(POOR, cea(), 58_001), deposit(POOR, 430_600_000)])
        .day("2024-01-02", &[bought], DayState::Final)
        .after([to_trading(POOR, Quantity(25_001))])
        .day("2025-12-31", &[sold], DayState::Final)
        .after([impose(frozen), record(POOR, 2024, 2_000), apply(POOR, 2024, cea(), 2_000)]);
    let has = holding(&world, POOR, cea());
    let positions = [has.registered.0 + has.pending_out.0, has.trading.0, has.frozen.0];
    assert_eq!(positions, [30_000, 5_000, 3_000]);

    let mut it = Checked::new(world).on("2026-01-31").after([issue_of(POOR, cea(), 50_000)]);
    let cut_off = date("2025-12-31");
    let held = history::held_for_carry_over(&it, it.end(), POOR, later_vintage(), cut_off).unwrap();
    assert_eq!(held, Quantity(36_000));
    assert_eq!(limit(&mut it, figures(POOR, 50_000, 20_001)), 40_001);
    assert_eq!(limit(&mut it, figures(POOR, held.0, 20_001)), 36_000);
    assert_eq!(it.refused(carry_over::apply(POOR, 36_001)).reason, Reason::CarryOverLimit);
    let it = it.after([carry_over::apply(POOR, 36_000), carry_over::process(&[1])]);
    assert_eq!(holding(&it.world, POOR, later_vintage()).registered, Quantity(36_000));
}

#[test]
fn example_8_4_reductions_are_a_share_of_the_obligation_rounded_down() {
    let mut world = owing().after([correct(1, 1_234_567), issue_of(FIRM, ccer(), 200_000)]);
    for (share, limit) in [("5", 61_728), ("7.5", 92_592)] {
        let mut world = world.clone().after([set_for(Name::CcerShare, Scope::All, share, None)]);
        assert_eq!(world.refused(apply(FIRM, 2025, ccer(), limit + 1)).reason, Reason::CcerShare);
        world.ok(apply(FIRM, 2025, ccer(), limit));
    }
    world.ok(apply(FIRM, 2025, ccer(), 61_728));
}

#[test]
fn example_8_4_offsets_that_are_used_or_wait_are_that_share_together() {
    let item = OffsetItem { quantity: Quantity(100_000), ..item() };
    let offset = |tonnes| offset_for(SELLER, 2025, tonnes);
    let used = [offset(60_000), approve(hubei(), 1), crate::offsets::answer(1, false, "done")];
    let world = bridged().after([correct(1, 1_234_567), receive(item)]).after(used);
    let mut world = world.after([offset(1_728)]);
    assert_eq!(world.refused(offset(1)).reason, Reason::CcerShare);
}

/// Published are only sums, so the trades are made up from them.
#[test]
fn example_11_1_the_reports_average_is_not_the_index() {
    let instrument = later_vintage();
    let sums = [
        (TradeKind::Listed, 1_087_950, 10_677_399_505_i64, 99_999),
        (TradeKind::Block, 1_773_490, 15_152_718_155, i64::MAX),
    ];
    let mut trades = Vec::new();
    for (kind, tonnes, fen, most) in sums {
        let (price, dearer) = (fen / tonnes, fen % tonnes + 100_000);
        let parts = [(price + 1, dearer), (price - 1, 100_000), (price, tonnes - dearer - 100_000)];
        for (price, mut left) in parts {
            while left > 0 {
                let (number, quantity) = (trades.len() as u64 + 1, Quantity(left.min(most)));
                trades.push(Trade { kind, instrument, quantity, ..listed(number, 0, price) });
                left -= quantity.0;
            }
        }
    }
    let world = open_at(market(), "2026-10-14", instrument, 9_825);
    let world = world.streamed(&trades).until(DayState::Final);
    let report = world.ledger.daily_report(None).unwrap();
    assert_eq!(report.total.day.all(), volume(2_861_440, 25_830_117_660));
    assert_eq!(report.average_price, Some(Price(9_027)));
    assert_eq!(world.ledger.composite_index(None, None).last().unwrap().1, Price(9_814));
}
