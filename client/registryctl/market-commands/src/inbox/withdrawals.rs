//! Withdrawals that a bank has not paid yet.

use anyhow::Result;
use registry_client::proto::{ListWithdrawalsRequest, Withdrawal};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader, Role};

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let withdrawals = Entries::read(|after_withdrawal_id| async move {
        let request = ListWithdrawalsRequest {
            bank_id: reader.role.bank(),
            account_id: reader.role.account(),
            after_withdrawal_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
        };
        let page = reader.reads.list_withdrawals(request).await?;
        let (frozen, reopened) = (page.frozen_withdrawal_ids, page.reopened_withdrawal_ids);
        let marked = page.withdrawals.into_iter().map(|it| {
            (frozen.contains(&it.withdrawal_id), reopened.contains(&it.withdrawal_id), it)
        });
        Ok((marked.collect::<Vec<_>>(), page.next_after_withdrawal_id, page.stamp))
    });
    Ok(withdrawals
        .await?
        .findings(|(is_frozen, is_reopened, it)| [item(&it, is_frozen, is_reopened, reader.role)]))
}

fn item(withdrawal: &Withdrawal, is_frozen: bool, is_reopened: bool, role: Role) -> Item {
    let (id, yuan) = (withdrawal.withdrawal_id, grouped(&withdrawal.amount_yuan));
    let parties = (withdrawal.account_id, withdrawal.bank_id);
    if is_frozen {
        return Item::of_firm_and_bank(
            List::Waiting,
            "frozen_withdrawal",
            parties,
            move |firm, bank| {
                sentence!(
                    "withdrawal {id} of {yuan} yuan by {firm} must not be paid by {bank} while a court \
                 has frozen the account"
                )
            },
        );
    }
    let pays = role == Role::Bank(withdrawal.bank_id);
    let verbs: &[&str] = if pays { &["confirm-withdrawal", "reject-withdrawal"] } else { &[] };
    let action = |verb: &&str| {
        Action::new(&["cash", verb]).flag("bank", withdrawal.bank_id).flag("withdrawal", id)
    };
    let kind = if is_reopened { "reopened_withdrawal" } else { "withdrawal" };
    Item::of_firm_and_bank(List::by_turn(pays), kind, parties, move |firm, bank| {
        if is_reopened {
            return sentence!(
                "withdrawal {id} of {yuan} yuan by {firm} was reopened by a reversal, so {bank} \
                 must first check whether it has already paid"
            );
        }
        sentence!("withdrawal {id} of {yuan} yuan by {firm} awaits payment by {bank}")
    })
    .with_actions(verbs.iter().map(action))
    .dated(withdrawal.requested_at_ms)
}
