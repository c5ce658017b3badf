//! Ed25519 keys, and the PEM files of secret ones as OpenSSL writes them.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use ring::rand::{SecureRandom as _, SystemRandom};
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject as _;

/// What stands before the seed in PKCS #8 (RFC 8410, section 7).
const PKCS8_HEAD: [u8; 16] =
    [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// Why there is no key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// Of a file.
    #[error("it is no secret Ed25519 key in PEM without a password")]
    NotSecret,
    /// Of a text.
    #[error("a public key is 64 hexadecimal digits")]
    NotPublic,
    /// The operating system gave no random bytes.
    #[error("this machine has no source of random bytes")]
    NoChance,
}

/// Checks signatures. Its text is 64 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PublicKey(pub [u8; 32]);

impl PublicKey {
    /// Whether this key's holder signed the message.
    #[must_use]
    pub fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        UnparsedPublicKey::new(&ED25519, self.0).verify(message, signature).is_ok()
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HEXLOWER_PERMISSIVE.encode_write(&self.0, f)
    }
}

impl FromStr for PublicKey {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<Self, KeyError> {
        let bytes = HEXLOWER_PERMISSIVE.decode(text.trim().as_bytes()).ok();
        bytes.and_then(|bytes| bytes.try_into().ok()).map(Self).ok_or(KeyError::NotPublic)
    }
}

/// Signs. Cheap to clone, and never shown.
#[derive(Clone)]
pub struct SecretKey(Arc<Ed25519KeyPair>);

impl SecretKey {
    /// The file of a new key.
    ///
    /// # Errors
    /// [`KeyError::NoChance`].
    pub fn new_pem() -> Result<String, KeyError> {
        let mut seed = [0; 32];
        SystemRandom::new().fill(&mut seed).map_err(|_| KeyError::NoChance)?;
        Ok(Self::pem_of_seed(&seed))
    }

    /// The file of the key that follows from these bytes.
    #[must_use]
    pub fn pem_of_seed(seed: &[u8; 32]) -> String {
        let digits = crate::base64(&[&PKCS8_HEAD[..], seed].concat());
        format!(
            concat!("-----BEGIN PRIVATE KEY-----\n", "{}\n", "-----END PRIVATE KEY-----\n"),
            digits
        )
    }

    /// The first key of a file.
    ///
    /// # Errors
    /// As [`SecretKey::all_in_pem`].
    pub fn from_pem(pem: &[u8]) -> Result<Self, KeyError> {
        Self::all_in_pem(pem)?.into_iter().next().ok_or(KeyError::NotSecret)
    }

    /// Every key of a file.
    ///
    /// # Errors
    /// When it has none, or one of another kind.
    pub fn all_in_pem(pem: &[u8]) -> Result<Vec<Self>, KeyError> {
        let pem = pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem);
        let keys = PrivatePkcs8KeyDer::pem_slice_iter(pem).map(|der| {
            let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der.ok()?.secret_pkcs8_der());
            Some(Self(Arc::new(pair.ok()?)))
        });
        keys.collect::<Option<Vec<_>>>().filter(|all| !all.is_empty()).ok_or(KeyError::NotSecret)
    }

    /// What checks its signatures.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        let bytes = self.0.public_key().as_ref();
        PublicKey(std::array::from_fn(|at| bytes[at]))
    }

    /// The same message always gets the same signature.
    #[must_use]
    pub fn sign(&self, message: &[u8]) -> [u8; 64] {
        let signature = self.0.sign(message);
        std::array::from_fn(|at| signature.as_ref()[at])
    }
}

impl fmt::Debug for SecretKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SecretKey").field(&self.public()).finish()
    }
}
