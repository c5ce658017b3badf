//! Queues notices on disk, and delivers them by e-mail and signed webhooks. This crate does not know
//! what a notice is about. `docs/operation/notifications.md` is the operator's guide.

mod channels;
mod contacts;
mod mail;
mod metrics;
mod outbox;
mod settings;
mod webhook;

pub use channels::Channels;
pub use contacts::{Contact, append_contact, read_contacts};
pub use mail::is_email_address;
pub use metrics::Health;
pub use outbox::{Channel, Notice, Outbox, Position};
pub use settings::Settings;
