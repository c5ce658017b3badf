//! The messages of parameters.

crate::messages! {
    "parameters";
    year_missing(name: Text) = "{name} is set per year; specify the year";
    year_not_used(name: Text) = "{name} is not set by year; leave the year out";
    instrument_not_used(name: Text) = "{name} is not set by instrument; leave the instrument out";
    too_many_rows(limit: Integer) = "parameters have {limit} rows, no more are allowed";
    reserve_not_an_institution(account: Integer) =
        "account {account} does not belong to an institution; open an institution's account for \
         the reserve";
    value_in_use(name: Text, first: Day) =
        "{name} was already applied on the days before {first} and cannot change for those days; \
         start the new value on that date or later";
    control_is_fixed(name: Text, value: Text) =
        "{name} is always {value}, because it protects the participants' money and allowances; \
         it cannot be changed";
    too_many_dates(count: Integer, limit: Integer) = "{count} dates, at most {limit} are allowed";
    date_too_early(name: Text, earlier: Text, limit: Day) =
        "{name} cannot be before {earlier}, which is {limit}";
    date_too_late(name: Text, later: Text, limit: Day) =
        "{name} cannot be after {later}, which is {limit}";
    due_before_year_ends(year: Integer) =
        "the emissions of {year} cannot be due before that year has ended";
    deadline_in_past(year: Integer) =
        "the deadline for {year} cannot move into the past";
    no_leap_day(year: Integer) = "{year} has no 29 February";
    holiday_before_row(date: Day, from: Day) =
        "{date} would stay a trading day, because the row begins on {from}; let the row begin on \
         {date} or earlier";
    no_reserve_account() =
        "the reserve has no open account; two officers must first set the parameter \
         reserve-account";
    bridge_off() =
        "the CCER bridge is switched off; two officers must first set the parameter ccer-bridge to \
         on";
    ccer_kept_elsewhere() =
        "CCER are held in the CCER registry; have them frozen there to use them as an offset";
    persons_off() =
        "individuals cannot open accounts; two officers must first set the parameter persons to on";
    repos_off() = "the registry has switched repos off; trade at the exchange, or pledge";
    expected_percent(name: Text, least: Text, most: Text) =
        "{name} must be a percentage from {least} to {most} with at most two decimals, such as 7.5";
    expected_tonnes(name: Text, least: Integer) =
        "{name} must be a whole number of tonnes, in digits only, and at least {least}";
    expected_date(name: Text) = "{name} must be a date such as 2026-12-31";
    expected_vintages(name: Text) =
        "{name} must be a range of years within 2019 to 2099, such as 2019-2026";
    expected_hours(name: Text) =
        "{name} must be periods of Beijing time in ascending order, such as \
         09:30-11:30,13:00-15:00";
    expected_days(name: Text) =
        "{name} must be days of the year in ascending order, such as 01-01..01-03,04-06, or none";
    expected_controls(name: Text) = "{name} must be basic or strict";
    expected_switch(name: Text) = "{name} must be on or off";
    expected_number(name: Text, least: Integer, most: Integer) =
        "{name} must be a whole number from {least} to {most}";
    expected_sources(name: Text, first: Text, second: Text) =
        "{name} must be {first}, {second}, both in their order of use with a comma between them, \
         or none";
    expected_weights(name: Text) =
        "{name} must be vintages in ascending order with percentages that add up to 100, such as \
         2024=40,2025=60, or none";
}
