//! Names for cases that their receipts do not tell apart, for a test to
//! see that each occurred.

use registry_ledger::{
    AccountKind, Command, ComplianceCommand, ControlsCommand, DayState, HolderCommand,
    PledgeCommand, PledgeState, ProofCommand, TradeKind,
};

use super::{Model, Planted};

fn variant(command: &impl std::fmt::Debug) -> String {
    format!("{command:?}").split([' ', '(']).next().unwrap_or_default().to_owned()
}

/// The excuses for a delay, each with the wrong rule that ignores it.
const EXCUSES: [(&str, Planted); 3] = [
    ("excused: late delivery", Planted::LateDeliveryMakesLate),
    ("excused: refused help", Planted::RefusedHelpMakesLate),
    ("excused: entrusted surrender", Planted::EntrustedSurrenderIsLate),
];

impl Model {
    pub(super) fn note(&mut self, situation: &'static str) {
        self.situations.insert(situation);
    }

    /// The noted situations, and the excuses without which a punctual firm would be late.
    #[must_use]
    pub fn situations(&self) -> Vec<String> {
        let mut names = self.situations.clone();
        for (name, planted) in EXCUSES {
            let without = Self { planted: Some(planted), ..self.clone() };
            if self.obligations().iter().any(|it| {
                without.was_ever_behind(it.account, it.year)
                    && !self.was_ever_behind(it.account, it.year)
            }) {
                names.insert(name);
            }
        }
        names.into_iter().map(str::to_owned).collect()
    }

    /// The case that a command is, as things stand before it.
    pub(super) fn case(&self, command: &Command) -> Option<String> {
        let name = match command {
            Command::Approve(approval) => return self.case(&approval.content.as_ref()?.1),
            Command::Holder(command) => return self.holder_case(command),
            Command::Offset(command) => return Some(format!("offset {}", variant(command))),
            Command::CarryOver(command) => return Some(format!("carry-over {}", variant(command))),
            Command::Controls(ControlsCommand::Order(order)) if self.declines_accepted(order) => {
                "ordered decline of an accepted pledge"
            }
            _ if self.declines_accepted(command) => "decline of an accepted pledge",
            Command::Freeze(command) => return Some(format!("freeze {}", variant(command))),
            Command::SettleTrade { .. } => "immediate trade",
            Command::MoveHolding { .. } => "move",
            Command::LoadAccounts { books, .. } if books.iter().any(|it| !it.cash.is_empty()) => {
                "import with money"
            }
            Command::Issue { account, instrument, document, .. }
                if self.reversals_under(*account, *instrument, document).first() == Some(&true) =>
            {
                "issuance after a reversal"
            }
            Command::Pledge(PledgeCommand::Accept { .. } | PledgeCommand::Activate { .. }) => {
                "binding step of a pledge"
            }
            Command::Pledge(PledgeCommand::Sell { date, trade, .. })
                if self.days.get(date)?.instruments.contains(&trade.instrument)
                    && self.is_below_block_band(*date, trade)
                    && trade.price.0 >= self.band(trade.kind, trade.instrument, *date).0 =>
            {
                "enforcement below the block band"
            }
            Command::Controls(command) => return Some(format!("controls {}", variant(command))),
            Command::Lock(command) => return Some(format!("lock {}", variant(command))),
            Command::PreTrade(command) => return Some(format!("pre-trade {}", variant(command))),
            Command::File(command) => return Some(format!("file {}", variant(command))),
            Command::Emissions(command) => return Some(variant(command)),
            Command::Disclosure(command) => return Some(variant(command)),
            Command::Proof(ProofCommand::Certify(about)) => {
                return Some(format!("certify {}", variant(about)));
            }
            Command::PledgeProduct(command) => return Some(variant(command)),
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

    fn declines_accepted(&self, command: &Command) -> bool {
        matches!(command, Command::Pledge(PledgeCommand::Decline { pledge, .. })
            if self.contract(*pledge).is_ok_and(|it| it.state == PledgeState::Accepted))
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
