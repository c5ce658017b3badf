//! The checker notices both ways in which a search can omit an acknowledged pledge, and accepts a
//! correct report.

use std::time::Duration;

use registry_chaos_tests::model::Workload;
use registry_client::proto::{self, Stamp};
use registry_ledger::{
    AccountId, CertificateSubject, Command, Entry, InstrumentCode, PledgeId, PledgeProductCommand,
    ProofCommand, Request,
};

use super::order;
use super::replay::Replay;
use crate::history::{Answered, Operation, Question};
use crate::told::Reply as _;

const OFFICER: &str = "registry/officer-1";

/// Returns a write that begins at this second and is acknowledged one second later.
fn write(request_id: &str, second: u64, stamp: Stamp, response: String) -> Operation {
    Operation {
        process: 0,
        actor: OFFICER.to_owned(),
        question: Question::Write { what: String::new(), request_id: request_id.to_owned() },
        asked_at: Duration::from_secs(second),
        answered_at: Duration::from_secs(second + 1),
        answer: Answered::At(Box::new(stamp), response),
    }
}

/// Applies and seals one entry of a random market.
fn play(replay: &mut Replay, entry: &Entry) {
    replay.apply(entry).expect("the ledger agrees with the model");
    replay.model.learn_numbers(&replay.ledger);
    replay.ledger.seal();
}

/// Plays a random market until its first pledge is offered. Returns that entry and the pledgor.
fn first_offer(seed: u64) -> Option<(Replay, Entry, AccountId)> {
    let (mut replay, mut workload) = (Replay::default(), Workload::with_all_topics(seed));
    for _ in 0..2_000 {
        let entry = workload.next_entry(&replay.model);
        play(&mut replay, &entry);
        if let Some(parties) = replay.ledger.pledge_parties(PledgeId(1)) {
            return Some((replay, entry, parties.pledgor));
        }
    }
    None
}

#[test]
fn a_report_that_omits_collateral_is_a_finding() {
    let (mut replay, offer, account) = (1..10).find_map(first_offer).expect("a pledge");
    let search = Entry {
        actor: OFFICER.to_owned(),
        request: Some(Request::new("search".to_owned(), [7; 32])),
        command: Command::Proof(ProofCommand::Certify(CertificateSubject::Encumbrances {
            account,
        })),
        ..offer
    };
    replay.apply(&search).expect("the ledger agrees with the model");
    let ledger_time_ms = replay.ledger.ledger_time().0;
    let stamp = Stamp { log_index: search.log_index, ledger_time_ms, ..Default::default() };
    let lines = replay.ledger.encumbrance_report(account).expect("the account exists").instruments;
    for is_omitted in [false, true] {
        let instruments = lines.iter().map(|(_, line)| proto::InstrumentEncumbrances {
            offered_tco2e: if is_omitted { 0 } else { line.offered.0 },
            free_tco2e: line.free.0,
            ..Default::default()
        });
        let report =
            proto::EncumbranceReport { instruments: instruments.collect(), ..Default::default() };
        let reply = proto::SearchEncumbrancesReply { report: Some(report), ..Default::default() };
        let checked = replay.check_answer(&write("search", 0, stamp, reply.told()));
        assert_eq!(checked.is_err(), is_omitted, "{checked:?}");
    }
}

#[test]
fn a_search_that_precedes_an_acknowledged_pledge_in_the_log_is_a_finding() {
    let at = |log_index| Stamp { log_index, ..Default::default() };
    for (second, log_index, is_sound) in [(2, 8, true), (0, 6, true), (2, 6, false)] {
        let pledge = write("pledge", 0, at(7), String::new());
        let search = write("search", second, at(log_index), String::new());
        assert_eq!(order::check(&[pledge, search], |_| None).is_ok(), is_sound);
    }
}

/// Plays a random market in which every undertaking names `vintage`, until the ledger accepts one.
fn first_undertaking(seed: u64, vintage: InstrumentCode) -> Option<(Replay, AccountId)> {
    let (mut replay, mut workload) = (Replay::default(), Workload::with_all_topics(seed));
    for _ in 0..2_000 {
        let (mut entry, mut firm) = (workload.next_entry(&replay.model), None);
        if let Command::PledgeProduct(PledgeProductCommand::MakeUndertaking { account, terms }) =
            &mut entry.command
        {
            (terms.instrument, firm) = (vintage, Some(*account));
        }
        play(&mut replay, &entry);
        if let Some(firm) = firm
            && let Ok(report) = replay.ledger.encumbrance_report(firm)
            && report.instruments.iter().any(|(code, _)| *code == vintage)
        {
            return Some((replay, firm));
        }
    }
    None
}

#[test]
fn the_model_reports_an_undertaking_of_a_vintage_that_is_not_defined_yet() {
    let vintage = InstrumentCode::parse("CEA-2099").expect("a valid code");
    let found = (1..40).find_map(|seed| first_undertaking(seed, vintage));
    let (replay, firm) = found.expect("an undertaking");
    assert_eq!(replay.model.encumbrance_report(firm), replay.ledger.encumbrance_report(firm).ok());
}
