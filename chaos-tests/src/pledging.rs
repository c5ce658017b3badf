//! Loans against allowances, for tests, benchmarks and the demonstration:
//! settled closes of recent days, and offers that keep to their contracts.

use anyhow::Context as _;
use registry_client::amount::format_fen;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    PledgeActivation, PledgeRequest, PledgeStep, PledgeTerms, Position, ProposePledgeRequest,
    SetConsentRequest, Trade,
};
use registry_client::{
    BankClient, ExchangeClient, FirmClient, PledgeSearchClient, RegistryClient, TwoOfficers,
};
use registry_ledger::calendar;

use crate::beijing;
use crate::day::ExchangeDay;
use crate::market::{INSTRUMENT, opening_ms};

/// A day.
pub const DAY_MS: i64 = 86_400_000;

/// A settled close that contracts are made at.
#[derive(Clone, Debug)]
pub struct Close {
    pub date: String,
    /// Fen per tonne.
    pub price_fen: i64,
}

/// The last trading days before today in Beijing, the oldest first: only a close
/// of these days is fresh enough for a contract.
///
/// # Errors
/// When the last 30 days have fewer.
pub fn recent_trading_days(count: usize) -> anyhow::Result<Vec<String>> {
    let now = beijing::now();
    let dates = (-30..0).map(|days| beijing::date_after(now, days));
    let days: Vec<_> =
        dates.filter(|date| !calendar::is_weekend(*date)).map(|date| date.to_string()).collect();
    let skipped = days.len().checked_sub(count).context("so many trading days")?;
    Ok(days[skipped..].to_vec())
}

/// Settles a day with one listed trade of one tonne, which makes the close, and
/// makes the day final.
///
/// # Errors
/// When the cluster refuses or does not answer.
pub async fn settle_close(
    registry: &RegistryClient,
    exchange: &ExchangeClient,
    trade: Trade,
    close: &Close,
) -> anyhow::Result<()> {
    let date = &close.date;
    let trade = Trade {
        instrument: INSTRUMENT.to_owned(),
        quantity_tco2e: 1,
        price_yuan: format_fen(close.price_fen),
        traded_at_ms: opening_ms(date)?,
        ..trade
    };
    ExchangeDay::new(date, vec![trade])?.settle(registry, exchange, 100).await?;
    Ok(())
}

/// An offer from the trading position for a loan of nearly half of the value,
/// with the warning line at 90 % of the close and the disposal line at 80 %.
#[must_use]
pub fn offer(account: u64, bank: u32, tonnes: i64, close: &Close) -> ProposePledgeRequest {
    let price = close.price_fen;
    ProposePledgeRequest {
        pledgor_account: account,
        pledgee_bank: bank,
        instrument: INSTRUMENT.to_owned(),
        quantity_tco2e: tonnes,
        from: Position::Trading.into(),
        terms: Some(PledgeTerms {
            contract: format!("Loan of firm {account}"),
            principal_yuan: format_fen((tonnes * price * 48 / 100).max(1)),
            maturity_date: "2199-06-30".to_owned(),
            reference_price_yuan: format_fen(price),
            reference_date: close.date.clone(),
            loan_to_value_bp: 5_000,
            warning_price_yuan: format_fen(price * 90 / 100),
            disposal_price_yuan: format_fen(price * 80 / 100),
            cure_period_ms: DAY_MS,
        }),
        max_secured_yuan: format_fen(tonnes * price),
        ..Default::default()
    }
}

/// Offered, accepted and recognised. The firm needs daily limits, such as those of
/// [`crate::market::let_act_alone`].
///
/// # Errors
/// When the cluster refuses or does not answer.
pub async fn pledge(
    firm: &FirmClient,
    bank: &BankClient,
    officers: &TwoOfficers,
    offer: ProposePledgeRequest,
) -> anyhow::Result<PledgeStep> {
    let offered = firm.propose_pledge(offer).await.context("offering")?;
    let PledgeStep { pledge_id, version, .. } = offered.pledge.context("a pledge")?;
    let seen = PledgeRequest { pledge_id, version, ..Default::default() };
    let accepted = bank.accept_pledge(seen).await.context("accepting")?.pledge;
    let version = accepted.context("a pledge")?.version;
    officers.pledge_step("", activation(pledge_id, version)).await.context("activating")
}

/// Recognition of a pledge as the officers have seen it.
#[must_use]
pub fn activation(pledge_id: u64, version: u32) -> Command {
    let filing_reference = format!("filing {pledge_id}");
    Command::PledgeActivation(PledgeActivation { pledge_id, version, filing_reference })
}

/// Lets a bank search a firm's encumbrances for 30 days.
///
/// # Errors
/// Fails if the registry rejects the consent.
pub async fn allow_searches(
    firm: &PledgeSearchClient,
    account_id: u64,
    bank_id: u32,
) -> anyhow::Result<()> {
    let until_date = beijing::date_after(beijing::now(), 30).to_string();
    let consent = SetConsentRequest { account_id, bank_id, until_date, ..Default::default() };
    firm.set_search_consent(consent).await?;
    Ok(())
}
