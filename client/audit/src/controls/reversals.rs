//! A reversal posts the exact opposite of one earlier booking, and only once.
//!
//! This module checks deposits, fees and issuances. `bookings.rs` checks the other bookings of
//! money, and `allowance_bookings.rs` checks the other bookings of allowances.

use std::collections::BTreeSet;

use crate::auditor::Auditor;
use crate::cash::payments::{NO_REFERENCE, reference_tag};
use crate::cluster::COMPLETE_REVERSALS;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::bytes::{Reader, Wire as _, wire_struct};
use crate::journal::code::{CashPart, CashPot, GoodsPot, Instrument, PositionPart};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::state::stored_books::kept;

#[derive(Clone, Debug, Default)]
pub(super) struct Reversals {
    /// The reversible events, in order.
    originals: Vec<Original>,
    reversed: BTreeSet<u64>,
}

kept!(Reversals: originals, reversed);

/// A 40-byte summary of an event that can be reversed.
#[derive(Clone, Copy, Debug)]
struct Original {
    event: u64,
    line: Line,
    /// The short hash of a deposit's bank reference, from `reference_tag`.
    reference: [u8; 8],
}

wire_struct!(Original: event, line, reference);

/// The posting that a deposit, a fee or an issuance makes to the holder's account. The matching
/// posting to the control account can be derived from it, so it is not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Line {
    account: u64,
    /// The instrument of an issuance, or the bank number of a deposit or a fee. A bank number
    /// begins with a zero byte, and an instrument code never does.
    asset: [u8; 8],
    /// The change in tonnes or fen. It is negative for a fee.
    change: i64,
}

wire_struct!(Line: account, asset, change);

impl Line {
    /// Extracts the posting to the holder's account.
    fn of(postings: &[Posting]) -> Option<Self> {
        let (account, asset, change) = postings.iter().find_map(|posting| match *posting {
            Posting::Goods { account, instrument, tonnes, .. } => {
                Some((account, instrument.bytes(), tonnes))
            }
            Posting::Cash { account, bank, fen, .. } => Some((account, bank.to_be_bytes(), fen)),
            _ => None,
        })?;
        Some(Self { account, asset, change })
    }

    fn instrument(self) -> Option<Instrument> {
        Instrument::read(&mut Reader::new(&self.asset)).ok()
    }

    fn bank(self) -> u64 {
        u64::from_be_bytes(self.asset)
    }

    fn opposite(self) -> [Posting; 2] {
        let (account, change, back) = (self.account, self.change, self.change.saturating_neg());
        if let Some(instrument) = self.instrument() {
            return [
                Posting::Goods {
                    account,
                    instrument,
                    part: PositionPart::Registered,
                    tonnes: back,
                },
                Posting::GoodsPot { instrument, pot: GoodsPot::Issued, tonnes: change },
            ];
        }
        let (bank, pot) =
            (self.bank(), if change < 0 { CashPot::Fees } else { CashPot::Deposited });
        [
            Posting::Cash { account, bank, part: CashPart::Available, fen: back },
            Posting::CashPot { bank, pot, fen: change },
        ]
    }
}

impl Reversals {
    pub(super) fn note(&mut self, event: &Event) {
        match &event.what {
            EventKind::Deposited {}
            | EventKind::FeeCharged { .. }
            | EventKind::TradingFeesCharged { .. }
            | EventKind::Issued { .. } => {
                let original =
                    |line| Original { event: event.number, line, reference: NO_REFERENCE };
                self.originals.extend(Line::of(&event.postings).map(original));
            }
            EventKind::PaymentReferenced { reference, .. } => {
                let is_its = |last: &&mut Original| last.event + 1 == event.number;
                if let Some(deposit) = self.originals.last_mut().filter(is_its) {
                    deposit.reference = reference_tag(reference);
                }
            }
            _ => {}
        }
    }

    /// Returns the summary of the event that is being reversed.
    fn original(&self, event: u64) -> CheckResult<Original> {
        let place = self.originals.binary_search_by_key(&event, |original| original.event);
        place
            .map(|place| self.originals[place])
            .map_err(|_| Violation::new("reversed event", "a booking that can be reversed", event))
    }
}

impl Auditor {
    /// Checks a reversal, and returns the events that must follow it.
    pub(super) fn reverse(&mut self, event: &Event, reversed: u64) -> CheckResult<Vec<Awaited>> {
        between("reversed event", (1, event.number - 1), reversed)?;
        let is_first = self.controls.reversals.reversed.insert(reversed);
        same(label!("whether event {reversed} was reversed before"), false, !is_first)?;
        self.payments.end_match(reversed);
        let original = self.controls.reversals.original(reversed);
        if self.cluster.rules_version() >= COMPLETE_REVERSALS && original.is_err() {
            if let Some(follows) = self.reverse_movement(event, reversed)? {
                return Ok(follows);
            }
            if let Some(follows) = self.reverse_allowances(event, reversed)? {
                self.controls.documents.free(&self.controls.reversals.reversed);
                return Ok(follows);
            }
        }
        self.reverse_line(event, reversed, original?)?;
        Ok(Vec::from_iter(self.controls.bookings.after_deposit_or_fee(event, reversed)))
    }

    fn reverse_line(&mut self, event: &Event, reversed: u64, original: Original) -> CheckResult {
        let line = original.line;
        let (expected, found) = (format!("{:?}", line.opposite()), format!("{:?}", event.postings));
        same(label!("postings that reverse event {reversed}"), expected, found)?;

        // Reversing a fee only credits the account, so the checks below do not apply.
        if line.change < 0 {
            return Ok(());
        }
        match line.instrument() {
            Some(_) => self.controls.documents.free(&self.controls.reversals.reversed),
            None => self.payments.free(line.bank(), original.reference),
        }
        self.books.must_not_be_frozen(line.account)
    }
}
