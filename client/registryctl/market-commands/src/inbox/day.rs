//! The next step of the current settlement day.

use anyhow::Result;
use registry_client::proto::{Day, DayState, ListDaysRequest};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::held_trades;
use super::item::{Findings, Item, List, Step};
use super::reader::{Reader, Role};

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    // Only the latest settlement day can still be in progress.
    let request =
        ListDaysRequest { page_size: 1, consistency: reader.consistency, ..Default::default() };
    let reply = reader.reads.list_days(request).await?;
    let items = match reply.days.first() {
        Some(day) if day.state() == DayState::Delivered && day.held_count > 0 => {
            held_trades::of_day(reader, day).await?
        }
        Some(day) => next_step(day, reader.role).into_iter().collect(),
        None => Vec::new(),
    };
    Ok(Findings { items, stamp: reply.stamp, ..Findings::default() })
}

fn next_step(day: &Day, role: Role) -> Option<Item> {
    const REGISTRY: &[Role] = &[Role::Registry];
    const EXCHANGE: &[Role] = &[Role::Exchange];
    let (date, trades) = (&day.date, grouped(day.trade_count));
    let (roles, verbs, step): (&[Role], &[&str], _) = match day.state() {
        DayState::Open => (
            EXCHANGE,
            &["run", "submit", "manifest"],
            "the exchange to send its trades and the manifest",
        ),
        DayState::Closed => (REGISTRY, &["clear"], "the registry to compute the clearing"),
        DayState::Cleared => (EXCHANGE, &["confirm"], "the exchange to confirm the clearing"),
        DayState::Disputed => (
            EXCHANGE,
            &["compare", "amend", "submit", "manifest"],
            "the exchange to correct the disputed trades and send a new manifest",
        ),
        DayState::Confirmed => (
            &[Role::Registry, Role::Exchange],
            &["deliver"],
            "the registry or the exchange to start the delivery",
        ),
        DayState::Delivered if !day.statements_issued => {
            (REGISTRY, &["statements"], "the registry to issue the statements")
        }
        // The objections are items of their own.
        DayState::Delivered if day.open_objections > 0 => {
            (&[], &[], "the registry to resolve the objections")
        }
        DayState::Delivered => (REGISTRY, &["finalize"], "the registry to finalize it"),
        DayState::Suspended => (REGISTRY, &["resume"], "the registry to end its suspension"),
        DayState::Final | DayState::Unspecified => return None,
    };
    if roles.is_empty() && role == Role::Registry {
        return None;
    }
    let is_my_turn = roles.contains(&role);
    let what = sentence!("settlement day {date} (trades so far: {trades}) is waiting for {step}");
    let verbs = if is_my_turn { verbs } else { &[] };
    let action = |verb: &&str| {
        let action = Action::new(&["day", verb]).flag("date", date);
        match (day.state(), *verb) {
            (DayState::Disputed, "submit") => action.switch("only-missing"),
            _ => action,
        }
    };
    let item = Item::new(List::by_turn(is_my_turn), "day_step", what)
        .with_actions(verbs.iter().map(action));
    Some(match is_my_turn && day.state() == DayState::Suspended {
        true => item.unless_proposed(Step::Resumption(date.clone())),
        false => item,
    })
}
