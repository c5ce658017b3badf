//! Recent outcomes: decided proposals, and the events that answer a participant's other requests.

use anyhow::Result;
use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::posting::Line;
use registry_client::proto::{
    Event, EventFilter, ListEventsRequest, ListOutcomesRequest, PledgeParties, Proposal,
    ProposalDecision, ProposalOutcome,
};
use registry_presentation::sentence;
use registry_presentation::words::{grouped, moment};
use registry_support::text::plain;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader, Role};
use crate::controls::outcomes::described;
use crate::controls::proposal_view;
use crate::pledge::loan_view;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let about = match reader.role {
        Role::Firm(account) => Some(About::AccountId(account)),
        // A bank's journal has a payment for every customer, so it is too long to read here.
        _ => None,
    };
    let since = moment(reader.since_ms);
    let request = ListOutcomesRequest {
        maker: reader.caller.clone(),
        events_since_date: about
            .as_ref()
            .and(since.split(' ').next())
            .unwrap_or_default()
            .to_owned(),
        consistency: reader.consistency,
        ..Default::default()
    };
    let reply = reader.reads.list_outcomes(request).await?;
    let is_news = |it: &&ProposalOutcome| {
        it.decided_at_ms >= reader.since_ms && it.decision() != ProposalDecision::Withdrawn
    };
    let mut items: Vec<Item> = reply.outcomes.iter().filter(is_news).map(of_proposal).collect();
    let Some(about) = about.filter(|_| reply.stamp.is_some()) else {
        return Ok(Findings { items, stamp: reply.stamp, ..Findings::default() });
    };
    let (about, first) = (&about, reply.events_after);
    let events = Entries::read(|after| async move {
        let request = ListEventsRequest {
            after_event: after.max(first),
            page_size: PAGE_SIZE,
            filter: Some(EventFilter { about: Some(about.clone()) }),
            consistency: reader.consistency,
            ..Default::default()
        };
        let page = reader.reads.list_events(request).await?;
        Ok((page.events, page.next_after_event, page.stamp))
    });
    let Entries { entries, stamp, is_cut } = events.await?;
    items.extend(entries.iter().rev().filter(|it| it.actor != reader.caller).filter_map(of_event));
    Ok(Findings { items, stamp, is_cut, proposed: Vec::new() })
}

fn of_proposal(outcome: &ProposalOutcome) -> Item {
    let kind = match outcome.decision() {
        ProposalDecision::Approved => "proposal_approved",
        ProposalDecision::Declined => "proposal_declined",
        _ => "proposal_expired",
    };
    let show = Action::new(&["control", "outcomes"]).flag("proposal", outcome.proposal_id);
    Item::new(List::ForInformation, kind, described(outcome))
        .about(outcome.proposal_id)
        .dated(outcome.decided_at_ms)
        .mentioning(proposal_view::parties(&Proposal {
            content: outcome.content.clone(),
            ..Proposal::default()
        }))
        .with_actions([show])
}

/// Returns the amount that an event moves within an account's money, in yuan.
fn amount(event: &Event) -> String {
    let mut amounts = event.postings.iter().filter_map(|posting| match &posting.line {
        Some(Line::Cash(cash)) => Some(cash.amount_yuan.trim_start_matches('-')),
        _ => None,
    });
    grouped(amounts.next().unwrap_or_default())
}

fn of_event(event: &Event) -> Option<Item> {
    let (actor, time) = (&event.actor, moment(event.ledger_time_ms));
    let pledge = |parties: &Option<PledgeParties>| parties.map_or(0, |it| it.pledge_id);
    let declined = |what: String, reason: &str| {
        let reason = plain(reason);
        sentence!("{actor} declined {what} at {time}, with the reason “{reason}”")
    };
    let (kind, what) = match event.what.as_ref()? {
        What::WithdrawalRequested(of) => {
            let (id, yuan) = (of.withdrawal_id, amount(event));
            (
                "withdrawal_requested",
                sentence!("{actor} requested withdrawal {id} of {yuan} yuan at {time}"),
            )
        }
        What::WithdrawalConfirmed(of) => {
            let (id, yuan) = (of.withdrawal_id, amount(event));
            ("withdrawal_paid", sentence!("{actor} paid withdrawal {id} of {yuan} yuan at {time}"))
        }
        What::WithdrawalRejected(of) => {
            ("request_declined", declined(sentence!("withdrawal {}", of.withdrawal_id), &of.reason))
        }
        What::SurrenderDeclined(of) => {
            ("request_declined", declined(sentence!("surrender {}", of.surrender_id), &of.reason))
        }
        What::CarryOverDeclined(of) => {
            let what = sentence!("carry-over application {}", of.application_id);
            ("request_declined", declined(what, &of.reason))
        }
        What::RepoDeclined(of) => {
            ("request_declined", declined(sentence!("repo {}", of.repo_id), &of.reason))
        }
        What::PledgeDeclined(of) => {
            let id = pledge(&of.pledge);
            ("request_declined", sentence!("{actor} declined the offer of pledge {id} at {time}"))
        }
        What::PledgeExpired(of) => {
            let id = pledge(&of.pledge);
            ("request_expired", sentence!("the offer of pledge {id} expired at {time}"))
        }
        What::RepoExpired(of) => {
            ("request_expired", sentence!("the offer of repo {} expired at {time}", of.repo_id))
        }
        What::SurrenderApproved(of) => (
            "request_approved",
            sentence!("{actor} approved surrender {} at {time}", of.surrender_id),
        ),
        What::PledgeActivated(of) => {
            let id = pledge(&of.pledge);
            ("request_approved", sentence!("the registry activated pledge {id} at {time}"))
        }
        What::PledgeAmended(of) => {
            let id = pledge(&of.pledge);
            ("loan_amended", sentence!("the loan under pledge {id} was amended at {time}"))
        }
        What::AmendmentDeclined(of) if of.expired => {
            let id = pledge(&of.pledge);
            (
                "request_expired",
                sentence!("an amendment or an agreed sale of pledge {id} expired at {time}"),
            )
        }
        What::AmendmentDeclined(of) => {
            let id = pledge(&of.pledge);
            ("request_declined", sentence!("{actor} ended the amendment of pledge {id} at {time}"))
        }
        What::LimitsSet(_) => {
            ("limits_changed", sentence!("the registry changed your daily limits at {time}"))
        }
        What::PersonReinstated(of) => {
            ("person_changed", sentence!("the registry reinstated {} at {time}", of.identity))
        }
        _ => return None,
    };
    let is_about_pledge = matches!(
        event.what,
        Some(
            What::PledgeDeclined(_)
                | What::PledgeExpired(_)
                | What::PledgeActivated(_)
                | What::PledgeAmended(_)
                | What::AmendmentDeclined(_)
        )
    );
    let changes = match &event.what {
        Some(What::PledgeAmended(of)) => of.amendment.iter().flat_map(loan_view::changes).collect(),
        _ => Vec::new(),
    };
    Some(
        Item::new(List::ForInformation, kind, what)
            .about(event.event)
            .with_details(changes)
            .dated(event.ledger_time_ms)
            .about_pledge(is_about_pledge),
    )
}
