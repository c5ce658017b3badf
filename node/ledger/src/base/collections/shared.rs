//! A value that can be shared with a fork of the ledger, and is copied when either side changes it.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// State whose clones become cheap.
pub(crate) trait Share {
    /// Makes clones share the data until one of them changes it. The value stays the same.
    fn share(&mut self);
}

/// A copy-on-write value.
///
/// An `Arc` alone would cost an atomic operation for each change, and every trade makes several
/// changes. This value is inside an `Arc` only from [`Share::share`] until its next change.
#[derive(Clone, Default)]
pub(crate) struct Shared<T> {
    /// The value, unless `shared` has it.
    own: T,
    shared: Option<Arc<T>>,
}

impl<T> Shared<T> {
    pub(crate) fn new(own: T) -> Self {
        Self { own, shared: None }
    }
}

impl<T: Clone> Shared<T> {
    #[cold]
    fn take_back(&mut self) {
        if let Some(shared) = self.shared.take() {
            self.own = Arc::unwrap_or_clone(shared);
        }
    }
}

impl<T: Default> Share for Shared<T> {
    fn share(&mut self) {
        self.shared.get_or_insert_with(|| Arc::new(std::mem::take(&mut self.own)));
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.shared.as_deref().unwrap_or(&self.own)
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut T {
        if self.shared.is_some() {
            self.take_back();
        }
        &mut self.own
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl<T: Eq> Eq for Shared<T> {}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_shares_the_data_until_one_side_changes_it() {
        let mut original = Shared::new(vec![1]);
        original.share();
        let mut clone = original.clone();
        assert_eq!(clone.as_ptr(), original.as_ptr());
        clone.push(2);
        assert_eq!((&**original, &**clone), (&[1][..], &[1, 2][..]));
    }

    #[test]
    fn the_last_owner_takes_the_data_back_without_a_copy() {
        let mut original = Shared::new(vec![1]);
        let address = original.as_ptr();
        original.share();
        drop(original.clone());
        original[0] = 2;
        assert_eq!((original.as_ptr(), original[0]), (address, 2));
    }
}
