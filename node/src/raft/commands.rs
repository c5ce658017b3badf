//! Decodes the commands of one log entry and applies them to the ledger, identically on every node.

use bytes::Bytes;
use prost::Message as _;
use registry_ledger::{Answer, Ledger, TradeRequests};
use registry_proto::storage::log_command::Command as Wire;
use registry_proto::storage::{LogBatch, LogCommand};
use registry_wording::{error_texts, text};

use super::rules::{self, LaterRules, Met};
use super::stop::{CorruptLedger, Stop};
use crate::consensus_types::LogId;
use crate::operations::{self, single_trades};

/// The [`LogBatch`] format that this release writes and reads.
pub(crate) const BATCH_FORMAT: u32 = 1;
/// Length of an entry's random salt.
pub(crate) const SALT_BYTES: usize = 32;

/// The decoded commands of a log entry. Decoding succeeds only if this release understands
/// everything in the entry.
pub(crate) enum Commands<'a> {
    SingleTrades(TradeRequests<'a>),
    Any(LogId, LogBatch),
}

/// Why an entry cannot be decoded. None of its commands is applied.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub(crate) enum EntryDecodeError {
    #[error("log entry {log_id} does not decode: {why}")]
    Undecodable { log_id: LogId, why: prost::DecodeError },
    #[error(transparent)]
    Later(LaterRules),
}

impl<'a> Commands<'a> {
    pub(crate) fn read(log_id: &LogId, payload: &'a Bytes) -> Result<Self, EntryDecodeError> {
        let (log_id, term) = (*log_id, log_id.leader_id.term);
        if let Some(trades) = single_trades::read(BATCH_FORMAT, term, log_id.index, payload) {
            return Ok(Self::SingleTrades(trades));
        }
        let batch = LogBatch::decode(payload.clone());
        let batch = batch.map_err(|why| EntryDecodeError::Undecodable { log_id, why })?;
        rules::check_entry(&log_id, payload, &batch).map_err(EntryDecodeError::Later)?;
        Ok(Self::Any(log_id, batch))
    }

    /// Returns whether applying these commands takes so long that other tasks should be moved off
    /// this thread.
    pub(crate) fn take_long(&self) -> bool {
        let Self::Any(_, batch) = self else { return false };
        batch
            .commands
            .iter()
            .any(|command| command.command.as_ref().is_some_and(|it| it.takes_long()))
    }

    /// Returns whether the commands include trades from the exchange.
    pub(crate) fn have_trades(&self) -> bool {
        let Self::Any(_, batch) = self else { return true };
        let commands = batch.commands.iter().map(|command| &command.command);
        commands.flatten().any(|it| matches!(it, Wire::SettleTrade(_) | Wire::SubmitTrades(_)))
    }

    /// Applies the commands. After an error, the ledger must be neither stored nor read.
    pub(crate) fn apply(&self, ledger: &mut Ledger, rules_known: u32) -> Result<Vec<Answer>, Stop> {
        let answers = self.apply_each(ledger, rules_known)?;
        let Some(what) = ledger.corruption() else { return Ok(answers) };
        let log_index = match self {
            Self::SingleTrades(trades) => trades.log_index,
            Self::Any(log_id, _) => log_id.index,
        };
        Err(CorruptLedger { log_index, what: what.to_string() }.into())
    }

    /// Applies each command, like [`apply_commands`]. Single trades skip the check of the rules
    /// version, because they cannot change that version.
    fn apply_each(&self, ledger: &mut Ledger, rules_known: u32) -> Result<Vec<Answer>, LaterRules> {
        match self {
            #[cfg(feature = "planted")]
            Self::SingleTrades(trades)
                if crate::planted::is(crate::planted::Bug::ApplyReadsClock) =>
            {
                let proposed_at = registry_ledger::LedgerTime(crate::env::now_ms());
                Ok(ledger.apply_trade_requests(&TradeRequests { proposed_at, ..trades.clone() }))
            }
            Self::SingleTrades(trades) => Ok(ledger.apply_trade_requests(trades)),
            Self::Any(log_id, batch) => apply_commands(ledger, log_id, batch, rules_known),
        }
    }
}

/// Applies the commands of one log entry, as every node does.
///
/// Fails at an unknown command, or after a command that activates an unknown rules version. The
/// ledger must not be used after a failure.
pub(crate) fn apply_commands(
    ledger: &mut Ledger,
    log_id: &LogId,
    batch: &LogBatch,
    rules_known: u32,
) -> Result<Vec<Answer>, LaterRules> {
    let (term, log_index) = (log_id.leader_id.term, log_id.index);
    let apply = |command: &LogCommand| match operations::log_entry(term, log_index, batch, command)
    {
        #[cfg(feature = "planted")]
        Ok(entry) if crate::planted::is(crate::planted::Bug::ApplyReadsClock) => {
            let proposed_at = registry_ledger::LedgerTime(crate::env::now_ms());
            Ok(ledger.apply(&registry_ledger::Entry { proposed_at, ..entry }))
        }
        Ok(entry) => {
            let answer = ledger.apply(&entry);
            // Check the rules version after applying. Only the ledger knows whether it executed the
            // command or replayed an earlier response.
            rules::check(ledger, rules_known, Met::Entry { log_index })?;
            Ok(answer)
        }
        // The command cannot be decoded. If the entry has a salt, its leader validated the command,
        // so the command must come from a newer release. Older releases add no salt and do not
        // validate. In their entries, the command is simply malformed, and every node rejects it.
        Err(rejection) if !batch.salt.is_empty() => {
            let what = text!("a command that this release cannot decode ({rejection})");
            Err(LaterRules::Entry { log_index, what })
        }
        Err(rejection) => {
            let ledger_time = ledger.ledger_time();
            Ok(Answer { term, log_index, ledger_time, outcome: Err(rejection) })
        }
    };
    batch.commands.iter().map(apply).collect()
}
