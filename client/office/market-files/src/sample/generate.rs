//! Generates a day's trades from its published figures.

use registry_client::BEIJING;
use registry_wording::error_texts;
use time::{Date, OffsetDateTime, Time};

use super::block::block_fills;
use super::figures::DayFigures;
use super::fill::Fill;
use super::listed::listed_fills;
use super::money::{MAX_AMOUNT_FEN, MAX_PRICE_FEN, MAX_QUANTITY_TCO2E};
use super::population::Population;
use super::rules::contradictions;
use super::trade::{DayTrade, Method, is_instrument};
use registry_core::random::Random;

/// The instrument of the first compliance cycle (2019-2020), named after its last year. It is the
/// instrument that was traded in 2021.
pub const DEFAULT_INSTRUMENT: &str = "CEA-2020";

/// Maximum number of listed trades in a generated day.
pub const MAX_LISTED_TRADES: u64 = 10_000_000;

/// Trading hours: 9:30-11:30 and 13:00-15:00 Beijing time.
const MORNING_START_MS: i64 = (9 * 60 + 30) * 60_000;
const AFTERNOON_START_MS: i64 = 13 * 3_600_000;
const SESSION_MS: i64 = 2 * 3_600_000;

/// Options for the details that the published figures do not determine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DayOptions {
    /// The traded instrument: `CEA-` followed by the vintage, or `CCER`.
    pub instrument: String,
    /// Number of listed trades, at most the listed quantity in tonnes. With `None`, trades average
    /// about 500 t.
    pub listed_trades: Option<u64>,
}

impl Default for DayOptions {
    fn default() -> Self {
        Self { instrument: DEFAULT_INSTRUMENT.to_owned(), listed_trades: None }
    }
}

/// Why trades cannot be generated.
#[error_texts]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GenerateError {
    /// The published figures break rules of the market.
    #[error("the figures contradict the market's rules: {}", .0.join("; "))]
    Contradiction(Vec<String>),
    /// The quantity is too small for one trade at each of open, high and low.
    #[error(
        "listed_tco2e {listed_tco2e} is too small for the open, high and low prices: at least \
         one tonne must trade at each of these {prices} different prices"
    )]
    TooFewTonnes {
        /// Published listed quantity.
        listed_tco2e: i64,
        /// Number of distinct prices among open, high and low.
        prices: usize,
    },
    /// The published amount is impossible, given that all trades lie between the low and the high,
    /// and that the open, the high and the low were each traded.
    #[error(
        "listed_yuan {listed_yuan} contradicts the open, high and low prices: with at least one \
         tonne traded at each of these prices, the amount must be between {least_yuan} and \
         {most_yuan}"
    )]
    ListedAmount {
        /// Published listed amount.
        listed_yuan: String,
        /// Smallest possible amount.
        least_yuan: String,
        /// Largest possible amount.
        most_yuan: String,
    },
    /// No combination of block trades matches both the published quantity and the published amount.
    #[error(
        "block_yuan {block_yuan} contradicts block_tco2e {block_tco2e}: no combination of block \
         trades was found that matches both totals; each trade must be at least 100000 t, at a \
         price from {low_yuan} to {high_yuan}"
    )]
    BlockAmount {
        /// Published block quantity.
        block_tco2e: i64,
        /// Published block amount.
        block_yuan: String,
        /// Lower price limit.
        low_yuan: String,
        /// Upper price limit.
        high_yuan: String,
    },
    /// Fewer listed trades were requested than the figures need.
    #[error(
        "{requested} listed trades are too few: these figures need at least {at_least}, because \
         each listed trade must be under 100000 t"
    )]
    TooFewTrades {
        /// The requested number of trades.
        requested: u64,
        /// The minimum number of trades.
        at_least: u64,
    },
    /// More listed trades were requested, or are needed, than can be generated.
    #[error(
        "{requested} listed trades are too many: at most {at_most} can be generated, and each \
         must be at least one tonne"
    )]
    TooManyTrades {
        /// The requested or needed number of trades.
        requested: u64,
        /// The maximum number of listed trades. It is one per tonne of the listed quantity, and at
        /// most `MAX_LISTED_TRADES`.
        at_most: u64,
    },
    /// A trade needs two firms.
    #[error("trading needs at least two firms, but the number of firms is {0}")]
    TooFewFirms(usize),
    /// The named figure exceeds the maximum that a figures file allows.
    #[error("{0} exceeds the allowed maximum")]
    TooGreat(&'static str),
    /// The text is not a valid instrument code.
    #[error("{0:?} is not an instrument (CEA-YYYY or CCER)")]
    Instrument(String),
}

/// Generates a day's trades, in chronological order, whose totals, open, high, low and close equal
/// the published figures exactly.
///
/// Individual trades are not published, so sizes, prices between low and high, times and parties
/// are derived from the seed. The same inputs always give the same trades.
///
/// # Errors
/// Fails if the figures contradict each other or a market rule, or if the options cannot be
/// satisfied with these figures.
pub fn generate_day(
    figures: &DayFigures,
    population: &Population,
    seed: u64,
    options: &DayOptions,
) -> Result<Vec<DayTrade>, GenerateError> {
    if !is_instrument(&options.instrument) {
        return Err(GenerateError::Instrument(options.instrument.clone()));
    }
    if population.firms().len() < 2 {
        return Err(GenerateError::TooFewFirms(population.firms().len()));
    }
    check_magnitudes(figures)?;
    let found = contradictions(figures);
    if !found.is_empty() {
        return Err(GenerateError::Contradiction(found));
    }
    // Mix in the date, so that one seed does not give several days the same pattern.
    let random = |purpose: &str| Random::new(seed, &format!("{} {purpose}", figures.date));
    let listed = listed_fills(figures, options.listed_trades, &mut random("listed"))?;
    let block = block_fills(figures, &mut random("block"))?;

    let mut timed = at_times(Method::Listed, listed, &mut random("listed times"));
    timed.extend(at_times(Method::Block, block, &mut random("block times")));
    // The sort is stable, so listed trades in the same millisecond keep their order.
    timed.sort_by_key(|(time_of_day_ms, _, _)| *time_of_day_ms);

    let midnight_ms = midnight_ms(figures.date);
    let mut parties = Parties::new(population, random("parties"));
    let trades = timed.into_iter().zip(1..).map(|((time_of_day_ms, kind, fill), trade_number)| {
        let (buyer, seller) = parties.pair();
        let (buyer, seller) = (&population.firms()[buyer], &population.firms()[seller]);
        DayTrade {
            trade_number,
            kind,
            instrument: options.instrument.clone(),
            buyer_account: buyer.account_id,
            seller_account: seller.account_id,
            buyer_bank: buyer.bank_id,
            seller_bank: seller.bank_id,
            quantity_tco2e: fill.quantity_tco2e,
            price_fen: fill.price_fen,
            traded_at_ms: midnight_ms + time_of_day_ms,
        }
    });
    Ok(trades.collect())
}

/// Returns the start of a day in Beijing time, in Unix milliseconds.
pub(super) fn midnight_ms(date: Date) -> i64 {
    OffsetDateTime::new_in_offset(date, Time::MIDNIGHT, BEIJING).unix_timestamp() * 1_000
}

/// Refuses figures that could overflow the arithmetic below. Figures that do not come from a file
/// have not been checked yet.
fn check_magnitudes(figures: &DayFigures) -> Result<(), GenerateError> {
    let high_fen = figures.session.map_or(0, |session| session.high_fen);
    let magnitudes = [
        ("previous_close_yuan", figures.previous_close_fen, MAX_PRICE_FEN),
        ("high_yuan", high_fen, MAX_PRICE_FEN),
        ("listed_tco2e", figures.listed_quantity_tco2e, MAX_QUANTITY_TCO2E),
        ("listed_yuan", figures.listed_amount_fen, MAX_AMOUNT_FEN),
        ("block_tco2e", figures.block_quantity_tco2e, MAX_QUANTITY_TCO2E),
        ("block_yuan", figures.block_amount_fen, MAX_AMOUNT_FEN),
    ];
    match magnitudes.into_iter().find(|(_, value, most)| value > most) {
        Some((column, _, _)) => Err(GenerateError::TooGreat(column)),
        None => Ok(()),
    }
}

/// Assigns ascending random times within trading hours to the fills.
pub(super) fn at_times<Kind: Copy>(
    kind: Kind,
    fills: Vec<Fill>,
    random: &mut Random,
) -> Vec<(i64, Kind, Fill)> {
    let mut times: Vec<i64> = fills
        .iter()
        .map(|_| match random.between(0, 2 * SESSION_MS - 1) {
            morning if morning < SESSION_MS => MORNING_START_MS + morning,
            afternoon => AFTERNOON_START_MS + afternoon - SESSION_MS,
        })
        .collect();
    times.sort_unstable();
    times.into_iter().zip(fills).map(|(time, fill)| (time, kind, fill)).collect()
}

/// Picks the buyer and the seller of each trade. A few firms trade often, and most trade rarely. A
/// quarter of the picks come from the largest corporate group.
struct Parties {
    by_activity: Vec<usize>,
    greatest_group: Vec<usize>,
    random: Random,
}

impl Parties {
    fn new(population: &Population, mut random: Random) -> Self {
        let mut by_activity: Vec<usize> = (0..population.firms().len()).collect();
        random.shuffle(&mut by_activity);
        Self { by_activity, greatest_group: population.greatest_group(), random }
    }

    /// Returns the indexes of a buyer and of a different firm as seller.
    fn pair(&mut self) -> (usize, usize) {
        let buyer = self.one();
        let seller = self.one();
        if buyer == seller {
            (buyer, (seller + 1) % self.by_activity.len())
        } else {
            (buyer, seller)
        }
    }

    fn one(&mut self) -> usize {
        if !self.greatest_group.is_empty() && self.random.below(4) == 0 {
            return self.greatest_group[self.random.below(self.greatest_group.len())];
        }
        let count = self.by_activity.len();
        // The firms are ranked by activity. Taking the smaller of two random ranks favours the most
        // active firms, without using floating point.
        let rank = self.random.below(count).min(self.random.below(count));
        self.by_activity[rank]
    }
}
