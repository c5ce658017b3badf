//! Names for cases that their receipts do not tell apart, for a test to
//! see that each occurred.

use registry_ledger::{
    AccountKind, Command, ComplianceCommand, DayState, HolderCommand, PledgeCommand, PledgeState,
    TradeKind,
};

use super::Model;

fn variant(command: &impl std::fmt::Debug) -> String {
    format!("{command:?}").split([' ', '(']).next().unwrap_or_default().to_owned()
}

impl Model {
    /// The case that a command is, as things stand before it.
    pub(super) fn case(&self, command: &Command) -> Option<String> {
        let name = match command {
            Command::Approve(approval) => return self.case(&approval.content.as_ref()?.1),
            Command::Holder(command) => return self.holder_case(command),
            Command::Offset(command) => return Some(format!("offset {}", variant(command))),
            Command::CarryOver(command) => return Some(format!("carry-over {}", variant(command))),
            Command::Controls(command) => return Some(format!("controls {}", variant(command))),
            Command::Lock(command) => return Some(format!("lock {}", variant(command))),
            Command::AnnounceAuction { province: Some(_), .. } => "auction of an authority",
            Command::AnnounceAuction { .. }
            | Command::SetPreviousClose { .. }
            | Command::SetEarlierTotals(_)
            | Command::SetConsent { .. }
            | Command::ReturnTonnes { .. }
            | Command::ChargeTradingFees { .. }
            | Command::PayOut { .. } => return Some(variant(command)),
            Command::SubmitTrades(chunk)
                if chunk.trades.iter().any(|it| it.kind == TradeKind::Auction) =>
            {
                "auction trade"
            }
            Command::RaiseObjection { date, .. }
                if self.days.get(date)?.state == DayState::Final =>
            {
                "objection to a final day"
            }
            Command::OpenAccount { kind: AccountKind::Person, .. } => "person",
            Command::Compliance(ComplianceCommand::Transfer { succession, .. }) => {
                match (succession.province, succession.liable) {
                    (Some(_), _) => "transfer by a province",
                    (None, Some(_)) => "transfer with a liable account",
                    (None, None) => return None,
                }
            }
            Command::Pledge(PledgeCommand::PayClaim { pledge, amount, .. }) => {
                let met = self.contract(*pledge).ok()?.due() == amount.0.into();
                if met { "claim paid in full" } else { "claim paid in part" }
            }
            Command::Pledge(
                PledgeCommand::Release { pledge, .. }
                | PledgeCommand::ReleaseByCourt { pledge, .. },
            ) if self.contract(*pledge).ok()?.state == PledgeState::Enforcing => {
                "release while enforcing"
            }
            _ => self.own_limits(self.deed(command)?.account).map(|_| "deed under limits")?,
        };
        Some(name.to_owned())
    }

    fn holder_case(&self, command: &HolderCommand) -> Option<String> {
        Some(match command {
            HolderCommand::Restrict { .. } => "restriction".to_owned(),
            HolderCommand::Lift { .. } => "lifting".to_owned(),
            HolderCommand::SetLimits { .. } => "limits".to_owned(),
            HolderCommand::Close { account, .. } => {
                format!("closure with {}", self.obstacle(*account).unwrap_or("nothing"))
            }
            HolderCommand::Order { command, .. } => format!("order {:?}", self.deed(command)?.kind),
        })
    }
}
