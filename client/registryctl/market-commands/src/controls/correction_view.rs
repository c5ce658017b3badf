//! Describes corrections and officers' orders for the checker. Each description completes the
//! sentence "it would …".

use std::collections::BTreeSet;

use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    AccountSectors, ExcessReturn, MaxSecuredAmount, OfficerOrder, PendingRecall,
    PersonRegistration, Reversal, ReversalKind, SecurityTaking, TopupShortening, TradeCorrection,
    TradeReversal,
};
use registry_presentation::output::Record;
use registry_presentation::views::{message, word};
use registry_presentation::words::{grouped, moment};
use registry_presentation::{language, sentence};

/// Returns the order's kind and all of its fields, or `None` for a kind of order that only a newer
/// release knows.
pub(super) fn order_content(order: &OfficerOrder) -> Option<Record> {
    let (kind, _) = message::alternative(order, "order")?;
    let english = kind.replace('_', " ");
    let title = language::chosen().field(&kind).unwrap_or(&english).to_owned();
    let record = Record::default().with_words("order", english, title);
    Some(record.and(message::alternative_record(order, "order")))
}

pub(super) fn order(order: &OfficerOrder) -> String {
    match &order.order {
        None => {
            "perform an operation that this release does not know; upgrade before you approve it"
                .to_owned()
        }
        Some(Order::BankOpening(of)) => {
            let (bank, name) = (of.bank_id, &of.name);
            sentence!("admit settlement bank {bank} ({name})")
        }
        Some(Order::InstrumentRegistration(of)) => {
            let (instrument, price) = (&of.instrument, &of.reference_price_yuan);
            sentence!("register {instrument} at the reference price of {price} yuan")
        }
        Some(Order::LastUsableDay(of)) => match (&of.instrument, of.usable_until_date.as_str()) {
            (instrument, "") => sentence!("remove the last usable day of {instrument}"),
            (instrument, date) => sentence!("make {date} the last usable day of {instrument}"),
        },
        Some(Order::Holidays(of)) => {
            let dates = of.dates.join(", ");
            sentence!("replace the list of holidays with [{dates}]")
        }
        Some(Order::DayOpening(of)) if of.topup_window_ms == 0 => {
            let date = &of.date;
            sentence!("open settlement day {date} with the default top-up window")
        }
        Some(Order::DayOpening(of)) => {
            let (date, minutes) = (&of.date, grouped(of.topup_window_ms / 60_000));
            sentence!("open settlement day {date} with a top-up window of {minutes} minutes")
        }
        Some(Order::Fee(of)) => {
            let (account, yuan, document) = (of.account_id, grouped(&of.amount_yuan), &of.document);
            sentence!("charge account {account} a fee of {yuan} yuan ({document})")
        }
        Some(Order::SuspenseAllocation(of)) => {
            let (account, yuan, document) = (of.account_id, grouped(&of.amount_yuan), &of.document);
            sentence!("credit {yuan} yuan from suspense to account {account} ({document})")
        }
        Some(Order::SuspenseReturn(of)) => {
            let (bank, yuan, document) = (of.bank_id, grouped(&of.amount_yuan), &of.document);
            sentence!("send back {yuan} yuan from suspense at bank {bank} ({document})")
        }
        Some(Order::ProvinceAssignment(of)) => {
            let (account, province, document) = (of.account_id, of.province, &of.document);
            sentence!("assign account {account} to province {province} ({document})")
        }
        Some(Order::Emissions(of)) => {
            let (account, year, tonnes) = (of.account_id, of.year, grouped(of.verified_tco2e));
            sentence!("record emissions of {tonnes} t for account {account} in {year}")
        }
        Some(Order::CarryOverRefusal(of)) => {
            let (application, account, reason) = (of.application_id, of.account_id, &of.reason);
            sentence!(
                "decline carry-over application {application} of account {account} ({reason})"
            )
        }
        Some(Order::PledgeRefusal(of)) => {
            let pledge = of.pledge_id;
            sentence!("decline pledge {pledge}, which its bank has accepted")
        }
    }
}

pub(super) fn reversal(of: &Reversal) -> String {
    let Reversal { event, account_id: account, bank_id: bank, instrument, document, .. } = of;
    let (yuan, tonnes) = (grouped(&of.amount_yuan), grouped(of.quantity_tco2e));
    match of.kind() {
        ReversalKind::Deposit => sentence!(
            "reverse the deposit of event {event} and take {yuan} yuan from account {account} \
             ({document})"
        ),
        ReversalKind::Fee => sentence!(
            "reverse the fee of event {event} and refund {yuan} yuan to account {account} \
             ({document})"
        ),
        ReversalKind::Issuance => sentence!(
            "reverse the issuance of event {event} and take {tonnes} t of {instrument} from \
             account {account} ({document})"
        ),
        ReversalKind::Allocation => sentence!(
            "reverse the allocation of event {event} and return {tonnes} t of {instrument} from \
             account {account} to the province ({document})"
        ),
        ReversalKind::Recall => sentence!(
            "reverse the recall of event {event} and return {tonnes} t of {instrument} to account \
             {account} ({document})"
        ),
        ReversalKind::Surrender => sentence!(
            "reverse the approval of event {event}, so that the province must decide again on the \
             surrender of {tonnes} t of {instrument} from account {account} ({document})"
        ),
        ReversalKind::EntrustedSurrender => sentence!(
            "reverse the surrender of event {event} for account {account} and return {tonnes} t \
             of {instrument} to the province ({document})"
        ),
        ReversalKind::LockTaking => sentence!(
            "reverse event {event}, take {tonnes} t of {instrument} from account {account} and \
             lock them again for the clearing house ({document})"
        ),
        ReversalKind::Withdrawal => sentence!(
            "reverse the confirmation of event {event}, so that bank {bank} must pay or reject the \
             withdrawal of {yuan} yuan from account {account} again ({document})"
        ),
        ReversalKind::SuspenseAllocation => sentence!(
            "reverse event {event} and move {yuan} yuan from account {account} back to suspense \
             ({document})"
        ),
        ReversalKind::SuspenseDeposit | ReversalKind::ReserveFunding => sentence!(
            "reverse event {event}, in which {yuan} yuan entered the market at bank {bank} \
             ({document})"
        ),
        ReversalKind::SuspenseReturn
        | ReversalKind::ReservePayout
        | ReversalKind::FeePayout
        | ReversalKind::ProceedsPayout => sentence!(
            "reverse event {event}, in which {yuan} yuan left the market at bank {bank} ({document})"
        ),
        ReversalKind::Unspecified => {
            "perform an operation that this release does not know; upgrade before you approve it"
                .to_owned()
        }
    }
}

pub(super) fn trade_reversal(of: &TradeReversal) -> String {
    let TradeReversal { date, trade_number: trade, document } = of;
    sentence!("reverse trade {trade} of {date} ({document})")
}

pub(super) fn trade_correction(of: &TradeCorrection) -> String {
    let TradeCorrection { date, trade, document } = of;
    let trade = trade.as_ref().map_or(0, |it| it.trade_number);
    sentence!("rebook or add trade {trade} of {date} ({document})")
}

pub(super) fn pending_recall(of: &PendingRecall) -> String {
    let PendingRecall { account_id: account, instrument, document, .. } = of;
    match of.quantity_tco2e {
        0 => {
            sentence!("end the pending recall of {instrument} from account {account} ({document})")
        }
        tonnes => {
            let tonnes = grouped(tonnes);
            sentence!(
                "record that {tonnes} t of {instrument} are still to be recalled from account \
                 {account} ({document})"
            )
        }
    }
}

pub(super) fn excess_return(of: &ExcessReturn) -> String {
    let (tonnes, surrender, document) = (grouped(of.quantity_tco2e), of.surrender_id, &of.document);
    sentence!("return {tonnes} t from surrender {surrender} to the holder ({document})")
}

pub(super) fn security_taking(of: &SecurityTaking) -> String {
    let SecurityTaking { account_id: account, bank_id: bank, instrument, document } = of;
    if !instrument.is_empty() {
        return sentence!(
            "seize the locked proceeds of account {account} at bank {bank} for its debt of \
             {instrument} ({document})"
        );
    }
    sentence!(
        "seize the collateral of account {account} for its debt to the reserve at bank {bank} \
         ({document})"
    )
}

pub(super) fn topup_shortening(of: &TopupShortening) -> String {
    let (date, deadline, document) = (&of.date, moment(of.deadline_ms), &of.document);
    sentence!("end the top-up window of {date} at {deadline} ({document})")
}

pub(super) fn max_secured_amount(of: &MaxSecuredAmount) -> String {
    let (pledge, yuan, document) = (of.pledge_id, grouped(&of.max_secured_yuan), &of.document);
    sentence!("set the maximum secured amount of pledge {pledge} to {yuan} yuan ({document})")
}

pub(super) fn sectors(of: &AccountSectors) -> String {
    let sorted: BTreeSet<_> = of.sectors().collect();
    let names = Vec::from_iter(sorted.iter().map(|sector| sector.as_str_name()));
    let sectors = match names.iter().map(|name| language::in_result(name)).collect() {
        Some::<Vec<_>>(translated) => translated.join("、"),
        None => {
            Vec::from_iter(names.iter().map(|name| word(name, "SECTOR_"))).join(", ").to_lowercase()
        }
    };
    let (account, document) = (of.account_id, &of.document);
    sentence!("record the sectors of account {account} as {sectors} ({document})")
}

pub(super) fn person(of: &PersonRegistration) -> String {
    let (person, identities, document) = (&of.person, of.identities.join(", "), &of.document);
    sentence!("register [{identities}] as the identities of person {person} ({document})")
}
