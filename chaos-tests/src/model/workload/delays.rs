//! Delays that are not a firm's fault. An obligation is recorded on one day, is due on the next
//! day, and is settled a day too late.

use registry_ledger::{
    AccountId, Command, ComplianceCommand, ComplianceYear, InstrumentCode, ParameterName as Name,
    Quantity, Scope,
};

use super::calls::{by_firm, last_day};
use super::compliance::still_owed;
use super::help::by_party;
use super::parameters::{row, switch};
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of};
use crate::model::compliance::vintage;

/// An obligation that is settled after its deadline.
#[derive(Clone, Copy, Debug)]
pub(super) struct DelayedSurrender {
    account: AccountId,
    year: ComplianceYear,
    instrument: InstrumentCode,
    cause: Cause,
    /// Whether the due day has begun.
    is_due: bool,
}

/// What the firm waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Purchase,
    Help,
    Entrustment,
}

impl Workload {
    /// Gives a firm an obligation that is due tomorrow. The firm waits for a purchase, for the
    /// province's decision about a helper, or for an entrusted surrender.
    pub(super) fn begin_delay(&mut self, model: &Model) -> Option<Asked> {
        let mut purchases: Vec<_> = model.waiting_trades().collect();
        purchases.retain(|it| model.firm_province(it.buyer).is_ok());
        let is_undelivered = last_day(model)?.cursor == 0;
        let purchase = self.rng.pick(&purchases).filter(|_| is_undelivered && self.rng.chance(70));
        let account = purchase.map(|it| it.buyer).or_else(|| self.some_emitter(model))?;
        model.firm_province(account).ok()?;
        let today = date_of(beijing_day(model.now))?;
        let years = (2019..today.yyyymmdd() / 10_000).filter_map(ComplianceYear::from_year);
        let years: Vec<_> = years.filter(|it| model.counting(account, *it).is_none()).collect();
        let year = *self.rng.pick(&years)?;
        let mut instruments: Vec<_> = model.instruments.keys().copied().collect();
        instruments.retain(|it| vintage(*it).is_some() && model.year_takes(year, *it));
        let instrument = *self.rng.pick(&instruments)?;
        let quantity = Quantity(self.up_to(purchase.map_or(100, |it| it.quantity.0)).0.max(1));
        let emissions = ComplianceCommand::RecordEmissions {
            by: None,
            account,
            year,
            verified: quantity,
            report_sha256: self.hash(),
        };
        let cause = match purchase {
            Some(_) => Cause::Purchase,
            None => *self.rng.pick(&[Cause::Help, Cause::Entrustment])?,
        };
        if cause == Cause::Purchase {
            // The day of the trade keeps its longer period of grace.
            self.advance_to_tomorrow(model)?;
        }
        self.delayed = Some(DelayedSurrender { account, year, instrument, cause, is_due: false });
        let tomorrow = date_of(beijing_day(model.now) + 1)?.to_string();
        let calls = vec![
            (self.officer(), switch(Name::GraceDays, "1")),
            (self.officer(), row(Name::SurrenderDeadline, Scope::Year(year), &tomorrow)),
            (self.officer(), Command::Compliance(emissions)),
        ];
        self.in_a_row(calls)
    }

    fn advance_to_tomorrow(&mut self, model: &Model) -> Option<()> {
        self.advance_to_morning(date_of(beijing_day(model.now) + 1)?);
        Some(())
    }

    /// Moves the clock to the next day, and takes the next step after [`Self::begin_delay`].
    pub(super) fn continue_delay(&mut self, model: &Model) -> Option<Asked> {
        let delayed = self.delayed.take()?;
        let DelayedSurrender { account, year, instrument, cause, is_due } = delayed;
        let mut lines = model.obligations().into_iter();
        let line = lines.find(|it| (it.account, it.year) == (account, year))?;
        let (province, quantity) = (line.province, Quantity(still_owed(&line)));
        let surrender = model.surrenders().len() as u64 + 1;
        self.advance_to_tomorrow(model)?;
        let calls = if !is_due {
            self.delayed = Some(DelayedSurrender { is_due: true, ..delayed });
            let mut calls = vec![(self.officer(), switch(Name::GraceDays, "30"))];
            if cause == Cause::Help {
                let (helper, reason) = (self.some_account(model)?, self.document());
                calls.push(self.issuance(helper, instrument, quantity));
                let steps = [
                    ComplianceCommand::AskHelp { account, helper, year, instrument, quantity },
                    ComplianceCommand::GiveHelp { helper, surrender },
                    ComplianceCommand::DeclineSurrender { province, surrender, reason },
                ];
                calls.extend(steps.map(by_party));
            }
            calls
        } else if cause == Cause::Entrustment {
            let surrender = ComplianceCommand::EntrustSurrender {
                province,
                account,
                year,
                instrument,
                quantity,
                document: self.document(),
            };
            let issuance = self.issuance(model.own_account(province)?, instrument, quantity);
            vec![issuance, (self.officer(), Command::Compliance(surrender))]
        } else {
            let apply = ComplianceCommand::ApplySurrender { account, year, instrument, quantity };
            vec![
                self.issuance(account, instrument, quantity),
                by_firm(account, Command::Compliance(apply)),
                by_party(ComplianceCommand::ApproveSurrender { province, surrender }),
            ]
        };
        self.in_a_row(calls)
    }
}
