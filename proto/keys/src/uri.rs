//! PKCS#11 URIs (RFC 7512), which name a module, a token and a key.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use data_encoding::HEXLOWER_PERMISSIVE;

const SCHEME: &str = "pkcs11:";
const PATH_ATTRIBUTES: [&str; 8] =
    ["token", "manufacturer", "model", "serial", "slot-id", "object", "id", "type"];
const QUERY_ATTRIBUTES: [&str; 2] = ["module-path", "pin-source"];

/// The name of a private key in a hardware module. It never contains a PIN.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Uri {
    text: String,
    pub(crate) token: TokenName,
    pub(crate) label: Option<Vec<u8>>,
    pub(crate) id: Option<Vec<u8>>,
    pub(crate) pin_source: PinSource,
}

/// The attributes that select a token. An absent attribute matches every token.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TokenName {
    pub(crate) module: PathBuf,
    pub(crate) label: Option<Vec<u8>>,
    pub(crate) manufacturer: Option<Vec<u8>>,
    pub(crate) model: Option<Vec<u8>>,
    pub(crate) serial: Option<Vec<u8>>,
    pub(crate) slot_id: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PinSource {
    File(PathBuf),
    Variable(String),
}

/// Why a URI is invalid. The error quotes no part of the URI, which might contain a PIN by mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{cause}")]
pub struct UriError {
    /// The position of the mistake, counted in characters from 1.
    pub column: usize,
    cause: &'static str,
}

fn refuse<T>(column: usize, cause: &'static str) -> Result<T, UriError> {
    Err(UriError { column, cause })
}

/// The column and the decoded value of each attribute, by name.
type Attributes<'a> = BTreeMap<&'a str, (usize, Vec<u8>)>;

fn attributes(text: &str) -> Result<Attributes<'_>, UriError> {
    let column_of = |offset: usize| text[..offset].chars().count() + 1;
    if let Some(offset) = text.to_ascii_lowercase().find("pin-value") {
        return refuse(
            column_of(offset),
            "a URI must not contain the PIN: put the PIN in a file, and name that file with \
             pin-source",
        );
    }
    if let Some(offset) = text.find(|it: char| it.is_control() || it == '\u{fffd}') {
        return refuse(
            column_of(offset),
            "the URI contains an unreadable character: write it on one line, in UTF-8",
        );
    }
    let Some(rest) = text.strip_prefix(SCHEME) else {
        return refuse(1, "the URI must begin with pkcs11:");
    };
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let in_path = path.split(';').map(|part| (part, &PATH_ATTRIBUTES[..]));
    let in_query = query.split('&').map(|part| (part, &QUERY_ATTRIBUTES[..]));
    let (mut found, mut next_column) = (Attributes::new(), SCHEME.len() + 1);
    for (part, known) in in_path.chain(in_query) {
        let column = next_column;
        next_column += part.chars().count() + 1;
        if part.is_empty() {
            continue;
        }
        let Some((name, value)) = part.split_once('=').filter(|(name, _)| known.contains(name))
        else {
            return refuse(
                column,
                "this attribute is not supported here: use token, manufacturer, model, serial, \
                 slot-id, object, id and type before the question mark, and module-path and \
                 pin-source after it",
            );
        };
        let Some(value) = percent_decode(value) else {
            return refuse(column, "a percent sign must be followed by two hexadecimal digits");
        };
        if value.is_empty() || found.insert(name, (column, value)).is_some() {
            return refuse(
                column,
                "this attribute is empty or repeated: give it exactly one value",
            );
        }
    }
    Ok(found)
}

fn percent_decode(text: &str) -> Option<Vec<u8>> {
    let mut parts = text.as_bytes().split(|byte| *byte == b'%');
    let mut bytes = parts.next()?.to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.extend(HEXLOWER_PERMISSIVE.decode(digits).ok()?);
        bytes.extend(rest);
    }
    Some(bytes)
}

/// Accepts only an absolute path on this machine. A relative path or a Windows network share would
/// let someone else choose the library that is loaded.
fn local_path(text: &str) -> Option<PathBuf> {
    let is_share = text.chars().take(2).all(|it| matches!(it, '/' | '\\'));
    (Path::new(text).is_absolute() && !is_share).then(|| text.into())
}

fn pin_source(text: &str) -> Option<PinSource> {
    if let Some(name) = text.strip_prefix("env:") {
        let is_name = name.starts_with(|it: char| it.is_ascii_alphabetic())
            && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
        return is_name.then(|| PinSource::Variable(name.to_owned()));
    }
    let empty_host = if cfg!(windows) { "file:///" } else { "file://" };
    let path = text.strip_prefix(empty_host).or_else(|| text.strip_prefix("file:"));
    local_path(path.unwrap_or(text)).map(PinSource::File)
}

impl FromStr for Uri {
    type Err = UriError;

    fn from_str(text: &str) -> Result<Self, UriError> {
        let found = attributes(text)?;
        let bytes = |name: &str| found.get(name).map(|(_, value)| value.clone());
        let string = |name: &str| String::from_utf8(bytes(name)?).ok();
        let column = |name: &str| found.get(name).map_or(text.chars().count() + 1, |it| it.0);
        let Some(module) = string("module-path").as_deref().and_then(local_path) else {
            return refuse(
                column("module-path"),
                "module-path must be the absolute path of the PKCS#11 library on this machine",
            );
        };
        let Some(pin_source) = string("pin-source").as_deref().and_then(pin_source) else {
            return refuse(
                column("pin-source"),
                "pin-source must be the absolute path of a file with the PIN, or env:NAME for an \
                 environment variable",
            );
        };
        if bytes("type").is_some_and(|kind| kind != b"private") {
            return refuse(column("type"), "the URI must name a private key: use type=private");
        }
        let slot_id = string("slot-id").and_then(|digits| digits.parse().ok());
        if slot_id.is_none() && found.contains_key("slot-id") {
            return refuse(column("slot-id"), "slot-id must be a decimal number");
        }
        let token = TokenName {
            module,
            label: bytes("token"),
            manufacturer: bytes("manufacturer"),
            model: bytes("model"),
            serial: bytes("serial"),
            slot_id,
        };
        // Without this check, the PIN would be tried on whichever token happens to be plugged in.
        if token.label.is_none() && token.serial.is_none() && slot_id.is_none() {
            return refuse(
                SCHEME.len() + 1,
                "the URI must name a token with token, serial or slot-id",
            );
        }
        let (label, id) = (bytes("object"), bytes("id"));
        if label.is_none() && id.is_none() {
            return refuse(SCHEME.len() + 1, "the URI must name a key with object or id");
        }
        Ok(Self { text: text.to_owned(), token, label, id, pin_source })
    }
}

impl Uri {
    /// Returns the URI without its query, which identifies the key in a message.
    #[must_use]
    pub fn key_name(&self) -> &str {
        self.text.split_once('?').map_or(&self.text, |(path, _)| path)
    }
}

impl fmt::Display for Uri {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
