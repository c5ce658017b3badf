//! `compliance`: a year from allocation to surrender, carry-over, cancellation,
//! transfers without a trade.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand, ValueEnum};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::firm_order::Order;
use registry_client::proto::officer_order::Order as OfficersOrder;
use registry_client::proto::{
    AllocationKind, AllocationOrder, AssignProvinceRequest, CancelUnitsRequest, CarryOverOrder,
    EmissionsCorrection, NonTradeTransfer, RecallOrder, RecordEmissionsRequest, TransferCause,
};
use sha2::{Digest as _, Sha256};

use super::compliance_document::{Save, Verify};
use super::compliance_help::{AskHelp, DeclineHelp, GiveHelp};
use super::compliance_lists::{
    CancellationsList, CarryOversList, EntryList, Obligation, Province, Shortfall,
};
use super::compliance_surrender::{Apply, Decision, Decline, Entrust};
use super::control;
use super::order::{self, SecondPerson};
use super::{consent, effect};
use crate::account_arg::AccountArg;
use crate::args::Global;
use crate::commands::correction;
use crate::commands::officer_order::propose_if_needed;
use crate::date::Day;
use crate::instrument_arg::instrument;
use crate::output::{Page, Record};
use crate::views::{account, compliance, stamp};

/// Yearly compliance.
#[derive(Debug, Subcommand)]
pub(crate) enum ComplianceCommand {
    /// Say to which province an account belongs (registry).
    AssignProvince(AssignProvince),
    /// Propose to give a firm tonnes of its province's account (registry, province).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Allocate(Allocate),
    /// Propose to take back tonnes that were allocated in excess (registry).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Recall(Recall),
    /// Record a firm's verified emissions of a year (registry, province).
    ///
    /// They are what the firm owes for that year.
    RecordEmissions(RecordEmissions),
    /// Propose to correct recorded emissions by a new entry (registry).
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    CorrectEmissions(CorrectEmissions),
    /// Propose to record allowances that are still to be recalled (registry).
    ///
    /// Until `compliance recall` has collected them, the firm cannot move allowances to trading,
    /// pledge them or give them away.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    PendingRecall(correction::ClaimRecall),
    /// Propose to return what a firm surrendered in excess (registry).
    ///
    /// An excess arises when emissions are corrected downwards after the surrender.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    ReturnExcess(correction::ReturnExcess),
    /// Ask the firm's province to approve a surrender (registry, firm).
    ///
    /// The tonnes are set aside at once. The province answers with `compliance approve` or
    /// `compliance decline`.
    Apply(Apply),
    /// Approve a surrender, for good (province).
    Approve(Decision),
    /// Decline a surrender: who gave the tonnes has them back (province).
    Decline(Decline),
    /// Propose to surrender a firm's withheld allocation (registry, province).
    ///
    /// The province's account gives all of --quantity. What the firm owes of it is surrendered,
    /// and the rest is the firm's. The firm may be frozen.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Entrust(Entrust),
    /// Ask another holder for allowances to surrender (registry, firm).
    ///
    /// The firm may be frozen. The helper answers with `compliance give-help` or `compliance
    /// decline-help`; then the firm's province decides.
    AskHelp(AskHelp),
    /// Give your allowances for the obligation of a firm that asked (firm).
    ///
    /// The tonnes are set aside at once, and come back only if the firm's province declines.
    GiveHelp(GiveHelp),
    /// Say no to a request for help, or take your own back (registry, firm).
    DeclineHelp(DeclineHelp),
    /// Propose to turn tonnes of an old vintage into a later one (registry).
    ///
    /// An account may carry over a base and, if it sold more than it bought on the days named, a
    /// share of the difference; never more than it has registered. `parameter list` has both.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    CarryOver(CarryOver),
    /// Give tonnes up for good, of one's own will (registry, firm).
    ///
    /// Nobody can undo it, and everybody can see it in `compliance cancellations`. Since version 8
    /// of the rules an officer of the registry needs --propose.
    Cancel(Cancel),
    /// Propose to move tonnes to another holder without a trade (registry, province).
    ///
    /// The merger or division of an emitter is proposed by its province.
    ///
    /// This only proposes it: another officer of the registry looks at it with `control show` and
    /// has it carried out with `control approve`.
    Transfer(Transfer),
    /// Show what a province has and can allocate (registry, auditor, province).
    Province(Province),
    /// Show what a firm owes for a year (registry, auditor, province, firm).
    Obligation(Obligation),
    /// Save a signed notice of what a firm owes (registry, auditor, province, firm).
    ///
    /// The file (履约通知书) is text to read and print, in Chinese and English.
    Notice(Save),
    /// Save a signed certificate of compliance (registry, auditor, province, firm).
    ///
    /// The file (履约证书) is text to read and print, in Chinese and English. There is none while
    /// anything is owed for the year.
    Certificate(Save),
    /// Check a saved notice or certificate; asks no node.
    ///
    /// Exit code 7 means that its signature, its signer or its text does not fit: do not rely on
    /// it.
    ///
    /// It needs no identity. It prints what is signed, with `fulfilment`: `MET_IN_TIME`,
    /// `MET_LATE`, `OPEN` or `ARREARS`. A genuine notice ends with 0 as a certificate does: a
    /// script tells them apart by `kind`.
    Verify(Verify),
    /// List firms that still owe something for a year (registry, auditor, province).
    Shortfall(Shortfall),
    /// List verified emissions (registry, auditor, province, firm).
    Emissions(EntryList),
    /// List applications to surrender (registry, auditor, province, firm).
    Surrenders(EntryList),
    /// List allocations and recalls (registry, auditor, province, firm).
    Allocations(EntryList),
    /// List carry-overs (registry, auditor, firm).
    CarryOvers(CarryOversList),
    /// List what was given up of one's own will (everybody).
    Cancellations(CancellationsList),
}

/// So much of an instrument.
#[derive(Debug, Args)]
pub(crate) struct Tonnes {
    /// Instrument, such as CEA-2020 or CCER; `query instruments` lists them.
    #[arg(long, value_parser = instrument)]
    pub(super) instrument: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    pub(super) quantity: i64,
}

/// A document and its hash.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Hashed {
    /// File of the document; only its hash is sent and kept, so keep the file.
    #[arg(long)]
    file: Option<PathBuf>,
    /// Hash of the document (SHA-256), 64 hexadecimal digits, in place of its file.
    #[arg(long, value_parser = super::audit::sha256)]
    sha256: Option<super::audit::Sha256>,
}

#[derive(Debug, Args)]
pub(crate) struct AssignProvince {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    /// Province by the first two digits of its division code, such as 42 for Hubei.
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
    /// Given before the year's emissions are known (预分配).
    PreAllocation,
    /// Given once they are known (多退少补).
    TrueUp,
}

#[derive(Debug, Args)]
pub(crate) struct Allocate {
    /// Province whose account gives the tonnes, such as 42 for Hubei.
    #[arg(long)]
    province: u32,
    /// Account of the firm that receives them.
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
pub(crate) struct Recall {
    /// Account that gives the tonnes back: a firm's, or a province's own.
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
pub(crate) struct RecordEmissions {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    /// Year of the emissions, such as 2024.
    #[arg(long)]
    year: u32,
    /// Verified emissions, in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    tonnes: i64,
    /// Code of your own province, such as 42; the registry leaves it out.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    #[command(flatten)]
    report: Hashed,
}

#[derive(Debug, Args)]
pub(crate) struct CorrectEmissions {
    /// Number of the entry that counts now, as `compliance emissions` shows it.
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
pub(crate) struct CarryOver {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    /// Instrument that is given up, such as CEA-2024.
    #[arg(long, value_parser = instrument)]
    from: String,
    /// Instrument that is received, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    to: String,
    /// Quantity in whole tonnes of CO2 equivalent.
    #[arg(long, allow_negative_numbers = true)]
    quantity: i64,
    /// First day whose trades count, YYYY-MM-DD.
    #[arg(long)]
    sold_from: Day,
    /// Last day whose trades count, YYYY-MM-DD.
    #[arg(long)]
    sold_to: Day,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub(crate) struct Cancel {
    /// Number of the account, as `account list` shows it; a firm finds its own with `whoami`.
    #[arg(long)]
    account: AccountArg,
    #[command(flatten)]
    tonnes: Tonnes,
    /// For whom the tonnes are given up, which everybody can see.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    beneficiary: String,
    /// What for, which everybody can see.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Cause {
    /// One company has taken over another.
    Merger,
    /// A company was divided.
    Division,
    /// Another company is the legal successor.
    Succession,
    /// A court orders it; for tonnes that it froze there is `freeze execute`.
    Court,
}

#[derive(Debug, Args)]
pub(crate) struct Transfer {
    /// Why the tonnes change their holder.
    #[arg(long, value_enum)]
    cause: Cause,
    /// Account that gives the tonnes.
    #[arg(long)]
    from: AccountArg,
    /// Account that receives them.
    #[arg(long)]
    to: AccountArg,
    /// Move only this instrument, such as CEA-2020; left out, everything that is registered moves.
    #[arg(
        long,
        value_parser = instrument,
        requires = "quantity",
        default_value = "",
        hide_default_value = true
    )]
    instrument: String,
    /// Whole tonnes to move; needs --instrument.
    #[arg(
        long,
        requires = "instrument",
        allow_negative_numbers = true,
        default_value_t = 0,
        hide_default_value = true
    )]
    quantity: i64,
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
    #[command(flatten)]
    hashed: Hashed,
    /// Province that decided an emitter's merger or division; left out, a province names itself.
    ///
    /// Only what that province has proposed itself can be approved.
    #[arg(long)]
    province: Option<u32>,
    /// Giver or receiver: the account that answers for what the giver has still to surrender.
    #[arg(long, default_value_t, hide_default_value = true)]
    liable: AccountArg,
}

impl ComplianceCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::AssignProvince(assign) => assign.run(global).await,
            Self::Allocate(order) => control::propose(global, order.command(global).await?).await,
            Self::Recall(order) => control::propose(global, order.command(global).await?).await,
            Self::RecordEmissions(record) => record.run(global).await,
            Self::CorrectEmissions(order) => control::propose(global, order.command()?).await,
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

    /// Whether it changes nothing at the registry.
    pub(crate) fn is_read(&self) -> bool {
        matches!(
            self,
            Self::Province(_)
                | Self::Obligation(_)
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
        let path = self.file.as_ref().context("no document")?;
        let content =
            std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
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
            province: self.province,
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
        let entry = compliance::emissions(&reply.emissions.unwrap_or_default());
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
        let account_id = self.account.number(global).await?;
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
        if consent::is_asked(global) {
            let Tonnes { instrument, quantity } = &self.tonnes;
            let effects = effect::cancelled(global, account_id, instrument, *quantity).await?;
            consent::ask(&effects, &quantity.to_string())?;
        }
        let reply = global.registry()?.cancel_units(request).await?;
        let entry = compliance::cancellation(&reply.cancellation.unwrap_or_default());
        let holding = account::holding(&reply.holding.unwrap_or_default());
        Ok(Page::default().one(entry).many("holding", vec![holding]).stamp(stamp(reply.stamp)))
    }
}

impl Transfer {
    async fn command(&self, global: &Global) -> Result<Command> {
        let cause = match self.cause {
            Cause::Merger => TransferCause::Merger,
            Cause::Division => TransferCause::Division,
            Cause::Succession => TransferCause::Succession,
            Cause::Court => TransferCause::Court,
        };
        let own = global.holder()?.filter(|holder| holder.role == "province");
        let province = self.province.or_else(|| own?.name.parse().ok());
        Ok(Command::NonTradeTransfer(NonTradeTransfer {
            cause: cause.into(),
            from_account_id: self.from.number(global).await?,
            to_account_id: self.to.number(global).await?,
            instrument: self.instrument.clone(),
            quantity_tco2e: self.quantity,
            document: self.document.clone(),
            document_sha256: self.hashed.bytes()?.into(),
            province: province.unwrap_or_default(),
            liable_account_id: self.liable.number(global).await?,
        }))
    }
}
