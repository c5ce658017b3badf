//! Freezes that expire, are renewed, or pay out money.

use super::journal::*;
use crate::exceptions::Kind;
use crate::{CashPot, EventKind as E, FreezeTarget};

fn last_day(document: &str) -> E {
    let (expires_on, document) = (date(WEDNESDAY), document.to_owned());
    E::FreezeExpirySet { freeze: 1, account: 2, expires_on, document }
}

/// Two officers freeze account 2 until today, while it has an open withdrawal.
fn frozen() -> Journal {
    let (target, account) = (FreezeTarget::Account { account: 2 }, 2);
    let (court, document) = ("court".to_owned(), "order".to_owned());
    let mut journal = Journal::new();
    journal.add(CHECKER, E::Frozen { freeze: 1, target, account, court, document, stayed: vec![] });
    journal.add(CHECKER, last_day("")).in_same_entry();
    journal.add(CHECKER, E::WithdrawalHeld { withdrawal: 1, account, bank: 102 }).in_same_entry();
    journal.approve();
    journal
}

#[test]
fn the_approval_of_a_freeze_covers_its_terms_and_a_renewal_is_an_override() {
    let mut journal = frozen();
    assert_eq!(journal.listed(), NOTHING);
    let renewal = journal.by_two(last_day("renewal"), vec![]).only(Kind::Override);
    assert_eq!((renewal.account, &*renewal.document), (Some(2), "renewal"));
}

#[test]
fn an_account_is_not_frozen_after_its_freeze_has_expired() {
    let mut journal = frozen();
    journal.on(WEDNESDAY + 1);
    journal.add("node/1", E::FreezeExpired { freeze: 1, account: 2, stayed: vec![] });
    journal.post(BANK, E::WithdrawalConfirmed { withdrawal: 1 }, paid(CashPot::Withdrawn, 2, -5));
    assert_eq!(journal.listed(), ["override"]);
}

#[test]
fn a_payment_of_frozen_money_is_listed_and_leaves_the_bank() {
    let (payee, document, document_sha256) = ("creditor".to_owned(), "order".to_owned(), [0; 32]);
    let what = E::FrozenMoneyPaid { freeze: 1, account: 2, payee, document, document_sha256 };
    let mut journal = Journal::new();
    journal.deposit(500).by_two(what, paid(CashPot::Withdrawn, 2, -200));
    assert_eq!(journal.balance(BANK, WEDNESDAY, 300).listed(), ["override 200 fen"]);
}
