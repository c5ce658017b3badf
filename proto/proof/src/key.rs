//! Ed25519 keys, and private key files in the PEM format that OpenSSL writes.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use ring::rand::{SecureRandom as _, SystemRandom};
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject as _;

/// The bytes that precede the seed in PKCS #8 (RFC 8410, section 7).
const PKCS8_HEAD: [u8; 16] =
    [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// Why a key could not be read or generated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The file is not an unencrypted Ed25519 private key in PEM.
    #[error("the file is not an unencrypted Ed25519 private key in PEM format")]
    NotSecret,
    /// The text is not a public key of 64 hexadecimal digits.
    #[error("a public key must be 64 hexadecimal digits")]
    NotPublic,
    /// The operating system's random source failed.
    #[error("this machine has no source of random bytes")]
    NoChance,
}

/// An Ed25519 public key. Its text form is 64 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PublicKey(pub [u8; 32]);

impl PublicKey {
    /// Returns whether `signature` is a valid signature of `message` by this key.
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

/// An Ed25519 private key. It is cheap to clone, and its `Debug` output shows only the public key.
#[derive(Clone)]
pub struct SecretKey(Arc<Ed25519KeyPair>);

impl SecretKey {
    /// Generates a new key and returns it in PEM.
    ///
    /// # Errors
    /// [`KeyError::NoChance`] if the operating system's random source fails.
    pub fn new_pem() -> Result<String, KeyError> {
        let mut seed = [0; 32];
        SystemRandom::new().fill(&mut seed).map_err(|_| KeyError::NoChance)?;
        Ok(Self::pem_of_seed(&seed))
    }

    /// Returns the key with this seed in PEM.
    #[must_use]
    pub fn pem_of_seed(seed: &[u8; 32]) -> String {
        let digits = crate::base64(&[&PKCS8_HEAD[..], seed].concat());
        format!(
            concat!("-----BEGIN PRIVATE KEY-----\n", "{}\n", "-----END PRIVATE KEY-----\n"),
            digits
        )
    }

    /// Parses the first key of a PEM file.
    ///
    /// # Errors
    /// Same as [`SecretKey::all_in_pem`].
    pub fn from_pem(pem: &[u8]) -> Result<Self, KeyError> {
        Self::all_in_pem(pem)?.into_iter().next().ok_or(KeyError::NotSecret)
    }

    /// Parses every key of a PEM file.
    ///
    /// # Errors
    /// Fails if the file contains no key, or a key that is not Ed25519.
    pub fn all_in_pem(pem: &[u8]) -> Result<Vec<Self>, KeyError> {
        let pem = pem.strip_prefix("\u{feff}".as_bytes()).unwrap_or(pem);
        let keys = PrivatePkcs8KeyDer::pem_slice_iter(pem).map(|der| {
            let pair = Ed25519KeyPair::from_pkcs8_maybe_unchecked(der.ok()?.secret_pkcs8_der());
            Some(Self(Arc::new(pair.ok()?)))
        });
        keys.collect::<Option<Vec<_>>>().filter(|all| !all.is_empty()).ok_or(KeyError::NotSecret)
    }

    /// Returns the matching public key.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        let bytes = self.0.public_key().as_ref();
        PublicKey(std::array::from_fn(|at| bytes[at]))
    }

    /// Signs a message. Signing is deterministic: the same message always gets the same signature.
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
