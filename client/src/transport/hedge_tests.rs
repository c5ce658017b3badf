use super::*;

#[test]
fn who_kept_somebody_waiting_is_asked_last() {
    let hanging = SlowNodes::default();
    assert_eq!(hanging.after(0, 3), 1);
    hanging.note(1);
    assert_eq!((hanging.after(0, 3), hanging.after(2, 3)), (2, 0));
    // When all the others hang as well, each has its turn.
    hanging.note(2);
    assert_eq!((hanging.after(0, 3), hanging.after(0, 1)), (1, 0));
    hanging.clear(1);
    assert!(!hanging.has(1) && hanging.has(2));
}

#[tokio::test(start_paused = true)]
async fn the_oldest_mark_is_cleared_only_when_no_other_node_is_left() {
    let slow = SlowNodes::default();
    for node in [0, 2, 1] {
        slow.note(node);
        tokio::time::advance(SLOW_NODE_PENALTY_INTERVAL * 2 / 5).await;
    }
    let marks = || [0, 1, 2].map(|node| slow.has(node));
    assert_eq!(marks(), [false, true, true], "the first mark has expired");
    slow.readmit_if_needed(3, |_| false);
    assert_eq!(marks(), [false, true, true]);
    slow.readmit_if_needed(3, |node| node == 0);
    assert_eq!(marks(), [false, true, false]);
}
