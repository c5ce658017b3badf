//! Keys with names, and the lines of their signatures (c2sp.org/signed-note,
//! c2sp.org/tlog-cosignature).

use std::fmt;
use std::str::FromStr;

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

use crate::key::{PublicKey, SecretKey};
use crate::{Malformed, base64, from_base64, from_joined_base64};

/// What a key signs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyKind {
    /// The text alone: the log's own key.
    Log = 1,
    /// The text and the time: a node's key, or an outside witness's.
    Cosigner = 4,
}

/// A public key as a policy names it: `name+id+key`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedKey {
    name: String,
    kind: KeyKind,
    public: PublicKey,
}

/// One line below a text.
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
    /// A key under a name.
    ///
    /// # Errors
    /// For a name that cannot stand in a line.
    pub fn new(name: &str, kind: KeyKind, public: PublicKey) -> Result<Self, Malformed> {
        match is_name(name) {
            true => Ok(Self { name: name.to_owned(), kind, public }),
            false => Err(Malformed("the name of a key must not be empty, nor have a space or a +")),
        }
    }

    /// Of the log's key it is the origin.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// What it signs.
    #[must_use]
    pub fn kind(&self) -> KeyKind {
        self.kind
    }

    /// The key itself.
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

    /// Signs a text with the secret half of this key; a log's signature has no time.
    #[must_use]
    pub fn sign(&self, secret: &SecretKey, text: &str, time_s: u64) -> NoteSignature {
        let bytes = match self.kind {
            KeyKind::Log => secret.sign(text.as_bytes()).to_vec(),
            KeyKind::Cosigner => {
                [&time_s.to_be_bytes()[..], &secret.sign(&with_time(text, time_s))].concat()
            }
        };
        NoteSignature { name: self.name.clone(), key_id: self.id(), bytes }
    }

    /// Whether a line claims to be of this key.
    #[must_use]
    pub fn is_named_by(&self, signature: &NoteSignature) -> bool {
        signature.name == self.name && signature.key_id == self.id()
    }

    /// When this key signed the text, 0 of a log's; none if it did not.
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
        read().ok_or(Malformed("the key is damaged, or is not one of Ed25519"))
    }
}

/// Without its end of line.
impl fmt::Display for NoteSignature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "— {} {}", self.name, base64(&[&self.key_id[..], &self.bytes].concat()))
    }
}

/// Of any algorithm: who does not know the key passes over the line.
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
        read().ok_or(Malformed("a line of its signatures is damaged"))
    }
}
