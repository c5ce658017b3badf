//! `pledge portfolio`: a bank's loans at the last close, and after a price fall.

mod loan;
#[cfg(test)]
mod tests;
mod view;
mod workbook;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::verify_pledges_reply::Outcome;
use registry_client::proto::{
    AssumedFall, Consistency, ListPledgesReply, ListPledgesRequest, PledgeStatus, Stamp,
};
use registry_client::{BEIJING, ReadClient};
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language;
use registry_presentation::output::Page;
use registry_presentation::views::stamp;
use registry_support::output_file::{self, Audience};
use time::{Duration, OffsetDateTime};

use self::loan::Loan;

/// The greatest age of a price on which the registry lets a contract be based.
const PRICE_LIFE: Duration = Duration::days(10);
const OLD_PRICE: &str = "Some prices are more than ten days old. Check each loan's price dates.";
const NO_CLOSE: &str = "Some collateral has no settled close, and is valued at zero.";
const NO_MARGIN_PRICE: &str = "Some collateral has no margin price yet, so the close is used \
     instead. The registry makes no new margin call until there is a margin price.";
const COURT_STAY: &str =
    "A court has frozen some collateral. Its value is still counted in the cover.";
const LOW_CLAIM: &str = "A declared claim is below its loan's outstanding debt, so the cover may be \
     overstated. If the claim is mistaken, correct it with `pledge correct-claim`.";

#[derive(Debug, Args)]
pub struct Portfolio {
    /// Code of the settlement bank, as `bank list` shows it. Default for a bank: its own code.
    #[arg(long)]
    bank: Option<u32>,
    /// Assumed fall of all prices in per cent, from 0 to 100, with at most two decimals.
    #[arg(long, value_name = "PERCENT", default_value = "10", value_parser = percentage)]
    fall: Percentage,
    /// Workbook to write instead of showing the entries. Its name must end in .xlsx. A workbook is
    /// always confirmed by a quorum, even with --stale-ok.
    #[arg(long, value_name = "FILE", value_parser = files::workbook_name)]
    out: Option<PathBuf>,
}

/// A share in basis points. A form would ask for a whole number if the flag had a plain integer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Percentage(u32);

fn percentage(text: &str) -> Result<Percentage, &'static str> {
    match parse_fen(text.strip_suffix(['%', '％']).unwrap_or(text)).map(u32::try_from) {
        Ok(Ok(bp @ ..=10_000)) => Ok(Percentage(bp)),
        _ => Err("the price fall must be a percentage from 0 to 100, such as 12.5"),
    }
}

/// The valuation of all loans of one bank.
#[derive(Debug, Default)]
struct Report {
    bank: u32,
    fall_percent: String,
    loans: Vec<Loan>,
    offer_count: usize,
    warnings: BTreeSet<&'static str>,
    /// The stamp of the first page, or of a stale page if there is one.
    stamp: Option<Stamp>,
}

impl Portfolio {
    pub(crate) fn writes_a_file(&self) -> bool {
        self.out.is_some()
    }

    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let Some(path) = &self.out else { return view::page(&self.read(global).await?) };
        // A file outlives any warning that its content may be out of date.
        let report = self.read(&Global { stale_ok: false, ..global.clone() }).await?;
        let book =
            language::reading(language::of_files(global.lang), || workbook::encode(&report))?;
        output_file::replace(path, &book, Audience::Owner)?;
        let totals = view::totals(&report)?.with("file", path.display().to_string());
        Ok(view::summary(&report, totals).stamp(stamp(report.stamp)))
    }

    async fn read(&self, global: &Global) -> Result<Report> {
        let (bank, reads) = (own::bank(self.bank, global)?, global.reads()?);
        let mut report =
            Report { bank, fall_percent: format_fen(self.fall.0.into()), ..Report::default() };
        let mut after_pledge_id = 0;
        loop {
            let request = ListPledgesRequest {
                pledgor_account: 0,
                pledgee_bank: bank,
                open_only: true,
                after_pledge_id,
                page_size: 1_000,
                consistency: global.consistency(),
                fall: Some(AssumedFall { fall_bp: self.fall.0 }),
            };
            let reply = reads.list_pledges(request).await?;
            after_pledge_id = reply.next_after_pledge_id;
            report.add_page(reply)?;
            if after_pledge_id == 0 {
                // Loans in default have no distance, and therefore come first.
                report
                    .loans
                    .sort_by_cached_key(|it| parse_fen(&it.exposure.fall_to_warning_percent).ok());
                report.name_pledgors(&reads, global.freshness()).await?;
                return Ok(report);
            }
        }
    }
}

impl Report {
    /// Verifies one pledge of each borrower, because a list of pledges has no names.
    async fn name_pledgors(&mut self, reads: &ReadClient, consistency: Consistency) -> Result<()> {
        let pledges: BTreeMap<u64, u64> =
            self.loans.iter().map(|it| (it.pledge.pledgor_account, it.pledge.pledge_id)).collect();
        let ids: Vec<u64> = pledges.values().copied().collect();
        let outcomes = reads.verify_pledges(&ids, consistency).await?;
        let by_account: BTreeMap<u64, Outcome> = pledges.into_keys().zip(outcomes).collect();
        for loan in &mut self.loans {
            if let Some(Outcome::Verified(reply)) = by_account.get(&loan.pledge.pledgor_account) {
                loan.pledgor_name.clone_from(&reply.pledgor_name);
            }
        }
        Ok(())
    }

    fn add_page(&mut self, reply: ListPledgesReply) -> Result<()> {
        let at = reply.stamp.unwrap_or_default();
        if self.stamp.is_none() || at.stale {
            self.stamp = Some(at);
        }
        let now = OffsetDateTime::from_unix_timestamp(at.ledger_time_ms.div_euclid(1_000))?;
        let oldest_date = now.saturating_sub(PRICE_LIFE).to_offset(BEIJING).date().to_string();
        let is_old = |date: &str| !date.is_empty() && date < oldest_date.as_str();
        let basis = reply.margin_basis.as_ref().filter(|basis| basis.uses_margin_prices);
        for entry in reply.pledges {
            let (pledge, value) =
                (entry.pledge.unwrap_or_default(), entry.value.unwrap_or_default());
            if value.claim_taken_over {
                continue;
            }
            if matches!(pledge.status(), PledgeStatus::Proposed | PledgeStatus::Accepted) {
                self.offer_count += 1;
                continue;
            }
            let margin_price = basis.and_then(|basis| {
                basis.prices.iter().find(|of| of.instrument == pledge.instrument)
            });
            let loan = Loan::new(pledge, value, margin_price)?;
            let warnings = [
                (is_old(&loan.value.price_date) || is_old(&loan.margin_price.date), OLD_PRICE),
                (loan.value.price_date.is_empty(), NO_CLOSE),
                (basis.is_some() && margin_price.is_none(), NO_MARGIN_PRICE),
                (loan.pledge.court_stays > 0, COURT_STAY),
                (loan.has_low_claim(), LOW_CLAIM),
            ];
            self.warnings
                .extend(warnings.into_iter().filter_map(|(applies, text)| applies.then_some(text)));
            self.loans.push(loan);
        }
        Ok(())
    }
}
