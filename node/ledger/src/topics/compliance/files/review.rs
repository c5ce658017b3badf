//! What maker and checker must know about a row: the values that it replaces, and its findings.
//!
//! A review is computed from the current books and is never stored, so it is not part of the rules.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::plausibility::{differ_by_factor, has_usual_capacity, name_key};
use super::precedence::FiledRow;
use super::{
    CheckedRow, ComplianceFile, ComplianceStep, FileHeader, FilePartView, FirmRow, RowResult,
};
use crate::base::message::Message;
use crate::base::types::{AccountId, Quantity};
use crate::base::validation::text::comparable;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::messages;
use crate::topics::emissions::{
    Activity, AllocationPlan, Figure, Installation, InstallationActivity,
};

/// A change of capacity by this factor is more likely a wrong unit than a retrofit.
const CAPACITY_JUMP: u32 = 2;
/// A firm's emissions rarely change by this factor.
const EMISSIONS_JUMP: u32 = 5;

/// The value that a row changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeSubject {
    /// The firm's allocation of the vintage so far.
    Allocation = 1,
    /// The verified emissions of the firm, or of one installation.
    Emissions = 2,
    Output = 3,
    Heat = 4,
    Hours = 5,
    Exemption = 6,
    Capacity = 7,
    /// The values are the numbers of the classes.
    Class = 8,
    /// The values are `true` and `false`.
    Retired = 9,
}

/// One value before and after a row. An empty text means that there is no value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowChange {
    pub subject: ChangeSubject,
    /// Empty if the value belongs to the whole firm.
    pub installation: String,
    pub old: String,
    pub new: String,
    /// For a firm's value, the difference. For an installation's value, the estimated change of the
    /// allocation, if there are verified figures to estimate it from.
    pub at_stake: Option<Quantity>,
}

/// Why a row needs attention.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindingKind {
    /// Probably a mistake, so the maker must accept it.
    Implausible = 1,
    Exemption = 2,
    Notice = 3,
    /// The row is applied, and the province still has to put it right.
    Unresolved = 4,
    /// The row books nothing, but its approval settles an unresolved row or supersedes a waiting row.
    Confirmation = 5,
}

/// One reason to look at a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowFinding {
    pub kind: FindingKind,
    pub message: Message,
}

/// The review of one row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RowReview {
    /// Empty once the row is applied.
    pub changes: Vec<RowChange>,
    pub findings: Vec<RowFinding>,
    /// Whether the row's part is applied, but the books are not as the row says.
    pub books_differ: bool,
}

/// Selects one figure of an activity.
type Field = fn(&mut Activity) -> &mut Figure;

const FIELDS: [(ChangeSubject, Field); 4] = [
    (ChangeSubject::Emissions, |it| &mut it.emissions),
    (ChangeSubject::Output, |it| &mut it.output),
    (ChangeSubject::Heat, |it| &mut it.heat),
    (ChangeSubject::Hours, |it| &mut it.hours),
];

impl RowReview {
    fn find(&mut self, kind: FindingKind, message: Message) {
        self.findings.push(RowFinding { kind, message });
    }

    /// Records a change, unless the old and the new value are equal.
    fn compare<T: ToString>(
        &mut self,
        subject: ChangeSubject,
        installation: &str,
        values: [T; 2],
        at_stake: impl FnOnce() -> Option<Quantity>,
    ) {
        let [old, new] = values.map(|it| it.to_string());
        if old != new {
            let (installation, at_stake) = (installation.to_owned(), at_stake());
            self.changes.push(RowChange { subject, installation, old, new, at_stake });
        }
    }

    fn compare_totals(&mut self, subject: ChangeSubject, old: i64, new: i64) {
        self.compare(subject, "", [old, new], || Some(Quantity(new.saturating_sub(old))));
    }

    /// Compares an installation with its new entry. The tonnes are estimated from `figures`.
    fn compare_installation(
        &mut self,
        [old, new]: [&Installation; 2],
        figures: &[InstallationActivity],
        plan: &AllocationPlan,
    ) {
        let name = &old.name;
        let gain = |class, capacity| {
            let own = figures.iter().find(|it| it.installation == *name)?;
            let before =
                InstallationActivity { class: old.class, capacity: old.capacity, ..own.clone() };
            let after = InstallationActivity { class, capacity, ..own.clone() };
            (old.class.sector() == after.class.sector())
                .then(|| plan.gain(figures, &before, &after))
        };
        let (classes, capacities) =
            ([old.class as u32, new.class as u32], [old.capacity, new.capacity]);
        self.compare(ChangeSubject::Class, name, classes, || gain(new.class, old.capacity));
        self.compare(ChangeSubject::Capacity, name, capacities, || gain(old.class, new.capacity));
        self.compare(ChangeSubject::Retired, name, [old.is_retired, new.is_retired], || None);
        if old.class.sector() != new.class.sector() {
            self.find(FindingKind::Implausible, messages::installation_changes_sector(name));
        } else if differ_by_factor(old.capacity, new.capacity, CAPACITY_JUMP) {
            self.find(
                FindingKind::Implausible,
                messages::capacity_jumps(name, old.capacity, new.capacity),
            );
        }
    }

    /// Compares an installation's recorded figures with the row's `figures`.
    fn compare_figures(
        &mut self,
        old: &InstallationActivity,
        figures: &[InstallationActivity],
        plan: &AllocationPlan,
    ) {
        let name = &old.installation;
        let Some(new) = figures.iter().find(|it| it.installation == *name) else {
            let values = [old.activity.emissions.to_string(), String::new()];
            self.compare(ChangeSubject::Emissions, name, values, || None);
            return;
        };
        // The values change one after another, so that their tonnes add up to the whole effect.
        let (mut current, mut target) = (old.clone(), new.activity.clone());
        let mut previous = old.clone();
        let mut step = |subject, values: [String; 2], next: &InstallationActivity| {
            self.compare(subject, name, values, || Some(plan.gain(figures, &previous, next)));
            previous.clone_from(next);
        };
        for (subject, field) in FIELDS {
            let value = *field(&mut target);
            let replaced = std::mem::replace(field(&mut current.activity), value);
            step(subject, [replaced.to_string(), value.to_string()], &current);
        }
        current.capacity = new.capacity;
        step(ChangeSubject::Capacity, [old, new].map(|it| it.capacity.to_string()), &current);
        current.class = new.class;
        step(ChangeSubject::Class, [old, new].map(|it| (it.class as u32).to_string()), &current);
        step(ChangeSubject::Exemption, [old, new].map(|it| it.activity.exemption.clone()), new);
    }

    fn find_exemptions(&mut self, figures: &[InstallationActivity], plan: &AllocationPlan) {
        for exempt in figures.iter().filter(|it| plan.is_exempt(&it.activity)) {
            let mut ruled = exempt.clone();
            let reason = std::mem::take(&mut ruled.activity.exemption);
            let (emissions, gain) =
                (exempt.activity.emissions.tonnes(), plan.gain(figures, &ruled, exempt));
            let message =
                messages::installation_exempt(&exempt.installation, reason, emissions.0, gain.0);
            self.find(FindingKind::Exemption, message);
        }
    }
}

impl Ledger {
    /// Reviews each row of a part that [`Ledger::file_part`] has just returned.
    #[must_use]
    pub fn review_part(&self, file: &ComplianceFile, part: &FilePartView) -> Vec<RowReview> {
        let plan = self.allocation_plan(file.header.year);
        let review = |CheckedRow { row, result, .. }: &CheckedRow| {
            let mut review = RowReview::default();
            if part.is_applied {
                review.books_differ = self.books_differ(&file.header, row, &plan);
                let result = Some(Cow::Borrowed(result));
                let filed = FiledRow { file, row: Cow::Borrowed(row), result };
                if let Some(task) = self.unresolved_task(&filed, &plan) {
                    review.find(FindingKind::Unresolved, task);
                }
                if let Some(newer) = self.waiting_successor(file, row) {
                    review.find(FindingKind::Notice, messages::newer_file_differs(newer));
                }
            } else if result.refusal.is_none() {
                self.review_row(file, row, result, &plan, &mut review);
            }
            review
        };
        part.rows.iter().map(review).collect()
    }

    fn review_row(
        &self,
        file: &ComplianceFile,
        row: &FirmRow,
        result: &RowResult,
        plan: &AllocationPlan,
        review: &mut RowReview,
    ) {
        let header = &file.header;
        if !result.changes {
            if let Some(message) = self.confirmation(file, row, result, plan) {
                review.find(FindingKind::Confirmation, message);
            }
            return;
        }
        if let Some(newer) = self.related_rows(file, row, file.id).find(|it| it.contradicts(row)) {
            review.find(FindingKind::Notice, messages::newer_file_differs(newer.file.id));
        }
        match (header.step, result.account) {
            (ComplianceStep::Emitters, account) => {
                self.review_emitter(header, row, account, plan, review)
            }
            (ComplianceStep::VerifiedEmissions, Some(account)) => {
                self.review_verified(header, row, account, plan, review)
            }
            (ComplianceStep::PreAllocation | ComplianceStep::FinalAllocation, Some(account)) => {
                self.review_allocation(header, row, account, plan, review);
            }
            _ => {}
        }
    }

    /// Returns why a row that books nothing still needs an approval.
    fn confirmation(
        &self,
        file: &ComplianceFile,
        row: &FirmRow,
        result: &RowResult,
        plan: &AllocationPlan,
    ) -> Option<Message> {
        if let Some(older) = self.waiting_rival(file, row, 0).filter(|id| *id < file.id) {
            return Some(messages::row_supersedes(older));
        }
        if file.header.step == ComplianceStep::FinalAllocation
            && self.has_outdated_allocation(result.account?, file.header.year)
        {
            return Some(messages::row_confirms_allocation());
        }
        let latest = self.related_rows(file, row, 0).find(|it| it.result.is_some())?;
        self.unresolved_task(&latest, plan).map(|_| messages::row_confirms(latest.file.id))
    }

    fn review_emitter(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: Option<AccountId>,
        plan: &AllocationPlan,
        review: &mut RowReview,
    ) {
        let current = account.map(|it| self.installations_of(it)).unwrap_or_default();
        let years = [Some(header.year), header.year.previous()].into_iter();
        let mut verified = years.filter_map(|year| Some(self.verified_figures(account?, year?)));
        let figures = verified.find(|it| !it.is_empty()).unwrap_or_default();
        let known: BTreeMap<_, _> = current.iter().map(|it| (comparable(&it.name), it)).collect();
        let key = |it: &Installation| (it.class.sector(), name_key(&it.name));
        let mut names: BTreeMap<_, _> = current.iter().map(|it| (key(it), &it.name)).collect();
        for new in &row.installations {
            let (name, old) = (&new.name, known.get(&comparable(&new.name)).copied());
            if let Some(old) = old {
                review.compare_installation([old, new], &figures, plan);
            } else if let Some(similar) = names.insert(key(new), name) {
                review
                    .find(FindingKind::Implausible, messages::installation_similar(name, similar));
            }
            if old.is_none() && !current.is_empty() {
                let values = [String::new(), new.capacity.to_string()];
                review.compare(ChangeSubject::Capacity, name, values, || None);
            }
            let is_changed =
                old.is_none_or(|it| (it.class, it.capacity) != (new.class, new.capacity));
            if is_changed && !has_usual_capacity(new) {
                review
                    .find(FindingKind::Implausible, messages::capacity_unusual(name, new.capacity));
            }
        }
    }

    fn review_verified(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
        plan: &AllocationPlan,
        review: &mut RowReview,
    ) {
        let (year, figures) = (header.year, self.figures_of_row(row, account).unwrap_or_default());
        let (total, recorded) =
            (self.verified_total(account, year), self.recorded_figures(account, year));
        if let Some(old) = total {
            review.compare_totals(ChangeSubject::Emissions, old.0, row.quantity.0);
            for new in figures
                .iter()
                .filter(|new| recorded.iter().all(|it| it.installation != new.installation))
            {
                let values = [String::new(), new.activity.emissions.to_string()];
                review.compare(ChangeSubject::Emissions, &new.installation, values, || None);
            }
        }
        for old in &recorded {
            review.compare_figures(old, &figures, plan);
        }
        review.find_exemptions(&figures, plan);
        if let Some(earlier) = total.or_else(|| self.verified_total(account, year.previous()?))
            && differ_by_factor(earlier.into(), row.quantity.into(), EMISSIONS_JUMP)
        {
            review.find(FindingKind::Notice, messages::emissions_jump(earlier.0, row.quantity.0));
        }
        if let Some(due) = total.and_then(|_| self.entitlement(account, year.vintage()).due()) {
            review.find(FindingKind::Notice, messages::correction_follows_allocation(due.0));
        }
    }

    fn review_allocation(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
        plan: &AllocationPlan,
        review: &mut RowReview,
    ) {
        let (year, vintage) = (header.year, header.year.vintage());
        if let given @ 1.. = self.allocated_so_far(account, vintage).0 {
            review.compare_totals(ChangeSubject::Allocation, given, row.quantity.0);
        }
        let entitlement = self.entitlement(account, vintage);
        if let imported @ 1.. = entitlement.unexplained.0 {
            let message = messages::row_ignores_import(account.0, imported, vintage);
            // The firm may have bought the allowances, and then the row is right.
            let stops = !self.replays(OldRule::UnexplainedImportsPass) && !entitlement.is_estimated;
            review
                .find(if stops { FindingKind::Implausible } else { FindingKind::Notice }, message);
        }
        if row.quantity.0 > 0 {
            self.review_reorganisations(header, account, review);
        }
        if header.step == ComplianceStep::FinalAllocation {
            let figures = self.verified_figures(account, year);
            review.find_exemptions(&figures, plan);
            if figures.is_empty() && !self.recorded_figures(account, year).is_empty() {
                let total = self.verified_total(account, year).unwrap_or_default();
                review.find(FindingKind::Implausible, messages::figures_superseded(total.0));
            }
        }
    }

    /// Finds the advances that a row may pay again because a plant has changed hands.
    fn review_reorganisations(
        &self,
        header: &FileHeader,
        account: AccountId,
        review: &mut RowReview,
    ) {
        let vintage = header.year.vintage();
        let inherited = self.entitlement(account, vintage).inherited;
        let passed = inherited.given.0.saturating_add(inherited.withheld.0).saturating_neg();
        if passed > 0 && header.step == ComplianceStep::PreAllocation {
            review.find(FindingKind::Implausible, messages::row_ignores_successor(passed));
        } else if passed > 0
            && let Some(successor) = self.merged_into(account)
        {
            // After a division, both firms are expected to get a final allocation.
            review
                .find(FindingKind::Implausible, messages::row_ignores_merger(successor.0, passed));
        }
        for (predecessor, advance) in self.stranded_advances(account, vintage) {
            let message = messages::row_ignores_predecessor(predecessor.0, advance.0);
            review.find(FindingKind::Implausible, message);
        }
    }
}
