//! The forms for emissions, allocations, surrenders, offsets and carry-over.

use super::input::{
    ACCOUNT, DOCUMENT, EVIDENCE, HOLDING, INSTRUMENT, OVERVIEW, OWN_PROVINCE, PARTY, QUANTITY,
    REASON, SECOND_PERSON, YEAR, input, lookup,
};
use super::{Input, Lookup, Operation, PROVINCE, Source, form};

const OBLIGATION: &str = "compliance obligation --account={account} --year={year}";
/// A year for which the form's account has an obligation.
pub(super) const YEAR_OWED: Input = YEAR
    .chosen(lookup(OVERVIEW, "obligations", "year").details(&["shortfall_tco2e", "deadline_date"]));
const SURRENDERS: Lookup =
    lookup("compliance surrenders --page-size=1000", "surrenders", "surrender_id").details(&[
        "account_id",
        "year",
        "instrument",
        "quantity_tco2e",
    ]);
/// An approved surrender of the form's account.
pub(super) const APPROVED_SURRENDER: Input = SURRENDER.chosen(Lookup {
    command: "compliance surrenders --account={account} --page-size=1000",
    ..SURRENDERS.only("state", &["APPROVED"])
});
const SURRENDER: Input =
    input("surrender", "Application to surrender").chosen(SURRENDERS.only("state", &["PENDING"]));
const HELP_REQUEST: Input = SURRENDER.chosen(SURRENDERS.only("state", &["ASKED"]));
const OFFSET: Input = input("offset", "Offset").chosen(
    lookup("offset list --account={account} --page-size=1000", "offsets", "offset_id")
        .details(&["project", "left_tco2e"]),
);
const TARGET: Input = INSTRUMENT.named("to", "Carry over to");

pub(super) const OPERATIONS: &[Operation] = &[
    form("compliance apply", "ApplySurrender", "Surrender allowances or offsets")
        .inputs(&[PARTY, YEAR_OWED, HOLDING, OFFSET.hint("Choose either an instrument or an offset."), QUANTITY, SECOND_PERSON])
        .effect("{quantity} are set aside to cover the emissions of {year}. They are surrendered permanently when the province approves. An offset also needs the confirmation of the CCER registry.")
        .showing(&[OBLIGATION]),
    form("offset release", "ReleaseOffset", "Release an unused offset")
        .inputs(&[PARTY, OFFSET, QUANTITY])
        .effect("{quantity} of offset {offset} are released to the CCER registry, and can no longer be surrendered here."),
    form("compliance ask-help", "AskHelp", "Ask another holder to surrender for you")
        .inputs(&[PARTY, input("helper", "The other holder's account number"), YEAR_OWED, INSTRUMENT, QUANTITY])
        .effect("{helper} is asked to provide {quantity} of {instrument} for the obligation of {account} for {year}."),
    form("compliance give-help", "GiveHelp", "Surrender for another firm")
        .inputs(&[PARTY, HELP_REQUEST.chosen(Lookup { account_in: Some("helper_account_id"), ..SURRENDERS.only("state", &["ASKED"]) }), SECOND_PERSON])
        .effect("Your own allowances are set aside for the other firm's application {surrender}. You lose them when its province approves."),
    form("compliance decline-help", "DeclineHelp", "Decline or withdraw a request to surrender")
        .inputs(&[PARTY, HELP_REQUEST, REASON])
        .effect("The request for help with application {surrender} ends."),
    form("compliance cancel", "CancelUnits", "Cancel allowances voluntarily")
        .inputs(&[PARTY, HOLDING, QUANTITY, input("beneficiary", "Beneficiary"), REASON, SECOND_PERSON])
        .effect("{quantity} of {instrument} are cancelled permanently, and the cancellation is published. It does not count towards any obligation."),
    form("carry-over apply", "ApplyCarryOver", "Apply to carry allowances over")
        .inputs(&[PARTY, HOLDING.named("from", "Carry over from"), TARGET, QUANTITY])
        .effect("{quantity} of {from} are set aside. They become {to} when the registry processes the application.")
        .showing(&["carry-over limit --account={account} --to={to}"]),
    form("carry-over decline", "DeclineCarryOver", "Withdraw or decline a carry-over")
        .inputs(&[
            PARTY,
            input("application", "Application").chosen(
                lookup("carry-over applications --account={account} --page-size=1000", "applications", "application_id")
                    .details(&["from_instrument", "to_instrument", "quantity_tco2e"])
                    .only("state", &["PENDING"]),
            ),
            REASON,
        ])
        .officers_order().effect("Application {application} ends, and its allowances are free again."),
    form("compliance record-emissions", "RecordEmissions", "Record verified emissions")
        .inputs(&[OWN_PROVINCE.only_for(&[PROVINCE]), ACCOUNT, YEAR, QUANTITY.named("tonnes", "Verified emissions"), EVIDENCE.named("file", "Verification report")])
        .officers_order().effect("{account} must then surrender {tonnes} for {year}. Only two registry officers can correct this figure."),
    form("compliance allocate", "Allocation", "Allocate allowances")
        .inputs(&[OWN_PROVINCE, ACCOUNT, input("kind", "Kind of allocation"), INSTRUMENT, QUANTITY, DOCUMENT])
        .effect("{quantity} of {instrument} move from the province's account to {account} once a registry officer approves.")
        .showing(&["compliance province --province={province}"]),
    form("compliance approve", "ApproveSurrender", "Approve a surrender")
        .inputs(&[OWN_PROVINCE, SURRENDER])
        .effect("The allowances of application {surrender} are surrendered. An offset counts only once the CCER registry has confirmed it. You cannot undo the approval."),
    form("compliance decline", "DeclineSurrender", "Decline a surrender")
        .inputs(&[OWN_PROVINCE, SURRENDER, REASON])
        .effect("The allowances of application {surrender} return to their holder."),
    form("compliance entrust", "EntrustedSurrender", "Surrender a firm's withheld allocation")
        .inputs(&[OWN_PROVINCE, ACCOUNT, YEAR, INSTRUMENT, QUANTITY, DOCUMENT])
        .effect("Once a registry officer approves, {quantity} of {instrument} leave the province's account. They are surrendered up to what {account} owes for {year}, and the firm receives the rest."),
    form("compliance transfer", "NonTradeTransfer", "Transfer allowances without a trade")
        .inputs(&[
            input("cause", "Cause"),
            input("from", "From account"),
            input("to", "To account"),
            INSTRUMENT.hint("For a partial transfer."),
            QUANTITY,
            input("all", "Transfer all registered allowances"),
            input("liable", "Account that is liable for unmet obligations"),
            OWN_PROVINCE.only_for(&[PROVINCE]),
            DOCUMENT,
            EVIDENCE,
        ])
        .effect("The allowances pass from {from} to {to} once a registry officer approves."),
    form("compliance entitlement", "GetEntitlement", "Show the due and given allowances")
        .inputs(&[OWN_PROVINCE.only_for(&[PROVINCE]), PARTY, YEAR]),
    form("compliance carry-entitlement", "CarriedEntitlements", "Record an allocation of the previous system")
        .inputs(&[
            ACCOUNT,
            INSTRUMENT,
            QUANTITY.named("given", "Already given").allowing_zero(),
            QUANTITY.named("withheld", "Already withheld").allowing_zero(),
            QUANTITY.named("final-allocation", "Final allocation, if decided").allowing_zero(),
            DOCUMENT,
        ])
        .effect("Once a second officer approves, {given} of {instrument} count as given to {account} by the previous system. No allowances move."),
    form("compliance pending-recall", "PendingRecall", "Record allowances that are still to be recalled")
        .inputs(&[ACCOUNT, INSTRUMENT, QUANTITY.allowing_zero().hint("Enter 0 to cancel the pending recall."), DOCUMENT])
        .effect("The pending recall of {instrument} from {account} is set to {quantity} once a second officer approves. While a recall is pending, the firm cannot move allowances to its trading position, pledge them, lock them or give them away."),
    form("compliance recall", "Recall", "Recall allowances")
        .inputs(&[ACCOUNT, HOLDING, QUANTITY, DOCUMENT])
        .effect("{quantity} of {instrument} are recalled from {account} once a second officer approves."),
    form("carry-over fix-limits", "CarryOverLimits", "Set carry-over limits from a file")
        .inputs(&[input("file", "File of the firms"), TARGET, DOCUMENT])
        .effect("The firms' limits for carrying over to {to} are set once a second officer approves.")
        .template("carry-over"),
    form("carry-over process", "CarryOverProcessing", "Process carry-over applications")
        .inputs(&[
            input("applications", "Application numbers").hint("All pending applications. Remove those that you do not want to process.").from(Source::AllOf(lookup("carry-over applications --page-size=1000", "applications", "application_id").only("state", &["PENDING"]))).required(), DOCUMENT,
        ])
        .effect("The applications are carried out once a second officer approves."),
];
