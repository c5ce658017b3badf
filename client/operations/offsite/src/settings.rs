//! The store file, which describes a bucket and the keys that protect its content.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use registry_client::pem;
use registry_client::signed::PeerAuthority;
use registry_support::errors::{Place, Usage};
use registry_support::text::decode_text;
use registry_wording::text;
use reqwest::Url;
use serde::Deserialize;

const KEY_ID: &str = "AWS_ACCESS_KEY_ID";
const SECRET_KEY: &str = "AWS_SECRET_ACCESS_KEY";
const SESSION_TOKEN: &str = "AWS_SESSION_TOKEN";

/// The content of a store file. `docs/operation/backup.md` explains the keys.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    #[serde(skip)]
    file: PathBuf,
    endpoint: String,
    pub bucket: String,
    pub cluster_id: String,
    peer_ca: PathBuf,
    #[serde(default)]
    pub recipients: Vec<String>,
    credentials_file: Option<PathBuf>,
    #[serde(default)]
    pub prefix: String,
    region: Option<String>,
    ca: Option<PathBuf>,
    #[serde(default)]
    allow_http: bool,
    #[serde(default)]
    virtual_hosted: bool,
    #[serde(default)]
    pub checksum: ChecksumKind,
    pub(super) list_version: Option<u8>,
}

/// The checksum that accompanies each upload. A bucket with object lock requires a checksum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ChecksumKind {
    /// The header `Content-MD5`, which S3 has had from the start.
    #[default]
    Md5,
    /// The header `x-amz-checksum-sha256`, for servers that do not allow MD5.
    Sha256,
}

/// An access key of the object store. It has no `Debug`, so that it is never logged.
pub(crate) struct Credentials {
    pub(super) key_id: String,
    pub(super) secret_key: String,
    pub(super) session_token: Option<String>,
}

/// Reads a text file as editors on any system save it.
pub(super) fn read_text(path: &Path) -> Result<String> {
    let bytes = std::fs::read(path).with_context(|| text!("cannot read {}", path.display()))?;
    Ok(decode_text(&bytes).replace("\r\n", "\n").replace('\r', "\n"))
}

/// Returns a usage error for one line of a file. The line is not quoted, because it may be secret.
pub(super) fn invalid_line(path: &Path, line: usize, why: String) -> anyhow::Error {
    anyhow::Error::new(Usage(why)).context(Place(format!("{}:{line}", path.display())))
}

impl Settings {
    pub fn read(file: &Path) -> Result<Self> {
        let text = read_text(file)?;
        let parsed = toml_edit::de::from_str::<Self>(&text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
            let line = before.split('\n').count();
            let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
            let why = text!("the store file is invalid: {}", error.message().trim());
            let place = Place(format!("{}:{line}:{column}", file.display()));
            anyhow::Error::new(Usage(why)).context(place)
        });
        let settings = Self { file: file.to_owned(), ..parsed? };
        settings.check().map_err(|why| settings.invalid(why.to_owned()))?;
        Ok(settings)
    }

    fn check(&self) -> Result<(), &'static str> {
        let is_server = |url: &Url| {
            let has_user = !url.username().is_empty() || url.password().is_some();
            ["http", "https"].contains(&url.scheme())
                && (url.path(), url.query(), url.fragment(), has_user) == ("/", None, None, false)
        };
        let is_plain = |name: &str| {
            let is_allowed = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
            name.starts_with(char::is_alphanumeric) && name.bytes().all(is_allowed)
        };
        let is_address = |url: Url| url.domain().is_none();
        let is_bare = self.endpoint.bytes().all(|b| b.is_ascii_graphic());
        if !is_bare || !Url::parse(&self.endpoint).is_ok_and(|url| is_server(&url)) {
            Err("`endpoint` must have the form https://HOST or https://HOST:PORT")
        } else if self.is_plain_http() && !self.allow_http {
            Err("`endpoint` does not use TLS; use https, or set `allow_http = true`")
        } else if !is_plain(&self.bucket) {
            Err("`bucket` must be only the bucket's name; put any folder into `prefix`")
        } else if self.cluster_id.is_empty() {
            Err("`cluster_id` must be the id that `cluster status` prints")
        } else if !self.region.as_deref().is_none_or(is_plain) {
            Err("`region` must be the name of a region, such as cn-east-1")
        } else if self.virtual_hosted && Url::parse(&self.endpoint).is_ok_and(is_address) {
            Err("`virtual_hosted` needs a host name in `endpoint`, not an IP address")
        } else if !matches!(self.list_version, None | Some(1 | 2)) {
            Err("`list_version` must be 1 or 2")
        } else {
            Ok(())
        }
    }

    pub(super) fn region(&self) -> &str {
        self.region.as_deref().unwrap_or("us-east-1")
    }

    /// Returns the URL of the bucket, without a final slash.
    pub(super) fn bucket_endpoint(&self) -> String {
        let (server, bucket) = (self.endpoint.trim_end_matches('/'), &self.bucket);
        match self.virtual_hosted {
            true => server.replacen("://", &format!("://{bucket}."), 1),
            false => format!("{server}/{bucket}"),
        }
    }

    pub(super) fn is_plain_http(&self) -> bool {
        self.endpoint.to_ascii_lowercase().starts_with("http:")
    }

    /// Returns a usage error that names the store file.
    pub fn invalid(&self, why: String) -> anyhow::Error {
        anyhow::Error::new(Usage(why)).context(Place(self.file.display().to_string()))
    }

    /// Resolves a path relative to the store file's folder.
    fn resolve(&self, path: &Path) -> PathBuf {
        self.file.parent().unwrap_or(Path::new("")).join(path)
    }

    pub fn peer_ca(&self) -> PathBuf {
        self.resolve(&self.peer_ca)
    }

    pub fn authority(&self) -> Result<PeerAuthority> {
        PeerAuthority::from_file(&self.peer_ca()).map_err(|error| self.invalid(error.to_string()))
    }

    /// Returns the PEM text of the server's CA, if the file names a CA.
    pub(super) fn server_ca(&self) -> Result<Option<String>> {
        let Some(path) = self.ca.as_deref().map(|ca| self.resolve(ca)) else { return Ok(None) };
        Ok(Some(pem::read(&path).with_context(|| text!("cannot read {}", path.display()))?))
    }

    /// Reads the access key from `credentials_file`, or without that key from `environment`. There
    /// is deliberately no other source, such as an instance metadata service.
    pub(super) fn credentials(
        &self,
        environment: impl Fn(&str) -> Option<String>,
    ) -> Result<Credentials> {
        let file = self.credentials_file.as_deref().map(|file| self.resolve(file));
        let variables = file.as_deref().map(read_variables).transpose()?;
        let value = |name: &str| {
            let found = match &variables {
                Some(all) => all.iter().find(|(key, _)| key == name).map(|(_, of)| of.clone()),
                None => environment(name),
            };
            found.filter(|text| !text.is_empty() && text.bytes().all(|b| b.is_ascii_graphic()))
        };
        let required = |name: &str| {
            value(name).ok_or_else(|| {
                self.invalid(text!(
                    "{name} is missing or invalid; set it in the file that `credentials_file` \
                     names, or without that key in the environment"
                ))
            })
        };
        Ok(Credentials {
            key_id: required(KEY_ID)?,
            secret_key: required(SECRET_KEY)?,
            session_token: value(SESSION_TOKEN),
        })
    }
}

/// Reads lines of the form `NAME=value`.
fn read_variables(path: &Path) -> Result<Vec<(String, String)>> {
    let mut variables: Vec<(String, String)> = Vec::new();
    for (number, line) in (1..).zip(read_text(path)?.lines().map(str::trim)) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let (name, value) = line.split_once('=').unwrap_or_default();
        let name = name.trim().to_ascii_uppercase();
        let is_repeated = variables.iter().any(|(earlier, _)| *earlier == name);
        if is_repeated || ![KEY_ID, SECRET_KEY, SESSION_TOKEN].contains(&name.as_str()) {
            let why = "each line must set one of AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and \
                       AWS_SESSION_TOKEN in the form NAME=value, and each name may appear once";
            return Err(invalid_line(path, number, why.to_owned()));
        }
        variables.push((name, value.trim().trim_matches(['"', '\'']).to_owned()));
    }
    Ok(variables)
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "# 异地备份\nendpoint = \"https://127.0.0.1:1\"\nbucket = \"b\"\n\
                        cluster_id = \"c\"\npeer_ca = \"ca.pem\"\nprefix = \"备份\"\n";

    fn read(folder: &Path, bytes: impl AsRef<[u8]>) -> Result<Settings> {
        std::fs::write(folder.join("store.toml"), bytes).expect("written");
        Settings::read(&folder.join("store.toml"))
    }

    #[test]
    fn a_store_file_is_read_as_windows_saves_it() {
        let folder = tempfile::tempdir().expect("a folder");
        let text = FILE.replace('\n', "\r\n");
        let marked = format!("\u{feff}{text}");
        let utf16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [encoding_rs::GBK.encode(&text).0.into_owned(), utf16, marked.into_bytes()] {
            let settings = read(folder.path(), bytes).expect("valid");
            assert_eq!(settings.prefix, "备份");
            assert_eq!(settings.peer_ca(), folder.path().join("ca.pem"));
        }
    }

    #[test]
    fn mistakes_are_located_and_secrets_are_not_quoted() {
        let folder = tempfile::tempdir().expect("a folder");
        for (text, expected) in [
            (FILE.replace("endpoint = \"https://127.0.0.1:1\"", ""), "missing field `endpoint`"),
            (FILE.replace("https:", "http:"), "allow_http"),
            (FILE.replace("https://", ""), "https://HOST"),
            (FILE.replace("https://", "https://me:hidden@"), "https://HOST"),
            (FILE.replace("\"b\"", "\"b/folder\""), "only the bucket's name"),
            (format!("{FILE}virtual_hosted = true\n"), "not an IP address"),
            (format!("{FILE}list_version = 3\n"), "must be 1 or 2"),
            (format!("{FILE}checksum = \"crc\"\n"), "`md5` or `sha256`"),
            (format!("{FILE}secret = \"hidden\"\n"), "store.toml:7:1"),
        ] {
            let error = format!("{:#}", read(folder.path(), text).expect_err(expected));
            assert!(error.contains(expected) && !error.contains("hidden"), "{error}");
        }
    }

    #[test]
    fn the_bucket_is_named_in_the_path_or_before_the_host() {
        let folder = tempfile::tempdir().expect("a folder");
        let text = FILE.replace("127.0.0.1:1", "s3.example:1/");
        let endpoint = |text: &str| read(folder.path(), text).expect("valid").bucket_endpoint();
        assert_eq!(endpoint(&text), "https://s3.example:1/b");
        assert_eq!(endpoint(&format!("{text}virtual_hosted = true")), "https://b.s3.example:1");
    }

    #[test]
    fn credentials_come_from_exactly_one_explicit_source() {
        let folder = tempfile::tempdir().expect("a folder");
        let environment = |_: &str| Some("of-environment".to_owned());
        let settings = read(folder.path(), FILE).expect("valid");
        let error = settings.credentials(|_| None).err().expect("no credentials");
        assert!(format!("{error:#}").contains("AWS_ACCESS_KEY_ID is missing"), "{error:#}");
        assert_eq!(settings.credentials(environment).expect("given").key_id, "of-environment");

        let settings = read(folder.path(), format!("{FILE}credentials_file = \"s3.env\""));
        let (settings, file) = (settings.expect("valid"), folder.path().join("s3.env"));
        let with = |text: &str| {
            std::fs::write(&file, text).expect("written");
            settings.credentials(environment).map(|found| (found.key_id, found.secret_key))
        };
        let found = with("aws_access_key_id = a\r\nAWS_SECRET_ACCESS_KEY=\"b=\"\r\n");
        assert_eq!(found.expect("given"), ("a".to_owned(), "b=".to_owned()));
        assert!(with("AWS_ACCESS_KEY_ID=a\n").is_err(), "the sources are never mixed");
        let error = with("AWS_ACCESS_KEY_ID=a\nAWS_ACCESS_KEY_ID=b\n").expect_err("ambiguous");
        assert!(format!("{error:#}").contains("s3.env:2"), "{error:#}");
    }
}
