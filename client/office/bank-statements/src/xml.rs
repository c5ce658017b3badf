//! Parses an XML file into a tree of bounded size whose elements know their positions.
//!
//! A DTD is refused, so no entity is ever expanded or fetched.

use std::borrow::Cow;
use std::sync::Arc;

use anyhow::{Error, Result};
use encoding_rs::{Encoding, UTF_8};
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesRef, BytesStart, Event};
use quick_xml::name::ResolveResult;
use quick_xml::{NsReader, Reader, XmlVersion};
use registry_presentation::say;

use crate::statement::{Position, excerpt};

/// Maximum nesting depth. Valid camt messages are nested fewer than 20 levels deep.
pub(super) const DEPTH_LIMIT: usize = 32;
pub(super) const ELEMENT_LIMIT: usize = 1_000_000;

/// The remedy for a file that its issuer must correct.
pub(super) const ASK_FOR_NEW_FILE: &str = "ask the bank for a complete and correct file";
/// The advice for a file in an unsupported format.
pub(super) const ASK_FOR_SUPPORTED_FORMAT: &str = "ask the bank for camt.053 or camt.054 in \
    version 02 or later, without a DTD. If the file opens in a spreadsheet, save it there as xlsx";

/// An element. Only the attributes that a statement needs are retained.
#[derive(Debug)]
pub(crate) struct Element {
    /// The name without its prefix.
    pub name: String,
    /// The namespace of a `Document` element, or the `Ccy` attribute of any other element.
    pub(super) qualifier: String,
    pub(super) children: Vec<Element>,
    text: String,
    file: Arc<str>,
    line: u64,
    column: u64,
}

impl Element {
    pub(crate) fn position(&self) -> Position {
        position(&self.file, self.line, self.column)
    }

    pub(crate) fn text(&self) -> &str {
        self.text.trim()
    }

    /// All elements at a path such as `RmtInf/Ustrd`, in the file's order.
    pub(crate) fn all(&self, path: &str) -> Vec<&Self> {
        path.split('/').fold(vec![self], |parents, name| {
            let children = parents.into_iter().flat_map(|parent| &parent.children);
            children.filter(|child| child.name == name).collect()
        })
    }

    /// Returns the element at a path, if there is one. Two elements at that path are an error.
    pub(crate) fn optional(&self, path: &str) -> Result<Option<&Self>> {
        match self.all(path)[..] {
            [] => Ok(None),
            [only] => Ok(Some(only)),
            [_, second, ..] => Err(second
                .position()
                .refuse(say!("the element {path} occurs more than once"), ASK_FOR_NEW_FILE)),
        }
    }

    pub(crate) fn required(&self, path: &str) -> Result<&Self> {
        self.optional(path)?.ok_or_else(|| self.missing(path))
    }

    /// Tries the paths in order, and returns the first element found.
    pub(super) fn first_of(&self, paths: &[&str]) -> Result<Option<&Self>> {
        paths.iter().find_map(|path| self.optional(path).transpose()).transpose()
    }

    pub(super) fn missing(&self, path: &str) -> Error {
        let cause = say!("the element {path} is missing from {}", self.name);
        self.position().refuse(cause, ASK_FOR_NEW_FILE)
    }

    pub(super) fn invalid(&self) -> Error {
        let cause =
            say!("{:?} is not a valid value of the element {}", excerpt(self.text()), self.name);
        self.position().refuse(cause, ASK_FOR_NEW_FILE)
    }
}

fn position(file: &Arc<str>, line: u64, column: u64) -> Position {
    Position { file: Arc::clone(file), line: Some(line), column: column.to_string() }
}

/// Whether the first character after a byte-order mark and white space is `<`.
pub(super) fn is_xml(bytes: &[u8]) -> bool {
    let (start, _, _) = UTF_8.decode(&bytes[..bytes.len().min(1024)]);
    start.trim_start().starts_with('<')
}

/// Returns the root element.
pub(crate) fn parse(bytes: &[u8], file: &Arc<str>) -> Result<Element> {
    let text = decode(bytes, file)?;
    let mut reader = NsReader::from_str(&text);
    reader.config_mut().expand_empty_elements = true;
    let mut cursor = Cursor { text: &text, offset: 0, line: 1, column: 1 };
    let (mut open, mut root, mut elements) = (Vec::<Element>::new(), None, 0);
    loop {
        cursor.advance_to(reader.buffer_position());
        let here = || position(file, cursor.line, cursor.column);
        let malformed = |detail: &str| {
            here().refuse(say!("the XML is malformed near {detail:?}"), ASK_FOR_NEW_FILE)
        };
        let malformed = || malformed(excerpt(cursor.rest().lines().next().unwrap_or_default()));
        let (namespace, event) = reader.read_resolved_event().map_err(|_| malformed())?;
        let content = match event {
            Event::Start(_) if root.is_some() => return Err(malformed()),
            Event::Start(start) => {
                elements += 1;
                if open.len() >= DEPTH_LIMIT || elements > ELEMENT_LIMIT {
                    let cause = say!(
                        "an XML file can have at most {DEPTH_LIMIT} levels and {ELEMENT_LIMIT} \
                         elements"
                    );
                    return Err(here().refuse(cause, ASK_FOR_NEW_FILE));
                }
                open.push(Element {
                    name: start.local_name().as_ref().to_owned(),
                    qualifier: qualifier(&start, &namespace).ok_or_else(malformed)?,
                    children: Vec::new(),
                    text: String::new(),
                    file: Arc::clone(file),
                    line: cursor.line,
                    column: cursor.column,
                });
                continue;
            }
            Event::End(_) => {
                let element = open.pop().ok_or_else(malformed)?;
                match open.last_mut() {
                    Some(parent) => parent.children.push(element),
                    None => root = Some(element),
                }
                continue;
            }
            Event::Text(text) => text.xml10_content(),
            Event::CData(text) => text.xml10_content(),
            Event::GeneralRef(reference) => resolve(&reference).ok_or_else(malformed)?,
            Event::DocType(_) => {
                let cause = "a statement must not contain a DTD (DOCTYPE)";
                return Err(here().refuse(cause, ASK_FOR_SUPPORTED_FORMAT));
            }
            Event::Eof => {
                let cause = "the file ends before the XML document is complete";
                return root.ok_or_else(|| here().refuse(cause, ASK_FOR_NEW_FILE));
            }
            Event::Empty(_) | Event::Comment(_) | Event::Decl(_) | Event::PI(_) => continue,
        };
        match open.last_mut() {
            Some(element) if element.children.is_empty() => element.text.push_str(&content),
            _ if content.trim().is_empty() => {}
            _ => return Err(malformed()),
        }
    }
}

/// Returns the namespace of a `Document` element, or the `Ccy` attribute of any other element.
/// Returns `None` if an attribute is malformed.
fn qualifier(start: &BytesStart<'_>, namespace: &ResolveResult<'_>) -> Option<String> {
    if let ("Document", ResolveResult::Bound(namespace)) = (start.local_name().as_ref(), namespace)
    {
        return Some(namespace.0.to_owned());
    }
    match start.try_get_attribute("Ccy").ok()? {
        Some(currency) => Some(currency.normalized_value(XmlVersion::Implicit1_0).ok()?.into()),
        None => Some(String::new()),
    }
}

/// Resolves a character reference or one of the five predefined entities.
fn resolve(reference: &BytesRef<'_>) -> Option<Cow<'static, str>> {
    match reference.resolve_char_ref().ok()? {
        Some(letter) => Some(letter.to_string().into()),
        None => resolve_xml_entity(reference).map(Cow::Borrowed),
    }
}

/// Decodes the file to text. The encoding comes from the byte-order mark or, without one, from the
/// XML declaration. The default is UTF-8.
fn decode<'b>(bytes: &'b [u8], file: &Arc<str>) -> Result<Cow<'b, str>> {
    let (text, encoding, has_errors) = declared_encoding(bytes).unwrap_or(UTF_8).decode(bytes);
    if !has_errors {
        return Ok(text);
    }
    let mut cursor = Cursor { text: &text, offset: 0, line: 1, column: 1 };
    cursor.advance_to(text.find(char::REPLACEMENT_CHARACTER).unwrap_or_default() as u64);
    Err(position(file, cursor.line, cursor.column).refuse(
        say!("the file is not valid text in the encoding {}", encoding.name()),
        "use the file as the bank sent it, or name its encoding in the XML declaration",
    ))
}

fn declared_encoding(bytes: &[u8]) -> Option<&'static Encoding> {
    let start = String::from_utf8_lossy(&bytes[..bytes.len().min(1024)]);
    let Ok(Event::Decl(declaration)) = Reader::from_str(start.trim_start()).read_event() else {
        return None;
    };
    // A declaration that is readable as ASCII cannot be in UTF-16, even if it says so.
    declaration.encoder().map(Encoding::output_encoding)
}

/// Converts increasing byte offsets to lines and columns in one pass over the text.
struct Cursor<'t> {
    text: &'t str,
    offset: usize,
    line: u64,
    column: u64,
}

impl Cursor<'_> {
    fn rest(&self) -> &str {
        &self.text[self.offset..]
    }

    fn advance_to(&mut self, offset: u64) {
        let end = self.text.floor_char_boundary(usize::try_from(offset).unwrap_or(usize::MAX));
        for letter in self.text[self.offset..end].chars() {
            match letter {
                '\n' => (self.line, self.column) = (self.line + 1, 1),
                _ => self.column += 1,
            }
        }
        self.offset = end;
    }
}
