//! The output of an import or of its dry run.

use registry_bank_statements::outcome::Outcome;
use registry_bank_statements::plan::Item;
use registry_bank_statements::statement::Statement;
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::proto::ReportBalanceReply;
use registry_command_context::exit::REJECTED;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Alarm;

use crate::dry_run;

pub(super) fn dry_run(statements: &[Statement], items: &[Item<'_>], notes: &[String]) -> Page {
    let page = Page::default().with_headline(dry_run::HEADLINE.to_owned());
    with_lists(page.one(totals(items, notes)), statements, items).with_notice(
        "A dry run does not contact the registry. The import also checks the accounts, the debits \
         and the last reported balance, and leaves out payments that are already booked.",
    )
}

pub(super) fn imported(
    bank: u32,
    statements: &[Statement],
    items: &[Item<'_>],
    balance: Option<&ReportBalanceReply>,
    notes: &[String],
) -> Page {
    let mut record = Record::default()
        .with("bank_id", bank)
        .and(totals(items, notes))
        .with("already_booked_count", count(items, |outcome| *outcome == Outcome::AlreadyBooked))
        .with("balance_reported", balance.is_some());
    let mut page = Page::default();
    if let Some(balance) = balance {
        record = record
            .with("reported_yuan", balance.reported_yuan.as_str())
            .with("expected_yuan", balance.expected_yuan.as_str())
            .with("difference_yuan", balance.difference_yuan.as_str());
        if parse_signed_fen(&balance.difference_yuan) != Ok(0) {
            page = page.with_headline(say!(
                "the closing balance differs from the registry's books by {} yuan, see `cash \
                 reconciliation`",
                balance.difference_yuan
            ));
        }
    }
    let page = with_lists(page.one(record), statements, items);
    match count(items, needs_review) {
        0 => page,
        count => page.with_alarm(Alarm {
            text: say!("the import is complete, but left {count} of its entries for review"),
            exit_code: REJECTED,
            hint: "follow the explanation of each entry. All other payments are booked and must \
                   not be booked by hand"
                .to_owned(),
        }),
    }
}

fn needs_review(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Review(_))
}

fn count(items: &[Item<'_>], is_counted: impl Fn(&Outcome) -> bool) -> usize {
    items.iter().filter(|item| is_counted(&item.outcome)).count()
}

fn totals(items: &[Item<'_>], notes: &[String]) -> Record {
    let is_deposit: fn(&Outcome) -> bool = |outcome| *outcome == Outcome::Deposit;
    let is_suspense: fn(&Outcome) -> bool = |outcome| matches!(outcome, Outcome::Suspense(_));
    let yuan = |is_counted: fn(&Outcome) -> bool| {
        let counted = items.iter().filter(|item| is_counted(&item.outcome));
        format_fen(counted.map(|item| item.entry.fen).sum())
    };
    Record::default()
        .with("entry_count", items.len())
        .with("deposit_count", count(items, is_deposit))
        .with("to_accounts_yuan", yuan(is_deposit))
        .with("suspense_count", count(items, is_suspense))
        .with("to_suspense_yuan", yuan(is_suspense))
        .with("review_count", count(items, needs_review))
        .with_detail("notes", notes)
}

fn with_lists(page: Page, statements: &[Statement], items: &[Item<'_>]) -> Page {
    let review = items.iter().filter(|item| needs_review(&item.outcome)).map(|item| {
        let (_, explanation) = item.outcome.reason().unwrap_or_default();
        entry(item).with_text(item.entry.position.place().0).with_text(explanation)
    });
    page.many("statements", statements.iter().map(statement).collect())
        .many("entries", items.iter().map(entry).collect())
        .told("review", review.collect())
}

fn statement(statement: &Statement) -> Record {
    let balances = statement.balances;
    Record::default()
        .with("from_date", balances.map(|of| of.from.to_string()))
        .with("to_date", balances.map(|of| of.to.to_string()))
        .with("opening_yuan", balances.map(|of| format_fen(of.opening_fen)))
        .with("closing_yuan", balances.map(|of| format_fen(of.closing_fen)))
        .with("entry_count", statement.entries.len())
        .with("file", &*statement.position.file)
}

fn entry(item: &Item<'_>) -> Record {
    let entry = item.entry;
    let (result, words) = item.outcome.result();
    let (reason, explanation) = item.outcome.reason().unzip();
    // The table omits the explanation of an entry that needs review, because it is long. It is
    // printed below the table instead.
    let short_explanation = explanation.clone().filter(|_| !needs_review(&item.outcome));
    let credit_code = item.payee.credit_codes.first().filter(|_| !item.payee.is_ambiguous());
    let text = entry.texts.join(" | ");
    Record::default()
        .with("line", entry.position.line)
        .with("date", entry.date.to_string())
        .with("bank_reference", item.reference())
        .with("amount_yuan", format_fen(entry.fen))
        .with("account_id", item.account)
        .with_words("result", result, words.to_owned())
        .with_words("reason", reason, short_explanation.unwrap_or_default())
        .with("uscc", credit_code.cloned())
        .with("counterparty", entry.counterparty.as_str())
        .with("text", text)
        .with("file", &*entry.position.file)
        .narrowed_to(&["line", "date", "bank_reference", "amount_yuan", "account_id", "result"])
        .with_detail("currency", entry.currency.as_str())
        .with_detail("explanation", explanation)
}
