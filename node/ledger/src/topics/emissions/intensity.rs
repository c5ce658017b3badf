//! Certificates of a firm's emission intensity, for loans whose terms depend on it.
//!
//! A certificate states intensities only. It reveals neither tonnes nor output.

use super::{
    AllocationPlan, EmissionsEvent, EmissionsFlag, Figure, InstallationActivity, InstallationClass,
    messages, record,
};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::ComplianceYear;
use crate::topics::holder::institution;
use crate::topics::proof::ProofEvent;

/// An intensity has this many decimals, like a benchmark.
pub(super) const INTENSITY_DECIMALS: u32 = 4;

/// The months for which an intensity is certified, and the year with which they are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IntensityPeriod {
    pub year: ComplianceYear,
    pub first_month: u32,
    pub last_month: u32,
    pub base_year: ComplianceYear,
}

/// Tonnes of CO2 equivalent per unit of output, in one period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Intensity {
    pub value: Figure,
    /// False if the figures are only declared by the firm.
    pub is_verified: bool,
    /// Months of running installations that are not declared. A firm could otherwise improve its
    /// intensity unnoticed by leaving out its worst installation.
    pub missing_months: u32,
    /// Declared months with a flag other than `Late`.
    pub flagged_months: u32,
}

/// The intensity of a firm's installations of one class. `Ironmaking` includes sintering.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClassIntensity {
    pub class: InstallationClass,
    pub period: Intensity,
    pub base_year: Option<Intensity>,
    pub benchmark: Option<Figure>,
}

stored_struct!(IntensityPeriod: year, first_month, last_month, base_year);
stored_struct!(Intensity: value, is_verified, missing_months, flagged_months);
stored_struct!(ClassIntensity: class, period, base_year, benchmark);

/// Returns the class under which an installation is certified.
fn certified_as(class: InstallationClass) -> InstallationClass {
    if class == InstallationClass::Sintering { InstallationClass::Ironmaking } else { class }
}

/// Returns the intensity of some activities, or `None` if they have no output.
fn intensity_of(activities: &[&InstallationActivity], plan: &AllocationPlan) -> Option<Figure> {
    let emissions: Figure = activities.iter().map(|it| it.activity.emissions).sum();
    let producing = activities.iter().filter(|it| it.class != InstallationClass::Sintering);
    let output = producing.map(|it| plan.equivalent_output(it.class, &it.activity)).sum();
    Some(emissions.divided_by(output)?.rounded(INTENSITY_DECIMALS))
}

impl Ledger {
    pub(super) fn set_intensity_consent(
        &mut self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Result<Receipt, Rejection> {
        self.check_consent(account, bank, until)?;

        match until {
            Some(until) => self.put(record::IntensityConsent(account, bank), until),
            None => self.remove(record::IntensityConsent(account, bank)),
        }
        self.record(EmissionsEvent::IntensityConsentSet { account, bank, until }, Vec::new());
        Ok(MarketReceipt::Consent { account, bank, until }.into())
    }

    /// Works like [`Ledger::consents_after`], for the intensity consents.
    pub fn intensity_consents_after(
        &self,
        bank: Option<BankId>,
        after: AccountId,
    ) -> impl Iterator<Item = (AccountId, BankId, Date)> {
        self.emissions.intensity_consents.after(bank, (after, BankId(u16::MAX)))
    }

    /// Rejects a bank that has no intensity consent of the account. An unknown or closed account gets
    /// the same rejection, so that a bank cannot probe for accounts.
    pub(super) fn require_intensity_reader(
        &self,
        actor: &str,
        account: AccountId,
    ) -> Result<(), Rejection> {
        let Some(bank) = institution(actor).strip_prefix("bank/") else { return Ok(()) };
        let until = bank
            .parse()
            .ok()
            .and_then(|it| self.emissions.intensity_consents.get(&(account, BankId(it))));
        if until.is_some_and(|until| self.today() <= *until) && !self.is_closed(account) {
            return Ok(());
        }
        let message = messages::no_consent(account.0, bank);
        Err(Rejection::new(Reason::NoConsent, "account_id", message))
    }

    pub(crate) fn intensity_certificate(
        &self,
        actor: &str,
        account: AccountId,
        period: IntensityPeriod,
    ) -> Result<EventKind, Rejection> {
        self.require_intensity_reader(actor, account)?;
        let (uscc, name) = self.code_and_name(account)?;
        let IntensityPeriod { year, first_month, last_month, base_year } = period;
        if first_month < 1 || last_month < first_month || last_month > 12 || base_year >= year {
            let message = messages::invalid_period();
            return Err(Rejection::new(Reason::OutOfRange, "period", message));
        }
        // Both periods use this year's plan, so that heat has the same weight in both.
        let plan = self.allocation_plan(year);
        let of_class = |class| {
            Some(ClassIntensity {
                class,
                period: self.intensity(account, class, year, [first_month, last_month], &plan)?,
                base_year: self.intensity(account, class, base_year, [1, 12], &plan),
                benchmark: plan
                    .known(class.benchmark())
                    .filter(|_| class != InstallationClass::Steelworks),
            })
        };
        let classes: Vec<_> = InstallationClass::ALL.into_iter().filter_map(of_class).collect();
        if classes.is_empty() {
            let message = messages::no_output_declared(account.0, year);
            return Err(Rejection::new(Reason::NoFigures, "period", message));
        }
        Ok(EventKind::Proof(ProofEvent::IntensityCertified {
            account,
            uscc,
            name,
            period,
            classes,
        }))
    }

    /// Uses verified figures for a whole year that has them, and otherwise the declarations.
    fn intensity(
        &self,
        account: AccountId,
        class: InstallationClass,
        year: ComplianceYear,
        [first, last]: [u32; 2],
        plan: &AllocationPlan,
    ) -> Option<Intensity> {
        let is_own = |of: InstallationClass| certified_as(of) == class;
        let verified = self.verified_figures(account, year);
        let verified: Vec<_> = verified.iter().filter(|it| is_own(it.class)).collect();
        if [first, last] == [1, 12] && !verified.is_empty() {
            let value = intensity_of(&verified, plan)?;
            return Some(Intensity {
                value,
                is_verified: true,
                missing_months: 0,
                flagged_months: 0,
            });
        }
        let own = self.installations_of(account).iter().filter(|it| is_own(it.class));
        let own: Vec<_> = own.collect();
        if own.is_empty() {
            return None;
        }
        let declarations = self.declarations(account, year);
        let in_force = super::declaration::in_force(&declarations);
        let (mut declared, mut missing_months, mut flagged_months) = (Vec::new(), 0_u32, 0_u32);
        for (installation, month) in
            own.iter().flat_map(|it| (first..=last).map(move |month| (it, month)))
        {
            let found = in_force.get(&(&*installation.name, month));
            let is_flagged =
                found.is_some_and(|it| it.flags.iter().any(|it| *it != EmissionsFlag::Late));
            flagged_months = flagged_months.saturating_add(is_flagged.into());
            missing_months =
                missing_months.saturating_add((found.is_none() && !installation.is_retired).into());
            declared.extend(found.map(|it| &it.figures));
        }
        let value = intensity_of(&declared, plan)?;
        Some(Intensity { value, is_verified: false, missing_months, flagged_months })
    }
}
