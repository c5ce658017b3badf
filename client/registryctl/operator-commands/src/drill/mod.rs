//! `drill`: rehearses failures on a temporary local cluster, or on a cluster described by a target
//! file, and stores a report. See `docs/operation/drills.md`.

mod readiness;

use std::io::{BufRead as _, IsTerminal as _};
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use registry_client::signed::PeerAuthority;
use registry_command_context::duration::Period;
use registry_command_context::exit;
use registry_command_context::stop::stop_asked;
use registry_drill::alerts::AlertOptions;
use registry_drill::chain::{LeftOut, ReportStore};
use registry_drill::conditions::{Conditions, Plan};
use registry_drill::drills::Drill;
use registry_drill::html;
use registry_drill::local::Local;
use registry_drill::report::DrillReport;
use registry_drill::session::{Session, Setting};
use registry_drill::target::{LAYOUTS, Target};
use registry_presentation::language::{self, Language};
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_support::errors::{Alarm, Coded, Usage};

use self::readiness::{Evidence, ReadinessOptions};

#[derive(Debug, Args)]
pub struct DrillCommand {
    /// Drill to run.
    #[arg(value_parser = what())]
    drill: DrillChoice,
    /// Layout of the local cluster. Default: dual-city. `drill all` runs both layouts by default.
    ///
    /// A local cluster needs the `demo` program in the same directory as registryctl.
    #[arg(long, value_parser = layouts(), conflicts_with = "target")]
    layout: Option<String>,
    /// Number of times that the drill is repeated, 1 to 1000.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    runs: u32,
    /// Round-trip time between the cities of the local cluster, such as 30ms. Default: 12ms.
    #[arg(long, value_name = "DURATION", conflicts_with_all = ["rtt_ms", "target"])]
    rtt: Option<Period>,
    /// The value of --rtt as a number of milliseconds.
    #[arg(long, default_value_t = 12, conflicts_with = "target")]
    rtt_ms: u64,
    /// File that describes an existing cluster. The drill then runs on that cluster instead of a
    /// local one, and kills its nodes and cuts its network.
    #[arg(long, value_name = "FILE")]
    target: Option<PathBuf>,
    /// Confirm the drill without a prompt, by giving the cluster's name as it appears in the
    /// --target file.
    #[arg(long, requires = "target", value_name = "NAME")]
    confirm: Option<String>,
    /// Reference number of the decision to hold the drill, for its report.
    #[arg(long)]
    document: Option<String>,
    /// Folder in which reports are stored. The local cluster also stores its data there.
    #[arg(long, default_value = "target/drill", value_name = "DIR")]
    reports: PathBuf,
    /// Path of Prometheus's `promtool`, which evaluates the alert rules. Default: found in PATH.
    ///
    /// With this option, a drill fails if its alerts cannot be evaluated. Without this option, the
    /// drill can still pass, and its report notes that the alerts were not evaluated.
    #[arg(long, value_name = "FILE")]
    promtool: Option<PathBuf>,
    /// Prometheus rule file to evaluate. Default: the rules that are shipped with this release.
    #[arg(long, value_name = "FILE")]
    alert_rules: Option<PathBuf>,
    /// For `drill verify` and `drill readiness`: hash that the newest report must have. Each drill
    /// prints the hash of its report.
    #[arg(long, value_name = "SHA256")]
    newest: Option<String>,
    /// For `drill verify` and `drill readiness`: PEM file of a peer CA. The reports must be signed
    /// by nodes that this CA has certified.
    ///
    /// `drill readiness` requires it. Without it, `drill verify` accepts only the reports of local
    /// clusters, whose CAs are deleted with those clusters.
    #[arg(long, value_name = "FILE")]
    peer_ca: Option<PathBuf>,
    #[command(flatten)]
    readiness: ReadinessOptions,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DrillChoice {
    One(Drill),
    All,
    Verify,
    Readiness,
}

fn what() -> impl TypedValueParser<Value = DrillChoice> {
    let value = |name: &'static str, purpose| PossibleValue::new(name).help(purpose);
    let drills = Drill::ALL.map(|drill| value(drill.name(), drill.purpose()));
    let more = [
        value("all", "Run all drills, one after the other"),
        value("verify", "Verify the stored reports without running a drill"),
        value("readiness", "Sum up the signed reports of a period for the regulator"),
    ];
    PossibleValuesParser::new(drills.into_iter().chain(more)).map(|name| {
        let drill = Drill::ALL.into_iter().find(|drill| drill.name() == name);
        match drill {
            Some(drill) => DrillChoice::One(drill),
            None if name == "all" => DrillChoice::All,
            None if name == "readiness" => DrillChoice::Readiness,
            None => DrillChoice::Verify,
        }
    })
}

fn layouts() -> PossibleValuesParser {
    let value = |name: &'static str, purpose| PossibleValue::new(name).help(purpose);
    PossibleValuesParser::new([
        value("dual-city", "Two cities with three nodes each"),
        value("witnessed", "Two cities with two nodes each, and one node at a witness site"),
        value("both", "Both layouts, one after the other"),
    ])
}

/// The cluster on which a drill runs.
enum Place {
    Given(Box<Target>),
    Local { layout: String },
}

impl Place {
    fn layout(&self) -> &str {
        match self {
            Self::Given(target) => &target.layout,
            Self::Local { layout } => layout,
        }
    }
}

/// The result of trying to run a drill.
enum Outcome {
    Rehearsed(Box<DrillReport>),
    /// The drill cannot run on this cluster for the given reason. Nothing was changed.
    LeftOut(String),
}

impl DrillCommand {
    pub async fn run(&self, lang: Option<Language>) -> Result<Page> {
        if self.drill != DrillChoice::Readiness {
            self.readiness.require_absent()?;
        }
        let drills = match self.drill {
            DrillChoice::Readiness => return self.readiness.run(&self.evidence(), lang),
            DrillChoice::Verify => return self.verify(),
            DrillChoice::One(drill) => vec![drill],
            DrillChoice::All => Drill::ALL.to_vec(),
        };
        let alerts = AlertOptions::new(self.alert_rules.as_deref(), self.promtool.clone())?;
        let places = self.places()?;
        for place in &places {
            if let Place::Given(target) = place {
                registry_drill::record::compare(target).await?;
            }
        }
        let of_pages = language::of_files(lang);
        let translate = |text: &str| language::say(text).into_owned();
        let language = html::Language { code: of_pages.code(), translate };
        let mut store = ReportStore::open(&self.reports)?;
        let (stop, stopped) = tokio::sync::watch::channel(false);
        let (reports, note) = (self.reports.as_path(), output::note);
        let setting = Setting { reports, alerts: &alerts, note, stop: stopped };
        let rehearsed = async {
            let mut kept = Vec::new();
            for (place, drill) in
                places.iter().flat_map(|it| drills.iter().map(move |of| (it, *of)))
            {
                let is_one = self.drill != DrillChoice::All;
                if *stop.borrow() || !(is_one || drill.applies_to(place.layout())) {
                    continue;
                }
                match self.rehearse(drill, place, store.newest(), &setting).await {
                    Outcome::Rehearsed(report) => {
                        kept.push(language::reading(of_pages, || store.keep(*report, language))?)
                    }
                    Outcome::LeftOut(why) if is_one => bail!(not_here(drill, &why)),
                    Outcome::LeftOut(why) => store.leave_out(left_out(drill, place, why))?,
                }
            }
            anyhow::Ok(kept)
        };
        let first_signal = stop_asked();
        let signals = async {
            first_signal.await?;
            let second_signal = stop_asked();
            stop.send_replace(true);
            output::note(
                "undoing the faults and writing the report; interrupt again to quit at once",
            );
            second_signal.await
        };
        let kept = tokio::select! {
            kept = Box::pin(rehearsed) => kept?,
            asked = signals => asked.map(|()| Vec::new())?,
        };
        if *stop.borrow() {
            let text = match kept.last() {
                Some(last) => say!("stopped on request; the last report is {}", last.html),
                None => {
                    "stopped on request; no report was written for the drill in progress".to_owned()
                }
            };
            bail!(Coded {
                reason: "STOPPED",
                text,
                hint: "check that the cluster is healthy: `cluster status`"
            });
        }
        Ok(page(&kept, store.left_out(), &self.reports))
    }

    fn places(&self) -> Result<Vec<Place>> {
        if let Some(path) = &self.target {
            let target = Target::read(path)?;
            if let DrillChoice::One(drill) = self.drill
                && let Some(why) = target.cannot(drill)
            {
                bail!(not_here(drill, &why));
            }
            self.confirmed(&target)?;
            return Ok(vec![Place::Given(Box::new(target))]);
        }
        let chosen = match self.layout.as_deref() {
            Some("both") => LAYOUTS.to_vec(),
            Some(layout) => vec![layout],
            None if self.drill == DrillChoice::All => LAYOUTS.to_vec(),
            None => vec![LAYOUTS[0]],
        };
        Ok(chosen.into_iter().map(|layout| Place::Local { layout: layout.to_owned() }).collect())
    }

    /// Requires the user to confirm the cluster's name, because the drill will kill its nodes.
    fn confirmed(&self, target: &Target) -> Result<()> {
        let typed = match &self.confirm {
            Some(typed) => typed.clone(),
            None if std::io::stdin().is_terminal() => {
                output::ask(&say!(
                    "This kills processes and cuts the network of {:?}, a {} cluster.\nType its \
                     name to continue: ",
                    target.name,
                    target.layout
                ));
                let mut line = String::new();
                std::io::stdin().lock().read_line(&mut line)?;
                line.trim().to_owned()
            }
            None => bail!(Usage(say!(
                "a drill on {:?} kills its processes: give its name with --confirm",
                target.name
            ))),
        };
        if typed != target.name {
            bail!(Usage(say!(
                "{typed:?} is not the target's name {:?}: nothing was done",
                target.name
            )));
        }
        Ok(())
    }

    /// Runs one drill. A drill that has started always produces a report, even if it fails.
    async fn rehearse(
        &self,
        drill: Drill,
        place: &Place,
        previous: &str,
        setting: &Setting<'_>,
    ) -> Outcome {
        let mut conditions = Conditions::here(self.runs, previous);
        conditions.plan = Plan::of(drill, place.layout());
        conditions.plan.document = self.document.clone().unwrap_or_default();
        match place {
            Place::Given(target) => {
                if let Some(why) = target.cannot(drill) {
                    return Outcome::LeftOut(why);
                }
                conditions.target = target.name.clone();
                conditions.layout = target.layout.clone();
                conditions.rtt_ms = target.rtt_ms;
                conditions.plan.participants = target.participants();
                // This drill replaces nodes, so it runs once.
                if drill.uses_up_nodes(&target.layout) {
                    conditions.runs = 1;
                }
                announce(drill, &conditions);
                let session = async {
                    // The cluster may have changed since the previous drill.
                    registry_drill::record::compare(target).await?;
                    let target = (**target).clone();
                    Session::rehearsed(drill, target, conditions.runs, setting).await
                };
                let (mut sessions, mut failures) = (Vec::new(), Vec::new());
                note(session.await, &mut sessions, &mut failures);
                let report = DrillReport::of(drill, conditions, sessions, failures);
                Outcome::Rehearsed(Box::new(report.signed_at(target, output::note).await))
            }
            Place::Local { layout } => {
                conditions.target = registry_drill::signature::LOCAL.to_owned();
                conditions.layout = layout.clone();
                conditions.rtt_ms = Some(self.round_trip_ms());
                announce(drill, &conditions);
                self.on_local_clusters(drill, conditions, setting).await
            }
        }
    }

    /// Runs a drill on local clusters. The last cluster keeps running until one of its nodes has
    /// signed the report.
    async fn on_local_clusters(
        &self,
        drill: Drill,
        mut conditions: Conditions,
        setting: &Setting<'_>,
    ) -> Outcome {
        let (clusters, runs) = match drill.uses_up_nodes(&conditions.layout) {
            true => (self.runs, 1),
            false => (1, self.runs),
        };
        let (mut sessions, mut failures) = (Vec::new(), Vec::new());
        let mut last: Option<(Local, Target)> = None;
        for _ in (0..clusters).take_while(|started| *started == 0 || !*setting.stop.borrow()) {
            if let Some((before, _)) = last.take() {
                before.stop().await;
            }
            let (local, target) = match self.local_cluster(&conditions.layout).await {
                Ok(started) => started,
                Err(error) => {
                    note(Err(error), &mut sessions, &mut failures);
                    continue;
                }
            };
            if let Some(why) = target.cannot(drill) {
                local.stop().await;
                return Outcome::LeftOut(why);
            }
            let session = Session::rehearsed(drill, target.clone(), runs, setting).await;
            conditions.plan.participants = target.participants();
            note(session, &mut sessions, &mut failures);
            last = Some((local, target));
        }
        let mut report = DrillReport::of(drill, conditions, sessions, failures);
        if let Some((local, target)) = last {
            report = report.signed_at(&target, output::note).await;
            local.stop().await;
        }
        Outcome::Rehearsed(Box::new(report))
    }

    async fn local_cluster(&self, layout: &str) -> Result<(Local, Target)> {
        let local =
            Local::start(layout, self.round_trip_ms(), &self.reports.join("cluster"), output::note)
                .await?;
        let target = local.target()?;
        Ok((local, target))
    }

    fn round_trip_ms(&self) -> u64 {
        self.rtt.map_or(self.rtt_ms, |rtt| rtt.ms().unsigned_abs())
    }

    fn evidence(&self) -> Evidence<'_> {
        let (peer_ca, newest) = (self.peer_ca.as_deref(), self.newest.as_deref());
        Evidence { folder: &self.reports, peer_ca, newest }
    }

    fn verify(&self) -> Result<Page> {
        let authority = self.peer_ca.as_deref().map(PeerAuthority::from_file).transpose()?;
        let mut are_local = true;
        let verified =
            registry_drill::chain::follow(&self.reports, authority.as_ref(), |_, report, _| {
                are_local &= report["target"] == registry_drill::signature::LOCAL;
            })?;
        verified.require_newest(self.newest.as_deref())?;
        if authority.is_none() && !are_local {
            let why = "the folder has reports of a real cluster, and anyone can sign a report with \
                       a CA of their own: give the cluster's CA with --peer-ca";
            return Err(Usage(why.to_owned()).into());
        }
        let record = Record::default()
            .with("reports", verified.reports)
            .with("signed_reports", verified.signed)
            .with("newest_sha256", verified.newest_sha256);
        Ok(Page::default()
            .with_headline("every report is unchanged, and no report is missing".to_owned())
            .one(record))
    }
}

fn announce(drill: Drill, conditions: &Conditions) {
    let Conditions { target, layout, runs, .. } = conditions;
    output::note(&say!("drill {}, layout {layout}, cluster {target}, runs: {runs}", drill.name()));
}

fn not_here(drill: Drill, why: &str) -> Usage {
    Usage(say!("{} cannot run on this cluster: {why}; nothing was done", drill.name()))
}

fn left_out(drill: Drill, place: &Place, why: String) -> LeftOut {
    let layout = place.layout().to_owned();
    output::note(&say!("skipping the drill {} for the layout {layout}: {why}", drill.name()));
    LeftOut { name: drill.name(), layout, why }
}

fn note(session: Result<Session>, sessions: &mut Vec<Session>, failures: &mut Vec<String>) {
    match session {
        Ok(session) => sessions.push(session),
        Err(error) => {
            output::note(&say!("  failed: {error:#}"));
            failures.push(format!("{error:#}"));
        }
    }
}

fn page(
    kept: &[registry_drill::chain::StoredReport],
    left_out: &[LeftOut],
    reports: &Path,
) -> Page {
    let failed: Vec<&str> =
        kept.iter().filter(|kept| !kept.line.passed).map(|kept| kept.line.name).collect();
    let headline = match (failed.len(), kept.len()) {
        (0, 0) => "no drill took place".to_owned(),
        (0, 1) => "the drill passed".to_owned(),
        (0, all) => say!("all {all} drills passed"),
        (failed, all) => say!("{failed} of {all} drills failed"),
    };
    let headline = match left_out.len() {
        0 => headline,
        count => say!("{headline}; {count} skipped"),
    };
    let optional = |ms: Option<u64>| ms.map_or_else(String::new, |ms| ms.to_string());
    let lines = kept.iter().map(|kept| {
        let line = &kept.line;
        Record::default()
            .with("name", line.name)
            .with("layout", line.layout.as_str())
            .with("runs", line.runs)
            .with_words("rto_ms_p50", line.rto_ms_p50, optional(line.rto_ms_p50))
            .with_words("rto_ms_p99", line.rto_ms_p99, optional(line.rto_ms_p99))
            .with("rpo_entries", line.rpo_entries)
            .with("acknowledged_lost", line.acknowledged_lost)
            .with("split_brain_writes", line.split_brain_writes)
            .with("alerts_evaluated", line.alerts_evaluated)
            .with("passed", line.passed)
            .with_wide("report", kept.html.as_str())
    });
    let not_done = left_out.iter().map(|of| {
        Record::default()
            .with("name", of.name)
            .with("layout", of.layout.as_str())
            .with("why", of.why.as_str())
    });
    let newest = kept.last().map_or("", |kept| kept.sha256.as_str());
    let record = Record::default()
        .with("reports", reports.display().to_string())
        .with("newest_sha256", newest);
    let mut page = Page::default().with_headline(headline).many("drills", lines.collect());
    if !left_out.is_empty() {
        page = page.many("left_out", not_done.collect());
    }
    let page = page.one(record);
    if kept.is_empty() {
        let text = "no drill took place: all drills were skipped".to_owned();
        let hint = "check which commands or nodes are missing from the target file: `registryctl \
             runbook drills`"
            .to_owned();
        return page.with_alarm(Alarm { text, exit_code: exit::OTHER, hint });
    }
    if failed.is_empty() {
        return page;
    }
    let why = kept.iter().flat_map(|kept| kept.failures.iter().map(String::as_str));
    let text = format!("{}: {}", failed.join(", "), why.collect::<Vec<&str>>().join("; "));
    let hint = "open the report; `registryctl runbook drills` describes the expected result of each \
         drill";
    let hint = hint.to_owned();
    page.with_alarm(Alarm { text, exit_code: exit::OTHER, hint })
}
