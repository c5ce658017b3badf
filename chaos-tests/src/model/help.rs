//! A surrender with another holder's allowances, until the firm's province has to decide.

use registry_ledger::{
    AccountId, AccountKind, ComplianceYear, Giver, InstrumentCode, Quantity, Reason, Surrender,
    SurrenderState,
};

use super::compliance::{QUANTITY, vintage};
use super::positions::Position;
use super::registration::check_positive;
use super::surrender::{COUNTED, NUMBER};
use super::{Model, Outcome, Refused, check_text, refuse};

const HELPER: &str = "helper_account_id";

pub(super) fn helper_of(entry: &Surrender) -> Option<AccountId> {
    match entry.giver {
        Some(Giver::Helper { account }) => Some(account),
        Some(Giver::Province { .. } | Giver::OtherRegistry { .. }) | None => None,
    }
}

impl Model {
    /// Requests of a firm that no helper has answered.
    pub(super) fn help_asked_by(&self, account: AccountId) -> usize {
        let all = self.surrenders().iter();
        all.filter(|entry| (entry.account, entry.state) == (account, SurrenderState::Asked)).count()
    }

    pub(super) fn ask_help(
        &mut self,
        account: AccountId,
        helper: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Outcome {
        let province = self.firm_province(account)?;
        self.check_open(helper, HELPER)?;
        if self.kind_of(helper) == Some(AccountKind::Province) {
            return refuse(Reason::AccountKind, HELPER);
        }
        if helper == account {
            return refuse(Reason::SelfTransfer, HELPER);
        }
        if !self.instruments.contains_key(&instrument) {
            return refuse(Reason::WrongInstrument, "instrument");
        }
        check_positive(quantity.0, QUANTITY)?;
        if vintage(instrument).is_none() {
            return refuse(Reason::VintageNotAllowed, "instrument");
        }
        self.check_taken(year, instrument)?;
        self.check_given(account, year, instrument, &COUNTED, quantity, QUANTITY)?;
        if self.help_asked_by(account) >= 16 {
            return refuse(Reason::TooManyRequests, "account_id");
        }
        let entry = Surrender {
            state: SurrenderState::Asked,
            giver: Some(Giver::Helper { account: helper }),
            ..self.application(account, province, year, instrument, quantity)
        };
        let number = entry.number;
        self.compliance.surrenders.push(entry);
        self.surrender_receipt(number, account)
    }

    /// A request that no helper has answered, for somebody who has a part in it.
    fn unanswered(&self, number: u64, party: AccountId) -> Result<Surrender, Refused> {
        let has_part =
            |entry: &Surrender| entry.account == party || helper_of(entry) == Some(party);
        let mut requests = self.surrenders().iter().filter(|entry| helper_of(entry).is_some());
        match requests.find(|entry| entry.number == number && has_part(entry)) {
            None => refuse(Reason::UnknownSurrender, NUMBER),
            Some(entry) if entry.state == SurrenderState::Asked => Ok(entry.clone()),
            Some(_) => refuse(Reason::SurrenderClosed, NUMBER),
        }
    }

    pub(super) fn give_help(&mut self, helper: AccountId, number: u64) -> Outcome {
        let Surrender { account, year, instrument, quantity, .. } =
            self.unanswered(number, helper)?;
        if helper == account {
            return refuse(Reason::NotCounterparty, "account_id");
        }
        self.check_own_will(helper, "account_id")?;
        let tonnes = self.check_registered(helper, instrument, quantity)?;
        self.check_taken(year, instrument)?;
        self.check_given(account, year, instrument, &COUNTED, quantity, NUMBER)?;
        self.post(helper, instrument, Position::Registered, -tonnes);
        self.post(helper, instrument, Position::PendingOut, tonnes);
        let entry = &mut self.compliance.surrenders[number as usize - 1];
        entry.state = SurrenderState::Pending;
        entry.applied_at = self.now;
        self.surrender_receipt(number, helper)
    }

    pub(super) fn decline_help(&mut self, party: AccountId, number: u64, reason: &str) -> Outcome {
        self.unanswered(number, party)?;
        check_text(reason, 200, "reason")?;
        self.close_surrender(number, SurrenderState::Declined, reason);
        self.surrender_receipt(number, party)
    }
}
