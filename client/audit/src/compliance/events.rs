//! The events of allocation, surrender, offsets, carry-over and compliance files.

use crate::journal::event::topic_events;

topic_events! {
    /// An account was assigned to a province.
    90 ProvinceAssigned (Compliance, since 1, Fixed, Alone) {
        account: u64, province: u8, document: String,
    }
    /// A province allocated allowances to a firm, or allowances were recalled.
    91 Allocated (Compliance, since 1, Fixed, Checker) {
        allocation: u64, province: u8, allocated: AllocationKind, document: String,
    }
    /// A firm's verified emissions were recorded.
    92 EmissionsRecorded (Compliance, since 1, Fixed, Alone) {
        emissions: u64, account: u64, year: u64, tonnes: i64, report_sha256: [u8; 32],
    }
    /// A record of verified emissions was replaced by a corrected record.
    93 EmissionsCorrected (Compliance, since 1, Fixed, Checker) {
        emissions: u64, corrects: u64, account: u64, tonnes: i64, report_sha256: [u8; 32],
        document: String,
    }
    /// A firm applied to surrender, and the units were set aside.
    94 SurrenderApplied (Compliance, since 1, Fixed, Alone) {
        surrender: u64, province: u8, year: u64,
    }
    /// A surrender was approved, and the units were retired.
    95 SurrenderApproved (Compliance, since 1, Fixed, Alone) { surrender: u64, }
    /// A surrender was declined, and the units were returned to the firm.
    96 SurrenderDeclined (Compliance, since 1, Fixed, Alone) { surrender: u64, reason: String, }
    /// Allowances of an older vintage were carried over into a later vintage.
    97 CarriedOver (Compliance, since 1, Fixed, Checker) {
        carry_over: u64, sold_from: Date, sold_to: Date, net_sold: i64, document: String,
    }
    /// A holder permanently cancelled units.
    98 UnitsCancelled (Compliance, since 1, Fixed, Alone) {
        cancellation: u64, beneficiary: String, reason: String,
    }
    /// Allowances were transferred without a trade.
    99 Transferred (Compliance, since 1, Fixed, Checker) {
        cause: TransferCause, document: String, document_sha256: [u8; 32],
    }
    /// A firm asked another holder to surrender allowances on its behalf.
    101 HelpAsked (Compliance, since 7, Fixed, Alone) {
        surrender: u64, account: u64, helper: u64, province: u8, year: u64, instrument: Instrument,
        tonnes: i64,
    }
    /// The holder that was asked (the helper) agreed, and its allowances were set aside for the
    /// firm's surrender.
    102 HelpGiven (Compliance, since 7, Fixed, Alone) { surrender: u64, account: u64, }
    /// The helper's allowances were surrendered for the firm.
    103 HelpApproved (Compliance, since 7, Fixed, Alone) { surrender: u64, account: u64, }
    /// The firm, its helper or its province declined the assisted surrender.
    104 HelpDeclined (Compliance, since 7, Fixed, Alone) {
        surrender: u64, account: u64, helper: u64, reason: String,
    }
    /// A province surrendered, from its own account, allowances that it had withheld from a firm.
    105 SurrenderEntrusted (Compliance, since 7, Fixed, Checker) {
        surrender: u64, account: u64, province: u8, year: u64, instrument: Instrument, tonnes: i64,
        allocation: u64, document: String,
    }
    /// The CCER registry reported that it has frozen reductions, which a firm can then use as an
    /// offset.
    106 OffsetReceived (Offset, since 9, None, Alone) {
        offset: u64, item: OffsetItem, refusal: Option<OffsetRefusal>,
    }
    /// A firm applied to surrender tonnes of an offset.
    107 OffsetApplied (Offset, since 9, None, Alone) {
        surrender: u64, offset: u64, account: u64, province: u8, year: u64, tonnes: i64,
    }
    /// The CCER registry was instructed to cancel or release reductions.
    108 OffsetInstructed (Offset, since 9, None, Alone) {
        instruction: u64, offset: u64, account: Option<u64>, part: u64, kind: InstructionKind,
        tonnes: i64, surrender: Option<u64>, reason: String,
    }
    /// The CCER registry executed an instruction, or refused it permanently.
    109 OffsetAnswered (Offset, since 9, None, Alone) {
        instruction: u64, account: Option<u64>, refused: bool, answer: String,
    }
    /// A firm's carry-over limit was set.
    110 CarryOverLimitFixed (CarryOver, since 9, None, ByTopic) { limit: CarryOverLimit, }
    /// A firm applied for a carry-over, and the allowances were set aside.
    111 CarryOverApplied (CarryOver, since 9, Derived, Alone) {
        application: u64, account: u64, from: Instrument, to: Instrument, tonnes: i64,
    }
    /// A carry-over application was processed, and the allowances became the later vintage.
    112 CarryOverProcessed (CarryOver, since 9, Derived, ByTopic) {
        application: u64, carry_over: u64, document: String,
    }
    /// A carry-over application was declined, and the allowances were returned to the firm.
    113 CarryOverDeclined (CarryOver, since 9, Derived, Alone) { application: u64, reason: String, }
    /// The quantity still to be recalled from an account was set. Zero ends the claim.
    191 PendingRecallSet (Recall, since 13, Derived, Checker) {
        account: u64, instrument: Instrument, tonnes: i64, document: String,
    }
    /// The upload of a compliance file began. The file's id is derived from this event's number.
    204 FileBegun (File, since 15, None, Alone) { header: FileHeader, }
    /// Rows of a compliance file were uploaded. They have no effect yet.
    205 FilePartUploaded (File, since 15, None, Alone) { file: u64, part: u32, rows: Vec<FirmRow>, }
    /// A compliance file was removed before its approval.
    206 FileDiscarded (File, since 15, None, Alone) { file: u64, }
    /// A compliance file was approved. Later log entries apply its parts.
    207 FileApproved (File, since 15, None, ByTopic) { file: u64, }
    /// The events from here to [`EventKind::FilePartApplied`] are the effects of the part's rows.
    208 FilePartStarted (File, since 15, None, Alone) { file: u64, part: u32, }
    /// A part of a compliance file was applied, except for the `refused` rows. The rows of a part
    /// are counted from 0.
    209 FilePartApplied (File, since 15, None, Alone) { file: u64, part: u32, refused: Vec<u32>, }
    /// A deduction from a firm's next allocations was ordered. A negative quantity cancels a part
    /// of earlier deductions.
    210 DeductionOrdered (General, since 15, None, Alone) {
        account: u64, tonnes: i64, reason: String, document: String,
    }
    /// Allowances were withheld from an allocation for deductions. A negative quantity is to be
    /// withheld again from later allocations.
    211 DeductionWithheld (General, since 15, None, Alone) {
        account: u64, instrument: Instrument, tonnes: i64, remaining: i64,
    }
    /// A firm's whole allocation of a vintage was set.
    212 AllocationFinalized (General, since 15, None, Alone) {
        account: u64, instrument: Instrument, tonnes: i64, document: String,
    }
    /// A province notified a firm of its obligation.
    213 ComplianceNoticeIssued (Notice, since 15, None, Alone) {
        account: u64, year: u64, obligation: i64, deadline: Date, document: String,
    }
    /// A province confirmed that a firm has met its obligation.
    214 ComplianceCertificateIssued (Notice, since 15, None, Alone) {
        account: u64, year: u64, obligation: i64, in_time: i64, document: String,
    }
    /// Allowances were moved to `registered` for a pending recall when a settlement day opened.
    237 RecallSecured (Recall, since 16, Derived, Alone) { account: u64, }
    /// The steps of a firm's allocation from before its import were recorded, or replaced.
    242 EntitlementCarried (General, since 16, None, ByTopic) {
        account: u64, instrument: Instrument, given: i64, withheld: i64, due: Option<i64>,
        document: String,
    }
    /// Tonnes of a firm's open entitlement passed to its heir.
    244 EntitlementInherited (General, since 16, None, Alone) {
        from: u64, to: u64, instrument: Instrument, given: i64, withheld: i64,
    }
}
