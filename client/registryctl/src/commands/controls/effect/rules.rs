//! Describes how activating a rules version affects callers.

/// The changes of each version that can be activated, beginning with version 2.
const CHANGES: [&[&str]; 12] = [
    // Version 2.
    &["Surrenders and carry-overs of an instrument are refused after its last usable day \
         (VINTAGE_EXPIRING)."],
    // Version 3.
    &["Operators can cancel a city's unfinished return to the quorum, and can replace a node of \
         a city that is out of the quorum."],
    // Version 4.
    &[
        "A disputed close stays disputed while its day is suspended, so no pledge or default can \
         rely on it.",
        "A province cannot allocate from an account that a court has frozen (ACCOUNT_FROZEN).",
        "The time for top-ups starts again when a suspended day is resumed, unless it had already \
         ended.",
        "One person can have at most 1,000 open proposals, of 64 MiB in total \
         (TOO_MANY_PROPOSALS).",
        "A repo cannot be accepted after its return is due (RETURN_DATE_PASSED), and a pledge \
         cannot be accepted or activated after its loan is due (OUT_OF_RANGE).",
        "A carry-over cannot count trading days that can still be opened \
         (PREVIOUS_DAY_UNRESOLVED).",
    ],
    // Version 5.
    &[
        "A repeated request that writes the same values differently, such as 1000 and 1000.00, \
         returns the first result instead of REQUEST_ID_REUSED.",
        "A payment with a bank reference is booked only once (PAYMENT_BOOKED).",
        "Events get a random salt, and nodes can no longer be downgraded to release 2ef6cba.",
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
        "One officer alone cannot cancel a firm's units (SECOND_PERSON_NEEDED). Use `compliance \
         cancel --propose`.",
        "An emitter's merger or division must be proposed by its province (WRONG_DECIDERS), and \
         must name the account that is liable for open obligations.",
        "A pledge that is being enforced can be released, and a defaulted claim can be paid.",
    ],
    // Version 9.
    &[
        "`day fail-held` (FailHeld) first covers a held trade, from the seller's registered \
         allowances or from the reserve. The trade may be delivered or stay held instead of \
         failing. The parameters buyer-cover and seller-cover name the sources.",
        "`day retry-held` is accepted after the time for top-ups has ended.",
        "Allowances and money that are needed for an undelivered trade cannot be moved, pledged \
         or withdrawn.",
        "An account that owes the reserve cannot withdraw money.",
        "A day's opening price is that of its earliest trade, not that of its first reported \
         trade.",
        "Objections to a statement are accepted until the next day opens, also for a final day, \
         and at most three times for an account and day.",
        "CEA-2019 cannot be registered (NOT_ISSUED_HERE). Use CEA-2020.",
        "Only emitters that met their surrender deadlines can carry allowances over.",
        "A pledge cannot be accepted or activated at a disputed close, and no default can rely on \
         an unconfirmed close.",
        "A pledge or repo is refused if it would end after its vintage's last usable day \
         (VINTAGE_EXPIRING).",
    ],
    // Version 10.
    &["No response changes. Only stored records and state digests change."],
    // Version 11.
    &["Proof certificates and participants' signatures become available. Existing requests are \
         not affected until officers require signatures."],
    // Version 12.
    &[
        "A fee, a repayment to the reserve or the return of a repo cannot use assets that \
         undelivered trades need (OWED_FOR_TRADES).",
        "A restriction also blocks the acceptance of a pledge, lock or repo that was offered \
         before it (ACCOUNT_RESTRICTED).",
        "A default is not covered from the registered allowances of a restricted account.",
        "A provincial account sells only in an auction that its province proposed \
         (ACCOUNT_KIND).",
        "An officer can decline an offer of collateral for a pledge.",
        "Payment instructions include the legs of repos.",
        "A bank's report is compared with the books at the end of the report's date.",
        "Corrected emissions and declined applications no longer make a punctual firm late, and \
         allowances that were bought today can be surrendered.",
        "Parameters that contradict each other or the calendar are refused (IMPLAUSIBLE).",
        "Reversals and the parameter controls become available. The stricter procedures apply \
         only after two officers set it to strict.",
    ],
    // Version 13.
    &[
        "Freezes can name money, expire and queue. Trades can be reversed after an objection, and \
         a recall can be pending (RECALL_PENDING).",
        "A bank gets an event when a court freezes an account with an open withdrawal.",
        "A late delivery, a province's refusal of help and a late entrusted surrender no longer \
         make a firm late.",
        "Under strict controls, the proceeds of allowances that the reserve lent are locked, \
         and an immediate trade cannot use assets that undelivered trades need \
         (OWED_FOR_TRADES).",
        "Under strict controls, imported accounts bring no money (BANK_MUST_CONFIRM), enforced \
         collateral has a lowest price (PRICE_LIMIT), and declining an accepted pledge needs two \
         officers.",
    ],
];

/// Returns the changes of a rules version, as sentences for the maker and the checker of its
/// activation.
pub(crate) fn changes_for_callers(version: u32) -> Vec<String> {
    let index = version.checked_sub(2).and_then(|index| usize::try_from(index).ok());
    let mut sentences = match index.and_then(|index| CHANGES.get(index)) {
        Some(changes) => changes.iter().map(|change| (*change).to_owned()).collect(),
        None => vec![format!(
            "This registryctl does not know what version {version} changes. Use the registryctl \
             of the nodes' release."
        )],
    };
    sentences.push("Rules that are in force cannot be deactivated.".to_owned());
    sentences
}
