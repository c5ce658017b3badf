//! The expiry of the caller's TLS certificate.

use registry_client::Holder;
use registry_presentation::sentence;
use registry_presentation::words::moment;

use super::item::{Item, List};

pub(super) fn expiry(holder: &Holder) -> Item {
    let (caller, time) = (holder.identity(), moment(holder.expires_at_ms));
    let what = sentence!(
        "your TLS certificate {caller} expires at {time}, so ask the registry for a new one"
    );
    Item::new(List::Deadlines, "certificate_expiry", what).due(holder.expires_at_ms)
}
