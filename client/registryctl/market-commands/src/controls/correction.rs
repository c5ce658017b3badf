//! The commands with which two officers correct a mistake or complete a record.

use anyhow::{Result, bail};
use clap::{Args, value_parser};
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::event::What;
use registry_client::proto::posting::Line;
use registry_client::proto::{
    AccountSectors, AllocationKind, CashPot, Event, ExcessReturn, ListEventsRequest,
    MaxSecuredAmount, PendingRecall, PersonRegistration, Reversal, ReversalKind, Sector,
    SecurityTaking, TopupShortening, TradeCorrection, TradeReversal,
};
use registry_client::{ClientError, ReadClient};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::lists::item;
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::date::Day;
use registry_support::errors::{Advice, Usage};
use time::OffsetDateTime;

use super::control;

#[derive(Debug, Args)]
struct Decision {
    /// Reference of the decision, kept for auditors.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

#[derive(Debug, Args)]
pub struct Reverse {
    /// Number of the event to reverse, as `events list --account` shows it.
    #[arg(long, value_parser = value_parser!(u64).range(1..))]
    event: u64,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct ReverseTrade {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Number of the delivered trade, as `day trades` shows it.
    #[arg(long)]
    trade: u64,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct CorrectTrade {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// CSV file with exactly one trade, in the same format as for `day submit`.
    #[arg(long)]
    trade: std::path::PathBuf,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct ClaimRecall {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Instrument to recall, such as CEA-2025.
    #[arg(long, value_parser = instrument)]
    instrument: String,
    /// Tonnes that are still to be recalled. 0 cancels the pending recall.
    #[arg(long, value_parser = value_parser!(i64).range(0..))]
    quantity: i64,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct ReturnExcess {
    /// Number of the approved surrender from which allowances are returned.
    #[arg(long)]
    surrender: u64,
    /// Tonnes to return. Maximum: the excess surrendered, which `compliance obligation` shows.
    #[arg(long)]
    quantity: i64,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct TakeSecurity {
    /// Number of the account that owes the reserve, as `cash reconciliation` shows it.
    #[arg(long)]
    account: AccountArg,
    /// Code of the settlement bank, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    /// Instrument of the debt, such as CEA-2025, if the account owes allowances rather than money.
    /// The reserve then takes the account's locked sale proceeds.
    #[arg(long, value_parser = instrument)]
    instrument: Option<String>,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct ShortenTopups {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// Minutes from now until the top-up window ends, at least 30.
    #[arg(long, value_parser = value_parser!(i64).range(30..=10_080))]
    minutes: i64,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct MaxSecured {
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long)]
    pledge: u64,
    /// Maximum amount that the pledge secures, in yuan with at most two decimals, such as 1200.50.
    #[arg(long)]
    amount: String,
    #[command(flatten)]
    decision: Decision,
}

#[derive(Debug, Args)]
pub struct Sectors {
    /// Number of the account, as `account list` shows it.
    #[arg(long)]
    account: AccountArg,
    /// All of the firm's sectors, separated by commas: power, steel, cement, aluminium.
    #[arg(long, value_delimiter = ',', value_parser = sector, required = true)]
    sectors: Vec<Sector>,
    #[command(flatten)]
    decision: Decision,
}

fn sector(typed: &str) -> Result<Sector, String> {
    match item::<String>(typed)?.to_lowercase().as_str() {
        "power" | "发电" | "电力" => Ok(Sector::Power),
        "steel" | "钢铁" => Ok(Sector::Steel),
        "cement" | "水泥" => Ok(Sector::Cement),
        "aluminium" | "铝冶炼" => Ok(Sector::Aluminium),
        _ => Err("the sectors are power, steel, cement and aluminium".to_owned()),
    }
}

#[derive(Debug, Args)]
pub struct Person {
    /// Identifier of the person, such as a staff number.
    #[arg(long)]
    person: String,
    /// All of the person's identities as `whoami` shows them, separated by commas. Omit this flag
    /// to delete the person's record.
    #[arg(long, value_delimiter = ',', value_parser = item::<String>)]
    identities: Vec<String>,
    #[command(flatten)]
    decision: Decision,
}

impl Reverse {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let booking = match fetch_event(&global.reads()?, global, self.event).await {
            Err(error) if error.is_rejected_with("POSITION_AHEAD") => {
                let advice = say!("the journal has no event {}; check the number", self.event);
                return Err(anyhow::Error::from(error).context(Advice(advice)));
            }
            reply => reply?,
        };
        let Some(reversal) = booking.as_ref().and_then(reversal_of) else {
            let event = self.event;
            bail!(Usage(say!(
                "event {event} is not a booking that can be reversed; find the booking with `events \
                 list --account`, or with `events list --bank`"
            )));
        };
        let reversal = Reversal { document: self.decision.document.clone(), ..reversal };
        control::propose(global, Command::Reversal(reversal)).await
    }
}

/// Reads one event of the journal. Returns `None` if the response does not contain that event.
pub(super) async fn fetch_event(
    reads: &ReadClient,
    global: &Global,
    number: u64,
) -> Result<Option<Event>, ClientError> {
    let request = ListEventsRequest {
        after_event: number.saturating_sub(1),
        page_size: 1,
        consistency: global.consistency(),
        ..Default::default()
    };
    Ok(reads.list_events(request).await?.events.into_iter().find(|it| it.event == number))
}

/// Builds the reversal of a booking. The caller fills in `document`. Returns
/// `None` for any other event.
fn reversal_of(event: &Event) -> Option<Reversal> {
    let first = event.postings.first()?.line.as_ref()?;
    let kind = match event.what.as_ref()? {
        What::Deposited(_) => ReversalKind::Deposit,
        What::FeeCharged(_) | What::TradingFeesCharged(_) => ReversalKind::Fee,
        What::Issued(_) => ReversalKind::Issuance,
        What::WithdrawalConfirmed(_) => ReversalKind::Withdrawal,
        What::SuspenseAllocated(_) => ReversalKind::SuspenseAllocation,
        What::SuspenseDeposited(_) => ReversalKind::SuspenseDeposit,
        What::SuspenseReturned(_) => ReversalKind::SuspenseReturn,
        What::ReserveFunded(_) => ReversalKind::ReserveFunding,
        What::ProceedsTaken(_) => ReversalKind::ProceedsPayout,
        What::Allocated(it) if it.kind() == AllocationKind::Recall => ReversalKind::Recall,
        What::Allocated(_) => ReversalKind::Allocation,
        What::SurrenderApproved(_) | What::HelpApproved(_) => ReversalKind::Surrender,
        What::SurrenderEntrusted(_) => ReversalKind::EntrustedSurrender,
        What::LockTaken(_) => ReversalKind::LockTaking,
        What::PaidOut(_) => match first {
            Line::CashPot(line) if line.pot() == CashPot::Reserve => ReversalKind::ReservePayout,
            _ => ReversalKind::FeePayout,
        },
        _ => return None,
    };
    let reversal = Reversal { event: event.event, kind: kind.into(), ..Default::default() };
    let mut lines = event.postings.iter().filter_map(|posting| posting.line.as_ref());
    match lines.find(|line| matches!(line, Line::Cash(_))).unwrap_or(first) {
        Line::CashPot(control) => Some(Reversal {
            bank_id: control.bank_id,
            amount_yuan: format_fen(parse_signed_fen(&control.amount_yuan).ok()?.abs()),
            ..reversal
        }),
        Line::Cash(cash) => Some(Reversal {
            account_id: cash.account_id,
            bank_id: cash.bank_id,
            amount_yuan: format_fen(parse_signed_fen(&cash.amount_yuan).ok()?.abs()),
            ..reversal
        }),
        Line::Goods(goods) => Some(Reversal {
            account_id: beneficiary_of(event).unwrap_or(goods.account_id),
            instrument: goods.instrument.clone(),
            quantity_tco2e: goods.quantity_tco2e.abs(),
            ..reversal
        }),
        _ => None,
    }
}

/// Returns the account that received a booking's allowances, or for which a province surrendered.
fn beneficiary_of(event: &Event) -> Option<u64> {
    if let Some(What::SurrenderEntrusted(surrender)) = &event.what {
        return Some(surrender.account_id);
    }
    event.postings.iter().find_map(|posting| match &posting.line {
        Some(Line::Goods(goods)) if goods.quantity_tco2e > 0 => Some(goods.account_id),
        _ => None,
    })
}

impl ReverseTrade {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = TradeReversal {
            date: self.date.to_string(),
            trade_number: self.trade,
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::TradeReversal(order)).await
    }
}

impl CorrectTrade {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = TradeCorrection {
            date: self.date.to_string(),
            trade: Some(registry_command_context::files::single_trade(&self.trade, &self.date)?),
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::TradeCorrection(order)).await
    }
}

impl ClaimRecall {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = PendingRecall {
            account_id: self.account.number(global).await?,
            instrument: self.instrument.clone(),
            quantity_tco2e: self.quantity,
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::PendingRecall(order)).await
    }
}

impl ReturnExcess {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = ExcessReturn {
            surrender_id: self.surrender,
            quantity_tco2e: self.quantity,
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::ExcessReturn(order)).await
    }
}

impl TakeSecurity {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = SecurityTaking {
            account_id: self.account.number(global).await?,
            bank_id: self.bank,
            instrument: self.instrument.clone().unwrap_or_default(),
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::SecurityTaking(order)).await
    }
}

impl ShortenTopups {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let minute = OffsetDateTime::now_utc().unix_timestamp() / 60 + self.minutes;
        let order = TopupShortening {
            date: self.date.to_string(),
            deadline_ms: minute * 60_000,
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::TopupShortening(order)).await
    }
}

impl MaxSecured {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = MaxSecuredAmount {
            pledge_id: self.pledge,
            max_secured_yuan: self.amount.clone(),
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::MaxSecuredAmount(order)).await
    }
}

impl Sectors {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = AccountSectors {
            account_id: self.account.number(global).await?,
            sectors: self.sectors.iter().map(|sector| (*sector).into()).collect(),
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::AccountSectors(order)).await
    }
}

impl Person {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        let order = PersonRegistration {
            person: self.person.clone(),
            identities: self.identities.clone(),
            document: self.decision.document.clone(),
        };
        control::propose(global, Command::PersonRegistration(order)).await
    }
}
