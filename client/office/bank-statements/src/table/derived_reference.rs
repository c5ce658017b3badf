//! Derives references for a table that has no reference column.
//!
//! A derived reference consists of the date, the amount and the balance after the entry. Every
//! export that lists the entry states the same three values, wherever its period begins. The format
//! must never change, because the ledger would book the payments again.

use std::collections::HashMap;

use registry_client::amount::format_fen;

use crate::statement::Entry;

/// Sets the references of the entries. `balances` has each entry's checked balance, if its row
/// states one.
///
/// Two entries can have the same three values, as when 100 yuan arrive, leave and arrive again on
/// one day. Neither gets a reference, so that a person reviews both.
pub(super) fn assign(entries: &mut [Entry], balances: &[Option<i64>]) {
    let mut uses: HashMap<String, usize> = HashMap::new();
    for (entry, balance) in entries.iter_mut().zip(balances) {
        entry.reference = balance.map(|balance| {
            let day = entry.date.to_string().replace('-', "");
            let side = if entry.fen < 0 { 'D' } else { 'C' };
            format!("AUTO-{day}-{side}{}-B{}", format_fen(entry.fen.abs()), format_fen(balance))
        });
        if let Some(reference) = &entry.reference {
            *uses.entry(reference.clone()).or_default() += 1;
        }
    }
    for entry in entries {
        entry.reference.take_if(|reference| uses[reference] > 1);
    }
}
