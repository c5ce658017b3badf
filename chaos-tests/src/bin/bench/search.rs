//! Compares the latency of a search for encumbrances with the latency of one verification.

use std::path::Path;
use std::time::Instant;

use anyhow::ensure;
use comfy_table::Table;
use registry_chaos_tests::pledging::{allow_searches, offer};
use registry_client::proto::SearchEncumbrancesRequest;
use registry_client::{FirmClient, PledgeSearchClient};
use serde::Serialize;

use crate::bed::{Bed, DISTANCE};
use crate::measure::percentile_ms;
use crate::report::{right_from, table, tenths};
use crate::size::Size;
use crate::target::Target;
use crate::verify::{self, PLEDGEE, PLEDGOR, verify_one};

const MAX_RATIO: f64 = 1.5;
const MAX_PLEDGES: u64 = 100;
const MAX_ROUNDS: u64 = 100;

/// The median latencies of a bank that knows only the nodes of one city.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct SearchLatency {
    city: &'static str,
    verification_p50_ms: f64,
    search_p50_ms: f64,
    ratio: f64,
    #[serde(flatten)]
    target: Target,
}

pub(crate) async fn run(out: &Path, size: &Size) -> anyhow::Result<Vec<SearchLatency>> {
    let bed = Bed::start(out, "search", DISTANCE).await?;
    verify::pledges(&bed, &Size { pledges: size.pledges.min(MAX_PLEDGES), ..size.clone() }).await?;
    let firm = bed.cluster.connect_as(&format!("firm-{PLEDGOR}"))?;
    allow_searches(&PledgeSearchClient::new(firm.clone()), PLEDGOR, PLEDGEE).await?;
    let (firm, mut measured) = (FirmClient::new(firm), Vec::new());
    for city in ["shanghai", "wuhan"] {
        measured.push(measure(&bed, &firm, city, size).await?);
    }
    bed.stop().await?;
    Ok(measured)
}

/// Alternates verifications and searches, so that other work on the machine affects both equally.
async fn measure(
    bed: &Bed,
    firm: &FirmClient,
    city: &'static str,
    size: &Size,
) -> anyhow::Result<SearchLatency> {
    let nodes = bed.cluster.nodes_in(city);
    let bank = PledgeSearchClient::new(bed.cluster.connect_to(&format!("bank-{PLEDGEE}"), &nodes)?);
    let close = verify::close()?;
    let (mut verifications, mut searches, mut last_event) = (Vec::new(), Vec::new(), 0);
    for _ in 0..size.light_verifications.min(MAX_ROUNDS) {
        // An unchanged report would be reused, which is cheaper than recording a new event.
        firm.propose_pledge(offer(PLEDGOR, PLEDGEE, 1, &close)).await?;
        verifications.push(verify_one(bank.reads(), 1).await?);
        let sent = Instant::now();
        let request = SearchEncumbrancesRequest { account_id: PLEDGOR, ..Default::default() };
        let event = bank.search_encumbrances(request).await?.event;
        searches.push(sent.elapsed());
        ensure!(event > last_event, "the report of event {event} was reused after a new offer");
        last_event = event;
    }
    let verification_p50_ms = percentile_ms(&mut verifications, 0.5);
    let search_p50_ms = percentile_ms(&mut searches, 0.5);
    let ratio = search_p50_ms / verification_p50_ms;
    let target = Target::new(format!("<= {MAX_RATIO}x"), ratio <= MAX_RATIO);
    let target = if size.smoke { target.unjudged() } else { target };
    Ok(SearchLatency { city, verification_p50_ms, search_p50_ms, ratio, target })
}

pub(crate) fn table_of(lines: &[SearchLatency]) -> Table {
    let mut table =
        table(["search from", "verification p50 ms", "search p50 ms", "ratio", "target", "met"]);
    for line in lines {
        table.add_row([
            line.city.to_owned(),
            tenths(line.verification_p50_ms),
            tenths(line.search_p50_ms),
            format!("{:.2}", line.ratio),
            line.target.target.clone(),
            line.target.met_in_words().to_owned(),
        ]);
    }
    right_from(&mut table, 1);
    table
}
