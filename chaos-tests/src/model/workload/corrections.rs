//! The commands of the financial controls, right and wrong, and the situations that they need.

use registry_ledger::{
    AllocationKind, Command, ComplianceCommand, ControlsCommand as Asking, DayState, Fen,
    FreePosition, LedgerTime, ParameterName as Name, Quantity, Reversible, Sector, SurrenderState,
};

use super::calls::{by_firm, last_day_in};
use super::compliance::{registered, still_owed};
use super::parameters::{COVER_LIMITS, switch};
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{DAY_MS, beijing_midnight_ms};
use crate::model::pledges::Contract;
use crate::model::positions::{Position, fits};

const SECTORS: [Sector; 4] = [Sector::Power, Sector::Steel, Sector::Cement, Sector::Aluminium];
/// The first two officers decide everything else, so they never become one person for long.
const IDENTITIES: [&str; 5] = [
    "registry/officer-3",
    "registry/officer-4",
    "registry/officer-5",
    "registry/officer-1",
    "officer-6",
];

impl Workload {
    pub(super) fn controls_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(400) {
            0..7 => self.reversal(model),
            7..11 => self.excess(model),
            11..19 => self.secured_debt(model),
            19..23 => self.shortening(model),
            23 => self.ceiling(model),
            24 => self.fixed_control(),
            25..28 => self.sectors(model),
            28..31 => self.person(model),
            31..33 => self.repeated_document(model),
            33..39 => self.surrender_of_purchase(model),
            39 => {
                let (_, command) = self.cash_call(model)?;
                Some(self.decided(Asking::Order(Box::new(command))))
            }
            40 => Some((self.officer(), switch(Name::GraceDays, "1"))),
            41 => Some((self.officer(), switch(Name::CoverLimit, self.rng.pick(&COVER_LIMITS)?))),
            _ => None,
        }
    }

    pub(super) fn decided(&mut self, command: Asking) -> Asked {
        (self.officer(), Command::Controls(command))
    }

    /// Returns an excess, or first corrects the emissions so that there is one.
    fn excess(&mut self, model: &Model) -> Option<Asked> {
        let mut all: Vec<_> = model.surrenders().iter().collect();
        all.retain(|it| it.state == SurrenderState::Approved || self.rng.chance(5));
        let entry = *self.rng.pick(&all)?;
        let (mut most, mut calls) = (fits(model.returnable(entry)), Vec::new());
        if most <= 0 && self.rng.chance(80) {
            let given = model.means(entry.account, entry.year, SurrenderState::Approved).total();
            most = self.rng.between(0, entry.quantity.0.min(fits(given)));
            let correction = ComplianceCommand::CorrectEmissions {
                corrects: model.counting(entry.account, entry.year)?.number,
                verified: Quantity(fits(given) - most),
                report_sha256: self.hash(),
                document: self.document(),
            };
            calls.push((self.officer(), Command::Compliance(correction)));
        }
        let (surrender, quantity) = (self.or_unknown(entry.number), self.up_to(most));
        let document = self.document();
        calls.push(self.decided(Asking::ReturnExcess { surrender, quantity, document }));
        self.in_a_row(calls)
    }

    /// A debtor repays, tries to give allowances away, or loses its security.
    fn secured_debt(&mut self, model: &Model) -> Option<Asked> {
        let trade = self.rng.pick(&model.controls.collateral)?.trade;
        let (account, bank) = (trade.buyer, trade.buyer_bank);
        match self.rng.below(10) {
            0..2 => {
                let amount = Fen(fits(model.claim(account, bank)));
                let deposit = (self.officer(), Command::Deposit { account, bank, amount });
                let repayment = by_firm(account, Command::RepayReserve { account, bank, amount });
                self.in_a_row(vec![deposit, repayment])
            }
            2..5 => self.about(account, |this| this.some_deed(model)),
            5..8 if model.reserve_account().is_none() => self.name_reserve_account(model),
            roll => {
                if roll < 8 {
                    let repay_by = model.security(account, bank)?.repay_by;
                    self.advance_to(beijing_midnight_ms(repay_by) + DAY_MS);
                }
                let (account, document) = (self.or_stranger(model, account), self.document());
                Some(self.decided(Asking::TakeSecurity { account, bank, document }))
            }
        }
    }

    fn shortening(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day_in(model, &[DayState::Delivered]);
        let date = match day {
            Some(ref day) => day.date,
            None => self.some_date(model).filter(|_| self.rng.chance(5))?,
        };
        let current = day.and_then(|day| day.topup_deadline).unwrap_or(model.now).0;
        let deadline =
            LedgerTime(*self.rng.pick(&[0, current - 1, current, model.now.0 + DAY_MS])?);
        let document = self.document();
        Some(self.decided(Asking::ShortenTopups { date, deadline, document }))
    }

    fn ceiling(&mut self, model: &Model) -> Option<Asked> {
        let contract = self.some_of_kind(model, Contract::recognised)?;
        let (ceiling, document) = (self.some_ceiling(contract.terms.principal), self.document());
        Some(self.decided(Asking::SetPledgeCeiling { pledge: contract.id, ceiling, document }))
    }

    /// Occasionally one fen below the principal.
    pub(super) fn some_ceiling(&mut self, Fen(principal): Fen) -> Fen {
        Fen(match self.rng.below(20) {
            0 => principal - 1,
            1..4 => principal,
            _ => principal.saturating_mul(self.rng.between(2, 9)),
        })
    }

    fn sectors(&mut self, model: &Model) -> Option<Asked> {
        let firm = self.some_emitter(model)?;
        let count = if self.rng.chance(5) { 0 } else { self.rng.between(1, 3) };
        let sectors = (0..count).filter_map(|_| self.rng.pick(&SECTORS).copied()).collect();
        let (account, document) = (self.or_stranger(model, firm), self.document());
        Some(self.decided(Asking::SetSectors { account, sectors, document }))
    }

    /// Two officers who may be one person register a person.
    fn person(&mut self, model: &Model) -> Option<Asked> {
        let mut identities = Vec::new();
        for (identity, percent) in IDENTITIES.into_iter().zip([60, 60, 30, 10, 3]) {
            if self.rng.chance(percent) {
                identities.push(identity.to_owned());
            }
        }
        if self.rng.chance(3) {
            identities = (0..21).map(|number| format!("bank/{number}")).collect();
        }
        let person = format!("staff {}", self.rng.between(1, 2));
        let two = [*self.rng.pick(&IDENTITIES[..2])?, *self.rng.pick(&IDENTITIES[1..4])?];
        let command = Asking::RegisterPerson { person, identities, document: self.document() };
        Some(self.by_two(model, two.map(str::to_owned), Command::Controls(command)))
    }

    /// An earlier issuance or recall again, with its document written differently.
    fn repeated_document(&mut self, model: &Model) -> Option<Asked> {
        let rewritten = |document: &str| document.replace(' ', "").replacen('a', "Ａ", 1);
        if let Some(entry) = self.rng.pick(&model.compliance.allocations)
            && self.rng.chance(50)
        {
            let (account, instrument, quantity) = (entry.account, entry.instrument, Quantity(1));
            let (province, kind, document) =
                (entry.province, entry.kind, rewritten(&entry.document));
            let command = match kind {
                AllocationKind::Recall => {
                    ComplianceCommand::Recall { account, instrument, quantity, document }
                }
                _ => ComplianceCommand::Allocate {
                    province,
                    account,
                    instrument,
                    kind,
                    quantity,
                    document,
                },
            };
            return Some((self.officer(), Command::Compliance(command)));
        }
        let issuances: Vec<_> =
            model.controls.bookings.iter().filter(|it| it.document.is_some()).collect();
        let booking = *self.rng.pick(&issuances)?;
        let Reversible::Issuance { account, instrument, .. } = booking.figures else { return None };
        let (quantity, document) = (Quantity(1), rewritten(booking.document.as_ref()?));
        Some((self.officer(), Command::Issue { account, instrument, quantity, document }))
    }

    /// A firm surrenders more than it has in `registered`, after moving most of that away.
    fn surrender_of_purchase(&mut self, model: &Model) -> Option<Asked> {
        let mut choices = Vec::new();
        for line in model.obligations().into_iter().filter(|line| still_owed(line) > 1) {
            for of in
                model.instruments.keys().copied().filter(|it| model.year_takes(line.year, *it))
            {
                let bought = fits(model.positions.goods(line.account, of, Position::PendingIn));
                choices.extend((bought > 0).then_some((line, of, bought)));
            }
        }
        let (line, instrument, bought) = *self.rng.pick(&choices)?;
        let (account, year) = (line.account, line.year);
        let all = registered(model, account, instrument);
        let left = all.min(self.rng.between(0, 1));
        let (from, quantity) = (FreePosition::Registered, Quantity(all - left));
        let clearance = Command::MoveHolding { account, instrument, from, quantity };
        let quantity = self.up_to(still_owed(&line).min(left + bought));
        let surrender = ComplianceCommand::ApplySurrender { account, year, instrument, quantity };
        let calls = [clearance, Command::Compliance(surrender)].map(|it| by_firm(account, it));
        self.in_a_row(calls.into_iter().skip(usize::from(all == left)).collect())
    }
}
