//! The effects of commands about pledges, on the pledgor and on the bank.

use registry_client::ClientError;
use registry_client::amount::parse_fen;
use registry_client::proto::{ListPledgesRequest, Pledge, VerifyPledgeReply, VerifyPledgeRequest};
use registry_command_context::global::Global;
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;
use registry_support::text::narrow;

use super::EffectLookup;

/// The details of a pledge, formatted for use in sentences.
struct Pledged {
    /// A phrase that names the pledged quantity, the instrument and the pledgor's account.
    tonnes: String,
    quantity: i64,
    bank: String,
    principal_yuan: String,
    claim_yuan: String,
    /// The principal in the format of the API, for calculations.
    plain_principal_yuan: String,
    low_claim_warning: Option<String>,
}

impl Pledged {
    fn of(reply: VerifyPledgeReply) -> Self {
        let pledge = reply.pledge.unwrap_or_default();
        let (quantity, instrument) = (grouped(pledge.quantity_tco2e), &pledge.instrument);
        let (account, name) = (pledge.pledgor_account, &reply.pledgor_name);
        let (bank, bank_name) = (pledge.pledgee_bank, &reply.pledgee_name);
        let principal = pledge.terms.map(|terms| terms.principal_yuan).unwrap_or_default();
        Self {
            tonnes: sentence!("{quantity} t of {instrument} of account {account} ({name})"),
            bank: sentence!("bank {bank} ({bank_name})"),
            principal_yuan: grouped(&principal),
            claim_yuan: grouped(&pledge.claim_yuan),
            low_claim_warning: low_claim_warning(&pledge.claim_yuan, &principal),
            plain_principal_yuan: principal,
            quantity: pledge.quantity_tco2e,
        }
    }

    fn security(&self) -> String {
        let Self { tonnes, bank, principal_yuan, .. } = self;
        sentence!("{tonnes} are currently pledged to {bank} for a loan of {principal_yuan} yuan")
    }
}

impl EffectLookup<'_> {
    async fn pledged(&self, pledge_id: u64) -> Result<Pledged, ClientError> {
        let consistency = self.global.consistency();
        let request = VerifyPledgeRequest { pledge_id, consistency };
        Ok(Pledged::of(self.reads.verify_pledge(request).await?))
    }

    pub(super) async fn activation(&self, pledge_id: u64) -> Effects {
        let consistency = self.global.consistency();
        let reply =
            self.reads.verify_pledge(VerifyPledgeRequest { pledge_id, consistency }).await?;
        let twins = self.with_same_contract(&reply.pledge.clone().unwrap_or_default()).await?;
        let Pledged { tonnes, bank, principal_yuan, .. } = Pledged::of(reply);
        let effect = sentence!(
            "{tonnes} are pledged to {bank} for a loan of {principal_yuan} yuan, until the bank \
             or a court releases them"
        );
        let warnings = twins.into_iter().map(|other| {
            sentence!("warning: pledge {other} has the same parties and the same contract, so check that this is not a repetition")
        });
        Ok([effect].into_iter().chain(warnings).collect())
    }

    /// Returns the other open pledges between the same parties under the same contract. One loan
    /// can have several pledges, such as one for each vintage, so the ledger accepts them.
    async fn with_same_contract(&self, pledge: &Pledge) -> Result<Vec<u64>, ClientError> {
        let request = ListPledgesRequest {
            pledgor_account: pledge.pledgor_account,
            pledgee_bank: pledge.pledgee_bank,
            open_only: true,
            page_size: 1_000,
            consistency: self.global.consistency(),
            ..Default::default()
        };
        // Case, spaces and character width do not make another contract.
        let contract = |of: &Pledge| -> String {
            let letters = of.terms.iter().flat_map(|it| it.contract.chars()).map(narrow);
            letters.filter(|it| !it.is_whitespace()).flat_map(char::to_lowercase).collect()
        };
        let open = self.reads.list_pledges(request).await?.pledges.into_iter();
        let same = open.filter_map(|it| it.pledge).filter(|it| contract(it) == contract(pledge));
        Ok(same.map(|it| it.pledge_id).filter(|id| *id != pledge.pledge_id).collect())
    }

    pub(super) async fn enforcement(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, principal_yuan, claim_yuan, low_claim_warning, .. } =
            self.pledged(pledge_id).await?;
        let effect = sentence!(
            "{tonnes} may then be sold until {bank} has recovered {claim_yuan} yuan; the loan \
             was {principal_yuan} yuan"
        );
        Ok([effect].into_iter().chain(low_claim_warning).collect())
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
        Ok(vec![self.pledged(pledge_id).await?.security()])
    }

    /// Describes a partial release. After a default, the remaining collateral only has to cover the
    /// claim, so a mistyped claim would let nearly all of it go.
    pub(super) async fn release(&self, pledge_id: u64, released: i64) -> Effects {
        let pledged = self.pledged(pledge_id).await?;
        let rest = grouped(pledged.quantity.saturating_sub(released).max(0));
        let mut effects = vec![pledged.security(), sentence!("{rest} t remain as collateral")];
        effects.extend(pledged.low_claim_warning);
        Ok(effects)
    }

    /// Describes the effect of a court freeze on a pledge.
    pub(super) async fn stay(&self, pledge_id: u64) -> Effects {
        let Pledged { tonnes, bank, .. } = self.pledged(pledge_id).await?;
        Ok(vec![sentence!("{bank} can then neither release nor enforce the pledge of {tonnes}")])
    }
}

/// The commands in which a bank states its claim.
#[derive(Clone, Copy)]
pub(crate) enum ClaimStep {
    Default,
    Correction,
}

/// Returns the effects of a bank's claim, and a warning if the claim is probably mistyped. The claim
/// is the amount that the bank may recover from selling the collateral.
pub(crate) async fn review_claim(
    global: &Global,
    pledge_id: u64,
    claim_yuan: &str,
    step: ClaimStep,
) -> anyhow::Result<(Vec<String>, Option<String>)> {
    let request = VerifyPledgeRequest { pledge_id, consistency: global.consistency() };
    let Pledged {
        tonnes, bank, principal_yuan, claim_yuan: previous, plain_principal_yuan, ..
    } = Pledged::of(global.reads()?.verify_pledge(request).await?);
    let warning = low_claim_warning(claim_yuan, &plain_principal_yuan);
    let claim_yuan = grouped(claim_yuan);
    let effects = vec![
        match step {
            ClaimStep::Default => {
                sentence!("{bank} declares the loan of {principal_yuan} yuan to be in default")
            }
            ClaimStep::Correction => sentence!("the previous claim of {previous} yuan is replaced"),
        },
        sentence!(
            "the bank claims {claim_yuan} yuan: once two registry officers agree, {tonnes} may \
             be sold until the claim is paid"
        ),
    ];
    Ok((effects, warning))
}

/// Returns whether a claim is below the outstanding debt, and therefore probably mistyped.
pub(crate) fn is_low_claim(claim_yuan: &str, principal_yuan: &str) -> bool {
    let amounts = parse_fen(claim_yuan).ok().zip(parse_fen(principal_yuan).ok());
    amounts.is_some_and(|(claim, principal)| claim > 0 && claim < principal)
}

fn low_claim_warning(claim_yuan: &str, principal_yuan: &str) -> Option<String> {
    is_low_claim(claim_yuan, principal_yuan).then(|| {
        let (claim_yuan, principal_yuan) = (grouped(claim_yuan), grouped(principal_yuan));
        sentence!(
            "warning: the claim of {claim_yuan} yuan is below the outstanding debt of \
             {principal_yuan} yuan. If it is mistyped, the bank must correct it at once. Once two \
             officers allow enforcement, paying it frees all the collateral"
        )
    })
}
