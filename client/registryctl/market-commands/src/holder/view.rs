//! An account's restrictions, limits and closure, and the public register of mergers.

use registry_client::proto::{
    Account, AccountClosure, AccountLimits, AccountRestriction, Reorganisation, Restriction,
    RestrictionLifting, RestrictionScope,
};
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;
use registry_presentation::views::message::columns;
use registry_presentation::words::grouped;
use serde_json::Value;

/// Adds an account's limits, restrictions and closure to the page.
pub(crate) fn with_standing(page: Page, account: &Account) -> Page {
    let page = page.one(standing(account)).list("restrictions", &account.restrictions, restriction);
    match account.closure {
        Some(_) => page
            .with_headline("this account is closed and accepts no further operations".to_owned()),
        None => page,
    }
}

/// Returns an account's daily limits and closure. Most accounts have neither. The fields are then
/// null in JSON, and omitted from tables.
pub(crate) fn standing(account: &Account) -> Record {
    let (limits, used) = (account.limits.as_ref(), account.used_today.as_ref());
    let closure = account.closure.as_ref();
    let record = match (limits, used) {
        (Some(limits), Some(used)) => columns(limits, &["daily_tco2e"])
            .with("daily_yuan", limits.daily_yuan.as_str())
            .with("used_today_tco2e", used.daily_tco2e.to_string())
            .with("used_today_yuan", used.daily_yuan.as_str()),
        _ => absent(&["daily_tco2e", "daily_yuan", "used_today_tco2e", "used_today_yuan"]),
    };
    record.with("sectors", account.sectors.clone()).and(match closure {
        Some(closure) => columns(closure, &["closed_at_ms", "successor_account_id"])
            .with("closure_document", closure.document.as_str()),
        None => absent(&["closed_at_ms", "successor_account_id", "closure_document"]),
    })
}

fn absent(keys: &[&'static str]) -> Record {
    keys.iter().fold(Record::default(), |record, key| record.with_detail(*key, Value::Null))
}

pub(crate) fn restriction(restriction: &Restriction) -> Record {
    columns(
        restriction,
        &["restriction_id", "scope", "by_exchange", "reason", "document", "imposed_at_ms"],
    )
    .narrowed_to(&["restriction_id", "scope", "by_exchange", "reason"])
}

pub(crate) fn reorganisation(entry: &Reorganisation) -> Record {
    columns(
        entry,
        &[
            "reorganisation_id",
            "cause",
            "from_account_id",
            "from_name",
            "to_account_id",
            "to_name",
            "province",
            "liable_account_id",
            "document",
            "registered_at_ms",
        ],
    )
    .narrowed_to(&["cause", "from_account_id", "from_name", "to_account_id", "to_name"])
}

/// Returns the phrase that describes a restriction's scope in a sentence.
pub(crate) fn restricted(scope: RestrictionScope) -> &'static str {
    match scope {
        RestrictionScope::Trading => "its trading",
        RestrictionScope::Units => "the use of its allowances",
        RestrictionScope::Cash => "the use of its money",
        RestrictionScope::All => "its trading and the use of its allowances and money",
        RestrictionScope::Unspecified => "something that this version does not know",
    }
}

fn authority(by_exchange: bool) -> &'static str {
    if by_exchange { "the exchange" } else { "the registry" }
}

pub(crate) fn restricting(order: &AccountRestriction) -> String {
    let AccountRestriction { account_id, reason, document, .. } = order;
    let (what, who) = (restricted(order.scope()), authority(order.by_exchange));
    sentence!(
        "place a restriction on account {account_id} that covers {what}, as {who} decided \
         because of {reason} ({document})"
    )
}

pub(crate) fn lifting(order: &RestrictionLifting) -> String {
    let RestrictionLifting { account_id, restriction_id, document, by_exchange } = order;
    let who = authority(*by_exchange);
    sentence!(
        "lift restriction {restriction_id} that {who} put on account {account_id} ({document})"
    )
}

pub(crate) fn limiting(order: &AccountLimits) -> String {
    let AccountLimits { account_id, limits, document } = order;
    let Some(limits) = limits else {
        return sentence!("remove the daily limits of account {account_id} ({document})");
    };
    let (tonnes, yuan) = (grouped(limits.daily_tco2e), grouped(&limits.daily_yuan));
    sentence!(
        "set the daily limits for one person on account {account_id} to {tonnes} t and {yuan} \
         yuan ({document})"
    )
}

pub(crate) fn closing(order: &AccountClosure) -> String {
    let AccountClosure { account_id, successor_account_id, document } = order;
    match successor_account_id {
        0 => sentence!("close account {account_id} permanently ({document})"),
        successor => sentence!(
            "close account {account_id} permanently, with account {successor} as its successor \
             ({document})"
        ),
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::DailyLimits;

    use super::*;

    #[test]
    fn limits_of_nothing_are_not_no_limits() {
        let free = standing(&Account::default());
        assert_eq!(free.words("daily_tco2e"), "");
        assert_eq!(free.into_json()["daily_tco2e"], Value::Null);
        let nothing = Some(DailyLimits { daily_tco2e: 0, daily_yuan: "0.00".to_owned() });
        let bound = Account { limits: nothing.clone(), used_today: nothing, ..Default::default() };
        let told = ["daily_tco2e", "used_today_yuan"].map(|key| standing(&bound).words(key));
        assert_eq!(told, ["0", "0.00"]);
    }
}
