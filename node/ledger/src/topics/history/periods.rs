//! Every account's balances and status events at the end of a period of settlement days.
//!
//! A node saves these balances, so that a query about the past undoes the changes of one period at
//! most. They are sums of the journal's postings and of the trades, and are not part of the state.

use std::collections::BTreeMap;

use super::days::Days;
use super::legs::legs;
use super::status_events::changes_status;
use super::{AccountBalances, Source, read_evicted};
use crate::base::collections::digest::{Digest, hash_of};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity, Trade};
use crate::journal::{CashPosition, Event, Position, Posting, Subject};
use crate::topics::settlement::day_store::{DayVersion, EvictedDay};

/// The balances of all accounts immediately before a settlement day opens.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeriodBalances {
    figures: BTreeMap<(AccountId, Part), i64>,
    status_events: BTreeMap<AccountId, Vec<u64>>,
}

/// One account at the end of a period.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SavedAccount {
    pub balances: AccountBalances,
    /// The numbers of all events so far that changed the account's name, province, sectors,
    /// entitlement or returned excess.
    pub status_events: Vec<u64>,
}

/// Distinguishes the digests of periods from those of an earlier encoding of their accounts.
const ENCODING: &[u8] = b"period-2";

/// One figure of an account's balances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Goods(InstrumentCode, Position),
    Cash(BankId, CashPosition),
}

/// Identifies the history up to the opening of a settlement day. The digest is the hash of the
/// event that opened the day, which differs in any other history.
///
/// # Errors
/// Fails if the history cannot be read.
pub fn period_version<S: Source>(source: &S, next_day: Date) -> Result<DayVersion, S::Error> {
    let opening = Days::new(source, &[next_day]).opening(Some(0))?;
    let hashed = [ENCODING, &source.event(opening)?.to_bytes()].concat();
    Ok(DayVersion { date: next_day, digest: Digest(hash_of(&hashed)) })
}

impl PeriodBalances {
    /// Advances the balances from the opening of the day `from` to the opening of the day `to`. With
    /// `None`, they advance from the beginning of the journal.
    ///
    /// # Errors
    /// Fails if the history cannot be read.
    pub fn advance<S: Source>(
        &mut self,
        source: &S,
        from: Option<Date>,
        to: Date,
    ) -> Result<(), S::Error> {
        let dates: Vec<Date> = source.ledger(|ledger| {
            let days = ledger.all_days().range(..=to).map(|(date, _)| *date);
            days.filter(|date| Some(*date) >= from).collect()
        });
        let days = Days::new(source, &dates);
        let mut at = from.map(|_| 0);
        while let Some(next) = days.next(at) {
            self.release_purchases();
            for number in days.opening(at)?.max(1)..days.opening(Some(next))? {
                self.add_event(&source.event(number)?);
            }
            if let Some(date) = days.date(at) {
                self.add_trades(source, date)?;
            }
            at = Some(next);
        }
        Ok(())
    }

    fn add_event(&mut self, event: &Event) {
        event.postings.iter().for_each(|posting| self.add(posting));
        if changes_status(event) {
            for subject in event.subjects() {
                if let Subject::Account(account) = subject {
                    self.status_events.entry(account).or_default().push(event.ordinal);
                }
            }
        }
    }

    fn add_trades<S: Source>(&mut self, source: &S, date: Date) -> Result<(), S::Error> {
        let mut add = |trade: &Trade| {
            let both = [trade.seller, trade.buyer].into_iter().flat_map(|it| legs(trade, it));
            both.for_each(|posting| self.add(&posting));
        };
        match read_evicted(source, date, EvictedDay::read_uncached)? {
            Some(day) => day.settled_trades().for_each(add),
            None => source.ledger(|ledger| {
                let Some(day) = ledger.all_days().get(&date).map(|day| day.whole()) else { return };
                let settled = day.trades.slots.iter().filter(|slot| slot.status.is_settled());
                settled.for_each(|slot| add(&slot.trade));
            }),
        }
        Ok(())
    }

    /// Makes all pending allowances tradable, as the opening of a day does.
    fn release_purchases(&mut self) {
        let is_pending = |key: &(AccountId, Part), _: &mut i64| {
            matches!(key.1, Part::Goods(_, Position::PendingIn))
        };
        for ((account, part), tonnes) in self.figures.extract_if(.., is_pending).collect::<Vec<_>>()
        {
            if let Part::Goods(instrument, _) = part {
                self.add_to(account, Part::Goods(instrument, Position::Trading), tonnes);
            }
        }
    }

    fn add(&mut self, posting: &Posting) {
        match *posting {
            Posting::Goods { account, instrument, position, quantity } => {
                self.add_to(account, Part::Goods(instrument, position), quantity.0);
            }
            Posting::Cash { account, bank, position, amount } => {
                self.add_to(account, Part::Cash(bank, position), amount.0);
            }
            Posting::GoodsControl { .. } | Posting::CashControl { .. } => {}
        }
    }

    /// A day's trades are added after all its events, so a sum may overflow in between. It wraps,
    /// and is correct at the day's end.
    fn add_to(&mut self, account: AccountId, part: Part, amount: i64) {
        let sum = self.figures.entry((account, part)).or_default();
        *sum = sum.wrapping_add(amount);
    }

    /// Iterates over the accounts that have a balance or a status event, in order, each with its
    /// encoding.
    pub fn encoded(&self) -> impl Iterator<Item = (AccountId, Vec<u8>)> {
        let mut parts = self.figures.iter().filter(|(_, sum)| **sum != 0).peekable();
        let mut statuses = self.status_events.iter().peekable();
        std::iter::from_fn(move || {
            let next = [parts.peek().map(|((of, _), _)| *of), statuses.peek().map(|(of, _)| **of)];
            let account = next.into_iter().flatten().min()?;
            let mut writer = Writer::new();
            let status = statuses.next_if(|(of, _)| **of == account);
            (account, status.map(|(_, events)| events.clone()).unwrap_or_default())
                .write(&mut writer);
            while let Some((&(_, part), &sum)) = parts.next_if(|((of, _), _)| *of == account) {
                let posting = match part {
                    Part::Goods(instrument, position) => {
                        Posting::Goods { account, instrument, position, quantity: Quantity(sum) }
                    }
                    Part::Cash(bank, position) => {
                        Posting::Cash { account, bank, position, amount: Fen(sum) }
                    }
                };
                posting.write(&mut writer);
            }
            Some((account, writer.finish()))
        })
    }

    /// Adds one account from [`Self::encoded`].
    ///
    /// # Errors
    /// Fails if the bytes do not decode.
    pub fn add_encoded(&mut self, bytes: &[u8]) -> Result<(), Problem> {
        let (account, status_events, postings) = decode(bytes)?;
        postings.iter().for_each(|posting| self.add(posting));
        if !status_events.is_empty() {
            self.status_events.insert(account, status_events);
        }
        Ok(())
    }
}

fn decode(bytes: &[u8]) -> Result<(AccountId, Vec<u64>, Vec<Posting>), Problem> {
    let (mut reader, mut postings) = (Reader::new(bytes), Vec::new());
    let (account, status_events) = Stored::read(&mut reader)?;
    while !reader.is_empty() {
        postings.push(Posting::read(&mut reader)?);
    }
    Ok((account, status_events, postings))
}

impl SavedAccount {
    /// Decodes one account from [`PeriodBalances::encoded`]. No bytes mean an empty account.
    ///
    /// # Errors
    /// Fails if the bytes do not decode.
    pub fn decode(bytes: &[u8]) -> Result<Self, Problem> {
        if bytes.is_empty() {
            return Ok(Self::default());
        }
        let (_, status_events, postings) = decode(bytes)?;
        let mut balances = AccountBalances::default();
        for posting in postings {
            balances.add(&posting).map_err(|overflow| overflow.to_string())?;
        }
        Ok(Self { balances, status_events })
    }
}
