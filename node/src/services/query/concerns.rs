//! Finds the open proposals whose content concerns an account.

use prost::Message as _;
use registry_ledger::history::OwnTrades;
use registry_ledger::{
    AccountId, Date, EntryFilter, FreezeId, Ledger, PledgeId, Proposal, ProposalId, ProvinceCode,
    TradeNumber,
};
use registry_proto::registry as proto;
use registry_proto::registry::ControlledCommand;
use registry_proto::registry::controlled_command::Command;
use registry_proto::registry::freeze_target::Target;
use tonic::Status;

use super::LiveHistory;
use crate::services::encode;

/// Maximum number of open proposals that are scanned for one account overview.
const PROPOSALS: usize = 1_000;
/// Maximum bytes of proposal content that are scanned for one account overview. The only larger
/// proposals are imports of opening balances, which concern no existing account.
const BYTES: usize = 1 << 20;

/// The open proposals that may concern an account.
#[derive(Default)]
pub(super) struct Candidates {
    /// Each proposal, and the trade on disk that decides whether it concerns the account.
    proposals: Vec<(proto::PendingProposal, Option<EvictedTrade>)>,
    /// Whether the scan stopped at a limit.
    pub(super) is_cut: bool,
}

/// A trade of a finished day, and the place where the account's trades of that day are stored.
struct EvictedTrade {
    number: TradeNumber,
    own_trades: OwnTrades,
}

impl Candidates {
    /// Scans the open proposals. It never reads the disk, because the ledger is locked.
    pub(super) fn scan(ledger: &Ledger, account: AccountId) -> Self {
        let (mut found, mut bytes) = (Self::default(), 0_usize);
        for (looked_at, open) in ledger.proposals_after(ProposalId(0)).enumerate() {
            bytes = bytes.saturating_add(open.content.len());
            if looked_at >= PROPOSALS || bytes > BYTES {
                return Self { is_cut: true, ..found };
            }
            if open.expires_at <= ledger.ledger_time() {
                continue;
            }
            // Decoding cannot fail, because the content was validated before it was proposed.
            let command = ControlledCommand::decode(&open.content[..]).ok().and_then(|c| c.command);
            let evicted = command.as_ref().and_then(|it| evicted_trade(ledger, it, account));
            if evicted.is_some() || concerns(ledger, command, account) {
                found.proposals.push((pending(open), evicted));
            }
        }
        found
    }

    /// Returns the proposals that concern the account. Call this after unlocking the ledger.
    pub(super) async fn confirm(
        self,
        history: LiveHistory,
    ) -> Result<Vec<proto::PendingProposal>, Status> {
        if self.proposals.iter().all(|(_, evicted)| evicted.is_none()) {
            return Ok(self.proposals.into_iter().map(|(proposal, _)| proposal).collect());
        }
        let read = move |source: &LiveHistory| {
            let mut confirmed = Vec::new();
            for (proposal, evicted) in self.proposals {
                if let Some(EvictedTrade { number, own_trades }) = evicted
                    && own_trades.read(source)?.iter().all(|own| own.trade.number != number)
                {
                    continue;
                }
                confirmed.push(proposal);
            }
            Ok(confirmed)
        };
        history.read(read).await
    }
}

fn pending(open: &Proposal) -> proto::PendingProposal {
    proto::PendingProposal {
        proposal_id: open.id.0,
        maker: open.maker.clone(),
        expires_at_ms: open.expires_at.0,
        content_sha256: encode::digest(open.content_sha256),
    }
}

/// Returns the day and number of the trade that a command refers to.
fn trade_named(command: &Command) -> Option<(Date, TradeNumber)> {
    let (date, number) = match command {
        Command::ReserveUse(cover) => (&cover.date, cover.trade_number),
        Command::TradeReversal(order) => (&order.date, order.trade_number),
        _ => return None,
    };
    Some((Date::parse(date)?, TradeNumber(number)))
}

fn evicted_trade(ledger: &Ledger, command: &Command, account: AccountId) -> Option<EvictedTrade> {
    let (date, number) = trade_named(command)?;
    ledger.evicted_day(date)?;
    Some(EvictedTrade { number, own_trades: ledger.own_trades(date, account) })
}

fn concerns(ledger: &Ledger, command: Option<Command>, account: AccountId) -> bool {
    let named = |id: u64| id == u64::from(account.0);
    let pledged = |id: u64| {
        ledger.pledge_parties(PledgeId(id)).is_some_and(|pledge| pledge.pledgor == account)
    };
    let frozen = |id: u64| ledger.freeze(FreezeId(id)).is_some_and(|it| it.account == account);
    if let Some((date, number)) = command.as_ref().and_then(trade_named) {
        let trade = ledger.trade(date, number);
        return trade.is_some_and(|it| [it.trade.buyer, it.trade.seller].contains(&account));
    }
    if let Some(id) = command.as_ref().and_then(account_named) {
        return named(id);
    }
    // The remaining commands name the account in other fields, or refer to its pledges or freezes.
    match command {
        Some(Command::TradeCorrection(order)) => {
            order.trade.is_some_and(|it| named(it.buyer_account) || named(it.seller_account))
        }
        Some(Command::PledgeActivation(asked)) => pledged(asked.pledge_id),
        Some(Command::PledgeEnforcement(asked)) => pledged(asked.pledge_id),
        Some(Command::CourtRelease(asked)) => pledged(asked.pledge_id),
        Some(Command::AmendmentConfirmation(asked)) => pledged(asked.pledge_id),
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

/// Returns the account in whose overview officers and auditors see a proposal.
fn account_named(command: &Command) -> Option<u64> {
    Some(match command {
        Command::Issuance(it) => it.account_id,
        Command::AccountChange(it) => it.account_id,
        Command::AccountRestriction(it) => it.account_id,
        Command::RestrictionLifting(it) => it.account_id,
        Command::AccountLimits(it) => it.account_id,
        Command::AccountClosure(it) => it.account_id,
        Command::FirmOrder(it) => it.account_id,
        Command::Recall(it) => it.account_id,
        Command::CarryOver(it) => it.account_id,
        Command::EntrustedSurrender(it) => it.account_id,
        Command::Reversal(it) => it.account_id,
        Command::SecurityTaking(it) => it.account_id,
        Command::AccountSectors(it) => it.account_id,
        Command::PendingRecall(it) => it.account_id,
        _ => return None,
    })
}
