//! Audits offsets. An offset is a quantity of CCER (certified emission reductions) that the CCER
//! registry has frozen for a firm to surrender.
//!
//! Each tonne is used or released only once. It counts as surrendered only after the CCER registry
//! has cancelled it.

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use super::surrender::{Application, Stage};
use super::{Compliance, InForce, next};
use crate::books::{AccountBooks, Books};
use crate::controls::actors::{by_officer_or, by_role, principal};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::holder::Holders;
use crate::journal::code::{Date, HolderKind, InstructionKind, Instrument, OffsetRefusal};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::OffsetItem;
use crate::numbering::follows;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(super) struct Offsets {
    items: BTreeMap<u64, Offset>,
    /// The references under which the CCER registry reported the offsets. Each must be unique.
    references: BTreeSet<String>,
    /// The number of the offset that a surrender uses, by surrender number.
    surrenders: BTreeMap<u64, u64>,
    instructed: u64,
    /// Instructions that await a response, each with its account and the surrender that it would
    /// complete.
    open: BTreeMap<u64, (Option<u64>, Option<u64>)>,
}

kept!(Offsets: items, references, surrenders, instructed, open);

#[derive(Clone, Debug)]
struct Offset {
    /// The account of the emitter for whom the CCER registry froze this offset, or `None` if no
    /// account matched.
    account: Option<u64>,
    owner_uscc: String,
    registered_on: Date,
    left_tonnes: i64,
    parts: u64,
}

kept!(Offset: account, owner_uscc, registered_on, left_tonnes, parts);

impl Offset {
    fn take(&mut self, number: u64, tonnes: i64) -> CheckResult {
        between(label!("quantity taken from offset {number}"), (1, self.left_tonnes), tonnes)?;
        self.left_tonnes -= tonnes;
        Ok(())
    }
}

impl Offsets {
    pub(super) fn has_surrender(&self, number: u64) -> bool {
        self.surrenders.contains_key(&number)
    }

    fn get(&mut self, number: u64, account: Option<u64>) -> CheckResult<&mut Offset> {
        let found = self.items.get_mut(&number).filter(|offset| offset.account == account);
        found.ok_or_else(|| Violation::new("offset", "an offset of this account", number))
    }
}

/// Finds emitters' accounts by credit code. The result can be unknown, because the events do not
/// state the holder of an imported account.
#[derive(Clone, Copy)]
struct Emitters<'a> {
    books: &'a Books,
    holders: &'a Holders,
}

impl Emitters<'_> {
    /// Returns whether the account is an open emitter account with the credit code `uscc`, or
    /// `None` if the events do not say.
    fn is(self, (number, account): (u64, &AccountBooks), uscc: &str) -> Option<bool> {
        if self.holders.is_closed(number) {
            return Some(false);
        }
        let holder = account.holder.as_ref()?;
        if holder.called.0 != uscc {
            return Some(false);
        }
        holder.kind.map(|kind| kind == HolderKind::Emitter)
    }

    /// Returns whether any open emitter account has the credit code `uscc`, or `None` if the events
    /// do not say.
    fn have(self, uscc: &str) -> Option<bool> {
        let mut answers = self.books.accounts().map(|account| self.is(account, uscc));
        let mut is_known = true;
        let found = answers.any(|answer| {
            is_known &= answer.is_some();
            answer == Some(true)
        });
        (found || is_known).then_some(found)
    }

    fn check_refusal(self, item: &OffsetItem, refusal: Option<OffsetRefusal>) -> CheckResult {
        let account = self.books.account(item.account);
        let is_bound =
            account.map_or(Some(false), |books| self.is((item.account, books), &item.uscc));
        let said = refusal != Some(OffsetRefusal::NotBound);
        same(
            "whether the offset's account number and credit code match an emitter",
            is_bound.unwrap_or(said),
            said,
        )?;
        if said { self.check_owner(&item.owner_uscc, refusal.is_some()) } else { Ok(()) }
    }

    fn check_owner(self, uscc: &str, said: bool) -> CheckResult {
        same("whether the project's owner is an emitter", self.have(uscc).unwrap_or(said), said)
    }
}

impl Compliance {
    /// Checks an event about an offset, and returns the event that must follow it. `awaited` is set
    /// if an earlier event required this one.
    pub(crate) fn take_offset(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        (books, holders): (&Books, &Holders),
        in_force: InForce<'_>,
    ) -> CheckResult<Option<Awaited>> {
        let emitters = Emitters { books, holders };
        match &event.what {
            EventKind::OffsetReceived { offset, item, refusal } => {
                by_role(event, "bridge")?;
                check_switched_on(in_force)?;
                emitters.check_refusal(item, *refusal)?;
                self.receive(*offset, item, *refusal)?;
                return Ok(refusal.map(|_| Awaited::Refusal { offset: *offset }));
            }
            EventKind::OffsetApplied { .. } => self.apply_offset(event, emitters, in_force)?,
            EventKind::OffsetInstructed { .. } => {
                self.instruct(event, awaited.is_some(), in_force)?
            }
            EventKind::OffsetAnswered { instruction, account, refused, .. } => {
                by_role(event, "bridge")?;
                let open = self.offsets.open.remove(instruction).filter(|(of, _)| of == account);
                let none = || {
                    Violation::new(
                        "instruction",
                        "an instruction for this account that awaits the CCER registry's \
                         response",
                        instruction,
                    )
                };
                if let (_, Some(surrender)) = open.ok_or_else(none)? {
                    self.confirm(surrender, *refused)?;
                }
            }
            _ => {}
        }
        Ok(None)
    }

    pub(crate) fn has_offsets_left(&self, account: u64) -> bool {
        self.offsets.items.values().any(|one| one.account == Some(account) && one.left_tonnes > 0)
    }

    fn receive(
        &mut self,
        number: u64,
        item: &OffsetItem,
        refusal: Option<OffsetRefusal>,
    ) -> CheckResult {
        let last = self.offsets.items.last_key_value().map_or(0, |(last, _)| *last);
        follows("number of a new offset", last, number)?;
        between("quantity of the frozen reductions, in tonnes", (1, i64::MAX), item.tonnes)?;
        if !self.offsets.references.insert(item.reference.clone()) {
            return Err(Violation::new(
                text!("frozen reductions with reference {}", item.reference),
                "received once",
                "again",
            ));
        }
        let offset = Offset {
            account: (refusal != Some(OffsetRefusal::NotBound)).then_some(item.account),
            owner_uscc: item.owner_uscc.clone(),
            registered_on: item.registered_on,
            left_tonnes: item.tonnes,
            parts: 0,
        };
        self.offsets.items.insert(number, offset);
        Ok(())
    }

    fn apply_offset(
        &mut self,
        event: &Event,
        emitters: Emitters<'_>,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let EventKind::OffsetApplied { surrender, offset, account, province, year, tonnes } =
            event.what
        else {
            return Ok(());
        };
        by_officer_or(principal(event, in_force.rules_version), &[account])?;
        check_switched_on(in_force)?;
        let item = self.offsets.get(offset, Some(account))?;
        item.take(offset, tonnes)?;
        let serves = in_force.parameters.takes_reductions(year, item.registered_on, in_force.today);
        same(
            label!(
                "whether reductions registered on {} can be used for {year}",
                item.registered_on
            ),
            true,
            serves,
        )?;
        emitters.check_owner(&item.owner_uscc, false)?;

        let (helper, stage, instrument) = (None, Stage::Pending, Instrument::REDUCTIONS);
        let new = Application { account, helper, province, year, instrument, tonnes, stage };
        self.add_surrender(surrender, new)?;
        self.offsets.surrenders.insert(surrender, offset);
        self.applied_on.insert(surrender, in_force.today);
        self.count_pending(&new, in_force)
    }

    fn instruct(&mut self, event: &Event, is_refused: bool, in_force: InForce<'_>) -> CheckResult {
        let EventKind::OffsetInstructed {
            instruction,
            offset,
            account,
            part,
            kind,
            tonnes,
            surrender,
            ..
        } = event.what
        else {
            return Ok(());
        };
        next("instruction", &mut self.offsets.instructed, instruction)?;
        let cancels = kind == InstructionKind::Cancel;
        self.offsets.open.insert(instruction, (account, surrender.filter(|_| cancels)));
        let item = self.offsets.get(offset, account)?;
        next("part of an offset", &mut item.parts, part)?;
        let Some(surrender) = surrender else {
            same(
                "kind of an instruction to the CCER registry that is not for a surrender",
                InstructionKind::Release,
                kind,
            )?;
            item.take(offset, tonnes)?;
            return match is_refused {
                true => same(
                    "quantity that remains in a refused offset after the offset is released",
                    0,
                    item.left_tonnes,
                ),
                false => {
                    by_officer_or(principal(event, in_force.rules_version), account.as_slice())
                }
            };
        };
        let is_its = self.offsets.surrenders.get(&surrender) == Some(&offset);
        same(label!("whether surrender {surrender} uses offset {offset}"), true, is_its)?;
        let stage = if cancels { Stage::Confirming } else { Stage::Decided };
        let asked = self.advance(surrender, Stage::Pending, stage)?;
        self.by_its_province(event, &asked)?;
        same(label!("quantity of surrender {surrender}"), asked.tonnes, tonnes)?;
        if !cancels {
            self.declined.insert(surrender);
            return self.count_decided(&asked, false, in_force);
        }
        let owed = self.owed_for(&asked)?;
        asked.check_fits_obligation(owed.tonnes, owed.approved(), in_force)?;
        owed.confirming += i128::from(tonnes);
        Ok(())
    }

    /// Applies the CCER registry's response to an instruction to cancel CCER. The cancelled tonnes
    /// count as surrendered, even if the firm's obligation has changed since the province's
    /// approval.
    fn confirm(&mut self, surrender: u64, refused: bool) -> CheckResult {
        let asked = self.advance(surrender, Stage::Confirming, Stage::Decided)?;
        let (owed, tonnes) = (self.owed_for(&asked)?, i128::from(asked.tonnes));
        owed.confirming -= tonnes;
        owed.pending[1] -= tonnes;
        if refused {
            self.declined.insert(surrender);
        } else {
            owed.surrendered[1] += tonnes;
        }
        Ok(())
    }
}

fn check_switched_on(in_force: InForce<'_>) -> CheckResult {
    same(
        "whether the bridge to the CCER registry is switched on",
        true,
        in_force.parameters.has_bridge(in_force.today),
    )
}
