//! The table of records: a row for each kind. What a row does not say, it says `by hand`;
//! then the kind has its own implementation of [`Record`].
//!
//! A key is the row's number (u8), then its parts, each of fixed length and big-endian, so keys
//! sort as bytes. A value is its format number (u8), then what `Stored` or `Record` of its type
//! writes: `stored_struct!` lists the fields in their order, `stored_numbers!` the codes. The
//! format is 1, and 2 for a day and a batch; balances have 2 and 3, answers 1 and 2. A reader
//! refuses any other.
//!
//! These bytes are in digests and on disks for good, and golden bytes in `tests/ledger` pin them.
//! Outsiders hash the value of an account's record (event 2 in `docs/formats.md`).
//!
//! Kinds 31 to 35, 41, 42, 45 and 46 are numbered from 1 without gaps and never removed; a
//! decision is filled in later.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::days::Days;
use super::rows::{Part, records};
use super::table::{Kept, Key, Marked, Opens, Record, Recorded, Table};
use crate::account;
use crate::balances;
use crate::bank::Banks;
use crate::cash::{self, OpenWithdrawals, PaymentKey, Payments};
use crate::cluster::{self, Restoration};
use crate::codec::{Problem, Reader, Writer};
use crate::compliance::{self, Book, Compliance};
use crate::control::Counters;
use crate::controls::{PersonOf, ReversedTrade};
use crate::entry;
use crate::freeze::{FreezeExpiries, Freezes};
use crate::holder::{self, Holders};
use crate::inclusive::{Inclusive, InclusiveAccountId, PlatformId, VoucherId};
use crate::instrument::Instrument;
use crate::journal::Tree;
use crate::ledger::Ledger;
use crate::lock;
use crate::parameters::Parameters;
use crate::pledge::{PledgeNumbers, Pledges};
use crate::proof::{Certificates, Policies, SigningKeys};
use crate::proposals::Proposals;
use crate::publication;
use crate::records::FORMAT;
use crate::repo::{self, RepoId, Repos};
use crate::requests::Answers;
use crate::segmented::Segmented;
use crate::settlement::auction::AuctionNotice;
use crate::stored::Stored;
use crate::types::{
    AccountId, BankId, Date, Fen, FreezeId, InstrumentCode, LedgerTime, PledgeId, Price,
    ProposalId, Quantity,
};

records! {
    /// The cluster as it was founded.
    1 Genesis(), by hand;
    /// Ledger time and the next answer's ordinal.
    2 Clock(), by hand;
    3 Holidays() in holidays: BTreeSet<Date>, unless default;
    4 Instrument(instrument: InstrumentCode) in instruments: BTreeMap<InstrumentCode, Instrument>;
    5 Bank(bank: BankId) in banks: Banks;
    /// Who an account belongs to.
    6 Account(account: AccountId), by hand;
    /// What an account holds.
    7 Balances(account: AccountId), by hand;
    8 Day(date: Date) in days: Days, format 2;
    /// Trades accepted together, by the place of the first.
    9 Batch(date: Date, number: u32), by hand;
    /// 64 trades' statuses, by page.
    10 Statuses(date: Date, number: u32), by hand;
    11 Price(date: Date, instrument: InstrumentCode) in days: Days;
    12 Clearing(date: Date) in days: Days;
    /// By account and the number of its objection.
    13 Objection(date: Date, account: AccountId, number: u32) in days: Days;
    /// Remembered answers, by the ordinal of their record.
    14 Answer(number: u64), by hand;
    /// The tree over all events.
    15 Journal(), by hand;
    16 Proposal(id: ProposalId) in proposals: Proposals, by hand;
    /// Numbers given out so far.
    17 Counters() in counters: Counters, unless default;
    /// A dated value of a parameter.
    18 Parameter(number: u64) in parameters: Parameters;
    /// An account's restrictions, limits and end; none of them is no record.
    19 Holder(account: AccountId) in holders: Holders;
    20 Pledge(id: PledgeId) in pledges: Pledges;
    21 Freeze(id: FreezeId) in freezes: Freezes;
    /// The last day on which an instrument can meet obligations; open is no record.
    22 UsableUntil(instrument: InstrumentCode) in usable_until: BTreeMap<InstrumentCode, Date>;
    /// Last numbers of pledges and freezes.
    23 PledgeNumbers() in pledge_numbers: PledgeNumbers, unless default;
    /// What sales have brought a bank as pledgee.
    24 Proceeds(bank: BankId) in banks: Banks, unless default;
    /// A bank's control accounts, and its report.
    25 ControlAccounts(bank: BankId) in banks: Banks, unless default;
    /// An open withdrawal, by its number.
    26 Withdrawal(number: u64) in withdrawals: OpenWithdrawals, by hand;
    /// What an account owes the reserve at a bank; nothing is no record.
    27 Claim(account: AccountId, bank: BankId) in claims: BTreeMap<(AccountId, BankId), Fen>;
    /// A payment whose bank's reference was given.
    28 Payment(payment: PaymentKey) in payments: Payments;
    /// What was traded before the registry's first day.
    29 EarlierTotals(instrument: InstrumentCode)
        in earlier_totals: BTreeMap<InstrumentCode, publication::EarlierTotals>;
    /// The province that an account belongs to.
    30 Province(account: AccountId), by hand;
    31 Allocation(number: u64) in compliance: Compliance;
    32 Emissions(number: u64) in compliance: Compliance;
    33 Surrender(number: u64) in compliance: Compliance;
    34 Cancellation(number: u64) in compliance: Compliance;
    35 CarryOver(number: u64) in compliance: Compliance;
    /// A person's account.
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
    /// Its last day; one that was ended is no record.
    47 Consent(account: AccountId, bank: BankId) in consents: BTreeMap<(AccountId, BankId), Date>;
    /// What a seller owes the reserve; nothing is no record.
    48 TonnesOwed(account: AccountId, instrument: InstrumentCode)
        in tonnes_owed: BTreeMap<(AccountId, InstrumentCode), Quantity>;
    /// The last day whose trades an account has paid fees for.
    49 FeesCharged(account: AccountId) in fees_charged: BTreeMap<AccountId, Date>;
    /// The cluster, once it is not as the genesis made it.
    50 Topology(), by hand;
    /// What the registry was made of, if it is a restoration.
    51 Restoration() in restoration: Option<Restoration>;
    /// Whose signatures make a checkpoint, by the event that set it.
    52 Policy(event: u64) in policies: Policies;
    /// The last one of a thing, by the kind of its event and the thing's number.
    53 Certificate(kind: u32, number: u64) in certificates: Certificates;
    54 SigningKey(key: [u8; 32]) in signing_keys: SigningKeys;
    /// The day from which a role must sign.
    55 Demand(role: u32) in demands: BTreeMap<u32, Date>;
    /// The banks' balances at the start of a day on which one changed, by days since 1970.
    56 OpeningBalances(day: u32) in opening_balances: BTreeMap<u32, Vec<(BankId, Fen)>>;
    /// Who gave a bank's latest balance report.
    57 Reporter(bank: BankId) in reporters: BTreeMap<BankId, String>;
    /// The money of a repo leg, by the count of the settlement day that instructs it.
    58 RepoPayment(day: u32, number: u32)
        in repo_payments: BTreeMap<(u32, u32), repo::RepoPayment>;
    /// What secures an account's debt to the reserve at a bank.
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
    /// The tonnes or fen for which a freeze queues behind other freezes.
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
    /// The event in which a province declined a surrender that a helper had given.
    73 RefusedHelp(surrender: u64) in refused_help: BTreeMap<u64, u64>;
    /// The event of the previous issuance with the same account, instrument and document.
    74 EarlierIssuance(event: u64) in earlier_issuances: BTreeMap<u64, u64>;
}

macro_rules! changed_by_hand {
    ($($kind:ident opens $state:ty;)+) => {
        $(impl Opens<$state> for record::$kind {})+
    };
}

// Kinds that have no `Table` to `put` into, and the state that the mark of each opens.
// Batches and statuses of trades are marked by `Ledger::trades_mut`.
// The compiler does not see a mark of the wrong key, other state that is changed behind a
// province's mark, or a use of `Marked::NOTHING`. The tests do: they compute the digests anew.
changed_by_hand! {
    // Written as a difference from each other, so both may have to be marked before either
    // changes.
    Genesis opens Option<entry::Genesis>;
    Topology opens Option<Arc<cluster::Topology>>;
    // Its other half, the next ordinal, lies with the answers: `Answers::push` asks for it.
    Clock opens LedgerTime;
    // Lists in which a new account is added to both at once. Balances change in place, twice
    // for every trade, and keep their own hash.
    Account opens Segmented<account::Account>;
    Balances opens Segmented<balances::Balances>;
    // A queue of encoded answers, and a tree that only grows.
    Answer opens Answers;
    Journal opens Tree;
    // Its index needs the account's kind, which the record does not say.
    Province opens Compliance;
}

/// Whether the record with this key ends in a number that counts up from nought
/// or one without gaps, and is never removed. A store may keep many together.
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

    /// Whether the record counts in the digest of answers, not of state.
    pub(crate) fn is_of_answers(self) -> bool {
        matches!(self, Self::Clock(_) | Self::Answer(_))
    }
}
