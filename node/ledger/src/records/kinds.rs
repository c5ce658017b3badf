//! The table of record kinds, with one row per kind. A row marked `by hand` has its own
//! implementation of [`Record`].
//!
//! A key is the row's number (u8), followed by its parts. Each part has a fixed length and is
//! big-endian, so keys sort as bytes.
//!
//! A value is a format tag (u8), followed by the encoding that its `Stored` or `Record`
//! implementation writes. `stored_struct!` lists the fields in order, and `stored_numbers!` lists
//! the codes. The format tag is 1, except that days and batches use 2, balances use 2 or 3, and
//! responses use 1 or 2. A reader rejects any other tag.
//!
//! These bytes are permanently part of digests and of data on disk, and golden tests in
//! `tests/ledger` pin them. Third parties hash the value of an account's record (event 2 in
//! `docs/formats.md`).
//!
//! Records of kinds 31 to 35, 41, 42, 45 and 46 are numbered from 1 without gaps and are never
//! removed. A later decision updates the existing record.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::days::Days;
use super::rows::{KeyPart, records};
use super::table::{Key, Marked, Opens, Record, Recorded, Table, TableRecord};
use crate::balances;
use crate::cash::bank::Banks;
use crate::cash::{self, OpenWithdrawals, PaymentKey, Payments};
use crate::cluster::{self, Restoration};
use crate::collections::segmented::Segmented;
use crate::compliance::{self, Book, Compliance};
use crate::controls::maker_checker::Counters;
use crate::controls::proposals::Proposals;
use crate::controls::{PersonOf, ReversedTrade};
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
use crate::pledge::{PledgeNumbers, Pledges};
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
    /// Ledger time, and the ordinal of the next response record.
    2 Clock(), by hand;
    3 Holidays() in holidays: BTreeSet<Date>, unless default;
    4 Instrument(instrument: InstrumentCode) in instruments: BTreeMap<InstrumentCode, Instrument>;
    5 Bank(bank: BankId) in banks: Banks;
    /// An account's holder.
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
    /// Stored responses, keyed by the record's ordinal.
    14 Answer(number: u64), by hand;
    /// The Merkle tree over all events.
    15 Journal(), by hand;
    16 Proposal(id: ProposalId) in proposals: Proposals, by hand;
    /// The last ids that were assigned.
    17 Counters() in counters: Counters, unless default;
    /// A dated value of a parameter.
    18 Parameter(number: u64) in parameters: Parameters;
    /// An account's restrictions, limits and closure. An account without any has no record.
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
    27 Claim(account: AccountId, bank: BankId) in claims: BTreeMap<(AccountId, BankId), Fen>;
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
    /// The last day of a consent. A withdrawn consent has no record.
    47 Consent(account: AccountId, bank: BankId) in consents: BTreeMap<(AccountId, BankId), Date>;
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
    /// The most recent proof certificate of a subject, keyed by the certificate's event tag and the
    /// subject's id.
    53 Certificate(kind: u32, number: u64) in certificates: Certificates;
    54 SigningKey(key: [u8; 32]) in signing_keys: SigningKeys;
    /// The day from which a role must sign.
    55 Demand(role: u32) in demands: BTreeMap<u32, Date>;
    /// The banks' balances at the start of a day on which any of them changed, keyed by days
    /// since 1970.
    56 OpeningBalances(day: u32) in opening_balances: BTreeMap<u32, Vec<(BankId, Fen)>>;
    /// The actor that submitted a bank's latest balance report.
    57 Reporter(bank: BankId) in reporters: BTreeMap<BankId, String>;
    /// The payment of a repo leg, keyed by the ordinal of the settlement day whose payment
    /// instructions include it.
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
    /// The event that reversed an event.
    62 Reversal(event: u64) in reversals: BTreeMap<u64, u64>;
    /// The event of an issuance, by the hash of its account, instrument and document.
    63 Issuance(key: [u8; 32]) in issuances: BTreeMap<[u8; 32], u64>;
    64 Sectors(account: AccountId) in sectors: BTreeMap<AccountId, Vec<compliance::Sector>>;
    /// The person who holds an identity, by the identity's hash.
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
    /// The later date on which a settlement day's trades were delivered.
    72 LateDelivery(date: Date) in late_deliveries: BTreeMap<Date, Date>;
    /// The event in which a province declined a surrender whose allowances a helper had provided.
    73 RefusedHelp(surrender: u64) in refused_help: BTreeMap<u64, u64>;
    /// The event of the previous issuance with the same account, instrument and document.
    74 EarlierIssuance(event: u64) in earlier_issuances: BTreeMap<u64, u64>;
}

macro_rules! changed_by_hand {
    ($($kind:ident opens $state:ty;)+) => {
        $(impl Opens<$state> for record::$kind {})+
    };
}

// The kinds that have no `Table` to `put` into, and the state that each kind's `Marked` token
// unlocks. `Ledger::trades_mut` marks the batches and statuses of trades.
//
// The compiler cannot detect a token for the wrong key, a change of other state under a province's
// token, or a misuse of `Marked::NOTHING`. The tests detect these by recomputing the digests.
changed_by_hand! {
    // The topology's record depends on the genesis, so both may have to be marked before either
    // changes.
    Genesis opens Option<entry::Genesis>;
    Topology opens Option<Arc<cluster::Topology>>;
    // The clock's record also holds the next ordinal, which is stored in `Answers`.
    // `Answers::begin_record` therefore requires this token.
    Clock opens LedgerTime;
    // A new account is appended to both lists together. Balances change in place, twice per trade,
    // and cache their own hash.
    Account opens Segmented<account::Account>;
    Balances opens Segmented<balances::Balances>;
    // A queue of encoded responses, and an append-only Merkle tree.
    Answer opens Answers;
    Journal opens Tree;
    // The province index needs the account's kind, which the record does not contain.
    Province opens Compliance;
}

/// Returns whether the key belongs to a kind of record that is numbered from 0 or 1 without gaps
/// and never removed. A store may group many such records together.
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

    /// Returns whether the record belongs to the answers digest instead of the state digest.
    pub(crate) fn is_of_answers(self) -> bool {
        matches!(self, Self::Clock(_) | Self::Answer(_))
    }
}
