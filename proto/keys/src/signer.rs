//! Signs with a key in a hardware module, on a thread of its own so that no async task blocks.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use registry_proof::PublicKey;
use registry_wording::text;
use tokio::sync::{mpsc, oneshot};

use crate::pin::{self, Login};
use crate::{KeyReference, ModuleError, Token, Uri, failed, lock, open_token};

/// Maximum number of messages in the thread's queue. Further callers wait for free space.
const QUEUE_LIMIT: usize = 64;

/// A function that opens a session, such as [`open_token`].
pub type Opener = fn(&Uri) -> Result<Box<dyn Token>, ModuleError>;

type Job = (Vec<u8>, oneshot::Sender<Result<[u8; 64], ModuleError>>);

/// The recent behaviour of a module.
#[derive(Clone, Debug, Default)]
pub struct Health {
    /// The error of the last attempt to sign, if that attempt failed.
    pub failure: Option<ModuleError>,
    /// How long the last signature took, without the time to connect and log in.
    pub latency: Duration,
    /// When the attempt that is in progress began.
    pub busy_since: Option<Instant>,
}

/// Signs with one key. The session stays open between signatures, and is opened again after a
/// failure. The thread ends when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct ModuleSigner {
    jobs: mpsc::Sender<Job>,
    health: Arc<Mutex<Health>>,
}

impl ModuleSigner {
    /// Starts the thread. The module is first called when a signature is needed.
    ///
    /// # Errors
    /// Fails if the thread cannot be started.
    pub fn start(key: KeyReference, open: Opener) -> Result<Self, ModuleError> {
        let (jobs, queue) = mpsc::channel(QUEUE_LIMIT);
        let signer = Self { jobs, health: Arc::default() };
        let health = Arc::clone(&signer.health);
        std::thread::Builder::new()
            .name("key-module".to_owned())
            .spawn(move || Worker { key, open, session: None, health }.run(queue))
            .map_err(|why| failed(text!("cannot start a thread for the hardware module: {why}")))?;
        Ok(signer)
    }

    /// Returns this process's signer for a key, which loads the module into this process. All
    /// callers share it, so a module that hangs blocks only one thread per key.
    ///
    /// # Errors
    /// Same as [`ModuleSigner::start`].
    pub fn shared(key: &KeyReference) -> Result<Self, ModuleError> {
        static SIGNERS: Mutex<BTreeMap<KeyReference, ModuleSigner>> = Mutex::new(BTreeMap::new());

        let mut signers = lock(&SIGNERS);
        if let Some(signer) = signers.get(key).filter(|signer| !signer.jobs.is_closed()) {
            return Ok(signer.clone());
        }
        let signer = Self::start(key.clone(), open_token)?;
        signers.insert(key.clone(), signer.clone());
        Ok(signer)
    }

    /// Signs a message, and verifies the signature with the key's public key.
    ///
    /// # Errors
    /// Fails if the module fails, returns an invalid signature, or takes longer than `timeout`.
    pub async fn sign(&self, message: &[u8], timeout: Duration) -> Result<[u8; 64], ModuleError> {
        let (reply, result) = oneshot::channel();
        let signing = async {
            self.jobs.send((message.to_vec(), reply)).await.ok()?;
            result.await.ok()
        };
        match tokio::time::timeout(timeout, signing).await {
            Ok(Some(result)) => result,
            Ok(None) => Err(failed("the thread for the hardware module has ended unexpectedly")),
            Err(_) => Err(ModuleError::Timeout(timeout.as_secs())),
        }
    }

    /// Returns the module's recent behaviour, without calling the module.
    #[must_use]
    pub fn health(&self) -> Health {
        lock(&self.health).clone()
    }
}

struct Worker {
    key: KeyReference,
    open: Opener,
    session: Option<Box<dyn Token>>,
    health: Arc<Mutex<Health>>,
}

impl Worker {
    fn run(mut self, mut queue: mpsc::Receiver<Job>) {
        while let Some((message, reply)) = queue.blocking_recv() {
            // Do not sign for a caller that has given up.
            if reply.is_closed() {
                continue;
            }
            lock(&self.health).busy_since = Some(Instant::now());
            let had_session = self.session.is_some();
            let mut result = self.sign(&message);
            // An old session fails if the token was reconnected since the last signature.
            if had_session && matches!(result, Err(ModuleError::Failed(_))) {
                result = self.sign(&message);
            }
            let mut health = lock(&self.health);
            (health.busy_since, health.failure) = (None, result.as_ref().err().cloned());
            let _ = reply.send(result);
        }
    }

    /// Signs once, and closes the session on any failure.
    fn sign(&mut self, message: &[u8]) -> Result<[u8; 64], ModuleError> {
        let mut token = match self.session.take() {
            Some(token) => token,
            None => {
                let mut token = (self.open)(&self.key.uri)?;
                pin::log_in(&mut *token, &self.key.uri, Login::Automatic)?;
                token
            }
        };
        let began = Instant::now();
        let signature = sign_verified(&mut *token, self.key.public, message)?;
        lock(&self.health).latency = began.elapsed();
        self.session = Some(token);
        Ok(signature)
    }
}

pub(crate) fn sign_verified(
    token: &mut dyn Token,
    public: PublicKey,
    message: &[u8],
) -> Result<[u8; 64], ModuleError> {
    let signature = <[u8; 64]>::try_from(token.sign(message)?).ok();
    signature.filter(|signature| public.verifies(message, signature)).ok_or_else(|| {
        failed(text!(
            "the module's signature does not match the public key {public}: the key in the token \
             was replaced, or the module is faulty"
        ))
    })
}
