//! Compound values in the events of pledges, freezes, limits, offsets, auctions and locks.

use registry_wording::text;

use super::bytes::{DecodeError, Reader, Wire};
use super::code::{AuctionSide, Date, FreePart, Instrument, Sector};

/// Defines structs that are encoded as their fields in order.
macro_rules! fields {
    ($($(#[$doc:meta])+ $(+ $derive:ident)* $name:ident { $($field:ident: $of:ty,)+ })+) => {$(
        $(#[$doc])+
        #[derive(Clone, Debug, PartialEq, Eq $(, $derive)*)]
        #[allow(missing_docs, reason = "the fields are those of docs/formats.md, in its order")]
        pub struct $name { $(pub $field: $of,)+ }

        impl Wire for $name {
            fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                Ok(Self { $($field: from.read()?,)+ })
            }
            fn put(&self, to: &mut Vec<u8>) {
                $(self.$field.put(to);)+
            }
        }
    )+};
}

fields! {
    /// An account's movements over a period: tonnes by instrument, and fen by bank.
    StatementFigures {
        from: Date, to: Date, after_event: u64, through_event: u64, entries: u64,
        goods: Vec<(Instrument, Movement)>, cash: Vec<(u64, Movement)>,
    }
    /// The opening balance, credits, debits and closing balance of a period.
    + Copy Movement { opening: i64, added: i64, taken: i64, closing: i64, }
    /// A firm's allowances and all claims on them.
    EncumbranceReport {
        account: u64, uscc: String, name: String, issuer: String, is_frozen: bool,
        is_restricted: bool, owes_reserve: bool,
        instruments: Vec<(Instrument, InstrumentEncumbrances)>, surrenders: Vec<ComingSurrender>,
    }
    /// The tonnes of one instrument in the report of a search.
    + Copy + Default InstrumentEncumbrances {
        held: i64, free: i64, pledged: i64, offered: i64, reserve_security: i64, frozen: i64,
        stayed: i64, queued: i64, locked: i64, set_aside: i64, committed: i64, bought_today: i64,
        repo_bought: i64, repo_sold: i64, undertaken: i64, recalled: i64,
    }
    /// A firm's obligation for one year in the report of a search.
    + Copy ComingSurrender { year: u64, verified: i64, shortfall: i64, deadline: Date, }
    /// A pledge and its two parties.
    + Copy PledgeParties { pledge: u64, pledgor: u64, pledgee: u64, }
    /// The contract terms of a pledge.
    PledgeTerms {
        contract: String, principal_fen: i64, maturity: Date, reference_price_fen: i64,
        reference_date: Date, loan_to_value_bp: u64, warning_price_fen: i64,
        disposal_price_fen: i64, cure_period_ms: i64,
    }
    /// A change of a loan's terms. `sale` has the tonnes and the lowest price in fen, and
    /// `early_default` the claim in fen and the hash of the evidence.
    + Default Amendment {
        principal_fen: Option<i64>, ceiling_fen: Option<i64>, maturity: Option<Date>,
        warning_price_fen: Option<i64>, disposal_price_fen: Option<i64>, assignee: Option<u64>,
        sale: Option<(i64, i64)>, early_default: Option<(i64, [u8; 32])>, document: String,
    }
    /// A contract that a bank has drafted for a firm.
    PledgeDraft {
        number: u64, instrument: Instrument, tonnes: i64, terms: PledgeTerms, ceiling_fen: i64,
        expires_at_ms: i64,
    }
    /// Substitute collateral offered for a pledge.
    + Copy OtherTonnes {
        instrument: Instrument, tonnes: i64, from: FreePart, reference_price_fen: i64,
        reference_date: Date, warning_price_fen: i64, disposal_price_fen: i64, expires_at_ms: i64,
    }
    /// An account's daily limits: the total tonnes and fen that its representatives may commit per
    /// day without a checker.
    + Copy DailyLimits { tonnes: i64, fen: i64, }
    /// Reductions from one project that the CCER registry has frozen for a firm.
    OffsetItem {
        reference: String, account: u64, uscc: String, project: String, project_name: String,
        project_type: String, owner_uscc: String, registered_on: Date, tonnes: i64,
    }
    /// The notice of an auction, with which its trades must comply.
    AuctionNotice {
        reference: String, date: Date, instrument: Instrument, side: AuctionSide, applicant: u64,
        tonnes: i64, lowest_price_fen: i64, highest_price_fen: Option<i64>, hours: String,
    }
    /// A firm's limit for carry-over into a vintage, and the figures from which it was computed.
    CarryOverLimit {
        account: u64, sector: Sector, held_tonnes: i64, net_sold_tonnes: i64, taken_over: bool,
        own_deadline: Option<Date>, instrument: Instrument, sold_from: Date, cut_off: Date,
        limit_tonnes: i64, document: String,
    }
    /// The total quantity and amount in fen of listed, block and auction trades before the
    /// registry's first day.
    EarlierTotals {
        instrument: Instrument, through: Date, listed: (i64, i64), block: (i64, i64),
        auction: (i64, i64), document: String,
    }
    /// The terms of the pledge that a firm undertakes to offer. The warning price and the disposal
    /// price are in basis points of the offer's reference price.
    UndertakingTerms {
        bank: u64, instrument: Instrument, tonnes: i64, contract: String, principal_fen: i64,
        ceiling_fen: i64, maturity: Date, loan_to_value_bp: u64, warning_bp: u32, disposal_bp: u32,
        cure_period_ms: i64,
    }
    /// A lock and its two parties.
    + Copy LockParties { lock: u64, holder: u64, house: u64, }
}

/// The target of a court freeze.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the fields are those of docs/formats.md, in its order")]
pub enum FreezeTarget {
    /// A whole account. Nothing may leave it.
    Account { account: u64 },
    /// A quantity of an account's allowances.
    Tonnes { account: u64, instrument: Instrument, tonnes: i64 },
    /// An active pledge.
    Pledge { pledge: u64 },
    /// An amount of an account's money at one bank.
    Money { account: u64, bank: u64, fen: i64 },
}

impl Wire for FreezeTarget {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match from.read::<u8>()? {
            1 => Ok(Self::Account { account: from.read()? }),
            2 => Ok(Self::Tonnes {
                account: from.read()?,
                instrument: from.read()?,
                tonnes: from.read()?,
            }),
            3 => Ok(Self::Pledge { pledge: from.read()? }),
            4 => Ok(Self::Money { account: from.read()?, bank: from.read()?, fen: from.read()? }),
            other => from.bad(text!("{other} is not a valid freeze target")),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        match *self {
            Self::Account { account } => {
                to.push(1);
                account.put(to);
            }
            Self::Tonnes { account, instrument, tonnes } => {
                to.push(2);
                account.put(to);
                instrument.put(to);
                tonnes.put(to);
            }
            Self::Pledge { pledge } => {
                to.push(3);
                pledge.put(to);
            }
            Self::Money { account, bank, fen } => {
                to.push(4);
                (account, bank, fen).put(to);
            }
        }
    }
}
