//! What can be certified and when, and participants' keys. The model writes no events: what a
//! certificate says, and who signed what, is for the auditor to judge.

use std::collections::{BTreeMap, BTreeSet};

use registry_ledger::{
    AccountId, CertificateSubject, Command, EmissionsCommand, Entry, MarketReceipt, PledgeCommand,
    ProofCommand, Reason, Receipt, SigningRole, SurrenderState,
};

use super::{Model, Outcome, Planted, Refused, check_text, refuse};

#[derive(Clone, Debug, Default)]
pub(super) struct ProofBook {
    pub(super) has_policy: bool,
    policy: String,
    /// Every key that was ever registered, with its holder.
    pub(super) registered: BTreeMap<[u8; 32], String>,
    revoked: BTreeSet<[u8; 32]>,
}

impl Model {
    /// Returns the issuing body that the latest policy names, or an empty text.
    #[must_use]
    pub fn issuer_name(&self) -> String {
        let names = self.proofs.policy.lines().filter_map(|line| line.strip_prefix("# issuer "));
        names.take(1).collect()
    }

    /// Returns an actor's keys that are not revoked.
    pub(super) fn keys_of(&self, actor: &str) -> Vec<[u8; 32]> {
        let own = self.proofs.registered.iter().filter(|(_, holder)| holder.as_str() == actor);
        own.map(|(key, _)| *key).filter(|key| !self.proofs.revoked.contains(key)).collect()
    }

    /// Returns whether an entry is refused without a signature. A declaration always is.
    pub(super) fn must_sign(&self, entry: &Entry) -> bool {
        let binds = match &entry.command {
            Command::Emissions(EmissionsCommand::Declare { .. }) => return true,
            Command::Approve(approval) => match approval.content.as_ref().map(|it| &*it.1) {
                Some(Command::Proof(ProofCommand::RevokeKey { key, .. })) => {
                    self.proofs.registered.get(key) != Some(&entry.actor)
                }
                Some(Command::Proof(ProofCommand::Demand {
                    role: SigningRole::Registry,
                    from: None,
                    ..
                })) => false,
                _ => true,
            },
            Command::SubmitTrades(_)
            | Command::SubmitManifest { .. }
            | Command::Pledge(
                PledgeCommand::Accept { .. }
                | PledgeCommand::Release { .. }
                | PledgeCommand::AcceptSubstitution { .. }
                | PledgeCommand::Default { .. }
                | PledgeCommand::Amend { .. }
                | PledgeCommand::Draft(_)
                | PledgeCommand::CorrectClaim { .. },
            ) => true,
            _ => false,
        };
        let role = entry.actor.split('/').next().unwrap_or_default();
        binds
            && ["registry", "exchange", "bank", "firm"].contains(&role)
            && !self.keys_of(&entry.actor).is_empty()
    }

    pub(super) fn decide_proof(&mut self, actor: &str, command: &ProofCommand) -> Outcome {
        match command {
            ProofCommand::SetPolicy { text, .. } => {
                check_text(&text.replace(['\n', '\t'], " "), 16_384, "policy")?;
                self.proofs.has_policy = true;
                self.proofs.policy.clone_from(text);
            }
            ProofCommand::HandOver { .. } => return Ok(Receipt::Done),
            ProofCommand::Certify(CertificateSubject::Encumbrances { account }) => {
                self.search(actor, *account)?;
            }
            ProofCommand::Certify(_) if !self.proofs.has_policy => {
                return refuse(Reason::NoPolicy, "");
            }
            ProofCommand::Certify(about) => self.check_certifiable(actor, about)?,
            ProofCommand::RegisterKey { holder, key, document } => {
                check_text(document, 200, "document")?;
                if self.proofs.registered.contains_key(key) {
                    return refuse(Reason::KeyUsed, "public_key");
                }
                self.proofs.registered.insert(*key, holder.clone());
            }
            ProofCommand::RevokeKey { key, document } => {
                check_text(document, 200, "document")?;
                if !self.proofs.registered.contains_key(key) || !self.proofs.revoked.insert(*key) {
                    return refuse(Reason::UnknownKey, "public_key");
                }
            }
            ProofCommand::Demand { document, .. } => check_text(document, 200, "document")?,
        }
        Ok(MarketReceipt::Recorded { event: 0 }.into())
    }

    fn check_certifiable(&self, actor: &str, about: &CertificateSubject) -> Result<(), Refused> {
        let exists = |account: AccountId| match self.kind_of(account) {
            Some(_) => Ok(()),
            None => refuse(Reason::UnknownAccount, "account_id"),
        };
        match about {
            CertificateSubject::Pledge(id) => {
                self.check_pledge_reader(actor, *id)?;
                let own = format!("firm/{}", self.contract(*id)?.pledgor.0);
                let firm = actor.split('-').next().filter(|name| name.starts_with("firm/"));
                match firm.is_none_or(|firm| firm == own) {
                    true => Ok(()),
                    false => refuse(Reason::UnknownPledge, "pledge_id"),
                }
            }
            CertificateSubject::DatedPledge { pledge, activated_at } => {
                self.check_certifiable(actor, &CertificateSubject::Pledge(*pledge))?;
                match (self.contract(*pledge)?.activated_at, activated_at) {
                    (0, None) | (1.., Some(_)) => Ok(()),
                    _ => refuse(Reason::StaleVersion, "pledge_id"),
                }
            }
            CertificateSubject::Compliance { account, year } => {
                exists(*account)?;
                let mut lines = self.obligations().into_iter();
                match lines.find(|line| (line.account, line.year) == (*account, *year)) {
                    None => refuse(Reason::NoObligation, "year"),
                    Some(line) if line.surrendered.total() < line.verified.0.into() => {
                        refuse(Reason::ObligationOpen, "year")
                    }
                    Some(_) => Ok(()),
                }
            }
            CertificateSubject::Cancellation { account, number } => {
                match self
                    .cancellations()
                    .iter()
                    .any(|it| (it.number, it.account) == (*number, *account))
                {
                    true => Ok(()),
                    false => refuse(Reason::UnknownCancellation, "cancellation_id"),
                }
            }
            CertificateSubject::Surrender { account, number } => {
                let mut all = self.surrenders().iter();
                match all
                    .find(|it| (it.number, it.account) == (*number, *account))
                    .map(|it| (it.state, it.quantity.0))
                {
                    None => refuse(Reason::UnknownSurrender, "surrender_id"),
                    Some((_, 0)) => refuse(Reason::NotSurrendered, "surrender_id"),
                    Some((SurrenderState::Approved, _)) => Ok(()),
                    Some(_) if self.plants(Planted::ApplicationCertified) => Ok(()),
                    Some(_) => refuse(Reason::NotSurrendered, "surrender_id"),
                }
            }
            CertificateSubject::Statement { account, .. }
            | CertificateSubject::Encumbrances { account } => exists(*account),
            CertificateSubject::Intensity { account, period } => {
                self.check_intensity_certificate(actor, *account, *period)
            }
            CertificateSubject::Measure { account, measure, year } => {
                self.check_measure_certificate(actor, *account, *measure, *year)
            }
        }
    }
}
