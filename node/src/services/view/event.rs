//! A firm's or a bank's view of an event.
//!
//! The journal's index decides which events concern a reader. This file decides which of their
//! content and postings the reader sees. A new kind of event has no content for firms and banks
//! until it has a row in `may_read`. A new field of an event does not compile until its row names
//! it.

use registry_ledger::journal::{
    self, CashEvent, ControlsEvent, Event, EventKind, FreezeEvent, Posting, RepoEvent,
    SettlementEvent,
};
use registry_ledger::{AccountId, BankId, PledgeRef};
use registry_proto::registry as proto;
use registry_proto::registry::event::What;

use super::Audience;
use crate::services::encode::events;
use crate::services::encode::wire_field::OnWire as _;

/// Returns an event without its canonical bytes, which would reveal the other parties' postings.
pub(in crate::services) fn event(audience: Audience, event: &Event) -> proto::Event {
    let header = without_postings(audience, event);
    let what = header.what.or_else(|| repo_leg(audience.bank()?, event));
    proto::Event { what, postings: postings(audience, &event.postings), ..header }
}

/// Returns an event about a pledge to this bank. A bank reads its postings with its money's events.
pub(in crate::services) fn for_lender(bank: BankId, event: &Event) -> proto::Event {
    without_postings(Audience::Bank(bank), event)
}

/// Returns an event in the history of a pledge to this bank. An assignee reads the pledge's own
/// earlier events as the firm does.
pub(in crate::services) fn in_history(bank: BankId, event: &Event) -> proto::Event {
    match event.what {
        EventKind::Pledge(_) => header(event, Some(events::what(&event.what))),
        _ => for_lender(bank, event),
    }
}

/// Returns an event that the exchange may read, because it is about the outcome of its trades.
pub(in crate::services) fn for_exchange(event: &Event) -> Option<proto::Event> {
    use SettlementEvent as Day;
    let what = match event.what {
        EventKind::Settlement(
            Day::DayOpened { .. }
            | Day::TradeAmended { .. }
            | Day::TradesSettled { .. }
            | Day::TradesDelivered { .. }
            | Day::HeldTradesTried { .. }
            | Day::DaySuspended { .. }
            | Day::DayResumed { .. }
            | Day::DayFinal { .. },
        )
        | EventKind::Controls(
            ControlsEvent::TradeReversed { .. } | ControlsEvent::TradeCorrected { .. },
        ) => events::what(&event.what),
        // The buyer's whole debt is private.
        EventKind::Cash(CashEvent::ReserveUsed { date, trade, .. }) => {
            let (date, trade_number) = (date.to_string(), trade.0);
            What::ReserveUsed(proto::ReserveUsed { date, trade_number, ..Default::default() })
        }
        _ => return None,
    };
    Some(header(event, Some(what)))
}

fn without_postings(audience: Audience, event: &Event) -> proto::Event {
    header(event, content(audience, &event.what))
}

fn header(event: &Event, what: Option<What>) -> proto::Event {
    proto::Event {
        event: event.ordinal,
        log_index: event.log_index,
        ledger_time_ms: event.ledger_time.0,
        // The actor of an event whose content is private could be the other party.
        actor: if what.is_some() { event.actor.clone() } else { String::new() },
        what,
        ..Default::default()
    }
}

/// Returns the postings of a firm's own account, or the cash postings at a bank.
pub(in crate::services) fn postings(audience: Audience, all: &[Posting]) -> Vec<proto::Posting> {
    let is_shown = |posting: &&Posting| match (audience, **posting) {
        (Audience::Registry, _) => true,
        (Audience::Firm(own), Posting::Goods { account, .. } | Posting::Cash { account, .. }) => {
            account == own
        }
        (Audience::Bank(own), Posting::Cash { bank, .. } | Posting::CashControl { bank, .. }) => {
            bank == own
        }
        _ => false,
    };
    all.iter().filter(is_shown).map(events::posting).collect()
}

/// Returns the content of an event, or `None` if the audience may not read it.
pub(in crate::services) fn content(audience: Audience, what: &EventKind) -> Option<What> {
    match (audience, what) {
        _ if audience == Audience::Registry || may_read(audience, what) => Some(events::what(what)),
        (Audience::Bank(bank), EventKind::Freeze(freeze)) => freeze_for_bank(bank, freeze),
        // The trades name the other party.
        (_, EventKind::Controls(ControlsEvent::TradeCorrected { date, trade, document, .. })) => {
            let (date, trade, document) = (*date, *trade, document.clone());
            let shown =
                ControlsEvent::TradeCorrected { date, trade, before: None, after: None, document };
            Some(events::what(&shown.into()))
        }
        _ => None,
    }
}

/// Shows a freeze to a bank that holds the money or the collateral, with only the pledges to that
/// bank.
fn freeze_for_bank(bank: BankId, event: &FreezeEvent) -> Option<What> {
    let own = |stayed: &[PledgeRef]| -> Vec<PledgeRef> {
        stayed.iter().filter(|pledge| pledge.pledgee == bank).copied().collect()
    };
    let shown = match event.clone() {
        FreezeEvent::Frozen { freeze, target, account, court, document, stayed } => {
            FreezeEvent::Frozen { freeze, target, account, court, document, stayed: own(&stayed) }
        }
        FreezeEvent::FreezeLifted { freeze, account, document, stayed } => {
            FreezeEvent::FreezeLifted { freeze, account, document, stayed: own(&stayed) }
        }
        FreezeEvent::FreezeExpired { freeze, account, stayed } => {
            FreezeEvent::FreezeExpired { freeze, account, stayed: own(&stayed) }
        }
        _ => return None,
    };
    Some(shown.on_wire())
}

/// Shows a leg of a repo to a bank, with only the parties that paid or were paid at that bank.
fn repo_leg(bank: BankId, event: &Event) -> Option<What> {
    let customer = |party: AccountId| {
        let is_own = |posting: &Posting| match *posting {
            Posting::Cash { account, bank: at, .. } => (account, at) == (party, bank),
            _ => false,
        };
        if event.postings.iter().any(is_own) { party } else { AccountId(0) }
    };
    let shown = match event.what {
        EventKind::Repo(RepoEvent::RepoOpened { repo, seller, buyer }) => {
            RepoEvent::RepoOpened { repo, seller: customer(seller), buyer: customer(buyer) }
        }
        EventKind::Repo(RepoEvent::RepoReturned { repo, seller, buyer }) => {
            RepoEvent::RepoReturned { repo, seller: customer(seller), buyer: customer(buyer) }
        }
        _ => return None,
    };
    Some(shown.on_wire())
}

/// Matches an event against rows of the form `condition => Event { every field }…;`, and returns
/// the row's condition. It returns false for an event without a row.
macro_rules! readers {
    ($what:expr; $($topic:ident($events:ident) {
        $($condition:expr => $($name:ident {$($field:ident)*})+;)+
    })+) => {
        #[allow(unused_variables, reason = "a row names every field that it discloses")]
        match $what {
            $($($(EventKind::$topic(journal::$events::$name { $($field),* }) => $condition,)+)+)+
            _ => false,
        }
    };
}

/// Returns whether a firm or a bank may read all fields of an event that concerns it.
#[allow(clippy::too_many_lines, reason = "a table")]
fn may_read(reader: Audience, what: &EventKind) -> bool {
    let is_firm = matches!(reader, Audience::Firm(_));
    let holds = |account: &AccountId| reader == Audience::Firm(*account);
    let is_bank = |bank: &BankId| reader == Audience::Bank(*bank);
    let is_party = |pledge: &PledgeRef| holds(&pledge.pledgor) || is_bank(&pledge.pledgee);
    readers! { what;
        Cash(CashEvent) {
            true =>
                Deposited {} WithdrawalRequested { withdrawal } WithdrawalConfirmed { withdrawal }
                WithdrawalRejected { withdrawal reason } FeeCharged { document }
                WithdrawalReopened { withdrawal account bank } SuspenseAllocated { document }
                ReserveUsed { date trade claim document } ReserveRepaid { claim }
                TradingFeesCharged { account through fee } TradingFeesAdjusted { account amount };
            !is_firm =>
                BankOpened { bank name } SuspenseDeposited { reference } PaidOut { document }
                SuspenseReturned { document } ReserveFunded { document }
                BalanceReported { bank as_of balance } PaymentReferenced { bank reference }
                PaymentDated { bank date account amount }
                PaymentMatched { bank event account amount booked_reference reference bank_date }
                InstructionConfirmed { bank date trade amount reference bank_date };
            holds(account) || is_bank(bank) =>
                CoverSecured { date trade account bank repay_by } SecurityReleased { account bank }
                SecurityTaken { account bank claim document }
                ProceedsLocked { date trade account bank instrument repay_by }
                ProceedsUnlocked { account bank instrument };
            holds(account) => LockedProceedsTaken { account bank instrument owed document };
        }
        Compliance(ComplianceEvent) {
            true => Transferred { cause document document_sha256 };
            is_firm =>
                Allocated { allocation province kind document }
                AllocationReversed { allocation reverses account pending_recall }
                SurrenderApplied { surrender province year } SurrenderApproved { surrender }
                SurrenderDeclined { surrender reason }
                SurrenderReversed { surrender account year quantity is_pending }
                SurrenderEntrusted {
                    surrender account province year instrument quantity allocation document
                }
                ExcessReturned { surrender account document }
                HelpAsked { surrender account helper province year instrument quantity }
                HelpGiven { surrender account } HelpApproved { surrender account }
                HelpDeclined { surrender account helper reason }
                CarriedOver { carry_over sold_from sold_to net_sold document }
                CarryOverLimitFixed { limit } CarryOverDeclined { application reason }
                CarryOverApplied { application account from to quantity }
                CarryOverProcessed { application carry_over document }
                UnitsCancelled { cancellation beneficiary reason }
                OffsetReceived { offset item refusal }
                OffsetInstructed { instruction offset account part kind quantity surrender reason }
                OffsetAnswered { instruction account is_refused answer }
                EntitlementInherited { from to instrument given withheld }
                RecallSecured { account };
            holds(account) =>
                ProvinceAssigned { account province document }
                SectorsSet { account sectors document }
                EmissionsRecorded { emissions account year verified report_sha256 }
                EmissionsCorrected { emissions corrects account verified report_sha256 document }
                OffsetApplied { surrender offset account province year quantity }
                PendingRecallSet { account instrument quantity document }
                DeductionOrdered { account quantity reason document }
                DeductionWithheld { account instrument quantity remaining }
                EntitlementCarried { account instrument given withheld due document }
                AllocationFinalized { account instrument quantity document }
                ComplianceNoticeIssued { account year obligation deadline document }
                ComplianceCertificateIssued { account year obligation in_time document };
        }
        Controls(ControlsEvent) {
            true => Reversed { event document } TradeReversed { date trade document };
            is_bank(bank) => BankSecondPersonSet { bank required document };
        }
        Emissions(EmissionsEvent) {
            holds(account) =>
                InstallationsSet { account installations } MeasureRecorded { account measure }
                InstallationsVerified { account year verified }
                EmissionsDeclared { account year declarations };
            holds(account) || is_bank(bank) => IntensityConsentSet { account bank until };
        }
        Freeze(FreezeEvent) {
            holds(account) =>
                Frozen { freeze target account court document stayed }
                FreezeLifted { freeze account document stayed }
                FreezeExpired { freeze account stayed }
                FreezeExpirySet { freeze account expires_on document }
                FreezeQueued { freeze account quantity amount };
            true =>
                FreezeAdvanced { freeze account }
                FreezeExecuted { freeze account document document_sha256 }
                FrozenMoneyPaid { freeze account payee document document_sha256 }
                WithdrawalHeld { withdrawal account bank }
                WithdrawalResumed { withdrawal account bank };
        }
        Holder(HolderEvent) {
            true =>
                AccountsLoaded { first count accounts_sha256 document }
                ConsentSet { account bank until };
            is_firm =>
                HoldingMoved {} Reorganised { reorganisation from to province liable }
                AccountClosed { account successor document };
            holds(account) =>
                AccountOpened { account uscc name kind } LimitsSet { account limits document }
                AccountChanged { account uscc name former_uscc former_name document }
                AccountRestricted { account by scope reason document }
                RestrictionLifted { account restriction document };
        }
        Inclusive(InclusiveEvent) {
            is_bank(bank) =>
                VoucherIssued { voucher account platform bank grams amount expires_at }
                VoucherRedeemed { voucher bank };
        }
        Instrument(InstrumentEvent) {
            is_firm => Issued { document };
        }
        Lock(LockEvent) {
            holds(account) || holds(house) =>
                LockOffered { lock account house instrument quantity reference }
                LockAccepted { lock account house } LockReleased { lock account house left }
                LockTaken { lock account house left document }
                LockRestored { lock account house left };
        }
        Pledge(PledgeEvent) {
            holds(pledgor) || is_bank(pledgee) =>
                PledgeProposed { pledge pledgor pledgee instrument quantity from terms expires_at };
            is_party(pledge) =>
                PledgeAccepted { pledge } PledgeDeclined { pledge } PledgeExpired { pledge }
                PledgeActivated { pledge filing_reference } PledgeAdded { pledge quantity }
                PledgeReleased { pledge quantity left document }
                PledgeCeilingSet { pledge ceiling document } VerificationCodeIssued { pledge }
                MarginCalled { pledge price date cure_deadline } MarginCured { pledge price date }
                PledgeDefaulted { pledge claim evidence_sha256 } ClaimPaid { pledge amount left }
                ClaimCorrected { pledge claim evidence_sha256 } PledgeEnforcing { pledge document }
                PledgedSold { pledge date trade quantity left }
                ProceedsPaid { pledge amount disposed } PledgeRestored { pledge quantity amount }
                SubstitutionOffered { pledge substitution } SubstitutionEnded { pledge }
                Substituted { pledge instrument quantity };
            holds(account) || is_bank(bank) =>
                PledgeDrafted { account bank draft } DraftAccepted { account bank pledge };
            is_party(pledge)
                || (awaits.follows_both_parties() && amendment.assignee.as_ref().is_some_and(is_bank)) =>
                AmendmentProposed { pledge quantity amendment awaits };
            is_party(pledge) || assignee.as_ref().is_some_and(is_bank) =>
                AmendmentDeclined { pledge assignee has_expired };
            is_party(pledge) || amendment.assignee.as_ref().is_some_and(is_bank)
                || insurer.as_ref().is_some_and(holds) =>
                PledgeAmended { pledge quantity amendment insurer confirmation };
            is_party(pledge) || holds(insurer) =>
                InsurerNamed { pledge insurer policy } InsurerRemoved { pledge insurer }
                ClaimTakenOver { pledge insurer amount } ProceedsForwarded { pledge insurer amount };
            holds(account) || is_bank(bank) =>
                SearchConsentSet { account bank until } UndertakingEnded { undertaking account bank }
                UndertakingFulfilled { undertaking account bank pledge };
            holds(account) || is_bank(&terms.bank) => UndertakingMade { account terms };
            holds(account) => UndertakingPostponed { undertaking account reason };
            !is_firm => ProceedsTaken {};
        }
        PreTrade(PreTradeEvent) {
            holds(account) =>
                AllowancesReserved { date account instrument quantity } OrderNamed { account order }
                ReservedAllowancesReleased { date account instrument quantity }
                MoneyReserved { date account bank amount }
                ReservedMoneyReleased { date account bank amount }
                ProceedsExpected { date account bank amount };
        }
        Proof(ProofEvent) {
            holds(&report.account) => EncumbrancesCertified { report };
        }
        Repo(RepoEvent) {
            holds(&terms.seller) || holds(&terms.buyer) => RepoProposed { repo terms expires_at };
            holds(seller) || holds(buyer) =>
                RepoOpened { repo seller buyer } RepoDeclined { repo seller buyer reason }
                RepoReturned { repo seller buyer } RepoReturnMissed { repo seller buyer reason }
                RepoFailed { repo seller buyer reason } RepoExpired { repo seller buyer };
        }
        Roster(RosterEvent) {
            true =>
                PersonSuspended { identity reason } PersonReinstated { identity document }
                ApplicationAccepted { sha256 participant identity effects document };
        }
        Settlement(SettlementEvent) {
            holds(account) =>
                ObjectionRaised { date account text } ObjectionResolved { date account resolution }
                TonnesCovered { date trade account instrument owed }
                TonnesReturned { account instrument owed };
            holds(&notice.applicant) => AuctionAnnounced { auction notice };
            // The proto message of this event has no field for its parties.
            is_firm => TopupsShortened { date deadline parties document };
            !is_firm => ReserveToppedUp { date trade };
        }
    }
}
