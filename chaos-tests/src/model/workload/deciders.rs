//! Who puts a command into the log: one representative, or maker and checker; mostly the right
//! ones.

use registry_ledger::{
    AccountId, Approval, Command, ComplianceCommand, HolderCommand, ProposalId, Succession,
};
use sha2::{Digest as _, Sha256};

use super::{Asked, Workload};
use crate::model::Model;
use crate::model::actors::{is_officer, is_open_to_officers};
use crate::model::deeds::Deed;

/// Maker and checker.
type Two = [String; 2];

pub(super) fn officers() -> Two {
    ["registry/officer-1", "registry/officer-2"].map(str::to_owned)
}

impl Workload {
    /// A command in the hands of those whom the rules ask for.
    pub(super) fn handed_in(&mut self, model: &Model, (actor, command): Asked) -> Asked {
        if matches!(command, Command::Propose { .. } | Command::Approve(_)) {
            return (actor, command);
        }
        if let Command::Compliance(transfer @ ComplianceCommand::Transfer { .. }) = command {
            return self.reorganise(model, transfer);
        }
        let Some(deed) = model.deed(&command) else {
            return (self.representative(actor, 40), command);
        };
        let is_representative = model.own_limits(deed.account).is_some() && self.rng.chance(70);
        let actor = if is_representative && is_officer(&actor) {
            format!("firm/{}", deed.account.0)
        } else {
            actor
        };
        let percent = match model.needs_second_person(&actor, &deed) {
            true => 92,
            false if model.own_limits(deed.account).is_none() => 85,
            false if model.is_beyond_limits(&deed) => 50,
            false => 6,
        };
        if self.rng.chance(percent) {
            return self.order(model, &deed, command);
        }
        (self.representative(actor, 40), command)
    }

    fn representative(&mut self, actor: String, percent: u64) -> String {
        if !actor.starts_with("firm/") || !self.rng.chance(percent) {
            return actor;
        }
        format!("{actor}-{}", if self.rng.chance(50) { "a" } else { "b-2" })
    }

    /// Proposes now and approves next.
    pub(super) fn by_two(&mut self, model: &Model, two: Two, command: Command) -> Asked {
        let [maker, checker] = two;
        let content = format!("{command:?}").into_bytes();
        let approval = Approval {
            proposal: ProposalId(model.proposals_made + 1),
            content_sha256: Sha256::digest(&content).into(),
            content: Some((content.clone(), Box::new(command.clone()))),
        };
        self.proposed.insert(content.clone(), command);
        self.queued.push((checker, Command::Approve(approval)));
        (maker, Command::Propose { content, time_to_live_ms: 20_000 })
    }

    pub(super) fn order(&mut self, model: &Model, deed: &Deed, command: Command) -> Asked {
        let other = self.rng.chance(2).then(|| self.some_account(model)).flatten();
        let account = other.unwrap_or(deed.account);
        let two = self.pair(account, is_open_to_officers(&command));
        let order = HolderCommand::Order { account, command: Box::new(command) };
        self.by_two(model, two, Command::Holder(order))
    }

    fn pair(&mut self, account: AccountId, open_to_officers: bool) -> Two {
        let of_firm = |suffix: &str| format!("firm/{}{suffix}", account.0);
        match self.rng.below(60) {
            0 => [of_firm("-a"), self.officer()],
            1 => [self.officer(), of_firm("-a")],
            // Another firm, whose number begins with this one's.
            2 => [of_firm("-a"), of_firm("0-b")],
            3 => [of_firm("-a"), of_firm("-a")],
            4 => officers(),
            5..20 if open_to_officers => officers(),
            20..30 => [of_firm(""), of_firm("-b")],
            _ => [of_firm("-a"), of_firm("-b")],
        }
    }

    /// Names province and liable account of a transfer, now and then wrongly.
    fn reorganise(&mut self, model: &Model, mut transfer: ComplianceCommand) -> Asked {
        let mut two = officers();
        if let ComplianceCommand::Transfer { cause, from, to, succession, .. } = &mut transfer {
            let named = model.has_open_obligation(*from) || self.rng.chance(20);
            let mut liable = self.rng.pick(&[*from, *to]).copied().filter(|_| named);
            let mut province = model.deciding_province(*cause, *from, *to);
            let fault = self.rng.below(14);
            match fault {
                0 => province = self.some_province(),
                1 => province = None,
                2 => liable = self.some_account(model),
                3 | 4 => liable = None,
                _ => {}
            }
            if let Some(province) = province.filter(|_| !matches!(fault, 5..8)) {
                two[0] = format!("province/{province}");
            }
            *succession = Succession { province, liable };
        }
        self.by_two(model, two, Command::Compliance(transfer))
    }
}
