//! The published figures of one instrument on one day, including auctions, and their file format.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use registry_core::random::Random;
use registry_tables::{Fault, Options, Row, Table};
use registry_wording::text;

use super::auction::AuctionFigures;
use super::cells::{SampleFileError, Values as _};
use super::figures::{DayFigures, WITH_AUCTIONS, WITH_INSTRUMENT, cells, read_new_row};
use super::generate::{DayOptions, GenerateError, at_times, generate_day, midnight_ms};
use super::money::yuan;
use super::population::Population;
use super::trade::{DayTrade, Method};

/// One day of one instrument, with its auctions.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct PublishedDay {
    /// The instrument code, such as `CEA-2020`.
    pub instrument: String,
    /// Prices, listed trades and block trades.
    pub figures: DayFigures,
    /// Totals of the auctions. Zero on a day without an auction.
    pub auctions: AuctionFigures,
}

impl PublishedDay {
    /// Creates a day without auctions.
    #[must_use]
    pub fn new(instrument: &str, figures: DayFigures) -> Self {
        Self { instrument: instrument.to_owned(), figures, auctions: AuctionFigures::default() }
    }

    /// Returns the same day with these auctions.
    #[must_use]
    pub fn with_auctions(self, auctions: AuctionFigures) -> Self {
        Self { auctions, ..self }
    }

    /// Generates the trades of [`generate_day`], merged chronologically with the trades of one
    /// auction in which a single firm sells. For `listed_trades`, see [`DayOptions`].
    ///
    /// # Errors
    /// Same as [`generate_day`]. Also fails if the auctions' amount divided by their quantity is
    /// not a valid price.
    pub fn generate(
        &self,
        population: &Population,
        seed: u64,
        listed_trades: Option<u64>,
    ) -> Result<Vec<DayTrade>, GenerateError> {
        let options = DayOptions { instrument: self.instrument.clone(), listed_trades };
        let mut trades = generate_day(&self.figures, population, seed, &options)?;
        // A separate random stream keeps the other trades the same with or without an auction.
        let random = &mut Random::new(seed, &format!("{}:auction", self.figures.date));
        let fills = self.auctions.fills(random)?;
        let firms = population.firms();
        let applicant = random.below(firms.len());
        for (time_of_day_ms, kind, fill) in at_times(Method::Auction, fills, random) {
            let bidder = (applicant + 1 + random.below(firms.len() - 1)) % firms.len();
            let (buyer, seller) = (&firms[bidder], &firms[applicant]);
            trades.push(DayTrade {
                trade_number: 0,
                kind,
                instrument: self.instrument.clone(),
                buyer_account: buyer.account_id,
                seller_account: seller.account_id,
                buyer_bank: buyer.bank_id,
                seller_bank: seller.bank_id,
                quantity_tco2e: fill.quantity_tco2e,
                price_fen: fill.price_fen,
                traded_at_ms: midnight_ms(self.figures.date) + time_of_day_ms,
            });
        }
        // The sort is stable, so the trade at the opening price remains the first listed trade.
        trades.sort_by_key(|trade| trade.traded_at_ms);
        for (trade, number) in trades.iter_mut().zip(1..) {
            trade.trade_number = number;
        }
        Ok(trades)
    }
}

/// Reads figures like [`super::read_instrument_figures`], together with each row's auctions. The
/// two auction columns may be empty or absent.
///
/// # Errors
/// Fails at the first bad row. The error gives the column, its value and how to correct it.
pub fn read_published_days<R: Read>(input: R) -> Result<Table<PublishedDay>, Fault> {
    read_published_days_with(input, Options::default()).map_err(Fault::into_first)
}

/// Reads a file like [`read_published_days`], but with the user's options.
///
/// # Errors
/// Returns all bad cells, or the doubts that the user has not confirmed.
pub fn read_published_days_with<R: Read>(
    input: R,
    options: Options,
) -> Result<Table<PublishedDay>, Fault> {
    let mut seen = BTreeSet::new();
    registry_tables::read_with(input, WITH_AUCTIONS, options, |row| {
        let (instrument, figures) = read_new_row(row, &mut seen)?;
        Ok(PublishedDay { instrument, figures, auctions: read_auctions(row)? })
    })
}

fn read_auctions(row: &Row<'_>) -> Result<AuctionFigures, Fault> {
    let quantity_tco2e = match row.text("auction_tco2e") {
        "" => 0,
        _ => row.quantity_tco2e("auction_tco2e")?,
    };
    let amount_fen = match row.text("auction_yuan") {
        "" => 0,
        _ => row.amount_fen("auction_yuan")?,
    };
    if (amount_fen == 0) != (quantity_tco2e == 0) {
        let remedy =
            text!("write the amount in yuan that matches the auction volume of {quantity_tco2e} t");
        return Err(row.refuse("auction_yuan", remedy));
    }
    Ok(AuctionFigures { quantity_tco2e, amount_fen })
}

/// Writes days in the form that [`read_published_days`] reads. The auction columns are written only
/// if some day has an auction.
///
/// # Errors
/// Fails only if writing to `output` fails.
pub fn write_published_days<W: Write>(
    output: W,
    days: &[PublishedDay],
) -> Result<(), SampleFileError> {
    let has_auctions = days.iter().any(|day| day.auctions != AuctionFigures::default());
    let columns = if has_auctions { WITH_AUCTIONS } else { WITH_INSTRUMENT };
    let mut writer = csv::Writer::from_writer(output);
    writer.write_record(columns.iter().map(|column| column.name))?;
    for PublishedDay { instrument, figures, auctions } in days {
        let (tonnes, amount) = (auctions.quantity_tco2e, auctions.amount_fen);
        let more = [instrument.clone(), tonnes.to_string(), yuan(amount.into())];
        writer.write_record(cells(figures).iter().chain(&more).take(columns.len()))?;
    }
    writer.flush().map_err(csv::Error::from)?;
    Ok(())
}
