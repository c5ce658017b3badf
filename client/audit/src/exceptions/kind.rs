//! The kinds of exception. Their codes are stable, because programs filter by them.

/// How urgently a line needs review. The most urgent level sorts first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Money, allowances or obligations may have been lost or misstated.
    Value,
    /// A rule or a safeguard was changed, or an unusual procedure was used.
    Control,
    /// One person performed an ordinary step.
    Routine,
}

impl Level {
    /// Returns the stable code.
    #[must_use]
    pub fn code(self) -> &'static str {
        match self {
            Self::Value => "value",
            Self::Control => "control",
            Self::Routine => "routine",
        }
    }
}

/// Defines the kinds of exception. Each row has a variant, its code, its level and its title.
macro_rules! kinds {
    ($($name:ident $code:literal $level:ident $title:literal;)+) => {
        /// The reason why a line is in the report.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Kind { $(#[doc = $title] $name,)+ }

        impl Kind {
            /// Every kind.
            pub const ALL: &'static [Self] = &[$(Self::$name),+];

            /// Returns the stable code.
            #[must_use]
            pub fn code(self) -> &'static str {
                match self { $(Self::$name => $code,)+ }
            }

            /// Returns the level of all lines of this kind.
            #[must_use]
            pub fn level(self) -> Level {
                match self { $(Self::$name => Level::$level,)+ }
            }

            /// Returns a short English title for display.
            #[must_use]
            pub fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)+ }
            }
        }
    };
}

kinds! {
    UnconfirmedDeposit "unconfirmed_deposit" Value "unconfirmed deposit";
    OverdueDeposits "overdue_deposits" Value "earlier deposits still unconfirmed";
    BankDifference "bank_difference" Value "bank balance differs from the books";
    BalanceByOfficer "balance_by_officer" Value "bank balance reported by an officer";
    ManualFee "manual_fee" Value "fee entered by hand";
    FrozenWithdrawal "frozen_withdrawal" Value "withdrawal from a frozen account";
    ReserveDraw "reserve_draw" Value "use of the risk reserve";
    ReserveDebt "reserve_debt" Value "debt to the reserve";
    SecurityTaken "security_taken" Value "collateral seized for a debt to the reserve";
    DefaultCover "default_cover" Value "seller's allowances taken for delivery";
    RestrictedOutflow "restricted_outflow" Value "outflow from a restricted account";
    Reversal "reversal" Value "reversal or correction";
    DuplicateIssuance "duplicate_issuance" Value "duplicate issuance";
    TradeFarFromClose "trade_far_from_close" Value "trade price far from the previous close";
    ProvinceSale "province_sale" Value "sale by a provincial account";
    FailedTrade "failed_trade" Value "failed trade";
    CloseOnFailedTrades "close_on_failed_trades" Value "closing price distorted by failed trades";
    SkippedDay "skipped_day" Value "skipped trading day";
    RepoFarFromClose "repo_far_from_close" Value "repo price far from the latest close";
    RepoAcrossCutOff "repo_across_cut_off" Value "repo spans a carry-over cut-off day";
    RepoBetweenBanks "repo_between_banks" Value "repo payment between banks";
    FailedRepo "failed_repo" Value "failed repo";
    ExcessiveClaim "excessive_claim" Value "claim far above the principal";
    ExcessiveCollateral "excessive_collateral" Value "collateral worth far more than the loan";
    ProvinceReassigned "province_reassigned" Value "change of province";
    EmissionsByOfficer "emissions_by_officer" Value "emissions entered by an officer";
    LateCorrection "late_correction" Value "emissions raised after the deadline";
    ExcessSurrender "excess_surrender" Value "surrender above corrected emissions";
    ClosedWithFees "closed_with_fees" Value "account closed with uncharged fees";
    ClosedWithoutEmissions "closed_without_emissions" Value "account closed before emissions were entered";
    OfficerAlone "officer_alone" Value "officer acted alone";
    ControlsRelaxed "controls_relaxed" Control "return to basic controls";
    ParameterChange "parameter_change" Control "parameter change";
    Override "override" Control "override of the normal procedure";
    LongTopUpWindow "long_topup_window" Control "long top-up window";
    PledgeDefault "pledge_default" Control "pledge declared in default";
    RepoDueOnClosedDay "repo_due_on_closed_day" Control "repo due on a non-trading day";
    BoughtOnDeadline "bought_on_deadline" Control "purchase on the surrender deadline";
    OperatorAlone "operator_alone" Control "operator acted alone";
    ConfirmedDeposit "confirmed_deposit" Routine "confirmed deposit";
    RoutineStep "routine_step" Routine "routine step by one officer";
    ParticipantAlone "participant_alone" Routine "participant acted alone";
    OverAllocation "over_allocation" Value "more given than is due";
    OutdatedAllocation "outdated_allocation" Value "emissions corrected after the final allocation";
    RefusedRow "refused_row" Value "row of a compliance file not applied";
}
