//! Reduction measures, and the conditions for certificates of an intensity or a measure.

use registry_ledger::{
    AccountId, ComplianceYear, InstallationActivity, InstallationClass as Class, IntensityPeriod,
    Measure, Reason,
};

use super::millionths;
use crate::model::actors::institution;
use crate::model::calendar::{beijing_day, day_number};
use crate::model::controls::recorded;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

fn has_output(figures: &InstallationActivity) -> bool {
    millionths(figures.activity.output) + millionths(figures.activity.heat) > 0
}

fn are_certified_together(one: Class, other: Class) -> bool {
    one == other || [one, other].iter().all(|it| matches!(it, Class::Sintering | Class::Ironmaking))
}

fn start_year(measure: &Measure) -> u32 {
    measure.start.yyyymmdd() / 10_000
}

impl Model {
    pub(super) fn record_measure(&mut self, firm: AccountId, measure: &Measure) -> Outcome {
        self.check_open(firm, "account_id")?;
        let installation = self.installation(firm, &measure.installation)?.name.clone();
        check_text(&measure.description, 200, "description")?;
        if !measure.patent.is_empty() {
            check_text(&measure.patent, 200, "patent")?;
        }
        if start_year(measure) <= u32::from(measure.base_year) {
            return refuse(Reason::OutOfRange, "base_year");
        }
        if self.plant_figures.measures.iter().filter(|it| it.0 == firm).count() >= 100 {
            return refuse(Reason::TooLong, "measure");
        }
        self.plant_figures.measures.push((firm, 0, Measure { installation, ..measure.clone() }));
        recorded()
    }

    fn check_intensity_reader(&self, actor: &str, firm: AccountId) -> Result<(), Refused> {
        let has_consent = self.plant_figures.consents.iter().any(|((of, bank), until)| {
            (*of == firm && !self.is_closed(firm))
                && institution(actor) == format!("bank/{}", bank.0)
                && day_number(*until) >= beijing_day(self.now)
        });
        if actor.starts_with("bank/")
            && !has_consent
            && !self.plants(Planted::IntensityWithoutConsent)
        {
            return refuse(Reason::NoConsent, "account_id");
        }
        self.kind_of(firm).map(drop).ok_or((Reason::UnknownAccount, "account_id".to_owned()))
    }

    pub(in crate::model) fn check_intensity_certificate(
        &self,
        actor: &str,
        firm: AccountId,
        period: IntensityPeriod,
    ) -> Result<(), Refused> {
        self.check_intensity_reader(actor, firm)?;
        let IntensityPeriod { year, first_month, last_month, base_year } = period;
        if ![1, first_month, last_month, 12].is_sorted() || year <= base_year {
            return refuse(Reason::OutOfRange, "period");
        }
        let is_whole_year = (first_month, last_month) == (1, 12);
        let verified: Vec<_> =
            self.verified_figures(firm, year).iter().filter(|_| is_whole_year).collect();
        let mut figures = verified.clone();
        for unit in self.installations(firm) {
            if !verified.iter().any(|it| are_certified_together(it.class, unit.class)) {
                let declared = |month| self.declaration_in_force(firm, year, &unit.name, month);
                figures
                    .extend((first_month..=last_month).filter_map(declared).map(|it| &it.figures));
            }
        }
        // Sinter is not a product: its emissions count per tonne of iron.
        match figures.into_iter().any(|it| it.class != Class::Sintering && has_output(it)) {
            true => Ok(()),
            false => refuse(Reason::NoFigures, "period"),
        }
    }

    pub(in crate::model) fn check_measure_certificate(
        &self,
        actor: &str,
        firm: AccountId,
        id: u64,
        year: ComplianceYear,
    ) -> Result<(), Refused> {
        self.check_intensity_reader(actor, firm)?;
        let found = self.plant_figures.measures.iter().find(|it| (it.0, it.1) == (firm, id));
        let Some((.., measure)) = found else {
            return refuse(Reason::UnknownMeasure, "measure_id");
        };
        if start_year(measure) > u32::from(year) {
            return refuse(Reason::OutOfRange, "year");
        }
        for year in [measure.base_year, year] {
            let mut verified = self.verified_figures(firm, year).iter();
            if !verified.any(|it| it.installation == measure.installation && has_output(it)) {
                return refuse(Reason::NoFigures, "year");
            }
        }
        Ok(())
    }
}
