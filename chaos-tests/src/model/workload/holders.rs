//! An account's life. Chance would seldom bring a limit, a restriction or a closure together
//! with the command that it is about, so they are asked in a row.

use registry_ledger::{
    AccountId, AccountKind, Chunk, Command, ComplianceCommand, DayState, Fen, HolderCommand,
    ParameterName, PledgeCommand, PledgeState,
};

use super::calls::last_day_in;
use super::parameters::switch;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::pledges::{Contract, pledgee_of, pledgor_of};

impl Workload {
    pub(super) fn holder_call(&mut self, model: &Model) -> Option<Asked> {
        if std::mem::take(&mut self.closing) {
            return self.close_idle(model, model.last_account());
        }
        if !self.rng.chance(7) {
            return None;
        }
        match self.rng.below(100) {
            0..16 => self.limits_call(model),
            16..54 => self.restriction_call(model),
            54..70 => self.closure_call(model),
            70..74 => Some(self.person_call(model)),
            74..81 => self.emitter_transfer(model),
            81..86 => self.some_order(model),
            _ => self.claim_call(model),
        }
    }

    /// The first now, the others next.
    pub(super) fn in_a_row(&mut self, calls: Vec<Asked>) -> Option<Asked> {
        self.queued.extend(calls.into_iter().rev());
        self.queued.pop()
    }

    pub(super) fn by_officer(&mut self, command: HolderCommand) -> Asked {
        (self.officer(), Command::Holder(command))
    }

    /// Now and then a bad one.
    pub(super) fn document(&mut self) -> String {
        if self.rng.chance(3) { self.bad_text(200) } else { format!("no. {}", self.text(190)) }
    }

    /// Now and then one that there is not.
    pub(super) fn or_nobody(&mut self, model: &Model, account: AccountId) -> AccountId {
        self.nobody(model).filter(|_| self.rng.chance(3)).unwrap_or(account)
    }

    /// Calls that are made while one account is chosen much more often than the others.
    pub(super) fn about<T>(&mut self, account: AccountId, call: impl FnOnce(&mut Self) -> T) -> T {
        self.favourite = Some(account);
        let made = call(self);
        self.favourite = None;
        made
    }

    /// A deed of any kind that is possible now.
    pub(super) fn some_deed(&mut self, model: &Model) -> Option<Asked> {
        (0..8).find_map(|_| {
            let asked = self.maybe_a_deed(model)?;
            model.deed(&asked.1).map(|_| asked)
        })
    }

    fn maybe_a_deed(&mut self, model: &Model) -> Option<Asked> {
        let command = match self.rng.below(14) {
            12 => return self.apply_with_offset(model),
            13 => {
                let house = self.some_house(model)?;
                return self.offer_lock(model, house);
            }
            0 => self.apply_surrender(model)?,
            1 => self.cancel(model)?,
            2 => return self.give_help(model).map(super::help::by_party),
            3 => {
                let (account, bank, amount) = self.some_money(model)?;
                return Some((
                    self.officer(),
                    Command::RequestWithdrawal { account, bank, amount },
                ));
            }
            4 => return self.offer_pledge(model),
            5..7 => return self.repo_call(model),
            7 => {
                let contract = self.some_of_kind(model, is_in_default)?;
                return Some(self.claim_payment(&contract));
            }
            _ => {
                let contract = self.some_of_kind(model, Contract::recognised)?;
                let (actor, step) = self.next_step(model, &contract)?;
                return Some((actor, Command::Pledge(step)));
            }
        };
        Some((self.officer(), Command::Compliance(command)))
    }

    /// A trade of the open day, by itself or as the next chunk.
    pub(super) fn one_trade(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day_in(model, &[DayState::Open])?;
        let (date, trade) = (day.date, self.any_trade(model, &day)?);
        let number = day.chunks.len() as u32 + 1;
        let command = match self.rng.chance(30) {
            true => Command::SettleTrade { date, trade },
            false => Command::SubmitTrades(Chunk { date, number, trades: vec![trade] }),
        };
        Some(("exchange/sh".to_owned(), command))
    }

    fn some_order(&mut self, model: &Model) -> Option<Asked> {
        let (_, command) = self.some_deed(model)?;
        Some(self.order(model, &model.deed(&command)?, command))
    }

    /// Of a firm that belongs to a province, and mostly owes something.
    fn emitter_transfer(&mut self, model: &Model) -> Option<Asked> {
        let owes = self.rng.pick(model.emissions()).map(|entry| entry.account);
        let firm = owes.or_else(|| self.some_account_of_kind(model, AccountKind::Emitter, true))?;
        let transfer = self.about(firm, |this| this.transfer(model))?;
        Some((self.officer(), Command::Compliance(transfer)))
    }

    /// Admits persons, opens an account for one, or tries to give one a province.
    fn person_call(&mut self, model: &Model) -> Asked {
        let mut command = self.open_account();
        match (self.rng.below(10), &mut command) {
            (0..4, _) if !model.is_on(ParameterName::Persons) => {
                command = switch(ParameterName::Persons, "on");
            }
            (0..4, _) => command = self.person_in_province(model).unwrap_or(command),
            (4..6, _) => {
                command = self.load_accounts(model);
                if let Command::LoadAccounts { books, .. } = &mut command {
                    books.truncate(1);
                    books[0].kind = AccountKind::Person;
                }
            }
            (_, Command::OpenAccount { kind, .. }) => *kind = AccountKind::Person,
            _ => {}
        }
        (self.officer(), command)
    }

    fn person_in_province(&mut self, model: &Model) -> Option<Command> {
        let account = self.some_account_of_kind(model, AccountKind::Person, false)?;
        let (province, document) = (self.some_province()?, self.text(200));
        Some(Command::Compliance(ComplianceCommand::AssignProvince { account, province, document }))
    }

    /// Mostly the pledgor brings enough money to the pledgee, and first offers a fen too much.
    pub(super) fn claim_call(&mut self, model: &Model) -> Option<Asked> {
        let of: fn(&Contract) -> bool = if self.rng.chance(95) { is_in_default } else { |_| true };
        let contract = self.some_of_kind(model, of)?;
        let payment = self.claim_payment(&contract);
        if self.rng.chance(25) {
            return Some(payment);
        }
        let Contract { id: pledge, pledgor: account, pledgee: bank, version, .. } = contract;
        let amount = Fen(i64::try_from(contract.due() + 1).ok()?);
        let deposit = (pledgee_of(&contract), Command::Deposit { account, bank, amount });
        let too_much = Command::Pledge(PledgeCommand::PayClaim { pledge, version, amount });
        self.in_a_row(vec![deposit, (pledgor_of(&contract), too_much), payment])
    }

    fn claim_payment(&mut self, contract: &Contract) -> Asked {
        let due = i64::try_from(contract.due()).unwrap_or_default();
        let amount = Fen(match self.rng.below(20) {
            0 => self.rng.between(-1, 0),
            1..6 => due,
            _ => self.rng.between(1, (due / 2).max(1)),
        });
        let version = match self.rng.below(12) {
            0 => contract.version + 1,
            1..4 => contract.version - 1,
            _ => contract.version,
        };
        let actor = if self.rng.chance(95) { pledgor_of(contract) } else { pledgee_of(contract) };
        (actor, Command::Pledge(PledgeCommand::PayClaim { pledge: contract.id, version, amount }))
    }
}

fn is_in_default(contract: &Contract) -> bool {
    [PledgeState::Defaulted, PledgeState::Enforcing].contains(&contract.state)
}
