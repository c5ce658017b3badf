//! The result of an approval.

use registry_client::proto::{ApproveReply, approve_reply};
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;
use registry_presentation::views::{cluster, stamp};
use registry_presentation::words::grouped;

use crate::compliance::{self, carry_over};
use crate::holder::account;
use crate::settlement::{day, market_view};
use crate::{cash, inclusive, lock, parameters, pledge, repo};

/// Adds the result of the approved operation to the page.
pub(crate) fn approved(page: Page, reply: &ApproveReply) -> Page {
    let page = match &reply.result {
        Some(approve_reply::Result::Holding(holding)) => page.one(account::view::holding(holding)),
        Some(approve_reply::Result::Accounts(opened)) => page.one(
            Record::default().with("first_account_id", opened.first_account_id).with_words(
                "accounts",
                opened.account_count,
                sentence!("{} in total", grouped(opened.account_count)),
            ),
        ),
        Some(approve_reply::Result::Day(settled)) => page.one(day::view::day(settled)),
        Some(approve_reply::Result::Covered(covered)) => page.one(
            Record::default()
                .with("trade_number", covered.trade_number)
                .with("shortfall_yuan", covered.shortfall_yuan.as_str())
                .with("claim_yuan", covered.claim_yuan.as_str()),
        ),
        Some(approve_reply::Result::Allocation(entry)) => {
            page.one(compliance::view::allocation(entry))
        }
        Some(approve_reply::Result::Emissions(entry)) => {
            page.one(compliance::view::emissions(entry))
        }
        Some(approve_reply::Result::CarryOver(entry)) => {
            page.one(compliance::view::carry_over(entry))
        }
        Some(approve_reply::Result::Transfer(done)) => page.one(compliance::view::transfer(done)),
        Some(approve_reply::Result::Entrusted(done)) => page.one(compliance::view::entrusted(done)),
        Some(approve_reply::Result::Parameter(row)) => page.one(parameters::view::parameter(row)),
        Some(approve_reply::Result::Pledge(step)) => {
            page.one(pledge::view::step(step)).with_notice(pledge::view::NOTICE)
        }
        Some(approve_reply::Result::Surrender(entry)) => {
            page.one(compliance::view::surrender(entry))
        }
        Some(approve_reply::Result::Cancellation(entry)) => {
            page.one(compliance::view::cancellation(entry))
        }
        Some(approve_reply::Result::Withdrawal(open)) => page.one(cash::view::withdrawal(open)),
        Some(approve_reply::Result::Repo(step)) => page.one(repo::view::repo(step)),
        Some(approve_reply::Result::Event(event)) => {
            page.one(Record::default().with("event", *event))
        }
        Some(approve_reply::Result::Lock(step)) => page.one(lock::view::lock(step)),
        Some(approve_reply::Result::CarryOverLimits(fixed)) => {
            page.list("limits", &fixed.limits, carry_over::view::limit)
        }
        Some(approve_reply::Result::CarryOvers(done)) => {
            page.list("applications", &done.applications, carry_over::view::application)
        }
        Some(approve_reply::Result::Auction(entered)) => page.one(market_view::auction(entered)),
        Some(approve_reply::Result::EarlierTotals(totals)) => {
            page.one(market_view::earlier_totals(totals))
        }
        Some(approve_reply::Result::Pots(pots)) => page.one(cash::view::pots(pots)),
        Some(approve_reply::Result::Freeze(step)) => page.one(
            Record::default()
                .with("freeze_id", step.freeze_id)
                .with("account_id", step.account_id)
                .with_words(
                    "frozen_tco2e",
                    step.frozen_tco2e.to_string(),
                    unless_zero(step.frozen_tco2e),
                )
                .with("stayed_pledge_ids", step.stayed_pledge_ids.clone()),
        ),
        Some(approve_reply::Result::Platform(platform)) => {
            page.one(inclusive::view::platform(platform))
        }
        Some(approve_reply::Result::Topology(topology)) => {
            let next = cluster::next_step(topology);
            let page = if next.is_empty() { page } else { page.with_headline(next) };
            page.one(cluster::topology(topology))
        }
        None => page,
    };
    page.stamp(stamp(reply.stamp))
}

/// Formats a frozen quantity. A freeze of money or of a pledge has none, and a zero would mislead.
fn unless_zero(tonnes: i64) -> String {
    if tonnes == 0 { String::new() } else { grouped(tonnes) }
}
