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
