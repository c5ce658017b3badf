//! The random markets send no command about emission figures, but the upgrade test does. The naive
//! model must therefore give the ledger's result for them.

use registry_chaos_tests::model::{Model, Run, without_sentence};
use registry_ledger::{
    AccountId, BankId, Command, ComplianceYear, Date, EmissionsCommand, Entry, LedgerTime, Measure,
    RULES_KNOWN, Reason, Request,
};

const NOBODY: AccountId = AccountId(4_000_000);

#[test]
fn a_few_emission_commands_are_refused_as_the_model_expects() {
    let mut runs = (1..100).map(|seed| {
        let mut run = Run::new(seed, Model::new(), u64::MAX);
        run.play(500).unwrap_or_else(|failure| panic!("{failure}"));
        run
    });
    let run = runs.find(|run| run.state().1.rules_version() == RULES_KNOWN).unwrap();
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
            request: Some(Request { id, fingerprint, canonical: None, signed: None }),
            command: Command::Emissions(command),
        };
        let found = without_sentence(ledger.apply(&entry));
        assert_eq!(model.apply(&entry), found);
        assert_eq!(found.outcome.unwrap_err().reason, reason);
    }
}
