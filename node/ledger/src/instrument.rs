//! Instruments and their issuance. Each vintage of allowances is a separate instrument.

use crate::amount::format_price;
use crate::holder::account::{overflow, positive_quantity};
use crate::journal::{EventKind, GoodsControl, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::records::record;
use crate::rejection::{Reason, Rejection};
use crate::rules::RULES_V9;
use crate::types::{AccountId, Date, DayState, InstrumentCode, Price, Quantity};
use crate::validation::text;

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

impl Ledger {
    /// Returns a registered instrument. Otherwise returns a rejection that reports `field` as the
    /// invalid field.
    pub(crate) fn known_instrument(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<&Instrument, Rejection> {
        self.instruments.get(&instrument).ok_or_else(|| {
            Rejection::new(
                Reason::WrongInstrument,
                field,
                format!("{instrument} is not registered"),
            )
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
                format!(
                    "reference_price_yuan is {}, it must be at least 0.01",
                    format_price(reference_price)
                ),
            ));
        }
        if self.instruments.contains_key(&instrument) {
            return Err(Rejection::new(
                Reason::InstrumentExists,
                "instrument",
                format!("{instrument} is registered already"),
            ));
        }
        if instrument.vintage() == Some(2019) && self.rules_version() >= RULES_V9 {
            let message = "allowances of 2019 and 2020 are one instrument; take CEA-2020";
            return Err(Rejection::new(Reason::NotIssuedHere, "instrument", message));
        }

        let registered = Instrument {
            issued: Quantity(0),
            held: Quantity(0),
            last_close: reference_price,
            last_close_date: None,
        };
        self.put(record::Instrument(instrument), registered);
        // A day that is already open also accepts trades of the new instrument.
        let open = self.days.last_key_value().filter(|(_, day)| {
            day.state == DayState::Open || day.suspended_from == Some(DayState::Open)
        });
        if let Some((&date, _)) = open {
            self.put(record::Price(date, instrument), self.new_price_line(reference_price));
        }
        self.record(EventKind::InstrumentRegistered { instrument, reference_price }, Vec::new());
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
        self.record(EventKind::UsableUntilSet { instrument, usable_until }, Vec::new());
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
            EventKind::Issued { document: document.to_owned() },
            vec![
                Posting::Goods { account, instrument, position, quantity },
                from_issuance(instrument, quantity),
            ],
        );
        Ok(Receipt::Holding(instrument, holding))
    }
}

/// Returns the posting that balances an issuance: it debits `quantity` from the instrument's
/// `Issued` control account.
pub(crate) fn from_issuance(instrument: InstrumentCode, quantity: Quantity) -> Posting {
    let quantity = Quantity(quantity.0.saturating_neg());
    Posting::GoodsControl { instrument, control: GoodsControl::Issued, quantity }
}
