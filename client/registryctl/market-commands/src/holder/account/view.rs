//! Accounts, holdings, money and banks.

use std::fmt::Display;

use registry_client::proto::{Account, Bank, CashBalance, Holding, Instrument};
use registry_presentation::language::worded;
use registry_presentation::output::{Record, grouped};
use registry_presentation::views::message::columns;
use serde_json::{Value, json};

pub(crate) fn account(account: &Account) -> Record {
    columns(account, &["account_id", "uscc", "name", "kind"])
}

/// Returns a list row with the account's holdings and cash.
pub(crate) fn account_line(line: &Account) -> Record {
    let held = line.holdings.iter().map(|held| (held.instrument.clone(), held.total_tco2e));
    let (holdings, words) = pairs("instrument", "total_tco2e", held);
    account(line)
        .with_words("holdings_tco2e", holdings, words)
        .and(money(line))
        .followed_by(status(line))
}

/// Returns whether the account is closed. Tables mark only closed accounts.
fn status(line: &Account) -> Record {
    match line.closure {
        Some(_) => Record::default().with_words("status", "CLOSED", worded("account closed")),
        None => Record::default().with_nothing("status", "OPEN"),
    }
}

/// Returns the status for a bank or a province. Nodes of older releases report no closure to these
/// roles, so an account without a closure has the status null instead of `OPEN`.
fn status_if_closed(line: &Account) -> Record {
    match line.closure {
        Some(_) => status(line),
        None => Record::default().with_nothing("status", Value::Null),
    }
}

/// Returns an account's list row as a province sees it: without holdings and cash.
pub(crate) fn emitter_line(line: &Account) -> Record {
    account(line).followed_by(status_if_closed(line))
}

/// Returns an account's list row as a bank sees it: with cash, but without holdings of allowances.
pub(crate) fn customer_line(line: &Account) -> Record {
    account(line).and(money(line)).followed_by(status_if_closed(line))
}

fn money(line: &Account) -> Record {
    let money = line.cash.iter().map(|money| (money.bank_id, &money.available_yuan));
    let (cash, words) = pairs("bank_id", "available_yuan", money);
    Record::default().with_words("cash_yuan", cash, words)
}

/// Formats key-value pairs in two ways: as a list of objects for JSON, and as `key:value` text for
/// tables.
pub(crate) fn pairs<K: Clone + Display + Into<Value>, V: Display>(
    key: &str,
    value: &str,
    of: impl Iterator<Item = (K, V)>,
) -> (Value, String) {
    let (mut objects, mut words) = (Vec::new(), Vec::new());
    for (name, amount) in of {
        words.push(format!("{name}:{}", grouped(&amount.to_string())));
        let name: Value = name.into();
        objects.push(json!({ key: name, value: amount.to_string() }));
    }
    (Value::Array(objects), words.join(" "))
}

pub(crate) fn holding(holding: &Holding) -> Record {
    columns(
        holding,
        &[
            "instrument",
            "total_tco2e",
            "registered_tco2e",
            "trading_tco2e",
            "pending_in_tco2e",
            "pledged_tco2e",
            "frozen_tco2e",
            "pending_out_tco2e",
        ],
    )
    .narrowed_to(&[
        "instrument",
        "total_tco2e",
        "registered_tco2e",
        "trading_tco2e",
        "pledged_tco2e",
        "frozen_tco2e",
    ])
}

pub(crate) fn cash(balance: &CashBalance) -> Record {
    columns(balance, &["bank_id", "available_yuan", "pending_out_yuan"])
}

pub(crate) fn bank(bank: &Bank) -> Record {
    columns(
        bank,
        &[
            "bank_id",
            "name",
            "balance_yuan",
            "deposited_yuan",
            "interbank_yuan",
            "withdrawn_yuan",
            "proceeds_yuan",
            "second_person",
        ],
    )
    .narrowed_to(&[
        "bank_id",
        "name",
        "balance_yuan",
        "deposited_yuan",
        "interbank_yuan",
        "second_person",
    ])
}

pub(crate) fn instrument(instrument: &Instrument) -> Record {
    columns(
        instrument,
        &[
            "instrument",
            "issued_tco2e",
            "held_tco2e",
            "surrendered_tco2e",
            "cancelled_tco2e",
            "carried_out_tco2e",
            "recalled_tco2e",
            "last_close_yuan",
            "last_close_date",
            "usable_until_date",
        ],
    )
    .followed_by(columns(instrument, &["code"]))
    .narrowed_to(&[
        "instrument",
        "issued_tco2e",
        "held_tco2e",
        "surrendered_tco2e",
        "last_close_yuan",
        "last_close_date",
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_marks_a_closed_account() {
        let closed =
            account_line(&Account { closure: Some(Default::default()), ..Default::default() });
        assert_eq!(closed.words("status"), "account closed");
        assert_eq!(closed.into_json()["status"], "CLOSED");
        assert_eq!(account_line(&Account::default()).into_json()["status"], "OPEN");
        assert!(customer_line(&Account::default()).into_json()["status"].is_null());
    }

    #[test]
    fn programs_get_objects_and_people_a_line() {
        let cash =
            CashBalance { bank_id: 102, available_yuan: "7.00".to_owned(), ..Default::default() };
        let held =
            Holding { instrument: "CEA-2020".to_owned(), total_tco2e: 558, ..Default::default() };
        let account = Account { holdings: vec![held], cash: vec![cash], ..Default::default() };
        let told = account_line(&account).into_json();
        let holdings = json!([{ "instrument": "CEA-2020", "total_tco2e": "558" }]);
        assert_eq!(told["holdings_tco2e"], holdings);
        assert_eq!(told["cash_yuan"], json!([{ "bank_id": 102, "available_yuan": "7.00" }]));
    }
}
