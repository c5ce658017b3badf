//! The state of the topic `controls`, and the records that store it.

use std::collections::BTreeMap;

use super::maker_checker::Counters;
use super::outcomes::Outcomes;
use super::proposals::Proposals;
use super::time_jump::TimeJump;
use super::{PersonOf, ReversedTrade};
use crate::base::types::{BankId, Date, LedgerTime, ProposalId};
use crate::claims::{ClaimCheck, Claimant};
use crate::store::{single_value, tables};

tables! {
    pub(super) ControlsTables in controls;

    /// Commands that are waiting for a checker.
    Proposal(id: ProposalId) in proposals: Proposals, by hand;
    /// The last proposal id that was assigned.
    Counters() in counters: Counters, unless default;
    /// For an event that was reversed, the number of the event that reversed it.
    Reversal(event: u64) in reversals: BTreeMap<u64, u64>;
    /// The number of the event that made an issuance. The key is the hash of the issuance's
    /// account, instrument and document.
    Issuance(key: [u8; 32]) in issuances: BTreeMap<[u8; 32], u64>;
    /// The person who holds a TLS identity. The key is the hash of the identity.
    Person(key: [u8; 32]) in persons: BTreeMap<[u8; 32], PersonOf>;
    ReversedTrade(date: Date, number: u64) in reversed_trades: BTreeMap<(Date, u64), ReversedTrade>;
    /// The latest form of a trade that was rebooked or added after its day was finalized.
    CorrectedTrade(date: Date, number: u64)
        in corrected_trades: BTreeMap<(Date, u64), super::CorrectedTrade>;
    /// For an issuance event, the number of the previous event that issued the same instrument to
    /// the same account under the same document.
    EarlierIssuance(event: u64) in earlier_issuances: BTreeMap<u64, u64>;
    /// The time to which ledger time was set back, keyed by the event that set it back.
    TimeSetback(event: u64) in time_setbacks: BTreeMap<u64, LedgerTime>;
    /// The latest jump of ledger time.
    TimeJump() in time_jump: TimeJump, unless default;
    /// For a bank that requires a second person, the event that set the requirement.
    BankSecondPerson(bank: BankId) in bank_second_persons: BTreeMap<BankId, u64>;
    /// The outcome of a recently closed proposal.
    Outcome(id: ProposalId) in outcomes: Outcomes;
    /// The TLS certificate with which an open proposal was made.
    MakerCertificate(id: ProposalId) in maker_certificates: BTreeMap<ProposalId, Vec<u8>>;
}

impl Claimant for ControlsTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

single_value!(record::Counters: Counters);
single_value!(record::TimeJump: TimeJump);
