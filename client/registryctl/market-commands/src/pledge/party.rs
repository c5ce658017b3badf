//! The pledge commands of the pledgor, the pledgee and the exchange.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::proto::bank_order::Order as BankOrder;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    AddToPledgeRequest, DeclareDefaultRequest, OfferSubstitutionRequest, PayClaimRequest,
    PledgeRequest, PledgeStatus, ReleasePledgeRequest, SellPledgedRequest, SubstitutionTerms,
    TakeProceedsRequest,
};
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{confirmation, files, notes};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::Usage;
use sha2::{Digest as _, Sha256};

use super::bank_order::show_or_propose;
use super::{PledgeVersion, stepped, view};
use crate::cash::bank::in_yuan;
use crate::controls::effect::{self, ClaimStep};
use crate::dry_run;
use crate::holder::account::From;
use crate::holder::order::{self, SecondPerson};
use crate::settlement::day;

/// The closing price at which a contract values its collateral.
#[derive(Debug, Default, Args)]
pub(super) struct Reference {
    /// Closing price at which the collateral is valued, in yuan per tonne. Default: the last close.
    #[arg(long, requires = "reference_date")]
    reference_price: Option<String>,
    /// Day of the closing price in --reference-price, YYYY-MM-DD.
    #[arg(long, requires = "reference_price")]
    reference_date: Option<Day>,
}

/// The price thresholds of a pledge contract.
#[derive(Debug, Args)]
pub(super) struct Lines {
    /// Warning line (警戒线), in yuan per tonne. If the margin price is below this line, the firm
    /// gets a margin call.
    #[arg(long)]
    pub(super) warning_price: String,
    /// Disposal line (处置线), in yuan per tonne, if the contract has one.
    ///
    /// The registry only records this price. If the contract makes a fall below it a cause of
    /// default, the bank uses `pledge early-default`.
    #[arg(long, default_value = "0", hide_default_value = true)]
    pub(super) disposal_price: String,
}

/// The allowances offered as collateral.
#[derive(Debug, Args)]
pub(super) struct Tonnes {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    pub(super) instrument: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    pub(super) quantity: i64,
    /// Time for the other party to accept, such as 12h or 2d. Default: 1 day. Maximum: 30 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "time_to_live_ms")]
    time_to_live: Option<Period>,
    /// The value of --time-to-live as a number of milliseconds.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    time_to_live_ms: i64,
}

#[derive(Debug, Args)]
pub struct Add {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Position from which the collateral is taken.
    #[arg(long, value_enum)]
    from: From,
    /// Whole tonnes to add.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Release {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Whole tonnes to release, at least 1.
    #[arg(long)]
    quantity: Option<i64>,
    /// Release all the collateral, which ends the pledge.
    #[arg(long, conflicts_with = "quantity")]
    all: bool,
}

#[derive(Debug, Args)]
pub struct Substitute {
    #[command(flatten)]
    seen: PledgeVersion,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Position from which the collateral is taken.
    #[arg(long, value_enum)]
    from: From,
    #[command(flatten)]
    reference: Reference,
    #[command(flatten)]
    lines: Lines,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Pay {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Amount in yuan with at most two decimals, up to the outstanding claim.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Default {
    #[command(flatten)]
    seen: PledgeVersion,
    /// Amount that the firm owes the bank, in yuan with at most two decimals.
    #[arg(long, allow_hyphen_values = true)]
    claim: String,
    /// File with the evidence of the default. Only its hash is sent and stored, so keep the file.
    #[arg(long)]
    evidence: PathBuf,
}

#[derive(Debug, Args)]
pub struct Sell {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
    /// Settlement day, YYYY-MM-DD. That day must be open.
    #[arg(long)]
    date: Day,
    /// CSV file with exactly one trade, in the same format as for `day submit`.
    ///
    /// The seller must be the pledgor, and seller_bank must be the lending bank.
    #[arg(long)]
    trade: PathBuf,
}

#[derive(Debug, Args)]
pub struct TakeProceeds {
    /// Code of your own bank, as `whoami` shows it.
    #[arg(long)]
    bank: u32,
    /// Amount in yuan with at most two decimals, such as 1200.50.
    #[arg(long, allow_hyphen_values = true)]
    amount: String,
}

impl Reference {
    pub(super) fn is_omitted(&self) -> bool {
        self.reference_price.is_none()
    }

    pub(super) fn price_and_date(&self) -> (String, String) {
        let date = self.reference_date.as_deref().unwrap_or_default();
        (self.reference_price.clone().unwrap_or_default(), date.to_owned())
    }
}

impl Tonnes {
    pub(super) fn time_to_live_ms(&self) -> i64 {
        duration::TIME_TO_LIVE.ms(self.time_to_live, self.time_to_live_ms)
    }
}

/// Returns the SHA-256 hash of a file of evidence.
pub(super) fn hash_of(path: &Path) -> Result<Vec<u8>> {
    let evidence = std::fs::read(path).with_context(|| say!("cannot read {}", path.display()))?;
    Ok(Sha256::digest(evidence).to_vec())
}

impl Add {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = AddToPledgeRequest {
            request_id: self.second.request_id(global),
            pledge_id: self.seen.pledge,
            version: self.seen.version,
            from: self.from.to_proto(),
            quantity_tco2e: self.quantity,
        };
        if self.second.propose {
            return order::propose_own(global, Order::PledgeAddition(request)).await;
        }
        Ok(stepped(&global.firm()?.add_to_pledge(request).await?))
    }
}

impl Release {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (request_id, pledge_id, version) =
            (global.write_id(), self.seen.pledge, self.seen.version);
        match self.quantity {
            Some(0) => bail!(Usage(say!(
                "nothing was released, because --quantity is 0; to release all the collateral, use --all"
            ))),
            Some(quantity_tco2e) => {
                let request =
                    ReleasePledgeRequest { request_id, pledge_id, version, quantity_tco2e };
                let reply = global.bank()?.release_pledge(request.clone()).await;
                show_or_propose(global, reply, BankOrder::PartialRelease(request)).await
            }
            None if self.all => {
                let request = PledgeRequest { request_id, pledge_id, version };
                let reply = global.bank()?.release_whole_pledge(request.clone()).await;
                show_or_propose(global, reply, BankOrder::WholeRelease(request)).await
            }
            None => bail!(Usage(say!(
                "enter --quantity, or choose to release all the collateral with --all"
            ))),
        }
    }
}

impl Substitute {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let Self { seen, tonnes, lines, .. } = self;
        let (reference_price_yuan, reference_date) = self.reference.price_and_date();
        let request = OfferSubstitutionRequest {
            request_id: self.second.request_id(global),
            pledge_id: seen.pledge,
            version: seen.version,
            offer: Some(SubstitutionTerms {
                instrument: tonnes.instrument.clone(),
                quantity_tco2e: tonnes.quantity,
                from: self.from.to_proto(),
                reference_price_yuan,
                reference_date,
                warning_price_yuan: lines.warning_price.clone(),
                disposal_price_yuan: lines.disposal_price.clone(),
                time_to_live_ms: tonnes.time_to_live_ms(),
            }),
            at_last_close: self.reference.is_omitted(),
        };
        if self.second.propose {
            return order::propose_own(global, Order::Substitution(request)).await;
        }
        let page = stepped(&global.firm()?.offer_substitution(request).await?);
        Ok(page.with_headline(view::OTHER_TONNES_OFFERED.to_owned()))
    }
}

impl Pay {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = PayClaimRequest {
            request_id: self.second.request_id(global),
            pledge_id: self.seen.pledge,
            version: self.seen.version,
            amount_yuan: self.amount.clone(),
        };
        if self.second.propose {
            return order::propose_own(global, Order::ClaimPayment(request)).await;
        }
        let reply = global
            .firm()?
            .pay_claim(request)
            .await
            .map_err(|error| anyhow::Error::from(in_yuan(error, "--amount", &self.amount)))?;
        let headline = match reply.pledge.unwrap_or_default().status() {
            PledgeStatus::Released => "paid in full: the allowances are free again",
            _ => "paid in part: the allowances stay pledged until the claim is paid in full",
        };
        Ok(stepped(&reply).with_headline(headline.to_owned()))
    }
}

impl Default {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = self.reviewed_request(global, ClaimStep::Default).await?;
        let reply = global.bank()?.declare_default(request.clone()).await;
        let reply = reply.map_err(|error| in_yuan(error, "--claim", &self.claim));
        show_or_propose(global, reply, BankOrder::DefaultDeclaration(request)).await
    }

    pub(super) async fn correct(&self, global: &Global) -> Result<Page> {
        let request = self.reviewed_request(global, ClaimStep::Correction).await?;
        let reply = global.bank()?.correct_claim(request.clone()).await;
        let reply = reply.map_err(|error| in_yuan(error, "--claim", &self.claim));
        show_or_propose(global, reply, BankOrder::ClaimCorrection(request)).await
    }

    /// Builds the request, after showing its effects to a person or warning a script of a low claim.
    async fn reviewed_request(
        &self,
        global: &Global,
        step: ClaimStep,
    ) -> Result<DeclareDefaultRequest> {
        let evidence_sha256 = hash_of(&self.evidence)?.into();
        let review = effect::review_claim(global, self.seen.pledge, &self.claim, step).await;
        if confirmation::is_asked(global) {
            let (mut effects, warning) = review?;
            effects.extend(warning);
            confirmation::ask(global, &effects, &self.claim)?;
        } else if let Ok((_, Some(warning))) = review {
            // A failed read is ignored, so that a script gets the outcome of the write itself.
            notes::warn(&warning);
        }
        Ok(DeclareDefaultRequest {
            request_id: global.write_id(),
            pledge_id: self.seen.pledge,
            version: self.seen.version,
            claim_yuan: self.claim.clone(),
            evidence_sha256,
        })
    }
}

impl Sell {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let file = files::single_trade_table(&self.trade, &self.date)?;
        // Another day would object for its own reasons, whose advice could lead to a second booking.
        day::dates::require_day(&file, &self.date, |_| "trade.traded_at_ms".to_owned())?;
        let request = SellPledgedRequest {
            request_id: global.write_id(),
            pledge_id: self.pledge,
            date: self.date.to_string(),
            trade: file.rows.into_iter().next(),
        };
        dry_run::end_with_trade(global, &self.trade, &self.date)?;
        let reply = global.exchange()?.sell_pledged(request).await?;
        let result = reply.result.as_ref().map(day::view::result).unwrap_or_default();
        Ok(Page::default().one(result).stamp(stamp(reply.stamp)))
    }
}

impl TakeProceeds {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = TakeProceedsRequest {
            request_id: global.write_id(),
            bank_id: self.bank,
            amount_yuan: self.amount.clone(),
        };
        let reply = global.bank()?.take_proceeds(request).await;
        let reply = reply.map_err(|error| in_yuan(error, "--amount", &self.amount))?;
        let record =
            Record::default().with("bank_id", self.bank).with("left_yuan", reply.left_yuan);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}
