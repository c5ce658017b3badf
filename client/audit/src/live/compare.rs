//! Compares the balances that a node reports with the balances computed from the events.

use std::collections::HashSet;

use registry_proto::registry::{
    Account, Bank, Holding, Instrument as WireInstrument, Reconciliation,
};
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::auditor::{Auditor, Loaded};
use crate::books::Called;
use crate::finding::{CheckResult, Violation, label, same, same_hash};
use crate::journal::code::{CashPot, GoodsPot, HolderKind, Instrument};
use registry_core::amount::{format_fen, parse_signed_fen};

/// Format tag of an account's record in [`Loaded`]'s hash.
const ACCOUNT_RECORD_FORMAT: u8 = 1;

/// The running comparison of a node's accounts, which arrive page by page in order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Comparison {
    pub(crate) accounts: u64,
    pub(crate) last_account: u64,
    pub(crate) holdings: u64,
    pub(crate) cash_balances: u64,
    /// Running hash of the import batch that is being compared.
    loaded: Sha256,
    /// The credit codes seen so far. Each legal entity may have only one account.
    codes: HashSet<[u8; 18]>,
    /// Number of import batches compared completely.
    loads: usize,
}

impl Comparison {
    /// Compares the next account, which must have been read at the log index that the auditor has
    /// reached.
    pub(crate) fn account(&mut self, auditor: &Auditor, found: &Account) -> CheckResult {
        let id = found.account_id;
        same(
            "next account on the node",
            auditor.books.accounts.number_after(self.last_account),
            id,
        )?;
        let audited = auditor.books.account(id)?;
        (self.accounts, self.last_account) = (self.accounts + 1, id);
        if let Some(holder) = &audited.holder {
            let kind = holder.kind.unwrap_or_else(|| kind_of(found));
            let expected = format!("{:?} {kind:?}", holder.called);
            let found = format!("{:?} {:?}", called(found), kind_of(found));
            same(label!("holder of account {id}"), expected, found)?;
        }
        let code = <[u8; 18]>::try_from(found.uscc.as_bytes()).ok();
        if code.is_none_or(|code| !self.codes.insert(code)) {
            let what = label!("credit code of account {id}");
            return Err(Violation::new(what, "a code that no other account has", &found.uscc));
        }
        self.hash_loaded(auditor, found)?;
        auditor.holders.compare(found)?;
        auditor.compliance.compare_sectors(found)?;
        auditor.compliance.files.check_imported_code(id, &found.uscc)?;
        if auditor.compliance.allocators.contains(&id) {
            same(label!("kind of account {id}"), HolderKind::Province, kind_of(found))?;
        }

        for holding in &found.holdings {
            let what = label!("{} of account {id}", holding.instrument);
            let code = Instrument::from_text(&holding.instrument);
            let code =
                code.ok_or_else(|| Violation::new(&what, "a valid instrument code", "none"))?;
            let parts = audited.holdings.get(&code).copied().unwrap_or_default();
            let (expected, found) = (format!("{parts:?}"), format!("{:?}", parts_of(holding)));
            same(label!("quantity in each position for {what}"), expected, found)?;
            let total = parts.iter().map(|tonnes| i128::from(*tonnes)).sum::<i128>();
            same(label!("total quantity for {what}"), total, holding.total_tco2e.into())?;
            self.holdings += 1;
        }
        for (code, parts) in &audited.holdings {
            let listed = found.holdings.iter().filter(|h| h.instrument == code.to_string()).count();
            if listed > 1 || (listed == 0 && *parts != [0; 6]) {
                let expected = format!("{parts:?}");
                let found = text!("listed {listed} times");
                return Err(Violation::new(text!("{code} of account {id}"), expected, found));
            }
        }
        for balance in &found.cash {
            let what = label!("money of account {id} at bank {}, in fen", balance.bank_id);
            let parts = audited.cash.get(&balance.bank_id.into()).copied().unwrap_or_default();
            same(label!("available {what}"), parts[0], fen(&what, &balance.available_yuan)?)?;
            same(label!("pending-out {what}"), parts[1], fen(&what, &balance.pending_out_yuan)?)?;
            self.cash_balances += 1;
        }
        for (bank, parts) in &audited.cash {
            let listed = found.cash.iter().filter(|cash| u64::from(cash.bank_id) == *bank).count();
            if listed > 1 || (listed == 0 && *parts != [0; 2]) {
                let (expected, found) = (format!("{parts:?}"), text!("listed {listed} times"));
                return Err(Violation::new(
                    text!("money of account {id} at bank {bank}, in fen"),
                    expected,
                    found,
                ));
            }
        }
        Ok(())
    }

    /// Checks, after the last page, that no account is missing.
    pub(crate) fn finish(&self, auditor: &Auditor) -> CheckResult {
        same("number of accounts on the node", auditor.books.account_count(), self.accounts)
    }

    /// Adds an imported account to its batch's hash, and checks the hash at the end of the batch.
    fn hash_loaded(&mut self, auditor: &Auditor, found: &Account) -> CheckResult {
        let Some(Loaded { first, count, sha256 }) = auditor.loaded.get(self.loads) else {
            return Ok(());
        };
        let id = found.account_id;
        if id < *first {
            return Ok(());
        }
        let (uscc, name) = auditor.books.loaded_as.get(&id).cloned().unwrap_or(called(found));
        self.loaded.update([ACCOUNT_RECORD_FORMAT]);
        self.loaded.update(uscc.as_bytes());
        self.loaded.update(u32::try_from(name.len()).unwrap_or(u32::MAX).to_be_bytes());
        self.loaded.update(name.as_bytes());
        self.loaded.update([u8::try_from(found.kind).unwrap_or(u8::MAX)]);
        let last = first + (count - 1);
        if id < last {
            return Ok(());
        }
        self.loads += 1;
        let hash = std::mem::take(&mut self.loaded).finalize();
        same_hash(label!("accounts_sha256 of accounts {first} to {last}"), sha256, &hash)
    }
}

impl Auditor {
    /// Compares the node's complete list of banks with the books.
    pub(crate) fn compare_banks(&self, found: &[Bank]) -> CheckResult {
        same("number of settlement banks on the node", self.books.banks.len(), found.len())?;
        for ((id, books), bank) in self.books.banks.iter().zip(found) {
            let what = |of: &str| text!("{of} of bank {id}");
            same("settlement bank", *id, bank.bank_id.into())?;
            same(what("name"), &books.name, &bank.name)?;
            let deposited = fen("deposited", &bank.deposited_yuan)?;
            let interbank = fen("interbank", &bank.interbank_yuan)?;
            let balance = fen("balance", &bank.balance_yuan)?;
            let withdrawn = fen("withdrawn", &bank.withdrawn_yuan)?;
            let proceeds = fen("proceeds", &bank.proceeds_yuan)?;
            let pot = |pot| books.pot(pot);
            same(
                what("total deposits in fen"),
                pot(CashPot::Deposited).saturating_neg(),
                deposited,
            )?;
            same(
                what("interbank balance in fen"),
                pot(CashPot::Interbank).saturating_neg(),
                interbank,
            )?;
            same(what("total withdrawals in fen"), pot(CashPot::Withdrawn), withdrawn)?;
            same(what("enforcement proceeds in fen"), pot(CashPot::Proceeds), proceeds)?;
            same(what("total balance in fen"), books.balance_fen(), balance)?;
        }
        Ok(())
    }

    /// Compares each bank's control accounts and last reported balance with the books.
    pub(crate) fn compare_reconciled(&self, found: &[Reconciliation]) -> CheckResult {
        same("number of banks in the node's reconciliation", self.books.banks.len(), found.len())?;
        for ((id, books), bank) in self.books.banks.iter().zip(found) {
            same("next bank in the node's reconciliation", *id, bank.bank_id.into())?;
            let pots = [
                (CashPot::Fees, &bank.fees_yuan),
                (CashPot::Reserve, &bank.reserve_yuan),
                (CashPot::Suspense, &bank.suspense_yuan),
            ];
            for (pot, yuan) in pots {
                let what = label!("balance of the control account `{pot}` of bank {id}, in fen");
                same(&what, books.pot(pot), fen(&what, yuan)?)?;
            }
            let (as_of, yuan, at_ms) =
                books.reported.map_or_else(Default::default, |(date, balance_fen, at_ms)| {
                    (date.to_string(), format_fen(balance_fen), at_ms)
                });
            let found = (&bank.reported_as_of_date, &bank.reported_yuan, bank.reported_at_ms);
            let expected = format!("{:?}", (&as_of, &yuan, at_ms));
            same(label!("last balance report of bank {id}"), expected, format!("{found:?}"))?;
            self.compare_dated_report(*id, bank)?;
        }
        Ok(())
    }

    /// Compares the node's complete list of instruments with the books.
    pub(crate) fn compare_instruments(&self, found: &[WireInstrument]) -> CheckResult {
        same("instruments on the node", self.books.instruments.len(), found.len())?;
        for (code, books) in &self.books.instruments {
            let Some(wire) = found.iter().find(|wire| wire.instrument == code.to_string()) else {
                return Err(Violation::new(
                    "instruments on the node",
                    code,
                    "no such entry in the node's list",
                ));
            };
            let issued = books.issued_pot_tonnes.saturating_neg();
            same(label!("issued quantity of {code}"), issued, wire.issued_tco2e)?;
            same(
                label!("quantity of {code} held by all accounts"),
                books.held_tonnes,
                wire.held_tco2e,
            )?;
            let gone = [
                (GoodsPot::Surrendered, wire.surrendered_tco2e),
                (GoodsPot::Cancelled, wire.cancelled_tco2e),
                (GoodsPot::CarriedOut, wire.carried_out_tco2e),
                (GoodsPot::Recalled, wire.recalled_tco2e),
            ];
            for (pot, tonnes) in gone {
                same(
                    label!("balance of the control account `{pot}` for {code}, in tonnes"),
                    books.pot(pot),
                    tonnes,
                )?;
            }
            let close_fen = fen("last close", &wire.last_close_yuan)?;
            same(label!("last close of {code}, in fen"), books.last_close_fen, close_fen)?;
            let date = books.last_close_date.map(|date| date.to_string()).unwrap_or_default();
            same(label!("date of the last close of {code}"), &date, &wire.last_close_date)?;
            let until = self.pledges.usable_until.get(code).map(|date| date.to_string());
            let until = until.unwrap_or_default();
            same(label!("last usable day of {code}"), &until, &wire.usable_until_date)?;
        }
        Ok(())
    }
}

fn called(found: &Account) -> Called {
    (found.uscc.clone(), found.name.clone())
}

fn kind_of(found: &Account) -> HolderKind {
    match found.kind {
        2 => HolderKind::Institution,
        3 => HolderKind::Province,
        4 => HolderKind::Person,
        _ => HolderKind::Emitter,
    }
}

fn parts_of(holding: &Holding) -> [i64; 6] {
    [
        holding.registered_tco2e,
        holding.trading_tco2e,
        holding.pending_in_tco2e,
        holding.pledged_tco2e,
        holding.frozen_tco2e,
        holding.pending_out_tco2e,
    ]
}

fn fen(what: impl std::fmt::Display, text: &str) -> CheckResult<i64> {
    parse_signed_fen(text).map_err(|error| Violation::new(what, "a valid amount", error))
}
