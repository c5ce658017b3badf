//! The installations and verified figures that the rows of compliance files record.

use registry_ledger::{
    AccountId, Activity, ComplianceYear, FirmRow, Installation, InstallationActivity,
    InstallationClass as Class, Reason, Sector,
};

use super::{MILLION, millionths};
use crate::model::controls::is_same_document as is_same_name;
use crate::model::{Model, Planted, Refused, check_text, refuse};

pub(super) fn sector_of(class: Class) -> Sector {
    match class {
        Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional | Class::Gas => {
            Sector::Power
        }
        Class::Steelworks | Class::Sintering | Class::Ironmaking => Sector::Steel,
        Class::Clinker => Sector::Cement,
        Class::Potline => Sector::Aluminium,
    }
}

/// Checks an installation's activity in a period of `days`.
pub(super) fn check_activity(
    installation: &Installation,
    activity: &Activity,
    days: i64,
) -> Result<InstallationActivity, Refused> {
    let Installation { name, class, capacity, .. } = installation.clone();
    let [output, heat, hours] = [activity.output, activity.heat, activity.hours].map(millionths);
    if !activity.exemption.is_empty() {
        check_text(&activity.exemption, 200, "exemption")?;
    }
    if hours > i128::from(days) * 24 * MILLION {
        return refuse(Reason::OutOfRange, "running_hours");
    }
    if matches!(class, Class::CoalLarge | Class::CoalSmall) && output > 0 && hours == 0 {
        return refuse(Reason::FieldMissing, "running_hours");
    }
    if heat > 0 && sector_of(class) != Sector::Power {
        return refuse(Reason::OutOfRange, "heat");
    }
    Ok(InstallationActivity { installation: name, class, capacity, activity: activity.clone() })
}

fn key_holder(firm: AccountId, row: &FirmRow) -> String {
    let separator = if row.representative.is_empty() { "" } else { "-" };
    format!("firm/{}{separator}{}", firm.0, row.representative)
}

impl Model {
    pub(in crate::model) fn installations(&self, firm: AccountId) -> &[Installation] {
        self.plant_figures.installations.get(&firm).map_or(&[], Vec::as_slice)
    }

    pub(super) fn installation(
        &self,
        firm: AccountId,
        name: &str,
    ) -> Result<&Installation, Refused> {
        check_text(name, 200, "installation")?;
        let found = self.installations(firm).iter().find(|it| is_same_name(&it.name, name));
        found.ok_or((Reason::UnknownInstallation, "installation".to_owned()))
    }

    /// Checks a row of a list of emitters, and returns the installations that the firm would have.
    pub(in crate::model) fn installations_after(
        &self,
        firm: Option<AccountId>,
        row: &FirmRow,
    ) -> Result<Vec<Installation>, Refused> {
        let mut all = firm.map(|it| self.installations(it).to_vec()).unwrap_or_default();
        for (index, listed) in row.installations.iter().enumerate() {
            check_text(&listed.name, 200, "")?;
            if millionths(listed.capacity) == 0 {
                return refuse(Reason::NotPositive, "");
            }
            let is_listed = |it: &Installation| is_same_name(&it.name, &listed.name);
            if row.installations[..index].iter().any(is_listed) {
                return refuse(Reason::Malformed, "");
            }
            let known = all.iter().position(is_listed).filter(|place| {
                all[*place].name == listed.name || !self.plants(Planted::SpellingAddsInstallation)
            });
            match known {
                Some(place) => {
                    all[place] = Installation { name: all[place].name.clone(), ..*listed }
                }
                None => all.push(listed.clone()),
            }
        }
        if all.len() > 100 {
            return refuse(Reason::TooLong, "");
        }
        if let Some(key) = row.signing_key.filter(|it| self.proofs.registered.contains_key(it))
            && !firm.is_some_and(|it| self.keys_of(&key_holder(it, row)).contains(&key))
        {
            return refuse(Reason::KeyUsed, "");
        }
        Ok(all)
    }

    /// Records a firm's installations, their sectors and the row's key. Returns whether anything
    /// changed.
    pub(in crate::model) fn register_installations(
        &mut self,
        firm: AccountId,
        row: &FirmRow,
        all: Vec<Installation>,
    ) -> bool {
        let mut changes = all != self.installations(firm);
        for installation in &all {
            changes |= self.add_sector(firm, sector_of(installation.class));
        }
        if let Some(key) = row.signing_key {
            changes |= self.proofs.registered.insert(key, key_holder(firm, row)).is_none();
        }
        self.plant_figures.installations.insert(firm, all);
        changes
    }

    /// From rules 16, verified figures count only while they add up to the firm's total.
    pub(super) fn verified_figures(
        &self,
        firm: AccountId,
        year: ComplianceYear,
    ) -> &[InstallationActivity] {
        let Some(all) = self.plant_figures.verified.get(&(firm, year)) else { return &[] };
        let whole =
            all.iter().filter(|it| !matches!(it.class, Class::Sintering | Class::Ironmaking));
        let sum: i128 = whole.map(|it| millionths(it.activity.emissions)).sum();
        let total = self.counting(firm, year).map_or(sum, |it| i128::from(it.verified.0) * MILLION);
        let tolerance = all.len() as i128 * MILLION + total / 100_000;
        if (sum - total).abs() > tolerance { &[] } else { all.as_slice() }
    }

    /// Checks a row's verified figures, and sorts them by installation.
    pub(in crate::model) fn figures_of_row(
        &self,
        firm: AccountId,
        row: &FirmRow,
    ) -> Result<Vec<InstallationActivity>, Refused> {
        let mut all = Vec::new();
        for (name, activity) in &row.verified {
            all.push(check_activity(self.installation(firm, name)?, activity, 366)?);
        }
        all.sort_by_key(|it| it.installation.clone());
        all.dedup_by_key(|it| it.installation.clone());
        if all.len() < row.verified.len() { refuse(Reason::Malformed, "") } else { Ok(all) }
    }

    /// Replaces a year's verified figures, and returns whether they changed.
    pub(in crate::model) fn set_verified_figures(
        &mut self,
        firm: AccountId,
        year: ComplianceYear,
        figures: Vec<InstallationActivity>,
    ) -> bool {
        self.plant_figures.verified.insert((firm, year), figures.clone()).unwrap_or_default()
            != figures
    }
}
