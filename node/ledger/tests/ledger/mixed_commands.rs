//! Offsets, carry-overs, locks, fees and loans in any order, all on one firm's few tonnes and
//! little money.

use proptest::prelude::*;
use registry_ledger::{Command, DayState, Fen, OffsetItem, ParameterName as Name, Quantity};

use crate::carry_over::{self, cut_off, figures, fix};
use crate::cash::{fund, repay};
use crate::compliance::{apply, approve, correct, decline, record};
use crate::default::{give_back, money, tonnes};
use crate::fees::{charge, pay_out};
use crate::fixture::*;
use crate::freeze::lift;
use crate::locks;
use crate::offsets::{self, answer, item, offset_for, receive};

const DAY: &str = "2026-01-12";

/// Firm 3 has an offset, a limit, an obligation, a lock, and four trades that are overdue.
fn world() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| {
        let before = [
            set(Name::CcerBridge, "on"),
            set(Name::TradingFee, "1"),
            assign(POOR, hubei()),
            record(POOR, 2025, 1_200),
            receive(OffsetItem { account: POOR, uscc: credit_code(3), ..item() }),
            fix(&[figures(POOR, 90, 0)]),
            locks::offer(POOR, FUND, 60),
        ];
        let world = cut_off().after(tonnes(200, 120)).after(money(400_000, 90_000)).after(before);
        let trades = [sale(1), purchase(2), sale(3), purchase(4)];
        world.day(DAY, &trades, DayState::Delivered).later(WINDOW_MS + 1)
    });
    BUILT.get()
}

/// With so many tonnes, about the thing with this number.
fn commands(tonnes: i64, number: u64) -> Vec<Command> {
    let (date, numbers, fen) = (date(DAY), vec![trade(number).number], tonnes * 9_000);
    vec![
        offset_for(POOR, 2025, tonnes),
        offsets::release(POOR, tonnes),
        approve(hubei(), number),
        decline(hubei(), number),
        answer(number, tonnes % 3 == 0, "answer"),
        correct(number, tonnes * 40),
        apply(POOR, 2025, code("CEA-2025"), tonnes),
        carry_over::apply(POOR, tonnes),
        carry_over::decline(POOR, number),
        carry_over::process(&[number]),
        fix(&[figures(POOR, tonnes * 2, 0)]),
        locks::accept(FUND),
        locks::release(FUND, tonnes),
        locks::take(FUND, tonnes, BUYER),
        locks::take_back(POOR),
        Command::FailHeld { date, numbers: numbers.clone() },
        Command::RetryHeld { date, numbers },
        give_back(POOR, tonnes),
        issue_of(POOR, cea(), tonnes),
        to_trading(POOR, Quantity(tonnes)),
        deposit(POOR, fen),
        withdraw(POOR, ABC, Fen(fen)),
        repay(POOR, ICBC, Fen(fen)),
        fund(ICBC, Fen(fen)),
        pay_out(ICBC, number == 1, fen),
        charge(POOR, ABC, "2025-12-31"),
        if tonnes % 4 == 0 { freeze(POOR) } else { lift(number) },
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_check_holds_whatever_the_order(
        steps in prop::collection::vec((any::<prop::sample::Index>(), 1..50_i64, 1..4_u64), 60),
    ) {
        let mut it = Checked::new(world());
        for (which, tonnes, number) in steps {
            // Refusals are checked too.
            let _ = it.attempt( which.get(&commands(tonnes, number)).clone());
        }
        it.check_history();
    }
}
