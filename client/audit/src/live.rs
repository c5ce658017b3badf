//! The audit of a registry that runs, under load or not.

use registry_proto::registry::{
    Consistency, Event as WireEvent, GetJournalReply, ListAccountsRequest, ListBanksRequest,
    ListFreezesRequest, ListInclusiveAccountsRequest, ListInstrumentsRequest,
    ListObligationsRequest, ListPlatformsRequest, ListPledgesRequest, ListReposRequest,
    ListVouchersRequest, Stamp,
};
use std::sync::Arc;

use super::feed::Feed;
use super::pages::Told;
use registry_core::error::ClientError;

use crate::auditor::{AuditCounts, Auditor};
use crate::checkpoint::Checkpoint;
use crate::cluster::FINANCIAL_CONTROLS;
use crate::compare::Comparison;
use crate::event::Event;
use crate::finding::{AuditError, Checked, Finding, Wrong, same, same_hash};
use crate::inclusive::PersonsCompared;
use crate::registry::Registry;
use crate::state::AuditState;
use crate::trade::{TradeLine, TradeRange};
use crate::tree::{Tree, leaf_hash};

mod cash;
mod lists;

const PAGE_SIZE: u32 = 1_000;
/// Persons' accounts are small.
const PERSONS_PER_PAGE: u32 = 8_192;
/// Times that all persons are read before the audit gives up on their sum.
const PERSONS_ATTEMPTS: usize = 3;

/// A registry whose journal adds up to what it holds.
#[derive(Clone, Debug)]
pub struct NodeReport {
    /// What the events had.
    pub counts: AuditCounts,
    /// Root of the tree, here and at the node.
    pub root_sha256: [u8; 32],
    /// Accounts compared with the node's.
    pub accounts: u64,
    /// Holdings compared, each with its six parts.
    pub holdings: u64,
    /// Balances compared, each with its two parts.
    pub cash_balances: u64,
    /// Banks compared.
    pub banks: u64,
    /// Instruments compared.
    pub instruments: u64,
    /// Obligations of firms and years compared.
    pub obligations: u64,
    /// Platforms of the inclusive-platform instrument compared.
    pub platforms: u64,
    /// Accounts of their persons compared.
    pub persons: u64,
    /// Whether what the persons have was compared with what was credited and not
    /// burned: false when platforms credited or burned all the while.
    pub persons_summed: bool,
    /// Vouchers compared.
    pub vouchers: u64,
    /// Repos compared.
    pub repos: u64,
    /// Pledges compared, whatever became of them, each with its value.
    pub pledges: u64,
    /// Freezes that stand compared.
    pub freezes: u64,
    /// Withdrawals compared that wait for their bank.
    pub withdrawals: u64,
    /// Claims of the banks' reserves compared.
    pub claims: u64,
    /// Where the last comparison was made.
    pub stamp: Stamp,
}

/// Audits the journal of a registry and compares what follows from it with
/// every account, bank, control account, open withdrawal, instrument, obligation, pledge,
/// freeze, repo, entry of emissions, surrender, application to carry over, offset, instruction,
/// lock, consent and row of a parameter. Each page of those is compared at its own log index, so
/// the registry may go on working. The journal must go on from `checkpoint`, if one is given.
/// `on_progress` is told the events audited and how many there were at least.
///
/// With [`Consistency::StaleOk`] one node is audited as it stands, which is all
/// that a copy of a data folder can say.
///
/// # Errors
/// [`AuditError::Broken`] with the first thing that cannot be,
/// [`AuditError::OtherRoot`] when all fits but the checkpoint, or why the registry could
/// not be asked.
pub async fn audit_node(
    reads: &(impl Registry + Clone),
    consistency: Consistency,
    checkpoint: Option<Checkpoint>,
    on_progress: impl FnMut(u64, u64),
) -> Result<NodeReport, AuditError> {
    let start = AuditState::expecting_all(checkpoint);
    let (report, _) = Box::pin(audit_node_from(reads, consistency, start, on_progress)).await?;
    Ok(report)
}

/// The same from where an earlier audit ended: only later events are read, and all that the
/// registry holds is compared again. With it comes the state for the next one.
///
/// # Errors
/// As [`audit_node`]; [`AuditError::OtherRoot`] as well when the journal does not go on from
/// the state.
pub async fn audit_node_from(
    reads: &(impl Registry + Clone),
    consistency: Consistency,
    state: AuditState,
    on_progress: impl FnMut(u64, u64),
) -> Result<(NodeReport, AuditState), AuditError> {
    let reads: &Arc<dyn Registry> = &(Arc::new(reads.clone()) as Arc<dyn Registry>);
    let consistency = consistency.into();
    let start = state.checkpoint().zip(Some(state.auditor.tree().clone()));
    let (passed, auditor) = state.into_parts();
    let mut audit = Audit {
        feed: Feed::behind(reads, consistency, auditor.event_count()),
        reads,
        consistency,
        auditor,
        on_progress,
        total: 0,
        reached: 0,
    };
    match (Box::pin(audit.run()).await, start) {
        (Ok(report), _) => Ok((report, AuditState::after(passed, audit.auditor))),
        // The events may be sound, and of another journal.
        (Err(AuditError::Broken(finding)), Some((noted, tree))) => {
            Box::pin(goes_on(reads, consistency, noted, tree)).await?;
            Err(AuditError::Broken(finding))
        }
        (Err(error), _) => Err(error),
    }
}

/// That a node's journal goes on from where an earlier audit ended.
async fn goes_on(
    reads: &Arc<dyn Registry>,
    consistency: i32,
    noted: Checkpoint,
    mut tree: Tree,
) -> Result<(), AuditError> {
    let mut feed = Feed::behind(reads, consistency, noted.event_count);
    let journal = feed.journal().await?;
    if journal.event_count < noted.event_count {
        let found = format!("it has {} events", journal.event_count);
        return Err(AuditError::OtherRoot { given: noted, found });
    }
    let log_index = journal.stamp.unwrap_or_default().log_index;
    while let Some(told) = feed.next_through(log_index).await? {
        tree.push(leaf_hash(&told.wire.canonical));
    }
    if tree.root()[..] != journal.root_sha256[..] {
        let found = "its later events do not lead from there to the root that the node has; \
                     audit all events, without the state of the earlier audit";
        return Err(AuditError::OtherRoot { given: noted, found: found.to_owned() });
    }
    Ok(())
}

struct Audit<'a, P> {
    feed: Feed,
    reads: &'a Arc<dyn Registry>,
    /// Of every question.
    consistency: i32,
    auditor: Auditor,
    on_progress: P,
    /// Events that the node had when it was last asked.
    total: u64,
    /// Log index that the audit stands at.
    reached: u64,
}

impl<P: FnMut(u64, u64)> Audit<'_, P> {
    async fn run(&mut self) -> Result<NodeReport, AuditError> {
        let consistency = self.consistency;
        self.root().await?;

        let banks = self.reads.list_banks(ListBanksRequest { consistency }).await?;
        self.advance(banks.stamp).await?;
        self.check(self.auditor.compare_banks(&banks.banks))?;

        let instruments =
            self.reads.list_instruments(ListInstrumentsRequest { consistency }).await?;
        self.advance(instruments.stamp).await?;
        self.check(self.auditor.compare_instruments(&instruments.instruments))?;

        let obligations = self.obligations().await?;

        let mut compared = Comparison::default();
        loop {
            let request = ListAccountsRequest {
                after_account_id: compared.accounts,
                page_size: PAGE_SIZE,
                consistency,
            };
            let page = self.reads.list_accounts(request).await?;
            self.advance(page.stamp).await?;
            for account in &page.accounts {
                self.check(compared.account(&self.auditor, account))?;
            }
            if page.next_after_account_id == 0 || page.accounts.is_empty() {
                self.check(compared.finish(&self.auditor))?;
                break;
            }
        }
        let (platforms, vouchers) = self.platforms().await?;
        let (persons, persons_summed) = self.persons().await?;
        let repos = self.repos().await?;
        let pledges = self.pledges().await?;
        let freezes = self.freezes().await?;
        let withdrawals = self.withdrawals().await?;
        let claims = self.reserves().await?;
        self.lists().await?;
        let journal = self.root().await?;
        self.auditor.check_checkpoint()?;
        Ok(NodeReport {
            withdrawals,
            claims,
            repos,
            pledges,
            freezes,
            platforms,
            persons,
            persons_summed,
            vouchers,
            counts: self.auditor.counts().clone(),
            root_sha256: self.auditor.root(),
            accounts: compared.accounts,
            holdings: compared.holdings,
            cash_balances: compared.cash_balances,
            banks: banks.banks.len() as u64,
            instruments: instruments.instruments.len() as u64,
            obligations,
            stamp: journal.stamp.unwrap_or_default(),
        })
    }

    /// Audits up to the journal's end and compares size and root.
    async fn root(&mut self) -> Result<GetJournalReply, AuditError> {
        let journal = self.feed.journal().await?;
        self.total = journal.event_count;
        self.advance(journal.stamp).await?;
        let compared = same("events of the node", self.auditor.event_count(), journal.event_count)
            .and_then(|()| {
                same_hash("root of the node", &self.auditor.root(), &journal.root_sha256)
            })
            .and_then(|()| self.auditor.check_complete());
        self.check(compared)?;
        Ok(journal)
    }

    /// Audits every event up to an answer's log index.
    async fn advance(&mut self, stamp: Option<Stamp>) -> Result<(), AuditError> {
        let log_index = stamp.unwrap_or_default().log_index;
        if log_index < self.reached {
            let text = format!("an answer of log index {log_index} after one of {}", self.reached);
            return Err(ClientError::Protocol(text).into());
        }
        while let Some(told) = self.feed.next_through(log_index).await? {
            self.take(told).await?;
        }
        self.reached = log_index;
        Ok(())
    }

    /// Compares pledges; how many there are.
    async fn pledges(&mut self) -> Result<u64, AuditError> {
        let mut compared = 0;
        loop {
            let request = ListPledgesRequest {
                after_pledge_id: compared,
                page_size: PAGE_SIZE,
                consistency: self.consistency,
                ..Default::default()
            };
            let page = self.reads.list_pledges(request).await?;
            self.advance(page.stamp).await?;
            compared = self.check(self.auditor.compare_pledges(compared, &page.pledges))?;
            if page.next_after_pledge_id == 0 || page.pledges.is_empty() {
                self.check(self.auditor.all_pledges(compared))?;
                return Ok(compared);
            }
        }
    }

    /// Compares freezes that stand; how many there are.
    async fn freezes(&mut self) -> Result<u64, AuditError> {
        let (mut compared, mut after_freeze_id) = (0, 0);
        loop {
            let request = ListFreezesRequest {
                after_freeze_id,
                page_size: PAGE_SIZE,
                consistency: self.consistency,
                ..Default::default()
            };
            let page = self.reads.list_freezes(request).await?;
            self.advance(page.stamp).await?;
            let (found, next) = (&page.freezes, page.next_after_freeze_id);
            let is_last = next <= after_freeze_id;
            self.check(self.auditor.compare_freezes(after_freeze_id, found, is_last))?;
            compared += found.len() as u64;
            if is_last {
                return Ok(compared);
            }
            after_freeze_id = next;
        }
    }

    /// Compares repos; how many there are.
    async fn repos(&mut self) -> Result<u64, AuditError> {
        let mut compared = 0;
        loop {
            let request = ListReposRequest {
                after_repo_id: compared,
                page_size: PAGE_SIZE,
                consistency: self.consistency,
                ..Default::default()
            };
            let page = self.reads.list_repos(request).await?;
            self.advance(page.stamp).await?;
            compared = self.check(self.auditor.repos.compare(compared, &page.repos))?;
            if page.next_after_repo_id == 0 || page.repos.is_empty() {
                self.check(self.auditor.repos.all(compared))?;
                return Ok(compared);
            }
        }
    }

    /// Compares platforms and vouchers; how many there are of each.
    async fn platforms(&mut self) -> Result<(u64, u64), AuditError> {
        let consistency = self.consistency;
        let request = ListPlatformsRequest { consistency, ..Default::default() };
        let found = self.reads.list_platforms(request).await?;
        self.advance(found.stamp).await?;
        self.check(self.auditor.persons.compare_platforms(&found.platforms))?;
        let mut compared = 0;
        loop {
            let request = ListVouchersRequest {
                after_voucher_id: u32::try_from(compared).unwrap_or(u32::MAX),
                page_size: PAGE_SIZE,
                consistency,
                ..Default::default()
            };
            let page = self.reads.list_vouchers(request).await?;
            self.advance(page.stamp).await?;
            let persons = &self.auditor.persons;
            compared = self.check(persons.compare_vouchers(compared, &page.vouchers))?;
            if page.next_after_voucher_id == 0 || page.vouchers.is_empty() {
                self.check(self.auditor.persons.all_vouchers(compared))?;
                return Ok((found.platforms.len() as u64, compared));
            }
        }
    }

    /// Compares persons' accounts, and their sum if nothing moves meanwhile; how
    /// many there are and whether their sum was compared.
    async fn persons(&mut self) -> Result<(u64, bool), AuditError> {
        let mut accounts = 0;
        for _ in 0..PERSONS_ATTEMPTS {
            let mut compared = PersonsCompared::new(&self.auditor.persons);
            let mut first = None;
            loop {
                let request = ListInclusiveAccountsRequest {
                    after_inclusive_account_id: u32::try_from(compared.accounts)
                        .unwrap_or(u32::MAX),
                    page_size: PERSONS_PER_PAGE,
                    consistency: self.consistency,
                };
                let page = self.reads.list_inclusive_accounts(request).await?;
                self.advance(page.stamp).await?;
                first.get_or_insert_with(|| self.auditor.persons.version());
                for account in &page.accounts {
                    self.check(compared.account(&self.auditor.persons, account))?;
                }
                if page.next_after_inclusive_account_id == 0 || page.accounts.is_empty() {
                    break;
                }
            }
            self.check(compared.finish(&self.auditor.persons))?;
            accounts = compared.accounts;
            if first == Some(self.auditor.persons.version()) {
                self.check(compared.check_sums(&self.auditor.persons))?;
                return Ok((accounts, true));
            }
        }
        Ok((accounts, false))
    }

    async fn take(&mut self, Told { wire, event, trades }: Told) -> Result<(), AuditError> {
        let event = self.auditor.read_as(&wire.canonical, event)?;
        self.check(as_listed(&event, &wire))?;
        let mut trades = trades?;
        if let Some(range) = event.trades_named() {
            self.as_accepted(&event, range, &mut trades).await?;
        }
        self.auditor.take(&wire.canonical, &event, &trades)?;
        (self.on_progress)(event.number, self.total.max(event.number));
        Ok(())
    }

    /// Undoes what amendments after this event did to its trades.
    async fn as_accepted(
        &mut self,
        event: &Event,
        range: TradeRange,
        trades: &mut [TradeLine],
    ) -> Result<(), AuditError> {
        if !self.auditor.trades_match(event, trades) {
            self.feed.undo_amendments(range, trades);
            if !self.auditor.trades_match(event, trades) {
                self.feed.read_amendments(event, range.date).await?;
                self.feed.undo_amendments(range, trades);
            }
        }
        Ok(())
    }

    /// Compares what firms owe for every year; says how many lines.
    async fn obligations(&mut self) -> Result<u64, AuditError> {
        let mut compared = 0;
        for year in self.auditor.compliance.years() {
            let mut after_account_id = 0;
            loop {
                let request = ListObligationsRequest {
                    year: u32::try_from(year).unwrap_or_default(),
                    after_account_id,
                    page_size: PAGE_SIZE,
                    consistency: self.consistency,
                    ..Default::default()
                };
                let page = self.reads.list_obligations(request).await?;
                self.advance(page.stamp).await?;
                let (lines, next) = (&page.obligations, page.next_after_account_id);
                let compliance = &self.auditor.compliance;
                self.check(compliance.compare(year, after_account_id, lines, next == 0))?;
                // Under earlier rules, the node may be of a release that lists no excess.
                if self.auditor.cluster.rules_version() >= FINANCIAL_CONTROLS {
                    self.check(compliance.compare_excess(year, lines))?;
                }
                compared += lines.len() as u64;
                if next <= after_account_id {
                    break;
                }
                after_account_id = next;
            }
        }
        Ok(compared)
    }

    /// A finding about the node stands at the last event audited.
    fn check<T>(&self, checked: Checked<T>) -> Result<T, Finding> {
        checked.map_err(|wrong| wrong.at(self.auditor.event_count(), "as the node has it"))
    }
}

/// What the node lists beside the canonical bytes says the same.
fn as_listed(event: &Event, wire: &WireEvent) -> Checked {
    same("listed number", event.number, wire.event)?;
    same("listed log index", event.log_index, wire.log_index)?;
    same("listed ledger time, ms", event.ledger_time_ms, wire.ledger_time_ms)?;
    same("listed actor", &event.actor, &wire.actor)?;
    same("listed postings", event.postings.len(), wire.postings.len())?;
    match wire.what {
        Some(_) => Ok(()),
        None => Err(Wrong::new("listed content", event.what.name(), "none")),
    }
}
