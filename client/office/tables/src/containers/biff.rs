//! Splits the stream of an xls workbook into records and fields, as MS-XLS specifies them.

use encoding_rs::Encoding;

use crate::fault::{Fault, Problem};

const CONTINUE: u16 = 0x003C;

/// A position in the stream. Fields may continue in the following `CONTINUE` records.
pub(super) struct Records<'s> {
    /// The unread part of the current record.
    pub(super) data: &'s [u8],
    rest: &'s [u8],
    /// The encoding of an Excel 95 workbook. Later workbooks use Unicode.
    pub(super) code_page: Option<&'static Encoding>,
}

impl<'s> Records<'s> {
    pub(super) fn new(stream: &'s [u8], code_page: Option<&'static Encoding>) -> Self {
        Self { data: &[], rest: stream, code_page }
    }

    /// Moves to the next record, and returns its type.
    pub(super) fn advance(&mut self) -> Result<u16, Fault> {
        self.data = self.rest.split_off(..4).ok_or_else(unreadable)?;
        let [kind, length] = self.words()?;
        self.data = self.rest.split_off(..usize::from(length)).ok_or_else(unreadable)?;
        Ok(kind)
    }

    pub(super) fn unread_bytes(&self) -> usize {
        self.rest.len()
    }

    /// Returns whether the current record has more fields.
    pub(super) fn has_more(&self) -> bool {
        !self.data.is_empty() || self.rest.starts_with(&CONTINUE.to_le_bytes())
    }

    pub(super) fn byte(&mut self) -> Result<u8, Fault> {
        while self.data.is_empty() && self.has_more() {
            self.advance()?;
        }
        self.data.split_off_first().copied().ok_or_else(unreadable)
    }

    pub(super) fn bytes<const N: usize>(&mut self) -> Result<[u8; N], Fault> {
        let mut bytes = [0; N];
        for byte in &mut bytes {
            *byte = self.byte()?;
        }
        Ok(bytes)
    }

    pub(super) fn words<const N: usize>(&mut self) -> Result<[u16; N], Fault> {
        let mut words = [0; N];
        for word in &mut words {
            *word = u16::from_le_bytes(self.bytes()?);
        }
        Ok(words)
    }

    pub(super) fn index(&mut self) -> Result<usize, Fault> {
        Ok(u32::from_le_bytes(self.bytes()?) as usize)
    }

    /// Reads a number in the compact form RK.
    pub(super) fn compact_number(&mut self) -> Result<f64, Fault> {
        let bits = u32::from_le_bytes(self.bytes()?);
        let number = match bits & 2 {
            0 => f64::from_bits(u64::from(bits & !3) << 32),
            _ => f64::from(bits.cast_signed() >> 2),
        };
        Ok(if bits & 1 == 0 { number } else { number / 100.0 })
    }

    /// Reads a text after its length, which has one byte if `is_short` and otherwise two.
    pub(super) fn text(&mut self, is_short: bool) -> Result<String, Fault> {
        let length = if is_short { self.byte()?.into() } else { self.words::<1>()?[0] };
        Ok(self.rich_text(length)?.0)
    }

    /// Reads a text of `length` characters, and the fonts of its runs.
    pub(super) fn rich_text(&mut self, length: u16) -> Result<(String, Vec<u16>), Fault> {
        if let Some(encoding) = self.code_page {
            let bytes = (0..length).map(|_| self.byte()).collect::<Result<Vec<u8>, _>>()?;
            let text = encoding.decode_without_bom_handling_and_without_replacement(&bytes);
            return Ok((text.ok_or_else(unreadable)?.into_owned(), Vec::new()));
        }
        let mut flags = if length == 0 && self.data.is_empty() { 0 } else { self.byte()? };
        let [runs] = if flags & 8 == 0 { [0] } else { self.words()? };
        let phonetic_bytes = if flags & 4 == 0 { 0 } else { self.index()? };
        let (mut units, mut fonts) = (Vec::new(), Vec::new());
        for _ in 0..length {
            // Each part of a text that spans records states the width of its characters again.
            while self.data.is_empty() {
                flags = self.byte()?;
            }
            units.push(if flags & 1 == 0 { self.byte()?.into() } else { self.words::<1>()?[0] });
        }
        for _ in 0..runs {
            let [start, font] = self.words()?;
            fonts.extend((start < length).then_some(font));
        }
        (0..phonetic_bytes).try_for_each(|_| self.byte().map(drop))?;
        Ok((String::from_utf16_lossy(&units), fonts))
    }
}

pub(super) fn unreadable() -> Fault {
    Fault::of_file(Problem::OldWorkbook)
}
