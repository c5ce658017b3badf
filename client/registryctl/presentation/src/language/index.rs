//! Finds the few templates of a catalogue that a text can match.
//!
//! Every cell of a table is looked up, and the catalogue has thousands of templates. Matching each
//! cell against each template would take seconds for a long report.

use super::template::Template;

/// The template of a source text, and the template that is displayed instead.
pub(super) type Entry = (Template, Template);

#[derive(Default)]
pub(super) struct Index {
    /// The entries, with the longest literal text first.
    entries: Vec<Entry>,
    /// For each entry, the byte pairs of its source template's literal text.
    pairs: Vec<u128>,
}

impl Index {
    pub(super) fn new(mut entries: Vec<Entry>) -> Self {
        entries.sort_by_cached_key(|(source, _)| std::cmp::Reverse(source.own_bytes()));
        let pairs_of = |(source, _): &Entry| {
            source.literals().fold(0, |all, literal| all | byte_pairs(literal))
        };
        Self { pairs: entries.iter().map(pairs_of).collect(), entries }
    }

    /// Returns every entry that matches `text`, and a few that do not. The most specific entry
    /// comes first.
    ///
    /// A matching text contains all of a template's literal text. It is therefore at least as long,
    /// and has all of its byte pairs.
    pub(super) fn candidates(&self, text: &str) -> impl Iterator<Item = &Entry> {
        let first = self.entries.partition_point(|(source, _)| source.own_bytes() > text.len());
        let absent = !byte_pairs(text);
        let short_enough = self.pairs[first..].iter().zip(&self.entries[first..]);
        short_enough.filter(move |(pairs, _)| *pairs & absent == 0).map(|(_, entry)| entry)
    }
}

/// Returns a Bloom filter in which each pair of adjacent bytes of `text` sets one bit.
fn byte_pairs(text: &str) -> u128 {
    let bit = |pair: &[u8]| (u32::from(pair[0]) * 31 + u32::from(pair[1])) % u128::BITS;
    text.as_bytes().windows(2).fold(0, |all, pair| all | 1 << bit(pair))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::catalogue::{SENTENCES, entries};

    fn chinese() -> Index {
        let texts = SENTENCES.iter().flat_map(|(_, file)| entries(file));
        let parsed =
            texts.filter_map(|(en, zh)| Some((Template::parse(&en)?, Template::parse(&zh)?)));
        Index::new(parsed.filter(|(en, _)| en.has_arguments()).collect())
    }

    /// Returns a text that the template matches, with `value` for each argument.
    fn filled(template: &Template, value: &str) -> String {
        let names = template.arguments();
        let arguments: Vec<_> = names.into_iter().map(|name| (name, value)).collect();
        template.filled(&arguments, str::to_owned)
    }

    #[test]
    fn each_template_is_a_candidate_for_its_own_texts() {
        let index = chinese();
        assert!(index.entries.len() > 1_000);
        for entry in &index.entries {
            for value in ["", "武汉 17"] {
                let text = filled(&entry.0, value);
                assert!(index.candidates(&text).any(|found| std::ptr::eq(found, entry)), "{text}");
            }
        }
    }

    #[test]
    fn the_candidates_give_the_same_matches_in_the_same_order_as_all_templates() {
        let index = chinese();
        for (template, _) in index.entries.iter().step_by(20) {
            let text = filled(template, "line 6 of a.csv or b.csv");
            let matches = |entry: &&Entry| entry.0.matched(&text).is_some();
            let all: Vec<_> = index.entries.iter().filter(matches).collect();
            assert!(!all.is_empty(), "{text}");
            assert_eq!(index.candidates(&text).filter(matches).collect::<Vec<_>>(), all, "{text}");
        }
    }

    #[test]
    fn the_cells_of_a_report_are_matched_against_few_templates() {
        let index = chinese();
        let cells = [
            "",
            "1,200.00",
            "CEA-2021",
            "registry/officer-1",
            "武汉钢铁有限公司",
            "one person activated pledge 17 of account 4 for bank 102, and nobody approved it",
        ];
        for cell in cells {
            let count = index.candidates(cell).count();
            assert!(count * 20 < index.entries.len(), "{count} candidates for {cell:?}");
        }
    }
}
