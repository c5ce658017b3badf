//! The forms for financing with allowances: pledges, repos and locks.

use super::input::{
    ACCOUNT, AMOUNT, ANY_BANK, BANKS, DOCUMENT, EVIDENCE, HOLDING, INSTRUMENT, INSTRUMENTS, PARTY,
    POSITION, QUANTITY, REASON, SECOND_PERSON, input, lookup,
};
use super::settlement::{OPEN_DAY, SINGLE_TRADE};
use super::{BANK, FIRM, Input, Lookup, OFFICER, Operation, Unit, form};

pub(super) const VERIFY: &str = "pledge verify --pledge={pledge}";
const OPEN_PLEDGES: Lookup = lookup("pledge list --open --page-size=1000", "pledges", "pledge_id")
    .details(&["status", "pledgor_account", "instrument", "quantity_tco2e"]);
pub(super) const PLEDGE: Input = input("pledge", "Pledge").chosen(OPEN_PLEDGES);

pub(super) const fn pledge_that_is(states: &'static [&'static str]) -> Input {
    PLEDGE.chosen(OPEN_PLEDGES.only("status", states))
}

const OFFERED: Input = pledge_that_is(&["PROPOSED", "ACCEPTED"]);
const IN_FORCE: Input = pledge_that_is(&["ACTIVE", "MARGIN_CALL", "DEFAULTED", "ENFORCING"]);
/// It comes from the same response as the pledge that is shown, so the ledger rejects the request if
/// the pledge changes after the person has seen it.
const VERSION: Input = input("version", "").known(lookup(VERIFY, "", "version"));

const RUNNING: Input = pledge_that_is(&["ACTIVE", "MARGIN_CALL"]);
const DRAFTS: Lookup = lookup("pledge list --open --page-size=1", "drafts", "draft_id").details(&[
    "bank_id",
    "contract",
    "instrument",
    "quantity_tco2e",
    "principal_yuan",
    "max_secured_yuan",
    "maturity_date",
    "loan_to_value_bp",
    "warning_price_yuan",
    "disposal_price_yuan",
    "cure_period_ms",
]);
/// An assignee's own list does not have the pledge yet, so its number is typed or comes from the inbox.
const AMENDED: Input = input("pledge", "Pledge").hint("The number that your inbox shows.");

const LAST_CLOSE: Lookup = INSTRUMENTS.only("instrument", &["{instrument}"]);
const REFERENCE_PRICE: Input = input("reference-price", "Last closing price")
    .unit(Unit::YuanPerTonne)
    .known(Lookup { key: "last_close_yuan", ..LAST_CLOSE });
const REFERENCE_DATE: Input = input("reference-date", "Day of that price")
    .known(Lookup { key: "last_close_date", ..LAST_CLOSE });
const CONTRACT: Input = input("contract", "Loan contract number");
const PRINCIPAL: Input = AMOUNT.named("principal", "Loan principal");
const MAX_SECURED: Input = AMOUNT
    .named("max-secured", "Maximum secured amount")
    .hint("The bank's claim cannot exceed this amount.");
const MATURITY: Input = input("maturity", "Day on which the loan is due");
const LOAN_TO_VALUE: Input =
    input("loan-to-value-bp", "Maximum loan-to-value ratio").unit(Unit::PerCent);
const CURE_PERIOD: Input = input("cure-period", "Cure period")
    .hint("The time to add collateral after a margin call, or to repay after the due date.")
    .required();
const WARNING_LINE: Input = input("warning-price", "Warning line")
    .unit(Unit::YuanPerTonne)
    .hint("Below this price, the firm is asked for more collateral.");
const DISPOSAL_LINE: Input = input("disposal-price", "Disposal line")
    .unit(Unit::YuanPerTonne)
    .allowing_zero()
    .hint("Only if the contract has one. The registry only records it.");
const TIME_TO_ACCEPT: Input = input("time-to-live", "Time to accept the offer")
    .hint("One day if you leave it empty, and at most 30 days.");

pub(super) const PLEDGES: &[Operation] = &[
    form("pledge propose", "ProposePledge", "Offer a pledge")
        .inputs(&[
            PARTY,
            ANY_BANK.named("bank", "Lending bank"),
            HOLDING,
            POSITION,
            QUANTITY,
            REFERENCE_PRICE,
            REFERENCE_DATE,
            CONTRACT,
            PRINCIPAL,
            MAX_SECURED,
            MATURITY,
            LOAN_TO_VALUE,
            WARNING_LINE,
            DISPOSAL_LINE,
            CURE_PERIOD,
            TIME_TO_ACCEPT,
            SECOND_PERSON,
        ])
        .effect("{quantity} of {instrument} are locked and offered to {bank} as collateral for a loan of {principal}. The pledge takes effect when the bank has accepted it and the registry has activated it. The bank then sees your freezes, restrictions, recalls and any coming shortfall."),
    form("pledge draft", "DraftPledge", "Draft a loan for a firm")
        .inputs(&[input("account", "Borrower's account number"), INSTRUMENT, QUANTITY, CONTRACT, PRINCIPAL, MAX_SECURED.required(), MATURITY, LOAN_TO_VALUE, WARNING_LINE, DISPOSAL_LINE, CURE_PERIOD, TIME_TO_ACCEPT])
        .effect("Your bank offers a loan of {principal} against {quantity} of {instrument}. If the firm accepts, the pledge needs only the registry's activation."),
    form("pledge accept-draft", "AcceptDraft", "Accept a bank's draft of a loan")
        .inputs(&[PARTY, input("draft", "Draft").chosen(DRAFTS), input("bank", "Lending bank").known(Lookup { key: "bank_id", ..DRAFTS.only("draft_id", &["{draft}"]) }), POSITION, SECOND_PERSON])
        .effect("The collateral of draft {draft} is locked. The pledge takes effect when the registry has activated it. The bank then sees your freezes, restrictions, recalls and any coming shortfall."),
    form("pledge repay", "AmendPledge", "Record a partial repayment").except(&[FIRM])
        .inputs(&[RUNNING, VERSION, AMOUNT, DOCUMENT])
        .effect("The debt under pledge {pledge} falls by {amount}. Only the firm's agreement can raise it again. If your bank requires a second person, this becomes a proposal that a colleague must approve.")
        .showing(&[VERIFY]),
    form("pledge amend", "AmendPledge", "Amend, extend or assign a loan")
        .inputs(&[RUNNING, VERSION, PRINCIPAL.hint("Fill in only the terms that change."), MAX_SECURED, MATURITY, WARNING_LINE, DISPOSAL_LINE, ANY_BANK.named("assign-to", "New lender"), DOCUMENT, SECOND_PERSON.only_for(&[FIRM])])
        .effect("The other party is asked to accept these changes of pledge {pledge}. The collateral stays pledged, with its original date.")
        .showing(&[VERIFY]),
    form("pledge propose-sale", "AmendPledge", "Propose an agreed sale of collateral")
        .inputs(&[RUNNING, VERSION, QUANTITY, input("lowest-price", "Lowest price").unit(Unit::YuanPerTonne), DOCUMENT, SECOND_PERSON.only_for(&[FIRM])])
        .effect("If the other party accepts, the exchange may sell up to {quantity} of pledge {pledge} within 30 days. The proceeds repay the loan.")
        .showing(&[VERIFY]),
    form("pledge accept-amendment", "AmendPledge", "Accept an amendment of a loan")
        .inputs(&[AMENDED, VERSION, SECOND_PERSON.only_for(&[FIRM])])
        .effect("You agree to the pending amendment of pledge {pledge}, which is shown below.")
        .showing(&[VERIFY]),
    form("pledge decline-amendment", "DeclineAmendment", "End an amendment or an agreed sale")
        .inputs(&[AMENDED, VERSION])
        .effect("The pending amendment of pledge {pledge} ends. Without one, its agreed sale ends.")
        .showing(&[VERIFY]),
    form("pledge early-default", "AmendPledge", "Ask for an early default").except(&[FIRM])
        .inputs(&[RUNNING, VERSION, AMOUNT.named("claim", "Amount that the firm owes"), input("cause", "Cause in the contract"), EVIDENCE.named("evidence", "Evidence of the default")])
        .effect("The loan under pledge {pledge} defaults with a claim of {claim}, once two registry officers confirm the cause.")
        .showing(&[VERIFY]),
    form("pledge confirm-amendment", "AmendmentConfirmation", "Confirm an amendment or an early default")
        .inputs(&[RUNNING, VERSION, DOCUMENT])
        .effect("The pending amendment of pledge {pledge} takes effect once a second officer approves.")
        .showing(&[VERIFY]),
    form("pledge take-back", "DeclinePledge", "Withdraw the offer of a pledge").except(&[BANK, OFFICER])
        .inputs(&[OFFERED, VERSION])
        .effect("The offer of pledge {pledge} ends, and its allowances are free again.")
        .showing(&[VERIFY]),
    form("pledge add", "AddToPledge", "Top up a pledge")
        .inputs(&[IN_FORCE, VERSION, POSITION, QUANTITY, SECOND_PERSON])
        .effect("{quantity} are added to the collateral of pledge {pledge}.")
        .showing(&[VERIFY]),
    form("pledge substitute", "OfferSubstitution", "Offer substitute collateral")
        .inputs(&[IN_FORCE, VERSION, INSTRUMENT, POSITION, QUANTITY, REFERENCE_PRICE, REFERENCE_DATE, WARNING_LINE, DISPOSAL_LINE, TIME_TO_ACCEPT, SECOND_PERSON])
        .effect("{quantity} of {instrument} are locked and offered as substitute collateral for pledge {pledge}. The current collateral stays locked until the bank accepts.")
        .showing(&[VERIFY]),
    form("pledge take-back-substitution", "DeclineSubstitution", "Withdraw substitute collateral").except(&[BANK, OFFICER])
        .inputs(&[IN_FORCE, VERSION])
        .effect("The substitute collateral for pledge {pledge} is free again. The pledge itself does not change.")
        .showing(&[VERIFY]),
    form("pledge pay", "PayClaim", "Pay a bank's claim after a default")
        .inputs(&[pledge_that_is(&["DEFAULTED", "ENFORCING"]), VERSION, AMOUNT, SECOND_PERSON])
        .effect("{amount} are paid towards the bank's claim under pledge {pledge}. Once the claim is paid in full, the collateral is released.")
        .showing(&[VERIFY]),
    form("pledge accept", "AcceptPledge", "Accept a pledge")
        .inputs(&[pledge_that_is(&["PROPOSED"]), VERSION])
        .effect("Your bank accepts pledge {pledge} on the terms below. The pledge is not in force until the registry has activated it.")
        .showing(&[VERIFY]),
    form("pledge decline", "DeclinePledge", "Decline a pledge").except(&[FIRM])
        .inputs(&[OFFERED, VERSION])
        .effect("Pledge {pledge} is declined, and its allowances are free again. An officer needs a second officer if the bank has already accepted the pledge.")
        .showing(&[VERIFY]),
    form("pledge release", "ReleasePledge", "Release a pledge")
        .inputs(&[IN_FORCE, VERSION, QUANTITY.hint("For a partial release."), input("all", "Release all the collateral")])
        .effect("Collateral of pledge {pledge} returns to the firm, and no longer secures the loan. This cannot be undone. If your bank requires a second person, this becomes a proposal that a colleague must approve.")
        .showing(&[VERIFY]),
    form("pledge accept-substitution", "AcceptSubstitution", "Accept substitute collateral")
        .inputs(&[IN_FORCE, VERSION])
        .effect("The substitute becomes the collateral of pledge {pledge}, and the current collateral is released. If your bank requires a second person, this becomes a proposal that a colleague must approve.")
        .showing(&[VERIFY]),
    form("pledge decline-substitution", "DeclineSubstitution", "Decline substitute collateral").except(&[FIRM])
        .inputs(&[IN_FORCE, VERSION])
        .effect("The substitute collateral for pledge {pledge} is free again. The pledge itself does not change.")
        .showing(&[VERIFY]),
    form("pledge default", "DeclareDefault", "Declare a default, to enforce a pledge")
        .inputs(&[RUNNING, VERSION, AMOUNT.named("claim", "Amount that the firm owes"), EVIDENCE.named("evidence", "Evidence of the default")])
        .effect("The loan under pledge {pledge} is declared in default, with a claim of {claim}. The registry can then allow the sale of the collateral. This cannot be undone. If your bank requires a second person, this becomes a proposal that a colleague must approve.")
        .showing(&[VERIFY]),
    form("pledge correct-claim", "CorrectClaim", "Correct the claim after a default")
        .inputs(&[pledge_that_is(&["DEFAULTED", "ENFORCING"]), VERSION, AMOUNT.named("claim", "Whole claim, including any part already paid"), EVIDENCE.named("evidence", "Evidence of the default")])
        .effect("The claim under pledge {pledge} becomes {claim}. If the sale of the collateral was allowed, the registry must allow it again. If your bank requires a second person, this becomes a proposal that a colleague must approve.")
        .showing(&[VERIFY]),
    form("pledge take-proceeds", "TakeProceeds", "Take the proceeds of sold collateral")
        .inputs(&[ANY_BANK, AMOUNT])
        .effect("Proceeds of {amount} are paid out to your bank."),
    form("pledge activate", "PledgeActivation", "Activate a pledge")
        .inputs(&[pledge_that_is(&["ACCEPTED"]), VERSION, input("filing-reference", "Number in the register of movable-property financing")])
        .effect("Pledge {pledge} takes effect in both cities once a second officer approves.")
        .showing(&[VERIFY]),
    form("pledge enforce", "PledgeEnforcement", "Allow the sale of collateral")
        .inputs(&[pledge_that_is(&["DEFAULTED"]), VERSION, DOCUMENT])
        .effect("The exchange may sell the collateral of pledge {pledge} once a second officer approves.")
        .showing(&[VERIFY]),
    form("pledge sell", "SellPledged", "Settle a sale of collateral")
        .inputs(&[
            input("pledge", "Pledge").hint("The number of the pledge whose sale is agreed or allowed."),
            OPEN_DAY,
            SINGLE_TRADE.hint("The seller must be the pledgor, and the seller's bank must be the lending bank."),
        ])
        .effect("The trade below sells collateral of pledge {pledge}, and is delivered immediately. The bank receives the money up to the debt, and the firm gets the rest. This cannot be undone.")
        .showing(&[VERIFY])
        .template("trades"),
    form("pledge max-secured", "MaxSecuredAmount", "Record a maximum secured amount that a court has set")
        .inputs(&[RUNNING, AMOUNT.named("amount", "Maximum secured amount"), DOCUMENT])
        .effect("Pledge {pledge} secures at most {amount} once a second officer approves. The amount cannot be changed afterwards.")
        .showing(&[VERIFY]),
    form("pledge court-release", "CourtRelease", "Release a pledge on a court's order")
        .inputs(&[IN_FORCE, VERSION, DOCUMENT])
        .effect("All the collateral of pledge {pledge} is released once a second officer approves.")
        .showing(&[VERIFY]),
];

const REPOS: Lookup = lookup("repo list --page-size=1000", "repos", "repo_id").details(&[
    "seller_account",
    "buyer_account",
    "instrument",
    "quantity_tco2e",
    "opening_price_yuan",
    "return_price_yuan",
    "return_date",
    "seller_bank",
    "buyer_bank",
    "grace_ms",
]);
const REPO_OFFER: Input = input("repo", "Repo").chosen(REPOS.only("state", &["PROPOSED"]));
const LOCKS: Lookup = lookup("lock list --page-size=1000", "locks", "lock_id").details(&[
    "account_id",
    "house_account_id",
    "instrument",
    "quantity_tco2e",
    "reference",
]);
const LOCK_OFFER: Input = input("lock", "Lock").chosen(LOCKS.only("state", &["OFFERED"]));
const LOCK: Input = LOCK_OFFER.chosen(LOCKS.only("state", &["LOCKED"]));

pub(super) const REPOS_AND_LOCKS: &[Operation] = &[
    form("repo propose", "ProposeRepo", "Offer a repo")
        .inputs(&[
            PARTY.named("seller", "Seller"),
            input("buyer", "Buyer's account number"),
            input("seller-bank", "Your settlement bank").chosen(BANKS),
            input("buyer-bank", "Buyer's settlement bank").chosen(BANKS),
            INSTRUMENT,
            QUANTITY,
            input("opening-price", "Sale price").unit(Unit::YuanPerTonne),
            input("return-price", "Repurchase price").unit(Unit::YuanPerTonne),
            input("return-date", "Day of the repurchase"),
            input("grace", "Grace period").hint("One day if you leave it empty, and at most 30 days."),
            TIME_TO_ACCEPT,
            SECOND_PERSON,
        ])
        .effect("You offer to sell {quantity} of {instrument} to {buyer} at {opening-price}, and to buy them back on {return-date} at {return-price}. Nothing moves until the buyer accepts."),
    form("repo accept", "AcceptRepo", "Accept a repo")
        .inputs(&[PARTY, REPO_OFFER.chosen(Lookup { account_in: Some("buyer_account"), ..REPOS.only("state", &["PROPOSED"]) }), SECOND_PERSON])
        .effect("You buy and pay for the allowances of repo {repo} immediately, and must sell them back on the agreed day."),
    form("repo decline", "DeclineRepo", "Decline or withdraw a repo")
        .inputs(&[PARTY, REPO_OFFER, REASON])
        .effect("The offer of repo {repo} ends."),
    form("repo return", "ReturnRepo", "Settle a repo's repurchase")
        .inputs(&[PARTY.only_for(&[FIRM]), REPO_OFFER.chosen(REPOS.only("state", &["OPEN"]))])
        .effect("The seller of repo {repo} buys the allowances back, if both parties have enough allowances and money."),
    form("lock offer", "OfferLock", "Lock allowances for a clearing house")
        .inputs(&[PARTY, input("house", "Clearing house's account number"), HOLDING, QUANTITY, input("reference", "Contract or margin account"), SECOND_PERSON])
        .effect("{quantity} of {instrument} are set aside. Once the clearing house accepts, only it can release them, and it can take them."),
    form("lock withdraw", "WithdrawLock", "Withdraw the offer of a lock")
        .inputs(&[ACCOUNT.required(), LOCK_OFFER.chosen(Lookup { account_in: Some("account_id"), ..LOCKS.only("state", &["OFFERED"]) })])
        .effect("The allowances of lock {lock} are free again."),
    form("lock accept", "AcceptLock", "Accept a lock")
        .inputs(&[LOCK_OFFER])
        .effect("The allowances of lock {lock} are locked for you."),
    form("lock release", "ReleaseLock", "Release locked allowances")
        .inputs(&[LOCK.chosen(LOCKS.only("state", &["OFFERED", "LOCKED"])), QUANTITY])
        .effect("{quantity} of lock {lock} return to their holder."),
    form("lock take", "TakeLock", "Take locked allowances")
        .inputs(&[LOCK, QUANTITY, input("to", "Receiving account number").hint("Your own account if you leave it empty."), DOCUMENT])
        .effect("{quantity} of lock {lock} are taken from their holder. Only the registry can reverse this."),
];
