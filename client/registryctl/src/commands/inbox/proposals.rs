//! Proposals that await a checker.

use anyhow::Result;
use registry_client::hex;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{ListProposalsRequest, Proposal};
use sha2::{Digest as _, Sha256};

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::names::Party;
use super::reader::{Entries, Reader, Role};
use crate::views::{pledge, proposal, proposal_words};
use crate::words::moment;

/// The largest page of proposals.
const PAGE_SIZE: u32 = 100;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let proposals = Entries::read(|after_proposal_id| async move {
        let consistency = reader.consistency;
        let request = ListProposalsRequest { after_proposal_id, page_size: PAGE_SIZE, consistency };
        let mut page = reader.reads.list_proposals(request).await?;
        page.proposals.retain(|proposal| !proposal.expired);
        Ok((page.proposals, page.next_after_proposal_id, page.stamp))
    });
    let mut proposed = Vec::new();
    let findings = proposals.await?.findings(|proposal| {
        let command = proposal::command(&proposal);
        proposed.extend(command.iter().flat_map(steps));
        items(reader, &proposal, command.as_ref())
    });
    Ok(Findings { proposed, ..findings })
}

fn items(reader: &Reader, proposal: &Proposal, command: Option<&Command>) -> Vec<Item> {
    let (id, maker) = (proposal.proposal_id, proposal.maker.clone());
    let action = |verb| Action::new(&["control", verb]).flag("proposal", id);
    let approver = command.and_then(|command| proposal::approver(command, &maker));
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
    let expiry = format!("proposal {id} by {maker} expires at {until} unless it is approved");
    let expiry = Item::new(List::Deadlines, "proposal_expiry", expiry);
    let told = command.map_or_else(
        || "do what this version does not know; upgrade before you approve it".to_owned(),
        proposal_words::does_for_people,
    );
    let may_read_names = matches!(reader.role, Role::Registry | Role::Auditor);
    let item = match command.and_then(party).filter(|_| may_read_names) {
        Some(party) => Item::of_firm(list, "proposal", party, move |firm| {
            format!(
                "proposal {id} by {maker} concerns {firm} and awaits approval until {until}; it \
                 would {told}"
            )
        }),
        None => Item::new(
            list,
            "proposal",
            format!("proposal {id} by {maker} awaits approval until {until}; it would {told}"),
        ),
    };
    let item = item.about_pledge(command.is_some_and(pledge::concerns_pledge));
    let expiry = expiry.with_actions([action("show")]);
    [item.with_actions(actions), expiry].map(|item| item.due(proposal.expires_at_ms)).into()
}

/// Returns the firm that a command mainly concerns, if the command names an account or a pledge.
fn party(command: &Command) -> Option<Party> {
    let account = match command {
        Command::PledgeActivation(of) => return Some(Party::PledgorOf(of.pledge_id)),
        Command::PledgeEnforcement(of) => return Some(Party::PledgorOf(of.pledge_id)),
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
