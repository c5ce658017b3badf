//! The effects of a court's orders about freezes.

use registry_client::ClientError;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    Freeze, FreezeExecution, FreezeOrder, FreezeRenewal, FrozenMoneyPayment, ListFreezesRequest,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::goods::holding;
use super::{EffectLookup, named};

impl EffectLookup<'_> {
    pub(super) async fn freeze(&self, order: &FreezeOrder) -> Effects {
        let effect = match order.target.as_ref().and_then(|target| target.target.as_ref()) {
            None => return Ok(Vec::new()),
            Some(Target::AccountId(account_id)) => {
                let who = named(&self.account(*account_id).await?);
                sentence!(
                    "the holder of {who} can no longer dispose of its assets: its trades are \
                     held, and it cannot move, pledge, surrender or withdraw"
                )
            }
            Some(Target::Tonnes(tonnes)) => {
                let account = self.account(tonnes.account_id).await?;
                let (who, instrument) = (named(&account), &tonnes.instrument);
                let held = holding(&account, instrument);
                let free = held.registered_tco2e.saturating_add(held.trading_tco2e);
                let quantity = tonnes.quantity_tco2e;
                sentence!(
                    "{who} can no longer use {quantity} t of {instrument}; it currently has \
                     {free} t of that instrument available"
                )
            }
            Some(Target::Money(money)) => {
                let account = self.account(money.account_id).await?;
                let (who, bank, yuan) = (named(&account), money.bank_id, &money.amount_yuan);
                let there = account.cash.iter().find(|cash| cash.bank_id == bank);
                let available = there.map_or("0.00", |cash| &cash.available_yuan);
                sentence!(
                    "{who} can no longer use {yuan} yuan at bank {bank}; {available} yuan are \
                     available there now"
                )
            }
            Some(Target::PledgeId(pledge_id)) => return self.stay(*pledge_id).await,
        };
        Ok(vec![effect])
    }

    pub(super) async fn lifting(&self, freeze_id: u64) -> Effects {
        let Some(freeze) = self.standing(freeze_id).await? else { return Ok(no_freeze(freeze_id)) };
        let who = named(&self.account(freeze.account_id).await?);
        let (court, frozen) = (&freeze.court, frozen(&freeze));
        let yuan = &freeze.frozen_yuan;
        let mut effects = vec![match yuan.is_empty() {
            true => sentence!(
                "{who} gets back the assets that {court} froze; this freeze currently covers \
                 {frozen} t"
            ),
            false => sentence!("{who} gets back the {yuan} yuan that {court} froze"),
        }];
        let account_id = freeze.account_id;
        let consistency = self.global.consistency();
        let request =
            ListFreezesRequest { account_id, page_size: 1_000, consistency, ..Default::default() };
        let all = self.reads.list_freezes(request).await?.freezes;
        for Freeze { freeze_id, court, .. } in all.iter().filter(|it| queues_behind(it, &freeze)) {
            effects.push(sentence!(
                "freeze {freeze_id} of {court} is waiting for the same assets, and will \
                     freeze them before the holder can use them"
            ));
        }
        Ok(effects)
    }

    pub(super) async fn renewal(&self, order: &FreezeRenewal) -> Effects {
        let Some(freeze) = self.standing(order.freeze_id).await? else {
            return Ok(no_freeze(order.freeze_id));
        };
        let who = named(&self.account(freeze.account_id).await?);
        let (court, new) = (&freeze.court, &order.expires_on_date);
        Ok(vec![match freeze.expires_on_date.as_str() {
            "" => sentence!(
                "the freeze of {who} by {court} currently has no end date, and would end after \
                 {new}"
            ),
            old => {
                sentence!("the freeze of {who} by {court} would end after {new} instead of {old}")
            }
        }])
    }

    pub(super) async fn frozen_money_payment(&self, order: &FrozenMoneyPayment) -> Effects {
        let Some(freeze) = self.standing(order.freeze_id).await? else {
            return Ok(no_freeze(order.freeze_id));
        };
        let who = named(&self.account(freeze.account_id).await?);
        let (yuan, court) = (&order.amount_yuan, &freeze.court);
        let frozen = if freeze.frozen_yuan.is_empty() { "0.00" } else { &freeze.frozen_yuan };
        Ok(vec![sentence!(
            "{who} permanently loses {yuan} yuan of the {frozen} yuan that {court} froze"
        )])
    }

    pub(super) async fn execution(&self, order: &FreezeExecution) -> Effects {
        let Some(freeze) = self.standing(order.freeze_id).await? else {
            return Ok(no_freeze(order.freeze_id));
        };
        let loses = named(&self.account(freeze.account_id).await?);
        let receives = named(&self.account(order.to_account_id).await?);
        let target = freeze.target.as_ref().and_then(|target| target.target.as_ref());
        let instrument = match target {
            Some(Target::Tonnes(tonnes)) => tonnes.instrument.as_str(),
            _ => "",
        };
        let (quantity, court, frozen) = (order.quantity_tco2e, &freeze.court, frozen(&freeze));
        Ok(vec![sentence!(
            "{loses} permanently loses {quantity} t of {instrument}, out of {frozen} t that \
             {court} froze; {receives} gets them"
        )])
    }

    async fn standing(&self, freeze_id: u64) -> Result<Option<Freeze>, ClientError> {
        let request = ListFreezesRequest {
            after_freeze_id: freeze_id.saturating_sub(1),
            page_size: 1,
            consistency: self.global.consistency(),
            ..Default::default()
        };
        let next = self.reads.list_freezes(request).await?.freezes.into_iter().next();
        Ok(next.filter(|freeze| freeze.freeze_id == freeze_id))
    }
}

/// Returns whether the freeze `later` is waiting in line for the same instrument, or for money at
/// the same bank, as the freeze `earlier`.
fn queues_behind(later: &Freeze, earlier: &Freeze) -> bool {
    let target = |freeze: &Freeze| freeze.target.clone().and_then(|target| target.target);
    let queues = match (target(later), target(earlier)) {
        (Some(Target::Tonnes(own)), Some(Target::Tonnes(other))) => {
            own.instrument == other.instrument && later.queued_tco2e > 0
        }
        (Some(Target::Money(own)), Some(Target::Money(other))) => {
            own.bank_id == other.bank_id && later.queued_yuan != "0.00"
        }
        _ => false,
    };
    queues && later.freeze_id != earlier.freeze_id
}

fn no_freeze(freeze_id: u64) -> Vec<String> {
    vec![sentence!("as things stand this would be refused: no freeze {freeze_id} is in force")]
}

fn frozen(freeze: &Freeze) -> i64 {
    freeze.from_registered_tco2e.saturating_add(freeze.from_trading_tco2e)
}
