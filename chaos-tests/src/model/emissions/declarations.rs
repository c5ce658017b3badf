//! Monthly declarations and their flags.

use registry_ledger::{
    AccountId, Activity, ComplianceYear, Date, Declaration, EmissionsFlag as Flag,
    InstallationActivity, InstallationClass as Class, MarketReceipt, MonthFigures, Reason, Sector,
};

use super::installations::{check_activity, sector_of};
use super::millionths;
use crate::model::calendar::{beijing_day, day_number, month_days};
use crate::model::{Model, Outcome, Planted, Refused, refuse};

fn latest<'a>(all: &'a [Declaration], name: &str, month: u32) -> Option<&'a Declaration> {
    all.iter().rfind(|it| it.month == month && it.figures.installation == name)
}

impl Model {
    fn declarations(&self, firm: AccountId, year: ComplianceYear) -> &[Declaration] {
        self.plant_figures.declarations.get(&(firm, year)).map_or(&[], Vec::as_slice)
    }

    pub(in crate::model) fn declaration_in_force(
        &self,
        firm: AccountId,
        year: ComplianceYear,
        name: &str,
        month: u32,
    ) -> Option<&Declaration> {
        latest(self.declarations(firm, year), name, month)
    }

    pub(super) fn declare_months(
        &mut self,
        firm: AccountId,
        year: ComplianceYear,
        file_sha256: [u8; 32],
        months: &[MonthFigures],
    ) -> Outcome {
        self.check_open(firm, "account_id")?;
        let mut all = self.declarations(firm, year).to_vec();
        let earlier = all.len();
        if months.is_empty() {
            return refuse(Reason::FieldMissing, "months");
        }
        if months.len() > 1_200 || earlier + months.len() > 5_000 {
            return refuse(Reason::TooLong, "months");
        }
        for (index, declared) in months.iter().enumerate() {
            let (figures, flags) = self
                .check_month(firm, year, declared, &all[earlier..])
                .map_err(|(reason, field)| (reason, format!("months[{index}].{field}")))?;
            let MonthFigures { month, corrects, .. } = *declared;
            let (number, declared_at) = (all.len() as u32 + 1, self.now);
            all.push(Declaration {
                number,
                month,
                figures,
                file_sha256,
                corrects,
                flags,
                declared_at,
            });
        }
        // The previous month may come later in the same request.
        let unflagged = all.clone();
        for new in &mut all[earlier..] {
            let name = &new.figures.installation;
            let previous = match new.month {
                1 => ComplianceYear::from_year(u32::from(year) - 1)
                    .and_then(|before| self.declaration_in_force(firm, before, name, 12)),
                month => latest(&unflagged, name, month - 1),
            };
            if previous.is_some_and(|it| is_jump(&it.figures.activity, &new.figures.activity)) {
                new.flags.push(Flag::Jump);
                self.note("declaration: jump");
            }
        }
        self.plant_figures.declarations.insert((firm, year), all);
        Ok(MarketReceipt::Declared { first: earlier as u32 + 1 }.into())
    }

    fn check_month(
        &self,
        firm: AccountId,
        year: ComplianceYear,
        declared: &MonthFigures,
        same_request: &[Declaration],
    ) -> Result<(InstallationActivity, Vec<Flag>), Refused> {
        let installation = self.installation(firm, &declared.installation)?;
        let (name, month) = (&installation.name, declared.month);
        let Some(first_day) = Date::from_ymd(year.into(), month, 1) else {
            return refuse(Reason::OutOfRange, "month");
        };
        let days = month_days(year.into(), month);
        let days_since_end = beijing_day(self.now) - (day_number(first_day) + days - 1);
        if days_since_end < 1 {
            return refuse(Reason::FutureDay, "month");
        }
        let figures = check_activity(installation, &declared.activity, days)?;
        if latest(same_request, name, month).is_some() {
            return refuse(Reason::Malformed, "month");
        }
        let replaced = self.declaration_in_force(firm, year, name, month);
        if declared.corrects != replaced.map_or(0, |it| it.number) {
            return refuse(Reason::MonthDeclared, "corrects_number");
        }
        let is_first = replaced.is_none() || self.plants(Planted::CorrectedMonthIsLate);
        let flags = [
            (Flag::Late, is_first && days_since_end > 40),
            (Flag::AboveCapacity, exceeds_capacity(&figures, days)),
            (Flag::Intensity, is_unusual(&figures)),
        ];
        Ok((figures, flags.into_iter().filter(|it| it.1).map(|it| it.0).collect()))
    }
}

fn exceeds_capacity(figures: &InstallationActivity, days: i64) -> bool {
    let [output, capacity] = [figures.activity.output, figures.capacity].map(millionths);
    match sector_of(figures.class) {
        Sector::Power => 100 * output > 110 * capacity * 24 * i128::from(days),
        _ => 100 * 12 * output > 150 * capacity,
    }
}

fn is_unusual(figures: &InstallationActivity) -> bool {
    let [least_kg, most_kg] = match figures.class {
        Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional => [400, 2_000],
        Class::Gas => [150, 900],
        Class::Clinker => [300, 1_300],
        Class::Steelworks => [20, 4_000],
        Class::Sintering => [20, 800],
        Class::Ironmaking => [200, 2_500],
        Class::Potline => [1_200, 2_500],
    };
    let Activity { emissions, output, heat, .. } = figures.activity;
    // Both sides are multiplied by 100, because a GJ counts as 0.13 MWh.
    let units = 100 * millionths(output) + 13 * millionths(heat);
    let kg = 100 * 1_000 * millionths(emissions);
    units > 0 && (kg < least_kg * units || kg > most_kg * units)
}

fn is_jump(before: &Activity, after: &Activity) -> bool {
    [[before.emissions, after.emissions], [before.output, after.output]].into_iter().any(|pair| {
        let [before, after] = pair.map(millionths);
        before > 0 && after > 0 && (after >= 5 * before || before >= 5 * after)
    })
}
