//! `pledge` and `freeze`: pledges of allowances to banks, and court freezes.

mod amendment;
pub(crate) mod bank_order;
mod borrower;
mod contract;
mod filing;
pub(crate) mod insurer;
pub(crate) mod loan_view;
mod officer;
mod party;
mod portfolio;
pub(crate) mod products_view;
mod reads;
pub(crate) mod search;
pub(crate) mod search_consent;
mod story;
pub(crate) mod story_view;
pub(crate) mod undertaking;
pub(crate) mod view;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::bank_order::Order as BankOrder;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{PledgeReply, PledgeRequest};
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::views::stamp;

use crate::controls::correction;
use crate::controls::officer_order::propose_if_needed;
pub(crate) use crate::freeze::FreezeCommand;
use crate::proof::certificate::OfPledge;

/// Pledges of allowances to banks.
#[derive(Debug, Subcommand)]
pub enum PledgeCommand {
    /// Offer allowances to a bank as collateral for a loan (firm).
    ///
    /// The allowances are locked immediately. The bank responds with `pledge accept` or `pledge
    /// decline`. After it accepts, registry officers activate the pledge. While it is in force, the
    /// bank sees your freezes, restrictions, recalls and any coming shortfall.
    Propose(Box<contract::Propose>),
    /// Draft a loan contract that a firm can accept (bank).
    ///
    /// Nothing is locked until the firm runs `pledge accept-draft`. A new draft replaces your earlier
    /// draft for the same firm.
    Draft(Box<contract::Draft>),
    /// Accept a bank's draft, which locks the collateral (firm).
    ///
    /// Registry officers then activate the pledge. While it is in force, the bank sees your freezes,
    /// restrictions, recalls and any coming shortfall.
    AcceptDraft(contract::AcceptDraft),
    /// Accept a firm's offer of a pledge (bank).
    ///
    /// The pledge takes effect once registry officers have activated it with `pledge activate`.
    Accept(PledgeVersion),
    /// Decline a pledge that is not active yet (bank, registry).
    Decline(PledgeVersion),
    /// Withdraw a pledge that is not active yet, freeing the allowances (firm).
    TakeBack(PledgeVersion),
    /// Propose to activate a pledge that both parties agreed on (registry).
    ///
    /// Once it is active, both cities recognise it.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Activate(officer::Activate),
    /// Add collateral to a pledge, for example after a margin call (firm).
    Add(party::Add),
    /// Release some or all of the collateral to the firm (bank).
    ///
    /// The allowances return to the firm's `registered` position. A partial release is allowed if
    /// the rest still covers the loan.
    Release(party::Release),
    /// Offer substitute collateral for a pledge (firm).
    ///
    /// Both the current collateral and the substitute stay locked until the bank responds with
    /// `pledge accept-substitution` or `pledge decline-substitution`.
    Substitute(Box<party::Substitute>),
    /// Accept substitute collateral, and release the previous collateral (bank).
    AcceptSubstitution(PledgeVersion),
    /// Decline substitute collateral; the pledge is unchanged (bank, registry).
    DeclineSubstitution(PledgeVersion),
    /// Withdraw your offer of substitute collateral (firm).
    TakeBackSubstitution(PledgeVersion),
    /// Record that a firm has repaid a part of its loan (bank).
    ///
    /// It takes effect at once, and releases nothing. After a full repayment, use `pledge release
    /// --all`.
    Repay(amendment::Repay),
    /// Propose a new debt, maturity, line or lender for a loan (firm, bank).
    ///
    /// The other party has 30 days to run `pledge accept-amendment`. The collateral stays pledged,
    /// with its original date. A new amendment replaces a pending one. If the lender only lowers
    /// the debt, that takes effect at once.
    Amend(Box<amendment::Amend>),
    /// Propose to repay a loan by selling collateral (firm, bank).
    ///
    /// After the other party has run `pledge accept-amendment`, the exchange has 30 days to settle
    /// sales with `pledge sell`.
    ProposeSale(amendment::ProposeSale),
    /// Accept the pending amendment or sale of a pledge (firm, bank).
    AcceptAmendment(amendment::Accept),
    /// End a pending amendment, or else an agreed sale (firm, bank, registry).
    DeclineAmendment(PledgeVersion),
    /// Propose to confirm an amendment that needs officers (registry).
    ///
    /// An assignment, a higher maximum secured amount and an early default need this confirmation.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    ConfirmAmendment(officer::WithDocument),
    /// Ask for a default for a cause in the contract (bank).
    ///
    /// It needs no margin call and no cure period. It takes effect when registry officers have
    /// confirmed it with `pledge confirm-amendment`.
    EarlyDefault(amendment::EarlyDefault),
    /// Declare that a loan is in default, with the evidence (bank).
    ///
    /// After a margin call, or after the loan falls due, the firm has the pledge's cure period to
    /// add collateral or repay. You can declare a default only after that period has ended. A price
    /// below the contract's disposal line is not sufficient. Registry officers can then authorize
    /// the sale of the collateral with `pledge enforce`.
    Default(party::Default),
    /// Correct the claim of a pledge in default (bank).
    ///
    /// State the whole claim, including any part that is already paid. If the sale of the collateral
    /// was allowed, registry officers must allow it again.
    CorrectClaim(party::Default),
    /// Pay towards the bank's claim after a default (firm).
    ///
    /// The payment is made from the account's money at that bank. Once the claim is paid in full,
    /// the collateral is released, even if the pledge is being enforced. Each run is a new payment,
    /// even with the same version, so check the debt with `pledge verify` before you repeat it.
    Pay(party::Pay),
    /// Propose to allow the sale of a defaulted pledge's collateral (registry).
    ///
    /// After the approval, the exchange sells the allowances with `pledge sell`.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    Enforce(officer::WithDocument),
    /// Settle an agreed or enforced sale of collateral (exchange).
    Sell(party::Sell),
    /// Pay out the proceeds of collateral sales to your bank (bank).
    TakeProceeds(party::TakeProceeds),
    /// Propose to release an entire pledge, as a court orders (registry).
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    CourtRelease(officer::WithDocument),
    /// Propose a maximum secured amount that a court has set (registry).
    ///
    /// Use this for a pledge that was made without a maximum secured amount. Such a pledge otherwise secures up to twice its principal.
    ///
    /// This only creates a proposal. Another registry officer reviews it with `control show` and
    /// executes it with `control approve`.
    MaxSecured(correction::MaxSecured),
    /// Check whether a pledge is active, and show its current value.
    ///
    /// The firm, its lender, the registry and auditors may check a pledge. Another bank needs the
    /// firm's consent or a code, and the exchange may check a pledge only while it may sell the
    /// collateral. `UNKNOWN_PLEDGE` always means that the pledge does not exist, never that the
    /// node's data is out of date.
    Verify(reads::Verify),
    /// Show a firm's pledged, frozen and free allowances (bank, firm, registry).
    ///
    /// A bank needs the firm's consent from `search-consent give`, and the firm sees who searched.
    /// The report covers the pledges to all banks, but names no lender. With --out, it is also saved
    /// as a proof certificate.
    Search(search::Search),
    /// Get a code with which another bank can verify a pledge (firm, bank).
    ///
    /// The pledge's previous code stops working. Another bank needs a code or the firm's search
    /// consent to verify the pledge.
    Code(search::Code),
    /// Save a proof certificate of a pledge (registry, bank, firm).
    ///
    /// It shows the pledge's current state, without the details of the loan. Nodes of both cities
    /// sign it, and anybody can check it offline with `verify`.
    Certificate(OfPledge),
    /// Find pledges by their filing reference.
    ///
    /// One filing in the movable-property register may cover several pledges. Pledges that have
    /// ended are included. A firm finds only its own pledges.
    Find(filing::Find),
    /// Show the history of a pledge (bank, firm, registry, auditor).
    ///
    /// It lists offers, approvals, releases, margin calls and freezes, each with its time and
    /// actor.
    Show(story::Story),
    /// List pledges (registry, auditor, bank, firm).
    ///
    /// A bank or a firm sees only its own pledges.
    List(reads::List),
    /// Show loans and the effect of a price fall (bank, registry, auditor).
    ///
    /// It lists each loan's cover at the last close and its distance from the warning line, with
    /// the riskiest loan first. Offers that are not active yet are only counted.
    Portfolio(portfolio::Portfolio),
    /// Print a bank's pledge events as they happen (registry, auditor, bank).
    ///
    /// The command runs until you interrupt it. Like `events watch`, it switches to another node
    /// after a failure, and warns when it may be missing new events.
    Watch(reads::Watch),
}

/// A pledge, and the version of it that the caller has reviewed.
#[derive(Debug, Args)]
#[command(disable_version_flag = true)]
pub struct PledgeVersion {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
    /// Version of the pledge that you reviewed, as `pledge verify` shows it. Most commands are
    /// rejected if the pledge has changed since, but not a payment, a default or an enforcement.
    #[arg(long)]
    version: u32,
}

impl PledgeVersion {
    fn request(&self, global: &Global) -> PledgeRequest {
        let request_id = global.write_id();
        PledgeRequest { request_id, pledge_id: self.pledge, version: self.version }
    }
}

/// Returns the page that shows a pledge's status after a command, and the party that must act next.
fn stepped(reply: &PledgeReply) -> Page {
    let step = reply.pledge.unwrap_or_default();
    let page = Page::default().one(view::step(&step)).stamp(stamp(reply.stamp));
    match view::waits_for(step.status()) {
        Some(others) => page.with_headline(others.to_owned()),
        None => page,
    }
}

impl PledgeCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let page = self.answer(global).await?;
        Ok(match self {
            // `pledge watch` has already printed the legal notice, before its first event.
            Self::Watch(_) => page,
            // A proof certificate already includes the legal notice in its list of limitations.
            Self::Certificate(_) | Self::Search(_) => page,
            _ => page.with_notice(view::NOTICE),
        })
    }

    async fn answer(&self, global: &Global) -> Result<Page> {
        let reply = match self {
            Self::Accept(seen) => global.bank()?.accept_pledge(seen.request(global)).await?,
            Self::Decline(seen) => {
                let request = seen.request(global);
                let reply = global.bank()?.decline_pledge(request.clone()).await;
                let order = OfficersOrder::PledgeRefusal(request);
                if let Some(page) = propose_if_needed(global, &reply, order).await? {
                    return Ok(page);
                }
                reply?
            }
            Self::TakeBack(seen) => global.firm()?.decline_pledge(seen.request(global)).await?,
            Self::Release(release) => return release.run(global).await,
            Self::AcceptSubstitution(seen) => {
                let request = seen.request(global);
                let reply = global.bank()?.accept_substitution(request.clone()).await;
                let order = BankOrder::SubstitutionAcceptance(request);
                return bank_order::show_or_propose(global, reply, order).await;
            }
            Self::DeclineSubstitution(seen) => {
                global.bank()?.decline_substitution(seen.request(global)).await?
            }
            Self::TakeBackSubstitution(seen) => {
                global.firm()?.decline_substitution(seen.request(global)).await?
            }
            Self::Default(default) => return default.run(global).await,
            Self::CorrectClaim(claim) => return claim.correct(global).await,
            Self::Propose(propose) => return propose.run(global).await,
            Self::Draft(draft) => return draft.run(global).await,
            Self::AcceptDraft(draft) => return draft.run(global).await,
            Self::Repay(repayment) => return repayment.run(global).await,
            Self::Amend(amendment) => return amendment.run(global).await,
            Self::ProposeSale(sale) => return sale.run(global).await,
            Self::EarlyDefault(default) => return default.run(global).await,
            Self::AcceptAmendment(accept) => return accept.run(global).await,
            Self::DeclineAmendment(seen) => {
                let reply = global.bank()?.decline_amendment(seen.request(global)).await?;
                return Ok(stepped(&reply)
                    .with_headline("ended: the loan's terms stay as they are".to_owned()));
            }
            Self::ConfirmAmendment(order) => return order.propose_confirmation(global).await,
            Self::Add(add) => return add.run(global).await,
            Self::Substitute(other) => return other.run(global).await,
            Self::Pay(pay) => return pay.run(global).await,
            Self::Activate(activate) => return activate.propose(global).await,
            Self::Enforce(enforce) => return enforce.propose_enforcement(global).await,
            Self::CourtRelease(order) => return order.propose_release(global).await,
            Self::MaxSecured(order) => return order.propose(global).await,
            Self::Sell(sell) => return sell.run(global).await,
            Self::TakeProceeds(take) => return take.run(global).await,
            Self::Verify(verify) => return verify.run(global).await,
            Self::Certificate(of) => return of.run(global).await,
            Self::Search(search) => return Box::pin(search.run(global)).await,
            Self::Code(code) => return code.run(global).await,
            Self::Find(find) => return find.run(global).await,
            Self::Show(story) => return story.run(global).await,
            Self::List(list) => return list.run(global).await,
            Self::Portfolio(portfolio) => return portfolio.run(global).await,
            Self::Watch(watch) => return watch.run(global).await,
        };
        Ok(stepped(&reply))
    }

    /// Returns whether the command is read-only.
    pub(crate) fn is_read(&self) -> bool {
        matches!(
            self,
            Self::Verify(_)
                | Self::Find(_)
                | Self::Show(_)
                | Self::List(_)
                | Self::Portfolio(_)
                | Self::Watch(_)
        )
    }
}
