//! The cells of the outflow table that earlier rules lacked.
//!
//! A cell needs no entry here if its condition or its purpose was introduced together with it.

use super::OldRule;
use crate::ledger::Ledger;
use crate::topics::holder::Restricted;
use crate::topics::outflow::{Cell, Condition, Purpose, Stage};

impl Ledger {
    /// Returns whether the rules in force lack a cell, whose condition therefore blocks nothing.
    #[cold]
    pub(crate) fn replays_without(&self, purpose: Purpose, cell: Cell) -> bool {
        let Some(rule) = rule_without(purpose, cell) else { return false };
        #[cfg(feature = "planted")]
        if crate::planted::disables_cell(purpose, rule) {
            return true;
        }
        self.replays(rule)
    }
}

fn rule_without(purpose: Purpose, cell: Cell) -> Option<OldRule> {
    use Condition::{
        Freeze, PendingRecall, ProvincialAccount, ReserveDebt, Restriction, UndeliveredTrades,
    };
    use Purpose::{CoverFromRegistered, CoverFromReserve, LockAcceptance, PledgeAcceptance};
    Some(match (cell.condition, purpose) {
        (Freeze, Purpose::Allocation) => OldRule::FrozenProvincesAllocate,
        (
            Restriction(_),
            CoverFromRegistered | CoverFromReserve | LockAcceptance | PledgeAcceptance,
        )
        | (Restriction([Restricted::Cash]), Purpose::RepoSaleWithInterest) => {
            OldRule::StepsIgnoreRestrictions
        }
        (UndeliveredTrades, Purpose::ImmediateTrade) => OldRule::ImmediateTradesIgnoreTrades,
        (UndeliveredTrades, _) if cell.stage == Stage::Request => OldRule::RequestsIgnoreTrades,
        (UndeliveredTrades, _) => OldRule::PaymentsIgnoreTrades,
        (ReserveDebt, Purpose::Withdrawal) => OldRule::DebtorsWithdraw,
        (ReserveDebt, _) => OldRule::DebtorsDispose,
        (PendingRecall, Purpose::CarryOver) => OldRule::RecallsLeaveTrading,
        (ProvincialAccount, Purpose::PledgeOffer | Purpose::LockOffer) => {
            OldRule::ProvincesGiveCollateral
        }
        (ProvincialAccount, _) => OldRule::ProvincesSellFreely,
        _ => return None,
    })
}
