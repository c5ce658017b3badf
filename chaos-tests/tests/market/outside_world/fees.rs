//! Trading fees, which the exchange computes from its own turnover.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use registry_client::amount::format_fen;
use registry_client::proto::ChargeTradingFeesRequest;
use time::Date;

use super::bank::{Owner, bank_of};
use super::exchange::Deal;
use super::registry::TRADERS;
use super::world::World;

pub(super) const FEE_PERCENT: &str = "0.06";
const FEE_PER_10_000: i64 = 6;

#[derive(Default)]
pub(super) struct Fees {
    turnover_fen: BTreeMap<(u64, Date), i64>,
    paid_fen: BTreeMap<u64, i64>,
}

impl Fees {
    /// Adds a trade to its parties' turnover of a day (sign 1), or removes it (sign -1).
    pub(super) fn count(&mut self, date: Date, deal: &Deal, sign: i64) -> Result<()> {
        for account in [deal.trade.buyer_account, deal.trade.seller_account] {
            *self.turnover_fen.entry((account, date)).or_default() += sign * deal.amount_fen()?;
        }
        Ok(())
    }

    /// Returns each account that owes fees, with its debt. Each day's fee is rounded half up.
    fn owed(&self) -> Vec<(u64, i64)> {
        let mut owed: BTreeMap<_, _> = self.paid_fen.iter().map(|(of, fen)| (*of, -fen)).collect();
        for ((account, _), fen) in &self.turnover_fen {
            *owed.entry(*account).or_default() += (fen * FEE_PER_10_000 + 5_000) / 10_000;
        }
        owed.into_iter().filter(|(_, fen)| *fen > 0).collect()
    }
}

impl World {
    /// Has an officer charge the fees that the ledger has not collected by itself.
    pub(super) async fn charge_fees(&mut self, through: Date) -> Result<()> {
        for (account_id, fen) in self.fees.owed() {
            if account_id > TRADERS {
                self.top_up(account_id, fen).await?;
            }
            let (bank_id, through_date) = (bank_of(account_id), through.to_string());
            let request = ChargeTradingFeesRequest {
                account_id,
                bank_id,
                through_date,
                ..Default::default()
            };
            let charged = self.registry.officer().charge_trading_fees(request).await?.fee_yuan;
            ensure!(
                charged == format_fen(fen),
                "account {account_id} paid {charged}, not {fen} fen"
            );
        }
        self.book_fees();
        Ok(())
    }

    /// Moves all fees that are owed in the banks' own books.
    pub(super) fn book_fees(&mut self) {
        for (account, fen) in self.fees.owed() {
            let bank = bank_of(account);
            self.bank(bank).sub_ledgers.transfer(Owner::Firm(account), Owner::Fees(bank), fen);
            *self.fees.paid_fen.entry(account).or_default() += fen;
        }
    }
}
