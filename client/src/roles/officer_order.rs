//! Requests that a registry officer must propose as an `OfficerOrder`, for a second officer to
//! approve.

use std::collections::BTreeMap;

use crate::proto::controlled_command::Command;
use crate::proto::officer_order::Order;
use crate::proto::{DepositRequest, OfficerOrder};
use crate::{BankClient, ClientError, FirmClient, TwoOfficers, new_request_id};

impl TwoOfficers {
    /// Adds a client for each settlement bank, keyed by bank code. This is for rehearsals, in which
    /// one program plays every role.
    #[must_use]
    pub fn with_banks(mut self, banks: BTreeMap<u32, BankClient>) -> Self {
        self.banks = banks;
        self
    }

    /// Sends the order's request as the maker. If it needs a second officer, the maker proposes it
    /// and the checker approves it.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn order(&self, mut order: Order) -> Result<(), ClientError> {
        let maker = self.maker();
        let sent = match order.clone() {
            Order::BankOpening(request) => Box::pin(maker.open_bank(request)).await.map(drop),
            Order::InstrumentRegistration(request) => {
                Box::pin(maker.register_instrument(request)).await.map(drop)
            }
            Order::LastUsableDay(request) => {
                Box::pin(maker.set_usable_until(request)).await.map(drop)
            }
            Order::Holidays(request) => Box::pin(maker.set_holidays(request)).await.map(drop),
            Order::DayOpening(request) => Box::pin(maker.open_day(request)).await.map(drop),
            Order::Fee(request) => Box::pin(maker.charge_fee(request)).await.map(drop),
            Order::SuspenseAllocation(request) => {
                Box::pin(maker.allocate_suspense(request)).await.map(drop)
            }
            Order::SuspenseReturn(request) => {
                Box::pin(maker.return_suspense(request)).await.map(drop)
            }
            Order::ProvinceAssignment(request) => {
                Box::pin(maker.assign_province(request)).await.map(drop)
            }
            Order::Emissions(request) => Box::pin(maker.record_emissions(request)).await.map(drop),
            Order::CarryOverRefusal(request) => {
                let holder = FirmClient::new(maker.connector.clone());
                Box::pin(holder.decline_carry_over(request)).await.map(drop)
            }
            Order::PledgeRefusal(request) => {
                let pledgor = FirmClient::new(maker.connector.clone());
                Box::pin(pledgor.decline_pledge(request)).await.map(drop)
            }
        };
        if !sent.as_ref().is_err_and(needs_second_officer) {
            return sent;
        }
        let request_id = std::mem::take(request_id_of(&mut order));
        let order = Command::OfficerOrder(OfficerOrder { order: Some(order) });
        Box::pin(self.carry_out(&request_id, order)).await.map(drop)
    }

    /// Books a deposit as the maker.
    ///
    /// Under strict controls only the bank may book it, so the bank's client from
    /// [`TwoOfficers::with_banks`] is used instead. If the request has no bank reference, the
    /// request id is used as the reference.
    ///
    /// # Errors
    /// Any [`ClientError`].
    pub async fn deposit(&self, mut request: DepositRequest) -> Result<(), ClientError> {
        match (self.maker().deposit(request.clone()).await, self.banks.get(&request.bank_id)) {
            (Err(refused), Some(bank)) if refused.is_rejected_with("BANK_MUST_CONFIRM") => {
                if request.request_id.is_empty() {
                    request.request_id = new_request_id()?;
                }
                if request.bank_reference.is_empty() {
                    request.bank_reference.clone_from(&request.request_id);
                }
                Box::pin(bank.deposit(request)).await.map(drop)
            }
            (booked, _) => booked.map(drop),
        }
    }
}

/// Whether the request was refused because one officer may not make it alone.
#[must_use]
pub fn needs_second_officer(error: &ClientError) -> bool {
    matches!(error, ClientError::Rejected(why) if why.reason == "SECOND_OFFICER_NEEDED")
}

/// Clears the request id of the request inside an order. A request that is proposed as an order
/// must not have its own id.
#[must_use]
pub fn without_request_id(mut order: Order) -> Order {
    request_id_of(&mut order).clear();
    order
}

fn request_id_of(order: &mut Order) -> &mut String {
    match order {
        Order::BankOpening(request) => &mut request.request_id,
        Order::InstrumentRegistration(request) => &mut request.request_id,
        Order::LastUsableDay(request) => &mut request.request_id,
        Order::Holidays(request) => &mut request.request_id,
        Order::DayOpening(request) => &mut request.request_id,
        Order::Fee(request) => &mut request.request_id,
        Order::SuspenseAllocation(request) => &mut request.request_id,
        Order::SuspenseReturn(request) => &mut request.request_id,
        Order::ProvinceAssignment(request) => &mut request.request_id,
        Order::Emissions(request) => &mut request.request_id,
        Order::CarryOverRefusal(request) => &mut request.request_id,
        Order::PledgeRefusal(request) => &mut request.request_id,
    }
}
