//! Merges the leader's commit notifications into the messages that carry entries.
//!
//! Openraft sends each follower a separate message for each commit, unless entries are waiting at
//! that moment. Under load, these notifications are half of all peer messages. They are redundant,
//! because the next message with entries carries the commit index too.

use std::time::Duration;

use futures::{Stream, StreamExt as _, stream};
use tokio::time::{Instant, timeout_at};

/// How long the leader delays a commit notification, in case a newer message makes it redundant.
/// Reads on the follower are not slowed down, because their quorum round takes longer than this.
const LINGER: Duration = Duration::from_millis(2);

/// Drops a message without entries from an append stream if another message follows soon. This is
/// safe, because openraft matches responses by the entries that they acknowledge.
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

    /// Feeds messages to `with_next_entries` at the given times (in ms), and returns the messages
    /// that come out, with their times. "2" stands for log entry 2, and "commit 2" for its commit
    /// notification.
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
