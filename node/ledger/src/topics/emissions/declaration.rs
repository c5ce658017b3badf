//! Monthly declarations. Fuel figures are trade secrets, so the ledger stores only tonnes, output and
//! the hash of the firm's detailed file. A correction is a new entry.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::flags::{has_jumped, has_unusual_intensity, is_above_capacity};
use super::{
    Activity, EmissionsEvent, EmissionsFlag, Figure, InstallationActivity, messages, record,
};
use crate::base::calendar::day_number;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, LedgerTime, Quantity};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::ComplianceYear;

/// Maximum number of months in one request, which is a whole year of 100 installations.
pub const DECLARATIONS_PER_REQUEST_LIMIT: usize = 1_200;
/// Maximum number of a firm's declarations for one year, including corrections.
pub const DECLARATIONS_PER_YEAR_LIMIT: u32 = 5_000;
/// A declaration is late after this many days from the month's end.
const DAYS_TO_DECLARE: i64 = 40;

/// One installation's month, as the firm declares it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MonthFigures {
    pub installation: String,
    pub month: u32,
    pub activity: Activity,
    /// The number of the declaration that is in force for this installation and month, or 0.
    pub corrects: u32,
}

/// A recorded declaration of one installation's month.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Declaration {
    /// Numbered from 1 for each firm and year.
    pub number: u32,
    pub month: u32,
    pub figures: InstallationActivity,
    pub file_sha256: [u8; 32],
    /// The number of the declaration that this one replaces, or 0.
    pub corrects: u32,
    pub flags: Vec<EmissionsFlag>,
    pub declared_at: LedgerTime,
}

stored_struct!(Declaration: number, month, figures, file_sha256, corrects, flags, declared_at);

/// The declarations in force for one firm and year, by installation and month.
pub(super) type DeclaredYear<'a> = BTreeMap<(&'a str, u32), &'a Declaration>;

/// Selects the declarations that are in force from all of a firm's declarations for one year.
pub(super) fn in_force(year: &[Declaration]) -> DeclaredYear<'_> {
    let mut in_force = DeclaredYear::new();
    for declaration in year {
        in_force.insert((&declaration.figures.installation, declaration.month), declaration);
    }
    in_force
}

impl Ledger {
    /// Returns a firm's declarations for a year, in order of number.
    #[must_use]
    pub fn declarations(&self, account: AccountId, year: ComplianceYear) -> Vec<Declaration> {
        let key = |number| record::Declaration(account, year.into(), number);
        let found = self.emissions.declarations.range(key(0)..=key(u32::MAX));
        found.into_iter().map(|(_, it)| Arc::unwrap_or_clone(it)).collect()
    }

    /// Iterates over a firm's declarations for a year with numbers above `after`, in order.
    pub fn declarations_after(
        &self,
        account: AccountId,
        year: ComplianceYear,
        after: u32,
    ) -> impl Iterator<Item = Declaration> + use<> {
        self.declarations(account, year).into_iter().filter(move |it| it.number > after)
    }

    /// Returns a firm's declarations for the year before `year`.
    pub(super) fn declarations_before(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Vec<Declaration> {
        year.previous().map(|it| self.declarations(account, it)).unwrap_or_default()
    }

    /// Validates a firm's months, and returns the declarations that they would become `today`.
    ///
    /// # Errors
    /// Rejects the first month that is invalid, or that does not name the declaration it corrects.
    pub fn preview_declarations(
        &self,
        account: AccountId,
        year: ComplianceYear,
        months: &[MonthFigures],
        today: Date,
    ) -> Result<Vec<Declaration>, Rejection> {
        self.known_account(account, "account_id")?;
        let recorded = self.declarations(account, year);
        let last = recorded.last().map_or(0, |it| it.number);
        check_count(months.len(), last)?;
        let this_year = in_force(&recorded);
        let (mut declarations, mut seen) = (Vec::new(), BTreeSet::new());
        for ((index, month), number) in months.iter().enumerate().zip(last.saturating_add(1)..) {
            let declaration =
                self.declaration(account, year, month, number, today).and_then(|it| {
                    let is_new = seen.insert((it.figures.installation.clone(), it.month));
                    check_replacement(&it, is_new, &this_year).map(|()| it)
                });
            declarations.push(declaration.map_err(|no| no.inside(&format!("months[{index}]")))?);
        }
        let year_before = self.declarations_before(account, year);
        flag_jumps(&mut declarations, &this_year, &in_force(&year_before));
        Ok(declarations)
    }

    fn declaration(
        &self,
        account: AccountId,
        year: ComplianceYear,
        declared: &MonthFigures,
        number: u32,
        today: Date,
    ) -> Result<Declaration, Rejection> {
        let MonthFigures { month, corrects, .. } = *declared;
        let installation = self.known_installation(account, &declared.installation)?;
        let last_day = (28..=31).rev().find_map(|day| Date::from_ymd(year.into(), month, day));
        let Some(last_day) = last_day else {
            return Err(Rejection::new(Reason::OutOfRange, "month", messages::invalid_month()));
        };
        if today <= last_day {
            let message = messages::month_not_over(last_day);
            return Err(Rejection::new(Reason::FutureDay, "month", message));
        }
        let days = Figure::from(Quantity((last_day.yyyymmdd() % 100).into()));
        let hours = days * Figure::new(24, 0);
        let figures = installation.with_activity(&declared.activity, hours)?;
        let days_since = day_number(today).saturating_sub(day_number(last_day));
        let flags = [
            (corrects == 0 && days_since > DAYS_TO_DECLARE).then_some(EmissionsFlag::Late),
            is_above_capacity(&figures, hours).then_some(EmissionsFlag::AboveCapacity),
            has_unusual_intensity(&figures).then_some(EmissionsFlag::Intensity),
        ];
        let (flags, declared_at) = (flags.into_iter().flatten().collect(), self.now());
        Ok(Declaration {
            number,
            month,
            figures,
            file_sha256: [0; 32],
            corrects,
            flags,
            declared_at,
        })
    }

    /// Records declarations. The receipt has the number of the first declaration.
    pub(super) fn declare(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        file_sha256: &[u8; 32],
        months: &[MonthFigures],
    ) -> Result<Receipt, Rejection> {
        let mut declarations = self.preview_declarations(account, year, months, self.today())?;

        for declaration in &mut declarations {
            declaration.file_sha256 = *file_sha256;
            let key = record::Declaration(account, year.into(), declaration.number);
            self.put(key, declaration.clone());
        }
        let first = declarations.first().map_or(0, |it| it.number);
        self.record(EmissionsEvent::EmissionsDeclared { account, year, declarations }, Vec::new());
        Ok(MarketReceipt::Declared { first }.into())
    }
}

fn check_count(months: usize, recorded: u32) -> Result<(), Rejection> {
    let refuse = |reason, message| Err(Rejection::new(reason, "months", message));
    if months == 0 {
        return refuse(Reason::FieldMissing, messages::months_missing());
    }
    let room = DECLARATIONS_PER_YEAR_LIMIT.saturating_sub(recorded) as usize;
    if months > DECLARATIONS_PER_REQUEST_LIMIT.min(room) {
        let message = messages::too_many_declarations(
            DECLARATIONS_PER_REQUEST_LIMIT,
            DECLARATIONS_PER_YEAR_LIMIT,
            recorded,
        );
        return refuse(Reason::TooLong, message);
    }
    Ok(())
}

/// Checks that a declaration is the only one for its month in the request, and that it names the
/// declaration that it replaces. Two people can then never overwrite each other's figures unseen.
fn check_replacement(
    declaration: &Declaration,
    is_new_in_request: bool,
    in_force: &DeclaredYear<'_>,
) -> Result<(), Rejection> {
    let (name, month) = (&*declaration.figures.installation, declaration.month);
    if !is_new_in_request {
        let message = messages::month_repeated(month, name);
        return Err(Rejection::new(Reason::Malformed, "month", message));
    }
    let message = match in_force.get(&(name, month)).map_or(0, |it| it.number) {
        current if current == declaration.corrects => return Ok(()),
        0 => messages::month_not_declared(month, name),
        current => messages::month_declared(current, month, name),
    };
    Err(Rejection::new(Reason::MonthDeclared, "corrects_number", message))
}

/// Flags each new declaration that differs greatly from its installation's previous month.
fn flag_jumps(
    new: &mut [Declaration],
    in_force: &DeclaredYear<'_>,
    year_before: &DeclaredYear<'_>,
) {
    let mut year = in_force.clone();
    year.extend(new.iter().map(|it| ((&*it.figures.installation, it.month), it)));
    let is_jump = |it: &Declaration| {
        let previous = match it.month.checked_sub(1).filter(|month| *month > 0) {
            Some(month) => year.get(&(&*it.figures.installation, month)),
            None => year_before.get(&(&*it.figures.installation, 12)),
        };
        previous.is_some_and(|before| has_jumped(&before.figures.activity, &it.figures.activity))
    };
    let jumps: Vec<bool> = new.iter().map(is_jump).collect();
    for (declaration, is_jump) in new.iter_mut().zip(jumps) {
        declaration.flags.extend(is_jump.then_some(EmissionsFlag::Jump));
    }
}
