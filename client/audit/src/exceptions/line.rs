//! One line of the exceptions report, and how its columns are filled from an event.

use super::kind::Kind;
use crate::finding::kind_name;
use crate::journal::code::{CashPot, Instrument};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;

/// An event's number and its ledger time.
pub(super) type Origin = (u64, i64);

/// One line of the report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    /// The reason why the line is listed.
    pub kind: Kind,
    /// The number of the event. A line that summarizes several events names one of them.
    pub event: u64,
    /// The ledger time of the event.
    pub ledger_time_ms: i64,
    /// The wire name of the event's kind. Empty if the line summarizes several events.
    pub operation: String,
    /// The actor, or the maker of the proposal. Empty if the line summarizes several events.
    pub maker: String,
    /// The approver, if the operation had a checker.
    pub checker: Option<String>,
    /// The account concerned. For a transfer, this is the debited account.
    pub account: Option<u64>,
    /// The settlement bank concerned.
    pub bank: Option<u64>,
    /// The money concerned.
    pub fen: Option<i64>,
    /// The instrument of `tonnes`. Emissions have no instrument.
    pub instrument: Option<Instrument>,
    /// The allowances or emissions concerned.
    pub tonnes: Option<i64>,
    /// The document, reason or bank reference that a user entered.
    pub document: String,
    /// An English sentence. It contains no free text from users, so it can be translated.
    pub description: String,
}

impl Exception {
    /// Creates a line about an event, with the account and the amounts of the event's postings.
    pub(super) fn new(kind: Kind, event: &Event, description: impl Into<String>) -> Self {
        let postings = &event.postings;
        let giver = postings.iter().find_map(Posting::giver);
        let mut line = Self {
            operation: kind_name(event.what.name()),
            maker: event.actor.clone(),
            account: named_account(&event.what)
                .or(giver)
                .or_else(|| postings.iter().find_map(Posting::account)),
            document: document(&event.what).to_owned(),
            ..Self::summary(kind, (event.number, event.ledger_time_ms), description)
        };
        postings.iter().for_each(|posting| line.add_posting(*posting));
        line
    }

    /// Creates a line that summarizes several events, and therefore has no actor.
    pub(super) fn summary(kind: Kind, origin: Origin, description: impl Into<String>) -> Self {
        Self {
            kind,
            event: origin.0,
            ledger_time_ms: origin.1,
            operation: String::new(),
            maker: String::new(),
            checker: None,
            account: None,
            bank: None,
            fen: None,
            instrument: None,
            tonnes: None,
            document: String::new(),
            description: description.into(),
        }
    }

    /// Adds a posting to the line's amounts. Postings sum to zero, so the positive postings are the
    /// amount that moved.
    fn add_posting(&mut self, posting: Posting) {
        match posting {
            // An interbank posting repeats a payment that the accounts' postings already show.
            Posting::CashPot { pot: CashPot::Interbank, .. } => {}
            Posting::Cash { bank, fen, .. } | Posting::CashPot { bank, fen, .. } => {
                self.bank.get_or_insert(bank);
                self.fen = Some(self.fen.unwrap_or(0).saturating_add(fen.max(0)));
            }
            Posting::Goods { instrument, tonnes, .. }
            | Posting::GoodsPot { instrument, tonnes, .. } => {
                // Count only the first instrument. A carry-over posts the same tonnes in two
                // instruments, which would double the quantity.
                if *self.instrument.get_or_insert(instrument) == instrument {
                    self.tonnes = Some(self.tonnes.unwrap_or(0).saturating_add(tonnes.max(0)));
                }
            }
        }
    }

    pub(super) fn account(self, account: u64) -> Self {
        Self { account: Some(account), ..self }
    }

    pub(super) fn bank(self, bank: u64) -> Self {
        Self { bank: Some(bank), ..self }
    }

    pub(super) fn fen(self, fen: i64) -> Self {
        Self { fen: Some(fen), ..self }
    }

    pub(super) fn tonnes(self, tonnes: i64) -> Self {
        Self { tonnes: Some(tonnes), ..self }
    }

    pub(super) fn goods(self, instrument: Instrument, tonnes: i64) -> Self {
        Self { instrument: Some(instrument), tonnes: Some(tonnes), ..self }
    }

    /// Fills in the line from a trade: its buyer, the buyer's bank, its value and its allowances.
    pub(super) fn trade(self, trade: &TradeLine) -> Self {
        self.account(trade.buyer)
            .bank(trade.buyer_bank.into())
            .fen(trade.price_fen.saturating_mul(trade.tonnes))
            .goods(trade.instrument, trade.tonnes)
    }
}

/// Returns the account that an event names in its content. Many such events have no postings.
fn named_account(what: &EventKind) -> Option<u64> {
    use EventKind as E;
    match what {
        E::AccountOpened { account, .. }
        | E::AccountClosed { account, .. }
        | E::LimitsSet { account, .. }
        | E::RestrictionLifted { account, .. }
        | E::FreezeLifted { account, .. }
        | E::FreezeExpirySet { account, .. }
        | E::FreezeExpired { account, .. }
        | E::PendingRecallSet { account, .. }
        | E::EntitlementCarried { account, .. }
        | E::ObjectionRaised { account, .. }
        | E::ObjectionResolved { account, .. }
        | E::TradingFeesCharged { account, .. }
        | E::ConsentSet { account, .. }
        | E::SearchConsentSet { account, .. }
        | E::ProvinceAssigned { account, .. }
        | E::EmissionsRecorded { account, .. }
        | E::EmissionsCorrected { account, .. }
        | E::SectorsSet { account, .. }
        | E::HelpAsked { account, .. }
        | E::OffsetApplied { account, .. }
        | E::RepoDeclined { seller: account, .. }
        | E::RepoFailed { seller: account, .. } => Some(*account),
        E::PledgeAccepted { parties }
        | E::PledgeActivated { parties, .. }
        | E::PledgeCeilingSet { parties, .. }
        | E::PledgeDefaulted { parties, .. } => Some(parties.pledgor),
        E::LockAccepted { parties } => Some(parties.holder),
        E::RepoProposed { terms, .. } => Some(terms.seller),
        E::CarryOverLimitFixed { limit } => Some(limit.account),
        _ => None,
    }
}

/// Returns the justification that the actor entered, or an empty string.
fn document(what: &EventKind) -> &str {
    use EventKind as E;
    match what {
        E::AccountsLoaded { document, .. }
        | E::Issued { document }
        | E::ParameterSet { document, .. }
        | E::RestrictionLifted { document, .. }
        | E::LimitsSet { document, .. }
        | E::AccountClosed { document, .. }
        | E::PledgeReleased { document, .. }
        | E::FreezeLifted { document, .. }
        | E::FeeCharged { document }
        | E::SuspenseAllocated { document }
        | E::SuspenseReturned { document }
        | E::ReserveFunded { document }
        | E::ReserveUsed { document, .. }
        | E::PaidOut { document }
        | E::PreviousCloseSet { document, .. }
        | E::LockTaken { document, .. }
        | E::ProvinceAssigned { document, .. }
        | E::Allocated { document, .. }
        | E::EmissionsCorrected { document, .. }
        | E::CarriedOver { document, .. }
        | E::Reversed { document, .. }
        | E::ExcessReturned { document, .. }
        | E::SecurityTaken { document, .. }
        | E::TopupsShortened { document, .. }
        | E::PledgeCeilingSet { document, .. }
        | E::SectorsSet { document, .. }
        | E::PersonRegistered { document, .. }
        | E::PersonReinstated { document, .. }
        | E::ApplicationAccepted { document, .. }
        | E::BankSecondPersonSet { document, .. }
        | E::TimeSetBack { document, .. }
        | E::FreezeExpirySet { document, .. }
        | E::FrozenMoneyPaid { document, .. }
        | E::TradeReversed { document, .. }
        | E::TradeCorrected { document, .. }
        | E::LockedProceedsTaken { document, .. }
        | E::PendingRecallSet { document, .. }
        | E::EntitlementCarried { document, .. }
        | E::SignaturesDemanded { document, .. } => document,
        E::TradeAmended { reason, .. }
        | E::Declined { reason, .. }
        | E::WithdrawalRejected { reason, .. }
        | E::SurrenderDeclined { reason, .. }
        | E::UnitsCancelled { reason, .. } => reason,
        E::SuspenseDeposited { reference } => reference,
        E::ObjectionResolved { resolution, .. } => resolution,
        E::ClusterChanged { note, .. } => note,
        E::CarryOverLimitFixed { limit } => &limit.document,
        _ => "",
    }
}
