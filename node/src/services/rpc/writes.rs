//! The write path of the services: a command goes through the log, and its receipt becomes the
//! reply.

use futures::future::BoxFuture;
use registry_ledger::amount::format_yuan;
use registry_ledger::{ComplianceReceipt, InclusiveReceipt, MarketReceipt, Quantity, Receipt};
use registry_proto::registry as proto;
use registry_proto::registry::Stamp;
use registry_proto::storage::log_command::Command;
use tonic::{Extensions, Request, Response, Status};

use crate::operations;
use crate::services::compliance::{carry_over, offset};
use crate::services::encode::{self, obligations, pledges};
use crate::services::holder::consent;
use crate::services::rpc::gateway::{Gateway, unexpected};
use crate::services::settlement::auction;
use crate::services::{inclusive, lock, repo};

/// A reply that is built from a ledger receipt.
pub(in crate::services) trait Reply: Sized {
    /// Builds the reply. Fails if the receipt belongs to another kind of command.
    fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status>;
}

/// Implements `Reply` from rows of the form `Name: receipt => { fields }`. Every reply also gets
/// the response metadata (`stamp`).
macro_rules! replies {
    ($($name:ident: $receipt:pat => {$($field:ident: $value:expr),*};)+) => {$(
        impl Reply for proto::$name {
            fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status> {
                match receipt {
                    $receipt => Ok(Self { stamp: Some(stamp), $($field: $value),* }),
                    other => Err(unexpected(&other)),
                }
            }
        }
    )+};
}

replies! {
    OpenAccountReply: Receipt::Account(id) => { account_id: id.0.into() };
    MoveHoldingReply: Receipt::Holding(instrument, holding) => {
        holding: Some(encode::holding(instrument, &holding))
    };
    OpenBankReply: Receipt::Done => {};
    ConfirmInstructionReply: Receipt::Done => {};
    MatchPaymentReply: Receipt::Done => {};
    SetSettlementAccountReply: Receipt::Done => {};
    DraftPledgeReply: Receipt::Done => {};
    DepositReply: Receipt::Cash(bank, balance) => { balance: Some(encode::cash(bank, &balance)) };
    WithdrawalReply: Receipt::Withdrawal(step, balance) => {
        withdrawal: Some(encode::withdrawal(&step)),
        balance: Some(encode::cash(step.bank, &balance))
    };
    ChargeFeeReply: Receipt::Cash(bank, balance) => { balance: Some(encode::cash(bank, &balance)) };
    AllocateSuspenseReply: Receipt::Cash(bank, balance) => {
        balance: Some(encode::cash(bank, &balance))
    };
    PotsReply: Receipt::ControlAccounts(bank, pots) => { pots: Some(encode::pots(bank, &pots)) };
    RepayReserveReply: Receipt::Repaid { bank, balance, claim } => {
        balance: Some(encode::cash(bank, &balance)),
        claim_yuan: format_yuan(claim)
    };
    ReportBalanceReply: Receipt::Reported { bank, expected, reported } => {
        bank_id: bank.0.into(),
        expected_yuan: format_yuan(expected),
        reported_yuan: format_yuan(reported.balance),
        // The subtraction cannot overflow, because neither amount is negative.
        difference_yuan: format_yuan(reported.balance.checked_sub(expected).unwrap_or_default())
    };
    RegisterInstrumentReply: Receipt::Done => {};
    SetUsableUntilReply: Receipt::Done => {};
    TradeResultsReply: Receipt::Trades(results) => {
        results: results.iter().map(encode::trade_result).collect()
    };
    SettleTradeReply: Receipt::Trade(result) => { result: Some(encode::trade_result(&result)) };
    PledgeReply: Receipt::Pledge { pledge, state, version, quantity } => {
        pledge: Some(pledges::step(pledge, state, version, quantity)),
        notice: pledges::NOTICE
    };
    TakeProceedsReply: Receipt::Proceeds { left, .. } => { left_yuan: format_yuan(left) };
    ProposeReply: Receipt::Proposed { proposal, content_sha256, expires_at } => {
        proposal_id: proposal.0,
        content_sha256: encode::digest(content_sha256),
        expires_at_ms: expires_at.0
    };
    ControlReply: Receipt::Done => {};
    AssignProvinceReply: Receipt::Done => {};
    OpenInclusiveAccountsReply: Receipt::Inclusive(InclusiveReceipt::Opened { first, count }) => {
        first_account_id: first.0,
        account_count: count
    };
    CreditInclusiveReply: Receipt::Inclusive(InclusiveReceipt::Platform(view)) => {
        platform: Some(inclusive::encode_platform(&view))
    };
    VoucherReply: Receipt::Inclusive(InclusiveReceipt::Voucher(step)) => {
        voucher: Some(inclusive::voucher(&step))
    };
    RepoReply: Receipt::Repo(step) => { repo: Some(repo::repo(&step)) };
}

/// Works like `replies!`, for variants of [`MarketReceipt`].
macro_rules! market_replies {
    ($($name:ident: $receipt:ident $fields:tt => {$($field:ident: $value:expr),*};)+) => {$(
        impl Reply for proto::$name {
            fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status> {
                if let Receipt::Market(market) = &receipt
                    && let MarketReceipt::$receipt $fields = &**market
                {
                    return Ok(Self { stamp: Some(stamp), $($field: $value),* });
                }
                Err(unexpected(&receipt))
            }
        }
    )+};
}

market_replies! {
    OffsetReply: Offset { offset } => { offset: Some(offset::offset(offset)) };
    OffsetInstructionReply: Instruction { instruction } => {
        instruction: Some(offset::instruction(instruction))
    };
    CarryOverApplicationReply: Application { application } => {
        application: Some(carry_over::application(application))
    };
    AnnounceAuctionReply: Auction { number, notice } => {
        auction: Some(auction::auction(*number, notice, Quantity(0)))
    };
    LockReply: Lock { lock } => { lock: Some(lock::lock(lock)) };
    ReservationReply: Recorded { event } => { event: *event };
    RecordedReply: Recorded { event } => { event: *event };
    FileReply: Recorded { event } => { file_id: *event };
    SetConsentReply: Consent { account, bank, until } => {
        consent: Some(consent::consent(*account, *bank, *until))
    };
    ReturnTonnesReply: TonnesReturned { owed } => { owed_tco2e: owed.0 };
    ChargeTradingFeesReply: FeesCharged { fee, bank, balance } => {
        fee_yuan: format_yuan(*fee),
        balance: Some(encode::cash(*bank, balance))
    };
}

/// The reply has the settlement day's state after the command. It has no day if the command
/// concerns no particular day.
impl Reply for proto::DayReply {
    fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status> {
        let stamp = Some(stamp);
        match receipt {
            Receipt::Day(summary) => Ok(Self { stamp, day: Some(encode::day(&summary)) }),
            Receipt::Done => Ok(Self { stamp, day: None }),
            other => Err(unexpected(&other)),
        }
    }
}

impl Reply for proto::ClearingReply {
    fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status> {
        match receipt {
            Receipt::Clearing(clearing) => Ok(encode::clearing(stamp, &clearing)),
            other => Err(unexpected(&other)),
        }
    }
}

impl Reply for proto::EmissionsReply {
    fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status> {
        match compliance(receipt)? {
            ComplianceReceipt::Emissions { emissions } => {
                Ok(Self { stamp: Some(stamp), emissions: Some(obligations::emissions(&emissions)) })
            }
            other => Err(unexpected(&other.into())),
        }
    }
}

impl Reply for proto::SurrenderReply {
    fn of(stamp: Stamp, receipt: Receipt) -> Result<Self, Status> {
        match compliance(receipt)? {
            ComplianceReceipt::Surrender { surrender, holding } => Ok(Self {
                stamp: Some(stamp),
                holding: Some(encode::holding(surrender.instrument, &holding)),
                surrender: Some(obligations::surrender(&surrender)),
            }),
            other => Err(unexpected(&other.into())),
        }
    }
}

/// Unwraps the receipt of a compliance command.
pub(in crate::services) fn compliance(receipt: Receipt) -> Result<ComplianceReceipt, Status> {
    match receipt {
        Receipt::Compliance(receipt) => Ok(*receipt),
        other => Err(unexpected(&other)),
    }
}

type PendingWrite<'a> = BoxFuture<'a, Result<(Stamp, Receipt), Status>>;

fn reply_to<R: Reply + 'static>(
    write: PendingWrite<'_>,
) -> BoxFuture<'_, Result<Response<R>, Status>> {
    Box::pin(async {
        let (stamp, receipt) = write.await?;
        R::of(stamp, receipt).map(Response::new)
    })
}

impl Gateway {
    /// Checks that the caller may make the request, executes it and builds the reply.
    pub(in crate::services) fn carry_out<M, R: Reply + 'static>(
        &self,
        request: Request<M>,
        command: fn(M) -> Command,
    ) -> BoxFuture<'_, Result<Response<R>, Status>> {
        let (_, call, message) = request.into_parts();
        reply_to(self.authorize_and_write(call, command(message)))
    }

    /// The part of every write that is not generic, and is therefore compiled only once.
    fn authorize_and_write(&self, call: Extensions, command: Command) -> PendingWrite<'_> {
        Box::pin(async move {
            let caller = operations::caller(&command, &call)?;
            self.write(&caller, command).await
        })
    }
}

/// Generates the service methods that only execute their operation, from the rows of
/// [`registry_proto::plain_writes`].
macro_rules! writes {
    ($($method:ident: $operation:ident($request:ident) -> $reply:ident;)+) => {$(
        // This is the expansion of `async_trait`, which cannot see inside macros.
        fn $method<'a, 'async_trait>(
            &'a self,
            request: ::tonic::Request<::registry_proto::registry::$request>,
        ) -> ::std::pin::Pin<
            Box<
                dyn Future<
                        Output = Result<
                            ::tonic::Response<::registry_proto::registry::$reply>,
                            ::tonic::Status,
                        >,
                    > + Send
                    + 'async_trait,
            >,
        >
        where
            'a: 'async_trait,
            Self: 'async_trait,
        {
            use ::registry_proto::storage::log_command::Command;
            self.0.carry_out(request, Command::$operation)
        }
    )+};
}

pub(in crate::services) use writes;
