//! Facts about accounts: provinces, freezes, restrictions, issuances and uncharged fees.

use std::collections::{BTreeMap, BTreeSet};

use super::settlement::fee_fen;
use crate::controls::trade_reversals::is_correctable;
use crate::journal::code::{Date, HolderKind, Instrument, RestrictionScope};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;
use crate::journal::terms::FreezeTarget;
use crate::numbering::IdOffset;
use crate::state::stored_books::kept;

/// The receiving account, the instrument and the normalised document of an issuance.
type IssuanceKey = (u64, Instrument, String);

#[derive(Clone, Debug, Default)]
pub(crate) struct Accounts {
    pub(crate) provinces: BTreeMap<u64, u8>,
    /// The kind of each individually opened account. No event states the kind of an imported
    /// account.
    kinds: BTreeMap<u64, HolderKind>,
    /// The account and the number of each freeze of a whole account.
    freezes: BTreeSet<(u64, u64)>,
    /// The scope of each restriction, by account and restriction number.
    restrictions: BTreeMap<(u64, u64), RestrictionScope>,
    /// The numbers of the issuance events, by account, instrument and document. Reversed issuances
    /// are removed.
    issuances: BTreeMap<IssuanceKey, BTreeSet<u64>>,
    /// Each account's trading fees for finalized days, minus the trading fees already charged.
    uncharged_fen: BTreeMap<u64, i64>,
    /// The turnover on which trading fees have not been charged yet, by account and finalized day.
    /// It is kept only while a trade of the day can be reversed.
    uncharged_turnover_fen: BTreeMap<u64, BTreeMap<Date, i128>>,
    /// The last day for which each account has paid trading fees.
    charged_through: BTreeMap<u64, Date>,
    last_final_day: Option<Date>,
}

kept!(
    Accounts: provinces, kinds, freezes, restrictions, issuances, uncharged_fen,
    uncharged_turnover_fen, charged_through, last_final_day
);

impl Accounts {
    pub(super) fn record(&mut self, event: &Event, ids: IdOffset) {
        match event.what {
            E::AccountOpened { account, holder, .. } => {
                self.kinds.insert(account, holder);
            }
            E::ProvinceAssigned { account, province, .. } => {
                self.provinces.insert(account, province);
            }
            E::Frozen { freeze, target: FreezeTarget::Account { account }, .. } => {
                self.freezes.insert((account, freeze));
            }
            E::FreezeLifted { freeze, account, .. } | E::FreezeExpired { freeze, account, .. } => {
                self.freezes.remove(&(account, freeze));
            }
            E::AccountRestricted { account, scope, .. } => {
                self.restrictions.insert((account, ids.id_of(event)), scope);
            }
            E::RestrictionLifted { account, restriction, .. } => {
                self.restrictions.remove(&(account, restriction));
            }
            E::Issued { .. } => {
                if let Some(key) = issuance_key(event) {
                    self.issuances.entry(key).or_default().insert(event.number);
                }
            }
            E::Reversed { reversed, .. } => self.issuances.retain(|_, events| {
                events.remove(&reversed);
                !events.is_empty()
            }),
            E::DayOpened { date, .. } => {
                self.uncharged_turnover_fen.retain(|_, days| {
                    days.retain(|day, _| is_correctable(*day, date));
                    !days.is_empty()
                });
            }
            E::DayFinal { date } => self.last_final_day = Some(date),
            E::TradingFeesAdjusted { account, fen } => self.add_fee(account, fen),
            E::TradingFeesCharged { account, fen, through } => {
                self.add_fee(account, fen.saturating_neg());
                self.charged_through.insert(account, through);
                if let Some(days) = self.uncharged_turnover_fen.get_mut(&account) {
                    days.retain(|date, _| *date > through);
                }
            }
            _ => {}
        }
    }

    /// Records an account's turnover on a day that has been finalized.
    pub(super) fn add_turnover(&mut self, account: u64, date: Date, fen: i128, fee_bp: i64) {
        if fee_bp > 0 {
            self.uncharged_turnover_fen.entry(account).or_default().insert(date, fen);
            self.add_fee(account, fee_fen(fen, fee_bp));
        }
    }

    /// Reduces an account's trading fee for a finalized day, after one of its trades was reversed.
    /// A fee that was already charged is not changed.
    pub(super) fn reverse_turnover(&mut self, account: u64, date: Date, fen: i64, fee_bp: i64) {
        if fee_bp == 0
            || Some(date) > self.last_final_day
            || Some(&date) <= self.charged_through.get(&account)
        {
            return;
        }
        let turnover_fen =
            self.uncharged_turnover_fen.entry(account).or_default().entry(date).or_default();
        let before = fee_fen(*turnover_fen, fee_bp);
        *turnover_fen -= i128::from(fen);
        let change = fee_fen(*turnover_fen, fee_bp).saturating_sub(before);
        self.add_fee(account, change);
    }

    #[cfg(test)]
    pub(crate) fn days_with_turnover(&self) -> usize {
        self.uncharged_turnover_fen.values().map(BTreeMap::len).sum()
    }

    fn add_fee(&mut self, account: u64, fen: i64) {
        match self.uncharged_fen(account).saturating_add(fen) {
            0 => self.uncharged_fen.remove(&account),
            fen => self.uncharged_fen.insert(account, fen),
        };
    }

    pub(crate) fn uncharged_fen(&self, account: u64) -> i64 {
        self.uncharged_fen.get(&account).copied().unwrap_or(0)
    }

    pub(crate) fn is_provincial(&self, account: u64) -> bool {
        self.kinds.get(&account) == Some(&HolderKind::Province)
    }

    /// Returns whether the account is an emitter's. An imported account counts as one if it is
    /// assigned to a province.
    pub(crate) fn is_emitter(&self, account: u64) -> bool {
        match self.kinds.get(&account) {
            Some(kind) => *kind == HolderKind::Emitter,
            None => self.provinces.contains_key(&account),
        }
    }

    pub(crate) fn is_frozen(&self, account: u64) -> bool {
        self.freezes.range((account, 0)..=(account, u64::MAX)).next().is_some()
    }

    pub(crate) fn is_restricted(&self, account: u64, scope: RestrictionScope) -> bool {
        let mut restrictions = self.restrictions.range((account, 0)..=(account, u64::MAX));
        restrictions.any(|(_, found)| [scope, RestrictionScope::All].contains(found))
    }

    /// Returns the earlier event that issued the same instrument to the same account under the same
    /// document.
    pub(crate) fn earlier_issuance(&self, event: &Event) -> Option<u64> {
        self.issuances.get(&issuance_key(event)?)?.first().copied()
    }
}

/// Builds the key of an issuance. Officers may type the same document differently, so only its
/// letters and digits are compared.
fn issuance_key(event: &Event) -> Option<IssuanceKey> {
    let E::Issued { document } = &event.what else { return None };
    let characters = document.chars().map(to_half_width).filter(|sign| sign.is_alphanumeric());
    let document = characters.flat_map(char::to_uppercase).collect();
    let (account, instrument) = event.postings.iter().find_map(|posting| match *posting {
        Posting::Goods { account, instrument, .. } => Some((account, instrument)),
        _ => None,
    })?;
    Some((account, instrument, document))
}

/// Converts a full-width form such as `Ａ` to its ASCII character.
fn to_half_width(sign: char) -> char {
    const OFFSET: u32 = 'Ａ' as u32 - 'A' as u32;
    match sign {
        '！'..='～' => char::from_u32(u32::from(sign) - OFFSET).unwrap_or(sign),
        _ => sign,
    }
}
