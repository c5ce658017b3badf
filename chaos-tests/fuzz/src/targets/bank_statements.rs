//! Bank statements in every format. A statement that is accepted agrees with its own balances, and
//! its references fit the ledger.

use std::path::Path;

use registry_bank_statements::file;
use registry_bank_statements::statement::{REFERENCE_LIMIT_BYTES, Statement};
use registry_support::reporter::Reporter;

fn read(bytes: &[u8]) -> anyhow::Result<Vec<Statement>> {
    file::parse(Path::new("statement"), bytes, &mut Vec::new(), Reporter::SILENT)
}

pub(super) fn run(bytes: &[u8]) {
    for Statement { balances, entries, .. } in read(bytes).into_iter().flatten() {
        for reference in entries.iter().filter_map(|entry| entry.reference.as_ref()) {
            assert!((1..=REFERENCE_LIMIT_BYTES).contains(&reference.len()), "{reference:?}");
        }
        if let Some(balances) = balances {
            let booked = entries.iter().filter(|it| it.is_final && it.currency == "CNY");
            let moved: i64 = booked.map(|entry| entry.fen).sum();
            assert_eq!(balances.opening_fen + moved, balances.closing_fen, "{entries:?}");
        }
    }
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    macro_rules! samples {
        ($($name:literal),+) => {
            vec![$(include_bytes!(
                concat!("../../../../client/office/bank-statements/src/testdata/", $name)
            ).to_vec()),+]
        };
    }
    let seeds = samples!(
        "camt.053.001.02.xml",
        "camt.053.001.08.xml",
        "camt.054.001.02.xml",
        "camt.054.001.08.xml",
        "statement-en.csv",
        "statement-zh.csv",
        "statement.xls"
    );
    assert!(seeds.iter().all(|seed| read(seed).is_ok()), "a sample is refused");
    seeds
}
