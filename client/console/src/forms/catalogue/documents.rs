//! The forms that issue, save and verify documents.

use super::compliance::{APPROVED_SURRENDER, YEAR_OWED};
use super::input::{ACCOUNT, ANY_BANK, OWN_PROVINCE, YEAR, input, lookup, output};
use super::pledges::PLEDGE;
use super::settlement::DAY;
use super::{AUDITOR, BANK, CLEARING_HOUSE, Input, Operation, PRINTABLE, PROVINCE, Source, form};

const FIRST_DAY: Input = input("from-date", "First day");
const LAST_DAY: Input = input("to-date", "Last day");

pub(super) const PROOF: Input = output("out", "certificate.tlog-proof");
pub(super) const PRINTED: Input = output("html", PRINTABLE);
const ISSUES: &str = "The nodes of both cities sign a proof certificate, which you can save and print. The journal records its issue, and no balance changes.";

pub(super) const OPERATIONS: &[Operation] = &[
    form("pledge certificate", "CertifyPledge", "Issue a pledge certificate")
        .inputs(&[PLEDGE.chosen(lookup("pledge list --page-size=1000", "pledges", "pledge_id").details(&["status", "instrument", "quantity_tco2e"])), PROOF, PRINTED])
        .effect(ISSUES),
    form("certificate compliance", "CertifyCompliance", "Issue a certificate of compliance")
        .inputs(&[ACCOUNT, YEAR_OWED, PROOF, PRINTED])
        .effect(ISSUES),
    form("certificate surrender", "CertifySurrender", "Issue a surrender certificate")
        .inputs(&[ACCOUNT, APPROVED_SURRENDER, PROOF, PRINTED])
        .effect(ISSUES),
    form("certificate cancellation", "CertifyCancellation", "Issue a cancellation certificate")
        .inputs(&[
            ACCOUNT,
            input("cancellation", "Cancellation").chosen(
                lookup("compliance cancellations --account={account} --page-size=1000", "cancellations", "cancellation_id").details(&["instrument", "quantity_tco2e", "beneficiary"]),
            ),
            PROOF,
            PRINTED,
        ])
        .effect(ISSUES),
    form("certificate statement", "CertifyStatement", "Issue a certified statement")
        .inputs(&[ACCOUNT, FIRST_DAY, LAST_DAY, PROOF, PRINTED])
        .effect(ISSUES),
    form("certificate renew", "GetProof", "Have a certificate signed with the current keys").except(&[CLEARING_HOUSE])
        .inputs(&[input("file", "Certificate file"), PROOF, PRINTED]),
    form("compliance notice", "GetComplianceDocument", "Save a compliance notice")
        .inputs(&[OWN_PROVINCE.only_for(&[PROVINCE]), ACCOUNT.required(), YEAR, output("out", "notice.txt")]),
    form("verify", "ListPolicies", "Verify a certificate").except(&[CLEARING_HOUSE]).inputs(&[
        input("file", "Certificate file"),
        input("policy", "").from(Source::Policy),
        input("peer-ca", "CA file of the nodes").hint("Only for a notice or a certificate that a single node signed. Get this file from the registry."),
        input("max-age", "Maximum age").hint("Only to verify a past state. If this is empty, a pledge certificate or a search report must be from the last 24 hours."),
    ]),
    form("journal policy page", "ListPolicies", "Save the offline verifier").except(&[CLEARING_HOUSE]).inputs(&[output("out", "verifier.html")]),
    form("query statement", "GetPeriodStatement", "Save an account statement")
        .inputs(&[ACCOUNT.required(), ANY_BANK.only_for(&[BANK]), FIRST_DAY, LAST_DAY, output("out", "statement.xlsx")]),
    form("day statement", "GetStatement", "Read a day's settlement statement").inputs(&[ACCOUNT.required(), DAY]),
    form("consent show", "GetConsentedObligations", "Read a customer's compliance figures").inputs(&[ACCOUNT, ANY_BANK]),
    form("pledge portfolio", "ListPledges", "Save the loan portfolio").except(&[AUDITOR, super::FIRM])
        .inputs(&[ANY_BANK, input("fall", "Price fall, %"), output("out", "portfolio.xlsx")]),
    form("cash instructions", "GetPaymentInstructions", "Save a day's payment instructions").except(&[AUDITOR])
        .inputs(&[ANY_BANK, DAY, output("out", "payments.xlsx")]),
];
