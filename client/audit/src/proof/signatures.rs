//! Audits participants' signatures.
//!
//! A signature must use a key that was valid for its holder at that point in the log, and must
//! cover exactly the operation performed. Once signatures are mandatory for a role, each of its
//! operations that can be signed must have a signature. A declaration of emissions must always have
//! a signature.

use std::collections::BTreeMap;

use prost::Message;
use registry_core::amount::parse_fen;
use registry_proof::PublicKey;
use registry_proof::request::{Operation, RequestSignature};
use registry_proto::registry as proto;

use crate::cluster::{Cluster, NO_MODES};
use crate::controls::proposals::Proposals;
use crate::emissions::is_declared_by;
use crate::finding::{CheckResult, Violation, same, same_hash};
use crate::journal::code::{Date, SigningRole, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::Amendment;
use crate::pledge::Pledges;
use crate::state::stored_books::kept;
use registry_proto::registry::amend_pledge_request::Step;

#[derive(Clone, Debug, Default)]
pub(crate) struct Signatures {
    /// The holder of each key, or `None` once the key is revoked.
    keys: BTreeMap<[u8; 32], Option<String>>,
    demands: BTreeMap<SigningRole, Date>,
    /// A pending change to a role's signature requirement. It takes effect only after the event
    /// that approves it has been checked.
    demanded: Option<(SigningRole, Option<Date>)>,
    signed: Option<Signed>,
    /// Whether the coming approval needs no signature, because it gave the checker a first key or
    /// revoked one of the checker's keys.
    is_excused: bool,
}

kept!(Signatures: keys, demands; without demanded, signed, is_excused);

/// A signed request whose event is still to come.
#[derive(Clone, Debug)]
struct Signed {
    log_index: u64,
    actor: String,
    operation: Operation,
    request: Vec<u8>,
}

/// Returns the operation that produces this event, if it is an operation that can be signed.
fn operation_of(event: &Event) -> Option<Operation> {
    Some(match event.what {
        EventKind::TradesAccepted { .. } => Operation::SubmitTrades,
        EventKind::DayClosed { .. } => Operation::SubmitManifest,
        EventKind::Approved { .. } => Operation::Approve,
        EventKind::PledgeAccepted { .. } => Operation::AcceptPledge,
        EventKind::PledgeReleased { .. } if event.actor.starts_with("bank/") => {
            Operation::ReleasePledge
        }
        EventKind::Substituted { .. } => Operation::AcceptSubstitution,
        // Officers sign the approval of an amendment or an early default.
        EventKind::PledgeDefaulted { .. } | EventKind::PledgeAmended { .. }
            if event.actor.starts_with("registry/") =>
        {
            return None;
        }
        EventKind::AmendmentProposed { .. } | EventKind::PledgeAmended { .. } => {
            Operation::AmendPledge
        }
        EventKind::PledgeDrafted { .. } => Operation::DraftPledge,
        EventKind::PledgeDefaulted { .. } => Operation::DeclareDefault,
        EventKind::ClaimCorrected { .. } => Operation::CorrectClaim,
        EventKind::EmissionsDeclared { .. } => Operation::DeclareEmissions,
        _ => return None,
    })
}

impl Signatures {
    /// Checks the signature of an event, before the event is booked.
    pub(crate) fn take(
        &mut self,
        event: &Event,
        cluster: &Cluster,
        books: (&Pledges, &Proposals),
    ) -> CheckResult {
        if let Some(signed) = &self.signed {
            let goes_on = (signed.log_index, &signed.actor) == (event.log_index, &event.actor)
                && !matches!(event.what, EventKind::RequestSigned { .. });
            same("whether a signed request is followed by its operation", true, goes_on)?;
        }
        match &event.what {
            EventKind::SigningKeyRegistered { holder, key, .. } => {
                self.is_excused = *holder == event.actor && !self.has_key(holder);
                let is_new = self.keys.insert(*key, Some(holder.clone())).is_none();
                same("whether the signing key was never registered before", true, is_new)
            }
            EventKind::SigningKeyRevoked { holder, key, .. } => {
                self.check_holder(key, holder)?;
                self.keys.insert(*key, None);
                self.is_excused = *holder == event.actor;
                Ok(())
            }
            EventKind::SignaturesDemanded { role, from, .. } => {
                self.demanded = Some((*role, *from));
                Ok(())
            }
            EventKind::RequestSigned { .. } => self.take_signature(event, cluster.id(), books.0),
            _ => operation_of(event)
                .map_or(Ok(()), |it| self.check_signed_operation(event, it, books.1, cluster)),
        }
    }

    /// Returns the holder of a key that is registered and not revoked.
    pub(crate) fn holder_of(&self, key: &[u8; 32]) -> Option<&str> {
        self.keys.get(key)?.as_deref()
    }

    fn has_key(&self, actor: &str) -> bool {
        self.keys.values().any(|holder| holder.as_deref() == Some(actor))
    }

    fn check_holder(&self, key: &[u8; 32], actor: &str) -> CheckResult {
        same("holder of the key", self.holder_of(key).unwrap_or("nobody"), actor)
    }

    fn take_signature(
        &mut self,
        event: &Event,
        cluster_id: &str,
        pledges: &Pledges,
    ) -> CheckResult {
        let EventKind::RequestSigned { operation, request, request_sha256, key, signature } =
            &event.what
        else {
            return Ok(());
        };
        self.check_holder(key, &event.actor)?;
        let unknown = || Violation::new("operation", "an operation that can be signed", operation);
        let operation = Operation::of_number(*operation).ok_or_else(unknown)?;
        // A chunk of trades is stored only in the Raft log, so its hash cannot be checked here. The
        // signature of the day's manifest covers the same trades.
        if operation != Operation::SubmitTrades {
            same_hash("hash of the request", &operation.digest(request), request_sha256)?;
        }
        let signature = RequestSignature { key: PublicKey(*key), signature: *signature };
        same("whether the signature is valid", true, signature.fits(cluster_id, request_sha256))?;
        let is_seen = names_current_version(operation, request, pledges);
        same("whether the operation matches the signed request", true, is_seen)?;
        let (log_index, actor, request) = (event.log_index, event.actor.clone(), request.clone());
        // The three kinds of release have the same event, and their requests share field numbers.
        let operation = match operation {
            Operation::ReleaseWholePledge | Operation::ReleasePartOfPledge => {
                Operation::ReleasePledge
            }
            other => other,
        };
        self.signed = Some(Signed { log_index, actor, operation, request });
        Ok(())
    }

    fn check_signed_operation(
        &mut self,
        event: &Event,
        operation: Operation,
        proposals: &Proposals,
        cluster: &Cluster,
    ) -> CheckResult {
        // The checker of a bank's order signs the approval, whose event follows the operation.
        let is_ordered = self.signed.as_ref().is_some_and(|it| it.operation == Operation::Approve);
        let can_be_ordered =
            event.actor.starts_with("bank/") || operation == Operation::AmendPledge;
        if is_ordered && operation != Operation::Approve && can_be_ordered {
            return Ok(());
        }
        let demanded = self.demanded.take();
        let is_excused = std::mem::take(&mut self.is_excused);
        if let Some(signed) = self.signed.take() {
            let is_done =
                signed.operation == operation && request_matches(&signed.request, event, proposals);
            same("whether the operation matches the signed request", true, is_done)?;
        } else if demanded != Some((SigningRole::Registry, None)) {
            let role = event.actor.split('/').next().unwrap_or_default();
            let from = self.demands.iter().find(|(of, _)| of.to_string() == role);
            let is_bound = cluster.rules_version() >= NO_MODES
                && ["registry", "exchange", "bank", "firm"].contains(&role)
                && !is_excused
                && self.has_key(&event.actor);
            let must = operation == Operation::DeclareEmissions
                || is_bound
                || from.is_some_and(|(_, from)| from.days() <= beijing_days(event.ledger_time_ms));
            same("whether a required signature is missing", false, must)?;
        }
        match demanded {
            Some((role, Some(from))) => drop(self.demands.insert(role, from)),
            Some((role, None)) => drop(self.demands.remove(&role)),
            None => {}
        }
        Ok(())
    }
}

fn is_amendment(signed: &proto::Amendment, of: &Amendment) -> bool {
    let amounts = [
        (&signed.principal_yuan, of.principal_fen),
        (&signed.max_secured_yuan, of.ceiling_fen),
        (&signed.warning_price_yuan, of.warning_price_fen),
        (&signed.disposal_price_yuan, of.disposal_price_fen),
        (&signed.sale_lowest_price_yuan, of.sale.map(|it| it.1)),
        (&signed.claim_yuan, of.early_default.map(|it| it.0)),
    ];
    amounts.iter().all(|(yuan, fen)| parse_fen(yuan).ok() == *fen)
        && signed.maturity_date == of.maturity.map(|it| it.to_string()).unwrap_or_default()
        && u64::from(signed.assignee_bank) == of.assignee.unwrap_or_default()
        && signed.sale_tco2e == of.sale.map_or(0, |it| it.0)
}

fn says<M: Message + Default>(request: &[u8], holds: impl FnOnce(M) -> bool) -> bool {
    M::decode(request).is_ok_and(holds)
}

/// Returns whether a request names the current version of its pledge. Checked at the
/// `RequestSigned` event, because the request's own events change the version.
fn names_current_version(operation: Operation, request: &[u8], pledges: &Pledges) -> bool {
    let now = |number| pledges.get(number).ok().map(|pledge| pledge.version);
    match operation {
        Operation::AcceptPledge | Operation::AcceptSubstitution => {
            says(request, |it: proto::PledgeRequest| now(it.pledge_id) == Some(it.version))
        }
        Operation::ReleasePledge => {
            says(request, |it: proto::ReleasePledgeRequest| now(it.pledge_id) == Some(it.version))
        }
        Operation::ReleaseWholePledge | Operation::ReleasePartOfPledge => {
            says(request, |it: proto::ReleasePledgeRequest| {
                now(it.pledge_id) == Some(it.version)
                    && (it.quantity_tco2e == 0) == (operation == Operation::ReleaseWholePledge)
            })
        }
        Operation::AmendPledge => {
            says(request, |it: proto::AmendPledgeRequest| now(it.pledge_id) >= Some(it.version))
        }
        // An older version is accepted, so that the pledgor cannot delay a default by changing the
        // pledge.
        Operation::DeclareDefault | Operation::CorrectClaim => {
            says(request, |it: proto::DeclareDefaultRequest| now(it.pledge_id) >= Some(it.version))
        }
        _ => true,
    }
}

/// Returns whether the signed request matches everything that the event does. The request is known
/// to be for the event's operation.
fn request_matches(request: &[u8], event: &Event, proposals: &Proposals) -> bool {
    match &event.what {
        EventKind::DayClosed { date, trades_sha256, .. } => {
            says(request, |it: proto::SubmitManifestRequest| {
                it.date == date.to_string() && it.trades_sha256[..] == trades_sha256[..]
            })
        }
        EventKind::Approved { proposal, .. } => says(request, |it: proto::ApproveRequest| {
            let proposed = proposals.content_sha256(*proposal);
            it.proposal_id == *proposal && proposed.is_none_or(|hash| it.content_sha256[..] == hash)
        }),
        EventKind::PledgeAccepted { parties } | EventKind::Substituted { parties, .. } => {
            says(request, |it: proto::PledgeRequest| it.pledge_id == parties.pledge)
        }
        EventKind::PledgeReleased { parties, tonnes, left, .. } => {
            says(request, |it: proto::ReleasePledgeRequest| {
                it.pledge_id == parties.pledge
                    && (it.quantity_tco2e == *tonnes || (it.quantity_tco2e, *left) == (0, 0))
            })
        }
        EventKind::PledgeDefaulted { parties, claim_fen, evidence_sha256 }
        | EventKind::ClaimCorrected { parties, claim_fen, evidence_sha256 } => {
            says(request, |it: proto::DeclareDefaultRequest| {
                it.pledge_id == parties.pledge
                    && parse_fen(&it.claim_yuan).is_ok_and(|claim| claim == *claim_fen)
                    && it.evidence_sha256[..] == evidence_sha256[..]
            })
        }
        EventKind::AmendmentProposed { parties, amendment, .. }
        | EventKind::PledgeAmended { parties, amendment, .. } => {
            says(request, |it: proto::AmendPledgeRequest| {
                it.pledge_id == parties.pledge
                    && match &it.step {
                        Some(Step::Amendment(signed)) => is_amendment(signed, amendment),
                        Some(Step::Repayment(signed)) => signed.document == amendment.document,
                        other => other.is_some(),
                    }
            })
        }
        EventKind::PledgeDrafted { account, draft, .. } => {
            says(request, |it: proto::ProposePledgeRequest| {
                let principal = it.terms.and_then(|terms| parse_fen(&terms.principal_yuan).ok());
                (it.pledgor_account, it.quantity_tco2e, principal)
                    == (*account, draft.tonnes, Some(draft.terms.principal_fen))
            })
        }
        EventKind::EmissionsDeclared { account, year, declarations } => {
            says(request, |it: proto::DeclareEmissionsRequest| {
                (it.account_id, it.year.into()) == (*account, *year)
                    && is_declared_by(&it, declarations)
            })
        }
        _ => request.is_empty(),
    }
}
