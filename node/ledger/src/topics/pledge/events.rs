//! The events of the topic `pledge`, and the subjects under which they are indexed.

use super::{
    Amendment, LoanParty, PledgeDraft, PledgeRef, PledgeTerms, Substitution, UndertakingTerms,
};
use crate::base::types::{
    AccountId, BankId, Date, Fen, FreePosition, InstrumentCode, LedgerTime, PledgeId, Price,
    Quantity, TradeNumber,
};
use crate::journal::{Subject, topic_events};

topic_events! {
    PledgeEvent;

    /// The pledgor paid all or part of the debt that the pledge secures. If the debt is paid in
    /// full, a `PledgeReleased` event follows.
    ClaimPaid = 72 {
        pledge: PledgeRef,
        amount: Fen,
        /// The remaining claim.
        left: Fen,
    }
    /// A pledgor offered collateral, which is now reserved.
    PledgeProposed = 40 {
        pledge: PledgeId,
        /// The account that owns the collateral.
        pledgor: AccountId,
        /// The bank to which the collateral is offered.
        pledgee: BankId,
        instrument: InstrumentCode,
        quantity: Quantity,
        /// The position from which the collateral was taken.
        from: FreePosition,
        /// The terms of the pledge contract.
        terms: Box<PledgeTerms>,
        /// The deadline for accepting the offer.
        expires_at: LedgerTime,
    }
    /// The pledgee accepted the offer.
    PledgeAccepted = 41 {
        pledge: PledgeRef,
    }
    /// The offer of a pledge was declined, or a court freeze took priority over it.
    PledgeDeclined = 42 {
        pledge: PledgeRef,
    }
    /// The offer of a pledge expired without being accepted.
    PledgeExpired = 43 {
        pledge: PledgeRef,
    }
    /// The pledge became active.
    PledgeActivated = 44 {
        pledge: PledgeRef,
        /// The filing reference in the movable-property register.
        filing_reference: String,
    }
    /// The pledgor added collateral.
    PledgeAdded = 45 {
        pledge: PledgeRef,
        /// The quantity added.
        quantity: Quantity,
    }
    /// Collateral was released to the pledgor.
    PledgeReleased = 46 {
        pledge: PledgeRef,
        quantity: Quantity,
        /// The remaining collateral. The pledge has ended if this is 0.
        left: Quantity,
        /// Reference of a court's order. Empty if the pledgee released the collateral.
        document: String,
    }
    /// A margin call was issued, because the collateral's value fell below the contract's
    /// quantity times its warning price.
    MarginCalled = 47 {
        pledge: PledgeRef,
        /// The closing price.
        price: Price,
        date: Date,
        /// The time by which the pledgor must add collateral.
        cure_deadline: LedgerTime,
    }
    /// A margin call ended, because the pledgor added collateral or the price rose.
    MarginCured = 48 {
        pledge: PledgeRef,
        /// The closing price at which the collateral was valued.
        price: Price,
        date: Date,
    }
    /// The pledgee declared that the pledgor has defaulted.
    PledgeDefaulted = 49 {
        pledge: PledgeRef,
        /// The amount owed.
        claim: Fen,
        /// Hash of the evidence.
        evidence_sha256: [u8; 32],
    }
    /// Enforcement began, so the collateral may be sold.
    PledgeEnforcing = 50 {
        pledge: PledgeRef,
        /// Reference of the agreement or court judgment that permits the sale.
        document: String,
    }
    /// Collateral was sold. The next event settles the trade.
    PledgedSold = 51 {
        pledge: PledgeRef,
        /// The trade's day.
        date: Date,
        trade: TradeNumber,
        quantity: Quantity,
        /// The remaining collateral.
        left: Quantity,
    }
    /// The pledgee received its share of the sale's proceeds.
    ProceedsPaid = 52 {
        pledge: PledgeRef,
        amount: Fen,
        /// Whether the pledge has ended. If so, the remaining collateral was returned to the
        /// pledgor.
        disposed: bool,
    }
    /// The pledgor offered substitute collateral, which is now reserved.
    SubstitutionOffered = 53 {
        pledge: PledgeRef,
        /// The offered collateral.
        substitution: Box<Substitution>,
    }
    /// The pledgee accepted the substitute collateral, and the original collateral was
    /// released.
    Substituted = 54 {
        pledge: PledgeRef,
        /// The instrument of the released collateral.
        instrument: InstrumentCode,
        quantity: Quantity,
    }
    /// An offer of substitute collateral ended, and that collateral was returned.
    SubstitutionEnded = 55 {
        pledge: PledgeRef,
    }
    /// A pledgee bank withdrew money that it had received from sales of collateral or from
    /// pledgors' payments.
    ProceedsTaken = 56 {}
    /// The maximum secured amount of a pledge was set.
    PledgeCeilingSet = 176 {
        pledge: PledgeRef,
        ceiling: Fen,
        /// Reference of the court's ruling. It is empty if the pledge offer itself stated the
        /// amount.
        document: String,
    }
    /// The prices for margin calls were set when a day was finalized. Each is the average price
    /// of an instrument's delivered listed trades on that day.
    MarginPricesSet = 177 {
        date: Date,
        prices: Vec<(InstrumentCode, Price)>,
    }
    /// A firm undertook to pledge. The undertaking's id is derived from this event's number.
    UndertakingMade = 219 {
        account: AccountId,
        terms: Box<UndertakingTerms>,
    }
    /// An undertaking ended without an offer.
    UndertakingEnded = 220 {
        undertaking: u64,
        account: AccountId,
        bank: BankId,
    }
    /// An undertaking became the offer of this pledge, whose event follows.
    UndertakingFulfilled = 221 {
        undertaking: u64,
        account: AccountId,
        bank: BankId,
        pledge: PledgeId,
    }
    /// An undertaking's offer was rejected with this reason code. The undertaking stays open.
    UndertakingPostponed = 222 {
        undertaking: u64,
        account: AccountId,
        reason: String,
    }
    /// The pledgor named the insurer of a pledge.
    InsurerNamed = 223 {
        pledge: PledgeRef,
        insurer: AccountId,
        policy: String,
    }
    /// The pledgee removed the insurer of a pledge.
    InsurerRemoved = 224 {
        pledge: PledgeRef,
        insurer: AccountId,
    }
    /// The insurer paid the pledgee the outstanding claim, and took the claim over.
    ClaimTakenOver = 225 {
        pledge: PledgeRef,
        insurer: AccountId,
        amount: Fen,
    }
    /// The proceeds of the previous event went to the insurer that holds the claim.
    ProceedsForwarded = 226 {
        pledge: PledgeRef,
        insurer: AccountId,
        amount: Fen,
    }
    /// A sale of collateral was reversed, and the pledge is as it was before the sale.
    PledgeRestored = 231 {
        pledge: PledgeRef,
        /// The quantity that is pledged again.
        quantity: Quantity,
        /// The part of the claim that is owed again.
        amount: Fen,
    }
    /// A firm allowed a bank to search its encumbrances until a date, or withdrew that consent.
    SearchConsentSet = 238 {
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    }
    /// A party got a new verification code, which is derived from this event's salt.
    VerificationCodeIssued = 240 {
        pledge: PledgeRef,
    }
    /// The pledgee replaced its claim. A permission to sell the collateral has ended.
    ClaimCorrected = 241 {
        pledge: PledgeRef,
        /// The whole claim, including the part that is already paid.
        claim: Fen,
        /// Hash of the evidence.
        evidence_sha256: [u8; 32],
    }
    /// A party proposed an amendment or agreed to it, and another party must still agree.
    AmendmentProposed = 197 {
        pledge: PledgeRef,
        /// The collateral, which a firm's agreement counts towards its daily limit.
        quantity: Quantity,
        amendment: Box<Amendment>,
        awaits: LoanParty,
    }
    /// An amendment took effect.
    PledgeAmended = 198 {
        /// The parties before the amendment.
        pledge: PledgeRef,
        quantity: Quantity,
        amendment: Box<Amendment>,
        insurer: Option<AccountId>,
        /// The officers' document, or an empty text if they took no part.
        confirmation: String,
    }
    /// A pending amendment was declined or withdrawn. Without one, an agreed sale was withdrawn.
    AmendmentDeclined = 199 {
        pledge: PledgeRef,
        /// The bank that was asked to take the pledge over.
        assignee: Option<BankId>,
        /// Whether the amendment or the agreed sale expired instead of being declined.
        has_expired: bool,
    }
    /// A bank drafted a contract for a firm.
    PledgeDrafted = 254 {
        account: AccountId,
        bank: BankId,
        draft: Box<PledgeDraft>,
    }
    /// A firm accepted a bank's draft. The offer of this pledge follows, and is accepted at once.
    DraftAccepted = 255 {
        account: AccountId,
        bank: BankId,
        pledge: PledgeId,
    }
}

impl PledgeEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::PledgeProposed { pledge: id, pledgor, pledgee, .. } => {
                PledgeRef { id, pledgor, pledgee }.subjects().to_vec()
            }
            Self::DraftAccepted { account: pledgor, bank: pledgee, pledge: id } => {
                PledgeRef { id, pledgor, pledgee }.subjects().to_vec()
            }
            Self::PledgeDrafted { account, bank, .. } => {
                vec![Subject::Account(account), Subject::Pledgee(bank)]
            }
            Self::AmendmentProposed { pledge, ref amendment, awaits, .. } => {
                let assignee = amendment.assignee.filter(|_| awaits.follows_both_parties());
                pledge.subjects().into_iter().chain(assignee.map(Subject::Pledgee)).collect()
            }
            Self::PledgeAmended { pledge, ref amendment, insurer, .. } => {
                let others =
                    [amendment.assignee.map(Subject::Pledgee), insurer.map(Subject::Account)];
                pledge.subjects().into_iter().chain(others.into_iter().flatten()).collect()
            }
            Self::AmendmentDeclined { pledge, assignee, .. } => {
                pledge.subjects().into_iter().chain(assignee.map(Subject::Pledgee)).collect()
            }
            Self::PledgeAccepted { pledge }
            | Self::VerificationCodeIssued { pledge }
            | Self::PledgeDeclined { pledge }
            | Self::PledgeExpired { pledge }
            | Self::PledgeActivated { pledge, .. }
            | Self::PledgeAdded { pledge, .. }
            | Self::PledgeReleased { pledge, .. }
            | Self::MarginCalled { pledge, .. }
            | Self::MarginCured { pledge, .. }
            | Self::PledgeDefaulted { pledge, .. }
            | Self::ClaimCorrected { pledge, .. }
            | Self::PledgeEnforcing { pledge, .. }
            | Self::PledgeRestored { pledge, .. }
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
            Self::UndertakingPostponed { account, .. } => vec![Subject::Account(account)],
            Self::UndertakingEnded { account, bank, .. }
            | Self::SearchConsentSet { account, bank, .. }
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
            Self::ProceedsTaken {} => Vec::new(),
            Self::MarginPricesSet { date, .. } => vec![Subject::Day(date)],
        }
    }
}

impl PledgeRef {
    pub(crate) fn subjects(&self) -> [Subject; 3] {
        [Subject::Pledge(self.id), Subject::Account(self.pledgor), Subject::Pledgee(self.pledgee)]
    }
}
