//! Payment instructions: the amounts that one bank must pay and receive for a delivered day.

use crate::base::collections::sha256::Sha256;
use crate::base::formats::count_bytes;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, DayState, Fen};
use crate::ledger::Ledger;
use crate::topics::cash::ControlPayments;

/// An account's net payment at one bank for one day's trades.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PaymentLine {
    pub account: AccountId,
    /// The amount received minus the amount paid.
    pub net: Fen,
}

/// A bank's payments for the delivered trades and the other transfers of one day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaymentInstructions {
    pub date: Date,
    pub bank: BankId,
    /// One line for each account that pays or receives at the bank, in order of account. Account 0
    /// stands for the bank's control accounts.
    pub lines: Vec<PaymentLine>,
    /// The total that accounts receive, which is the sum of the positive amounts in `lines`.
    pub received: Fen,
    /// Sum of the negative lines, as a positive amount.
    pub paid: Fen,
    /// The net amount that the bank receives from the other banks. It equals the sum of the lines.
    pub interbank: Fen,
    /// Number of held trades, which may still be delivered. Once it is 0, the trades' payments
    /// cannot change.
    pub held_trades: u64,
    /// SHA-256 of the lines, as specified in `docs/formats.md`.
    pub sha256: [u8; 32],
    /// The parts of the line of account 0.
    pub controls: ControlPayments,
}

impl PaymentInstructions {
    /// Returns the amount received minus the amount paid.
    #[must_use]
    pub fn net(&self) -> Fen {
        // Cannot overflow: neither amount is negative.
        self.received.checked_sub(self.paid).unwrap_or_default()
    }
}

/// A settlement day, a bank and the day's counts of trades. If two such values are equal, that
/// bank's payments for the day's trades have not changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PaymentDay {
    pub date: Date,
    pub bank: BankId,
    /// Number of the day's trades, settled or not.
    pub trades: u64,
    /// Number of trades delivered so far.
    delivered: u64,
    /// Number of held trades, which may still be delivered.
    held: u64,
    controls: ControlPayments,
}

impl Ledger {
    /// Returns the amounts that a bank must pay and receive for a delivered day.
    ///
    /// # Errors
    /// Fails if the bank or the day does not exist, or if the day is not delivered.
    pub fn payment_instructions(
        &self,
        date: Date,
        bank: BankId,
    ) -> Result<PaymentInstructions, Rejection> {
        let day = self.payment_day(date, bank)?;
        let mut sides = self.payment_sides(day, 0, day.trades);
        sides.extend(self.posted_sides(date, bank));
        Ok(PaymentInstructions::of(day, sides))
    }

    /// Returns a delivered day's counts of all, delivered and held trades. They are the starting
    /// point for computing a bank's payment instructions.
    ///
    /// # Errors
    /// Fails in the same cases as [`Ledger::payment_instructions`].
    pub fn payment_day(&self, date: Date, bank: BankId) -> Result<PaymentDay, Rejection> {
        self.known_bank(bank, "bank_id")?;
        let day = self.known_day(date)?;
        let state = day.underlying_state();
        if !matches!(state, DayState::Delivered | DayState::Final) {
            return day.not_in_state(Reason::DayState, DayState::Delivered);
        }
        let (delivered, held) = (day.delivered, day.held);
        let controls = self.control_payments(date, bank);
        Ok(PaymentDay { date, bank, trades: day.last_sequence(), delivered, held, controls })
    }

    /// Returns the payments at one bank for a range of the day's trades: `count` trades, after
    /// skipping the first `after`. A seller's amount is positive and a buyer's amount is negative.
    #[must_use]
    pub fn payment_sides(&self, of: PaymentDay, after: u64, count: u64) -> Vec<(AccountId, Fen)> {
        let mut sides = Vec::new();
        let end = usize::try_from(after.saturating_add(count)).unwrap_or(usize::MAX);
        let places = usize::try_from(after).unwrap_or(usize::MAX)..end;
        let Some(day) = self.all_days().get(&of.date) else { return sides };
        for slot in day.whole().trades.slots.range(places).filter(|slot| slot.status.is_settled()) {
            let trade = &slot.trade;
            let amount = trade.amount().unwrap_or_default();
            if trade.buyer_bank == of.bank {
                sides.push((trade.buyer, Fen(amount.0.saturating_neg())));
            }
            if trade.seller_bank == of.bank {
                sides.push((trade.seller, amount));
            }
        }
        sides
    }
}

impl PaymentInstructions {
    /// Builds the instructions by netting the payments of all of a day's trades.
    #[must_use]
    pub fn of(day: PaymentDay, sides: Vec<(AccountId, Fen)>) -> Self {
        let PaymentDay { date, bank, held, controls, .. } = day;
        // Cannot overflow: no sum exceeds the total amount of the day's trades, which was checked
        // when they were accepted.
        let interbank = sides.iter().fold(0_i64, |sum, (_, side)| sum.saturating_add(side.0));
        let lines = nets(sides);
        let sum = |lines: &[PaymentLine], of: fn(i64) -> i64| {
            Fen(lines.iter().fold(0, |sum, line| sum.saturating_add(of(line.net.0))))
        };
        Self {
            received: sum(&lines, |net| net.max(0)),
            paid: sum(&lines, |net| net.min(0).saturating_neg()),
            interbank: Fen(interbank),
            held_trades: held,
            controls,
            sha256: payments_sha256(date, bank, &lines),
            date,
            bank,
            lines,
        }
    }
}

/// Nets the payments into one line per account, in order of account. Lines that net to zero are
/// included.
fn nets(mut sides: Vec<(AccountId, Fen)>) -> Vec<PaymentLine> {
    sides.sort_unstable();
    let mut lines: Vec<PaymentLine> = Vec::new();
    for (account, amount) in sides {
        match lines.last_mut().filter(|line| line.account == account) {
            Some(line) => line.net = Fen(line.net.0.saturating_add(amount.0)),
            None => lines.push(PaymentLine { account, net: amount }),
        }
    }
    lines
}

/// Returns the SHA-256 of a bank's payment lines for one day.
fn payments_sha256(date: Date, bank: BankId, lines: &[PaymentLine]) -> [u8; 32] {
    let mut hasher = Sha256::new_with_prefix(b"registry.v1.payments\0");
    hasher.update(date.yyyymmdd().to_be_bytes());
    hasher.update(u32::from(bank.0).to_be_bytes());
    hasher.update(count_bytes(lines.len()));
    for line in lines {
        let mut bytes = [[0; 8]; 2];
        bytes[0] = u64::from(line.account.0).to_be_bytes();
        bytes[1] = line.net.0.to_be_bytes();
        hasher.update(bytes.as_flattened());
    }
    hasher.finalize()
}
