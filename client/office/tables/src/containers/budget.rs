//! Bounds the work and the memory that one workbook can cause.
//!
//! A file's size bounds neither: it may be compressed, and a few bytes can repeat a long text or
//! span a million cells. Everything is therefore charged before it is stored or expanded.

use std::cell::Cell;
use std::io::{self, Read};

use registry_wording::text;

use crate::fault::{Fault, Problem};

/// Maximum size of a workbook file.
pub(crate) const MAX_FILE_BYTES: u64 = 128 << 20;
/// Maximum number of bytes that are parsed. A part counts each time that it is read.
pub(crate) const MAX_UNPACKED_BYTES: u64 = 512 << 20;
/// Maximum size of a workbook's content, which is about seven million ordinary cells.
const CONTENT_MIB: usize = 400;
/// Maximum size of one text or tag. A spreadsheet allows 32,767 characters in a cell.
const TEXT_MIB: usize = 4;

/// The charge for a cell without its text. Empty cells to the left of a value count too.
pub(super) const CELL_COST: usize = 40;
/// The charge for a shared text, style, range or comment, without its text.
pub(super) const ITEM_COST: usize = 64;
/// The charge for each byte of a distinct number format, whose analysis is slow.
pub(super) const FORMAT_COST: usize = 1 << 10;
/// The charge for a sheet, and for opening a part of an archive.
pub(super) const PART_COST: usize = 64 << 10;

/// The resources that a workbook has used so far.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    pub(super) content: Cell<usize>,
    pub(super) unpacked: Cell<u64>,
    /// The bytes that were parsed since the last complete tag or text.
    token: Cell<usize>,
}

impl Budget {
    /// Charges bytes of content.
    pub(super) fn spend(&self, bytes: usize) -> Result<(), Fault> {
        self.content.update(|spent| spent.saturating_add(bytes));
        self.check()
    }

    /// Charges bytes that are parsed.
    pub(super) fn unpack(&self, bytes: usize) -> Result<(), Fault> {
        self.unpacked.update(|spent| spent + bytes as u64);
        self.check()
    }

    /// Appends an item without text to a list, and charges it.
    pub(super) fn push<T>(&self, list: &mut Vec<T>, item: T) -> Result<(), Fault> {
        self.spend(ITEM_COST).map(|()| list.push(item))
    }

    /// Fails if any limit has been exceeded.
    pub(super) fn check(&self) -> Result<(), Fault> {
        if self.unpacked.get() > MAX_UNPACKED_BYTES {
            return Err(Fault::of_file(Problem::LargeWorkbook));
        }
        if self.content.get() > CONTENT_MIB << 20 {
            return Err(too_large(text!(
                "the cells, texts and formats of this workbook exceed the limit of {CONTENT_MIB} MiB"
            )));
        }
        check_text(self.token.get())
    }

    /// Charges all that a parser reads. The parser must call [`Self::end_token`] after each token.
    pub(super) fn meter(&self, input: impl Read) -> impl Read {
        Meter { input, budget: self }
    }

    pub(super) fn end_token(&self) {
        self.token.set(0);
    }
}

/// Appends a piece to a text, unless the text becomes too long.
pub(super) fn append(text: &mut String, piece: &str) -> Result<(), Fault> {
    check_text(text.len() + piece.len()).map(|()| text.push_str(piece))
}

fn check_text(bytes: usize) -> Result<(), Fault> {
    if bytes <= TEXT_MIB << 20 {
        return Ok(());
    }
    Err(too_large(text!("a text in this workbook exceeds the limit of {TEXT_MIB} MiB")))
}

fn too_large(why: String) -> Fault {
    let remedy = "copy only the table into a new workbook, or save it as CSV".to_owned();
    Fault::of_file(Problem::Unusable { why, remedy })
}

struct Meter<'b, R> {
    input: R,
    budget: &'b Budget,
}

impl<R: Read> Read for Meter<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.input.read(buffer)?;
        self.budget.token.update(|bytes| bytes + count);
        self.budget.unpack(count).map_err(|_| io::ErrorKind::FileTooLarge)?;
        Ok(count)
    }
}
