#[path = "../../../../../operations/drill/src/test_signer.rs"]
mod test_signer;

use std::fs;

use registry_command_context::exit;
use registry_drill::drills::Drill;
use registry_drill::signature::{KEY, Signature, report_sha256};
use registry_pki as pki;
use serde_json::{Value, json};
use tempfile::TempDir;

use self::test_signer::sign;
use super::*;

const CLUSTER: &str = "production";

/// A folder of reports that a node of one CA has signed.
struct Archive {
    root: TempDir,
    newest: String,
    reports: usize,
}

fn report(name: &str, rto_ms: u64) -> Value {
    let measure = json!({
        "event": name, "runs": 3, "rto_ms_p99": rto_ms + 7, "rto_own_ms_p50": rto_ms / 2,
        "rto_own_ms_p99": rto_ms, "limit_ms_p50": null, "limit_ms_p99": 1_000,
    });
    json!({
        "format": 1, "name": name, "layout": "dual-city", "rtt_ms": null, "passed": true,
        "failures": [], "measures": [measure], "acknowledged": 100, "acknowledged_lost": 0,
        "rpo_entries": 0, "split_brain_writes": 0, "alerts_evaluated": true,
    })
}

fn changed(mut report: Value, changes: Value) -> Value {
    for (key, value) in changes.as_object().expect("an object") {
        report[key] = value.clone();
    }
    report
}

fn period(from: &str, to: &str) -> ReadinessOptions {
    let day = |text: &str| Some(text.parse().expect("a date"));
    ReadinessOptions { from: day(from), to: day(to), out: None }
}

fn always() -> ReadinessOptions {
    period("2000-01-01", "2999-12-31")
}

impl Archive {
    fn new() -> Self {
        let root = tempfile::tempdir().expect("a folder");
        pki::init(&root.path().join("pki"), &pki::Layout::dual_city()).expect("certificates");
        Self { root, newest: String::new(), reports: 0 }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    /// Appends a report to the chain. A node of `cluster` signs it, if there is a cluster.
    fn add_from(&mut self, cluster: Option<&str>, mut report: Value) {
        report["previous_sha256"] = self.newest.clone().into();
        if let Some(cluster) = cluster {
            sign(&self.path("pki"), cluster, &mut report);
        }
        self.reports += 1;
        let (file, text) = (format!("{}.json", self.reports), report.to_string());
        fs::write(self.path(&file), &text).expect("a report");
        fs::write(self.path(&file).with_extension("html"), "").expect("a page");
        let sha256 = chain::sha256(text.as_bytes());
        let link = json!({
            "file": file, "sha256": sha256, "html_sha256": chain::sha256(b""),
            "previous_sha256": self.newest,
        });
        let before = fs::read_to_string(self.path(chain::CHAIN)).unwrap_or_default();
        fs::write(self.path(chain::CHAIN), format!("{before}{link}\n")).expect("a chain");
        self.newest = sha256;
    }

    fn add(&mut self, report: Value) {
        self.add_from(Some(CLUSTER), report);
    }

    fn run(&self, options: &ReadinessOptions, lang: Language) -> Result<Page> {
        let peer_ca = self.path("pki/peer-ca.pem");
        let newest = Some(self.newest.as_str());
        let evidence = Evidence { folder: self.root.path(), peer_ca: Some(&peer_ca), newest };
        options.run(&evidence, Some(lang))
    }

    fn html(&self, lang: Language) -> String {
        let out = self.path(lang.code());
        self.run(&ReadinessOptions { out: Some(out.clone()), ..always() }, lang).expect("a report");
        fs::read_to_string(out).expect("a page")
    }

    /// Asserts that the command fails with this exit code and text, and writes no page.
    fn assert_refused(&self, options: ReadinessOptions, code: u8, why: &str) {
        let options = ReadinessOptions { out: Some(self.path("refused")), ..options };
        let error = self.run(&options, Language::En).expect_err(why);
        assert!(format!("{error:#}").contains(why), "{error:#}");
        assert_eq!(exit::code(&error), code, "{error:#}");
        assert!(!self.path("refused").exists());
    }
}

#[test]
fn drill_verify_trusts_no_ca_from_the_report_of_a_real_cluster() {
    for (target, is_accepted) in [("local", true), ("production", false)] {
        let mut archive = Archive::new();
        archive.add(changed(report("restore", 1), json!({ "target": target })));
        let words = ["verify".into(), "--reports".into(), archive.path("").into_os_string()];
        let (command, _): (crate::drill::DrillCommand, _) =
            registry_command_context::global::parse_with(words).expect("a command");
        assert_eq!(command.verify().is_ok(), is_accepted, "{target}");
    }
}

#[test]
fn a_period_is_ready_only_if_every_kind_of_drill_ran_and_no_drill_failed() {
    let mut archive = Archive::new();
    for drill in &Drill::ALL[1..] {
        archive.add(report(drill.name(), 200));
    }
    let page = archive.run(&always(), Language::En).expect("a report");
    assert_eq!(page.alarm().map(|alarm| alarm.exit_code), Some(exit::OTHER));
    let json = page.json();
    assert_eq!(json["not_run"], json!(["switchover"]));
    assert_eq!(json["drills"][0]["result"], "NOT_RUN");

    archive.add(report("switchover", 1_000));
    let page = archive.run(&always(), Language::En).expect("a report");
    assert_eq!(page.alarm(), None);
    let json = page.json();
    assert_eq!((&json["drills_passed"], &json["cluster_id"]), (&13.into(), &CLUSTER.into()));
    let file = json["source_reports"][10]["file"].as_str().expect("a name");
    let stored = fs::read(archive.path(file)).expect("the source report");
    assert_eq!(json["source_reports"][10]["sha256"], chain::sha256(&stored));

    archive.add(changed(report("restore", 1), json!({ "passed": false, "failures": ["x"] })));
    assert!(archive.run(&always(), Language::En).expect("a report").alarm().is_some());
}

#[test]
fn a_later_pass_does_not_hide_a_failure_or_its_figures() {
    let mut archive = Archive::new();
    let failure = json!({
        "passed": false, "failures": ["2 acknowledged writes are lost"], "acknowledged_lost": 2,
        "rpo_entries": 1,
    });
    archive.add(changed(report("switchover", 1_500), failure));
    archive.add(report("switchover", 200));
    let json = archive.run(&always(), Language::En).expect("a report").json();
    let drill = &json["drills"][0];
    assert_eq!(drill["result"], "FAILED");
    assert_eq!((&drill["drills_passed"], &drill["drills_failed"]), (&1.into(), &1.into()));
    assert_eq!(json["drill_failures"][0]["why"], "2 acknowledged writes are lost");
    assert!(json["caveats"].to_string().contains("may have ended before it measured"));
    let totals = ["acknowledged_writes", "acknowledged_lost", "rpo_entries"].map(|key| &json[key]);
    assert_eq!(totals, [200, 2, 1]);
    let worst = json!({
        "drill": "switchover", "event": "switchover", "runs": 6, "rto_own_ms_p50": 750,
        "limit_ms_p50": null, "rto_ms_p99": 1_507, "rto_own_ms_p99": 1_500, "limit_ms_p99": 1_000,
        "within_limits": false,
    });
    assert_eq!(json["recovery_times"], json!([worst]));
}

#[test]
fn a_report_that_claims_to_pass_against_its_figures_counts_as_failed() {
    let mut archive = Archive::new();
    archive.add(report("switchover", 1_001));
    for count in ["acknowledged_lost", "rpo_entries", "split_brain_writes"] {
        archive.add(changed(report("switchover", 1), json!({ count: 1 })));
    }
    let json = archive.run(&always(), Language::En).expect("a report").json();
    assert_eq!((&json["drills_passed"], &json["drills_failed"]), (&0.into(), &4.into()));
    assert_eq!(json["drill_failures"][3]["why"], "the report's result contradicts its figures");
}

#[test]
fn each_figure_is_compared_with_the_limit_of_its_own_report() {
    let mut archive = Archive::new();
    let mut older = report("leader-kill", 1_800);
    older["measures"][0]["limit_ms_p99"] = 4_000.into();
    archive.add(older);
    archive.add(report("leader-kill", 400));
    archive.add(report("drill-of-a-newer-release", 1));
    let json = archive.run(&always(), Language::En).expect("a report").json();
    let times = json["recovery_times"].as_array().expect("a list");
    let within: Vec<&Value> = times.iter().map(|row| &row["within_limits"]).collect();
    assert_eq!(within, [true; 3]);
    assert_eq!(json["drills"][13]["drill"], "drill-of-a-newer-release");
}

#[test]
fn the_date_of_the_nodes_signature_in_beijing_decides_the_period() {
    for (signed_at, date) in
        [("2026-06-30T15:59:59Z", "2026-06-30"), ("2026-06-30T16:00:00Z", "2026-07-01")]
    {
        let signature = json!({ "node": "sh-1", "signed_at": signed_at, "cluster_id": CLUSTER });
        let report = changed(report("restore", 1), json!({ "signature": signature }));
        assert_eq!(Source::parse("", report).expect("a report").date(), date);
    }
    let mut archive = Archive::new();
    archive.add(changed(report("restore", 1), json!({ "began_at": "2001-02-03T04:05:06Z" })));
    let stored = serde_json::from_slice(&fs::read(archive.path("1.json")).expect("a report"));
    let date = Source::parse("", stored.expect("JSON")).expect("a report").date();
    for (from, to, passed) in
        [(&*date, &*date, 1), ("2001-01-01", "2001-12-31", 0), ("2998-01-01", "2998-12-31", 0)]
    {
        let json = archive.run(&period(from, to), Language::En).expect("a report").json();
        assert_eq!([&json["drills_passed"], &json["reports_outside_period"]], [passed, 1 - passed]);
    }
}

#[test]
fn no_report_is_written_unless_the_whole_folder_is_verified() {
    let mut archive = Archive::new();
    archive.assert_refused(always(), 2, "contains no drill reports");
    archive.add(report("switchover", 200));
    let first_link = fs::read(archive.path(chain::CHAIN)).expect("a chain");
    archive.add(report("restore", 200));
    let whole_chain = fs::read(archive.path(chain::CHAIN)).expect("a chain");

    fs::write(archive.path(chain::CHAIN), first_link).expect("written");
    archive.assert_refused(always(), 7, "the newest report has the hash");
    fs::write(archive.path(chain::CHAIN), whole_chain).expect("written");

    let own_ca = fs::read(archive.path("pki/peer-ca.pem")).expect("a CA");
    let other_ca = fs::read(Archive::new().path("pki/peer-ca.pem")).expect("a CA");
    fs::write(archive.path("pki/peer-ca.pem"), &other_ca).expect("written");
    archive.assert_refused(always(), 7, "does not verify against the CA");
    // After a CA was replaced, one file holds the old and the new CA.
    fs::write(archive.path("pki/peer-ca.pem"), [other_ca, own_ca].concat()).expect("written");
    archive.run(&always(), Language::En).expect("one of the CAs certified the node");

    fs::write(archive.path("1.json"), "{}").expect("written");
    archive.assert_refused(period("2001-01-01", "2001-01-01"), 7, "1.json was changed");
}

#[test]
fn unsigned_incomplete_and_foreign_reports_are_refused() {
    let passed = || report("restore", 1);
    for (cluster, report, code, why) in [
        (None, passed(), 7, "no node has signed this report"),
        (Some("staging"), passed(), 2, "several clusters signed the reports of this period"),
        (Some(CLUSTER), changed(passed(), json!({ "format": 2 })), 7, "format version 2"),
        (Some(CLUSTER), changed(passed(), json!({ "rpo_entries": null })), 7, "2.json is not a"),
    ] {
        let mut archive = Archive::new();
        archive.add(passed());
        archive.add_from(cluster, report);
        archive.assert_refused(always(), code, why);
    }
}

#[test]
fn the_period_and_the_ca_are_required_and_other_drills_refuse_the_options() {
    let mut archive = Archive::new();
    archive.add(report("restore", 1));
    archive.assert_refused(ReadinessOptions::default(), 2, "needs a period");
    archive.assert_refused(period("", "2026-01-01"), 2, "needs a period");
    archive.assert_refused(period("2026-01-02", "2026-01-01"), 2, "ends before it begins");
    let evidence = Evidence { folder: archive.root.path(), peer_ca: None, newest: None };
    let error = always().run(&evidence, None).expect_err("no CA");
    assert!(error.to_string().contains("needs --peer-ca"), "{error}");
    always().require_absent().expect_err("a period");
    ReadinessOptions::default().require_absent().expect("no option");
}

#[test]
fn the_report_states_what_limits_its_figures() {
    let mut archive = Archive::new();
    archive
        .add(changed(report("city-loss", 1), json!({ "rtt_ms": 12, "alerts_evaluated": false })));
    let peer_ca = archive.path("pki/peer-ca.pem");
    let evidence = Evidence { folder: archive.root.path(), peer_ca: Some(&peer_ca), newest: None };
    let caveats = always().run(&evidence, None).expect("a report").json()["caveats"].to_string();
    for part in ["had not ended", "--newest", "emulated", "the alerts", "approval of the failover"]
    {
        assert!(caveats.contains(part), "{part}: {caveats}");
    }
    let past = archive.run(&period("2001-01-01", "2001-12-31"), Language::En).expect("a report");
    assert_eq!(past.json()["caveats"], json!([]));
}

#[test]
fn the_page_is_translated_and_shows_the_text_of_a_report_as_text() {
    let mut archive = Archive::new();
    let failure = json!({ "passed": false, "failures": ["<script><!--here-->"] });
    archive.add_from(Some("<i>"), changed(report("<u>", 1), failure));
    let (english, chinese) = (archive.html(Language::En), archive.html(Language::Zh));
    for page in [&english, &chinese] {
        assert!(page.contains("&lt;script&gt;") && page.contains(&archive.newest), "{page}");
        assert!(["<script", "<i>", "<u>", "<!--"].iter().all(|tag| !page.contains(tag)), "{page}");
    }
    assert!(english.contains("lang=\"en\"") && english.contains("Failed drills"));
    assert!(chinese.contains("lang=\"zh\"") && chinese.contains("未演练"));
    assert!(!chinese.contains(" the ") && !chinese.contains("Drill"), "{chinese}");
    let again = ReadinessOptions { out: Some(archive.path("en")), ..always() };
    archive.run(&again, Language::Zh).expect_err("an existing file is never replaced");
}
