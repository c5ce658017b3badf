//! The table of record kinds, with one row per kind. A row marked `by hand` has its own
//! implementation of [`Record`].
//!
//! A record's key is the row's number (u8), followed by the key's parts. Each part has a fixed
//! length and is big-endian, so the encoded keys sort in the same order as their values.
//!
//! A record's value is a format tag (u8), followed by the encoding that its `Stored` or `Record`
//! implementation writes. `stored_struct!` lists the fields in order, and `stored_numbers!` lists
//! the codes. The format tag is 1, except that days and batches use 2, balances use 2 or 3, and
//! responses use 1 or 2. A reader rejects any other tag.
//!
//! These encodings must never change, because they are part of digests and of data on disk. Golden
//! tests in `tests/ledger` pin them. Third parties also hash the value of an account's record
//! (event 2 in `docs/formats.md`).
//!
//! Records of kinds 31 to 35, 41, 42, 45 and 46 are numbered from 1 without gaps and are never
//! removed. A later decision, such as the approval of a surrender, updates the existing record.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::days::Days;
use super::rows::{KeyPart, records};
use super::table::{Key, Marked, Opens, Record, Recorded, Table, TableRecord};
use crate::balances;
use crate::cash::bank::Banks;
use crate::cash::{self, OpenWithdrawals, PaymentKey, Payments};
use crate::cluster::{self, Restoration};
use crate::collections::by_account_and_bank::ByAccountAndBank;
use crate::collections::segmented::Segmented;
use crate::compliance::{self, Book, Compliance};
use crate::controls::maker_checker::Counters;
use crate::controls::proposals::Proposals;
use crate::controls::{PersonOf, ReversedTrade};
use crate::emissions;
use crate::encoding::codec::{Problem, Reader, Writer};
use crate::encoding::stored::Stored;
use crate::entry;
use crate::freeze::{FreezeExpiries, Freezes};
use crate::holder::account;
use crate::holder::{self, Holders};
use crate::inclusive::{Inclusive, InclusiveAccountId, PlatformId, VoucherId};
use crate::instrument::Instrument;
use crate::journal::Tree;
use crate::ledger::Ledger;
use crate::lock;
use crate::parameters::Parameters;
use crate::pledge::{self, PledgeNumbers, Pledges};
use crate::proof::{Certificates, Policies, SigningKeys};
use crate::query::publication;
use crate::records::FORMAT;
use crate::repo::{self, RepoId, Repos};
use crate::requests::Answers;
use crate::settlement::auction::AuctionNotice;
use crate::types::{
    AccountId, BankId, Date, Fen, FreezeId, InstrumentCode, LedgerTime, PledgeId, Price,
    ProposalId, Quantity,
};

records! {
    /// The cluster as it was bootstrapped.
    1 Genesis(), by hand;
    /// Ledger time, and the sequence number of the next response record.
    2 Clock(), by hand;
    3 Holidays() in holidays: BTreeSet<Date>, unless default;
    4 Instrument(instrument: InstrumentCode) in instruments: BTreeMap<InstrumentCode, Instrument>;
    5 Bank(bank: BankId) in banks: Banks;
    /// An account holder's credit code, name and kind.
    6 Account(account: AccountId), by hand;
    /// An account's holdings and cash.
    7 Balances(account: AccountId), by hand;
    8 Day(date: Date) in days: Days, format 2;
    /// Trades that were accepted together, keyed by the index of the first trade.
    9 Batch(date: Date, number: u32), by hand;
    /// The statuses of 64 trades, keyed by page number.
    10 Statuses(date: Date, number: u32), by hand;
    11 Price(date: Date, instrument: InstrumentCode) in days: Days;
    12 Clearing(date: Date) in days: Days;
    /// An objection, keyed by day, account and its number within that account.
    13 Objection(date: Date, account: AccountId, number: u32) in days: Days;
    /// A record of responses that are stored for retries, keyed by its sequence number.
    14 Answer(number: u64), by hand;
    /// The Merkle tree over all events.
    15 Journal(), by hand;
    16 Proposal(id: ProposalId) in proposals: Proposals, by hand;
    /// The last proposal id that was assigned.
    17 Counters() in counters: Counters, unless default;
    /// A dated value of a parameter.
    18 Parameter(number: u64) in parameters: Parameters;
    /// An account's restrictions, daily limits and closure. An open account without restrictions or
    /// limits has no record.
    19 Holder(account: AccountId) in holders: Holders;
    20 Pledge(id: PledgeId) in pledges: Pledges;
    21 Freeze(id: FreezeId) in freezes: Freezes;
    /// The last day on which an instrument can be used for obligations. An instrument without a
    /// limit has no record.
    22 UsableUntil(instrument: InstrumentCode) in usable_until: BTreeMap<InstrumentCode, Date>;
    /// The last numbers assigned to pledges and freezes.
    23 PledgeNumbers() in pledge_numbers: PledgeNumbers, unless default;
    /// The proceeds that a bank has received as pledgee.
    24 Proceeds(bank: BankId) in banks: Banks, unless default;
    /// A bank's control accounts and its latest balance report.
    25 ControlAccounts(bank: BankId) in banks: Banks, unless default;
    /// An open withdrawal, by its number.
    26 Withdrawal(number: u64) in withdrawals: OpenWithdrawals, by hand;
    /// An account's cash debt to the reserve at a bank. A zero debt has no record.
    27 Claim(account: AccountId, bank: BankId) in claims: ByAccountAndBank<Fen>;
    /// A payment that was booked with a bank reference.
    28 Payment(payment: PaymentKey) in payments: Payments;
    /// An instrument's trading totals from before the registry's first settlement day.
    29 EarlierTotals(instrument: InstrumentCode)
        in earlier_totals: BTreeMap<InstrumentCode, publication::EarlierTotals>;
    /// The province that an account belongs to.
    30 Province(account: AccountId), by hand;
    31 Allocation(number: u64) in compliance: Compliance;
    32 Emissions(number: u64) in compliance: Compliance;
    33 Surrender(number: u64) in compliance: Compliance;
    34 Cancellation(number: u64) in compliance: Compliance;
    35 CarryOver(number: u64) in compliance: Compliance;
    /// A personal carbon inclusion account.
    36 InclusiveAccount(id: InclusiveAccountId) in inclusive: Inclusive;
    37 Voucher(id: VoucherId) in inclusive: Inclusive;
    38 InclusivePlatform(id: PlatformId) in inclusive: Inclusive;
    39 Reorganisation(number: u64) in reorganisations: BTreeMap<u64, holder::Reorganisation>;
    40 Repo(id: RepoId) in repos: Repos;
    41 Offset(number: u64) in compliance: Compliance;
    42 OffsetInstruction(number: u64) in compliance: Compliance;
    43 Auction(date: Date, number: u32) in auctions: BTreeMap<(Date, u32), AuctionNotice>;
    44 CarryOverLimit(account: AccountId, to: InstrumentCode)
        in carry_over_limits: BTreeMap<(AccountId, InstrumentCode), compliance::CarryOverLimit>;
    45 CarryOverApplication(number: u64) in compliance: Compliance;
    46 Lock(number: u64) in locks: Book<lock::Lock>;
    /// The last day on which a firm lets a bank see its emissions. The record is removed when the
    /// firm withdraws that consent.
    47 Consent(account: AccountId, bank: BankId) in consents: ByAccountAndBank<Date>;
    /// The allowances that a seller owes the reserve. A zero debt has no record.
    48 TonnesOwed(account: AccountId, instrument: InstrumentCode)
        in tonnes_owed: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The last day whose trades an account has paid fees for.
    49 FeesCharged(account: AccountId) in fees_charged: BTreeMap<AccountId, Date>;
    /// The cluster topology, if it differs from the genesis.
    50 Topology(), by hand;
    /// The origin of the registry, if it was restored from a backup.
    51 Restoration() in restoration: Option<Restoration>;
    /// A signing policy for log checkpoints, keyed by the event that set it.
    52 Policy(event: u64) in policies: Policies;
    /// The most recent proof certificate of a subject. The key is the number of the certificate's
    /// `EventKind` variant, and the subject's id.
    53 Certificate(kind: u32, number: u64) in certificates: Certificates;
    54 SigningKey(key: [u8; 32]) in signing_keys: SigningKeys;
    /// The day from which a role must sign its requests.
    55 Demand(role: u32) in demands: BTreeMap<u32, Date>;
    /// All banks' balances at the start of a day, stored only for days on which a balance changed.
    /// The key is the number of days since 1970.
    56 OpeningBalances(day: u32) in opening_balances: BTreeMap<u32, Vec<(BankId, Fen)>>;
    /// The actor that submitted a bank's latest balance report.
    57 Reporter(bank: BankId) in reporters: BTreeMap<BankId, String>;
    /// The payment for a repo leg. `day` counts settlement days from 1, and selects the day whose
    /// payment instructions include this payment.
    58 RepoPayment(day: u32, number: u32)
        in repo_payments: BTreeMap<(u32, u32), repo::RepoPayment>;
    /// The security for an account's debt to the reserve at a bank.
    59 Security(account: AccountId, bank: BankId)
        in securities: BTreeMap<(AccountId, BankId), cash::Security>;
    /// A pledge's maximum secured amount.
    60 PledgeCeiling(id: PledgeId) in pledge_ceilings: BTreeMap<PledgeId, Fen>;
    /// The latest price for margin calls under `strict`, with its day.
    61 MarginPrice(instrument: InstrumentCode)
        in margin_prices: BTreeMap<InstrumentCode, (Date, Price)>;
    /// For an event that was reversed, the number of the event that reversed it.
    62 Reversal(event: u64) in reversals: BTreeMap<u64, u64>;
    /// The number of the event that made an issuance. The key is the hash of the issuance's
    /// account, instrument and document.
    63 Issuance(key: [u8; 32]) in issuances: BTreeMap<[u8; 32], u64>;
    64 Sectors(account: AccountId) in sectors: BTreeMap<AccountId, Vec<compliance::Sector>>;
    /// The person who holds a TLS identity. The key is the hash of the identity.
    65 Person(key: [u8; 32]) in persons: BTreeMap<[u8; 32], PersonOf>;
    /// The last day of a freeze.
    66 FreezeExpiry(id: FreezeId) in freeze_expiries: FreezeExpiries;
    /// The money that a freeze holds. A freeze without money has no record.
    67 FrozenMoney(id: FreezeId) in frozen_money: BTreeMap<FreezeId, Fen>;
    /// The tonnes or fen for which a freeze is queued after other freezes.
    68 FreezeQueue(id: FreezeId) in freeze_queue: BTreeMap<FreezeId, i64>;
    69 ReversedTrade(date: Date, number: u64)
        in reversed_trades: BTreeMap<(Date, u64), ReversedTrade>;
    /// The proceeds that secure a seller's debt of allowances to the reserve.
    70 LockedProceeds(account: AccountId, instrument: InstrumentCode, bank: BankId)
        in locked_proceeds: BTreeMap<(AccountId, InstrumentCode, BankId), cash::LockedProceeds>;
    71 PendingRecall(account: AccountId, instrument: InstrumentCode)
        in pending_recalls: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The date on which a settlement day's trades were delivered, if that was later than the
    /// trading day.
    72 LateDelivery(date: Date) in late_deliveries: BTreeMap<Date, Date>;
    /// For a surrender that another holder made on a firm's behalf, the number of the event in
    /// which the province declined it.
    73 RefusedHelp(surrender: u64) in refused_help: BTreeMap<u64, u64>;
    /// For an issuance event, the number of the previous event that issued the same instrument to
    /// the same account under the same document.
    74 EarlierIssuance(event: u64) in earlier_issuances: BTreeMap<u64, u64>;
    /// The allowances that the exchange has reserved for an account's orders.
    75 ReservedAllowances(account: AccountId, instrument: InstrumentCode)
        in reserved_allowances: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The money that the exchange has reserved for an account's orders, without the trading fee.
    76 ReservedMoney(account: AccountId, bank: BankId)
        in reserved_money: BTreeMap<(AccountId, BankId), Fen>;
    77 Installations(account: AccountId)
        in installations: BTreeMap<AccountId, Vec<emissions::Installation>>;
    /// The verified figures of a firm's installations.
    78 VerifiedFigures(account: AccountId, year: u32)
        in verified_figures: BTreeMap<(AccountId, u32), Vec<emissions::InstallationActivity>>;
    79 Declaration(account: AccountId, year: u32, number: u32)
        in declarations: BTreeMap<(AccountId, u32, u32), emissions::Declaration>;
    /// A factor that officers set, keyed by the event that set it.
    80 Factor(event: u64) in factors: BTreeMap<u64, emissions::Factor>;
    81 ComplianceFile(province: u32, id: u64)
        in compliance_files: BTreeMap<(u32, u64), compliance::ComplianceFile>;
    82 FilePart(file: u64, part: u32) in file_parts: BTreeMap<(u64, u32), compliance::FilePart>;
    /// The province and id of a file that is being applied, keyed by the event that approved it.
    83 ApplyingFile(event: u64) in applying_files: BTreeMap<u64, (compliance::ProvinceCode, u64)>;
    84 Deduction(account: AccountId, event: u64)
        in deductions: BTreeMap<(AccountId, u64), compliance::Deduction>;
    /// What was withheld from a firm's allocation of a vintage for deductions.
    85 Withheld(account: AccountId, instrument: InstrumentCode)
        in withheld: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    86 FinalAllocation(account: AccountId, instrument: InstrumentCode)
        in final_allocations: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The entry of verified emissions for which a notice or a certificate was last issued.
    87 IssuedDocument(account: AccountId, year: u32, step: u32)
        in issued_documents: BTreeMap<(AccountId, u32, u32), u64>;
    /// The last day on which a bank may get certificates of a firm's intensity.
    88 IntensityConsent(account: AccountId, bank: BankId)
        in intensity_consents: ByAccountAndBank<Date>;
    89 Measure(account: AccountId, id: u64)
        in measures: BTreeMap<(AccountId, u64), emissions::Measure>;
    /// An open undertaking to pledge.
    90 Undertaking(account: AccountId, id: u64)
        in undertakings: BTreeMap<(AccountId, u64), pledge::Undertaking>;
    /// The account of an undertaking whose offer is due at this ledger time.
    91 DueUndertaking(time: u64, id: u64) in due_undertakings: BTreeMap<(u64, u64), AccountId>;
    92 Insurer(pledge: PledgeId) in insurers: BTreeMap<PledgeId, AccountId>;
    93 Insurance(insurer: AccountId, pledge: PledgeId)
        in insurances: BTreeMap<(AccountId, PledgeId), pledge::Insurance>;
    /// The time to which ledger time was set back, keyed by the event that set it back.
    94 TimeSetback(event: u64) in time_setbacks: BTreeMap<u64, LedgerTime>;
}

macro_rules! changed_by_hand {
    ($($kind:ident opens $state:ty;)+) => {
        $(impl Opens<$state> for record::$kind {})+
    };
}

// Some kinds of record have no `Table`, so code changes their state directly. It first calls
// `Ledger::mark` to get a `Marked` token. This list says which state each kind's token gives access
// to. Batches and statuses of trades are not listed, because `Ledger::trades_mut` marks them.
//
// The compiler cannot detect three mistakes: a token for the wrong key, a `Province` token that is
// used to change other compliance state, and a misuse of `Marked::NOTHING`. The tests detect them
// by recomputing the digests.
changed_by_hand! {
    // The topology's record depends on the genesis. Code that changes both must mark both records
    // before it changes either.
    Genesis opens Option<entry::Genesis>;
    Topology opens Option<Arc<cluster::Topology>>;
    // The `Clock` record also stores the ordinal of the next response record, although that field
    // lives in `Answers`. `Answers::begin_record` increments the field, so it requires a `Clock`
    // token.
    Clock opens LedgerTime;
    // Opening an account appends to both the `Account` list and the `Balances` list. A trade
    // updates two `Balances` entries in place, and each entry caches its hash.
    Account opens Segmented<account::Account>;
    Balances opens Segmented<balances::Balances>;
    // These two have no `Table`, because `Answers` is a queue of encoded responses and `Tree` is an
    // append-only Merkle tree.
    Answer opens Answers;
    Journal opens Tree;
    // `Province` has no `Table`, because indexing an account's province needs the account's kind,
    // which this record does not contain.
    Province opens Compliance;
}

/// Returns whether the key belongs to a kind of record that is numbered without gaps and never
/// removed. A store can pack many consecutive records of such a kind into one value.
#[must_use]
pub fn is_dense(key: &[u8]) -> bool {
    matches!(
        RecordKey::from_bytes(key),
        Ok(RecordKey::Account(_)
            | RecordKey::Balances(_)
            | RecordKey::Statuses(_)
            | RecordKey::InclusiveAccount(_)
            | RecordKey::Voucher(_))
    )
}

impl RecordKey {
    pub(crate) fn to_bytes(self) -> Vec<u8> {
        let mut writer = Writer::new();
        self.write(&mut writer);
        writer.finish()
    }

    /// Returns whether the record counts towards the digest of stored responses and ledger time,
    /// instead of the state digest.
    pub(crate) fn is_of_answers(self) -> bool {
        matches!(self, Self::Clock(_) | Self::Answer(_))
    }
}
