//! Every input that ever broke a target, what the search kept, and what it begins with.

use std::fs;
use std::path::Path;

use registry_fuzz::TARGETS;

#[test]
fn no_input_of_the_corpus_breaks_its_target() {
    for target in TARGETS {
        for seed in (target.seeds)() {
            (target.run)(&seed);
        }
        let folder = Path::new("corpus").join(target.name);
        for item in fs::read_dir(&folder).expect("every target has a corpus") {
            let path = item.expect("an item").path();
            // Shown when it fails.
            eprintln!("{}", path.display());
            (target.run)(&fs::read(&path).expect("a file"));
        }
    }
}
