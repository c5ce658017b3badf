//! Decides the outcome of each statement entry from the files alone, without contacting the
//! registry.

use std::collections::{BTreeSet, HashMap, HashSet};

use anyhow::{Result, bail};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::reporter::Reporter;
use time::Date;

use crate::outcome::{Outcome, ReviewReason, SuspenseReason};
use crate::payee::Payee;
use crate::statement::{CNY, Entry, Statement, mentions_reversal, normalise};

/// An entry and the decision about it.
#[derive(Debug)]
pub struct Item<'s> {
    pub entry: &'s Entry,
    pub payee: Payee,
    /// The account that receives the payment. If the payment names only a credit code, this is
    /// `None` until the code is looked up in the registry.
    pub account: Option<u64>,
    pub outcome: Outcome,
    /// The reference under which the payment is booked, if it differs from the bank's reference
    /// because the bank has used that reference on an earlier day.
    pub dated_reference: Option<String>,
    /// The index of the entry's statement.
    pub statement: usize,
}

impl Item<'_> {
    /// Returns the reference under which the payment is booked.
    pub fn reference(&self) -> Option<&str> {
        self.dated_reference.as_deref().or(self.entry.reference.as_deref())
    }
}

/// Returns one item for each entry. `skip` has the values of `--skip`.
pub fn decide<'s>(
    statements: &'s [Statement],
    skip: &[String],
    reporter: Reporter,
) -> Result<Vec<Item<'s>>> {
    let mut items = Vec::new();
    for (statement, of_statement) in statements.iter().enumerate() {
        for entry in &of_statement.entries {
            let mut payee = Payee::default();
            payee.add(entry);
            let outcome = classify(entry, of_statement);
            items.push(Item {
                entry,
                payee,
                account: None,
                outcome,
                dated_reference: None,
                statement,
            });
        }
    }
    apply_skips(&mut items, skip)?;
    merge_duplicates(&mut items, reporter)?;
    prefer_transactions_to_totals(&mut items);
    hold_reversed_credits(&mut items);
    for item in items.iter_mut().filter(|item| item.outcome == Outcome::Deposit) {
        if item.payee.is_empty() {
            item.outcome = Outcome::Suspense(SuspenseReason::NoAccount);
        } else if item.payee.is_ambiguous() {
            item.outcome = Outcome::Suspense(SuspenseReason::AmbiguousAccount);
        } else {
            item.account = item.payee.numbers.first().copied();
        }
    }
    Ok(items)
}

fn is_reversal(entry: &Entry) -> bool {
    entry.is_reversal || entry.texts.iter().any(|text| mentions_reversal(text))
}

fn classify(entry: &Entry, statement: &Statement) -> Outcome {
    let is_in_period = statement.balances.is_none_or(|of| (of.from..=of.to).contains(&entry.date));
    Outcome::Review(match entry {
        _ if !entry.is_final => return Outcome::NotFinal,
        _ if entry.currency != CNY => ReviewReason::OtherCurrency,
        _ if is_reversal(entry) => ReviewReason::Reversal,
        _ if entry.fen == 0 => ReviewReason::ZeroAmount,
        _ if entry.fen < 0 => return Outcome::Debit,
        _ if !is_in_period => ReviewReason::OutsidePeriod,
        _ if entry.is_unsplit_batch => ReviewReason::UnsplitBatch,
        _ if entry.reference.is_none() => ReviewReason::NoReference,
        _ => return Outcome::Deposit,
    })
}

/// Marks the entries that `--skip` names. A reference that matches no entry is an error, because a
/// mistyped reference would otherwise let the unwanted entry be booked.
fn apply_skips(items: &mut [Item<'_>], skip: &[String]) -> Result<()> {
    for typed in skip {
        let (reference, mut is_found) = (Some(normalise(typed)), false);
        for item in items.iter_mut().filter(|item| item.entry.reference == reference) {
            (item.outcome, is_found) = (Outcome::Skipped, true);
        }
        if !is_found {
            bail!(Usage(say!("--skip names the bank reference {typed}, which no entry has")));
        }
    }
    Ok(())
}

/// Marks as duplicates the entries that an earlier statement of the same import also lists.
///
/// Returns an error if two different credits have the same reference, because the ledger would book
/// only the first credit.
fn merge_duplicates(items: &mut [Item<'_>], reporter: Reporter) -> Result<()> {
    let mut first_uses: HashMap<(&str, bool), usize> = HashMap::new();
    let mut used_in_statement = HashSet::new();
    for index in 0..items.len() {
        let Item { entry, statement, .. } = items[index];
        let is_debit = items[index].outcome == Outcome::Debit;
        let is_compared = is_debit || items[index].outcome == Outcome::Deposit;
        let Some(reference) = entry.reference.as_deref().filter(|_| is_compared) else { continue };
        let is_new_in_statement = used_in_statement.insert((statement, reference, is_debit));
        let first_index = *first_uses.entry((reference, is_debit)).or_insert(index);
        if first_index == index {
            continue;
        }
        let first = &mut items[first_index];
        if is_new_in_statement && (first.entry.fen, first.entry.date) == (entry.fen, entry.date) {
            first.payee.add(entry);
            items[index].outcome = Outcome::Duplicate;
        } else if !is_debit {
            let other = first.entry.position.place().0;
            let other = (reporter.translate)(&other);
            return Err(entry.position.refuse(
                say!("the bank reference {reference} is also used by another credit ({other})"),
                "if the bank's references restart every day, import one day at a time. Otherwise \
                 ask the bank, and use --skip to import the other entries meanwhile",
            ));
        }
    }
    Ok(())
}

/// Marks a batch's total as a duplicate if another file lists the batch's individual transactions.
/// Only those transactions are booked.
fn prefer_transactions_to_totals(items: &mut [Item<'_>]) {
    // The sum of each batch's transactions, keyed by the batch's reference and then by statement.
    let mut sums: HashMap<&str, HashMap<usize, i64>> = HashMap::new();
    for item in items.iter().filter(|item| item.outcome != Outcome::Duplicate) {
        if let Some(related) = &item.entry.related_reference {
            let sum = sums.entry(related).or_default().entry(item.statement).or_default();
            *sum += item.entry.movement_fen();
        }
    }
    for item in items {
        let is_total = item.outcome == Outcome::Review(ReviewReason::UnsplitBatch);
        let can_be_replaced = is_total || matches!(item.outcome, Outcome::Deposit | Outcome::Debit);
        let reference = item.entry.reference.as_deref().filter(|_| can_be_replaced);
        if let Some(sums) = reference.and_then(|reference| sums.get(reference)) {
            item.outcome = match sums.values().any(|sum| *sum == item.entry.fen) {
                true => Outcome::Duplicate,
                false => Outcome::Review(ReviewReason::UnsplitBatch),
            };
        }
    }
}

/// Sets aside for review each credit that a reversal in the same import may cancel, so that the
/// credit is not booked.
///
/// A reversal cancels the credit that has the same reference. If no credit has that reference, it
/// may cancel any credit or batch of the same amount that is dated on or before the reversal.
fn hold_reversed_credits(items: &mut [Item<'_>]) {
    let references = |entry: &'_ Entry| -> Vec<String> {
        entry.reference.iter().chain(&entry.related_reference).cloned().collect()
    };
    let entries = || items.iter().map(|item| item.entry);
    let credited: HashSet<String> =
        entries().filter(|entry| entry.movement_fen() > 0).flat_map(references).collect();
    let (mut reversed, mut last_days) = (BTreeSet::new(), HashMap::<i64, Date>::new());
    for reversal in entries().filter(|entry| entry.movement_fen() < 0 && is_reversal(entry)) {
        match references(reversal).into_iter().find(|reference| credited.contains(reference)) {
            Some(reference) => drop(reversed.insert(reference)),
            None => {
                let last_day = last_days.entry(-reversal.fen).or_insert(reversal.date);
                *last_day = reversal.date.max(*last_day);
            }
        }
    }
    // A later export may show the original credit itself as reversed.
    let flagged = entries().filter(|entry| entry.movement_fen() > 0 && is_reversal(entry));
    reversed.extend(flagged.filter_map(|entry| entry.reference.clone()));
    for item in items.iter_mut().filter(|item| item.outcome == Outcome::Deposit) {
        let mut amounts = item.entry.batch_fen.iter().chain([&item.entry.fen]);
        if references(item.entry).iter().any(|reference| reversed.contains(reference))
            || amounts.any(|fen| last_days.get(fen).is_some_and(|last| item.entry.date <= *last))
        {
            item.outcome = Outcome::Review(ReviewReason::PossiblyReversed);
        }
    }
}
