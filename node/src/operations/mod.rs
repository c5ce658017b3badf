//! Everything that changes the registry: `table` has a row for each operation, which says
//! what decodes it, who may call it, whose matter it is and which rules bring it.
//!
//! A service decodes before it proposes, so that what is malformed never reaches the log;
//! every node decodes the same bytes again when it applies them. Only the bytes decide: no
//! clock, no state, no configuration.

pub(crate) mod access;
mod control;
mod request;
mod rows;
mod signature;
pub(crate) mod since;
pub(crate) mod single_trades;
mod table;

use registry_ledger::{Command, Entry, LedgerTime, Reason, Rejection, Request};
use registry_proto::storage::log_command::Command as Wire;
use registry_proto::storage::{LogBatch, LogCommand};

use crate::decode::{chunk, fields, settlement};

pub(crate) use control::{Matter, content};
pub(crate) use table::{account_named, caller, takes_long};

/// A command of a log entry as the ledger takes it.
///
/// # Errors
/// As [`decode_command`].
pub(crate) fn log_entry(
    term: u64,
    log_index: u64,
    batch: &LogBatch,
    command: &LogCommand,
) -> Result<Entry, Rejection> {
    let (request, decoded) = decode_command(command)?;
    Ok(Entry {
        term,
        log_index,
        proposed_at: LedgerTime(batch.proposed_at_ms),
        // None in the log of earlier programs.
        salt: (&batch.salt[..]).try_into().unwrap_or_default(),
        actor: command.actor.clone(),
        request,
        command: decoded,
    })
}

/// The ledger's command in a log command, with the client's request if it was one.
///
/// # Errors
/// A rejection of the field at fault, of the kind that answers INVALID_ARGUMENT,
/// or NOT_FOUND for an id that cannot exist.
pub(crate) fn decode_command(
    command: &LogCommand,
) -> Result<(Option<Request>, Command), Rejection> {
    let wire = wire_of(command)?;
    match (table::decode(wire)?, &command.signature) {
        ((Some(request), decoded), Some(signature)) => {
            Ok((Some(signature::add(wire, signature, request)?), decoded))
        }
        (unsigned, _) => Ok(unsigned),
    }
}

fn wire_of(command: &LogCommand) -> Result<&Wire, Rejection> {
    let empty = || Rejection::new(Reason::FieldMissing, "command", "the command is empty");
    command.command.as_ref().ok_or_else(empty)
}

/// The same before it is proposed, when no fingerprint is needed yet: that of trades would cost
/// as much as all their checks.
///
/// # Errors
/// As [`decode_command`].
pub(crate) fn check_command(command: &LogCommand) -> Result<Command, Rejection> {
    let wire = wire_of(command)?;
    if let Some(signature) = &command.signature {
        signature::read(wire, signature)?;
    }
    match wire {
        Wire::SettleTrade(message) => {
            fields::request_id(&message.request_id)?;
            settlement::settle_trade(message)
        }
        Wire::SubmitTrades(message) => {
            fields::request_id(&message.request_id)?;
            chunk::chunk(&message.chunk).map(|(chunk, _)| Command::SubmitTrades(chunk))
        }
        _ => table::decode(wire).map(|(_, decoded)| decoded),
    }
}

#[cfg(test)]
mod tests;
