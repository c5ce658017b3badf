//! Converts ledger types to proto field values, in the same way for every message.

use bytes::Bytes;
use registry_ledger::amount::{format_price, format_yuan};
use registry_ledger::{
    AccountId, AccountKind, AllocationKind, AuctionNotice, Authority, BankId, CarryOverLimit,
    ClusterChange, ComplianceYear, DailyTotals, Date, EarlierTotals, Fen, FreezeId, FreezeTarget,
    Grams, InclusiveAccountId, InstructionKind, InstrumentCode, LedgerTime, OffsetItem,
    OffsetRefusal, ParameterName, PlatformId, PledgeId, PledgeRef, PledgeState, Price, ProposalId,
    ProvinceCode, Quantity, RepoId, RepoShortage, RepoTerms, Restricted, Sector, SigningRole,
    StatementFigures, Trade, TradeNumber, TradeResult, TradeStatus, TransferCause, VoucherId,
};
use registry_proto::registry as proto;

use crate::services::compliance::{carry_over, offset};
use crate::services::encode::{self, obligations, pledges};
use crate::services::query::publication;
use crate::services::settlement::auction;
use crate::services::{holder, proof, repo};

/// Conversion of a ledger value to a proto field of type `T`.
pub(in crate::services) trait OnWire<T> {
    fn on_wire(&self) -> T;
}

macro_rules! on_wire {
    ($($own:ty => $wire:ty: |$value:ident| $shown:expr;)+) => {$(
        impl OnWire<$wire> for $own {
            fn on_wire(&self) -> $wire {
                let $value = self;
                $shown
            }
        }
    )+};
}

pub(in crate::services) use on_wire;

on_wire! {
    bool => bool: |value| *value;
    u32 => u32: |number| *number;
    u64 => u64: |number| *number;
    Option<u64> => u64: |number| number.unwrap_or_default();
    i64 => i64: |number| *number;
    String => String: |text| text.clone();
    [u8; 32] => Bytes: |hash| encode::digest(*hash);
    [u8; 32] => String: |key| registry_proof::PublicKey(*key).to_string();
    [u8; 64] => Bytes: |signature| Bytes::copy_from_slice(signature);
    Vec<u8> => Bytes: |bytes| bytes.clone().into();
    Sector => String: |sector| sector.name().to_owned();
    SigningRole => String: |role| role.name().to_owned();
    PledgeState => String: |state| state.name().to_owned();
    StatementFigures => Option<proto::StatementFigures>: |of| Some(proof::figures(of));
    (InstrumentCode, Quantity) => proto::MovedTonnes: |of| proto::MovedTonnes {
        instrument: of.0.on_wire(),
        quantity_tco2e: of.1.on_wire(),
    };
    AccountId => u64: |id| id.0.into();
    Option<AccountId> => u64: |id| id.map_or(0, |id| id.0.into());
    Authority => bool: |by| *by == Authority::Exchange;
    Restricted => i32: |scope| holder::scope(*scope).into();
    Option<DailyTotals> => Option<proto::DailyLimits>: |limits| limits.map(holder::limits);
    Option<ProvinceCode> => u32: |province| province.map_or(0, |it| it.code().into());
    BankId => u32: |id| id.0.into();
    FreezeId => u64: |id| id.0;
    InclusiveAccountId => u32: |id| id.0;
    PlatformId => u32: |id| id.0.into();
    PledgeId => u64: |id| id.0;
    ProposalId => u64: |id| id.0;
    RepoId => u64: |id| id.0;
    TradeNumber => u64: |number| number.0;
    VoucherId => u32: |id| id.0;
    Date => String: |date| date.to_string();
    Option<Date> => String: |date| date.map(|date| date.to_string()).unwrap_or_default();
    LedgerTime => i64: |time| time.0;
    InstrumentCode => String: |code| code.to_string();
    Option<InstrumentCode> => String: |code| code.map(|code| code.to_string()).unwrap_or_default();
    Quantity => i64: |tonnes| tonnes.0;
    Grams => i64: |grams| grams.0;
    Fen => String: |amount| format_yuan(*amount);
    Price => String: |price| format_price(*price);
    ProvinceCode => u32: |province| province.code().into();
    ComplianceYear => u32: |year| year.year().into();
    Option<ComplianceYear> => u32: |year| year.map_or(0, |year| year.year().into());
    ParameterName => i32: |name| *name as i32;
    AccountKind => i32: |kind| encode::account_kind(*kind).into();
    AllocationKind => i32: |kind| obligations::allocation_kind(*kind).into();
    TransferCause => i32: |cause| obligations::transfer_cause(*cause).into();
    ClusterChange => String: |change| change.code().to_owned();
    RepoShortage => String: |short| repo::shortage(*short);
    FreezeTarget => String: |target| pledges::target_kind(target).to_owned();
    Trade => Option<proto::Trade>: |trade| Some(encode::trade(trade));
    Option<Trade> => Option<proto::Trade>: |trade| trade.as_ref().map(encode::trade);
    InstructionKind => i32: |kind| offset::kind(*kind).into();
    Option<OffsetRefusal> => i32: |refusal| offset::refusal(*refusal).into();
    OffsetItem => Option<proto::OffsetItem>: |item| Some(offset::item(item));
    AuctionNotice => Option<proto::AuctionNotice>: |notice| Some(auction::notice(notice));
    CarryOverLimit => Option<proto::CarryOverLimit>: |limit| Some(carry_over::limit(limit));
    EarlierTotals => Option<proto::EarlierTotals>: |of| Some(publication::earlier_totals(of));
    RepoTerms => Option<proto::RepoTerms>: |terms| Some(repo::terms(terms));
    PledgeRef => proto::PledgeParties: |pledge| pledges::parties(pledge);
    PledgeRef => Option<proto::PledgeParties>: |pledge| Some(pledges::parties(pledge));
    (InstrumentCode, Price) => proto::InstrumentClose: |close| proto::InstrumentClose {
        instrument: close.0.on_wire(),
        close_yuan: close.1.on_wire(),
    };
    (u64, TradeStatus) => proto::HeldTrade: |held| proto::HeldTrade {
        sequence: held.0,
        reason: encode::held_reason(held.1),
    };
    (TradeNumber, TradeStatus) => proto::TradeResult: |tried| {
        encode::trade_result(&TradeResult { number: tried.0, status: tried.1 })
    };
}

impl<T, Own: OnWire<T>> OnWire<Vec<T>> for Vec<Own> {
    fn on_wire(&self) -> Vec<T> {
        self.iter().map(OnWire::on_wire).collect()
    }
}
