//! Version 16 of the rules: disputed days, the banks' dates and short banks.

use super::fixture::*;
use crate::EventKind;
use crate::ParameterName::{CarryOverCutOff, ShortBankHold};

fn dated(bank: u64, day: u32, amount_fen: i64) -> Change {
    (EventKind::PaymentDated { bank, date: date(day), account: String::new(), amount_fen }, vec![])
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
