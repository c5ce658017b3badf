//! Search consents, searches, verification codes and certificates of private pledges.

use registry_ledger::{CertificateSubject, Command, DisclosureCommand, ProofCommand};

use super::calls::by_firm;

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of};

impl Workload {
    pub(super) fn search_call(&mut self, model: &Model) -> Option<Asked> {
        // A workload without searches must not draw a random number here.
        if self.search_percent == 0 || self.rng.below(100) >= self.search_percent {
            return None;
        }
        let contract = self.rng.pick(&model.pledges.contracts);
        let account = match contract {
            Some(contract) if self.rng.chance(40) => contract.pledgor,
            _ => self.some_account(model)?,
        };
        let bank = self.some_bank(model)?;
        let banker = format!("bank/{}", bank.0);
        let certify = |about| Command::Proof(ProofCommand::Certify(about));
        let search = certify(CertificateSubject::Encumbrances { account });
        Some(match self.rng.below(20) {
            0..5 => {
                let days = *self.rng.pick(&[-1, 0, 1, 30, 1_096, 1_097])?;
                let until = date_of(beijing_day(model.now) + days).filter(|_| self.rng.chance(80));
                let consent = DisclosureCommand::SetSearchConsent { account, bank, until };
                self.in_a_row(vec![
                    by_firm(account, Command::Disclosure(consent)),
                    (banker, search),
                ])?
            }
            5..9 => (banker, search),
            9..12 => by_firm(account, search),
            12..14 => (self.officer(), search),
            14..16 => {
                let pledge = contract?.id;
                let issue =
                    Command::Disclosure(DisclosureCommand::IssueVerificationCode { pledge });
                if self.rng.chance(50) { (banker, issue) } else { by_firm(account, issue) }
            }
            _ => (banker, certify(CertificateSubject::Pledge(contract?.id))),
        })
    }
}
