//! The messages of pledges.

crate::messages! {
    "pledge";
    substitution_open(pledge: Integer) =
        "pledge {pledge} already has a pending offer of substitute collateral";
    substitute_too_small(quantity: Integer, instrument: Instrument, reference_price: Yuan) =
        "{quantity} t of {instrument} at {reference_price} would not cover the loan as the \
         contract requires";
    substitution_expired(pledge: Integer, expires_at: Integer) =
        "the offer of substitute collateral for pledge {pledge} expired at {expires_at} ms";
    close_stale(instrument: Instrument, days: Integer) =
        "the last settled closing price of {instrument} is older than {days} days or is disputed";
    no_substitution(pledge: Integer) =
        "pledge {pledge} has no pending offer of substitute collateral";
    ceiling_required() = "a pledge must state its maximum secured amount";
    cure_period_required() = "the cure period must be at least one day";
    claim_exceeds_ceiling(pledge: Integer, ceiling: Yuan, claim: Yuan) =
        "pledge {pledge} secures at most {ceiling} yuan, and the claim is {claim} yuan";
    ceiling_exists(pledge: Integer) = "pledge {pledge} already has a maximum secured amount";
    ceiling_below_principal(principal: Yuan) =
        "the maximum secured amount must be at least the principal of {principal} yuan";
    wrong_party(actor: Text, role: Text, id: Integer) =
        "{actor} is not the party that may do this, which is {role}/{id}";
    court_stay(pledge: Integer) =
        "pledge {pledge} is under a court freeze, so its collateral cannot be released, sold or made \
         to secure more debt; the freeze must be lifted first";
    unknown_pledge(pledge: Integer) = "no pledge {pledge}";
    stale_version(pledge: Integer, current: Integer, version: Integer) =
        "pledge {pledge} is at version {current}, but this request is for version {version}; \
         review the pledge again";
    claim(pledge: Integer) = "pledge {pledge}";
    wrong_state(pledge: Integer, state: Text, needed: Phrase) =
        "pledge {pledge} is {state}, but this operation requires {needed}";
    claim_not_positive(claim: Yuan) = "claim_yuan is {claim}, it must be at least 0.01";
    cure_period_open(pledge: Integer, deadline: Integer) =
        "pledge {pledge} can be cured until {deadline} ms";
    call_close_disputed(date: Day) =
        "the closing price of {date} is disputed, so the margin call may be invalid";
    close_not_confirmed(date: Day) =
        "the closing price of {date} is not confirmed, or that day is suspended; wait until the \
         price is confirmed";
    sale_price_too_low(lowest: Yuan) =
        "collateral must be sold for at least {lowest} yuan per tonne";
    proceeds_short(bank: Integer, proceeds: Yuan, amount: Yuan) =
        "bank {bank} has {proceeds} yuan of proceeds, but {amount} yuan were requested";
    of_other_account(pledge: Integer, account: Integer) =
        "pledge {pledge} belongs to account {account}";
    paid_at_pledgee(bank: Integer) =
        "the proceeds of a disposal must be paid at the pledgee, which is bank {bank}";
    of_other_instrument(pledge: Integer, instrument: Instrument) =
        "the collateral of pledge {pledge} is {instrument}";
    over_disposal(pledge: Integer, held: Integer, due: Yuan, quantity: Integer) =
        "pledge {pledge} holds {held} t for a remaining claim of {due} yuan; a sale of {quantity} \
         t at this price would exceed the holding or the claim";
    claim_taken_over(account: Integer, pledge: Integer) =
        "account {account} has paid and taken over the claim of pledge {pledge}";
    invalid_insurer() = "the insurer must be an institution other than the pledgor";
    insurer_named(pledge: Integer) =
        "pledge {pledge} has an insurer; the bank must remove it first";
    no_insurer(pledge: Integer) = "pledge {pledge} has no insurer";
    not_the_insurer(account: Integer, pledge: Integer) =
        "account {account} does not insure pledge {pledge}";
    insurer_pays_claim(due: Yuan, pledge: Integer) =
        "{due} yuan are still claimed on pledge {pledge}; the insurer pays exactly that";
    claim_not_taken_over(account: Integer, pledge: Integer) =
        "account {account} has not taken over the claim of pledge {pledge}";
    filing_reference_missing() =
        "a pledge cannot become active without its filing reference from the movable-property \
         register";
    release_exceeds_pledged(pledge: Integer, held: Integer, quantity: Integer) =
        "pledge {pledge} holds {held} t, but the release is for {quantity} t";
    release_close_stale(instrument: Instrument, days: Integer) =
        "the last settled closing price of {instrument} is older than {days} days or is disputed, \
         so the remaining collateral cannot be valued";
    remainder_too_small(left: Integer, last_close: Yuan) =
        "{left} t at {last_close} would not cover the loan as the contract requires";
    principal_not_positive(principal: Yuan) = "principal is {principal}, it must be > 0";
    maturity_not_in_future(maturity: Day) = "{maturity} is not later than today in Beijing";
    invalid_loan_to_value(loan_to_value_bp: Integer) = "{loan_to_value_bp} is not 1 to 10,000";
    loan_to_value_exceeded(
        principal: Yuan, loan_to_value_bp: Integer, quantity: Integer, reference_price: Yuan
    ) =
        "{principal} yuan is more than {loan_to_value_bp} basis points of {quantity} t at \
         {reference_price}";
    invalid_disposal_price(disposal_price: Yuan, warning_price: Yuan) =
        "the disposal line {disposal_price} must be > 0 and not above the warning line \
         {warning_price}";
    warning_above_reference(warning_price: Yuan, reference_price: Yuan) =
        "the warning line {warning_price} is above the reference price {reference_price}";
    no_close() = "no closing price is settled yet";
    last_close(last_close: Yuan, date: Day) = "the last closing price is {last_close} on {date}";
    reference_price_stale(days: Integer, last_close: Phrase) =
        "a new contract must use the last settled closing price, which must not be older than \
         {days} days: {last_close}";
    vintage_expiring(instrument: Instrument, until: Day, maturity: Day) =
        "{instrument} cannot be used after {until}, the loan is due on {maturity}";
    loan_matured(pledge: Integer, maturity: Day) =
        "the loan of pledge {pledge} was due on {maturity}; offer a pledge with a later maturity";
    close_disputed(date: Day) =
        "the closing price of {date} is disputed; wait until the dispute is resolved";
    offer_expired(pledge: Integer, expires_at: Integer) =
        "the offer of pledge {pledge} ended at {expires_at} ms";
    payment_exceeds_claim(due: Yuan, pledge: Integer, amount: Yuan) =
        "the remaining claim on pledge {pledge} is {due} yuan, but the payment is {amount} yuan";
    undertaking_instrument() = "the instrument must be a vintage of allowances";
    undertaking_principal() = "the principal must be greater than 0";
    undertaking_ceiling() = "the maximum secured amount must be at least the principal";
    undertaking_maturity() = "the maturity date must be later than today";
    undertaking_share() = "a share must be 1 to 10,000 basis points";
    undertaking_prices() = "the disposal price must be above 0 and at most the warning price";
    undertaking_cure_period() = "the cure period must be 1 to 90 days";
    already_allocated(account: Integer, instrument: Instrument) =
        "account {account} has its final allocation of {instrument}; offer an ordinary pledge";
    too_many_undertakings(limit: Integer) =
        "a firm has at most {limit} open undertakings; end one first";
    unknown_undertaking(actor: Text, undertaking: Integer, account: Integer) =
        "{actor} is not a party to an open undertaking {undertaking} of account {account}";
    state(state: Text) = "{state}";
    states(states: Phrase, state: Text) = "{states} or {state}";
    claim_changed_hands(pledge: Integer) =
        "an insurer has taken over the claim of pledge {pledge} since this sale, so the sale is \
         final";
    proceeds_already_taken(bank: Integer, proceeds: Yuan, share: Yuan) =
        "bank {bank} has {proceeds} yuan of proceeds left, but must give back {share} yuan; once \
         the bank has returned the money, reverse the event in which it took the proceeds";
    remainder_below_claim(quantity: Integer, price: Yuan, claim: Yuan) =
        "the remaining {quantity} t at {price} yuan would not cover the unpaid claim of {claim} \
         yuan at the contract's loan-to-value ratio";
    no_search_consent(account: Integer, bank: Integer) =
        "bank {bank} has no valid search consent of account {account}; ask the firm to give one";
    no_consent_to_withdraw(account: Integer, bank: Integer) =
        "account {account} has never given bank {bank} a search consent; check the bank's code";
    pledge_private(pledge: Integer) =
        "pledge {pledge} is to another bank; ask the firm for its search consent or for the \
         pledge's verification code";
    certificate_private(pledge: Integer) =
        "pledge {pledge} is to another bank, which a certificate would name";
    wrong_code(pledge: Integer) =
        "this is not the current verification code of pledge {pledge}; check the number and the \
         code, or ask for a new code";
    code_malformed() =
        "a verification code has 16 characters, which are digits or the letters A to F";
    claim_not_above_proceeds(proceeds: Yuan) =
        "the corrected claim must exceed the {proceeds} yuan that are already paid; if nothing \
         more is owed, release the pledge";
    claim_unchanged(claim: Yuan) = "the claim is already {claim} yuan";
    repayment_out_of_range(debt: Yuan) =
        "the outstanding debt is {debt} yuan, and some of it must remain; check the amount, and \
         release the pledge only if the whole loan is repaid";
    not_a_party(actor: Text, pledge: Integer) = "{actor} is not a party to pledge {pledge}";
    no_amendment(pledge: Integer) =
        "pledge {pledge} has no pending amendment; it was decided, it expired after 30 days, or \
         another change of the pledge ended it";
    debt_document_used(pledge: Integer, debt: Yuan) =
        "this document has already changed the debt of pledge {pledge}, which is now {debt} yuan; \
         only a further payment is recorded, under its own document";
    repaid_by_sale(amount: Yuan) =
        "the sale of collateral has already lowered the debt by {amount} yuan; if the firm has paid \
         the same amount again, record the new debt as an amendment";
    sale_not_agreed(pledge: Integer) =
        "pledge {pledge} is not under enforcement, and has no agreed sale; an agreed sale begins \
         when both parties have accepted it, and lasts 30 days";
    pledge_assigned_away(pledge: Integer, bank: Integer) =
        "bank {bank} has assigned pledge {pledge} to another bank, and is no longer its lender; the \
         bank's own list of events shows the history until then";
    amendment_awaits_other(pledge: Integer) =
        "the amendment of pledge {pledge} waits for another party";
    amendment_expired(pledge: Integer) =
        "the amendment of pledge {pledge} was proposed more than 30 days ago; propose it again";
    invalid_price_fall() = "the price fall must be at most 10,000 basis points";
    amendment_empty() = "an amendment must change at least one term";
    debt_probably_mistyped(debt: Yuan) =
        "the new debt is less than half of the current {debt} yuan; if the firm has repaid that \
         much, record it as a repayment, or let the firm propose the new debt";
    default_with_terms() = "an early default cannot also change the loan's terms";
    early_default_pending(pledge: Integer) =
        "the lender has asked for an early default of pledge {pledge}; only the lender or the \
         registry can end that request";
    warning_out_of_range(warning_price: Yuan, close: Yuan) =
        "the warning line of {warning_price} yuan must be above 0, and cannot rise above the last \
         close of {close} yuan";
    invalid_assignee(limit: Integer) =
        "the assignee must be another bank than the lender, and a pledge can be assigned at most \
         {limit} times";
    invalid_agreed_sale(held: Integer) =
        "an agreed sale needs a quantity from 1 to {held} t, and a lowest price above 0";
    beyond_agreed_sale(quantity: Integer, price: Yuan) =
        "the parties have agreed to sell at most {quantity} t more, for at least {price} yuan per \
         tonne";
    restored_debt_unsecured(pledge: Integer) =
        "the reversal would raise the debt of pledge {pledge} above its maximum secured amount; the \
         parties must raise that amount first";
    loan_changed_since_sale(pledge: Integer) =
        "pledge {pledge} has another lender, other collateral or a default since this sale, so the \
         sale is final";
    reversal_during_early_default(pledge: Integer) =
        "the lender has asked for an early default of pledge {pledge}, with a claim for the debt \
         before this reversal";
    claim_below_debt(claim: Yuan, debt: Yuan) =
        "the claim of {claim} yuan is below the outstanding debt of {debt} yuan";
    unknown_draft(bank: Integer, draft: Integer) =
        "bank {bank} has no open draft {draft} for this firm; it was accepted or replaced, or has \
         expired";
    claim_below_debt_unconfirmed(claim: Yuan, debt: Yuan) =
        "the claim of {claim} yuan is below the outstanding debt of {debt} yuan, so it cannot be \
         paid in full yet; ask the bank to correct the claim, or the registry to confirm it by \
         allowing enforcement";
    low_claim_unconfirmed(claim: Yuan, principal: Yuan) =
        "the claim of {claim} yuan is less than a tenth of the principal of {principal} yuan, so \
         it cannot be paid in full yet; ask the bank to correct the claim, or the registry to \
         confirm it by allowing enforcement";
}
