//! What replies say, and what the ledger says of the same, in the same words.

use registry_client::amount::parse_fen;
use registry_client::proto;
use registry_client::proto::approve_reply::Result as Approved;
use registry_ledger::{
    AccountView, ComplianceReceipt, EncumbranceReport, Holding, InstrumentTotals, MarketReceipt,
    PledgeState, PledgeView, Receipt, TradeStatus,
};
use sha2::{Digest as _, Sha256};

/// An answer with its place in the log.
pub(crate) trait Reply {
    /// Its place.
    fn stamp(&self) -> Option<proto::Stamp>;
    /// What it says.
    fn told(&self) -> String;
}

macro_rules! replies {
    ($($reply:ident: |$it:ident| $told:expr;)+) => {$(
        impl Reply for proto::$reply {
            fn stamp(&self) -> Option<proto::Stamp> {
                self.stamp
            }

            fn told(&self) -> String {
                let $it = self;
                $told
            }
        }
    )+};
}

replies! {
    ApproveReply: |it| match &it.result {
        Some(Approved::Pledge(step)) => pledge(step),
        Some(Approved::Accounts(accounts)) => format!("account {}", accounts.first_account_id),
        Some(Approved::Event(event)) => format!("event {event}"),
        Some(Approved::Freeze(step)) => {
            format!("freeze {}: {} t of account {}", step.freeze_id, step.frozen_tco2e, step.account_id)
        }
        other => format!("{other:?}"),
    };
    CertifyReply: |it| format!("event {}", it.event);
    ClearingReply: |it| {
        let banks = it.banks.iter();
        let banks = banks.map(|of| (of.bank_id, fen(&of.receives_yuan), fen(&of.pays_yuan)));
        clearing(&it.clearing_sha256, banks)
    };
    DayReply: |it| {
        let day = it.day.clone().unwrap_or_default();
        let state = day.state().as_str_name().trim_start_matches("DAY_STATE_");
        format!("{} {state}: {} trades, {} delivered", day.date, day.trade_count, day.delivered_count)
    };
    DeclarationsReply: |it| {
        format!("declaration {}", it.declarations.first().map_or(0, |of| of.number))
    };
    DepositReply: |it| available(it.balance.as_ref());
    FileReply: |it| format!("event {}", it.file_id);
    GetAccountReply: |it| account(&it.account.clone().unwrap_or_default());
    ListEventsReply: |it| {
        events(it.events.iter().map(|event| &event.canonical[..]), it.next_after_event)
    };
    ListInstrumentTotalsReply: |it| {
        it.totals.iter().map(|of| holding(of.positions.as_ref())).collect::<Vec<_>>().join(", ")
    };
    ListPledgesReply: |it| {
        let ids = it.pledges.iter().filter_map(|it| Some(it.pledge.as_ref()?.pledge_id));
        page(ids, it.next_after_pledge_id)
    };
    LockReply: |it| {
        let it = it.lock.clone().unwrap_or_default();
        let state = it.state().as_str_name().trim_start_matches("LOCK_STATE_");
        lock(it.lock_id, [it.quantity_tco2e, it.taken_tco2e], state)
    };
    OffsetInstructionReply: |it| {
        let it = it.instruction.clone().unwrap_or_default();
        let state = it.state().as_str_name().trim_start_matches("OFFSET_INSTRUCTION_STATE_");
        instruction(it.instruction_id, &it.answer, state)
    };
    OffsetReply: |it| {
        let it = it.offset.clone().unwrap_or_default();
        offset(it.offset_id, [it.left_tco2e, it.used_tco2e])
    };
    TradeResultsReply: |it| {
        let delivered = it.results.iter().filter(|of| of.status() == proto::TradeStatus::Delivered);
        format!("{} of {} delivered", delivered.count(), it.results.len())
    };
    MoveHoldingReply: |it| holding(it.holding.as_ref());
    PledgeReply: |it| pledge(&it.pledge.unwrap_or_default());
    ProposeReply: |it| format!("proposal {}", it.proposal_id);
    RecordedReply: |it| format!("event {}", it.event);
    ReservationReply: |it| format!("event {}", it.event);
    SearchEncumbrancesReply: |it| {
        let lines = it.report.iter().flat_map(|report| &report.instruments);
        collateral(lines.map(|of| [of.pledged_tco2e, of.offered_tco2e, of.free_tco2e]))
    };
    SetConsentReply: |it| {
        let it = it.consent.clone().unwrap_or_default();
        format!("consent to bank {} until {}", it.bank_id, it.until_date)
    };
    SettleTradeReply: |it| {
        let status = it.result.clone().unwrap_or_default().status();
        status.as_str_name().trim_start_matches("TRADE_STATUS_").to_owned()
    };
    SurrenderReply: |it| {
        let it = it.surrender.clone().unwrap_or_default();
        let state = it.state().as_str_name().trim_start_matches("SURRENDER_STATE_").to_lowercase();
        format!("surrender {}: {} t {state}", it.surrender_id, it.quantity_tco2e)
    };
    VerifyPledgeReply: |it| {
        let known = it.pledge.clone().unwrap_or_default();
        let status = known.status().as_str_name().trim_start_matches("PLEDGE_STATUS_");
        let value = it.value.clone().unwrap_or_default();
        let value = worth(fen(&value.value_yuan), &value.price_date);
        let (tonnes, bank) = (known.quantity_tco2e, known.pledgee_bank);
        format!("{status}, {tonnes} t to bank {bank}, {value}, {}", recognised(it.recognised))
    };
}

/// Trades of a day that were taken so far.
pub(crate) fn of_chunk(trades_accepted: u64) -> String {
    format!("{trades_accepted} trades")
}

/// A page of numbered things.
pub(crate) fn page(ids: impl Iterator<Item = u64>, next_after: u64) -> String {
    format!("{:?}, and more after {next_after}", ids.collect::<Vec<_>>())
}

/// What each bank receives and pays for a day.
fn clearing(sha256: &[u8], banks: impl Iterator<Item = (u32, i64, i64)>) -> String {
    format!("{} {:?}", registry_client::hex(sha256), banks.collect::<Vec<_>>())
}

/// A page of everything that happened, by the bytes of each event.
pub(crate) fn events<'a>(page: impl Iterator<Item = &'a [u8]>, next_after: u64) -> String {
    let (mut count, mut hasher) = (0, Sha256::new());
    for event in page {
        count += 1;
        hasher.update(Sha256::digest(event));
    }
    let hash = registry_client::hex(&hasher.finalize());
    format!("{count} events {hash}, and more after {next_after}")
}

fn lock(id: u64, [holds, taken]: [i64; 2], state: &str) -> String {
    format!("lock {id}: {holds} t, {taken} t taken, {}", state.to_lowercase())
}

fn offset(id: u64, [left, used]: [i64; 2]) -> String {
    format!("offset {id}: {left} t left, {used} t used")
}

fn instruction(id: u64, answer: &str, state: &str) -> String {
    format!("instruction {id}: {} by {answer:?}", state.to_lowercase())
}

fn collateral(lines: impl Iterator<Item = [i64; 3]>) -> String {
    let lines = lines.map(|[pledged, offered, free]| {
        format!("{pledged} t pledged, {offered} t offered, {free} t free")
    });
    lines.collect::<Vec<_>>().join("; ")
}

/// Describes a report like the response of `SearchEncumbrances`.
pub(crate) fn of_report(report: &EncumbranceReport) -> String {
    collateral(report.instruments.iter().map(|(_, of)| [of.pledged.0, of.offered.0, of.free.0]))
}

fn recognised(is_recognised: bool) -> &'static str {
    if is_recognised { "recognised" } else { "not recognised" }
}

fn worth(fen: i64, price_date: &str) -> String {
    format!("{fen} fen at the close of {price_date:?}")
}

fn fen(yuan: &str) -> i64 {
    parse_fen(yuan).unwrap_or(i64::MIN)
}

/// The money that an answer ends with.
pub(crate) fn fen_of(told: &str) -> Option<i64> {
    told.strip_suffix(" fen")?.rsplit(' ').next()?.parse().ok()
}

fn available(balance: Option<&proto::CashBalance>) -> String {
    format!("{} fen", balance.map_or(i64::MIN, |it| fen(&it.available_yuan)))
}

fn pledge(step: &proto::PledgeStep) -> String {
    let status = step.status().as_str_name().trim_start_matches("PLEDGE_STATUS_");
    format!("pledge {} v{}: {} t {status}", step.pledge_id, step.version, step.quantity_tco2e)
}

fn holding(holding: Option<&proto::Holding>) -> String {
    let it = holding.cloned().unwrap_or_default();
    tonnes([
        it.registered_tco2e,
        it.trading_tco2e,
        it.pending_in_tco2e,
        it.pledged_tco2e,
        it.frozen_tco2e,
        it.pending_out_tco2e,
    ])
}

fn tonnes(positions: [i64; 6]) -> String {
    format!("{positions:?} t")
}

fn account(account: &proto::Account) -> String {
    let holdings: Vec<String> = account.holdings.iter().map(|it| holding(Some(it))).collect();
    let cash: i64 = account.cash.iter().map(|it| fen(&it.available_yuan)).sum();
    format!("{}, {cash} fen", holdings.join(", "))
}

fn kept(it: &Holding) -> String {
    let positions =
        [it.registered, it.trading, it.pending_in, it.pledged, it.frozen, it.pending_out];
    tonnes(positions.map(|quantity| quantity.0))
}

/// As the reply of `ListInstrumentTotals`.
pub(crate) fn of_totals(totals: &[InstrumentTotals]) -> String {
    totals.iter().map(|of| kept(&of.positions)).collect::<Vec<_>>().join(", ")
}

/// As the reply of `GetAccount`.
pub(crate) fn of_account(account: &AccountView) -> String {
    let holdings: Vec<String> = account.holdings.iter().map(|(_, it)| kept(it)).collect();
    let cash: i64 = account.cash.iter().map(|(_, it)| it.available.0).sum();
    format!("{}, {cash} fen", holdings.join(", "))
}

/// As the reply of `VerifyPledge`.
pub(crate) fn of_pledge(view: &PledgeView) -> String {
    let state = view.pledge.state;
    let is_recognised = matches!(
        state,
        PledgeState::Active
            | PledgeState::MarginCall
            | PledgeState::Defaulted
            | PledgeState::Enforcing
    );
    let price_date = view.price_date.map(|date| date.to_string()).unwrap_or_default();
    let value = worth(view.value.0, &price_date);
    let (quantity, bank) = (view.pledge.quantity.0, view.pledge.pledgee.0);
    format!("{}, {quantity} t to bank {bank}, {value}, {}", state.name(), recognised(is_recognised))
}

/// As the reply to the command with this receipt.
pub(crate) fn of_receipt(receipt: &Receipt) -> String {
    match receipt {
        Receipt::Account(account) => format!("account {}", account.0),
        Receipt::Cash(_, balance) => format!("{} fen", balance.available.0),
        Receipt::Clearing(it) => {
            let banks = it.banks.iter();
            clearing(&it.sha256, banks.map(|of| (of.bank.0.into(), of.receives.0, of.pays.0)))
        }
        Receipt::Compliance(done) => match &**done {
            ComplianceReceipt::Surrender { surrender: it, .. } => {
                let state = format!("{:?}", it.state).to_lowercase();
                format!("surrender {}: {} t {state}", it.number, it.quantity.0)
            }
            other => format!("{other:?}"),
        },
        Receipt::Day(day) => {
            let state = format!("{:?}", day.state).to_uppercase();
            format!(
                "{} {state}: {} trades, {} delivered",
                day.date, day.trade_count, day.delivered_count
            )
        }
        Receipt::Freeze { freeze, account, frozen, .. } => {
            format!("freeze {}: {} t of account {}", freeze.0, frozen.0, account.0)
        }
        Receipt::Holding(_, holding) => kept(holding),
        Receipt::Market(done) => match &**done {
            MarketReceipt::Lock { lock: it } => {
                lock(it.number, [it.quantity.0, it.taken.0], &format!("{:?}", it.state))
            }
            MarketReceipt::Consent { bank, until: Some(until), .. } => {
                format!("consent to bank {} until {until}", bank.0)
            }
            MarketReceipt::Declared { first } => format!("declaration {first}"),
            MarketReceipt::Recorded { event } => format!("event {event}"),
            MarketReceipt::Offset { offset: it } => offset(it.number, [it.left.0, it.used.0]),
            MarketReceipt::Instruction { instruction: it } => {
                instruction(it.number, &it.answer, &format!("{:?}", it.state))
            }
            other => format!("{other:?}"),
        },
        Receipt::Trades(results) => {
            let delivered = results.iter().filter(|of| of.status == TradeStatus::Delivered);
            format!("{} of {} delivered", delivered.count(), results.len())
        }
        Receipt::Pledge { pledge, state, version, quantity } => {
            format!("pledge {} v{version}: {} t {}", pledge.0, quantity.0, state.name())
        }
        Receipt::Proposed { proposal, .. } => format!("proposal {}", proposal.0),
        Receipt::Trade(result) => match result.status {
            TradeStatus::Delivered => "DELIVERED".to_owned(),
            status => format!("{status:?}"),
        },
        other => format!("{other:?}"),
    }
}
