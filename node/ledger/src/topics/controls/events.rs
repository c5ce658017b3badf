//! The events of the topic `controls`, and the subjects under which they are indexed.

use crate::base::types::{BankId, Date, LedgerTime, ProposalId, Trade, TradeNumber};
use crate::journal::{Subject, topic_events};

topic_events! {
    ControlsEvent;

    /// A command was proposed and is waiting for a checker.
    Proposed = 30 {
        proposal: ProposalId,
        /// SHA-256 of the proposal's content.
        content_sha256: [u8; 32],
        /// The deadline for approval.
        expires_at: LedgerTime,
    }
    /// A proposal was approved. The preceding events record the effects of its command.
    Approved = 31 {
        proposal: ProposalId,
        /// The actor that submitted the proposal.
        maker: String,
    }
    /// A checker declined a proposal.
    Declined = 32 {
        proposal: ProposalId,
        reason: String,
    }
    /// The maker withdrew a proposal.
    ProposalWithdrawn = 33 {
        proposal: ProposalId,
    }
    /// A proposal expired without approval.
    ProposalExpired = 34 {
        proposal: ProposalId,
    }
    /// An earlier booking was reversed. The postings are the opposite of the
    /// original postings.
    Reversed = 170 {
        event: u64,
        document: String,
    }
    /// A person was registered with the complete list of their identities.
    PersonRegistered = 179 {
        person: String,
        identities: Vec<String>,
        document: String,
    }
    /// A settled trade was reversed, and its allowances and money were returned.
    TradeReversed = 187 {
        date: Date,
        trade: TradeNumber,
        document: String,
    }
    /// A trade of a finalized day was rebooked, added, or reversed after an earlier correction. The
    /// postings are the difference between the two trades.
    TradeCorrected = 251 {
        date: Date,
        trade: TradeNumber,
        before: Option<Trade>,
        after: Option<Trade>,
        document: String,
    }
    /// Ledger time was set back to the time of this event.
    TimeSetBack = 227 {
        /// Ledger time before this event.
        from: LedgerTime,
        document: String,
    }
    /// A bank switched its requirement of a second person on or off.
    BankSecondPersonSet = 243 {
        bank: BankId,
        required: bool,
        document: String,
    }
}

impl ControlsEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::TradeReversed { date, .. } => vec![Subject::Day(date)],
            Self::TradeCorrected { date, before, after, .. } => {
                let parties = before.into_iter().chain(after).flat_map(|it| [it.buyer, it.seller]);
                parties.map(Subject::Account).chain([Subject::Day(date)]).collect()
            }
            Self::BankSecondPersonSet { bank, .. } => vec![Subject::Bank(bank)],
            Self::Proposed { .. }
            | Self::Approved { .. }
            | Self::Declined { .. }
            | Self::ProposalWithdrawn { .. }
            | Self::ProposalExpired { .. }
            | Self::Reversed { .. }
            | Self::PersonRegistered { .. }
            | Self::TimeSetBack { .. } => Vec::new(),
        }
    }
}
