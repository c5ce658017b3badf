//! Who may give a command.

use registry_ledger::{
    BankId, CarryOverCommand, Command, ComplianceCommand, PledgeCommand, PledgeState, Reason,
};

use super::recorded;
use crate::model::actors::{acts_for, institution, is_officer};
use crate::model::calendar::{DAY_MS, date_of, day_number};
use crate::model::deeds::{Deed, DeedKind};
use crate::model::{Model, Outcome, Planted, Refused, refuse};

fn without_reference(command: &Command) -> &Command {
    if let Command::Payment { booking, .. } | Command::Dated { booking, .. } = command {
        without_reference(booking)
    } else {
        command
    }
}

/// The bank at which a command books money from outside.
pub(in crate::model) fn bank_of_receipt(command: &Command) -> Option<BankId> {
    match without_reference(command) {
        Command::Deposit { bank, .. }
        | Command::DepositToSuspense { bank, .. }
        | Command::FundReserve { bank, .. } => Some(*bank),
        _ => None,
    }
}

/// Whether one officer may not give a command alone.
pub(in crate::model) fn needs_second_officer(model: &Model, command: &Command) -> bool {
    match without_reference(command) {
        Command::OpenDay { date, topup_window_ms } => {
            let next = model.days.keys().next_back().map_or(i64::MAX, |last| day_number(*last) + 1);
            let mut skipped = (next..day_number(*date)).filter_map(date_of);
            !(1_800_000..=DAY_MS).contains(topup_window_ms)
                || skipped.any(|date| model.is_trading_day(date))
        }
        Command::Pledge(PledgeCommand::Decline { pledge, .. }) => {
            model.contract(*pledge).is_ok_and(|it| it.state == PledgeState::Accepted)
        }
        Command::OpenBank { .. }
        | Command::RegisterInstrument { .. }
        | Command::SetUsableUntil { .. }
        | Command::SetHolidays(_)
        | Command::ChargeFee { .. }
        | Command::AllocateSuspense { .. }
        | Command::ReturnSuspense { .. }
        | Command::CarryOver(CarryOverCommand::Decline { .. })
        | Command::Compliance(ComplianceCommand::AssignProvince { .. })
        | Command::Compliance(ComplianceCommand::RecordEmissions { .. }) => true,
        _ => false,
    }
}

impl Model {
    /// Checks a command that was given directly, without an order.
    pub(in crate::model) fn check_sender(
        &self,
        actor: &str,
        command: &Command,
    ) -> Result<(), Refused> {
        self.check_lone_banker(actor, command)?;
        if is_officer(actor)
            && needs_second_officer(self, command)
            && !self.plants(Planted::OfficerActsAlone)
        {
            return refuse(Reason::SecondOfficerNeeded, "");
        }
        let receiving = bank_of_receipt(command);
        let reporting =
            if let Command::ReportBalance { bank, .. } = command { Some(*bank) } else { None };
        let is_other = receiving
            .or(reporting)
            .is_some_and(|it| format!("bank/{}", it.0) != institution(actor));
        if is_other && !self.plants(Planted::OfficerBooksReceipt) {
            return refuse(Reason::BankMustConfirm, "bank_id");
        }
        let undated = if let Command::Dated { booking, .. } = command { booking } else { command };
        if receiving.is_some() && !matches!(undated, Command::Payment { .. }) {
            return refuse(Reason::FieldMissing, "bank_reference");
        }
        Ok(())
    }

    /// Whether this person may not commit an account alone, whatever its limits leave.
    pub(in crate::model) fn needs_second_person(&self, actor: &str, deed: &Deed) -> bool {
        let is_bounded =
            deed.kind == DeedKind::Surrender || self.own_limits(deed.account).is_some();
        let is_representative =
            acts_for(actor, deed.account) || self.plants(Planted::OfficerActsForFirmAlone);
        !(is_bounded && is_representative)
    }

    pub(super) fn execute_officers_order(&mut self, checker: &str, command: &Command) -> Outcome {
        // Officers can order these commands even in a state in which one officer would be enough.
        let can_always_be_ordered = matches!(
            command,
            Command::OpenDay { .. } | Command::Pledge(PledgeCommand::Decline { .. })
        );
        if !can_always_be_ordered && !needs_second_officer(self, command) {
            return refuse(Reason::Malformed, "order");
        }
        self.decide(checker, command)?;
        recorded()
    }
}
