//! The file format of a compliance document: readable text followed by a signed block. See
//! `docs/formats.md`.
//!
//! Only the block is signed, but people read the text. The text must therefore be exactly the text
//! generated from the block, and the file must contain nothing else.

use data_encoding::BASE64;
use prost::Message as _;
use registry_client::proto::{ComplianceDocumentKind as Kind, ComplianceStatement, SignedDocument};
use registry_client::signed::{PeerAuthority, StatementError};
use registry_client::verify_compliance;
use registry_presentation::say;

use super::text;

/// Maximum file size. A typical document has about 3 KiB.
pub(super) const MAX_FILE_BYTES: u64 = 256 << 10;
/// Number of Base64 characters in one line of the signed block.
const BLOCK_LINE_LENGTH: usize = 64;

/// The reason why a file fails verification.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum InvalidDocument {
    #[error("the file is too large to be a compliance notice or certificate")]
    TooLarge,
    #[error("the file is not valid UTF-8 or UTF-16 text")]
    Encoding,
    #[error(
        "the file has no complete signed block, so it is not a compliance notice or certificate"
    )]
    NoBlock,
    #[error("the file's signed block is damaged")]
    Damaged,
    #[error("this release of registryctl does not know this kind of document")]
    UnknownKind,
    #[error(transparent)]
    Signed(#[from] StatementError),
    #[error("{}", say!("line {} of the file does not match the signed content", .0))]
    Text(usize),
}

pub(super) fn written(said: &ComplianceStatement, document: &SignedDocument) -> String {
    let mut lines = vec![text::of(said, document.signed_at_ms), text::BEGIN.to_owned()];
    let digits = BASE64.encode(&document.encode_to_vec());
    lines.extend(
        digits
            .as_bytes()
            .chunks(BLOCK_LINE_LENGTH)
            .map(|line| String::from_utf8_lossy(line).into()),
    );
    lines.push(text::END.to_owned());
    lines.join("\n") + "\n"
}

/// Verifies a file against the peer CA. Returns the signed statement and its signing time.
pub(super) fn checked(
    bytes: &[u8],
    authority: &PeerAuthority,
) -> Result<(ComplianceStatement, i64), InvalidDocument> {
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(InvalidDocument::TooLarge);
    }
    let content = decoded(bytes).ok_or(InvalidDocument::Encoding)?;
    let all = lines(&content);
    let at =
        |mark: &str| all.iter().position(|(_, line)| *line == mark).ok_or(InvalidDocument::NoBlock);
    let (begin, end) = (at(text::BEGIN)?, at(text::END)?);
    let block = all.get(begin + 1..end).ok_or(InvalidDocument::NoBlock)?;
    let digits: String = block.iter().map(|(_, line)| *line).collect();
    let encoded = BASE64.decode(digits.as_bytes()).map_err(|_| InvalidDocument::Damaged)?;
    let document = SignedDocument::decode(&encoded[..]).map_err(|_| InvalidDocument::Damaged)?;
    // The decoder skips unknown fields, and added bytes can happen to form such a field.
    if document.encoded_len() != encoded.len() {
        return Err(InvalidDocument::Damaged);
    }

    let said = verify_compliance(&document, authority)?;
    if said.kind() == Kind::Unspecified {
        return Err(InvalidDocument::UnknownKind);
    }
    let signed = text::of(&said, document.signed_at_ms);
    // Append the `BEGIN` marker to the expected lines, so that the comparison also detects lines
    // that were added to or removed from the end of the text.
    let signed = lines(&signed).into_iter().map(|(_, line)| line).chain([text::BEGIN]);
    let differs = all.iter().zip(signed).find(|((_, found), signed)| found != signed);
    match differs.map(|(found, _)| found).or(all.get(end + 1)) {
        Some((number, _)) => Err(InvalidDocument::Text(*number)),
        None => Ok((said, document.signed_at_ms)),
    }
}

/// Decodes UTF-8 or UTF-16. Windows editors add a byte order mark, and some of them save as UTF-16.
fn decoded(bytes: &[u8]) -> Option<String> {
    let wide = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let units = rest.chunks(2).map(|two| two.try_into().ok().map(unit));
        String::from_utf16(&units.collect::<Option<Vec<u16>>>()?).ok()
    };
    match bytes {
        [0xff, 0xfe, rest @ ..] => wide(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => wide(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8(rest.to_vec()).ok(),
    }
}

/// Returns the non-empty lines with their numbers, without trailing white space. Email software may
/// change line endings and empty lines.
fn lines(content: &str) -> Vec<(usize, &str)> {
    let trimmed = content.lines().map(str::trim_end);
    (1..).zip(trimmed).filter(|(_, line)| !line.is_empty()).collect()
}
