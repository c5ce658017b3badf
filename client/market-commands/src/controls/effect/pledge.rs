//! The effects of commands about pledges, on the pledgor and on the bank.

use registry_client::ClientError;
use registry_client::proto::{VerifyPledgeReply, VerifyPledgeRequest};
use registry_command_context::global::Global;
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::EffectLookup;

/// The details of a pledge, formatted for use in sentences.
struct Pledged {
    /// A phrase that names the pledged quantity, the instrument and the pledgor's account.
    tonnes: String,
    bank: String,
    principal_yuan: String,
    claim_yuan: String,
}

impl Pledged {
    fn of(reply: VerifyPledgeReply) -> Self {
        let pledge = reply.pledge.unwrap_or_default();
        let (quantity, instrument) = (pledge.quantity_tco2e, &pledge.instrument);
        let (account, name) = (pledge.pledgor_account, &reply.pledgor_name);
        let (bank, bank_name) = (pledge.pledgee_bank, &reply.pledgee_name);
        Self {
            tonnes: sentence!("{quantity} t of {instrument} of account {account} ({name})"),
            bank: sentence!("bank {bank} ({bank_name})"),
            principal_yuan: pledge.terms.map(|terms| terms.principal_yuan).unwrap_or_default(),
            claim_yuan: pledge.claim_yuan,
        }
    }
}

impl EffectLookup<'_> {
    async fn pledged(&self, pledge_id: u64) -> Result<Pledged, ClientError> {
        let consistency = self.global.consistency();
        let request = VerifyPledgeRequest { pledge_id, consistency };
        Ok(Pledged::of(self.reads.verify_pledge(request).await?))
    }

    pub(super) async fn activation(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, principal_yuan, .. } = self.pledged(pledge_id).await?;
        Ok(vec![sentence!(
            "{tonnes} are pledged to {bank} for a loan of {principal_yuan} yuan, until the bank \
             or a court releases them"
        )])
    }

    pub(super) async fn enforcement(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, principal_yuan, claim_yuan } = self.pledged(pledge_id).await?;
        Ok(vec![sentence!(
            "{tonnes} may then be sold until {bank} has recovered {claim_yuan} yuan; the loan \
             was {principal_yuan} yuan"
        )])
    }

    pub(super) async fn court_release(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, principal_yuan, .. } = self.pledged(pledge_id).await?;
        Ok(vec![sentence!(
            "{bank} loses its collateral for a loan of {principal_yuan} yuan: {tonnes} are free \
             again"
        )])
    }

    /// Describes the current collateral of the pledge that a firm's order names.
    pub(super) async fn security(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, principal_yuan, .. } = self.pledged(pledge_id).await?;
        Ok(vec![sentence!(
            "{tonnes} are currently pledged to {bank} for a loan of {principal_yuan} yuan"
        )])
    }

    /// Describes the effect of a court freeze on a pledge.
    pub(super) async fn stay(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, .. } = self.pledged(pledge_id).await?;
        Ok(vec![sentence!("{bank} can then neither release nor enforce the pledge of {tonnes}")])
    }
}

/// Describes a bank's declaration of default. The claim is the amount that the bank may recover
/// from selling the collateral.
pub(crate) async fn defaulted(
    global: &Global,
    pledge_id: u64,
    claim_yuan: &str,
) -> anyhow::Result<Vec<String>> {
    let request = VerifyPledgeRequest { pledge_id, consistency: global.consistency() };
    let Pledged { tonnes, bank, principal_yuan, .. } =
        Pledged::of(global.reads()?.verify_pledge(request).await?);
    Ok(vec![
        sentence!("{bank} declares the loan of {principal_yuan} yuan to be in default"),
        sentence!(
            "the bank claims {claim_yuan} yuan: once two registry officers agree, {tonnes} may \
             be sold until the claim is paid"
        ),
    ])
}
