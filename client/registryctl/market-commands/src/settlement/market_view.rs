//! Formats the price board, auctions, and the totals of trades that were made before this registry
//! began.

use registry_client::proto::{Auction, AuctionNotice, DailyPrice, EarlierTotals};
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;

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
    // `settled` only means that the closing price is fixed, which happens once the exchange's
    // manifest matches the trades. The trades may not be delivered yet.
    .with("close_fixed", price.settled)
    .with_detail("settled", price.settled)
    .followed_by(columns(
        price,
        &[
            "listed_lower_limit_yuan",
            "listed_upper_limit_yuan",
            "block_lower_limit_yuan",
            "block_upper_limit_yuan",
            "auction_tco2e",
            "auction_yuan",
            "opening_price_yuan",
            "code",
            "corrected_trade_count",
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

/// Returns a row for the list of all instruments' prices on one day. The row shows the instrument
/// instead of the date.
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

pub(crate) fn notice(notice: &AuctionNotice) -> Record {
    columns(
        notice,
        &[
            "date",
            "instrument",
            "side",
            "account_id",
            "quantity_tco2e",
            "lowest_price_yuan",
            "highest_price_yuan",
            "hours",
            "reference",
        ],
    )
}

pub(crate) fn auction(auction: &Auction) -> Record {
    columns(auction, &["auction_number"])
        .and(notice(&auction.notice.clone().unwrap_or_default()))
        .and(columns(auction, &["traded_tco2e"]))
        .narrowed_to(&[
            "auction_number",
            "instrument",
            "side",
            "account_id",
            "quantity_tco2e",
            "lowest_price_yuan",
            "traded_tco2e",
        ])
}

pub(crate) fn earlier_totals(totals: &EarlierTotals) -> Record {
    let volumes = [
        ("listed_tco2e", "listed_yuan", &totals.listed),
        ("block_tco2e", "block_yuan", &totals.block),
        ("auction_tco2e", "auction_yuan", &totals.auction),
    ];
    let mut record = columns(totals, &["instrument", "through_date"]);
    for (tonnes, yuan, volume) in volumes {
        let volume = volume.as_ref();
        record = record
            .with(tonnes, volume.map_or(0, |of| of.quantity_tco2e).to_string())
            .with(yuan, volume.map_or("0.00", |of| of.amount_yuan.as_str()));
    }
    record.with("document", totals.document.as_str())
}

#[cfg(test)]
mod tests {
    use registry_presentation::output::Page;

    use super::*;

    #[test]
    fn the_limits_stand_behind_the_columns_that_spreadsheets_had_before() {
        let sheet = Page::default().list("prices", &[], price).into_sheet(None).expect("a sheet");
        let end = "block_yuan,close_fixed,settled,listed_lower_limit_yuan,listed_upper_limit_yuan,\
                   block_lower_limit_yuan,block_upper_limit_yuan,auction_tco2e,auction_yuan,\
                   opening_price_yuan,code,corrected_trade_count\n";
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
