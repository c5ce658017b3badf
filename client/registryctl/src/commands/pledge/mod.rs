//! `pledge` and `freeze`: what is pledged to banks, and what courts freeze.

mod filing;
mod freeze;
mod officer;
mod party;
mod reads;
mod story;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{PledgeReply, PledgeRequest};

use crate::args::Global;
use crate::commands::correction;
use crate::commands::officer_order::propose_if_needed;
use crate::commands::proof::certificate::OfPledge;
use crate::output::Page;
use crate::views::{self, stamp};

pub(crate) use freeze::FreezeCommand;

/// Pledges of allowances to banks.
#[derive(Debug, Subcommand)]
pub(crate) enum PledgeCommand {
    /// Offer tonnes to a bank as security for a loan (firm).
    ///
    /// The tonnes are held from then on. The bank answers with `pledge accept` or `pledge decline`;
    /// once it accepts, officers of the registry activate the pledge.
    Propose(Box<party::Propose>),
    /// Agree to a firm's offer (bank).
    ///
    /// The pledge counts once officers of the registry have activated it with `pledge activate`.
    Accept(Seen),
    /// Decline a pledge that is not active yet (bank, registry).
    Decline(Seen),
    /// Take back an offer that is not active yet: the tonnes are free (firm).
    TakeBack(Seen),
    /// Propose to activate a pledge that both parties agreed on (registry).
    ///
    /// Once it is active, both cities recognise it.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Activate(officer::Activate),
    /// Pledge more tonnes, for example after a margin call (firm).
    Add(party::Add),
    /// Give pledged tonnes back to the firm, some or all (bank).
    ///
    /// They return to the firm's `registered` position. A part can be given back if the rest still
    /// covers the loan.
    Release(party::Release),
    /// Offer other tonnes in place of those pledged (firm).
    ///
    /// Both lots are held until the bank answers with `pledge accept-substitution` or `pledge
    /// decline-substitution`.
    Substitute(Box<party::Substitute>),
    /// Take the other tonnes, and give back those pledged before (bank).
    AcceptSubstitution(Seen),
    /// Refuse the other tonnes: the pledge stays as it is (bank, registry).
    DeclineSubstitution(Seen),
    /// Take your offer of other tonnes back (firm).
    TakeBackSubstitution(Seen),
    /// Declare that a loan is in default, with the evidence (bank).
    ///
    /// This is possible once the time to cure a margin call, or to pay after maturity, is over; the
    /// disposal line alone gives no right to it. After that officers of the registry let the tonnes
    /// be sold with `pledge enforce`.
    Default(party::Default),
    /// Pay on the bank's claim after a default (firm).
    ///
    /// The money is the account's at that bank. With the last fen the tonnes come back, also while
    /// the pledge is being enforced.
    Pay(party::Pay),
    /// Propose to let the tonnes of a pledge in default be sold (registry).
    ///
    /// After the approval the exchange sells them with `pledge sell`.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Enforce(officer::WithDocument),
    /// Settle a sale of tonnes of a pledge that is enforced (exchange).
    Sell(party::Sell),
    /// Pay out to your bank what sales of pledged tonnes have brought (bank).
    TakeProceeds(party::TakeProceeds),
    /// Propose to give a whole pledge back, as a court orders (registry).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    CourtRelease(officer::WithDocument),
    /// Propose a maximum secured amount that a court has set (registry).
    ///
    /// This is for a pledge that states none. Under strict controls such a pledge secures twice
    /// its principal.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    MaxSecured(correction::MaxSecured),
    /// Check whether a pledge is recognised, and what it is worth now.
    ///
    /// Registry, auditors, exchange and banks may ask about every pledge, a firm about its own.
    /// `UNKNOWN_PLEDGE` always means that there is none.
    Verify(reads::Verify),
    /// Save a certificate of how a pledge stands (registry, exchange, bank, firm).
    ///
    /// Nodes of both cities sign it, and anybody checks it with `verify`, without a node. The loan
    /// is not in it.
    Certificate(OfPledge),
    /// Find the pledges that have a filing reference.
    ///
    /// One filing in the movable-property register may cover several; those that have ended are
    /// found too. A firm finds its own.
    Find(filing::Find),
    /// Tell all that happened to a pledge (bank, firm, registry, auditor).
    ///
    /// Offers, approvals, releases, margin calls and freezes, each with its time and who did it.
    Show(story::Story),
    /// List pledges (registry, auditor, a bank or a firm its own).
    List(reads::List),
    /// Follow a bank's pledges, until interrupted (registry, auditor, bank).
    ///
    /// It goes on at another node, and says when it is cut off, as `events watch` does.
    Watch(reads::Watch),
}

/// A pledge as the caller has seen it.
#[derive(Debug, Args)]
#[command(disable_version_flag = true)]
pub(crate) struct Seen {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
    /// Version of the pledge that you have looked at, as `pledge verify` shows it; if it has
    /// changed since, the command is refused.
    #[arg(long)]
    version: u32,
}

impl Seen {
    fn request(&self, global: &Global) -> PledgeRequest {
        let request_id = global.write_id();
        PledgeRequest { request_id, pledge_id: self.pledge, version: self.version }
    }
}

/// Where a pledge stands after a command, and whom it waits for.
fn stepped(reply: &PledgeReply) -> Page {
    let step = reply.pledge.unwrap_or_default();
    let page = Page::default().one(views::pledge::step(&step)).stamp(stamp(reply.stamp));
    match views::pledge::waits_for(step.status()) {
        Some(others) => page.with_headline(others.to_owned()),
        None => page,
    }
}

impl PledgeCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let page = self.answer(global).await?;
        Ok(match self {
            // It has told it before its first line.
            Self::Watch(_) => page,
            // It is among what the certificate does not prove.
            Self::Certificate(_) => page,
            _ => page.with_notice(views::pledge::NOTICE),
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
            Self::Release(release) => release.run(global).await?,
            Self::AcceptSubstitution(seen) => {
                global.bank()?.accept_substitution(seen.request(global)).await?
            }
            Self::DeclineSubstitution(seen) => {
                global.bank()?.decline_substitution(seen.request(global)).await?
            }
            Self::TakeBackSubstitution(seen) => {
                global.firm()?.decline_substitution(seen.request(global)).await?
            }
            Self::Default(default) => default.run(global).await?,
            Self::Propose(propose) => return propose.run(global).await,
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
            Self::Find(find) => return find.run(global).await,
            Self::Show(story) => return story.run(global).await,
            Self::List(list) => return list.run(global).await,
            Self::Watch(watch) => return watch.run(global).await,
        };
        Ok(stepped(&reply))
    }

    /// Whether it only looks.
    pub(crate) fn is_read(&self) -> bool {
        matches!(
            self,
            Self::Verify(_) | Self::Find(_) | Self::Show(_) | Self::List(_) | Self::Watch(_)
        )
    }
}
