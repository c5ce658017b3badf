//! The outcome of importing an entry, as codes for programs and as sentences for people.

use registry_client::amount::format_fen;
use registry_presentation::sentence;
use time::Date;

/// The import's decision about one statement entry. Only `Deposit` and `Suspense` cause a write to
/// the registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Deposit,
    Suspense(SuspenseReason),
    /// The registry has this payment under the same reference.
    AlreadyBooked,
    /// Another statement in the same import lists the same payment.
    Duplicate,
    /// A debit that has not been compared with the registry's payouts yet.
    Debit,
    /// A debit that matches a payout in the registry.
    PaidOut,
    /// A confirmed payment between banks, which the registry counted at the delivery.
    Settlement,
    /// The entry is still pending at the bank, or has failed there.
    NotFinal,
    /// `--skip` names the entry.
    Skipped,
    Review(ReviewReason),
}

/// Why a payment goes to suspense.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SuspenseReason {
    NoAccount,
    AmbiguousAccount,
    UnknownAccount,
    AccountClosed,
}

/// Why an entry is not booked, and must be reviewed by a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReviewReason {
    Reversal,
    PossiblyReversed,
    NoReference,
    OtherCurrency,
    ZeroAmount,
    UnsplitBatch,
    UnconfirmedWithdrawal {
        withdrawal: u64,
    },
    UnexplainedDebit,
    /// `free_reference` is the reference under which a second payment can be booked.
    BookedDifferently {
        booked: Booked,
        free_reference: String,
    },
    BookedUnderOtherReference {
        reference: String,
    },
    BookedAndReversed {
        event: u64,
    },
    PossiblyBooked {
        booked: Booked,
        reference: String,
    },
    PossiblySettlement {
        day: Date,
    },
    InstructionBooked {
        number: String,
        booked: Booked,
    },
    OutsidePeriod,
    PeriodReconciled {
        reported: Date,
    },
    ExceedsBalance,
}

/// An earlier booking that a person must compare with an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Booked {
    pub event: u64,
    pub date: Date,
    /// `None` if the booking is older than the import's period, and its event was not read.
    pub fen: Option<i64>,
    pub account: Option<u64>,
    pub reference: String,
}

impl Booked {
    fn describe(&self) -> String {
        let Self { event, date, reference, .. } = self;
        match (self.fen.map(format_fen), self.account) {
            (Some(amount), Some(account)) => sentence!(
                "Event {event} booked {amount} yuan for account {account} and {date}, under the \
                 reference {reference}."
            ),
            (Some(amount), None) => sentence!(
                "Event {event} recorded {amount} yuan for no account and {date}, under the reference \
                 {reference}."
            ),
            (None, _) => sentence!("Event {event} used the reference {reference} on {date}."),
        }
    }
}

impl Outcome {
    pub fn is_booking(&self) -> bool {
        matches!(self, Self::Deposit | Self::Suspense(_))
    }

    /// Returns the outcome's code for the JSON key `result`, and the text that tables show for it.
    pub fn result(&self) -> (&'static str, &'static str) {
        match self {
            Self::Deposit => ("DEPOSIT", "to account"),
            Self::Suspense(_) => ("SUSPENSE", "to suspense"),
            Self::AlreadyBooked => ("ALREADY_BOOKED", "booked earlier"),
            Self::Duplicate => ("DUPLICATE", "listed twice"),
            Self::Debit => ("DEBIT", "debit, not booked"),
            Self::PaidOut => ("PAID_OUT", "known payout"),
            Self::Settlement => ("SETTLEMENT", "settlement payment"),
            Self::NotFinal => ("NOT_FINAL", "not final at the bank"),
            Self::Skipped => ("SKIPPED", "skipped on request"),
            Self::Review(_) => ("REVIEW", "needs review"),
        }
    }

    /// Returns the code for the JSON key `reason` and its explanation. Only payments that go to
    /// suspense or need review have a reason.
    pub fn reason(&self) -> Option<(&'static str, String)> {
        match self {
            Self::Suspense(reason) => Some(reason.explain()),
            Self::Review(reason) => Some(reason.explain()),
            _ => None,
        }
    }
}

impl SuspenseReason {
    fn explain(self) -> (&'static str, String) {
        let (code, text) = match self {
            Self::NoAccount => ("NO_ACCOUNT", "the payment names no registry account"),
            Self::AmbiguousAccount => {
                ("AMBIGUOUS_ACCOUNT", "the payment does not name exactly one registry account")
            }
            Self::UnknownAccount => ("UNKNOWN_ACCOUNT", "the named account was not found"),
            Self::AccountClosed => ("ACCOUNT_CLOSED", "the named account is closed"),
        };
        (code, text.to_owned())
    }
}

// The explanations that have no arguments.
const REVERSAL: &str = "The bank reversed or returned a payment. Check whether the original payment is \
    booked in the registry and must be corrected.";
const POSSIBLY_REVERSED: &str = "A reversal in this import may cancel this payment. If the bank confirms the \
    payment, book it with `cash deposit` and its --bank-reference.";
const NO_REFERENCE: &str = "The payment has no bank reference of its own, so it may already be booked. Check \
    `events list`, and ask the bank for the reference.";
const OTHER_CURRENCY: &str = "The entry is not in CNY. Ask the bank why it is on this account.";
const ZERO_AMOUNT: &str =
    "The entry has an amount of zero. Check that the amount columns were recognised.";
const UNSPLIT_BATCH: &str = "This is the total of a batch, whose payments may already be booked. Import it \
    together with the file that lists all of them. Do not book the total.";
const OUTSIDE_PERIOD: &str = "The entry's date is outside the statement's period, or has not begun. Import the \
    statement of that date when the bank issues it.";
const UNEXPLAINED_DEBIT: &str = "No withdrawal or payout in the registry has this debit's amount and date. If its withdrawal \
    was confirmed on an earlier day, use --skip. If the debit is a charge, the bank must refund it.";

impl ReviewReason {
    /// Returns the reason code and its explanation. No explanation may suggest a booking without
    /// the bank's reference, because only the reference prevents a second booking.
    fn explain(&self) -> (&'static str, String) {
        match self {
            Self::Reversal => ("REVERSAL", REVERSAL.to_owned()),
            Self::PossiblyReversed => ("POSSIBLY_REVERSED", POSSIBLY_REVERSED.to_owned()),
            Self::NoReference => ("NO_REFERENCE", NO_REFERENCE.to_owned()),
            Self::OtherCurrency => ("OTHER_CURRENCY", OTHER_CURRENCY.to_owned()),
            Self::ZeroAmount => ("ZERO_AMOUNT", ZERO_AMOUNT.to_owned()),
            Self::UnsplitBatch => ("UNSPLIT_BATCH", UNSPLIT_BATCH.to_owned()),
            Self::OutsidePeriod => ("OUTSIDE_PERIOD", OUTSIDE_PERIOD.to_owned()),
            Self::UnexplainedDebit => ("UNEXPLAINED_DEBIT", UNEXPLAINED_DEBIT.to_owned()),
            Self::UnconfirmedWithdrawal { withdrawal } => (
                "UNCONFIRMED_WITHDRAWAL",
                sentence!(
                    "The open withdrawal {withdrawal} has the same amount. Check which withdrawal \
                     this debit paid. If it paid this one, run `cash confirm-withdrawal` with the \
                     debit's date as --bank-date, and do not \
                     pay it again. If it paid a confirmed one, use --skip."
                ),
            ),
            Self::BookedDifferently { booked, free_reference } => {
                let booked = booked.describe();
                let explanation = sentence!(
                    "This reference is booked with another amount, account or date. {booked} If that \
                     is a wrong deposit, ask the officers to reverse it with `cash reverse`. Only if \
                     the bank confirms a second payment, book this entry with --bank-reference \
                     {free_reference} and --bank-date."
                );
                ("BOOKED_DIFFERENTLY", explanation)
            }
            Self::BookedUnderOtherReference { reference } => (
                "BOOKED_UNDER_OTHER_REFERENCE",
                sentence!(
                    "This money is already booked under the related reference {reference}. Do not \
                     book it again."
                ),
            ),
            Self::BookedAndReversed { event } => (
                "BOOKED_AND_REVERSED",
                sentence!(
                    "Event {event} booked this reference, and officers have reversed it. It may have \
                     been a duplicate. Only if the bank still has the money and no other reference \
                     has booked it, book it again with its --bank-reference and --bank-date."
                ),
            ),
            Self::PossiblyBooked { booked, reference } => {
                let (event, booked) = (booked.event, booked.describe());
                let explanation = sentence!(
                    "This credit may be booked by hand. {booked} No statement has listed that \
                     booking yet, so compare the payers. If it is another payment, book this credit \
                     with its --bank-reference and --bank-date. If it is this credit, import again \
                     with --match {reference}={event}, or have officers reverse it if its account or \
                     date is wrong."
                );
                ("POSSIBLY_BOOKED", explanation)
            }
            Self::PossiblySettlement { day } => (
                "POSSIBLY_SETTLEMENT",
                sentence!(
                    "This may be a payment between banks for settlement day {day}, which is already \
                     counted. If `cash instructions` lists it, confirm it with `cash \
                     confirm-instruction` and import again. Leave further parts out with --skip. \
                     Book a credit by hand only if it is new money."
                ),
            ),
            Self::InstructionBooked { number, booked } => {
                let booked = booked.describe();
                let explanation = sentence!(
                    "This entry may pay instruction {number}, which is already counted, and may also \
                     be booked as new money. {booked} If that booking is the instruction's payment, \
                     have officers reverse it. Otherwise confirm the instruction's real payment with \
                     `cash confirm-instruction`. Then import again."
                );
                ("BOOKED_DIFFERENTLY", explanation)
            }
            Self::ExceedsBalance => (
                "EXCEEDS_BALANCE",
                sentence!(
                    "The books may have this money already. If the bank moved it from its previous settlement \
                     account, leave it out with --skip. Otherwise confirm any paid withdrawals, and \
                     import again. If it still waits, look for it in `events list` and `cash instructions` \
                     before you book it."
                ),
            ),
            Self::PeriodReconciled { reported } => (
                "PERIOD_RECONCILED",
                sentence!(
                    "The bank's balance for {reported} agrees with the registry without this \
                     payment, so its money is probably booked under another reference. Check \
                     `events list` before you book it."
                ),
            ),
        }
    }
}
