//! The delivered price, the closure of an account that has offers, and the extra controls.

use super::*;
use crate::PositionPart::{PendingIn, Registered, Trading};
use crate::tests::account_lifecycle::stories::{pledged, transfer};
use crate::tests::pledges;
use crate::tests::pre_trade::sale;
use crate::tests::rules_v9::carry_over;

/// Switches on `strict` and the extra controls, with the parameter rows from `first` on.
fn extra(first: u64) -> Vec<Entry> {
    vec![
        row(first, ParameterName::Controls, "", "strict"),
        row(first + 1, ParameterName::ExtraControls, "", "on"),
    ]
}

pub(super) fn recall(account: u64, tonnes: i64, postings: Vec<Posting>) -> Entry {
    officers((
        EventKind::PendingRecallSet { account, instrument: cea(), tonnes, document: document() },
        postings,
    ))
}

#[test]
fn only_delivered_trades_of_a_final_day_move_the_delivered_price() {
    let price = |version, entries: Vec<Entry>| sound_under(version, &entries).valuation_fen(cea());
    let failed = || all![unpaid(), late(result(TradeStatus::FailedForCash)), finished()];
    assert_eq!([price(15, failed()), price(16, failed())], [4_306, 4_310]);
    assert_eq!(price(16, delivered(traded(SELLER, BUYER), None)), 4_310);
    assert_eq!(price(16, final_day()), 4_306);
    assert_eq!(price(16, all![extra(1), final_day()]), 4_310);
}

#[test]
fn a_closure_declines_the_offers_and_then_the_requests_for_help() {
    let reason = || "ACCOUNT_CLOSED".to_owned();
    let offer = EventKind::RepoDeclined { repo: 1, seller: SELLER, buyer: NEW, reason: reason() };
    let request =
        EventKind::HelpDeclined { surrender: 1, account: SELLER, helper: NEW, reason: reason() };
    let before = all![opened(crate::HolderKind::Institution), repo_offered(NEW), help_asked(NEW)];
    let declined = officers((offer, vec![])).and((request, vec![]));
    let closing = all![before, declined.clone().and(closed(NEW).events.remove(0))];
    sound(&closing);
    forged_under(15, &closing, "actor");
    forged(&all![before, declined.by(OFFICER)], "Closure");
    forged(&all![before, closed(NEW)], "obstacle to closing");
}

#[test]
fn collateral_that_remains_after_a_default_covers_the_claim() {
    let trade = TradeLine { price_fen: 3_900, ..traded(SELLER, BUYER) };
    let mut day = delivered(trade, None);
    let cure_deadline_ms = last_event(&story(16, &[])).ledger_time_ms + DAY_MS;
    let call = EventKind::MarginCalled {
        parties: pledges::parties(),
        price_fen: 3_900,
        date: date(OPEN_DAY),
        cure_deadline_ms,
    };
    day[1].events.push((call, vec![]));
    let default = alone(BANK, (pledges::default(117_000), vec![])).later(DAY_MS);
    // Half the value of 60 t at 39.00 yuan is the claim of 1,170 yuan. The principal is 1,000 yuan.
    let releasing = |tonnes| {
        all![
            pledged(),
            day,
            default,
            alone(BANK, (pledges::release(tonnes, 100 - tonnes, ""), pledges::back(tonnes)))
        ]
    };
    sound(&releasing(40));
    forged(&releasing(41), "still covers the loan");
    sound_under(15, &releasing(41));
}

#[test]
fn the_new_parameters_need_version_16() {
    for name in [ParameterName::SaleProceeds, ParameterName::ExtraControls] {
        forged_under(15, &[officers(set(1, name, "", "on", MONDAY))], "version 16");
    }
    forged(&[row(1, ParameterName::SaleProceeds, "", "on")], "a day after 2021-12-17");
}

#[test]
fn a_short_top_up_window_needs_two_officers() {
    let opening =
        |topup_window_ms| plain(EventKind::DayOpened { date: date(MONDAY), topup_window_ms });
    let short = opening(HOUR_MS / 2 - 1);
    sound(&all![final_day(), extra(1), opening(HOUR_MS / 2)]);
    sound(&all![final_day(), strict(), short]);
    sound(&all![final_day(), row(1, ParameterName::ExtraControls, "", "on"), short]);
    forged(&all![final_day(), extra(1), short], "Approval");
}

#[test]
fn a_pending_recall_collects_the_allowances_that_no_order_or_trade_needs() {
    // The seller has 20,500 t in `registered` and 600 t in `trading`.
    let taking = |tonnes| recall(SELLER, 21_050, moved(SELLER, Trading, Registered, tonnes));
    let sold = all![extra(1), streamed(traded(SELLER, BUYER))];
    sound(&all![extra(1), taking(550)]);
    sound(&all![sold, sale(70), taking(500)]);
    sound(&all![sold, sale(200), taking(400)]);
    forged(&all![sold, taking(550)], "postings");
    forged(&all![extra(1), recall(SELLER, 21_050, vec![])], "postings");
    forged(&[strict(), taking(550)], "postings");
    let both = [moved(BUYER, Trading, Registered, 300), moved(BUYER, PendingIn, Registered, 100)];
    sound(&all![extra(1), settled(traded(SELLER, BUYER)), recall(BUYER, 999, both.concat())]);
}

#[test]
fn an_opening_secures_the_purchases_that_a_pending_recall_needs() {
    let secured = |tonnes| {
        (EventKind::RecallSecured { account: BUYER }, moved(BUYER, Trading, Registered, tonnes))
    };
    // The buyer has 300 t in `trading`, and then buys 100 t. The seller's claim is covered.
    let claim = recall(BUYER, 360, moved(BUYER, Trading, Registered, 300));
    let before = all![extra(1), recall(SELLER, 5, vec![]), claim, final_day()];
    let opening = || day_opened(MONDAY).by_two(MAKER, OFFICER);
    let blocked = all![frozen(BUYER), restricted(BUYER, crate::RestrictionScope::All)];
    sound(&all![before, blocked, opening().and(secured(60))]);
    let routine = plain(EventKind::DayOpened { date: date(MONDAY), topup_window_ms: HOUR_MS });
    sound(&all![before, routine.and(secured(60))]);
    sound(&all![recall(BUYER, 360, vec![]), final_day(), opening()]);
    forged(&all![before, opening()], "SecuredRecall");
    forged(&all![before, opening().and(secured(61))], "SecuredRecall");
    forged(&all![before, opening().and(secured(60)).by(OFFICER)], "Approval");
    forged(&[alone(OFFICER, secured(60))], NO_CAUSE);
}

#[test]
fn a_pending_recall_blocks_a_carry_over() {
    let (limit, applied) = (carry_over::fixed(carry_over::limit()), carry_over::applied(1, 5));
    let owing = |tonnes| all![carry_over::days(), recall(SELLER, tonnes, vec![])];
    sound(&all![owing(1_000_000), limit, applied]);
    sound(&all![owing(1), extra(3), limit, applied]);
    forged(&all![owing(1_000_000), extra(3), limit, applied], "has a pending recall");
}

#[test]
fn a_frozen_accounts_allowances_move_only_for_a_recall() {
    let secured = |tonnes| {
        let postings = moved(BUYER, Trading, Registered, tonnes);
        alone(OFFICER, (EventKind::RecallSecured { account: BUYER }, postings))
    };
    forged(&all![frozen(BUYER), secured(300)], "Recall");
    forged(&all![frozen(BUYER), secured(301)], "that a recall takes from trading");
}

#[test]
fn the_province_decides_on_a_succession_that_leaves_it() {
    let succession = |receiver, province| {
        let published = EventKind::Reorganised {
            reorganisation: 1,
            giver: SELLER,
            receiver,
            province,
            liable: Some(SELLER),
        };
        officers(transfer(crate::TransferCause::Succession, SELLER, receiver))
            .and((published, vec![]))
    };
    sound(&all![extra(1), succession(BUYER, None)]);
    sound(&all![extra(1), succession(LOADED, Some(HUBEI)).by_two(PROVINCE, OFFICER)]);
    sound(&[strict(), succession(LOADED, None)]);
    forged(&all![extra(1), succession(LOADED, None)], "expected 42, found none");
}

#[test]
fn a_platform_has_one_account_for_each_kilogram_of_its_quota() {
    let quota = EventKind::InclusiveQuotaGranted {
        platform: 1,
        name: "bus".to_owned(),
        grams: 2_999,
        document: document(),
    };
    let opening = |first, count| {
        plain(EventKind::InclusiveAccountsOpened {
            platform: 1,
            first,
            count,
            owners_sha256: [0; 32],
        })
        .by("platform/bus")
    };
    let full = all![officers((quota, vec![])), opening(1, 2)];
    sound(&all![extra(1), full]);
    sound(&all![strict(), full, opening(3, 1)]);
    forged(&all![extra(1), full, opening(3, 1)], "number of personal accounts");
}
