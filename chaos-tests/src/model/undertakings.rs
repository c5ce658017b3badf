//! Undertakings to pledge, as a list of those that are open.

use registry_ledger::{
    AccountId, AllocationKind, Command, FreePosition, InstrumentCode, Ledger, LedgerTime,
    PledgeCommand, PledgeOffer, PledgeTerms, Price, Reason, UndertakingTerms,
};

use super::actors::{acts_for, institution};
use super::calendar::{DAY_MS, beijing_day, beijing_midnight_ms, day_number};
use super::compare::{Difference, same};
use super::compliance::vintage;
use super::controls::recorded;
use super::pledges::only_pledgor;
use super::registration::check_positive;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

#[derive(Clone, Debug)]
pub(super) struct Undertaking {
    /// The number of an event. It is 0 until the command has ended.
    pub(super) id: u64,
    pub(super) account: AccountId,
    pub(super) terms: UndertakingTerms,
    /// The time of the next attempt to make the offer.
    pub(super) attempt_at: Option<LedgerTime>,
    /// The failed attempts since the last allocation.
    failures: u32,
    /// The number of allocations that preceded the undertaking.
    preceding: u64,
}

impl Undertaking {
    /// An undertaking ends when the day of its loan's maturity begins.
    fn due(&self) -> LedgerTime {
        let end = LedgerTime(beijing_midnight_ms(self.terms.maturity));
        self.attempt_at.map_or(end, |attempt| attempt.min(end))
    }

    pub(super) fn bank_actor(&self) -> String {
        format!("bank/{}", self.terms.bank.0)
    }
}

impl Model {
    pub(super) fn undertake(
        &mut self,
        actor: &str,
        account: AccountId,
        terms: &UndertakingTerms,
    ) -> Outcome {
        only_pledgor(actor, account)?;
        self.firm_province(account)?;
        self.check_undertaking(terms).map_err(|(why, field)| (why, format!("terms.{field}")))?;
        if self.final_allocation(account, terms.instrument).is_some() {
            return refuse(Reason::AlreadyAllocated, "terms.instrument");
        }
        if self.undertakings.iter().filter(|it| it.account == account).count() >= 16 {
            return refuse(Reason::TooLong, "account_id");
        }
        let attempt_at = self.plants(Planted::UndertakingDueImmediately).then_some(self.now);
        let terms = terms.clone();
        let preceding = self.compliance.allocations.len() as u64;
        self.undertakings.push(Undertaking {
            id: 0,
            account,
            terms,
            attempt_at,
            failures: 0,
            preceding,
        });
        recorded()
    }

    fn check_undertaking(&self, terms: &UndertakingTerms) -> Result<(), Refused> {
        self.check_bank(terms.bank)?;
        check_positive(terms.quantity.0, "quantity_tco2e")?;
        check_text(&terms.contract, 200, "contract")?;
        let field = if vintage(terms.instrument).is_none() {
            "instrument"
        } else if terms.principal.0 <= 0 {
            "principal_yuan"
        } else if terms.ceiling < terms.principal {
            "max_secured_yuan"
        } else if day_number(terms.maturity) <= beijing_day(self.now) {
            "maturity_date"
        } else if !(1..=10_000).contains(&terms.loan_to_value_bp) {
            "loan_to_value_bp"
        } else if !(1..=10_000).contains(&terms.warning_bp) {
            "warning_bp"
        } else if !(1..=terms.warning_bp).contains(&terms.disposal_bp) {
            "disposal_bp"
        } else if !(DAY_MS..=90 * DAY_MS).contains(&terms.cure_period_ms) {
            "cure_period_ms"
        } else {
            return Ok(());
        };
        refuse(Reason::OutOfRange, field)
    }

    pub(super) fn end_undertaking(&mut self, actor: &str, account: AccountId, id: u64) -> Outcome {
        let found = self.undertakings.iter().position(|it| {
            (it.account, it.id) == (account, id)
                && (acts_for(actor, account) || institution(actor) == it.bank_actor())
        });
        let Some(index) = found else {
            return refuse(Reason::UnknownUndertaking, "undertaking_id");
        };
        self.undertakings.remove(index);
        recorded()
    }

    pub(super) fn make_undertakings_due(&mut self, firm: AccountId, of: InstrumentCode) {
        for it in &mut self.undertakings {
            if (it.account, it.terms.instrument) == (firm, of) {
                (it.attempt_at, it.failures) = (Some(self.now), 0);
            }
        }
    }

    /// Stops the attempts of every undertaking that no lasting allocation has followed.
    pub(super) fn stop_unfounded_attempts(&mut self) {
        let mut all = std::mem::take(&mut self.undertakings);
        for it in &mut all {
            let is_allocated = self.lasting_allocations().any(|entry| {
                (entry.account, entry.instrument) == (it.account, it.terms.instrument)
                    && entry.kind != AllocationKind::Recall
                    && entry.number > it.preceding
            });
            it.attempt_at = it.attempt_at.filter(|_| is_allocated);
        }
        self.undertakings = all;
    }

    pub(super) fn next_undertaking_due(&self) -> Option<LedgerTime> {
        self.undertakings.iter().map(Undertaking::due).min()
    }

    pub(super) fn try_due_undertakings(&mut self) {
        let mut all = std::mem::take(&mut self.undertakings);
        all.sort_by_key(|it| (it.due(), it.id));
        for mut it in all {
            if it.due() > self.now {
                self.undertakings.push(it);
            } else if day_number(it.terms.maturity) <= beijing_day(self.now) {
                self.note("undertaking: matured");
            } else if self.offer_undertaken(&it).is_ok() {
                self.note("undertaking: fulfilled");
            } else {
                it.failures += 1;
                it.attempt_at = (it.failures < 30).then_some(LedgerTime(self.now.0 + DAY_MS));
                self.undertakings.push(it);
                self.note("undertaking: postponed");
            }
        }
        self.undertakings.sort_by_key(|it| it.id);
    }

    /// Makes the offer as if two of the firm's representatives had ordered it.
    fn offer_undertaken(&mut self, undertaking: &Undertaking) -> Outcome {
        let Undertaking { account, ref terms, .. } = *undertaking;
        self.check_instrument(terms.instrument, "")?;
        let (close, date) = self
            .fresh_close(terms.instrument)
            .ok_or_else(|| (Reason::PriceStale, String::new()))?;
        let share = |bp: u32| Price(close.0 * i64::from(bp) / 10_000);
        let offer = PledgeOffer {
            pledgor: account,
            pledgee: terms.bank,
            instrument: terms.instrument,
            quantity: terms.quantity,
            from: FreePosition::Registered,
            terms: PledgeTerms {
                contract: terms.contract.clone(),
                principal: terms.principal,
                maturity: terms.maturity,
                reference_price: close,
                reference_date: date,
                loan_to_value_bp: terms.loan_to_value_bp,
                warning_price: share(terms.warning_bp),
                disposal_price: share(terms.disposal_bp),
                cure_period_ms: terms.cure_period_ms,
            },
            ceiling: Some(terms.ceiling),
            time_to_live_ms: 30 * DAY_MS,
        };
        let firm = format!("firm/{}", account.0);
        let command = Command::Pledge(PledgeCommand::Propose(Box::new(offer)));
        if self.plants(Planted::UndertakingPassesGate) {
            return self.carry_out(&firm, &command);
        }
        let receipt = self.order(&firm, account, &command)?;
        self.pledges.contracts.last_mut().expect("the offer was just made").loan.is_monitored =
            false;
        Ok(receipt)
    }

    pub(super) fn learn_undertaking(&mut self, ledger: &Ledger) {
        if let Some(newest) = self.undertakings.last_mut().filter(|it| it.id == 0) {
            let all = ledger.undertakings_from(AccountId(0));
            newest.id = all.map(|(_, id, _)| id).max().unwrap_or_default();
        }
    }
}

pub(super) fn compare_undertakings(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let mut expected: Vec<_> =
        model.undertakings.iter().map(|it| (it.account, it.id, &it.terms)).collect();
    expected.sort_by_key(|it| it.0);
    let found = ledger.undertakings_from(AccountId(0)).collect();
    same(|| "undertakings".to_owned(), &expected, &found)
}
