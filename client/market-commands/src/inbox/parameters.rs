//! Parameters that have become outdated, and a table of parameters that is nearly full.

use anyhow::Result;
use registry_client::proto::{
    Instrument, ListInstrumentsRequest, ListParametersReply, ListParametersRequest, ParameterName,
};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Reader, empty_if_unknown, least_fresh};

/// The number of rows that the ledger stores, and the number from which officers are warned.
const ROWS_LIMIT: usize = 2_000;
const ROWS_WARNING: usize = 1_800;
/// The index is outdated once a vintage exists that is this many years newer than all its vintages.
/// The next vintage alone is no sign, because it is allocated before trading moves to it.
const OUTDATED_YEARS: u32 = 2;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let consistency = reader.consistency;
    let request = ListParametersRequest { consistency, ..Default::default() };
    let (parameters, instruments) = tokio::join!(
        reader.reads.list_parameters(request),
        reader.reads.list_instruments(ListInstrumentsRequest { consistency }),
    );
    let (parameters, instruments) = (empty_if_unknown(parameters)?, instruments?);
    let items =
        [outdated_index(&parameters, &instruments.instruments), full_table(parameters.rows.len())];
    let stamp = least_fresh(parameters.stamp, instruments.stamp);
    Ok(Findings { items: items.into_iter().flatten().collect(), stamp, ..Findings::default() })
}

/// Warns if the published index follows only vintages that the market has left behind.
fn outdated_index(parameters: &ListParametersReply, instruments: &[Instrument]) -> Option<Item> {
    let in_force =
        parameters.in_force.iter().find(|it| it.name() == ParameterName::IndexWeights)?;
    let weights = &in_force.value;
    let vintage = |it: &Instrument| it.instrument.strip_prefix("CEA-")?.parse::<u32>().ok();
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
