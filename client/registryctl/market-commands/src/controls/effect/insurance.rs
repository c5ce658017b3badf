//! The effects of an insurer's orders. An insurer reads a pledge through its own list, because it is
//! not a party to the pledge.

use registry_client::amount::parse_fen;
use registry_client::proto::{Pledge, TakeOverClaimRequest, WaiveClaimRequest};
use registry_client::{ClientError, ReadClient};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::order::refused;
use crate::pledge::products_view::outstanding_yuan;

/// The claim of an insured pledge that is in default.
struct Claim {
    pledge: Pledge,
    outstanding_yuan: String,
    is_taken_over: bool,
}

/// Returns the claim, or the reason why the insurer cannot act on the pledge.
async fn claim(
    reads: &ReadClient,
    insurer: u64,
    id: u64,
) -> Result<Result<Claim, String>, ClientError> {
    let Some(insured) = reads.insured_pledge(insurer, id).await? else {
        return Ok(Err(sentence!("account {insurer} is not the insurer of pledge {id}")));
    };
    let outstanding = insured.pledge.as_ref().and_then(outstanding_yuan);
    let pledge = insured.pledge.and_then(|it| it.pledge).unwrap_or_default();
    let is_taken_over = !insured.paid_yuan.is_empty();
    Ok(match outstanding {
        Some(outstanding_yuan) => Ok(Claim { pledge, outstanding_yuan, is_taken_over }),
        None => Err(sentence!("pledge {id} is not in default")),
    })
}

pub(crate) async fn claim_taken_over(reads: &ReadClient, order: &TakeOverClaimRequest) -> Effects {
    let (insurer, id) = (order.account_id, order.pledge_id);
    let claim = match claim(reads, insurer, id).await? {
        Ok(claim) => claim,
        Err(why) => return Ok(refused(&why)),
    };
    let yuan = grouped(&claim.outstanding_yuan);
    if claim.is_taken_over {
        return Ok(refused(&sentence!("the claim of pledge {id} is already taken over")));
    }
    if parse_fen(&order.amount_yuan).ok() != parse_fen(&claim.outstanding_yuan).ok() {
        return Ok(refused(&sentence!(
            "the amount must equal the outstanding claim of {yuan} yuan"
        )));
    }
    let Pledge { pledgor_account: firm, pledgee_bank: bank, instrument, .. } = &claim.pledge;
    let tonnes = grouped(claim.pledge.quantity_tco2e);
    Ok(vec![
        sentence!("account {insurer} pays {yuan} yuan to bank {bank}, from its money at that bank"),
        sentence!(
            "the insurer then holds the claim against account {firm}, with {tonnes} t of \
             {instrument} as collateral"
        ),
    ])
}

pub(crate) async fn claim_waived(reads: &ReadClient, order: &WaiveClaimRequest) -> Effects {
    let (insurer, id) = (order.account_id, order.pledge_id);
    let claim = match claim(reads, insurer, id).await? {
        Ok(claim) => claim,
        Err(why) => return Ok(refused(&why)),
    };
    if !claim.is_taken_over {
        return Ok(refused(&sentence!("the claim of pledge {id} is not taken over yet")));
    }
    let Pledge { pledgor_account: firm, instrument, .. } = &claim.pledge;
    let (yuan, tonnes) = (grouped(&claim.outstanding_yuan), grouped(claim.pledge.quantity_tco2e));
    Ok(vec![
        sentence!("account {insurer} gives up an outstanding claim of {yuan} yuan"),
        sentence!("{tonnes} t of {instrument} are released to account {firm}, and the pledge ends"),
    ])
}
