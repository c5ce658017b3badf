//! A report about an ended date never changes, and it agrees with the published status. The
//! deadline for 2020 is 31 December 2021.

use std::collections::{BTreeMap, BTreeSet};

use registry_ledger::ObligationStatus::{InArrears, Met, MetLate};
use registry_ledger::TransferCause::Merger;
use registry_ledger::history::{Source as _, YearReportQuery, YearReportRow, year_report};
use registry_ledger::{
    AccountId, Command, Date, DayState, EntryFilter, Fen, ParameterName as Name, ProvinceCode,
    Sector,
};

use super::delays::undelivered;
use super::excess::return_excess;
use super::punctuality::{apply, owing, status, surrendered};
use super::sectors::set_sectors;
use super::time_setback::set_back;
use super::{document, next_event, reversal_of, reverse_trade, set_for_year};
use crate::compliance::{self, allocate, approve, correct, decline, record};
use crate::fixture::*;
use crate::holder::transfer;

const KINDS: usize = 12;

/// Reads a whole report in pages of two firms.
pub(crate) fn report(
    it: &Checked,
    province: Option<ProvinceCode>,
    date: Date,
) -> Vec<YearReportRow> {
    let (mut rows, mut next) = (Vec::new(), Some(AccountId(0)));
    while let Some(after) = next {
        let query = YearReportQuery { year: year(2020), date, province, after, limit: 2 };
        let page = year_report(it, query).unwrap();
        rows.extend(page.rows);
        next = page.next_after;
    }
    rows
}

pub(crate) fn reports(it: &Checked, date: Date) -> [Vec<YearReportRow>; 3] {
    [None, Some(hubei()), Some(shanghai())].map(|province| report(it, province, date))
}

fn arrears(it: &Checked, account: AccountId, day: &str) -> i64 {
    it.world.ledger.year_as_of(account, year(2020), date(day)).arrears.0
}

pub(crate) fn rename(account: AccountId, name: String) -> Command {
    Command::ChangeAccount { account, name: Some(name), uscc: None, document: document() }
}

fn random_command(it: &Checked, random: &mut Random, kind: usize) -> Option<Command> {
    let (ledger, firm) = (&it.world.ledger, random.pick(&[SELLER, BUYER]));
    let own = EntryFilter { account: Some(firm), province: None };
    let surrender = random.one_of(&ledger.surrenders_after(own, 0, 99));
    let surrender = surrender.as_ref();
    let (any, tonnes) = (random.pick(&[firm, POOR]), random.pick(&[10, 50, 100]));
    Some(match kind {
        0 => rename(any, format!("Firm {}", random.below(1_000))),
        1 => assign(any, random.pick(&[hubei(), shanghai()])),
        2 => set_sectors(any, &[random.pick(&[Sector::Power, Sector::Steel])]),
        3 => transfer(Merger, [SELLER, BUYER], ledger.province_of(SELLER), Some(BUYER)),
        4 => correct(ledger.obligation(firm, year(2020), None).ok()?.emissions, tonnes * 3),
        5 => return_excess(surrender?.number, 10),
        6 => compliance::apply(firm, 2020, cea(), tonnes),
        7 => approve(surrender?.province, surrender?.number),
        8 => decline(surrender?.province, surrender?.number),
        9 => allocate(firm, tonnes),
        10 => set(Name::GraceDays, random.pick(&["1", "3", "30"])),
        _ => {
            set_for_year(Name::SurrenderDeadline, 2020, random.pick(&["2022-01-06", "2022-01-08"]))
        }
    })
}

/// Runs random commands, and notes the accepted kinds and the possible reversals.
fn run_day(
    it: &mut Checked,
    random: &mut Random,
    accepted: &mut BTreeSet<usize>,
    reversals: &mut Vec<Command>,
) {
    if let Some(reversal) = random.one_of(reversals)
        && it.outcome(OFFICER, reversal).is_ok()
    {
        accepted.insert(KINDS);
    }
    for _ in 0..6 {
        let (kind, event) = (random.below(KINDS), next_event(&it.world));
        let Some(command) = random_command(it, random, kind) else { continue };
        if it.attempt(command).is_ok() {
            accepted.insert(kind);
            if matches!(kind, 7 | 9) {
                let events = (event..next_event(&it.world)).map(|number| it.event(number).unwrap());
                reversals.push(reversal_of(&events.collect::<Vec<_>>()));
            }
        }
    }
}

#[test]
fn a_report_about_an_ended_date_is_identical_after_any_later_commands() {
    let mut accepted = BTreeSet::new();
    for seed in 0..16 {
        let (mut random, mut reversals, mut filed) = (Random(seed), Vec::new(), Vec::new());
        let world = undelivered(100);
        let world = world.after([issue_of(SELLER, cea(), 9_000), record(SELLER, 2020, 300)]);
        let world =
            world.after([record(POOR, 2020, 5), apply(200), approve(hubei(), 1), apply(100)]);
        let (mut it, delivery) = (Checked::new(world), 1 + random.below(8));
        for day in 1..=12 {
            let text = format!("2022-01-{day:02}");
            it = it.on(&text);
            if day == delivery {
                it = it.until(DayState::Final);
            }

            run_day(&mut it, &mut random, &mut accepted, &mut reversals);
            filed.push((date(&text), reports(&it, date(&text))));
            for (of, expected) in &filed {
                assert_eq!(reports(&it, *of), *expected, "seed {seed}: {of} on {text}");
            }
            for firm in [SELLER, BUYER].into_iter() {
                let is_published = obligation_status(&it, firm, &text) == InArrears;
                assert_eq!(arrears(&it, firm, &text) > 0, is_published, "seed {seed}: {text}");
            }
        }
    }
    assert_eq!(accepted, (0..=KINDS).collect::<BTreeSet<_>>());
}

#[test]
fn the_journal_restores_names_provinces_and_returns() {
    let it = Checked::new(surrendered());
    let filed = reports(&it, date("2021-12-16"));
    let it = it.on("2022-01-10").after([correct(1, 100), return_excess(1, 900)]);
    let it = it.after([rename(SELLER, "New".to_owned()), assign(SELLER, shanghai())]);
    let it = it.after([open_account(6), assign(AccountId(6), hubei())]);
    assert_eq!(reports(&it, date("2021-12-16")), filed);
    assert_eq!(report(&it, Some(shanghai()), date("2022-01-10"))[0].firm.name, "New");
}

#[test]
fn a_report_finds_later_changes_without_reading_later_payments() {
    const DEPOSITS: usize = 40;
    let it = Checked::new(surrendered());
    let filed = report(&it, None, date("2021-12-16"));
    let it = it.on("2021-12-20").day("2021-12-20", &[], DayState::Final);
    let it = it.after([correct(1, 100), return_excess(1, 900), rename(SELLER, "New".to_owned())]);
    let it = it.after([assign(SELLER, shanghai())]);
    let it = it.on("2021-12-22").day("2021-12-22", &[], DayState::Final);
    it.event_reads.set(0);
    assert_eq!(report(&it, None, date("2021-12-16")), filed);
    let reads = it.event_reads.take();
    let it =
        it.after(vec![Command::Deposit { account: SELLER, bank: ICBC, amount: Fen(1) }; DEPOSITS]);
    let it = it.on("2021-12-24").day("2021-12-24", &[], DayState::Final);
    it.event_reads.set(0);
    assert_eq!(report(&it, None, date("2021-12-16")), filed);
    // Finding the report's last event is a binary search, which may need a few more steps.
    assert!(it.event_reads.get() < reads + 10, "{reads} and then {:?}", it.event_reads);
}

#[test]
fn a_firm_without_entries_stays_in_its_former_provinces_report() {
    let it = Checked::new(market()).on("2022-01-10").after([assign(POOR, hubei())]);
    let counts =
        ["2022-01-09", "2022-01-10"].map(|on| report(&it, Some(shanghai()), date(on)).len());
    assert_eq!(counts, [1, 0]);
}

#[test]
fn a_reversed_purchase_still_excuses_the_firm_in_earlier_reports() {
    let it = Checked::new(delivered_late());
    let it = it.on("2022-01-06").after([reverse_trade("2021-12-31", 1)]);
    let days = ["2022-01-03", "2022-01-05", "2022-01-06"];
    assert_eq!(days.map(|day| arrears(&it, BUYER, day)), [0, 0, 100]);
}

#[test]
fn a_punctual_application_is_not_in_arrears() {
    assert_eq!(arrears(&Checked::new(owing()).after([apply(900)]), SELLER, "2022-01-01"), 100);
}

#[test]
fn a_late_allocation_excuses_its_tonnes_for_one_grace_period() {
    for (tonnes, day, expected) in
        [(500, "2022-02-09", Met), (500, "2022-02-10", MetLate), (499, "2022-01-10", MetLate)]
    {
        let it = Checked::new(owing().after([apply(500), approve(hubei(), 1)]))
            .on("2022-01-10")
            .after([allocate(SELLER, tonnes)]);
        let found = status(&it.on(day).after([apply(500), approve(hubei(), 2)]), "2022-03-01");
        assert_eq!(found, expected);
    }
}

#[test]
fn a_correction_belongs_to_the_firms_new_province() {
    let it = Checked::new(owing()).after([assign(SELLER, shanghai()), correct(1, 900)]);
    let filter = EntryFilter { account: None, province: Some(shanghai()) };
    let listed = it.world.ledger.emissions_after(filter, 0, 9).len();
    assert_eq!(listed, 1);
}

/// Returns a market in which the purchase of 31 December was delivered on 4 January. The buyer has
/// objected, so the trade can be reversed.
fn delivered_late() -> World {
    let world = undelivered(100).on("2022-01-04").until(DayState::Final);
    world.after([object_on("2021-12-31", BUYER)])
}

#[test]
fn former_delays_have_fixed_bytes_and_follow_a_setback() {
    // The next trading day is 3 January. The buyer had bought 100 t from the seller.
    let golden = "11 01 013488c7 01 0134661f 013488c8 02 02 0134661f c801 01 0134661f c701";
    let mut world = delivered_late().on("2022-01-20").after([reverse_trade("2021-12-31", 1)]);
    assert_record(&mut world, "75 013488d8", golden);

    let mut world = world.on("2022-01-06");
    world.ok(set_back(world.now.0));
    assert_record(&mut world, "75 013488ca", golden);
    let arrears = |day| world.ledger.year_as_of(BUYER, year(2020), date(day)).arrears.0;
    assert_eq!(["2022-01-05", "2022-01-06"].map(arrears), [0, 100]);
}

#[test]
fn reduced_surrenders_and_former_provinces_have_fixed_bytes() {
    let world = surrendered();
    let approved_at = signed(world.ledger.ledger_time().0);
    let mut world = world.on("2022-01-10").after([correct(1, 100)]);
    let event = next_event(&world);
    world.ok(return_excess(1, 900));
    let golden = format!("880e {approved_at} {} d00f", signed(world.ledger.ledger_time().0));
    assert_record(&mut world, &format!("6c {FIRST_HEX} {event:016x}"), &golden);

    let event = next_event(&world);
    world.ok(assign(SELLER, shanghai()));
    assert_record(&mut world, "76 00000001 0000002a", &unsigned(event));
}

#[test]
fn an_evicted_late_day_is_summed_once_without_the_ledger() {
    let world = undelivered(100).on("2022-01-04").until(DayState::Final);
    let mut world = world.day("2022-01-05", &[], DayState::Closed);
    let mut records: BTreeMap<_, _> = world.ledger.records().into_iter().collect();
    persist_and_evict(&mut world.ledger, &mut records);
    let unsummed = || {
        world.ledger.unsummed_late_days(std::iter::once((BUYER, year(2020))), date("2022-01-05"))
    };
    let days = unsummed();
    assert_eq!(days.iter().map(|it| it.version().date).collect::<Vec<_>>(), [date("2021-12-31")]);
    days[0].sum_sales().unwrap();
    assert!(unsummed().is_empty());
}
