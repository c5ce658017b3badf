//! Which bank a firm lets see its emissions, and until when.

use registry_ledger::{AccountId, BankId, Date, Ledger, MarketReceipt, Reason};

use super::calendar::{beijing_day, date_of, day_number};
use super::compare::{Difference, same};
use super::{Model, Outcome, Planted, Refused, refuse};

impl Model {
    pub(super) fn consent(
        &mut self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Outcome {
        self.check_consent(account, bank, until)?;
        if let Some(until) = until {
            self.consents.insert((account, bank), until);
        } else if !self.plants(Planted::ConsentNeverEnds) {
            self.consents.remove(&(account, bank));
        }
        Ok(MarketReceipt::Consent { account, bank, until }.into())
    }

    pub(super) fn check_consent(
        &self,
        account: AccountId,
        bank: BankId,
        until: Option<Date>,
    ) -> Result<(), Refused> {
        self.check_open(account, "account_id")?;
        self.check_bank(bank)?;
        match until.map_or(0, |until| day_number(until) - beijing_day(self.now)) {
            0..=1_096 => Ok(()),
            _ => refuse(Reason::OutOfRange, "until_date"),
        }
    }
}

/// The consents, and what each bank is told of each account today.
pub(super) fn compare_consents(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let expected: Vec<_> =
        model.consents.iter().map(|((id, bank), until)| (*id, *bank, *until)).collect();
    same(
        || "consents".to_owned(),
        &expected,
        &ledger.consents_after(None, AccountId(0)).collect(),
    )?;
    let Some(today) = date_of(beijing_day(model.now)) else { return Ok(()) };
    let lines = model.obligations();
    for account in (1..=model.last_account().0 + 1).map(AccountId) {
        for bank in model.banks.keys().copied() {
            let until = model.consents.get(&(account, bank)).copied();
            let until = until.filter(|until| *until >= today && !model.is_closed(account));
            let own = || lines.iter().filter(|line| line.account == account).copied().collect();
            let expected = until.map(|until| (until, own())).ok_or(Reason::NoConsent);
            let found = ledger.consented_obligations(account, bank, today).map_err(|no| no.reason);
            same(|| format!("what bank {} sees of {}", bank.0, account.0), &expected, &found)?;
        }
    }
    Ok(())
}
