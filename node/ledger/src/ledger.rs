//! The ledger's state, and the application of log entries in order.

use crate::base::collections::shared::Share as _;
use crate::base::rejection::Rejection;
use crate::base::types::LedgerTime;
use crate::claims::{ClaimCheck, Claimant as _};
use crate::entry::Entry;
use crate::eviction::Eviction;
use crate::faults::Faults;
use crate::journal::Journal;
use crate::receipt::{Answer, Receipt};
use crate::records::Digests;
use crate::replay::ReplayTables;
use crate::requests::index::RequestKey;
use crate::requests::{Answers, record};
use crate::store::Recorded;
use crate::topics::balances::BalancesTables;
use crate::topics::cash::CashTables;
use crate::topics::cluster::ClusterTables;
use crate::topics::compliance::ComplianceTables;
use crate::topics::controls::ControlsTables;
use crate::topics::emissions::EmissionsTables;
use crate::topics::freeze::FreezeTables;
use crate::topics::holder::HolderTables;
use crate::topics::inclusive::InclusiveTables;
use crate::topics::instrument::InstrumentTables;
use crate::topics::lock::LockTables;
use crate::topics::parameters::ParametersTables;
use crate::topics::pledge::PledgeTables;
use crate::topics::pre_trade::PreTradeTables;
use crate::topics::proof::ProofTables;
use crate::topics::query::QueryTables;
use crate::topics::repo::RepoTables;
use crate::topics::roster::RosterTables;
use crate::topics::settlement::SettlementTables;

/// Number of accounts whose balances are prefetched together. It is small enough for the balances
/// to stay in the L1 cache.
pub(crate) const READ_AHEAD: usize = 32;

macro_rules! topics {
    ($($topic:ident: $tables:ty,)+) => {
        /// The whole state of the registry.
        ///
        /// Everything that [`Ledger::apply`] reads is either stored in [`Ledger::records`], or is
        /// an index that [`Ledger::load`] rebuilds from those records.
        #[derive(Clone, Debug, Default)]
        pub struct Ledger {
            $(pub(crate) $topic: $tables,)+

            /// Ledger time: the greatest timestamp of any entry since the last setback.
            pub(crate) now: Recorded<LedgerTime>,
            pub(crate) answers: Recorded<Answers>,
            pub(crate) journal: Journal,
            pub(crate) eviction: Eviction,
            pub(crate) digests: Digests,
            pub(crate) faults: Faults,
        }

        impl Ledger {
            /// The claims that each topic can have on an account.
            pub(crate) const CLAIM_CHECKS: &[&[ClaimCheck]] = &[$(<$tables>::CLAIMS,)+];

            /// Returns a copy that shares all tables with this ledger, and has no stored responses.
            pub(crate) fn shared_copy(&mut self) -> Self {
                self.balances.share_segments();
                $(self.$topic.share();)+
                Self {
                    $($topic: self.$topic.clone(),)+
                    now: self.now.clone(),
                    answers: Recorded::default(),
                    journal: self.journal.clone(),
                    eviction: Eviction::default(),
                    digests: self.digests.for_fork(),
                    faults: Faults::default(),
                }
            }
        }
    };
}

// The ledger has one field for each topic.
topics! {
    cluster: ClusterTables,
    parameters: ParametersTables,
    instrument: InstrumentTables,
    holder: HolderTables,
    balances: BalancesTables,
    cash: CashTables,
    settlement: SettlementTables,
    pre_trade: PreTradeTables,
    pledge: PledgeTables,
    freeze: FreezeTables,
    repo: RepoTables,
    lock: LockTables,
    compliance: ComplianceTables,
    emissions: EmissionsTables,
    inclusive: InclusiveTables,
    controls: ControlsTables,
    proof: ProofTables,
    query: QueryTables,
    roster: RosterTables,
    replay: ReplayTables,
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
                let outcome = self.execute_request(entry);
                self.note_inconsistency(&outcome);
                let answer = self.answer(entry, outcome);
                // No response is stored before the cluster is bootstrapped, so that a request that
                // was rejected then can succeed when it is retried afterwards.
                if let Some((key, id, fingerprint)) = asked
                    && self.genesis().is_some()
                {
                    self.remember(key, &entry.actor, id, &fingerprint, &answer);
                }
                answer
            }
        }
    }

    /// Executes a new request whose signature, if it needs one, has been checked.
    pub(crate) fn execute_request(&mut self, entry: &Entry) -> Result<Receipt, Rejection> {
        self.check_not_suspended(&entry.actor)?;
        self.check_procedure(&entry.actor, &entry.command)?;
        let first_event = self.next_event();
        let receipt = self.execute_signed_command(entry)?;
        if self.next_event() > first_event {
            self.list_actor(&entry.actor);
        }
        Ok(receipt)
    }

    /// Returns ledger time. It decreases only when two officers set it back.
    #[must_use]
    pub fn ledger_time(&self) -> LedgerTime {
        *self.now
    }

    pub(crate) fn advance_time(&mut self, proposed_at: LedgerTime) {
        // A new leader whose clock lags does not decrease ledger time.
        if proposed_at > self.now() {
            self.note_time_jump(proposed_at);
            self.set_time(proposed_at);
        }
    }

    pub(crate) fn set_time(&mut self, time: LedgerTime) {
        let marked = self.mark(record::Clock());
        *self.now.open(&marked) = time;
    }

    /// Returns ledger time. This is a shorter name for `ledger_time`, for use inside the crate.
    #[must_use]
    pub fn now(&self) -> LedgerTime {
        *self.now
    }

    fn answer(&self, entry: &Entry, outcome: Result<Receipt, Rejection>) -> Answer {
        let outcome = outcome.map_err(|rejection| self.in_stored_form(rejection));
        Answer { term: entry.term, log_index: entry.log_index, ledger_time: self.now(), outcome }
    }
}
