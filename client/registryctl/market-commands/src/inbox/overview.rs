//! The items that a firm finds in the overview of its account.

use anyhow::Result;
use registry_client::proto::{GetOverviewRequest, LockedProceeds, ReserveClaim, TonnesOwed};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Reader, end_of};
use super::{held_trades, objections, obligations, surrenders};

/// The maximum number of undecided surrenders in an overview.
const MAX_SURRENDERS: usize = 100;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let (account_id, role) = (reader.role.account(), reader.role);
    let request = GetOverviewRequest { account_id, bank_id: 0, consistency: reader.consistency };
    let overview = reader.reads.get_overview(request).await?;
    let is_cut = overview.surrenders.len() >= MAX_SURRENDERS
        || overview.held_trade_count > overview.held_trades.len() as u64;
    let mut items = held_trades::of_firm(&overview);
    items.extend(overview.tonnes_owed.iter().map(|it| reserve_debt(it, &overview.locked_proceeds)));
    items.extend(overview.claims.iter().map(reserve_claim));
    if !overview.fees_owed_yuan.is_empty() {
        let yuan = grouped(&overview.fees_owed_yuan);
        let what = sentence!("you owe {yuan} yuan of trading fees: keep that sum in your account");
        items.push(Item::new(List::ForMe, "fees_owed", what));
    }
    items.extend(overview.surrenders.into_iter().filter_map(|it| surrenders::item(it, role)));
    items.extend(overview.obligations.iter().filter_map(obligations::of_firm));
    let objections = overview.objections.into_iter();
    items.extend(objections.map(|it| objections::item(it.date, account_id, &it.text, role)));
    Ok(Findings { items, stamp: overview.stamp, is_cut, proposed: Vec::new() })
}

/// Returns the item for allowances that the reserve has delivered in place of the firm.
fn reserve_debt(debt: &TonnesOwed, proceeds: &[LockedProceeds]) -> Item {
    let (instrument, tonnes) = (&debt.instrument, grouped(debt.owed_tco2e));
    let locked = proceeds.iter().filter(|it| it.instrument == *instrument);
    let last_day = locked.map(|it| it.repay_by_date.as_str()).filter(|it| !it.is_empty()).min();
    let what = match last_day {
        Some(date) => {
            sentence!("you must return {tonnes} t of {instrument} to the reserve by {date}")
        }
        None => sentence!("you must return {tonnes} t of {instrument} to the reserve"),
    };
    let action = Action::new(&["cash", "return-tonnes"]).flag("instrument", instrument);
    Item::new(List::ForMe, "reserve_debt", what)
        .about(instrument)
        .due(last_day.and_then(end_of))
        .with_actions([action.flag("quantity", debt.owed_tco2e)])
}

/// Returns the item for money that the reserve has paid in place of the firm.
fn reserve_claim(claim: &ReserveClaim) -> Item {
    let (yuan, bank) = (grouped(&claim.claim_yuan), claim.bank_id);
    let what = match claim.repay_by_date.as_str() {
        "" => sentence!("you must repay {yuan} yuan to the reserve at bank {bank}"),
        date => sentence!("you must repay {yuan} yuan to the reserve at bank {bank} by {date}"),
    };
    let action = Action::new(&["cash", "reserve", "repay"]).flag("bank", bank);
    Item::new(List::ForMe, "reserve_debt", what)
        .about(bank)
        .due(end_of(&claim.repay_by_date))
        .with_actions([action.flag("amount", &claim.claim_yuan)])
}
