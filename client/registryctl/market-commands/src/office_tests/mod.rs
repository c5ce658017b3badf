//! Presents known tables in random office styles to every import. `docs/internals/reliability.md`
//! describes the method under "Office files".

mod containers;
mod imports;
mod known;
mod sheet;
mod styles;
mod traps;
mod xls;

use registry_core::random::Random;

use self::containers::Container;
use self::known::{KnownTable, TABLES};
use self::sheet::Sheet;

fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[random.below(choices.len())]
}

fn chance(random: &mut Random, per_cent: usize) -> bool {
    random.below(100) < per_cent
}

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().expect("a whole number"))
}

#[derive(Debug, Default)]
struct Tally {
    ordinary: u64,
    read: u64,
    read_after_confirmation: u64,
    refused: u64,
    traps: u64,
    traps_stopped: u64,
    misread: u64,
}

/// Presents a table in one style. If the file is read, presents it again with a trap.
fn present(table: &KnownTable, expected: &str, seed: u64, tally: &mut Tally) -> Option<String> {
    let random = &mut Random::new(seed, table.title);
    let container = Container::choose(random);
    let mut sheet = styles::lay_out(table, random);
    let read =
        |sheet: &Sheet, confirmed| imports::read(table.import, &container.save(sheet), confirmed);
    let misread = |sheet: &Sheet, how: &str, found: &str| {
        let text = containers::delimited(sheet, b',');
        format!("MISREAD {container:?} {how}\n{text}found    {found}\nexpected {expected}")
    };
    tally.ordinary += 1;
    let first = read(&sheet, false);
    match (first.clone().or_else(|_| read(&sheet, true)), first) {
        (Ok(found), _) if found != expected => {
            tally.misread += 1;
            return Some(misread(&sheet, "without a trap", &found));
        }
        (Ok(_), Ok(_)) => tally.read += 1,
        (Ok(_), Err(why)) => {
            tally.read_after_confirmation += 1;
            return Some(format!("{container:?} needs confirmation: {why}"));
        }
        (Err(why), _) => {
            tally.refused += 1;
            return Some(format!("{container:?} is refused: {why}"));
        }
    }
    let trap = traps::set(&mut sheet, table, container, random);
    tally.traps += 1;
    match read(&sheet, false) {
        Err(_) => tally.traps_stopped += 1,
        Ok(found) if trap.keeps_meaning() && found == expected => {}
        Ok(found) => {
            tally.misread += 1;
            return Some(misread(&sheet, &format!("with {trap:?}"), &found));
        }
    }
    None
}

#[test]
#[expect(clippy::print_stdout, reason = "the figures are a result of the test")]
fn no_office_file_is_misread_and_nine_in_ten_are_read_unedited() {
    let (first, count) = (setting("OFFICE_SEED", 1), setting("OFFICE_SEEDS", 20));
    let mut tally = Tally::default();
    for table in TABLES {
        let (import, before) = (table.import, tally.read);
        let expected = imports::read(import, table.plain().as_bytes(), false).expect(import);
        for seed in first..first + count {
            if let Some(finding) = present(table, &expected, seed, &mut tally) {
                println!("{import}, seed {seed}: {finding}");
            }
        }
        println!("{import}: {} of {count} read", tally.read - before);
    }
    println!(
        "{tally:?}\nReplay: OFFICE_SEED={first} OFFICE_SEEDS={count} \
         cargo test -p registry-market-commands office_tests -- --nocapture"
    );
    assert_eq!(tally.misread, 0);
    assert!(tally.read * 10 >= tally.ordinary * 9, "{tally:?}");
}
