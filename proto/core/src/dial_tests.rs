use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;

#[tokio::test]
async fn a_connection_that_nobody_waited_for_is_made_anew() {
    let dialled = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&dialled);
    let dialler = Dialler::new(move |_| {
        let is_first = count.fetch_add(1, Ordering::Relaxed) == 0;
        Box::pin(async move {
            if is_first {
                std::future::pending::<()>().await;
            }
            Ok(Box::new(tokio::io::duplex(64).0) as BoxedDuplex)
        })
    });
    let within = Duration::from_millis(20);
    let mut connector = NodeConnector::new(Some(dialler), None, within);
    let mut opening = connector.call(Uri::from_static("http://node:1"));
    assert!(futures::poll!(&mut opening).is_pending());
    // The caller has given up; the next one comes when the first attempt is long over.
    tokio::time::sleep(5 * within).await;
    opening.await.expect("another attempt");
    assert_eq!(dialled.load(Ordering::Relaxed), 2);
}
