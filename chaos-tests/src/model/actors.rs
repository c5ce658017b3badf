//! Who somebody is, by the name in the certificate, and which two may decide together.

use registry_ledger::{
    AccountId, Command, ComplianceCommand, ComplianceStep, ControlsCommand, FileCommand,
    HolderCommand, OffsetCommand, Reason,
};

use super::{Model, Planted, Refused, refuse};

pub(super) fn is_officer(actor: &str) -> bool {
    actor.starts_with("registry/")
}

/// Removes the person from the name of a bank's or a province's staff member.
pub(super) fn institution(actor: &str) -> &str {
    match actor.find('-') {
        Some(end) if ["bank/", "province/"].iter().any(|it| actor.starts_with(it)) => &actor[..end],
        _ => actor,
    }
}

/// What two officers may order on a firm's written request.
pub(super) fn is_open_to_officers(command: &Command) -> bool {
    matches!(
        command,
        Command::RequestWithdrawal { .. }
            | Command::Offset(OffsetCommand::Surrender { .. })
            | Command::Compliance(
                ComplianceCommand::ApplySurrender { .. } | ComplianceCommand::Cancel { .. }
            )
    )
}

/// `firm/17` and `firm/17-a` act for account 17.
pub(super) fn acts_for(actor: &str, account: AccountId) -> bool {
    actor.split_once('-').map_or(actor, |(firm, _)| firm) == format!("firm/{}", account.0)
}

impl Model {
    /// Of all other commands the client port knows who may propose and approve them.
    pub(super) fn check_deciders(
        &self,
        maker: &str,
        checker: &str,
        command: &Command,
    ) -> Result<(), Refused> {
        let right = match command {
            Command::Holder(HolderCommand::Order { account, command }) => {
                self.may_order([maker, checker], *account, command)
            }
            Command::Compliance(ComplianceCommand::Transfer { succession, .. }) => {
                let proposes = |province| institution(maker) == format!("province/{province}");
                succession.province.is_none_or(proposes)
                    || self.plants(Planted::OfficersMergeEmitters)
            }
            Command::AnnounceAuction { province: Some(province), .. } => {
                institution(maker) == format!("province/{province}")
            }
            Command::File(FileCommand::Approve { header, .. }) => {
                header.step != ComplianceStep::SurrenderDecisions
                    || institution(maker) == format!("province/{}", header.province)
            }
            Command::Controls(
                ControlsCommand::BankOrder { bank, .. }
                | ControlsCommand::SetBankSecondPerson { bank, .. },
            ) => [maker, checker].iter().all(|it| it.starts_with(&format!("bank/{}-", bank.0))),
            _ => true,
        };
        if right { Ok(()) } else { refuse(Reason::WrongDeciders, "proposal_id") }
    }

    fn may_order(&self, both: [&str; 2], account: AccountId, command: &Command) -> bool {
        let officers = match self.plants(Planted::OfficerPairsWithFirm) {
            true => both.into_iter().any(is_officer),
            false => both.into_iter().all(is_officer),
        };
        both.iter().all(|actor| acts_for(actor, account))
            || (officers && is_open_to_officers(command))
    }
}
