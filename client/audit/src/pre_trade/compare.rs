//! Compares the reservations that a node reports with those computed from the events.

use std::collections::BTreeSet;

use registry_core::amount::format_fen;
use registry_proto::registry::{PreTradeAccount, Reservation};
use registry_wording::text;

use crate::auditor::Auditor;
use crate::finding::{CheckResult, label, same, same_page};
use crate::settlement::day::State;

/// The greatest number of accounts that are compared although the journal reserves nothing for
/// them.
const SAMPLE_SIZE: u64 = 256;

impl Auditor {
    /// Returns the accounts whose reservations the audit requests from a node.
    ///
    /// Each account costs a request, so only the accounts that had a reservation on the latest day
    /// are always compared. Until that day is delivered, a sample of all accounts is added. The
    /// sample changes as the journal grows.
    pub(crate) fn accounts_to_compare(&self) -> BTreeSet<u64> {
        let reservations = &self.controls.reservations;
        let mut accounts = reservations.holders();
        accounts.extend(&reservations.involved);
        if self.day.as_ref().is_some_and(|day| day.state != State::Delivered) {
            let count = self.books.account_count();
            let step = count.div_ceil(SAMPLE_SIZE);
            let ids = self.books.accounts().map(|(id, _)| id);
            accounts.extend(ids.filter(|id| id % step == self.event_count() % step));
        }
        accounts
    }

    pub(crate) fn compare_reservations(
        &self,
        account: u64,
        found: &PreTradeAccount,
    ) -> CheckResult {
        let reservations = &self.controls.reservations;
        same("next account on the node", account, found.account_id)?;
        let what = label!("reservations of account {account}");
        let tonnes =
            self.books.instruments.keys().filter_map(|of| {
                Some((of.to_string(), *reservations.tonnes.get(&(account, *of))?))
            });
        let listed = found.allowances.iter().filter(|it| it.reserved_tco2e != 0);
        let listed: Vec<_> = listed.map(|it| (it.instrument.clone(), it.reserved_tco2e)).collect();
        same_page(&what, tonnes, &listed, true)?;

        let zero = format_fen(0);
        let has_amount = |(_, amounts): &(u64, [String; 2])| amounts.iter().any(|it| *it != zero);
        let money = self.books.banks.keys().map(|bank| {
            let amounts = [&reservations.fen, &reservations.expected_fen]
                .map(|all| all.get(&(account, *bank)));
            (*bank, amounts.map(|fen| format_fen(fen.copied().unwrap_or_default())))
        });
        let listed = found.money.iter().map(|it| {
            (it.bank_id.into(), [&it.reserved_yuan, &it.expected_proceeds_yuan].map(String::clone))
        });
        let listed: Vec<_> = listed.filter(has_amount).collect();
        same_page(&what, money.filter(has_amount), &listed, true)
    }

    pub(crate) fn compare_orders(&self, account: u64, found: &[Reservation]) -> CheckResult {
        let own = self.controls.reservations.orders.by_account.get(&account).into_iter().flatten();
        let expected = own.map(|(id, &(asset, amount))| {
            let order = Reservation { order_id: id.clone(), ..Default::default() };
            match asset {
                (Some(of), _) => {
                    Reservation { instrument: of.to_string(), quantity_tco2e: amount, ..order }
                }
                (None, bank) => Reservation {
                    bank_id: u32::try_from(bank).unwrap_or(u32::MAX),
                    amount_yuan: format_fen(amount),
                    ..order
                },
            }
        });
        same_page(&text!("orders of account {account}"), expected, found, true)
    }
}
