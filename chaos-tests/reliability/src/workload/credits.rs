//! Banks that book small deposits, and repeat earlier requests.

use std::cell::Cell;
use std::collections::BTreeMap;

use registry_chaos_tests::market::{BANKS, bank_of, mix, payment};
use registry_client::{BankClient, RegistryClient};

use super::{Caller, Desk, PLEDGORS, TRADERS};

/// The prefix of a credit's request id. The credit's number follows it.
const CREDIT: &str = "credit-";

pub(super) async fn run(mut desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let cashiers = Cashiers::new(&desk)?;
    for latest in 1.. {
        if !desk.works() {
            break;
        }
        // A repeated request gets its first response, however late it comes.
        let number = if desk.rng.chance(30) { 1 + desk.rng.below(latest) } else { latest };
        cashiers.credit(number).await;
    }
    desk.finished();
    Ok(())
}

/// Returns the number of the credit that has this request id.
pub(crate) fn credit_of(request_id: &str) -> Option<u64> {
    request_id.strip_prefix(CREDIT)?.parse().ok()
}

/// Returns a credit's account, and its amount of less than 100 fen.
pub(crate) fn credited(number: u64) -> (u64, i64) {
    let chosen = mix(number);
    let fen = i64::try_from(1 + (chosen >> 32) % 99);
    (1 + chosen % (TRADERS + PLEDGORS), fen.unwrap_or(i64::MAX))
}

/// The clients that book incoming money.
pub(super) struct Cashiers {
    banks: BTreeMap<u32, (BankClient, Caller)>,
    /// The officer who books money under `basic` controls, until an upgrade ends them.
    officer: Option<(RegistryClient, Caller)>,
}

impl Cashiers {
    pub(super) fn new(desk: &Desk) -> anyhow::Result<Self> {
        let banks =
            BANKS.map(|id| anyhow::Ok((id, (desk.bank(id)?, desk.caller(format!("bank/{id}"))))));
        let officer = desk.is_upgrade.then(|| {
            let client = RegistryClient::new(desk.cluster("registry-officer-1")?.connector()?);
            anyhow::Ok((client, desk.caller("registry/officer-1")))
        });
        let banks = banks.into_iter().collect::<anyhow::Result<_>>()?;
        Ok(Self { banks, officer: officer.transpose()? })
    }

    /// Books a deposit. Its number determines the account and the amount.
    pub(super) async fn credit(&self, number: u64) {
        let (account_id, fen) = credited(number);
        let (what, id) = (format!("credit {account_id}"), format!("{CREDIT}{number}"));
        let request = payment(&id, account_id, &format!("0.{fen:02}"));
        if let Some((officer, caller)) = &self.officer {
            let needs_bank = Cell::new(false);
            let book = async |_| {
                let booked = officer.deposit(request.clone()).await;
                needs_bank
                    .set(booked.as_ref().is_err_and(|it| it.is_rejected_with("BANK_MUST_CONFIRM")));
                booked
            };
            caller.write(&what, &id, book).await;
            if !needs_bank.get() {
                return;
            }
        }
        let (bank, caller) = &self.banks[&bank_of(account_id)];
        caller.write(&what, &id, async |_| bank.deposit(request.clone()).await).await;
    }
}
