//! Converts the commands of the log into the ledger's commands. `proto/storage/v1/log.proto` declares
//! each operation.
//!
//! A service decodes a command before proposing it, so malformed commands never reach the log.
//! Every node decodes the same bytes again when it applies them. The result depends only on the
//! bytes, never on the clock, the state or the configuration.

pub(crate) mod access;
mod control;
mod decoders;
mod explicit;
pub(crate) mod messages;
#[cfg(test)]
mod reference_tests;
mod request;
pub(crate) mod schema;
mod signature;
pub(crate) mod single_trades;

use registry_ledger::{Command, Entry, LedgerTime, Reason, Rejection, Request};
use registry_proto::access::Owner;
use registry_proto::storage::log_command::Command as Wire;
use registry_proto::storage::{LogBatch, LogCommand};
use tonic::Extensions;

use crate::decode::fields;
use crate::decode::settlement::{self, chunk};
use crate::security::{AccessError, Caller};
pub(crate) use control::{content, proposers};
pub(crate) use explicit::check_is_safe;

/// Returns the caller, after checking that it may act for the participant that the command concerns.
pub(crate) fn caller(wire: &Wire, call: &Extensions) -> Result<Caller, AccessError> {
    match wire.owner() {
        Some(Owner::Firm(account)) => Caller::of_account(call, account),
        Some(Owner::Clearing(account)) => Caller::of_account_or_house(call, account),
        Some(Owner::Bank(bank)) => Caller::of_bank(call, bank),
        Some(Owner::Province(province)) => Caller::of_province(call, province),
        Some(Owner::Platform(platform)) => Caller::of_platform(call, platform),
        None => Caller::of(call),
    }
}

/// Converts one command of a log entry into the ledger's `Entry`.
///
/// # Errors
/// Fails like [`decode_command`].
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
        // Log entries written by older releases have no salt.
        salt: (&batch.salt[..]).try_into().unwrap_or_default(),
        actor: command.actor.clone(),
        request,
        command: decoded,
    })
}

/// Decodes a log command into the ledger's command. If a client sent the command, also returns the
/// id and hash of its request.
///
/// # Errors
/// Returns a rejection that names the invalid field. It maps to `INVALID_ARGUMENT`, or to
/// `NOT_FOUND` for an id that cannot exist.
pub(crate) fn decode_command(
    command: &LogCommand,
) -> Result<(Option<Request>, Command), Rejection> {
    let wire = wire_of(command)?;
    match (decoders::decode(wire)?, &command.signature) {
        ((Some(request), decoded), Some(signature)) => {
            Ok((Some(signature::add(wire, signature, request)?), decoded))
        }
        ((Some(request), decoded), None) if !command.maker_certificate.is_empty() => {
            let certificate = Some(command.maker_certificate[..].into());
            Ok((Some(Request { certificate, ..request }), decoded))
        }
        (unsigned, _) => Ok(unsigned),
    }
}

fn wire_of(command: &LogCommand) -> Result<&Wire, Rejection> {
    let empty = || Rejection::new(Reason::FieldMissing, "command", messages::command_empty());
    command.command.as_ref().ok_or_else(empty)
}

/// Decodes a command to validate it before it is proposed. For trades it skips the request's hash,
/// which is not needed yet and would cost as much as all other checks together.
///
/// # Errors
/// Fails like [`decode_command`].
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
        _ => decoders::decode(wire).map(|(_, decoded)| decoded),
    }
}

#[cfg(test)]
mod tests;
