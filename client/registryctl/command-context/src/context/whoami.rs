//! `whoami`: shows the identity in the caller's TLS certificate, and the source of each connection
//! setting. It contacts no node.

use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Result;
use registry_client::Identity;
use registry_presentation::language::{self, titled};
use registry_presentation::output::{Page, Record};
use serde_json::Value;

use super::{Caller, Source};
use crate::account_arg::own_account;
use crate::global::Global;

pub fn run(global: &Global) -> Result<Page> {
    let connection = &global.connection;
    let (source, caller) = connection.caller()?;
    let identity = caller.identity()?;
    let record = whose(&identity)?;
    let record = match own_account(&identity.holder()?) {
        Some(account) => record.followed_by(Record::default().with("account_id", account)),
        None => record,
    };
    let endpoints = connection.endpoints();
    let endpoints = endpoints.map(|found| found.map(|(source, all)| (source, all.into())));
    let cluster_id = connection.cluster_id();
    let cluster_id = cluster_id.map(|found| found.map(|(source, id)| (source, id.into())));
    let context = connection.context().ok().flatten().map(|(name, _)| name);
    let record = record.with("context", context);
    let record = said(
        record,
        [titled("identity"), titled("identity_source")],
        Ok(Some((source, shown(&caller)))),
    );
    let record = said(record, [titled("endpoints"), titled("endpoints_source")], endpoints);
    let record = said(record, [titled("cluster_id"), titled("cluster_id_source")], cluster_id);
    let language = connection.language().map(|language| language.code());
    Ok(Page::default().one(record.with("language", language)))
}

/// Describes the holder of a TLS certificate.
pub fn whose(identity: &Identity) -> Result<Record> {
    let holder = identity.holder()?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?;
    let expired = u128::try_from(holder.expires_at_ms).is_ok_and(|end| end < now.as_millis());
    // Show the role's English name too, because users type it.
    let title = language::chosen().field(&format!("role_{}", holder.role));
    let role = title.map_or(holder.role.clone(), |title| format!("{title}（{}）", holder.role));
    Ok(Record::default()
        .with_words("role", holder.role, role)
        .with("name", holder.name)
        .with("issuer", holder.issuer)
        .with("expires_at_ms", holder.expires_at_ms)
        .with("expired", expired))
}

fn shown(caller: &Caller) -> Value {
    let path = match caller {
        Caller::User(identity) => identity,
        Caller::Files { cert, .. } => cert,
    };
    path.display().to_string().into()
}

/// Adds a setting and its source to the record, or the error that prevents resolving it.
fn said(
    record: Record,
    [key, source_key]: [&'static str; 2],
    found: Result<Option<(Source, Value)>>,
) -> Record {
    let (value, source, words) = match found {
        Ok(Some((source, value))) => (value, source.code().into(), source.words()),
        Ok(None) => (Value::Null, Value::Null, String::new()),
        Err(error) => (Value::Null, Value::Null, format!("{error:#}")),
    };
    record.with(key, value).with_words(source_key, source, words)
}
