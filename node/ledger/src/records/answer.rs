//! Records of stored responses.
//!
//! Each record begins with a header: the ledger time, term and index of a log entry. It continues
//! with the actor, request id, fingerprint and outcome of a response. A record in the shared format
//! holds several responses after one header.

use super::kinds::record;
use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::Stored;
use crate::base::encoding::trades::{status_from_number, status_number};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, LedgerTime, ProposalId, Quantity, TradeNumber};
use crate::ledger::Ledger;
use crate::receipt::{Answer, DaySummary, Receipt, TradeResult};
use crate::requests::index::RequestKey;
use crate::store::{FORMAT, Marked, Record, TYPICAL_RECORD_BYTES};
use crate::topics::balances::records::{read_cash, read_holding, write_cash, write_holding};
use crate::topics::inclusive::InclusiveReceipt;
use crate::topics::settlement::day_records::{read_state, state_number};

/// A response, with the identity of the request that produced it.
pub(crate) struct StoredAnswer {
    pub(crate) actor: String,
    pub(crate) request_id: String,
    pub(crate) fingerprint: [u8; 32],
    pub(crate) answer: Answer,
}

/// Format tag of a record that holds several short responses from the same log entry.
pub(crate) const SHARED_FORMAT: u8 = 2;

/// Returns the header of a record for this response.
pub(crate) fn head(format: u8, answer: &Answer) -> [u8; 25] {
    let mut head = [format; 25];
    // The time comes first, so that the check for expired responses need not decode the rest of the
    // record.
    let fields = [answer.ledger_time.0.cast_unsigned(), answer.term, answer.log_index];
    head[1..].copy_from_slice(fields.map(u64::to_be_bytes).as_flattened());
    head
}

fn reader_of(value: &[u8]) -> Result<Reader<'_>, Problem> {
    let is_shared = value.first() == Some(&SHARED_FORMAT);
    Reader::record(value, if is_shared { SHARED_FORMAT } else { FORMAT })
}

impl StoredAnswer {
    /// Writes the part of a response that follows the record's [`head`].
    pub(crate) fn write(
        writer: &mut Writer,
        actor: &str,
        request_id: &str,
        fingerprint: &[u8; 32],
        answer: &Answer,
    ) {
        writer.text(actor);
        writer.text(request_id);
        writer.raw(fingerprint);
        match &answer.outcome {
            Ok(receipt) => write_receipt(writer, receipt),
            Err(rejection) => {
                writer.u8(0);
                writer.u16(rejection.reason.number());
                writer.text(&rejection.field);
                rejection.message.write_with(writer, Writer::text);
            }
        }
    }

    /// Decodes all responses in a record.
    pub(crate) fn decode(value: &[u8]) -> Result<Vec<Self>, Problem> {
        let mut reader = reader_of(value)?;
        let (ledger_time, term, log_index) =
            (LedgerTime(reader.i64()?), reader.u64()?, reader.u64()?);
        let mut all = Vec::new();
        loop {
            let (actor, request_id) = (reader.text()?, reader.text()?);
            let (fingerprint, outcome) = (reader.array()?, read_outcome(&mut reader)?);
            let answer = Answer { term, log_index, ledger_time, outcome };
            all.push(Self { actor, request_id, fingerprint, answer });
            if reader.is_empty() || value.first() != Some(&SHARED_FORMAT) {
                return reader.finish().map(|()| all);
            }
        }
    }

    /// Returns the ledger time of a record's responses, without decoding the rest.
    pub(crate) fn decided_at(value: &[u8]) -> Result<LedgerTime, Problem> {
        reader_of(value)?.i64().map(LedgerTime)
    }

    pub(crate) fn key(&self) -> RequestKey {
        RequestKey::of(&self.actor, &self.request_id)
    }
}

fn read_outcome(reader: &mut Reader<'_>) -> Result<Result<Receipt, Rejection>, Problem> {
    Ok(match reader.u8()? {
        0 => Err(Rejection {
            reason: known(Reason::from_number(reader.u16()?), "reason")?,
            field: reader.text()?,
            message: Message::read_after(reader.text()?, reader)?,
        }),
        tag => Ok(read_receipt(reader, tag)?),
    })
}

fn write_receipt(writer: &mut Writer, receipt: &Receipt) {
    match receipt {
        Receipt::Done => writer.u8(1),
        Receipt::Account(id) => {
            writer.u8(2);
            writer.u32(id.0);
        }
        Receipt::AccountsOpened { first, count } => {
            writer.u8(11);
            writer.u32(first.0);
            writer.u32(*count);
        }
        Receipt::Holding(instrument, holding) => {
            writer.u8(3);
            writer.raw(&instrument.to_bytes());
            write_holding(writer, holding);
        }
        Receipt::Cash(bank, balance) => {
            writer.u8(4);
            writer.u16(bank.0);
            write_cash(writer, balance);
        }
        Receipt::Day(summary) => {
            writer.u8(5);
            write_summary(writer, summary);
        }
        Receipt::Chunk { number, trades_accepted } => {
            writer.u8(6);
            writer.u32(*number);
            writer.u64(*trades_accepted);
        }
        Receipt::Clearing(clearing) => {
            writer.u8(7);
            Stored::write(clearing, writer);
        }
        Receipt::Trades(results) => {
            writer.u8(8);
            write_results(writer, results);
        }
        Receipt::Trade(result) => {
            writer.u8(9);
            write_result(writer, result);
        }
        Receipt::Delivered { from_sequence, trade_count, results } => {
            writer.u8(10);
            writer.u64(*from_sequence);
            writer.u64(*trade_count);
            write_results(writer, results);
        }
        Receipt::Proposed { proposal, content_sha256, expires_at } => {
            writer.u8(12);
            writer.u64(proposal.0);
            writer.raw(content_sha256);
            writer.i64(expires_at.0);
        }
        Receipt::Parameter(row) => {
            writer.u8(13);
            row.write(writer);
        }
        Receipt::Pledge { pledge, state, version, quantity } => {
            writer.u8(20);
            pledge.write(writer);
            state.write(writer);
            version.write(writer);
            quantity.write(writer);
        }
        Receipt::Proceeds { bank, left } => {
            writer.u8(21);
            bank.write(writer);
            left.write(writer);
        }
        Receipt::Freeze { freeze, account, frozen, stayed } => {
            writer.u8(22);
            freeze.write(writer);
            account.write(writer);
            frozen.write(writer);
            stayed.write(writer);
        }
        Receipt::Withdrawal(withdrawal, balance) => {
            writer.u8(25);
            withdrawal.write(writer);
            write_cash(writer, balance);
        }
        Receipt::ControlAccounts(bank, control_accounts) => {
            writer.u8(26);
            bank.write(writer);
            control_accounts.write(writer);
        }
        Receipt::Repaid { bank, balance, claim } => {
            writer.u8(27);
            bank.write(writer);
            write_cash(writer, balance);
            claim.write(writer);
        }
        Receipt::Covered { number, shortfall, claim } => {
            writer.u8(28);
            number.write(writer);
            shortfall.write(writer);
            claim.write(writer);
        }
        Receipt::Reported { bank, expected, reported } => {
            writer.u8(29);
            bank.write(writer);
            expected.write(writer);
            reported.write(writer);
        }
        Receipt::Compliance(receipt) => {
            writer.u8(40);
            receipt.write(writer);
        }
        Receipt::Inclusive(receipt) => receipt.write(writer),
        Receipt::Repo(repo) => {
            writer.u8(70);
            repo.write(writer);
        }
        Receipt::Market(receipt) => {
            writer.u8(80);
            receipt.write(writer);
        }
    }
}

fn read_receipt(reader: &mut Reader<'_>, tag: u8) -> Result<Receipt, Problem> {
    Ok(match tag {
        1 => Receipt::Done,
        2 => Receipt::Account(AccountId(reader.u32()?)),
        3 => Receipt::Holding(reader.instrument()?, read_holding(reader)?),
        4 => Receipt::Cash(BankId(reader.u16()?), read_cash(reader)?),
        5 => Receipt::Day(read_summary(reader)?),
        6 => Receipt::Chunk { number: reader.u32()?, trades_accepted: reader.u64()? },
        7 => Receipt::Clearing(Stored::read(reader)?),
        8 => Receipt::Trades(reader.list(read_result)?),
        9 => Receipt::Trade(read_result(reader)?),
        10 => Receipt::Delivered {
            from_sequence: reader.u64()?,
            trade_count: reader.u64()?,
            results: reader.list(read_result)?,
        },
        12 => Receipt::Proposed {
            proposal: ProposalId(reader.u64()?),
            content_sha256: reader.array()?,
            expires_at: LedgerTime(reader.i64()?),
        },
        11 => Receipt::AccountsOpened { first: AccountId(reader.u32()?), count: reader.u32()? },
        13 => Receipt::Parameter(Stored::read(reader)?),
        20 => Receipt::Pledge {
            pledge: Stored::read(reader)?,
            state: Stored::read(reader)?,
            version: Stored::read(reader)?,
            quantity: Stored::read(reader)?,
        },
        21 => Receipt::Proceeds { bank: Stored::read(reader)?, left: Stored::read(reader)? },
        22 => Receipt::Freeze {
            freeze: Stored::read(reader)?,
            account: Stored::read(reader)?,
            frozen: Stored::read(reader)?,
            stayed: Stored::read(reader)?,
        },
        25 => Receipt::Withdrawal(Stored::read(reader)?, read_cash(reader)?),
        26 => Receipt::ControlAccounts(Stored::read(reader)?, Stored::read(reader)?),
        27 => Receipt::Repaid {
            bank: Stored::read(reader)?,
            balance: read_cash(reader)?,
            claim: Stored::read(reader)?,
        },
        28 => Receipt::Covered {
            number: Stored::read(reader)?,
            shortfall: Stored::read(reader)?,
            claim: Stored::read(reader)?,
        },
        29 => Receipt::Reported {
            bank: Stored::read(reader)?,
            expected: Stored::read(reader)?,
            reported: Stored::read(reader)?,
        },
        40 => Receipt::Compliance(Box::new(Stored::read(reader)?)),
        60..=62 => Receipt::Inclusive(InclusiveReceipt::read(reader, tag)?),
        70 => Receipt::Repo(Box::new(Stored::read(reader)?)),
        80 => Receipt::Market(Box::new(Stored::read(reader)?)),
        _ => return known(None, "receipt"),
    })
}

fn write_summary(writer: &mut Writer, summary: &DaySummary) {
    writer.date(summary.date);
    writer.u8(state_number(summary.state));
    writer.u64(summary.trade_count);
    writer.u64(summary.delivered_count);
    writer.u64(summary.held_count);
    writer.u64(summary.failed_count);
    writer.u32(summary.chunk_count);
    writer.i64(summary.quantity.0);
    writer.i64(summary.amount.0);
    writer.option(summary.clearing_sha256.as_ref(), |writer, sha256| writer.raw(sha256));
    writer.option(summary.topup_deadline, |writer, time| writer.i64(time.0));
    writer.u32(summary.open_objections);
    writer.flag(summary.statements_issued);
    writer.option(summary.suspended_from, |writer, state| writer.u8(state_number(state)));
    writer.text(&summary.dispute_reason);
}

fn read_summary(reader: &mut Reader<'_>) -> Result<DaySummary, Problem> {
    Ok(DaySummary {
        date: reader.date()?,
        state: read_state(reader)?,
        trade_count: reader.u64()?,
        delivered_count: reader.u64()?,
        held_count: reader.u64()?,
        failed_count: reader.u64()?,
        chunk_count: reader.u32()?,
        quantity: Quantity(reader.i64()?),
        amount: Fen(reader.i64()?),
        clearing_sha256: reader.option(Reader::array)?,
        topup_deadline: reader.option(|reader| reader.i64().map(LedgerTime))?,
        open_objections: reader.u32()?,
        statements_issued: reader.flag()?,
        suspended_from: reader.option(read_state)?,
        dispute_reason: reader.text()?,
    })
}

fn write_results(writer: &mut Writer, results: &[TradeResult]) {
    writer.count(results.len());
    results.iter().for_each(|result| write_result(writer, result));
}

fn write_result(writer: &mut Writer, result: &TradeResult) {
    writer.u64(result.number.0);
    writer.u8(status_number(result.status));
}

fn read_result(reader: &mut Reader<'_>) -> Result<TradeResult, Problem> {
    Ok(TradeResult {
        number: TradeNumber(reader.u64()?),
        status: known(status_from_number(reader.u8()?), "trade status")?,
    })
}

/// The record of stored responses. The ledger holds responses in their encoded form, so writing the
/// record only copies bytes.
impl Record for record::Answer {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        writer.raw(&ledger.answers.record(self.0)?);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let stored = StoredAnswer::decode(value)?;
        let answers = ledger.answers.open(&Marked::NOTHING);
        if answers.len() == 0 {
            answers.next_ordinal = self.0;
        } else if answers.next_ordinal != self.0 {
            return Err(format!("follows answer {}", answers.next_ordinal));
        }
        answers.begin_record(&Marked::NOTHING, value);
        let share = value.len().checked_div(stored.len()).unwrap_or_default();
        for stored in &stored {
            answers.by_request.insert(stored.key(), self.0);
            answers.usage.add(&stored.actor, stored.answer.ledger_time, share);
        }
        Ok(())
    }

    fn evict(self, ledger: &mut Ledger) {
        ledger.answers.open(&Marked::NOTHING).evict_before(self.0);
    }

    fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
        ledger.answers.ordinals().map(Self)
    }

    fn expected_bytes(self, ledger: &Ledger) -> usize {
        let record = ledger.answers.record(self.0).map_or(0, |record| record.len());
        record.saturating_add(TYPICAL_RECORD_BYTES)
    }
}

/// The record that holds ledger time and the sequence number of the next response record. It does
/// not exist until the first log entry is applied.
impl Record for record::Clock {
    fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
        if ledger.now() == LedgerTime::default() && ledger.answers.next_ordinal == 0 {
            return None;
        }
        writer.u8(FORMAT);
        writer.i64(ledger.now().0);
        writer.u64(ledger.answers.next_ordinal);
        Some(())
    }

    fn load(self, ledger: &mut Ledger, value: &[u8], _: &[u8; 32]) -> Result<(), Problem> {
        let (now, next_ordinal) = Reader::whole_record(value, FORMAT, |reader| {
            Ok((LedgerTime(reader.i64()?), reader.u64()?))
        })?;
        *ledger.now.open(&Marked::NOTHING) = now;
        ledger.answers.open(&Marked::NOTHING).next_ordinal = next_ordinal;
        Ok(())
    }

    fn keys(_: &Ledger) -> impl Iterator<Item = Self> {
        [Self()].into_iter()
    }
}
