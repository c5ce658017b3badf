//! A surrender of what a province withheld of a firm's allocation.

use registry_ledger::{
    AllocationKind, ComplianceCommand, ComplianceReceipt, Giver, Quantity, Reason, Surrender,
    SurrenderState,
};

use super::compliance::{QUANTITY, vintage};
use super::positions::{Position, fits};
use super::{Model, Outcome, Planted, check_text, refuse};

impl Model {
    pub(super) fn entrust(&mut self, command: &ComplianceCommand) -> Outcome {
        let &ComplianceCommand::EntrustSurrender {
            province,
            account,
            year,
            instrument,
            quantity,
            ref document,
        } = command
        else {
            unreachable!("an entrusted surrender")
        };
        let own = self.account_that_allocates(province, account)?;
        let withheld = self.check_registered(own, instrument, quantity)?;
        if vintage(instrument).is_none() {
            return refuse(Reason::VintageNotAllowed, "instrument");
        }
        self.check_taken(year, instrument)?;
        let missing =
            self.owed(account, year)? - self.means(account, year, SurrenderState::Approved).total();
        let applied_for = match self.plants(Planted::EntrustedBesideApplications) {
            true => 0,
            false => self.applied_for(account, year).total(),
        };
        let surrendered = withheld.min(missing - applied_for);
        if surrendered <= 0 {
            return refuse(Reason::OverSurrender, QUANTITY);
        }
        check_text(document, 200, "document")?;
        self.check_entrustment_is_new(account, instrument, document)?;
        self.check_still_due(account, instrument, withheld, false)?;
        if withheld > surrendered {
            self.check_no_deduction(province, account)?;
        }
        self.forget_excess_recalls(account, instrument);
        self.post(own, instrument, Position::Registered, -withheld);
        let surplus = Quantity(fits(withheld - surrendered));
        if surplus.0 > 0 {
            self.post(account, instrument, Position::Registered, surplus.0.into());
            let kind = AllocationKind::TrueUp;
            self.add_allocation(province, account, instrument, kind, surplus, document);
        }
        let surrender = Surrender {
            state: SurrenderState::Approved,
            decided_at: Some(self.now),
            giver: Some(Giver::Province { account: own, document: document.clone() }),
            ..self.application(account, province, year, instrument, Quantity(fits(surrendered)))
        };
        self.compliance.surrenders.push(surrender.clone());
        self.note_entrusted_surrender(&surrender, quantity);
        let shortfall = Quantity(fits(missing - surrendered));
        Ok(ComplianceReceipt::Entrusted { surrender, surplus, shortfall }.into())
    }
}
