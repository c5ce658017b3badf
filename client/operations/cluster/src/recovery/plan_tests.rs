use registry_client::proto::{CityRecord, NodeRecord, OneCity};

use super::*;

fn survey(ends: &[(u64, u64, u64)]) -> Survey {
    let set = |ids: [u64; 3]| VoterSet { node_ids: ids.to_vec() };
    let in_force = vec![set([11, 12, 13]), set([21, 22, 23])];
    let commanded = in_force.clone();
    let topology = Topology { in_force, commanded, ..Default::default() };
    let reply = |(node_id, last_term, last_log_index): &(u64, u64, u64)| InspectReply {
        cluster_id: "test".to_owned(),
        node_id: *node_id,
        city: "wuhan".to_owned(),
        vote_term: *last_term,
        last_term: *last_term,
        last_log_index: *last_log_index,
        topology: Some(topology.clone()),
        ..Default::default()
    };
    Survey { survivors: ends.iter().map(|end| (format!("n:{}", end.0), reply(end))).collect() }
}

#[test]
fn the_newest_log_goes_on() {
    let plan = survey(&[(21, 3, 90), (22, 4, 80), (23, 4, 79)]).plan("shanghai", false, false);
    let plan = plan.expect("three survived");
    assert_eq!((plan.chosen_node_id, plan.new_term, plan.recovery_epoch), (22, 1_004, 1));
    assert!(!plan.with_possible_loss);
    assert_eq!(plan.survivors.len(), 3);
}

#[test]
fn of_two_leaders_of_a_term_the_later_ones_log_goes_on() {
    let mut two_led = survey(&[(21, 4, 81), (22, 4, 80), (23, 4, 80)]);
    for ((_, reply), leader) in two_led.survivors.iter_mut().zip([21, 22, 22]) {
        reply.last_leader_node_id = leader;
    }
    let plan = two_led.plan("shanghai", false, false).expect("three survived");
    assert_ne!(plan.chosen_node_id, 21, "it was led first, and wrote what nobody acknowledged");
    // As long, but of the first leader: it is none of the newest, and cannot finish for them.
    two_led.survivors[0].1.last_log_index = 80;
    let plan = two_led.plan("shanghai", false, false).expect("three survived");
    let newest = plan.survivors.iter().map(Survivor::position).max();
    let newest = plan.survivors.iter().filter(|of| Some(of.position()) == newest);
    assert_eq!(newest.map(|of| of.node_id).collect::<Vec<_>>(), [22, 23]);
}

#[test]
fn one_survivor_is_enough_only_when_a_loss_is_accepted() {
    let alone = survey(&[(22, 4, 80)]);
    let refused = alone.plan("shanghai", false, false).expect_err("may be incomplete");
    assert!(refused.to_string().contains("--accept-loss"), "{refused}");
    assert!(alone.plan("shanghai", false, true).expect("accepted").with_possible_loss);
    assert!(
        !survey(&[(21, 4, 80), (23, 4, 80)])
            .plan("shanghai", false, true)
            .expect("two hold everything")
            .with_possible_loss
    );
}

#[test]
fn what_may_have_been_decided_needs_an_override_and_a_loss_accepted() {
    let mut cut_off = survey(&[(21, 4, 80), (22, 4, 80), (23, 4, 80)]);
    cut_off.survivors[1].1.uncertain = vec!["log entry 80 has a decision".to_owned()];
    for (with_override, accept_loss) in [(false, false), (true, false), (false, true)] {
        let refused = cut_off.plan("shanghai", with_override, accept_loss);
        let refused = refused.expect_err("it may be out").to_string();
        assert!(refused.contains("log entry 80 has a decision"), "{refused}");
    }
    let plan = cut_off.plan("shanghai", true, true).expect("both said");
    assert!(plan.with_override && plan.with_possible_loss);
}

#[test]
fn the_city_that_goes_on_needs_the_right_or_an_override() {
    let mut without = survey(&[(21, 4, 80), (22, 4, 80)]);
    let city = |city: &str| CityRecord { city: city.to_owned(), ..Default::default() };
    for (_, reply) in &mut without.survivors {
        let topology = reply.topology.as_mut().expect("a record");
        topology.cities = vec![city("shanghai"), city("wuhan")];
        topology.recovery_city = "shanghai".to_owned();
    }
    let refused = without.plan("shanghai", false, false).expect_err("no right").to_string();
    assert!(refused.contains("wuhan does not have the right to recover"), "{refused}");
    without.plan("shanghai", true, false).expect("with an override");
}

#[test]
fn nodes_that_were_being_replaced_do_not_go_on_alone() {
    let mut replaced = survey(&[(22, 4, 80), (23, 4, 80)]);
    let retire = |survey: &mut Survey, node_id: u64| {
        let standing = "retired".to_owned();
        let record = NodeRecord { node_id, standing, ..Default::default() };
        for (_, reply) in &mut survey.survivors {
            let topology = reply.topology.as_mut().expect("a record");
            topology.nodes.push(record.clone());
        }
    };
    retire(&mut replaced, 23);
    replaced.plan("shanghai", false, false).expect("one of them stays");
    retire(&mut replaced, 22);
    let refused = replaced.plan("shanghai", false, true).expect_err("nobody stays");
    assert!(matches!(refused, PlanError::NobodyLeft(_)), "{refused}");
}

/// As an interrupted recovery leaves them: 22 was chosen and has begun.
fn begun(ends: &[(u64, u64, u64)]) -> (Survey, RecoveryPlan) {
    let all = survey(&[(21, 4, 80), (22, 4, 80), (23, 4, 79)]);
    let plan = all.plan("shanghai", false, false).expect("three survived");
    let mut found = survey(ends);
    for (_, reply) in &mut found.survivors {
        let encoded: prost::bytes::Bytes = plan.encode_to_vec().into();
        match reply.node_id {
            22 => (reply.recovery_epoch, reply.kept_plan) = (1, encoded),
            _ => reply.later_plan = encoded,
        }
    }
    (found, plan)
}

#[test]
fn an_interrupted_recovery_is_finished_with_a_majority_of_its_plan() {
    let (all, plan) = begun(&[(21, 4, 80), (22, 1_004, 81), (23, 4, 79)]);
    assert_eq!(all.unfinished().expect("all answer"), Some(plan.clone()));
    let waiting =
        |survey: &Survey| -> Vec<u64> { survey.waiting(&plan).map(|of| of.node_id).collect() };
    assert_eq!(waiting(&all), [21, 23]);
    // The one that had begun died, and another one's log is as new.
    let (others, _) = begun(&[(21, 4, 80), (23, 4, 79)]);
    assert_eq!(others.unfinished().expect("two of three"), Some(plan.clone()));
    assert_eq!(others.absent(&plan), [""]);
    let (alone, _) = begun(&[(22, 1_004, 81)]);
    let told = alone.unfinished().expect_err("one of three").to_string();
    assert!(told.contains("2 of the survivors must respond"), "{told}");
    // One of them went on with the lost city meanwhile: it is not part of the plan now.
    let (ahead, _) = begun(&[(21, 4, 95), (22, 1_004, 81), (23, 4, 79)]);
    assert_eq!(ahead.unfinished().expect("two of three"), Some(plan.clone()));
    assert_eq!(waiting(&ahead), [23]);
    // Most of them did: nobody can finish it.
    let (gone_on, _) = begun(&[(21, 4, 95), (22, 1_004, 81), (23, 4, 95)]);
    let told = gone_on.unfinished().expect_err("one of three is left").to_string();
    assert!(told.contains("never finished") && told.contains("permanently"), "{told}");
}

#[test]
fn an_interrupted_recovery_is_finished_without_a_survivor_that_has_fallen_sick() {
    let (mut found, plan) = begun(&[(21, 4, 80), (22, 1_004, 81), (23, 4, 79)]);
    found.survivors[0].1.alarm_codes.push("DATA_DAMAGED".to_owned());
    assert_eq!(found.unfinished().expect("two of three"), Some(plan.clone()));
    assert!(found.waiting(&plan).map(|of| of.node_id).eq([23]));
    assert_eq!(found.absent(&plan).len(), 1);
    found.survivors[2].1.alarm_codes.push("DISK_STALLS".to_owned());
    assert!(matches!(found.unfinished(), Err(PlanError::Unfinished { .. })));
}

#[test]
fn a_finished_recovery_is_not_carried_out_again() {
    let (mut done, plan) = begun(&[(22, 1_004, 90)]);
    let topology = done.survivors[0].1.topology.as_mut().expect("a record");
    topology.recovery_epoch = 1;
    assert_eq!(done.unfinished().expect("recorded"), None);
    // Until a survivor that was away comes back as it was.
    let (late, _) = begun(&[(23, 4, 79)]);
    done.survivors.extend(late.survivors);
    assert_eq!(done.unfinished().expect("recorded"), Some(plan));
}

#[test]
fn survivors_of_different_epochs_make_no_plan() {
    let mut mixed = survey(&[(21, 4, 80), (22, 4, 80)]);
    mixed.survivors[0].1.recovery_epoch = 1;
    let refused = mixed.plan("shanghai", false, false).expect_err("they disagree");
    assert!(refused.to_string().contains("in epoch 1"), "{refused}");
}

#[test]
fn while_voters_change_the_survivors_must_hold_what_either_could_acknowledge() {
    let seated = |ends: &[(u64, u64, u64)]| {
        let mut survey = survey(ends);
        for (_, reply) in &mut survey.survivors {
            // 24 takes the place of 22, and may have voted already.
            let topology = reply.topology.as_mut().expect("a record");
            topology.commanded[1].node_ids = vec![21, 23, 24];
        }
        survey
    };
    let refused = seated(&[(21, 4, 80), (22, 4, 80)]).plan("shanghai", false, false);
    let refused = refused.expect_err("23 and 24 may hold more").to_string();
    assert!(refused.contains("1 of 3 voters survived, but 2 are needed"), "{refused}");
    let with_new = seated(&[(21, 4, 80), (22, 4, 80), (24, 4, 81)]).plan("shanghai", false, false);
    let with_new = with_new.expect("two of each");
    assert_eq!((with_new.chosen_node_id, with_new.survivors.len()), (24, 3));
}

#[test]
fn a_city_that_was_taken_out_goes_on_only_when_all_is_accepted() {
    let mut out = survey(&[(21, 4, 80), (22, 4, 80)]);
    for (_, reply) in &mut out.survivors {
        reply.uncertain = vec!["wuhan was taken out of the quorum".to_owned()];
        let topology = reply.topology.as_mut().expect("a record");
        topology.in_force.pop();
        topology.commanded.pop();
        let standing = "voter".to_owned();
        let node =
            |node_id| NodeRecord { node_id, standing: standing.clone(), ..Default::default() };
        topology.nodes = vec![node(21), node(22), node(23)];
    }
    for (with_override, accept_loss) in [(false, false), (true, false), (false, true)] {
        let refused = out.plan("shanghai", with_override, accept_loss).expect_err("it is out");
        assert!(refused.to_string().contains("wuhan was taken out"), "{refused}");
    }
    let plan = out.plan("shanghai", true, true).expect("both said");
    assert!(plan.with_possible_loss && plan.survivors.len() == 2);
}

#[test]
fn where_a_city_is_out_the_rest_recovers_when_most_of_it_is_lost() {
    let mut all = survey(&[(21, 4, 80), (22, 4, 80), (23, 4, 80)]);
    let alone = |topology: &mut Topology| {
        topology.in_force = vec![VoterSet { node_ids: vec![21, 22, 23] }];
        topology.commanded.clone_from(&topology.in_force);
        topology.one_city = Some(OneCity { city_out: "shanghai".into(), ..Default::default() });
    };
    for (_, reply) in &mut all.survivors {
        alone(reply.topology.as_mut().expect("a record"));
    }
    for accept_loss in [false, true] {
        let refused = all.plan("shanghai", false, accept_loss).expect_err("they go on");
        assert!(matches!(refused, PlanError::CityOut(_)), "{refused}");
    }
    all.survivors.truncate(1);
    let refused = all.plan("shanghai", false, false).expect_err("others may live");
    assert!(matches!(refused, PlanError::TooFew { survivors: 1, voters: 3, needed: 2 }));
    assert!(all.plan("shanghai", false, true).expect("accepted").with_possible_loss);
}

#[test]
fn a_plan_whose_newest_log_is_gone_is_replaced_without_a_loss() {
    let all = survey(&[(21, 4, 81), (22, 4, 80), (23, 4, 79)]);
    let first = all.plan("shanghai", false, false).expect("three survived");
    // Node 22 has begun the plan, and node 23 has only heard of it.
    let mut found = survey(&[(22, 4, 80), (23, 4, 79)]);
    let encoded: prost::bytes::Bytes = first.encode_to_vec().into();
    (found.survivors[0].1.recovery_epoch, found.survivors[0].1.kept_plan) = (1, encoded.clone());
    found.survivors[1].1.later_plan = encoded.clone();
    let mut alone = Survey { survivors: found.survivors[..1].to_vec() };
    let refused = alone.next_plan("shanghai", false, false);
    assert!(matches!(refused, Err(PlanError::Unfinished { .. })), "{refused:?}");

    let second = found.next_plan("shanghai", false, false).expect("two logs have every write");
    assert!(!second.is_begun && !second.plan.with_possible_loss);
    assert_eq!((second.plan.recovery_epoch, second.plan.new_term), (1, first.new_term + TERM_STEP));
    assert!(found.waiting(&second.plan).map(|of| of.node_id).eq([22, 23]));

    // The second plan is interrupted too, while node 22 is still in the first plan.
    let mut found = survey(&[(22, 4, 80), (23, 4, 79)]);
    (found.survivors[0].1.recovery_epoch, found.survivors[0].1.kept_plan) = (1, encoded);
    found.survivors[1].1.recovery_epoch = 1;
    found.survivors[1].1.kept_plan = second.plan.encode_to_vec().into();
    let resumed = found.next_plan("shanghai", false, false).expect("both respond");
    assert_eq!((resumed.is_begun, &resumed.plan), (true, &second.plan));
    assert!(found.waiting(&second.plan).map(|of| of.node_id).eq([22]));
}

#[test]
fn the_entry_of_an_abandoned_plan_never_hides_later_writes() {
    let (mut gone_on, _) = begun(&[(21, 4, 95), (22, 1_004, 81), (23, 4, 95)]);
    let plan = gone_on.next_plan("shanghai", false, false).expect("two have every write").plan;
    assert!(
        plan.survivors.iter().map(|of| (of.node_id, of.last_log_index)).eq([(21, 95), (23, 95)])
    );
}

#[test]
fn a_plan_that_has_had_a_leader_is_not_replaced_even_if_a_loss_is_accepted() {
    let (mut found, _) = begun(&[(22, 1_005, 99), (23, 4, 95)]);
    assert!(found.next_plan("shanghai", false, true).is_err());
}
