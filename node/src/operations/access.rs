//! Defines which role may call which RPC.
//!
//! Writes declare their roles in the table of operations (`table.rs`), and all other RPCs are
//! listed here. The node does not compile if an RPC is in neither file. The table in
//! `docs/reference/access.md` and the roles that the command line knows are generated from both.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::table;
use crate::security::Role;
use crate::security::policy::{
    AUDITOR, BANK, BANK_OWN, BRIDGE, CLEARING, CLEARING_OWN, DISPLAY, EXCHANGE, EXCHANGE_OWN, FIRM,
    FIRM_OWN, NODE, OPERATOR, PLATFORM, PLATFORM_OWN, PROVINCE, PROVINCE_OWN, Port, REGISTRY, Rule,
    Scope, client, peer,
};

const EVERY_ROLE: &[(Role, Scope)] = &[
    REGISTRY, EXCHANGE, BANK, FIRM, OPERATOR, AUDITOR, NODE, PROVINCE, PLATFORM, DISPLAY, BRIDGE,
    CLEARING,
];
const MARKET: &[(Role, Scope)] =
    &[REGISTRY, EXCHANGE, BANK, FIRM, AUDITOR, PROVINCE, DISPLAY, CLEARING];
const COMPLIANCE_READERS: &[(Role, Scope)] = &[REGISTRY, AUDITOR, FIRM_OWN, PROVINCE_OWN];
const FILE_READERS: &[(Role, Scope)] = &[REGISTRY, AUDITOR, PROVINCE_OWN];
const HOLDERS: &[(Role, Scope)] = &[REGISTRY, AUDITOR, BANK_OWN, FIRM_OWN];
const PUBLIC: &[(Role, Scope)] = &[
    REGISTRY, EXCHANGE, BANK, FIRM, OPERATOR, AUDITOR, PROVINCE, PLATFORM, DISPLAY, BRIDGE,
    CLEARING,
];
const JOURNAL_READERS: &[(Role, Scope)] =
    &[REGISTRY, EXCHANGE, BANK, FIRM, AUDITOR, PROVINCE, PLATFORM];
const WRITERS: &[(Role, Scope)] =
    &[REGISTRY, EXCHANGE, BANK, FIRM, OPERATOR, AUDITOR, PROVINCE, PLATFORM, BRIDGE, CLEARING];
const DAY_READERS: &[(Role, Scope)] = &[REGISTRY, EXCHANGE, AUDITOR];
const STAFF: &[(Role, Scope)] = &[REGISTRY, EXCHANGE, OPERATOR, AUDITOR];

/// Access rules for reads, streams and operators' cluster administration.
const OTHER_CALLS: &[Rule] = &[
    client("registry.v1.AccountService/GetAccount", &[REGISTRY, AUDITOR, FIRM_OWN]),
    client("registry.v1.AccountService/ListAccounts", &[REGISTRY, AUDITOR]),
    client(
        "registry.v1.AccountService/FindAccounts",
        &[REGISTRY, AUDITOR, BANK_OWN, FIRM_OWN, PROVINCE_OWN],
    ),
    client(
        "registry.v1.CashService/ListBanks",
        &[
            REGISTRY,
            AUDITOR,
            (Role::Exchange, Scope::Names),
            (Role::Bank, Scope::Names),
            (Role::Firm, Scope::Names),
        ],
    ),
    client("registry.v1.CashService/ListWithdrawals", &[REGISTRY, AUDITOR, BANK_OWN, FIRM_OWN]),
    client("registry.v1.CashService/GetReconciliation", &[REGISTRY, AUDITOR, BANK_OWN]),
    client("registry.v1.CashService/FindPayments", &[REGISTRY, AUDITOR, BANK_OWN]),
    client("registry.v1.CashService/GetPaymentInstructions", &[REGISTRY, AUDITOR, BANK_OWN]),
    client("registry.v1.InstrumentService/ListInstruments", DAY_READERS),
    client("registry.v1.SettlementService/GetClearing", DAY_READERS),
    client("registry.v1.SettlementService/DeliverDay", &[REGISTRY, EXCHANGE]),
    client("registry.v1.SettlementService/GetStatement", &[REGISTRY, AUDITOR, FIRM_OWN]),
    client("registry.v1.SettlementService/SettleTrades", &[EXCHANGE]),
    client("registry.v1.SettlementService/SubmitSignedTrades", &[EXCHANGE]),
    client("registry.v1.SettlementService/GetDay", DAY_READERS),
    client(
        "registry.v1.SettlementService/ListDays",
        &[REGISTRY, EXCHANGE, AUDITOR, (Role::Bank, Scope::Names), (Role::Firm, Scope::Names)],
    ),
    client("registry.v1.SettlementService/ListTrades", DAY_READERS),
    client(
        "registry.v1.PledgeService/VerifyPledge",
        &[REGISTRY, EXCHANGE, AUDITOR, BANK, FIRM_OWN],
    ),
    client(
        "registry.v1.PledgeService/VerifyPledges",
        &[REGISTRY, EXCHANGE, AUDITOR, BANK, FIRM_OWN],
    ),
    client("registry.v1.PledgeService/FindPledges", &[REGISTRY, EXCHANGE, AUDITOR, BANK, FIRM_OWN]),
    client("registry.v1.PledgeService/ListPledges", &[REGISTRY, AUDITOR, BANK_OWN, FIRM_OWN]),
    client("registry.v1.PledgeService/WatchPledges", &[REGISTRY, AUDITOR, BANK_OWN]),
    client("registry.v1.PledgeService/ListFreezes", &[REGISTRY, AUDITOR, FIRM_OWN]),
    client("registry.v1.PledgeSearchService/ListSearchConsents", HOLDERS),
    client("registry.v1.PledgeSearchService/VerifyPledgeWithCode", &[BANK]),
    client("registry.v1.PreTradeService/WatchPreTrade", DAY_READERS),
    client("registry.v1.PreTradeService/GetPreTrade", &[REGISTRY, EXCHANGE, AUDITOR, FIRM_OWN]),
    client("registry.v1.PreTradeService/ListOrders", &[REGISTRY, EXCHANGE, AUDITOR, FIRM_OWN]),
    client("registry.v1.PriceService/GetDailyPrice", MARKET),
    client("registry.v1.PriceService/ListDailyPrices", MARKET),
    client("registry.v1.PriceService/GetPriceBoard", MARKET),
    client(
        "registry.v1.EventService/ListEvents",
        &[REGISTRY, AUDITOR, EXCHANGE, BANK_OWN, FIRM_OWN],
    ),
    client(
        "registry.v1.EventService/WatchEvents",
        &[REGISTRY, AUDITOR, EXCHANGE, BANK_OWN, FIRM_OWN],
    ),
    client("registry.v1.EventService/GetJournal", JOURNAL_READERS),
    client(
        "registry.v1.ControlService/ListProposals",
        &[REGISTRY, AUDITOR, OPERATOR, PROVINCE_OWN, FIRM_OWN, BANK_OWN, EXCHANGE_OWN],
    ),
    client(
        "registry.v1.ControlService/ListOutcomes",
        &[REGISTRY, AUDITOR, OPERATOR, PROVINCE_OWN, FIRM_OWN, BANK_OWN, EXCHANGE_OWN],
    ),
    client(
        "registry.v1.PreviewService/Preview",
        &[REGISTRY, EXCHANGE, BANK, FIRM, OPERATOR, PROVINCE, PLATFORM, BRIDGE, CLEARING],
    ),
    client(
        "registry.v1.RosterService/ListPersons",
        &[REGISTRY, AUDITOR, OPERATOR, PROVINCE_OWN, FIRM_OWN, BANK_OWN],
    ),
    client("registry.v1.ComplianceService/GetProvince", &[REGISTRY, AUDITOR, PROVINCE_OWN]),
    client("registry.v1.ComplianceService/GetObligation", COMPLIANCE_READERS),
    client("registry.v1.ComplianceService/GetEntitlement", COMPLIANCE_READERS),
    client("registry.v1.ComplianceService/GetComplianceDocument", COMPLIANCE_READERS),
    client("registry.v1.ComplianceService/ListObligations", &[REGISTRY, AUDITOR, PROVINCE_OWN]),
    client("registry.v1.ComplianceService/ListEmissions", COMPLIANCE_READERS),
    client("registry.v1.ComplianceService/ListSurrenders", COMPLIANCE_READERS),
    client("registry.v1.ComplianceService/ListAllocations", COMPLIANCE_READERS),
    client("registry.v1.ComplianceService/ListCarryOvers", &[REGISTRY, AUDITOR, FIRM_OWN]),
    client("registry.v1.ComplianceService/ListCancellations", EVERY_ROLE),
    client("registry.v1.ComplianceService/ListReorganisations", PUBLIC),
    client("registry.v1.EmissionsService/PreviewDeclarations", &[FIRM_OWN]),
    client("registry.v1.EmissionsService/ListDeclarations", COMPLIANCE_READERS),
    client("registry.v1.EmissionsService/ListEmitters", COMPLIANCE_READERS),
    client("registry.v1.EmissionsService/ListForecasts", COMPLIANCE_READERS),
    client("registry.v1.EmissionsService/ListFactors", PUBLIC),
    client("registry.v1.ComplianceFileService/GetFile", FILE_READERS),
    client("registry.v1.ComplianceFileService/ListFiles", FILE_READERS),
    client("registry.v1.ComplianceFileService/GetFilePart", FILE_READERS),
    client("registry.v1.ComplianceFileService/GetComplianceReport", FILE_READERS),
    client("registry.v1.GreenFinanceService/ListIntensityConsents", HOLDERS),
    client("registry.v1.GreenFinanceService/ListMeasures", COMPLIANCE_READERS),
    client("registry.v1.GreenFinanceService/ListUndertakings", HOLDERS),
    client("registry.v1.GreenFinanceService/ListInsuredPledges", &[REGISTRY, AUDITOR, FIRM_OWN]),
    client("registry.v1.ParameterService/ListParameters", PUBLIC),
    client("registry.v1.AuctionService/ListAuctions", DAY_READERS),
    client(
        "registry.v1.OffsetService/ListOffsets",
        &[REGISTRY, AUDITOR, BRIDGE, FIRM_OWN, PROVINCE_OWN],
    ),
    client("registry.v1.OffsetService/ListOffsetInstructions", &[REGISTRY, AUDITOR, BRIDGE]),
    client("registry.v1.CarryOverService/GetCarryOverLimit", &[REGISTRY, AUDITOR, FIRM_OWN]),
    client(
        "registry.v1.CarryOverService/ListCarryOverApplications",
        &[REGISTRY, AUDITOR, FIRM_OWN],
    ),
    client("registry.v1.ConsentService/ListConsents", HOLDERS),
    client("registry.v1.ConsentService/GetConsentedObligations", &[BANK_OWN]),
    client("registry.v1.LockService/ListLocks", &[REGISTRY, AUDITOR, FIRM_OWN, CLEARING_OWN]),
    client("registry.v1.PublicationService/GetDailyReport", PUBLIC),
    client("registry.v1.PublicationService/ListCompositeIndex", PUBLIC),
    client("registry.v1.PublicationService/ListSurrenderStatus", PUBLIC),
    client("registry.v1.PublicationService/GetComplianceSummary", PUBLIC),
    client("registry.v1.QueryService/GetRequestOutcome", WRITERS),
    client("registry.v1.QueryService/GetOverview", HOLDERS),
    client("registry.v1.QueryService/GetBalancesAt", HOLDERS),
    client("registry.v1.QueryService/GetPeriodStatement", HOLDERS),
    client("registry.v1.QueryService/GetTradeHistory", &[REGISTRY, EXCHANGE, AUDITOR, FIRM_OWN]),
    client("registry.v1.QueryService/ListHolders", &[REGISTRY, AUDITOR]),
    client("registry.v1.QueryService/ListInstrumentTotals", PUBLIC),
    client("registry.v1.QueryService/ListCandles", PUBLIC),
    client("registry.v1.InclusiveService/GetInclusiveAccount", &[REGISTRY, AUDITOR, PLATFORM_OWN]),
    client("registry.v1.InclusiveService/ListInclusiveAccounts", &[REGISTRY, AUDITOR]),
    client("registry.v1.InclusiveService/ListInclusiveCredits", &[REGISTRY, AUDITOR, PLATFORM_OWN]),
    client("registry.v1.InclusiveService/ListPlatforms", &[REGISTRY, AUDITOR, PLATFORM_OWN]),
    client(
        "registry.v1.InclusiveService/ListVouchers",
        &[REGISTRY, AUDITOR, BANK_OWN, PLATFORM_OWN],
    ),
    client("registry.v1.RepoService/ListRepos", &[REGISTRY, EXCHANGE, AUDITOR, FIRM_OWN]),
    client("registry.v1.ProofService/GetProof", PUBLIC),
    client("registry.v1.ProofService/GetCheckpoint", PUBLIC),
    client("registry.v1.ProofService/GetTile", &[REGISTRY, OPERATOR, AUDITOR]),
    client("registry.v1.ProofService/ListPolicies", PUBLIC),
    client(
        "registry.v1.ProofService/ListSigningKeys",
        &[REGISTRY, AUDITOR, EXCHANGE_OWN, BANK_OWN, FIRM_OWN],
    ),
    client("registry.v1.ClusterService/GetStatus", STAFF),
    client("registry.v1.ClusterService/Bootstrap", &[OPERATOR]),
    client("registry.v1.ClusterService/HandOver", &[OPERATOR]),
    client("registry.v1.ClusterService/AcceptTime", &[OPERATOR]),
    client("registry.v1.ClusterService/Attest", &[OPERATOR]),
    client("registry.v1.ClusterService/Diagnose", &[OPERATOR]),
    client("registry.v1.RecoveryService/Inspect", &[OPERATOR]),
    client("registry.v1.RecoveryService/ApproveRecovery", &[OPERATOR]),
    client("registry.v1.RecoveryService/Recover", &[OPERATOR]),
    client("registry.v1.RecoveryService/WipeNode", &[OPERATOR]),
    client("registry.v1.RecoveryService/ApproveChoice", &[OPERATOR]),
    client("registry.v1.RecoveryService/ApplyChoice", &[OPERATOR]),
    client("registry.v1.RecoveryService/ListLocalEvents", &[REGISTRY, AUDITOR]),
    client("registry.v1.BackupService/BeginBackup", &[OPERATOR]),
    client("registry.v1.BackupService/FetchBackup", &[OPERATOR]),
    client("registry.v1.BackupService/EndBackup", &[OPERATOR]),
    client("registry.v1.BackupService/FollowLog", &[OPERATOR]),
    client("registry.v1.BackupService/RecordRestoreTest", &[OPERATOR]),
    client("grpc.health.v1.Health/Check", EVERY_ROLE),
    client("grpc.health.v1.Health/Watch", EVERY_ROLE),
    // Every role may use reflection, because it exposes only the protos, which are public.
    client("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", EVERY_ROLE),
    client("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", EVERY_ROLE),
    peer("peer.v1.RaftService/StreamAppend"),
    peer("peer.v1.RaftService/Append"),
    peer("peer.v1.RaftService/Vote"),
    peer("peer.v1.RaftService/PreVote"),
    peer("peer.v1.RaftService/OfferSnapshot"),
    peer("peer.v1.RaftService/InstallSnapshot"),
    peer("peer.v1.RaftService/TransferLeader"),
    peer("peer.v1.RaftService/ReadIndex"),
    peer("peer.v1.RaftService/ConfirmLeader"),
    peer("peer.v1.RaftService/Hello"),
    peer("peer.v1.RaftService/EpochProof"),
    peer("peer.v1.RaftService/Cosign"),
    peer("peer.v1.RaftService/GetReplicaState"),
    peer("peer.v1.RaftService/DescribeSnapshot"),
    peer("peer.v1.RaftService/FetchSnapshot"),
    peer("peer.v1.RaftService/FetchEntries"),
    peer("peer.v1.RaftService/IsMember"),
    peer("peer.v1.RaftService/GetRevocationLists"),
];

// The compiler's message names the RPC that has no rule.
const _: () = {
    let mut paths = registry_proto::methods::PATHS;
    while let [path, other_paths @ ..] = paths {
        let (_, rpc) = path.split_at(1);
        assert!(has_rule(table::CALLS, rpc) || has_rule(OTHER_CALLS, rpc), "{}", rpc);
        paths = other_paths;
    }
};

const fn has_rule(mut rules: &[Rule], rpc: &str) -> bool {
    while let [rule, other_rules @ ..] = rules {
        if rule.rpc.len() == rpc.len() && rule.rpc.eq_ignore_ascii_case(rpc) {
            return true;
        }
        rules = other_rules;
    }
    false
}

/// The access rule of every RPC that the node serves.
pub(crate) static RULES: LazyLock<Vec<Rule>> =
    LazyLock::new(|| [table::CALLS, OTHER_CALLS].concat());

/// The index in `RULES` of each RPC, by port and name.
static PLACES: LazyLock<HashMap<(Port, &str), usize>> = LazyLock::new(|| {
    let rules = RULES.iter().enumerate();
    rules.map(|(place, rule)| ((rule.port, rule.rpc), place)).collect()
});

/// Returns the RPC's index in the access table, and its rule.
pub(crate) fn row(port: Port, rpc: &str) -> Option<(usize, &'static Rule)> {
    let place = *PLACES.get(&(port, rpc))?;
    Some((place, &RULES[place]))
}

/// Returns whether the RPC has a row in the table of operations.
pub(crate) fn is_write(rpc: &str) -> bool {
    has_rule(table::CALLS, rpc)
}

/// Returns the RPCs of the client port, which come first in the table.
pub(crate) fn client_methods() -> impl Iterator<Item = &'static str> {
    RULES.iter().take_while(|rule| rule.port == Port::Client).map(|rule| rule.rpc)
}

/// Returns the RPC's name and the scope in which `role` may use it on `port`, or `None` if the call
/// is denied.
#[cfg(test)]
pub(crate) fn find(port: Port, rpc: &str, role: Role) -> Option<(&'static str, Scope)> {
    let (_, rule) = row(port, rpc)?;
    Some((rule.rpc, rule.scope_of(role)?))
}

#[cfg(test)]
#[path = "access_tests.rs"]
mod tests;
