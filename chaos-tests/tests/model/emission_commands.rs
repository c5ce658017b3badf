//! Random markets with installations, declarations, factors and measures. The module `markets`
//! requires the other commands about emissions, which the default workload sends.

use registry_chaos_tests::model::{Failure, Model, Planted, Run, Workload, without_sentence};
use registry_ledger::{
    AccountId, BankId, Command, ComplianceYear, Date, EmissionsCommand, Entry, LedgerTime, Measure,
    Reason, Request,
};

use crate::allowance_reversals::play_until_covered;
use crate::markets::{CHECK_EVERY, COMMANDS_PER_SEED};

const NOBODY: AccountId = AccountId(4_000_000);

const CASES: &[&str] = &[
    "Declare: done",
    "Declare: SIGNATURE_NEEDED",
    "Declare: UNKNOWN_INSTALLATION",
    "Declare: MONTH_DECLARED",
    "Declare: FUTURE_DAY",
    "Declare: MALFORMED",
    "Declare: OUT_OF_RANGE",
    "Declare: FIELD_MISSING",
    "declaration: jump",
    "SetFactor: done",
    "SetFactor: PERIOD_REVERSED",
    "SetFactor: OUT_OF_RANGE",
    "SetIntensityConsent: done",
    "RecordMeasure: done",
    "RecordMeasure: UNKNOWN_INSTALLATION",
    "certify Intensity: done",
    "certify Intensity: NO_CONSENT",
    "certify Intensity: NO_FIGURES",
    "certify Measure: done",
    "certify Measure: UNKNOWN_MEASURE",
    "certify Measure: NO_FIGURES",
];

fn compare_market(seed: u64, model: Model) -> Result<Vec<String>, Box<Failure>> {
    let mut run = Run::new(seed, model, CHECK_EVERY).with_workload(Workload::with_emissions(seed));
    Ok(run.play(COMMANDS_PER_SEED)?.keys().cloned().collect())
}

#[test]
fn a_few_markets_record_the_emission_figures_that_the_naive_model_expects() {
    let seeds = play_until_covered(CASES, |seed| {
        // The replay command that a failure displays would use the default workload.
        compare_market(seed, Model::new()).unwrap_or_else(|failure| {
            let Failure { command_number, entry, difference, .. } = *failure;
            panic!("seed {seed}, command {command_number}: {difference}\n  {entry:?}")
        })
    });
    for planted in Planted::OF_EMISSIONS {
        let differs = |seed| compare_market(seed, Model::with_planted(planted)).is_err();
        assert!(seeds.clone().any(differs), "{planted:?} was not noticed");
    }
}

/// The upgrade test sends these commands for an account that does not exist.
#[test]
fn a_few_emission_commands_are_refused_as_the_model_expects() {
    let mut run = Run::new(1, Model::new(), u64::MAX);
    run.play(500).unwrap_or_else(|failure| panic!("{failure}"));
    let (mut model, mut ledger) = (run.state().0.clone(), run.state().1.clone());

    let (account, year) = (NOBODY, ComplianceYear::from_year(2025).unwrap());
    let measure = Measure {
        installation: "Unit 1".to_owned(),
        description: "Retrofit".to_owned(),
        patent: String::new(),
        start: Date::from_yyyymmdd(20_260_301).unwrap(),
        base_year: year,
    };
    let declare = EmissionsCommand::Declare { account, year, file_sha256: [7; 32], months: vec![] };
    let consent = EmissionsCommand::SetIntensityConsent { account, bank: BankId(102), until: None };
    // The first two requests have the same id, because a missing signature does not use up the id.
    let requests = [
        ("first", declare, Reason::SignatureNeeded),
        ("first", consent, Reason::UnknownAccount),
        ("second", EmissionsCommand::RecordMeasure { account, measure }, Reason::UnknownAccount),
    ];
    for (number, (id, command, reason)) in (1_u8..).zip(requests) {
        let (id, fingerprint) = (id.to_owned(), [number; 32]);
        let entry = Entry {
            term: 9,
            log_index: 1_000_000 + u64::from(number),
            proposed_at: LedgerTime(0),
            salt: [7; 32],
            actor: format!("firm/{}", account.0),
            request: Some(Request::new(id, fingerprint)),
            command: Command::Emissions(command),
        };
        let found = without_sentence(ledger.apply(&entry));
        assert_eq!(model.apply(&entry), found);
        assert_eq!(found.outcome.unwrap_err().reason, reason);
    }
}
