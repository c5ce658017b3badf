//! Tells a repeated payment from another payment with the same bank reference.
//!
//! The ledger rejects both with `PAYMENT_BOOKED`, and does not store a payment's amount. A bank's
//! program must ignore a repetition but raise an alarm for a conflict, so the node adds the earlier
//! booking from the journal to the rejection.

use registry_ledger::amount::{format_yuan, parse_yuan};
use registry_ledger::calendar::beijing_date;
use registry_ledger::history::Source as _;
use registry_ledger::journal::{CashControl, CashEvent, EventKind, Posting};
use registry_ledger::{AccountId, BankReference, Date, Fen, Ledger, Reason};
use registry_proto::registry::{BankEntry, Consistency};
use tonic::Status;

use crate::decode::fields;
use crate::services::query::LiveHistory;
use crate::services::rpc::error_details;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::reading::Basis;

/// The incoming payment that a request describes.
pub(super) struct IncomingPayment {
    pub(super) bank_id: u32,
    pub(super) bank_reference: String,
    pub(super) amount_yuan: String,
    /// The account of a deposit. `None` for suspense and the reserve.
    pub(super) account_id: Option<u64>,
    pub(super) bank_entry: Option<BankEntry>,
}

/// The booking that used a bank reference first.
struct EarlierBooking {
    event: u64,
    amount: Fen,
    account: Option<AccountId>,
    bank_date: Option<Date>,
    booked_on: Option<Date>,
}

impl IncomingPayment {
    /// Adds the earlier booking to a `PAYMENT_BOOKED` rejection. Returns any other result unchanged.
    ///
    /// If the earlier booking cannot be read, the rejection has no key `payment_differs`, and the
    /// caller must not assume a repetition.
    pub(super) async fn explain<T>(
        self,
        gateway: &Gateway,
        result: Result<T, Status>,
    ) -> Result<T, Status> {
        match result {
            Err(status) if error_details::has_reason(&status, Reason::PaymentBooked.code()) => {
                Err(match Box::pin(self.earlier(gateway)).await {
                    Some(earlier) => error_details::with_metadata(&status, self.compare(&earlier)),
                    None => status,
                })
            }
            other => other,
        }
    }

    async fn earlier(&self, gateway: &Gateway) -> Option<EarlierBooking> {
        let find = |ledger: &Ledger| {
            let bank = fields::bank(self.bank_id, "bank_id")?;
            let reference = BankReference::parse(&self.bank_reference)?;
            Ok((ledger.payment_however_padded(bank, &reference), ledger.next_event()))
        };
        let (_, (payment, next_event)) =
            gateway.read(Consistency::Linearizable.into(), find).await.ok()?;
        let payment = payment?;
        let read = move |journal: &LiveHistory| {
            let amount = journal.event(payment.event)?.postings.iter().find_map(deposited);
            // The reference follows the booking, and the date follows the reference.
            let dating = Some(payment.event + 2).filter(|event| *event < next_event);
            let bank_date = match dating.map(|event| journal.event(event)).transpose()? {
                Some(event) => bank_date(&event.what),
                None => None,
            };
            Ok((amount, bank_date))
        };
        let (amount, bank_date) =
            LiveHistory::of(gateway, Basis::Quorum).look_up(read).await.ok()?;
        let account = payment.booked_as.account();
        let booked_on = beijing_date(payment.booked_at);
        Some(EarlierBooking {
            event: payment.event,
            amount: amount?,
            account,
            bank_date,
            booked_on,
        })
    }

    /// Returns the metadata that describes the earlier booking. An account counts as a difference
    /// only if both bookings state it.
    fn compare(&self, earlier: &EarlierBooking) -> Vec<(&'static str, String)> {
        let account = earlier.account.map(|account| u64::from(account.0));
        let own_date =
            self.bank_entry.as_ref().and_then(|entry| fields::date(&entry.date, "").ok());
        let is_other_date = own_date.is_some_and(|own| match earlier.bank_date {
            Some(date) => own != date,
            // A payment cannot have been booked before it arrived.
            None => Some(own) > earlier.booked_on,
        });
        let differs = parse_yuan(&self.amount_yuan, "") != Ok(earlier.amount)
            || account.zip(self.account_id).is_some_and(|(one, other)| one != other)
            || is_other_date;
        let mut metadata = vec![
            ("payment_differs", differs.to_string()),
            ("earlier_event", earlier.event.to_string()),
            ("earlier_amount_yuan", format_yuan(earlier.amount)),
        ];
        metadata.extend(earlier.bank_date.map(|date| ("earlier_bank_date", date.to_string())));
        metadata
    }
}

/// Returns the amount that a posting brought into the market from outside.
fn deposited(posting: &Posting) -> Option<Fen> {
    let Posting::CashControl { control: CashControl::Deposited, amount, .. } = posting else {
        return None;
    };
    Fen(0).checked_sub(*amount)
}

fn bank_date(event: &EventKind) -> Option<Date> {
    let EventKind::Cash(CashEvent::PaymentDated { date, .. }) = event else { return None };
    Some(*date)
}
