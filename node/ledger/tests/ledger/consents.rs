//! A firm lets one bank see its emissions, for a time.

use registry_ledger::{AccountId, BankId, Command, Reason};

use crate::compliance::record;
use crate::fixture::*;

pub(crate) fn consent(account: AccountId, bank: BankId, until: Option<&str>) -> Command {
    Command::SetConsent { account, bank, until: until.map(date) }
}

/// Verified tonnes of each year.
fn seen(it: &Checked, account: AccountId, bank: BankId, on: &str) -> Result<Vec<i64>, Reason> {
    let seen = it.world.ledger.consented_obligations(account, bank, date(on));
    seen.map(|(_, lines)| lines.iter().map(|line| line.verified.0).collect())
        .map_err(|no| no.reason)
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::UnknownAccount, "account_id", || (market(), consent(NOBODY, ICBC, None))),
    (Reason::UnknownBank, "bank_id", || (market(), consent(SELLER, BankId(9), None))),
    (Reason::OutOfRange, "until_date", || (market(), consent(SELLER, ICBC, Some("2021-12-15")))),
    (Reason::OutOfRange, "until_date", || (market(), consent(SELLER, ICBC, Some("2024-12-17")))),
];

#[test]
fn one_bank_sees_one_firms_years_through_the_last_day() {
    let world = market().after([record(SELLER, 2019, 7), record(SELLER, 2020, 8)]);
    let it = Checked::new(world).after([consent(SELLER, ICBC, Some("2024-12-16"))]);
    assert_eq!(seen(&it, SELLER, ICBC, "2024-12-16"), Ok(vec![7, 8]));
    for (account, bank) in [(SELLER, ABC), (BUYER, ICBC), (NOBODY, ICBC)] {
        assert_eq!(seen(&it, account, bank, "2021-12-16"), Err(Reason::NoConsent));
    }
    let it = it.after([consent(SELLER, ICBC, Some("2021-12-16"))]);
    assert_eq!(seen(&it, SELLER, ICBC, "2021-12-16"), Ok(vec![7, 8]));
    assert_eq!(seen(&it, SELLER, ICBC, "2021-12-17"), Err(Reason::NoConsent));
}

#[test]
fn a_consent_ends_at_once_when_the_firm_says_so_or_is_closed() {
    let given = [SELLER, POOR].map(|firm| consent(firm, ICBC, Some("2022-01-01")));
    let it = Checked::new(market()).after(given);
    let after_the_first = it.world.ledger.consents_after(None, SELLER).collect::<Vec<_>>();
    assert_eq!(after_the_first, [(POOR, ICBC, date("2022-01-01"))]);
    let it =
        it.after([consent(SELLER, ICBC, None), consent(SELLER, ICBC, None), close(POOR, None)]);
    for firm in [SELLER, POOR] {
        assert_eq!(seen(&it, firm, ICBC, "2021-12-16"), Err(Reason::NoConsent));
    }
}
