//! Generates firms with two years of monthly figures.
//!
//! This file was written without reading the forecast, and all its numbers are invented. Do not
//! adjust them to improve the back-test's results.

use std::f64::consts::TAU;

use registry_ledger::InstallationClass as Class;

use crate::fixture::*;

/// Last year and this year. Neither is a leap year.
pub(super) const MONTHS: usize = 24;
const DAYS: [f64; 12] = [31., 28., 31., 30., 31., 30., 31., 31., 30., 31., 30., 31.];
/// Demand for electricity peaks in summer and in winter, and drops at the Spring Festival.
const POWER_SEASON: [f64; 12] =
    [1.1, 0.9, 0.98, 0.9, 0.88, 0.96, 1.14, 1.16, 0.97, 0.9, 0.98, 1.13];
/// The share of a heating plant's peak supply in each month.
const HEATING_SEASON: [f64; 12] = [1., 0.9, 0.55, 0.1, 0., 0., 0., 0., 0., 0.15, 0.6, 0.95];
/// Construction stops in winter, and slows down in the rainy season.
const CEMENT_SEASON: [f64; 12] = [0.6, 0.5, 1., 1.2, 1.2, 1.05, 0.95, 1., 1.15, 1.25, 1.15, 0.9];
const STEEL_SEASON: [f64; 12] =
    [0.97, 0.97, 1.03, 1.05, 1.06, 1.05, 1.01, 0.99, 1., 0.98, 0.95, 0.94];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Coal,
    Gas,
    Cement,
    Steel,
    Aluminium,
}

impl Kind {
    pub(super) const ALL: [Self; 5] =
        [Self::Coal, Self::Gas, Self::Cement, Self::Steel, Self::Aluminium];
}

/// One installation's month. Output is in MWh or tonnes, and heat is in GJ.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Month {
    pub(super) emissions: f64,
    pub(super) output: f64,
    pub(super) heat: f64,
    pub(super) hours: f64,
}

#[derive(Clone, Debug)]
pub(super) struct Plant {
    pub(super) class: Class,
    /// MW, or tonnes of output a year.
    pub(super) capacity: f64,
    pub(super) months: [Month; MONTHS],
}

#[derive(Clone, Debug)]
pub(super) struct Firm {
    pub(super) kind: Kind,
    /// False if the firm entered the market this year, so that last year was never declared.
    pub(super) has_last_year: bool,
    pub(super) plants: Vec<Plant>,
}

/// How the firms of one kind behave. Deviations are standard deviations of relative changes.
struct Behaviour {
    season: [f64; 12],
    /// The range of a running installation's usual load.
    load: (f64, f64),
    /// The mean and the deviation of a firm's growth in a year.
    trend: (f64, f64),
    /// The deviation of the monthly change in a firm's demand. A change fades over some months.
    demand_shock: f64,
    /// The chance of an overhaul in a year, and the range of its days.
    overhaul: (f64, f64, f64),
    /// The chance of a breakdown in a month.
    breakdown: f64,
}

fn behaviour(kind: Kind) -> Behaviour {
    let (season, load, trend, demand_shock, overhaul, breakdown) = match kind {
        Kind::Coal => (POWER_SEASON, (0.45, 0.8), (-0.02, 0.06), 0.05, (0.9, 15., 60.), 0.08),
        Kind::Gas => (POWER_SEASON, (0.25, 0.6), (0.02, 0.12), 0.1, (0.7, 10., 35.), 0.06),
        Kind::Cement => (CEMENT_SEASON, (0.5, 0.8), (-0.06, 0.1), 0.09, (1., 15., 45.), 0.08),
        Kind::Steel => (STEEL_SEASON, (0.7, 0.92), (-0.02, 0.06), 0.035, (0.4, 5., 20.), 0.03),
        Kind::Aluminium => ([1.; 12], (0.88, 0.98), (0.005, 0.02), 0.01, (0.1, 3., 10.), 0.01),
    };
    Behaviour { season, load, trend, demand_shock, overhaul, breakdown }
}

/// The fixed properties of an installation.
struct Design {
    class: Class,
    capacity: f64,
    /// Tonnes per unit of output.
    intensity: f64,
    /// GJ per running hour in the coldest month.
    peak_heat: f64,
    /// Tonnes per GJ.
    heat_intensity: f64,
}

pub(super) struct Generator(Random);

impl Generator {
    pub(super) fn new(seed: u64) -> Self {
        Self(Random(seed))
    }

    pub(super) fn between(&mut self, low: f64, high: f64) -> f64 {
        let millionths = u32::try_from(self.0.below(1_000_000)).unwrap();
        low + (high - low) * (f64::from(millionths) + 0.5) / 1e6
    }

    fn chance(&mut self, probability: f64) -> bool {
        self.between(0., 1.) < probability
    }

    /// Draws from a normal distribution by the Box-Muller method.
    pub(super) fn normal(&mut self, mean: f64, deviation: f64) -> f64 {
        let radius = (-2. * self.between(0., 1.).ln()).sqrt();
        mean + deviation * radius * self.between(0., TAU).cos()
    }

    pub(super) fn firm(&mut self, kind: Kind) -> Firm {
        let behaviour = behaviour(kind);
        let demand = self.demand(&behaviour);
        let count = if kind == Kind::Steel { 1 } else { self.0.pick(&[1, 1, 2, 2, 2, 3, 4]) };
        let mut plants: Vec<_> =
            (0..count).map(|_| self.plant(kind, &behaviour, &demand)).collect();
        if kind == Kind::Steel {
            let processes = self.processes_of(&plants[0]);
            plants.extend(processes);
        }
        Firm { kind, has_last_year: self.chance(0.88), plants }
    }

    /// Returns the demand on all of a firm's installations, relative to their usual load.
    fn demand(&mut self, behaviour: &Behaviour) -> [f64; MONTHS] {
        let seasonality = self.between(0.4, 1.5);
        let growth = [(); 2].map(|()| self.normal(behaviour.trend.0, behaviour.trend.1));
        let (mut level, mut shock) = (1., 0.);
        std::array::from_fn(|month| {
            level *= 1. + growth[month / 12] / 12.;
            shock = 0.6 * shock + self.normal(0., behaviour.demand_shock);
            level * (1. + shock) * (1. + seasonality * (behaviour.season[month % 12] - 1.))
        })
    }

    fn design(&mut self, kind: Kind) -> Design {
        let (class, sizes, intensity): (_, &[f64], _) = match kind {
            Kind::Coal if self.chance(0.4) => (Class::CoalLarge, &[600., 660., 1_000.], 0.79),
            Kind::Coal if self.chance(0.7) => (Class::CoalSmall, &[50., 135., 200., 300.], 0.81),
            Kind::Coal => (Class::CoalUnconventional, &[25., 50., 135., 300.], 0.83),
            Kind::Gas => (Class::Gas, &[120., 200., 400.], 0.34),
            Kind::Cement => (Class::Clinker, &[8e5, 1.5e6, 2.2e6], 0.81),
            Kind::Steel => (Class::Steelworks, &[1e6, 3e6, 8e6], 1.8),
            Kind::Aluminium => (Class::Potline, &[1.5e5, 3e5, 5e5], 1.57),
        };
        let capacity = self.0.pick(sizes);
        let supplies_heat = matches!(kind, Kind::Coal | Kind::Gas) && self.chance(0.45);
        Design {
            class,
            capacity,
            intensity: intensity * self.normal(1., 0.04),
            peak_heat: if supplies_heat { capacity * self.between(0.5, 3.) } else { 0. },
            heat_intensity: if kind == Kind::Gas { 0.055 } else { 0.104 } * self.normal(1., 0.03),
        }
    }

    /// Returns the share of each month in which an installation runs.
    fn availability(&mut self, behaviour: &Behaviour) -> [f64; MONTHS] {
        let mut stops = Vec::new();
        let (chance, shortest, longest) = behaviour.overhaul;
        for january in [0, 12] {
            if self.chance(chance) {
                // Overhauls are in spring or autumn, and seldom in the same month as a year before.
                let month = january + self.0.pick(&[2, 3, 4, 8, 9, 10]);
                stops.push((month, self.between(shortest, longest)));
            }
        }
        for month in 0..MONTHS {
            if self.chance(behaviour.breakdown) {
                stops.push((month, self.between(1., 12.)));
            }
            // A serious accident or an ordered halt lasts for months.
            if self.chance(0.004) {
                stops.push((month, self.between(45., 180.)));
            }
        }
        let mut days_left = 0_f64;
        std::array::from_fn(|month| {
            days_left += stops.iter().filter(|it| it.0 == month).map(|it| it.1).sum::<f64>();
            let stopped = days_left.min(DAYS[month % 12]);
            days_left -= stopped;
            1. - stopped / DAYS[month % 12]
        })
    }

    fn plant(&mut self, kind: Kind, behaviour: &Behaviour, demand: &[f64; MONTHS]) -> Plant {
        let (design, availability) = (self.design(kind), self.availability(behaviour));
        let usual_load = self.between(behaviour.load.0, behaviour.load.1);
        let is_power = matches!(kind, Kind::Coal | Kind::Gas);
        let hourly_capacity = if is_power { design.capacity } else { design.capacity / 8_760. };
        let mut fuel_quality = 1.;
        let months = std::array::from_fn(|month| {
            let hours = (24. * DAYS[month % 12] * availability[month]).floor();
            let noise = self.normal(1., behaviour.demand_shock / 2.);
            let load = (usual_load * demand[month] * noise).clamp(0.1, 1.);
            let output = hourly_capacity * load * hours;
            let heat = design.peak_heat * HEATING_SEASON[month % 12] * hours * self.normal(1., 0.1);
            fuel_quality *= self.normal(0.9995, 0.004);
            // An installation is less efficient below its usual load.
            let intensity = design.intensity * (1. + 0.15 * (usual_load - load));
            let emissions = (output * intensity + heat * design.heat_intensity)
                * fuel_quality
                * self.normal(1., 0.01);
            Month { emissions, output, heat, hours }
        });
        Plant { class: design.class, capacity: design.capacity, months }
    }

    /// Returns the sintering and the ironmaking inside a steelworks.
    fn processes_of(&mut self, works: &Plant) -> [Plant; 2] {
        [(Class::Sintering, 1.2, 0.22), (Class::Ironmaking, 0.9, 0.66)].map(
            |(class, tonnes_per_steel, intensity)| {
                let intensity = intensity * self.normal(1., 0.05);
                let months = works.months.map(|month| {
                    let output = month.output * tonnes_per_steel * self.normal(1., 0.02);
                    Month {
                        emissions: output * intensity * self.normal(1., 0.015),
                        output,
                        ..month
                    }
                });
                Plant { class, capacity: works.capacity * tonnes_per_steel * 1.1, months }
            },
        )
    }
}
