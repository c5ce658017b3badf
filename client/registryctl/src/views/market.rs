//! The price board.

use registry_client::proto::DailyPrice;

use super::message::columns;
use crate::output::Record;

pub(crate) fn price(price: &DailyPrice) -> Record {
    columns(
        price,
        &[
            "instrument",
            "date",
            "previous_close_yuan",
            "open_yuan",
            "high_yuan",
            "low_yuan",
            "close_yuan",
            "listed_tco2e",
            "listed_yuan",
            "block_tco2e",
            "block_yuan",
        ],
    )
    // The manifest agreed, so the close stands; of delivery it says nothing.
    .with("close_fixed", price.settled)
    .with_detail("settled", price.settled)
    .followed_by(columns(
        price,
        &[
            "listed_lower_limit_yuan",
            "listed_upper_limit_yuan",
            "block_lower_limit_yuan",
            "block_upper_limit_yuan",
        ],
    ))
    .compared_with("previous_close_yuan", &["open_yuan", "high_yuan", "low_yuan", "close_yuan"])
    .narrowed_to(&[
        "date",
        "open_yuan",
        "high_yuan",
        "low_yuan",
        "close_yuan",
        "listed_tco2e",
        "listed_yuan",
        "close_fixed",
    ])
}

/// Among the lines of one day, which differ by their instrument.
pub(crate) fn price_of_a_day(line: &DailyPrice) -> Record {
    let kept = [
        "instrument",
        "open_yuan",
        "high_yuan",
        "low_yuan",
        "close_yuan",
        "listed_tco2e",
        "close_fixed",
    ];
    price(line).narrowed_to(&kept)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::Page;

    #[test]
    fn the_limits_stand_behind_the_columns_that_spreadsheets_had_before() {
        let sheet = Page::default().list("prices", &[], price).into_sheet(None).expect("a sheet");
        let end = "block_yuan,close_fixed,settled,listed_lower_limit_yuan,listed_upper_limit_yuan,\
                   block_lower_limit_yuan,block_upper_limit_yuan\n";
        assert!(sheet.ends_with(end), "{sheet}");
    }

    #[test]
    fn a_fixed_close_is_not_called_a_settled_one() {
        let record = price(&DailyPrice { settled: true, ..Default::default() });
        assert_eq!(record.words("close_fixed"), "yes");
        let json = record.into_json();
        assert_eq!((&json["close_fixed"], &json["settled"]), (&true.into(), &true.into()));
    }
}
