//! Random installations, declarations, factors and certificates go through the ledger, and the
//! auditor must arrive at the same flags and intensities. The ledger computes with decimals of 28
//! digits, and the auditor with integers.

use std::collections::BTreeMap;

use registry_audit::{Auditor, EventKind as What};
use registry_chaos_tests::model::Rng;
use registry_client::proof::{KeyKind, NamedKey, PublicKey};
use registry_ledger::{
    AccountId, Activity, Approval, CertificateSubject, ClusterCommand, Command, ComplianceStep,
    ComplianceYear, EmissionsCommand, Entry, Factor, Figure, FileCommand, FileHeader, FirmRow,
    Genesis, Installation, InstallationClass, IntensityPeriod, Ledger, LedgerTime, Measure, Member,
    MonthFigures, ProofCommand, ProvinceCode, Quantity, RULES_KNOWN, Receipt,
};
use sha2::{Digest as _, Sha256};

use crate::audited::{FIRST_ID, failover_with_override, file_approval_bytes};
use crate::signing;

const FIRM: &str = "firm/1";
const ACCOUNT: AccountId = AccountId(1);
const OFFICER: &str = "registry/officer-1";
/// 2026-01-15. Time then advances by up to four days with each command.
const START_MS: i64 = 1_768_435_200_000;
const NAMES: [&str; 4] = ["Unit 1", "UNIT1", "二号", "三号"];
const FACTORS: [&str; 6] = [
    "benchmark/coal-large",
    "benchmark/gas",
    "heat-benchmark/coal",
    "heat-benchmark/gas",
    "balance/steel",
    "balance/cement",
];

/// One firm's ledger, and its auditor.
struct Books {
    seed: u64,
    rng: Rng,
    ledger: Ledger,
    auditor: Auditor,
    log_index: u64,
    now_ms: i64,
    measures: Vec<u64>,
    /// The number of times that each flag and each basis of an intensity occurred.
    cases: BTreeMap<String, u64>,
}

impl Books {
    fn new(seed: u64) -> Self {
        let mut books = Self {
            seed,
            rng: Rng::new(seed),
            ledger: Ledger::new(),
            auditor: Auditor::default(),
            log_index: 0,
            now_ms: START_MS,
            measures: Vec::new(),
            cases: BTreeMap::new(),
        };
        let city = |name: &str, first: u64| {
            let member = |node_id| Member { node_id, storage_id: [7; 16] };
            (name.into(), (first..first + 3).map(member).collect())
        };
        let cities = vec![city("shanghai", 11), city("wuhan", 21)];
        let genesis = Genesis { cluster_id: "model".into(), layout: "dual-city".into(), cities };
        books.apply("operator/1", Command::Genesis(genesis)).unwrap();
        for rules_version in 2..=RULES_KNOWN {
            let activation = ClusterCommand::ActivateRules { rules_version, document: "d".into() };
            books.approve(Command::Cluster(activation)).unwrap();
        }
        let key = |kind, byte| NamedKey::new("model", kind, PublicKey([byte; 32])).unwrap();
        let (log, witness) = (key(KeyKind::Log, 1), key(KeyKind::Cosigner, 2));
        let text = format!("log {log}\nwitness one {witness}\nquorum one\n");
        books
            .approve(Command::Proof(ProofCommand::SetPolicy { origin: "model".into(), text }))
            .unwrap();
        books
    }

    /// Applies a command, signed if it is a declaration, and audits its events.
    fn apply(&mut self, actor: &str, command: Command) -> Option<Receipt> {
        self.log_index += 1;
        let mut entry = Entry {
            term: 1,
            log_index: self.log_index,
            proposed_at: LedgerTime(self.now_ms),
            salt: [1; 32],
            actor: actor.to_owned(),
            request: None,
            command,
        };
        if matches!(entry.command, Command::Emissions(EmissionsCommand::Declare { .. })) {
            entry = signing::signed(&entry, "model", self.log_index.to_string()).unwrap();
        }
        let outcome = self.ledger.apply(&entry).outcome;
        self.ledger.seal();
        for stored in self.ledger.take_events() {
            let event = self.auditor.read(&stored.bytes).unwrap();
            if let Err(finding) = self.auditor.take(&stored.bytes, &event, &[]) {
                panic!("seed {}: {finding}\n{event:?}", self.seed);
            }
            let cases = match event.what {
                What::EmissionsDeclared { declarations, .. } => {
                    let flags = declarations.iter().flat_map(|it| &it.flags);
                    flags.map(ToString::to_string).collect()
                }
                What::IntensityCertified { classes, .. } => classes
                    .iter()
                    .map(|it| format!("{} {}", it.class, it.period.verified))
                    .collect(),
                What::MeasureRecorded { .. } => {
                    self.measures.push(event.number);
                    Vec::new()
                }
                what => vec![what.name().to_owned()],
            };
            for case in cases {
                *self.cases.entry(case).or_default() += 1;
            }
        }
        outcome.ok()
    }

    fn approve(&mut self, command: Command) -> Option<Receipt> {
        let content =
            file_approval_bytes(&command).unwrap_or_else(|| format!("{command:?}").into());
        let propose = Command::Propose { content: content.clone(), time_to_live_ms: 1_000 };
        let Receipt::Proposed { proposal, .. } = self.apply("registry/officer-2", propose)? else {
            return None;
        };
        let content_sha256 = Sha256::digest(&content).into();
        let content = Some((content, Box::new(command)));
        self.apply(OFFICER, Command::Approve(Approval { proposal, content_sha256, content }))
    }

    fn apply_file(&mut self, step: ComplianceStep, row: FirmRow) {
        let (province, event) = (ProvinceCode::from_code(42).unwrap(), self.ledger.next_event());
        let (year, document) = (self.year(), format!("decision {event}"));
        let header =
            FileHeader { province, step, year, document, file_sha256: [1; 32], row_count: 1 };
        let rows = vec![FirmRow { uscc: "91330100799655058B".into(), ..row }];
        self.apply(OFFICER, Command::File(FileCommand::Begin(header.clone()))).unwrap();
        let file = self.ledger.files_after(province, 0).next_back().unwrap().id;
        self.apply(OFFICER, Command::File(FileCommand::Upload { province, file, part: 1, rows }))
            .unwrap();
        let rows_sha256 = self.ledger.compliance_file(province, file).unwrap().rows_sha256;
        self.approve(Command::File(FileCommand::Approve { file, header, rows_sha256 })).unwrap();
        self.apply("node/11", Command::ExpireDue).unwrap();
    }

    fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        *self.rng.pick(from).unwrap()
    }

    fn year(&mut self) -> ComplianceYear {
        ComplianceYear::from_year(self.pick(&[2024, 2025, 2026])).unwrap()
    }

    fn month(&mut self) -> u32 {
        self.pick(&[1, 1, 2, 3, 11, 12, 12])
    }

    /// Returns a figure of any size. Most figures are small round numbers, which hit the thresholds
    /// of flags and the ties of rounding exactly.
    fn figure(&mut self) -> Figure {
        let text = match self.rng.below(10) {
            0 => self.pick(&["0", "0.000001", "9999999999.999999"]).to_owned(),
            1..4 => format!("{}.{:06}", self.rng.below(100_000), self.rng.below(1_000_000)),
            _ => self.pick(&["1", "2", "3", "5", "8", "25", "32", "20000"]).to_owned(),
        };
        Figure::parse(&text, "figure").unwrap()
    }

    fn activity(&mut self, class: InstallationClass) -> Activity {
        let is_unit = class.sector() == registry_ledger::Sector::Power;
        let heat = if is_unit && self.rng.chance(60) { self.figure() } else { Figure::ZERO };
        let (emissions, output) = (self.figure(), self.figure());
        Activity { emissions, output, heat, hours: Figure::ONE, exemption: String::new() }
    }

    fn list_installation(&mut self) {
        let installation = Installation {
            name: self.pick(&NAMES).into(),
            class: self.pick(&InstallationClass::ALL),
            capacity: self.figure(),
            is_retired: self.rng.chance(20),
        };
        let row = FirmRow {
            name: "Firm".into(),
            installations: vec![installation],
            signing_key: Some(signing::key_of(FIRM).public().0),
            ..FirmRow::default()
        };
        self.apply_file(ComplianceStep::Emitters, row);
    }

    fn verify(&mut self) {
        let mut installations = self.ledger.installations_of(ACCOUNT).to_vec();
        installations.retain(|_| self.rng.chance(80));
        let (mut verified, mut sum) = (Vec::new(), Figure::ZERO);
        for Installation { name, class, .. } in installations {
            let activity = self.activity(class);
            if !matches!(class, InstallationClass::Sintering | InstallationClass::Ironmaking) {
                sum = sum + activity.emissions;
            }
            verified.push((name, activity));
        }
        // Some totals are too far from the sum, so that the installations' figures do not count.
        let quantity = Quantity(sum.tonnes().0 + self.rng.between(0, 2).pow(4));
        let report_sha256 = Some([2; 32]);
        let row = FirmRow { quantity, report_sha256, verified, ..FirmRow::default() };
        self.apply_file(ComplianceStep::VerifiedEmissions, row);
    }

    fn declare(&mut self) {
        let (year, mut months) = (self.year(), Vec::new());
        for Installation { name, class, .. } in self.ledger.installations_of(ACCOUNT).to_vec() {
            for month in [self.pick(&[2, 3, 12]), self.pick(&[1, 11])] {
                let earlier = self.ledger.declarations(ACCOUNT, year).into_iter();
                let mut own =
                    earlier.filter(|it| it.month == month && it.figures.installation == name);
                let corrects = own.next_back().map_or(0, |it| it.number);
                drop(own);
                let (installation, activity) = (name.to_lowercase(), self.activity(class));
                months.push(MonthFigures { installation, month, activity, corrects });
            }
        }
        let declare =
            EmissionsCommand::Declare { account: ACCOUNT, year, file_sha256: [3; 32], months };
        self.apply(FIRM, Command::Emissions(declare));
    }

    fn certify(&mut self) {
        let (account, year) = (ACCOUNT, self.year());
        let subject = match self.rng.pick(&self.measures).copied().filter(|_| self.rng.chance(25)) {
            Some(measure) => CertificateSubject::Measure { account, measure, year },
            None => {
                let (first_month, last_month, base_year) =
                    (self.month(), self.month(), self.year());
                let period = IntensityPeriod { year, first_month, last_month, base_year };
                CertificateSubject::Intensity { account, period }
            }
        };
        self.apply(FIRM, Command::Proof(ProofCommand::Certify(subject)));
    }

    fn play(&mut self) {
        self.now_ms += self.rng.between(0, 4 * 86_400_000);
        match self.rng.below(40) {
            0..2 => self.list_installation(),
            2..4 => self.verify(),
            4 => {
                let (name, source) = (self.pick(&FACTORS).into(), "source".into());
                let (first_year, last_year, value) = (self.year(), self.year(), self.figure());
                let factor = Factor { name, first_year, last_year, value, source };
                self.approve(Command::Emissions(EmissionsCommand::SetFactor(factor)));
            }
            5 => {
                let measure = Measure {
                    installation: self.pick(&NAMES).into(),
                    description: "new burners".into(),
                    patent: String::new(),
                    start: registry_ledger::Date::from_ymd(2025, 3, 1).unwrap(),
                    base_year: self.year(),
                };
                let record = EmissionsCommand::RecordMeasure { account: ACCOUNT, measure };
                self.apply(FIRM, Command::Emissions(record));
            }
            6..12 => self.declare(),
            _ => self.certify(),
        }
    }
}

#[test]
fn the_auditor_recomputes_the_ledgers_flags_and_intensities() {
    let mut cases = BTreeMap::<String, u64>::new();
    let first = std::env::var("REGISTRY_MODEL_SEED").map_or(1, |seed| seed.parse().unwrap());
    for seed in first..first + 30 {
        let mut books = Books::new(seed);
        for _ in 0..400 {
            books.play();
        }
        for (case, count) in books.cases {
            *cases.entry(case).or_default() += count;
        }
    }
    let classes = ["coal-large", "gas", "clinker", "steelworks", "ironmaking", "potline"];
    let bases =
        classes.iter().flat_map(|class| [format!("{class} true"), format!("{class} false")]);
    let others = ["LATE", "ABOVE_CAPACITY", "INTENSITY", "JUMP", "FactorSet", "MeasureCertified"];
    let wanted = bases.chain(others.map(String::from));
    let missing: Vec<_> = wanted.filter(|case| !cases.contains_key(case)).collect();
    assert!(missing.is_empty(), "never occurred: {missing:?} of {cases:?}");
}

#[test]
fn after_a_failover_with_an_override_no_measure_has_an_id_that_a_rival_assigns() {
    let mut books = Books::new(1);
    // The firm's account gets its number before the failover.
    books.list_installation();
    books.apply("node/11", failover_with_override(books.log_index)).unwrap();
    (0..400).for_each(|_| books.play());
    let ids: Vec<u64> = books.ledger.measures_of(ACCOUNT).map(|(id, _)| id).collect();
    assert!(!ids.is_empty(), "no measure was recorded");
    assert_eq!(ids, Vec::from_iter(books.measures.iter().map(|event| FIRST_ID + event)));
}
