//! Describes how activating a rules version affects callers.

use registry_presentation::sentence;

/// The changes of each version that can be activated, beginning with version 2.
const CHANGES: [&[&str]; 16] = [
    // Version 2.
    &["Surrenders and carry-overs of an instrument are refused after its last usable day \
         (VINTAGE_EXPIRING)."],
    // Version 3.
    &["Operators can cancel a city's unfinished return to the quorum, and can replace a node of \
         a city that is out of the quorum."],
    // Version 4.
    &[
        "A disputed closing price stays disputed while its day is suspended, so it cannot be \
         used to value a pledge or to declare a default.",
        "A province cannot allocate from an account that a court has frozen (ACCOUNT_FROZEN).",
        "The top-up window starts again when a suspended day is resumed, unless the window had \
         already ended.",
        "One person can have at most 1,000 open proposals, of 64 MiB in total \
         (TOO_MANY_PROPOSALS).",
        "A repo cannot be accepted after its return is due (RETURN_DATE_PASSED), and a pledge \
         cannot be accepted or activated after its loan is due (OUT_OF_RANGE).",
        "A carry-over is refused if its period of net sales includes a settlement day that can \
         still be opened (PREVIOUS_DAY_UNRESOLVED).",
    ],
    // Version 5.
    &[
        "If a request is repeated with the same values in a different notation, such as 1000 \
         and 1000.00, it returns the first result instead of REQUEST_ID_REUSED.",
        "A payment with a bank reference is booked only once (PAYMENT_BOOKED).",
        "Each new event is hashed with a random value (salt), and nodes can no longer be \
         downgraded to release 2ef6cba.",
    ],
    // Version 6.
    &["Two officers can change an account's name or credit code. Existing requests are not \
         affected."],
    // Version 7.
    &[
        "A pre-allocation is limited to a share of the firm's verified emissions \
         (PRE_ALLOCATION_LIMIT). The parameter pre-allocation-share sets the share.",
        "Each compliance year accepts only certain vintages (VINTAGE_NOT_ALLOWED). The parameters \
         vintages and arrears-vintages name them.",
    ],
    // Version 8.
    &[
        "One officer alone cannot cancel a firm's allowances (SECOND_PERSON_NEEDED). Use \
         `compliance cancel --propose`.",
        "An emitter's merger or division must be proposed by its province (WRONG_DECIDERS), and \
         must name the account that is liable for open obligations.",
        "A pledge can be released while it is being enforced, and a pledgor can pay the bank's \
         claim after a default.",
    ],
    // Version 9.
    &[
        "`day fail-held` (FailHeld) first tries to make up a held trade's shortage, from the \
         seller's registered allowances or from the reserve. The trade may then be delivered or \
         stay held instead of failing. The parameters buyer-cover and seller-cover set which \
         sources are used.",
        "`day retry-held` is accepted after the top-up window has ended.",
        "Allowances and money that are needed for an undelivered trade cannot be moved, pledged \
         or withdrawn.",
        "An account that owes the reserve cannot withdraw money.",
        "A day's opening price is that of its earliest trade, not that of its first reported \
         trade.",
        "An account can object to its daily statement until the next day opens, even after the \
         statement's day is finalized. It can raise at most three objections for each day.",
        "CEA-2019 cannot be registered (NOT_ISSUED_HERE). Use CEA-2020.",
        "Only emitters that met their surrender deadlines can carry allowances over.",
        "A pledge cannot be accepted or activated while the closing price is disputed. A \
         default cannot be declared on the basis of an unconfirmed closing price.",
        "A pledge or repo is refused if it would end after its vintage's last usable day \
         (VINTAGE_EXPIRING).",
    ],
    // Version 10.
    &["Callers see no difference. Only the stored records and the state digests change."],
    // Version 11.
    &["Proof certificates and participants' signatures become available. Existing requests are \
         not affected until officers require signatures."],
    // Version 12.
    &[
        "A fee, a repayment to the reserve or the return of a repo cannot use assets that \
         undelivered trades need (OWED_FOR_TRADES).",
        "A restricted account's pledge, lock or repo cannot be accepted, even if it was offered \
         before the restriction (ACCOUNT_RESTRICTED).",
        "If a restricted account cannot deliver a sale, the shortage is not made up from its \
         registered allowances.",
        "A provincial account sells only in an auction that its province proposed \
         (ACCOUNT_KIND).",
        "An officer can decline an offer of collateral for a pledge.",
        "Payment instructions for banks include the opening and return payments of repos.",
        "A bank's reported balance is compared with the books as they were at the end of the \
         reported date.",
        "A firm that surrendered on time no longer becomes late when its emissions are \
         corrected or its application is declined. Allowances can be surrendered on the day \
         that they are bought.",
        "Parameters that contradict each other or the calendar are refused (IMPLAUSIBLE).",
        "Officers can reverse wrong entries, and can set the new parameter `controls`. The \
         stricter procedures apply only after two officers set it to `strict`.",
    ],
    // Version 13.
    &[
        "A court freeze can cover a sum of money, have an end date, or wait behind another \
         freeze. Trades can be reversed after an objection. Allowances can be recorded as still \
         to be recalled (RECALL_PENDING).",
        "A bank gets an event when a court freezes an account with an open withdrawal.",
        "A firm no longer counts as late for any of these reasons: its purchase was delivered \
         late, its province declined a surrender that another holder made for it, or a \
         surrender that its province made for it was approved late.",
        "Under strict controls, a seller's proceeds are locked if the reserve lent it the \
         allowances. A trade that settles immediately cannot use assets that undelivered trades \
         need (OWED_FOR_TRADES).",
        "Under strict controls, an import of accounts cannot include cash balances \
         (BANK_MUST_CONFIRM). Collateral cannot be sold below a minimum price (PRICE_LIMIT). \
         Two officers are needed to decline a pledge that the bank has accepted.",
    ],
    // Version 14.
    &[
        "The exchange can reserve an account's allowances and money for its orders. The account cannot \
       use reserved assets otherwise until the day's trades are delivered (RESERVED_FOR_ORDERS). \
       Nothing changes until the exchange makes a reservation.",
    ],
    // Version 15.
    &[
        "Provinces can submit each step of the compliance year as one file. Firms can declare \
         monthly emissions, and get forecasts and certificates of their emission intensity.",
        "A firm can undertake to pledge a future allocation, and can name the insurer of a pledge.",
    ],
    // Version 16.
    &[
        "Two officers can set ledger time back after a wrong clock has advanced it. The event that \
       records this has an earlier time than the event before it.",
        "No allocation can exceed a final allocation, and an advance passes to a successor.",
        "A rejection has the id and the arguments of its message in its metadata.",
        "An older compliance file cannot undo a newer decision. The figures of installations count \
         only while they add up to the firm's verified emissions. An exemption needs a reason.",
        "A disputed day accepts omitted trades. A payment can state the date on which its bank \
         booked it, and is then followed by the new event payment_dated.",
        "A closed account cannot object to a statement. A provincial account can neither pledge nor \
         lock allowances. A carry-over's cut-off date cannot be after its deadline.",
        "Every booking of money at a bank can be reversed. Reversing a trade also restores debts, \
         security, pledges and fees. A reversed trading fee is owed again.",
        "Payment instructions include the reserve's loans and a pledgee's proceeds, in a line for \
         account 0. Upgrade the banks' registryctl first, and check their own programs.",
        "A reservation can name its order. Failed trades no longer move the price that limits repos \
         and the reserve's loans.",
    ],
    // Version 17.
    &[
        "The strict and the extra controls always apply. Only a bank books incoming money, pledges \
         are private, and a bank that is short pays out no withdrawals.",
        "A firm without daily limits needs a second person for every operation that commits its \
         assets. A bank's named staff need a colleague to give up security.",
        "An identity that has a registered signing key must sign (SIGNATURE_NEEDED).",
        "A release or a transfer of everything must say so. Emissions cannot be recorded for a \
         future year.",
        "New repos are off unless officers have set the parameter `repos`. The default deadline for \
         a carry-over is 10 June of the next year.",
    ],
];

/// Returns the changes of a rules version, as sentences for the maker and the checker of its
/// activation.
pub fn changes_for_callers(version: u32) -> Vec<String> {
    let index = version.checked_sub(2).and_then(|index| usize::try_from(index).ok());
    let mut sentences = match index.and_then(|index| CHANGES.get(index)) {
        Some(changes) => changes.iter().map(|change| (*change).to_owned()).collect(),
        None => vec![sentence!(
            "This registryctl does not know what version {version} changes. Use the registryctl \
             of the nodes' release."
        )],
    };
    sentences.push("Rules that are in force cannot be deactivated.".to_owned());
    sentences
}
