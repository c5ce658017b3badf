//! Delays that are not a firm's fault. A deadline is set to today, and the firm's obligation is
//! settled on the next day.

use registry_ledger::{
    AccountId, Command, ComplianceCommand, ComplianceYear, InstrumentCode, ParameterName as Name,
    Quantity, Scope,
};

use super::calls::last_day;
use super::compliance::still_owed;
use super::help::by_party;
use super::parameters::row;
use super::rules_v9::by_firm;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{DAY_MS, beijing_day, beijing_midnight_ms, date_of};
use crate::model::compliance::vintage;

/// An obligation that is settled after its deadline.
#[derive(Clone, Copy, Debug)]
pub(super) struct DelayedSurrender {
    account: AccountId,
    year: ComplianceYear,
    instrument: InstrumentCode,
    is_entrusted: bool,
}

impl Workload {
    /// Gives a firm an obligation that is due today. The firm waits for a purchase, for the
    /// province's decision about a helper, or for an entrusted surrender.
    pub(super) fn begin_delay(&mut self, model: &Model) -> Option<Asked> {
        let mut purchases: Vec<_> = model.waiting_trades().collect();
        purchases.retain(|it| model.firm_province(it.buyer).is_ok());
        let is_undelivered = last_day(model)?.cursor == 0;
        let purchase = self.rng.pick(&purchases).filter(|_| is_undelivered && self.rng.chance(70));
        let account = purchase.map(|it| it.buyer).or_else(|| self.some_emitter(model))?;
        let province = model.firm_province(account).ok()?;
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
        let mut calls = vec![
            (self.officer(), row(Name::SurrenderDeadline, Scope::Year(year), &today.to_string())),
            (self.officer(), Command::Compliance(emissions)),
        ];
        let is_entrusted = purchase.is_none() && self.rng.chance(50);
        if purchase.is_none() && !is_entrusted {
            let (helper, surrender) =
                (self.some_account(model)?, model.surrenders().len() as u64 + 1);
            calls.push(self.issuance(helper, instrument, quantity));
            let steps = [
                ComplianceCommand::AskHelp { account, helper, year, instrument, quantity },
                ComplianceCommand::GiveHelp { helper, surrender },
                ComplianceCommand::DeclineSurrender {
                    province,
                    surrender,
                    reason: self.document(),
                },
            ];
            calls.extend(steps.map(by_party));
        }
        self.delayed = Some(DelayedSurrender { account, year, instrument, is_entrusted });
        self.in_a_row(calls)
    }

    /// Moves the clock to the next day, and settles the obligation of [`Self::begin_delay`].
    pub(super) fn end_delay(&mut self, model: &Model) -> Option<Asked> {
        let DelayedSurrender { account, year, instrument, is_entrusted } = self.delayed.take()?;
        let mut lines = model.obligations().into_iter();
        let line = lines.find(|it| (it.account, it.year) == (account, year))?;
        let (province, quantity) = (line.province, Quantity(still_owed(&line)));
        self.advance_to(beijing_midnight_ms(date_of(beijing_day(model.now))?) + DAY_MS);
        let calls = if is_entrusted {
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
            let surrender = model.surrenders().len() as u64 + 1;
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
