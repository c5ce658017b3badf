//! Formats personal carbon credits (碳普惠): platforms, personal accounts and vouchers.

use registry_client::proto::{InclusiveAccount, InclusiveCredit, Platform, Voucher};
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;

pub(crate) fn platform(platform: &Platform) -> Record {
    columns(platform, &["platform_id", "platform", "quota_grams", "credited_grams", "burned_grams"])
        .with("accounts", platform.account_count)
        .with_wide("last_batch", platform.last_batch_number)
}

pub(crate) fn account(account: &InclusiveAccount) -> Record {
    columns(account, &["inclusive_account_id", "platform", "owner_id", "balance_grams"])
}

pub(crate) fn credit(credit: &InclusiveCredit) -> Record {
    let keys = [
        "batch_number",
        "ledger_time_ms",
        "line_count",
        "quantity_grams",
        "balance_grams",
        "event",
    ];
    columns(credit, &keys)
}

pub(crate) fn voucher(voucher: &Voucher) -> Record {
    columns(
        voucher,
        &[
            "voucher_id",
            "inclusive_account_id",
            "platform_id",
            "bank_id",
            "quantity_grams",
            "amount_yuan",
            "status",
            "issued_at_ms",
            "expires_at_ms",
            "closed_at_ms",
        ],
    )
    .narrowed_to(&[
        "voucher_id",
        "inclusive_account_id",
        "bank_id",
        "quantity_grams",
        "amount_yuan",
        "status",
        "expires_at_ms",
    ])
}
