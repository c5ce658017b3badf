//! The ledger's state, and the application of log entries in order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::balances::Balances;
use crate::cash::bank::Banks;
use crate::cash::{LockedProceeds, OpenWithdrawals, Payments, Security};
use crate::cluster::{Restoration, Topology};
use crate::collections::by_account_and_bank::ByAccountAndBank;
use crate::collections::segmented::Segmented;
use crate::compliance::{
    Book, CarryOverLimit, Compliance, ComplianceFile, Deduction, FilePart, ProvinceCode, Sector,
};
use crate::controls::maker_checker::Counters;
use crate::controls::proposals::Proposals;
use crate::controls::{PersonOf, ReversedTrade};
use crate::emissions::{Declaration, Factor, Installation, InstallationActivity, Measure};
use crate::entry::{Entry, Genesis};
use crate::faults::Faults;
use crate::freeze::{FreezeExpiries, Freezes};
use crate::holder::account::Account;
use crate::holder::code_index::CodeIndex;
use crate::holder::{Holders, Reorganisation};
use crate::inclusive::Inclusive;
use crate::instrument::Instrument;
use crate::journal::{EventKind, Journal};
use crate::lock::Lock;
use crate::parameters::Parameters;
use crate::pledge::{Insurance, PledgeNumbers, Pledges, Undertaking};
use crate::proof::{Certificates, Policies, SigningKeys};
use crate::query::publication::EarlierTotals;
use crate::query::totals::PositionTotals;
use crate::receipt::{Answer, Receipt};
use crate::records::{Days, Digests, Recorded, record};
use crate::rejection::{Reason, Rejection};
use crate::repo::{RepoPayment, Repos};
use crate::requests::Answers;
use crate::requests::index::RequestKey;
use crate::settlement::auction::AuctionNotice;
use crate::spill::SpillFile;
use crate::types::{
    AccountId, BankId, Date, Fen, FreezeId, InstrumentCode, LedgerTime, PledgeId, Price, Quantity,
};
use crate::validation::text;

/// Number of accounts whose balances are prefetched together. It is small enough for the balances
/// to stay in the L1 cache.
pub(crate) const READ_AHEAD: usize = 32;

/// The whole state of the registry.
///
/// Everything that [`Ledger::apply`] reads is either stored in [`Ledger::records`], or is an index
/// that [`Ledger::load`] rebuilds from those records.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    pub(crate) genesis: Recorded<Option<Genesis>>,
    /// The current cluster topology. It is `None` only while `genesis` is `None`.
    pub(crate) topology: Recorded<Option<Arc<Topology>>>,
    /// The origin of this registry, if it was restored from a backup.
    pub(crate) restoration: Recorded<Option<Restoration>>,
    /// Ledger time: the greatest timestamp of any entry that was applied since the last setback.
    pub(crate) now: Recorded<LedgerTime>,
    /// The accounts. An account's index is its number minus one.
    pub(crate) accounts: Recorded<Segmented<Account>>,
    /// The accounts' balances, indexed like `accounts`. They are stored separately, because every
    /// trade reads and writes them.
    pub(crate) balances: Recorded<Segmented<Balances>>,
    pub(crate) holders: Recorded<Holders>,
    pub(crate) reorganisations: Recorded<BTreeMap<u64, Reorganisation>>,
    pub(crate) banks: Recorded<Banks>,
    pub(crate) instruments: Recorded<BTreeMap<InstrumentCode, Instrument>>,
    pub(crate) holidays: Recorded<BTreeSet<Date>>,
    pub(crate) parameters: Recorded<Parameters>,
    pub(crate) days: Recorded<Days>,
    pub(crate) answers: Recorded<Answers>,
    pub(crate) journal: Journal,
    pub(crate) counters: Recorded<Counters>,
    /// Commands that are waiting for a checker.
    pub(crate) proposals: Recorded<Proposals>,
    pub(crate) withdrawals: Recorded<OpenWithdrawals>,
    /// Payments that were booked with a bank reference.
    pub(crate) payments: Recorded<Payments>,
    /// Each account's cash debt to the reserve at a bank. Zero debts have no entry.
    pub(crate) claims: Recorded<ByAccountAndBank<Fen>>,
    pub(crate) compliance: Recorded<Compliance>,
    pub(crate) pledges: Recorded<Pledges>,
    pub(crate) freezes: Recorded<Freezes>,
    pub(crate) pledge_numbers: Recorded<PledgeNumbers>,
    /// The last day on which each instrument can be used for obligations. Instruments without a
    /// limit have no entry.
    pub(crate) usable_until: Recorded<BTreeMap<InstrumentCode, Date>>,
    pub(crate) inclusive: Recorded<Inclusive>,
    pub(crate) repos: Recorded<Repos>,
    pub(crate) auctions: Recorded<BTreeMap<(Date, u32), AuctionNotice>>,
    pub(crate) earlier_totals: Recorded<BTreeMap<InstrumentCode, EarlierTotals>>,
    pub(crate) carry_over_limits: Recorded<BTreeMap<(AccountId, InstrumentCode), CarryOverLimit>>,
    pub(crate) locks: Recorded<Book<Lock>>,
    /// The last day of each consent that a firm gave a bank.
    pub(crate) consents: Recorded<ByAccountAndBank<Date>>,
    /// The allowances that sellers owe the reserve. Zero debts have no entry.
    pub(crate) tonnes_owed: Recorded<BTreeMap<(AccountId, InstrumentCode), Quantity>>,
    /// The last day whose trades an account has paid fees for.
    pub(crate) fees_charged: Recorded<BTreeMap<AccountId, Date>>,
    pub(crate) policies: Recorded<Policies>,
    pub(crate) certificates: Recorded<Certificates>,
    pub(crate) signing_keys: Recorded<SigningKeys>,
    /// For each role, the day from which it must sign its requests.
    pub(crate) demands: Recorded<BTreeMap<u32, Date>>,
    // `records/kinds.rs` describes the following tables.
    pub(crate) opening_balances: Recorded<BTreeMap<u32, Vec<(BankId, Fen)>>>,
    pub(crate) reporters: Recorded<BTreeMap<BankId, String>>,
    pub(crate) repo_payments: Recorded<BTreeMap<(u32, u32), RepoPayment>>,
    pub(crate) securities: Recorded<BTreeMap<(AccountId, BankId), Security>>,
    pub(crate) pledge_ceilings: Recorded<BTreeMap<PledgeId, Fen>>,
    pub(crate) margin_prices: Recorded<BTreeMap<InstrumentCode, (Date, Price)>>,
    pub(crate) reversals: Recorded<BTreeMap<u64, u64>>,
    pub(crate) issuances: Recorded<BTreeMap<[u8; 32], u64>>,
    pub(crate) sectors: Recorded<BTreeMap<AccountId, Vec<Sector>>>,
    pub(crate) persons: Recorded<BTreeMap<[u8; 32], PersonOf>>,
    pub(crate) freeze_expiries: Recorded<FreezeExpiries>,
    pub(crate) frozen_money: Recorded<BTreeMap<FreezeId, Fen>>,
    pub(crate) freeze_queue: Recorded<BTreeMap<FreezeId, i64>>,
    pub(crate) reversed_trades: Recorded<BTreeMap<(Date, u64), ReversedTrade>>,
    pub(crate) locked_proceeds:
        Recorded<BTreeMap<(AccountId, InstrumentCode, BankId), LockedProceeds>>,
    pub(crate) pending_recalls: Recorded<BTreeMap<(AccountId, InstrumentCode), Quantity>>,
    pub(crate) late_deliveries: Recorded<BTreeMap<Date, Date>>,
    pub(crate) refused_help: Recorded<BTreeMap<u64, u64>>,
    pub(crate) earlier_issuances: Recorded<BTreeMap<u64, u64>>,
    pub(crate) reserved_allowances: Recorded<BTreeMap<(AccountId, InstrumentCode), Quantity>>,
    pub(crate) reserved_money: Recorded<BTreeMap<(AccountId, BankId), Fen>>,
    pub(crate) installations: Recorded<BTreeMap<AccountId, Vec<Installation>>>,
    pub(crate) verified_figures: Recorded<BTreeMap<(AccountId, u32), Vec<InstallationActivity>>>,
    pub(crate) declarations: Recorded<BTreeMap<(AccountId, u32, u32), Declaration>>,
    pub(crate) factors: Recorded<BTreeMap<u64, Factor>>,
    pub(crate) compliance_files: Recorded<BTreeMap<(u32, u64), ComplianceFile>>,
    pub(crate) file_parts: Recorded<BTreeMap<(u64, u32), FilePart>>,
    pub(crate) applying_files: Recorded<BTreeMap<u64, (ProvinceCode, u64)>>,
    pub(crate) deductions: Recorded<BTreeMap<(AccountId, u64), Deduction>>,
    pub(crate) withheld: Recorded<BTreeMap<(AccountId, InstrumentCode), Quantity>>,
    pub(crate) final_allocations: Recorded<BTreeMap<(AccountId, InstrumentCode), Quantity>>,
    pub(crate) issued_documents: Recorded<BTreeMap<(AccountId, u32, u32), u64>>,
    pub(crate) intensity_consents: Recorded<ByAccountAndBank<Date>>,
    pub(crate) measures: Recorded<BTreeMap<(AccountId, u64), Measure>>,
    pub(crate) undertakings: Recorded<BTreeMap<(AccountId, u64), Undertaking>>,
    pub(crate) due_undertakings: Recorded<BTreeMap<(u64, u64), AccountId>>,
    pub(crate) insurers: Recorded<BTreeMap<PledgeId, AccountId>>,
    pub(crate) insurances: Recorded<BTreeMap<(AccountId, PledgeId), Insurance>>,
    pub(crate) time_setbacks: Recorded<BTreeMap<u64, LedgerTime>>,

    /// Index from a legal entity's credit code to its account.
    pub(crate) by_uscc: CodeIndex,
    /// Index of the accounts of provincial authorities. The seller of every trade is looked up in
    /// it, because a province may sell only by auction.
    pub(crate) provincial_accounts: BTreeSet<AccountId>,
    /// Index of the accounts whose balances must be rewritten when the next day opens. It may
    /// contain duplicates.
    pub(crate) pending_in: Vec<AccountId>,
    /// Index of the total holdings of all accounts, by instrument and position.
    pub(crate) totals: PositionTotals,

    /// The file to which ended entries are evicted. If `None`, they stay in memory.
    pub(crate) spill_file: Option<Arc<dyn SpillFile>>,
    pub(crate) digests: Digests,
    pub(crate) faults: Faults,
}

impl Ledger {
    /// Creates an empty ledger without a genesis.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Applies one committed entry. The same state and entry give the same response on every node.
    ///
    /// A rejection is a replicated response, not a fault. It changes no balance.
    pub fn apply(&mut self, entry: &Entry) -> Answer {
        let request = entry.request.as_ref();
        self.apply_keyed(entry, request.map(|request| RequestKey::of(&entry.actor, &request.id)))
    }

    /// Like `apply`, for a caller that has already computed the `RequestKey` of the entry's
    /// request.
    pub(crate) fn apply_keyed(&mut self, entry: &Entry, key: Option<RequestKey>) -> Answer {
        self.advance_time(entry.proposed_at);
        self.forget_expired_answers();
        let request = key.zip(entry.request.as_ref());
        let known = match request {
            Some((key, request)) => self.remembered_answer(key, &entry.actor, request),
            None => Ok(None),
        };
        match known {
            Ok(Some(answer)) => answer,
            // The request id is invalid or belongs to a different request, so this rejection cannot
            // be stored under that id.
            Err(rejection) => self.answer(entry, Err(rejection)),
            Ok(None) => {
                if let Err(rejection) = self.check_signature(entry) {
                    return self.answer(entry, Err(rejection));
                }
                // Compute the request's fingerprint before executing the command. The fingerprint
                // depends on the rules version, which the command may change.
                let asked = request.map(|(key, of)| (key, &*of.id, self.fingerprint_of(of)));
                let outcome = self
                    .check_procedure(&entry.actor, &entry.command)
                    .and_then(|()| self.execute_signed_command(entry));
                self.note_inconsistency(&outcome);
                let answer = self.answer(entry, outcome);
                // No response is stored before the cluster is bootstrapped, so that a request that
                // was rejected then can succeed when it is retried afterwards.
                if let Some((key, id, fingerprint)) = asked
                    && self.genesis.is_some()
                {
                    self.remember(key, &entry.actor, id, &fingerprint, &answer);
                }
                answer
            }
        }
    }

    /// Returns ledger time. It decreases only when two officers set it back.
    #[must_use]
    pub fn ledger_time(&self) -> LedgerTime {
        *self.now
    }

    /// Returns the cluster's genesis, or `None` before the cluster is bootstrapped.
    #[must_use]
    pub fn genesis(&self) -> Option<&Genesis> {
        self.genesis.as_ref()
    }

    pub(crate) fn advance_time(&mut self, proposed_at: LedgerTime) {
        // A new leader whose clock lags does not decrease ledger time.
        if proposed_at > self.now() {
            let marked = self.mark(record::Clock());
            *self.now.open(&marked) = proposed_at;
        }
    }

    /// Returns ledger time. This is a shorter name for `ledger_time`, for use inside the crate.
    pub(crate) fn now(&self) -> LedgerTime {
        *self.now
    }

    fn answer(&self, entry: &Entry, outcome: Result<Receipt, Rejection>) -> Answer {
        Answer { term: entry.term, log_index: entry.log_index, ledger_time: self.now(), outcome }
    }

    pub(crate) fn found(&mut self, genesis: &Genesis) -> Result<Receipt, Rejection> {
        if let Some(existing) = &*self.genesis {
            return Err(Rejection::new(
                Reason::AlreadyBootstrapped,
                "",
                format!("the cluster is {} since its genesis", existing.cluster_id),
            ));
        }
        text::check_line(&genesis.cluster_id, "cluster_id")?;
        text::check_line(&genesis.layout, "layout")?;
        if genesis.cities.is_empty() || genesis.cities.iter().any(|(_, nodes)| nodes.is_empty()) {
            return Err(Rejection::new(
                Reason::FieldMissing,
                "cities",
                "genesis needs at least one city, and nodes in each",
            ));
        }
        for (city, _) in &genesis.cities {
            text::check_line(city, "cities")?;
        }
        let topology = self.initial_topology(genesis)?;
        let marked = self.mark(record::Genesis());
        *self.genesis.open(&marked) = Some(genesis.clone());
        let marked = self.mark(record::Topology());
        *self.topology.open(&marked) = Some(Arc::new(topology));
        let (cluster_id, layout) = (genesis.cluster_id.clone(), genesis.layout.clone());
        self.record(EventKind::Founded { cluster_id, layout }, Vec::new());
        Ok(Receipt::Done)
    }
}
