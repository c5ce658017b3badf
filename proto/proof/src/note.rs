//! Named keys and signature lines (c2sp.org/signed-note, c2sp.org/tlog-cosignature).

use std::fmt;
use std::str::FromStr;

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

use crate::key::{PublicKey, SecretKey};
use crate::{Malformed, base64, from_base64, from_joined_base64};

/// The role of a key, which determines the bytes that it signs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyKind {
    /// The log's own key, which signs only the text.
    Log = 1,
    /// The key of a node or an external witness, which signs the text and a timestamp.
    Cosigner = 4,
}

/// A public key in the form that a policy uses: `name+id+key`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedKey {
    name: String,
    kind: KeyKind,
    public: PublicKey,
}

/// One signature line of a signed note.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteSignature {
    name: String,
    key_id: [u8; 4],
    bytes: Vec<u8>,
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(|c: char| c.is_whitespace() || c.is_control() || c == '+')
}

impl NamedKey {
    /// Creates a named key.
    ///
    /// # Errors
    /// Fails if the name is empty or contains whitespace, a control character or `+`.
    pub fn new(name: &str, kind: KeyKind, public: PublicKey) -> Result<Self, Malformed> {
        match is_name(name) {
            true => Ok(Self { name: name.to_owned(), kind, public }),
            false => {
                Err(Malformed("the name of a key must not be empty or contain a space or a +"))
            }
        }
    }

    /// Returns the key's name. For a log's key, this is the log's origin.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether this is a log's key or a cosigner's key.
    #[must_use]
    pub fn kind(&self) -> KeyKind {
        self.kind
    }

    /// Returns the public key.
    #[must_use]
    pub fn public(&self) -> PublicKey {
        self.public
    }

    fn with_kind(&self) -> Vec<u8> {
        [&[self.kind as u8][..], &self.public.0].concat()
    }

    fn id(&self) -> [u8; 4] {
        let named = Sha256::new().chain_update(&self.name).chain_update("\n");
        let hash = named.chain_update(self.with_kind()).finalize();
        std::array::from_fn(|at| hash[at])
    }

    /// Signs a text with `secret`, the private half of this key. A log's signature ignores
    /// `time_s`.
    #[must_use]
    pub fn sign(&self, secret: &SecretKey, text: &str, time_s: u64) -> NoteSignature {
        self.signature_line(&secret.sign(&self.message(text, time_s)), time_s)
    }

    /// Returns the bytes that this key signs for a text at the time `time_s`.
    #[must_use]
    pub fn message(&self, text: &str, time_s: u64) -> Vec<u8> {
        match self.kind {
            KeyKind::Log => text.as_bytes().to_vec(),
            KeyKind::Cosigner => with_time(text, time_s),
        }
    }

    /// Builds the signature line from a signature of [`NamedKey::message`] for the same `time_s`.
    #[must_use]
    pub fn signature_line(&self, signature: &[u8; 64], time_s: u64) -> NoteSignature {
        let bytes = match self.kind {
            KeyKind::Log => signature.to_vec(),
            KeyKind::Cosigner => [&time_s.to_be_bytes()[..], signature].concat(),
        };
        NoteSignature { name: self.name.clone(), key_id: self.id(), bytes }
    }

    /// Returns whether a signature line has this key's name and id. Does not verify the signature.
    #[must_use]
    pub fn is_named_by(&self, signature: &NoteSignature) -> bool {
        signature.name == self.name && signature.key_id == self.id()
    }

    /// Verifies a signature and returns its time in Unix seconds (0 for a log's key). Returns
    /// `None` if this key did not sign the text.
    #[must_use]
    pub fn signed_at_s(&self, text: &str, signature: &NoteSignature) -> Option<u64> {
        if !self.is_named_by(signature) {
            return None;
        }
        if self.kind == KeyKind::Log {
            return self.public.verifies(text.as_bytes(), &signature.bytes).then_some(0);
        }
        let (time_s, bytes) = signature.bytes.split_first_chunk()?;
        let time_s = u64::from_be_bytes(*time_s);
        self.public.verifies(&with_time(text, time_s), bytes).then_some(time_s)
    }
}

fn with_time(text: &str, time_s: u64) -> Vec<u8> {
    format!(concat!("cosignature/v1\n", "time {}\n", "{}"), time_s, text).into_bytes()
}

impl fmt::Display for NamedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}+{}+{}", self.name, HEXLOWER.encode(&self.id()), base64(&self.with_kind()))
    }
}

impl FromStr for NamedKey {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        let read = || {
            let (name, rest) = text.split_once('+')?;
            let (id, digits) = rest.split_once('+')?;
            let bytes = from_joined_base64(digits)?;
            let (number, public) = bytes.split_first()?;
            let kind =
                [KeyKind::Log, KeyKind::Cosigner].into_iter().find(|it| *it as u8 == *number);
            let key = Self::new(name, kind?, PublicKey(public.try_into().ok()?)).ok()?;
            (HEXLOWER.encode(&key.id()) == id).then_some(key)
        };
        read().ok_or(Malformed("the key is damaged or is not an Ed25519 key"))
    }
}

/// Writes the signature line without a trailing newline.
impl fmt::Display for NoteSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "— {} {}", self.name, base64(&[&self.key_id[..], &self.bytes].concat()))
    }
}

/// Accepts signatures of any algorithm, because a verifier ignores the lines of unknown keys.
impl FromStr for NoteSignature {
    type Err = Malformed;

    fn from_str(line: &str) -> Result<Self, Malformed> {
        let read = || {
            let (name, digits) = line.strip_prefix("— ")?.split_once(' ')?;
            let bytes = from_base64(digits)?;
            let (key_id, bytes) = bytes.split_first_chunk()?;
            let signature = Self { name: name.to_owned(), key_id: *key_id, bytes: bytes.to_vec() };
            (is_name(name) && !bytes.is_empty()).then_some(signature)
        };
        read().ok_or(Malformed("a signature line of the log checkpoint is damaged"))
    }
}
