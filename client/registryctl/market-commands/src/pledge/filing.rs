//! Finds and checks pledges by their filing reference: the number under which a pledge is filed in
//! the national register of movable-property financing.

use anyhow::Result;
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use registry_client::proto::{FindPledgesRequest, VerifyPledgeReply};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_presentation::views::{next, stamp};
use registry_support::errors::Alarm;
use registry_support::text::narrow;

use super::view;

#[derive(Debug, Args)]
pub struct Find {
    /// The complete filing reference. Case, spaces and full-width characters are not significant.
    #[arg(value_name = "FILING-REFERENCE", value_parser = NonEmptyStringValueParser::new())]
    filing_reference: String,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Pledges per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

impl Find {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = FindPledgesRequest {
            filing_reference: self.filing_reference.clone(),
            after_pledge_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
        };
        let reply = global.reads()?.find_pledges(request).await?;
        Ok(Page::default()
            .list("pledges", &reply.pledges, view::step)
            .one(next("next_after_pledge_id", reply.next_after_pledge_id))
            .stamp(stamp(reply.stamp)))
    }
}

/// Returns an alarm unless the pledge has the filing reference `expected`.
pub(super) fn mismatch(reply: &VerifyPledgeReply, expected: &str) -> Option<Alarm> {
    let (id, filed) =
        reply.pledge.as_ref().map_or((0, ""), |of| (of.pledge_id, &of.filing_reference));
    let hint = "do not treat this pledge as covered by that filing reference; `pledge find` lists the \
         pledges that have the reference";
    let (text, exit_code, hint) = match filed {
        // A reference never changes, but a stale node may not have applied it yet.
        "" if reply.stamp.is_some_and(|at| at.stale) => (
            say!("this node's data may be stale, and has no filing reference for pledge {id}"),
            exit::UNAVAILABLE,
            "the pledge may still have a filing reference: retry without --stale-ok",
        ),
        "" => (say!("no: pledge {id} has no filing reference"), exit::BROKEN, hint),
        _ if compared(filed).eq(compared(expected)) => return None,
        _ => (say!("no: pledge {id} was filed as {filed}, not as {expected}"), exit::BROKEN, hint),
    };
    Some(Alarm { text, exit_code, hint: hint.to_owned() })
}

/// Normalizes a reference in the same way as the nodes do before comparing.
fn compared(reference: &str) -> impl Iterator<Item = char> {
    reference
        .chars()
        .filter(|letter| !letter.is_whitespace())
        .map(narrow)
        .flat_map(char::to_lowercase)
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{Pledge, Stamp};

    use super::*;

    #[test]
    fn only_the_pledges_own_reference_verifies() {
        let rows = [
            ("ZD 2026-07", "ｚｄ２０２６－０７", false, None),
            ("ZD 2026-07", "ZD 2026-0", false, Some(7)),
            ("ZD 2026-07", "ZD 2026-0", true, Some(7)),
            ("", " ", false, Some(7)),
            ("", "ZD 2026-07", true, Some(4)),
        ];
        for (filed, expected, stale, exit_code) in rows {
            let reply = VerifyPledgeReply {
                pledge: Some(Pledge { filing_reference: filed.to_owned(), ..Default::default() }),
                stamp: Some(Stamp { stale, ..Default::default() }),
                ..Default::default()
            };
            let found = mismatch(&reply, expected).map(|alarm| alarm.exit_code);
            assert_eq!(found, exit_code, "{filed} {expected}");
        }
    }
}
