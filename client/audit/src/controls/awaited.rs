//! Tracks the events that must follow an earlier event in the same log entry.

use std::collections::VecDeque;

use registry_wording::text;

use super::allowance_bookings::Restoration;
use crate::cluster::needs_approval;
use crate::compliance::is_published;
use crate::finding::{CheckResult, Violation, same};
use crate::holder::LimitedOperation;
use crate::journal::code::{AllocationKind, ClusterChange, Date, Instrument, TransferCause};
use crate::journal::event::{Approval, Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;

/// The reason with which a closure declines the offers that other firms have sent to the account.
pub(crate) const CLOSURE_REASON: &str = "ACCOUNT_CLOSED";

/// An event that must follow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Awaited {
    /// A margin call on a pledge, or the cure of a margin call.
    Margin { pledge: u64, called: bool },
    /// The offer that an accepted draft becomes.
    DraftedOffer { parties: crate::journal::terms::PledgeParties },
    /// The trade that sells pledged allowances.
    Sale { trade: u64 },
    /// The payment of an enforcement sale's proceeds to the pledgee.
    Proceeds { pledge: u64, fen: i64, disposed: bool },
    /// The court freeze or the release of collateral that caused an offer of collateral to end.
    Reason,
    /// A checker's approval.
    ///
    /// If `province` is set, that province may be the maker instead of an officer. If
    /// `by_operators` is set, the maker and the checker must be operators.
    Approval { province: Option<u8>, by_operators: bool },
    /// An officer's approval of a proposal made by the exchange or by another officer.
    ApprovalForExchange,
    /// An officer's approval of a proposal made by this province itself, not on its behalf.
    ApprovalForProvince { province: u8 },
    /// An officer's approval of a proposal with this hash, which describes a compliance file.
    ///
    /// The maker is the file's province. Unless `only_province` is set, it may also be an officer.
    FileApproval { province: u8, only_province: bool, content_sha256: [u8; 32] },
    /// A second person's approval of an operation that exceeds the account's daily limits for one
    /// person.
    SecondPerson(LimitedOperation),
    /// An approval that may follow, but is not required, because the operation is within the
    /// account's daily limits. The operation has already been added to the day's total.
    MaybeOrder(LimitedOperation),
    /// An approval for which the maker and the checker are named staff members of this bank.
    BankApproval { bank: u64, is_required: bool },
    /// The release of all collateral of a pledge whose claim has been paid.
    Release { pledge: u64 },
    /// The entry of a transfer in the public register.
    Publication { cause: TransferCause, giver: u64, receiver: u64 },
    /// The rest of a proposal that produces several events: either another event of this `kind`, or
    /// the proposal's approval.
    RestOfOrder { kind: &'static str },
    /// The delivery attempt for a held trade, after the seller's missing allowances were provided.
    Covered { trade: u64 },
    /// The reserve's payment for a trade in default. The reserve may first be topped up from fees.
    Lending { trade: u64, topped_up: bool },
    /// The instruction that tells the CCER registry to unfreeze an entire offset, after this
    /// registry has refused the offset.
    Refusal { offset: u64 },
    /// The processing of a carry-over from vintage 2019 to 2020, which follows the application
    /// immediately.
    Conversion { application: u64 },
    /// An optional approval of a command that an officer may either submit alone or propose to a
    /// checker.
    MaybeApproval,
    /// The bank's reference for a payment. `strict` requires it for incoming payments.
    Reference { is_required: bool },
    /// The event that sets the maximum secured amount of a pledge offer. It is mandatory under
    /// strict controls.
    Ceiling { pledge: u64, is_required: bool },
    /// The locking of a trade's allowances as security, after the reserve paid for the trade.
    Security { trade: u64 },
    /// The release of the security for a debt that has been repaid.
    SecurityRelease { account: u64, bank: u64 },
    /// The event that sets the prices for margin calls, after a settlement day is finalized.
    MarginPrices { date: Date, prices: Vec<(Instrument, i64)> },
    /// An event that is fully determined by an earlier event. `amount` is the tonnes or fen that it
    /// must move.
    Consequence { what: Box<EventKind>, amount: i64 },
    /// The event that sets a new freeze's expiry date. It follows only if the court order states a
    /// date.
    Expiry { freeze: u64 },
    /// The event that justifies an officer's refusal of a pledge offer: either a checker's
    /// approval, or a court freeze that ended the offer.
    ApprovalOrFreeze,
    /// The court freeze for which the previous event ended an offer of collateral. Events that end
    /// further offers may come first.
    Freeze,
    /// An event that a reversal determines. The event may be missing if the reversal's proposal has
    /// at most the number `optional_through`.
    AfterReversal { what: Box<EventKind>, optional_through: u64 },
    /// The passing of an entitlement to a firm's heir.
    Inheritance { what: Box<EventKind>, is_required: bool },
    /// The reopening of a withdrawal.
    Reopening { withdrawal: u64, account: u64, bank: u64, fen: i64 },
    /// The event that restores a record after the reversal of a booking of allowances.
    Restoration(Restoration),
    /// The move of allowances to `registered` for a pending recall, after a settlement day opens.
    SecuredRecall { account: u64, postings: Vec<Posting> },
    /// The recall for which a frozen account's allowances have just moved to `registered`.
    Recall { debit: Posting },
    /// The queued part of a freeze that stays the same pledges whether it queues or not.
    MaybeQueue { freeze: u64, tonnes: i64 },
    /// The repayment of the money that the reserve lent for a reversed trade.
    Repayment { debit: Posting },
    /// The adjustment of fees that were charged for a reversed trade.
    FeeCredit { account: u64, fen: i128 },
    /// The id of the order for which a reservation has just changed.
    OrderId { account: u64, is_required: bool },
    /// The event that explains why a release has ended orders: either the order's id, or the
    /// release of the account's next reservation.
    OrderIdOrRelease { account: u64 },
    /// The closure for which the previous event declined an offer. Events that decline later repo
    /// offers, and then later requests for help, may come first.
    Closure { account: u64, after_repo: u64, after_surrender: u64 },
}

/// Returns the expected amount of an event that is valid only as the consequence of an earlier
/// event.
pub(crate) fn amount_of_consequence(awaited: Option<&Awaited>) -> CheckResult<i64> {
    match awaited {
        Some(Awaited::Consequence { amount, .. }) => Ok(*amount),
        _ => Err(without_cause()),
    }
}

/// Returns the violation for a follow-up event that no earlier event has caused.
pub(crate) fn without_cause() -> Violation {
    Violation::new("cause of the event", "an earlier event in the same log entry", "none")
}

impl Awaited {
    pub(crate) fn consequence(what: EventKind, amount: i64) -> Self {
        Self::Consequence { what: Box::new(what), amount }
    }

    /// Returns whether this expectation lapses if the next event, `next`, does not fulfil it.
    fn may_be_skipped_by(&self, next: &EventKind) -> bool {
        match (self, next) {
            (
                Self::AfterReversal { optional_through, .. },
                EventKind::Approved { proposal, .. },
            ) => proposal <= optional_through,
            (Self::FeeCredit { fen, .. }, _) => *fen == 0,
            _ => self.is_optional(),
        }
    }

    /// Returns whether an event is the expected follow-up of a reversal, a reservation, a
    /// day's opening or a closure.
    fn is_completed_by(&self, event: &Event) -> bool {
        use EventKind as E;
        match (self, &event.what) {
            (Self::AfterReversal { what, .. } | Self::Inheritance { what, .. }, found) => {
                **what == *found
            }
            (
                Self::DraftedOffer { parties },
                E::PledgeProposed { pledge, pledgor, pledgee, .. },
            ) => {
                (parties.pledge, parties.pledgor, parties.pledgee) == (*pledge, *pledgor, *pledgee)
            }
            (Self::Restoration(restoration), what) => restoration.is_made_by(what),
            (Self::SecuredRecall { account: of, postings }, E::RecallSecured { account }) => {
                of == account && *postings == event.postings
            }
            (Self::Recall { debit }, E::Allocated { allocated: AllocationKind::Recall, .. }) => {
                event.postings.contains(debit)
            }
            (
                Self::MaybeQueue { freeze: of, tonnes: rest },
                E::FreezeQueued { freeze, tonnes, fen: 0, .. },
            ) => (of, rest) == (freeze, tonnes),
            (
                Self::Reopening { withdrawal: known, account: of, bank: at, .. },
                E::WithdrawalReopened { withdrawal, account, bank },
            ) => (known, of, at) == (withdrawal, account, bank),
            (Self::Repayment { debit }, E::ReserveRepaid { .. }) => event.postings.contains(debit),
            (
                Self::FeeCredit { account: of, fen: credit },
                E::TradingFeesAdjusted { account, fen },
            ) => of == account && *fen != 0 && *credit == i128::from(*fen),
            (Self::OrderId { account: of, .. }, E::OrderNamed { account, .. })
            | (
                Self::OrderIdOrRelease { account: of },
                E::OrderNamed { account, .. }
                | E::ReservedAllowancesReleased { account, .. }
                | E::ReservedMoneyReleased { account, .. },
            )
            | (Self::Closure { account: of, .. }, E::AccountClosed { account, .. }) => {
                of == account
            }
            (
                Self::Closure { account, after_repo: last, .. },
                E::RepoDeclined { repo: number, buyer: asked, reason, .. },
            )
            | (
                Self::Closure { account, after_surrender: last, .. },
                E::HelpDeclined { surrender: number, helper: asked, reason, .. },
            ) => account == asked && number > last && reason == CLOSURE_REASON,
            _ => false,
        }
    }

    fn is_optional(&self) -> bool {
        matches!(
            self,
            Self::MaybeOrder(_)
                | Self::BankApproval { is_required: false, .. }
                | Self::MaybeApproval
                | Self::Expiry { .. }
                | Self::Inheritance { is_required: false, .. }
                | Self::MaybeQueue { .. }
                | Self::OrderId { is_required: false, .. }
                | Self::Reference { is_required: false }
                | Self::Ceiling { is_required: false, .. }
        )
    }
}

/// The queue of follow-up events that earlier events require. Each must have the same log entry and
/// the same actor as the event that requires it.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequiredEvents {
    queue: VecDeque<Awaited>,
    log_index: u64,
    actor: String,
}

impl RequiredEvents {
    /// Puts the events that `event` requires at the front of the queue.
    pub(crate) fn add(&mut self, event: &Event, awaited: Vec<Awaited>) {
        (self.log_index, self.actor) = (event.log_index, event.actor.clone());
        // The approval of a reorganisation follows the inheritance that its transfer has caused.
        let inherited =
            self.queue.iter().take_while(|it| matches!(it, Awaited::Inheritance { .. })).count();
        awaited.into_iter().rev().for_each(|one| self.queue.insert(inherited, one));
    }

    /// Checks that `event` matches the next required event, if there is one, and returns that
    /// requirement.
    pub(crate) fn take(
        &mut self,
        event: &Event,
        trades: &[TradeLine],
    ) -> CheckResult<Option<Awaited>> {
        let Some(next) = self.queue.pop_front() else { return Ok(None) };
        let comes = match (&next, &event.what) {
            (Awaited::Margin { pledge, called: true }, EventKind::MarginCalled { parties, .. })
            | (Awaited::Margin { pledge, called: false }, EventKind::MarginCured { parties, .. })
            | (Awaited::Proceeds { pledge, .. }, EventKind::ProceedsPaid { parties, .. }) => {
                parties.pledge == *pledge
            }
            (Awaited::Sale { trade }, EventKind::TradesSettled { .. }) => {
                trades.len() == 1 && trades[0].number == *trade
            }
            (
                Awaited::Release { pledge },
                EventKind::PledgeReleased { parties, left, document, .. },
            ) => parties.pledge == *pledge && *left == 0 && document.is_empty(),
            (
                Awaited::Publication { giver: from, receiver: to, .. },
                EventKind::Reorganised { giver, receiver, .. },
            ) => (from, to) == (giver, receiver),
            (Awaited::Covered { trade }, EventKind::HeldTradesTried { results, .. }) => {
                results.first().is_some_and(|(first, _)| first == trade)
            }
            (Awaited::Lending { trade: of, .. }, EventKind::ReserveUsed { trade, .. })
            | (
                Awaited::Lending { trade: of, topped_up: false },
                EventKind::ReserveToppedUp { trade, .. },
            ) => of == trade,
            (Awaited::Refusal { offset: of }, EventKind::OffsetInstructed { offset, .. }) => {
                of == offset
            }
            (
                Awaited::Conversion { application: of },
                EventKind::CarryOverProcessed { application, .. },
            ) => of == application,
            (Awaited::Ceiling { pledge, .. }, EventKind::PledgeCeilingSet { parties, .. }) => {
                parties.pledge == *pledge
            }
            (Awaited::Security { trade: of }, EventKind::CoverSecured { trade, .. }) => of == trade,
            (
                Awaited::SecurityRelease { account: of, bank: at },
                EventKind::SecurityReleased { account, bank },
            ) => (of, at) == (account, bank),
            (Awaited::Consequence { what: expected, .. }, what) => **expected == *what,
            (
                Awaited::Expiry { freeze: of },
                EventKind::FreezeExpirySet { freeze, document, .. },
            ) => of == freeze && document.is_empty(),
            (Awaited::RestOfOrder { kind }, what) if what.name() == *kind => true,
            (
                Awaited::Approval { .. }
                | Awaited::RestOfOrder { .. }
                | Awaited::ApprovalForExchange
                | Awaited::ApprovalForProvince { .. }
                | Awaited::FileApproval { .. }
                | Awaited::SecondPerson(_)
                | Awaited::MaybeOrder(_)
                | Awaited::BankApproval { .. }
                | Awaited::ApprovalOrFreeze
                | Awaited::MaybeApproval,
                EventKind::Approved { .. },
            )
            | (
                Awaited::ApprovalOrFreeze | Awaited::Freeze,
                EventKind::PledgeDeclined { .. }
                | EventKind::SubstitutionEnded { .. }
                | EventKind::Frozen { .. },
            )
            | (Awaited::Reference { .. }, EventKind::PaymentReferenced { .. })
            | (Awaited::MarginPrices { .. }, EventKind::MarginPricesSet { .. })
            | (
                Awaited::Reason,
                EventKind::PledgeDeclined { .. }
                | EventKind::SubstitutionEnded { .. }
                | EventKind::Frozen { .. }
                | EventKind::PledgeReleased { .. },
            ) => true,
            _ => next.is_completed_by(event),
        };
        let is_same_entry = (self.log_index, &self.actor) == (event.log_index, &event.actor);
        if next.may_be_skipped_by(&event.what) && !(comes && is_same_entry) {
            return self.take(event, trades);
        }
        if !comes {
            let found = text!("{} in event {}", event.what.name(), event.number);
            return Err(Violation::new("required follow-up event", format!("{next:?}"), found));
        }
        same("log index of the required follow-up event", self.log_index, event.log_index)?;
        same("actor of the required follow-up event", &self.actor, &event.actor)?;
        Ok(Some(next))
    }

    /// Checks that no required event is missing at the end of a log entry.
    pub(crate) fn nothing(&self) -> CheckResult {
        match self.queue.iter().find(|next| !next.is_optional()) {
            None => Ok(()),
            Some(next) => {
                Err(Violation::new("required follow-up event", format!("{next:?}"), "nothing"))
            }
        }
    }
}

/// Returns the approval that must follow the event, if this kind of event needs a checker.
///
/// The approval is required even while a registry is being set up.
pub(crate) fn approval_of(what: &EventKind, rules_version: u32) -> Option<Awaited> {
    match what {
        // This transfer is followed by its entry in the public register, which names the approving
        // province. The approval comes after that entry.
        EventKind::Transferred { cause, .. } if is_published(*cause, rules_version) => None,
        EventKind::Reorganised { province: Some(province), .. } => {
            Some(Awaited::ApprovalForProvince { province: *province })
        }
        EventKind::Allocated { province, allocated, .. } => {
            let by_province = *allocated != AllocationKind::Recall;
            let province = by_province.then_some(*province);
            Some(Awaited::Approval { province, by_operators: false })
        }
        EventKind::SurrenderEntrusted { province, .. } => {
            Some(Awaited::Approval { province: Some(*province), by_operators: false })
        }
        EventKind::BankSecondPersonSet { bank, .. } => {
            Some(Awaited::BankApproval { bank: *bank, is_required: true })
        }
        EventKind::PreviousCloseSet { .. } => Some(Awaited::ApprovalForExchange),
        what if needs_checker(what) => {
            let by_operators = is_of_operators(what);
            Some(Awaited::Approval { province: None, by_operators })
        }
        _ => None,
    }
}

/// Returns whether operators decide this change. Officers activate rules versions, and operators
/// decide all other cluster changes.
fn is_of_operators(what: &EventKind) -> bool {
    matches!(what, EventKind::ClusterChanged { change, .. } if *change != ClusterChange::RulesActivated)
}

fn needs_checker(what: &EventKind) -> bool {
    match what {
        EventKind::ClusterChanged { change, .. } => needs_approval(*change),
        // A court's order or ruling has a document and needs a checker. A release by the pledgee
        // has no document, and neither has a term that the offer or the freeze itself states.
        EventKind::PledgeReleased { document, .. }
        | EventKind::PledgeAmended { confirmation: document, .. }
        | EventKind::PledgeCeilingSet { document, .. }
        | EventKind::FreezeExpirySet { document, .. } => !document.is_empty(),
        _ => matches!(what.approval(), Approval::Checker | Approval::Depends),
    }
}
