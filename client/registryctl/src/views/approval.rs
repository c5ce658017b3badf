//! The result of an approval.

use registry_client::proto::{ApproveReply, approve_reply};

use super::{
    account, carry_over, cash, cluster, compliance, day, inclusive, lock, market, parameter,
    pledge, repo, stamp,
};
use crate::output::{Page, Record};
use crate::words::grouped;

/// Adds the result of the approved operation to the page.
pub(crate) fn approved(page: Page, reply: &ApproveReply) -> Page {
    let page = match &reply.result {
        Some(approve_reply::Result::Holding(holding)) => page.one(account::holding(holding)),
        Some(approve_reply::Result::Accounts(opened)) => page.one(
            Record::default().with("first_account_id", opened.first_account_id).with_words(
                "accounts",
                opened.account_count,
                format!("{} in total", grouped(opened.account_count)),
            ),
        ),
        Some(approve_reply::Result::Day(settled)) => page.one(day::day(settled)),
        Some(approve_reply::Result::Covered(covered)) => page.one(
            Record::default()
                .with("trade_number", covered.trade_number)
                .with("shortfall_yuan", covered.shortfall_yuan.as_str())
                .with("claim_yuan", covered.claim_yuan.as_str()),
        ),
        Some(approve_reply::Result::Allocation(entry)) => page.one(compliance::allocation(entry)),
        Some(approve_reply::Result::Emissions(entry)) => page.one(compliance::emissions(entry)),
        Some(approve_reply::Result::CarryOver(entry)) => page.one(compliance::carry_over(entry)),
        Some(approve_reply::Result::Transfer(done)) => page.one(compliance::transfer(done)),
        Some(approve_reply::Result::Entrusted(done)) => page.one(compliance::entrusted(done)),
        Some(approve_reply::Result::Parameter(row)) => page.one(parameter::parameter(row)),
        Some(approve_reply::Result::Pledge(step)) => {
            page.one(pledge::step(step)).with_notice(pledge::NOTICE)
        }
        Some(approve_reply::Result::Surrender(entry)) => page.one(compliance::surrender(entry)),
        Some(approve_reply::Result::Cancellation(entry)) => {
            page.one(compliance::cancellation(entry))
        }
        Some(approve_reply::Result::Withdrawal(open)) => page.one(cash::withdrawal(open)),
        Some(approve_reply::Result::Repo(step)) => page.one(repo::repo(step)),
        Some(approve_reply::Result::Event(event)) => {
            page.one(Record::default().with("event", *event))
        }
        Some(approve_reply::Result::Lock(step)) => page.one(lock::lock(step)),
        Some(approve_reply::Result::CarryOverLimits(fixed)) => {
            page.list("limits", &fixed.limits, carry_over::limit)
        }
        Some(approve_reply::Result::CarryOvers(done)) => {
            page.list("applications", &done.applications, carry_over::application)
        }
        Some(approve_reply::Result::Auction(entered)) => page.one(market::auction(entered)),
        Some(approve_reply::Result::EarlierTotals(totals)) => {
            page.one(market::earlier_totals(totals))
        }
        Some(approve_reply::Result::Pots(pots)) => page.one(cash::pots(pots)),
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
        Some(approve_reply::Result::Platform(platform)) => page.one(inclusive::platform(platform)),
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
