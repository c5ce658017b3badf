//! The forms for green finance: emission intensity, reduction measures, undertakings to pledge, and
//! the insurers of pledges.

use super::documents::{PRINTED, PROOF};
use super::input::{ACCOUNT, AMOUNT, ANY_BANK, QUANTITY, SECOND_PERSON, YEAR, input, lookup};
use super::pledges::{PLEDGE, VERIFY, pledge_that_is};
use super::{AUDITOR, BANK, FIRM, Input, Lookup, OFFICER, Operation, Unit, form};

const CONSENTS: Lookup = lookup("intensity-consent list --page-size=1000", "consents", "bank_id");
pub(super) const ROWS: Input =
    input("page-size", "Most rows to show").hint("100 if you leave it empty, and at most 1,000.");
const BASE_YEAR: Input = input("base-year", "Base year");
const UNDERTAKINGS: Lookup = lookup(
    "undertaking list --account={account} --page-size=1000",
    "undertakings",
    "undertaking_id",
)
.details(&["bank_id", "instrument", "quantity_tco2e", "contract"]);
const INSURED: Lookup = lookup("insurer pledges --page-size=1000", "pledges", "pledge_id")
    .details(&["status", "pledgor_account", "instrument", "quantity_tco2e", "outstanding_yuan"]);
const INSURED_IN_DEFAULT: Input =
    input("pledge", "Pledge").chosen(INSURED.only("status", &["DEFAULTED", "ENFORCING"]));
const FIRM_WITH_CONSENT: Input =
    ACCOUNT.required().hint("A bank needs the firm's intensity consent.");

pub(super) const OPERATIONS: &[Operation] = &[
    form("intensity-consent give", "SetIntensityConsent", "Let a bank see your emission intensity")
        .inputs(&[ACCOUNT, ANY_BANK, input("until", "Last day of the consent")])
        .effect("{bank} can get certificates of your emission intensity and of your reduction measures until {until}. This is separate from the consent to see your compliance figures."),
    form("intensity-consent end", "SetIntensityConsent", "End a bank's access to your emission intensity")
        .inputs(&[ACCOUNT, ANY_BANK.chosen(CONSENTS.of_banks().details(&["until_date"]))])
        .effect("Your intensity consent to {bank} ends immediately. The bank keeps the certificates that it has."),
    form("intensity-consent list", "ListIntensityConsents", "List the intensity consents").except(&[AUDITOR]).inputs(&[ACCOUNT, ANY_BANK, ROWS]),
    form("certificate intensity", "CertifyIntensity", "Issue a certificate of emission intensity")
        .inputs(&[
            FIRM_WITH_CONSENT,
            YEAR,
            input("first-month", "First month").hint("1 to 12. January if you leave it empty."),
            input("last-month", "Last month").hint("1 to 12. December if you leave it empty. Only a whole year can have verified figures."),
            BASE_YEAR.hint("An earlier year, with which the period is compared."),
            PROOF,
            PRINTED,
        ])
        .effect("The nodes of both cities sign a certificate of the emission intensity of {account} in {year}. It marks declared figures as not verified. The interest on a loan is a matter between the bank and the firm."),
    form("measure record", "RecordMeasure", "Record a reduction measure")
        .inputs(&[
            ACCOUNT,
            input("installation", "Installation").hint("Its name, as your province registered it."),
            input("description", "What you did to reduce the emissions"),
            input("patent", "Patent number").hint("Only if the measure uses a patent. The registry does not check it."),
            input("start-date", "Day on which the measure started"),
            BASE_YEAR.hint("A year that ended before the measure started."),
        ])
        .effect("The measure is recorded on {installation}, and cannot be changed or removed. A measure never creates allowances."),
    form("measure list", "ListMeasures", "List a firm's reduction measures").except(&[AUDITOR]).inputs(&[ACCOUNT.required()]),
    form("certificate measure", "CertifyMeasure", "Issue a certificate of a reduction measure")
        .inputs(&[
            FIRM_WITH_CONSENT,
            input("measure", "Measure").only_for(&[FIRM, OFFICER]).chosen(
                lookup("measure list --account={account}", "measures", "measure_id").details(&["installation", "description", "base_year"]),
            ),
            input("measure", "Measure").only_for(&[BANK]).hint("Get the measure's number from the firm."),
            YEAR.hint("This year and the measure's base year must both be verified."),
            PROOF,
            PRINTED,
        ])
        .effect("The nodes of both cities sign a certificate of the verified change in intensity between the measure's base year and {year}. It does not prove that the measure caused the change."),
    form("undertaking make", "MakeUndertaking", "Undertake to pledge a future allocation")
        .inputs(&[
            ACCOUNT,
            ANY_BANK.named("bank", "Lending bank"),
            input("instrument", "Future vintage").hint("Such as CEA-2027. It need not be registered yet."),
            QUANTITY,
            input("contract", "Loan contract number"),
            AMOUNT.named("principal", "Loan principal"),
            AMOUNT.named("max-secured", "Maximum secured amount"),
            input("maturity", "Day on which the loan is due"),
            input("loan-to-value-bp", "Maximum loan-to-value ratio").unit(Unit::PerCent),
            input("warning-bp", "Warning line").unit(Unit::PerCent).hint("As a share of the closing price at the time of the offer."),
            input("disposal-bp", "Disposal line").unit(Unit::PerCent).hint("As a share of the closing price at the time of the offer."),
            input("cure-period", "Cure period").hint("The time to add collateral after a margin call, or to repay after the due date."),
            SECOND_PERSON,
        ])
        .effect("After {instrument} is allocated to you, {quantity} are locked and offered to {bank} as collateral for a loan of {principal}. The undertaking secures nothing before that pledge is active."),
    form("undertaking end", "EndUndertaking", "End an undertaking to pledge")
        .inputs(&[ACCOUNT.required(), input("undertaking", "Undertaking").chosen(UNDERTAKINGS)])
        .effect("Undertaking {undertaking} ends, and will not become an offer of a pledge."),
    form("undertaking list", "ListUndertakings", "List the undertakings to pledge").except(&[AUDITOR]).inputs(&[ACCOUNT, ANY_BANK, ROWS]),
    form("insurer name", "SetInsurer", "Name the insurer of a pledge").except(&[BANK])
        .inputs(&[
            pledge_that_is(&["PROPOSED", "ACCEPTED", "ACTIVE", "MARGIN_CALL"]),
            input("insurer", "Insurer's account number"),
            input("insurance-policy", "Insurance policy number"),
        ])
        .effect("The insurer, {insurer}, can read pledge {pledge} with the terms of the loan, and can take over the bank's claim after a default. Only the bank can remove it. The legal nature of this insurance is unsettled, and the registry does not enforce the policy.")
        .showing(&[VERIFY]),
    form("insurer remove", "SetInsurer", "Remove the insurer of a pledge").except(&[FIRM])
        .inputs(&[PLEDGE])
        .effect("The insurer can no longer read pledge {pledge} or take over your claim.")
        .showing(&[VERIFY]),
    form("insurer pledges", "ListInsuredPledges", "List the pledges that an insurer insures").except(&[AUDITOR]).inputs(&[ACCOUNT.required(), ROWS]),
    form("insurer take-over", "TakeOverClaim", "Pay a bank's claim as the insurer, and take it over")
        .inputs(&[ACCOUNT, INSURED_IN_DEFAULT, AMOUNT.hint("It must equal the outstanding claim."), SECOND_PERSON])
        .effect("You pay {amount} to the lending bank, and take over its claim under pledge {pledge}. Later payments and the proceeds of sales go to you. This cannot be undone."),
    form("insurer waive", "WaiveClaim", "Waive a claim that you took over as the insurer")
        .inputs(&[ACCOUNT, INSURED_IN_DEFAULT, SECOND_PERSON])
        .effect("You give up your claim under pledge {pledge}, and all its collateral returns to the firm. This cannot be undone."),
];
