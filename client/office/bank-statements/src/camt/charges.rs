//! Accounts for the charges that a bank includes in the total of a batch.

use anyhow::Result;

use super::{boolean, currency, sign, unsigned_fen};
use crate::statement::{Entry, parse_reference};
use crate::xml::Element;

/// Adjusts the transactions of a batch, so that they add up to its total. Returns `false` if the
/// stated charges do not explain the difference exactly.
///
/// A credit is reduced by its own charges, because only the rest has arrived. All other charges
/// become one further entry, so that no firm bears the charges of the whole batch.
pub(super) fn apply(whole: &Entry, batch: &Element, parts: &mut Vec<Entry>) -> Result<bool> {
    let transactions = batch.all("NtryDtls/TxDtls");
    let own = transactions.iter().map(|transaction| effect_fen(transaction, whole));
    let own = own.collect::<Result<Vec<i64>>>()?;
    let of_transactions = own.iter().fold(0_i64, |sum, fen| sum.saturating_add(*fen));
    let of_batch = effect_fen(batch, whole)?;
    let difference = |parts: &[Entry]| whole.fen - parts.iter().map(|part| part.fen).sum::<i64>();
    // The batch's charges may repeat the transactions' charges, or be further charges.
    if [of_transactions, of_transactions.saturating_add(of_batch)].contains(&difference(parts)) {
        for (part, charge) in parts.iter_mut().zip(own) {
            if charge < 0 && part.fen > charge.saturating_neg() {
                part.fen += charge;
            }
        }
    } else if difference(parts) != of_batch || of_transactions != 0 {
        return Ok(false);
    }
    let fen = difference(parts);
    if fen != 0 {
        // A refunded charge gets no reference, so that a person decides whose money it is.
        let reference = whole.reference.as_ref().filter(|_| fen < 0);
        let reference = reference.and_then(|batch| {
            parse_reference(&format!("{batch}-CHRG"), || whole.position.clone()).ok().flatten()
        });
        let related_reference = whole.reference.clone();
        parts.push(Entry { fen, reference, related_reference, ..whole.clone() });
    }
    Ok(true)
}

/// Returns whether the charges of an entry, its only transaction, or both equal this difference.
pub(super) fn explain(
    difference_fen: i64,
    whole: &Entry,
    entry: &Element,
    transaction: Option<&Element>,
) -> Result<bool> {
    let of_entry = effect_fen(entry, whole)?;
    let own = transaction.map_or(Ok(0), |transaction| effect_fen(transaction, whole))?;
    Ok([of_entry, own, of_entry.saturating_add(own)].contains(&difference_fen))
}

/// Returns the effect on the balance of the charges of an entry or a transaction.
fn effect_fen(parent: &Element, whole: &Entry) -> Result<i64> {
    let mut sum = 0_i64;
    for charges in parent.all("Chrgs") {
        // Version 02 repeats `Chrgs`. Later versions have records, a total, or both.
        let records = charges.all("Rcrd");
        for record in if records.is_empty() { vec![charges] } else { records } {
            let Some(amount) = record.first_of(&["Amt", "TtlChrgsAndTaxAmt"])? else { continue };
            let is_included = record.optional("ChrgInclInd")?.map(boolean).transpose()?;
            if is_included != Some(false) && currency(amount)? == whole.currency {
                let sign = record.optional("CdtDbtInd")?.map_or(Ok(-1), sign)?;
                sum = sum.saturating_add(sign * unsigned_fen(amount)?);
            }
        }
    }
    Ok(sum)
}
