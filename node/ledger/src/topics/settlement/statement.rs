//! The end of a settlement day: statements, objections and finalization.

use super::{SettlementEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, DayState};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::settlement::day::Day;
use crate::topics::settlement::limits::OBJECTIONS_LIMIT;

/// A written objection to a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Objection {
    pub(crate) text: String,
    /// The registry's resolution, or `None` while the objection is open.
    pub(crate) resolution: Option<String>,
}

impl Ledger {
    /// Records that the day's statements were issued. Repeating the command succeeds and changes
    /// nothing.
    pub(crate) fn issue_statements(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Delivered)?;
        refuse_held(day)?;
        if !day.statements_issued {
            self.change(record::Day(date), |day| day.statements_issued = true);
            self.record(SettlementEvent::StatementsIssued { date }, Vec::new());
        }
        self.day_receipt(date)
    }

    pub(crate) fn raise_objection(
        &mut self,
        date: Date,
        account: AccountId,
        text: &str,
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?;
        let until_next_opening = !self.replays(OldRule::ObjectionsEndAtFinalization);
        if !until_next_opening {
            day.require_not_final()?;
        } else if self.settlement.days.keys().next_back() != Some(&date) {
            let message = messages::objection_late(date);
            return Err(Rejection::new(Reason::ObjectionLate, "date", message));
        }
        require_statements(day)?;
        text::check_multiline(text, "text")?;
        if !day.has_trade_of(account) {
            return Err(Rejection::new(
                Reason::UnknownAccount,
                "account_id",
                messages::no_trade_of_account(account.0, date),
            ));
        }
        if !self.replays(OldRule::ClosedAccountsObject) {
            self.require_open(account, "account_id")?;
        }
        if open_objection(day, account).is_some() {
            return Err(Rejection::new(
                Reason::ObjectionOpen,
                "account_id",
                messages::objection_open(account.0, date),
            ));
        }
        let next = day
            .objections
            .range((account, 0)..=(account, u32::MAX))
            .next_back()
            .map_or(Some(1), |((_, number), _)| number.checked_add(1));
        let number = next.ok_or_else(|| crate::topics::holder::account::overflow("account_id"))?;
        if until_next_opening && number > OBJECTIONS_LIMIT {
            let message = messages::too_many_objections(account.0, date, OBJECTIONS_LIMIT);
            return Err(Rejection::new(Reason::TooManyRequests, "account_id", message));
        }

        let objection = Objection { text: text.to_owned(), resolution: None };
        self.put(record::Objection(date, account, number), objection);
        self.record(
            SettlementEvent::ObjectionRaised { date, account, text: text.to_owned() },
            Vec::new(),
        );
        self.day_receipt(date)
    }

    pub(crate) fn resolve_objection(
        &mut self,
        date: Date,
        account: AccountId,
        resolution: &str,
    ) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?;
        text::check_multiline(resolution, "resolution")?;
        let Some(number) = open_objection(day, account) else {
            return Err(Rejection::new(
                Reason::UnknownObjection,
                "account_id",
                messages::unknown_objection(account.0, date),
            ));
        };

        self.change(record::Objection(date, account, number), |objection| {
            objection.resolution = Some(resolution.to_owned());
        });
        let resolution = resolution.to_owned();
        self.record(SettlementEvent::ObjectionResolved { date, account, resolution }, Vec::new());
        self.day_receipt(date)
    }

    pub(crate) fn finalize_day(&mut self, date: Date) -> Result<Receipt, Rejection> {
        let day = self.known_day(date)?.running()?.in_state(DayState::Delivered)?;
        refuse_held(day)?;
        require_statements(day)?;
        let open = day.open_objections();
        if open > 0 {
            return Err(Rejection::new(
                Reason::ObjectionOpen,
                "date",
                messages::objections_unanswered(date, open),
            ));
        }

        self.make_final(date);
        self.day_receipt(date)
    }

    pub(super) fn make_final(&mut self, date: Date) {
        self.fix_delivered_prices(date);
        self.change(record::Day(date), |day| day.state = DayState::Final);
        self.record(SettlementEvent::DayFinal { date }, Vec::new());
        self.accrue_trading_fees(date);
        self.watch_pledges_at_margin_prices(date);
    }
}

impl Day {
    /// Returns whether the account bought or sold on this day. Call this only after the day is
    /// cleared, because clearing builds the index that it reads.
    fn has_trade_of(&self, account: AccountId) -> bool {
        !self.trades.by_account.of(account).is_empty()
    }
}

fn open_objection(day: &Day, account: AccountId) -> Option<u32> {
    let of_account = day.objections.range((account, 0)..=(account, u32::MAX));
    of_account.filter(|(_, objection)| objection.resolution.is_none()).map(|((_, n), _)| *n).next()
}

fn refuse_held(day: &Day) -> Result<(), Rejection> {
    if day.held == 0 {
        return Ok(());
    }
    Err(Rejection::new(Reason::TradesHeld, "date", messages::trades_held(day.held, day.date)))
}

fn require_statements(day: &Day) -> Result<(), Rejection> {
    if day.statements_issued {
        return Ok(());
    }
    Err(Rejection::new(Reason::StatementsMissing, "date", messages::statements_missing(day.date)))
}
