//! Deeds: by one person within the account's limits, or ordered by two.

use registry_ledger::{
    AccountId, Command, ComplianceCommand, DailyTotals, Fen, LockCommand, OffsetCommand,
    PledgeCommand, PledgeId, PledgeProductCommand, Quantity, Reason, Receipt, RepoCommand,
};

use super::actors::acts_for;
use super::calendar::beijing_day;
use super::help::helper_of;
use super::positions::fits;
use super::{Model, Outcome, Planted, check_text, refuse};

/// The rows of the table of deeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeedKind {
    Surrender,
    Cancellation,
    Help,
    Pledge,
    Addition,
    Substitution,
    RepoOffer,
    Withdrawal,
    ClaimPayment,
    RepoAcceptance,
    Lock,
    Undertaking,
    TakeOver,
    Waiver,
    Amendment,
}

/// What a command commits of an account.
#[derive(Clone, Copy, Debug)]
pub(super) struct Deed {
    pub(super) kind: DeedKind,
    pub(super) account: AccountId,
    pub(super) tonnes: i128,
    pub(super) fen: i128,
}

impl Deed {
    fn of_tonnes(kind: DeedKind, account: AccountId, quantity: Quantity) -> Self {
        Self { kind, account, tonnes: quantity.0.into(), fen: 0 }
    }

    fn of_money(kind: DeedKind, account: AccountId, fen: i128) -> Self {
        Self { kind, account, tonnes: 0, fen }
    }
}

/// Every limit ever set or taken away, and the deeds that count against one.
#[derive(Clone, Debug, Default)]
pub(super) struct LimitBook {
    set: Vec<(AccountId, Option<DailyTotals>)>,
    /// With the number of their day in Beijing.
    done_alone: Vec<(i64, Deed)>,
}

impl Model {
    /// None for another command, and for one about something that there is not.
    pub(super) fn deed(&self, command: &Command) -> Option<Deed> {
        match command {
            Command::RequestWithdrawal { account, amount, .. } => {
                Some(Deed::of_money(DeedKind::Withdrawal, *account, amount.0.into()))
            }
            Command::Offset(OffsetCommand::Surrender { account, quantity, .. }) => {
                Some(Deed::of_tonnes(DeedKind::Surrender, *account, *quantity))
            }
            Command::Lock(LockCommand::Offer { account, quantity, .. }) => {
                Some(Deed::of_tonnes(DeedKind::Lock, *account, *quantity))
            }
            Command::Compliance(command) => self.compliance_deed(command),
            Command::Pledge(command) => self.pledge_deed(command),
            Command::PledgeProduct(command) => self.product_deed(command),
            Command::Repo(RepoCommand::Propose { terms, .. }) => {
                let offer = Deed::of_tonnes(DeedKind::RepoOffer, terms.seller, terms.quantity);
                let dearer = i128::from(terms.return_price.0) - i128::from(terms.opening_price.0);
                Some(Deed { fen: dearer.max(0) * offer.tonnes, ..offer })
            }
            Command::Repo(RepoCommand::Accept { repo, account }) => {
                let terms = self.known_repo(*repo).ok()?.terms;
                let fen = i128::from(terms.opening_price.0) * i128::from(terms.quantity.0);
                let deed = Deed::of_money(DeedKind::RepoAcceptance, *account, fen);
                (terms.buyer == *account).then_some(deed)
            }
            _ => None,
        }
    }

    /// Who is not the pledgor commits nothing by a pledge, and is told so by its own rule.
    pub(super) fn deed_by(&self, actor: &str, command: &Command) -> Option<Deed> {
        let of_pledge = matches!(command, Command::Pledge(_) | Command::PledgeProduct(_));
        self.deed(command).filter(|deed| !of_pledge || acts_for(actor, deed.account))
    }

    fn compliance_deed(&self, command: &ComplianceCommand) -> Option<Deed> {
        match *command {
            ComplianceCommand::ApplySurrender { account, quantity, .. } => {
                Some(Deed::of_tonnes(DeedKind::Surrender, account, quantity))
            }
            ComplianceCommand::Cancel { account, quantity, .. } => {
                Some(Deed::of_tonnes(DeedKind::Cancellation, account, quantity))
            }
            ComplianceCommand::GiveHelp { helper, surrender } => {
                let asked = self.surrenders().iter().find(|entry| entry.number == surrender)?;
                let deed = Deed::of_tonnes(DeedKind::Help, helper, asked.quantity);
                (helper_of(asked) == Some(helper)).then_some(deed)
            }
            _ => None,
        }
    }

    fn pledge_deed(&self, command: &PledgeCommand) -> Option<Deed> {
        let pledgor = |id: &PledgeId| self.contract(*id).ok().map(|contract| contract.pledgor);
        Some(match command {
            PledgeCommand::Propose(offer) => {
                Deed::of_tonnes(DeedKind::Pledge, offer.pledgor, offer.quantity)
            }
            PledgeCommand::Add { pledge, quantity, .. } => {
                Deed::of_tonnes(DeedKind::Addition, pledgor(pledge)?, *quantity)
            }
            PledgeCommand::Substitute { pledge, offer, .. } => {
                Deed::of_tonnes(DeedKind::Substitution, pledgor(pledge)?, offer.quantity)
            }
            PledgeCommand::Amend { pledge, .. } => {
                let tonnes = Quantity(fits(self.contract(*pledge).ok()?.tonnes));
                Deed::of_tonnes(DeedKind::Amendment, pledgor(pledge)?, tonnes)
            }
            PledgeCommand::AcceptDraft { account, .. } => match self.drafted_offer(command) {
                Some(offer) => self.deed(&offer)?,
                None => Deed::of_tonnes(DeedKind::Amendment, *account, Quantity(0)),
            },
            PledgeCommand::PayClaim { pledge, amount, .. } => {
                Deed::of_money(DeedKind::ClaimPayment, pledgor(pledge)?, amount.0.into())
            }
            _ => return None,
        })
    }

    fn product_deed(&self, command: &PledgeProductCommand) -> Option<Deed> {
        Some(match *command {
            PledgeProductCommand::MakeUndertaking { account, ref terms } => {
                Deed::of_tonnes(DeedKind::Undertaking, account, terms.quantity)
            }
            PledgeProductCommand::TakeOverClaim { insurer, amount, .. } => {
                Deed::of_money(DeedKind::TakeOver, insurer, amount.0.into())
            }
            PledgeProductCommand::WaiveClaim { insurer, pledge } => {
                Deed::of_money(DeedKind::Waiver, insurer, self.insured_by(insurer, pledge)?.due())
            }
            _ => return None,
        })
    }

    pub(super) fn own_limits(&self, account: AccountId) -> Option<DailyTotals> {
        self.limits.set.iter().rfind(|(of, _)| *of == account).and_then(|(_, limits)| *limits)
    }

    /// One person may commit nothing of an account that has no limits of its own.
    pub(super) fn limits_of(&self, account: AccountId) -> DailyTotals {
        self.own_limits(account).unwrap_or(DailyTotals { quantity: Quantity(0), amount: Fen(0) })
    }

    pub(super) fn used_today(&self, account: AccountId) -> DailyTotals {
        let today = beijing_day(self.now);
        let all = self.limits.done_alone.iter();
        let own = all.filter(|(day, deed)| *day == today && deed.account == account);
        let sum = |of: fn(&Deed) -> i128| fits(own.clone().map(|(_, deed)| of(deed)).sum());
        DailyTotals {
            quantity: Quantity(sum(|deed| deed.tonnes)),
            amount: Fen(sum(|deed| deed.fen)),
        }
    }

    /// After a setback of time, an account's last day of deeds counts as today if it is later.
    pub(super) fn redate_deeds(&mut self) {
        let (today, all) = (beijing_day(self.now), &mut self.limits.done_alone);
        let days: Vec<_> = all.iter().map(|(day, deed)| (deed.account, *day)).collect();
        all.retain(|(day, deed)| {
            days.iter().all(|(of, other)| *of != deed.account || other <= day)
        });
        for (day, _) in all {
            *day = today.min(*day);
        }
    }

    pub(super) fn is_beyond_limits(&self, deed: &Deed) -> bool {
        let limits = self.limits_of(deed.account);
        let used = match self.plants(Planted::LimitForEachDeed) {
            true => DailyTotals::default(),
            false => self.used_today(deed.account),
        };
        // The greatest limit is none.
        let beyond = |more: i128, used: i64, limit: i64| {
            more > 0 && limit < i64::MAX && i128::from(used) + more > limit.into()
        };
        beyond(deed.tonnes, used.quantity.0, limits.quantity.0)
            || beyond(deed.fen, used.amount.0, limits.amount.0)
    }

    /// A deed of one person.
    pub(super) fn do_alone(&mut self, actor: &str, deed: Deed, command: &Command) -> Outcome {
        self.check_deed_allowed(&deed, command)?;
        let is_exempt = self.plants(Planted::RepresentativeActsAlone)
            && self.own_limits(deed.account).is_none()
            && acts_for(actor, deed.account);
        if !is_exempt && (self.needs_second_person(actor, &deed) || self.is_beyond_limits(&deed)) {
            return refuse(Reason::SecondPersonNeeded, "account_id");
        }
        let receipt = self.carry_out(actor, command)?;
        self.count(deed);
        Ok(receipt)
    }

    fn count(&mut self, deed: Deed) {
        if self.own_limits(deed.account).is_some() {
            self.limits.done_alone.push((beijing_day(self.now), deed));
        }
    }

    /// A deed of two.
    pub(super) fn order(
        &mut self,
        checker: &str,
        account: AccountId,
        command: &Command,
    ) -> Outcome {
        let Some(deed) = self.deed(command).filter(|deed| deed.account == account) else {
            return refuse(Reason::NotCounterparty, "account_id");
        };
        self.check_commitments(command)?;
        self.check_deed_allowed(&deed, command)?;
        let receipt = self.carry_out(checker, command)?;
        if self.plants(Planted::OrderCountsAgainstLimit) {
            self.count(deed);
        }
        Ok(receipt)
    }

    pub(super) fn set_limits(
        &mut self,
        account: AccountId,
        limits: Option<DailyTotals>,
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        if limits.is_some_and(|limits| limits.quantity.0 < 0) {
            return refuse(Reason::OutOfRange, "limits.daily_tco2e");
        }
        if limits.is_some_and(|limits| limits.amount.0 < 0) {
            return refuse(Reason::OutOfRange, "limits.daily_yuan");
        }
        check_text(document, 200, "document")?;
        self.limits.set.push((account, limits));
        if limits.is_none() {
            self.limits.done_alone.retain(|(_, deed)| deed.account != account);
        }
        Ok(Receipt::Account(account))
    }
}
