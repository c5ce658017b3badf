//! The messages of declared emissions.

crate::messages! {
    "emissions";
    invalid_month() = "month must be 1 to 12";
    month_not_over(last_day: Day) = "the month ends on {last_day}; declare it after that day";
    months_missing() = "months is missing";
    too_many_declarations(request_limit: Integer, year_limit: Integer, recorded: Integer) =
        "a request has at most {request_limit} months, and a firm's year at most {year_limit} \
         declarations; {recorded} are recorded";
    month_repeated(month: Integer, installation: Text) =
        "month {month} of {installation} appears twice; give it once";
    month_not_declared(month: Integer, installation: Text) =
        "month {month} of {installation} is not declared, so there is nothing to correct";
    month_declared(declaration: Integer, month: Integer, installation: Text) =
        "declaration {declaration} is in force for month {month} of {installation}; a correction \
         must name it";
    unknown_factor(factor: Text) =
        "{factor} is not the name of a factor; list the factors to see the names";
    years_reversed() = "last_year is before first_year";
    factor_out_of_range(factor: Text, smallest: Text, largest: Text) =
        "the value of {factor} must be from {smallest} to {largest}";
    too_many_factors(limit: Integer) = "at most {limit} rows of factors can be set";
    not_a_figure(field: Text) = "{field} must be a number without a sign, such as 1234.5";
    figure_too_large(field: Text) = "{field} must be less than 10,000,000,000";
    too_many_decimals(field: Text) = "{field} has more than six decimals; round it";
    capacity_not_positive(installation: Text) =
        "the capacity of {installation} must be greater than 0";
    too_many_hours(installation: Text, hours: Text) =
        "{installation} cannot run for more than the period's {hours} hours";
    hours_missing(installation: Text) = "the peak factor of {installation} needs its running hours";
    heat_not_used(installation: Text) =
        "{installation} is not a generating unit; leave the heat empty";
    unknown_installation(account: Integer, installation: Text) =
        "account {account} has no installation {installation}; check the name, or have the \
         province add it to its list of emitters";
    no_consent(account: Integer, bank: Text) =
        "account {account} does not let bank {bank} see its intensity today; ask the firm for this \
         consent";
    invalid_period() = "the months must be 1 to 12 and in order, and the base year must be earlier";
    no_output_declared(account: Integer, year: Integer) =
        "account {account} has declared no output for these months of {year}";
    base_year_not_over(start: Day) = "the base year must have ended before {start}";
    too_many_measures(limit: Integer) = "a firm can record at most {limit} measures";
    unknown_measure(account: Integer, measure: Integer) =
        "account {account} has no measure {measure}";
    measure_started_later(start: Day, year: Integer) =
        "the measure started on {start}, after the year {year}";
    no_verified_output(installation: Text, year: Integer) =
        "{installation} has no verified output for {year}";
}
