//! The forms for proposals, court orders, corrections and parameters.

use super::compliance::APPROVED_SURRENDER;
use super::input::{
    ACCOUNT, ACCOUNT_FILTER, AMOUNT, ANY_BANK, DOCUMENT, EVIDENCE, INSTRUMENT, QUANTITY, REASON,
    input, lookup,
};
use super::pledges::PLEDGE;
use super::settlement::{DAY, TRADE};
use super::{Input, Lookup, Operation, form};

const SHOW: &str = "control show --proposal={proposal}";
const OPEN_PROPOSALS: Lookup =
    lookup("control list --page-size=100", "proposals", "proposal_id").details(&["maker", "does"]);
const PROPOSAL: Input = input("proposal", "Proposal")
    .chosen(OPEN_PROPOSALS.only("next_command", &["registryctl control approve *"]));

pub(super) const PROPOSALS: &[Operation] = &[
    form("control approve", "Approve", "Approve a proposal")
        .inputs(&[PROPOSAL, input("sha256", "").known(lookup(SHOW, "", "content_sha256"))])
        .effect("Proposal {proposal} is executed immediately, exactly as it is shown below."),
    form("control decline", "Decline", "Decline a proposal")
        .inputs(&[PROPOSAL.chosen(OPEN_PROPOSALS), REASON])
        .effect("Proposal {proposal} ends without effect.")
        .showing(&[SHOW]),
    form("control withdraw", "Withdraw", "Withdraw your proposal")
        .inputs(&[PROPOSAL
            .chosen(OPEN_PROPOSALS.only("next_command", &["registryctl control withdraw *"]))])
        .effect("Proposal {proposal} ends without effect.")
        .showing(&[SHOW]),
    form("control person", "PersonRegistration", "Record the identities of one person")
        .inputs(&[
            input("person", "Staff number or other identifier"),
            input("identities", "All of the person's identities").hint("Such as registry/officer-1, separated by commas. Leave it empty to delete the person's record."),
            DOCUMENT,
        ])
        .effect("The record of {person} is replaced once a second officer approves. One person's identities cannot approve each other's proposals."),
];

const FREEZE: Input = input("freeze", "Freeze").chosen(
    lookup("freeze list --page-size=1000", "freezes", "freeze_id").details(&[
        "account_id",
        "court",
        "document",
    ]),
);
const LAST_DAY: Input = input("until", "Last day of the freeze");

pub(super) const COURT_ORDERS: &[Operation] = &[
    form("freeze impose", "FreezeOrder", "Enter a court freeze")
        .inputs(&[
            input("court", "Court"),
            DOCUMENT,
            ACCOUNT.hint("The whole account is frozen unless you choose an instrument or a bank."),
            INSTRUMENT,
            QUANTITY,
            ANY_BANK,
            AMOUNT,
            PLEDGE.hint("To freeze a pledge, choose it and leave the account empty."),
            LAST_DAY.hint("Until it is lifted, if you leave it empty."),
            input("queue", "Wait behind an earlier freeze of the same assets"),
        ])
        .effect("The freeze by {court} takes effect only when a second officer approves, so find one immediately."),
    form("freeze renew", "FreezeRenewal", "Renew a freeze")
        .inputs(&[FREEZE, LAST_DAY, DOCUMENT])
        .effect("Freeze {freeze} lasts until {until} once a second officer approves."),
    form("freeze lift", "FreezeLifting", "Lift a freeze")
        .inputs(&[FREEZE, DOCUMENT])
        .effect("Freeze {freeze} ends once a second officer approves."),
    form("freeze execute", "FreezeExecution", "Transfer frozen allowances")
        .inputs(&[FREEZE, input("to", "To account"), QUANTITY, DOCUMENT, EVIDENCE])
        .effect("{quantity} of freeze {freeze} pass to {to} once a second officer approves."),
    form("freeze pay", "FrozenMoneyPayment", "Pay out frozen money")
        .inputs(&[FREEZE, AMOUNT, input("payee", "Payee"), DOCUMENT, EVIDENCE])
        .effect("{amount} of freeze {freeze} are paid to {payee} once a second officer approves."),
];

const EVENT: Input = input("event", "Event number")
    .hint("The number of the wrong entry, as the events page shows it.");

pub(super) const CORRECTIONS: &[Operation] = &[
    form("cash reverse", "Reversal", "Reverse a booking of money or allowances")
        .inputs(&[EVENT, DOCUMENT])
        .effect("Event {event} is reversed in full once a second officer approves."),
    form("day reverse-trade", "TradeReversal", "Reverse a delivered trade")
        .inputs(&[DAY, TRADE, DOCUMENT])
        .effect("The buyer of trade {trade} of {date} returns the allowances, and the seller returns the money, once a second officer approves."),
    form("day correct-trade", "TradeCorrection", "Rebook or add a trade of an earlier day")
        .inputs(&[super::settlement::FINAL_DAY, super::settlement::SINGLE_TRADE, DOCUMENT])
        .effect("The trade in the file is booked for {date}, in place of the trade with its number, once a second officer approves.")
        .template("trades"),
    form("compliance correct-emissions", "EmissionsCorrection", "Correct recorded emissions")
        .inputs(&[
            ACCOUNT_FILTER, input("corrects", "Entry to correct").chosen(
                lookup("compliance emissions --account={account} --page-size=1000", "emissions", "emissions_id").details(&["account_id", "year", "verified_tco2e"]),
            ),
            QUANTITY.named("tonnes", "Verified emissions"),
            DOCUMENT,
            EVIDENCE,
        ])
        .effect("{tonnes} replace the figure of entry {corrects} once a second officer approves."),
    form("compliance return-excess", "ExcessReturn", "Return an excess surrender")
        .inputs(&[ACCOUNT_FILTER, APPROVED_SURRENDER, QUANTITY, DOCUMENT])
        .effect("{quantity} of surrender {surrender} are returned once a second officer approves."),
    form("parameter set", "ParameterChange", "Change a parameter")
        .inputs(&[
            input("name", "Parameter"),
            input("value", "New value"),
            INSTRUMENT.hint("All instruments if you leave it empty."),
            input("year", "Year").hint("All years if you leave it empty."),
            input("from", "First day of the new value").hint("The earliest possible day if you leave it empty."),
            DOCUMENT,
        ])
        .effect("The new value applies once a second officer approves."),
];
