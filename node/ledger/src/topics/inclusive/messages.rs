//! The messages of inclusive platforms.

crate::messages! {
    "inclusive";
    account_exists(account: Integer) = "the person already has account {account}";
    person_repeated() = "the person appears twice in this request";
    batch_out_of_order(batch: Integer, next: Integer) =
        "batch {batch} was sent, but the next batch must be {next}";
    unknown_account() = "the person has no account on this platform; open the account first";
    quota_exceeded(credited: Integer, quota: Integer, total: Integer) =
        "{credited} g of a quota of {quota} g are already credited, and {total} g more were \
         requested; the registry must raise the quota first";
    nothing_credited(cause: Phrase) = "{cause}; nothing was credited";
    line_count_differs(count: Integer, stated: Integer) =
        "{count} lines were received, but the batch states {stated}";
    grams_differ(total: Integer, stated: Integer) =
        "the lines add up to {total} g, but the batch states {stated} g";
    hash_differs(computed: Text, stated: Text) =
        "the lines have the hash {computed}, but the batch states {stated}";
    grams_not_positive(field: Text, grams: Integer) =
        "{field} is {grams} g, it must be at least 1 g";
    field_empty(field: Text) = "{field} is empty";
    too_many_items(count: Integer, field: Text, limit: Integer) =
        "{count} {field}, at most {limit} are allowed";
    unknown_platform(platform: Quoted) =
        "platform {platform} does not exist; a platform is admitted when the registry grants its \
         first quota";
    name_too_long(field: Text, length: Integer, limit: Integer) =
        "{field} has {length} bytes, at most {limit} are allowed";
    invalid_name(field: Text) = "{field} may only have A-Z, a-z, 0-9 and -, as in its certificate";
    grams_short(available: Integer, grams: Integer) =
        "the person has {available} g, but {grams} g were requested";
    unknown_voucher(bank: Integer, voucher: Integer) = "bank {bank} has no voucher {voucher}";
    voucher_redeemed(voucher: Integer) = "voucher {voucher} has already been redeemed";
    voucher_expired(voucher: Integer, expires_at: Integer) =
        "voucher {voucher} expired at {expires_at} ms";
    not_whole_fen(grams: Integer, per_fen: Integer, suggested: Integer) =
        "{grams} g is not a whole number of fen at {per_fen} g per fen; burn {suggested} g instead";
    accounts_exceed_quota(total: Integer, limit: Integer) =
        "the platform would have {total} accounts, but its quota allows {limit}, one for each \
         kilogram; ask the registry for a larger quota";
}
