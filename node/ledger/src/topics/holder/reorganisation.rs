//! Mergers, divisions and successions of firms.
//!
//! The firm's province decides on a merger or a division. Either the sending or the receiving
//! account is named as liable for the firm's outstanding obligations. All three kinds of transfer
//! are entered in a public register.

use super::{HolderEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, LedgerTime};
use crate::claims::Claim;
use crate::command::Command;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::{
    ComplianceCommand, ComplianceStep, FileCommand, ProvinceCode, TransferCause,
};
use crate::topics::holder::institution;

const HEIR: &str = "liable_account_id";

/// The legal details of a merger, division or succession: the province that decided on it, and the
/// account that takes on the obligations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Succession {
    /// The province that decided on the transfer, if a province had to.
    pub province: Option<ProvinceCode>,
    /// The account that is liable for the sender's outstanding obligations. It is either the sender
    /// or the receiver.
    pub liable: Option<AccountId>,
}

/// A merger, division or succession in the public register. The transferred quantities are not
/// published.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reorganisation {
    /// The entry's number, starting at 1.
    pub number: u64,
    pub cause: TransferCause,
    pub from: AccountId,
    pub to: AccountId,
    pub succession: Succession,
    pub document: String,
    pub registered_at: LedgerTime,
}

stored_struct!(Succession: province, liable);
stored_struct!(Reorganisation: number, cause, from, to, succession, document, registered_at);

impl Ledger {
    pub(crate) fn check_succession(
        &self,
        cause: TransferCause,
        [from, to]: [AccountId; 2],
        succession: Succession,
    ) -> Result<(), Rejection> {
        if self.replays(OldRule::UnreviewedReorganisations) {
            return Ok(());
        }
        match (self.deciding_province(cause, from, to), succession.province) {
            (needed, named) if needed == named => {}
            (Some(needed), _) => {
                let message = messages::province_decides(needed, from.0);
                return Err(Rejection::new(Reason::WrongDeciders, "province", message));
            }
            (None, _) => {
                let message = messages::province_not_needed();
                return Err(Rejection::new(Reason::OtherProvince, "province", message));
            }
        }
        let is_court = cause == TransferCause::Court;
        let inherited = self.first_claim(from, needs_heir).filter(|_| !is_court);
        match (succession.liable, inherited.and_then(|_| self.first_unmet_year(from))) {
            (Some(liable), _) if is_court || ![from, to].contains(&liable) => {
                let message = messages::court_transfer_keeps_obligations();
                Err(Rejection::new(Reason::OutOfRange, HEIR, message))
            }
            (None, Some(year)) => {
                let message = messages::successor_missing(from.0, year);
                Err(Rejection::new(Reason::FieldMissing, HEIR, message))
            }
            _ => Ok(()),
        }
    }

    /// Checks that a province itself proposed a command that claims its decision, such as a merger
    /// or a provincial auction. Registry officers may not propose such a command on its behalf.
    pub(super) fn check_province_proposed(
        &self,
        maker: &str,
        command: &Command,
    ) -> Result<(), Rejection> {
        let named = if let Command::AnnounceAuction { province, .. } = command {
            *province
        } else if let Command::Compliance(ComplianceCommand::Transfer { succession, .. }) = command
        {
            succession.province
        } else if let Command::File(FileCommand::Approve { header, .. }) = command {
            (header.step == ComplianceStep::SurrenderDecisions).then_some(header.province)
        } else {
            None
        };
        let Some(province) = named.filter(|code| institution(maker) != format!("province/{code}"))
        else {
            return Ok(());
        };
        let message = messages::other_province_decides(province, maker);
        Err(Rejection::new(Reason::WrongDeciders, "proposal_id", message))
    }

    /// Enters a validated merger, division or succession in the public register. Call this directly
    /// after recording the transfer's event.
    pub(crate) fn publish_reorganisation(
        &mut self,
        cause: TransferCause,
        [from, to]: [AccountId; 2],
        succession: Succession,
        document: &str,
    ) {
        if self.replays(OldRule::UnreviewedReorganisations) || cause == TransferCause::Court {
            return;
        }
        let last = self.holder.reorganisations.last_key_value().map_or(0, |(number, _)| *number);
        let (number, document) = (last.saturating_add(1), document.to_owned());
        let registered_at = self.now();
        let entry = Reorganisation { number, cause, from, to, succession, document, registered_at };
        self.put(record::Reorganisation(number), entry);
        let Succession { province, liable } = succession;
        let what = HolderEvent::Reorganised { reorganisation: number, from, to, province, liable };
        self.record(what, Vec::new());
    }

    /// Iterates over the public register of mergers, divisions and successions, in order, starting
    /// after number `after`.
    pub fn reorganisations_after(&self, after: u64) -> impl Iterator<Item = &Reorganisation> {
        use std::ops::Bound::{Excluded, Unbounded};
        self.holder.reorganisations.range((Excluded(after), Unbounded)).map(|(_, entry)| entry)
    }

    fn deciding_province(
        &self,
        cause: TransferCause,
        from: AccountId,
        to: AccountId,
    ) -> Option<ProvinceCode> {
        let is_firm = self.account_at(from)?.kind == AccountKind::Emitter;
        let is_reviewed = match cause {
            TransferCause::Merger | TransferCause::Division => true,
            TransferCause::Succession => {
                !self.replays(OldRule::UnreviewedSuccessions)
                    && self.province_of(from) != self.province_of(to)
            }
            TransferCause::Court => false,
        };
        self.province_of(from).filter(|_| is_firm && is_reviewed)
    }
}

/// Returns whether a merger, division or succession must name the account that is liable for a claim
/// on the sender. Every other claim stays with the sender's account.
fn needs_heir(claim: Claim) -> bool {
    match claim {
        Claim::UnmetObligation => true,
        Claim::ReserveDebt
        | Claim::PendingRecall
        | Claim::Freeze
        | Claim::Restriction
        | Claim::PendingSurrender
        | Claim::Repo
        | Claim::Offsets
        | Claim::Lock
        | Claim::Undertaking
        | Claim::Deduction
        | Claim::InsuredPledge
        | Claim::ProvincesOwnAccount => false,
    }
}
