//! `control outcomes`: who decided a proposal, and why.

use anyhow::Result;
use clap::Args;
use prost::Message as _;
use registry_client::proto::{
    ControlledCommand, ListOutcomesRequest, ProposalDecision, ProposalOutcome,
};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;
use registry_presentation::views::{stamp, word};
use registry_presentation::words::moment;
use registry_support::text::plain;

use super::proposal_words;

#[derive(Debug, Args)]
pub struct Outcomes {
    /// Show only this proposal, which a colleague may have made.
    #[arg(long)]
    proposal: Option<u64>,
    /// Show the proposals of this identity, such as firm/17-li. Default: your own.
    #[arg(long, conflicts_with = "proposal")]
    maker: Option<String>,
}

impl Outcomes {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListOutcomesRequest {
            maker: self.maker.clone().unwrap_or_default(),
            proposal_id: self.proposal.unwrap_or_default(),
            consistency: global.consistency(),
            ..Default::default()
        };
        let reply = global.reads()?.list_outcomes(request).await?;
        let mut page = Page::default();
        if reply.outcomes.is_empty() {
            page =
                page.note("no closed proposal was found; outcomes are kept for 30 days".to_owned());
        }
        let outcomes = reply.outcomes.iter().map(record).collect();
        Ok(page.told("outcomes", outcomes).stamp(stamp(reply.stamp)))
    }
}

fn record(outcome: &ProposalOutcome) -> Record {
    let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let what = described(outcome);
    Record::default()
        .with("proposal_id", outcome.proposal_id)
        .with("maker", outcome.maker.as_str())
        .with("decision", word(outcome.decision().as_str_name(), "PROPOSAL_DECISION_"))
        .with("decided_by", given(&outcome.decided_by))
        .with("reason", given(&outcome.reason))
        .with("decided_at_ms", outcome.decided_at_ms)
        .with_detail("what", what.as_str())
        .with_text(what)
}

/// Describes a proposal's decision, followed by the proposed operation.
pub(crate) fn described(outcome: &ProposalOutcome) -> String {
    let ProposalOutcome { proposal_id: id, decided_by: checker, .. } = outcome;
    let (time, reason) = (moment(outcome.decided_at_ms), plain(&outcome.reason));
    let ended = match outcome.decision() {
        ProposalDecision::Approved => sentence!("{checker} approved proposal {id} at {time}"),
        ProposalDecision::Declined => {
            sentence!("{checker} declined proposal {id} at {time}, with the reason “{reason}”")
        }
        ProposalDecision::Withdrawn => sentence!("{checker} withdrew proposal {id} at {time}"),
        ProposalDecision::Expired | ProposalDecision::Unspecified => {
            sentence!("proposal {id} expired at {time}, because nobody decided it")
        }
    };
    match ControlledCommand::decode(&outcome.content[..]).ok().and_then(|it| it.command) {
        Some(command) => sentence!("{ended}; it proposed to {}", proposal_words::does(&command)),
        None => ended,
    }
}
