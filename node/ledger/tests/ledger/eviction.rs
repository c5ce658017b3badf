//! Finished records and stored responses leave memory, and no command or query can tell.

use std::collections::{BTreeSet, VecDeque};

use registry_ledger::{
    AccountId, BankId, Command, ControlsCommand, DayState, EntryFilter, Fen, InclusiveCommand,
    Ledger, LedgerTime, ParameterName, PledgeCommand, PledgeFilter, PledgeId, ProofCommand,
    Quantity, Reason, RepoState, RepoTerms, Request, SurrenderState, VoucherFilter, VoucherStatus,
};

use crate::compliance::{self, correct, record};
use crate::consents::consent;
use crate::controls::reverse_trade;
use crate::fixture::*;
use crate::inclusive::{self, burn, redeem};
use crate::lists::check_lists;
use crate::pledge::{self, offer, offered};
use crate::pledge_steps::pledging;
use crate::repo;

const THIRD_BANK: BankId = BankId(105);
const FIRMS: u32 = 10;

/// Replaces a world's ledger with a ledger that evicts to the returned disk.
fn evicting(world: &mut World) -> Disk {
    world.ledger.seal();
    let disk = Disk::of(&world.ledger);
    world.ledger = disk.load();
    disk
}

fn open_entries(ledger: &Ledger) -> usize {
    let pledges = PledgeFilter { open_only: true, ..PledgeFilter::default() };
    let vouchers = VoucherFilter { status: Some(VoucherStatus::Issued), ..Default::default() };
    let repos = |state| ledger.repos_after(None, Some(state), 0, usize::MAX).len();
    ledger.pledges_after(pledges, PledgeId(0), usize::MAX).len()
        + ledger.vouchers_after(vouchers, 0, usize::MAX).len()
        + repos(RepoState::Proposed)
        + repos(RepoState::Open)
        + ledger.open_surrender_page(EntryFilter::default(), 0, usize::MAX).read().unwrap().len()
}

/// Ten firms with allowances and money, a settled close, and persons on two platforms.
fn market() -> World {
    let mut world = pledge::settled().after((4..=FIRMS).map(open_account));
    for account in (1..=FIRMS).map(AccountId) {
        let province = if account.0 <= 5 { hubei() } else { shanghai() };
        let deposit = |bank| Command::Deposit { account, bank, amount: Fen(100_000_000) };
        world = world.after([
            assign(account, province),
            unlimited(account),
            deposit(ICBC),
            deposit(ABC),
        ]);
        world = world.after([issue(account, Quantity(90_000)), to_trading(account, Quantity(500))]);
    }
    world = world.after(inclusive::two_platforms());
    world.after([set(ParameterName::MinimumGroup, "3")])
}

/// Picks an existing number, usually a recent one, or the next number.
fn pick_number(random: &mut Random, count: usize) -> u64 {
    let span = if random.percent(70) { count.min(3) } else { count };
    (count + 1 - random.below(span + 1)) as u64
}

fn any_repo_or_voucher(ledger: &Ledger, random: &mut Random) -> Command {
    let repos = ledger.repos_after(None, None, 0, usize::MAX);
    let number = pick_number(random, repos.len());
    let buyer = repos.get(number as usize - 1).map_or(BUYER, |repo| repo.terms.buyer);
    let bank = random.pick(&[ICBC, ABC]);
    match random.below(8) {
        0 | 1 => {
            let (seller, buyer) = random.pick(&[(SELLER, BUYER), (BUYER, AccountId(5))]);
            // At the third bank, the seller has only the opening amount, so the return fails.
            let seller_bank = random.pick(&[ABC, THIRD_BANK]);
            let terms = RepoTerms { seller, buyer, seller_bank, ..repo::terms() };
            repo::propose_for(terms, 5 * HOUR_MS)
        }
        2 => repo::accept(number, buyer),
        3 if random.percent(50) => repo::decline(number, buyer, "no"),
        3 => repo::give_back(number, None),
        4 | 5 => {
            let mut command = burn(1, bank, 5, 6 * HOUR_MS);
            if let Command::Inclusive(InclusiveCommand::IssueVoucher { platform, .. }) =
                &mut command
            {
                *platform = random.pick(&[inclusive::NAME, inclusive::OTHER]).to_owned();
            }
            command
        }
        _ => {
            let count = ledger.vouchers_after(VoucherFilter::default(), 0, usize::MAX).len();
            redeem(bank, pick_number(random, count) as u32)
        }
    }
}

fn any_compliance(ledger: &Ledger, random: &mut Random, firm: AccountId) -> Command {
    let surrenders = ledger.surrenders_after(EntryFilter::default(), 0, usize::MAX);
    let surrender = pick_number(random, surrenders.len());
    let province = surrenders.get(surrender as usize - 1).map_or(hubei(), |it| it.province);
    let year = if random.percent(90) { 2020 } else { 2021 };
    match random.below(16) {
        0..4 => record(firm, year, 100),
        4..8 => compliance::apply(firm, year, cea(), random.pick(&[10, 50, 100])),
        8..12 => compliance::approve(province, surrender),
        12 | 13 => correct(1 + random.below(12) as u64, random.pick(&[0, 60, 150])),
        14 => {
            let (quantity, document) = (Quantity(10), "order".to_owned());
            Command::Controls(ControlsCommand::ReturnExcess { surrender, quantity, document })
        }
        _ => assign(firm, random.pick(&[hubei(), shanghai()])),
    }
}

fn any_command(world: &mut World, random: &mut Random) -> Option<(String, Command)> {
    let firm = AccountId(1 + random.below(FIRMS as usize) as u32);
    let bank = random.pick(&[ICBC, ABC]);
    let command = match random.below(40) {
        0..12 => return pledging(world, random.below(30) as u8, random.below(9_999) as u32, 100),
        12..22 => any_repo_or_voucher(&world.ledger, random),
        22..34 => any_compliance(&world.ledger, random, firm),
        34 => consent(firm, bank, random.pick(&[None, Some("2022-06-30")])),
        35 => withdraw(firm, bank, Fen(1)),
        36 => {
            let (holder, key) = (format!("bank/{}-li", bank.0), [random.below(256) as u8; 32]);
            Command::Proof(ProofCommand::RegisterKey { holder, key, document: "key".to_owned() })
        }
        37 => {
            let maker = random.pick(&[OFFICER, "firm/1", "firm/1-b", "firm/2-a", "firm/10"]);
            return Some((maker.to_owned(), propose(&issue(firm, Quantity(1)))));
        }
        _ => {
            world.now.0 += random.pick(&[1, 4, 11]) * HOUR_MS;
            Command::ExpireDue
        }
    };
    Some(world.in_due_form(command))
}

/// Plays random commands on a ledger that evicts and on a ledger that does not, and returns the
/// latter.
fn play(mut world: World, seed: u64) -> Ledger {
    let mut random = Random(seed);
    world.ledger.seal();
    world.ledger.take_events();
    let disk = Disk::of(&world.ledger);
    let (mut lean, mut unwritten, mut sent) = (disk.load(), VecDeque::new(), Vec::new());
    for step in 1..=500 {
        let Some((actor, command)) = any_command(&mut world, &mut random) else { continue };
        let mut entry = world.entry(&actor, command);
        entry.request = Some(Request::new(format!("r{step}"), [7; 32]));
        sent.push(entry.clone());
        let retry = sent[random.below(sent.len())].clone();
        for entry in [entry, retry] {
            assert_eq!(lean.apply(&entry), world.ledger.apply(&entry), "{entry:?}");
            assert_eq!(lean.seal(), world.ledger.seal(), "{entry:?}");
            assert_eq!(lean.take_events(), world.ledger.take_events(), "{entry:?}");
        }
        // The disk lags by a random number of rounds, as a node's disk does.
        unwritten.extend(random.percent(60).then(|| lean.take_changes()));
        let due = if step % 100 == 0 { unwritten.len() } else { random.below(unwritten.len() + 1) };
        for changes in unwritten.drain(..due) {
            disk.write(&changes);
            lean.evict_written(changes.round());
        }
        if step % 100 == 0 {
            disk.evict(&mut lean);
            assert_eq!(lean.entries_in_memory(), open_entries(&world.ledger));
            assert_eq!(lean.response_records_in_memory(), 1);
            assert_eq!(lean.records(), world.ledger.records());
            assert_eq!(lean.check_invariants().unwrap(), world.ledger.check_invariants().unwrap());
            check_lists(&lean);
            if random.percent(50) {
                lean = disk.start(&lean).0;
                assert_eq!(lean.entries_in_memory(), open_entries(&world.ledger));
            }
        }
    }
    world.ledger
}

/// Names the states that a run has reached.
fn reached(ledger: &Ledger) -> Vec<String> {
    let pledges = ledger.pledges_after(PledgeFilter::default(), PledgeId(0), usize::MAX);
    let repos = ledger.repos_after(None, None, 0, usize::MAX);
    let vouchers = ledger.vouchers_after(VoucherFilter::default(), 0, usize::MAX);
    let mut names: Vec<_> = pledges.iter().map(|it| format!("pledge {:?}", it.state)).collect();
    names.extend(repos.iter().map(|it| format!("repo {:?}", it.state)));
    names.extend(vouchers.iter().map(|it| format!("voucher {:?} {}", it.status, it.platform.0)));
    let surrenders = ledger.surrenders_after(EntryFilter::default(), 0, usize::MAX);
    let is_reduced = |it: &registry_ledger::Surrender| {
        it.state == SurrenderState::Approved && ![10, 50, 100].contains(&it.quantity.0)
    };
    let figures = ledger.public_figures(year(2020), date("2022-03-01"));
    let others = [
        ("excess returned", surrenders.iter().any(is_reduced)),
        ("group published", !figures.summary().groups.is_empty()),
        ("signing key", ledger.signing_keys_after(None, None).next().is_some()),
        ("consent", ledger.consents_after(None, AccountId(0)).next().is_some()),
    ];
    names.extend(others.into_iter().filter(|it| it.1).map(|it| it.0.to_owned()));
    names
}

#[test]
fn eviction_and_indexes_change_no_result_of_random_commands() {
    let only = std::env::var("REGISTRY_EVICTION_SEED").ok().map(|seed| seed.parse().unwrap());
    let world = market().after([Command::OpenBank { bank: THIRD_BANK, name: "B".to_owned() }]);
    let mut states = BTreeSet::new();
    for seed in only.map_or(0..24, |seed| seed..seed + 1) {
        eprintln!(
            "replay: REGISTRY_EVICTION_SEED={seed} cargo test -p registry-ledger --test ledger eviction"
        );
        states.extend(reached(&play(world.clone(), seed)));
    }
    let expected = "pledge Released, pledge Declined, pledge Expired, repo Returned, repo Failed, \
        repo Declined, repo Expired, voucher Redeemed 1, voucher Expired 2, excess returned, \
        group published, signing key, consent";
    let missed: Vec<_> = expected.split(", ").filter(|name| !states.contains(*name)).collect();
    assert!(only.is_some() || missed.is_empty(), "no run reached {missed:?}");
}

/// A market with one ended pledge, repo and voucher, and one open pledge.
fn with_ended_entries() -> World {
    let mut world = market();
    let decline = Command::Pledge(PledgeCommand::Decline { pledge: PledgeId(1), version: 1 });
    let steps = [(PLEDGOR, offered(offer())), (PLEDGEE, decline), (PLEDGOR, offered(offer()))];
    for (actor, command) in steps {
        pledge::done(&mut world, actor, command);
    }
    let repo = [repo::propose_for(repo::terms(), HOUR_MS), repo::decline(1, BUYER, "no")];
    world.after(repo).after([burn(1, ICBC, 5, HOUR_MS), redeem(ICBC, 1)])
}

#[test]
fn a_settlement_day_an_overview_and_making_pages_read_no_evicted_entry() {
    let mut world = with_ended_entries();
    let disk = evicting(&mut world);
    assert_eq!(world.ledger.entries_in_memory(), 1);
    let world = world.after([Command::ExpireDue]).day("2021-12-17", &[trade(1)], DayState::Final);
    let ledger = &world.ledger;
    assert!(ledger.overview(SELLER).is_some() && ledger.pledge_parties(PledgeId(1)).is_some());
    assert_eq!(open_entries(ledger), 1);
    let ids = ledger.pledge_ids_after(PledgeFilter::default(), PledgeId(0), 9);
    let (pledges, repos) = (ledger.pledge_page(&ids), ledger.repo_page(None, None, 0, 9));
    let vouchers = ledger.voucher_page(VoucherFilter::default(), 0, 9);
    assert!(pledges.needs_disk() && repos.needs_disk() && vouchers.needs_disk());
    assert!(!ledger.pledge_page(&[PledgeId(2)]).needs_disk());
    assert_eq!(disk.take_reads(), 0);

    drop(world);
    let lengths = (pledges.read().unwrap().len(), repos.read().unwrap().len());
    assert_eq!((lengths, vouchers.read().unwrap().len()), ((2, 1), 1));
    assert_eq!(disk.take_reads(), 3);
}

#[test]
fn a_years_figures_read_only_the_entries_of_that_year() {
    let mut world = market().after([2019, 2020, 2021].map(|year| record(SELLER, year, 100)));
    world =
        world.after([compliance::apply(SELLER, 2020, cea(), 10), compliance::approve(hubei(), 1)]);
    let disk = evicting(&mut world);
    assert_eq!(world.ledger.entries_in_memory(), 0);
    let figures = world.ledger.year_as_of(SELLER, year(2021), date("2022-03-01"));
    assert_eq!((figures.obligation, disk.take_reads()), (Some(Quantity(100)), 1));
}

#[test]
fn a_page_with_a_lost_entry_is_an_error() {
    let mut world = with_ended_entries();
    evicting(&mut world).records().clear();
    assert!(world.ledger.pledge_page(&[PledgeId(1)]).read().is_err());
    assert!(world.ledger.repo_page(None, None, 0, 9).read().is_err());
    assert!(world.ledger.voucher_page(VoucherFilter::default(), 0, 9).read().is_err());
}

#[test]
#[should_panic(expected = "cannot read an evicted record")]
fn a_command_stops_the_ledger_if_its_entry_is_lost() {
    let mut world = with_ended_entries();
    evicting(&mut world).records().clear();
    world.apply_as(OFFICER, redeem(ICBC, 1));
}

fn payment(reference: &str) -> Command {
    let reference = registry_ledger::BankReference::parse(reference).unwrap();
    let booking = Box::new(Command::Deposit { account: BUYER, bank: ICBC, amount: Fen(1) });
    Command::Payment { reference, booking }
}

#[test]
fn a_start_skips_finished_days_and_payments_once_they_have_summaries() {
    let world = market().day("2021-12-17", &[trade(1)], DayState::Final);
    let mut world = world.after([payment("A1"), payment("A2")]);
    let disk = evicting(&mut world);
    let whole = Ledger::load(world.ledger.records()).unwrap();
    assert_eq!(disk.start(&whole).1, 0, "an older release wrote no summaries");

    disk.evict(&mut world.ledger);
    let (started, skipped) = disk.start(&whole);
    // The finished day has one batch of trades and one page of statuses. The other records are the
    // fixture's deposits, the two payments, two instructed payments, six latest receipts and
    // two records for each of the 20 unmatched payments.
    assert_eq!((skipped, started.entries_in_memory()), (2 + 21 + 4 + 6 + 40, 0));
    assert_eq!(
        (started.state_digest(), started.records()),
        (whole.state_digest(), whole.records())
    );
    world.ledger = started;
    assert_eq!(world.attempt(payment("A1")).unwrap_err().reason, Reason::PaymentBooked);

    // An older release changes the records, and leaves the summaries as they are.
    let mut world = world.after([payment("A3")]);
    world.ledger.seal();
    let records = world.ledger.records();
    disk.records().extend(records);
    let (started, skipped) = disk.start(&world.ledger);
    assert_eq!((skipped, started.state_digest()), (2, world.ledger.state_digest()));
}

#[test]
fn evicted_responses_are_replayed_and_expire_as_those_in_memory_do() {
    let mut world = market();
    world.ledger.seal();
    let disk = Disk::of(&world.ledger);
    let mut lean = disk.load();
    for step in 0..400 {
        world.now.0 += 3 * HOUR_MS;
        // Each id is used again after 10 days, and in the end also after its response has expired.
        let mut entry = world.entry("firm/1", withdraw(SELLER, ICBC, Fen(i64::MAX / 2)));
        entry.request = Some(Request::new(format!("r{}", step % 80), [7; 32]));
        assert_eq!(lean.apply(&entry), world.ledger.apply(&entry), "{step}");
        assert_eq!(lean.seal(), world.ledger.seal(), "{step}");
        disk.evict(&mut lean);
        assert_eq!(lean.response_records_in_memory(), 1);
    }
    assert_eq!(lean.records(), world.ledger.records());
    assert!(lean.answer_to("firm/1", "r0").unwrap().unwrap().log_index > world.log_index - 200);
}

#[test]
fn a_callers_responses_count_for_thirty_days_also_after_a_restart() {
    let mut world = market();
    for step in 0..50 {
        let mut entry = world.entry("firm/1", withdraw(SELLER, ICBC, Fen(i64::MAX / 2)));
        entry.request = Some(Request::new(format!("r{step}"), [7; 32]));
        world.ledger.apply(&entry);
    }
    let heavy_at =
        |world: &World, now| world.ledger.heavy_callers(2_500, now).contains_key("firm/1");
    let heavy = |world: &World| heavy_at(world, world.ledger.ledger_time());
    assert!(heavy(&world));
    let idle_month = LedgerTime(world.ledger.ledger_time().0 + 31 * 24 * HOUR_MS);
    assert!(!heavy_at(&world, idle_month));
    let bytes_at = |actor, now| world.ledger.response_bytes(actor, now);
    let now = world.ledger.ledger_time();
    assert_eq!(bytes_at("firm/1", now), world.ledger.heavy_callers(2_500, now)["firm/1"]);
    assert_eq!((bytes_at("firm/1", idle_month), bytes_at("firm/2", now)), (0, 0));
    evicting(&mut world);
    let world = world.later(29 * 24 * HOUR_MS).after([Command::ExpireDue]);
    assert!(heavy(&world));
    assert!(world.ledger.heavy_callers(50_000, world.ledger.ledger_time()).is_empty());
    assert!(!heavy(&world.later(2 * 24 * HOUR_MS).after([Command::ExpireDue])));
}

#[test]
fn a_reversed_sale_reopens_its_pledge_at_every_stage_of_the_eviction() {
    let sold = |world: World| {
        let world = world.after([pledge::sell(pledge::sale(1, 488))]).until(DayState::Final);
        world.after([object_on("2022-10-12", SELLER)])
    };
    let reversal = reverse_trade("2022-10-12", 1);
    let mut expected = sold(pledge::enforcing()).after([reversal.clone()]);
    for stage in ["ended", "written", "evicted"] {
        let mut world = pledge::enforcing();
        let disk = evicting(&mut world);
        let mut world = sold(world);
        world.ledger.seal();
        let written = (stage == "written").then(|| world.ledger.take_changes());
        written.iter().for_each(|changes| disk.write(changes));
        if stage == "evicted" {
            disk.evict(&mut world.ledger);
            assert_eq!(world.ledger.entries_in_memory(), 0);
        }
        world.ok(reversal.clone());
        written.iter().for_each(|changes| world.ledger.evict_written(changes.round()));
        assert!(pledge::pledge(&world).state.is_open(), "{stage}");
        disk.evict(&mut world.ledger);
        assert_eq!(
            (world.ledger.entries_in_memory(), open_entries(&world.ledger)),
            (1, 1),
            "{stage}"
        );
        assert_eq!(world.state_digest(), expected.state_digest(), "{stage}");
        check_lists(&world.ledger);

        pledge::done(&mut world, PLEDGEE, pledge::release(7, None));
        disk.evict(&mut world.ledger);
        assert_eq!(
            (world.ledger.entries_in_memory(), pledge::pledge(&world).version),
            (0, 8),
            "{stage}"
        );
    }
}
