//! Reduction measures, such as the use of a green patent, and certificates of the verified change in
//! intensity since a measure. A measure never creates allowances.

use super::intensity::INTENSITY_DECIMALS;
use super::{EmissionsEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date};
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::compliance::ComplianceYear;
use crate::topics::proof::ProofEvent;

/// Maximum number of one firm's measures.
pub const MEASURES_LIMIT: usize = 100;

/// Something that a firm did to reduce an installation's emissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measure {
    pub installation: String,
    pub description: String,
    /// The patent's number, or an empty text. The registry does not check it.
    pub patent: String,
    pub start: Date,
    /// A year that ended before the start, with which later years are compared.
    pub base_year: ComplianceYear,
}

stored_struct!(Measure: installation, description, patent, start, base_year);

impl Measure {
    fn start_year(&self) -> u32 {
        self.start.yyyymmdd() / 10_000
    }
}

impl Ledger {
    /// Iterates over a firm's measures with their ids, oldest first.
    pub fn measures_of(&self, account: AccountId) -> impl Iterator<Item = (u64, &Measure)> {
        self.emissions
            .measures
            .range((account, 0)..=(account, u64::MAX))
            .map(|((_, id), it)| (*id, it))
    }

    pub(super) fn record_measure(
        &mut self,
        account: AccountId,
        measure: &Measure,
    ) -> Result<Receipt, Rejection> {
        self.known_account(account, "account_id")?;
        let installation = self.known_installation(account, &measure.installation)?.name.clone();
        text::check_line(&measure.description, "description")?;
        if !measure.patent.is_empty() {
            text::check_line(&measure.patent, "patent")?;
        }
        if u32::from(measure.base_year) >= measure.start_year() {
            let message = messages::base_year_not_over(measure.start);
            return Err(Rejection::new(Reason::OutOfRange, "base_year", message));
        }
        if self.measures_of(account).count() >= MEASURES_LIMIT {
            let message = messages::too_many_measures(MEASURES_LIMIT);
            return Err(Rejection::new(Reason::TooLong, "measure", message));
        }

        let measure = Box::new(Measure { installation, ..measure.clone() });
        self.put(record::Measure(account, self.next_id()), (*measure).clone());
        Ok(self.record_creation(EmissionsEvent::MeasureRecorded { account, measure }))
    }

    pub(crate) fn measure_certificate(
        &self,
        actor: &str,
        account: AccountId,
        id: u64,
        year: ComplianceYear,
    ) -> Result<EventKind, Rejection> {
        self.require_intensity_reader(actor, account)?;
        let (uscc, name) = self.code_and_name(account)?;
        let Some(measure) = self.emissions.measures.get(&(account, id)) else {
            let message = messages::unknown_measure(account.0, id);
            return Err(Rejection::new(Reason::UnknownMeasure, "measure_id", message));
        };
        if u32::from(year) < measure.start_year() {
            let message = messages::measure_started_later(measure.start, year);
            return Err(Rejection::new(Reason::OutOfRange, "year", message));
        }
        let plan = self.allocation_plan(year);
        let intensity = |year| {
            let mut verified = self.verified_figures(account, year).into_iter();
            let found =
                verified.find(|it| it.installation == measure.installation).and_then(|it| {
                    it.activity.emissions.divided_by(plan.equivalent_output(it.class, &it.activity))
                });
            found.map(|it| it.rounded(INTENSITY_DECIMALS)).ok_or_else(|| {
                let message = messages::no_verified_output(&measure.installation, year);
                Rejection::new(Reason::NoFigures, "year", message)
            })
        };
        let (base_intensity, intensity) = (intensity(measure.base_year)?, intensity(year)?);
        let measure = Box::new(measure.clone());
        Ok(EventKind::Proof(ProofEvent::MeasureCertified {
            account,
            uscc,
            name,
            id,
            measure,
            year,
            base_intensity,
            intensity,
        }))
    }
}
