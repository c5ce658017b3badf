//! Operations that one person performed without a checker.

use super::kind::Kind;
use super::line::Exception;
use crate::journal::event::{Event, EventKind as E};

/// Returns the report line for an operation that one person performed. The caller uses it only if
/// no other rule lists the event and no approval follows.
///
/// The exchange, platforms, the bridge and the nodes are systems, so their events get no line.
pub(super) fn line(event: &Event) -> Option<Exception> {
    if is_bookkeeping(&event.what) {
        return None;
    }
    let (kind, description) = match event.actor.split_once('/')?.0 {
        "registry" if is_routine(&event.what) => {
            (Kind::RoutineStep, "one officer performed this routine step")
        }
        "registry" => {
            (Kind::OfficerAlone, "one officer performed this operation without a checker")
        }
        "operator" => (Kind::OperatorAlone, "one operator changed the cluster without a checker"),
        "firm" | "bank" | "province" | "clearing" => {
            (Kind::ParticipantAlone, "one person performed this operation for a participant")
        }
        _ => return None,
    };
    let line = Exception::new(kind, event, description);
    Some(match event.what {
        E::BalanceReported { bank, balance_fen, .. } => line.bank(bank).fen(balance_fen),
        E::BankOpened { bank, .. } | E::SettlementAccountSet { bank, .. } => line.bank(bank),
        E::EmissionsRecorded { tonnes, .. } => line.tonnes(tonnes),
        E::RepoProposed { terms, .. } => line
            .goods(terms.instrument, terms.tonnes)
            .fen(terms.opening_price_fen.saturating_mul(terms.tonnes)),
        _ => line,
    })
}

/// Returns whether the report omits this event even if one person performed it.
///
/// That applies to events that only accompany another operation, and to events that change no
/// holding, money or obligation. Voucher redemptions are omitted too, because they are private and
/// too numerous to review.
fn is_bookkeeping(what: &E) -> bool {
    matches!(
        what,
        E::Proposed { .. }
            | E::Approved { .. }
            | E::ProposalExpired { .. }
            | E::PaymentReferenced { .. }
            | E::PaymentDated { .. }
            | E::InstructionConfirmed { .. }
            | E::PaymentMatched { .. }
            | E::CoverSecured { .. }
            | E::SecurityReleased { .. }
            | E::PledgeCeilingSet { .. }
            | E::MarginPricesSet { .. }
            | E::MarginCalled { .. }
            | E::MarginCured { .. }
            | E::FreezeExpirySet { .. }
            | E::FreezeQueued { .. }
            | E::FreezeAdvanced { .. }
            | E::WithdrawalHeld { .. }
            | E::WithdrawalResumed { .. }
            | E::RecallSecured { .. }
            | E::OrderNamed { .. }
            | E::ProceedsExpected { .. }
            | E::ProceedsLocked { .. }
            | E::ProceedsUnlocked { .. }
            | E::ReservationsEnded { expired: true, .. }
            | E::RequestSigned { .. }
            | E::PledgeCertified { .. }
            | E::PledgeCertificateIssued { .. }
            | E::AmendedPledgeCertified { .. }
            | E::PledgeDrafted { .. }
            | E::DraftAccepted { .. }
            | E::ComplianceCertified { .. }
            | E::CancellationCertified { .. }
            | E::SurrenderCertified { .. }
            | E::StatementCertified { .. }
            | E::EncumbrancesCertified { .. }
            | E::IntensityCertified { .. }
            | E::MeasureCertified { .. }
            | E::PolicyHandedOver { .. }
            | E::FileBegun { .. }
            | E::FilePartUploaded { .. }
            | E::FileDiscarded { .. }
            | E::EmissionsDeclared { .. }
            | E::MeasureRecorded { .. }
            | E::ProceedsForwarded { .. }
            | E::VoucherRedeemed { .. }
    )
}

/// Returns whether an operation is routine, which means that the officer does not choose its
/// amounts.
///
/// Any kind of event that is not listed here is reported at the most urgent level, so a new kind is
/// never treated as harmless.
fn is_routine(what: &E) -> bool {
    matches!(
        what,
        E::AccountOpened { .. }
            | E::ProvinceAssigned { .. }
            | E::DayOpened { .. }
            | E::DayCleared { .. }
            | E::TradesDelivered { .. }
            | E::HeldTradesTried { .. }
            | E::StatementsIssued { .. }
            | E::DayFinal { .. }
            | E::TradingFeesCharged { .. }
            | E::RepoReturned { .. }
            | E::Declined { .. }
            | E::ProposalWithdrawn { .. }
    )
}
