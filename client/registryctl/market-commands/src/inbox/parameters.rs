//! Parameters that have become outdated, defaults that will soon apply, and tables that are nearly
//! full.

use anyhow::Result;
use registry_client::proto::{
    Instrument, ListFactorsReply, ListFactorsRequest, ListInstrumentsRequest, ListParametersReply,
    ListParametersRequest, ParameterName,
};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Reader, least_fresh};
use crate::controls::effect::entitlement::vintage;

/// The number of rows that the ledger stores, and the number from which officers are warned.
const ROWS_LIMIT: usize = 2_000;
const ROWS_WARNING: usize = 1_800;
/// The index is outdated once a vintage exists that is this many years newer than all its vintages.
/// The next vintage alone is no sign, because it is allocated before trading moves to it.
const OUTDATED_YEARS: u32 = 2;
/// The only vintage whose default carry-over deadline is the official deadline.
const VINTAGE_WITH_DEADLINE: u32 = 2025;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let consistency = reader.consistency;
    let request = ListParametersRequest { consistency, ..Default::default() };
    let (parameters, instruments) = tokio::join!(
        reader.reads.list_parameters(request),
        reader.reads.list_instruments(ListInstrumentsRequest { consistency }),
    );
    let (parameters, instruments) = (parameters?, instruments?);
    let year = parameters.date.get(..4).and_then(|year| year.parse().ok()).unwrap_or(0);
    let factors = reader.reads.list_factors(ListFactorsRequest { year, consistency }).await;
    let items = [
        outdated_index(&parameters, &instruments.instruments),
        missing_deadline(&parameters, &instruments.instruments, year),
        full_table(parameters.rows.len()),
        full_factors(&factors?),
    ];
    let stamp = least_fresh(parameters.stamp, instruments.stamp);
    Ok(Findings { items: items.into_iter().flatten().collect(), stamp, ..Findings::default() })
}

/// Warns if the published index follows only vintages that the market has left behind.
fn outdated_index(parameters: &ListParametersReply, instruments: &[Instrument]) -> Option<Item> {
    let in_force =
        parameters.in_force.iter().find(|it| it.name() == ParameterName::IndexWeights)?;
    let weights = &in_force.value;
    let vintage = |it: &Instrument| vintage(&it.instrument);
    let weighted = weights.split(',').map(|weight| {
        let year = weight.split_once('=')?.0.parse().ok()?;
        instruments.iter().find(|it| vintage(it) == Some(year))
    });
    // A day has no index unless all weighted vintages exist.
    let weighted: Vec<&Instrument> = weighted.collect::<Option<_>>()?;
    let latest_weighted = weighted.iter().copied().filter_map(vintage).max()?;
    let latest = instruments.iter().filter_map(vintage).max()?;
    let is_expired = |it: &&&Instrument| {
        !it.usable_until_date.is_empty() && it.usable_until_date < parameters.date
    };
    let what = match weighted.iter().find(is_expired) {
        Some(Instrument { instrument, usable_until_date: date, .. }) => sentence!(
            "the published index still has the weights {weights}, although {instrument} was usable \
             only until {date}, so set new weights"
        ),
        None if latest >= latest_weighted + OUTDATED_YEARS => sentence!(
            "the published index still has the weights {weights}, although the vintage {latest} \
             exists, so set new weights"
        ),
        None => return None,
    };
    let item = Item::new(List::ForMe, "outdated_index", what).about(weights);
    Some(item.with_actions([Action::new(&["parameter", "set"]).flag("name", "index-weights")]))
}

/// Warns from October on if this year's vintage has no carry-over deadline. The default is only an
/// assumption, because the official deadline is known for one vintage.
fn missing_deadline(
    parameters: &ListParametersReply,
    instruments: &[Instrument],
    year: u32,
) -> Option<Item> {
    let mut rows = parameters.rows.iter();
    let is_set = rows.any(|it| it.name() == ParameterName::CarryOverDeadline && it.year == year);
    let exists = instruments.iter().any(|it| vintage(&it.instrument) == Some(year));
    let is_near = parameters.date.get(5..) >= Some("10-01");
    (is_near && exists && !is_set && year != VINTAGE_WITH_DEADLINE).then(|| {
        let what = sentence!(
            "no deadline is set for carrying allowances over into the vintage {year}, so \
             applications end on 10 June of the next year by default"
        );
        let set = Action::new(&["parameter", "set"]).flag("name", "carry-over-deadline");
        let item = Item::new(List::ForMe, "carry_over_deadline_missing", what).about(year);
        item.with_actions([set.flag("year", year)])
    })
}

/// Warns once less than a tenth of the table of factors is free.
fn full_factors(factors: &ListFactorsReply) -> Option<Item> {
    (factors.free_rows < factors.rows_limit / 10).then(|| {
        let rows = grouped(factors.free_rows);
        let what = sentence!(
            "the table of factors has room for only {rows} more rows, so ask the operators for a \
             release with a higher limit"
        );
        Item::new(List::ForMe, "factors_full", what).about(factors.rows_limit)
    })
}

fn full_table(rows: usize) -> Option<Item> {
    (rows >= ROWS_WARNING).then(|| {
        let (rows, limit) = (grouped(rows), grouped(ROWS_LIMIT));
        let what = sentence!(
            "the table of parameters has {rows} of at most {limit} rows, and a full table accepts \
             no further change, so ask the operators for a release with a higher limit"
        );
        Item::new(List::ForMe, "parameters_full", what).about(ROWS_LIMIT)
    })
}

#[test]
fn officers_are_warned_before_the_table_of_parameters_is_full() {
    assert_eq!([1_799, 1_800].map(|rows| full_table(rows).is_some()), [false, true]);
}

#[test]
fn officers_are_warned_before_the_table_of_factors_is_full() {
    let warns = |(free_rows, rows_limit)| {
        full_factors(&ListFactorsReply { free_rows, rows_limit, ..Default::default() }).is_some()
    };
    assert_eq!([(1_000, 10_000), (999, 10_000), (0, 0)].map(warns), [false, true, false]);
}

#[test]
fn a_missing_carry_over_deadline_is_reported_from_october_until_it_is_set() {
    let instruments = [Instrument { instrument: "CEA-2027".to_owned(), ..Default::default() }];
    let warns = |(date, set_for): (&str, u32)| {
        let name = ParameterName::CarryOverDeadline.into();
        let rows =
            vec![registry_client::proto::Parameter { name, year: set_for, ..Default::default() }];
        let parameters = ListParametersReply { date: date.to_owned(), rows, ..Default::default() };
        missing_deadline(&parameters, &instruments, 2027).is_some()
    };
    let cases = [("2027-09-30", 2026), ("2027-10-01", 2026), ("2027-10-01", 2027)];
    assert_eq!(cases.map(warns), [false, true, false]);
}
