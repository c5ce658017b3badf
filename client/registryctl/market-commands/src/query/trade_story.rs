//! The history of a trade in sentences: each step, and the allowances and cash that it moved.

use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::{Trade, TradeRecord, TradeStatus, TradeStep};
use registry_presentation::language::say;
use registry_presentation::output::Record;
use registry_presentation::say;
use registry_presentation::words::{grouped, moment};

use super::view;

/// Returns a line for each step, oldest first.
pub(crate) fn steps(steps: &[TradeStep]) -> Vec<Record> {
    let mut before: Option<TradeStatus> = None;
    let line = |step: &TradeStep| {
        let record = step.record.clone().unwrap_or_default();
        let told = sentence(&record, before);
        before = Some(record.status());
        let (time, actor) = (moment(step.ledger_time_ms), &step.actor);
        view::step(step).with_text(format!("{time}  {actor}  {}", say(&told)))
    };
    steps.iter().map(line).collect()
}

pub(crate) fn reversal(step: &TradeStep) -> Record {
    let (time, actor, event) = (moment(step.ledger_time_ms), &step.actor, step.event);
    let told = say!("reversed by event {event}: the allowances and the money were returned");
    view::step(step).with_text(format!("{time}  {actor}  {told}"))
}

fn sentence(record: &TradeRecord, before: Option<TradeStatus>) -> String {
    let trade = record.trade.clone().unwrap_or_default();
    let again = before == Some(TradeStatus::Held);
    let sequence = record.sequence;
    match (record.status(), before) {
        (TradeStatus::Accepted, None) if let Some(own) = own_side(&trade) => {
            say!("accepted as number {sequence} of the day: {own}")
        }
        (TradeStatus::Accepted, _) if let Some(own) = own_side(&trade) => say!("corrected: {own}"),
        (TradeStatus::Delivered, _) if let Some(own) = own_side(&trade) => say!("delivered: {own}"),
        (TradeStatus::ReserveCovered, _) if let Some(own) = own_side(&trade) => {
            say!("delivered with money that you owe to the reserve: {own}")
        }
        (TradeStatus::Accepted, None) => taken(&trade, sequence),
        (TradeStatus::Accepted, Some(_)) => replaced(&trade),
        (TradeStatus::Delivered, None) => settled(&trade),
        (TradeStatus::Delivered, Some(_)) => delivered(&trade, again),
        (TradeStatus::ReserveCovered, _) => covered(&trade),
        (TradeStatus::Held, _) => held(&trade, &record.reason, again),
        (TradeStatus::Failed, _) => {
            "failed: the shortage was not topped up in time, and no allowances or cash moved"
                .to_owned()
        }
        (TradeStatus::Voided, _) => {
            "voided: the trade was removed from the settlement day".to_owned()
        }
        (TradeStatus::Unspecified, _) => {
            "changed in a way that this release of registryctl does not recognise".to_owned()
        }
    }
}

/// Describes a firm's side of a trade whose other party is not disclosed.
fn own_side(trade: &Trade) -> Option<String> {
    let (tonnes, instrument, price) =
        (grouped(trade.quantity_tco2e), &trade.instrument, &trade.price_yuan);
    match (trade.buyer_account, trade.seller_account) {
        (_, 0) => Some(say!("purchase of {tonnes} t {instrument} at {price} yuan")),
        (0, _) => Some(say!("sale of {tonnes} t {instrument} at {price} yuan")),
        _ => None,
    }
}

/// Returns the amount that the buyer pays, or an empty string if it cannot be computed.
fn amount(trade: &Trade) -> String {
    let fen = parse_fen(&trade.price_yuan).ok();
    let fen = fen.and_then(|price| price.checked_mul(trade.quantity_tco2e));
    fen.map(|fen| grouped(format_fen(fen))).unwrap_or_default()
}

fn taken(trade: &Trade, sequence: u64) -> String {
    let Trade { buyer_account: buyer, seller_account: seller, instrument, .. } = trade;
    let (tonnes, price, yuan) = (grouped(trade.quantity_tco2e), &trade.price_yuan, amount(trade));
    say!(
        "accepted as number {sequence} of the day: account {buyer} buys {tonnes} t of \
         {instrument} from account {seller} at {price} yuan per tonne, {yuan} yuan in all"
    )
}

fn replaced(trade: &Trade) -> String {
    let Trade { buyer_account: buyer, seller_account: seller, instrument, .. } = trade;
    let (tonnes, price, yuan) = (grouped(trade.quantity_tco2e), &trade.price_yuan, amount(trade));
    say!(
        "corrected: account {buyer} buys {tonnes} t of {instrument} from account {seller} at \
         {price} yuan per tonne, {yuan} yuan in all"
    )
}

fn settled(trade: &Trade) -> String {
    let Trade { buyer_account: buyer, seller_account: seller, instrument, .. } = trade;
    let (tonnes, yuan) = (grouped(trade.quantity_tco2e), amount(trade));
    let (from, to) = (trade.buyer_bank, trade.seller_bank);
    say!(
        "settled immediately: {tonnes} t of {instrument} went from account {seller} to account \
         {buyer}, {yuan} yuan from bank {from} to bank {to}"
    )
}

fn delivered(trade: &Trade, again: bool) -> String {
    let Trade { buyer_account: buyer, seller_account: seller, instrument, .. } = trade;
    let (tonnes, yuan) = (grouped(trade.quantity_tco2e), amount(trade));
    let (from, to) = (trade.buyer_bank, trade.seller_bank);
    match again {
        false => say!(
            "delivered: {tonnes} t of {instrument} went from account {seller} to account {buyer}, \
             {yuan} yuan from bank {from} to bank {to}"
        ),
        true => say!(
            "tried again and delivered: {tonnes} t of {instrument} went from account {seller} to \
             account {buyer}, {yuan} yuan from bank {from} to bank {to}"
        ),
    }
}

fn covered(trade: &Trade) -> String {
    let Trade { buyer_account: buyer, seller_account: seller, instrument, .. } = trade;
    let (tonnes, yuan) = (grouped(trade.quantity_tco2e), amount(trade));
    say!(
        "delivered with money from the reserve: {tonnes} t of {instrument} went from account \
         {seller} to account {buyer} for {yuan} yuan; the buyer owes the shortfall to the \
         reserve"
    )
}

fn held(trade: &Trade, reason: &str, again: bool) -> String {
    let Trade { buyer_account: buyer, seller_account: seller, instrument, .. } = trade;
    let (tonnes, yuan, bank) = (grouped(trade.quantity_tco2e), amount(trade), trade.buyer_bank);
    match (reason, again) {
        ("GOODS_SHORT", false) => say!(
            "held, nothing moved: account {seller} had less than {tonnes} t of {instrument} in \
             its trading position"
        ),
        ("GOODS_SHORT", true) => say!(
            "tried again and still held: account {seller} had less than {tonnes} t of \
             {instrument} in its trading position"
        ),
        ("CASH_SHORT", false) => {
            say!("held, nothing moved: account {buyer} had less than {yuan} yuan at bank {bank}")
        }
        ("CASH_SHORT", true) => say!(
            "tried again and still held: account {buyer} had less than {yuan} yuan at bank {bank}"
        ),
        ("PLEDGED", false) => {
            say!("held, nothing moved: account {seller} has pledged the {instrument} that it sold")
        }
        ("PLEDGED", true) => say!(
            "tried again and still held: account {seller} has pledged the {instrument} that it \
             sold"
        ),
        ("ACCOUNT_FROZEN", false) => {
            say!(
                "held, nothing moved: a court froze account {seller} or {buyer}, or its \
                 allowances"
            )
        }
        ("ACCOUNT_FROZEN", true) => say!(
            "tried again and still held: a court froze account {seller} or {buyer}, or its \
             allowances"
        ),
        ("UNDISCLOSED", _) => {
            "held, nothing moved: the other party could not settle, or a court froze your assets"
                .to_owned()
        }
        (reason, false) => say!("held, nothing moved: {reason}"),
        (reason, true) => say!("tried again and still held: {reason}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(status: TradeStatus, reason: &str, quantity_tco2e: i64) -> TradeStep {
        let trade = Trade {
            trade_number: 7,
            instrument: "CEA-2020".to_owned(),
            buyer_account: 5,
            seller_account: 3,
            buyer_bank: 102,
            seller_bank: 105,
            quantity_tco2e,
            price_yuan: "44.22".to_owned(),
            ..Default::default()
        };
        let record = TradeRecord {
            reversal_event: 0,
            sequence: 12,
            trade: Some(trade),
            status: status.into(),
            reason: reason.to_owned(),
        };
        let actor = "exchange/sh".to_owned();
        TradeStep {
            ledger_time_ms: 1_639_622_400_000,
            actor,
            record: Some(record),
            ..Default::default()
        }
    }

    #[test]
    fn a_step_is_told_in_chinese_behind_its_time_and_actor() {
        use registry_presentation::language::{Language, reading};
        let told = reading(Language::Zh, || steps(&[step(TradeStatus::Accepted, "", 10)]));
        let told = &told[0].sentences()[0];
        assert!(told.contains("exchange/sh") && told.contains("账户 5"), "{told}");
    }

    #[test]
    fn a_trade_s_life_is_told_step_by_step() {
        let all = [
            step(TradeStatus::Accepted, "", 1_000),
            step(TradeStatus::Accepted, "", 100),
            step(TradeStatus::Held, "CASH_SHORT", 100),
            step(TradeStatus::Held, "GOODS_SHORT", 100),
            step(TradeStatus::Delivered, "", 100),
        ];
        let told = steps(&all);
        let expected = [
            "accepted as number 12 of the day: account 5 buys 1,000 t of CEA-2020 from account 3 \
             at 44.22 yuan per tonne, 44,220.00 yuan in all",
            "corrected: account 5 buys 100 t of CEA-2020 from account 3 at 44.22 yuan per tonne, \
             4,422.00 yuan in all",
            "held, nothing moved: account 5 had less than 4,422.00 yuan at bank 102",
            "tried again and still held: account 3 had less than 100 t of CEA-2020 in its trading \
             position",
            "tried again and delivered: 100 t of CEA-2020 went from account 3 to account 5, 4,422.00 \
             yuan from bank 102 to bank 105",
        ];
        for (line, expected) in told.iter().zip(expected) {
            let expected = format!("2021-12-16 10:40:00  exchange/sh  {expected}");
            assert_eq!(line.sentences(), [expected]);
        }
        let once = steps(&[step(TradeStatus::Delivered, "", 100)]);
        assert!(once[0].sentences()[0].contains("settled immediately"));
    }
}
