//! Disables one financial control at a time, and prints the property that a coalition then violates.
//!
//! ```text
//! cargo test --locked -p registry-ledger --features planted --test ledger -- disabled_fixes --nocapture
//! ```

use registry_ledger::planted::{self, Fix};

use super::{Coalition, run, seeds};

const SEEDS_LIMIT: u64 = 500;
const COALITIONS: [Coalition; 5] = [
    Coalition::OneOfficer,
    Coalition::TwoFirms,
    Coalition::FirmAndBank,
    Coalition::FirmAndInsiders,
    Coalition::FirmAndInsurer,
];

#[test]
fn a_property_is_violated_without_each_fix() {
    let mut missed = Vec::new();
    println!(
        "{:<28} {:<16} {:<16} {:>4}  what happened",
        "disabled fix", "property", "coalition", "seed"
    );
    for fix in Fix::ALL {
        planted::disable(Some(*fix));
        let mut runs = seeds(SEEDS_LIMIT).flat_map(|seed| COALITIONS.map(|it| (it, seed)));
        let found = runs.find_map(|(it, seed)| Some((it, seed, run(it, seed).err()?)));
        planted::disable(None);
        let Some((coalition, seed, violation)) = found else {
            missed.push(fix);
            continue;
        };
        assert!(
            run(coalition, seed).is_ok(),
            "{coalition:?} violates a property even with {fix:?}\nreplay: COALITION_SEED={seed} \
             make test-rules ARGS=_no_property"
        );
        let what = violation.details.split(", after ").next().unwrap();
        let (fix, coalition) = (format!("{fix:?}"), format!("{coalition:?}"));
        println!("{fix:<28} {:<16} {coalition:<16} {seed:>4}  {what}", violation.property);
    }
    assert!(missed.is_empty(), "no property is violated without {missed:?}");
}
