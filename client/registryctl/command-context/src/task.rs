//! Classifies commands. The advice for errors and the permitted flags depend on the class.

use registry_presentation::say;
use registry_support::errors::Usage;

use crate::global::Global;

/// Why `bank import` refuses `--request-id`.
const IMPORT_NEEDS_NO_ID: &str =
    "an import needs no request id, because each payment is booked once under its bank reference";
/// Why `year submit` refuses `--request-id`.
const FILE_NEEDS_NO_ID: &str =
    "the registry recognises a file by its rows, and never applies it twice";

/// The class of a command, for error handling.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// A command that changes nothing in the registry, or a command that sends no request id (such
    /// as `failover`).
    Read,
    /// A command that reads daily prices.
    Prices,
    /// A command that sends a single write with a single request id.
    Write,
    /// A command that settles a single trade immediately.
    SettleTrade,
    /// `day submit`, which sends trades in chunks. The chunks' request ids are derived from
    /// `--run`.
    Submit,
    /// `day deliver`, a streaming call that has no request id.
    Deliver,
    /// `load-population`, `account load`: many writes, with request ids derived from `--run`.
    Load,
    /// `settle-day`: many writes, with request ids derived from `--run`.
    SettleDay,
    /// `bank import`, which sends many writes. The bank's reference for each payment prevents it
    /// from being booked twice.
    Import,
    /// `year submit`, which sends many writes. The registry recognises a file by its rows, and
    /// applies it only once.
    File,
}

impl Task {
    /// Returns whether the command sends one write, under one request id.
    pub fn is_single_write(self) -> bool {
        matches!(self, Self::Write | Self::SettleTrade)
    }

    pub fn is_read(self) -> bool {
        matches!(self, Self::Read | Self::Prices)
    }

    /// Returns whether the command makes several writes, so that a failure can leave it half done.
    pub fn has_several_steps(self) -> bool {
        matches!(
            self,
            Self::Submit | Self::Deliver | Self::Load | Self::SettleDay | Self::Import | Self::File
        )
    }

    /// Rejects `--dry-run` and `--request-id` for commands that would ignore them.
    pub fn check(self, global: &Global) -> Result<(), Usage> {
        if global.dry_run && !self.is_single_write() {
            return Err(Usage("this command has no dry run, so nothing was done".to_owned()));
        }
        if global.request_id.is_none() {
            return Ok(());
        }
        let why = match self {
            Self::Write | Self::SettleTrade => return Ok(()),
            Self::Submit | Self::Load | Self::SettleDay => {
                "this command sends many requests and derives their ids from --run; give the \
                 same --run again"
            }
            Self::Deliver => "delivery needs no request id; nothing is delivered twice",
            Self::File => FILE_NEEDS_NO_ID,
            Self::Import => IMPORT_NEEDS_NO_ID,
            Self::Read | Self::Prices => "this command sends no write that takes a request id",
        };
        Err(Usage(say!("--request-id cannot be used here: {why}")))
    }
}
