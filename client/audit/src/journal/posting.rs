//! Double-entry postings: the movements that an event books.

use registry_wording::text;

use super::bytes::{DecodeError, Reader, Wire};
use super::code::{CashPart, CashPot, GoodsPot, Instrument, PositionPart};

/// Defines the posting kinds. Each has a tag byte, a name, and its fields in encoding order.
macro_rules! postings {
    ($($(#[$doc:meta])+ $byte:literal $name:ident { $($field:ident: $of:ty,)+ })+) => {
        /// A change to one balance: positive for an increase, negative for a decrease.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the fields are those of docs/formats.md, in its order")]
        pub enum Posting { $($(#[$doc])+ $name { $($field: $of,)+ },)+ }

        impl Wire for Posting {
            fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                match from.read::<u8>()? {
                    $($byte => Ok(Self::$name { $($field: from.read()?,)+ }),)+
                    other => from.bad(text!(
                        "kind of posting {other} is unknown; this program may be older than the \
                         registry"
                    )),
                }
            }
            fn put(&self, to: &mut Vec<u8>) {
                match self {
                    $(Self::$name { $($field,)+ } => {
                        to.push($byte);
                        $($field.put(to);)+
                    })+
                }
            }
        }
    };
}

postings! {
    /// A change to the allowances in a holder's account.
    1 Goods { account: u64, instrument: Instrument, part: PositionPart, tonnes: i64, }
    /// A change to the allowances in a control account.
    2 GoodsPot { instrument: Instrument, pot: GoodsPot, tonnes: i64, }
    /// A change to the money in a holder's account.
    3 Cash { account: u64, bank: u64, part: CashPart, fen: i64, }
    /// A change to the money in a control account.
    4 CashPot { bank: u64, pot: CashPot, fen: i64, }
}

impl Posting {
    /// Returns the posting's account, or `None` for a control account.
    pub(crate) fn account(&self) -> Option<u64> {
        match *self {
            Self::Goods { account, .. } | Self::Cash { account, .. } => Some(account),
            Self::GoodsPot { .. } | Self::CashPot { .. } => None,
        }
    }

    /// Returns the posting's bank, or `None` for a posting of allowances.
    pub(crate) fn bank(&self) -> Option<u64> {
        match *self {
            Self::Cash { bank, .. } | Self::CashPot { bank, .. } => Some(bank),
            Self::Goods { .. } | Self::GoodsPot { .. } => None,
        }
    }

    /// Returns the posting's account, if the posting debits it.
    pub(crate) fn giver(&self) -> Option<u64> {
        let takes = matches!(self, Self::Goods { tonnes: ..0, .. } | Self::Cash { fen: ..0, .. });
        self.account().filter(|_| takes)
    }
}

/// Returns the postings that move money from `available` to `pending_out`, or back if `fen` is
/// negative. The debit comes first, and an amount of zero has no postings.
pub(crate) fn money_set_aside(account: u64, bank: u64, fen: i64) -> Vec<Posting> {
    let line = |part, fen| Posting::Cash { account, bank, part, fen };
    let available = line(CashPart::Available, fen.saturating_neg());
    match fen {
        0 => Vec::new(),
        1.. => vec![available, line(CashPart::PendingOut, fen)],
        _ => vec![line(CashPart::PendingOut, fen), available],
    }
}

/// Returns the postings that move money from `pending_out` to a control account. An amount of zero
/// has no postings.
pub(crate) fn money_paid_into(pot: CashPot, account: u64, bank: u64, fen: i64) -> Vec<Posting> {
    if fen == 0 {
        return Vec::new();
    }
    vec![
        Posting::Cash { account, bank, part: CashPart::PendingOut, fen: fen.saturating_neg() },
        Posting::CashPot { bank, pot, fen },
    ]
}
