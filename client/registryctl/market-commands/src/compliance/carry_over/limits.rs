//! Carry-over limits: shows one firm's limit, and proposes the limits of the firms in a file.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    CarryOverFigures, CarryOverLimits, GetCarryOverLimitReply, GetCarryOverLimitRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{exit, files, own, preview, proposals};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::{say, sentence};
use registry_support::errors::{Alarm, Place, Usage};

use super::{MAX_ITEMS_PER_PROPOSAL, file, view};

#[derive(Debug, Args)]
pub struct Limit {
    /// Number of the account. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Instrument to carry over to, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    to: String,
}

#[derive(Debug, Args)]
pub struct FixLimits {
    /// File of the firms, CSV or xlsx.
    ///
    /// The columns account_id, sector (power, steel, cement or aluminium) and net_sold_tco2e (net
    /// sales in the exchange's books) are required. Two columns are optional. taken_over_tco2e is
    /// the firm's holding according to an earlier system, for use if this registry does not have
    /// the firm's whole history. apply_until_date is an application deadline for this firm alone.
    file: PathBuf,
    /// Instrument to carry over to, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    to: String,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    /// Only compare the file with the registry's figures; nothing is proposed.
    #[arg(long)]
    dry_run: bool,
}

impl Limit {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let reply = standing(global, account_id, &self.to).await?;
        let record = Record::default().with("account_id", account_id);
        let page = Page::default()
            .one(record.and(view::standing(&reply)))
            .list("fixed", reply.fixed.as_slice(), view::limit)
            .stamp(stamp(reply.stamp));
        let unfixed = "the registry has not set this firm's carry-over limit yet, so the firm cannot \
             apply yet";
        Ok(match (exclusion(&reply), &reply.fixed) {
            (Some((_, why)), _) => page.with_headline(why),
            (None, None) => page.with_headline(unfixed.to_owned()),
            (None, Some(_)) => page,
        })
    }
}

async fn standing(global: &Global, account_id: u64, to: &str) -> Result<GetCarryOverLimitReply> {
    let (to_instrument, consistency) = (to.to_owned(), global.consistency());
    let request = GetCarryOverLimitRequest { account_id, to_instrument, consistency };
    Ok(global.reads()?.get_carry_over_limit(request).await?)
}

/// Returns the reason code and the explanation if a firm may not carry allowances over.
fn exclusion(standing: &GetCarryOverLimitReply) -> Option<(&'static str, String)> {
    if !standing.is_emitter {
        return Some((
            "ACCOUNT_KIND",
            "the account holder is not an emitter, so it cannot carry allowances over".to_owned(),
        ));
    }
    let year = standing.missed_years.first()?;
    Some((
        "DEADLINE_MISSED",
        sentence!(
            "the firm missed the surrender deadline for {year}, so it cannot carry allowances \
             over"
        ),
    ))
}

/// The firms of a file, grouped by the result of comparing them with the registry's records.
#[derive(Default)]
struct Compared {
    firms: Vec<CarryOverFigures>,
    excluded: Vec<Record>,
    differing: Vec<Record>,
}

impl Compared {
    fn add(&mut self, firm: CarryOverFigures, standing: &GetCarryOverLimitReply) {
        let line = Record::default().with("account_id", firm.account_id);
        if let Some((reason, why)) = exclusion(standing) {
            self.excluded.push(line.with_words("reason", reason, why));
        } else if firm.taken_over {
            self.firms.push(firm);
        } else if firm.net_sold_tco2e == standing.net_sold_tco2e {
            self.firms.push(CarryOverFigures { held_tco2e: standing.held_tco2e, ..firm });
        } else {
            self.differing.push(
                line.with("exchange_net_sold_tco2e", firm.net_sold_tco2e.to_string())
                    .with("registry_net_sold_tco2e", standing.net_sold_tco2e.to_string()),
            );
        }
    }
}

impl FixLimits {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let table = files::table(&self.file, file::read)?;
        // Reuse one connection, because there may be thousands of requests.
        let global = &global.holding(global.connector()?);
        let (mut compared, mut cut_off_date) = (Compared::default(), String::new());
        for (row, firm) in table.rows.into_iter().enumerate() {
            let (line, file) = (table.lines.of(row).unwrap_or_default(), &table.file);
            let standing = standing(global, firm.account_id, &self.to).await;
            let standing = standing.with_context(|| Place(say!("line {line} of {file}")))?;
            compared.add(firm, &standing);
            cut_off_date = standing.cut_off_date;
        }
        let Compared { firms, excluded, differing } = compared;
        let unequal = differing.len();
        let summary = Record::default()
            .with("to_instrument", self.to.as_str())
            .with("cut_off_date", cut_off_date.as_str())
            .with("firm_count", firms.len());
        let page =
            Page::default().one(summary).many("excluded", excluded).many("differing", differing);
        if unequal > 0 {
            return Ok(page.with_alarm(Alarm {
                text: sentence!(
                    "nothing was proposed; firms whose net sales differ from the registry's \
                     figures: {unequal}"
                ),
                exit_code: exit::REJECTED,
                hint: "compare these firms' trades with the exchange's records, or remove the \
                     firms from the file"
                    .to_owned(),
            }));
        }
        if self.dry_run || (preview::is_wanted(global) && !firms.is_empty()) {
            return Ok(page.list("firms", &firms, view::figures));
        }
        if firms.is_empty() {
            bail!(Usage(
                "no firm in the file may carry allowances over; --dry-run shows why".to_owned()
            ));
        }
        let order = |firms: &[CarryOverFigures]| {
            Command::CarryOverLimits(CarryOverLimits {
                to_instrument: self.to.clone(),
                cut_off_date: cut_off_date.clone(),
                firms: firms.to_vec(),
                document: self.document.clone(),
            })
        };
        proposals::propose_each(
            global,
            page,
            firms.chunks(MAX_ITEMS_PER_PROPOSAL).map(order).collect(),
        )
        .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_firm_that_may_and_whose_figures_agree_or_are_taken_over_gets_a_limit() {
        let own = GetCarryOverLimitReply {
            held_tco2e: 900,
            net_sold_tco2e: -5,
            is_emitter: true,
            ..Default::default()
        };
        let firm = |account_id, net_sold_tco2e| CarryOverFigures {
            account_id,
            net_sold_tco2e,
            ..Default::default()
        };
        let mut compared = Compared::default();
        compared.add(firm(1, -5), &own);
        compared.add(firm(2, 5), &own);
        compared.add(CarryOverFigures { taken_over: true, held_tco2e: 7, ..firm(3, 5) }, &own);
        compared.add(firm(4, -5), &GetCarryOverLimitReply { is_emitter: false, ..own.clone() });
        compared.add(firm(5, 5), &GetCarryOverLimitReply { missed_years: vec![2024], ..own });
        let held: Vec<_> = compared.firms.iter().map(|of| (of.account_id, of.held_tco2e)).collect();
        assert_eq!(held, [(1, 900), (3, 7)]);
        let named =
            |lines: &[Record]| Vec::from_iter(lines.iter().map(|of| of.words("account_id")));
        assert_eq!(named(&compared.differing), ["2"]);
        assert_eq!(named(&compared.excluded), ["4", "5"]);
    }
}
