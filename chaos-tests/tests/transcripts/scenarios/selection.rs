//! Selects a part of a JSON value by a path such as `cash[bank_id=103].available_yuan`.

use anyhow::{Context as _, bail};
use serde_json::Value;

/// Returns `None` if only the path's last key is missing. Any other missing part is an error.
pub(super) fn select(root: &Value, path: &str) -> anyhow::Result<Option<Value>> {
    let (mut value, mut rest) = (root.clone(), path);
    while !rest.is_empty() {
        if let Some(inside) = rest.strip_prefix('[') {
            let (selector, after) = inside.split_once(']').context("an unclosed bracket")?;
            (value, rest) = (select_items(items(&value)?, selector)?, after);
            continue;
        }
        let keys = rest.strip_prefix('.').unwrap_or(rest);
        let (key, after) = keys.split_at(keys.find(['.', '[']).unwrap_or(keys.len()));
        match field(&value, key) {
            Some(inner) => (value, rest) = (inner, after),
            None if after.is_empty() => return Ok(None),
            None => bail!("the output has no `{key}`"),
        }
    }
    Ok(Some(value))
}

/// Returns a key's value. For a list, it returns the values in all items, unless no item has the key.
fn field(value: &Value, key: &str) -> Option<Value> {
    let Value::Array(items) = value else { return value.get(key).cloned() };
    let fields: Vec<_> = items.iter().map(|item| field(item, key)).collect();
    let exists = fields.is_empty() || fields.iter().any(Option::is_some);
    exists.then(|| fields.into_iter().map(Option::unwrap_or_default).collect())
}

/// Returns the items of a list, or the lines of a text.
pub(super) fn items(value: &Value) -> anyhow::Result<Vec<Value>> {
    match value {
        Value::Array(items) => Ok(items.clone()),
        Value::String(text) => Ok(text.lines().map(Value::from).collect()),
        _ => bail!("{value} is neither a list nor a text"),
    }
}

/// Returns a path's value in each item, or null. It is an error if no item has the path.
pub(super) fn column(items: &[Value], path: &str) -> anyhow::Result<Vec<Value>> {
    let cells: Vec<_> = items.iter().map(|item| select(item, path).ok().flatten()).collect();
    if !cells.is_empty() && cells.iter().all(Option::is_none) {
        bail!("no item has `{path}`");
    }
    Ok(cells.into_iter().map(Option::unwrap_or_default).collect())
}

fn select_items(items: Vec<Value>, selector: &str) -> anyhow::Result<Value> {
    if selector == "count" {
        return Ok(items.len().into());
    }
    if let Ok(position) = selector.parse::<isize>() {
        let origin = if position < 0 { items.len() } else { 0 };
        let item = origin.checked_add_signed(position).and_then(|index| items.get(index));
        return item.cloned().with_context(|| format!("the list has no item {position}"));
    }
    if let Some(text) = selector.strip_prefix('~') {
        return Ok(items.into_iter().filter(|item| show(item).contains(text)).collect());
    }
    let (path, wanted) =
        selector.split_once('=').with_context(|| format!("unknown selector [{selector}]"))?;
    let (path, must_equal) = path.strip_suffix('!').map_or((path, true), |path| (path, false));
    let cells = column(&items, path)?.into_iter().zip(items);
    Ok(cells
        .filter(|(cell, _)| (show(cell) == wanted) == must_equal)
        .map(|(_, item)| item)
        .collect())
}

/// Returns a value as a script writes it.
pub(super) fn show(value: &Value) -> String {
    match value {
        Value::String(text) if !text.is_empty() => text.clone(),
        Value::Array(items) => {
            format!("[{}]", items.iter().map(show).collect::<Vec<_>>().join(", "))
        }
        _ => value.to_string(),
    }
}
