//! The parts of a proposal that are shown in the same way for every operation.

use prost::Message as _;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ControlledCommand, Proposal};
use registry_client::{ClientError, hex};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::message;
use registry_presentation::{language, sentence};
use sha2::{Digest as _, Sha256};

/// One sentence for each effect, or the error that prevented the lookup.
pub type Effects = Result<Vec<String>, ClientError>;

pub fn line(proposal: &Proposal) -> Record {
    let command = message::alternative_named::<ControlledCommand>(&proposal.content);
    let title = command.as_ref().and_then(|name| language::chosen().field(name));
    let command =
        command.map_or_else(|| "unknown to this version".to_owned(), |command| called(&command));
    let words = title.unwrap_or(&command).to_owned();
    Record::default()
        .with("proposal_id", proposal.proposal_id)
        .with_words("command", command, words)
        .with("maker", proposal.maker.as_str())
        .with("expires_at_ms", proposal.expires_at_ms)
        .with("expired", proposal.expired)
        // Hash the content as received, instead of trusting the node's hash.
        .with("content_sha256", hex(&Sha256::digest(&proposal.content)))
        .narrowed_to(&["proposal_id", "command", "maker", "content_sha256"])
}

/// Decodes the proposed command, or returns `None` if this release does not know it.
pub fn command(proposal: &Proposal) -> Option<Command> {
    ControlledCommand::decode(&proposal.content[..]).ok()?.command
}

/// Display names for the kinds of proposal whose proto name would read badly.
const DISPLAY_NAMES: [(&str, &str); 12] = [
    ("carry_over", "carry-over"),
    ("carry_over_limits", "limits of carry-over"),
    ("carry_over_processing", "processing of carry-over"),
    ("non_trade_transfer", "transfer without a trade"),
    ("court_release", "release by a court"),
    ("freeze_order", "freeze"),
    ("freeze_lifting", "end of a freeze"),
    ("freeze_execution", "execution of a freeze"),
    ("city_leave", "city leaves the quorum"),
    ("city_return", "city returns to the quorum"),
    ("recovery_right", "right to recover"),
    ("recovery_override", "sealed override"),
];

fn called(command: &str) -> String {
    let known = DISPLAY_NAMES.iter().find(|(name, _)| *name == command);
    match (known, command) {
        (Some((_, called)), _) => (*called).to_owned(),
        (None, "rules_activation") => "activation of rules".to_owned(),
        (None, other) => other.replace('_', " "),
    }
}

/// Adds the effects to the page, or the reason why they cannot be looked up. Adds nothing if the
/// caller may not read the affected records.
pub fn with_looked_up(page: Page, effects: Effects) -> Page {
    let effects = match effects {
        Ok(effects) => effects,
        Err(ClientError::Denied { .. }) => Vec::new(),
        Err(ClientError::Rejected(refused)) => {
            let message = refused.message.as_str();
            let why = language::of_results().map_or(message.into(), |it| it.say(message));
            vec![sentence!("as things stand this would be refused: {why}")]
        }
        Err(error) => vec![sentence!("the effects cannot be looked up now: {error}")],
    };
    listing(page, effects)
}

/// Adds the list of effects to the page, unless the list is empty.
pub fn listing(page: Page, effects: Vec<String>) -> Page {
    match effects.is_empty() {
        true => page,
        false => {
            let line = |effect| Record::default().with("effect", effect);
            page.many("effects", effects.into_iter().map(line).collect())
        }
    }
}
