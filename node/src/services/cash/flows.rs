//! The cash service's reads: withdrawals, reconciliation and payment instructions.

use futures::StreamExt as _;
use registry_ledger::amount::{format_yuan, parse_yuan};
use registry_ledger::{
    AccountId, BankId, BankView, Fen, Instruction, InstructionNumber, Ledger, ManualPayment,
    PaymentInstructions, WithdrawalFilter,
};
use registry_proto::registry as proto;
use registry_proto::registry::Stamp;
use tonic::codegen::BoxStream;
use tonic::{Response, Status};

use crate::decode::fields;
use crate::env::blocking;
use crate::services::encode;
use crate::services::rpc::gateway::{Gateway, page_size, page_size_of};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::status;

/// Maximum payment lines in one message, about 512 KiB.
const LINES_PER_MESSAGE: usize = 16_384;
/// Trades scanned per acquisition of the ledger's lock, which takes a fraction of a millisecond.
const TRADES_PER_SCAN: usize = 1 << 13;
/// Maximum number of attempts to scan a day's trades in batches. After that, the ledger stays
/// locked for the whole scan, which blocks writes.
const TRIES: usize = 5;

type Reply<T> = Result<Response<T>, Status>;

pub(in crate::services) async fn list_withdrawals(
    gateway: &Gateway,
    message: &proto::ListWithdrawalsRequest,
) -> Reply<proto::ListWithdrawalsReply> {
    let limit = page_size(message.page_size)?;
    let after = message.after_withdrawal_id;
    let (stamp, (withdrawals, frozen_withdrawal_ids, reopened_withdrawal_ids, more)) = gateway
        .read(message.consistency, |ledger| {
            let mut filter = WithdrawalFilter::default();
            if message.bank_id != 0 {
                filter.bank = Some(fields::bank(message.bank_id, "bank_id")?);
            }
            if message.account_id != 0 {
                filter.account = Some(fields::account(message.account_id, "account_id")?);
            }
            let mut found = ledger.withdrawals_after(filter, after, limit + 1);
            let more = found.len() > limit;
            found.truncate(limit);
            let frozen = found.iter().filter(|withdrawal| ledger.is_frozen(withdrawal.account));
            let frozen = frozen.map(|withdrawal| withdrawal.number).collect();
            let numbers = found.iter().map(|withdrawal| withdrawal.number);
            let reopened = numbers.filter(|it| ledger.is_withdrawal_reopened(*it)).collect();
            Ok((found.iter().map(encode::withdrawal).collect::<Vec<_>>(), frozen, reopened, more))
        })
        .await?;
    let last = withdrawals.last().map_or(0, |last| last.withdrawal_id);
    let next_after_withdrawal_id = if more { last } else { 0 };
    let stamp = Some(stamp);
    Ok(Response::new(proto::ListWithdrawalsReply {
        stamp,
        withdrawals,
        next_after_withdrawal_id,
        frozen_withdrawal_ids,
        reopened_withdrawal_ids,
    }))
}

pub(in crate::services) async fn reconciliation(
    gateway: &Gateway,
    message: &proto::GetReconciliationRequest,
) -> Reply<proto::GetReconciliationReply> {
    let limit = page_size_of(message.page_size, 1_000, 10_000)?;
    // A cursor above the largest possible number gives an empty page.
    let after = u32::try_from(message.after_account_id).unwrap_or(u32::MAX);
    let after_bank = u16::try_from(message.after_bank_id).unwrap_or(u16::MAX);
    let (stamp, (banks, claims, more)) = gateway
        .read(message.consistency, |ledger| {
            let only = match message.bank_id {
                0 => None,
                id => Some(ledger.known_bank_id(fields::bank(id, "bank_id")?)?),
            };
            let wanted = |bank: BankId| only.is_none_or(|only| only == bank);
            let banks = match message.as_of_date.as_str() {
                "" => ledger.banks(),
                date => ledger.banks_as_of(fields::date(date, "as_of_date")?),
            };
            let banks = banks.into_iter().filter(|bank| wanted(bank.id));
            let claims = ledger.claims_after(only, AccountId(after), BankId(after_bank));
            let mut claims: Vec<_> = claims.take(limit + 1).collect();
            let more = claims.len() > limit;
            claims.truncate(limit);
            let claims: Vec<_> = claims.into_iter().map(|it| claim(ledger, it)).collect();
            Ok((banks.map(|bank| reconciled(ledger, bank)).collect::<Vec<_>>(), claims, more))
        })
        .await?;
    let last = claims.last().filter(|_| more);
    Ok(Response::new(proto::GetReconciliationReply {
        stamp: Some(stamp),
        banks,
        next_after_account_id: last.map_or(0, |claim| claim.account_id),
        next_after_bank_id: last.map_or(0, |claim| claim.bank_id),
        claims,
    }))
}

pub(in crate::services) async fn find_payments(
    gateway: &Gateway,
    message: &proto::FindPaymentsRequest,
) -> Reply<proto::FindPaymentsReply> {
    let find = |ledger: &Ledger| {
        let bank = ledger.known_bank_id(fields::bank(message.bank_id, "bank_id")?)?;
        let found = ledger.find_payments(bank, &message.bank_references)?;
        let payments = found.into_iter().map(|(reference, payment)| proto::BookedPayment {
            bank_reference: reference.to_owned(),
            event: payment.event,
            booked_at_ms: payment.booked_at.0,
            manual: ledger.manual_payment(payment.event).map(|it| manual((payment.event, it))),
        });
        let amounts = message.amounts_yuan.iter().map(|it| parse_yuan(it, "amounts_yuan"));
        let unmatched =
            ledger.unmatched_payments(bank, &amounts.collect::<Result<Vec<_>, _>>()?)?;
        Ok(proto::FindPaymentsReply {
            stamp: None,
            payments: payments.collect(),
            last_reversed_event: ledger.last_reversed_event(),
            unmatched: unmatched.into_iter().map(manual).collect(),
        })
    };
    let (stamp, reply) = gateway.read(message.consistency, find).await?;
    Ok(Response::new(proto::FindPaymentsReply { stamp: Some(stamp), ..reply }))
}

fn manual((event, payment): (u64, ManualPayment)) -> proto::ManualPayment {
    proto::ManualPayment {
        event,
        bank_reference: payment.reference,
        amount_yuan: format_yuan(payment.amount),
        account_id: payment.account.map_or(0, |it| it.0.into()),
        booked_at_ms: payment.booked_at.0,
        bank_date: payment.bank_date.map(|it| it.to_string()).unwrap_or_default(),
        matched_reference: payment.matched_reference.unwrap_or_default(),
    }
}

pub(in crate::services) fn claim(
    ledger: &Ledger,
    (account, bank, claim): (AccountId, BankId, Fen),
) -> proto::ReserveClaim {
    let security = ledger.security(account, bank);
    let locked = security.iter().flat_map(|it| &it.allowances).map(|(_, locked)| locked.0);
    proto::ReserveClaim {
        account_id: account.0.into(),
        bank_id: bank.0.into(),
        claim_yuan: format_yuan(claim),
        security_tco2e: locked.fold(0, i64::saturating_add),
        repay_by_date: security.map(|it| it.repay_by.to_string()).unwrap_or_default(),
    }
}

pub(in crate::services) async fn payment_instructions(
    gateway: &Gateway,
    message: &proto::GetPaymentInstructionsRequest,
) -> Reply<BoxStream<proto::GetPaymentInstructionsReply>> {
    let add_up = |basis| async move {
        let (stamp, found) = added_up(gateway, message, basis).await?;
        let list =
            |ledger: &Ledger| Ok(instructions(ledger.instructions_on(found.date, found.bank)));
        let (_, numbered) = gateway.look(basis, list).await?;
        Ok((stamp, found, numbered))
    };
    let (stamp, found, mut numbered) = gateway.answer(message.consistency, add_up).await?;
    let messages = messages_of(found.lines.len());
    // Messages are built lazily, as the caller reads them.
    let replies = futures::stream::iter(0..messages).map(move |n| {
        let instructions = std::mem::take(&mut numbered);
        Ok(proto::GetPaymentInstructionsReply { instructions, ..part(&stamp, &found, n) })
    });
    Ok(Response::new(Box::pin(replies)))
}

/// Totals a bank's payments in batches of trades, so that writes are not blocked for the whole
/// scan. Restarts if a held trade is delivered in the meantime.
async fn added_up(
    gateway: &Gateway,
    message: &proto::GetPaymentInstructionsRequest,
    basis: Basis,
) -> Result<(Stamp, PaymentInstructions), Status> {
    let asked = |ledger: &Ledger| {
        let date = fields::date(&message.date, "date")?;
        ledger.payment_day(date, fields::bank(message.bank_id, "bank_id")?)
    };
    let (turn, _held) = gateway.fetch_day(&message.date).await?;
    for _ in 0..TRIES {
        let begin = |ledger: &Ledger| {
            asked(ledger).map(|day| (day, ledger.posted_sides(day.date, day.bank)))
        };
        let (stamp, (day, mut sides)) = gateway.scan_step(&turn, basis, begin).await?;
        for after in (0..day.trades).step_by(TRADES_PER_SCAN) {
            let step =
                |ledger: &Ledger| Ok(ledger.payment_sides(day, after, TRADES_PER_SCAN as u64));
            sides.extend(gateway.scan_step(&turn, basis, step).await?.1);
        }
        let (_, still) = gateway.scan_step(&turn, basis, asked).await?;
        if still == day {
            // Sorting millions of lines would block the async runtime.
            let added = move || turn.measure(|| PaymentInstructions::of(day, sides));
            let found = blocking(added).await;
            return Ok((stamp, found.map_err(|e| status::fault(&e.to_string()))?));
        }
    }
    let at_once = |ledger: &Ledger| {
        let day = asked(ledger)?;
        ledger.payment_instructions(day.date, day.bank)
    };
    gateway.scan_step(&turn, basis, at_once).await
}

/// Returns the number of messages needed for `lines` payment lines. A day without lines still needs
/// one message for its totals.
fn messages_of(lines: usize) -> usize {
    lines.div_ceil(LINES_PER_MESSAGE).max(1)
}

/// Builds one message of a stream of payment instructions. Messages are numbered from 0.
fn part(
    stamp: &Stamp,
    found: &PaymentInstructions,
    number: usize,
) -> proto::GetPaymentInstructionsReply {
    let lines = found.lines.chunks(LINES_PER_MESSAGE).nth(number).unwrap_or_default();
    proto::GetPaymentInstructionsReply {
        stamp: Some(*stamp),
        date: found.date.to_string(),
        bank_id: found.bank.0.into(),
        line_count: found.lines.len() as u64,
        received_yuan: format_yuan(found.received),
        paid_yuan: format_yuan(found.paid),
        net_yuan: format_yuan(found.net()),
        interbank_yuan: format_yuan(found.interbank),
        held_trades: found.held_trades,
        reserve_yuan: format_yuan(found.controls.reserve),
        proceeds_yuan: format_yuan(found.controls.proceeds),
        payments_sha256: encode::digest(found.sha256),
        lines: lines
            .iter()
            .map(|line| proto::PaymentLine {
                account_id: line.account.0.into(),
                net_yuan: format_yuan(line.net),
            })
            .collect(),
        instructions: Vec::new(),
    }
}

fn instructions(all: Vec<(InstructionNumber, Instruction)>) -> Vec<proto::InterbankInstruction> {
    let encoded = all.into_iter().map(|(number, Instruction { amount, paid })| {
        let (bank_date, bank_reference) =
            paid.map(|(date, reference)| (date.to_string(), reference)).unwrap_or_default();
        let (instruction_number, amount_yuan) = (number.to_string(), format_yuan(amount));
        proto::InterbankInstruction { instruction_number, amount_yuan, bank_reference, bank_date }
    });
    encoded.collect()
}

fn reconciled(ledger: &Ledger, bank: BankView) -> proto::Reconciliation {
    let reported = bank.reported;
    proto::Reconciliation {
        bank_id: bank.id.0.into(),
        sub_ledgers_yuan: format_yuan(bank.sub_ledgers()),
        fees_yuan: format_yuan(bank.control_accounts.fees),
        reserve_yuan: format_yuan(bank.control_accounts.reserve),
        suspense_yuan: format_yuan(bank.control_accounts.suspense),
        proceeds_yuan: format_yuan(bank.proceeds),
        expected_yuan: format_yuan(bank.balance),
        reported_yuan: reported.map(|said| format_yuan(said.balance)).unwrap_or_default(),
        reported_as_of_date: reported.map(|said| said.as_of.to_string()).unwrap_or_default(),
        reported_at_ms: reported.map_or(0, |said| said.reported_at.0),
        difference_yuan: bank.difference().map(format_yuan).unwrap_or_default(),
        expected_as_reported_yuan: bank.expected_as_reported.map(format_yuan).unwrap_or_default(),
        reported_by: bank.reported_by.unwrap_or_default(),
        uninstructed_yuan: format_yuan(ledger.uninstructed_interbank(bank.id)),
        open_instructions: instructions(ledger.unconfirmed_instructions(bank.id)),
        settlement_account: ledger.settlement_account(bank.id).to_owned(),
        name: bank.name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use registry_ledger::{Date, PaymentLine};

    #[test]
    fn payment_lines_go_into_messages_without_a_gap_and_totals_into_each() {
        let count = 2 * LINES_PER_MESSAGE as u32 + 1;
        let lines = (1..=count).map(|n| PaymentLine { account: AccountId(n), net: Fen(1) });
        let mut found = PaymentInstructions {
            controls: Default::default(),
            date: Date::from_yyyymmdd(20211216).unwrap_or_else(|| unreachable!()),
            bank: BankId(102),
            lines: lines.collect(),
            received: Fen(count.into()),
            paid: Fen(0),
            interbank: Fen(count.into()),
            held_trades: 0,
            sha256: [7; 32],
        };
        assert_eq!(messages_of(found.lines.len()), 3);
        let stamp = Stamp::default();
        let parts: Vec<_> = (0..3).map(|number| part(&stamp, &found, number)).collect();
        let accounts = parts.iter().flat_map(|part| &part.lines).map(|line| line.account_id);
        assert!(accounts.eq(1..=u64::from(count)));
        for part in &parts {
            assert_eq!((part.line_count, part.net_yuan.as_str()), (count.into(), "327.69"));
        }
        found.lines.clear();
        assert_eq!(messages_of(0), 1);
        assert_eq!(part(&stamp, &found, 0).lines, []);
    }
}
