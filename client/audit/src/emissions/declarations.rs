//! Audits monthly declarations: their numbers, their corrections and their flags.

use std::collections::{BTreeMap, BTreeSet};

use registry_proto::registry as proto;

use super::flags::flags_of;
use super::{Plants, find_installation};
use crate::controls::documents::compared_text;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{Date, EmissionsFlag, InstallationClass, beijing_days};
use crate::journal::emissions::{Activity, Declaration, Figure};
use crate::journal::event::Event;
use crate::state::stored_books::kept;

/// A firm's declarations for one year.
#[derive(Clone, Debug, Default)]
pub(super) struct DeclaredYear {
    count: u32,
    /// The declarations in force, by installation and month.
    months: BTreeMap<(String, u32), DeclaredMonth>,
}

kept!(DeclaredYear: count, months);

#[derive(Clone, Debug)]
pub(super) struct DeclaredMonth {
    number: u32,
    pub(super) class: InstallationClass,
    pub(super) activity: Activity,
    /// Whether the declaration has a flag other than `Late`.
    pub(super) is_flagged: bool,
}

kept!(DeclaredMonth: number, class, activity, is_flagged);

/// Returns the first day of a month and of the following month, in days since 1970-01-01.
fn days_of(year: u64, month: u32) -> Option<(i64, i64)> {
    let first_day = |year: u64, month: u32| Date::from_text(&format!("{year:04}-{month:02}-01"));
    let next = match month {
        12 => first_day(year.checked_add(1)?, 1),
        _ => first_day(year, month.checked_add(1)?),
    };
    Some((first_day(year, month)?.days(), next?.days()))
}

impl Plants {
    pub(super) fn declared_month(
        &self,
        firm_year: (u64, u64),
        installation: &str,
        month: u32,
    ) -> Option<&DeclaredMonth> {
        self.declared.get(&firm_year)?.months.get(&(installation.to_owned(), month))
    }

    pub(super) fn declare(
        &mut self,
        event: &Event,
        firm_year @ (account, year): (u64, u64),
        declarations: &[Declaration],
    ) -> CheckResult {
        let months: BTreeSet<_> =
            declarations.iter().map(|it| (&it.figures.installation, it.month)).collect();
        same("number of different months in the event", declarations.len().max(1), months.len())?;
        for declaration in declarations {
            same(
                "time of the declaration, in ms",
                event.ledger_time_ms,
                declaration.declared_at_ms,
            )?;
            self.add_declaration(firm_year, declaration)?;
        }
        // A month is compared with the month before, which the same event may declare.
        let today = beijing_days(event.ledger_time_ms);
        for declaration @ Declaration { number, month, figures, flags, .. } in declarations {
            let Some((first, next)) = days_of(year, *month).filter(|(_, next)| *next <= today)
            else {
                let found = format!("{year}-{month:02}");
                return Err(Violation::new("declared month", "a month that is over", found));
            };
            let before = match month {
                1 => {
                    self.declared_month((account, year.wrapping_sub(1)), &figures.installation, 12)
                }
                _ => self.declared_month(firm_year, &figures.installation, month - 1),
            };
            let before = before.map(|month| &month.activity);
            let expected = flags_of(declaration, next - first, today - (next - 1), before);
            let what = label!("flags of declaration {number}");
            same(what, format!("{expected:?}"), format!("{flags:?}"))?;
        }
        Ok(())
    }

    fn add_declaration(&mut self, firm_year: (u64, u64), declaration: &Declaration) -> CheckResult {
        let (account, Declaration { number, month, figures, corrects, flags, .. }) =
            (firm_year.0, declaration);
        let known = find_installation(self.installations(account), account, &figures.installation)?;
        same(
            label!("installation of account {account}"),
            format!("{} {} {}", known.name, known.class, known.capacity),
            format!("{} {} {}", figures.installation, figures.class, figures.capacity),
        )?;
        let declared = self.declared.entry(firm_year).or_default();
        declared.count = declared.count.saturating_add(1);
        same("number of a new declaration", declared.count, *number)?;
        let new = DeclaredMonth {
            number: *number,
            class: figures.class,
            activity: figures.activity.clone(),
            is_flagged: flags.iter().any(|flag| *flag != EmissionsFlag::Late),
        };
        let replaced = declared.months.insert((figures.installation.clone(), *month), new);
        let what = label!("declaration that declaration {number} corrects");
        same(what, replaced.map_or(0, |month| month.number), *corrects)
    }
}

/// Returns whether the declarations state exactly the months of the request that the firm signed.
pub(crate) fn is_declared_by(
    request: &proto::DeclareEmissionsRequest,
    declarations: &[Declaration],
) -> bool {
    let is_same = |(signed, declared): (&proto::MonthFigures, &Declaration)| {
        compared_text(&signed.installation) == compared_text(&declared.figures.installation)
            && (signed.month, signed.corrects_number) == (declared.month, declared.corrects)
            && request.file_sha256[..] == declared.file_sha256[..]
            && activity_of(signed).as_ref() == Some(&declared.figures.activity)
    };
    request.months.len() == declarations.len()
        && request.months.iter().zip(declarations).all(is_same)
}

fn activity_of(signed: &proto::MonthFigures) -> Option<Activity> {
    let signed = signed.activity.clone().unwrap_or_default();
    Some(Activity {
        emissions: Figure::from_text(&signed.emissions)?,
        output: Figure::from_text(&signed.output)?,
        heat: Figure::from_text(&signed.heat)?,
        hours: Figure::from_text(&signed.running_hours)?,
        exemption: signed.exemption,
    })
}
