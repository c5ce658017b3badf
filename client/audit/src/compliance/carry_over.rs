//! Audits carry-over by application: limits must follow the formula, and applications must stay
//! within them.

use std::collections::BTreeMap;

use registry_wording::text;

use super::{Compliance, InForce, in_force, next};
use crate::auditor::Auditor;
use crate::books::Books;
use crate::cluster::{DELAYS_ARE_EXCUSED, FINANCIAL_CONTROLS};
use crate::compliance::goods::passed;
use crate::controls::actors::{by_officer_or, principal};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{Date, GoodsPot, HolderKind, Instrument, PositionPart, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::CarryOverLimit;
use crate::pledge::must_post;
use crate::postings::check_net_postings;
use crate::refusals::FIRST_VINTAGE;
use crate::state::stored_books::kept;

/// The document number stated when 2019 allowances are converted into 2020 allowances.
const CONVERTED: &str = "CEA";

#[derive(Clone, Debug, Default)]
pub(super) struct Applications {
    /// The limit in tonnes and the firm's individual deadline, by account and target vintage.
    limits: BTreeMap<(u64, Instrument), (i64, Option<Date>)>,
    made: u64,
    pending: BTreeMap<u64, Pending>,
}

kept!(Applications: limits, made, pending);

#[derive(Clone, Copy, Debug)]
struct Pending {
    account: u64,
    from: Instrument,
    to: Instrument,
    tonnes: i64,
}

kept!(Pending: account, from, to, tonnes);

impl Pending {
    /// Returns the target vintage, which must be later than the source vintage.
    fn vintage(&self) -> CheckResult<u64> {
        let later = self.from.vintage().zip(self.to.vintage()).filter(|(old, new)| old < new);
        let none =
            || Violation::new("vintage", text!("a vintage later than {}", self.from), self.to);
        Ok(later.ok_or_else(none)?.1)
    }

    fn moved(&self, from: PositionPart, to: PositionPart) -> [Posting; 2] {
        passed(self.from, (self.account, from), (self.account, to), self.tonnes)
    }

    fn processed(&self) -> [Posting; 4] {
        let Self { account, from, to, tonnes } = *self;
        [
            Posting::Goods {
                account,
                instrument: from,
                part: PositionPart::PendingOut,
                tonnes: -tonnes,
            },
            Posting::GoodsPot { instrument: from, pot: GoodsPot::CarriedOut, tonnes },
            Posting::Goods { account, instrument: to, part: PositionPart::Registered, tonnes },
            Posting::GoodsPot { instrument: to, pot: GoodsPot::Issued, tonnes: -tonnes },
        ]
    }
}

impl Auditor {
    pub(crate) fn fix_limit(&mut self, event: &Event, limit: &CarryOverLimit) -> CheckResult {
        let CarryOverLimit { account, instrument, sold_from, cut_off, .. } = *limit;
        let today = beijing_days(event.ledger_time_ms);
        let vintage =
            instrument.vintage().filter(|_| self.books.instruments.contains_key(&instrument));
        let vintage = vintage
            .ok_or_else(|| Violation::new("vintage", "a registered instrument", instrument))?;
        let are_its_days =
            self.parameters.carry_over_days(vintage, today) == (sold_from.days(), cut_off.days());
        same(
            label!(
                "whether {sold_from} to {cut_off} is the sales period for carry-over into \
                 {instrument}"
            ),
            true,
            are_its_days,
        )?;
        let is_over =
            cut_off.days() < today && self.day.as_ref().is_none_or(|day| day.date > cut_off);
        same(
            label!("whether all days up to {cut_off} have ended and are finalized"),
            true,
            is_over,
        )?;
        self.check_sold_days(sold_from, cut_off)?;
        let in_force = in_force!(self, event);
        self.compliance.check_may_carry(account, vintage, &self.books, in_force)?;

        let (held, sold) = (i128::from(limit.held_tonnes), i128::from(limit.net_sold_tonnes));
        let what = label!("holding of account {account} at the carry-over cut-off, in tonnes");
        between(&what, (0, i64::MAX), limit.held_tonnes)?;
        if limit.taken_over {
            let began_later = self.past_days.first.is_none_or(|first| first > sold_from);
            same(
                label!(
                    "whether the registry started after {sold_from}, which is the condition for \
                     using imported figures"
                ),
                true,
                began_later,
            )?;
        } else {
            let own = self.books.net_sold(account, vintage, sold_from, cut_off);
            same(label!("net sales of account {account}, in tonnes"), own, sold)?;
            // Before version 13 of the rules, the ledger may have left out trades that were made by
            // the cut-off day but delivered after it.
            let may_ignore_them = in_force.rules_version < DELAYS_ARE_EXCUSED;
            if let Some(own) = self.cut_offs.held(account, vintage, cut_off.days())
                && !(may_ignore_them && own.booked == held)
            {
                same(what, own.with_late_trades, held)?;
            }
        }
        let sales = (sold, (sold_from, cut_off));
        let most =
            self.compliance.carry_over_limit((account, limit.sector), vintage, sales, in_force);
        same(
            label!("carry-over limit of account {account}, in tonnes"),
            most.min(held),
            limit.limit_tonnes.into(),
        )?;
        self.compliance
            .to_carry
            .limits
            .insert((account, instrument), (limit.limit_tonnes, limit.own_deadline));
        Ok(())
    }
}

impl Compliance {
    /// Checks an event about a carry-over application, and returns the event that must follow it.
    /// `awaited` is set if an earlier event required this one.
    pub(crate) fn take_application(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
        in_force: InForce<'_>,
    ) -> CheckResult<Option<Awaited>> {
        let principal = principal(event, in_force.rules_version);
        match event.what {
            EventKind::CarryOverApplied { application, account, from, to, tonnes } => {
                by_officer_or(principal, &[account])?;
                next("application", &mut self.to_carry.made, application)?;
                between("quantity to carry over, in tonnes", (1, i64::MAX), tonnes)?;
                books.must_not_be_frozen(account)?;
                let new = Pending { account, from, to, tonnes };
                check_net_postings(
                    event,
                    &new.moved(PositionPart::Registered, PositionPart::PendingOut),
                )?;
                let converts =
                    (from.vintage(), new.vintage()?) == (Some(FIRST_VINTAGE), FIRST_VINTAGE + 1);
                if !converts {
                    self.check_application(&new, books, in_force)?;
                }
                self.to_carry.pending.insert(application, new);
                Ok(converts.then_some(Awaited::Conversion { application }))
            }
            EventKind::CarryOverProcessed { application, carry_over, ref document } => {
                let asked = self.end_application(application)?;
                next("carry-over", &mut self.carry_overs, carry_over)?;
                must_post(event, &asked.processed())?;
                if let Some(Awaited::Conversion { .. }) = awaited {
                    return same(
                        "document number of the conversion of 2019 allowances",
                        CONVERTED,
                        document,
                    )
                    .map(|()| None);
                }
                books.must_not_be_frozen(asked.account)?;
                self.check_may_carry(asked.account, asked.vintage()?, books, in_force)?;
                // The limit may have been lowered since the firm applied, so check this application
                // against it again. The firm's other pending applications do not count here.
                self.check_carried((asked.account, asked.to), asked.tonnes.into())?;
                *self.carried.entry((asked.account, asked.to)).or_default() +=
                    i128::from(asked.tonnes);
                Ok(Some(Awaited::RestOfOrder { kind: event.what.name() }))
            }
            EventKind::CarryOverDeclined { application, .. } => {
                let asked = self.end_application(application)?;
                by_officer_or(principal, &[asked.account])?;
                check_net_postings(
                    event,
                    &asked.moved(PositionPart::PendingOut, PositionPart::Registered),
                )?;
                Ok(None)
            }
            _ => Ok(None),
        }
    }

    /// Checks that the account may carry over: it must be an emitter that has missed no relevant
    /// surrender deadline.
    pub(super) fn check_may_carry(
        &self,
        account: u64,
        vintage: u64,
        books: &Books,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let InForce { parameters, today, .. } = in_force;
        books.must_be_of_kind(account, HolderKind::Emitter)?;
        let mut years = parameters.carry_over_years(vintage, today);
        let has_missed = |year: &u64| match in_force.rules_version >= FINANCIAL_CONTROLS {
            true => self.was_late(account, *year, in_force),
            false => self.has_missed(account, *year, parameters, today),
        };
        match years.find(has_missed) {
            None => Ok(()),
            Some(year) => Err(Violation::new(
                text!("years whose surrender deadlines account {account} missed"),
                "none",
                year,
            )),
        }
    }

    /// Checks that `tonnes` plus all pending applications fit within the limit, if a limit has been
    /// set.
    pub(super) fn check_within_limit(&self, of: (u64, Instrument), tonnes: i64) -> CheckResult {
        let waiting = self.to_carry.pending.values().filter(|one| (one.account, one.to) == of);
        let waiting: i128 = waiting.map(|one| i128::from(one.tonnes)).sum();
        self.check_carried(of, waiting + i128::from(tonnes))
    }

    pub(crate) fn has_carry_over_limit(&self, account: u64, to: Instrument) -> bool {
        self.to_carry.limits.contains_key(&(account, to))
    }

    fn check_carried(&self, of: (u64, Instrument), more: i128) -> CheckResult {
        let Some((limit, _)) = self.to_carry.limits.get(&of) else { return Ok(()) };
        let all = self.carried.get(&of).copied().unwrap_or_default() + more;
        between(
            label!("quantity that account {} carries over into {}", of.0, of.1),
            (0, (*limit).into()),
            all,
        )
    }

    fn check_application(
        &self,
        new: &Pending,
        books: &Books,
        in_force: InForce<'_>,
    ) -> CheckResult {
        let (of, vintage) = ((new.account, new.to), new.vintage()?);
        self.check_may_carry(new.account, vintage, books, in_force)?;
        let none = || {
            Violation::new(
                text!("carry-over limit of account {}", new.account),
                "a limit that was set before the application",
                "none",
            )
        };
        let (_, own_deadline) = self.to_carry.limits.get(&of).ok_or_else(none)?;
        let deadline = in_force.parameters.carry_over_deadline(vintage, in_force.today);
        let deadline = own_deadline.map_or(deadline, |own| deadline.max(own.days()));
        same(
            "whether the carry-over application is made by its deadline",
            true,
            in_force.today <= deadline,
        )?;
        self.check_within_limit(of, new.tonnes)
    }

    fn end_application(&mut self, number: u64) -> CheckResult<Pending> {
        let none = || Violation::new("application", "a pending carry-over application", number);
        self.to_carry.pending.remove(&number).ok_or_else(none)
    }
}
