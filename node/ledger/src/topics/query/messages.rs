//! The messages of reads and published totals.

crate::messages! {
    "query";
    totals_counted_here(date: Day) =
        "the registry computes the totals itself from {date} onwards; specify an earlier day";
    totals_inconsistent() = "the quantity and the amount must both be 0, or both be greater than 0";
    no_closed_day() = "no settlement day is closed so far";
}
