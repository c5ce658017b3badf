//! Suspensions and applications. The model keeps no list of persons, so its markets must stay below
//! the limit of a roster.

use registry_ledger::{
    AccountId, AccountKind, Applicant, Application, MarketReceipt, ProofCommand, Reason, Receipt,
    RosterCommand,
};

use super::actors::is_officer;
use super::{Model, Outcome, Refused, check_text, refuse};

#[derive(Clone, Debug, Default)]
pub(super) struct RosterBook {
    pub(super) suspended: Vec<String>,
    pub(super) accepted: Vec<[u8; 32]>,
}

/// Splits the identity of a participant's person into its role, its number and its short name.
fn parts(identity: &str) -> Option<(&str, u32, Option<&str>)> {
    let (role, name) = identity.split_once('/')?;
    let (number, person) = name.split_once('-').map_or((name, None), |(it, of)| (it, Some(of)));
    let is_short_name = |name: &str| {
        !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '-')
    };
    let is_valid = matches!(role, "firm" | "bank" | "province")
        && !number.starts_with(['0', '+'])
        && person.is_none_or(is_short_name)
        && name.len() <= 64;
    Some((role, number.parse().ok().filter(|_| is_valid)?, person))
}

impl Model {
    pub(super) fn check_not_suspended(&self, identity: &str, field: &str) -> Result<(), Refused> {
        match self.roster.suspended.iter().any(|it| it == identity) {
            true => refuse(Reason::PersonSuspended, field),
            false => Ok(()),
        }
    }

    pub(super) fn decide_roster(&mut self, actor: &str, command: &RosterCommand) -> Outcome {
        match command {
            RosterCommand::Suspend { identity, reason } => self.suspend(actor, identity, reason)?,
            RosterCommand::Reinstate { identity, document } => {
                check_text(document, 200, "document")?;
                if self.check_not_suspended(identity, "").is_ok() {
                    return refuse(Reason::NotSuspended, "identity");
                }
                self.roster.suspended.retain(|it| it != identity);
            }
            RosterCommand::Accept(application) => {
                // An application takes effect completely or not at all.
                let mut after = self.clone();
                let opened = after.accept_application(actor, application)?;
                *self = after;
                if let Some(account) = opened {
                    return Ok(Receipt::Account(account));
                }
            }
        }
        Ok(MarketReceipt::Recorded { event: 0 }.into())
    }

    fn suspend(&mut self, actor: &str, identity: &str, reason: &str) -> Result<(), Refused> {
        let Some((role, number, person)) = parts(identity) else {
            return refuse(Reason::Malformed, "identity");
        };
        let is_colleague = parts(actor).is_some_and(|(of, own, _)| (of, own) == (role, number));
        if !(is_officer(actor) || (is_colleague && (role == "firm" || person.is_some()))) {
            return refuse(Reason::NotColleague, "identity");
        }
        if role == "firm" {
            self.check_open(AccountId(number), "identity")?;
        }
        check_text(reason, 200, "reason")?;
        self.check_not_suspended(identity, "identity")?;
        self.roster.suspended.push(identity.to_owned());
        let now = self.now;
        self.waiting.retain(|it| it.maker != identity || it.expires_at <= now);
        Ok(())
    }

    /// Returns the account if the application has opened one.
    fn accept_application(
        &mut self,
        actor: &str,
        Application { sha256, applicant, person, limits, document }: &Application,
    ) -> Result<Option<AccountId>, Refused> {
        check_text(document, 200, "document")?;
        if self.roster.accepted.contains(sha256) {
            return refuse(Reason::ApplicationUsed, "application_sha256");
        }
        self.roster.accepted.push(*sha256);
        if person.is_none() && limits.is_none() {
            return refuse(Reason::Malformed, "person");
        }
        let (participant, opened) = self.applicant(applicant, document)?;
        if let Some(person) = person {
            let holder = format!("{participant}-{}", person.name);
            if parts(&holder).is_none() {
                return refuse(Reason::Malformed, "person");
            }
            self.check_not_suspended(&holder, "person")?;
            if let Some(key) = person.signing_key.filter(|key| !self.keys_of(&holder).contains(key))
            {
                let register =
                    ProofCommand::RegisterKey { holder, key, document: document.clone() };
                let registered = self.decide_proof(actor, &register);
                registered.or_else(|_| refuse(Reason::ApplicationUsed, "signing_key"))?;
            }
        }
        match (limits, parts(&participant)) {
            (None, _) => {}
            (_, Some(("firm", id, _))) => {
                drop(self.set_limits(AccountId(id), *limits, document)?)
            }
            _ => return refuse(Reason::Malformed, "limits"),
        }
        Ok(opened)
    }

    /// Returns the participant, and its account if that is opened now.
    fn applicant(
        &mut self,
        applicant: &Applicant,
        document: &str,
    ) -> Result<(String, Option<AccountId>), Refused> {
        match applicant {
            Applicant::New { uscc, name, kind, province } => {
                if province.is_some() != (*kind == AccountKind::Emitter) {
                    return refuse(Reason::Malformed, "province");
                }
                self.open_account(uscc, name, *kind)?;
                let account = self.last_account();
                province.map(|it| self.assign_province(account, it, document)).transpose()?;
                Ok((format!("firm/{}", account.0), Some(account)))
            }
            Applicant::Known(participant) => {
                match parts(participant) {
                    Some(("firm", id, None)) => self.check_open(AccountId(id), "participant")?,
                    Some((_, _, None)) => {}
                    _ => return refuse(Reason::Malformed, "participant"),
                }
                Ok((participant.clone(), None))
            }
        }
    }
}
