//! Rules broken on purpose in a model: the comparison must notice each.

/// One wrong rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// The closing price loses its half fen.
    CloseRoundedDown,
    /// What was bought today can be sold today.
    SameDayResale,
    /// The limit prices lose their half fen.
    LimitsRoundedDown,
    /// The buyer's cash is looked at before the seller's goods.
    CashCheckedFirst,
    /// A request id gives a rejection only once.
    RejectionsForgotten,
    /// Money crosses banks without a leg between the banks.
    InterbankLegMissing,
    /// A chunk that is sent again tells today's count, not the first one.
    ResentChunkRecounted,
    /// Voided trades stay in the clearing.
    VoidedTradeCleared,
    /// A re-sent delivery step delivers again what was held.
    HeldRetriedByDelivery,
    /// A held trade of an automatic day waits for the deadline, although its top-up has arrived.
    TopUpIsNotNoticed,
    /// Who proposed may approve.
    MakerApproves,
    /// The hash of what was proposed lets another content pass.
    OtherContentApproved,
    /// Of books that are refused the accounts before the fault stay open.
    RefusedBooksKeptInPart,
    /// A withdrawal leaves the market when it is asked for.
    WithdrawalPaidWhenAsked,
    /// A bank confirms another bank's withdrawal.
    ForeignWithdrawalConfirmed,
    /// The reserve pays the whole trade, not what the buyer lacks.
    ReservePaysWholeTrade,
    /// What is paid back to the reserve is still owed.
    RepaymentForgotten,
    /// Payment instructions leave covered trades out.
    CoveredTradeNotPaid,
    /// A province approves what another's firm asked.
    ForeignSurrenderApproved,
    /// Reductions meet more than their share of an obligation.
    ReductionsWithoutLimit,
    /// A year takes allowances of any vintage.
    OldVintageSurrendered,
    /// The limit of a carry-over is rounded up.
    CarryOverRoundedUp,
    /// A last usable day binds pledges only.
    LastDayForgotten,
    /// A suspension hides a dispute.
    DisputeSuspendedToo,
    /// A frozen account of a province allocates.
    FrozenProvinceAllocates,
    /// The time for top-ups runs on while a day is suspended.
    TopupsRunWhileSuspended,
    /// A repo opens although its return fell due while it was on offer.
    RepoOpenedWhenDue,
    /// A pledge is accepted and recognised after its loan's maturity.
    OverdueLoanPledged,
    /// A carry-over counts days that can still be opened.
    SalesStillToCome,
    /// A repeat is known by how it is written.
    RepeatsKnownByBytes,
    /// One payment of a bank is booked again under another request id.
    PaymentBookedTwice,
    /// More of a payment in suspense is given away than had come.
    SuspensePaymentGivenTwice,
    /// Corrected emissions are added to those before.
    CorrectionAdded,
    /// A frozen account surrenders, cancels, carries over and is transferred from.
    FrozenAccountGives,
    /// A margin price below the warning line calls for nothing.
    MarginCallMissed,
    /// A pledge is changed by who has seen an older version of it.
    OldVersionTaken,
    /// An offer is accepted after its time.
    LateAcceptanceTaken,
    /// A pledge is released although a court keeps it.
    StayForgotten,
    /// A part is released although the rest does not cover the loan.
    ReleasedBelowCover,
    /// Other tonnes come under the lines of the first ones.
    OldLinesKept,
    /// A default is declared while it can still be cured.
    DefaultBeforeCure,
    /// The pledgee keeps all that a sale brings.
    PledgeeTakesAll,
    /// A freeze takes from trading before it takes from registered.
    TradingFrozenFirst,
    /// A court takes what came from trading before what came from registered.
    TradingExecutedFirst,
    /// A frozen account's trades deliver.
    FrozenAccountTrades,
    /// Tonnes that are pledged are lacking like any others.
    PledgedIsGoodsShort,
    /// A platform credits more than its quota.
    QuotaIgnored,
    /// A bank takes a voucher whose time is over.
    ExpiredVoucherRedeemed,
    /// A repo's return is paid at the price of its opening.
    ReturnAtOpeningPrice,
    /// Who gets a new name keeps the old credit code, also when it changes with it.
    CodeKeptWithNewName,
    /// A row for all takes the place of an earlier one of the instrument or year itself.
    RowForAllBeatsOwn,
    /// Help that a province declines ends in the account of the firm that asked.
    DeclinedHelpGoesToFirm,
    /// An entrusted surrender also meets what the firm has applied for.
    EntrustedBesideApplications,
    /// A limit holds for each deed, not for all of a day together.
    LimitForEachDeed,
    /// What maker and checker ordered uses up what one may do alone.
    OrderCountsAgainstLimit,
    /// One officer commits a firm's assets within the firm's limits.
    OfficerActsForFirmAlone,
    /// A representative and an officer are a pair for an order.
    OfficerPairsWithFirm,
    /// Officers propose an emitter's merger in the place of its province.
    OfficersMergeEmitters,
    /// Trades pass over a restriction.
    RestrictedAccountTrades,
    /// A closed account takes a deposit.
    ClosedAccountTakesDeposit,
    /// A pledgor pays more than is still claimed.
    ClaimOverpaid,
    /// The first trade to arrive opens a day.
    FirstToArriveOpens,
    /// A final day takes no objection.
    FinalDayTakesNoObjection,
    /// Who owes the reserve withdraws.
    DebtorWithdraws,
    /// Tonnes that a trade needs leave `trading`.
    OwedTonnesLeave,
    /// Money that a trade needs leaves its bank.
    OwedMoneyLeaves,
    /// What a seller's own registered tonnes cover is owed to the reserve.
    OwnTonnesAreDebt,
    /// The registry's own money covers no buyer.
    FeesCoverNothing,
    /// Tonnes that went back to the reserve are still owed.
    ReturnedTonnesStillOwed,
    /// A day's fee loses its half fen.
    FeeRoundedDown,
    /// What is paid out of the reserve comes from the fees.
    PayoutAlwaysFromFees,
    /// An offset meets the obligation before the other registry has cancelled it.
    OffsetCountsWhenApproved,
    /// An item that comes again is a second offset.
    ItemReceivedTwice,
    /// A notice's tonnes bound each trade, not all together.
    AuctionTonnesForEachTrade,
    /// A previous close is set although the day before had listed trades.
    CloseSetWithoutGap,
    /// The daily report leaves the earlier totals out.
    EarlierTotalsLeftOut,
    /// A limit of carry-over is more than the firm held.
    LimitBeyondHolding,
    /// A firm that missed a deadline carries over.
    LateFirmCarriesOver,
    /// A holder takes back what the house has accepted.
    HolderEndsLock,
    /// A consent that was ended goes on.
    ConsentNeverEnds,
    /// A surrender has a certificate before its province has approved it.
    ApplicationCertified,
    /// A provincial account sells outside its own auctions.
    ProvinceSellsFreely,
    /// A fee takes money that undelivered trades need.
    FeeTakesOwedMoney,
    /// An offer that was made before a restriction is still accepted.
    RestrictedOfferAccepted,
    /// One officer gives a command that needs two.
    OfficerActsAlone,
    /// Anybody books a receipt or reports a balance.
    OfficerBooksReceipt,
    /// One person commits an account that has no limits.
    RepresentativeActsAlone,
    /// Two identities of one person are maker and checker.
    OnePersonIsTwo,
    /// Officers switch a control off.
    ControlSwitchedOff,
    /// Emissions are recorded for a year that has not begun.
    FutureEmissionsRecorded,
    /// A bank's clerk gives up collateral without a colleague. Only a workload with staff reveals it.
    BankClerkActsAlone,
    /// A pledge is assigned to a bank that has not agreed. Only a workload with amendments reveals it.
    AssigneeIsNotAsked,
    /// The reserve covers any price and any amount.
    CoverWithoutBounds,
    /// A covered purchase is not locked.
    CoverWithoutSecurity,
    /// A debtor of the reserve pledges, locks and gives allowances.
    DebtorGivesAway,
    /// A repo has prices outside the block band.
    RepoAtAnyPrice,
    /// A pledgee claims more than the maximum secured amount.
    ClaimBeyondCeiling,
    /// Failed trades count for the margin price.
    FailedTradeSetsMargin,
    /// One document supports two issuances.
    DocumentUsedTwice,
    /// An event is reversed a second time.
    ReversedTwice,
    /// The reference of a reversed deposit cannot be booked again.
    ReferenceStaysUsed,
    /// A returned excess still counts as surrendered.
    ReturnedExcessStillCounts,
    /// A shortened top-up window leaves the parties no notice period.
    ShortenedWithoutNotice,
    /// A setback of ledger time leaves the running periods as they are.
    SetbackKeepsDeadlines,
    /// Recorded sectors change no limit.
    SectorsIgnored,
    /// A bank's report for an earlier date is compared with today's books.
    ReportComparedWithToday,
    /// Payment instructions omit the legs of repos.
    RepoLegNotInstructed,
    /// New and corrected emissions are due on the year's deadline.
    CorrectionWithoutGrace,
    /// Today's purchases cannot be surrendered.
    PurchasesNotSurrendered,
    /// A parameter contradicts another parameter or the calendar.
    ImplausibleValueAccepted,
    /// The newest queued freeze is the first to get what a freeze releases.
    NewestFreezeServedFirst,
    /// A freeze expires on its last day instead of after it.
    FreezeExpiresEarly,
    /// Payment instructions omit the refund of a reversed trade.
    RefundNotInstructed,
    /// A reversed trade still counts for fees and as a sale.
    ReversedTradeStillCounts,
    /// A pending recall blocks no outflow.
    RecallBlocksNothing,
    /// A purchase that was delivered late does not count as applied for.
    LateDeliveryMakesLate,
    /// A helper's surrender that the province declines gives no days of grace.
    RefusedHelpMakesLate,
    /// An entrusted surrender counts only from the day on which it is made.
    EntrustedSurrenderIsLate,
    /// The proceeds of lent allowances are not locked.
    ProceedsStayFree,
    /// An immediate trade takes what undelivered trades need.
    ImmediateTradeTakesOwedAssets,
    /// Collateral is sold below the block band.
    CollateralSoldAtAnyPrice,
    /// An imported account brings money.
    ImportBringsMoney,
    /// Reserved allowances and money can leave the account.
    ReservedAssetsLeave,
    /// A reservation of money leaves nothing for the trading fee.
    ReservationIgnoresFee,
    /// Reservations stay in force after the day's delivery.
    ReservationsOutliveDelivery,
    /// After a refused row, the next row of its part is not applied.
    RefusedRowStopsPart,
    /// A deduction is ordered again under the same document.
    DeductionOrderedTwice,
    /// A single allocation is accepted although a deduction remains.
    AllocationBypassesDeduction,
    /// A deduction is withheld only from pre-allocations.
    TrueUpNotDeducted,
    /// Withheld allowances do not count as given, so a later file allocates them.
    WithheldIsAllocatedLater,
    /// A final allocation forgives the excess that the firm no longer has.
    ShortRecallForgiven,
    /// A final allocation recalls again what is already pending.
    PendingRecallCountsAsGiven,
    /// A file decides an application whose quantity differs from the row.
    StaleDecisionApplied,
    /// An undertaking becomes an offer without waiting for an allocation.
    UndertakingDueImmediately,
    /// The offer of an undertaking ignores restrictions, debts and pending recalls.
    UndertakingPassesGate,
    /// An insurer releases the collateral without having paid the claim.
    UnpaidClaimWaived,
    /// The bank keeps the proceeds of a claim that the insurer has paid.
    BankPaidTwice,
    /// The bank releases the collateral after the insurer has paid.
    PaidBankReleases,
    /// Payment instructions name the buyer as the payer of the reserve's money.
    LoanNotInstructed,
    /// A bank's report must include interbank payments that are not instructed yet.
    UninstructedMoneyCounts,
    /// A reversal does not change the next charge of trading fees.
    FeesNotAdjusted,
    /// A reversed booking stays in its bank's balances of earlier dates.
    ReversalNotBackdated,
    /// The money of a reversed withdrawal becomes available.
    ReversedWithdrawalIsAvailable,
    /// The buyer of a reversed trade keeps the reserve's money.
    ReversalKeepsDebt,
    /// The reversal of a sale of collateral does not restore the pledge.
    ReversedSaleFreesCollateral,
    /// Repos and the reserve's loans use the close instead of the delivered price.
    CreditAtClosingPrice,
    /// A trade or a release without an id reduces an order's reservation.
    OrderReleasedWithoutId,
    /// A sale backs orders although the buyer has not reserved the money.
    ProceedsOfUnreservedPurchase,
    /// A pending recall moves nothing to `registered`.
    RecallLeavesAllowancesTradable,
    /// A lock's taken quantity still includes a reversed taking.
    ReversedTakingStillCounts,
    /// The report of a search omits active pledges. Only a workload with searches reveals it.
    ReportOmitsPledges,
    /// Another spelling of an installation's name adds a second installation.
    SpellingAddsInstallation,
    /// The correction of a declared month is flagged as late.
    CorrectedMonthIsLate,
    /// A factor's first row applies instead of its latest row.
    OldestFactorApplies,
    /// A bank gets a certificate of intensity without the firm's consent.
    IntensityWithoutConsent,
}

impl Planted {
    /// The wrong rules that only a workload with installations can reveal.
    pub const OF_EMISSIONS: [Self; 4] = [
        Self::SpellingAddsInstallation,
        Self::CorrectedMonthIsLate,
        Self::OldestFactorApplies,
        Self::IntensityWithoutConsent,
    ];

    /// The wrong rules that the default workload can reveal. It reverses no taken lock, so
    /// [`Self::ReversedTakingStillCounts`] has its own test.
    pub const ALL: &[Self] = &[
        Self::CloseRoundedDown,
        Self::SameDayResale,
        Self::LimitsRoundedDown,
        Self::CashCheckedFirst,
        Self::RejectionsForgotten,
        Self::InterbankLegMissing,
        Self::ResentChunkRecounted,
        Self::VoidedTradeCleared,
        Self::HeldRetriedByDelivery,
        Self::TopUpIsNotNoticed,
        Self::MakerApproves,
        Self::OtherContentApproved,
        Self::RefusedBooksKeptInPart,
        Self::WithdrawalPaidWhenAsked,
        Self::ForeignWithdrawalConfirmed,
        Self::ReservePaysWholeTrade,
        Self::RepaymentForgotten,
        Self::CoveredTradeNotPaid,
        Self::ForeignSurrenderApproved,
        Self::ReductionsWithoutLimit,
        Self::OldVintageSurrendered,
        Self::CarryOverRoundedUp,
        Self::LastDayForgotten,
        Self::DisputeSuspendedToo,
        Self::FrozenProvinceAllocates,
        Self::TopupsRunWhileSuspended,
        Self::RepoOpenedWhenDue,
        Self::OverdueLoanPledged,
        Self::SalesStillToCome,
        Self::RepeatsKnownByBytes,
        Self::PaymentBookedTwice,
        Self::SuspensePaymentGivenTwice,
        Self::CorrectionAdded,
        Self::FrozenAccountGives,
        Self::MarginCallMissed,
        Self::OldVersionTaken,
        Self::LateAcceptanceTaken,
        Self::StayForgotten,
        Self::ReleasedBelowCover,
        Self::OldLinesKept,
        Self::DefaultBeforeCure,
        Self::PledgeeTakesAll,
        Self::TradingFrozenFirst,
        Self::TradingExecutedFirst,
        Self::FrozenAccountTrades,
        Self::PledgedIsGoodsShort,
        Self::QuotaIgnored,
        Self::ExpiredVoucherRedeemed,
        Self::ReturnAtOpeningPrice,
        Self::CodeKeptWithNewName,
        Self::RowForAllBeatsOwn,
        Self::DeclinedHelpGoesToFirm,
        Self::EntrustedBesideApplications,
        Self::LimitForEachDeed,
        Self::OrderCountsAgainstLimit,
        Self::OfficerActsForFirmAlone,
        Self::OfficerPairsWithFirm,
        Self::OfficersMergeEmitters,
        Self::RestrictedAccountTrades,
        Self::ClosedAccountTakesDeposit,
        Self::ClaimOverpaid,
        Self::FirstToArriveOpens,
        Self::FinalDayTakesNoObjection,
        Self::DebtorWithdraws,
        Self::OwedTonnesLeave,
        Self::OwedMoneyLeaves,
        Self::OwnTonnesAreDebt,
        Self::FeesCoverNothing,
        Self::ReturnedTonnesStillOwed,
        Self::FeeRoundedDown,
        Self::PayoutAlwaysFromFees,
        Self::OffsetCountsWhenApproved,
        Self::ItemReceivedTwice,
        Self::AuctionTonnesForEachTrade,
        Self::CloseSetWithoutGap,
        Self::EarlierTotalsLeftOut,
        Self::LimitBeyondHolding,
        Self::LateFirmCarriesOver,
        Self::HolderEndsLock,
        Self::ConsentNeverEnds,
        Self::ApplicationCertified,
        Self::ProvinceSellsFreely,
        Self::FeeTakesOwedMoney,
        Self::RestrictedOfferAccepted,
        Self::OfficerActsAlone,
        Self::OfficerBooksReceipt,
        Self::RepresentativeActsAlone,
        Self::OnePersonIsTwo,
        Self::ControlSwitchedOff,
        Self::FutureEmissionsRecorded,
        Self::CoverWithoutBounds,
        Self::CoverWithoutSecurity,
        Self::DebtorGivesAway,
        Self::RepoAtAnyPrice,
        Self::ClaimBeyondCeiling,
        Self::FailedTradeSetsMargin,
        Self::DocumentUsedTwice,
        Self::ReversedTwice,
        Self::ReferenceStaysUsed,
        Self::ReturnedExcessStillCounts,
        Self::ShortenedWithoutNotice,
        Self::SetbackKeepsDeadlines,
        Self::SectorsIgnored,
        Self::ReportComparedWithToday,
        Self::RepoLegNotInstructed,
        Self::CorrectionWithoutGrace,
        Self::PurchasesNotSurrendered,
        Self::ImplausibleValueAccepted,
        Self::NewestFreezeServedFirst,
        Self::FreezeExpiresEarly,
        Self::RefundNotInstructed,
        Self::ReversedTradeStillCounts,
        Self::RecallBlocksNothing,
        Self::LateDeliveryMakesLate,
        Self::RefusedHelpMakesLate,
        Self::EntrustedSurrenderIsLate,
        Self::ProceedsStayFree,
        Self::ImmediateTradeTakesOwedAssets,
        Self::CollateralSoldAtAnyPrice,
        Self::ImportBringsMoney,
        Self::ReservedAssetsLeave,
        Self::ReservationIgnoresFee,
        Self::ReservationsOutliveDelivery,
        Self::RefusedRowStopsPart,
        Self::DeductionOrderedTwice,
        Self::AllocationBypassesDeduction,
        Self::TrueUpNotDeducted,
        Self::WithheldIsAllocatedLater,
        Self::ShortRecallForgiven,
        Self::PendingRecallCountsAsGiven,
        Self::StaleDecisionApplied,
        Self::UndertakingDueImmediately,
        Self::UndertakingPassesGate,
        Self::UnpaidClaimWaived,
        Self::BankPaidTwice,
        Self::PaidBankReleases,
        Self::LoanNotInstructed,
        Self::UninstructedMoneyCounts,
        Self::FeesNotAdjusted,
        Self::ReversalNotBackdated,
        Self::ReversedWithdrawalIsAvailable,
        Self::ReversalKeepsDebt,
        Self::ReversedSaleFreesCollateral,
        Self::CreditAtClosingPrice,
        Self::OrderReleasedWithoutId,
        Self::ProceedsOfUnreservedPurchase,
        Self::RecallLeavesAllowancesTradable,
    ];
}
