//! Tracks the withdrawals that a bank has not yet confirmed or rejected, and accounts' debts to the
//! settlement risk reserve.

use std::collections::BTreeMap;
use std::ops::Bound;

use registry_proto::registry::{ReserveClaim, Withdrawal};
use registry_wording::text;

use crate::controls::Security;
use crate::finding::{CheckResult, Violation, label, same, same_page};
use crate::journal::code::{CashPart, Instrument};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::numbering::follows;
use crate::state::stored_books::kept;
use registry_core::amount::format_fen;

/// The account, bank and amount in fen of a cash posting.
type Money = (u64, u64, i64);

/// An open withdrawal and the time of its request.
#[derive(Clone, Copy, Debug)]
struct Asked {
    money: Money,
    at_ms: i64,
}

kept!(Asked: money, at_ms);

/// Open withdrawals and outstanding debts to the reserve.
#[derive(Clone, Debug, Default)]
pub(crate) struct Dues {
    withdrawals: BTreeMap<u64, Asked>,
    asked: u64,
    /// Outstanding debts in fen, by account and bank.
    claims: BTreeMap<(u64, u64), i64>,
    /// Outstanding debts of allowances that the reserve delivered for sellers, by account and
    /// instrument.
    tonnes: BTreeMap<(u64, Instrument), i64>,
}

kept!(Dues: withdrawals, asked, claims, tonnes);

impl Dues {
    /// Audits a withdrawal or repayment event. The form of its postings has already been checked.
    pub(crate) fn take(&mut self, event: &Event) -> CheckResult {
        match &event.what {
            EventKind::WithdrawalRequested { withdrawal } => {
                follows("number of a new withdrawal", self.asked, *withdrawal)?;
                self.asked = *withdrawal;
                let money = money(event, CashPart::PendingOut)?;
                self.withdrawals.insert(*withdrawal, Asked { money, at_ms: event.ledger_time_ms });
                Ok(())
            }
            EventKind::WithdrawalConfirmed { withdrawal }
            | EventKind::WithdrawalRejected { withdrawal, .. } => {
                let not_open = || {
                    Violation::new(
                        "withdrawal",
                        "a withdrawal that awaits the bank's decision",
                        withdrawal,
                    )
                };
                let asked = self.withdrawals.remove(withdrawal).ok_or_else(not_open)?;
                let (account, bank, fen) = asked.money;
                let ended = money(event, CashPart::PendingOut)?;
                let what = label!("account, bank and amount in fen of withdrawal {withdrawal}");
                same(what, format!("{:?}", (account, bank, -fen)), format!("{ended:?}"))
            }
            EventKind::ReserveRepaid { claim_fen } => {
                let (account, bank, fen) = money(event, CashPart::Available)?;
                self.owe((account, bank), fen, *claim_fen)
            }
            _ => Ok(()),
        }
    }

    /// Opens a withdrawal again, after its confirmation was reversed.
    pub(crate) fn reopen(&mut self, withdrawal: u64, money: Money, at_ms: i64) -> CheckResult {
        let was_open = self.withdrawals.insert(withdrawal, Asked { money, at_ms }).is_some();
        match was_open || !(1..=self.asked).contains(&withdrawal) {
            true => Err(Violation::new("withdrawal", "a confirmed withdrawal", withdrawal)),
            false => Ok(()),
        }
    }

    /// Checks that the reserve pays exactly the buyer's shortfall, and records the debt.
    pub(crate) fn lend(&mut self, event: &Event, trade: &TradeLine, shortfall: i64) -> CheckResult {
        let EventKind::ReserveUsed { claim_fen, .. } = &event.what else { return Ok(()) };
        let (account, bank, fen) = money(event, CashPart::Available)?;
        same("account that borrows from the reserve", trade.buyer, account)?;
        same("bank whose reserve pays", u64::from(trade.buyer_bank), bank)?;
        same("buyer's shortfall that the reserve pays, in fen", shortfall, fen)?;
        self.owe((account, bank), fen, *claim_fen)
    }

    /// Returns the number and the bank of each open withdrawal of an account, in order.
    pub(crate) fn withdrawals_of(&self, account: u64) -> impl Iterator<Item = (u64, u64)> {
        let own = self.withdrawals.iter().filter(move |(_, open)| open.money.0 == account);
        own.map(|(number, open)| (*number, open.money.1))
    }

    pub(crate) fn owes_reserve(&self, account: u64) -> bool {
        self.claims.range((account, 0)..=(account, u64::MAX)).next().is_some()
            || self.tonnes.keys().any(|(of, _)| *of == account)
    }

    pub(crate) fn fen_owed(&self, account_and_bank: (u64, u64)) -> i64 {
        self.claims.get(&account_and_bank).copied().unwrap_or_default()
    }

    /// Returns each debtor's total debt to all reserves, with allowances valued at `price_fen`.
    pub(crate) fn debts_fen(&self, price_fen: impl Fn(Instrument) -> i64) -> BTreeMap<u64, i128> {
        let money = self.claims.iter().map(|((account, _), fen)| (*account, i128::from(*fen)));
        let goods = self.tonnes.iter().map(|((account, of), tonnes)| {
            (*account, i128::from(*tonnes) * i128::from(price_fen(*of)))
        });
        let mut debts = BTreeMap::<u64, i128>::new();
        for (account, fen) in money.chain(goods) {
            let debt = debts.entry(account).or_default();
            *debt = debt.saturating_add(fen);
        }
        debts
    }

    pub(crate) fn tonnes_owed(&self, account: u64, instrument: Instrument) -> i64 {
        self.tonnes.get(&(account, instrument)).copied().unwrap_or_default()
    }

    /// Sets an account's total debt in an instrument.
    pub(crate) fn owe_tonnes(&mut self, account: u64, instrument: Instrument, tonnes: i64) {
        match tonnes {
            0 => self.tonnes.remove(&(account, instrument)),
            _ => self.tonnes.insert((account, instrument), tonnes),
        };
    }

    pub(crate) fn owe(&mut self, who: (u64, u64), more_fen: i64, claim_fen: i64) -> CheckResult {
        let before = self.claims.remove(&who).unwrap_or_default();
        let owed = before.saturating_add(more_fen);
        let what = label!("debt of account {} to the reserve of bank {}, in fen", who.0, who.1);
        same(&what, owed, claim_fen)?;
        if owed > 0 {
            self.claims.insert(who, owed);
        }
        if owed < 0 { Err(Violation::new(what, "0 or more", owed)) } else { Ok(()) }
    }

    /// Compares one page of a node's open withdrawals with the books. The page starts after the
    /// withdrawal number `after`. If `is_last` is set, the books must have no later withdrawal.
    pub(crate) fn compare_withdrawals(
        &self,
        after: u64,
        found: &[Withdrawal],
        is_last: bool,
    ) -> CheckResult {
        let expected = self.withdrawals.range(after.saturating_add(1)..).map(|(id, asked)| {
            let (account_id, bank, fen) = asked.money;
            Withdrawal {
                withdrawal_id: *id,
                account_id,
                bank_id: u32::try_from(bank).unwrap_or(u32::MAX),
                amount_yuan: format_fen(fen),
                requested_at_ms: asked.at_ms,
            }
        });
        same_page("open withdrawals on the node", expected, found, is_last)
    }

    /// Compares one page of a node's reserve claims. `after` is the pair of account and bank that
    /// ended the previous page.
    pub(crate) fn compare_claims(
        &self,
        securities: &BTreeMap<(u64, u64), Security>,
        after: (u64, u64),
        found: &[ReserveClaim],
        is_last: bool,
    ) -> CheckResult {
        let behind = (Bound::Excluded(after), Bound::Unbounded);
        let expected = self.claims.range(behind).map(|(debt @ (account_id, bank), fen)| {
            let security = securities.get(debt);
            let locked = security.into_iter().flat_map(|it| it.tonnes.values().copied());
            ReserveClaim {
                account_id: *account_id,
                bank_id: u32::try_from(*bank).unwrap_or(u32::MAX),
                claim_yuan: format_fen(*fen),
                security_tco2e: locked.fold(0, i64::saturating_add),
                repay_by_date: security.map(|it| it.repay_by.to_string()).unwrap_or_default(),
            }
        });
        same_page("debts to the reserve that the node lists", expected, found, is_last)
    }
}

fn money(event: &Event, wanted: CashPart) -> CheckResult<Money> {
    let in_part = event.postings.iter().find_map(|posting| match *posting {
        Posting::Cash { account, bank, part, fen } if part == wanted => Some((account, bank, fen)),
        _ => None,
    });
    in_part.ok_or_else(|| {
        Violation::new("postings", text!("a posting to the {wanted} money of an account"), "none")
    })
}
