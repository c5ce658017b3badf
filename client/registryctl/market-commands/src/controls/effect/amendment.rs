//! Describes the effects of an amendment of a pledge, and of the acceptance of a draft.

use registry_client::proto::amend_pledge_request::Step;
use registry_client::proto::{
    AcceptDraftRequest, AmendPledgeRequest, ListPledgesRequest, VerifyPledgeRequest,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::EffectLookup;
use crate::pledge::loan_view;

impl EffectLookup<'_> {
    pub(super) async fn amendment(&self, order: &AmendPledgeRequest) -> Effects {
        let changes = match &order.step {
            Some(Step::Amendment(of)) => {
                let at_once =
                    "if the lender only lowers the debt, the approval takes effect at once";
                let at_once = (!of.principal_yuan.is_empty()).then(|| at_once.to_owned());
                loan_view::changes(of).into_iter().chain(at_once).collect()
            }
            Some(Step::Repayment(of)) => vec![sentence!(
                "the approval lowers the debt by {} yuan at once, which ends a pending amendment and \
                 can end a margin call",
                grouped(&of.amount_yuan)
            )],
            Some(Step::Acceptance(_)) | None => {
                return self.pending_amendment(order.pledge_id).await;
            }
        };
        Ok([self.security(order.pledge_id).await?, changes].concat())
    }

    pub(super) async fn pending_amendment(&self, pledge_id: u64) -> Effects {
        let request = VerifyPledgeRequest { pledge_id, consistency: self.global.consistency() };
        let reply = self.reads.verify_pledge(request).await?;
        let (pledge, risks) =
            (reply.pledge.unwrap_or_default(), reply.value.and_then(|it| it.risks));
        let Some(pending) = &pledge.amendment else {
            return Ok(vec![sentence!(
                "the approval will be rejected, because pledge {pledge_id} has no pending amendment"
            )]);
        };
        let finality = (!pending.claim_yuan.is_empty()).then(|| "after a default, an earlier agreed sale can no longer be reversed, so decide any such reversal first".to_owned());
        let document = vec![sentence!("the pending amendment cites: {}", pending.document)];
        Ok([
            self.security(pledge_id).await?,
            Vec::from_iter(loan_view::court_freeze(&pledge)),
            risks.iter().flat_map(loan_view::risks).collect(),
            document,
            loan_view::changes(pending),
            Vec::from_iter(finality),
        ]
        .concat())
    }

    pub(super) async fn draft_acceptance(&self, order: &AcceptDraftRequest) -> Effects {
        let (bank, id) = (order.bank_id, order.draft_id);
        let request = ListPledgesRequest {
            pledgor_account: order.account_id,
            pledgee_bank: bank,
            page_size: 1,
            consistency: self.global.consistency(),
            ..Default::default()
        };
        let drafts = self.reads.list_pledges(request).await?.drafts;
        let found = drafts.iter().find_map(|it| Some((it, it.draft.as_ref()?)));
        let Some((open, draft)) = found.filter(|(_, draft)| draft.draft_id == id) else {
            return Ok(vec![sentence!(
                "the approval will be rejected, because draft {id} is not open"
            )]);
        };
        let (tonnes, instrument) = (grouped(draft.quantity_tco2e), &draft.instrument);
        let (yuan, date) = (grouped(&draft.principal_yuan), &draft.maturity_date);
        let locked = sentence!(
            "{tonnes} t of {instrument} are locked for a loan of {yuan} yuan from bank {bank} until \
             {date}"
        );
        Ok([vec![locked], loan_view::draft_terms(open)].concat())
    }
}
