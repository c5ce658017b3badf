//! Dated parameters: one list of rows, searched whole for every question.

use registry_ledger::{
    AccountKind, ComplianceYear, Date, InstrumentCode, Ledger, ParameterName as Name, ParameterRow,
    Price, PriceLimits, Reason, Receipt, Scope, Setting, TradeKind,
};

use super::calendar::{DAY_MS, beijing_day, beijing_midnight_ms, date_of, day_number, is_weekend};
use super::compare::{Difference, same};
use super::{Model, Outcome, Planted, check_text, refuse, written};

/// The others go by the day on which a command is decided.
const BY_TRADE_DATE: [Name; 11] = [
    Name::ListedBand,
    Name::BlockBand,
    Name::BlockThreshold,
    Name::ListedHours,
    Name::BlockHours,
    Name::ClosedDays,
    Name::BuyerDeadline,
    Name::SellerDeadline,
    Name::TradingFee,
    Name::IndexWeights,
    Name::SaleProceeds,
];

/// What stands where no row does, as the table writes it.
fn default_of(name: Name, scope: Scope, day: i64) -> String {
    let year = if let Scope::Year(year) = scope { year.year() } else { 0 };
    match (name, year) {
        (Name::ListedBand | Name::MinimumGroup, _) => "10".to_owned(),
        (Name::BlockBand | Name::GraceDays, _) => "30".to_owned(),
        (Name::BlockThreshold | Name::CarryOverBaseIndustry, _) => "100000".to_owned(),
        (Name::ListedHours | Name::BlockHours, _) => "00:00-24:00".to_owned(),
        (Name::ClosedDays, _) => "none".to_owned(),
        (Name::CcerShare | Name::RepaymentDays, _) => "5".to_owned(),
        (Name::SurrenderDeadline, 2019 | 2020) => "2021-12-31".to_owned(),
        (Name::SurrenderDeadline, 2021 | 2022) => "2023-12-31".to_owned(),
        (Name::SurrenderDeadline, _) => format!("{}-12-31", year + 1),
        (Name::Vintages, 2019) => "2019-2020".to_owned(),
        (Name::Vintages, 2021) => "2019-2022".to_owned(),
        (Name::Vintages, ..=2024) => format!("2019-{year}"),
        (Name::Vintages, 2025) => "2025-2026".to_owned(),
        (Name::Vintages, _) => format!("2025-{year}"),
        (Name::ArrearsVintages, ..=2024) => "2019-2026".to_owned(),
        (Name::ArrearsVintages, _) => "2025-2099".to_owned(),
        (Name::PreAllocationShare, ..=2024) => "70".to_owned(),
        (Name::PreAllocationShare, _) => "50".to_owned(),
        (Name::CarryOverBase, _) => "10000".to_owned(),
        (Name::CarryOverShare, _) => "150".to_owned(),
        (
            Name::Repos | Name::Persons | Name::CcerBridge | Name::MustCover | Name::SaleProceeds,
            _,
        ) => "off".to_owned(),
        (
            Name::SecondPerson | Name::ShortBankHold | Name::ExtraControls | Name::PrivatePledges,
            _,
        ) => "on".to_owned(),
        (Name::CcerRegisteredFrom, ..=2024) => "1990-01-01".to_owned(),
        (Name::CcerRegisteredFrom, _) => "2024-01-22".to_owned(),
        (Name::OldCcerBefore, _) => "2017-03-14".to_owned(),
        (Name::OldCcerUntil, _) => "2024-12-31".to_owned(),
        (
            Name::BuyerDeadline | Name::SellerDeadline | Name::ReserveAccount | Name::TradingFee,
            _,
        ) => "0".to_owned(),
        (Name::BuyerCover, _) => "reserve,fees".to_owned(),
        (Name::SellerCover, _) => "registered,reserve".to_owned(),
        (Name::CarryOverSalesFrom, _) => format!("{}-01-01", year - 1),
        (Name::CarryOverDeadline, _) => format!("{}-06-10", year + 1),
        (Name::CarryOverCutOff, _) => format!("{year}-12-31"),
        (Name::CarryOverYears, _) => format!("{}-{}", (year - 2).max(2019), (year - 1).max(2019)),
        (Name::Controls, _) => "strict".to_owned(),
        (Name::CoverLimit, _) => "10000000".to_owned(),
        (Name::MarginVolume, _) => "1000".to_owned(),
        (Name::PreAllocationShareIndustry, ..=2025) => "70".to_owned(),
        (Name::PreAllocationShareIndustry, _) => "50".to_owned(),
        (Name::IndexWeights, _) => match date_of(day).map_or(0, Date::yyyymmdd) {
            ..20_230_828 => "2020=100".to_owned(),
            20_260_105.. => "2025=100".to_owned(),
            _ => "none".to_owned(),
        },
    }
}

/// The controls, which keep their default values.
pub(super) const FIXED: [Name; 5] = [
    Name::Controls,
    Name::ExtraControls,
    Name::PrivatePledges,
    Name::SecondPerson,
    Name::ShortBankHold,
];

pub(super) fn of_year(year: u32) -> Scope {
    ComplianceYear::from_year(year).map_or(Scope::All, Scope::Year)
}

impl Model {
    /// Number of the first day that is not decided for a parameter; none while any is free.
    pub(super) fn first_free_day(&self, name: Name) -> Option<i64> {
        match BY_TRADE_DATE.contains(&name) {
            true => self.days.keys().next_back().map(|last| day_number(*last) + 1),
            false => Some(beijing_day(self.now)),
        }
    }

    pub(super) fn set_parameter(
        &mut self,
        setting: &Setting,
        valid_from: Option<Date>,
        document: &str,
    ) -> Outcome {
        if FIXED.contains(&setting.name())
            && setting.value().to_string() != default_of(setting.name(), Scope::All, 0)
            && !self.plants(Planted::ControlSwitchedOff)
        {
            return refuse(Reason::OutOfRange, "value");
        }
        if setting.name() == Name::ReserveAccount
            && let Some(account) = written::account(&setting.value().to_string())
        {
            self.check_open(account, "value")?;
            if self.kind_of(account) != Some(AccountKind::Institution) {
                return refuse(Reason::AccountKind, "value");
            }
        }
        if let Scope::Instrument(instrument) = setting.scope()
            && !self.instruments.contains_key(&instrument)
        {
            return refuse(Reason::WrongInstrument, "instrument");
        }
        check_text(document, 200, "document")?;
        let free = self.first_free_day(setting.name()).unwrap_or(i64::MIN);
        let begins = valid_from.map_or(free.max(beijing_day(self.now)), day_number);
        if begins < free {
            return refuse(Reason::ParameterInUse, "valid_from_date");
        }
        if self.is_implausible(setting, begins) {
            return refuse(Reason::Implausible, "value");
        }
        if self.parameters.len() >= 2_000 {
            return refuse(Reason::TooLong, "name");
        }
        let row = ParameterRow {
            number: self.parameters.len() as u64 + 1,
            setting: setting.clone(),
            valid_from: date_of(begins).expect("a day of the calendar"),
            document: document.to_owned(),
            decided_at: self.now,
        };
        self.parameters.push(row.clone());
        Ok(Receipt::Parameter(Box::new(row)))
    }

    /// The value on the day of that number, as the table writes it.
    pub(super) fn parameter(&self, name: Name, scope: Scope, day: i64) -> String {
        let begun = self.parameters.iter().filter(|row| {
            row.setting.name() == name
                && [scope, Scope::All].contains(&row.setting.scope())
                && day_number(row.valid_from) <= day
        });
        let is_own = |row: &ParameterRow| {
            row.setting.scope() == scope && !self.plants(Planted::RowForAllBeatsOwn)
        };
        match begun.max_by_key(|row| (is_own(row), row.valid_from, row.number)) {
            Some(row) => row.setting.value().to_string(),
            None => default_of(name, scope, day),
        }
    }

    pub(super) fn parameter_today(&self, name: Name, scope: Scope) -> String {
        self.parameter(name, scope, beijing_day(self.now))
    }

    /// Of a parameter whose value is a day.
    pub(super) fn date_today(&self, name: Name, scope: Scope) -> Date {
        Date::parse(&self.parameter_today(name, scope)).expect("a parameter that is a date")
    }

    pub(super) fn is_on(&self, switch: Name) -> bool {
        self.parameter_today(switch, Scope::All) == "on"
    }

    /// A share of some tonnes as it stands today, rounded down.
    pub(super) fn share_today(&self, name: Name, scope: Scope, tonnes: i128) -> i128 {
        tonnes * written::hundredths(&self.parameter_today(name, scope)) / 10_000
    }

    fn parameter_of_trades(&self, name: Name, of: InstrumentCode, date: Date) -> String {
        self.parameter(name, Scope::Instrument(of), day_number(date))
    }

    pub(super) fn is_trading_day(&self, date: Date) -> bool {
        let year = of_year(date.yyyymmdd() / 10_000);
        let closed = self.parameter(Name::ClosedDays, year, day_number(date));
        !is_weekend(date) && !self.holidays.contains(&date) && !written::names_day(&closed, date)
    }

    /// The least that a block trade has.
    pub(super) fn block_threshold(&self, of: InstrumentCode, date: Date) -> i64 {
        written::tonnes(&self.parameter_of_trades(Name::BlockThreshold, of, date))
    }

    /// Lowest and highest price in fen, rounded half up to the tick. An auction has its notice
    /// in the place of band and hours.
    pub(super) fn band(&self, kind: TradeKind, of: InstrumentCode, date: Date) -> (i64, i64) {
        let name = match kind {
            TradeKind::Listed => Name::ListedBand,
            TradeKind::Block | TradeKind::Auction => Name::BlockBand,
        };
        self.around(self.close_before(of, date), &self.parameter_of_trades(name, of, date))
    }

    /// The lowest and the highest price of a repo, in fen.
    pub(super) fn repo_band(&self, of: InstrumentCode) -> (i64, i64) {
        let band = self.parameter_today(Name::BlockBand, Scope::Instrument(of));
        self.around(self.credit_price(of), &band)
    }

    pub(super) fn around(&self, Price(close): Price, band: &str) -> (i64, i64) {
        let band = written::hundredths(band) as i64;
        let half = if self.plants(Planted::LimitsRoundedDown) { 0 } else { 5_000 };
        let of_close = |hundredths: i64| (close * hundredths + half) / 10_000;
        (of_close(10_000 - band), of_close(10_000 + band))
    }

    /// The first and the last millisecond of each stretch in which such trades are made.
    pub(super) fn hours_ms(
        &self,
        kind: TradeKind,
        of: InstrumentCode,
        date: Date,
    ) -> Vec<[i64; 2]> {
        let name = match kind {
            TradeKind::Listed => Name::ListedHours,
            TradeKind::Block | TradeKind::Auction => Name::BlockHours,
        };
        stretches_ms(&self.parameter_of_trades(name, of, date), date)
    }
}

/// The first and the last millisecond of each stretch of some hours of a day.
pub(super) fn stretches_ms(hours: &str, date: Date) -> Vec<[i64; 2]> {
    let midnight = beijing_midnight_ms(date);
    let in_ms = |(first, last): (i64, i64)| {
        [midnight + first * 1_000, midnight + (last * 1_000 + 999).min(DAY_MS - 1)]
    };
    written::hours(hours).into_iter().map(in_ms).collect()
}

/// Scopes that a parameter is asked for.
fn scopes(model: &Model, name: Name) -> Vec<Scope> {
    match name {
        Name::Repos
        | Name::SecondPerson
        | Name::Persons
        | Name::CcerBridge
        | Name::OldCcerBefore
        | Name::OldCcerUntil
        | Name::BuyerDeadline
        | Name::SellerDeadline
        | Name::BuyerCover
        | Name::SellerCover
        | Name::ReserveAccount
        | Name::MustCover
        | Name::TradingFee
        | Name::IndexWeights
        | Name::Controls
        | Name::CoverLimit
        | Name::RepaymentDays
        | Name::GraceDays
        | Name::ShortBankHold
        | Name::SaleProceeds
        | Name::ExtraControls
        | Name::PrivatePledges
        | Name::MinimumGroup => vec![Scope::All],
        _ if name == Name::MarginVolume
            || name != Name::ClosedDays && BY_TRADE_DATE.contains(&name) =>
        {
            model.instruments.keys().copied().map(Scope::Instrument).chain([Scope::All]).collect()
        }
        _ => (2019..=2027).map(of_year).collect(),
    }
}

/// The rows, what stands before, on and after the day on which each begins, and price limits.
pub(super) fn compare_parameters(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let found: Vec<_> = ledger.parameter_rows().cloned().collect();
    same(|| "rows of parameters".to_owned(), &model.parameters, &found)?;
    for name in Name::ALL.iter().copied() {
        let rows = model.parameters.iter().filter(|row| row.setting.name() == name);
        let begins = rows.map(|row| day_number(row.valid_from));
        let days = begins.flat_map(|day| day - 1..=day + 1).chain([beijing_day(model.now)]);
        let days = days.filter(|day| *day >= model.founded_on);
        for (day, date) in days.filter_map(|day| Some((day, date_of(day)?))) {
            for scope in scopes(model, name) {
                let found = ledger.parameter(name, scope, date).to_string();
                let what = || format!("{name} of {scope:?} on {date}");
                same(what, &model.parameter(name, scope, day), &found)?;
            }
        }
    }
    for date in model.dates() {
        for instrument in model.days[&date].instruments.iter().copied() {
            let of = |kind| {
                let (low, high) = model.band(kind, instrument, date);
                Some((Price(low), Price(high)))
            };
            let expected =
                PriceLimits { listed: of(TradeKind::Listed), block: of(TradeKind::Block) };
            let found = ledger.price_limits(instrument, date, model.close_before(instrument, date));
            same(|| format!("price limits of {instrument} on {date}"), &expected, &found)?;
        }
    }
    Ok(())
}
