//! Restrictions (限制使用) by the registry or the exchange. What comes in, and surrender, stay
//! possible under all of them.

use super::{Authority, Restricted, Restriction};
use crate::command::Command;
use crate::compliance::{ComplianceCommand, TransferCause};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::rejection::{Reason, Rejection};
use crate::repo::{RepoCommand, RepoState};
use crate::text;
use crate::types::{AccountId, FreePosition};

/// Restrictions of one account at a time.
pub const RESTRICTIONS_LIMIT: usize = 16;

const ACCOUNT: &str = "account_id";
/// What keeps tonnes from being sold.
pub(super) const SELLING: &[Restricted] = &[Restricted::Trading, Restricted::Units];

impl Ledger {
    pub(super) fn restrict(
        &mut self,
        account: AccountId,
        by: Authority,
        scope: Restricted,
        reason: &str,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, ACCOUNT)?;
        text::check_line(reason, "reason")?;
        text::check_line(document, "document")?;
        if self.restrictions(account).len() >= RESTRICTIONS_LIMIT {
            let message = format!(
                "account {} has {RESTRICTIONS_LIMIT} restrictions, no more are allowed; lift one \
                 first",
                account.0
            );
            return Err(Rejection::new(Reason::TooLong, ACCOUNT, message));
        }

        let (reason, document) = (reason.to_owned(), document.to_owned());
        let restriction = Restriction {
            number: self.next_event(),
            by,
            scope,
            reason: reason.clone(),
            document: document.clone(),
            imposed_at: self.now(),
        };
        self.change_holder(account, |holder| holder.restrictions.push(restriction));
        let what = EventKind::AccountRestricted { account, by, scope, reason, document };
        self.record(what, Vec::new());
        Ok(Receipt::Account(account))
    }

    /// Neither authority lifts what the other imposed.
    pub(super) fn lift_restriction(
        &mut self,
        account: AccountId,
        restriction: u64,
        by: Authority,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, ACCOUNT)?;
        text::check_line(document, "document")?;
        if !self.restrictions(account).iter().any(|it| (it.number, it.by) == (restriction, by)) {
            let message = format!(
                "account {} has no restriction {restriction} by this authority; the account \
                 shows those that stand",
                account.0
            );
            return Err(Rejection::new(Reason::UnknownRestriction, "restriction_id", message));
        }

        self.change_holder(account, |holder| {
            holder.restrictions.retain(|it| it.number != restriction);
        });
        let document = document.to_owned();
        self.record(EventKind::RestrictionLifted { account, restriction, document }, Vec::new());
        Ok(Receipt::Account(account))
    }

    pub(super) fn restrictions(&self, account: AccountId) -> &[Restriction] {
        self.holder(account).map_or(&[], |holder| &holder.restrictions)
    }

    /// Refuses what a restriction forbids of a command that is no deed of the account, or is
    /// another account's too.
    #[expect(clippy::wildcard_enum_match_arm, reason = "what is not named here goes on")]
    pub(super) fn check_bystanders(&self, command: &Command) -> Result<(), Rejection> {
        match command {
            Command::MoveHolding { account, from: FreePosition::Registered, .. } => {
                self.require_unrestricted(*account, SELLING, ACCOUNT)
            }
            Command::Compliance(ComplianceCommand::Transfer { cause, from, .. })
                if *cause != TransferCause::Court =>
            {
                self.require_unrestricted(*from, &[Restricted::Units], "from_account_id")
            }
            Command::Repo(RepoCommand::Accept { repo, account }) => {
                // A buyer of the past is told nothing of the seller's restrictions.
                let offered = self.repos.get(*repo).filter(|repo| {
                    repo.terms.buyer == *account && repo.state == RepoState::Proposed
                });
                offered.map_or(Ok(()), |repo| {
                    self.require_unrestricted(repo.terms.seller, SELLING, "repo_id")
                })
            }
            _ => Ok(()),
        }
    }

    /// The message has no reason: another firm may be the one who asked.
    pub(crate) fn require_unrestricted(
        &self,
        account: AccountId,
        scopes: &[Restricted],
        field: &str,
    ) -> Result<(), Rejection> {
        let forbids = |it: &&Restriction| scopes.iter().any(|scope| it.scope.covers(*scope));
        let Some(restriction) = self.restrictions(account).iter().find(forbids) else {
            return Ok(());
        };
        let message = format!(
            "restriction {} keeps account {} from this; whoever imposed it must lift it first",
            restriction.number, account.0
        );
        Err(Rejection::new(Reason::AccountRestricted, field, message))
    }
}
