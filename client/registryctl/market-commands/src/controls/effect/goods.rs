//! The effects of proposals that issue, recall, transfer or cancel allowances.

use std::collections::BTreeSet;

use registry_client::ClientError;
use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::posting::Line;
use registry_client::proto::{
    Account, AccountChange, EventFilter, GetOverviewRequest, Holding, Issuance, ListEventsRequest,
    ListInstrumentsRequest, NonTradeTransfer, Obligation, Posting, RecallOrder,
};
use registry_command_context::global::Global;
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_support::text::narrow;

use super::entitlement::or_notice;
use super::{EffectLookup, named};

impl EffectLookup<'_> {
    pub(super) async fn issuance(&self, order: &Issuance) -> Effects {
        let Issuance { account_id, instrument, quantity_tco2e: quantity, .. } = order;
        let receiver = named(&self.account(*account_id).await?);
        let consistency = self.global.consistency();
        let known = self.reads.list_instruments(ListInstrumentsRequest { consistency }).await?;
        let found = known.instruments.iter().find(|known| known.instrument == *instrument);
        let issued = found.map_or(0, |known| known.issued_tco2e);
        let mut effects = vec![sentence!(
            "{receiver} gets {quantity} t of {instrument} that are newly issued; {issued} t \
             were issued so far"
        )];
        if let Some(event) = self.earlier_issuance(order).await? {
            effects.push(sentence!(
                "warning: event {event} already issued {instrument} to this account under the \
                 same document"
            ));
        }
        Ok(effects)
    }

    /// Returns the latest unreversed issuance of the instrument to the same account under the same
    /// document.
    async fn earlier_issuance(&self, order: &Issuance) -> Result<Option<u64>, ClientError> {
        let comparable = |document: &str| -> String {
            let letters = document.chars().map(narrow).filter(|letter| !letter.is_whitespace());
            letters.map(|letter| letter.to_ascii_uppercase()).collect()
        };
        let is_of_instrument = |posting: &Posting| matches!(&posting.line, Some(Line::Goods(goods)) if goods.instrument == order.instrument);
        let mut request = ListEventsRequest {
            filter: Some(EventFilter { about: Some(About::AccountId(order.account_id)) }),
            page_size: 1_000,
            consistency: self.global.consistency(),
            ..Default::default()
        };
        let mut found = BTreeSet::new();
        loop {
            let page = self.reads.list_events(request.clone()).await?;
            for event in page.events.iter().filter(|it| it.postings.iter().any(is_of_instrument)) {
                match &event.what {
                    Some(What::Issued(of))
                        if comparable(&of.document) == comparable(&order.document) =>
                    {
                        found.insert(event.event);
                    }
                    Some(What::Reversed(of)) => {
                        found.remove(&of.reversed_event);
                    }
                    _ => {}
                }
            }
            request.after_event = page.next_after_event;
            if request.after_event == 0 {
                return Ok(found.pop_last());
            }
        }
    }

    pub(super) async fn account_change(&self, order: &AccountChange) -> Effects {
        let account = self.account(order.account_id).await?;
        let (who, uscc) = (named(&account), &account.uscc);
        Ok(vec![sentence!("{who} currently has the credit code {uscc}")])
    }

    pub(super) async fn recall(&self, order: &RecallOrder) -> Effects {
        Ok(recalled(order, &self.account(order.account_id).await?))
    }

    pub(super) async fn transfer(&self, order: &NonTradeTransfer) -> Effects {
        let from = self.account(order.from_account_id).await?;
        let to = self.account(order.to_account_id).await?;
        let mut effects = transferred(order, &from, &to);
        effects.extend(or_notice(self.transferred_advances(order, [&from, &to]).await));
        Ok(effects)
    }
}

pub(super) fn holding(account: &Account, instrument: &str) -> Holding {
    let found = account.holdings.iter().find(|held| held.instrument == instrument);
    found.cloned().unwrap_or_default()
}

/// Describes the positions from which a recall takes allowances.
fn recalled(order: &RecallOrder, account: &Account) -> Vec<String> {
    let RecallOrder { instrument, quantity_tco2e: quantity, .. } = order;
    let (who, held) = (named(account), holding(account, instrument));
    let (registered, trading) = (held.registered_tco2e, held.trading_tco2e);
    let mut effects = vec![sentence!(
        "{who} permanently loses {quantity} t of {instrument}, out of {registered} t in its \
         registered position"
    )];
    let rest = quantity.saturating_sub(registered);
    if (1..=trading).contains(&rest) {
        effects.push(sentence!(
            "the remaining {rest} t can come from its trading position of {trading} t only if the \
             account is frozen and no trade or order needs them"
        ));
    }
    effects
}

/// Describes which allowances a non-trade transfer moves and which it leaves.
fn transferred(order: &NonTradeTransfer, from: &Account, to: &Account) -> Vec<String> {
    let (loses, receives) = (named(from), named(to));
    if !order.instrument.is_empty() {
        let (quantity, instrument) = (order.quantity_tco2e, &order.instrument);
        let registered = holding(from, instrument).registered_tco2e;
        return vec![sentence!(
            "{loses} permanently loses {quantity} t of {instrument}, out of {registered} t in \
             its registered position; {receives} gets them"
        )];
    }
    let mut effects = Vec::new();
    for held in &from.holdings {
        let (instrument, quantity) = (&held.instrument, held.registered_tco2e);
        if quantity > 0 {
            effects.push(sentence!(
                "{loses} permanently loses {quantity} t of {instrument}; {receives} gets them"
            ));
        }
        let stays = held.total_tco2e.saturating_sub(quantity);
        if stays > 0 {
            effects.push(sentence!(
                "{stays} t of {instrument} stay with {loses}, because only the registered \
                 position is transferred"
            ));
        }
    }
    if effects.is_empty() {
        effects.push(sentence!("nothing moves, because {loses} has no allowances"));
    }
    effects
}

/// Describes the allowances that a cancellation removes, and the holder's open obligations.
pub(crate) async fn cancelled(
    global: &Global,
    account_id: u64,
    instrument: &str,
    quantity: i64,
) -> anyhow::Result<Vec<String>> {
    let consistency = global.consistency();
    let request = GetOverviewRequest { account_id, consistency, ..Default::default() };
    let overview = global.reads()?.get_overview(request).await?;
    let account = overview.account.unwrap_or_default();
    let who = named(&account);
    let registered = holding(&account, instrument).registered_tco2e;
    let mut effects = vec![sentence!(
        "{who} permanently gives up {quantity} t of {instrument}, out of {registered} t in its \
         registered position; the cancellation appears in the public register"
    )];
    effects.extend(still_owed(&overview.obligations));
    Ok(effects)
}

/// Lists the open obligations, to warn a holder that is about to give up allowances that it may
/// need.
pub(super) fn still_owed(obligations: &[Obligation]) -> impl Iterator<Item = String> {
    obligations.iter().filter(|owed| owed.shortfall_tco2e > 0).map(|owed| {
        let (year, tonnes) = (owed.year, owed.shortfall_tco2e);
        sentence!("the holder must still surrender {tonnes} t for {year}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(account_id: u64, registered_tco2e: i64, total_tco2e: i64) -> Account {
        let instrument = "CEA-2020".to_owned();
        let held = Holding { instrument, total_tco2e, registered_tco2e, ..Default::default() };
        Account {
            account_id,
            name: format!("Firm {account_id}"),
            holdings: vec![held],
            ..Default::default()
        }
    }

    #[test]
    fn a_recall_beyond_the_registered_position_names_the_trading_position() {
        let mut firm = account(1, 500, 800);
        firm.holdings[0].trading_tco2e = 300;
        let effects = |quantity_tco2e| {
            let instrument = "CEA-2020".to_owned();
            recalled(&RecallOrder { instrument, quantity_tco2e, ..Default::default() }, &firm)
        };
        assert_eq!(effects(500).len(), 1);
        assert!(effects(520)[1].contains("20 t can come from its trading position of 300 t"));
    }

    #[test]
    fn a_transfer_of_everything_says_what_goes_and_what_stays() {
        let order = NonTradeTransfer::default();
        let told = transferred(&order, &account(1, 500, 800), &account(2, 0, 0));
        assert_eq!(told.len(), 2, "{told:?}");
        assert!(
            told[0].starts_with("account 1 (Firm 1) permanently loses 500 t of CEA-2020"),
            "{told:?}"
        );
        assert!(told[0].ends_with("account 2 (Firm 2) gets them"), "{told:?}");
        assert!(told[1].starts_with("300 t of CEA-2020 stay with account 1"), "{told:?}");
        let told = transferred(&order, &account(1, 0, 0), &account(2, 0, 0));
        assert!(told[0].contains("nothing moves"), "{told:?}");
    }

    #[test]
    fn a_transfer_of_a_part_says_what_there_is() {
        let order = NonTradeTransfer {
            instrument: "CCER".to_owned(),
            quantity_tco2e: 5,
            ..Default::default()
        };
        let told = transferred(&order, &account(1, 500, 800), &account(2, 0, 0));
        assert!(told[0].contains("permanently loses 5 t of CCER, out of 0 t"), "{told:?}");
    }
}
