//! Holders that have another name since.

use registry_proto::registry as wire;

use super::super::*;
use super::node::{Held, LINEARIZABLE, held_after, serving};
use crate::tests::fixture::*;

/// One that was opened and one that was loaded: of that one there is only a hash.
const RENAMED: [u64; 2] = [SELLER, 5];

fn change(account: u64, from: &str, to: &str) -> EventKind {
    let uscc = |name: &str| match name {
        "Firm A" => format!("91330100799655059{account}"),
        _ => format!("91330100799655058{account}"),
    };
    EventKind::AccountChanged {
        account,
        uscc: uscc(to),
        name: to.to_owned(),
        former_uscc: uscc(from),
        former_name: from.to_owned(),
        document: "licence 2".to_owned(),
    }
}

/// Both have another name and code, and later another name again.
fn renamed() -> Vec<Step> {
    let mut steps = life_under(6);
    for account in RENAMED {
        let first = format!("Firm {account}");
        add_entry(&mut steps, OFFICER, change(account, &first, "Firm A"), vec![], 500);
        add_entry(&mut steps, OFFICER, change(account, "Firm A", "Firm B"), vec![], 500);
    }
    steps
}

/// As the node holds them now.
fn held() -> Held {
    let mut held = held_after(&renamed());
    for account in RENAMED {
        held.accounts[account as usize - 1].name = "Firm B".to_owned();
    }
    held
}

#[tokio::test]
async fn a_node_that_knows_the_newest_names_is_right_and_another_is_caught() {
    audit_node(&serving(&held()), LINEARIZABLE, None, |_, _| {}).await.expect("right");
    for account in RENAMED {
        let changes: [fn(&mut wire::Account); 2] =
            [|account| account.name = "Firm A".to_owned(), |account| account.uscc.push('7')];
        for change in changes {
            let mut node = held();
            change(&mut node.accounts[account as usize - 1]);
            let error = audit_node(&serving(&node), LINEARIZABLE, None, |_, _| {})
                .await
                .expect_err("another name");
            assert!(error.to_string().contains(&format!("holder of account {account}")), "{error}");
        }
    }
}

#[tokio::test]
async fn a_former_name_that_was_never_had_is_caught() {
    // One that was opened, or has been renamed before, is known by its name.
    for account in RENAMED {
        let mut steps = renamed();
        add_entry(&mut steps, OFFICER, change(account, "Firm C", "Firm D"), vec![], 500);
        let finding = audit(&steps).expect_err("a name from nowhere").to_string();
        assert!(finding.contains("former credit code and name"), "{finding}");
    }
    // One that was loaded, by the hash of all that were loaded with it.
    let mut steps = life_under(6);
    add_entry(&mut steps, OFFICER, change(5, "Firm C", "Firm B"), vec![], 500);
    let mut node = held_after(&steps);
    node.accounts[4].name = "Firm B".to_owned();
    let error =
        audit_node(&serving(&node), LINEARIZABLE, None, |_, _| {}).await.expect_err("the hash");
    assert!(error.to_string().contains("accounts_sha256"), "{error}");
}

#[test]
fn one_officer_alone_renames_nobody() {
    let mut steps = life_under(6);
    let last = last_event(&steps);
    let entry = (last.log_index + 1, last.ledger_time_ms, OFFICER);
    add_event(&mut steps, entry, change(SELLER, "Firm 1", "Firm A"), vec![]);
    let later = (entry.0 + 1, entry.1, OFFICER);
    add_event(&mut steps, later, EventKind::Deposited {}, deposit(BUYER, 1).1);
    let finding = audit(&steps).expect_err("nobody else said yes").to_string();
    assert!(finding.contains("expected Approval"), "{finding}");
}

#[test]
fn nobody_is_renamed_before_the_rules_say_so() {
    let mut steps = life_under(5);
    add_entry(&mut steps, OFFICER, change(SELLER, "Firm 1", "Firm A"), vec![], 500);
    let finding = audit(&steps).expect_err("too early").to_string();
    assert!(finding.contains("version 6"), "{finding}");
}
