//! Maker-checker: what one proposes, another approves, byte for byte.

use registry_ledger::{
    Approval, Command, DayState, Digest, LedgerTime, MAKERS_PROPOSALS_BYTES_LIMIT,
    MAKERS_PROPOSALS_LIMIT, PROPOSAL_BYTES_LIMIT, PROPOSAL_LIFE_LIMIT_MS, ProposalId, Quantity,
    Reason, Receipt, Rejection,
};
use sha2::{Digest as _, Sha256};

use crate::fixture::*;

fn hundred() -> Command {
    with_document("notice 8", issue(SELLER, Quantity(100)))
}

fn with_proposal(approve: impl FnOnce(Approval) -> Command) -> (World, Command) {
    let mut world = World::market();
    let id = proposal_of(&mut world, &hundred());
    (world, approve(approval(id, hundred())))
}

fn refused_by_checker(world: &mut World, approval: Approval) -> Rejection {
    world.refused_as(CHECKER, Command::Approve(approval))
}

/// Refused to officer-1, who made the proposals.
pub(crate) const ROWS: &[Row] = &[
    (Reason::FieldMissing, "content", || {
        (World::market(), Command::Propose { content: Vec::new(), time_to_live_ms: 1 })
    }),
    (Reason::TooLong, "content", || {
        let content = vec![0; PROPOSAL_BYTES_LIMIT + 1];
        (World::market(), Command::Propose { content, time_to_live_ms: 1 })
    }),
    (Reason::NotPositive, "time_to_live_ms", || {
        (World::market(), Command::Propose { content: vec![1], time_to_live_ms: 0 })
    }),
    (Reason::OutOfRange, "time_to_live_ms", || {
        let time_to_live_ms = PROPOSAL_LIFE_LIMIT_MS + 1;
        (World::market(), Command::Propose { content: vec![1], time_to_live_ms })
    }),
    (Reason::TooManyProposals, "content", || {
        let mut world = World::market();
        let content = vec![7; PROPOSAL_BYTES_LIMIT];
        // Four other makers use up their own limits of 64 MiB, and so the registry's 256 MiB.
        for number in 0..256 {
            let maker = format!("registry/officer-{}", 2 + number % 4);
            let proposal = Command::Propose { content: content.clone(), time_to_live_ms: 1 };
            world.apply_as(&maker, proposal).outcome.unwrap();
        }
        (world, propose(&hundred()))
    }),
    (Reason::SelfApproval, "proposal_id", || with_proposal(Command::Approve)),
    (Reason::UnknownProposal, "proposal_id", || {
        (World::market(), Command::Approve(approval(ProposalId(1), hundred())))
    }),
    (Reason::ProposalExpired, "proposal_id", || {
        let (mut world, command) = with_proposal(Command::Approve);
        world.now.0 += HOUR_MS;
        (world, command)
    }),
    (Reason::SelfApproval, "proposal_id", || {
        with_proposal(|approval| Command::Decline {
            proposal: approval.proposal,
            reason: "no".to_owned(),
        })
    }),
    (Reason::FieldMissing, "reason", || {
        with_proposal(|approval| Command::Decline {
            proposal: approval.proposal,
            reason: String::new(),
        })
    }),
    (Reason::UnknownProposal, "proposal_id", || {
        (World::market(), Command::WithdrawProposal(ProposalId(99)))
    }),
    (Reason::NotMaker, "proposal_id", || {
        let mut world = World::market();
        let answer = world.apply_as(CHECKER, propose(&hundred()));
        let Ok(Receipt::Proposed { proposal, .. }) = answer.outcome else { unreachable!() };
        (world, Command::WithdrawProposal(proposal))
    }),
];

#[test]
fn a_checker_carries_out_what_the_maker_proposed() {
    let mut world = World::market();
    let before = world.ledger.account(SELLER).unwrap();
    let id = proposal_of(&mut world, &hundred());
    assert_eq!(world.ledger.account(SELLER).unwrap(), before, "nothing happens yet");
    assert_eq!(world.ledger.next_due(), Some(LedgerTime(world.now.0 + HOUR_MS)));
    let approved = world.apply_as(CHECKER, Command::Approve(approval(id, hundred())));
    let Ok(Receipt::Holding(_, holding)) = approved.outcome else { panic!("{approved:?}") };
    assert_eq!(holding.registered, Quantity(100));
    assert_eq!((world.ledger.proposal(id), world.ledger.next_due()), (None, None));
    let again = refused_by_checker(&mut world, approval(id, hundred()));
    assert_eq!(again.reason, Reason::UnknownProposal, "approved once");
}

#[test]
fn only_the_very_same_content_is_approved() {
    let mut world = World::market();
    let id = proposal_of(&mut world, &hundred());
    let other = issue(SELLER, Quantity(1_000));
    let exact = approval(id, hundred());
    let other_hash = Sha256::digest(content(&other)).into();
    let wrong = [
        approval(id, other.clone()),
        // The right hash with another content, and the other way round.
        Approval { content_sha256: exact.content_sha256, ..approval(id, other) },
        Approval { content_sha256: other_hash, ..exact.clone() },
        Approval { content: None, ..exact.clone() },
    ];
    for wrong in wrong {
        let refused = refused_by_checker(&mut world, wrong);
        assert_eq!(refused.reason, Reason::ContentMismatch, "{refused}");
        assert_eq!(refused.field, "content_sha256");
    }
    let shown =
        refused_by_checker(&mut world, Approval { content_sha256: [0; 32], ..exact.clone() });
    assert!(shown.to_string().contains(&Digest(exact.content_sha256).to_string()));
    world.apply_as(CHECKER, Command::Approve(exact)).outcome.unwrap();
}

#[test]
fn what_the_rules_refuse_stays_open_until_they_allow_it() {
    let mut world = World::open();
    let id = proposal_of(&mut world, &Command::ResumeDay(today()));
    let approve = || approval(id, Command::ResumeDay(today()));
    let refused = refused_by_checker(&mut world, approve());
    assert_eq!(why(&refused), (Reason::DayState, "date"));
    let suspend = proposal_of(&mut world, &Command::SuspendDay(today()));
    let suspend = Command::Approve(approval(suspend, Command::SuspendDay(today())));
    world.apply_as(CHECKER, suspend).outcome.unwrap();
    assert_eq!(world.ledger.day(today()).unwrap().state, DayState::Suspended);
    world.apply_as(CHECKER, Command::Approve(approve())).outcome.unwrap();
    assert_eq!(world.ledger.day(today()).unwrap().state, DayState::Open);
}

#[test]
fn what_needs_no_checker_gets_none() {
    let mut world = World::market();
    let command = Command::ClearDay(today());
    let id = proposal_of(&mut world, &command);
    let refused = refused_by_checker(&mut world, approval(id, command));
    assert_eq!(why(&refused), (Reason::Malformed, "content"));
}

#[test]
fn proposals_are_declined_withdrawn_and_expire() {
    let mut world = World::market();
    let [first, second, third] = [(); 3].map(|()| proposal_of(&mut world, &hundred()));
    let open = |world: &World, after| -> Vec<_> {
        world.ledger.proposals_after(ProposalId(after)).map(|proposal| proposal.id).collect()
    };
    assert_eq!(open(&world, 0), [first, second, third]);
    assert_eq!(open(&world, first.0), [second, third]);
    let decline = Command::Decline { proposal: first, reason: "wrong account".to_owned() };
    world.apply_as(CHECKER, decline).outcome.unwrap();
    world.ok(Command::WithdrawProposal(second));
    assert_eq!(open(&world, 0), [third]);
    world.ok(Command::ExpireDue);
    assert_eq!(open(&world, 0), [third], "not due yet");
    world.now.0 += HOUR_MS;
    world.ok(Command::ExpireDue);
    assert_eq!(open(&world, 0), []);
    let digest = world.state_digest();
    world.ok(Command::ExpireDue);
    assert_eq!(world.state_digest(), digest, "nothing is due");
}

#[test]
fn a_proposal_is_in_the_state() {
    let mut world = World::market();
    let id = proposal_of(&mut world, &hundred());
    assert_eq!(reloaded(&mut world).proposal(id), world.ledger.proposal(id));
}

#[test]
fn one_maker_leaves_room_for_the_proposals_of_others() {
    let large = Command::Propose { content: vec![7; PROPOSAL_BYTES_LIMIT], time_to_live_ms: 1 };
    let small = Command::Propose { content: vec![7], time_to_live_ms: 1 };
    let fill = [
        (large, MAKERS_PROPOSALS_BYTES_LIMIT / PROPOSAL_BYTES_LIMIT),
        (small, MAKERS_PROPOSALS_LIMIT),
    ];
    for (proposal, most) in fill {
        let mut world = World::market();
        for _ in 0..most {
            world.ok(proposal.clone());
        }
        assert_eq!(world.refused(proposal.clone()).reason, Reason::TooManyProposals);
        let other = world.apply_as(CHECKER, propose(&issue(SELLER, Quantity(1))));
        other.outcome.expect("there is room for others");
        let last = world.ledger.proposals_after(ProposalId(0)).next().unwrap().id;
        world.ok(Command::WithdrawProposal(last));
        world.ok(proposal);
    }
}
