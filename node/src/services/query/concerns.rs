//! Finds the open proposals whose content concerns an account.

use prost::Message as _;
use registry_ledger::{
    AccountId, Date, EntryFilter, FreezeId, Ledger, PledgeId, Proposal, ProposalId, ProvinceCode,
    TradeNumber,
};
use registry_proto::registry as proto;
use registry_proto::registry::ControlledCommand;
use registry_proto::registry::controlled_command::Command;
use registry_proto::registry::freeze_target::Target;

use crate::operations::account_named;
use crate::services::encode;

/// Maximum number of open proposals that are scanned for one account overview.
const PROPOSALS: usize = 1_000;
/// Maximum bytes of proposal content that are scanned for one account overview. The only larger
/// proposals are imports of opening balances, which concern no existing account.
const BYTES: usize = 1 << 20;

/// Returns the open proposals about the account, and whether the scan stopped at a limit.
pub(super) fn proposals(
    ledger: &Ledger,
    account: AccountId,
) -> (Vec<proto::PendingProposal>, bool) {
    let (mut found, mut bytes) = (Vec::new(), 0_usize);
    for (looked_at, open) in ledger.proposals_after(ProposalId(0)).enumerate() {
        bytes = bytes.saturating_add(open.content.len());
        if looked_at >= PROPOSALS || bytes > BYTES {
            return (found, true);
        }
        if open.expires_at > ledger.ledger_time() && concerns(ledger, open, account) {
            found.push(proto::PendingProposal {
                proposal_id: open.id.0,
                maker: open.maker.clone(),
                expires_at_ms: open.expires_at.0,
                content_sha256: encode::digest(open.content_sha256),
            });
        }
    }
    (found, false)
}

fn concerns(ledger: &Ledger, open: &Proposal, account: AccountId) -> bool {
    let named = |id: u64| id == u64::from(account.0);
    let pledged = |id: u64| {
        ledger.pledge_parties(PledgeId(id)).is_some_and(|pledge| pledge.pledgor == account)
    };
    let frozen = |id: u64| ledger.freeze(FreezeId(id)).is_some_and(|it| it.account == account);
    let traded = |date: &str, number: u64| {
        let trade = Date::parse(date).and_then(|date| ledger.trade(date, TradeNumber(number)));
        trade.is_some_and(|it| [it.trade.buyer, it.trade.seller].contains(&account))
    };
    // Decoding cannot fail, because the content was validated before it was proposed.
    let command = ControlledCommand::decode(&open.content[..]).ok().and_then(|c| c.command);
    if let Some(id) = command.as_ref().and_then(account_named) {
        return named(id);
    }
    // The remaining commands name the account in other fields, or refer to its trades, pledges or
    // freezes.
    match command {
        Some(Command::ReserveUse(cover)) => traded(&cover.date, cover.trade_number),
        Some(Command::TradeReversal(order)) => traded(&order.date, order.trade_number),
        Some(Command::PledgeActivation(asked)) => pledged(asked.pledge_id),
        Some(Command::PledgeEnforcement(asked)) => pledged(asked.pledge_id),
        Some(Command::CourtRelease(asked)) => pledged(asked.pledge_id),
        Some(Command::FreezeOrder(order)) => match order.target.and_then(|target| target.target) {
            Some(Target::AccountId(id)) => named(id),
            Some(Target::Tonnes(tonnes)) => named(tonnes.account_id),
            Some(Target::Money(money)) => named(money.account_id),
            Some(Target::PledgeId(id)) => pledged(id),
            None => false,
        },
        Some(Command::FreezeLifting(order)) => frozen(order.freeze_id),
        Some(Command::FreezeRenewal(order)) => frozen(order.freeze_id),
        Some(Command::FrozenMoneyPayment(order)) => frozen(order.freeze_id),
        Some(Command::FreezeExecution(order)) => {
            named(order.to_account_id) || frozen(order.freeze_id)
        }
        Some(Command::Allocation(order)) => {
            let own = ProvinceCode::from_code(order.province)
                .and_then(|province| ledger.province(province).account);
            named(order.account_id) || own == Some(account)
        }
        Some(Command::EmissionsCorrection(correction)) => {
            let corrects = correction.corrects_emissions_id;
            let before = corrects.saturating_sub(1);
            let found = ledger.emissions_after(EntryFilter::default(), before, 1);
            found.iter().any(|entry| entry.number == corrects && entry.account == account)
        }
        Some(Command::NonTradeTransfer(order)) => {
            named(order.from_account_id) || named(order.to_account_id)
        }
        _ => false,
    }
}
