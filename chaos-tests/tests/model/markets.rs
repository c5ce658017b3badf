//! The ledger against the naive model, command by command, over seeded markets.
//!
//! `REGISTRY_MODEL_SEED` and `REGISTRY_MODEL_COMMANDS` choose the first seed
//! and the number of commands; a failure prints the values that repeat it.
//! `REGISTRY_MODEL_PLANTED` selects the wrong rules whose names contain its value.

use std::collections::BTreeSet;
use std::sync::Mutex;

use registry_chaos_tests::model::{
    Failure, Model, Planted, Rng, Run, Seen, Workload, hostile_command,
};
use registry_ledger::{Entry, Ledger, LedgerTime, Reason};

/// Commands under one seed; then a new market begins.
pub(super) const COMMANDS_PER_SEED: u64 = 2_000;
/// The whole state is compared after so many commands.
pub(super) const CHECK_EVERY: u64 = 250;
const COMMANDS: u64 = 1_000_000;

pub(super) fn number_from(variable: &str, otherwise: u64) -> u64 {
    match std::env::var(variable) {
        Ok(text) => text.parse().unwrap_or_else(|_| panic!("{variable}={text} is no number")),
        Err(_) => otherwise,
    }
}

#[test]
fn ledger_answers_and_state_are_what_the_naive_model_expects() {
    let first_seed = number_from("REGISTRY_MODEL_SEED", 20_211_216);
    let commands = number_from("REGISTRY_MODEL_COMMANDS", COMMANDS);
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let markets = commands.div_ceil(COMMANDS_PER_SEED);
    // Thread 0 of two plays markets 0, 2, 4 and so on.
    let share = |thread: usize| {
        let mut seen = Seen::new();
        for market in (thread as u64..markets).step_by(threads) {
            let left = commands - market * COMMANDS_PER_SEED;
            let mut run = Run::new(first_seed + market, Model::new(), CHECK_EVERY);
            add(&mut seen, run.play(left.min(COMMANDS_PER_SEED))?);
        }
        Ok::<_, Box<Failure>>(seen)
    };
    let mut seen = Seen::new();
    std::thread::scope(|scope| {
        let playing: Vec<_> =
            (0..threads).map(|thread| scope.spawn(move || share(thread))).collect();
        for played in playing {
            let of_thread = played.join().expect("a thread that returns");
            add(&mut seen, &of_thread.unwrap_or_else(|failure| panic!("{failure}")));
        }
    });
    // A replay of few commands need not see everything.
    if commands >= COMMANDS {
        // Each change of the workload moves the rare cases to other seeds.
        for seed in first_seed + markets..first_seed + 3 * markets {
            if required_cases().iter().all(|name| seen.contains_key(*name)) {
                break;
            }
            let mut run = Run::new(seed, Model::new(), CHECK_EVERY);
            add(
                &mut seen,
                run.play(COMMANDS_PER_SEED).unwrap_or_else(|failure| panic!("{failure}")),
            );
        }
        assert_everything_was_seen(&seen);
    }
}

/// The short form for `make test`. Only the long form sees every case.
#[test]
fn a_few_markets_behave_as_the_naive_model_expects() {
    for seed in 1..=11 {
        let mut run = Run::new(seed, Model::new(), CHECK_EVERY);
        run.play(COMMANDS_PER_SEED).unwrap_or_else(|failure| panic!("{failure}"));
    }
}

fn add(seen: &mut Seen, more: &Seen) {
    for (name, count) in more {
        *seen.entry(name.clone()).or_default() += count;
    }
}

/// Cases that a receipt does not tell apart, and how each has to end at least once.
const CASES: &[&str] = &[
    "limits: done",
    "deed under limits: done",
    "deed under limits: SECOND_PERSON_NEEDED",
    "order Surrender: done",
    "order Cancellation: done",
    "order Help: done",
    "order Pledge: done",
    "order Addition: done",
    "order Substitution: done",
    "order RepoOffer: done",
    "order Withdrawal: done",
    "order ClaimPayment: done",
    "order RepoAcceptance: done",
    "order Cancellation: WRONG_DECIDERS",
    "order Pledge: WRONG_DECIDERS",
    "order Withdrawal: ACCOUNT_RESTRICTED",
    "restriction: done",
    "restriction: TOO_LONG",
    "lifting: done",
    "closure with nothing: done",
    "closure with tonnes: ACCOUNT_IN_USE",
    "closure with money: ACCOUNT_IN_USE",
    "closure with a freeze: ACCOUNT_IN_USE",
    "closure with a restriction: ACCOUNT_IN_USE",
    "closure with a surrender: ACCOUNT_IN_USE",
    "closure with an obligation: ACCOUNT_IN_USE",
    "closure with a repo: ACCOUNT_IN_USE",
    "closure with a trade: ACCOUNT_IN_USE",
    "closure with a province: ACCOUNT_IN_USE",
    "transfer by a province: done",
    "transfer by a province: WRONG_DECIDERS",
    "transfer by a province: OTHER_PROVINCE",
    "transfer with a liable account: done",
    "person: done",
    "person: SWITCHED_OFF",
    "claim paid in part: done",
    "claim paid in part: CLAIM_EXCEEDED",
    "claim paid in full: done",
    "release while enforcing: done",
    "order Lock: done",
    "closure with an offset: ACCOUNT_IN_USE",
    "closure with a lock: ACCOUNT_IN_USE",
    "offset Receive: done",
    "offset Surrender: done",
    "offset Release: done",
    "offset Answer: done",
    "carry-over FixLimits: done",
    "carry-over Apply: done",
    "carry-over Decline: done",
    "carry-over Process: done",
    "carry-over Process: CARRY_OVER_LIMIT",
    "lock Offer: done",
    "lock Withdraw: done",
    "lock Accept: done",
    "lock Release: done",
    "lock Take: done",
    "AnnounceAuction: done",
    "auction of an authority: done",
    "auction trade: done",
    "SetPreviousClose: done",
    "SetEarlierTotals: done",
    "SetConsent: done",
    "ReturnTonnes: done",
    "ChargeTradingFees: done",
    "PayOut: done",
    "objection to a final day: done",
    "controls Order: done",
    "controls Reverse: done",
    "controls ReturnExcess: done",
    "controls TakeSecurity: done",
    "controls ShortenTopups: done",
    "controls SetPledgeCeiling: OUT_OF_RANGE",
    "controls SetSectors: done",
    "controls RegisterPerson: done",
    "controls SetTimeBack: done",
    "controls Order: MALFORMED",
    "controls TakeSecurity: CURE_PERIOD_OPEN",
    "controls RegisterPerson: SELF_APPROVAL",
    "closure with unverified emissions: ACCOUNT_IN_USE",
    "freeze Renew: done",
    "freeze Renew: OUT_OF_RANGE",
    "freeze Pay: done",
    "freeze Pay: INSUFFICIENT_CASH",
    "freeze Impose: INSUFFICIENT_CASH",
    "freeze Impose: OUT_OF_RANGE",
    "freeze: expired",
    "queue: allowances advance",
    "queue: money advances",
    "open withdrawal: held",
    "open withdrawal: resumed",
    "reversed trade: within a bank",
    "reversed trade: between banks",
    "controls ReverseTrade: ALREADY_REVERSED",
    "controls ReverseTrade: NOT_REVERSIBLE",
    "controls ReverseTrade: OWED_FOR_TRADES",
    "controls ReverseTrade: ACCOUNT_FROZEN",
    "controls SetPendingRecall: done",
    "pending recall: reduced by a recall",
    "move: RECALL_PENDING",
    "binding step of a pledge: RECALL_PENDING",
    "closure with a pending recall: ACCOUNT_IN_USE",
    "proceeds: locked",
    "proceeds: unlocked",
    "controls TakeLockedProceeds: done",
    "controls TakeLockedProceeds: CURE_PERIOD_OPEN",
    "immediate trade: OWED_FOR_TRADES",
    "enforcement below the block band: PRICE_LIMIT",
    "decline of an accepted pledge: SECOND_OFFICER_NEEDED",
    "ordered decline of an accepted pledge: done",
    "import with money: BANK_MUST_CONFIRM",
    "issuance after a reversal: done",
    "excused: late delivery",
    "excused: refused help",
    "excused: entrusted surrender",
    "pre-trade Reserve: done",
    "pre-trade Reserve: INSUFFICIENT_HOLDING",
    "pre-trade Reserve: INSUFFICIENT_CASH",
    "pre-trade Release: done",
    "pre-trade Release: NOT_RESERVED",
    "move: RESERVED_FOR_ORDERS",
    "reservation: used by an immediate trade",
    "reservation: expired",
    "file Begin: done",
    "file Upload: done",
    "file Upload: FILE_STATE",
    "file Upload: MALFORMED",
    "file Discard: done",
    "file Approve: done",
    "file Approve: CONTENT_MISMATCH",
    "file Approve: WRONG_DECIDERS",
    "row: refused",
    "row: unchanged",
    "row: emitter",
    "row: pre-allocation",
    "row: verified emissions",
    "row: final allocation",
    "row: deduction",
    "row: notice",
    "row: surrender decision",
    "row: certificate",
    "row: withheld",
    "row: recalled",
    "row: recall pending",
    "row: deduction back on record",
    "MakeUndertaking: done",
    "MakeUndertaking: ACCOUNT_RESTRICTED",
    "EndUndertaking: done",
    "order Undertaking: done",
    "undertaking: fulfilled",
    "undertaking: postponed",
    "undertaking: matured",
    "NameInsurer: done",
    "RemoveInsurer: done",
    "TakeOverClaim: done",
    "WaiveClaim: done",
    "order TakeOver: done",
    "order Waiver: done",
    "proceeds: forwarded",
    "reversed: deposit",
    "reversed: trading fees",
    "reversed: fee",
    "reversed: issuance",
    "reversed: withdrawal",
    "reversed: allocation from suspense",
    "reversed: suspense",
    "reversed: funding",
    "reversed: return",
    "reversed: taken proceeds",
    "reversed: payout",
    "reversed trade: locked allowances",
    "reversed trade: locked proceeds",
    "reversed trade: lent money",
    "reversed trade: lent allowances",
    "reversed trade: sale of collateral",
    "controls Reverse: SUSPENSE_SHORT",
    "fees: owed again",
    "fees: credited",
    "pre-trade ReserveOrder: done",
    "pre-trade ReserveOrder: MALFORMED",
    "pre-trade ReleaseOrder: done",
    "pre-trade ReleaseOrder: NOT_RESERVED",
    "proceeds: expected",
    "reservation: backed by proceeds",
    "closure: declined a repo",
    "closure: declined help",
    "pending recall: allowances set aside",
    "carry-over Apply: RECALL_PENDING",
    "platform: too many accounts",
];

/// Comparing says something only about answers that were given.
fn required_cases() -> Vec<&'static str> {
    // Said before a command reaches the ledger, or about sums that always balance.
    let elsewhere = [
        Reason::NotADecimal,
        Reason::TooManyDecimals,
        Reason::BadDate,
        Reason::Tick,
        Reason::ClearingImbalance,
        // Take a quarter of a gigabyte to reach: the ledger's own tests.
        Reason::TooManyProposals,
        // Only codes of provinces decode.
        Reason::UnknownProvince,
        // Said of questions.
        Reason::PeriodReversed,
        Reason::PositionAhead,
        Reason::PositionBeforeRecords,
        Reason::CursorMismatch,
        Reason::NoConsent,
        // Takes a hundred offers of one seller: the ledger's own tests.
        Reason::TooManyRepos,
        // Of the cluster, which is no market: the ledger's own tests.
        Reason::UnknownCity,
        Reason::UnknownNode,
        Reason::NodeIdUsed,
        Reason::VotersChanging,
        Reason::CityOut,
        Reason::CityNotOut,
        Reason::LayoutForbids,
        Reason::RecoveryEpoch,
        Reason::OriginEnded,
        // Only earlier rules give it, when a log is replayed.
        Reason::TopupDeadline,
        // These markets sign correctly or not at all. The ledger's own tests sign wrongly.
        Reason::SignatureWrong,
        // No request can reach it. The ledger's own tests plant the contradiction.
        Reason::InconsistentState,
        // The node finds this before a file's approval reaches the log.
        Reason::RowsRefused,
        // The ledger's own tests open that many files.
        Reason::TooManyFiles,
        // Only the markets of `emission_commands` have installations.
        Reason::UnknownInstallation,
        Reason::MonthDeclared,
        Reason::NoFigures,
        Reason::UnknownMeasure,
        // Only the markets of `roster` suspend and admit persons.
        Reason::PersonSuspended,
        Reason::NotSuspended,
        Reason::NotColleague,
        Reason::ApplicationUsed,
        // Only the markets of `amendments` amend and draft loans.
        Reason::NoAmendment,
        Reason::UnknownDraft,
        // The node finds this before an approval reaches the log.
        Reason::MakerRevoked,
    ];
    let reasons = Reason::ALL.iter().filter(|reason| !elsewhere.contains(reason));
    let receipts = [
        "Done",
        "Account",
        "AccountsOpened",
        "Holding",
        "Cash",
        "Day",
        "Chunk",
        "Clearing",
        "Trades",
        "Trade",
        "Delivered",
        "Proposed",
        "Withdrawal",
        "ControlAccounts",
        "Repaid",
        "Covered",
        "Reported",
        "Compliance",
        "Pledge",
        "Proceeds",
        "Freeze",
        "pledge PROPOSED",
        "pledge ACCEPTED",
        "pledge ACTIVE",
        "pledge MARGIN_CALL",
        "pledge DEFAULTED",
        "pledge ENFORCING",
        "pledge DISPOSED",
        "pledge RELEASED",
        "pledge DECLINED",
        "pledge EXPIRED",
        "freeze of an account",
        "freeze of tonnes",
        "freeze of a pledge",
        "freeze of money",
        "Inclusive",
        "Repo",
        "Parameter",
        "help Asked",
        "help Pending",
        "help Approved",
        "help Declined",
        "entrusted",
        "offset Confirming",
        "offset Approved",
        "offset Declined",
        "day put away",
    ];
    reasons.map(|reason| reason.code()).chain(receipts).chain(CASES.iter().copied()).collect()
}

fn assert_everything_was_seen(seen: &Seen) {
    let wanted = required_cases().into_iter();
    let mut counts: Vec<_> =
        wanted.map(|name| (seen.get(name).copied().unwrap_or(0), name)).collect();
    counts.sort_unstable();
    // A case with a low count can disappear with any change of the workload.
    eprintln!("the rarest required cases: {:?}", &counts[..30]);
    let missing: Vec<_> = counts.iter().filter(|it| it.0 == 0).map(|it| it.1).collect();
    assert!(missing.is_empty(), "never seen: {missing:?}; seen: {seen:#?}");
    let refused: u64 = Reason::ALL.iter().filter_map(|reason| seen.get(reason.code())).sum();
    let answers = seen.iter().filter(|(name, _)| !name.contains(':'));
    let all: u64 = answers.map(|(_, count)| count).sum();
    let percent = refused * 100 / all;
    assert!((10..45).contains(&percent), "{percent} % of the commands were refused: {seen:#?}");
}

/// The first market in which a broken rule shows.
fn notice(planted: Planted) -> Option<Box<Failure>> {
    (1..=600).find_map(|seed| {
        Run::new(seed, Model::with_planted(planted), CHECK_EVERY).play(COMMANDS_PER_SEED).err()
    })
}

#[test]
fn a_model_with_one_wrong_rule_is_noticed() {
    let wanted = std::env::var("REGISTRY_MODEL_PLANTED").unwrap_or_default();
    let waiting = Mutex::new(Planted::ALL.iter().filter(|it| format!("{it:?}").contains(&wanted)));
    let next = || waiting.lock().unwrap().next().copied();
    let search = || Vec::from_iter(std::iter::from_fn(next).map(|it| (it, notice(it))));
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let results: Vec<_> = std::thread::scope(|scope| {
        let searching: Vec<_> = (0..threads).map(|_| scope.spawn(search)).collect();
        searching.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    let unnoticed: Vec<_> = results.iter().filter(|it| it.1.is_none()).map(|it| it.0).collect();
    assert!(unnoticed.is_empty(), "not noticed: {unnoticed:?}");
    let seeds: BTreeSet<_> = results.iter().filter_map(|it| Some(it.1.as_ref()?.seed)).collect();
    for seed in seeds {
        let sound = Run::new(seed, Model::new(), CHECK_EVERY).play(COMMANDS_PER_SEED).err();
        assert!(sound.is_none(), "the sound model differs, too: {}", sound.unwrap());
    }
}

#[test]
fn a_failure_is_found_again_with_the_values_it_prints() {
    let planted = Planted::SameDayResale;
    let failure = notice(planted).expect("the broken rule is noticed");
    let printed = failure.to_string();
    assert!(printed.contains(&format!("REGISTRY_MODEL_SEED={}", failure.seed)), "{printed}");
    let again = Run::new(failure.seed, Model::with_planted(planted), CHECK_EVERY)
        .play(failure.command_number)
        .expect_err("the same seed fails again");
    assert_eq!(again.to_string(), printed);
}

/// Ends of ranges and several faults at once, in a market that is under way:
/// whatever is answered, nothing stops, breaks or changes by a refusal.
#[test]
fn hostile_commands_break_nothing() {
    for seed in 0..40 {
        let (mut model, mut ledger) = (Model::new(), Ledger::new());
        let mut workload = Workload::new(seed);
        let mut rng = Rng::new(!seed);
        let steps = 200 + rng.below(400);
        for _ in 0..steps {
            let entry = workload.next_entry(&model);
            model.apply(&entry);
            ledger.apply(&entry);
            model.learn_numbers(&ledger);
        }
        let mut digest = ledger.seal().state_digest;
        for step in 0..600_u64 {
            let entry = Entry {
                term: 9,
                log_index: 1_000_000 + step,
                proposed_at: LedgerTime(if rng.chance(1) { i64::MAX } else { i64::MIN }),
                salt: [7; 32],
                actor: "exchange/sh".to_owned(),
                request: None,
                command: hostile_command(&mut rng, &model),
            };
            let outcome = ledger.apply(&entry).outcome;
            let sealed = ledger.seal().state_digest;
            if outcome.is_err() {
                assert_eq!(digest, sealed, "seed {seed}, step {step}: {entry:?}\n{outcome:?}");
            }
            digest = sealed;
            if step.is_multiple_of(20) {
                let checked = ledger.check_invariants();
                assert!(checked.is_ok(), "seed {seed}, step {step}: {entry:?}\n{checked:?}");
            }
        }
        ledger.check_invariants().unwrap();
        let digests = (ledger.state_digest(), ledger.answers_digest());
        assert_eq!(digests, ledger.recompute_digests(), "seed {seed}");
        assert_eq!(Ledger::load(ledger.records()).unwrap().records(), ledger.records());
    }
}
