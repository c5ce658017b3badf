//! Accounts: one per legal entity, with its holdings and its cash.

use super::{HolderEvent, messages, record};
use crate::base::collections::numbered::Numbered;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, FreePosition, InstrumentCode, Quantity};
use crate::base::uscc;
use crate::base::validation::text;
use crate::journal::{EventKind, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::store::{Marked, Opens};
use crate::topics::balances::{Balances, BalancesView};
use crate::topics::cluster::Series;
use crate::topics::outflow::Outflow;

/// One holding account (登记账户).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Account {
    pub(crate) uscc: [u8; uscc::LENGTH],
    pub(crate) name: Box<str>,
    pub(crate) kind: AccountKind,
}

impl Account {
    /// Returns the unified social credit code as text.
    pub(crate) fn uscc_text(&self) -> String {
        self.uscc.iter().copied().map(char::from).collect()
    }
}

impl Holding {
    /// Returns the sum of all positions, or `None` on overflow.
    #[must_use]
    pub fn total(&self) -> Option<Quantity> {
        [self.trading, self.pending_in, self.pledged, self.frozen, self.pending_out]
            .into_iter()
            .try_fold(self.registered, Quantity::checked_add)
    }
}

impl Ledger {
    pub(crate) fn account_at(&self, id: AccountId) -> Option<&Account> {
        self.holder.accounts.get(id.0)
    }

    /// Stores an account's holding of an instrument.
    pub(crate) fn set_holding(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        holding: Holding,
    ) {
        let Holding { registered, trading, pending_in, pledged, frozen, pending_out } = holding;
        let parts = [registered, trading, pending_in, pledged, frozen, pending_out];
        if parts.iter().any(|part| part.0 < 0) {
            self.report_corruption(crate::faults::messages::negative_holding(
                account.0, instrument,
            ));
        }
        if let Some(holder) = self.balances_mut(account) {
            holder.set_holding(instrument, holding);
        }
    }

    /// Applies validated allowance postings to their accounts and records them as one event.
    pub(crate) fn post_and_record(&mut self, what: impl Into<EventKind>, postings: Vec<Posting>) {
        for posting in &postings {
            if let Posting::Goods { account, instrument, position, quantity } = *posting {
                let mut held = self.holding_of(account, instrument);
                let part = held.position_mut(position);
                // Cannot overflow: no position can exceed the instrument's issued quantity.
                *part = part.checked_add(quantity).unwrap_or_default();
                self.set_holding(account, instrument, held);
            }
        }
        self.record(what, postings);
    }

    /// Returns an account's holding of an instrument. The holding is empty if the account does not
    /// exist.
    pub(crate) fn holding_of(&self, account: AccountId, instrument: InstrumentCode) -> Holding {
        self.balances_at(account).map(|holder| holder.holding(instrument)).unwrap_or_default()
    }

    /// Returns the balances of an account that exists and is not closed. Otherwise returns a
    /// rejection that reports `field` as the invalid field.
    ///
    /// Every rule looks up accounts through this function, so nothing can be booked to a closed
    /// account.
    pub(crate) fn known_balances(
        &self,
        id: AccountId,
        field: &str,
    ) -> Result<BalancesView<'_>, Rejection> {
        self.require_open(id, field)?;
        self.balances_at(id).ok_or_else(|| unknown_account(id, field))
    }

    pub(crate) fn open_account(
        &mut self,
        uscc: &str,
        name: &str,
        kind: AccountKind,
    ) -> Result<Receipt, Rejection> {
        let (id, account) = self.check_new_account(uscc, name, kind)?;

        self.add_account(id, account, Balances::default());
        let (uscc, name) = (uscc.to_owned(), name.to_owned());
        self.record(HolderEvent::AccountOpened { account: id, uscc, name, kind }, Vec::new());
        Ok(Receipt::Account(id))
    }

    /// Validates a new account, and returns it with the number that it will get.
    pub(crate) fn check_new_account(
        &self,
        uscc: &str,
        name: &str,
        kind: AccountKind,
    ) -> Result<(AccountId, Account), Rejection> {
        let code = uscc::check(uscc)?;
        text::check_line(name, "name")?;
        self.require_admitted(kind)?;
        self.check_code_is_free(&code, None)?;
        Ok((self.next_account(1)?, Account { uscc: code, name: name.into(), kind }))
    }

    pub(crate) fn change_account(
        &mut self,
        id: AccountId,
        name: Option<&str>,
        uscc: Option<&str>,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let known = self.account_at(id).ok_or_else(|| unknown_account(id, "account_id"))?;
        self.require_open(id, "account_id")?;
        let mut account = known.clone();
        if let Some(name) = name {
            text::check_line(name, "name")?;
            account.name = name.into();
        }
        if let Some(uscc) = uscc {
            account.uscc = uscc::check(uscc)?;
            self.check_code_is_free(&account.uscc, Some(id))?;
        }
        text::check_line(document, "document")?;

        let changed = EventKind::Holder(HolderEvent::AccountChanged {
            account: id,
            uscc: account.uscc_text(),
            name: account.name.to_string(),
            former_uscc: known.uscc_text(),
            former_name: known.name.to_string(),
            document: document.to_owned(),
        });
        let code_changes = account.uscc != known.uscc;
        let marked = self.mark(record::Account(id));
        if let Some(holder) = self.holder.accounts.open(&marked).get_mut(id.0) {
            *holder = account;
        }
        if code_changes {
            // Index the new credit code. The old entry may remain, but it matches nothing, because
            // lookups compare the account's current code.
            self.holder.by_uscc.insert(id, &self.holder.accounts);
        }
        self.record(changed, Vec::new());
        Ok(Receipt::Account(id))
    }

    /// Rejects a credit code that belongs to an account other than `own`.
    pub(crate) fn check_code_is_free(
        &self,
        code: &[u8; uscc::LENGTH],
        own: Option<AccountId>,
    ) -> Result<(), Rejection> {
        match self.holder.by_uscc.get(code, &self.holder.accounts) {
            Some(other) if Some(other) != own => {
                let code = String::from_utf8_lossy(code);
                let message = messages::account_exists(code, other.0);
                Err(Rejection::new(Reason::AccountExists, "uscc", message))
            }
            _ => Ok(()),
        }
    }

    /// Returns the id of the first of `count` new accounts.
    pub(crate) fn next_account(&self, count: usize) -> Result<AccountId, Rejection> {
        let first = self.next_number(Series::Account);
        let last = first.saturating_add(count as u64).saturating_sub(1);
        match u32::try_from(last).and(u32::try_from(first)).ok() {
            Some(first) => Ok(AccountId(first)),
            None => Err(Rejection::new(Reason::OutOfRange, "", messages::account_numbers_used())),
        }
    }

    /// Adds an account. `id` must be the next free account number.
    pub(crate) fn add_account(&mut self, id: AccountId, account: Account, balances: Balances) {
        let marked = (self.mark(record::Account(id)), self.mark_balances(id));
        self.push_account(&marked, id, account, balances);
    }

    /// Like `add_account`, for a caller that has already marked the account's records as changed.
    pub(crate) fn push_account(
        &mut self,
        marked: &(Marked<impl Opens<Numbered<Account>>>, Marked<impl Opens<Numbered<Balances>>>),
        id: AccountId,
        account: Account,
        balances: Balances,
    ) {
        if account.kind == AccountKind::Province {
            self.holder.provincial_accounts.insert(id);
        }
        self.holder.accounts.open(&marked.0).push(id.0, account);
        self.push_balances(&marked.1, id, balances);
        self.holder.by_uscc.insert(id, &self.holder.accounts);
    }

    pub(crate) fn move_holding(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        from: FreePosition,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        let before = self.known_balances(account, "account_id")?.holding(instrument);
        self.known_instrument(instrument, "instrument")?;
        positive_quantity(quantity, "quantity_tco2e")?;
        self.check_outflow(Outflow::of_move(account, instrument, from, quantity), "account_id")?;
        let available = before.free(from);
        if available < quantity {
            return Err(insufficient_holding(account, instrument, available, quantity));
        }
        let to = match from {
            FreePosition::Registered => Position::Trading,
            FreePosition::Trading => Position::Registered,
        };
        let after = before.moved(from.into(), to, quantity);
        let after = after.ok_or_else(|| overflow("quantity_tco2e"))?;

        self.set_holding(account, instrument, after);
        let changed = [
            (Position::Registered, before.registered, after.registered),
            (Position::Trading, before.trading, after.trading),
        ];
        let line = |(position, before, after): (_, Quantity, Quantity)| Posting::Goods {
            account,
            instrument,
            position,
            // Cannot overflow: neither quantity is negative.
            quantity: after.checked_sub(before).unwrap_or_default(),
        };
        self.record(HolderEvent::HoldingMoved {}, changed.map(line).to_vec());
        Ok(Receipt::Holding(instrument, after))
    }

    /// Returns the last account's number, or 0.
    pub(crate) fn last_account(&self) -> u32 {
        self.holder.accounts.last()
    }

    /// Iterates over the accounts whose numbers are greater than `after`.
    pub(crate) fn account_ids_after(&self, after: u32) -> impl Iterator<Item = AccountId> + use<> {
        self.holder.accounts.numbers_after(after).map(AccountId)
    }

    /// Returns the number of accounts ever opened.
    #[must_use]
    pub fn account_count(&self) -> u32 {
        u32::try_from(self.holder.accounts.len()).unwrap_or(u32::MAX)
    }

    /// Returns the account with this credit code, which may be written in any accepted form.
    pub(crate) fn account_with_code(&self, code: &str) -> Option<AccountId> {
        self.holder.by_uscc.get(&uscc::check(code).ok()?, &self.holder.accounts)
    }

    /// Returns whether the account belongs to a provincial authority.
    pub(crate) fn is_provincial(&self, account: AccountId) -> bool {
        self.holder.provincial_accounts.contains(&account)
    }
}

impl Holding {
    /// Returns the quantity in the `registered` or the `trading` position.
    pub(crate) fn free(&self, position: FreePosition) -> Quantity {
        match position {
            FreePosition::Registered => self.registered,
            FreePosition::Trading => self.trading,
        }
    }

    /// Returns the holding as it would be after `quantity` moves from one position to another, or
    /// `None` if `from` holds too little.
    pub(crate) fn moved(self, from: Position, to: Position, quantity: Quantity) -> Option<Self> {
        let mut after = self;
        let less = after.position_mut(from);
        *less = less.checked_sub(quantity).filter(|left| left.0 >= 0)?;
        let more = after.position_mut(to);
        *more = more.checked_add(quantity)?;
        Some(after)
    }

    /// Returns a mutable reference to the quantity in `position`.
    pub(crate) fn position_mut(&mut self, position: Position) -> &mut Quantity {
        match position {
            Position::Registered => &mut self.registered,
            Position::Trading => &mut self.trading,
            Position::PendingIn => &mut self.pending_in,
            Position::Pledged => &mut self.pledged,
            Position::Frozen => &mut self.frozen,
            Position::PendingOut => &mut self.pending_out,
        }
    }
}

impl From<FreePosition> for Position {
    fn from(position: FreePosition) -> Self {
        match position {
            FreePosition::Registered => Self::Registered,
            FreePosition::Trading => Self::Trading,
        }
    }
}

/// Builds the rejection for a `registered` or `trading` position that holds too few allowances.
pub(crate) fn insufficient_holding(
    account: AccountId,
    instrument: InstrumentCode,
    available: Quantity,
    asked: Quantity,
) -> Rejection {
    Rejection::new(
        Reason::InsufficientHolding,
        "quantity_tco2e",
        messages::position_short(account.0, available.0, instrument, asked.0),
    )
}

fn unknown_account(id: AccountId, field: &str) -> Rejection {
    Rejection::new(Reason::UnknownAccount, field, messages::unknown_account(id.0))
}

pub(crate) fn positive_quantity(quantity: Quantity, field: &str) -> Result<(), Rejection> {
    if quantity.0 > 0 {
        return Ok(());
    }
    Err(Rejection::new(
        Reason::NotPositive,
        field,
        messages::quantity_not_positive(field, quantity.0),
    ))
}

pub(crate) fn overflow(field: &str) -> Rejection {
    Rejection::new(Reason::OutOfRange, field, messages::overflow(field))
}
