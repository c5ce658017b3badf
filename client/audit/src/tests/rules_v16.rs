//! Version 16 of the rules. This file tests disputed days, the banks' balances and short banks.

mod allowances;
mod bank_orders;
mod bookings;
mod claim_corrections;
mod controls;
mod entitlements;
mod freeze_queue;
mod orders;
mod searches;
mod trade_reversals;

use super::account_lifecycle::stories::{frozen, repo_offered, repo_opened};
use super::fixture::*;
use super::rules_v9::defaults::{LACKS_FEN, late, result, unpaid};
use crate::ParameterName::{CarryOverCutOff, ShortBankHold};
use crate::{Auditor, CashPot, EventKind, ParameterName, Posting, TradeLine, TradeStatus};

const NO_CAUSE: &str = "cause of the event";

#[track_caller]
fn sound(entries: &[Entry]) -> Auditor {
    sound_under(16, entries)
}

#[track_caller]
fn forged(entries: &[Entry], what: &str) {
    forged_under(16, entries, what);
}

/// Returns a story whose open day has a trading fee of 0.6 % and counts sale proceeds.
fn with_fee(entries: &[Entry]) -> Vec<Step> {
    let fee = officers(set(1, ParameterName::TradingFee, "", "0.6", OPEN_DAY));
    let proceeds = officers(set(2, ParameterName::SaleProceeds, "", "on", OPEN_DAY));
    let mut steps = story(16, &all![fee, proceeds, day_opened(OPEN_DAY), entries.to_vec()]);
    // The day must open after the parameters are set.
    let opening = place_of(&steps, "DayOpened", 1);
    steps[opening].event.what = unrelated_event();
    steps
}

#[track_caller]
fn sound_with_fee(entries: &[Entry]) -> Auditor {
    judged(&with_fee(entries)).expect("nothing is wrong")
}

#[track_caller]
fn forged_with_fee(entries: &[Entry], what: &str) {
    let finding = judged(&with_fee(entries)).map(drop).expect_err(what);
    assert!(finding.contains(what), "{what}: {finding}");
}

fn charged(fen: i64) -> Entry {
    let what = EventKind::TradingFeesCharged { account: BUYER, through: date(OPEN_DAY), fen };
    alone(OFFICER, (what, if fen == 0 { vec![] } else { fee(fen).1 }))
}

fn adjusted(account: u64, fen: i64) -> Change {
    (EventKind::TradingFeesAdjusted { account, fen }, vec![])
}

fn dated(bank: u64, day: u32, amount_fen: i64) -> Change {
    (EventKind::PaymentDated { bank, date: date(day), account: String::new(), amount_fen }, vec![])
}

#[test]
fn only_an_officer_or_the_bank_itself_registers_a_settlement_account() {
    let what = || EventKind::SettlementAccountSet { bank: 102, account: "6222".to_owned() };
    let set = |actor| [alone(actor, (what(), vec![]))];
    sound_under(17, &set("bank/102"));
    sound_under(17, &set(OFFICER));
    forged_under(17, &set("bank/103"), "registry");
}

#[test]
fn a_date_must_belong_to_the_payment_of_its_own_log_entry() {
    let paid_in = || alone(OFFICER, deposit(BUYER, 500));
    let just_booked = "dated payment was just booked";
    sound_under(16, &[paid_in().and(dated(102, 20_211_215, 500))]);
    forged_under(16, &[paid_in().and(dated(102, 20_211_215, 501))], just_booked);
    forged_under(16, &[paid_in().and(dated(103, 20_211_215, 500))], just_booked);
    forged_under(16, &[paid_in(), alone(OFFICER, dated(102, 20_211_215, 500))], just_booked);
    let twice = paid_in().and(dated(102, 20_211_215, 500)).and(dated(102, 20_211_214, 500));
    forged_under(16, &[twice], just_booked);
    for day in [20_211_231, 20_200_101] {
        forged_under(16, &[paid_in().and(dated(102, day, 500))], "within the last year");
    }
}

#[test]
fn no_withdrawal_is_requested_at_a_short_bank_that_is_held() {
    let report = plain(EventKind::BalanceReported { bank: 103, as_of: date(DAY), balance_fen: 0 });
    let hold = row(1, ShortBankHold, "", "on");
    sound_under(16, &[report.clone(), withdrawn(1, 5)]);
    sound_under(16, &[hold.clone(), withdrawn(1, 5)]);
    forged_under(16, &[hold, report, withdrawn(1, 5)], "withdrawals at the bank are held");
}

#[test]
fn a_cut_off_is_not_after_its_deadline() {
    let late = [row(1, CarryOverCutOff, "2030", "2031-01-01")];
    sound_under(15, &late);
    forged_under(16, &late, "consistent with the calendar");
}

#[test]
fn a_disputed_day_accepts_no_chunk_before_version_16() {
    let dispute = EventKind::ClearingDisputed { date: date(OPEN_DAY), clearing_sha256: [7; 32] };
    let trade = traded(SELLER, BUYER);
    forged_under(15, &all![cleared(trade), plain(dispute), streamed(trade)], "state of");
}

#[test]
fn a_report_is_compared_with_the_instructed_interbank_amounts_only() {
    let (trade, repo) = (traded(SELLER, BUYER), all![repo_offered(BUYER), repo_opened()]);
    let retried = all![
        unpaid(),
        alone(OFFICER, deposit(POOR, LACKS_FEN)),
        late(result(TradeStatus::Delivered))
    ];
    for (entries, instructed_fen) in [
        (all![settled(trade)], 0),
        (all![delivered(trade, None), repo], 430_600),
        (all![repo, delivered(trade, None)], 470_600),
        (retried, 430_600),
    ] {
        let reporting = |balance_fen| {
            let report = EventKind::BalanceReported { bank: 103, as_of: date(DAY), balance_fen };
            all![
                row(1, ShortBankHold, "", "on"),
                entries,
                plain(report).later(DAY_MS),
                withdrawn(1, 5)
            ]
        };
        sound(&reporting(1_724_450 + instructed_fen));
        forged(&reporting(1_724_449 + instructed_fen), "withdrawals at the bank are held");
    }
}
