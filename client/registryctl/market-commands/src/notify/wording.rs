//! Turns an inbox item into a notice.

use registry_client::ClientError;
use registry_command_context::exit::client_error;
use registry_notifier::Notice;
use registry_presentation::language::say;
use registry_presentation::say;
use registry_support::clock::now_ms;

use crate::inbox::urgent::Urgent;

/// Returns the subject for a kind of item. A subject never contains a user's text.
fn subject(kind: &str) -> &'static str {
    match kind {
        "margin_call" => "Carbon registry: margin call",
        "pledge_default" => "Carbon registry: default on a pledge",
        "held_trade" | "held_trades" | "topup_deadline" => "Carbon registry: a trade is held",
        "proposal" => "Carbon registry: a proposal awaits your approval",
        "surrender_deadline" | "loan_maturity" => "Carbon registry: a deadline is near",
        "person_changed" | "limits_changed" => "Carbon registry: persons or limits have changed",
        _ if kind.starts_with("withdrawal") => "Carbon registry: withdrawal of money",
        _ if kind.starts_with("proposal_") || kind.starts_with("request_") => {
            "Carbon registry: outcome of a request"
        }
        _ => "Carbon registry: a matter awaits you",
    }
}

pub(super) fn notice(identity: &str, Urgent { key, kind, text }: Urgent) -> Notice {
    let footer = say!(
        "This notice is for {identity}. Open the registry's console to act on it. The registry never \
         asks for your keys, and its notices contain no links."
    );
    Notice {
        id: Notice::id_of(identity, kind, &key),
        kind: kind.to_owned(),
        subject: say(subject(kind)).into_owned(),
        text: format!("{text}\n\n{footer}\n"),
        created_at_ms: now_ms(),
    }
}

/// Returns whether reading an inbox again may succeed without any correction.
pub(super) fn is_temporary(error: &anyhow::Error) -> bool {
    client_error(error).is_some_and(|error| match error {
        ClientError::Rejected(why) => why.code != tonic::Code::NotFound,
        _ => true,
    })
}
