//! Refuses the unsafe requests that only old logs may contain.
//!
//! Protocol Buffers cannot tell an omitted value from zero. The decoders still read such a request
//! as "all", so the leader refuses it before it enters the log. It also refuses a proposal to switch
//! a control off, which nobody could approve.

use registry_ledger::{Command, Message, Reason, Rejection};
use registry_proto::registry::controlled_command::Command as Content;
use registry_proto::storage::log_command::Command as Wire;

use super::{content, messages};
use crate::decode::parameters;

/// Checks that a request states how much it affects, and keeps the controls on.
pub(crate) fn check_is_safe(wire: &Wire) -> Result<(), Rejection> {
    let missing =
        |field, message: Message| Err(Rejection::new(Reason::FieldMissing, field, message));
    match wire {
        Wire::ReleasePledge(release) if release.quantity_tco2e == 0 => {
            missing("quantity_tco2e", messages::release_without_quantity())
        }
        Wire::ReleaseReservations(release)
            if !(release.all || release.all_accounts)
                && release.order_id.is_empty()
                && release.instrument.is_empty()
                && release.amount_yuan.is_empty() =>
        {
            missing("all", messages::reservations_not_named())
        }
        Wire::Propose(proposal) => match content(&proposal.content) {
            Some(Content::NonTradeTransfer(order)) if !order.all && order.instrument.is_empty() => {
                missing("instrument", messages::transfer_without_instrument())
            }
            Some(Content::ParameterChange(change)) => {
                match parameters::parameter_change(&change)? {
                    Command::SetParameter { setting, .. } => setting.check_keeps_controls(),
                    _ => Ok(()),
                }
            }
            _ => Ok(()),
        },
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;
    use registry_proto::registry::{
        ControlledCommand, NonTradeTransfer, ProposeRequest, ReleasePledgeRequest,
        ReleaseReservationsRequest,
    };

    use super::*;

    fn missing_field(wire: &Wire) -> Option<String> {
        check_is_safe(wire).err().map(|rejection| rejection.field.to_string())
    }

    #[test]
    fn a_pledge_is_released_only_by_a_stated_quantity() {
        let release = |quantity_tco2e| {
            Wire::ReleasePledge(ReleasePledgeRequest { quantity_tco2e, ..Default::default() })
        };
        assert_eq!(missing_field(&release(0)).as_deref(), Some("quantity_tco2e"));
        assert_eq!(missing_field(&release(1)), None);
    }

    #[test]
    fn a_release_of_reservations_names_a_part_or_an_order_or_says_all() {
        let release = |change: fn(&mut ReleaseReservationsRequest)| {
            let mut request = ReleaseReservationsRequest { account_id: 1, ..Default::default() };
            change(&mut request);
            missing_field(&Wire::ReleaseReservations(request))
        };
        assert_eq!(release(|_| {}).as_deref(), Some("all"));
        assert_eq!(release(|it| it.all = true), None);
        assert_eq!(release(|it| it.all_accounts = true), None);
        assert_eq!(release(|it| it.order_id = "B-1".to_owned()), None);
        assert_eq!(release(|it| it.instrument = "CEA-2025".to_owned()), None);
        assert_eq!(release(|it| it.amount_yuan = "1.00".to_owned()), None);
    }

    #[test]
    fn a_transfer_names_an_instrument_or_says_all() {
        let proposed = |instrument: &str, all| {
            let order =
                NonTradeTransfer { instrument: instrument.to_owned(), all, ..Default::default() };
            let content = ControlledCommand { command: Some(Content::NonTradeTransfer(order)) };
            let content = content.encode_to_vec().into();
            missing_field(&Wire::Propose(ProposeRequest { content, ..Default::default() }))
        };
        assert_eq!(proposed("", false).as_deref(), Some("instrument"));
        assert_eq!(proposed("", true), None);
        assert_eq!(proposed("CEA-2025", false), None);
    }
}
