//! The forms for accounts, their allowances and their representatives' limits.

use super::input::{
    ACCOUNT, ANY_BANK, DOCUMENT, HOLDING, INSTRUMENT, OVERVIEW, OWN_PROVINCE, PARTY, POSITION,
    QUANTITY, REASON, input, lookup,
};
use super::{Input, OFFICER, Operation, Unit, form};

const CREDIT_CODE: Input = input("uscc", "Unified social credit code");
const NAME: Input = input("name", "Legal name");
const UNCHANGED: &str = "Leave it empty if it does not change.";
const BY_EXCHANGE: Input =
    input("by-exchange", "The exchange imposed the restriction").only_for(&[OFFICER]);
const COMPLIANCE: Input = input("compliance", "Emissions, surrenders and shortfall");
const INTENSITY: Input = input("intensity", "Emission intensity and reduction measures");
const SEARCH: Input = input("search", "Allowances and the claims on them");

pub(super) const OPERATIONS: &[Operation] = &[
    form("account move", "MoveHolding", "Move allowances between positions")
        .inputs(&[PARTY, HOLDING, POSITION, QUANTITY])
        .effect("{quantity} of {instrument} move to the account's other position immediately. Sales use the trading position, and surrenders use the registered position."),
    form("consent give", "SetConsent", "Give a bank your consent")
        .inputs(&[PARTY, ANY_BANK, input("until", "Last day of the consent"), COMPLIANCE, INTENSITY, SEARCH])
        .effect("{bank} can see the chosen figures until {until}. Without a choice, it can see your emissions, surrenders and shortfall."),
    form("consent end", "SetConsent", "End your consent to a bank")
        .inputs(&[PARTY, ANY_BANK, COMPLIANCE, INTENSITY, SEARCH])
        .effect("Your chosen consents to {bank} end immediately. Without a choice, your consent to see your compliance figures ends."),
    form("account open", "OpenAccount", "Open an account")
        .inputs(&[CREDIT_CODE, NAME, input("kind", "Type of holder").required()])
        .effect("An empty account is opened for {name}."),
    form("account change", "AccountChange", "Change a holder's name or credit code")
        .inputs(&[ACCOUNT, NAME.hint(UNCHANGED), CREDIT_CODE.hint(UNCHANGED), DOCUMENT])
        .effect("The details of {account} change once a second officer approves."),
    form("compliance assign-province", "AssignProvince", "Assign an account to a province")
        .inputs(&[ACCOUNT, OWN_PROVINCE, DOCUMENT])
        .officers_order().effect("Province {province} can then allocate allowances to {account} and decide its surrenders."),
    form("account sectors", "AccountSectors", "Record an emitter's sectors")
        .inputs(&[ACCOUNT, input("sectors", "Sectors").hint("One or more of power, steel, cement and aluminium, separated by commas."), DOCUMENT])
        .effect("These sectors replace the recorded sectors of {account} once a second officer approves."),
    form("account limits", "AccountLimits", "Set the daily limits of a firm's representatives")
        .inputs(&[
            ACCOUNT,
            QUANTITY.named("tonnes", "Daily limit for allowances"),
            input("yuan", "Daily limit for money").unit(Unit::Yuan),
            input("none", "Remove the limits instead"),
            DOCUMENT,
        ])
        .effect("The limits of {account} change once a second officer approves. Above them, the firm needs two representatives."),
    form("account restrict", "AccountRestriction", "Restrict the use of an account")
        .inputs(&[ACCOUNT, input("scope", "Scope"), BY_EXCHANGE, REASON, DOCUMENT])
        .effect("The use of {account} is restricted once an officer approves."),
    form("account lift", "RestrictionLifting", "Lift a restriction")
        .inputs(&[
            ACCOUNT,
            input("restriction", "Restriction").hint("The exchange cannot list restrictions, so it must ask the registry for the number.").chosen(lookup(OVERVIEW, "restrictions", "restriction_id").details(&["scope", "reason"])),
            BY_EXCHANGE,
            DOCUMENT,
        ])
        .effect("Restriction {restriction} on {account} ends once an officer approves."),
    form("account close", "AccountClosure", "Close an account")
        .inputs(&[ACCOUNT, input("successor", "Legal successor's account"), DOCUMENT])
        .effect("{account} is closed permanently once a second officer approves."),
    form("instrument register", "RegisterInstrument", "Register an instrument")
        .inputs(&[input("instrument", "Instrument"), input("reference-price", "First reference price").unit(Unit::YuanPerTonne)])
        .officers_order().effect("{instrument} can then be issued and traded."),
    form("instrument usable-until", "SetUsableUntil", "Set an instrument's last usable day")
        .inputs(&[INSTRUMENT, input("date", "Last usable day").hint("Leave it empty to remove the limit.")])
        .officers_order().effect("After its last usable day, {instrument} cannot be carried over, and can be surrendered only for arrears. Without a day, it has no such limit."),
    form("instrument issue", "Issuance", "Issue allowances")
        .inputs(&[ACCOUNT, INSTRUMENT, QUANTITY, DOCUMENT])
        .effect("{quantity} of {instrument} are created for {account} once a second officer approves."),
];
