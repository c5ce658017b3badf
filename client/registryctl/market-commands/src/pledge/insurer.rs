//! `insurer`: the insurer of a pledge, which may read the pledge and take over the bank's claim.

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::proto::bank_order::Order as BankOrder;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    InsurerRemoval, ListInsuredPledgesRequest, RecordedReply, SetInsurerRequest,
    TakeOverClaimRequest, WaiveClaimRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::paging::{Paging, paged};
use registry_command_context::{confirmation, own};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_support::errors::Usage;

use super::bank_order::page_or_propose;
use super::products_view::{self, INSURANCE_NOTICE};
use crate::cash::bank::in_yuan;
use crate::controls::effect;
use crate::green_finance::{client, with_two_decimals};
use crate::holder::order::{self, SecondPerson};

const CLAIM_TAKEN_OVER: &str = "the bank is paid, and the claim is the insurer's: later \
    payments and the proceeds of sales go to the insurer";
const CLAIM_WAIVED: &str = "the claim is waived: the collateral is released, and the \
    pledge has ended";

/// The insurers of pledges.
#[derive(Debug, Subcommand)]
pub enum InsurerCommand {
    /// Name the insurer of one of your pledges (firm).
    ///
    /// The insurer can then read the pledge, including the terms of the loan. You can name it until
    /// the bank declares a default. Only the bank can remove it.
    Name(Name),
    /// Remove the insurer of a pledge to your bank (bank).
    ///
    /// This is possible until the insurer has taken over the claim.
    Remove(Remove),
    /// List the pledges that an insurer insures (insurer, registry, auditor).
    Pledges(Pledges),
    /// Pay the bank's whole outstanding claim after a default, and take it over (insurer).
    ///
    /// You pay from your money at the lending bank. The collateral stays pledged. Later payments of
    /// the firm and the proceeds of sales go to you, and the bank can no longer release the
    /// collateral.
    TakeOver(TakeOver),
    /// Waive a claim that you took over, and release all the collateral (insurer).
    ///
    /// The pledge ends, and you receive nothing more through the registry. This cannot be undone.
    Waive(Claim),
}

#[derive(Debug, Args)]
pub struct Name {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
    /// Number of the insurer's account, which must be an institution's.
    #[arg(long, value_name = "ACCOUNT")]
    insurer: AccountArg,
    /// Reference of the insurance policy.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long, value_name = "REFERENCE")]
    insurance_policy: String,
}

#[derive(Debug, Args)]
pub struct Remove {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
}

#[derive(Debug, Args)]
pub struct Pledges {
    /// Number of the insurer's account. Default for an insurer: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    paging: Paging,
}

#[derive(Debug, Args)]
pub struct Claim {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Number of the pledge, as `insurer pledges` shows it.
    #[arg(long)]
    pledge: u64,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct TakeOver {
    #[command(flatten)]
    claim: Claim,
    /// Amount in yuan. It must equal the outstanding claim, as `insurer pledges` shows it.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
}

impl InsurerCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let page = match self {
            Self::Name(name) => name.run(global).await?,
            Self::Remove(remove) => remove.run(global).await?,
            Self::Pledges(pledges) => pledges.run(global).await?,
            Self::TakeOver(take_over) => take_over.run(global).await?,
            Self::Waive(claim) => claim.waive(global).await?,
        };
        Ok(page.with_notice(INSURANCE_NOTICE))
    }
}

/// Returns the page that reports a command's result. `details` follow the pledge's number.
fn recorded(headline: &str, pledge_id: u64, details: Record, reply: RecordedReply) -> Page {
    let record =
        Record::default().with("pledge_id", pledge_id).and(details).with("event", reply.event);
    Page::default().with_headline(headline.to_owned()).one(record).stamp(stamp(reply.stamp))
}

impl Name {
    async fn run(&self, global: &Global) -> Result<Page> {
        let insurer_account_id = self.insurer.number(global).await?;
        // In the request, account 0 would remove the insurer.
        if insurer_account_id == 0 {
            bail!(Usage("--insurer must be an account; account numbers start at 1".to_owned()));
        }
        let request = SetInsurerRequest {
            request_id: global.write_id(),
            pledge_id: self.pledge,
            insurer_account_id,
            insurance_policy: self.insurance_policy.clone(),
        };
        let reply = client(global)?.set_insurer(request).await?;
        let details = Record::default()
            .with("insurer_account_id", insurer_account_id)
            .with("insurance_policy", self.insurance_policy.as_str());
        let headline = "the insurer is named: it can read this pledge, and can take over the \
                        bank's claim after a default";
        Ok(recorded(headline, self.pledge, details, reply))
    }
}

impl Remove {
    async fn run(&self, global: &Global) -> Result<Page> {
        let (request_id, pledge_id) = (global.write_id(), self.pledge);
        let request = SetInsurerRequest { request_id, pledge_id, ..Default::default() };
        let reply = client(global)?.set_insurer(request).await;
        let headline = "the insurer is removed: it can no longer read this pledge";
        let page = reply.map(|reply| recorded(headline, pledge_id, Record::default(), reply));
        page_or_propose(global, page, BankOrder::InsurerRemoval(InsurerRemoval { pledge_id })).await
    }
}

impl Pledges {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListInsuredPledgesRequest {
            account_id: own::account(self.account.as_ref(), global).await?,
            after_pledge_id: self.paging.after,
            page_size: self.paging.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.list_insured_pledges(request).await?;
        let list = Page::default().list("pledges", &reply.pledges, products_view::insured_pledge);
        Ok(paged(list, reply.next_after_pledge_id, reply.stamp))
    }
}

impl TakeOver {
    async fn run(&self, global: &Global) -> Result<Page> {
        let Claim { account, pledge, second } = &self.claim;
        let request = TakeOverClaimRequest {
            request_id: second.request_id(global),
            account_id: own::account(account.as_ref(), global).await?,
            pledge_id: *pledge,
            amount_yuan: self.amount.clone(),
        };
        if second.propose {
            return order::propose(global, request.account_id, Order::ClaimTakeover(request)).await;
        }
        if confirmation::is_asked(global) {
            let effects = effect::claim_taken_over(&global.reads()?, &request).await?;
            confirmation::ask(global, &effects, &self.amount)?;
        }
        let reply = client(global)?
            .take_over_claim(request)
            .await
            .map_err(|error| anyhow::Error::from(in_yuan(error, "--amount", &self.amount)))?;
        let details = Record::default().with("paid_yuan", with_two_decimals(&self.amount));
        Ok(recorded(CLAIM_TAKEN_OVER, *pledge, details, reply))
    }
}

impl Claim {
    async fn waive(&self, global: &Global) -> Result<Page> {
        let request = WaiveClaimRequest {
            request_id: self.second.request_id(global),
            account_id: own::account(self.account.as_ref(), global).await?,
            pledge_id: self.pledge,
        };
        if self.second.propose {
            return order::propose(global, request.account_id, Order::ClaimWaiver(request)).await;
        }
        if confirmation::is_asked(global) {
            let effects = effect::claim_waived(&global.reads()?, &request).await?;
            confirmation::ask(global, &effects, &self.pledge.to_string())?;
        }
        let reply = client(global)?.waive_claim(request).await?;
        Ok(recorded(CLAIM_WAIVED, self.pledge, Record::default(), reply))
    }
}
