//! Connects the client library to the conformance suite.
//!
//! The program reads one JSON request per line, and writes one JSON result per line.
//! `docs/integration/conformance.md` describes the protocol.

use std::io::{self, Write as _};
use std::ops::ControlFlow;
use std::path::Path;
use std::time::Duration;

use prost::Message as _;
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    Consistency, DepositRequest, EventFilter, GetOverviewRequest, GetRequestOutcomeRequest,
    PledgeRequest, ReleasePledgeRequest, SettleTradeRequest, Trade,
};
use registry_client::{
    BankClient, ClientError, Cluster, Connector, ExchangeClient, Identity, SubmitOptions,
};
use serde::Deserialize;
use serde_json::{Value, json};

/// An idle feed sends a message every 3 s, so a shorter timeout would break healthy feeds.
const MIN_STALL_TIMEOUT: Duration = Duration::from_secs(5);
const CHUNK_TRADES: usize = 4096;

#[derive(Deserialize)]
#[serde(tag = "op", rename_all = "snake_case")]
enum Line {
    Open(Settings),
    #[serde(untagged)]
    Request(Request),
}

/// An operation of an open client.
#[derive(Deserialize)]
#[serde(tag = "op", rename_all = "snake_case")]
enum Request {
    Deposit {
        payment: String,
        account_id: u64,
        bank_id: u32,
        amount_yuan: String,
    },
    Balance {
        account_id: u64,
        bank_id: u32,
    },
    Events {
        account_id: u64,
        after_event: u64,
    },
    Watch {
        account_id: u64,
        after_event: u64,
        count: usize,
    },
    AcceptPledge {
        payment: String,
        pledge_id: u64,
        version: u32,
    },
    ReleasePledge {
        payment: String,
        pledge_id: u64,
        version: u32,
        quantity_tco2e: i64,
    },
    #[serde(rename = "request_outcome")]
    LookUpOutcome {
        payment: String,
    },
    SettleTrades {
        date: String,
        trades: Vec<EncodedTrade>,
    },
    SubmitTrades {
        date: String,
        trades: Vec<EncodedTrade>,
    },
    DeliverDay {
        date: String,
    },
}

/// A `Trade` message in Base64.
#[derive(Deserialize)]
#[serde(try_from = "String")]
struct EncodedTrade(Trade);

impl TryFrom<String> for EncodedTrade {
    type Error = Box<dyn std::error::Error>;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        Ok(Self(Trade::decode(&*data_encoding::BASE64.decode(text.as_bytes())?)?))
    }
}

#[derive(Deserialize)]
struct Settings {
    endpoints: Vec<String>,
    ca: String,
    cert: String,
    key: String,
    signing_key: Option<String>,
    attempt_timeout_ms: u64,
    call_timeout_ms: u64,
}

fn main() -> io::Result<()> {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let mut client = None;
    for line in io::stdin().lines() {
        let result = match serde_json::from_str(&line?)? {
            Line::Open(settings) => {
                let _runtime = runtime.enter();
                client = None;
                open(settings).map(|opened| {
                    client = Some(opened);
                    json!({"outcome": "ok"})
                })
            }
            Line::Request(request) => runtime.block_on(Box::pin(perform(client.clone(), request))),
        };
        print(&result.unwrap_or_else(|error| describe(&error)))?;
    }
    Ok(())
}

fn print(line: &Value) -> io::Result<()> {
    writeln!(io::stdout(), "{line}")
}

fn describe(error: &ClientError) -> Value {
    let outcome = match error {
        ClientError::Rejected(_) => "rejected",
        _ if error.outcome_unknown() => "unknown",
        _ => "failed",
    };
    let reason = error.reason().unwrap_or_default();
    json!({"outcome": outcome, "reason": reason, "message": error.to_string()})
}

fn open(settings: Settings) -> Result<Connector, ClientError> {
    let [ca, cert, key] = [&settings.ca, &settings.cert, &settings.key].map(Path::new);
    let mut identity = Identity::from_files(ca, cert, key)?;
    if let Some(signing_key) = &settings.signing_key {
        identity = identity.signing_with(Path::new(signing_key))?;
    }
    let mut cluster = Cluster::new(settings.endpoints, identity);
    cluster.attempt_timeout = Duration::from_millis(settings.attempt_timeout_ms);
    cluster.call_timeout = Duration::from_millis(settings.call_timeout_ms);
    cluster.stream_stall_timeout = cluster.attempt_timeout.max(MIN_STALL_TIMEOUT);
    cluster.connector()
}

/// Performs one request. The library leaves durable request ids to its caller, so the name of a
/// payment is its request id.
async fn perform(client: Option<Connector>, request: Request) -> Result<Value, ClientError> {
    // Only the suite reads this message. A raw string keeps it out of the Chinese catalogue.
    let not_open = || ClientError::Setup(r"no client is open: send `open` first".to_owned());
    let connector = client.ok_or_else(not_open)?;
    let (bank, exchange) = (BankClient::new(connector.clone()), ExchangeClient::new(connector));
    match request {
        Request::Deposit { payment, account_id, bank_id, amount_yuan } => {
            let amount_yuan = match parse_fen(&amount_yuan) {
                Ok(fen) => format_fen(fen),
                Err(why) => return Ok(json!({"outcome": "rejected", "message": why.to_string()})),
            };
            let request = DepositRequest {
                request_id: payment.clone(),
                account_id,
                bank_id,
                amount_yuan,
                bank_reference: payment,
                bank_entry: None,
            };
            let balance = bank.deposit(request).await?.balance;
            Ok(json!({"outcome": "ok", "available_yuan": balance.map(|cash| cash.available_yuan)}))
        }
        Request::Balance { account_id, bank_id } => {
            let consistency = Consistency::Linearizable.into();
            let request = GetOverviewRequest { account_id, bank_id, consistency };
            let cash = bank.reads().get_overview(request).await?.account.unwrap_or_default().cash;
            let cash = cash.into_iter().find(|cash| cash.bank_id == bank_id);
            Ok(json!({"outcome": "ok", "available_yuan": cash.map(|cash| cash.available_yuan)}))
        }
        Request::Events { account_id, after_event } => {
            let filter = Some(about(account_id));
            let mut pages = bank.reads().all_events(after_event, filter, Consistency::Linearizable);
            let mut events = Vec::new();
            while let Some(event) = pages.next().await? {
                events.push(event.event);
            }
            Ok(json!({"outcome": "ok", "events": events}))
        }
        Request::Watch { account_id, after_event, count } => {
            watch(&bank, account_id, after_event, count).await
        }
        Request::AcceptPledge { payment, pledge_id, version } => {
            let request = PledgeRequest { request_id: payment, pledge_id, version };
            bank.accept_pledge(request).await?;
            Ok(json!({"outcome": "ok"}))
        }
        Request::ReleasePledge { payment: request_id, pledge_id, version, quantity_tco2e } => {
            let request = ReleasePledgeRequest { request_id, pledge_id, version, quantity_tco2e };
            bank.release_part_of_pledge(request).await?;
            Ok(json!({"outcome": "ok"}))
        }
        Request::LookUpOutcome { payment } => {
            let request = GetRequestOutcomeRequest { write_request_id: payment };
            let reply = bank.reads().get_request_outcome(request).await?;
            Ok(json!({"outcome": "ok", "state": reply.outcome().as_str_name()}))
        }
        Request::SettleTrades { date, trades } => settle_trades(&exchange, &date, trades).await,
        Request::SubmitTrades { date, trades } => {
            let chunks = trades.chunks(CHUNK_TRADES);
            let chunks = chunks.map(|chunk| chunk.iter().map(|it| it.0.clone()).collect());
            let options = SubmitOptions { run: date.clone(), ..SubmitOptions::default() };
            exchange.submit_trades(&date, chunks, &options, |_| {}).await?;
            Ok(json!({"outcome": "ok"}))
        }
        Request::DeliverDay { date } => {
            let mut numbers = Vec::new();
            let delivery = exchange.deliver_day(&date, 0, |reply| {
                numbers.extend(reply.results.iter().map(|it| it.trade_number));
            });
            delivery.await?;
            Ok(json!({"outcome": "ok", "trade_numbers": numbers}))
        }
    }
}

/// Settles the trades concurrently, so that the library sends them over one stream.
async fn settle_trades(
    exchange: &ExchangeClient,
    date: &str,
    trades: Vec<EncodedTrade>,
) -> Result<Value, ClientError> {
    let calls = trades.into_iter().map(async |EncodedTrade(trade)| {
        let request_id = [date, &trade.trade_number.to_string()].join(".");
        let request = SettleTradeRequest { request_id, date: date.to_owned(), trade: Some(trade) };
        match Box::pin(exchange.settle_trade(request)).await {
            Err(ClientError::Rejected(rejection)) => Ok(rejection.reason),
            other => other.map(|_| String::new()),
        }
    });
    Ok(json!({"outcome": "ok", "reasons": futures::future::try_join_all(calls).await?}))
}

async fn watch(
    bank: &BankClient,
    account_id: u64,
    after_event: u64,
    mut remaining: usize,
) -> Result<Value, ClientError> {
    let feed = bank.reads().watch_events(after_event, Some(about(account_id)), |reply| {
        for event in reply.events.iter().take(remaining) {
            if print(&json!({"event": event.event})).is_err() {
                // The suite has gone. Printing the result fails too, which ends the program.
                return ControlFlow::Break(());
            }
            remaining -= 1;
        }
        if remaining == 0 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    feed.await?;
    Ok(json!({"outcome": "ok"}))
}

fn about(account_id: u64) -> EventFilter {
    EventFilter { about: Some(About::AccountId(account_id)) }
}
