//! Audits maker-checker: the open proposals, and the identities of their makers and checkers.

use std::collections::BTreeMap;

use registry_wording::text;

use super::actors::{bank_of, firm_of, institution, is_officer};
use super::awaited::Awaited;
use super::bank_orders::check_staff;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::event::{Event, EventKind};
use crate::numbering::follows;

/// The open proposals, each with its maker and its expiry time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Proposals {
    open: BTreeMap<u64, (String, i64)>,
    made: u64,
    /// The content hash of each open proposal.
    contents: BTreeMap<u64, [u8; 32]>,
}

crate::state::stored_books::kept!(Proposals: open, made, contents);

impl Proposals {
    /// Checks an approval against the operation that it executed. `awaited` is the approval that
    /// the operation required.
    pub(crate) fn approve(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        let EventKind::Approved { maker, .. } = &event.what else { return Ok(()) };
        let Some(awaited) = awaited else { return self.approve_no_op(event) };
        self.take(event)?;
        let checker = &event.actor;
        let is_province = |province: u8| institution(maker) == format!("province/{province}");
        match *awaited {
            Awaited::Approval { province, by_operators } => {
                let decides = if by_operators { an_operator } else { an_officer };
                decides("checker of the operation", checker)?;
                if province.is_some_and(is_province) {
                    Ok(())
                } else {
                    decides("maker of the operation", maker)
                }
            }
            Awaited::RestOfOrder { .. } | Awaited::MaybeApproval | Awaited::ApprovalOrFreeze => {
                an_officer("checker of the operation", checker)?;
                an_officer("maker of the operation", maker)
            }
            Awaited::ApprovalForExchange => {
                an_officer("checker of the operation", checker)?;
                if maker.starts_with("exchange/") {
                    Ok(())
                } else {
                    an_officer("maker of the operation", maker)
                }
            }
            Awaited::FileApproval { only_province: false, .. } if is_officer(maker) => {
                an_officer("checker of the operation", checker)
            }
            Awaited::ApprovalForProvince { province } | Awaited::FileApproval { province, .. } => {
                an_officer("checker of the operation", checker)?;
                same("maker of the operation", &*format!("province/{province}"), institution(maker))
            }
            Awaited::BankApproval { bank, .. } => check_staff(bank, [maker, checker]),
            Awaited::SecondPerson(deed) | Awaited::MaybeOrder(deed) => {
                deed.check_pair(maker, checker)
            }
            // `RequiredEvents::take` never matches an approval with any of these requirements.
            Awaited::Margin { .. }
            | Awaited::Sale { .. }
            | Awaited::DraftedOffer { .. }
            | Awaited::Proceeds { .. }
            | Awaited::Reason
            | Awaited::Covered { .. }
            | Awaited::Lending { .. }
            | Awaited::Refusal { .. }
            | Awaited::Conversion { .. }
            | Awaited::Release { .. }
            | Awaited::Reference { .. }
            | Awaited::Ceiling { .. }
            | Awaited::Security { .. }
            | Awaited::SecurityRelease { .. }
            | Awaited::MarginPrices { .. }
            | Awaited::Consequence { .. }
            | Awaited::Expiry { .. }
            | Awaited::Freeze
            | Awaited::AfterReversal { .. }
            | Awaited::Inheritance { .. }
            | Awaited::Reopening { .. }
            | Awaited::Restoration(_)
            | Awaited::SecuredRecall { .. }
            | Awaited::Recall { .. }
            | Awaited::MaybeQueue { .. }
            | Awaited::Repayment { .. }
            | Awaited::FeeCredit { .. }
            | Awaited::OrderId { .. }
            | Awaited::OrderIdOrRelease { .. }
            | Awaited::Closure { .. }
            | Awaited::Publication { .. } => Ok(()),
        }
    }

    /// Returns the number of the latest proposal.
    pub(super) fn latest(&self) -> u64 {
        self.made
    }

    pub(crate) fn content_sha256(&self, proposal: u64) -> Option<[u8; 32]> {
        self.contents.get(&proposal).copied()
    }

    /// Checks that a firm or a bank declines only proposals that were made by itself or by an
    /// officer.
    pub(crate) fn check_decliner(&self, proposal: u64, decliner: &str) -> CheckResult {
        let Some((maker, _)) = self.open.get(&proposal) else { return Ok(()) };
        match deciding_party(decliner) {
            Some(party) if !is_officer(maker) && deciding_party(maker) != Some(party) => {
                Err(Violation::new("maker of the operation", text!("{party} or an officer"), maker))
            }
            _ => Ok(()),
        }
    }

    /// Accepts operators' approval of a cluster change that changed nothing, and so has no event.
    /// An example is moving the right to fail over to the city that already has it.
    fn approve_no_op(&mut self, event: &Event) -> CheckResult {
        let of_operators = |maker: &str| [maker, &event.actor].map(is_operator) == [true; 2];
        match &event.what {
            EventKind::Approved { maker, .. } if of_operators(maker) => self.take(event),
            _ => {
                let expected = "the event of the approved operation";
                Err(Violation::new("event before an approval", expected, "nothing"))
            }
        }
    }

    pub(crate) fn take(&mut self, event: &Event) -> CheckResult {
        match &event.what {
            EventKind::Proposed { proposal, expires_at_ms, content_sha256 } => {
                follows("number of a new proposal", self.made, *proposal)?;
                self.made = *proposal;
                self.contents.insert(*proposal, *content_sha256);
                self.open.insert(*proposal, (event.actor.clone(), *expires_at_ms));
                Ok(())
            }
            EventKind::Approved { proposal, maker } => {
                let (made_by, expires_at_ms) = self.end(*proposal)?;
                same(label!("maker of proposal {proposal}"), &made_by, maker)?;
                other_person(&made_by, event)?;
                in_time(expires_at_ms, event)
            }
            EventKind::Declined { proposal, .. } => {
                let (made_by, expires_at_ms) = self.end(*proposal)?;
                other_person(&made_by, event)?;
                in_time(expires_at_ms, event)
            }
            EventKind::ProposalWithdrawn { proposal } => {
                let (made_by, expires_at_ms) = self.end(*proposal)?;
                same(
                    label!("identity that withdraws proposal {proposal}"),
                    &made_by,
                    &event.actor,
                )?;
                in_time(expires_at_ms, event)
            }
            EventKind::ProposalExpired { proposal } => {
                let (_, expires_at_ms) = self.end(*proposal)?;
                let over = event.ledger_time_ms >= expires_at_ms;
                same(label!("whether proposal {proposal} has reached its expiry time"), true, over)
            }
            _ => Ok(()),
        }
    }

    fn end(&mut self, proposal: u64) -> CheckResult<(String, i64)> {
        let not_open = || Violation::new("proposal", "an open proposal", proposal);
        self.contents.remove(&proposal);
        self.open.remove(&proposal).ok_or_else(not_open)
    }
}

/// Returns the actor's firm or bank. No other participant decides proposals.
fn deciding_party(actor: &str) -> Option<&str> {
    firm_of(actor).or_else(|| bank_of(actor).map(|_| institution(actor)))
}

fn other_person(maker: &str, event: &Event) -> CheckResult {
    match maker == event.actor {
        false => Ok(()),
        true => Err(Violation::new(
            "checker of the operation",
            text!("someone other than {maker}"),
            maker,
        )),
    }
}

fn an_officer(what: &str, actor: &str) -> CheckResult {
    match is_officer(actor) {
        true => Ok(()),
        false => Err(Violation::new(what, "an officer of the registry", actor)),
    }
}

fn is_operator(actor: &str) -> bool {
    actor.starts_with("operator/")
}

fn an_operator(what: &str, actor: &str) -> CheckResult {
    match is_operator(actor) {
        true => Ok(()),
        false => Err(Violation::new(what, "an operator", actor)),
    }
}

fn in_time(expires_at_ms: i64, event: &Event) -> CheckResult {
    let expected = text!("before {expires_at_ms}");
    match event.ledger_time_ms < expires_at_ms {
        true => Ok(()),
        false => Err(Violation::new(
            "time of the decision on the proposal, in ms",
            expected,
            event.ledger_time_ms,
        )),
    }
}
