//! The messages of the compliance year.

crate::messages! {
    "compliance";
    recall_is_no_allocation() = "a recall is a separate command, not a kind of allocation";
    pre_allocation_limit(
        account: Integer, quantity: Integer, instrument: Instrument, share: Text, year: Integer,
        limit: Integer
    ) =
        "account {account} would be pre-allocated {quantity} t of {instrument}, but the limit is \
         {limit} t ({share} % of its emissions in {year}); allocate the rest in the true-up";
    no_carry_over() = "no carry-over";
    carry_over_exceeds_net_sales(
        account: Integer, quantity: Integer, instrument: Instrument, net_sold: Integer,
        limit: Integer
    ) =
        "account {account} would carry over {quantity} t into {instrument} in total, but its net \
         sales of {net_sold} t allow at most {limit} t";
    period_reversed(to: Day, from: Day) = "{to} is before {from}";
    day_not_over(date: Day) = "{date} has not ended in Beijing; try again after that day";
    day_not_final(date: Day, state: Text) = "{date} is {state}; it must be FINAL first";
    day_can_be_opened(date: Day) = "{date} can still be opened; specify earlier days";
    not_an_allowance(instrument: Instrument) = "{instrument} is not an allowance instrument";
    vintage_not_later(to: Instrument, from: Instrument) =
        "{to} is not an allowance instrument with a later vintage than {from}";
    applications_ended(instrument: Instrument, deadline: Day) =
        "applications to carry over into {instrument} ended on {deadline}";
    limit_not_fixed(account: Integer, instrument: Instrument) =
        "the registry has not set the limit of account {account} for carrying over into \
         {instrument}; ask the registry to set it";
    application_repeated(application: Integer) =
        "application {application} appears twice in this order";
    application_claim(application: Integer) = "application {application}";
    application_closed(application: Integer) =
        "application {application} has already been processed or declined";
    unknown_application(application: Integer) =
        "carry-over application {application} does not exist";
    cut_off_differs(instrument: Instrument, expected: Day, cut_off: Day) =
        "the cut-off for {instrument} is {expected}, not {cut_off}";
    account_repeated(account: Integer) = "account {account} appears twice in this order";
    held_negative(held: Integer) = "held_tco2e is {held} t, it must be at least 0 t";
    own_figures_required(date: Day) =
        "this registry has settled every day since {date}; use the registry's own figures";
    net_sales_differ(account: Integer, recorded: Integer, net_sold: Integer) =
        "the registry's settlement days show net sales of {recorded} t for account {account}, not \
         {net_sold} t; compare the figures with the exchange's records";
    not_an_emitter(account: Integer) = "account {account} does not belong to an emitter";
    deadline_missed(account: Integer, year: Integer) =
        "account {account} missed the surrender deadline for {year}, so it cannot carry allowances \
         over";
    carry_over_limit(account: Integer, quantity: Integer, instrument: Instrument, limit: Integer) =
        "account {account} would carry {quantity} t over into {instrument}, its limit is {limit} t";
    field_missing(field: Text) = "{field} is missing";
    too_many_lines(field: Text, count: Integer, limit: Integer) =
        "{field} has {count} lines, at most {limit} are allowed";
    deduction_document_used(event: Integer, quantity: Integer) =
        "event {event} already ordered a deduction of {quantity} t under this document; a change \
         needs its own document";
    deduction_short(remaining: Integer) =
        "only {remaining} t of deductions remain, so no more can be cancelled";
    too_many_deductions(limit: Integer) = "a firm can have at most {limit} deduction orders";
    deduction_remains(remaining: Integer, account: Integer) =
        "{remaining} t are still to be deducted from the allocations of account {account}; \
         allocate with a compliance file, which withholds them";
    emissions_recorded(entry: Integer, account: Integer, year: Integer) =
        "entry {entry} already records the emissions of account {account} in {year}; propose a \
         correction of that entry";
    unknown_emissions(entry: Integer) = "verified emissions entry {entry} does not exist";
    emissions_superseded(entry: Integer, newest: Integer) =
        "entry {entry} was corrected; correct entry {newest} instead";
    quantity_negative(field: Text, quantity: Integer) =
        "{field} is {quantity} t, it must be at least 0 t";
    no_gap(account: Integer, year: Integer) =
        "account {account} has already surrendered, or applied to surrender, its whole obligation \
         for {year}; allocate the allowances instead";
    unknown_approved_surrender(surrender: Integer) =
        "surrender {surrender} does not exist, is not approved, or did not use allowances held in \
         this registry";
    return_exceeds_excess(excess: Integer, surrender: Integer, quantity: Integer) =
        "at most {excess} t of surrender {surrender} exceed the verified emissions, and {quantity} \
         t were requested";
    return_affects_punctuality(surrender: Integer) =
        "without these allowances of surrender {surrender}, the firm would not have complied on \
         time; return the excess from a later surrender";
    final_allocation_exists(account: Integer, vintage: Instrument) =
        "account {account} has its final allocation of {vintage}";
    entitlement_exceeded(account: Integer, due: Integer, vintage: Instrument, rest: Integer) =
        "account {account} has a final allocation of {due} t of {vintage}, of which {rest} t are \
         still to be given";
    carried_lines_invalid(limit: Integer) =
        "list 1 to {limit} entitlements, and name each pair of firm and vintage only once";
    entitlement_needs_vintage(instrument: Instrument) =
        "{instrument} is not a vintage, so it is not allocated to firms";
    carried_out_of_range(tonnes: Integer, least: Integer, most: Integer) =
        "the earlier quantity of {tonnes} t must be between {least} t and {most} t";
    allocation_inherited(account: Integer) =
        "the allocation of account {account} has passed to a successor; recall it from the \
         successor instead";
    entrusted_document_used(surrender: Integer) =
        "this document was already used for the entrusted surrender {surrender}";
    already_allocated(account: Integer, given: Integer, vintage: Instrument) =
        "account {account} was already given {given} t of {vintage}; only the final allocation can \
         lower that";
    unknown_credit_code(uscc: Text) =
        "no account has the credit code {uscc}; add the firm to the list of emitters first";
    row_surrender_unknown(uscc: Text, province: Text, surrender: Integer, year: Integer) =
        "{uscc} did not apply to province {province} for surrender {surrender} in {year}";
    row_quantity_differs(quantity: Integer, recorded: Integer) =
        "the row states {quantity} t, but the registry has {recorded} t; prepare the file again";
    credit_code_of_other_account(uscc: Text) =
        "{uscc} has an account under another name, or of another kind; check the code and the \
         name, or have the registry change the account";
    signing_key_unusable() =
        "this signing key is revoked, or belongs to somebody else; have the firm make a new key";
    installation_repeated(installation: Text) = "the installation {installation} is listed twice";
    too_many_installations(limit: Integer) = "a firm has at most {limit} installations";
    unknown_file(province: Text, file: Integer) =
        "province {province} has no file {file}; it may have been discarded";
    unknown_file_part(file: Integer, part: Integer) = "file {file} has no part {part}";
    row_refused(line: Integer, file: Integer, reason: Text) =
        "line {line} of file {file} would be refused with {reason}; review the file, and remove \
         the cause or upload a corrected file";
    file_exceeds_holding(file: Integer, vintage: Instrument, province: Text) =
        "file {file} allocates more {vintage} than province {province} holds; issue more to the \
         province first";
    file_row_count(limit: Integer) = "a file has 1 to {limit} rows";
    too_many_files(province: Text, limit: Integer) =
        "province {province} has {limit} files that are not approved; have one approved, or \
         discard one";
    part_out_of_order(
        file: Integer, uploaded_parts: Integer, uploaded_rows: Integer, row_count: Integer
    ) =
        "file {file} has {uploaded_parts} parts with {uploaded_rows} of its {row_count} rows; only \
         the next part can be added";
    approved_file_kept(file: Integer) = "file {file} is approved, and cannot be discarded";
    file_incomplete(file: Integer) =
        "file {file} is not uploaded completely; upload the rest first";
    file_already_approved(file: Integer) = "file {file} was approved already";
    file_differs_from_proposal(file: Integer) =
        "the proposal does not describe file {file}; propose the file again";
    rows_missing() = "rows is missing";
    part_too_large(rows: Integer, installations: Integer, per_row: Integer) =
        "a part has at most {rows} rows and {installations} installations, and a row at most \
         {per_row} installations";
    part_exceeds_file(row_count: Integer, limit: Integer) =
        "the file has {row_count} rows, and at most {limit} lines; this part exceeds that";
    figure_out_of_range(field: Text, smallest: Integer, limit: Integer) =
        "{field} must be at least {smallest} and below {limit}";
    row_field_unused() = "the row has a field that the file's step does not use";
    invalid_representative() =
        "representative must be the end of a TLS certificate's name, such as li for firm/17-li";
    rows_out_of_order(uscc: Text) =
        "{uscc} is out of order or appears twice; sort the rows by credit code";
    year_not_begun(year: Integer) = "the year {year} has not begun; check the year";
    too_many_help_requests(account: Integer, count: Integer) =
        "account {account} has {count} unanswered requests for help, which is the limit; withdraw \
         some requests first";
    help_given_by_helper(account: Integer) =
        "account {account} requested this help; only the helping account can provide the \
         allowances";
    province_cannot_help(account: Integer) =
        "account {account} belongs to a province, which must entrust the surrender to the registry \
         instead";
    self_help(account: Integer) = "account {account} cannot help itself; apply to surrender";
    unknown_help_request(account: Integer, request: Integer) =
        "account {account} is not a party to request for help {request}";
    help_request_closed(request: Integer) = "request for help {request} has already been answered";
    reversal_short(
        account: Integer, registered: Integer, instrument: Instrument, quantity: Integer
    ) =
        "account {account} has {registered} t of {instrument} available in its registered \
         position, but the reversal must take back all {quantity} t";
    registered_short(
        account: Integer, registered: Integer, instrument: Instrument, quantity: Integer
    ) =
        "account {account} has {registered} t of {instrument} available in its registered \
         position, but {quantity} t were requested; move allowances from the trading position, or \
         request less";
    offset_conflict(offset: Integer) =
        "offset {offset} has the same reference but different content; the two registries must \
         reconcile their records";
    offset_registered_too_early(
        offset: Integer, registered: Day, year: Integer, registered_from: Day
    ) =
        "offset {offset} was registered on {registered}, but offsets for {year} must be registered \
         on or after {registered_from}";
    offset_expired(offset: Integer, old_before: Day, old_until: Day) =
        "offset {offset} was registered before {old_before}, and such offsets could only be used \
         until {old_until}";
    offset_of_emitter(offset: Integer) =
        "offset {offset} comes from a project that an emitter owns; return the offset";
    unknown_offset(account: Integer, offset: Integer) = "account {account} has no offset {offset}";
    offset_short(left: Integer, offset: Integer, quantity: Integer) =
        "offset {offset} has {left} t left, but {quantity} t were requested";
    unknown_instruction(instruction: Integer) = "no instruction {instruction}";
    instruction_conflict(instruction: Integer) =
        "instruction {instruction} already has a different response; the two registries must \
         reconcile their records";
    no_pending_recall(account: Integer, instrument: Instrument) =
        "account {account} has no pending recall of {instrument}";
    province_taken(province: Text, account: Integer) =
        "province {province} already has account {account}; use that account";
    institution_has_no_province(account: Integer) =
        "account {account} belongs to an institution; only emitters and provincial authorities \
         belong to a province";
    unknown_account(account: Integer) = "no account {account}";
    province_without_account(province: Text) =
        "province {province} has no account yet; open one of the kind province and assign it";
    province_missing(account: Integer) =
        "account {account} does not belong to a province yet; ask the registry to assign its \
         province";
    other_province(account: Integer, province: Text, caller: Text) =
        "account {account} belongs to province {province}, not to {caller}";
    emissions_not_verified(account: Integer, year: Integer) =
        "the emissions of account {account} in {year} are not verified";
    sectors_missing() = "sectors is missing";
    obligation_open(account: Integer, missing: Integer, year: Integer, waiting: Integer) =
        "account {account} still owes {missing} t for {year}, of which {waiting} t await the \
         province's approval; the compliance certificate is available when the whole obligation is \
         approved";
    vintage_not_for_arrears(instrument: Instrument, year: Integer, first: Integer, last: Integer) =
        "{instrument} cannot be surrendered for the arrears of {year}: only the vintages {first} \
         to {last} are accepted";
    vintage_not_for_obligation(
        instrument: Instrument, year: Integer, first: Integer, last: Integer, deadline: Day
    ) =
        "{instrument} cannot be surrendered for {year}: until {deadline}, only the vintages \
         {first} to {last} are accepted";
    vintage_of_other_period(instrument: Instrument, year: Integer) =
        "{instrument} cannot be surrendered for {year}: the vintages 2019 to 2024 and the vintages \
         from 2025 are not interchangeable; carry the allowances over first";
    no_obligation(account: Integer, year: Integer) =
        "the emissions of account {account} in {year} are not verified yet; have them recorded \
         first";
    unknown_surrender(province: Text, surrender: Integer) =
        "no firm of province {province} applied for surrender {surrender}";
    help_not_given(surrender: Integer) =
        "surrender {surrender} is waiting for the helping firm; decide after that firm has \
         provided the allowances";
    surrender_closed(surrender: Integer) =
        "surrender {surrender} has already been approved or declined";
    surrender_claim(surrender: Integer) = "surrender {surrender}";
    ccer_share(reductions: Integer, verified: Integer, ccer_share: Text) =
        "certified reductions would cover {reductions} t of an obligation of {verified} t, but the \
         limit is {ccer_share} %; request less";
    over_surrender(quantity: Integer, verified: Integer) =
        "{quantity} t would be surrendered for an obligation of {verified} t; request less";
    self_transfer(account: Integer) = "account {account} cannot transfer to itself";
    nothing_registered(account: Integer) =
        "account {account} has no allowances available in its registered position";
    allocation_recalled(recall: Integer) =
        "allowances were recalled from this firm after the allocation, in entry {recall}; reverse \
         that recall first, so that the firm does not return them twice";
    surrender_certified(account: Integer, year: Integer) =
        "the surrender is final, because the province has issued the compliance certificate of \
         account {account} for {year}";
    allocation_being_recalled(owed: Integer) =
        "{owed} t of this vintage are still to be recalled from the firm; set that pending recall \
         to 0 before the reversal, so that the firm does not return them twice";
    row_superseded(file: Integer) =
        "the row is skipped, because the newer file {file} has booked other figures for this firm";
    row_precedes_correction() =
        "the row is skipped, because the firm's emissions were corrected after this file was \
         uploaded";
    list_superseded(file: Integer) =
        "the newer file {file} has changed this firm's installations; discard this file, and \
         submit a current list";
    allocation_precedes_correction() =
        "the firm's emissions were corrected after this file was uploaded; discard the file, and \
         prepare the allocation again";
    row_still_refused() =
        "the row was refused and is still not booked; remove the cause, and submit the row again";
    allocation_outdated(quantity: Integer) =
        "the final allocation of {quantity} t rests on emissions that have since been corrected; \
         correct or confirm it with a new file";
    row_confirms(file: Integer) =
        "the row confirms the books, and settles the unresolved row of file {file}";
    row_supersedes(file: Integer) =
        "the row confirms the books, and supersedes the other figures in the older file {file}";
    row_confirms_allocation() =
        "the row confirms the final allocation, although the firm's emissions were corrected";
    newer_file_waits(line: Integer, file: Integer) =
        "the newer file {file} states other figures for the firm in line {line}; approve that \
         file first, or have it discarded";
    newer_file_differs(file: Integer) =
        "the newer file {file} states other figures for this firm; decide on that file first";
    installation_changes_sector(installation: Text) =
        "the new class of {installation} belongs to another sector";
    capacity_jumps(installation: Text, old: Text, new: Text) =
        "the capacity of {installation} changes from {old} to {new}; check the unit";
    capacity_unusual(installation: Text, capacity: Text) =
        "the capacity of {installation} is {capacity}, which is unusual for its class; give MW \
         for a generating unit, and otherwise tonnes a year";
    installation_similar(installation: Text, similar: Text) =
        "{installation} would be added beside {similar}; if they are the same installation, use \
         the name {similar}";
    installation_exempt(installation: Text, reason: Text, emissions: Integer, gain: Integer) =
        "{installation} is exempt ({reason}) with emissions of {emissions} t, which changes the \
         allocation by about {gain} t";
    emissions_jump(old: Integer, new: Integer) =
        "the firm's verified emissions jump from {old} t to {new} t; check the unit";
    correction_follows_allocation(quantity: Integer) =
        "the firm already has a final allocation of {quantity} t, which this row does not change; \
         check the allocation afterwards";
    figures_superseded(total: Integer) =
        "the allocation cannot be checked, because the installations' figures do not add up to \
         the verified {total} t; correct them with a file of verified emissions";
    row_ignores_successor(quantity: Integer) =
        "the firm has passed an advance of {quantity} t to a successor, which this row may \
         allocate again; state only the share that remains with the firm";
    row_ignores_merger(account: Integer, quantity: Integer) =
        "the firm was merged into account {account}, which now counts as given {quantity} t of the \
         firm's advance; remove the row if that account is allocated for the plant. If the merger \
         was undone, have officers return the advance with `compliance carry-entitlement`";
    row_ignores_predecessor(account: Integer, quantity: Integer) =
        "account {account} was merged into the firm and has no emissions for this year, but still \
         has an advance of {quantity} t, which this row may allocate again; have officers close \
         that account with the firm as its successor, which passes the advance";
    row_ignores_import(account: Integer, quantity: Integer, instrument: Instrument) =
        "account {account} had {quantity} t of {instrument} of unknown origin, which this row may \
         allocate again; have officers record what the firm was already given with `compliance \
         carry-entitlement`";
}
