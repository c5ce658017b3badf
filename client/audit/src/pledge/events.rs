//! The events of pledges, undertakings and insurers.

use crate::journal::event::topic_events;

topic_events! {
    /// A pledgor offered allowances as collateral.
    40 PledgeProposed (Pledge, since 1, Derived, Alone) {
        pledge: u64, pledgor: u64, pledgee: u64, instrument: Instrument, tonnes: i64,
        from: FreePart, terms: PledgeTerms, expires_at_ms: i64,
    }
    /// The pledgee accepted the offer.
    41 PledgeAccepted (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledge offer was declined, or was ended by a court freeze.
    42 PledgeDeclined (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledge offer expired.
    43 PledgeExpired (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledge became active.
    44 PledgeActivated (Pledge, since 1, Derived, Checker) {
        parties: PledgeParties, filing_reference: String,
    }
    /// The pledgor added collateral.
    45 PledgeAdded (Pledge, since 1, Derived, Alone) { parties: PledgeParties, tonnes: i64, }
    /// Collateral was returned to the pledgor.
    46 PledgeReleased (Pledge, since 1, Derived, Depends) {
        parties: PledgeParties, tonnes: i64, left: i64, document: String,
    }
    /// A margin call was made, because the settled close fell below the warning line.
    47 MarginCalled (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, price_fen: i64, date: Date, cure_deadline_ms: i64,
    }
    /// A margin call was cured by a higher price or more collateral.
    48 MarginCured (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, price_fen: i64, date: Date,
    }
    /// The pledgee declared a default.
    49 PledgeDefaulted (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, claim_fen: i64, evidence_sha256: [u8; 32],
    }
    /// Enforcement began, so the collateral may be sold.
    50 PledgeEnforcing (Pledge, since 1, Derived, Checker) {
        parties: PledgeParties, document: String,
    }
    /// Collateral was sold. The next event settles the trade.
    51 PledgedSold (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, date: Date, trade: u64, tonnes: i64, left: i64,
    }
    /// The pledgee received its share of a sale's proceeds.
    52 ProceedsPaid (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, fen: i64, disposed: bool,
    }
    /// The pledgor offered substitute collateral.
    53 SubstitutionOffered (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, other: OtherTonnes,
    }
    /// The pledgee accepted the substitute collateral.
    54 Substituted (Pledge, since 1, Derived, Alone) {
        parties: PledgeParties, instrument: Instrument, tonnes: i64,
    }
    /// An offer of substitute collateral ended, and its allowances were returned.
    55 SubstitutionEnded (Pledge, since 1, Derived, Alone) { parties: PledgeParties, }
    /// A pledgee withdrew proceeds from the market.
    56 ProceedsTaken (General, since 1, Fixed, Alone) {}
    /// The last day on which an instrument can be used for compliance was set or removed.
    59 UsableUntilSet (Pledge, since 1, Derived, Alone) {
        instrument: Instrument, usable_until: Option<Date>,
    }
    /// The pledgor made a payment on the pledgee's claim.
    72 ClaimPaid (Pledge, since 8, Derived, Alone) {
        parties: PledgeParties, fen: i64, left_fen: i64,
    }
    /// A firm undertook to pledge a part of a future allocation. The undertaking is identified by
    /// this event's number.
    219 UndertakingMade (Undertaking, since 15, None, Alone) {
        account: u64, terms: UndertakingTerms,
    }
    /// An undertaking ended without an offer.
    220 UndertakingEnded (Undertaking, since 15, None, Alone) {
        undertaking: u64, account: u64, bank: u64,
    }
    /// An undertaking became the offer of a pledge. The next event records that offer.
    221 UndertakingFulfilled (Undertaking, since 15, None, Alone) {
        undertaking: u64, account: u64, bank: u64, pledge: u64,
    }
    /// An undertaking's offer was rejected with this reason code. The undertaking stays open.
    222 UndertakingPostponed (Undertaking, since 15, None, Alone) {
        undertaking: u64, account: u64, reason: String,
    }
    /// The pledgor named the insurer of a pledge.
    223 InsurerNamed (Insurance, since 15, None, Alone) {
        parties: PledgeParties, insurer: u64, policy: String,
    }
    /// The pledgee removed the insurer of a pledge.
    224 InsurerRemoved (Insurance, since 15, None, Alone) { parties: PledgeParties, insurer: u64, }
    /// The insurer paid the pledgee the outstanding claim, and took the claim over.
    225 ClaimTakenOver (Insurance, since 15, Fixed, Alone) {
        parties: PledgeParties, insurer: u64, fen: i64,
    }
    /// The payment in the previous event was passed on to the insurer that holds the claim.
    226 ProceedsForwarded (Insurance, since 15, Fixed, Alone) {
        parties: PledgeParties, insurer: u64, fen: i64,
    }
    /// A sale of collateral was reversed. The tonnes are pledged again, and `fen` is owed again.
    231 PledgeRestored (Pledge, since 16, Derived, Alone) {
        parties: PledgeParties, tonnes: i64, fen: i64,
    }
    /// The pledgee replaced its claim, which ends a permission to sell the collateral.
    241 ClaimCorrected (Pledge, since 16, Derived, Alone) {
        parties: PledgeParties, claim_fen: i64, evidence_sha256: [u8; 32],
    }
    /// A party proposed an amendment or agreed to it, and another party must still agree.
    197 AmendmentProposed (Pledge, since 17, None, Alone) {
        parties: PledgeParties, tonnes: i64, amendment: Box<Amendment>, awaits: LoanParty,
    }
    /// An amendment took effect. Officers took part if it has a confirmation.
    198 PledgeAmended (Pledge, since 17, None, Depends) {
        parties: PledgeParties, tonnes: i64, amendment: Box<Amendment>, insurer: Option<u64>,
        confirmation: String,
    }
    /// A pending amendment was declined. Without one, an agreed sale was withdrawn.
    199 AmendmentDeclined (Pledge, since 17, None, Alone) {
        parties: PledgeParties, assignee: Option<u64>, expired: bool,
    }
    /// A bank drafted a contract for a firm.
    254 PledgeDrafted (Pledge, since 17, None, Alone) {
        account: u64, bank: u64, draft: Box<PledgeDraft>,
    }
    /// A firm accepted a bank's draft. The next event records the pledge's offer.
    255 DraftAccepted (Pledge, since 17, None, Alone) { account: u64, bank: u64, pledge: u64, }
    /// A firm allowed a bank to search its encumbrances until a date, or withdrew that consent.
    238 SearchConsentSet (Disclosure, since 16, None, Alone) {
        account: u64, bank: u64, until: Option<Date>,
    }
    /// A party got a new verification code for a pledge.
    240 VerificationCodeIssued (Disclosure, since 16, None, Alone) { parties: PledgeParties, }
}
