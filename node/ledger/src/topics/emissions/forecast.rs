//! A firm's expected position for a compliance year.
//!
//! [`Ledger::forecast_input`] only copies data, so that the ledger's lock can be released before
//! [`ForecastInput::forecast`] computes.

use super::declaration::in_force;
use super::estimate::{MissingMonths, Months, missing_months};
use super::plan::Outlook;
use super::{
    Activity, AllocationPlan, Figure, Installation, InstallationActivity, total_emissions,
};
use crate::base::types::{AccountId, Fen, Quantity};
use crate::ledger::Ledger;
use crate::topics::compliance::{ComplianceYear, YearPosition};

/// The share by which the intensity of the missing months may differ from its estimate.
const INTENSITY_MARGIN: Figure = Figure::new(2, 2);

/// An estimate, with the range in which the final figure is expected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Estimate {
    pub low: Quantity,
    pub expected: Quantity,
    pub high: Quantity,
}

/// The figures on which a forecast rests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ForecastBasis {
    /// There are no figures for this year or the year before.
    None = 1,
    Estimated = 2,
    /// Every month is declared.
    Declared = 3,
    Verified = 4,
}

/// Whether a firm may be short of allowances.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShortfallRisk {
    Covered = 1,
    /// The gap is above 0 at the end of the range.
    Possible = 2,
    Expected = 3,
    /// Figures are missing, so the gap cannot be estimated.
    Unknown = 4,
}

/// A firm's emissions in one month.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ForecastMonth {
    pub declared: Figure,
    /// The estimate for the installations that have not declared the month.
    pub estimated: Figure,
}

/// A firm's expected position for a compliance year.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forecast {
    pub basis: ForecastBasis,
    pub risk: ShortfallRisk,
    pub months: [ForecastMonth; 12],
    pub emissions: Estimate,
    /// The whole year's allocation, before deductions.
    pub allocation: Estimate,
    /// What the firm has today.
    pub position: YearPosition,
    /// The expected true-up after deductions. It is negative for a recall.
    pub to_come: Quantity,
    pub ccer_room: Quantity,
    /// Positive for a shortfall, and negative for a surplus.
    pub gap: Estimate,
    /// The expected gap at the last close.
    pub gap_value: Option<Fen>,
    pub missing_factors: Vec<String>,
    pub installations_without_figures: Vec<String>,
}

/// Everything that a firm's forecast needs from the ledger.
#[derive(Clone, Debug)]
pub struct ForecastInput {
    /// Each installation with its months of this year and of the year before.
    installations: Vec<(Installation, Months, Months)>,
    verified: Vec<InstallationActivity>,
    position: YearPosition,
}

/// One installation's declared months, and the estimate for the other months.
struct InstallationYear {
    declared: InstallationActivity,
    missing: Option<MissingMonths>,
}

impl Ledger {
    /// Copies the data for a firm's forecast.
    #[must_use]
    pub fn forecast_input(&self, account: AccountId, year: ComplianceYear) -> ForecastInput {
        let declared = [self.declarations(account, year), self.declarations_before(account, year)];
        let [this_year, last_year] = declared.each_ref().map(|it| in_force(it));
        let verified_before =
            year.previous().map(|it| self.figures_for_forecast(account, it)).unwrap_or_default();
        let with_months = |installation: &Installation| {
            let name = &*installation.name;
            let [now, mut before] = [&this_year, &last_year].map(|declared| {
                let mut months = Months::default();
                for (month, number) in months.iter_mut().zip(1..) {
                    *month = declared.get(&(name, number)).map(|it| it.figures.activity.clone());
                }
                months
            });
            if let Some(verified) = verified_before.iter().find(|it| it.installation == name)
                && before.iter().all(Option::is_none)
            {
                let twelfth = Figure::ONE.divided_by(Figure::new(12, 0)).unwrap_or_default();
                before.fill(Some(scaled(&verified.activity, twelfth, Figure::ONE)));
            }
            (installation.clone(), now, before)
        };
        let verified = self.figures_for_forecast(account, year);
        let mut position = self.year_position(account, year);
        if !verified.is_empty() && self.has_outdated_allocation(account, year) {
            position.final_allocation = None;
        }
        ForecastInput {
            installations: self.installations_of(account).iter().map(with_months).collect(),
            verified,
            position,
        }
    }

    /// Returns the verified figures. Superseded emissions are scaled to the firm's total in force.
    fn figures_for_forecast(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Vec<InstallationActivity> {
        let mut figures = self.recorded_figures(account, year);
        if self.verified_figures(account, year).is_empty()
            && let Some(total) = self.verified_total(account, year)
            && let Some(share) = Figure::from(total).divided_by(total_emissions(&figures).into())
        {
            for it in &mut figures {
                it.activity = scaled(&it.activity, Figure::ONE, share);
            }
        }
        figures
    }
}

impl ForecastInput {
    /// Computes the forecast under the year's allocation plan.
    #[must_use]
    pub fn forecast(&self, plan: &AllocationPlan) -> Forecast {
        let position = self.position;
        let (years, months, without_figures) = self.installation_years();
        let is_verified = position.obligation.is_some();
        let has_verified_figures = is_verified && !self.verified.is_empty();
        let scenario = |volume, intensity| match has_verified_figures {
            true => self.verified.clone(),
            false => years.iter().map(|it| it.whole_year(volume, intensity)).collect(),
        };
        let outcome = |installations: &[InstallationActivity], outlook| {
            let emissions = position.obligation.unwrap_or_else(|| total_emissions(installations));
            let planned = || plan.estimate(installations, outlook);
            let allocation = position.final_allocation.unwrap_or_else(planned);
            [emissions, allocation, position.gap(emissions, allocation)]
        };
        let expected_year = scenario(Figure::ZERO, Figure::ZERO);
        let expected = outcome(&expected_year, Outlook::Expected);
        let mut estimates = expected.map(|it| Estimate { low: it, expected: it, high: it });
        let signs = [Figure::ZERO - Figure::ONE, Figure::ZERO, Figure::ONE];
        for (volume, intensity) in signs.into_iter().flat_map(|it| [(it, signs[0]), (it, signs[2])])
        {
            let installations = scenario(volume, intensity);
            for outlook in [Outlook::Low, Outlook::High] {
                for (estimate, value) in estimates.iter_mut().zip(outcome(&installations, outlook))
                {
                    (estimate.low, estimate.high) =
                        (estimate.low.min(value), estimate.high.max(value));
                }
            }
        }
        let [emissions, allocation, gap] = estimates;
        let is_final = position.final_allocation.is_some();
        let is_known = has_verified_figures
            || (is_verified && is_final)
            || (!years.is_empty() && without_figures.is_empty());
        Forecast {
            basis: basis(is_verified, &years),
            risk: risk(is_known, gap),
            months,
            emissions,
            allocation,
            position,
            to_come: position.still_due(allocation.expected),
            ccer_room: position.ccer_room(emissions.expected),
            gap,
            gap_value: position
                .close
                .map(|(_, price, _)| Fen(gap.expected.0.saturating_mul(price.0))),
            missing_factors: if is_final {
                Vec::new()
            } else {
                plan.missing_factors(&expected_year)
            },
            installations_without_figures: if has_verified_figures {
                Vec::new()
            } else {
                without_figures
            },
        }
    }

    /// Returns the installations that have figures, the firm's emissions by month, and the names of
    /// the running installations that have no figures.
    fn installation_years(&self) -> (Vec<InstallationYear>, [ForecastMonth; 12], Vec<String>) {
        let (mut years, mut without_figures) = (Vec::new(), Vec::new());
        let mut months = [ForecastMonth::default(); 12];
        for (installation, now, before) in &self.installations {
            let Installation { name, class, capacity, is_retired } = installation.clone();
            let is_complete = is_retired || now.iter().all(Option::is_some);
            let missing = if is_complete { None } else { missing_months(now, before) };
            if missing.is_none() && now.iter().all(Option::is_none) {
                without_figures.extend((!is_retired).then_some(name));
                continue;
            }
            let estimated = missing.as_ref().map(|it| it.emissions).unwrap_or_default();
            let mut activity = Activity::default();
            now.iter().flatten().for_each(|month| activity.add(month));
            if !class.is_process() {
                for ((month, declared), estimated) in months.iter_mut().zip(now).zip(estimated) {
                    let declared = declared.as_ref().map_or(Figure::ZERO, |it| it.emissions);
                    month.declared = month.declared + declared;
                    month.estimated = month.estimated + estimated;
                }
            }
            let declared = InstallationActivity { installation: name, class, capacity, activity };
            years.push(InstallationYear { declared, missing });
        }
        (years, months, without_figures)
    }
}

impl InstallationYear {
    /// Returns the whole year's activity. `volume` and `intensity` are -1, 0 or 1, and select the low
    /// end, the middle or the high end of the missing months' range.
    fn whole_year(&self, volume: Figure, intensity: Figure) -> InstallationActivity {
        let mut year = self.declared.clone();
        if let Some(missing) = &self.missing {
            let volume = (Figure::ONE + volume * missing.margin).max(Figure::ZERO);
            year.activity.add(&scaled(
                &missing.sum,
                volume,
                Figure::ONE + intensity * INTENSITY_MARGIN,
            ));
        }
        year
    }
}

/// Multiplies every figure by `volume`, and the emissions also by `intensity`.
fn scaled(activity: &Activity, volume: Figure, intensity: Figure) -> Activity {
    Activity {
        emissions: (activity.emissions * volume * intensity).rounded(6),
        output: (activity.output * volume).rounded(6),
        heat: (activity.heat * volume).rounded(6),
        hours: (activity.hours * volume).rounded(6),
        exemption: activity.exemption.clone(),
    }
}

fn basis(is_verified: bool, years: &[InstallationYear]) -> ForecastBasis {
    if is_verified {
        ForecastBasis::Verified
    } else if years.is_empty() {
        ForecastBasis::None
    } else if years.iter().all(|it| it.missing.is_none()) {
        ForecastBasis::Declared
    } else {
        ForecastBasis::Estimated
    }
}

fn risk(is_known: bool, gap: Estimate) -> ShortfallRisk {
    if !is_known {
        ShortfallRisk::Unknown
    } else if gap.expected.0 > 0 {
        ShortfallRisk::Expected
    } else if gap.high.0 > 0 {
        ShortfallRisk::Possible
    } else {
        ShortfallRisk::Covered
    }
}
