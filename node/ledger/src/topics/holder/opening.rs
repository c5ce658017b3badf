//! Imports many accounts in one command, each with its opening balances.

use std::collections::{BTreeMap, BTreeSet};

use super::{HolderEvent, messages};
use crate::base::collections::sha256::Sha256;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};
use crate::base::uscc;
use crate::base::validation::text;
use crate::entry::{OpeningBooks, OpeningHolding};
use crate::journal::{CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::balances::{Balances, BalancesView};
use crate::topics::cash::bank::from_outside;
use crate::topics::holder::account::{Account, overflow};
use crate::topics::instrument::from_issuance;

/// Maximum number of accounts in one import request.
pub const OPENING_ACCOUNTS_LIMIT: usize = 8_192;

/// The validated accounts of an import request, with their totals.
#[derive(Default)]
struct ValidatedImport {
    accounts: Vec<(Account, Balances)>,
    issued: BTreeMap<InstrumentCode, Quantity>,
    deposited: BTreeMap<BankId, Fen>,
}

impl Ledger {
    /// Atomically opens accounts with their opening balances. Their allowances count as issued, and
    /// their money as deposited.
    pub(crate) fn load_accounts(
        &mut self,
        books: &[OpeningBooks],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;
        let checked = self.check_books(books)?;
        let first = self.next_account(books.len())?;
        self.check_sums(&checked)?;
        self.check_money_may_be_imported(books)?;

        let mut postings = Vec::with_capacity(books.len().saturating_mul(3));
        let mut hasher = Sha256::new();
        for (number, (account, balances)) in (first.0..).zip(checked.accounts) {
            let id = AccountId(number);
            opening_postings(id, balances.current(), &mut postings);
            hasher.update(account.to_record());
            self.add_account(id, account, balances);
        }
        self.note_imported_holdings(first, false);
        for (code, issued) in checked.issued {
            postings.push(from_issuance(code, issued));
            self.change_instrument(code, |instrument| {
                // Cannot overflow: `check_sums` has checked that the new issued total fits, and the
                // held total is no larger.
                instrument.issued = instrument.issued.checked_add(issued).unwrap_or_default();
                instrument.held = instrument.held.checked_add(issued).unwrap_or_default();
            });
        }
        for (id, deposited) in checked.deposited {
            postings.push(from_outside(id, deposited));
            let before = self.all_banks().get(id).map_or(Fen(0), |bank| bank.books.deposited);
            self.set_deposited(id, before.checked_add(deposited).unwrap_or_default());
        }
        let count = u32::try_from(books.len()).unwrap_or(u32::MAX);
        let (accounts_sha256, document) = (hasher.finalize(), document.to_owned());
        self.record(
            HolderEvent::AccountsLoaded { first, count, accounts_sha256, document },
            postings,
        );
        Ok(Receipt::AccountsOpened { first, count })
    }

    fn check_money_may_be_imported(&self, books: &[OpeningBooks]) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::ImportsBringNoMoney) {
            return Ok(());
        }
        let with_money = books.iter().position(|books| !books.cash.is_empty());
        let Some(index) = with_money.filter(|_| !self.replays(OldRule::ImportsBringMoney)) else {
            return Ok(());
        };
        let message = messages::import_without_money();
        Err(Rejection::new(Reason::BankMustConfirm, format!("accounts[{index}].cash"), message))
    }

    fn check_books(&self, books: &[OpeningBooks]) -> Result<ValidatedImport, Rejection> {
        const FIELD: &str = "accounts";
        if books.is_empty() {
            return Err(Rejection::new(Reason::FieldMissing, FIELD, messages::no_accounts()));
        }
        if books.len() > OPENING_ACCOUNTS_LIMIT {
            return Err(Rejection::new(
                Reason::TooLong,
                FIELD,
                messages::too_many_accounts(books.len(), OPENING_ACCOUNTS_LIMIT),
            ));
        }
        let mut checked = ValidatedImport::default();
        let mut codes = BTreeSet::new();
        for (index, books) in books.iter().enumerate() {
            let inside = |refused: Rejection| refused.inside(&format!("{FIELD}[{index}]"));
            let account = self.check_holder(books, &mut codes).map_err(inside)?;
            let balances = self.check_balances(books, &mut checked).map_err(inside)?;
            checked.accounts.push((account, balances));
        }
        Ok(checked)
    }

    fn check_holder(
        &self,
        books: &OpeningBooks,
        codes: &mut BTreeSet<[u8; uscc::LENGTH]>,
    ) -> Result<Account, Rejection> {
        let code = uscc::check(&books.uscc)?;
        text::check_line(&books.name, "name")?;
        self.require_admitted(books.kind)?;
        self.check_code_is_free(&code, None)?;
        if !codes.insert(code) {
            return Err(Rejection::new(
                Reason::AccountExists,
                "uscc",
                messages::credit_code_repeated(&books.uscc),
            ));
        }
        Ok(Account { uscc: code, name: books.name.as_str().into(), kind: books.kind })
    }

    fn check_balances(
        &self,
        books: &OpeningBooks,
        sums: &mut ValidatedImport,
    ) -> Result<Balances, Rejection> {
        let mut balances = Balances::default();
        for (at, held) in books.holdings.iter().enumerate() {
            let field = |name: &str| format!("holdings[{at}].{name}");
            let code = held.instrument;
            self.known_instrument(code, &field("instrument"))?;
            self.require_issued_here(code, &field("instrument"))?;
            if balances.current().holdings().any(|(other, _)| other == code) {
                let message = messages::instrument_repeated(code);
                return Err(Rejection::new(Reason::Malformed, field("instrument"), message));
            }
            let total = check_holding(held, &field)?;
            let sum = sums.issued.entry(code).or_default();
            *sum = sum.checked_add(total).ok_or_else(|| overflow(&field("registered_tco2e")))?;
            let holding = Holding {
                registered: held.registered,
                trading: held.trading,
                ..Holding::default()
            };
            balances.set_holding(code, holding);
        }
        for (at, (bank, amount)) in books.cash.iter().enumerate() {
            let field = |name: &str| format!("cash[{at}].{name}");
            self.known_bank(*bank, &field("bank_id"))?;
            if balances.current().all_cash().any(|(other, _)| other == *bank) {
                let message = messages::bank_repeated(bank.0);
                return Err(Rejection::new(Reason::Malformed, field("bank_id"), message));
            }
            if amount.0 <= 0 {
                let message = messages::amount_not_positive(*amount);
                return Err(Rejection::new(Reason::NotPositive, field("amount_yuan"), message));
            }
            let sum = sums.deposited.entry(*bank).or_default();
            *sum = sum.checked_add(*amount).ok_or_else(|| overflow(&field("amount_yuan")))?;
            balances.set_cash(*bank, CashBalance { available: *amount, pending_out: Fen(0) });
        }
        Ok(balances)
    }

    /// Checks that the import overflows neither an instrument's issued quantity nor the market's
    /// total money.
    fn check_sums(&self, checked: &ValidatedImport) -> Result<(), Rejection> {
        const FIELD: &str = "accounts";
        for (code, more) in &checked.issued {
            let issued = self.all_instruments().get(code).map_or(Quantity(0), |known| known.issued);
            issued.checked_add(*more).ok_or_else(|| overflow(FIELD))?;
        }
        self.all_banks()
            .iter()
            .map(|(_, bank)| bank.books.deposited)
            .chain(checked.deposited.values().copied())
            .try_fold(Fen(0), Fen::checked_add)
            .map(|_| ())
            .ok_or_else(|| overflow(FIELD))
    }
}

/// Appends the postings of an account's opening balances.
fn opening_postings(account: AccountId, balances: BalancesView<'_>, postings: &mut Vec<Posting>) {
    for (instrument, holding) in balances.holdings() {
        let parts =
            [(Position::Registered, holding.registered), (Position::Trading, holding.trading)];
        for (position, quantity) in parts.into_iter().filter(|(_, part)| part.0 > 0) {
            postings.push(Posting::Goods { account, instrument, position, quantity });
        }
    }
    for (bank, balance) in balances.all_cash() {
        let (position, amount) = (CashPosition::Available, balance.available);
        postings.push(Posting::Cash { account, bank, position, amount });
    }
}

/// Validates an opening holding and returns its total quantity.
fn check_holding(
    held: &OpeningHolding,
    field: &impl Fn(&str) -> String,
) -> Result<Quantity, Rejection> {
    for (part, name) in [(held.registered, "registered_tco2e"), (held.trading, "trading_tco2e")] {
        if part.0 < 0 {
            let message = messages::quantity_negative(name, part.0);
            return Err(Rejection::new(Reason::NotPositive, field(name), message));
        }
    }
    let total = held.registered.checked_add(held.trading);
    match total {
        Some(Quantity(0)) => Err(Rejection::new(
            Reason::NotPositive,
            field("registered_tco2e"),
            messages::holding_empty(),
        )),
        Some(total) => Ok(total),
        None => Err(overflow(&field("registered_tco2e"))),
    }
}
