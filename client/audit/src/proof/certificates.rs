//! Checks that the content of each proof certificate matches the state derived from the events
//! before it.

use std::collections::BTreeMap;
use std::fmt::Debug;

use registry_proto::registry::{Surrender, SurrenderState};

use crate::auditor::Auditor;
use crate::cluster::{COMPLETE_REVERSALS, FINANCIAL_CONTROLS};
use crate::compliance::in_force;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::code::{Instrument, PledgeState, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::{Movement, StatementFigures};
use crate::pledge::Stage;
use crate::state::stored_books::kept;

/// The cancellations, by number.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cancellations {
    all: BTreeMap<u64, Cancelled>,
}

kept!(Cancellations: all);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Cancelled {
    account: u64,
    instrument: Instrument,
    tonnes: i64,
    beneficiary: String,
    reason: String,
    at_ms: i64,
}

kept!(Cancelled: account, instrument, tonnes, beneficiary, reason, at_ms);

impl Cancellations {
    pub(crate) fn note(&mut self, event: &Event) {
        let EventKind::UnitsCancelled { cancellation, beneficiary, reason } = &event.what else {
            return;
        };
        for posting in &event.postings {
            if let Posting::Goods { account, instrument, tonnes, .. } = *posting {
                let (beneficiary, reason) = (beneficiary.clone(), reason.clone());
                let (tonnes, at_ms) = (tonnes.saturating_neg(), event.ledger_time_ms);
                let row = Cancelled { account, instrument, tonnes, beneficiary, reason, at_ms };
                self.all.insert(*cancellation, row);
            }
        }
    }
}

pub(super) fn equal<T: PartialEq + Debug>(what: &str, expected: &T, found: &T) -> CheckResult {
    match expected == found {
        true => Ok(()),
        false => Err(Violation::new(what, format!("{expected:?}"), format!("{found:?}"))),
    }
}

fn state_of(stage: Stage) -> PledgeState {
    match stage {
        Stage::Proposed => PledgeState::Proposed,
        Stage::Accepted => PledgeState::Accepted,
        Stage::Active => PledgeState::Active,
        Stage::MarginCall => PledgeState::MarginCall,
        Stage::Defaulted => PledgeState::Defaulted,
        Stage::Enforcing => PledgeState::Enforcing,
        Stage::Disposed => PledgeState::Disposed,
        Stage::Released => PledgeState::Released,
        Stage::Declined => PledgeState::Declined,
        Stage::Expired => PledgeState::Expired,
    }
}

impl Auditor {
    pub(crate) fn check_certificate(&self, event: &Event) -> CheckResult {
        match &event.what {
            EventKind::PledgeCertified { parties, pledgor_uscc, pledgor_name, .. } => {
                self.check_pledge_reader(event, parties)?;
                self.check_certified_holder(parties.pledgor, pledgor_uscc, pledgor_name)?;
                self.check_certified_pledge(&event.what)
            }
            EventKind::PledgeCertificateIssued { .. }
            | EventKind::AmendedPledgeCertified { .. } => self.check_dated_pledge(event),
            EventKind::ComplianceCertified { account, uscc, name, .. } => {
                self.check_certified_holder(*account, uscc, name)?;
                self.check_certified_year(event)
            }
            EventKind::CancellationCertified { account, uscc, name, .. } => {
                self.check_certified_holder(*account, uscc, name)?;
                self.check_certified_cancellation(&event.what)
            }
            EventKind::SurrenderCertified { account, uscc, name, .. } => {
                self.check_certified_holder(*account, uscc, name)?;
                self.check_certified_surrender(&event.what)
            }
            EventKind::StatementCertified { account, uscc, name, figures } => {
                self.check_certified_holder(*account, uscc, name)?;
                self.check_certified_period(*account, figures, event.number)
            }
            _ => Ok(()),
        }
    }

    /// Checks the certified credit code and name. Skipped for imported accounts, for which the
    /// events carry only a hash.
    pub(crate) fn check_certified_holder(
        &self,
        account: u64,
        uscc: &str,
        name: &str,
    ) -> CheckResult {
        let Some(holder) = &self.books.account(account)?.holder else { return Ok(()) };
        equal(
            "holder stated in the proof certificate",
            &holder.called,
            &(uscc.to_owned(), name.to_owned()),
        )
    }

    fn check_certified_pledge(&self, what: &EventKind) -> CheckResult {
        let EventKind::PledgeCertified { parties, pledgor_uscc, pledgor_name, .. } = what else {
            return Ok(());
        };
        let pledge = self.pledges.get(parties.pledge)?;
        let bank = self.books.banks.get(&pledge.parties.pledgee);
        let expected = EventKind::PledgeCertified {
            parties: pledge.parties,
            version: pledge.version,
            state: state_of(pledge.stage),
            instrument: pledge.instrument,
            tonnes: pledge.tonnes,
            stays: pledge.stays,
            filing_reference: pledge.filing_reference.clone(),
            activated_log_index: pledge.activated_log_index,
            pledgor_uscc: pledgor_uscc.clone(),
            pledgor_name: pledgor_name.clone(),
            pledgee_name: bank.map(|bank| bank.name.clone()).unwrap_or_default(),
        };
        equal("pledge stated in the proof certificate", &expected, what)
    }

    /// Checks the issuing body that a certificate states.
    pub(crate) fn check_issuer(&self, stated: &str) -> CheckResult {
        let named = self.policies.issuer().unwrap_or_default();
        equal("issuing body stated in the proof certificate", &named, &stated)
    }

    fn check_dated_pledge(&self, event: &Event) -> CheckResult {
        let (EventKind::PledgeCertificateIssued {
            parties,
            version,
            state,
            instrument,
            tonnes,
            stays,
            filing_reference,
            activated_log_index,
            pledgor_uscc,
            pledgor_name,
            pledgee_name,
            activated_at_ms,
            issuer,
        }
        | EventKind::AmendedPledgeCertified {
            parties,
            version,
            state,
            instrument,
            tonnes,
            stays,
            filing_reference,
            activated_log_index,
            pledgor_uscc,
            pledgor_name,
            pledgee_name,
            activated_at_ms,
            issuer,
            ..
        }) = event.what.clone()
        else {
            return Ok(());
        };
        let what = EventKind::PledgeCertified {
            parties,
            version,
            state,
            instrument,
            tonnes,
            stays,
            filing_reference,
            activated_log_index,
            pledgor_uscc,
            pledgor_name,
            pledgee_name,
        };
        self.check_certificate(&Event { what, ..event.clone() })?;
        let known = &self.pledges.get(parties.pledge)?.amendments;
        let name = |bank| self.books.banks.get(bank).map(|it| it.name.clone()).unwrap_or_default();
        let former =
            known.former_pledgees.iter().map(|(bank, at_ms)| (name(bank), *at_ms)).collect();
        let stated = match &event.what {
            EventKind::AmendedPledgeCertified {
                amendment_count,
                amended_at_ms,
                former_pledgees,
                ..
            } => (*amendment_count, *amended_at_ms, former_pledgees.clone()),
            _ => Default::default(),
        };
        equal(
            "pledge stated in the proof certificate",
            &(known.count, known.last_at_ms, former),
            &stated,
        )?;
        self.check_issuer(&issuer)?;
        let recorded = match activated_log_index {
            0 => Some(0),
            _ => self.pledges.get(parties.pledge)?.activated_at_ms,
        };
        recorded.map_or(Ok(()), |at_ms| {
            same("effective time stated in the proof certificate", at_ms, activated_at_ms)
        })
    }

    fn check_certified_year(&self, event: &Event) -> CheckResult {
        let EventKind::ComplianceCertified {
            account,
            year,
            verified,
            ref surrendered,
            in_time,
            ..
        } = event.what
        else {
            return Ok(());
        };
        let total: i128 = surrendered.iter().map(|(_, tonnes)| i128::from(*tonnes)).sum();
        let owed = self.compliance.verified_and_surrendered(account, year);
        equal(
            "verified emissions and surrendered total stated in the proof certificate",
            &owed,
            &Some((verified, total)),
        )?;
        same("whether the obligation is met", true, total >= verified.into())?;
        let Some(rows) = self.approved_surrenders(account, year) else { return Ok(()) };
        let mut by_instrument = BTreeMap::new();
        for row in rows.iter().filter(|row| self.is_certifiable(row.quantity_tco2e)) {
            *by_instrument.entry(row.instrument.clone()).or_default() +=
                i128::from(row.quantity_tco2e);
        }
        let said = surrendered.iter().map(|(of, tonnes)| (of.to_string(), i128::from(*tonnes)));
        equal("surrenders stated in the proof certificate", &by_instrument, &said.collect())?;
        self.surrendered_in_time(event, account, year).map_or(Ok(()), |timely| {
            same(
                "quantity surrendered on time, as stated in the proof certificate",
                timely,
                in_time.into(),
            )
        })
    }

    /// Since version 16 of the rules, no certificate states a surrender of 0 t.
    fn is_certifiable(&self, tonnes: i64) -> bool {
        tonnes > 0 || self.cluster.rules_version() < COMPLETE_REVERSALS
    }

    /// Returns a firm's approved surrenders for a year, or `None` if they do not add up to the
    /// firm's surrendered total.
    fn approved_surrenders(&self, account: u64, year: u64) -> Option<Vec<&Surrender>> {
        let (_, total) = self.compliance.verified_and_surrendered(account, year)?;
        let own = self.lists.surrenders().filter(|row| {
            (row.account_id, row.year.into(), row.state())
                == (account, year, SurrenderState::Approved)
        });
        let rows: Vec<_> = own.collect();
        let listed: i128 = rows.iter().map(|row| i128::from(row.quantity_tco2e)).sum();
        (listed == total).then_some(rows)
    }

    /// Returns the tonnes that a firm surrendered on time for a year, or `None` if the books are
    /// missing data that decides this.
    pub(crate) fn surrendered_in_time(
        &self,
        event: &Event,
        account: u64,
        year: u64,
    ) -> Option<i128> {
        let rows = self.approved_surrenders(account, year)?;
        let deadline =
            self.parameters.surrender_deadline(year, beijing_days(event.ledger_time_ms))?;
        let is_punctual = self.cluster.rules_version() >= FINANCIAL_CONTROLS
            && !self.compliance.was_late(account, year, in_force!(self, event));
        let timely =
            rows.iter().filter(|row| is_punctual || beijing_days(row.applied_at_ms) <= deadline);
        Some(timely.map(|row| i128::from(row.quantity_tco2e)).sum())
    }

    fn check_certified_cancellation(&self, what: &EventKind) -> CheckResult {
        let EventKind::CancellationCertified {
            account,
            cancellation,
            instrument,
            tonnes,
            beneficiary,
            reason,
            cancelled_at_ms: at_ms,
            ..
        } = what.clone()
        else {
            return Ok(());
        };
        let has_been = self.compliance.has_cancellation(cancellation);
        same("whether the cancellation in the proof certificate exists", true, has_been)?;
        let said = Cancelled { account, instrument, tonnes, beneficiary, reason, at_ms };
        let row = self.cancellations.all.get(&cancellation);
        row.map_or(Ok(()), |row| equal("cancellation stated in the proof certificate", row, &said))
    }

    fn check_certified_surrender(&self, what: &EventKind) -> CheckResult {
        let EventKind::SurrenderCertified {
            account,
            surrender,
            year,
            instrument,
            tonnes,
            approved_at_ms,
            ..
        } = *what
        else {
            return Ok(());
        };
        same(
            "whether the surrender in the proof certificate exists",
            true,
            self.compliance.has_surrender(surrender),
        )?;
        same("whether the certified surrender has a quantity", true, self.is_certifiable(tonnes))?;
        let Some(row) = self.lists.surrender(surrender) else { return Ok(()) };
        equal(
            "surrender stated in the proof certificate",
            &(
                row.state(),
                row.account_id,
                row.year.into(),
                &row.instrument,
                row.quantity_tco2e,
                row.decided_at_ms,
            ),
            &(
                SurrenderState::Approved,
                account,
                year,
                &instrument.to_string(),
                tonnes,
                approved_at_ms,
            ),
        )
    }

    /// Checks the account statement in a proof certificate. The audit keeps no past balances, so
    /// the closing balances are compared only if the statement ends directly before this event.
    fn check_certified_period(
        &self,
        account: u64,
        figures: &StatementFigures,
        now: u64,
    ) -> CheckResult {
        let StatementFigures { from, to, after_event, through_event, goods, cash, .. } = figures;
        let is_in_order = from <= to && after_event <= through_event && *through_event < now;
        same(
            "whether the statement's period is over and does not end before it begins",
            true,
            is_in_order,
        )?;
        for sum in goods.iter().map(|(_, sum)| sum).chain(cash.iter().map(|(_, sum)| sum)) {
            let [opening, added, taken] = [sum.opening, sum.added, sum.taken].map(i128::from);
            same(
                "closing balance stated in the proof certificate",
                opening + added - taken,
                sum.closing.into(),
            )?;
        }
        if through_event + 1 < now {
            return Ok(());
        }
        let books = self.books.account(account)?;
        equal(
            "allowances stated in the proof certificate",
            &totals(&books.holdings),
            &closings(goods),
        )?;
        equal("money stated in the proof certificate", &totals(&books.cash), &closings(cash))
    }
}

fn totals<K: Copy + Ord, const N: usize>(parts: &BTreeMap<K, [i64; N]>) -> BTreeMap<K, i64> {
    let sums = parts.iter().map(|(of, parts)| (*of, parts.iter().sum()));
    sums.filter(|(_, sum)| *sum != 0).collect()
}

fn closings<K: Copy + Ord>(lines: &[(K, Movement)]) -> BTreeMap<K, i64> {
    lines.iter().map(|(of, sum)| (*of, sum.closing)).filter(|(_, sum)| *sum != 0).collect()
}
