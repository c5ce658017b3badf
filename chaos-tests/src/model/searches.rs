//! Search consents, verification codes, and the banks that may search or read a pledge.

use registry_ledger::{
    AccountId, BankId, DisclosureCommand, Ledger, MarketReceipt, PledgeId, Reason,
};

use super::actors::institution;
use super::calendar::{beijing_day, day_number};
use super::compare::{Difference, same};
use super::pledges::only_pledgor;
use super::{Model, Outcome, Refused, refuse};

fn bank_of(actor: &str) -> Option<BankId> {
    institution(actor).strip_prefix("bank/")?.parse().ok().map(BankId)
}

impl Model {
    pub(super) fn decide_disclosure(
        &mut self,
        actor: &str,
        command: &DisclosureCommand,
    ) -> Outcome {
        match *command {
            DisclosureCommand::SetSearchConsent { account, bank, until } => {
                self.check_consent(account, bank, until)?;
                if until.is_none() && !self.search_consents.contains_key(&(account, bank)) {
                    return refuse(Reason::NoConsent, "bank_id");
                }
                self.search_consents.entry((account, bank)).or_default().until = until;
                Ok(MarketReceipt::Consent { account, bank, until }.into())
            }
            DisclosureCommand::IssueVerificationCode { pledge } => {
                let contract = self.contract(pledge)?;
                if bank_of(actor) != Some(contract.pledgee) {
                    only_pledgor(actor, contract.pledgor)?;
                }
                Ok(MarketReceipt::Recorded { event: 0 }.into())
            }
        }
    }

    pub(super) fn search(&mut self, actor: &str, account: AccountId) -> Result<(), Refused> {
        match bank_of(actor) {
            Some(bank) if self.may_search(bank, account) => {
                let consent = self.search_consents.entry((account, bank)).or_default();
                consent.searches += 1;
                consent.last_search = Some((actor.to_owned(), self.now));
                Ok(())
            }
            Some(_) => refuse(Reason::NoConsent, "account_id"),
            None if self.has_account(account) => Ok(()),
            None => refuse(Reason::UnknownAccount, "account_id"),
        }
    }

    pub(super) fn check_pledge_reader(&self, actor: &str, id: PledgeId) -> Result<(), Refused> {
        let contract = self.contract(id)?;
        let is_stranger = |bank| bank != contract.pledgee;
        if bank_of(actor).is_some_and(is_stranger) {
            return refuse(Reason::NoConsent, "pledge_id");
        }
        Ok(())
    }

    fn may_search(&self, bank: BankId, account: AccountId) -> bool {
        let until = self.search_consents.get(&(account, bank)).and_then(|it| it.until);
        until.is_some_and(|last| day_number(last) >= beijing_day(self.now))
            && !self.is_closed(account)
    }
}

/// Compares the search consents. In a market that has a consent, also compares all accounts' reports.
pub(super) fn compare_searches(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let found = ledger.search_consents_after(None, AccountId(0));
    let found = found.map(|(account, bank, consent)| ((account, bank), consent)).collect();
    same(|| "search consents".to_owned(), &model.search_consents, &found)?;
    if model.search_consents.is_empty() {
        return Ok(());
    }
    (1..=model.last_account().0 + 1).map(AccountId).try_for_each(|account| {
        let found = ledger.encumbrance_report(account).ok();
        same(
            || format!("encumbrances of {}", account.0),
            &model.encumbrance_report(account),
            &found,
        )
    })
}
