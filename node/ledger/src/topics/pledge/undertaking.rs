//! Undertakings to pledge a part of a future allocation.
//!
//! An undertaking secures nothing. After its vintage is allocated, the next `ExpireDue` command turns
//! it into an ordinary offer, which must pass every check of an offer.

use super::{
    CURE_PERIOD_LIMIT_MS, OFFER_LIFE_LIMIT_MS, PledgeCommand, PledgeEvent, PledgeOffer,
    PledgeTerms, messages, record,
};
use crate::base::calendar::{DAY_MS, beijing_midnight};
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, BankId, Date, Fen, FreePosition, InstrumentCode, LedgerTime, PledgeId, Price,
    Quantity,
};
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::holder::account::positive_quantity;
use crate::topics::holder::institution;

/// Maximum number of one firm's open undertakings.
pub const UNDERTAKINGS_LIMIT: usize = 16;
/// After an allocation, a rejected offer is tried once a day, this many times in all. A new vintage
/// often has no closing price at first.
const ATTEMPTS: u32 = 30;
/// Maximum number of offers that one log entry tries.
const ATTEMPTS_PER_ENTRY: usize = 100;

/// The terms of the pledge that a firm undertakes to offer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndertakingTerms {
    pub bank: BankId,
    pub instrument: InstrumentCode,
    pub quantity: Quantity,
    pub contract: String,
    pub principal: Fen,
    /// The maximum secured amount.
    pub ceiling: Fen,
    pub maturity: Date,
    pub loan_to_value_bp: u32,
    /// The warning price, in basis points of the offer's reference price.
    pub warning_bp: u32,
    /// The disposal price, in basis points of the offer's reference price.
    pub disposal_bp: u32,
    pub cure_period_ms: i64,
}

/// An open undertaking.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Undertaking {
    terms: UndertakingTerms,
    /// The time of the next attempt to make the offer, and how many attempts remain. While the
    /// undertaking waits for an allocation, this is the start of its maturity date and 0.
    due: (u64, u32),
    /// The number of the firm's latest allocation of the vintage before the undertaking. It is 0 if
    /// there was no such allocation, or if the undertaking precedes version 16 of the rules.
    earlier_allocation: u64,
}

stored_struct!(UndertakingTerms:
    bank, instrument, quantity, contract, principal, ceiling, maturity, loan_to_value_bp, warning_bp,
    disposal_bp, cure_period_ms);

/// An `earlier_allocation` of 0 is not written, so the records of version 15 keep their bytes.
impl Stored for Undertaking {
    fn write(&self, writer: &mut Writer) {
        self.terms.write(writer);
        self.due.write(writer);
        if self.earlier_allocation > 0 {
            self.earlier_allocation.write(writer);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let (terms, due) = Stored::read(reader)?;
        let written = (!reader.is_empty()).then(|| u64::read(reader)).transpose()?;
        if written == Some(0) {
            return Err("names allocation 0".to_owned());
        }
        let earlier_allocation = written.unwrap_or_default();
        Ok(Self { terms, due, earlier_allocation })
    }
}

impl UndertakingTerms {
    /// Returns the time at which the undertaking ends, which is the start of the maturity date.
    fn end(&self) -> u64 {
        beijing_midnight(self.maturity).0.cast_unsigned()
    }

    fn check(&self, today: Date) -> Result<(), Rejection> {
        positive_quantity(self.quantity, "quantity_tco2e")?;
        text::check_line(&self.contract, "contract")?;
        let is_share = |bp: u32, most: u32| (1..=most).contains(&bp);
        let conditions = [
            (self.instrument.vintage().is_some(), "instrument", messages::undertaking_instrument()),
            (self.principal.0 > 0, "principal_yuan", messages::undertaking_principal()),
            (self.ceiling >= self.principal, "max_secured_yuan", messages::undertaking_ceiling()),
            (self.maturity > today, "maturity_date", messages::undertaking_maturity()),
            (
                is_share(self.loan_to_value_bp, 10_000),
                "loan_to_value_bp",
                messages::undertaking_share(),
            ),
            (is_share(self.warning_bp, 10_000), "warning_bp", messages::undertaking_share()),
            (
                is_share(self.disposal_bp, self.warning_bp),
                "disposal_bp",
                messages::undertaking_prices(),
            ),
            (
                (DAY_MS..=CURE_PERIOD_LIMIT_MS).contains(&self.cure_period_ms),
                "cure_period_ms",
                messages::undertaking_cure_period(),
            ),
        ];
        match conditions.into_iter().find(|(holds, ..)| !holds) {
            None => Ok(()),
            Some((_, field, rule)) => Err(Rejection::new(Reason::OutOfRange, field, rule)),
        }
    }
}

impl Ledger {
    /// Iterates over the open undertakings of the accounts from `first` on, in order of account and
    /// id.
    pub fn undertakings_from(
        &self,
        first: AccountId,
    ) -> impl Iterator<Item = (AccountId, u64, &UndertakingTerms)> {
        self.pledge
            .undertakings
            .range((first, 0)..)
            .map(|((account, id), it)| (*account, *id, &it.terms))
    }

    pub(crate) fn undertakings_of(
        &self,
        account: AccountId,
    ) -> impl Iterator<Item = (u64, &UndertakingTerms)> {
        self.undertakings_from(account)
            .take_while(move |it| it.0 == account)
            .map(|(_, id, terms)| (id, terms))
    }

    pub(super) fn make_undertaking(
        &mut self,
        actor: &str,
        account: AccountId,
        terms: &UndertakingTerms,
    ) -> Result<Receipt, Rejection> {
        self.require_firm(actor, account)?;
        self.province_of_firm(account, "account_id")?;
        self.known_bank(terms.bank, "terms.bank_id")?;
        terms.check(self.today()).map_err(|refused| refused.inside("terms"))?;
        if self.has_final_allocation(account, terms.instrument) {
            let message = messages::already_allocated(account.0, terms.instrument);
            return Err(Rejection::new(Reason::AlreadyAllocated, "terms.instrument", message));
        }
        if self.undertakings_of(account).count() >= UNDERTAKINGS_LIMIT {
            let message = messages::too_many_undertakings(UNDERTAKINGS_LIMIT);
            return Err(Rejection::new(Reason::TooLong, "account_id", message));
        }

        let (id, due) = (self.next_id(), (terms.end(), 0));
        let earlier_allocation = if self.replays(OldRule::IncompleteReversals) {
            0
        } else {
            self.latest_allocation(account, terms.instrument)
        };
        let undertaking = Undertaking { terms: terms.clone(), due, earlier_allocation };
        self.put(record::Undertaking(account, id), undertaking);
        self.schedule_undertaking(account, id, Some(due));
        let terms = Box::new(terms.clone());
        Ok(self.record_creation(PledgeEvent::UndertakingMade { account, terms }))
    }

    /// Either party may end an undertaking, just as either may decline the offer that it becomes.
    pub(super) fn end_undertaking(
        &mut self,
        actor: &str,
        account: AccountId,
        id: u64,
    ) -> Result<Receipt, Rejection> {
        let is_party = |bank: &BankId| {
            self.require_firm(actor, account).is_ok()
                || institution(actor) == format!("bank/{}", bank.0)
        };
        let Some(bank) =
            self.pledge.undertakings.get(&(account, id)).map(|it| it.terms.bank).filter(is_party)
        else {
            let message = messages::unknown_undertaking(actor, id, account.0);
            return Err(Rejection::new(Reason::UnknownUndertaking, "undertaking_id", message));
        };

        self.remove_undertaking(account, id);
        Ok(self.record_decision(
            EventKind::Pledge(PledgeEvent::UndertakingEnded { undertaking: id, account, bank }),
            Vec::new(),
        ))
    }

    /// Makes a firm's undertakings for a vintage due, because it has just been allocated that vintage.
    pub(crate) fn wake_undertakings(&mut self, account: AccountId, instrument: InstrumentCode) {
        let own = self.undertakings_of(account).filter(|(_, terms)| terms.instrument == instrument);
        for id in own.map(|(id, _)| id).collect::<Vec<_>>() {
            self.schedule_undertaking(account, id, Some((self.now().0.cast_unsigned(), ATTEMPTS)));
        }
    }

    /// Makes an undertaking wait again if every allocation that followed it has been reversed.
    /// Otherwise, its offer would take allowances that the firm never undertook to pledge.
    pub(crate) fn suspend_undertakings(&mut self, account: AccountId, instrument: InstrumentCode) {
        let latest = self.latest_allocation(account, instrument);
        let own = self.pledge.undertakings.range((account, 0)..=(account, u64::MAX));
        let waiting = own
            .filter(|(_, it)| it.terms.instrument == instrument && it.earlier_allocation >= latest);
        for (id, end) in waiting.map(|(key, it)| (key.1, it.terms.end())).collect::<Vec<_>>() {
            self.schedule_undertaking(account, id, Some((end, 0)));
        }
    }

    /// Limits the wait for each pending attempt to one day, after ledger time was set back.
    pub(crate) fn redate_undertakings(&mut self) {
        let tomorrow = self.now().0.saturating_add(DAY_MS).cast_unsigned();
        let late =
            self.pledge.undertakings.iter().filter(|(_, it)| it.due.1 > 0 && it.due.0 > tomorrow);
        for ((account, id), left) in late.map(|(key, it)| (*key, it.due.1)).collect::<Vec<_>>() {
            self.schedule_undertaking(account, id, Some((tomorrow, left)));
        }
    }

    pub(crate) fn next_undertaking_due(&self) -> Option<LedgerTime> {
        self.pledge.due_undertakings.keys().next().map(|(at, _)| LedgerTime(at.cast_signed()))
    }

    pub(crate) fn process_due_undertakings(&mut self) {
        let due = self.pledge.due_undertakings.range(..=(self.now().0.cast_unsigned(), u64::MAX));
        let due: Vec<_> =
            due.take(ATTEMPTS_PER_ENTRY).map(|((_, id), account)| (*account, *id)).collect();
        for (account, id) in due {
            let Some(Undertaking { terms, due, .. }) =
                self.pledge.undertakings.get(&(account, id)).cloned()
            else {
                return self.report_missing(record::Undertaking(account, id));
            };
            if terms.maturity <= self.today() {
                self.remove_undertaking(account, id);
                self.record(
                    PledgeEvent::UndertakingEnded { undertaking: id, account, bank: terms.bank },
                    Vec::new(),
                );
            } else if let Err(refused) = self.fulfil_undertaking(account, id, &terms) {
                let left = due.1.saturating_sub(1);
                let tomorrow = self.now().0.saturating_add(DAY_MS).cast_unsigned();
                let next = if left > 0 { tomorrow.min(terms.end()) } else { terms.end() };
                self.schedule_undertaking(account, id, Some((next, left)));
                let reason = refused.reason.code().to_owned();
                self.record(
                    PledgeEvent::UndertakingPostponed { undertaking: id, account, reason },
                    Vec::new(),
                );
            }
        }
    }

    fn fulfil_undertaking(
        &mut self,
        account: AccountId,
        id: u64,
        terms: &UndertakingTerms,
    ) -> Result<(), Rejection> {
        let (firm, offer) = (format!("firm/{}", account.0), self.offer_of(account, terms)?);
        let command = PledgeCommand::Propose(Box::new(offer.clone()));
        self.check_requested_outflows(&command.facts(self, &firm))?;
        let pledge = PledgeId(self.next_number(Series::Pledge));
        self.record(
            PledgeEvent::UndertakingFulfilled {
                undertaking: id,
                account,
                bank: terms.bank,
                pledge,
            },
            Vec::new(),
        );
        // A rejected offer records nothing, so the last event is still the one above.
        self.propose_pledge(&firm, &offer).inspect_err(|_| self.unrecord())?;
        // The firm has not seen this offer, so it has not agreed to show its risks.
        self.change(record::Pledge(pledge), |it| it.loan.is_monitored = false);
        self.remove_undertaking(account, id);
        Ok(())
    }

    /// Builds the offer at the vintage's last close. The two prices are rounded down to a fen.
    fn offer_of(
        &self,
        pledgor: AccountId,
        terms: &UndertakingTerms,
    ) -> Result<PledgeOffer, Rejection> {
        let instrument = self.known_instrument(terms.instrument, "instrument")?;
        let share = |bp: u32| Price(instrument.last_close.0.saturating_mul(bp.into()) / 10_000);
        Ok(PledgeOffer {
            pledgor,
            pledgee: terms.bank,
            instrument: terms.instrument,
            quantity: terms.quantity,
            from: FreePosition::Registered,
            terms: PledgeTerms {
                contract: terms.contract.clone(),
                principal: terms.principal,
                maturity: terms.maturity,
                reference_price: instrument.last_close,
                // Without a close, the offer is rejected with `PRICE_STALE`.
                reference_date: instrument.last_close_date.unwrap_or(self.today()),
                loan_to_value_bp: terms.loan_to_value_bp,
                warning_price: share(terms.warning_bp),
                disposal_price: share(terms.disposal_bp),
                cure_period_ms: terms.cure_period_ms,
            },
            ceiling: Some(terms.ceiling),
            time_to_live_ms: OFFER_LIFE_LIMIT_MS,
        })
    }

    /// Sets when an undertaking is next due. `None` only removes it from the schedule.
    fn schedule_undertaking(&mut self, account: AccountId, id: u64, due: Option<(u64, u32)>) {
        if let Some((at, _)) = self.pledge.undertakings.get(&(account, id)).map(|it| it.due) {
            self.remove(record::DueUndertaking(at, id));
        }
        if let Some(due) = due {
            self.put(record::DueUndertaking(due.0, id), account);
            self.change(record::Undertaking(account, id), |it| it.due = due);
        }
    }

    fn remove_undertaking(&mut self, account: AccountId, id: u64) {
        self.schedule_undertaking(account, id, None);
        self.remove(record::Undertaking(account, id));
    }
}
