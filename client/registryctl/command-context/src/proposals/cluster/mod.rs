//! Proposals about the cluster itself. The operators' commands submit them, and `control` shows
//! them beside the market's proposals.

mod cities;
mod time_setback;

use anyhow::Result;
use registry_client::proto::controlled_command::Command;
use registry_client::{OperatorClient, ReadClient};
use registry_presentation::output::Page;
use registry_presentation::sentence;
use registry_presentation::words::moment;
use registry_support::text::plain;

use super::display::{Effects, with_looked_up};
use super::{OpenProposals, propose_described};
use crate::global::Global;

/// Looks up the effects of a proposal, with the caller's own permissions.
struct Lookup {
    reads: ReadClient,
    operator: OperatorClient,
}

/// Proposes a command about the cluster. Returns a page with the details that the checker needs.
pub async fn propose(global: &Global, command: Command) -> Result<Page> {
    propose_unless_open(global, command, &OpenProposals::default()).await
}

/// Proposes a command about the cluster, unless `open` has a proposal with the same content.
pub async fn propose_unless_open(
    global: &Global,
    command: Command,
    open: &OpenProposals,
) -> Result<Page> {
    let does = plain(&does(&command));
    let effects = async |page| with_looked_up(page, Box::pin(effects(global, &command)).await);
    propose_described(global, &command, open, global.write_id(), &does, effects).await
}

/// Describes a command about the cluster, as a phrase that completes the sentence "it would …". The
/// phrase is empty for any other command.
pub fn does(command: &Command) -> String {
    match command {
        Command::CityLeave(of) => {
            let (city, document) = (&of.city, &of.document);
            sentence!(
                "take {city} out of the quorum, so that commits do not need its nodes \
                 ({document})"
            )
        }
        Command::CityReturn(of) => {
            sentence!("bring {} back into the quorum ({})", of.city, of.document)
        }
        Command::RecoveryRight(of) => {
            let (city, document) = (&of.city, &of.document);
            sentence!(
                "give {city} the right to continue alone if the other city is lost ({document})"
            )
        }
        Command::RecoveryOverride(of) => {
            let (city, document) = (&of.city, &of.document);
            sentence!("issue a sealed override that lets {city} continue alone once ({document})")
        }
        Command::RulesActivation(of) => {
            sentence!("put version {} of the rules in force ({})", of.rules_version, of.document)
        }
        Command::TimeSetback(of) => {
            let (time, document) = (moment(of.now_ms), &of.document);
            sentence!(
                "set ledger time back, because the true time of this proposal is {time} ({document})"
            )
        }
        _ => String::new(),
    }
}

/// Returns the effects of a command about the cluster. Any other command has none.
pub async fn effects(global: &Global, command: &Command) -> Effects {
    let (Ok(reads), Ok(operator)) = (global.reads(), global.operator()) else {
        return Ok(Vec::new());
    };
    let lookup = Lookup { reads, operator };
    match command {
        Command::CityLeave(order) => lookup.city_leave(&order.city).await,
        Command::CityReturn(order) => lookup.city_return(&order.city).await,
        Command::RecoveryRight(order) => lookup.recovery_right(&order.city).await,
        Command::TimeSetback(order) => lookup.time_setback(order).await,
        _ => Ok(Vec::new()),
    }
}
