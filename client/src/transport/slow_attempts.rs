//! Keeps waiting for the attempts of a read that have exceeded the attempt timeout.
//!
//! The caller cannot tell a slow query from a stuck node, so it tries another node after the attempt
//! timeout. A slow query would never finish if that also cancelled the earlier attempt.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::Poll;

use futures::future::BoxFuture;
use tonic::Status;
use tonic::metadata::MetadataMap;

use crate::error::{Failure, classify};
use crate::transport::hedge::{Outcome, SendAttempt};
use crate::transport::leader::Attempt;

type Response<'a> = BoxFuture<'a, Result<MetadataMap, Status>>;

/// The timed-out attempts of one call whose responses may still come. Each node has at most one.
#[derive(Default)]
pub(crate) struct SlowAttempts<'a>(Mutex<BTreeMap<usize, (Attempt, Response<'a>)>>);

impl<'a> SlowAttempts<'a> {
    fn by_node(&self) -> MutexGuard<'_, BTreeMap<usize, (Attempt, Response<'a>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes an attempt. If the node is still working on an earlier attempt, waits for that one.
    pub(crate) async fn make(&self, ask: &SendAttempt<'a>, attempt: Attempt) -> Outcome {
        let earlier = self.by_node().remove(&attempt.node);
        let ticket = attempt.channel.ticket();
        let mut response = match earlier {
            Some((_, response)) if ticket.try_mark_sent() => response,
            _ => ask(attempt.clone()),
        };
        let answer = tokio::time::timeout(attempt.timeout, &mut response).await.ok();
        if answer.is_none() && attempt.node_timeout > attempt.timeout && !ticket.give_up() {
            self.by_node().insert(attempt.node, (attempt.clone(), response));
        }
        (attempt, answer)
    }

    /// Waits until a slow attempt gets a response that ends the call.
    ///
    /// Nothing wakes this future for a newly added attempt, so poll it after each poll of the future
    /// that makes the attempts.
    pub(crate) async fn final_outcome(&self) -> Outcome {
        poll_fn(|context| {
            let mut outcome = Poll::Pending;
            self.by_node().retain(|_, (attempt, response)| {
                let Poll::Ready(answer) = response.as_mut().poll(context) else { return true };
                if !matches!(answer.as_ref().map_err(classify), Err(Failure::Retry(_))) {
                    outcome = Poll::Ready((attempt.clone(), Some(answer)));
                }
                false
            });
            outcome
        })
        .await
    }
}
