//! Describes the effects of an order that a firm's representative proposes. The order names
//! pledges, repos and surrenders only by number, so this module looks up their details.

use registry_client::ClientError;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{FirmOrder, ListReposRequest, RepoTerms};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::{EffectLookup, cancelled, claim_taken_over, claim_waived, helped, named};

impl EffectLookup<'_> {
    pub(super) async fn order(&self, of: &FirmOrder) -> Effects {
        let (global, account_id) = (self.global, of.account_id);
        match &of.order {
            None => Ok(Vec::new()),
            Some(Order::Cancellation(of)) => {
                let effects = cancelled(global, account_id, &of.instrument, of.quantity_tco2e);
                effects.await.map_err(into_client_error)
            }
            Some(Order::Help(of)) => {
                let id = of.surrender_id;
                Ok(match helped(global, account_id, id).await.map_err(into_client_error)? {
                    Some((effects, _)) => effects,
                    None => refused(&sentence!(
                        "this account has no pending request {id} for help with a surrender"
                    )),
                })
            }
            Some(Order::RepoAcceptance(of)) => self.repo_acceptance(account_id, of.repo_id).await,
            Some(Order::PledgeAddition(of)) => self.security(of.pledge_id).await,
            Some(Order::Substitution(of)) => self.security(of.pledge_id).await,
            Some(Order::PledgeAmendment(of)) => self.amendment(of).await,
            Some(Order::DraftAcceptance(of)) => self.draft_acceptance(of).await,
            Some(Order::ClaimPayment(of)) => self.security(of.pledge_id).await,
            Some(Order::ClaimTakeover(of)) => claim_taken_over(&self.reads, of).await,
            Some(Order::ClaimWaiver(of)) => claim_waived(&self.reads, of).await,
            Some(
                Order::Surrender(_)
                | Order::Withdrawal(_)
                | Order::Pledge(_)
                | Order::Repo(_)
                | Order::Lock(_)
                | Order::Undertaking(_),
            ) => {
                let who = named(&self.account(account_id).await?);
                Ok(vec![sentence!(
                    "this order is binding on {who}, and does not count towards that account's \
                     daily limits"
                )])
            }
        }
    }

    async fn repo_acceptance(&self, account_id: u64, repo_id: u64) -> Effects {
        let request = ListReposRequest {
            account_id,
            after_repo_id: repo_id.saturating_sub(1),
            page_size: 1,
            consistency: self.global.consistency(),
            ..Default::default()
        };
        let next = self.reads.list_repos(request).await?.repos.into_iter().next();
        let terms = next.filter(|repo| repo.repo_id == repo_id).and_then(|repo| repo.terms);
        let Some(terms) = terms.filter(|terms| terms.buyer_account == account_id) else {
            return Ok(refused(&sentence!("no repo {repo_id} is offered to this account")));
        };
        let who = named(&self.account(account_id).await?);
        let RepoTerms { seller_account: seller, instrument, return_date: date, .. } = &terms;
        let (price, back) = (&terms.opening_price_yuan, &terms.return_price_yuan);
        let tonnes = grouped(terms.quantity_tco2e);
        Ok(vec![sentence!(
            "{who} buys {tonnes} t of {instrument} from account {seller} at {price} yuan, and \
             gives them back at {back} yuan on {date}"
        )])
    }
}

pub(super) fn refused(why: &str) -> Vec<String> {
    vec![sentence!("as things stand this would be refused: {why}")]
}

pub(super) fn into_client_error(error: anyhow::Error) -> ClientError {
    error.downcast().unwrap_or_else(|other| ClientError::Setup(other.to_string()))
}
