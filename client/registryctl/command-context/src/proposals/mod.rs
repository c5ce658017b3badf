//! Submits proposals, which a second person must approve.

pub mod cluster;
pub mod display;

use std::collections::HashMap;

use anyhow::{Result, bail};
use prost::Message as _;
use registry_client::hex;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ControlledCommand, ListProposalsRequest, Proposal, ProposeReply, ProposeRequest, Stamp,
};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::{say, sentence};
use registry_support::errors::{Advice, Usage};
use sha2::{Digest as _, Sha256};

use crate::global::{Global, Origin};
use crate::{dry_run, interrupt, preview};

/// Number of proposals that one request reads during a search.
pub const PAGE_SIZE: u32 = 100;

/// The caller's open proposals, keyed by the SHA-256 of their content.
///
/// A command that is run again after an interruption uses this map to avoid proposing the same
/// content twice.
#[derive(Default)]
pub struct OpenProposals(HashMap<Vec<u8>, ProposeReply>);

impl OpenProposals {
    pub async fn read(global: &Global) -> Result<Self> {
        let caller = global.holder()?.map(|of| of.identity());
        Self::of_maker(global, Some(&caller.unwrap_or_default())).await
    }

    /// Reads one maker's open proposals, or all that the caller may see.
    async fn of_maker(global: &Global, maker: Option<&str>) -> Result<Self> {
        let (mut proposals, stamp) = unexpired_proposals(global).await?;
        proposals.retain(|proposal| maker.is_none_or(|maker| proposal.maker == maker));
        let entry = |Proposal { proposal_id, content_sha256, expires_at_ms, .. }: Proposal| {
            let key = content_sha256.to_vec();
            (key, ProposeReply { stamp, proposal_id, content_sha256, expires_at_ms })
        };
        Ok(Self(proposals.into_iter().map(entry).collect()))
    }
}

/// Reads all proposals that the caller may see and that can still be approved.
pub async fn unexpired_proposals(global: &Global) -> Result<(Vec<Proposal>, Option<Stamp>)> {
    let (reads, mut open) = (global.reads()?, Vec::new());
    let mut request = ListProposalsRequest { page_size: PAGE_SIZE, ..Default::default() };
    loop {
        let page = reads.list_proposals(request).await?;
        open.extend(page.proposals.into_iter().filter(|proposal| !proposal.expired));
        if page.next_after_proposal_id == 0 {
            return Ok((open, page.stamp));
        }
        request.after_proposal_id = page.next_after_proposal_id;
    }
}

/// Proposes a command under `request_id`, unless `open` has a proposal with the same content. Returns
/// a page with the details that the checker needs.
///
/// `does` completes the sentence "it would …", and `with_effects` adds the effects to the page.
pub async fn propose_described(
    global: &Global,
    command: &Command,
    open: &OpenProposals,
    request_id: String,
    does: &str,
    with_effects: impl AsyncFnOnce(Page) -> Page,
) -> Result<Page> {
    let has_representatives =
        global.holder()?.is_some_and(|holder| matches!(holder.role.as_str(), "firm" | "bank"));
    let command = ControlledCommand { command: Some(command.clone()) };
    if preview::is_wanted(global) {
        let page = Page::default().with_headline(once_approved(does));
        let content_sha256 = Sha256::digest(command.encode_to_vec());
        let page = match OpenProposals::of_maker(global, None).await?.0.get(&content_sha256[..]) {
            Some(ProposeReply { proposal_id, .. }) => page.with_warning(sentence!("proposal {proposal_id} has the same content and still waits for approval, so approving both would book it twice")),
            None => page,
        };
        return preview::end_with(with_effects(page).await);
    }
    // The proposal is sent despite a warning, because the obstacle may be gone before its approval.
    let content = command.encode_to_vec().into();
    let trial = ProposeRequest { request_id: request_id.clone(), content, ..Default::default() };
    let warning = dry_run::approval_warning(global.registry()?.propose(trial)).await;
    let (reply, record) = send(global, &command, open, request_id).await?;
    let headline = match has_representatives {
        true => sentence!(
            "proposal {} waits for another representative; it would {does}",
            reply.proposal_id
        ),
        false => {
            sentence!("proposal {} waits for another officer; it would {does}", reply.proposal_id)
        }
    };
    let page = Page::default().with_headline(headline).one(record);
    let page = warning.into_iter().fold(page, Page::with_warning);
    Ok(with_effects(page).await.stamp(stamp(reply.stamp)))
}

/// Submits one proposal for each command in `orders`, and lists the proposals on `page`. It is used
/// for jobs that are too large for one proposal.
pub async fn propose_each(global: &Global, page: Page, orders: Vec<Command>) -> Result<Page> {
    const RESUME: &str = "run the same command again: it submits only the proposals that are not yet waiting in \
         `control list`";
    if preview::is_wanted(global) {
        return preview::end_with(page);
    }
    if orders.len() > 1 && global.request_id.is_some() && global.origin == Origin::CommandLine {
        bail!(Usage(
            "--request-id cannot be used here: this command creates several proposals".to_owned()
        ));
    }
    let (count, mut proposals, mut at) = (orders.len(), Vec::new(), None);
    let mut open = OpenProposals::default();
    if count > 1 {
        interrupt::set_resume_advice(RESUME.to_owned());
        open = OpenProposals::read(global).await?;
    }
    for (index, order) in orders.into_iter().enumerate() {
        let command = ControlledCommand { command: Some(order) };
        // A form has one request id, from which each further proposal derives its own.
        let request_id = match &global.request_id {
            Some(id) if index > 0 => hex(&Sha256::digest(format!("{id}:{index}"))),
            _ => global.write_id(),
        };
        let (reply, record) = match send(global, &command, &open, request_id).await {
            Err(error) if count > 1 => return Err(error.context(Advice(RESUME.to_owned()))),
            sent => sent?,
        };
        proposals.push(record);
        at = reply.stamp;
    }
    let headline = say!("proposals that wait for another officer: {count}");
    Ok(page.with_headline(headline).many("proposals", proposals).stamp(stamp(at)))
}

async fn send(
    global: &Global,
    command: &ControlledCommand,
    open: &OpenProposals,
    request_id: String,
) -> Result<(ProposeReply, Record)> {
    let request = ProposeRequest {
        request_id,
        content: command.encode_to_vec().into(),
        ..Default::default()
    };
    let reply = match open.0.get(&Sha256::digest(&request.content)[..]) {
        Some(reply) => reply.clone(),
        None => global.registry()?.propose(request).await?,
    };
    let record = Record::default()
        .with("proposal_id", reply.proposal_id)
        .with("content_sha256", hex(&reply.content_sha256))
        .with("expires_at_ms", reply.expires_at_ms);
    Ok((reply, record))
}

/// Returns the headline for an order that `does` describes.
pub fn once_approved(does: &str) -> String {
    sentence!("once a second person approves this order, it would {does}")
}
