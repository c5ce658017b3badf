//! New rows of parameters, right and with one fault. No value stops the market for long.

use registry_ledger::{Command, Date, InstrumentCode, ParameterName as Name, Scope, Setting};

use super::{Asked, Workload};
use crate::model::calendar::{beijing_day, date_of};
use crate::model::parameters::{FIXED, of_year};
use crate::model::{Model, Rng};

const HOURS: [&str; 4] =
    ["00:00-24:00", "09:30-11:30,13:00-15:00", "13:00-15:00", "00:00-00:01,23:59-24:00"];
const VINTAGES: [&str; 5] = ["2019-2020", "2020-2021", "2021-2025", "2025-2025", "2019-2099"];
pub(super) const DATES: [&str; 6] =
    ["2015-06-01", "2017-03-13", "2017-03-14", "2021-01-01", "2024-01-21", "2024-01-22"];
pub(super) const COVER_LIMITS: [&str; 4] = ["0", "50000", "10000000", "4294967295"];
const CLOSED_DAYS: &str = "01-01..01-03,02-15..02-23,04-04..04-06,05-01..05-05,10-01..10-07";

fn setting(name: Name, scope: Scope, text: &str) -> Setting {
    let setting = Setting::parse(name, scope, text).expect("a value that the table allows");
    // The model reads the value back from this text.
    assert_eq!(setting.value().to_string(), text, "{name} is kept as the table writes it");
    setting
}

/// From today on.
pub(super) fn switch(name: Name, text: &str) -> Command {
    row(name, Scope::All, text)
}

/// From the first day that is free.
pub(super) fn row(name: Name, scope: Scope, text: &str) -> Command {
    let setting = setting(name, scope, text);
    Command::SetParameter { setting, valid_from: None, document: "notice".to_owned() }
}

impl Workload {
    pub(super) fn parameter_call(&mut self, model: &Model) -> Option<Asked> {
        let mut setting = if !model.is_on(Name::Repos) && self.rng.chance(60) {
            setting(Name::Repos, Scope::All, "on")
        } else {
            self.some_setting(model)?
        };
        let free = model.first_free_day(setting.name()).unwrap_or(beijing_day(model.now));
        let mut valid_from = match self.rng.below(10) {
            0..5 => None,
            5..7 => date_of(free),
            _ => date_of(free + self.rng.between(1, 4)),
        };
        let mut document = self.text(200);
        match self.rng.below(30) {
            0..3 => valid_from = date_of(free - *self.rng.pick(&[1, 1, 400])?),
            3 => document = self.bad_text(200),
            4 => {
                let unknown = Scope::Instrument(InstrumentCode::parse("CEA-2098")?);
                setting = self::setting(Name::ListedBand, unknown, "10");
            }
            _ => {}
        }
        Some((self.officer(), Command::SetParameter { setting, valid_from, document }))
    }

    /// Confirms a control, or tries to switch it off.
    pub(super) fn fixed_control(&mut self) -> Option<Asked> {
        let name = *self.rng.pick(&FIXED)?;
        let values = if name == Name::Controls { ["basic", "strict"] } else { ["off", "on"] };
        let command = switch(name, self.rng.pick(&values)?);
        Some((self.officer(), command))
    }

    /// Often of a name that has a row, for which of two rows counts is a rule.
    fn some_setting(&mut self, model: &Model) -> Option<Setting> {
        let again = self.rng.pick(&model.parameters).filter(|_| self.rng.chance(30));
        let name = match again {
            Some(row) => row.setting.name(),
            None => *self.rng.pick(Name::ALL)?,
        };
        let for_all = self.rng.chance(50);
        let or_all = |scope| if for_all { Scope::All } else { scope };
        let instrument = or_all(Scope::Instrument(self.some_instrument(model)?));
        let year = Scope::Year(self.some_year()?);
        let (scope, values): (Scope, &[&str]) = match name {
            Name::ListedBand => (instrument, &["10", "7.5", "0.01", "12.34", "20"]),
            Name::BlockBand => (instrument, &["30", "5", "33.33", "99.99"]),
            Name::BlockThreshold => (instrument, &["100000", "20000", "50001", "150000"]),
            Name::ListedHours | Name::BlockHours => (instrument, &HOURS),
            Name::ClosedDays => return self.closed_days(model),
            Name::CcerShare => (or_all(year), &["0", "2.5", "5", "10.01", "100"]),
            Name::SurrenderDeadline | Name::CarryOverDeadline | Name::CarryOverCutOff => {
                let days = *self.rng.pick(&[-1, 0, 0, 1, 3, 400])?;
                let deadline = date_of(beijing_day(model.now) + days)?;
                return Some(setting(name, year, &deadline.to_string()));
            }
            Name::Vintages | Name::ArrearsVintages | Name::CarryOverYears => (year, &VINTAGES),
            Name::PreAllocationShare | Name::PreAllocationShareIndustry => {
                (or_all(year), &["0", "33.33", "70", "100"])
            }
            Name::CarryOverBase | Name::CarryOverBaseIndustry => {
                (or_all(year), &["0", "777", "10000", "25000"])
            }
            Name::CarryOverShare => (or_all(year), &["0", "33.33", "150", "1000"]),
            Name::Repos => (Scope::All, &["off", "off", "on"]),
            Name::SecondPerson
            | Name::Persons
            | Name::CcerBridge
            | Name::MustCover
            | Name::ShortBankHold
            | Name::SaleProceeds
            | Name::ExtraControls
            | Name::PrivatePledges => (Scope::All, &["on", "on", "off"]),
            Name::CcerRegisteredFrom | Name::CarryOverSalesFrom => (year, &DATES),
            Name::OldCcerBefore | Name::OldCcerUntil => (Scope::All, &DATES),
            Name::BuyerDeadline | Name::SellerDeadline => {
                (Scope::All, &["0", "1", "4000", "10080"])
            }
            Name::BuyerCover => {
                (Scope::All, &["reserve,fees", "fees,reserve", "fees", "reserve", "none"])
            }
            Name::SellerCover => (
                Scope::All,
                &["registered,reserve", "reserve,registered", "reserve", "registered", "none"],
            ),
            Name::ReserveAccount => {
                let account = self.some_account(model)?;
                let account =
                    if self.rng.chance(20) { 0 } else { self.or_nobody(model, account).0 };
                return Some(setting(name, Scope::All, &account.to_string()));
            }
            Name::TradingFee => (Scope::All, &["0", "0.01", "0.6", "10"]),
            Name::IndexWeights => {
                (Scope::All, &["2020=100", "2020=33.33,2025=66.67", "2021=100", "none"])
            }
            Name::MinimumGroup => (Scope::All, &["3", "3", "4", "10"]),
            Name::Controls => (Scope::All, &["basic", "strict"]),
            Name::CoverLimit => (Scope::All, &COVER_LIMITS),
            Name::RepaymentDays | Name::GraceDays => (Scope::All, &["1", "2", "30"]),
            Name::MarginVolume => (instrument, &["1", "1000", "200000"]),
        };
        Some(setting(name, scope, self.rng.pick(values)?))
    }

    /// Mostly a few of the days that would be opened next.
    fn closed_days(&mut self, model: &Model) -> Option<Setting> {
        let first = beijing_day(model.now) + self.rng.between(1, 4);
        let (first, last) = (date_of(first)?, date_of(first + self.rng.between(0, 3))?);
        let year = |date: Date| date.yyyymmdd() / 10_000;
        let day = |date: Date| date.to_string().split_off(5);
        let text = match self.rng.below(6) {
            0 => "none".to_owned(),
            1 => CLOSED_DAYS.to_owned(),
            2 if self.rng.chance(30) => "02-29".to_owned(),
            _ if first == last || year(first) != year(last) => day(first),
            _ => format!("{}..{}", day(first), day(last)),
        };
        Some(setting(Name::ClosedDays, of_year(year(first)), &text))
    }
}

/// A value at an end of its range.
pub(super) fn hostile(rng: &mut Rng, date: Date) -> Command {
    const MOST: &str = "9223372036854775807";
    let ends = [
        (Name::ListedBand, Scope::All, "99.99"),
        (Name::BlockBand, Scope::All, "0.01"),
        (Name::BlockThreshold, Scope::All, "1"),
        (Name::BlockThreshold, Scope::All, MOST),
        (Name::BlockHours, Scope::All, "23:59-24:00"),
        (Name::ClosedDays, of_year(2099), "01-01..12-31"),
        (Name::CcerShare, Scope::All, "100"),
        (Name::SurrenderDeadline, of_year(2020), "1990-01-01"),
        (Name::SurrenderDeadline, of_year(2099), "2199-12-31"),
        (Name::ArrearsVintages, of_year(2020), "2099-2099"),
        (Name::PreAllocationShare, Scope::All, "0"),
        (Name::CarryOverBase, Scope::All, MOST),
        (Name::CarryOverShare, Scope::All, "1000"),
        (Name::CarryOverBaseIndustry, Scope::All, MOST),
        (Name::ReserveAccount, Scope::All, "4294967295"),
        (Name::SellerDeadline, Scope::All, "10080"),
        (Name::TradingFee, Scope::All, "10"),
        (Name::Controls, Scope::All, "strict"),
        (Name::CoverLimit, Scope::All, "4294967295"),
        (Name::GraceDays, Scope::All, "365"),
        (Name::MarginVolume, Scope::All, MOST),
    ];
    let (name, scope, text) = *rng.pick(&ends).expect("some ends");
    Command::SetParameter {
        setting: setting(name, scope, text),
        valid_from: rng.chance(40).then_some(date),
        document: if rng.chance(80) { "x" } else { "" }.to_owned(),
    }
}
