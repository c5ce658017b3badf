//! Event subjects: the keys under which the store indexes an event.

use crate::compliance::OffsetRefusal;
use crate::inclusive::PlatformId;
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::pledge::PledgeRef;
use crate::repo::RepoId;
use crate::types::{AccountId, BankId, Date, InstrumentCode, PledgeId, TradeNumber};

/// An account, instrument, day or other object whose history includes an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// One account.
    Account(AccountId),
    /// Accounts that were imported together: the first account's number, and how many there are.
    Accounts(AccountId, u32),
    /// One instrument.
    Instrument(InstrumentCode),
    /// One settlement bank.
    Bank(BankId),
    /// One settlement day.
    Day(Date),
    /// One pledge.
    Pledge(PledgeId),
    /// All pledges to one bank.
    Pledgee(BankId),
    /// A day's trades that were accepted together, starting at this sequence number.
    PlacesTaken(Date, u64),
    /// A day's trades whose delivery was attempted together, starting at this sequence number.
    PlacesTried(Date, u64),
    /// The events that concern single trades of one account, such as amendments and retries.
    TradesOf(AccountId),
    /// One trade.
    Trade(Date, TradeNumber),
    /// One carbon inclusion platform.
    Platform(PlatformId),
    /// One repo.
    Repo(RepoId),
}

impl Event {
    /// Returns the keys (subjects) under which the event is indexed, without duplicates. Trades are
    /// indexed under their day, not under their parties.
    #[must_use]
    pub fn subjects(&self) -> Vec<Subject> {
        let mut subjects = self.what.subjects();
        if !matches!(self.what, EventKind::AccountsLoaded { .. }) {
            for posting in &self.postings {
                match *posting {
                    Posting::Goods { account, instrument, .. } => {
                        subjects.push(Subject::Account(account));
                        subjects.push(Subject::Instrument(instrument));
                    }
                    Posting::GoodsControl { instrument, .. } => {
                        subjects.push(Subject::Instrument(instrument));
                    }
                    Posting::Cash { account, bank, .. } => {
                        subjects.push(Subject::Account(account));
                        subjects.push(Subject::Bank(bank));
                    }
                    Posting::CashControl { bank, .. } => subjects.push(Subject::Bank(bank)),
                }
            }
        }
        if let EventKind::DayClosed { closes, .. } = &self.what {
            subjects.extend(closes.iter().map(|(instrument, _)| Subject::Instrument(*instrument)));
        }
        subjects.sort_unstable();
        subjects.dedup();
        subjects
    }
}

impl PledgeRef {
    fn subjects(&self) -> [Subject; 3] {
        [Subject::Pledge(self.id), Subject::Account(self.pledgor), Subject::Pledgee(self.pledgee)]
    }
}

impl EventKind {
    fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::PledgeProposed { pledge: id, pledgor, pledgee, .. } => {
                PledgeRef { id, pledgor, pledgee }.subjects().to_vec()
            }
            Self::PledgeAccepted { pledge }
            | Self::PledgeDeclined { pledge }
            | Self::PledgeExpired { pledge }
            | Self::PledgeActivated { pledge, .. }
            | Self::PledgeAdded { pledge, .. }
            | Self::PledgeReleased { pledge, .. }
            | Self::MarginCalled { pledge, .. }
            | Self::MarginCured { pledge, .. }
            | Self::PledgeDefaulted { pledge, .. }
            | Self::PledgeEnforcing { pledge, .. }
            | Self::ProceedsPaid { pledge, .. }
            | Self::ClaimPaid { pledge, .. }
            | Self::SubstitutionOffered { pledge, .. }
            | Self::Substituted { pledge, .. }
            | Self::PledgeCeilingSet { pledge, .. }
            | Self::SubstitutionEnded { pledge } => pledge.subjects().to_vec(),
            Self::PledgedSold { pledge, date, .. } => {
                let mut subjects = pledge.subjects().to_vec();
                subjects.push(Subject::Day(date));
                subjects
            }
            Self::Frozen { account, ref stayed, .. }
            | Self::FreezeLifted { account, ref stayed, .. }
            | Self::FreezeExpired { account, ref stayed, .. } => {
                let mut subjects = vec![Subject::Account(account)];
                subjects.extend(stayed.iter().flat_map(PledgeRef::subjects));
                subjects
            }
            Self::FreezeExecuted { account, .. }
            | Self::FreezeExpirySet { account, .. }
            | Self::FreezeQueued { account, .. }
            | Self::FreezeAdvanced { account, .. }
            | Self::FrozenMoneyPaid { account, .. }
            | Self::ProceedsLocked { account, .. }
            | Self::ProceedsUnlocked { account, .. }
            | Self::LockedProceedsTaken { account, .. }
            | Self::PendingRecallSet { account, .. } => vec![Subject::Account(account)],
            Self::WithdrawalHeld { account, bank, .. }
            | Self::WithdrawalResumed { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
            Self::AllowancesReserved { account, .. }
            | Self::MoneyReserved { account, .. }
            | Self::ReservedAllowancesReleased { account, .. }
            | Self::ReservedMoneyReleased { account, .. } => vec![Subject::Account(account)],
            // This event is not indexed under its accounts, because each holder would see which
            // other accounts had orders.
            Self::ReservationsEnded { date, .. } => vec![Subject::Day(date)],
            Self::InstallationsSet { account, .. }
            | Self::InstallationsVerified { account, .. }
            | Self::EmissionsDeclared { account, .. }
            | Self::DeductionOrdered { account, .. }
            | Self::DeductionWithheld { account, .. }
            | Self::AllocationFinalized { account, .. }
            | Self::ComplianceNoticeIssued { account, .. }
            | Self::ComplianceCertificateIssued { account, .. }
            | Self::MeasureRecorded { account, .. }
            | Self::UndertakingPostponed { account, .. } => vec![Subject::Account(account)],
            Self::IntensityConsentSet { account, bank, .. }
            | Self::UndertakingEnded { account, bank, .. }
            | Self::UndertakingFulfilled { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
            Self::UndertakingMade { account, ref terms } => {
                vec![Subject::Account(account), Subject::Bank(terms.bank)]
            }
            Self::InsurerNamed { pledge, insurer, .. }
            | Self::InsurerRemoved { pledge, insurer }
            | Self::ClaimTakenOver { pledge, insurer, .. }
            | Self::ProceedsForwarded { pledge, insurer, .. } => {
                pledge.subjects().into_iter().chain([Subject::Account(insurer)]).collect()
            }
            // A file's rows name many firms, so no firm may see these events.
            Self::FileBegun { .. }
            | Self::FilePartUploaded { .. }
            | Self::FileDiscarded { .. }
            | Self::FileApproved { .. }
            | Self::FilePartStarted { .. }
            | Self::FilePartApplied { .. }
            | Self::FactorSet { .. } => Vec::new(),
            Self::TradeReversed { date, .. } => vec![Subject::Day(date)],
            Self::UsableUntilSet { instrument, .. } => vec![Subject::Instrument(instrument)],
            Self::AccountOpened { account, .. }
            | Self::AccountChanged { account, .. }
            | Self::AccountRestricted { account, .. }
            | Self::RestrictionLifted { account, .. }
            | Self::LimitsSet { account, .. }
            | Self::AccountClosed { account, .. } => vec![Subject::Account(account)],
            Self::Reorganised { from, to, .. } => {
                vec![Subject::Account(from), Subject::Account(to)]
            }
            Self::AccountsLoaded { first, count, .. } => vec![Subject::Accounts(first, count)],
            Self::BankOpened { bank, .. } => vec![Subject::Bank(bank)],
            Self::InstrumentRegistered { instrument, .. } => vec![Subject::Instrument(instrument)],
            Self::DayOpened { date, .. }
            | Self::TradesAccepted { date, .. }
            | Self::DayClosed { date, .. }
            | Self::DayCleared { date, .. }
            | Self::ClearingConfirmed { date }
            | Self::ClearingDisputed { date, .. }
            | Self::TradeAmended { date, .. }
            | Self::TradesDelivered { date, .. }
            | Self::HeldTradesTried { date, .. }
            | Self::TradesSettled { date, .. }
            | Self::StatementsIssued { date }
            | Self::DayFinal { date }
            | Self::DaySuspended { date }
            | Self::DayResumed { date } => vec![Subject::Day(date)],
            Self::ObjectionRaised { date, account, .. }
            | Self::ObjectionResolved { date, account, .. } => {
                vec![Subject::Day(date), Subject::Account(account)]
            }
            Self::HoldingMoved {}
            | Self::Deposited {}
            | Self::Issued { .. }
            | Self::HolidaysSet { .. }
            | Self::Founded { .. }
            | Self::ClusterChanged { .. }
            | Self::Restored { .. }
            | Self::Proposed { .. }
            | Self::Approved { .. }
            | Self::Declined { .. }
            | Self::ProposalWithdrawn { .. }
            | Self::ProposalExpired { .. }
            | Self::ProceedsTaken {}
            | Self::WithdrawalRequested { .. }
            | Self::WithdrawalConfirmed { .. }
            | Self::WithdrawalRejected { .. }
            | Self::FeeCharged { .. }
            | Self::SuspenseDeposited { .. }
            | Self::SuspenseAllocated { .. }
            | Self::SuspenseReturned { .. }
            | Self::ReserveFunded { .. }
            | Self::ReserveRepaid { .. } => Vec::new(),
            Self::ReserveUsed { date, .. } => vec![Subject::Day(date)],
            Self::BalanceReported { bank, .. } | Self::PaymentReferenced { bank, .. } => {
                vec![Subject::Bank(bank)]
            }
            Self::ParameterSet { instrument, .. } => {
                instrument.map(Subject::Instrument).into_iter().collect()
            }
            Self::HelpAsked { account, helper, .. }
            | Self::HelpDeclined { account, helper, .. } => {
                vec![Subject::Account(account), Subject::Account(helper)]
            }
            Self::ProvinceAssigned { account, .. }
            | Self::HelpGiven { account, .. }
            | Self::HelpApproved { account, .. }
            | Self::SurrenderEntrusted { account, .. }
            | Self::EmissionsRecorded { account, .. }
            | Self::EmissionsCorrected { account, .. } => vec![Subject::Account(account)],
            Self::Allocated { .. }
            | Self::SurrenderApplied { .. }
            | Self::SurrenderApproved { .. }
            | Self::SurrenderDeclined { .. }
            | Self::CarriedOver { .. }
            | Self::UnitsCancelled { .. }
            | Self::Transferred { .. } => Vec::new(),
            Self::InclusiveQuotaGranted { platform, .. }
            | Self::InclusiveAccountsOpened { platform, .. }
            | Self::InclusiveCredited { platform, .. } => vec![Subject::Platform(platform)],
            Self::VoucherIssued { platform, bank, .. } => {
                vec![Subject::Bank(bank), Subject::Platform(platform)]
            }
            Self::VoucherRedeemed { bank, .. } => vec![Subject::Bank(bank)],
            Self::VouchersExpired { .. }
            | Self::PaidOut { .. }
            | Self::CarryOverApplied { .. }
            | Self::CarryOverProcessed { .. }
            | Self::CarryOverDeclined { .. }
            | Self::OffsetReceived { refusal: Some(OffsetRefusal::NotBound), .. } => Vec::new(),
            Self::ReserveToppedUp { date, .. } | Self::TonnesCovered { date, .. } => {
                vec![Subject::Day(date)]
            }
            Self::TonnesReturned { account, .. }
            | Self::TradingFeesCharged { account, .. }
            | Self::OffsetApplied { account, .. } => vec![Subject::Account(account)],
            // An auction notice is not indexed under its day. It can precede the day's opening, and
            // queries rely on the opening being the first event indexed under a day.
            Self::AuctionAnnounced { ref notice, .. } => {
                vec![Subject::Account(notice.applicant), Subject::Instrument(notice.instrument)]
            }
            Self::PreviousCloseSet { date, instrument, .. } => {
                vec![Subject::Day(date), Subject::Instrument(instrument)]
            }
            Self::EarlierTotalsSet { ref totals } => vec![Subject::Instrument(totals.instrument)],
            Self::LockOffered { account, house, .. }
            | Self::LockAccepted { account, house, .. }
            | Self::LockReleased { account, house, .. }
            | Self::LockTaken { account, house, .. } => {
                vec![Subject::Account(account), Subject::Account(house)]
            }
            Self::ConsentSet { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Bank(bank)]
            }
            Self::Reversed { .. } | Self::PersonRegistered { .. } | Self::TimeSetBack { .. } => {
                Vec::new()
            }
            Self::ExcessReturned { account, .. } | Self::SectorsSet { account, .. } => {
                vec![Subject::Account(account)]
            }
            Self::CoverSecured { account, .. }
            | Self::SecurityReleased { account, .. }
            | Self::SecurityTaken { account, .. } => vec![Subject::Account(account)],
            Self::TopupsShortened { date, ref parties, .. } => {
                parties.iter().copied().map(Subject::Account).chain([Subject::Day(date)]).collect()
            }
            Self::MarginPricesSet { date, .. } => vec![Subject::Day(date)],
            // These events are not indexed under any account. Otherwise an account holder could see
            // who requested a proof certificate about its account.
            Self::PledgeCertified { .. }
            | Self::ComplianceCertified { .. }
            | Self::CancellationCertified { .. }
            | Self::SurrenderCertified { .. }
            | Self::StatementCertified { .. }
            | Self::IntensityCertified { .. }
            | Self::MeasureCertified { .. }
            | Self::PolicySet { .. }
            | Self::PolicyHandedOver { .. }
            | Self::SigningKeyRegistered { .. }
            | Self::SigningKeyRevoked { .. }
            | Self::SignaturesDemanded { .. }
            | Self::RequestSigned { .. } => Vec::new(),
            Self::OffsetReceived { ref item, .. } => vec![Subject::Account(item.account)],
            Self::OffsetInstructed { account, .. } | Self::OffsetAnswered { account, .. } => {
                account.map(Subject::Account).into_iter().collect()
            }
            Self::CarryOverLimitFixed { ref limit } => {
                vec![Subject::Account(limit.figures.account)]
            }
            Self::RepoProposed { repo, ref terms, .. } => vec![
                Subject::Account(terms.seller),
                Subject::Account(terms.buyer),
                Subject::Instrument(terms.instrument),
                Subject::Repo(repo),
            ],
            Self::RepoOpened { repo, seller, buyer }
            | Self::RepoDeclined { repo, seller, buyer, .. }
            | Self::RepoReturned { repo, seller, buyer }
            | Self::RepoReturnMissed { repo, seller, buyer, .. }
            | Self::RepoFailed { repo, seller, buyer, .. }
            | Self::RepoExpired { repo, seller, buyer } => {
                vec![Subject::Account(seller), Subject::Account(buyer), Subject::Repo(repo)]
            }
        }
    }
}
