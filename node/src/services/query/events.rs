//! Converts the events of the topic `query` to proto messages.

use crate::services::encode::events::events;

events! {
    QueryEvent;

    EarlierTotalsSet { totals: totals };
}
