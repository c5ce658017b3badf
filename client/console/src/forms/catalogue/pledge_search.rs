//! The forms for search consents, searches for encumbrances and verification codes.

use super::documents::{PRINTED, PROOF};
use super::green_finance::ROWS;
use super::input::{ACCOUNT, ANY_BANK, PARTY, input, lookup};
use super::pledges::PLEDGE;
use super::{AUDITOR, BANK, FIRM, Lookup, OFFICER, Operation, form};

const CONSENTS: Lookup = lookup("search-consent list", "consents", "bank_id");

pub(super) const OPERATIONS: &[Operation] = &[
    form("pledge search", "SearchEncumbrances", "Search a firm's encumbrances")
        .inputs(&[
            input("firm", "Firm's full name or credit code").hint("A bank needs the firm's search consent.").required().only_for(&[BANK]),
            PARTY.only_for(&[FIRM, OFFICER]),
            PROOF,
            PRINTED,
        ])
        .effect("You get a report of the firm's allowances and of all claims on them, which you can save and print. The firm sees who searched."),
    form("search-consent give", "SetSearchConsent", "Let a bank search your encumbrances")
        .inputs(&[ACCOUNT, ANY_BANK, input("until", "Last day of the consent")])
        .effect("{bank} can see your allowances, all claims on them and your coming surrender until {until}. It can also verify your pledges to other banks, without the terms of the loans."),
    form("search-consent end", "SetSearchConsent", "Withdraw a search consent")
        .inputs(&[ACCOUNT, ANY_BANK.chosen(CONSENTS.of_banks().details(&["until_date"]))])
        .effect("Your search consent to {bank} ends immediately. The bank keeps the reports that it has."),
    form("search-consent list", "ListSearchConsents", "List the search consents and searches").except(&[AUDITOR]).inputs(&[ACCOUNT, ANY_BANK, ROWS]),
    form("pledge code", "IssueVerificationCode", "Get a pledge's verification code")
        .inputs(&[PLEDGE])
        .effect("Pledge {pledge} gets a new code, with which any bank can verify it. The previous code stops working."),
];
