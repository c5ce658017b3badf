//! Treats one accepted command as a mistake, and checks the correction that it declares.

use registry_chaos_tests::model::Model;
use registry_ledger::ControlsCommand;
use registry_ledger::journal::Event;
use registry_ledger::journal::{ControlsEvent, EventKind};
use registry_ledger::{
    AccountId, Command, ComplianceReceipt, Correction, Date, Entry, Ledger, Quantity, Reason,
    Receipt, Rejection, TradeNumber,
};

use super::balance_sheet::{
    BalanceSheet, EXACT, FREE_ASSETS_TOGETHER, Grouping, Item, TOTAL_ASSETS,
};
use super::officers::Officers;
use super::unwrapped;

pub(super) struct Mistake<'a> {
    pub(super) entry: &'a Entry,
    pub(super) receipt: &'a Receipt,
    pub(super) events: &'a [Event],
    /// The ledger after the command.
    pub(super) ledger: &'a Ledger,
    /// The naive model before the command. It knows the fees that each account owed.
    pub(super) model: &'a Model,
    /// The last day's trades that were settled before the command.
    pub(super) settled: &'a [TradeNumber],
    pub(super) before: &'a BalanceSheet,
    pub(super) after: &'a BalanceSheet,
}

#[derive(Debug)]
pub(super) enum Problem {
    /// The ledger refused a step of the correction.
    Refused(Rejection),
    /// The declaration is wrong, for the reason that the text gives.
    Wrong(String),
}

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        Self::Refused(rejection)
    }
}

impl Mistake<'_> {
    /// Returns whether a correction was checked.
    pub(super) fn check(&self) -> Result<bool, Problem> {
        let changes_nothing = || self.after.changes_since(self.before, EXACT).is_empty();
        match self.entry.command.correction() {
            Correction::MovesNoValue => self.compare(self.after, EXACT)?,
            Correction::Final(_) => return Ok(false),
            _ if changes_nothing() => return Ok(false),
            Correction::UndoneBy(_) => self.compare(self.after, TOTAL_ASSETS)?,
            Correction::Reversal if self.is_certified_surrender() => {
                self.check_reversal_is_refused()?;
                return Ok(false);
            }
            Correction::Reversal => self.check_reversal()?,
            Correction::TradeReversal => match unwrapped(&self.entry.command) {
                // It consists of deliveries and charges of fees, whose corrections are checked.
                Command::SettleDay { .. } => return Ok(false),
                Command::Controls(ControlsCommand::CorrectTrade { .. }) => {
                    self.check_correction()?
                }
                _ => self.check_trade_reversal()?,
            },
            Correction::CounterEntry("NonTradeTransfer") => self.check_transfer_back()?,
            Correction::CounterEntry(operation) => {
                return Err(Problem::Wrong(format!("this test cannot book {operation}")));
            }
        }
        Ok(true)
    }

    fn compare(&self, sheet: &BalanceSheet, grouping: Grouping) -> Result<(), Problem> {
        let changes = sheet.changes_since(self.before, grouping);
        if changes.is_empty() {
            return Ok(());
        }
        Err(Problem::Wrong(format!("these changes remain: {changes:?}")))
    }

    fn compare_fees(
        &self,
        officers: &mut Officers,
        account: AccountId,
        through: Date,
    ) -> Result<(), Problem> {
        let before = self.model.unpaid_fees(account, through).max(0);
        let after = i128::from(officers.charge_fees(account, through)?.0);
        if before == after {
            return Ok(());
        }
        Err(Problem::Wrong(format!("{account:?} owes {after} fen of fees instead of {before}")))
    }

    fn check_reversal(&self) -> Result<(), Problem> {
        let mut officers = Officers::after(self.entry, self.ledger);
        officers.reverse_bookings(self.events)?;
        self.compare(&BalanceSheet::of(&officers.ledger), EXACT)?;
        if let Command::ChargeTradingFees { account, through, .. } = *unwrapped(&self.entry.command)
        {
            self.compare_fees(&mut officers, account, through)?;
        }
        Ok(())
    }

    /// A firm can surrender after its compliance certificate if its emissions were corrected.
    fn is_certified_surrender(&self) -> bool {
        let Receipt::Compliance(receipt) = self.receipt else { return false };
        match &**receipt {
            ComplianceReceipt::Surrender { surrender, .. }
            | ComplianceReceipt::Entrusted { surrender, .. } => {
                self.model.has_compliance_certificate(surrender.account, surrender.year)
            }
            _ => false,
        }
    }

    fn check_reversal_is_refused(&self) -> Result<(), Problem> {
        match Officers::after(self.entry, self.ledger).reverse_bookings(self.events) {
            Err(rejection) if rejection.reason == Reason::NotReversible => Ok(()),
            other => Err(Problem::Wrong(format!("a final booking's reversal returned {other:?}"))),
        }
    }

    /// Books a corrected trade as it was before, or reverses it if it was added.
    fn check_correction(&self) -> Result<(), Problem> {
        let mut officers = Officers::after(self.entry, self.ledger);
        for event in self.events {
            if let EventKind::Controls(ControlsEvent::TradeCorrected {
                date, trade, before, ..
            }) = event.what
            {
                let document = "d".to_owned();
                let undone = officers.decide(Command::Controls(match before {
                    Some(trade) => {
                        ControlsCommand::CorrectTrade { date, trade: Box::new(trade), document }
                    }
                    None => ControlsCommand::ReverseTrade { date, number: trade, document },
                }));
                // The earlier trade may break a limit that has been set since.
                if undone.is_err_and(|it| it.field.starts_with("trade.")) {
                    return Ok(());
                }
            }
        }
        self.compare(&BalanceSheet::of(&officers.ledger), TOTAL_ASSETS)
    }

    /// Finishing the day settles further trades, so the officers reverse those trades too.
    fn check_trade_reversal(&self) -> Result<(), Problem> {
        let mut officers = Officers::after(self.entry, self.ledger);
        let date = self.ledger.last_day().unwrap().date;
        let later = officers.finish_day(date, self.model)?;
        let mut numbers = Vec::new();
        for number in [self.receipt].into_iter().chain(&later).flat_map(settled_by) {
            if !self.settled.contains(&number) && !numbers.contains(&number) {
                numbers.push(number);
            }
        }
        officers.reverse_trades(date, &numbers)?;
        self.compare(&BalanceSheet::of(&officers.ledger), FREE_ASSETS_TOGETHER)?;
        let trade = self.ledger.trade(date, numbers[0]).unwrap().trade;
        self.compare_fees(&mut officers, trade.buyer, date)?;
        self.compare_fees(&mut officers, trade.seller, date)
    }

    /// Transfers back every quantity that an account has gained.
    fn check_transfer_back(&self) -> Result<(), Problem> {
        let mut officers = Officers::after(self.entry, self.ledger);
        let mut moves = Vec::new();
        for (item, change) in self.after.changes_since(self.before, TOTAL_ASSETS) {
            if let Item::Allowances(account, of, _) = item {
                moves.push((account, of, i64::try_from(change).unwrap()));
            }
        }
        let loser = moves.iter().find(|(.., change)| *change < 0).map(|(account, ..)| *account);
        for (account, instrument, change) in moves {
            if change > 0 {
                officers.transfer(account, loser.unwrap(), (instrument, Quantity(change)))?;
            }
        }
        self.compare(&BalanceSheet::of(&officers.ledger), TOTAL_ASSETS)
    }
}

/// The trades that a receipt shows as settled, in the order in which the ledger tried them.
fn settled_by(receipt: &Receipt) -> Vec<TradeNumber> {
    let results = match receipt {
        Receipt::Covered { number, .. } => return vec![*number],
        Receipt::Trade(result) => std::slice::from_ref(result),
        Receipt::Trades(results) | Receipt::Delivered { results, .. } => results,
        _ => &[],
    };
    results.iter().filter(|it| it.status.is_settled()).map(|it| it.number).collect()
}
