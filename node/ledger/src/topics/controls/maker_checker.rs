//! Maker-checker: a command that one officer proposes takes effect when another officer approves
//! exactly the same content.
//!
//! The content is a command in its wire encoding. The ledger stores and compares the bytes. The
//! decoded command arrives with the approval.

use std::sync::Arc;

use super::bank_orders::check_bank_deciders;
use super::{ControlsEvent, messages, record};
use crate::base::calendar::DAY_MS;
use crate::base::collections::digest::Digest;
use crate::base::collections::sha256::Sha256;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{LedgerTime, ProposalId};
use crate::base::validation::{span, text};
use crate::command::Command;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::store::Table as _;
use crate::topics::cluster::Series;
use crate::topics::controls::proposals::Share;
use crate::topics::holder::is_of_another_firm;

/// Maximum size of a proposal's content, in bytes.
pub const PROPOSAL_BYTES_LIMIT: usize = 1 << 20;
/// Maximum total size of all open proposals, in bytes.
pub const OPEN_PROPOSALS_BYTES_LIMIT: usize = 256 << 20;
/// Maximum total size of one maker's open proposals, in bytes.
pub const MAKERS_PROPOSALS_BYTES_LIMIT: usize = 64 << 20;
/// Maximum number of one maker's open proposals.
pub const MAKERS_PROPOSALS_LIMIT: usize = 1_000;
/// Maximum lifetime of a proposal: 30 days.
pub const PROPOSAL_LIFE_LIMIT_MS: i64 = 30 * DAY_MS;
/// Maximum number of proposals, offers or freezes, each counted separately, that expire in one log
/// entry. It bounds the time that applying an entry takes.
const EXPIRED_PER_ENTRY: usize = 1_000;

/// A command that is waiting for a checker's approval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    pub id: ProposalId,
    /// The actor that submitted the proposal.
    pub maker: String,
    pub proposed_at: LedgerTime,
    /// The time from which the proposal cannot be approved.
    pub expires_at: LedgerTime,
    /// The command in its wire encoding.
    pub content: Vec<u8>,
    /// SHA-256 of the content.
    pub content_sha256: [u8; 32],
}

/// A checker's request to approve a proposal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Approval {
    /// The proposal to approve.
    pub proposal: ProposalId,
    /// SHA-256 of the content that the checker has seen.
    pub content_sha256: [u8; 32],
    /// A copy of the proposal's content, and the command that it decodes to. The node fills this
    /// in, and leaves it `None` if the proposal is not open.
    pub content: Option<(Vec<u8>, Box<Command>)>,
}

/// The counter from which proposal ids are assigned. It holds the last id used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counters {
    pub(crate) proposals: u64,
}

impl Ledger {
    pub(crate) fn last_proposal_number(&self) -> u64 {
        self.controls.counters.proposals
    }

    pub(crate) fn propose(
        &mut self,
        entry: &Entry,
        content: &[u8],
        time_to_live_ms: i64,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "content";
        let maker = &entry.actor;
        if content.is_empty() {
            return Err(Rejection::new(Reason::FieldMissing, FIELD, messages::content_empty()));
        }
        if content.len() > PROPOSAL_BYTES_LIMIT {
            let length = content.len();
            let message = messages::content_too_long(length, PROPOSAL_BYTES_LIMIT);
            return Err(Rejection::new(Reason::TooLong, FIELD, message));
        }
        span::check(time_to_live_ms, PROPOSAL_LIFE_LIMIT_MS, "time_to_live_ms")?;
        let bytes = self.controls.proposals.bytes().saturating_add(content.len());
        if bytes > OPEN_PROPOSALS_BYTES_LIMIT {
            let message = messages::proposals_too_large(bytes, OPEN_PROPOSALS_BYTES_LIMIT);
            return Err(Rejection::new(Reason::TooManyProposals, FIELD, message));
        }
        if !self.replays(OldRule::NoLimitPerMaker) {
            self.check_makers_share(maker, content.len(), FIELD)?;
        }
        let number = self.next_number(Series::Proposal);
        let id = ProposalId(number);
        let content_sha256 = Sha256::digest(content);
        let expires_at = LedgerTime(self.now().0.saturating_add(time_to_live_ms));

        self.change(record::Counters(), |counters| counters.proposals = number);
        let proposal = Proposal {
            id,
            maker: maker.to_owned(),
            proposed_at: self.now(),
            expires_at,
            content: content.to_vec(),
            content_sha256,
        };
        self.put(record::Proposal(id), proposal);
        if let Some(certificate) = entry.request.as_ref().and_then(|it| it.certificate.as_deref())
            && !self.replays(OldRule::PersonsAreUnlisted)
        {
            self.put(record::MakerCertificate(id), certificate.to_vec());
        }
        self.record(
            ControlsEvent::Proposed { proposal: id, content_sha256, expires_at },
            Vec::new(),
        );
        Ok(Receipt::Proposed { proposal: id, content_sha256, expires_at })
    }

    fn check_makers_share(&self, maker: &str, more: usize, field: &str) -> Result<(), Rejection> {
        let Share { proposals, bytes } = self.controls.proposals.of(maker);
        let bytes = bytes.saturating_add(more);
        if proposals < MAKERS_PROPOSALS_LIMIT && bytes <= MAKERS_PROPOSALS_BYTES_LIMIT {
            return Ok(());
        }
        let message = messages::makers_proposals_too_large(
            maker,
            proposals,
            bytes,
            MAKERS_PROPOSALS_LIMIT,
            MAKERS_PROPOSALS_BYTES_LIMIT,
        );
        Err(Rejection::new(Reason::TooManyProposals, field, message))
    }

    /// Executes the proposed command in the checker's name. If the command is rejected, the
    /// proposal stays open.
    pub(crate) fn approve(
        &mut self,
        entry: &Entry,
        approval: &Approval,
    ) -> Result<Receipt, Rejection> {
        let (proposal, command) = self.approvable(entry, approval)?;
        let (id, maker) = (proposal.id, proposal.maker.clone());
        let receipt = self.execute_command(entry, command)?;

        self.close_proposal(id, &entry.actor, ControlsEvent::Approved { proposal: id, maker });
        Ok(receipt)
    }

    /// Validates an approval, and returns the open proposal and the command to execute.
    fn approvable<'a>(
        &self,
        entry: &Entry,
        approval: &'a Approval,
    ) -> Result<(&Proposal, &'a Command), Rejection> {
        let proposal = self.open_proposal(approval.proposal)?;
        if proposal.maker == entry.actor {
            return Err(Rejection::new(
                Reason::SelfApproval,
                "proposal_id",
                messages::self_approval(&entry.actor),
            ));
        }
        if approval.content_sha256 != proposal.content_sha256 {
            return Err(Rejection::new(
                Reason::ContentMismatch,
                "content_sha256",
                messages::content_differs(
                    proposal.id.0,
                    Digest(proposal.content_sha256),
                    Digest(approval.content_sha256),
                ),
            ));
        }
        let same = approval.content.as_ref().filter(|(content, _)| *content == proposal.content);
        let Some((_, command)) = same else {
            let message = messages::content_missing();
            return Err(Rejection::new(Reason::ContentMismatch, "content_sha256", message));
        };
        if !command.needs_checker() {
            return Err(Rejection::new(
                Reason::Malformed,
                "content",
                messages::no_approval_needed(),
            ));
        }
        self.require_two_persons(&proposal.maker, &entry.actor, command)?;
        self.check_deciders(&proposal.maker, &entry.actor, command)?;
        check_bank_deciders([&proposal.maker, &entry.actor], command)?;
        Ok((proposal, command))
    }

    /// Declines a proposal. The maker cannot decline their own proposal, and must withdraw it
    /// instead.
    pub(crate) fn decline(
        &mut self,
        actor: &str,
        id: ProposalId,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let proposal = self.open_proposal(id)?;
        text::check_line(reason, "reason")?;
        if proposal.maker == actor {
            return Err(Rejection::new(
                Reason::SelfApproval,
                "proposal_id",
                messages::maker_cannot_decline(actor),
            ));
        }
        self.close_proposal(
            id,
            actor,
            ControlsEvent::Declined { proposal: id, reason: reason.to_owned() },
        );
        Ok(Receipt::Done)
    }

    pub(crate) fn withdraw_proposal(
        &mut self,
        actor: &str,
        id: ProposalId,
    ) -> Result<Receipt, Rejection> {
        let proposal = self.open_proposal(id)?;
        if proposal.maker != actor {
            // Do not name the maker to another firm. A firm could otherwise try proposal ids to
            // learn which firms are about to act.
            let is_hidden = !self.replays(OldRule::MakersAreRevealed)
                && is_of_another_firm(actor, &proposal.maker);
            let message = if is_hidden {
                messages::not_maker(actor)
            } else {
                messages::only_maker_withdraws(&proposal.maker)
            };
            return Err(Rejection::new(Reason::NotMaker, "proposal_id", message));
        }
        self.close_proposal(id, actor, ControlsEvent::ProposalWithdrawn { proposal: id });
        Ok(Receipt::Done)
    }

    fn open_proposal(&self, id: ProposalId) -> Result<&Proposal, Rejection> {
        let refuse = |reason, message| Err(Rejection::new(reason, "proposal_id", message));
        match self.controls.proposals.get(record::Proposal(id)) {
            Some(proposal) if self.now() < proposal.expires_at => Ok(proposal),
            Some(proposal) => refuse(
                Reason::ProposalExpired,
                messages::proposal_expired(id.0, proposal.expires_at.0),
            ),
            None => refuse(Reason::UnknownProposal, messages::unknown_proposal(id.0)),
        }
    }

    /// Closes all proposals of `maker` that can still be approved, in the name of `actor`.
    pub(crate) fn close_proposals_of(&mut self, maker: &str, actor: &str, reason: &str) {
        let open = self.proposals_for(maker, ProposalId(0));
        let now = self.now();
        for open in open.iter().filter(|open| open.maker == maker && now < open.expires_at) {
            let what = match actor == maker {
                true => ControlsEvent::ProposalWithdrawn { proposal: open.id },
                false => ControlsEvent::Declined { proposal: open.id, reason: reason.to_owned() },
            };
            self.close_proposal(open.id, actor, what);
        }
    }

    fn close_proposal(&mut self, id: ProposalId, actor: &str, what: ControlsEvent) {
        self.keep_outcome(id, actor, &what);
        if self.maker_certificate(id).is_some() {
            self.remove(record::MakerCertificate(id));
        }
        self.remove(record::Proposal(id));
        self.record(what, Vec::new());
    }

    /// Processes the deadlines that have passed. The leader proposes this command when a deadline
    /// is due.
    pub(crate) fn expire_due(&mut self) -> Result<Receipt, Rejection> {
        for id in self.controls.proposals.ended_by(self.now(), EXPIRED_PER_ENTRY) {
            self.close_proposal(id, "", ControlsEvent::ProposalExpired { proposal: id });
        }
        self.expire_offers(EXPIRED_PER_ENTRY);
        self.expire_vouchers();
        self.expire_freezes(EXPIRED_PER_ENTRY);
        self.process_due_repos();
        self.apply_next_file_part();
        self.process_due_undertakings();
        self.take_due_day_steps()?;
        Ok(Receipt::Done)
    }

    /// Returns the next time at which [`Command::ExpireDue`] has work to do.
    #[must_use]
    pub fn next_due(&self) -> Option<LedgerTime> {
        let (proposals, pledges) =
            (self.controls.proposals.next_end(), self.next_pledge_offer_due());
        let ends = [proposals, pledges, self.next_voucher_due(), self.next_repo_due()];
        let others = [self.next_freeze_due(), self.next_file_due(), self.next_undertaking_due()];
        ends.into_iter().chain(others).chain([self.next_day_step_due()]).flatten().min()
    }

    /// Iterates over the open proposals with ids above `after`, in order.
    pub fn proposals_after(&self, after: ProposalId) -> impl Iterator<Item = &Proposal> {
        self.controls.proposals.after(after)
    }

    /// Returns the open proposals with ids above `after`, in order, except for those that a firm
    /// other than `actor`'s firm made. No content is copied.
    #[must_use]
    pub fn proposals_for(&self, actor: &str, after: ProposalId) -> Vec<Arc<Proposal>> {
        self.controls.proposals.except_of_other_firms(actor, after)
    }

    /// Returns the TLS certificate with which an open proposal was made, in DER. A proposal from
    /// before version 16 of the rules has none.
    #[must_use]
    pub fn maker_certificate(&self, id: ProposalId) -> Option<&[u8]> {
        self.controls.maker_certificates.get(&id).map(Vec::as_slice)
    }

    /// Returns whether this id was ever assigned to a proposal.
    #[must_use]
    pub fn was_proposed(&self, id: ProposalId) -> bool {
        self.is_assigned(Series::Proposal, id.0)
    }

    /// Returns the proposal with this id, if it is open.
    #[must_use]
    pub fn proposal(&self, id: ProposalId) -> Option<&Proposal> {
        self.controls.proposals.get(record::Proposal(id))
    }
}
