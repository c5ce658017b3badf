//! The forms for the steps of a settlement day.

use super::input::{
    ACCOUNT, DOCUMENT, INSTRUMENT, OVERVIEW, OWN_PROVINCE, PARTY, QUANTITY, REASON, input, lookup,
};
use super::{EXCHANGE, Input, Lookup, OFFICER, Operation, PROVINCE, Source, Unit, form};

const SHOW: &str = "day show --date={date}";
const CLEARING: &str = "day clearing --date={date}";
const HELD: &str = "day held --date={date}";
const READ_TRADES: &str = "day submit --dry-run --date={date} --trades={trades}";
const DAYS: Lookup = lookup("day list --page-size=60", "days", "date").details(&["state"]);
pub(super) const DAY: Input = input("date", "Settlement day").chosen(DAYS);

const fn day_that_is(states: &'static [&'static str]) -> Input {
    DAY.chosen(DAYS.only("state", states))
}

pub(super) const OPEN_DAY: Input = day_that_is(&["OPEN"]);
pub(super) const FINAL_DAY: Input = day_that_is(&["FINAL"]);
pub(super) const SINGLE_TRADE: Input = input("trade", "File with exactly one trade");
const DELIVERED_DAY: Input = day_that_is(&["DELIVERED"]);
const TRADES: Input = input("trades", "File of the day's trades")
    .hint("An Excel or WPS workbook, or CSV.")
    .required();
const HELD_TRADES: Input = input("trades", "Trade numbers")
    .hint("Separate several with commas.")
    .from(Source::AllOf(lookup(HELD, "held_trades", "trade_number")));
pub(super) const TRADE: Input = input("trade", "Trade number");

pub(super) const OPERATIONS: &[Operation] = &[
    form("day run", "SettleDay", "Settle a day")
        .inputs(&[input("date", "Trading day"), TRADES])
        .effect("The trades below are all the trades of {date}. They are delivered against payment, and the day is finalized. Afterwards, only two registry officers can correct a trade.")
        .template("trades"),
    form("day open", "OpenDay", "Open a settlement day")
        .inputs(&[input("date", "Trading day"), input("topup-window", "Time to top up held trades").hint("Two hours if you leave it empty, and at most 7 days.")])
        .effect("The exchange can then send the trades of {date}. An earlier trading day that was not opened can no longer be settled, and firms can no longer object to the last day's statements. Skipping a trading day or a top-up time of more than a day needs a second officer."),
    form("auction announce", "AnnounceAuction", "Announce an auction").or_performs("AuthorityAuction").except(&[OFFICER])
        .inputs(&[
            OWN_PROVINCE.only_for(&[PROVINCE]),
            input("date", "Trading day"),
            ACCOUNT.named("account", "Applicant's account number").only_for(&[EXCHANGE]),
            ACCOUNT.known(lookup("compliance province", "", "account_id")).only_for(&[PROVINCE]),
            input("side", "Side"),
            INSTRUMENT,
            QUANTITY,
            input("lowest-price", "Lowest price").unit(Unit::YuanPerTonne),
            input("highest-price", "Highest price").unit(Unit::YuanPerTonne),
            input("hours", "Hours").hint("Beijing time, such as 10:00-11:00. The whole day if you leave it empty."),
            input("reference", "Number of the notice"),
        ])
        .effect("An auction of {quantity} of {instrument} on {date} is registered, and its trades must keep to these terms. A province's auction is registered only once a registry officer approves."),
    form("price set-previous-close", "PreviousClose", "Set a previous close after a gap in trading")
        .inputs(&[OPEN_DAY, INSTRUMENT, input("price", "Previous closing price").unit(Unit::YuanPerTonne), DOCUMENT])
        .effect("The price limits of {instrument} on {date} are computed from {price} once an officer approves. That price also becomes the close if the day has no listed trade."),
    form("day settle", "SettleTrade", "Settle one trade immediately")
        .inputs(&[OPEN_DAY, SINGLE_TRADE])
        .effect("The trade below is delivered against payment immediately, as a trade of {date}. If allowances or money are short, nothing moves and the trade is not held.")
        .template("trades"),
    form("day submit", "SubmitTrades", "Upload a day's trades")
        .inputs(&[day_that_is(&["OPEN", "DISPUTED"]), TRADES, input("only-missing", "Send only the trades that the registry does not have")])
        .effect("The trades below are sent for {date}. No trade is accepted twice.")
        .template("trades"),
    form("day manifest", "SubmitManifest", "Declare that all trades are sent")
        .inputs(&[day_that_is(&["OPEN", "DISPUTED"]), TRADES, input("any-order", "The file lists the trades in another order")])
        .effect("{date} is closed with the trades of this file, and no further trade can be added. This fixes the closing prices, which can cause margin calls on pledges.")
        .showing(&[READ_TRADES]),
    form("day clear", "ClearDay", "Run the clearing")
        .inputs(&[day_that_is(&["CLOSED"])])
        .effect("The receipts and payments of {date} are computed, for the exchange to confirm. Nothing is delivered yet.")
        .showing(&[SHOW]),
    form("day confirm", "ConfirmClearing", "Confirm or dispute the clearing")
        .inputs(&[day_that_is(&["CLEARED"]), TRADES, input("dispute", "Dispute the clearing, because this file is right and the registry's trades are wrong")])
        .effect("The clearing of {date} is compared with your file. A confirmation allows the delivery. A dispute stops the day for all participants.")
        .showing(&[CLEARING]),
    form("day compare", "ListTrades", "Compare a file with a day's trades")
        .inputs(&[day_that_is(&["OPEN", "CLOSED", "CLEARED", "DISPUTED"]), TRADES]),
    form("day amend", "AmendTrade", "Replace or void a trade")
        .inputs(&[day_that_is(&["OPEN", "CLOSED", "CLEARED", "DISPUTED", "CONFIRMED"]), TRADE, input("replacement", "File with the corrected trade"), input("void", "Void the trade instead"), REASON])
        .effect("Trade {trade} of {date} is replaced or voided. This cannot be undone.")
        .template("trades"),
    form("day deliver", "DeliverDay", "Deliver a day's trades")
        .inputs(&[day_that_is(&["CONFIRMED"])])
        .effect("The allowances of {date} are delivered against payment. A trade that is short of allowances or money is held. This cannot be undone.")
        .showing(&[SHOW, CLEARING]),
    form("day retry-held", "RetryHeld", "Retry held trades")
        .inputs(&[DELIVERED_DAY, HELD_TRADES])
        .effect("Each of these trades is delivered if its parties now have enough allowances and money.")
        .showing(&[HELD]),
    form("day shorten-topups", "TopupShortening", "End the time to top up earlier")
        .inputs(&[DELIVERED_DAY, input("minutes", "Minutes from now").hint("At least 30."), DOCUMENT])
        .effect("The time to top up the held trades of {date} ends earlier once a second officer approves. Their parties are notified, and still have at least 30 minutes after the approval.")
        .showing(&[HELD]),
    form("day fail-held", "FailHeld", "Fail held trades")
        .inputs(&[DELIVERED_DAY, HELD_TRADES])
        .effect("Each of these trades is covered if the rules allow it, and otherwise fails permanently.")
        .showing(&[HELD]),
    form("cash reserve use", "ReserveUse", "Cover a buyer's shortage from the reserve")
        .inputs(&[DELIVERED_DAY, TRADE.chosen(lookup(HELD, "held_trades", "trade_number").details(&["buyer_account", "reason"])), DOCUMENT])
        .effect("The reserve pays for trade {trade} of {date} once a second officer approves. The buyer then owes that money."),
    form("day statements", "IssueStatements", "Issue a day's statements")
        .inputs(&[DELIVERED_DAY])
        .effect("Every account that traded on {date} gets its statement, and can object to it.")
        .showing(&[SHOW]),
    form("day objection raise", "RaiseObjection", "Object to a day's statement")
        .inputs(&[PARTY, DAY, input("text", "Objection")])
        .effect("The objection to the statement of {date} is recorded, and the registry must answer it.")
        .showing(&["day statement --date={date} --account={account}"]),
    form("day objection resolve", "ResolveObjection", "Answer an objection")
        .inputs(&[ACCOUNT, DAY.chosen(lookup(OVERVIEW, "objections", "date").details(&["text"])), input("text", "Answer")])
        .effect("The objection of {account} for {date} is closed with this answer."),
    form("day finalize", "FinalizeDay", "Finalize a settlement day")
        .inputs(&[DELIVERED_DAY])
        .effect("The settlement of {date} becomes final, and the next day can be opened. This cannot be undone.")
        .showing(&[SHOW]),
    form("day suspend", "Suspension", "Suspend a settlement day")
        .inputs(&[day_that_is(&["OPEN", "CLOSED", "CLEARED", "DISPUTED", "CONFIRMED", "DELIVERED"])])
        .effect("The settlement of {date} stops once a second officer approves."),
    form("day resume", "Resumption", "Resume a settlement day")
        .inputs(&[day_that_is(&["SUSPENDED"])])
        .effect("The settlement of {date} continues once a second officer approves."),
];
