//! Proof certificates. A certificate is a new event that states a fact, such as the state of a
//! pledge, as it is at that point in the journal.
//!
//! A proof of the original event would not do, because it would not show that nothing has changed
//! since. A false certificate stays in the journal, where every audit detects it.

use std::borrow::Cow;

use super::{ProofEvent, messages, record};
use crate::base::collections::sha256::Sha256;
use crate::base::encoding::codec::Writer;
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, BankId, Date, Fen, InstrumentCode, LedgerTime, PledgeId, Quantity,
};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceYear, EntryFilter, SurrenderState};
use crate::topics::emissions::IntensityPeriod;
use crate::topics::holder::{bank_of, firm_of, is_of_firm};
use crate::topics::pledge::{Pledge, PledgeRef};

/// If an actor requests an identical certificate again within this time, it gets the existing one
/// and no new event is recorded.
const CERTIFICATE_REUSE_INTERVAL_MS: i64 = 60_000;

/// The subject of a proof certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CertificateSubject {
    /// A pledge in any state.
    Pledge(PledgeId),
    /// A pledge in any state, with the time of its activation. The ledger does not store that time,
    /// so the leader reads it from the journal.
    DatedPledge { pledge: PledgeId, activated_at: Option<LedgerTime> },
    /// A compliance year whose obligation is fulfilled.
    Compliance { account: AccountId, year: ComplianceYear },
    /// One of the account's voluntary cancellations.
    Cancellation { account: AccountId, number: u64 },
    /// One of the account's approved surrenders.
    Surrender { account: AccountId, number: u64 },
    /// An account's statement for a period. The ledger stores no history, so the leader computes
    /// the figures from the events.
    Statement { account: AccountId, figures: Box<StatementFigures> },
    /// A firm's emission intensity in a period.
    Intensity { account: AccountId, period: IntensityPeriod },
    /// The verified change in an installation's intensity since a reduction measure.
    Measure { account: AccountId, measure: u64, year: ComplianceYear },
    /// A firm's allowances and all claims on them.
    Encumbrances { account: AccountId },
}

/// An account's totals for the period from the start of `from` to the end of `to`, in Beijing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementFigures {
    pub from: Date,
    pub to: Date,
    /// The number of the last event before the period.
    pub after_event: u64,
    /// The number of the last event in the period.
    pub through_event: u64,
    /// Number of entries in the account's statement for the period.
    pub entries: u64,
    /// The movements per instrument, summed over all positions.
    pub goods: Vec<(InstrumentCode, Movement<Quantity>)>,
    pub cash: Vec<(BankId, Movement<Fen>)>,
}

stored_struct!(StatementFigures: from, to, after_event, through_event, entries, goods, cash);

/// The opening balance, additions, deductions and closing balance of a period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Movement<T> {
    pub opening: T,
    pub added: T,
    pub taken: T,
    pub closing: T,
}

type GoodsMovement = Movement<Quantity>;
type CashMovement = Movement<Fen>;
stored_struct!(GoodsMovement: opening, added, taken, closing);
stored_struct!(CashMovement: opening, added, taken, closing);

/// The most recent certificate for one subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LastCertificate {
    event: u64,
    at: LedgerTime,
    /// SHA-256 of the requesting actor and the certificate's content.
    content_sha256: [u8; 32],
}

stored_struct!(LastCertificate: event, at, content_sha256);

impl CertificateSubject {
    /// Returns the key under which the latest proof certificate about this subject is stored. The
    /// key is a pair: the certificate's `EventKind` number, and the subject's id.
    fn key(&self) -> (u32, u64) {
        match self {
            Self::Pledge(id) => (151, id.0),
            Self::DatedPledge { pledge, .. } => (247, pledge.0),
            Self::Compliance { account, .. } => (153, account.0.into()),
            Self::Cancellation { number, .. } => (154, *number),
            Self::Surrender { number, .. } => (155, *number),
            Self::Statement { account, .. } => (156, account.0.into()),
            Self::Intensity { account, .. } => (216, account.0.into()),
            Self::Measure { measure, .. } => (218, *measure),
            Self::Encumbrances { account } => (239, account.0.into()),
        }
    }
}

impl Ledger {
    pub(super) fn certify(
        &mut self,
        actor: &str,
        about: &CertificateSubject,
    ) -> Result<Receipt, Rejection> {
        // A bank needs the report of a search even if the registry cannot sign it yet.
        if !matches!(about, CertificateSubject::Encumbrances { .. }) {
            self.signing_policy()?;
        }
        let what = match about {
            CertificateSubject::Encumbrances { account } => {
                self.search_encumbrances(actor, *account)?
            }
            CertificateSubject::Pledge(id) => self.pledge_certificate(actor, *id)?,
            CertificateSubject::DatedPledge { pledge, activated_at } => {
                self.dated_pledge_certificate(actor, *pledge, *activated_at)?
            }
            CertificateSubject::Compliance { account, year } => {
                self.year_certificate(*account, *year)?
            }
            CertificateSubject::Cancellation { account, number } => {
                self.cancellation_certificate(*account, *number)?
            }
            CertificateSubject::Surrender { account, number } => {
                self.surrender_certificate(*account, *number)?
            }
            CertificateSubject::Intensity { account, period } => {
                self.intensity_certificate(actor, *account, *period)?
            }
            CertificateSubject::Measure { account, measure, year } => {
                self.measure_certificate(actor, *account, *measure, *year)?
            }
            CertificateSubject::Statement { account, figures } => {
                let (account, (uscc, name)) = (*account, self.code_and_name(*account)?);
                EventKind::Proof(ProofEvent::StatementCertified {
                    account,
                    uscc,
                    name,
                    figures: figures.clone(),
                })
            }
        };
        let ((key, content_sha256), at) =
            (self.identify_certificate(actor, about, &what), self.now());
        if let Some(last) = self.proof.certificates.find(record::Certificate(key.0, key.1))
            && last.content_sha256 == content_sha256
            && (0..CERTIFICATE_REUSE_INTERVAL_MS).contains(&at.0.saturating_sub(last.at.0))
        {
            return Ok(MarketReceipt::Recorded { event: last.event }.into());
        }

        let certified = LastCertificate { event: self.next_event(), at, content_sha256 };
        self.put(record::Certificate(key.0, key.1), certified);
        Ok(self.recorded(what))
    }

    /// Returns the key of the last certificate that this request could reuse, and the hash that the
    /// two certificates must share.
    fn identify_certificate(
        &self,
        actor: &str,
        about: &CertificateSubject,
        what: &EventKind,
    ) -> ((u32, u64), [u8; 32]) {
        let (mut key, mut compared) = (about.key(), what.clone());
        if !self.replays(OldRule::CertificatesAreSharedByCallers) {
            // A collision of two keys only causes a new event, because the contents then differ.
            let hash = Sha256::new_with_prefix(key.1.to_be_bytes()).chain_update(actor).finalize();
            key.1 = u64::from_be_bytes(hash.first_chunk().copied().unwrap_or_default());
            // Each certificate of today's statement is itself an entry of the next one.
            if let EventKind::Proof(ProofEvent::StatementCertified { figures, .. }) = &mut compared
            {
                (figures.through_event, figures.entries) = (0, 0);
            }
        }
        let mut content = Writer::new();
        actor.to_owned().write(&mut content);
        compared.write(&mut content);
        (key, Sha256::digest(content.finish()))
    }

    pub(crate) fn code_and_name(&self, id: AccountId) -> Result<(String, String), Rejection> {
        let found = self.account_at(id).map(|it| (it.uscc_text(), it.name.to_string()));
        found.ok_or_else(|| {
            Rejection::new(Reason::UnknownAccount, "account_id", messages::unknown_account(id.0))
        })
    }

    /// Returns a pledge that the actor may read. Another firm's pledge is reported as unknown.
    fn pledge_to_certify(&self, actor: &str, id: PledgeId) -> Result<Cow<'_, Pledge>, Rejection> {
        bank_of(actor).map_or(Ok(()), |bank| self.check_certificate_reader(bank, id))?;
        let may_see = |pledgor| firm_of(actor).is_none() || is_of_firm(actor, pledgor);
        self.pledge(id).filter(|pledge| may_see(pledge.pledgor)).ok_or_else(|| {
            Rejection::new(Reason::UnknownPledge, "pledge_id", messages::unknown_pledge(id.0))
        })
    }

    /// Builds a pledge's certificate. It omits the loan's terms, which are private to the parties.
    fn pledge_certificate(&self, actor: &str, id: PledgeId) -> Result<EventKind, Rejection> {
        let pledge = self.pledge_to_certify(actor, id)?;
        let (pledgor_uscc, pledgor_name) = self.code_and_name(pledge.pledgor)?;
        Ok(EventKind::Proof(ProofEvent::PledgeCertified {
            pledge: PledgeRef { id, pledgor: pledge.pledgor, pledgee: pledge.pledgee },
            version: pledge.version,
            state: pledge.state,
            instrument: pledge.instrument,
            quantity: pledge.quantity,
            stays: pledge.stays,
            filing_reference: pledge.filing_reference.clone(),
            activated_log_index: pledge.activated_log_index,
            pledgor_uscc,
            pledgor_name,
            pledgee_name: self.bank_name(pledge.pledgee).unwrap_or_default().to_owned(),
        }))
    }

    fn dated_pledge_certificate(
        &self,
        actor: &str,
        id: PledgeId,
        activated_at: Option<LedgerTime>,
    ) -> Result<EventKind, Rejection> {
        let pledge = self.pledge_to_certify(actor, id)?;
        // The activation can be committed after the leader has read the journal.
        if activated_at.is_some() != (pledge.activated_log_index > 0) {
            let message = messages::activated_meanwhile(id.0);
            return Err(Rejection::new(Reason::StaleVersion, "pledge_id", message));
        }
        let (pledgor_uscc, pledgor_name) = self.code_and_name(pledge.pledgor)?;
        let name = |bank| self.bank_name(bank).unwrap_or_default().to_owned();
        let Pledge { version, state, instrument, quantity, stays, activated_log_index, .. } =
            *pledge;
        let (filing_reference, pledgee_name) =
            (pledge.filing_reference.clone(), name(pledge.pledgee));
        let (activated_at, issuer) = (activated_at.unwrap_or(LedgerTime(0)), self.issuer_name());
        let (loan, pledge) = (&pledge.loan, pledge.to_ref());
        macro_rules! certified {
            ($event:ident $($history:tt)*) => {
                ProofEvent::$event {
                    pledge, version, state, instrument, quantity, stays, filing_reference,
                    activated_log_index, pledgor_uscc, pledgor_name, pledgee_name, activated_at,
                    issuer $($history)*
                }
            };
        }
        Ok(EventKind::Proof(match loan.amendment_count {
            0 => certified!(PledgeCertificateIssued),
            count => certified!(
                AmendedPledgeCertified,
                amendment_count: count,
                amended_at: loan.amended_at,
                former_pledgees: loan.former_pledgees.iter().map(|(bank, at)| (name(*bank), *at)).collect()
            ),
        }))
    }

    fn year_certificate(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Result<EventKind, Rejection> {
        let standing = self.year_standing(account, year, None)?;
        standing.require_met()?;
        let (uscc, name) = self.code_and_name(account)?;
        Ok(EventKind::Proof(ProofEvent::ComplianceCertified {
            account,
            uscc,
            name,
            year,
            verified: standing.obligation.verified,
            surrendered: standing.surrendered,
            in_time: standing.in_time,
        }))
    }

    fn cancellation_certificate(
        &self,
        account: AccountId,
        number: u64,
    ) -> Result<EventKind, Rejection> {
        let next = self.cancellations_after(EntryFilter::default(), number.saturating_sub(1), 1);
        let Some(it) = next.first().filter(|it| (it.number, it.account) == (number, account))
        else {
            let message = messages::unknown_cancellation(account.0, number);
            return Err(Rejection::new(Reason::UnknownCancellation, "cancellation_id", message));
        };
        let (uscc, name) = self.code_and_name(account)?;
        Ok(EventKind::Proof(ProofEvent::CancellationCertified {
            account,
            uscc,
            name,
            cancellation: number,
            instrument: it.instrument,
            quantity: it.quantity,
            beneficiary: it.beneficiary.clone(),
            reason: it.reason.clone(),
            cancelled_at: it.cancelled_at,
        }))
    }

    fn surrender_certificate(
        &self,
        account: AccountId,
        number: u64,
    ) -> Result<EventKind, Rejection> {
        const FIELD: &str = "surrender_id";
        let next = self.surrenders_after(EntryFilter::default(), number.saturating_sub(1), 1);
        let Some(it) = next.first().filter(|it| (it.number, it.account) == (number, account))
        else {
            let message = messages::unknown_surrender(account.0, number);
            return Err(Rejection::new(Reason::UnknownSurrender, FIELD, message));
        };
        let (SurrenderState::Approved, Some(approved_at)) = (it.state, it.decided_at) else {
            let message = messages::surrender_not_approved(number);
            return Err(Rejection::new(Reason::NotSurrendered, FIELD, message));
        };
        if self.is_emptied(it) {
            let message = messages::surrender_emptied(number);
            return Err(Rejection::new(Reason::NotSurrendered, FIELD, message));
        }
        let (uscc, name) = self.code_and_name(account)?;
        Ok(EventKind::Proof(ProofEvent::SurrenderCertified {
            account,
            uscc,
            name,
            surrender: number,
            year: it.year,
            instrument: it.instrument,
            quantity: it.quantity,
            approved_at,
        }))
    }
}
