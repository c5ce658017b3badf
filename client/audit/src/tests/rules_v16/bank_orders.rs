//! The staff of a bank, and its second person.

use super::*;
use crate::tests::account_lifecycle::stories::pledged;
use crate::tests::pledges;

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
