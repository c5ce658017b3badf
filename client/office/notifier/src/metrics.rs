//! The notifier's metrics, as a file for the textfile collector of Prometheus's node exporter.

use std::path::Path;

use anyhow::Result;
use prometheus::{Registry, TextEncoder, register_int_gauge_with_registry};
use registry_support::output_file::{self, Audience};

use crate::outbox::Outbox;

/// The figures from which the alerts are computed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Health {
    pub waiting: usize,
    /// The creation time of the oldest waiting notice, or 0.
    pub oldest_at_ms: i64,
    /// When every inbox that may have changed was last read.
    pub read_at_ms: i64,
    /// The number of contacts whose inbox cannot be read.
    pub unreadable: usize,
}

impl Health {
    pub fn of(outbox: &Outbox, read_at_ms: i64, unreadable: usize) -> Self {
        let oldest_at_ms = outbox.waiting().map(|(_, notice, _)| notice.created_at_ms).min();
        Self {
            waiting: outbox.waiting().count(),
            oldest_at_ms: oldest_at_ms.unwrap_or(0),
            read_at_ms,
            unreadable,
        }
    }

    pub fn write(self, path: &Path) -> Result<()> {
        let registry = Registry::new();
        for (name, value) in [
            ("registry_notices_waiting", i64::try_from(self.waiting)?),
            ("registry_oldest_notice_timestamp_seconds", self.oldest_at_ms / 1_000),
            ("registry_notifier_read_timestamp_seconds", self.read_at_ms / 1_000),
            ("registry_notifier_unreadable_inboxes", i64::try_from(self.unreadable)?),
        ] {
            let help = r"Health of the notifier.";
            register_int_gauge_with_registry!(name, help, registry)?.set(value);
        }
        let text = TextEncoder.encode_to_string(&registry.gather())?;
        output_file::replace(path, text.as_bytes(), Audience::Public)
    }
}
