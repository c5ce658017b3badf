//! Audits a running registry, even while it is under load.

use registry_proto::registry::{
    Consistency, Event as WireEvent, GetJournalReply, ListAccountsRequest, ListBanksRequest,
    ListFreezesRequest, ListInclusiveAccountsRequest, ListInstrumentsRequest,
    ListObligationsRequest, ListPlatformsRequest, ListPledgesRequest, ListReposRequest,
    ListVouchersRequest, Stamp,
};
use registry_wording::text;
use std::sync::Arc;

use super::live::feed::Feed;
use super::live::pages::FetchedEvent;
use registry_core::error::ClientError;

use crate::auditor::{AuditCounts, Auditor};
use crate::cluster::FINANCIAL_CONTROLS;
use crate::finding::{
    AuditError, CheckResult, Finding, NODE_STATE_KIND, Violation, same, same_hash,
};
use crate::inclusive::PersonsCompared;
use crate::journal::checkpoint::Checkpoint;
use crate::journal::event::Event;
use crate::journal::trade::{TradeLine, TradeRange};
use crate::journal::tree::{Tree, leaf_hash};
use crate::live::compare::Comparison;
use crate::live::registry::Registry;
use crate::state::AuditState;

mod cash;
pub(crate) mod compare;
pub(crate) mod encumbrances;
pub(crate) mod events;
pub(crate) mod feed;
mod lists;
pub(crate) mod pages;
mod read_client;
pub(crate) mod registry;
mod reservations;

const PAGE_SIZE: u32 = 1_000;
/// Page size for personal accounts, which are small.
const PERSONS_PER_PAGE: u32 = 8_192;
/// Maximum number of attempts to read all personal accounts without a balance changing. After that,
/// the audit skips the check of their sum.
const PERSONS_ATTEMPTS: usize = 3;

/// The result of a successful audit of a running registry.
#[derive(Clone, Debug)]
pub struct NodeReport {
    /// Counts of the items checked in the journal.
    pub counts: AuditCounts,
    /// Root of the journal's Merkle tree, on which the audit and the node agree.
    pub root_sha256: [u8; 32],
    /// Number of accounts compared.
    pub accounts: u64,
    /// Number of holdings compared, each in all six positions.
    pub holdings: u64,
    /// Number of cash balances compared, each with its available and its pending-out money.
    pub cash_balances: u64,
    /// Number of banks compared.
    pub banks: u64,
    /// Number of instruments compared.
    pub instruments: u64,
    /// Number of obligations compared, one per firm and year.
    pub obligations: u64,
    /// Number of inclusive platforms compared.
    pub platforms: u64,
    /// Number of personal accounts for inclusive credits that were compared.
    pub persons: u64,
    /// Whether the audit checked that the personal balances add up to the grams credited minus the
    /// grams exchanged for vouchers. False if the balances kept changing while they were read.
    pub persons_summed: bool,
    /// Number of vouchers compared.
    pub vouchers: u64,
    /// Number of repos compared.
    pub repos: u64,
    /// Number of pledges compared, in any state, each with its value.
    pub pledges: u64,
    /// Number of active freezes compared.
    pub freezes: u64,
    /// Number of open withdrawals compared.
    pub withdrawals: u64,
    /// Number of accounts' debts to the reserves that were compared.
    pub claims: u64,
    /// The response metadata of the last comparison, including its log index.
    pub stamp: Stamp,
}

/// Audits a registry's journal, and compares the state derived from it with the node's state.
///
/// The comparison covers every account, bank, control account, open withdrawal, instrument,
/// obligation, pledge, freeze, repo, emissions record, surrender, allocation, cancellation,
/// carry-over and its application, offset, instruction, lock, consent and parameter row. Each page
/// is compared at its own log index, so the registry can keep working.
///
/// The journal must be consistent with `checkpoint`, if one is given. `on_progress` receives the
/// number of events audited and a lower bound on the total.
///
/// With [`Consistency::StaleOk`], one node's local state is audited. This is the only option for a
/// copy of a data folder.
///
/// Reservations are compared for every account that had a reservation on the latest settlement day.
/// Until that day is delivered, they are also compared for a sample of all accounts.
///
/// # Errors
/// - [`AuditError::Broken`] with the first violation found.
/// - [`AuditError::OtherRoot`] if only the checkpoint does not match.
/// - [`AuditError::Client`] if a request to the registry fails.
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

/// Resumes an audit from the `state` of an earlier audit, and also returns the state for the next
/// audit.
///
/// Only later events are read, but the registry's whole state is compared again.
///
/// # Errors
/// The errors of [`audit_node`]. Also returns [`AuditError::OtherRoot`] if the journal is not
/// consistent with `state`.
pub async fn audit_node_from(
    reads: &(impl Registry + Clone),
    consistency: Consistency,
    state: AuditState,
    on_progress: impl FnMut(u64, u64),
) -> Result<(NodeReport, AuditState), AuditError> {
    let reads: &Arc<dyn Registry> = &(Arc::new(reads.clone()) as Arc<dyn Registry>);
    let consistency = consistency.into();
    let start = state.checkpoint().zip(Some(state.auditor.tree().clone()));
    let earlier = state.checkpoint_ahead();
    let (passed, auditor) = state.into_parts();
    let mut audit = Audit {
        feed: Feed::behind(reads, consistency, auditor.event_count()),
        reads,
        consistency,
        auditor,
        earlier,
        on_progress,
        total: 0,
        reached: 0,
    };
    match (Box::pin(audit.run()).await, start) {
        (Ok(report), _) => Ok((report, AuditState::after(passed, audit.auditor))),
        // The finding may only mean that the saved state belongs to a different journal. Check that
        // first, and report it instead if so.
        (Err(AuditError::Broken(finding)), Some((noted, tree))) => {
            Box::pin(goes_on(reads, consistency, noted, tree)).await?;
            Err(AuditError::Broken(finding))
        }
        (Err(error), _) => Err(error),
    }
}

/// Checks that the node's journal begins with the events that an earlier audit covered.
async fn goes_on(
    reads: &Arc<dyn Registry>,
    consistency: i32,
    noted: Checkpoint,
    mut tree: Tree,
) -> Result<(), AuditError> {
    let mut feed = Feed::behind(reads, consistency, noted.event_count);
    let journal = feed.journal().await?;
    if journal.event_count < noted.event_count {
        let found = text!("the journal has only {} events", journal.event_count);
        return Err(AuditError::OtherRoot { given: noted, found });
    }
    let log_index = journal.stamp.unwrap_or_default().log_index;
    while let Some(told) = feed.next_through(log_index).await? {
        tree.push(leaf_hash(&told.wire.canonical));
    }
    if tree.root()[..] != journal.root_sha256[..] {
        let found = "the checkpoint and the later events do not produce the node's root; audit all \
             events again, without the state of the earlier audit";
        return Err(AuditError::OtherRoot { given: noted, found: found.to_owned() });
    }
    Ok(())
}

struct Audit<'a, P> {
    feed: Feed,
    reads: &'a Arc<dyn Registry>,
    /// The consistency level of every request.
    consistency: i32,
    auditor: Auditor,
    /// The end of an earlier audit whose books were not kept, until this audit has passed it.
    earlier: Option<Checkpoint>,
    on_progress: P,
    /// Number of events that the node last reported.
    total: u64,
    /// The log index that the audit has reached.
    reached: u64,
}

impl<P: FnMut(u64, u64)> Audit<'_, P> {
    async fn run(&mut self) -> Result<NodeReport, AuditError> {
        let consistency = self.consistency;
        self.root().await?;
        if let Some(given) = self.earlier {
            let found = text!("the journal has only {} events", self.auditor.event_count());
            return Err(AuditError::OtherRoot { given, found });
        }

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
                after_account_id: compared.last_account,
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
        self.reservations().await?;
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

    /// Audits up to the end of the journal, and compares its size and root with the node's.
    async fn root(&mut self) -> Result<GetJournalReply, AuditError> {
        let journal = self.feed.journal().await?;
        self.total = journal.event_count;
        self.advance(journal.stamp).await?;
        let compared =
            same("number of events on the node", self.auditor.event_count(), journal.event_count)
                .and_then(|()| {
                    same_hash(
                        "Merkle root of the node's journal",
                        &self.auditor.root(),
                        &journal.root_sha256,
                    )
                })
                .and_then(|()| self.auditor.check_complete());
        self.check(compared)?;
        Ok(journal)
    }

    /// Audits every event up to the log index of a response.
    async fn advance(&mut self, stamp: Option<Stamp>) -> Result<(), AuditError> {
        let log_index = stamp.unwrap_or_default().log_index;
        if log_index < self.reached {
            let text = text!(
                "the node's response is at log index {log_index}, but an earlier response was \
                 already at {}",
                self.reached
            );
            return Err(ClientError::Protocol(text).into());
        }
        while let Some(told) = self.feed.next_through(log_index).await? {
            self.take(told).await?;
        }
        self.reached = log_index;
        Ok(())
    }

    /// Compares all pledges, and returns their number.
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
                return Ok(self.auditor.pledges.all.len() as u64);
            }
        }
    }

    /// Compares all active freezes, and returns their number.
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

    /// Compares all repos, and returns their number.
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
                return Ok(self.auditor.repos.count());
            }
        }
    }

    /// Compares all platforms and vouchers, and returns the number of each.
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
                return Ok((found.platforms.len() as u64, self.auditor.persons.voucher_count()));
            }
        }
    }

    /// Compares all personal accounts, and also their sum if no balance changes meanwhile. Returns
    /// the number of accounts, and whether the sum was compared.
    async fn persons(&mut self) -> Result<(u64, bool), AuditError> {
        let mut accounts = 0;
        for _ in 0..PERSONS_ATTEMPTS {
            let mut compared = PersonsCompared::new(&self.auditor.persons);
            let mut first = None;
            loop {
                let request = ListInclusiveAccountsRequest {
                    after_inclusive_account_id: u32::try_from(compared.last_account)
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

    async fn take(
        &mut self,
        FetchedEvent { wire, event, trades }: FetchedEvent,
    ) -> Result<(), AuditError> {
        let event = self.auditor.read_as(&wire.canonical, event)?;
        self.check(check_listed_fields(&event, &wire))?;
        let mut trades = trades?;
        if let Some(range) = event.trades_named() {
            self.restore_accepted_trades(&event, range, &mut trades).await?;
        }
        self.auditor.take(&wire.canonical, &event, &trades)?;
        if let Some(given) = self.earlier.take_if(|it| it.event_count == event.number)
            && given.root_sha256 != self.auditor.root()
        {
            let found = "the saved state belongs to another journal".to_owned();
            return Err(AuditError::OtherRoot { given, found });
        }
        (self.on_progress)(event.number, self.total.max(event.number));
        Ok(())
    }

    /// Restores an event's trades to their form at acceptance, by undoing later amendments.
    async fn restore_accepted_trades(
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

    /// Compares firms' obligations for every year, and returns their number.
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
                // Compare the tonnes surrendered in excess only from version 12 of the rules on.
                // Before that, the node may run a release that does not report them.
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

    /// Converts a mismatch with the node's state into a finding, which carries the number of the
    /// last event audited.
    fn check<T>(&self, checked: CheckResult<T>) -> Result<T, Finding> {
        checked.map_err(|wrong| wrong.at(self.auditor.event_count(), NODE_STATE_KIND))
    }
}

/// Checks that the decoded fields that the node lists with an event match its canonical bytes.
fn check_listed_fields(event: &Event, wire: &WireEvent) -> CheckResult {
    same("event number that the node lists", event.number, wire.event)?;
    same("log index that the node lists for the event", event.log_index, wire.log_index)?;
    same(
        "ledger time that the node lists for the event, in ms",
        event.ledger_time_ms,
        wire.ledger_time_ms,
    )?;
    same("actor that the node lists for the event", &event.actor, &wire.actor)?;
    same(
        "number of postings that the node lists for the event",
        event.postings.len(),
        wire.postings.len(),
    )?;
    match wire.what {
        Some(_) => Ok(()),
        None => Err(Violation::new(
            "content that the node lists for the event",
            event.what.name(),
            "none",
        )),
    }
}
