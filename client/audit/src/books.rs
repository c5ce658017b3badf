//! The balances of every account, bank and instrument, computed from postings and trades.

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use super::finding::{CheckResult, Violation, same};
use super::journal::code::{
    CashPart, CashPot, Date, GoodsPot, HolderKind, Instrument, PositionPart, Shortage, TradeStatus,
};
use super::journal::posting::Posting;
use super::journal::trade::TradeLine;
use super::state::daily_sums::DailySums;
use super::state::stored_books::kept;
use crate::cluster::NO_MODES;
use crate::finding::label;
use crate::numbering::{Numbered, follows};

/// The number of an account's daily net sales at which they are moved to a compact list.
const RECENT_SALES_LIMIT: usize = 16;

/// All balances. A method that would leave a balance with the wrong sign returns an error that
/// names the balance.
#[derive(Clone, Debug, Default)]
pub(crate) struct Books {
    pub(crate) accounts: Numbered<AccountBooks>,
    pub(crate) instruments: BTreeMap<Instrument, InstrumentBooks>,
    pub(crate) banks: BTreeMap<u64, BankBooks>,
    /// The accounts that may hold purchased allowances that are not tradable yet (`pending_in`).
    pending_in: BTreeSet<u64>,
    /// The number of court orders that freeze each account as a whole.
    frozen: BTreeMap<u64, i64>,
    /// Sum of all banks' interbank control accounts.
    interbank_fen: i64,
    /// The date of the settlement day whose trades are being delivered.
    pub(crate) trading_day: Option<Date>,
    /// The original credit code and name of each imported account that has since been renamed.
    pub(crate) loaded_as: BTreeMap<u64, Called>,
    /// The price and the date that margin calls use for each instrument under strict controls.
    pub(crate) margin_prices: BTreeMap<Instrument, (Date, i64)>,
    /// The day of the event that is being checked, in days since 1970-01-01. `None` unless strict
    /// controls are in force on that day.
    pub(crate) strict_day: Option<i64>,
    /// The version of the rules under which the event that is being checked was made.
    pub(crate) rules_version: u32,
    /// The trades that the event being checked has delivered.
    pub(crate) just_delivered: Vec<TradeLine>,
    /// The net tonnes sold on earlier days, by account and instrument.
    past_sales: BTreeMap<(u64, Instrument), DailySums>,
}

kept!(
    Books: accounts, instruments, banks, pending_in, frozen, interbank_fen, trading_day, loaded_as,
    margin_prices, past_sales;
    without strict_day, rules_version, just_delivered
);

/// The balances of one account.
#[derive(Clone, Debug, Default)]
pub(crate) struct AccountBooks {
    /// The account holder. `None` for imported accounts, because their event carries only a hash.
    pub(crate) holder: Option<Holder>,
    /// The six positions of each holding, indexed by `PositionPart`.
    pub(crate) holdings: BTreeMap<Instrument, [i64; 6]>,
    /// The available and the pending-out money at each bank, indexed by `CashPart`.
    pub(crate) cash: BTreeMap<u64, [i64; 2]>,
    /// Net tonnes sold (sales minus purchases), by day and instrument. Older entries are moved to
    /// `Books::past_sales`.
    sold: Vec<(Date, Instrument, i64)>,
}

kept!(AccountBooks: holder, holdings, cash, sold);

/// The identity of an account holder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Holder {
    pub(crate) called: Called,
    /// The kind of holder. `None` for an imported account that has since been renamed.
    pub(crate) kind: Option<HolderKind>,
}

kept!(Holder: called, kind);

/// A holder's credit code and name.
pub(crate) type Called = (String, String);

/// The totals of one instrument.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct InstrumentBooks {
    /// The balance of the control account `issued`, which is never positive.
    pub(crate) issued_pot_tonnes: i64,
    /// The balances of the control accounts for permanently retired allowances, in the order of
    /// `RETIRED`.
    retired_tonnes: [i64; 4],
    /// The allowances held by all accounts, summed over all positions.
    pub(crate) held_tonnes: i64,
    pub(crate) last_close_fen: i64,
    pub(crate) last_close_date: Option<Date>,
}

kept!(
    InstrumentBooks: issued_pot_tonnes, retired_tonnes, held_tonnes, last_close_fen,
    last_close_date
);

/// The totals of one settlement bank.
#[derive(Clone, Debug, Default)]
pub(crate) struct BankBooks {
    pub(crate) name: String,
    /// The balances of the bank's control accounts, indexed by `CashPot`.
    pots_fen: [i64; 7],
    /// The money of all accounts at this bank, both available and pending out.
    pub(crate) money_fen: i64,
    /// The balance that the bank last reported: its as-of date, its amount in fen, and the ledger
    /// time of the report.
    pub(crate) reported: Option<(Date, i64, i64)>,
}

kept!(BankBooks: name, pots_fen, money_fen, reported);

impl BankBooks {
    pub(crate) fn pot(&self, pot: CashPot) -> i64 {
        self.pots_fen[pot as usize]
    }

    /// Returns the balance that the bank must hold: the cash of all accounts plus the control
    /// accounts held at the bank.
    pub(crate) fn balance_fen(&self) -> i64 {
        let kept = [CashPot::Fees, CashPot::Reserve, CashPot::Suspense, CashPot::Proceeds];
        kept.into_iter().fold(self.money_fen, |sum, pot| sum.saturating_add(self.pot(pot)))
    }
}

/// The allowance control accounts other than `issued`, in the order of their codes.
const RETIRED: [GoodsPot; 4] =
    [GoodsPot::Surrendered, GoodsPot::Cancelled, GoodsPot::CarriedOut, GoodsPot::Recalled];

impl InstrumentBooks {
    /// Returns the balance of a control account in tonnes. The balance of `issued` is negative.
    pub(crate) fn pot(&self, pot: GoodsPot) -> i64 {
        let place = RETIRED.iter().position(|retired| *retired == pot);
        place.map_or(self.issued_pot_tonnes, |place| self.retired_tonnes[place])
    }

    fn pot_mut(&mut self, pot: GoodsPot) -> &mut i64 {
        match RETIRED.iter().position(|retired| *retired == pot) {
            Some(place) => &mut self.retired_tonnes[place],
            None => &mut self.issued_pot_tonnes,
        }
    }
}

fn add(what: impl Fn() -> String, to: &mut i64, more: i64) -> CheckResult {
    *to = to.checked_add(more).ok_or_else(|| {
        Violation::new(what(), "a sum that fits in 64 bits", text!("{to} and {more}"))
    })?;
    Ok(())
}

fn check_not_negative(what: impl Fn() -> String, is: i64) -> CheckResult {
    if is >= 0 { Ok(()) } else { Err(Violation::new(what(), "0 or more", is)) }
}

impl Books {
    pub(crate) fn account_count(&self) -> u64 {
        self.accounts.len() as u64
    }

    pub(crate) fn account(&self, account: u64) -> CheckResult<&AccountBooks> {
        self.accounts.find(account).ok_or_else(|| {
            let known = text!("one of the {} accounts", self.accounts.len());
            Violation::new("account", known, account)
        })
    }

    /// Returns the kind of an account's holder, or `None` for an imported account, whose kind no
    /// event states.
    pub(crate) fn kind(&self, account: u64) -> Option<HolderKind> {
        self.account(account).ok()?.holder.as_ref()?.kind
    }

    /// Checks that an account is of the given kind. Passes if no event states the account's kind.
    pub(crate) fn must_be_of_kind(&self, account: u64, kind: HolderKind) -> CheckResult {
        self.account(account)?;
        same(label!("kind of account {account}"), kind, self.kind(account).unwrap_or(kind))
    }

    /// Returns all accounts with their numbers.
    pub(crate) fn accounts(&self) -> impl Iterator<Item = (u64, &AccountBooks)> {
        self.accounts.with_numbers()
    }

    fn account_mut(&mut self, account: u64) -> CheckResult<&mut AccountBooks> {
        self.account(account)?;
        let place = self.accounts.index_of(account).unwrap_or(usize::MAX);
        Ok(&mut self.accounts[place])
    }

    fn instrument_mut(&mut self, code: Instrument) -> CheckResult<&mut InstrumentBooks> {
        let known = || Violation::new("instrument", "a registered instrument", code);
        self.instruments.get_mut(&code).ok_or_else(known)
    }

    pub(crate) fn bank_mut(&mut self, bank: u64) -> CheckResult<&mut BankBooks> {
        let known = || Violation::new("settlement bank", "an admitted bank", bank);
        self.banks.get_mut(&bank).ok_or_else(known)
    }

    /// Opens an account. Its number must be the next in sequence.
    pub(crate) fn open_account(&mut self, account: u64, holder: Option<Holder>) -> CheckResult {
        follows("number of a new account", self.accounts.last_number(), account)?;
        self.accounts.push(account, AccountBooks { holder, ..AccountBooks::default() });
        Ok(())
    }

    pub(crate) fn open_bank(&mut self, bank: u64, name: &str) -> CheckResult {
        let books = BankBooks { name: name.to_owned(), ..BankBooks::default() };
        match self.banks.insert(bank, books) {
            None => Ok(()),
            Some(_) => Err(Violation::new(
                text!("bank {bank}"),
                "a bank that is not admitted yet",
                "admitted",
            )),
        }
    }

    pub(crate) fn register(&mut self, code: Instrument, reference_price_fen: i64) -> CheckResult {
        let books =
            InstrumentBooks { last_close_fen: reference_price_fen, ..InstrumentBooks::default() };
        match self.instruments.insert(code, books) {
            None => Ok(()),
            Some(_) => Err(Violation::new(
                code.to_string(),
                "an instrument that is not registered yet",
                "registered",
            )),
        }
    }

    pub(crate) fn close(&mut self, date: Date, code: Instrument, close_fen: i64) -> CheckResult {
        let books = self.instrument_mut(code)?;
        (books.last_close_fen, books.last_close_date) = (close_fen, Some(date));
        Ok(())
    }

    /// Returns an instrument's last closing price, or its reference price if it has never closed.
    pub(crate) fn last_close_fen(&self, code: Instrument) -> i64 {
        self.instruments.get(&code).map_or(0, |books| books.last_close_fen)
    }

    /// Returns each instrument's last closing price, or its reference price if it has never closed.
    pub(crate) fn last_closes_fen(&self) -> BTreeMap<Instrument, i64> {
        let closes = self.instruments.iter();
        closes.map(|(code, books)| (*code, books.last_close_fen)).collect()
    }

    /// Changes the credit code or name of an account's holder.
    pub(crate) fn rename(&mut self, account: u64, former: Called, now: Called) -> CheckResult {
        let books = self.account_mut(account)?;
        if let Some(holder) = &mut books.holder {
            let what = label!("former credit code and name of account {account}");
            same(what, format!("{:?}", holder.called), format!("{former:?}"))?;
            holder.called = now;
        } else {
            books.holder = Some(Holder { called: now, kind: None });
            self.loaded_as.insert(account, former);
        }
        Ok(())
    }

    /// Books an event's postings. Balances are checked only after all the postings have been
    /// applied.
    pub(crate) fn post_all(&mut self, postings: &[Posting]) -> CheckResult {
        postings.iter().try_for_each(|posting| self.post(*posting))?;
        postings.iter().try_for_each(|posting| self.check_place(*posting))?;
        postings.iter().try_for_each(|posting| match *posting {
            Posting::Goods { instrument, .. } | Posting::GoodsPot { instrument, .. } => {
                self.check_instrument(instrument)
            }
            Posting::Cash { bank, .. } | Posting::CashPot { bank, .. } => self.check_bank(bank),
        })?;
        same("sum of the interbank balances of all banks, in fen", 0, self.interbank_fen)
    }

    fn post(&mut self, posting: Posting) -> CheckResult {
        match posting {
            Posting::Goods { account, instrument, part, tonnes } => {
                let what = || text!("{instrument} of account {account}");
                add(what, &mut self.instrument_mut(instrument)?.held_tonnes, tonnes)?;
                if part == PositionPart::PendingIn {
                    self.pending_in.insert(account);
                }
                let holding = self.account_mut(account)?.holdings.entry(instrument).or_default();
                add(what, &mut holding[part as usize], tonnes)
            }
            Posting::GoodsPot { instrument, pot, tonnes } => {
                let what = || format!("{instrument} {pot}");
                add(what, self.instrument_mut(instrument)?.pot_mut(pot), tonnes)
            }
            Posting::Cash { account, bank, part, fen } => {
                let what = || text!("money of account {account} at bank {bank}");
                add(what, &mut self.bank_mut(bank)?.money_fen, fen)?;
                let cash = self.account_mut(account)?.cash.entry(bank).or_default();
                add(what, &mut cash[part as usize], fen)
            }
            Posting::CashPot { bank, pot, fen } => {
                let what = || text!("control account `{pot}` of bank {bank}");
                add(what, &mut self.bank_mut(bank)?.pots_fen[pot as usize], fen)?;
                match pot {
                    CashPot::Interbank => add(what, &mut self.interbank_fen, fen),
                    _ => Ok(()),
                }
            }
        }
    }

    /// Checks that the balance changed by a posting has the correct sign.
    fn check_place(&self, posting: Posting) -> CheckResult {
        match posting {
            Posting::Goods { account, instrument, part, .. } => check_not_negative(
                || text!("{part} {instrument} of account {account}, in tonnes"),
                self.tonnes(account, instrument, part),
            ),
            Posting::Cash { account, bank, part, .. } => check_not_negative(
                || text!("{part} money of account {account} at bank {bank}, in fen"),
                self.fen(account, bank, part),
            ),
            Posting::GoodsPot { instrument, pot, .. } => {
                let tonnes = self.instruments.get(&instrument).map_or(0, |books| books.pot(pot));
                let is = if pot == GoodsPot::Issued { tonnes.saturating_neg() } else { tonnes };
                check_not_negative(
                    || text!("balance of the control account `{pot}` for {instrument}, in tonnes"),
                    is,
                )
            }
            Posting::CashPot { pot: CashPot::Interbank, .. } => Ok(()),
            Posting::CashPot { bank, pot, .. } => {
                let fen = self.banks.get(&bank).map_or(0, |books| books.pot(pot));
                let is = if pot == CashPot::Deposited { fen.saturating_neg() } else { fen };
                check_not_negative(
                    || text!("balance of the control account `{pot}` of bank {bank}, in fen"),
                    is,
                )
            }
        }
    }

    fn check_instrument(&self, code: Instrument) -> CheckResult {
        let Some(books) = self.instruments.get(&code) else { return Ok(()) };
        let gone: i128 = RETIRED.iter().map(|pot| i128::from(books.pot(*pot))).sum();
        same(
            label!("{code} held by all accounts (issued minus retired), in tonnes"),
            -i128::from(books.issued_pot_tonnes) - gone,
            books.held_tonnes.into(),
        )
    }

    fn check_bank(&self, bank: u64) -> CheckResult {
        let Some(books) = self.banks.get(&bank) else { return Ok(()) };
        let outside: i128 = books.pots_fen.iter().map(|fen| i128::from(*fen)).sum();
        let what = label!(
            "money of all accounts at bank {bank}, compared with its control accounts, in fen"
        );
        same(what, -outside, books.money_fen.into())
    }

    pub(crate) fn tonnes(&self, account: u64, code: Instrument, part: PositionPart) -> i64 {
        let holding = self.account(account).ok().and_then(|books| books.holdings.get(&code));
        holding.map_or(0, |parts| parts[part as usize])
    }

    pub(crate) fn fen(&self, account: u64, bank: u64, part: CashPart) -> i64 {
        let cash = self.account(account).ok().and_then(|books| books.cash.get(&bank));
        cash.map_or(0, |parts| parts[part as usize])
    }

    /// Returns the reason why a trade cannot deliver now, if any. The seller's leg is checked
    /// before the buyer's. Until version 16 of the rules, the buyer's freeze came first.
    pub(crate) fn short_leg(&self, trade: &TradeLine) -> Option<TradeStatus> {
        let is_buyer_frozen = self.is_frozen(trade.buyer);
        if self.is_frozen(trade.seller) || (is_buyer_frozen && self.rules_version < NO_MODES) {
            return Some(TradeStatus::HeldForFreeze);
        }
        let (buyer_bank, part) = (trade.buyer_bank.into(), CashPart::Available);
        let has = |part| self.tonnes(trade.seller, trade.instrument, part);
        let lacks = trade.tonnes.saturating_sub(has(PositionPart::Trading));
        if lacks > 0 {
            // If pledged or frozen allowances would cover the shortfall, they are the reason for
            // the hold.
            return Some(if has(PositionPart::Pledged) >= lacks {
                TradeStatus::HeldForPledge
            } else if has(PositionPart::Frozen) >= lacks {
                TradeStatus::HeldForFreeze
            } else {
                TradeStatus::HeldForGoods
            });
        }
        if is_buyer_frozen {
            return Some(TradeStatus::HeldForFreeze);
        }
        let paid = self.fen(trade.buyer, buyer_bank, part);
        (trade.amount_fen().is_none_or(|fen| paid < fen)).then_some(TradeStatus::HeldForCash)
    }

    pub(crate) fn is_frozen(&self, account: u64) -> bool {
        self.frozen.get(&account).is_some_and(|orders| *orders > 0)
    }

    pub(crate) fn must_not_be_frozen(&self, account: u64) -> CheckResult {
        same(label!("whether account {account} is frozen"), false, self.is_frozen(account))
    }

    /// Adds `more` (1 or -1) to the number of court orders that freeze an account.
    pub(crate) fn freeze(&mut self, account: u64, more: i64) {
        *self.frozen.entry(account).or_default() += more;
    }

    /// Checks that none of the postings touches a frozen account.
    pub(crate) fn must_be_free(&self, postings: &[Posting]) -> CheckResult {
        postings.iter().try_for_each(|posting| match *posting {
            Posting::Goods { account, .. } | Posting::Cash { account, .. } => {
                self.must_not_be_frozen(account)
            }
            Posting::GoodsPot { .. } | Posting::CashPot { .. } => Ok(()),
        })
    }

    /// Returns the shortage that would prevent these postings, if any. Allowances are checked
    /// before cash.
    pub(crate) fn short_of(&self, postings: &[Posting]) -> Option<Shortage> {
        if self.must_be_free(postings).is_err() {
            return Some(Shortage::Frozen);
        }
        let goods = postings.iter().any(|posting| match *posting {
            Posting::Goods { account, instrument, part, tonnes } => {
                self.tonnes(account, instrument, part) + tonnes < 0
            }
            _ => false,
        });
        let cash = postings.iter().any(|posting| match *posting {
            Posting::Cash { account, bank, part, fen } => self.fen(account, bank, part) + fen < 0,
            _ => false,
        });
        if goods { Some(Shortage::Goods) } else { cash.then_some(Shortage::Cash) }
    }

    /// Returns the amount in fen by which the buyer's available cash at its bank falls short of the
    /// trade's amount.
    pub(crate) fn shortfall(&self, trade: &TradeLine) -> i64 {
        let paid = self.fen(trade.buyer, trade.buyer_bank.into(), CashPart::Available);
        trade.amount_fen().map_or(0, |fen| fen.saturating_sub(paid))
    }

    /// Delivers a trade: moves its allowances to the buyer and its money to the seller.
    pub(crate) fn deliver(&mut self, trade: &TradeLine) -> CheckResult {
        let what = label!("trade {}", trade.number);
        if trade.tonnes <= 0 || trade.price_fen <= 0 || trade.buyer == trade.seller {
            let found = text!("{} t at {} fen", trade.tonnes, trade.price_fen);
            return Err(Violation::new(
                what,
                "a positive quantity and price, and two different accounts",
                found,
            ));
        }
        let Some(fen) = trade.amount_fen() else {
            return Err(Violation::new(what, "an amount that fits in 64 bits", "a larger amount"));
        };
        if let Some(short) = self.short_leg(trade) {
            return Err(Violation::new(what, "enough allowances and money for delivery", short));
        }
        let (instrument, part) = (trade.instrument, CashPart::Available);
        let (paying, receiving) = (u64::from(trade.buyer_bank), u64::from(trade.seller_bank));
        let goods = |account, part, tonnes| Posting::Goods { account, instrument, part, tonnes };
        let cash = |account, bank, fen| Posting::Cash { account, bank, part, fen };
        let interbank = |bank, fen| Posting::CashPot { bank, pot: CashPot::Interbank, fen };
        let legs = [
            goods(trade.seller, PositionPart::Trading, -trade.tonnes),
            goods(trade.buyer, PositionPart::PendingIn, trade.tonnes),
            cash(trade.buyer, paying, -fen),
            cash(trade.seller, receiving, fen),
            interbank(paying, fen),
            interbank(receiving, -fen),
        ];
        self.post_all(if paying == receiving { &legs[..4] } else { &legs })?;
        self.just_delivered.push(*trade);
        self.note_sale(trade.seller, instrument, trade.tonnes)?;
        self.note_sale(trade.buyer, instrument, -trade.tonnes)
    }

    /// Records a sale in the day's net sales, from which carry-over limits are computed.
    fn note_sale(&mut self, account: u64, instrument: Instrument, tonnes: i64) -> CheckResult {
        let Some(day) = self.trading_day else { return Ok(()) };
        let sold = &mut self.account_mut(account)?.sold;
        let today = sold.iter_mut().rev().take_while(|(date, ..)| *date == day);
        match today.into_iter().find(|(_, code, _)| *code == instrument) {
            Some((.., sum)) => *sum = sum.saturating_add(tonnes),
            None => sold.push((day, instrument, tonnes)),
        }
        if sold.len() >= RECENT_SALES_LIMIT {
            let past = std::mem::take(sold);
            for (date, instrument, tonnes) in past {
                self.past_sales.entry((account, instrument)).or_default().add(date, tonnes);
            }
        }
        Ok(())
    }

    /// Subtracts a reversed trade from the account's net sales on `date`. `tonnes` is negative if
    /// the account was the buyer.
    pub(crate) fn forget_sale(
        &mut self,
        account: u64,
        (date, instrument): (Date, Instrument),
        tonnes: i64,
    ) -> CheckResult {
        let past = self.past_sales.get_mut(&(account, instrument));
        if let Some(past) = past.filter(|past| past.has(date)) {
            past.add(date, tonnes.saturating_neg());
            return Ok(());
        }
        let mut sold = self.account_mut(account)?.sold.iter_mut().rev();
        let none = || {
            Violation::new(text!("trades of account {account} on {date}"), "at least one", "none")
        };
        let (.., sum) =
            sold.find(|(on, of, _)| (*on, *of) == (date, instrument)).ok_or_else(none)?;
        *sum = sum.saturating_sub(tonnes);
        Ok(())
    }

    /// Adds a corrected trade to an account's net sales of its day.
    pub(crate) fn add_past_sale(
        &mut self,
        account: u64,
        (date, instrument): (Date, Instrument),
        tonnes: i64,
    ) {
        self.past_sales.entry((account, instrument)).or_default().add(date, tonnes);
    }

    /// Returns an account's net sales from `from` to `to` inclusive, counting only vintages earlier
    /// than `before`.
    pub(crate) fn net_sold(&self, account: u64, before: u64, from: Date, to: Date) -> i128 {
        let sold = self.account(account).map_or(&[][..], |books| &books.sold);
        let (dates, mut sum) = (from..=to, 0);
        let is_earlier = |code: &&Instrument| code.vintage().is_some_and(|it| it < before);
        for &code in self.instruments.keys().filter(is_earlier) {
            let recent = sold.iter().filter(|(date, of, _)| *of == code && dates.contains(date));
            sum += recent.map(|(.., tonnes)| i128::from(*tonnes)).sum::<i128>();
            sum += self.past_sales.get(&(account, code)).map_or(0, |past| past.sum(&dates));
        }
        sum
    }

    /// Makes all purchased allowances tradable, by moving them from `pending_in` to `trading`.
    /// Called when a settlement day opens.
    pub(crate) fn release_pending_in(&mut self) -> CheckResult {
        for account in std::mem::take(&mut self.pending_in) {
            for (code, parts) in &mut self.account_mut(account)?.holdings {
                let bought = std::mem::take(&mut parts[PositionPart::PendingIn as usize]);
                let what = || text!("{code} of account {account}");
                add(what, &mut parts[PositionPart::Trading as usize], bought)?;
            }
        }
        Ok(())
    }
}

#[test]
fn past_sales_are_compact_and_can_still_be_summed_and_reversed() {
    let (day, code) = (|day| Date::from_days(day).expect("a date"), Instrument::of_vintage(2025));
    let mut books = Books::default();
    books.open_account(1, None).expect("the first account");
    books.instruments.insert(code, InstrumentBooks::default());
    for number in 20_001..=20_100 {
        books.trading_day = Some(day(number));
        books.note_sale(1, code, 7).and(books.note_sale(1, code, 3)).expect("the account exists");
    }
    assert!(books.accounts[0].sold.len() < RECENT_SALES_LIMIT);
    books.forget_sale(1, (day(20_002), code), 7).expect("the account sold on that day");
    assert!(books.forget_sale(1, (day(20_000), code), 7).is_err());
    let sold = |before, from, to| books.net_sold(1, before, day(from), day(to));
    assert_eq!([sold(2026, 20_001, 20_100), sold(2026, 20_002, 20_003)], [993, 13]);
    assert_eq!(sold(2025, 20_001, 20_100), 0);
}
