//! `compliance`: allocation, emissions, surrender, carry-over, cancellation and non-trade
//! transfers.

pub(crate) mod bridge;
pub(crate) mod carry_over;
pub mod document;
pub(crate) mod entitlement;
pub(crate) mod files;
pub(crate) mod helper;
pub(crate) mod listing;
pub(crate) mod offset;
pub(crate) mod offset_view;
pub(crate) mod surrender;
pub(crate) mod view;

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::{Args, Subcommand, ValueEnum};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{
    AllocationKind, AllocationOrder, AssignProvinceRequest, CancelUnitsRequest, CarryOverOrder,
    EmissionsCorrection, NonTradeTransfer, RecallOrder, RecordEmissionsRequest, TransferCause,
};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::{confirmation, own};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::date::Day;
use registry_support::errors::Usage;
use sha2::{Digest as _, Sha256};

use crate::compliance::document::{Save, Verify};
use crate::compliance::helper::{AskHelp, DeclineHelp, GiveHelp};
use crate::compliance::listing::{
    CancellationsList, CarryOversList, EntryList, Obligation, Province, Shortfall,
};
use crate::compliance::surrender::{Apply, Decision, Decline, Entrust};
use crate::controls::officer_order::propose_if_needed;
use crate::controls::{control, correction, effect};
use crate::holder::account;
use crate::holder::order::{self, SecondPerson};

/// The commands of the yearly compliance cycle, from allocation to surrender.
#[derive(Debug, Subcommand)]
pub enum ComplianceCommand {
    /// Assign an account to a province (registry).
    AssignProvince(AssignProvince),
    /// Propose to allocate a province's allowances to a firm (registry, province).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Allocate(Allocate),
    /// Propose to recall allowances that were allocated in excess (registry).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Recall(Recall),
    /// Propose to record an allocation that the previous system made (registry).
    ///
    /// The figures replace those that were recorded before, and no allowances move.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    CarryEntitlement(entitlement::CarryEntitlement),
    /// Record a firm's verified emissions for a year (registry, province).
    ///
    /// The emissions determine the firm's obligation for that year.
    RecordEmissions(RecordEmissions),
    /// Propose to correct recorded emissions with a new entry (registry).
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    CorrectEmissions(CorrectEmissions),
    /// Propose to record allowances that are still to be recalled (registry).
    ///
    /// Until `compliance recall` has collected those allowances, the firm cannot move any
    /// allowances to its trading position, pledge them or give them away.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    PendingRecall(correction::ClaimRecall),
    /// Propose to return allowances that a firm surrendered in excess (registry).
    ///
    /// An excess arises when emissions are corrected downwards after the surrender.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    ReturnExcess(correction::ReturnExcess),
    /// Apply to the firm's province to surrender allowances (registry, firm).
    ///
    /// The allowances are set aside immediately. The province decides with `compliance approve` or
    /// `compliance decline`.
    Apply(Apply),
    /// Approve a surrender; you cannot undo this (province).
    Approve(Decision),
    /// Decline a surrender and return the allowances to their holder (province).
    Decline(Decline),
    /// Propose to surrender a firm's withheld allocation (registry, province).
    ///
    /// Use this when the province has not yet handed a firm its allocation, and surrenders it on
    /// the firm's behalf. The full --quantity leaves the province's account. The part that the firm
    /// owes is surrendered, and the rest goes to the firm. This also works if the firm's account is
    /// frozen.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Entrust(Entrust),
    /// Ask another holder to provide allowances for a surrender (registry, firm).
    ///
    /// This also works if the firm's account is frozen. The helper responds with `compliance
    /// give-help` or `compliance decline-help`. The firm's province then decides on the surrender.
    AskHelp(AskHelp),
    /// Agree to surrender your allowances on another firm's behalf (firm).
    ///
    /// That firm must first have asked you with `compliance ask-help`. Your allowances are set
    /// aside immediately. They are returned only if that firm's province declines the surrender.
    GiveHelp(GiveHelp),
    /// Decline or withdraw a request for help with a surrender (registry, firm).
    DeclineHelp(DeclineHelp),
    /// Propose to carry allowances over to a later vintage (registry).
    ///
    /// An account may carry over a base quantity plus a share of its net sales between --sold-from
    /// and --sold-to, but no more than its registered position. `parameter list` shows the base
    /// quantity and the share.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    CarryOver(CarryOver),
    /// Cancel allowances voluntarily and permanently (registry, firm).
    ///
    /// A cancellation cannot be undone, and is public in `compliance cancellations`. A registry
    /// officer must use --propose.
    Cancel(Cancel),
    /// Propose a non-trade transfer to another holder (registry, province).
    ///
    /// An emitter's merger or division must be proposed by its province.
    ///
    /// This command only creates a proposal. Another registry officer reviews it with `control
    /// show` and approves it with `control approve`.
    Transfer(Transfer),
    /// Show the allowances that a province can allocate (registry, auditor, province).
    Province(Province),
    /// Show a firm's obligation for a year (registry, auditor, province, firm).
    Obligation(Obligation),
    /// Show a firm's due and given allowances (registry, auditor, province, firm).
    Entitlement(Obligation),
    /// Save a firm's signed compliance notice (registry, auditor, province, firm).
    ///
    /// The notice (履约通知书) states the firm's obligation. It is a printable text file in Chinese and
    /// English.
    Notice(Save),
    /// Save a signed certificate of compliance (registry, auditor, province, firm).
    ///
    /// The certificate (履约证书) is a printable text file in Chinese and English. It is available only
    /// when the year's obligation is fully met.
    Certificate(Save),
    /// Verify a saved notice or certificate. No node is contacted.
    ///
    /// Exit code 7 means that the signature, the signer or the text is invalid. Do not rely on such
    /// a file.
    ///
    /// The command needs no identity. It prints the signed content, in which `fulfilment` is
    /// `MET_IN_TIME`, `MET_LATE`, `OPEN` or `ARREARS`. Both a genuine notice and a genuine
    /// certificate give exit code 0, so a script must check `kind`.
    Verify(Verify),
    /// List firms with a shortfall for a year (registry, auditor, province).
    Shortfall(Shortfall),
    /// List verified emissions (registry, auditor, province, firm).
    Emissions(EntryList),
    /// List applications to surrender (registry, auditor, province, firm).
    Surrenders(EntryList),
    /// List allocations and recalls (registry, auditor, province, firm).
    Allocations(EntryList),
    /// List carry-overs (registry, auditor, firm).
    CarryOvers(CarryOversList),
    /// List voluntary cancellations (everybody).
    Cancellations(CancellationsList),
}

/// An instrument and a quantity.
#[derive(Debug, Args)]
pub(crate) struct Tonnes {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    pub instrument: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    pub(super) quantity: i64,
}

/// A document, given as a file or as its hash.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Hashed {
    /// File of the supporting document. Only its hash is sent and stored, so keep the file.
    #[arg(long)]
    file: Option<PathBuf>,
    /// SHA-256 hash of the supporting document, 64 hexadecimal digits. Use it instead of --file.
    #[arg(long, value_parser = super::controls::audit::sha256)]
    sha256: Option<super::controls::audit::Sha256>,
}

#[derive(Debug, Args)]
pub struct AssignProvince {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Province code: the first two digits of its administrative division code, such as 42 for
    /// Hubei.
    #[arg(long)]
    province: u32,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Kind {
    /// Advance allocation, made before the year's emissions are known (预分配).
    PreAllocation,
    /// Final allocation (true-up), made after the year's emissions are known (多退少补).
    TrueUp,
}

#[derive(Debug, Args)]
pub struct Allocate {
    /// Province whose account provides the allowances, such as 42 for Hubei.
    #[arg(long)]
    province: u32,
    /// Account of the firm that receives the allowances.
    #[arg(long)]
    account: AccountArg,
    /// Kind of allocation.
    #[arg(long, value_enum)]
    kind: Kind,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Recall {
    /// Account to recall the allowances from: a firm's or a province's.
    #[arg(long)]
    account: AccountArg,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct RecordEmissions {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// Verified emissions, in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    tonnes: i64,
    /// Code of your own province, such as 42. Default for a province: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    #[command(flatten)]
    report: Hashed,
}

#[derive(Debug, Args)]
pub struct CorrectEmissions {
    /// Number of the emissions entry to correct, as `compliance emissions` shows it. It must be the
    /// entry that is currently in force.
    #[arg(long)]
    corrects: u64,
    /// Verified emissions, in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    tonnes: i64,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    report: Hashed,
}

#[derive(Debug, Args)]
pub struct CarryOver {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Instrument to carry over from, such as CEA-2024.
    #[arg(long, value_parser = instrument)]
    from: String,
    /// Instrument to carry over to, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    to: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    /// First day of the period in which net sales are counted, YYYY-MM-DD.
    #[arg(long)]
    sold_from: Day,
    /// Last day of the period in which net sales are counted, YYYY-MM-DD.
    #[arg(long)]
    sold_to: Day,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Cancel {
    /// Number of the account, as `account list` shows it. Default for a firm: its own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Beneficiary of the cancellation, which is public.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    beneficiary: String,
    /// Purpose of the cancellation, which is public.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Cause {
    /// One company has acquired another.
    Merger,
    /// A company was divided.
    Division,
    /// Another company is the legal successor.
    Succession,
    /// A court orders the transfer. For allowances that the court has frozen, use `freeze execute`.
    Court,
}

#[derive(Debug, Args)]
pub struct Transfer {
    /// Reason for the transfer.
    #[arg(long, value_enum)]
    cause: Cause,
    /// Account to transfer the allowances from.
    #[arg(long)]
    from: AccountArg,
    /// Account to transfer the allowances to.
    #[arg(long)]
    to: AccountArg,
    /// Instrument to transfer, such as CEA-2020.
    #[arg(long, value_parser = instrument, requires = "quantity")]
    instrument: Option<String>,
    /// Quantity to transfer in whole tonnes; needs --instrument.
    #[arg(
        long,
        requires = "instrument",
        allow_negative_numbers = true,
        default_value_t = 0,
        hide_default_value = true
    )]
    quantity: i64,
    /// Transfer the whole registered position of every instrument.
    #[arg(long, conflicts_with_all = ["instrument", "quantity"])]
    all: bool,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    hashed: Hashed,
    /// Province that decided an emitter's merger or division. Default for a province: its own code.
    ///
    /// The proposal can be approved only if that province submitted it.
    #[arg(long)]
    province: Option<u32>,
    /// Account that is liable for the unmet surrender obligations of the --from account. It must be
    /// the --from or the --to account.
    #[arg(long, default_value_t, hide_default_value = true)]
    liable: AccountArg,
}

impl ComplianceCommand {
    pub async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::AssignProvince(assign) => assign.run(global).await,
            Self::Allocate(order) => control::propose(global, order.command(global).await?).await,
            Self::Recall(order) => control::propose(global, order.command(global).await?).await,
            Self::RecordEmissions(record) => record.run(global).await,
            Self::CorrectEmissions(order) => control::propose(global, order.command()?).await,
            Self::CarryEntitlement(steps) => steps.propose(global).await,
            Self::Entitlement(query) => entitlement::show(query, global).await,
            Self::PendingRecall(claim) => claim.propose(global).await,
            Self::ReturnExcess(excess) => excess.propose(global).await,
            Self::Apply(apply) => apply.run(global).await,
            Self::Approve(decision) => decision.approve(global).await,
            Self::Decline(decline) => decline.run(global).await,
            Self::Entrust(order) => control::propose(global, order.command(global).await?).await,
            Self::AskHelp(ask) => ask.run(global).await,
            Self::GiveHelp(give) => give.run(global).await,
            Self::DeclineHelp(decline) => decline.run(global).await,
            Self::CarryOver(order) => control::propose(global, order.command(global).await?).await,
            Self::Cancel(cancel) => cancel.run(global).await,
            Self::Transfer(order) => control::propose(global, order.command(global).await?).await,
            Self::Province(province) => province.run(global).await,
            Self::Obligation(obligation) => obligation.run(global).await,
            Self::Notice(save) => save.notice(global).await,
            Self::Certificate(save) => save.certificate(global).await,
            Self::Verify(verify) => verify.run(),
            Self::Shortfall(shortfall) => shortfall.run(global).await,
            Self::Emissions(list) => list.emissions(global).await,
            Self::Surrenders(list) => list.surrenders(global).await,
            Self::Allocations(list) => list.allocations(global).await,
            Self::CarryOvers(list) => list.run(global).await,
            Self::Cancellations(list) => list.run(global).await,
        }
    }

    /// Returns whether the command is read-only.
    pub fn is_read(&self) -> bool {
        matches!(
            self,
            Self::Province(_)
                | Self::Obligation(_)
                | Self::Entitlement(_)
                | Self::Notice(_)
                | Self::Certificate(_)
                | Self::Verify(_)
                | Self::Shortfall(_)
                | Self::Emissions(_)
                | Self::Surrenders(_)
                | Self::Allocations(_)
                | Self::CarryOvers(_)
                | Self::Cancellations(_)
        )
    }
}

impl Hashed {
    pub(crate) fn bytes(&self) -> Result<Vec<u8>> {
        if let Some(hash) = self.sha256 {
            return Ok(hash.0.to_vec());
        }
        let path = self.file.as_ref().context("no document was given: use --file or --sha256")?;
        let content =
            std::fs::read(path).with_context(|| say!("cannot read {}", path.display()))?;
        Ok(Sha256::digest(content).to_vec())
    }
}

impl AssignProvince {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = self.account.number(global).await?;
        let request = AssignProvinceRequest {
            request_id: global.write_id(),
            account_id,
            province: self.province,
            document: self.document.clone(),
        };
        let reply = global.registry()?.assign_province(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::ProvinceAssignment(request)).await?
        {
            return Ok(page);
        }
        let reply = reply?;
        let record =
            Record::default().with("account_id", account_id).with("province", self.province);
        Ok(Page::default().one(record).stamp(stamp(reply.stamp)))
    }
}

impl Allocate {
    async fn command(&self, global: &Global) -> Result<Command> {
        let kind = match self.kind {
            Kind::PreAllocation => AllocationKind::PreAllocation,
            Kind::TrueUp => AllocationKind::TrueUp,
        };
        Ok(Command::Allocation(AllocationOrder {
            province: self.province,
            account_id: self.account.number(global).await?,
            instrument: self.tonnes.instrument.clone(),
            kind: kind.into(),
            quantity_tco2e: self.tonnes.quantity,
            document: self.document.clone(),
        }))
    }
}

impl Recall {
    async fn command(&self, global: &Global) -> Result<Command> {
        Ok(Command::Recall(RecallOrder {
            account_id: self.account.number(global).await?,
            instrument: self.tonnes.instrument.clone(),
            quantity_tco2e: self.tonnes.quantity,
            document: self.document.clone(),
        }))
    }
}

impl RecordEmissions {
    async fn run(&self, global: &Global) -> Result<Page> {
        let request = RecordEmissionsRequest {
            request_id: global.write_id(),
            province: own::province_filter(self.province, global)?,
            account_id: self.account.number(global).await?,
            year: self.year,
            verified_tco2e: self.tonnes,
            report_sha256: self.report.bytes()?.into(),
        };
        let reply = global.registry()?.record_emissions(request.clone()).await;
        if let Some(page) =
            propose_if_needed(global, &reply, OfficersOrder::Emissions(request)).await?
        {
            return Ok(page);
        }
        let reply = reply?;
        let entry = view::emissions(&reply.emissions.unwrap_or_default());
        Ok(Page::default().one(entry).stamp(stamp(reply.stamp)))
    }
}

impl CorrectEmissions {
    fn command(&self) -> Result<Command> {
        Ok(Command::EmissionsCorrection(EmissionsCorrection {
            corrects_emissions_id: self.corrects,
            verified_tco2e: self.tonnes,
            report_sha256: self.report.bytes()?.into(),
            document: self.document.clone(),
        }))
    }
}

impl CarryOver {
    async fn command(&self, global: &Global) -> Result<Command> {
        Ok(Command::CarryOver(CarryOverOrder {
            account_id: self.account.number(global).await?,
            from_instrument: self.from.clone(),
            to_instrument: self.to.clone(),
            quantity_tco2e: self.quantity,
            sold_from_date: self.sold_from.to_string(),
            sold_to_date: self.sold_to.to_string(),
            document: self.document.clone(),
        }))
    }
}

impl Cancel {
    async fn run(&self, global: &Global) -> Result<Page> {
        let account_id = own::account(self.account.as_ref(), global).await?;
        let request = CancelUnitsRequest {
            request_id: self.second.request_id(global),
            account_id,
            instrument: self.tonnes.instrument.clone(),
            quantity_tco2e: self.tonnes.quantity,
            beneficiary: self.beneficiary.clone(),
            reason: self.reason.clone(),
        };
        if self.second.propose {
            return order::propose(global, account_id, Order::Cancellation(request)).await;
        }
        if confirmation::is_asked(global) {
            let Tonnes { instrument, quantity } = &self.tonnes;
            let effects = effect::cancelled(global, account_id, instrument, *quantity).await?;
            confirmation::ask(global, &effects, &quantity.to_string())?;
        }
        let reply = global.registry()?.cancel_units(request).await?;
        let entry = view::cancellation(&reply.cancellation.unwrap_or_default());
        let holding = account::view::holding(&reply.holding.unwrap_or_default());
        Ok(Page::default().one(entry).many("holding", vec![holding]).stamp(stamp(reply.stamp)))
    }
}

impl Transfer {
    async fn command(&self, global: &Global) -> Result<Command> {
        if self.instrument.as_deref().is_none_or(str::is_empty) && !self.all {
            bail!(Usage(say!(
                "enter an instrument and a quantity, or choose to transfer all registered allowances"
            )));
        }
        let cause = match self.cause {
            Cause::Merger => TransferCause::Merger,
            Cause::Division => TransferCause::Division,
            Cause::Succession => TransferCause::Succession,
            Cause::Court => TransferCause::Court,
        };
        let own = global.holder()?.filter(|holder| holder.role == "province");
        let province = self.province.or_else(|| own?.number().parse().ok());
        Ok(Command::NonTradeTransfer(NonTradeTransfer {
            cause: cause.into(),
            from_account_id: self.from.number(global).await?,
            to_account_id: self.to.number(global).await?,
            instrument: self.instrument.clone().unwrap_or_default(),
            quantity_tco2e: self.quantity,
            all: self.all,
            document: self.document.clone(),
            document_sha256: self.hashed.bytes()?.into(),
            province: province.unwrap_or_default(),
            liable_account_id: self.liable.number(global).await?,
        }))
    }
}
