//! Recomputes the certificates of a firm's emission intensity, and of its reduction measures.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::Plants;
use crate::auditor::Auditor;
use crate::cluster::FIGURES_FOLLOW_THEIR_SOURCE;
use crate::controls::actors::{by_officer_or, institution, principal};
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{InstallationClass as Class, beijing_days};
use crate::journal::emissions::{Activity, ClassIntensity, Figure, Intensity, IntensityPeriod};
use crate::journal::event::{Event, EventKind};

/// Heat is converted to MWh with nine more decimals than a figure has.
const EXTRA_DECIMALS: i128 = 1_000_000_000;

/// Returns the class under which an installation is certified.
fn certified_class(class: Class) -> Class {
    if class == Class::Sintering { Class::Ironmaking } else { class }
}

impl Auditor {
    /// Returns the years in which the figures of a firm's installations contradict its total.
    pub(super) fn superseded_years(&self, account: u64) -> Vec<u64> {
        if self.cluster.rules_version() < FIGURES_FOLLOW_THEIR_SOURCE {
            return Vec::new();
        }
        let years = self.compliance.plants.verified.range((account, 0)..=(account, u64::MAX));
        let superseded = years.filter_map(|(&(_, year), figures)| {
            let tonnes = i128::from(self.compliance.emissions_in_force(account, year)?);
            // Both figures are in millionths of a tonne.
            let (mut rest, mut tolerance) = (tonnes * 1_000_000, tonnes * 10);
            for it in figures {
                tolerance += 1_000_000;
                if certified_class(it.class) != Class::Ironmaking {
                    rest -= i128::from(it.activity.emissions.millionths);
                }
            }
            (rest.abs() > tolerance).then_some(year)
        });
        superseded.collect()
    }

    /// Checks that the actor is an officer, the firm, or a bank that has the firm's intensity consent
    /// today.
    pub(super) fn check_intensity_reader(&self, event: &Event, account: u64) -> CheckResult {
        let Some(bank) = institution(&event.actor).strip_prefix("bank/") else {
            return by_officer_or(principal(event, self.cluster.rules_version()), &[account]);
        };
        let consents = &self.compliance.plants.consents;
        let until = bank.parse().ok().and_then(|bank| consents.get(&(account, bank)));
        let has_consent = !self.holders.is_closed(account)
            && until.is_some_and(|until| beijing_days(event.ledger_time_ms) <= until.days());
        let what = label!("whether bank {bank} has the intensity consent of account {account}");
        same(what, true, has_consent)
    }
}

impl Plants {
    pub(super) fn check_certificate(&self, what: &EventKind, superseded: &[u64]) -> CheckResult {
        match what {
            EventKind::IntensityCertified { account, period, classes, .. } => {
                self.check_classes(*account, period, classes, superseded)
            }
            EventKind::MeasureCertified { .. } => self.check_measure(what, superseded),
            _ => Ok(()),
        }
    }

    fn check_classes(
        &self,
        account: u64,
        period: &IntensityPeriod,
        stated: &[ClassIntensity],
        superseded: &[u64],
    ) -> CheckResult {
        let IntensityPeriod { year, first_month, last_month, base_year } = *period;
        between("month stated in the proof certificate", (1, 12), last_month)?;
        between("month stated in the proof certificate", (1, last_month), first_month)?;
        same("whether the base year ended before the period", true, base_year < year)?;
        let registered = self.installations(account).iter().map(|it| it.class);
        let verified = self.verified(account, year).iter().map(|it| it.class);
        let classes: BTreeSet<_> = registered.chain(verified).map(certified_class).collect();
        let recomputed = |class| {
            let stated = stated.iter().find(|line| line.class == class);
            // Both periods use the certified year's benchmarks to convert heat.
            let intensity = |of_year, months, stated: Option<Intensity>| {
                let (activities, counts) =
                    self.activities((account, of_year), class, months, superseded);
                let value = self.ratio(&activities, year, stated.map(|it| it.value))?;
                Some(Intensity { value, ..counts })
            };
            Some(ClassIntensity {
                class,
                period: intensity(year, first_month..=last_month, stated.map(|it| it.period))?,
                base_year: intensity(base_year, 1..=12, stated.and_then(|it| it.base_year)),
                benchmark: self.factors.benchmark(class, year),
            })
        };
        let expected: Vec<_> = classes.into_iter().filter_map(recomputed).collect();
        let what = "intensities stated in the proof certificate";
        if expected.is_empty() {
            return Err(Violation::new(
                what,
                "no certificate, because there is no output",
                stated.len(),
            ));
        }
        same(what, format!("{expected:?}"), format!("{stated:?}"))
    }

    /// Returns the activities of a class in some months, and an [`Intensity`] without a value that
    /// describes them. Verified figures apply only to a whole year.
    fn activities(
        &self,
        firm_year @ (account, year): (u64, u64),
        class: Class,
        months: RangeInclusive<u32>,
        superseded: &[u64],
    ) -> (Vec<(Class, &Activity)>, Intensity) {
        let verified = self.verified(account, year).iter().filter(|_| !superseded.contains(&year));
        let verified =
            verified.filter(|it| months == (1..=12) && certified_class(it.class) == class);
        let mut activities: Vec<_> = verified.map(|it| (it.class, &it.activity)).collect();
        let (value, verified) = (Figure::default(), !activities.is_empty());
        let mut counts = Intensity { value, verified, missing_months: 0, flagged_months: 0 };
        if verified {
            return (activities, counts);
        }
        let installations = self.installations(account).iter();
        for installation in installations.filter(|it| certified_class(it.class) == class) {
            for month in months.clone() {
                match self.declared_month(firm_year, &installation.name, month) {
                    Some(declared) => {
                        counts.flagged_months += u32::from(declared.is_flagged);
                        activities.push((declared.class, &declared.activity));
                    }
                    None => counts.missing_months += u32::from(!installation.retired),
                }
            }
        }
        (activities, counts)
    }

    fn check_measure(&self, what: &EventKind, superseded: &[u64]) -> CheckResult {
        let EventKind::MeasureCertified {
            account,
            measure_id,
            ref measure,
            year,
            base_intensity,
            intensity,
            ..
        } = *what
        else {
            return Ok(());
        };
        let recorded = self.measures.get(&(account, measure_id));
        let what = "measure stated in the proof certificate";
        same(what, format!("{recorded:?}"), format!("{:?}", Some(measure)))?;
        same(
            "whether the measure began by the certified year",
            true,
            measure.start.year() <= year,
        )?;
        for (of_year, stated) in [(measure.base_year, base_intensity), (year, intensity)] {
            let mut verified =
                self.verified(account, of_year).iter().filter(|_| !superseded.contains(&of_year));
            let own = verified.find(|it| it.installation == measure.installation);
            // A measure is about one installation, so a sintering plant has its own output here.
            let own = own.map(|it| [(certified_class(it.class), &it.activity)]);
            let value = own.and_then(|own| self.ratio(&own, year, Some(stated)));
            let expected = value.map_or("none".to_owned(), |value| value.to_string());
            same(label!("verified intensity in {of_year}"), expected, stated.to_string())?;
        }
        Ok(())
    }

    /// Returns the emissions per unit of output, rounded half up to four decimals, or `None` if there
    /// is no output. Sinter is an input of ironmaking, so it does not count as output.
    ///
    /// The MWh that correspond to some heat are not a finite decimal. The output is therefore rounded
    /// both down and up, and the `stated` value is accepted if it is between the two results. They
    /// differ only if the exact quotient is practically a tie.
    fn ratio(
        &self,
        activities: &[(Class, &Activity)],
        year: u64,
        stated: Option<Figure>,
    ) -> Option<Figure> {
        let (mut emissions, mut output, mut rounding) = (0_i128, 0_i128, 0);
        for (class, activity) in activities {
            emissions += i128::from(activity.emissions.millionths) * EXTRA_DECIMALS;
            if *class != Class::Sintering {
                output =
                    output.saturating_add(i128::from(activity.output.millionths) * EXTRA_DECIMALS);
            }
            if let Some([heat, power]) = self.factors.heat_and_power(*class, year)
                && power.millionths > 0
            {
                let tonnes = i128::from(activity.heat.millionths) * i128::from(heat.millionths);
                let (tonnes, power) =
                    (tonnes.saturating_mul(EXTRA_DECIMALS), power.millionths.into());
                output = output.saturating_add(tonnes.div_euclid(power));
                rounding += i128::from(tonnes.rem_euclid(power) != 0);
            }
        }
        let rounded = |output: i128| {
            let halves = emissions.saturating_mul(20_000) / output.max(1);
            let millionths = (halves.saturating_add(1) / 2).saturating_mul(100);
            Figure { millionths: i64::try_from(millionths).unwrap_or(i64::MAX) }
        };
        let (least, most) = (rounded(output.saturating_add(rounding)), rounded(output));
        let accepted = stated.filter(|it| (least..=most).contains(it) && it.millionths % 100 == 0);
        (output > 0 || rounding > 0).then_some(accepted.unwrap_or(most))
    }
}
