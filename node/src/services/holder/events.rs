//! Converts the events of the topic `holder` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    HolderEvent;

    AccountOpened { account_id: account, uscc: uscc, name: name, kind: kind };
    AccountChanged {
        account_id: account, uscc: uscc, name: name, former_uscc: former_uscc,
        former_name: former_name, document: document
    };
    AccountRestricted {
        account_id: account, by_exchange: by, scope: scope, reason: reason, document: document
    };
    RestrictionLifted { account_id: account, restriction_id: restriction, document: document };
    LimitsSet { account_id: account, limits: limits, document: document };
    AccountClosed { account_id: account, successor_account_id: successor, document: document };
    Reorganised {
        reorganisation_id: reorganisation, from_account_id: from, to_account_id: to,
        province: province, liable_account_id: liable
    };
    AccountsLoaded {
        first_account_id: first, account_count: count, accounts_sha256: accounts_sha256,
        document: document
    };
    HoldingMoved {};
    ConsentSet { account_id: account, bank_id: bank, until_date: until };
}

readers! {
    HolderEvent for reader;

    true =>
        AccountsLoaded { first count accounts_sha256 document }
        ConsentSet { account bank until };
    reader.is_firm() =>
        HoldingMoved {} Reorganised { reorganisation from to province liable }
        AccountClosed { account successor document };
    reader.holds(account) =>
        AccountOpened { account uscc name kind } LimitsSet { account limits document }
        AccountChanged { account uscc name former_uscc former_name document }
        AccountRestricted { account by scope reason document }
        RestrictionLifted { account restriction document };
}
