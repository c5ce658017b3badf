//! A shared pointer that saves the compiler from proving `Send` and `Sync` repeatedly.
//!
//! The compiler proves separately for each of about 200 RPC handlers that its future is `Send`,
//! and visits every type that the future can reach. Most of those types are behind a few handles.
//! A trait object ends the search at the handle, and costs one indirect call per access.

use std::borrow::Borrow;
use std::ops::Deref;
use std::sync::Arc;

/// Behaves like `Arc<T>`. `T` is proven to be `Send` and `Sync` once, where the pointer is created.
pub(super) struct ErasedArc<T>(Arc<dyn Borrow<T> + Send + Sync>);

impl<T: Send + Sync + 'static> ErasedArc<T> {
    pub(super) fn new(value: T) -> Self {
        Self(Arc::new(value))
    }
}

impl<T> Clone for ErasedArc<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Deref for ErasedArc<T> {
    type Target = T;

    fn deref(&self) -> &T {
        (*self.0).borrow()
    }
}
