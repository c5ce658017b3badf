//! Generates the quantities and prices of a day's one-way auction.
//!
//! Adding an auction does not change the day's other trades, apart from their numbers.

use registry_core::random::Random;
use registry_wording::text;

use super::fill::{Fill, split};
use super::generate::GenerateError;
use super::money::{MAX_AMOUNT_FEN, MAX_PRICE_FEN, MAX_QUANTITY_TCO2E, yuan};
use super::trade::{DayTrade, Method};

/// Number of winning bids at each price, if the quantity allows that many.
const BIDS: i64 = 2;
const ROUND_TO_TCO2E: i64 = 100;

/// Sums of a day's one-way auctions (单向竞价) of one instrument.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AuctionFigures {
    /// Total quantity in whole tonnes.
    pub quantity_tco2e: i64,
    /// Sum of quantity x price.
    pub amount_fen: i64,
}

impl AuctionFigures {
    /// Sums the auction trades among `trades`.
    #[must_use]
    pub fn of_trades(trades: &[DayTrade]) -> Self {
        let auctioned = trades.iter().filter(|trade| trade.kind == Method::Auction);
        auctioned.fold(Self::default(), |sum, trade| Self {
            quantity_tco2e: sum.quantity_tco2e.saturating_add(trade.quantity_tco2e),
            amount_fen: sum
                .amount_fen
                .saturating_add(trade.quantity_tco2e.saturating_mul(trade.price_fen)),
        })
    }

    /// Generates winning bids at the two prices on either side of the average, so that their total
    /// equals the published amount exactly.
    ///
    /// Auctions have no price limits and no minimum size, so any valid average price can be
    /// reached.
    pub(super) fn fills(self, random: &mut Random) -> Result<Vec<Fill>, GenerateError> {
        self.check()?;
        let Some(price_fen) = self.amount_fen.checked_div(self.quantity_tco2e) else {
            return Ok(Vec::new());
        };
        let dearer = self.amount_fen % self.quantity_tco2e;
        let levels = [(dearer, price_fen + 1), (self.quantity_tco2e - dearer, price_fen)];
        let mut fills = Vec::new();
        for (tonnes, price_fen) in levels.into_iter().filter(|(tonnes, _)| *tonnes > 0) {
            let bids = split(tonnes, BIDS.min(tonnes) as usize, 1..=tonnes, ROUND_TO_TCO2E, random);
            fills.extend(bids.into_iter().map(|bid| Fill::new(bid, price_fen)));
        }
        Ok(fills)
    }

    fn check(self) -> Result<(), GenerateError> {
        if self.quantity_tco2e > MAX_QUANTITY_TCO2E {
            return Err(GenerateError::TooGreat("auction_tco2e"));
        }
        if self.amount_fen > MAX_AMOUNT_FEN {
            return Err(GenerateError::TooGreat("auction_yuan"));
        }
        let (quantity, amount) = (i128::from(self.quantity_tco2e), i128::from(self.amount_fen));
        if (quantity..=quantity * i128::from(MAX_PRICE_FEN)).contains(&amount) {
            return Ok(());
        }
        Err(GenerateError::Contradiction(vec![text!(
            "auction_yuan {} is not a possible amount for {quantity} t, because the price must \
             be between 0.01 and {} yuan per tonne",
            yuan(amount),
            yuan(MAX_PRICE_FEN.into()),
        )]))
    }
}
