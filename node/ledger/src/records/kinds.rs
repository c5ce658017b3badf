//! The number of each kind of record. The `tables!` of the kind's topic declares its key and the
//! table that holds it.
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
//! Records of kinds 31 to 35, 41, 42, 45 and 46 are numbered from 1, apart from the gaps of kind
//! 128, and are never removed. A later decision, such as the approval of a surrender, updates the
//! existing record.

use super::key_enum::kinds;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::ledger::Ledger;
use crate::store::{Key, Kind, Record, RecordStore, Residence};
use crate::topics::*;
use crate::{journal, replay, requests};

kinds! {
    1 cluster::Genesis;
    2 requests::Clock;
    3 parameters::Holidays;
    4 instrument::Instrument;
    5 cash::Bank;
    6 holder::Account;
    7 balances::Balances;
    8 settlement::Day;
    9 settlement::Batch;
    10 settlement::Statuses;
    11 settlement::Price;
    12 settlement::Clearing;
    13 settlement::Objection;
    14 requests::Answer;
    15 journal::Journal;
    16 controls::Proposal;
    17 controls::Counters;
    18 parameters::Parameter;
    19 holder::Holder;
    20 pledge::Pledge;
    21 freeze::Freeze;
    22 instrument::UsableUntil;
    23 pledge::PledgeNumbers;
    24 cash::Proceeds;
    25 cash::ControlAccounts;
    26 cash::Withdrawal;
    27 cash::Claim;
    28 cash::Payment;
    29 query::EarlierTotals;
    30 compliance::Province;
    31 compliance::Allocation;
    32 compliance::Emissions;
    33 compliance::Surrender;
    34 compliance::Cancellation;
    35 compliance::CarryOver;
    36 inclusive::InclusiveAccount;
    37 inclusive::Voucher;
    38 inclusive::InclusivePlatform;
    39 holder::Reorganisation;
    40 repo::Repo;
    41 compliance::Offset;
    42 compliance::OffsetInstruction;
    43 settlement::Auction;
    44 compliance::CarryOverLimit;
    45 compliance::CarryOverApplication;
    46 lock::Lock;
    47 holder::Consent;
    48 settlement::TonnesOwed;
    49 cash::FeesCharged;
    50 cluster::Topology;
    51 cluster::Restoration;
    52 proof::Policy;
    53 proof::Certificate;
    54 proof::SigningKey;
    55 proof::Demand;
    56 cash::OpeningBalances;
    57 cash::Reporter;
    58 replay::RepoPayment;
    59 cash::Security;
    60 pledge::PledgeCeiling;
    61 pledge::MarginPrice;
    62 controls::Reversal;
    63 controls::Issuance;
    64 compliance::Sectors;
    65 controls::Person;
    66 freeze::FreezeExpiry;
    67 freeze::FrozenMoney;
    68 freeze::FreezeQueue;
    69 controls::ReversedTrade;
    70 cash::LockedProceeds;
    71 compliance::PendingRecall;
    72 compliance::LateDelivery;
    73 compliance::RefusedHelp;
    74 controls::EarlierIssuance;
    75 pre_trade::ReservedAllowances;
    76 pre_trade::ReservedMoney;
    77 emissions::Installations;
    78 emissions::VerifiedFigures;
    79 emissions::Declaration;
    80 emissions::Factor;
    81 compliance::ComplianceFile;
    82 compliance::FilePart;
    83 compliance::ApplyingFile;
    84 compliance::Deduction;
    85 replay::Withheld;
    86 replay::FinalAllocation;
    87 compliance::IssuedDocument;
    88 emissions::IntensityConsent;
    89 emissions::Measure;
    90 pledge::Undertaking;
    91 pledge::DueUndertaking;
    92 pledge::Insurer;
    93 pledge::Insurance;
    94 controls::TimeSetback;
    95 cash::Loan;
    96 cash::FeeAdjustment;
    97 cash::InstructedPayment;
    98 cash::InstructedControls;
    99 cash::InstructedInterbank;
    100 pledge::CollateralSale;
    101 settlement::DeliveredPrice;
    102 pre_trade::Order;
    103 pre_trade::AcceptedSales;
    104 pre_trade::AcceptedPurchases;
    105 pre_trade::ExpectedProceeds;
    106 compliance::ReversedAllocation;
    107 compliance::CollectedRecall;
    108 compliance::SurrenderReduction;
    109 cash::ReopenedWithdrawal;
    110 pledge::SearchConsent;
    111 pledge::VerificationCode;
    112 compliance::Entitlement;
    113 controls::BankSecondPerson;
    114 compliance::ImportedHoldings;
    115 compliance::LastCorrection;
    117 compliance::FormerDelays;
    118 compliance::FormerProvince;
    119 controls::Outcome;
    120 controls::MakerCertificate;
    121 roster::Roster;
    122 roster::Application;
    123 cash::AccruedFee;
    124 cash::FeesAccrued;
    125 inclusive::CreditedBatch;
    126 controls::TimeJump;
    127 replay::RulesStart;
    128 cluster::SkippedNumbers;
    129 settlement::AutomaticDay;
    130 controls::CorrectedTrade;
    131 cash::Instruction;
    132 cash::PaddedReference;
    133 cash::DatedReport;
    134 cash::SettlementAccount;
    135 cash::ManualPayment;
    136 cash::UnmatchedPayment;
    137 pledge::Draft;
    138 pledge::AgreedSale;
}

/// Returns whether the key belongs to a kind of record that is numbered consecutively and never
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
        matches!(self, Self::Clock(_) | Self::Answer(_) | Self::TimeJump(_))
    }
}
