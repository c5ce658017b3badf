//! Asks the registry what it would say to a write: for `--dry-run`, and as a warning beside a proposal.

use anyhow::{Result, bail};
use registry_client::{ClientError, Preview, preview};
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;
use registry_presentation::views::stamp;
use registry_support::errors::{Advice, Usage};

use crate::exit;

/// Runs a command until its write, and reports what the registry would say to that write.
pub async fn run(command: impl Future<Output = Result<Page>>) -> Result<Page> {
    let reply = match preview(command).await {
        Preview::Accepted(reply) => reply,
        Preview::Ended(Err(error)) if rejection(&error).is_some() => {
            return Err(error.context(Advice(
                "this was a dry run, so nothing was sent: correct the request, and try it again"
                    .to_owned(),
            )));
        }
        Preview::Ended(result) => return result,
        Preview::Unsupported => bail!(Usage(
            "this write has no dry run, because it is a stream or changes the cluster, or your role \
             may not write; nothing was sent"
                .to_owned()
        )),
    };
    let headline = match (reply.is_repeated, reply.includes_approval) {
        (true, _) => "dry run: this request was already applied under its request id",
        (_, true) => "dry run: the registry would accept this proposal and its approval now",
        _ => "dry run: the registry would accept this request now",
    };
    let record = Record::default()
        .with_detail("dry_run", true)
        .with_detail("is_repeated", reply.is_repeated)
        .with_detail("includes_approval", reply.includes_approval);
    Ok(Page::default().with_headline(headline.to_owned()).one(record).stamp(stamp(reply.stamp)))
}

/// Returns the registry's rejection in an error, if it has one.
pub fn rejection(error: &anyhow::Error) -> Option<&registry_client::RejectedError> {
    match exit::client_error(error)? {
        ClientError::Rejected(rejection) => Some(rejection),
        _ => None,
    }
}

/// Previews a proposal or an approval. Returns a warning if the rules would reject the approval.
pub async fn approval_warning<T>(
    write: impl Future<Output = Result<T, ClientError>>,
) -> Option<String> {
    let Preview::Ended(Err(error @ ClientError::Rejected(_))) = preview(write).await else {
        return None;
    };
    let why = exit::message(&error.into());
    Some(sentence!("as things stand, the approval would be refused: {why}"))
}
