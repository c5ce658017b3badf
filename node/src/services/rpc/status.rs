//! Converts every rejection and failure to a gRPC status. No other module assigns status codes.
//!
//! `docs/reference/errors.md` lists every reason. The matches have no catch-all arm, so each new
//! reason must be given a code.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::sync::Arc;
use std::time::Duration;

use registry_ledger::{Answer, Argument, Message, Reason, Rejection};
use registry_proto::registry::MessagePart;
use registry_proto::registry::Stamp;
use tonic::{Code, Status};

use super::gate::RECOVERY_EPOCH;
use crate::raft::{AdmissionError, BootstrapError, RecoveryError, TransferError, Unavailable};
use crate::security::AccessError;
use crate::services::messages;
use crate::services::quota::LimitReached;
use crate::services::rpc::error_details;

/// Reason codes of errors that do not come from the ledger's rules.
pub(crate) mod transport {
    /// This node is a follower. The metadata names the leader.
    pub(crate) const NOT_LEADER: &str = "NOT_LEADER";
    /// This node knows no leader.
    pub(crate) const NO_LEADER: &str = "NO_LEADER";
    /// A read could not reach a quorum.
    pub(crate) const NO_QUORUM: &str = "NO_QUORUM";
    /// The item is missing from this node's local state, but other nodes may have it.
    pub(crate) const NOT_KNOWN_HERE: &str = "NOT_KNOWN_HERE";
    /// The outcome of the write is unknown: it may still commit.
    pub(crate) const OUTCOME_UNKNOWN: &str = "OUTCOME_UNKNOWN";
    /// The node is stopping.
    pub(crate) const SHUTTING_DOWN: &str = "SHUTTING_DOWN";
    /// Too many requests are waiting, or the caller has reached a limit.
    pub(crate) const OVERLOADED: &str = "OVERLOADED";
    /// The cluster was recovered without this node.
    pub(crate) const SUPERSEDED: &str = "SUPERSEDED";
    /// The caller's recovery epoch is older than the cluster's.
    pub(crate) const EARLIER_EPOCH: &str = "EARLIER_EPOCH";
    /// Leadership was not transferred.
    pub(crate) const NOT_HANDED_OVER: &str = "NOT_HANDED_OVER";
    /// The recovery plan does not match this node's state.
    pub(crate) const NOT_RECOVERED: &str = "NOT_RECOVERED";
    /// The node was not wiped, for example because it is still a member.
    pub(crate) const NOT_WIPED: &str = "NOT_WIPED";
    /// A read-only copy of a data folder received a write or a linearizable read.
    pub(crate) const READ_ONLY_COPY: &str = "READ_ONLY_COPY";
    /// The caller has no usable TLS certificate.
    pub(crate) const NO_IDENTITY: &str = "NO_IDENTITY";
    /// The caller's role may not make this call.
    pub(crate) const NOT_AUTHORISED: &str = "NOT_AUTHORISED";
    /// A member did not respond during a bootstrap or membership change.
    pub(crate) const MEMBER_UNREACHABLE: &str = "MEMBER_UNREACHABLE";
    /// A member belongs to another cluster, or already has a log.
    pub(crate) const FOREIGN_MEMBER: &str = "FOREIGN_MEMBER";
    /// A learner has not caught up with the log.
    pub(crate) const NOT_CAUGHT_UP: &str = "NOT_CAUGHT_UP";
    /// The bootstrap was interrupted. A retry on the same node resumes it.
    pub(crate) const BOOTSTRAP_INCOMPLETE: &str = "BOOTSTRAP_INCOMPLETE";
    /// A member is already part of a bootstrap that another node started.
    pub(crate) const BOOTSTRAP_ELSEWHERE: &str = "BOOTSTRAP_ELSEWHERE";
    /// The node is retaining the checkpoint of another backup.
    pub(crate) const BACKUP_IN_PROGRESS: &str = "BACKUP_IN_PROGRESS";
    /// The node has no checkpoint with this backup id.
    pub(crate) const UNKNOWN_BACKUP: &str = "UNKNOWN_BACKUP";
    /// An archiver requested entries that have been purged from the log.
    pub(crate) const LOG_PURGED: &str = "LOG_PURGED";
    /// The caller or archive belongs to another cluster, or to another recovery epoch.
    pub(crate) const OTHER_CLUSTER: &str = "OTHER_CLUSTER";
    /// An internal fault. The node's log has the details.
    pub(crate) const FAULT: &str = "FAULT";

    /// Every reason with its gRPC code, for documentation and tests.
    #[cfg(test)]
    pub(crate) const ALL: &[(&str, tonic::Code)] = &[
        (NOT_LEADER, tonic::Code::Unavailable),
        (NO_LEADER, tonic::Code::Unavailable),
        (NO_QUORUM, tonic::Code::Unavailable),
        (NOT_KNOWN_HERE, tonic::Code::Unavailable),
        (OUTCOME_UNKNOWN, tonic::Code::Unavailable),
        (SHUTTING_DOWN, tonic::Code::Unavailable),
        (OVERLOADED, tonic::Code::ResourceExhausted),
        (SUPERSEDED, tonic::Code::Unavailable),
        (EARLIER_EPOCH, tonic::Code::Unavailable),
        (NOT_HANDED_OVER, tonic::Code::FailedPrecondition),
        (NOT_RECOVERED, tonic::Code::FailedPrecondition),
        (NOT_WIPED, tonic::Code::FailedPrecondition),
        (READ_ONLY_COPY, tonic::Code::FailedPrecondition),
        (NO_IDENTITY, tonic::Code::Unauthenticated),
        (NOT_AUTHORISED, tonic::Code::PermissionDenied),
        (MEMBER_UNREACHABLE, tonic::Code::Unavailable),
        (FOREIGN_MEMBER, tonic::Code::FailedPrecondition),
        (NOT_CAUGHT_UP, tonic::Code::FailedPrecondition),
        (BOOTSTRAP_INCOMPLETE, tonic::Code::Unavailable),
        (BOOTSTRAP_ELSEWHERE, tonic::Code::FailedPrecondition),
        (BACKUP_IN_PROGRESS, tonic::Code::FailedPrecondition),
        (UNKNOWN_BACKUP, tonic::Code::NotFound),
        (LOG_PURGED, tonic::Code::FailedPrecondition),
        (OTHER_CLUSTER, tonic::Code::FailedPrecondition),
        (FAULT, tonic::Code::Internal),
    ];
}

/// Converts a rejection that was not decided in the log, such as one from decoding or from a read.
pub(crate) fn rejected(rejection: &Rejection) -> Status {
    rejection_status(rejection, BTreeMap::new())
}

/// Converts a rejection that the approval of a previewed proposal would get.
pub(crate) fn rejected_at_approval(rejection: &Rejection) -> Status {
    rejection_status(rejection, BTreeMap::from([("at_approval".to_owned(), true.to_string())]))
}

/// Converts a rejection that was decided in the log. It is the stored response for this request id.
pub(crate) fn rejected_in_log(rejection: &Rejection, answer: &Answer) -> Status {
    let metadata = BTreeMap::from([
        ("log_index".to_owned(), answer.log_index.to_string()),
        ("term".to_owned(), answer.term.to_string()),
        ("ledger_time_ms".to_owned(), answer.ledger_time.0.to_string()),
    ]);
    rejection_status(rejection, metadata)
}

/// The kind of process that responds from its local state.
pub(crate) enum LocalResponder {
    /// A cluster member, which may be able to name the leader.
    Node {
        /// The leader's client address, if this node knows it.
        leader_address: Option<String>,
    },
    /// A read-only copy of a data folder, which receives no updates.
    Copy,
}

/// Marks a status as "not found in local state", so that the node can repeat the read with a quorum
/// before it responds.
#[derive(Debug, thiserror::Error)]
#[error("not known here")]
struct NotKnownHere;

/// Converts a rejection that is based only on local state. `stamp` gives the log position of that
/// state.
///
/// Only invalid arguments are rejected outright. Any other rejection becomes `NOT_KNOWN_HERE`,
/// because other nodes may have newer state.
pub(crate) fn lacking(rejection: &Rejection, stamp: &Stamp, teller: &LocalResponder) -> Status {
    if code(rejection.reason) == Code::InvalidArgument {
        return rejected(rejection);
    }
    let mut metadata = BTreeMap::from(
        [
            ("log_index", stamp.log_index.to_string()),
            ("ledger_time_ms", stamp.ledger_time_ms.to_string()),
            ("stale_ms", stamp.stale_ms.to_string()),
            ("own_reason", rejection.reason.code().to_owned()),
            ("outcome", "not_applied".to_owned()),
        ]
        .map(|(key, value)| (key.to_owned(), value)),
    );
    if !rejection.field.is_empty() {
        metadata.insert("field".to_owned(), rejection.field.clone());
    }
    let so_far = messages::no_record_so_far(stamp.log_index);
    let message = match (teller, stamp.stale_ms) {
        _ if rejection.reason == Reason::NotBootstrapped => rejection.message.clone(),
        (LocalResponder::Copy, _) => messages::not_known_to_copy(so_far),
        (LocalResponder::Node { .. }, ..0) => messages::not_known_at_unknown_age(so_far),
        (LocalResponder::Node { .. }, stale_ms) => messages::not_known_here(so_far, stale_ms),
    };
    if let LocalResponder::Node { leader_address: Some(address) } = teller {
        metadata.insert("leader_address".to_owned(), address.clone());
    }
    let reason = transport::NOT_KNOWN_HERE;
    let mut status = with_message(Code::Unavailable, reason, metadata, &message, None);
    status.set_source(Arc::new(NotKnownHere));
    status
}

/// Returns whether [`lacking`] built this status.
pub(crate) fn is_not_known_here(status: &Status) -> bool {
    status.source().is_some_and(|source| source.is::<NotKnownHere>())
}

/// Returns the reason and the message that the caller sees. Some of the ledger's messages are
/// replaced, because they name another party or reveal its balance.
pub(in crate::services) fn visible(rejection: &Rejection) -> (Reason, Message) {
    // Only a sale requires this state, and the exchange may not learn the pledge's actual state.
    if rejection.message.id() == Some("pledge.wrong_state")
        && rejection
            .message
            .arguments()
            .any(|(name, it)| name == "needed" && it.to_string() == "ENFORCING")
    {
        return (Reason::PledgeNotActive, messages::pledge_not_for_sale());
    }
    let message = match (rejection.reason, &*rejection.field) {
        // This message names no party, and only the pledge's own firm gets it.
        _ if rejection.message.id() == Some("pledge.early_default_pending") => {
            rejection.message.clone()
        }
        (Reason::NotCounterparty, "pledge_id") => messages::pledge_step_of_other_party(),
        (Reason::NotMaker, _) => messages::proposal_of_other_user(),
        (Reason::GoodsShort, "repo_id") => messages::repo_allowances_short(),
        (Reason::CashShort, "repo_id") => messages::repo_money_short(),
        // Omit the balance from the message, because the exchange may not see account balances.
        (Reason::GoodsShort | Reason::Pledged, "trade.seller_account") => {
            messages::trade_allowances_short()
        }
        (Reason::CashShort, "trade.buyer_account") => messages::trade_money_short(),
        _ => rejection.message.clone(),
    };
    (rejection.reason, message)
}

fn rejection_status(rejection: &Rejection, mut metadata: BTreeMap<String, String>) -> Status {
    if !rejection.field.is_empty() {
        metadata.insert("field".to_owned(), rejection.field.clone());
    }
    let (reason, message) = visible(rejection);
    let code = code(reason);
    let wrong_field = (code == Code::InvalidArgument).then_some(&*rejection.field);
    with_message(code, reason.code(), metadata, &message, wrong_field)
}

/// Builds a status whose metadata also has the message's id and arguments.
fn with_message(
    code: Code,
    reason: &str,
    mut metadata: BTreeMap<String, String>,
    message: &Message,
    wrong_field: Option<&str>,
) -> Status {
    let sentence = message.to_string();
    if sentence.len() <= ARGUMENTS_LIMIT {
        describe(message, "", &mut metadata);
    }
    error_details::status(code, &sentence, reason, metadata, wrong_field)
}

/// The longest sentence, in bytes, whose id and arguments are sent too. The metadata travels in a
/// header, and some gRPC libraries refuse headers above 8 KiB.
const ARGUMENTS_LIMIT: usize = 1024;

/// Returns a message's id and arguments for a response, with the keys of an error's metadata.
pub(in crate::services) fn message_parts(message: &Message) -> Vec<MessagePart> {
    let mut parts = BTreeMap::new();
    describe(message, "", &mut parts);
    parts.into_iter().map(|(key, value)| MessagePart { key, value }).collect()
}

/// Adds a message's id and arguments to the metadata. The id and the arguments of a phrase follow
/// the phrase's own key and a hyphen, and so do the templates of a cause that the message quotes.
fn describe(message: &Message, prefix: &str, metadata: &mut BTreeMap<String, String>) {
    metadata.extend(message.id().map(|id| (format!("{prefix}message_id"), id.to_owned())));
    for (name, argument) in message.arguments() {
        let key = format!("{prefix}arg_{name}");
        match argument {
            Argument::Phrase(phrase) => describe(phrase, &format!("{key}-"), metadata),
            Argument::Text(text) => {
                let origins = registry_wording::export(text);
                if (1..=ARGUMENTS_LIMIT).contains(&origins.len()) {
                    metadata.insert(format!("{key}-origins"), origins);
                }
            }
            _ => {}
        }
        metadata.insert(key, argument.to_string());
    }
}

/// Returns the gRPC code for a rejection's reason.
pub(crate) fn code(reason: Reason) -> Code {
    match reason {
        Reason::FieldMissing
        | Reason::NotADecimal
        | Reason::TooManyDecimals
        | Reason::NotPositive
        | Reason::OutOfRange
        | Reason::TooLong
        | Reason::BadCharacter
        | Reason::BadDate
        | Reason::CheckCharacter
        | Reason::Malformed
        | Reason::Tick
        | Reason::TradeSize
        | Reason::SelfTrade
        | Reason::TradeTime
        | Reason::SelfTransfer
        | Reason::PeriodReversed
        | Reason::CursorMismatch
        | Reason::SignatureWrong
        | Reason::Implausible
        | Reason::NotWholeFen => Code::InvalidArgument,

        Reason::UnknownAccount
        | Reason::UnknownBank
        | Reason::WrongInstrument
        | Reason::UnknownDay
        | Reason::UnknownTrade
        | Reason::UnknownObjection
        | Reason::UnknownProposal
        | Reason::UnknownWithdrawal
        | Reason::UnknownClaim
        | Reason::UnknownPayment
        | Reason::UnknownProvince
        | Reason::UnknownEmissions
        | Reason::UnknownSurrender
        | Reason::UnknownPledge
        | Reason::UnknownDraft
        | Reason::UnknownRestriction
        | Reason::UnknownOffset
        | Reason::UnknownAuction
        | Reason::UnknownApplication
        | Reason::UnknownLock
        | Reason::UnknownFile
        | Reason::UnknownInstallation
        | Reason::UnknownMeasure
        | Reason::UnknownUndertaking
        | Reason::UnknownCancellation
        | Reason::UnknownKey
        | Reason::UnknownFreeze => Code::NotFound,
        Reason::UnknownPlatform
        | Reason::UnknownInclusiveAccount
        | Reason::UnknownVoucher
        | Reason::UnknownRepo
        | Reason::UnknownCity
        | Reason::UnknownNode => Code::NotFound,

        Reason::AlreadyBootstrapped
        | Reason::RequestIdReused
        | Reason::AccountExists
        | Reason::BankExists
        | Reason::OrderExists
        | Reason::KeyUsed
        | Reason::InstrumentExists
        | Reason::ChunkConflict
        | Reason::TradeConflict
        | Reason::TradeDuplicate
        | Reason::ProvinceTaken
        | Reason::EmissionsRecorded
        | Reason::PaymentBooked
        | Reason::DocumentUsed
        | Reason::AlreadyReversed
        | Reason::OffsetConflict
        | Reason::AuctionConflict
        | Reason::FeesCharged
        | Reason::InclusiveAccountExists
        | Reason::NodeIdUsed => Code::AlreadyExists,

        Reason::NotBootstrapped
        | Reason::InsufficientHolding
        | Reason::NotTradingDay
        | Reason::PreviousDayUnresolved
        | Reason::FutureDay
        | Reason::DayOrder
        | Reason::DayState
        | Reason::DayClosed
        | Reason::ChunkGap
        | Reason::PriceLimit
        | Reason::ManifestMismatch
        | Reason::ClearingImbalance
        | Reason::TradeNotHeld
        | Reason::GoodsShort
        | Reason::CashShort
        | Reason::TopupDeadline
        | Reason::TopupOpen
        | Reason::TradesHeld
        | Reason::StatementsMissing
        | Reason::ObjectionLate
        | Reason::ObjectionOpen
        | Reason::DeliveryGap
        | Reason::SelfApproval
        | Reason::ProposalExpired
        | Reason::ContentMismatch
        | Reason::NotMaker
        | Reason::TooManyProposals
        | Reason::InsufficientCash
        | Reason::WithdrawalClosed
        | Reason::WithdrawalsOpen
        | Reason::SuspenseShort
        | Reason::ReserveExhausted
        | Reason::ReserveNotNeeded
        | Reason::ClaimExceeded
        | Reason::ReportOlder
        | Reason::AccountKind
        | Reason::ProvinceMissing
        | Reason::OtherProvince
        | Reason::EmissionsSuperseded
        | Reason::NoObligation
        | Reason::VintageNotAllowed
        | Reason::CcerShare
        | Reason::OverSurrender
        | Reason::SurrenderClosed
        | Reason::CarryOverLimit
        | Reason::PreAllocationLimit
        | Reason::TooManyRequests
        | Reason::HelpNotGiven
        | Reason::ObligationOpen
        | Reason::ParameterInUse
        | Reason::SwitchedOff
        | Reason::AccountRestricted
        | Reason::AccountClosed
        | Reason::AccountInUse
        | Reason::SecondPersonNeeded
        | Reason::SecondOfficerNeeded
        | Reason::BankMustConfirm
        | Reason::CoverLimit
        | Reason::RecallPending
        | Reason::ReservedForOrders
        | Reason::NotReserved
        | Reason::FileState
        | Reason::TooManyFiles
        | Reason::RowsRefused
        | Reason::AlreadyAllocated
        | Reason::DeductionRemains
        | Reason::MonthDeclared
        | Reason::NoFigures
        | Reason::InsurerNamed
        | Reason::NotInsured
        | Reason::ClaimTakenOver
        | Reason::InconsistentState
        | Reason::NotReversible
        | Reason::WrongDeciders
        | Reason::PersonSuspended
        | Reason::NotSuspended
        | Reason::MakerRevoked
        | Reason::ApplicationUsed
        | Reason::NotColleague
        | Reason::OffsetNotEligible
        | Reason::NotIssuedHere
        | Reason::NoGap
        | Reason::OwedForTrades
        | Reason::ReserveOwed
        | Reason::FeesOwed
        | Reason::BankShort
        | Reason::DeadlineMissed
        | Reason::FiguresDiffer
        | Reason::ApplicationClosed
        | Reason::LockState
        | Reason::NoConsent
        | Reason::NoPolicy
        | Reason::OriginEnded
        | Reason::NotSurrendered
        | Reason::SignatureNeeded
        | Reason::NotCounterparty
        | Reason::VintageExpiring
        | Reason::AccountFrozen
        | Reason::PriceStale
        | Reason::LtvExceeded
        | Reason::FilingReferenceMissing
        | Reason::StaleVersion
        | Reason::ReleaseExceedsPledged
        | Reason::CoverBelowContract
        | Reason::CurePeriodOpen
        | Reason::CourtStay
        | Reason::OverDisposal
        | Reason::PledgeNotActive
        | Reason::Pledged
        | Reason::SubstitutionOpen
        | Reason::NoSubstitution
        | Reason::NoAmendment
        | Reason::PositionAhead
        | Reason::PositionBeforeRecords
        | Reason::QuotaExceeded
        | Reason::BatchOutOfOrder
        | Reason::BatchMismatch
        | Reason::InsufficientGrams
        | Reason::VoucherRedeemed
        | Reason::VoucherExpired
        | Reason::NotRepoParty
        | Reason::RepoState
        | Reason::RepoExpired
        | Reason::VotersChanging
        | Reason::CityOut
        | Reason::CityNotOut
        | Reason::LayoutForbids
        | Reason::RecoveryEpoch
        | Reason::RulesVersion
        | Reason::ReturnNotDue
        | Reason::ReturnDatePassed
        | Reason::TooManyRepos => Code::FailedPrecondition,
    }
}

/// Builds the status for a cluster that is currently unavailable. `client_address` maps a node id
/// to its client address.
///
/// The metadata `outcome` describes this attempt only. A node that refuses an attempt cannot know
/// whether an earlier attempt with the same request id is still waiting in a log.
pub(crate) fn unavailable(
    unavailable: &Unavailable,
    client_address: impl Fn(u64) -> String,
) -> Status {
    const NOT_APPLIED: (&str, &str) = ("outcome", "not_applied");
    match unavailable {
        Unavailable::NotLeader { leader_id: Some(id) } => {
            let address = client_address(*id);
            status(
                Code::Unavailable,
                transport::NOT_LEADER,
                &[("leader_id", &id.to_string()), ("leader_address", &address), NOT_APPLIED],
                messages::not_leader(id, &address),
            )
        }
        Unavailable::NotLeader { leader_id: None } => {
            status(Code::Unavailable, transport::NO_LEADER, &[NOT_APPLIED], messages::no_leader())
        }
        Unavailable::NoQuorum => {
            status(Code::Unavailable, transport::NO_QUORUM, &[NOT_APPLIED], messages::no_quorum())
        }
        Unavailable::Lagging => {
            status(Code::Unavailable, transport::NO_QUORUM, &[NOT_APPLIED], messages::lagging())
        }
        Unavailable::Superseded { by_epoch } => status(
            Code::Unavailable,
            transport::SUPERSEDED,
            &[("recovery_epoch", &by_epoch.to_string()), NOT_APPLIED],
            messages::superseded(by_epoch),
        ),
        Unavailable::Repairing => {
            status(Code::Unavailable, transport::NO_LEADER, &[NOT_APPLIED], messages::repairing())
        }
        Unavailable::Fenced => {
            status(Code::Unavailable, transport::NO_LEADER, &[NOT_APPLIED], messages::fenced())
        }
        Unavailable::OutcomeUnknown => status(
            Code::Unavailable,
            transport::OUTCOME_UNKNOWN,
            &[("outcome", "unknown")],
            messages::outcome_unknown(),
        ),
        Unavailable::Overloaded => status(
            Code::ResourceExhausted,
            transport::OVERLOADED,
            &[NOT_APPLIED],
            messages::overloaded(),
        ),
        Unavailable::ResponsesAtLimit { limit_bytes } => status(
            Code::ResourceExhausted,
            transport::OVERLOADED,
            &[NOT_APPLIED],
            messages::responses_at_limit(limit_bytes >> 10),
        ),
        Unavailable::Stopped => status(
            Code::Unavailable,
            transport::SHUTTING_DOWN,
            &[NOT_APPLIED],
            messages::stopping(),
        ),
        Unavailable::ReadOnlyCopy => status(
            Code::FailedPrecondition,
            transport::READ_ONLY_COPY,
            &[NOT_APPLIED],
            messages::read_only_copy(),
        ),
    }
}

/// Returns the status of a node that is stopping.
pub(crate) fn stopped() -> Status {
    unavailable(&Unavailable::Stopped, |_| String::new())
}

/// Converts an authentication or authorisation failure.
pub(crate) fn access(error: &AccessError) -> Status {
    match error {
        AccessError::NoIdentity(cause) => {
            status(Code::Unauthenticated, transport::NO_IDENTITY, &[], messages::no_identity(cause))
        }
        AccessError::NotAuthorised { role, rpc, what } => status(
            Code::PermissionDenied,
            transport::NOT_AUTHORISED,
            &[("role", role.as_str()), ("rpc", rpc)],
            messages::not_authorised(role, what),
        ),
    }
}

impl From<AccessError> for Status {
    fn from(error: AccessError) -> Self {
        access(&error)
    }
}

/// Converts a bootstrap failure.
pub(crate) fn bootstrap(error: &BootstrapError) -> Status {
    let message = error.message();
    match error {
        BootstrapError::AlreadyBootstrapped { .. } => {
            status(Code::AlreadyExists, Reason::AlreadyBootstrapped.code(), &[], message)
        }
        BootstrapError::Unreachable(_) => {
            let not_applied = [("outcome", "not_applied")];
            status(Code::Unavailable, transport::MEMBER_UNREACHABLE, &not_applied, message)
        }
        BootstrapError::Promised { holder, wait_s, .. } => {
            let (holder, wait_s) = (holder.to_string(), wait_s.to_string());
            let told = [("bootstrap_by_node_id", &holder[..]), ("frees_in_s", &wait_s)];
            status(Code::FailedPrecondition, transport::BOOTSTRAP_ELSEWHERE, &told, message)
        }
        BootstrapError::Foreign { .. } => {
            status(Code::FailedPrecondition, transport::FOREIGN_MEMBER, &[], message)
        }
        BootstrapError::OtherRules { .. } => {
            status(Code::FailedPrecondition, Reason::RulesVersion.code(), &[], message)
        }
        BootstrapError::Failed(_) => {
            status(Code::Unavailable, transport::BOOTSTRAP_INCOMPLETE, &[], message)
        }
    }
}

/// Refuses a caller that names another cluster, such as the one from which this cluster was
/// restored.
pub(crate) fn other_cluster(own: &str, named: &str) -> Status {
    status(
        Code::FailedPrecondition,
        transport::OTHER_CLUSTER,
        &[("cluster_id", own), ("outcome", "not_applied")],
        messages::other_cluster(own, named),
    )
}

/// Refuses a caller from an earlier recovery epoch, and tells it the current epoch.
pub(crate) fn earlier_epoch(own: u64) -> Status {
    let epoch = own.to_string();
    let mut refused = status(
        Code::Unavailable,
        transport::EARLIER_EPOCH,
        &[("recovery_epoch", &epoch), ("outcome", "not_applied")],
        messages::earlier_epoch(own),
    );
    refused.metadata_mut().insert(RECOVERY_EPOCH, own.into());
    refused
}

/// Refuses a caller that knows of a recovery in which this node did not participate.
pub(crate) fn later_epoch(own: u64) -> Status {
    status(
        Code::Unavailable,
        transport::SUPERSEDED,
        &[("recovery_epoch", &own.to_string()), ("outcome", "not_applied")],
        messages::later_epoch(own),
    )
}

/// Converts a failed leadership transfer.
pub(crate) fn not_transferred(why: &TransferError) -> Status {
    status(Code::FailedPrecondition, transport::NOT_HANDED_OVER, &[], why.message())
}

/// Converts the reason why a node cannot be added, promoted or moved.
pub(crate) fn not_met(why: &AdmissionError) -> Status {
    match why {
        AdmissionError::Unreachable { .. } => {
            let not_applied = [("outcome", "not_applied")];
            status(Code::Unavailable, transport::MEMBER_UNREACHABLE, &not_applied, why.message())
        }
        AdmissionError::Behind { .. } | AdmissionError::Fragile { .. } => {
            status(Code::FailedPrecondition, transport::NOT_CAUGHT_UP, &[], why.message())
        }
        AdmissionError::Foreign { .. } => {
            status(Code::FailedPrecondition, transport::FOREIGN_MEMBER, &[], why.message())
        }
    }
}

/// Converts the reason why this node refuses a recovery.
pub(crate) fn not_recovered(why: &RecoveryError) -> Status {
    status(Code::FailedPrecondition, transport::NOT_RECOVERED, &[], why.message())
}

/// Refuses a call or a connection beyond a quota, before any handler has seen it.
pub(crate) fn refused_at_limit(reached: &LimitReached) -> Status {
    let metadata = [("outcome", "not_applied")];
    status(Code::ResourceExhausted, transport::OVERLOADED, &metadata, reached.message())
}

/// Ends a running call because its caller has reached a resource limit.
///
/// Part of the call may have been applied. The status therefore states no outcome, and has a code
/// that released clients treat as "outcome unknown".
pub(crate) fn cut_off_at_limit(reached: &LimitReached) -> Status {
    status(Code::Unavailable, transport::OVERLOADED, &[], reached.message())
}

/// Refuses to wipe this node.
pub(crate) fn not_wiped(message: Message) -> Status {
    status(Code::FailedPrecondition, transport::NOT_WIPED, &[], message)
}

/// Why a backup or archiving request is refused.
pub(crate) enum BackupRefusal<'a> {
    /// Another backup is in progress. Only one is allowed, because each checkpoint holds disk
    /// space.
    InProgress {
        /// Time until the other checkpoint is released, if it stays idle.
        frees_in: Duration,
    },
    /// The backup does not exist. It was ended, or was released after being idle.
    Unknown,
    /// The requested entries were purged after a snapshot.
    LogPurged {
        /// The requested log index.
        from_index: u64,
        /// The first log index that is still available.
        begins_at: u64,
    },
    /// The caller's cluster id or recovery epoch differs from this node's.
    OtherCluster {
        /// This node's cluster id and recovery epoch.
        own: (&'a str, u64),
        /// The caller's cluster id and recovery epoch.
        asked: (&'a str, u64),
    },
    /// The caller's archive is from the other side of a split.
    RivalLedger,
}

/// Converts a refused backup or archiving request.
pub(crate) fn backup(refusal: &BackupRefusal<'_>) -> Status {
    match refusal {
        BackupRefusal::InProgress { frees_in } => status(
            Code::FailedPrecondition,
            transport::BACKUP_IN_PROGRESS,
            &[("frees_in_s", &frees_in.as_secs().to_string())],
            messages::backup_in_progress(frees_in.as_secs()),
        ),
        BackupRefusal::Unknown => {
            status(Code::NotFound, transport::UNKNOWN_BACKUP, &[], messages::unknown_backup())
        }
        BackupRefusal::LogPurged { from_index, begins_at } => status(
            Code::FailedPrecondition,
            transport::LOG_PURGED,
            &[("from_index", &from_index.to_string()), ("begins_at", &begins_at.to_string())],
            messages::log_purged(from_index, begins_at),
        ),
        BackupRefusal::OtherCluster { own, asked } => status(
            Code::FailedPrecondition,
            transport::OTHER_CLUSTER,
            &[("cluster_id", own.0), ("recovery_epoch", &own.1.to_string())],
            messages::archive_of_other_cluster(own.0, own.1, asked.0, asked.1),
        ),
        BackupRefusal::RivalLedger => {
            let message = messages::archive_of_rival_ledger();
            status(Code::FailedPrecondition, transport::OTHER_CLUSTER, &[], message)
        }
    }
}

/// Reports an internal fault. The details go only to this node's log, not to the caller.
pub(crate) fn fault(details: &str) -> Status {
    tracing::error!(details, "internal fault while handling a request");
    let message = messages::fault();
    status(Code::Internal, transport::FAULT, &[], message)
}

fn status(code: Code, reason: &str, metadata: &[(&str, &str)], message: Message) -> Status {
    let owned = |(key, value): &(&str, &str)| ((*key).to_owned(), (*value).to_owned());
    let metadata = metadata.iter().map(owned).collect();
    with_message(code, reason, metadata, &message, None)
}

#[cfg(test)]
#[path = "status_tests.rs"]
mod tests;
