//! The messages of the decoders.

registry_ledger::messages! {
    "decode";
    invalid_instruction_number() = "an instruction's number has the form PAY-20211216-0";
    bank_id_out_of_range(bank_id: Integer) = "bank_id = {bank_id}: category codes are 100 to 999";
    figure_negative(field: Text, amount: Text) = "{field} is {amount}: must not be less than 0";
    offset_not_ccer() = "an offset is of CCER; name that, or leave the offset out";
    recall_is_no_allocation() = "a recall is a command of its own; propose that";
    negative(field: Text, tonnes: Integer) = "{field} = {tonnes}: must not be less than 0";
    reversal_of_both() = "a reversal is of money or of allowances, not of both";
    invalid_request_id() = "request_id may only have A-Z, a-z, 0-9 and . _ : -";
    invalid_date(field: Text) = "{field} must be a calendar day as YYYY-MM-DD";
    invalid_instrument(field: Text) =
        "{field} is no instrument; write CEA- and the vintage year, or CCER";
    unknown_account(field: Text, account: Integer) = "{field} = {account}: no such account";
    unknown_bank(field: Text, bank: Integer) = "{field} = {bank}: no such bank";
    unknown_province(field: Text, province: Integer) =
        "{field} = {province}: no such province; give two digits, e.g. 42";
    year_out_of_range(field: Text, year: Integer) = "{field} = {year}: must be 2019 to 2099";
    control_character(field: Text) = "{field} has a control character";
    invalid_storage_id() = "a storage id has 16 bytes";
    invalid_sha256(field: Text, length: Integer) = "{field} has {length} bytes, a SHA-256 has 32";
    missing(field: Text) = "{field} is missing";
    not_positive(field: Text, value: Text) = "{field} = {value}: must be greater than 0";
    too_many(field: Text, length: Integer, unit: Text, limit: Integer) =
        "{field} has {length} {unit}, at most {limit} are allowed";
    unknown_value(field: Text, value: Integer) =
        "{field} = {value}: this version knows no such value";
    order_has_request_id() = "an order has no request id of its own; the proposal has one";
    limit_negative() = "a limit must not be less than 0";
    invalid_platform_name(field: Text) =
        "{field} may only have A-Z, a-z, 0-9 and -, as in its certificate";
    invalid_owner_id(field: Text, length: Integer) = "{field} has {length} bytes, it must have 16";
    invalid_parameter_instrument() =
        "instrument must be CEA- and a vintage year of 2019 to 2099, or CCER";
    instrument_and_year() = "a row is for an instrument or for a year; leave one of them out";
    version_missing() = "version is missing: say which version of the pledge was looked at";
    all_with_part() = "the request says `all` and also names a part; give only one of the two";
    release_all_with_amount() =
        "all_accounts releases every reservation, so give no account and no amount";
    allowances_or_money() = "give either instrument and quantity_tco2e, or bank_id and amount_yuan";
    invalid_policy(cause: Text) = "the text is no policy: {cause}";
    invalid_field(field: Text, cause: Text) = "{field}: {cause}";
    not_lower_case(field: Text) = "{field} must be in lower case, without blanks";
    invalid_key_holder() =
        "holder must be the role and the name of a certificate, such as bank/102, of an officer, \
         the exchange, a bank, a firm or an operator";
    invalid_signing_role() = "role must be registry, exchange, bank or firm";
    invalid_chunk(cause: Text) = "chunk is not an encoded TradeChunk: {cause}";
    in_trade(trade: Integer, cause: Phrase) = "trade {trade}: {cause}";
    is_negative(field: Text) = "{field} is negative";
    replacement_number_differs() =
        "the replacement must keep the number of the trade that it replaces";
    too_large(field: Text, value: Integer, limit: Integer) = "{field} = {value}: at most {limit}";
    invalid_hours() = "hours are those of Beijing, in order, such as 10:00-11:00";
    reversal_without_account() = "this kind of reversal has only a bank and an amount";
}
