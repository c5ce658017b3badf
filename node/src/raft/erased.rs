//! A shared pointer that shortens compile times by saving the compiler from proving `Send` and
//! `Sync` repeatedly.
//!
//! For each of about 200 RPC handlers, the compiler proves that the handler's future is `Send`, and
//! visits every type that the future can reach. Most of those types are reached through a few
//! shared handles. Hiding a handle's content in a trait object ends the search there, and costs one
//! indirect call per access.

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
