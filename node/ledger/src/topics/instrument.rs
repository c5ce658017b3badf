//! Instruments and their issuance. Each vintage of allowances is a separate instrument.

use std::collections::BTreeMap;

use crate::base::calendar::{beijing_day_number, day_number};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, InstrumentCode, Price, Quantity};
use crate::base::validation::text;
use crate::claims::{ClaimCheck, Claimant};
use crate::journal::{GoodsControl, Position, Posting, Subject, topic_events};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::store::tables;
use crate::topics::holder::account::{overflow, positive_quantity};

/// One instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Instrument {
    /// Total quantity ever issued.
    pub(crate) issued: Quantity,
    /// Total quantity in all positions of all accounts.
    pub(crate) held: Quantity,
    /// The last closing price, from which the next day's price limits are computed.
    pub(crate) last_close: Price,
    /// The date of the last close. `None` while `last_close` is still the reference price from the
    /// registration.
    pub(crate) last_close_date: Option<Date>,
}

topic_events! {
    InstrumentEvent;

    /// An instrument was registered.
    InstrumentRegistered = 6 {
        instrument: InstrumentCode,
        /// The price from which the first day's price limits are computed.
        reference_price: Price,
    }
    /// Allowances were issued.
    Issued = 7 {
        /// Reference of the decision.
        document: String,
    }
    /// The last day on which an instrument can be used for compliance obligations was set.
    UsableUntilSet = 59 {
        instrument: InstrumentCode,
        /// The last usable day, or `None` for no limit.
        usable_until: Option<Date>,
    }
}

impl InstrumentEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::UsableUntilSet { instrument, .. }
            | Self::InstrumentRegistered { instrument, .. } => {
                vec![Subject::Instrument(instrument)]
            }
            Self::Issued { .. } => Vec::new(),
        }
    }
}

tables! {
    InstrumentTables in instrument;

    Instrument(instrument: InstrumentCode) in instruments: BTreeMap<InstrumentCode, Instrument>;
    /// The last day on which an instrument can be used for obligations. An instrument without a
    /// limit has no record.
    UsableUntil(instrument: InstrumentCode) in usable_until: BTreeMap<InstrumentCode, Date>;
}

impl Claimant for InstrumentTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

impl Ledger {
    /// Returns a registered instrument. Otherwise returns a rejection that reports `field` as the
    /// invalid field.
    pub(crate) fn known_instrument(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<&Instrument, Rejection> {
        self.instrument.instruments.get(&instrument).ok_or_else(|| {
            Rejection::new(Reason::WrongInstrument, field, messages::not_registered(instrument))
        })
    }

    pub(crate) fn register_instrument(
        &mut self,
        instrument: InstrumentCode,
        reference_price: Price,
    ) -> Result<Receipt, Rejection> {
        if reference_price.0 <= 0 {
            return Err(Rejection::new(
                Reason::NotPositive,
                "reference_price_yuan",
                messages::price_not_positive(reference_price),
            ));
        }
        if self.instrument.instruments.contains_key(&instrument) {
            return Err(Rejection::new(
                Reason::InstrumentExists,
                "instrument",
                messages::already_registered(instrument),
            ));
        }
        if instrument.vintage() == Some(2019) && !self.replays(OldRule::Vintage2019IsAllowed) {
            let message = messages::vintage_2019();
            return Err(Rejection::new(Reason::NotIssuedHere, "instrument", message));
        }

        let registered = Instrument {
            issued: Quantity(0),
            held: Quantity(0),
            last_close: reference_price,
            last_close_date: None,
        };
        self.put(record::Instrument(instrument), registered);
        self.admit_to_open_day(instrument, reference_price);
        self.record(
            InstrumentEvent::InstrumentRegistered { instrument, reference_price },
            Vec::new(),
        );
        Ok(Receipt::Done)
    }

    /// Sets or clears the last day on which an instrument can be used for compliance obligations.
    pub(crate) fn set_usable_until(
        &mut self,
        instrument: InstrumentCode,
        usable_until: Option<Date>,
    ) -> Result<Receipt, Rejection> {
        self.known_instrument(instrument, "instrument")?;

        match usable_until {
            Some(date) => self.put(record::UsableUntil(instrument), date),
            None => self.remove(record::UsableUntil(instrument)),
        }
        self.record(InstrumentEvent::UsableUntilSet { instrument, usable_until }, Vec::new());
        Ok(Receipt::Done)
    }

    pub(crate) fn issue(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "quantity_tco2e";
        let mut holding = self.known_balances(account, "account_id")?.holding(instrument);
        let mut known = *self.known_instrument(instrument, "instrument")?;
        self.require_issued_here(instrument, "instrument")?;
        positive_quantity(quantity, FIELD)?;
        text::check_line(document, "document")?;
        self.check_new_issuance(account, instrument, document)?;
        known.issued = known.issued.checked_add(quantity).ok_or_else(|| overflow(FIELD))?;
        known.held = known.held.checked_add(quantity).ok_or_else(|| overflow(FIELD))?;
        holding.registered =
            holding.registered.checked_add(quantity).ok_or_else(|| overflow(FIELD))?;

        self.put(record::Instrument(instrument), known);
        self.set_holding(account, instrument, holding);
        self.note_issuance(account, instrument, document);
        let position = Position::Registered;
        self.record(
            InstrumentEvent::Issued { document: document.to_owned() },
            vec![
                Posting::Goods { account, instrument, position, quantity },
                from_issuance(instrument, quantity),
            ],
        );
        Ok(Receipt::Holding(instrument, holding))
    }

    pub(crate) fn all_instruments(&self) -> &BTreeMap<InstrumentCode, Instrument> {
        &self.instrument.instruments
    }

    /// Returns the last day on which an instrument can be used for obligations, if it has one.
    pub(crate) fn usable_until(&self, instrument: InstrumentCode) -> Option<Date> {
        self.instrument.usable_until.get(&instrument).copied()
    }

    /// Rejects an instrument whose last usable day has ended in Beijing.
    pub(crate) fn check_still_usable(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<(), Rejection> {
        if self.replays(OldRule::UseAfterLastDay) {
            return Ok(());
        }
        let today = beijing_day_number(self.now());
        match self.usable_until(instrument).filter(|until| day_number(*until) < today) {
            None => Ok(()),
            Some(until) => {
                let message = crate::rules::messages::vintage_expired(instrument, until);
                Err(Rejection::new(Reason::VintageExpiring, field, message))
            }
        }
    }

    /// Changes the totals or the last close of a registered instrument.
    pub(crate) fn change_instrument(
        &mut self,
        instrument: InstrumentCode,
        change: impl FnOnce(&mut Instrument),
    ) {
        self.change(record::Instrument(instrument), change);
    }
}

/// Returns the posting that balances an issuance: it debits `quantity` from the instrument's
/// `Issued` control account.
pub(crate) fn from_issuance(instrument: InstrumentCode, quantity: Quantity) -> Posting {
    let quantity = Quantity(quantity.0.saturating_neg());
    Posting::GoodsControl { instrument, control: GoodsControl::Issued, quantity }
}

impl Stored for Instrument {
    fn write(&self, writer: &mut Writer) {
        writer.i64(self.issued.0);
        writer.i64(self.held.0);
        writer.i64(self.last_close.0);
        writer.option(self.last_close_date, Writer::date);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(Self {
            issued: Quantity(reader.i64()?),
            held: Quantity(reader.i64()?),
            last_close: Price(reader.i64()?),
            last_close_date: reader.option(Reader::date)?,
        })
    }
}

pub(crate) mod messages {
    crate::messages! {
        "instrument";
        not_registered(instrument: Instrument) = "{instrument} is not registered";
        price_not_positive(reference_price: Yuan) =
            "reference_price_yuan is {reference_price}, it must be at least 0.01";
        already_registered(instrument: Instrument) = "{instrument} is already registered";
        vintage_2019() = "allowances of 2019 and 2020 are one instrument; use CEA-2020";
    }
}
