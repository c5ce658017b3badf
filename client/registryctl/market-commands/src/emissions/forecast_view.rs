//! Firms' forecasts, as a page, as lines of a list and as a workbook.

use anyhow::Result;
use registry_client::proto::{Estimate, Forecast, ForecastBasis, ForecastMonth, ShortfallRisk};
use registry_presentation::language::{say, titled};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::message::columns;
use registry_presentation::words::grouped;
use registry_tables::{Cell, Sheet, write_workbook};

/// The sentence that accompanies every forecast.
pub(crate) const NOTICE: &str =
    "a forecast is an estimate, and changes no obligation or allocation";

/// The keys of each estimate: its expected value, and the two ends of its range.
const EMISSIONS: [&str; 3] = [
    titled("expected_emissions_tco2e"),
    titled("emissions_low_tco2e"),
    titled("emissions_high_tco2e"),
];
const ALLOCATION: [&str; 3] = [
    titled("expected_allocation_tco2e"),
    titled("allocation_low_tco2e"),
    titled("allocation_high_tco2e"),
];
const GAP: [&str; 3] = [titled("gap_tco2e"), titled("gap_low_tco2e"), titled("gap_high_tco2e")];

/// Returns the gap, unless figures are missing. A gap without them would understate the shortfall.
pub(crate) fn gap(forecast: &Forecast) -> Option<Estimate> {
    forecast.gap.filter(|_| forecast.risk() != ShortfallRisk::Unknown)
}

fn estimate(keys: [&'static str; 3], estimate: Option<Estimate>) -> Record {
    let values = estimate.map(|it| [it.expected_tco2e, it.low_tco2e, it.high_tco2e]);
    let value = |index: usize| values.map(|tonnes| tonnes[index].to_string());
    (0..keys.len()).fold(Record::default(), |record, index| record.with(keys[index], value(index)))
}

fn record(forecast: &Forecast) -> Record {
    let has_figures = |_: &Estimate| forecast.basis() != ForecastBasis::None;
    let gap_yuan =
        Some(forecast.gap_yuan.as_str()).filter(|yuan| !yuan.is_empty() && gap(forecast).is_some());
    let position = [
        "allocated_tco2e",
        "deduction_remaining_tco2e",
        "to_come_tco2e",
        "usable_tco2e",
        "encumbered_tco2e",
        "surrendered_tco2e",
        "ccer_room_tco2e",
    ];
    let unknown: &[&str] = if forecast.basis() == ForecastBasis::None {
        &["to_come_tco2e", "ccer_room_tco2e"]
    } else {
        &[]
    };
    columns(&forecast.firm.clone().unwrap_or_default(), &["account_id", "name", "uscc", "province"])
        .and(columns(forecast, &["year", "risk", "basis"]))
        .and(estimate(GAP, gap(forecast)))
        .with("gap_yuan", gap_yuan)
        .and(columns(forecast, &["price_yuan", "price_instrument", "price_date"]))
        .and(estimate(EMISSIONS, forecast.emissions.filter(has_figures)))
        .and(estimate(ALLOCATION, forecast.allocation.filter(has_figures)))
        .and(columns(forecast, &position).hiding(unknown))
        .and(columns(forecast, &["missing_factors", "installations_without_figures"]))
}

/// Returns a firm's line in a list of forecasts.
pub(crate) fn line(forecast: &Forecast) -> Record {
    record(forecast).narrowed_to(&[
        "account_id",
        "name",
        "risk",
        GAP[0],
        GAP[1],
        GAP[2],
        "gap_yuan",
    ])
}

pub(crate) fn page(forecast: &Forecast) -> Page {
    let month =
        |month: &ForecastMonth| columns(month, &["month", "declared_tco2e", "estimated_tco2e"]);
    let page = Page::default().with_headline(headline(forecast)).one(record(forecast));
    page.list("months", &forecast.months, month).with_notice(NOTICE)
}

fn headline(forecast: &Forecast) -> String {
    let (year, gap) = (forecast.year, forecast.gap.unwrap_or_default());
    let [tonnes, most] = [gap.expected_tco2e, gap.high_tco2e].map(|it| grouped(it.unsigned_abs()));
    match forecast.risk() {
        ShortfallRisk::Expected => say!("a shortfall of {tonnes} t is expected for {year}"),
        ShortfallRisk::Possible => say!(
            "no shortfall is expected for {year}, but a shortfall of up to {most} t is possible"
        ),
        ShortfallRisk::Covered => say!("a surplus of {tonnes} t is expected for {year}"),
        ShortfallRisk::Unknown | ShortfallRisk::Unspecified => {
            say!("the gap for {year} cannot be estimated, because figures are missing")
        }
    }
}

/// Encodes a list of forecasts in the user's language.
pub(crate) fn workbook(forecasts: &[Forecast]) -> Result<Vec<u8>> {
    let cells = |forecast| {
        let record = record(forecast);
        let cell = |(key, (_, words)): (&str, (String, String))| {
            let is_figure = key.ends_with("_tco2e") || key.ends_with("_yuan");
            match record.value(key).and_then(|value| value.as_str()) {
                Some(figure) if is_figure && !figure.is_empty() => {
                    Cell::Number(figure.to_owned().into())
                }
                _ => Cell::Text(words.into()),
            }
        };
        record.shown_keys().zip(record.titled_words()).map(cell).collect()
    };
    let titles = record(&Forecast::default()).titled_words();
    let header = titles.iter().map(|(title, _)| title.as_str()).collect();
    let [name, about, notice] = [say("forecasts of firms"), say("about this list"), say(NOTICE)];
    let list = Sheet { name: &name, header, rows: forecasts.iter().map(cells).collect() };
    Ok(write_workbook(&[list, Sheet { name: &about, header: vec![&notice], rows: Vec::new() }])?)
}
