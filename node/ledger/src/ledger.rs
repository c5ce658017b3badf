//! The ledger itself: applying entries in order and sealing what they changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::account::Account;
use crate::balances::Balances;
use crate::bank::Banks;
use crate::cash::{LockedProceeds, OpenWithdrawals, Payments, Security};
use crate::cluster::{Restoration, Topology};
use crate::code_index::CodeIndex;
use crate::compliance::{Book, CarryOverLimit, Compliance, Sector};
use crate::control::Counters;
use crate::controls::{PersonOf, ReversedTrade};
use crate::entry::{Entry, Genesis};
use crate::faults::Faults;
use crate::freeze::{FreezeExpiries, Freezes};
use crate::holder::{Holders, Reorganisation};
use crate::inclusive::Inclusive;
use crate::instrument::Instrument;
use crate::journal::{EventKind, Journal};
use crate::lock::Lock;
use crate::parameters::Parameters;
use crate::pledge::{PledgeNumbers, Pledges};
use crate::proof::{Certificates, Policies, SigningKeys};
use crate::proposals::Proposals;
use crate::publication::EarlierTotals;
use crate::receipt::{Answer, Receipt};
use crate::records::{Days, Digests, Recorded, record};
use crate::rejection::{Reason, Rejection};
use crate::repo::{RepoPayment, Repos};
use crate::request_index::RequestKey;
use crate::requests::Answers;
use crate::segmented::Segmented;
use crate::settlement::auction::AuctionNotice;
use crate::text;
use crate::totals::PositionTotals;
use crate::types::{
    AccountId, BankId, Date, Fen, FreezeId, InstrumentCode, LedgerTime, PledgeId, Price, Quantity,
};

/// Accounts whose balances are fetched together before they are worked on: few enough to stay in
/// the nearest cache.
pub(crate) const READ_AHEAD: usize = 32;

/// The whole state of the registry.
///
/// Everything that [`Ledger::apply`] reads is part of [`Ledger::records`];
/// indexes beside it are rebuilt by [`Ledger::load`].
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    pub(crate) genesis: Recorded<Option<Genesis>>,
    /// The cluster as it stands since; there as soon as the genesis is.
    pub(crate) topology: Recorded<Option<Arc<Topology>>>,
    /// What this registry was made of, if it is a restoration.
    pub(crate) restoration: Recorded<Option<Restoration>>,
    /// Greatest time any leader has stamped.
    pub(crate) now: Recorded<LedgerTime>,
    /// An account's place is its number less one.
    pub(crate) accounts: Recorded<Segmented<Account>>,
    /// What each account holds, in the same places; apart, because it is read
    /// and written for every trade.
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
    /// Commands that wait for a checker.
    pub(crate) proposals: Recorded<Proposals>,
    pub(crate) withdrawals: Recorded<OpenWithdrawals>,
    /// Payments whose bank's reference was given.
    pub(crate) payments: Recorded<Payments>,
    /// What accounts owe the reserve at a bank; nothing is no entry.
    pub(crate) claims: Recorded<BTreeMap<(AccountId, BankId), Fen>>,
    pub(crate) compliance: Recorded<Compliance>,
    pub(crate) pledges: Recorded<Pledges>,
    pub(crate) freezes: Recorded<Freezes>,
    pub(crate) pledge_numbers: Recorded<PledgeNumbers>,
    /// Until when an instrument can meet obligations; open is no entry.
    pub(crate) usable_until: Recorded<BTreeMap<InstrumentCode, Date>>,
    pub(crate) inclusive: Recorded<Inclusive>,
    pub(crate) repos: Recorded<Repos>,
    pub(crate) auctions: Recorded<BTreeMap<(Date, u32), AuctionNotice>>,
    pub(crate) earlier_totals: Recorded<BTreeMap<InstrumentCode, EarlierTotals>>,
    pub(crate) carry_over_limits: Recorded<BTreeMap<(AccountId, InstrumentCode), CarryOverLimit>>,
    pub(crate) locks: Recorded<Book<Lock>>,
    /// The last day of each.
    pub(crate) consents: Recorded<BTreeMap<(AccountId, BankId), Date>>,
    /// What sellers owe the reserve; nothing is no entry.
    pub(crate) tonnes_owed: Recorded<BTreeMap<(AccountId, InstrumentCode), Quantity>>,
    /// The last day whose trades an account has paid fees for.
    pub(crate) fees_charged: Recorded<BTreeMap<AccountId, Date>>,
    pub(crate) policies: Recorded<Policies>,
    pub(crate) certificates: Recorded<Certificates>,
    pub(crate) signing_keys: Recorded<SigningKeys>,
    /// By role: the day from which it must sign.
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

    /// Index: who has the account of a legal entity.
    pub(crate) by_uscc: CodeIndex,
    /// Index: the accounts of provincial authorities, which every sale is checked against.
    pub(crate) provincial_accounts: BTreeSet<AccountId>,
    /// Index: accounts whose balances wait for the next opening, some of them repeatedly.
    pub(crate) pending_in: Vec<AccountId>,
    /// Index: what all accounts hold together.
    pub(crate) totals: PositionTotals,

    pub(crate) digests: Digests,
    pub(crate) faults: Faults,
}

impl Ledger {
    /// An empty ledger, before its genesis.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Applies one committed entry: same state and entry, same answer on every node.
    ///
    /// A rejection is a replicated answer, not a fault; it moves nothing.
    pub fn apply(&mut self, entry: &Entry) -> Answer {
        let request = entry.request.as_ref();
        self.apply_keyed(entry, request.map(|request| RequestKey::of(&entry.actor, &request.id)))
    }

    /// The same where the key of the entry's request is known.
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
            // Not remembered: the id belongs to another content, or is no id.
            Err(rejection) => self.answer(entry, Err(rejection)),
            Ok(None) => {
                if let Err(rejection) = self.check_signature(entry) {
                    return self.answer(entry, Err(rejection));
                }
                // By the rules before the command, which may change them.
                let asked = request.map(|(key, of)| (key, &*of.id, self.fingerprint_of(of)));
                let outcome = self
                    .check_procedure(&entry.actor, &entry.command)
                    .and_then(|()| self.carry_out_signed(entry));
                self.note_inconsistency(&outcome);
                let answer = self.answer(entry, outcome);
                // Before the genesis there is no registry that could remember:
                // the same request succeeds once there is one.
                if let Some((key, id, fingerprint)) = asked
                    && self.genesis.is_some()
                {
                    self.remember(key, &entry.actor, id, &fingerprint, &answer);
                }
                answer
            }
        }
    }

    /// Greatest time any leader has stamped.
    #[must_use]
    pub fn ledger_time(&self) -> LedgerTime {
        *self.now
    }

    /// What this cluster is; `None` before the first command.
    #[must_use]
    pub fn genesis(&self) -> Option<&Genesis> {
        self.genesis.as_ref()
    }

    pub(crate) fn advance_time(&mut self, proposed_at: LedgerTime) {
        // A new leader's clock may run behind.
        if proposed_at > self.now() {
            let marked = self.mark(record::Clock());
            *self.now.open(&marked) = proposed_at;
        }
    }

    /// The same, as rules call it.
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
        let topology = self.founded_topology(genesis)?;
        let marked = self.mark(record::Genesis());
        *self.genesis.open(&marked) = Some(genesis.clone());
        let marked = self.mark(record::Topology());
        *self.topology.open(&marked) = Some(Arc::new(topology));
        let (cluster_id, layout) = (genesis.cluster_id.clone(), genesis.layout.clone());
        self.record(EventKind::Founded { cluster_id, layout }, Vec::new());
        Ok(Receipt::Done)
    }
}
