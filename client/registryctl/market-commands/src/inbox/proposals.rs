//! Proposals that await a checker.

use std::collections::HashMap;

use anyhow::Result;
use registry_client::hex;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{Consistency, ListProposalsRequest, Proposal};
use registry_command_context::proposals::display;
use registry_presentation::sentence;
use registry_presentation::words::moment;
use sha2::{Digest as _, Sha256};

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::names::Party;
use super::reader::{Entries, Reader, Role};
use crate::compliance::files::checker;
use crate::controls::{proposal_view, proposal_words};
use crate::pledge;
use crate::roster::participant_of;

/// The largest page of proposals.
const PAGE_SIZE: u32 = 100;
/// The maximum number of rows of compliance files that one reading of the inbox adds up.
const FILE_ROWS_LIMIT: u32 = 5_000;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    // A bank's shared identity decides no proposal.
    if matches!(reader.role, Role::Bank(_)) && !reader.caller.contains('-') {
        return Ok(Findings::default());
    }
    let proposals = Entries::read(|after_proposal_id| async move {
        let consistency = reader.consistency;
        let request = ListProposalsRequest { after_proposal_id, page_size: PAGE_SIZE, consistency };
        let mut page = reader.reads.list_proposals(request).await?;
        page.proposals.retain(|proposal| !proposal.expired && is_visible(reader, proposal));
        Ok((page.proposals, page.next_after_proposal_id, page.stamp))
    });
    let (proposals, mut proposed) = (proposals.await?, Vec::new());
    let mut totals = file_totals(reader, &proposals.entries).await;
    let findings = proposals.findings(|proposal| {
        let command = display::command(&proposal);
        proposed.extend(command.iter().flat_map(steps));
        items(reader, &proposal, command.as_ref(), totals.remove(&proposal.proposal_id))
    });
    Ok(Findings { proposed, ..findings })
}

/// Returns whether a participant may see a proposal. The node already checks this for the caller, but
/// the notifier reads a participant's inbox as an auditor.
fn is_visible(reader: &Reader, proposal: &Proposal) -> bool {
    let is_own = participant_of(&proposal.maker) == participant_of(&reader.caller);
    match (reader.role, display::command(proposal)) {
        (Role::Firm(own), Some(Command::FirmOrder(order))) => is_own || order.account_id == own,
        (Role::Bank(own), Some(Command::BankOrder(order))) => is_own || order.bank_id == own,
        (Role::Firm(_) | Role::Bank(_) | Role::Province(_), _) => is_own,
        (Role::Exchange, _) => proposal.maker.starts_with("exchange/"),
        _ => true,
    }
}

/// Returns the totals of the compliance files that the caller may approve, by proposal.
///
/// The console reads the inbox often, so this reads a bounded number of rows. `control show` always
/// has the totals.
async fn file_totals(reader: &Reader, proposals: &[Proposal]) -> HashMap<u64, String> {
    let consistency = Consistency::try_from(reader.consistency).unwrap_or_default();
    let is_checker = |it: &&Proposal| reader.role == Role::Registry && it.maker != reader.caller;
    let (mut totals, mut rows_left) = (HashMap::new(), FILE_ROWS_LIMIT);
    for proposal in proposals.iter().filter(is_checker) {
        let Some(Command::FileApproval(approval)) = display::command(proposal) else { continue };
        let rows = approval.header.as_ref().map_or(0, |header| header.row_count);
        let mut summary = None;
        if let Some(left) = rows_left.checked_sub(rows) {
            rows_left = left;
            summary = checker::summary(&reader.reads, &approval, consistency).await.ok();
        }
        let advice = || "review the file's totals with `control show`".to_owned();
        totals.insert(proposal.proposal_id, summary.unwrap_or_else(advice));
    }
    totals
}

fn items(
    reader: &Reader,
    proposal: &Proposal,
    command: Option<&Command>,
    file_totals: Option<String>,
) -> Vec<Item> {
    let (id, maker) = (proposal.proposal_id, proposal.maker.clone());
    let action = |verb| Action::new(&["control", verb]).flag("proposal", id);
    let approver = command.and_then(|command| proposal_view::approver(command, &maker));
    let is_checker = matches!(reader.role, Role::Registry | Role::Operator);
    let (list, actions) = if maker == reader.caller {
        (List::Waiting, vec![action("withdraw")])
    } else if approver == reader.caller.split('/').next() {
        // Hash the content that the sentence describes, instead of trusting the node's hash.
        let approve = action("approve").flag("sha256", hex(&Sha256::digest(&proposal.content)));
        (List::ForMe, vec![action("show"), approve, action("decline")])
    } else if is_checker && command.is_some() {
        return Vec::new();
    } else {
        // A proposal that this release cannot decode may be the checker's to decide.
        (List::by_turn(is_checker), vec![action("show")])
    };
    let until = moment(proposal.expires_at_ms);
    let expiry = sentence!("proposal {id} by {maker} expires at {until} unless it is approved");
    let expiry = Item::new(List::Deadlines, "proposal_expiry", expiry);
    let told = command.map_or_else(
        || {
            "perform an operation that this release does not know; upgrade before you approve it"
                .to_owned()
        },
        proposal_words::does,
    );
    let may_read_names = matches!(reader.role, Role::Registry | Role::Auditor);
    let item = match command.and_then(party).filter(|_| may_read_names) {
        Some(party) => Item::of_firm(list, "proposal", party, move |firm| {
            sentence!(
                "proposal {id} by {maker} concerns {firm} and awaits approval until {until}; it \
                 would {told}"
            )
        }),
        None => {
            let awaits = sentence!(
                "proposal {id} by {maker} awaits approval until {until}; it would {told}"
            );
            let sentences: Vec<String> = [awaits].into_iter().chain(file_totals).collect();
            Item::new(list, "proposal", sentences.join("; "))
        }
    };
    let item = item.about_pledge(command.is_some_and(pledge::view::concerns_pledge));
    let item = item.mentioning(proposal_view::parties(proposal));
    let expiry = expiry.with_actions([action("show")]);
    [item.with_actions(actions), expiry].map(|item| item.due(proposal.expires_at_ms)).into()
}

/// Returns the firm that a command mainly concerns, if the command names an account or a pledge.
fn party(command: &Command) -> Option<Party> {
    let account = match command {
        Command::PledgeActivation(of) => return Some(Party::PledgorOf(of.pledge_id)),
        Command::PledgeEnforcement(of) => return Some(Party::PledgorOf(of.pledge_id)),
        Command::AmendmentConfirmation(of) => return Some(Party::PledgorOf(of.pledge_id)),
        Command::CourtRelease(of) => return Some(Party::PledgorOf(of.pledge_id)),
        Command::MaxSecuredAmount(of) => return Some(Party::PledgorOf(of.pledge_id)),
        Command::FreezeOrder(of) => match of.target.as_ref()?.target.as_ref()? {
            Target::PledgeId(pledge) => return Some(Party::PledgorOf(*pledge)),
            Target::AccountId(account) => *account,
            Target::Tonnes(of) => of.account_id,
            Target::Money(of) => of.account_id,
        },
        Command::Issuance(of) => of.account_id,
        Command::AccountChange(of) => of.account_id,
        Command::AccountRestriction(of) => of.account_id,
        Command::RestrictionLifting(of) => of.account_id,
        Command::AccountLimits(of) => of.account_id,
        Command::AccountClosure(of) => of.account_id,
        Command::AccountSectors(of) => of.account_id,
        Command::FirmOrder(of) => of.account_id,
        Command::Allocation(of) => of.account_id,
        Command::Recall(of) => of.account_id,
        Command::PendingRecall(of) => of.account_id,
        Command::SecurityTaking(of) => of.account_id,
        Command::CarryOver(of) => of.account_id,
        Command::EntrustedSurrender(of) => of.account_id,
        Command::NonTradeTransfer(of) => of.from_account_id,
        _ => return None,
    };
    Some(Party::Account(account))
}

fn steps(command: &Command) -> Vec<Step> {
    match command {
        Command::PledgeActivation(of) => {
            vec![Step::Activation { pledge: of.pledge_id, version: of.version }]
        }
        Command::PledgeEnforcement(of) => vec![Step::Enforcement(of.pledge_id)],
        Command::AmendmentConfirmation(of) => vec![Step::Amendment(of.pledge_id)],
        Command::CarryOverProcessing(of) => {
            of.application_ids.iter().copied().map(Step::CarryOver).collect()
        }
        Command::Resumption(of) => vec![Step::Resumption(of.date.clone())],
        Command::FirmOrder(of) => match &of.order {
            Some(Order::RepoAcceptance(of)) => vec![Step::RepoAcceptance(of.repo_id)],
            Some(Order::Help(of)) => vec![Step::Help(of.surrender_id)],
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}
