//! The caller's role, its connection and its clock, which all topics of the inbox share.

use anyhow::{Context as _, Result};
use registry_client::proto::Stamp;
use registry_client::{BEIJING, ReadClient};
use registry_command_context::global::Global;
use registry_presentation::say;
use registry_support::clock::now_ms;
use time::Date;
use time::macros::format_description;

use super::item::{Findings, Item};

/// The largest page that most lists allow.
pub(super) const PAGE_SIZE: u32 = 1_000;
/// The maximum number of pages that are read from one list.
const MAX_PAGES: usize = 100;
pub(super) const DAY_MS: i64 = 86_400_000;
/// How long an outcome stays in the inbox.
const RECENT_MS: i64 = 7 * DAY_MS;

/// The caller's role, with the account, bank or province that its TLS certificate names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Firm(u64),
    Bank(u32),
    Province(u32),
    Registry,
    Exchange,
    Operator,
    Auditor,
    ClearingHouse(u64),
    /// A role that decides nothing, such as a display.
    Other,
}

impl Role {
    fn of(identity: &str) -> Option<Self> {
        let (role, name) = identity.split_once('/')?;
        let number = name.split('-').next()?;
        Some(match role {
            "firm" => Self::Firm(number.parse().ok()?),
            "clearing" => Self::ClearingHouse(number.parse().ok()?),
            "bank" => Self::Bank(number.parse().ok()?),
            "province" => Self::Province(number.parse().ok()?),
            "registry" => Self::Registry,
            "exchange" => Self::Exchange,
            "operator" => Self::Operator,
            "auditor" => Self::Auditor,
            _ => Self::Other,
        })
    }

    /// Returns the caller's account, or 0 (all accounts) if the caller has no account.
    pub(super) fn account(self) -> u64 {
        match self {
            Self::Firm(account) | Self::ClearingHouse(account) => account,
            _ => 0,
        }
    }

    /// Returns the caller's bank code, or 0 (all banks) if the caller is not a bank.
    pub(super) fn bank(self) -> u32 {
        if let Self::Bank(bank) = self { bank } else { 0 }
    }

    /// Returns the caller's province code, or 0 (all provinces) if the caller is not a province.
    pub(super) fn province(self) -> u32 {
        if let Self::Province(province) = self { province } else { 0 }
    }
}

pub(super) struct Reader {
    pub(super) reads: ReadClient,
    pub(super) consistency: i32,
    pub(super) role: Role,
    /// The caller as the log records it, such as `firm/17-a`.
    pub(super) caller: String,
    /// This computer's time. Ledger time is unsuitable, because it stops while nothing is written.
    pub(super) now_ms: i64,
    /// The latest deadline that counts as near.
    pub(super) horizon_ms: i64,
    /// The earliest outcome that counts as recent.
    pub(super) since_ms: i64,
}

impl Reader {
    /// Prepares to read the inbox of `caller`, with the identity in `global`.
    pub(super) fn of(global: &Global, caller: String, days: u16) -> Result<Self> {
        let role = Role::of(&caller).with_context(|| {
            say!(
                "the TLS certificate of {caller} names no account, bank or province by its \
                 number; ask the registry for a new certificate"
            )
        })?;
        let now_ms = now_ms();
        Ok(Self {
            reads: global.reads()?,
            consistency: global.consistency(),
            role,
            caller,
            now_ms,
            horizon_ms: now_ms + i64::from(days) * DAY_MS,
            since_ms: now_ms - RECENT_MS,
        })
    }
}

/// The entries of a paginated list.
pub(super) struct Entries<T> {
    pub(super) entries: Vec<T>,
    pub(super) stamp: Option<Stamp>,
    /// Whether the list has more pages than were read.
    pub(super) is_cut: bool,
}

impl<T> Entries<T> {
    /// Reads a list. `page` takes a cursor, and returns a page's entries, the cursor of the next
    /// page and the response's metadata.
    pub(super) async fn read<F>(page: impl Fn(u64) -> F) -> Result<Self>
    where
        F: Future<Output = Result<(Vec<T>, u64, Option<Stamp>)>>,
    {
        let (mut entries, mut stamp, mut after) = (Vec::new(), None, 0);
        for _ in 0..MAX_PAGES {
            let (more, next, page_stamp) = page(after).await?;
            entries.extend(more);
            stamp = least_fresh(stamp, page_stamp);
            if next <= after {
                return Ok(Self { entries, stamp, is_cut: false });
            }
            after = next;
        }
        Ok(Self { entries, stamp, is_cut: true })
    }

    /// Converts each entry to its items.
    pub(super) fn findings<I: IntoIterator<Item = Item>>(
        self,
        items: impl FnMut(T) -> I,
    ) -> Findings {
        let items = self.entries.into_iter().flat_map(items).collect();
        Findings { items, stamp: self.stamp, is_cut: self.is_cut, proposed: Vec::new() }
    }
}

/// Returns the metadata of the less fresh response, because a combined result is only as fresh as
/// its oldest part.
pub(super) fn least_fresh(one: Option<Stamp>, other: Option<Stamp>) -> Option<Stamp> {
    one.into_iter().chain(other).min_by_key(|stamp| (!stamp.stale, stamp.log_index))
}

/// Returns the last millisecond of a date (YYYY-MM-DD) in Beijing.
pub(super) fn end_of(date: &str) -> Option<i64> {
    let date = Date::parse(date, format_description!("[year]-[month]-[day]")).ok()?;
    Some(date.midnight().assume_offset(BEIJING).unix_timestamp() * 1_000 + DAY_MS - 1)
}
