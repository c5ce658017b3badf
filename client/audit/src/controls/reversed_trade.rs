//! The postings of a trade reversal, and the trade that they describe.

use registry_wording::text;
use sha2::{Digest, Sha256};

use super::loans::TradeLoans;
use crate::books::Books;
use crate::finding::{CheckResult, Violation};
use crate::journal::bytes::Wire;
use crate::journal::code::{CashPart, CashPot, Instrument, PositionPart};
use crate::journal::event::Event;
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::pledge::Sale;

pub(super) type Fingerprint = [u8; 8];

/// A trade as stated by the postings of its reversal.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReversedTrade {
    pub(crate) buyer: u64,
    pub(crate) seller: u64,
    pub(crate) buyer_bank: u64,
    pub(crate) seller_bank: u64,
    pub(crate) instrument: Instrument,
    pub(crate) tonnes: i64,
    pub(crate) fen: i64,
}

impl From<&TradeLine> for ReversedTrade {
    fn from(trade: &TradeLine) -> Self {
        let TradeLine { buyer, seller, instrument, tonnes, .. } = *trade;
        let (buyer_bank, seller_bank) = (trade.buyer_bank.into(), trade.seller_bank.into());
        let fen = tonnes.saturating_mul(trade.price_fen);
        Self { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen }
    }
}

impl ReversedTrade {
    pub(crate) fn of(postings: &[Posting]) -> Option<Self> {
        let receipts = postings.iter().filter_map(|posting| match *posting {
            Posting::Goods { account, instrument, tonnes: tonnes @ 1.., .. } => {
                Some((account, instrument, tonnes))
            }
            _ => None,
        });
        let (seller, instrument, _) = receipts.clone().next()?;
        let tonnes = receipts.map(|(.., tonnes)| tonnes).try_fold(0, i64::checked_add)?;
        // The seller's bank holds the refund even if a pledgee or an insurer pays it.
        let seller_bank = postings.iter().find_map(Posting::bank)?;
        postings.iter().find_map(|posting| match *posting {
            Posting::Cash { account: buyer, bank: buyer_bank, fen: fen @ 1.., .. } => {
                Some(Self { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen })
            }
            _ => None,
        })
    }

    pub(crate) fn stated_by(event: &Event) -> CheckResult<Self> {
        Self::of(&event.postings).ok_or_else(|| {
            let expected = text!("the postings that a {} event requires", event.what.name());
            Violation::new("postings", expected, format!("{:?}", event.postings))
        })
    }

    pub(super) fn fingerprint(&self, number: u64) -> Fingerprint {
        let mut bytes = Vec::with_capacity(64);
        [number, self.buyer, self.seller, self.buyer_bank, self.seller_bank].put(&mut bytes);
        (self.instrument, self.tonnes, self.fen).put(&mut bytes);
        Sha256::digest(bytes).first_chunk().copied().unwrap_or_default()
    }

    /// Returns the postings that must reverse the trade. `sale` is set for a sale of collateral.
    pub(super) fn postings(
        &self,
        books: &Books,
        loans: TradeLoans,
        sale: Option<&Sale>,
    ) -> Vec<Posting> {
        let Self { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen } = *self;
        let goods = |account, part, tonnes| Posting::Goods { account, instrument, part, tonnes };
        let cash =
            |account, bank, fen| Posting::Cash { account, bank, part: CashPart::Available, fen };
        let interbank = |bank, fen| Posting::CashPot { bank, pot: CashPot::Interbank, fen };
        let mut postings = vec![goods(buyer, PositionPart::Pledged, -loans.pledged_tonnes)];
        let mut missing = tonnes - loans.pledged_tonnes;
        for part in [PositionPart::PendingIn, PositionPart::Trading, PositionPart::Registered] {
            let taken = books.tonnes(buyer, instrument, part).min(missing);
            missing -= taken;
            postings.push(goods(buyer, part, -taken));
        }
        let registered = if sale.is_some() { tonnes } else { loans.owed_tonnes };
        let (bank, share_fen) = (seller_bank, sale.map_or(0, |sale| sale.share_fen));
        postings.extend([
            goods(seller, PositionPart::Trading, tonnes - registered),
            goods(seller, PositionPart::Registered, registered),
            cash(seller, bank, loans.locked_fen.saturating_add(share_fen) - fen),
            Posting::Cash {
                account: seller,
                bank,
                part: CashPart::PendingOut,
                fen: -loans.locked_fen,
            },
            match sale.and_then(|sale| sale.insurer) {
                Some(insurer) => cash(insurer, bank, -share_fen),
                None => Posting::CashPot { bank, pot: CashPot::Proceeds, fen: -share_fen },
            },
            cash(buyer, buyer_bank, fen),
        ]);
        postings.retain(|posting| {
            !matches!(
                posting,
                Posting::Goods { tonnes: 0, .. }
                    | Posting::Cash { fen: 0, .. }
                    | Posting::CashPot { fen: 0, .. }
            )
        });
        if buyer_bank != seller_bank {
            postings.extend([interbank(seller_bank, fen), interbank(buyer_bank, -fen)]);
        }
        postings
    }
}
