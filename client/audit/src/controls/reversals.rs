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
    /// The number of the first event that `originals` covers. An audit state from an older release
    /// has no data on earlier events. If an earlier event is reversed, only the form of the
    /// postings is checked.
    known_from: Option<u64>,
    /// The reversible events, in order.
    originals: Vec<Original>,
    reversed: BTreeSet<u64>,
}

kept!(Reversals: known_from, originals, reversed);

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
    /// Extracts the posting to the holder's account, and multiplies its amount by `sign`. For the
    /// postings of a reversal, `sign` -1 gives the posting of the reversed event.
    fn of(postings: &[Posting], sign: i64) -> Option<Self> {
        let (account, asset, change) = postings.iter().find_map(|posting| match *posting {
            Posting::Goods { account, instrument, tonnes, .. } => {
                Some((account, instrument.bytes(), tonnes))
            }
            Posting::Cash { account, bank, fen, .. } => Some((account, bank.to_be_bytes(), fen)),
            _ => None,
        })?;
        Some(Self { account, asset, change: change.checked_mul(sign)? })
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
        self.known_from.get_or_insert(event.number);
        match &event.what {
            EventKind::Deposited {}
            | EventKind::FeeCharged { .. }
            | EventKind::TradingFeesCharged { .. }
            | EventKind::Issued { .. } => {
                let original =
                    |line| Original { event: event.number, line, reference: NO_REFERENCE };
                self.originals.extend(Line::of(&event.postings, 1).map(original));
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

    /// Returns the summary of the event that is being reversed, or `None` if that event is older
    /// than `known_from`.
    fn original(&self, event: u64) -> CheckResult<Option<Original>> {
        if self.known_from.is_none_or(|first| event < first) {
            return Ok(None);
        }
        match self.originals.binary_search_by_key(&event, |original| original.event) {
            Ok(place) => Ok(Some(self.originals[place])),
            Err(_) => {
                Err(Violation::new("reversed event", "a booking that can be reversed", event))
            }
        }
    }
}

impl Auditor {
    /// Checks a reversal, and returns the events that must follow it.
    pub(super) fn reverse(&mut self, event: &Event, reversed: u64) -> CheckResult<Vec<Awaited>> {
        between("reversed event", (1, event.number - 1), reversed)?;
        let is_first = self.controls.reversals.reversed.insert(reversed);
        same(label!("whether event {reversed} was reversed before"), false, !is_first)?;
        let original = self.controls.reversals.original(reversed);
        if self.cluster.rules_version() >= COMPLETE_REVERSALS && !matches!(original, Ok(Some(_))) {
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

    fn reverse_line(
        &mut self,
        event: &Event,
        reversed: u64,
        original: Option<Original>,
    ) -> CheckResult {
        let stated =
            Line::of(&event.postings, -1).filter(|it| it.change > 0 || it.instrument().is_none());
        let none = || {
            Violation::new(
                "postings",
                "the postings of a reversal",
                format!("{:?}", event.postings),
            )
        };
        let line = original.map(|original| original.line).or(stated).ok_or_else(none)?;
        let (expected, found) = (format!("{:?}", line.opposite()), format!("{:?}", event.postings));
        same(label!("postings that reverse event {reversed}"), expected, found)?;

        // Reversing a fee only credits the account, so the checks below do not apply.
        if line.change < 0 {
            return Ok(());
        }
        match line.instrument() {
            Some(_) => self.controls.documents.free(&self.controls.reversals.reversed),
            None => self.payments.free(line.bank(), original.map(|original| original.reference)),
        }
        self.books.must_not_be_frozen(line.account)
    }
}
