//! The statement index: files from which a query about the past reads only its own account's data.
//!
//! Each finished settlement day has a file with its trades. Each period of settlement days has a
//! file with the balances at its end.
//!
//! The files are a cache. They are not synced, replicated or backed up, and a missing or damaged
//! file is built again from the ledger's records. `docs/formats.md` describes their layout.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use registry_ledger::history::{PeriodBalances, SavedAccount};
use registry_ledger::{
    AccountId, DayVersion, FetchedDay, TradeRecord, decode_trades, encode_trades,
};

use super::account_file::{AccountFile, AccountFileWriter, damaged};
use super::{StorageError, io_error};

/// Name of the folder in the data directory.
pub(super) const FOLDER: &str = "statements";

/// The files of the statement index. Only one thread may add files at a time.
#[derive(Clone, Debug)]
pub(crate) struct StatementIndex {
    folder: PathBuf,
}

impl StatementIndex {
    /// The number of settlement days in a period, which is about a month. A query about the past
    /// reads at most this many days.
    pub(crate) const PERIOD_DAYS: usize = 20;

    pub(crate) fn new(data_dir: &Path) -> Self {
        Self { folder: data_dir.join(FOLDER) }
    }

    fn trades_path(&self, day: DayVersion) -> PathBuf {
        self.folder.join(day.date.to_string())
    }

    fn balances_path(&self, period: DayVersion) -> PathBuf {
        self.folder.join(format!("balances-before-{}", period.date))
    }

    /// Returns whether the day has a file that was built from this version of its trades.
    pub(crate) fn has(&self, day: DayVersion) -> bool {
        AccountFile::open(&self.trades_path(day), day.digest).is_ok()
    }

    /// Returns whether the period has a file that was built from this version of the history.
    pub(crate) fn has_balances(&self, period: DayVersion) -> bool {
        AccountFile::open(&self.balances_path(period), period.digest).is_ok()
    }

    /// Returns an account's trades in order of acceptance, including voided trades. Returns `None`
    /// if the day has no usable file.
    pub(crate) fn trades_of(
        &self,
        day: DayVersion,
        account: AccountId,
    ) -> Option<Vec<TradeRecord>> {
        let trades = |file: AccountFile| decode_trades(&file.block_of(account)?).map_err(damaged);
        read(&self.trades_path(day), day, trades)
    }

    /// Returns an account as it was at the end of a period, if the period has a usable file.
    pub(crate) fn saved_account(
        &self,
        period: DayVersion,
        account: AccountId,
    ) -> Option<SavedAccount> {
        read(&self.balances_path(period), period, |file| {
            SavedAccount::decode(&file.block_of(account)?).map_err(damaged)
        })
    }

    /// Returns all balances at the end of a period, if the period has a usable file.
    pub(crate) fn balances(&self, period: DayVersion) -> Option<PeriodBalances> {
        read(&self.balances_path(period), period, |file| {
            let mut balances = PeriodBalances::default();
            file.try_for_each_block(|block| balances.add_encoded(block).map_err(damaged))?;
            Ok(balances)
        })
    }

    /// Writes a day's file.
    pub(crate) fn add(&self, version: DayVersion, day: &FetchedDay) -> Result<(), StorageError> {
        self.write(&self.trades_path(version), version, |file| {
            day.try_for_each_account(|account, trades| file.add(account, &encode_trades(trades)))
        })
    }

    /// Writes a period's file.
    pub(crate) fn add_balances(
        &self,
        period: DayVersion,
        balances: &PeriodBalances,
    ) -> Result<(), StorageError> {
        self.write(&self.balances_path(period), period, |file| {
            balances.encoded().try_for_each(|(account, block)| file.add(account, &block))
        })
    }

    fn write(
        &self,
        path: &Path,
        version: DayVersion,
        fill: impl FnOnce(&mut AccountFileWriter) -> io::Result<()>,
    ) -> Result<(), StorageError> {
        fs::create_dir_all(&self.folder).map_err(|e| io_error("create", &self.folder, e))?;
        let unfinished = self.folder.join("unfinished");
        let written =
            AccountFileWriter::create(&unfinished, version.digest).and_then(|mut file| {
                fill(&mut file)?;
                file.finish()?;
                fs::rename(&unfinished, path)
            });
        written.map_err(|error| {
            // The disk may be full, and the log needs the space more.
            let _ = fs::remove_file(&unfinished);
            io_error("write", &unfinished, error)
        })
    }
}

/// Reads a file if it exists. A damaged file is removed, so that it is built again.
fn read<T>(
    path: &Path,
    version: DayVersion,
    read: impl FnOnce(AccountFile) -> io::Result<T>,
) -> Option<T> {
    match AccountFile::open(path, version.digest).and_then(read) {
        Ok(found) => Some(found),
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        Err(error) => {
            tracing::warn!(date = %version.date, %error, "a file of the statement index is unusable; it will be built again");
            // If the file stays, queries keep reading the ledger's records instead.
            let _ = fs::remove_file(path);
            None
        }
    }
}
