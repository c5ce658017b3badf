//! What a year takes, a firm's application, and what its province decides.

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, ComplianceReceipt, ComplianceYear, Date, DayState, EntryFilter, Giver, Holding,
    InstructionKind, InstrumentCode, Ledger, Obligation, ParameterName as Name, Percent,
    ProvinceCode, Quantity, Reason, Scope, Surrender, SurrenderQuantities, SurrenderState,
    SurrenderTerms, Vintages,
};

use super::calendar::{beijing_day, day_number};
use super::compare::{Difference, same};
use super::compliance::{QUANTITY, sum, vintage};
use super::help::helper_of;
use super::offsets::offset_of;
use super::positions::{Position, fits};
use super::{Model, Outcome, Planted, Refused, check_text, refuse, written};

pub(super) const NUMBER: &str = "surrender_id";
/// What counts against an obligation when more is applied for.
pub(super) const COUNTED: [SurrenderState; 3] =
    [SurrenderState::Approved, SurrenderState::Confirming, SurrenderState::Pending];
/// What has not come to an end.
pub(super) const WAITING: [SurrenderState; 3] =
    [SurrenderState::Asked, SurrenderState::Pending, SurrenderState::Confirming];

/// Whose tonnes an entry is about.
pub(super) fn source(entry: &Surrender) -> AccountId {
    match entry.giver {
        Some(Giver::Helper { account } | Giver::Province { account, .. }) => account,
        Some(Giver::OtherRegistry { .. }) | None => entry.account,
    }
}

impl Model {
    pub(super) fn surrender_deadline(&self, year: ComplianceYear) -> Date {
        self.date_today(Name::SurrenderDeadline, Scope::Year(year))
    }

    pub(super) fn is_late(&self, year: ComplianceYear) -> bool {
        beijing_day(self.now) > day_number(self.surrender_deadline(year))
    }

    /// The first and the last vintage that a year takes today.
    fn vintages(&self, year: ComplianceYear) -> (u32, u32) {
        let name = if self.is_late(year) { Name::ArrearsVintages } else { Name::Vintages };
        written::vintages(&self.parameter_today(name, Scope::Year(year)))
    }

    /// Reductions have no vintage, and every year takes them.
    pub(super) fn year_takes(&self, year: ComplianceYear, instrument: InstrumentCode) -> bool {
        let (first, last) = self.vintages(year);
        vintage(instrument).is_none_or(|of| first <= of && of <= last)
    }

    /// Whether an instrument may be applied with for a year today.
    pub(super) fn check_taken(
        &self,
        year: ComplianceYear,
        instrument: InstrumentCode,
    ) -> Result<(), Refused> {
        if !self.year_takes(year, instrument) && !self.plants(Planted::OldVintageSurrendered) {
            return refuse(Reason::VintageNotAllowed, "instrument");
        }
        if self.is_late(year) && vintage(instrument).is_some() {
            return Ok(());
        }
        self.check_not_over(instrument, "instrument")
    }

    /// Tonnes of a firm's applications for a year that stand so.
    pub(super) fn means(
        &self,
        account: AccountId,
        year: ComplianceYear,
        state: SurrenderState,
    ) -> SurrenderQuantities {
        let all = self.surrenders().iter();
        let of = all.filter(|it| (it.account, it.year, it.state) == (account, year, state));
        let (allowances, reductions): (Vec<_>, Vec<_>) =
            of.partition(|entry| vintage(entry.instrument).is_some());
        let tonnes =
            |of: Vec<&Surrender>| Quantity(fits(sum(of.iter().map(|entry| &entry.quantity))));
        SurrenderQuantities { allowances: tonnes(allowances), reductions: tonnes(reductions) }
    }

    /// What waits for a province, or for the other registry.
    pub(super) fn applied_for(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> SurrenderQuantities {
        let [one, other] = [SurrenderState::Pending, SurrenderState::Confirming]
            .map(|state| self.means(account, year, state));
        SurrenderQuantities {
            allowances: one.allowances,
            reductions: Quantity(one.reductions.0 + other.reductions.0),
        }
    }

    /// A firm's obligation of a year.
    pub(super) fn owed(&self, account: AccountId, year: ComplianceYear) -> Result<i128, Refused> {
        match self.counting(account, year) {
            Some(entry) => Ok(entry.verified.0.into()),
            None => refuse(Reason::NoObligation, "year"),
        }
    }

    /// Whether so much more may be given for a year.
    pub(super) fn check_given(
        &self,
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        states: &[SurrenderState],
        more: Quantity,
        field: &str,
    ) -> Result<(), Refused> {
        let owed = self.owed(account, year)?;
        let before: Vec<SurrenderQuantities> =
            states.iter().map(|state| self.means(account, year, *state)).collect();
        let more = i128::from(more.0);
        if vintage(instrument).is_none() && !self.plants(Planted::ReductionsWithoutLimit) {
            let reductions = sum(before.iter().map(|means| &means.reductions)) + more;
            if reductions > self.share_today(Name::CcerShare, Scope::Year(year), owed) {
                return refuse(Reason::CcerShare, field);
            }
        }
        let all = before.iter().map(SurrenderQuantities::total).sum::<i128>() + more;
        if all > owed { refuse(Reason::OverSurrender, field) } else { Ok(()) }
    }

    /// The next entry, as a firm applies with its own tonnes.
    pub(super) fn application(
        &self,
        account: AccountId,
        province: ProvinceCode,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Surrender {
        Surrender {
            number: self.surrenders().len() as u64 + 1,
            account,
            province,
            year,
            instrument,
            quantity,
            state: SurrenderState::Pending,
            applied_at: self.now,
            decided_at: None,
            reason: String::new(),
            giver: None,
        }
    }

    /// An entry as it stands, with the holding of who is answered.
    pub(super) fn surrender_receipt(&self, number: u64, answered: AccountId) -> Outcome {
        let surrender = self.surrenders()[number as usize - 1].clone();
        // An offset is in no holding.
        let holding = match offset_of(&surrender) {
            Some(_) => Holding::default(),
            None => self.positions.holding(answered, surrender.instrument),
        };
        Ok(ComplianceReceipt::Surrender { surrender, holding }.into())
    }

    pub(super) fn apply_surrender(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Outcome {
        let province = self.firm_province(account)?;
        self.check_own_will(account, "account_id")?;
        let has = |position| self.positions.goods(account, instrument, position);
        let tonnes = i128::from(quantity.0);
        let bought = (tonnes - has(Position::Registered)).max(0);
        if !(1..=has(Position::PendingIn)).contains(&bought) || !self.may_surrender_purchases() {
            self.check_registered(account, instrument, quantity)?;
        }
        self.check_taken(year, instrument)?;
        self.check_given(account, year, instrument, &COUNTED, quantity, QUANTITY)?;
        self.post(account, instrument, Position::Registered, bought - tonnes);
        self.post(account, instrument, Position::PendingIn, -bought);
        self.post(account, instrument, Position::PendingOut, tonnes);
        let entry = self.application(account, province, year, instrument, quantity);
        let number = entry.number;
        self.compliance.surrenders.push(entry);
        self.surrender_receipt(number, account)
    }

    /// Purchases can be surrendered once no day accepts trades.
    pub(super) fn may_surrender_purchases(&self) -> bool {
        let is_open = |day: &super::Day| day.suspended_from.unwrap_or(day.state) == DayState::Open;
        !self.days.values().any(is_open) && !self.plants(Planted::PurchasesNotSurrendered)
    }

    /// An application that this province has to decide.
    fn waits_for(&self, province: ProvinceCode, number: u64) -> Result<Surrender, Refused> {
        let Some(entry) = self.surrenders().iter().find(|entry| entry.number == number) else {
            return refuse(Reason::UnknownSurrender, NUMBER);
        };
        if entry.province != province && !self.plants(Planted::ForeignSurrenderApproved) {
            return refuse(Reason::UnknownSurrender, NUMBER);
        }
        match entry.state {
            SurrenderState::Pending => Ok(entry.clone()),
            SurrenderState::Asked => refuse(Reason::HelpNotGiven, NUMBER),
            SurrenderState::Approved | SurrenderState::Declined | SurrenderState::Confirming => {
                refuse(Reason::SurrenderClosed, NUMBER)
            }
        }
    }

    pub(super) fn approve_surrender(&mut self, province: ProvinceCode, number: u64) -> Outcome {
        let entry = self.waits_for(province, number)?;
        let Surrender { account, year, instrument, quantity, .. } = entry;
        let given = [SurrenderState::Approved, SurrenderState::Confirming];
        self.check_given(account, year, instrument, &given, quantity, NUMBER)?;
        if let Some(offset) = offset_of(&entry) {
            self.approve_offset(offset, &entry);
            return self.surrender_receipt(number, account);
        }
        self.post(source(&entry), instrument, Position::PendingOut, -i128::from(quantity.0));
        self.close_surrender(number, SurrenderState::Approved, "");
        self.surrender_receipt(number, account)
    }

    pub(super) fn decline_surrender(
        &mut self,
        province: ProvinceCode,
        number: u64,
        reason: &str,
    ) -> Outcome {
        let entry = self.waits_for(province, number)?;
        check_text(reason, 200, "reason")?;
        if let Some(offset) = offset_of(&entry) {
            self.instruct(offset, InstructionKind::Release, entry.quantity, Some(number));
            self.close_surrender(number, SurrenderState::Declined, reason);
            return self.surrender_receipt(number, entry.account);
        }
        let tonnes = i128::from(entry.quantity.0);
        let back_to = match self.plants(Planted::DeclinedHelpGoesToFirm) {
            true => entry.account,
            false => source(&entry),
        };
        self.post(source(&entry), entry.instrument, Position::PendingOut, -tonnes);
        self.post(back_to, entry.instrument, Position::Registered, tonnes);
        if helper_of(&entry).is_some() {
            self.controls.refused_help.push(number);
        }
        self.close_surrender(number, SurrenderState::Declined, reason);
        self.surrender_receipt(number, entry.account)
    }

    /// How surrenders of others' tonnes stand, for a test to see that each way was gone.
    pub(super) fn surrenders_for_others(&self) -> Vec<String> {
        let name = |entry: &Surrender| match entry.giver.as_ref()? {
            Giver::Helper { .. } => Some(format!("help {:?}", entry.state)),
            Giver::Province { .. } => Some("entrusted".to_owned()),
            Giver::OtherRegistry { .. } => Some(format!("offset {:?}", entry.state)),
        };
        self.surrenders().iter().filter_map(name).collect()
    }

    pub(super) fn close_surrender(&mut self, number: u64, state: SurrenderState, reason: &str) {
        let entry = &mut self.compliance.surrenders[number as usize - 1];
        entry.state = state;
        entry.decided_at = Some(self.now);
        entry.reason = reason.to_owned();
    }
}

/// What each year takes, what waits of each account, and what notices and certificates say.
pub(super) fn compare_surrenders(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for year in (2019..=2027).filter_map(ComplianceYear::from_year) {
        let (first, last) = model.vintages(year);
        let share = model.parameter_today(Name::CcerShare, Scope::Year(year));
        let expected = SurrenderTerms {
            deadline: model.surrender_deadline(year),
            is_late: model.is_late(year),
            vintages: Vintages(first as u16, last as u16),
            ccer_share: Percent(written::hundredths(&share) as u32),
        };
        same(|| format!("terms of {year}"), &expected, &ledger.surrender_terms(year))?;
    }
    for account in (1..=model.last_account().0).map(AccountId) {
        let waits = |entry: &&Surrender| {
            WAITING.contains(&entry.state) && [entry.account, source(entry)].contains(&account)
        };
        let expected: Vec<_> = model.surrenders().iter().filter(waits).cloned().collect();
        let found = ledger.surrenders_waiting(account, usize::MAX);
        same(|| format!("surrenders that wait of account {}", account.0), &expected, &found)?;
        let own =
            |entry: &&Surrender| entry.account == account || helper_of(entry) == Some(account);
        let expected: Vec<_> = model.surrenders().iter().filter(own).cloned().collect();
        let filter = EntryFilter { account: Some(account), province: None };
        let found = ledger.surrenders_after(filter, 0, usize::MAX);
        same(|| format!("surrenders of account {}", account.0), &expected, &found)?;
    }
    model.obligations().iter().try_for_each(|line| compare_standing(model, ledger, line))
}

fn compare_standing(model: &Model, ledger: &Ledger, line: &Obligation) -> Result<(), Difference> {
    let wanted = (line.account, line.year, SurrenderState::Approved);
    let approved = || {
        let all = model.surrenders().iter();
        all.filter(|it| (it.account, it.year, it.state) == wanted && it.quantity.0 > 0)
    };
    let mut by_instrument = BTreeMap::<InstrumentCode, Quantity>::new();
    for entry in approved() {
        by_instrument.entry(entry.instrument).or_default().0 += entry.quantity.0;
    }
    let deadline = day_number(model.surrender_deadline(line.year));
    let is_punctual = !model.was_ever_behind(line.account, line.year);
    let in_time =
        approved().filter(|entry| is_punctual || beijing_day(entry.applied_at) <= deadline);
    let open = sum(approved().map(|entry| &entry.quantity)) < i128::from(line.verified.0);
    let expected = (
        by_instrument.into_iter().collect::<Vec<_>>(),
        Quantity(fits(sum(in_time.map(|entry| &entry.quantity)))),
        approved().filter_map(|entry| entry.decided_at).max(),
        open.then_some(Reason::ObligationOpen),
    );
    let found = ledger.year_standing(line.account, line.year, None).ok().map(|standing| {
        let certificate = standing.require_met().err().map(|rejection| rejection.reason);
        (standing.surrendered, standing.in_time, standing.last_approved_at, certificate)
    });
    same(|| format!("standing of {} with {}", line.account.0, line.year), &Some(expected), &found)
}
