//! A file of the statement index: one block of bytes per account, and a table that finds the blocks.

use std::cmp::Ordering;
use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use registry_ledger::{AccountId, Digest, Sha256};

/// The format's name and version, which every checksum covers.
const FORMAT: &[u8] = b"registry-statement-index-1";
const CHECKSUM_BYTES: usize = 8;
/// Size of a row: an account, the offset and length of its block, and a checksum.
const ROW_BYTES: usize = 3 * size_of::<u64>() + CHECKSUM_BYTES;

/// A search reads this many remaining rows with one system call.
const ROWS_PER_READ: u64 = 256;

/// Three numbers that are stored with a checksum. The file's last row is its footer.
type Row = [u64; 3];

/// Computes the checksum of the bytes at `offset`. It also covers the digest of the file's source, so
/// a file from another day or another history of the ledger is never used.
fn checksum(source: Digest, offset: u64, bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = Sha256::new_with_prefix(FORMAT)
        .chain_update(source.0)
        .chain_update(offset.to_be_bytes())
        .chain_update(bytes)
        .finalize();
    std::array::from_fn(|at| hash[at])
}

pub(super) fn damaged(why: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why.into())
}

/// A file that is being written.
pub(super) struct AccountFileWriter {
    file: BufWriter<File>,
    source: Digest,
    end: u64,
    rows: Vec<Row>,
}

impl AccountFileWriter {
    pub(super) fn create(path: &Path, source: Digest) -> io::Result<Self> {
        let file = BufWriter::with_capacity(1 << 20, File::create(path)?);
        Ok(Self { file, source, end: 0, rows: Vec::new() })
    }

    /// Adds an account's block. Accounts must be added in ascending order.
    pub(super) fn add(&mut self, account: AccountId, block: &[u8]) -> io::Result<()> {
        let offset = self.end;
        self.append(block)?;
        self.rows.push([account.0.into(), offset, self.end - offset]);
        Ok(())
    }

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.write_all(bytes)?;
        self.file.write_all(&checksum(self.source, self.end, bytes))?;
        self.end += (bytes.len() + CHECKSUM_BYTES) as u64;
        Ok(())
    }

    /// Writes the table and the footer.
    pub(super) fn finish(mut self) -> io::Result<()> {
        let footer = [self.rows.len() as u64, self.end, 0];
        for row in std::mem::take(&mut self.rows).into_iter().chain([footer]) {
            self.append(row.map(u64::to_be_bytes).as_flattened())?;
        }
        self.file.flush()
    }
}

/// An open file whose footer matches its source.
pub(super) struct AccountFile {
    file: File,
    source: Digest,
    accounts: u64,
    table_offset: u64,
}

impl AccountFile {
    pub(super) fn open(path: &Path, source: Digest) -> io::Result<Self> {
        let file = File::open(path)?;
        let footer = file.metadata()?.len().saturating_sub(ROW_BYTES as u64);
        let opened = Self { file, source, accounts: 0, table_offset: 0 };
        let [accounts, table_offset, _] = opened.row(footer)?;
        Ok(Self { accounts, table_offset, ..opened })
    }

    /// Reads `length` bytes that end with their checksum, and returns them without it.
    fn checked(&self, offset: u64, length: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; usize::try_from(length).map_err(io::Error::other)?];
        self.file.read_exact_at(&mut bytes, offset)?;
        let content = self.content(offset, &bytes)?.len();
        bytes.truncate(content);
        Ok(bytes)
    }

    /// Verifies bytes that were read at `offset`, and returns them without their checksum.
    fn content<'a>(&self, offset: u64, bytes: &'a [u8]) -> io::Result<&'a [u8]> {
        let (content, stored) = bytes.split_at(bytes.len().saturating_sub(CHECKSUM_BYTES));
        if stored != checksum(self.source, offset, content) {
            return Err(damaged(format!("the checksum at offset {offset} is wrong")));
        }
        Ok(content)
    }

    fn parse_row(&self, offset: u64, bytes: &[u8]) -> io::Result<Row> {
        let (numbers, _) = self.content(offset, bytes)?.as_chunks();
        Ok(std::array::from_fn(|at| u64::from_be_bytes(numbers[at])))
    }

    fn row(&self, offset: u64) -> io::Result<Row> {
        let mut bytes = [0; ROW_BYTES];
        self.file.read_exact_at(&mut bytes, offset)?;
        self.parse_row(offset, &bytes)
    }

    /// Passes the block of each account to `take`.
    pub(super) fn try_for_each_block(
        &self,
        mut take: impl FnMut(&[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        (0..self.accounts).try_for_each(|row| {
            let [_, offset, length] = self.row(self.table_offset + row * ROW_BYTES as u64)?;
            take(&self.checked(offset, length)?)
        })
    }

    /// Returns an account's block, which is empty if the file lacks the account. Every row on the way
    /// of the binary search is checked, so damage cannot hide an account.
    pub(super) fn block_of(&self, account: AccountId) -> io::Result<Vec<u8>> {
        let (mut first, mut end) = (0, self.accounts);
        let offset_of = |row: u64| self.table_offset + row * ROW_BYTES as u64;
        // The rows from number `buffered_from` on, once few enough remain.
        let (mut buffer, mut buffered_from) = (Vec::new(), 0);
        while first < end {
            if buffer.is_empty() && end - first <= ROWS_PER_READ {
                (buffer, buffered_from) = (vec![[0; ROW_BYTES]; (end - first) as usize], first);
                self.file.read_exact_at(buffer.as_flattened_mut(), offset_of(first))?;
            }
            let middle = first.midpoint(end);
            let [found, offset, length] = match buffer.get((middle - buffered_from) as usize) {
                Some(bytes) => self.parse_row(offset_of(middle), bytes)?,
                None => self.row(offset_of(middle))?,
            };
            match found.cmp(&account.0.into()) {
                Ordering::Less => first = middle + 1,
                Ordering::Greater => end = middle,
                Ordering::Equal => return self.checked(offset, length),
            }
        }
        Ok(Vec::new())
    }
}
