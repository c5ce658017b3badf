//! The consensus library tells each follower of each commit, in a message of its own unless
//! entries wait at that very moment. Under load that is every second message between nodes, and
//! the entries that follow a moment later say the same.

use std::time::Duration;

use futures::{Stream, StreamExt as _, stream};
use tokio::time::{Instant, timeout_at};

/// So long a message without entries waits for a later one. A reader at the follower waits
/// longer for its quorum round.
const LINGER: Duration = Duration::from_millis(2);

/// The messages of an append stream, without the empty ones that another follows soon. The
/// library knows an answer by the entries that it acknowledges, and misses none.
pub(in crate::raft) fn with_next_entries<T>(
    messages: impl Stream<Item = T> + Unpin,
    is_empty: fn(&T) -> bool,
) -> impl Stream<Item = T> {
    stream::unfold(messages.fuse(), move |mut messages| async move {
        let mut message = messages.next().await?;
        let until = Instant::now() + LINGER;
        while is_empty(&message)
            && let Ok(Some(later)) = timeout_at(until, messages.next()).await
        {
            message = later;
        }
        Some((message, messages))
    })
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep_until;

    use super::*;

    /// What leaves of messages that come at these milliseconds, and when. Numbers are entries.
    async fn sent(come: &[(u64, &'static str)]) -> Vec<(u64, &'static str)> {
        let began = Instant::now();
        let messages = stream::iter(come).then(|(ms, message)| async move {
            sleep_until(began + Duration::from_millis(*ms)).await;
            *message
        });
        let sent = with_next_entries(Box::pin(messages), |message| message.starts_with("commit"));
        sent.map(|message| (began.elapsed().as_millis() as u64, message)).collect().await
    }

    #[tokio::test(start_paused = true)]
    async fn entries_never_wait_and_take_the_place_of_the_news_before_them() {
        let come = [(0, "1"), (10, "commit 1"), (11, "2"), (11, "3")];
        assert_eq!(sent(&come).await, [(0, "1"), (11, "2"), (11, "3")]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_latest_news_leaves_in_time_when_no_entry_follows() {
        let come = [(10, "commit 1"), (11, "commit 2"), (20, "3"), (30, "commit 3")];
        assert_eq!(sent(&come).await, [(12, "commit 2"), (20, "3"), (30, "commit 3")]);
    }
}
