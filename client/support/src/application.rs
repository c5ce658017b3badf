//! The files of an application for an account, a person or daily limits. `docs/formats.md` describes
//! them.

use std::io::Read as _;
use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use data_encoding::BASE64;
use registry_client::hex;
use registry_market_files::sample::uscc;
use registry_pki::SigningRequest;
use registry_wording::text;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::errors::{Place, Usage};

pub const FORMAT: u32 = 1;
/// Maximum total size of an application's documents, in MiB.
pub const DOCUMENTS_LIMIT_MIB: usize = 30;
/// Maximum number of an application's documents.
pub const DOCUMENTS_LIMIT: usize = 20;
/// Maximum size of an application's file. Base64 makes the documents a third larger.
const FILE_BYTES_LIMIT: u64 = 48 << 20;

/// An application. The registry stores only the hash of its file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Application {
    pub application_format: u32,
    /// Random text, so that nobody can guess the contact details from the hash.
    pub salt: String,
    /// An existing participant, such as `firm/17`. It is empty if `new_account` is set.
    pub participant: String,
    pub new_account: Option<NewAccount>,
    pub person: Option<Person>,
    pub limits: Option<Limits>,
    pub documents: Vec<Document>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewAccount {
    pub uscc: String,
    pub name: String,
    /// The province of an emitter, or `None` for an institution.
    pub province: Option<u32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// The end of the person's identity, such as `li` for `firm/17-li`.
    pub name: String,
    pub full_name: String,
    pub email: String,
    pub phone: String,
    /// The language of the person's notices: `zh` or `en`.
    pub language: String,
    /// A certificate signing request in PEM.
    pub tls_request: String,
    /// An Ed25519 public key in hexadecimal.
    pub signing_key: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    pub daily_tco2e: i64,
    pub daily_yuan: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    pub name: String,
    pub base64: String,
}

/// The reply with which an officer returns an application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Returned {
    pub application_sha256: String,
    pub returned_by: String,
    pub reason: String,
}

/// An application with the hash of the file from which it was read.
pub struct ApplicationFile {
    pub application: Application,
    pub sha256: [u8; 32],
}

/// Checks that a text is the name of a firm, a bank or a province.
pub fn check_participant(name: &str) -> Result<()> {
    let (role, number) = name.split_once('/').unwrap_or_default();
    let is_number = number.parse::<u32>().is_ok_and(|it| it > 0 && it.to_string() == number);
    if is_number && ["firm", "bank", "province"].contains(&role) {
        return Ok(());
    }
    bail!(Usage(text!("{name:?} is not a participant: write firm/17, bank/102 or province/42")))
}

/// Checks the length, the characters and the check digit of a credit code.
pub fn check_credit_code(code: &str) -> Result<()> {
    uscc::validate(code).ok().map(drop).context(
        "this is not a valid credit code: copy its 18 characters from the business licence",
    )
}

impl Document {
    pub fn new(name: String, content: &[u8]) -> Self {
        Self { name, base64: BASE64.encode(content) }
    }

    pub fn content(&self) -> Result<Vec<u8>> {
        let decoded = BASE64.decode(self.base64.as_bytes());
        decoded.map_err(|_| anyhow!(text!("the document {:?} is damaged", self.name)))
    }
}

impl Person {
    /// Verifies that the applicant has the private key, and returns the hash of the public key.
    pub fn tls_key_sha256(&self) -> Result<[u8; 32]> {
        let requests = SigningRequest::parse_file(self.tls_request.as_bytes());
        match &requests.map_err(|why| anyhow!(why))?[..] {
            [request] => Ok(Sha256::digest(&request.public_key).into()),
            _ => bail!("an application must have exactly one signing request"),
        }
    }
}

impl Application {
    /// Returns the content of the application's file.
    pub fn to_bytes(&self) -> Result<Vec<u8>> {
        self.check()?;
        Ok(serde_json::to_vec_pretty(self)?)
    }

    /// Finds the mistakes for which an officer would have to return the application.
    fn check_applicant(&self) -> Result<()> {
        match &self.new_account {
            Some(account) => check_credit_code(&account.uscc)?,
            None => check_participant(&self.participant)?,
        }
        let is_firm = self.new_account.is_some() || self.participant.starts_with("firm/");
        ensure!(is_firm || self.limits.is_none(), "only a firm can apply for daily limits");
        Ok(())
    }

    fn check(&self) -> Result<()> {
        ensure!(
            self.application_format == FORMAT,
            "the application was written by a newer release: upgrade registryctl"
        );
        ensure!(
            self.new_account.is_some() == self.participant.is_empty(),
            "an application must name either a new account or an existing participant"
        );
        self.check_applicant()?;
        let sizes = self.documents.iter().map(|document| {
            let size = document.content()?.len();
            ensure!(size > 0, text!("the document {:?} is empty", document.name));
            Ok(size)
        });
        let bytes = sizes.sum::<Result<usize>>()?;
        ensure!(
            self.documents.len() <= DOCUMENTS_LIMIT && bytes <= DOCUMENTS_LIMIT_MIB << 20,
            text!(
                "an application can have at most {DOCUMENTS_LIMIT} documents of together \
                 {DOCUMENTS_LIMIT_MIB} MiB: scan them at a lower resolution"
            )
        );
        self.person.as_ref().map(Person::tls_key_sha256).transpose()?;
        Ok(())
    }
}

impl ApplicationFile {
    pub fn read(path: &Path) -> Result<Self> {
        let mut bytes = Vec::new();
        let read = std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES_LIMIT).read_to_end(&mut bytes));
        read.with_context(|| text!("cannot read {}", path.display()))?;
        Self::parse(&bytes).with_context(|| Place(path.display().to_string()))
    }

    pub fn parse(bytes: &[u8]) -> Result<Self> {
        // The hash covers the content, so a mail program that changes line ends does no harm.
        let text = registry_client::pem::decode(bytes);
        ensure!(
            !text.contains(char::REPLACEMENT_CHARACTER),
            "this file is not an application in UTF-8: ask the applicant for the file that the \
             console saved"
        );
        let application: Application = serde_json::from_str(&text).map_err(|error| {
            anyhow!(text!(
                "the file is not a complete application (line {}, column {}): ask the applicant for \
                 the file that the console saved",
                error.line(),
                error.column()
            ))
        })?;
        Ok(Self { sha256: Sha256::digest(application.to_bytes()?).into(), application })
    }

    pub fn hash(&self) -> String {
        hex(&self.sha256)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use registry_pki as pki;

    use super::*;

    fn application() -> Application {
        let key = pki::new_tls_key().unwrap();
        let tls_request = pki::request_without_names(&key).unwrap();
        Application {
            application_format: FORMAT,
            participant: "firm/17".into(),
            person: Some(Person { full_name: "李".into(), tls_request, ..Default::default() }),
            documents: vec![Document::new("执照.pdf".into(), b"%PDF")],
            ..Default::default()
        }
    }

    #[test]
    fn the_hash_survives_a_byte_order_mark_and_other_line_ends() {
        let bytes = application().to_bytes().unwrap();
        let saved = format!("\u{feff}{}", String::from_utf8_lossy(&bytes).replace('\n', "\r\n"));
        let read = ApplicationFile::parse(saved.as_bytes()).unwrap();
        assert_eq!(read.sha256[..], Sha256::digest(&bytes)[..]);
    }

    #[test]
    fn a_damaged_application_is_refused_with_its_cause() {
        type Damage = fn(&mut Application);
        let cases: [(&str, Damage); 5] = [
            ("newer release", |it| it.application_format += 1),
            ("either a new account", |it| it.new_account = Some(NewAccount::default())),
            ("is damaged", |it| it.documents[0].base64.push('!')),
            ("at most 20 documents", |it| it.documents = vec![it.documents[0].clone(); 21]),
            ("signing request", |it| it.person.as_mut().unwrap().tls_request.truncate(90)),
        ];
        for (cause, damage) in cases {
            let mut sent = application();
            damage(&mut sent);
            let error = ApplicationFile::parse(&serde_json::to_vec(&sent).unwrap()).err().unwrap();
            assert!(error.to_string().contains(cause), "{cause}: {error}");
        }
        let cut = &application().to_bytes().unwrap()[..60];
        assert!(ApplicationFile::parse(cut).err().unwrap().to_string().contains("line 4"));
    }
}
