//! The bounded memory of this process's recent sentences.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use crate::Origin;

static MEMORY: OnceLock<Mutex<Memory>> = OnceLock::new();

/// The estimated size of an entry or an argument, without its texts.
const OVERHEAD_BYTES: usize = 128;

/// Two generations of sentences. When the newer generation is full, it replaces the older one.
#[derive(Default)]
struct Memory {
    generation_limit_bytes: usize,
    newer_bytes: usize,
    newer: BTreeMap<String, Origin>,
    older: BTreeMap<String, Origin>,
}

impl Memory {
    fn new(limit_bytes: usize) -> Self {
        Self { generation_limit_bytes: limit_bytes / 2, ..Self::default() }
    }

    fn insert(&mut self, sentence: &str, origin: Origin) {
        // The template and the arguments are together about as long as the sentence.
        let bytes = 2 * sentence.len() + OVERHEAD_BYTES * (1 + origin.arguments.len());
        if bytes > self.generation_limit_bytes || self.newer.contains_key(sentence) {
            return;
        }
        if self.newer_bytes + bytes > self.generation_limit_bytes {
            self.older = std::mem::take(&mut self.newer);
            self.newer_bytes = 0;
        }
        self.newer_bytes += bytes;
        self.newer.insert(sentence.to_owned(), origin);
    }

    /// Returns a sentence's origin, and renews it, so that the cause of a lasting alarm stays known.
    fn get(&mut self, sentence: &str) -> Option<Origin> {
        let origin = self.newer.get(sentence).or_else(|| self.older.get(sentence))?.clone();
        self.insert(sentence, origin.clone());
        Some(origin)
    }
}

fn memory() -> Option<MutexGuard<'static, Memory>> {
    Some(MEMORY.get()?.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Makes this process remember the origins of its most recent sentences, in about `limit_bytes` of
/// memory. Only the first call has an effect.
pub fn remember(limit_bytes: usize) {
    MEMORY.get_or_init(|| Mutex::new(Memory::new(limit_bytes)));
}

/// Returns the template and the arguments from which exactly this sentence was formatted.
#[must_use]
pub fn origin(sentence: &str) -> Option<Origin> {
    memory()?.get(sentence)
}

pub(crate) fn insert(sentence: &str, origin: Origin) {
    if let Some(mut memory) = memory() {
        memory.insert(sentence, origin);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(memory: &mut Memory, sentence: &str) {
        memory.insert(sentence, Origin { template: sentence.to_owned(), arguments: Vec::new() });
    }

    #[test]
    fn a_flood_of_sentences_evicts_all_but_those_that_are_still_read() {
        let mut memory = Memory::new(10_000);
        add(&mut memory, "read again");
        add(&mut memory, "never read");
        for number in 0..1_000 {
            add(&mut memory, &format!("sentence {number}"));
            assert!(memory.get("read again").is_some());
        }
        assert_eq!(memory.get("never read"), None);
        assert!(memory.newer.len() + memory.older.len() <= 10_000 / OVERHEAD_BYTES);
    }

    #[test]
    fn a_sentence_above_the_limit_evicts_nothing() {
        let (mut memory, long) = (Memory::new(10_000), "x".repeat(10_000));
        add(&mut memory, "short");
        add(&mut memory, &long);
        add(&mut memory, &long);
        assert_eq!((memory.get("short").is_some(), memory.get(&long)), (true, None));
    }
}
