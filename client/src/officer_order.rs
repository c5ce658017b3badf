//! Under strict controls some requests of an officer must be proposed as an `OfficerOrder`.

use crate::ClientError;
use crate::proto::officer_order::Order;

/// Whether the request was refused because one officer may not make it alone.
#[must_use]
pub fn needs_second_officer(error: &ClientError) -> bool {
    matches!(error, ClientError::Rejected(why) if why.reason == "SECOND_OFFICER_NEEDED")
}

/// Clears the request id, which the request inside an order must not have.
#[must_use]
pub fn without_request_id(mut order: Order) -> Order {
    let request_id = match &mut order {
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
    };
    request_id.clear();
    order
}
