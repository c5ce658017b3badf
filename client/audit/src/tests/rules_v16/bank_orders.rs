//! The staff of a bank, and its second person.

use super::*;
use crate::tests::account_lifecycle::stories::pledged;
use crate::tests::pledges;
use crate::tests::rules_v15::undertakings::made;

const LI: &str = "bank/102-li";
const WU: &str = "bank/102-wu";

fn switch(required: bool) -> Entry {
    let what = EventKind::BankSecondPersonSet { bank: 102, required, document: "d".into() };
    alone(LI, (what, Vec::new()))
}

fn released() -> Entry {
    alone(LI, (pledges::release(100, 0, ""), pledges::back(100)))
}

#[test]
fn a_staff_member_acts_for_the_bank_since_version_16() {
    sound(&all![pledged(), released()]);
    forged(&all![pledged(), released().by("bank/103-li")], "acting party");
    forged_under(15, &all![pledged(), released()], "acting party");
}

#[test]
fn a_required_second_person_is_a_named_colleague() {
    let before = all![pledged(), switch(true).by_two(LI, WU)];
    sound(&all![before, released().by_two(LI, WU)]);
    sound(&all![before, switch(false).by_two(LI, WU), released()]);
    for entry in [released(), switch(false)] {
        forged(&all![before, entry.clone()], "BankApproval");
        for maker in ["bank/102", "bank/103-li", OFFICER] {
            forged(&all![before, entry.clone().by_two(maker, WU)], "named staff member");
        }
    }
}

#[test]
fn one_banker_neither_removes_an_insurer_nor_ends_an_undertaking() {
    let (parties, insurer) = (pledges::parties(), 2);
    let named = EventKind::InsurerNamed { parties, insurer, policy: "P-1".into() };
    let insured = all![pledged(), alone(A, (named, Vec::new()))];
    let undertaking = last_event(&story(16, &[made()])).number;
    for (before, what) in [
        (insured, EventKind::InsurerRemoved { parties, insurer }),
        (all![made()], EventKind::UndertakingEnded { undertaking, account: SELLER, bank: 102 }),
    ] {
        let before = all![before, switch(true).by_two(LI, WU)];
        let entry = alone(LI, (what, Vec::new()));
        forged(&all![before, entry], "BankApproval");
        sound(&all![before, entry.by_two(LI, WU)]);
    }
}
