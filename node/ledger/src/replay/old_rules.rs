//! Every behaviour that a later version of the rules has replaced.

use crate::ledger::Ledger;
use crate::rules::SAFE_BY_DEFAULT;

/// The change that ended an old rule.
#[derive(Clone, Copy)]
enum End {
    /// The activation of this version.
    Version(u32),
    /// `strict` controls under this version or a later one. They always apply from version 17.
    Strict(u32),
    /// The parameter `extra-controls` of version 16. It is always on from version 17.
    ExtraControls,
}

macro_rules! old_rules {
    ($($end:expr => { $($(#[$doc:meta])* $rule:ident,)+ })+) => {
        /// A behaviour of earlier rules.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum OldRule {
            $($($(#[$doc])* $rule,)+)+
        }

        impl OldRule {
            #[inline]
            const fn end(self) -> End {
                use End::{ExtraControls, Strict, Version};
                match self {
                    $($(Self::$rule)|+ => $end,)+
                }
            }
        }
    };
}

impl OldRule {
    /// Returns whether a version of the rules has this behaviour, at least in one mode of controls.
    pub(crate) const fn is_part_of(self, version: u32) -> bool {
        match self.end() {
            End::Version(end) => version < end,
            End::Strict(_) | End::ExtraControls => version < SAFE_BY_DEFAULT,
        }
    }
}

impl Ledger {
    /// Returns whether an old rule is in force. Under the newest rules, it never is.
    ///
    /// It is inlined, so that a caller with a constant rule pays only for that rule's comparison.
    #[inline(always)]
    pub(crate) fn replays(&self, rule: OldRule) -> bool {
        let version = self.rules_version();
        rule.is_part_of(version)
            && match rule.end() {
                End::Version(_) => true,
                End::Strict(since) => version < since || !self.is_strict(),
                End::ExtraControls => !self.has_extra_controls(),
            }
    }
}

old_rules! {
    Version(2) => {
        /// Surrenders and carry-overs ignored an instrument's last usable day.
        UseAfterLastDay,
    }
    Version(3) => {
        /// A learner could not become a voter while its city was out of the quorum.
        NoPromotionWhileCityIsOut,
        /// A city that was rejoining the quorum could not leave again.
        ReturningCityCannotLeave,
    }
    Version(4) => {
        /// A carry-over's net sales could include a day that could still be opened.
        CarryOverCountsOpenableDays,
        /// A frozen provincial account could allocate allowances.
        FrozenProvincesAllocate,
        /// One maker could use up the limit on open proposals.
        NoLimitPerMaker,
        /// A pledge could be accepted or activated after its loan's maturity.
        PledgesOpenAfterMaturity,
        /// A repo could open although its return leg had fallen due since the offer.
        ReposOpenAfterReturnDate,
        /// The closes of a disputed day did not count as disputed while it was suspended.
        SuspensionHidesDispute,
        /// The top-up window kept running while its day was suspended.
        TopupsRunWhileSuspended,
    }
    Version(5) => {
        /// A payment could be booked twice under one bank reference.
        BankReferencesAreIgnored,
        /// `1000` and `1000.00` under one request id counted as different requests.
        RetriesCompareByBytes,
        /// Events had no salt.
        UnsaltedEvents,
    }
    Version(7) => {
        /// No parameter named the vintages that could be surrendered for a year.
        FixedVintages,
        /// A pre-allocation had no limit.
        UnlimitedPreAllocations,
    }
    Version(8) => {
        /// Only a sale could end a pledge under enforcement.
        EnforcementIsFinal,
        /// Any change of a pledge voided a proposal to enforce it.
        EnforcementNeedsExactVersion,
        /// A firm learned the maker of another firm's proposal by trying to withdraw it.
        MakersAreRevealed,
        /// One person could commit all of a firm's assets.
        NoDailyLimits,
        /// Only a firm's shared identity could act on its pledges.
        NoRepresentatives,
        /// No province decided on a merger or a division, and no register listed them.
        UnreviewedReorganisations,
    }
    Version(9) => {
        /// Officers' carry-overs were limited only by net sales.
        CarryOverIgnoresFixedLimits,
        /// An account that owed the reserve could withdraw money.
        DebtorsWithdraw,
        /// A pledge could default on a close that the exchange had not confirmed.
        DefaultOnUnconfirmedClose,
        /// A trade could not belong to an auction.
        NoAuctions,
        /// The top-up deadline ended all retries, and a held trade then failed without cover.
        NoCoverOfDefaults,
        /// A firm could object any number of times, but only until the day was final.
        ObjectionsEndAtFinalization,
        /// The first trade to arrive set the opening price, instead of the earliest trade.
        OpeningPriceByArrival,
        /// A repo could return after its instrument's last usable day.
        ReposOutliveVintage,
        /// A participant could take out assets that its undelivered trades needed.
        RequestsIgnoreTrades,
        /// A pledge could become active with a disputed close, or with expiring collateral.
        UnsoundCollateral,
        /// The vintage 2019, which was never issued separately, could be registered.
        Vintage2019IsAllowed,
    }
    Version(10) => {
        /// Short responses of one log entry did not share a record.
        OneRecordPerResponse,
        /// Opening a day rewrote the balances of every account that had bought.
        OpeningRewritesBalances,
    }
    Version(12) => {
        /// An impossible state neither rejected the command nor stopped the node.
        FaultsAreIgnored,
        /// A parameter's date could contradict another parameter or the calendar.
        ImplausibleDates,
        /// The banks' payment instructions left out the payments of repo legs.
        InstructionsOmitRepos,
        /// The ledger did not record which documents had supported an issuance.
        IssuancesAreNotIndexed,
        /// A firm got no extra time after a correction or a declined surrender.
        NoGracePeriods,
        /// An officer could not decline an offer of collateral.
        OfficersCannotDeclineOffers,
        /// The references of offsets were compared without normalization.
        OffsetReferencesAreExact,
        /// Fees, repayments and repo returns could take assets that undelivered trades needed.
        PaymentsIgnoreTrades,
        /// A provincial account could sell outside its own auctions.
        ProvincesSellFreely,
        /// Allowances could not leave `pending_in` on the day of their purchase.
        PurchasesCannotBeSurrendered,
        /// A restriction blocked neither the cover of a default nor an earlier offer.
        StepsIgnoreRestrictions,
        /// A bank's report was compared with the current books, whatever its date.
        UndatedBankBalances,
    }
    Version(13) => {
        /// A bank got no event when a freeze held an open withdrawal.
        BanksMissFreezes,
        /// A late delivery or a province's late decision made a firm's surrender late.
        DelaysAreNotExcused,
        /// One officer could decline a pledge that the bank had accepted.
        OneOfficerDeclinesPledges,
        /// Reversing a document's last issuance freed the document.
        OnlyLastIssuanceIsIndexed,
        /// The rejection of a repo's leg revealed a party's balances.
        RepoRejectionsShowBalances,
    }
    Version(16) => {
        /// A province could announce the same allowances in several auctions.
        AuctionsShareAllowances,
        /// Only the last proof certificate about a subject could be reused.
        CertificatesAreSharedByCallers,
        /// A closed account could object to a statement.
        ClosedAccountsObject,
        /// A correction of emissions belonged to the province of the corrected entry.
        CorrectionsKeepProvince,
        /// The lines of a batch of inclusive credits were not stored.
        CreditLinesAreDropped,
        /// Failed trades moved the price that limits repos and the reserve's loans.
        CreditUsesPublishedClose,
        /// A carry-over's cut-off date could be set to a day after its deadline.
        CutOffAfterDeadline,
        /// A trade that the exchange had omitted from a disputed day could never settle.
        DisputedDaysRefuseTrades,
        /// Entitlements were computed from the entries, and only compliance files obeyed them.
        EntitlementsAreComputed,
        /// A word for "none" counted as the reason for an exemption.
        ExemptionsNeedNoReason,
        /// Each charge of trading fees summed the days' trades again.
        FeesAreNotAccrued,
        /// A freeze stayed a pledge before it queued behind other freezes.
        FreezesStayPledgesFirst,
        /// A reversal did not restore the debts, security, pledges and fees of its booking.
        IncompleteReversals,
        /// Payment instructions had only trades and repo legs. A payment between banks counted in
        /// their balances before it was instructed.
        InstructionsIgnorePostings,
        /// A jump of ledger time made stored responses expire.
        JumpsExpireResponses,
        /// A firm got no grace period for allowances that were allocated after its due date.
        LateAllocationsAreNotExcused,
        /// A stored rejection had its English sentence from `message/frozen.txt`, and no id.
        MessagesAreSentences,
        /// Another firm's repo offer or request for help prevented an account's closure.
        OffersBlockClosure,
        /// The outcome of a closed proposal was not stored.
        OutcomesAreDropped,
        /// The ledger stored neither the participants' persons nor a maker's TLS certificate.
        PersonsAreUnlisted,
        /// A provincial account could pledge and lock allowances.
        ProvincesGiveCollateral,
        /// A pending recall blocked an outflow of any quantity.
        RecallsBlockEverything,
        /// A recall could not reach a frozen account's `trading` position.
        RecallsTakeOnlyRegistered,
        /// After a default, the remaining collateral had to cover the principal, not the claim.
        RemainderCoversPrincipal,
        /// An older compliance file could undo a newer decision, and corrected figures were still
        /// used.
        SupersededFiguresCount,
        /// Reports about earlier dates used today's delays and provinces, and any shortfall counted
        /// as arrears.
        UndatedReports,
        /// A firm could count as late although a trading day before its deadline was unopened.
        UnopenedDaysAreNotAwaited,
    }
    Version(17) => {
        /// A trade was held for its buyer's freeze even if the seller was short.
        BuyersFreezeComesFirst,
        /// Officers had to confirm a claim only if it was below a tenth of the principal, and could
        /// do so without having seen it.
        ClaimsBelowTheDebtAreTrusted,
        /// A trade could be amended only in a dispute, and reversed only after an objection.
        CorrectionsNeedDisputes,
        /// An unfinished day or an unanswered objection stopped the next day.
        DaysWaitForOfficers,
        /// A failover assigned the same numbers as the ledger that it might have left behind.
        FailoversReuseNumbers,
        /// A firm could withdraw the money that it owed as trading fees.
        FeesAreNotKeptBack,
        /// Emissions could be recorded for a future year.
        FutureEmissions,
        /// An identity that had a signing key could omit the signature.
        KeysAreOptional,
        /// A loan got no margin call while its collateral was above the warning line but below the debt.
        MarginCallsIgnoreDebt,
        /// An offer needed a disposal line and the very last close, and told the lender nothing.
        OffersAreStrict,
        /// Collateral was sold only under enforcement.
        NoAgreedSales,
        /// A search report stated the year's deadline, even if the firm had a grace period.
        SearchesIgnoreGrace,
        /// A payment between banks had no number, and leading zeros made a bank reference new.
        PaymentsAreUnnumbered,
        /// A bank's named staff could give up security without a colleague.
        StaffActAlone,
    }
    Strict(12) => {
        /// An account could close with uncharged fees or unverified emissions.
        ClosureIgnoresUnbookedDebts,
        /// An account that owed the reserve could give away or encumber its assets.
        DebtorsDispose,
        /// One document could support several issuances or allocations.
        DocumentsAreReusable,
        /// The published close decided on margin calls, however little was delivered.
        MarginCallsUseClose,
        /// One officer could book money and change reference data.
        OneOfficerSuffices,
        /// One person could commit the assets of a firm that had no daily limits.
        OnePersonCommitsFirm,
        /// A repo's prices could be outside the price band.
        RepoPricesAreFree,
        /// Allowances that were bought through a repo could be carried over.
        ReposCountForCarryOver,
        /// A surrender deadline could move into the past.
        RetroactiveDeadlines,
        /// A compliance file's row that ignored an imported holding got only a notice.
        UnexplainedImportsPass,
        /// A pledge needed neither a maximum secured amount nor a cure period.
        UnlimitedClaims,
        /// The reserve lent at any price, without a limit and without security.
        UnsecuredLoans,
    }
    Strict(13) => {
        /// The sale of a defaulted pledge's collateral had no minimum price.
        CollateralSellsAtAnyPrice,
        /// An immediate trade could take assets that undelivered trades needed.
        ImmediateTradesIgnoreTrades,
        /// An import of accounts could include cash balances.
        ImportsBringMoney,
        /// A seller kept the proceeds of allowances that it borrowed from the reserve.
        SellersGiveNoSecurity,
    }
    Strict(16) => {
        /// One document could support several entrusted surrenders.
        EntrustmentsReuseDocuments,
    }
    ExtraControls => {
        /// Paying a mistyped, very low claim released all collateral.
        LowClaimsArePaidOff,
        /// A firm could sell or carry over the allowances that it had to return.
        RecallsLeaveTrading,
        /// One officer could open a day with a very short top-up window.
        ShortWindowsNeedOneOfficer,
        /// Any delivered volume moved the price that limits credit.
        ThinTradingMovesCredit,
        /// An inclusive platform could open any number of accounts.
        UnlimitedInclusiveAccounts,
        /// No province decided on a succession between provinces.
        UnreviewedSuccessions,
    }
}
