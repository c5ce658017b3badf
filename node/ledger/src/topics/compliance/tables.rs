//! The state of the topic `compliance`, and the records that store it.

use std::collections::BTreeMap;

use super::delays::Delays;
use super::entitlement::{Entitlement, ImportedHolding};
use super::reduction::SurrenderReduction;
use super::{
    CarryOverLimit, Compliance, ComplianceFile, Deduction, EntryFilter, FilePart, ProvinceCode,
    Sector,
};
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::ledger::Ledger;
use crate::store::{Archive, Opens, tables};

tables! {
    pub(super) ComplianceTables in compliance;

    /// The province that an account belongs to.
    Province(account: AccountId), by hand;
    Allocation(number: u64) in books: Compliance;
    Emissions(number: u64), also in books: Compliance;
    Surrender(number: u64), also in books: Compliance;
    Cancellation(number: u64), also in books: Compliance;
    CarryOver(number: u64), also in books: Compliance;
    Offset(number: u64), also in books: Compliance;
    OffsetInstruction(number: u64), also in books: Compliance;
    CarryOverLimit(account: AccountId, to: InstrumentCode)
        in carry_over_limits: BTreeMap<(AccountId, InstrumentCode), CarryOverLimit>;
    CarryOverApplication(number: u64), also in books: Compliance;
    Sectors(account: AccountId) in sectors: BTreeMap<AccountId, Vec<Sector>>;
    PendingRecall(account: AccountId, instrument: InstrumentCode)
        in pending_recalls: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The date on which a settlement day's trades were delivered, if that was later than the
    /// trading day.
    LateDelivery(date: Date) in late_deliveries: BTreeMap<Date, Date>;
    /// For a surrender that another holder made on a firm's behalf, the number of the event in
    /// which the province declined it.
    RefusedHelp(surrender: u64) in refused_help: BTreeMap<u64, u64>;
    ComplianceFile(province: u32, id: u64) in files: BTreeMap<(u32, u64), ComplianceFile>;
    FilePart(file: u64, part: u32) in file_parts: Archive<record::FilePart, FilePart>;
    /// The province and id of a file that is being applied, keyed by the event that approved it.
    ApplyingFile(event: u64) in applying_files: BTreeMap<u64, (ProvinceCode, u64)>;
    Deduction(account: AccountId, event: u64) in deductions: BTreeMap<(AccountId, u64), Deduction>;
    Entitlement(account: AccountId, instrument: InstrumentCode)
        in entitlements: BTreeMap<(AccountId, InstrumentCode), Entitlement>;
    ImportedHoldings(block: u32) in imported_holdings: BTreeMap<u32, Vec<ImportedHolding>>;
    /// The entry of verified emissions for which a notice or a certificate was last issued.
    IssuedDocument(account: AccountId, year: u32, step: u32)
        in issued_documents: Archive<record::IssuedDocument, u64>;
    /// For a reversed allocation or recall, the number of the entry that reversed it.
    ReversedAllocation(number: u64) in reversed_allocations: BTreeMap<u64, u64>;
    /// The part of a pending recall that a recall collected, by the number of the recall's entry.
    CollectedRecall(number: u64) in collected_recalls: BTreeMap<u64, Quantity>;
    /// A reversed or returned quantity, by its surrender and the event of the correction.
    SurrenderReduction(surrender: u64, event: u64)
        in surrender_reductions: BTreeMap<(u64, u64), SurrenderReduction>;
    /// The delays in settlement at the start of a date on which they may have changed.
    FormerDelays(date: Date) in former_delays: BTreeMap<Date, Delays>;
    /// The event with which an account last left a province.
    FormerProvince(account: AccountId, province: u32)
        in former_provinces: BTreeMap<(AccountId, u32), u64>;
    /// The events at which the last correction of a firm's verified figures was decided and booked.
    /// A correction in a file was decided when the file began.
    LastCorrection(account: AccountId, year: u32)
        in last_corrections: BTreeMap<(AccountId, u32), (u64, u64)>;
}

impl Claimant for ComplianceTables {
    const CLAIMS: &[ClaimCheck] = &[
        (Claim::PendingRecall, |ledger, account| {
            ledger.pending_recalls_of(account).next().is_some()
        }),
        (Claim::PendingSurrender, Ledger::is_bound_by_surrender),
        (Claim::UnmetObligation, |ledger, account| ledger.first_unmet_year(account).is_some()),
        (Claim::Offsets, |ledger, account| {
            let own = EntryFilter { account: Some(account), province: None };
            ledger.offsets_after(own, 0, usize::MAX).iter().any(|offset| offset.left.0 > 0)
        }),
        (Claim::Deduction, |ledger, account| ledger.deduction_remaining(account).0 > 0),
        (Claim::ProvincesOwnAccount, |ledger, account| {
            ledger
                .province_of(account)
                .is_some_and(|it| ledger.province(it).account == Some(account))
        }),
    ];
}

// `Province` has no `Table`, because indexing an account's province needs the account's kind, which
// this record does not contain.
impl Opens<Compliance> for record::Province {}
