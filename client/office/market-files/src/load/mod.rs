//! Loads a population into an empty registry: the banks, the instrument, and each firm's account,
//! tradable allowances and money.

mod numbered;
mod wire;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

pub use self::wire::{renumber_day, wire_day_trade, wire_day_trades};
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    AccountKind, Consistency, DepositRequest, Issuance, ListBanksRequest, ListInstrumentsRequest,
    MoveHoldingRequest, OpenAccountRequest, OpenBankRequest, Position, RegisterInstrumentRequest,
};
use registry_client::workflow::{During as _, WorkflowError};
use registry_client::{ClientError, ReadClient, RegistryClient, TwoOfficers, is_valid_request_id};
use registry_wording::text;

use crate::sample::{
    DEFAULT_INSTRUMENT, DayTrade, Firm, Population, SETTLEMENT_BANKS, SettlementBank,
};

/// Maximum length of a run name. It leaves space in a request id for a credit code and a step name.
const LONGEST_RUN: usize = 24;

/// Options for loading a population.
#[derive(Clone, Debug)]
pub struct LoadOptions {
    /// A name for this load, which becomes part of every request id. It has at most 24 characters
    /// of `[A-Za-z0-9._:-]`. Loading again with the same name resumes where the earlier load
    /// stopped, and applies nothing twice.
    pub run: String,
    /// The instrument that the firms hold.
    pub instrument: String,
    /// The price on which the first day's price limits are based, in fen per tonne.
    pub reference_price_fen: i64,
    /// Number of firms loaded concurrently.
    pub in_flight: usize,
    /// Whether to open all accounts first, in file order, so that the registry assigns the same
    /// account numbers as the file. The load fails if any number would differ.
    pub keep_numbers: bool,
    /// Additional tonnes that are issued but stay in the registered position (登记可用), by the file's
    /// account number.
    pub registered_tco2e: BTreeMap<u64, i64>,
}

impl LoadOptions {
    /// Returns options that load 256 firms concurrently with the sample instrument, and let the
    /// registry assign the account numbers.
    #[must_use]
    pub fn new(run: &str, reference_price_fen: i64) -> Self {
        Self {
            run: run.to_owned(),
            instrument: DEFAULT_INSTRUMENT.to_owned(),
            reference_price_fen,
            in_flight: 256,
            keep_numbers: false,
            registered_tco2e: BTreeMap::new(),
        }
    }

    /// Gives each seller enough `registered` allowances to cover its shortfall in `trading` for the
    /// day. A move (划转) can then top up a held sale, as on a real day.
    #[must_use]
    pub fn with_reserves_for_day(mut self, population: &Population, trades: &[DayTrade]) -> Self {
        let mut sold: BTreeMap<u64, i64> = BTreeMap::new();
        for trade in trades {
            let sum = sold.entry(trade.seller_account).or_default();
            *sum = sum.saturating_add(trade.quantity_tco2e);
        }
        self.registered_tco2e = sold
            .into_iter()
            .filter_map(|(account_id, sold_tco2e)| {
                let lacking = sold_tco2e - population.firm(account_id)?.holding_tco2e;
                (lacking > 0).then_some((account_id, lacking))
            })
            .collect();
        self
    }
}

/// Progress of a load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LoadProgress {
    /// Number of firms loaded so far.
    pub done: u64,
    /// Total number of firms.
    pub total: u64,
}

/// Summary of a load.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadReport {
    /// Number of settlement banks.
    pub banks: usize,
    /// The registry's number for each account in the file.
    pub accounts: AccountNumbers,
    /// Tonnes issued.
    pub issued_tco2e: i64,
    /// Money deposited.
    pub deposited_fen: i64,
    /// Duration of the load.
    pub elapsed: Duration,
}

/// Maps the file's account numbers to the registry's.
///
/// The registry numbers accounts in the order in which they reach the log, so accounts that are
/// opened concurrently get different numbers than in the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountNumbers {
    assigned: BTreeMap<u64, u64>,
}

impl AccountNumbers {
    /// Looks up, by credit code, the account numbers of a population that was loaded earlier.
    ///
    /// # Errors
    /// Fails if a query fails or a firm has no account.
    pub async fn resolve(
        reads: &ReadClient,
        population: &Population,
    ) -> Result<Self, WorkflowError> {
        let accounts = reads
            .all_accounts(Consistency::Linearizable)
            .await
            .during(|| "list the accounts".to_owned())?;
        let by_code: BTreeMap<&str, u64> =
            accounts.iter().map(|account| (account.uscc.as_str(), account.account_id)).collect();
        let number = |firm: &Firm| match by_code.get(firm.uscc.as_str()) {
            Some(assigned) => Ok((firm.account_id, *assigned)),
            None => Err(WorkflowError::Plan(text!(
                "{} ({}) has no account; load the population file with the firms first",
                firm.name,
                firm.uscc
            ))),
        };
        let assigned = population.firms().iter().map(number).collect::<Result<_, _>>()?;
        Ok(Self { assigned })
    }

    /// Records a firm's account number. With `as_in_file`, fails unless it equals the file's
    /// number.
    fn assign(
        &mut self,
        firm: &Firm,
        assigned: u64,
        as_in_file: bool,
    ) -> Result<(), WorkflowError> {
        if as_in_file && assigned != firm.account_id {
            return Err(WorkflowError::AccountNumber {
                uscc: firm.uscc.clone(),
                name: firm.name.clone(),
                assigned,
                expected: firm.account_id,
            });
        }
        self.assigned.insert(firm.account_id, assigned);
        Ok(())
    }

    /// Returns the registry's number for an account in the file.
    #[must_use]
    pub fn assigned(&self, file_account_id: u64) -> Option<u64> {
        self.assigned.get(&file_account_id).copied()
    }

    /// Returns the number of accounts.
    #[must_use]
    pub fn len(&self) -> usize {
        self.assigned.len()
    }

    /// Returns whether there are no accounts.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.assigned.is_empty()
    }
}

/// Loads the sample banks, the instrument and a population's firms into the registry, with the
/// firms' allowances and money.
///
/// # Errors
/// - `ExistsOtherwise` if a bank already exists under another name, or if the instrument's price
///   differs from the reference price. No firm has been loaded in that case.
/// - Otherwise the error of the first failed step. Running the load again with the same `run`
///   resumes where it stopped.
pub async fn load_population(
    officers: &TwoOfficers,
    population: &Population,
    options: &LoadOptions,
    progress: impl Fn(LoadProgress),
) -> Result<LoadReport, WorkflowError> {
    if options.run.len() > LONGEST_RUN || !is_valid_request_id(&options.run) {
        return Err(WorkflowError::Plan(text!(
            "run name {:?} must be 1 to {LONGEST_RUN} characters of [A-Za-z0-9._:-]",
            options.run
        )));
    }
    let started = Instant::now();
    open_banks(officers, options).await?;
    register_instrument(officers, options).await?;

    let firms = population.firms();
    let total = firms.len() as u64;
    progress(LoadProgress { done: 0, total });
    let opened = match options.keep_numbers {
        true => Some(numbered::open_accounts(officers, firms, options).await?),
        false => None,
    };
    let mut numbers = AccountNumbers::default();
    let mut loading = stream::iter(firms)
        .map(|firm| {
            let opened = opened.as_ref().and_then(|opened| opened.assigned(firm.account_id));
            Box::pin(load_firm(officers, firm, opened, options))
        })
        .buffer_unordered(options.in_flight.max(1));
    while let Some((firm, assigned)) = loading.try_next().await? {
        numbers.assign(firm, assigned, options.keep_numbers)?;
        progress(LoadProgress { done: numbers.len() as u64, total });
    }
    Ok(LoadReport {
        banks: SETTLEMENT_BANKS.len(),
        accounts: numbers,
        issued_tco2e: firms.iter().map(|firm| firm.holding_tco2e).sum::<i64>()
            + options.registered_tco2e.values().sum::<i64>(),
        deposited_fen: firms.iter().map(|firm| firm.cash_fen).sum(),
        elapsed: started.elapsed(),
    })
}

async fn open_banks(officers: &TwoOfficers, options: &LoadOptions) -> Result<(), WorkflowError> {
    for bank in SETTLEMENT_BANKS {
        let request = OpenBankRequest {
            request_id: format!("load:{}:admit:{}", options.run, bank.bank_id),
            bank_id: bank.bank_id,
            // Certificates state the registered name.
            name: bank.chinese_name.to_owned(),
        };
        if !accepted_or_exists(officers.order(Order::BankOpening(request)).await, "BANK_EXISTS")
            .during(|| text!("admit bank {}", bank.bank_id))?
        {
            compare_bank(officers.maker(), bank).await?;
        }
    }
    Ok(())
}

async fn compare_bank(
    registry: &RegistryClient,
    bank: SettlementBank,
) -> Result<(), WorkflowError> {
    let request = ListBanksRequest { consistency: Consistency::Linearizable.into() };
    let banks =
        registry.reads().list_banks(request).await.during(|| "list the banks".to_owned())?.banks;
    match banks.into_iter().find(|known| known.bank_id == bank.bank_id) {
        Some(known) if known.name != bank.name && known.name != bank.chinese_name => {
            Err(WorkflowError::ExistsOtherwise {
                record: text!("bank {}", bank.bank_id),
                existing: text!("the name {}", known.name),
                given: bank.name.to_owned(),
            })
        }
        _ => Ok(()),
    }
}

async fn register_instrument(
    officers: &TwoOfficers,
    options: &LoadOptions,
) -> Result<(), WorkflowError> {
    let request = RegisterInstrumentRequest {
        request_id: format!("load:{}:inst:{}", options.run, options.instrument),
        instrument: options.instrument.clone(),
        reference_price_yuan: format_fen(options.reference_price_fen),
    };
    if accepted_or_exists(
        officers.order(Order::InstrumentRegistration(request)).await,
        "INSTRUMENT_EXISTS",
    )
    .during(|| text!("register instrument {}", options.instrument))?
    {
        return Ok(());
    }
    compare_instrument(officers.maker(), options).await
}

/// Checks that an instrument that already exists has the reference price of this load as its last
/// closing price.
async fn compare_instrument(
    registry: &RegistryClient,
    options: &LoadOptions,
) -> Result<(), WorkflowError> {
    let request = ListInstrumentsRequest { consistency: Consistency::Linearizable.into() };
    let instruments = registry
        .reads()
        .list_instruments(request)
        .await
        .during(|| "list the instruments".to_owned())?
        .instruments;
    let Some(known) = instruments.into_iter().find(|known| known.instrument == options.instrument)
    else {
        return Ok(());
    };
    if parse_fen(&known.last_close_yuan)? == options.reference_price_fen {
        return Ok(());
    }
    let since = match known.last_close_date.as_str() {
        "" => "reference price".to_owned(),
        date => text!("close of {date}"),
    };
    Err(WorkflowError::ExistsOtherwise {
        record: text!("instrument {}", options.instrument),
        existing: text!("the {since} {} yuan", known.last_close_yuan),
        given: text!("{} yuan", format_fen(options.reference_price_fen)),
    })
}

/// Returns `true` if the request was accepted, and `false` if the record already exists.
fn accepted_or_exists<T>(
    outcome: Result<T, ClientError>,
    exists: &str,
) -> Result<bool, ClientError> {
    match outcome {
        Ok(_) => Ok(true),
        Err(error) if error.is_rejected_with(exists) => Ok(false),
        Err(error) => Err(error),
    }
}

fn request_id(options: &LoadOptions, what: &str, firm: &Firm) -> String {
    format!("load:{}:{what}:{}", options.run, firm.uscc)
}

/// Opens one firm's account and returns its number.
async fn open_account(
    officers: &TwoOfficers,
    firm: &Firm,
    options: &LoadOptions,
) -> Result<u64, WorkflowError> {
    let open = OpenAccountRequest {
        request_id: request_id(options, "acct", firm),
        uscc: firm.uscc.clone(),
        name: firm.name.clone(),
        kind: AccountKind::Emitter.into(),
    };
    let opened = officers.maker().open_account(open).await;
    Ok(opened.during(|| text!("open the account of {}", firm.uscc))?.account_id)
}

/// Opens one firm's account unless it is already open, and funds it. Returns the firm and its
/// account number.
async fn load_firm<'f>(
    officers: &TwoOfficers,
    firm: &'f Firm,
    opened: Option<u64>,
    options: &LoadOptions,
) -> Result<(&'f Firm, u64), WorkflowError> {
    let account_id = match opened {
        Some(opened) => opened,
        None => open_account(officers, firm, options).await?,
    };
    fund(officers, firm, account_id, options).await?;
    Ok((firm, account_id))
}

/// Issues one firm's allowances and deposits its money.
async fn fund(
    officers: &TwoOfficers,
    firm: &Firm,
    account_id: u64,
    options: &LoadOptions,
) -> Result<(), WorkflowError> {
    let registry = officers.maker();
    let request_id = |what: &str| request_id(options, what, firm);
    let registered_tco2e = options.registered_tco2e.get(&firm.account_id).copied().unwrap_or(0);
    let quantity_tco2e = firm.holding_tco2e.saturating_add(registered_tco2e);
    if quantity_tco2e > 0 {
        let units = Issuance {
            account_id,
            instrument: options.instrument.clone(),
            quantity_tco2e,
            document: text!("sample allocation {}", options.run),
        };
        officers
            .issue(&request_id("issue"), units)
            .await
            .during(|| text!("issue allowances to account {account_id}"))?;
    }
    if firm.holding_tco2e > 0 {
        let to_trading = MoveHoldingRequest {
            request_id: request_id("move"),
            account_id,
            instrument: options.instrument.clone(),
            from: Position::Registered.into(),
            quantity_tco2e: firm.holding_tco2e,
        };
        registry
            .move_holding(to_trading)
            .await
            .during(|| text!("move allowances of account {account_id}"))?;
    }
    if firm.cash_fen > 0 {
        let deposit = DepositRequest {
            request_id: request_id("cash"),
            account_id,
            bank_id: firm.bank_id,
            amount_yuan: format_fen(firm.cash_fen),
            ..Default::default()
        };
        officers.deposit(deposit).await.during(|| text!("deposit to account {account_id}"))?;
    }
    Ok(())
}
