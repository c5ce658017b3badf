//! The lists that a node returns, after a story that leaves a row in every state.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use registry_proto::registry as wire;

use super::*;
use crate::InstructionKind::{Cancel, Release};
use crate::tests::account_lifecycle::stories::surrendered;
use crate::tests::node::{Held, LINEARIZABLE, held_after, listed, script};
use crate::tests::scripted::{Listed, Script, Scripted};
use crate::tests::{compliance, entrusted, help};
use crate::{AuditError, GoodsPot, LockParties, OffsetItem, OffsetRefusal, audit_node};

const SHANGHAI: u8 = 31;

fn done((actor, change, _): Deed) -> Entry {
    alone(actor, change)
}

fn consent(actor: &'static str, account: u64, bank: u64, until: Option<u32>) -> Entry {
    alone(actor, (EventKind::ConsentSet { account, bank, until: until.map(date) }, vec![]))
}

fn lock_offered(lock: u64) -> Entry {
    super::locks::offer_of(LockParties { lock, holder: SELLER, house: BUYER })
}

fn offsets() -> Vec<Entry> {
    use super::offsets::{answered, applied, came, decided, given_back, item};
    let release = |instruction, offset, account, part, tonnes, surrender, reason: &str| {
        let (kind, reason) = (Release, reason.to_owned());
        let what = EventKind::OffsetInstructed {
            instruction,
            offset,
            account,
            part,
            kind,
            tonnes,
            surrender,
            reason,
        };
        (what, vec![])
    };
    let unbound = OffsetItem { reference: "F-2".to_owned(), account: 99, ..item() };
    vec![
        came(1, item(), None),
        applied(1, 10),
        applied(2, 11),
        applied(3, 12),
        applied(4, 13),
        decided(1, Cancel, 10),
        decided(2, Cancel, 11),
        alone(PROVINCE, release(3, 1, Some(SELLER), 3, 12, Some(3), "too old")),
        decided(4, Cancel, 13),
        given_back(5, 4),
        answered(1, false),
        answered(2, true),
        answered(3, false),
        came(2, unbound, Some(OffsetRefusal::NotBound)).and(release(6, 2, None, 1, 80, None, "")),
    ]
}

/// No two entries have the same time.
fn market() -> Vec<Step> {
    let rows = vec![
        row(1, ParameterName::CcerBridge, "", "on"),
        row(2, ParameterName::CarryOverSalesFrom, "2025", "2021-12-01"),
        row(3, ParameterName::CarryOverCutOff, "2025", "2021-12-16"),
        officers(set(4, ParameterName::ListedBand, "CEA-2020", "7.5", 20_211_218)),
    ];
    let others = vec![
        surrendered(5, 100),
        alone(PROVINCE, compliance::approved(5, cea(), 100)),
        surrendered(6, 50),
        alone(PROVINCE, compliance::declined(6, 50)),
        surrendered(7, 20),
        done(help::asked(8)),
        done(help::asked(9)),
        done(help::given(9)),
        done(help::accepted(9)),
        done(help::asked(10)),
        done(help::refused(10)),
        officers(entrusted::entrusted(11, [60, 60], 0).1),
        officers(compliance::allocated(1, HUBEI, 70)),
        officers(compliance::allocated(2, HUBEI, 30)),
        officers(compliance::recalled(3, 5)),
        alone(A, compliance::cancelled(1, 8)),
        carry_over::applied(1, 100),
        carry_over::applied(2, 200),
        carry_over::applied(3, 300),
        officers(carry_over::processed(1, 100)),
        carry_over::declined(2, 200),
        alone(OFFICER, assigned(SELLER, SHANGHAI)),
        officers(compliance::corrected(2, 1, 900)),
        lock_offered(1),
        locks::accepted(),
        locks::released(30, 70),
        locks::taken(BUYER, 50, 20),
        lock_offered(2),
        consent(A, SELLER, 102, Some(20_220_101)),
        consent(A, SELLER, 103, Some(20_220_102)),
        consent("firm/2", BUYER, 102, Some(20_220_103)),
        consent("firm/2", BUYER, 102, Some(20_220_104)),
        consent("firm/4", 4, 102, Some(20_220_105)),
        consent("firm/4", 4, 102, None),
        locks::taken(BUYER, 20, 0),
    ];
    let spaced = |all: Vec<Entry>| all.into_iter().map(|one| one.later(1)).collect::<Vec<_>>();
    let limit = carry_over::fixed(carry_over::limit());
    story(9, &all![spaced(rows), limit, spaced(offsets()), spaced(others)])
}

/// When the `nth` event of a kind was, from 0.
fn at(steps: &[Step], kind: &str, nth: usize) -> i64 {
    steps[place_of(steps, kind, nth)].event.ledger_time_ms
}

fn first_emissions(steps: &[Step]) -> wire::Emissions {
    wire::Emissions {
        emissions_id: 1,
        account_id: SELLER,
        province: HUBEI.into(),
        year: 2020,
        verified_tco2e: 1_000,
        report_sha256: vec![5; 32].into(),
        recorded_at_ms: at(steps, "EmissionsRecorded", 0),
        ..Default::default()
    }
}

fn surrenders(steps: &[Step]) -> Vec<wire::Surrender> {
    use wire::SurrenderState::{Approved, Asked, Confirming, Declined, Pending};
    let at = |kind, nth| at(steps, kind, nth);
    let entrusted = at("SurrenderEntrusted", 0);
    let rows = [
        (10, Approved, at("OffsetApplied", 0), at("OffsetAnswered", 0), ""),
        (11, Declined, at("OffsetApplied", 1), at("OffsetAnswered", 1), "C-1"),
        (12, Declined, at("OffsetApplied", 2), at("OffsetInstructed", 2), "too old"),
        (13, Confirming, at("OffsetApplied", 3), 0, ""),
        (100, Approved, at("SurrenderApplied", 0), at("SurrenderApproved", 0), ""),
        (50, Declined, at("SurrenderApplied", 1), at("SurrenderDeclined", 0), "year"),
        (20, Pending, at("SurrenderApplied", 2), 0, ""),
        (200, Asked, at("HelpAsked", 0), 0, ""),
        (200, Approved, at("HelpGiven", 0), at("HelpApproved", 0), ""),
        (200, Declined, at("HelpAsked", 2), at("HelpDeclined", 0), "no"),
        (60, Approved, entrusted, entrusted, ""),
    ];
    let rows = (1_u64..).zip(rows);
    rows.map(|(id, (tonnes, state, applied_at_ms, decided_at_ms, reason))| wire::Surrender {
        surrender_id: id,
        account_id: SELLER,
        province: HUBEI.into(),
        year: 2020,
        instrument: if id <= 4 { "CCER" } else { "CEA-2020" }.to_owned(),
        quantity_tco2e: tonnes,
        state: state.into(),
        applied_at_ms,
        decided_at_ms,
        reason: reason.to_owned(),
        helper_account_id: if (8..=10).contains(&id) { 4 } else { 0 },
        entrusted: id == 11,
        document: if id == 11 { "decision" } else { "" }.to_owned(),
        offset_id: u64::from(id <= 4),
    })
    .collect()
}

fn allocations(steps: &[Step]) -> Vec<wire::Allocation> {
    use wire::AllocationKind::{PreAllocation, Recall};
    let rows = [(BUYER, PreAllocation, 70), (BUYER, PreAllocation, 30), (SELLER, Recall, 5)];
    let row = |(nth, (account_id, kind, quantity_tco2e)): (usize, (_, wire::AllocationKind, _))| {
        wire::Allocation {
            allocation_id: nth as u64 + 1,
            province: HUBEI.into(),
            account_id,
            instrument: "CEA-2020".to_owned(),
            kind: kind.into(),
            quantity_tco2e,
            document: "鄂环发 7".to_owned(),
            decided_at_ms: at(steps, "Allocated", nth),
        }
    };
    rows.into_iter().enumerate().map(row).collect()
}

fn applications(steps: &[Step]) -> Vec<wire::CarryOverApplication> {
    use wire::CarryOverState::{Declined, Done, Pending};
    let rows = [
        (100, Done, at(steps, "CarryOverProcessed", 0), String::new()),
        (200, Declined, at(steps, "CarryOverDeclined", 0), document()),
        (300, Pending, 0, String::new()),
    ];
    let rows = rows.into_iter().enumerate();
    rows.map(|(nth, (tonnes, state, decided_at_ms, reason))| wire::CarryOverApplication {
        application_id: nth as u64 + 1,
        account_id: SELLER,
        from_instrument: "CEA-2020".to_owned(),
        to_instrument: "CEA-2025".to_owned(),
        quantity_tco2e: tonnes,
        state: state.into(),
        applied_at_ms: at(steps, "CarryOverApplied", nth),
        decided_at_ms,
        reason,
    })
    .collect()
}

fn received(steps: &[Step]) -> Vec<wire::Offset> {
    use wire::OffsetRefusal::{NotBound, Unspecified};
    // Of 80 t, 46 were applied for and 4 given back.
    let rows = [("F-1", SELLER, Unspecified, 30, 10), ("F-2", 99, NotBound, 0, 0)];
    let rows = rows.into_iter().enumerate();
    rows.map(|(nth, (reference, account_id, refusal, left_tco2e, used_tco2e))| wire::Offset {
        offset_id: nth as u64 + 1,
        item: Some(wire::OffsetItem {
            reference: reference.to_owned(),
            account_id,
            uscc: "913301007996550581".to_owned(),
            project: "P-7".to_owned(),
            project_name: "Wind".to_owned(),
            project_type: "wind".to_owned(),
            owner_uscc: "913301007996550586".to_owned(),
            registered_date: "2017-03-13".to_owned(),
            quantity_tco2e: 80,
        }),
        refusal: refusal.into(),
        left_tco2e,
        used_tco2e,
        received_at_ms: at(steps, "OffsetReceived", nth),
    })
    .collect()
}

fn instructions(steps: &[Step]) -> Vec<wire::OffsetInstruction> {
    use wire::OffsetInstructionKind::{Cancel, Release};
    use wire::OffsetInstructionState::{Done, Open, Refused};
    let rows = [
        (1, 1, Cancel, 10, 1, Done),
        (1, 2, Cancel, 11, 2, Refused),
        (1, 3, Release, 12, 3, Done),
        (1, 4, Cancel, 13, 4, Open),
        (1, 5, Release, 4, 0, Open),
        (2, 1, Release, 80, 0, Open),
    ];
    let rows = rows.into_iter().enumerate();
    rows.map(|(nth, (offset_id, part, kind, tonnes, surrender_id, state))| {
        wire::OffsetInstruction {
            instruction_id: nth as u64 + 1,
            offset_id,
            reference: format!("F-{offset_id}"),
            part,
            kind: kind.into(),
            quantity_tco2e: tonnes,
            surrender_id,
            state: state.into(),
            answer: if state == Open { "" } else { "C-1" }.to_owned(),
            issued_at_ms: at(steps, "OffsetInstructed", nth),
            answered_at_ms: if state == Open { 0 } else { at(steps, "OffsetAnswered", nth) },
        }
    })
    .collect()
}

fn lock(steps: &[Step], nth: usize, [left, taken]: [i64; 2], state: wire::LockState) -> wire::Lock {
    wire::Lock {
        lock_id: nth as u64 + 1,
        account_id: SELLER,
        house_account_id: BUYER,
        instrument: "CEA-2020".to_owned(),
        quantity_tco2e: left,
        taken_tco2e: taken,
        state: state.into(),
        reference: document(),
        offered_at_ms: at(steps, "LockOffered", nth),
    }
}

fn parameter_rows(steps: &[Step]) -> Vec<wire::Parameter> {
    use wire::ParameterName::{CarryOverCutOff, CarryOverSalesFrom, CcerBridge, ListedBand};
    let rows = [
        (CcerBridge, "", 0, "on", "2021-12-16"),
        (CarryOverSalesFrom, "", 2025, "2021-12-01", "2021-12-16"),
        (CarryOverCutOff, "", 2025, "2021-12-16", "2021-12-16"),
        (ListedBand, "CEA-2020", 0, "7.5", "2021-12-18"),
    ];
    let rows = rows.into_iter().enumerate();
    rows.map(|(nth, (name, instrument, year, value, from))| wire::Parameter {
        parameter_id: nth as u64 + 1,
        name: name.into(),
        instrument: instrument.to_owned(),
        year,
        value: value.to_owned(),
        valid_from_date: from.to_owned(),
        document: "notice".to_owned(),
        decided_at_ms: at(steps, "ParameterSet", nth),
    })
    .collect()
}

/// What a node lists at the end of [`market`].
fn lists(steps: &[Step]) -> Listed {
    let correction = wire::Emissions {
        emissions_id: 2,
        verified_tco2e: 900,
        report_sha256: vec![6; 32].into(),
        corrects_emissions_id: 1,
        document: "鄂环发 7".to_owned(),
        recorded_at_ms: at(steps, "EmissionsCorrected", 0),
        ..first_emissions(steps)
    };
    let consents = [(SELLER, 102, "01"), (SELLER, 103, "02"), (BUYER, 102, "04")];
    let consent = |(account_id, bank_id, day)| wire::Consent {
        account_id,
        bank_id,
        until_date: format!("2022-01-{day}"),
    };
    Listed {
        obligations: vec![wire::Obligation {
            account_id: SELLER,
            province: SHANGHAI.into(),
            emissions_id: 2,
            obligation_tco2e: 900,
            surrendered_allowances_tco2e: 100 + 200 + 60,
            surrendered_reductions_tco2e: 10,
            pending_allowances_tco2e: 20,
            pending_reductions_tco2e: 13,
            ..Default::default()
        }],
        emissions: vec![first_emissions(steps), correction],
        surrenders: surrenders(steps),
        allocations: allocations(steps),
        carry_overs: vec![wire::CarryOver {
            carry_over_id: 1,
            account_id: SELLER,
            from_instrument: "CEA-2020".to_owned(),
            to_instrument: "CEA-2025".to_owned(),
            quantity_tco2e: 100,
            sold_from_date: "2021-12-01".to_owned(),
            sold_to_date: "2021-12-16".to_owned(),
            net_sold_tco2e: 400,
            document: "CEA".to_owned(),
            decided_at_ms: at(steps, "CarryOverProcessed", 0),
        }],
        cancellations: vec![wire::Cancellation {
            cancellation_id: 1,
            account_id: SELLER,
            holder: "Firm 1".to_owned(),
            instrument: "CEA-2020".to_owned(),
            quantity_tco2e: 8,
            beneficiary: "games".to_owned(),
            reason: "neutral".to_owned(),
            cancelled_at_ms: at(steps, "UnitsCancelled", 0),
        }],
        applications: applications(steps),
        offsets: received(steps),
        instructions: instructions(steps),
        locks: vec![
            lock(steps, 0, [0, 70], wire::LockState::Ended),
            lock(steps, 1, [100, 0], wire::LockState::Offered),
        ],
        consents: consents.map(consent).into(),
        parameters: parameter_rows(steps),
        ..Default::default()
    }
}

/// A node with the holdings and instruments of the books, which other tests are about.
fn node(steps: &[Step]) -> Held {
    let (books, mut node) = (judged(steps).expect("nothing is wrong").books, held_after(steps));
    for account in &mut node.accounts {
        let holdings = books.account(account.account_id).expect("it is open").holdings.iter();
        let holdings = holdings.map(|(code, parts)| wire::Holding {
            instrument: code.to_string(),
            total_tco2e: parts.iter().sum(),
            registered_tco2e: parts[0],
            trading_tco2e: parts[1],
            pending_out_tco2e: parts[5],
            ..Default::default()
        });
        account.holdings = holdings.collect();
    }
    let instruments = books.instruments.iter().map(|(code, books)| wire::Instrument {
        instrument: code.to_string(),
        issued_tco2e: -books.issued_pot_tonnes,
        held_tco2e: books.held_tonnes,
        surrendered_tco2e: books.pot(GoodsPot::Surrendered),
        carried_out_tco2e: books.pot(GoodsPot::CarriedOut),
        cancelled_tco2e: books.pot(GoodsPot::Cancelled),
        recalled_tco2e: books.pot(GoodsPot::Recalled),
        last_close_yuan: registry_core::amount::format_fen(books.last_close_fen),
        last_close_date: books.last_close_date.map(|day| day.to_string()).unwrap_or_default(),
        ..Default::default()
    });
    Held { instruments: instruments.collect(), ..node }
}

async fn audited(script: Script) -> Result<u64, AuditError> {
    let reads = Scripted(Arc::new(script));
    Ok(Box::pin(audit_node(&reads, LINEARIZABLE, None, |_, _| {})).await?.counts.events)
}

trait Altered {
    fn alter(&mut self);
}

macro_rules! altered {
    ($($($of:ty),+: $value:ident => $change:expr;)+) => {$($(
        impl Altered for $of {
            fn alter(&mut self) {
                let $value = self;
                $change;
            }
        }
    )+)+};
}

altered! {
    u32, u64, i32, i64: number => *number += 1;
    bool: flag => *flag = !*flag;
    String: text => text.push('x');
    prost::bytes::Bytes: hash => *hash = vec![7; 32].into();
}

type Change = Box<dyn Fn(&mut Listed)>;

/// Each of these fields of the last row altered, each end of the list lost, and a row twice.
macro_rules! cases {
    ($($list:ident, $what:literal: $($field:ident)+;)+) => {{
        let mut cases: Vec<(&str, &str, Change)> = Vec::new();
        $(
            $(cases.push(($what, stringify!($field), Box::new(|all| {
                all.$list.last_mut().expect("a row").$field.alter();
            })));)+
            cases.push(($what, "the first lost", Box::new(|all| drop(all.$list.remove(0)))));
            cases.push(($what, "the last lost", Box::new(|all| drop(all.$list.pop()))));
            cases.push(($what, "all lost", Box::new(|all| all.$list.clear())));
            cases.push(($what, "one more", Box::new(|all| {
                all.$list.push(all.$list.last().expect("a row").clone());
            })));
        )+
        cases
    }};
}

#[tokio::test]
async fn every_field_of_every_list_is_compared() {
    let steps = market();
    let (node, right) = (node(&steps), lists(&steps));
    audited(Script { listed: right.clone(), ..script(&node) }).await.expect("as the events say");

    let mut cases = cases! {
        emissions, "verified emissions on the node": emissions_id account_id province year
            verified_tco2e report_sha256 corrects_emissions_id document recorded_at_ms;
        surrenders, "surrenders on the node": surrender_id account_id province year instrument
            quantity_tco2e state applied_at_ms decided_at_ms reason helper_account_id entrusted
            document offset_id;
        allocations, "allocations on the node": allocation_id province account_id instrument kind
            quantity_tco2e document decided_at_ms;
        carry_overs, "completed carry-overs on the node": carry_over_id account_id from_instrument
            to_instrument quantity_tco2e sold_from_date sold_to_date net_sold_tco2e document
            decided_at_ms;
        cancellations, "cancellation": cancellation_id account_id holder instrument quantity_tco2e
            beneficiary reason cancelled_at_ms;
        applications, "carry-over applications on the node": application_id account_id
            from_instrument to_instrument quantity_tco2e state applied_at_ms decided_at_ms reason;
        offsets, ": offsets on the node": offset_id refusal left_tco2e used_tco2e received_at_ms;
        instructions, "instructions to the CCER registry on the node": instruction_id offset_id reference
            part kind quantity_tco2e surrender_id state answer issued_at_ms answered_at_ms;
        locks, "locks on the node": lock_id account_id house_account_id instrument quantity_tco2e
            taken_tco2e state reference offered_at_ms;
        consents, "consents on the node": account_id bank_id until_date;
        parameters, "parameter changes on the node": parameter_id name instrument year value
            valid_from_date document decided_at_ms;
    };
    macro_rules! of_item {
        ($($field:ident)+) => {$(
            cases.push((": offsets on the node", stringify!($field), Box::new(|all| {
                all.offsets[0].item.as_mut().expect("an item").$field.alter();
            })));
        )+};
    }
    of_item! {
        reference account_id uscc project project_name project_type owner_uscc registered_date
        quantity_tco2e
    }
    let last_of_page: Change = Box::new(|all| drop(all.consents.remove(1)));
    cases.push(("consents on the node", "the last of a page lost", last_of_page));
    for (what, case, change) in cases {
        let mut listed = right.clone();
        change(&mut listed);
        let error = audited(Script { listed, ..script(&node) }).await.expect_err(case);
        assert!(matches!(error, AuditError::Broken(_)), "{what}, {case}: {error}");
        assert!(error.to_string().contains(what), "{what}, {case}: {error}");
    }
}

/// The rest of a lock is taken when the accounts have been compared.
#[tokio::test]
async fn a_list_is_compared_at_its_own_log_index() {
    let steps = market();
    let (before, after) = (&steps[..steps.len() - 1], node(&steps).journal);
    let last = &steps[before.len()].event;
    let stamp = |log_index| Some(wire::Stamp { log_index, ..Default::default() });
    let (early, late) = (stamp(last.log_index - 1), stamp(last.log_index));
    let mut node = Held { stamp: early, ..node(before) };
    node.events.push(listed(last));
    let at_work = |locks| {
        let first = wire::GetJournalReply { stamp: early, ..node.journal.clone() };
        let later = wire::GetJournalReply { stamp: late, ..after.clone() };
        let (was_asked, events) = (AtomicBool::new(false), node.events.clone());
        Script {
            get_journal: Box::new(move || match was_asked.swap(true, Ordering::Relaxed) {
                false => first.clone(),
                true => later.clone(),
            }),
            list_events: Box::new(move |request| match request.filter {
                Some(_) => amendments(&events, request.after_event, late),
                None => {
                    let behind = events.iter().skip(request.after_event as usize);
                    let events = behind.take(request.page_size as usize).cloned().collect();
                    wire::ListEventsReply {
                        stamp: late,
                        events,
                        next_after_event: 0,
                        history: String::new(),
                    }
                }
            }),
            listed: Listed { stamp: late, locks, ..lists(&steps) },
            ..script(&node)
        }
    };
    let mut locks = lists(&steps).locks;
    assert_eq!(audited(at_work(locks.clone())).await.expect("right"), steps.len() as u64);
    locks[0] = lock(&steps, 0, [20, 50], wire::LockState::Locked);
    let error = audited(at_work(locks.clone())).await.expect_err("as it was before");
    assert!(error.to_string().contains("locks on the node"), "{error}");
    judged(before).expect("sound").compare_rows(0, &locks, true).expect("so it was");
}

fn amendments(
    all: &[wire::Event],
    after: u64,
    stamp: Option<wire::Stamp>,
) -> wire::ListEventsReply {
    let amends = |one: &&wire::Event| matches!(one.what, Some(wire::event::What::TradeAmended(_)));
    let events = all.iter().skip(after as usize).filter(amends).cloned().collect();
    wire::ListEventsReply { stamp, events, next_after_event: 0, history: String::new() }
}

#[tokio::test]
async fn a_node_may_lack_a_list_until_its_rules_are_in_force() {
    for (in_force, known_rules) in [(4, 4), (6, 6), (7, 6), (8, 8), (9, 8), (9, 9)] {
        let steps = story(in_force, &[]);
        let obligation = wire::Obligation {
            account_id: SELLER,
            province: HUBEI.into(),
            emissions_id: 1,
            obligation_tco2e: 1_000,
            ..Default::default()
        };
        let (obligations, emissions) = (vec![obligation], vec![first_emissions(&steps)]);
        let listed = Listed { obligations, emissions, ..Default::default() };
        match audited(Script { listed, known_rules, ..script(&node(&steps)) }).await {
            Ok(_) => assert!(in_force <= known_rules, "{in_force}: a refusal hides a list"),
            Err(AuditError::Client(_)) if in_force > known_rules => {}
            Err(error) => panic!("{in_force}, {known_rules}: {error}"),
        }
    }
}
