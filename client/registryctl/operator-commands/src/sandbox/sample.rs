//! Bootstraps a new sandbox, and loads its sample data.

use anyhow::{Context as _, Result};
use registry_client::amount::format_fen;
use registry_client::proof::draft_policy;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    AccountLimits, DailyLimits, GetStatusReply, Issuance, PledgeRequest, PledgeTerms, PolicyChange,
    Position, ProposePledgeRequest, RegisterInstrumentRequest, RequestWithdrawalRequest,
};
use registry_client::workflow::{DayPlan, settle_day};
use registry_client::{TwoOfficers, hex};
use registry_market_files::load::{LoadOptions, load_population, wire_day_trade};
use registry_market_files::sample::{DEFAULT_INSTRUMENT, POPULATION_COLUMNS, Population};
use sha2::{Digest as _, Sha256};
use time::{Date, Duration};

use super::folder::{Folder, PKI, POLICY};
use super::parties::{Parties, customers};
use super::{days, officers};

/// The issuing body that proof certificates name.
const ISSUER: &str = "沙箱登记机构（仅供测试）";
pub(super) const SEED: u64 = 1;
/// The name of the run in request ids, and the reference of every sample document.
pub(super) const SAMPLE: &str = "sandbox";
/// A vintage that the firms hold but the sample days do not trade.
const SECOND_INSTRUMENT: &str = "CEA-2025";
const PRICE_FEN: i64 = 8_000;

// Each firm's opening balances. They cover the sample trades of more than a month, even if the firm
// is on the same side of every trade.
const TRADING_TCO2E: i64 = 5_000_000;
const CASH_FEN: i64 = 50_000_000_000;
const REGISTERED_TCO2E: i64 = 100_000;

const PLEDGED_TCO2E: i64 = 1_000;
const WITHDRAWAL_FEN: i64 = 200_000;
const DAY_MS: i64 = 86_400_000;
/// The longest time that the rules allow for accepting a pledge offer.
const OFFER_TIMEOUT_MS: i64 = 30 * DAY_MS;

/// Returns the sample firms. Their names show that they are not real.
pub(super) fn population() -> Result<Population> {
    let generated = Population::generate(customers().count(), SEED);
    let mut table = csv::Writer::from_writer(Vec::new());
    table.write_record(POPULATION_COLUMNS.iter().map(|column| column.name))?;
    for (firm, (account_id, bank_id)) in generated.firms().iter().zip(customers()) {
        table.write_record([
            account_id.to_string(),
            firm.uscc.clone(),
            format!("Sandbox-Firm-{account_id}"),
            bank_id.to_string(),
            TRADING_TCO2E.to_string(),
            format_fen(CASH_FEN),
        ])?;
    }
    Ok(Population::read(table.into_inner()?.as_slice())?)
}

/// Returns the date on which a sample loan is due.
pub(super) fn maturity() -> Date {
    days::today().saturating_add(Duration::days(365))
}

/// Fills the empty ledger of the node that reported `status`.
pub(super) async fn load(
    parties: &Parties<'_>,
    folder: &Folder,
    status: GetStatusReply,
) -> Result<()> {
    parties.operator()?.bootstrap("").await?;
    let banks = customers().map(|(_, bank_id)| Ok((bank_id, parties.bank(bank_id)?)));
    let officers = parties.officers()?.with_banks(banks.collect::<Result<_>>()?);
    Box::pin(set_policy(&officers, folder, status)).await?;
    Box::pin(open_accounts(&officers)).await?;
    Box::pin(days::enter_calendar(&officers)).await?;

    let settled = days::first_day(days::today());
    let trades = days::trades(settled, PRICE_FEN)?.iter().map(wire_day_trade).collect();
    let plan = DayPlan::new(&settled.to_string(), trades, SAMPLE);
    Box::pin(settle_day(officers.maker(), &parties.exchange()?, &plan, |_| {})).await?;
    Box::pin(create_work_for_banks(parties, &officers, settled)).await
}

/// Puts the node's keys in force for proof certificates. The log's name contains the cluster id, so
/// every proof certificate shows that it comes from a sandbox.
async fn set_policy(officers: &TwoOfficers, folder: &Folder, status: GetStatusReply) -> Result<()> {
    let policy = draft_policy(&format!("{}.invalid", status.cluster_id), &[status])?;
    let policy = ["# issuer ", ISSUER, "\n", &policy].concat();
    let accepted = format!("{}\n", hex(&Sha256::digest(&policy)));
    folder.write(&format!("{PKI}/accepted-policies.txt"), &accepted)?;
    folder.write(POLICY, &policy)?;
    officers.carry_out("", Command::PolicyChange(PolicyChange { policy })).await?;
    Ok(())
}

async fn open_accounts(officers: &TwoOfficers) -> Result<()> {
    let options = LoadOptions {
        keep_numbers: true,
        registered_tco2e: customers().map(|(account, _)| (account, REGISTERED_TCO2E)).collect(),
        ..LoadOptions::new(SAMPLE, PRICE_FEN)
    };
    Box::pin(load_population(officers, &population()?, &options, |_| {})).await?;
    let registration = RegisterInstrumentRequest {
        request_id: String::new(),
        instrument: SECOND_INSTRUMENT.to_owned(),
        reference_price_yuan: format_fen(PRICE_FEN),
    };
    officers.order(Order::InstrumentRegistration(registration)).await?;
    for (account_id, _) in customers() {
        let issuance = Issuance {
            account_id,
            instrument: SECOND_INSTRUMENT.to_owned(),
            quantity_tco2e: REGISTERED_TCO2E,
            document: SAMPLE.to_owned(),
        };
        officers.issue("", issuance).await?;
        // Within daily limits, one representative can act for the firm.
        let limits = DailyLimits { daily_tco2e: TRADING_TCO2E, daily_yuan: format_fen(CASH_FEN) };
        let order = AccountLimits { account_id, limits: Some(limits), document: SAMPLE.to_owned() };
        officers.carry_out("", Command::AccountLimits(order)).await?;
    }
    Ok(())
}

/// Gives each bank an active pledge, a pledge offer and a withdrawal to pay. The steps run in order,
/// so that their numbers are the same in every sandbox.
async fn create_work_for_banks(
    parties: &Parties<'_>,
    officers: &TwoOfficers,
    close_date: Date,
) -> Result<()> {
    for (account_id, bank_id) in customers() {
        let offer = pledge_offer(account_id, bank_id, "active", close_date);
        let offered = parties.firm(account_id)?.propose_pledge(offer).await?.pledge;
        let offered = offered.context("the response contains no pledge")?;
        let (pledge_id, version) = (offered.pledge_id, offered.version);
        let acceptance = PledgeRequest { pledge_id, version, ..Default::default() };
        let accepted = parties.bank(bank_id)?.accept_pledge(acceptance).await?.pledge;
        let accepted = accepted.context("the response contains no pledge")?;
        officers::activate(officers, pledge_id, accepted.version).await?;
    }
    for (account_id, bank_id) in customers() {
        let firm = parties.firm(account_id)?;
        firm.propose_pledge(pledge_offer(account_id, bank_id, "offered", close_date)).await?;
        let amount_yuan = format_fen(WITHDRAWAL_FEN);
        let withdrawal =
            RequestWithdrawalRequest { account_id, bank_id, amount_yuan, ..Default::default() };
        firm.request_withdrawal(withdrawal).await?;
    }
    Ok(())
}

/// Returns an offer for a loan of half the collateral's value. One day's fall to the lower price
/// limit, which is 90 % of the close, crosses the warning line and causes a margin call.
fn pledge_offer(account: u64, bank: u32, label: &str, close_date: Date) -> ProposePledgeRequest {
    let value_fen = PLEDGED_TCO2E * PRICE_FEN;
    ProposePledgeRequest {
        request_id: String::new(),
        at_last_close: false,
        pledgor_account: account,
        pledgee_bank: bank,
        instrument: DEFAULT_INSTRUMENT.to_owned(),
        quantity_tco2e: PLEDGED_TCO2E,
        from: Position::Registered.into(),
        terms: Some(PledgeTerms {
            contract: format!("{SAMPLE}-{label}-{account}"),
            principal_yuan: format_fen(value_fen / 2),
            maturity_date: maturity().to_string(),
            reference_price_yuan: format_fen(PRICE_FEN),
            reference_date: close_date.to_string(),
            loan_to_value_bp: 6_000,
            warning_price_yuan: format_fen(PRICE_FEN * 95 / 100),
            disposal_price_yuan: format_fen(PRICE_FEN * 80 / 100),
            cure_period_ms: DAY_MS,
        }),
        time_to_live_ms: OFFER_TIMEOUT_MS,
        max_secured_yuan: format_fen(value_fen * 6 / 10),
    }
}
