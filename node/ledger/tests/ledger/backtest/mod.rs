//! A back-test of the forecast. Generated firms declare last year and six months of this year, and
//! the forecast is compared with all twelve months. The firms are invented, so the results are not
//! evidence about real firms.
//!
//! ```text
//! make test-rules ARGS="backtest --nocapture"
//! ```
#![allow(clippy::print_stdout, reason = "the table of results is for a reader")]

mod plants;
mod registry;
mod score;

use registry_ledger::Estimate;

use self::plants::{Firm, Generator, Kind};
use self::registry::Registry;
use self::score::{Outcome, Score};

const SEED: u64 = 2026;
const FIRMS: usize = 1_500;

/// The balance value that the forecast must not know: the sector's typical intensity in
/// `plants.rs`, within a few per cent. A real year has one value per sector. Each firm draws its
/// own, so that the results cover many possible years.
fn draw_balance_value(generator: &mut Generator, kind: Kind) -> Option<(&'static str, f64)> {
    let (name, typical) = match kind {
        Kind::Coal | Kind::Gas => return None,
        Kind::Cement => ("balance/cement", 0.81),
        Kind::Steel => ("balance/steel", 0.95),
        Kind::Aluminium => ("balance/aluminium", 1.57),
    };
    Some((name, typical * generator.normal(1., 0.03)))
}

/// Each kind has the same number of firms, unlike the real market.
fn generate(generator: &mut Generator) -> Vec<Firm> {
    (0..FIRMS).map(|index| generator.firm(Kind::ALL[index % Kind::ALL.len()])).collect()
}

/// The firm has received and holds nothing, so its gap is its emissions minus its allocation.
fn back_test(firm: &Firm, generator: &mut Generator) -> Outcome {
    let mut registry = Registry::with(firm);
    let forecast = registry.forecast();
    let balance_value = draw_balance_value(generator, firm.kind);
    let allocation = registry.allocation(firm, 1, balance_value);
    let emissions = registry::emissions(firm, 1);
    let last_year = firm.has_last_year.then(|| {
        let emissions = registry::emissions(firm, 0);
        let balance_value = draw_balance_value(generator, firm.kind);
        [emissions, emissions - registry.allocation(firm, 0, balance_value)]
    });
    let tonnes = |it: Estimate| [it.low.0, it.expected.0, it.high.0];
    Outcome {
        kind: firm.kind,
        forecast: [forecast.emissions, forecast.gap].map(tonnes),
        truth: [emissions, emissions - allocation],
        last_year,
    }
}

fn print_table(outcomes: &[Outcome], quantity: usize) {
    let print = |name: &str, is_member: &dyn Fn(&Outcome) -> bool| {
        let group: Vec<_> = outcomes.iter().filter(|it| is_member(it)).collect();
        println!("| {name} | {} |", Score::of(&group, quantity));
    };
    println!("| Group | Firms | Coverage | Width | Error | Error of last year's figure |");
    for kind in Kind::ALL {
        print(&format!("{kind:?}"), &|it| it.kind == kind);
    }
    print("With a previous year", &|it| it.last_year.is_some());
    print("Without a previous year", &|it| it.last_year.is_none());
    print("All", &|_| true);
}

#[test]
fn the_six_month_forecast_mostly_covers_the_year_and_beats_last_years_figure() {
    let mut generator = Generator::new(SEED);
    let firms = generate(&mut generator);
    let outcomes: Vec<_> = firms.iter().map(|firm| back_test(firm, &mut generator)).collect();
    for (quantity, name) in ["Emissions", "Gap"].into_iter().enumerate() {
        println!("\n{name}, in per cent of the true emissions");
        print_table(&outcomes, quantity);
    }

    let with_last_year: Vec<_> = outcomes.iter().filter(|it| it.last_year.is_some()).collect();
    for quantity in 0..2 {
        let all = Score::of(&outcomes.iter().collect::<Vec<_>>(), quantity);
        // A range that is wide enough covers everything, so both bounds are needed.
        assert!(all.coverage > 0.7 && all.width < 0.4, "{all}");
        let compared = Score::of(&with_last_year, quantity);
        assert!(Some(compared.error) < compared.error_of_last_year, "{compared}");
    }
}
