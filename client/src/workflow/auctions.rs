//! Derives auction notices from auction trades, for days on which only the trades are known. The
//! registry requires a notice before it accepts an auction trade.

use std::collections::{BTreeMap, BTreeSet};

use registry_proto::registry::{
    AnnounceAuctionRequest, AuctionNotice, AuctionSide, Consistency, ListAuctionsRequest, Trade,
    TradeKind,
};
use registry_wording::text;

use super::{During as _, WorkflowError};
use crate::ExchangeClient;
use crate::amount::{AmountError, format_fen, parse_fen};

/// Prefix of a derived notice's reference. It shows that the notice was never actually published.
const REFERENCE: &str = "from-trades:";

/// Records the notices that a day's auction trades need.
///
/// Each notice covers the whole day, with exactly the quantity and price range of its trades.
///
/// If an instrument already has a real notice from the exchange or a regulator, no notice is
/// derived, and its trades must comply with the real notice. No request is sent if there are no
/// auction trades.
///
/// # Errors
/// Fails if a price is invalid or a notice is rejected. The call is safe to repeat.
pub async fn announce_auctions(
    exchange: &ExchangeClient,
    date: &str,
    trades: &[Trade],
) -> Result<(), WorkflowError> {
    let needed = notices(date, trades)
        .map_err(|error| WorkflowError::Plan(text!("invalid auction price: {error}")))?;
    if needed.is_empty() {
        return Ok(());
    }
    let step = || text!("announce the auctions of {date}");
    let consistency = Consistency::Linearizable.into();
    let request = ListAuctionsRequest { date: date.to_owned(), consistency };
    let entered = exchange.reads().list_auctions(request).await.during(step)?.auctions;
    let entered: Vec<AuctionNotice> = entered.into_iter().filter_map(|of| of.notice).collect();
    for notice in needed.into_iter().filter(|notice| is_lacking(notice, &entered)) {
        let request = AnnounceAuctionRequest { request_id: String::new(), notice: Some(notice) };
        exchange.announce_auction(request).await.during(step)?;
    }
    Ok(())
}

fn is_lacking(notice: &AuctionNotice, entered: &[AuctionNotice]) -> bool {
    // Compare without the hours, because the registry stores a whole-day notice with different
    // hours than were sent.
    let is_same = |other: &AuctionNotice| {
        *notice == AuctionNotice { hours: notice.hours.clone(), ..other.clone() }
    };
    let mut others = entered.iter().filter(|other| other.instrument == notice.instrument);
    !others.any(|other| other.reference != notice.reference || is_same(other))
}

/// Derives one notice per instrument and auction applicant.
///
/// The applicants are assumed to be the buyers or the sellers, depending on which side has fewer
/// accounts. All notices of an instrument are then on the same side, so they cannot conflict.
fn notices(date: &str, trades: &[Trade]) -> Result<Vec<AuctionNotice>, AmountError> {
    let mut by_instrument: BTreeMap<&str, Vec<&Trade>> = BTreeMap::new();
    for trade in trades.iter().filter(|trade| trade.kind() == TradeKind::Auction) {
        by_instrument.entry(&trade.instrument).or_default().push(trade);
    }
    let mut notices = Vec::new();
    for (instrument, trades) in by_instrument {
        let applicants =
            |side| -> BTreeSet<u64> { trades.iter().map(|trade| applicant(trade, side)).collect() };
        let buys = applicants(AuctionSide::Buy).len() < applicants(AuctionSide::Sell).len();
        let side = if buys { AuctionSide::Buy } else { AuctionSide::Sell };
        for account_id in applicants(side) {
            let (mut quantity_tco2e, mut lowest, mut highest) = (0_i64, i64::MAX, 0);
            for trade in trades.iter().filter(|trade| applicant(trade, side) == account_id) {
                let price_fen = parse_fen(&trade.price_yuan)?;
                quantity_tco2e = quantity_tco2e.saturating_add(trade.quantity_tco2e);
                (lowest, highest) = (lowest.min(price_fen), highest.max(price_fen));
            }
            notices.push(AuctionNotice {
                reference: format!("{REFERENCE}{instrument}"),
                date: date.to_owned(),
                instrument: instrument.to_owned(),
                side: side.into(),
                account_id,
                quantity_tco2e,
                lowest_price_yuan: format_fen(lowest),
                highest_price_yuan: format_fen(highest),
                hours: String::new(),
            });
        }
    }
    Ok(notices)
}

fn applicant(trade: &Trade, side: AuctionSide) -> u64 {
    if side == AuctionSide::Buy { trade.buyer_account } else { trade.seller_account }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(trades: &[(TradeKind, &str, u64, u64, &str)]) -> Vec<AuctionNotice> {
        let trades = trades.iter().map(|(kind, instrument, seller, buyer, price)| Trade {
            kind: (*kind).into(),
            instrument: (*instrument).to_owned(),
            seller_account: *seller,
            buyer_account: *buyer,
            quantity_tco2e: 10,
            price_yuan: (*price).to_owned(),
            ..Default::default()
        });
        notices("2025-03-04", &trades.collect::<Vec<_>>()).expect("prices")
    }

    #[test]
    fn the_side_with_fewer_accounts_has_applied() {
        let notices = of(&[
            (TradeKind::Listed, "CEA-2023", 1, 2, "1.00"),
            (TradeKind::Auction, "CEA-2023", 1, 2, "80.00"),
            (TradeKind::Auction, "CEA-2023", 1, 3, "9.50"),
            (TradeKind::Auction, "CEA-2024", 4, 6, "70.00"),
            (TradeKind::Auction, "CEA-2024", 5, 6, "70.00"),
        ]);
        let told = notices.iter().map(|of| {
            let prices = (of.lowest_price_yuan.as_str(), of.highest_price_yuan.as_str());
            (of.instrument.as_str(), of.side(), of.account_id, of.quantity_tco2e, prices)
        });
        let expected = [
            ("CEA-2023", AuctionSide::Sell, 1, 20, ("9.50", "80.00")),
            ("CEA-2024", AuctionSide::Buy, 6, 20, ("70.00", "70.00")),
        ];
        assert_eq!(told.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn none_is_made_beside_a_published_notice_or_a_second_time() {
        let needed = of(&[(TradeKind::Auction, "CEA-2023", 1, 2, "80.00")]).remove(0);
        let lacks_beside = |change: fn(&mut AuctionNotice)| {
            let mut entered = needed.clone();
            change(&mut entered);
            is_lacking(&needed, &[entered])
        };
        assert!(!lacks_beside(|_| {}));
        assert!(!lacks_beside(|of| (of.reference, of.quantity_tco2e) = ("N-7".to_owned(), 1)));
        assert!(lacks_beside(|of| of.quantity_tco2e = 1), "made from an earlier file");
        assert!(lacks_beside(|of| of.account_id = 9));
        assert!(lacks_beside(|of| of.instrument = "CEA-2024".to_owned()));
    }
}
