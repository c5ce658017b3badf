//! Formats locks, which set allowances aside as margin for a clearing house.

use registry_client::proto::Lock;
use registry_presentation::output::Record;
use registry_presentation::views::message::columns;

pub(crate) const OFFERED: &str = "offered: the allowances are set aside, and are locked once the clearing house accepts with \
     `lock accept`";

pub(crate) fn lock(lock: &Lock) -> Record {
    let kept = [
        "lock_id",
        "state",
        "account_id",
        "house_account_id",
        "instrument",
        "quantity_tco2e",
        "taken_tco2e",
    ];
    columns(lock, &kept).and(columns(lock, &["reference", "offered_at_ms"])).narrowed_to(&kept)
}
