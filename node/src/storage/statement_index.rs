//! The statement index: one file per finished settlement day, with the day's trades grouped by
//! account. A statement then reads only its own account's trades.
//!
//! The files are a cache. They are not synced, replicated or backed up, and a missing or damaged
//! file is built again from the ledger's records. `docs/formats.md` describes their layout.

use std::cmp::Ordering;
use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use registry_ledger::{
    AccountId, Date, DayVersion, FetchedDay, TradeRecord, decode_trades, encode_trades,
};
use sha2::{Digest as _, Sha256};

use super::{StorageError, io_error};

/// Name of the folder in the data directory.
pub(super) const FOLDER: &str = "statements";
/// The format's name and version, which every checksum covers.
const FORMAT: &[u8] = b"registry-statement-index-1";
const CHECKSUM_BYTES: usize = 8;
/// Size of a row: an account, the offset and length of its trades, and a checksum.
const ROW_BYTES: usize = 3 * size_of::<u64>() + CHECKSUM_BYTES;

/// A search reads this many remaining rows with one system call.
const ROWS_PER_READ: u64 = 256;

/// Three numbers that are stored with a checksum. The file's last row is its footer.
type Row = [u64; 3];

/// The files of the statement index.
#[derive(Clone, Debug)]
pub(crate) struct StatementIndex {
    folder: PathBuf,
}

/// Computes the checksum of the bytes at `offset`. It also covers the day's digest, so a file from
/// another day or another history of the ledger is never used.
fn checksum(day: DayVersion, offset: u64, bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = Sha256::new_with_prefix(FORMAT)
        .chain_update(day.digest.0)
        .chain_update(offset.to_be_bytes())
        .chain_update(bytes)
        .finalize();
    std::array::from_fn(|at| hash[at])
}

fn damaged(why: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why.into())
}

impl StatementIndex {
    pub(crate) fn new(data_dir: &Path) -> Self {
        Self { folder: data_dir.join(FOLDER) }
    }

    fn path(&self, date: Date) -> PathBuf {
        self.folder.join(date.to_string())
    }

    /// Returns whether the day has a file that was built from this version of its trades.
    pub(crate) fn has(&self, day: DayVersion) -> bool {
        DayFile::open(&self.path(day.date), day).is_ok()
    }

    /// Returns an account's trades in order of acceptance, including voided trades. Returns `None`
    /// if the day has no usable file. A damaged file is removed, so that it is built again.
    pub(crate) fn trades_of(
        &self,
        day: DayVersion,
        account: AccountId,
    ) -> Option<Vec<TradeRecord>> {
        let path = self.path(day.date);
        match DayFile::open(&path, day).and_then(|file| file.trades_of(account)) {
            Ok(trades) => Some(trades),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => {
                tracing::warn!(date = %day.date, %error, "a file of the statement index is unusable; it will be built again");
                // If the file stays, queries keep reading the ledger's records instead.
                let _ = fs::remove_file(&path);
                None
            }
        }
    }

    /// Writes a day's file. Only one thread may call this at a time.
    pub(crate) fn add(&self, version: DayVersion, day: &FetchedDay) -> Result<(), StorageError> {
        fs::create_dir_all(&self.folder).map_err(|e| io_error("create", &self.folder, e))?;
        let unfinished = self.folder.join("unfinished");
        let written = write_day(&unfinished, version, day)
            .and_then(|()| fs::rename(&unfinished, self.path(version.date)));
        written.map_err(|error| {
            // The disk may be full, and the log needs the space more.
            let _ = fs::remove_file(&unfinished);
            io_error("write", &unfinished, error)
        })
    }
}

fn write_day(path: &Path, version: DayVersion, day: &FetchedDay) -> io::Result<()> {
    let (mut file, mut end) = (BufWriter::with_capacity(1 << 20, File::create(path)?), 0);
    let mut append = |bytes: &[u8]| -> io::Result<(u64, u64)> {
        let (offset, length) = (end, (bytes.len() + CHECKSUM_BYTES) as u64);
        file.write_all(bytes)?;
        file.write_all(&checksum(version, offset, bytes))?;
        end += length;
        Ok((offset, length))
    };
    let mut rows: Vec<Row> = Vec::new();
    day.try_for_each_account(|account, trades| -> io::Result<()> {
        let (offset, length) = append(&encode_trades(trades))?;
        rows.push([account.0.into(), offset, length]);
        Ok(())
    })?;
    let table_offset = rows.last().map_or(0, |[_, offset, length]| offset + length);
    rows.push([rows.len() as u64, table_offset, 0]);
    for row in rows {
        append(row.map(u64::to_be_bytes).as_flattened())?;
    }
    file.flush()
}

/// An open file whose footer matches the day.
struct DayFile {
    file: File,
    day: DayVersion,
    accounts: u64,
    table_offset: u64,
}

impl DayFile {
    fn open(path: &Path, day: DayVersion) -> io::Result<Self> {
        let file = File::open(path)?;
        let footer = file.metadata()?.len().saturating_sub(ROW_BYTES as u64);
        let opened = Self { file, day, accounts: 0, table_offset: 0 };
        let [accounts, table_offset, _] = opened.row(footer)?;
        Ok(Self { accounts, table_offset, ..opened })
    }

    /// Reads `length` bytes that end with their checksum, and returns them without it.
    fn checked(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, offset)?;
        let content = self.content(offset, &bytes)?.len();
        bytes.truncate(content);
        Ok(bytes)
    }

    /// Verifies bytes that were read at `offset`, and returns them without their checksum.
    fn content<'a>(&self, offset: u64, bytes: &'a [u8]) -> io::Result<&'a [u8]> {
        let (content, stored) = bytes.split_at(bytes.len().saturating_sub(CHECKSUM_BYTES));
        if stored != checksum(self.day, offset, content) {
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

    /// Finds the account by binary search. Every row on the way is checked, so damage cannot make an
    /// account look as if it had no trades.
    fn trades_of(&self, account: AccountId) -> io::Result<Vec<TradeRecord>> {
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
                Ordering::Equal => {
                    let length = usize::try_from(length).map_err(io::Error::other)?;
                    return decode_trades(&self.checked(offset, length)?).map_err(damaged);
                }
            }
        }
        Ok(Vec::new())
    }
}
