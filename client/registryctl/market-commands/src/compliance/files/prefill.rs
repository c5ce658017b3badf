//! Fills a step's rows from the registry, for `year prepare` and `year submit --from-registry`.

use std::collections::HashMap;

use anyhow::{Result, bail};
use registry_client::proto::{
    Consistency, Emitter, FirmRow, ForecastBasis, ListComplianceRequest, ListDeclarationsRequest,
    ListFirmsRequest, Surrender, SurrenderState,
};
use registry_client::{ClientError, ReadClient};
use registry_command_context::global::Global;
use registry_market_files::emissions::yearly_figures;
use registry_presentation::say;
use registry_support::errors::Usage;

use super::approved::wait_until_applied;
use super::content::Content;
use super::step::Step;

const FRESH: Consistency = Consistency::Linearizable;

/// A firm that belongs in a step's file, with the figures that the registry knows.
pub(super) struct Entry {
    pub(super) uscc: String,
    pub(super) name: String,
    /// The firm's installations and verified figures.
    pub(super) emitter: Emitter,
    pub(super) quantity_tco2e: Option<i64>,
    pub(super) surrender: Option<Surrender>,
}

/// Returns the entries of a step, in order of credit code.
pub(super) async fn entries(
    reads: &ReadClient,
    step: Step,
    province: u32,
    year: u32,
) -> Result<Vec<Entry>> {
    wait_until_applied(reads, province).await?;
    let firms = emitters(reads, province, year).await?;
    let entry = |account: u64, quantity_tco2e| {
        let emitter: &Emitter = firms.get(&account)?;
        let firm = emitter.firm.clone()?;
        let (uscc, name, emitter) = (firm.uscc, firm.name, emitter.clone());
        Some(Entry { uscc, name, emitter, quantity_tco2e, surrender: None })
    };
    let mut entries: Vec<Entry> = match step {
        Step::Emitters => firms.keys().filter_map(|account| entry(*account, None)).collect(),
        Step::PreAllocation => {
            let planned = |it: &Emitter| {
                it.is_pre_allocation_planned.then_some(it.planned_pre_allocation_tco2e)
            };
            firms.iter().filter_map(|(account, it)| entry(*account, planned(it))).collect()
        }
        Step::VerifiedEmissions => {
            let entries = firms.keys().filter_map(|account| entry(*account, None)).collect();
            with_emissions(reads, province, year, entries).await?
        }
        Step::Deductions => Vec::new(),
        Step::FinalAllocation => {
            let allocations = allocations(reads, province, year).await?.into_iter();
            let entries = allocations.filter_map(|(account, tonnes)| entry(account, tonnes));
            // Without verified figures for its installations, a firm's allocation is an estimate.
            let exact = |it: Entry| match it.emitter.verified.is_empty() {
                true => Entry { quantity_tco2e: None, ..it },
                false => it,
            };
            entries.map(exact).collect()
        }
        Step::Notices | Step::Certificates => {
            let obligations = reads.all_obligations(year, province, false, FRESH).await?;
            let due =
                obligations.iter().filter(|it| step == Step::Notices || it.shortfall_tco2e == 0);
            due.filter_map(|it| entry(it.account_id, Some(it.obligation_tco2e))).collect()
        }
        Step::SurrenderDecisions => {
            let mut entries = Vec::new();
            for surrender in pending(reads, province, year).await? {
                match entry(surrender.account_id, Some(surrender.quantity_tco2e)) {
                    Some(entry) => entries.push(Entry { surrender: Some(surrender), ..entry }),
                    None => registry_command_context::notes::warn(&say!(
                        "application {} is left out, because its firm has moved to another \
                         province; decide it with `compliance approve` or `compliance decline`",
                        surrender.surrender_id
                    )),
                }
            }
            entries
        }
    };
    entries.sort_by(|a, b| a.uscc.cmp(&b.uscc));
    Ok(entries)
}

/// Fills in each firm's verified emissions, or else the sums of its monthly declarations.
async fn with_emissions(
    reads: &ReadClient,
    province: u32,
    year: u32,
    mut entries: Vec<Entry>,
) -> Result<Vec<Entry>> {
    let obligations = reads.all_obligations(year, province, false, FRESH).await?;
    let verified: HashMap<_, _> =
        obligations.iter().map(|it| (it.account_id, it.obligation_tco2e)).collect();
    let mut has_declared = false;
    for Entry { emitter, quantity_tco2e, .. } in &mut entries {
        let account_id = emitter.firm.as_ref().map_or(0, |it| it.account_id);
        *quantity_tco2e = verified.get(&account_id).copied();
        if quantity_tco2e.is_none() && !emitter.installations.is_empty() {
            let request = ListDeclarationsRequest {
                account_id,
                province,
                year,
                page_size: 1_000,
                ..Default::default()
            };
            let (declarations, _) = reads.all_declarations(request).await?;
            (emitter.verified, *quantity_tco2e) =
                yearly_figures(&emitter.installations, &declarations);
            has_declared |= emitter.verified.iter().any(|it| it.activity.is_some());
        }
    }
    if has_declared {
        registry_command_context::notes::warn(
            "for firms that are not verified yet, the workbook has their own declared figures; \
             compare them with the verification reports",
        );
    }
    Ok(entries)
}

/// Returns the rows of a step for which the registry knows every figure.
pub(super) async fn content(
    global: &Global,
    step: Step,
    province: u32,
    year: u32,
) -> Result<Content> {
    if matches!(
        step,
        Step::Emitters | Step::PreAllocation | Step::VerifiedEmissions | Step::Deductions
    ) {
        let text = "this step needs a file, because the registry does not know its figures";
        bail!(Usage(text.to_owned()));
    }
    let entries = entries(&global.reads()?, step, province, year).await?;
    // The rows get the line numbers that they have in the workbook from `year prepare`.
    let rows =
        (2..).zip(entries).map(|(line, Entry { uscc, name, quantity_tco2e, surrender, .. })| {
            let Some(quantity_tco2e) = quantity_tco2e else {
                bail!(Usage(say!(
                    "the registry cannot compute the allocation of {uscc}, because a factor or the \
                 verified figures of its installations are missing; complete the file from `year \
                 prepare`, and submit that file"
                )));
            };
            let surrender_id = surrender.map_or(0, |it| it.surrender_id);
            Ok((FirmRow { line, uscc, quantity_tco2e, surrender_id, ..Default::default() }, name))
        });
    Ok(Content::new(rows.collect::<Result<Vec<_>>>()?))
}

fn first_page(province: u32, year: u32) -> ListFirmsRequest {
    ListFirmsRequest { province, year, ..Default::default() }
}

/// Returns the province's firms by account.
async fn emitters(
    reads: &ReadClient,
    province: u32,
    year: u32,
) -> Result<HashMap<u64, Emitter>, ClientError> {
    let (mut request, mut firms) = (first_page(province, year), HashMap::new());
    loop {
        let page = reads.list_emitters(request).await?;
        let keyed = |it: Emitter| Some((it.firm.as_ref()?.account_id, it));
        firms.extend(page.emitters.into_iter().filter_map(keyed));
        if page.next_after_account_id <= request.after_account_id {
            return Ok(firms);
        }
        request.after_account_id = page.next_after_account_id;
    }
}

/// Returns the accounts with verified emissions. Each has its recorded final allocation, or else its
/// allocation by the plan if no factor is missing.
async fn allocations(
    reads: &ReadClient,
    province: u32,
    year: u32,
) -> Result<Vec<(u64, Option<i64>)>, ClientError> {
    let (mut request, mut allocations) = (first_page(province, year), Vec::new());
    loop {
        let page = reads.list_forecasts(request).await?;
        for it in page.forecasts.iter().filter(|it| it.basis() == ForecastBasis::Verified) {
            let allocation = it.allocation.filter(|_| it.missing_factors.is_empty());
            let tonnes = allocation.map(|estimate| estimate.expected_tco2e);
            allocations.extend(it.firm.as_ref().map(|firm| (firm.account_id, tonnes)));
        }
        if page.next_after_account_id <= request.after_account_id {
            return Ok(allocations);
        }
        request.after_account_id = page.next_after_account_id;
    }
}

async fn pending(
    reads: &ReadClient,
    province: u32,
    year: u32,
) -> Result<Vec<Surrender>, ClientError> {
    let mut request = ListComplianceRequest { province, page_size: 1_000, ..Default::default() };
    let mut pending = Vec::new();
    loop {
        let page = reads.list_surrenders(request).await?;
        let is_pending = |it: &Surrender| it.year == year && it.state() == SurrenderState::Pending;
        pending.extend(page.surrenders.into_iter().filter(is_pending));
        if page.next_after_id <= request.after_id {
            return Ok(pending);
        }
        request.after_id = page.next_after_id;
    }
}
