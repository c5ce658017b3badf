//! The effects of a proposal that reverses a booking of an account.

use registry_client::proto::event::What;
use registry_client::proto::{Reversal, ReversalKind};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::goods::holding;
use super::{EffectLookup, named};
use crate::controls::correction::fetch_event;

impl EffectLookup<'_> {
    pub(super) async fn reversal(&self, order: &Reversal) -> Effects {
        if !order.instrument.is_empty() && order.kind() != ReversalKind::Issuance {
            return self.allowance_reversal(order).await;
        }
        let (who, yuan) =
            (named(&self.account(order.account_id).await?), grouped(&order.amount_yuan));
        Ok(vec![match order.kind() {
            ReversalKind::Deposit => sentence!(
                "{who} loses {yuan} yuan; if the payment is booked again, it needs its original \
                 bank date"
            ),
            ReversalKind::Withdrawal => sentence!(
                "the bank is asked again to pay {yuan} yuan to {who}; approve this only if the bank \
                 has not paid, or it may pay twice"
            ),
            _ => sentence!("this concerns {who}"),
        }])
    }

    async fn allowance_reversal(&self, order: &Reversal) -> Effects {
        let account = self.account(order.account_id).await?;
        let (who, instrument, quantity) =
            (named(&account), &order.instrument, order.quantity_tco2e);
        let booking = fetch_event(&self.reads, self.global, order.event).await?;
        let (effect, taken) = match booking.and_then(|it| it.what) {
            Some(What::Allocated(_)) if order.kind() == ReversalKind::Recall => {
                (sentence!("{who} gets {quantity} t of {instrument} back"), 0)
            }
            Some(What::Allocated(_)) => {
                (sentence!("the province gets {quantity} t of {instrument} back"), quantity)
            }
            Some(What::SurrenderApproved(_) | What::HelpApproved(_)) => {
                let effect = sentence!(
                    "{quantity} t of {instrument} from {who} no longer count as surrendered, and \
                     stay set aside until the province decides again"
                );
                (effect, 0)
            }
            Some(What::SurrenderEntrusted(surrender)) => {
                let (owed, year) = (surrender.quantity_tco2e, surrender.year);
                let effect = sentence!(
                    "{owed} t no longer count towards the {year} obligation of {who}, which can \
                     put the firm in arrears at once"
                );
                (effect, quantity.saturating_sub(owed))
            }
            Some(What::LockTaken(taking)) => {
                let (lock, holder) =
                    (taking.lock_id, named(&self.account(taking.account_id).await?));
                let house = named(&self.account(taking.house_account_id).await?);
                (sentence!("lock {lock} of {holder} holds {quantity} t more for {house}"), quantity)
            }
            _ => (sentence!("this concerns {who}"), 0),
        };
        let mut effects = vec![effect];
        if order.kind() == ReversalKind::Recall {
            effects.extend(self.excess(&account, instrument, quantity).await?);
        }
        if taken > 0 {
            let registered = holding(&account, instrument).registered_tco2e;
            effects.push(sentence!(
                "{who} must give back all {taken} t from its registered position, which has \
                 {registered} t"
            ));
        }
        Ok(effects)
    }
}
