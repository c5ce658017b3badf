//! The steps of the demo, in order.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::ValueEnum;
use registry_chaos_tests::IS_RELEASE_BUILD;
use registry_chaos_tests::cluster::{
    Cluster, ClusterPlan, Layout, Managed, repository_root, start_links,
};
use registry_chaos_tests::market::enter_calendar;
use registry_chaos_tests::sample_day::SampleDay;
use registry_market_files::load::load_population;

use crate::console::{Console, grouped};
use crate::history::History;
use crate::next_steps::NextSteps;
use crate::{context, controls, first_hour, kept, pledge, policy, report, show, year_end, years};

/// Maximum wait for the link emulator to exit.
const LINKS_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum wait for the slowest node to catch up with the other nodes.
const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(20);
/// Prefix of the request ids that load and settle the shown day.
const RUN: &str = "demo";
const QUICK_BUILD_NOTE: &str = "note: this is the quick build, which is largely unoptimized, so \
    these timings do not show the registry's real speed. `make bench` measures that with the \
    release build.";

/// A part of the demo that can be left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    /// The compliance years 2023 to 2025, which run on a separate, temporary cluster.
    Years,
    /// The proof policy that --keep sets. Skip it to practise setting a first policy.
    Policy,
}

/// The options of a demo run, from the command line.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) keep: bool,
    pub(crate) skipped: Vec<Part>,
    pub(crate) layout: Layout,
    pub(crate) free_ports: bool,
    pub(crate) rtt_ms: u64,
    pub(crate) day: Option<String>,
    pub(crate) figures: Option<PathBuf>,
    pub(crate) history_days: usize,
    pub(crate) seed: u64,
    pub(crate) firms: usize,
    pub(crate) work_dir: PathBuf,
}

pub(crate) async fn run(console: &mut Console, settings: Settings) -> anyhow::Result<()> {
    let root = repository_root();
    if let Some(figures) = &settings.figures {
        must_outlive_the_start(figures, &settings.work_dir)?;
    }
    let mut history = History::plan(&settings)?;
    qualify_timings(console);
    for note in history.notes() {
        console.say(&format!("note: {note}"));
    }
    let running = kept::running(&settings.work_dir)?;
    ensure!(
        running.is_empty(),
        "an earlier demo is still running in {}: stop it with `make demo-stop` (the next run \
         deletes its data)",
        settings.work_dir.display()
    );

    let (links, cluster) = start(console, &root, &settings).await?;
    // From here on, any error includes the last lines of the nodes' logs.
    let settled = Box::pin(settle(console, &cluster, &mut history, &settings)).await;
    cluster.with_logs(settled)?;
    if settings.keep {
        history.write_published(&settings.work_dir)?;
        return keep(console, links, cluster, &history, &settings).await;
    }
    stop(console, links, cluster).await
}

fn must_outlive_the_start(figures: &Path, work_dir: &Path) -> anyhow::Result<()> {
    if let (Ok(file), Ok(folder)) = (figures.canonicalize(), work_dir.canonicalize()) {
        ensure!(
            !file.starts_with(folder),
            "{} is in the work folder, which the demo empties when it starts: move the file out \
             of {}",
            figures.display(),
            work_dir.display()
        );
    }
    Ok(())
}

async fn start(
    console: &mut Console,
    root: &Path,
    settings: &Settings,
) -> anyhow::Result<(Option<Managed>, Cluster)> {
    let has_two_cities = settings.layout == Layout::DualCity;
    console.heading(&match has_two_cities {
        true => format!(
            "Starting two cities of three nodes each, with a round-trip time of {} ms between them",
            settings.rtt_ms
        ),
        false => "Starting one node, which serves both cities".to_owned(),
    });
    let work_dir = &settings.work_dir;
    let plan = match settings.free_ports {
        true => ClusterPlan::variant(root, work_dir, settings.layout, |_| {})?,
        false => ClusterPlan::deployed(root, work_dir)?,
    };
    let links =
        if has_two_cities { Some(start_links(&plan, settings.rtt_ms).await?) } else { None };
    let cluster = Cluster::start_without_links(plan).await?;
    console.say(match has_two_cities {
        true => "  TLS certificates created, link emulator started, all six nodes responding",
        false => "  TLS certificates created, the node is responding",
    });
    let formed = cluster.bootstrap().await?;
    let leader = cluster.leader().await?;
    let sets: Vec<String> =
        formed.voter_sets.iter().map(|set| format!("{:?}", set.node_ids)).collect();
    console.say(&format!(
        "  cluster bootstrapped: every commit needs a majority of nodes {}; the leader is {} \
         ({})",
        sets.join(" and of nodes "),
        leader.node_name,
        leader.city
    ));
    Ok((links, cluster))
}

async fn settle(
    console: &mut Console,
    cluster: &Cluster,
    history: &mut History,
    settings: &Settings,
) -> anyhow::Result<()> {
    let (registry, exchange) = (cluster.registry()?, cluster.exchange()?);
    let officers = cluster.officers()?;
    history.settle_earlier(console, cluster).await?;
    let shown = history.shown().clone();
    let date = shown.figures.date.to_string();
    console.heading(&format!(
        "Act one: generating the firms and trades of {date} from seed {}",
        settings.seed
    ));
    let day = SampleDay::make(shown.day(), settings.firms, settings.seed)?;
    let others = history.trades_behind(&date, day.trades().len())?;
    let day = day.beside(others);
    let firms = day.population().firms().len();
    console.say(&format!("  {} firms, {} trades", grouped(firms), grouped(day.trades().len())));
    let progress = std::cell::RefCell::new(&mut *console);
    let options = history.load_options(RUN).with_reserves_for_day(day.population(), day.trades());
    let loaded = load_population(&officers, day.population(), &options, |progress_now| {
        progress.borrow_mut().progress("firms loaded", progress_now.done, progress_now.total);
    });
    let loaded = loaded.await.context("loading the firms")?;

    console
        .heading("The exchange sends the day's trades, and the registry clears and delivers them");
    controls::open_unless_open(&officers, &date).await?;
    let settled = day.settle_with_banks(&officers, &exchange, &loaded.accounts, RUN, |now| {
        console.progress(show::stage_name(now.stage), now.done, now.total);
    });
    let settled = settled.await?;

    show::held(console, &settled);
    let reconciliation_fen = show::banks(console, &settled)?;
    ensure!(
        reconciliation_fen == 0,
        "the banks' receipts and payments differ by {reconciliation_fen} fen"
    );
    show::reconciliation(console, registry.reads(), &settled).await?;
    let line = day.must_equal_published(registry.reads(), &settled).await?;
    show::prices(console, &day, &line);
    let nodes = cluster.held_states(AGREEMENT_TIMEOUT).await?;
    show::nodes(console, &nodes);
    if nodes.windows(2).any(|pair| pair[0].digest != pair[1].digest) {
        bail!("the nodes have different state digests");
    }
    let path = settings.work_dir.join("report.json");
    let elapsed_s = console.elapsed().as_secs_f64();
    report::Report::of(&settled, &line, &nodes, reconciliation_fen, elapsed_s).write(&path)?;
    history.settle_later(console, cluster).await?;
    if let Some([first, second, third]) = history.acts() {
        let close_fen = pledge::act(console, cluster, history, [first, second]).await?;
        year_end::act(console, cluster, history, third, close_fen).await?;
        if !settings.skipped.contains(&Part::Years) {
            Box::pin(years::act(console, settings)).await?;
        }
    }
    let elapsed_s = console.elapsed().as_secs_f64();
    console.say(&format!("\nFinished in {elapsed_s:.1} s. The report is in {}.", path.display()));
    qualify_timings(console);
    Ok(())
}

fn qualify_timings(console: &Console) {
    if !IS_RELEASE_BUILD {
        console.say(QUICK_BUILD_NOTE);
    }
}

async fn stop(
    console: &Console,
    links: Option<Managed>,
    mut cluster: Cluster,
) -> anyhow::Result<()> {
    cluster.stop_all().await?;
    if let Some(mut links) = links {
        links.terminate(LINKS_TIMEOUT).await?;
    }
    console.say("All processes stopped.");
    Ok(())
}

async fn keep(
    console: &mut Console,
    links: Option<Managed>,
    cluster: Cluster,
    history: &History,
    settings: &Settings,
) -> anyhow::Result<()> {
    let has_policy = !settings.skipped.contains(&Part::Policy);
    if has_policy {
        cluster.with_logs(policy::set(&cluster).await)?;
    }
    cluster.with_logs(enter_calendar(&cluster.officers()?).await)?;
    kept::configurations(cluster.plan())?;
    context::write_launcher(cluster.plan())?;
    let first_hour = first_hour::write(&cluster).await;
    let context = context::make(cluster.plan());
    let mut processes = cluster.processes();
    processes.extend(links.iter().map(|links| ("link-emulator".to_owned(), links.pid())));
    // Record the process ids before detaching, so that `demo stop` works even if a later step
    // fails.
    kept::record(&settings.work_dir, &processes)?;
    cluster.detach();
    if let Some(links) = links {
        links.detach();
    }
    let can_certify = has_policy && history.acts().is_some();
    NextSteps { context, first_hour, can_certify }.print(console, &settings.work_dir);
    Ok(())
}
