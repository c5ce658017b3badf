//! CCER over the bridge: whatever fails on the way, what counts here is what is cancelled there.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::ccer::{BRIDGE_USER, Faults, ReferenceRegistry, Tally, item};
use registry_chaos_tests::cluster::{Cluster, Layout, registryctl_command, signal};
use registry_chaos_tests::market::{credit_code, mix};
use registry_chaos_tests::wait::eventually;
use registry_chaos_tests::year::YearEnd;
use registry_client::bridge::{Bridge, Notice, OtherRegistry};
use registry_client::proto::{
    AnswerInstructionRequest, DeclineSurrenderRequest, ListComplianceRequest,
    ListOffsetInstructionsRequest, ListOffsetsRequest, Offset, OffsetInstruction, OffsetItem,
    OffsetRefusal, ReceiveOffsetRequest, ReleaseOffsetRequest, SurrenderState,
};
use registry_client::{BridgeClient, ClientError, FirmClient, Identity, SERVER_NAME};
use registry_pki as pki;
use registry_pki::Role;
use tokio::process::{Child, Command};

use super::reason;
use super::scene::{HUBEI, Scene};

const DEADLINE: Duration = Duration::from_secs(120);
const FIRMS: u64 = 4;
const EMITTED_TCO2E: i64 = 1_234_567;
const SHARE_TCO2E: i64 = 61_728;
const REGISTERED: &str = "2025-03-06";
const SEED: u64 = 28;

/// Opens the market, in which the four firms owe for 2025 and two bridges have certificates.
async fn start(name: &str, layout: Layout) -> anyhow::Result<Scene> {
    let scene = Scene::start_on(name, layout).await?;
    for firm in 1..=FIRMS {
        scene.year.assign(firm, HUBEI).await?;
        scene.year.verify_emissions(HUBEI, firm, EMITTED_TCO2E).await?;
        scene.certify_firm(firm)?;
    }
    for bridge in ["a", "b"] {
        pki::issue_user(&scene.cluster.plan().pki_dir(), Role::Bridge, bridge)?;
    }
    Ok(scene)
}

/// By reference.
async fn offsets(year: &YearEnd) -> anyhow::Result<BTreeMap<String, Offset>> {
    let request = ListOffsetsRequest { page_size: 1_000, ..Default::default() };
    let listed = year.registry().reads().list_offsets(request).await?.offsets;
    let count = listed.len();
    let named = listed.into_iter().map(|it| (it.item.clone().unwrap_or_default().reference, it));
    let named: BTreeMap<_, _> = named.collect();
    assert_eq!(named.len(), count, "an item was recorded twice");
    Ok(named)
}

async fn open_instructions(year: &YearEnd) -> anyhow::Result<Vec<OffsetInstruction>> {
    let request = ListOffsetInstructionsRequest { only_open: true, ..Default::default() };
    Ok(year.registry().reads().list_offset_instructions(request).await?.instructions)
}

/// Until neither registry has anything for the other.
async fn crossed(year: &YearEnd, other: &ReferenceRegistry) -> anyhow::Result<()> {
    eventually("the bridges to finish", DEADLINE, || async {
        let is_brought = other.books().unacknowledged().is_empty();
        Ok((is_brought && open_instructions(year).await?.is_empty()).then_some(()))
    })
    .await
}

fn release(account_id: u64, offset_id: u64, quantity_tco2e: i64) -> ReleaseOffsetRequest {
    ReleaseOffsetRequest { account_id, offset_id, quantity_tco2e, ..Default::default() }
}

fn tally(frozen_tco2e: i64, cancelled_tco2e: i64, released_tco2e: i64) -> Tally {
    Tally { frozen_tco2e, cancelled_tco2e, released_tco2e }
}

fn why<T: std::fmt::Debug>(outcome: anyhow::Result<T>) -> anyhow::Result<String> {
    Ok(reason(match outcome {
        Ok(answer) => Ok(answer),
        Err(error) => Err(error.downcast::<ClientError>()?),
    }))
}

fn bridge_run(cluster: &Cluster, user: &str, other: &str) -> anyhow::Result<Command> {
    let mut command = registryctl_command()?;
    command.args(["bridge", "run", "--other", other, "--output", "json", "--endpoints"]);
    command.arg(cluster.plan().endpoints().join(","));
    command.arg("--identity").arg(cluster.plan().pki_dir().join(user)).kill_on_drop(true);
    Ok(command)
}

fn with_tls(command: &mut Command, [ca, cert, key]: &[PathBuf; 3], name: &str) {
    command.args(["--other-name", name]).arg("--other-ca").arg(ca);
    command.arg("--other-cert").arg(cert).arg("--other-key").arg(key);
}

/// A process that goes on, and tells a file.
fn launch(cluster: &Cluster, user: &str, other: &str, pki_dir: &Path) -> anyhow::Result<Child> {
    let mut command = bridge_run(cluster, user, other)?;
    with_tls(&mut command, &Identity::files_in_pki(pki_dir, BRIDGE_USER), SERVER_NAME);
    command.args(["--pause-ms", "50", "--other-timeout-ms", "500"]);
    let told = File::options().create(true).append(true).open(notes_of(cluster, user))?;
    Ok(command.stdout(Stdio::piped()).stderr(told).spawn()?)
}

fn notes_of(cluster: &Cluster, user: &str) -> PathBuf {
    cluster.plan().work_dir().join(format!("{user}.log"))
}

/// What a firm and its province do with an offset of so many tonnes, and what the other registry
/// must have in the end.
async fn decide(
    cluster: &Cluster,
    year: &YearEnd,
    number: u64,
    offset: &Offset,
) -> anyhow::Result<Tally> {
    let OffsetItem { account_id, quantity_tco2e: all, .. } =
        offset.item.clone().unwrap_or_default();
    let (offset_id, third) = (offset.offset_id, all / 3);
    let approved = async |tonnes| {
        let asked = year.apply_offset(account_id, offset_id, tonnes).await?;
        year.approve(HUBEI, asked.surrender_id).await
    };
    Ok(match number % 5 {
        0 => approved(all).await.map(|_| tally(0, all, 0))?,
        1 => {
            approved(third).await?;
            let firm = FirmClient::new(cluster.connect_as(&format!("firm-{account_id}"))?);
            firm.release_offset(release(account_id, offset_id, third)).await?;
            approved(1).await?;
            tally(all - 2 * third - 1, third + 1, third)
        }
        2 => {
            let surrender_id = year.apply_offset(account_id, offset_id, third).await?.surrender_id;
            let request = DeclineSurrenderRequest {
                province: HUBEI,
                surrender_id,
                reason: "papers are missing".to_owned(),
                ..Default::default()
            };
            year.provinces()[&HUBEI].decline_surrender(request).await?;
            tally(all - third, 0, third)
        }
        // The other registry refuses these.
        3 => approved(all).await.map(|_| tally(all, 0, 0))?,
        _ => year.apply_offset(account_id, offset_id, all).await.map(|_| tally(all, 0, 0))?,
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn what_counts_here_is_cancelled_there_whatever_fails() -> anyhow::Result<()> {
    const ITEMS: u64 = 60;
    eprintln!("seed {SEED}");
    let Scene { mut cluster, year } = start("offsets-faults", Layout::DualCity).await?;
    year.switch_bridge_on().await?;
    let pki_dir = cluster.plan().work_dir().join("ccer-pki");
    let other = ReferenceRegistry::start_tls(SEED, &pki_dir)?;
    let faults = Faults { is_down: false, percent: 40, longest_delay: Duration::from_secs(1) };
    other.set_faults(faults);
    let (address, reference) = (other.address(), |number: u64| format!("F-{number}"));
    for number in 0..ITEMS {
        let tonnes = 100 + (mix(SEED + number) % 2_000).cast_signed();
        let mut books = other.books();
        books.buy_and_freeze(item(&reference(number), 1 + number % FIRMS, REGISTERED, tonnes))?;
        if number % 5 == 3 {
            books.refuse(&reference(number), &"under review\r\n\u{200b}复核中".repeat(20))?;
        }
    }
    let steady = launch(&cluster, "bridge-a", &address, &pki_dir)?;
    let mut killed = launch(&cluster, "bridge-b", &address, &pki_dir)?;
    let is_begun = || async { Ok((!offsets(&year).await?.is_empty()).then_some(())) };
    eventually("the first offset", DEADLINE, is_begun).await?;
    killed.kill().await?;
    killed = launch(&cluster, "bridge-b", &address, &pki_dir)?;
    crossed(&year, &other).await?;
    let received = offsets(&year).await?;

    let mut expected = BTreeMap::new();
    for number in 0..ITEMS {
        let offset = received.get(&reference(number)).context("acknowledged, and not recorded")?;
        expected.insert(reference(number), decide(&cluster, &year, number, offset).await?);
        // Each right behind an approval, which is on its way then.
        match number {
            10 => other.set_faults(Faults::DOWN),
            20 => {
                let was_met = || async { Ok((other.fault_counts().while_down > 0).then_some(())) };
                eventually("a call during the outage", DEADLINE, was_met).await?;
                other.set_faults(faults);
            }
            25 => cluster.kill(cluster.leader().await?.node_id)?,
            35 | 50 => {
                killed.kill().await?;
                killed = launch(&cluster, "bridge-b", &address, &pki_dir)?;
            }
            _ => {}
        }
        // At no moment does anything count that is not cancelled.
        let counted = year.obligation(1 + number % FIRMS).await?.surrendered_reductions_tco2e;
        let there = other.books().account(&credit_code(1 + number % FIRMS));
        assert!(counted <= there.cancelled_tco2e, "{counted} t count, of {there:?}");
    }
    crossed(&year, &other).await?;

    let ended = offsets(&year).await?;
    assert_eq!(ended.len(), expected.len());
    let mut used = BTreeMap::<u64, i64>::new();
    for (reference, offset) in &ended {
        assert_eq!(other.books().tally(reference), Some(expected[reference]), "{reference}");
        assert_eq!(offset.used_tco2e, expected[reference].cancelled_tco2e, "{reference}");
        *used.entry(offset.item.clone().unwrap_or_default().account_id).or_default() +=
            offset.used_tco2e;
    }
    for (firm, used) in used {
        let line = year.obligation(firm).await?;
        let cancelled = other.books().account(&credit_code(firm)).cancelled_tco2e;
        assert_eq!([line.surrendered_reductions_tco2e, cancelled], [used; 2], "firm {firm}");
        assert_eq!(line.shortfall_tco2e, EMITTED_TCO2E - cancelled);
    }
    let request = ListComplianceRequest { page_size: 1_000, ..Default::default() };
    let surrenders = year.registry().reads().list_surrenders(request).await?.surrenders;
    let refused = surrenders.iter().filter(|it| it.reason.starts_with("under review   复核中"));
    let refused: Vec<_> = refused.map(|it| it.state()).collect();
    assert_eq!(refused, [SurrenderState::Declined; ITEMS as usize / 5]);
    cluster.await_alarm(cluster.leader().await?.node_id, "OFFSET_REFUSED").await?;
    let met = other.fault_counts();
    let counts = [met.while_down, met.requests_lost, met.answers_lost, met.repeated, met.late];
    assert!(!counts.contains(&0), "{met:?}");

    signal(steady.id().context("the first bridge has ended")?, "TERM")?;
    let stopped = steady.wait_with_output().await?;
    let report: serde_json::Value = serde_json::from_slice(&stopped.stdout)?;
    assert!(stopped.status.success() && report["calls_unanswered"].as_u64() > Some(0), "{report}");
    let told = fs::read_to_string(notes_of(&cluster, "bridge-a"))?;
    assert!(told.contains("the CCER registry does not respond"), "{told}");
    Box::pin(Scene { cluster, year }.audit()).await
}

/// What it tells in one round.
async fn round(bridge: &mut Bridge) -> anyhow::Result<Vec<Notice>> {
    let mut told = Vec::new();
    bridge.round(|notice| told.push(notice.clone())).await?;
    Ok(told)
}

fn bridge(cluster: &Cluster, other: &ReferenceRegistry) -> anyhow::Result<Bridge> {
    let there = OtherRegistry::new(&other.address(), None, Duration::from_secs(20))?;
    Ok(Bridge::new(BridgeClient::new(cluster.connect_as("bridge-a")?), there))
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_refused_holds_up_nothing_and_nothing_counts_before_the_answer()
-> anyhow::Result<()> {
    let Scene { cluster, year } = start("offsets-refused", Layout::SingleNode).await?;
    let other = ReferenceRegistry::start(SEED)?;
    let mut bridge = bridge(&cluster, &other)?;
    let good = |reference| item(reference, 1, REGISTERED, 70_000);
    other.books().buy_and_freeze(good("good"))?;
    let told = round(&mut bridge).await?;
    assert!(told.len() == 1 && told[0].to_string().contains("SWITCHED_OFF"), "{told:?}");
    assert_eq!(other.books().unacknowledged(), ["good"]);

    year.switch_bridge_on().await?;
    for item in [
        OffsetItem { registered_date: "yesterday".to_owned(), ..good("malformed") },
        OffsetItem { account_id: 2, ..good("wrong account") },
        OffsetItem { owner_uscc: credit_code(3), ..good("own project") },
        OffsetItem { registered_date: "2024-01-21".to_owned(), ..good("old") },
    ] {
        other.books().buy_and_freeze(item)?;
    }
    // Enough for what was refused to be tried again, and more than once.
    let mut told = Vec::new();
    for _ in 0..30 {
        told.extend(round(&mut bridge).await?.iter().map(ToString::to_string));
    }
    told.sort();
    let expected = [
        "item own project is returned",
        "item wrong account is returned",
        "offset item malformed is pending",
    ];
    assert_eq!(told.len(), expected.len(), "{told:?}");
    assert!(told.iter().zip(expected).all(|(told, begin)| told.starts_with(begin)), "{told:?}");
    assert_eq!(other.books().unacknowledged(), ["malformed"]);
    let received = offsets(&year).await?;
    for (reference, refusal) in [
        ("wrong account", OffsetRefusal::NotBound),
        ("own project", OffsetRefusal::EmittersProject),
    ] {
        assert_eq!((received[reference].refusal(), received[reference].left_tco2e), (refusal, 0));
        assert_eq!(other.books().tally(reference), Some(tally(0, 0, 70_000)));
    }
    for (firm, reference, tonnes, expected) in [
        (2, "wrong account", 1, "UNKNOWN_OFFSET"),
        (1, "own project", 1, "INSUFFICIENT_HOLDING"),
        (1, "old", 1, "OFFSET_NOT_ELIGIBLE"),
        (2, "good", 1, "UNKNOWN_OFFSET"),
        (1, "good", SHARE_TCO2E + 1, "CCER_SHARE"),
    ] {
        let applied = year.apply_offset(firm, received[reference].offset_id, tonnes).await;
        assert_eq!(why(applied)?, expected, "{reference}");
    }

    // An instruction about an item that the other registry does not know stands before the good one.
    let here = BridgeClient::new(cluster.connect_as("bridge-b")?);
    let unknown = Some(item("unknown there", 99, REGISTERED, 5));
    here.receive_offset(ReceiveOffsetRequest { item: unknown, ..Default::default() }).await?;
    let offset_id = received["good"].offset_id;
    let asked = year.apply_offset(1, offset_id, SHARE_TCO2E).await?;
    assert_eq!(year.approve(HUBEI, asked.surrender_id).await?.state(), SurrenderState::Confirming);
    assert_eq!(why(year.apply_offset(1, offset_id, 1).await)?, "CCER_SHARE");
    other.set_faults(Faults::DOWN);
    let told = round(&mut bridge).await?;
    assert!(matches!(told[..], [Notice::OtherFails { .. }]), "{told:?}");
    assert_eq!(year.obligation(1).await?.shortfall_tco2e, EMITTED_TCO2E);
    assert_eq!(open_instructions(&year).await?.len(), 2);

    other.set_faults(Faults::default());
    let told = round(&mut bridge).await?;
    assert!(matches!(told[..], [Notice::InstructionWaits { .. }, Notice::Mended]), "{told:?}");
    assert_eq!(year.obligation(1).await?.shortfall_tco2e, EMITTED_TCO2E - SHARE_TCO2E);
    assert_eq!(other.books().tally("good"), Some(tally(70_000 - SHARE_TCO2E, SHARE_TCO2E, 0)));
    let open = open_instructions(&year).await?;
    assert!(open.len() == 1 && open[0].reference == "unknown there", "{open:?}");
    Box::pin(Scene { cluster, year }.audit()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_bridges_answer_to_the_same_instruction_counts() -> anyhow::Result<()> {
    let Scene { cluster, year } = start("offsets-other-instruction", Layout::SingleNode).await?;
    year.switch_bridge_on().await?;
    let bridge = BridgeClient::new(cluster.connect_as("bridge-a")?);
    let item = Some(item("F-1", 1, REGISTERED, 100));
    let brought = ReceiveOffsetRequest { item, ..Default::default() };
    bridge.receive_offset(brought.clone()).await?;
    year.approve(HUBEI, year.apply_offset(1, 1, 60).await?.surrender_id).await?;
    let issued_at_ms = open_instructions(&year).await?[0].issued_at_ms;
    let answer = |instruction_id, issued_at_ms| AnswerInstructionRequest {
        instruction_id,
        answer: "done".to_owned(),
        issued_at_ms,
        ..Default::default()
    };
    for user in ["registry-officer-1", "firm-1", "province-42", "operator-1", "exchange-sh"] {
        let stranger = BridgeClient::new(cluster.connect_as(user)?);
        let received = reason(stranger.receive_offset(brought.clone()).await);
        let answered = reason(stranger.answer_instruction(answer(1, issued_at_ms)).await);
        assert_eq!([received, answered], ["NOT_AUTHORISED"; 2], "{user}");
    }
    for (number, issued_at_ms) in [(1, issued_at_ms - 1), (2, issued_at_ms), (0, issued_at_ms)] {
        let outcome = bridge.answer_instruction(answer(number, issued_at_ms)).await;
        assert_eq!(reason(outcome), "OFFSET_CONFLICT", "{number}");
    }
    assert_eq!(year.obligation(1).await?.shortfall_tco2e, EMITTED_TCO2E);
    bridge.answer_instruction(answer(1, issued_at_ms)).await?;
    assert_eq!(year.obligation(1).await?.shortfall_tco2e, EMITTED_TCO2E - 60);
    Ok(())
}

/// Exit code and all that one round prints.
async fn once(mut command: Command) -> anyhow::Result<(Option<i32>, String)> {
    let done = command.arg("--once").output().await?;
    Ok((done.status.code(), String::from_utf8([done.stdout, done.stderr].concat())?))
}

#[tokio::test(flavor = "multi_thread")]
async fn one_round_says_how_it_went_and_trusts_only_whom_it_is_told_to() -> anyhow::Result<()> {
    let Scene { cluster, year } = start("offsets-once", Layout::SingleNode).await?;
    let pki_dir = cluster.plan().work_dir().join("ccer-pki");
    let other = ReferenceRegistry::start_tls(SEED, &pki_dir)?;
    other.books().buy_and_freeze(item("F-1", 1, REGISTERED, 100))?;
    let run = async |user: &str, files: &[PathBuf; 3], name: &str| {
        let mut command = bridge_run(&cluster, user, &other.address())?;
        with_tls(&mut command, files, name);
        once(command).await
    };
    let right = Identity::files_in_pki(&pki_dir, BRIDGE_USER);
    let (code, said) = run("bridge-a", &right, SERVER_NAME).await?;
    assert!(code == Some(3) && said.contains("SWITCHED_OFF"), "{code:?} {said}");

    year.switch_bridge_on().await?;
    let [ca, cert, key] = right.clone();
    let [our_ca, our_cert, our_key] = Identity::files_in_pki(&cluster.plan().pki_dir(), "bridge-a");
    for (user, files, name, expected) in [
        ("bridge-a", &right, "another-name", 4),
        ("bridge-a", &[our_ca, cert, key], SERVER_NAME, 4),
        ("bridge-a", &[ca, our_cert, our_key], SERVER_NAME, 4),
        ("registry-officer-1", &right, SERVER_NAME, 6),
    ] {
        let (code, said) = run(user, files, name).await?;
        assert_eq!(code, Some(expected), "{user} {files:?} {name}: {said}");
    }
    let by_name = other.address().replace("127.0.0.1", "localhost");
    let (code, said) = once(bridge_run(&cluster, "bridge-a", &by_name)?).await?;
    assert!(code == Some(1) && said.contains("except for a loopback address"), "{code:?} {said}");
    assert!(offsets(&year).await?.is_empty());
    assert_eq!(other.books().unacknowledged(), ["F-1"]);

    let (code, said) = run("bridge-a", &right, SERVER_NAME).await?;
    assert_eq!(code, Some(0), "{said}");
    assert_eq!(serde_json::from_str::<serde_json::Value>(&said)?["items_recorded"], 1);
    assert_eq!(offsets(&year).await?["F-1"].left_tco2e, 100);
    Ok(())
}
