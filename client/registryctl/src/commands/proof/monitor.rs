//! `journal monitor`: holds published checkpoints against each other and against the last one seen.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::proof::{Policy, SignedCheckpoint};
use time::OffsetDateTime;

use super::publish::{CHECKPOINT, replace};
use super::source::{self, Source, broken, tiles_differ};
use super::{text, verify};
use crate::exit::{Alarm, Coded, LOG_BROKEN, UNAVAILABLE};
use crate::output::{Page, Record};
use crate::words::moment;

#[derive(Debug, Args)]
pub(crate) struct Monitor {
    /// Address or folder of the published log; give it once for each city.
    #[arg(long, value_name = "PLACE", required = true)]
    from: Vec<String>,
    /// File of the policy. Get it from the registry.
    #[arg(long, value_name = "FILE")]
    policy: PathBuf,
    /// File that keeps the last checkpoint between two runs; the first run makes it.
    #[arg(long, value_name = "FILE")]
    state: PathBuf,
    /// Tell of a place whose checkpoint was signed longer ago, such as 30m or 24h.
    #[arg(long, value_name = "AGE", value_parser = verify::age)]
    max_age: Option<Duration>,
}

/// A checkpoint that the policy is content with.
struct Seen<'a> {
    place: &'a str,
    signed: SignedCheckpoint,
    /// By the slowest clock among those that signed.
    at_s: i64,
}

fn unseen(text: String) -> Alarm {
    let hint = "see whether `journal publish` runs there; the next run looks again".to_owned();
    Alarm { text, exit_code: UNAVAILABLE, hint }
}

fn checked<'a>(place: &'a str, bytes: &[u8], policy: &Policy) -> Result<Seen<'a>, Coded> {
    let refused = |why: String| Coded {
        reason: LOG_BROKEN,
        text: format!("do not rely on {place}: {why}"),
        hint: "if the registry has a later policy, check its proof in the folder `policies` with \
               `verify --out`, and give that policy; otherwise tell the registry",
    };
    let signed = text::decoded(bytes).parse().map_err(|why| refused(format!("{why}")))?;
    let cosigned = policy.check(&signed).map_err(|why| refused(why.to_string()))?;
    let at_s = cosigned.iter().map(|it| it.at_s).min().and_then(|at| at.try_into().ok());
    Ok(Seen { place, signed, at_s: at_s.unwrap_or(0) })
}

impl Monitor {
    pub(crate) async fn run(&self) -> Result<Page> {
        let (policy, _) = text::policy(&self.policy)?;
        let evidence = self.evidence();
        if evidence.exists() {
            bail!(two_histories(&evidence));
        }
        let (mut seen, mut alarms, mut failure) = (Vec::new(), Vec::new(), None);
        for place in &self.from {
            match source::file(place, CHECKPOINT).await {
                Ok(Some(bytes)) => match checked(place, &bytes, &policy) {
                    Ok(it) => seen.push(it),
                    Err(refused) => failure = failure.or(Some(refused.into())),
                },
                Ok(None) => alarms.push(unseen(format!("{place} has no checkpoint"))),
                Err(why) => alarms.push(unseen(format!("{why:#}"))),
            }
        }
        // A place that is broken must not keep the others from being compared.
        let mut left: Vec<&Seen<'_>> = seen.iter().collect();
        left.sort_by_key(|it| (it.signed.checkpoint.size, it.at_s));
        while let Some(latest) = left.pop() {
            match self.compare(latest, &left, alarms.is_empty() && failure.is_none()).await {
                Ok(()) => break,
                Err(why) if evidence.exists() => return Err(why),
                Err(why) => failure = failure.or(Some(why)),
            }
        }
        failure.map_or(Ok(()), Err)?;
        let now_s = OffsetDateTime::now_utc().unix_timestamp();
        let is_old = |it: &&Seen<'_>| {
            let age_s = u64::try_from(now_s.saturating_sub(it.at_s)).unwrap_or(0);
            self.max_age.is_some_and(|most| age_s > most.as_secs())
        };
        alarms.extend(seen.iter().filter(is_old).map(|it| {
            let (place, when) = (it.place, moment(it.at_s.saturating_mul(1_000)));
            unseen(format!("the checkpoint of {place} was signed at {when}"))
        }));
        let row = |it: &Seen<'_>| {
            Record::default()
                .with("place", it.place)
                .with("event_count", it.signed.checkpoint.size)
                .with("signed_at_ms", it.at_s.saturating_mul(1_000))
                .with("root_sha256", registry_client::hex(&it.signed.checkpoint.root))
        };
        let page = Page::default().many("checkpoints", seen.iter().map(row).collect());
        Ok(match alarms.is_empty() {
            true => {
                page.with_headline("one history: all checkpoints go on from each other".to_owned())
            }
            false => alarms.into_iter().fold(page, Page::with_alarm),
        })
    }

    fn evidence(&self) -> PathBuf {
        self.state.with_added_extension("evidence")
    }

    /// It was checked when it was kept, under the policy of then.
    fn kept(&self) -> Result<Option<SignedCheckpoint>> {
        let read = || Ok::<_, anyhow::Error>(text::read(&self.state)?.parse()?);
        let kept = self.state.exists().then(read).transpose();
        kept.with_context(|| format!("cannot read {}", self.state.display()))
    }

    /// Holds all against the latest, and keeps that. While a place is not read, a smaller log may
    /// only be behind the one that was kept.
    async fn compare(&self, latest: &Seen<'_>, all: &[&Seen<'_>], is_all: bool) -> Result<()> {
        let (source, now) = (Source::Published(latest.place), &latest.signed.checkpoint);
        let kept = self.kept()?;
        if let Some(kept) = kept.as_ref().filter(|kept| kept.checkpoint.origin != now.origin) {
            let (state, other) = (self.state.display(), &kept.checkpoint.origin);
            bail!(crate::exit::Usage(format!(
                "{state} is of the log {other}: choose another --state"
            )));
        }
        let others = all.iter().map(|it| &it.signed).chain(&kept);
        for earlier in others.filter(|it| it.checkpoint.size <= now.size) {
            if !source.goes_on(&earlier.checkpoint, now).await? {
                replace(&self.evidence(), format!("{earlier}\n{}", latest.signed).as_bytes())?;
                bail!(two_histories(&self.evidence()));
            }
        }
        if source.with_tree(now.size, |tree| tree.root_at(now.size)).await? != now.root {
            bail!(tiles_differ());
        }
        match kept.map(|kept| kept.checkpoint.size).filter(|size| *size > now.size) {
            Some(size) if is_all => {
                bail!(broken(format!("the log has gone back from {size} to {} events", now.size)))
            }
            Some(_) => Ok(()),
            None => replace(&self.state, latest.signed.to_string().as_bytes()),
        }
    }
}

fn two_histories(evidence: &Path) -> Coded {
    broken(format!("TWO HISTORIES were signed: {} has both checkpoints", evidence.display()))
}
