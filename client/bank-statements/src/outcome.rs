//! The outcome of importing an entry, as codes for programs and as sentences for people.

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
    UnconfirmedWithdrawal { withdrawal: u64 },
    UnexplainedDebit,
    BookedDifferently { event: u64 },
    BookedUnderOtherReference { reference: String },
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

impl ReviewReason {
    /// Returns the reason code and its explanation. No explanation may suggest a booking without
    /// the bank's reference, because only the reference prevents a second booking.
    fn explain(&self) -> (&'static str, String) {
        let fixed = |code, text: &str| (code, text.to_owned());
        match self {
            Self::Reversal => fixed(
                "REVERSAL",
                "The bank reversed or returned a payment. Check whether the original payment is \
                 booked in the registry and must be corrected.",
            ),
            Self::PossiblyReversed => fixed(
                "POSSIBLY_REVERSED",
                "A reversal in this import may cancel this payment. If the bank confirms the \
                 payment, book it with `cash deposit` and its --bank-reference.",
            ),
            Self::NoReference => fixed(
                "NO_REFERENCE",
                "The payment has no bank reference of its own, so it may already be booked. Check \
                 `events list`, and ask the bank for the reference.",
            ),
            Self::OtherCurrency => fixed(
                "OTHER_CURRENCY",
                "The entry is not in CNY. Ask the bank why it is on this account.",
            ),
            Self::ZeroAmount => fixed(
                "ZERO_AMOUNT",
                "The entry has an amount of zero. Check that the amount columns were recognised.",
            ),
            Self::UnsplitBatch => fixed(
                "UNSPLIT_BATCH",
                "This is the total of a batch, whose payments may already be booked. Import it \
                 together with the file that lists all of them. Do not book the total.",
            ),
            Self::UnconfirmedWithdrawal { withdrawal } => (
                "UNCONFIRMED_WITHDRAWAL",
                format!(
                    "The open withdrawal {withdrawal} has the same amount. If this debit paid it, \
                     the bank must run `cash confirm-withdrawal` and must not pay it again."
                ),
            ),
            Self::UnexplainedDebit => fixed(
                "UNEXPLAINED_DEBIT",
                "No withdrawal or payout in the registry matches this debit. Compare it with `cash \
                 instructions`, or ask the bank.",
            ),
            Self::BookedDifferently { event } => (
                "BOOKED_DIFFERENTLY",
                format!(
                    "Event {event} booked this reference with another amount, for another account \
                     or before this date. Do not book it again until the bank has explained the \
                     difference."
                ),
            ),
            Self::BookedUnderOtherReference { reference } => (
                "BOOKED_UNDER_OTHER_REFERENCE",
                format!(
                    "This money is already booked under the related reference {reference}. Do not \
                     book it again."
                ),
            ),
        }
    }
}
