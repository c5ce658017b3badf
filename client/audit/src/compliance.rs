//! Audits yearly compliance: tracks each firm's obligation and surrenders, and checks that nothing
//! is surrendered twice or in excess and that carry-overs stay within their limits.

mod allocation;
mod carry_over;
pub(crate) mod cut_offs;
pub(crate) mod entitlements;
mod entrusted;
pub(crate) mod events;
mod excess;
mod files;
pub(crate) mod goods;
mod help;
mod in_force;
mod late_delivery;
mod notices;
mod offsets;
mod pending_recall;
mod punctuality;
mod reorganisation;
mod reversal;
mod sectors;
mod standing;
mod surrender;

use std::collections::{BTreeMap, BTreeSet};

use registry_proto::registry::Obligation;
use registry_wording::text;

use self::carry_over::Applications;
use self::entitlements::Entitlements;
use self::files::Files;
pub(crate) use self::in_force::{InForce, in_force};
use self::offsets::Offsets;
pub(crate) use self::reorganisation::{is_published, publication_of};
use self::surrender::Application;
pub(crate) use self::surrender::set_aside;
use super::books::Books;
use super::cluster::RULES_V9;
use super::compliance::goods::in_account;
use super::emissions::Plants;
use super::finding::{CheckResult, Violation, same};
use super::journal::code::{
    AllocationKind, ComplianceStep, Date, HolderKind, Instrument, Sector, TransferCause,
};
use super::journal::event::{Event, EventKind};
use super::journal::posting::Posting;
use super::state::stored_books::kept;
use crate::finding::label;
use crate::numbering::{Numbered, follows};

/// The compliance state derived from the events so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Compliance {
    provinces: BTreeMap<u64, u8>,
    /// The accounts that have performed an operation that only a province's account may perform,
    /// such as an allocation.
    pub(crate) allocators: BTreeSet<u64>,
    allocations: u64,
    emissions: u64,
    surrenders: Numbered<Application>,
    cancellations: u64,
    carry_overs: u64,
    reorganisations: u64,
    /// Obligations, by year and account.
    owed: BTreeMap<(u64, u64), Owed>,
    /// Tonnes carried over, by account and target vintage.
    carried: BTreeMap<(u64, Instrument), i128>,
    /// Tonnes pre-allocated minus later recalls, by account and vintage.
    pre_allocated: BTreeMap<(u64, Instrument), i128>,
    /// For each firm, the number of its open requests that another holder (a helper) surrender
    /// allowances on its behalf.
    waiting_for_help: BTreeMap<u64, u64>,
    /// The day on which each surrender was applied for.
    applied_on: BTreeMap<u64, i64>,
    /// The numbers of the declined surrenders.
    declined: BTreeSet<u64>,
    offsets: Offsets,
    to_carry: Applications,
    sectors: BTreeMap<u64, Vec<Sector>>,
    /// By surrender number, the provincial account that provided the allowances of each entrusted
    /// surrender (one that a province makes for a firm).
    entrusted_from: BTreeMap<u64, u64>,
    /// The tonnes that are still to be recalled, by account and instrument.
    pending_recalls: BTreeMap<(u64, Instrument), i64>,
    /// For each settlement day whose trades were delivered late, the day of the delivery, in days
    /// since 1970-01-01.
    late_deliveries: BTreeMap<Date, i64>,
    /// The numbers of the assisted surrenders that a province declined. In an assisted surrender,
    /// another holder provides a firm's allowances. Recorded from version 13 of the rules on.
    refused_help: BTreeSet<u64>,
    pub(crate) files: Files,
    pub(crate) entitlements: Entitlements,
    pub(crate) plants: Plants,
    /// The emissions record for which a notice or a certificate was last issued, by account, year
    /// and step.
    issued_documents: BTreeMap<(u64, u64, ComplianceStep), u64>,
}

kept!(
    Compliance: provinces, allocators, allocations, emissions, surrenders, cancellations,
    carry_overs, reorganisations, owed, carried, pre_allocated, waiting_for_help, applied_on,
    declined, offsets, to_carry, sectors, entrusted_from, pending_recalls, late_deliveries,
    refused_help, files, entitlements, plants, issued_documents
);

/// A firm's obligation for one year. In each pair, index 0 is allowances and index 1 is CCER.
#[derive(Clone, Copy, Debug, Default)]
struct Owed {
    emissions: u64,
    tonnes: i64,
    surrendered: [i128; 2],
    pending: [i128; 2],
    /// The part of the pending CCER that awaits confirmation by the CCER registry.
    confirming: i128,
}

kept!(Owed: emissions, tonnes, surrendered, pending, confirming);

impl Compliance {
    /// Audits a compliance event. The form of its postings has already been checked. `open_day` is
    /// the day that is not yet finalized.
    pub(crate) fn take(
        &mut self,
        event: &Event,
        books: &Books,
        open_day: Option<Date>,
        in_force: InForce<'_>,
    ) -> CheckResult {
        check_voluntary_outflow(event, books)?;
        self.note_timing(event, in_force.today);
        match &event.what {
            EventKind::ProvinceAssigned { account, province, .. } => {
                books.account(*account)?;
                if books.kind(*account) == Some(HolderKind::Person) {
                    let what = label!("province of account {account}");
                    return Err(Violation::new(what, "none", province));
                }
                self.provinces.insert(*account, *province);
                Ok(())
            }
            EventKind::Allocated { .. } => self.allocate(event, books, in_force),
            EventKind::EmissionsRecorded { emissions, account, year, tonnes, .. } => {
                next("emissions record", &mut self.emissions, *emissions)?;
                self.province_of(*account)?;
                not_negative(*tonnes)?;
                let is_ahead = in_force.rules_version >= crate::cluster::NO_MODES
                    && Date::from_days(in_force.today).is_some_and(|today| today.year() < *year);
                same("whether the emissions are for a future year", false, is_ahead)?;
                let owed = Owed { emissions: *emissions, tonnes: *tonnes, ..Owed::default() };
                match self.owed.insert((*year, *account), owed) {
                    None => Ok(()),
                    Some(before) => {
                        let what = label!("emissions of account {account} in {year}");
                        let found =
                            text!("an existing emissions record, number {}", before.emissions);
                        Err(Violation::new(what, "only one record", found))
                    }
                }
            }
            EventKind::EmissionsCorrected { emissions, corrects, account, tonnes, .. } => {
                next("emissions record", &mut self.emissions, *emissions)?;
                not_negative(*tonnes)?;
                let mut of_account = self.owed.iter_mut().filter(|((_, of), _)| of == account);
                let counts = of_account.find(|(_, owed)| owed.emissions == *corrects);
                let expected = text!("a current emissions record of account {account}");
                let (_, owed) = counts.ok_or_else(|| {
                    Violation::new("emissions record that is corrected", expected, corrects)
                })?;
                (owed.emissions, owed.tonnes) = (*emissions, *tonnes);
                Ok(())
            }
            EventKind::SurrenderApplied { surrender, province, year } => {
                self.apply(event, (*surrender, *province, *year), in_force)
            }
            EventKind::SurrenderApproved { surrender } => {
                self.decide_own(event, *surrender, true, in_force)
            }
            EventKind::SurrenderDeclined { surrender, .. } => {
                self.decide_own(event, *surrender, false, in_force)
            }
            EventKind::HelpAsked { .. }
            | EventKind::HelpGiven { .. }
            | EventKind::HelpApproved { .. }
            | EventKind::HelpDeclined { .. } => self.help(event, books, in_force),
            EventKind::SurrenderEntrusted { .. } => self.entrust(event, books, in_force),
            EventKind::CarriedOver { .. } => self.carry_over(event, books, open_day, in_force),
            EventKind::UnitsCancelled { cancellation, .. } => {
                next("cancellation", &mut self.cancellations, *cancellation)
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn last_allocation(&self) -> u64 {
        self.allocations
    }

    /// Returns the years that have verified emissions.
    pub(crate) fn years(&self) -> BTreeSet<u64> {
        self.owed.keys().map(|(year, _)| *year).collect()
    }

    /// Compares one page of a node's obligations for `year` with the books. The page starts after
    /// the account `after`. If `is_last` is set, the books must have no later obligation.
    pub(crate) fn compare(
        &self,
        year: u64,
        after: u64,
        found: &[Obligation],
        is_last: bool,
    ) -> CheckResult {
        let mut owed = self.owed.range((year, after + 1)..=(year, u64::MAX));
        for line in found {
            let account = line.account_id;
            let what = label!("obligation of {year}");
            let Some(((_, expected), owed)) = owed.next() else {
                return Err(Violation::new(what, "no more accounts", account));
            };
            same(label!("account of the next {what}"), *expected, account)?;
            let listed = format!(
                "{} {} {} {:?} {:?}",
                line.province,
                line.emissions_id,
                line.obligation_tco2e,
                [line.surrendered_allowances_tco2e, line.surrendered_reductions_tco2e],
                [line.pending_allowances_tco2e, line.pending_reductions_tco2e],
            );
            let Owed { emissions, tonnes, surrendered, pending, .. } = owed;
            let province = self.province_of(account)?;
            let expected = format!("{province} {emissions} {tonnes} {surrendered:?} {pending:?}");
            same(label!("{what} of account {account}"), expected, listed)?;
        }
        match owed.next().filter(|_| is_last) {
            None => Ok(()),
            Some(((_, account), _)) => Err(Violation::new(
                text!("obligations of {year}"),
                account,
                "no such entry in the node's list",
            )),
        }
    }

    pub(crate) fn province_of(&self, account: u64) -> CheckResult<u8> {
        let what = label!("province of account {account}");
        let missing = || Violation::new(what, "an assigned province", "none");
        self.provinces.get(&account).copied().ok_or_else(missing)
    }

    fn carry_over(
        &mut self,
        event: &Event,
        books: &Books,
        open_day: Option<Date>,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let EventKind::CarriedOver { carry_over, sold_from, sold_to, net_sold, .. } = &event.what
        else {
            return Ok(());
        };
        next("carry-over", &mut self.carry_overs, *carry_over)?;
        let ((account, from, burned), Some((_, to, _))) =
            (goods_of(&event.postings)?, in_account(event.postings.get(2..).unwrap_or_default()))
        else {
            return Err(Violation::new(
                "postings",
                "a posting that credits the new vintage",
                "none",
            ));
        };
        in_force.check_usable(from)?;
        let later = from.vintage().zip(to.vintage()).filter(|(old, new)| old < new);
        let Some((_, vintage)) = later else {
            return Err(Violation::new("vintage", text!("a vintage later than {from}"), to));
        };
        if let Some(day) = open_day.filter(|day| (sold_from..=sold_to).contains(&day)) {
            return Err(Violation::new(
                "settlement days whose sales count for the carry-over",
                "final",
                day,
            ));
        }
        let sold = books.net_sold(account, vintage, *sold_from, *sold_to);
        same(label!("net sales of account {account}, in tonnes"), sold, (*net_sold).into())?;
        if in_force.rules_version >= RULES_V9 {
            self.check_may_carry(account, vintage, books, in_force)?;
            self.check_within_limit((account, to), burned.saturating_neg())?;
        }
        let sales = (sold, (*sold_from, *sold_to));
        let limit = self.carry_over_limit((account, Sector::Power), vintage, sales, in_force);
        let carried = self.carried.entry((account, to)).or_default();
        *carried += i128::from(burned.saturating_neg());
        if *carried <= limit {
            return Ok(());
        }
        let what = label!("quantity that account {account} carried over into {to}");
        Err(Violation::new(what, text!("at most {limit}"), *carried))
    }

    /// Returns the tonnes of a firm's verified emissions in force.
    pub(crate) fn emissions_in_force(&self, account: u64, year: u64) -> Option<i64> {
        self.owed.get(&(year, account)).map(|owed| owed.tonnes)
    }
}

/// Checks that a frozen account makes no voluntary outflow.
fn check_voluntary_outflow(event: &Event, books: &Books) -> CheckResult {
    let by_will = match &event.what {
        EventKind::SurrenderApplied { .. }
        | EventKind::HelpGiven { .. }
        | EventKind::SurrenderEntrusted { .. }
        | EventKind::CarriedOver { .. }
        | EventKind::UnitsCancelled { .. } => true,
        EventKind::Transferred { cause, .. } => *cause != TransferCause::Court,
        _ => false,
    };
    if by_will { books.must_be_free(&given(event)) } else { Ok(()) }
}

/// Checks that a province does not allocate from a frozen account. A recall is compulsory, so it is
/// exempt.
pub(crate) fn check_allocation_not_frozen(event: &Event, books: &Books) -> CheckResult {
    match &event.what {
        EventKind::Allocated { allocated, .. } if *allocated != AllocationKind::Recall => {
            books.must_be_free(&given(event))
        }
        _ => Ok(()),
    }
}

/// Returns the postings that debit allowances from an account.
fn given(event: &Event) -> Vec<Posting> {
    let gives =
        |posting: &&Posting| matches!(posting, Posting::Goods { tonnes, .. } if *tonnes < 0);
    event.postings.iter().filter(gives).copied().collect()
}

fn next(what: &str, last: &mut u64, number: u64) -> CheckResult {
    follows(label!("number of a new {what}"), *last, number)?;
    *last = number;
    Ok(())
}

fn not_negative(tonnes: i64) -> CheckResult {
    if tonnes >= 0 {
        Ok(())
    } else {
        Err(Violation::new("verified emissions, in tonnes", "0 or more", tonnes))
    }
}

fn goods_of(postings: &[Posting]) -> CheckResult<(u64, Instrument, i64)> {
    let missing = || Violation::new("postings", "a posting of allowances to an account", "none");
    in_account(postings).ok_or_else(missing)
}
