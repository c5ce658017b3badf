//! A settlement bank's own books. Only real payments and the registry's instructions change them.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use registry_client::PaymentInstructions;
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::proto::Reversal;
use time::Date;

pub(super) const BANKS: [u32; 2] = [102, RESTARTING_BANK];
/// This bank numbers its entries from 1 every day.
pub(super) const RESTARTING_BANK: u32 = 103;

pub(super) fn bank_of(account: u64) -> u32 {
    BANKS[usize::from(account % 2 == 1)]
}

/// The owner of a sub-ledger. A control account names its bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    Firm(u64),
    Fees(u32),
    Reserve(u32),
    Proceeds(u32),
    Suspense(u32),
}

impl Owner {
    pub(super) fn bank(self) -> u32 {
        match self {
            Self::Firm(account) => bank_of(account),
            Self::Fees(bank)
            | Self::Reserve(bank)
            | Self::Proceeds(bank)
            | Self::Suspense(bank) => bank,
        }
    }
}

/// Amounts in fen. Zero amounts are left out, so that equal books compare as equal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Amounts(BTreeMap<Owner, i64>);

impl Amounts {
    pub(super) fn of(&self, owner: Owner) -> i64 {
        self.0.get(&owner).copied().unwrap_or_default()
    }

    pub(super) fn add(&mut self, owner: Owner, fen: i64) {
        *self.0.entry(owner).or_default() += fen;
        self.0.retain(|_, fen| *fen != 0);
    }

    pub(super) fn add_all(&mut self, other: &Self) {
        other.0.iter().for_each(|(owner, fen)| self.add(*owner, *fen));
    }

    pub(super) fn transfer(&mut self, payer: Owner, payee: Owner, fen: i64) {
        self.add(payer, -fen);
        self.add(payee, fen);
    }
}

/// The facts about an entry that a clerk can find out, but that the statement does not show.
#[derive(Clone, Debug)]
pub(super) enum Purpose {
    Deposit,
    Anonymous,
    BookedByHand,
    BookedUnderInventedReference,
    Mistyped(Reversal),
    Payout,
    UnconfirmedWithdrawal(u64),
    /// The payment of the instruction with this number.
    Settlement(String),
    /// A part of an instruction's payment. The last part has the number and the whole amount.
    SettlementPart(Option<(String, i64)>),
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) date: Date,
    pub(super) bank: u32,
    pub(super) reference: String,
    pub(super) fen: i64,
    /// The account that the remittance text names.
    pub(super) account: Option<u64>,
    pub(super) purpose: Purpose,
    balance_fen: i64,
}

impl Entry {
    /// Returns the reference that the manual prescribes for a booking by hand.
    pub(super) fn booking_reference(&self) -> String {
        match self.bank {
            RESTARTING_BANK => format!("{}@{}", self.reference, self.date),
            _ => self.reference.clone(),
        }
    }

    fn row(&self) -> String {
        let text = match (&self.purpose, self.account) {
            (Purpose::Settlement(number), _) => format!("清算款 {number}"),
            (_, Some(account)) => format!("登记账户{account}"),
            _ => String::new(),
        };
        let [amount, balance] = [self.fen.abs(), self.balance_fen].map(format_fen);
        let columns = if self.fen > 0 { format!("{amount},") } else { format!(",{amount}") };
        format!("{},{},{columns},{balance},{text}\n", self.date, self.reference)
    }
}

pub(super) fn statement(entries: &[Entry]) -> String {
    let rows: String = entries.iter().map(Entry::row).collect();
    format!("交易日期,交易流水号,贷方发生额,借方发生额,余额,附言\n{rows}")
}

pub(super) struct Bank {
    id: u32,
    pub(super) balance_fen: i64,
    pub(super) sub_ledgers: Amounts,
    /// The entries since the last statement.
    pub(super) entries: Vec<Entry>,
}

impl Bank {
    pub(super) fn new(id: u32) -> Self {
        Self { id, balance_fen: 0, sub_ledgers: Amounts::default(), entries: Vec::new() }
    }

    /// Changes the balance of the settlement account, and adds the entry to the next statement.
    pub(super) fn enter(&mut self, date: Date, fen: i64, purpose: Purpose) -> &mut Entry {
        self.balance_fen += fen;
        let (index, bank, balance_fen) = (self.entries.len(), self.id, self.balance_fen);
        let reference = match bank {
            RESTARTING_BANK => format!("{:04}", index + 1),
            _ => format!("B{}N{index}", date.to_julian_day()),
        };
        self.entries.push(Entry {
            date,
            bank,
            reference,
            fen,
            account: None,
            purpose,
            balance_fen,
        });
        &mut self.entries[index]
    }

    /// Applies the instructions to the sub-ledgers, and returns the changes.
    pub(super) fn execute(&mut self, instructions: &PaymentInstructions) -> Result<Amounts> {
        let mut changes = Amounts::default();
        for line in &instructions.lines {
            let fen = parse_signed_fen(&line.net_yuan)?;
            if line.account_id == 0 {
                let reserve = parse_signed_fen(&instructions.totals.reserve_yuan)?;
                let proceeds = parse_signed_fen(&instructions.totals.proceeds_yuan)?;
                ensure!(reserve + proceeds == fen, "account 0 has wrong parts: {instructions:?}");
                changes.add(Owner::Reserve(self.id), reserve);
                changes.add(Owner::Proceeds(self.id), proceeds);
            } else {
                ensure!(bank_of(line.account_id) == self.id, "{line:?} is for another bank");
                changes.add(Owner::Firm(line.account_id), fen);
            }
        }
        self.sub_ledgers.add_all(&changes);
        Ok(changes)
    }
}
