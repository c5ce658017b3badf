//! The `control` commands, which list, approve, decline and withdraw proposals. One person (the
//! maker) submits a proposal, and another (the checker) decides on it.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use futures::future::join_all;
use prost::Message as _;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ApproveRequest, ControlledCommand, DeclineRequest, FirmOrder, ListProposalsRequest, Proposal,
    WithdrawRequest,
};
use registry_client::{
    ClientError, RegistryClient, RejectedError, TwoOfficers, hex, new_request_id, unhex,
};
use registry_command_context::global::Global;
use registry_command_context::proposals::{
    OpenProposals, PAGE_SIZE, display, once_approved, propose_described,
};
use registry_command_context::{dry_run, interrupt, preview};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::errors::Usage;
use sha2::{Digest as _, Sha256};

use super::approval_view::approved;
use super::effect::{present_name, with_effects};
use super::outcomes::Outcomes;
use super::{correction, proposal_view, proposal_words};
use crate::compliance::{carry_over, entitlement};
use crate::holder::order_view;
use crate::pledge;

/// Minimum number of hexadecimal digits of the content's hash that a checker must give.
const FEWEST_DIGITS: usize = 16;
/// Proposals that await a checker's approval.
#[derive(Debug, Subcommand)]
pub enum ControlCommand {
    /// List the proposals that await approval, oldest first.
    ///
    /// Registry officers, operators and auditors see the proposals that they may decide or review.
    /// A province and the exchange see their own proposals. A firm sees the proposals that its
    /// representatives made for its account.
    ///
    /// A proposal expires after one day, unless its maker chose another period.
    List(List),
    /// Show a proposal's full content and its hash.
    Show(ProposalRef),
    /// Show how your recent proposals ended: who approved or declined them, and why.
    ///
    /// The registry keeps a person's last 200 outcomes for at least 30 days.
    Outcomes(Outcomes),
    /// Approve another person's proposal, which executes it immediately.
    ///
    /// Review it with `control show` first. A registry officer approves proposals from another
    /// officer, a province or the exchange. An operator approves proposals from another operator. A
    /// firm's representative approves proposals from another representative of that firm.
    Approve(Approve),
    /// Decline another person's proposal, so that it can no longer be approved.
    Decline(Decline),
    /// Withdraw your own proposal.
    Withdraw(ProposalRef),
    /// Propose to record which identities belong to one person (registry).
    ///
    /// These identities then cannot approve each other's proposals.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Person(correction::Person),
}

#[derive(Debug, Args)]
pub struct List {
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Proposals per page, 1 to 100.
    #[arg(long, default_value_t = 20)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct ProposalRef {
    /// Number of the proposal, as `control list` shows it.
    #[arg(long)]
    proposal: u64,
}

#[derive(Debug, Args)]
pub struct Approve {
    /// Number of the proposal, as `control list` shows it.
    #[arg(long)]
    proposal: u64,
    /// Hash of the content that you reviewed, as `control show` prints it. The first 16 digits are
    /// enough.
    #[arg(long)]
    sha256: String,
}

#[derive(Debug, Args)]
pub struct Decline {
    /// Number of the proposal, as `control list` shows it.
    #[arg(long)]
    proposal: u64,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

/// Options for batch commands that both propose and approve, using the identities of two officers.
/// A dry run needs no second identity.
#[derive(Debug, Args)]
pub(crate) struct Checker {
    /// Identity of the second officer, who approves the proposals: DIR/USER, as for --identity. It
    /// must belong to another person.
    #[arg(long, env = "REGISTRY_CHECKER_IDENTITY", required_unless_present = "dry_run")]
    pub(crate) checker_identity: Option<PathBuf>,
    /// Only show how the file is parsed; nothing is sent.
    #[arg(long)]
    pub(crate) dry_run: bool,
}

impl Checker {
    pub(crate) fn officers(&self, global: &Global) -> Result<TwoOfficers> {
        let Some(checker_identity) = &self.checker_identity else {
            bail!(Usage(
                "--checker-identity is missing: a second officer must approve this".to_owned()
            ));
        };
        let maker = global.own_identity()?.holder();
        let checker = global.identity_of(checker_identity)?.holder();
        // The node rejects a certificate without a role, so that is not checked here.
        if let (Ok(maker), Ok(checker)) = (maker, checker)
            && (&maker.role, &maker.name) == (&checker.role, &checker.name)
        {
            bail!(Usage(say!(
                "--checker-identity and --identity are both {}/{}: the second officer must be \
                 another person",
                checker.role,
                checker.name
            )));
        }
        let checker = RegistryClient::new(global.connector_of(checker_identity)?);
        Ok(TwoOfficers::new(global.registry()?, checker))
    }
}

/// Proposes a command. Returns a page with the details that the checker needs.
pub(crate) async fn propose(global: &Global, command: Command) -> Result<Page> {
    propose_as(global, command, global.write_id()).await
}

/// Proposes a command with the given `request_id` instead of the value of `--request-id`.
pub(crate) async fn propose_as(
    global: &Global,
    command: Command,
    request_id: String,
) -> Result<Page> {
    let name = Box::pin(present_name(global, &command)).await;
    let does = proposal_words::does_to(&command, name.as_deref());
    let effects = async |page| with_notice(with_effects(page, global, &command).await, &command);
    let open = OpenProposals::default();
    propose_described(global, &command, &open, request_id, &does, effects).await
}

async fn with_effects_of(page: Page, global: &Global, command: &ControlledCommand) -> Page {
    match &command.command {
        Some(command) => with_notice(with_effects(page, global, command).await, command),
        None => page,
    }
}

fn with_notice(page: Page, command: &Command) -> Page {
    let of_pledge = pledge::view::concerns_pledge(command).then_some(pledge::view::NOTICE);
    let notice = of_pledge.or_else(|| crate::pledge::products_view::notice_of(command));
    notice.into_iter().fold(page, Page::with_notice)
}

/// Returns the page with a proposal's full content and its effects.
async fn shown(global: &Global, found: &Proposal) -> Result<Page> {
    let command = display::command(found);
    let page = Page::default().one(display::line(found));
    let page = match &command {
        Some(
            order @ (Command::FirmOrder(_) | Command::BankOrder(_) | Command::BankSecondPerson(_)),
        ) => page.with_headline(once_approved(&proposal_words::does(order))),
        _ => page,
    };
    let page = page.one(proposal_view::content(found)?);
    let page = match &command {
        Some(Command::CarriedEntitlements(of)) => {
            page.list("earlier_steps", &of.lines, entitlement::carried_view)
        }
        Some(Command::CarryOverLimits(of)) => {
            page.list("firms", &of.firms, carry_over::view::figures)
        }
        _ => page,
    };
    let command = ControlledCommand::decode(&found.content[..])?;
    Ok(with_effects_of(page, global, &command).await)
}

/// Returns a warning if the caller could be the proposal's checker, and the approval would be refused.
async fn checkers_warning(global: &Global, found: &Proposal) -> Result<Option<String>> {
    let caller = global.holder()?.map(|of| of.identity()).unwrap_or_default();
    let approver =
        display::command(found).and_then(|it| proposal_view::approver(&it, &found.maker));
    if global.stale_ok || caller == found.maker || approver != caller.split('/').next() {
        return Ok(None);
    }
    let request = ApproveRequest {
        request_id: String::new(),
        proposal_id: found.proposal_id,
        content_sha256: Sha256::digest(&found.content).to_vec().into(),
    };
    Ok(dry_run::approval_warning(global.registry()?.approve(request)).await)
}

impl ControlCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::List(list) => list.run(global).await,
            Self::Show(which) => {
                let found = find(global, which.proposal).await?;
                let page = shown(global, &found).await?;
                Ok(checkers_warning(global, &found)
                    .await?
                    .into_iter()
                    .fold(page, Page::with_warning))
            }
            Self::Outcomes(outcomes) => outcomes.run(global).await,
            Self::Person(person) => person.propose(global).await,
            Self::Approve(approve) => approve.run(global).await,
            Self::Decline(decline) => {
                let request = DeclineRequest {
                    request_id: global.write_id(),
                    proposal_id: decline.proposal,
                    reason: decline.reason.clone(),
                };
                let reply = global.registry()?.decline(request).await?;
                Ok(Page::default().stamp(stamp(reply.stamp)))
            }
            Self::Withdraw(which) => {
                let request =
                    WithdrawRequest { request_id: global.write_id(), proposal_id: which.proposal };
                let reply = global.registry()?.withdraw(request).await?;
                Ok(Page::default().stamp(stamp(reply.stamp)))
            }
        }
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListProposalsRequest {
            after_proposal_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_proposals(request).await?;
        let caller = global.holder()?;
        let caller = caller.map(|of| of.identity()).unwrap_or_default();
        let commands: Vec<_> = reply.proposals.iter().map(display::command).collect();
        let names =
            commands.iter().map(async |command| present_name(global, command.as_ref()?).await);
        let waiting = reply.proposals.iter().zip(join_all(names).await);
        let waiting =
            waiting.map(|(open, name)| proposal_view::waiting(open, &caller, name.as_deref()));
        let page = Page::default();
        let page = match reply.proposals.is_empty() {
            true => page.note("no proposal is waiting for approval".to_owned()),
            false => page.note("proposals waiting for approval (Beijing time):".to_owned()),
        };
        let next = reply.next_after_proposal_id;
        let page = page
            .told("proposals", waiting.collect())
            .one(Record::default().with("next_after", next));
        let page = commands.iter().flatten().fold(page, with_notice);
        Ok(page.stamp(stamp(reply.stamp)))
    }
}

impl Approve {
    async fn run(&self, global: &Global) -> Result<Page> {
        let seen = self.sha256.to_ascii_lowercase();
        if seen.len() < FEWEST_DIGITS || !seen.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            bail!(Usage(say!(
                "--sha256 must be at least {FEWEST_DIGITS} hexadecimal digits of the content's hash"
            )));
        }
        let found = match find(global, self.proposal).await {
            // The proposal may be closed because an earlier attempt with this request id approved
            // it. Send the approval again, so that the node returns its stored response.
            Err(error) if global.request_id.is_some() && is_not_open(&error) => {
                return self.repeat(global, &seen, error).await;
            }
            found => found?,
        };
        let content_sha256 = Sha256::digest(&found.content);
        if !hex(&content_sha256).starts_with(&seen) {
            bail!(Usage(say!(
                "--sha256 does not match proposal {}, whose hash is {}: review it again with \
                 `control show`",
                self.proposal,
                hex(&content_sha256)
            )));
        }
        if preview::is_wanted(global) {
            let page = shown(global, &found).await?;
            let does = display::command(&found).map(|command| proposal_words::does(&command));
            return preview::end_with(
                does.iter().map(|does| once_approved(does)).fold(page, Page::with_headline),
            );
        }
        let request_id = global.request_id.clone().map_or_else(new_request_id, Ok)?;
        // A retry needs the full hash, because an approved proposal can no longer be read to
        // complete a shortened hash.
        let sha256 = hex(&content_sha256);
        interrupt::set_resume_advice(say!(
            "repeat the command with --request-id {request_id} and --sha256 {sha256}"
        ));
        let request = ApproveRequest {
            request_id,
            proposal_id: self.proposal,
            content_sha256: content_sha256.to_vec().into(),
        };
        let reply = match global.registry()?.approve(request).await {
            Err(unknown @ ClientError::Unknown { .. }) => {
                let how = say!("to repeat this approval, give the full hash --sha256 {sha256}");
                return Err(anyhow::Error::from(unknown).context(how));
            }
            reply => reply?,
        };
        let done = Page::default().note(say!("proposal {} is approved", self.proposal));
        let waits_for = match display::command(&found) {
            Some(Command::FirmOrder(FirmOrder { order: Some(of), .. })) => {
                order_view::waits_for(&of)
            }
            _ => None,
        };
        let done = match display::command(&found) {
            Some(Command::FrozenMoneyPayment(of)) => {
                let yuan = registry_presentation::words::grouped(&of.amount_yuan);
                done.note(say!("{yuan} yuan of the frozen money were paid out"))
            }
            Some(Command::FileApproval(of)) => {
                let (province, file) = (of.header.map_or(0, |it| it.province), of.file_id);
                done.note(say!(
                    "the registry now applies the file, and `year show --province {province} --file \
                     {file}` shows the results"
                ))
            }
            _ => done,
        };
        let done = waits_for.into_iter().fold(done, Page::with_headline);
        Ok(approved(done.one(display::line(&found)), &reply))
    }

    /// Repeats an earlier approval request without reading the proposal, which is no longer open.
    async fn repeat(&self, global: &Global, seen: &str, not_open: anyhow::Error) -> Result<Page> {
        let Some(content_sha256) = unhex(seen).filter(|hash| hash.len() == 32) else {
            return Err(not_open.context("to repeat an approval, give all 64 digits of --sha256"));
        };
        let request = ApproveRequest {
            request_id: global.write_id(),
            proposal_id: self.proposal,
            content_sha256: content_sha256.into(),
        };
        Ok(approved(Page::default(), &global.registry()?.approve(request).await?))
    }
}

/// Returns the open proposal with this id.
async fn find(global: &Global, id: u64) -> Result<Proposal> {
    let request = ListProposalsRequest {
        after_proposal_id: id.saturating_sub(1),
        page_size: PAGE_SIZE,
        consistency: global.consistency(),
    };
    let reply = global.reads()?.list_proposals(request).await?;
    let first = reply.proposals.into_iter().next();
    Ok(first.filter(|open| open.proposal_id == id).ok_or_else(|| not_open(id))?)
}

/// Builds the rejection that a node would return for a proposal that is no longer awaiting
/// approval, or does not exist.
fn not_open(id: u64) -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: "UNKNOWN_PROPOSAL".to_owned(),
        field: "proposal_id".to_owned(),
        message: say!("proposal {id} is not open"),
        code: tonic::Code::NotFound,
        metadata: Default::default(),
    }))
}

fn is_not_open(error: &anyhow::Error) -> bool {
    let rejected = error.downcast_ref::<ClientError>();
    matches!(rejected, Some(ClientError::Rejected(why)) if why.reason == "UNKNOWN_PROPOSAL")
}

#[cfg(test)]
mod tests {
    use registry_command_context::exit;

    use super::*;

    #[test]
    fn a_proposal_that_is_not_open_is_a_rejection() {
        assert_eq!(exit::code(&not_open(7).into()), exit::REJECTED);
    }
}
