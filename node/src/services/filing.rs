//! Pledges by their reference in the movable-property register (动产融资统一登记). One filing
//! may cover several pledges, so a reference is compared and never refused.

use registry_ledger::{Ledger, Pledge, PledgeId, Reason, Rejection, SearchText};
use registry_proto::registry::{FilingMatch, VerifyPledgeRequest};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode_pledge::is_recognised;

const FIELD: &str = "filing_reference";
const MOST_OTHERS: usize = 100;

/// The pledge that a verification is about.
pub(super) struct Filed {
    pub(super) id: PledgeId,
    pub(super) matches: FilingMatch,
    /// Other recognised pledges with the reference.
    pub(super) others: Vec<u64>,
}

/// What somebody typed, if anything.
pub(super) fn reference(typed: &str) -> Result<Option<SearchText>, Rejection> {
    match typed {
        "" => Ok(None),
        _ => SearchText::of(&fields::line(typed, FIELD)?)
            .map_or_else(|| fields::missing(FIELD), |text| Ok(Some(text))),
    }
}

impl Filed {
    /// A firm finds its own alone.
    pub(super) fn find(
        ledger: &Ledger,
        caller: &Caller,
        asked: &VerifyPledgeRequest,
    ) -> Result<Self, Rejection> {
        let id = PledgeId(asked.pledge_id);
        let Some(reference) = reference(&asked.filing_reference)? else {
            return Ok(Self { id, matches: FilingMatch::Unspecified, others: Vec::new() });
        };
        let is_shown = |pledge: &&Pledge| caller.require_account(pledge.pledgor.0.into()).is_ok();
        let filed = || ledger.pledges_filed_as(&reference, PledgeId(0)).filter(is_shown);
        let best = || filed().max_by_key(|pledge| (is_recognised(pledge.state), pledge.id));
        let id = if id.0 == 0 { best().map(|pledge| pledge.id) } else { Some(id) };
        let id = id.ok_or_else(|| {
            Rejection::new(Reason::UnknownPledge, FIELD, "no pledge has this filing reference")
        })?;
        let is_same = filed().any(|pledge| pledge.id == id);
        let others = filed().filter(|pledge| pledge.id != id && is_recognised(pledge.state));
        Ok(Self {
            id,
            matches: if is_same { FilingMatch::Same } else { FilingMatch::Other },
            others: others.map(|pledge| pledge.id.0).take(MOST_OTHERS).collect(),
        })
    }
}
