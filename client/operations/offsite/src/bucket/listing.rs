//! Reads a listing to its end, or fails.
//!
//! `object_store` ignores `IsTruncated`. Its listing therefore ends early on a server that responds
//! to `ListObjectsV2` without a continuation token, and an older backup would seem to be the newest.

use std::collections::BTreeMap;

use anyhow::Result;
use registry_support::errors::Coded;
use registry_wording::text;
use serde::Deserialize;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::{Bucket, STORE_FAILED};

/// Number of names in a page, which is also the most that S3 allows.
pub(super) const PAGE_NAMES: usize = 1_000;

/// An XML document whose root element is `ListBucketResult`. The page of a proxy must not count as
/// an empty listing.
#[derive(Deserialize)]
enum Document {
    ListBucketResult(Page),
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Page {
    contents: Vec<Entry>,
    is_truncated: Option<bool>,
    next_continuation_token: String,
    next_marker: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Entry {
    key: String,
    last_modified: String,
}

/// Where the next page begins.
#[derive(PartialEq, Eq)]
enum Cursor {
    /// The first page of version 2 begins after this key.
    StartAfter(String),
    /// A later page of version 2.
    Token(String),
    /// A page of version 1 begins after this key.
    Marker(String),
}

impl Cursor {
    fn query(&self) -> Vec<(&'static str, &str)> {
        let mut query = match self {
            Self::StartAfter(key) => vec![("list-type", "2"), ("start-after", key.as_str())],
            Self::Token(token) => vec![("list-type", "2"), ("continuation-token", token.as_str())],
            Self::Marker(key) => vec![("marker", key.as_str())],
        };
        query.retain(|(_, value)| !value.is_empty());
        query
    }
}

impl Page {
    /// Returns the start of the next page, or `None` for the last page. A page without a token is
    /// continued with version 1, which every server offers.
    fn next(&self, after: &str, page_names: usize) -> Option<Cursor> {
        let token = &self.next_continuation_token;
        let may_continue = !token.is_empty() || self.contents.len() >= page_names;
        if !self.is_truncated.unwrap_or(may_continue) {
            return None;
        }
        if !token.is_empty() {
            return Some(Cursor::Token(token.clone()));
        }
        let last = self.contents.last().map_or(&self.next_marker, |entry| &entry.key);
        // A server without version 2 also ignores `start-after`.
        Some(Cursor::Marker(last.as_str().max(after).to_owned()))
    }
}

/// Returns the keys that begin with `prefix`, each with the time of its upload. Keys up to `after`
/// are omitted only if the server is able to skip them.
pub(super) async fn read(
    bucket: &Bucket,
    prefix: &str,
    after: &str,
    page_names: usize,
) -> Result<BTreeMap<String, i64>> {
    let incomplete = || Coded {
        reason: STORE_FAILED,
        text: text!("the object store returned an incomplete or invalid listing of {prefix}"),
        hint: "run the command again. If it fails again, check `endpoint` and `virtual_hosted` in \
               the store file, and set `list_version = 1`",
    };
    let (mut keys, max_keys) = (BTreeMap::new(), page_names.to_string());
    let mut cursor = match bucket.list_version {
        1 => Cursor::Marker(after.to_owned()),
        _ => Cursor::StartAfter(after.to_owned()),
    };
    loop {
        let query = [cursor.query(), vec![("max-keys", &max_keys), ("prefix", prefix)]].concat();
        let body = bucket.query(&query).await?;
        let Document::ListBucketResult(page) =
            quick_xml::de::from_str(&body).map_err(|_| incomplete())?;
        let (next, known) = (page.next(after, page_names), keys.len());
        for Entry { key, last_modified } in &page.contents {
            let time = OffsetDateTime::parse(last_modified, &Rfc3339).map_err(|_| incomplete())?;
            keys.insert(key.clone(), time.unix_timestamp() * 1_000 + i64::from(time.millisecond()));
        }
        let Some(next) = next else { return Ok(keys) };
        // A server that ignores the cursor returns the same page for ever.
        if next == cursor || (keys.len() == known && !page.contents.is_empty()) {
            return Err(incomplete().into());
        }
        cursor = next;
    }
}
