use std::fs;

use registry_proto::registry::{RecoveryPlan, Survivor};
use tempfile::TempDir;

use super::*;
use crate::raft::cluster_tests::configs;

const UNRECORDED: Standing =
    Standing { is_recorded: false, booked_through: (0, 0), is_independent: false };
/// A ledger with bookings in epoch 1.
const USED: Standing =
    Standing { is_recorded: true, booked_through: (1, 9), is_independent: false };

/// It ends where the plans say.
const WITH_A_LOG: Option<LogEnd> = Some(LogEnd {
    vote_term: 0,
    last_term: 0,
    last_leader_node_id: 0,
    last_index: 0,
    committed_index: 0,
});

/// The configurations of six nodes, Shanghai's first.
fn six() -> (TempDir, Vec<Arc<Config>>) {
    let folder = tempfile::tempdir().expect("a folder");
    let six: Vec<_> = configs(folder.path()).into_iter().map(Arc::new).collect();
    for config in &six {
        fs::create_dir_all(&config.node.data_dir).expect("a data folder");
    }
    (folder, six)
}

/// Wuhan goes on with its first two nodes.
fn plan(six: &[Arc<Config>]) -> RecoveryPlan {
    let survivor =
        |config: &Arc<Config>| Survivor { node_id: config.node.id, ..Survivor::default() };
    RecoveryPlan {
        cluster_id: six[3].cluster_id.clone(),
        recovery_epoch: 1,
        lost_city: "shanghai".to_owned(),
        survivors: six[3..5].iter().map(survivor).collect(),
        ..RecoveryPlan::default()
    }
}

fn maker_and_checker() -> Vec<String> {
    vec!["operator/1".to_owned(), "operator/2".to_owned()]
}

fn signed(by: &Config, plan: &RecoveryPlan) -> SignedDocument {
    stated(by, plan, maker_and_checker(), UNRECORDED)
}

fn stated(
    by: &Config,
    plan: &RecoveryPlan,
    approved_by: Vec<String>,
    standing: Standing,
) -> SignedDocument {
    let epoch =
        RecoveryEpochRecord { plan: plan.clone(), approved_by, standing, ..Default::default() };
    state(by, &epoch).expect("signed")
}

fn epochs(config: &Arc<Config>) -> Epochs {
    Epochs::open(config).expect("opens")
}

#[test]
fn only_a_survivor_of_an_approved_plan_proves_an_epoch() {
    let (_folder, six) = six();
    let (plan, old) = (plan(&six), epochs(&six[0]));
    let refused = |document: SignedDocument| {
        old.take(document, WITH_A_LOG, USED).expect_err("no proof").to_string()
    };
    let not_named = refused(signed(&six[5], &plan));
    assert!(not_named.contains("not a survivor in the recovery plan"), "{not_named}");
    let by_one = vec!["operator/1".to_owned(); 2];
    let by_one = stated(&six[3], &plan, by_one, UNRECORDED);
    assert!(refused(by_one).contains("two people"));
    let elsewhere = RecoveryPlan { cluster_id: "other".to_owned(), ..plan.clone() };
    assert!(refused(signed(&six[3], &elsewhere)).contains("another cluster"));
    let mut changed = signed(&six[3], &plan);
    changed.content = [&changed.content[..], b"\x28\x01"].concat().into();
    assert!(refused(changed).contains("signature"));
    assert_eq!(old.later(), None, "a refusal changed something");

    old.take(signed(&six[3], &plan), WITH_A_LOG, USED).expect("a proof");
    assert_eq!(old.later().map(|later| later.id.number), Some(1));
    assert_eq!(epochs(&six[0]).later(), old.later(), "it is remembered over a restart");
    assert_eq!(epochs(&six[0]).proof(USED).expect("told on"), Some(signed_of(&old)));
}

fn signed_of(epochs: &Epochs) -> SignedDocument {
    epochs.later().expect("told").document.clone()
}

#[test]
fn of_two_plans_of_one_number_the_recorded_one_went_on() {
    let (_folder, six) = six();
    let with_two = plan(&six);
    let mut with_three = with_two.clone();
    with_three.survivors.push(Survivor { node_id: six[5].node.id, ..Survivor::default() });
    let begun = RecoveryEpochRecord::of(signed(&six[5], &with_three)).expect("a statement");
    epoch::write(&six[5].node.data_dir, &begun).expect("written");
    let alone = epochs(&six[5]);
    assert!(!alone.met(21, &with_two_id(&six)), "another epoch");
    alone.take(signed(&six[3], &with_two), WITH_A_LOG, UNRECORDED).expect("read");
    assert_eq!(alone.later(), None, "either may go on yet");
    let recorded = stated(&six[3], &with_two, maker_and_checker(), USED);
    alone.take(recorded, WITH_A_LOG, UNRECORDED).expect("a proof");
    assert_eq!(alone.later().map(|later| later.plan.clone()), Some(with_two));
}

/// Returns the epochs of a survivor that has executed `plan`, and its proof of the recorded plan.
fn recovered(config: &Arc<Config>, plan: RecoveryPlan) -> (Epochs, SignedDocument) {
    let survivors = vec![Survivor { node_id: config.node.id, ..Survivor::default() }];
    let begun = RecoveryEpochRecord::of(signed(config, &RecoveryPlan { survivors, ..plan }));
    epoch::write(&config.node.data_dir, &begun.expect("a statement")).expect("written");
    let _ = fs::remove_file(config.node.data_dir.join("recovery.later"));
    let epochs = epochs(config);
    let proof = epochs.proof(USED).expect("signed").expect("it has an epoch");
    (epochs, proof)
}

#[test]
fn exactly_one_of_two_recorded_failovers_stops_and_it_stays_stopped() {
    let (_folder, six) = six();
    let kinds = [(1, false, false), (1, false, true), (1, true, false), (1, true, true)];
    // In this order, each kind of plan wins against all later kinds.
    let kinds = [&[(2, true, true)][..], &kinds].concat();
    let plan_of = |(recovery_epoch, with_override, with_possible_loss)| RecoveryPlan {
        recovery_epoch,
        with_override,
        with_possible_loss,
        ..plan(&six)
    };
    for (first, second) in (0..kinds.len()).flat_map(|a| (0..kinds.len()).map(move |b| (a, b))) {
        let configs = [&six[0], &six[3]];
        let sides = [(configs[0], first), (configs[1], second)]
            .map(|(config, kind)| recovered(config, plan_of(kinds[kind])));
        for (epochs, _) in &sides {
            // A peer on the node's own side sends the node's own epoch, also after the node stopped.
            for (_, proof) in sides.iter().chain(&sides) {
                epochs.take(proof.clone(), WITH_A_LOG, USED).expect("a proof");
            }
        }
        let stopped = [0, 1].map(|side| sides[side].0.later().is_some());
        assert_ne!(stopped[0], stopped[1], "plans {first} and {second}");
        assert!(first == second || stopped[0] == (first > second), "plans {first} and {second}");
        assert_eq!(configs.map(|config| epochs(config).later().is_some()), stopped);
    }
}

#[test]
fn a_recovery_that_was_never_finished_stops_nobody_who_has_gone_on_since() {
    let (_folder, six) = six();
    let (lost, survivor) = (epochs(&six[0]), epochs(&six[4]));
    let end = |last_index, committed_index| {
        Some(LogEnd { last_index, committed_index, ..LogEnd::default() })
    };
    for (node, log) in [(&lost, end(1, 1)), (&survivor, end(1, 0))] {
        let refused = node.take(signed(&six[3], &plan(&six)), log, USED).expect_err("it went on");
        assert!(refused.to_string().contains("replace that node"), "{refused}");
        assert_eq!(node.later(), None);
    }
    // What the lost one alone has was never acknowledged.
    lost.take(signed(&six[3], &plan(&six)), end(1, 0), USED).expect("a proof");
    assert!(lost.later().is_some());
    // A majority of the survivors began it all the same: they are right.
    let recorded = stated(&six[3], &plan(&six), maker_and_checker(), USED);
    survivor.take(recorded, end(1, 0), USED).expect("a proof");
    assert!(survivor.later().is_some());
}

fn with_two_id(six: &[Arc<Config>]) -> String {
    RecoveryEpochRecord::of(signed(&six[3], &plan(six))).expect("a statement").id.to_string()
}

#[test]
fn an_empty_node_joins_the_epoch_that_is_proven_to_it() {
    let (_folder, six) = six();
    let new = epochs(&six[0]);
    new.take(signed(&six[4], &plan(&six)), None, USED).expect("a proof");
    assert_eq!((new.own_id().number, new.later()), (1, None));
    assert_eq!(epochs(&six[0]).own_id(), new.own_id(), "after a restart as well");
    assert!(new.met(21, &new.own_id().to_string()));
}

#[test]
fn an_epoch_of_another_node_or_cluster_is_refused_at_the_start() {
    let (_folder, six) = six();
    let begun = RecoveryEpochRecord::of(signed(&six[3], &plan(&six))).expect("a statement");
    epoch::write(&six[3].node.data_dir, &begun).expect("written");
    assert_eq!(epochs(&six[3]).own_id(), begun.id);
    epoch::write(&six[4].node.data_dir, &begun).expect("copied");
    let copied = Epochs::open(&six[4]).err().expect("of another survivor").to_string();
    assert!(copied.contains("was written by node 21"), "{copied}");
    let elsewhere = RecoveryPlan { cluster_id: "other".to_owned(), ..plan(&six) };
    let begun = RecoveryEpochRecord::of(signed(&six[3], &elsewhere)).expect("a statement");
    epoch::write(&six[3].node.data_dir, &begun).expect("written");
    let foreign = Epochs::open(&six[3]).err().expect("of another cluster").to_string();
    assert!(foreign.contains("belongs to cluster other"), "{foreign}");
}

#[test]
fn a_file_that_nobody_signed_moves_nobody() {
    let (_folder, six) = six();
    let mut changed = signed(&six[3], &plan(&six));
    changed.content = [&changed.content[..], b"\x28\x01"].concat().into();
    let begun = RecoveryEpochRecord::of(changed).expect("it decodes");
    epoch::write_later(&six[0].node.data_dir, &begun).expect("written");
    assert_eq!(epochs(&six[0]).later(), None, "nothing supersedes it");
    epoch::write(&six[3].node.data_dir, &begun).expect("written");
    let refused = Epochs::open(&six[3]).err().expect("not what it wrote").to_string();
    assert!(refused.contains("cannot be verified"), "{refused}");
}

#[test]
fn an_epoch_is_said_anew_under_a_new_peer_authority() {
    use registry_pki::{AuthorityOf, Renewal, forget_authority, renew_node, replace_authority};

    let (folder, six) = six();
    let begun = RecoveryEpochRecord::of(signed(&six[3], &plan(&six))).expect("a statement");
    // A survivor, and a node that joined later.
    for config in [&six[3], &six[0]] {
        epoch::write(&config.node.data_dir, &begun).expect("written");
    }
    let (survivor, later) = (epochs(&six[3]), epochs(&six[0]));
    assert_eq!((survivor.check_proof(), later.check_proof()), (Ok(()), Ok(())));

    let pki = folder.path().join("pki");
    replace_authority(&pki, AuthorityOf::Peer).expect("a new one");
    for config in &six {
        renew_node(&pki, &config.node.name, Renewal::default()).expect("renewed");
    }
    forget_authority(&pki, AuthorityOf::Peer).expect("all are renewed");
    assert_eq!(survivor.check_proof(), Ok(()), "it says so anew");
    let told = later.check_proof().expect_err("it has another node's word only");
    assert!(told.contains("requesting a newly signed proof"), "{told}");
    let proof = survivor.proof(USED).expect("signed").expect("it has one");
    later.take(proof, WITH_A_LOG, USED).expect("a proof");
    assert_eq!(later.check_proof(), Ok(()));
    for config in [&six[3], &six[0]] {
        assert_eq!(epochs(config).own_id(), begun.id, "believed at the next start");
    }
}

#[test]
fn only_the_latest_choice_of_two_operators_frees_a_stopped_node() {
    let (_folder, six) = six();
    let (wuhan, of_wuhan) = recovered(&six[3], plan(&six));
    let (shanghai, _) = recovered(&six[0], RecoveryPlan { with_override: true, ..plan(&six) });
    shanghai.take(of_wuhan.clone(), WITH_A_LOG, USED).expect("a proof");
    let ids = [wuhan.own_id(), shanghai.own_id()];
    let choose = |config: &Config, side: &Epochs, choice, chosen_by| {
        let own = (*side.own().expect("an epoch")).clone();
        let overruled = ids.into_iter().find(|id| *id != own.id);
        state(config, &RecoveryEpochRecord { choice, chosen_by, overruled, standing: USED, ..own })
            .expect("signed")
    };
    let by_one = choose(&six[0], &shanghai, 1, vec!["operator/1".to_owned(); 2]);
    assert!(wuhan.take(by_one, WITH_A_LOG, USED).is_err());

    let first = choose(&six[0], &shanghai, 1, maker_and_checker());
    wuhan.take(first.clone(), WITH_A_LOG, USED).expect("a proof");
    assert!(epochs(&six[3]).later().is_some(), "the recovery city stays stopped");
    let first = shanghai.if_chosen(first).expect("valid").expect("its own ledger");
    assert!(shanghai.adopt_choice(first.clone()).expect("stored"));
    let shanghai = epochs(&six[0]);
    shanghai.take(of_wuhan, WITH_A_LOG, USED).expect("a proof");
    assert_eq!(shanghai.later(), None, "the fixed rule no longer decides");

    shanghai
        .take(choose(&six[3], &wuhan, 2, maker_and_checker()), WITH_A_LOG, USED)
        .expect("a proof");
    assert!(!shanghai.adopt_choice(first).expect("read"), "an earlier choice cannot be replayed");
    assert!(epochs(&six[0]).later().is_some());
}

#[test]
fn a_ledger_without_bookings_of_its_own_yields_even_to_a_lower_epoch() {
    let alone =
        |booked_through| Standing { is_recorded: true, booked_through, is_independent: true };
    // Shanghai's epoch and last booking, then Wuhan's, and whether Wuhan stops.
    for (lower, booked, higher, booked_by_higher, higher_stops) in [
        (0, (0, 51), 1, (0, 50), true),
        (0, (0, 50), 1, (0, 50), false),
        (0, (0, 99), 1, (1, 52), false),
        (1, (1, 52), 2, (0, 50), true),
        (1, (0, 50), 2, (0, 50), false),
        (1, (1, 99), 2, (2, 54), false),
    ] {
        let (_folder, six) = six();
        let in_epoch = |config, recovery_epoch| match recovery_epoch {
            0 => epochs(config),
            _ => recovered(config, RecoveryPlan { recovery_epoch, ..plan(&six) }).0,
        };
        let sides = [
            (in_epoch(&six[0], lower), alone(booked)),
            (in_epoch(&six[3], higher), alone(booked_by_higher)),
        ];
        let proofs =
            sides.each_ref().map(|(side, standing)| side.proof(*standing).expect("signed"));
        for ((side, standing), proof) in sides.iter().zip(proofs.into_iter().rev()) {
            side.take(proof.expect("a proof"), WITH_A_LOG, *standing).expect("accepted");
        }
        let stopped = [&six[0], &six[3]].map(|config| epochs(config).later().is_some());
        assert_eq!(stopped, [!higher_stops, higher_stops], "{booked:?} and {booked_by_higher:?}");
    }
}

#[test]
fn a_lost_city_that_needs_the_survivors_yields_although_it_has_more_bookings() {
    let (_folder, six) = six();
    let (wuhan, _) = recovered(&six[3], plan(&six));
    let unused = Standing { is_recorded: true, booked_through: (0, 50), is_independent: true };
    let ahead = Standing { is_recorded: true, booked_through: (0, 99), is_independent: false };
    let shanghai = epochs(&six[0]);
    let proof = shanghai.proof(ahead).expect("signed").expect("a proof");
    wuhan.take(proof, WITH_A_LOG, unused).expect("accepted");
    assert_eq!(wuhan.later(), None);
    shanghai
        .take(wuhan.proof(unused).expect("signed").expect("a proof"), WITH_A_LOG, ahead)
        .expect("accepted");
    assert!(shanghai.later().is_some());
}

#[test]
fn a_forgotten_node_without_a_quorum_stops_no_independent_ledger() {
    let (_folder, six) = six();
    let (wuhan, without_quorum) = recovered(&six[3], plan(&six));
    let (shanghai, serving) = (epochs(&six[0]), Standing { is_independent: true, ..UNRECORDED });
    shanghai.take(without_quorum, WITH_A_LOG, serving).expect("accepted");
    assert_eq!(shanghai.later(), None);
    let with_quorum = wuhan.proof(Standing { is_independent: true, ..USED }).expect("signed");
    shanghai.take(with_quorum.expect("a proof"), WITH_A_LOG, serving).expect("accepted");
    assert!(shanghai.later().is_some());
}

#[test]
fn a_choice_stops_only_the_ledger_against_which_it_was_made() {
    let (_folder, six) = six();
    let (overruled, _) = recovered(&six[3], plan(&six));
    let (descendant, _) = recovered(&six[4], plan(&six));
    let chosen = RecoveryEpochRecord {
        choice: 1,
        chosen_by: maker_and_checker(),
        overruled: Some(overruled.own_id()),
        ..epochs(&six[0]).ledger(Standing::used(0))
    };
    let stopped = [overruled, descendant].map(|side| {
        side.take(state(&six[0], &chosen).expect("signed"), WITH_A_LOG, USED).expect("accepted");
        side.later().is_some()
    });
    assert_eq!(stopped, [true, false]);
}
