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

const LAST_CLOSE: Lookup = INSTRUMENTS.only("instrument", &["{instrument}"]);
const REFERENCE_PRICE: Input = input("reference-price", "Last closing price")
    .unit(Unit::YuanPerTonne)
    .known(Lookup { key: "last_close_yuan", ..LAST_CLOSE });
const REFERENCE_DATE: Input = input("reference-date", "Day of that price")
    .known(Lookup { key: "last_close_date", ..LAST_CLOSE });
const WARNING_LINE: Input = input("warning-price", "Warning line")
    .unit(Unit::YuanPerTonne)
    .hint("Below this price, the firm is asked for more collateral.");
const DISPOSAL_LINE: Input = input("disposal-price", "Disposal line")
    .unit(Unit::YuanPerTonne)
    .hint("The price at which the contract allows a sale of the collateral.");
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
            input("contract", "Loan contract number"),
            AMOUNT.named("principal", "Loan principal"),
            AMOUNT.named("max-secured", "Maximum secured amount").hint("The bank's claim cannot exceed this amount."),
            input("maturity", "Day on which the loan is due"),
            input("loan-to-value-bp", "Maximum loan-to-value ratio").unit(Unit::PerCent),
            WARNING_LINE,
            DISPOSAL_LINE,
            input("cure-period", "Cure period").hint("The time to add collateral after a margin call, or to repay after the due date.").required(),
            TIME_TO_ACCEPT,
            SECOND_PERSON,
        ])
        .effect("{quantity} of {instrument} are locked and offered to {bank} as collateral for a loan of {principal}. The pledge takes effect when the bank has accepted it and the registry has activated it."),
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
        .inputs(&[pledge_that_is(&["ACTIVE", "MARGIN_CALL"]), VERSION, AMOUNT.named("claim", "Amount that the firm owes"), EVIDENCE.named("evidence", "Evidence of the default")])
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
            input("pledge", "Pledge").hint("The number of the pledge whose sale the registry has allowed."),
            OPEN_DAY,
            SINGLE_TRADE.hint("The seller must be the pledgor, and the seller's bank must be the lending bank."),
        ])
        .effect("The trade below sells collateral of pledge {pledge}, and is delivered immediately. The bank receives the money up to its unpaid claim, and the firm gets the rest. This cannot be undone.")
        .showing(&[VERIFY])
        .template("trades"),
    form("pledge max-secured", "MaxSecuredAmount", "Record a maximum secured amount that a court has set")
        .inputs(&[pledge_that_is(&["ACTIVE", "MARGIN_CALL"]), AMOUNT.named("amount", "Maximum secured amount"), DOCUMENT])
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
