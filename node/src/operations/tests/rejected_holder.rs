//! Bad input by table: restrictions, limits and orders.

use registry_ledger::{Command, Reason, Rejection};
use registry_proto::registry as proto;
use registry_proto::registry::firm_order::Order;

use crate::decode::holder;

fn refusal(decoded: Result<Command, Rejection>) -> (Reason, String) {
    let refused = decoded.unwrap_err();
    (refused.reason, refused.field)
}

#[test]
fn a_restriction_has_a_scope() {
    let of = |scope| proto::AccountRestriction {
        account_id: 1,
        scope,
        reason: "why".into(),
        document: "decision".into(),
        by_exchange: false,
    };
    holder::account_restriction(&of(4)).unwrap();
    assert_eq!(
        refusal(holder::account_restriction(&of(0))),
        (Reason::FieldMissing, "scope".into())
    );
    assert_eq!(refusal(holder::account_restriction(&of(5))), (Reason::Malformed, "scope".into()));
}

#[test]
fn limits_are_not_negative() {
    let of = |daily_tco2e, yuan: &str| proto::AccountLimits {
        account_id: 1,
        limits: Some(proto::DailyLimits { daily_tco2e, daily_yuan: yuan.into() }),
        document: "request".into(),
    };
    holder::account_limits(&of(0, "0")).unwrap();
    let refused = |tonnes, yuan| refusal(holder::account_limits(&of(tonnes, yuan)));
    assert_eq!(refused(-1, "0"), (Reason::OutOfRange, "limits.daily_tco2e".into()));
    assert_eq!(refused(0, "-1").1, "limits.daily_yuan");
    assert_eq!(refused(0, ""), (Reason::FieldMissing, "limits.daily_yuan".into()));
}

#[test]
fn an_order_is_refused_as_its_request_is_and_has_no_request_id() {
    let of = |request_id: &str, amount: &str| {
        let withdrawal = proto::RequestWithdrawalRequest {
            request_id: request_id.into(),
            account_id: 1,
            bank_id: 102,
            amount_yuan: amount.into(),
        };
        holder::firm_order(&proto::FirmOrder {
            account_id: 1,
            order: Some(Order::Withdrawal(withdrawal)),
        })
    };
    of("", "5").unwrap();
    assert_eq!(refusal(of("", "0")), (Reason::NotPositive, "withdrawal.amount_yuan".into()));
    assert_eq!(refusal(of("r", "5")), (Reason::Malformed, "withdrawal.request_id".into()));
    let empty = proto::FirmOrder { account_id: 1, order: None };
    assert_eq!(refusal(holder::firm_order(&empty)), (Reason::FieldMissing, "order".into()));
}
