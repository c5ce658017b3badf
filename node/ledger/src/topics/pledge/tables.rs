//! The state of the topic `pledge`, and the records that store it.

use std::collections::BTreeMap;

use super::{Insurance, PledgeDraft, PledgeNumbers, Pledges, SearchConsent, Undertaking};
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, PledgeId, Price, Quantity};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::ledger::Ledger;
use crate::store::by_account_and_bank::ByAccountAndBank;
use crate::store::{single_value, tables};
use crate::topics::pledge::sale_reversal::CollateralSale;

tables! {
    pub(super) PledgeTables in pledge;

    Pledge(id: PledgeId) in pledges: Pledges;
    /// The last numbers assigned to pledges and freezes.
    PledgeNumbers() in numbers: PledgeNumbers, unless default;
    /// A pledge's maximum secured amount.
    PledgeCeiling(id: PledgeId) in ceilings: BTreeMap<PledgeId, Fen>;
    /// The latest price for margin calls, with its day.
    MarginPrice(instrument: InstrumentCode)
        in margin_prices: BTreeMap<InstrumentCode, (Date, Price)>;
    /// An open undertaking to pledge.
    Undertaking(account: AccountId, id: u64)
        in undertakings: BTreeMap<(AccountId, u64), Undertaking>;
    /// The account of an undertaking whose offer is due at this ledger time.
    DueUndertaking(time: u64, id: u64) in due_undertakings: BTreeMap<(u64, u64), AccountId>;
    Insurer(pledge: PledgeId) in insurers: BTreeMap<PledgeId, AccountId>;
    Insurance(insurer: AccountId, pledge: PledgeId)
        in insurances: BTreeMap<(AccountId, PledgeId), Insurance>;
    CollateralSale(date: Date, trade: u64) in sales: BTreeMap<(Date, u64), CollateralSale>;
    /// A firm's consent to a bank's searches. It is kept after its end, with the bank's last search.
    SearchConsent(account: AccountId, bank: BankId)
        in search_consents: ByAccountAndBank<SearchConsent>;
    VerificationCode(pledge: PledgeId) in verification_codes: BTreeMap<PledgeId, u64>;
    /// A bank's latest draft for a firm. It is kept until it is accepted or replaced.
    Draft(account: AccountId, bank: BankId) in drafts: ByAccountAndBank<PledgeDraft>;
    /// The contract quantity that an agreed sale removed, which its reversal restores.
    AgreedSale(date: Date, trade: u64) in agreed_sales: BTreeMap<(Date, u64), Quantity>;
}

impl Claimant for PledgeTables {
    const CLAIMS: &[ClaimCheck] = &[
        (Claim::Undertaking, |ledger, account| ledger.undertakings_of(account).next().is_some()),
        (Claim::InsuredPledge, Ledger::holds_insured_claim),
    ];
}

single_value!(record::PledgeNumbers: PledgeNumbers);
