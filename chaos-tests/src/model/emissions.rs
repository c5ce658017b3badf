//! Commands about emission figures, as far as the upgrade test sends them.
//!
//! The model has no installations and no factors, because they move no asset. It checks only a
//! command's account, bank and period. The ledger's own tests cover the other rules.

use registry_ledger::{Command, EmissionsCommand, Entry, MarketReceipt, Reason};

use super::{Model, Outcome, refuse};

/// Returns whether an entry is a declaration without a signature, which is always refused.
pub(super) fn is_unsigned_declaration(entry: &Entry) -> bool {
    matches!(entry.command, Command::Emissions(EmissionsCommand::Declare { .. }))
        && entry.request.as_ref().is_none_or(|request| request.signed.is_none())
}

impl Model {
    pub(super) fn decide_emissions(&self, command: &EmissionsCommand) -> Outcome {
        self.check_fifteenth_rules()?;
        match *command {
            EmissionsCommand::Declare { account, .. }
            | EmissionsCommand::RecordMeasure { account, .. } => {
                self.check_open(account, "account_id")?;
            }
            EmissionsCommand::SetFactor(ref factor) if factor.last_year < factor.first_year => {
                return refuse(Reason::PeriodReversed, "last_year");
            }
            EmissionsCommand::SetFactor(_) => {}
            EmissionsCommand::SetIntensityConsent { account, bank, until } => {
                self.check_consent(account, bank, until)?;
                return Ok(MarketReceipt::Consent { account, bank, until }.into());
            }
        }
        Ok(MarketReceipt::Recorded { event: 0 }.into())
    }
}
