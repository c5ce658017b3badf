//! Every command that came after version 5 of the rules. Before its version it must not reach
//! the log; afterwards every node decodes and decides it. Each is about something that does not
//! exist, so that the books stay those which the clients are judged by.

use anyhow::ensure;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::market::{INSTRUMENT, credit_code};
use registry_client::pki::{self, Role};
use registry_client::proof::{KeyKind, NamedKey, ProofClient, PublicKey};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::{
    BankClient, BridgeClient, ClearingClient, ClientError, FirmClient, GreenFinanceClient,
    PledgeSearchClient, RosterClient, proto,
};

use crate::message::message;

const NOBODY: u64 = 4_000_000;
const UNKNOWN_INSTRUMENT: &str = "CEA-2099";
const DATE: &str = "2020-01-02";

/// The version that brings it, its name in the table of operations, and its answer.
type Answered = (u32, &'static str, Result<(), ClientError>);

/// Gives those who ask their certificates.
pub(super) fn prepare(cluster: &Cluster) -> anyhow::Result<()> {
    let (dir, name) = (cluster.plan().pki_dir(), NOBODY.to_string());
    pki::issue_user(&dir, Role::Firm, &name)?;
    pki::issue_user(&dir, Role::Clearing, &name)?;
    pki::issue_user(&dir, Role::Bridge, &name)?;
    Ok(())
}

/// Exactly those of later versions than the one in force are refused for their version.
pub(super) async fn are_answered_by(cluster: &Cluster, in_force: u32) -> anyhow::Result<usize> {
    let mut all = asked_directly(cluster).await?;
    let officers = cluster.officers()?;
    for (since, name, command) in controlled() {
        all.push((since, name, officers.carry_out("", command).await.map(drop)));
    }
    let mut wrong = Vec::new();
    for (since, name, answered) in &all {
        let reason = answered.as_ref().err().and_then(ClientError::reason);
        let is_decided = reason.is_some_and(|reason| {
            !["RULES_VERSION", "NOT_AUTHORISED", "FIELD_MISSING", "MALFORMED"].contains(&reason)
        });
        let is_right = if *since > in_force { reason == Some("RULES_VERSION") } else { is_decided };
        if !is_right {
            wrong.push(format!("{name}: {answered:?}"));
        }
    }
    ensure!(wrong.is_empty(), "under version {in_force} of the rules:\n{}", wrong.join("\n"));
    Ok(all.len())
}

fn notice() -> proto::AuctionNotice {
    message!(AuctionNotice {
        reference: "notice 1",
        date: DATE,
        instrument: UNKNOWN_INSTRUMENT,
        side: proto::AuctionSide::Sell,
        account_id: NOBODY,
        quantity_tco2e: 1,
        lowest_price_yuan: "1.00"
    })
}

/// Returns the header of a file without rows, which only the ledger refuses.
fn empty_file() -> proto::FileHeader {
    message!(FileHeader {
        province: 42_u32,
        step: proto::ComplianceStep::Notices,
        year: 2025_u32,
        document: "a rehearsal",
        file_sha256: vec![7_u8; 32]
    })
}

#[rustfmt::skip]
async fn asked_directly(cluster: &Cluster) -> anyhow::Result<Vec<Answered>> {
    let named = |role: &str| cluster.connect_as(&format!("{role}-{NOBODY}"));
    let (firm, house) = (FirmClient::new(named("firm")?), ClearingClient::new(named("clearing")?));
    let (bridge, registry, exchange) = (BridgeClient::new(named("bridge")?), cluster.registry()?, cluster.exchange()?);
    let (bank, why) = (102_u32, "a rehearsal");
    let pledgee = BankClient::new(cluster.connect_as("bank-102")?);
    let proofs = ProofClient::new(named("firm")?);
    let finance = GreenFinanceClient::new(named("firm")?);
    let roster = RosterClient::new(named("firm")?);
    let searches = PledgeSearchClient::new(named("firm")?);
    let period = message!(IntensityPeriod { year: 2025_u32, first_month: 1_u32, last_month: 1_u32, base_year: 2024_u32 });
    let month = message!(MonthFigures { installation: why, month: 1_u32, activity: proto::Activity::default() });
    let measure = message!(Measure { installation: why, description: why, start_date: DATE, base_year: 2019_u32 });
    let terms = message!(UndertakingTerms {
        bank_id: bank, instrument: INSTRUMENT, quantity_tco2e: 1, contract: why, principal_yuan: "1.00",
        max_secured_yuan: "1.00", maturity_date: DATE
    });
    let item = message!(OffsetItem {
        reference: "F-1", account_id: NOBODY, uscc: credit_code(1), project: "1", project_name: why,
        project_type: why, owner_uscc: credit_code(2), registered_date: DATE, quantity_tco2e: 1
    });
    macro_rules! asked {
        ($($since:literal $name:literal $client:ident.$call:ident $request:ident $fields:tt;)+) => {
            vec![$(($since, $name, $client.$call(message!($request $fields)).await.map(drop)),)+]
        };
    }
    Ok(asked! {
        7 "AskHelp" firm.ask_help AskHelpRequest { account_id: NOBODY, helper_account_id: 1_u64, year: 2020_u32, instrument: INSTRUMENT, quantity_tco2e: 1 };
        7 "GiveHelp" firm.give_help GiveHelpRequest { account_id: NOBODY, surrender_id: NOBODY };
        7 "DeclineHelp" firm.decline_help DeclineHelpRequest { account_id: NOBODY, surrender_id: NOBODY, reason: why };
        8 "PayClaim" firm.pay_claim PayClaimRequest { pledge_id: NOBODY, version: 1_u32, amount_yuan: "1.00" };
        9 "ReturnTonnes" firm.return_tonnes ReturnTonnesRequest { account_id: NOBODY, instrument: INSTRUMENT, quantity_tco2e: 1 };
        9 "ChargeTradingFees" registry.charge_trading_fees ChargeTradingFeesRequest { account_id: NOBODY, bank_id: bank, through_date: DATE };
        9 "AnnounceAuction" exchange.announce_auction AnnounceAuctionRequest { notice: notice() };
        9 "ReceiveOffset" bridge.receive_offset ReceiveOffsetRequest { item: item };
        9 "ReleaseOffset" firm.release_offset ReleaseOffsetRequest { account_id: NOBODY, offset_id: NOBODY, quantity_tco2e: 1 };
        9 "AnswerInstruction" bridge.answer_instruction AnswerInstructionRequest { instruction_id: NOBODY, answer: why };
        9 "ApplyCarryOver" firm.apply_carry_over ApplyCarryOverRequest { account_id: NOBODY, from_instrument: INSTRUMENT, to_instrument: UNKNOWN_INSTRUMENT, quantity_tco2e: 1 };
        9 "DeclineCarryOver" firm.decline_carry_over DeclineCarryOverRequest { account_id: NOBODY, application_id: NOBODY, reason: why };
        9 "SetConsent" firm.set_consent SetConsentRequest { account_id: NOBODY, bank_id: bank };
        9 "OfferLock" firm.offer_lock OfferLockRequest { account_id: NOBODY, house_account_id: 1_u64, instrument: INSTRUMENT, quantity_tco2e: 1, reference: why };
        9 "WithdrawLock" firm.withdraw_lock WithdrawLockRequest { account_id: NOBODY, lock_id: NOBODY };
        9 "AcceptLock" house.accept_lock AcceptLockRequest { house_account_id: NOBODY, lock_id: NOBODY };
        9 "ReleaseLock" house.release_lock ReleaseLockRequest { house_account_id: NOBODY, lock_id: NOBODY, quantity_tco2e: 1 };
        9 "TakeLock" house.take_lock TakeLockRequest { house_account_id: NOBODY, lock_id: NOBODY, quantity_tco2e: 1, document: why };
        11 "CertifyPledge" proofs.certify_pledge CertifyPledgeRequest { pledge_id: NOBODY };
        11 "CertifyCompliance" proofs.certify_compliance CertifyComplianceRequest { account_id: NOBODY, year: 2020_u32 };
        11 "CertifyCancellation" proofs.certify_cancellation CertifyCancellationRequest { account_id: NOBODY, cancellation_id: NOBODY };
        11 "CertifySurrender" proofs.certify_surrender CertifySurrenderRequest { account_id: NOBODY, surrender_id: NOBODY };
        11 "CertifyStatement" proofs.certify_statement CertifyStatementRequest { account_id: NOBODY, from_date: DATE, to_date: DATE };
        14 "Reserve" exchange.reserve ReserveRequest { date: DATE, account_id: NOBODY, instrument: INSTRUMENT, quantity_tco2e: 1 };
        14 "ReleaseReservations" exchange.release_reservations ReleaseReservationsRequest { date: DATE, account_id: NOBODY };
        15 "CertifyIntensity" proofs.certify_intensity CertifyIntensityRequest { account_id: NOBODY, period: period };
        15 "CertifyMeasure" proofs.certify_measure CertifyMeasureRequest { account_id: NOBODY, measure_id: NOBODY, year: 2025_u32 };
        16 "IssuePledgeCertificate" proofs.issue_pledge_certificate CertifyPledgeRequest { pledge_id: NOBODY };
        15 "DeclareEmissions" firm.declare_emissions DeclareEmissionsRequest { account_id: NOBODY, year: 2025_u32, file_sha256: vec![7_u8; 32], months: [month] };
        15 "BeginFile" registry.begin_file BeginFileRequest { header: empty_file() };
        15 "UploadFilePart" registry.upload_file_part UploadFilePartRequest { province: 42_u32, file_id: NOBODY, rows: [message!(FirmRow { uscc: credit_code(1) })] };
        15 "DiscardFile" registry.discard_file DiscardFileRequest { province: 42_u32, file_id: NOBODY };
        15 "SetIntensityConsent" finance.set_intensity_consent SetIntensityConsentRequest { account_id: NOBODY, bank_id: bank };
        15 "RecordMeasure" finance.record_measure RecordMeasureRequest { account_id: NOBODY, measure: measure };
        15 "MakeUndertaking" finance.make_undertaking MakeUndertakingRequest { account_id: NOBODY, terms: terms };
        15 "EndUndertaking" finance.end_undertaking EndUndertakingRequest { account_id: NOBODY, undertaking_id: NOBODY };
        15 "SetInsurer" finance.set_insurer SetInsurerRequest { pledge_id: NOBODY };
        15 "TakeOverClaim" finance.take_over_claim TakeOverClaimRequest { account_id: NOBODY, pledge_id: NOBODY, amount_yuan: "1.00" };
        15 "WaiveClaim" finance.waive_claim WaiveClaimRequest { account_id: NOBODY, pledge_id: NOBODY };
        16 "ReleaseWholePledge" pledgee.release_whole_pledge PledgeRequest { pledge_id: NOBODY, version: 1_u32 };
        16 "ReleasePartOfPledge" pledgee.release_part_of_pledge ReleasePledgeRequest { pledge_id: NOBODY, version: 1_u32, quantity_tco2e: 1 };
        16 "CorrectClaim" pledgee.correct_claim DeclareDefaultRequest { pledge_id: NOBODY, version: 1_u32, claim_yuan: "1.00", evidence_sha256: vec![7_u8; 32] };
        16 "SetSearchConsent" searches.set_search_consent SetConsentRequest { account_id: NOBODY, bank_id: bank };
        16 "SearchEncumbrances" searches.search_encumbrances SearchEncumbrancesRequest { account_id: NOBODY };
        16 "IssueVerificationCode" searches.issue_verification_code IssueVerificationCodeRequest { pledge_id: NOBODY };
        16 "SuspendPerson" roster.suspend_person SuspendPersonRequest { identity: "firm/4000000-nobody", reason: "a later operation" };
    })
}

#[rustfmt::skip]
fn controlled() -> Vec<(u32, &'static str, Command)> {
    let why = "a rehearsal";
    let withdrawal = message!(RequestWithdrawalRequest { account_id: NOBODY, bank_id: 102_u32, amount_yuan: "1.00" });
    let fee = message!(ChargeFeeRequest { account_id: NOBODY, bank_id: 102_u32, amount_yuan: "1.00", document: why });
    let firm = message!(CarryOverFigures { account_id: NOBODY, sector: proto::Sector::Power, taken_over: true });
    // Only the ledger refuses a letter that is not seen.
    let unseen = "a\u{200b}";
    let [log, witness] = [KeyKind::Log, KeyKind::Cosigner].map(|kind| {
        NamedKey::new("log", kind, PublicKey([kind as u8; 32])).map(|key| key.to_string()).unwrap_or_default()
    });
    let policy = format!("# {unseen}\nlog {log}\nwitness one {witness}\nquorum one\n");
    macro_rules! orders {
        ($($since:literal $name:ident $fields:tt;)+) => {
            vec![$(($since, stringify!($name), Command::$name(message!($name $fields))),)+]
        };
    }
    orders! {
        6 AccountChange { account_id: NOBODY, name: why, document: why };
        7 ParameterChange { name: proto::ParameterName::ListedBand, instrument: UNKNOWN_INSTRUMENT, value: "5", document: why };
        7 EntrustedSurrender { province: 42_u32, account_id: NOBODY, year: 2020_u32, instrument: INSTRUMENT, quantity_tco2e: 1, document: why };
        8 AccountRestriction { account_id: NOBODY, scope: proto::RestrictionScope::All, reason: why, document: why };
        8 RestrictionLifting { account_id: NOBODY, restriction_id: NOBODY, document: why };
        8 AccountLimits { account_id: NOBODY, document: why };
        8 AccountClosure { account_id: NOBODY, document: why };
        8 FirmOrder { account_id: NOBODY, order: Order::Withdrawal(withdrawal) };
        9 CarryOverLimits { to_instrument: UNKNOWN_INSTRUMENT, cut_off_date: DATE, firms: [firm], document: why };
        9 CarryOverProcessing { application_ids: [NOBODY], document: why };
        9 AuthorityAuction { province: 42_u32, notice: notice() };
        9 PreviousClose { date: DATE, instrument: UNKNOWN_INSTRUMENT, price_yuan: "1.00", document: why };
        9 EarlierTotals { instrument: UNKNOWN_INSTRUMENT, through_date: DATE, document: why };
        9 Payout { bank_id: 999_u32, amount_yuan: "1.00", document: why };
        11 PolicyChange { policy: policy };
        11 SigningKeyRegistration { holder: "bank/999", public_key: PublicKey([7; 32]).to_string(), document: unseen };
        11 SigningKeyRevocation { public_key: PublicKey([7; 32]).to_string(), document: why };
        11 SignatureDemand { role: "bank", document: unseen };
        12 OfficerOrder { order: proto::officer_order::Order::Fee(fee) };
        12 Reversal { event: u64::from(u32::MAX), kind: proto::ReversalKind::Fee, account_id: NOBODY, bank_id: 102_u32, amount_yuan: "1.00", document: why };
        12 ExcessReturn { surrender_id: NOBODY, quantity_tco2e: 1, document: why };
        12 SecurityTaking { account_id: NOBODY, bank_id: 102_u32, document: why };
        12 TopupShortening { date: DATE, deadline_ms: 1, document: why };
        12 MaxSecuredAmount { pledge_id: NOBODY, max_secured_yuan: "1.00", document: why };
        12 AccountSectors { account_id: NOBODY, sectors: [i32::from(proto::Sector::Power)], document: why };
        12 PersonRegistration { person: why, document: unseen };
        13 FreezeRenewal { freeze_id: NOBODY, expires_on_date: DATE, document: why };
        13 FrozenMoneyPayment { freeze_id: NOBODY, amount_yuan: "1.00", payee: why, document: why, document_sha256: vec![7_u8; 32] };
        13 TradeReversal { date: DATE, trade_number: NOBODY, document: unseen };
        13 PendingRecall { account_id: NOBODY, instrument: INSTRUMENT, quantity_tco2e: 1, document: why };
        15 FileApproval { file_id: NOBODY, header: empty_file(), rows_sha256: vec![7_u8; 32] };
        15 Factor { name: "benchmark/gas", first_year: 2025_u32, last_year: 2024_u32, value: "1", source: why };
        16 TimeSetback { now_ms: 1, document: why };
        16 CarriedEntitlements { lines: [message!(CarriedSteps { account_id: NOBODY, instrument: INSTRUMENT })], document: why };
        16 BankOrder { bank_id: 999_u32, order: proto::bank_order::Order::WholeRelease(message!(PledgeRequest { pledge_id: NOBODY, version: 1_u32 })) };
        16 BankSecondPerson { bank_id: 999_u32, document: why };
        16 PersonReinstatement { identity: "firm/1-nobody", document: why };
        16 ApplicationApproval { application_sha256: vec![7_u8; 32], participant: "firm/4000000", person: "nobody", tls_key_sha256: vec![7_u8; 32], document: why };
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_later_operation_is_forgotten() {
        let (table, own) =
            (include_str!("../../../../../node/src/operations/table.rs"), include_str!("later.rs"));
        let rows = table.split(';').filter_map(|row| {
            let (row, since) = row.rsplit_once("since ")?;
            let (named, _) = row.split_once(": ")?;
            Some((since, named.rsplit(' ').next()?))
        });
        let rows: Vec<_> = rows.collect();
        assert!(rows.len() >= 32, "{rows:?}");
        // A leader proposes it by itself.
        for (since, name) in rows.into_iter().filter(|(_, name)| *name != "HandOverPolicy") {
            let forms = [format!("{since} \"{name}\" "), format!("{since} {name} {{")];
            assert!(forms.iter().any(|form| own.contains(form)), "{name} is sent by no upgrade");
        }
    }
}
