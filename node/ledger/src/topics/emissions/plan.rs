//! The formulas of the allocation plans, which compute a firm's allocation from its installations.

use std::collections::{BTreeMap, BTreeSet};

use super::exemption::is_reason;
use super::{Activity, Figure, InstallationActivity, InstallationClass, peak_factor};
use crate::base::types::Quantity;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceYear, Sector};

const SECTORS: [Sector; 4] = [Sector::Power, Sector::Steel, Sector::Cement, Sector::Aluminium];
const POWER_FLOOR: &str = "plan/power-floor";
const SLOPE: &str = "plan/slope";
const BOUND: &str = "plan/bound";
/// A benchmark that is borrowed from another year may be wrong by this share. The benchmarks changed
/// by at most 1 % from 2025 to 2026.
const BORROWED_MARGIN: Figure = Figure::new(2, 2);

/// Which value to assume for a factor that is not known yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outlook {
    /// The value that gives the smallest allocation.
    Low,
    Expected,
    High,
}

/// The factors of one year's allocation plan.
#[derive(Clone, Debug)]
pub struct AllocationPlan {
    /// Each factor's value for the nearest year that has one, and whether that is the plan's year.
    factors: BTreeMap<&'static str, (Figure, bool)>,
    /// False under the rules in which any text grants an exemption.
    needs_reason: bool,
}

impl InstallationClass {
    /// Returns the name of the benchmark or balance value with which this class is compared.
    pub(super) fn benchmark(self) -> &'static str {
        match self {
            Self::CoalLarge => "benchmark/coal-large",
            Self::CoalSmall => "benchmark/coal-small",
            Self::CoalUnconventional => "benchmark/coal-unconventional",
            Self::Gas => "benchmark/gas",
            Self::Clinker => "balance/cement",
            Self::Steelworks | Self::Sintering | Self::Ironmaking => "balance/steel",
            Self::Potline => "balance/aluminium",
        }
    }

    /// Returns the name of the heat benchmark of a generating unit. For any other class, it returns
    /// the name of the unconfirmed estimate of the balance value.
    fn second_factor(self) -> &'static str {
        match self {
            Self::CoalLarge | Self::CoalSmall | Self::CoalUnconventional => "heat-benchmark/coal",
            Self::Gas => "heat-benchmark/gas",
            Self::Clinker => "balance-estimate/cement",
            Self::Steelworks | Self::Sintering | Self::Ironmaking => "balance-estimate/steel",
            Self::Potline => "balance-estimate/aluminium",
        }
    }
}

impl Ledger {
    /// Returns the factors of a year's allocation plan.
    #[must_use]
    pub fn allocation_plan(&self, year: ComplianceYear) -> AllocationPlan {
        let of_classes = InstallationClass::ALL.map(|it| [it.benchmark(), it.second_factor()]);
        let names: BTreeSet<_> =
            of_classes.into_iter().flatten().chain([POWER_FLOOR, SLOPE, BOUND]).collect();
        let found = |name| Some((name, self.nearest_factor(name, year)?));
        let needs_reason = !self.replays(OldRule::ExemptionsNeedNoReason);
        AllocationPlan { factors: names.into_iter().filter_map(found).collect(), needs_reason }
    }
}

/// Returns a firm's emissions: the sum of its sectors, each rounded half up to whole tonnes.
#[must_use]
pub fn total_emissions(installations: &[InstallationActivity]) -> Quantity {
    sector_emissions(installations).map(|(_, tonnes)| Figure::from(tonnes)).sum::<Figure>().tonnes()
}

/// Iterates over the four sectors, each with the firm's emissions in it.
pub(crate) fn sector_emissions(
    installations: &[InstallationActivity],
) -> impl Iterator<Item = (Sector, Quantity)> {
    let of = |sector| emissions_of(installations.iter().filter(|it| it.class.sector() == sector));
    SECTORS.map(|sector| (sector, of(sector).tonnes())).into_iter()
}

/// Sums emissions in whole tonnes. Processes are left out, because their steelworks includes them.
fn emissions_of<'a>(installations: impl Iterator<Item = &'a InstallationActivity>) -> Figure {
    let counted = installations.filter(|it| !it.class.is_process());
    counted.map(|it| it.activity.emissions).sum::<Figure>().rounded(0)
}

fn rounded_down(tonnes: Figure) -> Figure {
    tonnes.tonnes_rounded_down().into()
}

impl AllocationPlan {
    /// Returns a firm's allocation for the year.
    ///
    /// # Errors
    /// Returns the names of the factors that the allocation needs and that are not known.
    pub fn allocation(
        &self,
        installations: &[InstallationActivity],
    ) -> Result<Quantity, Vec<String>> {
        let missing = self.missing_factors(installations);
        match missing.is_empty() {
            true => Ok(self.estimate(installations, Outlook::Expected)),
            false => Err(missing),
        }
    }

    pub(crate) fn is_exempt(&self, activity: &Activity) -> bool {
        if self.needs_reason {
            is_reason(&activity.exemption)
        } else {
            !activity.exemption.is_empty()
        }
    }

    /// Estimates how many tonnes a firm gains if one of `all` its installations has the figures
    /// `after` instead of `before`. A generating unit is computed alone, which bounds the work.
    pub(crate) fn gain(
        &self,
        all: &[InstallationActivity],
        before: &InstallationActivity,
        after: &InstallationActivity,
    ) -> Quantity {
        let [before, after] = [before, after].map(|own| match own.class.sector() {
            Sector::Power => self.power(&[own], Outlook::Expected),
            sector @ (Sector::Steel | Sector::Cement | Sector::Aluminium) => {
                let others = all.iter().filter(|it| it.installation != own.installation);
                let group = others.filter(|it| it.class.sector() == sector).chain([own]);
                self.industry(&group.collect::<Vec<_>>(), Outlook::Expected)
            }
        });
        (after - before).tonnes()
    }

    pub(super) fn missing_factors(&self, installations: &[InstallationActivity]) -> Vec<String> {
        let needed = installations.iter().filter(|it| !self.is_exempt(&it.activity));
        let needed = needed.flat_map(|it| match it.class.sector() {
            Sector::Power => vec![it.class.benchmark(), it.class.second_factor(), POWER_FLOOR],
            _ if self.known(SLOPE) == Some(Figure::ZERO) => Vec::new(),
            Sector::Steel | Sector::Cement | Sector::Aluminium => {
                vec![it.class.benchmark(), SLOPE, BOUND]
            }
        });
        let missing: BTreeSet<_> = needed.filter(|name| self.known(name).is_none()).collect();
        missing.into_iter().map(str::to_owned).collect()
    }

    /// Returns a firm's allocation, assuming values for the factors that are not known.
    pub(super) fn estimate(
        &self,
        installations: &[InstallationActivity],
        outlook: Outlook,
    ) -> Quantity {
        let of_sector = |sector| {
            let own: Vec<_> =
                installations.iter().filter(|it| it.class.sector() == sector).collect();
            if sector == Sector::Power {
                self.power(&own, outlook)
            } else {
                self.industry(&own, outlook)
            }
        };
        SECTORS.into_iter().map(of_sector).sum::<Figure>().tonnes()
    }

    /// Returns a factor's value if it is known for the plan's own year.
    pub(super) fn known(&self, name: &str) -> Option<Figure> {
        self.factors.get(name).and_then(|(value, is_own)| is_own.then_some(*value))
    }

    fn nearest(&self, name: &str) -> Option<Figure> {
        self.factors.get(name).map(|(value, _)| *value)
    }

    /// Returns an activity's output. For a generating unit, heat is converted to MWh by the ratio of
    /// the two benchmarks, so that the unit's intensity can be compared with one benchmark.
    pub(super) fn equivalent_output(
        &self,
        class: InstallationClass,
        activity: &Activity,
    ) -> Figure {
        let [power, heat] = [class.benchmark(), class.second_factor()].map(|it| self.nearest(it));
        let heat = (activity.heat * heat.unwrap_or_default()).divided_by(power.unwrap_or_default());
        activity.output + heat.unwrap_or_default()
    }

    fn power(&self, units: &[&InstallationActivity], outlook: Outlook) -> Figure {
        let sum: Figure = units.iter().map(|unit| self.generating_unit(unit, outlook)).sum();
        let share = self.nearest(POWER_FLOOR).unwrap_or_default();
        sum.max(rounded_down(emissions_of(units.iter().copied()) * share))
    }

    fn generating_unit(&self, unit: &InstallationActivity, outlook: Outlook) -> Figure {
        let Activity { emissions, output, heat, hours, .. } = unit.activity;
        if self.is_exempt(&unit.activity) {
            return emissions.rounded(0);
        }
        let benchmark = |name| {
            let borrowed = self.nearest(name).unwrap_or_default();
            self.known(name).unwrap_or(match outlook {
                Outlook::Low => borrowed * (Figure::ONE - BORROWED_MARGIN),
                Outlook::Expected => borrowed,
                Outlook::High => borrowed * (Figure::ONE + BORROWED_MARGIN),
            })
        };
        let load = (output * Figure::new(100, 0)).divided_by(unit.capacity * hours);
        let load = load.filter(|_| unit.class.is_conventional_coal());
        let peak = load.map_or(Figure::ONE, |load| peak_factor(load.rounded(2)));
        let allocation = rounded_down(output * benchmark(unit.class.benchmark()) * peak)
            + rounded_down(heat * benchmark(unit.class.second_factor()));
        match unit.class == InstallationClass::Gas {
            true => allocation.max(emissions.rounded(0)),
            false => allocation,
        }
    }

    /// Computes floor(E × (1 + α)) for the installations of one sector. An exempt installation gets
    /// its emissions, and does not count towards E or the intensity.
    fn industry(&self, all: &[&InstallationActivity], outlook: Outlook) -> Figure {
        let (ruled, exempt): (Vec<&InstallationActivity>, Vec<_>) =
            all.iter().copied().partition(|it| !self.is_exempt(&it.activity));
        let (emissions, exempt) =
            (emissions_of(ruled.iter().copied()), emissions_of(exempt.into_iter()));
        let Some(class) = ruled.first().map(|it| it.class) else { return exempt };
        let (tonnes, output) = intensity_terms(&ruled);
        let [slope, bound] = [SLOPE, BOUND].map(|name| self.nearest(name).unwrap_or_default());
        if slope == Figure::ZERO || output == Figure::ZERO {
            return emissions + exempt;
        }
        let [lowest, highest] = [Figure::ONE - bound, Figure::ONE + bound].map(|it| emissions * it);
        // The only division comes last, so that a whole result is never rounded down by one.
        let with_balance = |balance: Figure| {
            let expected = balance * output;
            let allocation =
                (emissions * (expected + slope * (expected - tonnes))).divided_by(expected);
            allocation.unwrap_or(emissions).clamp(lowest, highest)
        };
        let allocation = match (self.known(class.benchmark()), outlook) {
            (Some(balance), _) => with_balance(balance),
            (None, Outlook::Low) => lowest,
            (None, Outlook::High) => highest,
            (None, Outlook::Expected) => {
                let guess = self.known(class.second_factor()).or(self.nearest(class.benchmark()));
                guess.or(self.nearest(class.second_factor())).map_or(emissions, with_balance)
            }
        };
        rounded_down(allocation) + exempt
    }
}

/// Returns the tonnes and the output whose quotient is the intensity of one sector's installations.
/// For steel, these are the emissions of sintering and ironmaking, and the iron.
fn intensity_terms(installations: &[&InstallationActivity]) -> (Figure, Figure) {
    use InstallationClass::{Sintering, Steelworks};
    let compared = || installations.iter().filter(|it| it.class != Steelworks);
    let tonnes: Figure = compared().map(|it| it.activity.emissions).sum();
    let output = compared().filter(|it| it.class != Sintering).map(|it| it.activity.output).sum();
    (tonnes.rounded(0), output)
}
