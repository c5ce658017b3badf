#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeSet;

use prost::Message;

use super::{Port, RULES, Scope, find};
use crate::security::Role;

#[derive(Clone, PartialEq, Message)]
struct Files {
    #[prost(message, repeated, tag = "1")]
    file: Vec<File>,
}
#[derive(Clone, PartialEq, Message)]
struct File {
    #[prost(string, tag = "2")]
    package: String,
    #[prost(message, repeated, tag = "6")]
    service: Vec<Service>,
}
#[derive(Clone, PartialEq, Message)]
struct Service {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(message, repeated, tag = "2")]
    method: Vec<Method>,
}
#[derive(Clone, PartialEq, Message)]
struct Method {
    #[prost(string, tag = "1")]
    name: String,
}

fn rpcs(descriptors: &[u8]) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for file in Files::decode(descriptors).unwrap().file {
        for service in &file.service {
            for method in &service.method {
                found.insert(format!("{}.{}/{}", file.package, service.name, method.name));
            }
        }
    }
    found
}

#[test]
fn every_rpc_has_exactly_one_row_and_every_row_an_rpc() {
    let served: BTreeSet<String> = [
        registry_proto::DESCRIPTORS,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
    ]
    .into_iter()
    .flat_map(rpcs)
    .collect();
    let rows: BTreeSet<String> = RULES.iter().map(|rule| rule.rpc.to_owned()).collect();
    assert_eq!(rows, served);
    assert_eq!(rows.len(), RULES.len(), "two rows for one RPC");
}

#[test]
fn a_row_names_a_role_once_and_nobody_is_let_in_by_an_empty_row() {
    for rule in RULES.iter() {
        let roles: BTreeSet<Role> = rule.allowed.iter().map(|(role, _)| *role).collect();
        assert_eq!(roles.len(), rule.allowed.len(), "{}", rule.rpc);
        assert!(!roles.is_empty(), "{}", rule.rpc);
    }
}

#[test]
fn what_is_not_in_the_table_is_denied() {
    for role in Role::ALL {
        for rpc in ["", "registry.v1.AccountService", "registry.v1.AccountService/openaccount"] {
            assert_eq!(find(Port::Client, rpc, role), None);
        }
        // The ports do not serve each other's calls.
        assert_eq!(find(Port::Client, "peer.v1.RaftService/Vote", role), None);
        assert_eq!(find(Port::Peer, "registry.v1.AccountService/OpenAccount", role), None);
    }
}

#[test]
fn a_display_reads_what_is_public_and_nothing_else_of_the_registry() {
    let allowed = RULES.iter().filter(|rule| rule.scope_of(Role::Display).is_some());
    let calls: Vec<&str> =
        allowed.filter_map(|rule| rule.rpc.strip_prefix("registry.v1.")).collect();
    let expected = [
        "PriceService/GetDailyPrice",
        "PriceService/ListDailyPrices",
        "PriceService/GetPriceBoard",
        "ComplianceService/ListCancellations",
        "ComplianceService/ListReorganisations",
        "EmissionsService/ListFactors",
        "ParameterService/ListParameters",
        "PublicationService/GetDailyReport",
        "PublicationService/ListCompositeIndex",
        "PublicationService/ListSurrenderStatus",
        "PublicationService/GetComplianceSummary",
        "QueryService/ListInstrumentTotals",
        "QueryService/ListCandles",
        "ProofService/GetProof",
        "ProofService/GetCheckpoint",
        "ProofService/ListPolicies",
    ];
    assert_eq!(calls, expected);
}

#[test]
fn separation_of_duties() {
    let allowed = |rpc: &str, role| {
        RULES.iter().any(|r| r.rpc.ends_with(rpc) && r.allowed.iter().any(|(a, _)| *a == role))
    };
    // Who makes trades does not hold the accounts, and the other way round.
    for rpc in
        ["/SubmitTrades", "/SubmitManifest", "/ConfirmClearing", "/AmendTrade", "/SettleTrade"]
    {
        assert!(allowed(rpc, Role::Exchange));
        assert!(!allowed(rpc, Role::Registry), "{rpc}");
    }
    for rpc in ["/Approve", "/Deposit", "/OpenDay", "/ClearDay", "/FinalizeDay"] {
        assert!(allowed(rpc, Role::Registry));
        assert!(!allowed(rpc, Role::Exchange), "{rpc}");
    }
    // Operators see no holdings; auditors change nothing.
    let writes = |role| -> BTreeSet<&str> {
        RULES
            .iter()
            .filter(|r| r.port == Port::Client && r.allowed.iter().any(|(a, _)| *a == role))
            .map(|r| r.rpc.rsplit('/').next().unwrap())
            .filter(|m| *m != "Preview")
            .filter(|m| {
                !["Get", "List", "Find", "Check", "Watch", "Verify", "ServerReflection"]
                    .iter()
                    .any(|p| m.starts_with(p))
            })
            .collect()
    };
    assert_eq!(writes(Role::Auditor), BTreeSet::new());
    // A bank says what it did and what it has. It books its receipts only under strict controls.
    // As a pledgee it acts on what is pledged to it, which the ledger checks.
    assert_eq!(
        writes(Role::Bank),
        BTreeSet::from([
            "Deposit",
            "ConfirmWithdrawal",
            "RejectWithdrawal",
            "DepositToSuspense",
            "FundReserve",
            "ReportBalance",
            "ConfirmInstruction",
            "MatchPayment",
            "SetSettlementAccount",
            "AcceptPledge",
            "DeclinePledge",
            "ReleasePledge",
            "AcceptSubstitution",
            "DeclineSubstitution",
            "DeclareDefault",
            "TakeProceeds",
            "ReleaseWholePledge",
            "ReleasePartOfPledge",
            "CorrectClaim",
            "AmendPledge",
            "DeclineAmendment",
            "DraftPledge",
            "Propose",
            "Approve",
            "Decline",
            "Withdraw",
            "RedeemVoucher",
            "CertifyPledge",
            "CertifyIntensity",
            "CertifyMeasure",
            "IssuePledgeCertificate",
            "EndUndertaking",
            "SetInsurer",
            "SearchEncumbrances",
            "IssueVerificationCode",
            "SuspendPerson",
        ])
    );
    for rpc in ["/ConfirmWithdrawal", "/RejectWithdrawal", "/RedeemVoucher"] {
        assert!(!allowed(rpc, Role::Registry), "{rpc}");
    }
    assert_eq!(writes(Role::Node), BTreeSet::new());
    // Operators decide about the cluster; the gate of proposals keeps them from all else.
    assert_eq!(
        writes(Role::Operator),
        BTreeSet::from([
            "Propose",
            "Approve",
            "Decline",
            "Withdraw",
            "AdmitNode",
            "SeatNode",
            "RetireNode",
            "MoveNode",
            "PreferCity",
            "Bootstrap",
            "HandOver",
            "AcceptTime",
            "Attest",
            "Diagnose",
            "Inspect",
            "ApproveRecovery",
            "Recover",
            "WipeNode",
            "ApproveChoice",
            "ApplyChoice",
            "BeginBackup",
            "FetchBackup",
            "EndBackup",
            "FollowLog",
            "RecordRestoreTest",
        ])
    );
    assert!(!allowed("/GetAccount", Role::Operator) && !allowed("/ListEvents", Role::Operator));
    // Whoever copies the disks has all that is on them; nobody else may.
    let copying = RULES.iter().filter(|r| r.rpc.contains("BackupService"));
    assert!(copying.flat_map(|r| r.allowed).all(|(role, _)| *role == Role::Operator));
    assert_eq!(
        writes(Role::Platform),
        BTreeSet::from(["OpenInclusiveAccounts", "CreditInclusive", "IssueVoucher"])
    );
    // A platform sees nothing of the market, and nobody credits in its stead.
    assert!(!allowed("/GetAccount", Role::Platform) && !allowed("/ListEvents", Role::Platform));
    for rpc in ["/OpenInclusiveAccounts", "/CreditInclusive", "/IssueVoucher"] {
        assert!(!allowed(rpc, Role::Registry), "{rpc}");
    }
    assert_eq!(
        writes(Role::Firm),
        BTreeSet::from([
            "MoveHolding",
            "RequestWithdrawal",
            "RepayReserve",
            "ReturnTonnes",
            "RaiseObjection",
            "ProposePledge",
            "DeclinePledge",
            "AddToPledge",
            "OfferSubstitution",
            "DeclineSubstitution",
            "PayClaim",
            "AmendPledge",
            "DeclineAmendment",
            "AcceptDraft",
            "Propose",
            "Approve",
            "Decline",
            "Withdraw",
            "ApplySurrender",
            "CancelUnits",
            "AskHelp",
            "GiveHelp",
            "DeclineHelp",
            "ReleaseOffset",
            "ApplyCarryOver",
            "DeclineCarryOver",
            "SetConsent",
            "OfferLock",
            "WithdrawLock",
            "ProposeRepo",
            "AcceptRepo",
            "DeclineRepo",
            "ReturnRepo",
            "CertifyPledge",
            "CertifyCompliance",
            "CertifyCancellation",
            "CertifySurrender",
            "CertifyStatement",
            "CertifyIntensity",
            "CertifyMeasure",
            "IssuePledgeCertificate",
            "DeclareEmissions",
            "SetIntensityConsent",
            "RecordMeasure",
            "MakeUndertaking",
            "EndUndertaking",
            "SetInsurer",
            "TakeOverClaim",
            "WaiveClaim",
            "SetSearchConsent",
            "SearchEncumbrances",
            "IssueVerificationCode",
            "SuspendPerson",
            "PreviewDeclarations",
        ])
    );
    // What a firm asks its province decides, and nobody for it.
    assert_eq!(
        writes(Role::Province),
        BTreeSet::from([
            "Propose",
            "Withdraw",
            "RecordEmissions",
            "ApproveSurrender",
            "DeclineSurrender",
            "BeginFile",
            "UploadFilePart",
            "DiscardFile",
            "SuspendPerson"
        ])
    );
    assert!(!allowed("/Approve", Role::Province) && !allowed("/GiveHelp", Role::Registry));
    for rpc in ["/ApproveSurrender", "/DeclineSurrender"] {
        assert!(!allowed(rpc, Role::Registry) && !allowed(rpc, Role::Firm), "{rpc}");
    }
    assert!(!allowed("/GetAccount", Role::Operator));
    let firm_scopes = RULES.iter().flat_map(|r| r.allowed.iter().map(move |(a, s)| (r.rpc, a, s)));
    for (rpc, role, scope) in firm_scopes {
        let about_accounts = [
            "Account",
            "MoveHolding",
            "Statement",
            "Objection",
            "Withdrawal",
            "Withdrawals",
            "RepayReserve",
            "Surrender",
            "Help",
            "ComplianceDocument",
            "CancelUnits",
            "Obligation",
            "Emissions",
            "Surrenders",
            "Allocations",
            "CarryOvers",
            "ProposePledge",
            "VerifyPledge",
            "VerifyPledges",
            "ListPledges",
            "ListFreezes",
            "Repo",
            "Repos",
            "CarryOver",
            "CarryOverLimit",
            "CarryOverApplications",
            "Consent",
            "Consents",
            "Lock",
            "Locks",
            "PreTrade",
            "Declarations",
            "Emitters",
            "Forecasts",
            "Intensity",
            "Measure",
            "Measures",
            "Undertaking",
            "Undertakings",
            "InsuredPledges",
            "Encumbrances",
            "TakeOverClaim",
            "WaiveClaim",
            "Offset",
            "Offsets",
            "ReturnTonnes",
            "CertifyCompliance",
            "CertifyCancellation",
        ];
        if *role == Role::Firm && about_accounts.iter().any(|word| rpc.ends_with(word)) {
            assert_eq!(*scope, Scope::Own, "{rpc}");
        }
    }
    let banks =
        RULES.iter().filter(|r| r.rpc.contains("CashService") && !r.rpc.ends_with("/ListBanks"));
    for (role, scope) in banks.flat_map(|r| r.allowed) {
        assert!(*role != Role::Bank || *scope == Scope::Own);
    }
    let persons = RULES.iter().filter(|r| r.rpc.contains("InclusiveService"));
    for (role, scope) in persons.flat_map(|r| r.allowed) {
        assert!(![Role::Bank, Role::Platform].contains(role) || *scope == Scope::Own);
    }
}

#[test]
fn a_province_acts_for_itself_only() {
    let rules = RULES.iter().filter(|r| r.rpc.contains("ComplianceService"));
    let public = ["/ListCancellations", "/ListReorganisations"];
    for rule in rules.filter(|r| !public.iter().any(|register| r.rpc.ends_with(register))) {
        for (role, scope) in rule.allowed {
            assert!(*role != Role::Province || *scope == Scope::Own, "{}", rule.rpc);
        }
    }
}

/// Auditors rely on that page to know what one person can do.
#[test]
fn every_write_has_a_documented_worst_loss() {
    let page = include_str!("../../../docs/market/one-person.md");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` |"));
    let mut documented: Vec<&str> = rows.flat_map(|(names, _)| names.split("`, `")).collect();
    let calls = registry_proto::access::WRITES.iter();
    let mut writes: Vec<&str> = calls.filter_map(|rule| rule.rpc.rsplit('/').next()).collect();
    documented.sort_unstable();
    writes.sort_unstable();
    assert_eq!(documented, writes);
}
