//! Executes an application that two officers have approved.
//!
//! The application's file has documents and contact details, so the ledger stores only its hash.

use super::suspension::suspended;
use super::{
    ApprovedKey, RosterEntry, RosterEvent, account_of, check_identity, messages, participant_of,
    record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::ProvinceCode;
use crate::topics::holder::DailyTotals;

const PARTICIPANT: &str = "participant";
const PERSON: &str = "person";

/// The requests of an application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Application {
    /// SHA-256 of the application's file.
    pub sha256: [u8; 32],
    pub applicant: Applicant,
    pub person: Option<NewPerson>,
    pub limits: Option<DailyTotals>,
    /// Reference of the officers' decision, 1 to 200 bytes.
    pub document: String,
}

/// The participant that applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applicant {
    /// A legal entity without an account. Only an emitter has a province.
    New { uscc: String, name: String, kind: AccountKind, province: Option<ProvinceCode> },
    /// An existing participant, such as `firm/17` or `bank/102`.
    Known(String),
}

/// A person who needs a first or a further TLS certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewPerson {
    /// The part of the identity after the participant, such as `li` in `firm/17-li`.
    pub name: String,
    /// SHA-256 of the public key that the CA may certify.
    pub tls_key_sha256: [u8; 32],
    /// The public key with which the person signs requests, such as declarations.
    pub signing_key: Option<[u8; 32]>,
}

/// A validated person, with the signing key if that is not registered yet.
struct Admitted {
    key: record::Roster,
    entry: RosterEntry,
    signing_key: Option<[u8; 32]>,
}

impl Ledger {
    pub(super) fn accept_application(&mut self, of: &Application) -> Result<Receipt, Rejection> {
        text::check_line(&of.document, "document")?;
        // An old application would otherwise restore limits or a key that a later one has replaced.
        if self.roster.applications.contains_key(&of.sha256) {
            let message = messages::accepted_before();
            return Err(Rejection::new(Reason::ApplicationUsed, "application_sha256", message));
        }
        let participant = self.applying_participant(of)?;
        let account = account_of(&participant);
        let person = of.person.as_ref().map(|it| self.check_person(&participant, it, of.sha256));
        let person = person.transpose()?;
        if let Some(limits) = of.limits {
            let not_a_firm = || Rejection::new(Reason::Malformed, "limits", messages::not_a_firm());
            account.ok_or_else(not_a_firm)?;
            limits.check()?;
        }

        let (opens, province) = match of.applicant {
            Applicant::New { province, .. } => (true, province),
            Applicant::Known(_) => (false, None),
        };
        let signing_key = person.as_ref().and_then(|person| person.signing_key);
        let effects = [opens, province.is_some(), of.limits.is_some(), signing_key.is_some()];
        let event = self.next_event();
        let what = RosterEvent::ApplicationAccepted {
            sha256: of.sha256,
            participant,
            identity: person.as_ref().map(|it| it.entry.identity.clone()).unwrap_or_default(),
            effects: effects.into_iter().map(u32::from).sum(),
            document: of.document.clone(),
        };
        self.record(what, Vec::new());
        self.put(record::Application(of.sha256), self.now());
        // Everything was validated above, so a rejection here would leave the entry half applied.
        if let Err(rejection) = self.apply_application(of, account, person) {
            self.report_corruption(rejection.message);
        }
        Ok(match account.filter(|_| opens) {
            Some(account) => Receipt::Account(account),
            None => MarketReceipt::Recorded { event }.into(),
        })
    }

    /// Validates the applicant, and returns the participant that it is or will become.
    fn applying_participant(&self, application: &Application) -> Result<String, Rejection> {
        let refuse = |field, message| Err(Rejection::new(Reason::Malformed, field, message));
        match &application.applicant {
            Applicant::New { kind, province, .. }
                if province.is_some() != (*kind == AccountKind::Emitter) =>
            {
                refuse("province", messages::province_of_emitter())
            }
            _ if application.person.is_none() && application.limits.is_none() => {
                refuse(PERSON, messages::asks_for_nothing())
            }
            Applicant::New { uscc, name, kind, .. } => {
                let (account, _) = self.check_new_account(uscc, name, *kind)?;
                Ok(format!("firm/{}", account.0))
            }
            Applicant::Known(known) if participant_of(known) != Some(known) => {
                refuse(PARTICIPANT, messages::invalid_participant(known))
            }
            Applicant::Known(known) => {
                check_identity(known, PARTICIPANT)?;
                self.check_participant(known, PARTICIPANT)?;
                account_of(known).map_or(Ok(()), |id| self.require_open(id, PARTICIPANT))?;
                Ok(known.clone())
            }
        }
    }

    fn check_person(
        &self,
        participant: &str,
        person: &NewPerson,
        application: [u8; 32],
    ) -> Result<Admitted, Rejection> {
        let identity = format!("{participant}-{}", person.name);
        let key = check_identity(&identity, PERSON)?;
        let entry = self.entry_of(key, &identity, PERSON)?;
        if entry.suspension.is_some() {
            return Err(suspended(&identity, PERSON));
        }
        let signing_key = match person.signing_key.and_then(|key| self.registered_key(&key)) {
            None => person.signing_key,
            Some(known) if known.holder == identity && known.revoked_event.is_none() => None,
            Some(_) => {
                let message = messages::signing_key_used();
                return Err(Rejection::new(Reason::ApplicationUsed, "signing_key", message));
            }
        };
        let (tls_key_sha256, at) = (person.tls_key_sha256, self.now());
        let approved = Some(ApprovedKey { application_sha256: application, tls_key_sha256, at });
        Ok(Admitted { key, entry: RosterEntry { approved, ..entry }, signing_key })
    }

    fn apply_application(
        &mut self,
        Application { applicant, limits, document, .. }: &Application,
        account: Option<AccountId>,
        person: Option<Admitted>,
    ) -> Result<(), Rejection> {
        if let (Applicant::New { uscc, name, kind, province }, Some(account)) = (applicant, account)
        {
            self.open_account(uscc, name, *kind)?;
            province.map(|it| self.assign_province(account, it, document)).transpose()?;
        }
        if let Some(account) = account.filter(|_| limits.is_some()) {
            self.set_limits(account, *limits, document)?;
        }
        if let Some(Admitted { key, entry, signing_key }) = person {
            signing_key.map(|it| self.register_key(&entry.identity, it, document)).transpose()?;
            self.put(key, entry);
        }
        Ok(())
    }
}
