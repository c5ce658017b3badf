//! Walks through the XML of a workbook within its budget.

use std::io::{BufReader, Read};
use std::str::FromStr;

use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use super::budget::Budget;
use crate::fault::Fault;

/// Maximum length of the names of all open elements, which the parser keeps.
const MAX_PATH_BYTES: usize = 1 << 16;

/// A piece of a document. Names have no prefixes, and an empty element also opens and closes.
#[derive(Clone, Copy)]
pub(super) enum Node<'n> {
    Open(&'n str, Tag<'n>),
    Text(&'n str),
    Close(&'n str),
}

#[derive(Clone, Copy)]
pub(super) struct Tag<'n>(&'n BytesStart<'n>);

impl Tag<'_> {
    /// Parses an attribute.
    pub(super) fn get<T: FromStr>(self, name: &str) -> Option<T> {
        let mut attributes = self.0.attributes();
        let mut attributes = attributes.with_checks(false).flatten();
        let found = attributes.find(|attribute| attribute.key.local_name().as_ref() == name)?;
        found.normalized_value(XmlVersion::Implicit1_0).ok()?.parse().ok()
    }

    /// Returns an attribute, or an empty string.
    pub(super) fn text(self, name: &str) -> String {
        self.get(name).unwrap_or_default()
    }

    pub(super) fn is_on(self, name: &str) -> bool {
        matches!(&*self.text(name), "1" | "true")
    }

    pub(super) fn is_off(self, name: &str) -> bool {
        matches!(&*self.text(name), "0" | "false")
    }

    /// Returns whether a row or column is flagged as hidden, or is too small to be seen.
    pub(super) fn is_hidden(self, flag: &str, size: &str) -> bool {
        self.is_on(flag) || self.get(size).is_some_and(|size: f64| size < 0.5)
    }
}

/// Passes each node to `visit`. `broken` describes a malformed document.
pub(super) fn walk(
    input: impl Read,
    budget: &Budget,
    broken: &dyn Fn() -> Fault,
    visit: &mut dyn FnMut(Node<'_>) -> Result<(), Fault>,
) -> Result<(), Fault> {
    let mut xml = Reader::from_reader(BufReader::new(budget.meter(input)));
    let config = xml.config_mut();
    (config.expand_empty_elements, config.allow_dangling_amp) = (true, true);
    let (mut buffer, mut path_bytes) = (Vec::new(), 0);
    while path_bytes <= MAX_PATH_BYTES {
        match xml.read_event_into(&mut buffer).map_err(|_| broken())? {
            Event::Start(tag) => {
                path_bytes += tag.name().as_ref().len() + 1;
                visit(Node::Open(tag.local_name().as_ref(), Tag(&tag)))?;
            }
            Event::End(tag) => {
                path_bytes = path_bytes.saturating_sub(tag.name().as_ref().len() + 1);
                visit(Node::Close(tag.local_name().as_ref()))?;
            }
            Event::Text(text) => visit(Node::Text(&text.xml10_content()))?,
            Event::CData(text) => visit(Node::Text(&text.xml10_content()))?,
            Event::GeneralRef(name) => match name.resolve_char_ref().map_err(|_| broken())? {
                Some(c) => visit(Node::Text(c.encode_utf8(&mut [0; 4])))?,
                None => visit(Node::Text(resolve_predefined_entity(&name).ok_or_else(broken)?))?,
            },
            Event::Eof if path_bytes == 0 => return Ok(()),
            Event::Eof => break,
            _ => {}
        }
        buffer.clear();
        budget.end_token();
    }
    Err(broken())
}
