//! Waits up to `--timeout` for a command's effect, so that success means that the effect has
//! happened.

use std::time::{Duration, Instant};

use registry_presentation::output::{self, Format};
use registry_presentation::say;

use crate::global::Global;

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Polls `look` until it succeeds. On timeout, returns its last description of the unmet condition.
pub async fn awaited<T>(
    global: &Global,
    what: &str,
    mut look: impl AsyncFnMut() -> Result<T, String>,
) -> Result<T, String> {
    let deadline = Instant::now() + Duration::from_secs(global.timeout);
    // Print no progress note with JSON output: programs expect standard error to be empty, except
    // for one JSON object after a failure.
    let mut is_told = global.output == Format::Json;
    loop {
        let looked = look().await;
        let Err(missing) = &looked else { return looked };
        if Instant::now() >= deadline {
            return looked;
        }
        if !is_told {
            let seconds = global.timeout;
            output::note(&say!("waiting up to {seconds} s (--timeout) for {what}: {missing}"));
            is_told = true;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[tokio::test]
    async fn it_looks_until_it_happened_or_the_time_is_over() {
        let global = Global::from_flags("--timeout 1 --output json");
        let mut looks = 0;
        let happened = awaited(&global, "three looks", async || {
            looks += 1;
            if looks == 3 { Ok(looks) } else { Err("not yet".to_owned()) }
        });
        assert_eq!(happened.await, Ok(3));
        let never = awaited(&global, "nothing", async || Err::<(), _>("a node".to_owned()));
        assert_eq!(never.await, Err("a node".to_owned()));
    }
}
