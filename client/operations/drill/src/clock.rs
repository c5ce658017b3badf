//! The clock drill: sets a node's clock back and then makes that node the leader.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use registry_client::ClientError;
use registry_wording::text;

use crate::alerts::Situation;
use crate::rehearsal::{PATIENCE, Rehearsal, has_alarm};
use crate::target::Node;

/// The amount by which the clock is set back. It far exceeds `raft.clock_ahead_limit_ms`.
const BEHIND_MS: i64 = 600_000;
const ALARM: &str = "CLOCK_BEHIND";
/// Delay between attempts to transfer the leadership to a node.
const HAND_OVER_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Checks that a leader with a slow clock transfers its leadership automatically. A slow clock does
/// not make any record wrong, but it would delay expiries.
pub(super) async fn behind(rehearsal: &mut Rehearsal) -> Result<()> {
    rehearsal.whole().await?;
    let node = rehearsal.follower().await?;
    let minutes = BEHIND_MS / 60_000;
    rehearsal.note(text!("setting the clock of {} back by {minutes} minutes", node.name));
    rehearsal.target.set_clock(&node, -BEHIND_MS).await?;
    let what = text!("{} to raise the alarm {ALARM}", node.name);
    rehearsal.wait_for_status(&node, &what, |status| has_alarm(status, ALARM)).await?;
    rehearsal.note(text!("{} raises the alarm {ALARM}", node.name));
    rehearsal.whole().await?;
    rehearsal.observe(&Situation::CLOCK_BEHIND).await;

    let from = Instant::now();
    let term = transfer_leadership(rehearsal, &node).await?;
    rehearsal.note(text!("{} was made the leader despite its slow clock", node.name));
    let next = rehearsal.next_leader(|next| next.node_id != node.id && next.term > term).await?;
    rehearsal.note(text!(
        "the node with the slow clock gave up the leadership; the leader is now {} in {}",
        next.node_name,
        next.city
    ));
    rehearsal.measured("clock-behind", from).await?;

    rehearsal.note(text!("correcting the clock of {}", node.name));
    rehearsal.target.set_clock(&node, 0).await?;
    let what = text!("{} to clear the alarm {ALARM}", node.name);
    rehearsal.wait_for_status(&node, &what, |status| !has_alarm(status, ALARM)).await?;
    rehearsal.note(text!("{} has cleared the alarm {ALARM}", node.name));
    rehearsal.whole().await
}

/// Transfers the leadership to `node`, and returns the term in which it leads.
async fn transfer_leadership(rehearsal: &Rehearsal, node: &Node) -> Result<u64> {
    let operator = rehearsal.target.operator()?;
    let deadline = Instant::now() + PATIENCE;
    loop {
        match operator.hand_over("", node.id).await {
            Ok(moved) if moved.to_node_id == node.id => return Ok(moved.term),
            // Retry: the node was missing log entries, or another node won the election.
            Ok(_) | Err(ClientError::Rejected(_)) if Instant::now() < deadline => {}
            Ok(_) => bail!(text!("{} was not elected leader", node.name)),
            Err(error) => return Err(error.into()),
        }
        tokio::time::sleep(HAND_OVER_RETRY_INTERVAL).await;
    }
}
