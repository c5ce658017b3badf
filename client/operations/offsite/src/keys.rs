//! The age keys: public keys that encrypt, and private keys that decrypt.

use std::path::Path;
use std::sync::Arc;

use age::{DecryptError, Decryptor, Encryptor, pq, x25519};
use anyhow::Result;
use registry_wording::text;

use crate::settings::{invalid_line, read_text};

/// The public keys to which objects are encrypted. Each matching private key decrypts alone.
pub struct Recipients(Vec<Box<dyn age::Recipient + Send + Sync>>);

impl Recipients {
    /// Parses public keys. An error does not quote the key, which may be a private key by mistake.
    #[expect(deprecated, reason = "age tools before version 1.3 make only X25519 keys")]
    pub fn parse(keys: &[String]) -> Result<Self, String> {
        let mut recipients = Self(Vec::new());
        for (number, key) in (1_usize..).zip(keys) {
            match (key.trim().parse::<pq::Recipient>(), key.trim().parse::<x25519::Recipient>()) {
                (Ok(key), _) => recipients.0.push(Box::new(key)),
                (_, Ok(key)) => recipients.0.push(Box::new(key)),
                _ => {
                    return Err(text!(
                        "entry {number} of `recipients` is not a public age key; use the line \
                         that `age-keygen -y KEY_FILE` prints"
                    ));
                }
            }
        }
        if recipients.encryptor().is_err() {
            return Err("`recipients` must list at least one public age key, and must not mix \
                        post-quantum keys with classic keys"
                .to_owned());
        }
        Ok(recipients)
    }

    pub(super) fn encryptor(&self) -> Result<Encryptor> {
        let keys = self.0.iter().map(|key| key.as_ref() as &dyn age::Recipient);
        Ok(Encryptor::with_recipients(keys)?)
    }
}

/// The private keys of a file that `age-keygen` wrote. Cheap to clone.
#[derive(Clone)]
pub struct PrivateKeys(Arc<Vec<Box<dyn age::Identity + Send + Sync>>>);

impl PrivateKeys {
    pub fn read(path: &Path) -> Result<Self> {
        let invalid = |line| {
            let why = "expected a private age key, which begins with AGE-SECRET-KEY-; give the \
                       file that `age-keygen` wrote, without a passphrase";
            invalid_line(path, line, why.to_owned())
        };
        let mut keys: Vec<Box<dyn age::Identity + Send + Sync>> = Vec::new();
        for (number, line) in (1..).zip(read_text(path)?.lines().map(str::trim)) {
            match (line.parse::<pq::Identity>(), line.parse::<x25519::Identity>()) {
                (Ok(key), _) => keys.push(Box::new(key)),
                (_, Ok(key)) => keys.push(Box::new(key)),
                _ if line.is_empty() || line.starts_with('#') => {}
                _ => return Err(invalid(number)),
            }
        }
        if keys.is_empty() { Err(invalid(1)) } else { Ok(Self(Arc::new(keys))) }
    }

    /// Returns a reader of the plaintext.
    pub fn decrypt<R: std::io::Read>(
        &self,
        ciphertext: R,
    ) -> Result<age::stream::StreamReader<R>, DecryptError> {
        let keys = self.0.iter().map(|key| key.as_ref() as &dyn age::Identity);
        Decryptor::new(ciphertext)?.decrypt(keys)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use age::secrecy::ExposeSecret as _;

    use super::*;

    /// Returns a new key pair. The private key is read from a file as Notepad saves it.
    pub(crate) fn pair() -> (Recipients, PrivateKeys) {
        let key = pq::Identity::generate();
        let file = tempfile::NamedTempFile::new().expect("a file");
        let text = format!("\u{feff}# created: today\r\n{}\r\n", key.to_string().expose_secret());
        std::fs::write(&file, text).expect("written");
        let recipients = Recipients::parse(&[key.to_public().to_string()]).expect("a public key");
        (recipients, PrivateKeys::read(file.path()).expect("a private key"))
    }

    #[test]
    fn nothing_is_encrypted_without_a_public_key_and_a_private_key_is_not_quoted() {
        assert!(Recipients::parse(&[]).err().expect("no key").contains("at least one"));
        let private = pq::Identity::generate().to_string().expose_secret().to_owned();
        let error = Recipients::parse(std::slice::from_ref(&private)).err().expect("not public");
        assert!(error.contains("entry 1") && !error.contains(&private), "{error}");
    }
}
