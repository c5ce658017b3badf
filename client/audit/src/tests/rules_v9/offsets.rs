//! Offsets of the other registry. 50 t of reductions are the firm's share.

use registry_proto::registry::Obligation;

use super::*;
use crate::InstructionKind::{self, Cancel, Release};
use crate::OffsetRefusal::{self, EmittersProject, NotBound};
use crate::ParameterName::{CcerBridge, CcerRegisteredFrom, OldCcerUntil};
use crate::tests::account_lifecycle::stories::{frozen, surrendered};
use crate::tests::compliance;
use crate::{HolderKind, OffsetItem};

const BRIDGE: &str = "bridge/ccer";
const NEWS: &str = "913301007996550586";

fn on() -> Entry {
    row(1, CcerBridge, "", "on")
}

pub(super) fn item() -> OffsetItem {
    OffsetItem {
        reference: "F-1".to_owned(),
        account: SELLER,
        uscc: SELLER_CODE.to_owned(),
        project: "P-7".to_owned(),
        project_name: "Wind".to_owned(),
        project_type: "wind".to_owned(),
        owner_uscc: NEWS.to_owned(),
        registered_on: date(20_170_313),
        tonnes: 80,
    }
}

pub(super) fn came(offset: u64, item: OffsetItem, refusal: Option<OffsetRefusal>) -> Entry {
    alone(BRIDGE, (EventKind::OffsetReceived { offset, item, refusal }, vec![]))
}

fn received() -> Vec<Entry> {
    vec![on(), came(1, item(), None)]
}

pub(super) fn applied(surrender: u64, tonnes: i64) -> Entry {
    let (account, province) = (SELLER, HUBEI);
    alone(
        A,
        (
            EventKind::OffsetApplied {
                surrender,
                offset: 1,
                account,
                province,
                year: 2020,
                tonnes,
            },
            vec![],
        ),
    )
}

fn instruction(
    part: u64,
    account: Option<u64>,
    kind: InstructionKind,
    tonnes: i64,
    surrender: Option<u64>,
) -> Change {
    let (instruction, reason) = (part, String::new());
    (
        EventKind::OffsetInstructed {
            instruction,
            offset: 1,
            account,
            part,
            kind,
            tonnes,
            surrender,
            reason,
        },
        vec![],
    )
}

pub(super) fn decided(part: u64, kind: InstructionKind, tonnes: i64) -> Entry {
    alone(PROVINCE, instruction(part, Some(SELLER), kind, tonnes, Some(part)))
}

pub(super) fn given_back(part: u64, tonnes: i64) -> Entry {
    alone(A, instruction(part, Some(SELLER), Release, tonnes, None))
}

pub(super) fn answered(instruction: u64, refused: bool) -> Entry {
    let (account, answer) = (Some(SELLER), "C-1".to_owned());
    alone(BRIDGE, (EventKind::OffsetAnswered { instruction, account, refused, answer }, vec![]))
}

/// That a node has to list so many reductions, and that no instrument knows of them.
#[track_caller]
fn assert_listed(entries: &[Entry], surrendered: i64, pending: i64) {
    let line = Obligation {
        account_id: SELLER,
        province: 42,
        emissions_id: 1,
        obligation_tco2e: 1_000,
        surrendered_reductions_tco2e: surrendered,
        pending_reductions_tco2e: pending,
        ..Default::default()
    };
    let auditor = sound(entries);
    auditor.compliance.compare(2020, 0, &[line], true).expect("as the node lists it");
    let reductions = auditor.books.instruments[&code("CCER")];
    assert_eq!((reductions.held_tonnes, reductions.pot(crate::GoodsPot::Surrendered)), (90, 0));
}

#[test]
fn the_obligation_falls_with_the_answer_alone() {
    let asked = all![received(), frozen(SELLER), applied(1, 50)];
    let approved = all![asked, decided(1, Cancel, 50)];
    assert_listed(&asked, 0, 50);
    assert_listed(&approved, 0, 50);
    assert_listed(&all![approved, row(2, CcerBridge, "", "off"), answered(1, false)], 50, 0);
    assert_listed(&all![approved, answered(1, true)], 0, 0);
    assert_listed(&all![asked, decided(1, Release, 50), answered(1, false)], 0, 0);
    forged(&all![asked, answered(1, false)], "an instruction for this account");
    forged(
        &all![approved, answered(1, false), answered(1, false)],
        "an instruction for this account",
    );
    forged(&all![approved, answered(1, false).by(OFFICER)], "expected the bridge");
    forged(&all![asked, decided(1, Cancel, 50).by(OFFICER)], "expected province/42");
    forged(&all![asked, decided(1, Cancel, 49)], "quantity of surrender 1");
    let own = alone(PROVINCE, compliance::approved(1, code("CCER"), 50));
    forged(&all![asked, own], "uses an offset");
    forged(&all![received(), surrendered(1, 50), decided(1, Cancel, 50)], "uses offset 1");
}

#[test]
fn each_tonne_of_an_item_goes_one_way_once() {
    let asked = all![received(), applied(1, 50)];
    sound(&all![asked, given_back(1, 10), given_back(2, 20).by(OFFICER)]);
    forged(&all![asked, given_back(1, 31)], "quantity taken from offset 1");
    forged(&all![asked, decided(1, Release, 50), applied(2, 31)], "quantity taken from offset 1");
    forged(
        &all![asked, decided(1, Cancel, 50), answered(1, true), applied(2, 31)],
        "quantity taken",
    );
    let again = alone(PROVINCE, instruction(2, Some(SELLER), Release, 50, Some(1)));
    forged(&all![asked, decided(1, Cancel, 50), again], "a surrender that awaits this decision");
    forged(&all![received(), given_back(2, 1)], "number of a new instruction");
    forged(&all![received(), given_back(1, 1).by("firm/2")], "firm/1 or an officer");
    forged(
        &all![received(), alone(A, instruction(1, Some(BUYER), Release, 1, None))],
        "an offset of this account",
    );
    forged(
        &all![received(), alone(A, instruction(1, Some(SELLER), Cancel, 1, None))],
        "is not for a surrender",
    );
    forged(&all![received(), came(2, item(), None)], "received once");
}

#[test]
fn an_item_is_refused_when_it_can_never_be_used_and_only_then() {
    let back = |account, tonnes| instruction(1, account, Release, tonnes, None);
    let institution =
        OffsetItem { account: BUYER, uscc: "913301007996550582".to_owned(), ..item() };
    let other_code = OffsetItem { uscc: NEWS.to_owned(), ..item() };
    for unbound in [institution, other_code, OffsetItem { account: 99, ..item() }] {
        sound(&[on(), came(1, unbound.clone(), Some(NotBound)).and(back(None, 80))]);
        forged(&[on(), came(1, unbound, None)], "match an emitter");
    }
    forged(&[on(), came(1, item(), Some(NotBound))], "match an emitter");
    // No event says who a loaded account is.
    sound(&[on(), came(1, OffsetItem { account: LOADED, ..item() }, None)]);

    let own =
        |refusal| came(1, OffsetItem { owner_uscc: SELLER_CODE.to_owned(), ..item() }, refusal);
    sound(&[on(), own(Some(EmittersProject)).and(back(Some(SELLER), 80))]);
    forged(&[on(), own(None)], "owner is an emitter");
    forged(&[on(), own(Some(EmittersProject))], "Refusal");
    forged(&[on(), own(Some(EmittersProject)).and(back(Some(SELLER), 79))], "in a refused offset");
    forged(&[came(1, item(), None)], "bridge to the CCER registry is switched on");
    forged(&[on(), came(1, item(), None).by(OFFICER)], "expected the bridge");
}

#[test]
fn an_application_is_a_deed_with_eligible_reductions_within_the_share() {
    let after = |entry: Entry| all![received(), entry, applied(1, 50)];
    sound(&after(row(2, CcerRegisteredFrom, "2020", "2017-03-13")));
    forged(&after(row(2, CcerRegisteredFrom, "2020", "2017-03-14")), "reductions registered on");
    sound(&after(row(2, OldCcerUntil, "", "2021-12-16")));
    forged(&after(row(2, OldCcerUntil, "", "2021-12-15")), "reductions registered on");
    forged(&after(opened(HolderKind::Emitter)), "owner is an emitter");
    sound(&after(opened(HolderKind::Institution)));
    forged(&after(row(2, CcerBridge, "", "off")), "bridge to the CCER registry is switched on");
    let few = limited(SELLER, Some((49, 0)));
    forged(&after(few.clone()), "SecondPerson");
    sound(&all![received(), few, applied(1, 50).by_two(MAKER, OFFICER)]);
    forged(&all![received(), applied(1, 1).by("firm/2")], "firm/1 or an officer");
    forged(&all![received(), applied(1, 51)], "at most 50 t, because the obligation is 1000");
    let issued_here = alone(A, compliance::applied(1, 2020, code("CCER"), 20));
    forged(
        &all![received(), issued_here, applied(2, 31)],
        "at most 50 t, because the obligation is 1000",
    );
}

#[test]
fn an_approval_counts_what_is_confirming() {
    let lowered = |tonnes| officers(compliance::corrected(2, 1, tonnes));
    let first = all![received(), applied(1, 25), applied(2, 25), decided(1, Cancel, 25)];
    sound(&all![first, decided(2, Cancel, 25)]);
    forged(
        &all![first, lowered(999), decided(2, Cancel, 25)],
        "at most 49 t, because the obligation is 999",
    );
    sound(&all![first, lowered(0), answered(1, false)]);
    let both = all![received(), applied(1, 50), surrendered(2, 950), decided(1, Cancel, 50)];
    let approved = alone(PROVINCE, compliance::approved(2, cea(), 950));
    forged(&all![both, lowered(999), approved], "at most 999");
}

#[test]
fn an_account_with_offsets_is_not_closed() {
    let item =
        OffsetItem { account: NEW, uscc: NEWS.to_owned(), owner_uscc: "X".to_owned(), ..item() };
    let has = all![on(), opened(HolderKind::Emitter), came(1, item, None)];
    forged(&all![has, closed(NEW)], "found offsets");
    sound(&all![has, alone(OFFICER, instruction(1, Some(NEW), Release, 80, None)), closed(NEW)]);
}
