//! Records which unary RPCs a piece of work has called.

use std::cell::RefCell;
use std::collections::BTreeSet;

tokio::task_local! {
    static CALLS: RefCell<BTreeSet<&'static str>>;
}

/// Runs `work`, and also returns the unary RPCs that it called successfully, such as
/// `registry.v1.PledgeService/ListPledges`. Calls of tasks that `work` spawns are not included.
pub async fn record_calls<T>(work: impl Future<Output = T>) -> (T, BTreeSet<&'static str>) {
    CALLS.scope(RefCell::default(), async { (work.await, CALLS.with(RefCell::take)) }).await
}

pub(super) fn record(path: &'static str) {
    // Outside `record_calls`, nobody needs the record.
    let _ = CALLS.try_with(|calls| calls.borrow_mut().insert(path.trim_start_matches('/')));
}
