//! Encrypts the private keys in a PEM text as PKCS#8 does, so that OpenSSL can read them too.

use data_encoding::BASE64;
use pkcs8::der::asn1::OctetStringRef;
use pkcs8::pkcs5::{pbes2, scrypt};
use pkcs8::{EncryptedPrivateKeyInfoRef, LineEnding, SecretDocument};
use ring::rand::{self, SystemRandom};

const PLAIN: &str = r"PRIVATE KEY";
const ENCRYPTED: &str = r"ENCRYPTED PRIVATE KEY";

/// Returns `None` if the text has no key in PKCS#8, or if the system has no random numbers.
pub(super) fn encrypt(pem: &str, passphrase: &str) -> Option<String> {
    convert(pem, [PLAIN, ENCRYPTED], |key| {
        let random = || Some(rand::generate::<[u8; 16]>(&SystemRandom::new()).ok()?.expose());
        // OWASP's Password Storage Cheat Sheet lists these costs. They need 16 MiB, and OpenSSL
        // refuses a key that needs more than 32 MiB.
        let costs = scrypt::Params::new(14, 8, 5).ok()?;
        let scheme = pbes2::Parameters::generate_scrypt_aes256cbc(costs, &random()?, random()?);
        let scheme = scheme.ok()?;
        let encrypted = scheme.encrypt(passphrase, key).ok()?;
        let info = EncryptedPrivateKeyInfoRef {
            encryption_algorithm: scheme.into(),
            encrypted_data: OctetStringRef::new(&encrypted).ok()?,
        };
        SecretDocument::encode_msg(&info).ok()
    })
}

/// Returns `None` if the passphrase is wrong, or if a key is damaged.
pub(super) fn decrypt(pem: &str, passphrase: &str) -> Option<String> {
    convert(pem, [ENCRYPTED, PLAIN], |encrypted| {
        EncryptedPrivateKeyInfoRef::try_from(encrypted).ok()?.decrypt(passphrase).ok()
    })
}

/// Replaces every section that has the label `from`, and keeps the rest of the text.
fn convert(
    pem: &str,
    [from, to]: [&'static str; 2],
    convert: impl Fn(&[u8]) -> Option<SecretDocument>,
) -> Option<String> {
    let [begin, end] = [r"-----BEGIN ", r"-----END "].map(|mark| [mark, from, "-----"].concat());
    let (before, sections) = pem.split_once(&begin)?;
    sections.split(&begin).try_fold(before.to_owned(), |text, section| {
        let (encoded, after) = section.split_once(&end)?;
        let bytes = BASE64.decode(String::from_iter(encoded.split_whitespace()).as_bytes()).ok()?;
        Some(text + convert(&bytes)?.to_pem(to, LineEnding::LF).ok()?.trim_end() + after)
    })
}
