//! An append-only list that is cheap to clone.

use std::sync::Arc;

/// Items per segment.
const SEGMENT: usize = 1_024;

/// An append-only list whose clones share their items. A query clones the list under the ledger's
/// lock, and reads the clone after releasing the lock.
#[derive(Clone, Debug)]
pub(crate) struct SharedLog<T> {
    segments: Vec<Arc<Vec<T>>>,
}

impl<T> Default for SharedLog<T> {
    fn default() -> Self {
        Self { segments: Vec::new() }
    }
}

impl<T: Clone> SharedLog<T> {
    /// Appends an item. If a clone shares the last segment, only that segment is copied.
    pub(crate) fn push(&mut self, item: T) {
        match self.segments.last_mut() {
            Some(segment) if segment.len() < SEGMENT => Arc::make_mut(segment).push(item),
            _ => self.segments.push(Arc::new(vec![item])),
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.segments.iter().flat_map(|segment| segment.iter())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_does_not_see_later_items() {
        let mut log = SharedLog::default();
        (0..SEGMENT + 5).for_each(|item| log.push(item));
        let earlier = log.clone();
        (SEGMENT + 5..3 * SEGMENT).for_each(|item| log.push(item));
        assert!(earlier.iter().copied().eq(0..SEGMENT + 5));
        assert!(log.iter().copied().eq(0..3 * SEGMENT));
    }
}
