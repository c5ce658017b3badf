//! `journal monitor`: checks that published log checkpoints are consistent with each other and with
//! the checkpoint of the previous run.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::proof::{Policy, SignedCheckpoint, Unmet, Witness};
use registry_command_context::duration::Period;
use registry_command_context::exit::LOG_BROKEN;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::words::moment;
use registry_support::errors::{Alarm, Coded};
use registry_support::text::{decode_text, read_text};
use time::OffsetDateTime;

use super::publish::{CHECKPOINT, replace};
use super::source::{self, Source, broken, outage, tiles_differ};
use super::text;

#[derive(Debug, Args)]
pub struct Monitor {
    /// URL or folder of the published log. Repeat the option for each city's copy.
    #[arg(long, value_name = "PLACE", required = true)]
    from: Vec<String>,
    /// Policy file (the registry's verification keys). Get it from the registry.
    #[arg(long, value_name = "FILE")]
    policy: PathBuf,
    /// File that stores the last verified log checkpoint between runs. The first run creates the
    /// file.
    #[arg(long, value_name = "FILE")]
    state: PathBuf,
    /// Warn if a site's log checkpoint is older than this duration, such as 30m or 24h. The age
    /// counts from its signing.
    #[arg(long, value_name = "AGE", default_value = "30m")]
    max_age: Period,
}

/// A log checkpoint that the registry has signed, and the site from which it was read.
struct FetchedCheckpoint<'a> {
    place: &'a str,
    signed: SignedCheckpoint,
    /// The earliest timestamp among the signatures, in Unix seconds.
    at_s: i64,
    /// False while a required external witness has not cosigned. Such a checkpoint is compared
    /// with the other checkpoints, but is neither listed nor stored.
    is_accepted: bool,
}

impl FetchedCheckpoint<'_> {
    /// Checks that the site serves the tiles from which the checkpoint's root hash is computed.
    async fn check_tiles(&self) -> Result<()> {
        let (source, signed) = (Source::Published(self.place), &self.signed.checkpoint);
        if source.with_tree(signed.size, |tree| tree.root_at(signed.size)).await? != signed.root {
            let differ = tiles_differ();
            bail!(Coded { text: say!("do not rely on {}: {}", self.place, differ.text), ..differ });
        }
        Ok(())
    }
}

/// Reads the checkpoint of one site, and adds an alarm if it is unavailable or not cosigned yet.
///
/// # Errors
/// Fails if the site serves a well-formed checkpoint that the registry has not validly signed.
async fn fetch<'a>(
    place: &'a str,
    policy: &Policy,
    alarms: &mut Vec<Alarm>,
) -> Result<Option<FetchedCheckpoint<'a>>, Coded> {
    let signed = match source::file(place, CHECKPOINT).await {
        Ok(Some(bytes)) => decode_text(&bytes).parse::<SignedCheckpoint>().map_err(|_| {
            say!("{place} serves something other than a checkpoint, such as a maintenance page")
        }),
        Ok(None) => Err(say!("{place} has no checkpoint")),
        Err(why) => Err(format!("{why:#}")),
    };
    let Ok(signed) = signed.map_err(|why| alarms.push(outage(why))) else { return Ok(None) };
    let unmet = match policy.check(&signed) {
        Ok(cosigned) => {
            let at_s = cosigned.iter().map(|it| it.at_s).min().and_then(|at| at.try_into().ok());
            return Ok(Some(FetchedCheckpoint {
                place,
                signed,
                at_s: at_s.unwrap_or(0),
                is_accepted: true,
            }));
        }
        Err(unmet) => unmet,
    };
    // An invalid signature gives `Unmet::Forged`. So if the error is `Unmet::TooFew`, every
    // signature that is present is valid, and it is enough to check the signers' names.
    let has_signed = |it: &Witness| signed.signatures.iter().any(|line| it.key.is_named_by(line));
    let is_met_by = |counts: &dyn Fn(&Witness) -> bool| {
        let witnesses = policy.witnesses().iter().filter(|it| counts(it));
        let names: BTreeSet<&str> = witnesses.map(|it| it.name.as_str()).collect();
        policy.is_met_by(&names).is_ok()
    };
    let is_external = |it: &Witness| it.url.is_some();
    if !matches!(unmet, Unmet::TooFew { .. }) || !is_met_by(&|it| is_external(it) || has_signed(it))
    {
        return Err(Coded {
            reason: LOG_BROKEN,
            text: say!("do not rely on {place}: {unmet}"),
            hint: "if the registry has published a newer policy (file of verification keys), find \
                 its proof in the folder `policies`, check the proof with `verify --out`, and \
                 use the policy that this saves; otherwise notify the registry",
        });
    }
    let hint = "do not rely on this checkpoint yet; if this persists, ask the witness why it does \
                not cosign";
    let text = say!(
        "the checkpoint of {place} still needs the cosignature of an external witness: {unmet}"
    );
    alarms.push(Alarm { hint: hint.to_owned(), ..outage(text) });
    // Compare this checkpoint with the other checkpoints only if the policy requires signatures
    // from nodes. Otherwise its only signature may be that of the log key, which all nodes share
    // and which proves nothing alone.
    let needs_nodes = !is_met_by(&is_external);
    Ok(needs_nodes.then_some(FetchedCheckpoint { place, signed, at_s: 0, is_accepted: false }))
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
            match fetch(place, &policy, &mut alarms).await {
                Ok(checkpoint) => seen.extend(checkpoint),
                Err(refused) => failure = failure.or(Some(refused.into())),
            }
        }
        let is_all = alarms.is_empty() && failure.is_none();
        // A broken site must not prevent the comparison of the other sites.
        let mut left: Vec<&FetchedCheckpoint<'_>> = seen.iter().collect();
        left.sort_by_key(|it| (it.signed.checkpoint.size, it.at_s, it.place));
        let largest = left.last().map(|it| it.signed.checkpoint.size);
        let mut is_compared = false;
        while let Some(latest) = left.pop() {
            let is_largest = Some(latest.signed.checkpoint.size) == largest;
            // One site's tiles are enough for the comparison, but every site must serve its own.
            let checked = match is_compared {
                true => latest.check_tiles().await,
                false => self.compare(latest, &left, is_all && is_largest).await,
            };
            match checked {
                Ok(()) => is_compared |= latest.is_accepted,
                Err(why) if evidence.exists() => return Err(why),
                Err(why) => match why.downcast::<Alarm>() {
                    Ok(unreadable) => alarms.push(unreadable),
                    Err(why) => failure = failure.or(Some(why)),
                },
            }
        }
        failure.map_or(Ok(()), Err)?;
        seen.retain(|it| it.is_accepted);
        let now_s = OffsetDateTime::now_utc().unix_timestamp();
        let is_old =
            |it: &&FetchedCheckpoint<'_>| now_s.saturating_sub(it.at_s) > self.max_age.ms() / 1_000;
        alarms.extend(seen.iter().filter(is_old).map(|it| {
            let (place, when) = (it.place, moment(it.at_s.saturating_mul(1_000)));
            outage(say!(
                "the checkpoint of {place} is older than --max-age: it was signed at {when}"
            ))
        }));
        let row = |it: &FetchedCheckpoint<'_>| {
            Record::default()
                .with("place", it.place)
                .with("event_count", it.signed.checkpoint.size)
                .with("signed_at_ms", it.at_s.saturating_mul(1_000))
                .with("root_sha256", registry_client::hex(&it.signed.checkpoint.root))
        };
        let page = Page::default().many("checkpoints", seen.iter().map(row).collect());
        Ok(match alarms.is_empty() {
            true => page.with_headline(
                "one history: all checkpoints are consistent with each other".to_owned(),
            ),
            false => alarms.into_iter().fold(page, Page::with_alarm),
        })
    }

    fn evidence(&self) -> PathBuf {
        self.state.with_added_extension("evidence")
    }

    /// Reads the stored checkpoint. Its signatures were verified when it was stored, under the
    /// policy in force at that time.
    fn kept(&self) -> Result<Option<SignedCheckpoint>> {
        let read = || Ok::<_, anyhow::Error>(read_text(&self.state)?.parse()?);
        let kept = self.state.exists().then(read).transpose();
        kept.with_context(|| say!("cannot read {}", self.state.display()))
    }

    /// Checks that `latest` extends all other checkpoints, and then stores it.
    ///
    /// `is_all` is false if a site could not be read, or has a larger log. A log that is smaller
    /// than the stored checkpoint may then merely be lagging, and is not reported as a rollback.
    async fn compare(
        &self,
        latest: &FetchedCheckpoint<'_>,
        all: &[&FetchedCheckpoint<'_>],
        is_all: bool,
    ) -> Result<()> {
        let (source, now) = (Source::Published(latest.place), &latest.signed.checkpoint);
        let kept = self.kept()?;
        if let Some(kept) = kept.as_ref().filter(|kept| kept.checkpoint.origin != now.origin) {
            let (state, other) = (self.state.display(), &kept.checkpoint.origin);
            bail!(registry_support::errors::Usage(say!(
                "{state} belongs to the log {other}: choose another --state"
            )));
        }
        let others = all.iter().map(|it| &it.signed).chain(&kept);
        let mut others: Vec<_> = others.filter(|it| it.checkpoint.size <= now.size).collect();
        // Compare checkpoints of the same size first. That needs no tiles (files of tree hashes),
        // so a missing tile cannot hide a conflict between them.
        others.sort_by_key(|it| it.checkpoint.size != now.size);
        for earlier in others {
            if !source.is_consistent(&earlier.checkpoint, now).await? {
                replace(&self.evidence(), format!("{earlier}\n{}", latest.signed).as_bytes())?;
                bail!(two_histories(&self.evidence()));
            }
        }
        latest.check_tiles().await?;
        match kept.map(|kept| kept.checkpoint.size).filter(|size| *size > now.size) {
            Some(size) if is_all => {
                bail!(broken(say!(
                    "the published log has shrunk from {size} to {} events",
                    now.size
                )))
            }
            Some(_) => Ok(()),
            None if !latest.is_accepted => Ok(()),
            None => replace(&self.state, latest.signed.to_string().as_bytes()),
        }
    }
}

fn two_histories(evidence: &Path) -> Coded {
    broken(say!(
        "TWO HISTORIES were signed: two log checkpoints contradict each other, and both are \
         saved in {}",
        evidence.display()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_that_is_no_longer_published_is_noticed_without_an_option() {
        let words = ["--from", "log", "--policy", "policy.txt", "--state", "state"];
        let (monitor, _): (Monitor, _) =
            registry_command_context::global::parse_with(words).expect("a command");
        assert_eq!(monitor.max_age.ms(), 1_800_000);
    }
}
