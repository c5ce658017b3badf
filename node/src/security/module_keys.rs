//! Signs with this node's keys that are in hardware modules, and watches those modules.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use registry_keys::{CHECK_MESSAGE, KeyFileError, KeyReference, ModuleSigner, SigningKey};
use registry_proof::{KeyKind, NamedKey, NoteSignature};
use registry_wording::text;
use tokio::time::{Instant, sleep, timeout};

use super::key_module::{CALL_TIMEOUT, open_in_child};
use super::signing_keys;
use crate::config::TlsConfig;
use crate::env::{blocking, simulation};

/// Interval between test signatures. They find a failure on an idle node or in a follower's log
/// key, and they reconnect a module that has failed.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// A module that takes longer than this for one signature raises the alarm. The leader waits 1.5 s
/// for a cosignature, so such a module soon makes every log checkpoint take a second round.
const SLOW_SIGNATURE_DELAY: Duration = Duration::from_secs(1);

/// The connections to this node's hardware modules. Empty if all keys are in files.
#[derive(Default)]
pub(crate) struct ModuleKeys {
    keys: Mutex<BTreeMap<KeyReference, Arc<ModuleKey>>>,
    /// Why key files or their references could not be used at the last check.
    invalid: Mutex<Vec<String>>,
}

struct ModuleKey {
    signer: ModuleSigner,
    /// The last signature, with its time and text. A signature that was too late for the leader's
    /// round is reused when the leader retries, so a slow module still contributes.
    last: tokio::sync::Mutex<Option<(Instant, String, NoteSignature)>>,
}

impl ModuleKeys {
    /// Signs a log checkpoint's text with `key`, the private half of `named`. With a key in a file,
    /// this function neither waits nor fails.
    pub(crate) async fn sign(
        &self,
        (named, key): (&NamedKey, SigningKey),
        text: &str,
        time_s: u64,
    ) -> Result<NoteSignature, String> {
        match key {
            SigningKey::File(secret) => Ok(named.sign(&secret, text, time_s)),
            SigningKey::Module(reference) => {
                let signed = self.connect(&reference)?.sign(named, text, time_s).await;
                signed.map_err(|why| describe(&reference, &why))
            }
        }
    }

    fn connect(&self, reference: &KeyReference) -> Result<Arc<ModuleKey>, String> {
        assert!(simulation().is_none(), "a hardware module cannot be simulated");
        let mut keys = self.keys.lock();
        if let Some(key) = keys.get(reference) {
            return Ok(Arc::clone(key));
        }
        let signer = ModuleSigner::start(reference.clone(), open_in_child);
        let signer = signer.map_err(|why| describe(reference, &why.to_string()))?;
        let key = Arc::new(ModuleKey { signer, last: tokio::sync::Mutex::default() });
        keys.insert(reference.clone(), Arc::clone(&key));
        Ok(key)
    }

    /// Describes each key whose module fails or is slow. This does not call any module.
    pub(crate) fn problems(&self) -> Vec<String> {
        let mut problems = self.invalid.lock().clone();
        let keys = self.keys.lock();
        problems
            .extend(keys.iter().filter_map(|(name, key)| Some(describe(name, &key.problem()?))));
        problems
    }

    /// Tests every module key in the key files at regular intervals, until the node stops.
    pub(crate) async fn watch(self: Arc<Self>, tls: TlsConfig) {
        let mut logged = Vec::new();
        loop {
            let tls = tls.clone();
            let Ok((references, invalid)) = blocking(move || read_references(&tls)).await else {
                return;
            };
            self.check(&references, invalid).await;
            let problems = self.problems();
            if problems != logged {
                match problems.is_empty() {
                    true => tracing::info!("the hardware modules work again"),
                    false => tracing::warn!(?problems, "a hardware module fails"),
                }
                logged = problems;
            }
            sleep(CHECK_INTERVAL).await;
        }
    }

    async fn check(&self, references: &[KeyReference], mut invalid: Vec<String>) {
        self.keys.lock().retain(|reference, _| references.contains(reference));
        let connect = |reference| self.connect(reference).map_err(|why| invalid.push(why)).ok();
        let keys: Vec<_> = references.iter().filter_map(connect).collect();
        *self.invalid.lock() = invalid;
        // Each signer records its own result.
        let checks = keys.iter().map(|key| key.signer.sign(CHECK_MESSAGE, CALL_TIMEOUT));
        futures::future::join_all(checks).await;
    }
}

impl ModuleKey {
    async fn sign(
        &self,
        named: &NamedKey,
        text: &str,
        time_s: u64,
    ) -> Result<NoteSignature, String> {
        // Leave the retries to the periodic check, so that the leader learns the cause immediately.
        if let Some(why) = self.signer.health().failure {
            return Err(why.to_string());
        }
        let mut last = timeout(SLOW_SIGNATURE_DELAY, self.last.lock()).await.map_err(|_| slow())?;
        if let Some((signed_at, last_text, line)) = &*last
            && signed_at.elapsed() < CALL_TIMEOUT
            && last_text == text
            && named.is_named_by(line)
        {
            return Ok(line.clone());
        }
        let signature = self.signer.sign(&named.message(text, time_s), CALL_TIMEOUT).await;
        let line = named.signature_line(&signature.map_err(|why| why.to_string())?, time_s);
        *last = Some((Instant::now(), text.to_owned(), line.clone()));
        Ok(line)
    }

    fn problem(&self) -> Option<String> {
        let health = self.signer.health();
        let waited = health.busy_since.map(|since| since.elapsed()).unwrap_or_default();
        let is_slow = health.latency.max(waited) > SLOW_SIGNATURE_DELAY;
        health.failure.map(|why| why.to_string()).or_else(|| is_slow.then(slow))
    }
}

fn slow() -> String {
    "the hardware module takes more than a second to sign: check the device and its connection"
        .to_owned()
}

fn describe(reference: &KeyReference, why: &str) -> String {
    text!("the key {} has a problem: {why}", reference.uri.key_name())
}

/// Returns the references in both key files, and the errors of invalid references.
fn read_references(tls: &TlsConfig) -> (Vec<KeyReference>, Vec<String>) {
    let (mut references, mut invalid) = (Vec::new(), Vec::new());
    for kind in [KeyKind::Log, KeyKind::Cosigner] {
        match signing_keys::read(tls, kind) {
            Ok(keys) => references.extend(keys.into_iter().filter_map(|key| match key {
                SigningKey::Module(reference) => Some(*reference),
                SigningKey::File(_) => None,
            })),
            Err(error @ KeyFileError::Reference { .. }) => invalid.push(error.to_string()),
            // A node needs no key files before the first policy. Later, other alarms report them.
            Err(_) => {}
        }
    }
    (references, invalid)
}
