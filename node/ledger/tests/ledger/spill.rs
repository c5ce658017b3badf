//! Ended pledges, repos and vouchers leave memory, and no command or query can tell.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex};

use registry_ledger::{
    AccountId, Command, ControlsCommand, DayState, EntryFilter, Fen, InclusiveCommand, Ledger,
    Loader, ParameterName, PledgeCommand, PledgeFilter, PledgeId, Price, ProofCommand, Quantity,
    RepoState, RepoTerms, SpillFile, SurrenderState, VoucherFilter, VoucherStatus,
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

const FIRMS: u32 = 10;

/// A spill file that counts its reads and can be full.
#[derive(Debug, Default)]
struct Disk {
    bytes: Mutex<Vec<u8>>,
    reads: AtomicUsize,
    is_full: AtomicBool,
}

impl SpillFile for Disk {
    fn append(&self, bytes: &[u8]) -> Option<u64> {
        if self.is_full.load(Relaxed) { None } else { self.bytes.append(bytes) }
    }

    fn read(&self, offset: u64, bytes: &mut [u8]) -> Result<(), String> {
        self.reads.fetch_add(1, Relaxed);
        self.bytes.read(offset, bytes)
    }
}

fn load(ledger: &Ledger, disk: &Arc<Disk>) -> Ledger {
    let mut loader = Loader::default().with_spill_file(disk.clone());
    ledger.records().iter().for_each(|(key, value)| loader.add(key, value).unwrap());
    loader.finish().unwrap()
}

fn evict(ledger: &mut Ledger) {
    if let Some(ended) = ledger.take_ended() {
        ledger.evict_ended(ended.write());
    }
}

fn open_entries(ledger: &Ledger) -> usize {
    let pledges = PledgeFilter { open_only: true, ..PledgeFilter::default() };
    let vouchers = VoucherFilter { status: Some(VoucherStatus::Issued), ..Default::default() };
    let repos = |state| ledger.repos_after(None, Some(state), 0, usize::MAX).len();
    ledger.pledges_after(pledges, PledgeId(0), usize::MAX).len()
        + ledger.vouchers_after(vouchers, 0, usize::MAX).len()
        + repos(RepoState::Proposed)
        + repos(RepoState::Open)
}

/// Ten firms with allowances and money, a settled close, and persons on two platforms.
fn market() -> World {
    let mut world = pledge::settled().after((4..=FIRMS).map(open_account));
    for account in (1..=FIRMS).map(AccountId) {
        let province = if account.0 <= 5 { hubei() } else { shanghai() };
        let deposit = |bank| Command::Deposit { account, bank, amount: Fen(100_000_000) };
        world = world.after([assign(account, province), deposit(ICBC), deposit(ABC)]);
        world = world.after([issue(account, Quantity(90_000)), to_trading(account, Quantity(500))]);
    }
    world = world.after(inclusive::two_platforms());
    basic(world).after([set(ParameterName::MinimumGroup, "3")])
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
            let return_price = Price(random.pick(&[4_100, 5_000_000]));
            let terms = RepoTerms { seller, buyer, return_price, ..repo::terms() };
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
            let (holder, key) = (format!("bank/{}", bank.0), [random.below(256) as u8; 32]);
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
    Some((OFFICER.to_owned(), command))
}

/// Plays random commands on a ledger that evicts and on a ledger that does not, and returns the
/// latter.
fn play(mut world: World, seed: u64) -> Ledger {
    let mut random = Random(seed);
    world.ledger.seal();
    world.ledger.take_events();
    let mut lean = load(&world.ledger, &Arc::default());
    for step in 1..=500 {
        let Some((actor, command)) = any_command(&mut world, &mut random) else { continue };
        let entry = world.entry(&actor, command);
        assert_eq!(lean.apply(&entry), world.ledger.apply(&entry), "{entry:?}");
        assert_eq!(lean.seal(), world.ledger.seal(), "{entry:?}");
        assert_eq!(lean.take_events(), world.ledger.take_events(), "{entry:?}");
        evict(&mut lean);
        if step % 100 == 0 {
            assert_eq!(lean.entries_in_memory(), open_entries(&world.ledger));
            assert_eq!(lean.records(), world.ledger.records());
            assert_eq!(lean.check_invariants().unwrap(), world.ledger.check_invariants().unwrap());
            check_lists(&lean);
            if random.percent(50) {
                lean = load(&lean, &Arc::default());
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
    let is_reduced = |it: &&registry_ledger::Surrender| {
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
    let only = std::env::var("REGISTRY_SPILL_SEED").ok().map(|seed| seed.parse().unwrap());
    let (world, mut states) = (market(), BTreeSet::new());
    for seed in only.map_or(0..24, |seed| seed..seed + 1) {
        eprintln!(
            "replay: REGISTRY_SPILL_SEED={seed} cargo test -p registry-ledger --test ledger spill"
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
    let (mut world, disk) = (with_ended_entries(), Arc::default());
    world.ledger = load(&world.ledger, &disk);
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
    assert_eq!(disk.reads.load(Relaxed), 0);

    drop(world);
    let lengths = (pledges.read().unwrap().len(), repos.read().unwrap().len());
    assert_eq!((lengths, vouchers.read().unwrap().len()), ((2, 1), 1));
    assert_eq!(disk.reads.load(Relaxed), 3);
}

#[test]
fn entries_stay_in_memory_while_the_disk_is_full() {
    let (mut world, disk) = (with_ended_entries(), Arc::<Disk>::default());
    let records = world.ledger.records();
    disk.is_full.store(true, Relaxed);
    world.ledger = load(&world.ledger, &disk);
    assert_eq!((world.ledger.entries_in_memory(), world.ledger.records()), (4, records));

    disk.is_full.store(false, Relaxed);
    let mut world = world.after([burn(1, ICBC, 5, HOUR_MS), redeem(ICBC, 2)]);
    evict(&mut world.ledger);
    assert_eq!(world.ledger.entries_in_memory(), 4);
    check_lists(&world.ledger);
}

#[test]
fn every_corrupt_byte_of_the_spill_file_is_detected() {
    let disk = Arc::<Disk>::default();
    let ledger = load(&with_ended_entries().ledger, &disk);
    let failures = || {
        let pledges = ledger.pledge_page(&[PledgeId(1)]).read().is_err();
        let repos = ledger.repo_page(None, None, 0, 9).read().is_err();
        let vouchers = ledger.voucher_page(VoucherFilter::default(), 0, 9).read().is_err();
        [pledges, repos, vouchers].into_iter().filter(|has_failed| *has_failed).count()
    };
    let length = disk.bytes.lock().unwrap().len();
    for at in 0..length {
        disk.bytes.lock().unwrap()[at] ^= 1;
        assert_eq!(failures(), 1, "byte {at}");
        disk.bytes.lock().unwrap()[at] ^= 1;
    }
    assert_eq!(failures(), 0);
    disk.bytes.lock().unwrap().clear();
    assert_eq!(failures(), 3);
}

#[test]
#[should_panic(expected = "restart the node to rebuild its spill file")]
fn a_command_stops_the_ledger_if_its_entry_is_lost() {
    let (mut world, disk) = (with_ended_entries(), Arc::<Disk>::default());
    world.ledger = load(&world.ledger, &disk);
    disk.bytes.lock().unwrap().clear();
    world.apply_as(OFFICER, redeem(ICBC, 1));
}

#[test]
fn entries_in_the_file_of_a_replaced_ledger_are_not_evicted() {
    let mut world = with_ended_entries();
    world.ledger = load(&world.ledger, &Arc::default());
    let mut world = world.after([burn(1, ICBC, 5, HOUR_MS), redeem(ICBC, 2)]);
    let written = world.ledger.take_ended().unwrap().write();
    let full = Arc::new(Disk { is_full: true.into(), ..Disk::default() });
    let mut replacement = load(&world.ledger, &full);
    replacement.evict_ended(written);
    assert_eq!(replacement.records(), world.ledger.records());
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
        world.ledger = load(&world.ledger, &Arc::default());
        let mut world = sold(world);
        let written = (stage == "written").then(|| world.ledger.take_ended().unwrap().write());
        if stage == "evicted" {
            evict(&mut world.ledger);
            assert_eq!(world.ledger.entries_in_memory(), 0);
        }
        world.ok(reversal.clone());
        if let Some(written) = written {
            world.ledger.evict_ended(written);
        }
        evict(&mut world.ledger);
        assert_eq!(
            (world.ledger.entries_in_memory(), open_entries(&world.ledger)),
            (1, 1),
            "{stage}"
        );
        assert_eq!(world.state_digest(), expected.state_digest(), "{stage}");
        check_lists(&world.ledger);

        pledge::done(&mut world, PLEDGEE, pledge::release(7, None));
        evict(&mut world.ledger);
        assert_eq!(
            (world.ledger.entries_in_memory(), pledge::pledge(&world).version),
            (0, 8),
            "{stage}"
        );
    }
}
