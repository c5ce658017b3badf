//! Tells the user when their rights limit a result, so that an empty list does not pass for a clean
//! record. The note follows from the RPCs that a command called and from the nodes' access table.

use std::collections::BTreeSet;

use anyhow::Result;
use registry_client::record_calls;
use registry_presentation::output::Page;
use registry_proto::access::{OTHER_CALLS, Scope};

use crate::global::Global;
use crate::notes;

const OWN_RECORDS: &str = "This result shows only the records that your organisation may see.";
const OWN_PLEDGES: &str = "This result shows only your bank's business. To include a borrower's \
     pledges to other banks, search for its encumbrances (`pledge search`).";

/// Runs a read, and adds a note to its result if the caller's rights limited the result.
pub async fn with_note(global: &Global, read: impl Future<Output = Result<Page>>) -> Result<Page> {
    let (page, calls) = record_calls(read).await;
    let page = page?;
    // Finding the role reads the certificate's file, which most public reads can avoid.
    if own_reads(&calls).next().is_none() {
        return Ok(page);
    }
    let Some(note) = global.role().and_then(|role| note(&role, &calls)) else { return Ok(page) };
    if page.is_empty() {
        // The command has already printed its records line by line.
        notes::tell(note);
        return Ok(page);
    }
    Ok(page.with_scope_note(note))
}

/// Iterates over the called methods, each with the roles to which it returns only their own records.
fn own_reads(calls: &BTreeSet<&'static str>) -> impl Iterator<Item = (&'static str, &'static str)> {
    OTHER_CALLS.iter().filter(|rule| calls.contains(rule.rpc)).flat_map(|rule| {
        let method = rule.rpc.rsplit('/').next().unwrap_or_default();
        let limited = rule.allowed.iter().filter(|(_, scope)| *scope == Scope::Own);
        limited.map(move |(role, _)| (method, role.as_str()))
    })
}

fn note(role: &str, calls: &BTreeSet<&'static str>) -> Option<&'static str> {
    let methods: Vec<&str> = own_reads(calls)
        .filter(|(_, limited)| *limited == role)
        .map(|(method, _)| method)
        .collect();
    let is_bank = role == "bank";
    if is_bank && methods.iter().any(|method| matches!(*method, "ListPledges" | "GetOverview")) {
        return Some(OWN_PLEDGES);
    }
    // A bank sees only a part of an account. Other roles get a single record in full or not at all.
    let is_partial =
        |method: &&str| is_bank || !(method.starts_with("Get") || method.starts_with("Verify"));
    methods.iter().any(is_partial).then_some(OWN_RECORDS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_result_that_the_role_sees_in_part_has_a_note() {
        for (role, rpc, expected) in [
            ("bank", "registry.v1.PledgeService/ListPledges", Some(OWN_PLEDGES)),
            ("bank", "registry.v1.QueryService/GetOverview", Some(OWN_PLEDGES)),
            ("bank", "registry.v1.QueryService/GetPeriodStatement", Some(OWN_RECORDS)),
            ("firm", "registry.v1.PledgeService/ListPledges", Some(OWN_RECORDS)),
            ("province", "registry.v1.AccountService/FindAccounts", Some(OWN_RECORDS)),
            ("firm", "registry.v1.QueryService/GetOverview", None),
            ("auditor", "registry.v1.PledgeService/ListPledges", None),
            ("bank", "registry.v1.PriceService/ListDailyPrices", None),
        ] {
            assert_eq!(note(role, &BTreeSet::from([rpc])), expected, "{role} {rpc}");
        }
    }
}
