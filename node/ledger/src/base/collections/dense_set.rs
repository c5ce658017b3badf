//! A bit set for numbers that are assigned consecutively from 0 or 1.

/// A set of small numbers. Emptying it takes time proportional to the number of members.
#[derive(Clone, Debug, Default)]
pub(crate) struct DenseSet {
    /// One bit per number.
    words: Vec<u64>,
    members: Vec<u32>,
}

impl DenseSet {
    /// Adds a number, and returns whether it was absent.
    pub(crate) fn insert(&mut self, number: u32) -> bool {
        let (word, bit) = place(number);
        if self.words.len() <= word {
            self.words.resize(word.saturating_add(1), 0);
        }
        match self.words.get_mut(word) {
            Some(word) if *word & bit == 0 => {
                *word |= bit;
                self.members.push(number);
                true
            }
            _ => false,
        }
    }

    pub(crate) fn contains(&self, number: u32) -> bool {
        let (word, bit) = place(number);
        self.words.get(word).is_some_and(|word| word & bit != 0)
    }

    pub(crate) fn len(&self) -> usize {
        self.members.len()
    }

    /// Sorts the members.
    pub(crate) fn sort(&mut self) {
        // Scanning the bitmap is cheaper than sorting, unless the bitmap is sparse.
        if self.members.len() < self.words.len() / 8 {
            self.members.sort_unstable();
            return;
        }
        self.members.clear();
        for (word, first) in self.words.iter().zip((0_u32..).step_by(64)) {
            let mut bits = *word;
            while bits != 0 {
                self.members.push(first.saturating_add(bits.trailing_zeros()));
                bits &= bits.wrapping_sub(1);
            }
        }
    }

    /// Empties the set and returns its members. They are in insertion order, unless `sort` was
    /// called.
    pub(crate) fn take(&mut self) -> Vec<u32> {
        for number in &self.members {
            let (word, _) = place(*number);
            if let Some(word) = self.words.get_mut(word) {
                *word = 0;
            }
        }
        std::mem::take(&mut self.members)
    }
}

impl FromIterator<u32> for DenseSet {
    fn from_iter<I: IntoIterator<Item = u32>>(numbers: I) -> Self {
        let mut set = Self::default();
        for number in numbers {
            set.insert(number);
        }
        set
    }
}

/// Returns the index of the word that holds a number's bit, and the mask of that bit.
fn place(number: u32) -> (usize, u64) {
    (usize::try_from(number / 64).unwrap_or(usize::MAX), 1 << (number % 64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_new_once_until_the_set_is_emptied() {
        let mut set = DenseSet::default();
        for _ in 0..2 {
            assert!(set.insert(63) && set.insert(64) && set.insert(1_000_000));
            assert!(!set.insert(63) && set.contains(64) && !set.contains(65));
            assert_eq!(set.take(), [63, 64, 1_000_000]);
            assert!(!set.contains(63) && set.len() == 0);
        }
    }
}
