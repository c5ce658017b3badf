//! Recovery plans with sick survivors. Shanghai is lost, and entry 80 was acknowledged.

use registry_client::proto::{Evidence, HeldLog, VoterSet};
use registry_core::random::Random;

use super::*;
use crate::health::property_tests::for_each_seed;

const WUHAN: [u64; 3] = [21, 22, 23];
const ACKNOWLEDGED: u64 = 80;

fn reply(node_id: u64, last_log_index: u64, alarm: &str, holders: &[u64]) -> InspectReply {
    let in_force = [[11, 12, 13], WUHAN].map(|ids| VoterSet { node_ids: ids.to_vec() }).to_vec();
    let held = holders.iter().map(|node_id| HeldLog {
        node_id: *node_id,
        log_index: ACKNOWLEDGED,
        ..Default::default()
    });
    InspectReply {
        node_id,
        node_name: format!("n-{node_id}"),
        city: "wuhan".to_owned(),
        last_log_index,
        topology: Some(Topology { commanded: in_force.clone(), in_force, ..Default::default() }),
        evidence: Some(Evidence { confirmed: !holders.is_empty(), held: held.collect() }),
        alarm_codes: vec![alarm.to_owned()],
        ..Default::default()
    }
}

fn survey(replies: impl IntoIterator<Item = InspectReply>) -> Survey {
    Survey { survivors: replies.into_iter().map(|of| (of.node_name.clone(), of)).collect() }
}

/// Generates survivors of which at least two had stored the acknowledged entry. A survivor that was
/// rolled back has lost that entry, and knows nothing of the other survivors.
fn generate(random: &mut Random) -> Survey {
    const ALARMS: [&str; 7] =
        ["", "", "", "CLOCK_AHEAD", "DISK_STALLS", "DATA_DAMAGED", "NODE_REPAIRING"];
    let mut holders = WUHAN.to_vec();
    random.shuffle(&mut holders);
    holders.truncate(2 + random.below(2));
    let replies = WUHAN.into_iter().filter_map(|id| {
        let alarm = ALARMS[random.below(ALARMS.len())];
        let beyond = u64::try_from(random.below(3)).expect("small");
        match (random.below(8), holders.contains(&id)) {
            (0, _) => None,
            (1, _) => Some(reply(id, 47, alarm, &[])),
            (_, true) => Some(reply(id, ACKNOWLEDGED + beyond, alarm, &holders)),
            (_, false) => Some(reply(id, ACKNOWLEDGED - 1, alarm, &holders)),
        }
    });
    survey(replies)
}

#[test]
fn a_plan_omits_a_sick_survivor_only_if_that_loses_nothing() {
    for_each_seed(|random| {
        let (survey, accept_loss) = (generate(random), random.below(2) == 0);
        let sick: Vec<&InspectReply> =
            survey.replies().filter(|it| sickness(it).is_some()).collect();
        match survey.plan("shanghai", false, accept_loss) {
            Ok(plan) => {
                let has_entry = plan.last_log_index() >= ACKNOWLEDGED;
                assert!(has_entry || !survey.proof(&plan, None).is_proven, "{survey:?}");
                assert_eq!(survey.omitted_as_sick(&plan).len(), sick.len());
                for reply in sick {
                    assert!(!plan.with_possible_loss && plan.survivors.len() == 2, "{survey:?}");
                    assert!(has_entry || reply.last_log_index < ACKNOWLEDGED, "{survey:?}");
                }
            }
            Err(refusal) => {
                let text = refusal.to_string();
                assert!(sick.iter().all(|reply| text.contains(&reply.node_name)), "{text}");
            }
        }
    });
}

#[test]
fn a_plan_does_not_depend_on_the_order_of_the_survivors() {
    let planned = |survey: &Survey| {
        let plan = survey.plan("shanghai", false, false).map_err(|error| error.to_string());
        plan.map(|plan| (survey.proof(&plan, None), plan))
    };
    for_each_seed(|random| {
        let mut survey = generate(random);
        let before = planned(&survey);
        random.shuffle(&mut survey.survivors);
        assert_eq!(planned(&survey), before);
    });
}

#[test]
fn two_healthy_survivors_continue_without_the_third() {
    let ends = [(21, 81, "DISK_STALLS"), (22, 80, ""), (23, 80, "CLOCK_BEHIND")];
    let survey = survey(ends.map(|(id, end, alarm)| reply(id, end, alarm, &WUHAN)));
    let plan = survey.plan("shanghai", false, false).expect("entry 81 was never acknowledged");
    assert_eq!(survey.omitted_as_sick(&plan), [("n-21", Sickness::DiskStalls)]);
    assert!(survey.proof(&plan, None).is_proven);
}

#[test]
fn the_records_of_a_sick_survivor_reveal_a_loss_but_prove_nothing() {
    let sick = reply(21, 80, "DATA_DAMAGED", &WUHAN);
    let restarted = |end| survey([sick.clone(), reply(22, end, "", &[]), reply(23, end, "", &[])]);
    let rolled_back = restarted(47).plan("shanghai", false, true);
    assert!(matches!(rolled_back, Err(PlanError::Sick(_))), "{rolled_back:?}");
    let plan = restarted(80).plan("shanghai", false, false).expect("it has nothing more");
    assert!(!restarted(80).proof(&plan, None).is_proven);
}
