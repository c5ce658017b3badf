//! Describes the effects of an order that a bank's staff member proposes.

use registry_client::ClientError;
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::bank_order::Order;
use registry_client::proto::{BankOrder, DeclareDefaultRequest, PledgeStatus, VerifyPledgeRequest};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::order::into_client_error;
use super::{ClaimStep, EffectLookup, review_claim};
use crate::pledge::loan_view;

const ENDED: [PledgeStatus; 4] =
    [PledgeStatus::Released, PledgeStatus::Disposed, PledgeStatus::Declined, PledgeStatus::Expired];

impl EffectLookup<'_> {
    pub(super) async fn bank_order(&self, of: &BankOrder) -> Effects {
        if let Some(order) = &of.order
            && let Some(rejection) = self.bank_order_rejection(order).await?
        {
            return Ok(vec![rejection]);
        }
        match &of.order {
            None => Ok(Vec::new()),
            Some(Order::WholeRelease(it)) => self.court_release(it.pledge_id).await,
            Some(Order::PartialRelease(it)) => self.release(it.pledge_id, it.quantity_tco2e).await,
            Some(Order::DefaultDeclaration(it)) => self.stated_claim(it, ClaimStep::Default).await,
            Some(Order::ClaimCorrection(it)) => self.stated_claim(it, ClaimStep::Correction).await,
            Some(Order::SubstitutionAcceptance(it)) => self.substitution(it.pledge_id).await,
            Some(Order::PledgeAmendment(it)) => self.amendment(it).await,
            Some(Order::UndertakingEnd(_)) => {
                Ok(vec!["the undertaking will not become an offer of a pledge".to_owned()])
            }
            Some(Order::InsurerRemoval(it)) => {
                let mut effects = self.security(it.pledge_id).await?;
                effects.push("the insurer can no longer take over the claim".to_owned());
                Ok(effects)
            }
        }
    }

    /// Predicts the rejection of an order for an ended pledge, a stale version or too high a claim.
    async fn bank_order_rejection(&self, order: &Order) -> Result<Option<String>, ClientError> {
        let (pledge_id, exact_version, claim_fen) = match order {
            Order::WholeRelease(it) | Order::SubstitutionAcceptance(it) => {
                (it.pledge_id, Some(it.version), None)
            }
            Order::PartialRelease(it) => (it.pledge_id, Some(it.version), None),
            Order::DefaultDeclaration(it) | Order::ClaimCorrection(it) => {
                (it.pledge_id, None, parse_fen(&it.claim_yuan).ok())
            }
            Order::PledgeAmendment(it) => (it.pledge_id, None, None),
            Order::UndertakingEnd(_) | Order::InsurerRemoval(_) => return Ok(None),
        };
        let request = VerifyPledgeRequest { pledge_id, consistency: self.global.consistency() };
        let reply = self.reads.verify_pledge(request).await?;
        let pledge = reply.pledge.unwrap_or_default();
        if ENDED.contains(&pledge.status()) {
            return Ok(Some(sentence!(
                "the approval will be rejected, because pledge {pledge_id} has ended"
            )));
        }
        let current = pledge.version;
        if exact_version.is_some_and(|version| version != current) {
            return Ok(Some(sentence!(
                "the approval will be rejected, because the pledge is now at version {current}"
            )));
        }
        let stated_fen = reply.value.and_then(|it| parse_fen(&it.max_secured_yuan).ok());
        // Without a stated maximum, a correction can raise the claim to twice the principal.
        let implied_fen = pledge
            .terms
            .filter(|_| matches!(order, Order::ClaimCorrection(_)))
            .and_then(|it| parse_fen(&it.principal_yuan).ok()?.checked_mul(2));
        let previous_fen = parse_fen(&pledge.claim_yuan).unwrap_or_default();
        Ok(match (claim_fen, stated_fen.or(implied_fen)) {
            (Some(claim), Some(ceiling)) if claim > ceiling.max(previous_fen) => {
                let yuan = grouped(format_fen(ceiling));
                Some(sentence!(
                    "the approval will be rejected, because the pledge secures at most {yuan} yuan"
                ))
            }
            _ => None,
        })
    }

    async fn stated_claim(&self, request: &DeclareDefaultRequest, step: ClaimStep) -> Effects {
        let review = review_claim(self.global, request.pledge_id, &request.claim_yuan, step).await;
        let (mut effects, warning) = review.map_err(into_client_error)?;
        effects.extend(warning);
        Ok(effects)
    }

    async fn substitution(&self, pledge_id: u64) -> Effects {
        let mut effects = self.security(pledge_id).await?;
        let request = VerifyPledgeRequest { pledge_id, consistency: self.global.consistency() };
        let pledge = self.reads.verify_pledge(request).await?.pledge.unwrap_or_default();
        if let Some(offer) = pledge.substitution.as_ref().and_then(|it| it.terms.as_ref()) {
            let (quantity, instrument) = (grouped(offer.quantity_tco2e), &offer.instrument);
            effects.push(sentence!("{quantity} t of {instrument} replace that collateral"));
        }
        effects.extend(loan_view::substitution(&pledge));
        Ok(effects)
    }
}
