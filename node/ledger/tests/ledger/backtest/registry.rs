//! Enters one generated firm in its own ledger, through the ledger's commands.

use std::ops::Range;

use registry_ledger::{
    AccountId, Activity, Command, ComplianceStep, EmissionsCommand, Factor, Figure, FirmRow,
    Forecast, Installation, InstallationActivity, InstallationClass, MonthFigures, Request, Signed,
};

use super::plants::{Firm, Month};
use crate::fixture::*;
use crate::pledge_products::{apply_file, row};

/// Last year and this year. The allocation plan has benchmarks for both.
const YEARS: [u32; 2] = [2025, 2026];
/// The account that the list of emitters opens.
const ACCOUNT: AccountId = AccountId(6);
const KEY: [u8; 32] = [3; 32];

pub(super) struct Registry(World);

fn figure(value: f64) -> Figure {
    Figure::parse(&format!("{value:.4}"), "").unwrap()
}

fn activity(months: &[Month]) -> Activity {
    let sum = |of: fn(&Month) -> f64| figure(months.iter().map(of).sum());
    Activity {
        emissions: sum(|it| it.emissions),
        output: sum(|it| it.output),
        heat: sum(|it| it.heat),
        hours: sum(|it| it.hours),
        exemption: String::new(),
    }
}

/// `index` is 0 for last year and 1 for this year.
fn months_of(index: usize) -> Range<usize> {
    12 * index..12 * (index + 1)
}

/// Returns a firm's true emissions in a year. A steelworks already includes its processes.
pub(super) fn emissions(firm: &Firm, index: usize) -> i64 {
    let processes = [InstallationClass::Sintering, InstallationClass::Ironmaking];
    let counted = firm.plants.iter().filter(|it| !processes.contains(&it.class));
    let months = counted.flat_map(|it| &it.months[months_of(index)]);
    months.map(|it| it.emissions).sum::<f64>().round() as i64
}

impl Registry {
    /// In July of this year, the firm has declared six months, and last year if it has one.
    pub(super) fn with(firm: &Firm) -> Self {
        static EMPTY: CachedWorld = CachedWorld::new(|| with_provinces().on("2026-07-20"));
        let installations = firm.plants.iter().enumerate().map(|(number, it)| Installation {
            name: number.to_string(),
            class: it.class,
            capacity: figure(it.capacity),
            is_retired: false,
        });
        let emitter = FirmRow {
            name: "firm".to_owned(),
            installations: installations.collect(),
            signing_key: Some(KEY),
            ..row(ACCOUNT, 0)
        };
        let mut registry = Self(EMPTY.get());
        apply_file(&mut registry.0, ComplianceStep::Emitters, YEARS[1], emitter);
        if firm.has_last_year {
            registry.declare(firm, 0, 12);
        }
        registry.declare(firm, 1, 6);
        registry
    }

    fn declare(&mut self, firm: &Firm, index: usize, count: u32) {
        let months = firm.plants.iter().enumerate().flat_map(|(number, plant)| {
            (1..=count).zip(&plant.months[months_of(index)]).map(move |(month, it)| MonthFigures {
                installation: number.to_string(),
                month,
                activity: activity(&[*it]),
                corrects: 0,
            })
        });
        let (account, year, months) = (ACCOUNT, year(YEARS[index]), months.collect());
        let command = EmissionsCommand::Declare { account, year, file_sha256: [2; 32], months };
        let mut entry = self.0.entry("firm/6", Command::Emissions(command));
        // The node verifies a signature before the ledger sees it.
        let made_for = Some("test".to_owned());
        let signed =
            Signed { operation: 0, request: vec![], key: KEY, signature: [4; 64], made_for };
        let request = Request::new(year.to_string(), [7; 32]);
        entry.request = Some(Request { signed: Some(Box::new(signed)), ..request });
        self.0.ledger.apply(&entry).outcome.unwrap();
    }

    pub(super) fn forecast(&self) -> Forecast {
        let (ledger, year) = (&self.0.ledger, year(YEARS[1]));
        ledger.forecast_input(ACCOUNT, year).forecast(&ledger.allocation_plan(year))
    }

    /// Publishes a year's balance value, and returns the plan's allocation for the true figures.
    pub(super) fn allocation(
        &mut self,
        firm: &Firm,
        index: usize,
        balance_value: Option<(&str, f64)>,
    ) -> i64 {
        let year = year(YEARS[index]);
        if let Some((name, value)) = balance_value {
            let (name, value, source) = (name.to_owned(), figure(value), "drawn".to_owned());
            let factor = Factor { name, first_year: year, last_year: year, value, source };
            self.0.ok(Command::Emissions(EmissionsCommand::SetFactor(factor)));
        }
        let figures = firm.plants.iter().enumerate().map(|(number, it)| InstallationActivity {
            installation: number.to_string(),
            class: it.class,
            capacity: figure(it.capacity),
            activity: activity(&it.months[months_of(index)]),
        });
        self.0.ledger.allocation_plan(year).allocation(&figures.collect::<Vec<_>>()).unwrap().0
    }
}
