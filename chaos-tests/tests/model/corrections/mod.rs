//! Every command of random markets is treated as a mistake, and corrected as it declares.
//!
//! `REGISTRY_MODEL_SEED` and `REGISTRY_MODEL_MARKETS` choose the first seed and the number of markets.

mod balance_sheet;
mod mistake;
mod officers;

use std::collections::{BTreeMap, BTreeSet};

use prost_reflect::DescriptorPool;
use registry_chaos_tests::model::{Model, Workload};
use registry_ledger::journal::Event;
use registry_ledger::{
    Approval, Command, ControlsCommand, Correction, HolderCommand, Ledger, Reason, TradeNumber,
};

use crate::markets::number_from;
use balance_sheet::{BalanceSheet, EXACT};
use mistake::{Mistake, Problem};

const MARKETS: u64 = 40;
const COMMANDS: u64 = 2_000;

/// A court's freeze, the exchange's reservations and a pending recall block a correction until they end.
const OBSTACLES: [Reason; 3] =
    [Reason::AccountFrozen, Reason::ReservedForOrders, Reason::RecallPending];

/// The operations whose corrections move assets between parties.
const CORRECTED_OPERATIONS: [&str; 23] = [
    "Deposit",
    "DepositToSuspense",
    "AllocateSuspense",
    "ReturnSuspense",
    "FundReserve",
    "ConfirmWithdrawal",
    "ChargeFee",
    "ChargeTradingFees",
    "PayOut",
    "Issue",
    "Pledge TakeProceeds",
    "SettleTrade",
    "DeliverTrades",
    "RetryHeld",
    "FailHeld",
    "UseReserve",
    "Pledge Sell",
    "Compliance Allocate",
    "Compliance Recall",
    "Compliance Transfer",
    "Compliance ApproveSurrender",
    "Compliance EntrustSurrender",
    "Lock Take",
];

/// Returns the operation inside an approval, an order or a bank's reference.
fn unwrapped(command: &Command) -> &Command {
    match command {
        Command::Approve(Approval { content: Some((_, inner)), .. })
        | Command::Dated { booking: inner, .. }
        | Command::Payment { booking: inner, .. }
        | Command::Controls(ControlsCommand::Order(inner))
        | Command::Holder(HolderCommand::Order { command: inner, .. }) => unwrapped(inner),
        _ => command,
    }
}

fn variant(value: &impl std::fmt::Debug) -> String {
    format!("{value:?}").split(['(', ' ']).next().unwrap().to_owned()
}

#[derive(Debug, Default)]
struct Coverage {
    /// How often each case was checked.
    checked: BTreeMap<String, u64>,
    /// How often an obstacle blocked each kind of correction.
    blocked: BTreeMap<String, u64>,
    ordinary_operations: BTreeSet<&'static str>,
    counter_entries: BTreeSet<&'static str>,
}

impl Coverage {
    fn count(&mut self, mistake: &Mistake<'_>) {
        let correction = mistake.entry.command.correction();
        let mut cases = vec![variant(&correction)];
        if !matches!(correction, Correction::MovesNoValue | Correction::UndoneBy(_)) {
            let text = format!("{:?}", unwrapped(&mistake.entry.command));
            cases.push(text.split(' ').next().unwrap().replace('(', " "));
        }
        if correction == Correction::TradeReversal {
            let changes = mistake.after.changes_since(mistake.before, EXACT);
            cases.extend(changes.keys().map(|item| format!("restored {}", variant(item))));
        }
        for case in cases {
            *self.checked.entry(case).or_default() += 1;
        }
    }

    fn assert_checked(&self, case: &str) {
        assert!(self.checked.contains_key(case), "never checked: {case} in {self:#?}");
    }

    /// A counter-entry must be a command that two officers decide.
    fn assert_named_operations_exist(&self) {
        let protos = DescriptorPool::decode(registry_proto::DESCRIPTORS).unwrap();
        let controlled = protos.get_message_by_name("registry.v1.ControlledCommand").unwrap();
        let is_controlled = |name: &str| {
            controlled.fields().any(|it| it.kind().as_message().unwrap().name() == name)
        };
        let is_call =
            |name: &str| protos.services().any(|it| it.methods().any(|call| call.name() == name));
        let ordinary = self.ordinary_operations.iter().filter(|name| !is_call(name));
        let unknown: Vec<_> =
            ordinary.chain(&self.counter_entries).filter(|name| !is_controlled(name)).collect();
        assert!(unknown.is_empty(), "the protos do not have the corrections {unknown:?}");
    }
}

fn settled_trades(ledger: &Ledger) -> Vec<TradeNumber> {
    let all = ledger.last_day().and_then(|day| ledger.trades_after(day.date, None, 0, usize::MAX));
    all.iter().flatten().filter(|it| it.status.is_settled()).map(|it| it.trade.number).collect()
}

/// The later seeds have a focus, so that they reach the rare cases.
fn workload(seed: u64) -> Workload {
    if seed <= MARKETS { Workload::with_all_topics(seed) } else { Workload::new(seed) }
}

fn play_market(seed: u64, coverage: &mut Coverage) {
    let (mut model, mut ledger) = (Model::new(), Ledger::new());
    let (mut workload, mut sheet) = (workload(seed), BalanceSheet::default());
    for number in 1..=COMMANDS {
        let entry = &workload.next_entry(&model);
        let (correction, mut settled) = (entry.command.correction(), Vec::new());
        match correction {
            Correction::TradeReversal => settled = settled_trades(&ledger),
            Correction::UndoneBy(name) => coverage.ordinary_operations.extend([name]),
            Correction::CounterEntry(name) => coverage.counter_entries.extend([name]),
            _ => {}
        }
        let outcome = ledger.apply(entry).outcome;
        ledger.seal();
        let sealed = ledger.take_events();
        if let Ok(receipt) = &outcome {
            let events =
                &Vec::from_iter(sealed.iter().map(|it| Event::from_bytes(&it.bytes).unwrap()));
            let before = &std::mem::replace(&mut sheet, BalanceSheet::of(&ledger));
            let (ledger, model, settled, after) = (&ledger, &model, &settled, &sheet);
            let mistake = Mistake { entry, receipt, events, ledger, model, settled, before, after };
            match mistake.check() {
                Ok(true) => coverage.count(&mistake),
                Ok(false) => {}
                Err(Problem::Refused(rejection)) if OBSTACLES.contains(&rejection.reason) => {
                    *coverage.blocked.entry(variant(&correction)).or_default() += 1;
                }
                Err(Problem::Refused(rejection)) => {
                    fail(seed, number, &entry.command, &format!("{rejection:?}"))
                }
                Err(Problem::Wrong(reason)) => fail(seed, number, &entry.command, &reason),
            }
        }
        model.apply(entry);
        model.learn_numbers(&ledger);
    }
}

fn fail(seed: u64, number: u64, command: &Command, reason: &str) -> ! {
    panic!(
        "seed {seed}, command {number}: {:?} fails: {reason}\n  {:?}\n\
         replay: REGISTRY_MODEL_SEED={seed} REGISTRY_MODEL_MARKETS=1 \
         cargo test -p registry-chaos-tests --test model every_command_is_corrected",
        command.correction(),
        unwrapped(command)
    )
}

fn play_markets(seeds: std::ops::Range<u64>) -> Coverage {
    let mut coverage = Coverage::default();
    seeds.for_each(|seed| play_market(seed, &mut coverage));
    coverage.assert_named_operations_exist();
    coverage
}

fn assert_each_kind_was_exercised(coverage: &Coverage) {
    for kind in ["MovesNoValue", "UndoneBy", "Reversal", "TradeReversal", "CounterEntry"] {
        coverage.assert_checked(kind);
        let blocked = coverage.blocked.get(kind).copied().unwrap_or_default();
        assert!(blocked * 10 < coverage.checked[kind], "{kind} is often blocked: {coverage:#?}");
    }
}

#[test]
fn every_command_is_corrected_as_it_declares() {
    let first = number_from("REGISTRY_MODEL_SEED", 1);
    let markets = number_from("REGISTRY_MODEL_MARKETS", MARKETS);
    let mut coverage = play_markets(first..first + markets);
    // A replay of a few markets need not see every case.
    if markets < MARKETS {
        return;
    }
    let items =
        ["OwedMoney", "OwedAllowances", "Security", "LockedProceeds", "Collateral", "Claim"];
    let mut required = items.map(|item| format!("restored {item}")).to_vec();
    required.extend(CORRECTED_OPERATIONS.map(str::to_owned));
    // Each change of the workload moves the rare cases to other seeds.
    for seed in first + markets..first + 5 * markets {
        if required.iter().all(|case| coverage.checked.contains_key(case)) {
            break;
        }
        play_market(seed, &mut coverage);
    }
    eprintln!("{coverage:?}");
    assert_each_kind_was_exercised(&coverage);
    required.iter().for_each(|case| coverage.assert_checked(case));
}

/// The short form for `make test`.
#[test]
fn a_few_markets_have_their_commands_corrected() {
    let mut coverage = play_markets(1..5);
    // Only transfers have a counter-entry. They are rare, so they may need further markets.
    for seed in 5..=MARKETS {
        if coverage.checked.contains_key("CounterEntry") {
            break;
        }
        play_market(seed, &mut coverage);
    }
    assert_each_kind_was_exercised(&coverage);
}
