//! The findings that depend on events which today's rules no longer produce.

use registry_audit::{CashPot, Date, EventKind as What, Posting};

use super::*;

/// 00:00 on 2026-10-14 in Beijing.
const MIDNIGHT_MS: i64 = 1_791_907_200_000;
const KEY: [u8; 32] = [7; 32];
const OFFICER: &str = "registry/officer-1";

fn event(log_index: u64, actor: &str, what: What) -> Event {
    let (actor, postings) = (actor.to_owned(), Vec::new());
    Event { number: 1, log_index, ledger_time_ms: MIDNIGHT_MS, actor, what, postings, salt: None }
}

fn deposit(actor: &str, fen: i64) -> Event {
    let postings = vec![Posting::CashPot { bank: 102, pot: CashPot::Deposited, fen: -fen }];
    Event { postings, ..event(1, actor, What::Deposited {}) }
}

fn report(actor: &str, date: u32) -> Event {
    let as_of = Date::from_number(date).expect("a date");
    event(1, actor, What::BalanceReported { bank: 102, as_of, balance_fen: 0 })
}

#[test]
fn only_the_banks_own_report_of_that_day_confirms_an_officers_deposit() {
    let mut history = History::default();
    for (event, unconfirmed_fen) in [
        (deposit("bank/102-li", 900), 0),
        (deposit(OFFICER, 500), 500),
        (report(OFFICER, 20_261_014), 500),
        (report("bank/102", 20_261_013), 500),
        (report("bank/102-li", 20_261_014), 0),
        (deposit(OFFICER, 30), 30),
    ] {
        history.record(&event);
        assert_eq!(history.unconfirmed_fen(102), unconfirmed_fen, "{event:?}");
    }
}

#[test]
fn a_key_is_unused_from_an_unsigned_approval_until_a_signature_or_its_revocation() {
    let (holder, document) = (|| OFFICER.to_owned(), String::new);
    let approved = || What::Approved { proposal: 1, maker: String::new() };
    let signed = What::RequestSigned {
        operation: 1,
        request: Vec::new(),
        request_sha256: [0; 32],
        key: KEY,
        signature: [0; 64],
    };
    let mut history = History::default();
    for (log_index, what, is_listed) in [
        (1, approved(), false),
        (2, What::SigningKeyRegistered { holder: holder(), key: KEY, document: document() }, false),
        (2, approved(), false),
        (3, What::Deposited {}, false),
        (4, approved(), true),
        (5, signed, false),
        (5, approved(), false),
        (6, approved(), true),
        (7, What::SigningKeyRevoked { holder: holder(), key: KEY, document: document() }, false),
    ] {
        history.record(&event(log_index, OFFICER, what));
        assert_eq!(history.unsigned_senders().eq([OFFICER]), is_listed, "entry {log_index}");
    }
}
