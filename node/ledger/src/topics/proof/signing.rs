//! Signatures of participants on the requests that legally bind them.
//!
//! TLS authenticates a caller but leaves no evidence. Without a signature, the log holds only the
//! caller's name as one node reported it.

use super::{ProofCommand, ProofEvent, messages, record};
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Date;
use crate::base::validation::text;
use crate::command::Command;
use crate::entry::Entry;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::emissions::EmissionsCommand;
use crate::topics::pledge::PledgeCommand;

const SIGNATURE: &str = "signature";
const KEY: &str = "public_key";

/// A role that can be required to sign its requests. Operators can never be required to sign,
/// because they must be able to act in emergencies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SigningRole {
    Registry = 1,
    Exchange = 2,
    Bank = 3,
    Firm = 4,
}

stored_numbers!(SigningRole, "role that signs": Registry = 1, Exchange = 2, Bank = 3, Firm = 4);

impl SigningRole {
    pub const ALL: [Self; 4] = [Self::Registry, Self::Exchange, Self::Bank, Self::Firm];

    /// Returns the role's name, which is the prefix of its actors' names.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Registry => "registry",
            Self::Exchange => "exchange",
            Self::Bank => "bank",
            Self::Firm => "firm",
        }
    }

    fn of_actor(actor: &str) -> Option<Self> {
        let (role, _) = actor.split_once('/')?;
        Self::ALL.into_iter().find(|known| known.name() == role)
    }
}

/// A registered signing key. It is stored permanently, so that it can never be registered for
/// another holder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SigningKey {
    /// The actor that holds the key, such as `bank/102`.
    pub holder: String,
    /// The event from which the key is valid.
    pub registered_event: u64,
    /// The event that revoked the key, if any.
    pub revoked_event: Option<u64>,
}

stored_struct!(SigningKey: holder, registered_event, revoked_event);

/// The signature of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signed {
    /// The number that identifies the requested operation in the wire format.
    pub operation: u32,
    /// The bytes of the signed request. Empty for a chunk of trades, whose bytes are only in the
    /// Raft log.
    pub request: Vec<u8>,
    pub key: [u8; 32],
    pub signature: [u8; 64],
    /// The id of the cluster for which this signature is valid, or `None` if the signature is
    /// invalid. Every node verifies the signature itself.
    pub made_for: Option<String>,
}

/// Returns whether a caller that is required to sign must sign this command.
fn needs_signature(command: &Command) -> bool {
    if let Command::Approve(approval) = command {
        // Officers need not sign the approval that lifts their own duty to sign. Otherwise officers
        // who have lost their keys would be locked out permanently.
        return !matches!(
            approval.content.as_ref().map(|(_, command)| &**command),
            Some(Command::Proof(ProofCommand::Demand {
                role: SigningRole::Registry,
                from: None,
                ..
            }))
        );
    }
    matches!(
        command,
        Command::SubmitTrades(_)
            | Command::SubmitManifest { .. }
            | Command::Pledge(
                PledgeCommand::Accept { .. }
                    | PledgeCommand::Release { .. }
                    | PledgeCommand::AcceptSubstitution { .. }
                    | PledgeCommand::Default { .. }
                    | PledgeCommand::Amend { .. }
                    | PledgeCommand::Draft(_)
                    | PledgeCommand::CorrectClaim { .. }
            )
    )
}

impl Ledger {
    /// Returns the day from which a role must sign, if any.
    #[must_use]
    pub fn signatures_demanded(&self, role: SigningRole) -> Option<Date> {
        self.proof.demands.get(&(role as u32)).copied()
    }

    pub(crate) fn register_key(
        &mut self,
        holder: &str,
        key: [u8; 32],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(holder, "holder")?;
        text::check_line(document, "document")?;
        if let Some(known) = self.proof.signing_keys.get(&key) {
            let message = messages::key_used(&known.holder);
            return Err(Rejection::new(Reason::KeyUsed, KEY, message));
        }

        let (holder, document) = (holder.to_owned(), document.to_owned());
        let registered_event = self.next_event();
        let row = SigningKey { holder: holder.clone(), registered_event, revoked_event: None };
        self.put(record::SigningKey(key), row);
        Ok(self.recorded(EventKind::Proof(ProofEvent::SigningKeyRegistered {
            holder,
            key,
            document,
        })))
    }

    pub(super) fn revoke_key(
        &mut self,
        key: [u8; 32],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;
        let Some(known) = self.proof.signing_keys.get(&key).filter(|it| it.revoked_event.is_none())
        else {
            let message = messages::unknown_key();
            return Err(Rejection::new(Reason::UnknownKey, KEY, message));
        };

        let (holder, document, event) =
            (known.holder.clone(), document.to_owned(), self.next_event());
        self.change(record::SigningKey(key), |row| row.revoked_event = Some(event));
        Ok(self.recorded(EventKind::Proof(ProofEvent::SigningKeyRevoked { holder, key, document })))
    }

    pub(super) fn demand_signatures(
        &mut self,
        role: SigningRole,
        from: Option<Date>,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;

        match from {
            Some(from) => self.put(record::Demand(role as u32), from),
            None => self.remove(record::Demand(role as u32)),
        }
        let document = document.to_owned();
        Ok(self.recorded(EventKind::Proof(ProofEvent::SignaturesDemanded { role, from, document })))
    }

    /// Rejects a request whose required signature is missing, or whose signature is invalid.
    ///
    /// This rejection is not stored under the request id. Otherwise a thief with a stolen TLS
    /// certificate could use up request ids that the rightful holder will need.
    pub(crate) fn check_signature(&self, entry: &Entry) -> Result<(), Rejection> {
        let actor = &entry.actor;
        let Some(signed) = entry.request.as_ref().and_then(|request| request.signed.as_ref())
        else {
            if matches!(entry.command, Command::Emissions(EmissionsCommand::Declare { .. })) {
                let message = messages::declaration_unsigned();
                return Err(Rejection::new(Reason::SignatureNeeded, SIGNATURE, message));
            }
            return self.check_may_be_unsigned(actor, &entry.command);
        };
        let is_own = |key: &SigningKey| key.holder == *actor && key.revoked_event.is_none();
        if !self.proof.signing_keys.get(&signed.key).is_some_and(is_own) {
            let message = messages::key_not_in_force(actor);
            return Err(Rejection::new(Reason::UnknownKey, SIGNATURE, message));
        }
        if signed.made_for.as_ref() != self.genesis().map(|genesis| &genesis.cluster_id) {
            let message = messages::signature_wrong();
            return Err(Rejection::new(Reason::SignatureWrong, SIGNATURE, message));
        }
        Ok(())
    }

    /// Rejects an unsigned command if its sender's role must sign, or if its sender has a key.
    fn check_may_be_unsigned(&self, actor: &str, command: &Command) -> Result<(), Rejection> {
        let Some(role) = SigningRole::of_actor(actor).filter(|_| needs_signature(command)) else {
            return Ok(());
        };
        let message = match self.signatures_demanded(role) {
            Some(from) if from <= self.today() => messages::signature_required(actor, from),
            _ if self.is_bound_by_key(actor, command) => messages::key_must_be_used(actor),
            _ => return Ok(()),
        };
        Err(Rejection::new(Reason::SignatureNeeded, SIGNATURE, message))
    }

    /// Returns whether an actor has a key in force, and must therefore sign the command.
    ///
    /// The holder of a lost key may approve its revocation unsigned. Otherwise two officers who have
    /// both lost their keys could never replace them.
    fn is_bound_by_key(&self, actor: &str, command: &Command) -> bool {
        let revoked = if let Command::Approve(approval) = command
            && let Some((_, approved)) = &approval.content
            && let Command::Proof(ProofCommand::RevokeKey { key, .. }) = &**approved
        {
            self.registered_key(key)
        } else {
            None
        };
        !self.replays(OldRule::KeysAreOptional)
            && revoked.is_none_or(|key| key.holder != actor)
            && self
                .signing_keys_after(Some(actor), None)
                .any(|(_, key)| key.revoked_event.is_none())
    }

    /// Executes a log entry's command. If the request is signed, its signature is recorded as an
    /// event before the command's own events. The signature is not recorded if the command produces
    /// no events.
    pub(crate) fn execute_signed_command(&mut self, entry: &Entry) -> Result<Receipt, Rejection> {
        let signed = entry.request.as_ref().and_then(|of| Some((of.signed.as_deref()?, of)));
        let Some((signed, request)) = signed else {
            return self.execute_command(entry, &entry.command);
        };
        self.attribute_events(entry);
        let what = ProofEvent::RequestSigned {
            operation: signed.operation,
            request: signed.request.clone(),
            request_sha256: request.fingerprint,
            key: signed.key,
            signature: Box::new(signed.signature),
        };
        self.record(what, Vec::new());
        let behind = self.next_event();
        let outcome = self.execute_command(entry, &entry.command);
        if self.next_event() == behind {
            self.unrecord();
        }
        outcome
    }

    pub(crate) fn registered_key(&self, key: &[u8; 32]) -> Option<&SigningKey> {
        self.proof.signing_keys.get(key)
    }
}
