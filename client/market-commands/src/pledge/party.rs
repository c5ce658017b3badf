//! The pledge commands of the pledgor, the pledgee and the exchange.

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::proto::bank_order::Order as BankOrder;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    AddToPledgeRequest, DeclareDefaultRequest, OfferSubstitutionRequest, PayClaimRequest,
    PledgeRequest, PledgeStatus, PledgeTerms, ProposePledgeRequest, ReleasePledgeRequest,
    SellPledgedRequest, SubstitutionTerms, TakeProceedsRequest,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{confirmation, files, notes, own};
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

/// The prices in a pledge contract: the reference price for valuing the collateral, and the warning
/// and disposal thresholds.
#[derive(Debug, Args)]
pub(super) struct Lines {
    /// Closing price at which the collateral is valued, in yuan per tonne. It must be the latest
    /// settled closing price in `price list`, and at most ten days old.
    #[arg(long)]
    reference_price: String,
    /// Day of the closing price in --reference-price, YYYY-MM-DD.
    #[arg(long)]
    reference_date: Day,
    /// Warning line (警戒线), in yuan per tonne. If a settled closing price is below this line, the
    /// firm gets a margin call.
    #[arg(long)]
    warning_price: String,
    /// Disposal line (处置线): the price at which the contract allows the collateral to be sold, in
    /// yuan per tonne.
    ///
    /// The registry only records this price, and it gives the bank no additional right here.
    /// Declaring a default requires evidence and an expired cure period.
    #[arg(long)]
    disposal_price: String,
}

/// The allowances offered as collateral, and the position from which they are taken.
#[derive(Debug, Args)]
pub(super) struct Tonnes {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    /// Position from which the collateral is taken.
    #[arg(long, value_enum)]
    from: From,
    /// Time for the bank to accept, such as 12h or 2d. Default: 1 day. Maximum: 30 days.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive, conflicts_with = "time_to_live_ms")]
    time_to_live: Option<Period>,
    /// The value of --time-to-live as a number of milliseconds.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    time_to_live_ms: i64,
}

#[derive(Debug, Args)]
pub struct Propose {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of the bank that lends, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    #[command(flatten)]
    tonnes: Tonnes,
    #[command(flatten)]
    lines: Lines,
    /// Reference of the loan contract.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    contract: String,
    /// Amount of the loan, in yuan with at most two decimals.
    #[arg(long, allow_hyphen_values = true)]
    principal: String,
    /// Day on which the loan is due, YYYY-MM-DD.
    #[arg(long)]
    maturity: Day,
    /// Maximum loan-to-value ratio, in basis points: 5000 is 50%.
    #[arg(long)]
    loan_to_value_bp: u32,
    /// Cure period: the time that the firm has to add collateral after a margin call, or to repay
    /// after the loan is due, such as 3d. Maximum: 90 days.
    #[arg(
        long,
        value_name = "DURATION",
        conflicts_with = "cure_period_ms",
        required_unless_present = "cure_period_ms"
    )]
    cure_period: Option<Period>,
    /// The value of --cure-period as a number of milliseconds.
    #[arg(long)]
    cure_period_ms: Option<i64>,
    /// Maximum secured amount, in yuan; the registry requires it.
    #[arg(long, value_name = "YUAN", default_value = "", hide_default_value = true)]
    max_secured: String,
    #[command(flatten)]
    second: SecondPerson,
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

impl Propose {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let Self { tonnes, lines, .. } = self;
        let request = ProposePledgeRequest {
            request_id: self.second.request_id(global),
            pledgor_account: own::account(self.account.as_ref(), global).await?,
            pledgee_bank: self.bank,
            instrument: tonnes.instrument.clone(),
            quantity_tco2e: tonnes.quantity,
            from: tonnes.from.to_proto(),
            terms: Some(PledgeTerms {
                contract: self.contract.clone(),
                principal_yuan: self.principal.clone(),
                maturity_date: self.maturity.to_string(),
                reference_price_yuan: lines.reference_price.clone(),
                reference_date: lines.reference_date.to_string(),
                loan_to_value_bp: self.loan_to_value_bp,
                warning_price_yuan: lines.warning_price.clone(),
                disposal_price_yuan: lines.disposal_price.clone(),
                cure_period_ms: duration::CURE_PERIOD
                    .ms(self.cure_period, self.cure_period_ms.unwrap_or_default()),
            }),
            time_to_live_ms: duration::TIME_TO_LIVE.ms(tonnes.time_to_live, tonnes.time_to_live_ms),
            max_secured_yuan: self.max_secured.clone(),
        };
        if self.second.propose {
            return order::propose(global, request.pledgor_account, Order::Pledge(request)).await;
        }
        Ok(stepped(&global.firm()?.propose_pledge(request).await?))
    }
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
            None => bail!(Usage(say!("enter a quantity, or choose to release all the collateral"))),
        }
    }
}

impl Substitute {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let Self { seen, tonnes, lines, .. } = self;
        let request = OfferSubstitutionRequest {
            request_id: self.second.request_id(global),
            pledge_id: seen.pledge,
            version: seen.version,
            offer: Some(SubstitutionTerms {
                instrument: tonnes.instrument.clone(),
                quantity_tco2e: tonnes.quantity,
                from: tonnes.from.to_proto(),
                reference_price_yuan: lines.reference_price.clone(),
                reference_date: lines.reference_date.to_string(),
                warning_price_yuan: lines.warning_price.clone(),
                disposal_price_yuan: lines.disposal_price.clone(),
                time_to_live_ms: duration::TIME_TO_LIVE
                    .ms(tonnes.time_to_live, tonnes.time_to_live_ms),
            }),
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
        let evidence = std::fs::read(&self.evidence)
            .with_context(|| say!("cannot read {}", self.evidence.display()))?;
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
            evidence_sha256: Sha256::digest(evidence).to_vec().into(),
        })
    }
}

impl Sell {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = SellPledgedRequest {
            request_id: global.write_id(),
            pledge_id: self.pledge,
            date: self.date.to_string(),
            trade: Some(files::single_trade(&self.trade, &self.date)?),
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
