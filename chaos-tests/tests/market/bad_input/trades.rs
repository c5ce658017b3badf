//! Single trades with a malformed or impossible value.

use registry_client::proto::{Trade, TradeKind};
use tonic::Code;
use tonic::Code::{InvalidArgument, NotFound};

use super::{Bench, immediate, trade};

type Row = (&'static str, fn(&mut Trade), (Code, &'static str, &'static str));

const ROWS: &[Row] = &[
    ("number 0", |t| t.trade_number = 0, (InvalidArgument, "FIELD_MISSING", "trade.trade_number")),
    ("no kind", |t| t.kind = 0, (InvalidArgument, "FIELD_MISSING", "trade.kind")),
    ("unknown kind", |t| t.kind = 77, (InvalidArgument, "MALFORMED", "trade.kind")),
    (
        "-10 t",
        |t| t.quantity_tco2e = -10,
        (InvalidArgument, "NOT_POSITIVE", "trade.quantity_tco2e"),
    ),
    (
        "price 0",
        |t| t.price_yuan = "0".into(),
        (InvalidArgument, "NOT_POSITIVE", "trade.price_yuan"),
    ),
    (
        "price -43",
        |t| t.price_yuan = "-43".into(),
        (InvalidArgument, "NOT_POSITIVE", "trade.price_yuan"),
    ),
    ("no price", |t| t.price_yuan.clear(), (InvalidArgument, "FIELD_MISSING", "trade.price_yuan")),
    (
        "half a tick",
        |t| t.price_yuan = "43.005".into(),
        (InvalidArgument, "TICK", "trade.price_yuan"),
    ),
    (
        "price 1e9",
        |t| t.price_yuan = "1e9".into(),
        (InvalidArgument, "NOT_A_DECIMAL", "trade.price_yuan"),
    ),
    (
        "price NaN",
        |t| t.price_yuan = "NaN".into(),
        (InvalidArgument, "NOT_A_DECIMAL", "trade.price_yuan"),
    ),
    (
        "full-width price",
        |t| t.price_yuan = "４３".into(),
        (InvalidArgument, "NOT_A_DECIMAL", "trade.price_yuan"),
    ),
    (
        "price beyond all money",
        |t| t.price_yuan = "92233720368547758.08".into(),
        (InvalidArgument, "OUT_OF_RANGE", "trade.price_yuan"),
    ),
    (
        "no buyer",
        |t| t.buyer_account = 0,
        (InvalidArgument, "FIELD_MISSING", "trade.buyer_account"),
    ),
    (
        "impossible seller",
        |t| t.seller_account = u64::MAX,
        (NotFound, "UNKNOWN_ACCOUNT", "trade.seller_account"),
    ),
    (
        "no instrument",
        |t| t.instrument.clear(),
        (InvalidArgument, "FIELD_MISSING", "trade.instrument"),
    ),
    (
        "small letters",
        |t| t.instrument = "cea-2020".into(),
        (NotFound, "WRONG_INSTRUMENT", "trade.instrument"),
    ),
    (
        "quantity x price overflows",
        |t| (t.kind, t.quantity_tco2e) = (TradeKind::Block.into(), i64::MAX),
        (InvalidArgument, "OUT_OF_RANGE", "trade.quantity_tco2e"),
    ),
    ("no time", |t| t.traded_at_ms = 0, (InvalidArgument, "TRADE_TIME", "trade.traded_at_ms")),
];

pub(super) async fn tables(bench: &mut Bench) {
    for (what, change, expected) in ROWS {
        let mut changed = trade(900);
        change(&mut changed);
        let outcome = bench.exchange.settle_trade(immediate("", changed)).await;
        bench.refusals.row(&format!("trade: {what}"), outcome, *expected).await;
    }
}
